#!/usr/bin/env python3
"""Commands beside running tasks: `synod exec`, `attach`, `top` and `files`, and the operator API below them.

    shells.py --synod build/synod
"""
import argparse
import base64
import fcntl
import glob
import http.client
import json
import os
import pty
import re
import signal
import struct
import subprocess
import sys
import tempfile
import termios
import threading

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402
from image_registry import Image, shell_files  # noqa: E402


def expect(what, got, wanted):
    if got != wanted:
        raise Failed(f'{what}: {got!r}, not {wanted!r}')


def running(mark):
    """Pids of processes with that text in their command line."""
    found = []
    for path in glob.glob('/proc/[0-9]*/cmdline'):
        try:
            with open(path, 'rb') as f:
                if mark.encode() in f.read().replace(b'\0', b' '):
                    found.append(int(path.split('/')[2]))
        except OSError:
            continue
    return found


class Terminal:
    """A person at a terminal of 30 rows and 100 columns."""

    def __init__(self, cluster, *words):
        self.ours, theirs = pty.openpty()
        self.resize(30, 100)
        self.process = subprocess.Popen([cluster.synod, *words], stdin=theirs, stdout=theirs, stderr=theirs,
                                        env={**os.environ, 'SYNOD_DIR': cluster.directory, 'TERM': 'vt100'},
                                        start_new_session=True,
                                        preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0))
        os.close(theirs)
        self.text = ''
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self):
        while True:
            try:
                piece = os.read(self.ours, 4096)
            except OSError:
                return
            if not piece:
                return
            self.text += piece.decode(errors='replace')

    def resize(self, rows, columns):
        fcntl.ioctl(self.ours, termios.TIOCSWINSZ, struct.pack('HHHH', rows, columns, 0, 0))

    def type(self, keys):
        os.write(self.ours, keys.encode())

    def wait_text(self, pattern):
        try:
            wait_for(pattern, lambda: re.search(pattern, self.text))
        except Failed:
            raise Failed(f'no /{pattern}/ on the terminal, which has {self.text!r}') from None

    def end(self):
        code = self.process.wait(timeout=30)
        os.close(self.ours)
        return code


