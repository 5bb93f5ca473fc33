#!/usr/bin/env python3
"""The catalog adopts the volumes of 0.7.0, and follows what that release changes after a rollback."""
import argparse
import json
import os
import sys

from cluster import Cluster, Failed, wait_for
from image_registry import Image, shell_files
from residents import call
from upgrade import released_program, releases
from volume_commands import App


def switch(cluster, program):
    cluster.run('down')
    cluster.synod = os.path.abspath(program)
    cluster.up()


def states(cluster):
    rows = json.loads(cluster.run('volume', 'ls', '-o', 'json').stdout)['volumes']
    return {row['name']: (row['agent'], row.get('copy')) for row in rows}


def create_again(cluster, name, image, starts, agent):
    """With its node cordoned, it would otherwise start on the other one."""
    cluster.run('drain', '--keep', agent)
    app = App(cluster, name, image)
    wait_for('the reason', lambda: f'volumes are on {agent}' in cluster.run('explain', name, check=False).stdout)
    cluster.run('drain', '--off', agent)
    app.has_started(starts, agent)
    cluster.run('kill', name)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--old', help='the program of 0.7.0; else it is built')
    options = parser.parse_args()
    options.old = options.old or released_program(releases()['0.7.0'])
    with Cluster(options.old, coordinators=1, masters=1, agents=2, services=1) as cluster:
        image = os.path.join(cluster.directory, 'layout')
        Image({'Cmd': ['/bin/sh']}, [shell_files('sleep')]).write_layout(image)
        cluster.run('drain', '--keep', 'a1')
        for name in 'running', 'stopped', 'deleted':
            App(cluster, name, image).has_started(1, 'a2')
        cluster.run('stop', 'stopped')
        cluster.run('kill', 'deleted')
        cluster.run('drain', '--off', 'a1')

        switch(cluster, options.synod)
        agent = next(one['id'] for one in cluster.status()['agents'] if one['name'] == 'a2')
        wait_for('the adoption, without a request for a listing', lambda: len(call(
            cluster.addresses('services')[0], 'POST', '/synod/v1/leave', {'data_on': agent})['volumes']) == 3)
        create_again(cluster, 'deleted', image, 2, 'a2')

        switch(cluster, options.old)
        cluster.run('volume', 'move', 'stopped', 'a1')
        cluster.run('kill', 'stopped')
        cluster.run('volume', 'rm', 'deleted', '--agent', 'a2', '--yes')

        switch(cluster, options.synod)
        if states(cluster) != {'running': ('a2', 'current'), 'stopped': ('a1', 'current')}:
            raise Failed(f'the catalog has {states(cluster)}')
        create_again(cluster, 'stopped', image, 2, 'a1')
        App(cluster, 'deleted', image).has_started(1)
    print(' the volumes are adopted, also after a rollback')


if __name__ == '__main__':
    sys.exit(main())
