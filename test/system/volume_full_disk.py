#!/usr/bin/env python3
"""An agent deletes a persistent volume when its disk has no room for another directory.

    volume_full_disk.py --synod PROGRAM
"""
import json
import os
import pathlib
import subprocess
import sys
import tempfile

from cluster import Cluster, wait_for
from reported import parse_options

APP = {'id': 'db', 'cmd': 'echo 1 >data/row; exec sleep 1000', 'cpus': 0.1, 'mem': 32,
       'container': {'type': 'MESOS', 'volumes': [{'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 1}}]}}


def use_up_inodes(work):
    space = os.statvfs(work)
    subprocess.run(['mount', '-o', f'remount,nr_inodes={space.f_files - space.f_ffree}', work], check=True)


def is_undone(cluster, work, definition, row):
    """As docs/volumes.md says. Returns the path of a file in the new volume."""
    row.with_name('orders').write_text('kept')
    cluster.run('delete', '--wipe', 'db')
    deleted, = wait_for('the deleted volume', lambda: list(work.glob('persistent.leaving/db.1.*@deleted-*')))
    assert not deleted.parent.stat().st_mode & 0o007, 'other users can read it'
    deleted.rename(work / f'persistent/synod/db.1.@seed.{deleted.name.partition("@")[0].rpartition(".")[2]}')
    cluster.run('apply', str(definition))
    orders, = wait_for('the new volume', lambda: list(work.glob('persistent/*/db.1.[!@]*/orders')))
    assert orders.read_text() == 'kept'
    return orders


def test(synod, work):
    cluster = Cluster(synod, coordinators=1, masters=1, agents=1, services=1)
    pathlib.Path(cluster.directory, 'a1').symlink_to(work)
    with cluster:
        definition = pathlib.Path(cluster.directory, 'db.json')
        definition.write_text(json.dumps(APP))
        cluster.run('apply', str(definition))
        row, = wait_for('the row', lambda: list(work.glob('persistent/*/*/row')))
        row = is_undone(cluster, work, definition, row)
        cluster.run('stop', 'db')
        use_up_inodes(work)
        cluster.run('delete', '--wipe', 'db')
        wait_for('the volume to be deleted', lambda: not row.parent.exists())
        wait_for('its space to be freed', lambda: not list(work.glob('persistent.leaving/*')))


def main():
    synod = parse_options().synod
    with tempfile.TemporaryDirectory() as work:
        if subprocess.run(['mount', '-t', 'tmpfs', '-o', 'size=4g,mode=755', 'work', work], check=False).returncode:
            print('skipped: cannot mount a tmpfs')
            return 77
        try:
            test(synod, pathlib.Path(work))
        finally:
            subprocess.run(['umount', '-l', work], check=True)
    return 0


if __name__ == '__main__':
    sys.exit(main())
