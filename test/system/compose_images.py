#!/usr/bin/env python3
"""The images of a Compose project: moved tags, failed pulls and a registry that is down.

    compose_images.py --synod PROGRAM [--only NAME,...]

Needs root; 77 without, or where images cannot be run.
"""
import os
import pathlib
import subprocess
import sys

from cluster import Cluster, wait_for, why_no_images
from compose_daily import Day
from compose_rig import Hub, busybox_files, expect, expect_in, image_of
from image_space import room_for_images
from images import SKIPPED, enter_network
from reported import parse_options, run_checks


class Releases(Day):
    files: dict[str, str] = {}

    def release(self, reference: str, version: str) -> None:
        self.hub.push(reference, image_of(self.files, Cmd=['serve'], Env=['PATH=/usr/bin:/bin', f'V={version}']))

    def versions(self, app: str) -> list[str]:
        return [self.inside(instance, 'echo $V')[0] for instance, (phase, _) in self.instances(app).items()
                if phase == 'running']


def a_failed_pull_changes_nothing(r: Releases) -> None:
    r.release('db:1', 'one')
    text = 'services: {db: {image: "db:%s", volumes: ["data:/data"]}, web: {image: "db:1", environment: {A: %s}}}\n' \
           'volumes: {data: }'
    r.apply('typo', text % ('1', 'old'))
    before = r.instances('typo/db'), r.instances('typo/web')
    said = r.synod('apply', r.hub.write('typo', {'compose.yaml': text % ('l', 'new')}), '--timeout=15s', code=1)
    expect_in(said, 'db:l', 'nothing was changed')
    expect('the instances', (r.instances('typo/db'), r.instances('typo/web')), before)
    r.down('typo', '-v')


