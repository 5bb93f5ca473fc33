#!/usr/bin/env python3
"""Machines that become one cluster by `synod join`, each a network namespace with an address of its own.

    joining.py --synod build/synod [--secured]

The first founds it, the second is an agent only, the third and fourth join at once as voters. Then the first
machine is gone with all that it runs, and the others go on. Ends with 77 where it may make no namespaces.
--secured: each has a certificate, and speaks HTTPS.
"""
import argparse
import os
import re
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Failed, wait_for  # noqa: E402
from namespaces import Switch, Unavailable, enter  # noqa: E402

SKIPPED = 77


class Machines:
    def __init__(self, synod: str) -> None:
        self.synod = os.path.abspath(synod)
        self.programs: dict[int, str] = {}  # of machines that run another release
        self.switch = Switch(range(1, 5))
        self.directory = tempfile.mkdtemp(prefix='synod_joining_')
        self.environment = {n: dict(os.environ) for n in range(1, 5)}

    def secure(self) -> None:
        files = os.path.join(self.directory, 'tls')
        self.on(1, 'tls', 'init', '--dir', files, *(f'h{n},{self.switch.address(n)}' for n in range(1, 5)))
        for number, environment in self.environment.items():
            environment['SYNOD_TLS'] = os.path.join(files, f'h{number}.pem')

    def zk(self, number: int, by: int) -> str:
        """The coordinator of one machine, as another reaches it."""
        file = self.environment[by].get('SYNOD_TLS')
        return f'zk://{self.switch.address(number)}:2181/mesos' + (f'?tls={file}' if file else '')

    def folder(self, number: int) -> str:
        return os.path.join(self.directory, str(number))

    def on(self, number: int, *words: str, code: int = 0) -> str:
        """What the command prints on that machine."""
        # Not front = on(number): what it leaves running is to outlive this command.
        command = ['nsenter', f'--net=/run/netns/{self.switch.name(number)}',
                   self.programs.get(number, self.synod), *words]
        out = subprocess.run(command, capture_output=True, text=True, timeout=150, env=self.environment[number])
        if out.returncode != code:
            raise Failed(f'machine {number}: synod {" ".join(words)} -> {out.returncode}, not {code}:\n'
                         f'{out.stdout}{out.stderr}{self.logs(number)}')
        return out.stdout + out.stderr

    def logs(self, number: int) -> str:
        text, logs = '', os.path.join(self.folder(number), 'logs')
        for name in sorted(os.listdir(logs)) if os.path.isdir(logs) else []:
            with open(os.path.join(logs, name), errors='replace') as f:
                text += f'\n--- {name}\n' + ''.join(f.readlines()[-6:])
        return text

    def join(self, number: int, *words: str, code: int = 0) -> str:
        return self.on(number, 'join', *words, '--dir', self.folder(number), code=code)

    def end(self) -> None:
        for number in range(1, 5):
            if os.path.isdir(self.folder(number)):
                self.on(number, 'down', '--dir', self.folder(number))


def expect(what: str, text: str, pattern: str) -> re.Match[str]:
    found = re.search(pattern, text)
    if found is None:
        raise Failed(f'{what}: no /{pattern}/ in:\n{text}')
    return found


def is_closed(machines: Machines) -> None:
    """Who has no certificate hears nothing from the coordinators, and who has one no passwords."""
    first = machines.switch.address(1)
    machines.on(3, 'run', '--name', 'secret', '--env', 'PASSWORD=swordfish', '--dir', machines.folder(3), '--',
                'exec sleep 1000')
    machines.on(2, 'zk', 'ls', '/', '--zk', f'zk://{first}:2181', '--timeout', '2secs', code=3)
    told = machines.on(2, 'zk', 'get', '/mesos.services/secret', '--zk', machines.zk(1, by=2), code=1)
    if 'swordfish' in told or 'NOAUTH' not in told:
        raise Failed(f'an app is shown to whoever has a certificate:\n{told}')
    expect('an agent says how it is closed', machines.on(2, 'status', '--dir', machines.folder(2)),
           ' secured  by mutual TLS')
    print('coordinators hear only who shows a certificate, and apps are closed', flush=True)


