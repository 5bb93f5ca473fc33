#!/usr/bin/env python3
"""Every route of every server answers each kind of caller as test/access/answers.txt says.

    route_access.py --synod build/synod

The routes are those of test/access/testdata/routes.txt, which access_routes_test compares with the servers, and the
calls of the Mesos operator APIs. Those of agents and app schedulers are also asked through the leading master and
through another one. A route without an expected answer fails. SYNOD_REWRITE=1 writes the answers that were given:
review the difference. It needs root, to be another Unix user.
"""
import argparse
import contextlib
import http.client
import json
import os
import re
import subprocess
import sys
import tempfile
import urllib.parse
from collections.abc import Iterator
from typing import NamedTuple

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import route_model  # noqa: E402
from cluster import Cluster, Failed, leading_coordinator, wait_for  # noqa: E402
from local_users import SKIPPED, as_stranger, demand  # noqa: E402
from ports import free_base_port  # noqa: E402
from rights_people import Company  # noqa: E402

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), '..', '..')
ANSWERS = os.path.join(ROOT, 'test/access/answers.txt')
HEAD = '''# What each route answers (test/system/route_access.py).
# Requests name the app /shop/web, its task, or a job of /shop.
# All callers are another Unix user than the one who started the cluster. The columns:
#   1 access control is off; showing a token changes nothing then
#   2 it is on, no credential     3 `see /`     4 `read /`     5 another team: `enter /pay`
# Y served (2xx, 3xx)   - refused (401, 403)   ? not found (404)   ! rejected as invalid, or unavailable
'''
PRIVATE = 'only-for-readers'  # in commands, environments and output
SECRET = 'for-nobody-at-all'
GRANTS = {'viewer': ('see', '/'), 'reader': ('read', '/'), 'team': ('enter', '/pay')}
# The program adds these to the servers' own tables.
ADDED = {'master': [('GET', '/synod/v1/backup'), ('POST', '/synod/v1/backup'), ('GET', '/synod/v1/recoveries')],
         'agent': [('GET', '/synod/v1/node'), ('GET', '/metrics/ingress')]}
APP = {'id': '/shop/web', 'cmd': 'true', 'cpus': 0.1, 'mem': 32}
JOB = {'id': 'shop.report', 'run': {'cmd': 'echo ' + PRIVATE, 'cpus': 0.1, 'mem': 32, 'disk': 0}}
POD = {'id': '/shop/pod', 'containers': [
    {'name': 'c', 'exec': {'command': {'shell': 'true'}}, 'resources': {'cpus': 0.1, 'mem': 32}}]}
SCHEDULE = {'id': 'x', 'cron': '0 0 1 1 *'}
ROUTE = route_model.route('web', [route_model.rule('/', 'web')], 'web')
PRUNE = {'applySet': 'shop', 'keep': []}
# Valid ones, where a handler reads the body before it knows which permission to ask for.
BODIES = {
    'POST /v2/apps': {**APP, 'id': '/shop/new'}, 'PUT /v2/apps': [APP], 'PATCH /v2/apps': [APP],
    'PUT /v2/apps/{id...}': APP, 'PATCH /v2/apps/{id...}': APP, 'POST /synod/v1/plan': [APP],
    'POST /synod/v1/plan/apps': [APP], 'PUT /synod/v1/apply/apps': [APP], 'POST /synod/v1/prune/apps': PRUNE,
    'POST /synod/v1/plan/jobs': [JOB], 'PUT /synod/v1/apply/jobs': JOB, 'POST /synod/v1/prune/jobs': PRUNE,
    'POST /synod/v1/plan/routes': {'routes': [ROUTE]}, 'PUT /synod/v1/apply/routes': ROUTE,
    'POST /synod/v1/prune/routes': PRUNE,
    'POST /synod/v1/applies': {'steps': [{'kind': 'app', 'objects': [APP]}]},
    'POST /synod/v1/projects/operations': {'name': 'shop', 'group': '/shop'},
    'POST /synod/v1/plan/convert': {'yaml': 'id: web'},
    'POST /v2/pods': POD, 'POST /v1/jobs': {**JOB, 'id': 'shop.new'}, 'PUT /v1/jobs/{job}': JOB,
    'POST /v0/scheduled-jobs': {**JOB, 'id': 'shop.new'}, 'PUT /v0/scheduled-jobs/{job}': JOB,
    'POST /v1/jobs/{job}/schedules': SCHEDULE, 'PUT /v1/jobs/{job}/schedules/{schedule}': SCHEDULE,
    'POST /synod/v1/tokens': {'name': 'olga'}, 'POST /synod/v1/rights/limits': {'place': '/shop', 'root': True},
    'POST /synod/v1/rights/quotas': {'place': '/shop', 'private': False},
    'POST /synod/v1/rights/ticket': {'place': '/shop'},
    'PUT /synod/v1/names/{name}/password': {'password': 'correct horse'},
    'PUT /weights': [{'role': 'shop', 'weight': 2}],
    'POST /quota/{rest...}': {
        'role': 'shop', 'guarantee': [{'name': 'cpus', 'type': 'SCALAR', 'scalar': {'value': 1}}]},
    'POST /api/v1/scheduler/{rest...}': {
        'type': 'SUBSCRIBE', 'subscribe': {'framework_info': {'user': 'root', 'name': 'x', 'role': 'shop'}}},
}


