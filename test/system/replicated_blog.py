#!/usr/bin/env python3
"""examples/blog: a client that knows one address keeps posting, while each machine loses its power and its link.

Prints the outages that docs/replicated-volumes.md quotes.
"""
import functools
import sys
import time

from machines import sandbox, wordpress
from machines.checks import demand, eventually
from machines.clients import Client
from machines.guest import Kernel
from machines.ledger import copies
from machines.software import SOURCES, make_root

ADDRESS = '10.0.0.200'
PROJECT = 'shop/blog'
OUTAGE_MAX = 40  # as in ha_shop.py


def set_up(rig):
    rig.up(control=3, flat=True)
    rig.synod(f'ingress enable --address {ADDRESS}')
    rig.add_guests(3)


def deploy(rig, blog):
    rig.laptop.write('/srv/blog/compose.yaml', (SOURCES / 'examples/blog/compose.yaml').read_text())
    rig.laptop.write('/srv/blog/.env', 'DB_PASSWORD=secret\n')
    rig.laptop.write('/srv/blog/uploads/old.txt', 'old' * 500)
    blog.uploads['old'] = '/uploads/old.txt'
    rig.synod(f'acl limit /shop ports={blog.port}')
    rig.laptop.shell(f'cd /srv/blog; synod compose --group /{PROJECT} up -d --replicate', 'ann', 900)
    eventually(lambda: blog.request('/wp-admin/install.php', timeout=60), 300, 3)
    blog.install()


def survives(rig, client, node, fault, waits_for_spare):
    eventually(lambda: client.works(time.monotonic() - 10))
    has_copy, begin = node in copies(rig, PROJECT), time.monotonic()
    node.lose_power() if fault == 'power' else node.lose_network()
    try:
        eventually(lambda: client.works(begin + 25), 120)  # by then the master has given up the node
        if has_copy and waits_for_spare:
            eventually(lambda: demand(node not in copies(rig, PROJECT), 'it still has a copy'), 1000)
            print(f'            two copies again after {time.monotonic() - begin:.0f} s')
    finally:
        node.power_on() if fault == 'power' else node.regain_network()
    copies(rig, PROJECT, within=300)
    rig.wait_until_healthy(240)
    eventually(functools.partial(client.works, time.monotonic()))
    times = [begin, *sorted(at for at in client.acknowledged.copy().values() if at > begin)]
    outage = max(after - before for before, after in zip(times, times[1:]))
    print(f'            {outage:.1f} s without a post')
    demand(outage < OUTAGE_MAX, f'{outage:.1f} s without a post')


def lose_each(rig, check, client):
    for fault in 'power', 'link':
        left = rig.nodes
        while left:
            primary, standby = copies(rig, PROJECT)
            node = primary if primary in left else left[-1]
            role = ('the primary' if node is primary else 'the standby' if node is standby else
                    'the address' if f'{ADDRESS}/' in node.shell('ip -4 address') else 'no copy')
            check(f'{node} loses its {fault}, with {role}', survives, rig, client, node, fault, left == rig.nodes)
            left.remove(node)


def test(root, rig, check):
    wordpress.push_images(rig.registry, root)
    set_up(rig)
    blog = wordpress.Blog(ADDRESS, 8000)
    deploy(rig, blog)
    client = Client(blog.post)
    lose_each(rig, check, client)
    client.stop()
    check(f'all {len(client.acknowledged)} posts and uploads are there', blog.has, client.acknowledged)


def prepare(software, options):
    root = make_root(options.release, software.package, options.roots, wordpress.PACKAGES)
    software.kernel = Kernel.prepare(options.roots, built=True)
    return functools.partial(test, root)


if __name__ == '__main__':
    sys.exit(sandbox.main_with(prepare))
