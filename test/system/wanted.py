#!/usr/bin/env python3
"""What runs is what is wanted: real processes are counted while agents stay away too long and leaders fall.

    wanted.py --synod PROGRAM

One coordinator, two masters that give an agent up after five seconds, two agents, two service schedulers.
"""
import argparse
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import urllib.request
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import jobs  # noqa: E402
from cluster import Failed, free_base_port, wait_for  # noqa: E402
from servers import Server  # noqa: E402
from v1_framework import Framework  # noqa: E402

INSTANCES = 4
# What stays as it should for so long is taken to stay.
CALM_SECONDS = 1.0
GIVEN_UP_AFTER = ['--agent_ping_timeout=1secs', '--max_agent_ping_timeouts=5', '--agent_reregister_timeout=3secs']


class World:
    def __init__(self, synod: str, base: int) -> None:
        self.synod = os.path.abspath(synod)
        self.directory = tempfile.mkdtemp(prefix='synod_test_')
        self.environment = {**os.environ, 'SYNOD_CLUSTER': self.directory}
        self.coordinator = Server(self.synod, os.path.join(self.directory, 'coordinators'), base, 1, 1)
        self.zk = f'zk://127.0.0.1:{base + 1}/mesos'
        self.ports = {name: base + 31 + i for i, name in enumerate(['m1', 'm2', 'a1', 'a2', 's1', 's2'])}
        self.task_ports = base + 40
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.wanted: dict[int, int] = {}  # seconds of each app's sleep, which tell its processes -> how many

    def __enter__(self) -> 'World':
        self.coordinator.environment = {'SYNOD_CLUSTER': self.directory}
        self.coordinator.start()
        for name in self.ports:
            self.start(name)
        return self

    def __exit__(self, kind: type[BaseException] | None, value: object, trace: object) -> None:
        for pid in self.ours():  # executors and tasks outlive their agents
            try:
                os.kill(pid, signal.SIGKILL)
            except ProcessLookupError:
                pass
        for process in [*self.processes.values(), self.coordinator.process]:
            process.wait()
        if kind is None:
            shutil.rmtree(self.directory, ignore_errors=True)
        else:
            print(f'kept: {self.directory}')

    def ours(self) -> list[int]:
        mark = f'SYNOD_CLUSTER={self.directory}'.encode()
        found = []
        for pid in filter(str.isdigit, os.listdir('/proc')):
            try:
                with open(f'/proc/{pid}/environ', 'rb') as f:
                    if mark in f.read().split(b'\0'):
                        found.append(int(pid))
            except OSError:
                continue
        return found

    def start(self, name: str) -> None:
        role = {'m': 'master', 'a': 'agent', 's': 'services'}[name[0]]
        arguments = [role, '--ip=127.0.0.1', f'--port={self.ports[name]}', '--zk_session_timeout=2secs']
        arguments.append(f'--master={self.zk}' if role == 'agent' else f'--zk={self.zk}')
        if role != 'services':
            arguments.append(f'--work_dir={self.directory}/{name}')
        if role == 'master':
            arguments += GIVEN_UP_AFTER
        if role == 'agent':
            first = self.task_ports + (0 if name == 'a1' else 5)
            arguments += ['--hostname=127.0.0.1', f'--attributes=name:{name}',
                          f'--resources=cpus:4;mem:4096;disk:1024;ports:[{first}-{first + 4}]']
        with open(f'{self.directory}/{name}.log', 'a') as log:
            self.processes[name] = subprocess.Popen([self.synod, *arguments], stderr=log, stdout=log,
                                                    env=self.environment)

    def end(self, name: str) -> None:
        self.processes[name].kill()
        self.processes[name].wait()

    # --- what is said

    def get(self, port: int, path: str, method: str = 'GET', body: object = None) -> Any:
        request = urllib.request.Request(f'http://127.0.0.1:{port}{path}', method=method,
                                         data=None if body is None else json.dumps(body).encode(),
                                         headers={'Content-Type': 'application/json'})
        with urllib.request.urlopen(request, timeout=2) as answer:
            return json.load(answer)

    def ask(self, role: str, path: str, **more: Any) -> Any:
        """Of whoever leads; None if nobody does at the moment."""
        for name, port in self.ports.items():
            if name[0] == role and self.processes[name].poll() is None:
                try:
                    return self.get(port, path, **more)
                except (OSError, ValueError):
                    continue
        return None

    def leader(self) -> str | None:
        state = self.ask('m', '/state')
        return state and next((name for name, port in self.ports.items() if state['leader'].endswith(f':{port}')), None)

    def listed(self) -> list[str] | None:
        """Tasks that the leading master says are alive."""
        state = self.ask('m', '/state')
        return state and sorted(task['id'] for framework in state['frameworks'] for task in framework['tasks']
                                if task['state'] in ('TASK_STAGING', 'TASK_STARTING', 'TASK_RUNNING', 'TASK_KILLING'))

    def command(self, *arguments: str) -> str:
        leader = wait_for('a leader', self.leader)
        out = subprocess.run([self.synod, *arguments, f'--master=127.0.0.1:{self.ports[leader]}'], capture_output=True,
                             text=True, timeout=60)
        if out.returncode != 0:
            raise Failed(f'synod {" ".join(arguments)} -> {out.returncode}: {out.stdout}{out.stderr}')
        return out.stdout

    def busiest(self) -> str:
        """The agent with most of the tasks. On a machine that stalls, agents are given up without our doing."""
        apps = wait_for('the apps', lambda: self.ask('s', '/synod/v1/services'))['apps']
        hosts = [task['agent'] for app in apps for task in app['tasks']]
        return max(['a1', 'a2'], key=hosts.count)

    # --- what is

    def runs(self, seconds: int) -> int:
        """How many processes of the app there really are."""
        count = 0
        for pid in self.ours():
            try:
                with open(f'/proc/{pid}/cmdline', 'rb') as f:
                    count += f.read() == b'sleep\0%d\0' % seconds
            except OSError:
                continue
        return count

    def want(self, name: str, instances: int) -> int:
        seconds = 100_000 + len(self.wanted)
        app = {'id': f'/{name}', 'cmd': f'exec sleep {seconds}', 'cpus': 0.1, 'mem': 32, 'instances': instances,
               'portDefinitions': []}
        # An answer that came too late is no refusal.
        wait_for(f'{name} to be taken', lambda: self.ask('s', '/v2/apps', method='POST', body=app) or
                 self.ask('s', f'/v2/apps/{name}'))
        self.wanted[seconds] = instances
        return seconds

    def is_right(self) -> bool:
        listed = self.listed()
        return listed is not None and len(listed) == sum(self.wanted.values()) and \
            all(self.runs(seconds) == count for seconds, count in self.wanted.items())

    def becomes_right(self, when: str, timeout: float = 60.0) -> None:
        started = time.monotonic()
        deadline = started + timeout
        calm_since = None
        while calm_since is None or time.monotonic() - calm_since < CALM_SECONDS:
            now = time.monotonic()
            if not self.is_right():
                calm_since = None
            elif calm_since is None:
                calm_since = now
            if now > deadline and calm_since is None:
                raise Failed(f'{when}: {self.wanted} wanted, {[self.runs(s) for s in self.wanted]} run, '
                             f'listed: {self.listed()}')
            time.sleep(0.05)
        print(f' {when:60} {calm_since - started:5.1f} s', flush=True)


