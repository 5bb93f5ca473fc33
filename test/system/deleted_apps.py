#!/usr/bin/env python3
"""What is kept of deleted apps and jobs is bounded, as deployments.md says, also through a failover.

    deleted_apps.py --synod build/synod
"""
import json
import pathlib
import sys

from app_commands import write
from checks_on_cluster import demand, kill_leading_scheduler, run_checks
from cluster import wait_for

HISTORIES_KEPT = 100


def subtrees_are_listed(cluster):
    for path in ('/tree/b', '/tree/a/x'):
        cluster.run('zk', 'create', '-c', path)
    demand('the paths', cluster.run('zk', 'ls', '-R', '/tree').stdout.split(),
           ['/tree', '/tree/a', '/tree/a/x', '/tree/b'])
    demand('a missing one', cluster.run('zk', 'ls', '-R', '/none', check=False).returncode, 1)


def review_environments_leave_only_the_last_histories(cluster):
    def znodes():
        login = pathlib.Path(cluster.directory, 'registry').read_text().removeprefix('zk://').partition('@')[0]
        return json.loads(cluster.run('zk', 'ls', '-R', '/', '-o', 'json', f'--auth=digest:{login}').stdout)

    for first in (0, 60):
        names = [f'review{number}' for number in range(first, first + 60)]
        write('apps.json', [{'id': f'/{name}/web', 'cmd': 'true', 'instances': 0} for name in names])
        cluster.run('apply', '--atomic', 'apps.json')
        cluster.run('job', 'run', f'{names[0]}/migrate', '--', 'true')
        cluster.run('job', 'rm', f'{names[0]}/migrate')
        cluster.run('delete', *(f'{name}/web' for name in names))
        if first == 0:
            kill_leading_scheduler(cluster)
    wait_for('the last histories alone', lambda: sum('review' in path for path in znodes()) == HISTORIES_KEPT,
             interval=0.3)


if __name__ == '__main__':
    sys.exit(run_checks(__doc__, subtrees_are_listed, review_environments_leave_only_the_last_histories))
