#!/usr/bin/env python3
"""A change that no client notices: a balancer that reads the list of an app's instances meets no refusal.

    unnoticed.py --synod PROGRAM [--changes N]

Two instances end at once when they are told to. The app changes, its scheduler and the master fall.
"""
import argparse
import json
import os
import signal
import sys
import threading
import time
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402

# As marathon-lb and Traefik look, at most.
LOOK_SECONDS = 0.5
SERVER = '''exec /usr/bin/python3 -c "
import http.server, os
class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200); self.end_headers(); self.wfile.write(os.environ['EDITION'].encode())
    def log_message(self, *_): pass
http.server.ThreadingHTTPServer(('127.0.0.1', int(os.environ['PORT0'])), Page).serve_forever()"'''


def app(edition: int) -> dict[str, object]:
    return {'id': '/web', 'cmd': SERVER, 'cpus': 0.1, 'mem': 64, 'instances': 2, 'env': {'EDITION': str(edition)},
            'healthChecks': [{'protocol': 'MESOS_HTTP', 'path': '/', 'intervalSeconds': 1, 'gracePeriodSeconds': 60}]}


class Balancer(threading.Thread):
    """Asks all instances on its list in turn, all the time."""

    def __init__(self, schedulers: list[str]) -> None:
        super().__init__(daemon=True)
        self.schedulers = schedulers
        self.instances: list[str] = []
        self.asked = 0
        self.complaints: list[str] = []
        self.ended = False

    def look(self) -> None:
        for scheduler in self.schedulers:
            try:
                with urllib.request.urlopen(f'http://{scheduler}/v2/apps/web?embed=app.tasks', timeout=10) as answer:
                    tasks = json.load(answer)['app']['tasks']
            except OSError:
                continue  # an error is no list: the old one holds
            serving = [f'{task["host"]}:{task["ports"][0]}' for task in tasks if task['state'] == 'TASK_RUNNING' and
                       any(result['alive'] for result in task['healthCheckResults'])]
            if not serving and self.instances:
                self.complaints.append(f'{scheduler} says that nothing serves: {tasks}')
            self.instances = serving or self.instances
            return

    def run(self) -> None:
        looked = 0.0
        while not self.ended:
            if time.monotonic() - looked > LOOK_SECONDS:
                threading.Thread(target=self.look, daemon=True).start()
                looked = time.monotonic()
            for instance in list(self.instances):
                try:
                    with urllib.request.urlopen(f'http://{instance}/', timeout=10) as answer:
                        answer.read()
                    self.asked += 1
                except OSError as error:
                    self.complaints.append(f'{instance}: {error}')
            time.sleep(0.002)


def put(cluster: Cluster, edition: int) -> None:
    def sent() -> bool:
        request = urllib.request.Request(
            f'http://{cluster.addresses("services")[0]}/v2/apps/web?force=true', method='PUT',
            data=json.dumps(app(edition)).encode(), headers={'Content-Type': 'application/json'})
        try:
            with urllib.request.urlopen(request, timeout=10):
                return True
        except OSError:
            return False
    wait_for('the change to be taken', sent)


def serves(cluster: Cluster) -> bool:
    found = cluster.run('ps', '--output', 'json', check=False)
    apps = json.loads(found.stdout)['apps'] if found.returncode == 0 else None
    web = next((one for one in apps or [] if one['name'] == 'web'), None)
    return bool(web) and not web['changing'] and not web['deployment'] and len(web['tasks']) == 2 and \
        all(task['state'] == 'healthy' for task in web['tasks'])


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--changes', type=int, default=4)
    options = parser.parse_args()
    try:
        with Cluster(options.synod) as cluster:
            put(cluster, 0)
            wait_for('the app to serve', lambda: serves(cluster), timeout=90)
            balancer = Balancer(cluster.addresses('services'))
            balancer.start()
            wait_for('the first answers', lambda: balancer.asked > 100)
            for edition in range(1, options.changes + 1):
                put(cluster, edition)
                wait_for(f'change {edition}', lambda: serves(cluster), timeout=60)
            for role in ('services', 'master'):
                leader = json.loads(cluster.run('status', '--output', 'json').stdout)['leader']['master']['address']
                victims = [process for process in cluster.of_role(role)
                           if role == 'services' or process['address'] == leader]
                os.kill(victims[0]['pid'], signal.SIGKILL)
                put(cluster, 100 + len(role))
                wait_for(f'a change after the fall of a {role}', lambda: serves(cluster), timeout=60)
            balancer.ended = True
            balancer.join()
            if balancer.complaints:
                raise Failed(f'{len(balancer.complaints)} of {balancer.asked} requests: {balancer.complaints[:5]}')
            print(f' {balancer.asked} requests, none refused')
    except Failed as failure:
        print(f'unnoticed: FAILED: {failure}', file=sys.stderr)
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
