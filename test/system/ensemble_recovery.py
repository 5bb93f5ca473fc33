#!/usr/bin/env python3
"""The manual's steps for a managed ensemble that has lost its majority, and for one in a restored cluster.

    ensemble_recovery.py --synod build/synod
"""
import argparse
import contextlib
import glob
import logging
import os
import re
import shutil
import signal
import subprocess
import sys
import urllib.error

from kazoo.client import KazooClient

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, four_letter_word, wait_for  # noqa: E402
from managed_ensembles import NAME, Ensembles, Writer, frozen  # noqa: E402
from marathon_pods import expect  # noqa: E402
from ports import free_base_port  # noqa: E402
from residents import call  # noqa: E402


@contextlib.contextmanager
def serving(cluster, data, number):
    """A coordinator of its own on that data; its address."""
    port, config = free_base_port(), data + '.cfg'
    with open(config, 'w') as file:
        file.write(f'dataDir={data}\nclientPort={port}\nclientPortAddress=127.0.0.1\n')
        file.write(f'myid={number}\n' if number else '')
    with subprocess.Popen([cluster.synod, 'coordinator', config, f'--log={data}.log']) as process:
        try:
            wait_for('the recovered data', lambda: 'Mode:' in four_letter_word(f'127.0.0.1:{port}', 'srvr'))
            yield f'127.0.0.1:{port}'
        finally:
            process.kill()


def replace(cluster, data, number, acknowledged, members):
    cluster.run('ensemble', 'delete', '--wipe', '--force', NAME)
    cluster.run('ensemble', 'create', NAME, '--mem', '64Mi', '--members', str(members))
    connect = Ensembles(cluster).show()['connect']
    with serving(cluster, data, number) as source:
        cluster.run('zk', 'copy', '/', '--zk', f'zk://{source}', '--to', f'zk://{connect}')
    client = KazooClient(connect)
    client.start(30)
    client.sync('/writes')
    expect('lost writes', acknowledged - set(client.get_children('/writes')), set())
    client.stop()


def wipe(ensembles, members):
    pids = [ensembles.pid(one) for one in members]
    with frozen(*pids):
        for one in members:
            shutil.rmtree(ensembles.directory(one) + '/data')
        for pid in pids:
            os.kill(pid, signal.SIGKILL)


def a_silent_one_is_deleted(cluster):
    """`delete --force` repeats its request until the ensemble is gone."""
    ensembles = Ensembles(cluster)
    cluster.run('ensemble', 'create', NAME, '--mem', '64Mi', '--members', '1')

    def is_gone():
        try:
            call(cluster.addresses('services')[0], 'DELETE', f'/synod/v1/ensembles/{NAME}?wipe=true&force=true')
        except urllib.error.HTTPError as error:
            return error.code == 404
        return False
    with frozen(ensembles.pid(ensembles.healthy()[0])):
        wait_for('the deletion', is_gone, timeout=20, interval=0.1)
    print(' a silent one is deleted', flush=True)


def a_majority_is_lost(cluster):
    ensembles = Ensembles(cluster)
    cluster.run('ensemble', 'create', NAME, '--mem', '64Mi')
    members = sorted(ensembles.healthy(), key=lambda one: one['role'] != 'leader')
    writer = Writer(ensembles.show()['connect'])
    writer.progresses()
    wipe(ensembles, members[1:])
    named = wait_for('the advice', interval=0.3, predicate=lambda: re.search(
        r'`synod data recover` from member (\d+)', cluster.run('status').stdout))
    survivor = next(one for one in members if one['id'] == int(named[1]))
    expect('health', cluster.status()['health']['ok'], False)
    writer.done.set()
    copy = cluster.directory + '/rescued'
    shutil.copytree(ensembles.directory(survivor) + '/data', copy)
    wipe(ensembles, members)

    def has_met_the_others():
        lines = four_letter_word(survivor['address'], 'mntr')
        expect('an empty ensemble in its place', 'zk_synod_serving\t1' in lines, False)
        return lines and int(lines.split('zk_uptime')[1].split()[0]) > 3000
    wait_for('all members without their data', has_met_the_others, interval=0.2)
    cluster.run('data', 'recover', '--dir', copy, '--yes')
    replace(cluster, copy, survivor['id'], writer.acknowledged, 3)
    writer.client.stop()
    print(' a majority is lost', flush=True)
    return writer.acknowledged


def the_cluster_is_restored(old, acknowledged):
    config = Ensembles(old).directory(Ensembles(old).healthy()[-1]) + '/zoo.cfg'
    old.run('backup', '--config', config, '--to', old.directory + '/znodes')
    old.run('cluster', 'backup', old.directory + '/backup')
    old.run('down')
    new = Cluster(old.synod)
    try:
        new.run('cluster', 'restore', old.directory + '/backup', f'--auth=file://{old.directory}/registry',
                f'--base-port={new.base_port}', '--yes')
        wait_for('the advice', lambda: f'delete --wipe --force {NAME}' in new.run('status').stdout, interval=0.3)
        new.run('restore', '--from', old.directory + '/znodes', '--to', new.directory + '/rescued')
        replace(new, new.directory + '/rescued', None, acknowledged, 1)
        wait_for('a healthy cluster', lambda: new.status()['health']['ok'], interval=0.3)
        expect('members', len(glob.glob(new.directory + '/a?/members/*')), 1)
    finally:
        new.__exit__(*sys.exc_info())
    print(' the cluster is restored', flush=True)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    logging.getLogger('kazoo').setLevel(logging.CRITICAL)
    with Cluster(parser.parse_args().synod, coordinators=1, masters=1, agents=3, services=1) as cluster:
        a_silent_one_is_deleted(cluster)
        the_cluster_is_restored(cluster, a_majority_is_lost(cluster))
    print('ensemble_recovery: ok')


if __name__ == '__main__':
    main()
