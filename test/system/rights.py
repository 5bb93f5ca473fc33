#!/usr/bin/env python3
"""Who may do what, as in docs/access-control.md: a cluster with two teams, by the commands that their people type.

    rights.py --synod build/synod
"""
import argparse
import http.client
import json
import os
import ssl
import subprocess
import sys
import tempfile
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402

SLEEP = ('--mem', '32', '--cpus', '0.1', '--', 'exec sleep 1000')


def demand(condition: object, what: str) -> None:
    if not condition:
        raise Failed(what)


class Person:
    """Somebody with settings of their own. `token`: by SYNOD_TOKEN instead of a log-in."""

    def __init__(self, cluster: Cluster, folder: str, token: str = '') -> None:
        self.cluster = cluster
        self.env = {k: v for k, v in os.environ.items() if not k.startswith('SYNOD')}
        self.env.update(SYNOD_DIR=cluster.directory, XDG_CONFIG_HOME=folder)
        if token:
            self.env['SYNOD_TOKEN'] = token

    def run(self, *words: str, code: int = 0, typed: str = '') -> subprocess.CompletedProcess[str]:
        out = subprocess.run([self.cluster.synod, *words], capture_output=True, text=True, timeout=60, env=self.env,
                             input=typed)
        if out.returncode != code:
            raise Failed(f'synod {" ".join(words)} -> {out.returncode}, not {code}: {out.stdout}{out.stderr}')
        return out

    def refused(self, *words: str) -> str:
        """Exit code 1, and the reason."""
        return self.run(*words, code=1).stderr

    def told(self, *words: str) -> Any:
        return json.loads(self.run(*words, '--output=json').stdout)


