#!/usr/bin/env python3
"""All disks are equally slow: the leader stays, its successor is elected, and messages name the flush time."""
import argparse
import os
import pathlib
import re
import subprocess

from clients import connect
from cluster import wait_for
from ensemble import BadMachines
from servers import demand, play, wait_until_served

FLUSH_US = 1_200_000


class SlowDisks(BadMachines):
    def logs(self):
        return ''.join(pathlib.Path(server.log).read_text() for server in self.servers)

    def writes(self, servers, count):
        client = connect(servers, timeout=40)
        try:
            for pending in [client.create_async('/n', sequence=True) for _ in range(3)]:
                pending.get(timeout=60)
            for _ in range(count):
                client.create('/n', sequence=True)
        finally:
            client.stop()

    def the_leader_stays(self):
        leader, ballot = self.leader(), self.ballot()
        self.writes([leader], 6)
        demand(self.ballot() == ballot and 'transferring leadership' not in self.logs(), 'the leader has stepped down')

    def an_election_names_its_cause(self):
        leader = self.leader()
        others = self.others(leader)
        url = 'zk://' + ','.join(server.client for server in self.servers) + '/mesos'
        for server in others:
            server.flaky.set(flush_delay_us=10 * FLUSH_US)
        self.kill(leader)

        def status():
            said = subprocess.run([leader.synod, 'status', '--zk', url], capture_output=True, text=True, timeout=90)
            return re.search(r'have not formed a quorum.*', said.stdout + said.stderr)
        said = wait_for('status sees the election', status, timeout=90)[0]
        demand(re.search(r'flushes take up to \d+ ms', said), f'status does not name the flush time: {said}')
        wait_for('the logs name the flush time', lambda: re.search(r'flush.* \d+ ms', self.logs()), timeout=60)
        for server in others:
            server.flaky.set(flush_delay_us=FLUSH_US)
        wait_until_served(others, timeout=120)
        self.writes(others, 1)

    def run(self):
        for server in self.servers:
            server.start()
        wait_until_served(self.servers)
        for server in self.servers:
            server.flaky.set(flush_delay_us=FLUSH_US)
        for check in self.checks:
            getattr(self, check)()
            print(f' {check.replace("_", " ")}', flush=True)


if __name__ == '__main__':
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    parser.add_argument('--flaky', required=True, type=os.path.abspath)
    parser.add_argument('checks', nargs='*', default=['the_leader_stays', 'an_election_names_its_cause'])
    options = parser.parse_args()
    scene = SlowDisks(options, 3, tick_ms=2000)
    scene.checks = options.checks
    try:
        raise SystemExit(play(scene))
    finally:
        scene.network.end()
