#!/usr/bin/env python3
"""A cluster that is restored from before a move starts nothing on the former copy, and finds the newer one."""
import json
import re
import sys

from machines import sandbox
from machines.checks import demand, eventually

WAIT = 'trap exit TERM; sleep 9999 & wait'
DB = {'id': '/shop/db', 'cmd': WAIT, 'container': {
    'type': 'DOCKER', 'docker': {'image': 'busybox', 'parameters': [{'key': 'volume', 'value': 'orders:/data'}]}}}
SITE = {'services': {'app': {'image': 'busybox', 'command': ['sh', '-c', WAIT], 'restart': 'always',
                             'volumes': ['./code:/code:ro', './code/uploads:/data']}}}
PERSISTENT = {'cmd': WAIT, 'container': {'type': 'DOCKER', 'docker': {'image': 'busybox'}, 'volumes': [
    {'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 10}},
    {'containerPath': '/data', 'hostPath': 'data', 'mode': 'RW'}]}}
APPS = 'site/app', 'shop/db'


def inside(rig, app, script):
    return eventually(lambda: rig.synod(f"exec {app} -- sh -c '{script}'"), 120).strip()


def follows_the_advice(rig, app):
    def advice():
        said = ' '.join(rig.laptop.attempt(f'synod explain {app}').stdout.split())
        found = re.search(r'synod (volume move) APP (h\d)', said)
        demand(found, said)
        return f'{found[1]} {app} {found[2]}'
    command = eventually(advice, 90)
    demand(command in rig.synod(f'volume backup {app} stale.tar', code=1), 'a backup has another reason to fail')
    eventually(lambda: rig.synod(command))
    has_newer_data(rig, app)


def has_newer_data(rig, app):
    demand(inside(rig, app, 'cat /data/f') == 'newer', 'it has other data')


def moves_again(rig, app):
    """Its new node has no reservation yet."""
    eventually(lambda: rig.synod(f'volume move {app} h3'))
    has_newer_data(rig, app)


def moves_back(rig):
    for app in APPS:
        rig.synod(f'volume move {app} h2')
        has_newer_data(rig, app)


def test(rig, check):
    rig.up(control=1, workers=2)
    rig.boot(4)
    rig[2].write('/srv/site/compose.yaml', json.dumps(SITE))
    rig.synod('acl limit /site root=yes host_paths=/srv')
    rig[2].shell(f'cd /srv/site; mkdir code; SYNOD_TOKEN={rig.tokens["admin"]} synod compose up -d')
    for constraints in [['hostname', 'LIKE', 'h2']], []:
        rig.apply(*({**app, 'constraints': constraints}
                    for app in (DB, {**PERSISTENT, 'id': '/shop/kept'}, {**PERSISTENT, 'id': '/shop/stopped'})))
    rig[1].shell('synod cluster backup saved')
    for app in *APPS, 'shop/kept':
        rig.synod(f'volume move {app} h3')
        inside(rig, app, 'echo newer >/data/f')
    inside(rig, 'shop/stopped', 'echo newer >/data/f')
    rig.synod('stop shop/stopped')
    rig.synod('volume move shop/stopped h3')
    rig[1].copy('/root/saved', rig[4])
    rig[1].copy('/etc/synod/joined.super', rig[4], '/root/super')
    rig.discard(rig[1])
    said = rig[4].shell('synod cluster restore saved --auth file:///root/super --yes; synod acl confirm')
    rig.log_in(through=4)
    rig.note_tokens(said)
    for number in 2, 3:
        rig.join(rig[number], 'worker', through=4)
    rig.synod('node set --all-returned')
    check('a directory', follows_the_advice, rig, 'site/app')
    check('a named volume', follows_the_advice, rig, 'shop/db')
    check('a persistent volume', has_newer_data, rig, 'shop/kept')
    check('one that moved while it was stopped', moves_again, rig, 'shop/stopped')
    check('both move back', moves_back, rig)


sys.exit(sandbox.main(test))
