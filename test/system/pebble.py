"""Debian's pebble as an ACME server, with a name server of its own."""
import base64
import contextlib
import json
import os
import pathlib
import re
import socket
import ssl
import subprocess
import urllib.request

from cluster import wait_for


def self_signed(folder, name, *names):
    """The certificate's path; its key is beside it."""
    path = f'{folder}/{name}'
    subprocess.run(['openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes',
                    '-days', '90', '-subj', f'/CN={name}', '-addext', f'subjectAltName={",".join(names)}',
                    '-keyout', f'{path}.key', '-out', f'{path}.crt'], capture_output=True, check=True)
    return pathlib.Path(f'{path}.crt')


def presented(address, host, trusted=None):
    """The certificate as DER; None unless the handshake works."""
    context = ssl.create_default_context(cadata=trusted)
    if trusted is None:
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with contextlib.suppress(OSError), socket.create_connection(address, timeout=10) as plain, \
            context.wrap_socket(plain, server_hostname=host) as secure:
        return secure.getpeercert(True)
    return None


class Pebble(contextlib.ExitStack):
    """Takes four ports from `port` on. All names lead to `ingress`. It rejects a fifth of the nonces."""

    def __init__(self, folder, ip, port, ingress, lifetime_s=86400):
        super().__init__()
        self.folder, self.ip, self.port = f'{folder}/pebble{port}', ip, port
        self.ingress, self.lifetime_s = ingress, lifetime_s

    def __enter__(self):
        os.mkdir(self.folder)
        self.own = self_signed(self.folder, 'own', f'IP:{self.ip}')
        acme, management, dns, dns_management = (f'{self.ip}:{self.port + i}' for i in range(4))
        pathlib.Path(f'{self.folder}/config').write_text(json.dumps({'pebble': {
            'listenAddress': acme, 'managementListenAddress': management, 'certificate': 'own.crt',
            'privateKey': 'own.key', 'httpPort': self.ingress[1], 'certificateValidityPeriod': self.lifetime_s}}))
        self.start('pebble-challtestsrv', f'-dns01={dns}', f'-management={dns_management}', '-http01=', '-https01=',
                   '-tlsalpn01=', f'-defaultIPv4={self.ingress[0]}', '-defaultIPv6=')
        self.process = self.start('pebble', '-config=config', f'-dnsserver={dns}')
        wait_for('pebble', lambda: all(presented((self.ip, self.port + i), 'any') for i in (0, 1)))
        self.root = self.call(f'https://{management}/roots/0')
        return self

    def start(self, *command):
        log = self.enter_context(open(f'{self.folder}/{command[0]}.log', 'w', encoding='utf-8'))
        process = self.enter_context(subprocess.Popen(
            command, cwd=self.folder, stdout=log, stderr=log,
            env={**os.environ, 'PEBBLE_VA_NOSLEEP': '1', 'PEBBLE_WFE_NONCEREJECT': '20', 'PEBBLE_AUTHZREUSE': '0'}))
        self.callback(process.kill)
        return process

    def call(self, url, body=None):
        opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.own)))
        with opener.open(url, body and json.dumps(body).encode(), timeout=10) as response:
            return response.read().decode()

    def resolve(self, host, address):
        for verb, body in ('clear-a', {'host': host}), ('add-a', {'host': host, 'addresses': [address]}):
            self.call(f'http://{self.ip}:{self.port + 3}/{verb}', body)

    def count(self, pattern):
        return len(re.findall(pattern, pathlib.Path(f'{self.folder}/pebble.log').read_text()))

    def issuer(self, *zones, name='pebble'):
        solver = {'http01': {'ingress': {'class': 'nginx'}}, **({'selector': {'dnsZones': zones}} if zones else {})}
        return {'apiVersion': 'cert-manager.io/v1', 'kind': 'ClusterIssuer', 'metadata': {'name': name},
                'spec': {'acme': {'server': f'https://{self.ip}:{self.port}/dir', 'email': 'ops@example.com',
                                  'caBundle': base64.b64encode(self.own.read_bytes()).decode(),
                                  'privateKeySecretRef': {'name': 'account'}, 'solvers': [solver]}}}
