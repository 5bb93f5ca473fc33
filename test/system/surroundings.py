#!/usr/bin/env python3
"""A cluster where people run it: under Docker's default rules for system calls, which are also what Linux 5.10 lacks;
under a supervisor that ends the rest of a server's group when its first process has ended, as systemd does; on IPv6.
And nothing is left of it, control groups neither.

    surroundings.py --synod build/synod
"""
import argparse
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402
from ports import free_base_port  # noqa: E402

OLD_KERNEL = os.path.join(os.path.dirname(os.path.abspath(__file__)), '../real/old_kernel.py')


def on_old_kernel(synod: str, directory: str) -> str:
    """A program that is synod on an old kernel."""
    path = os.path.join(directory, 'synod')
    with open(path, 'w') as f:
        f.write(f'#!/bin/sh\nexec /usr/bin/python3 -B "{OLD_KERNEL}" "{synod}" "$@"\n')
    os.chmod(path, 0o755)
    return path


def sentinel_of(pid: int) -> int:
    children = subprocess.run(['pgrep', '--parent', str(pid), '--full', 'synod sentinel'], capture_output=True)
    return int(children.stdout.split()[0])


def a_master_dies_and_its_group_is_swept(cluster: Cluster) -> None:
    leader = cluster.status()['leader']
    pid = int(leader['master']['pid'])
    sentinel = sentinel_of(pid)
    os.kill(pid, signal.SIGKILL)
    os.kill(sentinel, signal.SIGTERM)
    told = wait_for('another master leads', lambda: [
        s for s in [cluster.try_status()] if s and s['leader']['master']['address'] != leader['master']['address']])[0]
    if told['failover']['cause'] != 'died':
        raise Failed(f'the session was not closed but ran out: {told["failover"]}')
    print(f'another master leads after {told["failover"]["elected_ms"]} ms', flush=True)


def control_groups(cluster: Cluster) -> list[str]:
    """Of the tasks that run, in every hierarchy."""
    with open('/proc/self/mountinfo') as f:
        mounts = [line.split()[4] for line in f if re.search(r' - cgroup2? ', line)]
    found = []
    for task in cluster.status()['tasks']:
        with open(f'/proc/{task["pid"]}/cgroup') as f:
            paths = {line.rstrip('\n').split(':', 2)[2] for line in f}
        found += [mount + path for mount in mounts for path in paths if '/mesos/' in path]
    return [group for group in found if os.path.isdir(group)]


def answers(host: str, port: int) -> bool:
    try:
        with socket.create_connection((host, port), timeout=2) as s:
            s.sendall(b'ruok')
            return s.recv(4) == b'imok'
    except OSError:
        return False


def serves_ipv6(synod: str, directory: str) -> None:
    if not socket.has_ipv6 or not os.path.exists('/proc/net/if_inet6'):
        print('this machine has no IPv6', flush=True)
        return
    port = free_base_port()
    config = os.path.join(directory, 'zoo.cfg')
    with open(config, 'w') as f:
        f.write(f'clientPort={port}\ndataDir={directory}/data\n')
    with open(f'{directory}/log', 'w') as log:
        server = subprocess.Popen([synod, 'coordinator', config], stderr=log)
    try:
        for host in ('::1', '127.0.0.1'):
            wait_for(f'an answer at {host}', lambda host=host: answers(host, port))
    finally:
        server.terminate()
        server.wait(timeout=20)
    print('a coordinator without clientPortAddress serves IPv4 and IPv6', flush=True)


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    synod = os.path.abspath(parser.parse_args().synod)
    with tempfile.TemporaryDirectory(prefix='synod_surroundings_') as directory:
        serves_ipv6(synod, directory)
        with Cluster(on_old_kernel(synod, directory)) as cluster:
            cluster.run('run', '--name', 'sleeper', '--instances', '2', '--', 'exec sleep 1000')
            print('without clone3 and epoll_pwait2 a cluster runs tasks', flush=True)
            groups = control_groups(cluster)
            if not groups and '(cgroups ' in cluster.up_output:
                raise Failed('the tasks are in no control groups')
            a_master_dies_and_its_group_is_swept(cluster)
            cluster.run('down')
            left = [group for group in groups if os.path.exists(group)]
            if left:
                raise Failed(f'synod down left control groups behind: {left}')
            print(f'down removes {len(groups)} control groups', flush=True)


if __name__ == '__main__':
    main()
