#!/usr/bin/env python3
"""Damage to a replicated volume is found and reported, and never spread. CHECKS=a,b in the environment picks some."""
import os
import sys

from machines import sandbox
from machines.checks import demand, eventually
from machines.ledger import LABELS, Ledger

DATA = '$(echo /var/lib/synod/agent/replicas/*/data)'
FOLDER = '/var/lib/synod/agent/volumes/db'


def creation(rig, db):
    rig.synod(f'drain --keep {rig[1].address}')
    rig.add_guests(2)
    rig.apply(db.app(labels=LABELS, instances=0), user='ann')
    rig.synod('scale shop/db 1', user='ann', timeout=300)
    db.writes(db.copies()[0])


def another_user(rig, db):
    primary = db.copies()[0]
    primary.shell(f'chmod 755 {FOLDER}/; chmod 644 {FOLDER}/log')
    path = primary.shell('echo /run/drbd-synod/*/mount/volumes/db/log').strip()
    done = primary.run('setpriv', '--reuid=nobody', '--regid=nogroup', '--clear-groups', 'cat', path)
    demand('Permission denied' in done.stderr, f'it reads {path}: {done.stderr}')


def trim(rig, db):
    primary, standby = db.copies()
    primary.shell('fstrim /run/drbd-synod/*/mount || true')
    db.writes(primary)
    for one in primary, standby:
        demand((mib := int(one.shell(f'du -m {DATA}').split()[0])) >= 120, f'{one} reserves only {mib} MiB')


def host_name(rig, db):
    primary, standby = db.copies()
    standby.shell('hostname renamed; drbdsetup disconnect $(cat /run/drbd-synod/*/connection) --force')
    eventually(lambda: demand('cs:Connected' not in primary.read('/proc/drbd'), 'it stays connected'), 10, 0.1)
    db.writes(primary)
    eventually(lambda: demand('ds:UpToDate/UpToDate' in (said := primary.read('/proc/drbd')), said), 60)
    db.copies()


CHECKS = (another_user, trim, host_name)


def test(rig, check):
    rig.up(control=1)
    db = Ledger(rig, '/shop/db')
    chosen = [one for one in CHECKS if one.__name__ in os.environ.get('CHECKS', one.__name__).split(',')]
    for one in creation, *chosen:
        check(one.__name__.replace('_', ' '), one, rig, db)


if __name__ == '__main__':
    sys.exit(sandbox.main(test, kernel='packaged'))
