#!/usr/bin/env python3
"""CPU for each request of the ingress and the data plane, beside HAProxy, nginx and dnsmasq.

    proxies.py --synod PROGRAM [--requests N] [--rounds N] [--only ROW,...]

All proxies stand in front of the same nginx, which runs as an app, and get the same load from h2load or dnsperf. They
take turns in each round; the median counts. The figure is the CPU time of the proxy's whole process.

HOSTS, PATHS and HEADERS ask an ingress that has 1,000 HTTPRoutes of each kind for the newest one. They are compared
with the ingress of the other rows, which has only labels.
"""
import argparse
import contextlib
import dataclasses
import glob
import json
import os
import re
import statistics
import subprocess
import sys
import urllib.request
from collections.abc import Callable

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '../test/system'))
from cluster import Cluster, Failed, wait_for  # noqa: E402
from ingress_rig import certificate, listens  # noqa: E402
from names import ask, leader, pids  # noqa: E402
from ports import free_base_port  # noqa: E402

CONNECTIONS = 32
ROUTES = 1000
NGINX_BASE = '''
daemon off; master_process off; pid {folder}/{name}.pid;
events {{ worker_connections 1024; }}
http {{
  access_log off; keepalive_requests 100000000;
  client_body_temp_path {folder}; proxy_temp_path {folder}; fastcgi_temp_path {folder}; uwsgi_temp_path {folder};
  scgi_temp_path {folder};
'''
BACKEND = NGINX_BASE + '''
  server {{ listen 127.0.0.1:@0; listen 127.0.0.1:@1; return 200 "{body}"; }}
}}
'''
NGINX = NGINX_BASE + '''
  upstream app {{ server 127.0.0.1:{backend}; keepalive 64; keepalive_requests 100000000; }}
  server {{
    listen 127.0.0.1:{plain}; listen 127.0.0.1:{tls} ssl http2;
    ssl_protocols TLSv1.3; ssl_certificate {folder}/any.crt; ssl_certificate_key {folder}/any.key;
    location / {{
      proxy_pass http://app; proxy_http_version 1.1; proxy_set_header Connection ""; proxy_set_header Host $http_host;
      proxy_set_header X-Forwarded-For $remote_addr;
    }}
  }}
}}
'''
HAPROXY = '''
global
  nbthread 1
  maxconn 400
defaults
  timeout connect 5s
  timeout client 20s
  timeout server 20s
listen web
  mode http
  option forwardfor
  bind 127.0.0.1:{plain}
  bind 127.0.0.1:{tls} ssl crt {folder}/any.pem alpn h2,http/1.1
  server one 127.0.0.1:{backend}
listen raw
  mode tcp
  bind 127.0.0.1:{tcp}
  server one 127.0.0.1:{backend}
'''


@dataclasses.dataclass
class Contender:
    pid: int
    load: Callable[[int], None]


def cpu_nanoseconds(pid: int) -> int:
    total = 0
    for path in glob.glob(f'/proc/{pid}/task/*/schedstat'):
        with open(path, encoding='utf-8') as stat:
            total += int(stat.read().split()[0])
    return total


def h2load(url: str, *flags: str, host: str = 'bench.test') -> Callable[[int], None]:
    def load(requests: int) -> None:
        out = subprocess.run(['h2load', '-n', str(requests), '-c', str(CONNECTIONS), '-H', f':authority: {host}',
                              *flags, url], capture_output=True, text=True, check=False).stdout
        if f' {requests} 2xx' not in out:
            raise Failed(f'h2load {url}: {out}')
    return load


def dnsperf(port: int, questions: str) -> Callable[[int], None]:
    def load(requests: int) -> None:
        out = subprocess.run(['dnsperf', '-s', '127.0.0.1', '-p', str(port), '-d', questions, '-n', str(requests),
                              '-q', str(CONNECTIONS)], capture_output=True, text=True, check=False).stdout
        answered = re.search(r'NOERROR (\d+) ', out)
        if not answered or int(answered[1]) < requests * 0.999:  # UDP may lose a few
            raise Failed(f'dnsperf at port {port}: {out}')
    return load


def write(path: str, text: str) -> str:
    with open(path, 'w', encoding='utf-8') as out:
        out.write(text)
    return path


