#!/usr/bin/env python3
"""The network between two nodes reads nothing that their tasks exchange, whatever breaks."""
import sys
import uuid

from machines import clients, sandbox
from machines.capture import readable
from machines.checks import demand, eventually

PAGE = 'served-in-confidence'
SERVE = f'yes {PAGE} | head -n 5000 >index.html; exec python3 -m http.server'  # many packets of the full size
UNASSIGNED, OF_ROOT = 4500, 4501
HAS_SUBNET_OF_H3 = 'ip route | grep -F ".3.0/24 via"'  # while the table lists its agent


def on(host):
    return {'constraints': [['hostname', 'IS', host]], 'taskKillGracePeriodSeconds': 0}


def container(name, host, cmd):
    return {'id': name, 'cmd': cmd, 'networks': [{'mode': 'container/bridge'}], **on(host),
            'container': {'docker': {'image': 'busybox'}, 'portMappings': []}}


APPS = ({'id': '/shop/api', 'cmd': f'{SERVE} $PORT0', **on('h3'), 'portDefinitions': [{'port': 8000}],
         'labels': {'ingress': 'api.example.com'}},
        {'id': '/shop/driver', 'cmd': f'{SERVE} {UNASSIGNED}', **on('h3')},
        container('/shop/store', 'h3', f'yes {PAGE} | head -n 5000 >/tmp/index.html; exec httpd -f -p 80 -h /tmp'),
        {'id': '/shop/process', 'cmd': 'exec sleep 9999', **on('h2')},
        container('/shop/client', 'h2', 'exec sleep 9999'))


def paths(rig):
    """By name: a machine, and its command that sends the word {} from h2 to h3 and prints the page."""
    def inside(app, program, target):
        return rig.laptop, f'synod exec shop/{app} -- sh -c "{program} X-Password:{{}} {target}"'
    wget, curl = 'timeout 10 wget -qO- --header', 'curl -sS -m 10 -H'
    far = rig[3].address
    return {
        'from a container to a virtual IP': inside('client', wget, 'api.shop.synod:8000'),
        'from container to container': inside('client', wget, 'store.shop.synod'),
        "from a container to a node's port": inside('client', wget, f'{far}:{UNASSIGNED}'),
        'from a process to a virtual IP': inside('process', curl, 'api.shop.synod:8000'),
        'from a process to a port that was not assigned': inside('process', curl, f'{far}:{UNASSIGNED}'),
        'from a process to a program of the node': inside('process', curl, f'{far}:{OF_ROOT}'),
        'from root to a port that was not assigned': (rig[2], f'{curl} X-Password:{{}} {far}:{UNASSIGNED}'),
        'from the ingress to an app': (rig[2], f'{curl} X-Password:{{}} -H Host:api.example.com 127.0.0.1')}


def start_program_of_root(rig):
    rig[3].shell(f'mkdir -p /srv/page; systemd-run -p WorkingDirectory=/srv/page sh -c "{SERVE} {OF_ROOT}"')
    open_ports(rig)


def open_ports(rig):
    rig[3].shell(f'nft add rule inet filter input tcp dport {UNASSIGNED}-{OF_ROOT} accept')


def fetch(machine, command, word='none'):
    machine.shell(f'{command.format(word)} | grep -c {PAGE} | grep -x 5000')


def read_on_the_way(rig, machine, command):
    word = uuid.uuid4().hex
    with readable(rig, rig[3], word, PAGE) as seen:
        eventually(lambda: fetch(machine, command, word))
    return seen


def is_hidden(rig, *path):
    demand(not (seen := read_on_the_way(rig, *path)), f'readable between h2 and h3: {seen}')


def all_are_hidden(rig):
    for path in paths(rig).values():
        is_hidden(rig, *path)


def other_traffic_stays_outside(rig):
    """So the capture sees what there is to see."""
    seen = read_on_the_way(rig, rig[2], f'curl -sS -m 10 -H X-Password:{{}} {rig[3].address}:{OF_ROOT}')
    demand(len(seen) == 2, f'the capture has only {seen}')


def the_device_is_lost(rig):
    for node in rig[2], rig[3]:
        node.shell("ip link del $(ip -o link | grep -o 'wgsynod[0-9a-f]*')")
    all_are_hidden(rig)


