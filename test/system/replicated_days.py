#!/usr/bin/env python3
"""Random faults and commands around two teams' replicated volumes, on the real DRBD.

DAYS=FIRST-LAST in the environment picks the seeds. The days follow each other on one cluster.
An upgrade precedes day 1.
"""
import concurrent.futures
import os
import random
import sys
import time

from machines import faults, sandbox
from machines.checks import demand, eventually
from machines.ledger import LABELS, Ledger
from machines.manual.cluster_upgrade import release
from machines.rig import at_once

FAULTS = ['power-cut {primary}', 'power-cut {primary},{leader}', 'power-cut {standby}', 'power-cut {primary},{standby}',
          'cut {primary}', 'cut {standby}', 'cut {leader}', 'cut {primary} {standby}', 'cut {primary} h1,h2,h3',
          'cut-one-way {primary} all', 'cut-one-way all {standby}', 'stall {primary}', 'stall {standby}',
          'crash {primary} agent', 'crash {leader} services', 'detach {primary}', 'detach {standby}', 'repair']
COMMANDS = ['restart {app}', 'volume promote {app} {standby.address}', 'drain {primary.address}',
            'volume backup {app} $(mktemp -u)']


def repair(rig):
    rig.router.repair()
    at_once(lambda node: (node.resume(), node.power_on()), rig.nodes)


def inject(rig, verb, *words):
    if verb == 'repair':
        return repair(rig)
    if verb in ('crash', 'detach'):
        [node] = faults.named(rig, words[0])
        if not node.is_on() or node.stalled:
            return None
        if verb == 'detach':
            return node.attempt('for n in 17000 17001; do drbdsetup detach $n --force & done; wait', timeout=10)
    if verb == 'power-cut':
        return at_once(lambda one: one.lose_power(), [one for one in faults.named(rig, words[0]) if one.is_on()])
    return faults.FAULTS[verb](rig, *words)


def leader(rig):
    hosts = [one['address'].partition(':')[0] for one in rig.ask('status')['schedulers'] if one['leader']]
    demand(hosts, 'no app scheduler leads')
    return next(node for node in rig.nodes if node.address in hosts)


def day(rig, ledgers, seed):
    dice = random.Random(seed)
    aim = dice.choice(ledgers)
    primary, standby = aim.copies()
    roles = {'primary': primary, 'standby': standby, 'leader': eventually(lambda: leader(rig)), 'app': aim.name}
    steps = dice.sample(FAULTS, dice.randint(1, 3)) + dice.sample(COMMANDS, dice.randint(0, 1))
    if sum(step.startswith('detach') for step in steps) == 2:  # two copies do not survive that
        steps.remove('detach {standby}')
    dice.shuffle(steps)
    with concurrent.futures.ThreadPoolExecutor() as people:
        try:
            for step in steps:
                print(f'            {time.strftime("%T")} {(text := step.format(**roles))}')
                if step in COMMANDS:
                    people.submit(rig.laptop.attempt, f'exec synod {text}', timeout=30)
                else:
                    inject(rig, *text.split())
                time.sleep(dice.choice([0.5, 3, 6, 12]))  # before, during and after a failover
        finally:
            repair(rig)
    if COMMANDS[2] in steps:
        eventually(lambda: rig.synod(f'drain --off {primary.address}'))
    for ledger in ledgers:
        ledger.copies(within=240)
        ledger.writes()
    rig.wait_until_healthy()


def upgrade(rig, ledgers):
    for ledger in ledgers:
        ledger.writes()
    starts = [ledger.starts for ledger in ledgers]
    rig.synod(f'cluster upgrade {release(rig.laptop, 91)}', timeout=1200)
    for ledger in ledgers:
        ledger.writes(ledger.copies()[0])
    demand(starts == [ledger.starts for ledger in ledgers], 'an app was restarted')


def recovery(rig, ledgers):
    """From a coordinator that has missed a switchover."""
    ledger = ledgers[0]
    standby = ledger.copies()[1]
    rig[3].lose_power()
    eventually(lambda: rig.synod(f'volume promote {ledger.name} {standby.address}'))
    ledger.writes(standby)
    rig.discard(rig[1], rig[2])
    rig[3].power_on()
    eventually(lambda: rig[3].shell('synod cluster recover --yes', timeout=300))
    eventually(lambda: demand(ledger.copies()[0] is standby, 'the old record counts'))
    eventually(lambda: rig.synod(f'restart {ledger.name}'), 200)
    ledger.writes(standby)


def set_up(rig):
    ledgers = [Ledger(rig, '/shop/orders'), Ledger(rig, '/pay/bills')]
    rig[5].use_volume_group()
    rig.apply(ledgers[0].app(labels=LABELS), user='ann')
    rig.apply(ledgers[1].persistent_app(), user='pia')
    return ledgers


def test(rig, check):
    rig.up(control=3)
    rig.add_guests(3)
    ledgers = set_up(rig)
    first, _, last = os.environ.get('DAYS', '1-30').partition('-')
    if first == '1':
        check('an upgrade restarts no app', upgrade, rig, ledgers)
    for seed in range(int(first), int(last or first) + 1):
        check(f'day {seed}', day, rig, ledgers, seed)
        demand(not check.wrong, 'the later days need a healthy cluster')
    check('cluster recover loses no record', recovery, rig, ledgers)


if __name__ == '__main__':
    sys.exit(sandbox.main(test, kernel='packaged'))
