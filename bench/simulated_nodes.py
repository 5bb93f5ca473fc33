"""Workers without processes, which ask of the control plane what real ones do, each over TLS from its own address.

They join by a token, hold three sessions at the coordinators, register with the leading master, answer its pings,
dial the targets of its probes, report usage, poll for their role and certificate, fetch an identity and a certificate
for each task, and receive the whole service table. They have no container overlay.
"""
import asyncio
import asyncio.sslproto
import collections
import contextlib
import errno
import gc
import json
import pathlib
import random
import select
import socket
import ssl
import subprocess
import time
import urllib.parse
import uuid
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any

from simulated_links import BROKEN, Address, Connection, decode, encode, fields_of, watch_election

NETWORK = '10.9.0.0/16'
ZONES = 3
STARTS_AT_ONCE = 100  # all nodes share one thread, and their pongs must not wait behind 10,000 starts
AGENT_PATH, PROTOBUF = '/synod/v1/agent', 'application/x-protobuf'
# The numbers of types and fields are those of src/orchestration/mesos/internal.proto.
SUBSCRIBE, UPDATE, PONG, USAGE = 1, 2, 3, 5
REGISTERED, LAUNCH, KILL, ACKNOWLEDGE, PING = 10, 12, 13, 14, 17
TASK_RUNNING, TASK_KILLED, SOURCE_EXECUTOR, TEXT = 1, 4, 2, 3
VERSIONS = encode({1: 4, 2: 1, 3: 'synod 0.9.0', 4: ['0.9.0', '0.8.0']})
MACHINE = encode({1: {1: 4, 2: 100, 3: 8 << 30, 4: 4 << 30, 5: 100 << 30, 6: 90 << 30, 7: 100}})


def network_of(zone: int) -> str:
    return f'10.9.{zone * 64}.0/18'


