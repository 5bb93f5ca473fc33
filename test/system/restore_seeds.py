#!/usr/bin/env python3
"""Backups, restores and undos are interrupted at every step, and a task still sees one whole tree: the right one.

A seed draws the mounts of an app, their trees, the flags, and the step at which each command is held. Ten seeds share
a fault, which strikes while their commands are held. `--seed N` plays one seed again.
"""
import argparse
import contextlib
import os
import pathlib
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time

from cluster import Cluster, Failed, wait_for, why_no_images
from image_registry import Image, shell_files
from namespaces import Unavailable, enter, run
from residents import call
from volume_archives import change, draw_tree, tree_of

BATCH = 10
KINDS = 'persistent', 'named', 'image', 'host path', 'mount point'
FAULTS = 'none', 'services', 'master', 'agent', 'agent and scripts', 'scripts'
# The agents' scripts move data only by `mv`. The file `count` says how many calls for an app are let through.
MV = """#!/bin/sh
for count in {holds}/*/count; do
  hold=${{count%/count}}
  case "$PWD/ $*" in *"${{hold##*/}}"[!0-9]*) ;; *) continue ;; esac
  read -r left <"$count" && echo $((left - 1)) >"$count"
  [ "$left" != 0 ] || {{ echo $$ >"$hold/reached"; while [ -e "$count" ]; do sleep 0.2; done; }}
done
exec {mv} "$@"
"""


def demand(holds, what):
    if not holds:
        raise Failed(what)


