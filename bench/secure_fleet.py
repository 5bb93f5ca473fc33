"""What a secure cluster of real nodes costs its leading master: at rest, for a start of many tasks, and for `status`.

Each node is a network namespace of this machine, joined by `synod join --token`.
Elapsed times mean something only on a quiet machine.
"""
import argparse
import asyncio
import os
import pathlib
import resource
import signal
import subprocess
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / 'test/system'))
from cluster import Failed, wait_for  # noqa: E402
from fleet import CONTROL_PLANE, Fleet, cpu_seconds  # noqa: E402
from namespaces import CLIENTS, enter  # noqa: E402
from simulated_nodes import NETWORK, SimulatedNodes  # noqa: E402

SETTLE_SECONDS = 10
TASK = 'sleep 86399'


def leader(fleet: Fleet) -> int | None:
    masters = fleet.document(1, 'status').get('masters', [])
    addresses = [one['address'].partition(':')[0] for one in masters if one['leader']]
    return next((n for n in CONTROL_PLANE if fleet.switch.address(n) in addresses), None)


def resident_mib(pid: int) -> float:
    return int(pathlib.Path(f'/proc/{pid}/statm').read_text().split()[1]) * os.sysconf('SC_PAGE_SIZE') / 2**20


def tasks(fleet: Fleet) -> set[int]:
    def is_task(pid: int) -> bool:
        try:
            return pathlib.Path(f'/proc/{pid}/cmdline').read_text().split('\0')[:-1] == TASK.split()
        except OSError:
            return False
    return {pid for n in fleet.numbers for pid in fleet.pids(n) if is_task(pid)}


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
    subprocess.run([*fleet.switch.on(1), fleet.synod, *run], env=fleet.environment[1], stdout=subprocess.DEVNULL,
                   timeout=900, check=True)
    elapsed = time.monotonic() - begin
    used = [cpu_seconds(pid) - earlier for pid, earlier in zip(servers, before)]
    print(f'{count} starts: {used[0]:.1f} s of CPU in the leader, {sum(used[1:]):.1f} s in the real agents; '
          f'{elapsed:.1f} s elapsed', flush=True)


def simulate(fleet: Fleet, master: int, count: int) -> SimulatedNodes:
    subprocess.run(['ip', 'route', 'add', 'local', NETWORK, 'dev', 'lo'], check=True)
    for n in fleet.numbers:
        subprocess.run(['ip', '-n', f'host{n}', 'route', 'add', NETWORK, 'via', f'10.0.0.{CLIENTS}'], check=True)
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    nodes = SimulatedNodes(f'10.0.0.{master}', fleet.worker_token, f'{fleet.folder(1)}/node.pem', fleet.directory)
    loop = asyncio.new_event_loop()
    threading.Thread(target=loop.run_forever, daemon=True).start()
    asyncio.run_coroutine_threadsafe(nodes.join(count), loop).result(1800)
    return nodes


def fail_over(fleet: Fleet, number: int) -> None:
    before = tasks(fleet)
    os.kill(fleet.pid(number, 'master'), signal.SIGKILL)
    wait_for('another leader', lambda: leader(fleet) not in (None, number), 120, 1)
    fleet.await_health('Healthy')
    after = tasks(fleet)
    print(f'a change of leader: {len(before & after)} of {len(before)} tasks kept running', flush=True)
    if not before or after != before:
        raise Failed('the tasks have changed')


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    parser.add_argument('--nodes', type=int, default=60, choices=range(3, CLIENTS), metavar=f'3..{CLIENTS - 1}')
    parser.add_argument('--simulated', type=int, default=0, help='further nodes; then the leader does not change')
    parser.add_argument('--tasks', type=int, default=300)
    parser.add_argument('--seconds', type=int, default=30, help='of each measurement at rest')
    options = parser.parse_args()
    enter()
    with Fleet(options.synod, options.nodes).running() as fleet:
        number = wait_for('a leader', lambda: leader(fleet))
        master = fleet.pid(number, 'master')
        simulated = simulate(fleet, number, options.simulated)
        print(f'{options.nodes} real and {options.simulated} simulated nodes; the leader has pid {master}', flush=True)
        rest(fleet, master, options.seconds, 'without tasks')
        start(fleet, master, options.tasks)
        reports, begin = simulated.reports, time.monotonic()
        rest(fleet, master, options.seconds, 'with the tasks')
        simulated.check()
        if options.simulated:
            print(f'{(simulated.reports - reports) / (time.monotonic() - begin):.0f} simulated reports a second, '
                  f'of {options.simulated // 2} that were due')
        begin = time.monotonic()
        lines = fleet.ask(1, 'status').stdout.count('\n')
        print(f'status: {lines} lines; {time.monotonic() - begin:.1f} s elapsed', flush=True)
        if not options.simulated:
            fail_over(fleet, number)


if __name__ == '__main__':
    main()
