#!/usr/bin/env python3
"""Clients write to three Apache ZooKeepers; `synod mirror` listens, the leader falls, coordinators take over, and at
last ZooKeepers again, with what `synod export` made. No acknowledged write is missing, no session ends, and every field
is as it was."""
import argparse
import logging
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
from apache import DEBIAN, ApacheEnsemble, Failed, Servers, classpath  # noqa: E402
from ensemble import demand  # noqa: E402
from kazoo.client import KazooClient  # noqa: E402
from kazoo.exceptions import KazooException, NodeExistsError  # noqa: E402
from kazoo.protocol.serialization import Create, long_struct  # noqa: E402
from kazoo.security import make_digest_acl  # noqa: E402

SKIPPED = 77
WRITERS = 3


class Writer(threading.Thread):
    """One client that creates nodes one by one, and keeps its session and an ephemeral node."""

    def __init__(self, hosts, number):
        super().__init__(daemon=True)
        self.client = KazooClient(hosts, timeout=40)
        self.client.start(timeout=60)
        self.session = self.client.client_id[0]
        self.path = f'/w{number}'
        self.client.create(self.path, b'')
        self.client.create(f'/here-{number}', b'I am', ephemeral=True)
        self.acknowledged, self.longest_pause, self.ends = 0, 0.0, False

    def run(self):
        last = time.monotonic()
        while not self.ends:
            try:
                self.client.create(f'{self.path}/{self.acknowledged:07}', str(self.acknowledged).encode())
            except NodeExistsError:
                pass  # it was done when the connection broke
            except (KazooException, OSError):
                time.sleep(0.01)
                continue
            self.acknowledged += 1
            now = time.monotonic()
            self.longest_pause, last = max(self.longest_pause, now - last), now

    def check(self, when):
        there = set(self.client.retry(self.client.get_children, self.path))
        demand(self.client._session_id == self.session, f'{when}: {self.path} has another session')
        missing = [i for i in range(self.acknowledged) if f'{i:07}' not in there]
        demand(not missing, f'{when}: {len(missing)} of {self.acknowledged} acknowledged writes of {self.path} are '
                            f'missing, {missing[:5]}')
        stat = self.client.retry(self.client.exists, f'/here-{self.path[2:]}')
        demand(stat is not None and stat.ephemeralOwner == self.session, f'{when}: an ephemeral node is gone')


class Mirror:
    """A process of `synod mirror`."""

    def __init__(self, servers, synod, *arguments):
        self.path = os.path.join(servers.directory, f'mirror_{len(servers.mirrors)}.log')
        servers.launch(os.path.basename(self.path)[:-4], [synod, 'mirror', *arguments])
        self.process = servers.processes.pop()
        servers.mirrors.append(self.process)

    def text(self):
        with open(self.path, errors='replace') as f:
            return f.read()

    def wait_for(self, pattern, timeout=90.0, times=1):
        deadline = time.monotonic() + timeout
        while len(found := re.findall(pattern, self.text(), re.MULTILINE)) < times:
            if self.process.poll() is not None or time.monotonic() > deadline:
                found = re.findall(pattern, self.text(), re.MULTILINE)
                demand(len(found) >= times, f'synod mirror does not say "{pattern}":\n{self.text()[-2000:]}')
            time.sleep(0.02)
        return found[-1]

    def end(self, timeout=120.0):
        code = self.process.wait(timeout=timeout)
        demand(code == 0, f'synod mirror -> {code}:\n{self.text()[-2000:]}')


class Successors(Servers):
    """Coordinators where the old servers were: their zoo.cfg with another dataDir."""

    def __init__(self, synod, old, data):
        super().__init__()
        self.synod, self.old, self.data, self.addresses = synod, old, data, old.addresses

    def start(self):
        for i, config in enumerate(self.old.configs):
            data = self.data if i == 0 else f'{self.data}.member-{i + 1}'
            with open(config) as f:
                text = re.sub('^dataDir=.*$', f'dataDir={data}', f.read(), flags=re.MULTILINE)
            self.launch(f'coordinator_{i + 1}', [self.synod, 'coordinator', self.write(f'{i + 1}/zoo.cfg', text)])


class CreateContainer(Create):
    type = 19


class CreateTTL(Create):
    type = 21

    def serialize(self):
        return super().serialize() + long_struct.pack(3_600_000)


def make_many(client, count):
    """Nodes of all kinds below /many, so many in all."""
    client.create('/many', b'')
    acl = client.get_acls('/')[0]
    waiting = []
    for i in range(count):
        path, data = f'/many/{i:07}-', b'x' * (i % 100)
        kind = i % 10
        if kind < 6:
            waiting.append(client.create_async(path, data, ephemeral=kind == 4, sequence=kind == 5))
        else:
            request = CreateContainer(path, data, acl, 4) if kind < 8 else CreateTTL(path, data, acl, 5)
            waiting.append(client.handler.async_result())
            client._call(request, waiting[-1])
        if len(waiting) == 500:
            for answer in waiting:
                answer.get(timeout=60)
            waiting = []
    for answer in waiting:
        answer.get(timeout=60)


