#!/usr/bin/env python3
"""The largest requests that a coordinator takes, from many clients at once and from clients that read nothing. Its
memory stays bounded, and a small client of each protocol is served meanwhile.

    crowds.py --synod PROGRAM [--long] [--only NAME,...]
"""
import json
import struct
from concurrent.futures import ThreadPoolExecutor

from crowd_rig import Bystander, Grpc, dial, field, http_request, pour
from etcd_servers import EtcdServers, b64
from greedy import ADD_WATCH, CREATE, GET, MULTI, SET, Raw, create_body, multi_body, set_body, text
from reported import parse_options, run_checks

# Unsent responses get 64 MiB, half of the state's limit.
CONFIG = 'synod.stateLimit=128M\nsynod.etcd.quota=1G\nmaxClientCnxns=0\nmaxSessionTimeout=120000\n'
CAP_MIB = 300
WAITS_MAX = 0.5, 0.5, 2  # seconds, of a read of a znode, a sync, and a read of a key
KEYS, CHILDREN, LARGE = 256_000, 200_000, 1_000_000
DELETE, GET_CHILDREN, SYNC, MULTI_READ = 2, 8, 9, 22
ALL = field(1, b'k/') + field(2, b'k0')
SORTED = ALL + field(5, 2) + field(6, 4)  # by value
ALL_EXIST = field(1, field(1, 1) + field(3, b'k/') + field(64, b'k0'))
PUT = field(2, field(2, field(1, b'p')))


def side_by_side(count, client):
    with ThreadPoolExecutor(count) as pool:
        return list(pool.map(lambda _: client(), range(count)))


class Server:
    def __init__(self, servers):
        self.port, self.zookeeper_port, self.gateway = servers.ports[0], servers.zookeeper_ports[0], servers.gateway(0)

    def session(self, buffer=None):
        return Raw(f'127.0.0.1:{self.zookeeper_port}', 120_000, buffer)

    def sessions(self, count, op, body, times=1):
        def client():
            session = self.session()
            for _ in range(times):
                assert session.call(op, body) == 0
        side_by_side(count, client)

    def deaf_sessions(self, count, op, body, times=1):
        sessions = side_by_side(count, lambda: self.session(4096))
        for session in sessions:
            session.socket.sendall(session.request(op, body) * times)
        return sessions

    def calls(self, connections, each, method, message, size=1):
        return side_by_side(connections, lambda: Grpc(self.port, method, [message] * each).receive(size))

    def deaf_calls(self, connections, each, method, message):
        return [Grpc(self.port, method, [message] * each, reads=False) for _ in range(connections)]


