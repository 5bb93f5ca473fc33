#!/usr/bin/env python3
"""The master refuses an agent from before the previous release. New features wait for one of the previous release, also
while it is unreachable, and for no agent of this release."""
import argparse
import contextlib
import http.client
import json
import os
import signal
import sys
import urllib.request

from cluster import Cluster, Failed, wait_for
from dataplane_clients import demand


def field(number, value):
    """Of protobuf, for values and sizes below 128."""
    return bytes([number << 3, value]) if isinstance(value, int) else bytes([number << 3 | 2, len(value)]) + value


def old_agent(master, release):
    """It subscribes, and then answers no ping."""
    connection = http.client.HTTPConnection(master, timeout=30)
    versions = field(1, 4) + field(2, 1) + field(3, b'synod ' + release) + field(4, release)
    call = field(1, versions) + field(2, 1) + field(10, field(1, field(1, b'old') + field(8, 1)))
    connection.request('POST', '/synod/v1/agent', call, {'Content-Type': 'application/x-protobuf'})
    answer = connection.getresponse()
    demand(answer.status == 200, f'the agent gets no stream: {answer.status}')
    return contextlib.closing(answer)


def test(cluster):
    master = cluster.addresses('master')[0]

    def waits_for(release, why):
        try:
            with urllib.request.urlopen(f'http://{master}/synod/v1/release?all=true', timeout=30) as answer:
                lowest = json.load(answer)
        except OSError:
            return False
        return lowest['release'] == release and why in lowest['outdated']

    def unreachable():
        return [one for one in (cluster.try_status() or {}).get('agents', []) if one['state'] == 'unreachable']

    with old_agent(master, b'0.7.0') as stream:
        demand(b'is older than 0.8.0' in (said := stream.read()), f'an agent of 0.7.0 is told {said}')
    demand(len(cluster.status()['agents']) == 1, 'it was admitted')
    print(' an agent of 0.7.0 is refused', flush=True)

    with old_agent(master, b'0.8.0'):
        wait_for('the gate', lambda: waits_for('0.8.0', 'runs an earlier release'), 60, 0.2)
    old, = wait_for('the loss of the old agent', unreachable, 60, 0.2)
    leader = cluster.of_role('master')[0]['pid']
    os.kill(leader, signal.SIGKILL)
    wait_for('another master', lambda: cluster.of_role('master')[0]['pid'] not in (0, leader))
    wait_for('the gate of the new leader', lambda: waits_for('0.8.0', 'is unreachable'), 60, 0.2)
    print(' features wait for an unreachable agent of 0.8.0, through a failover', flush=True)

    wait_for('the new agent', lambda: any(one['state'] == 'active' for one in cluster.status()['agents']), 60, 0.2)
    agent = cluster.of_role('agent')[0]['pid']
    os.kill(agent, signal.SIGSTOP)
    try:
        wait_for('the silence of the new agent',
                 lambda: all(one['state'] != 'active' for one in cluster.status()['agents']), 60, 0.2)
        cluster.run('drain', old['id'], '--gone')
        wait_for('the gate to open', lambda: waits_for('0.9.0', ''), 60, 0.2)
    finally:
        os.kill(agent, signal.SIGCONT)
    print(' they do not wait for a silent agent of this release', flush=True)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    os.environ.update(MESOS_AGENT_PING_TIMEOUT='2secs', MESOS_MAX_AGENT_PING_TIMEOUTS='4')
    with Cluster(parser.parse_args().synod, coordinators=1, masters=1, services=1, agents=1) as cluster:
        test(cluster)


if __name__ == '__main__':
    try:
        main()
    except Failed as failed:
        sys.exit(f'release_gate.py: {failed}')
