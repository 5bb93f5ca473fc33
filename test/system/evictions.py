#!/usr/bin/env python3
"""Drains on a real cluster keep an app's minAvailable, and let job runs finish.

    evictions.py --synod build/synod [--only CHECK,...]
"""
import argparse
import json
import pathlib
import sys

from cluster import Cluster, Failed, wait_for
from placement import Checks, expect, expect_in, volume

CHECKS = ['two_drains_keep_the_minimum', 'a_run_finishes_within_the_grace', 'a_late_run_is_queued_again',
          'detach_warns_and_json_is_json']


class Evictions(Checks):
    def waits(self, why):
        wait_for(f'a drain says "{why}"', lambda: why in self.synod('nodes'), 60, 0.2)

    def agents_of(self, name):
        return {task['agent'] for task in self.running(name)}

    def two_drains_keep_the_minimum(self):
        self.put(self.spec('db', instances=3, minAvailable=2, container=volume(10),
                           constraints=[['name', 'UNIQUE']]))
        self.healthy('db')
        self.synod('drain', '--no-wait', 'a1', 'a2')
        self.waits('db would fall below its minAvailable of 2')
        wait_for('one instance stops', lambda: len(self.agents_of('db')) == 2, 60, 0.1)
        first, second = sorted(['a1', 'a2'], key=self.agents_of('db').__contains__)
        blocked = self.cluster.run('drain', '--now', '--timeout=1s', second, check=False)
        expect('--now waits too', (blocked.returncode != 0, self.agents_of('db')), (True, {second, 'a3'}))
        self.synod('drain', first)
        self.synod('drain', '--off', first)
        self.synod('drain', second)
        expect('one after the other', self.agents_of('db'), {first, 'a3'})
        self.synod('drain', '--force', first)
        self.synod('drain', '--deadline=1s', 'a3')
        wait_for('all have stopped', lambda: not self.agents_of('db'), 60, 0.1)

    def start_run(self, name, **restart):
        """On a1. It succeeds once the returned file is gone."""
        hold = pathlib.Path(self.cluster.directory, name)
        hold.touch()
        self.synod('drain', '--keep', 'a2', 'a3')
        self.request('POST', '/v1/jobs', {'id': name, 'run': {
            'cmd': f'echo >>{hold}; while [ -e {hold} ]; do sleep 0.1; done', 'cpus': 0.05, 'mem': 32,
            'restart': {'policy': 'NEVER', **restart}}})
        self.request('POST', f'/v1/jobs/{name}/runs', {})
        wait_for('the run starts', hold.read_text, 60, 0.1)
        self.synod('drain', '--off', 'a2', 'a3')
        return hold

    def succeeds(self, hold):
        def counts():
            history = self.request('GET', f'/v1/jobs/{hold.name}?embed=history')['history']
            return history['successCount'], history['failureCount']
        hold.unlink()
        wait_for('the run ends', lambda: counts() != (0, 0), 60, 0.1)
        expect('successes and failures', counts(), (1, 0))

    def a_run_finishes_within_the_grace(self):
        hold = self.start_run('report')
        self.cluster.run('drain', '--grace=10m', '--timeout=1s', 'a1', check=False)
        self.waits('a run of report has not finished')
        self.succeeds(hold)
        self.synod('drain', 'a1')

    def a_late_run_is_queued_again(self):
        hold = self.start_run('index', requeueOnEviction=True)
        self.synod('drain', '--grace=1s', 'a1')
        wait_for('a second start', lambda: len(hold.read_text()) == 2, 60, 0.1)
        self.succeeds(hold)

    def detach_warns_and_json_is_json(self):
        expect_in(self.synod('drain', '--detach', 'a1'), 'warning', '--no-wait')
        for flags in ([], ['--now'], ['--keep'], ['--no-wait'], ['--off']):
            told = json.loads(self.cluster.run('drain', '-o', 'json', *flags, 'a2').stdout)
            expect(f'{flags}', (told['succeeded'], told['agents'][0]['name']), (True, 'a2'))


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--only', default=','.join(CHECKS))
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, services=1, agents=3) as cluster:
        checks = Evictions(cluster)
        for name in options.only.split(','):
            getattr(checks, name)()
            for agent in cluster.status()['agents']:
                if agent['state'] != 'active':
                    checks.synod('drain', '--off', agent['name'])
            checks.delete_all()
            print(f'ok {name}', flush=True)


if __name__ == '__main__':
    try:
        main()
    except Failed as failed:
        sys.exit(f'evictions.py: {failed}')
