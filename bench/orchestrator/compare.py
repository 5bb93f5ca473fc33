#!/usr/bin/env python3
"""Start-up, cost at rest, task starts, a rolling update and each kind of failover, beside Nomad. Needs root.

Both systems use mutual TLS and access control. Synod also runs without them, for comparison.
All runs in a network namespace without a route out. Nomad's cloud probes and update check are off.
A task counts as running when its own command has written a line.
"""

import argparse
import concurrent.futures
import contextlib
import glob
import os
import random
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from typing import Callable

from systems import Nomad, Synod, System, processes, send

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../test/system'))
sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), '..'))
from cluster import wait_for  # noqa: E402
from namespaces import enter, run  # noqa: E402
from powered_off import powered_off  # noqa: E402

Rows = dict[str, float]
# The floor: the same command into a cgroup of its own, and nothing else.
FORK_LOOP = r'''my ($groups, $count, $command) = @ARGV;
for my $i (1 .. $count) { mkdir "$groups/$i" or die $!; next if fork;
  open my $group, ">", "$groups/$i/" . (-e "$groups/tasks" ? "tasks" : "cgroup.procs"); syswrite $group, 0;
  exec "/bin/sh", "-c", $command }'''


def read(path: str) -> str:
    try:
        with open(path) as file:
            return file.read()
    except OSError:
        return ''


def cpu_seconds(pids: list[int]) -> float:
    """With the children that they have waited for."""
    nanos = sum(
        int((read(path) or '0').split()[0]) for pid in pids for path in glob.glob(f'/proc/{pid}/task/*/schedstat')
    )
    ticks = sum(int(field) for pid in pids for field in read(f'/proc/{pid}/stat').rpartition(')')[2].split()[13:15])
    return nanos / 1e9 + ticks / os.sysconf('SC_CLK_TCK')


def memory_mib() -> float:
    return (
        sum(
            int(line.split()[1])
            for pid in processes()
            for line in read(f'/proc/{pid}/smaps_rollup').splitlines()
            if line.startswith('Pss:')
        )
        / 1024
    )


def percent_of_a_core(pids: list[int], seconds: float) -> float:
    before, began = cpu_seconds(pids), time.monotonic()
    time.sleep(seconds)
    return 100 * (cpu_seconds(pids) - before) / (time.monotonic() - began)


def seconds_of(work: Callable[[], object]) -> float:
    began = time.monotonic()
    work()
    return time.monotonic() - began


def ancestors(pid: int) -> list[int]:
    fields = read(f'/proc/{pid}/stat').rpartition(')')[2].split()
    parent = int(fields[1]) if fields else 0
    return [parent, *ancestors(parent)] if parent > 1 else []


def with_descendants(root: int) -> list[int]:
    return [root, *(pid for pid in processes() if root in ancestors(pid))]


