#!/usr/bin/env python3
"""grpcurl through the ingress, and the manual's recipe for Traefik."""
import base64
import contextlib
import http.client
import json
import os
import re
import shutil
import subprocess
import sys

import yaml

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, '../../test/system'))
from cluster import Cluster, Failed, wait_for  # noqa: E402
from ingress import SERVER, Ingress, put  # noqa: E402
from names import ask, demand  # noqa: E402

SERVICE_PORT = 7051


def grpcurl(address: str, method: str, messages: list[str], *flags: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(['grpcurl', '-import-path', HERE, '-proto', 'echo.proto', '-authority', 'shop.example.com',
                           '-max-time', '20', '-d', '@', *flags, address, f'Echo/{method}'],
                          input=''.join(json.dumps({'text': text}) for text in messages), capture_output=True,
                          text=True,
                          check=False)


def grpc_passes_the_ingress(cluster: Cluster) -> None:
    with open(f'{HERE}/server.py', encoding='utf-8') as server:
        environment = {'SERVER': server.read(), 'PYTHONPATH': os.environ['PYTHONPATH']}
    put(cluster, {'id': '/echo', 'cmd': f'exec {sys.executable} -c "$SERVER"', 'cpus': 0.1, 'mem': 128,
                  'env': environment, 'portDefinitions': [{'port': SERVICE_PORT, 'name': 'grpc'}],
                  'labels': {'ingress': 'shop.example.com'}})
    with Ingress(cluster) as ingress:
        plain = f'127.0.0.1:{ingress.port}'
        wait_for('a call', lambda: grpcurl(plain, 'Say', ['one'], '-plaintext').returncode == 0, interval=0.3)
        trusted = ('-cacert', f'{ingress.certificates}/shop.example.com.pem')
        virtual_ip = wait_for('the virtual IP', lambda: ask(('127.0.0.1', cluster.base_port + 49), 'echo.synod')[1])[0]
        for address, flags in ((plain, ('-plaintext',)), (f'127.0.0.1:{ingress.tls_port}', trusted),
                               (f'{virtual_ip}:{SERVICE_PORT}', ('-plaintext',))):
            messages = ['one', 'x' * 1_000_000, 'three']
            got = grpcurl(address, 'Chat', messages, *flags)
            demand(re.findall(r'"text": "(.*)"', got.stdout) == messages, f'a stream at {address}: {got.stderr}')
            got = grpcurl(address, 'Fail', [''], *flags)
            demand('NotFound' in got.stderr and 'no such thing' in got.stderr, f'an error at {address}: {got.stderr}')
        cluster.run('scale', 'echo', '0')
        wait_for('UNAVAILABLE', lambda: 'Unavailable' in grpcurl(plain, 'Say', [''], '-plaintext').stderr,
                 interval=0.3)
    print(' grpcurl: calls, streams and errors, with and without TLS, and at the virtual IP', flush=True)


def traefik_runs_as_printed(cluster: Cluster) -> None:
    with open(f'{HERE}/../../docs/load-balancers.md', encoding='utf-8') as page:
        section = page.read().split('## Traefik as an app')[1].split('\n## ')[0]
    traefik, web = (yaml.safe_load(block) for block in re.findall(r'```yaml\n(.*?)```', section, re.S))
    port = cluster.base_port + 99  # one that the agent offers
    traefik['portDefinitions'][0]['port'] = port
    traefik['env']['SCHEDULER'] = cluster.addresses('services')[0]
    traefik['cmd'] = traefik['cmd'].replace('traefik', str(shutil.which('traefik')), 1).replace('=:', '=127.0.0.1:')
    put(cluster, traefik)
    put(cluster, {**web, 'cmd': SERVER, 'env': {'EDITION': '1'}})

    def get(password: str) -> tuple[int, str]:
        credentials = base64.b64encode(f'ann:{password}'.encode()).decode()
        with contextlib.suppress(OSError), contextlib.closing(http.client.HTTPConnection('127.0.0.1', port)) as client:
            client.request('GET', '/shop/cart',
                           headers={'Host': 'example.com', 'Authorization': f'Basic {credentials}'})
            response = client.getresponse()
            return response.status, response.read().decode()
        return 0, ''
    wait_for('a response through Traefik', lambda: get('secret') == (200, '1 127.0.0.1 /cart'), timeout=60,
             interval=0.3)
    demand(get('wrong')[0] == 401, 'a wrong password')
    demand(any(get('secret')[0] == 429 for _ in range(300)), 'no rate limit')
    print(' Traefik as an app: rewrite, authentication and rate limit', flush=True)


def main() -> int:
    with Cluster(os.environ['SYNOD'], coordinators=1, masters=1, agents=1, services=1) as cluster:
        grpc_passes_the_ingress(cluster)
        traefik_runs_as_printed(cluster)
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'edge: {failed}')
