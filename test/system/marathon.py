#!/usr/bin/env python3
"""What Marathon's users rely on, asked of one cluster: answers, folders, groups, ports; and the fall of the leader.

    marathon.py --synod PROGRAM
"""
import argparse
import http.client
import json
import re
import sys

from cluster import Cluster, Failed, wait_for

TIME = re.compile(r'^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$')
SMALL = {'cpus': 0.1, 'mem': 32}
SLEEP = {'cmd': 'exec sleep 1000', **SMALL}


def demand(truth, what):
    if not truth:
        raise Failed(what)


class Marathon:
    def __init__(self, cluster):
        self.cluster = cluster

    def ask(self, method, path, body=None, headers=None, address=None):
        """(status, body, headers); of any scheduler, for all give the same answers."""
        host, port = (address or self.cluster.addresses('services')[0]).split(':')
        connection = http.client.HTTPConnection(host, int(port), timeout=20)
        text = body if isinstance(body, str) or body is None else json.dumps(body)
        try:
            connection.request(method, path, text, {'Content-Type': 'application/json', **(headers or {})})
            answer = connection.getresponse()
            raw = answer.read().decode()
        finally:
            connection.close()
        try:
            return answer.status, json.loads(raw), answer.headers
        except ValueError:
            return answer.status, raw, answer.headers

    def get(self, path):
        status, body, _ = self.ask('GET', path)
        demand(status == 200, f'GET {path}: {status} {body}')
        return body

    def knows_the_shop(self, address):
        try:
            status, body, _ = self.ask('GET', '/v2/groups/shop', address=address)
            return status == 200 and [g['id'] for g in body['groups']] == ['/shop/db', '/shop/web']
        except OSError:
            return False

    def change(self, method, path, body=None, expected=200):
        """Waits until the deployment that it begins is over."""
        status, answer, headers = self.ask(method, path, body)
        demand(status == expected, f'{method} {path}: {status} {answer}')
        number = headers['Marathon-Deployment-Id']
        demand(number, f'{method} {path}: no Marathon-Deployment-Id')
        wait_for(f'{method} {path}', lambda: number not in [d['id'] for d in self.get('/v2/deployments')])
        return answer


def refusals_are_marathons(marathon):
    marathon.change('POST', '/v2/apps', {'id': '/there', **SLEEP}, 201)
    circle = {'id': '/g', 'apps': [{'id': 'a', 'dependencies': ['/g/b'], **SLEEP},
                                   {'id': 'b', 'dependencies': ['/g/a'], **SLEEP}]}
    cases = [
        ('POST', '/v2/apps', '{', 400, 'Invalid JSON'),
        ('POST', '/v2/apps', {'id': '/there', **SLEEP}, 409, 'An app with id [/there] already exists.'),
        ('POST', '/v2/apps', {'id': '/there/below', **SLEEP}, 422, 'Object is not valid'),
        ('POST', '/v2/apps', {'id': '/a', 'cmd': 'x', 'cpus': '1'}, 422, 'Invalid JSON'),
        ('POST', '/v2/groups', circle, 422, 'Object is not valid'),
        ('GET', '/v2/apps/none', None, 404, "App '/none' does not exist"),
        ('PATCH', '/v2/apps/none', {'instances': 1}, 404, "App '/none' does not exist"),
        ('GET', '/v2/groups/none', None, 404, "Group '/none' does not exist"),
        ('DELETE', '/v2/deployments/none', None, 404, 'DeploymentPlan none does not exist'),
        ('DELETE', '/v2/queue/there/delay', None, 404, None),
        ('GET', '/v2/apps?label=a+b', None, 422, None),
        ('POST', '/v2/tasks/delete', {'ids': ['x']}, 400, None),
        ('DELETE', '/v2/apps/there/tasks?scale=true&wipe=true', None, 400, None),
    ]
    for method, path, body, status, message in cases:
        got, answer, _ = marathon.ask(method, path, body)
        demand(got == status and (message is None or answer['message'] == message),
               f'{method} {path}: {got} {answer}')
    wrong = {'id': '/a', 'cmd': 'x', 'constraints': [['hostname', 'UNIQUE', '1']]}
    answer = marathon.ask('POST', '/v2/apps', wrong)[1]
    demand(answer['details'] == [{'path': '/constraints(0)', 'errors': ['UNIQUE does not accept a value']}],
           f'{answer}')
    # A change that never ends keeps others out, unless they are forced in.
    marathon.ask('PUT', '/v2/apps/there', {'cmd': 'exit 3'})
    status, answer, _ = marathon.ask('PUT', '/v2/apps/there', {'instances': 2})
    lock = marathon.get('/v2/deployments')[0]['id']
    demand(status == 409 and answer['deployments'] == [{'id': lock}], f'{status} {answer}')
    marathon.change('PUT', '/v2/apps/there?force=True', {'cmd': SLEEP['cmd']})
    marathon.change('DELETE', '/v2/apps/there')
    print(' refusals: status, message, place')


