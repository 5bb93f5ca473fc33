#!/usr/bin/env python3
"""An agent with --names=used follows the names that are asked for, and never says "none" of what it does not know.

    names_used.py --synod PROGRAM
"""
import argparse
import json
import os
import signal
import subprocess
import sys

from cluster import Cluster, wait_for
from ingress import put
from names import PORT, Caller, app, demand, pids
from names_calls import status_of
from names_clients import SRV, ask, dataplane_pid
from ports import BLOCK, free_base_port

FAILED = 2


class Agent:
    """The only one: no other opens the ports of apps."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.dns = ('127.0.0.1', cluster.base_port + 49)
        self.port = cluster.base_port + 44
        self.for_tasks = free_base_port()
        self.start()

    def start(self):
        cluster = self.cluster
        with open(f'{cluster.directory}/logs/a1.log', 'a', encoding='utf-8') as log:
            self.process = subprocess.Popen(
                [cluster.synod, 'agent', '--names=used', f'--master=zk://{cluster.addresses("coordinator")[0]}/mesos',
                 f'--work_dir={cluster.directory}/a1', '--ip=127.0.0.1', '--hostname=a1', f'--port={self.port}',
                 f'--dns_port={self.dns[1]}', '--xds_port=0',
                 f'--resources=cpus:2;mem:1024;ports:[{self.for_tasks}-{self.for_tasks + BLOCK - 1}]'],
                stderr=log, env={**os.environ, 'SYNOD_CLUSTER': cluster.directory})

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.send_signal(signal.SIGUSR1)
        self.process.wait(timeout=60)

    def ask(self, name):
        try:
            return ask(self.dns, name)
        except OSError:
            return None, []


def kept(cluster):
    """The apps on the agent's disk."""
    try:
        with open(os.path.join(cluster.directory, 'a1', 'names'), encoding='utf-8') as table:
            return {json.loads(line)['app'] for line in table.readlines()[1:]}
    except OSError:
        return set()


def the_first_question_is_answered(agent, dns):
    wait_for('an agent that answers', lambda: agent.ask('a1.agent.synod') == (0, ['127.0.0.1']))
    code, addresses = ask(dns, 'web.shop.synod')
    demand(code == 0 and len(addresses) == 1, f'the first question: {code} {addresses}')
    demand(status_of(f'http://{addresses[0]}:{PORT}/') == 200, 'its port is open as soon as its address is told')
    demand(len(ask(dns, '_web._tcp.shop.synod', SRV, True)[1]) == 2, 'SRV by TCP')
    demand(ask(dns, 'later.synod') == (0, []), 'a name that nobody has')
    demand(status_of(f'http://127.0.0.1:{agent.port}/synod/v1/endpoints') == 503, 'a part is no list of all')
    return addresses[0]


def changes_are_followed(cluster, dns, address):
    caller = Caller(f'http://{address}:{PORT}/')
    caller.start()
    put(cluster, app(2))
    for i in range(100):
        demand(ask(dns, f'nobody{i}.synod') == (0, []), 'more names, while one of them changes')
    wait_for('the next edition', lambda: '2' in caller.heard)
    demand(not caller.complaints, '; '.join(caller.complaints[:5]))
    put(cluster, {**app(1), 'id': '/later', 'instances': 1, 'portDefinitions': [{'port': PORT + 2}]})
    wait_for('an app that was asked for before it was there', lambda: '/later' in kept(cluster))
    demand('/unused' not in kept(cluster), f'it follows {kept(cluster)}')


def without_servers_it_says_what_it_knows(cluster, agent):
    stopped = list(pids(cluster, 'services').values())
    for pid in stopped:
        os.kill(pid, signal.SIGSTOP)
    try:
        agent.process.kill()
        agent.process.wait()
        os.kill(dataplane_pid(f'{cluster.directory}/a1'), signal.SIGKILL)
        agent.start()
        wait_for('an answer without any scheduler', lambda: agent.ask('web.shop.synod')[1])
        wait_for('a failure for a name that it has not followed', lambda: agent.ask('unused.synod') == (FAILED, []))
    finally:
        for pid in stopped:
            os.kill(pid, signal.SIGCONT)
    wait_for('that name', lambda: agent.ask('unused.synod')[1], 60)


def main():
    arguments = argparse.ArgumentParser()
    arguments.add_argument('--synod', required=True)
    options = arguments.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, agents=0, services=2) as cluster, Agent(cluster) as agent:
        put(cluster, app(1))
        put(cluster, {**app(1), 'id': '/unused', 'instances': 1, 'portDefinitions': [{'port': PORT + 1}]})
        changes_are_followed(cluster, agent.dns, the_first_question_is_answered(agent, agent.dns))
        without_servers_it_says_what_it_knows(cluster, agent)
    return 0


if __name__ == '__main__':
    sys.exit(main())
