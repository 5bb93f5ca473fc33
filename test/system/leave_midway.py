#!/usr/bin/env python3
"""A machine leaves in the middle of a canary deployment, or of an upgrade from a release.

    leave_midway.py --synod PROGRAM [--old RELEASE [--upgraded 1|2]]

77 where it may make no network namespaces. upgrade.py runs --old.
"""
import argparse
import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys

from cluster import Failed, wait_for
from joining import SKIPPED, Machines, expect
from namespaces import Unavailable, enter
from upgrade_cluster import install


def on_first(machines, *words):
    return machines.on(1, *words, '--dir', machines.folder(1))


def apply(machines, version, **more):
    path = os.path.join(machines.directory, 'web.json')
    with open(path, 'w', encoding='utf-8') as out:
        json.dump({'id': '/web', 'instances': 2, 'cpus': 0.01, 'mem': 16, 'portDefinitions': [{'port': 0}],
                   'labels': {'discovery.drain': '0s'}, 'cmd': f'exec sleep {1000 + version}', **more}, out)
    on_first(machines, 'apply', path)


def hosts_of_tasks(machines):
    view = json.loads(on_first(machines, 'status', '--output', 'json'))
    hosts = {agent['id']: agent['address'].rpartition(':')[0] for agent in view['agents']}
    return [hosts.get(task['agent_id']) for task in view['tasks'] if task['state'] == 'TASK_RUNNING']


def fill_the_second(machines):
    first = machines.switch.address(1)
    machines.found('--secure')  # 0.8.0 needs the flag
    machines.add(2)
    on_first(machines, 'drain', '--keep', first)
    apply(machines, 1)
    on_first(machines, 'drain', '--off', first)
    if hosts_of_tasks(machines) != [machines.switch.address(2)] * 2:
        raise Failed(f'the app runs on {hosts_of_tasks(machines)}')


def await_all_on_the_first(machines):
    wait_for('both instances on the first machine',
             lambda: hosts_of_tasks(machines) == [machines.switch.address(1)] * 2, interval=0.2)


def during_a_canary(machines):
    fill_the_second(machines)
    apply(machines, 2, upgradeStrategy={'canary': {'weight': [30], 'seconds': 1, 'hold': True}})
    command = ['nsenter', f'--net=/run/netns/{machines.switch.name(2)}', 'timeout', '90', machines.synod, 'leave',
               '--dir', machines.folder(2)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          env=machines.environment[2]) as leave:
        if not any('synod promote' in line for line in leave.stdout):
            raise Failed('leave did not say how to end the pause')
        if hosts_of_tasks(machines).count(machines.switch.address(2)) != 2:
            raise Failed('an old instance was stopped while the canary was paused')
        os.makedirs(os.path.join(machines.folder(2), 'a1/volumes/rows/table'))
        on_first(machines, 'promote', 'web')
        said = leave.communicate()[0]
    if leave.returncode != 0 or 'has left' not in said:
        raise Failed(f'leave -> {leave.returncode}: {said}')
    await_all_on_the_first(machines)
    if not os.path.isdir(os.path.join(machines.folder(2), 'a1.left/volumes/rows/table')):
        raise Failed('data that arrived meanwhile is not set aside')


def during_an_upgrade(machines, old, new, upgraded):
    programs = {number: os.path.join(machines.directory, f'synod-{number}') for number in (1, 2)}
    install(old, programs[1])
    install(old, programs[2])
    machines.programs = programs
    fill_the_second(machines)
    install(new, programs[upgraded])
    with open(os.path.join(machines.folder(upgraded), 'cluster.json'), encoding='utf-8') as file:
        servers = json.load(file)['processes']
    for server in servers:
        restart(machines.folder(upgraded), server)
    wait_for('a healthy cluster', lambda: is_healthy(machines), timeout=60, interval=0.3)
    leave = ('leave', '--dir', machines.folder(2))
    if upgraded == 2:
        volume = os.path.join(machines.folder(2), 'a1/volumes/rows')
        os.makedirs(os.path.join(volume, 'table'))
        expect('leave with data', machines.on(2, *leave, code=1), 'volumes/rows')
        shutil.rmtree(volume)
    expect('leave', machines.on(2, *leave), 'has left')
    await_all_on_the_first(machines)


def restart(folder, server):
    """The supervisor starts it again, from the program that is installed now."""
    def runs_again():
        with open(os.path.join(folder, 'cluster.json'), encoding='utf-8') as file:
            return any(one['id'] == server['id'] and one['pid'] not in (0, server['pid'])
                       for one in json.load(file)['processes'])
    os.kill(server['pid'], signal.SIGTERM)
    wait_for(f'{server["id"]} of this build', runs_again)


def is_healthy(machines):
    with contextlib.suppress(Failed):
        view = json.loads(on_first(machines, 'status', '--output', 'json'))
        return [agent['state'] for agent in view['agents']] == ['active'] * 2 and 'web' in on_first(machines, 'ps')
    return False


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--old', help='a program of the previous release')
    parser.add_argument('--upgraded', type=int, choices=(1, 2), default=2, help='which machine; 2 leaves')
    options = parser.parse_args()
    try:
        enter()
    except Unavailable as error:
        print(f'skipped: no network namespaces: {error}')
        return SKIPPED
    machines = Machines(options.synod)
    try:
        if options.old:
            during_an_upgrade(machines, options.old, options.synod, options.upgraded)
        else:
            during_a_canary(machines)
    finally:
        machines.end()
    shutil.rmtree(machines.directory)
    print('leave_midway: ok')
    return 0


if __name__ == '__main__':
    sys.exit(main())
