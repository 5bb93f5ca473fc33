#!/usr/bin/env python3
"""An app of Marathon's with a persistent volume returns to it, and deleting the app removes the files.

    residents.py --synod build/synod
"""
import argparse
import json
import os
import sys
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, wait_for  # noqa: E402
from reservations import expect  # noqa: E402
from sandboxes import Agent  # noqa: E402

# Each start adds a line, so that the file tells how often the app has found it.
COMMAND = 'echo start >> data/starts; exec sleep 600'


def call(address, method, path, body=None):
    request = urllib.request.Request(f'http://{address}{path}', method=method,
                                     data=None if body is None else json.dumps(body).encode(),
                                     headers={'Content-Type': 'application/json'})
    with urllib.request.urlopen(request, timeout=10) as answer:
        return json.load(answer)


def app(**more):
    volume = {'containerPath': 'data', 'mode': 'RW', 'persistent': {'type': 'root', 'size': 16}}
    return {'id': '/shop/db', 'cmd': COMMAND, 'cpus': 0.1, 'mem': 16, 'instances': 1,
            'container': {'type': 'MESOS', 'volumes': [volume]},
            'residency': {'taskLostBehavior': 'WAIT_FOREVER'}, **more}


def starts(agent):
    """The lines of each volume of the app."""
    root = os.path.join(agent.work_dir, 'persistent', 'synod')
    counts = []
    for name in sorted(os.listdir(root)) if os.path.isdir(root) else []:
        path = os.path.join(root, name, 'starts')
        if os.path.exists(path):
            with open(path, encoding='ascii') as file:
                counts.append(len(file.readlines()))
    return counts


def wipe(cluster, agent, services):
    """Each way to ask for it leaves one volume, with one start."""
    def volumes():
        return set(os.listdir(os.path.join(agent.work_dir, 'persistent', 'synod')))

    def task():
        tasks = call(services, 'GET', '/v2/apps/shop/db/tasks')['tasks']
        return tasks and tasks[0]['state'] == 'TASK_RUNNING' and tasks[0]['id']
    for ask in (lambda id: call(services, 'DELETE', '/v2/apps/shop/db/tasks?wipe=true')['tasks'][0],
                lambda id: call(services, 'DELETE', f'/v2/apps/shop/db/tasks/{id}?wipe=true')['task'],
                lambda id: call(services, 'POST', '/v2/tasks/delete?wipe=true', {'ids': [id]})['tasks'][0]):
        before, running = volumes(), wait_for('a task', task)
        expect('the answer names the task', ask(running)['id'] == running)
        wait_for('a new volume in place of the old one',
                 lambda before=before: not volumes() & before and starts(agent) == [1])
    cluster.run('restart', 'shop/db')
    wait_for('a restart, in the new volume', lambda: starts(agent) == [2])
    cluster.run('stop', 'shop/db')
    call(services, 'DELETE', '/v2/apps/shop/db/tasks?wipe=true')
    wait_for('the volume of a stopped app to go', lambda: not volumes())
    cluster.run('start', 'shop/db')
    wait_for('a start with a new one', lambda: starts(agent) == [1])


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1, no_restart='true') as cluster:
        agent = Agent(cluster)
        services = cluster.addresses('services')[0]
        try:
            call(services, 'POST', '/v2/apps', app())
            wait_for('the first start', lambda: starts(agent) == [1])
            told = call(services, 'GET', '/v2/apps/shop/db')['app']
            expect(f'the app is told as it was given: {told}',
                   told['container']['volumes'] == app()['container']['volumes'])
            call(services, 'POST', '/v2/apps/shop/db/restart?force=true')
            wait_for('the second start, in the same volume', lambda: starts(agent) == [2])
            call(services, 'PUT', '/v2/apps/shop/db?force=true', {'env': {'A': 'b'}})
            wait_for('a changed app, in the same volume', lambda: starts(agent) == [3])
            call(services, 'PUT', '/v2/apps/shop/db?force=true', {'instances': 0})
            wait_for('nothing of the app to run', lambda: call(
                services, 'GET', '/v2/apps/shop/db')['app']['tasksRunning'] == 0)
            call(services, 'PUT', '/v2/apps/shop/db?force=true', {'instances': 1})
            wait_for('the start after a pause', lambda: starts(agent) == [4])
            cluster.run('stop', 'shop/db')
            cluster.run('start', 'shop/db')
            wait_for('the start after a stop', lambda: starts(agent) == [5])
            refused = cluster.run('kill', 'shop/db', check=False)
            expect(f'data are not deleted by the way: {refused}',
                   refused.returncode == 1 and 'persistent volumes' in refused.stderr and starts(agent) == [5])
            wipe(cluster, agent, services)
            cluster.run('kill', '--wipe', 'shop/db')
            wait_for('the files to be gone', lambda: starts(agent) == [])
            wait_for('the end of the reservation', lambda: 'synod' not in agent.state()['reserved_resources'])
        finally:
            agent.kill()
    return 0


if __name__ == '__main__':
    sys.exit(main())
