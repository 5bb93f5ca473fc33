#!/usr/bin/env python3
"""A cluster with scheduled backups is restored from an older backup. No app goes back while a node has newer data."""
import json
import re
import sys

from host_disks import HOLDS, enable_backups
from image_volumes import explains, push_images, store, with_host_path
from machines import faults, sandbox
from machines.checks import demand, eventually
from machines.rig import at_once
from volume_catalog import app, has, holds, inside, write

PERSISTENT = {'type': 'DOCKER', 'docker': {'image': 'busybox'}, 'volumes': [
    {'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 10}},
    {'containerPath': '/data', 'hostPath': 'data', 'mode': 'RW'}]}
REINSTALLED = [app('/shop/named', 'orders:/data'), store('/shop/image'), with_host_path('/shop/path', '/srv/path'),
               {**store('/shop/kept'), 'container': PERSISTENT}]
ELSEWHERE = [app('/shop/far', 'far:/data'), store('/shop/far-image'), with_host_path('/shop/far-path', '/srv/far')]
STUCK, LIVE = app('/pay/stuck', 'stuck:/data'), app('/pay/live', 'live:/data')
MOVED = with_host_path('/shop/moved', '/srv/moved', **HOLDS)
LATER = with_host_path('/shop/later', '/srv/later', cpus=0.05, mem=64)


def on(node, *apps):
    return [{**one, 'constraints': [['hostname', 'IS', node]]} for one in apps]


def write_all(rig, word, *apps):
    at_once(lambda one: write(rig, one['id'][1:], word), apps)


def back_up_during_a_move(rig):
    inside(rig, 'shop/moved', 'touch /data/hold')
    rig.laptop.shell('(synod volume move shop/moved h4 --host-paths --yes && touch moved) >said 2>&1 &')
    eventually(lambda: has(str(rig.ask('status')), 'suspended for the volume move'))
    rig[1].shell('synod cluster backup saved')
    rig[3].shell('rm /srv/moved/hold')
    eventually(lambda: rig.laptop.shell('cat said; test -e moved'))


def reinstall_a_worker(rig):
    rig.discard(rig[2])
    eventually(lambda: rig.synod('node remove h2 --lose-data'), 120)
    rig.synod(f'backups restore {" ".join(one["id"] for one in ELSEWHERE)} --lost --yes', timeout=300)
    rig.join(rig.boot(2), 'worker')
    eventually(lambda: rig.synod('backups restore shop --lost --yes', timeout=300))


def before_the_loss(rig):
    push_images(rig)
    rig.up(control=1, workers=3)
    rig.synod('acl limit /shop host_paths=/srv:own')
    rig.apply(*on('h1', STUCK), *on('h2', *REINSTALLED, *ELSEWHERE), *on('h3', LIVE, MOVED))
    rig.apply(LIVE, MOVED, *({**one, 'constraints': [['hostname', 'LIKE', 'h[245]']]} for one in ELSEWHERE))
    write_all(rig, 'old', STUCK, LIVE, MOVED, *REINSTALLED, *ELSEWHERE)
    enable_backups(rig)
    back_up_during_a_move(rig)
    reinstall_a_worker(rig)
    rig.apply(*on('h4', LATER))
    write_all(rig, 'new', LIVE, MOVED, LATER, *REINSTALLED, *ELSEWHERE)


def await_restore_attempts(rig):
    """At least one begins and ends. The cluster keeps trying because of pay/stuck, for which no node fits."""
    seen = set()

    def have_passed():
        seen.update(one['id'] for one in rig.ask('status')['operations'] if one['kind'] == 'backup restore')
        demand(len(seen) > 2, f'it has tried only {seen}')
    eventually(have_passed, 300)


def restore(rig):
    new = rig.boot(5)
    rig[1].copy('/root/saved', new)
    rig[1].copy('/etc/synod/joined.super', new, '/root/super')
    rig.discard(rig[1])
    rig.note_tokens(new.shell('synod cluster restore saved --auth file:///root/super --yes; synod acl confirm'))
    at_once(lambda number: rig.join(rig[number], 'worker', through=5), (2, 3, 4))
    rig.log_in(through=5)
    rig.synod('node set --all-returned')
    await_restore_attempts(rig)


def has_newer_data(rig, name):
    """By itself, or after the first command that `explain` advises."""
    def runs_or_advises():
        if rig.laptop.attempt(f'synod exec {name} -- sh -c :').returncode != 0:
            said = ' '.join(rig.laptop.attempt(f'synod explain {name}').stdout.split())
            found = re.search(r'synod (volume move \S+ h\d|backups restore|volume re?\w+)', said)
            demand(found and 'move' in found[1], said)
            rig.synod(found[1].replace('APP', name))
    eventually(runs_or_advises, 90)
    holds(rig, name, 'new')


def a_later_app_finds_its_host_path(rig):
    rig.synod('drain --keep h4')
    rig.laptop.write('/srv/later.json', json.dumps(LATER))
    rig.synod('apply --detach /srv/later.json')
    try:
        explains(rig, 'shop/later', 'its volumes are on h4')
    finally:
        rig.synod('drain --off h4')
    holds(rig, 'shop/later', 'new')


def a_node_that_is_away_keeps_its_data(rig):
    holds(rig, 'pay/live', 'new')
    rig[3].shell('sync')
    faults.power_cut(rig, 'h3')
    eventually(lambda: has(rig.synod('volume ls pay/live'), 'unavailable'), 120)
    await_restore_attempts(rig)
    faults.repair(rig)
    holds(rig, 'pay/live', 'new')


def what_is_lost_is_restored(rig):
    rig.laptop.write('/srv/stuck.json', json.dumps({'cpus': 0.05, 'mem': 64, **STUCK}))
    rig.synod('apply --detach /srv/stuck.json')
    holds(rig, 'pay/stuck', 'old')


def test(rig, check):
    before_the_loss(rig)
    restore(rig)
    for one in REINSTALLED:
        check(f'{one["id"]} has the data of its reinstalled node', has_newer_data, rig, one['id'][1:])
    for one in ELSEWHERE:
        check(f'{one["id"]} has the data of its later node', has_newer_data, rig, one['id'][1:])
    check('a move is not repeated', has_newer_data, rig, 'shop/moved')
    for part in a_later_app_finds_its_host_path, a_node_that_is_away_keeps_its_data, what_is_lost_is_restored:
        check(part.__name__.replace('_', ' '), part, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
