#!/usr/bin/env python3
"""Machines that leave their cluster by `synod leave`, each a network namespace with an address of its own.

    leaving.py --synod build/synod

What ran on one goes on elsewhere, nothing is left behind there, and the others are a cluster still; who may not go is
told why. Ends with 77 where it may make no namespaces.
"""
import argparse
import glob
import json
import os
import re
import shutil
import subprocess
import sys

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Failed, wait_for  # noqa: E402
from joining import SKIPPED, Machines, expect  # noqa: E402
from namespaces import Unavailable, enter  # noqa: E402


def processes_of(folder: str) -> list[str]:
    found = []
    for pid in filter(str.isdigit, os.listdir('/proc')):
        try:
            with open(f'/proc/{pid}/environ', 'rb') as f:
                if f'SYNOD_CLUSTER={folder}'.encode() in f.read().split(b'\0'):
                    found.append(pid)
        except OSError:
            continue
    return found


def agents(machines: Machines, by: int) -> list[str]:
    status = json.loads(machines.on(by, 'status', '--output', 'json', '--dir', machines.folder(by)))
    return [agent['address'] for agent in status['agents'] if agent['state'] == 'active']


def running(machines: Machines) -> int:
    return len(re.findall(r'web\.\d+ +running', machines.on(2, 'ps', '--dir', machines.folder(2))))


def leave(machines: Machines, number: int, *words: str, code: int = 0) -> str:
    return machines.on(number, 'leave', '--dir', machines.folder(number), *words, code=code)


def apply(machines: Machines, app: dict) -> None:
    path = os.path.join(machines.directory, 'app.json')
    with open(path, 'w', encoding='ascii') as file:
        json.dump({'cpus': 0.01, 'mem': 16, **app}, file)
    machines.on(2, 'apply', path, '--dir', machines.folder(2), '--timeout', '60s')


def a_secret_file_is_no_data(machines: Machines) -> None:
    """On the first machine, which is to leave."""
    subprocess.run(['nsenter', f'--net=/run/netns/{machines.switch.name(1)}', machines.synod, 'secret', 'set',
                    '/shop/pw', '--dir', machines.folder(1)], input=b'tiger', capture_output=True, check=True,
                   env=machines.environment[1])
    apply(machines, {'id': '/shop/api', 'cmd': 'exec sleep 1000', 'secrets': {'pw': {'source': 'shop/pw'}},
                     'constraints': [['hostname', 'IS', machines.switch.address(1)]],
                     'container': {'type': 'MESOS', 'volumes': [{'containerPath': 'pw', 'secret': 'pw'}]}})


def rows_left(machines: Machines) -> list[str]:
    return glob.glob(machines.folder(4) + '/*.left*/persistent/*/*/row')


def data_keeps_a_machine(machines: Machines) -> None:
    here = {'constraints': [['hostname', 'IS', machines.switch.address(4)]]}
    volume = {'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 16}}
    apply(machines, {'id': '/shop/db', 'cmd': 'echo 1 >data/row; exec sleep 1000', **here,
                     'container': {'type': 'MESOS', 'volumes': [volume]}})
    row = wait_for('the row', lambda: glob.glob(machines.folder(4) + '/*/persistent/*/*/row'))[0]
    machines.on(2, 'stop', 'shop/db', '--dir', machines.folder(2))
    expect('a stopped database', leave(machines, 4, code=1), r'nowhere else:\n +' + re.escape(row[:-4]))
    leave(machines, 4, '--lose-data')
    if not rows_left(machines):
        raise Failed('--lose-data has not set the volume aside')

    machines.add(4, through=2)
    named = row.split('/persistent/')[0] + '/volumes/of-a-deleted-app'
    os.makedirs(named)
    with open(named + '/row', 'w', encoding='ascii'):
        pass
    expect('a named volume that no app uses', leave(machines, 4, code=1), r'nowhere else:\n +' + re.escape(named))
    shutil.rmtree(named)
    print('data keeps a machine in its cluster, whether or not an app runs on it', flush=True)


def run(machines: Machines) -> None:
    machines.found()
    expect('the last one', leave(machines, 1, code=1), 'only master.*leave --now --lose-data')
    machines.add(4)
    expect('the only coordinator', leave(machines, 1, code=1), "the cluster's only master")
    for number in (2, 3):
        machines.add(number, 'control')
    machines.on(1, 'run', '--name', 'web', '--instances', '4', '--cpus', '0.01', '--mem', '16', '--dir',
                machines.folder(1), '--', 'exec sleep 1000')
    print('four machines are a cluster; who may not leave is told why', flush=True)

    a_secret_file_is_no_data(machines)
    out = leave(machines, 3)
    expect('a coordinator left', out, 'has left')
    expect('status', machines.on(2, 'status', '--dir', machines.folder(2)), '2 of 3 control plane nodes work')
    if left := processes_of(machines.folder(3)):
        raise Failed(f'machine 3 has left, but there run {left}')
    config = machines.on(2, 'zk', 'config', '--dir', machines.folder(2))
    if machines.switch.address(3) in config or config.count('server.') != 2:
        raise Failed(f'not the two others:\n{config}')
    wait_for('the masters forget its agent', lambda: len(agents(machines, by=2)) == 3)
    wait_for('all instances elsewhere', lambda: running(machines) == 4)
    print('one with a coordinator left, and its tasks run elsewhere', flush=True)

    leave(machines, 1, '--now')
    machines.on(2, 'zk', 'set', '-c', '/after', 'it', '--dir', machines.folder(2))
    wait_for('all instances on two machines', lambda: running(machines) == 4)
    print('the first machine left, through which all came', flush=True)

    expect('it comes back', machines.add(3, 'control', through=2), 'as a control plane node')
    data_keeps_a_machine(machines)
    leave(machines, 4)
    if not rows_left(machines):
        raise Failed('the second leave deleted the volume that the first one had set aside')
    print('one that left joined again, and an agent left', flush=True)


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    try:
        enter()
    except Unavailable as error:
        print(f'skipped: no network namespaces: {error}')
        return SKIPPED
    machines = Machines(options.synod)
    try:
        run(machines)
    except (Failed, subprocess.TimeoutExpired):
        for number in range(1, 5):
            print(machines.logs(number))
        raise
    finally:
        machines.end()
    shutil.rmtree(machines.directory)
    return 0


if __name__ == '__main__':
    sys.exit(main())