class Seed:
    """One app with one or two volumes, which must always be of one moment."""

    def __init__(self, world, number):
        self.world, self.number, self.dice = world, number, random.Random(number)
        self.name = f'seed{number}'
        self.kinds = self.dice.sample(world.kinds, self.dice.choice((1, 2, 2)))
        self.hold = world.scratch / 'holds' / self.name
        self.file = world.scratch / f'{self.name}.tar'
        self.is_live = self.dice.random() < 0.3
        self.expires = self.dice.random() < 0.15
        self.story, self.changing = [*self.kinds], []
        self.saved = self.replaced = self.client = self.step = self.known = None

    def check(self, holds, what):
        demand(holds, f'seed {self.number} ({"; ".join(self.story)}): {what}')

    def create(self):
        self.hold.mkdir(parents=True)
        volumes = [{'hostPath': str(self.hold), 'containerPath': '/hold', 'mode': 'RO'}]
        docker = {'image': self.world.images['image' in self.kinds], 'parameters': []}
        for kind in self.kinds:
            inside, outside = self.mount_of(kind), self.world.scratch / 'host' / self.name / kind.replace(' ', '_')
            if kind == 'persistent':
                volumes += [{'containerPath': 'own', 'mode': 'RW', 'persistent': {'size': 16}},
                            {'containerPath': inside, 'hostPath': 'own', 'mode': 'RW'}]
            elif kind == 'named':
                docker['parameters'].append({'key': 'volume', 'value': f'{self.name}_named:{inside}'})
            elif kind != 'image':
                outside.mkdir(parents=True)
                if kind == 'mount point':
                    run('mount', '--bind', tempfile.mkdtemp(dir=self.world.scratch / 'host'), str(outside))
                volumes.append({'hostPath': str(outside), 'containerPath': inside, 'mode': 'RW'})
        call(self.world.cluster.addresses('services')[0], 'POST', '/v2/apps', {
            'id': '/' + self.name, 'cpus': 0.01, 'mem': 32, 'taskKillGracePeriodSeconds': 600,
            'env': {'SEED_OF': str(self.hold)}, 'container': {'type': 'DOCKER', 'docker': docker, 'volumes': volumes},
            'cmd': 'trap "while [ -e /hold/stop ]; do sleep 0.3; done; exit" TERM; sleep 86400 & wait'})

    @staticmethod
    def mount_of(kind):
        return '/' + kind.replace(' ', '_')

    def task(self):
        """The id of its process, once that has its mounts."""
        for pid in filter(str.isdigit, os.listdir('/proc')):
            with contextlib.suppress(OSError):
                if (pathlib.Path(f'/proc/{pid}/cmdline').read_bytes() == b'sleep\x0086400\0' and
                        f'SEED_OF={self.hold}\0'.encode() in pathlib.Path(f'/proc/{pid}/environ').read_bytes()):
                    return pid
        return None

    def seen(self):
        task = wait_for(f'seed {self.number} ({self.story}) to run', self.task, 180, 0.3)
        return {(kind, path): facts for kind in self.kinds
                for path, facts in tree_of(pathlib.Path(f'/proc/{task}/root{self.mount_of(kind)}')).items()
                if not str(path).startswith('.synod@')}

    def on_host(self, kind):
        patterns = {'persistent': f'a?/persistent/synod/{self.name}.1.*.own', 'named': f'a?/volumes/{self.name}_named',
                    'image': f'a?/volumes/{self.name}.1.anonymous.*'}
        if kind not in patterns:
            return self.world.scratch / 'host' / self.name / kind.replace(' ', '_')
        found, = (one for one in pathlib.Path(self.world.cluster.directory).glob(patterns[kind]) if '@' not in one.name)
        return found

    def write(self, folder):
        """Returns whether it has mounted something, which the task sees after its next start."""
        mounts = []
        for kind in self.kinds:
            top = self.on_host(kind) / folder
            top.mkdir()
            self.changing += [(kind, path.relative_to(top.parent)) for path in draw_tree(self.dice, top, mounts)[:2]]
        self.expires &= not mounts  # a copy with a mount below is never deleted
        return bool(mounts)

    def change_files(self):
        for kind, path in self.changing:
            change(self.dice, self.on_host(kind) / path)

    def differences(self, tree, wanted):
        free = self.changing if self.is_live and wanted is self.saved else ()
        return {key: (wanted.get(key), tree.get(key)) for key in {*tree, *wanted}
                if tree.get(key) != wanted.get(key) and key not in free}

    def has(self, wanted, when):
        wrong = self.differences(self.seen(), wanted)
        self.check(not wrong, f'{when}, {len(wrong)} paths differ: {list(wrong.items())[:3]}')

    def operations(self):
        return [one for one in self.world.operations() if one['target'] == self.name]

    def start(self, *words, steps=()):
        self.step = self.dice.choice(steps) if steps else None
        self.story.append(f'{" ".join(words[:1] + words[3:])} held at {self.step}')
        self.known = {one['id'] for one in self.operations()}
        if self.step == 'stopping':
            (self.hold / 'stop').touch()
        elif isinstance(self.step, int):
            (self.hold / 'count').write_text(f'{self.step}\n')
        self.client = subprocess.Popen([self.world.cluster.synod, 'volume', *words], stdout=subprocess.PIPE,
                                       stderr=subprocess.STDOUT, text=True,
                                       env={**os.environ, 'SYNOD_DIR': self.world.cluster.directory})

    def is_held(self, operations):
        """A swap that is held also holds up the others of its node."""
        steps = [one['step'] for one in operations if one['target'] == self.name and one['id'] not in self.known]
        if self.step in steps and self.step in ('uploading', 'copying'):
            self.client.send_signal(signal.SIGSTOP)
        return (self.client.poll() is not None or self.step in steps or (self.hold / 'reached').exists() or
                'committing' in steps and any((self.world.scratch / 'holds').glob('*/reached')))

    def release(self, kills_scripts):
        if kills_scripts and (self.hold / 'reached').exists():
            with contextlib.suppress(ProcessLookupError):
                os.killpg(os.getpgid(int((self.hold / 'reached').read_text())), signal.SIGKILL)
        for name in 'stop', 'count', 'reached':
            (self.hold / name).unlink(missing_ok=True)
        kills_client = self.dice.random() < 0.3
        self.story[-1] += ', client killed' * kills_client
        self.client.send_signal(signal.SIGKILL if kills_client else signal.SIGCONT)

    def end(self):
        printed = self.client.communicate(timeout=400)[0]
        self.story[-1] += f' -> {self.client.returncode}' + f' {printed!r}' * (self.client.returncode > 0)
        return self.client.returncode, printed


