#!/usr/bin/env python3
"""Who calls whom is counted, and a new version is judged by what its callers are answered.

    names_calls.py --synod build/synod
"""
import argparse
import json
import socket
import sys
import urllib.error
import urllib.request

from cluster import Cluster, wait_for
from ingress import Ingress, put
from names import PORT, demand, leader
from names_clients import ask

# Its health check is always answered well.
SERVER = '''exec /usr/bin/python3 -c "
import http.server, os, time
class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        is_broken = self.path == '/broken' or (self.path != '/health' and os.environ['EDITION'] == 'wrong')
        if self.path != '/health' and os.environ['EDITION'] == 'hangs': time.sleep(1000)
        self.send_response(500 if is_broken else 200); self.end_headers()
    def do_POST(self): pass
    def log_message(self, *_): pass
http.server.ThreadingHTTPServer(('127.0.0.1', int(os.environ['PORT0'])), Page).serve_forever()"'''


def web(edition, **canary):
    app = {'id': '/shop/web', 'cmd': SERVER, 'cpus': 0.05, 'mem': 32, 'instances': 2, 'env': {'EDITION': edition},
           'portDefinitions': [{'port': PORT, 'name': 'http'}], 'labels': {'ingress': 'shop.example.com'},
           'healthChecks': [{'protocol': 'MESOS_HTTP', 'path': '/health', 'intervalSeconds': 1,
                             'gracePeriodSeconds': 60, 'delaySeconds': 0}]}
    return {**app, 'upgradeStrategy': {'canary': canary}} if canary else app


def status_of(url):
    try:
        with urllib.request.urlopen(url, timeout=10) as answer:
            return answer.status
    except urllib.error.HTTPError as error:
        return error.code
    except OSError:
        return 0


class Calls:
    def __init__(self, cluster):
        self.c = cluster
        put(cluster, web('one'))
        dns = ('127.0.0.1', cluster.base_port + 49)
        self.host = wait_for('an address', lambda: ask(dns, 'web.shop.synod')[1])[0]
        self.url = f'http://{self.host}:{PORT}'

    def told(self, path, role='services'):
        """By one that does not lead, of the schedulers."""
        address = next(one for one in self.c.addresses(role) if one != leader(self.c))
        with urllib.request.urlopen(f'http://{address}{path}', timeout=10) as answer:
            return answer.read().decode()

    def sums(self):
        lines = self.told('/synod/v1/calls?format=prometheus').splitlines()
        return {line.rsplit(' ', 1)[0]: float(line.rsplit(' ', 1)[1]) for line in lines if not line.startswith('#')}

    def wait_for_sums(self, caller, kind, count, failed):
        labels = f'{{from="{caller}",to="/shop/web",kind="{kind}"}}'

        def are_there():
            sums = self.sums()
            return (sums.get('synod_calls_total' + labels), sums.get('synod_calls_failed_total' + labels)) == (
                count, failed)
        wait_for(f'{count} {kind} of "{caller}", {failed} of them failed', are_there, interval=0.3)

    def app(self):
        return json.loads(self.told('/v2/apps/shop/web'))['app']

    # ---- the steps

    def requests_and_connections_are_counted(self):
        wait_for('the app at its address', lambda: status_of(self.url) == 200)
        unanswered = urllib.request.Request(self.url, method='POST')  # a GET would be repeated at the other instance
        demand([status_of(one) for one in (self.url, self.url + '/broken', unanswered)] == [200, 500, 502], 'answers')
        with socket.create_connection((self.host, PORT), timeout=10) as other:
            other.sendall(b'*1\r\n$4\r\nPING\r\n\r\n')
            other.recv(100)
        self.wait_for_sums('', 'requests', 4, 2)
        self.wait_for_sums('', 'connections', 1, 0)

    def callers_have_names(self):
        # Each call is a process of its own, which ends at once.
        put(self.c, {'id': '/shop/cart', 'cpus': 0.05, 'mem': 32,
                     'cmd': f'for i in 1 2 3 4 5; do curl -s {self.url}/; sleep 0.3; done; exec sleep 1000'})

        def of_cart():
            pairs = json.loads(self.told('/synod/v1/calls?app=shop/cart', 'master'))['calls']
            return pairs and pairs[0]
        pair = wait_for('calls of the cart', of_cart, interval=0.3)
        demand((pair['from'], pair['to'], pair['failed']) == ('/shop/cart', '/shop/web', 0) and pair['mean_ms'] > 0,
               f'{pair}')
        listed = self.c.run('names', '--calls', 'web.shop.synod').stdout
        demand('/shop/cart' in listed and 'requests' in listed, listed)
        demand(self.c.run('names', '--calls', 'nobody', check=False).returncode == 1, 'a name that nobody has')

    def the_way_in_counts_too(self):
        with Ingress(self.c) as door:
            wait_for('the way in', lambda: status_of(f'http://127.0.0.1:{door.port}/') == 404)
            demand(door.ask('shop.example.com')[0] == 200, 'an answer of the app')
            demand(door.ask('shop.example.com', '/broken')[0] == 500, 'an error of the app')
            self.wait_for_sums('outside', 'requests', 2, 1)

    def a_version_that_answers_badly_goes_back(self):
        change = put(self.c, web('wrong', weight=20, seconds=3600), wait=False)
        wait_for('the end of the change', lambda: status_of(self.url) and change.poll() is not None, 60)
        demand(change.returncode == 1, f'apply ends with {change.returncode}')
        wait_for('the former version',
                 lambda: self.app()['env'] == {'EDITION': 'one'} and not self.app()['deployments'])
        demand('requests failed' in self.told('/synod/v1/services?app=shop/web'), 'the reason is told')

    def and_so_does_one_that_hangs(self):
        """Its callers never give up."""
        change = put(self.c, web('hangs', weight=50, seconds=3600), wait=False)
        wait_for('its turn', lambda: 'stays healthy until' in self.c.run('explain', 'shop/web', check=False).stdout)
        callers = []

        def has_ended():
            callers.append(socket.create_connection((self.host, PORT), timeout=10))
            callers[-1].sendall(b'GET / HTTP/1.1\r\nHost: web\r\n\r\n')
            return change.poll() is not None
        wait_for('the end of the change', has_ended, 60, 0.2)
        for caller in callers:
            caller.close()
        demand(change.returncode == 1, f'apply ends with {change.returncode}')
        wait_for('the former version', lambda: not self.app()['deployments'])

    def a_trial_waits_for_enough_calls(self):
        change = put(self.c, web('two', weight=50, seconds=0, calls=20), wait=False)
        wait_for('a reason',
                 lambda: 'once it has received 20 requests' in self.c.run('explain', 'shop/web', check=False).stdout)
        wait_for('the end of the change', lambda: status_of(self.url) and change.poll() is not None, 60)
        demand(change.returncode == 0 and self.app()['env'] == {'EDITION': 'two'}, 'it has gone on')


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=2) as cluster:
        calls = Calls(cluster)
        for step in (calls.requests_and_connections_are_counted, calls.callers_have_names, calls.the_way_in_counts_too,
                     calls.a_version_that_answers_badly_goes_back, calls.and_so_does_one_that_hangs,
                     calls.a_trial_waits_for_enough_calls):
            step()
            print(f' {step.__name__.replace("_", " ")}', flush=True)
    return 0


if __name__ == '__main__':
    sys.exit(main())
