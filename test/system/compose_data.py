#!/usr/bin/env python3
"""No profile, project name, update strategy or garbage collection costs a Compose service its data.

    compose_data.py --synod PROGRAM [--only NAME,...]

Needs root; 77 without, or where images cannot be run.
"""
import json
import os
import pathlib
import shutil
import sys

from cluster import Cluster, wait_for, why_no_images
from compose_daily import Day
from compose_rig import Hub, expect, expect_in, image_of
from image_registry import shell_files
from images import SKIPPED, enter_network
from reported import parse_options, run_checks

BOX = {'image': 'box', 'stop_signal': 'SIGKILL', 'labels': {'discovery.drain': '0s'}}
DB = {**BOX, 'image': 'db'}
START_FIRST = {'deploy': {'update_config': {'order': 'start-first'}}}
# Leaves a trace if another container has the same directory.
EXCLUSIVE = 'mkdir -p /data; exec 9>/data/lock; flock -n 9 || echo shared >>/data/f; exec sleep 999'


def project(d, name, services, **more):
    return d.compose(name, json.dumps({'services': services, **more}))


def inside(compose, service, script):
    return compose('exec', '-T', service, 'sh', '-c', script + '; true').split()


def down_leaves_other_profiles(d):
    backup = {**DB, 'profiles': ['ops'], 'volumes': ['dumps:/dumps']}
    compose = project(d, 'ops', {'web': BOX, 'backup': backup}, volumes={'dumps': {}})
    compose('--profile', 'ops', 'up', '-d')
    inside(compose, 'backup', 'echo kept | tee /dumps/f /data/f')
    compose('down', '-v', '--remove-orphans')
    expect('its files', inside(compose, 'backup', 'cat /dumps/f /data/f'), ['kept'] * 2)
    expect_in(compose('--profile', 'ops', 'down', '-v'), 'ops_dumps was removed')


def similar_names_share_nothing(d):
    def named(name):
        d.hub.write(name, {'key': name})
        return project(d, name, {'db': {**DB, 'secrets': ['key']}}, secrets={'key': {'file': 'key'}})
    first, second = named('my_app'), named('my-app')
    look = 'cat /data/f /run/secrets/key'
    first('up', '-d')
    inside(first, 'db', 'echo first >/data/f')
    for away, back in (['stop'], ['start']), (['down'], ['up', '-d']):
        first(*away)
        second('down', '-v')
        second('up', '-d')
        expect(f'the second after {away}', inside(second, 'db', look), ['my-app'])
        inside(second, 'db', 'echo second >/data/f')
        first(*back)
        expect(f'the first after {away}', inside(first, 'db', look), ['first', 'my_app'])
    second('down')
    first('down', '-v')
    second('up', '-d')
    expect('the second alone', inside(second, 'db', look), ['second', 'my-app'])
    second('down', '-v')


def start_first_keeps_data(d):
    compose = project(d, 'shop', {'other': BOX})
    compose('up', '-d')
    untouched = d.instances('shop/other')
    services = {'own': BOX, 'image': DB, 'host': {**DB, 'network_mode': 'host'}}

    def deploy(version):
        more = {**START_FIRST, 'environment': {'V': version}}
        project(d, 'shop', {'other': BOX, **{name: {**one, **more} for name, one in services.items()}})('up', '-d')

    def contents():
        return [inside(compose, name, 'cat /data/f') for name in services]
    deploy('1')
    for name in services:
        inside(compose, name, 'echo kept >>/data/f')
    compose('restart', 'own', 'image')
    expect('after a restart', contents(), [['kept']] * 3)
    # A new leader must learn again who has volumes.
    os.kill(d.c.of_role('services')[0]['pid'], 9)
    wait_for('the app scheduler', lambda: d.c.run('plan', compose.directory, check=False).returncode == 0, 60, 0.3)
    deploy('2')
    expect('after an update', contents(), [[], ['kept'], ['kept']])
    expect('the unchanged service', d.instances('shop/other'), untouched)
    compose('down', '-v')


def a_stack_stays_one_and_keeps_its_volumes(d):
    compose = project(d, 'swarm', {'db': {**DB, **START_FIRST}})
    expect_in(d.c.run('apply', compose.directory).stdout, 'the stack swarm')
    inside(compose, 'db', 'echo kept >>/data/f')
    expect_in(compose('up', '-d', '--force-recreate'), 'the stack swarm')
    expect('its volume', inside(compose, 'db', 'cat /data/f'), ['kept'])
    compose('down', '-v')


def start_first_overlaps_where_nothing_is_handed_over(d):
    project(d, 'web', {'a': {**BOX, **START_FIRST}})('up', '-d')
    update = {'update_config': {'order': 'start-first', 'failure_action': 'rollback'}}
    compose = project(d, 'web', {'a': {**BOX, 'command': ['sh', '-c', 'exit 1'], 'deploy': update}})
    before = d.instances('web/a')
    inside(compose, 'a', 'echo kept >/own')
    compose('up', '-d', code=1)
    wait_for('only the old container', lambda: d.instances('web/a') == before)
    expect('its own file', inside(compose, 'a', 'cat /own'), ['kept'])
    compose('down')


def only_files_of_removed_services_expire(d):
    compose = project(d, 'old', {'stopped': BOX})
    compose('up', '-d')
    inside(compose, 'stopped', 'echo kept >/own')
    compose('stop')
    store = next(pathlib.Path(d.c.directory).glob('**/provisioner'))
    (store / 'kept/@old_removed.1').mkdir()  # as if the agent had missed its deletion
    trigger = project(d, 'trigger', {'a': BOX})

    def has_expired():
        for layer in store.glob('kept/@old_*'):
            (layer / 'unused').touch()
            os.utime(layer / 'unused', (0, 0))
        trigger('up', '-d', '--force-recreate')
        return not list(store.glob('kept/@old_removed*'))
    wait_for('the files of the removed service to go', has_expired, 60)
    compose('start', 'stopped')
    expect('the stopped one', inside(compose, 'stopped', 'cat /own'), ['kept'])


def main():
    options = parse_options()
    enter_network()
    if os.geteuid() != 0:
        print('skipped: not root')
        return SKIPPED
    hub = Hub()
    try:
        files = {**shell_files('flock'), '/bin/sh': f'file:{shutil.which("busybox")}'}
        hub.push('box', image_of(files, Cmd=['sh', '-c', EXCLUSIVE]))
        hub.push('db', image_of(files, Cmd=['sh', '-c', EXCLUSIVE], Volumes={'/data': {}}))
        with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
            if why_not := why_no_images(cluster.addresses('agent')):
                print(f'skipped: {why_not}')
                return SKIPPED
            run_checks(options, Day(cluster, hub), down_leaves_other_profiles, similar_names_share_nothing,
                       start_first_keeps_data, a_stack_stays_one_and_keeps_its_volumes,
                       start_first_overlaps_where_nothing_is_handed_over, only_files_of_removed_services_expire)
    finally:
        hub.close()
    return 0


if __name__ == '__main__':
    sys.exit(main())
