#!/usr/bin/python3
"""Plays seeded scripts on Docker and on Synod, each in namespaces of its own, and fails for an unlisted difference.

What Docker did is kept in FOLDER/played, so a second run of a seed costs only Synod's half.
"""

import argparse
import contextlib
import hashlib
import json
import multiprocessing
import os
import pathlib
import random
import sys
from multiprocessing.connection import Connection

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE / '../../test/system'))
from cluster import Cluster  # noqa: E402
from compose_rig import Hub, busybox_files, image_of  # noqa: E402
from day import Engine  # noqa: E402
from docker_machine import Dockerd, enter_machine  # noqa: E402
from oracle import documented  # noqa: E402
from sequences.differences import INTENDED, Difference, first_unlisted  # noqa: E402
from sequences.player import MAIN, Player  # noqa: E402
from sequences.scripts import Step, generate, simpler  # noqa: E402


def serve(kept: str, is_docker: bool, pipe: Connection) -> None:
    enter_machine(kept)
    with contextlib.ExitStack() as stack:
        hub = stack.enter_context(contextlib.closing(Hub()))
        files = {'/bin/': '0:0:755', **busybox_files(hub.directory), '/bin/tar': 'link:sh', '/image/': '70:70:700'}
        hub.push('box', image_of(files, Cmd=['sh', '-c', MAIN], Volumes={'/image': {}}))
        variables = {'IMAGE': f'{hub.registry.host}/library/box'}
        if is_docker:
            daemon = stack.enter_context(Dockerd(hub.directory))
            engine = Engine([f'{kept}/bin/docker-compose'], f'{hub.directory}/work', variables, daemon.restart)
        else:
            cluster = stack.enter_context(Cluster(os.environ['SYNOD'], coordinators=1, masters=1, agents=1, services=1))

            def restart() -> None:
                cluster.run('down')
                cluster.up()

            variables['SYNOD_DIR'] = cluster.directory
            engine = Engine([cluster.synod, 'compose'], f'{hub.directory}/work', variables, restart)
        while steps := pipe.recv():
            pipe.send(Player(engine).play(steps))


class Engines:
    def __init__(self, kept: str) -> None:
        self.played = pathlib.Path(kept, 'played')
        self.played.mkdir(exist_ok=True)
        self.pipes = []
        for is_docker in True, False:
            ours, theirs = multiprocessing.Pipe()
            multiprocessing.get_context('spawn').Process(target=serve, args=(kept, is_docker, theirs)).start()
            theirs.close()
            self.pipes.append(ours)

    def close(self) -> None:
        for pipe in self.pipes:
            with contextlib.suppress(OSError):
                pipe.send(None)

    def compare(self, steps: list[Step]) -> tuple[int, Difference | None]:
        docker, synod = self.pipes
        what = json.dumps(steps) + (HERE / 'sequences/player.py').read_text()
        record = self.played / hashlib.sha256(what.encode()).hexdigest()
        synod.send(steps)
        if not record.exists():
            docker.send(steps)
            record.write_text(json.dumps(docker.recv()))
        return first_unlisted(steps, json.loads(record.read_text()), synod.recv())

    def shrink(self, found: Difference, tries: int) -> Difference:
        position = 0
        for _ in range(tries):
            candidates = simpler(found.steps)
            if position >= len(candidates):
                break
            other = self.compare(candidates[position])[1]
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
    options = parser.parse_args()
    failed = 0
    with contextlib.closing(Engines(options.folder)) as engines:
        for seed in range(options.seed, options.seed + options.count):
            agreed, found = engines.compare(generate(seed, options.steps))
            print(f'seed {seed}: {agreed} steps agree' + (', then WRONG' if found else ''), flush=True)
            if found:
                failed += 1
                report(engines.shrink(found, options.shrink))
    print(f'{options.count - failed} of {options.count} sequences show no unlisted difference')
    if missing := set(INTENDED) - documented():
        print(f'the manual does not list {sorted(missing)}')
    return 1 if failed or missing else 0


if __name__ == '__main__':
    sys.exit(main())
