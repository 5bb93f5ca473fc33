"""An ingress without a cluster, which serves a cached table, and apps that run as threads of the test."""
import contextlib
import hashlib
import json
import os
import select
import socket
import subprocess
import threading
import time

import h2.config
import h2.connection
import h2.events
import h2.exceptions

from cluster import validity, wait_for
from odd_http import Ended, Malformed, Reader
from ports import free_base_port


def row(name, instances, port='http', **labels):
    """An app at NAME.test. `instances`: (address, port) of each."""
    return {'app': f'/{name}', 'changed': '1.1', 'ports': [{'name': port, 'number': 80, 'protocol': 'tcp'}],
            'labels': {'ingress': f'{name}.test', **labels},
            'instances': [{'id': f'{name}.{i}', 'address': address, 'ports': [number], 'state': 'healthy'}
                          for i, (address, number) in enumerate(instances)]}


def certificate(folder, name, host, days=2):
    """Negative days make one that has expired."""
    key, request, path = (f'{folder}/{name}.{end}' for end in ('key', 'csr', 'crt'))
    for command in (['req', '-new', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj',
                     f'/CN={name}',
                     '-addext', f'subjectAltName=DNS:{host}', '-keyout', key, '-out', request],
                    ['x509', '-req', '-in', request, '-key', key, '-copy_extensions', 'copy', *validity(days),
                     '-out', path]):
        subprocess.run(['openssl', *command], capture_output=True, check=True)
    os.remove(request)
    return path


def listens(address):
    with socket.socket() as s:
        return s.connect_ex(address) == 0


class Ingress:
    def __init__(self, synod, folder, rows, *flags, ip='127.0.0.1', prefix=()):
        base = free_base_port()
        self.address, self.tls_address, self.log = (ip, base), (ip, base + 1), f'{folder}/access.log'
        self.certificates, self.metrics_port = f'{folder}/certificates', base + 3
        flags = (*flags, f'--metrics_port={self.metrics_port}')
        if not os.path.isdir(self.certificates):
            os.makedirs(self.certificates)
            certificate(self.certificates, 'any', '*.test')
        with open(f'{folder}/names', 'w', encoding='utf-8') as out:
            for line in ({'version': '1.1', 'cluster': 'test', 'apps': len(rows)}, *rows):
                out.write(json.dumps(line) + '\n')
        with open(f'{folder}/ingress.log', 'w', encoding='utf-8') as log:
            self.process = subprocess.Popen(
                [*prefix, synod, 'ingress', f'--zk=zk://127.0.0.1:{base + 2}/mesos', f'--work_dir={folder}',
                 f'--ip={ip}',
                 f'--port={base}', f'--tls_port={base + 1}', f'--certificates={self.certificates}', *flags],
                stderr=log, cwd=folder)
        self.errors = f'{folder}/ingress.log'

    def __enter__(self):
        def is_open():
            with open(self.errors, encoding='utf-8') as log:
                return self.process.poll() is not None or log.read().count('listening on') == 2
        wait_for('the ingress', is_open)
        return self

    def __exit__(self, *_):
        self.process.terminate()
        self.process.wait(timeout=30)


class App:
    """Speaks HTTP/1.1, and records its connections and requests."""

    status, delay = b'200 OK', 0

    def __init__(self, host='127.0.0.1', name='app'):
        self.listener = socket.create_server((host, 0), backlog=1024)
        self.address, self.name = self.listener.getsockname(), name
        self.connections, self.requests, self.abandoned = 0, [], []
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            connection = self.listener.accept()[0]
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.connections += 1
            threading.Thread(target=self.serve, args=(connection,), daemon=True).start()

    def serve(self, connection):
        reader = Reader(connection)
        with connection, contextlib.suppress(Ended, OSError):
            try:
                while self.respond(connection, reader):
                    pass
            except (Malformed, ValueError):
                self.requests.append(('MALFORMED', '', []))

    def respond(self, connection, reader):
        method, path, _ = reader.line().decode('latin-1').split(' ')
        fields = reader.fields()
        body = b'' if path == '/unread' else reader.body(fields, False)
        self.requests.append((method, path, fields))
        if path in ('/hang', '/events'):
            if path == '/events':
                connection.sendall(b'HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\ndata: 1\n\n')
            with contextlib.suppress(OSError):
                connection.recv(1)
            self.abandoned.append(path)
            return False
        if path == '/trailers':
            connection.sendall(b'HTTP/1.1 103 Early Hints\r\nLink: </a.css>\r\n\r\nHTTP/1.1 200 OK\r\n'
                               b'Transfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\nX-Sum: 7\r\n\r\n')
            return True
        if path == '/cut':
            connection.sendall(b'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n')
            return False
        if path == '/close':
            return False
        if path == '/slow':
            time.sleep(1.5)  # the slowness that is tested
        kind, text = b'text/plain', self.name.encode()
        if path.startswith('/bytes/'):
            text = pattern(int(path[7:]))
        elif path == '/digest':
            text = hashlib.sha256(body).hexdigest().encode()
        elif path == '/page':
            kind, text = b'text/html', PAGE
        if self.delay:
            time.sleep(self.delay)
        connection.sendall(b'HTTP/1.1 %s\r\nContent-Type: %s\r\nContent-Length: %d\r\n\r\n%s'
                           % (self.status, kind, len(text), b'' if method == 'HEAD' else text))
        return (b'connection', b'close') not in fields


PAGE = b'''<script>
const post = new XMLHttpRequest();
post.open("POST", "/digest", false);
post.send("x".repeat(300000));
document.write("seen: " + performance.getEntriesByType("navigation")[0].nextHopProtocol + " " + post.responseText);
</script>'''