def the_old_container_serves_during_a_pull(r: Releases) -> None:
    r.release('slow:1', 'one')
    r.release('slow:2', 'two')
    text = 'services: {db: {image: "slow:%s", volumes: ["data:/data"]}}\nvolumes: {data: }'
    r.apply('slow', text % 1)
    before = r.instances('slow/db')
    compose = r.compose('slow', text % 2)
    r.hub.registry.flows.clear()
    try:
        with subprocess.Popen([*compose.command, 'up', '-d'], cwd=compose.directory, env=compose.env, text=True,
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as up:
            try:
                expect_in(up.stderr.readline(), 'pulling the image', 'slow:2')
                expect('the instances', r.instances('slow/db'), before)
            finally:
                r.hub.registry.flows.set()
            up.communicate(timeout=60)
    finally:
        r.hub.registry.flows.set()
    expect('after the pull', (up.returncode, r.versions('slow/db')), (0, ['two']))
    r.down('slow', '-v')


def a_stack_follows_its_tag_and_rolls_back(r: Releases) -> None:
    r.release('web', 'one')
    text = 'services: {web: {image: web, deploy: {replicas: 1, update_config: {monitor: 0s}}}}'
    r.apply('stack', text, '--stack')
    before = r.instances('stack/web')
    r.apply('stack', text, '--stack')
    expect('with the same image', r.instances('stack/web'), before)
    r.release('web', 'two')
    r.synod('scale', 'stack/web', '4')
    expect('replicas on both agents', r.versions('stack/web'), ['one'] * 4)
    expect_in(r.apply('stack', text, '--stack'), 'web has a new image')
    expect('after apply', r.versions('stack/web'), ['two'])
    r.synod('plan', '--stack', r.hub.write('stack', {}))
    r.synod('rollback', 'stack/web')
    expect('after the rollback', set(r.versions('stack/web')), {'one'})
    r.down('stack')


def only_a_pull_moves_a_project(r: Releases) -> None:
    r.release('app', 'one')
    text = 'services: {a: {image: app, volumes: ["./src:/src"]}}'
    compose = r.compose('mine', text)
    compose('up', '-d')
    r.compose('other', text)('up', '-d')
    r.release('app', 'two')
    compose('up', '-d')
    expect('without a pull', r.versions('mine/a'), ['one'])
    compose('pull')
    expect('before up', r.versions('mine/a'), ['one'])
    compose('up', '-d')
    r.synod('restart', 'other/a')
    r.apply('other', text)
    expect('both projects', r.versions('mine/a') + r.versions('other/a'), ['two', 'one'])
    r.release('app', 'three')
    compose('up', '-d', '--pull', 'always')
    expect('with --pull', r.versions('mine/a'), ['three'])
    r.release('app', 'four')
    r.apply('other', text, '--pull')
    expect('with apply --pull', r.versions('other/a'), ['four'])
    r.down('mine')
    r.down('other')


def a_pull_applies_to_a_service_that_is_built(r: Releases) -> None:
    r.hub.write('base', {'src/Dockerfile': 'FROM base\nENV W=built'})
    for version, keys, flags in (('one', '', ()), ('two', '', ('--build', '--pull', 'always')),
                                 ('three', ', pull_policy: always', ('--build',))):
        r.hub.push('base', image_of({**r.files, '/version': version}, Cmd=['serve']))
        r.compose('base', 'services: {a: {build: src%s}}' % keys)('up', '-d', *flags)
        expect('its base', r.inside('base/a', 'cat /version'), [version])
    compose = r.compose('base', 'services: {a: {build: src}}')
    expect_in(subprocess.run([*compose.command, 'up', '-d', '--pull', 'always'], cwd=compose.directory, env=compose.env,
                             capture_output=True, text=True, check=True).stderr, 'a keeps its built image')
    r.hub.write('base', {'src/Dockerfile': 'FROM base\nENV V=four'})
    r.compose('base', 'services: {a: {build: src, image: whole, pull_policy: build}}')('up', '-d')
    expect('with pull_policy: build', r.versions('base/a'), ['four'])
    r.release('whole', 'five')
    r.compose('base', 'services: {a: {build: src, image: whole, pull_policy: always}}')('up', '-d')
    expect('with an image in the registry', r.versions('base/a'), ['five'])
    r.down('base')


def a_build_has_its_secrets(r: Releases) -> None:
    r.release('base', 'one')
    r.hub.write('hush', {'word': 'of-a-file', 'src/Dockerfile': 'FROM base\nRUN --mount=type=secret,id=f '
                         '--mount=type=secret,id=named cat /run/secrets/f /run/secrets/named >/seen'})
    text = ('services: {a: {build: {context: src, secrets: [f, {source: e, target: named}]}}}\n'
            'secrets: {f: {file: word}, e: {environment: %s}}')
    expect_in(r.compose('hush', text % 'UNSET')('up', '-d', code=1), 'UNSET', 'not set')
    r.compose('hush', text % 'KEY')('up', '-d')
    expect('what the build has read', r.inside('hush/a', 'cat /seen /run/secrets/* 2>&-; true'), ['of-a-filehunter2'])
    expect('stored secrets', '/hush/' in r.synod('secret', 'ls'), False)
    r.down('hush')


def a_build_begins_with_another_services_image(r: Releases) -> None:
    r.release('base', 'one')
    r.hub.write('chain', {'src/Dockerfile': 'FROM base\nENV V=first', 'b/Dockerfile': 'FROM only-local\nENV W=b',
                          'c/Dockerfile': 'ARG BASE\nFROM ${BASE}\nENV W=c'})
    r.compose('chain', 'services: {a: {build: src, image: only-local}, b: {build: b}, '
                       'c: {build: {context: c, args: {BASE: only-local}}}}')('up', '-d')
    expect('their base', r.versions('chain/b') + r.versions('chain/c'), ['first'] * 2)
    r.down('chain')


def a_restart_needs_no_registry(r: Releases) -> None:
    r.release('gone', 'one')
    text = 'services: {a: {image: gone, pull_policy: always, restart: always, volumes: ["./src:/src"]}}'
    compose = r.compose('gone', text)
    compose('up', '-d')
    for key in [key for key in r.hub.registry.images if key[0] == 'library/gone']:
        del r.hub.registry.images[key]
    before = r.instances('gone/a')
    r.c.run('exec', 'gone/a', '--', 'sh', '-c', 'kill 1', check=False)
    wait_for('the restart', lambda: r.instances('gone/a') != before and r.versions('gone/a') == ['one'])
    expect_in(r.apply('gone', text), 'warning: a: ', 'it keeps its image')
    expect_in(compose('pull', code=1), 'gone:latest')
    r.down('gone')


def a_build_sees_what_its_mounts_hold_now(r: Releases) -> None:
    r.release('base', 'one')
    r.hub.write('mounts', {'src/Dockerfile': """FROM base AS first
COPY staged /staged
FROM base
WORKDIR /app
RUN --mount=type=bind,source=direct,target=/in cat /in >/direct
RUN --mount=type=bind,from=first,source=/staged,target=/in cat /in >/staged
RUN --mount=type=bind,target=/in,rw echo built >>/in/direct
"""})
    compose = r.compose('mounts', 'services: {a: {build: src}}')
    for direct, staged in ('1', '1'), ('2', '1'), ('2', '3'):
        directory = r.hub.write('mounts', {'src/direct': direct, 'src/staged': staged})
        compose('up', '-d', '--build')
        expect('what was built', r.inside('mounts/a', 'cat /direct /staged'), [direct + staged])
        expect('the source', pathlib.Path(directory, 'src/direct').read_text(encoding='utf-8'), direct)
    before = r.instances('mounts/a')
    compose('up', '-d', '--build')
    expect('without a change', r.instances('mounts/a'), before)
    r.hub.write('mounts', {'src/Dockerfile': 'FROM base\nWORKDIR /app\n'
                                             'RUN --mount=source=staged,target=in cat in >/relative'})
    compose('up', '-d', '--build')
    expect('with a relative target', r.inside('mounts/a', 'cat /relative'), ['3'])
    r.down('mounts')


def a_build_gets_the_files_that_docker_would_send(r: Releases) -> None:
    r.release('base', 'one')
    kept = ['a.py', 'd/e/b.py', 'pages/one/n.txt']
    files = dict.fromkeys([*kept, '.env', 'd/c.txt', 'pages/one/two/n.txt', '.synod/key.py'], '')
    files |= {'.dockerignore': '*\n!**/*.py\n!pages/*/n.txt\n',
              'Dockerfile': 'FROM base\nCOPY . /copied\nRUN --mount=type=bind,target=/in cp -r /in /mounted'}
    r.hub.write('sent', {f'code/{name}': text for name, text in files.items()})
    r.compose('sent', 'services: {a: {build: code}}')('up', '-d')
    for top in '/copied', '/mounted':
        expect(top, sorted(r.inside('sent/a', f'find {top} -type f')), [f'{top}/{name}' for name in kept])
    r.down('sent')


CHECKS = (a_failed_pull_changes_nothing, the_old_container_serves_during_a_pull,
          a_stack_follows_its_tag_and_rolls_back, only_a_pull_moves_a_project, a_restart_needs_no_registry,
          a_pull_applies_to_a_service_that_is_built, a_build_has_its_secrets,
          a_build_begins_with_another_services_image, a_build_sees_what_its_mounts_hold_now,
          a_build_gets_the_files_that_docker_would_send)


def main() -> int:
    options = parse_options()
    enter_network()
    if os.geteuid() != 0:
        print('skipped: not root')
        return SKIPPED
    hub = Hub()
    try:
        Releases.files = busybox_files(hub.directory)
        with room_for_images(), Cluster(options.synod, coordinators=1, masters=1, agents=2, services=1) as cluster:
            if why_not := why_no_images(cluster.addresses('agent')):
                print(f'skipped: {why_not}')
                return SKIPPED
            run_checks(options, Releases(cluster, hub), *CHECKS)
    finally:
        hub.close()
    return 0


if __name__ == '__main__':
    sys.exit(main())
