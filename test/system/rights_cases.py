#!/usr/bin/env python3
"""Who may do what, case by case, as other programs than our commands find it. The test that shows each case:

     1 nobody asks                                  rights_people: strangers_see_a_form_and_no_names
     2 a wrong password                             rights_people: wrong_passwords_are_slow_and_few
     3 lists and events                             lists_and_events_are_her_teams
     4 what she may not see                         what_is_hidden_is_answered_as_nothing
     5 6 apps and groups in two folders             rights: she_makes_apps_in_her_folder
     7 exec without the right                       walls: who_may_change_does_not_enter
     8 exec in the audit                            audit: who_did_what_is_written_down
     9 who may only see                             rights: gil_sees_no_definitions
    10 11 the forms of a proof                      each_form_of_a_proof_names_the_same
    12 a token for less                             rights: programs_show_tokens
    13 15 granting, the last owner                  rights: nobody_grants_more_than_they_have
    14 a right is taken back                        who_loses_a_right_hears_why
    16 what belongs to everybody                    walls: what_belongs_to_everybody_is_not_hers
    17 18 frameworks                                walls: a_framework_is_held_to_its_role
    19 tasks                                        identities
    20 33 34 cookies, another master, no quorum     rights_people
    21 secrets in clear text                        rights: a_secret_that_others_could_read_counts_for_nothing
    22 23 people of a provider                      interop/openid
    24 paths spelled oddly                          test/access: no_path_opens_a_secured_server_but_that_of_executors
    25 27 28 files, processes, executors            walls: tasks_cannot_read_each_other, an_executor_speaks_for_itself
    26 znodes                                       she_reads_no_znodes_by_way_of_a_master
    29 30 31 secrets                                task_secrets; audit: secrets_belong_to_a_team
    32 quotas                                       quotas
    35 a server that knows no rules                 a_master_without_a_quorum_lets_only_root_in
    36 the users of one machine                     local_users
    37 certificates from before                     secured, upgrade
    38 a rehearsal                                  a_rehearsal_tells_what_would_be_missing
    39 older servers                                master: an_agent_of_an_earlier_release_is_named; election
    40 Mesos' principals                            guests
    41 ZooKeeper's clients                          nodes_are_open_to_a_team; interop/kazoo

    rights_cases.py --synod build/synod
"""
import argparse
import base64
import http.client
import os
import signal
import ssl
import subprocess
import sys
import tempfile
import time

from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError
from kazoo.security import ACL, Id

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402
from rights import SLEEP, Company, Person, demand  # noqa: E402

Headers = dict[str, str]
APP = {'cmd': 'exec sleep 1000', 'cpus': 0.1, 'mem': 32}


