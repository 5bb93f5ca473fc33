#!/usr/bin/env python3
"""A namespace's limits cover memory above requests, the bytes of its secrets and its ensembles, and the audit log names
every app of a change. Needs root.

    namespace_limits.py --synod build/synod
"""

import argparse
import glob
import json
import os
import pathlib
import re
import subprocess
import sys

from cluster import Cluster, wait_for
from compose_rig import expect, expect_in

GREEDY = 'dd if=/dev/zero of=/dev/null bs=300M count=1; echo "dd: $?"; exec sleep 999'


def apply(cluster, *apps, check=True):
    path = pathlib.Path(cluster.directory, 'apps.json')
    path.write_text(json.dumps([{'cmd': 'exec sleep 999', 'cpus': 0.01, 'mem': 16, **app} for app in apps]))
    return cluster.run('apply', str(path), '--timeout=20s', check=check)


def set_quota(cluster, place, *amounts):
    cluster.run('quota', place, *amounts)
    name = amounts[-1].partition('=')[0]
    wait_for(
        'the quota', lambda: name in cluster.run('quota', place).stdout.replace('set one with', '\0').split('\0')[0]
    )


def memory_is_bounded(cluster):
    set_quota(cluster, '/shop', 'mem=100MB')
    apply(cluster, {'id': '/shop/big', 'cmd': GREEDY, 'resourceLimits': {'mem': 8192}}, check=False)
    wait_for('the kill', lambda: 'emory' in cluster.run('explain', 'shop/big', check=False).stdout, interval=0.2)
    cluster.run('delete', 'shop/big')
    cluster.run('quota', '/shop', 'max.mem=none')
    wait_for('the advice', lambda: 'quota /shop max.mem=100MB' in cluster.run('doctor', check=False).stdout)

    set_quota(cluster, '/sum', 'default.mem=60MB', 'limits.mem=100MB')
    unlimited = {'id': '/sum/a', 'resourceLimits': {'mem': 'unlimited'}}
    expect_in(apply(cluster, {**unlimited, 'instances': 2}, check=False).stderr, '120 of its 100 MB of memory limits')
    apply(cluster, unlimited)


def secrets_are_bounded(cluster):
    def set_secret(name):
        return subprocess.run(
            [cluster.synod, 'secret', 'set', name],
            input='x' * 400_000,
            capture_output=True,
            text=True,
            env={**os.environ, 'SYNOD_DIR': cluster.directory},
            check=False,
        )

    # 83 of them fit into 32 MiB.
    failed = next((i for i in range(90) if set_secret(f'/many/s{i}').returncode != 0), None)
    expect('the default', failed, 83)
    cluster.run('acl', 'limit', '/', 'secrets_mib=1')
    expect('two fit', [set_secret(name).returncode for name in ('/shop/a', '/shop/sub/b', '/pay/a')], [0, 0, 0])
    expect_in(set_secret('/shop/c').stderr, 'would exceed its 1 MiB')
    cluster.run('acl', 'limit', '/shop', 'secrets_mib=2')
    expect('a raised limit', set_secret('/shop/c').returncode, 0)


def every_app_is_audited(cluster):
    apply(cluster, *({'id': name, 'instances': 0} for name in ('/shop/one', '/shop/two', '/pay/three')))
    for place in '/shop/two', '/pay/three':
        expect_in(cluster.run('audit', place).stdout, place)
    apply(cluster, {'id': '/shop/talk', 'cmd': 'echo hello; exec sleep 999'})
    wait_for('its log', lambda: 'hello' in cluster.run('logs', 'shop/talk', check=False).stdout)
    expect('denials', '"refused"' in pathlib.Path(cluster.directory, 'logs/a1.log').read_text(), False)


def a_member_is_confined(cluster):
    cluster.run('ensemble', 'create', 'pay/zk', '--members', '1')
    member = pathlib.Path(glob.glob(f'{cluster.directory}/a1/members/*')[0])
    expect('who else reads its log', (member / 'coordinator.log').stat().st_mode & 0o077, 0)
    pid = json.loads((member / 'process.json').read_text())['pid']
    expect_in(pathlib.Path(f'/proc/{pid}/cgroup').read_text(), 'member-pay_zk')
    line = (member / 'coordinator.log').read_text().splitlines()[0]
    wait_for('its log', lambda: line in cluster.run('logs', 'pay/zk/member-1').stdout, interval=0.2)
    cluster.run('ensemble', 'delete', '--wipe', 'pay/zk')


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    if os.geteuid() != 0:
        print('skipped: only root has cgroups')
        return 77
    with Cluster(parser.parse_args().synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
        os.chmod(cluster.directory, 0o755)
        os.environ['HOME'] = cluster.directory
        said = cluster.run('acl', 'on', '--admin', 'olga').stdout
        os.environ['SYNOD_TOKEN'] = re.search(r'synod_[\w-]{20,}', said)[0]
        wait_for('access control', lambda: cluster.run('ps', check=False).returncode == 0)
        for check in memory_is_bounded, secrets_are_bounded, every_app_is_audited, a_member_is_confined:
            check(cluster)
            print('ok', check.__name__, flush=True)
    return 0


if __name__ == '__main__':
    sys.exit(main())
