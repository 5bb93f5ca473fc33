#!/usr/bin/env python3
"""Containers on Debian's own kernel, with cgroups v2, swap and AppArmor. Only the agent is emulated.

    debian_kernel.py --synod PROGRAM --cache DIRECTORY [--only NAME,...]

It needs root, and runs in a network of its own. Every check runs, whichever fails.
"""
import argparse
import functools
import os
import re
import shutil
import subprocess
import sys
import time

import network_volumes
from cluster import Cluster, Failed, wait_for
from compose_rig import Hub, expect, expect_in
from emulated_agent import emulated_agent, fetch_kernel
from file_servers import file_servers
from user_namespaces import STAY, Teams, push_images

CHECKS = ['sysctls', 'apparmor', 'swap', *network_volumes.CHECKS,
          # Those of user_namespaces.py that do not look at the agent's machine.
          'a_new_namespace', 'files_and_init_steps', 'earlier_volumes', 'opting_out',
          'out_of_memory']  # last: the guest then swaps for minutes
PROJECT = '''
services:
  web:
    image: box
    command: sh -c 'exec httpd -f -h /www'
    sysctls: {net.core.somaxconn: 777, kernel.shmmni: 555}
    healthcheck: {test: 'wget -qO- 127.0.0.1', interval: 10s, timeout: 100s}
    stop_grace_period: 0s
'''


def fill(megabytes):
    """A command that holds so much memory for as long as it lives."""
    return f'dd if=/dev/zero bs={megabytes}M count=1 | sleep 600'


class OnDebian(Teams, network_volumes.ShareChecks):
    console = None

    def check_sysctls(self):
        self.run('apply', self.hub.write('site', {'compose.yaml': PROJECT}), '--group=/shop/site')
        expect('web', self.inside('shop/site/web', '''cat /proc/sys/net/core/somaxconn /proc/sys/kernel/shmmni
            ls /sys/class/net; wget -qO- $(hostname)'''), ['777', '555', 'eth0', 'lo', 'page'])
        self.run('delete', 'shop/site/web')

    def check_apparmor(self):
        label = 'cat /proc/1/attr/current /proc/self/attr/current; sleep 9 & kill $!'
        self.app('/shop/confined')
        expect('by default', self.inside('shop/confined', label), ['synod-container-1', '(enforce)'] * 2)
        self.app('/shop/free', STAY, container={'type': 'DOCKER', 'docker': {
            'image': 'box', 'parameters': [{'key': 'security-opt', 'value': 'apparmor=unconfined'}]}})
        expect('opted out', self.inside('shop/free', label), ['unconfined'] * 2)

    def check_swap(self):
        out = self.run('run', '--foreground', '--name=shop/large', '--image=box', '--mem=64', '--',
                       'dd if=/dev/zero of=/dev/null bs=220M count=1', check=False)
        expect_in((out.stdout + out.stderr).lower(), 'memory')
        expect('it was killed', out.returncode != 0, True)

    def check_out_of_memory(self):
        """The machine is filled by processes that are each smaller than the agent."""
        def victims():
            return re.findall(r'Out of memory: Killed process \d+ \((\S+)\).*oom_score_adj:(\d+)',
                              self.console.read_text(errors='replace'))
        self.apply({'id': '/shop/many', 'cmd': f'for i in $(seq 100); do {fill(10)} & done; wait', 'cpus': 0.01,
                    'mem': 4000, 'taskKillGracePeriodSeconds': 0, 'backoffSeconds': 60}, check=False)
        wait_for('the kernel kills', victims, 400, 1)
        self.run('delete', 'shop/many')
        expect('victims that are no tasks', [name for name, score in victims() if score == '0'], [])


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--cache', required=True)
    parser.add_argument('--only', default=','.join(CHECKS))
    options = parser.parse_args()
    os.environ['PATH'] += ':/usr/sbin:/sbin'
    needed = ('qemu-system-x86_64', 'modprobe', 'mkfs.ext4', 'runc', 'skopeo', 'umoci', 'busybox', 'nft',
              'ganesha.nfsd', 'smbd')
    if os.geteuid() != 0 or os.uname().machine != 'x86_64' or not all(map(shutil.which, needed)):
        print(f'skipped: it needs root on x86-64, and {", ".join(needed)}')
        return 77
    kernel = fetch_kernel(options.cache)
    if 'OWN_NETWORK' not in os.environ:
        os.environ['OWN_NETWORK'] = 'yes'
        script = 'ip link set lo up && mount -t tmpfs -o mode=755 run /run && exec "$@"'
        os.execvp('unshare', ['unshare', '--net', '--mount', 'sh', '-c', script, 'sh', sys.executable, '-B', *sys.argv])
    os.environ['MESOS_MAX_AGENT_PING_TIMEOUTS'] = '20'  # an emulated agent is silent for long while it starts a task
    hub = Hub()
    push_images(hub)
    failed = []
    with Cluster(options.synod, secure='true', coordinators=1, masters=1, agents=1, services=1) as cluster:
        cluster.run('drain', '--keep', 'a1')
        cluster.run = functools.partial(cluster.run, timeout=400)
        with file_servers() as servers, emulated_agent(cluster, hub, *kernel) as console:
            checks = OnDebian(cluster, hub)
            checks.console = console
            checks.export, checks.nfs_server = servers
            for name in options.only.split(','):
                began = time.monotonic()
                try:
                    getattr(checks, f'check_{name}')()
                    print(f'ok {name}, {time.monotonic() - began:.0f} s', flush=True)
                except (Failed, subprocess.SubprocessError) as error:
                    failed.append(name)
                    print(f'FAILED: {name}: {error}', flush=True)
        cluster.keep = bool(failed)
    hub.close()
    return 1 if failed else 0


if __name__ == '__main__':
    sys.exit(main())
