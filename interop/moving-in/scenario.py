#!/usr/bin/env python3
"""A ZooKeeper in use is killed, and a coordinator with its files serves on at its address: nodes, fields, sessions."""
import logging
import os
import random
import re
import subprocess
import sys
import threading

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, '..'))
from ensemble import ApacheZooKeeper, Failed, Servers  # noqa: E402
from kazoo.client import KazooClient  # noqa: E402
from kazoo.exceptions import KazooException, NodeExistsError, NoNodeError  # noqa: E402
from kazoo.security import make_digest_acl  # noqa: E402

# Snapshots are begun every few hundred writes, under way, so that they hold parts of what follows.
SETTINGS = 'snapCount=300\nmaxSessionTimeout=60000\n'
WRITERS, WRITES = 4, 500


def demand(holds, what):
    if not holds:
        raise Failed(what)


def write(address, number):
    """Creates, changes and deletes, from a seed."""
    chance = random.Random(number)
    client = KazooClient(address, timeout=30)
    client.start(timeout=30)
    for i in range(WRITES):
        path = f'/w{chance.randrange(3)}/n{chance.randrange(40)}'
        try:
            act = chance.randrange(10)
            if act < 4:
                client.create(path, b'x' * chance.randrange(200), makepath=True)
            elif act < 6:
                client.set(path, str(i).encode())
            elif act < 7:
                client.delete(path)
            elif act < 8:
                client.set_acls(path, [make_digest_acl('ann', 'word', all=True), *client.get_acls('/')[0]])
            elif act < 9:
                client.create(f'/w{chance.randrange(3)}/s-', b'', sequence=True, makepath=True)
            else:
                both = client.transaction()
                both.create(path + '-twin', b'1')
                both.set_data(path, b'2')
                both.commit()
        except (NodeExistsError, NoNodeError):
            pass
    client.stop()
    client.close()


def tree_of(client, path='/'):
    """Each node with its data, fields and access list; without what is ZooKeeper's own."""
    data, stat = client.get(path)
    found = {path: (data, stat, client.get_acls(path)[0])}
    for child in client.get_children(path):
        if path != '/' or child != 'zookeeper':
            found.update(tree_of(client, path.rstrip('/') + '/' + child))
    return found


class Successor(Servers):
    """A coordinator with the imported files, where the old server was."""

    def __init__(self, synod, address):
        super().__init__()
        self.synod, self.addresses = synod, [address]

    def start(self):
        host, port = self.addresses[0].split(':')
        config = self.write('zoo.cfg', f'tickTime=500\nclientPort={port}\nclientPortAddress={host}\n'
                                       f'dataDir={self.directory}/data\nmaxSessionTimeout=60000\n')
        self.launch('coordinator', [self.synod, 'coordinator', '--config', config])


def run(synod):
    with ApacheZooKeeper(SETTINGS) as old:
        address = old.addresses[0]
        watcher = KazooClient(address, timeout=40)
        watcher.start(timeout=30)
        watcher.create('/here', b'I am', ephemeral=True)
        writers = [threading.Thread(target=write, args=(address, number)) for number in range(WRITERS)]
        for writer in writers:
            writer.start()
        for writer in writers:
            writer.join()
        before, session = tree_of(watcher), watcher.client_id
        old.processes[0].kill()
        old.processes[0].wait()
        successor = Successor(synod, address)
        number = old.write('data/myid', 'x')
        refused = subprocess.run([synod, 'import', '--from', f'{old.directory}/data', '--to', f'{old.directory}/new'],
                                 capture_output=True, text=True, timeout=60)
        demand(refused.returncode == 2 and '--id=N' in refused.stderr, f'a myid that is no number: {refused}')
        with open(number, 'w') as f:
            f.write(' 1\r\n')
        # Who starts a coordinator on ZooKeeper's files is told what to type, and types it.
        refused = subprocess.run([synod, 'coordinator', f'{old.directory}/zoo.cfg'], capture_output=True, text=True,
                                 timeout=60)
        told = re.search(r'synod (import .* --to (\S+)), then dataDir=', refused.stderr)
        demand(refused.returncode == 2 and told is not None, f'no command is named: {refused}')
        said = subprocess.run([synod, *told.group(1).split()], capture_output=True, text=True, timeout=60)
        demand(said.returncode == 0, f'synod import -> {said.returncode}: {said.stderr}')
        os.rename(told.group(2), f'{successor.directory}/data')
        demand('matching ZooKeeper\'s digest' in said.stdout, f'no digest was compared: {said.stdout}')
        with successor:
            after = watcher.retry(tree_of, watcher)
            demand(watcher.client_id == session, 'the client has another session')
            for path in sorted({*before, *after}):
                demand(before.get(path) == after.get(path), f'{path} was {before.get(path)}, is {after.get(path)}')
            highest = max(stat.mzxid for _, stat, _ in before.values())
            watcher.create('/later', b'')
            demand(watcher.exists('/later').czxid > highest, 'zxids do not go on')
            watcher.stop()
            watcher.close()
            check = KazooClient(address)
            check.start(timeout=30)
            demand(check.exists('/here') is None, 'the node of a closed session is still there')
            check.stop()
            check.close()
        print(f'   {len(before)} nodes are as they were, and a client kept its session')


def main():
    logging.getLogger('kazoo').setLevel(logging.CRITICAL)
    try:
        run(os.path.abspath(os.environ.get('SYNOD', 'build/synod')))
    except (Failed, KazooException) as failure:
        print(f'moving-in: {type(failure).__name__}: {failure}', file=sys.stderr)
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
