#!/usr/bin/env python3
"""The ingress on a bad network: a machine that dies silently, and a client that loses packets.

    ingress_network.py --synod PROGRAM

Every machine is a network namespace. Nobody tells the ingress of the death. Exits with 77 without namespaces.
"""
import argparse
import contextlib
import hashlib
import http.client
import os
import subprocess
import sys
import tempfile
import threading
import time

import namespaces
from cluster import Failed, wait_for
from ingress_rig import App, Http2App, Ingress, pattern, row
from names import demand

MACHINES = (1, 2, 3)
DEAD = 3
SLOW = 0.24  # the second dial leaves after 250 ms


def call(address, host, method):
    """When it began, how long it took, and whether it succeeded."""
    began = time.monotonic()
    try:
        with contextlib.closing(http.client.HTTPConnection(*address, timeout=6)) as connection:
            connection.request(method, '/', b'x' if method == 'POST' else None, {'Host': host})
            response = connection.getresponse()
            response.read()
            is_good = response.status == 200
    except OSError:
        is_good = False
    return began, time.monotonic() - began, is_good


def a_silent_machine_is_avoided(switch, ingress, apps):
    kinds = (('get.test', 'GET'), ('post.test', 'POST'), ('rpc.test', 'POST'))
    calls, threads = {kind: [] for kind in kinds}, []

    def load(seconds):
        """Calls do not wait for one another, as those of many users."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            for kind in kinds:
                threads.append(threading.Thread(target=lambda kind=kind: calls[kind].append(call(ingress.address,
                                                                                                 *kind))))
                threads[-1].start()
            time.sleep(0.05)
    load(1)
    demand(all(app.requests for app in apps), 'an instance gets no calls')
    switch.cut((namespaces.CLIENTS, DEAD), (DEAD, namespaces.CLIENTS))
    died = time.monotonic()
    load(12)
    for thread in threads:
        thread.join()
    for kind, made in calls.items():
        late = [(took, is_good) for began, took, is_good in made if began > died + 5]
        bad = [one for one in late if one[0] > SLOW or not one[1]]
        print(f' {kind[0]}: {len(bad)} of {len(late)} calls failed or waited from 5 s after the death on', flush=True)
        demand(len(bad) < 0.03 * len(late), f'{kind}: {bad}')
    demand(all(is_good for _, _, is_good in calls[kinds[0]]), 'a GET failed although other instances were there')
    switch.mend()


def the_machine_is_used_again(ingress, app):
    app.requests.clear()
    wait_for('a call of the machine that is back', lambda: call(ingress.address, 'get.test', 'GET') and app.requests,
             timeout=40, interval=0.2)


def a_lossy_client_gets_everything(switch, ingress, folder):
    size = 400_000
    with open(f'{folder}/body', 'wb') as out:
        out.write(pattern(size))
    switch.lose(3)
    url = 'https://%s:%d' % ingress.tls_address
    curl = [*switch.on(namespaces.LONELY), 'curl', '-sSk', '--noproxy', '*', '-m', '60', '-H', 'Host: get.test']
    clients = []
    for flags in (['--http2'], ['--http1.1'], ['--http1.1', '-H', 'Connection: close', '--limit-rate', '100k']):
        for words, wanted in (([f'{url}/bytes/{size}'], pattern(size)),
                              (['--data-binary', f'@{folder}/body', f'{url}/digest'],
                               hashlib.sha256(pattern(size)).hexdigest().encode())):
            clients.append((subprocess.Popen([*curl, *flags, *words], stdout=subprocess.PIPE), wanted))
    for client, wanted in clients:
        demand(client.communicate()[0] == wanted, f'with lost packets: {client.args}')
    switch.check_effect()
    switch.mend()


def main():
    arguments = argparse.ArgumentParser()
    arguments.add_argument('--synod', required=True)
    options = arguments.parse_args()
    try:
        namespaces.enter()
    except namespaces.Unavailable as why:
        print(f'skipped: {why}')
        return 77
    switch = namespaces.Switch(MACHINES)
    apps = {name: [switch.visit(n, lambda kind=kind, n=n: kind(switch.address(n))) for n in MACHINES]
            for name, kind in (('get', App), ('post', App), ('rpc', Http2App))}
    rows = [row(name, [app.address for app in some], 'grpc' if name == 'rpc' else 'http') for name,
            some in apps.items()]
    with tempfile.TemporaryDirectory() as folder, \
            Ingress(os.path.abspath(options.synod), folder, rows, ip=switch.address(namespaces.CLIENTS),
                    prefix=['setpriv', '--pdeathsig', 'KILL']) as ingress:
        a_silent_machine_is_avoided(switch, ingress, [app for some in apps.values() for app in some])
        the_machine_is_used_again(ingress, apps['get'][DEAD - 1])
        a_lossy_client_gets_everything(switch, ingress, folder)
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'ingress_network.py: {failed}')
