#!/usr/bin/env python3
"""Starts three members with authentication, and runs client.js against them."""
import os
import subprocess
import sys

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../test/system'))
from etcd_cluster import EtcdCluster, each_with_a_cluster  # noqa: E402


def run_client(cluster: EtcdCluster) -> None:
    cluster.start([1, 2, 3])
    for command in ('user add root:secret', 'role add root', 'user grant-role root root'):
        cluster.etcdctl(1, *command.split())
    leader = cluster.leader()
    cluster.etcdctl(1, 'auth', 'enable')
    subprocess.run(['node', 'client.js', cluster.url(leader), cluster.peer_url(4)], check=True, timeout=120,
                   env={'PATH': os.environ['PATH']})


if __name__ == '__main__':
    each_with_a_cluster(run_client)[0](os.environ['SYNOD'])
