#!/usr/bin/env python3
"""Fifty apps, each with a replicated volume of its own, lose their node at once."""
import json
import sys
import time

from machines import sandbox
from machines.checks import demand, eventually
from machines.ledger import LABELS, Ledger

COUNT, STANDBYS, FAILOVER_SECONDS = 50, 2, 60


def all_are_healthy(rig, count):
    rows = rig.ask('volume ls', 60)['replicated']
    demand([row['state'] for row in rows] == ['Healthy'] * count, str([row['state'] for row in rows]))
    return rows


def set_up(rig):
    """The other nodes have no CPU left meanwhile, so that one node gets every primary."""
    first, *_ = rig.add_guests(1 + STANDBYS)
    rig.apply({'id': '/filler', 'cmd': 'exec sleep 9000', 'cpus': 1, 'mem': 8, 'instances': STANDBYS,
               'constraints': [['hostname', 'UNLIKE', f'{first}|{first.address}']]})
    begin = time.monotonic()
    ledgers = [Ledger(rig, f'/shop/db{n}', pace=10) for n in range(COUNT)]
    small = {'cpus': 0.01, 'mem': 8, 'labels': {**LABELS, 'synod.storage.size': '64'}}
    for ledger in ledgers:  # one apply would wait for each app before it begins the next
        rig.laptop.write('/srv/one.json', json.dumps(ledger.app(**small)))
        rig.synod('apply --detach /srv/one.json', user='ann')
    eventually(lambda: all_write(ledgers, begin), 1800)
    print(f'            they were created and started in {time.monotonic() - begin:.0f} s')
    rig.synod('delete filler')
    return first, ledgers


def all_write(ledgers, since):
    waiting = [one.name for one in ledgers if not any(at > since for at, _ in list(one.acknowledged.values()))]
    demand(not waiting, f'{len(waiting)} apps do not write: {waiting}')


def all_are_mounted(rig, lost):
    rows = rig.ask('volume ls', 60)['replicated']
    waiting = [row['id'] for row in rows if not row['mounted'] or row['primary'] in (str(lost), lost.address)]
    demand(not waiting, f'{len(waiting)} volumes are not mounted on their standby')


def fail_over(rig, node, ledgers):
    rows = eventually(lambda: all_are_healthy(rig, len(ledgers)), 600, 5)
    demand({row['primary'] for row in rows} <= {str(node), node.address}, 'some have failed over already')
    node.lose_power()
    begin = time.monotonic()
    eventually(lambda: all_are_mounted(rig, node), 600, 2)
    print(f'            the last volume was mounted after {time.monotonic() - begin:.0f} s')
    eventually(lambda: all_write(ledgers, begin), 600)
    seconds = time.monotonic() - begin
    print(f'            the last app wrote again after {seconds:.0f} s')
    demand(not (wrong := [line for one in ledgers for line in one.wrong]), '; '.join(wrong))
    demand(seconds <= FAILOVER_SECONDS, 'the failover was too slow')


def test(rig, check):
    rig.up(control=1)
    rig.synod(f'drain --keep {rig[1].address}')
    check(f'{COUNT} volumes fail over', fail_over, rig, *set_up(rig))


if __name__ == '__main__':
    sys.exit(sandbox.main(test, kernel='packaged'))
