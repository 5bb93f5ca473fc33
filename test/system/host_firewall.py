#!/usr/bin/env python3
"""containerizer/host_firewall.sh and forward_probe.sh with real packets: every kind of default denial, with every
place for an administrator's rule, on a fresh machine and on one with the rules of 0.6.0. Ends with 77 without root."""
import itertools
import os
import pathlib
import re
import socket
import sys

from cluster import Failed
from dataplane_clients import demand
from joining import SKIPPED
from namespaces import Switch, Unavailable, enter, run

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / 'src/orchestration/containerizer/host_firewall.sh'
NODE, OUTSIDE, CONTAINER, PRIVATE = 1, 2, 3, 4
PERMITTED, BLOCKED = '10.0.0.2', '10.0.0.66'
# RULE stands for the administrator's.
DENIALS = ('RULE', '-P FORWARD DROP;RULE', 'RULE;-A FORWARD -m comment --comment "the rest" -j DROP',
           'RULE;-A FORWARD -j LOG;-A FORWARD -p udp -j REJECT;-A FORWARD -j REJECT',
           '-P FORWARD DROP;RULE;-A FORWARD -j logdrop',
           '-N site;-A FORWARD -j site;SITE_RULE;-A site -j logdrop')
RULES = (f'-A FORWARD -d {BLOCKED} -j DROP', f'-A FORWARD -d {BLOCKED} -j logdrop',
         f'-N DOCKER-USER;-A FORWARD -j DOCKER-USER;-A DOCKER-USER -d {BLOCKED} -j DROP',
         f'-N allowed;-A FORWARD -j allowed;-A allowed ! -d {BLOCKED} -j RETURN;-A allowed -j DROP')
OLD_RULES = ''.join(f'-I FORWARD {match} -j ACCEPT;' for match in (
    '-i synod+', '-o synod+ -m conntrack --ctstate RELATED,ESTABLISHED', '-o synod+ -m conntrack --ctstate DNAT'))
OUTBOUND = 'iifname "synod*" accept; ct state established,related accept;'
# The end of a forward chain of nftables, and the directions that the probe must report.
FORWARD_CHAINS = (
    ('policy drop;', 'in out'),
    ('ct state established,related accept; log prefix "we accept none" counter drop;', 'in out'),
    ('jump site; }; chain site { ct state established accept; reject;', 'in out'),
    ('policy drop; iifname "wg0" accept;', 'in out'),
    ('policy drop; iifname "synod*" accept;', 'in out'),
    (f'policy drop; {OUTBOUND}', 'in'),
    ('policy drop; ct status dnat accept;', 'out'),
    ('policy drop; meta l4proto tcp accept;', ''),
    ('policy drop; ip saddr 10.87.0.0/16 accept; ip daddr 10.87.0.0/16 accept;', ''),
    (f'policy drop; {OUTBOUND} ct status dnat accept;', ''),
    # The relay would bypass these lists.
    (f'{OUTBOUND} ip saddr {PERMITTED} accept; drop;', ''),
    (f'policy drop; {OUTBOUND} ct status dnat ip saddr {PERMITTED} accept;', ''),
    (f'policy drop; {OUTBOUND} oifname "synod*" iifname lan accept;', ''),
    (f'ct status dnat ip saddr != {PERMITTED} drop;', ''),
    ('policy drop; ct status dnat accept; ct state established accept; iifname "synod*" tcp dport 443 accept;', ''))


