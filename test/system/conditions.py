"""Conditions in status, get, the metrics and a webhook; events and alerts across failovers; and `wait`."""
import argparse
import http.server
import json
import os
import signal
import subprocess
import sys
import threading
import time
import urllib.request
from typing import Any

from cluster import Cluster, Failed, wait_for

ROUTE = {'apiVersion': 'gateway.networking.k8s.io/v1', 'kind': 'HTTPRoute',
         'metadata': {'name': 'site', 'namespace': 'shop'},
         'spec': {'parentRefs': [{'name': 'default'}], 'hostnames': ['shop.example.com'],
                  'rules': [{'backendRefs': [{'name': 'gone', 'port': 80}]}]}}


def demand(holds: object, what: object) -> None:
    if not holds:
        raise Failed(str(what))


def app(name: str, **more: Any) -> dict[str, Any]:
    return {'id': name, 'cmd': 'sleep 900', 'cpus': 0.01, 'mem': 32, **more}


def apply(cluster: Cluster, *objects: Any, check: bool = True, flags: tuple[str, ...] = ()) -> None:
    paths = [f'{cluster.directory}/{number}.json' for number in range(len(objects))]
    for path, one in zip(paths, objects):
        with open(path, 'w') as f:
            json.dump(one, f)
    cluster.run('apply', *flags, *paths, check=check)


def names(cluster: Cluster, *words: str) -> list[str]:
    return [one['name'] for one in json.loads(cluster.run('get', *words, '-o', 'json').stdout)['objects']]


def until(what: str, holds: Any) -> Any:
    return wait_for(what, holds, 60, 0.3)


def kill_leader(cluster: Cluster, role: str) -> None:
    address = next(one['address'] for one in cluster.status()[role] if one['leader'])
    os.kill(next(one['pid'] for one in cluster.file()['processes'] if one['address'] == address), signal.SIGKILL)


class Receiver(http.server.BaseHTTPRequestHandler):
    status = 500
    told: dict[tuple[str, str], None] = {}  # each body repeats the alerts that still fire

    def do_POST(self) -> None:
        status, body = self.status, json.loads(self.rfile.read(int(self.headers['Content-Length'])))
        if status == 204:
            self.told.update({(one['status'], one['startsAt']): None for one in body['alerts']
                              if one['labels']['object'] == 'shop/site'})
        self.send_response(status)
        self.end_headers()

    def log_message(self, *_: Any) -> None:
        pass


def objects(cluster: Cluster) -> None:
    apply(cluster, app('/shop/web', labels={'tier': 'web'}), app('/pay/db'))
    for words, wanted in ((['-l', 'tier=web'], 'shop/web'), (['-l', '!tier'], 'pay/db'), (['/shop'], 'shop/web')):
        demand(names(cluster, 'apps', *words) == [wanted], words)
    demand(names(cluster, 'nodes') == ['a1'], 'the nodes')
    for kind in 'jobs', 'projects', 'routes', 'certificates', 'ensembles', 'volumes', 'backups', 'operations':
        demand(names(cluster, kind) == [], kind)
    for wrong in (['get', 'pods'], ['get', 'apps', '-l', 'a in (b)'], ['alerts', 'enable', 'ftp://127.0.0.1/'],
                  ['wait', 'pod:a']):
        demand(cluster.run(*wrong, check=False).returncode == 2, wrong)
    demand('shop/web: Healthy' in cluster.run('wait', '/shop').stdout, 'wait takes no namespace')