class Route(NamedTuple):
    way: str  # "agent", or "master>agent" through a master
    method: str
    pattern: str
    call: str = ''  # of an operator API

    def __str__(self) -> str:
        return ' '.join(filter(None, self))


def text_of(path: str) -> str:
    with open(os.path.join(ROOT, path)) as file:
        return file.read()


def calls_of(server: str) -> list[str]:
    proto = text_of(f'src/orchestration/mesos/v1/{server}.proto')
    return re.findall(r'(\w+) = [1-9]', re.search(r'\n  enum Type \{(.*?)\}', proto, re.S)[1])


def all_routes() -> list[Route]:
    found = []
    for server, lines in re.findall(r'^routes (\w+)\n----\n(.*?)\n\n', text_of('test/access/testdata/routes.txt'),
                                    re.S | re.M):
        listed = re.findall(r'^(\S+) (\S+): ', lines, re.M) + ADDED.get(server, [])
        own = [Route(server, method, pattern) for given, pattern in listed
               for method in ([given] if given != '*' else
                              [one for one in ('GET', 'POST', 'PUT', 'DELETE') if (one, pattern) not in listed])]
        if server in ('master', 'agent'):
            own += [Route(server, 'POST', '/api/v1', call) for call in calls_of(server)]
        found += own
        if server in ('agent', 'scheduler'):
            found += [route._replace(way='master>' + server) for route in own]
        if server == 'agent':
            found += [route._replace(way='master>task') for route in own]
    return found


def ask(address: str, method: str, path: str, body: object, token: str) -> tuple[int, str]:
    """Of an answer that never ends, its first part."""
    connection = http.client.HTTPConnection(*address.rsplit(':', 1), timeout=30)
    try:
        connection.request(method, path, None if body is None else json.dumps(body), {
            'Content-Type': 'application/json', 'X-Synod-Console': '1',
            'Accept': 'text/event-stream' if '/v2/events' in path else 'application/json',
            **({'Authorization': 'Bearer ' + token} if token else {})})
        answer = connection.getresponse()
        is_endless = '/v2/events' in path or isinstance(body, dict) and body.get('type') == 'SUBSCRIBE'
        text = (answer.read1(1 << 20) if is_endless else answer.read()).decode(errors='replace')
        # As in Mesos, a framework is refused by the first event of its stream.
        return 403 if is_endless and '"type":"ERROR"' in text else answer.status, text
    finally:
        connection.close()


def sign_of(status: int) -> str:
    return 'Y' if status < 400 else {401: '-', 403: '-', 404: '?'}.get(status, '!')


@contextlib.contextmanager
def admin_server(synod: str, folder: str) -> Iterator[str]:
    """Of a coordinator of its own: those of `synod up` have none."""
    port = free_base_port()
    with open(folder + '/zoo.cfg', 'w') as file:
        file.write(f'dataDir={folder}/data\nclientPortAddress=127.0.0.1\nclientPort={port}\n'
                   f'admin.serverAddress=127.0.0.1\nadmin.serverPort={port + 1}\n')
    with subprocess.Popen([synod, 'coordinator', '--config', file.name], stderr=subprocess.DEVNULL) as server:
        try:
            wait_for('the coordinator', lambda: leading_coordinator([f'127.0.0.1:{port}']))
            yield f'127.0.0.1:{port + 1}'
        finally:
            server.terminate()