class Shells:
    def __init__(self, cluster):
        self.c = cluster

    def exec(self, *words, code=0, data=None):
        out = subprocess.run([self.c.synod, 'exec', *words], input=data, capture_output=True, timeout=60,
                             env={**os.environ, 'SYNOD_DIR': self.c.directory})
        if out.returncode != code:
            raise Failed(f'exec {words} -> {out.returncode}, not {code}: {out.stdout[:500]!r} {out.stderr[:500]!r}')
        return out

    def agent(self, path='/synod/v1/agent'):
        status, body = self.ask('GET', path)
        expect(path, status, 200)
        return json.loads(body)

    def ask(self, method, path, body=None, headers=None):
        connection = http.client.HTTPConnection(self.c.addresses('agent')[0], timeout=20)
        connection.request(method, path, body, headers or {})
        answer = connection.getresponse()
        data = answer.read()
        connection.close()
        return answer.status, data

    def call(self, body, status=200, **headers):
        got, data = self.ask('POST', '/api/v1', json.dumps(body), {'Content-Type': 'application/json', **headers})
        expect(f'{body["type"]}, which said {data[:300]!r}', got, status)
        return json.loads(data) if data.startswith(b'{') else data.decode()

    def task(self, name):
        return wait_for(name, lambda: next((t for t in self.agent()['tasks']
                                            if t['id'].startswith(name + '.') and t['pid']), None))

    # --- what a person sees

    def keeps_streams_apart_and_bytes_as_they_are(self):
        out = self.exec('web.1', '--', 'sh', '-c', 'echo out; echo err >&2; exit 7', code=7)
        expect('streams', (out.stdout, out.stderr), (b'out\n', b'err\n'))
        data = os.urandom(3_000_000)
        expect('bytes there and back', self.exec('-i', 'web.1', 'cat', data=data).stdout == data, True)
        expect('no input without -i', self.exec('web.1', 'cat', data=b'x').stdout, b'')
        expect('an end before the input ends', self.exec('-i', 'web.1', 'head', '-c', '3', data=data).stdout, data[:3])
        expect('killed', self.exec('web.1', '--', 'sh', '-c', 'kill -9 $$', code=137).stdout, b'')
        out = self.exec('web.1', 'no-such-program', code=127)
        if b'no-such-program' not in out.stderr:
            raise Failed(f'a missing program: {out}')

    def is_where_the_task_is(self):
        task = self.task('web.1')
        out = self.exec('web.1', 'sh', '-c', 'pwd; echo $MESOS_TASK_ID $COLOUR; cat /proc/self/cgroup').stdout.decode()
        place, words, groups = out.split('\n', 2)
        expect('its directory', os.path.realpath(place), os.path.realpath(task['sandbox']))
        expect('its environment', words, f'{task["id"]} red')
        if self.agent()['isolation'].startswith('cgroups') and task['container_id'] not in groups:
            raise Failed(f'not in the groups of {task["container_id"]}: {groups}')

    def has_the_environment_of_a_task_that_is_in_exec(self):
        again = 'exec sh -c "$AGAIN"'
        self.c.run('run', '--name', 'again', '--cpus', '1', '--env', f'AGAIN={again}', '--', again)
        self.task('again.1')
        for _ in range(30):
            expect('its environment', self.exec('again.1', 'printenv', 'AGAIN').stdout.decode(), again + '\n')
        self.c.run('kill', 'again')

    def finds_tasks_by_what_people_type(self):
        task = self.task('web.1')
        for name in (task['id'], task['id'][:-2], 'once'):
            expect(name, self.exec(name, 'echo', 'here').stdout, b'here\n')
        expect('an app with replicas', self.exec('web', 'true').stderr, b' using web.1\n')
        out = self.exec('we', 'true', code=125).stderr.decode()
        if 'web.1' not in out or 'web.2' not in out:
            raise Failed(f'an ambiguous name: {out}')
        if b'no task "none" runs' not in self.exec('none', 'true', code=125).stderr:
            raise Failed('an unknown name')

    def has_a_terminal(self):
        person = Terminal(self.c, 'exec', '-it', 'web.1', '--', 'sh')
        person.type('stty size; echo T=$TERM\n')
        person.wait_text(r'30 100\s+T=vt100')
        person.resize(41, 132)
        person.type('sleep 0.2; stty size\n')
        person.wait_text('41 132')
        person.type('sleep 12345\n')
        wait_for('the program', lambda: running('sleep 12345'))
        person.type('\x03')
        wait_for('Ctrl-C to reach it', lambda: not running('sleep 12345'))
        person.type('test -t 0 && test -t 1 && test -t 2 && echo all of them\n')
        person.wait_text(r'(\n|# |\$ )all of them')
        person.type('exit 9\n')
        expect('the exit code', person.end(), 9)

    def ends_with_its_client(self):
        person = Terminal(self.c, 'exec', '-it', 'web.1', '--', 'sh', '-c',
                          'setsid sleep 23456 & trap "" HUP; sleep 23456; sleep 23456')
        wait_for('both', lambda: len(running('sleep 23456')) >= 2)
        person.process.kill()
        person.end()
        wait_for('nothing to be left', lambda: not running('sleep 23456'))
        # By a pipe, and by an end of the command that leaves others behind.
        self.exec('web.1', 'sh', '-c', 'sleep 34567 & echo started')
        expect('what it left', running('sleep 34567'), [])
        # Also without the variable that marks the processes of a session.
        person = Terminal(self.c, 'exec', 'web.1', '--', 'sh', '-c', 'exec env -i sleep $((34567 + 1))')
        wait_for('the program', lambda: running('sleep 34568') and not running('env -i sleep 34568'))
        person.process.kill()
        person.end()
        wait_for('a program without an environment to end', lambda: not running('sleep 34568'))
        self.task('web.1')  # runs on

    def ends_with_its_task(self):
        shell = subprocess.Popen([self.c.synod, 'exec', 'once', 'sleep', '45678'],
                                 env={**os.environ, 'SYNOD_DIR': self.c.directory})
        wait_for('the command', lambda: len(running('sleep 45678')) > 1)  # and the client's words
        self.c.run('kill', 'once')
        expect('the exit code', shell.wait(timeout=30), 137)
        expect('what is left', running('sleep 45678'), [])

    def attaches(self):
        self.c.run('run', '--name', 'talker', '--', 'while sleep 0.1; do echo tick; echo tock >&2; '
                   'test -e end && exit 5; done')
        out = subprocess.Popen([self.c.synod, 'attach', 'talker.1'], stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                               env={**os.environ, 'SYNOD_DIR': self.c.directory})
        for _ in range(3):
            expect('its output', out.stdout.readline(), b'tick\n')
        expect('its errors', out.stderr.readline(), b'tock\n')
        self.exec('talker.1', 'touch', 'end')
        out.communicate(timeout=30)
        expect('its exit code', out.returncode, 5)
        self.c.run('kill', 'talker')

    def shows_files(self):
        self.exec('web.1', 'sh', '-c', 'mkdir -p d/e; printf "a\\0b" >d/e/bytes; echo 1 >d/one; ln -s /etc/passwd link')
        listed = self.c.run('files', 'web.1', 'd').stdout
        if not re.search(r'^ drwx\S+ +\S+ +\S+ +\d+ +\S+ \S+ +e/$', listed, re.M) or ' one\n' not in listed:
            raise Failed(f'a directory: {listed}')
        names = [f['name'] for f in json.loads(self.c.run('files', '--output=json', 'web.1').stdout)]
        if not {'d', 'link', 'stdout', 'stderr'} <= set(names):
            raise Failed(f'the sandbox: {names}')
        expect('a file', self.c.run('files', 'web.1', './d/e/bytes').stdout, 'a\0b')
        out = self.c.run('files', 'web.1', 'link', check=False)
        if out.returncode != 1 or 'leads outside' not in out.stderr:
            raise Failed(f'a link that leads outside: {out}')
        with tempfile.TemporaryDirectory() as folder:
            self.c.run('files', 'cp', 'web.1:d', folder)
            with open(os.path.join(folder, 'd', 'e', 'bytes'), 'rb') as f:
                expect('a copy', f.read(), b'a\0b')
            self.c.run('files', 'cp', 'web.1:/d/one', os.path.join(folder, 'two'))
            with open(os.path.join(folder, 'two')) as f:
                expect('a copy by another name', f.read(), '1\n')

    def shows_what_is_used(self):
        out = self.c.run('top').stdout
        if 'TASK' not in out or not re.search(r'^ web\.1 .* MiB', out, re.M):
            raise Failed(f'top: {out}')
        out = self.c.run('top', 'web.1').stdout
        if not re.search(r'MiB +sleep 98765', out):
            raise Failed(f'top of a task: {out}')

    # --- what tools of Mesos see

    def answers_the_operator_api(self):
        expect('health', self.call({'type': 'GET_HEALTH'}), {'type': 'GET_HEALTH', 'get_health': {'healthy': True}})
        expect('version', self.call({'type': 'GET_VERSION'})['get_version']['version_info']['version'],
               self.agent('/version')['version'])
        task = self.task('web.1')
        state = self.call({'type': 'GET_STATE'})['get_state']
        told = [t['state'] for t in state['get_tasks']['launched_tasks'] if t['task_id']['value'] == task['id']]
        expect('the state of a task', told, ['TASK_RUNNING'])
        containers = self.call({'type': 'GET_CONTAINERS'})['get_containers']['containers']
        if task['container_id'] not in [c['container_id']['value'] for c in containers]:
            raise Failed(f'containers: {containers}')
        metrics = {m['name'] for m in self.call({'type': 'GET_METRICS'})['get_metrics']['metrics']}
        flags = {f['name'] for f in self.call({'type': 'GET_FLAGS'})['get_flags']['flags']}
        if 'slave/tasks_running' not in metrics or 'work_dir' not in flags:
            raise Failed(f'metrics {metrics}, flags {flags}')
        listed = self.call({'type': 'LIST_FILES', 'list_files': {'path': task['sandbox']}})['list_files']['file_infos']
        expect('files', task['sandbox'] + '/stdout' in [f['path'] for f in listed], True)
        piece = self.call({'type': 'READ_FILE', 'read_file': {'path': task['sandbox'] + '/d/e/bytes', 'offset': 1}})
        expect('a piece', piece['read_file'], {'size': 3, 'data': base64.b64encode(b'\0b').decode()})
        self.call({'type': 'READ_FILE', 'read_file': {'path': '/etc/passwd', 'offset': 0}}, 404)
        self.call({'type': 'ADD_RESOURCE_PROVIDER_CONFIG'}, 501)
        self.call({'type': 'NONSENSE'}, 400)
        expect('no media type', self.ask('POST', '/api/v1', '{}')[0], 400)
        expect('another one', self.ask('POST', '/api/v1', '{}', {'Content-Type': 'text/plain'})[0], 415)

    def runs_sessions_for_other_clients(self):
        parent = {'value': self.task('web.1')['container_id']}
        own = {'value': 'session-1', 'parent': parent}
        launch = {'type': 'LAUNCH_NESTED_CONTAINER_SESSION', 'launch_nested_container_session': {
            'container_id': own, 'command': {'value': 'read a; echo "$a" >&2; exec sleep 56789'}}}
        self.call(launch, 403, Origin='http://evil.example')
        connection = http.client.HTTPConnection(self.c.addresses('agent')[0], timeout=20)
        connection.request('POST', '/api/v1', json.dumps(launch), {
            'Content-Type': 'application/json', 'Accept': 'application/recordio', 'Message-Accept': 'application/json'})
        stream = connection.getresponse()
        expect('the stream', (stream.status, stream.getheader('Message-Content-Type')), (200, 'application/json'))
        self.call(launch, 409)
        self.call({'type': 'REMOVE_NESTED_CONTAINER', 'remove_nested_container': {'container_id': own}}, 409)
        io = {'type': 'DATA', 'data': {'type': 'STDIN', 'data': base64.b64encode(b'hello\n').decode()}}
        said = [{'type': 'CONTAINER_ID', 'container_id': own}, {'type': 'PROCESS_IO', 'process_io': io}]
        records = [json.dumps({'type': 'ATTACH_CONTAINER_INPUT', 'attach_container_input': one}) for one in said]
        status, text = self.ask('POST', '/api/v1', iter([f'{len(r)}\n{r}'.encode() for r in records]), {
            'Content-Type': 'application/recordio', 'Message-Content-Type': 'application/json'})  # and chunked
        expect(f'input ({text!r})', status, 200)
        size = int(stream.readline())
        told = json.loads(stream.read(size))
        expect('output', told, {'type': 'DATA', 'data': {'type': 'STDERR', 'data': io['data']['data']}})
        self.call({'type': 'KILL_NESTED_CONTAINER', 'kill_nested_container': {'container_id': own}})
        ended = self.call({'type': 'WAIT_NESTED_CONTAINER', 'wait_nested_container': {'container_id': own}})
        expect('its end', ended['wait_nested_container'], {'exit_status': 9})
        expect('the end of the stream', stream.read(), b'')
        self.call({'type': 'REMOVE_NESTED_CONTAINER', 'remove_nested_container': {'container_id': own}})
        self.call({'type': 'WAIT_NESTED_CONTAINER', 'wait_nested_container': {'container_id': own}}, 404)

    # --- what must not be left

    def is_ended_by_the_next_agent(self):
        shell = subprocess.Popen([self.c.synod, 'exec', 'web.1', 'sleep', '67890'], stderr=subprocess.PIPE,
                                 env={**os.environ, 'SYNOD_DIR': self.c.directory})
        wait_for('the command', lambda: len(running('sleep 67890')) > 1)
        before = self.task('web.1')
        os.kill(self.agent()['pid'], signal.SIGKILL)
        expect('the exit code', shell.wait(timeout=30), 125)
        shell.stderr.close()
        wait_for('the next agent to end it', lambda: not running('sleep 67890'))

        def back():
            try:
                return self.agent()['registered'] and self.task('web.1')
            except OSError:
                return None
        expect('the task', wait_for('the next agent', back)['pid'], before['pid'])

    def enters_containers(self):
        images = wait_for('the trial', lambda: self.agent()['images'])
        if not images.startswith('can be run'):
            print(f' shells: no containers: {images}')
            return
        layout = os.path.join(self.c.directory, 'layout')
        files = {**shell_files('cat', 'sleep', 'id', 'stty', 'tty'), '/only-here': 'in the image\n'}
        Image({'Cmd': ['sleep', '87654'], 'User': 'app', 'Env': ['PATH=/bin:/usr/bin', 'FROM_IMAGE=yes']},
              [files]).write_layout(layout)
        self.c.run('run', '--name', 'boxed', '--image', layout)
        self.task('boxed.1')
        out = self.exec('-i', 'boxed.1', '--', 'sh', '-c', 'cat /only-here; id -u; echo $FROM_IMAGE >&2; cat; exit 6',
                        code=6, data=b'\0\1')
        expect('its files and user', (out.stdout, out.stderr), (b'in the image\n1234\n\0\1', b'yes\n'))
        person = Terminal(self.c, 'exec', '-it', 'boxed.1', 'sh')
        # runc tells the terminal in there its size once the program has begun.
        person.type('while [ "$(stty size)" = "0 0" ]; do sleep 0.1; done; stty size\n')
        person.wait_text('30 100')
        person.resize(25, 81)
        person.type('sleep 0.2; stty size\n')
        person.wait_text('25 81')
        person.type('sleep 76543\n')
        wait_for('the program', lambda: running('sleep 76543'))
        person.type('\x03')
        wait_for('Ctrl-C to reach it', lambda: not running('sleep 76543'))
        person.type('sleep 76543\n')
        wait_for('the program', lambda: running('sleep 76543'))
        person.process.kill()
        person.end()
        wait_for('nothing to be left', lambda: not running('sleep 76543'))
        self.c.run('kill', 'boxed')


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--only', help='one step, by its name')
    options = parser.parse_args()
    try:
        with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
            shells = Shells(cluster)
            cluster.run('run', '--name', 'web', '--instances', '2', '--env', 'COLOUR=red', '--', 'exec sleep 98765')
            cluster.run('run', '--name', 'once', '--', 'exec sleep 98765')
            for step in (shells.keeps_streams_apart_and_bytes_as_they_are, shells.is_where_the_task_is,
                         shells.has_the_environment_of_a_task_that_is_in_exec,
                         shells.finds_tasks_by_what_people_type, shells.has_a_terminal, shells.shows_files,
                         shells.shows_what_is_used, shells.answers_the_operator_api,
                         shells.runs_sessions_for_other_clients, shells.attaches, shells.enters_containers,
                         shells.ends_with_its_client, shells.ends_with_its_task, shells.is_ended_by_the_next_agent):
                if options.only in (None, step.__name__):
                    print(f' shells: {step.__name__}', flush=True)
                    step()
    except Failed as failure:
        print(f'shells: FAILED: {failure}', file=sys.stderr)
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
