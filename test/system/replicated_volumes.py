#!/usr/bin/env python3
"""Replicated volumes of a team, on three workers with the real DRBD. CHECKS=a,b in the environment picks some."""
import json
import os
import re
import sys

from compose_rig import busybox_files, image_of
from machines import faults, prometheus, sandbox
from machines.capture import readable
from machines.checks import demand, eventually
from machines.ledger import LABELS, Ledger, copies
from volume_catalog import WAIT, has, holds, write

FAILOVER_SECONDS = 15


def shows(machine, pattern):
    def look():
        status = machine.read('/proc/drbd')
        demand(re.search(pattern, status), f'{machine} does not show {pattern}: {status}')
    eventually(look, 90)


def without_drbd(rig, db):
    rig.apply(db.app(labels=LABELS, instances=0), user='ann')
    eventually(lambda: demand('drbd-utils' in (said := rig.synod('get conditions', user='ann')), said))


def creation(rig, db):
    rig.synod(f'drain --keep {rig[1].address}')
    rig.add_guests(3)
    rig.synod('scale shop/db 1', user='ann', timeout=300)
    db.writes(db.copies()[0])
    demand(rig.ask('volume ls')['replicated'][0]['id'] not in rig.laptop.attempt('synod volume ls', 'pia').stdout,
           'another team sees it')
    rig.synod('volume replicate db --off', user='pia', code=1)


def encryption(rig, db):
    (primary, standby), path = db.copies(), '/var/lib/synod/agent/volumes/db/planted'
    with readable(rig, standby, 'planted-word') as seen:
        primary.shell(f'yes planted-word | head -n 2000 >{path}; sync {path}; rm {path}')
    demand(db.copies() == [primary, standby], 'the copies have changed')
    demand(not seen, 'a write is readable between the copies')


def power_cut(rig, db):
    primary, standby = db.copies()
    demand(' only ' not in (said := rig.synod(f'plan --lose {primary}')), said)
    primary.lose_power()
    seconds = db.writes(standby)
    print(f'            no write for {seconds:.1f} s')
    primary.power_on()
    db.copies()
    demand(seconds <= FAILOVER_SECONDS, 'the failover was too slow')


def partition(rig, db):
    """The client still reaches the former primary, which must acknowledge nothing more."""
    primary, standby = db.copies()
    faults.cut(rig, str(primary))
    print(f'            no write for {db.writes(standby):.1f} s')
    shows(primary, r'ro:Primary/Unknown ds:UpToDate/DUnknown C s')
    rig.router.repair()
    db.writes(db.copies()[0])


def second_team(rig, db):
    """Its volume has the same name."""
    standby, other = db.copies()[1], Ledger(rig, '/pay/db')
    app = other.app(cpus=0.05, mem=64, constraints=[['hostname', 'LIKE', f'{standby}|{standby.address}']])
    rig.laptop.write('/srv/other.json', json.dumps(app))
    rig.synod('apply --detach /srv/other.json', user='pia')
    eventually(lambda: demand('is taken' in (said := rig.laptop.attempt('synod explain pay/db').stdout), said))
    rig.synod(f'delete pay/db; synod volume promote shop/db {standby.address}', timeout=200)
    db.writes(standby)


def agent_restart(rig, db):
    primary, starts = db.copies()[0], db.starts
    primary.shell('systemctl stop synod-agent')
    db.writes(primary, 5)
    primary.shell('systemctl start synod-agent')
    eventually(lambda: demand('replicas' in primary.shell(
        'journalctl _PID=$(systemctl show -P MainPID synod-agent)'), 'the agent has no order'))
    demand(db.copies()[0] is primary and db.starts == starts, 'the task was replaced')


def drain(rig, db):
    primary, standby = db.copies()
    demand('is replicated' in (said := rig.synod(f'volume move shop/db {standby.address}', code=1)), said)
    rig.synod(f'drain {primary.address}', timeout=200)
    demand('ro:Primary/' not in (said := primary.read('/proc/drbd')), f'the drained node is the primary: {said}')
    db.writes(standby)
    rig.synod(f'drain --off {primary.address}')
    db.copies()
    rig.synod(f'volume promote shop/db {primary.address}', timeout=200)
    db.writes(primary)