def tree_of(client, path='/'):
    """Each node with its data, fields and access list; without what is ZooKeeper's own. Of many, some."""
    data, stat = client.get(path)
    found = {path: (data, stat, client.get_acls(path)[0])}
    for i, child in enumerate(sorted(client.get_children(path))):
        below = path.rstrip('/') + '/' + child
        if path == '/many' and i % 97 != 0:
            found[below] = None
        elif path != '/' or child != 'zookeeper':
            found.update(tree_of(client, below))
    return found


def make_all_kinds(client):
    client.create('/kinds', b'', acl=[make_digest_acl('ann', 'word', all=True), *client.get_acls('/')[0]])
    for _ in range(3):
        client.create('/kinds/s-', b'', sequence=True)
    client.delete('/kinds/s-0000000001')
    client.create('/kinds/empty', b'')
    client.set('/kinds/empty', b'\0' * 300)


def change_leader(ensemble, mirror):
    """The leader falls while the mirror listens, and comes back."""
    leader = ensemble.leader()
    ensemble.processes[leader].kill()
    ensemble.processes[leader].wait()
    mirror.wait_for('following the leader', times=2)
    ensemble.again(leader)
    ensemble.wait()


def take_over(ensemble, synod, data, apart):
    """The steps of docs/from-zookeeper.md, as an operator types them; `apart`: each new machine has a mirror."""
    arguments = ['--zk', ','.join(ensemble.addresses), '--members', '1,2,3', '--cut-over']
    mirrors = [Mirror(ensemble, synod, *arguments, '--to', data, *(['--id', '1', '--own-only'] if apart else []))]
    for number in (2, 3) if apart else ():
        mirrors.append(Mirror(ensemble, synod, *arguments, '--to', f'{data}.member-{number}', '--id', str(number),
                              '--own-only'))
    for mirror in mirrors:
        followers = mirror.wait_for('^followers: (.*)$').split()
    processes = dict(zip(ensemble.addresses, ensemble.processes))
    began = time.monotonic()
    for address in followers:
        processes[address].send_signal(signal.SIGSTOP)
    demand(len({mirror.wait_for('^final: zxid (.*)$') for mirror in mirrors}) == 1, 'mirrors end at different zxids')
    final = time.monotonic()
    for process in ensemble.processes:
        process.kill()
        process.wait()
    for mirror in mirrors:
        mirror.end()
    print(f'   final after {final - began:.1f} s, dataDirs after {time.monotonic() - began:.1f} s')


def check_import(ensemble, synod):
    """The files of a server that was killed are read as well, compressed or not."""
    new = os.path.join(ensemble.directory, 'imported')
    old = os.listdir(os.path.join(ensemble.directory, '2', 'data', 'version-2'))
    demand(any(name.endswith('.snappy') for name in old) == bool(ensemble.java), f'no snapshot by Snappy: {old}')
    said = subprocess.run([synod, 'import', '--from', os.path.join(ensemble.directory, '2', 'data'), '--to', new],
                          capture_output=True, text=True, timeout=120)
    demand(said.returncode == 0 and not said.stderr, f'synod import -> {said.returncode}: {said.stderr}')
    shutil.rmtree(new)


def go_back(ensemble, synod, data, release, before, writers):
    """What the coordinators had, served by ZooKeepers at the same addresses."""
    back = os.path.join(ensemble.directory, 'back')
    said = subprocess.run([synod, 'export', '--from', data, '--to', back], capture_output=True, text=True, timeout=120)
    demand(said.returncode == 0, f'synod export -> {said.returncode}: {said.stderr}')
    kept, sessions = re.search(r'^(\d+) of (\d+) sessions', said.stdout, re.MULTILINE).groups()
    demand(kept == sessions and int(kept) >= WRITERS, f'sessions do not go on: {said.stdout}')
    with ApacheEnsemble(release, data=f'{back}/version-2', ports=ensemble.ports) as again:
        client = KazooClient(','.join(again.addresses), timeout=30)
        client.start(timeout=60)
        after = tree_of(client)
        for path in sorted({*before, *after}):
            demand(before.get(path) == after.get(path), f'back: {path} was {before.get(path)}, is {after.get(path)}')
        for writer in writers:
            writer.check('with ZooKeepers again')
        client.create('/back', b'')
        highest = max(each[1].mzxid for each in before.values() if each)
        demand(client.exists('/back').czxid > highest, 'zxids do not go on')
        client.stop()
        client.close()
        # Debian's package logs nothing.
        complaints = [line for line in again.log_tails(lines=100_000).splitlines() if 'igest' in line and
                      'ismatch' in line]
        demand(not complaints, f'ZooKeeper finds another digest: {complaints[:2]}')
    shutil.rmtree(back)


