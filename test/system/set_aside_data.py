#!/usr/bin/env python3
"""Nothing that a restore sets aside takes other data along when it expires or is removed. It needs root."""
import argparse
import glob
import json
import os
import pathlib
import subprocess
import sys

from cluster import Cluster, Failed, wait_for, why_no_images
from dataplane_clients import app_file, demand
from image_registry import Image, shell_files


class Apps:
    def __init__(self, cluster):
        self.run, self.folder = cluster.run, cluster.directory
        for name, config in ('store', {'Volumes': {'/data': {}}}), ('plain', {}):
            Image(config, [shell_files('sleep')]).write_layout(f'{self.folder}/{name}')

    def apply(self, name, agent='', image='plain', mount='', check=True, flags=()):
        docker = {'image': f'{self.folder}/{image}', 'parameters': [{'key': 'volume', 'value': mount}] if mount else []}
        app = {'id': name.replace('/', '-'), 'cpus': 0.05, 'mem': 32, 'taskKillGracePeriodSeconds': 0,
               'cmd': 'exec sleep 1000', 'container': {'type': 'DOCKER', 'docker': docker},
               'constraints': [['name', 'IS', agent]] if agent else []}
        file = pathlib.Path(app_file(self.folder, app))
        file.write_text(json.dumps({**app, 'id': name}))
        return self.run('apply', str(file), *flags, check=check)

    def write(self, name, path, text):
        self.run('exec', name, '--', 'sh', '-c', f'echo {text} >{path}')

    def back_up(self, name):
        self.run('volume', 'backup', name, f'{self.folder}/{name}.tar')

    def restore(self, name, *flags):
        return self.run('volume', 'restore', name, f'{self.folder}/{name}.tar', '--yes', *flags).stdout

    def found(self, pattern):
        return glob.glob(f'{self.folder}/{pattern}')

    def outlasts_an_expiry(self, pattern):
        """That of a later restore shows that its time has come."""
        self.restore('clock', '--keep-replaced', '2s')
        wait_for('the later copy expires', lambda: not self.found('a1/volumes/clock*@*'), 90, 0.2)
        demand([pathlib.Path(path).read_text() for path in self.found(pattern)] == ['precious\n'], f'{pattern} is lost')


def a_directory_within_stays(apps):
    apps.apply('outer', 'a1', mount=f'{apps.folder}/srv:/v')
    apps.back_up('outer')
    apps.apply('inner', 'a1', mount=f'{apps.folder}/srv/inner:/v')
    apps.write('inner', '/v/f', 'precious')
    apps.run('stop', 'inner')
    apps.restore('outer', '--keep-replaced', '1s')
    apps.outlasts_an_expiry('srv@*/inner/f')


def the_volume_of_a_deleted_app_stays(apps):
    apps.apply('p', 'a1', mount='db:/v')
    apps.apply('q', 'a2', mount='db:/v')
    apps.write('q', '/v/f', 'precious')
    apps.apply('p', mount='db:/v')
    apps.back_up('p')
    apps.run('delete', 'q')
    apps.restore('p', '--agent', 'a2', '--keep-replaced', '1s')
    apps.outlasts_an_expiry('a2/volumes/db@*/f')


def a_copy_is_removed_without_a_mount_below(apps):
    apps.apply('z', 'a1', 'store')
    [volume] = apps.found('a1/volumes/z.1*')
    for folder in f'{volume}/media', f'{apps.folder}/media':
        os.mkdir(folder)
    photo = pathlib.Path(apps.folder, 'media/photo')
    photo.write_text('precious')
    subprocess.run(['mount', '--bind', photo.parent, f'{volume}/media'], check=True)
    apps.back_up('z')
    apps.restore('z')
    [copy] = glob.glob(volume + '@*')
    removal = 'volume', 'rm', os.path.basename(copy), '--agent', 'a1', '--yes'
    refused = apps.run(*removal, check=False)
    subprocess.run(['umount', f'{copy}/media'], check=True)
    demand(photo.exists() and 'mounted below' in refused.stderr, f'{refused}')
    apps.run(*removal)
    demand(not os.path.exists(copy), 'the copy stays while its app runs')


def no_team_takes_the_name_of_an_image_volume(apps):
    refused = apps.apply('/pay/web', mount='shop_db.1.anonymous.data-d574f0a1:/v', check=False)
    demand(refused.returncode != 0 and 'another namespace' in refused.stderr, f'{refused}')


def a_new_constraint_names_the_move(apps):
    apps.apply('clock', 'a2', 'store', flags=['--detach'])
    wait_for('the advice', lambda: 'synod volume move clock' in ' '.join(
        apps.run('explain', 'clock', check=False).stdout.split()), interval=0.3)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    synod = parser.parse_args().synod
    if os.geteuid() != 0:
        print('skipped: it needs root')
        return 77
    if 'OWN_MOUNTS' not in os.environ:
        os.environ['OWN_MOUNTS'] = 'yes'
        os.execvp('unshare', ['unshare', '--mount', sys.executable, '-B', *sys.argv])
    wrong = []
    with Cluster(synod, coordinators=1, masters=1, agents=2, services=1) as cluster:
        if why := why_no_images(cluster.addresses('agent')):
            print(f'skipped: images {why}')
            return 77
        apps = Apps(cluster)
        apps.apply('clock', 'a1', 'store')
        apps.back_up('clock')
        for check in (a_directory_within_stays, the_volume_of_a_deleted_app_stays,
                      a_copy_is_removed_without_a_mount_below, no_team_takes_the_name_of_an_image_volume,
                      a_new_constraint_names_the_move):
            try:
                check(apps)
            except Failed as failure:
                wrong.append(check.__name__)
                print(f'FAILED: {check.__name__}: {failure}', flush=True)
    return 1 if wrong else 0


if __name__ == '__main__':
    sys.exit(main())
