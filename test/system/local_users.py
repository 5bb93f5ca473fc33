#!/usr/bin/env python3
"""A cluster without rights obeys root and who started it; other users of the machine see what runs there, and no more.

    local_users.py --synod build/synod

It needs root, to be somebody else for a while.
"""
import argparse
import ctypes
import errno
import http.client
import json
import os
import socket
import struct
import sys
from collections.abc import Callable

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402

SKIPPED = 77
STRANGER = 65534
APP = {'cmd': 'exec sleep 1000', 'cpus': 0.1, 'mem': 32}
SUBSCRIBE = {'type': 'SUBSCRIBE', 'subscribe': {'framework_info': {'user': 'root', 'name': 'x'}}}

Answer = tuple[int, str]


def demand(condition: object, what: str) -> None:
    if not condition:
        raise Failed(what)


def ask(address: str, method: str, path: str, body: object = None, headers: dict[str, str] | None = None) -> Answer:
    connection = http.client.HTTPConnection(*address.rsplit(':', 1), timeout=20)
    try:
        connection.request(method, path, None if body is None else json.dumps(body),
                           {'Content-Type': 'application/json', **(headers or {})})
        answer = connection.getresponse()
        return answer.status, answer.read().decode(errors='replace')
    finally:
        connection.close()


def as_stranger(work: Callable[[], object]) -> object:
    """What a process of another Unix user finds out."""
    hears, tells = os.pipe()
    child = os.fork()
    if child == 0:
        try:
            os.setgroups([])
            os.setgid(STRANGER)
            os.setuid(STRANGER)
            os.write(tells, json.dumps(work()).encode())
        finally:
            os._exit(0)
    os.close(tells)
    with os.fdopen(hears) as answer:
        text = answer.read()
    os.waitpid(child, 0)
    demand(text, 'the other user learned nothing')
    return json.loads(text)


class Machine:
    def __init__(self, cluster: Cluster) -> None:
        self.c = cluster
        self.master = self.leading('master', '/state')
        self.services = self.leading('services', '/v2/apps')
        self.agent = cluster.addresses('agent')[0]

    def leading(self, role: str, path: str) -> str:
        return wait_for(f'a {role} that answers', lambda: next(
            (one for one in self.c.addresses(role) if ask(one, 'GET', path)[0] == 200), None))

    def apps(self) -> list[str]:
        return [app['id'] for app in json.loads(ask(self.services, 'GET', '/v2/apps')[1])['apps']]

    def stranger_is_refused(self, address: str, method: str, path: str, body: object = None) -> None:
        status, text = as_stranger(lambda: ask(address, method, path, body))
        demand(status == 403 and 'nobody' in text and '--local=everyone' in text, f'{method} {path}: {status} {text}')

    # ---- what is promised

    def who_started_it_needs_no_proof(self) -> None:
        app = {'id': '/web', 'env': {'P': 'a-secret'}, **APP}
        demand(ask(self.services, 'POST', '/v2/apps', app)[0] == 201, 'the starter is refused')
        wait_for('the app to run', lambda: 'TASK_RUNNING' in ask(self.services, 'GET', '/v2/apps/web/tasks')[1])

    def others_see_what_runs(self) -> None:
        for address in (self.services, self.master):
            status, text = as_stranger(lambda at=address: ask(at, 'GET', '/v2/apps'))
            demand(status == 200 and '/web' in text and 'a-secret' not in text, f'apps of {address}: {status} {text}')
        demand(as_stranger(lambda: ask(self.master, 'GET', '/state'))[0] == 200, '/state')
        demand(as_stranger(lambda: ask(self.agent, 'GET', '/health'))[0] == 200, '/health of the agent')

    def and_no_more(self) -> None:
        for address in (self.services, self.master):
            self.stranger_is_refused(address, 'POST', '/v2/apps', {'id': '/new', **APP})
            self.stranger_is_refused(address, 'DELETE', '/v2/apps/web')
        self.stranger_is_refused(self.master, 'POST', '/api/v1/scheduler', SUBSCRIBE)
        self.stranger_is_refused(self.master, 'POST', '/synod/v1/rights/state', {'state': 'open', 'local': 'everyone'})
        self.stranger_is_refused(self.agent, 'POST', '/api/v1', {'type': 'GET_CONTAINERS'})
        demand(self.apps() == ['/web'], f'another user changed the apps: {self.apps()}')

    def nobody_acts_by_a_connection_that_is_let_go(self) -> None:
        """The kernel names root as the owner of such a one."""
        body = json.dumps({'id': '/gone', **APP})
        order = (f'POST /v2/apps HTTP/1.1\r\nHost: {self.services}\r\nContent-Type: application/json\r\n'
                 f'Content-Length: {len(body)}\r\n\r\n{body}').encode()

        def ask_and_go() -> bool:
            for i in range(40):
                host, port = self.services.rsplit(':', 1)
                with socket.create_connection((host, int(port))) as connection:
                    # Every other one is reset: then there is no other end at all.
                    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack('ii', i % 2, 0))
                    connection.sendall(order)
            return True
        as_stranger(ask_and_go)
        demand(ask(self.services, 'GET', '/v2/apps/gone')[0] == 404, 'who hangs up at once is taken for root')

    def pages_of_other_sites_change_nothing(self) -> None:
        """They ask by the browser of who started the cluster."""
        for address in (self.services, self.master):
            status, text = ask(address, 'POST', '/v2/apps', {'id': '/evil', **APP}, {'Origin': 'http://evil.example'})
            demand(status == 403, f'a page of another site: {status} {text}')

    def it_can_be_opened_and_closed(self) -> None:
        first = [line.split()[0] for line in self.c.run('status').stdout.splitlines()]
        demand('open' not in first, 'status says it is open')
        self.c.run('rights', 'open', '--local=everyone')
        wait_for('the others to be let in', lambda: as_stranger(
            lambda: ask(self.services, 'PUT', '/v2/apps/web', {'instances': 2}))[0] == 200)
        demand('synod acl' in self.c.run('status').stdout, 'status does not say how to close it')
        wait_for('the agent to hear of it', lambda: as_stranger(
            lambda: ask(self.agent, 'POST', '/api/v1', {'type': 'GET_CONTAINERS'}))[0] == 200)
        self.c.run('rights', 'open', '--local=owner')
        wait_for('the others to be kept out', lambda: as_stranger(
            lambda: ask(self.services, 'PUT', '/v2/apps/web', {'instances': 1}))[0] == 403)

    def it_stays_so(self) -> None:
        self.c.run('down')
        self.c.up()
        self.master = self.leading('master', '/state')
        self.stranger_is_refused(self.master, 'DELETE', '/v2/apps/web')


