"""Coordinators that serve etcd's API, on loopback and in a temporary folder, and a client of their JSON gateway."""
import base64
import http.client
import json
import os
import shutil
import socket
import ssl
import subprocess
import tempfile
import time
from typing import Any, Callable, Iterator, Optional

from ports import free_base_port

Json = dict[str, Any]


def eventually(what: str, holds: Callable[[], Any], seconds: float = 30.0) -> Any:
    deadline = time.monotonic() + seconds
    while not (result := holds()):
        assert time.monotonic() < deadline, f'not in {seconds:.0f} s: {what}'
        time.sleep(0.02)
    return result


def b64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def unb64(text: str) -> str:
    return base64.b64decode(text).decode()


def prefix(key: str) -> Json:
    return {'key': b64(key), 'range_end': b64(key[:-1] + chr(ord(key[-1]) + 1))}


class Refused(Exception):
    def __init__(self, code: int, message: str):
        super().__init__(f'{code}: {message}')
        self.code, self.message = code, message


class Gateway:
    def __init__(self, port: int, token: str = '', tls: Optional[ssl.SSLContext] = None):
        self.port, self.token, self.tls = port, token, tls

    def send(self, method: str, path: str, body: Optional[str] = None) -> http.client.HTTPResponse:
        connection = (http.client.HTTPSConnection('127.0.0.1', self.port, timeout=30, context=self.tls) if self.tls
                      else http.client.HTTPConnection('127.0.0.1', self.port, timeout=30))
        headers = {'Connection': 'close', **({'Authorization': self.token} if self.token else {})}
        connection.request(method, path, body, headers)
        return connection.getresponse()

    def page(self, path: str) -> tuple[int, str]:
        """Status 0: no answer."""
        try:
            with self.send('GET', path) as response:
                return response.status, response.read().decode()
        except OSError:
            return 0, ''

    def call(self, path: str, /, **request: Any) -> Json:
        with self.send('POST', '/v3/' + path, json.dumps(request)) as response:
            answer: Json = json.load(response)
        if response.status != 200:
            raise Refused(answer['code'], answer['message'])
        return answer

    def stream(self, path: str, /, **request: Any) -> Iterator[Json]:
        response = self.send('POST', '/v3/' + path, json.dumps(request))
        return (json.loads(line) for line in response)

    def put(self, key: str, value: str, **more: Any) -> int:
        return int(self.call('kv/put', key=b64(key), value=b64(value), **more)['header']['revision'])

    def get(self, key: str, **more: Any) -> Optional[str]:
        found = self.call('kv/range', key=b64(key), **more).get('kvs')
        return unb64(found[0].get('value', '')) if found else None


class Certificates:
    """An authority, and certificates of it for 127.0.0.1."""

    def __init__(self, directory: str):
        self.directory = directory
        os.makedirs(directory)
        self.authority, self.authority_key = self.make('authority', '-addext', 'keyUsage=critical,keyCertSign')

    def make(self, name: str, *more: str) -> tuple[str, str]:
        certificate, key = f'{self.directory}/{name}.crt', f'{self.directory}/{name}.key'
        subprocess.run(['openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes',
                        '-days', '2', '-subj', f'/O=test/CN={name}', '-keyout', key, '-out', certificate, *more],
                       check=True, capture_output=True)
        return certificate, key

    def issue(self, name: str, address: str = '127.0.0.1') -> tuple[str, str]:
        return self.make(name, '-CA', self.authority, '-CAkey', self.authority_key,
                         '-addext', 'basicConstraints=CA:FALSE', '-addext', f'subjectAltName=IP:{address}')

    def context(self, client: Optional[tuple[str, str]]) -> ssl.SSLContext:
        context = ssl.create_default_context(cafile=self.authority)
        if client:
            context.load_cert_chain(*client)
        return context


class EtcdServers:
    """`with EtcdServers(synod, 3) as servers: servers.gateway(0).put('a', 'b')`. Indexes count from 0."""

    def __init__(self, synod: str, count: int = 3, extra: str = '', secure: bool = False, starts: bool = True):
        self.directory = tempfile.mkdtemp(prefix='synod_etcd_')
        self.programs = [os.path.abspath(synod)] * count
        self.starts = starts
        base = free_base_port()
        self.ports = [base + i for i in range(count)]
        self.zookeeper_ports = [base + count + i for i in range(count)]
        self.urls = [f'{"https" if secure else "http"}://127.0.0.1:{port}' for port in self.ports]
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        self.tls: Optional[ssl.SSLContext] = None
        if secure:
            self.certificates = Certificates(f'{self.directory}/tls')
            certificate, key = self.certificates.issue('server')
            self.client = self.certificates.issue('client')
            self.tls = self.certificates.context(self.client)
            extra += (f'synod.etcd.certFile={certificate}\nsynod.etcd.keyFile={key}\n'
                      f'synod.etcd.trustedCaFile={self.certificates.authority}\n')
        members = ''.join(f'server.{i + 1}=127.0.0.1:{base + 2 * count + i}:{base + 3 * count + i}\n'
                          for i in range(count) if count > 1)
        for i in range(count):
            with open(self.config(i), 'w') as f:
                f.write(f'tickTime=500\ndataDir={self.data(i)}\nmyid={i + 1}\nclientPort={self.zookeeper_ports[i]}\n'
                        f'clientPortAddress=127.0.0.1\nsynod.etcd.port={self.ports[i]}\n{members}{extra}')

    def __enter__(self) -> 'EtcdServers':
        try:
            if self.starts:
                self.start()
        except BaseException:
            self.__exit__(Exception)
            raise
        return self

    def __exit__(self, kind: Any, *_: Any) -> None:
        for i in list(self.processes):
            self.kill(i)
        if kind is None:
            shutil.rmtree(self.directory)
        else:
            print(f'kept: {self.directory}')

    def config(self, i: int) -> str:
        return f'{self.directory}/{i + 1}.cfg'

    def data(self, i: int) -> str:
        return f'{self.directory}/data{i + 1}'

    def gateway(self, i: int, token: str = '') -> Gateway:
        return Gateway(self.ports[i], token, self.tls)

    def start(self) -> None:
        for i in range(len(self.ports)):
            self.relaunch(i)
        self.wait()

    def relaunch(self, i: int) -> None:
        with open(f'{self.directory}/{i + 1}.log', 'ab') as log:
            self.processes[i] = subprocess.Popen([self.programs[i], 'coordinator', '--config', self.config(i)],
                                                 stdout=log, stderr=log, stdin=subprocess.DEVNULL)

    def kill(self, i: int) -> None:
        process = self.processes.pop(i)
        process.kill()
        process.wait()

    def stop(self, i: int) -> int:
        self.processes[i].terminate()
        code = self.processes[i].wait(30)
        del self.processes[i]
        return code

    def mode(self, i: int) -> str:
        try:
            with socket.create_connection(('127.0.0.1', self.zookeeper_ports[i]), timeout=5) as s:
                s.sendall(b'srvr')
                return s.makefile().read().partition('Mode: ')[2].partition('\n')[0]
        except OSError:
            return ''

    def wait(self) -> None:
        eventually('all servers serve', lambda: all(self.mode(i) for i in self.processes), 60)

    def leader(self) -> int:
        leaders = eventually('a leader',
                             lambda: [i for i in self.processes if self.mode(i) in ('leader', 'standalone')])
        return int(leaders[0])

    def kill_leader(self) -> int:
        dead = self.leader()
        self.kill(dead)
        self.leader()
        return dead
