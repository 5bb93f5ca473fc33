#!/usr/bin/env python3
"""Whatever stops a task gives it one stop signal and its whole grace period.

    grace_periods.py --synod PROGRAM [--only NAME,...]
"""
import json
import os
import sys
import urllib.parse
import urllib.request

from cluster import Cluster, wait_for
from compose_rig import expect
from reported import parse_options, run_checks

# Notes each SIGTERM, and exits so many seconds after the first; -1: never.
TASK = '''
import signal, sys, time
log, name, seconds = sys.argv[1], sys.argv[2], float(sys.argv[3])
def note(what):
    with open(log, 'a') as f:
        f.write(f'{name}:{what}\\n')
signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})
note('up')
signal.sigwait({signal.SIGTERM})
note('term')
end = time.monotonic() + (600 if seconds < 0 else seconds)
while signal.sigtimedwait({signal.SIGTERM}, max(end - time.monotonic(), 0)):
    note('term')
note('done')
'''
LONGER_THAN_A_SHUTDOWN = 6.5  # executors get 5 s by default


class Tasks:
    def __init__(self, cluster):
        self.c = cluster
        self.log = os.path.join(cluster.directory, 'signals')

    def notes(self):
        with open(self.log, encoding='utf-8') as f:
            return f.read().split()

    def command(self, name, seconds):
        return [sys.executable, '-c', TASK, self.log, name, str(seconds)]

    def app(self, name, seconds, grace, *needs):
        return {'id': f'/{name}', 'args': self.command(name, seconds), 'cpus': 0.01, 'mem': 64,
                'taskKillGracePeriodSeconds': grace, 'dependencies': [f'/{other}' for other in needs]}

    def start(self, running, *apps):
        with open(self.log, 'w', encoding='utf-8'), open(self.log + '.json', 'w', encoding='utf-8') as f:
            json.dump(apps, f)
        self.c.run('apply', self.log + '.json')
        wait_for('the tasks', lambda: len(self.notes()) == running)


def down_stops_dependents_first_and_names_what_it_kills(t):
    t.start(3, t.app('web', LONGER_THAN_A_SHUTDOWN, 60, 'spare'), {**t.app('spare', 0, 60, 'db'), 'instances': 0},
            t.app('db', 0, 60), t.app('stubborn', -1, 1))
    said = t.c.run('down').stderr
    notes = t.notes()[3:]
    expect('the order', [note for note in notes if 'stubborn' not in note],
           ['web:term', 'web:done', 'db:term', 'db:done'])
    expect('the stubborn task', [note for note in notes if 'stubborn' in note], ['stubborn:term'])
    expect('what was killed', [line.split()[1].split('.')[0] for line in said.splitlines() if 'was killed' in line],
           ['stubborn'])


def a_teardown_waits_for_the_grace_period(t):
    t.start(1, t.app('db', LONGER_THAN_A_SHUTDOWN, 60))
    master = t.c.addresses('master')[0]
    with urllib.request.urlopen(f'http://{master}/frameworks', timeout=30) as answer:
        framework, = json.load(answer)['frameworks']
    form = urllib.parse.urlencode({'frameworkId': framework['id']}).encode()
    urllib.request.urlopen(f'http://{master}/teardown', form, timeout=30).close()
    wait_for('its clean end', lambda: 'db:done' in t.notes(), timeout=20)
    expect('its signals', t.notes().count('db:term'), 1)


def main():
    options = parse_options()
    for check in down_stops_dependents_first_and_names_what_it_kills, a_teardown_waits_for_the_grace_period:
        if not options.only or check.__name__ in options.only.split(','):
            with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
                try:
                    run_checks(options, Tasks(cluster), check)
                finally:
                    cluster.run('delete', 'db', check=False)  # it may have started again


if __name__ == '__main__':
    main()
