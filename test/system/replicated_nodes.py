#!/usr/bin/env python3
"""The two nodes of a replicated volume change, and there is no spare. CHECKS=a,b in the environment picks some."""
import json
import os
import sys

from machines import sandbox
from machines.checks import demand, eventually
from machines.ledger import LABELS, Ledger

# In use as a raw device, so nothing keeps mkfs from it.
FOREIGN = """modprobe -a drbd loop; fallocate -l 16M /srv/data; fallocate -l 4M /srv/meta
data=$(losetup -f --show /srv/data) meta=$(losetup -f --show /srv/meta)
drbdmeta --force 17000 v08 $meta flex-external create-md
drbdsetup new-resource own; drbdsetup new-minor own 17000 0; drbdsetup attach 17000 $data $meta flexible
drbdsetup primary 17000 --force; yes | head -c 8M | dd of=/dev/drbd17000 bs=1M conv=fsync"""
FOREIGN_STATE = 'drbdsetup role 17000; head -c 8M /srv/data | cksum'
SLOW_CP = '#!/bin/sh\n/bin/cp "$@"; touch /run/copied; sleep 900'


def foreign_device(rig, db):
    """It has the minor number that the volume prefers, and stays there."""
    guests = rig.nodes[1:]
    for guest in guests:
        guest.shell(FOREIGN)
    before = [guest.shell(FOREIGN_STATE) for guest in guests]
    rig.apply(db.app(labels=LABELS, instances=0), user='ann')
    db.copies(within=100)
    after = [guest.shell(FOREIGN_STATE) for guest in guests]
    demand(after == before, f'{before} became {after}')


def creation(rig, db):
    rig.apply(db.app(labels=LABELS, instances=0), user='ann')
    rig.synod('scale shop/db 1', user='ann', timeout=300)
    db.writes(db.copies()[0])


def empty_files(rig, db):
    """They take no blocks."""
    primary, folder = db.copies()[0], '/var/lib/synod/agent/volumes/db/many'

    def inodes():
        return int(primary.shell(f'stat -f -c %c {folder}'))
    primary.shell(f'mkdir {folder}')
    before = inodes()
    primary.shell(f'cd {folder}; seq {before * 3 // 5} | xargs touch', timeout=300)
    eventually(lambda: demand(inodes() > before, 'it stays small'), 90)


def taken_port(rig, db):
    """DRBD listens only while it connects, so another team's app gets the port."""
    (primary, standby), [row] = db.copies(), rig.ask('volume ls')['replicated']
    rig.apply({'id': '/pay/web', 'cmd': f'exec httpd -f -p {row["port"]}', 'cpus': 0.05, 'mem': 32,
               'container': {'type': 'DOCKER', 'docker': {'image': 'busybox'}},
               'constraints': [['hostname', 'LIKE', f'{primary}|{primary.address}']]}, user='pia')
    eventually(lambda: primary.shell(f'ss -ltn | grep :{row["port"]}'))
    standby.lose_power()
    db.copies('Degraded')
    standby.power_on()
    db.copies(within=180)
    db.writes(primary)
    rig.synod('delete pay/web')


def taken_name(rig, db):
    """The only spare has another team's volume of that name."""
    (primary, standby), [spare] = db.copies(), rig.add_guests(1)
    other = Ledger(rig, '/pay/db')
    on_spare = [['hostname', 'LIKE', f'{spare}|{spare.address}']]
    rig.apply(other.app(cpus=0.05, mem=32, constraints=on_spare), user='pia')
    other.writes(spare)
    standby.lose_power()

    def has_current_copy():
        [row] = rig.ask('volume ls')['replicated']
        demand(row['standby'] in (str(spare), spare.address) and row['synced_percent'] == 100, str(row))
    eventually(has_current_copy, 200, 2)
    db.writes(primary)
    primary.lose_power()
    db.writes(spare)
    demand(rig.laptop.attempt('synod volume backup shop/db /tmp/shop.tar --live', 'ann').returncode, 'it was backed up')
    rig.synod('volume backup pay/db /tmp/pay.tar', user='pia', timeout=200)
    other.writes(spare)

    primary.power_on()
    [row] = rig.ask('volume ls pay/db')['volumes']
    rig.synod('delete pay/db', timeout=200)
    eventually(lambda: rig.synod(f'volume rm db --agent {row["agent"]} --yes', user='pia'))
    db.copies(within=180)
    db.writes()
    demand('alias' not in (found := spare.shell('ls -A /var/lib/synod/agent/volumes')), found)
    rig.synod(f'node remove {standby.address} --lose-data', timeout=200)


