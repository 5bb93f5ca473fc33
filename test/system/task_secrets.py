#!/usr/bin/env python3
"""Secrets of apps and jobs, as docs/secrets.md tells it: given to whom they are for, and found nowhere else.

    task_secrets.py --synod build/synod
"""
import argparse
import base64
import binascii
import hashlib
import http.client
import json
import os
import signal
import stat
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request
from typing import Any, Iterator

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for, why_no_images  # noqa: E402
from image_registry import Image, shell_files  # noqa: E402

SECRET = '/shop/db-password'
# Programs that look at what they were given, and say nothing of it but a digest.
LOOK = 'printf %s "$PW" | sha256sum >seen.new; sha256sum <conf/pw >>seen.new; mv seen.new seen; '


def demand(condition: object, what: str) -> None:
    if not condition:
        raise Failed(what)


def digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


class Shop:
    def __init__(self, cluster: Cluster) -> None:
        self.c = cluster
        self.values: list[str] = []  # all that ever were
        self.boxed: list[str] = []  # apps with an image, if any can run

    def new_value(self) -> str:
        self.values.append('planted-' + binascii.hexlify(os.urandom(12)).decode())
        return self.values[-1]

    def set(self, value: str, *flags: str, place: str = SECRET) -> str:
        out = subprocess.run([self.c.synod, 'secret', 'set', place, *flags], input=value + '\n', capture_output=True,
                             text=True, timeout=60, env={**os.environ, 'SYNOD_DIR': self.c.directory})
        demand(out.returncode == 0, f'secret set: {out.stdout}{out.stderr}')
        return out.stdout

    def ask(self, role: str, method: str, path: str, body: object = None) -> tuple[int, str]:
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f'http://{self.c.addresses(role)[0]}{path}', data, method=method,
                                         headers={'Content-Type': 'application/json'})
        try:
            with urllib.request.urlopen(request, timeout=20) as answer:
                return answer.status, answer.read().decode(errors='replace')
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode(errors='replace')

    def app(self, name: str, **more: Any) -> dict[str, Any]:
        return {'id': name, 'cmd': LOOK + 'exec sleep 1000', 'cpus': 0.1, 'mem': 32, 'env': {'PW': {'secret': 'p'}},
                'secrets': {'p': {'source': 'shop/db-password'}},
                'container': {'type': 'MESOS', 'volumes': [{'containerPath': 'conf/pw', 'secret': 'p'}]}, **more}

    def sandboxes(self, app: str) -> list[str]:
        """Of those that run, the newest last."""
        found = []
        for directory, folders, _ in os.walk(self.c.directory):
            if os.path.basename(directory) == 'runs' and f'/{app}.' in directory:
                found += [os.path.join(directory, run) for run in folders]
        return sorted(found, key=os.path.getmtime)

    def running(self, app: str) -> str:
        """The sandbox of its one task, once those before it have ended: their files go with them."""
        def alone() -> str:
            there = [one for one in self.sandboxes(app) if os.path.exists(os.path.join(one, 'conf/pw'))]
            return there[0] if len(there) == 1 else ''
        return wait_for(f'a task of {app} alone', alone)

    def seen(self, app: str) -> list[str]:
        """The digests that the newest task of the app wrote; [] if it has not looked yet."""
        for sandbox in reversed(self.sandboxes(app)):
            path = os.path.join(sandbox, 'seen')
            if os.path.exists(path):
                with open(path, encoding='utf-8') as file:
                    return [line.split()[0] for line in file]
        return []

    # ---- the story

    def an_app_is_given_its_secret(self) -> None:
        value = self.new_value()
        self.set(value)
        status, body = self.ask('services', 'POST', '/v2/apps', self.app('/shop/web'))
        demand(status == 201, f'the app is refused: {status} {body}')
        told = json.loads(body)
        demand(told['env'] == {'PW': {'secret': 'p'}} and told['secrets'] == {'p': {'source': 'shop/db-password'}}
               and told['container']['volumes'] == [{'containerPath': 'conf/pw', 'secret': 'p'}], f'told: {told}')
        wait_for('the task to look', lambda: self.seen('shop_web') == [digest(value)] * 2)

    def its_file_is_for_its_user_alone(self) -> None:
        link = os.path.join(self.running('shop_web'), 'conf/pw')
        facts = os.stat(link)
        demand(os.path.islink(link) and stat.S_IMODE(facts.st_mode) == 0o400, f'mode {facts.st_mode:o}')
        kind = subprocess.run(['stat', '-f', '-L', '-c', '%T', link], capture_output=True, text=True, timeout=10).stdout
        demand(kind == 'tmpfs\n', f'the value lies on {kind}')

    def others_are_refused_alike(self) -> None:
        answers = []
        for source in ('shop/db-password', 'shop/no-such'):
            app = self.app('/pay/db', secrets={'p': {'source': source}})
            status, body = self.ask('services', 'PUT', '/v2/apps/pay/db', app)
            answers.append(body.replace(source, 'X'))
            demand(status == 422 and '/pay/db' in body, f'{source} for /pay: {status} {body}')
        demand(answers[0] == answers[1], f'refusals tell which secrets there are: {answers}')

    def a_job_is_given_it_too(self) -> None:
        run = {key: value for key, value in self.app('x').items() if key in ('cpus', 'mem', 'env', 'secrets')}
        run.update(cmd=LOOK + 'true', volumes=[{'containerPath': 'conf/pw', 'secret': 'p'}])
        status, body = self.ask('services', 'POST', '/v1/jobs', {'id': 'shop.report', 'run': run})
        demand(status == 201, f'the job is refused: {status} {body}')
        self.c.run('job', 'run', 'shop.report')
        wait_for('the job to look', lambda: self.seen('job') == [digest(self.values[-1])] * 2)

    def files_follow_and_variables_with_a_restart(self) -> None:
        before, sandbox = digest(self.values[-1]), self.running('shop_web')
        value = self.new_value()
        out = self.set(value)
        demand('/shop/web' in out, f'nobody hears who uses it: {out}')

        def read() -> str:
            with open(os.path.join(sandbox, 'conf/pw'), encoding='utf-8') as file:
                return file.read()
        wait_for('the file to follow', lambda: read() == value, timeout=60)
        demand(self.seen('shop_web') == [before] * 2, 'the task was started anew')
        value = self.new_value()
        self.set(value, '--restart')
        wait_for('a new task to look', lambda: self.seen('shop_web') == [digest(value)] * 2, timeout=60)

    def its_key_is_to_be_copied(self) -> None:
        """Asked once."""
        key = os.path.join(self.c.directory, 'secrets.key')
        demand('secrets.key' in self.c.run('status').stdout, f'nobody asks for a copy of {key}')
        demand('secrets.key' not in self.c.run('status').stdout, 'it is asked again')

    def a_wrong_value_is_taken_back(self) -> None:
        sandbox, former = self.running('shop_web'), self.values[-1]
        self.set(self.new_value())
        self.c.run('secret', 'back', SECRET, '--restart')
        wait_for('another task', lambda: self.running('shop_web') != sandbox)
        wait_for('it to look', lambda: self.seen('shop_web') == [digest(former)] * 2)
        self.values.append(former)

    def an_agent_that_starts_anew_goes_on(self) -> None:
        sandbox = self.running('shop_web')
        for agent in self.c.of_role('agent'):
            os.kill(agent['pid'], 9)
        value = self.new_value()
        self.set(value)

        def read() -> str:
            with open(os.path.join(sandbox, 'conf/pw'), encoding='utf-8') as file:
                return file.read()
        wait_for('the file to follow after a restart of its agent', lambda: read() == value, timeout=90)

    def the_key_can_be_changed(self) -> None:
        path = os.path.join(self.c.directory, 'secrets.key')
        with open(path, encoding='utf-8') as file:
            before = file.read()
        with open(path, 'w', encoding='utf-8') as file:
            file.write(os.urandom(32).hex())
        status, body = self.ask('master', 'PUT', '/synod/v1/secrets/shop/new', 'value')
        demand(status == 409, f'a master with the wrong key takes a new secret: {status} {body}')
        with open(path, 'w', encoding='utf-8') as file:
            file.write(before)
        self.c.run('secret', 'rekey')
        with open(path, encoding='utf-8') as file:
            demand(before not in file.read(), 'the key is the same')
        demand(stat.S_IMODE(os.stat(path).st_mode) == 0o600, 'others read the key')
        status, body = self.ask('services', 'POST', '/v2/apps', self.app('/shop/api'))
        demand(status == 201, f'{status} {body}')
        wait_for('a task to look', lambda: self.seen('shop_api') == [digest(self.values[-1])] * 2)

    def an_image_is_given_it(self) -> None:
        """If this machine runs images at all."""
        if why_no_images(self.c.addresses('agent')):
            return
        layout = os.path.join(self.c.directory, 'image')
        Image({'Env': ['PATH=/bin:/usr/bin']}, [shell_files('cat', 'sleep', 'sha256sum', 'mv')]).write_layout(layout)
        app = self.app('/shop/boxed')
        app['cmd'] = 'cd $MESOS_SANDBOX; ' + app['cmd']
        app['container']['docker'] = {'image': layout}
        status, body = self.ask('services', 'POST', '/v2/apps', app)
        demand(status == 201, f'{status} {body}')
        self.boxed = ['/shop/boxed']
        wait_for('a container to look', lambda: self.seen('shop_boxed') == [digest(self.values[-1])] * 2)

    def nothing_else_has_it(self) -> None:
        backup = tempfile.mkdtemp(dir=self.c.directory)
        self.c.run('backup', '--to', backup, '--data-dir', os.path.join(self.c.directory, 'c1'), check=False)
        for where, text in self.everywhere():
            for value in self.values:
                for form in (value.encode(), base64.b64encode(value.encode())[:-4], value.encode().hex().encode()):
                    demand(form not in text, f'{where} has a value')

    def everywhere(self) -> Iterator[tuple[str, bytes]]:
        for role, paths in (('master', ('/state', '/tasks', '/frameworks', '/synod/v1/cluster', '/synod/v1/changes',
                                        '/synod/v1/secrets', '/synod/v1/history?id=shop/web', '/flags',
                                        '/synod/v1/znodes?path=/mesos.services/shop_web')),
                            ('services', ('/v2/apps', '/v2/apps/shop/web', '/v2/apps/shop/web/versions', '/v2/groups',
                                          '/v2/tasks', '/synod/v1/services', '/v1/jobs?embed=history')),
                            ('agent', ('/state', '/containers'))):
            for path in paths:
                status, body = self.ask(role, 'GET', path)
                is_closed = status == 403 and 'znodes' in path  # the registry of a new cluster has a password
                demand(status == 200 or is_closed, f'{role} {path}: {status} {body[:200]}')
                yield f'{role} {path}', body.encode()
        versions = json.loads(self.ask('services', 'GET', '/v2/apps/shop/web/versions')[1])['versions']
        for version in versions:
            yield f'version {version}', self.ask('services', 'GET', f'/v2/apps/shop/web/versions/{version}')[1].encode()
        for words in (('history', 'shop/web'), ('explain', 'shop/web'), ('secret', 'list'), ('status',)):
            yield f'synod {" ".join(words)}', self.c.run(*words).stdout.encode()
        for directory, _, names in os.walk(self.c.directory):
            for name in names:
                path = os.path.join(directory, name)
                if os.path.isfile(path) and not os.path.islink(path):
                    with open(path, 'rb') as file:
                        yield path, file.read()

    def what_is_used_is_not_removed(self) -> None:
        status, body = self.ask('services', 'POST', '/v2/pods', {
            'id': '/shop/pod', 'scaling': {'kind': 'fixed', 'instances': 0},
            'secrets': {'p': {'source': 'shop/db-password'}}, 'environment': {'PW': {'secret': 'p'}},
            'containers': [{'name': 'one', 'exec': {'command': {'shell': 'sleep 1000'}},
                            'resources': {'cpus': 0.1, 'mem': 32}}]})
        demand(status == 201, f'{status} {body}')
        out = self.c.run('secret', 'remove', SECRET, check=False)
        demand(out.returncode == 1 and '/shop/web' in out.stderr, f'removed: {out.stdout}{out.stderr}')
        listed = json.loads(self.c.run('secret', 'list', '--output=json').stdout)['secrets']
        users = sorted(['/shop/api', '/shop/pod', '/shop/web', 'job shop.report', *self.boxed])
        demand(listed[0]['used_by'] == users, f'listed: {listed}')
        self.c.run('secret', 'remove', SECRET, '--force')
        demand(not json.loads(self.c.run('secret', 'list', '--output=json').stdout)['secrets'], 'it is still there')
        self.c.run('scale', 'shop/web', '0')

    def who_was_in_a_task_is_written_down(self) -> None:
        self.c.run('exec', 'shop/api', '--', 'true')

        def results() -> list[str]:
            lines = [json.loads(line) for line in self.c.run('audit', '--output=json').stdout.splitlines()]
            return [line['result'] for line in lines if 'api/v1' in line['did']]
        wait_for('begin and end of the exec', lambda: {'begun', 'ended'} <= set(results()))

    def what_ends_leaves_no_file(self) -> None:
        link = os.readlink(os.path.join(self.running('shop_api'), 'conf/pw'))
        demand(os.path.exists(link), 'the file is gone though its task runs')
        self.c.run('kill', 'shop/api')
        wait_for('the file to go', lambda: not os.path.exists(os.path.dirname(os.path.dirname(link))))

    def an_app_can_follow_its_secret_at_once(self) -> None:
        """The scheduler is paused, so that the request reaches it together with the news of the secret."""
        scheduler = self.c.of_role('services')[0]
        connection = http.client.HTTPConnection(scheduler['address'], timeout=20)
        connection.request('GET', '/v2/apps')
        connection.getresponse().read()
        app = self.app('/shop/hasty', instances=0, secrets={'p': {'source': 'shop/fresh'}})
        os.kill(scheduler['pid'], signal.SIGSTOP)
        try:
            self.ask('master', 'PUT', '/synod/v1/secrets/shop/fresh', 'value')
            connection.request('POST', '/v2/apps', json.dumps(app).encode(), {'Content-Type': 'application/json'})
        finally:
            os.kill(scheduler['pid'], signal.SIGCONT)
        answer = connection.getresponse()
        demand(answer.status == 201, f'{answer.status}: {answer.read()!r}')


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or '').split('\n', maxsplit=1)[0])
    parser.add_argument('--synod', default='build/synod')
    options = parser.parse_args()
    try:
        with Cluster(options.synod, services=1, masters=1, coordinators=1, agents=1) as cluster:
            story = Shop(cluster)
            for step in (story.an_app_is_given_its_secret, story.its_file_is_for_its_user_alone,
                         story.others_are_refused_alike, story.a_job_is_given_it_too,
                         story.files_follow_and_variables_with_a_restart,
                         story.its_key_is_to_be_copied, story.a_wrong_value_is_taken_back,
                         story.an_agent_that_starts_anew_goes_on,
                         story.the_key_can_be_changed, story.an_image_is_given_it,
                         story.nothing_else_has_it, story.what_is_used_is_not_removed,
                         story.who_was_in_a_task_is_written_down, story.what_ends_leaves_no_file,
                         story.an_app_can_follow_its_secret_at_once):
                began = time.monotonic()
                step()
                print(f' {step.__name__.replace("_", " ")} ({time.monotonic() - began:.1f} s)', flush=True)
    except Failed as error:
        print(f'FAILED: {error}')
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
