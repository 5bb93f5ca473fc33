"""What a simulated worker speaks: protobuf, HTTP and ZooKeeper's protocol, each only as far as it needs them."""
import asyncio
import contextlib
import json
import random
import ssl
import struct
from collections.abc import Callable, Iterator
from typing import Any

Address = tuple[str, int]
Ends = tuple[asyncio.StreamReader, asyncio.StreamWriter]
BROKEN = (OSError, EOFError)
SESSION_SECONDS = 10
GET_DATA, GET_CHILDREN, PING, PING_XID, EVENT_XID = 4, 8, 11, -2, -1


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def encode(fields: dict[int, Any]) -> bytes:
    def one(number: int, value: Any) -> bytes:
        if isinstance(value, list):
            return b''.join(one(number, item) for item in value)
        if isinstance(value, int):
            return varint(number << 3) + varint(value)
        if isinstance(value, float):
            return varint(number << 3 | 1) + struct.pack('<d', value)
        data = encode(value) if isinstance(value, dict) else value.encode() if isinstance(value, str) else bytes(value)
        return varint(number << 3 | 2) + varint(len(data)) + data
    return b''.join(one(*field) for field in fields.items())


def fields_of(data: bytes) -> Iterator[tuple[int, Any]]:
    def number_at(at: int) -> tuple[int, int]:
        rest, end = (0, at + 1) if data[at] < 128 else number_at(at + 1)
        return rest << 7 | data[at] & 127, end
    at = 0
    while at < len(data):
        key, at = number_at(at)
        value, at = number_at(at) if key & 7 in (0, 2) else ({1: 8, 5: 4}[key & 7], at)
        yield key >> 3, value if key & 7 == 0 else data[at:at + value]
        at += 0 if key & 7 == 0 else value


def decode(data: bytes) -> dict[int, Any]:
    """Of a repeated field, the last value."""
    return dict(fields_of(data))


class Drain(asyncio.BufferedProtocol):
    """Counts what arrives, without decrypting it: real nodes do that on their own processors."""
    buffer = bytearray(1 << 20)

    def __init__(self, count: Callable[[int], None]) -> None:
        self.count, self.ended = count, asyncio.Event()

    def get_buffer(self, sizehint: int) -> bytearray:
        return self.buffer

    def buffer_updated(self, nbytes: int) -> None:
        self.count(nbytes)

    def connection_lost(self, exc: Exception | None) -> None:
        self.ended.set()


class Connection:
    """HTTP from one address; one request at a time."""

    def __init__(self, host: str, tls: ssl.SSLContext) -> None:
        self.host, self.tls, self.turn = host, tls, asyncio.Lock()
        self.server: Address | None = None
        self.ends: Ends | None = None
        self.tcp: asyncio.WriteTransport | None = None
        self.dial: asyncio.Task[None] | None = None

    def close(self) -> None:
        if self.dial:
            self.dial.cancel()
        if self.ends:
            self.ends[1].transport.abort()
        self.ends = self.dial = None

    async def connect(self, server: Address) -> None:
        ends = await asyncio.open_connection(*server, local_addr=(self.host, 0))
        self.tcp = ends[1].transport
        await ends[1].start_tls(self.tls, server_hostname=server[0])
        self.ends = ends

    async def request(self, server: Address, line: str, body: bytes, kind: str) -> bytes:
        """The body of a stream is left to be read."""
        async with self.turn:
            if self.ends is None or self.ends[1].is_closing() or self.ends[0].at_eof() or server != self.server:
                self.close()
                self.dial = dial = asyncio.create_task(self.connect(server))
                await asyncio.wait([dial])
                if not dial.cancelled():
                    dial.result()
            if self.ends is None:
                raise EOFError('it was closed during its handshake')
            self.server, (reader, writer) = server, self.ends
            writer.write(f'{line} HTTP/1.1\r\nHost: {server[0]}\r\nContent-Type: {kind}\r\n'
                         f'Accept: {kind}\r\nContent-Length: {len(body)}\r\n\r\n'.encode() + body)
            head = await reader.readuntil(b'\r\n\r\n')
            answer = await reader.readexactly(int(head.partition(b'Content-Length: ')[2].partition(b'\r')[0] or 0))
            if not head.startswith(b'HTTP/1.1 2'):
                raise ConnectionError(f'{line}: {head[9:12].decode()} {answer.decode()}')
            return answer

    async def ask(self, server: Address, path: str, **body: Any) -> Any:
        return json.loads(await self.request(server, f'POST {path}', json.dumps(body).encode(), 'application/json'))

    async def event(self) -> dict[int, Any]:
        if not self.ends or not (size := await self.ends[0].readline()):
            raise EOFError('the stream has ended')
        return decode((await self.ends[0].readexactly(int(size, 16) + 2))[:-2].partition(b'\n')[2])

    async def skip(self, count: Callable[[int], None]) -> None:
        """Discards the rest of a stream."""
        if self.tcp and not self.tcp.is_closing():
            self.tcp.set_protocol(drain := Drain(count))
            await drain.ended.wait()
        raise EOFError('the stream has ended')


