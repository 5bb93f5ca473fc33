#!/usr/bin/env python3
"""Starts, a published port and a new tag of an image, beside Debian's Docker engine. Needs root.

Both engines run on one machine of namespaces, and take turns. A container has started when its nginx answers at its
published port. Clients are in another network namespace.
"""

import argparse
import collections
import json
import os
import pathlib
import re
import resource
import socket
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterable

ROOT = pathlib.Path(__file__).resolve().parent.parent
sys.path += [str(ROOT / 'test/system'), str(ROOT / 'interop/docker')]
from cluster import Cluster, Failed, wait_for  # noqa: E402
from compose_rig import Hub  # noqa: E402
from docker_machine import DOCKER, Dockerd, enter_machine, image_files  # noqa: E402
from image_registry import Image  # noqa: E402

Rows = dict[str, float]
MACHINE, PORT, CLIENTS = '192.0.2.1', 8100, 10000
OUTSIDE = ('ip', 'netns', 'exec', 'out')
NGINX = """daemon off; user app; pid /tmp/pid; worker_rlimit_nofile 11000; events { worker_connections 11000; }
http { access_log off; keepalive_requests 1000000; sendfile on; open_file_cache max=9;
  server { listen 80 backlog=4096 sndbuf=16k; root /; location = / { return 200 $pid; } } }
"""
# Each begins a download and then stops reading.
SLOW_CLIENTS = f"""import socket, sys
held = [socket.socket() for _ in range({CLIENTS})]
for one in held:
    one.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    one.settimeout(10)
    one.connect(('{MACHINE}', {PORT}))
    one.sendall(b'GET /base HTTP/1.0\\r\\n\\r\\n')
    assert one.recv(12) == b'HTTP/1.1 200'
print(sum(one.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1) == bytes([1]) for one in held), flush=True)
sys.stdin.read()
"""


def output(*command: str) -> str:
    done = subprocess.run(command, capture_output=True, text=True, timeout=600, check=False)
    if done.returncode != 0:
        raise Failed(f'{command}: {done.stdout}{done.stderr}')
    return done.stdout


def answers(port: int) -> bool:
    try:
        with socket.create_connection((MACHINE, port), 0.05) as connection:
            connection.sendall(b'GET / HTTP/1.0\r\n\r\n')
            return connection.recv(12) == b'HTTP/1.1 200'
    except OSError:
        return False


def seconds_until_served(command: list[str], ports: Iterable[int]) -> float:
    began = time.monotonic()
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as started:
        # Docker's rule is there before its container, so an early probe costs it a second of ARP's retransmission.
        # Its commands return when the containers have started.
        if os.path.basename(command[0]).startswith('docker'):
            started.wait(300)
        for port in ports:
            wait_for(f'port {port} after {command}', lambda port=port: answers(port), 300, 0.005)
        return time.monotonic() - began


def container_memory_mib(marker: str) -> float:
    """Of the cgroup whose process has the marker in its command line: anonymous memory, so without sockets."""
    pid = output('pgrep', '-f', f'^nginx: master.*{marker}').split()[0]
    groups = dict(line.split(':', 2)[1:] for line in pathlib.Path(f'/proc/{pid}/cgroup').read_text().splitlines())
    group = pathlib.Path('/sys/fs/cgroup' + ('/memory' + groups['memory'] if 'memory' in groups else groups['']))
    counts = dict(line.split() for line in (group / 'memory.stat').read_text().splitlines())
    return int(counts.get('total_rss') or counts['anon']) / 2**20


class Engine:
    def __init__(self, name: str, compose: list[str], store: str, hub: Hub) -> None:
        self.name, self.store, self.hub = name, store, hub
        self.file = pathlib.Path(hub.directory, f'{name}.yaml')
        self.compose = [*compose, '-p', 'bench', '-f', str(self.file)]

    def image(self, tag: int = 0) -> str:
        return f'{self.hub.registry.host}/library/web:{tag}'

    def up(self, count: int = 1, tag: int = 0) -> float:
        ports = range(PORT, PORT + count)
        services = {f's{port}': {'image': self.image(tag), 'ports': [f'{port}:80']} for port in ports}
        self.file.write_text(json.dumps({'services': services}))
        return seconds_until_served([*self.compose, 'up', '-d'], ports)

    def down(self) -> None:
        output(*self.compose, 'down')
        self.settle()

    @staticmethod
    def settle() -> None:
        wait_for('the port to close', lambda: not answers(PORT))
        time.sleep(1)  # the engine cleans up

    def without_compose(self) -> float:
        if self.name == 'Docker':
            start = [DOCKER, 'run', '-d', '--name=one', '-p', f'{PORT}:80', self.image()]
            stop = [DOCKER, 'rm', '-f', 'one']
        else:
            mapping = {'containerPort': 80, 'hostPort': PORT, 'publish': True}
            container = {'type': 'DOCKER', 'docker': {'image': self.image()}, 'portMappings': [mapping]}
            app = {'id': 'one', 'container': container, 'networks': [{'mode': 'container/bridge'}]}
            self.file.write_text(json.dumps(app))
            start, stop = [self.compose[0], 'apply', str(self.file)], [self.compose[0], 'delete', 'one']
        took = seconds_until_served(start, [PORT])
        output(*stop)
        self.settle()
        return took

    def disk_bytes(self) -> int:
        return int(output('du', '-sxB1', self.store).split()[0])


