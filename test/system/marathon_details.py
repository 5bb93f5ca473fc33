#!/usr/bin/env python3
"""Details of Marathon's API on which its clients rely.

    marathon_details.py --synod build/synod
"""
import argparse
import json
import os
import sys
import tempfile
import urllib.error
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402

APP = {'cmd': 'sleep 1000', 'cpus': 0.05, 'mem': 32}


def expect(what, found, expected):
    if found != expected:
        raise Failed(f'{what}: {found!r}, expected {expected!r}')


class Details:
    def __init__(self, cluster):
        self.url = f'http://{cluster.addresses("services")[0]}/v2/'

    def request(self, method, path, body=None):
        request = urllib.request.Request(self.url + path, None if body is None else json.dumps(body).encode(),
                                         {'Content-Type': 'application/json'}, method=method)
        try:
            with urllib.request.urlopen(request, timeout=20) as response:
                return response.status, json.load(response)
        except urllib.error.HTTPError as error:
            return error.code, json.load(error)

    def create(self, name, **fields):
        status, app = self.request('POST', 'apps', {'id': name, **APP, 'instances': 0, **fields})
        expect(f'{name}: {app}', status, 201)
        return app

    def an_app_without_instances_has_a_deployment(self):
        expect('deployments', len(self.create('none')['deployments']), 1)

    def accepted_roles_are_kept(self):
        expect('roles', self.create('roles', acceptedResourceRoles=['*']).get('acceptedResourceRoles'), ['*'])

    def required_ports_are_ignored_with_a_bridge(self):
        app = self.create('bridged', requirePorts=True, networks=[{'mode': 'container/bridge'}],
                          container={'type': 'DOCKER', 'docker': {'image': 'nginx'}})
        expect('requirePorts', app['requirePorts'], False)

    def a_mesos_container_needs_no_image(self):
        self.create('bare', container={'type': 'MESOS'}, instances=1)
        wait_for('the task', lambda: self.request('GET', 'apps/bare')[1]['app']['tasksRunning'])

    def a_version_stands_alone_unless_the_app_is_whole(self):
        app = self.create('versioned')
        body = {'version': app['version'], 'cmd': 'sleep 2000'}
        expect('a version and a command', self.request('PUT', 'apps/versioned', body)[0], 422)
        expect('the whole app', self.request('PUT', 'apps/versioned', {**app, **body})[0], 200)

    def health_checks_have_results_and_events(self):
        listen = urllib.request.Request(self.url + 'events', headers={'Accept': 'text/event-stream'})
        with tempfile.NamedTemporaryFile() as flag, urllib.request.urlopen(listen, timeout=20) as stream:
            check = {'protocol': 'COMMAND', 'command': {'value': f'test ! -s {flag.name}'}, 'intervalSeconds': 1,
                     'delaySeconds': 0, 'gracePeriodSeconds': 0, 'maxConsecutiveFailures': 2}
            self.create('checked', instances=1, healthChecks=[check])
            result = wait_for('a result', lambda: [
                one for task in self.request('GET', 'apps/checked/tasks')[1]['tasks']
                for one in task['healthCheckResults']])[0]
            expect(f'{result}', (result.get('consecutiveFailures'), bool(result.get('firstSuccess')),
                                 bool(result.get('lastSuccess'))), (0, True, True))
            flag.write(b'fail')
            flag.flush()
            events = {}

            def killed():
                line = stream.readline()
                if line.startswith(b'data:'):
                    event = json.loads(line[5:])
                    events[event['eventType']] = event
                return events.get('unhealthy_instance_kill_event')
            expect('the killed task', wait_for('the kill event', killed, interval=0)['taskId'], result['instanceId'])
            expect('the failed check', events['failed_health_check_event']['healthCheck']['protocol'], 'COMMAND')


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    failures = 0
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
        details = Details(cluster)
        for check in (details.an_app_without_instances_has_a_deployment, details.accepted_roles_are_kept,
                      details.required_ports_are_ignored_with_a_bridge, details.a_mesos_container_needs_no_image,
                      details.a_version_stands_alone_unless_the_app_is_whole,
                      details.health_checks_have_results_and_events):
            try:
                check()
                print(f' {check.__name__.replace("_", " ")}', flush=True)
            except Failed as failure:
                failures += 1
                print(f'FAILED {check.__name__}: {failure}', flush=True)
    if failures:
        raise Failed(f'{failures} checks failed')
    print('marathon_details: ok')


if __name__ == '__main__':
    main()
