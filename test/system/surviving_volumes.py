#!/usr/bin/env python3
"""A restored cluster finds the volumes that are newer than its backup, on machines that are network namespaces."""
import argparse
import glob
import json
import pathlib
import re
import shutil
import subprocess
import sys

from cluster import Failed, wait_for
from image_registry import Image, shell_files
from joining import SKIPPED, Machines, expect
from namespaces import Unavailable, enter

FIRST, CUT_OFF, SURVIVOR, RESTORED = 1, 2, 3, 4


class Story:
    def __init__(self, machines):
        self.m, self.leader = machines, FIRST
        self.image = f'{machines.directory}/layout'
        Image({'Cmd': ['/bin/sh']}, [shell_files('sleep')]).write_layout(self.image)

    def synod(self, *words, code=0):
        return self.m.on(self.leader, *words, '--dir', self.m.folder(self.leader), code=code)

    def apply(self, definition):
        pathlib.Path(file := f'{self.m.directory}/definition.json').write_text(json.dumps(definition))
        self.synod('apply', '--detach', file)

    def container(self, name):
        return {'image': self.image, 'parameters': [{'key': 'volume', 'value': f'{name}:/data'}]}

    def start_app(self, name):
        self.apply({'id': f'/{name}', 'cpus': 0.1, 'mem': 32, 'taskKillGracePeriodSeconds': 0,
                    'cmd': 'echo >>/data/starts; exec sleep 600', 'container': {'docker': self.container(name)}})

    def run_job(self, name):
        self.apply({'id': name, 'run': {'cpus': 0.1, 'mem': 32, 'disk': 0, 'cmd': 'echo >>/data/starts',
                                        'docker': self.container(name)}})
        self.synod('job', 'run', name, '--detach')

    def starts(self, name):
        """By machine."""
        return {number: len(pathlib.Path(file).read_text()) for number in range(1, 5)
                for file in glob.glob(f'{self.m.folder(number)}/*/volumes/{name}/starts')}

    def has_started(self, name, wanted):
        try:
            wait_for('its start', lambda: self.starts(name) == wanted, 60, 0.1)
        except Failed:
            raise Failed(f'{name} has started {self.starts(name)} times, not {wanted}') from None

    def agents(self):
        return json.loads(self.ask('status', '--output', 'json'))['agents']

    def command(self, *words):
        return ['nsenter', f'--net=/run/netns/{self.m.switch.name(self.leader)}', self.m.synod, *words,
                '--dir', self.m.folder(self.leader)]

    def ask(self, *words):
        """Whatever its exit code."""
        return subprocess.run(self.command(*words), capture_output=True, text=True, timeout=60,
                              env=self.m.environment[self.leader]).stdout

    def explained(self, name, pattern):
        return wait_for(f'`explain {name}` to say {pattern}',
                        lambda: re.search(pattern, ' '.join(self.ask('explain', name).split())), 60, 0.2)

    def join(self, number):
        self.m.add(number, through=self.leader)

    def before_the_loss(self):
        m, saved = self.m, f'{self.m.directory}/moved.tar'
        self.synod('drain', '--keep', self.agents()[0]['id'])
        self.join(CUT_OFF)
        self.start_app('moved')
        self.has_started('moved', {CUT_OFF: 1})
        self.synod('wait', 'moved')
        self.synod('volume', 'backup', 'moved', saved, '--live')
        self.join(SURVIVOR)
        self.synod('cluster', 'backup', f'{m.directory}/cluster.backup')
        m.switch.unplug(CUT_OFF)
        wait_for('the loss of a node', lambda: 'unreachable' in [one['state'] for one in self.agents()], 90, 0.5)
        self.synod('volume', 'restore', 'moved', saved, '--yes')
        self.has_started('moved', {CUT_OFF: 1, SURVIVOR: 2})
        self.start_app('later')
        self.run_job('report')
        for name in 'later', 'report':
            self.has_started(name, {SURVIVOR: 1})

    def restore(self):
        self.synod('down')
        self.leader = RESTORED
        self.m.note_tokens(self.synod('cluster', 'restore', f'{self.m.directory}/cluster.backup', '--yes', '--auth',
                                      self.m.auth(FIRST), '--ip', self.m.switch.address(RESTORED)))
        self.m.on(RESTORED, 'acl', 'confirm', f'--master={self.m.folder(RESTORED)}/m1/master.sock')

    def newer_volumes_are_awaited(self):
        self.run_job('report')
        self.start_app('later')
        wait_for('the reason', lambda: RESTORED in self.starts('later') or
                 '--all-returned' in self.ask('explain', 'later'))
        self.join(SURVIVOR)
        self.synod('node', 'set', '--all-returned')
        for name in 'later', 'report':
            self.has_started(name, {SURVIVOR: 2})

    def a_lost_node_is_not_awaited(self):
        self.start_app('new')
        wait_for('a new volume', lambda: self.starts('new'))

    def a_stale_copy_is_not_used(self):
        """Its node has never heard of the restore of its volume, and still runs the task that the backup knows."""
        self.m.switch.plug(CUT_OFF)
        self.join(CUT_OFF)
        self.synod('volume', 'move', 'moved', self.explained('moved', r'synod volume move APP ([\w.:-]*\w)')[1])
        self.has_started('moved', {CUT_OFF: 1, SURVIVOR: 3})
        expect('the notes', str(glob.glob(f'{self.m.folder(SURVIVOR)}/*/meta/supersedes/*')), r'^\[\]$')

    def play(self):
        self.before_the_loss()
        self.restore()
        self.newer_volumes_are_awaited()
        self.a_lost_node_is_not_awaited()
        self.a_stale_copy_is_not_used()


