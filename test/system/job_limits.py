#!/usr/bin/env python3
"""Time limits of jobs, also through a failover; FORBID for manual starts; what `status` says of jobs.

    job_limits.py --synod build/synod
"""
import json
import os
import pathlib
import sys

from app_commands import expect, write
from checks_on_cluster import demand, kill_leading_scheduler, run_checks
from cluster import wait_for


def job(cluster, name):
    return json.loads(cluster.run('job', 'show', name, '-o', 'json').stdout)


def lines_of(name):
    path = pathlib.Path(name)
    return path.read_text().split() if path.exists() else []


def manual_starts_wait_for_the_active_run(cluster):
    here = os.getcwd()
    write('job.json', {'id': 'single', 'schedules': [{'id': 'a', 'cron': '0 0 1 1 *', 'concurrencyPolicy': 'FORBID'}],
                       'run': {'cpus': 0.01, 'mem': 32, 'cmd': f'cd {here}; echo begin >>log; '
                               'until [ -e go ]; do sleep 0.1; done; echo end >>log'}})
    expect(cluster, 'job apply job.json')
    expect(cluster, 'job run single --detach', 'started')
    wait_for('the first run', lambda: lines_of('log'))
    expect(cluster, 'job run single --detach', 'is queued')
    expect(cluster, 'status', r'job +single: Blocked')
    write('go', '')
    expect(cluster, 'job run single', 'succeeded')
    demand('the order', lines_of('log'), ['begin', 'end'] * 3)
    demand('the problems', cluster.status()['job_problems'], [])


def a_hung_run_is_killed_by_the_next_leader(cluster):
    cluster.run('job', 'run', 'hang', '--detach', '--run-timeout', '5s', '--mem', '32', '--',
                f'echo $$ >{os.getcwd()}/pid; exec sleep 1000')
    pid = wait_for('the run', lambda: lines_of('pid'))[0]
    kill_leading_scheduler(cluster)
    wait_for('the end of its process', lambda: not os.path.exists(f'/proc/{pid}/cwd'), 60)
    hung = job(cluster, 'hang')
    demand('the limit and the failures', (hung['job']['run']['timeoutSeconds'], hung['failures']), (5, 1))
    for command in 'status', 'explain':
        expect(cluster, command, r'job +hang: Failed .*timeoutSeconds of 5')
    demand('the problems', [(one['job'], one['state']) for one in cluster.status()['job_problems']],
           [('hang', 'Failed')])


if __name__ == '__main__':
    sys.exit(run_checks(__doc__, manual_starts_wait_for_the_active_run, a_hung_run_is_killed_by_the_next_leader))
