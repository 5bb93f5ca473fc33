#!/usr/bin/python3
"""What operators do with etcd, done to `synod etcd` with etcd's tools.

    etcd_runbooks.py --synod PROGRAM [--only NAME,...]
"""
from etcd_cluster import each_with_a_cluster
from reported import parse_options, run_checks


def maintenance_calls_take_urls_as_endpoints(cluster):
    # https://github.com/etcd-io/etcd/issues/13192
    cluster.start([1])
    for command in ('endpoint status', 'endpoint hashkv', 'defrag'):
        assert cluster.url(1) in cluster.etcdctl(1, *command.split(), '--cluster')


if __name__ == '__main__':
    options = parse_options()
    run_checks(options, options.synod, *each_with_a_cluster(
        maintenance_calls_take_urls_as_endpoints,
    ))
