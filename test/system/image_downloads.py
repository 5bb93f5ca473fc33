#!/usr/bin/env python3
"""What a pull asks of a registry; mirrors, signatures, and images for other processors.

    image_downloads.py --synod PROGRAM [--only NAME,...]

Needs root; 77 without, or where images cannot be run.
"""
import json
import os
import pathlib
import socket
import subprocess
import sys
import types

from cluster import Cluster, why_no_images
from compose_rig import Hub, expect, expect_in
from image_pulls import noise
from image_registry import Image, digest, shell_files
from image_space import room_for_images
from images import SKIPPED, enter_network
from reported import parse_options, run_checks

SHELL = shell_files('cat')
OWN = 'amd64' if os.uname().machine == 'x86_64' else 'arm64'
BINFMT = pathlib.Path('/proc/sys/fs/binfmt_misc')


def saying(word, *layers):
    return Image({'Env': ['PATH=/usr/bin:/bin']}, [SHELL, *layers, {'/word': word}])


def with_config(image, **fields):
    manifest = json.loads(image.manifest)
    config = {**json.loads(image.blobs[manifest['config']['digest']]), **fields}
    manifest['config'].update(image.add(json.dumps(config).encode()))
    image.manifest = json.dumps(manifest).encode()
    image.digest = digest(image.manifest)
    return image


def index_of(media_type, **images):
    text = json.dumps({'schemaVersion': 2, 'mediaType': media_type, 'manifests': [
        {'mediaType': json.loads(image.manifest)['mediaType'], 'digest': image.digest, 'size': len(image.manifest),
         'platform': {'os': 'linux', 'architecture': name}} for name, image in images.items()]}).encode()
    return types.SimpleNamespace(manifest=text, digest=digest(text), blobs={})


class Downloads:
    def __init__(self, cluster, hub):
        self.c, self.hub, self.registry = cluster, hub, hub.registry

    def configure(self, files):
        self.hub.write('home/.config/containers', files)

    def push(self, name, image):
        self.registry.push(name, 'latest', image)
        self.registry.asked.clear()
        return f'{self.registry.host}/{name}'

    def word(self, reference):
        out = self.c.run('run', '--foreground', '--image', reference, '--', 'cat /word', check=False)
        return out.stderr if out.returncode else out.stdout

    def manifest_requests(self):
        return [line.split()[0] for line in self.registry.asked if '/manifests/' in line]


def each_manifest_is_fetched_once(d):
    for name, image in ('oci', saying('oci')), ('docker', saying('docker').in_dockers_format()):
        expect(name, (d.word(d.push(name, image)), d.manifest_requests()), (name, ['GET']))
    # skopeo cannot store Docker's kind of index, so that one is fetched twice.
    for name, image, kind, gets in (('index', saying('index'), 'oci.image.index.v1', 2),
                                    ('list', saying('list').in_dockers_format(),
                                     'docker.distribution.manifest.list.v2', 3)):
        d.push(name, image)
        index = index_of(f'application/vnd.{kind}+json', s390x=saying('other'), **{OWN: image})
        reference = d.push(name, index)
        expect(name, (d.word(reference), d.word(f'{reference}@{index.digest}'), d.manifest_requests()),
               (name, name, ['GET'] * gets))


def a_known_image_costs_a_head(d):
    app = {'id': 'forced', 'cmd': 'cat /word; exec sleep 100', 'mem': 32, 'taskKillGracePeriodSeconds': 0,
           'container': {'type': 'DOCKER', 'docker': {'forcePullImage': True}}}
    app['container']['docker']['image'] = d.push('forced', saying('one', shell_files('sleep')))
    d.c.run('apply', d.hub.write('forced', {'app.json': json.dumps(app)}))
    for word, rules, requests in (('one', '', ['HEAD']), ('two', '', ['HEAD', 'GET']),
                                  ('two', '[[registry]]\nlocation = "localhost"\n', ['GET'])):
        d.configure({'registries.conf': rules})
        d.push('forced', saying(word, shell_files('sleep')))
        d.c.run('restart', 'forced')
        expect('a restart', (d.c.run('exec', 'forced', '--', 'cat', '/word').stdout, d.manifest_requests()),
               (word, requests))
    d.c.run('delete', 'forced')


def a_stored_blob_is_fetched_for_another_base(d):
    word = noise(4000)
    for base in 'a', 'b':
        expect(base, d.word(d.push(f'base-{base}', saying(word, {'/base': base}))), word)


def schema_1_is_read(d):
    image, work = with_config(saying('old'), history=[{}, {}]), pathlib.Path(d.hub.directory)
    image.write_layout(work / 'new')
    subprocess.run(['skopeo', 'copy', '-q', '--format=v2s1', f'--digestfile={work}/digest', f'oci:{work}/new',
                    f'dir:{work}/old'], check=True)
    image.manifest, image.digest = (work / 'old/manifest.json').read_bytes(), (work / 'digest').read_text()
    expect('its file', d.word(d.push('old', image)), 'old')


