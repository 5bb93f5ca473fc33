#!/usr/bin/env python3
"""The key of secrets on machines that joined: its rotation, a machine that joins later, and a master that lacks it.

    joined_secrets.py --synod build/synod

Ends with 77 where it may make no network namespaces.
"""
import argparse
import json
import os
import shutil
import signal
import subprocess
import sys

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Failed, wait_for  # noqa: E402
from joining import SKIPPED, Machines, expect  # noqa: E402
from namespaces import Unavailable, enter  # noqa: E402
from servers import demand  # noqa: E402


class Story:
    def __init__(self, machines):
        self.m = machines
        self.first = machines.switch.address(1)
        self.old_keys = []

    def on(self, number, *words, code=0):
        return self.m.on(number, *words, '--dir', self.m.folder(number), code=code)

    def in_network(self, number, *command, **options):
        return subprocess.run(['nsenter', f'--net=/run/netns/{self.m.switch.name(number)}', *command],
                              capture_output=True, text=True, timeout=60, env=self.m.environment[number], **options)

    def file(self, number):
        return os.path.join(self.m.folder(number), 'secrets.key')

    def keys(self, number):
        with open(self.file(number), encoding='ascii') as file:
            return [line.strip() for line in file if line.strip() and not line.startswith('#')]

    def put_keys(self, number, keys):
        with open(self.file(number), 'w', encoding='ascii') as file:
            file.write(''.join(key + '\n' for key in keys))

    def status(self):
        out = self.in_network(3, self.m.synod, 'status', '--output', 'json', '--dir', self.m.folder(3))
        return json.loads(out.stdout) if out.returncode == 0 else {}

    def candidates(self):
        return {master['address'].split(':')[0]: master for master in self.status().get('masters', [])}

    def kill_leader(self):
        """Returns the address of the next one."""
        def leader():
            return next((master for master in self.candidates().values() if master['leader']), None)
        before = wait_for('a leader', leader, interval=0.1)
        os.kill(before['pid'], signal.SIGKILL)
        after = wait_for('the next leader', lambda: (now := leader()) and now['id'] != before['id'] and now,
                         interval=0.1)
        return after['address'].split(':')[0]

    def a_task_gets_the_secret(self, name):
        path = os.path.join(self.m.directory, 'app.json')
        with open(path, 'w', encoding='ascii') as file:
            json.dump({'id': f'/shop/{name}', 'cmd': 'test "$PW" = tiger && exec sleep 1000', 'cpus': 0.01, 'mem': 16,
                       'secrets': {'pw': {'source': 'shop/pw'}}, 'env': {'PW': {'secret': 'pw'}}}, file)
        self.on(3, 'apply', path, '--timeout', '30s')

    def two_machines_have_a_secret(self):
        os.makedirs(self.m.folder(1))
        self.put_keys(1, [os.urandom(32).hex()])  # as the package leaves one
        os.chmod(self.file(1), 0o600)
        self.m.found()
        self.m.add(2, 'control')
        out = self.in_network(1, self.m.synod, 'secret', 'set', '/shop/pw', '--dir', self.m.folder(1),
                              input='tiger\r\n')
        expect('a line from Windows', out.stdout + out.stderr, 'is set, 5 bytes')
        self.old_keys = self.keys(1)

    def the_first_rotation_leaves_no_former_key(self):
        expect('the first step', self.on(1, 'secret', 'rekey', '--key', self.file(1)), 'has a new key')
        expect('before the copy', self.on(1, 'secret', 'rekey', '--key', self.file(1), code=1),
               self.m.switch.address(2) + r':\d+ does not have the new key')
        demand(set(self.old_keys) < set(self.keys(1)), 'a key is gone that the secret needs')
        shutil.copy(self.file(1), self.file(2))
        self.on(1, 'secret', 'rekey', '--key', self.file(1))
        shutil.copy(self.file(1), self.file(2))
        demand(len(self.keys(1)) == 1 and self.keys(1)[0] not in self.old_keys, 'a former key remains')

    def a_machine_that_joins_obtains_the_key(self):
        rotated = self.keys(1)
        self.m.add(3, 'control')
        self.m.join(2, self.first)
        self.m.join(1, '--first', self.first)
        for number in (1, 2, 3):
            demand(self.keys(number) == rotated, f'machine {number} has another key after its join')
        self.a_task_gets_the_secret('one')

    def a_master_without_the_key_is_passed_over(self):
        rotated, second = self.keys(2), self.m.switch.address(2)
        wait_for('three masters', lambda: len(self.candidates()) == 3, interval=0.1)
        self.put_keys(2, self.old_keys)
        wait_for('it to withdraw', lambda: (now := self.candidates()) and second not in now, interval=0.1)
        expect('status', self.on(2, 'status'), f'{second}:5050 cannot decrypt 1 of 1 secrets')
        out = self.in_network(2, self.m.synod, 'secret', 'set', '/shop/pw', '--master', f'{second}:5050',
                              '--tls', self.m.certificate(2), input='tiger')
        demand(out.returncode == 0, f'a secret that is set at that master: {out.stdout}{out.stderr}')
        demand(second not in self.candidates(), 'it has encrypted the secret with its own key')
        for _ in range(2):
            demand(self.kill_leader() != second, 'the master without the key leads')
        self.a_task_gets_the_secret('two')
        self.put_keys(2, rotated)
        wait_for('it to stand again', lambda: second in self.candidates(), interval=0.1)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    try:
        enter()
    except Unavailable as error:
        print(f'skipped: no network namespaces: {error}')
        return SKIPPED
    machines = Machines(options.synod)
    story = Story(machines)
    try:
        for step in (story.two_machines_have_a_secret, story.the_first_rotation_leaves_no_former_key,
                     story.a_machine_that_joins_obtains_the_key, story.a_master_without_the_key_is_passed_over):
            step()
            print(step.__name__.replace('_', ' '), flush=True)
    except (Failed, subprocess.TimeoutExpired):
        for number in range(1, 4):
            print(machines.logs(number))
        raise
    finally:
        machines.end()
    shutil.rmtree(machines.directory)
    return 0


if __name__ == '__main__':
    sys.exit(main())
