#!/usr/bin/env python3
"""An ensemble with certificates of `synod tls init`: its servers go over to TLS among themselves while a client works,
clients prove who they are by certificates and SASL, strangers are refused, new certificates need no restart, a master
leads by TLS.

    secured.py --synod build/synod
"""
import argparse
import getpass
import logging
import os
import socket
import ssl
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from clients import RETRY  # noqa: E402
from cluster import free_base_port, wait_for  # noqa: E402
from servers import Server, demand, play, wait_until_served  # noqa: E402

from kazoo.client import KazooClient, KazooState  # noqa: E402
from kazoo.exceptions import NoAuthError  # noqa: E402
from kazoo.security import ACL, Id, make_acl  # noqa: E402

ALL = 31
# A session that a dead master leaves behind would last longer.
SENTINEL_SECONDS = 6.0


class SecuredServer(Server):
    def __init__(self, synod, directory, base, number, files):
        own, authority = os.path.join(files, f'zk{number}.pem'), os.path.join(files, 'authority.pem')
        self.secure_port = base + 30 + number
        super().__init__(synod, directory, base, number, 3, tick_ms=2000, more=(
            f'secureClientPort={self.secure_port}\nssl.keyStore.location={own}\nssl.trustStore.location={authority}\n'
            f'ssl.quorum.keyStore.location={own}\nssl.quorum.trustStore.location={authority}\n'
            f'java.security.auth.login.config={files}/jaas.conf\naudit.enable=true\n'))
        with open(self.config) as f:
            self.text = f.read()

    def configure(self, *lines):
        with open(self.config, 'w') as f:
            f.write('\n'.join((self.text.rstrip(), *lines, '')))


def login(password):
    return {'mechanism': 'DIGEST-MD5', 'username': 'ann', 'password': password}


def log_of(server):
    with open(server.log, errors='replace') as f:
        return f.read()


