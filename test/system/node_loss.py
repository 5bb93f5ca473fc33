#!/usr/bin/env python3
"""`synod plan --lose`, doctor and the metrics forecast a node's loss; maintenance and a cold start leave apps spread.

    node_loss.py --synod build/synod [--only CHECK,...]
"""
import argparse
import collections
import contextlib
import json
import os
import subprocess
import sys
import threading
import urllib.request

from cluster import Cluster, Failed, wait_for
from placement import Checks, expect, expect_in, volume

SERVER = 'exec /usr/bin/python3 -m http.server --bind 127.0.0.1 $PORT0 2>/dev/null'


class Losses(Checks):
    def lose(self, name, code):
        return json.loads(self.synod('plan', '--lose', name, '--output=json', code=code))

    def nodes(self, name):
        return {task['name']: task['agent'] for task in self.running(name)}

    def findings(self, check):
        checks = json.loads(self.cluster.run('doctor', '--output=json', check=False).stdout)['checks']
        return [(one['ok'], one['text']) for one in checks if one['check'] == check]

    def exports(self, *lines):
        def has_them():
            url = f'http://{self.cluster.addresses("services")[0]}/metrics/prometheus'
            with urllib.request.urlopen(url, timeout=20) as answer:
                return set(lines) <= set(answer.read().decode().splitlines())
        wait_for(f'the metrics {lines}', has_them, 60, 0.5)

    def start(self, *apps):
        self.put(*apps)
        for app in apps:
            self.healthy(app['id'])

    def a_cluster_with_spare_capacity_survives(self):
        self.start(self.spec('web', instances=3))
        expect_in(self.synod('plan', '--lose', 'a1'), 'web: 2 of 3 ready instances keep running', 'restarts on a',
                  '\n everything would be restored')
        expect_in(self.synod('plan', '--lose', 'c1'), '2 of 3 would be up, a quorum')
        expect('masters', self.lose('m1', 0)['masters'], {'before': 2, 'after': 1})
        expect('doctor', self.findings('node-loss'), [(True, 'the cluster survives the loss of any one node')])
        self.exports('synod_survives_node_loss 1')

    def wrong_input_is_an_error(self):
        expect_in(self.synod('plan', '--lose', 'a 9&', code=1), "no node or zone named 'a 9&'; nodes: a1, a2, a3, c1")
        expect_in(self.synod('plan', '--lose', 'a1', 'web.yaml', code=1), 'and no FILE')
        expect_in(self.synod('plan', '--lose', code=1), '--lose')

    def what_would_not_be_restored_is_named(self):
        self.start(self.spec('big', instances=3, cpus=self.cpus * 0.6), self.spec('db', container=volume(10)),
                   self.spec('pair', instances=2, constraints=[['name', 'IS', 'a2']]))
        home = self.nodes('db')['db.1']
        expect_in(self.synod('plan', '--lose', home, code=2), 'db: would be DOWN', 'cpus free',
                  'the volumes of db.1 exist only there', 'not everything would be restored')
        expect('doctor', self.findings('node-loss'), [
            (False, 'after the loss of any one of a1, a2 and a3, the other nodes would lack capacity for big'),
            (True, 'after the loss of a2, no other node would be suitable for pair'),
            (True, f'after the loss of {home}, only its return or a backup would restore db')])
        expect('spread', self.findings('spread'), [(False, 'all instances of pair run on one node, a2')])
        self.exports('synod_survives_node_loss 0', 'synod_critical_nodes{cause="no_capacity"} 3',
                     'synod_app_on_one_node{app="pair",node="a2"} 1')

    def doctor_knows_at_once_that_a_drain_has_stopped_a_database(self):
        self.start(self.spec('db', container=volume(10)))
        home = self.nodes('db')['db.1']
        for _ in range(3):  # a stale answer lasted for a quarter of a second
            self.synod('drain', home)
            expect('health', [ok for ok, _ in self.findings('health')], [False])
            self.synod('drain', home, '--off')
            self.healthy('db')

    def preemptions_are_named(self):
        self.start(self.spec('batch', instances=2, cpus=self.cpus * 0.6, priority=10),
                   self.spec('vital', cpus=self.cpus * 0.6))
        expect_in(self.synod('plan', '--lose', self.nodes('vital')['vital.1'], code=2), 'vital.1 restarts on',
                  'by vital, and fits nowhere')

    @contextlib.contextmanager
    def requests_through_the_ingress(self):
        """Yields how often each status, or error, has been seen."""
        port = self.cluster.base_port + 44
        request = urllib.request.Request(f'http://127.0.0.1:{port}/', headers={'Host': 'web.example.com'})
        seen, done = collections.Counter(), threading.Event()

        def ask():
            try:
                with urllib.request.urlopen(request, timeout=30) as answer:
                    answer.read()
                    return answer.status
            except OSError as error:
                return str(error)

        def load():
            while not done.wait(0.03):
                seen[ask()] += 1
        with contextlib.ExitStack() as stack:
            ingress = stack.enter_context(subprocess.Popen(
                [self.cluster.synod, 'ingress', '--dir', self.cluster.directory, '--ip=127.0.0.1', f'--port={port}',
                 f'--metrics_port={port + 2}'], stderr=subprocess.DEVNULL))
            stack.callback(ingress.terminate)
            wait_for('the ingress', lambda: ask() == 200, interval=0.1)
            thread = threading.Thread(target=load)
            thread.start()
            stack.callback(thread.join)
            stack.callback(done.set)
            yield seen

    def rolling_maintenance_fails_no_request_and_leaves_apps_spread(self):
        self.start(self.spec('web', instances=3, cmd=SERVER, labels={'ingress': 'web.example.com'},
                             portDefinitions=[{'port': 0}], healthChecks=[{'path': '/', 'intervalSeconds': 1}]),
                   self.spec('pair', instances=2))
        with self.requests_through_the_ingress() as seen:
            for agent in self.cluster.status()['agents']:
                self.synod('drain', agent['name'])
                os.kill(agent['pid'], 9)
                wait_for('its restart', lambda agent=agent: any(
                    one['name'] == agent['name'] and one['pid'] not in (0, agent['pid'])
                    and one['state'] != 'disconnected' for one in self.cluster.status()['agents']), 60, 0.3)
                self.synod('drain', agent['name'], '--off')
            expect('after the maintenance', self.spread('web'), [1, 2])
            wait_for('both are spread', lambda: [self.spread('web'), self.spread('pair')] == [[1, 1, 1], [1, 1]],
                     200, 0.5)
        expect('answers', list(seen), [200])
        print(f' {seen[200]} requests', flush=True)

    def a_forecast_comes_true_and_a_cold_start_leaves_apps_spread(self):
        self.start(self.spec('web', instances=3))
        self.synod('down')
        self.cluster.up()
        wait_for('web is spread', lambda: self.spread('web') == [1, 1, 1], 200, 0.5)
        self.healthy('web')
        self.start(self.spec('big', instances=2, cpus=self.cpus * 0.6), self.spec('small', instances=2))
        lost = self.nodes('big')['big.1']
        forecast = {f'{app["app"]}.{one["instance"]}': one['to']
                    for app in self.lose(lost, 0)['apps'] for one in app['instances']}
        self.synod('drain', lost, '--now')
        wait_for(f'big.1 runs on {forecast["big.1"]}', lambda: self.nodes('big').get('big.1') == forecast['big.1'],
                 60, 0.2)
        self.synod('drain', lost, '--off')


CHECKS = ['a_cluster_with_spare_capacity_survives', 'wrong_input_is_an_error', 'what_would_not_be_restored_is_named',
          'doctor_knows_at_once_that_a_drain_has_stopped_a_database',
          'preemptions_are_named', 'rolling_maintenance_fails_no_request_and_leaves_apps_spread',
          'a_forecast_comes_true_and_a_cold_start_leaves_apps_spread']


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--only', default=','.join(CHECKS))
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=3, masters=2, services=2, agents=3) as cluster:
        checks = Losses(cluster)
        for name in options.only.split(','):
            getattr(checks, name)()
            checks.delete_all()
            print(f'ok {name}', flush=True)


if __name__ == '__main__':
    try:
        main()
    except Failed as failed:
        sys.exit(f'node_loss.py: {failed}')
