#!/usr/bin/env python3
"""Tasks reach apps by name and nothing else, wherever they run: as plain tasks, in images on the machine's network, and
in images with a network of their own. So do the apps run.

    names_inside.py --synod PROGRAM

Needs root and a real runc; ends with 77 where images cannot be run.
"""
import argparse
import json
import os
import re
import subprocess
import sys

from cluster import Failed, wait_for, why_no_images
from dataplane_clients import kernel_state
from image_registry import Image, Registry, shell_files
from image_tasks import SERVER
from images import SKIPPED, enter_network, one_agent
from ingress import put
from names_clients import ask

PLAIN_PORT, IMAGE_PORT = 7081, 80
PLAIN = '''exec /usr/bin/python3 -c "
import http.server, os
class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200); self.end_headers(); self.wfile.write(b'plain')
    def log_message(self, *_): pass
http.server.ThreadingHTTPServer(('127.0.0.1', int(os.environ['PORT0'])), Page).serve_forever()"'''


def containers_have_one_resolver_and_the_same_addresses(cluster, image):
    said = cluster.run('run', '--foreground', '--image', image, '--port', '9999', '--',
                       'cat /etc/resolv.conf; curl -sS -m 5 -w " %{remote_ip}" http://cache.synod/').stdout
    on_machine = ask(('127.0.0.1', cluster.base_port + 49), 'cache.synod')[1]
    if len(re.findall('^nameserver', said, re.M)) != 1 or said.split()[-1:] != on_machine:
        raise Failed(f'the machine finds {on_machine}; a container says:\n{said}')


def only_listed_containers_may_call(cluster, image):
    def bridged(name):
        call = f'curl -s -m 20 http://vault.synod:{PLAIN_PORT}/; echo " exit $?"; exec sleep 1000'
        return {'id': name, 'cmd': call, 'cpus': 0.05, 'mem': 32, 'networks': [{'mode': 'container/bridge'}],
                'container': {'type': 'DOCKER', 'docker': {'image': image}, 'portMappings': []}}
    put(cluster, {'id': '/vault', 'cmd': PLAIN, 'cpus': 0.05, 'mem': 64, 'portDefinitions': [{'port': PLAIN_PORT}],
                  'labels': {'discovery.callers': '/office/*'}})
    for applying in [put_later(cluster, bridged(name)) for name in ('/office/clerk', '/stranger')]:
        applying.wait(timeout=60)
    for name, is_admitted in (('office/clerk', True), ('stranger', False)):
        def said(name=name):
            text = cluster.run('logs', name).stdout
            return text if ' exit ' in text else ''
        text = wait_for(f'the call of {name}', said)
        if ('plain exit 0' in text) != is_admitted or ' exit 6' in text:
            raise Failed(f'{name} says: {text}')
    address, = ask(('127.0.0.1', cluster.base_port + 49), 'stranger.synod')[1]
    if not address.startswith('10.87.'):
        raise Failed(f'an app without ports resolves to {address}, not to its container')


def put_later(cluster, app):
    path = os.path.join(cluster.directory, app['id'].replace('/', '_') + '.json')
    with open(path, 'w', encoding='utf-8') as out:
        json.dump(app, out)
    return subprocess.Popen([cluster.synod, 'apply', '--dir', cluster.directory, path], stdout=subprocess.DEVNULL)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--base-port', type=int)
    options = parser.parse_args()
    enter_network()
    registry = Registry()
    try:
        with one_agent(options) as cluster:
            why_not = why_no_images(cluster.addresses('agent'))
            if why_not:
                print(f'skipped: {why_not}')
                return SKIPPED
            registry.push('team/server', '1', Image({'Entrypoint': ['/usr/bin/perl', '/server'], 'Cmd': ['inside']},
                                                    [{**shell_files('perl'), '/server': SERVER}]))
            registry.push('team/caller', '1', Image({}, [shell_files('curl', 'cat', 'sleep')]))
            caller = f'{registry.host}/team/caller:1'
            cluster.run('run', '--name', 'shop/db', '--port', str(PLAIN_PORT), '--', PLAIN)
            cluster.run('run', '--name', 'cache', '--image', f'{registry.host}/team/server:1', '--port',
                        str(IMAGE_PORT))
            for where, flags in (('a plain task', []), ('an image on the machine\'s network', ['--image', caller]),
                                 ('an image with a network of its own', ['--image', caller, '--port', '9999'])):
                for url, wanted in ((f'http://db.shop.synod:{PLAIN_PORT}/', 'plain'),
                                    ('http://cache.synod/', 'inside')):
                    said = cluster.run('run', '--foreground', *flags, '--',
                                       f'curl -sS -m 5 {url} || cat /etc/resolv.conf', check=False)
                    if said.stdout.strip() != wanted:
                        raise Failed(f'{where} does not reach {url}: {said.stdout}{said.stderr}')
                print(f' {where} reaches both', flush=True)
            containers_have_one_resolver_and_the_same_addresses(cluster, caller)
            only_listed_containers_may_call(cluster, caller)
            found = cluster.run('exec', 'shop/db', '--', 'getent', 'hosts', 'cache.synod', check=False).stdout
            if 'cache.synod' not in found:
                raise Failed(f'who enters a task does not find what the task finds: {found}')
            told = cluster.run('explain', 'db.shop.synod').stdout
            if 'tasks resolve this name automatically' not in told or f':{PLAIN_PORT}' not in told:
                raise Failed(f'synod explain: {told}')
        if left := kernel_state():
            raise Failed(f'synod down left {left}')
    finally:
        registry.close()
    return 0


if __name__ == '__main__':
    sys.exit(main())
