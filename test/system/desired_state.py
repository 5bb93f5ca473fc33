#!/usr/bin/env python3
"""Files are the desired state: the merge of `apply`, directories of all kinds, and --prune.

    desired_state.py --synod build/synod [--only CHECK]
"""
import concurrent.futures
import json
import os
import sys
import urllib.error
import urllib.request

from app_commands import expect, write
from checks_on_cluster import demand, kill_leading_scheduler, run_checks
from cluster import wait_for

SMALL = {'cmd': 'exec sleep 1000', 'cpus': 0.01, 'mem': 32}
IDLE = {**SMALL, 'instances': 0}
POD = {'id': 'shop/pod', 'containers': [
    {'name': 'c', 'exec': {'command': {'shell': 'exec sleep 1000'}}, 'resources': {'cpus': 0.01, 'mem': 32}}]}


def ask(cluster, path, body=None):
    """None if it is not found."""
    for address in cluster.addresses('services'):
        request = urllib.request.Request(f'http://{address}{path}', None if body is None else json.dumps(body).encode(),
                                         {'Content-Type': 'application/json'}, method='GET' if body is None else 'PUT')
        try:
            with urllib.request.urlopen(request, timeout=30) as answer:
                return json.load(answer)
        except urllib.error.HTTPError as error:
            if error.code == 404:
                return None
            raise
        except urllib.error.URLError:
            continue
    raise AssertionError('no scheduler answers')


def app(cluster, name):
    return (ask(cluster, f'/v2/apps/{name}') or {}).get('app')


def apply(cluster, definition, flags='', *patterns, code=0):
    write('app.json', definition)
    return expect(cluster, f'apply app.json {flags}', *patterns, code=code)


def a_rollback_restores_what_the_file_owned(cluster):
    apply(cluster, {'id': 'back', **IDLE, 'labels': {'a': 'b'}})
    first = app(cluster, 'back')['version']
    apply(cluster, {'id': 'back', **IDLE})
    ask(cluster, '/v2/apps/back?force=true', {'version': first})
    demand('the labels after the rollback', app(cluster, 'back')['labels'], {'a': 'b'})
    apply(cluster, {'id': 'back', **IDLE})
    demand('the labels', app(cluster, 'back')['labels'], {})


def applies_at_once_are_not_mixed(cluster):
    files = {'env': {'A': '1'}, 'labels': {'a': 'b'}, 'constraints': [['hostname', 'UNIQUE']]}
    for field, value in files.items():
        write(f'{field}.json', {'id': 'race', **IDLE, field: value})
    for _ in range(3):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda field: cluster.run('apply', f'{field}.json', check=False), files))
        stored = app(cluster, 'race')
        demand('the number of files whose field it has', len([field for field in files if stored[field]]), 1)


def a_canary_holds_for_one_deployment(cluster):
    apply(cluster, {'id': 'tried', **SMALL})
    write('app.json', {'id': 'tried', **SMALL, 'env': {'V': '2'}})
    expect(cluster, 'apply app.json --canary 20 --timeout 1s', code=4)
    expect(cluster, 'plan app.json', 'nothing changes')
    demand('the weight', app(cluster, 'tried')['upgradeStrategy']['canary']['weight'], 20)
    expect(cluster, 'rollback tried')
    settings = {'upgradeStrategy': {'canary': {'seconds': 0, 'hold': True}}}
    apply(cluster, {'id': 'tried', **SMALL, 'env': {'V': '3'}, **settings}, '--canary 20', 'paused')
    expect(cluster, 'promote tried', 'done')
    demand('the canary afterwards', app(cluster, 'tried')['upgradeStrategy'].get('canary'), None)


def a_reverted_deployment_leaves_the_capacity(cluster):
    strategy = {'upgradeStrategy': {'autoRevert': True}, 'labels': {'deployment.revert_on_failure': 'true'}}
    apply(cluster, {'id': 'two', **SMALL, 'instances': 2, **strategy}, '', '2/2 ready')
    text = apply(cluster, {'id': 'two', **SMALL, 'cmd': 'sleep 0.3; exit 1', 'instances': 1, **strategy}, '',
                 'rolled back', code=1)
    demand('the count', app(cluster, 'two')['instances'], 2)
    demand('whether the failing instance was shown as ready', '1/1 ready' in text, False)
    expect(cluster, 'rm two')


