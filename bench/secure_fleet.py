"""What a secure cluster of real nodes costs its leading master: at rest, for a start of many tasks, and for `status`.
Then the leader changes and a zone is lost, which must restart no task elsewhere.

Each node is a network namespace of this machine, and each worker has a file system of its own.
They are joined by `synod join --token`.
Elapsed times mean something only on a quiet machine.
"""
import argparse
import asyncio
import collections
import os
import pathlib
import resource
import signal
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Coroutine
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / 'test/system'))
from cluster import Failed, wait_for  # noqa: E402
from fleet import CONTROL_PLANE, Fleet, cpu_seconds  # noqa: E402
from namespaces import CLIENTS, enter  # noqa: E402
from simulated_nodes import NETWORK, ZONES, SimulatedNodes, network_of  # noqa: E402

SETTLE_SECONDS = 10
SCREEN_LINES = 24
NODE_TIMEOUT_SECONDS = 25  # by then the master has judged every node
TASK = 'sleep 86399'


def leader(fleet: Fleet) -> int | None:
    masters = fleet.document(1, 'status').get('masters', [])
    addresses = [one['address'].partition(':')[0] for one in masters if one['leader']]
    return next((n for n in CONTROL_PLANE if fleet.switch.address(n) in addresses), None)


def resident_mib(pid: int) -> float:
    return int(pathlib.Path(f'/proc/{pid}/statm').read_text().split()[1]) * os.sysconf('SC_PAGE_SIZE') / 2**20


def tasks_of(fleet: Fleet, number: int) -> set[int]:
    def is_task(pid: int) -> bool:
        try:
            return pathlib.Path(f'/proc/{pid}/cmdline').read_text().split('\0')[:-1] == TASK.split()
        except OSError:
            return False
    return set(filter(is_task, fleet.pids(number)))


def give_disk(folder: str) -> None:
    """On one file system, each agent's disk guard would reserve space there, and search the others' files."""
    os.mkdir(folder)
    subprocess.run(['mkfs.ext4', '-q', '-E', 'lazy_journal_init', f'{folder}.disk', '8G'], check=True,
                   stdout=subprocess.DEVNULL)
    subprocess.run(['mount', '-o', 'loop,noinit_itable', f'{folder}.disk', folder], check=True)
    os.rmdir(f'{folder}/lost+found')


def rest(fleet: Fleet, master: int, seconds: int, what: str) -> None:
    time.sleep(SETTLE_SECONDS)
    before = cpu_seconds(master)
    time.sleep(seconds)
    share = (cpu_seconds(master) - before) / seconds
    handshakes = fleet.handshakes(10).total()  # apart, because capturing slows every packet
    print(f'{what}: the leader needs {share:.1%} of a core and {resident_mib(master):.0f} MiB; '
          f'{handshakes / 10:.1f} TLS handshakes a second in the cluster', flush=True)


def start(fleet: Fleet, master: int, count: int) -> None:
    servers = [master] + [fleet.pid(n, 'agent') for n in fleet.numbers]
    before, begin = list(map(cpu_seconds, servers)), time.monotonic()
    run = ['run', '--name=fleet', f'--instances={count}', '--cpus=0.01', '--mem=16', '--', f'exec {TASK}']
    said = subprocess.run([*fleet.switch.on(1), fleet.synod, *run], env=fleet.environment[1], capture_output=True,
                          text=True, timeout=900, check=False)
    if said.returncode != 0:
        raise Failed(f'synod run -> {said.returncode}: {said.stdout[-1000:]}{said.stderr[-1000:]}')
    elapsed = time.monotonic() - begin
    used = [cpu_seconds(pid) - earlier for pid, earlier in zip(servers, before)]
    print(f'{count} starts: {used[0]:.1f} s of CPU in the leader, {sum(used[1:]):.1f} s in the real agents; '
          f'{elapsed:.1f} s elapsed', flush=True)


class Simulation:
    """Simulated nodes, in a thread of their own."""

    def __init__(self, fleet: Fleet, master: int, count: int) -> None:
        subprocess.run(['ip', 'route', 'add', 'local', NETWORK, 'dev', 'lo'], check=True)
        for n in fleet.numbers:
            subprocess.run(['ip', '-n', f'host{n}', 'route', 'add', NETWORK, 'via', f'10.0.0.{CLIENTS}'], check=True)
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        self.nodes = SimulatedNodes(fleet.switch.address(master), list(map(fleet.switch.address, CONTROL_PLANE)),
                                    fleet.worker_token, f'{fleet.folder(1)}/node.pem', fleet.directory)
        self.loop = asyncio.new_event_loop()
        threading.Thread(target=self.loop.run_forever, daemon=True).start()
        begin = time.monotonic()
        self.run(self.nodes.join(count))
        if count:
            print(f'{count} simulated nodes have joined in {time.monotonic() - begin:.0f} s', flush=True)

    def run(self, work: Coroutine[Any, Any, Any]) -> Any:
        result = asyncio.run_coroutine_threadsafe(work, self.loop).result(1800)
        self.nodes.check()
        return result

    def print_errors(self) -> None:
        errors, self.nodes.errors = self.nodes.errors, collections.Counter()
        for text, count in errors.most_common(5):
            print(f'  simulated nodes tried again {count} times after: {text}', flush=True)