class Scene:
    def __init__(self, synod):
        self.synod = synod
        self.directory = tempfile.mkdtemp(prefix='synod_secured_')
        self.files = os.path.join(self.directory, 'tls')
        self.authority = self.file('authority')
        self.run_synod('tls', 'init', 'zk1', 'zk2', 'zk3', '--dir', self.files)
        with open(os.path.join(self.files, 'jaas.conf'), 'w') as f:
            f.write('Server { org.apache.zookeeper.server.auth.DigestLoginModule required\n  user_ann="her word"; };\n')
        self.base = free_base_port()
        self.servers = [SecuredServer(synod, self.directory, self.base, n, self.files) for n in (1, 2, 3)]

    def file(self, who):
        return os.path.join(self.files, f'{who}.pem')

    def run_synod(self, *arguments):
        done = subprocess.run([self.synod, *arguments], capture_output=True, text=True)
        demand(done.returncode == 0, f'synod {" ".join(arguments)}: {done.stderr}')
        return done.stdout

    @property
    def addresses(self):
        return ','.join(f'127.0.0.1:{s.secure_port}' for s in self.servers)

    @property
    def url(self):
        return f'zk://{self.addresses}/mesos?tls={self.file("client")}'

    def client(self, **options):
        """By TLS, with the certificate of `client`."""
        own = self.file('client')
        client = KazooClient(self.addresses, use_ssl=True, ca=self.authority, certfile=own, keyfile=own,
                             connection_retry=dict(RETRY), **options)
        client.start(timeout=30)
        return client

    def handshake(self, port, who=None):
        """A socket by TLS, the server's name checked."""
        context = ssl.create_default_context(cafile=self.authority)
        if who is not None:
            context.load_cert_chain(self.file(who))
        plain = socket.create_connection(('127.0.0.1', port), timeout=10)
        return context.wrap_socket(plain, server_hostname='127.0.0.1')

    def ask(self, port, who=None):
        """What `ruok` is answered with; '' if the server ends the connection."""
        with self.handshake(port, who) as connection:
            try:
                connection.sendall(b'ruok')
                return connection.recv(100).decode()
            except (ssl.SSLError, ConnectionError):
                return ''

    def run(self):
        self.missing_files()
        for server in self.servers:
            server.configure('portUnification=true')
            server.start()
        wait_until_served(self.servers)
        client = self.client()
        session = client.client_id
        client.create('/own', b'0', ephemeral=True)
        self.identities(client)
        self.strangers()
        self.change_over(client)
        demand(client.client_id == session, 'the client lost its session')
        self.only_servers_at_the_peer_port()
        self.new_certificate()
        self.master()
        client.stop()
        client.close()
        self.audited_by_the_server(session)

    def identities(self, client):
        """A certificate and a login open what is closed to others."""
        client.create('/mine', b'x', acl=[ACL(ALL, Id('x509', 'CN=client'))])
        client.create('/ours', b'y', acl=[make_acl('auth', '', all=True)])
        plain = KazooClient(self.servers[0].client)
        plain.start(timeout=30)
        for path in ('/mine', '/ours'):
            try:
                plain.get(path)
                demand(False, f'{path} is open to everybody')
            except NoAuthError:
                pass
        plain.stop()
        plain.close()
        ann = self.client(sasl_options=login('her word'))
        ann.create('/anns', b'z', acl=[ACL(ALL, Id('sasl', 'ann'))])
        demand(ann.get('/anns')[0] == b'z' and ann.get('/mine')[0] == b'x', 'ann has both identities')
        ann.stop()
        ann.close()
        try:
            client.get('/anns')
            demand(False, '/anns is open to others')
        except NoAuthError:
            pass
        stranger = KazooClient(self.servers[0].client, sasl_options=login('x'))
        states = []
        stranger.add_listener(states.append)
        stranger.start_async()  # the session comes first, then the login; start() fails if it sees both
        wait_for('the refusal of a wrong password', lambda: states == [KazooState.CONNECTED, KazooState.LOST])
        stranger.stop()
        stranger.close()
        change = '\toperation=create\tznode=/mine\tznode_type=persistent\tresult=success'
        demand(any(change in log_of(server) for server in self.servers), 'no line of the audit log')

    def audited_by_the_server(self, session):
        """What nobody asked for: an ephemeral node that goes with its session, and the server's own start."""
        gone = (f'session=0x{session[0]:x}\tuser=root\toperation=ephemeralZNodeDeletionOnSessionCloseOrExpire'
                '\tznode=/own\tresult=success').replace('root', getpass.getuser())
        for server in self.servers:
            wait_for(f'the end of /own in the audit log of server {server.number}', lambda s=server: gone in log_of(s))
            demand('\toperation=serverStart\tresult=success' in log_of(server), 'no line for its start')

    def missing_files(self):
        """Two ports want them; it is said once, and the server ends as it should."""
        config = os.path.join(self.directory, 'missing.cfg')
        for words, lines in (
                ('/no/such.pem: No such file', f'client.portUnification=true\nsecureClientPort={self.base + 46}\n'
                 'ssl.keyStore.location=/no/such.pem\nssl.clientAuth=none\n'),
                ('/no/peer.pem, which ssl.quorum.* names: No such file', 'sslQuorum=true\n'
                 'ssl.quorum.keyStore.location=/no/peer.pem\nssl.quorum.trustStore.location=/no/peer.pem\n')):
            with open(config, 'w') as f:
                f.write(f'dataDir={self.directory}/missing\nclientPort={self.base + 45}\n{lines}')
            ended = subprocess.run([self.synod, 'coordinator', '--config', config], capture_output=True, text=True,
                                   timeout=60)
            demand(ended.returncode != 0 and ended.stderr.count(words) == 1,
                   f'without its files a server ends with {ended.returncode}: {ended.stderr}')

    def strangers(self):
        port = self.servers[0].secure_port
        demand(self.ask(port, 'client') == 'imok', 'a word by TLS')
        demand(self.ask(port) == '', 'a client without a certificate is answered')

    def change_over(self, client):
        """Round by round, one server after the other: first TLS to those that take both, then nothing else."""
        writes = 0
        for lines in (('portUnification=true', 'sslQuorum=true'), ('sslQuorum=true',)):
            for server in self.servers:
                server.stop()
                server.configure(*lines)
                server.start()
                while not server.votes():
                    client.retry(client.set, '/own', b'%d' % writes)
                    writes += 1
        print(f' all speak TLS to each other; {writes} writes meanwhile', flush=True)

    def only_servers_at_the_peer_port(self):
        port = self.servers[0].peer_port
        with self.handshake(port, 'client') as connection:
            demand(connection.recv(1) == b'', 'a client\'s certificate opens the port of the servers')
        with self.handshake(port, 'zk2') as connection:
            connection.settimeout(0.3)
            try:
                connection.recv(1)
                demand(False, 'a server\'s certificate does not open the port of the servers')
            except socket.timeout:
                pass

    def new_certificate(self):
        def number():
            with self.handshake(self.servers[0].secure_port, 'client') as connection:
                return connection.getpeercert()['serialNumber']
        before = number()
        os.remove(self.file('zk1'))
        self.run_synod('tls', 'init', 'zk1', '--dir', self.files)
        wait_for('the new certificate without a restart', lambda: number() != before, timeout=20)

    def master(self):
        """It leads by TLS, and so does its sentinel's work."""
        names = self.run_synod('zk', 'ls', '/', '--zk', self.url).split()
        demand('mine' in names, f'synod zk ls by TLS: {names}')

        def contenders():
            listed = subprocess.run([self.synod, 'zk', 'ls', '/mesos', '--zk', self.url], capture_output=True,
                                    text=True)
            return [name for name in listed.stdout.split() if name.startswith('json.info_')]
        with open(os.path.join(self.directory, 'master.log'), 'w') as log:
            master = subprocess.Popen([self.synod, 'master', f'--zk={self.url}', '--ip=127.0.0.1',
                                       f'--port={self.base + 40}', f'--work_dir={self.directory}/master'],
                                      stderr=log, stdout=log)
        try:
            wait_for('a master that stands for election', contenders, timeout=20)
        finally:
            master.kill()
            master.wait()
        wait_for('its session ends with it', lambda: not contenders(), timeout=SENTINEL_SECONDS)


def main():
    parser = argparse.ArgumentParser(description=__doc__.split('\n')[0])
    parser.add_argument('--synod', default='build/synod')
    options = parser.parse_args()
    logging.getLogger('kazoo').setLevel(logging.CRITICAL)
    return play(Scene(os.path.abspath(options.synod)))


if __name__ == '__main__':
    sys.exit(main())