def start_backend(cluster: Cluster, service_ports: tuple[int, int], name: str = 'bench') -> int:
    """Its port on the machine."""
    folder = cluster.directory
    template = BACKEND.format(folder='.', name='backend', body='x' * 100)
    app = {'id': f'/{name}', 'cpus': 1 if name == 'bench' else 0.1, 'mem': 128,
           'labels': {'ingress': f'{name.replace("/", ".")}.test'}, 'env': {'CONFIG': template},
           'cmd': 'echo "$CONFIG" | sed "s/@0/$PORT0/; s/@1/$PORT1/" >nginx.conf; '
                  'exec /usr/sbin/nginx -e stderr -p "$PWD" -c nginx.conf',
           'portDefinitions': [{'port': service_ports[0], 'name': 'http'}, {'port': service_ports[1], 'name': 'raw'}]}
    cluster.run('apply', write(f'{folder}/app.json', json.dumps(app)))
    with urllib.request.urlopen(f'http://{leader(cluster)}/v2/apps/{name}', timeout=30) as answer:
        port = int(json.load(answer)['app']['tasks'][0]['ports'][0])
    wait_for('the backend', lambda: listens(('127.0.0.1', port)))
    return port


def add_routes(cluster: Cluster) -> None:
    """For the ingress of the group `routed`. Each kind has a namespace, with an app that also has a label."""
    for index, kind in enumerate(('hosts', 'paths', 'headers')):
        port = 7082 + 2 * index
        start_backend(cluster, (port, port + 1), f'{kind}/app')
        routes = [{'apiVersion': 'gateway.networking.k8s.io/v1', 'kind': 'HTTPRoute',
                   'metadata': {'name': f'r{n:04}', 'namespace': kind},
                   'spec': {'parentRefs': [{'name': 'routed'}],
                            'hostnames': [f'{n}.hosts.test' if kind == 'hosts' else f'{kind}.test'],
                            'rules': [{'matches': [{'path': {'value': f'/{n}' if kind == 'paths' else '/'},
                                                    'headers': [{'name': 'tenant', 'value': str(n)}]
                                                    if kind == 'headers' else []}],
                                       'backendRefs': [{'name': 'app', 'port': port}]}]}}
                  for n in range(1, ROUTES + 1)]
        cluster.run('apply', write(f'{cluster.directory}/routes.json', json.dumps(routes)), timeout=600)


def start_routed(cluster: Cluster, stack: contextlib.ExitStack, labelled: int) -> dict[str, dict[str, Contender]]:
    """`labelled`: the pid of the other ingress."""
    add_routes(cluster)
    ports = {'synod': free_base_port(), 'labels': cluster.base_port + 41}
    process = stack.enter_context(subprocess.Popen(
        [cluster.synod, 'ingress', '--dir', cluster.directory, '--ip=127.0.0.1', f'--port={ports["synod"]}',
         '--group=routed'], stderr=subprocess.DEVNULL))
    stack.callback(process.terminate)

    def load(name: str, host: str) -> Callable[[int], None]:
        made = h2load(f'http://127.0.0.1:{ports[name]}/{ROUTES}/item', '--h1', '-H', f'tenant: {ROUTES}', host=host)

        def answers() -> bool:
            with contextlib.suppress(Failed):
                made(CONNECTIONS)
                return True
            return False
        wait_for(f'{host} at its ingress', answers)
        return made
    asked = {'hosts': f'{ROUTES}.hosts.test', 'paths': 'paths.test', 'headers': 'headers.test'}
    return {kind.upper(): {'synod': Contender(process.pid, load('synod', host)),
                           'labels': Contender(labelled, load('labels', f'{kind}.app.test'))}
            for kind, host in asked.items()}


def data_plane_pid(cluster: Cluster) -> int:
    for path in glob.glob(f'{cluster.directory}/**/dataplane/status.json', recursive=True):
        with open(path, encoding='utf-8') as status:
            return int(json.load(status)['pid'])
    return next(iter(pids(cluster, 'agent').values()))  # releases without a data plane