def an_app_is_told_whole(marathon):
    wish = {'id': 'team/web', 'instances': 2, 'labels': {'a.b': 'c'},
            'portDefinitions': [{'port': 0, 'name': 'http'}, {'port': 0}], 'env': {'MINE': '1'},
            'cmd': 'env; exec sleep 1000', **SMALL}
    status, made, headers = marathon.ask('POST', '/v2/apps', wish)
    demand(status == 201 and made['id'] == '/team/web' and headers['Location'] == '/v2/apps/team/web',
           f'{status} {made}')
    wait_for('both', lambda: marathon.get('/v2/apps/team/web')['app']['tasksRunning'] == 2)
    app = marathon.get('/v2/apps//team/web/')['app']
    service_ports = [port['port'] for port in app['portDefinitions']]
    demand(len(set(service_ports)) == 2 and all(10000 <= p <= 20000 for p in service_ports),
           f'service ports: {service_ports}')
    demand(TIME.match(app['version']) and app['labels'] == {'a.b': 'c'}, f'{app}')
    for task in app['tasks']:
        demand(task['state'] == 'TASK_RUNNING' and TIME.match(task['startedAt']) and len(task['ports']) == 2 and
               task['servicePorts'] == service_ports and task['ipAddresses'], f'{task}')
    output = wait_for('its output', lambda: marathon.cluster.run('logs', 'team/web.1').stdout)
    ports = next(t['ports'] for t in app['tasks'] if t['id'].startswith('team_web.1.'))
    for line in (f'PORT_HTTP={ports[0]}', f'PORT_{service_ports[1]}={ports[1]}', 'MARATHON_APP_LABEL_A_B=c', 'MINE=1',
                 f'MARATHON_APP_VERSION={app["version"]}'):
        demand(line in output.splitlines(), f'{line} is not in the environment:\n{output}')
    status, text, _ = marathon.ask('GET', '/v2/tasks', headers={'Accept': 'text/plain'})
    hosts = '\t'.join(f'{t["host"]}:{t["ports"][0]}' for t in app['tasks'])
    demand(text.splitlines()[0] == f'team_web\t{service_ports[0]}\t{hosts}\t', f'as text: {text!r}')
    # What was exported is taken again, and changes nothing.
    before = {t['id'] for t in app['tasks']}
    marathon.change('PUT', '/v2/apps/team/web', app)
    demand({t['id'] for t in marathon.get('/v2/apps/team/web/tasks')['tasks']} == before, 'an export restarted its app')
    demand([a['id'] for a in marathon.get('/v2/apps/team/*')['*']] == ['/team/web'], 'apps of a group')
    marathon.cluster.run('scale', 'team/web', '3')
    demand('3 desired, 3 running' in marathon.cluster.run('explain', 'team/web').stdout, 'explain')
    print(' an app in a folder: defaults, environment, tasks, and our own commands')


def who_leaves_is_ended_once(marathon):
    """An instance runs on for a moment when it has left the lists: it is no longer one of the app's."""
    tasks = marathon.get('/v2/apps/team/web/tasks')['tasks']
    status, answer, _ = marathon.ask('DELETE', f'/v2/apps/team/web/tasks/{tasks[0]["id"]}?scale=true')
    demand(status == 200 and len(tasks) == 3, f'{status} {answer}')
    wait_for('it to leave', lambda: len(marathon.get('/v2/apps/team/web/tasks')['tasks']) == 2)
    status, answer, _ = marathon.ask('DELETE', '/v2/apps/team/web/tasks')
    ended = sorted(task['id'] for task in answer['tasks'])
    demand(status == 200 and ended == sorted(task['id'] for task in tasks[1:]), f'{status} {answer}')
    demand(marathon.get('/v2/apps/team/web')['app']['instances'] == 2, 'instances')
    wait_for('the end of its deployment', lambda: not marathon.get('/v2/deployments'))
    print(' an instance that leaves is no task of its app')


