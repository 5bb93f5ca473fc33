#!/usr/bin/env python3
"""Ports of a machine that lead into containers: DNAT rules where they can be used, and a relay elsewhere.

    mapped_ports.py --synod PROGRAM

The machine is a network namespace, and the clients are in another. Needs root and images; 77 without.
"""
import argparse
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import sys

from cluster import Failed, wait_for
from dataplane_clients import app_file, demand, works
from image_registry import Image, shell_files
from joining import SKIPPED, Machines
from namespaces import CLIENTS, Unavailable, enter, run

# Answers TCP and UDP at port 80 with its name and the client's address.
SERVER = r'''$at = pack("Sna4x8", 2, $ARGV[1] || 80, "\0" x 4);
sub seen { "$ARGV[0] " . join(".", unpack("x4C4", $_[0])) }
if (fork) {
  socket(S, 2, 1, 6); bind(S, $at) or die "bind: $!"; listen(S, 9);
  while ($from = accept(C, S)) { syswrite(C, seen($from)); close C }
}
socket(U, 2, 2, 17); bind(U, $at) or die "bind: $!";
while ($from = recv(U, $_, 99, 0)) { send(U, seen($from), 0, $from) }
'''
# Sends to each client as much as it takes, and says when none takes any more.
FLOOD = r'''socket(S, 2, 2049, 6); bind(S, pack("Sna4x8", 2, 80, "\0" x 4)) or die "bind: $!"; listen(S, 999);
setsockopt(S, 1, 7, 8192); $| = 1; $SIG{PIPE} = "IGNORE";
for (;;) {
  while (accept(my $one, S)) { push @all, $one }
  $idle = grep({ send($_, "x" x 65536, 64) } @all) ? 0 : $idle + 1;
  print "stalled " . @all . "\n" if $idle == 20;
  select(undef, undef, undef, 0.05) if $idle;
}
'''
CLIENT = r'''socket(S, 2, 1, 6); alarm 5;
connect(S, pack("SnC4x8", 2, $ARGV[1], split(/\./, $ARGV[0]))) or die "connect: $!"; print <S>'''
MACHINE, CLIENT_ADDRESS, GATEWAY = '10.0.0.1', f'10.0.0.{CLIENTS}', '10.87.0.1'
MACHINE_V6 = ('fd00::1', 'fd00::2')


def call(host, port):
    with socket.create_connection((host, port), 2) as connection:
        return connection.recv(99).decode()


def udp_client(host, port):
    """A function that asks, always from the same port."""
    client = socket.socket(socket.AF_INET6 if ':' in host else socket.AF_INET, socket.SOCK_DGRAM)
    client.settimeout(0.5)
    client.connect((host, port))
    return lambda: works(lambda: client.send(b'?') and client.recv(99).decode())


def expect(what, ask, wanted):
    try:
        wait_for(what, lambda: works(ask) == wanted, timeout=30, interval=0.1)
    except Failed:
        raise Failed(f'{what}: {works(ask)!r}, not {wanted!r}') from None