def the_firewall_is_reloaded(rig):
    for node in rig[2], rig[3]:
        node.shell('nft flush ruleset; nft -f /etc/nftables.conf')
    open_ports(rig)
    is_hidden(rig, *paths(rig)['from the ingress to an app'])
    for node in rig[2], rig[3]:
        eventually(lambda: node.shell('nft list table ip synod_tunnel'), 10)
    all_are_hidden(rig)


def is_reported(rig, *words):
    def look():
        problems = rig.ask('status')['health']['problems']
        said = ' '.join(one['text'] for one in problems if one['code'] == 'OverlayBroken')
        demand(all(word in said for word in ('h2 (', 'h3 (', *words)), f'the condition is "{said}"')
    eventually(look)


def with_fault(rig, match, does):
    """The router drops these packets between h2 and h3."""
    pair = f'{{ {rig[2].address}, {rig[3].address} }}'
    rig.router.filter('add table ip wall; add chain ip wall on { type filter hook forward priority 0; }\n'
                      f'add rule ip wall on ip saddr {pair} ip daddr {pair} {match} drop')
    try:
        does()
    finally:
        rig.router.filter('delete table ip wall')
    rig.wait_until_healthy()


def the_port_is_blocked(rig):
    def nothing_passes():
        machine, command = paths(rig)['from a process to a port that was not assigned']
        with readable(rig, rig[2], 'unsent', PAGE) as seen:
            is_reported(rig, '8488')
            demand(PAGE not in machine.attempt(command.format('unsent')).stdout, 'the page has arrived')
        demand(not seen, f'readable: {seen}')
    with_fault(rig, 'udp dport 8488', nothing_passes)


def the_mtu_is_too_small(rig):
    with_fault(rig, 'ip length > 1400', lambda: is_reported(rig, 'MTU'))


def a_new_scheduler_cuts_nothing(rig):
    """Without a standby, it knows no agent at first."""
    client = clients.Client(lambda _: clients.fetch(rig[2], 'api.example.com', timeout=2), 0.1)
    try:
        rig[1].shell('systemctl restart synod-master synod-services')
        eventually(lambda: rig.apply({'id': '/shop/later', 'cmd': 'exec sleep 9999', **on('h2')}, user='ann'))
        eventually(lambda: rig[2].shell(HAS_SUBNET_OF_H3))
    finally:
        client.stop()
    demand(not client.errors, f'requests have failed: {client.errors}')


def a_boot_needs_no_control_plane(rig):
    rig[1].shell('systemctl stop synod-services')
    try:
        rig[2].lose_power()
        rig[2].power_on()
        is_hidden(rig, *paths(rig)['from root to a port that was not assigned'])
    finally:
        rig[1].shell('systemctl start synod-services')
    rig.wait_until_healthy()


def a_node_without_its_agent_stays_a_peer(rig):
    rig[3].shell('systemctl kill --signal=STOP --kill-who=main synod-agent')
    eventually(lambda: rig[2].shell(HAS_SUBNET_OF_H3, code=1), 200)
    is_hidden(rig, *paths(rig)['from root to a port that was not assigned'])
    as_task = 'setpriv --reuid $(ps -o uid= -p $(pgrep -of "^python3 -m http.server 4500"))'
    rig[3].shell(f'{as_task} curl -sS -m 10 -o /dev/null {rig[2].address}:80')


def a_removed_node_gets_nothing(rig):
    """It does not hear of its removal, and keeps its side of the tunnel."""
    rig.synod('node remove h3 --now --lose-data', timeout=200)
    for node in rig[1], rig[2]:
        peers = node.shell('wg show all allowed-ips')
        demand(f'{rig[3].address}/' not in peers and '/32' in peers, f'{node} has the peers {peers}')
    with readable(rig, rig[3], 'unsent') as seen:
        rig[2].attempt(f'echo unsent >/dev/udp/{rig[3].address}/31500')
    demand(not seen, 'it is sent plaintext')


def test(rig, check):
    rig.up(control=1, workers=2)
    rig.apply(*APPS, user='ann')
    start_program_of_root(rig)
    for name, path in paths(rig).items():
        check(name, is_hidden, rig, *path)
    for one in (other_traffic_stays_outside, the_device_is_lost, the_firewall_is_reloaded, the_port_is_blocked,
                the_mtu_is_too_small, a_new_scheduler_cuts_nothing, a_boot_needs_no_control_plane,
                a_node_without_its_agent_stays_a_peer, a_removed_node_gets_nothing):
        if not check.wrong:
            check(one.__name__.replace('_', ' '), one, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
