#!/usr/bin/env python3
"""Programs find each other by name, whatever moves: apps change, leaders fall, masters and the quorum are away.

    names.py --synod PROGRAM
"""
import argparse
import json
import os
import signal
import sys
import threading
import time
import urllib.request

from cluster import Cluster, Failed, wait_for
from names_clients import SRV, Follower, ask, dataplane_pid, version_of

PORT = 7080
SERVER = '''exec /usr/bin/python3 -c "
import http.server, os
class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200); self.end_headers(); self.wfile.write(os.environ['EDITION'].encode())
    def log_message(self, *_): pass
http.server.ThreadingHTTPServer(('127.0.0.1', int(os.environ['PORT0'])), Page).serve_forever()"'''


def demand(truth: object, what: str) -> None:
    if not truth:
        raise Failed(what)


def app(edition: int) -> dict[str, object]:
    return {'id': '/shop/web', 'cmd': SERVER, 'cpus': 0.1, 'mem': 32, 'instances': 2, 'env': {'EDITION': str(edition)},
            'portDefinitions': [{'port': PORT, 'name': 'http'}],
            'healthChecks': [{'protocol': 'MESOS_HTTP', 'path': '/', 'intervalSeconds': 1, 'gracePeriodSeconds': 60}]}


def put(cluster: Cluster, edition: int) -> None:
    def sent() -> bool:
        for address in cluster.addresses('services'):
            request = urllib.request.Request(f'http://{address}/v2/apps/shop/web?force=true', method='PUT',
                                             data=json.dumps(app(edition)).encode(),
                                             headers={'Content-Type': 'application/json'})
            try:
                with urllib.request.urlopen(request, timeout=10) as answer:
                    return answer.status in (200, 201)
            except OSError:
                continue
        return False
    wait_for('a scheduler that takes the change', sent)


class Caller(threading.Thread):
    """Calls the app at its address all the time."""

    def __init__(self, url: str) -> None:
        super().__init__(daemon=True)
        self.url = url
        self.heard: set[str] = set()
        self.calls = 0
        self.complaints: list[str] = []

    def run(self) -> None:
        while True:
            try:
                with urllib.request.urlopen(self.url, timeout=10) as answer:
                    self.heard.add(answer.read().decode())
                self.calls += 1
            except OSError as error:
                self.complaints.append(f'call {self.calls}: {error}')
            time.sleep(0.005)


def pids(cluster: Cluster, role: str) -> dict[str, int]:
    """By address, once all run: 0 stands for one that is being started anew, and for ourselves."""
    def told() -> dict[str, int] | None:
        found = {p['address']: int(p['pid']) for p in cluster.of_role(role)}
        return found if all(found.values()) else None
    return dict(wait_for(f'all servers of the role {role}', told))


def leader(cluster: Cluster) -> str:
    def told() -> str:
        for address in cluster.addresses('services'):
            try:
                with urllib.request.urlopen(f'http://{address}/v2/leader', timeout=5) as answer:
                    return str(json.load(answer)['leader'])
            except OSError:
                continue
        return ''
    return str(wait_for('a leading scheduler', told))


def nobody_vanishes(cluster: Cluster, follower: Follower) -> None:
    """Leaders are killed, then all masters stand still, then most coordinators: what runs is told all the time."""
    serving = follower.states('/shop/web')
    gone = set(follower.ended)

    def still() -> bool:
        demand(follower.ended == gone, f'vanished: {follower.ended - gone}')
        demand(follower.states('/shop/web') == serving, f'{serving} became {follower.states("/shop/web")}')
        return True

    epoch = follower.version[0]
    os.kill(pids(cluster, 'services')[leader(cluster)], signal.SIGKILL)
    master = pids(cluster, 'master')[cluster.status()['leader']['master']['address']]
    os.kill(master, signal.SIGKILL)
    wait_for('the table of the next leader', lambda: still() and follower.version[0] > epoch)
    wait_for('another master in its place', lambda: still() and master not in pids(cluster, 'master').values())
    for role, away in (('master', 0), ('coordinator', 1)):
        stopped = list(pids(cluster, role).values())[away:]
        for pid in stopped:
            os.kill(pid, signal.SIGSTOP)
        try:
            # Longer than the sessions of all servers last.
            until = time.monotonic() + 6
            while time.monotonic() < until:
                still()
                time.sleep(0.1)
        finally:
            for pid in stopped:
                os.kill(pid, signal.SIGCONT)
    wait_for('a scheduler that leads again', lambda: still() and leader(cluster))


def names_are_answered(cluster: Cluster, dns: tuple[str, int]) -> str:
    """The app's own address."""
    code, addresses = ask(dns, 'web.shop.synod')
    demand(code == 0 and len(addresses) == 1 and addresses[0].startswith(('127.', '240.')),
           f'no address of its own: {code} {addresses}')
    for by_tcp in (False, True):
        code, servers = ask(dns, '_http._tcp.web.shop.synod', SRV, by_tcp)
        demand(code == 0 and len(servers) == 2, f'SRV: {code} {servers}')
    demand(ask(dns, 'nobody.synod') == (3, []), 'a name that nobody has')
    demand(ask(dns, 'example.com') == (5, []), 'a name that is not ours')
    listed = cluster.run('names').stdout
    demand('web.shop.synod' in listed and str(PORT) in listed, f'synod names: {listed}')
    demand('is served by' in cluster.run('explain', 'web.shop.synod').stdout, 'synod explain of a name')
    unknown = cluster.run('explain', 'nobody.synod', check=False)
    demand(unknown.returncode != 0 and 'has no address' in unknown.stderr, f'synod explain: {unknown.stderr}')
    return str(addresses[0])


