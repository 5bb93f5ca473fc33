#!/usr/bin/env python3
"""`synod volume` loses no data: what a restore supersedes is set aside, and a backup is whole or fails.

    volume_safety.py --synod PROGRAM
"""
import argparse
import glob
import json
import os
import signal
import subprocess
import sys
import urllib.error
import urllib.parse
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for, why_no_images  # noqa: E402
from image_registry import Image, shell_files  # noqa: E402
from joining import expect  # noqa: E402
from residents import call  # noqa: E402
from volume_commands import App  # noqa: E402


def agent_row(cluster, name):
    return next(one for one in json.loads(cluster.run('nodes', '--output', 'json').stdout)['agents']
                if one['name'] == name)


def status_of(*request):
    try:
        call(*request)
        return 200
    except urllib.error.HTTPError as error:
        return error.code


def newer_files(app):
    return glob.glob(f'{app.cluster.directory}/a1/{app.pattern}*/newer')


def set_aside(app):
    return [row for row in app.rows() if row['state'] == 'set aside']


def a_bad_name_is_rejected(cluster):
    volume = {'containerPath': 'a\\b', 'mode': 'RW', 'persistent': {'size': 16}}
    app = {'id': '/bad', 'cmd': 'true', 'container': {'type': 'MESOS', 'volumes': [volume]}}
    expect('a backslash', str(status_of(cluster.addresses('services')[0], 'POST', '/v2/apps', app)), '422')


def a_new_volume_sets_old_files_aside(cluster):
    folder = f'{cluster.directory}/a2/persistent/team/v'
    os.makedirs(folder)
    with open(folder + '/old', 'w'):
        pass
    disk = {'name': 'disk', 'type': 'SCALAR', 'scalar': {'value': 1},
            'reservations': [{'type': 'DYNAMIC', 'role': 'team'}]}
    volume = {**disk, 'disk': {'persistence': {'id': 'v'}, 'volume': {'container_path': 'v', 'mode': 'RW'}}}
    for route, field, resource in ('reserve', 'resources', disk), ('create-volumes', 'volumes', volume):
        form = urllib.parse.urlencode({'slaveId': agent_row(cluster, 'a2')['id'], field: json.dumps([resource])})
        urllib.request.urlopen(f'http://{cluster.addresses("master")[0]}/{route}', form.encode(), 10).close()
    wait_for('the empty volume', lambda: os.path.isdir(folder) and not os.path.exists(folder + '/old'))
    name = expect('the list', cluster.run('volume', 'ls').stdout, r'(v@\S+) .* set aside')[1]
    expect('its files', str(os.listdir(f'{os.path.dirname(folder)}/{name}')), 'old')
    cluster.run('volume', 'rm', name, '--agent', 'a2', '--yes')
    expect('what is left', str(os.listdir(os.path.dirname(folder))), r"^\['v'\]$")


