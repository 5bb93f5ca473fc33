"""All checks: the tests that ctest knows, for the release build and the sanitizers, and clang-tidy."""
import json
import math
import os
import pathlib
import re
import subprocess
import sys

from order import REQUIRED, Check

SECONDS = pathlib.Path(__file__).with_name('seconds.txt')
# Only these have real threads.
THREADED = ('machine_test', 'coordinator_threads_test')
SANITIZED = 4  # times as long, as cmake/synod.cmake allows


def read_seconds() -> dict[str, float]:
    rows = (line.split() for line in SECONDS.read_text().splitlines() if not line.startswith('#'))
    return {name: float(seconds) for name, seconds in rows}


def write_seconds(seconds: dict[str, float]) -> None:
    SECONDS.write_text('# How long each check takes on two busy 2 GHz cores. `./dev check --record` updates it.\n'
                       + ''.join(f'{name} {math.ceil(seconds[name])}\n' for name in sorted(seconds)))


def scripts_of(name: str, command: list[str]) -> set[str]:
    scripts = {os.path.relpath(word) for word in command if word.endswith('.py')}
    if name.startswith('interop_'):
        scripts.add(name.replace('_', '/', 1))
    elif name == 'documents_test':
        scripts |= {'docs', 'README.md', 'README.zh-CN.md'}
    elif name.startswith('system_day_'):
        scripts.add('test/system/machines/days')
    elif (page := name.removeprefix('system_page_')) != name:
        scripts |= {f'docs/{page}.md', f'test/system/machines/manual/{page.replace("-", "_")}.py'}
    return scripts


def tests_of(preset: str, slots: int) -> list[Check]:
    """The preset must be configured."""
    build = 'build' if preset == 'release' else f'build/{preset}'
    rows = [line.split() for line in pathlib.Path(build, 'tests.txt').read_text().splitlines() if line]
    folders, programs = {row[2]: row[0] for row in rows}, {row[2]: row[3:] for row in rows}
    ctest = ['ctest', '--test-dir', build]
    seconds, checks = read_seconds(), []
    for test in json.loads(subprocess.check_output(['ctest', '--show-only=json-v1'], cwd=build))['tests']:
        name, command = test['name'], test.get('command', [])
        properties = {one['name']: one['value'] for one in test['properties']}
        labels, targets = properties.get('LABELS', []), programs.get(name, [])
        if (preset == 'asan' and not targets) or (preset == 'tsan' and name not in THREADED):
            continue
        targets += [os.path.basename(word) for word in command if word.endswith('_bench')]
        check = Check(name if preset == 'release' else f'{preset}:{name}',
                      ['env', f'SYNOD_TEST_PRESET={preset}', *ctest, '--output-on-failure', '--no-tests=error',
                       '-R', f'^{re.escape(name)}$'],
                      slots=properties.get('PROCESSORS', 1), is_system='system' in labels)
        guess = properties.get('TIMEOUT', 0) / 4 if check.is_system else max(30, SANITIZED * seconds.get(name, 0))
        check.seconds = seconds.get(check.name, guess)
        check.build = ['ninja', '-C', build, f'-j{slots // 2}', *targets] if targets else []
        folder = folders.get(name, 'bench')
        check.sources = frozenset(scripts_of(name, command) | (set() if check.is_system else {folder, f'src/{folder}'}))
        if properties.get('RUN_SERIAL'):
            check.group, check.slots = 'alone', slots
        elif 'machines' in labels:
            check.group = 'machines'  # each machine has a CPU share of its own, and would starve other tests
        checks.append(check)
    return checks


def tidy_checks(changed: set[str], slots: int) -> list[Check]:
    tidy = [sys.executable, '-B', 'tools/tidy.py', 'build']
    exempt = set(pathlib.Path('tools/tidy_exempt.txt').read_text().splitlines())
    files = sorted(path for path in changed - exempt if path.endswith(('.cc', '.h')) and os.path.exists(path))
    # A changed header can cause findings in other files. That search measures no time, so it runs like a build.
    checks = [Check('tidy:all', ['true'], 0, build=tidy, sources=frozenset({'.clang-tidy', 'tools/tidy_exempt.txt'}))]
    if files:
        checks.append(Check('tidy:changed', tidy + files, 2 * len(files), slots, 'alone', relevance=REQUIRED))
    return checks
