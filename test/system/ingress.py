#!/usr/bin/env python3
"""The way in from outside: apps by host names and paths, in clear text and by TLS, while they change and leaders fall.

    ingress.py --synod PROGRAM
"""
import argparse
import base64
import hashlib
import http.client
import json
import os
import resource
import signal
import socket
import ssl
import subprocess
import sys
import threading
import time
import urllib.request

from cluster import Cluster, Failed, wait_for
from names import demand, leader, pids

SERVER = r'''exec /usr/bin/python3 -c "
import http.server, os, base64, hashlib
class Page(http.server.BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'
    def say(self, text):
        self.send_response(200); self.send_header('Content-Length', str(len(text))); self.end_headers()
        self.wfile.write(text)
    def do_GET(self):
        if self.path == '/socket':
            key = self.headers['Sec-WebSocket-Key'] + '258EAFA5-E914-47DA-95CA-C5AB0DC85B11'
            self.send_response(101); self.send_header('Upgrade', 'websocket'); self.send_header('Connection', 'Upgrade')
            self.send_header('Sec-WebSocket-Accept', base64.b64encode(hashlib.sha1(key.encode()).digest()).decode())
            self.end_headers()
            while piece := self.connection.recv(1000): self.connection.sendall(piece[::-1])
            self.close_connection = True
        elif self.path.startswith('/zeros/'):
            self.say(bytes(int(self.path[7:])))
        elif self.path == '/chunks':
            self.send_response(200); self.send_header('Transfer-Encoding', 'chunked'); self.end_headers()
            for piece in (b'one', b'two'): self.wfile.write(b'%x\r\n%s\r\n' % (len(piece), piece))
            self.wfile.write(b'0\r\n\r\n')
        else:
            self.say((os.environ['EDITION'] + ' ' + str(self.headers['X-Forwarded-For']) + ' ' + self.path).encode())
    def do_POST(self):
        if 'chunked' in self.headers.get('Transfer-Encoding', ''):
            body = b''
            while size := int(self.rfile.readline(), 16): body += self.rfile.read(size); self.rfile.readline()
            self.rfile.readline()
        else: body = self.rfile.read(int(self.headers['Content-Length']))
        self.say(hashlib.sha256(body).hexdigest().encode())
    def log_message(self, *_): pass
http.server.ThreadingHTTPServer.request_queue_size = 100
http.server.ThreadingHTTPServer(('127.0.0.1', int(os.environ['PORT0'])), Page).serve_forever()"'''


def app(name, edition='1', instances=2, **labels):
    return {'id': name, 'cmd': SERVER, 'cpus': 0.1, 'mem': 32, 'instances': instances, 'env': {'EDITION': edition},
            'portDefinitions': [{'port': 0, 'name': 'http'}], 'labels': labels,
            'healthChecks': [{'protocol': 'MESOS_HTTP', 'path': '/', 'intervalSeconds': 1, 'gracePeriodSeconds': 60,
                              'delaySeconds': 0}]}


def put(cluster, one, wait=True):
    path = os.path.join(cluster.directory, 'app.json')
    with open(path, 'w', encoding='utf-8') as out:
        json.dump(one, out)
    if wait:
        cluster.run('apply', path)
    else:
        return subprocess.Popen([cluster.synod, 'apply', '--dir', cluster.directory, path], stdout=subprocess.DEVNULL)


