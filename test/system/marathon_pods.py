#!/usr/bin/env python3
"""Pods by Marathon's API: containers that run together, heal, and are changed as apps are.

    marathon_pods.py --synod build/synod
"""
import argparse
import json
import os
import signal
import sys
import urllib.error
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402

SERVE = 'echo "$GREETING" >volume/index.html; cd volume; exec /usr/bin/python3 -m http.server $ENDPOINT_WEB'
POD = {
    'id': '/team/pair', 'labels': {'tier': 'front'}, 'environment': {'GREETING': 'hello'},
    'volumes': [{'name': 'shared'}], 'networks': [{'mode': 'host'}],
    'scaling': {'kind': 'fixed', 'instances': 1},
    'scheduling': {'backoff': {'backoff': 0.1, 'maxLaunchDelay': 1}},
    'containers': [
        {'name': 'web', 'exec': {'command': {'shell': SERVE}}, 'resources': {'cpus': 0.1, 'mem': 32},
         'endpoints': [{'name': 'web', 'hostPort': 0, 'protocol': ['tcp']}],
         'volumeMounts': [{'name': 'shared', 'mountPath': 'volume'}],
         'healthCheck': {'http': {'endpoint': 'web', 'path': '/index.html'}, 'intervalSeconds': 1, 'delaySeconds': 0}},
        {'name': 'side', 'exec': {'command': {'shell': 'echo more >volume/more; exec sleep 1000'}},
         'resources': {'cpus': 0.1, 'mem': 32}, 'volumeMounts': [{'name': 'shared', 'mountPath': 'volume'}]}]}


class Marathon:
    def __init__(self, cluster):
        self.address = cluster.addresses('services')[0]

    def ask(self, method, path, body=None):
        request = urllib.request.Request(f'http://{self.address}/v2/{path}', method=method,
                                         data=None if body is None else json.dumps(body).encode(),
                                         headers={'Content-Type': 'application/json'})
        try:
            with urllib.request.urlopen(request, timeout=30) as answer:
                text = answer.read()
                return answer.status, json.loads(text) if text else None, answer.headers
        except urllib.error.HTTPError as error:
            return error.code, json.loads(error.read() or b'null'), error.headers

    def instances(self, status):
        _, pod, _ = self.ask('GET', 'pods/team/pair::status')
        return [i for i in pod['instances'] if i['status'] == status] if pod['status'] == 'STABLE' else []

    def stable(self, count=1):
        return wait_for(f'{count} stable instances', lambda: (
            lambda found: found if len(found) == count else None)(self.instances('STABLE')))


def expect(what, got, wanted):
    if got != wanted:
        raise Failed(f'{what}: {got!r}, not {wanted!r}')


def read(instance, path):
    web = next(c for c in instance['containers'] if c['name'] == 'web')
    port = web['endpoints'][0]['allocatedHostPort']
    with urllib.request.urlopen(f'http://127.0.0.1:{port}/{path}', timeout=10) as answer:
        return answer.read().decode()


def process_of(cluster, task):
    with urllib.request.urlopen(f'http://{cluster.addresses("agent")[0]}/synod/v1/agent', timeout=10) as answer:
        return next(t['pid'] for t in json.load(answer)['tasks'] if t['id'] == task and t['pid'])


def runs_together(marathon):
    status, pod, headers = marathon.ask('POST', 'pods', POD)
    expect('created', (status, pod['id'], pod['scaling']), (201, '/team/pair', {'kind': 'fixed', 'instances': 1}))
    if not headers['Marathon-Deployment-Id']:
        raise Failed('the deployment is not named')
    expect('again', marathon.ask('POST', 'pods', POD)[0], 409)
    instance, = marathon.stable()
    expect('the containers', sorted((c['name'], c['status']) for c in instance['containers']),
           [('side', 'TASK_RUNNING'), ('web', 'TASK_RUNNING')])
    expect('the environment of the pod', read(instance, 'index.html'), 'hello\n')
    expect('a folder of both', read(instance, 'more'), 'more\n')
    expect('all pods', [p['id'] for p in marathon.ask('GET', 'pods')[1]], ['/team/pair'])
    expect('apps', marathon.ask('GET', 'apps')[1], {'apps': []})
    return instance


