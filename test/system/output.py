#!/usr/bin/env python3
"""What tasks say is never lost and is at hand afterwards, against the real binary.

    output.py --synod build/synod
"""
import argparse
import glob
import json
import os
import pwd
import re
import signal
import subprocess
import sys
import time
import urllib.error
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402

LINES = 12000
# Numbered lines, in bursts: about 600 KB.
TALKER = f'''python3 -uc '
import sys, time
for i in range({LINES}):
  print("{{\\"n\\": %06d, \\"text\\": \\"%s\\"}}" % (i, "x" * 20))
  if i % 100 == 0: time.sleep(0.01)
'; '''


def expect(what, got, wanted):
    if got != wanted:
        raise Failed(f'{what}: {got!r}, wanted {wanted!r}')


def numbers(text):
    """Of the talker's lines; a line that is cut or doubled shows."""
    return [int(re.fullmatch(r'\{"n": (\d{6}), "text": "x{20}"\}', line).group(1)) for line in text.split('\n')[:-1]]


class Output:
    def __init__(self, cluster):
        self.c = cluster
        self.env = {**os.environ, 'SYNOD_DIR': cluster.directory}
        # In an installed package tasks run as another user than the agent.
        self.user = {'user': 'nobody'} if os.geteuid() == 0 else {}

    def app(self, name, command, method='PUT', **fields):
        body = {'cmd': command, 'cpus': 0.1, 'mem': 64, **self.user, **fields}
        for address in self.c.addresses('services'):
            request = urllib.request.Request(f'http://{address}/v2/apps/{name}', json.dumps(body).encode(),
                                             {'Content-Type': 'application/json'}, method=method)
            with urllib.request.urlopen(request, timeout=20) as answer:
                return json.load(answer)

    def follow(self, name, to):
        return subprocess.Popen([self.c.synod, 'logs', '-f', name], env=self.env, stdout=to, stderr=subprocess.PIPE)

    def logs(self, *words, code=0):
        out = subprocess.run([self.c.synod, 'logs', *words], env=self.env, capture_output=True, timeout=30)
        expect(f'logs {words}', (out.returncode, out.stderr if code == 0 else b''), (code, b''))
        return out.stdout if code == 0 else out.stderr.decode()

    def sandbox(self, task):
        found = glob.glob(f'{self.c.directory}/**/executors/{task}.*/runs/*/stdout', recursive=True)
        return os.path.dirname(max(found, key=os.path.getmtime)) if found else None

    def moves_files_aside_and_loses_no_line(self):
        with open(os.path.join(self.c.directory, 'followed'), 'w+') as followed:
            self.app('talker', TALKER + 'exec sleep 1000', labels={'output.rotate': '99x100KB'})
            follower = self.follow('talker', followed)
            last = f'"n": {LINES - 1:06}'
            try:
                wait_for('the last line', lambda: last in self.logs('talker').decode())
                time.sleep(0.5)  # which who follows looks for five times a second
            finally:
                follower.terminate()
                follower.wait()
            followed.seek(0)
            expect('who follows', numbers(followed.read()) == list(range(LINES)), True)
        sandbox = self.sandbox('talker.1')
        files = glob.glob(sandbox + '/stdout*')
        expect('more than one file', len(files) > 4, True)
        found = []
        for path in files:
            with open(path) as f:
                found += numbers(f.read())
            if self.user:
                expect('owner', (pwd.getpwuid(os.stat(path).st_uid).pw_name, os.stat(path).st_mode & 0o777),
                       ('nobody', 0o644))
        expect('the files', sorted(found) == list(range(LINES)), True)
        expect('logs', numbers(self.logs('talker').decode()) == list(range(LINES)), True)
        self.c.run('kill', 'talker')

    def keeps_ten_files_of_ten_megabytes_by_default(self):
        self.app('loud', 'yes 0123456789012345678901234567890123456789012345678 | head -c 130000000; exec sleep 1000')

        def sizes():
            try:
                return sorted(os.path.getsize(path) for path in glob.glob(f'{self.sandbox("loud.1")}/stdout*'))
            except FileNotFoundError:
                return [0]  # a file was moved aside between the two calls
        wait_for('130 MB to be written', lambda: self.sandbox('loud.1') and sizes()[0] == 130000000 - 12 * 10485800)
        expect('files', (len(sizes()), set(sizes()[1:])), (10, {10485800}))
        self.c.run('kill', 'loud')
        self.app('quiet', 'exec sleep 1000', labels={'output.rotate': 'off'})
        try:
            self.app('wrong', 'exec sleep 1000', labels={'output.rotate': 'sometimes'})
        except urllib.error.HTTPError as error:
            expect('a wrong label', (error.code, b'10x10MB' in error.read()), (422, True))
        else:
            raise Failed('a wrong label is taken')
        self.c.run('kill', 'quiet')

    def goes_on_while_the_agent_is_away(self):
        self.app('steady', 'i=0; while :; do i=$((i + 1)); echo $i; sleep 0.01; done')
        wait_for('lines', lambda: self.sandbox('steady.1') and self.logs('steady').count(b'\n') > 20)
        pid = next(t['pid'] for t in self.c.status()['tasks'] if t['name'] == 'steady.1')
        agent = self.c.of_role('agent')[0]
        with urllib.request.urlopen(f'http://{agent["address"]}/synod/v1/agent', timeout=10) as answer:
            os.kill(json.load(answer)['pid'], signal.SIGKILL)
        path = self.sandbox('steady.1') + '/stdout'
        before = os.path.getsize(path)
        wait_for('more lines without an agent', lambda: os.path.getsize(path) > before + 200)

        def lines():
            out = self.c.run('logs', 'steady', check=False)
            return out.returncode == 0 and [int(line) for line in out.stdout.split('\n')[:-1]]
        read = wait_for('the agent', lines)
        expect('lines', read, list(range(1, len(read) + 1)))
        os.kill(pid, 0)
        self.c.run('kill', 'steady')

    def follows_to_the_end(self):
        self.c.run('job', 'run', 'three', '--detach', '--',
                   'for i in 1 2 3; do echo line $i; sleep 0.3; done; printf end')
        expect('a job', self.logs('-f', 'three'), b'line 1\nline 2\nline 3\nend')
        expect('its last run', self.logs('--previous', 'three'), b'line 1\nline 2\nline 3\nend')
        self.c.run('job', 'rm', 'three')

    def goes_on_with_the_next_instance(self):
        talk = 'while sleep 0.05; do echo from $V; done'
        self.app('talk', talk, env={'V': 'one'})
        path = os.path.join(self.c.directory, 'talk')
        with open(path, 'w+') as followed:
            follower = self.follow('talk', followed)

            def says(words):
                with open(path) as f:
                    return words in f.read()
            wait_for('the first instance', lambda: says('from one'))
            self.app('talk', talk, env={'V': 'two'})
            wait_for('the second instance', lambda: says('from two'))
            said = wait_for('the first to end', lambda: self.c.run('logs', '--previous', 'talk', check=False).stdout)
            expect('what the first said', set(said.split()), {'from', 'one'})
            self.c.run('kill', 'talk')
            expect('the end of who follows', follower.wait(timeout=20), 0)

    def shows_the_run_before_of_what_crashes(self):
        self.app('crash', 'echo about to fall; exit 3', backoffSeconds=60)
        wait_for('a crash', lambda: 'exit status 3' in self.c.run('explain', 'crash').stdout)
        expect('the run before', self.logs('--previous', 'crash'), b'about to fall\n')
        expect('the last run', self.logs('crash.1'), b'about to fall\n')
        self.c.run('kill', 'crash')
        self.app('fresh', 'exec sleep 1000')
        wait_for('it to run', lambda: self.sandbox('fresh.1'))
        expect('none before', 'there are no logs of an earlier run' in self.logs('--previous', 'fresh', code=1), True)
        self.c.run('kill', 'fresh')

    def ends_as_what_was_run(self):
        for command, code in (('exit 0', 0), ('exit 7', 7), ('exit 255', 255), ('kill -TERM $$', 143),
                              ('kill -9 $$', 137), ('no-such-program', 127)):
            expect(f'run {command}', self.c.run('run', '--foreground', '--', command, check=False).returncode, code)
            expect(f'job run {command}', self.c.run('job', 'run', 'code', '--', command, check=False).returncode, code)
        self.c.run('job', 'rm', 'code')
        none = self.c.run('run', '--foreground', '--image', './none.tar', '--', 'true', check=False)
        expect('what cannot be run', (none.returncode, bool(none.stderr)), (125, True))

    def tells_a_task_who_it_is(self):
        command = 'echo "$HOME $USER $LOGNAME $SHELL"; cd ~ && echo at home'
        name = pwd.getpwuid(os.geteuid())
        out = self.c.run('run', '--foreground', '--', command).stdout
        expect('our user', out.split()[:3] + out.split()[4:], [name.pw_dir, name.pw_name, name.pw_name, 'at', 'home'])
        out = self.c.run('run', '--foreground', '--env', 'HOME=/mine', '--', 'echo $HOME').stdout
        expect('what the app says', out, '/mine\n')
        if self.user:
            self.app('homeless', 'echo "$HOME" "$PWD" $USER $SHELL; exec sleep 1000')
            out = wait_for('its words', lambda: self.sandbox('homeless.1') and self.logs('homeless').decode()).split()
            expect('without a home', (out[0] == out[1], out[2:]), (True, ['nobody', '/bin/sh']))
            self.c.run('kill', 'homeless')

    def gives_bytes_back_as_they_are(self):
        self.app('bytes', r"printf 'gr\374n \200\0\377\n' >/dev/stdout; exec sleep 1000")
        wait_for('its bytes', lambda: self.sandbox('bytes.1') and self.logs('bytes', '--stream=stdout'))
        said = b'gr\xfcn \x80\0\xff\n'
        expect('logs', self.logs('bytes', '--stream=stdout'), said)
        asked = [self.c.synod, 'files', 'bytes.1', 'stdout']
        out = subprocess.run(asked, env=self.env, capture_output=True, timeout=30)
        expect('files', out.stdout, said)
        told = json.loads(self.logs('bytes', '--stream=stdout', '--output=json'))
        expect('json', (told['data'], told['replaced']), ('gr\ufffdn \ufffd\0\ufffd\n', 3))
        self.c.run('kill', 'bytes')


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('steps', nargs='*')
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
        os.chmod(cluster.directory, 0o755)  # tasks of other users read their sandboxes
        output = Output(cluster)
        steps = (output.moves_files_aside_and_loses_no_line, output.keeps_ten_files_of_ten_megabytes_by_default,
                 output.goes_on_while_the_agent_is_away, output.follows_to_the_end,
                 output.goes_on_with_the_next_instance, output.shows_the_run_before_of_what_crashes,
                 output.ends_as_what_was_run, output.tells_a_task_who_it_is, output.gives_bytes_back_as_they_are)
        for step in steps:
            if not options.steps or step.__name__ in options.steps:
                print(f' output: {step.__name__}', flush=True)
                step()
    return 0


if __name__ == '__main__':
    sys.exit(main())
