#!/usr/bin/env python3
"""The replacement of a volume is killed before each of its commands. Once the agent has started, the volume is the old
or the new one, and nothing is hidden. So it is with what release 0.6.0 has left.

    volume_swap.py --synod PROGRAM
"""
import itertools
import os
import pathlib
import subprocess
import sys

from cluster import Cluster, wait_for
from compose_rig import expect, expect_in
from reported import parse_options

FOLDER = pathlib.Path(__file__).resolve().parents[2] / 'src/orchestration/agent/io'
SCRIPT = ''.join((FOLDER / name).read_text() for name in ('replicated_volume.sh', 'commit_volume.sh'))
STEPS = """
step() { LEFT=$((LEFT - 1)); [ $LEFT != 0 ] || kill -9 $$; command "$@"; }
mv() { step mv "$@"; }; cp() { step cp "$@"; }; rm() { step rm "$@"; }; sync() { step true; }
synod() { step "$PROGRAM" "$@"; }
"""


def fill(directory, text):
    directory.mkdir(parents=True)
    (directory / 'file').write_text(text)


def interrupt_commits(work, synod):
    """Yields each volume, whether its old data must be kept, and whether its commit has ended."""
    numbers = itertools.count(100)
    # `false` stands for a file system that cannot exchange.
    for parent, program, keeps in itertools.product(('volumes', 'persistent/synod'), (synod, 'false'), (False, True)):
        for steps in range(1, 30):
            number = next(numbers)
            volume, upload = f'{parent}/v{number}', f'{parent}/.upload-{number}'
            fill(work / volume, 'old')
            fill(work / upload, 'new')
            words = [upload, volume, '/shop' * (parent == 'volumes'), f'{volume}@set-aside-x' * keeps, '', 'synod']
            code = subprocess.run(['sh', '-c', STEPS + SCRIPT, 'commit', *words], cwd=work, check=False,
                                  env={**os.environ, 'LEFT': str(steps), 'PROGRAM': program}).returncode
            assert program == 'false' or (work / volume).exists(), f'no volume before step {steps}'
            yield work / volume, keeps, code == 0
            if code != -9:
                break
        expect('the status of a whole commit', code, 0)


def main():
    with Cluster(parse_options().synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
        command = cluster.of_role('agent')[0]['command']
        work = pathlib.Path(next(word for word in command if word.startswith('--work_dir=')).split('=')[1])
        cluster.run('down')
        commits = list(interrupt_commits(work, cluster.synod))
        fill(work / 'volumes/.replaced-5f3a', 'of 0.6.0')
        cluster.up()
        expect_in(cluster.run('volume', 'ls').stdout, 'recovered@set-aside-1')
        expect('what 0.6.0 left', (work / 'volumes/recovered@set-aside-1/file').read_text(), 'of 0.6.0')
        for volume, keeps, has_ended in commits:
            assert (volume / 'file').read_text() in (['new'] if has_ended else ['old', 'new']), volume
            assert not keeps or 'old' in [file.read_text() for file in volume.parent.glob(volume.name + '*/file')]
        wait_for('the leftovers to go', lambda: not [
            path for pattern in ('volumes/.*', 'persistent/*/.*', 'persistent.leaving/*') for path in work.glob(pattern)
        ])
        print(f' {len(commits)} commits')
    return 0


if __name__ == '__main__':
    sys.exit(main())