def a_route_without_its_backend(cluster: Cluster) -> None:
    server = http.server.HTTPServer(('127.0.0.1', 0), Receiver)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    cluster.run('alerts', 'enable', f'http://127.0.0.1:{server.server_port}/', '--delay=1s')
    apply(cluster, ROUTE)
    until('the failing webhook', lambda: {'RouteBackendMissing', 'WebhookFailing'} <= set(names(cluster, 'conditions')))
    status = cluster.status()
    demand(status['health']['state'] == 'Degraded', status['health'])
    with urllib.request.urlopen(f'http://{status["leader"]["master"]["address"]}/metrics', timeout=30) as answer:
        demand(b'{code="RouteBackendMissing",severity="critical",kind="route",object="shop/site"} 1' in answer.read(),
               'it is no series')
    for name in 'route:shop/site', 'shop':
        waited = cluster.run('wait', name, '--timeout=1s', check=False)
        demand(waited.returncode == 4 and 'RouteBackendMissing' in waited.stdout, waited)
    Receiver.status = 204
    until('the stored alert', lambda: 'shop/site' in cluster.run('alerts').stdout)
    kill_leader(cluster, 'masters')
    apply(cluster, app('/shop/gone', portDefinitions=[{'port': 80, 'name': 'http'}]))
    cluster.run('wait', 'route:shop/site', 'node:a1')
    until('its end', lambda: 'resolved' in dict(list(Receiver.told)))
    demand([status for status, _ in Receiver.told] == ['firing', 'resolved'], Receiver.told)
    demand('no webhook' in cluster.run('alerts', 'disable').stdout, 'it stays')


def a_route_without_its_port(cluster: Cluster) -> None:
    for port in 8080, 80:
        apply(cluster, app('/shop/gone', portDefinitions=[{'port': port, 'name': 'http'}]), ROUTE)
        until(f'the condition with port {port}',
              lambda wanted=port != 80: ('RouteBackendMissing' in names(cluster, 'conditions')) == wanted)


def an_update_that_stays_down(cluster: Cluster) -> None:
    for command, flags in ('true', ()), ('false', ('--detach',)):
        check = {'protocol': 'COMMAND', 'command': {'value': command}, 'intervalSeconds': 2, 'delaySeconds': 0}
        apply(cluster, app('/late', healthChecks=[check],
                           upgradeStrategy={'minimumHealthCapacity': 0, 'maximumOverCapacity': 0}), flags=flags)
    wait_for('AppDown', lambda: 'AppDown' in names(cluster, 'conditions'), 90, 1)
    cluster.run('delete', 'late')


def wait_names_the_conditions_of_an_app(cluster: Cluster) -> None:
    def waited() -> Any:
        out = cluster.run('wait', 'huge', '--timeout=1s', '-o', 'json', check=False)
        demand(out.returncode == 4, out)
        return json.loads(out.stdout)
    apply(cluster, app('/huge', cpus=10000), flags=('--detach',))
    result = until('its condition', lambda: (one := waited()).get('conditions') and one)
    listed, = json.loads(cluster.run('get', 'apps', 'huge', '-o', 'json').stdout)['objects']
    demand((result['state'], result['conditions']) == (listed['state'], listed['conditions']), (result, listed))
    apply(cluster, app('/huge'))
    demand(json.loads(cluster.run('wait', 'huge', '-o', 'json').stdout)['conditions'] == [], 'a condition stays')
    cluster.run('delete', 'huge')


def a_half_applied_release(cluster: Cluster) -> None:
    second = app('/pay/db', env={'V': '2'}, dependencies=['/pay/first'])
    apply(cluster, app('/pay/first', cmd='exit 3', upgradeStrategy={'progressDeadlineSeconds': 2},
                       healthChecks=[{'protocol': 'COMMAND', 'command': {'value': 'false'}}]), second, check=False)
    until('the condition', lambda: 'the apply of' in cluster.run('status').stdout)
    until('the event', lambda: 'the apply of' in cluster.run('events', 'pay').stdout)
    demand(cluster.run('wait', 'pay/db', check=False).returncode == 1, 'the old version counts as deployed')
    cluster.run('restart', 'pay/db')
    cluster.run('wait', 'pay/db')
    apply(cluster, app('/pay/first'), second)
    until('its end', lambda: 'ApplyFailed' not in names(cluster, 'conditions'))


