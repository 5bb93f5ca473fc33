#!/usr/bin/env python3
"""Built images in the content store and in a registry, and uploads that do not finish.

    compose_uploads.py --synod PROGRAM [--only NAME,...]

Needs root; 77 without, or where images cannot be run.
"""
import contextlib
import glob
import http.server
import json
import os
import re
import shutil
import subprocess
import sys
import threading
from collections.abc import Iterator

from cluster import Cluster, Failed, wait_for, why_no_images
from compose_daily import Day
from compose_rig import Hub, busybox_files, expect, expect_in, image_of
from conditions import kill_leader
from image_space import room_for_images
from images import SKIPPED, enter_network
from reported import parse_options, run_checks


class Pushes(http.server.BaseHTTPRequestHandler):
    """A registry that keeps the last body that was sent to each path."""
    stored: dict[str, bytes] = {}

    def log_message(self, *_: object) -> None:
        pass

    def answer(self) -> None:
        body = self.rfile.read(int(self.headers.get('Content-Length', 0)))
        is_chunked = 'Transfer-Encoding' in self.headers
        while is_chunked and (piece := self.rfile.read(int(self.rfile.readline(), 16) + 2)[:-2]):
            body += piece
        self.stored[self.path] = body
        self.send_response({'GET': 200, 'HEAD': 404, 'PUT': 201}.get(self.command, 202))
        self.send_header('Location', '/upload')
        self.end_headers()

    do_GET = do_HEAD = do_POST = do_PATCH = do_PUT = answer


def stored(day: Day, project: str, kind: str) -> list[str]:
    return glob.glob(f'{day.c.directory}/*/provisioner/content/{project}/{kind}/*') + glob.glob(
        f'{day.c.directory}/*/*/provisioner/content/{project}/{kind}/*')


def a_built_image_needs_no_local_archive(day: Day) -> None:
    compose = day.compose('built', 'services: {a: {build: src}}')
    for version in 'one', 'two':
        day.hub.write('built', {'src/Dockerfile': f'FROM box\nENV V={version}'})
        compose('up', '-d', '--build', '--portable')
    expect('the copies', len(stored(day, 'built', 'objects')), 4)
    before = day.instances('built/a')
    compose('up', '-d')
    expect('the instances', day.instances('built/a'), before)
    shutil.rmtree(f'{day.c.directory}/images')
    day.c.run('scale', 'built/a', '2')
    expect('the versions', [day.inside(f'built/a.{n}', 'echo $V') for n in (1, 2)], [['two'], ['two']])
    compose('down')


def a_built_image_is_pushed(day: Day) -> None:
    with http.server.ThreadingHTTPServer(('127.0.0.1', 0), Pushes) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        host = f'127.0.0.1:{server.server_port}'
        with open(os.path.expanduser('~/.config/containers/registries.conf'), 'a', encoding='utf-8') as file:
            file.write(f'[[registry]]\nlocation = "{host}"\ninsecure = true\n')
        compose = day.compose('pushed', 'services: {a: {build: {context: src, tags: ["%s/a:8"]}, image: "%s/a:7"}, '
                                        'b: {image: box}}' % (host, host))
        day.hub.write('pushed', {'src/Dockerfile': 'FROM box\nENV V=pushed'})
        compose('build')
        compose('push')
        server.shutdown()
    for tag in '7', '8':
        expect_in(Pushes.stored.get(f'/v2/a/manifests/{tag}', b'').decode(), '"layers"')
    expect_in(Pushes.stored['/upload'].decode(), 'V=pushed')


def an_upload_outlasts_its_leader(day: Day) -> None:
    """It comes first: a leader looks at the nodes by itself once an app has an upload."""
    compose = day.compose('long', 'services: {a: {image: box, volumes: ["./file:/file:ro"]}}')
    with open(f'{compose.directory}/file', 'wb') as file:
        file.write(os.urandom(60_000_000))
    with subprocess.Popen([*compose.command, 'up', '-d', '--portable'], cwd=compose.directory, env=compose.env) as up:
        wait_for('some chunks', lambda: len(stored(day, 'long', 'chunks')) > 4, 60)
        kill_leader(day.c, 'schedulers')
        expect('the exit code', up.wait(), 0)
    compose('down')


