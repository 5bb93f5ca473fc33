#!/usr/bin/env python3
"""The commands of docs/tutorial.md print what it shows, and the files of examples/ work.

    manual_examples.py --synod build/synod

The tutorial is typed into one shell, with other ports. Only `synod up` and `down` are replaced, by a cluster in a
temporary directory. Exits with 77 unless it runs as root, as the tutorial demands.
"""
import argparse
import collections
import dataclasses
import os
import pathlib
import re
import select
import signal
import subprocess
import sys
import tempfile
import time

from cluster import Cluster, Failed, wait_for

ROOT = pathlib.Path(__file__).resolve().parents[2]
PRINTED_PORTS = ('8000', '8100', '9000')
REPLACED_BY_THE_TEST = ('synod up --detach\n', 'synod down\n')
PATIENCE = 45
# These change nothing, so they are repeated until they show the expected state: a reader is slower than a test.
OBSERVES = re.compile(r'curl |synod (ps|names|explain|logs|run --foreground)\b')
# Whether a deployment is seen halfway depends on timing.
PROGRESS = re.compile(r'[01]/2 ready on version')
VARIES = re.compile('|'.join((
    r'\d{4}-\d\d-\d\dT[\d:.]+Z', r'\b[\d.]+ ?m?s\b', r'\b\d+m\b',  # times
    r'\b\d{5}\b', r'\ba\d(, a\d)?\b',  # ports and agents
    r'(?<=web\.)\d(?= failed)', r'\d\.[0-9a-f]{8}-\d+',  # which task ends
    r'\d+%', r'\d+(?=/\d+ MiB)', r'\d+ failures?', r'\w+@\S+')))
CURL = "curl -sS -H 'Host: shop.example.com' http://127.0.0.1:8000/"


@dataclasses.dataclass
class Step:
    command: str
    output: list[str] = dataclasses.field(default_factory=list)

    @property
    def code(self):
        stated = re.search(r'# exits with (\d+)', self.command)
        return int(stated.group(1)) if stated else 0


def steps_of(page, replaced=REPLACED_BY_THE_TEST):
    """An `sh` block is one step. In a `console` block each `$` line is one, with its output below it."""
    steps = []
    for kind, block in re.findall(r'^```(\w*)\n(.*?)^```$', page, re.M | re.S):
        if kind == 'console':
            for line in block.splitlines():
                if line.startswith('$ '):
                    steps.append(Step(line[2:]))
                else:
                    steps[-1].output.append(line)
        elif kind != 'sh':
            raise Failed(f'a block that is neither sh nor console would not be run:\n{block}')
        elif block not in replaced:
            steps.append(Step(block))
    return steps


def first_missing(expected, output):
    """The first expected line that the output lacks, in order; None if it has all. `...` stands for any text."""
    def stable(line):
        return ' '.join(VARIES.sub('*', line).split())
    rest = iter(map(stable, output.splitlines()))
    for line in expected:
        if line.strip() == '...' or PROGRESS.search(line):
            continue
        pattern = '.*'.join(re.escape(part.strip()) for part in stable(line).split('...'))
        if not any(re.fullmatch(pattern, one) for one in rest):
            return line
    return None