class FormerNodeFirst(Story):
    """A named and a persistent volume are restored elsewhere while their node is off. It is the first to return."""
    APPS = 'moved', 'kept'

    def starts(self, name):
        return super().starts(name) or {
            number: len(pathlib.Path(file).read_text()) for number in range(1, 5)
            for file in glob.glob(f'{self.m.folder(number)}/*/persistent/synod/{name}.*/starts')}

    def all_have_started(self, wanted):
        for name in self.APPS:
            self.has_started(name, wanted)

    def before_the_loss(self):
        m = self.m
        self.synod('drain', '--keep', self.agents()[0]['id'])
        self.join(CUT_OFF)
        self.start_app('moved')
        self.apply({'id': '/kept', 'cpus': 0.1, 'mem': 32, 'taskKillGracePeriodSeconds': 0,
                    'cmd': 'echo >>data/starts; exec sleep 600', 'container': {'type': 'MESOS', 'volumes': [
                        {'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 10}}]}})
        self.all_have_started({CUT_OFF: 1})
        for name in self.APPS:
            self.synod('wait', name)
            self.synod('volume', 'backup', name, f'{m.directory}/{name}.tar', '--live')
        self.join(SURVIVOR)
        self.synod('cluster', 'backup', f'{m.directory}/cluster.backup')
        m.switch.unplug(CUT_OFF)
        m.on(CUT_OFF, 'down', '--dir', m.folder(CUT_OFF))
        wait_for('the loss of a node', lambda: 'unreachable' in [one['state'] for one in self.agents()], 90, 0.5)
        for name in self.APPS:
            self.synod('volume', 'restore', name, f'{m.directory}/{name}.tar', '--yes', '--agent',
                       next(one['id'] for one in self.agents() if m.switch.address(SURVIVOR) in str(one)))
        self.all_have_started({CUT_OFF: 1, SURVIVOR: 2})

    def are_held(self, starts):
        for name in self.APPS:
            wait_for(f'`explain {name}` to name the wait', lambda name=name: self.starts(name) != starts or
                     'a newer copy of its volumes' in ' '.join(self.ask('explain', name).split()), 60, 0.2)
        self.m.on(self.leader, 'run', '--dir', self.m.folder(self.leader), '--foreground', 'true')  # offers have come
        self.all_have_started(starts)

    def the_restore_awaits_the_new_node(self):
        self.restore()
        self.synod('drain', '--keep', self.agents()[0]['id'])
        self.m.switch.plug(CUT_OFF)
        self.join(CUT_OFF)
        self.are_held({CUT_OFF: 1, SURVIVOR: 2})
        self.join(SURVIVOR)
        self.synod('node', 'set', '--all-returned')
        self.synod('volume', 'move', 'moved', self.explained('moved', r'synod volume move APP ([\w.:-]*\w)')[1])
        self.all_have_started({CUT_OFF: 1, SURVIVOR: 3})

    def so_does_a_recovery(self):
        self.synod('down')
        self.synod('cluster', 'recover', '--yes')
        for name in self.APPS:
            self.synod('stop', name)
            self.ask('start', name, '--timeout=1s')
        self.are_held({CUT_OFF: 1, SURVIVOR: 3})
        self.synod('node', 'set', '--all-returned')
        self.all_have_started({CUT_OFF: 1, SURVIVOR: 4})

    def play(self):
        self.before_the_loss()
        self.the_restore_awaits_the_new_node()
        self.so_does_a_recovery()


def play(machines, story):
    machines.found()
    machines.allow('moved later report new')
    if why_not := machines.why_no_images():
        print(f'skipped: {why_not}')
        return SKIPPED
    story(machines).play()
    return 0


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--former-node-first', action='store_true')
    options = parser.parse_args()
    try:
        enter()
    except Unavailable as error:
        print(f'skipped: no network namespaces: {error}')
        return SKIPPED
    machines = Machines(options.synod)
    try:
        code = play(machines, FormerNodeFirst if options.former_node_first else Story)
    finally:
        machines.end()
    shutil.rmtree(machines.directory)
    return code


if __name__ == '__main__':
    sys.exit(main())