def node_state(rig, node):
    return next(row['state'] for row in rig.ask('nodes')['agents'] if row['hostname'] in (str(node), node.address))


def cordoned_standby(rig, db, flags='--keep', state='Healthy'):
    """Only the app whose data is there starts on it."""
    primary, standby = db.copies()
    rig.synod(f'drain {flags} {standby.address}', timeout=200)
    db.copies(state)
    rig.synod('volume replicate shop/db --timeout 30s', user='ann')
    rig.apply({'id': '/pay/web', 'cmd': 'sleep 9000', 'cpus': 0.05, 'mem': 32,
               'container': {'type': 'DOCKER', 'docker': {'image': 'busybox'}},
               'unreachableStrategy': {'replaceAfterSeconds': 5}}, user='pia')
    primary.lose_power()
    print(f'            no write for {db.writes(standby, 60):.1f} s')
    starts = db.starts
    standby.shell('systemctl restart synod-agent')
    eventually(lambda: demand((found := node_state(rig, standby)) == 'deactivated', f'its node is {found}'))
    eventually(lambda: demand('cordoned' in (said := rig.laptop.attempt('synod explain pay/web').stdout), said))
    primary.power_on()
    demand(db.copies(within=180)[0] is standby and db.starts == starts, 'the task was replaced')
    rig.synod(f'delete pay/web; synod drain {standby.address}', timeout=200)
    db.writes(primary)
    rig.synod(f'drain --off {standby.address}')


def drained_standby(rig, db):
    cordoned_standby(rig, db, '', 'Degraded')


def forced_drain(rig, db):
    """It stops even an app that has no other copy."""
    primary, standby = db.copies()
    standby.lose_power()
    db.copies('Degraded')
    rig.synod(f'drain --force {primary.address}', timeout=200)
    starts = db.starts
    standby.power_on()
    db.writes(standby, 180)
    demand(db.starts == starts + 1, 'it ran on the drained node')
    rig.synod(f'drain --off {primary.address}')


def cordoned_conversion(rig, _):
    other = Ledger(rig, '/pay/books')
    rig.apply(other.app(cpus=0.05, mem=32), user='pia')
    other.writes()
    guests = sorted(rig.nodes[1:], key=lambda one: one.address != other.acknowledged['0'][1])
    rig.synod(f'drain --keep {guests[0].address}')
    demand('cordoned' in (said := rig.synod('volume replicate pay/books', user='pia', code=1)), said)
    other.writes(guests[0])
    demand(other.starts == 1, 'it was stopped')
    rig.synod(f'drain --off {guests[0].address}')
    eventually(lambda: rig.laptop.attempt('synod volume replicate pay/books --timeout 1s', 'pia') and demand(
        rig.ask('volume ls pay/books')['replicated'], 'the conversion has not begun'))
    rig.synod(f'drain --keep {guests[0].address}; synod drain --keep {guests[1].address}')
    rig.synod('volume replicate pay/books', user='pia', timeout=300)
    other.writes(guests[0])
    rig.synod(f'drain --off {guests[0].address}; synod drain --off {guests[1].address}')
    rig.synod(f'delete pay/books; synod volume rm books --agent {guests[0].address} --yes', timeout=200)
    eventually(lambda: demand(len(rig.ask('volume ls')['replicated']) == 1, 'its record stays'), 120)


def pending_import(rig, db):
    """The app also mounts a local volume, which cannot be copied yet when its node fails."""
    primary, standby = db.copies()
    other = Ledger(rig, '/shop/extra')
    rig.apply(other.app(cpus=0.05, mem=32, constraints=[['hostname', 'LIKE', f'{primary}|{primary.address}']]),
              user='ann')
    other.writes(primary)
    rig.synod('delete shop/extra', timeout=200)
    primary.shell('sync; ln -s /bin/false /usr/local/bin/cp')
    both = db.app(labels=LABELS)
    both['container']['docker']['parameters'].append({'key': 'volume', 'value': 'extra:/extra'})
    rig.apply(both, user='ann')
    db.copies('Failed')
    db.writes(primary)
    primary.shell('rm /usr/local/bin/cp; sync')
    primary.lose_power()
    eventually(lambda: demand(db.copies('Degraded')[0] is standby, 'it has not failed over'))
    primary.power_on()
    db.writes(primary, 240)
    db.copies(within=180)
    rig.synod(f'volume promote shop/db {standby.address}', timeout=200)
    db.writes(standby)
    standby.shell('test -s /var/lib/synod/agent/volumes/extra/log')