class Test:
    def __init__(self):
        self.switch = Switch([NODE, OUTSIDE, CONTAINER, PRIVATE])
        self.shell('cd /proc/sys/net/ipv4; echo 1 >ip_forward; echo 0 >ip_forward')
        for number, name, net in (CONTAINER, 'synodtest', '10.87.0'), (PRIVATE, 'private', '192.168.7'):
            self.shell(f'ip link add {name} up type veth peer name eth0 netns host{number}; '
                       f'ip addr add {net}.1/24 dev {name}')
            self.shell(f'ip link del lan; ip link set eth0 up; ip addr add {net}.2/24 dev eth0; '
                       f'ip route add default via {net}.1', number)
        self.shell(f'ip addr add {BLOCKED}/24 dev lan; ip route add default via 10.0.0.1', OUTSIDE)

    def shell(self, script, number=NODE):
        return run(*self.switch.on(number), 'sh', '-ec', f'. "$0"; . "$1"; {script}', str(SCRIPT),
                   str(SCRIPT.with_name('forward_probe.sh')))

    def restore(self, rules, *flags):
        run(*self.switch.on(NODE), 'iptables-restore', *flags, text=f'*filter;{rules};COMMIT;'.replace(';', '\n'))

    def expect(self, what, passes, source, target, address):
        def udp():
            return socket.socket(type=socket.SOCK_DGRAM)
        with self.switch.visit(source, udp) as client, self.switch.visit(target, udp) as server:
            server.bind((address, 0))
            server.settimeout(10 if passes else 0.05)
            client.settimeout(10)
            client.sendto(b'?', server.getsockname())
            try:
                sender = server.recvfrom(9)[1]
                demand(passes, f'{what}: {address} is reached\n{self.shell("iptables -S")}')
                server.sendto(b'!', sender)
                client.recv(9)
            except TimeoutError:
                demand(not passes, f'{what}: {address} is not reached\n{self.shell("iptables -S")}')

    def only_containers_are_forwarded(self):
        settings = 'grep . /proc/sys/net/ipv4/conf/*/forwarding'
        before = self.shell(settings)
        for step in 'open_host', 'nft flush ruleset; open_host':
            self.shell(step)
            self.expect(step, True, CONTAINER, OUTSIDE, PERMITTED)
            self.expect(step, False, OUTSIDE, PRIVATE, '192.168.7.2')
        demand(self.shell(f'close_host; nft list ruleset; {settings}') == before, 'something is left')

    def a_router_stays_one(self):
        for files in 'ip_forward', 'conf/lan/forwarding conf/private/forwarding':
            write = f'(cd /proc/sys/net/ipv4; tee {files})'
            for step in f'open_host; echo 1 | {write}; open_host', 'close_host', 'open_host':
                self.shell(step)
                self.expect(step, True, OUTSIDE, PRIVATE, '192.168.7.2')
            self.shell(f'echo 0 | {write}; open_host')
            self.expect('no longer a router', True, CONTAINER, OUTSIDE, PERMITTED)
            self.expect('no longer a router', False, OUTSIDE, PRIVATE, '192.168.7.2')

    def the_administrators_rules_come_first(self):
        for denial, rule, old in itertools.product(DENIALS, RULES, ('', OLD_RULES)):
            rules = denial.replace('SITE_RULE', rule.replace('FORWARD', 'site')).replace('RULE', rule)
            self.restore(f':FORWARD ACCEPT [0:0];-N logdrop;-A logdrop -j LOG;-A logdrop -j DROP;{rules}')
            before = self.shell('iptables -S')
            self.restore(old, '--noflush')
            opened = self.shell('open_host; iptables -S')
            self.expect(rules, True, CONTAINER, OUTSIDE, PERMITTED)
            self.expect(rules, False, CONTAINER, OUTSIDE, BLOCKED)
            demand(self.shell('tell_iptables open; iptables -S') == opened, f'{rules}: a repair changes the rules')
            demand(self.shell('tell_iptables close; iptables -S') == before, f'{rules}: something is left')

    def so_do_rules_that_are_appended_later(self):
        self.restore(':FORWARD DROP [0:0]')
        self.shell(f'open_host; iptables {RULES[0]}; open_host')
        self.expect('appended', True, CONTAINER, OUTSIDE, PERMITTED)
        self.expect('appended', False, CONTAINER, OUTSIDE, BLOCKED)

    def the_probe_finds_what_is_dropped(self):
        self.restore(':FORWARD ACCEPT [0:0]')
        state = 'ip -o link | cut -d: -f2; ip route; nft list ruleset'
        before = self.shell(f'open_host; {state}')
        for rules, wanted in FORWARD_CHAINS:
            run(*self.switch.on(NODE), 'nft', '-f', '-', text='table inet own; delete table inet own; table inet own '
                f'{{ chain pass {{ type filter hook forward priority 0; {rules} }}; }}')
            result = self.shell('probe_forwarding 10.87.1.2 || exit; nft list table ip synod')
            demand(re.findall(r'"(in|out): inet own pass"', result) == wanted.split(), f'{rules}\n{result}')
        after = self.shell(f'nft delete table inet own; probe_forwarding 10.87.1.2; {state}')
        demand(after == before, f'something is left: {after}')

    def a_bridge_keeps_working(self):
        self.restore(':FORWARD ACCEPT [0:0]')
        self.shell('ip link add br0 up type bridge; ip link set lan master br0; ip link set private master br0')
        self.shell('ip addr add 10.0.0.4/24 dev eth0', PRIVATE)
        self.shell('open_host')
        self.expect('bridged', True, OUTSIDE, PRIVATE, '10.0.0.4')


def main():
    try:
        if os.geteuid() != 0:
            raise Unavailable('not root')
        enter()
    except Unavailable as error:
        print(f'skipped: {error}')
        return SKIPPED
    test = Test()
    for check in (test.only_containers_are_forwarded, test.a_router_stays_one, test.the_administrators_rules_come_first,
                  test.so_do_rules_that_are_appended_later, test.the_probe_finds_what_is_dropped,
                  test.a_bridge_keeps_working):
        check()
        print(f' {check.__name__.replace("_", " ")}', flush=True)
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'host_firewall.py: {failed}')
