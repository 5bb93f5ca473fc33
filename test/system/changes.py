#!/usr/bin/env python3
"""An app changes while it serves: no request is refused, and as many instances answer as were promised, all the way.

Ten times a second somebody asks for a page, as by way of a balancer, and every instance that the scheduler lists is
asked as well. A good change replaces all of them; a wrong command none, nor a version that never gets healthy.
"""
import argparse
import http.client
import json
import os
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request

from cluster import Cluster, Failed, wait_for

INSTANCES = 2
# Fetched into each instance's sandbox. It gets healthy unless it is told to be ill.
SERVER = """import http.server as h, os

class H(h.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(500 if self.path == '/health' and os.environ.get('ILL') else 200)
        self.end_headers()
        self.wfile.write(os.environ['COLOUR'].encode())

    def log_message(self, *a):
        pass

h.ThreadingHTTPServer(('127.0.0.1', int(os.environ['PORT0'])), H).serve_forever()
"""
# As people write it: env and ports without quotes.
APP = """# the shop's front
id: /web
cmd: exec /usr/bin/python3 server.py
cpus: 0.1
mem: 32
instances: {instances}
portDefinitions: [{{port: 0, name: http}}]
fetch:
- uri: file://{directory}/server.py
healthChecks:
- {{protocol: MESOS_HTTP, path: /health, delaySeconds: 0, gracePeriodSeconds: 10, intervalSeconds: 1,
   timeoutSeconds: 5, maxConsecutiveFailures: 3}}
env:
"""


def fetch(url):
    with urllib.request.urlopen(url, timeout=2) as answer:
        return answer.read().decode()


class Visitors:
    """What the instances answer, ten times a second, from start() to stop()."""

    def __init__(self, services):
        self.services = services
        self.fewest = INSTANCES
        self.rounds = 0
        self.refused = 0
        self.seen = set()
        self.over = threading.Event()
        self.thread = threading.Thread(target=self.visit)

    def healthy(self):
        """Where a balancer sends requests to."""
        app = json.loads(fetch(f'http://{self.services}/v2/apps/web'))['app']
        return [f'http://127.0.0.1:{task["ports"][0]}/' for task in app['tasks']
                if task['state'] == 'TASK_RUNNING' and any(r['alive'] for r in task['healthCheckResults'])]

    def answers(self):
        """One that ended after it was listed is asked for again, in a new list, as balancers do."""
        for _ in range(3):
            pages = []
            urls = self.healthy()
            for url in urls:
                try:
                    pages.append(fetch(url))
                except (OSError, http.client.HTTPException):
                    pass
            # An instance that is ended in the middle of an answer leaves it empty.
            pages = [page for page in pages if page]
            if len(pages) == len(urls):
                break
        return pages

    def visit(self):
        over = False
        while not over:
            # What there is at the end is seen, too: a change may be over within a tenth of a second.
            over = self.over.wait(0.1)
            pages = self.answers()
            self.rounds += 1
            self.refused += not pages
            self.fewest = min(self.fewest, len(pages))
            self.seen.update(pages)

    def __enter__(self):
        wait_for('all instances to answer', lambda: len(self.answers()) == INSTANCES)
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.over.set()
        self.thread.join()


def write_app(directory, **env):
    with open(os.path.join(directory, 'server.py'), 'w', encoding='utf-8') as out:
        out.write(SERVER)
    path = os.path.join(directory, 'app.yaml')
    with open(path, 'w', encoding='utf-8') as out:
        out.write(APP.format(instances=INSTANCES, directory=directory))
        out.write(''.join(f'  {name}: {value}\n' for name, value in env.items()))
    return path


def leading_services(cluster):
    for address in cluster.addresses('services'):
        try:
            return json.loads(fetch(f'http://{address}/v2/leader'))['leader']
        except OSError:
            continue
    raise Failed('no scheduler answers')


def plan(cluster, path, code, *words):
    out = cluster.run('plan', path, check=False)
    if out.returncode != code or any(word not in out.stdout for word in words):
        raise Failed(f'synod plan: {out.returncode}, expected {code} and {words}: {out.stdout}{out.stderr}')


