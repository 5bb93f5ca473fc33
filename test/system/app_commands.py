#!/usr/bin/env python3
"""App files from `init` to `inspect`, the usual names of commands, and the status that the commands display.

    app_commands.py --synod build/synod
"""
import argparse
import json
import os
import pathlib
import re
import signal
import sys
import tempfile
import time

from cluster import Cluster, Failed, wait_for

SLEEPER = {'cmd': 'exec sleep 1000', 'cpus': 0.1, 'mem': 32}
ANSWERS = """exec python3 -c "
import http.server as h, os
class H(h.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(int(os.environ['STATUS']))
        self.end_headers()
h.HTTPServer(('127.0.0.1', int(os.environ['PORT0'])), H).serve_forever()"
"""


def expect(cluster, command, *patterns, code=0):
    """Both streams."""
    out = cluster.run(*command.split(), check=False)
    text = out.stdout + out.stderr
    missing = [pattern for pattern in patterns if not re.search(pattern, text, re.M)]
    if out.returncode != code or missing:
        raise Failed(f'synod {command}: exit code {out.returncode}, expected {code}; missing {missing} in:\n{text}')
    return text


def write(name, content):
    pathlib.Path(name).write_text(content if isinstance(content, str) else json.dumps(content, indent=1))


def init_writes_a_valid_file(cluster):
    expect(cluster, 'init shop/front', 'wrote front.yaml')
    expect(cluster, 'init shop/front', 'front.yaml already exists', code=1)
    expect(cluster, 'init Bad_Name', 'invalid name', code=2)
    expect(cluster, 'validate front.yaml', 'front.yaml is valid: shop/front')
    write('options.yaml', re.sub(r'(?m)^# (?=[a-z ])', '', pathlib.Path('front.yaml').read_text()))
    expect(cluster, 'validate options.yaml', 'is valid')
    expect(cluster, 'plan front.yaml', 'shop/front: is new, 2 instances', code=2)


def errors_name_file_line_and_field(cluster):
    write('label.yaml', 'id: web\ncmd: serve\nlabels: {ingress: a.org, ingress.https: "true"}\n')
    expect(cluster, 'validate label.yaml', r'label.yaml:3: web: .*ingress.https', code=1)
    for field, meant in (('instance: 2', 'instances'), ('replicas: 2', 'instances'), ('memory: 64', 'mem'),
                         ('image: nginx', 'container.docker.image')):
        write('typo.yaml', f'- id: fine\n  cmd: sleep 1\n- id: shop/typo\n  cmd: sleep 1\n\n  {field}\n')
        for command, code in (('validate', 1), ('plan', 1), ('apply --atomic', 2)):
            expect(cluster, f'{command} typo.yaml', rf'typo\.yaml:6: shop/typo: {field.split(":")[0]} .*"{meant}"',
                   code=code)
    expect(cluster, 'ps fine', 'there is no app', code=1)  # all or nothing
    write('nested.json', {'id': 'a', 'cmd': 'sleep 1', 'healthChecks': [{'protocol': 'TCP', 'intervalSecond': 1}]})
    expect(cluster, 'apply nested.json', r'nested\.json:7: a: healthChecks.*"intervalSeconds"', code=2)
    write('quoted.yaml', 'id: a\ncmd: sleep 1\ninstances: "2"\n')
    expect(cluster, 'validate quoted.yaml', r'quoted\.yaml:3: a: instances .*quotes', code=1)
    write('job.yaml', 'id: shop/report\nrun:\n  cmd: "true"\n  cpus: lots\n  mem: 32Mi\n  disk: 0\n')
    expect(cluster, 'validate job.yaml', r'job\.yaml:4: shop/report: run\.cpus', code=1)
    expect(cluster, 'job apply job.yaml', r'job\.yaml:4: shop/report: run\.cpus', code=2)