def large_values(s):
    assert s.session().call(CREATE, create_body('/large', bytes(LARGE))) == 0
    s.gateway.put('large', 'x' * (LARGE // 2))


def many_keys(s):
    s.gateway.call('lease/grant', ID=7, TTL=9000)
    puts = [b'\x12\x16\x12\x14\x0a\x08k/%06d\x12\x06%06d\x18\x07' % (i, i * 7919 % KEYS) for i in range(KEYS)]
    transactions = [b''.join(puts[i:i + 128]) for i in range(0, KEYS, 128)]
    for i in range(0, len(transactions), 100):
        Grpc(s.port, 'KV/Txn', transactions[i:i + 100]).receive()


def many_children(s, flags=0):
    s.owner = s.session()
    s.owner.call(CREATE, create_body('/q'))
    create = create_body('/q/item')[:-4] + struct.pack('>i', 2 | flags)
    for _ in range(CHILDREN // 10_000):
        assert s.owner.call(MULTI, multi_body([(CREATE, create)] * 10_000)) == 0


def watchers(connections, each, puts, size, resume):
    def load(s):
        stalled = [Grpc(s.port, 'Watch/Watch', [field(1, ALL)] * each, resume).receive() for _ in range(connections)]
        with ThreadPoolExecutor() as pool:
            reader = pool.submit(Grpc(s.port, 'Watch/Watch', [field(1, ALL)]).receive().receive, puts * size)
            for _ in range(puts):
                s.gateway.put('k/', 'x' * size)
            reader.result()
        if resume:  # from the history
            stalled[0].receive(puts * size)
        return stalled
    return load


def unread_events(s):
    sessions = s.deaf_sessions(100, ADD_WATCH, text('/') + struct.pack('>i', 1))
    writer, path = s.session(), '/' + 'p' * 200_000
    writer.call(CREATE, create_body(path))
    for _ in range(100):
        assert writer.call(SET, set_body(path, b'')) == 0
    return sessions


GET_LARGE = text('/large') + b'\0'
JSON_RANGE = http_request('POST', '/v3/kv/range', json.dumps({'key': b64('large')}).encode())
JSON_PUT = http_request('POST', '/v3/kv/put', json.dumps({'key': b64('p'), 'value': b64('x' * 1_572_000)}).encode())

# Name, what is stored first, the load, and the waits and the cap if they differ.
SHORT = [
    ('stalled_watchers', None, watchers(10, 200, 40, 10_000, resume=True)),
    ('unread_values', large_values, lambda s: (s.deaf_calls(10, 200, 'KV/Range', field(1, b'large')),
                                               s.calls(2, 200, 'KV/Range', field(1, b'large'), LARGE // 2))),
    ('unread_znodes', large_values, lambda s: s.deaf_sessions(200, GET, GET_LARGE, 20)),
    ('largest_multi_read', large_values,
     lambda s: s.session().call(MULTI_READ, multi_body([(GET, GET_LARGE)] * 50_000))),
    ('large_transactions', many_keys, lambda s: [s.calls(1, 1, 'KV/Txn', reads * 4 + writes) for writes in (b'', PUT)
                                                 for reads in (ALL_EXIST, field(2, field(1, SORTED + field(3, 1))))]),
    ('long_lists_of_children', many_children, lambda s: s.deaf_sessions(60, GET_CHILDREN, text('/q') + b'\0')),
]
LONG = [
    ('most_streams', None, watchers(2, 16_384, 20, 10_000, resume=False)),
    ('stalled_connections', None, watchers(400, 1, 3, LARGE, resume=False)),
    ('unread_ranges', many_keys,
     lambda s: (s.deaf_calls(20, 20, 'KV/Range', ALL), s.calls(1, 1, 'KV/Range', ALL, 20 * KEYS))),
    ('unread_transactions', many_keys, lambda s: s.deaf_calls(4, 25, 'KV/Txn', PUT + field(2, field(1, ALL)))),
    ('unread_snapshots', many_keys, lambda s: s.deaf_calls(2, 20, 'Maintenance/Snapshot', b'')),
    ('unread_json', large_values, lambda s: [dial(s.port, JSON_RANGE * 4, reads=False) for _ in range(500)]),
    ('unread_events', None, unread_events),
    ('ranges', many_keys, lambda s: s.calls(20, 2, 'KV/Range', ALL, 20 * KEYS)),
    ('sorted_ranges', many_keys, lambda s: s.calls(2, 2, 'KV/Txn', field(2, field(1, SORTED)), 20 * KEYS)),
    ('keys_of_a_lease', many_keys,
     lambda s: s.calls(4, 25, 'Lease/LeaseTimeToLive', field(1, 7) + field(2, 1), 10 * KEYS)),
    ('leader_of_many', many_keys, lambda s: s.calls(2, 25, '/v3electionpb.Election/Leader', field(1, b'k'))),
    ('revoke_and_compact', many_keys, lambda s: (s.calls(1, 1, 'Lease/LeaseRevoke', field(1, 7)),
                                                 s.gateway.call('kv/compaction', revision=s.gateway.put('p', '')))),
    ('watched_delete', many_keys, lambda s: ([c.receive() for c in s.deaf_calls(5, 100, 'Watch/Watch', field(1, ALL))],
                                             s.calls(1, 1, 'KV/DeleteRange', ALL + field(3, 1), 20 * KEYS))),
    ('largest_puts', None, lambda s: pour(s.port, 30, JSON_PUT)),
    # Of these 3 GB it holds 128 MiB, and the allocator keeps as much again for some seconds.
    ('unfinished_puts', None, lambda s: pour(s.port, 1600, JSON_PUT[:-1]), WAITS_MAX, 450),
    ('most_connections', None, lambda s: [dial(s.port) for _ in range(16_000)]),
    ('largest_znodes', large_values,
     lambda s: (s.sessions(60, SET, set_body('/large', bytes(LARGE))), s.sessions(60, GET, GET_LARGE, 5))),
    # A sync waits for the writes before it.
    ('longest_multis', large_values,
     lambda s: s.sessions(20, MULTI, multi_body([(SET, set_body('/large', b''))] * 38_000)),
     (0.5, 2, 2)),
    # The end of a session is one step of the state machine, and holds up everything (docs/troubleshooting.md).
    ('many_ephemerals', lambda s: many_children(s, 1), lambda s: s.owner.close(), (0.1, 2, 0.1)),
]


def check_of(name, prepare, load, waits_max=WAITS_MAX, cap_mib=CAP_MIB):
    def check(synod):
        with EtcdServers(synod, 1, CONFIG) as servers:
            server = Server(servers)
            if prepare:
                prepare(server)
            syncer, reader = server.session(), server.session()
            # A sync passes the thread that sends heartbeats, and does not wait for the disk.
            bystander = Bystander(servers.processes[0].pid, cap_mib, lambda: reader.call(GET, text('/') + b'\0'),
                                  lambda: syncer.call(SYNC, text('/')),
                                  lambda: server.gateway.get('small', serializable=True))
            bystander.watch(lambda: load(server), *waits_max)
    check.__name__ = name
    return check


def a_large_session_ends(synod):
    """That costs neither the leader nor a short session, and its replay after a crash gives the same tree."""
    with EtcdServers(synod, 3, CONFIG + 'tickTime=200\nminSessionTimeout=400\n') as servers:
        server = Server(servers)
        many_children(server, 1)
        term = server.gateway.call('maintenance/status')['raftTerm']
        others = [Raw(f'127.0.0.1:{port}', 1200) for port in servers.zookeeper_ports]
        with ThreadPoolExecutor() as pool:
            closed = pool.submit(server.owner.close)

            def work(session):
                while not closed.done():
                    assert session.call(GET, text('/q') + b'\0') == 0
                assert session.call(SET, set_body('/q', b'')) == 0
            list(pool.map(work, others))
            closed.result()
        assert server.gateway.call('maintenance/status')['raftTerm'] == term
        servers.kill(0)
        servers.relaunch(0)
        servers.wait()
        assert server.session().call(DELETE, text('/q') + struct.pack('>i', -1)) == 0


if __name__ == '__main__':
    options = parse_options('--long')
    run_checks(options, options.synod,
               *(check_of(*row) for row in SHORT + (LONG if options.long or options.only else [])),
               *([a_large_session_ends] if options.long or options.only else []))
