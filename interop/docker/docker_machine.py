"""A machine of namespaces with Debian's Docker engine, a client's machine beside it, and an image of nginx."""

import contextlib
import glob
import os
import pathlib
import socket
import subprocess
import threading
from typing import Self

from cluster import wait_for
from compose_rig import busybox_files
from image_registry import shell_files
from namespaces import enter, run

APPLETS = ('cat', 'tar', 'test', 'touch', 'wget', 'ping', 'id', 'ls')
CGROUP = f'synod-oracle-{os.getpid()}'
DOCKER = '/usr/bin/docker'


def lay_over_system(packages: str) -> None:
    """containerd writes to /opt."""
    for top in 'usr', 'etc', 'opt':
        for part in 'upper', 'work':
            os.makedirs(f'/run/layers/{top}/{part}')
        lower = ':'.join(filter(os.path.isdir, (f'/{top}', f'{packages}/{top}')))
        run(
            'mount',
            '-t',
            'overlay',
            'overlay',
            '-o',
            f'lowerdir={lower},upperdir=/run/layers/{top}/upper,workdir=/run/layers/{top}/work',
            f'/{top}',
        )


def enter_machine(kept: str) -> None:
    """It is 192.0.2.1 and 2001:db8::1. The client, in the network namespace `out`, has the next addresses."""
    os.environ['PATH'] += ':/usr/sbin:/sbin'
    os.environ['DOCKER_HOST'] = 'unix:///run/docker.sock'
    enter()
    lay_over_system(f'{kept}/debian')
    for line in (
        'link set lo up',
        'netns add out',
        'link add out type veth peer name eth0 netns out',
        'addr add 192.0.2.1/24 dev out',
        'addr add 2001:db8::1/64 dev out nodad',
        'link set out up',
        '-n out addr add 192.0.2.2/24 dev eth0',
        '-n out addr add 2001:db8::2/64 dev eth0 nodad',
        '-n out link set eth0 up',
    ):
        run('ip', *line.split())


def deny_other_names() -> None:
    """Gives the machine a name server that knows no name, so that no lookup waits for a timeout."""
    server = socket.socket(type=socket.SOCK_DGRAM)
    server.bind(('192.0.2.1', 53))
    settings = pathlib.Path('/run/resolv.conf')
    settings.write_text('nameserver 192.0.2.1\n')
    run('mount', '--bind', str(settings), '/etc/resolv.conf')

    def answer() -> None:
        while True:
            query, client = server.recvfrom(512)
            with contextlib.suppress(OSError):
                server.sendto(query[:2] + b'\x81\x83' + query[4:], client)

    threading.Thread(target=answer, daemon=True).start()


def image_files(scratch: str) -> dict[str, str]:
    """BusyBox and Debian's nginx."""
    files = {
        '/bin/': '0:0:755',  # Docker 20.10 makes implied directories private
        '/etc/': '0:0:755',
        '/var/lib/nginx/': '0:0:755',
        **shell_files('nginx'),
        **busybox_files(scratch),
        '/etc/passwd': 'root:x:0:0::/root:/bin/sh\napp:x:70:71::/home/app:/bin/sh\n',
    }
    return {**files, **{f'/bin/{name}': files['/bin/sh'] for name in APPLETS}}


class Dockerd:
    def __init__(self, directory: str) -> None:
        self.root, self.log = f'{directory}/docker', f'{directory}/dockerd.log'

    def __enter__(self) -> Self:
        flags = [f'--data-root={self.root}', f'--cgroup-parent=/{CGROUP}', '--exec-opt=native.cgroupdriver=cgroupfs']
        flags.append('--default-address-pool=base=172.20.0.0/16,size=26')
        with open(self.log, 'ab') as log:
            self.daemon = subprocess.Popen(['/usr/sbin/dockerd', *flags], stdout=log, stderr=log)
        try:
            wait_for('dockerd', self.answers, 90, 0.5)
        except BaseException:
            self.__exit__()
            raise
        return self

    @staticmethod
    def answers() -> bool:
        return subprocess.run([DOCKER, 'info'], capture_output=True, check=False).returncode == 0

    def restart(self) -> None:
        self.__exit__()
        self.__enter__()

    def __exit__(self, *_: object) -> None:
        self.daemon.terminate()
        self.daemon.wait(60)
        subprocess.run(['umount', '-R', self.root], capture_output=True, check=False)
        for cgroup in glob.glob(f'/sys/fs/cgroup/{CGROUP}') + glob.glob(f'/sys/fs/cgroup/*/{CGROUP}'):
            with contextlib.suppress(OSError):
                os.rmdir(cgroup)
