"""Odd HTTP messages, a backend that records what a proxy makes of them, and a strict client."""
import random
import re
import socket
import threading
from dataclasses import dataclass, field

HOST = b'shop.example.com'
FORGED = b'203.0.113.9'
# As a body it is harmless; as a second request it is outside the only route.
INNER = b'GET /admin HTTP/1.1\r\nHost: ' + HOST + b'\r\n\r\n'
OK = b'HTTP/1.1 200 OK\r\n'
PLAIN = OK + b'Content-Length: 2\r\n\r\nok'


@dataclass
class Case:
    names: tuple[str, ...]
    request: bytes
    response: bytes = PLAIN
    closes: bool = False  # the backend, after its response
    cuts: list[int] = field(default_factory=list)  # where the request is split into packets


def chunked(body: bytes, extension: bytes = b'', trailer: bytes = b'') -> bytes:
    return b'%x%s\r\n%s\r\n0\r\n%s\r\n' % (len(body), extension, body, trailer)


def request(fields: bytes = b'', body: bytes = b'', line: bytes = b'', host: bytes | None = HOST) -> bytes:
    line = line or (b'POST' if body else b'GET') + b' /api/x HTTP/1.1'
    return line + b'\r\n' + (b'' if host is None else b'Host: ' + host + b'\r\n') + fields + b'\r\n' + body


LENGTH = b'Content-Length: %d\r\n' % len(INNER)
CHUNKED = b'Transfer-Encoding: chunked\r\n'
# Fields and the body that goes with them.
FRAMINGS = {
    'length': (LENGTH, INNER),
    'chunked': (CHUNKED, chunked(INNER)),
    'length twice': (LENGTH * 2, INNER),
    'length as a list': (b'Content-Length: %d, %d\r\n' % (len(INNER), len(INNER)), INNER),
    'two lengths': (LENGTH + b'Content-Length: 0\r\n', INNER),
    'length with zeros': (b'Content-Length: 00%d\r\n' % len(INNER), INNER),
    'length with a plus': (b'Content-Length: +%d\r\n' % len(INNER), INNER),
    'negative length': (b'Content-Length: -1\r\n', INNER),
    'empty length': (b'Content-Length:\r\n', INNER),
    'length in hex': (b'Content-Length: 0x2f\r\n', INNER),
    'length beyond 64 bits': (b'Content-Length: %d\r\n' % (2 ** 64 + len(INNER)), INNER),
    'space before the colon': (LENGTH.replace(b':', b' :'), INNER),
    'length and chunked': (b'Content-Length: 4\r\n' + CHUNKED, chunked(INNER)),
    'chunked and length': (CHUNKED + b'Content-Length: 4\r\n', chunked(INNER)),
    'chunked twice': (CHUNKED * 2, chunked(INNER)),
    'chunked in capitals': (b'Transfer-Encoding: CHUNKED\r\n', chunked(INNER)),
    'gzip and chunked': (b'Transfer-Encoding: gzip, chunked\r\n', chunked(INNER)),
    'chunked and gzip': (b'Transfer-Encoding: chunked, gzip\r\n', chunked(INNER)),
    'identity and length': (b'Transfer-Encoding: identity\r\n' + LENGTH, INNER),
    'chunk extension': (CHUNKED, chunked(INNER, b';a="b"')),
    'line feed in a chunk extension': (CHUNKED, chunked(INNER, b';a\nb')),
    'chunk size that is no number': (CHUNKED, b'zz\r\n' + INNER + b'\r\n0\r\n\r\n'),
    'chunk size beyond 64 bits': (CHUNKED, b'1' + b'0' * 14 + chunked(INNER)),
    'chunk longer than its size': (CHUNKED, b'1\r\n' + INNER + b'\r\n0\r\n\r\n'),
    'trailer': (CHUNKED, chunked(INNER, trailer=b'X-Probe: late\r\n')),
    'trailer of 70 KB': (CHUNKED, chunked(INNER, trailer=b'X-Long: ' + b'x' * 70_000 + b'\r\n')),
}
FIELDS = {
    'Connection names the framing': b'Connection: Content-Length, Transfer-Encoding\r\n',
    'Connection names Host': b'Connection: Host\r\n',
    'Connection names X-Forwarded-For': b'Connection: X-Forwarded-For\r\n',
    'Connection names a field': b'Connection: X-Probe\r\nX-Probe: hop\r\n',
    'Keep-Alive': b'Keep-Alive: timeout=5\r\n',
    'repeated field': b'X-Probe: one\r\nX-Probe: two\r\n',
    'padded value': b'X-Probe: \t padded \t\r\n',
    'bytes above ASCII': b'X-Probe: \xc3\xa4\xff\r\n',
    'folded field': b'X-Probe: one\r\n two\r\n',
    'NUL in a value': b'X-Probe: a\x00b\r\n',
    'CR in a value': b'X-Probe: a\rb\r\n',
    'field ends with LF': b'X-Probe: a\n',
    'field without a colon': b'X-Probe\r\n',
    'field without a name': b': a\r\n',
    'field of 20 KB': b'X-Long: ' + b'x' * 20_000 + b'\r\n',
    'field of 70 KB': b'X-Long: ' + b'x' * 70_000 + b'\r\n',
}
REQUEST_FIELDS = {
    'forged X-Forwarded-For': b'X-Forwarded-For: ' + FORGED + b'\r\n',
    'forged X-Real-IP': b'X-Real-IP: ' + FORGED + b'\r\n',
    'forged Forwarded': b'Forwarded: for=' + FORGED + b'\r\n',
    'forged with underscores': b'X_Forwarded_For: ' + FORGED + b'\r\n',
    'second Host': b'Host: other.example.com\r\n',
    'Expect': b'Expect: 100-continue\r\n',
    'upgrade to h2c': b'Connection: Upgrade\r\nUpgrade: h2c\r\n',
}
TARGETS = [b'/api/../admin', b'/api/%2e%2e/admin', b'/api/.%2E/admin', b'/admin/../api/x', b'/api/./x', b'/../api/x',
           b'/%61pi/x', b'/api//x', b'//api/x', b'/api/a%2Fb', b'/api%2Fx', b'/api/..%2Fadmin', b'/api/..\\admin',
           b'/api/..;/admin', b'/api/%252e%252e/x', b'/api/%zz', b'/api/%00', b'/api/x?a=/../%zz', b'/api/x#y',
           b'/api/\xc3\xa4', b'api/x', b'*', b'http://' + HOST + b'/api/x', b'http://u@' + HOST + b'/api/x']
