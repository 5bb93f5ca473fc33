#!/usr/bin/env python3
"""A user acts while a volume operation is held in its middle.

operations_together.py --synod build/synod [--only NAME]
"""

import argparse
import contextlib
import os
import signal
import subprocess
import sys

from cluster import Cluster, Failed, wait_for
from joining import expect
from operations_resumed import PERSISTENT, Scene


def start(scene, *words):
    return subprocess.Popen(
        [scene.cluster.synod, *words],
        env={**os.environ, 'SYNOD_DIR': scene.cluster.directory},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )


def outcome(client):
    said = client.communicate(timeout=90)[0]
    return f'exit {client.returncode}: ' + ' '.join(said.split())


def hold(scene):
    wait_for('its signal handlers', lambda: app(scene)['tasksHealthy'] == app(scene)['instances'])
    scene.hold.touch()


@contextlib.contextmanager
def held(scene, *words):
    hold(scene)
    client = start(scene, 'volume', *words)
    try:
        wait_for('an instance to stop', lambda: any(one['phase'] == 'stopping' for one in scene.tasks('db')))
        yield
    finally:
        scene.hold.unlink()
        said = outcome(client)
    expect(f'volume {words}', said, '^exit 0')


def app(scene):
    return scene.get('/v2/apps/db')['app']


def empty_agent(scene):
    return min({'a1', 'a2', 'a3'} - {one['agent'] for one in scene.tasks('db')})


def a_move_stops_one_instance(scene):
    before = scene.tasks('db')[0]['task_id'], app(scene)['version']
    with held(scene, 'move', 'db.2', empty_agent(scene)):
        status = scene.cluster.run('status').stdout
    if (scene.tasks('db')[0]['task_id'], app(scene)['version']) != before:
        raise Failed('db.1 was restarted, or db has a new version')
    expect('status', status, 'volume move of db by .*: stopping')


def a_stop_during_a_backup_holds(scene):
    with held(scene, 'backup', 'db', scene.backup):
        stop = start(scene, 'stop', 'db')
        wait_for('the stop', lambda: app(scene)['instances'] == 0)
    expect('stop', outcome(stop), '^exit 0')
    if app(scene)['instances'] != 0 or app(scene)['tasks']:
        raise Failed('the backup has started db again')
    scene.cluster.run('start', 'db')


def a_node_that_receives_a_volume_stays(scene):
    for words in ['node', 'remove'], ['drain', '--gone']:
        agent = empty_agent(scene)
        with held(scene, 'move', 'db.2', agent):
            removal = start(scene, *words, agent)
            wait_for(
                'the removal to wait',
                lambda: removal.poll() is not None
                or 'waiting for the volume move of db' in scene.cluster.run('status').stdout,
            )
            if removal.poll() is not None:
                raise Failed(f'{words} did not wait: {outcome(removal)}')
        expect(str(words), outcome(removal), '^exit [1-9].*data that exists only there: db')


def a_move_respects_the_minimum(scene):
    deploy(scene, minAvailable=2)
    agent, task = empty_agent(scene), scene.tasks('db')[1]['task_id']
    move = start(scene, 'volume', 'move', 'db.2', agent)
    wait_for('the move to wait', lambda: 'minAvailable' in scene.cluster.run('status').stdout)
    expect('db.2', scene.tasks('db')[1]['task_id'], task)
    scene.cluster.run('scale', 'db', '3')
    expect('the move', outcome(move), '^exit 0')
    scene.cluster.run('volume', 'backup', 'db', scene.backup + '.2', '--force')


def start_ends_a_half_done_restore(scene):
    deploy(scene, minAvailable=0)
    scene.cluster.run('volume', 'backup', 'db.1', scene.backup + '.3', '--live')
    hold(scene)
    restore = start(scene, 'volume', 'restore', 'db.1', scene.backup + '.3', '--yes')
    wait_for('db.1 to stop', lambda: scene.tasks('db')[0]['phase'] == 'stopping')
    upload = next(scene.hold.parent.glob('a?/persistent/synod/db.1.*@set-aside-*'))
    upload.rename(upload.with_name('.lost'))
    scene.hold.unlink()
    expect('the restore', outcome(restore), 'only part of the work')
    expect('explain', scene.cluster.run('explain', 'db', check=False).stdout, 'db.1 stays stopped')
    expect('start', scene.cluster.run('start', 'db').stdout, 'started db.1')


def a_removal_waits_for_a_new_scheduler(scene):
    agent = scene.tasks('db')[0]['agent_id']
    os.kill(scene.cluster.of_role('services')[0]['pid'], signal.SIGKILL)
    expect('the removal', outcome(start(scene, 'node', 'remove', agent)), 'data that exists only there')


def deploy(scene, **more):
    command = f"trap '{scene.wait}; exit 0' TERM; touch ok; while :; do sleep 0.1; done"
    check = {'protocol': 'COMMAND', 'command': {'value': 'test -e ok'}, 'intervalSeconds': 1}
    settings = {'container': PERSISTENT, 'instances': 2, 'taskKillGracePeriodSeconds': 60, 'healthChecks': [check]}
    scene.cluster.run('apply', scene.file_of('db', command, **settings, **more))


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--only')
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, agents=3, services=1) as cluster:
        scene = Scene(cluster)
        deploy(scene)
        for check in (
            a_move_stops_one_instance,
            a_stop_during_a_backup_holds,
            a_node_that_receives_a_volume_stays,
            a_move_respects_the_minimum,
            start_ends_a_half_done_restore,
            a_removal_waits_for_a_new_scheduler,
        ):
            if options.only in (None, check.__name__):
                check(scene)
                print('ok', check.__name__, flush=True)
    return 0


if __name__ == '__main__':
    sys.exit(main())
