#!/usr/bin/env python3
"""Other balancers find apps by DNS (docs/load-balancers.md): HAProxy by SRV records, nginx by an app's own address.

    names_balancers.py --synod PROGRAM [--changes N]

Callers of both, of the own address and of the ingress notice no change; leaders are killed in every tenth.
"""
import argparse
import os
import shutil
import signal
import subprocess
import sys
import urllib.request

from cluster import Cluster, Failed, wait_for
from ingress import put
from names import PORT, Caller, app, leader, pids
from names_clients import ask

HAPROXY = '''
defaults
  mode http
  timeout connect 1s
  timeout client 10s
  timeout server 10s
  retries 3
  option redispatch
resolvers synod
  nameserver s1 127.0.0.1:{dns}
  accepted_payload_size 8192
  timeout resolve 200ms
  hold valid 100ms
frontend in
  bind 127.0.0.1:{port}
  default_backend web
backend web
  server-template web 5 _http._tcp.web.shop.synod resolvers synod resolve-prefer ipv4 init-addr none check inter 200ms
'''
NGINX = '''
daemon off;
pid {folder}/nginx.pid;
error_log {folder}/nginx.log;
events {{}}
http {{
  access_log off;
  client_body_temp_path {folder}; proxy_temp_path {folder}; fastcgi_temp_path {folder}; uwsgi_temp_path {folder};
  scgi_temp_path {folder};
  server {{
    listen 127.0.0.1:{port};
    location / {{ resolver 127.0.0.1:{dns}; set $web web.shop.synod; proxy_pass http://$web:{app}; }}
  }}
}}
'''


def heard(port: int) -> str:
    """What the app says by way of the balancer; '' if nobody answers."""
    try:
        with urllib.request.urlopen(f'http://127.0.0.1:{port}/', timeout=5) as answer:
            return str(answer.read().decode())
    except OSError:
        return ''


def edition(number: int) -> dict[str, object]:
    return {**app(number), 'labels': {'ingress': '*'}}


def changes_are_not_noticed(cluster: Cluster, addresses: dict[str, str], changes: int) -> None:
    callers = {name: Caller(f'http://{address}/') for name, address in addresses.items()}
    for caller in callers.values():
        caller.start()
    for number in range(2, changes + 2):
        changing = put(cluster, edition(number), wait=False)
        wait_for(f'edition {number} for all', lambda: all(str(number) in one.heard for one in callers.values()), 90)
        if number % 10 == 0:
            os.kill(pids(cluster, 'services')[leader(cluster)], signal.SIGKILL)
            os.kill(pids(cluster, 'master')[cluster.status()['leader']['master']['address']], signal.SIGKILL)
        changing.wait(timeout=90)
    for name, caller in callers.items():
        print(f' {name}: {caller.calls} calls in {changes} changes, {len(caller.complaints)} failed')
    if any(caller.complaints for caller in callers.values()):
        raise Failed(str({name: caller.complaints[:3] for name, caller in callers.items()}))


def main() -> int:
    arguments = argparse.ArgumentParser()
    arguments.add_argument('--synod', required=True)
    arguments.add_argument('--changes', type=int, default=1)
    options = arguments.parse_args()
    os.environ['PATH'] += ':/usr/sbin'
    missing = [name for name in ('haproxy', 'nginx', 'dig') if shutil.which(name) is None]
    if missing:
        print(f'not there: {missing}')
        return 77
    with Cluster(options.synod, services=2) as cluster:
        dns, first = cluster.base_port + 49, cluster.base_port + 44
        put(cluster, edition(1))
        programs = [subprocess.Popen([cluster.synod, 'ingress', '--dir', cluster.directory, '--ip', '127.0.0.1',
                                      '--port', str(first + 2)], stderr=subprocess.DEVNULL)]
        try:
            for name, text, flags, port in (('haproxy', HAPROXY, ['-db', '-f'], first),
                                            ('nginx', NGINX, ['-c'], first + 1)):
                path = os.path.join(cluster.directory, f'{name}.conf')
                with open(path, 'w', encoding='utf-8') as out:
                    out.write(text.format(dns=dns, port=port, folder=cluster.directory, app=PORT))
                programs.append(subprocess.Popen([name, *flags, path], stderr=subprocess.DEVNULL))
                wait_for(f'an answer by way of {name}', lambda port=port: heard(port) == '1', timeout=60)
            wait_for('an answer by way of the ingress', lambda: heard(first + 2) == '1')
            addresses = {name: f'127.0.0.1:{first + i}' for i, name in enumerate(('haproxy', 'nginx', 'ingress'))}
            addresses['own address'] = f'{ask(("127.0.0.1", dns), "web.shop.synod")[1][0]}:{PORT}'
            changes_are_not_noticed(cluster, addresses, options.changes)
            told = subprocess.run(['dig', '+short', '-p', str(dns), '@127.0.0.1', '_http._tcp.web.shop.synod', 'SRV'],
                                  capture_output=True, text=True, check=True).stdout
            if told.count('.i.synod.') != 2:
                raise Failed(f'dig: {told}')
        finally:
            for program in programs:
                program.terminate()
                program.wait()
    return 0


if __name__ == '__main__':
    sys.exit(main())
