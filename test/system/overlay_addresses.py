#!/usr/bin/env python3
"""The container overlay between a plain machine, one with a routed address on lo, and one behind 1:1 NAT.

    overlay_addresses.py --synod PROGRAM

Every machine is a network namespace. Needs root and images; 77 without.
"""
import argparse
import json
import os
import shutil
import sys

from cluster import Failed, wait_for
from dataplane_clients import address_of, app_file, demand
from dataplane_machines import BIG_PAGE, DNS, SIZE, synod
from image_registry import Image, shell_files
from joining import SKIPPED, Machines
from namespaces import Unavailable, enter, run

ROUTED, PUBLIC = '192.0.2.2', '192.0.2.3'
# It does not lead the machine's own packets back to it.
NAT = f'''table ip provider {{
  chain in {{ type nat hook prerouting priority -150; iifname lan ip daddr {PUBLIC} dnat to 10.0.0.3; }}
  chain out {{ type nat hook postrouting priority 50; oifname lan snat to {PUBLIC}; }}
}}'''


def lay_out(switch):
    for number, words in ((2, f'addr add {ROUTED}/32 dev lo'), (2, f'route add 10.0.0.1 dev lan src {ROUTED}'),
                          (2, f'route add {PUBLIC} via 10.0.0.3 src {ROUTED}'), (3, f'route add {ROUTED} via 10.0.0.2'),
                          (1, f'route add {ROUTED} via 10.0.0.2'), (1, f'route add {PUBLIC} via 10.0.0.3')):
        run('ip', *switch.at(number), *words.split())
    run(*switch.on(3), 'nft', '-f', '-', text=NAT)


def start_behind_nat(machines):
    """By hand, since `synod join` needs a path without NAT."""
    ca, own = machines.folder(1) + '/ca', machines.switch.address(3)
    machines.on(1, 'tls', 'init', f'h3,{own},{PUBLIC}', '--dir', ca)
    zk = f'zk://{machines.switch.address(1)}:2181/mesos?tls={ca}/h3.pem'
    machines.start_by_hand(3, zk, f'{ca}/h3.pem', {'agent': [
        f'--master={zk}', f'--hostname={own}', f'--advertise_ip={PUBLIC}', '--container_overlay=10.128.0.0/9']})


def play(machines):
    switch, layout = machines.switch, os.path.join(machines.directory, 'image')
    Image({}, [{**shell_files('perl'), '/server': BIG_PAGE}]).write_layout(layout)

    def page(number, address):
        try:
            return run(*switch.on(number), 'curl', '-sS', '-m', '2', '--noproxy', '*', f'http://{address}:7777/')
        except Failed:
            return ''

    for name, host, callers in ('routed', ROUTED, (1, 3)), ('natted', switch.address(3), (1, 2)):
        synod(machines, 'apply', '--timeout', '30s', app_file(machines.directory, {
            'id': name, 'args': ['perl', '/server'], 'cpus': 0.05, 'mem': 64, 'taskKillGracePeriodSeconds': 0,
            'constraints': [['hostname', 'IS', host]], 'networks': [{'mode': 'container/bridge'}],
            'container': {'type': 'DOCKER', 'docker': {'image': layout}, 'portMappings': []}}))
        for number in callers:
            wait_for(f'{name} from machine {number}', lambda number=number, name=name: len(page(
                number, switch.visit(number, lambda: address_of(DNS, f'{name}.synod')))) == SIZE, interval=0.3)
        print(f' {name}: its container is reached', flush=True)

    def problems():
        return {one['code']: one['text'] for one in json.loads(synod(machines, 'status', '-q', 'health.problems'))}

    def is_reported():
        return f'the container overlay does not reach {PUBLIC}' in synod(machines, 'explain', 'natted')
    run(*switch.on(3), 'nft', 'add table ip wall; add chain ip wall in { type filter hook input priority 0; }; '
        'add rule ip wall in udp dport 8487 drop')
    wait_for('the report of a broken overlay', is_reported, interval=0.5)
    wait_for('the same in the status', lambda: f'to {PUBLIC}' in problems().get('OverlayBroken', ''), interval=0.5)
    doctor = machines.on(1, 'doctor', '--dir', machines.folder(1), code=1)
    demand('overlay carries no traffic' in doctor, doctor)
    run(*switch.on(3), 'nft', 'delete table ip wall')
    wait_for('the report to end', lambda: not is_reported() and 'OverlayBroken' not in problems(), interval=0.5)
    print(' a broken overlay is reported', flush=True)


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
    lay_out(machines.switch)
    try:
        machines.found('--overlay', '10.128.0.0/9')
        machines.allow('routed natted')
        if why_not := machines.why_no_images():
            print(f'skipped: {why_not}')
            return SKIPPED
        machines.add(2)
        start_behind_nat(machines)
        play(machines)
    finally:
        machines.end()
    shutil.rmtree(machines.directory)
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'overlay_addresses.py: {failed}')