def interrupted_import(rig, db):
    """The primary fails while it copies another app's local volume into the group."""
    primary, standby = db.copies()
    other = Ledger(rig, '/shop/late')
    rig.apply(other.app(cpus=0.05, mem=32, constraints=[['hostname', 'LIKE', f'{primary}|{primary.address}']]),
              user='ann')
    other.writes(primary)
    rig.synod('delete shop/late', timeout=200)
    primary.shell(f"echo '{SLOW_CP}' >/usr/local/bin/cp; chmod +x /usr/local/bin/cp; sync")
    both = other.app(cpus=0.05, mem=32, labels=LABELS)
    both['container']['docker']['parameters'].append({'key': 'volume', 'value': 'db:/db'})
    rig.laptop.write('/srv/late.json', json.dumps(both))
    rig.laptop.attempt('synod apply /srv/late.json --timeout 1s', 'ann')
    eventually(lambda: primary.shell('test -e /run/copied'), 120)
    rig.synod('delete shop/late', timeout=200)
    said = rig.synod(f'volume rm late --agent {primary.address} --yes', user='ann', code=1)
    demand('is being converted' in said, said)  # or the copy could replace another team's new volume
    rig.laptop.attempt('synod apply /srv/late.json --timeout 1s', 'ann')
    primary.shell('rm /usr/local/bin/cp; sync')
    primary.lose_power()
    print(f'            no write for {db.writes(standby, 60):.1f} s')
    primary.power_on()
    other.writes(primary, 300)
    db.copies(within=180)
    rig.synod(f'volume promote shop/db {standby.address}', timeout=200)
    other.writes(standby)
    rig.synod('delete shop/late', timeout=200)


def rejoined_node(rig, db):
    """The primary switches over as it is removed. It returns as a new agent, without a reboot."""
    removed, other = db.copies()
    rig.synod(f'node remove {removed.address}', timeout=200)
    db.writes(other)
    eventually(lambda: removed.shell('test -d /var/lib/synod/agent.left'))
    db.copies('Degraded')
    demand('only usable copy' in (said := rig.synod(f'node remove {other.address}', code=1)), said)
    eventually(lambda: rig.join(removed, 'worker'))
    db.copies(within=240)
    rig.synod(f'volume promote shop/db {removed.address}', timeout=200)
    db.writes(removed, 45)


def leaving_primary(rig, db):
    left, other = db.copies()
    left.shell('synod leave', timeout=200)
    db.writes(other)
    eventually(lambda: rig.join(left, 'worker'))
    db.copies(within=240)


def new_addresses(rig, db):
    for guest in (guests := db.copies()):
        guest.shell('sync')
        guest.lose_power()
        guest.address = rig.router.addresses[guest.number] = f'{guest.address}0'
    for guest in guests:
        guest.power_on()
        rig.join(guest, 'worker')
    db.writes()
    db.copies()


def removed_primary(rig, db):
    """It is removed before the other copy is promoted."""
    for row in rig.ask('volume ls')['volumes']:
        if row['state'] == 'set aside':  # the originals of earlier imports would keep a node from leaving, too
            rig.synod(f'volume rm {row["name"]} --agent {row["agent"]} --yes')
    primary, standby = db.copies()
    primary.lose_power()
    standby.lose_power()
    standby.power_on()
    db.copies('Unavailable')
    demand('only usable copy' in (said := rig.synod(f'node remove {standby.address}', code=1)), said)
    demand('only usable copy' in (said := standby.shell('synod leave', code=1)), said)
    rig.synod(f'node remove {primary.address} --lose-data', timeout=200)
    eventually(lambda: rig.synod(f'volume promote shop/db {standby.address} --lose-data', user='ann'))
    db.writes(standby)


CHECKS = (foreign_device, creation, empty_files, taken_port, cordoned_standby, drained_standby, forced_drain,
          cordoned_conversion, taken_name, rejoined_node, leaving_primary, pending_import, interrupted_import,
          new_addresses, removed_primary)


def test(rig, check):
    rig.up(control=1)
    rig.synod(f'drain --keep {rig[1].address}')
    rig.add_guests(2)
    db = Ledger(rig, '/shop/db')
    for one in CHECKS:
        if one is creation or one.__name__ in os.environ.get('CHECKS', one.__name__).split(','):
            check(one.__name__.replace('_', ' '), one, rig, db)


if __name__ == '__main__':
    sys.exit(sandbox.main(test, kernel='packaged'))
