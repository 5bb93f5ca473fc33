"""Runs the tests, sanitizers and clang-tidy of what has changed, within a time limit, and names what did not run."""
import argparse
import contextlib
import json
import math
import os
import pathlib
import re
import signal
import sys
import textwrap
import time
from collections.abc import Collection

import catalog
import changes
from order import REQUIRED, Check, in_order, relevance_of, with_owners
from runner import CLEANUP_S, Runner

PASSED_AT = pathlib.Path(os.environ.get('XDG_CACHE_HOME') or pathlib.Path.home() / '.cache', 'synod', 'checks.json')


def parse_flags() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog='./dev check', description=__doc__)
    parser.add_argument('--minutes', type=float, default=10, help='the time limit (10)')
    parser.add_argument('--since', metavar='COMMIT', help='by default, what is not committed or was committed last')
    parser.add_argument('--rotate', action='store_true', help='use the remaining time for the other checks')
    parser.add_argument('--everything', action='store_true', help='all checks, without a time limit: for a release')
    parser.add_argument('--require', nargs='+', default=[], metavar='TEST', help='these must run and pass')
    parser.add_argument('--after', type=pathlib.Path, metavar='LOG', help='count what has passed in this log of ctest')
    parser.add_argument('--list', action='store_true', help='print the queue, and run nothing')
    parser.add_argument('--record', action='store_true', help='store the measured times in tools/checks/seconds.txt')
    parser.add_argument('--spent', type=float, action='append', default=[], help=argparse.SUPPRESS)  # in seconds
    return parser.parse_args()


def rated_checks(flags: argparse.Namespace, slots: int) -> list[Check]:
    changed, history = changes.changed_files(flags.since), changes.history()
    checks = catalog.tidy_checks(changed, slots)
    checks += [check for preset in ('release', 'asan', 'tsan') for check in catalog.tests_of(preset, slots)]
    if unknown := set(flags.require) - {check.name for check in checks if not check.build}:
        sys.exit(f'./dev check: --require takes system tests, not {", ".join(sorted(unknown))}')
    changed = with_owners(changed, checks)
    for check in checks:
        is_required = check.relevance == REQUIRED or check.name in flags.require
        check.relevance = REQUIRED if is_required else relevance_of(check, changed, history)
    return checks


def name_them(title: str, names: Collection[str]) -> None:
    if names:
        print(textwrap.fill(f'{title}: {" ".join(sorted(names))}', 120, subsequent_indent='  ', break_on_hyphens=False))


def main() -> int:
    flags, began, slots = parse_flags(), time.monotonic(), 2 * len(os.sched_getaffinity(0))
    log = flags.after.read_text(errors='replace') if flags.after else ''
    earlier = {name: float(took) for name, took in re.findall(r'Test +#\d+: (\S+) \.* +Passed +([\d.]+) sec', log)}
    checks = [check for check in rated_checks(flags, slots)
              if check.name not in earlier and (check.relevance or flags.rotate or flags.everything)]
    passed_at = {}
    with contextlib.suppress(OSError, ValueError):
        passed_at = json.loads(PASSED_AT.read_text())
    overtime = flags.minutes * 6
    spent = sum(flags.spent) + time.monotonic() - began
    seconds = math.inf if flags.everything else flags.minutes * 60 - spent - overtime - CLEANUP_S
    # Some slots are always empty.
    queue = in_order(checks, passed_at, os.environ.get('SYNOD_DRAWN_FROM', ''), 0.8 * slots * seconds)
    if flags.list:
        print(*(f'{one.name:50} {one.seconds:5.0f} s  relevance {one.relevance:.2f}' for one in queue), sep='\n')
        return 0

    runner = Runner(queue, slots, pathlib.Path('build/checks'))
    runner.logs.mkdir(exist_ok=True)
    for number in signal.SIGINT, signal.SIGTERM:
        signal.signal(number, signal.default_int_handler)
    try:
        runner.run(seconds, overtime)
    except KeyboardInterrupt:
        runner.failed.add('(interrupted)')
    with contextlib.suppress(OSError):  # the home directory may be read-only
        PASSED_AT.parent.mkdir(parents=True, exist_ok=True)
        PASSED_AT.write_text(json.dumps(passed_at | dict.fromkeys(runner.passed, time.time())))
    if flags.record:
        catalog.write_seconds(catalog.read_seconds() | earlier | runner.passed)
    skipped = {check.name for check in checks} - set(runner.passed) - runner.failed
    name_them('not run, for lack of time', skipped - runner.unavailable - runner.stopped)
    name_them('stopped at the time limit', runner.stopped)
    name_them('cannot run on this machine', runner.unavailable)
    failed_once = set(re.findall(r'Test +#\d+: (\S+) \.*\*\*\*(?:Failed|Timeout|Exception)', log)) | runner.retried
    name_them('passed only on the second try', failed_once - runner.failed)
    name_them('failed', runner.failed)
    print(f'{len(earlier) + len(runner.passed)} passed, {len(runner.failed)} failed, {len(skipped)} skipped')
    return 1 if runner.failed or (flags.everything and skipped) else 0


if __name__ == '__main__':
    sys.exit(main())
