#!/usr/bin/env python3
"""The ingress between real clients and apps: HTTP/2 on both sides, connection reuse, certificates, the access log.

    ingress_protocols.py --synod PROGRAM [--only NAME,...]
"""
import argparse
import concurrent.futures
import contextlib
import hashlib
import http.client
import json
import os
import random
import re
import resource
import socket
import ssl
import struct
import subprocess
import sys
import tempfile
import time
import urllib.request

from cluster import Failed, wait_for
from ingress_rig import App, Http2App, Http2Client, Ingress, certificate, pattern, row
from names import demand
from odd_http import Reader

INNER = b'GET /smuggled HTTP/1.1\r\nHost: web.test\r\n\r\n'


class Checks:
    def __init__(self, ingress, web, rpc):
        self.ingress, self.web, self.rpc = ingress, web, rpc

    def ask(self, path, method='GET', body=None, host='web.test', source='127.0.0.1'):
        connection = http.client.HTTPConnection(*self.ingress.address, timeout=20, source_address=(source, 0))
        with contextlib.closing(connection):
            connection.request(method, path, body, {'Host': host})
            response = connection.getresponse()
            return response.status, response.read()

    def an_authenticated_connection_is_not_shared(self):
        def opened(connection, method='GET', **fields):
            connection.request(method, '/', b'x' if method == 'POST' else None, {'Host': 'web.test', **fields})
            response = connection.getresponse()
            response.read()
            demand(response.status == 200, f'{method}: {response.status}')
            return self.web.connections - before
        self.ask('/')  # leaves a shared connection
        before = self.web.connections
        with contextlib.closing(http.client.HTTPConnection(*self.ingress.address, timeout=20)) as connection:
            counts = [opened(connection, Authorization='NTLM TlRM'), opened(connection, 'POST'), opened(connection)]
        demand(counts == [1] * 3, f'new connections after each request: {counts}')

    def curl(self, path, *flags, host='web.test'):
        port = self.ingress.tls_address[1]
        return subprocess.run(['curl', '-sSk', '--noproxy', '*', '-m', '30', '--resolve', f'{host}:{port}:127.0.0.1',
                               *flags,
                               f'https://{host}:{port}{path}'], capture_output=True, check=False)

    def curl_speaks_both_versions(self):
        body = f'{self.ingress.certificates}/../body'
        with open(body, 'wb') as out:
            out.write(pattern(3_000_000))
        digest = hashlib.sha256(pattern(3_000_000)).hexdigest()
        for flag, version in (('--http2', '2'), ('--http1.1', '1.1')):
            got = self.curl('/digest', flag, '--data-binary', f'@{body}', '-w', ' %{http_version}')
            demand(got.stdout.decode() == f'{digest} {version}', f'an upload with {flag}: {got}')
            demand(self.curl('/bytes/3000000', flag).stdout == pattern(3_000_000), f'a download with {flag}')
            demand(b'ontent-length: 3' in self.curl('/', flag, '-I').stdout.lower(), f'HEAD with {flag}')
            demand(self.curl('/cut', flag).returncode != 0, f'a response that is cut off looks whole with {flag}')
            demand(self.curl('/', flag, '-I', host='none.test').returncode == 0, f'HEAD without a route with {flag}')

    def h2load_gets_every_response(self):
        for host, scheme, (ip, port) in (('web.test', 'https', self.ingress.tls_address),
                                         ('rpc.test', 'http', self.ingress.address)):
            got = subprocess.run(['h2load', '-n', '600', '-c', '3', '-m', '20', '-H', f':authority: {host}',
                                  f'{scheme}://{ip}:{port}/'], capture_output=True, text=True, timeout=60, check=False)
            demand('600 2xx' in got.stdout and '600 succeeded' in got.stdout, f'h2load at {host}: {got.stdout}')

    def chromium_loads_a_page_by_http2(self):
        with tempfile.TemporaryDirectory() as profile:
            got = subprocess.run(
                ['chromium', '--headless', '--no-sandbox', '--disable-gpu', '--no-proxy-server', '--no-first-run',
                 '--disable-background-networking', '--disable-component-update', '--ignore-certificate-errors',
                 '--host-resolver-rules=MAP web.test 127.0.0.1, MAP * ~NOTFOUND', f'--user-data-dir={profile}',
                 '--dump-dom',
                 f'https://web.test:{self.ingress.tls_address[1]}/page'], capture_output=True, text=True, timeout=120,
                check=False)
        demand(f'seen: h2 {hashlib.sha256(b"x" * 300_000).hexdigest()}' in got.stdout, f'Chromium: {got.stdout}')

    def grpc_streams_both_ways(self):
        grpc = [('content-type', 'application/grpc'), ('te', 'trailers')]
        with Http2Client(self.ingress.address) as client:
            stream = client.begin('rpc.test', '/echo', 'POST', grpc, ends=False)
            for said in (b'one', b'two'):
                client.send(stream, said, ends=False)
                client.wait(stream, lambda response, said=said: response.body.endswith(said))
            client.send(stream, pattern(1_000_000))
            got = client.wait(stream)
            demand(got.body == b'onetwo' + pattern(1_000_000) and got.trailers == {'grpc-status': '0'}, 'a stream')
            seen = self.rpc.requests[-1][2]
            demand((seen['te'], seen[':authority'], seen['x-real-ip']) == ('trailers', 'rpc.test', '127.0.0.1'),
                   f'{seen}')
            got = client.ask('rpc.test', '/missing', 'POST', grpc, b'x')
            demand(got.is_head_only and got.fields['grpc-status'] == '12', 'an error in the head alone')
            self.rpc.refusals = 1
            demand(client.ask('rpc.test', '/echo', 'POST', grpc, b'again').body == b'again',
                   'a refused call is not repeated')
            stream = client.begin('rpc.test', '/hang', 'POST', grpc, ends=False)
            client.flush()
            wait_for('the call', lambda: self.rpc.requests[-1][1] == '/hang')
            client.session.reset_stream(stream)
            client.flush()
            wait_for('the app to see the cancellation', lambda: self.rpc.abandoned)
        demand(self.ask('/echo', 'POST', b'old', 'rpc.test') == (200, b'old'), 'HTTP/1.1 to an app that speaks HTTP/2')

    def a_stalled_stream_holds_up_no_other(self):
        def resident():
            with open(f'/proc/{self.ingress.process.pid}/status', encoding='utf-8') as status:
                return int(re.search(r'VmRSS:\s+(\d+)', status.read())[1])
        before = resident()
        with Http2Client(self.ingress.address) as client:
            stalled = client.begin('web.test', '/bytes/60000000')
            client.stalled.add(stalled)
            client.wait(stalled, lambda response: len(response.body) == 65535)
            demand(client.ask('web.test', '/bytes/2000000').body == pattern(2_000_000), 'a stream beside a stalled one')
            demand(client.ask('web.test', '/slow').status == 200, 'a later one')
            demand(resident() - before < 20_000, f'the ingress holds {resident() - before} KiB for a stalled stream')

    def http2_smuggles_nothing(self):
        length = [('content-length', str(len(INNER)))]
        cases = {
            'a line end in a value': ('POST', '/', [('x', 'a\r\n\r\n' + INNER.decode())], b''),
            'a line end in a name': ('POST', '/', [('x: a\r\ntransfer-encoding', 'chunked')], b'0\r\n\r\n' + INNER),
            'a request in the path': ('GET', '/ HTTP/1.1\r\nHost: web.test\r\n\r\nGET /smuggled', [], None),
            'a space in the path': ('GET', '/smuggled HTTP/1.1', [], None),
            'a path in the method': ('GET /smuggled', '/', [], None),
            'an absolute path': ('GET', 'http://rpc.test/smuggled', [], None),
            'a hidden parent': ('GET', '/a/..%2fsmuggled', [], None),
            'a length of zero': ('POST', '/', [('content-length', '0')], INNER),
            'a length that is too short': ('POST', '/', [('content-length', '1')], b'x' + INNER),
            'a length that is too long': ('POST', '/', [('content-length', '99')], b'x'),
            'a length without a body': ('POST', '/', length, None),
            'two lengths': ('POST', '/', [*length, ('content-length', '0')], INNER),
            'chunked': ('POST', '/', [('transfer-encoding', 'chunked')], b'0\r\n\r\n' + INNER),
            'an upgrade': ('GET', '/', [('connection', 'upgrade'), ('upgrade', 'websocket')], None),
            'another host': ('GET', '/', [('host', 'rpc.test')], None),
            'a header of 70 KB': ('GET', '/', [(f'x{i}', 'x' * 10_000) for i in range(7)], None),
        }
        for name, (method, path, fields, body) in cases.items():
            self.web.requests.clear()
            with Http2Client(self.ingress.address) as client:
                got = client.ask('web.test', path, method, fields, body)
            demand(self.ask('/canary') == (200, b'app'), f'{name}: the next client is harmed')
            seen = [request[:2] for request in self.web.requests]
            demand(got.status in (0, 400, 431) and seen == [('GET', '/canary')], f'{name}: {got.status}, {seen}')
        with Http2Client(self.ingress.address) as client:
            client.ask('web.test', '/a/../b',
                       fields=[('cookie', 'a=1'), ('x-forwarded-for', '6.6.6.6'), ('cookie', 'b=2')])
        _, path, fields = self.web.requests[-1]
        demand(path == '/b' and (b'cookie', b'a=1; b=2') in fields and b'6.6.6.6' not in repr(fields).encode(),
               f'{fields}')

    def all_methods_reuse_connections(self):
        for method in ('GET', 'POST', 'PUT', 'PATCH', 'DELETE'):
            before = self.web.connections
            for _ in range(40):
                demand(self.ask('/', method, None if method == 'GET' else b'{"a": 1}') == (200, b'app'), method)
            opened = self.web.connections - before
            demand(opened <= 4, f'40 {method} requests opened {opened} connections')

    def an_unread_body_is_no_request(self):
        self.web.requests.clear()
        for body in (INNER, b'x' * 70_000 + b'\r\n' + INNER, iter([INNER])):
            with contextlib.suppress(OSError):
                self.ask('/unread', 'POST', body)
        with Http2Client(self.ingress.address) as client:
            client.ask('web.test', '/unread', 'POST', body=INNER)
        demand(self.ask('/unread', 'POST', b'junk', source='127.0.0.2')[0] == 200, 'a harmless body')
        for method, body in (('GET', None), ('POST', b'x')) * 3:
            demand(self.ask('/', method, body) == (200, b'app'), f'another client after an unread body: {method}')
        seen = {request[:2] for request in self.web.requests}
        demand(seen == {('POST', '/unread'), ('GET', '/'), ('POST', '/')}, f'the app saw {seen}')

    def trailers_and_early_hints_pass(self):
        with socket.create_connection(self.ingress.address, timeout=20) as s:
            s.sendall(b'POST /trailers HTTP/1.1\r\nHost: web.test\r\nTransfer-Encoding: chunked\r\n\r\n'
                      b'1\r\na\r\n0\r\nX-Sum: 1\r\nX-Real-IP: 6.6.6.6\r\n\r\n')
            reader = Reader(s)
            demand(b' 103 ' in reader.line() and reader.fields() == [(b'link', b'</a.css>')], 'no early hints')
            reader.line()
            fields = reader.fields()
            demand(reader.body(fields, False) == b'ok' and (b'x-sum', b'7') in fields, f'no trailer: {fields}')
        seen = self.web.requests[-1][2]
        demand((b'x-sum', b'1') in seen and (b'x-real-ip', b'6.6.6.6') not in seen, f'the trailer of a request: {seen}')
        with Http2Client(self.ingress.address) as client:
            got = client.ask('web.test', '/trailers')
        demand(got.interim[0]['link'] == '</a.css>' and got.trailers == {'x-sum': '7'}, 'the same by HTTP/2')

    def the_app_learns_that_its_client_left(self):
        for path in ('/hang', '/events'):
            self.web.abandoned.clear()
            with socket.create_connection(self.ingress.address, timeout=20) as s:
                s.sendall(b'GET %s HTTP/1.1\r\nHost: web.test\r\n\r\n' % path.encode())
                wait_for('the request', lambda path=path: self.web.requests and self.web.requests[-1][1] == path)
                while path == '/events' and b'data' not in s.recv(1000):
                    pass
            wait_for(f'the app to see the end of {path}', lambda: self.web.abandoned, timeout=10)
        with socket.create_connection(self.ingress.address, timeout=20) as s:
            s.sendall(b'GET /slow HTTP/1.1\r\nHost: web.test\r\n\r\n')
            s.shutdown(socket.SHUT_WR)
            demand(s.makefile('rb').read().endswith(b'app'), 'a client that only half-closes gets no response')

    def an_app_that_closes_is_a_bad_gateway(self):
        status, text = self.ask('/close')
        demand(status == 502 and b'TLS' in text, f'{status} {text}')

    def a_sick_instance_loses_its_traffic(self):
        for host in 'failing.test', 'slow.test':
            with concurrent.futures.ThreadPoolExecutor(4) as clients:
                bad = list(clients.map(lambda _: self.ask('/', host=host)[1], range(400))).count(b'sick')
            print(f'  {host}: {bad} of 400')
            demand(0 < bad <= 12, f'{bad} of 400 requests to {host} were bad')

    def abrupt_ends_harm_nobody(self):
        """Clients and apps reset streams and drop connections at random moments."""
        rng = random.Random(1)
        paths = ['/', '/close', '/cut', '/hang', '/events', '/bytes/500000', '/digest', '/missing', '/trailers']
        for _ in range(150):
            with Http2Client(self.ingress.address) as client, socket.create_connection(self.ingress.address) as old:
                for _ in range(rng.randrange(1, 6)):
                    host, path, size = rng.choice(['web.test', 'rpc.test']), rng.choice(paths), rng.choice([0, 9, 9000])
                    stream = client.begin(host, path, 'POST' if size else 'GET', ends=not size)
                    if size:
                        client.send(stream, b'x' * size, ends=rng.random() < 0.7)
                    client.flush()
                    if rng.random() < 0.3:
                        client.session.reset_stream(stream)
                    head = f'POST {path} HTTP/1.1\r\nHost: {host}\r\nContent-Length: {size}\r\n\r\n'
                    with contextlib.suppress(OSError):
                        old.sendall(head.encode() + b'x' * rng.choice([size, size, size // 2]))
                if rng.random() < 0.7:
                    client.ask('web.test', '/')
                for s in (client.socket, old):
                    s.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack('ii', rng.randrange(2), 0))
        wait_for('all clients to be forgotten', lambda: self.client_connections() == 0)
        demand(self.ask('/') == (200, b'app'), 'a request afterwards')
        demand(self.ask('/echo', 'POST', b'x', 'rpc.test') == (200, b'x'), 'a call afterwards')

    def client_connections(self):
        with urllib.request.urlopen(f'http://127.0.0.1:{self.ingress.metrics_port}/metrics', timeout=20) as response:
            return int(re.search(rb'(?m)^synod_ingress_connections (\d+)', response.read())[1])

    def the_best_certificate_is_presented(self):
        context = ssl.create_default_context()
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        for host, wanted in (('a.example.com', 'c-valid'), ('b.example.com', 'b-wildcard'),
                             ('c.example.com', 'b-wildcard')):
            with context.wrap_socket(socket.create_connection(self.ingress.tls_address, 20), server_hostname=host) as s:
                demand(wanted.encode() in s.getpeercert(True), f'{host} does not get the certificate {wanted}')

    def tls_records_may_arrive_in_any_pieces(self):
        context = ssl.create_default_context()
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        tls = context.wrap_bio(incoming, outgoing)
        with socket.create_connection(self.ingress.tls_address, 20) as s:
            def until_done(step):
                while True:
                    with contextlib.suppress(ssl.SSLWantReadError):
                        return step()
                    s.sendall(outgoing.read())
                    incoming.write(s.recv(1 << 16))
            until_done(tls.do_handshake)
            for piece in (b'GET / HTTP/1.1\r\n', b'Host: web.test\r\n\r\n') * 2:
                tls.write(piece)
            records = outgoing.read()
            s.sendall(records[:-5])
            demand(until_done(tls.read).endswith(b'app'), 'several records in one packet')
            before = self.cpu_ticks()
            time.sleep(0.5)  # the pause that is tested
            demand(self.cpu_ticks() - before < 10, 'the ingress spins on half a record')
            s.sendall(records[-5:])
            demand(until_done(tls.read).endswith(b'app'), 'a record in two packets')

    def cpu_ticks(self):
        with open(f'/proc/{self.ingress.process.pid}/stat', encoding='utf-8') as stat:
            return sum(map(int, stat.read().rpartition(')')[2].split()[11:13]))

    def more_clients_than_the_usual_descriptor_limit(self):
        with contextlib.ExitStack() as stack:
            for _ in range(1100):
                stack.enter_context(socket.create_connection(self.ingress.address, timeout=20))
            demand(self.ask('/') == (200, b'app'), 'a request beside 1,100 idle connections')

    def the_access_log_has_every_request(self):
        def line(path):
            with contextlib.suppress(FileNotFoundError), open(self.ingress.log, encoding='utf-8') as log:
                return next((one for one in map(json.loads, log.read().split('\n')[:-1]) if one['path'] == path), None)
        self.curl('/logged?token=secret', '-A', b'a"\xff')
        got = wait_for('a line', lambda: line('/logged'))
        wanted = {'status': 200, 'protocol': 'HTTP/2', 'https': True, 'app': '/web', 'instance': 'web.0',
                  'client': '127.0.0.1', 'method': 'GET', 'user_agent': 'a"%FF'}
        demand(wanted.items() <= got.items() and 'secret' not in str(got), f'{got}')
        os.rename(self.ingress.log, self.ingress.log + '.1')
        self.ask('/rotated', host='none.test')
        demand(wait_for('a line in a new file', lambda: line('/rotated'))['status'] == 404, 'a request without a route')

    def requests_under_way_outlive_sigterm(self):
        self.web.requests.clear()
        port = self.ingress.tls_address[1]
        clients = [subprocess.Popen(['curl', '-sSk', '--noproxy', '*', flag, '-H', 'Host: web.test',
                                     f'https://127.0.0.1:{port}/slow'], stdout=subprocess.PIPE)
                   for flag in ('--http2', '--http1.1')]
        wait_for('both requests', lambda: len(self.web.requests) == 2)
        with Http2Client(self.ingress.address) as idle:
            idle.ask('web.test', '/')
            self.ingress.process.terminate()
            demand([client.communicate(timeout=20)[0] for client in clients] == [b'app'] * 2, 'a request is cut')
            demand(self.ingress.process.wait(timeout=8) == 0, 'the exit code')
        with open(self.ingress.log, encoding='utf-8') as log:
            demand(log.read().count('"/slow"') >= 2, 'the last lines of the access log')


def main():
    arguments = argparse.ArgumentParser()
    arguments.add_argument('--synod', required=True)
    arguments.add_argument('--only', default='')
    arguments.add_argument('--without-access-log', action='store_true', help='for releases that have none')
    options = arguments.parse_args()
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 4096), hard))
    web, rpc = App(), Http2App()
    with tempfile.TemporaryDirectory() as folder:
        os.makedirs(f'{folder}/certificates')
        for name, host, days in (('a-expired', 'a.example.com', -1), ('a-gone', 'c.example.com', -1),
                                 ('b-wildcard', '*.example.com', 9), ('c-valid', 'a.example.com', 2)):
            certificate(f'{folder}/certificates', name, host, days)
        rows = [row('web', [web.address]), row('rpc', [rpc.address], 'grpc')]
        failing, slow = App(name='sick'), App(name='sick')
        failing.status, slow.delay = b'503 Service Unavailable', 1
        rows += [row(name, [App().address, sick.address, App().address])
                 for name, sick in (('failing', failing), ('slow', slow))]
        flags = [] if options.without_access_log else [f'--access_log={folder}/access.log']
        with Ingress(os.path.abspath(options.synod), folder, rows, *flags,
                     prefix=['prlimit', '--nofile=1024:']) as ingress:
            checks = Checks(ingress, web, rpc)
            helpers = ('ask', 'curl', 'cpu_ticks', 'client_connections')
            names = [name for name in vars(Checks) if name not in helpers and name[0] != '_']
            for name in options.only.split(',') if options.only else names:
                getattr(checks, name)()
                print(f' {name}', flush=True)
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'ingress_protocols.py: {failed}')
