#!/usr/bin/env python3
"""An app whose service port is also the port of one of Synod's servers, or of another program on the machine,
where service ports are bound as they are: nftables does not work, and the agent's directory is one of 0.4.0, which also
opened them at 127.0.0.1.

    server_ports.py --synod PROGRAM

It runs in a network namespace of its own, with the default ports. That needs root; without, it counts as skipped.
"""
import argparse
import contextlib
import os
import shutil
import signal
import socket
import subprocess
import sys
import urllib.request

from cluster import Cluster, Failed, wait_for
from ingress import put
from names import demand, pids
from names_clients import dataplane_pid


def start_app(cluster, name, port):
    put(cluster, {'id': name, 'cmd': 'exec sleep 1000', 'cpus': 0.1, 'mem': 32, 'portDefinitions': [{'port': port}]})


def listeners(port):
    """The IPv4 addresses at which somebody listens on that port."""
    with open('/proc/net/tcp', encoding='ascii') as table:
        rows = [line.split() for line in table.readlines()[1:]]
    return {socket.inet_ntoa(bytes.fromhex(row[1][:8])[::-1]) for row in rows
            if row[3] == '0A' and int(row[1][9:], 16) == port}


def explains(cluster, app, words):
    wait_for(f'explain {app} to say "{words}"', lambda: words in cluster.run('explain', app, check=False).stdout)


def a_scheduler_gets_its_port_back(cluster):
    """Even if the agent starts while the scheduler is away."""
    address = cluster.addresses('services')[0]
    port = int(address.rsplit(':', 1)[1])
    start_app(cluster, '/web', port)
    wait_for('the own address of the app', lambda: len(listeners(port)) == 2)
    own = listeners(port) - {'127.0.0.1'}

    def is_kept():
        with contextlib.suppress(FileNotFoundError), open(f'{cluster.directory}/a1/names', encoding='utf-8') as file:
            return 'healthy' in file.read().partition('"/web"')[2].partition('\n')[0]
    wait_for('the agent to keep the table', is_kept)
    demand(os.stat(f'{cluster.directory}/a1/names').st_mode & 0o077 == 0, 'other users can read the kept table')
    agent, scheduler = (next(iter(pids(cluster, role).values())) for role in ('agent', 'services'))
    supervisor = cluster.file()['supervisor']['pid']
    command = cluster.of_role('agent')[0]['command']
    os.kill(supervisor, signal.SIGSTOP)  # so that the scheduler stays away
    try:
        os.kill(scheduler, signal.SIGKILL)
        os.kill(agent, signal.SIGKILL)
        os.kill(dataplane_pid(f'{cluster.directory}/a1'), signal.SIGKILL)
        wait_for('both to end', lambda: not listeners(port))
        with subprocess.Popen(command, stderr=subprocess.DEVNULL,
                              env={**os.environ, 'SYNOD_CLUSTER': cluster.directory}) as again:
            try:
                wait_for('the next agent to serve the app', lambda: own <= listeners(port))
                demand(listeners(port) == own, f"the agent has taken the scheduler's port: {listeners(port)}")
            finally:
                again.kill()
    finally:
        os.kill(supervisor, signal.SIGCONT)

    def answers():
        with contextlib.suppress(OSError), urllib.request.urlopen(f'http://{address}/v2/apps', timeout=5) as answer:
            return b'"/web"' in answer.read()
    wait_for('the scheduler', answers)
    explains(cluster, 'web', f"{address} do not reach this app: the port is in use by Synod's scheduler")


def an_ingress_gets_a_port_that_an_app_had(cluster):
    port = 80
    start_app(cluster, '/shop', port)
    wait_for('the ports of the app', lambda: len(listeners(port)) == 2)
    command = [cluster.synod, 'ingress', '--dir', cluster.directory, f'--port={port}']
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as ingress:
        try:
            demand(any('listening on' in line for line in ingress.stderr), 'the ingress does not start')
            explains(cluster, 'shop', "in use by Synod's ingress")
        finally:
            ingress.terminate()


def another_user_cannot_reserve_a_port(cluster):
    port = 5432
    announce = ('import socket, sys; s = socket.socket(socket.AF_UNIX);'
                f's.bind("\\0synod/server/0/ingress/0.0.0.0:{port}"); s.listen(); s.settimeout(30);'
                's.accept(); print(flush=True); sys.stdin.read()')
    with subprocess.Popen(['/usr/bin/python3', '-c', announce], user=65534, cwd='/', stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE) as other:
        demand(other.stdout.readline(), 'the agent has not looked at the announcement')
        start_app(cluster, '/db', port)
        wait_for('the ports of the app', lambda: len(listeners(port)) == 2)


def a_failed_bind_is_explained(cluster):
    port = 6379
    with socket.create_server(('0.0.0.0', port)):
        start_app(cluster, '/cache', port)
        explains(cluster, 'cache', 'in use by another program')
    wait_for('the warning to end', lambda: 'warning' not in cluster.run('explain', 'cache').stdout)


def main():
    arguments = argparse.ArgumentParser()
    arguments.add_argument('--synod', required=True)
    arguments.add_argument('--inside', action='store_true', help=argparse.SUPPRESS)
    options = arguments.parse_args()
    if not options.inside:
        if os.geteuid() != 0 or subprocess.run(['unshare', '-n', 'true'], check=False).returncode != 0:
            print('skipped: no network namespace can be made')
            return 77
        os.execvp('unshare', ['unshare', '-n', '-m', sys.executable, '-B', *sys.argv, '--inside'])
    subprocess.run(['ip', 'link', 'set', 'lo', 'up'], check=True)
    if nft := shutil.which('nft', path='/usr/sbin:/sbin:/usr/bin'):
        subprocess.run(['mount', '--bind', '/bin/false', nft], check=True)
    cluster = Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1)
    cluster.base_port = 0
    os.mkdir(f'{cluster.directory}/a1')
    with open(f'{cluster.directory}/a1/service_ports', 'w', encoding='utf-8') as stored:
        stored.write('all')
    with cluster:
        for step in (an_ingress_gets_a_port_that_an_app_had, another_user_cannot_reserve_a_port,
                     a_failed_bind_is_explained, a_scheduler_gets_its_port_back):
            step(cluster)
            print(f' {step.__name__}', flush=True)
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'server_ports.py: {failed}')