def a_good_change(cluster, services, directory):
    green = write_app(directory, COLOUR='green')
    plan(cluster, green, 2, 'web: 2 instances are replaced by a rolling update', 'blue -> green', 'capacity on a1')
    started = time.monotonic()
    with Visitors(services) as visitors:
        cluster.run('apply', green)
    took = time.monotonic() - started
    if visitors.refused or visitors.fewest < INSTANCES or visitors.seen != {'blue', 'green'}:
        raise Failed(f'{visitors.refused} requests refused, {visitors.fewest} of {INSTANCES} served at times, and said '
                     f'{visitors.seen}')
    plan(cluster, green, 0, 'nothing changes')
    print(f' changed in {took:.1f} s: never fewer than {visitors.fewest} served in {visitors.rounds} rounds')


def wrong_changes(cluster, services, directory):
    """One whose command fails, and one that never gets healthy."""
    for what, why, fields in (('a wrong command', 'exit status 3', {'cmd': 'exit 3'}),
                              ('an ill version', 'Health check failed', {'env': {'COLOUR': 'red', 'ILL': '1'}})):
        path = os.path.join(directory, 'wrong.json')
        with open(path, 'w', encoding='utf-8') as out:
            json.dump({'id': '/web', **fields}, out)
        with Visitors(services) as visitors:
            out = cluster.run('apply', path, check=False)
        if out.returncode != 1 or 'keep serving' not in out.stdout or why not in out.stdout:
            raise Failed(f'{what}: {out.returncode}: {out.stdout}{out.stderr}')
        if visitors.refused or visitors.fewest < INSTANCES or visitors.seen != {'green'}:
            raise Failed(f'{what}: {visitors.fewest} of {INSTANCES} served, and said {visitors.seen}')
        explained = cluster.run('explain', 'web').stdout
        if why not in explained:
            raise Failed(f'{what}: explain does not say why: {explained}')
        cluster.run('rollback', 'web')
        if set(Visitors(services).answers()) != {'green'}:
            raise Failed(f'{what}: not what it was')
        print(f' {what} ends nothing that serves, explain says why, rollback mends it')


def overtaken_changes(cluster, directory):
    """`apply` says so if its version never comes to serve."""
    path = os.path.join(directory, 'wrong.json')
    with open(path, 'w', encoding='utf-8') as out:
        json.dump({'id': '/web', 'cmd': 'sleep 1000', 'healthChecks': [{'protocol': 'MESOS_TCP'}]}, out)
    with subprocess.Popen([cluster.synod, 'apply', '--dir', cluster.directory, path], stdout=subprocess.PIPE,
                          text=True) as first:
        first.stdout.readline()
        with open(path, 'w', encoding='utf-8') as out:
            json.dump({'id': '/web', 'cmd': 'exit 3'}, out)
        second = cluster.run('apply', path, check=False)
        said = first.communicate(timeout=30)[0]
    if first.returncode != 1 or 'superseded' not in said.lower():
        raise Failed(f'a change that is overtaken: {first.returncode}: {said}')
    if second.returncode != 1:
        raise Failed(f'a version that crashes: {second.returncode}: {second.stdout}')
    cluster.run('rollback', 'web', '2')
    print(' a change that is overtaken says so')


def play(cluster, directory):
    blue = write_app(directory, COLOUR='blue')
    plan(cluster, blue, 2, 'web: is new, 2 instances')
    cluster.run('apply', blue)
    services = leading_services(cluster)
    a_good_change(cluster, services, directory)
    wrong_changes(cluster, services, directory)
    out = cluster.run('history', 'web').stdout
    if 'ILL' not in out.splitlines()[2] or len(out.splitlines()) != 7:
        raise Failed(f'the history of six versions: {out}')
    with Visitors(services) as visitors:
        cluster.run('restart', 'web')
    if visitors.refused or visitors.fewest < INSTANCES:
        raise Failed(f'a restart: {visitors.fewest} of {INSTANCES} served')
    cluster.run('scale', 'web', '3')
    wait_for('all three to answer', lambda: len(Visitors(services).answers()) == 3)
    print(' restarted and scaled while it served')
    overtaken_changes(cluster, directory)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    try:
        with Cluster(options.synod) as cluster, tempfile.TemporaryDirectory() as directory:
            play(cluster, directory)
    except Failed as failure:
        print(f'changes: FAILED: {failure}', file=sys.stderr)
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