def keeps_its_quorum(machines: Machines, auth: str) -> None:
    """Two of three numbers are given to a machine that runs no coordinator."""
    nobody = machines.switch.address(2)
    lines = ','.join(f'server.{n}={nobody}:288{n}:388{n}:participant;{nobody}:218{n}' for n in (2, 3))
    out = machines.on(2, 'zk', 'reconfig', '--add', lines, '--zk', machines.zk(1, by=2), '--auth', auth, code=1)
    expect('a reconfiguration without a quorum', out, '(?i)quorum')


def a_member_is_healthy(machines: Machines) -> None:
    """It listens on its agent's address, which here is not loopback."""
    here = ('--dir', machines.folder(3))
    machines.on(3, 'ensemble', 'create', 'zk', '--members', '1', '--mem', '64', *here)
    wait_for('a healthy member', lambda: re.search(r'zk/member-1.* healthy', machines.on(3, 'ps', *here)), interval=0.2)
    machines.on(3, 'ensemble', 'delete', '--wipe', 'zk', *here)


def run(machines: Machines) -> None:
    first = machines.switch.address(1)
    out = machines.join(1, '--first', first)
    expect('the first', out, rf'created a cluster   agent {first}:5051')
    expect('its limits', out, 'warning: without --secure')
    auth = expect('how others join', out, r'--auth (digest:super:\w+)')[1]
    expect('its page', out, 'https://' if 'SYNOD_TLS' in machines.environment[1] else 'http://')
    print('one machine begins a cluster', flush=True)

    if own := machines.environment[2].get('SYNOD_TLS'):
        machines.environment[2]['SYNOD_TLS'] = machines.environment[3]['SYNOD_TLS']
        expect('a file that was copied to the wrong machine', machines.join(2, first, code=2), 'of another machine')
        machines.environment[2]['SYNOD_TLS'] = own
    out = machines.join(2, first)
    expect('an agent', out, rf'joined   agent {machines.switch.address(2)}:5051')
    expect('a stranger', machines.join(3, first, '--coordinator', code=1),
           'only its super user may add or remove a coordinator')
    with ThreadPoolExecutor() as at_once:
        for out in at_once.map(lambda n: machines.join(n, first, '--coordinator', '--auth', auth), (3, 4)):
            expect('a voter', out, 'with a coordinator')
    config = machines.on(2, 'zk', 'config', '--zk', machines.zk(1, by=2))
    if config.count(':participant;') != 3:
        raise Failed(f'not three voters:\n{config}')
    keeps_its_quorum(machines, auth)
    with open(os.path.join(machines.folder(3), 'c1/zoo.cfg')) as f:
        written = f.read()
    expect('a voter that is told of others', machines.join(3, first), 'with a coordinator')
    with open(os.path.join(machines.folder(3), 'c1/zoo.cfg')) as f:
        if 'superDigest' not in written or f.read() != written:
            raise Failed(f'its zoo.cfg did not stay as it was:\n{written}')
    print('one joined as an agent, two as voters', flush=True)
    if 'SYNOD_TLS' in machines.environment[1]:
        is_closed(machines)
    out = machines.on(3, 'run', '--name', 'sleeper', '--dir', machines.folder(3), '--', 'exec sleep 1000')
    expect('a task', out, r'running 1/1')
    a_member_is_healthy(machines)

    machines.on(1, 'down', '--dir', machines.folder(1))
    third = machines.zk(3, by=2)

    def goes_on() -> bool:
        on_second = ['nsenter', f'--net=/run/netns/{machines.switch.name(2)}']
        command = [machines.synod, 'zk', 'set', '-c', '/after', 'it', '--zk', third]
        return subprocess.run([*on_second, *command], capture_output=True).returncode == 0
    wait_for('writes without the first machine', goes_on, timeout=60, interval=0.2)
    expect('the agent finds the next master', machines.join(2, machines.switch.address(3)), 'joined   agent')
    print('without the first machine the others go on', flush=True)


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--secured', action='store_true')
    options = parser.parse_args()
    try:
        enter()
    except Unavailable as error:
        print(f'skipped: no network namespaces: {error}')
        return SKIPPED
    machines = Machines(options.synod)
    try:
        if options.secured:
            machines.secure()
        run(machines)
    finally:
        machines.end()
    shutil.rmtree(machines.directory)
    return 0


if __name__ == '__main__':
    sys.exit(main())
