#!/usr/bin/env python3
"""Restored data belongs to the namespace and the Unix user of the app that gets it. Needs root.

    volume_owners.py --synod PROGRAM
"""
import argparse
import json
import os
import pathlib
import sys

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, wait_for, why_no_images  # noqa: E402
from image_registry import Image, shell_files  # noqa: E402
from joining import expect  # noqa: E402

PERSISTENT = {'type': 'MESOS', 'volumes': [{'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 16}}]}


def apply(cluster, name, container, **more):
    path = os.path.join(cluster.directory, 'app.json')
    with open(path, 'w') as file:
        json.dump({'id': name, 'cmd': 'exec sleep 600', 'cpus': 0.05, 'mem': 32, 'container': container,
                   'taskKillGracePeriodSeconds': 0, **more}, file)
    cluster.run('apply', path)


def is_usable_after_a_restore(cluster, source, target, data):
    backup = os.path.join(cluster.directory, 'backup.tar')
    cluster.run('exec', source, '--', 'sh', '-c', f'umask 077; echo saved >{data}/f')
    cluster.run('volume', 'backup', source, backup, '--live')
    cluster.run('volume', 'restore', target, backup, '--yes', '--timeout', '30s')
    script = f'echo more >>{data}/f && echo new >{data}/g && read line <{data}/f && echo $line'
    expect(target, cluster.run('exec', target, '--', 'sh', '-c', script).stdout, 'saved')
    return backup


def a_team_manages_its_own(cluster, backup, image):
    admin = os.environ['SYNOD_TOKEN']
    cluster.run('acl', 'grant', 'sam', 'change', '/shop')
    cluster.run('acl', 'grant', 'sam', 'enter', '/shop')
    os.environ['SYNOD_TOKEN'] = expect('a token', cluster.run('token', 'new', 'sam').stdout, r'synod_[\w-]{20,}')[0]
    wait_for('the grant', lambda: 'shop/db.1' in cluster.run('volume', 'ls', check=False).stdout)
    expect('its list', cluster.run('volume', 'ls').stdout, r'\A(?![\s\S]*pay)[\s\S]*/shop.* ago')
    cluster.run('volume', 'backup', 'shop/db', backup + '.2')
    cluster.run('volume', 'restore', 'shop/db', backup + '.2', '--yes')
    foreign = cluster.run('volume', 'backup', 'pay/db', backup + '.3', check=False)
    expect('another team', foreign.stderr, 'no app|may not')
    if image:
        source = pathlib.Path(cluster.directory, 'old')
        source.mkdir()
        (source / 'program').write_text('imported\n')
        (source / 'program').chmod(0o4755)
        cluster.run('volume', 'import', 'shop-files', str(source), '--yes')
        script = 'test ! -u /data/program && read line </data/program && echo $line'
        expect('an import', cluster.run('exec', 'shop/files', '--', 'sh', '-c', script).stdout, 'imported')
        stolen = cluster.run('volume', 'import', 'pay-files', str(source), '--yes', '--for', '/shop', check=False)
        expect("another team's volume", str(stolen.returncode), '[12]')
    os.environ['SYNOD_TOKEN'] = admin
    expect('the audit log', cluster.run('audit', '/shop').stdout, 'sam.*volume backup')


def a_denied_down_deletes_nothing(cluster, image):
    file = pathlib.Path(cluster.directory, 'compose.yaml')
    service = {'image': image, 'command': ['sleep', '600'], 'network_mode': 'host', 'stop_signal': 'SIGKILL',
               'volumes': ['v:/v']}
    file.write_text(json.dumps({'name': 'site', 'services': {'a': service}, 'volumes': {'v': {}}}))
    cluster.run('acl', 'limit', '/site', f'host_paths={image}:ro')
    cluster.run('acl', 'grant', 'tom', 'read', '/site')
    cluster.run('acl', 'grant', 'tom', 'change', '/site/a')
    token = cluster.run('token', 'new', 'tom').stdout.strip()
    cluster.run('apply', str(file))
    os.environ['SYNOD_TOKEN'] = token
    expect('down -v', cluster.run('compose', '-f', str(file), 'down', '-v', check=False).stderr, 'not change it')
    cluster.run('inspect', 'site/a')


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    if os.geteuid() != 0:
        print('skipped: only root runs tasks as other users')
        return 77
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
        os.chmod(cluster.directory, 0o755)
        image = '' if why_no_images(cluster.addresses('agent')) else os.path.join(cluster.directory, 'layout')
        apply(cluster, '/one', PERSISTENT, user='daemon')
        apply(cluster, '/other', PERSISTENT, user='nobody')
        is_usable_after_a_restore(cluster, 'one', 'other', 'data')
        cluster.run('delete', '--wipe', 'one', 'other')
        apply(cluster, '/idle/db', PERSISTENT, user='daemon')
        cluster.run('exec', 'idle/db', '--', 'sh', '-c', 'umask 077; mkdir data/own; echo kept >data/own/f')
        cluster.run('stop', 'idle/db')

        os.environ['HOME'] = cluster.directory
        said = cluster.run('acl', 'on', '--admin', 'olga').stdout
        os.environ['SYNOD_TOKEN'] = expect('the token', said, r'synod_[\w-]{20,}')[0]
        wait_for('access control', lambda: cluster.run('ps', check=False).returncode == 0)
        cluster.run('start', 'idle/db')
        expect('the data of a stopped app', cluster.run('exec', 'idle/db', '--', 'cat', 'data/own/f').stdout, 'kept')
        for team in 'shop', 'pay':
            apply(cluster, f'/{team}/db', PERSISTENT)
        backup = is_usable_after_a_restore(cluster, 'shop/db', 'pay/db', 'data')
        apply(cluster, '/new/db', PERSISTENT, instances=0)
        cluster.run('acl', 'limit', '/new', 'root=yes')
        expect('an unknown user', cluster.run('volume', 'restore', 'new/db', backup, check=False).stderr,
               'Nothing was changed; start the app once')
        if image:
            Image({'Cmd': ['/bin/sh']}, [shell_files('sleep')]).write_layout(image)
            for team in 'shop', 'pay':
                cluster.run('acl', 'limit', '/' + team, f'host_paths={image}:ro')
                volume = {'key': 'volume', 'value': f'{team}-files:/data'}
                apply(cluster, f'/{team}/files', {'docker': {'image': image, 'parameters': [volume]}})
            is_usable_after_a_restore(cluster, 'shop/files', 'pay/files', '/data')
        a_team_manages_its_own(cluster, backup, image)
        if image:
            a_denied_down_deletes_nothing(cluster, image)
    return 0


if __name__ == '__main__':
    sys.exit(main())
