#!/usr/bin/env python3
"""Machines that become one cluster by `synod join`, each a network namespace with an address of its own.

    joining.py --synod build/synod

The first founds it, the second is a worker, the third and fourth join the control plane at once. Then the first
machine is gone with all that it runs, and the others go on. Ends with 77 where it may make no namespaces.
"""
import argparse
import json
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
        os.chmod(self.directory, 0o755)  # for the Unix users of namespaces
        self.environment = {n: {**os.environ, 'XDG_CONFIG_HOME': f'{self.directory}/home{n}'} for n in range(1, 5)}

    def found(self, *flags: str, number: int = 1) -> str:
        out = self.join(number, '--first', self.switch.address(number), *flags)
        self.note_tokens(out)
        return out

    def note_tokens(self, printed: str) -> None:
        """From now on, commands on all machines are the administrator's."""
        self.tokens = {kind: expect('a token', printed, rf'synod-{kind}-\S+')[0] for kind in ('control', 'worker')}
        if administrator := re.search(r'(?<!\S)synod_\S+', printed):
            for environment in self.environment.values():
                environment['SYNOD_TOKEN'] = administrator[0]

    def add(self, number: int, kind: str = 'worker', through: int = 1) -> str:
        return self.join(number, self.switch.address(through), '--token', self.tokens[kind])

    def allow(self, namespaces: str, *limits: str) -> None:
        """Their tasks may use the test's files, such as images, and have these limits."""
        for name in namespaces.split():
            self.on(1, 'acl', 'limit', f'/{name}', f'host_paths={self.directory}', *limits, '--dir', self.folder(1))

    def auth(self, number: int = 1) -> str:
        with open(self.folder(number) + '/super') as file:
            return 'digest:' + file.read().strip()

    def certificate(self, number: int) -> str:
        return self.folder(number) + '/node.pem'

    def zk(self, number: int, by: int) -> str:
        """The coordinator of one machine, as another reaches it."""
        return f'zk://{self.switch.address(number)}:2181/mesos?tls={self.certificate(by)}'

    def curl(self, number: int, *words: str) -> str:
        return subprocess.run([*self.switch.on(number), 'curl', '-s', '-m', '10', '--noproxy', '*', *words],
                              capture_output=True, text=True).stdout

    def why_no_images(self) -> str:
        """On the first machine; '' if nothing stands in their way."""
        agent = self.on(1, 'status', '-q', 'agents.0.id', '--dir', self.folder(1)).strip()

        def trial() -> str:
            answer = self.curl(1, '--location-trusted', '--cacert', self.certificate(1), '--oauth2-bearer',
                               self.environment[1]['SYNOD_TOKEN'],
                               f'https://{self.switch.address(1)}:5050/synod/v1/agents/{agent}/synod/v1/agent')
            return json.loads(answer).get('images', '') if answer.startswith('{') else ''
        told: str = wait_for('the trial of images', trial, interval=0.1)
        return '' if told.startswith('can be run') else told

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

    def start_by_hand(self, number: int, zk: str, tls: str, servers: dict[str, list[str]]) -> None:
        """`servers`: flags by role. `synod keep` stands in for an init system, so that commands find them by --dir."""
        folder, own, processes = self.folder(number), self.switch.address(number), []
        os.makedirs(f'{folder}/logs', exist_ok=True)
        for role, flags in servers.items():
            name, port = f'{role[0]}1', {'coordinator': 2181, 'master': 5050, 'agent': 5051, 'services': 8080}[role]
            os.makedirs(f'{folder}/{name}', exist_ok=True)
            common = [] if role == 'coordinator' else [f'--ip={own}', f'--tls={tls}', f'--work_dir={folder}/{name}']
            processes.append({'role': role, 'id': name, 'address': f'{own}:{port}', 'log': f'{folder}/logs/{name}.log',
                              'command': [self.synod, role, *flags, *common]})
        with open(f'{folder}/cluster.json', 'w') as file:
            json.dump({'zk': zk, 'tls': tls, 'processes': processes}, file)
        with open(f'{folder}/logs/up.log', 'a') as log:
            subprocess.run(['nsenter', f'--net=/run/netns/{self.switch.name(number)}', 'setsid', '--fork', self.synod,
                            'keep', f'--dir={folder}'],
                           env={**self.environment[number], 'SYNOD_CLUSTER': folder}, stdout=log, stderr=log,
                           check=True)

    def end(self) -> None:
        for number in range(1, 5):
            if os.path.isdir(self.folder(number)):
                self.on(number, 'down', '--dir', self.folder(number))


