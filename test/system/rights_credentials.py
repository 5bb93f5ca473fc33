#!/usr/bin/env python3
"""A credential creates no stronger or longer one, and what it has created ends with it.

    rights_credentials.py --synod build/synod
"""
import argparse
import json
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402
from rights_people import PASSWORD, Company, by_password, demand  # noqa: E402

OTHER_PASSWORD = 'battery staple'


def bearer(token: str) -> dict[str, str]:
    return {'Authorization': f'Bearer {token}'}


class Accounts(Company):
    """Rights are on, and `run` is olga, the administrator."""

    def __init__(self, cluster: Cluster, folder: str) -> None:
        super().__init__(cluster, folder)
        self.folder = folder
        self.env['SYNOD_TOKEN'] = self.run('rights', 'on', '--admin', 'olga').splitlines()[-1]
        self.run('rights', 'grant', '@shop', 'enter', '/shop')

    def run_as(self, token: str, *words: str, typed: str = '') -> subprocess.CompletedProcess[str]:
        return subprocess.run([self.c.synod, *words], capture_output=True, text=True, timeout=60, input=typed,
                              env={**self.env, 'SYNOD_TOKEN': token})

    def new_token(self, name: str, *flags: str, by: str = '') -> dict:
        out = self.run_as(by or self.env['SYNOD_TOKEN'], 'token', 'new', name, *flags, '--output=json')
        demand(out.returncode == 0, f'a token of {name}: {out.stderr}')
        return json.loads(out.stdout)

    def add(self, name: str, password: str = '') -> None:
        self.run('user', 'add', name, '--groups=shop', *(['--password'] if password else []), typed=password + '\n')

    def log_in(self, name: str, secret: str) -> str:
        login = self.ask(self.master(), 'POST', '/synod/v1/login', {}, {'name': name, 'password': secret})
        demand(login.status == 200, f'login of {name}: {login.status} {login.text}')
        return login.headers['Set-Cookie'].split(';')[0].split('=', 1)[1]

    def is_valid(self, token: str) -> bool:
        return self.ask(self.master(), 'GET', '/synod/v1/rights', bearer(token)).status == 200

    def wait_until_rejected(self, what: str, token: str) -> None:
        """By every server."""
        for server in self.c.addresses('master') + self.c.addresses('services'):
            wait_for(f'{what} to be rejected at {server}',
                     lambda at=server: self.ask(at, 'GET', '/v2/apps', bearer(token)).status == 401, timeout=10)


def run_steps(make: Callable[[Cluster, str], Accounts], steps: list[Callable], **cluster_options: int) -> int:
    """Each step has users of its own, so one that fails hides no other."""
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', default='build/synod')
    options = parser.parse_args()
    failed = 0
    with tempfile.TemporaryDirectory() as folder, \
            Cluster(options.synod, coordinators=1, agents=1, services=1, **cluster_options) as cluster:
        story = make(cluster, folder)
        for step in steps:
            try:
                step(story)
                print(f' {step.__name__.replace("_", " ")}', flush=True)
            except Failed as error:
                failed += 1
                print(f'FAILED: {step.__name__}: {error}', flush=True)
    return 1 if failed else 0


def a_token_creates_no_longer_one(a: Accounts) -> None:
    a.add('ann')
    parent = a.new_token('ann', '--for', '10m')
    child = a.new_token('ann', '--for', '365d', by=parent['token'])
    demand(child['until'] == parent['until'] and child['shortened'], f'{child["until"]} of {parent["until"]}')
    said = a.run_as(parent['token'], 'token', 'new', 'ann').stderr
    demand('shortened' in said and parent['id'] in said, f'the user is not told: {said}')


def nor_does_that_of_an_administrator(a: Accounts) -> None:
    parent = a.new_token('olga', '--for', '10m')
    demand(a.new_token('ci', by=parent['token'])['until'] == parent['until'], 'a token of another name is longer')
    again = a.run_as(parent['token'], 'rights', 'on', '--admin', 'olga').stdout.splitlines()[-1]
    demand(a.is_valid(again), 'no new token')
    a.run('token', 'end', parent['id'])
    a.wait_until_rejected('the token of `rights on`', again)


def children_end_with_their_parent(a: Accounts) -> None:
    a.add('bob')
    parent, sibling = a.new_token('bob'), a.new_token('bob')
    child = a.new_token('bob', by=parent['token'])
    grandchild = a.new_token('bob', by=child['token'])
    of_session = a.new_token('bob', by=a.log_in('bob', child['token']))
    a.run('token', 'end', parent['id'])
    for name, token in (('child', child), ('grandchild', grandchild), ('token of a session', of_session)):
        a.wait_until_rejected(f'the {name}', token['token'])
    tokens = json.loads(a.run('token', 'list', '--output=json'))['tokens']
    listed = [one['id'] for one in tokens if one['name'] == 'bob']
    demand(listed == [sibling['id']] and a.is_valid(sibling['token']), f'left: {listed}')


def a_token_gives_its_name_no_password(a: Accounts) -> None:
    a.add('cem')
    for name in ('cem', 'olga'):
        token = a.new_token(name, '--for', '10m')['token']
        for words in (('password', name), ('add', name, '--password')):
            demand(a.run_as(token, 'user', *words, typed=PASSWORD + '\n').returncode == 1, f'user {words} by {name}')
    a.run('user', 'password', 'olga', typed=PASSWORD + '\n')  # the first administrator has nothing else


