#!/usr/bin/env python3
"""What users of Mesos, Marathon and ZooKeeper bring to prove who they are: files of credentials, --acls, Basic
authentication, and ZooKeeper's scheme synod.

    guests.py --synod build/synod
"""
import argparse
import base64
import http.client
import json
import os
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Failed, wait_for  # noqa: E402
from ports import free_base_port  # noqa: E402
from servers import Server  # noqa: E402

Headers = dict[str, str]

# Who may be what: frameworks of `ci` use the role dev and what lies below, nobody runs tasks as games, and q sees
# nothing that runs as nobody.
ACLS = {
    'register_frameworks': [
        {'principals': {'values': ['ci']}, 'roles': {'values': ['dev', 'dev/%']}},
        {'principals': {'values': ['ci']}, 'roles': {'type': 'NONE'}}],
    'run_tasks': [{'principals': {'type': 'NONE'}, 'users': {'values': ['games']}}],
    'view_frameworks': [{'principals': {'values': ['q']}, 'users': {'type': 'NONE'}}],
    'get_endpoints': [{'principals': {'values': ['ci']}, 'paths': {'type': 'NONE'}}],
}


def demand(condition: object, what: str) -> None:
    if not condition:
        raise Failed(what)


def basic(principal: str, secret: str = '') -> Headers:
    pair = f'{principal}:{secret or "secret-of-" + principal}'
    return {'Authorization': 'Basic ' + base64.b64encode(pair.encode()).decode()}


def credentials(*principals: str) -> str:
    return json.dumps({'credentials': [{'principal': one, 'secret': 'secret-of-' + one} for one in principals]})


def replace(path: str, text: str) -> None:
    with open(path + '.new', 'w', encoding='utf-8') as file:
        os.fchmod(file.fileno(), 0o600)
        file.write(text)
    os.rename(path + '.new', path)


class Stream:
    """One subscription of a framework, which says nothing by itself."""

    def __init__(self, address: str, info: dict[str, Any], headers: Headers) -> None:
        self.address = address
        self.headers = {'Content-Type': 'application/json', 'Accept': 'application/json', **headers}
        host, port = address.rsplit(':', 1)
        self.connection = http.client.HTTPConnection(host, int(port), timeout=30)
        info = {'user': 'nobody', 'name': 'guest', 'capabilities': [{'type': 'MULTI_ROLE'}], 'roles': ['dev'], **info}
        call = {'type': 'SUBSCRIBE', 'subscribe': {'framework_info': info}}
        self.connection.request('POST', '/api/v1/scheduler', json.dumps(call), self.headers)
        self.answer = self.connection.getresponse()
        self.status = self.answer.status
        self.framework = ''

    def __enter__(self) -> 'Stream':
        return self

    def __exit__(self, *_: object) -> None:
        if self.framework:
            self.call('TEARDOWN')
        self.connection.close()

    def events(self) -> Iterator[dict[str, Any]]:
        while size := self.answer.readline():
            event = json.loads(self.answer.read(int(size)))
            if event['type'] == 'SUBSCRIBED':
                self.framework = event['subscribed']['framework_id']['value']
            yield event

    def next(self, kind: str) -> dict[str, Any]:
        for event in self.events():
            if event['type'] in (kind, 'ERROR'):
                demand(event['type'] == kind, f'{event} instead of {kind}')
                return event
        raise Failed(f'the stream ended before {kind}')

    def call(self, kind: str, headers: Headers | None = None, **more: Any) -> int:
        body = {'type': kind, 'framework_id': {'value': self.framework}, **more}
        stream_id = self.answer.getheader('Mesos-Stream-Id') or ''
        return ask(self.address, 'POST', '/api/v1/scheduler',
                   {**self.headers, 'Mesos-Stream-Id': stream_id, **(headers or {})}, body)[0]

    def launch(self, name: str, user: str) -> dict[str, Any]:
        """The first status of a task that runs as this user."""
        offer = self.next('OFFERS')['offers']['offers'][0]
        resources = [{'name': kind, 'type': 'SCALAR', 'scalar': {'value': amount}, 'allocation_info': {'role': 'dev'}}
                     for kind, amount in (('cpus', 0.1), ('mem', 32))]
        task = {'name': name, 'task_id': {'value': name}, 'agent_id': offer['agent_id'], 'resources': resources,
                'command': {'value': 'exec sleep 1000', 'user': user}}
        launch = {'type': 'LAUNCH', 'launch': {'task_infos': [task]}}
        self.call('ACCEPT', accept={'offer_ids': [offer['id']], 'operations': [launch],
                                    'filters': {'refuse_seconds': 0.1}})
        return dict(self.next('UPDATE')['update']['status'])


def ask(address: str, method: str, path: str, headers: Headers | None = None,
        body: object = None) -> tuple[int, str, http.client.HTTPMessage]:
    host, port = address.rsplit(':', 1)
    connection = http.client.HTTPConnection(host, int(port), timeout=20)
    try:
        connection.request(method, path, None if body is None else json.dumps(body),
                           {'Content-Type': 'application/json', **(headers or {})})
        answer = connection.getresponse()
        return answer.status, answer.read().decode(errors='replace'), answer.headers
    finally:
        connection.close()


