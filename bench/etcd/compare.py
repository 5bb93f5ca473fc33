#!/usr/bin/env python3
"""Three coordinators beside three members of etcd, by etcd's API, as a Markdown table. Needs Go and a quiet machine.

etcd 3.7 is built once by
    mkdir -p build/etcd && cd build/etcd && go mod init x && go get go.etcd.io/etcd/server/v3@v3.7.4 &&
    go build -o etcd go.etcd.io/etcd/server/v3
"""
import argparse
import concurrent.futures
import json
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from typing import Any, Callable

from kazoo.client import KazooClient

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.append(os.path.join(HERE, '../../test/system'))
from cluster import Cluster, wait_for  # noqa: E402
from etcd_servers import EtcdServers, Refused, eventually, prefix  # noqa: E402

CLIENTS = 128
VALUE_BYTES = 256
WATCHERS = 16
SMALLEST_KEY_BYTES = 268  # of the quota, for key/1234567 without a value


def build_load(directory: str) -> str:
    sources = map(str, pathlib.Path(HERE).glob('*.go'))
    subprocess.run(['go', 'build', '-o', f'{directory}/load', *sources], check=True)
    return f'{directory}/load'


class RealEtcd(EtcdServers):
    """On the same ports; ZooKeeper's serve as its peer ports."""
    peer_host = peer_bind = '127.0.0.1'

    def relaunch(self, i: int) -> None:
        peers = [f'http://{self.peer_host}:{port}' for port in self.zookeeper_ports]
        with open(f'{self.directory}/{i + 1}.log', 'ab') as log:
            self.processes[i] = subprocess.Popen(
                [self.programs[i], f'--name=m{i}', f'--data-dir={self.data(i)}', f'--listen-client-urls={self.urls[i]}',
                 f'--advertise-client-urls={self.urls[i]}',
                 f'--listen-peer-urls=http://{self.peer_bind}:{self.zookeeper_ports[i]}',
                 f'--initial-advertise-peer-urls={peers[i]}',
                 '--initial-cluster=' + ','.join(f'm{n}={peer}' for n, peer in enumerate(peers))],
                stdout=log, stderr=log)

    def mode(self, i: int) -> str:
        try:
            status = self.gateway(i).call('maintenance/status')
        except (OSError, Refused):
            return ''
        if 'leader' not in status:
            return ''
        return 'leader' if status['leader'] == status['header']['member_id'] else 'follower'


def cpu_seconds(servers: EtcdServers) -> float:
    ticks = 0
    for process in servers.processes.values():
        with open(f'/proc/{process.pid}/stat') as f:
            ticks += sum(map(int, f.read().rpartition(')')[2].split()[11:13]))
    return ticks / os.sysconf('SC_CLK_TCK')


def resident_mib(servers: EtcdServers) -> int:
    with open(f'/proc/{servers.processes[0].pid}/statm') as f:
        return int(f.read().split()[1]) * os.sysconf('SC_PAGESIZE') >> 20


def peak_mib(servers: EtcdServers) -> int:
    lines = pathlib.Path(f'/proc/{servers.processes[0].pid}/status').read_text().splitlines()
    return next(int(line.split()[1]) >> 10 for line in lines if line.startswith('VmHWM:'))


def wait_until_idle(servers: EtcdServers) -> None:
    used = 1.0
    while used > 0.2:
        before = cpu_seconds(servers)
        time.sleep(1)
        used = cpu_seconds(servers) - before


def busy_loops(seconds: int) -> None:
    command = ['timeout', str(seconds), 'sh', '-c', 'while :; do :; done']
    for loop in [subprocess.Popen(command) for _ in range(os.cpu_count() or 1)]:
        loop.wait()


def elections(cluster: Cluster) -> int:
    """Of masters, schedulers and coordinators, so far."""
    logs = (pathlib.Path(one['log']).read_text() for one in cluster.file()['processes'])
    return sum(log.count(' elected leader with ') for log in logs)


def start_an_app(cluster: Cluster) -> float:
    mark = pathlib.Path(tempfile.mkdtemp(dir=cluster.directory))
    url = f'http://{cluster.addresses("services")[0]}/v2/apps/app{time.monotonic_ns()}'
    app = {'cmd': f'rmdir {mark}; exec sleep 1000', 'cpus': 0.001, 'mem': 10, 'portDefinitions': []}
    request = urllib.request.Request(url, json.dumps(app).encode(), {'Content-Type': 'application/json'}, method='PUT')
    began = time.monotonic()
    urllib.request.urlopen(request, timeout=30).close()
    wait_for('the app', lambda: not mark.exists(), interval=0.002)
    took = time.monotonic() - began
    time.sleep(0.2)
    return took


