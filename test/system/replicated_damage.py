#!/usr/bin/env python3
"""Damage to a replicated volume is found and reported, and never spread. CHECKS=a,b in the environment picks some."""
import os
import sys

from machines import sandbox
from machines.checks import demand
from machines.ledger import LABELS, Ledger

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


CHECKS = (another_user,)


def test(rig, check):
    rig.up(control=1)
    db = Ledger(rig, '/shop/db')
    chosen = [one for one in CHECKS if one.__name__ in os.environ.get('CHECKS', one.__name__).split(',')]
    for one in creation, *chosen:
        check(one.__name__.replace('_', ' '), one, rig, db)


if __name__ == '__main__':
    sys.exit(sandbox.main(test, kernel='packaged'))
