#!/usr/bin/env python3
"""What operators of ZooKeeper know their servers by: quotas, reading without a quorum, the admin server's snapshots,
a file of their own for the members, one that says that an ensemble is new.

    zookeeper_ways.py --synod build/synod
"""
import argparse
import json
import logging
import os
import socket
import subprocess
import sys
import tempfile
import urllib.error
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import four_letter_word, free_base_port, wait_for  # noqa: E402
from servers import Server, demand, play, wait_until_served  # noqa: E402

from kazoo.client import KazooClient  # noqa: E402
from kazoo.exceptions import NotReadOnlyCallError  # noqa: E402
from kazoo.protocol.states import KeeperState  # noqa: E402

PATIENCE_SECONDS = 30.0
SIZE = 3
SUPER = 'super:secret'
SUPER_DIGEST = 'super:lK75jTNcA+U9vtVEw5vB51mj/w4='
MORE = ('enforceQuota=true\nreadonlymode.enabled=true\nreconfigEnabled=true\njute.maxbuffer=8388608\n'
        'admin.serverPort={port}\nmetricsProvider.httpPort={metrics}\nmetricsProvider.httpHost=127.0.0.2\n'
        'DigestAuthenticationProvider.superDigest=' + SUPER_DIGEST + '\n')


class Scene:
    def __init__(self, synod):
        self.synod = synod
        self.directory = tempfile.mkdtemp(prefix='synod_ways_')
        self.base = free_base_port()
        self.servers = [Server(synod, self.directory, self.base, n, SIZE,
                               more=MORE.format(port=self.admin_port(n), metrics=self.metrics_port(n)))
                        for n in range(1, SIZE + 1)]

    def admin_port(self, number):
        return self.base + 30 + number

    def metrics_port(self, number):
        return self.base + 40 + number

    def run(self):
        for server in self.servers:
            self.move_members(server)
        self.begin_without_the_last()
        for happens in (self.quotas, self.admin_server, self.cluster_state_is_for_the_super_user,
                        self.members_are_written_down, self.reads_without_a_quorum):
            happens()
            print(f' {happens.__name__}: ok', flush=True)

    def begin_without_the_last(self):
        """As the file `initialize` allows it; that one votes when it comes."""
        initialize = os.path.join(self.servers[0].directory, 'initialize')
        with open(initialize, 'w'):
            pass
        for server in self.servers[:2]:
            server.start()
        wait_until_served(self.servers[:2])
        demand(not os.path.exists(initialize), 'the file counts for one start')
        self.servers[2].start()
        wait_for('server 3 to vote', self.servers[2].votes, timeout=PATIENCE_SECONDS)

    def zk(self, *words, code=0):
        done = subprocess.run([self.synod, 'zk', *words, '--zk', f'zk://{self.servers[0].client}'],
                              capture_output=True, text=True)
        demand(done.returncode == code, f'{words}: {done.returncode}: {done.stdout}{done.stderr}')
        return done.stdout + '\n' + done.stderr

    @staticmethod
    def move_members(server):
        """Into a file of their own, as ZooKeeper leaves a zoo.cfg behind."""
        with open(server.config) as f:
            lines = f.readlines()
        with open(server.config + '.dynamic', 'w') as f:
            f.writelines(line for line in lines if line.startswith('server.'))
        with open(server.config, 'w') as f:
            f.writelines(line for line in lines if not line.startswith('server.'))
            f.write(f'dynamicConfigFile={server.config}.dynamic\n# the end\n')

    def quotas(self):
        self.zk('set', '-c', '/limited/one', '12345')
        self.zk('quota', '/limited', '--hard-nodes', '3', '--bytes', '6')
        self.zk('create', '/limited/two', '67')
        out = self.zk('create', '/limited/three', '', code=1)
        demand('QUOTAEXCEEDED' in out.upper().replace(' ', ''), out)
        client = KazooClient(hosts=self.servers[1].client)
        client.start(timeout=PATIENCE_SECONDS)
        try:
            client.sync('/')
            data, stat = client.get('/zookeeper/quota/limited/zookeeper_stats')
            demand(data == b'count=3,bytes=7' and stat.dataLength == len(data), f'{data} {stat}')
            client.create('/large', b'x' * (7 << 20))
            demand(len(client.get('/large')[0]) == 7 << 20, 'a large node')
        finally:
            client.stop()
            client.close()
        logs = ''
        for server in self.servers:
            with open(server.log, errors='replace') as f:
                logs += f.read()
        demand('Quota exceeded: /limited [current bytes=7, softByteLimit=6]' in logs, 'no warning in the logs')

    def ask(self, path, number=1, authorization=None, data=None):
        request = urllib.request.Request(f'http://127.0.0.1:{self.admin_port(number)}{path}', data=data)
        if authorization:
            request.add_header('Authorization', authorization)
        try:
            with urllib.request.urlopen(request, timeout=PATIENCE_SECONDS) as answer:
                return answer.status, dict(answer.headers), answer.read()
        except urllib.error.HTTPError as refusal:
            return refusal.code, dict(refusal.headers), refusal.read()

    def cluster_state_is_for_the_super_user(self):
        for masters in ('/mesos', '/deep/below/other'):
            self.zk('set', '-c', f'{masters}.synod/epoch', '1')
            for who in ('ip', 'digest ann:secret'):
                status, _, body = self.ask('/commands/snapshot', number=2, authorization=who)
                demand(status == 403 and b'super user' in body, f'{who} with masters at {masters}: {status}')
            status = self.ask('/commands/shed', number=2, authorization='ip', data=b'{"percentage": 0}')[0]
            demand(status == 403, f'ip may shed connections: {status}')
            if masters == '/mesos':
                self.zk('rm', '/mesos.synod/epoch')
        demand(self.ask('/commands/snapshot', number=2, authorization='digest ' + SUPER)[0] == 200, 'the super user')

    def admin_server(self):
        demand(self.ask('/commands/snapshot')[0] == 401, 'a snapshot for anybody')
        status, headers, snapshot = self.ask('/commands/snapshot', authorization='digest ' + SUPER)
        demand(status == 200 and int(headers['snapshot_size']) == len(snapshot), f'{status} {headers}')
        zxid = headers['last_zxid'][2:]
        taken = os.path.join(self.directory, 'taken', 'version-2')
        os.makedirs(taken)
        with open(os.path.join(taken, f'snapshot.{zxid}'), 'wb') as f:
            f.write(snapshot)
        read = subprocess.run([self.synod, 'import', '--from', os.path.dirname(taken),
                               '--to', os.path.join(self.directory, 'again')], capture_output=True, text=True)
        demand(read.returncode == 0 and f'zxid 0x{zxid}' in read.stdout, read.stdout + read.stderr)
        demand("matching ZooKeeper's digest" in read.stdout, read.stdout)

        client = KazooClient(hosts=self.servers[0].client)
        client.start(timeout=PATIENCE_SECONDS)
        try:
            status, _, body = self.ask('/commands/shed_connections', authorization='digest ' + SUPER,
                                       data=b'{"percentage": 100}')
            demand(status == 200 and json.loads(body)['connections_shed'] == 1, body)
            wait_for('the client to come back', lambda: client.connected, timeout=PATIENCE_SECONDS)
        finally:
            client.stop()
            client.close()
        demand(self.ask('/commands/shed_connections', data=b'{"percentage": 100}')[0] == 401, 'anybody may shed')
        metrics = self.ask('/metrics')[2].decode()
        for name in ('znode_count', 'op_count_create_total', 'fsynctime_sum', 'election_time_count'):
            demand(f'\n{name} ' in metrics, f'no {name} in /metrics')
        at = self.metrics_port(1)
        with urllib.request.urlopen(f'http://127.0.0.2:{at}/metrics', timeout=PATIENCE_SECONDS) as answer:
            demand(b'znode_count' in answer.read(), 'no metrics at metricsProvider.httpPort')
        try:  # where the other ports of this server listen
            socket.create_connection(('127.0.0.1', at), timeout=PATIENCE_SECONDS).close()
            demand(False, 'metrics are told at other addresses than metricsProvider.httpHost')
        except ConnectionRefusedError:
            pass

    @staticmethod
    def names(server, path):
        """And the rest of the file is as it was."""
        with open(server.config) as f:
            return f.read().endswith(f'\ndynamicConfigFile={path}\n# the end\n')

    def members_are_written_down(self):
        self.zk('reconfig', '--remove', '3', '--auth', 'digest:' + SUPER)
        version = self.zk('config').strip().rsplit('version=', 1)[1].split()[0]
        for server in self.servers[:2]:
            path = f'{server.config}.dynamic.{version}'
            wait_for(f'{path}', lambda path=path: os.path.exists(path), timeout=PATIENCE_SECONDS)
            wait_for('zoo.cfg to name it', lambda server=server, path=path: self.names(server, path))
            with open(path) as f:
                lines = f.read().splitlines()
            demand(len(lines) == 2 and all(line.startswith('server.') for line in lines), lines)
        server = self.servers[1]
        server.stop()
        server.start()
        wait_until_served([server])
        third = f'server.3=127.0.0.1:{self.base + 13}:{self.base + 23};{self.base + 3}'
        self.zk('reconfig', '--add', third, '--auth', 'digest:' + SUPER)
        wait_for('server 3 to vote', self.servers[2].votes, timeout=PATIENCE_SECONDS)

    def reads_without_a_quorum(self):
        left = self.servers[0]
        client = KazooClient(hosts=','.join(s.client for s in self.servers), read_only=True)
        for server in self.servers[1:]:
            server.kill()
        wait_for('isro', lambda: four_letter_word(left.client, 'isro') == 'ro', timeout=PATIENCE_SECONDS)
        demand('Mode: read-only' in four_letter_word(left.client, 'srvr'), 'srvr')
        client.start(timeout=PATIENCE_SECONDS)
        try:
            demand(client.client_state == KeeperState.CONNECTED_RO, client.client_state)
            demand(client.get('/limited/one')[0] == b'12345', 'a read')
            try:
                client.set('/limited/one', b'')
                demand(False, 'a write without a quorum')
            except NotReadOnlyCallError:
                pass
            for server in self.servers[1:]:
                server.start()
            wait_until_served(self.servers)
            wait_for('a server that writes', lambda: client.client_state == KeeperState.CONNECTED,
                     timeout=PATIENCE_SECONDS)
            client.set('/limited/one', b'54321')
        finally:
            client.stop()
            client.close()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    logging.basicConfig(level=logging.CRITICAL)
    return play(Scene(options.synod))


if __name__ == '__main__':
    sys.exit(main())
