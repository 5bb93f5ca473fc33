#!/usr/bin/python3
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
    """They are converted, so that one node has every primary."""
    [first] = rig.add_guests(1)
    ledgers = [Ledger(rig, f'/shop/db{n}', pace=20) for n in range(COUNT)]
    small = {'cpus': 0.01, 'mem': 8, 'labels': {**LABELS, 'synod.storage.replicas': '1', 'synod.storage.size': '64'}}
    rig.laptop.write('/srv/many.json', json.dumps([ledger.app(**small) for ledger in ledgers]))
    rig.synod('apply --timeout 15m /srv/many.json', user='ann', timeout=900)
    rig.add_guests(STANDBYS)
    rig.synod('volume replicate shop --timeout 30m', user='ann', timeout=1800)
    return first, ledgers


def all_write(ledgers, since):
    waiting = [one.name for one in ledgers if not any(at > since for at, _ in list(one.acknowledged.values()))]
    demand(not waiting, f'{len(waiting)} apps do not write: {waiting}')


def fail_over(rig, node, ledgers):
    begin = time.monotonic()
    eventually(lambda: all_write(ledgers, begin), 600)
    rows = eventually(lambda: all_are_healthy(rig, len(ledgers)), 600, 5)
    demand({row['primary'] for row in rows} <= {str(node), node.address}, 'some have failed over already')
    node.lose_power()
    begin = time.monotonic()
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