def heals(cluster, marathon, before):
    side = next(c['containerId'] for c in before['containers'] if c['name'] == 'side')
    os.kill(process_of(cluster, side), signal.SIGKILL)
    after = wait_for('another instance', lambda: next(
        (i for i in marathon.instances('STABLE') if i['id'] != before['id']), None))
    _, status, _ = marathon.ask('GET', 'pods/team/pair::status')
    last = status['terminationHistory'][-1]
    if last['instanceID'] != before['id'] or 'side: ' not in last['message']:
        raise Failed(f'what became of the first: {last}')
    return after


def is_changed(marathon, before):
    _, _, headers = marathon.ask('PUT', 'pods/team/pair', {**POD, 'environment': {'GREETING': 'good day'}})
    after = wait_for('the change', lambda: next(
        (i for i in marathon.instances('STABLE') if i['id'] != before['id']), None))
    expect('what is new', read(after, 'index.html'), 'good day\n')
    wait_for('the deployment', lambda: headers['Marathon-Deployment-Id'] not in
             [d['id'] for d in marathon.ask('GET', 'deployments')[1]])
    versions = marathon.ask('GET', 'pods/team/pair::versions')[1]
    first = marathon.ask('GET', f'pods/team/pair::versions/{versions[-1]}')[1]
    expect('the first version', first['environment'], {'GREETING': 'hello'})
    expect('scaled as an app', marathon.ask('PUT', 'apps/team/pair', {'instances': 2})[0], 200)
    two = marathon.stable(2)
    expect('what ran stays', after['id'] in [i['id'] for i in two], True)
    status, ended, _ = marathon.ask('DELETE', f'pods/team/pair::instances/{after["id"]}')
    expect('one is ended', (status, ended['id']), (200, after['id']))
    wait_for('another one', lambda: len([i for i in marathon.instances('STABLE') if i['id'] != after['id']]) == 2)


def outlives_its_scheduler(cluster, marathon):
    before = {i['id'] for i in marathon.stable(2)}
    old = marathon.ask('GET', 'leader')[1]['leader']
    marathon.ask('DELETE', 'leader')
    # The old leader answers for another moment.
    marathon.address = next(address for address in cluster.addresses('services') if address != old)
    wait_for('another leader', lambda: marathon.ask('GET', 'leader')[1].get('leader') == marathon.address)
    wait_for('the next leader to know them', lambda: {i['id'] for i in marathon.instances('STABLE')} == before)
    out = cluster.run('ps').stdout
    if 'team/pair' not in out:
        raise Failed(f'synod ps: {out}')
    cluster.run('explain', 'team/pair')


def is_refused(marathon):
    for change, path in (({'containers': []}, '/containers'),
                         ({'networks': [{'mode': 'container', 'name': 'dcos'}]},
                          '/containers(0)/endpoints(0)/containerPort'),
                         ({'unknown': 1}, '/unknown')):
        status, told, _ = marathon.ask('POST', 'pods', {**POD, 'id': '/wrong', **change})
        if status != 422 or path not in [detail['path'] for detail in told['details']]:
            raise Failed(f'{change}: {status} {told}')


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=2) as cluster:
        marathon = Marathon(cluster)
        is_refused(marathon)
        instance = heals(cluster, marathon, runs_together(marathon))
        is_changed(marathon, instance)
        outlives_its_scheduler(cluster, marathon)
        expect('taken down', marathon.ask('DELETE', 'pods/team/pair')[0], 202)
        wait_for('it to be gone', lambda: marathon.ask('GET', 'pods/team/pair')[0] == 404)
    return 0


if __name__ == '__main__':
    sys.exit(main())
