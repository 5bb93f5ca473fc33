#!/usr/bin/env python3
"""The commands of README and the how-to pages work as printed, and their app definitions are valid.

    howto_pages.py --synod build/synod

Every line of a page's `sh` blocks is typed into one shell, in order, and must exit with 0. What a line needs, another
exit code, and why a line cannot run here stand in PAGES, by the line's beginning.
"""
import argparse
import dataclasses
import os
import re
import shlex
import sys

from cluster import Cluster, Failed
from manual_examples import ROOT, Shell, Step

SAYS = '''printf '%s\\n' 'id: /web' 'cmd: echo {0}; exec python3 -m http.server $PORT0' 'cpus: 0.1' 'mem: 64' \
'healthChecks: [{{path: /}}]' 'upgradeStrategy: {{canary: {1}}}' | grep -v 'canary: -' >web.yaml'''
JOB = '{"id": "nightly", "run": {"cmd": "true", "cpus": 0.1, "mem": 32, "disk": 0}}'
BLOCKS = 'runs until it is interrupted'
PLACEHOLDER = 'has a placeholder'


def saves(page, kind, name):
    """The command that writes the page's only block of this kind to a file."""
    return f"sed -n '/^```{kind}$/,/^```$/p' {shlex.quote(str(ROOT / page))} | grep -v '^```' >{name}"


@dataclasses.dataclass
class Page:
    path: str
    before: dict[str, str] = dataclasses.field(default_factory=dict)
    codes: dict[str, int] = dataclasses.field(default_factory=dict)
    skipped: dict[str, str] = dataclasses.field(default_factory=dict)
    after: str = ''


PAGES = [
    Page('docs/apps.md', codes={'synod plan': 2}),
    Page('docs/deployments.md', codes={'synod plan': 2},
         before={'synod plan': SAYS.format('two', '-'), 'synod history': 'synod scale web 1',
                 'synod apply web.yaml --canary': SAYS.format('three', '{weight: [20], seconds: 1, hold: true}')}),
    Page('docs/logs.md',
         skipped={'synod logs -f': BLOCKS, 'synod attach': BLOCKS, 'synod exec -it': 'needs a terminal',
                  'synod exec -i db.1': 'needs PostgreSQL', 'synod files': PLACEHOLDER}),
    Page('docs/troubleshooting.md'),
    Page('docs/nodes.md', skipped={'synod join': 'needs more machines', 'synod leave': 'needs more machines',
                                   'synod node ': 'in secure_join.py'},
         after='synod delete web'),
    # The printed job needs PostgreSQL and writes to /srv, so it gets another command before it runs.
    Page('docs/jobs.md', before={'synod job run report': "synod job run backup --cron '0 3 * * *' -- echo saved",
                                 'synod job apply': f"echo '{JOB}' >jobs.json",
                                 'synod job rm': 'synod job rm report'}),
    Page('docs/secrets.md', before={'synod secret set /shop/db-password <FILE': 'echo one >FILE; echo two >NEW'}),
    Page('docs/quotas.md', before={'synod zk quota /app --nodes': 'synod zk create /app'},
         skipped={'synod quota /shop guaranteed': 'needs ten CPUs'}),
    Page('docs/audit-log.md', skipped={'journalctl': 'needs systemd'}),
    Page('docs/tls.md', skipped={'synod master': PLACEHOLDER, 'synod ps': 'needs the host h1',
                                 'curl': 'needs the host h1', 'synod zk': 'needs the host h1',
                                 'synod tls auto': 'in certificates.py', 'synod tls revoke': 'in certificates.py',
                                 'synod tls rotate': 'in certificates.py', 'synod tls add-name': 'on the rig',
                                 'synod tls remove-name': 'on the rig', 'synod tls client spark': 'on the rig'}),
    Page('docs/ci.md', before={'sed': f"RELEASE=1; {saves('docs/ci.md', 'yaml', 'web.yaml.in')}"},
         after='synod inspect shop/web | grep "RELEASE.*1" && synod delete shop/web'),
    Page('docs/sidecars.md', before={'synod apply': saves('docs/sidecars.md', 'json', 'site.json')}),
    # Last: it kills the leading master.
    Page('README.md', before={'build/synod run': 'mkdir build && ln -s "$(command -v synod)" build/synod'},
         skipped={'./dev': 'the cluster is running already',
                  **dict.fromkeys(('apt install', 'synod ', 'curl'), 'needs three machines')}),
]


def blocks(path, kinds):
    text = (ROOT / path).read_text()
    return [block for kind, block in re.findall(r'^```(\w*)\n(.*?)^```$', text, re.M | re.S) if kind in kinds]


def follows(shell, page):
    lines = [line for block in blocks(page.path, ['sh']) for line in block.replace('\\\n', '').splitlines()
             if line and not line.startswith('#')]
    for start in (*page.before, *page.codes, *page.skipped):
        if not any(line.startswith(start) for line in lines):
            raise Failed(f'{page.path} no longer has a line `{start}`')
    for line in lines:
        def of(table):
            return next((value for start, value in table.items() if line.startswith(start)), None)
        if of(page.skipped):
            continue
        if of(page.before):
            shell.expect(of(page.before))
        shell.check(Step(f'{line}  # exits with {of(page.codes) or 0}'))
    if page.after:
        shell.expect(page.after)


def definitions_are_valid(shell):
    count = 0
    for path in sorted((ROOT / 'docs').glob('*.md')):
        for block in blocks(path, ['yaml', 'json']):
            # Pods are posted to /v2/pods; app files do not take them.
            if re.match(r'id:|\{\s*"id":', block) and '"containers"' not in block:
                name = f'{path.stem}-{count}.yaml'
                (shell.path / name).write_text(block)
                shell.expect(f'synod validate {name}')
                count += 1
    if count < 5:
        raise Failed(f'only {count} definitions were found in the manual')


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    synod = parser.parse_args().synod
    if os.geteuid() != 0:
        print('skipped: the pages assume an agent that runs as root')
        return 77
    try:
        with Cluster(synod, coordinators=1, masters=2, agents=2, services=1) as cluster, Shell(cluster) as shell:
            shell.expect(f'MASTER={cluster.addresses("master")[0]} SCHEDULER={cluster.addresses("services")[0]}')
            definitions_are_valid(shell)
            for page in PAGES:
                follows(shell, page)
                print(f'ok {page.path}', flush=True)
    except Failed as failure:
        print(f'FAILED: {failure}')
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
