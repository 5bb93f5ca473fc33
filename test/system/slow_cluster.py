#!/usr/bin/env python3
"""Slow machines make a secure cluster slow, and no command fails: it forms, deploys, heals and loses a machine.

    slow_cluster.py --synod build/synod --flaky build/test/libflaky.so flushes|stalls|cpu [--short]

flushes  every flush of every process takes 2 s
stalls   each machine stands still for 2 s out of about 5
cpu      each machine runs for 10 ms out of 100

--short: the cluster forms at full speed, and loses no machine. Each machine is a network namespace.
"""

import argparse
import contextlib
import os
import pathlib
import random
import shutil
import signal
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from cluster import Failed, wait_for
from flaky import Flaky
from joining import SKIPPED, expect
from namespaces import Unavailable, enter
from secure_join import Nodes

MACHINES = (1, 2, 3)
LIMIT = 900


class SlowNodes(Nodes):
    def __init__(self, options):
        super().__init__(options.synod)
        self.kind, self.began = options.kind, time.monotonic()
        self.flaky = Flaky(options.flaky, self.directory + '/flaky')
        self.over, self.threads = threading.Event(), []
        for environment in self.environment.values():
            environment.update(self.flaky.environment())

    def slow_down(self):
        if self.kind == 'flushes':
            self.flaky.set(flush_delay_us=2_000_000)
            return
        self.threads = [threading.Thread(target=self.stall, args=(number,)) for number in MACHINES]
        for thread in self.threads:
            thread.start()

    def speed_up(self):
        self.flaky.well()
        self.over.set()
        for thread in self.threads:
            thread.join()

    def stall(self, number):
        def send(pids, what):
            for pid in pids:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, what)

        draw, pids = random.Random(number), []
        while not self.over.wait(draw.uniform(2, 4) if self.kind == 'stalls' else 0.01):
            send(pids, signal.SIGSTOP)
            found = self.pids(number)
            send(set(found) - set(pids), signal.SIGSTOP)
            self.over.wait(2 if self.kind == 'stalls' else 0.09)
            send({*pids, *found}, signal.SIGCONT)
            pids = found

    def say(self, text):
        print(f'{time.monotonic() - self.began:5.0f} s  {text}', flush=True)

    def command(self, number, *words, text=''):
        token = {} if words[0] == 'join' else {'SYNOD_TOKEN': self.token}
        out = subprocess.run([*self.switch.on(number), self.synod, *words], capture_output=True, text=True, input=text,
                             timeout=LIMIT, env={**self.environment[number], **token}, check=False)
        if out.returncode != 0:
            raise Failed(f'{number}: synod {" ".join(words)} -> {out.returncode}:\n{out.stdout}{out.stderr}'
                         f'logs are in {self.directory}')
        return out.stdout

    def instances(self):
        found = set()
        for pid in sum(map(self.pids, MACHINES), []):
            with contextlib.suppress(OSError):
                if pathlib.Path(f'/proc/{pid}/cmdline').read_bytes() == b'sleep\x0076001\x00':
                    found.add(pid)
        return found

    def form(self):
        first = self.switch.address(1)
        out = self.command(1, 'join', '--first', first, '--secure', '--dir', self.folder(1))
        control = expect('a command', out, r'--token (synod-control-\S+)')[1]
        self.token = expect('the administrator', out, r'(?m)^ +(synod_\S+)$')[1]
        self.say('the first machine runs')
        with ThreadPoolExecutor() as at_once:
            list(at_once.map(lambda n: self.command(n, 'join', first, '--token', control, '--dir', self.folder(n)),
                             MACHINES[1:]))
        self.say('the others have joined')

    def deploy(self):
        self.command(2, 'secret', 'set', '/key', text='swordfish')
        self.command(3, 'run', '--name', 'web', '--instances', '3', '--', 'exec sleep 76001')
        self.say('an app is deployed')
        with ThreadPoolExecutor(20) as at_once:
            for out in at_once.map(lambda n: self.command(MACHINES[n % 3], 'ps'), range(20)):
                expect('the app', out, 'web')
        self.say('twenty commands at once have succeeded')

    def heal(self):
        wait_for('three instances', lambda: len(self.instances()) == 3, LIMIT, 0.5)
        victim, *others = self.instances()
        os.kill(victim, signal.SIGKILL)
        wait_for('a replacement', lambda: len(self.instances() - {victim}) == 3, 180, 0.5)
        if not set(others) <= self.instances():
            raise Failed('a healthy instance was replaced')
        self.say('a crashed instance is replaced')
        for log in pathlib.Path(self.directory).glob('*/logs/*.log'):
            if ' is blocked for ' in log.read_text(errors='replace'):
                raise Failed(f'{log}: a slow machine was taken for a closed port')

    def lose_a_machine(self):
        self.switch.unplug(1)
        self.power_off(1)
        wait_for('replacements', lambda: len(self.instances()) == 3, 300, 0.5)
        self.command(2, 'scale', 'web', '4')
        self.say('the first machine is lost, and its instances are replaced')

    def count_restarts(self):
        for log in pathlib.Path(self.directory).glob('*/logs/*.log'):
            if (count := log.read_text(errors='replace').count('leadership lost')) > 3:
                raise Failed(f'{log}: the session has expired {count} times')


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--flaky', required=True)
    parser.add_argument('--short', action='store_true')
    parser.add_argument('kind', choices=('flushes', 'stalls', 'cpu'))
    options = parser.parse_args()
    try:
        enter()
    except Unavailable as error:
        print(f'skipped: no network namespaces: {error}')
        return SKIPPED
    nodes = SlowNodes(options)
    try:
        for step in (nodes.form, nodes.slow_down) if options.short else (nodes.slow_down, nodes.form):
            step()
        nodes.deploy()
        nodes.heal()
        if not options.short:
            nodes.lose_a_machine()
        nodes.count_restarts()
    finally:
        nodes.speed_up()
        nodes.end()
    shutil.rmtree(nodes.directory)
    return 0


if __name__ == '__main__':
    sys.exit(main())
