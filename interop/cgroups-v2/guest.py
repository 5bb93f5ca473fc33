#!/usr/bin/env python3
"""Runs in the machine of boot.py: guest.py SYNOD."""

import json
import os
import resource
import sys

from cluster import Cluster, Failed, wait_for
from command_memory import commands_have_their_own_memory
from dataplane_clients import app_file, demand
from image_registry import Image, shell_files

PATIENCE = 180  # it is emulated
# The shell does not notice the death of its child.
CARELESS = "perl -e '$x = 1 x $ARGV[0]' 300000000 & sleep 1000"


def limits_are_seen_inside(cluster: Cluster, image: str) -> None:
    """Java and Go size their thread pools and heaps by these files."""
    cluster.run(
        'apply',
        '--timeout',
        f'{PATIENCE}s',
        app_file(
            cluster.directory,
            {
                'id': 'limited',
                'cpus': 0.1,
                'mem': 64,
                'resourceLimits': {'cpus': 0.5},
                'container': {'docker': {'image': image}},
                'cmd': 'cd /sys/fs/cgroup; echo $(cat cpu.max memory.max memory.oom.group); exec sleep 1000',
            },
        ),
        timeout=PATIENCE,
    )
    seen = wait_for('its output', lambda: cluster.run('logs', 'limited').stdout.split(), PATIENCE, 1)
    demand(seen == ['60000', '100000', str(96 << 20), '1'], f'it sees {seen}')  # with its executor's share
    demand(
        cluster.run('exec', 'limited', '--', 'cat', '/sys/fs/cgroup/cpu.max').stdout == '60000 100000\n',
        'exec is outside',
    )
    cluster.run('kill', 'limited', timeout=PATIENCE)


def all_processes_end_at_the_memory_limit(cluster: Cluster, image: str) -> None:
    for name, more in ('container', ['--image', image]), ('plain', []):
        out = cluster.run(
            'run', '--foreground', '--name', name, '--mem', '64', *more, '--', CARELESS, check=False, timeout=PATIENCE
        )
        demand(out.returncode != 0 and 'Memory limit exceeded' in out.stderr, f'{name}: {out}')


def descriptor_advice(cluster: Cluster) -> list[str]:
    checks = json.loads(cluster.run('doctor', '--output=json', check=False).stdout)['checks']
    return [one['fix'] for one in checks if one['check'] == 'descriptors' and not one['ok']]


def doctor_is_content_after_ulimit(cluster: Cluster, _: str) -> None:
    """Here, since a container may not raise its hard limit."""
    demand('ulimit -n 65536' in ''.join(descriptor_advice(cluster)), 'doctor does not notice a limit of 4096')
    cluster.run('down', timeout=PATIENCE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (65536, 65536))
    cluster.up()
    demand(not descriptor_advice(cluster), 'doctor still complains')


def main() -> None:
    demand(os.path.exists('/sys/fs/cgroup/cgroup.controllers'), 'these are not cgroups v2')
    resource.setrlimit(resource.RLIMIT_NOFILE, (4096, 4096))
    with Cluster(sys.argv[1], coordinators=1, masters=1, agents=1, services=1) as cluster:
        image = f'{cluster.directory}/image'
        Image({}, [shell_files('perl', 'sleep', 'cat', 'mknod')]).write_layout(image)
        for check in (
            limits_are_seen_inside,
            all_processes_end_at_the_memory_limit,
            commands_have_their_own_memory,
            doctor_is_content_after_ulimit,
        ):
            try:
                check(cluster, image)
            except Failed:
                print(cluster.log_tails(12))
                raise
            print(f'   {check.__name__}', flush=True)


if __name__ == '__main__':
    main()
