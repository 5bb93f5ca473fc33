#!/usr/bin/env python3
"""A restored cluster finds a volume that was replicated, and switched over, after its backup."""
import json
import re
import sys

from machines import sandbox
from machines.checks import demand, eventually
from machines.ledger import LABELS, Ledger
from machines.rig import at_once


def waits(rig, app):
    eventually(lambda: demand('--all-returned' in (said := rig.laptop.attempt(f'synod explain {app.name}').stdout),
                              said))
    demand(not app.starts, 'it has started')


def later_app_waits(rig, later):
    rig.laptop.write('/srv/later.json', json.dumps(later.app(cpus=0.05, mem=64)))
    rig.synod('apply --detach /srv/later.json')
    waits(rig, later)


def a_user_returns_to_the_copies(rig, lost, interim):
    """The app has run on an empty volume, because nothing showed that it had one."""
    def advice():
        said = ' '.join(rig.synod('status').split())
        found = re.search(r'notes on \S+ .*?`synod (volume promote [^`]*)`', said)
        demand(found and 'Healthy' not in said and 'once' not in found[0], said)
        return found[1]
    command = eventually(advice)
    interim.writes(rig[4])
    rig.synod(command, timeout=200)
    primary = lost.copies()[0]
    eventually(lambda: demand(list(interim.acknowledged.values())[-1][1] == primary.address, 'it has not moved'), 90)
    log = '/var/lib/synod/agent/volumes/notes/log'
    eventually(lambda: rig[4].shell(f'test -s {log} && cp {log} seen && sleep 2 && cmp {log} seen'), 20)
    rig.apply(lost.app(cpus=0.05, mem=64))
    lost.writes(primary)
    demand('set aside' in (said := rig.synod('volume ls').replace('_', ' ')), said)


def new_app_needs_consent(rig):
    """It could be one whose data is on a node that has not joined again."""
    new = Ledger(rig, '/shop/new')
    rig.laptop.write('/srv/new.json', json.dumps(new.app(cpus=0.05, mem=64, labels=LABELS)))
    rig.synod('apply --detach /srv/new.json')
    eventually(lambda: demand('--lose-data' in (said := rig.synod('get conditions')), said))
    demand(not new.starts, 'it has started')
    rig.synod('volume replicate shop/new --lose-data', timeout=300)
    new.writes()


def unlabelled_app_waits_for_the_administrator(rig, later):
    """It could be one that was converted after the backup."""
    rig.log_in('ann', re.search(r'synod_\S+', rig.synod('token new ann'))[0], through=4)
    waits(rig, later)
    rig.laptop.shell('! synod node set --all-returned', 'ann')
    rig.synod('node set --all-returned')
    later.writes()
    rig.wait_until_healthy()


def test(rig, check):
    rig.up(control=1)
    rig.synod(f'drain --keep {rig[1].address}')
    guests, db = rig.add_guests(2), Ledger(rig, '/shop/db')
    rig.apply(db.app(labels={'synod.storage.size': '128'}), user='ann')
    db.writes()
    rig[1].shell('synod cluster backup saved; systemctl restart synod-coordinator')  # which begins a zxid epoch
    rig.wait_until_healthy()
    rig.synod('volume replicate shop/db', user='ann', timeout=300)
    standby = db.copies()[1]
    rig.synod(f'volume promote shop/db {standby.address}', timeout=200)
    db.writes(standby)
    lost, interim = Ledger(rig, '/shop/notes'), Ledger(rig, '/shop/notes')
    rig.apply(lost.app(cpus=0.05, mem=64, labels=LABELS), user='ann')
    lost.writes()

    new = rig.boot(4)
    rig[1].copy('/root/saved', new)
    rig[1].copy('/etc/synod/joined.super', new, '/root/super')
    rig.discard(rig[1])
    said = new.shell('synod cluster restore saved --auth file:///root/super --yes; synod acl confirm')
    rig.log_in(through=4)
    rig.note_tokens(said)
    later = Ledger(rig, '/shop/later')
    check('an app that is newer than the backup waits', later_app_waits, rig, later)
    rig.apply(interim.app(cpus=0.05, mem=64, labels={'synod.storage.replicas': '1'}))
    interim.writes(new)
    at_once(lambda guest: rig.join(guest, 'worker', through=4), guests)
    check('it is replicated again', db.copies)
    rig.synod('restart shop/db', timeout=200)
    check('its app has every record', db.writes, standby)
    check('a user chooses between two volumes', a_user_returns_to_the_copies, rig, lost, interim)
    check('an empty volume needs consent', new_app_needs_consent, rig)
    check('so does an unknown local one', unlabelled_app_waits_for_the_administrator, rig, later)


if __name__ == '__main__':
    sys.exit(sandbox.main(test, kernel='packaged'))