class Cases(Company):
    def status_of(self, role: str, method: str, path: str, headers: Headers, body: object = None) -> int:
        return self.ask(role, method, path, headers, body)[0]

    def lists_and_events_are_her_teams(self) -> None:
        self.olga.run('run', '--name', 'pay/hidden', *SLEEP)
        for role, path in (('services', '/v2/apps'), ('services', '/v1/jobs'), ('services', '/v2/deployments'),
                           ('services', '/v2/queue'), ('master', '/state'), ('master', '/state-summary'),
                           ('master', '/frameworks')):
            status, body, _ = self.ask(role, 'GET', path, self.as_bearer('ann'))
            demand(status == 200 and 'pay' not in body, f'{path} shows ann /pay: {status}')
        with self.events_of('ann') as events:
            self.pia.run('run', '--name', 'pay/loud', *SLEEP)
            self.ann.run('run', '--name', 'shop/loud', *SLEEP)
            heard = ''
            while 'shop/loud' not in heard:
                heard += events.next()
        demand('pay' not in heard, f'ann hears of /pay: {heard}')

    def events_of(self, name: str) -> 'Events':
        return Events(self, self.as_bearer(name))

    def what_is_hidden_is_answered_as_nothing(self) -> None:
        for method, wanted in (('GET', 404), ('DELETE', 403), ('PUT', 403)):
            answers = []
            for app in ('db', 'no'):
                status, body, _ = self.ask('services', method, f'/v2/apps/pay/{app}', self.as_bearer('ann'),
                                           APP if method == 'PUT' else None)
                answers.append((status, body.replace(f'pay/{app}', 'X')))
            demand(answers[0] == answers[1] and answers[0][0] in (wanted, 404), f'{method}: {answers}')

    def each_form_of_a_proof_names_the_same(self) -> None:
        token = self.olga.run('token', 'new', 'ci').stdout.strip()
        pair = base64.b64encode(f'ci:{token}'.encode()).decode()
        for number, form in enumerate((f'Basic {pair}', f'Bearer {token}', f'token={token}')):
            headers = {'Authorization': form, 'X-Synod-User': 'somebody else'}
            change = {'labels': {'n': f'{number}'}}
            status, body, _ = self.ask('services', 'PUT', '/v2/apps/shop/web?force=true', headers, change)
            demand(status == 200, f'{form[:6]}: {status} {body}')
            demand(self.status_of('services', 'DELETE', '/v2/apps/shop/api', headers) == 404, f'{form}: shop/api')
        history = self.olga.run('history', 'shop/web').stdout
        demand('ci' in history, f'nobody knows that it was ci: {history}')
        ended = self.olga.run('token', 'new', 'ci', '--for', '1s').stdout.strip()
        today = time.strftime('%Y-%m-%d', time.gmtime())
        said = wait_for('the token to end', lambda: self.refusal_of(ended))
        demand(today[:8] in said, f'the day is not named: {said}')
        demand('incomplete' in self.refusal_of(token[:-1]), 'a token that was cut short')

    def refusal_of(self, token: str) -> str:
        status, body, _ = self.ask('services', 'GET', '/v2/apps', {'Authorization': f'Bearer {token}'})
        return body if status == 401 else ''

    def who_loses_a_right_hears_why(self) -> None:
        with self.events_of('gil') as events:
            began = time.monotonic()
            self.olga.run('rights', 'revoke', 'gil', '/shop')
            last = ''.join(iter(events.next, ''))
            demand('may not see anything any more' in last and time.monotonic() - began < 5, f'the end: {last}')
        self.olga.run('rights', 'grant', 'gil', 'see', '/shop')

    def she_reads_no_znodes_by_way_of_a_master(self) -> None:
        status, body, _ = self.ask('master', 'GET', '/synod/v1/znodes?path=/mesos.services/pay_db',
                                   self.as_bearer('ann'))
        demand(status == 403 and 'pay_db' not in body, f'znodes: {status} {body}')

    def nodes_are_open_to_a_team(self) -> None:
        tls = os.path.join(self.c.directory, 'tls')
        client = KazooClient(self.c.addresses('coordinator')[0], use_ssl=True, ca=f'{tls}/authority.pem',
                             certfile=f'{tls}/client.pem', keyfile=f'{tls}/client.pem')
        client.start(timeout=20)
        try:
            for team in ('shop', 'pay'):
                client.create(f'/{team}-node', team.encode(), acl=[ACL(1, Id('synod', f'@{team}'))])
            for name, readable in (('', ''), ('ann', 'shop'), ('pia', 'shop pay')):  # one after the other: ids add up
                if name:
                    client.add_auth('synod', self.tokens[name])
                for team in ('shop', 'pay'):
                    try:
                        read = client.get(f'/{team}-node')[0].decode()
                    except NoAuthError:
                        read = ''
                    demand(read == (team if team in readable else ''), f'{name} reads the node of {team}: {read}')
        finally:
            client.stop()
            client.close()

    def a_rehearsal_tells_what_would_be_missing(self) -> None:
        self.olga.run('rights', 'rehearse')
        tls = os.path.join(self.c.directory, 'tls')
        curl = ['curl', '-sS', '--cacert', f'{tls}/authority.pem', '--cert', f'{tls}/client.pem', '-H',
                f'Authorization: Bearer {self.tokens["pia"]}',
                f'https://{self.c.addresses("services")[0]}/v2/apps/shop/web']

        def asks() -> bool:
            return '"cmd"' in subprocess.run(curl, capture_output=True, text=True, timeout=20, check=False).stdout
        wait_for('rights to be rehearsed', asks)
        told = self.olga.run('rights', 'rehearsed').stdout
        demand('synod acl grant pia' in told and '/shop/web' in told, f'rehearsed: {told}')
        self.olga.run('rights', 'on')
        wait_for('rights to be on', self.pia_is_refused)

    def pia_is_refused(self) -> bool:
        return self.status_of('services', 'GET', '/v2/apps/shop/web', self.as_bearer('pia')) == 404

    def a_master_without_a_quorum_lets_only_root_in(self) -> None:
        """It cannot know the rules, and does not guess."""
        master = self.c.of_role('master')[0]
        pids = [one['pid'] for one in self.c.of_role('coordinator')]
        socket = os.path.join(self.c.directory, master['id'], 'master.sock')
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        try:
            os.kill(master['pid'], signal.SIGKILL)
            for name in ('ann', 'olga'):
                status, body = wait_for('the next master', lambda name=name: self.said_by(master['address'], name))
                demand(status == 503 and 'loaded the permissions' in body, f'{name}: {status} {body}')
            demand(self.ask_at(master['address'], 'GET', '/health', None, None)[0] == 200, '/health')
            curl = ['curl', '-sS', '--unix-socket', socket, 'http://localhost/flags']
            out = subprocess.run(curl, capture_output=True, text=True, timeout=20, check=False)
            demand('"zk_session_timeout"' in out.stdout, f'root is not heard: {out}')
        finally:
            for pid in pids:
                os.kill(pid, signal.SIGCONT)

    def said_by(self, address: str, name: str) -> tuple[int, str] | None:
        try:
            status, body, _ = self.ask_at(address, 'GET', '/state', self.as_bearer(name), None)
        except OSError:
            return None  # it is being started
        return status, body

    def root_comes_back_in(self) -> None:
        """By the socket of a master, whatever rights say, whoever leads, and without any token."""
        nobody = self.person('root')
        for master in self.c.of_role('master'):
            by = '--master=' + os.path.join(self.c.directory, master['id'], 'master.sock')
            listed = wait_for('root to see all', lambda by=by: self.out_of(nobody, 'ps', by))
            demand('shop/web' in listed and 'pay/db' in listed, f'ps by {by}: {listed}')
        nobody.run('scale', 'pay/db', '2', by)
        token = nobody.run('rights', 'on', '--admin', 'olga', by).stdout.splitlines()[-1]
        demand('own' in Person(self.c, os.path.join(self.folder, 'new'), token).run('whoami').stdout, 'no new token')

    @staticmethod
    def out_of(person: Person, *words: str) -> str:
        return subprocess.run([person.cluster.synod, *words], capture_output=True, text=True, timeout=60,
                              env=person.env).stdout


