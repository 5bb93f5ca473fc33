#!/usr/bin/env python3
"""The role `shop` and the folder /shop have one quota: a team with apps and a framework cannot use it twice, and what
is guaranteed serves its apps and nobody else's.

    quota_of_role.py --synod build/synod
"""
import argparse
import json
import os
import signal
import sys
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, wait_for  # noqa: E402
from offers import Offers, launch, scalar  # noqa: E402
from quotas import Shop, demand  # noqa: E402


def cpus_in(resources):
    return round(sum(r['scalar']['value'] for r in resources if r['name'] == 'cpus'), 3)


class Team(Shop):
    def __init__(self, cluster):
        super().__init__(cluster)
        self.master = cluster.addresses('master')[0]
        self.framework = Offers([self.master], 'shop')

    def of_master(self, path):
        with urllib.request.urlopen(f'http://{self.master}{path}', timeout=20) as answer:
            return json.load(answer)

    def quota(self):
        return next(iter(self.ask('GET', '/synod/v1/quotas')[1].get('quotas', [])), {})

    def runs(self, name, instances, **fields):
        status, answer = self.put(name, instances=instances, portDefinitions=[], **fields)  # an offer has all ports
        demand(status in (200, 201), f'{name}: {status} {answer}')
        wait_for(f'{name} to run', lambda: self.is_done(name, instances), timeout=30)

    def offered(self):
        with self.framework.lock:
            return cpus_in([r for offer in self.framework.offers.values() for r in offer['resources']])

    # ---- the steps

    def a_framework_gets_what_apps_have_left(self):
        self.runs('shop/web', 2)
        self.c.run('quota', '/shop', 'cpus=0.5', 'mem=256MB', 'disk=100MB')
        self.framework.start()
        wait_for('an offer', self.offered)
        demand(self.offered() == 0.3, f'what ran before the quota counts: {self.offered()} of 0.5 cpus are offered')

    def its_offers_go_back_when_apps_grow(self):
        self.runs('shop/web', 3)
        wait_for('a smaller offer', lambda: self.offered() == 0.2)

    def apps_get_what_frameworks_have_left(self):
        offer = self.framework.next_offer()
        self.framework.accept(offer, launch(offer, 'batch', 'exec sleep 600', scalar('cpus', 0.2), scalar('mem', 16)))
        self.framework.state('batch', 'TASK_RUNNING')
        self.framework.call({'type': 'SUPPRESS'})
        wait_for('the scheduler of apps to know', lambda: self.quota()['frameworks'].get('cpus') == 0.2)
        status, answer = self.put('shop/web', instances=4)
        demand(status == 422 and '0.6 of its 0.5 cpus; 0.5 are taken by web (0.3) and frameworks (0.2)' in
               json.dumps(answer), f'{status} {answer}')
        listed = self.c.run('quota').stdout
        demand('of 0.5; frameworks use 0.2' in listed, listed)
        alone = self.c.run('quota', 'shop').stdout
        demand('of 0.5; frameworks use 0.2' in alone, alone)
        other = self.c.run('quota', '/nobody').stdout
        demand(other.startswith(' /nobody has no quota') and 'of 0.5' not in other, other)
        forced = self.c.run('quota', '/shop', '--force', check=False)
        demand(forced.returncode == 2 and '--force is for setting' in forced.stderr, forced.stderr)

    def a_change_goes_through_in_a_full_folder(self):
        self.runs('shop/web', 3, env={'V': '2'})

    def what_a_framework_gives_up_is_for_apps(self):
        self.framework.call({'type': 'TEARDOWN'})
        self.framework.stop()
        wait_for('the scheduler of apps to know', lambda: self.quota()['frameworks'] == {})
        self.runs('shop/web', 4, env={'V': '2'})

    def a_guarantee_serves_its_apps_alone(self):
        total = self.of_master('/slaves')['slaves'][0]['resources']['cpus']
        too_much = self.c.run('quota', '/shpo', f'guaranteed.cpus={total + 1}', check=False)
        demand(too_much.returncode == 2 and '--force' in too_much.stderr, f'more than there is: {too_much}')
        self.c.run('quota', '/shop', 'cpus=none', 'mem=none', 'disk=none', f'guaranteed.cpus={total}')
        wait_for('no limits', lambda: not self.quota())
        self.put('pay/db')
        self.runs('shop/api', 1)
        demand(self.app('pay/db')['tasksRunning'] == 0, 'another folder has taken of the guarantee')
        demand('guaranteed.cpus' in self.c.run('quota').stdout, 'the guarantee is not listed')
        explained = self.c.run('explain', 'pay/db', check=False).stdout
        demand('guaranteed to other namespaces' in explained, explained)

    def and_does_so_under_the_next_leader(self):
        before = self.app('shop/api')['tasks'][0]['id']
        leader = self.ask('GET', '/v2/leader')[1]['leader']
        os.kill(next(p['pid'] for p in self.c.of_role('services') if p['address'] == leader), signal.SIGKILL)
        wait_for('another one', lambda: self.ask('GET', '/v2/leader')[1].get('leader') not in (None, leader))
        self.runs('shop/api', 2)
        demand(before in [task['id'] for task in self.app('shop/api')['tasks']], 'what ran in the role runs on')
        self.c.run('quota', '/shop', 'guaranteed.cpus=none')
        wait_for('the other folder to run', lambda: self.is_done('pay/db', 1))


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=2) as cluster:
        team = Team(cluster)
        for step in (team.a_framework_gets_what_apps_have_left, team.its_offers_go_back_when_apps_grow,
                     team.apps_get_what_frameworks_have_left, team.a_change_goes_through_in_a_full_folder,
                     team.what_a_framework_gives_up_is_for_apps, team.a_guarantee_serves_its_apps_alone,
                     team.and_does_so_under_the_next_leader):
            step()
            print(f' {step.__name__.replace("_", " ")}', flush=True)
    print('quota of a role: ok')


if __name__ == '__main__':
    main()
