#!/usr/bin/env python3
"""A restored cluster accepts no credential of its backup until an administrator has repeated the revocations."""
import argparse
import http.client
import json
import re
import shlex
import shutil
import socket
import ssl
import sys
import tempfile

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.security import ACL, Id, Permissions

from certificate_revocation import CONNECT
from cluster import Cluster, wait_for
from rights_people import PASSWORD, Company, by_password, demand


def status_of(cluster, headers):
    context = ssl.create_default_context(cafile=f'{cluster.directory}/tls/client.pem')
    connection = http.client.HTTPSConnection(cluster.addresses('master')[0], context=context, timeout=30)
    try:
        connection.request('GET', '/synod/v1/tokens', headers=headers)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    finally:
        connection.close()


def with_znodes(cluster, token, does, holder='client'):
    own = f'{cluster.directory}/tls/{holder}.pem'
    client = KazooClient(cluster.addresses('coordinator')[0], use_ssl=True, ca=own, certfile=own, keyfile=own)
    client.start(30)
    try:
        client.add_auth('synod', token)
        return does(client)
    except KazooException:
        return None
    finally:
        client.stop()
        client.close()


def admits(cluster, certificate):
    context = ssl.create_default_context(cafile=certificate)
    context.load_cert_chain(certificate)
    host, port = cluster.addresses('coordinator')[0].split(':')
    with context.wrap_socket(socket.create_connection((host, port), 30), server_hostname=host) as connection:
        try:
            connection.sendall(CONNECT)
            return bool(connection.recv(65536))
        except OSError:
            return False


def run(synod, folder):
    with Cluster(synod, coordinators=1, masters=1, agents=1, services=1, secure=True) as old:
        admin = Company(old, folder)
        admin.env['SYNOD_TOKEN'] = admin.run('acl', 'on', '--admin', 'olga').splitlines()[-1]
        admin.run('user', 'add', 'ann', '--password', typed=PASSWORD + '\n')
        admin.run('acl', 'grant', 'known', 'see', '/')
        leaked, kept = (json.loads(admin.run('token', 'new', 'ci', '-o', 'json')) for _ in range(2))
        private = [ACL(Permissions.ALL, Id('synod', 'ci'))]
        demand(with_znodes(old, kept['token'], lambda zk: zk.create('/builds', b'7', private)), 'no znode')
        admin.run('tls', 'client', 'bob', '--dir', f'{old.directory}/tls')
        admin.run('run', '--name', 'web', '--', 'exec sleep 1000')
        admin.run('cluster', 'backup', f'{folder}/backup')
        admin.run('token', 'revoke', leaked['id'])
        old.run('down')

        new = Cluster(synod)
        try:
            bob = shutil.copytree(f'{old.directory}/tls', f'{new.directory}/tls') + '/bob.pem'
            printed = new.run('cluster', 'restore', f'{folder}/backup', f'--auth=file://{old.directory}/tls/registry',
                              f'--base-port={new.base_port}', '--yes').stdout
            others = {'a token': {'Authorization': f'Bearer {kept["token"]}'},
                      'a password': by_password('ann', PASSWORD)}
            revoked = {'Authorization': f'Bearer {leaked["token"]}'}
            for what, headers in {'a revoked token': revoked, **others}.items():
                status, text = status_of(new, headers)
                demand(status == 401 and 'synod acl confirm' in text, f'{what}: {status} {text}')
            demand(not admits(new, bob), 'a coordinator admits an old certificate')
            admin.run('tls', 'client', 'carl', '--dir', f'{new.directory}/tls')
            demand(not with_znodes(new, leaked['token'], lambda zk: zk.get('/builds'), 'carl'), 'it reads its znode')
            local = f'--master={new.directory}/m1/master.sock'
            new.run('wait', 'web', local)

            for advised in 'token revoke', 'acl confirm':
                line = re.search(f'synod ({advised}.*)', printed)[1].replace(' ID', ' ' + leaked['id'])
                new.run(*shlex.split(line))
            for what, headers in others.items():
                wait_for(f'{what} counts', lambda headers=headers: status_of(new, headers)[0] == 200)
            demand(admits(new, bob), 'a coordinator refuses the confirmed certificate')
            demand(status_of(new, revoked)[0] == 401, 'the revoked token counts')
            demand(with_znodes(new, kept['token'], lambda zk: zk.get('/builds')), 'the other one reads no znode')
            new.run('acl', 'confirm', local)
        finally:
            new.__exit__(None, None, None)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    with tempfile.TemporaryDirectory() as folder:
        run(parser.parse_args().synod, folder)
    return 0


if __name__ == '__main__':
    sys.exit(main())
