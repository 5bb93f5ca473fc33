"""Workers without processes, which ask of the leading master what real ones do, each over TLS from its own address.

They join by a token, register, answer pings, report usage, poll for their role and certificate, answer the master's
probes, and fetch an identity and a certificate for each task. They have no session at the coordinators, follow no
service table, dial no probe's targets, and do not follow a change of leader.
"""
import asyncio
import json
import pathlib
import ssl
import struct
import subprocess
import time
import urllib.parse
import uuid
from collections.abc import Coroutine
from typing import Any

NETWORK = '10.9.0.0/16'
AGENT_PATH, PROTOBUF = '/synod/v1/agent', 'application/x-protobuf'
# The numbers of types and fields are those of src/orchestration/mesos/internal.proto.
SUBSCRIBE, UPDATE, PONG, USAGE = 1, 2, 3, 5
REGISTERED, LAUNCH, PING = 10, 12, 17
TASK_RUNNING, SOURCE_EXECUTOR = 1, 2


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


def decode(data: bytes) -> dict[int, Any]:
    def number_at(at: int) -> tuple[int, int]:
        rest, end = (0, at + 1) if data[at] < 128 else number_at(at + 1)
        return rest << 7 | data[at] & 127, end
    fields: dict[int, Any] = {}
    at = 0
    while at < len(data):
        key, at = number_at(at)
        value, at = number_at(at) if key & 7 in (0, 2) else ({1: 8, 5: 4}[key & 7], at)
        fields[key >> 3], at = (value, at) if key & 7 == 0 else (data[at:at + value], at + value)
    return fields


VERSIONS = encode({1: 4, 2: 1, 3: 'synod 0.8.0', 4: ['0.8.0', '0.7.0']})


class Connection:
    """To the master; one request at a time."""

    def __init__(self, node: 'Node') -> None:
        self.node, self.turn = node, asyncio.Lock()
        self.ends: tuple[asyncio.StreamReader, asyncio.StreamWriter] | None = None

    async def post(self, path: str, body: bytes, kind: str) -> bytes:
        async with self.turn:
            if self.ends is None or self.ends[0].at_eof():
                self.ends = await asyncio.open_connection(self.node.all.master, 5050, ssl=self.node.tls,
                                                          local_addr=(self.node.host, 0))
            reader, writer = self.ends
            writer.write(f'POST {path} HTTP/1.1\r\nHost: {self.node.all.master}\r\nContent-Type: {kind}\r\n'
                         f'Accept: {kind}\r\nContent-Length: {len(body)}\r\n\r\n'.encode() + body)
            head = await reader.readuntil(b'\r\n\r\n')
            answer = await reader.readexactly(int(head.partition(b'Content-Length: ')[2].partition(b'\r')[0] or 0))
            if not head.startswith(b'HTTP/1.1 2'):
                raise ConnectionError(f'{self.node.host}: {path}: {head[:12]!r} {answer!r}')
            return answer

    async def ask(self, path: str, **body: Any) -> Any:
        return json.loads(await self.post(path, json.dumps(body).encode(), 'application/json'))

    async def event(self) -> dict[int, Any]:
        assert self.ends
        chunk = await self.ends[0].readexactly(int(await self.ends[0].readline(), 16) + 2)
        return decode(chunk[:-2].partition(b'\n')[2])