class Guests:
    """A coordinator, a master, an agent and a scheduler of apps, told by flags whom they hear."""

    def __init__(self, synod: str, folder: str) -> None:
        self.synod, self.folder = synod, folder
        self.file = os.path.join(folder, 'credentials')
        replace(self.file, credentials('ci', 'q', 'agent'))
        credential = os.path.join(folder, 'credential')
        replace(credential, json.dumps({'principal': 'agent', 'secret': 'secret-of-agent'}))
        base = free_base_port()
        self.coordinator = Server(synod, folder, base, 1, 1)
        self.master, self.services = f'127.0.0.1:{base + 30}', f'127.0.0.1:{base + 31}'
        zk = f'zk://{self.coordinator.client}/mesos'
        asks = ['--authenticate_http_readonly', '--authenticate_http_readwrite']
        self.commands = {
            'master': [f'--zk={zk}', '--ip=127.0.0.1', f'--port={base + 30}', f'--credentials={self.file}', *asks,
                       '--authenticate_http_frameworks', '--http_framework_authenticators=basic',
                       '--authenticate_agents', f'--acls={json.dumps(ACLS)}'],
            'agent': [f'--master={zk}', f'--work_dir={folder}/agent', f'--port={base + 32}',
                      f'--http_credentials={self.file}', f'--credential={credential}', *asks,
                      '--resources=cpus:2;mem:512;disk:512', '--launcher=posix'],
            'services': [f'--zk={zk}', f'--port={base + 31}', '--http_credentials=ci:secret-of-ci',
                         '--http_realm=shop']}
        self.processes: list[subprocess.Popen[bytes]] = []

    def __enter__(self) -> 'Guests':
        self.coordinator.start()
        for role, flags in self.commands.items():
            with open(os.path.join(self.folder, role + '.log'), 'wb') as log:
                self.processes.append(subprocess.Popen([self.synod, role, *flags], stdout=log, stderr=log))
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        for process, role in zip(self.processes, self.commands, strict=True):
            process.send_signal(signal.SIGUSR1 if role == 'agent' else signal.SIGTERM)  # its tasks end with it
        for process in self.processes:
            process.wait(timeout=20)
        self.coordinator.kill()
        for role in self.commands if kind else ():
            with open(os.path.join(self.folder, role + '.log'), encoding='utf-8', errors='replace') as log:
                print(f'--- {role}', *log.read().splitlines()[-15:], sep='\n')

    def run(self, verb: str, *words: str) -> str:
        """One of our commands, which shows a principal in the place of a token."""
        out = subprocess.run([self.synod, verb, f'--master={self.master}', *words], capture_output=True, text=True,
                             timeout=60, env={**os.environ, 'SYNOD_TOKEN': 'ci:secret-of-ci'})
        demand(out.returncode == 0, f'synod {verb}: {out}')
        return out.stdout

    def frameworks(self) -> list[dict[str, Any]]:
        return list(json.loads(ask(self.master, 'GET', '/frameworks', basic('ci'))[1])['frameworks'])

    def begin(self) -> None:
        """The agent has shown its principal, and the scheduler of apps was vouched for."""
        def has(what: str) -> bool:
            try:
                status, text, _ = ask(self.master, 'GET', '/state', basic('ci'))
            except OSError:
                return False
            return status == 200 and bool(json.loads(text)[what])
        wait_for('an agent', lambda: has('slaves'), timeout=60)
        wait_for('the scheduler of apps', lambda: has('frameworks'), timeout=60)

    def each_part_of_a_master_asks_by_its_realm(self) -> None:
        for method, path, realm in (('GET', '/state', 'readonly'), ('GET', '/metrics/snapshot', 'readonly'),
                                    ('POST', '/api/v1', 'readwrite'), ('POST', '/api/v1/scheduler', 'scheduler')):
            for headers in (None, basic('ci', 'wrong'), basic('stranger')):
                status, _, answer = ask(self.master, method, path, headers)
                wanted = f'Basic realm="mesos-master-{realm}"'
                demand(status == 401 and answer['WWW-Authenticate'] == wanted, f'{path}: {status} {answer}')
        demand(ask(self.master, 'GET', '/health')[0] == 200, '/health asks for a name')
        out = subprocess.run(['curl', '-sS', '-u', 'ci:secret-of-ci', f'http://{self.master}/state'], check=True,
                             capture_output=True, text=True, timeout=20)
        demand('"leader"' in out.stdout, f'curl is not heard: {out}')

    def commands_and_apps_go_on(self) -> None:
        """The scheduler of apps is vouched for, and people show a principal in the place of a token. The agent's was
        taken out of the file since it has registered: its tasks are none the worse for it."""
        self.run('run', '--name', 'web', '--mem', '32', '--', 'exec sleep 1000')
        demand('web' in self.run('ps'), 'the app does not run')
        self.run('stop', 'web')

    def a_framework_has_the_name_that_it_shows(self) -> None:
        with Stream(self.master, {'principal': 'q'}, basic('ci')) as other:
            demand(other.status == 400, f'ci passes for q: {other.status}')
        with Stream(self.master, {}, basic('ci')) as own:
            own.next('SUBSCRIBED')
            demand(own.call('REVIVE', basic('q')) == 400, 'q speaks on the stream of ci')
            demand(own.call('REVIVE') == 202, 'ci does not speak on its own stream')
            wait_for('its principal on the page', lambda: 'ci' in [
                one.get('principal') for one in self.frameworks() if one['id'] == own.framework])
            demand(own.framework not in ask(self.master, 'GET', '/frameworks', basic('q'))[1], '--acls hide nothing')

    def acls_fence_frameworks_and_tasks(self) -> None:
        for method, path, body in (('GET', '/metrics/snapshot', None), ('GET', '/metrics', None),
                                   ('POST', '/api/v1', {'type': 'GET_METRICS'})):
            both = [ask(self.master, method, path, basic(name), body)[0] for name in ('ci', 'q')]
            demand(both == [403, 200], f'--acls close the metrics to ci alone, and {path} answers {both}')
        with Stream(self.master, {'roles': ['prod']}, basic('ci')) as forbidden:
            event = next(forbidden.events())
            demand(event['type'] == 'ERROR' and "role 'prod'" in event['error']['message'], f'prod is open: {event}')
        with Stream(self.master, {'roles': ['dev']}, basic('ci')) as own:
            refused = own.launch('t1', 'games')
            demand((refused['state'], refused['reason']) == ('TASK_ERROR', 'REASON_TASK_UNAUTHORIZED'), f'{refused}')
            started = own.launch('t2', 'nobody')
            demand(started['state'] in ('TASK_STARTING', 'TASK_RUNNING'), f'nobody may not run either: {started}')

    def the_file_is_read_again(self) -> None:
        replace(self.file, credentials('ci', 'q', 'new'))
        wait_for('the new principal', lambda: ask(self.master, 'GET', '/state', basic('new'))[0] == 200)
        replace(self.file, 'no JSON')
        demand(ask(self.master, 'GET', '/state', basic('new'))[0] == 200, 'a damaged file shuts everybody out')
        connection = http.client.HTTPConnection(*self.master.rsplit(':', 1), timeout=10)
        connection.request('POST', '/api/v1', json.dumps({'type': 'SUBSCRIBE'}),
                           {**basic('new'), 'Content-Type': 'application/json', 'Accept': 'application/json'})
        events = connection.getresponse()
        demand(events.status == 200, f'its event stream: {events.status}')
        replace(self.file, credentials('ci', 'q'))
        wait_for('its end', lambda: ask(self.master, 'GET', '/state', basic('new'))[0] == 401)
        try:
            events.read()
        except http.client.IncompleteRead:
            pass
        except TimeoutError as error:
            raise Failed('its event stream stays open') from error
        finally:
            connection.close()

    def marathons_password_opens_the_scheduler(self) -> None:
        status, _, headers = ask(self.services, 'GET', '/v2/apps')
        demand(status == 401 and headers['WWW-Authenticate'] == 'Basic realm="shop"', f'{status} {headers}')
        demand(ask(self.services, 'GET', '/ping')[0] == 200, '/ping asks for a password')
        demand(ask(self.services, 'GET', '/v2/apps', basic('ci'))[0] == 200, 'nobody is let in')


