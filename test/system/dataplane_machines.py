#!/usr/bin/env python3
"""Three machines, each a network namespace: containers reach each other by the overlay, and calls to a virtual IP
avoid a machine that has fallen silent long before the cluster gives it up.

    dataplane_machines.py --synod PROGRAM

Needs root; 77 without. Where images cannot be run, the overlay's check is left out.
"""
import argparse
import os
import shutil
import sys
import time

from cluster import Failed, wait_for
from dataplane_clients import address_of, app_file, call_lines, demand, kept_http, kernel_state, server_app, works
from image_registry import Image, shell_files
from joining import SKIPPED, Machines
from names_clients import SRV, ask
from namespaces import Unavailable, enter, run

DNS = ('127.0.0.1', 8600)
SIZE = 300_000  # many packets of the largest size
BIG_PAGE = r'''socket(S, 2, 1, 6); bind(S, pack("Sna4x8", 2, 7777, "\0" x 4)) or die "bind: $!"; listen(S, 9);
while (accept(C, S)) { sysread(C, $_, 9999); print C "HTTP/1.0 200 OK\r\n\r\n", "x" x %d; close C }
''' % SIZE


def synod(machines, *words):
    return machines.on(1, *words, '--dir', machines.folder(1))


def containers_reach_each_other(machines):
    """At a port that no app declares."""
    if why_not := machines.why_no_images():
        print(f' the overlay is not tried: {why_not}')
        return
    layout = os.path.join(machines.directory, 'image')
    Image({}, [{**shell_files('perl', 'curl', 'sleep'), '/server': BIG_PAGE}]).write_layout(layout)
    call = 'curl -s -m 10 -o /dev/null -w "got %{size_download} from %{remote_ip}\\n" http://far.synod:7777/'
    for name, number, command in (('far', 2, 'exec perl /server'), ('near', 1, f'until {call}; do sleep 0.2; done')):
        synod(machines, 'apply', app_file(machines.directory, {
            'id': name, 'cmd': f'{command}; exec sleep 1000', 'cpus': 0.05, 'mem': 64,
            'constraints': [['hostname', 'IS', machines.switch.address(number)]],
            'networks': [{'mode': 'container/bridge'}],
            'container': {'type': 'DOCKER', 'docker': {'image': layout}, 'portMappings': []}}))
    wait_for('a call between containers', lambda: f'got {SIZE} from 10.128.2.' in synod(machines, 'logs', 'near'))
    address = machines.switch.visit(3, lambda: address_of(DNS, 'far.synod'))
    page = machines.switch.visit(3, lambda: run('curl', '-sS', '-m', '10', '--noproxy', '*', f'http://{address}:7777/'))
    demand(len(page) == SIZE, 'a third machine does not reach the container')
    for name in 'far', 'near':
        synod(machines, 'kill', name)
    print(' containers reach each other across machines', flush=True)


def a_silent_machine_is_avoided(machines):
    synod(machines, 'apply', app_file(machines.directory, server_app('/web', 3, constraints=[['hostname', 'UNIQUE']])))

    def measure():
        address = address_of(DNS, 'web.synod')
        calls = {'connection': lambda: call_lines(address), 'request': kept_http(address)}
        for name, call in calls.items():
            seen = set()
            wait_for(f'all instances by {name}', lambda call=call, seen=seen: seen.add(works(call)) or
                     len(seen - {None}) == 3)
        machines.switch.cut((3, 1), (1, 3))
        began, counted, bad = time.monotonic(), 0, []
        while time.monotonic() - began < 10:
            for name, call in calls.items():
                start = time.monotonic()
                try:
                    call()
                    trouble = time.monotonic() - start > 0.24 and 'waited'
                except (OSError, Failed) as error:
                    trouble, calls['request'] = repr(error), kept_http(address)
                if start - began >= 5:
                    counted += 1
                    bad += [f'{name}: {trouble}'] if trouble else []
            time.sleep(0.01)
        demand(len(ask(DNS, 'web.synod', SRV)[1]) == 3, 'the cluster has given the machine up: nothing was shown')
        demand(counted > 100 and len(bad) < 0.03 * counted, f'of {counted} calls from 5 s on: {bad}')
        print(f' {len(bad)} of {counted} calls failed or waited, from 5 s after a silent death on')
    try:
        machines.switch.visit(1, measure)
    finally:
        machines.switch.mend()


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
    try:
        machines.found('--overlay', '10.128.0.0/9')
        machines.allow('far near')
        for number in 2, 3:
            machines.add(number)
        containers_reach_each_other(machines)
        a_silent_machine_is_avoided(machines)
    finally:
        machines.end()
    for number in 1, 2, 3:
        left = kernel_state(*machines.switch.on(number))
        demand(not [line for line in left if 'synod_' in line or 'synodvx' in line or 'proto 89' in line], f'{left}')
    shutil.rmtree(machines.directory)
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'dataplane_machines.py: {failed}')