class Node:
    def __init__(self, nodes: 'SimulatedNodes', number: int) -> None:
        index, self.zone = divmod(number, ZONES)
        self.all, self.host = nodes, f'10.9.{self.zone * 64 + index // 250}.{index % 250 + 1}'
        self.tls: ssl.SSLContext = ssl.create_default_context(cafile=nodes.authority)
        self.events, self.calls, self.questions, self.table = (Connection(self.host, self.tls) for _ in range(4))
        self.master: Address = (nodes.first_master, 5050)
        self.schedulers: list[Address] = []
        self.registered = asyncio.Event()
        self.header: dict[int, Any] = {}
        resources = [{1: name, 2: 0, 3: {1: amount}} for name, amount in (('cpus', 4.0), ('mem', 8e3), ('disk', 9e4))]
        self.info = {1: self.host, 3: resources, 8: 5051, 10: {1: {1: {1: 'here'}, 2: {1: f'zone{self.zone}'}}}}
        self.frameworks: dict[bytes, bytes] = {}
        self.tasks: dict[bytes, dict[int, Any]] = {}
        self.unacknowledged: dict[bytes, dict[int, Any]] = {}
        self.usage: dict[bytes, bytes] = {}
        self.running: set[asyncio.Task[None]] = set()

    def spawn(self, work: Coroutine[Any, Any, None]) -> None:
        def ended(task: asyncio.Task[None]) -> None:
            self.running.remove(task)
            if not task.cancelled() and (error := task.exception()):
                self.all.crash = error
        self.running.add(task := asyncio.create_task(work))
        task.add_done_callback(ended)

    async def retry(self, work: Callable[[], Awaitable[None]]) -> None:
        """Until it returns."""
        while True:
            try:
                return await work()
            except BROKEN as error:
                self.all.errors[f'{type(error).__name__} {error}'[:100]] += 1
                await asyncio.sleep(random.uniform(0.5, 2))

    async def join(self) -> None:
        with contextlib.closing(Connection(self.host, self.tls)) as first:
            self.joined = await first.ask(self.master, '/synod/v1/nodes/join', token=self.all.token, host=self.host,
                                          public_key=self.all.public_key)

    async def ask_for_subnet(self) -> None:
        role = await self.questions.ask(self.master, '/synod/v1/nodes/self', host=self.host)
        if role['subnet']:
            self.info[5] = {1: 'container_subnet', 2: TEXT, 5: {1: role['subnet']}}

    async def boot(self) -> None:
        file = self.all.key.with_name(f'{self.host}.pem')
        file.write_text(self.joined['certificates'])
        serving = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=self.all.authority)
        serving.verify_mode = ssl.CERT_REQUIRED
        for context in self.tls, serving:
            context.load_cert_chain(file, self.all.key)
        await self.retry(self.ask_for_subnet)
        self.server = await asyncio.start_server(self.serve, self.host, 5051, ssl=serving)
        # The agent, the renewal of its certificate and its data plane have one each.
        self.watch('/mesos', self.elected)
        self.watch('/mesos', self.elected)
        self.watch('/mesos.services.election', self.found)
        self.spawn(self.retry(self.follow))
        await self.registered.wait()
        self.spawn(self.retry(self.report))
        self.spawn(self.retry(self.follow_table))
        self.poll('/synod/v1/nodes/self', host=self.host, report={}, upgrade={}, duties={})
        self.poll('/synod/v1/tls/node', address=f'{self.host}:5051', **self.joined)

    def power_off(self) -> None:
        self.server.close()
        for task in self.running:
            task.cancel()

    def watch(self, path: str, changed: Callable[[list[Address]], None]) -> None:
        self.spawn(self.retry(lambda: watch_election(self.host, self.tls, self.all.coordinators, path, changed)))

    def elected(self, masters: list[Address]) -> None:
        if masters and masters[0] != self.master:
            self.master = masters[0]
            for connection in self.events, self.calls, self.questions:
                connection.close()

    def found(self, schedulers: list[Address]) -> None:
        self.schedulers = schedulers

    async def call(self, kind: int, body: Any) -> None:
        await self.registered.wait()
        message = encode({**self.header, 2: kind, kind + 9: body})
        await self.calls.request(self.master, f'POST {AGENT_PATH}', message, PROTOBUF)

    async def follow(self) -> None:
        subscribe = {1: self.info, 2: self.host, 4: list(self.tasks.values()), 6: list(self.frameworks.values()),
                     7: list(self.unacknowledged.values()), 20: 1}
        message = encode({1: VERSIONS, 2: SUBSCRIBE, 10: subscribe})
        try:
            await self.events.request(self.master, f'POST {AGENT_PATH}', message, PROTOBUF)
            while True:
                self.obey(await self.events.event())
        finally:
            self.registered.clear()
            self.events.close()

    def obey(self, event: dict[int, Any]) -> None:
        if REGISTERED in event:
            registered = decode(event[REGISTERED])
            self.info[6] = registered[1]
            self.header = {1: VERSIONS, 3: event[2], 4: registered[2], 5: registered[1]}
            self.registered.set()
            for update in self.unacknowledged.values():
                self.tell(UPDATE, {1: update})
        elif PING in event:
            self.tell(PONG, event[PING])
        elif LAUNCH in event:
            self.launch(decode(event[LAUNCH]))
        elif ACKNOWLEDGE in event:
            self.unacknowledged.pop(decode(event[ACKNOWLEDGE])[3], None)
        elif KILL in event and (task := self.tasks.pop(decode(event[KILL])[2], None)):
            self.usage.pop(task[2], None)
            self.update(task, TASK_KILLED)

    def tell(self, kind: int, body: Any) -> None:
        self.spawn(self.retry(lambda: self.call(kind, body)))

    def update(self, task: dict[int, Any], state: int) -> None:
        identifier = uuid.uuid4().bytes
        status = {1: task[2], 2: state, 5: task[5], 6: time.time(), 9: SOURCE_EXECUTOR, 11: identifier}
        task[6] = state
        self.unacknowledged[identifier] = {1: task[3], 2: status, 3: state}
        self.tell(UPDATE, {1: self.unacknowledged[identifier]})

    def launch(self, order: dict[int, Any]) -> None:
        framework, given = decode(order[1])[3], decode(order[2])
        resources = [value for number, value in fields_of(order[2]) if number == 4]
        task = {1: given[1], 2: given[2], 3: framework, 5: given[3], 6: TASK_RUNNING, 7: resources}
        task |= {number + 1: given[number] for number in (10, 11) if number in given}  # labels and discovery
        self.frameworks[framework], self.tasks[given[2]] = order[1], task
        names = {'framework': decode(framework)[1].decode(), 'task': decode(given[2])[1].decode()}

        async def start() -> None:
            stream = self.header[4].decode()
            async with self.all.starts:
                await self.questions.ask(self.master, f'{AGENT_PATH}/secrets', stream_id=stream,
                                         identities=[{**names, 'container': str(uuid.uuid4())}])
                await self.questions.ask(self.master, f'{AGENT_PATH}/certificates', stream_id=stream,
                                         key=self.all.public_key, **names)
            self.update(task, TASK_RUNNING)
            statistics = {1: time.time(), 2: 1.0, 3: 1.0, 5: 1 << 20}
            self.usage[given[2]] = encode({2: {1: framework, 2: given[2], 3: statistics},
                                           5: {1: framework, 2: given[2], 3: 1000}})
        self.spawn(self.retry(start))

    async def report(self) -> None:
        while True:
            due = time.monotonic() + 2
            await self.call(USAGE, MACHINE + b''.join(self.usage.values()))
            self.all.reports += 1
            await asyncio.sleep(due - time.monotonic())

    def poll(self, path: str, **body: Any) -> None:
        connection = Connection(self.host, self.tls)

        async def ask() -> None:
            while True:
                await asyncio.sleep((await connection.ask(self.master, path, **body))['next_ms'] / 1000)
        self.spawn(self.retry(ask))

    async def follow_table(self) -> None:
        while not self.schedulers:
            await asyncio.sleep(0.5)
        with contextlib.closing(self.table):
            await self.table.request(random.choice(self.schedulers), 'GET /synod/v1/table?others=true', b'',
                                     'text/event-stream')
            await self.table.skip(self.all.count_table)

    async def probe(self, targets: list[str]) -> list[str]:
        """All at once, and without a task for each: these are a fifth of the simulation's work."""
        with contextlib.ExitStack() as stack:
            dials, poll = [stack.enter_context(socket.socket()) for _ in targets], select.poll()
            for dial, (host, _, port) in zip(dials, (target.partition(':') for target in targets)):
                dial.setblocking(False)
                dial.bind((self.host, 0))
                dial.connect_ex((host, int(port)))
                poll.register(dial, select.POLLOUT)
            deadline = time.monotonic() + 2
            while len(ended := dict(poll.poll(0))) < len(dials) and time.monotonic() < deadline:
                await asyncio.sleep(0.2)
            errors = [dial.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) if dial.fileno() in ended else -1
                      for dial in dials]
        return [{0: 'connected', errno.ECONNREFUSED: 'refused'}.get(error, 'lost') for error in errors]

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(*BROKEN), contextlib.closing(writer):
            while True:
                query = urllib.parse.unquote((await reader.readuntil(b'\r\n\r\n')).split()[1]).partition('tcp=')[2]
                body = json.dumps({'tcp': await self.probe(query.split(',') if query else []), 'stale': []})
                writer.write(f'HTTP/1.1 200 OK\r\nContent-Length: {len(body)}\r\n\r\n{body}'.encode())