REQUESTS = {
    'no Host': request(host=None),
    'Host with a port': request(host=HOST + b':8000'),
    'Host with a path': request(host=HOST + b':80/x'),
    'Host with a user': request(host=HOST + b':@other.example.com'),
    'HTTP/1.0': request(line=b'GET /api/x HTTP/1.0'),
    'HTTP/1.0 chunked': request(CHUNKED, chunked(INNER), b'POST /api/x HTTP/1.0'),
    'HTTP/1.2': request(line=b'GET /api/x HTTP/1.2'),
    'two spaces': request(line=b'GET  /api/x HTTP/1.1'),
    'empty line first': b'\r\n' + request(),
    'GET with a body': request(LENGTH, INNER, b'GET /api/x HTTP/1.1'),
    'HEAD without a route': request(line=b'HEAD /none HTTP/1.1'),
    'CONNECT': request(line=b'CONNECT ' + HOST + b':443 HTTP/1.1'),
}
HEAD = request(line=b'HEAD /api/x HTTP/1.1')
RESPONSES = [
    Case(('until the connection closes',), request(), OK + b'\r\nbody', True),
    Case(('shorter than its length',), request(), OK + b'Content-Length: 9\r\n\r\nbody', True),
    Case(('without its last chunk',), request(), OK + CHUNKED + b'\r\n4\r\nbody\r\n', True),
    Case(('followed by another',), request(), PLAIN + OK + b'Content-Length: 6\r\n\r\npoison'),
    Case(('half a head',), request(), OK + b'X-Probe: a', True),
    Case(('not HTTP',), request(), b'SSH-2.0-OpenSSH\r\n\r\n', True),
    Case(('to HEAD, with a length',), HEAD, OK + b'Content-Length: 9\r\n\r\n'),
    Case(('to HEAD, with a body',), HEAD, PLAIN),
    Case(('to HEAD, chunked',), HEAD, OK + CHUNKED + b'\r\n'),
    Case(('204 with a body',), request(), PLAIN.replace(b'200', b'204')),
    Case(('304 with a length',), request(), b'HTTP/1.1 304 Not Modified\r\nContent-Length: 9\r\n\r\n'),
    Case(('after 100',), request(), b'HTTP/1.1 100 Continue\r\n\r\n' + PLAIN),
    Case(('101 that nobody asked for',), request(),
         b'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n' + PLAIN, True),
    Case(('status 099',), request(), PLAIN.replace(b'200', b'099'), True),
    Case(('status 799',), request(), PLAIN.replace(b'200', b'799')),
    Case(('without a reason',), request(), PLAIN.replace(b' OK', b'')),
    Case(('chunked for HTTP/1.0',), request(line=b'GET /api/x HTTP/1.0'), OK + CHUNKED + b'\r\n' + chunked(b'body')),
]