class Bench:
    def __init__(self, system: System, directory: str, options: argparse.Namespace) -> None:
        self.system, self.directory, self.options = system, directory, options
        self.rows: Rows = {}
        self.probes = 0

    def command(self, mark: str) -> str:
        return f'echo $$ >>{self.directory}/{mark}; exec sleep 100000'

    def started(self, mark: str) -> list[int]:
        return [int(word) for word in read(f'{self.directory}/{mark}').split()]

    def await_started(self, mark: str, count: int) -> None:
        wait_for(f'{count} of {mark}', lambda: len(self.started(mark)) >= count, 600, 0.002 if count < 50 else 0.01)

    def run(self, app: str, count: int, mark: str = '') -> None:
        wait_for(app, lambda: self.system.submit(self.system.addresses[0], app, count, self.command(mark or app)), 60)
        self.await_started(mark or app, count)

    def remove(self, app: str, mark: str = '') -> None:
        self.system.remove(app)
        wait_for(f'the end of {app}', lambda: not set(self.started(mark or app)) & set(processes()), 300, 0.3)

    def settled_leaders(self) -> dict[str, int]:
        def leaders() -> dict[str, int]:
            self.system.restarts(True)
            return self.system.leaders()

        found: dict[str, int] = wait_for('all servers', leaders, 120, 0.3)
        return found

    def start(self) -> None:
        self.rows['from nothing until a task runs, s'] = seconds_of(self.system.start) + seconds_of(
            lambda: self.run('first', 1)
        )
        self.remove('first')
        self.system.check_access_control()
        self.settled_leaders()

    def rest(self) -> None:
        time.sleep(3)
        self.rows['at rest: CPU, % of a core'] = percent_of_a_core(processes(), self.options.seconds)
        self.rows['at rest: memory, MiB'] = memory_mib()

    def starts(self) -> None:
        count, memory, cpu = self.options.tasks, memory_mib(), cpu_seconds(processes())
        self.rows[f'{count} tasks: until all run, s'] = seconds_of(lambda: self.run('many', count))
        time.sleep(1)  # their status updates
        self.rows['CPU for each start, ms'] = 1000 * (cpu_seconds(processes()) - cpu) / count
        time.sleep(6)
        self.rows['memory for each task, MiB'] = (memory_mib() - memory) / count
        self.rows['with these asleep: CPU, % of a core'] = percent_of_a_core(processes(), self.options.seconds)
        self.remove('many')

    def update(self) -> None:
        self.run('rolled', 10, 'old')
        time.sleep(3)
        self.rows['rolling update of 10, two at a time, s'] = seconds_of(lambda: self.run('rolled', 10, 'new'))
        time.sleep(3)
        self.remove('rolled', 'new')

    def restart(self) -> None:
        self.run('fragile', 5)
        time.sleep(6)
        took = []
        for i, pid in enumerate(self.started('fragile')):
            os.kill(pid, signal.SIGKILL)
            took.append(seconds_of(lambda: self.await_started('fragile', 6 + i)))
        self.rows['a killed task runs again, s'] = statistics.median(took)
        self.remove('fragile')

    def next_app(self) -> float:
        """Like a client that tries all addresses, and gives up on each after a quarter of a second."""
        self.probes += 1
        app = f'probe{self.probes}'

        def offer(address: str) -> None:
            while not self.started(app) and not self.system.submit(address, app, 1, self.command(app), 0.25):
                time.sleep(0.01)

        with concurrent.futures.ThreadPoolExecutor() as pool:
            for address in self.system.addresses:
                pool.submit(offer, address)
            return seconds_of(lambda: self.await_started(app, 1))

    def failovers(self) -> None:
        for what in 'is killed', 'loses power':
            slowest = {}
            for role in self.settled_leaders():
                took = []
                for _ in range(self.options.rounds):
                    self.settled_leaders()
                    time.sleep(1.5)
                    pid = self.settled_leaders()[role]
                    self.system.restarts(False)
                    machine = with_descendants(pid)  # a master's sentinel would end its session at once
                    began = time.monotonic()
                    with powered_off(machine) if what == 'loses power' else contextlib.nullcontext():
                        send([pid], signal.SIGKILL)
                        self.next_app()
                        took.append(time.monotonic() - began)
                    time.sleep(0.2)
                slowest[role] = statistics.median(took)
                print(
                    f' {self.system.name}: the leader of the {role} {what}: {[round(one, 2) for one in took]}',
                    flush=True,
                )
            self.rows[f'a leader {what}: until a new app runs, s'] = max(slowest.values())
        # Or they would be lost with each agent, and count as degraded for minutes.
        self.settled_leaders()
        for number in range(1, self.probes + 1):
            self.remove(f'probe{number}')

    def lose_agent(self, app: str, restarts: bool, loses_power: bool) -> float:
        self.settled_leaders()
        self.run(app, 1)
        # Anywhere between two heartbeats. Synod's supervisor backs off from an agent that ran for less than 10 s.
        time.sleep((10 if restarts else 3) + random.uniform(0, 5))
        (agent,) = set(ancestors(self.started(app)[0])) & set(self.system.agents())
        self.system.restarts(False)
        machine = with_descendants(agent)
        # The data plane is a service of the node, which outlives its agent.
        killed = [pid for pid in machine if '\0dataplane\0' not in read(f'/proc/{pid}/cmdline')]
        began = time.monotonic()
        with powered_off(machine) if loses_power else contextlib.nullcontext():
            send(killed, signal.SIGKILL)
            time.sleep(0.05)
            self.system.restarts(restarts)
            self.await_started(app, 2)
            took = time.monotonic() - began
        self.remove(app)  # or it counts as degraded for a minute
        return took

    def lost_agent(self) -> None:
        for app, what in (('kept', 'is killed with its task and is started again'),
                          ('moved', 'is killed with its task and stays down'), ('off', 'loses power')):
            took = [self.lose_agent(f'{app}{i}', app == 'kept', app == 'off') for i in range(self.options.rounds)]
            print(f' {self.system.name}: an agent {what}: {[round(one, 2) for one in took]}', flush=True)
            self.rows[f'an agent {what}: until the task runs, s'] = statistics.median(took)

    def overload(self) -> None:
        def elections() -> int:
            return sum(read(log).count(' elected leader with ') for log in glob.glob(f'{self.directory}/*/logs/*'))

        before = elections()
        loops = [subprocess.Popen(['timeout', '20', 'sh', '-c', 'while :; do :; done']) for _ in range(50)]
        for loop in loops:
            loop.wait()
        self.rows['elections during 20 s beside 50 busy loops'] = elections() - before

    def measure(self, steps: list[str]) -> Rows:
        try:
            for step in 'start', *steps:
                getattr(self, step)()
        finally:
            self.system.end()
        return self.rows

    def crowded_agent(self) -> None:
        self.run('asleep', 500)
        time.sleep(8)
        self.rows['an agent with 500 sleeping tasks, % of a core'] = percent_of_a_core(
            self.system.agents(), self.options.seconds
        )
        self.rows['the same with all other processes'] = percent_of_a_core(processes(), self.options.seconds)

    def fork_loop(self) -> None:
        top = '/sys/fs/cgroup' if os.path.exists('/sys/fs/cgroup/cgroup.controllers') else '/sys/fs/cgroup/memory'
        groups, count = tempfile.mkdtemp(prefix='fork_loop_', dir=top), self.options.tasks
        try:
            self.rows[f'a plain loop forks and executes {count}, s'] = seconds_of(
                lambda: subprocess.run(['perl', '-e', FORK_LOOP, groups, str(count), self.command('loop')], check=True)
            ) + seconds_of(lambda: self.await_started('loop', count))
        finally:
            send(self.started('loop'), signal.SIGKILL)
            wait_for('their end', lambda: not set(self.started('loop')) & set(processes()))
            for group in *glob.glob(f'{groups}/*/'), groups:
                with contextlib.suppress(OSError):
                    os.rmdir(group)


