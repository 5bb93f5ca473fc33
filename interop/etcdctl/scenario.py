#!/usr/bin/env python3
"""The same commands of etcdctl and the same random transactions to etcd and to a coordinator: the answers must agree.
Then each starts from a snapshot of the other."""
import contextlib
import json
import os
import random
import shlex
import subprocess
import sys
from typing import Any, Iterator

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../test/system'))
from etcd_servers import EtcdServers, Gateway, Json, Refused, b64, eventually  # noqa: E402
from ports import free_base_port  # noqa: E402

COMMANDS = """put a 1|put b 2|put a 3 --prev-kv|get a|get a --rev 2|get '' --prefix --limit 1
get a --from-key --keys-only|get '' --prefix --sort-by MODIFY --order DESCEND
get a --rev 99|put '' x|put c --ignore-value|put c 1 --lease 77
del b --prev-kv|del b|compaction 3|compaction 3|get a --rev 2|lease revoke 77|lease timetolive 77
auth enable|user add root:secret|user add ann:word|user add ann:word|role add root|role add reader
user grant-role root root|user grant-role ann reader|user grant-role ann none|role grant-permission reader read a b
role get reader|user get ann|user list|auth enable|get a|get a --user ann:word|get b --user ann:word
put a 4 --user ann:word|get a --user ann:wrong|user delete root --user root:secret|auth disable --user root:secret"""


def etcdctl(port: int, *words: str) -> 'subprocess.CompletedProcess[str]':
    return subprocess.run([f'{os.environ["ETCD"]}/etcdctl', f'--endpoints=127.0.0.1:{port}', *words],
                          capture_output=True, text=True, timeout=60, env={'ETCDCTL_API': '3'})


def plain(answer: Any) -> Any:
    """Without what names a server."""
    if isinstance(answer, dict):
        return {name: plain(value) for name, value in answer.items()
                if name not in ('cluster_id', 'member_id', 'raft_term')}
    return [plain(item) for item in answer] if isinstance(answer, list) else answer


def said_by(port: int, command: str) -> Any:
    done = etcdctl(port, '-w', 'json', *shlex.split(command))
    if done.returncode != 0:
        return [line for line in done.stderr.splitlines() if line.startswith('Error')]
    return plain(json.loads(done.stdout)) if done.stdout.startswith('{') else done.stdout


@contextlib.contextmanager
def real_etcd(data: str) -> Iterator[int]:
    port = free_base_port()
    client, peer = f'http://127.0.0.1:{port}', f'http://127.0.0.1:{port + 1}'
    with open(data + '.log', 'wb') as log:
        process = subprocess.Popen(
            [f'{os.environ["ETCD"]}/etcd', f'--data-dir={data}', f'--listen-client-urls={client}',
             f'--advertise-client-urls={client}', f'--listen-peer-urls={peer}', f'--initial-advertise-peer-urls={peer}',
             f'--initial-cluster=default={peer}'], stdout=log, stderr=log)
    try:
        eventually('etcd serves', lambda: Gateway(port).page('/version')[0] == 200)
        yield port
    finally:
        process.kill()
        process.wait()


def random_txn(draw: random.Random, depth: int = 0) -> Json:
    def keys() -> Json:
        first = draw.choice('pqrstuv')
        return {'key': b64(first), **draw.choice([{}, {}, {'range_end': b64(chr(ord(first) + draw.randint(1, 3)))}])}

    def op(kind: int) -> Json:
        if kind == 0:
            return {'request_put': {'key': keys()['key'], 'value': b64(draw.choice('xy')), 'prev_kv': True}}
        if kind == 1:
            return {'request_delete_range': {**keys(), 'prev_kv': True}}
        return {'request_range': {**keys(), 'limit': draw.randint(0, 2), 'keys_only': draw.random() < 0.2,
                                  'sort_order': draw.choice(['ASCEND', 'DESCEND']),
                                  'sort_target': draw.choice(['KEY', 'KEY', 'CREATE', 'MOD'])}}

    def branch() -> list[Json]:
        nested = [{'request_txn': random_txn(draw, 1)}] if depth == 0 and draw.random() < 0.2 else []
        return [op(draw.choice([0, 0, 1, 2])) for _ in range(draw.randint(0, 2))] + nested
    compare = {**keys(), 'result': draw.choice(['EQUAL', 'GREATER', 'LESS', 'NOT_EQUAL']), **draw.choice([
        {'target': 'VERSION', 'version': draw.randint(0, 2)}, {'target': 'VALUE', 'value': b64('x')},
        {'target': 'CREATE', 'create_revision': 0}])}
    return {'compare': [compare], 'success': branch(), 'failure': branch()}