def a_mirror_serves_after_a_lost_connection(d):
    answer = d.registry.answer
    for name in 'unresolved', 'refusing':
        image = saying(name, {'/noise': noise(6_000_000)})
        d.push(name, image)
        large = max(image.blobs, key=lambda blob: len(image.blobs[blob]))

        def cut_once(path, authorization, large=large, image=image):
            if path.endswith(large):
                d.registry.cut_after = 3_000_000 if d.registry.pulls_of(image)[1] == 1 else None
            return answer(path, authorization)

        with socket.socket() as closed:
            closed.bind(('127.0.0.1', 0))
            upstream = 'upstream.invalid' if name == 'unresolved' else f'127.0.0.1:{closed.getsockname()[1]}'
            d.configure({'registries.conf': f'[[registry]]\nlocation = "{upstream}"\n[[registry.mirror]]\n'
                                            f'location = "{d.registry.host}"\ninsecure = true\n'})
            d.registry.answer = cut_once
            try:
                expect(name, (d.word(f'{upstream}/{name}'), d.registry.pulls_of(image)[1]), (name, 2))
            finally:
                d.registry.answer, d.registry.cut_after = answer, None


def signatures_are_checked_by_the_policy(d):
    work = pathlib.Path(d.hub.directory)
    image = saying('signed')
    signed, unsigned = d.push('signed', image), d.push('unsigned', saying('unsigned'))
    store = work / 'lookaside' / f'signed@{image.digest.replace(":", "=")}'
    store.mkdir(parents=True)
    (work / 'manifest').write_bytes(image.manifest)
    subprocess.run(['sh', '-ec', f'''mkdir -m 700 "$GNUPGHOME"; trap "gpgconf --kill gpg-agent" EXIT
        gpg -q --batch --passphrase '' --quick-gen-key test@example.com rsa2048; gpg --export >key
        skopeo standalone-sign -o {store}/signature-1 manifest {signed}:latest test@example.com'''],
                   cwd=work, env={**os.environ, 'GNUPGHOME': f'{work}/gpg'}, check=True)
    rule = {'type': 'signedBy', 'keyType': 'GPGKeys', 'keyPath': f'{work}/key'}
    d.configure({'registries.d/all.yaml': f'default-docker: {{sigstore: "file://{work}/lookaside"}}',
                 'policy.json': json.dumps({'default': [{'type': 'reject'}], 'transports': {'docker': {'': [rule]}}})})
    try:
        expect('with a signature', d.word(signed), 'signed')
        expect_in(d.word(unsigned), 'signature was required')
    finally:
        os.remove(work / 'home/.config/containers/policy.json')


def another_architecture_is_named(d):
    header = b'\x7fELF\x02\x01\x01' + bytes(9) + b'\x02\x00\xf3\x00'
    program = pathlib.Path(d.hub.directory, 'riscv')
    program.write_bytes(header + bytes(100))
    program.chmod(0o755)
    image = with_config(Image({}, [{'/bin/sh': f'file:{program}'}]), architecture='riscv64')
    foreign = d.push('foreign', image)
    expect_in(d.word(foreign), f'it is built for riscv64, but this machine is {OWN}')
    expect('with a wrong label', d.word(d.push('label', with_config(saying('runs'), architecture='riscv64'))), 'runs')
    expect_in(d.word(d.push('none', index_of('application/vnd.oci.image.index.v1+json', riscv64=image))), 'no variant')
    (BINFMT / 'qemu').write_text(f'enabled\nmagic {header.hex()}\n')
    expect_in(d.word(foreign), '/bin/sh')  # it was started, though the kernel knows no such handler


def main():
    options = parse_options()
    if os.geteuid() != 0:
        print('skipped: not root')
        return SKIPPED
    if 'OWN_MOUNTS' not in os.environ:  # the machine's emulators are hidden
        os.environ['OWN_MOUNTS'] = 'yes'
        script = f'mount -t tmpfs none {BINFMT} && touch {BINFMT}/status && exec "$@"'
        os.execvp('unshare', ['unshare', '--mount', 'sh', '-c', script, 'sh', sys.executable, '-B', *sys.argv])
    enter_network()
    hub = Hub()
    try:
        with room_for_images(), Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
            if why_not := why_no_images(cluster.addresses('agent')):
                print(f'skipped: {why_not}')
                return SKIPPED
            run_checks(options, Downloads(cluster, hub), each_manifest_is_fetched_once, a_known_image_costs_a_head,
                       a_stored_blob_is_fetched_for_another_base, schema_1_is_read,
                       a_mirror_serves_after_a_lost_connection, signatures_are_checked_by_the_policy,
                       another_architecture_is_named)
    finally:
        hub.close()
    return 0


if __name__ == '__main__':
    sys.exit(main())