def jobs_are_named_like_apps(cluster):
    write('job.yaml', 'id: shop/report\nrun: {cmd: seq 30000, cpus: 0.1, mem: 32Mi, disk: 0}\n')
    expect(cluster, 'job apply job.yaml')
    expect(cluster, 'job run shop/report', 'succeeded')
    expect(cluster, 'job list', r'shop\.report')


def logs_tail(cluster):
    for count in (0, 2, 20000, 40000):
        got = cluster.run('logs', '--tail', str(count), 'shop/report').stdout
        if got != ''.join(f'{n}\n' for n in range(max(1, 30001 - count), 30001)):
            raise Failed(f'logs --tail {count}: {len(got.splitlines())} lines: {got[:40]!r}')
    expect(cluster, 'logs -f -n 1 shop/report', r'\A30000\n\Z')
    expect(cluster, 'logs --prefix -n 2 shop/report', r'\A(\S+) \| 29999\n\1 \| 30000\n\Z')
    expect(cluster, 'job show shop/report surplus', 'unexpected argument "surplus"', code=2)
    expect(cluster, 'job remove shop/report', 'removed')


def inspect_prints_what_apply_accepts(cluster):
    first = {'id': 'shop/a', **SLEEPER, 'env': {'A': 'no', 'B': '007', 'C': 'two\nlines'}, 'portDefinitions': [],
             'constraints': [['hostname', 'UNIQUE']], 'upgradeStrategy': {'autoRevert': True},
             'healthChecks': [{'protocol': 'COMMAND', 'command': {'value': 'true ' + 'x' * 80}, 'intervalSeconds': 1}]}
    write('both.json', [first, {'id': 'shop/b', **SLEEPER}])
    expect(cluster, 'apply --atomic both.json', 'shop/a: done', 'shop/b: done')
    whole = expect(cluster, 'inspect --defaults -o json shop/a', 'backoffFactor')
    write('a.yaml', expect(cluster, 'inspect shop/a', r'\Aid: /shop/a$', r'\A(?![\s\S]*backoffFactor)'))
    expect(cluster, 'plan a.yaml', 'nothing changes')
    expect(cluster, 'delete shop/a', 'was deleted')
    if json.loads(expect(cluster, 'apply -o json a.yaml'))['state'] != 'succeeded':
        raise Failed('apply -o json does not print the deployment')
    if expect(cluster, 'inspect --defaults -o json shop/a') != whole:
        raise Failed(f'recreated from its file, the app differs from {whole}')
    first['healthChecks'][0]['command']['value'] += 'y'
    write('a.json', first)
    expect(cluster, 'plan a.json', 'x{80} -> true x{80}y$', code=2)


def usual_names_work(cluster):
    expect(cluster, 'ps shop/a', r'VERSION +HEALTH', r'shop/a\.1 +running .* \d+ +healthy', r'\A(?![\s\S]*shop/b)')
    expect(cluster, 'ls shop', r'shop/a\.1', r'shop/b\.1')
    expect(cluster, 'describe shop/a', r'status: Healthy')
    expect(cluster, 'nodes', r'a1 +active +127\.0\.0\.1:\d+ +2 +0\.2/')
    expect(cluster, 'status', r'agents +1/1 +a1$', r's\d \(leader\)', r'health +Healthy')
    expect(cluster, 'promote shop/a', 'synod promote: shop/a has no deployment in progress', code=1)
    expect(cluster, 'secret set --help', 'Usage: synod secret set', 'Examples:')
    for command in ('acl ls', 'token ls', 'user ls', 'secret ls', 'quota ls', 'ingress ls', 'zk list /', 'nodes list'):
        json.loads(cluster.run(*command.split(), '-o', 'json').stdout)
    expect(cluster, 'rm shop/a shop/b')


