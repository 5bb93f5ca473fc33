#!/usr/bin/env python3
"""A framework that takes all it is offered gets nothing that a suspended app needs to start again.

suspended_room.py --synod build/synod
"""
import argparse
import atexit
import os
import pathlib
import signal
import subprocess
import sys

from cluster import Cluster, Failed, wait_for, why_no_images
from image_registry import Image, shell_files
from offers import Offers, launch, scalar
from operations_resumed import Scene

SKIPPED = 77


class Greedy(Offers):
    def __init__(self, masters):
        super().__init__(masters, 'batch', failover_timeout=600, checkpoint=True)
        self.taken, self.offers_seen = [], 0

    def on_offer(self, offer):
        cpus = sum(one['scalar']['value'] for one in offer['resources'] if one['name'] == 'cpus')
        if cpus:
            self.taken.append(cpus)
            self.accept(offer, launch(offer, f'batch{len(self.taken)}', 'exec sleep 600',
                                      scalar('cpus', cpus), scalar('mem', 16)))
        else:
            self.decline(offer)
        self.offers_seen += 1

    def sees_more_offers(self):
        seen = self.offers_seen
        wait_for('offers', lambda: self.offers_seen >= seen + 3, 60)


def phases(scene, name):
    return [task['phase'] for task in scene.tasks(name)]


def kill_leader(scene, role, listed_as):
    def leader():
        servers = scene.get('/synod/v1/cluster').get(listed_as, [])
        return next((one['address'] for one in servers if one['leader']), None)

    address = wait_for('a leader', leader, 60)
    os.kill(next(one['pid'] for one in scene.cluster.of_role(role) if one['address'] == address), signal.SIGKILL)


def test(scene):
    cluster = scene.cluster
    image, source = (pathlib.Path(cluster.directory, name) for name in ('layout', 'source'))
    Image({'Cmd': ['/bin/sh']}, [shell_files('sleep', 'cat')]).write_layout(str(image))
    source.mkdir()
    (source / 'f').write_text('imported\n')
    container = {
        'docker': {'image': str(image), 'parameters': [{'key': 'volume', 'value': 'files:/data'}]},
        'volumes': [{'containerPath': cluster.directory, 'hostPath': cluster.directory, 'mode': 'RO'}],
    }
    # The second user of the volume stops late, so the first stays suspended.
    for name, cpus, at_stop in ('db', 0.5, 'true'), ('slow', 0.05, scene.wait):
        command = f"trap '{at_stop}; exit 0' TERM; while :; do sleep 0.1; done"
        cluster.run('apply', scene.file_of(name, command, cpus=cpus, container=container,
                                           taskKillGracePeriodSeconds=200))
    greedy = Greedy(cluster.addresses('master'))
    greedy.start()
    greedy.state('batch1', 'TASK_RUNNING')

    scene.hold.touch()
    client = subprocess.Popen([cluster.synod, 'volume', 'import', 'files', str(source), '--yes'],
                              env={**os.environ, 'SYNOD_DIR': cluster.directory})
    atexit.register(client.kill)
    wait_for('db to stop', lambda: phases(scene, 'slow') == ['stopping'] and phases(scene, 'db') in ([], ['resting']))
    greedy.sees_more_offers()
    for role, listed_as in ('services', 'schedulers'), ('master', 'masters'):
        kill_leader(scene, role, listed_as)
        greedy.sees_more_offers()
    scene.hold.unlink()
    if len(greedy.taken) > 1:
        raise Failed(f'the framework has taken these cpus: {greedy.taken}')
    client.wait(90)
    wait_for('both to run', lambda: phases(scene, 'db') + phases(scene, 'slow') == ['running'] * 2, 90, 0.2)

    cluster.run('stop', 'db')
    wait_for('the framework to get what is no longer needed', lambda: greedy.taken[1:] == [0.5])
    greedy.stop()


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    with Cluster(parser.parse_args().synod, coordinators=1, masters=2, agents=1, services=2) as cluster:
        if why_not := why_no_images(cluster.addresses('agent')):
            print(f'skipped: {why_not}')
            return SKIPPED
        scene = Scene(cluster)
        try:
            test(scene)
        finally:
            scene.hold.unlink(missing_ok=True)
    print('suspended room: ok')
    return 0


if __name__ == '__main__':
    sys.exit(main())