class Session:
    """A session at the coordinators, which watches the candidates of an election."""

    def __init__(self, ends: Ends) -> None:
        self.reader, self.writer = ends
        self.xid, self.unanswered, self.has_changed = 0, 0, True

    def send(self, frame: bytes) -> None:
        self.writer.write(struct.pack('!i', len(frame)) + frame)

    async def receive(self) -> bytes:
        frame = await self.reader.readexactly(*struct.unpack('!i', await self.reader.readexactly(4)))
        self.unanswered = 0
        self.has_changed |= struct.unpack_from('!i', frame)[0] == EVENT_XID
        return frame

    async def call(self, operation: int, path: str, watches: bool) -> bytes:
        """Empty if it fails."""
        self.xid += 1
        self.send(struct.pack('!iii', self.xid, operation, len(path)) + path.encode() + bytes([watches]))
        while struct.unpack_from('!i', frame := await self.receive())[0] != self.xid:
            pass
        return frame[16:]

    def ping(self) -> None:
        self.unanswered += 1
        if self.unanswered > 2:
            self.writer.transport.abort()
        elif not self.writer.is_closing():
            self.send(struct.pack('!ii', PING_XID, PING))
            asyncio.get_running_loop().call_later(SESSION_SECONDS / 3, self.ping)

    async def candidates(self, path: str) -> list[Address]:
        """The leader comes first."""
        rest, names, found = (await self.call(GET_CHILDREN, path, True))[4:], [], []
        while rest:
            end = 4 + struct.unpack_from('!i', rest)[0]
            names.append(rest[4:end].decode())
            rest = rest[end:]
        for name in sorted(name for name in names if name.startswith('json.info_')):
            if data := await self.call(GET_DATA, f'{path}/{name}', False):
                address = json.loads(data[4:4 + struct.unpack_from('!i', data)[0]])['address']
                found.append((address['ip'], address['port']))
        return found

    async def watch(self, path: str, changed: Callable[[list[Address]], None]) -> None:
        self.send(struct.pack('!iqiqi', 0, 0, SESSION_SECONDS * 1000, 0, 16) + bytes(17))
        await self.receive()
        self.ping()
        try:
            while True:
                if self.has_changed:
                    self.has_changed = False
                    changed(await self.candidates(path))
                else:
                    await self.receive()
        finally:
            self.writer.transport.abort()


async def watch_election(host: str, tls: ssl.SSLContext, coordinators: list[str], path: str,
                         changed: Callable[[list[Address]], None]) -> None:
    """Until its session breaks."""
    dial = asyncio.open_connection(random.choice(coordinators), 2181, ssl=tls, local_addr=(host, 0))
    ends = await asyncio.wait_for(dial, SESSION_SECONDS)
    with contextlib.closing(ends[1]):
        await Session(ends).watch(path, changed)
