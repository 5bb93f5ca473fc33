#!/usr/bin/env python3
"""Kinds of workloads on agents that join, are drained and are lost: global apps, runs to completion, conditions of
dependencies, colocation, published ports, reserved roles, and volumes on other disks.

    workloads.py --synod build/synod
"""
import argparse
import glob
import json
import os
import signal
import subprocess
import sys
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from app_status import expect  # noqa: E402
from cluster import Failed, free_base_port, wait_for  # noqa: E402
from wanted import World  # noqa: E402

SMALL = {'cpus': 0.05, 'mem': 32, 'portDefinitions': []}


class Workloads(World):
    def __init__(self, synod, base):
        super().__init__(synod, base)
        del self.ports['m2']
        self.base = base

    def join(self, name, port, resources):
        self.ports[name] = port
        with open(f'{self.directory}/{name}.log', 'a') as log:
            self.processes[name] = subprocess.Popen(
                [self.synod, 'agent', '--ip=127.0.0.1', f'--port={port}', f'--master={self.zk}',
                 f'--work_dir={self.directory}/{name}', '--hostname=127.0.0.1', f'--attributes=name:{name}',
                 f'--resources={resources}'], stderr=log, stdout=log, env=self.environment)

    def cli(self, *arguments, code=0):
        out = subprocess.run([self.synod, *arguments, f'--zk={self.zk}'], capture_output=True, text=True, timeout=90)
        if out.returncode != code:
            raise Failed(f'synod {" ".join(arguments)} -> {out.returncode}: {out.stdout}{out.stderr}')
        return out.stdout + out.stderr

    def says(self, text, *arguments, code=0):
        said = self.cli(*arguments, code=code)
        if text not in said:
            raise Failed(f'synod {" ".join(arguments)} does not say {text!r}: {said}')

    def file(self, *apps):
        path = f'{self.directory}/apps.json'
        with open(path, 'w') as out:
            json.dump({'apps': [{**SMALL, **app} for app in apps]}, out)
        return path

    def app(self, name):
        apps = wait_for('the apps', lambda: self.ask('s', '/synod/v1/services'), interval=0.1)['apps']
        return next(app for app in apps if app['name'] == name)

    def agents_of(self, name):
        return sorted(task['agent'] for task in self.app(name)['tasks'] if task['ready'])

    def runs_on(self, name, *agents):
        def is_so():
            status = self.app(name)['status']
            return (self.agents_of(name), status['desired'], status['state']) == (list(agents), len(agents), 'Healthy')
        wait_for(f'{name} on {agents}', is_so, interval=0.2)

    def log(self, word):
        """A command that notes that it ran."""
        return f'echo {word} >> {self.directory}/ran'

    def ran(self):
        with open(f'{self.directory}/ran') as lines:
            return lines.read().split()

    def leading_scheduler(self):
        leader = wait_for('a scheduler', lambda: self.ask('s', '/v2/leader'), interval=0.1)['leader']
        return next(name for name, port in self.ports.items() if leader.endswith(f':{port}'))

    # ---- the checks

    def a_global_app_runs_on_each_agent(self):
        wait_for('both agents', lambda: len((self.ask('m', '/state') or {}).get('slaves', [])) == 2, interval=0.1)
        self.leading_scheduler()
        each = {'id': 'each', 'mode': 'global', 'cmd': 'exec sleep 100001', 'upgradeStrategy': {'minHealthySeconds': 1}}
        self.cli('apply', self.file(each))
        expect('its processes', self.runs(100001), 2)
        self.says('a global app runs one instance on each matching node', 'scale', 'each', '3', code=2)
        self.cli('apply', self.file({**each, 'cmd': 'exec sleep 100002'}))
        expect('after an update', (self.runs(100001), self.runs(100002)), (0, 2))
        expect('inspect', 'instances' in self.cli('inspect', 'each'), False)

    def project(self, migration):
        return self.file(
            {'id': 'p/web', 'cmd': f'{self.log("web")}; exec sleep 100003', 'colocate': True, 'instances': 2,
             'dependencies': [{'id': 'migrate', 'condition': 'completed'}]},
            {'id': 'p/migrate', 'cmd': migration, 'restart': {'policy': 'on-failure', 'maxAttempts': 2},
             'backoffSeconds': 0.1, 'colocate': True, 'dependencies': [{'id': 'db', 'condition': 'started'}]},
            {'id': 'p/db', 'cmd': 'exec sleep 100004', 'colocate': True})

    def a_failed_migration_fails_its_dependants(self):
        self.says('RestartLimitReached', 'apply', '--atomic', self.project(f'{self.log("bad")}; exit 3'), code=1)
        expect('what ran', self.ran(), ['bad', 'bad'])
        expect('the deployment of web', self.app('p/web')['last_deployment']['reason'], 'DependencyFailed')
        self.says('its dependency p/migrate failed: exit status 3', 'explain', 'p/web')

    def a_migration_runs_once_also_across_a_failover(self):
        project = self.project(f'sleep 1; {self.log("good")}')
        self.cli('apply', project)
        expect('what ran', self.ran()[2:], ['good', 'web', 'web'])
        expect('the agents of the group', len({*self.agents_of('p/db'), *self.agents_of('p/web')}), 1)
        leader = self.leading_scheduler()
        self.end(leader)
        wait_for('another scheduler', lambda: self.leading_scheduler() != leader, interval=0.2)
        self.cli('apply', project)
        expect('what ran', self.ran()[2:], ['good', 'web', 'web'])
        expect('the migration', self.app('p/migrate')['status']['reason'], 'Completed')
        request = urllib.request.Request(f'http://127.0.0.1:{self.ports[self.leading_scheduler()]}/metrics',
                                         headers={'Accept': 'text/plain'})
        with urllib.request.urlopen(request, timeout=10) as answer:
            expect('its metric', 'synod_app_instances_desired{app="p/migrate"} 0' in answer.read().decode(), True)

    def a_published_port_is_exclusive_on_its_machine(self):
        port = self.base + 25
        page = {'cmd': 'exec /usr/bin/python3 -m http.server --bind 127.0.0.1 $PORT0', 'mem': 64,
                'portDefinitions': [{'port': port, 'publish': True}], 'healthChecks': [{'path': '/'}]}
        self.cli('apply', self.file({'id': 'page', **page}))
        with urllib.request.urlopen(f'http://127.0.0.1:{port}/', timeout=10) as answer:
            expect('its answer', answer.status, 200)
        self.ask('s', '/v2/apps', method='POST', body={**SMALL, **page, 'id': 'second'})
        wait_for('the reason', lambda: f'port {port} free' in self.app('second')['status']['message'], interval=0.2)
        self.cli('kill', 'page')
        wait_for('the second app', lambda: self.agents_of('second'), interval=0.2)
        self.cli('kill', 'second')

    def a_role_reaches_its_reservations(self):
        def scalar(name, value, **more):
            return {'name': name, 'type': 'SCALAR', 'scalar': {'value': value}, **more}

        def disk(kind, name, size):
            os.mkdir(f'{self.directory}/{name}')
            source = {'type': kind.upper(), kind: {'root': f'{self.directory}/{name}'}}
            return scalar('disk', size, disk={'source': source})
        ports = {'name': 'ports', 'type': 'RANGES', 'role': 'slave_public',
                 'ranges': {'range': [{'begin': self.base + 26, 'end': self.base + 27}]}}
        self.join('a3', self.base + 37, json.dumps([
            scalar('cpus', 1), scalar('mem', 512), scalar('cpus', 2, role='slave_public'), ports,
            scalar('mem', 64, role='slave_public'), disk('mount', 'hdd', 100), disk('mount', 'ssd-large', 900),
            disk('mount', 'ssd-1', 200), disk('path', 'shared', 500)]))
        self.runs_on('each', 'a1', 'a2', 'a3')
        self.cli('apply', self.file(
            {'id': 'only', 'cmd': 'exec sleep 100005', 'acceptedResourceRoles': ['slave_public'],
             'portDefinitions': [{}]},
            {'id': 'dev/mixed', 'cmd': 'exec sleep 100006', 'role': 'slave_public', 'cpus': 2.2, 'mem': 64,
             'constraints': [['name', 'IS', 'a3']]}))
        expect('its port', self.app('only')['tasks'][0]['ports'], [self.base + 26])
        expect('their agents', self.agents_of('only') + self.agents_of('dev/mixed'), ['a3', 'a3'])

    def volumes_lie_on_the_disks_that_they_ask_for(self):
        volumes = [{'containerPath': 'data', 'persistent': {'type': 'mount', 'size': 50, 'maxSize': 300,
                                                            'constraints': [['path', 'LIKE', '.*/ssd-.+']]}},
                   {'containerPath': 'log', 'persistent': {'type': 'path', 'size': 10}}]
        app = {'id': 'store', 'cmd': 'echo run >> data/file; echo run >> log/file; exec sleep 100007',
               'container': {'volumes': volumes}}

        def files():
            found = {}
            for path in glob.glob(f'{self.directory}/*/persistent/*/*/file'):
                with open(path) as lines:
                    found[os.path.relpath(path, self.directory).split('/')[0]] = lines.read().split()
            return found
        self.cli('apply', self.file(app))
        self.cli('restart', 'store')
        expect('the files', files(), {'ssd-1': ['run', 'run'], 'shared': ['run', 'run']})
        self.cli('kill', 'store', '--wipe')
        wait_for('their end', lambda: not files(), interval=0.2)
        self.cli('apply', self.file({**app, 'id': 'next'}))
        expect('the files of the next app', files(), {'ssd-1': ['run'], 'shared': ['run']})

    def a_group_leaves_a_drained_agent_together(self):
        home, = self.agents_of('p/db')
        self.cli('drain', home)
        self.runs_on('each', *sorted({'a1', 'a2', 'a3'} - {home}))
        other, = self.agents_of('p/db')
        self.runs_on('p/web', other, other)
        self.cli('drain', '--off', home)
        self.runs_on('each', 'a1', 'a2', 'a3')

    def a_lost_agent_keeps_its_identity_until_it_is_given_up(self):
        self.cli('apply', self.file({'id': 'member', 'stableIdentity': True, 'instances': 2, 'cmd': 'exec sleep 100008',
                                     'constraints': [['name', 'LIKE', 'a[12]']]}))
        lost = next(task['name'] for task in self.app('member')['tasks'] if task['agent'] == 'a2')
        self.processes['a2'].send_signal(signal.SIGSTOP)
        self.runs_on('each', 'a1', 'a3')
        wait_for('the reason', lambda: 'may still run on a2' in self.app('member')['status']['message'], interval=0.2)
        self.says(f'synod volume rm {lost} --yes', 'explain', 'member')
        expect('its processes', self.runs(100008), 2)
        self.cli('volume', 'rm', lost, '--yes')
        self.runs_on('member', 'a1', 'a1')
        self.processes['a2'].send_signal(signal.SIGCONT)
        self.runs_on('each', 'a1', 'a2', 'a3')
        wait_for('the end of what was lost', lambda: (self.runs(100002), self.runs(100008)) == (3, 2), timeout=60,
                 interval=0.2)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    with Workloads(options.synod, free_base_port()) as world:
        for check in (world.a_global_app_runs_on_each_agent, world.a_failed_migration_fails_its_dependants,
                      world.a_migration_runs_once_also_across_a_failover,
                      world.a_published_port_is_exclusive_on_its_machine, world.a_role_reaches_its_reservations,
                      world.volumes_lie_on_the_disks_that_they_ask_for, world.a_group_leaves_a_drained_agent_together,
                      world.a_lost_agent_keeps_its_identity_until_it_is_given_up):
            check()
            print(f' {check.__name__.replace("_", " ")}', flush=True)
    print('workloads: ok')


if __name__ == '__main__':
    main()
