#!/usr/bin/env python3
"""What cannot start on one machine starts on another one, within seconds.

    starts_elsewhere.py --synod PROGRAM

Three agents: the first cannot get the files of a task, and then its disk is full; a stranger holds the first ports of
the second; the third is sound.
"""
import argparse
import os
import socket
import subprocess
import sys
import time
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Failed, free_base_port, wait_for  # noqa: E402
from wanted import World  # noqa: E402

SKIPPED = 77
SECONDS_MAX = 60  # on a machine that does much else
PORTS_EACH = 5
STRANGERS_PORTS = 2
# Ends at once where somebody else listens.
SERVE = ('exec /usr/bin/python3 -c "import os, socket, time; s = socket.socket(); '
         "s.bind(('127.0.0.1', int(os.environ['PORT0']))); s.listen(); time.sleep(100000)\"")


class Machines(World):
    def __init__(self, synod: str, base: int) -> None:
        super().__init__(synod, base)
        self.ports = {name: base + 30 + i for i, name in enumerate(['m1', 'a1', 'a2', 'a3', 's1'])}
        self.task_ports = base + 35
        for folder in ('a1', 'files'):
            os.makedirs(f'{self.directory}/{folder}')
        with open(f'{self.directory}/files/tool', 'w') as f:
            f.write('exec sleep 100000\n')

    def ports_of(self, name: str) -> list[int]:
        first = self.task_ports + PORTS_EACH * (int(name[1:]) - 1)
        return list(range(first, first + PORTS_EACH))

    def start(self, name: str) -> None:
        if name[0] != 'a':
            super().start(name)
            return
        ports = self.ports_of(name)
        command = [self.synod, 'agent', '--ip=127.0.0.1', f'--port={self.ports[name]}', f'--master={self.zk}',
                   f'--work_dir={self.directory}/{name}', f'--hostname={name}', '--zk_session_timeout=2secs',
                   '--disk_watch_interval=1secs', '--disk_reserve_mb=8',
                   f'--resources=cpus:4;mem:4096;disk:1024;ports:[{ports[0]}-{ports[-1]}]']
        if name == 'a1':  # a small disk of its own, and other files than the rest of the world has
            command = ['unshare', '--mount', '/bin/sh', '-c', 'mount -t tmpfs -o size=64m none "$0/a1" && '
                       'mount -t tmpfs none "$0/files" && exec "$@"', self.directory, *command]
        with open(f'{self.directory}/{name}.log', 'a') as log:
            self.processes[name] = subprocess.Popen(command, stderr=log, stdout=log, env=self.environment)

    def fill_disk(self) -> None:
        """What is left of it, to the last byte."""
        with open(f'/proc/{self.processes["a1"].pid}/root{self.directory}/a1/filler', 'wb', buffering=0) as filler:
            for size in (1 << 20, 1 << 12, 1):
                try:
                    while True:
                        filler.write(bytes(size))
                except OSError:
                    continue

    def tasks(self, name: str) -> list[Any]:
        answer = self.ask('s', f'/v2/apps/{name}') or {'app': {'tasks': []}}
        return [task for task in answer['app']['tasks'] if task['state'] == 'TASK_RUNNING']

    def put(self, name: str, **more: Any) -> float:
        app = {'id': f'/{name}', 'cpus': 0.1, 'mem': 32, 'portDefinitions': [], **more}
        wait_for(f'{name} to be taken', lambda: self.ask('s', '/v2/apps', method='POST', body=app))
        return time.monotonic()

    def all_run(self, name: str, instances: int, began: float, where: set[str]) -> None:
        try:
            wait_for(f'{name} to run', lambda: len(self.tasks(name)) == instances, timeout=SECONDS_MAX)
        except Failed as failure:
            raise Failed(f'{failure}\n{self.command("ps")}{self.command("explain", name)}') from failure
        hosts = {task['host'] for task in self.tasks(name)}
        if not hosts <= where:
            raise Failed(f'{name} runs on {hosts}, not on {where}')
        print(f' {name}: {instances} run after {time.monotonic() - began:.1f} s, on {sorted(hosts)}', flush=True)


def play(world: Machines) -> None:
    wait_for('the agents', lambda: (world.ask('m', '/state') or {}).get('activated_slaves') == 3)
    began = world.put('tool', cmd='exec sh tool', instances=6, fetch=[{'uri': f'file://{world.directory}/files/tool'}])
    world.all_run('tool', 6, began, {'a2', 'a3'})
    strangers = []
    for port in world.ports_of('a2')[:STRANGERS_PORTS]:
        strangers.append(socket.create_server(('127.0.0.1', port)))
    began = world.put('api', cmd=SERVE, instances=4, portDefinitions=[{'port': 0}])
    world.all_run('api', 4, began, {'a1', 'a2', 'a3'})
    for stranger in strangers:
        stranger.close()
    world.fill_disk()
    began = world.put('web', cmd='exec sleep 100000', instances=6)
    # The full one may take what it has kept room for; the others take the rest.
    world.all_run('web', 6, began, {'a1', 'a2', 'a3'})


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--base-port', type=int, help='first of 50 free ports')
    options = parser.parse_args()
    if subprocess.run(['unshare', '--mount', 'true'], capture_output=True).returncode != 0:
        print('starts_elsewhere: skipped: no mounts of its own can be made')
        return SKIPPED
    try:
        with Machines(options.synod, options.base_port or free_base_port()) as world:
            play(world)
    except Failed as failure:
        print(f'starts_elsewhere: FAILED: {failure}', file=sys.stderr)
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
