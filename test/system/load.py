#!/usr/bin/env python3
"""What many apps cost, and whom they keep waiting: a real coordinator, master and two schedulers of apps, and agents
that only speak (`master_bench --agents`). All share this machine.

    load.py --synod build/synod --driver build/bench/master_bench [--measure [--apps N] [--agents N] [--pages N]]

Steps: how long one thing keeps all others of a server waiting, in processor time of its thread, which other work on the
machine does not change. Without --measure it is a test: a few apps, to see that all works.
"""
import argparse
import concurrent.futures
import http.client
import json
import multiprocessing
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import zlib

from cluster import Failed, wait_for
from ports import free_base_port
from servers import Server

CLIENTS = 8
BATCH = 50


class Client:
    """One connection after the other to a server, which may be another one by and by."""

    def __init__(self, port):
        self.port, self.connection = port, None

    def ask(self, method, path, body=None, patience=60, **headers):
        """Status and body; None if it broke off."""
        try:
            if self.connection is None:
                self.connection = http.client.HTTPConnection('127.0.0.1', self.port, timeout=patience)
            text = None if body is None else json.dumps(body)
            self.connection.request(method, path, text, {'Content-Type': 'application/json', **headers})
            answer = self.connection.getresponse()
            return answer.status, answer.read()
        except (OSError, http.client.HTTPException):
            self.connection = None
            return None


class Waits(threading.Thread):
    """Asks for next to nothing all the time: how long others wait."""

    def __init__(self, port):
        super().__init__(daemon=True)
        self.client, self.ended, self.longest, self.failed = Client(port), False, 0.0, 0
        self.asks = threading.Event()
        self.asks.set()
        self.start()

    def run(self):
        while self.asks.wait() and not self.ended:
            began = time.monotonic()
            answer = self.client.ask('GET', '/health', patience=10)
            self.failed += answer is None or answer[0] != 200
            self.longest = max(self.longest, time.monotonic() - began)
            time.sleep(0.005)

    def take(self):
        longest, self.longest = self.longest, 0.0
        return longest * 1000


def follow(number, port, word, told):
    """A page: reads the stream of changes, says when all is there, and when a word comes. On a process of its own."""
    connection = http.client.HTTPConnection('127.0.0.1', port, timeout=60)
    began = time.monotonic()
    connection.request('GET', '/synod/v1/changes', headers={
        'X-Synod-Console': '1', 'Accept': 'text/event-stream', 'Accept-Encoding': 'gzip'})
    answer = connection.getresponse()
    unpacker = zlib.decompressobj(31) if answer.getheader('Content-Encoding') == 'gzip' else None
    size, text, whole = 0, b'', False
    while True:
        piece = answer.read1(1 << 20)
        if not piece:
            told.put((number, 'ended', 0, 0))
            return
        size += len(piece)
        text += unpacker.decompress(piece) if unpacker else piece
        *events, text = text.split(b'\n\n')
        for event in events:
            if not whole and b'"more":true' not in event[:200] and b'data:' in event:
                whole = True
                told.put((number, 'whole', time.monotonic() - began, size))
            elif whole and word.encode() in event:
                told.put((number, 'word', time.monotonic(), size))


