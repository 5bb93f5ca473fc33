#!/usr/bin/env python3
"""Ten apps change ten times each, under load by HAProxy, nginx and `synod ingress`; leaders are killed meanwhile.

    scenario.py [--rounds 10]

HAProxy has the instances by SRV records, nginx each app's own address, as docs/load-balancers.md tells.
Nobody may be refused.
"""
import argparse
import http.client
import json
import os
import signal
import subprocess
import sys
import threading
import time
import urllib.request

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, '../../test/system'))
from cluster import Cluster, Failed, wait_for  # noqa: E402
from names import SERVER, leader, pids  # noqa: E402

APPS = [f'app{number}' for number in range(10)]
PORT = 7090
HAPROXY = '''
defaults
  mode http
  timeout connect 1s
  timeout client 20s
  timeout server 20s
  retries 3
  option redispatch
resolvers synod
  nameserver s1 127.0.0.1:{dns}
  accepted_payload_size 8192
  timeout resolve 200ms
  hold valid 100ms
frontend in
  bind 127.0.0.1:{port}
  use_backend %[req.hdr(host)]
{backends}
'''
BACKEND = '''
backend {app}
  server-template s 5 _http._tcp.{app}.synod resolvers synod resolve-prefer ipv4 init-addr none check inter 500ms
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
    location / {{ resolver 127.0.0.1:{dns}; set $app $http_host.synod; proxy_pass http://$app:{app}; }}
  }}
}}
'''


def definition(app, number, edition):
    return {'id': f'/{app}', 'cmd': SERVER, 'cpus': 0.01, 'mem': 32, 'instances': 2, 'env': {'EDITION': str(edition)},
            'portDefinitions': [{'port': PORT + number, 'name': 'http'}], 'labels': {'ingress': app},
            'healthChecks': [{'protocol': 'MESOS_HTTP', 'path': '/', 'intervalSeconds': 1, 'gracePeriodSeconds': 60,
                              'delaySeconds': 0}]}


def ask(cluster, method, path, body=None):
    """The leader's answer, whoever leads."""
    def answered():
        for address in cluster.addresses('services'):
            request = urllib.request.Request(f'http://{address}{path}', method=method,
                                             data=None if body is None else json.dumps(body).encode(),
                                             headers={'Content-Type': 'application/json'})
            try:
                with urllib.request.urlopen(request, timeout=10) as answer:
                    return [json.load(answer)]
            except (OSError, http.client.HTTPException, json.JSONDecodeError):
                continue
        return None
    return wait_for(f'an answer to {method} {path}', answered, timeout=60, interval=0.1)[0]


class Caller(threading.Thread):
    """Calls all apps by way of one balancer, one after the other, all the time."""

    def __init__(self, name, port):
        super().__init__(daemon=True)
        self.name, self.port, self.calls, self.over = name, port, 0, False
        self.heard, self.complaints = {}, []

    def call(self, app):
        connection = http.client.HTTPConnection('127.0.0.1', self.port, timeout=20)
        try:
            connection.request('GET', '/', headers={'Host': app})
            answer = connection.getresponse()
            text = answer.read().decode()
            return (text, '') if answer.status == 200 else ('', f'{answer.status}')
        except (OSError, http.client.HTTPException) as error:
            return '', repr(error)
        finally:
            connection.close()

    def run(self):
        while not self.over:
            for app in APPS:
                text, trouble = self.call(app)
                self.calls += 1
                if trouble:
                    self.complaints.append(f'{time.strftime("%T")} {app}: {trouble}')
                else:
                    self.heard[app] = text
                time.sleep(0.002)


def start(cluster, port, dns):
    """The balancers, and who calls by them."""
    files = {'haproxy': HAPROXY.format(dns=dns, port=port, backends=''.join(BACKEND.format(app=app) for app in APPS)),
             'nginx': NGINX.format(folder=cluster.directory, dns=dns, port=port + 1, app='$port')}
    ports = '\n'.join(f'    {app} {PORT + number};' for number, app in enumerate(APPS))
    files['nginx'] = files['nginx'].replace('  server {', f'  map $http_host $port {{\n{ports}\n  }}\n  server {{', 1)
    programs = []
    for name, flags in (('haproxy', ['-db', '-f']), ('nginx', ['-c'])):
        path = os.path.join(cluster.directory, f'{name}.conf')
        with open(path, 'w', encoding='utf-8') as out:
            out.write(files[name])
        programs.append(subprocess.Popen([name, *flags, path], stderr=subprocess.DEVNULL))
    programs.append(subprocess.Popen([cluster.synod, 'ingress', '--dir', cluster.directory, '--ip', '127.0.0.1',
                                      '--port', str(port + 2)], stderr=subprocess.DEVNULL))
    callers = [Caller(name, port + number) for number, name in enumerate(('HAProxy', 'nginx', 'synod ingress'))]
    return programs, callers


def change_all(cluster, edition, callers):
    def deployed():
        return not ask(cluster, 'GET', '/v2/deployments')

    for number, app in enumerate(APPS):
        ask(cluster, 'PUT', f'/v2/apps/{app}?force=true', definition(app, number, edition))
    if edition % 2 == 0:
        os.kill(pids(cluster, 'services')[leader(cluster)], signal.SIGKILL)
        os.kill(pids(cluster, 'master')[cluster.status()['leader']['master']['address']], signal.SIGKILL)
    for caller in callers:
        wait_for(f'edition {edition} by way of {caller.name}',
                 lambda caller=caller: all(caller.heard.get(app) == str(edition) for app in APPS), timeout=120)
    wait_for('the end of the changes', deployed, timeout=120, interval=0.2)


def main():
    arguments = argparse.ArgumentParser()
    arguments.add_argument('--rounds', type=int, default=10)
    options = arguments.parse_args()
    with Cluster(os.environ.get('SYNOD', os.path.join(HERE, '../../build/synod')), services=2) as cluster:
        for number, app in enumerate(APPS):
            ask(cluster, 'PUT', f'/v2/apps/{app}', definition(app, number, 0))
        programs, callers = start(cluster, cluster.base_port + 44, cluster.base_port + 49)
        try:
            for caller in callers:
                for app in APPS:
                    wait_for(f'{app} by way of {caller.name}', lambda c=caller, a=app: c.call(a)[0] == '0', timeout=120)
            for caller in callers:
                caller.start()
            for edition in range(1, options.rounds + 1):
                began = time.monotonic()
                change_all(cluster, edition, callers)
                print(f' {10 * edition} changes, {time.monotonic() - began:.0f} s; ' + ', '.join(
                    f'{caller.name} {len(caller.complaints)} of {caller.calls}' for caller in callers), flush=True)
            for caller in callers:
                caller.over = True
                caller.join(timeout=30)
        finally:
            for program in programs:
                program.terminate()
                program.wait()
        refused = [f'{caller.name}: {caller.complaints[:5]}' for caller in callers if caller.complaints]
        if refused:
            raise Failed('; '.join(refused))
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'balancers: {failed}')
