#!/usr/bin/env python3
"""What people did with Marathon's clients, done with the same clients to `synod services`."""
import json
import os
import re
import subprocess
import sys
import threading
import urllib.request

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../test/system'))  # has a marathon.py, too
from cluster import Cluster, Failed, wait_for  # noqa: E402
from ports import free_base_port  # noqa: E402

from marathon import MarathonClient  # noqa: E402
from marathon.exceptions import ConflictError, MarathonHttpError, NotFoundError  # noqa: E402
from marathon.models import MarathonApp, MarathonConstraint, MarathonGroup  # noqa: E402

SMALL = {'cpus': 0.1, 'mem': 32}


def demand(truth, what):
    if not truth:
        raise Failed(what)


def fetch(url):
    with urllib.request.urlopen(url, timeout=5) as answer:
        return json.load(answer)


class Events(threading.Thread):
    """What the client's event reader makes of /v2/events."""

    def __init__(self, client):
        super().__init__(daemon=True)
        self.stream = client.event_stream()
        self.heard = []
        self.start()

    def run(self):
        try:
            for event in self.stream:
                self.heard.append(event)
        except OSError:
            pass  # the cluster is gone

    def wait_for(self, kind, **fields):
        def match():
            return next((e for e in self.heard if e.event_type == kind and all(
                getattr(e, name, None) == value for name, value in fields.items())), None)
        return wait_for(f'{kind} {fields}', match)


def the_python_client(client):
    demand(client.ping() == b'"pong"', 'ping')
    info = client.get_info()
    demand(int(info.version.split('.')[1]) >= 5 and info.framework_id and info.http_config.http_port,
           f'info: {vars(info)}')
    demand(client.get_leader()['leader'] == info.leader, 'leader')
    events = Events(client)
    events.wait_for('event_stream_attached')

    made = client.create_app('/shop/web', MarathonApp(
        cmd='exec sleep 1000', instances=2, labels={'tier': 'web'},
        constraints=[MarathonConstraint('name', 'LIKE', 'a[0-9]+')], **SMALL))
    demand(made.id == '/shop/web' and made.deployments, f'created: {made}')
    events.wait_for('deployment_success', id=made.deployments[0].id)
    demand(not client.list_deployments(), 'a deployment is listed after its end')
    update = events.wait_for('status_update_event', app_id='/shop/web', task_status='TASK_RUNNING')
    tasks = client.list_tasks('/shop/web')
    demand(len(tasks) == 2 and update.task_id in [t.id for t in tasks], f'tasks: {tasks}')
    demand(all(t.host and t.ports and t.service_ports and t.started_at and t.state == 'TASK_RUNNING' for t in tasks),
           f'a task lacks something: {tasks}')
    demand([a.id for a in client.list_apps(label='tier==web', app_id='shop', cmd='SLEEP', embed_tasks=True)] ==
           ['/shop/web'], 'the filters of list_apps')
    demand(not client.list_apps(label='tier==db'), 'another label')
    demand(len(client.list_endpoints()) == 2, 'endpoints')

    first = client.get_app('/shop/web').version
    client.update_app('/shop/web', MarathonApp(env={'COLOUR': 'green'}))
    try:
        client.update_app('/shop/web', MarathonApp(env={'COLOUR': 'red'}))
        raise Failed('a second change was taken while the first was under way')
    except ConflictError:
        pass
    wait_for('the change', lambda: not client.list_deployments())
    demand(client.get_app('/shop/web').env == {'COLOUR': 'green'}, 'the change')
    demand(len(client.list_versions('/shop/web')) == 2 and client.get_version('/shop/web', first).env == {}, 'versions')
    client.rollback_app('/shop/web', first)
    wait_for('the way back', lambda: not client.list_deployments())
    demand(client.get_app('/shop/web').env == {}, 'the way back')

    client.scale_app('/shop/web', delta=1)
    wait_for('three', lambda: client.get_app('/shop/web').tasks_running == 3)
    victim = client.list_tasks('/shop/web')[0]
    client.kill_task('/shop/web', victim.id, scale=True)
    wait_for('two', lambda: len(client.list_tasks('/shop/web')) == 2)
    demand(client.get_app('/shop/web').instances == 2, 'scale=True lowers the number')
    demand(victim.id not in [t.id for t in client.list_tasks('/shop/web')], 'another one was ended')
    killed = client.kill_tasks('/shop/web')
    demand(len(killed) == 2, f'killed: {killed}')
    wait_for('two new ones', lambda: client.get_app('/shop/web').tasks_running == 2 and not client.list_deployments())

    client.create_app('/huge', MarathonApp(cmd='x', cpus=1000, mem=32))
    item = wait_for('the queue', lambda: [q for q in client.list_queue(embed_last_unused_offers=True)
                                          if q.app.id == '/huge' and q.last_unused_offers])[0]
    reasons = {r['reason']: r['declined'] for r in item.processed_offers_summary['rejectSummaryLastOffers']}
    demand(reasons['InsufficientCpus'] > 0, f'reasons: {reasons}')
    client.reset_delay('/huge')
    client.delete_deployment(next(d.id for d in client.list_deployments() if d.affected_apps == ['/huge']))
    wait_for('the end of what never began', lambda: not client.list_apps(app_id='huge'))
    try:
        client.get_app('/huge')
        raise Failed('it is still there')
    except NotFoundError:
        pass
    try:
        client.create_app('/bad', MarathonApp(cmd='x', constraints=[('hostname', 'UNIQUE', 'x')]))
        raise Failed('a wrong constraint was taken')
    except MarathonHttpError as error:
        demand(error.status_code == 422 and 'UNIQUE does not accept a value' in str(error.error_details),
               f'422: {error.error_details}')
    client.delete_app('/shop/web')
    events.wait_for('app_terminated_event', app_id='/shop/web')
    print(' the Python client: apps, versions, tasks, queue, deployments, events')


