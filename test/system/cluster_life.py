#!/usr/bin/env python3
"""A plaintext cluster of the previous release (--old DEB) is refused by the package and keeps running. Then it is
secured, upgraded and recovered from a lost quorum, by the manual's commands and under writes."""
import dataclasses
import json
import re
import shutil
import sys
import time

from machines import faults, sandbox
from machines.checks import demand, eventually
from machines.clients import Client, ZooKeeper
from machines.manual import apps
from machines.manual.cluster_upgrade import tasks, the_leader_loses_power, versions
from machines.manual.page import Page
from machines.manual.upgrades import install
from machines.rig import at_once
from machines.router import LAPTOP


def boot_old(rig, numbers):
    software = rig.software
    rig.software = dataclasses.replace(software, package=software.old_package)
    try:
        machines = at_once(rig.boot, numbers)
    finally:
        rig.software = software
    for machine in machines:
        shutil.copy(software.package, f'{machine.root}/root/synod_new.deb')
    return machines


def plain_cluster(rig):
    first, *others, worker, _ = boot_old(rig, [1, 2, 3, 4, LAPTOP])
    auth = re.search(r'digest:super:\S+', first.shell(f'synod join --first {first.address}'))[0]
    at_once(lambda node: node.shell(f'synod join {first.address} --coordinator --auth {auth}'), others)
    worker.shell(f'synod join {first.address}')
    at_once(lambda node: node.shell('systemctl enable --now synod-ingress; sync -f /'), rig.nodes)
    first.write('/srv/apps.json', json.dumps([{'cpus': 0.05, 'mem': 64, **app} for app in (apps.WEB, apps.DATABASE)]))
    first.shell('synod apply /srv/apps.json')


def is_refused(node, advice):
    def state():
        return node.shell('dpkg-query -W -f \'${Status} ${Version}\' synod; '
                          'systemctl show -p MainPID -p ActiveState synod-agent synod-master synod-coordinator')
    before = state()
    demand(advice in (said := node.shell('dpkg --install synod_new.deb', code=1)), said)
    demand(state() == before, f'{before} became {state()}')


def life(rig):
    upgrades = Page('upgrades')
    plain_cluster(rig)
    plain = Client(ZooKeeper(rig, by_tls=False).put, 0.05)
    before = {task['id'] for task in json.loads(rig[1].shell('synod ps -o json'))['tasks']}
    for node in rig[1], rig[4]:
        is_refused(node, 'synod cluster secure')
        apps.web_answers(node)
    refused_at = time.monotonic()
    eventually(lambda: plain.works(refused_at))
    rig.note_tokens(rig[1].shell(upgrades.command('synod cluster secure --yes'), timeout=300))
    rig.log_in()
    rig.wait_until_healthy()
    old = versions(rig)
    for machine in [*rig.nodes, rig.laptop]:
        eventually(lambda: machine.shell('test ! -e /etc/synod/joined.securing'))
        install(upgrades, machine, rig.software.package)
        rig.wait_until_healthy()
    demand(not set(old) & set(versions(rig)), f'the nodes have {versions(rig)}')
    eventually(lambda: demand(tasks(rig) == before, f'{before} became {tasks(rig)}'))
    plain.stop()
    # kazoo notices a dead server only by pings, and sends none if a request comes within a third of this.
    zookeeper = ZooKeeper(rig, timeout=6)
    writer = Client(zookeeper.put, 0.05)
    the_leader_loses_power(rig, upgrades)
    rig.wait_until_healthy()
    # One after the other: a survivor need not have what only the two others had acknowledged.
    faults.power_cut(rig, 'h1')
    lost_at = time.monotonic()
    eventually(lambda: writer.works(lost_at), 90)
    faults.power_cut(rig, 'h2')
    eventually(lambda: rig[3].shell(Page('disaster-recovery').command('synod cluster recover --yes')))
    recovered_at = time.monotonic()
    eventually(lambda: writer.works(recovered_at), 120)
    writer.stop()
    acknowledged = {*plain.acknowledged, *writer.acknowledged}
    demand(acknowledged <= set(eventually(zookeeper.all)), 'acknowledged znodes are lost')
    apps.web_answers(rig[4])
    print(f'{len(plain.acknowledged)} writes in plaintext, {len(writer.acknowledged)} by TLS')


def an_adopted_ensemble_is_released_first(rig):
    node, = boot_old(rig, [1])
    node.shell('dpkg-deb -x synod_new.deb new; synod up --detach --dir /srv/up --agents 3')
    node.shell('synod ensemble adopt core --dir /srv/up; synod zk create /kept --dir /srv/up', timeout=240)
    node.shell('mkdir -p /var/lib/synod/agent/members; cp -r /srv/up/a1/members/* /var/lib/synod/agent/members')
    is_refused(node, 'synod ensemble release')
    node.shell('rm -r /var/lib/synod/agent/members; synod down --dir /srv/up')
    node.shell('systemd-run -p KillMode=process --unit up /root/new/usr/bin/synod up --detach --dir /srv/up --agents 3')
    eventually(lambda: node.shell('grep "synod ensemble release" /srv/up/logs/a1.log'))
    node.shell('systemctl stop up')
    node.shell('synod down --dir /srv/up; synod up --detach --dir /srv/up; synod ensemble release core --dir /srv/up; '
               'synod down --dir /srv/up; dpkg --force-confold --install synod_new.deb', timeout=240)
    node.shell('synod up --detach --dir /srv/up; synod zk stat /kept --dir /srv/up', timeout=240)


def test(rig, check):
    for name, part in (('an adopted ensemble is released first', an_adopted_ensemble_is_released_first),
                       ('a cluster is refused, secured, upgraded and recovered', life)):
        if not check.wrong:  # else its journals are kept
            rig.discard(*rig.machines.values())
            check(name, part, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test, upgrades=True))
