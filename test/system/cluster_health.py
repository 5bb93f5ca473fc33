#!/usr/bin/env python3
"""Probe results, metrics of masters and agents, and a cluster health that includes apps and missing servers.

    cluster_health.py --synod build/synod
"""
import argparse
import json
import os
import re
import signal
import sys
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, wait_for  # noqa: E402
from offers import Offers, launch, scalar  # noqa: E402
from reservations import expect, post  # noqa: E402

STARTUP_PROBES = {'labels': [{'key': 'synod.startup_probes', 'value': '0'}]}


def get(address, path):
    with urllib.request.urlopen(f'http://{address}{path}', timeout=30) as response:
        return response.read().decode()


def probe_result(status):
    labels = status.get('labels', {}).get('labels', [])
    return next((label['value'] for label in labels if label['key'] == 'synod.probe_result'), '')


def startup_probes(cluster, framework):
    """The first regular probe would come after 600 s, and one counted failure would kill the task."""
    ready = os.path.join(cluster.directory, 'ready')
    check = {'type': 'COMMAND', 'command': {'value': f'test -e {ready}'}, 'delay_seconds': 600,
             'grace_period_seconds': 0, 'consecutive_failures': 1}
    offer = framework.next_offer()
    task = ('exec sleep 600', scalar('cpus', 0.1), scalar('mem', 32))
    framework.accept(offer, launch(offer, 'plain', *task, health_check=check),
                     launch(offer, 'probed', *task, health_check=check, labels=STARTUP_PROBES))
    wait_for('the probe result', lambda: probe_result(framework.statuses.get('probed', {})))
    framework.call({'type': 'RECONCILE', 'reconcile': {'tasks': [{'task_id': {'value': 'probed'}}]}})
    wait_for('the reconciliation', lambda: framework.statuses['probed'].get('reason') == 'REASON_RECONCILIATION')
    status = framework.statuses['probed']
    expect(f'the result: {status}', probe_result(status) == 'command exited with status 1' and 'healthy' not in status)
    with open(ready, 'w', encoding='utf-8'):
        pass
    wait_for('the first pass', lambda: framework.statuses['probed'].get('healthy'))
    expect('a pass has no result', probe_result(framework.statuses['probed']) == '')
    plain = framework.state('plain', 'TASK_RUNNING')
    expect(f'a task without the label: {plain}', 'healthy' not in plain and 'labels' not in plain)


def metrics(master, agent, framework):
    offer = framework.next_offer()
    framework.accept(offer, launch(offer, 'failing', 'exit 3', scalar('cpus', 0.1), scalar('mem', 32)))
    framework.state('failing', 'TASK_FAILED')
    snapshot = json.loads(get(agent, '/metrics/snapshot'))
    expect(f'the counters of the agent: {snapshot}', snapshot.get('slave/tasks_failed') == 1 and
           snapshot['slave/tasks_finished'] == 0 and snapshot['slave/recovery_errors'] == 0)
    memory = r'^synod_task_memory_bytes\{task_id="plain",name="plain",framework_id=".+"\} [1-9]'
    wait_for('the memory of a task', lambda: re.search(memory, get(agent, '/metrics'), re.M))
    text = get(agent, '/metrics')
    for line in ('synod_task_cpu_seconds_total{task_id="plain"', '\nslave_tasks_failed 1\n', '\nslave_registered 1\n'):
        expect(f'{line} in {text}', line in text)
    snapshot = json.loads(get(master, '/metrics/snapshot'))
    for name in ('registrar/state_store_ms/p99', 'registrar/state_fetch_ms', 'allocator/mesos/allocation_run_ms/max',
                 'master/messages_status_update', 'master/messages_reconcile_tasks',
                 'allocator/mesos/resources/cpus/offered_or_allocated'):
        expect(f'{name} in {snapshot}', snapshot.get(name, 0) > 0)
    for server in master, agent:
        load = json.loads(get(server, '/metrics/snapshot'))['system/load_15min']
        expect(f'a load of {load} at {server}', abs(load - os.getloadavg()[2]) < 1)
    expect('the master for Prometheus', '\nmaster_tasks_failed 1\n' in get(master, '/metrics'))


def problems(master):
    health = json.loads(get(master, '/synod/v1/cluster'))['health']
    expect(f'ok and problems agree: {health}', health['ok'] == (not health['problems']))
    return sorted({problem['code'] for problem in health['problems']})


def crash_loop(cluster, master):
    wait_for('a healthy cluster', lambda: problems(master) == [])
    status = post(cluster.addresses('services')[0], '/v2/apps',
                  {'id': 'crashes', 'cmd': 'exit 3', 'cpus': 0.1, 'mem': 32})
    expect(f'the app: {status}', status[0] == 201)
    wait_for('the crash loop', lambda: [
        (app['id'], app['reason']) for app in json.loads(get(master, '/synod/v1/cluster'))['apps']
    ] == [('crashes', 'CrashLoop')])
    expect('the health', problems(master) == ['AppUnhealthy'])
    cluster.run('kill', 'crashes')
    wait_for('a healthy cluster', lambda: problems(master) == [])


def missing_servers(cluster, master):
    view = json.loads(get(master, '/synod/v1/cluster'))
    expect(f'the schedulers: {view["schedulers"]}', sorted(s['leader'] for s in view['schedulers']) == [False, True])
    standbys = [server['address'] for server in view['masters'] + view['schedulers'] if not server['leader']]
    for process in cluster.file()['processes']:
        if process['address'] in standbys:
            os.kill(process['pid'], signal.SIGKILL)
    wait_for('both are missed', lambda: problems(master) == ['MasterDown', 'SchedulerDown'])
    missing = json.loads(get(master, '/synod/v1/cluster'))['missing']
    expect(f'who is missing: {missing}', sorted(server['address'] for server in missing) == sorted(standbys))


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=2, agents=1, services=2, no_restart='true') as cluster:
        master = json.loads(get(cluster.addresses('master')[0], '/synod/v1/cluster'))['leader']['address']
        framework = Offers([master], '*').start()
        startup_probes(cluster, framework)
        metrics(master, cluster.addresses('agent')[0], framework)
        framework.call({'type': 'TEARDOWN'})
        framework.stop()
        crash_loop(cluster, master)
        missing_servers(cluster, master)
    return 0


if __name__ == '__main__':
    sys.exit(main())
