"""A cluster in another root, as in a container, outlives `up` and `down` of a cluster that has the same path."""
import argparse
import json
import os
import shlex
import subprocess
import sys
import tempfile

from cluster import Cluster, Failed, wait_for

SKIPPED = 77
SIZE = {'coordinators': 1, 'masters': 1, 'agents': 1}


def in_root(synod, root, directory, folder):
    """A program that runs Synod, or $PROGRAM, in `root`, which shares only the system's folders with this machine."""
    lines = ['set -e', f'cd {shlex.quote(root)}']
    for name in ('bin', 'sbin', 'lib', 'lib64', 'usr', 'etc', 'proc', 'sys', 'dev'):
        if os.path.islink(f'/{name}'):
            os.symlink(os.readlink(f'/{name}'), f'{root}/{name}')
        elif os.path.isdir(f'/{name}'):
            os.mkdir(f'{root}/{name}')
            lines.append(f'mount --rbind /{name} {name}')
    os.makedirs(root + directory)
    open(f'{root}/synod', 'x').close()
    lines += [f'mount --bind {shlex.quote(synod)} synod', 'exec chroot . ${PROGRAM:-/synod} "$@"']
    program = f'{folder}/enter'
    with open(program, 'w', encoding='utf-8') as out:
        out.write(f'#!/bin/sh\nexec unshare --mount /bin/sh -c {shlex.quote("; ".join(lines))} sh "$@"\n')
    os.chmod(program, 0o755)
    return program


def start_task(cluster, seconds):
    cluster.run('run', '--name', f'sleeper-{seconds}', '--', f'exec sleep {seconds}')
    return sleeper(cluster, seconds)


def sleeper(cluster, seconds):
    def runs(pid):
        try:
            with open(f'/proc/{pid}/cmdline', 'rb') as f:
                return f.read() == f'sleep\0{seconds}\0'.encode()
        except OSError:
            return False
    return wait_for('the task', lambda: [pid for pid in cluster.processes_left() if runs(pid)])[0]


def demand_alive(cluster, pids, after):
    ended = pids - set(cluster.processes_left())
    if ended:
        raise Failed(f'{after} ended {len(ended)} of {len(pids)} processes of the other cluster')


def pids_of(directory, task):
    with open(f'{directory}/cluster.json', encoding='utf-8') as f:
        return {task, *(process['pid'] for process in json.load(f)['processes'])}


def play(synod, folder):
    host = Cluster(synod, **SIZE)
    root = f'{folder}/root'
    os.mkdir(root)
    guest = Cluster(in_root(host.synod, root, host.directory, folder), **SIZE)
    os.rmdir(guest.directory)
    guest.directory = host.directory
    try:
        guest.up()
        of_guest = pids_of(root + guest.directory, start_task(guest, 601))
        host.up()
        demand_alive(guest, of_guest, 'up on the host')
        start_task(host, 602)
        host.run('down')
        demand_alive(guest, of_guest, 'down on the host')
        host.up()
        of_host = pids_of(host.directory, start_task(host, 603))
        guest.run('down')
        demand_alive(host, of_host, 'down in the other root')
        # The host's own container is still the host's, although its image has that path.
        with subprocess.Popen(['sh', '-c', '"$0" 604 & wait', guest.synod],
                              env={**os.environ, 'SYNOD_CLUSTER': host.directory, 'PROGRAM': 'sleep'}) as parent:
            try:
                sleeper(host, 604)
                host.run('down')
                if left := host.processes_left():
                    raise Failed(f'down on the host has left {left}')
            finally:
                parent.kill()
    finally:
        guest.run('down', check=False)
        host.__exit__(*sys.exc_info())  # fails if either `down` has left a process


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    synod = parser.parse_args().synod
    if subprocess.run(['unshare', '--mount', 'true'], capture_output=True, check=False).returncode != 0:
        print('other_roots: skipped: it cannot make a mount namespace')
        return SKIPPED
    with tempfile.TemporaryDirectory(prefix='synod_root_') as folder:
        play(synod, folder)
    return 0


if __name__ == '__main__':
    sys.exit(main())
