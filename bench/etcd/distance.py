#!/usr/bin/env python3
"""Writes of three servers that are far apart, beside ZooKeeper and etcd. Needs root, Go and a quiet machine.

The servers know each other by the address of a mirror: a network namespace that sends each connection back.
The way there leads through vde's wirefilter, which delays it. Clients connect directly.
"""

import argparse
import contextlib
import json
import os
import re
import subprocess
import sys
import tempfile
from typing import Iterator

from compare import HERE, VALUE_BYTES, Bench, RealEtcd, build_load

sys.path.append(os.path.join(HERE, '../../test/system'))
from etcd_servers import EtcdServers, eventually  # noqa: E402
from namespaces import enter, run  # noqa: E402

MIRROR = '10.1.0.2'
# Clients, and their servers counted from the leader. The largest load is first, since it warms up the JVM.
POINTS = {
    '128 clients': (128, [0, 1, 2]),
    '16 clients': (16, [0, 1, 2]),
    'one at a follower': (1, [1]),
    'one at the leader': (1, [0]),
}
WIRE = f'''ip link set far netns mirror
ip addr add 10.1.0.1/24 dev near; ip link set near up
ip netns exec mirror sh -ec 'ip addr add {MIRROR}/24 dev far; ip link set far up
  sysctl -qw net.ipv4.ip_forward=1 net.ipv4.conf.all.send_redirects=0 net.ipv4.conf.far.send_redirects=0
  nft "table ip mirror {{ chain in {{ type nat hook prerouting priority -100; meta l4proto tcp dnat to 10.1.0.1; }}
    chain out {{ type nat hook postrouting priority 100; meta l4proto tcp masquerade; }}; }}"'
'''


@contextlib.contextmanager
def running(*command: str) -> Iterator[None]:
    """Its input stays open, since vde's programs end with it."""
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as one:
        try:
            yield
        finally:
            one.kill()


@contextlib.contextmanager
def wire(delay_ms: float) -> Iterator[float]:
    """A message between servers crosses it twice. Yields the delay that was measured."""
    run('ip', 'netns', 'add', 'mirror')
    with tempfile.TemporaryDirectory() as hub, running('vde_switch', '--hub', '--tap', 'near', '--sock', hub):
        eventually('the hub', lambda: os.path.exists(f'{hub}/ctl'))
        # Not through dpipe, which damages packets.
        with running('wirefilter', '-v', f'{hub}:tap://far', '-d', str(delay_ms / 2)):
            eventually('the wire', lambda: len(re.findall(' (near|far):', run('ip', '-o', 'link'))) == 2)
            run('sh', '-ec', WIRE)
            yield float(re.findall(r'= [\d.]+/([\d.]+)/', run('ping', '-q', '-c', '50', '-i', '0.02', MIRROR))[0])
    eventually('its end', lambda: ' near:' not in run('ip', '-o', 'link'))
    run('ip', 'netns', 'del', 'mirror')


class FarSynod(EtcdServers):
    def relaunch(self, i: int) -> None:
        with open(self.config(i)) as file:
            text = file.read().replace('=127.0.0.1:', f'={MIRROR}:')
        with open(self.config(i), 'w') as file:
            file.write(text + 'quorumListenOnAllIPs=true\nmaxClientCnxns=0\ninitLimit=20\nsyncLimit=10\n')
        self.launch(i)

    def launch(self, i: int) -> None:
        super().relaunch(i)


class FarZooKeeper(FarSynod):
    def launch(self, i: int) -> None:
        os.makedirs(self.data(i))
        with open(f'{self.data(i)}/myid', 'w') as file:
            file.write(f'{i + 1}\n')
        self.processes[i] = subprocess.Popen(
            [
                'java',
                '-Xmx1000m',
                '-Dzookeeper.admin.enableServer=false',
                '-cp',
                '/usr/share/java/zookeeper.jar',
                'org.apache.zookeeper.server.quorum.QuorumPeerMain',
                self.config(i),
            ],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )


class FarEtcd(RealEtcd):
    peer_host = MIRROR
    peer_bind = '10.1.0.1'


def placed(servers: EtcdServers, ports: list[int], offsets: list[int]) -> list[int]:
    leader = servers.leader()
    return [ports[(leader + offset) % len(ports)] for offset in offsets]


def by_zookeeper(servers: EtcdServers, options: argparse.Namespace, warm: int) -> list[float]:
    return [
        json.loads(
            run(
                options.driver,
                f'--drive={",".join(map(str, placed(servers, servers.zookeeper_ports, offsets)))}',
                f'--points={clients}x1',
                f'--seconds={options.seconds}',
                *(['--prepared', '--warm=0.5'] if i else [f'--warm={warm}']),
            )
        )['rate']
        for i, (clients, offsets) in enumerate(POINTS.values())
    ]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--synod', default='build/synod')
    parser.add_argument('--driver', default='build/bench/coordination_bench')
    parser.add_argument('--etcd', help='the program, as for compare.py')
    parser.add_argument('--alone', action='store_true', help='without ZooKeeper')
    parser.add_argument('--seconds', type=int, default=3)
    parser.add_argument('--delays', type=float, nargs='+', default=[0.5, 5], help='one way, in ms')
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory:
        bench = Bench(build_load(directory), options.seconds)
        enter()
        run('ip', 'link', 'set', 'lo', 'up')

        def by_etcd(servers: EtcdServers) -> list[float]:
            loads = ((placed(servers, servers.ports, offsets), clients) for clients, offsets in POINTS.values())
            return [bench.load('put', ports, options.seconds, n, VALUE_BYTES)['per_second'] for ports, n in loads]

        print(f'| delay, ms | writes a second | {" | ".join(POINTS)} |\n|{" --- |" * (len(POINTS) + 2)}')
        for delay in options.delays:
            with wire(delay) as measured:
                rows = {}
                with FarSynod(options.synod, 3) as servers:
                    rows['Synod'] = by_zookeeper(servers, options, 1)
                    rows["Synod, by etcd's API"] = by_etcd(servers)
                if not options.alone:
                    with FarZooKeeper('java', 3) as servers:
                        rows['ZooKeeper'] = by_zookeeper(servers, options, 15)
                if options.etcd:
                    with FarEtcd(options.etcd, 3) as servers:
                        rows['etcd'] = by_etcd(servers)
            for name, rates in rows.items():
                print(f'| {measured:.1f} | {name} | {" | ".join(f"{rate:,.0f}" for rate in rates)} |', flush=True)


if __name__ == '__main__':
    main()