def txn_answer(port: int, txn: Json) -> Any:
    def without_inner_headers(responses: list[Json]) -> None:
        for response in responses:  # etcd leaves that of a nested transaction empty
            if 'response_txn' in response:
                response['response_txn'].pop('header', None)
    try:
        answer = plain(Gateway(port).call('kv/txn', **txn))
    except Refused as refusal:
        return str(refusal)
    without_inner_headers(answer.get('responses', []))
    return answer


def compare(ours: int, theirs: int) -> None:
    for command in COMMANDS.replace('\n', '|').split('|'):
        answers = said_by(ours, command), said_by(theirs, command)
        assert answers[0] == answers[1], (command, *answers)
    draw = random.Random(1)
    for _ in range(400):
        txn = random_txn(draw)
        answers = txn_answer(ours, txn), txn_answer(theirs, txn)
        assert answers[0] == answers[1], (txn, *answers)


def use_streams(port: int) -> None:
    for command in ('alarm list', 'endpoint health', 'endpoint status', 'member list', 'defrag', 'lock name /bin/true'):
        assert etcdctl(port, *command.split()).returncode == 0, command
    lease = etcdctl(port, 'lease', 'grant', '600').stdout.split()[1]
    assert 'TTL(600)' in etcdctl(port, 'lease', 'keep-alive', '--once', lease).stdout
    assert etcdctl(port, 'put', 'leased', 'x', '--lease', lease).returncode == 0
    assert 'compacted' in etcdctl(port, 'watch', 'a', '--rev', '2').stderr


def contents(port: int) -> Any:
    gateway = Gateway(port)
    root = Gateway(port, gateway.call('auth/authenticate', name='root', password='secret')['token'])
    leases = sorted(one['ID'] for one in root.call('lease/leases')['leases'])  # their order differs
    return (root.call('kv/range', key=b64('\0'), range_end=b64('\0'))['kvs'], leases,
            root.call('auth/role/get', role='reader')['perm'], root.call('auth/user/get', name='ann')['roles'])


def move_by_snapshots(servers: EtcdServers) -> None:
    """From the coordinator to etcd, and from there to a new coordinator."""
    directory, ours = servers.directory, servers.gateway(0)
    for n in range(300):
        ours.put(f'many/{n}', str(n) * (n * 20))
    ours.call('auth/enable')
    expected = contents(ours.port)
    for port, words in ((ours.port, ['snapshot', 'save', f'{directory}/ours.db', '--user', 'root:secret']),
                        (ours.port, ['snapshot', 'status', f'{directory}/ours.db']),
                        (ours.port, ['snapshot', 'restore', f'{directory}/ours.db',
                                     '--data-dir', f'{directory}/restored'])):
        done = etcdctl(port, *words)
        assert done.returncode == 0, done.stderr
    with real_etcd(f'{directory}/restored') as theirs:
        assert contents(theirs) == expected
        assert etcdctl(theirs, 'del', 'many/7', '--user', 'root:secret').returncode == 0
        expected = contents(theirs)
        assert etcdctl(theirs, 'snapshot', 'save', f'{directory}/theirs.db', '--user', 'root:secret').returncode == 0
    with EtcdServers(os.environ['SYNOD'], 1, starts=False) as imported:
        subprocess.run([os.environ['SYNOD'], 'import', '--etcd', f'{directory}/theirs.db', '--to', imported.data(0)],
                       check=True)
        imported.start()
        assert contents(imported.ports[0]) == expected


def main() -> None:
    with EtcdServers(os.environ['SYNOD'], 1) as servers:
        with real_etcd(f'{servers.directory}/etcd') as theirs:
            compare(servers.ports[0], theirs)
        use_streams(servers.ports[0])
        move_by_snapshots(servers)


if __name__ == '__main__':
    main()
