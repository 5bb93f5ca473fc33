#!/usr/bin/env python3
"""Clients that ask for too much, beside one that asks for little; load beyond what is done, and after it; a state at its limit.

    overload.py --synod build/synod              the test, with bounds for machines that are busy
    overload.py --synod build/synod --measure    `./dev bench overload`: figures
"""
import argparse
import logging
import os
import statistics
import sys
import tempfile
import time

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from clients import connect  # noqa: E402
from cluster import free_base_port, wait_for  # noqa: E402
from greedy import CREATE, NODE_EXISTS, SET, WAIT_SECONDS, Greedy, Raw, create_body, set_body  # noqa: E402
from servers import Server, demand, play, wait_until_served  # noqa: E402

from kazoo.client import KazooState  # noqa: E402
from kazoo.exceptions import SystemZookeeperError  # noqa: E402

# The longest name that a path of the tests has: events about it are a kilobyte.
WATCHED = '/' + 'x' * 1000
STATE_LIMIT = 4 << 20
NODE = 10_000
# An ordinary client's single write, whatever others do. Some batches take a second on a machine that is busy.
WRITE_SECONDS_MAX = 8.0
AS_BEFORE_SECONDS_MAX = 30.0
# Of a second whose writes count as slow as before: beside it the machine does other things, too.
AS_BEFORE_RATIO, AS_BEFORE_MS = 2.0, 20.0
# 128 MiB of requests, 256 MiB of answers, a leader's queue, and what a server needs anyway.
RESIDENT_MIB_MAX = 800


class Ordinary:
    """One small write after the other."""

    def __init__(self, server, path):
        self.client, self.path = Raw(server.client), path
        demand(self.client.call(CREATE, create_body(path)) in (0, NODE_EXISTS), 'an ordinary client can create nothing')

    def write(self):
        begin = time.monotonic()
        code = self.client.call(SET, set_body(self.path, bytes(20)))
        demand(code == 0, f'a small write was answered {code}')
        return 1000 * (time.monotonic() - begin)

    def latencies(self, seconds):
        """In milliseconds, sorted; a hundred writes a second at most."""
        took, end = [], time.monotonic() + seconds
        while time.monotonic() < end:
            took.append(self.write())
            time.sleep(0.01)
        return sorted(took)