def a_password_is_changed_with_the_old_one(a: Accounts) -> None:
    a.add('dan', PASSWORD)
    session = a.log_in('dan', PASSWORD)
    for body in ({}, {'old_password': 'wrong horse'}):
        answer = a.ask(a.master(), 'PUT', '/synod/v1/names/dan/password', bearer(session),
                       {'password': OTHER_PASSWORD, **body})
        demand(answer.status == 403, f'with {body}: {answer.status} {answer.text}')
    token = a.new_token('dan', '--for', '365d', by=session)
    demand(token['until'] > (time.time() + 364 * 86400) * 1000, 'a fresh login creates no long token')
    out = a.run_as(session, 'user', 'password', 'dan', typed=f'{PASSWORD}\n{OTHER_PASSWORD}\n')
    demand(out.returncode == 0, f'with the old one: {out.stderr}')
    a.wait_until_rejected('the session', session)
    a.wait_until_rejected('the token that the old password created', token['token'])
    answer = a.ask(a.master(), 'PUT', '/synod/v1/names/dan/password', by_password('dan', OTHER_PASSWORD),
                   {'password': PASSWORD})
    demand(answer.status == 200, f'Basic shows the old one: {answer.status} {answer.text}')


def weak_passwords_are_rejected(a: Accounts) -> None:
    for weak in ('12345678', 'Password1!', 'evelyn2024'):
        answer = a.ask(a.master(), 'POST', '/synod/v1/names', bearer(a.env['SYNOD_TOKEN']),
                       {'name': 'evelyn', 'password': weak})
        demand(answer.status == 400 and weak not in answer.text, f'{weak}: {answer.status} {answer.text}')


def terminal_of(a: Accounts, session: str) -> str:
    page = {'X-Synod-Console': '1'}
    begun = json.loads(a.ask(a.master(), 'POST', '/synod/v1/terminals', page, {}).text)
    confirmed = a.ask(a.master(), 'POST', f'/synod/v1/terminals/{begun["code"]}', {**page, **bearer(session)})
    demand(confirmed.status == 200, f'the terminal: {confirmed.status} {confirmed.text}')
    return json.loads(a.ask(a.master(), 'POST', '/synod/v1/terminals', page, {'secret': begun['secret']}).text)['login']


def a_cookie_does_not_work_after_logout(a: Accounts) -> None:
    a.add('fay')
    token = a.new_token('fay')['token']
    session, other = a.log_in('fay', token), a.log_in('fay', token)
    terminal = terminal_of(a, session)
    demand(a.is_valid(session) and a.is_valid(terminal), 'no login')
    out = a.ask(a.master(), 'DELETE', '/synod/v1/login', {'Cookie': f'synod_login={session}'})
    demand(out.status == 200 and 'Max-Age=0' in out.headers['Set-Cookie'], f'logout: {out.status} {out.text}')
    a.wait_until_rejected('the cookie', session)
    a.wait_until_rejected('the terminal that it confirmed', terminal)
    demand(a.is_valid(other) and a.is_valid(token), 'another session has ended, or the token')


def the_command_logs_a_terminal_out(a: Accounts) -> None:
    a.add('gus')
    token = a.new_token('gus')['token']
    session = a.log_in('gus', token)
    terminal = terminal_of(a, session)
    demand(a.run_as('', 'login', typed=token + '\n').returncode == 0, 'no login')
    logins = os.path.join(a.folder, 'synod', 'logins')
    with open(os.path.join(logins, os.listdir(logins)[0]), 'r+') as file:
        kept = file.read().replace(token, terminal)  # as `synod login --page` keeps it
        file.seek(0)
        file.write(kept)
    demand(a.run_as('', 'logout').returncode == 0, 'no logout')
    a.wait_until_rejected('the terminal', terminal)
    demand(a.is_valid(session), 'the page was logged out too')


def a_temporary_grant_removes_no_other(a: Accounts) -> None:
    def may(right: str) -> bool:
        return a.run_as(a.env['SYNOD_TOKEN'], 'rights', 'may', '@pay', right, '/pay').returncode == 0
    a.run('rights', 'grant', '@pay', 'read', '/pay')
    a.run('rights', 'grant', '@pay', 'change', '/pay', '--for', '30d')
    a.run('rights', 'grant', '@pay', 'enter', '/pay', '--for', '2s')
    wait_for('the short grant to expire', lambda: not may('enter'))
    demand(may('change'), 'the team has lost what it had')
    a.run('rights', 'grant', '@pay', 'change', '/pay', '--for', '2s')
    wait_for('the shortened grant to expire', lambda: not may('change'))
    demand(may('read'), 'the lasting grant is gone')
    a.run('rights', 'revoke', '@pay', '/pay')
    wait_for('all its grants to be revoked', lambda: not may('see'))


if __name__ == '__main__':
    sys.exit(run_steps(Accounts, [
        a_token_creates_no_longer_one, nor_does_that_of_an_administrator, children_end_with_their_parent,
        a_token_gives_its_name_no_password, a_password_is_changed_with_the_old_one, weak_passwords_are_rejected,
        a_cookie_does_not_work_after_logout, the_command_logs_a_terminal_out, a_temporary_grant_removes_no_other,
    ], masters=2))
