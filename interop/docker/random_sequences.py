#!/usr/bin/env python3
"""Plays seeded scripts on Docker and on Synod, each in namespaces of its own, and fails for an unlisted difference.

What Docker did is kept in FOLDER/played, so a second run of a seed costs only Synod's half. CI has no Docker, and
compares with the histories in sequences/recorded. After a change of the scripts or probes, delete these and run
`interop/docker/run sequences --recorded --on docker`.
"""

import argparse
import contextlib
import ctypes
import hashlib
import json
import multiprocessing
import os
import pathlib
import random
import sys
from collections import Counter
from multiprocessing.connection import Connection

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE / '../../test/system'))
from cluster import Cluster  # noqa: E402
from compose_rig import Hub, busybox_files, image_of  # noqa: E402
from docker_machine import Dockerd, deny_other_names, enter_machine  # noqa: E402
from machines import sandbox  # noqa: E402
from machines.rig import Rig  # noqa: E402
from machines.software import Software  # noqa: E402
from oracle import documented  # noqa: E402
from sequences.differences import INTENDED, Difference, first_unlisted  # noqa: E402
from sequences.engines import Docker, Engine, Synod  # noqa: E402
from sequences.player import MAIN, PROBE, Seen, play_together  # noqa: E402
from sequences.scripts import TEAM_SEEDS, Step, generate, simpler  # noqa: E402
from sequences.team import Team  # noqa: E402

PR_SET_CHILD_SUBREAPER = 36
RECORDED = HERE / 'sequences/recorded'
RECORDED_SEEDS = {'seed': 1, 'count': 8}


def box(scratch: str) -> object:
    files = {'/bin/': '0:0:755', **busybox_files(scratch), '/image/': '70:70:700'}
    return image_of(files, Cmd=['sh', '-c', MAIN], Volumes={'/image': {}})


def serve_on_rig(options: argparse.Namespace, pipe: Connection) -> None:
    def play(rig: Rig, _: object) -> None:
        engine = Team(rig, box('/run'))
        while scripts := pipe.recv():
            pipe.send(play_together(engine, scripts, options.jobs))

    sandbox.with_software(options, lambda software: sandbox.play(software, play))


def serve(name: str, options: argparse.Namespace, pipe: Connection) -> None:
    if name == 'rig':
        serve_on_rig(options, pipe)
        return
    enter_machine(options.folder)
    deny_other_names()
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1)
    with contextlib.ExitStack() as stack:
        hub = stack.enter_context(contextlib.closing(Hub()))
        hub.push('box', box(hub.directory))
        place = f'{hub.directory}/work', f'{hub.registry.host}/library/box'
        engine: Engine
        if name == 'docker':
            engine = Docker(stack.enter_context(Dockerd(hub.directory)), f'{options.folder}/bin/docker-compose', *place)
        else:
            cluster = Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1)
            engine = Synod(stack.enter_context(cluster), *place)
        while scripts := pipe.recv():
            pipe.send(play_together(engine, scripts, options.jobs))


