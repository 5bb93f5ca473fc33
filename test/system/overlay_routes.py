#!/usr/bin/env python3
"""The overlay takes only the subnets of its nodes, and hides nothing that a machine needs.

    overlay_routes.py --synod PROGRAM

Every machine is a network namespace. Ends with 77 without root.
"""
import argparse
import os
import pathlib
import shutil
import socket
import sys

from cluster import Failed, wait_for
from dataplane_clients import demand
from joining import SKIPPED, Machines, expect
from namespaces import Unavailable, enter, run


def play(machines):
    def ip(number, words):
        return run('ip', *machines.switch.at(number), *words.split())

    resolv_conf = pathlib.Path(machines.directory, 'resolv.conf')
    resolv_conf.write_text('nameserver 100.100.100.100\n')
    run('mount', '--bind', str(resolv_conf), '/etc/resolv.conf')
    ip(4, 'addr add 10.200.0.5/32 dev lo')
    ip(1, 'route add default via 10.0.0.4')
    ip(1, 'route add unreachable 10.128.0.0/9 proto 89')  # as 0.6.0 leaves it
    said = machines.join(1, '--first', '10.0.0.1', '--secure')
    expect("a range without the machine's name server", said, r'overlay network 10\.128\.0\.0/9')
    wait_for('its own subnet alone', lambda: ip(1, 'route show proto 89').split() == ['unreachable', '10.128.1.0/24'])
    with machines.switch.visit(4, lambda: socket.create_server(('10.200.0.5', 80))):
        machines.switch.visit(1, lambda: socket.create_connection(('10.200.0.5', 80), 10)).close()

    token = expect('a token', said, r'synod-worker-\S+')[0]
    ip(2, 'route add 10.128.1.0/24 via 10.0.0.4')
    ip(2, 'route add 10.87.0.0/16 via 10.0.0.4')
    expect('a warning', machines.join(2, '10.0.0.1', '--token', token), r'overlaps the route to 10\.128\.1\.0/24')
    chosen = [path.read_text() for path in pathlib.Path(machines.directory).glob('*/*/meta/container_network')]
    demand(chosen == ['10.86.0.0/16\n'], f'only the second machine must avoid the usual range: {chosen}')
    wait_for('the route to a new node', lambda: 'synodvx' in ip(1, 'route show 10.128.2.0/24'))
    wait_for('the report', lambda: any('10.128.1.0/24 is not routed' in log.read_text()
                                       for log in pathlib.Path(machines.folder(2)).glob('*/dataplane/log')))
    demand('10.0.0.4' in ip(2, 'route show 10.128.1.0/24'), "the administrator's route was replaced")
    machines.on(2, 'leave', '--dir', machines.folder(2))
    wait_for('a departed subnet to be closed', lambda: 'unreachable' in ip(1, 'route show 10.128.2.0/24'), 60, 0.2)
    machines.on(1, 'down', '--dir', machines.folder(1))
    demand('10.128.' not in ip(1, 'route'), 'routes are left')


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    os.environ['PATH'] += ':/usr/sbin:/sbin'
    try:
        if os.geteuid() != 0:
            raise Unavailable('not root')
        enter()
    except Unavailable as error:
        print(f'skipped: {error}')
        return SKIPPED
    machines = Machines(options.synod)
    for environment in machines.environment.values():
        environment['XDG_CONFIG_HOME'] = machines.directory
    try:
        play(machines)
    finally:
        machines.end()
    shutil.rmtree(machines.directory)
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'overlay_routes.py: {failed}')
