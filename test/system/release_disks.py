#!/usr/bin/env python3
"""This build starts on the disks that earlier releases wrote, and has everything that they stored.

With --record, the program of a release writes such an archive. Its keys protect only this test's data.
"""
import argparse
import base64
import json
import os
import pathlib
import sys

from cluster import Cluster, wait_for
from machines.checks import demand
from namespaces import Unavailable, enter, run
from residents import call

ARCHIVES = pathlib.Path(__file__).with_name('releases')
# The disks hold paths and ports. These are free in the test's own namespaces.
DIRECTORY, BASE_PORT = '/run/recorded/cluster', 20000
KEY = {'key': base64.b64encode(b'/flags/sale').decode()}
DATABASE = {
    'id': '/shop/db', 'cmd': 'echo "$WORD" >>data/starts; exec sleep 600', 'cpus': 0.1, 'mem': 32,
    'env': {'WORD': {'secret': 'word'}}, 'secrets': {'word': {'source': '/shop/word'}},
    'portDefinitions': [{'port': 10123}],
    'container': {'type': 'MESOS', 'volumes': [{'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 16}}]}}
ROUTE = {'apiVersion': 'gateway.networking.k8s.io/v1', 'kind': 'HTTPRoute',
         'metadata': {'name': 'front', 'namespace': 'shop'},
         'spec': {'parentRefs': [{'name': 'external'}], 'hostnames': ['shop.example.com'],
                  'rules': [{'backendRefs': [{'name': 'db', 'port': 10123}]}]}}
# A command, and what it must print.
STORED = {'zk get /config/limit': '100', 'job history nightly': 'succeeded', 'inspect nightly': '0 3 1 1 *',
          'inspect route:shop/front': 'shop.example.com', 'quota /shop': '1.5', 'user ls': 'ann',
          'acl ls': '@sellers'}


def local_cluster(program):
    cluster = Cluster(program, coordinators=3, masters=1, agents=2, services=1)
    os.rmdir(cluster.directory)
    cluster.directory, cluster.base_port = DIRECTORY, BASE_PORT
    return cluster


def apply(cluster, definition):
    file = pathlib.Path(DIRECTORY).with_name('definition.json')
    file.write_text(json.dumps(definition))
    cluster.run('apply', str(file))


def etcd(cluster, verb, **fields):
    return call(cluster.of_role('coordinator')[0]['etcd'].removeprefix('http://'), 'POST', f'/v3/kv/{verb}',
                KEY | fields)


def await_starts(cluster, count):
    wait_for(f'{count} starts with the secret, in one volume', lambda: cluster.run(
        'exec', 'shop/db', '--', 'cat', 'data/starts', check=False).stdout.split() == count * ['swordfish'], 60, 0.3)


def record(program, archive):
    with local_cluster(program) as cluster:
        run(cluster.synod, 'secret', 'set', '/shop/word', '--dir', DIRECTORY, text='swordfish')
        for definition in DATABASE, ROUTE, *({'id': '/shop/web', 'cmd': f'exec sleep {seconds}', 'instances': 2,
                                              'cpus': 0.1, 'mem': 32} for seconds in (601, 602)):
            apply(cluster, definition)
        cluster.run('job', 'run', 'nightly', '--cron', '0 3 1 1 *', '--', 'true')
        for command in ('stop shop/web', 'job run nightly', 'zk set -c /config/limit 100', 'quota /shop cpus=1.5',
                        'user add ann --groups sellers', 'acl grant @sellers change /shop'):
            cluster.run(*command.split())
        etcd(cluster, 'put', value='b24=')
        await_starts(cluster, 1)
        cluster.run('down')
        run('tar', '-cJf', archive, '-C', DIRECTORY, '--numeric-owner', '--exclude=*.log', '--exclude=resolv.conf',
            '--exclude=dataplane', '--exclude=cluster.json', '--exclude=provisioner', '.')


def open_disks(program, archive):
    os.mkdir(DIRECTORY)
    run('tar', '-xf', archive, '-C', DIRECTORY)
    with local_cluster(program) as cluster:
        await_starts(cluster, 2)
        for command, text in STORED.items():
            printed = cluster.run(*command.split()).stdout
            demand(text in printed, f'synod {command} lacks {text}:\n{printed}')
        demand(etcd(cluster, 'range')['kvs'][0]['value'] == 'b24=', 'the key of etcd has changed')
        cluster.run('start', 'shop/web')
        cluster.run('rollback', 'shop/web', '1')
        web = call(cluster.addresses('services')[0], 'GET', '/v2/apps/shop/web')['app']
        demand((web['cmd'], web['tasksRunning']) == ('exec sleep 601', 2), f'the first version is {web}')
        cluster.run('job', 'run', 'nightly')
        wait_for('a healthy cluster', lambda: (cluster.try_status() or {}).get('health', {}).get('ok'), 60, 0.3)
    print(f'{os.path.basename(archive)} opens')


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    parser.add_argument('--record', metavar='VERSION')
    options = parser.parse_args()
    try:
        if os.geteuid() != 0:
            raise Unavailable("the recorded tasks are root's")
        enter()
    except Unavailable as error:
        print(f'skipped: {error}')
        return 77
    run('ip', 'link', 'set', 'lo', 'up')
    os.mkdir(os.path.dirname(DIRECTORY))
    if options.record:
        record(options.synod, f'{ARCHIVES}/{options.record}.tar.xz')
        return 0
    for archive in sorted(ARCHIVES.iterdir()):
        open_disks(options.synod, str(archive))
    return 0


if __name__ == '__main__':
    sys.exit(main())
