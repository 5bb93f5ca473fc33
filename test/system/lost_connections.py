#!/usr/bin/env python3
"""Open connections through a virtual IP and the ingress end when their instance's node is given up, and not before.

    lost_connections.py --synod PROGRAM

Machine 1 is the control plane, 2 runs the apps, and the callers are on 3. Needs root; 77 without.
"""
import argparse
import concurrent.futures
import os
import shutil
import socket
import subprocess
import sys
import time

from cluster import Failed, wait_for
from dataplane_clients import HTTP, LINES, address_of, app_file, call_lines, demand, exchange, server_app, works
from joining import SKIPPED, Machines
from names_clients import SRV, ask
from namespaces import Unavailable, enter

DNS = ('127.0.0.1', 8600)
INGRESS = ('127.0.0.1', 8000)
POST = b'POST / HTTP/1.1\r\nHost: db.test\r\nContent-Length: 1\r\n\r\nx'
# A response that only the end of its connection delimits.
EVENTS = '''    def do_PUT(self):
        self.wfile.write(b'HTTP/1.1 200 OK' + bytes([13, 10] * 2) + me); self.wfile.flush(); self.do_POST()
    def do_POST(self): threading.Event().wait()
    def log_message'''


def connect(address, request=b''):
    connection = socket.create_connection(address, 30)
    connection.sendall(request)
    return connection


def receive_until(connection, wanted):
    received = b''
    while wanted not in received:
        piece = connection.recv(4096)
        demand(piece, f'no {wanted} in {received}')
        received += piece
    return connection


def ending(connection):
    """What it gets next, and when."""
    try:
        return connection.recv(12).decode(), time.monotonic()
    except OSError as error:
        return type(error).__name__, time.monotonic()


def play(machines):
    switch = machines.switch

    def synod(*words, code=0):
        return machines.on(1, *words, '--dir', machines.folder(1), code=code)

    for name in 'db', 'old':
        app = server_app(name, 1, constraints=[['hostname', 'IS', switch.address(2)]],
                         labels={'ingress': f'{name}.test'}, taskKillGracePeriodSeconds=40 if name == 'old' else 1)
        app['cmd'] = "trap '' TERM; " + app['cmd'].replace('    def log_message', EVENTS)
        synod('apply', app_file(machines.directory, app))
    db, old = address_of(DNS, 'db.synod'), address_of(DNS, 'old.synod')
    wait_for('the virtual IPs', lambda: works(lambda: call_lines(db) and call_lines(old)))
    wait_for('the ingress', lambda: works(
        lambda: connect(INGRESS, b'GET / HTTP/1.1\r\nHost: db.test\r\n\r\n').recv(12) == b'HTTP/1.1 200'))
    lines = {'idle': connect((db, LINES)), 'asking': connect((db, LINES)), 'draining': connect((old, LINES))}
    for connection in lines.values():
        exchange(connection)
    put = POST.replace(b'POST', b'PUT')
    streams = {f'a response {name}': receive_until(connect(address, put), b'db.')
               for name, address in (('by the virtual IP', (db, HTTP)), ('by the ingress', INGRESS))}
    requests = {'a request by the virtual IP': connect((db, HTTP), POST), 'one by the ingress': connect(INGRESS, POST)}

    synod('scale', 'old', '0', '--timeout', '1s', code=4)
    wait_for('the instance to be withdrawn', lambda: not ask(DNS, 'old.synod', SRV)[1])
    switch.cut((1, 2), (2, 1), (1, 3), (3, 1))
    until = time.monotonic() + 5
    while time.monotonic() < until:
        for connection in lines.values():
            exchange(connection)
        time.sleep(0.2)
    switch.mend()
    print(' connections outlast draining and the loss of the control plane', flush=True)

    switch.cut((2, 1), (1, 2), (2, 3), (3, 2))
    lines['asking'].sendall(b'?\n')
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        ends = {name: pool.submit(ending, one) for name, one in {**lines, **streams, **requests}.items()}
        synod('drain', '--gone', '--now', switch.address(2))
        wait_for('the instance to be given up', lambda: not ask(DNS, 'db.synod', SRV)[1])
        given_up = time.monotonic()
    for name, end in ends.items():
        got, at = end.result()
        print(f' {name}: {got} after {at - given_up:.1f} s', flush=True)
        demand(got == ('HTTP/1.1 502' if name in requests else 'ConnectionResetError'), f'{name}: {got}')
        demand(0 < at - given_up < 5, f'{name} ended after {at - given_up:.1f} s')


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
        machines.found()
        for number in 2, 3:
            machines.add(number)
        with subprocess.Popen([*machines.switch.on(3), machines.synod, 'ingress', f'--zk={machines.zk(1, by=3)}',
                               f'--tls={machines.certificate(3)}', f'--port={INGRESS[1]}'],
                              stderr=subprocess.DEVNULL) as ingress:
            try:
                machines.switch.visit(3, lambda: play(machines))
            finally:
                ingress.kill()
    finally:
        machines.switch.mend()
        machines.end()
    shutil.rmtree(machines.directory)
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'lost_connections.py: {failed}')
