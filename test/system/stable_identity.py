#!/usr/bin/env python3
"""A three-member ensemble as one app: its members find each other by their own names before they are healthy, and keep
their numbers and their data through a rolling update.

    stable_identity.py --synod build/synod

Needs root and a real runc; ends with 77 where images cannot be run.
"""
import argparse
import json
import os
import sys
import urllib.request

from kazoo.client import KazooClient

from app_status import expect
from cluster import Cluster, four_letter_word, wait_for, why_no_images
from dataplane_clients import address_of, app_file
from image_registry import Image, shell_files, with_libraries
from images import SKIPPED, enter_network
from mapped_ports import CLIENT, SERVER

MEMBER = """
mkdir -p /data/zk
echo $SYNOD_INSTANCE > /data/zk/myid
echo "$SYNOD_INSTANCE_NAME $ROUND" >> /data/starts
cat /data/starts
cat > /data/zoo.cfg <<END
tickTime=500
dataDir=/data/zk
clientPort=2181
server.1=1.zk.shop.synod:2888:3888
server.2=2.zk.shop.synod:2888:3888
server.3=3.zk.shop.synod:2888:3888
END
exec /synod coordinator /data/zoo.cfg
"""
# A member says what it is only while it is part of a quorum.
SERVES = """bash -c 'exec 3<>/dev/tcp/127.0.0.1/2181; echo srvr >&3; grep -Eq "Mode: (leader|follower)" <&3'"""


def apply(cluster, image, round_):
    volumes = [{'containerPath': 'data', 'persistent': {'size': 200}}, {'containerPath': '/data', 'hostPath': 'data'},
               {'containerPath': '/synod', 'hostPath': cluster.synod, 'mode': 'RO'}]
    app = {'id': '/shop/zk', 'instances': 3, 'stableIdentity': True, 'cmd': MEMBER, 'env': {'ROUND': round_},
           'cpus': 0.1, 'mem': 256, 'networks': [{'mode': 'container/bridge'}], 'labels': {'discovery.drain': '0s'},
           'healthChecks': [{'protocol': 'COMMAND', 'command': SERVES, 'delaySeconds': 0}],
           'container': {'docker': {'image': image}, 'volumes': volumes, 'portMappings': [{'containerPort': 2181}]}}
    path = os.path.join(cluster.directory, 'zk.json')
    with open(path, 'w', encoding='utf-8') as out:
        json.dump(app, out)
    cluster.run('apply', path, timeout=150)


def members(cluster):
    scheduler, = cluster.addresses('services')
    with urllib.request.urlopen(f'http://{scheduler}/v2/apps/shop/zk/tasks', timeout=10) as answer:
        return [f'127.0.0.1:{task["ports"][0]}' for task in json.load(answer)['tasks']]


def session(addresses):
    client = KazooClient(','.join(addresses))
    client.start(timeout=30)
    return client


def a_member_that_is_down_keeps_its_name(cluster, image):
    """The app's only instance waits for a node. A caller that keeps the address reaches it once it runs."""
    def put(cpus, *flags):
        cluster.run('apply', *flags, app_file(cluster.directory, {
            'id': '/shop/late', 'stableIdentity': True, 'args': ['perl', '-e', SERVER, 'late'], 'cpus': cpus, 'mem': 64,
            'taskKillGracePeriodSeconds': 0, 'networks': [{'mode': 'container/bridge'}],
            'container': {'docker': {'image': image}, 'portMappings': []}}), check=False)

    def call():
        out = cluster.run('exec', 'shop/zk.1', '--', 'perl', '-e', CLIENT, address, '80', check=False)
        return out.stdout + out.stderr
    put(1000, '--timeout', '1ms')
    address = address_of(('127.0.0.1', cluster.base_port + 49), '1.late.shop.synod')
    expect('a call while it is down', 'Connection refused' in call(), True)
    put(0.05)
    wait_for('the same address to lead to it', lambda: call().startswith('late '), interval=0.2)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    enter_network()
    with Cluster(options.synod, coordinators=1, masters=1, agents=2, services=1) as cluster:
        if why_not := why_no_images(cluster.addresses('agent')):
            print(f'skipped: {why_not}')
            return SKIPPED
        files = shell_files('bash', 'cat', 'grep', 'mkdir', 'perl')
        files.update({path: 'file:' + os.path.realpath(path) for path in with_libraries(cluster.synod)
                      if path != cluster.synod})
        layout = os.path.join(cluster.directory, 'image')
        Image({'Env': ['PATH=/bin:/usr/bin']}, [files]).write_layout(layout)
        apply(cluster, layout, 'first')
        client = session(members(cluster))
        client.create('/kept', b'through the update')
        client.stop()
        apply(cluster, layout, 'second')
        for number in (1, 2, 3):
            starts = [line for line in cluster.run('logs', f'shop/zk.{number}').stdout.splitlines()
                      if line.endswith((' first', ' second'))]
            expect(f'the volume of member {number}', starts[-2:],
                   [f'{number}.zk.shop.synod first', f'{number}.zk.shop.synod second'])
        wait_for('one leader', lambda: ['Mode: leader' in four_letter_word(member, 'srvr')
                                        for member in members(cluster)].count(True) == 1, interval=0.2)
        for member in members(cluster):
            client = session([member])
            expect(f'the data at {member}', client.get('/kept')[0], b'through the update')
            client.stop()
        a_member_that_is_down_keeps_its_name(cluster, layout)
    print('stable_identity: ok')
    return 0


if __name__ == '__main__':
    sys.exit(main())
