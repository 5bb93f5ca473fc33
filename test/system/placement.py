#!/usr/bin/env python3
"""Dry runs behind plan, explain and volume move; rebalancing on request and by itself.

    placement.py --synod build/synod [--only CHECK,...]
"""
import argparse
import collections
import json
import os
import subprocess
import sys
import urllib.request

from cluster import Cluster, Failed, wait_for


def expect(what, found, expected):
    if found != expected:
        raise Failed(f'{what}: {found!r}, expected {expected!r}')


def expect_in(text, *parts):
    for part in parts:
        if part not in text:
            raise Failed(f'{part!r} is not in: {text}')


def volume(size):
    return {'type': 'MESOS', 'volumes': [{'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': size}}]}


class Checks:
    def __init__(self, cluster):
        self.cluster = cluster
        self.cpus = cluster.status()['agents'][0]['total']['cpus']

    def synod(self, *arguments, code=0):
        out = self.cluster.run(*arguments, check=False, timeout=120)
        if out.returncode != code:
            raise Failed(f'synod {arguments}: {out.returncode}, expected {code}: {out.stdout}{out.stderr}')
        return out.stdout + out.stderr

    def request(self, method, path, body=None):
        request = urllib.request.Request(
            f'http://{self.cluster.addresses("services")[0]}{path}',
            None if body is None else json.dumps(body).encode(), {'Content-Type': 'application/json'}, method=method)
        with urllib.request.urlopen(request, timeout=20) as response:
            return json.load(response)

    @staticmethod
    def spec(name, **fields):
        return {'id': name, 'cmd': 'exec sleep 1000', 'cpus': 0.05, 'mem': 32, **fields}

    def plan(self, *apps):
        path = os.path.join(self.cluster.directory, 'plan.json')
        with open(path, 'w', encoding='utf-8') as out:
            json.dump(list(apps), out)
        planned = json.loads(self.synod('plan', path, '--output=json', code=2))
        return {app['name']: app['where'] for app in planned['apps']}

    def put(self, *apps):
        self.request('PUT', '/v2/apps?force=true', list(apps))

    def app(self, name):
        return self.request('GET', f'/synod/v1/services?app={name}')['apps'][0]

    def running(self, name):
        return [task for task in self.app(name)['tasks'] if task['phase'] == 'running']

    def spread(self, name):
        return sorted(collections.Counter(task['agent_id'] for task in self.running(name)).values())

    def healthy(self, name):
        wait_for(f'{name} is healthy', lambda: self.app(name)['status']['state'] == 'Healthy', 60, 0.1)

    def explains(self, name, *parts):
        wait_for(f'explain {name} says {parts}', lambda: all(
            part in self.cluster.run('explain', name, check=False).stdout for part in parts), interval=0.3)

    def delete_all(self):
        self.request('DELETE', '/v2/groups/?force=true')
        wait_for('no app is left', lambda: not self.request('GET', '/synod/v1/services')['apps'], 60, 0.1)

    def plan_finds_capacity_for_what_then_starts(self):
        apps = [self.spec(name, cpus=self.cpus * 0.6, instances=2) for name in ('one', 'two')]
        where = self.plan(*apps)
        expect('unplaced', [where[name]['unplaced'] for name in ('one', 'two')], [0, 1])
        expect_in(where['two']['text'], 'for 1 of 2', 'cpus free')
        self.put(*apps)
        wait_for('three start', lambda: [len(self.running(name)) for name in ('one', 'two')] == [2, 1], interval=0.1)
        self.explains('two', 'no agent has')

    def plan_and_explain_name_what_is_lacking(self):
        large = self.spec('large', container=volume(900_000_000))
        picky = self.spec('picky', constraints=[['kind', 'IS', 'ssd']])
        both = self.spec('both', container=volume(900_000_000), constraints=[['name', 'IS', 'a1']])
        reasons = {'large': ['no agent has 900000000 MiB of disk free'],
                   'picky': ['its constraints (kind IS ssd) exclude a1, a2 and a3'],
                   'both': ['a1 does not have 900000000 MiB of disk free', 'exclude a2 and a3']}
        where = self.plan(large, picky, both)
        self.put(large, picky, both)
        for name, parts in reasons.items():
            expect_in(where[name]['text'], 'insufficient capacity', *parts)
            self.explains(name, *parts)
            wait_for('the status says the same',
                     lambda name=name, parts=parts: parts[0] in self.app(name)['status']['message'], interval=0.2)

    def a_volume_move_is_checked_before_the_app_stops(self):
        self.put(self.spec('db', container=volume(10), constraints=[['name', 'IS', 'a1']]))
        self.healthy('db')
        beside = self.spec('beside', constraints=[['name', 'IS', 'a1']])
        expect('capacity beside a reservation', self.plan(beside)['beside']['text'], 'capacity on a1')
        agent = self.running('db')[0]['agent_id']
        self.put(self.spec('db', container=volume(10), constraints=[['@agent', 'IS', agent]]))
        wait_for('the update', lambda: not self.app('db')['changing'], 60, 0.1)
        self.healthy('db')
        task = self.running('db')[0]['task_id']
        out = self.cluster.run('volume', 'move', 'db', 'a2', '--timeout=20s', check=False)
        expect_in(out.stdout + out.stderr, 'could not run there', 'exclude a2')
        expect('its task', [one['task_id'] for one in self.running('db')], [task])
        self.synod('drain', 'a1', '--now')
        self.explains('db', 'its volumes are on a1, which is drained', 'synod drain --off a1')
        self.synod('drain', 'a1', '--off')
        self.healthy('db')

    def resources_reserved_for_a_role_count_for_its_apps(self):
        directory = self.cluster.directory
        command = [self.cluster.synod, 'agent', f'--master={self.cluster.addresses("master")[0]}', '--ip=127.0.0.1',
                   f'--work_dir={directory}/edge', f'--port={self.cluster.base_port + 44}', '--attributes=name:edge',
                   '--resources=cpus(edge):400;mem(edge):1024', '--dns_port=0', '--xds_port=0', '--service_ports=off',
                   '--launcher=posix']
        with subprocess.Popen(command, stderr=subprocess.DEVNULL) as agent:
            try:
                wait_for('the agent', lambda: len(self.cluster.status()['agents']) == 4, 60, 0.3)
                wide = self.spec('wide', cpus=300, acceptedResourceRoles=['edge'], portDefinitions=[])
                where = self.plan(wide, self.spec('plain', cpus=50))
                expect('with the role', where['wide']['text'], 'capacity on edge')
                expect('without it', where['plain']['unplaced'], 1)
                self.put(wide)
                self.healthy('wide')
                self.delete_all()
            finally:
                agent.terminate()

    def crowd(self, *apps):
        for agent in ('a2', 'a3'):
            self.synod('drain', agent)
        self.put(*apps)
        for app in apps:
            self.healthy(app['id'])
        for agent in ('a2', 'a3'):
            self.synod('drain', agent, '--off')

    def rebalance_spreads_apps_and_comes_to_rest(self):
        self.synod('rebalance', '--auto=off')
        # Its replacement exits while that directory exists.
        fragile = self.spec('fragile', instances=2, cmd=f'test ! -e {self.cluster.directory}/broken && exec sleep 1000')
        self.crowd(self.spec('web', instances=3), self.spec('fixed', instances=2, rebalance=False), fragile)
        os.chmod(self.cluster.directory, 0o755)
        os.mkdir(os.path.join(self.cluster.directory, 'broken'))
        tasks = [task['task_id'] for task in self.running('fragile')]
        version = self.app('web')['version']
        self.explains('web', 'all instances of web run on one node, a1')
        expect_in(self.synod('rebalance', '--dry-run'), 'would move web.3 from a1', 'would move web.2', 'is off')
        expect('after a dry run', self.spread('web'), [3])
        expect_in(self.synod('rebalance', code=1), 'moved web.3', 'moved web.2', 'could not move fragile.2')
        expect('spread', [self.spread('web'), self.spread('fixed')], [[1, 1, 1], [2]])
        expect('tasks that stay', [task['task_id'] for task in self.running('fragile')], tasks)
        os.rmdir(os.path.join(self.cluster.directory, 'broken'))
        expect_in(self.synod('rebalance'), 'moved fragile.2', 'nothing to move', 'fixed has all its instances on one')
        expect('versions of its tasks', {task['version'] for task in self.running('web')}, {version})
        self.synod('scale', 'web', '2')
        expect_in(self.synod('rollback', 'web', str(version)), f'version {version}')
        self.synod('rebalance', '--auto=on')

    def a_steady_node_gets_its_share_and_no_instance_is_missing(self):
        expect_in(self.synod('rebalance', '--dry-run'), 'automatic rebalancing is on')
        self.crowd(self.spec('web', instances=3))

        def is_spread():
            spread = self.spread('web')
            expect('at least three run', sum(spread) >= 3, True)
            return spread == [1, 1, 1]
        wait_for('web is spread', is_spread, 150, 0.1)


CHECKS = ['plan_finds_capacity_for_what_then_starts', 'plan_and_explain_name_what_is_lacking',
          'a_volume_move_is_checked_before_the_app_stops', 'a_steady_node_gets_its_share_and_no_instance_is_missing',
          'rebalance_spreads_apps_and_comes_to_rest', 'resources_reserved_for_a_role_count_for_its_apps']


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--only', default=','.join(CHECKS))
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, services=1, agents=3) as cluster:
        checks = Checks(cluster)
        for name in options.only.split(','):
            getattr(checks, name)()
            checks.delete_all()
            print(f'ok {name}', flush=True)


if __name__ == '__main__':
    try:
        main()
    except Failed as failed:
        sys.exit(f'placement.py: {failed}')
