#!/usr/bin/env python3
"""`exec` and `cp` take none of a task's memory, and stay confined as the task is. interop/cgroups-v2 runs this too."""
import argparse
import glob
import json
import os
import shutil
import sys
import urllib.request

from cluster import Cluster, wait_for
from dataplane_clients import app_file, demand
from image_registry import Image, shell_files

TIMEOUT = 180  # for an emulated machine


def holding(megabytes):
    """A Perl program that holds so much memory once."""
    return f'open F, "</dev/zero"; sysread F, $x, {megabytes} << 20;'


def commands_have_their_own_memory(cluster, image):
    def run(*words, **options):
        return cluster.run(*words, timeout=TIMEOUT, **options)

    docker = {'image': image, 'parameters': [{'key': 'pids-limit', 'value': '40'}]}
    for name, more in ('container', {'container': {'docker': docker}}), ('plain', {}):
        # Its limit is 96 MiB, with the executor's share.
        app = {'id': name, 'cpus': 0.1, 'mem': 64, 'taskKillGracePeriodSeconds': 0,
               'cmd': f"exec perl -e '{holding(60)} $| = 1; print qq(full\\n); sleep 1000'", **more}
        run('apply', '--timeout', f'{TIMEOUT}s', app_file(cluster.directory, app))
        wait_for('it holds its memory', lambda name=name: 'full' in run('logs', name).stdout, TIMEOUT, 0.2)
        before = task_of(cluster, name)

        # The sum is above the task's limit. The child is forked at once.
        run('exec', name, '--', 'sh', '-c', f"perl -e '{holding(60)}' & wait $!")
        greedy = run('exec', name, '--', 'perl', '-e', holding(400), check=False)
        demand(greedy.returncode == 137, f'{name}: a command is not limited: {greedy}')
        if more:
            # /dev/shm is memory that the kernel cannot reclaim.
            with open(f'{cluster.directory}/large', 'wb') as file:
                file.write(bytes(50 << 20))
            run('cp', file.name, f'{name}:/dev/shm/large')
            device = run('exec', name, '--', 'sh', '-c', 'mknod /dev/log0 c 1 11 && : >/dev/log0', check=False)
            demand('not permitted' in device.stderr, f"a command opens the kernel's log: {device}")
            forks = ('while (@all < 60 and defined($p = fork)) { $p or sleep(99), exit; push @all, $p } '
                     'kill 9, @all; 1 while wait > 0; print 0 + @all')
            demand(int(run('exec', name, '--', 'perl', '-e', forks).stdout) < 40, 'it forks without a limit')
        run('exec', name, '--', 'sh', '-c', ':')
        after = task_of(cluster, name)
        demand(after['pid'] == before['pid'], f'{name}: {after}')

        run('kill', name)
        wait_for('its cgroups go', lambda before=before: not cgroups_of(before), TIMEOUT, 0.2)


def a_full_tmpfs_can_be_emptied(cluster, image):
    cluster.run('run', '--name', 'small', '--mem', '16', '--image', image, '--', 'exec sleep 1000')
    cluster.run('exec', 'small', '--', 'sh', '-c', 'cat /dev/zero >/dev/shm/x', check=False)
    demand(cluster.run('exec', 'small', '--', 'perl', '-e', 'print unlink "/dev/shm/x"').stdout == '1', 'no file')


def task_of(cluster, name):
    with urllib.request.urlopen(f'http://{cluster.addresses("agent")[0]}/synod/v1/agent', timeout=TIMEOUT) as answer:
        return next(task for task in json.load(answer)['tasks'] if task['id'].startswith(name + '.'))


def cgroups_of(task):
    return [path for depth in ('*', '*/*') for path in glob.glob(f'/sys/fs/cgroup/{depth}/{task["container_id"]}*')]


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    if os.geteuid() != 0 or not shutil.which('runc', path=os.environ['PATH'] + ':/usr/sbin'):
        print('skipped: it needs root and runc')
        return 77
    with Cluster(parser.parse_args().synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
        image = f'{cluster.directory}/image'
        Image({}, [shell_files('perl', 'sleep', 'mknod', 'cat')]).write_layout(image)
        commands_have_their_own_memory(cluster, image)
        a_full_tmpfs_can_be_emptied(cluster, image)
        cluster.run('run', '--name', 'last', '--', 'exec sleep 1000')
        cluster.run('exec', 'last', '--', 'true')
        last = task_of(cluster, 'last')
    demand(not cgroups_of(last), f'`down` leaves {cgroups_of(last)}')
    return 0


if __name__ == '__main__':
    sys.exit(main())