class Site(Company):
    def __init__(self, cluster: Cluster, folder: str, admin: str) -> None:
        super().__init__(cluster, folder)
        self.admin = admin
        self.faults: list[str] = []
        small = ['--mem', '32', '--cpus', '0.1', '--env', 'P=' + PRIVATE]
        self.run('run', '--name', 'shop/web', *small, '--', f'echo {PRIVATE}; exec sleep 1000')
        self.leader, self.follower = sorted(cluster.addresses('master'), key=lambda address: not self.get(
            address, '/synod/v1/me')['master']['leads'])
        crashing = {**APP, 'id': '/shop/crash', 'cmd': f'echo {PRIVATE}; exit 3', 'backoffSeconds': 300}
        for path, body in (('/v2/apps', crashing), ('/v1/jobs', JOB)):
            demand(ask(self.services(), 'POST', path, body, '')[0] == 201, f'POST {path}')
        wait_for('the output of the failed app', lambda: re.search(
            'it printed last: ' + PRIVATE, json.dumps(self.get(self.leader, '/synod/v1/changes'))))
        self.task = wait_for('the task', lambda: next(
            (task for task in self.get(self.leader, '/tasks')['tasks']
             if task['id'].startswith('shop_web') and task['state'] == 'TASK_RUNNING'), None))
        # A new scheduler answers 503 here for up to a second, to every caller.
        wait_for('the certificates', lambda: ask(self.services(), 'GET', '/synod/v1/certificates', None, '')[0] == 200)

    def get(self, address: str, path: str) -> dict:
        status, text = ask(address, 'GET', path, None, self.env.get('SYNOD_TOKEN', ''))
        demand(status == 200, f'{path}: {status} {text}')
        return json.loads(text)

    def turn_on(self) -> dict[str, str]:
        self.env['SYNOD_TOKEN'] = self.run('acl', 'on', '--admin', 'olga').splitlines()[-1]
        self.run('secret', 'set', 'shop/web', typed=SECRET)
        tokens = {}
        for name, (right, place) in GRANTS.items():
            self.run('user', 'add', name)
            self.run('acl', 'grant', name, right, place)
            tokens[name] = self.run('token', 'new', name).strip()
        for server in (self.leader, self.follower, self.services()):
            wait_for('the last token', lambda at=server: ask(at, 'GET', '/v2/apps', None, tokens['team'])[0] == 200)
        wait_for('the agent', lambda: ask(self.c.addresses('agent')[0], 'GET', '/state', None, '')[0] == 403)
        return tokens

    def request(self, route: Route) -> tuple[str, str, object]:
        task, agent, framework = self.task['id'], self.task['slave_id'], self.task['framework_id']
        ids = {'task_id': task, 'framework_id': framework}
        names = {'id...': 'shop/web', 'job': 'shop.report', 'agent': agent, 'rest...': '', 'command': 'ruok',
                 'namespace': 'shop', 'name': 'olga', 'what': 'schedule' if 'maintenance' in route.pattern else 'down'}
        path = re.sub(r'\{(.*?)\}', lambda name: names.get(name[1], 'x'), route.pattern)
        if route.way in ('master>agent', 'master>task'):
            path = f'/synod/v1/agents/{agent}{path}'
        if route.pattern.endswith('/runs') and 'jobs' not in route.pattern:
            path += '?task=shop_web.'
        elif route.way == 'master>task' or route.pattern.endswith(('/logs', '/v1/task')):
            path += '?' + urllib.parse.urlencode({'task': task, 'framework': framework, **ids})
        bodies = {**BODIES, 'POST /v2/tasks/delete': {'ids': [task]}, 'POST /synod/v1/kill': ids}
        body = bodies.get(f'{route.method} {route.pattern}', {} if route.method in ('POST', 'PUT', 'PATCH') else None)
        return route.method, path, {'type': route.call} if route.call else body

    def walk(self, routes: list[Route], caller: str, token: str = '') -> str:
        """One sign for each route."""
        direct = {'scheduler': self.services(), 'agent': self.c.addresses('agent')[0],
                  'coordinator': self.admin}
        hidden = [SECRET] + ([] if caller == 'reader' else [PRIVATE])

        def work() -> tuple[str, list[str]]:
            signs, faults = '', []
            for route in routes:
                addresses = [direct[route.way]] if route.way in direct else [self.leader]
                addresses += [self.follower] if '>' in route.way else []
                try:
                    answers = [ask(address, *self.request(route), token) for address in addresses]
                except (OSError, http.client.HTTPException) as error:
                    return signs, [f'{route}, {caller}: {error!r}']
                signs += sign_of(answers[0][0])
                if answers[-1][0] != 307 and sign_of(answers[-1][0]) != signs[-1]:
                    faults.append(f'{route}, {caller}: another master answers {answers[-1]}')
                faults += [f'{route}, {caller}: the answer has "{word}"'
                           for word in hidden if any(word in text for _, text in answers)]
            return signs, faults
        signs, faults = as_stranger(work)
        demand(len(signs) == len(routes), '\n'.join(faults))
        self.faults += faults
        return signs

    def exec_is_refused(self) -> None:
        """What the walk shows of the route, with the command that uses it."""
        call = {'type': 'LAUNCH_NESTED_CONTAINER_SESSION', 'launch_nested_container_session': {
            'container_id': {'value': 'x', 'parent': self.task['statuses'][-1]['container_status']['container_id']},
            'command': {'value': 'id'}}}
        path = f'/synod/v1/agents/{self.task["slave_id"]}/api/v1'
        status, text = as_stranger(lambda: ask(self.leader, 'POST', path, call, ''))
        if status != 403 or '--local=everyone' not in text:
            self.faults.append(f'a command in the task: {status} {text[:200]}')
        demand('uid=' in self.run('exec', 'shop/web', '--', 'id'), 'the owner cannot run a command')

    def state(self) -> object:
        apps = self.get(self.services(), '/v2/apps?embed=apps.tasks')['apps']
        return ([(app['id'], app['version']) for app in apps], self.get(self.services(), '/v1/jobs'),
                [task['id'] for app in apps if app['id'] == APP['id'] for task in app['tasks']],
                self.get(self.leader, '/weights'), self.get(self.leader, '/quota'))


