#!/usr/bin/env python3
"""However a caller's access ends, whatever they have open is closed within seconds, and nobody else's.

    rights_revocation.py --synod build/synod
"""
import contextlib
import http.client
import itertools
import json
import os
import select
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Iterator

from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError
from kazoo.security import ACL, Id

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, wait_for  # noqa: E402
from rights_credentials import OTHER_PASSWORD, Accounts, bearer, run_steps  # noqa: E402
from rights_people import PASSWORD, demand  # noqa: E402

CLOSED_WITHIN = 8  # seconds; two on an idle machine
NUMBERS = itertools.count(os.getpid() * 1000)


class Stream:
    """An HTTP answer that does not end by itself."""

    def __init__(self, address: str, token: str, path: str, body: object = None) -> None:
        self.connection = http.client.HTTPConnection(*address.rsplit(':', 1), timeout=120)
        self.connection.request('POST' if body else 'GET', path, json.dumps(body) if body else None, {
            **bearer(token), 'X-Synod-Console': '1', 'Content-Type': 'application/json',
            'Accept': 'application/json' if body else 'text/event-stream'})
        self.socket = self.connection.sock
        answer = self.connection.getresponse()
        demand(answer.status == 200, f'{path} at {address}: {answer.status}')
        self.reader = threading.Thread(target=self.drain, args=(answer,), daemon=True)
        self.reader.start()

    @staticmethod
    def drain(answer: http.client.HTTPResponse) -> None:
        with contextlib.suppress(OSError, http.client.HTTPException):
            while answer.read1(65536):
                pass

    def is_open(self) -> bool:
        return self.reader.is_alive()

    def close(self) -> None:
        with contextlib.suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)


class Exec:
    """`synod exec`: open while the command, or its process beside the task, is there."""

    def __init__(self, a: Accounts, token: str) -> None:
        self.seconds = str(next(NUMBERS))
        self.command = subprocess.Popen(
            [a.c.synod, 'exec', 'shop/web', '--', 'sh', '-c', f'echo inside; exec sleep {self.seconds}'],
            env={**a.env, 'SYNOD_TOKEN': token}, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, text=True)
        said = self.command.stdout.readline() if select.select([self.command.stdout], [], [], 30)[0] else ''
        if said != 'inside\n':
            self.close()
        demand(said == 'inside\n', f'exec: {said}')

    def is_open(self) -> bool:
        for pid in filter(str.isdigit, os.listdir('/proc')):
            with contextlib.suppress(OSError), open(f'/proc/{pid}/cmdline') as file:
                if file.read() == f'sleep\0{self.seconds}\0':
                    return True
        return self.command.poll() is None

    def close(self) -> None:
        self.command.kill()
        self.command.wait()


class Site(Accounts):
    def __init__(self, cluster: Cluster, folder: str) -> None:
        super().__init__(cluster, folder)
        self.run('run', '--name', 'shop/web', '--mem', '32', '--cpus', '0.1', '--', 'exec sleep 1000')
        olga = self.env['SYNOD_TOKEN']
        wait_for('the task', lambda: self.run_as(olga, 'exec', 'shop/web', '--', 'true').returncode == 0)
        self.leader, self.follower = sorted(cluster.addresses('master'), key=lambda address: not json.loads(
            self.ask(address, 'GET', '/synod/v1/me').text)['master']['leads'])

    def token_of_member(self, name: str) -> dict:
        self.add(name)
        return self.new_token(name)

    def streams(self, token: str) -> dict[str, Stream | Exec]:
        for server in (self.leader, self.follower, self.services()):
            wait_for('the credential', lambda at=server: self.ask(at, 'GET', '/v2/apps', bearer(token)).status == 200)
        return {'events': Stream(self.services(), token, '/v2/events'),
                'relayed events': Stream(self.follower, token, '/v2/events')}

    @contextlib.contextmanager
    def opened(self, tokens: dict[str, str], exec_too: bool = True) -> Iterator[dict[str, Stream | Exec]]:
        found: dict[str, Stream | Exec] = {}
        try:
            for case, token in tokens.items():
                found.update({f'{case}: {kind}': one for kind, one in self.streams(token).items()})
                if exec_too:
                    found[f'{case}: exec'] = Exec(self, token)
            yield found
        finally:
            for one in found.values():
                one.close()


def demand_open(things: dict[str, Stream | Exec]) -> None:
    closed = [name for name, one in things.items() if not one.is_open()]
    demand(not closed, f'closed without a reason: {closed}')


def demand_closed(things: dict[str, Stream | Exec], after: float = 0) -> None:
    deadline = time.monotonic() + after + CLOSED_WITHIN
    wait_for('the deadline', lambda: time.monotonic() > deadline or not any(one.is_open() for one in things.values()),
             timeout=60, interval=0.1)
    left = [name for name, one in things.items() if one.is_open()]
    demand(not left, f'still open: {left}')