def a_backup_is_whole_or_fails(app):
    cluster, row = app.cluster, app.rows()[0]
    download = f'/synod/v1/agents/{row["agent_id"]}/synod/v1/volumes/transfers?mode=download&volume={row["path"]}'
    expect('a copy beside a task', str(status_of(cluster.addresses('master')[0], 'POST', download, {})), '409')
    large = app.folders('a1')[0] + '/large'
    with open(large, 'wb') as file:
        file.write(os.urandom(1 << 20) * 64)
    backup = subprocess.Popen([cluster.synod, 'volume', 'backup', app.name, app.file], text=True,
                              env={**os.environ, 'SYNOD_DIR': cluster.directory},
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    wait_for('the copy to begin', lambda: any(map(os.path.getsize, glob.glob(app.file + '*'))), interval=0.002)
    backup.send_signal(signal.SIGSTOP)
    try:
        cluster.run('start', app.name)
        app.has_started(2)
    finally:
        backup.send_signal(signal.SIGCONT)
    said = backup.communicate(timeout=60)[0]
    if backup.returncode == 0 or os.path.exists(app.file):
        raise Failed(f'the backup lacks the write of the second start: {said}')
    os.remove(large)


def a_restore_sets_newer_data_aside(cluster, apps):
    for app in apps:
        app.volume('backup', app.file, '--live')
        with open(app.folders('a1')[0] + '/newer', 'w'):
            pass
    expect('the nodes', cluster.run('nodes').stdout, r'a1 .*reserved: 0\.1 CPUs, 64 MiB memory, 16 MiB disk')
    pid = agent_row(cluster, 'a1')['pid']
    os.kill(pid, signal.SIGSTOP)
    try:
        wait_for('the loss of a1', lambda: agent_row(cluster, 'a1')['state'] == 'unreachable', timeout=90, interval=0.5)
        for app in apps:
            expect('no consent', app.volume('restore', app.file, code=2), '(?s)may still be running.*set aside.*--yes')
            app.volume('restore', app.file, '--yes')
    finally:
        os.kill(pid, signal.SIGCONT)
    wait_for('only the disk to stay reserved', timeout=60, interval=0.2, predicate=lambda: [
        agent_row(cluster, 'a1')['reserved'][name] for name in ('cpus', 'mem', 'disk')] == [0, 0, 16])
    wait_for('the old tasks to end', lambda: agent_row(cluster, 'a1')['tasks'] == 0, timeout=60, interval=0.2)
    for app in apps:
        app.volume('move', 'a1', '--yes')  # beside the volume that was set aside
        app.volume('backup', app.file, '--live')
        if len(newer_files(app)) != 1 or len(set_aside(app)) != 1:
            raise Failed(f'the newer data of {app.name} is not set aside: {app.rows()}')
        name = set_aside(app)[0]['name']
        expect('no consent', cluster.run('volume', 'rm', name, '--agent', 'a1', check=False).stderr, 'pass --yes')
        cluster.run('volume', 'rm', name, '--agent', 'a1', '--yes')
        wait_for('its removal', lambda: not newer_files(app) and [row['state'] for row in app.rows()] == ['in use'])
    expect('the nodes', cluster.run('nodes').stdout, r'a1 .*reserved: 0\.1 CPUs, 64 MiB memory, 16 MiB disk')


def no_app_stops_for_a_silent_agent(cluster):
    """The agent falls silent while the move waits, and the master has not noticed when it goes on."""
    app, services = App(cluster, 'kept'), cluster.addresses('services')[0]
    app.has_started(1)
    wait_for('the end of its deployment', lambda: not call(services, 'GET', '/v2/deployments'))
    call(services, 'PUT', '/v2/apps/kept', {'minAvailable': 1})
    target = agent_row(cluster, 'a2' if app.agent() == 'a1' else 'a1')
    route = '/synod/v1/volume-operations'
    route += '/' + call(services, 'POST', route, {'kind': 'move', 'app': 'kept', 'agent_id': target['id']})['id']
    os.kill(target['pid'], signal.SIGSTOP)
    try:
        call(services, 'PUT', '/v2/apps/kept?force=true', {'minAvailable': 0})
        wait_for('the move to miss the agent', lambda: 'agent' in call(services, 'GET', route)['waits_for'],
                 timeout=60, interval=0.2)
        expect('its step', call(services, 'GET', route)['step'], 'stopping')
        expect('its tasks', str(call(services, 'GET', '/v2/apps/kept')['app']['tasksRunning']), '1')
    finally:
        os.kill(target['pid'], signal.SIGCONT)
    app.has_started(2, target['name'])


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, agents=2, services=1, no_restart='true') as cluster:
        a_bad_name_is_rejected(cluster)
        a_new_volume_sets_old_files_aside(cluster)
        cluster.run('drain', '--keep', 'a2')
        apps = [App(cluster, 'db')]
        if not why_no_images(cluster.addresses('agent')):
            image = os.path.join(cluster.directory, 'layout')
            Image({'Cmd': ['/bin/sh']}, [shell_files('sleep')]).write_layout(image)
            apps.append(App(cluster, 'files', image))
        for app in apps:
            app.has_started(1, 'a1')
        cluster.run('drain', '--off', 'a2')
        a_backup_is_whole_or_fails(apps[0])
        a_restore_sets_newer_data_aside(cluster, apps)
        no_app_stops_for_a_silent_agent(cluster)
    return 0


if __name__ == '__main__':
    sys.exit(main())
