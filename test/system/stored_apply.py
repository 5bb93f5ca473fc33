#!/usr/bin/env python3
"""The scheduler owns an apply, and commands can be repeated safely.

    stored_apply.py --synod build/synod [--only CHECK]
"""
import contextlib
import http.client
import http.server
import json
import os
import pathlib
import subprocess
import sys
import threading

from app_commands import expect, write
from checks_on_cluster import demand, kill_leading_scheduler, run_checks
from cluster import wait_for
from desired_state import IDLE, SMALL, app, apply, ask

HELD = {'upgradeStrategy': {'canary': {'weight': 50, 'seconds': 0, 'hold': True}}}


def gated(name):
    """Its deployment ends once the file NAME.open exists."""
    check = {'protocol': 'COMMAND', 'command': {'value': f'test -e {os.getcwd()}/{name}.open'}, 'intervalSeconds': 1,
             'delaySeconds': 0, 'maxConsecutiveFailures': 0}
    return {'id': name, **SMALL, 'healthChecks': [check]}


def directory(name, *definitions):
    os.makedirs(name, exist_ok=True)
    write(f'{name}/all.json', definitions)
    return name


def detach(cluster, *words):
    return json.loads(cluster.run('apply', '--detach', '-o', 'json', *words).stdout)['id']


def a_later_apply_wins(cluster):
    first = detach(cluster, directory('race', gated('slow'), {'id': 'second', **IDLE}, {'id': 'third', **IDLE}))
    apply(cluster, {'id': 'second', **IDLE, 'mem': 64})
    expect(cluster, 'wait third --timeout 1s', 'has not reached it', code=4)
    expect(cluster, 'status', 'slow and 2 more')
    write('slow.open', '')
    expect(cluster, f'wait {first}', 'superseded', code=1)
    demand('the sizes', [app(cluster, name)['mem'] for name in ('second', 'third')], [64, 32])


def route_to(backend):
    return {'apiVersion': 'gateway.networking.k8s.io/v1', 'kind': 'HTTPRoute',
            'metadata': {'name': backend, 'namespace': 'site'},
            'spec': {'parentRefs': [{'name': 'external'}], 'rules': [{'backendRefs': [{'name': backend, 'port': 80}]}]}}


def a_later_command_wins(cluster):
    apply(cluster, {'id': 'back', **IDLE, 'mem': 64})
    objects = [{'id': 'back', **IDLE}, {'id': 'gone', **IDLE}, {'id': 'stopped', **SMALL}, {'id': 'task', 'run': SMALL},
               {'id': 'quorum', 'ensemble': {'members': 1}, 'cpus': 0.01, 'mem': 64, 'disk': 64}, route_to('none'),
               {'id': 'caller', **IDLE, 'dependencies': ['/back']}]
    expect(cluster, 'apply ' + directory('late', *objects, {'id': 'restarted', **IDLE}))
    first = detach(cluster, directory('late', gated('ahead'), *objects, {'id': 'restarted', **IDLE, 'mem': 48}))
    for command in ('rollback back', 'delete gone', 'stop stopped', 'job rm task', 'ensemble delete --wipe quorum',
                    'delete route:site/none', 'restart restarted'):
        expect(cluster, command)
    write('ahead.open', '')
    expect(cluster, f'wait {first}', 'superseded', code=1)
    steps = ask(cluster, f'/synod/v1/applies/{first}')['steps']
    demand('what is deployed', [step['paths'] for step in steps if step['state'] != 'skipped'],
           [['/ahead'], ['/restarted']])
    demand('the sizes', [app(cluster, name)['mem'] for name in ('back', 'restarted')], [64, 48])


def a_failure_or_a_cancellation_ends_it(cluster):
    expect(cluster, 'apply ' + directory('ends', {'id': 'spared', **IDLE}))
    directory('ends', {'id': 'bad', **SMALL, 'cmd': 'exit 1'}, {'id': 'never', **IDLE})
    expect(cluster, 'apply --prune ends', 'not changed: never', code=1)
    expect(cluster, 'wait never', 'bad.1 failed', code=1)
    stuck = detach(cluster, '--prune', directory('ends', gated('stuck'), {'id': 'never', **IDLE}))
    wait_for('its first step', lambda: app(cluster, 'stuck'))
    expect(cluster, f'apply --cancel {stuck}', 'not changed: never')
    write('stuck.open', '')
    expect(cluster, 'wait stuck', 'Healthy')
    demand('what exists', [bool(app(cluster, name)) for name in ('spared', 'never')], [True, False])
    expect(cluster, 'delete bad stuck')


