#!/usr/bin/env python3
"""A node's graceful shutdown, as the package's unit asks for it, and the removal of a node that stays away.

    node_shutdown.py --synod build/synod [--only CHECK,...]
"""
import argparse
import os
import pathlib
import signal
import sys
import time

from cluster import Cluster, Failed, wait_for
from node_loss import SERVER, Losses
from placement import expect, volume

# It needs 6 s to stop, which is more than any default.
SLOW_TO_STOP = "trap 'sleep 6; echo flushed >>{0}; exit 0' TERM; echo started >>{0}; while :; do sleep 0.1; done"


def has_ended(pid):
    try:
        return pathlib.Path(f'/proc/{pid}/stat').read_text().rpartition(') ')[2].startswith('Z')
    except OSError:
        return True


class Shutdowns(Losses):
    def agent(self, name):
        return next(one for one in self.cluster.status()['agents'] if one['name'] == name)

    def reboot(self, name):
        """The cluster's supervisor stands in for the next boot."""
        before = self.agent(name)
        os.kill(before['pid'], signal.SIGUSR2)
        wait_for('the agent exits', lambda: has_ended(before['pid']), 60, 0.1)
        wait_for('it returns', lambda: (now := self.agent(name))['pid'] not in (0, before['pid'])
                 and now['state'] == before['state'], 60, 0.3)
        expect('its id', self.agent(name)['id'], before['id'])

    def start_database(self):
        log = pathlib.Path(self.cluster.directory, f'db{time.monotonic_ns()}')
        log.touch()
        log.chmod(0o666)
        self.start(self.spec('db', cmd=SLOW_TO_STOP.format(log), container=volume(10), taskKillGracePeriodSeconds=60))
        wait_for('its trap is set', lambda: log.read_text())
        return log

    def a_rolling_reboot_fails_no_request(self):
        self.start(self.spec('web', instances=3, cmd=SERVER, labels={'ingress': 'web.example.com'},
                             portDefinitions=[{'port': 0}], healthChecks=[{'path': '/', 'intervalSeconds': 1}]))
        with self.requests_through_the_ingress() as seen:
            for name in ('a1', 'a2', 'a3'):
                there = {task['task_id'] for task in self.running('web') if task['agent'] == name}
                self.reboot(name)
                self.healthy('web')
                expect('tasks that were left', there & {task['task_id'] for task in self.running('web')}, set())
        expect('answers', list(seen), [200])
        expect('restarts', self.app('web')['status']['restarts'], 0)

    def a_database_gets_its_grace_period_and_returns(self):
        log = self.start_database()
        self.reboot(self.nodes('db')['db.1'])
        wait_for('it starts again', lambda: log.read_text().split() == ['started', 'flushed', 'started'], 60, 0.2)

    def a_shutdown_needs_no_master(self):
        log = self.start_database()
        agent = self.agent(self.nodes('db')['db.1'])['pid']
        masters = [one['pid'] for one in self.cluster.of_role('master')]
        try:
            for pid in masters:
                os.kill(pid, signal.SIGSTOP)
            os.kill(agent, signal.SIGUSR2)
            wait_for('the agent exits', lambda: has_ended(agent), 60, 0.1)
            expect('the task', log.read_text().split(), ['started', 'flushed'])
        finally:
            for pid in masters:
                os.kill(pid, signal.SIGCONT)
        wait_for('it starts again', lambda: log.read_text().count('started') == 2, 120, 0.2)

    def an_executor_without_an_agent_exits_on_sigterm(self):
        self.start(self.spec('one', cmd='echo $PPID >executor; exec sleep 1000'))
        name = self.nodes('one')['one.1']
        written = wait_for('its pid', lambda: [text for path in pathlib.Path(self.cluster.directory, name).rglob(
            'executor') if path.is_file() and (text := path.read_text().strip()).isdigit()])
        executor, agent = int(written[0]), self.agent(name)['pid']
        os.kill(agent, signal.SIGSTOP)
        try:
            os.kill(executor, signal.SIGTERM)
            wait_for('the executor exits', lambda: has_ended(executor), 20, 0.1)
        finally:
            os.kill(agent, signal.SIGCONT)

    def an_agent_that_a_new_master_has_not_seen_is_removed(self):
        self.start(self.spec('web', instances=3))
        agent = self.agent('a3')
        os.kill(agent['pid'], signal.SIGSTOP)
        try:
            for master in self.cluster.of_role('master'):
                os.kill(master['pid'], signal.SIGKILL)
            wait_for('a new master', lambda: any(
                one['id'] == agent['id'] and one['state'] == 'recovering'
                for one in (self.cluster.try_status() or {}).get('agents', [])), 60, 0.3)
            for flag in '--keep', '--off':
                self.synod('drain', flag, 'a3')
            said = self.synod('drain', '--gone', 'a3', '--timeout=45s')
            expect('it waits for replacements', 'replacements' in said, False)
            wait_for('web runs on the others', lambda: self.spread('web') == [1, 2], 30, 0.3)
        finally:
            os.kill(agent['pid'], signal.SIGCONT)


def main():
    checks = ['a_rolling_reboot_fails_no_request', 'a_database_gets_its_grace_period_and_returns',
              'a_shutdown_needs_no_master', 'an_executor_without_an_agent_exits_on_sigterm',
              'an_agent_that_a_new_master_has_not_seen_is_removed']
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    parser.add_argument('--only', type=lambda text: text.split(','), default=checks)
    options = parser.parse_args()
    try:
        with Cluster(options.synod, coordinators=1, masters=2, services=1, agents=3) as cluster:
            shutdowns = Shutdowns(cluster)
            for check in options.only:
                shutdowns.delete_all()
                getattr(shutdowns, check)()
                print(f' {check.replace("_", " ")}', flush=True)
    except Failed as failure:
        print(f'FAILED: {failure}')
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