class Node:
    def __init__(self, nodes: 'SimulatedNodes', number: int) -> None:
        self.all, self.host = nodes, f'10.9.{number // 250}.{number % 250 + 1}'
        self.tls: ssl.SSLContext = ssl.create_default_context(cafile=nodes.authority)
        self.events, self.calls, self.questions = Connection(self), Connection(self), Connection(self)
        self.header: dict[int, Any] = {}
        self.usage = encode({1: {1: 4, 2: 100, 3: 8 << 30, 4: 4 << 30, 5: 100 << 30, 6: 90 << 30, 7: 100}})

    async def join(self) -> None:
        first = Connection(self)
        async with self.all.joining:  # of joins at once, all but one would have to try again
            joined = await first.ask('/synod/v1/nodes/join', token=self.all.token, host=self.host,
                                     public_key=self.all.public_key)
        assert first.ends
        first.ends[1].close()
        file = self.all.key.with_name(f'{self.host}.pem')
        file.write_text(joined['certificates'])
        serving = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=self.all.authority)
        serving.verify_mode = ssl.CERT_REQUIRED
        for context in self.tls, serving:
            context.load_cert_chain(file, self.all.key)
        self.server = await asyncio.start_server(self.serve, self.host, 5051, ssl=serving)
        resources = [{1: name, 2: 0, 3: {1: amount}} for name, amount in (('cpus', 4.0), ('mem', 8e3), ('disk', 9e4))]
        info = {1: self.host, 3: resources, 8: 5051}
        await self.events.post(AGENT_PATH, encode({1: VERSIONS, 2: SUBSCRIBE, 10: {1: info, 2: self.host, 20: 1}}),
                               PROTOBUF)
        while REGISTERED not in (event := await self.events.event()):
            pass
        registered = decode(event[REGISTERED])
        self.header = {1: VERSIONS, 3: event[2], 4: registered[2], 5: registered[1]}
        self.all.spawn(self.follow())
        self.all.spawn(self.report())
        self.all.spawn(self.poll('/synod/v1/nodes/self', host=self.host, report={}, upgrade={}, duties={}))
        self.all.spawn(self.poll('/synod/v1/tls/node', address=f'{self.host}:5051', **joined))

    async def call(self, kind: int, body: Any) -> None:
        await self.calls.post(AGENT_PATH, encode({**self.header, 2: kind, kind + 9: body}), PROTOBUF)

    async def follow(self) -> None:
        while True:
            event = await self.events.event()
            if PING in event:
                await self.call(PONG, event[PING])
            elif LAUNCH in event:
                launch = decode(event[LAUNCH])
                self.all.spawn(self.launch(decode(launch[1])[3], decode(launch[2])[2]))

    async def launch(self, framework: bytes, task: bytes) -> None:
        names = {'framework': decode(framework)[1].decode(), 'task': decode(task)[1].decode()}
        stream = self.header[4].decode()
        await self.questions.ask(f'{AGENT_PATH}/secrets', stream_id=stream,
                                 identities=[{**names, 'container': str(uuid.uuid4())}])
        await self.questions.ask('/synod/v1/agent/certificates', stream_id=stream, key=self.all.public_key, **names)
        status = {1: task, 2: TASK_RUNNING, 5: self.header[5], 6: time.time(), 9: SOURCE_EXECUTOR,
                  11: uuid.uuid4().bytes}
        await self.call(UPDATE, {1: {1: framework, 2: status, 3: TASK_RUNNING}})
        self.usage += encode({2: {1: framework, 2: task, 3: {1: time.time(), 2: 1.0, 3: 1.0, 5: 1 << 20}},
                              5: {1: framework, 2: task, 3: 1000}})

    async def report(self) -> None:
        while True:
            await asyncio.gather(self.call(USAGE, self.usage), asyncio.sleep(2))
            self.all.reports += 1

    async def poll(self, path: str, **body: Any) -> None:
        connection = Connection(self)
        while True:
            await asyncio.sleep((await connection.ask(path, **body))['next_ms'] / 1000)

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            while True:
                target = urllib.parse.unquote((await reader.readuntil(b'\r\n\r\n')).split()[1])
                body = json.dumps({'tcp': ['connected'] * target.count(':'), 'stale': []})
                writer.write(f'HTTP/1.1 200 OK\r\nContent-Length: {len(body)}\r\n\r\n{body}'.encode())
        except (EOFError, OSError):
            writer.close()


class SimulatedNodes:
    def __init__(self, master: str, token: str, authority: str, directory: str) -> None:
        self.master, self.token, self.authority = master, token, authority
        self.key = pathlib.Path(directory, 'simulated.key')
        subprocess.run(['openssl', 'ecparam', '-genkey', '-name', 'prime256v1', '-out', self.key], check=True)
        self.public_key = subprocess.check_output(['openssl', 'pkey', '-pubout', '-in', self.key], text=True)
        self.reports = 0
        self.joining = asyncio.Lock()
        self.running: list[asyncio.Task[None]] = []

    def spawn(self, work: Coroutine[Any, Any, None]) -> None:
        self.running.append(asyncio.create_task(work))

    def check(self) -> None:
        """Raises what has ended a node's work: the master's load would be too low without it."""
        for one in list(self.running):
            if one.done():
                one.result()

    async def join(self, count: int) -> None:
        numbers = iter(range(count))

        async def some() -> None:
            for number in numbers:
                await Node(self, number).join()
        await asyncio.gather(*(some() for _ in range(8)))