class Ingress:
    def __init__(self, cluster):
        self.port, self.tls_port, self.metrics_port = (cluster.base_port + n for n in (44, 45, 46))
        self.certificates = os.path.join(cluster.directory, 'certificates')
        os.makedirs(self.certificates)
        for host in ('shop.example.com', 'other.example.com'):
            subprocess.run(['openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes',
                            '-days', '2', '-subj', f'/CN={host}', '-addext', f'subjectAltName=DNS:{host}', '-keyout',
                            'key', '-out', f'{host}.pem'], cwd=self.certificates, capture_output=True, check=True)
            with open(f'{self.certificates}/key') as key, open(f'{self.certificates}/{host}.pem', 'a') as out:
                out.write(key.read())
            os.remove(f'{self.certificates}/key')
        self.log = open(os.path.join(cluster.directory, 'ingress.log'), 'w')
        self.process = subprocess.Popen(
            [cluster.synod, 'ingress', '--dir', cluster.directory, '--ip', '127.0.0.1', '--port', str(self.port),
             '--tls_port', str(self.tls_port), '--certificates', self.certificates, '--metrics_port',
             str(self.metrics_port), '--timeout', '5s'], stderr=self.log)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.terminate()
        demand(self.process.wait(timeout=20) == 0, 'the way in did not end well')
        self.log.close()

    def ask(self, host, path='/', method='GET', body=None, headers=None):
        """Status and text; (0, '') if nobody listens."""
        connection = http.client.HTTPConnection('127.0.0.1', self.port, timeout=20)
        try:
            connection.request(method, path, body, {'Host': host, **(headers or {})})
            answer = connection.getresponse()
            return answer.status, answer.read().decode()
        except ConnectionRefusedError:
            return 0, ''
        finally:
            connection.close()

    def is_open(self):
        try:
            return self.ask('shop.example.com')[0] == 200
        except ConnectionResetError:  # it has only looked whether the port is free
            return False

    def raw(self, sent, until=b''):
        with socket.create_connection(('127.0.0.1', self.port), timeout=20) as s:
            s.sendall(sent)
            got = b''
            while piece := s.recv(65536):
                got += piece
                if until and until in got:
                    break
            return got


class Callers:
    """Call all the time, each over a connection that it keeps as long as it can."""

    def __init__(self, port, count=4):
        self.port, self.calls, self.complaints, self.heard, self.over = port, 0, [], set(), False
        self.threads = [threading.Thread(target=self.run, daemon=True) for _ in range(count)]
        for thread in self.threads:
            thread.start()

    def run(self):
        connection = http.client.HTTPConnection('127.0.0.1', self.port, timeout=20)
        while not self.over:
            try:
                connection.request('GET', '/', headers={'Host': 'shop.example.com'})
                answer = connection.getresponse()
                text = answer.read().decode()
                if answer.status != 200:
                    self.complaints.append(f'{answer.status} {text}')
                self.heard.add(text.split()[0])
            except (OSError, http.client.HTTPException) as error:
                self.complaints.append(repr(error))
                connection.close()
            self.calls += 1
            time.sleep(0.002)

    def end(self):
        self.over = True
        for thread in self.threads:
            thread.join()


def carries_what_http_has(door):
    demand(door.ask('shop.example.com', '/x?y=%2F') == (200, '1 127.0.0.1 /x?y=%2F'), 'a request')
    forged = {'X-Forwarded-For': '1.2.3.4'}
    demand(door.ask('shop.example.com', '/', headers=forged)[1] == '1 127.0.0.1 /', 'a forged address')
    demand(door.ask('shop.example.com', '/api/x')[1].startswith('api '), 'the longer path')
    demand(door.ask('nobody.example.com')[0] == 404, 'a host that nobody has')
    demand(door.ask('shop.example.com', '/chunks') == (200, 'onetwo'), 'an answer in pieces')
    body = os.urandom(5_000_000)
    wanted = hashlib.sha256(body).hexdigest()
    demand(door.ask('shop.example.com', '/', 'POST', body) == (200, wanted), 'a long body')
    pieces = (body[at:at + 100_000] for at in range(0, len(body), 100_000))
    demand(door.ask('shop.example.com', '/', 'POST', pieces) == (200, wanted), 'a body in pieces')
    key = base64.b64encode(os.urandom(16)).decode()
    with socket.create_connection(('127.0.0.1', door.port), timeout=10) as s:
        s.sendall((f'GET /socket HTTP/1.1\r\nHost: shop.example.com\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n'
                   f'Sec-WebSocket-Key: {key}\r\n\r\n').encode())
        head = b''
        while b'\r\n\r\n' not in head:
            head += s.recv(1000)
        demand(b' 101 ' in head and b'Sec-WebSocket-Accept' in head, f'a WebSocket: {head!r}')
        s.sendall(b'abc')
        demand(s.recv(10) == b'cba', 'bytes of a WebSocket')