def run(synod, release, nodes):
    # Debian's package has no snappy-java.
    packed = ['-Dzookeeper.snapshot.compression.method=snappy'] if release != DEBIAN else []
    with ApacheEnsemble(release, java=packed) as ensemble:
        ensemble.mirrors = []
        hosts = ','.join(ensemble.addresses)
        data = os.path.join(ensemble.directory, 'synod')
        writers = [Writer(hosts, number) for number in range(WRITERS)]
        try:
            make_all_kinds(writers[0].client)
            make_many(writers[0].client, nodes)
            for writer in writers:
                writer.start()
            began = time.monotonic()
            mirror = Mirror(ensemble, synod, '--zk', hosts, '--to', data)
            mirror.wait_for('following the leader')
            mirror.wait_for(r' znodes, ')
            print(f'   {nodes} nodes more: in step after {time.monotonic() - began:.1f} s')
            change_leader(ensemble, mirror)
            mirror.process.terminate()
            mirror.end()
            demand('starting over' not in mirror.text(), f'the mirror lost its step: {mirror.text()}')
            for writer in writers:
                writer.longest_pause = 0.0
            take_over(ensemble, synod, data, apart=release != DEBIAN)
            with Successors(synod, ensemble, data):
                before_end = [writer.acknowledged for writer in writers]
                deadline = time.monotonic() + 60
                while any(writer.acknowledged < count + 20 for writer, count in zip(writers, before_end)):
                    demand(time.monotonic() < deadline, 'the writers do not go on')
                    time.sleep(0.05)
                for writer in writers:
                    writer.ends = True
                    writer.join(timeout=30)
                for writer in writers:
                    writer.check('with coordinators')
                before = tree_of(writers[0].client)
                # Their sessions go on, and with them the ephemeral nodes, until somebody closes them.
                count = sum(writer.acknowledged for writer in writers)
                pause = max(writer.longest_pause for writer in writers)
            check_import(ensemble, synod)
            go_back(ensemble, synod, data, release, before, writers)
            print(f'   {release}: {count} acknowledged writes are there, {WRITERS} sessions went on, the longest pause '
                  f'was {pause:.1f} s; {len(before)} nodes came back')
        finally:
            for writer in writers:
                writer.ends = True
                writer.client.stop()
            for process in ensemble.mirrors:
                if process.poll() is None:
                    process.kill()
                    process.wait()


def listen_by_tls(synod, release):
    """Servers that show certificates to each other take a mirror that has one, and it says what it lacks."""
    with tempfile.TemporaryDirectory(prefix='synod_tls_') as tls:
        subprocess.run([synod, 'tls', 'init', '127.0.0.1', '--dir', tls], capture_output=True, timeout=60, check=True)
        extra = 'sslQuorum=true\nserverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory\n'
        for store, file in (('key', '127.0.0.1'), ('trust', 'authority')):
            extra += f'ssl.quorum.{store}Store.location={tls}/{file}.pem\nssl.quorum.{store}Store.type=PEM\n'
        with ApacheEnsemble(release, extra=extra) as ensemble:
            ensemble.mirrors = []
            zk = ['--zk', ','.join(ensemble.addresses), '--to']
            for arguments, says in (([*zk, f'{ensemble.directory}/a'], 'pass the zoo.cfg'),
                                    ([*zk, f'{ensemble.directory}/b', '--config', ensemble.configs[0]],
                                     'following the leader')):
                mirror = Mirror(ensemble, synod, *arguments)
                mirror.wait_for(says)
                mirror.process.terminate()
                mirror.end()
    print(f'   {release}: listened to by TLS')


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--all', action='store_true', help='releases from Maven Central, too')
    parser.add_argument('--nodes', type=int, default=1000, help='so many more, of all kinds')
    parser.add_argument('releases', nargs='*', default=[])
    arguments = parser.parse_args()
    logging.getLogger('kazoo').setLevel(logging.CRITICAL)
    ran = 0
    try:
        for release in arguments.releases or [DEBIAN, *(['3.9.5', '3.10.0'] if arguments.all else [])]:
            found, why = classpath(release)
            if found is None:
                print(f'   {release} does not run here: {why}')
                continue
            run(os.path.abspath(os.environ.get('SYNOD', 'build/synod')), release, arguments.nodes)
            if release != DEBIAN:
                listen_by_tls(os.path.abspath(os.environ.get('SYNOD', 'build/synod')), release)
            ran += 1
    except (Failed, KazooException) as failure:
        print(f'mirror: {type(failure).__name__}: {failure}', file=sys.stderr)
        return 1
    return 0 if ran else SKIPPED


if __name__ == '__main__':
    sys.exit(main())
