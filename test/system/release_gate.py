#!/usr/bin/env python3
"""New features wait for an agent of 0.6.0, also while it is unreachable, and for no agent of this release."""
import argparse
import contextlib
import http.client
import json
import os
import signal
import sys
import urllib.error
import urllib.request

from cluster import Cluster, Failed, wait_for
from dataplane_clients import demand

NETWORK_VOLUME = {'id': 'shared', 'cmd': 'true', 'instances': 0, 'container': {'type': 'DOCKER', 'docker': {
    'image': 'busybox', 'parameters': [{'key': 'mount', 'value': 'type=volume,target=/d,volume-opt=type=nfs,'
                                        'volume-opt=o=addr=127.0.0.1,volume-opt=device=:/d'}]}}}
MINIMUM = {'id': 'kept', 'cmd': 'true', 'instances': 0, 'minAvailable': 1}
PLAIN = {'id': 'plain', 'cmd': 'true', 'instances': 0, 'priority': 10}


def field(number, value):
    """Of protobuf, for values and sizes below 128."""
    return bytes([number << 3, value]) if isinstance(value, int) else bytes([number << 3 | 2, len(value)]) + value


def old_agent(master):
    """It subscribes, and then answers no ping."""
    connection = http.client.HTTPConnection(master, timeout=30)
    versions = field(1, 4) + field(2, 1) + field(3, b'synod 0.6.0')
    call = field(1, versions) + field(2, 1) + field(10, field(1, field(1, b'old') + field(8, 1)))
    connection.request('POST', '/synod/v1/agent', call, {'Content-Type': 'application/x-protobuf'})
    answer = connection.getresponse()
    demand(answer.status == 200, f'the agent is not admitted: {answer.status}')
    return contextlib.closing(answer)


def refusal(address, path, body, method='PUT'):
    request = urllib.request.Request(f'http://{address}{path}', json.dumps(body).encode(),
                                     {'Content-Type': 'application/json'}, method=method)
    try:
        with urllib.request.urlopen(request, timeout=30):
            return ''
    except urllib.error.HTTPError as error:
        return error.read().decode()
    except OSError as error:
        return str(error)


def test(cluster):
    master, scheduler = cluster.addresses('master')[0], cluster.addresses('services')[0]

    def put(app):
        return refusal(scheduler, f'/v2/apps/{app["id"]}?force=true', app)

    def unreachable():
        return [one for one in (cluster.try_status() or {}).get('agents', []) if one['state'] == 'unreachable']

    def restart(role):
        os.kill(cluster.of_role(role)[0]['pid'], signal.SIGKILL)

    with old_agent(master):
        wait_for('the gate', lambda: 'a network volume waits until all nodes run 0.7.0' in put(NETWORK_VOLUME), 60, 0.2)
        demand(not put(PLAIN), 'a feature of 0.6.0 waits')
    old, = wait_for('the loss of the old agent', unreachable, 60, 0.2)
    for role in 'master', 'services':
        restart(role)
    wait_for('the gate of new leaders', lambda: 'is unreachable' in put(MINIMUM), 60, 0.2)
    said = refusal(master, '/synod/v1/drains', {'agent_id': old['id'], 'deadline_ms': 1000}, 'POST')
    demand('deadline waits' in said, f'the master does not wait: {said}')
    print(' features wait for an unreachable agent of 0.6.0, through failovers', flush=True)

    agent = cluster.of_role('agent')[0]['pid']
    os.kill(agent, signal.SIGSTOP)
    try:
        wait_for('the silence of the new agent',
                 lambda: all(one['state'] != 'active' for one in cluster.status()['agents']), 60, 0.2)
        cluster.run('drain', old['id'], '--gone')
        wait_for('the gate to open', lambda: not put(MINIMUM) and not put(NETWORK_VOLUME), 60, 0.2)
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
