#!/usr/bin/env python3
"""Runs clang-tidy on the C++ files that tools/tidy_exempt.txt does not name.

    tidy.py BUILD [FILE...]

BUILD is a build directory whose generated headers exist. Most of clang-tidy's time goes into parsing headers, so the
files of a folder are checked as one translation unit, and its tests as another.
"""
import argparse
import concurrent.futures
import contextlib
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
from collections import defaultdict

from lint_scripts import read_exempt
from source_files import source_files
from tidy_cache import pass_marker

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
TIDY = 'clang-tidy-22'  # the first release that skips system headers, which makes it several times faster
EXEMPT = 'tools/tidy_exempt.txt'
FINDING = re.compile(r'(\S+?):(\d+):\d+: (?:error|warning): (.*)')


def compiler_flags(build: str) -> list[str]:
    """The include directories and definitions of all targets: headers and fuzzers have no command of their own."""
    with open(os.path.join(build, 'compile_commands.json'), encoding='utf-8') as file:
        commands = [shlex.split(entry['command']) for entry in json.load(file)]
    flags = {}
    for words in commands:
        for before, word in zip(words, words[1:]):
            if before == '-isystem':
                flags[word] = f'-isystem{word}'
            elif word.startswith(('-I', '-D')):
                flags[word.split('=')[0]] = word
    # Left alone, clang would take the standard library of Debian's older GCC.
    libgcc = subprocess.check_output([commands[0][0], '-print-libgcc-file-name'], text=True)
    return ['-std=c++23', f'--gcc-install-dir={os.path.dirname(libgcc)}', '-w', *flags.values()]


def batches(paths: list[str]) -> list[list[str]]:
    found = defaultdict(list)
    for path in paths:
        is_test = path.endswith(('_test.cc', '_test.h'))
        # Outside src, each source file may be a program.
        is_alone = path.endswith('.cc') and not path.startswith('src/') and not is_test
        found[path if is_alone else os.path.dirname(path), is_test].append(path)
    return list(found.values())


def check(root: str, flags: list[str], paths: list[str]) -> list[str]:
    with tempfile.NamedTemporaryFile('w', suffix='.cc') as batch:
        batch.writelines(f'#include "{root}/{path}"\n' for path in paths)
        batch.flush()
        only = '|'.join(f'/{re.escape(path)}$' for path in paths)
        out = subprocess.run([TIDY, '--quiet', f'--config-file={ROOT}/.clang-tidy', f'--header-filter={only}',
                              batch.name, '--', *flags], capture_output=True, text=True)
    matches = filter(None, map(FINDING.fullmatch, out.stdout.splitlines()))
    findings = [(os.path.relpath(match[1], root), match[2], match[3]) for match in matches]
    # A note that points into a new file also brings up findings in old ones.
    shown = [f'{path}:{line}: clang-tidy: {text}' for path, line, text in findings
             if path in paths or text.endswith('[clang-diagnostic-error]')]
    if out.returncode != 0 and not findings:
        return [f'{paths[0]}:0: clang-tidy: exited with {out.returncode}: {out.stderr.strip()}']
    return shown


def check_if_changed(root: str, flags: list[str], paths: list[str]) -> list[str]:
    marker = pass_marker(TIDY, root, flags, paths, [f'{ROOT}/.clang-tidy', __file__])
    if marker and marker.exists():
        return []
    findings = check(root, flags, paths)
    if marker and not findings:
        with contextlib.suppress(OSError):  # the home directory may be read-only
            marker.parent.mkdir(parents=True, exist_ok=True)
            marker.touch()
    return findings


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('build')
    parser.add_argument('files', nargs='*')
    parser.add_argument('--root', default=ROOT)
    args = parser.parse_args()
    sources = [path for path in source_files(args.root)
               if path.endswith(('.cc', '.h')) and os.path.exists(os.path.join(args.root, path))]
    exempt = read_exempt(os.path.join(args.root, EXEMPT))
    findings = [f'{EXEMPT}:0: clang-tidy: {path} does not exist; if it was moved, move its line'
                for path in sorted(exempt - set(sources))]
    paths = args.files or [path for path in sources if path not in exempt]
    flags = compiler_flags(args.build)
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        for found in pool.map(lambda batch: check_if_changed(args.root, flags, batch), batches(paths)):
            findings += found
    for finding in dict.fromkeys(findings):
        print(finding)
    if findings:
        print(f'lint: {len(set(findings))} findings of clang-tidy', file=sys.stderr)
        return 1
    print(f' lint      clang-tidy, {len(paths)} files: nothing found')
    return 0


if __name__ == '__main__':
    sys.exit(main())