class Bench:
    def __init__(self, program: str, seconds: int):
        self.program, self.seconds = program, seconds

    def load(self, kind: str, ports: list[int], *numbers: int) -> Any:
        addresses = ','.join(f'127.0.0.1:{port}' for port in ports)
        return json.loads(subprocess.check_output([self.program, kind, addresses, *map(str, numbers)], timeout=900))

    def measure(self, servers: EtcdServers) -> dict[str, float]:
        rows = {}
        for kind, name in (('put', 'writes'), ('get', 'linearizable reads')):
            before = cpu_seconds(servers)
            result = self.load(kind, servers.ports, self.seconds, CLIENTS, VALUE_BYTES)
            rows[f'{name} a second, {CLIENTS} clients'] = result['per_second']
            rows[f'{name}: 99th percentile, ms'] = result['p99_ms']
            rows[f'{name}: CPU of all servers for one, us'] = (cpu_seconds(servers) - before) / result['requests'] * 1e6
        rows['put until the 1,000th watcher has it, ms'] = self.load('watch', servers.ports, 0, 1000, 16)['median_ms']
        gaps = []
        for _ in range(3):
            leader = servers.leader()
            with concurrent.futures.ThreadPoolExecutor() as pool:
                writer = pool.submit(self.load, 'gap', [servers.ports[(leader + 1) % 3]], 4, 1, 16)
                time.sleep(0.5)
                servers.kill(leader)
                gaps.append(writer.result()['gap_ms'])
            servers.relaunch(leader)
            servers.wait()
        rows['gap in writes when the leader is killed, ms'] = statistics.median(gaps)
        return rows

    def zookeeper_beside(self, servers: EtcdServers, what: str, load: Callable[[], Any]) -> None:
        """Prints how long one client's setData takes during the load."""
        client = KazooClient(f'127.0.0.1:{servers.zookeeper_ports[0]}', timeout=60)
        client.start()
        client.ensure_path('/probe')
        took = []
        with concurrent.futures.ThreadPoolExecutor() as pool:
            running = pool.submit(load)
            while not running.done():
                began = time.monotonic()
                client.set('/probe', b'x')
                took.append((time.monotonic() - began) * 1000)
                time.sleep(0.005)
            running.result()
        client.stop()
        took.sort()
        print(f'| {what} | {took[len(took) // 2]:.1f} | {took[len(took) * 99 // 100]:.1f} | {took[-1]:.1f} |')

    def masters_beside(self, synod: str) -> None:
        """In the cluster of `synod up`, whose masters keep their state in the same log as the keys."""
        print('\n| until a new app runs, ms | median | slowest | elections |\n| --- | --- | --- | --- |')
        with Cluster(synod) as cluster:
            ports = [int(one['etcd'].rpartition(':')[2]) for one in cluster.of_role('coordinator')]
            loads: dict[str, Callable[[], Any]] = {
                'alone': lambda: time.sleep(self.seconds),
                'beside as many busy loops as cores': lambda: busy_loops(self.seconds),
                f'beside {CLIENTS} writers': lambda: self.load('put', ports, self.seconds, CLIENTS, VALUE_BYTES),
                'beside 16 writers of 20 kB': lambda: self.load('put', ports, self.seconds, 16, 20_000, 20_000),
                f'beside {CLIENTS} readers': lambda: self.load('get', ports, self.seconds, CLIENTS, VALUE_BYTES)}
            for what, load in loads.items():
                took, before = [], elections(cluster)
                with concurrent.futures.ThreadPoolExecutor() as pool:
                    running = pool.submit(load)
                    while not running.done():
                        took.append(start_an_app(cluster) * 1000)
                    running.result()
                print(f'| {what} | {statistics.median(took):.0f} | {max(took):.0f} | {elections(cluster) - before} |')

    def mixed(self, synod: str, megabytes: int) -> None:
        print("\n| a ZooKeeper client's write, ms | median | 99th percentile | slowest |\n| --- | --- | --- | --- |")
        with EtcdServers(synod, 3) as servers:
            self.zookeeper_beside(servers, 'alone', lambda: time.sleep(self.seconds))
            self.zookeeper_beside(servers, f'beside {CLIENTS} writers of keys',
                                  lambda: self.load('put', servers.ports, self.seconds, CLIENTS, VALUE_BYTES))
        if not megabytes:
            return
        with EtcdServers(synod, 1, extra=f'synod.etcd.quota={2 * megabytes}M\n') as servers:
            self.zookeeper_beside(servers, f'one server, while {megabytes} MB of keys are written',
                                  lambda: self.load('put', servers.ports, 800, 16, 20_000, megabytes * 50))
            count = servers.gateway(0).call('kv/range', **prefix('key/'), count_only=True)
            resident = resident_mib(servers)
            servers.kill(0)
            began = time.monotonic()
            servers.relaunch(0)
            eventually('the server serves again', lambda: servers.mode(0), 300)
            assert servers.gateway(0).call('kv/range', **prefix('key/'), count_only=True)['count'] == count['count']
            print(f'\n{count["count"]} keys of 20 KB: {resident} MiB resident; '
                  f'restart in {time.monotonic() - began:.1f} s')

    def largest(self, synod: str, quota_mib: int) -> None:
        """A quota full of the smallest keys: the most that one request can touch."""
        keys = (quota_mib << 20) // SMALLEST_KEY_BYTES
        print(f"\n| a ZooKeeper client's write beside {keys:,} keys, ms | median | 99th percentile | slowest |")
        print('| --- | --- | --- | --- |')
        with EtcdServers(synod, 1, extra=f'synod.etcd.quota={quota_mib}M\n') as servers:
            gateway = servers.gateway(0)

            def is_empty() -> bool:
                try:
                    return 'count' not in gateway.call('kv/range', **prefix('key/'), count_only=True)
                except Refused:  # a timeout behind the delete
                    return False

            def delete() -> None:
                self.load('delete', servers.ports, 0, WATCHERS, 0)
                eventually('the keys are deleted', is_empty, 300)

            def compact() -> None:
                for _ in range(2):  # the events of the compacted revision itself stay until the next one
                    revision = gateway.call('kv/range', **prefix('key/'), count_only=True)['header']['revision']
                    gateway.call('kv/compaction', revision=revision)
                    gateway.put('other', '')
                wait_until_idle(servers)
            loads: dict[str, Callable[[], Any]] = {
                'while they are written': lambda: self.load('put', servers.ports, 800, CLIENTS, 0, keys),
                'one range of all': lambda: self.load('range', servers.ports),
                f'one delete of all, sent to {WATCHERS} watchers': delete,
                'their compaction': compact}
            for what, load in loads.items():
                self.zookeeper_beside(servers, what, load)
            print(f'\nmemory at its peak: {peak_mib(servers)} MiB, with a quota of {quota_mib} MiB')


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--synod', default='build/synod')
    parser.add_argument('--etcd', help='the program; without it only Synod is measured')
    parser.add_argument('--seconds', type=int, default=5)
    parser.add_argument('--megabytes', type=int, default=1000, help='of keys for the trial of memory; 0: none')
    parser.add_argument('--quota', type=int, default=2048, help='in MiB, for the largest requests; 0: none')
    parser.add_argument('--only-largest', action='store_true', help='measure nothing but the largest requests')
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory:
        bench = Bench(build_load(directory), options.seconds)
        if options.only_largest:
            return bench.largest(options.synod, options.quota)
        with EtcdServers(options.synod, 3) as servers:
            columns = {'Synod': bench.measure(servers)}
        if options.etcd:
            with RealEtcd(options.etcd, 3) as servers:
                name = 'etcd ' + servers.gateway(0).call('maintenance/status')['version']
                columns[name] = bench.measure(servers)
        print(f'| | {" | ".join(columns)} |\n|{" --- |" * (len(columns) + 1)}')
        for row in columns['Synod']:
            cells = (f'{column[row]:,.{1 if column[row] < 100 else 0}f}' for column in columns.values())
            print(f'| {row} | {" | ".join(cells)} |', flush=True)
        bench.masters_beside(options.synod)
        bench.mixed(options.synod, options.megabytes)
        if options.quota:
            bench.largest(options.synod, options.quota)


if __name__ == '__main__':
    main()
