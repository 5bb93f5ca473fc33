"""A whole cluster of a release becomes one of this build, and behaves as it did. `upgrade.py` runs this.

First server by server, with the command lines that they had, while the tasks run on; then by `down` and `up`. Each
time what was stored is there, no answer lacks a field, the release's own commands work, and other users still cannot
change anything.
"""
import json
import os
import pwd
import shutil
import signal
import ssl
import subprocess
import tempfile
import urllib.request
from collections.abc import Iterator
from typing import Any

from cluster import Cluster, Failed, wait_for
from servers import demand

SERVER = 'exec /usr/bin/python3 -m http.server --bind 127.0.0.1 $PORT0'
SHOP = {'id': '/shop/api', 'cmd': SERVER, 'cpus': 0.1, 'mem': 48, 'instances': 1, 'env': {'MODE': 'früh'},
        'labels': {'team': 'shop'}, 'portDefinitions': [{'port': 10123, 'name': 'http'}],
        'healthChecks': [{'protocol': 'MESOS_HTTP', 'path': '/', 'intervalSeconds': 1, 'delaySeconds': 0}]}
ROUTES = {'services': ('/v2/apps?embed=apps.tasks', '/v2/apps/shop/api', '/v2/apps/web/versions', '/v2/groups',
                       '/v2/tasks', '/v2/info', '/v2/leader', '/v2/queue', '/v1/jobs'),
          'master': ('/state', '/slaves', '/frameworks', '/roles', '/metrics/snapshot'),
          'agent': ('/state', '/metrics/snapshot')}
COMMANDS = (('status',), ('ps',), ('history', 'web'), ('explain', 'web'), ('job', 'ls'), ('job', 'history', 'nightly'))
DEFINITION = ('id', 'cmd', 'cpus', 'mem', 'instances', 'env', 'labels', 'portDefinitions', 'healthChecks')


def fields(value: Any, path: str = '') -> Iterator[str]:
    if isinstance(value, dict):
        for name, inner in value.items():
            yield f'{path}.{name}'
            yield from fields(inner, f'{path}.{name}')
    elif isinstance(value, list):
        for inner in value:
            yield from fields(inner, f'{path}[]')