@contextlib.contextmanager
def small_store(day: Day, agent: int) -> Iterator[str]:
    """The agent's content store is on a disk of 20 MB. Yields the path of a file that can fill it."""
    found = glob.glob(f'{day.c.directory}/*/provisioner') + glob.glob(f'{day.c.directory}/*/*/provisioner')
    store = sorted(found)[agent]
    os.makedirs(f'{store}/content', exist_ok=True)
    subprocess.run(['mount', '-t', 'tmpfs', '-o', 'size=20m,mode=700', 'store', f'{store}/content'], check=True)
    try:
        yield f'{store}/content/filler'
    finally:
        subprocess.run(['umount', '-l', f'{store}/content'], check=True)


def leave_free(filler: str, megabytes: int) -> None:
    with open(filler, 'wb') as file:
        os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(filler).free - megabytes * 1000_000)


def a_rollback_stops_nothing_before_its_files_fit(day: Day) -> None:
    text = 'services: {a: {image: box, volumes: ["./src:/src:ro", "data:/data"]}}\nvolumes: {data: }'
    compose = day.compose('back', text)
    with small_store(day, 0) as first, small_store(day, 1) as second:
        trees = []
        for size in 5_000_000, 1:
            with open(f'{compose.directory}/src/x', 'wb') as file:
                file.write(os.urandom(size))
            compose('up', '-d', '--portable')
            trees += stored(day, 'back', 'trees')
        shutil.rmtree(trees[0])  # as on a node that has not run that version
        before = day.instances('back/a')
        for filler in first, second:
            leave_free(filler, 4)
        expect_in(day.synod('rollback', 'back/a', '--timeout=20s', code=1), 'cannot store its new image or files')
        expect('the instances', day.instances('back/a'), before)
        for filler in first, second:
            os.remove(filler)
        wait_for('the rollback', lambda: day.instances('back/a') != before and day.c.run(
            'exec', 'back/a', '--', 'sh', '-c', 'stat -c %s /src/x', check=False).stdout == '5000000\n', 60, 0.5)
        compose('down', '-v')


def a_replica_leaves_a_node_without_room_for_its_files(day: Day) -> None:
    compose = day.compose('moves', 'services: {a: {image: box, volumes: ["./src:/src:ro"]}}')
    with open(f'{compose.directory}/src/x', 'wb') as file:
        file.write(os.urandom(25_000_000))
    with small_store(day, 1):
        compose('up', '-d', '--portable')
        # On one machine a project is tied to the first agent.
        app = json.loads(day.synod('inspect', 'moves/a', '--output=json'))
        del app['labels']['compose.agent']
        directory = day.hub.write('moves', {'app.json': json.dumps({**app, 'constraints': [], 'instances': 2})})
        day.c.run('apply', f'{directory}/app.json', '--timeout=1s', check=False)
        wait_for('both to run', lambda: [phase for phase, _ in day.instances('moves/a').values()] == ['running'] * 2,
                 45, 0.5)
        expect_in(day.synod('events', 'moves/a'), 'cannot be stored on this node')
        compose('down')


def files_must_fit_together(day: Day) -> None:
    text = 'services: {%s}' % ', '.join(f'{name}: {{image: box, volumes: ["./{name}:/file:ro"]}}' for name in 'abc')
    compose = day.compose('sum', text)

    def write(size: int) -> None:
        for name in 'abc':
            with open(f'{compose.directory}/{name}', 'wb') as file:
                file.write(os.urandom(size))
    with small_store(day, 0), small_store(day, 1):
        write(1)
        compose('up', '-d', '--portable')
        before = compose('ps', '-q')
        write(3_500_000)  # they can be stored, and any one of them unpacked
        expect_in(compose('up', '-d', '--wait-timeout=20', code=1), 'cannot store its new image or files')
        expect('the tasks', compose('ps', '-q'), before)
        compose('down')