def prune_waits_for_a_promotion_and_a_rollback_does_not(cluster):
    front = {'id': 'front', **SMALL, **HELD}
    expect(cluster, 'apply ' + directory('shop', {'id': 'old', **IDLE}, {**front, 'dependencies': ['/old']}))
    expect(cluster, 'apply --prune ' + directory('shop', {**front, 'dependencies': ['/old']}), 'old: .* depends on it')
    expect(cluster, 'apply --prune ' + directory('shop', {**front, 'env': {'V': '2'}}), 'until the promotion')
    demand('the backend of the serving version', bool(app(cluster, 'old')), True)
    expect(cluster, 'promote front')
    wait_for('the prune', lambda: not app(cluster, 'old'))
    expect(cluster, 'rollback front', 'front: done')


def prune_leaves_the_backend_of_a_route(cluster):
    rest, backend = {'id': 'site/rest', **IDLE}, {'id': 'site/old', **IDLE}
    expect(cluster, 'apply ' + directory('site', rest, route_to('old')))
    expect(cluster, 'status', 'does not exist ./site/old')
    expect(cluster, 'apply ' + directory('site', rest, backend, route_to('old')))
    expect(cluster, 'apply --prune ' + directory('site', rest, route_to('old')), 'site/old: .* kept: an HTTPRoute')
    expect(cluster, 'apply --prune ' + directory('site', rest), 'site/old: the app .* was deleted')