def a_failed_deployment_exits_with_1(cluster):
    web = {'id': 'web', 'cmd': ANSWERS, 'cpus': 0.1, 'mem': 64, 'env': {'STATUS': '200'},
           'healthChecks': [{'path': '/health', 'intervalSeconds': 1}]}
    write('web.json', web)
    expect(cluster, 'apply web.json', 'web: 1/1 ready on version 1')
    expect(cluster, 'rollback web', 'no earlier stable version', code=1)
    write('web.json', {**web, 'env': {'STATUS': '503'}, 'upgradeStrategy': {'progressDeadlineSeconds': 6}})
    expect(cluster, 'apply web.json', r'deployment failed \(ProgressDeadlineExceeded\)', 'GET /health returned 503',
           'old instances keep serving', code=1)
    expect(cluster, 'ps web', r' 1 \(old\) +healthy', r' 2 +unhealthy +GET /health returned 503')
    for command in ('status', 'explain'):
        expect(cluster, command, r'app +web: Degraded', 'Attention')
    expect(cluster, 'status -q health.ok', '^false$')
    write('web.json', {**web, 'cmd': 'echo no such table >&2; exit 3'})
    expect(cluster, 'apply web.json', 'exit status 3', 'last log line: no such table', code=1)
    expect(cluster, 'versions web', r'Z +2 +failed \(ProgressDeadlineExceeded\)', r'Z +1 +stable')
    expect(cluster, 'rollback web', 'web: done')
    expect(cluster, 'inspect web', 'STATUS: "200"', 'http.server')
    write('web.json', {**web, 'cmd': 'exit 3', 'upgradeStrategy': {'progressDeadlineSeconds': 2, 'autoRevert': True}})
    expect(cluster, 'apply web.json', 'deployment rolled back', code=1)
    expect(cluster, 'delete web')


def an_unchanged_crash_loop_is_no_success(cluster):
    write('loop.json', {'id': 'loop', 'cmd': 'sleep 2; exit 3', 'cpus': 0.1, 'mem': 32, 'backoffFactor': 1})
    expect(cluster, 'apply loop.json', 'loop: done')
    wait_for('a crash loop', lambda: 'Failed (CrashLoop)' in cluster.run('explain', 'loop', check=False).stdout)
    wait_for('it to run again', lambda: ' running ' in cluster.run('ps', 'loop').stdout)
    expect(cluster, 'apply loop.json', 'exit status 3', code=1)
    write('loop.json', {'id': 'loop', 'cmd': 'exec sleep 1000', 'cpus': 0.1, 'mem': 32})
    expect(cluster, 'apply loop.json', 'loop: done')
    expect(cluster, 'delete loop')


def a_missing_scheduler_is_reported(cluster):
    wait_for('a healthy cluster', lambda: cluster.status()['health']['ok'], interval=0.2)
    standby = next(one['name'] for one in cluster.status()['schedulers'] if not one['leader'])
    os.kill(next(one['pid'] for one in cluster.of_role('services') if one['id'] == standby), signal.SIGKILL)
    wait_for('status to notice', lambda: not cluster.status()['health']['ok'], interval=0.2)
    expect(cluster, 'status', rf'missing +scheduler {standby}', 'health +Attention')


CHECKS = (init_writes_a_valid_file, errors_name_file_line_and_field, jobs_are_named_like_apps, logs_tail,
          inspect_prints_what_apply_accepts, usual_names_work, a_failed_deployment_exits_with_1,
          an_unchanged_crash_loop_is_no_success, a_missing_scheduler_is_reported)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    failed = False
    with Cluster(parser.parse_args().synod, coordinators=1, masters=1, agents=1, no_restart='true') as cluster, \
            tempfile.TemporaryDirectory() as directory:
        os.chdir(directory)
        for check in CHECKS:
            began = time.monotonic()
            try:
                check(cluster)
                print(f'ok {check.__name__} ({time.monotonic() - began:.0f} s)', flush=True)
            except Failed as failure:
                print(f'FAILED {check.__name__}: {failure}', flush=True)
                failed = True
        os.chdir('/')
    return int(failed)


if __name__ == '__main__':
    sys.exit(main())