class World:
    def __init__(self, cluster, scratch, kinds):
        self.cluster, self.scratch, self.kinds, self.images = cluster, scratch, kinds, {}
        for has_volume in False, True:
            self.images[has_volume] = str(scratch / f'layout-{has_volume:d}')
            config = {'Cmd': ['/bin/sh'], 'Volumes': {'/image': {}} if has_volume else {}}
            Image(config, [shell_files('sleep')]).write_layout(self.images[has_volume])

    def operations(self):
        def ask():
            with contextlib.suppress(OSError):
                return call(self.cluster.addresses('services')[0], 'GET', '/synod/v1/volume-operations')
        return wait_for('the app scheduler', ask, 120, 0.3)['operations']

    def settle(self):
        def is_calm():
            status = self.cluster.try_status()
            return (all(one['step'] == 'done' for one in self.operations()) and status and
                    all(one['state'] == 'active' for one in status['agents']))
        wait_for('all operations to end', is_calm, 240, 0.5)

    def interrupt(self, seeds, fault):
        waiting, began = list(seeds), time.monotonic()
        while waiting:
            demand(time.monotonic() - began < 240, f'not held: {[one.story for one in waiting]}')
            operations = self.operations()
            waiting = [one for one in waiting if not one.is_held(operations)]
            for one in seeds:
                if one.is_live and one.replaced is None:
                    one.change_files()
            time.sleep(0.05)
        for process in self.cluster.of_role(fault.split()[0]):
            os.kill(process['pid'], signal.SIGKILL)
        for one in seeds:
            one.story[-1] += f', fault: {fault}'
            one.release('scripts' in fault)
        outcomes = [one.end() for one in seeds]
        self.settle()
        return outcomes

    def repeat(self, seeds, words_of):
        for one in seeds:
            one.start(*words_of(one))
        for one in seeds:
            one.check(one.end()[0] == 0, 'its repetition has failed')

    def back_up(self, seeds, fault):
        def words_of(one):
            return 'backup', one.name, str(one.file), *['--live'] * one.is_live
        for one in seeds:
            one.start(*words_of(one), steps=('copying',) + ('stopping',) * (not one.is_live))
        outcomes = self.interrupt(seeds, fault)
        for one in seeds:
            one.has(one.saved, 'after its backup')
        self.repeat([one for one, (code, _) in zip(seeds, outcomes) if code != 0], words_of)

    def replace(self, seeds, fault, words_of, steps, before, after):
        """A command whose client lives must finish. Otherwise it may have had no effect, but never a part of it."""
        for one in seeds:
            one.start(*words_of(one), steps=steps)
        unchanged = []
        for one, (code, _) in zip(seeds, self.interrupt(seeds, fault)):
            if code < 0 and not one.differences(one.seen(), before(one)):
                unchanged.append(one)
        self.repeat(unchanged, words_of)
        for one in seeds:
            one.has(after(one), 'afterwards')

    def copies_of(self, seed):
        places = {seed.on_host(kind) if kind == 'mount point' else seed.on_host(kind).parent for kind in seed.kinds}
        return {re.sub('.*@set-aside-', '', one.name) for place in places for one in place.glob('*@set-aside-*')
                if re.search(rf'{seed.name}\D', str(one))}

    def restore(self, seeds, faults):
        for one in seeds:
            task, one.replaced = one.task(), one.seen()
            plan = self.cluster.run('volume', 'restore', one.name, str(one.file), check=False)
            one.check(plan.returncode == 2 and plan.stdout.count('replace  ') == len(one.kinds) and one.task() == task,
                      f'its plan: {plan}')
        self.replace(seeds, next(faults), lambda one: ('restore', one.name, str(one.file), '--yes',
                                                       *['--keep-replaced=1s'] * one.expires),
                     ('uploading', 'stopping', 'stopping', 'resuming', *range(9)),
                     lambda one: one.replaced, lambda one: one.saved)
        ids = {one: next(its['restore']['id'] for its in one.operations() if its['restore'] and not its['failure'])
               for one in seeds if not one.expires}
        for one in seeds:
            wanted = {ids[one]} if one in ids else set()
            wait_for(f'seed {one.number} ({one.story}) to have only the copies {wanted}',
                     lambda: self.copies_of(one) == wanted, 60, 0.3)
        self.replace(list(ids), next(faults), lambda one: ('restore', '--yes', '--undo', ids[one]),
                     ('stopping', 'resuming', *range(5)), lambda one: one.saved, lambda one: one.replaced)

    def write(self, seeds, folder):
        restarted = [one for one in seeds if one.write(folder)]
        tasks = {one: one.task() for one in restarted}
        for one in restarted:
            call(self.cluster.addresses('services')[0], 'POST', f'/v2/apps/{one.name}/restart?force=true', {})
        for one in restarted:
            wait_for(f'seed {one.number} to restart', lambda: one.task() not in (None, tasks[one]), 120, 0.3)

    def play(self, numbers):
        dice = random.Random(f'faults {numbers[0] // BATCH}')
        faults = iter(dice.sample(FAULTS, 3))
        seeds = [Seed(self, number) for number in numbers]
        for one in seeds:
            one.create()
        for one in seeds:
            one.seen()
        self.write(seeds, 'first')
        for one in seeds:
            one.saved = one.seen()
        self.back_up(seeds, next(faults))
        for one in seeds:
            one.change_files()
        changing = {one: list(one.changing) for one in seeds}
        self.write(seeds, 'later')
        for one in seeds:
            one.changing = changing[one]
        self.restore(seeds, faults)
        for one in seeds:
            print(f' seed {one.number}: {"; ".join(one.story)}', flush=True)
        self.clear(seeds)

    def clear(self, seeds):
        # First, because an agent renames the volumes of a deleted app.
        unmount_below(self.cluster.directory, self.scratch)
        self.cluster.run('delete', '--wipe', *(one.name for one in seeds), timeout=180)
        for place in pathlib.Path(self.cluster.directory), self.scratch:
            for pattern in '*.tar', 'host/*', 'a?/volumes/seed*/*', 'a?/persistent/*/seed*/*', 'a?/*.leaving/*/*':
                for path in place.glob(pattern):
                    shutil.rmtree(path) if path.is_dir() else path.unlink()


