#!/usr/bin/env python3
"""`synod volume`: data is saved, restored, moved and removed, also after its agent has died for good.

    volume_commands.py --synod PROGRAM
"""
import argparse
import glob
import json
import os
import pathlib
import re
import signal
import sys
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for, why_no_images  # noqa: E402
from image_registry import Image, shell_files  # noqa: E402
from joining import expect  # noqa: E402
from residents import call  # noqa: E402


class App:
    """Each start adds a line to a file in its volume."""

    def __init__(self, cluster: Cluster, name: str, image: str = '', volume: str = '', agent: str = '') -> None:
        self.cluster, self.name = cluster, name
        self.file = os.path.join(cluster.directory, name.replace('/', '_') + '.tar')
        volume = volume or name
        self.pattern = f'volumes/{volume}' if image else f'persistent/synod/{name.replace("/", "?")}*.data'
        persistent = {'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 16}}
        container = ({'docker': {'image': image, 'parameters': [{'key': 'volume', 'value': f'{volume}:/data'}]}}
                     if image else {'type': 'MESOS', 'volumes': [persistent]})
        call(cluster.addresses('services')[0], 'POST', '/v2/apps',
             {'id': '/' + name, 'cpus': 0.1, 'mem': 64, 'container': container, 'taskKillGracePeriodSeconds': 0,
              'constraints': [['name', 'IS', agent]] if agent else [],
              'cmd': f'echo start >> {"/" if image else ""}data/starts; exec sleep 600'})

    def rows(self) -> Any:
        return json.loads(self.cluster.run('volume', 'ls', self.name, '--output', 'json').stdout)['volumes']

    def agent(self) -> str:
        return str(self.rows()[0]['agent'])

    def folders(self, agent: str) -> list[str]:
        return glob.glob(f'{self.cluster.directory}/{agent}/{self.pattern}')

    def has_started(self, times: int, agent: str = '') -> None:
        def is_so() -> bool:
            rows = self.rows()
            folders = self.folders(agent or rows[0]['agent']) if rows else []
            if len(folders) != 1 or not os.path.exists(folders[0] + '/starts'):
                return False
            with open(folders[0] + '/starts') as file:
                return len(file.readlines()) == times and rows[0]['state'] == 'in use'
        wait_for(f'{self.name} to have started {times} times in its volume', is_so, interval=0.1)

    def volume(self, verb: str, *words: str, code: int = 0) -> str:
        out = self.cluster.run('volume', verb, self.name, *words, check=False)
        if out.returncode != code:
            raise Failed(f'volume {verb} {self.name} {words} -> {out.returncode}: {out.stdout}{out.stderr}')
        return str(out.stdout + out.stderr)

    def advice(self, verb: str) -> list[str]:
        pattern = rf'synod (volume {verb} \S+ (?:FILE|--yes))'
        found = wait_for('the advice of explain', lambda: re.search(
            pattern, ' '.join(self.cluster.run('explain', self.name, check=False).stdout.split())), interval=0.1)
        return [self.file if word == 'FILE' else word for word in found[1].split()]


def is_saved_and_moved(app: App) -> None:
    app.has_started(1)
    first = app.agent()
    payload = os.urandom(3 << 20)  # more than one piece
    with open(app.folders(first)[0] + '/payload', 'wb') as file:
        os.fchmod(file.fileno(), 0o640)
        file.write(payload)
    os.symlink('/etc/passwd', app.folders(first)[0] + '/link')
    expect('a live backup', app.volume('backup', app.file + '.live', '--live'), 'not consistent')
    app.has_started(1)
    expect('a backup', app.volume('backup', app.file), 'consistent, because the app was stopped')
    app.has_started(2)

    for verb in 'backup', 'restore':
        expect(f'{verb} APP', app.cluster.run(verb, app.name, check=False).stderr, f'volume {verb} {app.name} FILE')
    expect('a restore over data', app.volume('restore', app.file, code=2), 'pass --yes')
    with open(app.file, 'rb') as good, open(app.file + '.bad', 'wb') as bad:
        whole = bytearray(good.read())
        whole[len(whole) // 2] ^= 1
        bad.write(whole)
    expect('a damaged file', app.volume('restore', app.file + '.bad', '--yes', code=1), 'damaged|checksum')
    app.has_started(2)
    app.cluster.run('restart', app.name)
    app.has_started(3)
    app.volume('restore', app.file, '--yes')
    app.has_started(2)

    other = 'a2' if first == 'a1' else 'a1'
    app.volume('move', other)
    app.has_started(3, other)
    wait_for('the old copy to go', lambda: not app.folders(first))
    moved = app.folders(other)[0]
    with open(moved + '/payload', 'rb') as copy:
        if copy.read() != payload or os.fstat(copy.fileno()).st_mode & 0o777 != 0o640:
            raise Failed('the moved file differs')
    if os.readlink(moved + '/link') != '/etc/passwd':
        raise Failed('the moved link differs')
    print(f' {app.name} is saved, restored and moved', flush=True)


def outlive_their_agent(cluster: Cluster, saved: list[App], image: str) -> None:
    """One of each kind starts from its backup, and one starts empty, by what `explain` advises."""
    unsaved = [App(cluster, 'cache')] + ([App(cluster, 'scratch', image)] if image else [])
    deleted = App(cluster, 'old')
    for app in (*unsaved, deleted):
        app.has_started(1)
    for app in (*saved, *unsaved, deleted):
        app.volume('move', 'a3')
    for pid in cluster.processes_left():
        with open(f'/proc/{pid}/cmdline') as words:
            if f'{cluster.directory}/a3' in words.read():
                os.kill(pid, signal.SIGKILL)
    cluster.run('drain', '--gone', 'a3')
    expect('the list', cluster.run('volume', 'ls').stdout, r'cache\.1 +a3 +- +unavailable')
    expect('a backup of what is lost', unsaved[0].volume('backup', unsaved[0].file, code=3), 'a3, which is not avail')
    for app in saved:
        cluster.run(*app.advice('restore'), '--yes')
        app.has_started(2)
    for app in unsaved:
        cluster.run(*app.advice('rm'))
        app.has_started(1)
    cluster.run('kill', '--wipe', 'old')
    App(cluster, 'old').has_started(1)
    print(' the apps of a dead agent start again under their own names', flush=True)


def replaces_no_other_apps_data(app: App, image: str) -> None:
    elsewhere = 'a2' if app.agent() == 'a1' else 'a1'
    app.cluster.run('drain', '--keep', app.agent())
    other = App(app.cluster, 'other', image, volume=app.name, agent=elsewhere)
    other.has_started(1, elsewhere)
    app.cluster.run('stop', 'other')
    for words in (('move', elsewhere), ('restore', app.file, '--agent', elsewhere)):
        expect(words[0], app.volume(*words, '--yes', code=1), 'other.1 has a volume named')


def is_removed_after_its_app(app: App) -> None:
    agent = app.agent()
    refused = app.cluster.run('volume', 'rm', app.name, '--agent', agent, '--yes', check=False)
    expect('a volume in use', refused.stderr, f'belongs to {app.name}.1')
    app.cluster.run('kill', app.name)
    wait_for('a volume without an app', lambda: 'no app' in app.cluster.run('volume', 'ls').stdout, interval=0.1)
    owner = pathlib.Path(app.cluster.directory, agent, 'meta/volume_owners', app.name)
    owner.parent.mkdir(exist_ok=True)
    owner.write_text('/shop\n')
    app.volume('rm', '--agent', agent, code=2)
    app.volume('rm', '--agent', agent, '--yes')
    if app.folders(agent):
        raise Failed('the removed volume is still there')
    if owner.exists():
        raise Failed('the owner of the removed volume would own the next one of that name')


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, agents=3, services=1, no_restart='true') as cluster:
        image = '' if why_no_images(cluster.addresses('agent')) else os.path.join(cluster.directory, 'layout')
        if image:
            Image({'Cmd': ['/bin/sh']}, [shell_files('sleep')]).write_layout(image)
        else:
            print(' named volumes are skipped: images cannot be run here')
        apps = [App(cluster, 'shop/db')] + ([App(cluster, 'files', image)] if image else [])
        for app in apps:
            is_saved_and_moved(app)
        outlive_their_agent(cluster, apps, image)
        if image:
            replaces_no_other_apps_data(apps[1], image)
            is_removed_after_its_app(apps[1])
    return 0


if __name__ == '__main__':
    sys.exit(main())
