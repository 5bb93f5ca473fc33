#!/usr/bin/env python3
"""Two machines, each a network namespace. The first also runs Docker, and later firewalld. Neither side may break
the other: not when it starts, reloads or stops.

    scenario.py FOLDER      where the packages were unpacked; it is laid over /usr and /etc in a mount namespace
"""

import contextlib
import glob
import http.server
import os
import shutil
import subprocess
import sys
import threading
from typing import Callable, Iterator

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../test/system'))
from cluster import Failed, wait_for  # noqa: E402
from dataplane_clients import address_of, app_file, demand  # noqa: E402
from image_registry import Image, shell_files  # noqa: E402
from joining import SKIPPED, Machines  # noqa: E402
from namespaces import CLIENTS, Unavailable, enter, run  # noqa: E402

SERVER = r'''socket(S, 2, 1, 6); bind(S, pack("Sna4x8", 2, 80, "\0" x 4)) or die "bind: $!"; listen(S, 9);
while ($from = accept(C, S)) {
  sysread(C, $_, 9999);
  print C "HTTP/1.0 200 OK\r\n\r\n", /^GET \/client/ ? join(".", unpack("x4C4", $from)) : $ARGV[0]; close C
}
'''
CURL = ['curl', '-s', '-m', '3', '--noproxy', '*']
DOCKER = ['/usr/bin/docker', '--host=unix:///run/docker.sock']
CGROUP = f'synod-firewalls-{os.getpid()}'
ZONE = os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../package/firewalld/synod.xml')
OPEN = ['2181/tcp', '5050/tcp', '5051/tcp', '8080/tcp', '31000-32000/tcp', '8487-8489/udp']  # docs/production.md


