"""A secure cluster of real nodes, each in a network namespace of its own, and what it costs."""
import collections
import contextlib
import json
import os
import pathlib
import selectors
import shutil
import socket
import struct
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from cluster import Failed, wait_for
from joining import expect
from namespaces import Switch
from secure_join import Nodes

CONTROL_PLANE = [1, 2, 3]
ETH_P_ALL = 3


def client_hello_port(packet: bytes) -> int | None:
    """The port to which this IPv4 packet carries the first message of a TLS handshake."""
    if len(packet) < 40 or packet[0] >> 4 != 4 or packet[9] != socket.IPPROTO_TCP:
        return None
    segment = packet[(packet[0] & 15) * 4:]
    data = segment[(segment[12] >> 4) * 4:]
    return struct.unpack('>H', segment[2:4])[0] if data[:2] == b'\x16\x03' and data[5:6] == b'\x01' else None


class Fleet(Nodes):
    def __init__(self, synod: str, size: int) -> None:
        self.synod, self.programs = os.path.abspath(synod), {}
        self.numbers = range(1, size + 1)
        self.switch = Switch(self.numbers)
        self.directory = tempfile.mkdtemp(prefix='synod_fleet_')
        self.environment = {
            n: {**os.environ, 'XDG_CONFIG_HOME': f'{self.directory}/home{n}', 'SYNOD_DIR': self.folder(n)}
            for n in self.numbers}
        self.token = self.worker_token = ''

    @contextlib.contextmanager
    def running(self) -> Iterator['Fleet']:
        try:
            first = self.switch.address(1)
            printed = self.join(1, '--first', first, '--secure')
            self.token = expect('the administrator', printed, r'(?<!\S)synod_\S+')[0]
            tokens = [expect('a join token', printed, rf'synod-{kind}-\S+')[0] for kind in ('worker', 'control')]
            self.worker_token = tokens[0]
            with ThreadPoolExecutor(3) as pool:
                list(pool.map(lambda n: self.join(n, first, '--token', tokens[n in CONTROL_PLANE]), self.numbers[1:]))
            self.await_control_plane(1, CONTROL_PLANE)
            self.await_health('Healthy')
            yield self
        except BaseException:
            kept = tempfile.mkdtemp(prefix='synod_fleet_logs_')
            for logs in pathlib.Path(self.directory).glob('*/logs'):
                shutil.copytree(logs, f'{kept}/{logs.parent.name}')
            print(f'the logs are in {kept}', flush=True)
            raise
        finally:
            with ThreadPoolExecutor(8) as pool:
                list(pool.map(lambda n: self.ask(n, 'down'), reversed(self.numbers)))
            for number in self.numbers:
                self.power_off(number)
            shutil.rmtree(self.directory, ignore_errors=True)

    def await_health(self, text: str) -> None:
        try:
            wait_for(f'`{text}` in the status', lambda: text in str(self.document(1, 'status').get('health')), 90, 1)
        except Failed as error:
            raise Failed(f'{error}\n{self.ask(1, "status").stdout}{self.logs(1)}') from None

    def pid(self, number: int, role: str) -> int:
        with open(self.folder(number) + '/cluster.json') as file:
            return next(one['pid'] for one in json.load(file)['processes'] if one['role'] == role and one['pid'])

    def handshakes(self, seconds: float) -> collections.Counter[tuple[int, int]]:
        """The TLS handshakes that begin in this time, by the client's node and the server's port."""
        def tap() -> socket.socket:
            made = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK, socket.htons(ETH_P_ALL))
            made.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 8 << 20)
            return made
        counted: collections.Counter[tuple[int, int]] = collections.Counter()
        with contextlib.ExitStack() as stack:
            taps = {n: stack.enter_context(self.switch.visit(n, tap)) for n in self.numbers}
            selector = stack.enter_context(selectors.DefaultSelector())
            for number, one in taps.items():
                selector.register(one, selectors.EVENT_READ, number)
            end = time.monotonic() + seconds
            while (left := end - time.monotonic()) > 0:
                for key, _ in selector.select(left):
                    packet, origin = taps[key.data].recvfrom(256)
                    if origin[2] == socket.PACKET_OUTGOING and (port := client_hello_port(packet)):
                        counted[key.data, port] += 1
        return counted


def cpu_seconds(pid: int) -> float:
    """Of the process and the children that it has waited for."""
    with open(f'/proc/{pid}/stat') as file:
        return sum(map(int, file.read().rpartition(')')[2].split()[11:15])) / os.sysconf('SC_CLK_TCK')
