"""Coordinators with their own zoo.cfg, as in ensemble.md, under the package's unit."""
from machines.checks import demand, eventually
from machines.manual.page import Page
from machines.rig import at_once

DATA = '/var/lib/synod/coordinator'


def create(nodes, more=''):
    for node in nodes:
        node.write('/etc/synod/zoo.cfg', Page('ensemble').block('ini', 'server.3=') + more)
        empty(node)
    start(nodes)


def empty(node):
    node.shell(f'rm -rf {DATA}; mkdir {DATA}; echo {node.number} >{DATA}/myid; chown -R synod: {DATA}')


def stop(nodes):
    at_once(lambda node: node.shell('systemctl stop synod-coordinator'), nodes)


def start(nodes):
    at_once(lambda node: node.shell('systemctl start synod-coordinator'), nodes)
    for node in nodes:
        eventually(lambda: zk(node, 'set -c /serves yes'), 90)


def zk(node, words):
    return node.shell(f'synod zk {words} --zk zk://{node.address}:2181').strip()


def holds(nodes, value):
    for node in nodes:
        found = zk(node, 'get /value')
        demand(found == value, f'{node} holds {found}, not {value}')


def distribute(source, nodes):
    """What `--members` has written."""
    for node in nodes:
        if node != source:
            node.shell(f'rm -rf {DATA}')
            source.copy(f'{DATA}.member-{node.number}', node, DATA)