def an_agent_returns_to_another_master(world: World, app: int) -> None:
    """The master that gave it up, and knew what ran there, has fallen meanwhile."""
    silent = world.processes[world.busiest()].pid
    os.kill(silent, signal.SIGSTOP)
    try:
        wait_for('what the silent agent ran to be replaced', lambda: world.runs(app) > INSTANCES)
        fallen = wait_for('a leader', world.leader)
        world.end(fallen)
        wait_for('another master', lambda: world.leader() not in (None, fallen))
    finally:
        os.kill(silent, signal.SIGCONT)
    world.becomes_right('an agent returns to another master')
    world.start(fallen)


def a_master_dies_with_an_agent(world: World, app: int) -> None:
    """The next master knows of the agent alone, and not what ran there."""
    master, agent = wait_for('a leader', world.leader), world.busiest()
    world.end(agent)
    world.end(master)
    wait_for('what the dead agent ran to be replaced', lambda: world.runs(app) > INSTANCES)
    world.start(agent)
    world.start(master)
    world.becomes_right('a master dies with an agent, which returns')


def everything_dies_but_the_agents(world: World) -> None:
    for name in ['m1', 'm2', 's1', 's2']:
        world.end(name)
    for name in ['m1', 'm2', 's1', 's2']:
        world.start(name)
    started = time.monotonic()
    unknown = {'apps': [{'tasksRunning': 0, 'instances': 1}]}
    wait_for('the scheduler to know what runs', lambda: all(
        app['tasksRunning'] == app['instances'] for app in (world.ask('s', '/v2/apps') or unknown)['apps']))
    print(f' {"masters and schedulers fall together: all is known after":60} {time.monotonic() - started:5.1f} s')
    world.becomes_right('masters and schedulers fall together')


def any_task_is_ended_by_its_id(world: World) -> None:
    masters = [f'127.0.0.1:{world.ports[name]}' for name in ('m1', 'm2')]
    framework = Framework(masters, command='exec sleep 90000', interval=1000, name='another').start()
    try:
        wait_for('a task of another framework', lambda: world.runs(90000) == 1)

        def is_listed() -> bool:  # what the master shows may be some milliseconds old
            ps = world.command('ps')
            return 'chaos-1' in ps and 'of another' in ps
        wait_for('synod ps to list it', is_listed)
        framework.launching = False
        world.command('kill', '--task', 'chaos-1')
        wait_for('its end', lambda: world.runs(90000) == 0)
        wait_for('its framework to hear of it', lambda: framework.states['chaos-1'][-1] == 'TASK_KILLED')
    finally:
        framework.stop()


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--base-port', type=int, help='first of 50 free ports')
    options = parser.parse_args()
    try:
        with World(options.synod, options.base_port or free_base_port()) as world:
            wait_for('both agents', lambda: (world.ask('m', '/state') or {}).get('activated_slaves') == 2)
            app = world.want('web', INSTANCES)
            world.becomes_right('it starts')
            an_agent_returns_to_another_master(world, app)
            a_master_dies_with_an_agent(world, app)
            everything_dies_but_the_agents(world)
            any_task_is_ended_by_its_id(world)
            jobs.every_start_runs_once(world)
            jobs.commands(world)
            world.becomes_right('after all')
    except Failed as failure:
        print(f'wanted: FAILED: {failure}', file=sys.stderr)
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
