#!/usr/bin/env python3
"""Writes what a release stores of each kind of volume, for controllers/volumes/adoption_test.cc."""
import argparse
import json
import pathlib

from cluster import Cluster
from image_registry import Image, shell_files
from residents import call
from volume_commands import App


def create(cluster, image):
    cluster.run('drain', '--keep', 'a2')
    App(cluster, 'shop/twin', image, 'running').has_started(1, 'a1')
    cluster.run('drain', '--off', 'a2')
    cluster.run('drain', '--keep', 'a1')
    App(cluster, 'shop/reserved').has_started(1, 'a2')
    for name in 'running', 'stopped', 'deleted':
        App(cluster, f'shop/{name}', image, name).has_started(1, 'a2')
    cluster.run('stop', 'shop/stopped')
    cluster.run('kill', 'shop/deleted')
    file = pathlib.Path(cluster.directory, 'compose.yaml')
    file.write_text(json.dumps({'name': 'blog', 'volumes': {'media': {}}, 'services': {'app': {
        'image': image, 'command': ['/bin/sh', '-c', 'exec sleep 600'], 'stop_grace_period': '0s',
        'network_mode': 'none', 'volumes': ['media:/media', '/cache']}}}))
    cluster.run('compose', '-f', str(file), 'up', '-d')
    cluster.run('compose', '-f', str(file), 'down')


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True, help='the program of that release')
    parser.add_argument('folder', type=pathlib.Path)
    options = parser.parse_args()
    options.folder.mkdir(parents=True, exist_ok=True)
    with Cluster(options.synod, coordinators=1, masters=1, agents=2, services=1) as cluster:
        image = f'{cluster.directory}/layout'
        Image({'Cmd': ['/bin/sh']}, [shell_files('sleep')]).write_layout(image)
        create(cluster, image)
        login = '--auth=digest:' + pathlib.Path(cluster.directory, 'registry').read_text()[len('zk://'):].split('@')[0]
        records = {name: cluster.run('zk', 'get', f'/mesos.services/{name}', login).stdout.replace(image, '/image')
                   for name in cluster.run('zk', 'ls', '/mesos.services', login).stdout.split()
                   if name.startswith(('shop', '@volumes'))}
        agents = [{'id': one['id'], 'name': one['name'], **call(
            cluster.addresses('master')[0], 'GET', f'/synod/v1/agents/{one["id"]}/synod/v1/volumes')}
                  for one in cluster.status()['agents']]
    for name, content in ('records', records), ('agents', agents):
        (options.folder / f'{name}.json').write_text(json.dumps(content, indent=1) + '\n')


if __name__ == '__main__':
    main()