def compare(given: dict[str, str]) -> list[str]:
    if os.environ.get('SYNOD_REWRITE') == '1':
        with open(ANSWERS, 'w') as file:
            file.write(HEAD + ''.join(f'{signs} {route}\n' for route, signs in given.items()))
    expected = {line[6:]: line[:5] for line in text_of(ANSWERS).splitlines() if not line.startswith('#')}
    return [f'{route}: expected {expected.get(route, "nothing")}, got {given.get(route, "no such route")}'
            for route in {**given, **expected} if expected.get(route) != given.get(route)]


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', default='build/synod')
    options = parser.parse_args()
    if os.geteuid() != 0:
        print('skipped: only root can be another user for a while')
        return SKIPPED
    routes = all_routes()
    try:
        with tempfile.TemporaryDirectory() as folder, admin_server(options.synod, folder) as admin, \
                Cluster(options.synod, coordinators=1, masters=2, agents=1, services=1) as cluster:
            site = Site(cluster, folder, admin)
            before = site.state()
            site.exec_is_refused()
            columns = [site.walk(routes, 'another user')]
            tokens = site.turn_on()
            columns += [site.walk(routes, 'no credential')] + [site.walk(routes, *one) for one in tokens.items()]
            site.run('acl', 'open', '--local=owner')
            for server, path in ((site.leader, '/state'), (site.follower, '/v2/apps'), (site.services(), '/v2/apps'),
                                 (cluster.addresses('agent')[0], '/state')):
                wait_for('access control to be off', lambda at=server, p=path: ask(at, 'GET', p, None, '')[0] == 200)
            for name in ('reader', 'team'):
                signs = site.walk(routes, f'{name} while access control is off', tokens[name])
                site.faults += [f'{route}: with the token of {name} {sign}, without one {plain}'
                                for route, sign, plain in zip(routes, signs, columns[0]) if sign != plain]
            faults = site.faults + compare({str(route): ''.join(signs) for route, *signs in zip(routes, *columns)})
            demand(not faults, '\n'.join(faults))
            demand(site.state() == before, f'something was changed: {before} became {site.state()}')
    except Failed as error:
        print(f'FAILED: {error}')
        return 1
    print(f' {len(routes)} routes answer as expected')
    return 0


if __name__ == '__main__':
    sys.exit(main())
