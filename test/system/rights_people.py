#!/usr/bin/env python3
"""People with passwords: who they are counts on every master, also while none leads, and wrong tries are slow and few.

    rights_people.py --synod build/synod
"""
import argparse
import base64
import concurrent.futures
import http.client
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402

PASSWORD = 'correct horse'
APP = {'cmd': 'exec sleep 1000', 'cpus': 0.1, 'mem': 32}


def demand(condition: object, what: str) -> None:
    if not condition:
        raise Failed(what)


def by_password(name: str, password: str) -> dict[str, str]:
    return {'Authorization': 'Basic ' + base64.b64encode(f'{name}:{password}'.encode()).decode()}


class Answer:
    def __init__(self, answer: http.client.HTTPResponse) -> None:
        self.status = answer.status
        self.headers = answer.headers
        self.text = answer.read().decode(errors='replace')


class Company:
    def __init__(self, cluster: Cluster, folder: str) -> None:
        self.c = cluster
        self.env = {k: v for k, v in os.environ.items() if not k.startswith('SYNOD')}
        self.env.update(SYNOD_DIR=cluster.directory, XDG_CONFIG_HOME=folder)
        self.cookie: dict[str, str] = {}

    def run(self, *words: str, typed: str = '') -> str:
        out = subprocess.run([self.c.synod, *words], capture_output=True, text=True, timeout=60, env=self.env,
                             input=typed)
        demand(out.returncode == 0, f'synod {" ".join(words)}: {out.stdout}{out.stderr}')
        return out.stdout

    def ask(self, address: str, method: str, path: str, headers: dict[str, str] | None = None,
            body: Any = None) -> Answer:
        connection = http.client.HTTPConnection(*address.rsplit(':', 1), timeout=100)
        try:
            connection.request(method, path, None if body is None else json.dumps(body),
                               {'Content-Type': 'application/json', **(headers or {})})
            return Answer(connection.getresponse())
        finally:
            connection.close()

    def master(self) -> str:
        return self.c.addresses('master')[0]

    def services(self) -> str:
        return self.c.addresses('services')[0]

    # ---- the steps

    def they_get_passwords(self) -> None:
        self.env['SYNOD_TOKEN'] = self.run('rights', 'on', '--admin', 'olga').splitlines()[-1]
        self.run('user', 'add', 'ann', '--groups=shop', '--password', typed=PASSWORD + '\n')
        self.run('rights', 'grant', '@shop', 'change', '/shop')
        self.run('run', '--name', 'shop/web', '--mem', '32', '--', 'exec sleep 1000')
        self.run('run', '--name', 'pay/db', '--mem', '32', '--', 'exec sleep 1000')

    def strangers_see_a_form_and_no_names(self) -> None:
        demand(self.ask(self.master(), 'GET', '/health').status == 200, '/health asks who it is')
        apps = self.ask(self.services(), 'GET', '/v2/apps')
        demand(apps.status == 401 and 'Basic' in apps.headers['WWW-Authenticate'], f'/v2/apps: {apps.status}')
        page = self.ask(self.master(), 'GET', '/')
        demand(page.status == 200 and 'pay/db' not in page.text, 'the page tells strangers of apps')

    def ann_shows_her_password(self) -> None:
        seen = self.ask(self.services(), 'GET', '/v2/apps', by_password('ann', PASSWORD))
        demand(seen.status == 200 and '/shop/web' in seen.text and 'pay' not in seen.text, f'{seen.status} {seen.text}')
        login = self.ask(self.master(), 'POST', '/synod/v1/login', {}, {'name': 'ann', 'password': PASSWORD})
        demand(login.status == 200, f'log-in: {login.status} {login.text}')
        self.cookie = {'Cookie': login.headers['Set-Cookie'].split(';')[0]}
        for master in self.c.addresses('master'):
            who = json.loads(self.ask(master, 'GET', '/synod/v1/me', self.cookie).text)['who']
            demand(who['name'] == 'ann' and who['groups'] == ['shop'], f'{master}: {who}')

    def pages_of_other_sites_have_no_use_of_her_cookie(self) -> None:
        headers = {**self.cookie, 'Origin': 'http://evil.example', 'X-Synod-Console': '1'}
        evil = self.ask(self.master(), 'POST', '/v2/apps', headers, {'id': '/shop/evil', **APP})
        demand(evil.status == 403, f'a page of another site: {evil.status} {evil.text}')

    def wrong_passwords_are_slow_and_few(self) -> None:
        def spent(name: str) -> float:
            begin = time.monotonic()
            answer = self.ask(self.services(), 'GET', '/v2/apps', by_password(name, 'wrong'))
            demand(answer.status == 401, f'{name}: {answer.status} {answer.text}')
            return time.monotonic() - begin
        known, unknown = (min(spent(name) for _ in range(3)) for name in ('ann', 'nobody'))
        demand(unknown > known / 3, f'unknown names are told by the time: {known:.3f} s, {unknown:.3f} s')
        # All at once: those under way count, too.
        with concurrent.futures.ThreadPoolExecutor(15) as pool:
            tries = list(pool.map(lambda _: self.ask(self.services(), 'GET', '/v2/apps', by_password('ann', 'wrong')),
                                  range(15)))
        late = [one for one in tries if one.status == 429]
        demand(late and all(one.status in (401, 429) for one in tries), f'15 tries: {[one.status for one in tries]}')
        demand(all(0 < int(one.headers['Retry-After']) <= 61 for one in late), 'nobody hears how long to wait')
        for good in (self.cookie, by_password('ann', PASSWORD)):
            demand(self.ask(self.services(), 'GET', '/v2/apps', good).status == 200, 'she is locked out meanwhile')

    def who_loses_rights_hears_no_more(self) -> None:
        connection = http.client.HTTPConnection(*self.services().rsplit(':', 1), timeout=20)
        connection.request('GET', '/v2/events', headers={**self.cookie, 'Accept': 'text/event-stream'})
        events = connection.getresponse()
        demand(events.status == 200, f'/v2/events: {events.status}')
        self.run('rights', 'revoke', '@shop', '/shop')
        begin = time.monotonic()
        while events.readline():
            pass
        demand(time.monotonic() - begin < 5, 'the events go on')
        connection.close()
        self.run('rights', 'grant', '@shop', 'change', '/shop')

    def a_log_in_outlives_the_leading_master(self) -> None:
        leader = next(m for m in self.c.of_role('master')
                      if json.loads(self.ask(m['address'], 'GET', '/synod/v1/me').text)['master']['leads'])
        os.kill(leader['pid'], signal.SIGKILL)
        other = next(one for one in self.c.addresses('master') if one != leader['address'])
        wait_for('the next master', lambda: json.loads(self.ask(other, 'GET', '/synod/v1/me').text)['master']['leads'])
        demand(self.ask(other, 'GET', '/tasks', self.cookie).status == 200, 'her log-in is gone')

    def is_back(self) -> bool:
        """The first master is there and knows the rules, whichever was killed before."""
        try:
            return bool(json.loads(self.ask(self.master(), 'GET', '/synod/v1/me', self.cookie).text)['who']['name'])
        except OSError:
            return False

    def all_goes_on_without_a_quorum(self) -> None:
        """But changes, and servers that begin only then: they cannot know the rules."""
        wait_for('the master that was killed', self.is_back)
        pids = [c['pid'] for c in self.c.of_role('coordinator')]
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        try:
            demand(self.ask(self.services(), 'GET', '/synod/v1/services', self.cookie).status != 401, 'her log-in ends')
            login = self.ask(self.master(), 'POST', '/synod/v1/login', {}, {'name': 'ann', 'password': PASSWORD})
            demand(login.status == 200, f'nobody can log in: {login.status} {login.text}')
            olga = {'Authorization': 'Bearer ' + self.env['SYNOD_TOKEN']}
            grant = self.ask(self.master(), 'POST', '/synod/v1/rights/grant', olga,
                             {'who': 'ann', 'right': 'see', 'place': '/pay'})
            demand(grant.status == 503, f'a grant that nobody stores: {grant.status} {grant.text}')
        finally:
            for pid in pids:
                os.kill(pid, signal.SIGCONT)


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or '').split('\n', maxsplit=1)[0])
    parser.add_argument('--synod', default='build/synod')
    options = parser.parse_args()
    try:
        with tempfile.TemporaryDirectory() as folder, \
                Cluster(options.synod, coordinators=1, masters=2, agents=1, services=1) as cluster:
            story = Company(cluster, folder)
            for step in (story.they_get_passwords, story.strangers_see_a_form_and_no_names,
                         story.ann_shows_her_password,
                         story.pages_of_other_sites_have_no_use_of_her_cookie, story.wrong_passwords_are_slow_and_few,
                         story.who_loses_rights_hears_no_more, story.a_log_in_outlives_the_leading_master,
                         story.all_goes_on_without_a_quorum):
                step()
                print(f' {step.__name__.replace("_", " ")}', flush=True)
    except Failed as error:
        print(f'FAILED: {error}')
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