def plans_and_errors_are_readable(cluster):
    def with_text(port):
        return {'id': 'conf', **IDLE, 'files': [{'path': 'a.conf', 'content': f'one\nport {port}\nthree\n'}]}
    apply(cluster, with_text(80))
    write('app.json', with_text(81))
    expect(cluster, 'plan app.json', r'file a\.conf\n.*\n +one\n +- port 80\n +\+ port 81\n', code=2)
    write('app.json', {'id': 'x', **SMALL, 'replicas': '', 'gpus': 0,
                       'container': {'docker': {'image': 'a', 'tag': ''}}})
    text = expect(cluster, 'validate app.json', r'app.json:\d+: x: replicas is ignored.*"instances"', 'docker.tag')
    demand('whether gpus is named', 'gpus' in text, False)
    write('app.json', {'id': 'x', **SMALL, 'healthChecks': [{'protocol': 'GRPC'}]})
    expect(cluster, 'validate app.json', 'one of HTTP, HTTPS, TCP', code=1)
    expect(cluster, 'apply app.json', 'one of HTTP, HTTPS, TCP', code=2)


def a_directory_holds_all_kinds(cluster):
    os.mkdir('all')
    write('all/a.json', {'id': 'shop/report', 'run': SMALL, 'dependencies': [{'id': 'shop.dump'}]})
    write('all/b.json', [{'id': 'shop/web', **IDLE}, {'id': 'shop.dump', 'run': {**SMALL, 'env': {'TOKEN': 'hush'}}}])
    write('all/c.json', POD)
    write('all/README.md', 'not a definition')
    for wrong, pattern in (({'run': {**SMALL, 'cpu': 1}}, 'run.cpu'), ({**SMALL, 'memory': 1}, 'memory'),
                           ({'run': SMALL, 'dependencies': [{'id': 'nobody'}]}, 'unknown job nobody'),
                           ({'ensemble': {'members': 2}}, 'members'), ({'id': 'shop/web', **IDLE}, 'also defined')):
        write('all/z.json', {'id': 'shop/z', **wrong})
        expect(cluster, 'apply all', pattern, code=2)
        demand('the app after a rejected directory', app(cluster, 'shop/web'), None)
    os.remove('all/z.json')
    expect(cluster, 'validate all', 'all/c.json is valid')
    text = expect(cluster, 'plan all', 'shop.report: create the job', 'shop/pod: is new', code=2)
    demand('whether the plan shows a token', 'hush' in text, False)
    expect(cluster, 'apply all')
    expect(cluster, 'scale shop/pod 0')
    expect(cluster, 'plan all', 'keeps scaling.instances')
    write('back.yaml', cluster.run('inspect', 'shop/web', 'shop/pod', 'shop/report', 'shop.dump').stdout)
    expect(cluster, 'plan back.yaml', 'shop/pod: nothing', 'shop.dump: nothing')
    os.remove('all/a.json')
    os.remove('all/c.json')
    write('all/b.json', {'id': 'shop/web', **IDLE})
    expect(cluster, 'plan --prune all', 'shop/pod: .* will be deleted', 'shop.dump: .* will be deleted', code=2)
    expect(cluster, 'apply --prune all')
    demand('what is left', (ask(cluster, '/v2/pods'), ask(cluster, '/v1/jobs')), ([], []))


