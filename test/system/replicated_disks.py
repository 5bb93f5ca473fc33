#!/usr/bin/env python3
"""A team's persistent volume with two replicas, in LVM: it grows, its disk hangs, and its copies are compared."""
import json
import sys

from machines import sandbox
from machines.checks import demand, eventually
from machines.ledger import Ledger

FOLDER = '/var/lib/synod/agent/volumes/shop_db__data/'
FILLER = '/var/lib/synod/filler'


def are_equal(rig, db):
    """Also where a logical volume had old data, which is no damage."""
    def look():
        read = 'dd if=$(echo /var/lib/synod/agent/replicas/*/data) iflag=direct bs=1M skip=122 count=12 | cksum'
        demand(len({one.shell(read) for one in db.copies(within=0)}) == 1, 'the copies differ')
        demand(not rig.ask('volume ls')['replicated'][0]['comparing'], 'the comparison does not end')
    eventually(look, 240, 2)


def creation(rig, db):
    *pair, spare = rig.add_guests(3)
    for guest in pair:
        guest.use_volume_group()
    pair[0].shell('yes old | dd of=$(losetup -nO NAME -j /srv/disk) bs=1M seek=120 count=20 iflag=fullblock conv=fsync')
    rig.synod(f'drain {spare.address}')
    rig.apply(db.persistent_app(user='1000'), user='ann')
    rig.synod(f'drain --off {spare.address}')
    are_equal(rig, db)
    db.writes(db.copies()[0])


def harmful_changes(rig, db):
    text = json.dumps(db.persistent_app())
    for changed in text.replace('"data', '"other'), text.replace('"replicas": 2', '"replicas": 1'):
        rig.laptop.write('/srv/changed.json', changed)
        demand('without its data' in (said := rig.synod('apply /srv/changed.json', user='ann', code=2)), said)
    rig.laptop.shell('! synod scale shop/db 2', 'ann')


def growth(rig, db):
    """To a size that LVM rounds up."""
    primary = db.copies()[0]
    rig.apply(db.persistent_app(size=250, user='1000'), user='ann')
    eventually(lambda: demand(int(primary.shell(f'df -m --output=size {FOLDER}').split()[1]) > 200, 'it stays small'))
    are_equal(rig, db)
    db.writes(primary)


def hung_disk(rig, db):
    """The spare, which uses files, gets the new copy."""
    primary, standby = db.copies()
    primary.shell('dmsetup suspend --nolockfs /dev/data/synod-*')
    print(f'            no write for {db.writes(standby, 120):.1f} s')
    demand(db.copies(within=300)[1] is rig.nodes[-1], 'the copy was not rebuilt')
    primary.shell('dmsetup resume /dev/data/synod-*')
    eventually(lambda: demand('synod-' not in primary.shell('lvs'), 'its logical volume stays'), 120)
    db.writes(standby)


def comparison(rig, db):
    primary, standby = db.copies()
    block = 'bs=1M count=1 status=none'
    read = f'dd if=$(echo /var/lib/synod/agent/replicas/*/data) iflag=direct skip=240 {block} | cksum'
    standby.shell(f'dd if=/dev/urandom of=$(echo /var/lib/synod/agent/replicas/*/data) seek=240 {block} '
                  'conv=notrunc,fsync')
    demand(standby.shell(read) != primary.shell(read), 'nothing was damaged')
    primary.shell('touch -d "40 days ago" /run/drbd-synod/*/mount/verified')
    db.copies('Damaged', 240)
    rig.synod(f'volume repair shop/db {primary.address}', user='ann', timeout=300)
    demand(standby.shell(read) == primary.shell(read), 'the damage stays')
    db.writes(db.copies()[0])


def full_standby(rig, db):
    """It takes over, but can start no task, so the app moves on to the spare."""
    primary, standby = db.copies()
    [spare] = [one for one in rig.nodes[1:] if one not in (primary, standby)]
    standby.shell(f'! fallocate -l 100G {FILLER}; ! cat /dev/zero >>{FILLER}; sync')
    db.copies('Degraded')
    primary.lose_power()
    print(f'            no write for {db.writes(spare, 300):.1f} s')
    standby.shell(f'rm {FILLER}')
    primary.power_on()
    db.copies(within=180)


def forced_promotion(rig, db):
    primary, standby = db.copies()
    primary.lose_power()
    standby.lose_power()
    standby.power_on()
    db.copies('Unavailable')
    eventually(lambda: rig.synod(f'volume promote shop/db {standby.address} --lose-data', user='ann'))
    db.writes(standby)
    primary.power_on()
    db.writes(db.copies()[0])


CHECKS = creation, harmful_changes, growth, hung_disk, comparison, full_standby, forced_promotion


def test(rig, check):
    rig.up(control=1)
    db = Ledger(rig, '/shop/db')
    for one in CHECKS:
        check(one.__name__.replace('_', ' '), one, rig, db)


if __name__ == '__main__':
    sys.exit(sandbox.main(test, kernel='packaged'))
