#!/usr/bin/env python3
"""A backup from the middle of a node's removal is restored at that node's address, and the new node stays.

    restore_during_removal.py --synod build/synod

Each machine is a network namespace. Ends with 77 where it may make none.
"""

import argparse
import glob
import json
import os
import pathlib
import shutil
import signal
import sys

from cluster import wait_for
from joining import SKIPPED, expect
from namespaces import Unavailable, enter
from secure_join import Nodes

RECORDS = '/mesos.rights/nodes'


def play(nodes):
    out = nodes.join(1, '--first', nodes.switch.address(1), '--secure')
    nodes.token = expect('the administrator', out, r'(?m)^ +(synod_\S+)$')[1]
    host, password = nodes.switch.address(2), pathlib.Path(nodes.folder(1), 'super')
    login = ('--auth', 'digest:' + password.read_text().strip())
    # Its controller would finish the removal before the backup.
    os.kill(int(nodes.admin(1, 'status', '-q', 'leader.master.pid')), signal.SIGSTOP)
    records, _ = json.JSONDecoder().raw_decode(nodes.on(1, 'zk', 'get', RECORDS, *login))
    records['operations'] = {host: {'name': host, 'host': host, 'removes': True, 'step': 'stop_servers'}}
    nodes.on(1, 'zk', 'set', RECORDS, json.dumps(records), *login)
    backup = f'{nodes.directory}/during.backup'
    nodes.on(1, 'cluster', 'backup', backup, '--auth', f'file://{password}')
    nodes.power_off(1)
    nodes.on(2, 'cluster', 'restore', backup, '--auth', f'file://{password}', '--ip', host, '--yes')
    nodes.on(2, 'acl', 'confirm')
    wait_for('the restored node to work', lambda: glob.glob(nodes.folder(2) + '/backups/*.backup'), 60, 0.2)
    nodes.await_control_plane(2, [2])


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    try:
        enter()
    except Unavailable as error:
        print(f'skipped: no network namespaces: {error}')
        return SKIPPED
    nodes = Nodes(options.synod)
    try:
        play(nodes)
    finally:
        nodes.end()
    shutil.rmtree(nodes.directory)
    return 0


if __name__ == '__main__':
    sys.exit(main())
