#!/usr/bin/env python3
"""`synod logs` keeps the order of lines, and knows their times.

    log_order.py --synod PROGRAM [--only NAME,...]
"""
import datetime
import json
import os
import pathlib
import subprocess
import sys
import time

from cluster import Cluster, wait_for
from compose_rig import expect
from reported import parse_options, run_checks


class Talk:
    """Two instances of an app, which run each file that appears for them."""

    def __init__(self, cluster: Cluster) -> None:
        self.c = cluster
        self.directory = pathlib.Path(cluster.directory, 'said')
        self.directory.mkdir()
        self.counts = {'a': 0, 'b': 0}
        script = (f'cd {self.directory}; me=b; mkdir first 2>/dev/null && me=a; n=1; '
                  'while :; do if [ -e $me$n ]; then . ./$me$n; n=$((n + 1)); else sleep 0.05; fi; done')
        cluster.run('run', '--name', 'talk', '--instances', '2', '--', script)

    def logs(self, *flags: str) -> bytes:
        return subprocess.run([self.c.synod, 'logs', '--dir', self.c.directory, 'talk', *flags], check=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60).stdout

    def say(self, who: str, line: str, stream: int = 1) -> None:
        """Returns when it can be read."""
        size = len(self.logs())
        self.counts[who] += 1
        (self.directory / 'next').write_text(f"printf '{line}\\n' >&{stream}")
        (self.directory / 'next').rename(self.directory / f'{who}{self.counts[who]}')
        wait_for(f'the line {line}', lambda: len(self.logs()) > size)


def streams_and_instances_keep_their_order(t: Talk) -> None:
    for who, line, stream in ('a', '1', 1), ('a', '2\\377', 2), ('b', '3', 1), ('a', '4', 1), ('b', '5', 2):
        t.say(who, line, stream)
    expect('the lines', t.logs(), b'1\n2\xff\n3\n4\n5\n')
    expect('as JSON', [json.loads(line)['data'][0] for line in t.logs('-o', 'json').splitlines()], list('12345'))


def lines_have_times(t: Talk) -> None:
    t.say('a', 'old')
    since = time.time() + 1.1  # times are precise to a second
    wait_for('a later time', lambda: time.time() > since)
    t.say('a', 'new')
    text = datetime.datetime.fromtimestamp(since, datetime.timezone.utc).strftime('%Y-%m-%dT%H:%M:%S.%fZ')
    stamp, line = t.logs('--timestamps', '--since', text).decode().split()
    expect('the line', line, 'new')
    expect('its time', since - 0.001 <= datetime.datetime.fromisoformat(stamp).timestamp() <= time.time(), True)
    expect('in JSON', json.loads(t.logs('-t', '--since', text, '-o', 'json'))['time'], stamp)
    expect('a duration', t.logs('--since', '1h'), t.logs())
    expect('a wrong value', t.c.run('logs', 'talk', '--since', 'noon', check=False).returncode, 2)


def main() -> int:
    options = parse_options()
    with Cluster(os.path.abspath(options.synod), coordinators=1, masters=1, agents=1, services=1) as cluster:
        run_checks(options, Talk(cluster), streams_and_instances_keep_their_order, lines_have_times)
    return 0


if __name__ == '__main__':
    sys.exit(main())
