#!/usr/bin/env python3
"""Priorities and preemption on a real cluster, through a failover of the app scheduler.

    priorities.py --synod build/synod [--only CHECK,...]
"""
import argparse
import json
import os
import signal
import sys
import urllib.error
import urllib.request

from cluster import Cluster, Failed, wait_for
from placement import Checks, expect, expect_in

CHECKS = ['a_namespace_has_a_maximum', 'replicas_are_preempted_and_return', 'a_preempted_job_follows_its_policy',
          'the_label_of_an_ensemble_member_protects_no_app', 'capacity_is_held_through_a_failover']


class Priorities(Checks):
    dead = None

    def request(self, method, path, body=None):
        address = next(one for one in self.cluster.addresses('services') if one != self.dead)
        url = f'http://{address}{path}'
        for _ in range(2):
            request = urllib.request.Request(url, None if body is None else json.dumps(body).encode(),
                                             {'Content-Type': 'application/json'}, method=method)
            try:
                with urllib.request.urlopen(request, timeout=20) as response:
                    return json.load(response)
            except urllib.error.HTTPError as error:
                if error.code != 307:
                    raise
                url = error.headers['Location']
        raise Failed(f'{path}: redirected twice')

    def refusal(self, method, path, body):
        try:
            self.request(method, path, body)
        except urllib.error.HTTPError as error:
            return error.read().decode()
        return ''

    def sized(self, name, share, **fields):
        return self.spec(name, cpus=round(self.cpus * share, 3), **fields)

    def tasks(self, name):
        return {task['id'] for task in self.request('GET', f'/v2/apps/{name}')['app']['tasks']}

    def runs(self, name, count):
        wait_for(f'{count} of {name} run', lambda: len(self.running(name)) == count, 60, 0.1)

    @staticmethod
    def job(name, **run):
        return {'id': name, 'run': {'cmd': 'true', 'cpus': 0.05, 'mem': 32, **run}}

    def a_namespace_has_a_maximum(self):
        web = self.spec('shop/web')
        self.put(web)
        self.healthy('shop/web')
        expect('the default is not shown', 'priority' in self.request('GET', '/v2/apps/shop/web')['app'], False)
        before = self.tasks('shop/web')
        web['priority'] = 80
        expect_in(self.refusal('PUT', '/v2/apps', [web]), 'above the maximum of /shop', 'priority=80')
        expect_in(self.refusal('POST', '/v1/jobs', self.job('shop.report', priority=80)), 'above the maximum of /shop')
        expect_in(self.refusal('PUT', '/v2/apps', [{**web, 'priority': 101}]), 'from 0 to 100')
        self.synod('quota', '/shop', 'priority=80')
        wait_for('the maximum is raised', lambda: not self.refusal('PUT', '/v2/apps', [web]), interval=0.1)
        self.request('POST', '/v1/jobs', self.job('shop.report', priority=80))
        self.healthy('shop/web')
        expect('priority', self.request('GET', '/v2/apps/shop/web')['app']['priority'], 80)
        expect('a change of priority restarts nothing', self.tasks('shop/web'), before)
        self.synod('quota', '/shop', 'priority=none')

    def replicas_are_preempted_and_return(self):
        self.put(self.sized('large', 0.4, priority=10), self.sized('small', 0.2, priority=10, instances=3))
        self.runs('large', 1)
        self.runs('small', 3)
        large = self.tasks('large')
        for fields, outcome in (({}, 'it stops small.'), ({'mode': 'global'}, 'it stops small.'),
                                ({'cpus': self.cpus}, 'would be DOWN')):
            plan = self.request('POST', '/synod/v1/plan', [{**self.sized('web', 0.4), **fields}])
            expect_in(plan['apps'][0].get('where', {}).get('text', ''), outcome)
        self.put(self.sized('huge', 1.5), self.sized('web', 0.4))
        self.runs('web', 1)
        self.explains('small', 'preempted by web')
        expect('reason', self.app('small')['status']['reason'], 'Preempted')
        expect('no more than needed', len(self.tasks('small')), 1)
        self.request('DELETE', '/v2/apps/web?force=true')
        self.healthy('small')
        expect('an only instance was left alone', self.tasks('large'), large)

    def the_label_of_an_ensemble_member_protects_no_app(self):
        self.put(self.sized('team/batch', 1, priority=10, labels={'synod.ensemble': 'team'}))
        self.runs('team/batch', 1)
        self.put(self.spec('web'))
        self.runs('web', 1)
        self.explains('team/batch', 'preempted by web')

    def preempt_job(self, name, policy, **restart):
        """Returns its successes, failures and starts. Its second start succeeds."""
        starts = os.path.join(self.cluster.directory, name)
        command = f'trap "exit 0" TERM; echo >> {starts}; [ $(wc -l < {starts}) = 2 ] || {{ sleep 1000 & wait; }}'
        self.request('POST', '/v1/jobs',
                     self.job(name, cmd=command, cpus=self.cpus, priority=0, restart={'policy': policy, **restart}))
        self.request('POST', f'/v1/jobs/{name}/runs', {})
        wait_for('the run starts', lambda: os.path.exists(starts), 60, 0.1)
        self.put(self.spec('web'))
        self.runs('web', 1)
        self.request('DELETE', '/v2/apps/web?force=true')

        def counts():
            history = self.request('GET', f'/v1/jobs/{name}?embed=history')['history']
            return history['successCount'], history['failureCount']
        wait_for('the run ends', lambda: counts() != (0, 0), 60, 0.1)
        return (*counts(), os.path.getsize(starts))

    def a_preempted_job_follows_its_policy(self):
        expect('ON_FAILURE', self.preempt_job('again', 'ON_FAILURE'), (1, 0, 2))
        expect('NEVER', self.preempt_job('once', 'NEVER'), (0, 1, 1))
        expect('requeued', self.preempt_job('asks', 'NEVER', requeueOnEviction=True), (1, 0, 2))

    def capacity_is_held_through_a_failover(self):
        release = os.path.join(self.cluster.directory, 'release')
        self.put(self.sized('quick', 0.5, priority=10),
                 self.sized('slow', 0.5, priority=10, taskKillGracePeriodSeconds=300,
                            cmd=f'trap "" TERM; until [ -e {release} ]; do sleep 0.1; done'))
        self.healthy('quick')
        self.healthy('slow')
        self.put(self.sized('web', 1))
        wait_for('one victim has stopped', lambda: not self.tasks('quick'), 60, 0.1)
        self.explains('web', 'instances that it preempted')
        self.dead = self.request('GET', '/v2/leader')['leader']
        leader = self.cluster.of_role('services')[self.cluster.addresses('services').index(self.dead)]
        os.kill(leader['pid'], signal.SIGKILL)

        def offer_was_declined():
            try:
                queue = self.request('GET', '/v2/queue')['queue']
            except OSError:
                return False
            return any(one['app']['id'] == '/quick' and one['processedOffersSummary']['unusedOffersCount']
                       for one in queue)
        wait_for('the next leader keeps the freed half from its victim', offer_was_declined, 60, 0.2)
        self.explains('quick', 'preempted by web')
        with open(release, 'w', encoding='utf-8'):
            pass
        self.runs('web', 1)
        os.remove(release)
        expect('victims', (self.tasks('quick'), self.tasks('slow')), (set(), set()))
        self.explains('slow', 'preempted by web')
        self.request('DELETE', '/v2/apps/web?force=true')
        self.healthy('quick')
        self.healthy('slow')
        with open(release, 'w', encoding='utf-8'):
            pass


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--only', default=','.join(CHECKS))
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, services=2, agents=1) as cluster:
        checks = Priorities(cluster)
        for name in options.only.split(','):
            getattr(checks, name)()
            checks.delete_all()
            print(f'ok {name}', flush=True)


if __name__ == '__main__':
    try:
        main()
    except Failed as failed:
        sys.exit(f'priorities.py: {failed}')