class Test:
    def __init__(self, machines):
        self.machines, self.switch = machines, machines.switch
        self.layout = f'{machines.directory}/image'
        programs = {'/server': SERVER, '/client': CLIENT, '/flood': FLOOD}
        Image({}, [{**shell_files('perl'), **programs}]).write_layout(self.layout)

    def synod(self, command, *words, code=0):
        return self.machines.on(1, command, '--dir', self.machines.folder(1), *words, code=code)

    def on_machine(self, *command):
        return run(*self.switch.on(1), *command)

    def locally(self, does):
        return self.switch.visit(1, does)

    def app(self, name, port, **mapping):
        """With `port` published, and port + 31000 mapped for the cluster and the clients."""
        return app_file(self.machines.directory, {
            'id': name, 'args': ['perl', '/server', name], 'cpus': 0.05, 'mem': 64, 'taskKillGracePeriodSeconds': 0,
            'networks': [{'mode': 'container/bridge'}], 'allowFrom': [f'10.0.0.0/24:{port + 31000}'],
            'container': {'type': 'DOCKER', 'docker': {'image': self.layout}, 'portMappings': [
                {'containerPort': 80, 'hostPort': port, 'publish': True, 'protocol': 'udp,tcp', **mapping},
                {'containerPort': 80, 'hostPort': port + 31000}]}})

    def tables(self):
        return re.findall(r'synod_ports_\d+', self.on_machine('nft', 'list', 'tables'))

    def clients_keep_their_address(self):
        early = udp_client(MACHINE, 80)
        self.synod('apply', self.app('other', 81, hostIp=MACHINE))
        demand(early() is None, 'a port that nobody has published answers')
        self.synod('apply', self.app('web', 80))
        for port in 80, 31080:
            expect(f'port {port}', lambda port=port: call(MACHINE, port), f'web {CLIENT_ADDRESS}')
        expect('a UDP flow that is older than the port', early, f'web {CLIENT_ADDRESS}')
        expect('a port at one address', lambda: call(MACHINE, 81), f'other {CLIENT_ADDRESS}')
        expect("the machine's second address", lambda: call('10.0.0.51', 80), f'web {CLIENT_ADDRESS}')
        demand(not works(lambda: call('10.0.0.51', 81)), 'a port at one address is open at another')
        expect('from the machine', lambda: self.locally(lambda: call(MACHINE, 80)), f'web {MACHINE}')
        for host in '127.0.0.1', '127.0.0.2', '::1':
            expect(f'at {host}', lambda host=host: self.locally(lambda: call(host, 80)), f'web {GATEWAY}')
            expect(f'UDP at {host}', self.locally(lambda host=host: udp_client(host, 80)), f'web {GATEWAY}')
        for host in MACHINE_V6:
            expect(f'at {host}', lambda host=host: call(host, 80), f'web {GATEWAY}')
            expect(f'UDP at {host}', udp_client(host, 80), f'web {GATEWAY}')
        for caller, wanted in ('web', f'web {GATEWAY}$'), ('other', r'web 100\.64\.1\.[1-9]'):
            got = self.synod('exec', caller, '--', 'perl', '/client', MACHINE, '80')
            demand(re.match(wanted, got), f'from the container {caller}: {got}')
        demand(not works(lambda: self.locally(lambda: call(CLIENT_ADDRESS, 80))), "another machine's port is taken")
        self.synod('kill', 'other')
        self.synod('kill', 'web')
        wait_for('the rules to go', lambda: not self.tables())
        self.synod('apply', self.app('next', 80))
        expect('the UDP flow, at the next container', early, f'next {CLIENT_ADDRESS}')
        self.synod('kill', 'next')
        with self.locally(lambda: socket.socket(type=socket.SOCK_DGRAM)) as program:
            wait_for('the port to be free', lambda: works(lambda: program.bind((MACHINE, 80)) or True))
            program.settimeout(2)
            early()
            demand(works(lambda: program.recv(9)), 'the UDP flow does not reach a program of the machine')

    def publish(self, name, ports, *args, addresses=('',)):
        self.synod('apply', app_file(self.machines.directory, {
            'id': name, 'args': ['perl', *args], 'cpus': 0.05, 'mem': 256, 'taskKillGracePeriodSeconds': 0,
            'networks': [{'mode': 'container/bridge'}],
            'container': {'type': 'DOCKER', 'docker': {'image': self.layout}, 'portMappings': [
                {'containerPort': port, 'hostPort': port, 'publish': True, 'protocol': 'udp,tcp', 'hostIp': address}
                for port in ports for address in addresses]}}))

    def one_port_at_two_addresses(self):
        self.publish('both', [80], '/server', 'both', addresses=('127.0.0.1', MACHINE))
        expect('the first', lambda: self.locally(lambda: call('127.0.0.1', 80)), f'both {GATEWAY}')
        expect('the second', lambda: call(MACHINE, 80), f'both {CLIENT_ADDRESS}')
        demand(not works(lambda: call('10.0.0.51', 80)), 'it is open at a third address')
        self.synod('kill', 'both')

    def a_range_is_one_rule(self):
        self.publish('range', range(6000, 7001), '/server', 'range', '7000')
        expect('the last port', lambda: call(MACHINE, 7000), f'range {CLIENT_ADDRESS}')
        expect('the last port by UDP', udp_client(MACHINE, 7000), f'range {CLIENT_ADDRESS}')
        demand(not works(lambda: call(MACHINE, 6999)), 'another port leads to the last one')
        with self.locally(lambda: socket.create_server((MACHINE, 7001))):
            socket.create_connection((MACHINE, 7001), 2).close()
        rules = re.search(r'chain incoming {[^}]*', self.on_machine('nft', 'list', 'ruleset'))[0].count('dnat')
        demand(rules == 2, f'{rules} rules for TCP and UDP')
        demand(' 6000-7000 ' in self.synod('ps'), 'ps lists each port')
        self.synod('kill', 'range')

    def slow_clients_of_the_relay_cost_little(self):
        self.publish('flood', [80], '/flood')
        wait_for('the server', lambda: works(lambda: call(MACHINE_V6[0], 80)))
        executor = re.search(r'pid=(\d+)', self.on_machine('ss', '-Hltnp', 'sport = 80'))[1]
        with contextlib.ExitStack() as clients:
            for _ in range(400):
                clients.enter_context(socket.create_connection((MACHINE_V6[0], 80), 5))
            wait_for('all downloads to stall', lambda: 'stalled 40' in self.synod('logs', 'flood'), 90, 0.5)
            used = int(re.search(r'RssAnon:\s*(\d+)', pathlib.Path(f'/proc/{executor}/status').read_text())[1]) >> 10
            demand(used < 32, f'the executor takes {used} MiB, more than is added to the limit for it')
        self.synod('kill', 'flood')

    def a_port_in_use_is_refused(self):
        with self.locally(lambda: socket.create_server((MACHINE, 82))):
            self.synod('apply', '--timeout', '1ms', self.app('late', 82), code=4)
            wait_for('the failure', lambda: 'Address already in use' in self.synod('explain', 'late'), interval=0.2)
            demand(not self.tables(), 'it has rules')
            self.synod('kill', 'late')

    def rules_end_with_their_executor(self):
        self.synod('apply', self.app('web', 80))
        table, = self.tables()
        self.on_machine('nft', 'flush', 'ruleset')
        expect('after a flush of the ruleset', lambda: call(MACHINE, 80), f'web {CLIENT_ADDRESS}')
        os.kill(int(re.search(r'pid=(\d+)', self.on_machine('ss', '-Hltnp', 'sport = 31080'))[1]), signal.SIGKILL)
        wait_for('the rules to go', lambda: table not in self.tables())
        expect('the next instance', lambda: call(MACHINE, 80), f'web {CLIENT_ADDRESS}')
        demand(len(self.tables()) == 1, f'{self.tables()}')
        self.synod('kill', 'web')

    def firewalls_are_respected(self):
        self.on_machine('iptables', '-P', 'FORWARD', 'DROP')
        self.on_machine('iptables', '-A', 'INPUT', '-s', CLIENT_ADDRESS, '-p', 'tcp', '--dport', '31080', '-j', 'DROP')
        self.synod('apply', self.app('web', 80))
        expect('with a FORWARD chain that drops', lambda: call(MACHINE, 80), f'web {CLIENT_ADDRESS}')
        expect('from a permitted client', lambda: self.switch.visit(2, lambda: call(MACHINE, 31080)), f'web {GATEWAY}')
        demand(not works(lambda: call(MACHINE, 31080)), 'a port that is not published bypasses the firewall')

    def blocked(self):
        problems = json.loads(self.synod('status', '-o', 'json'))['health']['problems']
        return ' '.join(one['text'] for one in problems if one['code'] == 'PortBlocked')

    def a_closed_firewall_is_reported_and_relayed(self):
        self.on_machine('nft', 'flush ruleset; add table inet own; add chain inet own forward '
                        '{ type filter hook forward priority 0; policy drop; ct state established accept; }')
        expect('after a reload', lambda: call(MACHINE, 80), f'web {GATEWAY}')
        wait_for('the report', lambda: "inet own forward drops containers' outbound" in self.blocked(), timeout=40)
        report = self.blocked()
        demand('relayed' in report and 'inet own forward' in self.synod('doctor', code=1), report)
        for rule in report.split('insert there: ')[1].split('; '):
            self.on_machine('nft', f'insert rule inet own forward {rule}')
        expect('with the advised rules', lambda: call(MACHINE, 80), f'web {CLIENT_ADDRESS}')
        wait_for('the end of the report', lambda: not self.blocked(), timeout=40)

    def a_saved_firewall_loads(self):
        tables = self.tables()
        saved = self.on_machine('nft', 'list', 'ruleset')
        demand(tables and 'table inet own' in saved, saved)
        for flags, start in (['-c'], ''), ([], 'flush ruleset\n'):
            run(*self.switch.on(1), 'nft', *flags, '-f', '-', text=start + saved)
        demand(self.tables() == tables, f'a copy is left: {self.tables()}')
        expect('after the reload', lambda: call(MACHINE, 80), f'web {CLIENT_ADDRESS}')
        self.on_machine('nft', 'delete table inet own')

    def a_last_rule_that_drops_is_known_at_the_start(self):
        self.synod('kill', 'web')
        wait_for('the last container to go', lambda: 'synod' not in self.on_machine('nft', 'list', 'tables').split())
        self.on_machine('nft', 'add table inet own; add chain inet own last { type filter hook forward priority 1; '
                        'ct state established,related accept; iifname "synod*" accept; counter drop; }')
        self.synod('apply', self.app('web', 80))
        demand('"in: inet own last"' in self.on_machine('nft', 'list table ip synod'), 'it was not probed')
        expect('with a last rule that drops', lambda: call(MACHINE, 80), f'web {GATEWAY}')
        self.on_machine('nft', f'insert rule inet own last ip saddr {CLIENT_ADDRESS} accept')
        expect('with an allow list', lambda: call(MACHINE, 80), f'web {CLIENT_ADDRESS}')
        demand(not works(lambda: self.switch.visit(2, lambda: call(MACHINE, 80))), 'the allow list is bypassed')
        self.on_machine('nft', 'delete table inet own')

    def replicas(self, port):
        """The data plane carries their port. They answer with their caller, which is this machine."""
        self.synod('apply', app_file(self.machines.directory, {
            'id': 'many', 'instances': 2, 'args': ['perl', '/server', 'many'], 'cpus': 0.05, 'mem': 64,
            'taskKillGracePeriodSeconds': 0, 'networks': [{'mode': 'container/bridge'}],
            'container': {'type': 'DOCKER', 'docker': {'image': self.layout}, 'portMappings': [
                {'containerPort': 80, 'hostPort': 0, 'servicePort': port, 'publish': True, 'protocol': 'udp,tcp'}]}}))

    def a_firewall_treats_replicas_like_one_container(self):
        def answers(ask):
            return (works(ask) or '').split(' ')[0] in ('web', 'many')

        def is_open(what, port, number=None):
            def ask():
                return call(MACHINE, port)
            wait_for(what, lambda: answers(lambda: self.switch.visit(number, ask) if number else ask()), 30, 0.1)
        self.on_machine('nft', 'add table inet own; add chain inet own input { type filter hook input priority 0; '
                        'policy drop; iif lo accept; ct state established accept; iifname "synod*" accept; }')
        self.on_machine('iptables', '-N', 'DOCKER-USER')
        self.on_machine('iptables', '-I', 'FORWARD', '-j', 'DOCKER-USER')
        self.replicas(84)
        for port in 80, 84:
            is_open(f'port {port} behind a default denial', port)
            wait_for(f'port {port} by UDP', lambda port=port: answers(udp_client(MACHINE, port)), 30)
        self.on_machine('iptables', '-A', 'DOCKER-USER', '-s', CLIENT_ADDRESS, '-j', 'DROP')
        for port in 80, 84:
            is_open(f'port {port} for a permitted client', port, 2)
            demand(not works(lambda port=port: call(MACHINE, port)), f'port {port} bypasses DOCKER-USER')
        self.on_machine('iptables', '-F', 'DOCKER-USER')
        # An agent of 0.6.0 differs from a new one by a file.
        mark, = pathlib.Path(self.machines.folder(1)).glob('*/meta/replica_firewall_bypass')
        mark.unlink()
        wait_for('the port to close', lambda: not works(lambda: call(MACHINE, 84)), 30)
        wait_for('its interface to go', lambda: 'synodpub' not in self.on_machine('ip', 'link'), 30)
        mark.write_text('on\n')
        is_open('after opting in', 84)
        self.on_machine('nft', 'delete table inet own')

    def an_upgrade_opens_no_port(self):
        """An agent of 0.5.0 differs from a new one by a file."""
        self.on_machine('iptables', '-A', 'INPUT', '-s', CLIENT_ADDRESS, '-p', 'tcp', '--dport', '83', '-j', 'DROP')
        self.synod('kill', 'web')
        marks = list(pathlib.Path(self.machines.folder(1)).glob('*/meta/firewall_bypass'))
        for mark in marks:
            mark.unlink()
        self.synod('apply', self.app('old', 83))
        expect('from a permitted client', lambda: self.switch.visit(2, lambda: call(MACHINE, 83)), f'old {GATEWAY}')
        demand(not works(lambda: call(MACHINE, 83)), 'the port bypasses the firewall')
        demand(not works(lambda: call(MACHINE_V6[0], 83)), 'the port is open on IPv6')
        marks[0].write_text('on\n')
        self.synod('restart', 'old')
        expect('after opting in', lambda: call(MACHINE, 83), f'old {CLIENT_ADDRESS}')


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
    run('ip', 'addr', 'add', 'fd00::100/64', 'dev', 'lan', 'nodad')
    run('ip', *machines.switch.at(1), 'addr', 'add', '10.0.0.51/24', 'dev', 'lan')
    for address in MACHINE_V6:
        run('ip', *machines.switch.at(1), 'addr', 'add', f'{address}/64', 'dev', 'lan', 'nodad')
    try:
        machines.found()
        machines.allow('web other next both range flood late many old', 'ports=80-84,6000-7000')
        if why_not := machines.why_no_images():
            print(f'skipped: {why_not}')
            return SKIPPED
        test = Test(machines)
        for check in (test.clients_keep_their_address, test.slow_clients_of_the_relay_cost_little,
                      test.a_range_is_one_rule, test.one_port_at_two_addresses, test.a_port_in_use_is_refused,
                      test.rules_end_with_their_executor, test.firewalls_are_respected,
                      test.a_closed_firewall_is_reported_and_relayed, test.a_saved_firewall_loads,
                      test.a_last_rule_that_drops_is_known_at_the_start,
                      test.a_firewall_treats_replicas_like_one_container, test.an_upgrade_opens_no_port):
            check()
            print(f' {check.__name__.replace("_", " ")}', flush=True)
    finally:
        machines.end()
    demand(not test.tables() and 'synod' not in test.on_machine('iptables', '-S'), 'rules are left')
    shutil.rmtree(machines.directory)
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'mapped_ports.py: {failed}')