def groups(client):
    events = Events(client)
    group = MarathonGroup(id='/store', groups=[
        MarathonGroup(id='db', apps=[MarathonApp(id='mongo', cmd='exec sleep 1000', **SMALL)]),
        MarathonGroup(id='front', dependencies=['/store/db'],
                      apps=[MarathonApp(id='page', cmd='exec sleep 1000', **SMALL)])])
    made = client.create_group(group)
    events.wait_for('deployment_success', id=made['deploymentId'])
    running = [e.app_id for e in events.heard if getattr(e, 'task_status', '') == 'TASK_RUNNING']
    demand(running == ['/store/db/mongo', '/store/front/page'], f'in the order of dependencies: {running}')
    first = client.get_group('/store').version
    client.scale_group('/store', 2)
    wait_for('twice as many', lambda: not client.list_deployments() and len(client.list_tasks()) == 4)
    client.rollback_group('/store', first)
    wait_for('as before', lambda: not client.list_deployments() and len(client.list_tasks()) == 2)
    client.delete_group('/store')
    wait_for('their end', lambda: not client.list_deployments())
    demand(not client.list_apps(), 'apps of a deleted group')
    print(' groups: dependencies, scaled, back, deleted')


def run(*command, **more):
    out = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False, **more)
    demand(out.returncode == 0, f'{" ".join(command)}: {out.stdout}{out.stderr}')
    return out.stdout


def marathon_deploy(url, client, directory):
    path = os.path.join(directory, 'api.json')
    for colour in ('blue', 'green'):
        with open(path, 'w', encoding='utf-8') as out:
            json.dump({'id': '/team/api', 'cmd': 'exec sleep 1000', 'instances': 1, 'env': {'COLOUR': colour}, **SMALL},
                      out)
        tool = [sys.executable, '-c', 'from marathon_deploy.deploytool import main; main()', '--marathon', url]
        run(*tool, '--put', path)
        wait_for(colour, lambda: not client.list_deployments())
        demand(client.get_app('/team/api').env == {'COLOUR': colour}, colour)
    run(*tool, '--appid', 'team/api', '--scale', '2')
    demand(run(*tool, '--appid', 'team/api', '--instances').split()[-1] == '2', 'instances')
    run(*tool, '--appid', 'team/api', '--restart')
    wait_for('the restart', lambda: not client.list_deployments())
    print(' marathon-deploy: created, changed, scaled, restarted')


def marathon_cli(url, client):
    """Its commands that Python 3 can run; put-app and some lists need Python 2."""
    def tool(*words):
        out = run(sys.executable, '-c', 'from marathon_cli import main; main()', *words,
                  env={**os.environ, 'MARATHON_URL': url, 'SPY_LOG_LEVEL': 'ERROR'})
        return re.sub('\x1b\\[[0-9;]*m', '', out)

    client.create_app('/cli', MarathonApp(cmd='exec sleep 900', **SMALL))
    wait_for('the app', lambda: client.get_app('/cli').tasks_running == 1)
    demand('exec sleep 900' in tool('apps', 'cli'), 'apps')
    for words in (['app-ids'], ['app-tasks', 'cli'], ['app-versions', 'cli'], ['delete-app-tasks', 'cli'],
                  ['restart-app', '--force', 'cli'], *(['raw', what] for what in ('tasks', 'groups', 'queue', 'info'))):
        tool(*words)
    wait_for('the restart', lambda: not client.list_deployments())
    demand('deploymentId' in tool('delete-app', 'cli'), 'delete-app')
    print(' marathon-cli: lists, restarts, deletes')


def prometheus(url, directory):
    """Finds the instances of /team/api by what Marathon's discovery says."""
    port = free_base_port()
    config = os.path.join(directory, 'prometheus.yml')
    with open(config, 'w', encoding='utf-8') as out:
        json.dump({'scrape_configs': [{'job_name': 'apps', 'marathon_sd_configs': [
            {'servers': [url], 'refresh_interval': '1s'}]}]}, out)
    with open(os.path.join(directory, 'prometheus.log'), 'wb') as log:
        process = subprocess.Popen([os.environ['PROMETHEUS'], f'--config.file={config}',
                                    f'--storage.tsdb.path={directory}/tsdb', f'--web.listen-address=127.0.0.1:{port}'],
                                   stdout=log, stderr=log)
    try:
        def targets():
            try:
                found = fetch(f'http://127.0.0.1:{port}/api/v1/targets')['data']['activeTargets']
            except OSError:
                return None
            return found if len(found) == 2 else None
        for target in wait_for('both instances as targets', targets):
            labels = target['discoveredLabels']
            demand(labels['__meta_marathon_app'] == '/team/api' and
                   labels['__meta_marathon_task'].startswith('team_api.'), f'labels: {labels}')
    finally:
        process.terminate()
        process.wait()
    print(" Prometheus' discovery: every instance is a target")


def main():
    try:
        with Cluster(os.environ['SYNOD']) as cluster:
            url = f'http://{cluster.addresses("services")[0]}'
            client = MarathonClient([f'http://{address}' for address in cluster.addresses('services')])
            wait_for('a leader', lambda: client.get_leader().get('leader'))
            the_python_client(client)
            groups(client)
            marathon_deploy(url, client, cluster.directory)
            marathon_cli(url, client)
            prometheus(url, cluster.directory)
    except Failed as failure:
        print(f'marathon: FAILED: {failure}', file=sys.stderr)
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