def all_tasks(fleet: Fleet, simulation: Simulation) -> dict[int | bytes, int]:
    """The zone of each task that runs, by its pid or id."""
    real = {pid: n % ZONES for n in fleet.numbers for pid in tasks_of(fleet, n)}
    return real | simulation.run(simulation.nodes.tasks())


def demand_kept(what: str, before: set[int | bytes], after: set[int | bytes]) -> None:
    print(f'{what}: {len(before & after)} of {len(before)} tasks kept running', flush=True)
    if not before or not before <= after:
        raise Failed('tasks were restarted')


def time_status(fleet: Fleet, seen_from: int) -> None:
    took = []
    for _ in range(5):
        begin = time.monotonic()
        lines = fleet.ask(seen_from, 'status').stdout.splitlines()
        took.append(time.monotonic() - begin)
    print(f'status: {len(lines)} lines after {statistics.median(took):.2f} s, at worst {max(took):.2f} s',
          *lines[:SCREEN_LINES], sep='\n', flush=True)


def end_rebalancing(fleet: Fleet, simulation: Simulation, count: int) -> None:
    """Its moves would count as restarts."""
    fleet.ask(1, 'rebalance', '--auto', 'off').check_returncode()
    fleet.await_health('Healthy')
    wait_for('the last move', lambda: len(all_tasks(fleet, simulation)) == count, 120, 1)


def fail_over(fleet: Fleet, simulation: Simulation, number: int) -> None:
    before, begin = set(all_tasks(fleet, simulation)), time.monotonic()
    os.kill(fleet.pid(number, 'master'), signal.SIGKILL)
    wait_for('another leader', lambda: leader(fleet) not in (None, number), 120, 1)
    wait_for('the simulated nodes', lambda: simulation.run(simulation.nodes.are_registered()), 120, 0.5)
    fleet.await_health('Healthy')
    took = time.monotonic() - begin
    time.sleep(NODE_TIMEOUT_SECONDS)
    after = set(all_tasks(fleet, simulation))
    demand_kept(f'a change of leader, healthy after {took:.0f} s', before, after)
    if after != before:
        raise Failed(f'{len(after - before)} more tasks were started')


def lose_zone(fleet: Fleet, simulation: Simulation) -> None:
    """With its control plane node, which has the leading master."""
    zone = wait_for('a leader', lambda: leader(fleet)) % ZONES
    before, begin = all_tasks(fleet, simulation), time.monotonic()
    for side in 'saddr', 'daddr':
        fleet.switch.filter(f'add rule bridge faults loss ip {side} {network_of(zone)} drop')
    simulation.run(simulation.nodes.power_off(zone))
    lost = [n for n in fleet.numbers if n % ZONES == zone]
    for n in lost:
        fleet.switch.unplug(n)
    for n in lost:
        fleet.power_off(n)
    wait_for('the replacements', lambda: len(all_tasks(fleet, simulation)) >= len(before), 600, 2)
    took = time.monotonic() - begin
    time.sleep(NODE_TIMEOUT_SECONDS)
    elsewhere = {task for task, at in before.items() if at != zone}
    demand_kept(f'the loss of a zone, whose {len(before) - len(elsewhere)} tasks were replaced after {took:.0f} s',
                elsewhere, set(all_tasks(fleet, simulation)))
    time_status(fleet, next(n for n in CONTROL_PLANE if n not in lost))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    parser.add_argument('--nodes', type=int, default=60, choices=range(3, CLIENTS), metavar=f'3..{CLIENTS - 1}')
    parser.add_argument('--simulated', type=int, default=0, help='further nodes')
    parser.add_argument('--tasks', type=int, default=300)
    parser.add_argument('--seconds', type=int, default=30, help='of each measurement at rest')
    parser.add_argument('--no-faults', action='store_true', help='without the change of leader and the loss of a zone')
    options = parser.parse_args()
    enter()
    fleet = Fleet(options.synod, options.nodes)
    for number in set(fleet.numbers) - set(CONTROL_PLANE):
        give_disk(fleet.folder(number))
    with fleet.running():
        number = wait_for('a leader', lambda: leader(fleet))
        master = fleet.pid(number, 'master')
        print(f'{options.nodes} real nodes in {fleet.directory}; the leader has pid {master}', flush=True)
        simulation = Simulation(fleet, number, options.simulated)
        try:
            rest(fleet, master, options.seconds, 'without tasks')
            start(fleet, master, options.tasks)
            reports, begin = simulation.nodes.reports, time.monotonic()
            rest(fleet, master, options.seconds, 'with the tasks')
            if options.simulated:
                print(f'{(simulation.nodes.reports - reports) / (time.monotonic() - begin):.0f} simulated reports a '
                      f'second, of {options.simulated // 2} that were due; '
                      f'{simulation.nodes.table_bytes / 1e6:.0f} MB of service tables so far')
            time_status(fleet, 1)
            if not options.no_faults:
                end_rebalancing(fleet, simulation, options.tasks)
                simulation.print_errors()
                fail_over(fleet, simulation, number)
                simulation.print_errors()
                lose_zone(fleet, simulation)
        finally:
            simulation.print_errors()


if __name__ == '__main__':
    main()