class Upgrade:
    def __init__(self, cluster: Cluster, old: str, new: str) -> None:
        self.c, self.old, self.new = cluster, old, new
        self.tls: ssl.SSLContext | None = None
        if cluster.options.get('secure'):
            certificate = cluster.file()['tls']
            self.tls = ssl.create_default_context(cafile=certificate)
            self.tls.load_cert_chain(certificate)

    def url(self, role: str, route: str) -> str:
        return f'{"https" if self.tls else "http"}://{self.c.addresses(role)[0]}{route}'

    def get(self, role: str, route: str) -> Any:
        def answer() -> Any:
            url = self.url(role, route)
            if role == 'master':
                url = url.replace(self.c.addresses(role)[0], self.c.status()['leader']['master']['address'])
            try:
                with urllib.request.urlopen(url, timeout=10, context=self.tls) as said:
                    return [json.load(said)]
            except OSError:
                return None
        return wait_for(f'{role} {route}', answer, interval=0.2)[0]

    def tasks(self) -> set[str]:
        """Once all of them serve."""
        def all_of_them() -> set[str]:
            apps = self.get('services', '/v2/apps?embed=apps.tasks')['apps']
            is_calm = all(not app['deployments'] and app['tasksRunning'] == app['instances'] and
                          (not app['healthChecks'] or app['tasksHealthy'] == app['instances']) for app in apps)
            return {task['id'] for app in apps for task in app['tasks'] if is_calm}
        tasks: set[str] = wait_for('all instances', all_of_them, 90, 0.2)
        return tasks

    def fill(self) -> None:
        self.c.run('run', '--name', 'web', '--ports', '1', '--', SERVER)
        self.c.run('scale', 'web', '2')
        path = os.path.join(self.c.directory, 'shop.json')
        with open(path, 'w', encoding='utf-8') as out:
            json.dump(SHOP, out)
        self.c.run('apply', path)
        self.c.run('job', 'run', 'nightly', '--cron', '0 3 1 1 *', '--', 'echo done')
        self.c.run('job', 'run', 'nightly')
        self.c.run('zk', 'set', '-c', '/config/limit', '100')

    def stored(self) -> list[object]:
        apps = self.get('services', '/v2/apps')['apps']
        return [[{name: app[name] for name in DEFINITION} for app in apps if app['id'] != '/web'],
                self.get('services', '/v2/apps/web/versions')['versions'][-2:],
                [(job['id'], job['run']['cmd']) for job in self.get('services', '/v1/jobs')],
                self.c.run('zk', 'get', '/config/limit').stdout]

    def answers(self) -> set[str]:
        found = set()
        for role, routes in ROUTES.items():
            for route in routes:
                found |= set(fields(self.get(role, route), f'{role} {route} '))
        for command in COMMANDS:
            said = json.loads(self.c.run(*command, '--output', 'json').stdout)
            found |= set(fields(said, f'synod {" ".join(command)} '))
        return found

    def replace(self, process: dict[str, Any]) -> None:
        """What ends is started again, by the program that lies there now."""
        os.kill(process['pid'], signal.SIGTERM)

        def is_back() -> bool:
            now = next(one for one in self.c.file()['processes'] if one['id'] == process['id'])
            health = (self.c.try_status() or {}).get('health', {})
            return now['pid'] not in (0, process['pid']) and bool(health.get('ok'))
        wait_for(f'{process["id"]} of this build', is_back, 60, 0.5)

    def another_user_is_denied(self) -> None:
        if self.tls or os.geteuid() != 0:
            return
        said = subprocess.run(['curl', '-sS', '--fail-with-body', '-X', 'PUT', '-H', 'Content-Type: application/json',
                               '-d', json.dumps({'instances': 3}),
                               self.url('services', '/v2/apps/web')], user=pwd.getpwnam('nobody').pw_uid,
                              capture_output=True, text=True, timeout=30, check=False)
        demand(said.returncode != 0, f'another user: {said.stdout}{said.stderr}')
        self.tasks()

    def is_as_it_was(self, stored: list[object], answers: set[str]) -> None:
        for program in (self.old, self.new):
            self.c.synod = program
            demand(self.stored() == stored, f'{self.stored()} was {stored}')
            self.c.run('job', 'run', 'nightly')
            self.c.run('restart', 'shop/api')  # what checks have said is known to the scheduler that heard it
            lost = answers - self.answers()
            demand(not lost, f'answers lack {sorted(lost)}')
            demand('hello' in self.c.run('run', '--foreground', '--', 'echo hello').stdout, 'the output of a run')
            output = self.c.run('logs', 'shop/api')
            demand('GET /' in output.stdout + output.stderr, 'the output of an app')
            demand('/' in self.c.run('exec', 'shop/api', '--', 'pwd').stdout, 'a command beside a task')
            self.another_user_is_denied()

    def play(self) -> None:
        self.fill()
        self.another_user_is_denied()
        tasks, stored, answers = self.tasks(), self.stored(), self.answers()
        install(self.new, self.c.synod)
        for process in self.c.file()['processes']:
            self.replace(process)
            demand(self.tasks() == tasks, f'other tasks run after {process["id"]}')
        self.is_as_it_was(stored, answers)
        print(f' server by server: the tasks ran on, and {len(answers)} fields of answers are there', flush=True)
        self.c.run('down')
        self.c.up()
        self.tasks()
        self.is_as_it_was(stored, answers)
        print(' by down and up: the same', flush=True)


def install(program: str, path: str) -> None:
    os.replace(shutil.copy(program, path + '.new'), path)


def upgrade_clusters(old: str, new: str) -> int:
    """The exit code."""
    for options in ({}, {'secure': 'true'}):
        print(f' a whole cluster{", with certificates" if options else ""}', flush=True)
        with tempfile.TemporaryDirectory() as folder:
            install(old, f'{folder}/synod')
            try:
                with Cluster(f'{folder}/synod', **options) as cluster:
                    Upgrade(cluster, old, new).play()
            except Failed as failure:
                print(f'FAILED: {failure}')
                return 1
    return 0
