#!/usr/bin/env python3
"""A node is purged, and joins again at once with this release, while the others run the previous one (--old DEB)."""
import dataclasses
import sys

from machines import sandbox
from machines.checks import demand
from machines.manual.page import Page
from machines.manual.upgrades import install

# Its replacement keeps the removal going while the node asks to join.
WEB = {'id': '/shop/web', 'cmd': 'httpd -f -p 8000', 'instances': 4, 'cpus': 0.05, 'mem': 32,
       'networks': [{'mode': 'container/bridge'}],
       'container': {'docker': {'image': 'busybox'}, 'portMappings': [{'containerPort': 8000, 'hostPort': 0}]},
       'healthChecks': [{'protocol': 'MESOS_TCP', 'portIndex': 0, 'intervalSeconds': 1}]}


def rejoin(rig, package):
    node = rig[4]
    node.shell('DEBIAN_FRONTEND=noninteractive apt-get -y purge synod')
    install(Page('upgrades'), node, package)
    said = node.shell(f'synod join {rig[1].address} --token {rig.tokens["control"]} 2>&1', timeout=240)
    rig.wait_until_healthy()
    agents = rig.synod('nodes')
    demand(node.address in agents, agents)
    demand('overlaps' not in said, f'its former containers count as other hosts: {said}')


def test(rig, check):
    new = rig.software.package
    rig.software = dataclasses.replace(rig.software, package=rig.software.old_package or new)
    rig.up(control=4)
    rig.apply(WEB)
    check('the node works again', rejoin, rig, new)


sys.exit(sandbox.main(test, upgrades=True))