class Outside(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.wfile.write(b'HTTP/1.0 200 OK\r\n\r\noutside')

    def log_message(self, *_: object) -> None:
        pass


class Scenario:
    def __init__(self, machines: Machines) -> None:
        self.machines, self.switch, self.folder = machines, machines.switch, machines.directory
        self.layout = f'{self.folder}/image'
        Image({}, [{**shell_files('perl', 'curl'), '/server': SERVER}]).write_layout(self.layout)

    def first(self, *command: str) -> str:
        return run(*self.switch.on(1), *command)

    def output(self, *command: str) -> str:
        return subprocess.run(command, capture_output=True, text=True, timeout=60,
                              env=self.machines.environment[1]).stdout.strip()

    @contextlib.contextmanager
    def daemon(self, command: list[str], is_ready: list[str]) -> Iterator[None]:
        with open(f'{self.folder}/{os.path.basename(command[0])}.log', 'ab') as log:
            process = subprocess.Popen([*self.switch.on(1), *command], stdout=log, stderr=log)
        try:
            wait_for(
                f'{command[0]} ({log.name})',
                lambda: subprocess.run(is_ready, capture_output=True).returncode == 0,
                timeout=90,
                interval=0.5,
            )
            yield
        finally:
            process.terminate()
            process.wait(60)

    @contextlib.contextmanager
    def docker(self) -> Iterator[None]:
        """With a container that publishes port 80, which is also the apps' service port."""
        with self.daemon(
            [
                '/usr/sbin/dockerd',
                f'--data-root={self.folder}/docker',
                '--storage-driver=vfs',
                f'--cgroup-parent=/{CGROUP}',
                '--exec-opt=native.cgroupdriver=cgroupfs',
            ],
            [*DOCKER, 'info'],
        ):
            run('skopeo', 'copy', '-q', f'oci:{self.layout}', f'docker-archive:{self.folder}/image.tar:server:1')
            run(*DOCKER, 'load', '-i', f'{self.folder}/image.tar')
            os.remove(f'{self.folder}/image.tar')
            run(
                *DOCKER,
                'run',
                '-d',
                '--name=theirs',
                '--pull=never',
                '-p',
                '80:80',
                'server:1',
                'perl',
                '/server',
                'docker',
            )
            try:
                yield
            finally:
                run(*DOCKER, 'rm', '-f', 'theirs')

    @contextlib.contextmanager
    def firewalld(self) -> Iterator[None]:
        run('firewall-offline-cmd', *(f'--add-port={port}' for port in OPEN))
        shutil.rmtree('/run/dbus', ignore_errors=True)
        os.mkdir('/run/dbus')
        with open(f'{self.folder}/bus.conf', 'w') as file:
            file.write(
                '<busconfig><type>system</type><listen>unix:path=/run/dbus/system_bus_socket</listen>'
                '<policy context="default"><allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/>'
                '</policy></busconfig>'
            )
        with (
            self.daemon(
                ['dbus-daemon', '--nofork', f'--config-file={file.name}'], ['test', '-S', '/run/dbus/system_bus_socket']
            ),
            self.daemon(['/usr/sbin/firewalld', '--nofork', '--log-target=console'], ['firewall-cmd', '--state']),
        ):
            yield

    def synod(self, *words: str) -> str:
        return self.machines.on(1, *words, '--dir', self.machines.folder(1))

    def deploy(self, name: str, number: int) -> None:
        self.synod(
            'apply',
            app_file(
                self.folder,
                {
                    'id': name,
                    'args': ['perl', '/server', name],
                    'cpus': 0.05,
                    'mem': 64,
                    'constraints': [['hostname', 'IS', self.switch.address(number)]],
                    'networks': [{'mode': 'container/bridge'}],
                    'healthChecks': [{'protocol': 'MESOS_TCP', 'intervalSeconds': 1}],
                    'container': {
                        'type': 'DOCKER',
                        'docker': {'image': self.layout},
                        'portMappings': [
                            {'containerPort': 80, 'hostPort': 0, 'servicePort': 80},
                            {'containerPort': 80, 'hostPort': 8088, 'publish': True},
                        ],
                    },
                },
            ),
        )

    def inside(self, app: str, *call: str) -> str:
        return self.output(
            *self.switch.on(1), self.machines.synod, 'exec', '--dir', self.machines.folder(1), app, '--', *CURL, *call
        )

    def between(self, caller: str, callee: str) -> str:
        """At the container's own address."""
        address = self.inside(
            callee, '-o', '/dev/null', '-w', '%{local_ip}', f'http://{self.switch.address(CLIENTS)}:8000/'
        )
        return address and self.inside(caller, f'http://{address}/')

    def from_machine(self, number: int, app: str) -> str:
        address = self.switch.visit(number, lambda: address_of(('127.0.0.1', 8600), f'{app}.synod'))
        return self.output(*self.switch.on(number), *CURL, f'http://{address}/')

    def check(self, when: str, docker: bool = True) -> None:
        outside = f'http://{self.switch.address(CLIENTS)}:8000/'
        published = f'http://{self.switch.address(1)}:8088/'
        paths: dict[str, tuple[Callable[[], str], str]] = {
            'from the machine to a virtual IP': (lambda: self.from_machine(1, 'near'), 'near'),
            'from the machine to an app of another': (lambda: self.from_machine(1, 'far'), 'far'),
            'from another machine to a container': (lambda: self.from_machine(2, 'near'), 'near'),
            'from a container to a virtual IP by name': (lambda: self.inside('near', 'http://far.synod/'), 'far'),
            'from a container to the outside': (lambda: self.inside('near', outside), 'outside'),
            'out by the overlay': (lambda: self.between('near', 'far'), 'far'),
            'in by the overlay': (lambda: self.between('far', 'near'), 'near'),
            "to a published port, with the client's address": (
                lambda: self.output(*CURL, published + 'client'),
                self.switch.address(CLIENTS),
            ),
            'from a container to its own published port': (lambda: self.inside('near', published), 'near'),
        }
        if docker:
            paths["to Docker's published port"] = (
                lambda: self.output(*CURL, f'http://{self.switch.address(1)}/'),
                'docker',
            )
            paths["from Docker's container to the outside"] = (
                lambda: self.output(*DOCKER, 'exec', 'theirs', *CURL, outside),
                'outside',
            )
        broken = []
        for name, (call, wanted) in paths.items():
            try:
                wait_for(name, lambda call=call, wanted=wanted: call() == wanted, timeout=20, interval=0.3)
            except Failed:
                broken.append(name)
        demand(not broken, f'{when}, nothing gets {"; ".join(broken)}')
        print(f'   {when}: all {len(paths)} paths work', flush=True)

    def play(self) -> None:
        self.first('sysctl', '-w', 'net.ipv4.ip_forward=0')  # then Docker makes FORWARD drop
        with self.docker():
            demand('-P FORWARD DROP' in self.first('iptables', '-S'), 'Docker drops nothing: nothing would be shown')
            self.machines.found('--overlay', '10.128.0.0/9')
            self.machines.allow('near far', 'ports=8088')
            self.machines.add(2)
            self.deploy('near', 1)
            self.deploy('far', 2)
            self.check('beside Docker')
        self.check('after Docker has stopped', docker=False)
        self.first('nft', 'flush', 'ruleset')
        self.check('after nft flush ruleset', docker=False)
        with self.firewalld(), self.docker():
            self.check('after firewalld and Docker have started')
            self.synod('kill', 'near')
            wait_for(
                'the interfaces to leave the zone', lambda: 'synod' not in run('firewall-cmd', '--get-active-zones')
            )
            demand(
                self.output(*CURL, f'http://{self.switch.address(1)}/') == 'docker', "Docker's rules went with Synod's"
            )
        self.deploy('near', 1)
        shutil.copy(ZONE, '/usr/lib/firewalld/zones')
        with self.firewalld(), self.docker():
            self.check("after firewalld has started, with the package's zone")
            run('firewall-cmd', '--reload')
            self.check("after firewalld's reload")


def main() -> int:
    os.environ['PATH'] += ':/usr/sbin:/sbin'
    try:
        enter()
    except Unavailable as error:
        print(f'interop firewalls: skipped: {error}')
        return SKIPPED
    # containerd writes to /opt, firewalld to /var/log.
    for top in 'usr', 'etc', 'opt', 'var/log':
        for part in 'upper', 'work':
            os.makedirs(f'/run/layers/{top}/{part}')
        lower = ':'.join(filter(os.path.isdir, (f'/{top}', f'{sys.argv[1]}/{top}')))
        run(
            'mount',
            '-t',
            'overlay',
            'overlay',
            '-o',
            f'lowerdir={lower},upperdir=/run/layers/{top}/upper,workdir=/run/layers/{top}/work',
            f'/{top}',
        )
    machines = Machines(os.environ['SYNOD'])
    threading.Thread(target=http.server.ThreadingHTTPServer(('', 8000), Outside).serve_forever, daemon=True).start()
    try:
        Scenario(machines).play()
    finally:
        machines.end()
        for cgroup in glob.glob(f'/sys/fs/cgroup/{CGROUP}') + glob.glob(f'/sys/fs/cgroup/*/{CGROUP}'):
            with contextlib.suppress(OSError):
                os.rmdir(cgroup)
    shutil.rmtree(machines.directory)
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'interop firewalls: {failed}')