class Engines:
    """Each starts when it is first needed."""

    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.pipes: dict[str, Connection] = {}
        self.excused: Counter[str] = Counter()

    def close(self) -> None:
        for pipe in self.pipes.values():
            with contextlib.suppress(OSError):
                pipe.send(None)

    def record(self, name: str, steps: list[Step]) -> pathlib.Path:
        digest = hashlib.sha256(json.dumps([steps, MAIN, PROBE]).encode()).hexdigest()
        if name == 'docker' and self.options.recorded:
            return RECORDED / f'{digest[:16]}.json'
        return pathlib.Path(self.options.folder, 'played', name, digest)

    def play(self, name: str, scripts: list[list[Step]]) -> list[list[Seen]]:
        reuses = name == 'docker' or self.options.resume
        if new := [steps for steps in scripts if not (reuses and self.record(name, steps).exists())]:
            if name == 'docker' and self.options.recorded and self.options.on != 'docker':
                sys.exit(f'a script has no recorded history.\n{__doc__}')
            if name not in self.pipes:
                self.pipes[name], theirs = multiprocessing.Pipe()
                multiprocessing.get_context('spawn').Process(target=serve, args=(name, self.options, theirs)).start()
                theirs.close()
            self.pipes[name].send(new)
            for steps, history in zip(new, self.pipes[name].recv(), strict=True):
                self.record(name, steps).parent.mkdir(parents=True, exist_ok=True)
                for seen in history if name == 'docker' and self.options.recorded else ():
                    if 'command errors' in seen:
                        seen['command errors'] = ''  # they name temporary paths
                self.record(name, steps).write_text(json.dumps(history) + '\n')
        return [json.loads(self.record(name, steps).read_text()) for steps in scripts]

    def compare(self, scripts: list[list[Step]]) -> list[tuple[int, Difference | None]]:
        played = zip(scripts, self.play('docker', scripts), self.play(self.options.on, scripts), strict=True)
        return [first_unlisted(*one, self.excused) for one in played]

    def shrink(self, found: Difference, tries: int) -> Difference:
        position = 0
        for _ in range(tries):
            candidates = simpler(found.steps)
            if position >= len(candidates):
                break
            other = self.compare([candidates[position]])[0][1]
            if other and other.aspect == found.aspect:
                found = other
            else:
                position += 1
        return found


def report(found: Difference) -> None:
    for step in found.steps:
        print('   ', *step)
    for engine, value, seen in zip(('Docker', 'Synod'), found.values(), (found.docker, found.synod), strict=True):
        errors = seen['command errors'].strip() if seen.get('command exit', '0') != '0' else ''
        print(f'  {engine}: {found.subject} {found.aspect} {value!r} {errors}', flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('folder')
    parser.add_argument('--seed', type=int, default=random.randrange(10**6), help='the first one')
    parser.add_argument('--count', type=int, default=10)
    parser.add_argument('--steps', type=int, default=15)
    parser.add_argument('--shrink', type=int, default=25, help='how many simpler scripts to try for a difference')
    parser.add_argument('--jobs', type=int, default=4, help='scripts at once')
    parser.add_argument('--batch', type=int, default=20, help='scripts that share their reboots and report together')
    parser.add_argument('--on', choices=('synod', 'rig', 'docker'), default='synod',
                        help="rig: every tenth seed, as a team's user; docker: only record")
    parser.add_argument('--resume', action='store_true', help="keep what is recorded of Synod's half too")
    parser.add_argument('--recorded', action='store_true', help="the seeds whose Docker half is in the sources")
    Software.add_flags(parser)
    parser.set_defaults(synod=os.environ['SYNOD'])
    options = parser.parse_args()
    if options.recorded:
        vars(options).update(RECORDED_SEEDS, shrink=0)
        if os.geteuid() != 0:
            print('skipped: not root')
            return 77
    every = TEAM_SEEDS if options.on == 'rig' else 1
    seeds = [seed for seed in range(options.seed, options.seed + options.count) if seed % every == 0]
    size = options.batch * (1 if options.on == 'rig' else 2)  # the seeds of a rig are all even
    alike = [[seed for seed in seeds[i:i + size] if seed % 2 == odd]
             for i in range(0, len(seeds), size) for odd in (0, 1)]
    failed = compared = 0
    with contextlib.closing(Engines(options)) as engines:
        for batch in alike:
            outcomes = engines.compare([generate(seed, options.steps) for seed in batch])
            for seed, (agreed, found) in zip(batch, outcomes, strict=True):
                print(f'seed {seed}: {agreed} steps agree' + (', then WRONG' if found else ''), flush=True)
                compared += agreed
                if found:
                    failed += 1
                    report(engines.shrink(found, options.shrink))
    for excuse, count in engines.excused.most_common():
        print(f'excused {count} times: {excuse}')
    print(f'{len(seeds) - failed} of {len(seeds)} sequences show no unlisted difference; {compared} steps agree')
    if missing := set(INTENDED) - documented():
        print(f'the manual does not list {sorted(missing)}')
    return 1 if failed or missing else 0


if __name__ == '__main__':
    sys.exit(main())