def refuses_what_is_wrong(door):
    begin = b'GET / HTTP/1.1\r\nHost: shop.example.com\r\n'
    for sent, status in ((b'nonsense\r\n\r\n', b'400'), (b'GET / HTTP/1.1\r\n\r\n', b'400'),
                         (begin + b'Host: other\r\n\r\n', b'400'),
                         (begin + b'X: ' + b'x' * 70_000 + b'\r\n\r\n', b'431'),
                         (begin + b'Content-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n', b'400'),
                         (b'CONNECT shop.example.com:443 HTTP/1.1\r\nHost: shop.example.com\r\n\r\n', b'400')):
        got = door.raw(sent)
        demand(got.split(b' ')[1:2] == [status], f'{sent[:60]!r}: {got[:100]!r}')
    two = door.raw(begin + b'\r\n' + begin + b'Connection: close\r\n\r\n')
    demand(two.count(b'HTTP/1.1 200') == 2, f'two requests at once: {two!r}')
    old = door.raw(b'GET /chunks HTTP/1.0\r\nHost: shop.example.com\r\n\r\n')
    demand(old.endswith(b'\r\n\r\nonetwo'), f'HTTP/1.0: {old!r}')


def survives_what_claims_to_be_huge(door):
    begin = b'POST / HTTP/1.1\r\nHost: shop.example.com\r\n'
    trailer = b'Transfer-Encoding: chunked\r\n\r\n0\r\nX: ' + b'x' * 70_000 + b'\r\n\r\n'
    for sent in (begin + b'Content-Length: 999999999999999\r\n\r\nx', begin + trailer):
        with socket.create_connection(('127.0.0.1', door.port), timeout=20) as s:
            s.sendall(sent)
            s.shutdown(socket.SHUT_WR)
            demand(s.recv(12) in (b'HTTP/1.1 400', b'HTTP/1.1 502'), f'{sent[:90]!r}')
        demand(door.is_open(), f'the ingress is gone after {sent[:90]!r}')


def own_answers_to_head_have_no_body(door):
    for host in (b'nobody.example.com', b'none.example.com'):
        got = door.raw(b'HEAD / HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n' % host)
        demand(got.endswith(b'\r\n\r\n'), f'HEAD for {host!r}: {got!r}')


def slow_downloads_are_whole(door):
    """Of sizes around what the kernel buffers, so that some end while the ingress still holds their last bytes."""
    def begin(size):
        s = socket.socket()
        s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        s.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1000)  # or the sender's buffer grows to megabytes
        s.settimeout(20)
        s.connect(('127.0.0.1', door.port))
        s.sendall(b'GET /zeros/%d HTTP/1.1\r\nHost: shop.example.com\r\nConnection: close\r\n\r\n' % size)
        return s
    downloads = {size: begin(size) for size in range(100_000, 700_000, 25_000)}
    time.sleep(3.5)  # the slowness that is tested: longer than a closing stream waits, shorter than --timeout
    for _ in range(4):
        demand(door.ask('shop.example.com')[0] == 200, 'a request beside slow downloads')
    for size, s in downloads.items():
        with s, s.makefile('rb') as stream:
            got = len(stream.read().partition(b'\r\n\r\n')[2])
        demand(got == size, f'a slow client got {got} of {size} bytes')


def slow_ones_are_let_go(door):
    """Who sends a head byte by byte holds nobody up, and not for ever."""
    slow = [socket.create_connection(('127.0.0.1', door.port), timeout=30) for _ in range(50)]
    for one in slow:
        one.sendall(b'GET / HT')
    demand(door.ask('shop.example.com')[0] == 200, 'others wait for slow ones')
    began = time.monotonic()
    for one in slow:
        demand(b' 408 ' in one.recv(1000), 'a slow one')
        one.close()
    demand(time.monotonic() - began < 20, 'slow ones stay')


def certificates_fit_the_host(door):
    for host, status in (('shop.example.com', 200), ('other.example.com', 404)):
        context = ssl.create_default_context(cafile=f'{door.certificates}/{host}.pem')
        with socket.create_connection(('127.0.0.1', door.tls_port), timeout=10) as plain:
            with context.wrap_socket(plain, server_hostname=host) as s:
                s.sendall(f'GET / HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n'.encode())
                demand(f' {status} '.encode() in s.recv(1000), f'https for {host}')
        # curl offers h2 first, as browsers do.
        out = subprocess.run(['curl', '-sS', '--noproxy', '*', '-m', '20', '-o', '/dev/null', '-w', '%{http_code}',
                              '--cacert', f'{door.certificates}/{host}.pem', '--resolve',
                              f'{host}:{door.tls_port}:127.0.0.1', f'https://{host}:{door.tls_port}/'],
                             capture_output=True, text=True)
        demand(out.stdout == str(status), f'curl for {host}: {out.stdout} {out.stderr}')


