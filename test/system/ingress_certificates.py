#!/usr/bin/env python3
"""The cluster's certificates at its ingresses, from teams' secrets and from pebble, with access control on."""
import argparse
import contextlib
import http.client
import os
import pathlib
import signal
import ssl
import subprocess
import sys
import tempfile

from cluster import Cluster, Failed, wait_for
from ingress_labels import Teams, app
from pebble import Pebble, presented, self_signed
from ports import free_base_port
from rights import demand

HTTP_ROUTE = {'apiVersion': 'gateway.networking.k8s.io/v1', 'kind': 'HTTPRoute',
              'metadata': {'name': 'api', 'namespace': 'shop'},
              'spec': {'parentRefs': [{'name': 'external'}], 'hostnames': ['api.acme.test'],
                       'rules': [{'filters': [{'type': 'RequestRedirect', 'requestRedirect': {'scheme': 'https'}}]}]}}


class Certificates(Teams):
    def __init__(self, cluster, folder, stack):
        super().__init__(cluster, folder)
        self.stack, self.port = stack, free_base_port()
        self.begin()
        self.https = self.ingress(0)[0]

    def ingress(self, number, *flags):
        port = self.port + 10 + 2 * number
        process = self.stack.enter_context(subprocess.Popen(
            [self.c.synod, 'ingress', '--dir', self.c.directory, '--ip=127.0.0.1', f'--port={port}',
             f'--tls_port={port + 1}', f'--work_dir={self.folder}/ingress{number}', *flags]))
        self.stack.callback(process.kill)
        return ('127.0.0.1', port + 1), process

    def store(self, who, secret, *hosts):
        """Returns what a client then sees."""
        path = self_signed(self.folder, secret.replace('/', '_'), *(f'DNS:{host}' for host in hosts))
        who.run('secret', 'set', secret, typed=path.read_text().strip() + path.with_suffix('.key').read_text())
        return ssl.PEM_cert_to_DER_cert(path.read_text())

    def presents(self, host, certificate, at=None):
        wait_for(f'a certificate for {host}', lambda: presented(at or self.https, host) == certificate)

    def issued(self, pebble, host):
        return wait_for(f'pebble to issue {host}', lambda: presented(self.https, host, pebble.root), 90, 0.2)

    def warns(self, who, words, *command):
        wait_for(f'{command} to say {words}', lambda: words in subprocess.run(
            [self.c.synod, *command], capture_output=True, text=True, env=who.env).stdout, 60, 0.2)

    def a_secret_serves_the_hosts_of_its_team(self):
        self.accepted('ann', app('/shop/web', ingress='shop.test,www.shop.test'))
        self.olga.run('ingress', 'assign', '*', '/evil')
        self.accepted('eve', app('/evil/web', ingress='evil.test,*'))
        eves = self.store(self.eve, '/evil/ingress-tls/all', 'evil.test', 'shop.test', '*.shop.test')
        self.presents('evil.test', eves)
        demand(not presented(self.https, 'shop.test') and not presented(self.https, 'www.shop.test'), 'eve has them')
        wildcard = self.store(self.olga, '/ingress-tls/all', '*.shop.test')
        self.presents('WWW.shop.test', wildcard)
        self.presents('unrouted.shop.test', wildcard)
        for _ in range(2):
            self.anns = self.store(self.ann, '/shop/ingress-tls/web', 'shop.test', 'www.shop.test')
            self.presents('www.shop.test', self.anns)
        self.eve.run('delete', 'evil/web')
        self.presents('evil.test', None)
        self.warns(self.eve, 'names no host that /evil routes', 'status')
        self.eve.run('secret', 'set', '/evil/ingress-tls/all', typed='no PEM\n')
        self.warns(self.eve, 'must be PEM', 'ingress', 'certificates')
        demand('shop' not in self.eve.run('ingress', 'certificates', '-o', 'json').stdout, 'eve sees hosts of ann')

    def neither_a_guest_nor_a_weak_key_replaces_a_certificate(self):
        self.accepted('olga', app('/evil/deep/blog', ingress='shop.test/blog,blog.test'))
        self.presents('blog.test', self.store(self.eve, '/evil/deep/ingress-tls/blog', 'shop.test', 'blog.test'))
        demand(presented(self.https, 'shop.test') == self.anns, "the guest's certificate is presented")
        weak = subprocess.run('openssl req -x509 -newkey rsa:512 -nodes -keyout - -subj /CN=weak '
                              '-addext subjectAltName=DNS:blog.test'.split(), capture_output=True, text=True)
        self.eve.run('secret', 'set', '/evil/deep/ingress-tls/blog', typed=weak.stdout)
        self.warns(self.eve, 'an ingress cannot load it', 'ingress', 'certificates')
        self.eve.run('delete', 'evil/deep/blog')

    def no_person_reads_a_key(self):
        def ask(certificate, role, *more):
            return ''.join(subprocess.run(
                ['curl', '-sk', '-d{}', '-HX-Synod-Ingress: 1', '-HX-Synod-Console: 1', *more, '--cert',
                 f'{self.c.directory}/tls/{certificate}.pem', f'https://{address}/synod/v1/certificate-keys'],
                capture_output=True, text=True, check=True).stdout for address in self.c.addresses(role))
        demand('PRIVATE' in ask('server', 'services'), 'a node does not get the keys')
        for role, refusal in ('services', 'only to a node'), ('master', 'No such path'):
            printed = ask('client', role, f'-HAuthorization: Bearer {self.tokens["olga"]}')
            demand('PRIVATE' not in printed and refusal in printed, f'olga at {role}: {printed}')
        reader = {**app('/shop/reader'), 'secrets': {'k': {'source': '/shop/ingress-tls/web'}},
                  'env': {'K': {'secret': 'k'}}}
        demand(self.put('ann', reader)[0] == 422, 'an app of the team reads the key')
        demand(os.stat(f'{self.folder}/ingress0/cluster-certificates').st_mode & 0o77 == 0, 'others read the cache')

    def a_new_ingress_has_them_and_its_files_win(self):
        os.mkdir(f'{self.folder}/files')
        own = self_signed(f'{self.folder}/files', 'own', 'DNS:shop.test')
        at, _ = self.ingress(1, f'--certificates={self.folder}/files')
        self.presents('www.shop.test', self.anns, at)
        self.presents('shop.test', ssl.PEM_cert_to_DER_cert(own.read_text()), at)

    def routed_hosts_get_certificates(self):
        self.pebble = self.stack.enter_context(
            Pebble(self.folder, '127.0.0.1', self.port, ('127.0.0.1', self.port + 10)))
        self.pebble.resolve('broken.acme.test', '127.0.0.2')
        self.olga.run('ingress', 'assign', '*.acme.test', '/shop')
        self.accepted('ann', app('/shop/acme', ingress='broken.acme.test,web.acme.test,*.acme.test,outside.test'))
        self.accepted('ann', app('/shop/blocked', HAPROXY_0_VHOST='blocked.acme.test', HAPROXY_0_AUTH='a:b:c'))
        self.ann.run('apply', self.file_of(HTTP_ROUTE))
        issuer = self.file_of(self.pebble.issuer('acme.test', 'shop.test'))
        demand(self.call('ann', 'PUT', '/synod/v1/apply/routes', self.pebble.issuer())[0] == 403, 'ann has an issuer')
        demand('issuer:pebble' in self.olga.run('plan', issuer, code=2).stdout, 'plan is silent')
        self.olga.run('apply', issuer)
        self.olga.run('plan', issuer)
        demand('acme.test' in self.olga.run('inspect', 'issuer:pebble').stdout, 'inspect is silent')
        second = self.file_of(self.pebble.issuer(name='two'))
        demand('one issuer' in self.olga.run('apply', second, code=2).stderr, 'there are two issuers')
        for host in 'web', 'api', 'blocked':
            self.issued(self.pebble, f'{host}.acme.test')
        for command in ('status',), ('doctor',), ('explain', 'shop/acme'):
            self.warns(self.olga if command == ('doctor',) else self.ann, 'broken.acme.test: the order', *command)
        self.pebble.resolve('broken.acme.test', '127.0.0.1')
        self.ann.refused('ingress', 'retry', 'broken.acme.test')
        self.olga.run('ingress', 'retry', 'broken.acme.test')
        self.issued(self.pebble, 'broken.acme.test')
        demand(self.pebble.count('Issued certificate') == 4, 'it has ordered more than it needs')
        with contextlib.closing(http.client.HTTPConnection('127.0.0.1', self.port + 10)) as connection:
            connection.request('GET', '/.well-known/acme-challenge/token', headers={'Host': 'outside.test'})
            demand(connection.getresponse().status == 503, 'an app outside the zones does not get its challenges')

    def an_order_survives_a_failover(self):
        before = presented(self.https, 'web.acme.test')
        self.pebble.process.send_signal(signal.SIGSTOP)
        self.accepted('ann', app('/shop/late', ingress='late.acme.test'))
        wait_for('lego', lambda: list(pathlib.Path(self.c.directory).glob('s?/acme/*/log')))
        self.a_new_leader()
        self.pebble.process.send_signal(signal.SIGCONT)
        self.issued(self.pebble, 'late.acme.test')
        demand(presented(self.https, 'web.acme.test') == before, 'the new leader has ordered it again')
        demand(self.pebble.count('There are now [2-9] accounts') == 0, 'the new leader has another account')
        wait_for('no key to be left', lambda: not list(pathlib.Path(self.c.directory).glob('s?/acme/*')))

    def another_server_replaces_and_renews_them(self):
        brief = self.stack.enter_context(
            Pebble(self.folder, '127.0.0.1', self.port + 4, ('127.0.0.1', self.port + 10), lifetime_s=30))
        self.olga.run('apply', self.file_of(brief.issuer('web.acme.test')))
        first = self.issued(brief, 'web.acme.test')
        wait_for('a renewal', lambda: presented(self.https, 'web.acme.test', brief.root) not in (first, None), 90, 0.2)
        self.olga.run('delete', 'issuer:pebble')
        self.issued(self.pebble, 'api.acme.test')

    def an_ingress_restarts_without_the_cluster(self):
        at, process = self.ingress(2)
        self.presents('shop.test', self.anns, at)
        wait_for('the cached table', lambda: os.path.exists(f'{self.folder}/ingress2/names'))
        process.kill()
        process.wait()
        servers = [one['pid'] for one in self.c.of_role('services')]
        for pid in servers:
            os.kill(pid, signal.SIGSTOP)
        try:
            self.presents('shop.test', self.anns, self.ingress(2)[0])
        finally:
            for pid in servers:
                os.kill(pid, signal.SIGCONT)


def main():
    arguments = argparse.ArgumentParser()
    arguments.add_argument('--synod', required=True)
    options = arguments.parse_args()
    with tempfile.TemporaryDirectory() as folder, \
            Cluster(options.synod, secure='true', coordinators=1, masters=1, agents=1, services=2) as cluster, \
            contextlib.ExitStack() as stack:
        test = Certificates(cluster, folder, stack)
        for step in (test.a_secret_serves_the_hosts_of_its_team, test.no_person_reads_a_key,
                     test.neither_a_guest_nor_a_weak_key_replaces_a_certificate,
                     test.a_new_ingress_has_them_and_its_files_win, test.routed_hosts_get_certificates,
                     test.an_order_survives_a_failover, test.another_server_replaces_and_renews_them,
                     test.an_ingress_restarts_without_the_cluster):
            step()
            print(f' {step.__name__}', flush=True)
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'ingress_certificates.py: {failed}')