def two_runs_of_which_one_fails(cluster: Cluster) -> None:
    gate = f'{cluster.directory}-gate'
    apply(cluster, {'id': 'shop.report', 'run': {
        'cpus': 0.01, 'mem': 32, 'disk': 0,
        'cmd': f'mkdir {gate}.first; code=$((47 * (1 - $?))); until [ -e {gate} ]; do sleep .1; done; exit $code'}})
    for _ in range(2):
        cluster.run('job', 'run', 'shop.report', '--detach')
        until('the first run', lambda: os.path.exists(f'{gate}.first'))
    with subprocess.Popen([cluster.synod, 'wait', 'shop.report', '--dir', cluster.directory, '--timeout=90s'],
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as waiting:
        demand(waiting.stdout and b'active' in waiting.stdout.readline(), 'it does not wait')
        os.mkdir(gate)
        waiting.communicate()
    for path in gate, f'{gate}.first':
        os.rmdir(path)
    demand(waiting.returncode == 1, f'wait exits with {waiting.returncode}')
    demand('status 47' in cluster.run('events', 'shop/report').stdout, 'the failed run is no event')


def stored_events(cluster: Cluster) -> str:
    with open(f'{cluster.directory}/registry') as f:
        auth = '--auth=digest:' + f.read().removeprefix('zk://').split('@')[0]
    znodes = cluster.run('zk', 'ls', '/mesos.rights', auth).stdout.split()
    return ''.join(cluster.run('zk', 'get', f'/mesos.rights/{name}', auth).stdout
                   for name in znodes if name.startswith('events-'))


def events(cluster: Cluster) -> None:
    def listed() -> str:
        return cluster.run('events', 'shop', '--tail=500').stdout
    for _ in range(2):
        apply(cluster, app('/shop/web', env={'V': '2'}))
    demand(listed().count('changed env.V') == 1, listed())
    before = set(listed().splitlines())
    newest = json.loads(cluster.run('events', 'shop/web', '--tail=1', '-o', 'json').stdout)
    until('their storage', lambda: str(newest['at_ms']) in stored_events(cluster))
    kill_leader(cluster, 'schedulers')
    cluster.run('scale', 'shop/web', '2')
    until('the stored events', lambda: before <= set(listed().splitlines()) and listed().count('changed env.V') == 1)


def a_budget_blocks_a_preemption(cluster: Cluster) -> None:
    cpus = round(cluster.status()['agents'][0]['total']['cpus'] * 0.6, 2)
    apply(cluster, app('/low', cpus=cpus, priority=0, minAvailable=1))
    apply(cluster, app('/high', cpus=cpus), flags=('--detach',))
    until('the reason', lambda: 'low has a lower priority' in cluster.run('explain', 'high', check=False).stdout)


def without_a_quorum(cluster: Cluster) -> None:
    apply(cluster, app('/shop/talk', cmd='echo first; echo second; sleep 900'))
    coordinator, = cluster.of_role('coordinator')
    os.kill(coordinator['pid'], signal.SIGSTOP)
    try:
        began = time.monotonic()
        out = cluster.run('rights', 'grant', 'ann', 'see', '/shop', check=False, timeout=120)
        print(f'        a change failed after {time.monotonic() - began:.0f} s')
        demand(out.returncode != 0 and 'no quorum' in out.stderr, out)
        out = until('the end of the leaders', lambda: (
            logs := cluster.run('logs', 'shop/talk', '--tail=1', check=False, timeout=180)).returncode and logs)
        demand(out.stdout == 'second\n' and 'on this machine' in out.stderr, out)
    finally:
        os.kill(coordinator['pid'], signal.SIGCONT)


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    with Cluster(parser.parse_args().synod, coordinators=1, masters=2, agents=1, services=2) as cluster:
        for check in (objects, a_route_without_its_backend, a_route_without_its_port, a_half_applied_release,
                      two_runs_of_which_one_fails, an_update_that_stays_down,
                      wait_names_the_conditions_of_an_app, events, a_budget_blocks_a_preemption, without_a_quorum):
            check(cluster)
            print(f' right: {check.__name__}', flush=True)
    return 0


if __name__ == '__main__':
    sys.exit(main())