def prune_takes_only_its_own(cluster):
    volume = {'container': {'type': 'MESOS', 'volumes': [
        {'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 10}}]}}
    for directory in 'ours', 'theirs':
        os.mkdir(directory)
    names = ['team/stays', 'team/goes', 'team/moves', 'other/app']
    write('ours/apps.json', [{'id': name, **IDLE} for name in names] + [{'id': 'team/db', **SMALL, **volume}])
    expect(cluster, 'apply ours')
    first = app(cluster, 'team/moves')['version']
    write('theirs/apps.json', [{'id': 'team/moves', **IDLE, 'mem': 33}, {'id': 'team/theirs', **IDLE}])
    expect(cluster, 'apply --prune theirs')
    ask(cluster, '/v2/apps/team/moves?force=true', {'version': first})
    ask(cluster, '/v2/apps/team/by-hand', IDLE)
    write('ours/apps.json', {'id': 'team/stays', **IDLE})
    expect(cluster, 'apply --prune ours/apps.json', 'one directory', code=2)
    expect(cluster, 'apply --prune ours', 'team/goes: .* was deleted', 'team/db: .* stopped', 'other/app: .* kept')
    left = [name for name in names + ['team/db', 'team/theirs', 'team/by-hand'] if app(cluster, name)]
    demand('what is left', left, ['team/stays', 'team/moves', 'other/app', 'team/db', 'team/theirs', 'team/by-hand'])
    expect(cluster, 'volume ls', 'team/db')
    write('ours/more.json', [{'id': 'team/job', 'run': SMALL}, {'id': 'team/composed', **IDLE}])
    expect(cluster, 'apply ours')
    os.remove('ours/more.json')
    write('job.json', {'id': 'team/job', 'run': SMALL})
    expect(cluster, 'job apply job.json')
    ask(cluster, '/v2/apps/team/composed?force=true', {'labels': {'compose.project': 'team'}})
    expect(cluster, 'apply --prune ours', 'team/composed: .* kept')
    expect(cluster, 'job rm team/job')
    version = app(cluster, 'team/theirs')['version']
    expect(cluster, 'apply --set ci theirs')
    demand('the version in another set', app(cluster, 'team/theirs')['version'], version)
    os.rename('theirs', 'checkout')
    write('checkout/apps.json', {'id': 'elsewhere', **IDLE})
    expect(cluster, 'apply --prune --set ci checkout', 'team/theirs: .* was deleted', 'team/moves: .* was deleted')


def a_namespace_is_a_target(cluster):
    apply(cluster, [{'id': name, **SMALL, 'cmd': f'echo I am {name}; exec sleep 1000'}
                    for name in ('blog/web', 'blog/db', 'blogger')])
    wait_for('both logs', lambda: cluster.run('logs', 'blog', check=False).stdout.count('I am blog/') == 2)
    expect(cluster, 'explain blog', 'blog/db: 1 desired', 'blog/web: 1 desired')
    expect(cluster, 'restart blog', 'blog/db: done', 'blog/web: done')
    expect(cluster, 'stop blog')
    demand('the counts', [app(cluster, name)['instances'] for name in ('blog/web', 'blog/db', 'blogger')], [0, 0, 1])
    expect(cluster, 'logs blog/web', 'I am blog/web')


def the_next_leader_removes_what_the_file_lost(cluster):
    apply(cluster, {'id': 'web', **SMALL, 'labels': {'ingress': 'shop.example.com'}, 'instances': 1})
    ask(cluster, '/v2/apps/plain', IDLE)
    demand('the fields in /v2', set(app(cluster, 'web')), set(app(cluster, 'plain')))
    expect(cluster, 'scale web 2')
    apply(cluster, {'id': 'web', 'env': {'DEBUG': '1'}})
    kill_leading_scheduler(cluster)
    write('app.json', {'id': 'web', **SMALL})
    expect(cluster, 'plan app.json', r'- +labels.ingress', 'keeps instances, env,', code=2)
    expect(cluster, 'apply app.json', 'resets labels,', 'keeps instances, env,')
    stored = wait_for('the app', lambda: app(cluster, 'web'))
    demand('the app', (stored['labels'], stored['env'], stored['instances']), ({}, {'DEBUG': '1'}, 2))
    expect(cluster, 'plan app.json', 'nothing changes')


if __name__ == '__main__':
    sys.exit(run_checks(__doc__, a_rollback_restores_what_the_file_owned, applies_at_once_are_not_mixed,
                        a_canary_holds_for_one_deployment, a_reverted_deployment_leaves_the_capacity,
                        plans_and_errors_are_readable, a_directory_holds_all_kinds, prune_takes_only_its_own,
                        a_namespace_is_a_target, the_next_leader_removes_what_the_file_lost))
