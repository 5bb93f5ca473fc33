#!/usr/bin/env python3
"""A command for the masters succeeds once although its answer is lost and the next master must finish it.
An upgrade names the nodes that are too old for it.

    master_retries.py --synod build/synod
"""
import argparse
import contextlib
import http.client
import http.server
import json
import re
import subprocess
import sys
import threading

from checks_on_cluster import demand
from cluster import Cluster, Failed


@contextlib.contextmanager
def losing_first_answers(masters):
    """An address at which a change takes effect and its connection closes. Its repetition goes to another master."""
    lost = set()

    class Proxy(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            body = self.rfile.read(int(self.headers.get('Content-Length', 0)))
            change = self.requestline, body, self.headers.get('Idempotency-Key')
            is_repeated = change in lost
            address = masters[is_repeated]
            for _ in masters:
                upstream = http.client.HTTPConnection(address, timeout=30)
                upstream.request(self.command, self.path, body, dict(self.headers))
                answer = upstream.getresponse()
                if answer.status != 307:
                    break
                address = answer.getheader('Location').split('/')[2]
            body = answer.read()
            if self.command != 'GET' and not is_repeated:
                lost.add(change)
                return
            self.send_response_only(answer.status)
            self.send_header('Content-Length', len(body))
            self.end_headers()
            self.wfile.write(body)
        do_PUT = do_POST = do_DELETE = do_GET
    with http.server.ThreadingHTTPServer(('127.0.0.1', 0), Proxy) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        yield f'127.0.0.1:{proxy.server_port}'
        proxy.shutdown()


@contextlib.contextmanager
def lacking(route, address, renamed=(b'', b''), statuses=None):
    """The server at this address, with a word `renamed`. The route answers `statuses` first, or else 404."""
    class Proxy(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            is_it = re.match(route, self.path)
            upstream = http.client.HTTPConnection(address, timeout=30)
            upstream.request(self.command, '/missing' if is_it and statuses is None else self.path,
                             self.rfile.read(int(self.headers.get('Content-Length', 0))), dict(self.headers))
            answer = upstream.getresponse()
            status, body = answer.status, answer.read().replace(*renamed)
            if is_it and statuses:
                status, body = statuses.pop(), b'{"message": "no way"}'
            self.send_response_only(status)
            self.send_header('Content-Length', len(body))
            self.end_headers()
            self.wfile.write(body)
        do_PUT = do_POST = do_GET
    with http.server.ThreadingHTTPServer(('127.0.0.1', 0), Proxy) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        yield f'127.0.0.1:{proxy.server_port}'
        proxy.shutdown()


def an_upgrade_names_old_nodes(synod):
    with Cluster(synod, coordinators=1, masters=1, agents=2, services=1) as cluster:
        with open(package := f'{cluster.directory}/synod.deb', 'w', encoding='utf-8') as file:
            file.write('!<arch>\ndebian-binary')
        own = '.'.join(cluster.run('version').stdout.split()[1].split('.')[:2])
        for minor, said in ('0.7', 'all nodes need 0.8.0 first'), ('0.8', 'only a cluster of'):
            with lacking('$^', cluster.addresses('master')[0], (f'"{own}.'.encode(), f'"{minor}.'.encode())) as master:
                done = subprocess.run([synod, 'cluster', 'upgrade', package, '--master', master], capture_output=True,
                                      text=True, timeout=120, check=False)
            demand(f'the refusal ({done.stderr.strip()})',
                   (said in done.stderr, sorted(re.findall(r'a\d has 0.7', done.stderr))),
                   (True, ['a1 has 0.7', 'a2 has 0.7'] if minor == '0.7' else []))


def the_client_plans_what_the_scheduler_does_not(synod):
    with Cluster(synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
        with open(file := f'{cluster.directory}/compose.yaml', 'w', encoding='utf-8') as out:
            out.write('services: {a: {image: box}}')
        scheduler = cluster.addresses('services')[0]
        for statuses, is_planned in ([429, 429], True), ([413], True), ([422], False):
            with lacking('/synod/v1/projects/placement', scheduler, statuses=statuses) as busy, \
                    lacking('$^', cluster.addresses('master')[0], (scheduler.encode(), busy.encode())) as master:
                done = subprocess.run([synod, 'plan', file, '--master', master], capture_output=True, text=True,
                                      timeout=120, check=False)
            demand(f'the answers that are left ({done.stderr.strip()})', statuses, [])
            demand(f'it is planned ({done.stderr.strip()})', 'no way' not in done.stderr, is_planned)


def secrets_change_once(run):
    def version():
        return [one['version'] for one in run('secret list')['secrets']]
    run('secret set /shop/key', typed='first')
    run('secret set /shop/key', typed='second')
    demand('the version', version(), [2])
    run('secret back /shop/key')
    demand('the version after a rollback', version(), [1])
    run('secret remove /shop/key')
    demand('the secrets', version(), [])


def users_and_tokens_change_once(run):
    run('user add ann')
    run('acl grant ann change /shop')
    token = run('token new ann')['id']
    demand('the tokens', [one['id'] for one in run('token list')['tokens']], [token])
    run(f'token end {token}')
    run('acl revoke ann /shop')
    run('user remove ann')
    demand('the users', run('acl')['names'], [])


def quotas_and_nodes_change(run):
    run('quota batch cpus=1')
    for flags, state in ('--keep', 'deactivated'), ('--off', 'active'), ('--now', 'deactivated'), ('--off', 'active'):
        demand(f'the agent after {flags}', run(f'drain {flags} a1')['agents'][0]['state'], state)
    demand('the outcome of a removal', run('drain --now --gone a1')['succeeded'], True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    synod = parser.parse_args().synod
    failed = False
    with Cluster(synod, coordinators=1, masters=2, agents=1, services=1) as cluster, \
            losing_first_answers(cluster.addresses('master')) as address:
        def run(command, typed=''):
            done = subprocess.run([cluster.synod, *command.split(), '--master', address, '-o', 'json'], input=typed,
                                  capture_output=True, text=True, timeout=120, check=False)
            demand(f'the exit code of `{command}` ({done.stderr.strip()})', done.returncode, 0)
            return json.loads(done.stdout)
        for check in secrets_change_once, users_and_tokens_change_once, quotas_and_nodes_change:
            try:
                check(run)
                print(f'ok {check.__name__}', flush=True)
            except Failed as failure:
                print(f'FAILED {check.__name__}: {failure}', flush=True)
                failed = True
    for check in an_upgrade_names_old_nodes, the_client_plans_what_the_scheduler_does_not:
        check(synod)
        print(f'ok {check.__name__}', flush=True)
    return int(failed)


if __name__ == '__main__':
    sys.exit(main())
