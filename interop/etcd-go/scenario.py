#!/usr/bin/env python3
"""Runs each of the given clients against three new members with authentication."""
import functools
import os
import subprocess
import sys

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../test/system'))
from etcd_cluster import EtcdCluster, each_with_a_cluster  # noqa: E402


def run_client(program: str, cluster: EtcdCluster) -> None:
    cluster.start([1, 2, 3])
    for command in ('user add root:secret', 'role add root', 'user grant-role root root', 'auth enable'):
        cluster.etcdctl(1, *command.split())
    subprocess.run([program, cluster.peer_url(4), *map(cluster.url, (1, 2, 3))], check=True, timeout=150, env={})
    print(f'client {os.path.basename(os.path.dirname(program))}: passed')


if __name__ == '__main__':
    for client in sys.argv[1:]:
        each_with_a_cluster(functools.partial(run_client, client))[0](os.environ['SYNOD'])
