#!/usr/bin/env python3
"""The tasks of an agent that has exited are replaced at once if its executors are gone too, and only then.

    abandoned_agent.py --synod build/synod
"""
import argparse
import os
import signal
import sys

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402

TIMEOUT_SECONDS = 16  # the shortest after which the master gives up an agent by itself


def parent_of(pid):
    with open(f'/proc/{pid}/stat', encoding='utf-8') as stat:
        return int(stat.read().rpartition(')')[2].split()[1])


def running(cluster):
    """The process of each task, by its agent's name."""
    return {task['agent']: task['pid'] for task in cluster.status()['tasks']
            if task['state'] == 'TASK_RUNNING' and task.get('pid')}


def check(cluster):
    cluster.run('run', '--name', 'sleeper', '--mem', '16', '--', 'sleep', '600')
    (name, task), = wait_for('the task', lambda: running(cluster)).items()
    executor = parent_of(task)
    os.kill(next(one['pid'] for one in cluster.of_role('agent') if one['id'] == name), signal.SIGKILL)
    try:
        wait_for('a replacement', lambda: running(cluster).keys() - {name}, timeout=5, interval=0.2)
    except Failed:
        pass
    else:
        raise Failed('a task that still runs was replaced')
    os.kill(executor, signal.SIGKILL)
    os.kill(task, signal.SIGKILL)
    wait_for('a replacement', lambda: running(cluster).keys() - {name}, timeout=TIMEOUT_SECONDS - 7, interval=0.2)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    synod = parser.parse_args().synod
    for options in ({}, {'secure': 'true'}):
        with Cluster(synod, coordinators=1, masters=1, agents=2, services=1, no_restart='true', **options) as cluster:
            check(cluster)
    print('abandoned_agent: ok')


if __name__ == '__main__':
    main()
