"""examples/ha-shop: a client that knows one address places orders, while each machine loses its power and its link.

Prints the outages that docs/high-availability.md quotes.
"""
import argparse
import dataclasses
import sys
import time
import types

from cluster import Failed
from machines import sandbox
from machines.checks import demand, eventually
from machines.clients import Client, fetch
from machines.machine import Machine
from machines.manual.page import Page
from machines.software import EXTRAS, SOURCES, Software, make_root, told

ADDRESS = types.SimpleNamespace(address='10.0.0.200')
OUTAGE_MAX = 40
# Only the waits before a replacement, which do not decide how long an outage is.
SOONER = {'stopAfterSeconds: 240, replaceLostAfterSeconds: 300': 'stopAfterSeconds: 30, replaceLostAfterSeconds: 45'}
FAULTS = {'power': (Machine.lose_power, Machine.power_on), 'link': (Machine.lose_network, Machine.regain_network)}
PAGE = Page('high-availability')


def place(order):
    fetch(ADDRESS, 'shop.example.com', f'/orders/{order}', 'PUT', timeout=2)


def orders():
    return set(fetch(ADDRESS, 'shop.example.com', '/orders').split())


def definition():
    text = (SOURCES / 'examples/ha-shop/shop.yaml').read_text()
    for printed, sooner in SOONER.items():
        demand(printed in text, f'the example lacks {printed}')
        text = text.replace(printed, sooner)
    return text


def deploy(rig):
    """On the cluster of rig.up(flat=True)."""
    rig.laptop.write('/root/examples/ha-shop/shop.yaml', definition())
    for command in 'openssl rand', 'synod apply', 'synod ingress enable':
        PAGE.type(rig.laptop, command)
    eventually(lambda: PAGE.type(rig.laptop, 'curl'))


def is_redundant(rig, lost=None):
    """Returns the primary's node, by PostgreSQL's own account."""
    lines = {node: node.processes() for node in rig.nodes if node is not lost}

    def running(*words):
        return [node for node in lines for line in lines[node] if all(word in line for word in words)]
    senders = running('walsender', 'streaming')
    demand(len(senders) == 2 and len(set(senders + running('walreceiver'))) == 3, 'no primary with two replicas')
    demand(len(running('python3 shop.py')) == 2, 'not two web servers')
    demand(len(set(rig.control_plane()) - {lost}) == 3, 'the control plane is not whole')
    return senders[0]


def survives(rig, client, node, fault):
    strike, repair = FAULTS[fault]
    eventually(lambda: client.works(time.monotonic() - 2))
    begin = time.monotonic()
    strike(node)
    try:
        eventually(lambda: is_redundant(rig, node), 200, 3)
        redundant = time.monotonic()
    except Failed:
        print(rig.laptop.attempt('set +e; exec 2>&1; synod status; synod ps; synod logs shop/db | tail -n 60').stdout)
        raise
    finally:
        repair(node)
    rig.wait_until_healthy(240)
    eventually(lambda: client.works(redundant))
    times = [begin, *sorted(at for at in client.acknowledged.copy().values() if at > begin)]
    outage = max(after - before for before, after in zip(times, times[1:]))
    print(f'            {outage:.1f} s without an order, redundant again after {redundant - begin:.0f} s')
    has_all_orders(client)
    demand(outage < OUTAGE_MAX, f'{outage:.1f} s without an order')


def has_all_orders(client):
    acknowledged = set(client.acknowledged.copy())
    lost = acknowledged - eventually(orders)
    demand(not lost, f'{len(lost)} of {len(acknowledged)} acknowledged orders are lost')


def other_teams_cannot_reconfigure(rig):
    script = ('import kazoo.client; zk = kazoo.client.KazooClient("local.coordinators.synod:2181"); zk.start(); '
              'path = "/shop/patroni/shop/config"; zk.set(path, b"{}")')
    printed = rig.synod(f"run --foreground --name pay/meddler --mem 128 -- /usr/bin/python3 -c '{script}' 2>&1",
                        user='pia', code=1)
    demand('NoAuthError' in printed, printed)


def test(rig, check):
    rig.up(control=4, flat=True)
    rig.synod('node set --replace-after 60s')
    deploy(rig)
    client = Client(place, 0.25)
    eventually(lambda: is_redundant(rig), 120, 3)
    check('other teams cannot reconfigure it', other_teams_cannot_reconfigure, rig)
    check('plan --lose expects it',
          lambda: [eventually(lambda: rig.synod(f'plan --lose {node}')) for node in rig.nodes])
    for fault in FAULTS:
        left = rig.nodes
        while left:
            primary = eventually(lambda: is_redundant(rig), 120, 3)
            node = primary if primary in left else left[0]
            left.remove(node)
            roles = [*['the primary'] * (node is primary),
                     *['the address'] * (f'{ADDRESS.address}/' in node.shell('ip -4 address'))]
            check(f'{node} loses its {fault}{"".join(f", with {role}" for role in roles)}',
                  survives, rig, client, node, fault)
    client.stop()
    check(f'all {len(client.acknowledged)} orders are there', has_all_orders, client)


def with_packages(software, options):
    packages = [told('dpkg-deb', '--field', software.package, 'Recommends').strip(), EXTRAS,
                *PAGE.command('apt install').split()[2:]]
    base = make_root(options.release, software.package, options.roots, ', '.join(packages))
    return dataclasses.replace(software, base=base)


def main(plays):
    """As sandbox.main(), on machines that have the packages which the page names."""
    parser = argparse.ArgumentParser(description=sys.modules['__main__'].__doc__)
    Software.add_flags(parser)
    options = parser.parse_args()
    return sandbox.with_software(options, lambda software: sandbox.play(with_packages(software, options), plays))


if __name__ == '__main__':
    sys.exit(main(test))
