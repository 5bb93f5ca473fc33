#!/usr/bin/env python3
"""Traffic follows the instance that passes `primaryCheck`, also through failovers of the leaders and an update.

    primary_check.py --synod build/synod
"""
import argparse
import contextlib
import json
import os
import pathlib
import shutil
import signal
import socket
import time

from app_status import expect
from cluster import Cluster, wait_for, why_no_images
from compose_rig import Hub, image_of
from dataplane_clients import LINES, address_of, app_file, call_lines, exchange, server_app
from images import enter_network
from marathon_pods import Marathon

PROJECT = '''
services:
  db:
    image: box
    command: [sh, -c, 'echo $$SYNOD_INSTANCE >/tmp/index.html; exec httpd -f -h /tmp']
    deploy: {replicas: 2}
    stop_grace_period: 0s
    healthcheck: {test: 'true', interval: 1s}
    x-primary-check: {test: test -e /tmp/primary}
  client: {image: box, command: [sh, -c, sleep 1000], stop_grace_period: 0s}
'''


def served_by(address):
    """The numbers of the instances."""
    try:
        return {int(call_lines(address).split('.')[1]) for _ in range(6)}
    except OSError:
        return set()


def is_reset(connection):
    try:
        exchange(connection)
    except ConnectionError:
        return True
    return False


def play(cluster):
    folder = pathlib.Path(cluster.directory)
    app = server_app('/shop/db', 3, stableIdentity=True, labels={'discovery.drain': '0s'},
                     primaryCheck={'protocol': 'COMMAND', 'command': f'test -e {folder}/primary.$SYNOD_INSTANCE'})
    app['cmd'] = f'echo $SYNOD_INSTANCE >>{folder}/starts; {app["cmd"]}'
    app['labels']['primary.handover-command'] = f'echo handover$SYNOD_INSTANCE >>{folder}/starts; sleep 1000'
    app['taskKillGracePeriodSeconds'] = 4

    def status_has(reason):
        wait_for(reason, lambda: reason in cluster.run('status', '-o', 'json', check=False).stdout, interval=0.3)

    def leads_to(number):
        wait_for(f'traffic for {number}', lambda: served_by(primary) == {number})
        wait_for('the others as replicas', lambda: served_by(replicas) == {1, 2, 3} - {number})

    cluster.run('apply', app_file(folder, app))  # it waits for no primary
    status_has('NoPrimary')
    (folder / 'primary.2').touch()
    primary, replicas = (address_of(('127.0.0.1', cluster.base_port + 49), f'{name}.shop.synod')
                         for name in ('db', 'replicas.db'))
    leads_to(2)
    with socket.create_connection((primary, LINES), 10) as old:
        exchange(old)
        begin = time.monotonic()
        (folder / 'primary.1').touch()
        leads_to(1)
        print(f'traffic followed after {time.monotonic() - begin:.2f} s, with a check each second')
        wait_for('the reset of a connection to the former primary', lambda: is_reset(old))
    status_has('MultiplePrimaries')

    with socket.create_connection((primary, LINES), 10) as kept:
        master = int(cluster.run('status', '-q', 'leader.master.pid', check=False).stdout)
        address = Marathon(cluster).ask('GET', 'leader')[1]['leader']
        scheduler = cluster.of_role('services')[cluster.addresses('services').index(address)]['pid']
        for pid in master, scheduler:
            os.kill(pid, signal.SIGKILL)
            wait_for('the new leader to know the primary', lambda: any(
                'db.1' in line and 'primary' in line
                for line in cluster.run('ps', 'shop/db', check=False).stdout.splitlines()), interval=0.3)
        status_has('MultiplePrimaries')
        leads_to(1)
        expect('a reset by a failover of the leaders', is_reset(kept), False)
    (folder / 'primary.2').unlink()
    wait_for('one primary', lambda: 'MultiplePrimaries' not in cluster.run(
        'status', '-o', 'json', check=False).stdout, interval=0.3)
    expect('the starts', len((folder / 'starts').read_text().split()), 3)
    cluster.run('apply', app_file(folder, {**app, 'env': {'VERSION': '2'}}))
    expect('the order of the update', (folder / 'starts').read_text().split()[3:], ['2', '3', 'handover1', '1'])
    leads_to(1)
    (folder / 'primary.1').unlink()
    wait_for('no traffic without a primary', lambda: not served_by(primary))

    del app['primaryCheck']
    cluster.run('apply', app_file(folder, app))
    wait_for('traffic for all', lambda: served_by(primary) == {1, 2, 3})
    expect('the name of the replicas', 'replicas' in cluster.run('names').stdout, False)


def a_short_name_follows_too(cluster, hub):
    hub.push('box', image_of({'/bin/sh': f'file:{shutil.which("busybox")}', '/tmp/': '0:0:1777'}))
    file = hub.write('pair', {'compose.yaml': PROJECT}) + '/compose.yaml'
    cluster.run('compose', '-f', file, 'up', '--wait')

    def shell(instance, script):
        return cluster.run('exec', f'pair/{instance}', '--', 'sh', '-c', script, check=False).stdout.split()
    for number in '12':
        shell(f'db.{number}', 'touch /tmp/primary')
        wait_for(f'db to mean {number}', lambda: shell(
            'client.1', 'for i in 1 2 3 4 5 6; do timeout 2 wget -qO- db; done') == [number] * 6, interval=0.3)
    cluster.run('compose', '-f', file, 'down')


def says_what_protects(cluster):
    cluster.run('apply', app_file(cluster.directory, {
        'id': '/shop/files', 'cmd': 'sleep 1000', 'cpus': 0.05, 'mem': 32,
        'container': {'type': 'MESOS', 'volumes': [{'containerPath': 'data', 'persistent': {'size': 10}}]}}))
    node = json.loads(cluster.run('ps', 'shop/files', '-o', 'json').stdout)['tasks'][0]['agent']
    for command in ['doctor'], ['plan', '--lose', node]:
        said = cluster.run(*command, check=False).stdout
        expect(said, 'a lost instance waits for it; no scheduled backup' in said, True)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    enter_network()
    with contextlib.closing(Hub()) as hub, \
            Cluster(options.synod, coordinators=1, masters=2, agents=2, services=2) as cluster:
        if why_not := why_no_images(cluster.addresses('agent')):
            print(f'without Compose: {why_not}')
        else:
            a_short_name_follows_too(cluster, hub)
        play(cluster)
        says_what_protects(cluster)
    print('primary_check: ok')


if __name__ == '__main__':
    main()