class Events:
    """A stream of Marathon's events, open once it is made."""

    def __init__(self, company: Company, headers: Headers) -> None:
        context = ssl.create_default_context(cafile=os.path.join(company.c.directory, 'tls', 'authority.pem'))
        host, port = company.c.addresses('services')[0].rsplit(':', 1)
        self.connection = http.client.HTTPSConnection(host, int(port), timeout=30, context=context)
        self.connection.request('GET', '/v2/events', headers={**headers, 'Accept': 'text/event-stream'})
        self.answer = self.connection.getresponse()
        demand(self.answer.status == 200, f'/v2/events: {self.answer.status}')

    def __enter__(self) -> 'Events':
        return self

    def __exit__(self, *_: object) -> None:
        self.connection.close()

    def next(self) -> str:
        """The next line; '' at the end."""
        return self.answer.readline().decode()


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or '').split('\n', maxsplit=1)[0])
    parser.add_argument('--synod', default='build/synod')
    options = parser.parse_args()
    try:
        with tempfile.TemporaryDirectory() as folder, \
                Cluster(options.synod, secure='true', services=1, masters=2, agents=1) as cluster:
            story = Cases(cluster, folder)
            for step in (story.olga_turns_rights_on, story.two_teams_begin, story.lists_and_events_are_her_teams,
                         story.what_is_hidden_is_answered_as_nothing, story.each_form_of_a_proof_names_the_same,
                         story.who_loses_a_right_hears_why, story.she_reads_no_znodes_by_way_of_a_master,
                         story.nodes_are_open_to_a_team, story.a_rehearsal_tells_what_would_be_missing,
                         story.a_master_without_a_quorum_lets_only_root_in, story.root_comes_back_in):
                step()
                print(f' {step.__name__.replace("_", " ")}', flush=True)
    except Failed as error:
        print(f'FAILED: {error}')
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
