#!/usr/bin/env python3
"""What tasks find in their sandboxes, what holds them and what stays of them, against the real binary.

    sandboxes.py --synod build/synod
"""
import argparse
import json
import os
import subprocess
import sys
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from artifacts import Artifacts  # noqa: E402
from cluster import Cluster, wait_for  # noqa: E402
from limits import Limits  # noqa: E402
from task_runner import TaskRunner  # noqa: E402

LOGGER = '--container_logger=org_apache_mesos_LogrotateContainerLogger'


class Agent:
    """The cluster's only one, started by us with more flags."""

    def __init__(self, cluster, *flags):
        known = cluster.of_role('agent')[0]
        self.command, self.address, self.flags = known['command'], known['address'], flags
        self.work_dir = next(w.split('=')[1] for w in self.command if w.startswith('--work_dir='))
        self.environment = {**os.environ, 'SYNOD_CLUSTER': cluster.directory}
        self.log = open(os.path.join(cluster.directory, 'logs', 'agent.log'), 'a')
        os.kill(self.ask()['pid'], 9)
        self.start()

    def ask(self):
        with urllib.request.urlopen(f'http://{self.address}/synod/v1/agent', timeout=10) as answer:
            return json.load(answer)

    def state(self):
        with urllib.request.urlopen(f'http://{self.address}/state', timeout=10) as answer:
            return json.load(answer)

    def registered(self):
        try:
            return self.ask()['registered']
        except OSError:
            return False

    def start(self):
        self.process = subprocess.Popen([*self.command, *self.flags], env=self.environment, stderr=self.log)
        wait_for('the agent', self.registered)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def restart(self, *flags):
        self.kill()
        self.flags += flags
        self.start()


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1, no_restart='true') as cluster:
        # Tasks of other users read their sandboxes.
        os.chmod(cluster.directory, 0o755)
        runner = TaskRunner(cluster.addresses('master')).start()
        agent = Agent(cluster, '--cgroups_enable_cfs', '--enforce_container_disk_quota',
                      '--container_disk_watch_interval=1secs', LOGGER)
        try:
            Artifacts(cluster, runner, agent).run()
            Limits(cluster, runner, agent).run()
        finally:
            runner.stop()
            agent.kill()
    return 0


if __name__ == '__main__':
    sys.exit(main())
