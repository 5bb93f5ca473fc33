#!/usr/bin/env python3
"""A project on several machines behind a default-deny firewall: who reaches its ports, and who its containers."""
import http.client
import json
import sys

from compose_rig import fetch
from machines import faults, sandbox
from machines.checks import demand, eventually

BOX = {'image': 'busybox', 'command': ['sh', '-c', 'trap exit TERM; echo here >/index.html; httpd; sleep 9999 & wait']}
PORT = 8100


def deploy(rig, project, services, **top):
    """Returns its `synod compose`."""
    rig.laptop.write(f'/srv/{project}.json', json.dumps({'services': services, **top}))

    def compose(words):
        return rig.synod(f'compose -f /srv/{project}.json -p {project} {words}')
    compose('up -d')
    return compose


def is_open_everywhere(rig):
    for node in rig.nodes:
        eventually(lambda node=node: demand(fetch(f'http://{node.address}:{PORT}') == 'here', f'closed on {node}'))


def a_connection_outlives_its_data_plane(rig):
    def count(listing, word):
        return node.shell(listing).count(word)
    node = rig[2]
    client = http.client.HTTPConnection(node.address, PORT, timeout=10)
    client.connect()
    tables = count('nft list tables', 'synod_ports_')
    node.shell("systemctl cat synod-agent | sed 's/^ExecStart=.*/& --dataplane_threads=3/' >/run/unit && "
               'cp /run/unit /etc/systemd/system/synod-agent.service && systemctl daemon-reload && '
               'systemctl restart synod-agent')
    eventually(lambda: demand(count('ip -o link', 'synodpub') == 2, 'it has no successor'), 30, 0.1)
    eventually(lambda: demand(count('nft list tables', 'synod_ports_') == tables, 'it keeps its rules'), 30)
    client.request('GET', '/')
    demand(client.getresponse().read() == b'here\n', 'no answer')
    client.close()
    eventually(lambda: demand(count('ip -o link', 'synodpub') == 1, 'its interface is left'))
    is_open_everywhere(rig)


def strangers_are_kept_out_from_the_start(rig):
    def on(number, network):
        return {**BOX, 'networks': [network], 'deploy': {'placement': {'constraints': [f'node.hostname==h{number}']}}}

    def signal_data_planes(name):
        for node in rig.nodes:
            node.shell(f'kill -{name} $(grep -ho "pid.:[0-9]*" /var/lib/synod/*/dataplane/status.json | cut -d: -f2)')

    def reaches(caller):
        return 'here' in compose(f'exec -T {caller} sh -c "timeout 2 wget -qO- {address}; true"')
    signal_data_planes('STOP')
    try:
        services = {'db': on(2, 'back'), 'friend': on(1, 'back'), 'stranger': on(1, 'front')}
        compose = deploy(rig, 'wall', services, networks={'back': {}, 'front': {}})
        address = compose('exec -T db sh -c "hostname -i"').split()[0]
        demand(not reaches('stranger'), 'it is reached at first')
    finally:
        signal_data_planes('CONT')
    eventually(lambda: demand(reaches('friend'), 'the friend does not reach it'))
    demand(not reaches('stranger'), 'it is reached later')


def the_schedulers_port_is_not_promised(rig):
    rig.synod('acl limit /clash ports+=8080')
    compose = deploy(rig, 'clash', {'web': {**BOX, 'ports': ['8080:80']}})
    said = compose('up -d')
    demand(f'not published on {rig[1].address}' in said, said)
    address = compose('port web 80').strip()
    eventually(lambda: demand(fetch(f'http://{address}') == 'here', f'{address} is closed'))
    compose('down')


def test(rig, check):
    def reloaded():
        for node in rig.nodes:
            node.shell('{ echo flush ruleset; nft list ruleset; } >/etc/nftables.conf && nft -f /etc/nftables.conf')
        is_open_everywhere(rig)

    def rebooted():
        faults.reboot(rig, 'h2')
        is_open_everywhere(rig)
    rig.up(control=1, workers=1)
    rig.synod(f'acl limit /site ports+={PORT}')
    site = deploy(rig, 'site', {'web': {**BOX, 'scale': 2, 'ports': [f'{PORT}:80']}})
    check('the port of replicas is open on every node', is_open_everywhere, rig)
    check('a saved firewall loads', reloaded)
    check('a node boots with it', rebooted)
    check('a connection outlives its data plane', a_connection_outlives_its_data_plane, rig)
    site('down')
    check("the scheduler's port is not promised", the_schedulers_port_is_not_promised, rig)
    check('strangers are kept out from the start', strangers_are_kept_out_from_the_start, rig)


sys.exit(sandbox.main(test))