def cases(seed: int, mixtures: int) -> list[Case]:
    """Each oddity alone; then pairs of them, in random order and letter case. All arrive in random pieces."""
    rng = random.Random(seed)
    found = [Case(('request: ' + name,), sent) for name, sent in REQUESTS.items()]
    found += [Case(('target: ' + t.decode('latin-1'),), request(line=b'GET %s HTTP/1.1' % t)) for t in TARGETS]
    found += [Case(('response: ' + one.names[0],), one.request, one.response, one.closes) for one in RESPONSES]

    def mixed(side: str, name: str | None, framing: str, scrambles: bool = False) -> Case:
        lines = [{**FIELDS, **REQUEST_FIELDS}.get(name or '', b''), FRAMINGS[framing][0]]
        if scrambles:
            rng.shuffle(lines)
            lines = [re.sub(rb'(?m)^[\w-]+', lambda m: rng.choice([m[0].lower(), m[0].upper()]), one) for one in lines]
        names = tuple(f'{side}: {one}' for one in (name, framing) if one and (one != 'length' or not name))
        if side == 'request':
            return Case(names, request(b''.join(lines), FRAMINGS[framing][1]))
        # Only a well-framed response leaves the connection open: nobody has to wait for the others.
        return Case(names, request(), OK + b''.join(lines) + b'\r\n' + FRAMINGS[framing][1],
                    framing not in ('length', 'chunked'))
    for side, fields in (('request', [*FIELDS, *REQUEST_FIELDS]), ('response', list(FIELDS))):
        found += [mixed(side, None, framing) for framing in FRAMINGS]
        found += [mixed(side, name, 'length') for name in fields]
        found += [mixed(side, rng.choice(fields), rng.choice(list(FRAMINGS)), True) for _ in range(mixtures)]
    for one in found:
        one.cuts = sorted(rng.randrange(len(one.request)) for _ in range(rng.randrange(4)))
    return found


class Malformed(Exception):
    """A message that its sender should never have written."""


class Ended(Exception):
    """The connection ended within a message."""