def p99(took):
    return took[min(len(took) - 1, len(took) * 99 // 100)]


def show(what, took):
    print(f' {what:42} {len(took):5} writes: p50 {statistics.median(took):7.1f} ms, p99 {p99(took):7.1f}, '
          f'worst {took[-1]:7.1f}', flush=True)


def as_before(ordinary, before):
    """Seconds until a second's writes take as long as before."""
    begin = time.monotonic()
    while True:
        now = ordinary.latencies(1)
        if statistics.median(now) <= AS_BEFORE_RATIO * statistics.median(before) + AS_BEFORE_MS:
            return time.monotonic() - begin - 1, now
        demand(time.monotonic() - begin < AS_BEFORE_SECONDS_MAX, f'a median of {statistics.median(now):.0f} ms after '
               f'{AS_BEFORE_SECONDS_MAX:.0f} s, {statistics.median(before):.0f} before')


class Sleepers:
    """Ordinary clients (kazoo) that only keep their sessions, one at each server."""

    def __init__(self, servers):
        self.clients, self.lost = [], []
        for server in servers:
            client = connect([server], timeout=8.0)
            client.add_listener(self.listen)
            self.clients.append((client, client.client_id[0], client.create('/sleeper-', ephemeral=True, sequence=True)))

    def listen(self, state):
        if state != KazooState.CONNECTED:
            self.lost.append(state)

    def check(self):
        demand(not self.lost, f'clients that only keep their sessions were told {self.lost}')
        for client, session, path in self.clients:
            stat = client.exists(path)
            demand(stat is not None and stat.ephemeralOwner == session, f'{path} is gone')

    def close(self):
        clients, self.clients = self.clients, []
        for client, _, _ in clients:
            client.remove_listener(self.listen)
            client.stop()
            client.close()


class Scene:
    def __init__(self, synod, more=''):
        self.directory = tempfile.mkdtemp(prefix='synod_overload_')
        base = free_base_port()
        self.servers = [Server(synod, self.directory, base, n, 3, snapshots=100_000, more=more) for n in (1, 2, 3)]
        self.crowd, self.sleepers = [], None

    def run(self):
        for server in self.servers:
            server.start()
        wait_until_served(self.servers)
        self.leader = next(s for s in self.servers if s.leads())
        self.follower, self.third = (s for s in self.servers if s is not self.leader)
        self.sleepers = Sleepers(self.servers)
        try:
            self.happens()
            self.sleepers.check()
        finally:
            self.sleepers.close()
            for one in self.crowd:
                one.kill()
        for server in self.servers:
            demand(server.process.poll() is None, f'server {server.number} ended')

    def add(self, *those, rate=None):
        for kind, server, path in those:
            self.crowd.append(Greedy(kind, server, path, rate))
        return self.crowd[-len(those):]

    def end(self, those, ordinary):
        """How many requests of theirs were answered. The ordinary client goes on until all are: its session lives by that."""
        for one in those:
            one.ask_to_end()

        def have_ended():
            ordinary.write()
            return all(one.process.poll() is not None for one in those)
        wait_for('all that was asked for is answered', have_ended, timeout=WAIT_SECONDS)
        for one in those:
            told = one.finish()
            demand(told['failed'] == 0, f'{one.kind}: {told}')
        return sum(one.told['answered'] for one in those)

    def resident_mib(self):
        """The most that any of the servers has had."""
        def peak(server):
            with open(f'/proc/{server.process.pid}/status') as f:
                return next(int(line.split()[1]) / 1024 for line in f if line.startswith('VmHWM:'))
        return max(peak(s) for s in self.servers)

    def log_of(self, server):
        with open(server.log, errors='replace') as f:
            return f.read()


class Fairness(Scene):
    """All kinds at the ordinary client's own server and at the leader. Then they end, and it is as before."""

    def happens(self):
        ordinary = Ordinary(self.follower, '/ordinary')
        before = ordinary.latencies(2)
        show('alone', before)
        pouring = self.add(('outstanding', self.follower, WATCHED), ('outstanding', self.leader, '/o'),
                           ('multis', self.follower, '/m'), ('multis', self.leader, '/n'))
        unread = self.add(('silent', self.follower, '/silent'), ('deaf', self.follower, WATCHED))
        among = ordinary.latencies(5)
        for one in unread:
            self.wait_until_cut(one, ordinary)
        show('beside six that ask for too much', among)
        demand(among[-1] < 1000 * WRITE_SECONDS_MAX, f'a single write took {among[-1]:.0f} ms')
        began = time.monotonic()
        answered = self.end(pouring, ordinary)
        drained = time.monotonic() - began
        took, after = as_before(ordinary, before)
        show(f'after {drained:.1f} s of draining and {took:.1f} s', after)
        demand(drained + took < AS_BEFORE_SECONDS_MAX, f'as before only after {drained + took:.0f} s')
        print(f' {answered} requests of four were answered, two that did not read were cut; a server had '
              f'{self.resident_mib():.0f} MiB at most', flush=True)
        demand(self.resident_mib() < RESIDENT_MIB_MAX, 'too much memory')

    def wait_until_cut(self, one, ordinary):
        """The ordinary client goes on meanwhile."""
        def is_cut():
            demand(ordinary.write() < 1000 * WRITE_SECONDS_MAX, f'slow while a {one.kind} client is cut')
            return f'disconnecting {one.address} ' in self.log_of(self.follower)
        wait_for(f'the {one.kind} client is cut', is_cut, timeout=60)
        wait_for('its connection is gone', lambda: one.address not in self.connections(), timeout=60)

    def connections(self):
        """Those that the kernel has as the server's, whatever it counts itself."""
        port = int(self.follower.client.rsplit(':', 1)[1])
        with open('/proc/net/tcp') as f:
            rows = [line.split() for line in f.read().splitlines()[1:]]
        return {f'127.0.0.1:{int(row[2].split(":")[1], 16)}' for row in rows
                if int(row[1].split(':')[1], 16) == port and row[3] == '01'}


class AtTheLimit(Scene):
    """What makes the state larger is refused; everything else is served, and makes room."""

    def __init__(self, synod):
        super().__init__(synod, more=f'synod.stateLimit={STATE_LIMIT}\n')

    def happens(self):
        at = self.follower
        client, made = connect([at]), 0
        client.create('/keep', bytes(1000))
        try:
            while made < 2 * STATE_LIMIT // NODE:
                client.create(f'/n{made:05}', bytes(NODE))
                made += 1
        except SystemZookeeperError:
            pass
        demand(3 * STATE_LIMIT < 4 * made * NODE and made * NODE < STATE_LIMIT, f'{made} nodes of {NODE} bytes were made')
        self.wait_for_full(at, '1')
        self.check_refusals(client)
        self.check_what_is_served(client, made)
        # It is full after a restart, too; and deletes make room again.
        self.third.kill()
        self.third.start()
        wait_until_served([self.third])
        self.wait_for_full(self.third, '1')
        transaction = client.transaction()
        transaction.delete('/n00000')
        transaction.create('/moved', bytes(NODE // 2))
        demand(not any(isinstance(r, Exception) for r in transaction.commit()), 'a multi that shrinks failed')
        for i in range(1, made // 2):
            client.delete(f'/n{i:05}')
        self.wait_for_full(at, '0')
        client.create('/again', bytes(NODE))
        log = self.log_of(at)
        demand(log.count('enlarge it are rejected') == 1 and log.count('below its limit again') == 1,
               'the log does not tell each crossing once')
        client.stop()
        client.close()
        # The clients of the server that was killed have lost their connection.
        self.sleepers.lost.clear()
        print(f' state limit: {made} nodes of {NODE} bytes, then refused, then room again', flush=True)

    @staticmethod
    def wait_for_full(server, what):
        wait_for(f'zk_synod_state_full {what}', lambda: server.mntr().get('zk_synod_state_full') == what)

    @staticmethod
    def check_refusals(client):
        def refused(what, call):
            try:
                result = call()
            except SystemZookeeperError:
                return
            demand(any(isinstance(r, SystemZookeeperError) for r in result or []), f'at the limit {what} is not refused')

        refused('a create', lambda: client.create('/larger', bytes(NODE)))
        refused('a set that grows', lambda: client.set('/keep', bytes(200_000)))
        transaction = client.transaction()
        transaction.create('/larger', bytes(NODE))
        refused('a multi that grows', transaction.commit)

    def check_what_is_served(self, client, made):
        demand(client.get('/keep')[0] == bytes(1000), 'a read failed')
        client.set('/keep', b'y')
        client.sync('/')
        other = connect([self.leader])
        demand(len(other.get_children('/')) > made, 'a new session cannot read')
        other.stop()
        other.close()


# --- figures

class OneKind(Scene):
    """What clients of one kind cost another client, at the same server and at others."""

    def __init__(self, synod, kind, count):
        super().__init__(synod)
        self.kind, self.count = kind, count

    def happens(self):
        ordinary = Ordinary(self.follower, '/ordinary')
        ordinary.latencies(1)
        before = ordinary.latencies(5)
        for place in ([self.follower], [self.leader], [self.third]) if self.count == 1 else (self.servers,):
            those = self.add(*[(self.kind, place[i % len(place)], f'/g{i}') for i in range(self.count)])
            ordinary.latencies(2)
            among = ordinary.latencies(5)
            begin = time.monotonic()
            self.end(those, ordinary)
            drained = time.monotonic() - begin
            where = ('all servers' if len(place) > 1 else 'its server' if place[0] is self.follower else
                     'the leader' if place[0] is self.leader else 'another follower')
            show('alone', before)
            show(f'beside {self.count} x {self.kind} at {where}', among)
            print(f' p50 {statistics.median(among) / statistics.median(before):.1f} times, p99 {p99(among) / p99(before):.1f} times; '
                  f'all answered {drained:.1f} s after the end', flush=True)
            ordinary.latencies(2)


class ThreeTimes(Scene):
    """Three times what the ensemble can do is offered for twenty seconds."""

    def capacity(self, seconds, ordinary):
        those = self.add(*[('outstanding', s, f'/c{s.number}') for s in self.servers])
        ordinary.latencies(seconds)
        begin = time.monotonic()
        answered = self.end(those, ordinary)
        return answered / (seconds + time.monotonic() - begin)

    def happens(self):
        ordinary = Ordinary(self.follower, '/ordinary')
        ordinary.latencies(1)
        before = ordinary.latencies(5)
        rate = self.capacity(6, ordinary)
        print(f' three clients with 10,000 writes under way each have {rate:.0f} writes/s done', flush=True)
        those = self.add(*[('offered', s, f'/c{s.number}') for s in self.servers], rate=rate)
        among = ordinary.latencies(20)
        begin = time.monotonic()
        self.end(those, ordinary)
        drained = time.monotonic() - begin
        took, after = as_before(ordinary, before)
        show('alone', before)
        show(f'beside {3 * rate:.0f} writes/s that are offered', among)
        show(f'{drained:.1f} s of draining and {took:.1f} s later', after)
        print(f' and {self.capacity(6, ordinary) / rate:.2f} of the writes/s of before are done', flush=True)
        print(f' a server had {self.resident_mib():.0f} MiB at most', flush=True)


def main():
    parser = argparse.ArgumentParser(description='clients that ask for too much')
    parser.add_argument('--synod', required=True)
    parser.add_argument('--measure', action='store_true')
    options = parser.parse_args()
    logging.getLogger('kazoo').setLevel(logging.CRITICAL)
    synod = os.path.abspath(options.synod)
    if options.measure:
        scenes = [lambda: OneKind(synod, 'outstanding', 1), lambda: OneKind(synod, 'multis', 1),
                  lambda: OneKind(synod, 'outstanding', 6), lambda: OneKind(synod, 'multis', 6), lambda: ThreeTimes(synod)]
    else:
        scenes = [lambda: AtTheLimit(synod), lambda: Fairness(synod)]
    return next((code for make in scenes if (code := play(make())) != 0), 0)


if __name__ == '__main__':
    sys.exit(main())