def older_clusters_stay_open(synod: str) -> None:
    """Who led a cluster before this release left the masters' path, and nothing of whom it is open to."""
    with Cluster(synod, coordinators=1, masters=0) as old:
        zk = old.addresses('coordinator')[0]
        old.run('zk', 'set', '-c', '/mesos', '')
        with Cluster(synod, zk=f'zk://{zk}/mesos', masters=1, agents=1, services=1) as new:
            machine = Machine(new)
            status, text = as_stranger(lambda: ask(machine.services, 'POST', '/v2/apps', {'id': '/new', **APP}))
            demand(status == 201, f'an older cluster is closed: {status} {text}')
            demand('--local=owner' in new.run('status').stdout, 'status does not say how to close it')


def deny_sock_diag() -> None:
    """From now on socket(AF_NETLINK, _, NETLINK_SOCK_DIAG) fails in this process, as on a kernel without it."""
    load, jump_if, give = 0x20, 0x15, 0x06
    call = {'x86_64': 41, 'aarch64': 198}[os.uname().machine]
    rules = [(load, 0, 0, 0), (jump_if, 0, 5, call), (load, 0, 0, 16), (jump_if, 0, 3, socket.AF_NETLINK),
             (load, 0, 0, 32), (jump_if, 0, 1, 4), (give, 0, 0, 0x50000 | errno.EPROTONOSUPPORT),
             (give, 0, 0, 0x7fff0000)]
    code = ctypes.create_string_buffer(b''.join(struct.pack('HBBI', *rule) for rule in rules))
    set_seccomp, by_filter = 22, 2
    if ctypes.CDLL(None).prctl(set_seccomp, by_filter, struct.pack('HP', len(rules), ctypes.addressof(code))) != 0:
        raise Failed('no seccomp filter')


def a_kernel_without_tcp_diag_is_named(synod: str) -> None:
    deny_sock_diag()
    plain = Cluster(synod)
    try:
        said = plain.run('up', '--detach', f'--base-port={plain.base_port}', check=False, timeout=10).stderr
    finally:
        plain.__exit__(None, None, None)
    if 'modprobe tcp_diag' not in said:
        raise Failed(f'synod up without tcp_diag: {said}')
    with Cluster(synod, secure='true', coordinators=1, masters=1, agents=1, services=1) as cluster:
        if 'hello' not in cluster.run('run', '--foreground', '--', 'echo hello').stdout:
            raise Failed('the advice to use TLS does not help')


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or '').split('\n', maxsplit=1)[0])
    parser.add_argument('--synod', default='build/synod')
    options = parser.parse_args()
    if os.geteuid() != 0:
        print('skipped: only root can be another user for a while')
        return SKIPPED
    try:
        with Cluster(options.synod, coordinators=1, masters=2, agents=1, services=1) as cluster:
            machine = Machine(cluster)
            for step in (machine.who_started_it_needs_no_proof, machine.others_see_what_runs, machine.and_no_more,
                         machine.nobody_acts_by_a_connection_that_is_let_go,
                         machine.pages_of_other_sites_change_nothing,
                         machine.it_can_be_opened_and_closed, machine.it_stays_so):
                step()
                print(f' {step.__name__.replace("_", " ")}', flush=True)
        older_clusters_stay_open(options.synod)
        a_kernel_without_tcp_diag_is_named(options.synod)  # last: the filter stays
    except Failed as error:
        print(f'FAILED: {error}')
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
