#!/usr/bin/env python3
"""Images share their layers: each is downloaded and unpacked once, and removed with its last image.

    image_layers.py --synod PROGRAM [--only NAME,...]

Needs root; 77 without, or where images cannot be run.
"""
import json
import os
import pathlib
import shutil
import subprocess
import sys
import urllib.request

from cluster import Cluster, wait_for, why_no_images
from compose_rig import expect
from image_registry import Image, Registry, digest, shell_files
from image_space import room_for_images
from images import SKIPPED, enter_network
from reported import parse_options, run_checks

SHELL = shell_files('cat', 'find', 'id', 'sleep')
LIST = 'find /t -printf "%p %y %m %U %l\\n" -type f -printf "%p %s\\n" -exec cat {} \\; -printf "\\n"'


class Store:
    def __init__(self, cluster: Cluster, registry: Registry) -> None:
        self.c = cluster
        self.registry = registry
        self.directory = pathlib.Path(cluster.directory, 'a1/provisioner')

    def push(self, name: str, *layers: dict[str, str], compression: str = 'gzip', **config: object) -> Image:
        image = Image({'Env': ['PATH=/usr/bin:/bin'], **config}, [SHELL, *layers], compression)
        self.registry.push(name, 'latest', image)
        return image

    def output(self, name: str, script: str) -> str:
        return self.c.run('run', '--foreground', '--image', f'{self.registry.host}/{name}', '--', script).stdout

    def layers(self) -> set[str]:
        return set(os.listdir(self.directory / 'layers'))

    def prune(self, *kept: str) -> None:
        wait_for('no containers', lambda: not os.listdir(self.directory / 'containers'))
        call = {'type': 'PRUNE_IMAGES', 'prune_images': {'excluded_images': [
            {'type': 'DOCKER', 'docker': {'name': f'{self.registry.host}/{name}'}} for name in kept]}}
        urllib.request.urlopen(urllib.request.Request(
            f'http://{self.c.addresses("agent")[0]}/api/v1', json.dumps(call).encode(),
            {'Content-Type': 'application/json'}), timeout=10).close()


def a_layer_is_downloaded_once_and_goes_with_its_last_image(s: Store) -> None:
    base = {'/base': os.urandom(1 << 20).hex()}
    for compression in 'gzip', 'zstd':
        s.push('old', base, {'/version': 'old'}, compression=compression)
        expect('the first', s.output('old', 'cat /version'), 'old')
        before, s.registry.sent = s.layers(), 0
        s.push(f'new-{compression}', base, {'/version': 'new'}, compression=compression)
        expect('the second', s.output(f'new-{compression}', 'test -s /base && cat /version'), 'new')
        expect('new layers', len(s.layers() - before), 1)
        expect(f'{s.registry.sent} bytes were downloaded', s.registry.sent < 10_000, True)
        s.prune(f'new-{compression}')
        wait_for('the layers of one image', lambda: len(s.layers()) == 3 and not s.layers() >= before)
        expect('what is left', s.output(f'new-{compression}', 'test -s /base && cat /version'), 'new')
    s.prune()
    wait_for('no layers', lambda: not s.layers())


def files_are_as_if_unpacked_whole(s: Store) -> None:
    """With whiteouts, implicit directories, links, a repeated layer, and more layers than a mount takes."""
    again = {'/t/again': 'again'}
    layers = [{'/t/own/': '5:6:750', '/t/own/a': 'a', '/t/gone': 'x', '/t/dir/old': 'x', '/t/real/': '0:0:755',
               '/t/link': 'link:real', '/t/kind/file': 'x'}, again,
              {'/t/own/b': 'b', '/t/.wh.gone': '', '/t/dir/.wh..wh..opq': '', '/t/dir/new': 'n', '/t/.wh.again': ''},
              {'/t/link/through': 't', '/t/kind': 'now a file', '/etc/passwd': 'late:x:77:77::/:/bin/sh\n'}]
    s.push('low', *layers)
    s.output('low', 'true')
    image = s.push('high', *layers, again, *({f'/t/many/{i % 30}': str(i)} for i in range(45)), User='late')
    whole = pathlib.Path(s.c.directory, 'whole')
    image.write_layout(whole / 'layout')
    subprocess.run(['skopeo', 'copy', '-q', f'oci:{whole}/layout', f'oci:{whole}/named:x'], check=True)
    subprocess.run(['umoci', '--log=error', 'raw', 'unpack', f'--image={whole}/named:x', f'{whole}/root'], check=True)
    wanted = subprocess.check_output(['chroot', f'{whole}/root', '/bin/sh', '-c', LIST], text=True)
    s.push('root', *layers, again, *({f'/t/many/{i % 30}': str(i)} for i in range(45)))
    expect('the files', sorted(s.output('root', LIST).splitlines()), sorted(wanted.splitlines()))
    app = {'id': 'user', 'cmd': 'id -u; exec sleep 100', 'mem': 32, 'taskKillGracePeriodSeconds': 0,
           'container': {'type': 'DOCKER', 'docker': {'image': f'{s.registry.host}/high'}}}
    (whole / 'app.json').write_text(json.dumps(app))
    s.c.run('apply', str(whole / 'app.json'))
    wait_for('the user of a higher layer', lambda: s.c.run('logs', 'user').stdout == '77\n')
    s.c.run('delete', 'user')


def an_image_of_release_0_5_0_still_runs(s: Store) -> None:
    image = Image({'Env': ['PATH=/usr/bin:/bin']}, [SHELL, {'/version': 'kept'}])
    old = s.directory / 'images' / image.digest.removeprefix('sha256:')
    image.write_layout(old / 'layout')
    subprocess.run(['skopeo', 'copy', '-q', f'oci:{old}/layout', f'oci:{old}/named:x'], check=True)
    subprocess.run(['umoci', '--log=error', 'raw', 'unpack', f'--image={old}/named:x', f'{old}/rootfs'], check=True)
    for name in 'layout', 'named':
        shutil.rmtree(old / name)
    (old / 'config.json').write_bytes(image.blobs[json.loads(image.manifest)['config']['digest']])
    (s.directory / 'index').write_text(json.dumps(
        {'format': 1, 'images': {old.name: [f'{s.registry.host}/kept:latest', digest(image.manifest)]}}))
    os.kill(s.c.of_role('agent')[0]['pid'], 9)
    wait_for('the layers that no image has', lambda: not s.layers())
    expect('its file', s.output('kept', 'cat /version'), 'kept')


def main() -> int:
    options = parse_options()
    enter_network()
    if os.geteuid() != 0:
        print('skipped: not root')
        return SKIPPED
    registry = Registry()
    try:
        with room_for_images(), Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
            if why_not := why_no_images(cluster.addresses('agent')):
                print(f'skipped: {why_not}')
                return SKIPPED
            run_checks(options, Store(cluster, registry), a_layer_is_downloaded_once_and_goes_with_its_last_image,
                       files_are_as_if_unpacked_whole, an_image_of_release_0_5_0_still_runs)
    finally:
        registry.close()
    return 0


if __name__ == '__main__':
    sys.exit(main())