class SimulatedNodes:
    def __init__(self, master: str, coordinators: list[str], token: str, authority: str, directory: str) -> None:
        self.first_master, self.coordinators, self.token, self.authority = master, coordinators, token, authority
        self.key = pathlib.Path(directory, 'simulated.key')
        subprocess.run(['openssl', 'ecparam', '-genkey', '-name', 'prime256v1', '-out', self.key], check=True)
        self.public_key = subprocess.check_output(['openssl', 'pkey', '-pubout', '-in', self.key], text=True)
        self.nodes: list[Node] = []
        self.reports = self.table_bytes = 0
        self.errors: collections.Counter[str] = collections.Counter()  # each was followed by another try
        self.crash: BaseException | None = None
        self.starts = asyncio.Semaphore(STARTS_AT_ONCE)

    def count_table(self, size: int) -> None:
        self.table_bytes += size

    def check(self) -> None:
        """Raises what has ended a node's work: the master's load would be too low without it."""
        if self.crash:
            raise self.crash

    async def join(self, count: int) -> None:
        gc.set_threshold(100_000)  # its passes would take a third of the simulation's time
        # By default each connection has a buffer of 256 KiB, and each read allocates another.
        asyncio.sslproto.SSLProtocol.max_size = 16 << 10
        self.nodes = [Node(self, number) for number in range(count)]
        for node in self.nodes:  # of joins at once, all but one would have to try again
            await node.join()
        waiting = iter(self.nodes)

        async def boot_some() -> None:
            for node in waiting:
                await node.boot()
        await asyncio.gather(*(boot_some() for _ in range(8)))

    async def tasks(self) -> dict[bytes, int]:
        """The zone of each task that runs."""
        return {task: node.zone for node in self.nodes for task in node.usage}

    async def are_registered(self) -> bool:
        return all(node.registered.is_set() for node in self.nodes)

    async def power_off(self, zone: int) -> None:
        for node in self.nodes:
            if node.zone == zone:
                node.power_off()
        self.nodes = [node for node in self.nodes if node.zone != zone]