def servers_say_what_they_cannot_do(synod: str, folder: str) -> None:
    file = os.path.join(folder, 'credentials')
    replace(file, credentials('p'))
    zk = '--zk=zk://127.0.0.1:1/mesos'
    for words, why in (
            (['master', zk, '--authenticate_http_readonly'], '--credentials'),
            (['master', zk, f'--credentials={file}', '--authenticate_http_frameworks'],
             '--http_framework_authenticators'),
            (['master', zk, f'--credentials={file}', '--http_authenticators=org_example_Ldap'], 'org_example_Ldap'),
            (['master', zk, '--credentials=/no/such/file'], '/no/such/file'),
            (['master', zk, '--acls={"run_task": []}'], 'run_tasks'),
            (['agent', '--master=127.0.0.1:1', f'--work_dir={folder}', '--credential=/no/such/file'], '/no/such/file'),
            (['services', zk, '--plugin_dir=/plugins'], 'synod acl grant'),
            (['services', zk, '--http_credentials=user'], 'NAME:PASSWORD')):
        out = subprocess.run([synod, *words], capture_output=True, text=True, timeout=20)
        demand(out.returncode != 0 and why in out.stderr, f'{words}: {out}')


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    synod = os.path.abspath(parser.parse_args().synod)
    with tempfile.TemporaryDirectory(prefix='synod_guests_') as folder:
        servers_say_what_they_cannot_do(synod, folder)
        with Guests(synod, folder) as guests:
            guests.begin()
            guests.each_part_of_a_master_asks_by_its_realm()
            guests.a_framework_has_the_name_that_it_shows()
            guests.acls_fence_frameworks_and_tasks()
            guests.the_file_is_read_again()
            guests.marathons_password_opens_the_scheduler()
            guests.commands_and_apps_go_on()
    print('guests are who they say')


if __name__ == '__main__':
    main()