def pattern(size):
    return (bytes(range(251)) * (size // 251 + 1))[:size]


class Http2App(App):
    """Speaks HTTP/2 as a gRPC server does: echoes the body as it comes, and ends with trailers."""

    refusals = 0

    def serve(self, connection):
        session = h2.connection.H2Connection(h2.config.H2Configuration(client_side=False, header_encoding='latin-1'))
        session.initiate_connection()
        unsent, ended = {}, set()
        with connection, contextlib.suppress(OSError, h2.exceptions.ProtocolError):
            while True:
                connection.sendall(session.data_to_send())
                if not (received := connection.recv(1 << 16)):
                    return
                for event in session.receive_data(received):
                    self.handle(session, event, unsent, ended)
                for stream in list(unsent):
                    unsent[stream] = send_some(session, stream, unsent[stream])
                    if stream in ended and not unsent[stream]:
                        session.send_headers(stream, [('grpc-status', '0')], end_stream=True)
                        del unsent[stream]

    def handle(self, session, event, unsent, ended):
        if isinstance(event, h2.events.RequestReceived):
            fields = dict(event.headers)
            self.requests.append((fields[':method'], fields[':path'], fields))
            if fields[':path'] == '/close':
                raise ConnectionAbortedError()
            if self.refusals > 0:
                self.refusals -= 1
                session.reset_stream(event.stream_id, 7)
            elif fields[':path'] == '/missing':
                session.send_headers(event.stream_id, [(':status', '200'), ('grpc-status', '12')], end_stream=True)
            elif fields[':path'] != '/hang':
                session.send_headers(event.stream_id, [(':status', '200'), ('content-type', 'application/grpc')])
                unsent[event.stream_id] = b''
        elif isinstance(event, h2.events.DataReceived):
            session.acknowledge_received_data(event.flow_controlled_length, event.stream_id)
            if event.stream_id in unsent:
                unsent[event.stream_id] += event.data
        elif isinstance(event, h2.events.StreamEnded):
            ended.add(event.stream_id)
        elif isinstance(event, h2.events.StreamReset):
            self.abandoned.append(event.stream_id)
            unsent.pop(event.stream_id, None)


def send_some(session, stream, data):
    """What the peer's window does not take."""
    while size := min(len(data), session.local_flow_control_window(stream), session.max_outbound_frame_size):
        session.send_data(stream, data[:size])
        data = data[size:]
    return data


class Response:
    def __init__(self):
        self.fields, self.interim, self.trailers, self.body = {}, [], {}, b''
        self.is_head_only = self.is_reset = self.is_over = False

    @property
    def status(self):
        return 0 if self.is_reset else int(self.fields.get(':status', 0))


class Http2Client:
    """With prior knowledge. It sends whatever fields it is given."""

    def __init__(self, address):
        self.socket = socket.create_connection(address, timeout=20)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.session = h2.connection.H2Connection(h2.config.H2Configuration(
            header_encoding='latin-1', validate_outbound_headers=False, normalize_outbound_headers=False))
        self.session.initiate_connection()
        self.session.increment_flow_control_window(1 << 30)
        self.responses, self.stalled, self.is_closed = {}, set(), False

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    def begin(self, host, path, method='GET', fields=(), ends=True):
        stream = self.session.get_next_available_stream_id()
        self.responses[stream] = Response()
        pseudo = [(':method', method), (':scheme', 'http'), (':authority', host), (':path', path)]
        self.session.send_headers(stream, [*pseudo, *fields], end_stream=ends)
        return stream

    def send(self, stream, body, ends=True):
        with contextlib.suppress(h2.exceptions.StreamClosedError):
            while (body := send_some(self.session, stream, body)) and not self.responses[stream].is_over:
                self.receive()
            if ends:
                self.session.end_stream(stream)

    def flush(self):
        self.socket.sendall(self.session.data_to_send())

    def receive(self):
        self.flush()
        if not select.select([self.socket], [], [], 20)[0]:
            raise TimeoutError('no HTTP/2 frame')
        received = self.socket.recv(1 << 16)
        events = self.session.receive_data(received)
        if not received or any(isinstance(event, h2.events.ConnectionTerminated) for event in events):
            self.is_closed = True
        for event in events:
            if response := self.responses.get(getattr(event, 'stream_id', 0)):
                self.handle(event, response)

    def handle(self, event, response):
        if isinstance(event, h2.events.ResponseReceived):
            response.fields, response.is_head_only = dict(event.headers), event.stream_ended is not None
        elif isinstance(event, h2.events.InformationalResponseReceived):
            response.interim.append(dict(event.headers))
        elif isinstance(event, h2.events.TrailersReceived):
            response.trailers = dict(event.headers)
        elif isinstance(event, h2.events.DataReceived):
            response.body += event.data
            if event.stream_id not in self.stalled:
                self.session.acknowledge_received_data(event.flow_controlled_length, event.stream_id)
        elif isinstance(event, (h2.events.StreamEnded, h2.events.StreamReset)) and not response.is_over:
            response.is_over, response.is_reset = True, isinstance(event, h2.events.StreamReset)

    def wait(self, stream, until=lambda response: response.is_over):
        while not until(self.responses[stream]) and not self.is_closed:
            self.receive()
        return self.responses[stream]

    def ask(self, host, path, method='GET', fields=(), body=None):
        stream = self.begin(host, path, method, fields, ends=body is None)
        if body is not None:
            self.send(stream, body)
        return self.wait(stream)