class Company:
    def __init__(self, cluster: Cluster, folder: str) -> None:
        self.c = cluster
        self.folder = folder
        self.tokens: dict[str, str] = {}
        self.olga = self.person('olga')
        self.ann = self.pia = self.gil = self.olga  # until they have log-ins of their own

    def person(self, name: str) -> Person:
        return Person(self.c, os.path.join(self.folder, name))

    def joins(self, name: str) -> Person:
        """Olga makes a token, and they log in with it."""
        self.tokens[name] = self.olga.run('token', 'new', name).stdout.strip()
        person = self.person(name)
        out = person.run('login', typed=self.tokens[name] + '\n')
        demand(f' {name} ' in out.stdout and self.tokens[name] not in out.stdout + out.stderr, f'login: {out}')
        return person

    def ask(self, role: str, method: str, path: str, headers: dict[str, str] | None = None,
            body: object = None) -> tuple[int, str, http.client.HTTPMessage]:
        """By HTTPS, without a certificate. Of the masters the leading one."""
        for address in self.c.addresses(role):
            answer = self.ask_at(address, method, path, headers, body)
            if answer[0] != 307:
                break
        return answer

    def ask_at(self, address: str, method: str, path: str, headers: dict[str, str] | None,
               body: object) -> tuple[int, str, http.client.HTTPMessage]:
        context = ssl.create_default_context(cafile=os.path.join(self.c.directory, 'tls', 'authority.pem'))
        host, port = address.rsplit(':', 1)
        connection = http.client.HTTPSConnection(host, int(port), timeout=20, context=context)
        try:
            connection.request(method, path, None if body is None else json.dumps(body),
                               {'Content-Type': 'application/json', **(headers or {})})
            answer = connection.getresponse()
            return answer.status, answer.read().decode(errors='replace'), answer.headers
        finally:
            connection.close()

    def as_bearer(self, name: str) -> dict[str, str]:
        return {'Authorization': f'Bearer {self.tokens[name]}'}

    # ---- the page of the manual

    def olga_turns_rights_on(self) -> None:
        demand(self.olga.refused('rights', 'on').count('--admin') > 0, 'rights go on without any administrator')
        out = self.olga.run('rights', 'on', '--admin', 'olga')
        self.tokens['olga'] = out.stdout.splitlines()[-1]
        link = next(word for word in out.stderr.split() if word.startswith('https://'))
        why = wait_for('nobody to be let in', lambda: self.why_not('ps'))
        demand('synod' in why and 'login' in why, f'who is not known does not hear what to do: {why}')
        self.olga.run('login', typed=self.tokens['olga'] + '\n')
        who = self.olga.told('whoami')
        demand(who['name'] == 'olga' and {'place': '/', 'right': 'own'} in who['places'], f'whoami: {who}')
        self.the_page_lets_her_in_by_a_link(link)

    def the_page_lets_her_in_by_a_link(self, link: str) -> None:
        """Once."""
        address, path = link.removeprefix('https://').split('/', 1)
        status, _, headers = self.ask_at(address, 'GET', '/' + path, None, None)
        demand(status == 303 and headers['Location'] == '/', f'the link of olga: {status} {headers}')
        cookie = {'Cookie': headers['Set-Cookie'].split(';')[0]}
        me = json.loads(self.ask_at(address, 'GET', '/synod/v1/me', cookie, None)[1])
        demand(me['who']['name'] == 'olga', f'the page takes olga for {me["who"]}')
        status, why, _ = self.ask_at(address, 'GET', '/' + path, None, None)
        demand(status == 403 and 'ten minutes' in why, f'the link lets in twice: {status} {why}')

    def why_not(self, *words: str) -> str:
        out = subprocess.run([self.c.synod, *words], capture_output=True, text=True, timeout=60, env=self.olga.env)
        return out.stderr if out.returncode == 1 else ''

    def two_teams_begin(self) -> None:
        self.olga.run('user', 'add', 'gil')
        for name, groups in (('ann', 'shop'), ('pia', 'pay')):
            self.olga.run('user', 'add', name, f'--groups={groups}')
        for who, right, place in (('@shop', 'change', '/shop'), ('@pay', 'change', 'pay'), ('gil', 'see', '/shop'),
                                  ('ci', 'change', '/shop/web')):
            self.olga.run('rights', 'grant', who, right, place)
        self.ann, self.pia, self.gil = (self.joins(name) for name in ('ann', 'pia', 'gil'))
        self.ann.run('run', '--name', 'shop/web', '--env', 'P=secret-of-shop', *SLEEP)
        self.ann.run('run', '--name', 'shop/api', *SLEEP)
        self.pia.run('run', '--name', 'pay/db', *SLEEP)
        able = self.olga.run('rights', 'who', 'change', 'shop/web').stdout.split()
        demand(sorted(able) == ['@shop', 'ci', 'olga'], f'who may change /shop/web: {able}')
        demand(self.olga.told('rights', 'may', 'ann', 'change', '/shop/web')['grant']['who'] == '@shop', 'may ann')
        self.olga.run('rights', 'may', 'pia', 'change', '/shop/web', code=1)

    # ---- what each of them sees and may do

    def nobody_is_asked_who_they_are(self) -> None:
        demand(self.ask('master', 'GET', '/health')[0] == 200, '/health needs a log-in')
        status, body, headers = self.ask('services', 'GET', '/v2/apps')
        demand(status == 401 and 'www-authenticate' in headers and 'shop' not in body, f'nobody sees apps: {body}')

    def ann_sees_her_team_alone(self) -> None:
        listed = self.ann.run('ps').stdout
        demand('web' in listed and 'pay' not in listed and 'db' not in listed, f'ps of ann: {listed}')
        for role, path in (('services', '/v2/apps'), ('services', '/v2/tasks'), ('services', '/v2/groups'),
                           ('master', '/state'), ('master', '/tasks')):
            status, body, _ = self.ask(role, 'GET', path, self.as_bearer('ann'))
            demand(status == 200 and 'web' in body and 'pay' not in body, f'{path} shows ann /pay: {status} {body}')

    def a_token_is_no_machine(self) -> None:
        for method, path in (('GET', '/synod/v1/table'), ('POST', '/synod/v1/table'), ('POST', '/synod/v1/calls')):
            status, body, _ = self.ask('services', method, path, self.as_bearer('ann'),
                                       {'only': ['db.pay'], 'calls': []} if method == 'POST' else None)
            demand(status == 403, f'ann may {method} {path}: {status} {body}')

    def calls_of_other_teams_have_no_names(self) -> None:
        calls = [{'from': caller, 'to': app, 'kind': 'requests', 'count': 3, 'failed': 0} for caller, app in (
            ('pay/db', 'shop/web'), ('', 'shop/web'), ('shop/api', 'shop/web'), ('shop/web', 'pay/db'))]
        machine = {'Authorization': f'Bearer {self.olga.run("token", "new", "olga").stdout.strip()}'}
        demand(self.ask('services', 'POST', '/synod/v1/calls', machine, {'calls': calls})[0] == 204, 'a report')
        seen = [(one['from'], one['to'], one['count']) for one in self.ann.told('names', '--calls')['calls']]
        demand(sorted(seen) == [('', '/shop/web', 6), ('/shop/api', '/shop/web', 3)], f'ann sees {seen}')
        body = self.ask('services', 'GET', '/synod/v1/calls?app=pay/db', self.as_bearer('ann'))[1]
        demand(json.loads(body)['calls'] == [], f'ann learns whom /pay/db calls: {body}')

    def what_she_may_not_see_does_not_exist(self) -> None:
        for verb in ('explain', 'kill', 'restart'):
            seen, nothing = (self.ann.refused(verb, app).replace(app, 'X') for app in ('pay/db', 'pay/no'))
            demand(seen == nothing, f'{verb} tells ann that pay/db is there: {seen!r} {nothing!r}')
        demand('pay/db' in self.pia.run('ps').stdout.replace('.1', ''), 'pay/db was ended')

    def she_makes_apps_in_her_folder(self) -> None:
        why = self.ann.refused('run', '--name', 'pay/new', *SLEEP)
        demand('change /pay' in why, f'the refusal names neither right nor place: {why}')
        self.ann.run('run', '--name', 'shop/new', *SLEEP)
        app = {'cmd': 'sleep 1000', 'cpus': 0.1, 'mem': 32}
        group = {'id': '/', 'groups': [{'id': '/shop', 'apps': [{'id': '/shop/x', **app}]},
                                       {'id': '/pay', 'apps': [{'id': '/pay/y', **app}]}]}
        status, body, _ = self.ask('services', 'PUT', '/v2/groups', self.as_bearer('ann'), group)
        demand(status == 403, f'a group in two places: {status} {body}')
        names = {app['name'] for app in self.olga.told('status')['tasks']}
        demand(not any('shop/x' in name or 'pay/y' in name for name in names), f'half of a group: {names}')

    def only_olga_enters(self) -> None:
        why = self.ann.run('exec', 'shop/web', '--', 'true', code=125).stderr  # as docker has it
        demand('ann may change /shop/web, not enter it' in why, f'exec of ann: {why}')
        listed = self.ann.run('files', 'shop/web').stdout
        demand('stdout' in listed, f'ann may read the files of her tasks: {listed}')
        demand('does not have the permission read' in self.gil.refused('files', 'shop/web'),
               'gil only sees, and lists files')
        out = self.olga.run('exec', 'pay/db', '--', 'echo', 'inside').stdout
        demand(out == 'inside\n', f'exec of olga: {out}')

    def gil_sees_no_definitions(self) -> None:
        status, body, _ = self.ask('services', 'GET', '/v2/apps/shop/web', self.as_bearer('gil'))
        demand(status == 200 and 'secret-of-shop' not in body and 'env' in json.loads(body)['app']['hidden'],
               f'gil sees {status} {body}')
        demand('change' in self.gil.refused('kill', 'shop/web'), 'gil ends an app')
        self.gil.refused('logs', 'shop/web')

    def programs_show_tokens(self) -> None:
        token = self.olga.run('token', 'new', 'ci', '--for', '30d').stdout.strip()
        program = Person(self.c, os.path.join(self.folder, 'ci'), token)
        program.run('scale', 'shop/web', '2')
        program.refused('scale', 'shop/api', '2')
        cut = Person(self.c, os.path.join(self.folder, 'ci'), token[:-1]).refused('ps')
        demand('incomplete' in cut and token[:-1] not in cut, f'a token that was cut short: {cut}')
        narrow = self.ann.run('token', 'new', 'ann', '--only', 'see /shop').stdout.strip()
        Person(self.c, os.path.join(self.folder, 'narrow'), narrow).refused('scale', 'shop/web', '1')
        listed = self.olga.told('token', 'list')['tokens']
        known = next(one['id'] for one in listed if one['name'] == 'ci')
        self.olga.run('token', 'end', known)
        wait_for('the token to end', lambda: program_is_refused(program))

    def nobody_grants_more_than_they_have(self) -> None:
        demand('own' in self.ann.refused('rights', 'grant', 'pia', 'see', '/shop'), 'ann grants')
        demand('last' in self.olga.refused('rights', 'revoke', 'olga', '/'), 'the last owner goes')
        self.ann.refused('drain', 'a1')
        self.olga.run('rights', 'grant', 'ann', 'enter', '/pay', '--for', '1s', '--why', 'ticket 4711')
        wait_for('the grant to end', lambda: self.olga_says_no('ann', 'enter', '/pay'))

    def olga_says_no(self, *question: str) -> bool:
        return subprocess.run([self.c.synod, 'rights', 'may', *question], capture_output=True, timeout=60,
                              env=self.olga.env).returncode == 1

    def rights_outlive_a_restart(self) -> None:
        self.c.run('down')
        self.c.up()
        wait_for('the apps', lambda: 'shop/web' in self.ann.run('ps').stdout)
        demand('login' in self.person('nobody').refused('ps'), 'nobody is let in after a restart')

    def there_is_a_way_back_in(self) -> None:
        self.olga.run('logout')
        lost = self.person('olga')
        lost.refused('rights', 'open')
        lost.run('rights', 'open', '--from-registry')
        wait_for('rights to be open', lambda: self.person('nobody').told('rights')['state'] == 'open')


def program_is_refused(program: Person) -> bool:
    return subprocess.run([program.cluster.synod, 'ps'], capture_output=True, timeout=60,
                          env=program.env).returncode == 1


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or '').split('\n', maxsplit=1)[0])
    parser.add_argument('--synod', default='build/synod')
    options = parser.parse_args()
    try:
        with tempfile.TemporaryDirectory() as folder, Cluster(options.synod, secure='true', services=1) as cluster:
            story = Company(cluster, folder)
            for step in (story.olga_turns_rights_on, story.two_teams_begin, story.nobody_is_asked_who_they_are,
                         story.ann_sees_her_team_alone, story.a_token_is_no_machine,
                         story.calls_of_other_teams_have_no_names, story.what_she_may_not_see_does_not_exist,
                         story.she_makes_apps_in_her_folder, story.only_olga_enters, story.gil_sees_no_definitions,
                         story.programs_show_tokens, story.nobody_grants_more_than_they_have,
                         story.rights_outlive_a_restart, story.there_is_a_way_back_in):
                step()
                print(f' {step.__name__.replace("_", " ")}', flush=True)
    except Failed as error:
        print(f'FAILED: {error}')
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
