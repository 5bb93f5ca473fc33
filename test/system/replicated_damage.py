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


def row(rig):
    return rig.ask('volume ls shop/db')['replicated'][0]


def block_on(machine, number):
    return machine.shell(f'dd if={DATA} iflag=direct bs=4096 skip={number} count=1 status=none | head -c 7')


def damage(rig, machine, number):
    eventually(lambda: demand(not row(rig)['comparing'], 'the last comparison does not end'), 240, 2)
    machine.shell(f'yes garbage | head -c 4096 | dd of={DATA} bs=4096 seek={number} conv=notrunc,fsync status=none')


def compare(rig, primary):
    """The KiB that differ."""
    eventually(lambda: demand(not row(rig)['comparing'], 'the last comparison does not end'), 240, 2)
    before = row(rig)['compared_at_ms']
    primary.shell('touch -d "40 days ago" /run/drbd-synod/*/mount/verified')
    eventually(lambda: demand(row(rig)['compared_at_ms'] != before, 'no comparison ends'), 240, 2)
    return row(rig)['differing_kib']


def damaged_primary(rig, db):
    """The second block is the volume's last, which the comparison must reach."""
    primary, standby = db.copies()
    primary.shell(f'echo invoice 17 >{FOLDER}/invoice; sync')
    block = int(primary.shell(f'grep -abom1 "invoice 17" {DATA}').split(':')[0]) // 4096
    for number in block, row(rig)['size_mib'] * 256 - 1:
        damage(rig, primary, number)
    demand((kib := compare(rig, primary)) == 8, f'{kib} KiB differ')
    demand('8 KiB differ' in (said := rig.synod('volume ls')), said)
    eventually(lambda: demand('ReplicaDamaged' in (said := rig.laptop.attempt('synod get conditions').stdout), said))
    demand(rig.ask('status')['health']['state'] != 'Healthy', 'the cluster is Healthy')
    for command in f'promote shop/db {standby.address}', 'repair shop/db':
        demand('the copy that is right' in (said := rig.synod(f'volume {command}', code=1)), said)
    db.writes(primary)
    demand((block_on(primary, block), block_on(standby, block)) == ('garbage', 'invoice'), 'a block is overwritten')
    rig.synod(f'volume repair shop/db {standby.address}', user='ann', timeout=300)
    db.writes(standby)
    demand(block_on(primary, block) == 'invoice' and standby.read(f'{FOLDER}/invoice') == 'invoice 17\n', 'it is lost')
    demand(compare(rig, db.copies()[0]) == 0, 'they still differ')


def lost_connection(rig, db):
    """A new connection would overwrite the standby's version."""
    (primary, standby), starts = db.copies(), db.starts
    block = row(rig)['size_mib'] * 256 - 1
    damage(rig, standby, block)
    demand(compare(rig, primary) == 4, 'the damage is not found')
    standby.shell('drbdsetup disconnect $(cat /run/drbd-synod/*/connection) --force')
    eventually(lambda: demand('gets no writes' in row(rig)['message'], str(row(rig))))
    eventually(lambda: demand('ds:Outdated' in (said := standby.read('/proc/drbd')), said))
    for _ in range(10):
        db.writes(primary)
        demand('--lose-data' in (said := rig.synod(f'volume repair shop/db {standby.address}', code=1)), said)
    demand(block_on(standby, block) == 'garbage', 'the block is overwritten')
    rig.synod(f'volume repair shop/db {primary.address}', timeout=300)
    demand(block_on(standby, block) != 'garbage' and db.starts == starts, 'the damage stays, or the app was restarted')
    db.writes(db.copies()[0])


def stale_copy(rig, db):
    """The good copy has missed writes."""
    primary, standby = db.copies()
    block = row(rig)['size_mib'] * 256 - 1
    damage(rig, primary, block)
    demand(compare(rig, primary) == 4, 'the damage is not found')
    kept = dict(db.acknowledged)
    standby.shell('drbdsetup disconnect $(cat /run/drbd-synod/*/connection) --force')
    eventually(lambda: demand('ds:Outdated' in (said := standby.read('/proc/drbd')), said))
    db.writes(primary)
    rig.synod('stop shop/db', timeout=200)
    db.acknowledged = kept
    rig.synod(f'volume repair shop/db {standby.address} --lose-data; synod start shop/db', timeout=300)
    db.writes(standby)
    demand(compare(rig, db.copies()[0]) == 0 and block_on(primary, block) != 'garbage', 'the damage stays')


def raise_error(rig, db):
    primary = db.copies()[0]
    primary.shell('echo test | tee /sys/fs/ext4/drbd*/trigger_fs_error')
    db.copies('Damaged')
    return primary