def revocation_closes_what_is_open(a: Site) -> None:
    tokens = {name: a.token_of_member(name) for name in ('revoked', 'parent', 'removed', 'left', 'logout', 'stays')}
    a.add('password', PASSWORD)
    a.run('rights', 'grant', 'granted', 'enter', '/shop')
    a.run('rights', 'grant', 'admin', 'own', '/')
    a.run('rights', 'grant', 'admin', 'see', '/pay')
    a.run('rights', 'grant', 'stays', 'see', '/pay')
    session = a.log_in('logout', tokens['logout']['token'])
    ending = {'token revoked': tokens['revoked']['token'],
              'parent revoked': a.new_token('parent', by=tokens['parent']['token'])['token'],
              'user removed': tokens['removed']['token'], 'group left': tokens['left']['token'], 'logout': session,
              'password changed': a.log_in('password', PASSWORD), 'grant revoked': a.new_token('granted')['token'],
              'no longer an owner': a.new_token('admin')['token']}
    with a.opened(ending) as things, a.opened({'stays': tokens['stays']['token']}) as others:
        demand_open(things)
        for words in (('token', 'end', tokens['revoked']['id']), ('token', 'end', tokens['parent']['id']),
                      ('user', 'remove', 'removed'), ('user', 'add', 'left'), ('rights', 'revoke', 'granted', '/shop'),
                      ('rights', 'revoke', 'admin', '/')):
            a.run(*words)
        a.run('user', 'password', 'password', typed=OTHER_PASSWORD + '\n')
        a.ask(a.master(), 'DELETE', '/synod/v1/login', bearer(session))
        demand_closed(things)
        said = things['token revoked: exec'].command.stdout.read()
        demand('token' in said, f'the user of exec is not told why: {said}')
        demand_open(others)
        a.run('rights', 'revoke', 'stays', '/pay')
        session_at_task = {'exec': others.pop('stays: exec')}
        demand_closed(others)  # their clients connect again, and see what is left
        demand_open(session_at_task)
        session_at_task['exec'].close()


def logs_say_that_access_ended(a: Site) -> None:
    a.run('run', '--name', 'shop/talks', '--mem', '32', '--cpus', '0.1', '--', 'while sleep 0.2; do echo line; done')
    member = a.token_of_member('reader')
    a.run('rights', 'grant', 'guest', 'read', '/shop')
    for token, words in ((member['token'], ('token', 'end', member['id'])),
                         (a.new_token('guest')['token'], ('rights', 'revoke', 'guest', '/shop'))):
        wait_for('the logs', lambda token=token: 'line' in a.run_as(token, 'logs', 'shop/talks').stdout)
        with subprocess.Popen([a.c.synod, 'logs', '-f', 'shop/talks'], env={**a.env, 'SYNOD_TOKEN': token},
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as follows:
            try:
                follows.stdout.readline()
                a.run(*words)
                said = follows.communicate(timeout=20)[1]
            finally:
                follows.kill()
        demand(follows.returncode != 0 and said, f'logs -f after {words[:2]}: {follows.returncode} {said}')


def so_does_expiry(a: Site) -> None:
    """Which changes no record. Masters close the last two kinds at every change, so only this tests them."""
    a.add('expires')
    of_grant = a.new_token('temporary')['token']
    a.run('rights', 'grant', 'temporary', 'enter', '/shop', '--for', '8s')
    tokens = {'token expired': a.new_token('expires', '--for', '8s')['token'], 'grant expired': of_grant}
    with a.opened(tokens) as things:
        for case, token in tokens.items():
            things[f'{case}: SUBSCRIBE'] = Stream(a.leader, token, '/api/v1', {'type': 'SUBSCRIBE'})
            things[f'{case}: changes'] = Stream(a.follower, token, '/synod/v1/changes')
        demand_open(things)
        demand_closed(things, after=8)


def the_identity_of_a_task_ends_with_it(a: Site) -> None:
    a.run('run', '--name', 'shop/short', '--mem', '32', '--cpus', '0.1', '--', 'exec sleep 1000')
    identity = wait_for('the identity', lambda: a.run_as(
        a.env['SYNOD_TOKEN'], 'exec', 'shop/short', '--', 'sh', '-c', 'cat "$SYNOD_IDENTITY_FILE"').stdout.strip())
    with a.opened({'task': identity}, exec_too=False) as things:
        things['task: SUBSCRIBE'] = Stream(a.leader, identity, '/api/v1', {'type': 'SUBSCRIBE'})
        demand_open(things)
        a.run('kill', 'shop/short')
        demand_closed(things)
    a.wait_until_rejected('the identity', identity)
    answers = [a.ask(at, 'GET', '/synod/v1/secrets', bearer(identity)).status for at in (a.follower, a.leader)]
    demand(answers == [307, 401], f'what each master answers itself: {answers}')


def clients_of_the_coordinators_lose_their_ids(a: Site) -> None:
    """And keep their session."""
    def reads(path: str) -> bool:
        with contextlib.suppress(NoAuthError):
            return bool(client.get(path))
        return False
    first, second = a.token_of_member('zoe'), a.new_token('zoe')
    client = KazooClient(a.c.addresses('coordinator')[0])
    client.start(timeout=20)
    try:
        for who in ('zoe', '@shop'):
            client.create(f'/of-{who}', acl=[ACL(1, Id('synod', who))], ephemeral=True)
        for token in (first, second):
            client.add_auth('synod', token['token'])
        demand(reads('/of-zoe') and reads('/of-@shop'), 'her tokens open nothing')
        a.run('token', 'end', first['id'])
        a.run('user', 'add', 'zoe')
        wait_for('the group to be left', lambda: not reads('/of-@shop'), timeout=CLOSED_WITHIN)
        demand(reads('/of-zoe'), 'her other token counts for nothing')
        a.run('token', 'end', second['id'])
        wait_for('her last token to end', lambda: not reads('/of-zoe'), timeout=CLOSED_WITHIN)
    finally:
        client.stop()
        client.close()


if __name__ == '__main__':
    sys.exit(run_steps(Site, [revocation_closes_what_is_open, logs_say_that_access_ended, so_does_expiry,
                              the_identity_of_a_task_ends_with_it,
                              clients_of_the_coordinators_lose_their_ids], masters=2))