class Shell:
    """One bash in an empty directory, with `synod` on its path and the cluster in its environment."""

    def __init__(self, cluster):
        self.ports = {port: str(cluster.base_port + 44 + i) for i, port in enumerate(PRINTED_PORTS)}
        self.directory = tempfile.TemporaryDirectory(prefix='synod_manual_')
        self.path = pathlib.Path(self.directory.name)
        environment = {name: value for name, value in os.environ.items() if not name.lower().endswith('_proxy')}
        environment.update(SYNOD_DIR=cluster.directory, PATH=f'{os.path.dirname(cluster.synod)}:{os.environ["PATH"]}')
        self.bash = subprocess.Popen(['bash'], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, cwd=self.path,
                                     env=environment, start_new_session=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        os.killpg(self.bash.pid, signal.SIGKILL)  # with what it has put into the background
        self.bash.wait()
        self.directory.cleanup()

    def with_free_ports(self, text):
        return re.sub(rf'\b({"|".join(PRINTED_PORTS)})\b', lambda port: self.ports[port.group()], text)

    def type(self, command):
        """(exit code, both streams)"""
        self.bash.stdin.write(f'{{ {self.with_free_ports(command)}\n}} </dev/null >.output 2>&1; echo $?\n')
        self.bash.stdin.flush()
        if not select.select([self.bash.stdout], [], [], PATIENCE)[0]:
            raise Failed(f'$ {command}\nstill runs after {PATIENCE} s:\n{(self.path / ".output").read_text()}')
        return int(self.bash.stdout.readline()), (self.path / '.output').read_text()

    def check(self, step):
        deadline = time.monotonic() + PATIENCE
        while True:
            code, output = self.type(step.command)
            missing = first_missing(map(self.with_free_ports, step.output), output)
            if code == step.code and missing is None:
                return
            if not OBSERVES.match(step.command) or time.monotonic() > deadline:
                raise Failed(f'$ {step.command}\n{output}exit code {code}, expected {step.code}; missing: {missing}')
            time.sleep(0.2)

    def expect(self, command, *output):
        self.check(Step(command, list(output)))


def follows_the_tutorial(shell):
    steps = steps_of((ROOT / 'docs/tutorial.md').read_text())
    if not any(step.command.startswith('synod rollback') for step in steps):
        raise Failed(f'the tutorial was not understood: {steps}')
    for step in steps:
        shell.check(step)


def web_app(shell):
    shell.expect('synod apply examples/web.yaml', 'shop/web: 2/2 ready on version 1')
    shell.expect('synod ingress --ip 127.0.0.1 --port 8000 2>ingress.log &')
    shell.expect(CURL, 'shop v1')


def canary(shell):
    shell.expect('synod apply examples/canary.yaml', 'shop/web: paused: ... synod promote shop/web')
    seen = collections.Counter()

    def both_answered():
        seen[shell.type(CURL)[1].strip()] += 1
        return seen.total() >= 100 and len(seen) > 1
    wait_for('answers of both versions', both_answered, PATIENCE, interval=0)
    if set(seen) != {'shop v1', 'shop v2'} or seen['shop v2'] >= seen['shop v1']:
        raise Failed(f'the canary should answer a minority of the requests: {seen}')
    shell.expect('synod promote shop/web', 'shop/web: 2/2 ready on version 2')
    promoted = {shell.type(CURL)[1].strip() for _ in range(10)}
    if promoted != {'shop v2'}:
        raise Failed(f'after the promotion: {promoted}')


def cron_job(shell):
    shell.expect('synod job apply examples/cron-job.yaml')
    shell.expect('synod job run shop.report', 'shop.report: succeeded ...')
    shell.expect('synod logs shop.report', 'report for 2...')
    shell.expect('synod job ls', 'shop.report 0 3 * * * Europe/Berlin ...')


def postgres(shell):
    """Its image is not available offline, so it is only planned."""
    shell.expect('openssl rand -hex 16 | synod secret set /shop/db-password')
    shell.expect('synod plan examples/postgres.yaml  # exits with 2',
                 'shop/db: is new, 1 instance', '+ residency.taskLostBehavior WAIT_FOREVER')


EXAMPLES = {'web.yaml': web_app, 'canary.yaml': canary, 'cron-job.yaml': cron_job, 'postgres.yaml': postgres}


def uses_the_examples(shell):
    # Each folder has a test of its own, which examples/README.md names.
    files = {path.name: path for path in (ROOT / 'examples').iterdir() if path.is_file() and path.name != 'README.md'}
    if set(files) != set(EXAMPLES):
        raise Failed(f'each example needs a check here: {sorted(set(files) ^ set(EXAMPLES))}')
    (shell.path / 'examples').mkdir()
    for name, check in EXAMPLES.items():
        (shell.path / 'examples' / name).write_text(shell.with_free_ports(files[name].read_text()))
        check(shell)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    synod = parser.parse_args().synod
    if os.geteuid() != 0:
        print('skipped: tasks resolve names only if their agent runs as root')
        return 77
    try:
        with Cluster(synod, coordinators=1, masters=1, agents=2, services=1) as cluster, Shell(cluster) as shell:
            for part in (follows_the_tutorial, uses_the_examples):
                began = time.monotonic()
                part(shell)
                print(f'ok {part.__name__} ({time.monotonic() - began:.0f} s)', flush=True)
    except Failed as failure:
        print(f'FAILED: {failure}')
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