class Parts:
    """All processes, in a folder of their own, ended by pid."""

    def __init__(self, options):
        self.options, self.children = options, []
        self.directory = tempfile.mkdtemp(prefix='synod_load_')
        base = free_base_port()
        self.coordinator = Server(options.synod, self.directory, base, 1, 1, tick_ms=100, snapshots=50000)
        self.zk = f'zk://load:of-a-test@{self.coordinator.client}/mesos'  # rights want a registry with a key
        self.proof = {}  # headers, once rights are on
        self.master_port, self.ports = base + 31, [base + 32, base + 33]

    def __enter__(self):
        try:
            self.coordinator.start()
            wait_for('the coordinator', self.serves)
            self.master = self.child('master', f'--port={self.master_port}')
            wait_for('a master', self.leads)
            self.agents = subprocess.Popen([self.options.driver, f'--agents={self.options.agents}',
                                            f'--port={self.master_port}'], stdout=subprocess.PIPE, text=True)
            self.children.append(self.agents)
            if self.agents.stdout.readline().strip() != 'registered':
                raise Failed('the agents did not register')
            self.api = Client(self.ports[0])
            self.schedulers = [self.child('services', f'--port={self.ports[0]}')]
            wait_for('a scheduler of apps', lambda: (self.api.ask('GET', '/v2/apps') or [0])[0] == 200)
            self.schedulers.append(self.child('services', f'--port={self.ports[1]}'))
        except BaseException:
            self.__exit__(None, None, None)
            raise
        return self

    def __exit__(self, kind, value, trace):
        for child in reversed(self.children):
            child.send_signal(signal.SIGTERM)
        for child in self.children:
            try:
                child.wait(timeout=20)
            except subprocess.TimeoutExpired:
                child.kill()
        self.coordinator.kill()
        if not self.options.keep:
            shutil.rmtree(self.directory, ignore_errors=True)

    def serves(self):
        try:
            return self.coordinator.serves()
        except OSError:
            return False

    def child(self, role, *flags):
        log = open(os.path.join(self.directory, f'{role}{len(self.children)}.log'), 'w', encoding='utf-8')
        child = subprocess.Popen([self.options.synod, role, f'--zk={self.zk}', *flags], stderr=log)
        self.children.append(child)
        return child

    def metrics(self, port, path, seconds):
        answer = Client(port).ask('GET', f'{path}?seconds={seconds}', **self.proof)
        return answer[1].decode() if answer and answer[0] == 200 else ''

    def leads(self):
        answer = Client(self.master_port).ask('GET', '/metrics/snapshot')
        # Until it has met its cluster a master says in words that it does not know who may ask.
        return answer is not None and answer[0] == 200 and json.loads(answer[1]).get('master/elected') == 1

    def running(self):
        answer = self.api.ask('GET', '/metrics')
        if answer is None or answer[0] != 200:
            return 0
        return json.loads(answer[1])['gauges']['marathon.instances.running.gauge']['value']


