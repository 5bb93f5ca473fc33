#!/usr/bin/env python3
"""Each changing command is run twice at once, interrupted, without its reply, in a partition and on a similar name.

It must end, exit with 0 only if its change was made, undo no other change, lose no data, touch nothing else, and reach
its goal when it is run again. interop/together runs the same table against its machines.

    mistakes.py --synod build/synod [--only PATTERN] [--mistake PATTERN]
"""

import argparse
import contextlib
import functools
import os
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from cluster import Cluster, Failed, why_no_images
from compose_rig import Hub
from image_registry import Image, shell_files
from mistakes_relay import relayed
from mistakes_table import DRAIN, FUNCTIONS, REBALANCE, ROWS

PATIENCE = 90
PARTITION_SECONDS = 7  # longer than a master's session and a request's timeout


class Trial:
    """One row, on one name."""

    def __init__(self, row, name, environment, directory, cluster=None):
        self.row, self.name, self.environment, self.cluster = row, name, environment, cluster
        self.directory = tempfile.mkdtemp(dir=directory)
        self.said, self.seconds = [], 0.1

    def start(self, script, **more):
        return subprocess.Popen(['sh', '-ec', FUNCTIONS + script], cwd=self.directory, text=True,
                                env={**os.environ, **self.environment, 'N': self.name, **more}, start_new_session=True,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def end(self, process):
        script = process.args[2].removeprefix(FUNCTIONS)
        try:
            out, errors = process.communicate(timeout=PATIENCE)
        except subprocess.TimeoutExpired:
            os.killpg(process.pid, signal.SIGKILL)
            raise Failed(f'{script} hangs: {process.communicate()}') from None
        entry = f'$ {script} -> {process.returncode}\n{out[-500:]}{errors[-500:]}'
        self.said += [] if entry in self.said[-2:] else [entry]
        return process.returncode, out

    def run(self, script, **more):
        return self.end(self.start(script, **more))

    @staticmethod
    def until(what, attempt):
        deadline, pause = time.monotonic() + PATIENCE, 0.1
        while not (result := attempt()):
            if time.monotonic() > deadline:
                raise Failed(what)
            time.sleep(pause := min(2 * pause, 2))
        return result

    def succeed(self, script, **more):
        def attempt():
            code, out = self.run(script, **more)
            return code == 0 and [out]
        return self.until(f'{script} keeps failing', attempt)[0]

    def shows(self, pattern):
        return re.search(pattern, self.succeed(self.row.probe), re.MULTILINE | re.DOTALL)

    def prepare(self):
        self.said.clear()
        self.succeed(self.row.setup)
        self.until('it looks done before the command', lambda: not self.shows(self.row.done))

    def judge(self, *codes):
        row = self.row
        if 0 in codes:  # reads may lag behind a change, so that is waited for
            self.until('exit code 0, but it has not happened', lambda: self.shows(row.done))
        if row.always and not (row.adds and len(codes) > 1):
            self.until(f'{row.always} no longer holds', lambda: self.shows(row.always))
        if 0 not in codes and not row.swaps:
            self.until('running it again does not help', lambda: self.run(row.command) and self.shows(row.done))
            if row.always and not row.adds:
                self.until(f'{row.always} does not hold after the second run', lambda: self.shows(row.always))

    def relay(self, **hooks):
        return relayed(self.cluster, **hooks) if self.cluster else contextlib.nullcontext({})

    def at_once(self, *scripts):
        """Behind relays, both have read the state before either changes it."""
        both = threading.Barrier(2)

        def meet():
            with contextlib.suppress(threading.BrokenBarrierError):
                both.wait(3)

        def run(script):
            with self.relay(before=meet) as environment:
                code = self.run(script, **environment)[0]
            both.abort()
            return code
        with ThreadPoolExecutor() as pool:
            codes = list(pool.map(run, scripts))
        if 0 not in codes:
            raise Failed('both have failed')
        return codes

    # ---- the mistakes

    def twice_at_once(self):
        self.prepare()
        begin = time.monotonic()
        codes = self.at_once(self.row.command, self.row.command)
        self.seconds = time.monotonic() - begin
        if not self.row.swaps:
            self.judge(*codes)
        if self.row.rival:
            self.prepare()
            own, other = self.at_once(self.row.command, self.row.rival[0])
            self.judge(own)
            self.until('the other change is lost', lambda: other != 0 or self.shows(self.row.rival[1]))

    def interrupted(self):
        """By Ctrl-C: after its first change or, without a relay, after half of its time."""
        self.prepare()
        changed, signalled = threading.Event(), threading.Event()
        with self.relay(after=lambda: changed.set() or signalled.wait()) as environment:
            process = self.start('trap : INT; ' + self.row.command, **environment)
            changed.wait(10 if self.cluster else self.seconds / 2)
            os.killpg(process.pid, signal.SIGINT)
            signalled.set()
            code = self.end(process)[0]
        self.judge(code)

    def without_its_reply(self):
        self.prepare()
        # A master answers 503 if it has lost its coordinator's reply.
        with self.relay(after=lambda: False, status=503 if self.row.swaps else 0) as environment:
            code = self.run(self.row.command, **environment)[0]
        self.judge(code)

    def on_a_similar_name(self):
        """The beginning of its name: first there is no such thing, then there is."""
        if self.row is REBALANCE:
            return
        self.prepare()
        before, similar = self.succeed(self.row.probe), self.name.rpartition('-')[0]
        self.run(self.row.command, N=similar or self.name[:-1])
        if similar:
            self.succeed(f'mkdir -p similar; cd similar; {self.row.setup}', N=similar)
            self.succeed(f'cd similar; {self.row.command}', N=similar)
            self.run(f'cd similar; {self.row.cleanup}', N=similar)
        if self.succeed(self.row.probe).split() != before.split():  # other rows widen its columns
            raise Failed(f'it was {before}')


def make_mistakes(trials, partition, only='', width=20):
    """Prints each failure, and returns their number. `partition` is a context manager."""
    failures = []

    def for_each(name, act):
        def attempt(trial):
            try:
                act(trial)
            except Failed as error:
                failures.append(error)
                said = ''.join(trial.said[:4] + trial.said[4:][-3:])
                print(f'FAILED {trial.row.command} {name}: {error}\n{said}', flush=True)
        begin = time.monotonic()
        with ThreadPoolExecutor(width) as pool:
            list(pool.map(attempt, trials))
        print(f'{len(trials)} commands {name}: {time.monotonic() - begin:.0f} s', flush=True)

    for mistake in Trial.twice_at_once, Trial.interrupted, Trial.without_its_reply, Trial.on_a_similar_name:
        if mistake is Trial.without_its_reply and not trials[0].cluster:
            print('skipped lost replies: they need a relay, which only a local cluster has', flush=True)
        elif re.search(only, mistake.__name__):
            for_each(mistake.__name__.replace('_', ' '), mistake)
    if re.search(only, 'partition'):
        for_each('before the partition', Trial.prepare)
        with partition():
            started = {trial: trial.start(trial.row.command) for trial in trials}
            time.sleep(PARTITION_SECONDS)
        for_each('in a partition', lambda trial: trial.judge(trial.end(started[trial])[0]))
    for_each('cleaned up', lambda trial: trial.run(trial.row.cleanup))
    return len(failures)


def trials_of(rows, *where):
    return [Trial(row, f'm{number}x-eu', *where) for number, row in enumerate(rows)]


def path_with(synod, directory):
    os.mkdir(f'{directory}/bin')
    os.symlink(os.path.abspath(synod), f'{directory}/bin/synod')
    return f'{directory}/bin:{os.environ["PATH"]}'


@contextlib.contextmanager
def without_coordinator(cluster):
    """To the other servers a frozen one is one that is cut off."""
    pid = cluster.of_role('coordinator')[0]['pid']
    os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(pid, signal.SIGCONT)


def redirects_are_waited_out(cluster):
    """In an election, the supposed leader may name yet another one."""
    for command in 'job', 'user':
        with relayed(cluster, redirects=2) as environment:
            cluster.run(command, 'ls', '--dir', environment['SYNOD_DIR'])


def a_leader_may_die_behind_a_standby(cluster):
    """The standby then answers 502."""
    path = os.path.join(cluster.directory, 'forwarded.json')
    with open(path, 'w', encoding='utf-8') as file:
        file.write('{"id": "/forwarded", "cmd": "exec sleep 1000", "cpus": 0.01, "mem": 16}')
    with relayed(cluster, after=lambda: False, status=502) as environment:
        cluster.run('apply', '--dir', environment['SYNOD_DIR'], path)
    cluster.run('delete', 'forwarded')


def local_trials(cluster, rows, path, directory):
    environment = {'PATH': path, 'SYNOD_DIR': cluster.directory, 'AGENTS': 'a1 a2', 'IMAGE': 'sleeper',
                   'AUTH': f'--dir {cluster.directory}'}
    if rows[0] not in ROWS:
        return [Trial(rows[0], 'a2', environment, directory, cluster)]
    if why_not := why_no_images(cluster.addresses('agent')):
        print(f'skipped Compose: {why_not}')
        rows = [row for row in rows if not row.command.startswith('compose')]
    return trials_of(rows, environment, directory, cluster)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--only', default='')
    parser.add_argument('--mistake', default='')
    options = parser.parse_args()
    with contextlib.ExitStack() as stack, ThreadPoolExecutor() as pool:
        hub = stack.enter_context(contextlib.closing(Hub()))
        hub.push('sleeper', Image({'Env': ['PATH=/usr/bin:/bin']}, [shell_files('sleep')]))
        path, runs = path_with(options.synod, hub.directory), []
        for group in ROWS, [DRAIN], [REBALANCE]:
            if rows := [row for row in group if re.search(options.only, row.command)]:
                cluster = stack.enter_context(Cluster(options.synod, coordinators=1, masters=1, agents=2, services=1))
                redirects_are_waited_out(cluster)
                if group is ROWS:
                    a_leader_may_die_behind_a_standby(cluster)
                runs.append(pool.submit(make_mistakes, local_trials(cluster, rows, path, hub.directory),
                                        functools.partial(without_coordinator, cluster), options.mistake))
        failures = sum(run.result() for run in runs)
        if failures:
            raise Failed(f'{failures} trials have failed')
    return 0


if __name__ == '__main__':
    sys.exit(main())