STEPS = ['rest', 'starts', 'update', 'restart', 'failovers', 'lost_agent']
OWN_STEPS = ['fork_loop', 'overload', 'crowded_agent']


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--synod', default='build/synod')
    parser.add_argument('--nomad', help="the program, as conda-forge's; without it only Synod is measured")
    parser.add_argument('--tasks', type=int, default=200)
    parser.add_argument('--seconds', type=float, default=10, help='of each measurement at rest')
    parser.add_argument('--rounds', type=int, default=3, help='of each failover')
    parser.add_argument('--systems', default='synod,plaintext,nomad', help='plaintext is Synod without security')
    parser.add_argument('--only', default=','.join(STEPS + OWN_STEPS))
    options = parser.parse_args()
    enter()
    run('ip', 'link', 'set', 'lo', 'up')
    only, synod = options.only.split(','), os.path.abspath(options.synod)

    def measure(make: Callable[[str], System], steps: list[str]) -> tuple[str, Rows]:
        directory = tempfile.mkdtemp(prefix='synod_bench_')
        os.chmod(directory, 0o777)
        system = make(f'{directory}/cluster')
        rows = Bench(system, directory, options).measure([step for step in steps if step in only])
        shutil.rmtree(directory, ignore_errors=True)
        return system.name, rows

    columns: dict[str, Rows] = {}
    systems = options.systems.split(',')
    if 'synod' in systems:
        columns.update([measure(lambda directory: Synod(synod, directory, True), STEPS)])
    if 'synod' in systems and set(OWN_STEPS) & set(only):
        name, own = measure(lambda directory: Synod(synod, directory, True, '--agents=1'), OWN_STEPS)
        columns[name] = {**own, **columns[name]}
    if 'plaintext' in systems:
        columns.update([measure(lambda directory: Synod(synod, directory, False), STEPS)])
    if 'nomad' in systems and options.nomad:
        columns.update([measure(lambda directory: Nomad(os.path.abspath(options.nomad), directory, True), STEPS)])
    print(f'| | {" | ".join(columns)} |\n|{" --- |" * (len(columns) + 1)}')
    for row in next(iter(columns.values())):
        print(f'| {row} | {" | ".join(f"{column[row]:.3g}" if row in column else "" for column in columns.values())} |')


if __name__ == '__main__':
    main()
