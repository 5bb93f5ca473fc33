#!/usr/bin/env python3
"""`up`, `cluster recover` and `cluster restore` keep the data that surviving nodes have."""
import json
import sys

from image_volumes import explains, push_images, store
from machines import faults, sandbox
from machines.checks import demand, eventually
from machines.ledger import Ledger
from machines.manual import apps
from volume_catalog import holds, write


def up_takes_over_no_node(rig):
    join = f'synod join {rig[1].address} --token {rig.tokens["worker"]} --dir /srv/node'
    rig[5].shell(f'{join}; synod down --dir /srv/node')
    said = rig[5].shell('synod up --detach --dir /srv/node', code=1)
    demand('synod join' in said, said)
    rig[5].shell(f'{join}; synod down --dir /srv/node')


def recovery_names_the_newest_survivor(rig):
    """With their peer ports closed, two survivors of three have no quorum, like two of five."""
    def names_h2():
        said = rig[3].shell('synod cluster recover --yes', code=2)
        demand(f'{rig[2].address} has newer data' in said, said)
    rig[3].shell(f'sed -i s/,{rig[2].address}:2181//g /etc/synod/joined.conf')  # as if h2 had joined later
    rig[3].shell('systemctl stop synod-coordinator')
    for value in 'first', 'last':
        eventually(lambda value=value: rig[2].shell(f'synod zk set -c /newest {value}'))
    faults.power_cut(rig, 'h1')
    faults.close(rig, 'h2,h3', '2888,3888')
    eventually(names_h2)
    rig[3].shell('systemctl start synod-coordinator')
    eventually(lambda: demand('is not ahead' in rig[2].shell('synod cluster recover', code=2), 'h3 is silent'))
    names_h2()
    rig[2].shell('synod cluster recover --yes')
    eventually(lambda: rig[2].shell('synod zk get /newest | grep last'))


def a_worker_keeps_its_volume_through_a_restore(rig):
    rig.discard(rig[1], rig[2], rig[3])
    said = rig[5].shell('synod cluster restore saved --auth file:///root/super --yes; synod acl confirm')
    demand('workers that survived' in said, said)
    rig.log_in(through=5)
    rig.note_tokens(said)
    rig.laptop.write('/srv/later.json', json.dumps(store('/shop/later')))
    rig.synod('apply --detach /srv/later.json')
    explains(rig, 'shop/later', '--all-returned')
    rig.join(rig[4], 'worker', through=5)
    rig.synod('node set --all-returned')
    eventually(lambda: rig.synod('exec shop/db -- ls data/orders'), 120)
    holds(rig, 'shop/later', 'one')


def has_one_writer(ledger):
    eventually(lambda: demand(ledger.starts > 2, 'the unknown task was not replaced'))
    for _ in range(5):
        ledger.writes()


def test(rig, check):
    push_images(rig)
    rig.up(control=3, workers=1)
    rig.boot(5)
    rig.apply({**apps.DATABASE, 'constraints': [['hostname', 'IS', 'h4']]})
    rig.synod('exec shop/db -- touch data/orders')
    ledger = Ledger(rig, '/shop/ledger')
    rig.apply(ledger.app(constraints=[['hostname', 'IS', 'h4']]))
    rig[1].shell('synod cluster backup saved')
    rig.synod('restart shop/ledger')
    rig.apply(store('/shop/later', constraints=[['hostname', 'IS', 'h4']]))
    write(rig, 'shop/later', 'one')
    rig[1].copy('/root/saved', rig[5])
    rig[1].copy('/etc/synod/joined.super', rig[5], '/root/super')
    for part in up_takes_over_no_node, recovery_names_the_newest_survivor, a_worker_keeps_its_volume_through_a_restore:
        check(part.__name__.replace('_', ' '), part, rig)
    check('a task that is newer than the backup gets no second writer', has_one_writer, ledger)


sys.exit(sandbox.main(test))
