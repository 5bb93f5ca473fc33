#!/usr/bin/env python3
"""Apps at the limits of docs/limits.md, while a small client uses DNS, a virtual IP and the ingress.

    network_limits.py --synod PROGRAM [--apps N] [--only KIND]

A wait is judged by the CPU time that its server used meanwhile, so a busy machine does not fail the test.
Ends with 77 without root.
"""
import argparse
import contextlib
import http.client
import json
import os
import pathlib
import subprocess
import sys
import threading
import time

from cluster import Cluster, Failed, wait_for
from dataplane_clients import address_of, app_file, call_lines, demand, server_app, works
from joining import SKIPPED
from names_clients import ask, dataplane_pid
from namespaces import Unavailable, enter

INGRESS = '127.0.0.1:8000'
STEP_MAX = 1.5  # CPU seconds


def ports(first, **more):
    return {'portDefinitions': [{'port': first + i, 'protocol': 'udp,tcp', **more} for i in range(1024)],
            'labels': {'discovery.wait': '1s'}}


def items(pattern, size):
    return ','.join(pattern % i for i in reversed(range(size // (len(pattern % 99999) + 1))))


KINDS = {
    'ports': lambda n: ports(2000),
    'published': lambda n: ports(9000 + 1024 * n, publish=True),
    'slots': lambda n: ports(64000 + n),
    'paths': lambda n: {'labels': {'ingress': items(f'p{n}/%d', 900_000)}},
    'wildcards': lambda n: {'labels': {'ingress': items(f'*.%d.w{n}', 900_000)}},
    'labels': lambda n: {'labels': {'ingress': items(f'%d.l{n}', 800_000),
                                    **{f'ingress.other/{i}': '' for i in range(1999)}}},
    'groups': lambda n: {'labels': {'HAPROXY_0_VHOST': items(f'%d.g{n}', 20_000), 'HAPROXY_0_PATH': '/a,/b',
                                    'HAPROXY_GROUP': items('%d', 20_000) + ',external'}},
    'names': lambda n: {'labels': {'discovery.names': items('n%d:a', 900_000), 'discovery.isolated': 'true'}},
}


def request(address, method, path, body=None, **headers):
    with contextlib.closing(http.client.HTTPConnection(address, timeout=100)) as connection:
        connection.request(method, path, body and json.dumps(body), {'Content-Type': 'application/json', **headers})
        answer = connection.getresponse()
        return answer.status, answer.read()


class Client(threading.Thread):
    def __init__(self, name, pid, call):
        super().__init__(name=name, daemon=True)
        self.pid, self.call, self.waits, self.is_over = pid, call, [], False
        self.start()

    def clocks(self):
        fields = pathlib.Path(f'/proc/{self.pid}/task/{self.pid}/stat').read_text().rpartition(')')[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf('SC_CLK_TCK'), time.monotonic()

    def run(self):
        before = self.clocks()
        while not self.is_over:
            if works(self.call):
                now = self.clocks()
                self.waits.append((now[0] - before[0], now[1] - before[1]))
                before = now
            time.sleep(0.02)

    def check(self, kind):
        count = len(self.waits)
        wait_for(f'{self.name} beside {kind}', lambda: len(self.waits) > count + 3, 100)
        waits, self.waits = self.waits, []
        cpu, wall = map(max, zip(*waits))
        demand(cpu < STEP_MAX, f'{kind}: {self.name} waited for {cpu:.1f} s of work')
        return f'{self.name} {wall:.2f} s (CPU {cpu:.2f})'


def play(cluster, ingress, options):
    scheduler, = cluster.addresses('services')
    dns = '127.0.0.1', cluster.base_port + 49
    cluster.run('apply', app_file(cluster.directory, server_app('small', 1, labels={'ingress': 'small'})))
    vip, plane = address_of(dns, 'small.synod'), dataplane_pid(f'{cluster.directory}/a1')
    clients = [Client('DNS', plane, lambda: ask(dns, 'small.synod')[1]), Client('VIP', plane, lambda: call_lines(vip)),
               Client('ingress', ingress, lambda: request(INGRESS, 'GET', '/', Host='small')[0] == 200),
               Client('scheduler', cluster.of_role('services')[0]['pid'], lambda: request(scheduler, 'GET', '/ping'))]
    for kind in [options.only] if options.only else KINDS:
        for n in range(options.apps):
            status, text = request(scheduler, 'POST', '/v2/apps', {
                'id': f'/{kind}/a{n}', 'cmd': 'true', 'instances': 0, 'portDefinitions': [{'port': 80}],
                **KINDS[kind](n)})
            demand(status == 201, f'{kind}: {text[:300]}')
        address_of(dns, f'a{options.apps - 1}.{kind}.synod')
        request(scheduler, 'DELETE', f'/v2/groups/{kind}?force=true')
        wait_for('its name to go', lambda kind=kind: works(lambda: ask(dns, f'a0.{kind}.synod')[0]) == 3, 100)
        print(f' {kind}:', ', '.join(client.check(kind) for client in clients), flush=True)
    for client in clients:
        client.is_over = True
        client.join()


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--apps', type=int, default=1)
    parser.add_argument('--only', choices=KINDS)
    options = parser.parse_args()
    try:
        if os.geteuid() != 0:
            raise Unavailable('not root')
        enter()
    except Unavailable as error:
        print(f'skipped: {error}')
        return SKIPPED
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1) as cluster, \
            subprocess.Popen([cluster.synod, 'ingress', '--dir', cluster.directory],
                             stderr=subprocess.DEVNULL) as ingress:
        try:
            play(cluster, ingress.pid, options)
        finally:
            ingress.kill()
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'network_limits.py: {failed}')
