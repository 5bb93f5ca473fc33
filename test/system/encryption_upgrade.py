#!/usr/bin/env python3
"""A cluster of 0.8.0 moves into the tunnel and closes its namespaces, and back; no request fails. It needs --old."""
import shutil
import sys

from cluster import Failed
from encryption import APPS, PAGE, all_are_hidden, container, fetch, paths, start_program_of_root
from machines import clients, sandbox
from machines.checks import demand, eventually
from machines.manual.cluster_upgrade import tasks, versions
from machines.manual.upgrades import up_with_the_old_release

CALL = f'timeout 20 wget -qO- $to | grep -c {PAGE} | sed "s/^5000$/called/"'
CALLER = container('/shop/caller', 'h2', 'while sleep 0.2; do for to in store.shop.synod api.shop.synod:8000; do '
                                         f'{CALL}; done; done')
TO_API = f'to=api.shop.synod:8000; {CALL}'
GUEST = container('/pay/caller', 'h1', f'while sleep 0.5; do {TO_API}; done')
STRANGER = container('/ops/idle', 'h1', 'exec sleep 9999')
UPGRADE = 'cluster upgrade synod_new.deb'


def a_blocked_port_stops_it(rig):
    before = versions(rig)
    rig[3].shell('nft add rule inet filter mistakes udp dport 8488 drop')
    said = ' '.join(rig.synod(UPGRADE, code=1, timeout=400).split())
    rig[3].shell('nft flush chain inet filter mistakes')
    demand(f'blocked from here to {rig[3].address}.' in said and versions(rig) == before, said)


def upgrade(rig):
    said = rig.laptop.attempt(f'synod {UPGRADE}', timeout=900)
    if said.returncode != 0:  # it stops once, for its list of changed defaults
        demand('preflight.txt' in said.stdout + said.stderr, said.stdout + said.stderr)
        rig.synod(UPGRADE, timeout=900)
    for node in rig.nodes:
        eventually(lambda: node.shell('ip route show table 8488 | grep -c wgsynod | grep -x 2'))


def only_known_callers_are_kept(rig, port):
    eventually(lambda: demand('called' not in rig.laptop.attempt(f"synod exec ops/idle -- sh -c '{TO_API}'").stdout,
                              '/ops reaches /shop'), 20)
    demand(f'allow_from=/pay:8000,{rig.laptop.address}' in (limits := rig.synod('acl')), limits)
    fetch(rig.laptop, f'curl -sS -m 10 {rig[3].address}:{port}')


def roll_back(rig):
    rig.synod('cluster upgrade --rollback', timeout=900)
    for node in rig.nodes:
        eventually(lambda: node.shell("! { ip link; ip rule; ip route show table all; nft list tables; ps -e; } | "
                                      "grep -E 'wgsynod|8488|synod_tunnel|synod_policy|wireguard'"))
    for path in paths(rig).values():
        fetch(*path)


def through_an_ingress(rig):
    """As a load balancer does, it takes another one while the first restarts."""
    try:
        clients.fetch(rig[1], 'api.example.com', timeout=20)
    except Failed as error:
        demand('ConnectionRefusedError' in str(error), str(error))
        clients.fetch(rig[2], 'api.example.com', timeout=20)


def no_request_fails(rig, during):
    def calls():
        return [rig.synod(f'logs {team}/caller').splitlines() for team in ('shop', 'pay')]
    ran, before = tasks(rig), calls()
    outside = clients.Client(lambda _: through_an_ingress(rig), 0.2)
    try:
        during(rig)
    finally:
        outside.stop()
    made = [line for lines, earlier in zip(calls(), before) for line in lines[len(earlier):]]
    failed = outside.errors + [line for line in made if not line.endswith('called')]
    slowest = max(end - begin for begin, end, _ in outside.attempts)
    print(f'            container: {len(made)} calls; ingress: {len(outside.attempts)}, in {slowest:.1f} s at most')
    demand(made and not failed, f'these have failed: {failed}')
    eventually(lambda: demand(tasks(rig) == ran, f'the tasks were {ran}, and are {tasks(rig)}'), 20)


def test(rig, check):
    up_with_the_old_release(rig, control=3)  # without a standby, the scheduler of 0.8.0 begins with no agents
    shutil.copy(rig.software.package, f'{rig.laptop.root}/root/synod_new.deb')
    rig.apply(*APPS, user='ann')
    start_program_of_root(rig)
    for path in paths(rig).values():
        eventually(lambda: fetch(*path))
    rig.apply(CALLER, GUEST, STRANGER)
    port = next(one for one in rig.ask('ps')['apps'] if one['name'].endswith('shop/api'))['tasks'][0]['ports'][0]
    for node in rig.nodes:
        node.write('/var/lib/synod/allow_from.txt', f'/shop {rig.laptop.address}\n')
    eventually(lambda: clients.fetch(rig[1], 'api.example.com'))
    check('a blocked port stops the upgrade', a_blocked_port_stops_it, rig)
    check('no request fails during the upgrade', no_request_fails, rig, upgrade)
    check('afterwards nothing is readable', all_are_hidden, rig)
    check('only the known callers are kept', only_known_callers_are_kept, rig, port)
    check('no request fails during the rollback', no_request_fails, rig, roll_back)


if __name__ == '__main__':
    sys.exit(sandbox.main(test, upgrades=True))
