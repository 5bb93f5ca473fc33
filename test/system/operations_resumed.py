#!/usr/bin/env python3
"""In the middle of each operation its client is killed, and then the leader that carries it out. It still ends well.

operations_resumed.py --synod build/synod
"""

import argparse
import json
import os
import pathlib
import re
import signal
import subprocess
import sys

from cluster import Cluster, Failed, wait_for, why_no_images
from image_registry import Image, shell_files
from joining import expect
from residents import call

PERSISTENT = {'type': 'MESOS', 'volumes': [{'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 16}}]}


class Scene:
    """Its tasks neither stop nor become ready while a file exists, which holds an operation in its middle."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.hold = pathlib.Path(cluster.directory, 'hold')
        self.backup = f'{cluster.directory}/db.tar'
        self.wait = f'while test -e {self.hold}; do sleep 0.1; done'

    def file_of(self, name, command, **more):
        path = pathlib.Path(self.cluster.directory, name + '.json')
        path.write_text(json.dumps({'id': name, 'cmd': command, 'cpus': 0.05, 'mem': 32, **more}))
        return str(path)

    def web(self, version):
        return self.file_of(
            'web',
            f'{self.wait}; touch ok; exec sleep {version}',
            healthChecks=[{'protocol': 'COMMAND', 'command': {'value': 'test -e ok'}, 'intervalSeconds': 1}],
        )

    def get(self, path):
        try:
            return call(self.cluster.addresses('master')[0], 'GET', path)
        except OSError:
            return {}

    def tasks(self, name):
        return [task for app in self.get(f'/synod/v1/services?app={name}').get('apps', []) for task in app['tasks']]

    def operations(self):
        return self.get('/synod/v1/volume-operations').get('operations')

    def interrupt(self, words, is_under_way, role):
        self.hold.touch()
        client = subprocess.Popen(
            [self.cluster.synod, *words],
            env={**os.environ, 'SYNOD_DIR': self.cluster.directory},
            stdout=subprocess.DEVNULL,
        )
        wait_for(f'{words} to be under way', is_under_way, interval=0.1)
        client.kill()
        client.wait()
        servers = self.get('/synod/v1/cluster')['masters' if role == 'master' else 'schedulers']
        leader = next(one['address'] for one in servers if one['leader'])
        os.kill(next(one['pid'] for one in self.cluster.of_role(role) if one['address'] == leader), signal.SIGKILL)
        self.hold.unlink()

    def interrupt_volume(self, *words):
        self.interrupt(
            ['volume', *words], lambda: any(one['step'] == 'stopping' for one in self.operations() or []), 'services'
        )
        wait_for(f'the end of {words}', lambda: {one['step'] for one in self.operations() or []} == {'done'}, 90, 0.2)
        wait_for('db to run', lambda: [task['phase'] for task in self.tasks('db')] == ['running'], 60, 0.2)

    def in_db(self, script):
        return self.cluster.run('exec', 'db', '--', 'sh', '-c', script).stdout


def a_deployment_ends(scene):
    scene.cluster.run('apply', scene.web(1001))
    scene.interrupt(['apply', scene.web(1002)], lambda: len(scene.tasks('web')) == 2, 'services')
    wait_for('the update', lambda: scene.get('/v2/deployments') == [] and len(scene.tasks('web')) == 1, 60, 0.2)
    expect('the version', json.dumps(scene.get('/v2/apps/web')), 'sleep 1002')


def a_drain_ends(scene):
    agent = scene.tasks('web')[0]['agent']
    scene.interrupt(['drain', agent], lambda: len(scene.tasks('web')) == 2, 'master')
    wait_for('the drain', lambda: scene.get('/synod/v1/nodes').get('operations') == [], 60, 0.2)
    if [task['agent'] for task in scene.tasks('web')] in ([], [agent]):
        raise Failed(f'web has not moved: {scene.tasks("web")}')
    scene.cluster.run('drain', '--off', agent)


def volume_operations_end(scene):
    command = f"trap '{scene.wait}; exit 0' TERM; while :; do sleep 0.1; done"
    scene.cluster.run('apply', scene.file_of('db', command, container=PERSISTENT, taskKillGracePeriodSeconds=60))
    scene.in_db('echo saved >data/f')
    scene.cluster.run('volume', 'backup', 'db', scene.backup, '--live')
    scene.in_db('echo newer >data/f')
    other = 'a1' if scene.tasks('db')[0]['agent'] == 'a2' else 'a2'
    scene.interrupt_volume('move', 'db', other)
    expect('after the move', scene.tasks('db')[0]['agent'] + ' ' + scene.in_db('cat data/f'), f'{other} newer')
    scene.interrupt_volume('restore', 'db', scene.backup, '--yes')
    expect('after the restore', scene.in_db('cat data/f'), 'saved')
    scene.interrupt_volume('backup', 'db', scene.backup + '.2')
    expect('after the backup', scene.in_db('cat data/f'), 'saved')
    scene.interrupt_volume('rm', 'db', '--yes')
    expect('after the removal', scene.in_db('ls data; echo end'), '^end')


def a_prune_ends(scene):
    directory = pathlib.Path(scene.cluster.directory, 'team')
    directory.mkdir()
    command = f"trap '{scene.wait}; exit 0' TERM; while :; do sleep 0.1; done"
    for name in 'kept', 'pruned':
        os.rename(scene.file_of(name, command, taskKillGracePeriodSeconds=60), directory / f'{name}.json')
    scene.cluster.run('apply', str(directory), '--prune')
    (directory / 'pruned.json').unlink()
    scene.interrupt(
        ['apply', str(directory), '--prune'],
        lambda: [task['phase'] for task in scene.tasks('pruned')] != ['running'],
        'services',
    )
    wait_for('the deletion', lambda: scene.tasks('kept') and not scene.tasks('pruned'), 60, 0.2)


def an_import_ends(scene):
    if why_not := why_no_images(scene.cluster.addresses('agent')):
        print(f'skipped: {why_not}')
        return
    image, source = (pathlib.Path(scene.cluster.directory, name) for name in ('layout', 'source'))
    Image({'Cmd': ['/bin/sh']}, [shell_files('sleep', 'cat')]).write_layout(str(image))
    source.mkdir()
    (source / 'f').write_text('imported\n')
    scene.cluster.run('delete', '--wipe', 'db')
    container = {
        'docker': {'image': str(image), 'parameters': [{'key': 'volume', 'value': 'files:/data'}]},
        'volumes': [{'containerPath': scene.cluster.directory, 'hostPath': scene.cluster.directory, 'mode': 'RO'}],
    }
    command = f"trap '{scene.wait}; exit 0' TERM; while :; do sleep 0.1; done"
    scene.cluster.run('apply', scene.file_of('db', command, container=container, taskKillGracePeriodSeconds=60))
    scene.interrupt_volume('import', 'files', str(source), '--yes')
    expect('after the import', scene.in_db('cat /data/f'), 'imported')


def a_damaged_journal_keeps_the_volumes(scene):
    scene.in_db('echo kept >data/f')
    for _ in range(3):  # so that the damage lies after the volume's record
        scene.cluster.run('restart', 'db')
    name = scene.tasks('db')[0]['agent']
    agent = next(one for one in scene.cluster.status()['agents'] if one['name'] == name)
    meta = pathlib.Path(scene.cluster.directory, name, 'meta')
    os.kill(agent['pid'], signal.SIGSTOP)
    journal = max((meta / 'journal').iterdir(), key=lambda path: path.stat().st_size)
    with open(journal, 'r+b') as file:
        records = [found.start() for found in re.finditer(b'db[.]1[.]', file.read())]
        file.seek(records[len(records) * 7 // 8])
        file.write(b'\xff' * 64)
    os.kill(agent['pid'], signal.SIGKILL)
    wait_for('the journal to be set aside', (meta / 'journal.damaged').exists)
    wait_for(
        'db with its data',
        interval=0.5,
        timeout=90,
        predicate=lambda: scene.cluster.run('exec', 'db', '--', 'cat', 'data/f', check=False).stdout == 'kept\n',
    )


def a_frozen_standby_delays_nobody(scene):
    def standby():
        return [one['address'] for one in scene.get('/synod/v1/cluster').get('schedulers', []) if not one['leader']]

    first = scene.cluster.of_role('services')[0]
    if wait_for('a standby', standby) != [first['address']]:
        os.kill(first['pid'], signal.SIGKILL)
        wait_for('the first scheduler as the standby', lambda: standby() == [first['address']])
    pid = scene.cluster.of_role('services')[0]['pid']
    os.kill(pid, signal.SIGSTOP)
    try:
        for words in ['plan', scene.web(1002)], ['scale', 'web', '1'], ['explain', 'web']:
            scene.cluster.run(*words, timeout=10)
    finally:
        os.kill(pid, signal.SIGCONT)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    with Cluster(parser.parse_args().synod, coordinators=1, masters=2, agents=2, services=2) as cluster:
        scene = Scene(cluster)
        for check in (
            a_deployment_ends,
            a_frozen_standby_delays_nobody,
            a_drain_ends,
            volume_operations_end,
            a_damaged_journal_keeps_the_volumes,
            a_prune_ends,
            an_import_ends,
        ):
            check(scene)
            print('ok', check.__name__, flush=True)
    return 0


if __name__ == '__main__':
    sys.exit(main())
