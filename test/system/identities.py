#!/usr/bin/env python3
"""Each task has an identity of its own, as in docs/workload-identity.md: what it may, how long, and who can check it.

    identities.py --synod build/synod --flaky build/test/libflaky.so
"""
import argparse
import base64
import json
import os
import shutil
import stat
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402
from flaky import Flaky  # noqa: E402
from image_registry import Image, shell_files  # noqa: E402
from rights import Company, demand  # noqa: E402

HOUR_MS = 3600 * 1000
# A public key of P-256 as DER has it, before its two numbers.
KEY_HEAD = bytes.fromhex('3059301306072a8648ce3d020106082a8648ce3d030107034200') + b'\4'


def from_base64url(text):
    return base64.urlsafe_b64decode(text + '=' * (-len(text) % 4))


def as_der(number):
    number = number.lstrip(b'\0')
    number = b'\0' + number if number[0] > 127 else number
    return bytes([2, len(number)]) + number


class Tasks(Company):
    def __init__(self, cluster, folder, flaky):
        super().__init__(cluster, folder)
        self.flaky = flaky

    def inside(self, app, *words):
        """A command in the app's task, as the app itself would run it."""
        return subprocess.run([self.c.synod, 'exec', app, '--', *words], capture_output=True, text=True, timeout=60,
                              env=self.olga.env)

    def identity_of(self, app):
        return self.inside(app, 'sh', '-c', 'cat $SYNOD_IDENTITY_FILE').stdout

    def status_with(self, identity, path='/tasks'):
        return self.ask('master', 'GET', path, {'Authorization': f'Bearer {identity}'})[0]

    # ---- the story

    def a_task_sees_its_own_folder_at_once(self):
        """By its first command, which is told nothing of where the cluster is."""
        self.ann.run('run', '--name', 'shop/look', '--mem=32', '--cpus=0.1', '--',
                     f'{self.c.synod} ps >listed 2>&1; exec sleep 1000')
        listed = wait_for('what it saw', lambda: self.inside('shop/look', 'cat', 'listed').stdout)
        demand('web' in listed and 'pay' not in listed, f'a task of /shop sees: {listed}')

    def it_may_do_nothing_until_somebody_grants_it(self):
        out = self.inside('shop/web', self.c.synod, 'scale', 'shop/api', '2')
        demand(out.returncode == 1 and '/shop/web' in out.stderr and 'change' in out.stderr, f'scale: {out}')
        self.olga.run('rights', 'grant', '/shop/web', 'change', '/shop/api')
        wait_for('the grant to count', lambda: self.inside('shop/web', self.c.synod, 'scale', 'shop/api',
                                                           '2').returncode == 0)

    def its_file_is_for_its_user_alone(self):
        path = self.inside('shop/web', 'sh', '-c', 'echo $SYNOD_IDENTITY_FILE').stdout.strip()
        owner = int(self.inside('shop/web', 'id', '-u').stdout)
        found = os.stat(path)
        demand(stat.S_IMODE(found.st_mode) == 0o400 and found.st_uid == owner, f'{path}: {found}')
        kind = subprocess.run(['stat', '-f', '-c', '%T', path], capture_output=True, text=True, check=True).stdout
        demand(kind.strip() == 'tmpfs', f'it lies on {kind}')

    def others_can_check_it(self):
        """With nothing but the public keys that every master tells everybody."""
        identity = self.identity_of('shop/web')
        head, claims, signature = identity.split('.')
        known = json.loads(self.ask('master', 'GET', '/.well-known/jwks.json')[1])['keys']
        key = next(one for one in known if one['kid'] == json.loads(from_base64url(head))['kid'])
        numbers = from_base64url(signature)
        body = as_der(numbers[:32]) + as_der(numbers[32:])
        with tempfile.TemporaryDirectory() as folder:
            files = {'key': KEY_HEAD + from_base64url(key['x']) + from_base64url(key['y']),
                     'signature': bytes([0x30, len(body)]) + body, 'text': f'{head}.{claims}'.encode()}
            for name, content in files.items():
                with open(os.path.join(folder, name), 'wb') as out:
                    out.write(content)
            subprocess.run(['openssl', 'pkey', '-pubin', '-inform', 'DER', '-in', 'key', '-out', 'key.pem'], cwd=folder,
                           check=True, timeout=60)
            check = ['openssl', 'dgst', '-sha256', '-verify', 'key.pem', '-signature', 'signature', 'text']
            said = subprocess.run(check, cwd=folder, capture_output=True, text=True, timeout=60, check=False).stdout
        demand('OK' in said and json.loads(from_base64url(claims))['sub'] == '/shop/web', f'signature: {said}')

    def after_a_day_it_has_another_one(self):
        before = self.identity_of('shop/web')
        demand(self.status_with(before) == 200, 'it is not good at first')
        self.flaky.set(wall_offset_ms=25 * HOUR_MS)
        demand(self.status_with(before) == 401, 'it is good for longer than a day')
        now = wait_for('another identity', lambda: self.another('shop/web', before), timeout=60)
        demand(self.status_with(now) == 200, 'the new one is not good')

    def another(self, app, before):
        now = self.identity_of(app)
        return now if now != before else ''

    def an_agent_that_starts_anew_goes_on(self):
        before = self.identity_of('shop/web')
        for agent in self.c.of_role('agent'):
            os.kill(agent['pid'], 9)
        self.flaky.set(wall_offset_ms=50 * HOUR_MS)
        wait_for('another identity', lambda: self.another('shop/web', before), timeout=90)

    def it_finds_the_next_master(self):
        leader = next(m for m in self.c.of_role('master')
                      if json.loads(self.ask_at(m['address'], 'GET', '/synod/v1/me', None, None)[1])['master']['leads'])
        os.kill(leader['pid'], 9)
        wait_for('the task to be answered', lambda: 'web' in self.inside('shop/web', self.c.synod, 'ps').stdout)

    def it_ends_with_its_task(self):
        identity = self.identity_of('shop/web')
        path = self.inside('shop/web', 'sh', '-c', 'echo $SYNOD_IDENTITY_FILE').stdout.strip()
        demand(self.status_with(identity) == 200 and os.path.exists(path), 'it is not good')
        self.ann.run('kill', 'shop/web')
        wait_for('it to end', lambda: self.status_with(identity) == 401)
        wait_for('its file to go', lambda: not os.path.exists(os.path.dirname(os.path.dirname(path))))

    def a_container_has_one_too(self):
        """If this machine runs images at all."""
        if os.geteuid() != 0 or not all(shutil.which(program) for program in ('runc', 'skopeo', 'umoci')):
            return
        layout = os.path.join(self.folder, 'image')
        Image({'Env': ['PATH=/bin:/usr/bin']}, [shell_files('cat', 'sleep')]).write_layout(layout)
        self.olga.run('rights', 'limit', '/shop', f'host_paths={layout}:ro')
        script = 'until [ -s $SYNOD_IDENTITY/cert.pem ]; do sleep 0.1; done; cat $SYNOD_IDENTITY_FILE; exec sleep 1000'
        app = {'id': '/shop/boxed', 'cmd': script, 'cpus': 0.1, 'mem': 32,
               'container': {'type': 'DOCKER', 'docker': {'image': layout}}}
        status, body, _ = self.ask('services', 'POST', '/v2/apps', self.as_bearer('ann'), app)
        demand(status == 201, f'{status} {body}')

        def shown():
            out = subprocess.run([self.c.synod, 'logs', 'shop/boxed'], capture_output=True, text=True, timeout=60,
                                 env=self.olga.env).stdout
            return next((word for word in out.split() if word.startswith('eyJ')), '')
        demand(self.status_with(wait_for('what the container reads', shown)) == 200, 'a container has another one')


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or '').split('\n', maxsplit=1)[0])
    parser.add_argument('--synod', default='build/synod')
    parser.add_argument('--flaky', default='build/test/libflaky.so')
    options = parser.parse_args()
    try:
        with tempfile.TemporaryDirectory() as folder:
            flaky = Flaky(options.flaky, os.path.join(folder, 'clock'))
            os.environ.update(flaky.environment())  # of all servers, and of the commands that ask them
            with Cluster(options.synod, secure='true', services=1, agents=1) as cluster:
                story = Tasks(cluster, folder, flaky)
                for step in (story.olga_turns_rights_on, story.two_teams_begin,
                             story.a_task_sees_its_own_folder_at_once,
                             story.it_may_do_nothing_until_somebody_grants_it, story.its_file_is_for_its_user_alone,
                             story.others_can_check_it, story.a_container_has_one_too,
                             story.after_a_day_it_has_another_one,
                             story.an_agent_that_starts_anew_goes_on, story.it_finds_the_next_master,
                             story.it_ends_with_its_task):
                    step()
                    print(f' {step.__name__.replace("_", " ")}', flush=True)
    except Failed as error:
        print(f'FAILED: {error}')
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