def start_all(cluster: Cluster, stack: contextlib.ExitStack) -> dict[str, dict[str, Contender]]:
    folder, base = cluster.directory, cluster.base_port
    plain = {'synod': base + 41, 'haproxy': base + 43, 'nginx': base + 45}
    tcp, dnsmasq, service_ports, dns = base + 47, base + 48, (7080, 7081), base + 49
    backend = start_backend(cluster, service_ports)
    with open(certificate(folder, 'any', '*.test'), encoding='utf-8') as crt, \
            open(f'{folder}/any.key', encoding='utf-8') as key:
        pem = write(f'{folder}/any.pem', crt.read() + key.read())
    configs = {name: write(f'{folder}/{name}.conf', text.format(folder=folder, name=name, backend=backend, tcp=tcp,
                                                                plain=plain[name], tls=plain[name] + 1))
               for name, text in (('nginx', NGINX), ('haproxy', HAPROXY))}
    commands = {
        'synod': [cluster.synod, 'ingress', '--dir', folder, '--ip=127.0.0.1', f'--port={plain["synod"]}',
                  f'--tls_port={plain["synod"] + 1}', f'--certificates={pem}'],
        'haproxy': ['/usr/sbin/haproxy', '-db', '-f', configs['haproxy']],
        'nginx': ['/usr/sbin/nginx', '-e', 'stderr', '-c', configs['nginx']],
        'dnsmasq': ['/usr/sbin/dnsmasq', '--keep-in-foreground', '--conf-file=/dev/null', '--no-resolv', '--no-hosts',
                    '--pid-file=', '--bind-interfaces', '--listen-address=127.0.0.1', f'--port={dnsmasq}',
                    '--host-record=bench.synod,127.0.0.1']}
    log = stack.enter_context(open(f'{folder}/proxies.log', 'w', encoding='utf-8'))
    pid = {}
    for name, command in commands.items():
        process = stack.enter_context(subprocess.Popen(command, stdout=log, stderr=log))
        stack.callback(process.terminate)
        pid[name] = process.pid
    virtual_ip = wait_for('the virtual IP', lambda: ask(('127.0.0.1', dns), 'bench.synod')[1])[0]
    for address in [*(('127.0.0.1', port) for port in (*plain.values(), dnsmasq)), (virtual_ip, service_ports[1])]:
        wait_for(str(address), lambda address=address: listens(address))
    data_plane = data_plane_pid(cluster)
    body, questions = write(f'{folder}/body', 'x' * 1000), write(f'{folder}/questions', 'bench.synod A\n')

    def all_three(scheme: str, *flags: str) -> dict[str, Contender]:
        return {name: Contender(pid[name], h2load(f'{scheme}://127.0.0.1:{port + (scheme == "https")}/', *flags))
                for name, port in plain.items()}

    def virtual(port: int, haproxy: int) -> dict[str, Contender]:
        return {'synod': Contender(data_plane, h2load(f'http://{virtual_ip}:{port}/', '--h1')),
                'haproxy': Contender(pid['haproxy'], h2load(f'http://127.0.0.1:{haproxy}/', '--h1'))}
    return {'GET': all_three('http', '--h1'), 'TLS': all_three('https', '--h1'),
            'POST': all_three('http', '--h1', '-d', body), 'HTTP/2': all_three('https'),
            'VIP-TCP': virtual(service_ports[1], tcp), 'VIP-HTTP': virtual(service_ports[0], plain['haproxy']),
            'DNS': {'synod': Contender(data_plane, dnsperf(dns, questions)),
                    'dnsmasq': Contender(pid['dnsmasq'], dnsperf(dnsmasq, questions))}}


def measure(contenders: dict[str, Contender], requests: int, rounds: int) -> dict[str, float]:
    """Microseconds for each request."""
    samples: dict[str, list[float]] = {name: [] for name in contenders}
    for contender in contenders.values():
        contender.load(10 * CONNECTIONS)
    for _ in range(rounds):
        for name, contender in contenders.items():
            before = cpu_nanoseconds(contender.pid)
            contender.load(requests)
            samples[name].append((cpu_nanoseconds(contender.pid) - before) / 1000 / requests)
    return {name: statistics.median(values) for name, values in samples.items()}


def main() -> int:
    arguments = argparse.ArgumentParser()
    arguments.add_argument('--synod', required=True)
    arguments.add_argument('--requests', type=int, default=40_000)
    arguments.add_argument('--rounds', type=int, default=3)
    arguments.add_argument('--only', default='')
    options = arguments.parse_args()
    names = ('synod', 'haproxy', 'nginx', 'dnsmasq', 'labels')
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1) as cluster, \
            contextlib.ExitStack() as stack:
        rows = start_all(cluster, stack)
        print(f'CPU microseconds for each request, {CONNECTIONS} connections; ratio: to the second figure')
        print(f'{"":10}' + ''.join(f'{name:>9}' for name in (*names, 'ratio')))
        for row in options.only.split(',') if options.only else [*rows, 'HOSTS', 'PATHS', 'HEADERS']:
            if row not in rows:
                rows |= start_routed(cluster, stack, rows['GET']['synod'].pid)
            took = measure(rows[row], options.requests, options.rounds)
            ratio = took['synod'] / took[next(name for name in names[1:] if name in took)]
            cells = ''.join(f'{took[name]:9.1f}' if name in took else f'{"-":>9}' for name in names)
            print(f'{row:10}{cells}{ratio:9.2f}', flush=True)
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'proxies.py: {failed}')
