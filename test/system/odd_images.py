#!/usr/bin/env python3
"""Containers start under a strict umask, from a registry that fails now and then, and from layers with odd entries.

    odd_images.py --synod PROGRAM

Every check runs, whichever fails.
"""
import argparse
import json
import os
import shutil
import sys

from cluster import Cluster, Failed, why_no_images
from compose_rig import expect, expect_in
from image_registry import Image, Registry, digest, shell_files

BASE = {**shell_files(), '/bin/sh': f'file:{shutil.which("busybox")}'}


class FlakyRegistry(Registry):
    def __init__(self):
        super().__init__()
        self.failures = {}  # by the end of a path: the status of its next answer

    def answer(self, path, authorization):
        status = self.failures.pop(path.rsplit('/', 1)[-1], None)
        return (status, {}, b'') if status else super().answer(path, authorization)


def run(cluster, registry, name, image, script, check=True):
    registry.push(name, 'latest', image)
    out = cluster.run('run', '--foreground', f'--image={registry.host}/{name}', '--', script, check=check, timeout=120)
    return out.stdout if check else out.stdout + out.stderr


def modes_ignore_the_umask(cluster, registry):
    image = Image({'User': '101:101'}, [BASE, {'/implicit/file': 'text'}])
    expect_in(run(cluster, registry, 'user', image, 'echo $(stat -c %a / /implicit /etc/hosts /etc/resolv.conf)'),
              '755 755 644 644')
    expect_in(cluster.run('run', '--foreground', '--', 'umask').stdout, '0027')


def tasks_are_killed_before_servers(cluster, registry):
    script = 'test $(cat /proc/self/oom_score_adj) -ge 500'
    cluster.run('run', '--foreground', '--', script)
    run(cluster, registry, 'score', Image({}, [BASE]), script)


def a_failed_request_is_repeated(cluster, registry):
    for status in 502, 503, 520:
        image = Image({}, [BASE, {'/status': str(status)}])
        registry.failures[json.loads(image.manifest)['layers'][1]['digest']] = status
        run(cluster, registry, f'flaky{status}', image, f'grep {status} /status')
        expect('failures left', registry.failures, {})


def odd_entries_are_skipped(cluster, registry):
    long = '/' + 'n' * 150
    first = {**BASE, '/first': 'link:/old', '/old': 'a', '/gone': ''}
    second = {long: 'device:0:0', '/new': 'b' * 513, f'{long}link': 'link:/new', '/.wh.gone': ''}
    marked = {path: {'user.mark': 'x'} for path in ('/first', '/new', f'{long}link')}
    script = f'test ! -e /gone -a ! -e {long} && cat /first {long}link'
    expect_in(run(cluster, registry, 'odd', Image({}, [first, second], attributes=marked), script), 'a' + 'b' * 513)


def a_layer_with_a_wrong_digest_still_fails(cluster, registry):
    class Wrong(Image):
        def layer(self, files):
            return super().layer(files)[0], digest(b'other')
    expect_in(run(cluster, registry, 'wrong', Wrong({}, [{**BASE, '/wrong': ''}]), 'true', check=False), 'mismatch')


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    os.umask(0o027)
    failed = 0
    registry = FlakyRegistry()
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
        if why := why_no_images(cluster.addresses('agent')):
            print(f'skipped: {why}')
            return 77
        for check in (modes_ignore_the_umask, tasks_are_killed_before_servers, a_failed_request_is_repeated,
                      odd_entries_are_skipped, a_layer_with_a_wrong_digest_still_fails):
            try:
                check(cluster, registry)
                print(f'ok {check.__name__}', flush=True)
            except Failed as error:
                failed += 1
                print(f'FAILED: {check.__name__}: {error}', flush=True)
    registry.close()
    return 1 if failed else 0


if __name__ == '__main__':
    sys.exit(main())