def file_system_error(rig, db):
    primary = raise_error(rig, db)
    eventually(lambda: demand('volume repair' in (said := rig.laptop.attempt('synod status').stdout), said))
    rig.synod('volume repair shop/db', user='ann', timeout=300)
    db.writes(primary, 180)
    db.copies()


def check_before_mount(rig, db):
    standby = db.copies()[1]
    raise_error(rig, db)
    rig.synod(f'volume promote shop/db {standby.address}', timeout=200)
    db.writes(standby, 180)
    demand((count := standby.shell('cat /sys/fs/ext4/drbd*/errors_count')) == '0\n', f'it has {count} errors')
    db.copies()


def break_directory(rig, db, machines):
    """Returns once ext4 has noticed it."""
    primary = db.copies()[0]
    primary.shell(f'mkdir -p {FOLDER}/old; echo kept >{FOLDER}/old/file; sync; '
                  'fsfreeze -f /run/drbd-synod/*/mount; fsfreeze -u /run/drbd-synod/*/mount')  # empties the journal
    block = int(primary.shell(f'debugfs -R "blocks /volumes/db/old" {DATA} 2>/dev/null').split()[0])
    for one in machines:
        damage(rig, one, block)
    eventually(lambda: primary.shell(f'echo 3 >/proc/sys/vm/drop_caches; ! cat {FOLDER}/old/file'))
    db.copies('Damaged')


def damaged_directory(rig, db):
    """The standby has it right, so e2fsck must not run."""
    primary, standby = db.copies()
    break_directory(rig, db, [primary])
    demand('the copy that is right' in (said := rig.synod('volume repair shop/db', code=1, timeout=300)), said)
    rig.synod(f'volume repair shop/db {standby.address}', timeout=300)
    db.writes(standby, 180)
    demand(standby.read(f'{FOLDER}/old/file') == 'kept\n', 'the file is lost')
    db.copies()


def restore(rig, db):
    """Both copies have the damage."""
    (primary, standby), kept = db.copies(), dict(db.acknowledged)
    primary.shell(f'mkdir -p {FOLDER}/old; echo kept >{FOLDER}/old/file')
    rig.synod('volume backup shop/db db.tar; synod stop shop/db', user='ann', timeout=300)
    break_directory(rig, db, [primary, standby])
    db.acknowledged = kept
    rig.synod('volume restore shop/db db.tar --yes; synod start shop/db', user='ann', timeout=400)
    db.writes(primary, 180)
    demand(primary.read(f'{FOLDER}/old/file') == 'kept\n', 'the file is not restored')
    db.copies()


def replaced_copy(rig, db):
    """The primary is lost while a spare replaces the standby, which then has the only whole copy."""
    (primary, standby), kept = db.copies(), dict(db.acknowledged)
    standby.lose_power()
    [spare] = rig.add_guests(1)
    spare.shell('printf \'#!/bin/sh\\n[ $1 = connect ] || exec /usr/sbin/drbdsetup "$@"\' >/usr/local/bin/drbdsetup; '
                'chmod +x /usr/local/bin/drbdsetup')
    eventually(lambda: demand(row(rig)['standby'] in (str(spare), spare.address), str(row(rig))), 300, 2)
    primary.lose_power()
    spare.shell('rm /usr/local/bin/drbdsetup')
    standby.power_on()
    eventually(lambda: demand('older copy that is whole' in row(rig)['message'], str(row(rig))), 180, 2)
    db.acknowledged = kept
    demand('--lose-data' in (said := rig.synod(f'volume promote shop/db {standby.address}', code=1)), said)
    rig.synod(f'volume promote shop/db {standby.address} --lose-data', user='ann', timeout=200)
    db.writes(standby)
    demand(db.copies(within=300) == [standby, spare], 'the spare has no copy')
    primary.power_on()
    eventually(lambda: primary.shell('test -z "$(ls /var/lib/synod/agent/replicas)"'), 180)


CHECKS = (another_user, trim, host_name, damaged_primary, lost_connection, stale_copy, file_system_error,
          check_before_mount, damaged_directory, restore, replaced_copy)


def test(rig, check):
    rig.up(control=1)
    db = Ledger(rig, '/shop/db')
    chosen = [one for one in CHECKS if one.__name__ in os.environ.get('CHECKS', one.__name__).split(',')]
    for one in creation, *chosen:
        check(one.__name__.replace('_', ' '), one, rig, db)


if __name__ == '__main__':
    sys.exit(sandbox.main(test, kernel='packaged'))