def failed_disk(rig, db):
    primary, standby = db.copies()
    primary.shell('drbdsetup detach 17000 --force')
    db.writes(standby)
    db.copies()


def growth(rig, db):
    primary = db.copies()[0]
    folder = '/var/lib/synod/agent/volumes/db/'
    primary.shell(f'fallocate -l 70M {folder}large')
    eventually(lambda: demand(int(primary.shell(f'df -m --output=size {folder}').split()[1]) > 200, 'it stays small'))
    primary.shell(f'rm {folder}large')
    db.writes(primary)


def backup(rig, db):
    primary, kept = db.copies()[0], dict(db.acknowledged)
    rig.synod('volume backup shop/db db.tar; synod stop shop/db', user='ann', timeout=300)
    primary.shell('rm /var/lib/synod/agent/volumes/db/log')
    db.acknowledged = kept
    rig.synod('volume restore shop/db db.tar --yes; synod start shop/db', user='ann', timeout=300)
    db.writes(primary)
    primary.shell('test -L /var/lib/synod/agent/volumes/db')


def both_lose_power(rig, db):
    def fires(code):
        eventually(lambda: demand(code in monitor.alerts(), f'{code} does not fire'))
    monitor = prometheus.Prometheus(rig)
    primary, standby = db.copies()
    faults.power_cut(rig, f'{primary},{standby}')
    standby.power_on()
    shows(standby, 'cs:StandAlone ro:Secondary/Unknown ds:Consistent/')
    fires('ReplicaUnavailable')
    demand('--lose-data' in rig.synod(f'volume promote shop/db {standby.address}', code=1), 'it names no risk')
    primary.power_on()
    db.writes(db.copies()[0])


def lost_standby(rig, db):
    (primary, standby), starts = db.copies(), db.starts
    standby.lose_power()
    db.copies('Degraded')
    db.writes(primary, 20)
    spare = db.copies(within=300)[1]
    demand(spare is not standby and db.starts == starts, 'the task was replaced, or the copy was not')
    standby.power_on()
    eventually(lambda: standby.shell('test -z "$(ls /var/lib/synod/agent/replicas)"'), 120)
    rig.synod(f'volume promote shop/db {spare.address}', timeout=200)
    db.writes(spare)


def conversion(rig, db):
    primary = db.copies()[0]
    rig.apply(db.app(labels={}), user='ann')
    primary.shell('ln -s /bin/false /usr/local/bin/cp')
    try:
        said = rig.synod('volume replicate shop/db --off --timeout 60s', user='ann', code=1)
        demand('stays replicated' in said, said)
        db.writes(primary)
    finally:
        primary.shell('rm /usr/local/bin/cp')
    rig.synod('volume replicate shop/db --off', user='ann', timeout=300)
    db.writes(primary)
    eventually(lambda: demand(not rig.ask('volume ls')['replicated'], 'its copies stay'))
    rig.synod('volume replicate shop/db', user='ann', timeout=300)
    standby = db.copies()[1]
    rig.synod(f'volume promote shop/db {standby.address}', timeout=200)
    db.writes(standby)


def shutdown(rig, db):
    (primary, standby), path = db.copies(), '/var/lib/synod/agent/volumes/db/unflushed'
    primary.write(path, 'text')
    primary.power_off()
    db.writes(standby)
    primary.power_on()
    demand(standby.read(path) == 'text', 'a write that was not flushed is lost')


def removal(rig, db):
    primary = db.copies()[0]
    rig.synod(f'delete shop/db; synod volume rm db --agent {primary.address} --yes')
    eventually(lambda: demand(not rig.ask('volume ls')['replicated'], 'its record stays'))
    for guest in rig.nodes[1:]:
        demand(not (left := guest.shell('losetup; find /var/lib/synod/agent -path "*/replicas/*"')), left)


