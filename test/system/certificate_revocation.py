#!/usr/bin/env python3
"""A revoked certificate loses its open connections and its tokens, and is not renewed.

    certificate_revocation.py --synod build/synod
"""
import argparse
import contextlib
import json
import os
import shutil
import socket
import ssl
import struct
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402
from rights_people import Company, demand  # noqa: E402

# A ZooKeeper session that may be idle for 40 s.
CONNECT = struct.pack('>iiqiqi16s', 44, 0, 0, 40000, 0, 16, b'')
HEALTH = b'GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n'


class Site(Company):
    def __init__(self, cluster: Cluster, folder: str) -> None:
        super().__init__(cluster, folder)
        self.ca = os.path.join(cluster.directory, 'tls')
        self.run('tls', 'auto', '--dir', self.ca)
        self.run('tls', 'client', 'ann', 'bob', '--days=1', '--dir', self.ca)
        self.copy = shutil.copytree(self.ca, folder + '/copy')  # hears of no revocation
        self.env['SYNOD_TOKEN'] = self.run('acl', 'on', '--admin', 'olga').splitlines()[-1]
        self.tokens = {}
        for name in ('ann', 'bob'):
            self.run('acl', 'grant', name, 'see', '/')
            made = self.attempt('token', 'new', name, '--for=365d', '--output=json', '--master', self.master(),
                                '--tls', f'{self.ca}/{name}.pem', token='')
            demand(made.returncode == 0, f'a token of {name}: {made.stderr}')
            self.tokens[name] = json.loads(made.stdout)
        self.connections = {name: self.connect(name) for name in ('ann', 'bob')}
        self.run('tls', 'revoke', 'bob', '--dir', self.ca)

    def attempt(self, *words: str, token: str | None = None) -> subprocess.CompletedProcess[str]:
        env = self.env if token is None else {**self.env, 'SYNOD_TOKEN': token}
        return subprocess.run([self.c.synod, *words], capture_output=True, text=True, timeout=60, env=env)

    def connect(self, name: str) -> dict[str, ssl.SSLSocket]:
        context = ssl.create_default_context(cafile=f'{self.ca}/authority.pem')
        context.load_cert_chain(f'{self.ca}/{name}.pem')
        found = {}
        for role in ('master', 'agent', 'services', 'coordinator'):
            host, port = self.c.addresses(role)[0].split(':')
            found[role] = context.wrap_socket(socket.create_connection((host, port), 30), server_hostname=host)
            found[role].sendall(CONNECT if role == 'coordinator' else HEALTH)
            demand(found[role].recv(65536), f'the {role} does not admit {name}')
            found[role].setblocking(False)
        return found

    def open_connections(self, name: str) -> list[str]:
        still = []
        for role, connection in self.connections[name].items():
            with contextlib.suppress(OSError):
                try:
                    while connection.recv(65536):
                        pass
                except ssl.SSLWantReadError:
                    still.append(role)
        return still

    def its_connections_are_closed(self) -> None:
        wait_for('those of bob to close', lambda: not self.open_connections('bob'), timeout=15)
        demand(len(self.open_connections('ann')) == 4, f'of ann only {self.open_connections("ann")} are open')

    def its_tokens_expire_with_it(self) -> None:
        token = self.tokens['ann']
        demand(token['shortened'] and 0 < token['until'] / 1000 - time.time() <= 86400, f'until {token["until"]}')
        demand(token['parent'] == 'the certificate of ann', f'its parent: {token["parent"]}')

    def its_tokens_are_revoked(self) -> None:
        demand('revoked' in self.attempt('ps', token=self.tokens['bob']['token']).stderr, 'the token of bob works')
        demand(self.attempt('ps', token=self.tokens['ann']['token']).returncode == 0, 'the token of ann does not')

    def it_is_not_renewed(self) -> None:
        cluster = ['--master', self.master(), '--tls', f'{self.ca}/ann.pem']
        for directory, flags in ((self.ca, []), (self.copy, cluster)):
            said = self.run('tls', 'renew', '--dir', directory, *flags)
            demand(f'renewed  {directory}/ann.pem' in said and f'skipped  {directory}/bob.pem' in said, said)
            named = self.attempt('tls', 'renew', 'bob', '--dir', directory)
            demand(named.returncode == 1 and '--force' in named.stderr, f'by name: {named.stdout}{named.stderr}')

    def unless_that_is_forced(self) -> None:
        self.run('tls', 'renew', 'bob', '--force', '--dir', self.ca)
        made = self.attempt('token', 'new', 'bob', '--master', self.master(), '--tls', f'{self.ca}/bob.pem', token='')
        demand(made.returncode == 0 and self.attempt('ps', token=made.stdout.strip()).returncode == 0, made.stderr)
        self.run('tls', 'renew', 'bob', '--dir', self.ca)


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', default='build/synod')
    options = parser.parse_args()
    failed = 0
    with tempfile.TemporaryDirectory() as folder, \
            Cluster(options.synod, secure='true', coordinators=1, masters=1, agents=1, services=1) as cluster:
        site = Site(cluster, folder)
        for step in (site.its_connections_are_closed, site.its_tokens_expire_with_it, site.its_tokens_are_revoked,
                     site.it_is_not_renewed, site.unless_that_is_forced):
            try:
                step()
                print(f' {step.__name__.replace("_", " ")}', flush=True)
            except Failed as error:
                failed += 1
                print(f'FAILED: {step.__name__}: {error}', flush=True)
    return 1 if failed else 0


if __name__ == '__main__':
    sys.exit(main())