def expect(what: str, text: str, pattern: str) -> re.Match[str]:
    found = re.search(pattern, text)
    if found is None:
        raise Failed(f'{what}: no /{pattern}/ in:\n{text}')
    return found


def a_stranger_runs_nothing(machines: Machines) -> None:
    first = machines.switch.address(1)
    app = json.dumps({'id': '/who', 'user': 'root', 'cmd': 'exec sleep 1000'})
    for scheme in 'http', 'https':
        answer = machines.curl(2, '-kL', '-w', ' %{http_code}', '--json', app, f'{scheme}://{first}:8080/v2/apps')
        expect(f'an app without credentials, by {scheme}', answer, ' (000|40[013])$')


def other_ways_are_rejected(machines: Machines) -> None:
    first, own = machines.switch.address(1), machines.switch.address(2)
    for words, advice in (([first], f'synod node token.*synod join {first} --token TOKEN'),
                          ([first, '--coordinator', '--auth', machines.auth()], 'synod node token --control-plane'),
                          (['--first', own, '--overlay', 'off'], '--overlay off was removed'),
                          (['--first', own, '--secure=false'], 'cannot be turned off')):
        expect(f'join {words}', machines.join(2, *words, code=2), f'(?s){advice}')
    if os.path.exists(machines.folder(2)):
        raise Failed('a rejected join has written files')
    with open(machines.folder(1) + '/login') as login:
        registry = f'zk://{login.read().strip()}@{first}:2181/mesos'
    for words, code, advice in ((['acl', 'open'], 1, 'keeps its access control on'),
                                (['acl', 'rehearse'], 1, 'keeps its access control on'),
                                (['node', 'set', '--overlay', 'off'], 2, 'must be a /8 to /20 network'),
                                (['cluster', 'secure'], 2, 'with release 0.8.0')):
        expect(' '.join(words), machines.on(1, *words, '--dir', machines.folder(1), code=code), advice)
    said = machines.on(1, 'acl', 'open', '--from-registry', f'--zk={registry}?tls={machines.certificate(1)}', code=1)
    expect('acl open --from-registry', said, 'keeps its access control on')
    print('a stranger runs nothing, and the cluster cannot be opened', flush=True)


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
    a_stranger_runs_nothing(machines)
    expect('the first', out, r'(?s)created +a cluster with TLS, access control.*https://')
    machines.note_tokens(out)
    other_ways_are_rejected(machines)

    expect('a worker', machines.add(2), rf'joined +{machines.switch.address(2)}, as a worker')
    with ThreadPoolExecutor() as at_once:
        for out in at_once.map(lambda n: machines.add(n, 'control'), (3, 4)):
            expect('a voter', out, 'as a control plane node')
    config = machines.on(2, 'zk', 'config', '--zk', machines.zk(1, by=2))
    if config.count(':participant;') != 3:
        raise Failed(f'not three voters:\n{config}')
    keeps_its_quorum(machines, machines.auth())
    with open(os.path.join(machines.folder(3), 'c1/zoo.cfg')) as f:
        written = f.read()
    expect('a voter that is told of others', machines.join(3, first), 'as a control plane node')
    with open(os.path.join(machines.folder(3), 'c1/zoo.cfg')) as f:
        if 'superDigest' not in written or f.read() != written:
            raise Failed(f'its zoo.cfg did not stay as it was:\n{written}')
    print('one joined as a worker, two as voters', flush=True)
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
    expect('the agent finds the next master', machines.join(2, machines.switch.address(3)), 'as a worker')
    print('without the first machine the others go on', flush=True)


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    try:
        enter()
    except Unavailable as error:
        print(f'skipped: no network namespaces: {error}')
        return SKIPPED
    machines = Machines(options.synod)
    try:
        run(machines)
    finally:
        machines.end()
    shutil.rmtree(machines.directory)
    return 0


if __name__ == '__main__':
    sys.exit(main())
