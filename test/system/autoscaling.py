"""Apps scale up and down under real load, through changes of both leaders, an apply, a rollback and a quota."""
import argparse
import contextlib
import http.client
import json
import os
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from typing import Any

from cluster import Cluster, wait_for
from conditions import app, apply, demand, kill_leader
from machines.manual.apps import WEB
from ports import free_base_port

SCALED = app('/shop/web', **{**WEB, 'instances': 1, 'taskKillGracePeriodSeconds': 0,
                             'autoscale': {'max': 12, 'requestsPerSecond': 4, 'scaleDownAfterSeconds': 15}})
# Uses a fixed share of a CPU while the file exists.
BURNER = "exec perl -e 'while (1) { $end = times + 0.03; 1 while -e q(FILE) && times < $end; select $a, $a, $a, .3 }'"
# Holds 150 MB while the file exists.
HOLDER = "exec perl -e 'while (1) { if (-e q(FILE)) { vec($held, 15e7, 8) = 1 } else { undef $held } sleep 1 }'"
# Each request costs 8 ms of CPU time.
WORKER = '''exec perl -MSocket -MTime::HiRes=clock -e '$SIG{PIPE} = "IGNORE"; socket S, PF_INET, SOCK_STREAM, 0;
bind S, sockaddr_in($ENV{PORT0}, INADDR_ANY) or die; listen S, 64; while (accept C, S) { sysread C, $_, 9999;
$end = clock() + .008; 1 while /example/ && clock() < $end;
print C "HTTP/1.1 200 OK\\r\\nConnection: close\\r\\nContent-Length: 0\\r\\n\\r\\n"; close C }' '''


class Load(threading.Thread):
    def __init__(self, port: int):
        super().__init__(daemon=True)
        self.port, self.rate, self.done = port, 3.0, threading.Event()
        self.statuses: list[int] = []

    def run(self) -> None:
        connection, due = http.client.HTTPConnection('127.0.0.1', self.port, timeout=10), time.monotonic()
        while not self.done.wait(max(0, (due := due + 1 / self.rate) - time.monotonic())):
            try:
                connection.request('GET', '/', headers={'Host': 'web.example.com'})
                with connection.getresponse() as response:
                    response.read()
                    self.statuses.append(response.status)
            except (OSError, http.client.HTTPException):
                connection.close()
                self.statuses.append(0)


@contextlib.contextmanager
def load_on(cluster: Cluster) -> Iterator[Load]:
    load = Load(free_base_port())
    with subprocess.Popen([cluster.synod, 'ingress', '--dir', cluster.directory, '--ip=127.0.0.1',
                           f'--port={load.port}'], stderr=subprocess.DEVNULL) as ingress:
        load.start()
        try:
            yield load
        finally:
            load.done.set()
            ingress.kill()


def state(cluster: Cluster, name: str = 'shop/web') -> Any:
    return json.loads(cluster.run('explain', name, '-o', 'json').stdout)


def decides(cluster: Cluster, reason: str, name: str = 'shop/web') -> int:
    now = wait_for(reason, lambda: (one := state(cluster, name)).get('autoscale', {}).get('reason') == reason and one,
                   90, 1)
    return int(now['instances'])


def by_requests(cluster: Cluster) -> None:
    apply(cluster, SCALED)
    with load_on(cluster) as load:
        demand(decides(cluster, 'Steady') == 1, 'it grows without need')
        load.rate, load.statuses, began = 30, [], time.monotonic()
        wait_for('a tenfold load', lambda: state(cluster)['status']['ready'] >= 7, 60, 1)
        print(f'        7 instances were ready after {time.monotonic() - began:.0f} s')
        demand(len(state(cluster)['versions']) == 1, 'it fills the history')
        for role in 'schedulers', 'masters':
            kill_leader(cluster, role)
        demand(decides(cluster, 'MissingData') >= 7 and decides(cluster, 'Steady') >= 7, 'a new leader shrinks it')
        apply(cluster, {**SCALED, 'env': {'V': '2'}})
        demand(state(cluster)['instances'] >= 7, 'apply resets it')
        cluster.run('rollback', 'shop/web')
        demand(state(cluster)['instances'] >= 7, 'a rollback resets it')
        load.rate = 2
        wait_for('the minimum', lambda: state(cluster)['running'] == 1, 120, 1)
        print(f'        {len(load.statuses) - load.statuses.count(200)} of {len(load.statuses)} requests failed')
    demand('autoscaled from' in cluster.run('events', 'shop/web').stdout, 'it is no event')
    demand('autoscale: ' in cluster.run('explain', 'shop/web').stdout, 'explain does not give the decision')
    cluster.run('stop', 'shop/web')
    demand(decides(cluster, 'Paused') == 0, 'a stopped app starts')


