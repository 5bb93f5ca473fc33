#!/usr/bin/env python3
"""An agent that an earlier release has set up has no task hardening, and `status` says so until it is turned on.

    task_hardening.py --synod build/synod
"""
import argparse
import os
import sys

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed  # noqa: E402
from sandboxes import Agent  # noqa: E402


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1, no_restart='true') as cluster:
        def expect(what, is_named):
            said = cluster.run('status').stdout
            if ('--task_hardening=on' in said) != is_named:
                raise Failed(f'{what}: {said}')
        agent = Agent(cluster)
        try:
            expect('a new agent', False)
            os.remove(os.path.join(agent.work_dir, 'meta', 'task_hardening'))
            agent.restart()
            expect('one of an earlier release', True)
            agent.restart('--task_hardening=on')
            expect('after the step', False)
            agent.flags = ()
            agent.restart()
            expect('without the flag again', False)
        finally:
            agent.kill()
    return 0


if __name__ == '__main__':
    sys.exit(main())