def others_have_names(cluster: Cluster, dns: tuple[str, int]) -> None:
    """Servers are found by DNS, and agents tell by HTTP what schedulers do."""
    master = cluster.status()['leader']['master']['address'].split(':')[1]
    wait_for('the leading master by its name',
             lambda: ask(dns, 'leader.master.synod', SRV)[1] == [f'127-0-0-1.ip.synod:{master}'])
    demand(len(ask(dns, 'coordinators.synod', SRV)[1]) == len(cluster.of_role('coordinator')), 'all coordinators')
    wait_for('an agent by its name', lambda: ask(dns, 'a1.agent.synod') == (0, ['127.0.0.1']))
    for path, wanted in (('/synod/v1/endpoints', '"name":"web.shop"'), ('/v1/catalog/services', 'web.shop'),
                         ('/v1/hosts/web-shop.marathon.mesos', '"ip":"127.0.0.1"'), ('/v1/enumerate', 'web-shop')):
        for role in ('services', 'agent'):
            with urllib.request.urlopen(f'http://{cluster.addresses(role)[0]}{path}', timeout=10) as answer:
                told = answer.read().decode()
            demand(wanted in told, f'{role} tells at {path}: {told}')


def tasks_find_each_other(cluster: Cluster) -> None:
    """Nothing is told to the task but a name."""
    if os.geteuid() != 0:
        print(' tasks of an agent without root are not tried')
        return
    code = f"import urllib.request as u; print(u.urlopen('http://web.shop.synod:{PORT}').read())"
    command = f'exec /usr/bin/python3 -c "{code}"'
    out = cluster.run('run', '--foreground', '--', command, check=False)
    demand(out.returncode == 0 and "b'" in out.stdout, f'a task finds nobody: {out.stdout}{out.stderr}')


def table_is_kept(cluster: Cluster, dns: tuple[str, int], follower: Follower) -> None:
    """Agents that start while there is nobody to ask answer what they knew."""
    def kept() -> bool:
        for agent in cluster.of_role('agent'):
            try:
                with open(os.path.join(cluster.directory, agent['id'], 'names'), encoding='utf-8') as table:
                    if version_of(json.loads(table.readline())['version']) != follower.version:
                        return False
            except OSError:
                return False
        return True
    wait_for('the table on the agents\' disks', kept)
    agents = pids(cluster, 'agent')
    others = [pid for role in ('services', 'master', 'coordinator') for pid in pids(cluster, role).values()]
    for pid in others:
        os.kill(pid, signal.SIGSTOP)
    try:
        dataplanes = [dataplane_pid(os.path.join(cluster.directory, one['id'])) for one in cluster.of_role('agent')]
        for pid in [*agents.values(), *dataplanes]:
            os.kill(pid, signal.SIGKILL)

        def answered() -> bool:
            try:
                return len(ask(dns, '_http._tcp.web.shop.synod', SRV)[1]) == 2
            except OSError:
                return False
        wait_for('agents that have started anew',
                 lambda: not set(pids(cluster, 'agent').values()) & set(agents.values()))
        wait_for('an answer without any server', answered)
    finally:
        for pid in others:
            os.kill(pid, signal.SIGCONT)


def main() -> int:
    arguments = argparse.ArgumentParser()
    arguments.add_argument('--synod', required=True)
    options = arguments.parse_args()
    with Cluster(options.synod, services=3) as cluster:
        dns = ('127.0.0.1', cluster.base_port + 49)
        put(cluster, 1)
        follower = Follower(cluster.addresses('services'))
        follower.start()

        def serve() -> bool:
            return list(follower.states('/shop/web').values()) == ['healthy'] * 2
        wait_for('two instances that serve', serve, timeout=60)
        address = wait_for('the app\'s own address', lambda: names_are_answered(cluster, dns))
        tasks_find_each_other(cluster)
        others_have_names(cluster, dns)
        caller = Caller(f'http://{address}:{PORT}/')
        caller.start()
        nobody_vanishes(cluster, follower)
        put(cluster, 2)
        wait_for('the next edition', lambda: '2' in caller.heard and serve(), timeout=60)
        wait_for('the end of the former instances', lambda: len(follower.states('/shop/web')) == 2)
        demand(names_are_answered(cluster, dns) == address, 'the address has changed')
        demand(not caller.complaints, '; '.join(caller.complaints[:5]))
        table_is_kept(cluster, dns, follower)
        demand(not follower.complaints, '; '.join(follower.complaints[:5]))
        print(f'{caller.calls} calls, version {follower.version}, followed at {len(follower.followed)} schedulers')
    return 0


if __name__ == '__main__':
    sys.exit(main())