def compose_project(rig, _):
    """On the host's network, because this kernel has no NAT."""
    site = Ledger(rig, '/shop/site/store')
    app, service = site.app(), {'image': 'busybox', 'network_mode': 'host', 'stop_grace_period': '0s'}
    rig.laptop.write('/srv/site/uploads/log', ' first\n')
    rig.laptop.write('/srv/site/uploads/photos/old', '')
    site.acknowledged['first'] = 0, ''
    rig.laptop.write('/srv/site/compose.yaml', json.dumps({'services': {
        'store': {**service, 'command': ['sh', '-c', app['cmd']], 'environment': app['env'],
                  'volumes': ['./uploads:/data']},
        'web': {**service, 'command': ['sh', '-c', 'sleep 9000'], 'deploy': {'replicas': 3}}}}).replace('$', '$$'))
    compose = 'cd /srv/site; synod compose --group /shop/site'
    rig.laptop.shell(f'{compose} --spread up -d --replicate', 'ann', 400)
    primary, standby = site.copies()
    site.writes(primary)
    rig.laptop.shell(f'{compose} --spread up -d', 'ann', 200)
    demand(site.starts == 1, 'an unchanged project was restarted')
    rig.synod('volume ls shop/site', user='ann')
    upload = primary.shell('echo /var/lib/synod/agent/volumes/*uploads*/photos').strip() + '/unflushed'
    primary.shell(f'printf text >{upload}')
    primary.lose_power()
    print(f'            no write for {site.writes(standby):.1f} s')
    demand(standby.read(upload) == 'text', 'an upload that was not flushed is lost')
    log = rig[1].shell('journalctl -u synod-services -o cat')
    demand(re.search(r'site/web.* was lost', log), 'the stateless service was not replaced')
    primary.power_on()
    site.copies()
    rig.laptop.shell(f'{compose} down; {compose} --spread up -d', 'ann', 400)
    site.writes(standby)


def image_volume(rig, _):
    """It is named as not replicated, until a named volume takes over its data."""
    def up(volumes, flags='--replicate'):
        service = {'image': 'keeper', 'network_mode': 'host', 'command': ['sh', '-c', WAIT], 'stop_grace_period': '0s',
                   'volumes': [f'{name}:/{name}' for name in volumes]}
        file = {'services': {'web': service}, 'volumes': dict.fromkeys(volumes, {})}
        rig.laptop.write('/srv/blog/compose.yaml', json.dumps(file))
        return rig.laptop.shell(f'{compose} up -d {flags} 2>&1', 'ann', 400)

    def survives_a_switchover():
        standby = copies(rig, 'shop/blog')[1]
        rig.synod(f'volume promote shop/blog {standby.address}', timeout=200)
        demand(copies(rig, 'shop/blog')[0] is standby, 'it has not moved')
        holds(rig, 'shop/blog/web', 'plugin', '/html/f')
        rig.laptop.shell(f'{compose} down -v', 'ann', 300)
        eventually(lambda: demand('blog' not in str(rig.ask('volume ls')['replicated']), 'its copies stay'), 120)

    compose = 'cd /srv/blog; synod compose --group /shop/blog'
    rig.registry.push('library/keeper', 'latest', image_of(busybox_files('/run'), Volumes={'/html': {}}))
    has(up(['other']), 'web fails over without shop_blog_web.1.')
    has(rig.laptop.attempt('synod doctor').stdout, 'a VOLUME of its image, is not replicated')
    has(rig.laptop.attempt(f'synod plan --lose {copies(rig, "shop/blog")[0]}').stdout, 'without those volumes')
    write(rig, 'shop/blog/web', 'plugin', '/html/f')
    up(['other', 'html'])
    survives_a_switchover()

    # The first primary has to be where the data is, which is not the node that it would choose.
    others = [one.address for one in rig.nodes[1:-1]]
    rig.synod('; synod '.join(f'drain --keep {one}' for one in others))
    up([], '')
    write(rig, 'shop/blog/web', 'plugin', '/html/f')
    rig.synod('; synod '.join(f'drain --off {one}' for one in others))
    up(['html'])
    survives_a_switchover()


CHECKS = (encryption, power_cut, partition, second_team, agent_restart, drain, failed_disk, growth, backup,
          both_lose_power, lost_standby, conversion, shutdown, removal, image_volume, compose_project)


def test(rig, check):
    rig.up(control=1)
    db = Ledger(rig, '/shop/db')
    chosen = [one for one in CHECKS if one.__name__ in os.environ.get('CHECKS', one.__name__).split(',')]
    for one in without_drbd, creation, *chosen:
        check(one.__name__.replace('_', ' '), one, rig, db)


if __name__ == '__main__':
    prometheus.download()
    sys.exit(sandbox.main(test, kernel='packaged'))
