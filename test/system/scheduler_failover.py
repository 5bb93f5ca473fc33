#!/usr/bin/env python3
"""Deployments that meet a drain, another deployment, or the loss of the leading app scheduler.

    scheduler_failover.py --synod build/synod
"""
import argparse
import os
import signal
import subprocess
import sys

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from app_status import Checks, expect  # noqa: E402
from cluster import Cluster, wait_for  # noqa: E402


class Failovers(Checks):
    def deploy(self, name, edition, **fields):
        """Instance N of an edition is healthy once allow(edition, N) was called."""
        number = '$(echo $MESOS_TASK_ID | cut -d. -f2)'
        check = {'protocol': 'COMMAND', 'command': f'test -e {self.cluster.directory}/{edition}.{number}',
                 'intervalSeconds': 1}
        return self.put(name, cmd='exec sleep 1000', instances=2, portDefinitions=[], healthChecks=[check], **fields)

    def allow(self, edition, *numbers):
        for number in numbers:
            with open(f'{self.cluster.directory}/{edition}.{number}', 'w'):
                pass

    def ready(self, name):
        return {task['task_id']: task['version'] for task in self.app(name)['tasks'] if task['ready']}

    def fail_over(self):
        leader = self.leader()
        processes = self.cluster.of_role('services')
        self.address = next(p['address'] for p in processes if p['address'] != leader)
        os.kill(next(p['pid'] for p in processes if p['address'] == leader), signal.SIGKILL)
        self.get('/v2/apps')  # answered only by a new leader

    def a_drain_during_a_deployment_ends(self):
        self.allow('old', 1, 2)
        self.outcome(self.deploy('web', 'old'))
        deployment = self.deploy('web', 'new')
        wait_for('the new instances', lambda: len([t for t in self.app('web')['tasks'] if t['started_at_ms']]) > 2)
        node = self.app('web')['tasks'][0]['agent']
        with subprocess.Popen([self.cluster.synod, 'drain', '--dir', self.cluster.directory, node], text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as drain:
            try:
                drain.stdout.readline()
                self.fail_over()
                self.allow('new', 1, 2)
                expect(f'the drain: {drain.communicate(timeout=60)[0]}', drain.returncode, 0)
            finally:
                drain.kill()
        self.outcome(deployment)
        wait_for('the new version elsewhere', lambda: [
            (task['agent'] != node, task['ready'], task['old']) for task in self.app('web')['tasks']
        ] == [(True, True, False)] * 2)
        self.cluster.run('drain', node, '--off')

    def a_healthy_instance_of_an_overtaken_version_stays(self):
        self.allow('first', 1, 2)
        self.outcome(self.deploy('api', 'first'))
        self.allow('second', 1)
        self.deploy('api', 'second')
        wait_for('one instance of each', lambda: sorted(self.ready('api').values()) == [1, 2])
        deployment = self.deploy('api', 'third', upgradeStrategy={'progressDeadlineSeconds': 5})
        wait_for('the third version', lambda: any(task['version'] == 3 for task in self.app('api')['tasks']))
        serving = self.ready('api')
        self.fail_over()
        expect('the deployment', self.outcome(deployment), ('failed', 'ProgressDeadlineExceeded'))
        expect('what serves', self.ready('api'), serving)

    def the_last_instance_is_drained_on_request(self):
        self.allow('last', 1, 2)
        self.outcome(self.deploy('last', 'last', labels={'discovery.drain': '1m'}))
        self.request('PUT', '/v2/apps/last', {'instances': 0})
        wait_for('both to be drained', lambda: [t['phase'] for t in self.app('last')['tasks']] == ['leaving'] * 2)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    with Cluster(parser.parse_args().synod, coordinators=1, masters=1, agents=2, services=2) as cluster:
        checks = Failovers(cluster)
        for check in (checks.a_drain_during_a_deployment_ends, checks.a_healthy_instance_of_an_overtaken_version_stays,
                      checks.the_last_instance_is_drained_on_request):
            check()
            print(f' {check.__name__.replace("_", " ")}', flush=True)
    print('scheduler_failover: ok')


if __name__ == '__main__':
    main()
