#!/usr/bin/python3
"""Three machines of Debian with systemd get a new package, one after the other, while each of them calls an app by its
virtual IP and looks it up. No call fails, no connection is cut, and purging the package leaves nothing.

    three_machines_upgrade.py --synod build/synod [--release trixie] [--roots DIR]

Both packages hold the same program. Ends with 77 where it cannot run.
"""
import argparse
import contextlib
import json
import os
import shutil
import socket
import sys
import tempfile

from cluster import Failed, wait_for
from dataplane_clients import LINES, Load, address_of, call_lines, demand, exchange, kept_http, kernel_state
from debian_machine import Machine, alone, make_root, told
from names_clients import ask, dataplane_pid
from namespaces import Switch, Unavailable, enter
from three_machines import MAKE_PACKAGE, SKIPPED, Story, install, purge, synod

RESOLVER = ('127.33.152.53', 53)
# The machines have Perl, and no Python.
SERVER = r'''use IO::Socket::INET; $SIG{CHLD} = "IGNORE"; my $is_http = fork;
my $s = IO::Socket::INET->new(LocalPort => $ENV{$is_http ? "PORT0" : "PORT1"}, Listen => 99, ReuseAddr => 1) or die;
while (1) {
  my $c = $s->accept or next;
  next if fork;
  while (<$c>) {
    if (!$is_http) { print $c "ok\n" }
    elsif ($_ eq "\r\n") { print $c "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok" }
  }
  exit;
}
'''
APP = {'id': '/web', 'cmd': 'exec perl /opt/server.pl', 'cpus': 0.05, 'mem': 64, 'instances': 3,
       'constraints': [['hostname', 'UNIQUE']], 'portDefinitions': [{'port': 80, 'name': 'http'}, {'port': LINES}],
       'healthChecks': [{'protocol': 'MESOS_TCP', 'portIndex': 1, 'intervalSeconds': 1, 'gracePeriodSeconds': 60}]}


def upgrade_under_load(story, switch):
    def begin(stack):
        address = address_of(RESOLVER, 'web.synod')
        wait_for('a first call', lambda: socket.socket().connect_ex((address, LINES)) == 0)
        kept = stack.enter_context(socket.create_connection((address, LINES), 10))
        return stack.enter_context(Load(
            kept=lambda: exchange(kept), new=lambda: call_lines(address), http=kept_http(address),
            dns=lambda: demand(ask(RESOLVER, 'web.synod') == (0, [address]), 'a wrong answer')))

    with contextlib.ExitStack() as stack:
        loads = [switch.visit(machine.number, lambda: begin(stack)) for machine in story.machines]
        for machine in story.machines:
            work_dir = f'{machine.root}/var/lib/synod/agent'
            old = dataplane_pid(work_dir)
            shutil.copy(f'{machine.root}/root/next.deb', f'{machine.root}/root/synod.deb')
            install(machine)
            wait_for(f'the next data plane of {machine}', lambda: dataplane_pid(work_dir) != old)
            story.whole(machine)
    print(f'three upgrades, and none of {sum(sum(load.counts.values()) for load in loads)} calls failed')


def play(base, packages):
    enter()
    directory = tempfile.mkdtemp(prefix='synod_machines_')
    os.chmod(directory, 0o755)
    switch = Switch(range(1, 4))
    machines = [Machine(number, base, directory, switch) for number in (1, 2, 3)]
    story = Story(machines, secured=False)
    try:
        for machine in machines:
            for package, name in zip(packages, ('synod.deb', 'next.deb')):
                shutil.copy(package, f'{machine.root}/root/{name}')
            machine.write('/opt/server.pl', SERVER)
            machine.write('/root/app.json', json.dumps(APP))
            machine.start()
        for machine in machines:
            machine.wait_for_systemd()
        story.join()
        demand(not story.check.wrong, 'the machines did not become a cluster')
        synod(machines[0], 'apply', '/root/app.json', within=60)
        upgrade_under_load(story, switch)
        synod(machines[0], 'kill', 'web', within=60)  # its constraint would keep the machine from leaving
        purge(machines[2])
        demand(not kernel_state(*switch.on(3)), f'the purge left {kernel_state(*switch.on(3))}')
    except Failed as error:
        print(''.join(f'--- {machine}\n{machine.journal(40)}' for machine in machines), error)
        return 1
    finally:
        for machine in machines:
            machine.end()
        told('sh', '-c', 'umount "$0"/*/root && rm -rf "$0"', directory)
    return 0


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', default='build/synod')
    parser.add_argument('--release', default='bookworm')
    parser.add_argument('--roots')
    parser.add_argument('--inside', nargs=3, help=argparse.SUPPRESS)  # how it calls itself
    options = parser.parse_args()
    try:
        if options.inside:
            return play(options.inside[0], options.inside[1:])
        with tempfile.TemporaryDirectory(prefix='synod_package_') as directory:
            packages = [told(MAKE_PACKAGE, os.path.abspath(options.synod), version, directory).strip()
                        for version in ('9.8.7', '9.8.8')]
            base = make_root(options.release, packages[0], os.path.abspath(options.roots or directory))
            return alone(*sys.argv[1:], '--inside', base, *packages)
    except Unavailable as error:
        print(f'skipped: {error}')
        return SKIPPED


if __name__ == '__main__':
    sys.exit(main())
