"""Apps and callers for the tests of the data plane."""
import http.client
import json
import os
import socket
import subprocess
import threading
import time

from cluster import Failed, wait_for
from names_clients import ask

# Each port answers with the task's name: HTTP at the first, lines at the second, datagrams at the third. The line
# "flood N" is answered by N bytes and the end of the connection.
SERVER = '''exec /usr/bin/python3 -c "
import http.server, os, socket, socketserver, threading
me = os.environ['MESOS_TASK_ID'].encode()
class Page(http.server.BaseHTTPRequestHandler):
    protocol_version, wbufsize = 'HTTP/1.1', -1
    def do_GET(self):
        self.send_response(200); self.send_header('Content-Length', len(me)); self.end_headers(); self.wfile.write(me)
    def log_message(self, *_): pass
class Lines(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            if line.startswith(b'flood'): return self.wfile.write(bytes(int(line.split()[1])))
            self.wfile.write(me + bytes([10]))
def at(n): return '', int(os.environ['PORT%d' % n])
socketserver.TCPServer.request_queue_size, socketserver.TCPServer.allow_reuse_address = 128, True
udp = socket.socket(type=socket.SOCK_DGRAM); udp.bind(at(2))
for server in socketserver.ThreadingTCPServer(at(1), Lines), socketserver.ThreadingTCPServer(at(0), Page):
    threading.Thread(target=server.serve_forever).start()
while True: udp.sendto(me, udp.recvfrom(99)[1])"'''
HTTP, LINES, UDP = 80, 5432, 8125


def demand(truth, what):
    if not truth:
        raise Failed(what)


def server_app(name, instances, **more):
    return {'id': name, 'cmd': SERVER, 'cpus': 0.05, 'mem': 64, 'instances': instances,
            'portDefinitions': [{'port': HTTP, 'name': 'http'}, {'port': LINES}, {'port': UDP, 'protocol': 'udp'}],
            'healthChecks': [{'protocol': 'MESOS_TCP', 'intervalSeconds': 1, 'gracePeriodSeconds': 60}], **more}


def app_file(folder, app):
    path = os.path.join(folder, app['id'].replace('/', '_') + '.json')
    with open(path, 'w', encoding='utf-8') as out:
        json.dump(app, out)
    return path


def address_of(dns, name):
    def answer():
        try:
            return ask(dns, name)[1]
        except OSError:
            return []
    return wait_for(f'an address of {name}', answer)[0]


def exchange(connection):
    connection.sendall(b'?\n')
    line = connection.recv(200)
    if not line:
        raise ConnectionError('closed without an answer')
    return line.decode().strip()


def call_lines(address):
    with socket.create_connection((address, LINES), 10) as connection:
        return exchange(connection)


def call_udp(address):
    with socket.socket(type=socket.SOCK_DGRAM) as caller:
        caller.settimeout(10)
        caller.connect((address, UDP))
        caller.send(b'?')
        return caller.recv(200).decode()


def kept_http(address):
    """A function that makes a request; it reconnects only when the server has asked for that."""
    connection = http.client.HTTPConnection(address, HTTP, timeout=10)

    def get():
        connection.request('GET', '/')
        response = connection.getresponse()
        body = response.read().decode()
        demand(response.status == 200, f'{response.status} {body}')
        return body
    return get


def works(call):
    try:
        return call()
    except OSError:
        return None


def kernel_state(*prefix):
    """What Synod may have put into the kernel of a network namespace."""
    script = 'nft list tables; ip route show table all; ip -o link'
    lines = subprocess.run([*prefix, 'sh', '-c', script], capture_output=True, text=True, check=True).stdout
    return [line for line in lines.splitlines() if 'synod' in line or ' proto 8' in line]


class Load:
    """Makes each of the calls over and over, in threads of the network namespace where it was entered."""

    def __init__(self, **calls):
        self.stopped = threading.Event()
        self.counts = dict.fromkeys(calls, 0)
        self.failures = []
        self.threads = [threading.Thread(target=self.repeat, args=item, daemon=True) for item in calls.items()]

    def repeat(self, name, call):
        until = time.monotonic() + 600
        while not self.stopped.wait(0.01) and time.monotonic() < until:
            try:
                call()
            except (OSError, http.client.HTTPException, Failed) as error:
                self.failures.append(f'{name}, call {self.counts[name]}: {error!r}')
            self.counts[name] += 1

    def await_more(self, calls=10):
        goal = {name: count + calls for name, count in self.counts.items()}
        wait_for('more calls', lambda: self.failures or all(self.counts[name] >= goal[name] for name in goal))

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        self.await_more()
        return self

    def __exit__(self, kind, *_):
        if kind is None:
            self.await_more()
        self.stopped.set()
        for thread in self.threads:
            thread.join()
        demand(kind or not self.failures, f'{len(self.failures)} calls failed: {self.failures[:5]}')
