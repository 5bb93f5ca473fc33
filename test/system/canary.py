#!/usr/bin/env python3
"""A new version gets its share of the calls first: it goes on where it serves well, back where it fails, and waits for
a person where it is told to.

    canary.py --synod build/synod
"""
import argparse
import json
import os
import signal
import sys
import tempfile
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402
from names import PORT, SERVER  # noqa: E402
from names_clients import ask  # noqa: E402

CALLS = 400


def demand(condition, what):
    if not condition:
        raise Failed(what)


class Canary:
    def __init__(self, cluster, folder):
        self.c = cluster
        self.file = os.path.join(folder, 'web.json')
        self.dns = ('127.0.0.1', cluster.base_port + 49)

    def write(self, edition, **canary):
        app = {'id': '/shop/web', 'cmd': SERVER, 'cpus': 0.05, 'mem': 32, 'instances': 2, 'env': {'EDITION': edition},
               'portDefinitions': [{'port': PORT, 'name': 'http'}],
               'healthChecks': [{'protocol': 'MESOS_HTTP', 'path': '/', 'intervalSeconds': 1,
                                 'gracePeriodSeconds': 60}]}
        if canary:
            app['upgradeStrategy'] = {'canary': canary}
        if edition == 'broken':
            app['cmd'] = 'sleep 1; exit 3'
        with open(self.file, 'w', encoding='utf-8') as out:
            json.dump(app, out)
        return self.file

    def app(self):
        for address in self.c.addresses('services'):
            try:
                with urllib.request.urlopen(f'http://{address}/v2/apps/shop/web', timeout=10) as answer:
                    return json.load(answer)['app']
            except OSError:
                continue
        return {}

    def addresses(self):
        try:
            return ask(self.dns, 'web.shop.synod')[1]
        except ConnectionRefusedError:  # the resolver is still starting
            return []

    def share(self, edition):
        """How many of a hundred calls it answers."""
        heard = []
        for _ in range(CALLS):
            with urllib.request.urlopen(self.url, timeout=10) as answer:
                heard.append(answer.read().decode())
        return 100 * heard.count(edition) / len(heard)

    # ---- the steps

    def it_gets_its_share(self):
        self.c.run('apply', self.write('one'))
        self.url = f'http://{wait_for("an address", self.addresses)[0]}:{PORT}/'
        wait_for('the app at its address', lambda: self.share('one') == 100)
        out = self.c.run('apply', self.write('two', seconds=3, hold=True), '--canary', '20')
        demand('synod promote' in out.stdout, f'it waits, and says for what: {out.stdout}')
        share = self.share('two')
        demand(10 <= share <= 30, f'{share} % of the calls are answered by the new version, where 20 should be')
        print(f' {share:.0f} % of {CALLS} calls went to the new version')
        demand(self.app()['upgradeStrategy']['canary']['weight'] in (20, [20]), 'and the app says so')

    def the_next_leader_holds_it(self):
        with urllib.request.urlopen(f'http://{self.c.addresses("services")[0]}/v2/leader', timeout=10) as answer:
            leader = json.load(answer)['leader']
        os.kill(next(p['pid'] for p in self.c.of_role('services') if p['address'] == leader), signal.SIGKILL)
        explained = wait_for('the next leader', lambda: self.c.run('explain', 'shop/web', check=False).stdout)
        demand('weight of 20%' in explained, explained)

    def it_goes_on(self):
        self.c.run('promote', 'shop/web')
        wait_for('the new version alone', lambda: self.share('two') == 100)

    def it_goes_back(self):
        out = self.c.run('apply', self.write('broken', weight=[10, 50], seconds=3), check=False)
        demand(out.returncode != 0, f'a version that fails: {out.stdout}')
        wait_for('the former one to be wanted again', lambda: self.app()['env'] == {'EDITION': 'two'} and
                 not self.app()['deployments'])
        demand(self.share('two') == 100, 'it serves')
        again = self.c.run('rollback', 'shop/web', check=False)
        demand(again.returncode != 0 and 'already rolled back' in again.stderr, again.stdout + again.stderr)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=2) as cluster, \
            tempfile.TemporaryDirectory() as folder:
        canary = Canary(cluster, folder)
        for step in (canary.it_gets_its_share, canary.the_next_leader_holds_it, canary.it_goes_on,
                     canary.it_goes_back):
            step()
            print(f' {step.__name__.replace("_", " ")}', flush=True)
    print('canary: ok')


if __name__ == '__main__':
    main()
