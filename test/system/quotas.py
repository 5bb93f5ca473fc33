#!/usr/bin/env python3
"""The quota of a folder: who wants too much is told so with numbers, a change of all that is wanted goes through, runs
of jobs wait, and the next leading scheduler holds to it.

    quotas.py --synod build/synod
"""
import argparse
import json
import os
import signal
import sys
import urllib.error
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402


def demand(condition, what):
    if not condition:
        raise Failed(what)


class Shop:
    def __init__(self, cluster):
        self.c = cluster

    def ask(self, method, path, body=None):
        for address in self.c.addresses('services'):
            request = urllib.request.Request(f'http://{address}{path}', method=method,
                                             data=None if body is None else json.dumps(body).encode(),
                                             headers={'Content-Type': 'application/json'})
            try:
                with urllib.request.urlopen(request, timeout=20) as answer:
                    return answer.status, json.load(answer)
            except urllib.error.HTTPError as refused:
                if refused.code == 503 and address != self.c.addresses('services')[-1]:
                    continue  # it is restarting
                return refused.code, json.load(refused)
            except OSError:
                continue  # the other one answers
        raise Failed('no scheduler answers')

    def app(self, name):
        return self.ask('GET', f'/v2/apps/{name}')[1].get('app', {})

    def is_done(self, name, instances):
        app = self.app(name)
        return app.get('tasksRunning') == instances and not app['deployments']

    def put(self, name, **fields):
        return self.ask('PUT', f'/v2/apps/{name}', {'cmd': 'exec sleep 1000', 'cpus': 0.1, 'mem': 16, **fields})

    # ---- the steps

    def who_wants_too_much_is_told(self):
        self.c.run('quota', '/shop', 'cpus=0.4', 'instances=3')
        wait_for('the quota', lambda: self.ask('GET', '/synod/v1/quotas')[1]['quotas'])
        status, answer = self.put('shop/web', instances=2)
        demand(status == 201, f'two fit: {answer}')
        self.put('shop/api')
        self.put('pay/db', instances=2)
        for name, instances in (('shop/web', 2), ('shop/api', 1), ('pay/db', 2)):
            wait_for(f'{name} to run', lambda name=name, instances=instances: self.is_done(name, instances))
        status, answer = self.put('shop/web', instances=3)
        text = json.dumps(answer)
        demand(status == 422 and '/shop would need 4 of its 3 instances; 3 are taken by web (2) and api (1)' in text,
               f'{status} {answer}')
        status, answer = self.ask('PUT', '/v2/groups/shop', {'apps': [
            {'id': name, 'cmd': 'exec sleep 1000', 'cpus': 0.2, 'mem': 16} for name in ('web', 'api', 'new')]})
        demand(status == 422 and '0.6 of its 0.4 cpus' in json.dumps(answer), f'a group at once: {status} {answer}')
        listed = self.c.run('quota').stdout
        demand('/shop' in listed and 'of 3' in listed, listed)

    def a_change_of_all_goes_through(self):
        status, answer = self.put('shop/web', instances=2, env={'V': '2'})
        demand(status == 200, f'{status} {answer}')
        wait_for('the change', lambda: self.is_done('shop/web', 2) and self.app('shop/web')['env'] == {'V': '2'})

    def a_run_waits(self):
        self.c.run('job', 'run', 'shop.report', '--detach', '--mem', '16', '--cpus', '0.1', '--', 'true')
        waits = wait_for('why it waits', lambda: [
            line for line in self.c.run('explain', 'shop.report', check=False).stdout.splitlines()
            if 'instances' in line], timeout=10)
        demand('/shop would need 4 of its 3 instances' in waits[0], waits)
        self.c.run('quota', '/shop', 'instances=4')
        wait_for('the run', lambda: 'succeeded' in self.c.run('job', 'show', 'shop.report').stdout)

    def the_next_leader_holds_to_it(self):
        leader = self.ask('GET', '/v2/leader')[1]['leader']
        os.kill(next(p['pid'] for p in self.c.of_role('services') if p['address'] == leader), signal.SIGKILL)
        wait_for('another one', lambda: self.ask('GET', '/v2/leader')[1].get('leader') not in (None, leader))
        wait_for('the quota', lambda: self.ask('GET', '/synod/v1/quotas')[1].get('quotas'))
        status, answer = self.put('shop/web', instances=9, env={'V': '2'})
        demand(status == 422, f'{status} {answer}')

    def nothing_ends_for_a_lower_one(self):
        before = {task['id'] for task in self.app('shop/web')['tasks']}
        self.c.run('quota', '/shop', 'instances=1')
        # The scheduler that was killed answers 503 while it restarts.
        wait_for('it', lambda: any(quota['limits']['instances'] == 1
                                   for quota in self.ask('GET', '/synod/v1/quotas')[1].get('quotas', [])))
        status, answer = self.put('shop/api', instances=1, labels={'a': 'b'})
        demand(status == 200, f'who wants no more is not held up: {status} {answer}')
        demand({task['id'] for task in self.app('shop/web')['tasks']} == before, 'all of it runs on')
        self.c.run('quota', '/shop', 'cpus=none', 'instances=none')
        wait_for('none', lambda: self.ask('GET', '/synod/v1/quotas')[1].get('quotas') == [])
        demand(self.put('shop/web', instances=3, env={'V': '2'})[0] == 200, 'and nothing is in the way')


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=2) as cluster:
        shop = Shop(cluster)
        for step in (shop.who_wants_too_much_is_told, shop.a_change_of_all_goes_through, shop.a_run_waits,
                     shop.the_next_leader_holds_to_it, shop.nothing_ends_for_a_lower_one):
            step()
            print(f' {step.__name__.replace("_", " ")}', flush=True)
    print('quotas: ok')


if __name__ == '__main__':
    main()
