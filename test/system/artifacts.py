"""What the URIs of tasks bring into sandboxes; steps of sandboxes.py. The server is on loopback."""
import base64
import http.server
import io
import os
import tarfile
import threading
import time
import zipfile

from cluster import Failed, wait_for
from image_registry import Image, shell_files
from v1_framework import TERMINAL


def expect(what, got, wanted):
    if got != wanted:
        raise Failed(f'{what}: {got!r}, not {wanted!r}')


def can_run_images(agent):
    said = wait_for('images', lambda: agent.ask()['images'])
    if not said.startswith('can be run'):
        print(f'   not asked: images {said}', flush=True)
    return said.startswith('can be run')


def layout_in(directory):
    """An image with a shell, as a file of this machine."""
    layout = os.path.join(directory, 'layout')
    if not os.path.exists(layout):
        Image({'Cmd': ['/bin/sh']}, [shell_files('cat', 'sleep')]).write_layout(layout)
    return layout


def archive(files):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode='w:gz') as tar:
        for name, text in files.items():
            info = tarfile.TarInfo(name)
            info.size, info.mode, info.uid = len(text), 0o755, 4711
            tar.addfile(info, io.BytesIO(text.encode()))
    return out.getvalue()


class FileServer:
    """Serves what `files` holds, counts who asks, and sends `slow` files half until `flows` is set."""

    def __init__(self):
        self.files, self.slow, self.asked, self.flows = {}, set(), [], threading.Event()
        self.cut, self.parts = {}, []  # how much of a file a connection brings; where those that go on began
        server = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                server.asked.append(self.path)
                if self.path.startswith('/moved/'):
                    self.send_response(302)
                    self.send_header('Location', self.path[len('/moved'):])
                    self.end_headers()
                    return
                if self.path.startswith('/leak/'):
                    self.send_response(302)
                    self.send_header('Location', 'file:///etc/passwd')
                    self.end_headers()
                    return
                body = server.files.get(self.path.split('?')[0])
                wanted = 'Basic ' + base64.b64encode(b'user:s3cret').decode()
                if body is None or ('private' in self.path and self.headers.get('Authorization') != wanted):
                    self.send_error(404 if body is None else 401)
                    return
                if self.path in server.cut:
                    self.send_part(body, server.cut[self.path])
                    return
                self.send_response(200)
                self.send_header('Content-Length', str(len(body)))
                self.end_headers()
                half = len(body) // 2 if self.path in server.slow else 0
                try:
                    self.wfile.write(body[:half])
                    if half:
                        self.wfile.flush()
                        server.flows.wait(60)
                    self.wfile.write(body[half:])
                except OSError:
                    pass  # whoever asked has gone

            def send_part(self, body, most):
                """And then the connection is lost."""
                begin = int(self.headers.get('Range', 'bytes=0-')[len('bytes='):-1])
                if begin:
                    server.parts.append((self.headers.get('If-Range'), begin))
                self.send_response(206 if begin else 200)
                self.send_header('ETag', '"one"')
                self.send_header('Content-Length', str(len(body) - begin))
                self.send_header('Content-Range', f'bytes {begin}-{len(body) - 1}/{len(body)}')
                self.end_headers()
                self.wfile.write(body[begin:begin + most])

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(('127.0.0.1', 0), Handler)
        self.server.daemon_threads = True
        self.url = f'http://127.0.0.1:{self.server.server_port}'
        threading.Thread(target=self.server.serve_forever, daemon=True).start()


