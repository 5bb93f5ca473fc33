"""How a player commands and observes Docker and Synod."""

import abc
import contextlib
import http.client
import json
import os
import pathlib
import shlex
import shutil
import signal
import socket
import subprocess
import urllib.parse
from typing import NamedTuple

from cluster import Cluster
from docker_machine import Dockerd

Done = subprocess.CompletedProcess[str]


class Container(NamedTuple):
    project: str
    service: str
    number: str
    state: str
    is_one_off: bool
    port: int  # where the engine says that it is published; 0: nowhere
    id: str = ''


def call(command: list[str], where: pathlib.Path | None = None) -> Done:
    try:
        return subprocess.run(command, cwd=where, input='', capture_output=True, text=True, check=False, timeout=180)
    except subprocess.TimeoutExpired:
        return subprocess.CompletedProcess(command, 124, '', 'it hangs')


def run_beside(pid: int, command: list[str]) -> str:
    """In that process's container, at a fraction of the cost of `exec`."""
    return call(['env', '-i', 'PATH=/bin', 'nsenter', f'--target={pid}', '-m', '-n', '-p', *command]).stdout


def stop_descendants(pid: int) -> list[int]:
    stopped = []
    for path in pathlib.Path(f'/proc/{pid}/task').glob('*/children'):
        with contextlib.suppress(OSError):
            for child in map(int, path.read_text().split()):
                os.kill(child, signal.SIGSTOP)
                stopped += [child, *stop_descendants(child)]
    return stopped


def kill_descendants() -> None:
    """None sees another end. This process must be a subreaper."""
    while stopped := stop_descendants(os.getpid()):
        for pid in stopped:
            with contextlib.suppress(OSError):
                os.kill(pid, signal.SIGKILL)
        with contextlib.suppress(ChildProcessError):
            while os.waitpid(-1, os.WNOHANG)[0]:
                pass


class Engine(abc.ABC):
    """It is observed through its Compose command, unless it has a cheaper way."""

    def __init__(self, command: list[str], directory: str, image: str) -> None:
        self.command, self.directory, self.image = command, pathlib.Path(directory), image

    @abc.abstractmethod
    def reboot(self, loses_power: bool) -> None: ...

    def compose(self, project: str, line: str) -> Done:
        return call([*self.command, *shlex.split(line)], self.directory / project)

    def containers(self, project: str) -> list[Container] | None:
        listed = self.compose(project, f'-p {project} ps -a --format json')
        found = []
        for row in map(json.loads, listed.stdout.splitlines()):
            port = max((one['PublishedPort'] for one in row['Publishers'] or []), default=0)
            number, is_one_off = row['Name'].split('-')[-1], '-run-' in row['Name']
            found.append(Container(project, row['Service'], number, row['State'], is_one_off, port, row['ID']))
        return found if listed.returncode == 0 else None

    def execute(self, one: Container, command: list[str]) -> str:
        line = f'-p {one.project} exec -T --index {one.number} {one.service} {shlex.join(command)}'
        return self.compose(one.project, line).stdout

    def log(self, one: Container) -> str:
        return self.compose(one.project, f'-p {one.project} logs --index {one.number} {one.service}').stdout

    def fetch(self, one: Container) -> str:
        """From another machine."""
        line = f'nsenter --net=/run/netns/out timeout 20 busybox wget -Y off -qO- 192.0.2.1:{one.port}'
        return call(line.split()).stdout


class Synod(Engine):
    def __init__(self, cluster: Cluster, directory: str, image: str) -> None:
        super().__init__([cluster.synod, 'compose'], directory, image)
        os.environ['SYNOD_DIR'] = cluster.directory
        self.cluster = cluster

    def reboot(self, loses_power: bool) -> None:
        if loses_power:
            kill_descendants()
        else:
            self.cluster.run('down')
        self.cluster.up()

    def execute(self, one: Container, command: list[str]) -> str:
        for path in pathlib.Path(self.cluster.directory).glob('a1/provisioner/*/*/pid'):
            with contextlib.suppress(OSError):
                if f'={one.id}"' in path.with_name('config.json').read_text():
                    return run_beside(int(path.read_text()), command)
        return super().execute(one, command)


class Docker(Engine):
    def __init__(self, daemon: Dockerd, compose: str, directory: str, image: str) -> None:
        super().__init__([compose], directory, image)
        self.daemon = daemon

    def reboot(self, loses_power: bool) -> None:
        if loses_power:
            kill_descendants()
            for line in reversed(pathlib.Path('/proc/mounts').read_text().splitlines()):
                if (point := line.split()[1]).startswith((self.daemon.root, '/run/docker/')):
                    call(['umount', '-l', point])
            for state in '/run/docker', '/run/containerd':
                shutil.rmtree(state, ignore_errors=True)
            os.unlink('/run/docker.pid')
        self.daemon.restart()

    @staticmethod
    def get(path: str) -> str:
        with contextlib.closing(http.client.HTTPConnection('docker')) as connection:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.connect('/run/docker.sock')
            connection.request('GET', f'/containers/{path}')
            return connection.getresponse().read().decode(errors='replace')

    def containers(self, project: str) -> list[Container] | None:
        only = urllib.parse.quote(json.dumps({'label': [f'com.docker.compose.project={project}']}))
        found = []
        for row in json.loads(self.get(f'json?all=1&filters={only}')):
            service, number, one_off = (
                row['Labels'].get(f'com.docker.compose.{key}') for key in ('service', 'container-number', 'oneoff')
            )
            port = max((one['PublicPort'] for one in row['Ports'] if one.get('IP') == '0.0.0.0'), default=0)
            state = row['State'].replace('created', 'exited')
            found.append(Container(project, service, number, state, one_off == 'True', port, row['Id']))
        return found

    def execute(self, one: Container, command: list[str]) -> str:
        pid = json.loads(self.get(f'{one.id}/json'))['State']['Pid']
        return run_beside(pid, command) if pid else ''

    def log(self, one: Container) -> str:
        return self.get(f'{one.id}/logs?stdout=1')
