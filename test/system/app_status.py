#!/usr/bin/env python3
"""The app scheduler's status: crash loops, failing probes, progress deadlines, marks of versions and metrics, before
and after a failover.

    app_status.py --synod build/synod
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

SERVER = '''exec python3 -c "
import http.server, os
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(int(os.environ['STATUS']))
        self.end_headers()
http.server.HTTPServer(('', int(os.environ['PORT0'])), Handler).serve_forever()"'''


def expect(what, found, expected):
    if found != expected:
        raise Failed(f'{what}: {found!r}, expected {expected!r}')


class Checks:
    def __init__(self, cluster):
        self.cluster = cluster
        self.address = cluster.addresses('services')[0]

    def request(self, method, path, body=None, accept='application/json', address=None):
        request = urllib.request.Request(
            f'http://{address or self.address}{path}', None if body is None else json.dumps(body).encode(),
            {'Content-Type': 'application/json', 'Accept': accept}, method=method)
        with urllib.request.urlopen(request, timeout=20) as response:
            return json.load(response) if accept == 'application/json' else response.read().decode()

    def get(self, path):
        def once():
            try:
                return [self.request('GET', path)]
            except OSError as error:
                if isinstance(error, urllib.error.HTTPError) and error.code < 500:
                    raise Failed(f'GET {path}: {error}') from error
                return None
        return wait_for(f'GET {path}', once, interval=0.1)[0]

    def put(self, name, **fields):
        app = {'cpus': 0.05, 'mem': '32Mi', **fields}
        return self.request('PUT', f'/v2/apps/{name}?force=true&partialUpdate=false', app)['deploymentId']

    def put_web(self, status, **strategy):
        # With the defaults of a check: every 60 s, and a grace period of 300 s.
        return self.put('web', cmd=SERVER, env={'STATUS': str(status)}, healthChecks=[{'path': '/health'}],
                        labels={'discovery.drain': '0s'}, upgradeStrategy=strategy)

    def app(self, name):
        return self.get(f'/synod/v1/services?app={name}')['apps'][0]

    def state(self, name):
        status = self.app(name)['status']
        return status['state'], status['reason']

    def outcome(self, deployment):
        def ended():
            found = self.get(f'/synod/v1/deployments/{deployment}')
            return found['ended_at_ms'] and (found['state'], found['reason'])
        return wait_for('the end of the deployment', ended, timeout=45, interval=0.1)

    def marks(self):
        return [version['mark'] for version in reversed(self.app('web')['versions'])]

    # ---- the checks

    def a_good_version_is_stable(self):
        self.put('loop', cmd='sleep 1; echo no database >&2; exit 3', healthChecks=[{'path': '/'}])
        expect('the first deployment', self.outcome(self.put_web(200)), ('succeeded', 'Ready'))
        expect('web', self.state('web'), ('Healthy', 'Ready'))
        expect('fields that Marathon has', sorted(self.get('/v2/apps/web')['app']['upgradeStrategy']),
               ['maximumOverCapacity', 'minimumHealthCapacity'])

    def a_failing_probe_is_shown_in_the_grace_period(self):
        self.put_web(503)
        wait_for('the probe result', lambda: 'GET /health returned 503' in self.app('web')['status']['message'],
                 interval=0.1)
        app = self.app('web')
        expect('instances', sorted((task['version'], task['health_state']) for task in app['tasks']),
               [(1, 'healthy'), (2, 'unhealthy')])
        expect('explain has it', 'GET /health returned 503' in json.dumps(app['why']), True)

    def a_deployment_without_progress_fails(self):
        self.failed = self.put_web(500, progressDeadlineSeconds=2)
        expect('the deployment', self.outcome(self.failed), ('failed', 'ProgressDeadlineExceeded'))
        expect('not a success for Marathon clients', self.get('/v2/apps/web')['app']['deployments'],
               [{'id': self.failed}])
        expect('the old instance', self.app('web')['status']['ready'], 1)

    def a_required_port_is_named(self):
        self.put('fixed', cmd='sleep 1000', requirePorts=True, portDefinitions=[{'port': 81}])
        wait_for('the reason', lambda: self.state('fixed') == ('Pending', 'Unschedulable'), interval=0.1)
        expect('explain', 'no agent has port 81 free' in self.app('fixed')['why']['text'], True)

    def each_scheduler_has_metrics(self):
        wait_for('the crash loop', lambda: self.state('loop') == ('Failed', 'CrashLoop'), interval=0.1)
        self.request('POST', '/v1/jobs', {'id': 'shop/report', 'run': {'cmd': 'true'}}, address=self.leader())
        texts = {address: self.request('GET', '/metrics', accept='text/plain', address=address)
                 for address in self.cluster.addresses('services')}
        lines = texts.pop(self.leader()).splitlines()
        for line in ('synod_scheduler_leader 1', 'synod_app_instances_desired{app="web"} 1',
                     'synod_app_instances_ready{app="loop"} 0', 'synod_app_restarts_total{app="web"} 0',
                     'synod_app_status{app="loop",state="Failed",reason="CrashLoop"} 1',
                     'synod_deployment_state{app="web",state="failed"} 1',
                     'synod_job_last_success_timestamp_seconds{job_name="shop.report"} 0'):
            expect(line, line in lines, True)
        standby = texts.popitem()[1]
        expect('the standby', ('synod_scheduler_leader 0' in standby, 'synod_app_' in standby), (True, False))
        expect("Marathon's JSON", 'gauges' in self.get('/metrics'), True)

    def leader(self):
        return self.get('/v2/leader')['leader']

    def all_of_it_survives_a_failover(self):
        restarts = self.app('loop')['status']['restarts']
        ready = next(task for task in self.app('web')['tasks'] if task['ready'])
        # Its event was noted a moment after the task began, and keeps that time if it was stored.
        started = max(ready['started_at_ms'], *(note['at_ms'] for note in self.app('web')['notes']
                                                if (note['kind'], note['task_id']) == ('running', ready['task_id'])))
        leader = self.leader()
        processes = self.cluster.of_role('services')
        self.address = next(p['address'] for p in processes if p['address'] != leader)
        os.kill(next(p['pid'] for p in processes if p['address'] == leader), signal.SIGKILL)
        expect('the deployment', self.outcome(self.failed), ('failed', 'ProgressDeadlineExceeded'))

        def crashed_again():
            app = self.app('loop')
            status = app['status']
            expect('every sample', (status['state'], status['reason'], status['last_line'], app['why']['level']),
                   ('Failed', 'CrashLoop', 'no database', 'bad'))
            expect('healthy instances', app['states']['healthy'], 0)
            return status['restarts'] > restarts + 1
        wait_for('two more crashes', crashed_again, interval=0.1)
        web = self.app('web')
        expect('the failure is an event', 'deployment_failed' in [note['kind'] for note in web['notes']], True)
        old = next(task['task_id'] for task in web['tasks'] if task['ready'])
        expect('a task is as old as it was', [note['at_ms'] <= started for note in web['notes']
                                              if (note['kind'], note['task_id']) == ('running', old)], [True])
        expect('marks', self.marks(), ['stable', 'failed', 'failed'])
        expect('rollback', [version['number'] for version in web['versions'] if version['rollback_target']], [1])
        expect('apps that are not well', {app['id']: app['state'] for app in self.get('/synod/v1/health')['apps']},
               {'fixed': 'Pending', 'loop': 'Failed', 'web': 'Degraded'})

    def auto_revert_goes_to_the_stable_version(self):
        deployment = self.put_web(502, progressDeadlineSeconds=2, autoRevert=True)
        expect('the deployment', self.outcome(deployment), ('rolled_back', 'ProgressDeadlineExceeded'))
        revert = self.get(f'/synod/v1/deployments/{deployment}')['apps'][0]['next']
        expect('the rollback', self.outcome(revert), ('succeeded', 'Ready'))
        expect('the app', self.get('/v2/apps/web')['app']['env'], {'STATUS': '200'})
        expect('marks', self.marks(), ['stable', 'failed', 'failed', 'failed', 'stable'])
        expect('explain', 'version 4 was rolled back automatically (ProgressDeadlineExceeded)' in
               self.cluster.run('explain', 'web').stdout, True)
        expect('history', [one['versionInfo']['mark'] for one in
                           json.loads(self.cluster.run('history', 'web', '-o', 'json').stdout)][:2],
               ['stable', 'failed'])
        expect('the metric', 'synod_deployment_state{app="web",state="rolled_back"} 1' in
               self.request('GET', '/metrics', accept='text/plain'), True)
        deletion = self.request('DELETE', '/v2/apps/web')['deploymentId']
        expect('its deletion', self.outcome(deletion), ('succeeded', 'Ready'))


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=2) as cluster:
        checks = Checks(cluster)
        for check in (checks.a_good_version_is_stable, checks.a_failing_probe_is_shown_in_the_grace_period,
                      checks.a_deployment_without_progress_fails, checks.a_required_port_is_named,
                      checks.each_scheduler_has_metrics, checks.all_of_it_survives_a_failover,
                      checks.auto_revert_goes_to_the_stable_version):
            check()
            print(f' {check.__name__.replace("_", " ")}', flush=True)
    print('app_status: ok')


if __name__ == '__main__':
    main()
