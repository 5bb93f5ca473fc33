#!/usr/bin/env python3
"""A plaintext cluster of the previous release (--old DEB) is upgraded, secured, upgraded again and recovered from a
lost quorum, by the manual's commands and under writes."""
import dataclasses
import sys
import time

from machines import faults, sandbox
from machines.checks import demand, eventually
from machines.clients import Client, ZooKeeper
from machines.manual import apps, securing
from machines.manual.cluster_upgrade import the_leader_loses_power
from machines.manual.page import Page
from machines.manual.upgrades import install


def life(rig):
    new, upgrades, nodes = rig.software.package, Page('upgrades'), Page('nodes')
    rig.software = dataclasses.replace(rig.software, package=rig.software.old_package or new)
    securing.plain_cluster(rig)
    rig.software = dataclasses.replace(rig.software, package=new)
    securing.deploy(rig)
    plain, before = Client(ZooKeeper(rig, by_tls=False).put, 0.05), securing.tasks(rig[1])
    for machine in [*rig.nodes, rig.laptop]:
        install(upgrades, machine, new)
        machine.shell('mv next.deb synod_new.deb')
        eventually(lambda: demand(securing.tasks(rig[1]) == before, 'the tasks have changed'))
    eventually(lambda: rig[1].shell('synod status -q health.state | grep Healthy'))
    said = securing.obstacles_change_nothing(rig, nodes)
    demand('ZooKeeper: 192.168.' in said, said)
    securing.secure(rig, nodes)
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


def without_the_package(rig):
    securing.plain_cluster(rig, '--dir /srv/node')
    rig[1].shell('synod run --dir /srv/node --name keeps -- sleep 4711')
    rig[2].shell('synod cluster secure --yes --dir /srv/node', timeout=300)
    eventually(lambda: rig[2].shell('synod status --dir /srv/node -q health.state | grep Healthy'), 90)
    demand(len(rig.running('sleep 4711')) == 1, 'the task does not run once')


def test(rig, check):
    for name, part in (('a cluster is upgraded, secured, upgraded and recovered', life),
                       ('cluster secure survives power cuts', securing.interrupted),
                       ('cluster secure works with --dir', without_the_package)):
        if not check.wrong:  # else its journals are kept
            rig.discard(*rig.machines.values())
            check(name, part, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test, upgrades=True))
