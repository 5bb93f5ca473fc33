#!/usr/bin/env python3
"""test_folders.py TESTS.txt FOLDER...: what `./dev test FOLDER...` builds and runs.

TESTS.txt lies in the build folder, with a line `folder quick|long test [program]` for each test of ctest
(cmake/synod.cmake). Prints two lines: the programs to build, and a regular expression of the folders for
`ctest -L`. A folder stands for all below it. One that is unknown, or has no quick tests, ends it with exit code 2
and a word that helps.
"""
import difflib
import os
import re
import sys
from typing import NamedTuple


class Test(NamedTuple):
    folder: str
    length: str
    name: str
    program: str


class Unknown(Exception):
    pass


def read(path: str) -> list[Test]:
    with open(path, encoding='utf-8') as lines:
        return [Test(*(line.split() + [''])[:4]) for line in lines if line.strip()]


def tidy(word: str) -> str:
    """As people type them, or let the shell complete them: paxos, ./src/cli/, src/cli/main.cc."""
    folder = os.path.normpath(word)
    if os.path.isfile(folder):
        folder = os.path.dirname(folder)
    folder = folder.removeprefix('src/')
    if not os.path.isdir(os.path.join('src', folder)):
        # The top folder may be left out: paxos is coordination/paxos.
        for top in sorted(os.listdir('src')):
            if top not in ('cli', 'server') and os.path.isdir(os.path.join('src', top, folder)):
                return f'{top}/{folder}'
    return folder


def below(folder: str, tests: list[Test]) -> list[Test]:
    return [test for test in tests if f'{test.folder}/'.startswith(f'{folder}/')]


def choose(word: str, tests: list[Test]) -> list[Test]:
    found = below(tidy(word), tests)
    quick = [test for test in found if test.length == 'quick']
    if quick:
        return quick
    if found:
        names = '|'.join(test.name for test in found)
        raise Unknown(f'{word} has long tests only, which run in the whole; alone: ./dev test -R \'{names}\'')
    known = sorted({test.folder for test in tests})
    near = difflib.get_close_matches(tidy(word), known, n=4, cutoff=0.5)
    near += [folder for folder in known if os.path.basename(tidy(word)) in folder.split('/') and folder not in near]
    if os.path.isdir(os.path.join('src', tidy(word))) or os.path.isdir(word):
        raise Unknown(f'{word} has no tests of its own; folders that have: {", ".join(near or known)}')
    raise Unknown(f'no folder "{word}" has tests; {"near" if near else "there are"}: {", ".join(near or known)}')


def main() -> int:
    tests = read(sys.argv[1])
    try:
        chosen = [test for word in sys.argv[2:] for test in choose(word, tests)]
    except Unknown as unknown:
        print(f'./dev test: {unknown}', file=sys.stderr)
        return 2
    print(' '.join(sorted({test.program for test in chosen if test.program})))
    print('^(' + '|'.join(sorted({re.escape(test.folder) for test in chosen})) + ')$')
    return 0


if __name__ == '__main__':
    sys.exit(main())