def unmount_below(*places):
    for line in reversed(pathlib.Path('/proc/self/mountinfo').read_bytes().splitlines()):
        target = os.fsdecode(re.sub(rb'\\(\d{3})', lambda escape: bytes([int(escape[1], 8)]), line.split(b' ')[4]))
        if target.startswith(tuple(f'{one}/' for one in places)) and (b' below ' in line or '/host/' in target):
            run('umount', '--lazy', '--no-canonicalize', target)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--seeds', type=int, default=BATCH)
    parser.add_argument('--first', type=int, default=0)
    parser.add_argument('--seed', type=int)
    parser.add_argument('--kinds', nargs='+', choices=KINDS, default=KINDS)
    options = parser.parse_args()
    try:
        if os.geteuid() != 0:
            raise Unavailable('only root gives files to other users')
        enter()
    except Unavailable as error:
        print(f'skipped: {error}')
        return 77
    numbers = range(options.first, options.first + options.seeds) if options.seed is None else [options.seed]
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        scratch = pathlib.Path(folder)
        (scratch / 'bin').mkdir()
        (scratch / 'bin/mv').write_text(MV.format(holds=scratch / 'holds', mv=shutil.which('mv')))
        (scratch / 'bin/mv').chmod(0o755)
        os.environ['PATH'] = f'{scratch}/bin:{os.environ["PATH"]}'
        with Cluster(options.synod, coordinators=1, masters=1, agents=2, services=1) as cluster:
            if why := why_no_images(cluster.addresses('agent')):
                print(f'skipped: {why}')
                return 77
            world = World(cluster, scratch, options.kinds)
            for batch in sorted({number // BATCH for number in numbers}):
                world.play([number for number in numbers if number // BATCH == batch])
    return 0


if __name__ == '__main__':
    sys.exit(main())
