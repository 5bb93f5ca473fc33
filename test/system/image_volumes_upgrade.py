#!/usr/bin/env python3
"""Tasks of the previous release (--old DEB) keep what they wrote to their image's VOLUME. An app that this release
moves after a rollback stays with its newer data."""
import dataclasses
import shutil
import sys

from image_volumes import explains, home_of, push_images, rows_of, store, waits_through_a_drain, with_host_path
from machines import sandbox
from machines.checks import demand, eventually
from volume_catalog import has, holds, write

APPS = 'shop/sql', 'shop/files'


def upgrade(rig):
    if (halted := rig.laptop.attempt('synod cluster upgrade next.deb', timeout=900)).returncode != 0:
        has(halted.stdout + halted.stderr, 'preflight.txt')
        has(rig[1].read('/var/lib/synod/preflight.txt'), 'storage.image_volumes=disposable')
        rig.synod('cluster upgrade next.deb', timeout=900)


def the_running_tasks_are_adopted(rig, before, after):
    upgrade(rig)
    eventually(lambda: demand([row['state'] for row in rows_of(rig, 'shop/sql')] == ['in use'], rig.synod('volume ls')))
    for app in APPS:
        holds(rig, app, before)
        write(rig, app, after)
        rig.synod(f'restart {app}')
        holds(rig, app, after)
    waits_through_a_drain(rig, 'shop/sql')
    holds(rig, 'shop/sql', after)


def running_replicas_are_tied(rig):
    homes = {row['instance']: row['agent'] for row in rows_of(rig, 'shop/pair')}
    demand(sorted(homes.values()) == ['h1', 'h2'], homes)
    home = homes['shop/pair.2']
    rig.laptop.attempt(f'synod drain {home}', timeout=90)
    explains(rig, 'shop/pair', f'its volumes are on {home}')
    rig.synod(f'drain --off {home}')
    holds(rig, 'shop/pair.2', 'second')
    rig.synod('delete shop/pair')


def the_old_release_moves_them(rig):
    home = home_of(rig, 'shop/files')
    rig.synod('cluster upgrade --rollback', timeout=900)
    rig.synod(f'drain {home}; synod drain --off {home}; synod restart shop/sql', timeout=300)
    for app in APPS:
        write(rig, app, 'three')


def test(rig, check):
    new = rig.software.package
    rig.software = dataclasses.replace(rig.software, package=rig.software.old_package)
    push_images(rig)
    rig.up(control=1, workers=1)
    rig.synod('acl limit /shop host_paths+=/srv/db:own; synod acl limit /shop host_paths+=/srv/pair:own')
    rig.apply(with_host_path('/shop/pair', '/srv/pair', instances=2, constraints=[['hostname', 'GROUP_BY']]))
    write(rig, 'shop/pair.2', 'second')
    rig.apply(store('/shop/sql'), with_host_path('/shop/files', '/srv/db'), user='ann')
    for app in APPS:
        write(rig, app, 'one')
    shutil.copy(new, f'{rig.laptop.root}/root/next.deb')
    rig.laptop.shell('dpkg -i --force-confold next.deb')
    check('the running tasks are adopted', the_running_tasks_are_adopted, rig, 'one', 'two')
    check('running replicas are tied', running_replicas_are_tied, rig)
    check('the old release moves them', the_old_release_moves_them, rig)
    check('they keep their newer data', the_running_tasks_are_adopted, rig, 'three', 'four')


if __name__ == '__main__':
    sys.exit(sandbox.main(test, upgrades=True))