def starts(engine: Engine, _: int) -> Rows:
    rows = {'One container answers, s': engine.without_compose()}
    for count, name in (1, 'The same by Compose, s'), (20, 'Twenty by Compose, s'):
        rows[name] = engine.up(count)
        engine.down()
    return rows


def published_port(engine: Engine, _: int) -> Rows:
    def requests(*flags: str) -> float:
        text = output(*OUTSIDE, 'wrk', '-t1', '-c32', '-d3s', *flags, f'http://{MACHINE}:{PORT}/')
        return float(re.findall(r'Requests/sec: *([\d.]+)', text)[0])

    engine.up()
    before = container_memory_mib(marker())
    with subprocess.Popen(
        [*OUTSIDE, sys.executable, '-c', SLOW_CLIENTS], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as clients:
        assert clients.stdout is not None
        rows = {
            'Slow clients held': float(clients.stdout.readline()),
            "The container's memory for them, MiB": container_memory_mib(marker()) - before,
        }
    rows['Requests per second on kept connections'] = requests()
    rows['New connections per second'] = requests('-H', 'Connection: close')
    engine.down()
    return rows


def new_tag(engine: Engine, tag: int) -> Rows:
    registry = engine.hub.registry
    changed = json.loads(registry.images['library/web', str(tag)].manifest)['layers'][-1]['size']
    sent, disk = registry.sent, engine.disk_bytes()
    rows = {'A new tag answers, s': engine.up(tag=tag)}
    engine.down()
    rows['Its download, % of the changed layer'] = 100 * (registry.sent - sent) / changed
    rows['Its disk space, % of the changed layer'] = 100 * (engine.disk_bytes() - disk) / changed
    return rows


def marker() -> str:
    return f'/nginx-{os.getpid()}.conf'


def push_images(hub: Hub, count: int) -> None:
    """They share nginx and 200 MB, and differ in 10 MB."""

    def random_file(name: str, megabytes: int) -> dict[str, str]:
        pathlib.Path(hub.directory, name).write_bytes(os.urandom(megabytes * 10**6))
        return {f'/{name}': f'file:{hub.directory}/{name}'}

    base = {**image_files(hub.directory), marker(): NGINX, **random_file('base', 200)}
    packed = Image({}, [])
    described = packed.layer(base)

    class OnBase(Image):
        def layer(self, files: dict[str, str]) -> object:
            self.blobs.update(packed.blobs)
            return described if files is base else super().layer(files)

    config = {'Cmd': ['/usr/sbin/nginx', '-e', 'stderr', '-c', marker()]}
    for tag in range(count):
        hub.push(f'web:{tag}', OnBase(config, [base, random_file('release', 10)]))


def compare(engines: list[Engine], steps: list[Callable[[Engine, int], Rows]], rounds: int) -> None:
    table: dict[str, dict[str, list[float]]] = collections.defaultdict(lambda: {one.name: [] for one in engines})
    for engine in engines:
        engine.up()
        engine.down()
    os.sync()
    for step in steps:
        for number in range(1, rounds + 1):
            for engine in engines if number % 2 else engines[::-1]:
                for row, value in step(engine, number).items():
                    table[row][engine.name].append(value)
    print('| Median (lowest-highest) | Synod | Docker | Ratio |\n| --- | --- | --- | --- |')
    for row, columns in table.items():
        cells = [f'{statistics.median(one):.5g} ({min(one):.5g}-{max(one):.5g})' for one in columns.values()]
        ours, theirs = statistics.median(columns['Synod']), statistics.median(columns['Docker'])
        print(f'| {row} | {" | ".join(cells)} | {ours / theirs:.2f} |')


def main() -> None:
    steps: dict[str, Callable[[Engine, int], Rows]] = {'starts': starts, 'port': published_port, 'tag': new_tag}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    parser.add_argument('--docker', required=True, help='filled by `interop/docker/run download`')
    parser.add_argument('--rounds', type=int, default=5)
    parser.add_argument('--only', nargs='+', choices=steps, default=list(steps))
    options = parser.parse_args()
    options.docker = os.path.abspath(options.docker)
    enter_machine(options.docker)
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    hub = Hub()
    try:
        push_images(hub, options.rounds + 1)
        with (
            Dockerd(hub.directory) as daemon,
            Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1) as cluster,
        ):
            os.environ['SYNOD_DIR'] = cluster.directory
            print(output(DOCKER, 'info', '--format', 'Docker {{.ServerVersion}} with {{.Driver}}'))
            engines = [
                Engine('Synod', [cluster.synod, 'compose'], f'{cluster.directory}/a1/provisioner', hub),
                Engine('Docker', [f'{options.docker}/bin/docker-compose'], daemon.root, hub),
            ]
            compare(engines, [steps[name] for name in options.only], options.rounds)
    finally:
        hub.close()


if __name__ == '__main__':
    main()