class Artifacts:
    def __init__(self, cluster, runner, agent):
        self.c, self.f, self.agent = cluster, runner, agent
        self.s = FileServer()
        hello = '#!/bin/sh\necho "hello from $(cat conf)"\n'
        self.s.files = {'/app.tgz': archive({'bin/hello': hello, 'conf': 'tar\n'}),
                        '/conf': b'uri\n', '/private/conf': b'private\n', '/shared': b'shared\n' * 1000,
                        '/big': b'x' * 5_000_000, '/text': b'no archive\n'}
        self.s.files['/run'] = b'#!/bin/sh\nid -un\n'

    def output(self, task, name='stdout'):
        return self.c.run('logs', '--stream', name, task).stdout

    def launch(self, task, line, *uris, user=None, **fields):
        command = {'value': line, 'uris': [{'value': u} if isinstance(u, str) else u for u in uris]}
        if user:
            command['user'] = user
        return self.f.run(task, command, **fields)

    def finishes(self, task, line, *uris, **fields):
        self.launch(task, line, *uris, **fields)
        status = self.f.wait(task)
        expect(f'{task} ({status.get("message")})', status['state'], 'TASK_FINISHED')
        return self.output(task)

    def fails(self, task, *uris, **fields):
        self.launch(task, 'true', *uris, **fields)
        status = self.f.wait(task)
        expect(task, (status['state'], status.get('reason')), ('TASK_FAILED', 'REASON_CONTAINER_LAUNCH_FAILED'))
        return status['message']

    def are_fetched_unpacked_and_named(self):
        data = os.path.join(self.c.directory, 'data.zip')
        with zipfile.ZipFile(data, 'w') as file:
            file.writestr('from/zip', 'zip\n')
        line = 'bin/hello; cat from/zip; ls -d app.tgz; ./deep/run; stat -c %U bin/hello from/zip'
        out = self.finishes('uris', line,
                            f'{self.s.url}/moved/app.tgz', f'{self.s.url}/conf', f'file://{data}',
                            {'value': f'{self.s.url}/run', 'executable': True, 'output_file': 'deep/run'},
                            user='nobody')
        # In their order: the second one replaces what the first one brought.
        expect('what was fetched', out, 'hello from uri\nzip\napp.tgz\nnobody\nnobody\nnobody\n')

    def are_brought_to_executors_of_frameworks(self):
        self.f.run('custom', executor={
            'executor_id': {'value': 'custom'}, 'type': 'CUSTOM',
            'command': {'value': 'cat conf; exit 3', 'uris': [{'value': f'{self.s.url}/conf'}]}})
        self.f.wait('custom')
        found = [path for path, _, names in os.walk(self.c.directory)
                 if '/executors/custom/runs/' in path and 'conf' in names]
        with open(os.path.join(found[0], 'stdout')) as f:
            expect('the executor', f.read(), 'uri\n')

    def are_there_with_an_image(self):
        if not can_run_images(self.agent):
            return
        self.launch('image', 'cat $MESOS_SANDBOX/conf', f'{self.s.url}/conf',
                    container={'type': 'DOCKER', 'docker': {'image': layout_in(self.c.directory)}})
        status = self.f.wait('image')
        expect(f'with an image ({status.get("message")})', status['state'], 'TASK_FINISHED')
        expect('with an image', self.output('image'), 'uri\n')

    def have_room_in_volumes(self):
        """Files of another image, which stay as they are, and a volume that outlives its task."""
        if not can_run_images(self.agent):
            return
        data = os.path.join(self.c.directory, 'data')
        Image({}, [{'/file': 'of an image\n'}, {'/other': 'in a higher layer'}]).write_layout(data)
        image = {'type': 'DOCKER', 'docker': {'name': data}}
        kept = {'type': 'DOCKER_VOLUME', 'docker_volume': {'name': 'kept', 'driver': 'local'}}
        container = {'type': 'DOCKER', 'docker': {'image': layout_in(self.c.directory)}, 'volumes': [
            {'mode': 'RO', 'container_path': '/read', 'image': image},
            {'mode': 'RW', 'container_path': '/changed', 'image': image},
            {'mode': 'RW', 'container_path': '/kept', 'source': kept}]}
        for task, said in (('writes', 'refused\n'), ('reads', 'refused\nfrom the task before\n')):
            self.f.run(task, 'set -e; echo mine >/changed/file; (echo x >/read/file) 2>/dev/null || echo refused; '
                             'cat /read/file /changed/file; test ! -e /kept/told || cat /kept/told; '
                             'echo from the task before >/kept/told', container=container)
            status = self.f.wait(task)
            expect(f'{task} ({status.get("message")})', status['state'], 'TASK_FINISHED')
            expect(task, self.output(task), said.replace('refused\n', 'refused\nof an image\nmine\n'))

    def are_shared_where_frameworks_allow_it(self):
        self.s.slow.add('/shared')
        uri = {'value': f'{self.s.url}/shared', 'cache': True}
        tasks = [self.launch(f'shared{i}', 'wc -c <shared', uri) for i in range(4)]
        wait_for('the download', lambda: '/shared' in self.s.asked)
        self.s.flows.set()
        for task in tasks:
            expect(task, self.f.wait(task)['state'], 'TASK_FINISHED')
            expect(task, self.output(task), '7000\n')
        expect('from the cache', self.finishes('shared4', 'wc -c <shared', uri), '7000\n')
        expect('downloads', self.s.asked.count('/shared'), 1)

    def fail_by_name_without_passwords(self):
        address = self.s.url.split('//')[1]
        private = f'http://user:s3cret@{address}/private/conf'
        expect('with a password', self.finishes('private', 'cat conf', private), 'private\n')
        for task, uri, wanted in (
                ('none', f'{self.s.url}/none?sig=s3cret',
                 f'cannot fetch {self.s.url}/none?...: the server answers 404'),
                ('wrong', f'http://user:s3cret2@{address}/private/conf',
                 f'cannot fetch {self.s.url}/private/conf: the server answers 401'),
                ('text', {'value': f'{self.s.url}/text', 'output_file': 'text.tgz'}, 'gzip'),
                ('leak', f'{self.s.url}/leak/x', 'Protocol "file"'),
                ('file', 'file:///none', "cannot stat '/none'"),
                ('device', 'file:///dev/zero', 'not a regular file'),
                ('hdfs', 'hdfs://h/x', 'only file, http and https are fetched')):
            message = self.fails(task, uri)
            if wanted not in message and not (task == 'text' and 'tar' in message):
                raise Failed(f'{task}: {message!r} lacks {wanted!r}')
        if os.geteuid() == 0:
            secret = os.path.join(self.c.directory, 'secret')
            with open(secret, 'w', opener=lambda path, flags: os.open(path, flags, 0o600)) as f:
                f.write('root alone')
            message = self.fails('rights', f'file://{secret}', user='nobody')
            if 'Permission denied' not in message:
                raise Failed(f'a file of root: {message}')
        said = self.c.run('explain', 'none').stdout
        if 'cannot fetch' not in said:
            raise Failed(f'explain: {said}')
        for path, _, names in os.walk(os.path.join(self.c.directory, 'logs')):
            for name in names:
                with open(os.path.join(path, name), errors='replace') as f:
                    expect(f's3cret in {name}', 's3cret' in f.read(), False)

    def begin_slowly(self, task, **fields):
        """A task whose artifact has arrived by half."""
        self.s.flows.clear()
        self.s.slow.add('/big')
        self.launch(task, 'true', f'{self.s.url}/big', **fields)
        wanted = f'fetching {self.s.url}/big, 2 of 5 MB'
        wait_for('the progress', lambda: wanted in self.c.run('ps').stdout)

    def children(self, path='/big'):
        found = []
        for pid in filter(str.isdigit, os.listdir('/proc')):
            try:
                with open(f'/proc/{pid}/environ', 'rb') as f, open(f'/proc/{pid}/comm') as comm:
                    if b'SYNOD_CONTAINER=' in f.read() and comm.read() == 'curl\n':
                        found.append(pid)
            except OSError:
                continue
        return found

    def go_on_where_a_connection_was_lost(self):
        self.s.files['/cut'] = os.urandom(3_000_000)
        self.s.cut['/cut'] = 1_100_000
        with open(os.path.join(self.c.directory, 'cut'), 'wb') as f:
            f.write(self.s.files['/cut'])
        said = self.finishes('cut', f'cmp cut {self.c.directory}/cut && echo same', f'{self.s.url}/cut')
        expect('a file in three parts', said, 'same\n')
        expect('where it went on', self.s.parts, [('"one"', 1_100_000), ('"one"', 2_200_000)])

    def are_seen_on_their_way_and_end_with_a_kill(self):
        self.begin_slowly('slow')
        expect('another task', self.finishes('quick', 'echo quick'), 'quick\n')
        begun = time.monotonic()
        self.f.kill('slow')
        expect('killed', self.f.wait('slow')['state'], 'TASK_KILLED')
        wait_for('curl to end', lambda: not self.children())
        if time.monotonic() - begun > 10:
            raise Failed('the kill waited for the download')
        wait_for('the executor to be forgotten', lambda: not self.agent.ask()['tasks'])

    def leave_one_end_and_nothing_else_when_the_agent_dies(self):
        self.begin_slowly('lost')
        self.agent.restart()
        status = self.f.wait('lost')
        expect('after the agent', status['state'] in ('TASK_LOST', 'TASK_DROPPED'), True)
        wait_for('curl to end', lambda: not self.children())
        self.s.flows.set()
        expect('the next one', self.finishes('after', 'wc -c <big', f'{self.s.url}/big'), '5000000\n')
        ends = {s.get('uuid') for s in self.f.updates['lost'] if s['state'] in TERMINAL}  # the master's has none
        expect('ends', len(ends), 1)

    def run(self):
        for step in (self.are_fetched_unpacked_and_named, self.are_brought_to_executors_of_frameworks,
                     self.are_there_with_an_image, self.have_room_in_volumes,
                     self.are_shared_where_frameworks_allow_it, self.fail_by_name_without_passwords,
                     self.go_on_where_a_connection_was_lost, self.are_seen_on_their_way_and_end_with_a_kill,
                     self.leave_one_end_and_nothing_else_when_the_agent_dies):
            print(f' artifacts: {step.__name__}', flush=True)
            step()