def a_returning_file_starts_its_app(cluster):
    db = {'id': 'db', **SMALL, 'container': {'type': 'MESOS', 'volumes': [
        {'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 10}}]}}
    expect(cluster, 'apply --set data ' + directory('data', db))
    os.remove('data/all.json')
    expect(cluster, 'apply --prune --set data data', 'has no', code=2)
    expect(cluster, 'apply --prune --set data --allow-empty data', 'db: .* stopped')
    expect(cluster, 'apply --set data ' + directory('data', db), '1/1 ready')


def another_repository_at_the_same_path_is_another_set(cluster):
    os.makedirs('checkout/.git')
    for name, url in ('a1', 'git@example.com:us/a.git'), ('b', '/us/b'), ('a2', 'https://ci:1@example.com/us/a'):
        write('checkout/.git/config', f'[remote "origin"]\n\turl = {url}\n')
        expect(cluster, 'apply --prune ' + directory('checkout', {'id': name, **IDLE}))
    demand('what exists', [name for name in ('a1', 'b', 'a2') if app(cluster, name)], ['b', 'a2'])


def a_partial_file_is_not_guessed_silently(cluster):
    apply(cluster, {'id': 'part', **IDLE, 'labels': {'a': 'b'}})
    apply(cluster, {'id': 'part', 'cmd': 'true'}, '', 'warning: .*--complete')
    apply(cluster, {'id': 'part', **IDLE}, '--partial')
    demand('the labels', app(cluster, 'part')['labels'], {'a': 'b'})
    apply(cluster, {'id': 'part', 'cmd': 'true'}, '--complete', 'resets .*labels')


def a_paused_job_stays_paused(cluster):
    def job(**more):
        return {'id': 'cron', 'run': SMALL, 'schedules': [{'id': 's', 'cron': '0 0 13 2 +5', **more}]}

    def is_enabled():
        return ask(cluster, '/v1/jobs/cron/schedules/s')['enabled']
    apply(cluster, job(enabled=False))
    apply(cluster, job())
    demand('after the file has lost its pause', is_enabled(), True)
    expect(cluster, 'job pause cron')
    expect(cluster, 'plan app.json', 'nothing changes')
    for command in 'apply', 'job apply':
        expect(cluster, f'{command} app.json', 'stays paused')
        demand(command, is_enabled(), False)
    expect(cluster, 'job resume cron')
    demand('after resume', is_enabled(), True)


def names_are_not_guessed(cluster):
    apply(cluster, {'id': 'blog/web', **SMALL})
    for name in 'blog_', 'blog_web':
        expect(cluster, f'delete {name}', 'did you mean blog/web', code=1)
    expect(cluster, 'events blog', 'blog/web.1: ')
    expect(cluster, 'kill blog/web', 'warning: .* deletes the app')
    expect(cluster, 'diff -f x', 'plan FILE', code=2)


@contextlib.contextmanager
def losing_answers(cluster):
    """A cluster directory behind which each request takes effect, and its first answer is lost."""
    seen = set()
    leader = ask(cluster, '/v2/leader')['leader']

    class Proxy(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            upstream = http.client.HTTPConnection(leader, timeout=30)
            body = self.rfile.read(int(self.headers.get('Content-Length', 0)))
            upstream.request(self.command, self.path, body, dict(self.headers))
            answer = upstream.getresponse()
            body, key = answer.read(), (self.requestline, self.headers.get('Idempotency-Key'))
            self.send_response_only(answer.status if self.command == 'GET' or key in seen else 502)
            seen.add(key)
            self.send_header('Marathon-Deployment-Id', answer.getheader('Marathon-Deployment-Id', ''))
            self.send_header('Content-Length', len(body))
            self.end_headers()
            self.wfile.write(body)
        do_PUT = do_POST = do_DELETE = do_GET
    with http.server.ThreadingHTTPServer(('127.0.0.1', 0), Proxy) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        text = pathlib.Path(cluster.directory, 'cluster.json').read_text()
        for address in cluster.addresses('services'):
            text = text.replace(address, f'127.0.0.1:{proxy.server_port}')
        os.mkdir('lossy')
        write('lossy/cluster.json', text)
        yield '--dir=lossy'
        proxy.shutdown()


def a_lost_answer_repeats_nothing(cluster):
    with losing_answers(cluster) as lossy:
        expect(cluster, f'run {lossy} --name once --cpus 0.01 --mem 32 -- sleep 900')
        expect(cluster, f'restart {lossy} once')
        apply(cluster, {'id': 'once', 'mem': 33}, lossy)
        demand('the versions', len(ask(cluster, '/v2/apps/once/versions')['versions']), 3)
        expect(cluster, f'delete {lossy} once')
        expect(cluster, f'job run {lossy} single -- true')
        demand('the runs', len(json.loads(cluster.run('job', 'history', 'single', '-o', 'json').stdout)), 1)
        expect(cluster, f'job rm {lossy} single')


def it_outlives_its_command_and_its_leader(cluster):
    def keyed(method, path):
        connection = http.client.HTTPConnection(ask(cluster, '/v2/leader')['leader'], timeout=30)
        connection.request(method, path, headers={'Idempotency-Key': 'k'})
        return json.load(connection.getresponse())

    def ids():
        return keyed('POST', '/v2/apps/retired/restart')['deploymentId'], keyed('PUT', '/v1/jobs/kept/runs')['id']
    job = {'id': 'kept', 'run': SMALL}
    expect(cluster, 'apply ' + directory('all', {'id': 'retired', **IDLE}, job))
    before = ids()
    directory('all', gated('api'), {'id': 'large', **IDLE, 'env': {'X': 'x' * 50_000}}, job,
              {'id': 'zk', 'ensemble': {'members': 1}, 'cpus': 0.01, 'mem': 64, 'disk': 64})
    with subprocess.Popen([cluster.synod, 'apply', '--prune', 'all', '--dir', cluster.directory]) as command:
        wait_for('its first step', lambda: app(cluster, 'api'))
        command.kill()
    kill_leading_scheduler(cluster)
    demand('what repeated requests get', ids(), before)
    write('api.open', '')
    wait_for('the prune', lambda: not app(cluster, 'retired'), 90)
    expect(cluster, 'plan --prune all', 'large: nothing changes', 'zk: nothing changes')


if __name__ == '__main__':
    sys.exit(run_checks(
        __doc__, a_later_apply_wins, a_later_command_wins, a_failure_or_a_cancellation_ends_it,
        prune_waits_for_a_promotion_and_a_rollback_does_not, a_returning_file_starts_its_app,
        another_repository_at_the_same_path_is_another_set, a_partial_file_is_not_guessed_silently,
        a_paused_job_stays_paused, names_are_not_guessed, a_lost_answer_repeats_nothing,
        prune_leaves_the_backend_of_a_route, it_outlives_its_command_and_its_leader))
