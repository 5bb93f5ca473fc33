#!/usr/bin/python3
"""Tasks reach apps by name and nothing else, wherever they run: as plain tasks, in images on the machine's network, and
in images with a network of their own. So do the apps run.

    names_inside.py --synod PROGRAM

Needs root and a real runc; ends with 77 where images cannot be run.
"""
import argparse
import sys

from cluster import Failed, why_no_images
from image_registry import Image, Registry, shell_files
from image_tasks import SERVER
from images import SKIPPED, enter_network, one_agent

PLAIN_PORT, IMAGE_PORT = 7081, 80
PLAIN = '''exec /usr/bin/python3 -c "
import http.server, os
class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200); self.end_headers(); self.wfile.write(b'plain')
    def log_message(self, *_): pass
http.server.ThreadingHTTPServer(('127.0.0.1', int(os.environ['PORT0'])), Page).serve_forever()"'''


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
            registry.push('team/caller', '1', Image({}, [shell_files('curl', 'cat')]))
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
            found = cluster.run('exec', 'shop/db', '--', 'getent', 'hosts', 'cache.synod', check=False).stdout
            if 'cache.synod' not in found:
                raise Failed(f'who enters a task does not find what the task finds: {found}')
            told = cluster.run('explain', 'db.shop.synod').stdout
            if 'tasks resolve this name automatically' not in told or f':{PLAIN_PORT}' not in told:
                raise Failed(f'synod explain: {told}')
    finally:
        registry.close()
    return 0


if __name__ == '__main__':
    sys.exit(main())