def cpu_seconds(process):
    with open(f'/proc/{process.pid}/stat', encoding='utf-8') as f:
        fields = f.read().rsplit(')', 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf('SC_CLK_TCK')


class Table:
    """Rows of figures, with what each phase cost others."""

    def __init__(self, parts):
        self.parts = parts
        self.waits = {'master': Waits(parts.master_port), 'scheduler': Waits(parts.ports[0])}
        self.rows, self.began = [], time.monotonic()

    def begin(self):
        for waits in self.waits.values():
            waits.take()
        self.began = time.monotonic()

    def add(self, what, figure):
        seconds = max(1, min(120, int(time.monotonic() - self.began)))
        row = [what, figure]
        for name, port, path in (('master', self.parts.master_port, '/metrics'),
                                 ('scheduler', self.parts.leading_port, '/metrics/prometheus')):
            found = re.search(r'^synod_busiest_step_seconds\{what="(.*)"\} (\S+)$',
                              self.parts.metrics(port, path, seconds), re.M)
            row.append(f'{float(found[2]) * 1000:.1f} ({found[1]})' if found else '-')
            row.append(f'{self.waits[name].take():.0f}')
        self.rows.append(row)
        print('| ' + ' | '.join(row) + ' |', flush=True)
        self.begin()


def app(number, instances):
    return {'id': f'/load/app-{number:05}', 'cmd': 'sleep 1000', 'cpus': 0.1, 'mem': 16, 'instances': instances,
            'labels': {'team': f't{number % 20}'}}


def in_batches(parts, apps, done):
    """All of them by a few clients at once, each with one more instance; until `done()`."""
    local = threading.local()

    def put(batch):
        if not hasattr(local, 'client'):
            local.client = Client(parts.leading_port)
        answer = local.client.ask('PUT', '/v2/apps?force=true', batch, patience=300)
        if answer is None or answer[0] // 100 != 2:
            raise Failed(f'a change was answered {answer}')

    servers = {'scheduler': parts.schedulers[0], 'master': parts.master}
    before = {name: cpu_seconds(server) for name, server in servers.items()}
    began = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        for answered in [pool.submit(put, apps[i:i + BATCH]) for i in range(0, len(apps), BATCH)]:
            answered.result()
    wait_for('all instances', done, timeout=600, interval=0.1)
    took = time.monotonic() - began
    costs = ', '.join(f'{name} {(cpu_seconds(server) - before[name]) / len(apps) * 1e6:.0f} us'
                      for name, server in servers.items())
    return f'{len(apps) / took:.0f} starts/s; processor time each: {costs}'


def measure(parts, options):
    parts.leading_port = parts.ports[0]
    table = Table(parts)
    print(f'{options.apps} apps, {options.agents} agents, {options.pages} pages; load {os.getloadavg()[0]:.1f}\n')
    print('| | | master: longest step, ms | others waited, ms | scheduler: longest step, ms | others waited, ms |')
    print('| --- | --- | --- | --- | --- | --- |')
    apps = options.apps
    table.add(f'{apps} apps begin',
              in_batches(parts, [app(n, 1) for n in range(apps)], lambda: parts.running() >= apps))
    table.add('each has a second instance',
              in_batches(parts, [app(n, 2) for n in range(apps)], lambda: parts.running() >= 2 * apps))
    pages(parts, options, table)
    lists(parts, table)
    names_of_agents(parts, options)
    losses(parts, table)
    idle(parts, options, table)
    successor(parts, table)
    lists_with_rights(parts, options, table)


def heard_by_all(told, count):
    """The first word of each page."""
    heard = {}
    while len(heard) < count:
        number, what, at, size = told.get(timeout=120)
        if what == 'ended':
            raise Failed('the stream of a page has ended')
        heard.setdefault(number, (at, size))
    return heard.values()


def pages(parts, options, table):
    name, told = app(options.apps // 2, 2)['id'][1:], multiprocessing.Queue()
    readers = [multiprocessing.Process(target=follow, args=(number, parts.master_port, f'"{name}"', told), daemon=True)
               for number in range(options.pages)]
    try:
        table.begin()
        for reader in readers:
            reader.start()
        whole = sorted(heard_by_all(told, len(readers)))
        table.add(f'{options.pages} pages have opened',
                  f'{whole[-1][0]:.1f} s, {whole[-1][1] / 1000:.0f} kB each')
        took, seen = [], []
        for instances in (3, 2, 3, 2, 3):
            began = time.monotonic()
            answer = parts.api.ask('PUT', f'/v2/apps/{name}?force=true', {'instances': instances})
            if answer is None or answer[0] != 200:
                raise Failed(f'a change was answered {answer}')
            took.append(time.monotonic() - began)
            seen.append(max(heard_by_all(told, len(readers)))[0] - began)
            time.sleep(1.5)
            while not told.empty():
                told.get()
        table.add('a change, with them open',
                  f'{sorted(took)[2] * 1000:.0f} ms; all pages show it after {sorted(seen)[2] * 1000:.0f} ms')
    finally:
        for reader in readers:
            reader.kill()


def lists(parts, table):
    for what, port, path in (('GET /v2/apps', parts.leading_port, '/v2/apps'),
                             ('GET /state', parts.master_port, '/state')):
        began = time.monotonic()
        answer = Client(port).ask('GET', path)
        if answer is None or answer[0] != 200:
            raise Failed(f'{path} was answered {answer and answer[0]}')
        table.add(what, f'{(time.monotonic() - began) * 1000:.0f} ms, {len(answer[1]) / 1e6:.1f} MB')


def names_of_agents(parts, options):
    """What the scheduler reads of all agents in one step is a small part of their summary."""
    master = Client(parts.master_port)
    whole, names = (master.ask('GET', f'/state-summary{query}')[1] for query in ('', '?agents=names'))
    if len({agent['id'] for agent in json.loads(names)['slaves'] if agent['pid']}) != options.agents or \
            len(names) * 3 > len(whole):
        raise Failed(f'the names of agents take {len(names)} bytes of {len(whole)}: {names[:300]}')


def losses(parts, table):
    """What `synod plan --lose` and `synod doctor` ask for."""
    def timed(target):
        began = time.monotonic()
        answer = parts.api.ask('GET', f'/synod/v1/plan/loss{target}')
        if answer is None or answer[0] != 200:
            raise Failed(f'the forecast of a loss was answered {answer}')
        return json.loads(answer[1]), f'{(time.monotonic() - began) * 1000:.0f} ms'

    agent = json.loads(parts.api.ask('GET', f'/v2/apps{app(0, 2)["id"]}')[1])['app']['tasks'][0]['slaveId']
    table.begin()
    loss, took = timed(f'?of={agent}')
    instances = sum(len(one['instances']) for one in loss['apps'])
    if loss['agents'] != 1 or instances == 0:
        raise Failed(f'the loss of one agent takes {loss["agents"]} agents and {instances} instances')
    table.add('plan --lose of one node', f'{took}, {instances} instances')
    table.add('the loss of each node, as doctor asks', timed('')[1])


def idle(parts, options, table):
    """Processor time while nobody asks. An app that cannot be spread keeps the rebalancer interested."""
    def watch(what):
        servers = {'scheduler': parts.schedulers[0], 'master': parts.master}
        for waits in table.waits.values():
            waits.asks.clear()
        time.sleep(settling)
        table.begin()
        before = {name: cpu_seconds(server) for name, server in servers.items()}
        time.sleep(seconds)
        table.add(what, 'processor time a second: ' + ', '.join(
            f'{name} {(cpu_seconds(server) - before[name]) / seconds * 1000:.1f} ms'
            for name, server in servers.items()))
        for waits in table.waits.values():
            waits.asks.set()
        parts.api = Client(parts.leading_port)  # the server may have closed an idle connection

    settling, seconds = (5, 100) if options.measure else (0, 1)
    watch('nothing changes')
    crowded = {**app(options.apps, 2), 'constraints': [['@agent', 'CLUSTER']]}
    running = parts.running()
    in_batches(parts, [crowded], lambda: parts.running() >= running + 2)
    settling = 150 if options.measure else 0  # until the rebalancer has seen that all nodes are steady
    watch('nothing changes, and an app is on one node')
    parts.api.ask('DELETE', f'/v2/apps{crowded["id"]}?force=true')
    wait_for('its end', lambda: parts.running() <= running)


def successor(parts, table):
    """The leading scheduler is killed: when does the other one answer for apps?"""
    name = app(0, 2)['id']
    parts.schedulers[0].kill()
    parts.leading_port = parts.ports[1]
    began = time.monotonic()

    def answers():
        answer = Client(parts.ports[1]).ask('GET', f'/v2/apps{name}', patience=30)
        return answer is not None and answer[0] == 200

    wait_for('a successor', answers, timeout=120, interval=0.01)
    table.add('the scheduler is killed', f'its successor answers after {(time.monotonic() - began) * 1000:.0f} ms')


def lists_with_rights(parts, options, table):
    """The same list for who owns everything, for who may read the folder of all apps, and for who may read one."""
    def token_of(path, body):
        answer = Client(parts.master_port).ask('POST', f'/synod/v1/{path}', body, **parts.proof)
        if answer is None or answer[0] != 200:
            raise Failed(f'{path} was answered {answer}')
        return {'Authorization': f'Bearer {json.loads(answer[1])["token"]}'}

    parts.proof = token_of('rights/state', {'state': 'on', 'admin': 'olga'})
    scheduler = Client(parts.leading_port)
    wait_for('rights to be on', lambda: scheduler.ask('GET', '/v2/apps/none')[0] == 401)
    for place, count in (('/', options.apps), ('/load', options.apps), (app(0, 2)['id'], 1)):
        proof = token_of('tokens', {'name': 'olga', 'only': {'who': 'olga', 'right': 'read', 'place': place}})
        wait_for('the token', lambda proof=proof: scheduler.ask('GET', '/v2/apps', **proof)[0] == 200)
        table.begin()
        before, times = cpu_seconds(parts.schedulers[1]), 20
        for _ in range(times):
            text = scheduler.ask('GET', '/v2/apps', **proof)[1]
        cost = (cpu_seconds(parts.schedulers[1]) - before) / times
        table.add(f'GET /v2/apps by who may read {place}', f'{cost * 1000:.0f} ms of processor time')
        if len(json.loads(text)['apps']) != count:
            raise Failed(f'who may read {place} is not told of {count} apps')


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--synod', required=True)
    parser.add_argument('--driver', required=True)
    parser.add_argument('--apps', type=int, default=10_000)
    parser.add_argument('--agents', type=int, default=1_000)
    parser.add_argument('--pages', type=int, default=20)
    parser.add_argument('--measure', action='store_true', help='with many apps')
    parser.add_argument('--keep', action='store_true', help='the folder of logs')
    options = parser.parse_args()
    options.synod, options.driver = os.path.abspath(options.synod), os.path.abspath(options.driver)
    if not options.measure:
        options.apps, options.agents, options.pages = 60, 20, 3
    with Parts(options) as parts:
        measure(parts, options)
        if options.keep:
            print(f'\n{parts.directory}')
    return 0


if __name__ == '__main__':
    sys.exit(main())
