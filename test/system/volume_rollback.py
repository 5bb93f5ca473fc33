#!/usr/bin/env python3
"""A rollback finds the volume of the earlier version, also after the app has changed its node."""
import argparse
import os
import sys

from cluster import Cluster, Failed, wait_for, why_no_images
from image_registry import Image, shell_files
from residents import call
from volume_commands import App


def with_second_volume(cluster, name, image):
    """The app, and the agent on which it does not run."""
    app = App(cluster, name, image)
    app.has_started(1)
    call(cluster.addresses('services')[0], 'PUT', f'/v2/apps/{name}?force=true', {'container': {
        'docker': {'image': image, 'parameters': [{'key': 'volume', 'value': f'{name}-next:/data'}]}}})
    cluster.run('wait', name)
    return app, 'a2' if app.agent() == 'a1' else 'a1'


def after_a_move(app, other):
    app.volume('move', other)
    app.cluster.run('rollback', app.name)
    app.has_started(2, other)


def after_a_restore(app, other):
    cluster = app.cluster
    app.volume('backup', app.file)
    app.volume('restore', app.file, '--agent', other, '--yes')
    cluster.run('rollback', app.name, '--timeout', '1s', check=False)
    wait_for('the reason', lambda: 'is missing' in ' '.join(
        cluster.run('explain', app.name, check=False).stdout.split()), interval=0.2)
    if app.folders(other):
        raise Failed('it has started empty')
    [left] = [row['id'] for row in app.rows() if row['agent'] != other]
    cluster.run('volume', 'move', left, other)
    app.has_started(2, other)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    with Cluster(parser.parse_args().synod, coordinators=1, masters=1, agents=2, services=1) as cluster:
        if why := why_no_images(cluster.addresses('agent')):
            print(f'skipped: {why}')
            return 77
        image = os.path.join(cluster.directory, 'layout')
        Image({'Cmd': ['/bin/sh']}, [shell_files('sleep')]).write_layout(image)
        after_a_move(*with_second_volume(cluster, 'moved', image))
        after_a_restore(*with_second_volume(cluster, 'restored', image))
    return 0


if __name__ == '__main__':
    sys.exit(main())