class Reader:
    """Takes only messages that all parsers read alike."""

    def __init__(self, connection: socket.socket) -> None:
        self.connection, self.buffer = connection, b''

    def more(self) -> None:
        try:
            piece = self.connection.recv(1 << 16)
        except ConnectionError:
            piece = b''
        if not piece:
            raise Ended()
        self.buffer += piece

    def line(self) -> bytes:
        while b'\n' not in self.buffer:
            self.more()
        line, self.buffer = self.buffer.split(b'\n', 1)
        if not line.endswith(b'\r') or re.search(rb'[\r\0]', line[:-1]):
            raise Malformed()
        return line[:-1]

    def take(self, size: int) -> bytes:
        while len(self.buffer) < size:
            self.more()
        taken, self.buffer = self.buffer[:size], self.buffer[size:]
        return taken

    def fields(self) -> list[tuple[bytes, bytes]]:
        found = []
        while line := self.line():
            if not (match := re.fullmatch(rb'([\w-]+):(.*)', line)):
                raise Malformed()
            found.append((match[1].lower(), match[2].strip(b' \t')))
        return found

    def body(self, fields: list[tuple[bytes, bytes]], until_close: bool) -> bytes:
        """Adds the trailer to the fields."""
        framing = [(name, value.lower()) for name, value in fields if name in (b'content-length', b'transfer-encoding')]
        if framing == [(b'transfer-encoding', b'chunked')]:
            body = b''
            while True:
                if not (match := re.fullmatch(rb'([0-9a-fA-F]{1,15})(;.*)?', self.line())):
                    raise Malformed()
                if (size := int(match[1], 16)) == 0:
                    fields += self.fields()
                    return body
                body += self.take(size)
                if self.line():
                    raise Malformed()
        if len(framing) == 1 and framing[0][0] == b'content-length' and framing[0][1].isdigit():
            return self.take(int(framing[0][1]))
        if framing:
            raise Malformed()
        try:
            while until_close:
                self.more()
        except Ended:
            return self.take(len(self.buffer))
        return b''


def telling(fields: list[tuple[bytes, bytes]]) -> list[str]:
    """The fields that the cases are about; proxies differ in the others by design."""
    return [f'{name.decode()}={value[:30].decode("latin-1")}' for name, value in sorted(fields, key=lambda f: f[0])
            if name in (b'x-probe', b'x-long', b'x-forwarded-for', b'keep-alive', b'upgrade') or FORGED in value]


class Backend:
    """Answers as the present case says, and records every whole request."""

    def __init__(self, port: int) -> None:
        self.listener = socket.create_server(('127.0.0.1', port), backlog=128)
        self.case = Case((), b'')
        self.seen: list[str] = []
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        while True:
            threading.Thread(target=self.serve, args=(self.listener.accept()[0],), daemon=True).start()

    def serve(self, connection: socket.socket) -> None:
        reader = Reader(connection)
        seen = self.seen
        with connection:
            try:
                while True:
                    line = reader.line()
                    seen, case = self.seen, self.case
                    fields = reader.fields()
                    body = reader.body(fields, False)
                    if b' /api/canary ' in line:
                        connection.sendall(OK + b'Content-Length: 6\r\n\r\ncanary')
                        continue
                    hosts = [value.decode('latin-1') for name, value in fields if name == b'host']
                    seen.append(f'{line.rsplit(b" ", 1)[0].decode("latin-1")} host={hosts} {telling(fields)} '
                                f'body={"inner" if body == INNER else body[:60]!r}')
                    connection.sendall(case.response)
                    if case.closes:
                        return
            except Malformed:
                seen.append('MALFORMED')
            except (Ended, OSError):
                pass


def ask(port: int, sent: bytes, cuts: list[int]) -> str:
    """What a strict client makes of the response."""
    with socket.socket() as connection:
        connection.settimeout(10)
        if connection.connect_ex(('127.0.0.1', port)) != 0:
            return 'DOWN'
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        try:
            for begin, end in zip([0, *cuts], [*cuts, len(sent)]):
                connection.sendall(sent[begin:end])
        except ConnectionError:
            pass  # it has been rejected
        reader = Reader(connection)
        try:
            status = 100
            while status in (100, 102, 103):
                if not (match := re.match(rb'HTTP/1\.[01] ([1-9]\d\d)( |$)', reader.line())):
                    raise Malformed()
                status, fields = int(match[1]), reader.fields()
            is_bodiless = sent.startswith(b'HEAD') or status in (101, 204, 304)
            body = b'' if is_bodiless else reader.body(fields, True)
        except Malformed:
            return 'MALFORMED'
        except Ended:
            return 'error'  # as good as a 502: the client knows that it has no whole response
        except TimeoutError:
            return 'HANGS'
        if reader.buffer and is_bodiless and status != 101:
            return 'MALFORMED'
        if 400 <= status < 600:
            return 'error'
        return f'{status} {telling(fields)} body={"inner" if body == INNER else body[:60]!r}'