def constraints_are_kept(marathon):
    marathon.ask('POST', '/v2/apps', {'id': '/spread', 'instances': 3, 'constraints': [['name', 'UNIQUE']], **SLEEP})
    wait_for('two of them', lambda: marathon.get('/v2/apps/spread')['app']['tasksRunning'] == 2)

    def turned_down():
        for item in marathon.get('/v2/queue')['queue']:
            for reason in item['processedOffersSummary']['rejectSummaryLaunchAttempt']:
                if item['count'] == 1 and reason['reason'] == 'UnfulfilledConstraint' and reason['declined'] > 0:
                    return True
        return False
    wait_for('the reason why the third waits', turned_down)
    demand('constraints' in marathon.cluster.run('explain', 'spread').stdout, 'explain does not name the constraints')
    marathon.change('DELETE', f'/v2/deployments/{marathon.get("/v2/deployments")[0]["id"]}')
    demand(marathon.ask('GET', '/v2/apps/spread')[0] == 404, 'what was new is gone when its deployment is rolled back')
    print(' constraints: one for each agent, and why the third waits')


def all_of_it_outlives_the_leader(marathon):
    group = {'id': '/shop', 'groups': [
        {'id': 'db', 'apps': [{'id': 'mongo', 'cmd': SLEEP['cmd'], 'cpus': 1000}]},
        {'id': 'web', 'dependencies': ['../db'], 'apps': [{'id': 'front', **SLEEP}]}]}
    plan = marathon.ask('PUT', '/v2/groups/shop?dryRun=true', group)[1]['steps']
    demand([a['app'] for a in plan[-1]['actions']] == ['/shop/web/front'] and len(plan) == 3, f'{plan}')
    marathon.ask('POST', '/v2/groups', group)
    deployment = marathon.get('/v2/deployments')[0]
    demand(deployment['currentStep'] == 2 and deployment['totalSteps'] == 3, f'{deployment}')
    leader = marathon.get('/v2/leader')['leader']
    demand(marathon.ask('DELETE', '/v2/leader')[0] == 200, 'the leader stays')

    def next_leader():
        try:
            return marathon.ask('GET', '/v2/leader', address=other)[1].get('leader') not in (None, leader) and \
                marathon.ask('GET', '/v2/apps', address=other)[0] == 200
        except OSError:
            return False
    other = next(a for a in marathon.cluster.addresses('services') if a != leader)
    wait_for('another leader', next_leader)
    after = marathon.ask('GET', '/v2/deployments', address=other)[1]
    demand([d['id'] for d in after] == [deployment['id']], f'deployments: {after}')
    front = marathon.ask('GET', '/v2/apps/shop/web/front', address=other)[1]['app']
    demand(front['tasksRunning'] == 0, 'it waits for mongo')
    status, answer, _ = marathon.ask('PUT', '/v2/apps/shop/db/mongo?force=true', SMALL, address=other)
    demand(status == 200, f'{answer}')
    wait_for('what waited', lambda: marathon.ask(
        'GET', '/v2/apps/shop/web/front', address=other)[1]['app']['tasksRunning'] == 1)
    versions = marathon.ask('GET', '/v2/apps/shop/db/mongo/versions', address=other)[1]['versions']
    demand(len(versions) == 2, f'versions: {versions}')
    for address in marathon.cluster.addresses('services'):
        wait_for(f'{address} to answer', lambda at=address: marathon.knows_the_shop(at))
    print(' groups, their order, deployments and versions outlive the leader; any scheduler answers')


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    try:
        with Cluster(options.synod) as cluster:
            marathon = Marathon(cluster)
            refusals_are_marathons(marathon)
            an_app_is_told_whole(marathon)
            who_leaves_is_ended_once(marathon)
            constraints_are_kept(marathon)
            all_of_it_outlives_the_leader(marathon)
    except Failed as failure:
        print(f'marathon: FAILED: {failure}', file=sys.stderr)
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
