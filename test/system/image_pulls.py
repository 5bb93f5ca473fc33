"""Pulls that meet what pulls meet: broken connections, silence, a full disk, other ways of packing and of logging in.

Steps of images.py. Those of Pulls share its cluster; the others start an agent of their own.
"""
import base64
import gzip
import json
import os
import shutil
import subprocess

from cluster import Failed, wait_for
from image_registry import Image, shell_files

MEGABYTE = 1_000_000


def noise(size):
    """Text that no compression makes much smaller."""
    return base64.b64encode(os.urandom(size * 3 // 4)).decode()


def saying(word, more=None, **options):
    return Image({'Cmd': ['/bin/sh', '-c', f'echo {word}']}, [shell_files(), *([more] if more else [])], **options)


class Pulls:
    def __init__(self, images):
        self.images = images
        self.registry = images.registry

    def says(self, name, word):
        out = self.images.once(name).stdout
        if out != f'{word}\n':
            raise Failed(f'{name} said {out!r}, not {word}')

    def a_lost_connection_goes_on_where_it_was(self):
        image = saying('whole', {'/noise': noise(8 * MEGABYTE)})
        self.registry.push('team/cut', '1', image)
        largest = max(len(blob) for blob in image.blobs.values())
        before, self.registry.cut_after = self.registry.sent, 3 * MEGABYTE
        try:
            self.says(f'{self.registry.host}/team/cut:1', 'whole')
        finally:
            self.registry.cut_after = None
        # skopeo alone may begin once more from nothing.
        sent = self.registry.sent - before
        if sent > largest + 8 * MEGABYTE:
            raise Failed(f'{sent} bytes were sent for a layer of {largest}')

    def layers_may_be_packed_by_zstd(self):
        self.registry.push('team/zstd', '1', saying('zstd', compression='zstd'))
        self.says(f'{self.registry.host}/team/zstd:1', 'zstd')

    def what_docker_save_wrote_may_be_packed_again(self):
        directory = self.images.c.directory
        layout, archive = os.path.join(directory, 'saved'), os.path.join(directory, 'saved.tar')
        saying('saved').write_layout(layout)
        subprocess.run(['skopeo', 'copy', '-q', f'oci:{layout}', f'docker-archive:{archive}:team/saved:1'], check=True)
        with open(archive, 'rb') as plain, gzip.open(archive + '.gz', 'wb', 1) as packed:
            shutil.copyfileobj(plain, packed)
        self.says(archive + '.gz', 'saved')

    def another_program_knows_the_credentials(self):
        """As Amazon's docker-credential-ecr-login."""
        self.registry.push('helped/app', '1', saying('helped'))
        self.registry.private['helped/app'] = 'AWS:s3cret'
        path = os.path.join(os.environ['HOME'], '.docker', 'config.json')
        with open(path) as f:
            usual = f.read()
        for told in ({'credsStore': 'of-the-test'}, {'credHelpers': {self.registry.host: 'of-the-test'}}):
            with open(path, 'w') as f:
                json.dump(told, f)
            self.says(f'{self.registry.host}/helped/app:1', 'helped')
            self.images.c.run('run', '--foreground', '--image', f'{self.registry.host}/helped/app:1', '--', 'true')
        with open(path, 'w') as f:
            json.dump({'credsStore': 'missing'}, f)
        self.registry.push('helped/open', '1', saying('open'))
        self.says(f'{self.registry.host}/helped/open:1', 'open')
        self.registry.push('helped/other', '1', saying('other'))
        self.registry.private['helped/other'] = 'AWS:s3cret'
        out = self.images.once(f'{self.registry.host}/helped/other:1', check=False)
        with open(path, 'w') as f:
            f.write(usual)
        if 'docker-credential-missing is not installed on this agent' not in out.stderr:
            raise Failed(f'without the program: {out}')
        for folder, _, names in os.walk(self.images.provisioner()):
            if 'auth.json' in names:
                raise Failed(f'credentials were left in {folder}')


def install_helper(programs):
    """Into PATH, before the agent starts."""
    os.makedirs(programs)
    path = os.path.join(programs, 'docker-credential-of-the-test')
    with open(path, 'w') as f:
        f.write('#!/bin/sh\nread -r server\n'
                'printf \'{"ServerURL":"%s","Username":"AWS","Secret":"s3cret"}\' "$server"\n')
    os.chmod(path, 0o755)
    os.environ['PATH'] = f'{programs}:{os.environ["PATH"]}'


def a_silent_registry_is_not_waited_for(cluster, registry, images_of):
    registry.push('team/silent', '1', saying('silent', {'/noise': noise(MEGABYTE)}))
    cluster.options['no_restart'] = 'true'
    with cluster:
        images = images_of(cluster, registry)
        os.kill(images.agent()['pid'], 9)
        command = [*cluster.of_role('agent')[0]['command'], '--fetcher_stall_timeout=1secs']
        with open(os.path.join(cluster.directory, 'logs', 'agent.log'), 'w') as log:
            agent = subprocess.Popen(command, env={**os.environ, 'SYNOD_CLUSTER': cluster.directory}, stderr=log)
        registry.flows.clear()
        try:
            out = images.once(f'{registry.host}/team/silent:1', check=False)
            if 'the registry has sent no data for 1 second, 3 times' not in out.stderr:
                raise Failed(f'a silent registry: {out}')
            registry.flows.set()
            registry.still_after = MEGABYTE // 2  # of each connection: the next one goes on there
            if images.once(f'{registry.host}/team/silent:1').stdout != 'silent\n':
                raise Failed('the next try')
        finally:
            registry.still_after = None
            registry.flows.set()
            agent.terminate()
            agent.wait(timeout=30)


def a_full_disk_leaves_nothing(cluster, registry, images_of):
    """The agent keeps its images on a small disk, which becomes larger then."""
    registry.push('team/large', '1', saying('large', {'/noise': noise(40 * MEGABYTE)}))
    name = f'{registry.host}/team/large:1'
    with cluster:
        images = images_of(cluster, registry)
        folder = images.provisioner()
        wait_for('the trial', lambda: images.agent()['images'])
        subprocess.run(['mount', '-t', 'tmpfs', '-o', 'size=30m', 'small', folder], check=True)
        try:
            for part in ('images', 'layers', 'containers'):
                os.mkdir(os.path.join(folder, part))
            for _ in range(2):
                out = images.once(name, check=False)
                if 'the disk of the agent is full' not in out.stderr:
                    raise Failed(f'a full disk: {out}')
                wait_for('the parts to go', lambda: not [n for n in os.listdir(folder) if n.startswith('new-')])
                if images.unpacked():
                    raise Failed(f'left: {images.unpacked()}')
            subprocess.run(['mount', '-o', 'remount,size=300m', folder], check=True)
            if images.once(name).stdout != 'large\n':
                raise Failed('the try after the disk had room')
        finally:
            subprocess.run(['umount', '-l', folder], check=True)