def a_container_leaves_a_node_that_has_filled(day: Day) -> None:
    compose = day.compose('filled', 'services: {a: {image: box, restart: always, volumes: ["./src:/src:ro"]}}')
    with small_store(day, 0):
        compose('up', '-d', '--portable')
        first = json.loads(day.synod('inspect', 'filled/a', '--output=json'))
        with open(f'{compose.directory}/src/x', 'wb') as file:
            file.write(os.urandom(25_000_000))
        compose('stop')
        compose('up', '-d', '--wait-timeout=1', code=1)
        # On one machine a project is tied to the first agent.
        app = json.loads(day.synod('inspect', 'filled/a', '--output=json'))
        expect('its files have changed', app['container'] != first['container'], True)
        del app['labels']['compose.agent']
        directory = day.hub.write('filled', {'app.json': json.dumps({**app, 'constraints': []})})
        day.c.run('apply', f'{directory}/app.json', '--timeout=1s', check=False)
        wait_for('it to run', lambda: [phase for phase, _ in day.instances('filled/a').values()] == ['running'],
                 45, 0.5)
        compose('down')


def a_change_stops_nothing_for_an_image_that_is_missing(day: Day) -> None:
    text = 'services: {a: {image: box, restart: always, volumes: ["data:/data"]}}\nvolumes: {data: }'
    compose = day.compose('lacks', text)
    compose('up', '-d')
    before = day.instances('lacks/a')
    app = json.loads(day.synod('inspect', 'lacks/a', '--output=json'))
    for name, why in ('store.synod/lacks', 'no connected node has'), ('box', 'manifest unknown'):
        app['container']['docker']['image'] = f'{name}@sha256:{"1" * 64}'
        directory = day.hub.write('lacks', {'app.json': json.dumps(app)})
        expect_in(day.synod('apply', f'{directory}/app.json', '--timeout=20s', code=1), why, 'no instance was replaced')
        expect('the instances', day.instances('lacks/a'), before)
    compose('down', '-v')


def an_unfinished_upload_changes_nothing(day: Day) -> None:
    compose = day.compose('large', 'services: {a: {image: box, volumes: ["./src:/src:ro"]}}')
    compose('up', '-d', '--portable')
    before = day.instances('large/a'), stored(day, 'large', 'objects')

    def add_file(name: str, megabytes: int) -> None:
        with open(f'{compose.directory}/src/{name}', 'wb') as file:
            file.write(os.urandom(megabytes * 1000_000))
    add_file('first', 100)
    command = {'args': [*compose.command, 'up', '-d'], 'cwd': compose.directory, 'env': compose.env}
    with subprocess.Popen(**command) as process:
        wait_for('some chunks', lambda: len(stored(day, 'large', 'chunks')) > 12)
        process.kill()
    add_file('second', 30)
    expect_in(compose('up', '-d', code=1), 'quota of 120 MiB')
    expect('the project', (day.instances('large/a'), stored(day, 'large', 'objects')), before)
    os.remove(f'{compose.directory}/src/second')
    said = subprocess.run(**command, capture_output=True, text=True, check=True).stderr
    expect(f'it resumes: {said}', float(re.findall(r'uploaded ./src: (\S+) MB', said)[0]) < 100, True)
    expect('the size', day.inside('large/a', 'stat -c %s /src/first'), ['100000000'])
    compose('down')