def by_cpu(cluster: Cluster) -> None:
    busy = f'{cluster.directory}-busy'
    cluster.run('quota', '/pay', 'instances=2')
    fixed = app('/pay/work', cmd=BURNER.replace('FILE', busy), cpus=0.04)
    apply(cluster, {**fixed, 'autoscale': {'max': 4, 'cpuPercent': 50, 'scaleDownAfterSeconds': 10}})
    os.mkdir(busy)
    try:
        wait_for('the quota', lambda: decides(cluster, 'QuotaReached', 'pay/work') == 2)
        cluster.run('quota', '/pay', 'instances=9')
        demand(decides(cluster, 'AtMaximum', 'pay/work') == 4, 'it passes its maximum')
    finally:
        os.rmdir(busy)
    wait_for('the minimum', lambda: state(cluster, 'pay/work')['instances'] == 1, 90, 1)
    apply(cluster, fixed)
    wait_for('its end', lambda: 'autoscale' not in state(cluster, 'pay/work'))


def by_memory(cluster: Cluster) -> None:
    full = f'{cluster.directory}-full'
    apply(cluster, app('/cache', cmd=HOLDER.replace('FILE', full), cpus=0.1, mem=400,
                       autoscale={'max': 2, 'memoryPercent': 30, 'scaleDownAfterSeconds': 10}))
    demand(decides(cluster, 'Steady', 'cache') == 1, 'it grows without need')
    os.mkdir(full)
    try:
        demand(decides(cluster, 'AtMaximum', 'cache') == 2, 'it passes its maximum')
    finally:
        os.rmdir(full)
    wait_for('the minimum', lambda: state(cluster, 'cache')['instances'] == 1, 90, 1)


def by_tenfold_cpu(cluster: Cluster) -> None:
    """The load needs 0.024 CPUs and then 0.24, and an instance is meant to use 0.03."""
    apply(cluster, {**SCALED, 'cmd': WORKER, 'cpus': 0.1, 'autoscale': {'max': 12, 'cpuPercent': 30}})
    with load_on(cluster) as load:
        wait_for('the first load', lambda: load.statuses.count(200) > 24, 60, 0.5)
        first = decides(cluster, 'Steady')
        load.rate, began = 30, time.monotonic()
        wait_for('a tenfold load', lambda: state(cluster)['status']['ready'] >= 8, 90, 1)
        took = time.monotonic() - began
        print(f'        from {first} to 8 ready instances in {took:.0f} s')
        demand(first <= 2 and took < 30, cluster.run('events', 'shop/web').stdout)


def with_a_lost_node(cluster: Cluster) -> None:
    """An app that is whole and starts later shows that the time has passed."""
    idle = {'instances': 2, 'cpus': 0.1, 'autoscale': {'max': 2, 'cpuPercent': 90, 'scaleDownAfterSeconds': 20}}
    apply(cluster, app('/pair', **idle, constraints=[['name', 'UNIQUE']]))
    cluster.run('drain', '--now', 'a2')
    apply(cluster, app('/clock', **idle))
    wait_for('a whole window', lambda: state(cluster, 'clock')['instances'] == 1, 90, 1)
    demand(state(cluster, 'pair')['instances'] == 2, 'it shrinks although an instance is missing')
    cluster.run('drain', '--off', 'a2')
    wait_for('the minimum', lambda: state(cluster, 'pair')['instances'] == 1, 90, 1)


def with_an_unplaced_instance(cluster: Cluster) -> None:
    apply(cluster, app('/three', instances=3, cpus=0.1, constraints=[['name', 'UNIQUE']],
                       autoscale={'max': 3, 'cpuPercent': 90, 'scaleDownAfterSeconds': 10}), flags=('--detach',))
    wait_for('the app', lambda: cluster.run('explain', 'three', check=False).stdout)
    kill_leader(cluster, 'schedulers')
    wait_for('the minimum', lambda: state(cluster, 'three')['instances'] == 1, 90, 1)


def with_a_waiting_first_member(cluster: Cluster) -> None:
    """To shrink would stop the only member that runs."""
    idle = {'instances': 2, 'cpus': 0.1, 'autoscale': {'max': 2, 'cpuPercent': 90, 'scaleDownAfterSeconds': 10}}
    apply(cluster, app('/members', **idle, stableIdentity=True, constraints=[['name', 'UNIQUE']]))
    node = json.loads(cluster.run('ps', 'members', '-o', 'json').stdout)['tasks'][0]['agent']
    cluster.run('drain', '--now', node)
    kill_leader(cluster, 'schedulers')
    apply(cluster, app('/timer', **idle))
    wait_for('a whole window', lambda: state(cluster, 'timer')['instances'] == 1, 90, 1)
    demand(state(cluster, 'members')['instances'] == 2, 'it has stopped the member that ran')
    cluster.run('drain', '--off', node)


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--timed', action='store_true', help='only the check that demands a time')
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=2, agents=2, services=2) as cluster:
        untimed = [by_requests, by_cpu, by_memory, with_a_lost_node, with_an_unplaced_instance,
                   with_a_waiting_first_member]
        for check in [by_tenfold_cpu] if options.timed else untimed:
            check(cluster)
            print(f' right: {check.__name__}', flush=True)
    return 0


if __name__ == '__main__':
    sys.exit(main())
