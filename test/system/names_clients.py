"""Those who look for apps, for tests: a reader of the table's stream, and one who asks DNS."""
import json
import os
import socket
import struct
import threading
import time
import urllib.request
from typing import Any

A, SRV = 1, 33


def dataplane_pid(work_dir: str) -> int:
    """Of the data plane that serves for the agent with this work_dir."""
    with open(os.path.join(work_dir, 'dataplane/status.json'), encoding='utf-8') as status:
        return int(json.load(status)['pid'])


def version_of(text: str) -> tuple[int, int]:
    epoch, serial = text.split('.')
    return int(epoch), int(serial)


class Follower(threading.Thread):
    """Follows /synod/v1/endpoints at any server that answers, and keeps what it was told."""

    def __init__(self, servers: list[str]) -> None:
        super().__init__(daemon=True)
        self.servers = servers
        self.lock = threading.Lock()
        self.version = (0, 0)
        self.instances: dict[str, dict[str, Any]] = {}
        self.ended: set[str] = set()  # instances that were there once, and are no more
        self.complaints: list[str] = []
        self.followed: set[str] = set()

    def run(self) -> None:
        while True:
            for server in self.servers:
                try:
                    self.follow(server)
                except OSError:
                    time.sleep(0.02)

    def follow(self, server: str) -> None:
        request = urllib.request.Request(f'http://{server}/synod/v1/endpoints',
                                         headers={'Accept': 'text/event-stream'})
        coming: dict[str, dict[str, Any]] | None = None
        with urllib.request.urlopen(request, timeout=15) as stream:
            name = ''
            for raw in stream:
                line = raw.decode().rstrip('\n')
                if line.startswith('event: '):
                    name = line[7:]
                elif line.startswith('data: '):
                    data = json.loads(line[6:])
                    if name == 'table':
                        coming = {}
                    elif name == 'complete':
                        assert coming is not None
                        if not self.take(version_of(data['version']), coming):
                            return  # it is behind: another one may know more
                        self.followed.add(server)
                        coming = None
                    elif coming is not None:
                        change(coming, data)
                    else:
                        with self.lock:
                            instances = dict(self.instances)
                        change(instances, data)
                        self.take(version_of(data['version']), instances)

    def take(self, version: tuple[int, int], instances: dict[str, dict[str, Any]]) -> bool:
        with self.lock:
            if version < self.version:
                return False
            self.version = version
            self.ended |= self.instances.keys() - instances.keys()
            for back in self.ended & instances.keys():
                self.complaints.append(f'{back} was gone, and is there again in {version}')
            self.instances = instances
            return True

    def states(self, app: str) -> dict[str, str]:
        """Of its instances, by id."""
        with self.lock:
            return {i: one['state'] for i, one in self.instances.items() if one['app'] == app}


def change(instances: dict[str, dict[str, Any]], data: dict[str, Any]) -> None:
    for app in data['apps']:
        if app.get('gone'):
            for one in [i for i, told in instances.items() if told['app'] == app['app']]:
                del instances[one]
        for one in app.get('ended', []):
            instances.pop(one, None)
        for told in app.get('instances', []):
            instances[told['id']] = {**told, 'app': app['app']}


def question(name: str, kind: int) -> bytes:
    labels = b''.join(bytes([len(label)]) + label.encode() for label in name.split('.'))
    # One record more: how much we read at once.
    return struct.pack('>6H', 77, 0x100, 1, 0, 0, 1) + labels + b'\0' + struct.pack('>2H', kind, 1) + \
        b'\0' + struct.pack('>2HIH', 41, 8192, 0, 0)


def name_at(message: bytes, at: int) -> tuple[str, int]:
    labels, end = [], 0
    while message[at]:
        if message[at] >= 0xc0:
            end = end or at + 2
            at = struct.unpack_from('>H', message, at)[0] & 0x3fff
        else:
            labels.append(message[at + 1:at + 1 + message[at]].decode())
            at += 1 + message[at]
    return '.'.join(labels), end or at + 1


def read(message: bytes) -> tuple[int, list[str]]:
    """The code, and the answers: addresses, or "target:port"."""
    _, flags, _, answers, _, _ = struct.unpack_from('>6H', message)
    at = name_at(message, 12)[1] + 4
    told = []
    for _ in range(answers):
        at = name_at(message, at)[1]
        kind, _, _, size = struct.unpack_from('>2HIH', message, at)
        at += 10
        if kind == A:
            told.append(socket.inet_ntoa(message[at:at + 4]))
        elif kind == SRV:
            told.append(f'{name_at(message, at + 6)[0]}:{struct.unpack_from(">H", message, at + 4)[0]}')
        at += size
    return flags & 15, sorted(told)


def ask(server: tuple[str, int], name: str, kind: int = A, by_tcp: bool = False) -> tuple[int, list[str]]:
    """OSError if nobody answers."""
    if not by_tcp:
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as s:
            s.settimeout(3)
            s.connect(server)
            s.send(question(name, kind))
            return read(s.recv(65536))
    with socket.create_connection(server, timeout=3) as s:
        asked = question(name, kind)
        s.sendall(struct.pack('>H', len(asked)) + asked)
        answer = s.makefile('rb')
        return read(answer.read(struct.unpack('>H', answer.read(2))[0]))