def old_versions_give_way_to_the_quota(day: Day) -> None:
    compose = day.compose('many', 'services: {a: {image: box, volumes: ["./file:/file:ro"], stop_grace_period: 0s}}')

    def release(megabytes: int, code: int = 0) -> None:
        with open(f'{compose.directory}/file', 'wb') as file:
            file.write(os.urandom(megabytes * 1000_000))
        compose('up', '-d', '--portable', code=code)
    for megabytes in range(30, 36):  # three of them fit
        release(megabytes)
    before = stored(day, 'many', 'objects')
    release(125, code=1)
    expect('the objects after an upload that can never fit', stored(day, 'many', 'objects'), before)
    day.c.run('rollback', 'many/a')
    expect('the size', day.inside('many/a', 'stat -c %s /file'), ['34000000'])
    compose('down')


def the_last_stable_version_outlasts_failed_ones(day: Day) -> None:
    text = 'services: {a: {image: box, volumes: ["./file:/file:ro"], stop_grace_period: 0s, restart: always%s}}'
    for megabytes in range(30, 34):  # three of them fit
        compose = day.compose('tries', text % ('' if megabytes == 30 else ', command: [sh, -c, "exit 1"]'))
        with open(f'{compose.directory}/file', 'wb') as file:
            file.write(os.urandom(megabytes * 1000_000))
        with contextlib.suppress(Failed):
            compose('up', '--wait', '--wait-timeout', '30' if megabytes == 30 else '6', '--portable')
        state = 'Healthy' if megabytes == 30 else 'CrashLoop'
        wait_for(state, lambda state=state: state in day.c.run('explain', 'tries/a', '-o', 'json', check=False).stdout,
                 60, 0.3)
    day.c.run('rollback', 'tries/a')
    expect('the size', day.inside('tries/a', 'stat -c %s /file'), ['30000000'])
    compose('down')


def unused_copies_give_way_on_a_full_disk(day: Day) -> None:
    compose = day.compose('edits', '''services:
      a: {image: box, volumes: ["./src:/src:ro"], stop_grace_period: 0s}
      b: {image: box, volumes: ["./still:/still:ro"], stop_grace_period: 0s}''')
    day.hub.write('edits', {'still/index': 'kept'})
    with open(f'{compose.directory}/src/assets', 'wb') as file:
        file.write(os.urandom(3_000_000))
    with small_store(day, 0), small_store(day, 1):
        for edit in range(20):
            day.hub.write('edits', {'src/index': str(edit)})
            compose('up', '-d', '--portable')
            expect('its files', day.inside('edits/a', 'cat /src/index; echo; wc -c </src/assets'),
                   [str(edit), '3000000'])
        expect('the files that were mounted all the time', day.inside('edits/b', 'cat /still/index'), ['kept'])
        compose('down')


def main() -> int:
    options = parse_options()
    enter_network()
    if os.geteuid() != 0:
        print('skipped: not root')
        return SKIPPED
    hub = Hub()
    os.environ['SYNOD_SERVICES_CONTENT_QUOTA_MIB'] = '120'
    try:
        hub.push('box', image_of(busybox_files(hub.directory), Cmd=['serve']))
        with room_for_images(), Cluster(options.synod, coordinators=1, masters=1, agents=2, services=2) as cluster:
            if why_not := why_no_images(cluster.addresses('agent')):
                print(f'skipped: {why_not}')
                return SKIPPED
            run_checks(options, Day(cluster, hub), an_upload_outlasts_its_leader, a_built_image_needs_no_local_archive,
                       a_built_image_is_pushed, an_unfinished_upload_changes_nothing,
                       a_change_stops_nothing_for_an_image_that_is_missing,
                       a_rollback_stops_nothing_before_its_files_fit,
                       a_replica_leaves_a_node_without_room_for_its_files, files_must_fit_together,
                       a_container_leaves_a_node_that_has_filled, old_versions_give_way_to_the_quota,
                       the_last_stable_version_outlasts_failed_ones, unused_copies_give_way_on_a_full_disk)
    finally:
        hub.close()
    return 0


if __name__ == '__main__':
    sys.exit(main())