def changes_are_not_noticed(cluster, door):
    callers = Callers(door.port)
    put(cluster, app('/shop/web', '2', ingress='shop.example.com'))
    changing = put(cluster, app('/shop/web', '3', ingress='shop.example.com'), wait=False)
    os.kill(pids(cluster, 'services')[leader(cluster)], signal.SIGKILL)
    os.kill(pids(cluster, 'master')[cluster.status()['leader']['master']['address']], signal.SIGKILL)
    wait_for('the third edition', lambda: '3' in callers.heard, timeout=60)
    changing.wait(timeout=60)
    callers.end()
    demand(not callers.complaints, f'{len(callers.complaints)} of {callers.calls} calls: {callers.complaints[:3]}')
    print(f' {callers.calls} calls during two changes and the deaths of two leaders, none refused', flush=True)


def the_first_instance_is_waited_for(cluster, door):
    put(cluster, {**app('/later', instances=0, ingress='later.example.com'),
                  'labels': {'ingress': 'later.example.com', 'discovery.wait': '30s'}})
    answers = []

    def call():
        answer = door.ask('later.example.com')
        answers.append(answer)
        return answer[0] != 404  # else the door has not heard of the host yet
    caller = threading.Thread(target=lambda: wait_for('its host', call))
    caller.start()
    cluster.run('scale', 'later', '1')
    caller.join(timeout=40)
    demand(answers and answers[-1][0] == 200, f'a caller who waits: {answers}')
    demand(door.ask('none.example.com')[0] == 503, 'an app without instances')


def descriptor_limits(cluster):
    """The cluster was started with the usual soft limit."""
    for role in ('coordinator', 'master', 'agent', 'services'):
        for pid in pids(cluster, role).values():
            demand(resource.prlimit(pid, resource.RLIMIT_NOFILE)[0] > 1024, f'{role} keeps the usual descriptor limit')
    put(cluster, {'id': '/limit', 'cmd': 'echo "limit $(ulimit -n)."; exec sleep 1000', 'cpus': 0.1, 'mem': 32})
    wait_for('a task with the usual limit', lambda: 'limit 1024.' in cluster.run('logs', 'limit', check=False).stdout)


def metrics(door):
    with urllib.request.urlopen(f'http://127.0.0.1:{door.metrics_port}/metrics', timeout=10) as answer:
        return answer.read().decode()


def main():
    arguments = argparse.ArgumentParser()
    arguments.add_argument('--synod', required=True)
    options = arguments.parse_args()
    resource.setrlimit(resource.RLIMIT_NOFILE, (1024, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
    with Cluster(options.synod, services=2) as cluster:
        descriptor_limits(cluster)
        put(cluster, app('/shop/web', ingress='shop.example.com'))
        put(cluster, app('/api', 'api', 1, ingress='shop.example.com/api'))
        put(cluster, app('/none', instances=0, ingress='none.example.com'))
        with Ingress(cluster) as door:
            wait_for('the way in', door.is_open)
            for step in (carries_what_http_has, refuses_what_is_wrong, certificates_fit_the_host,
                         survives_what_claims_to_be_huge, own_answers_to_head_have_no_body, slow_downloads_are_whole,
                         slow_ones_are_let_go):
                step(door)
                print(f' {step.__name__}', flush=True)
            changes_are_not_noticed(cluster, door)
            the_first_instance_is_waited_for(cluster, door)
            routes = [line.split() for line in cluster.run('ingress', 'routes').stdout.splitlines()]
            demand(['shop.example.com', '/api', '/api', 'http', 'active'] in routes, f'routes: {routes}')
            told = metrics(door)
            demand('synod_requests_total{from="ingress",to="/shop/web",code="200"}' in told, f'metrics: {told}')
            demand('to="/none"' in told, f'metrics: {told}')
            cluster.run('kill', 'none')
            wait_for('the counters of a deleted app to go', lambda: 'to="/none"' not in metrics(door))
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'ingress.py: {failed}')
