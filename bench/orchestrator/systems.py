"""Synod and Nomad behind one interface. Both run on loopback, in the network namespace of the caller."""

import abc
import contextlib
import json
import os
import signal
import ssl
import subprocess
import time
import urllib.request
import uuid
from typing import Any, Optional

Json = dict[str, Any]
SERVERS = 3
NOMAD_PORT = 4600


def processes() -> list[int]:
    """All in this network namespace, but the caller."""
    own = os.readlink('/proc/self/ns/net')
    found = []
    for pid in map(int, filter(str.isdigit, os.listdir('/proc'))):
        with contextlib.suppress(OSError):
            if pid != os.getpid() and os.readlink(f'/proc/{pid}/ns/net') == own:
                found.append(pid)
    return found


def send(pids: list[int], number: int) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


class System(abc.ABC):
    name: str
    addresses: list[str]  # that take apps
    tls: Optional[ssl.SSLContext] = None
    token = ''

    def present(self, authority: str, certificate: str, key: Optional[str] = None) -> None:
        self.tls = ssl.create_default_context(cafile=authority)
        self.tls.load_cert_chain(certificate, key)

    def call(self, address: str, method: str, path: str, body: Optional[Json] = None, timeout: float = 10) -> Any:
        """None if it fails."""
        request = urllib.request.Request(
            f'{"https" if self.tls else "http"}://{address}{path}',
            json.dumps(body).encode() if body else None,
            {'Content-Type': 'application/json', **({'Authorization': f'Bearer {self.token}'} if self.token else {})},
            method=method,
        )
        opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=self.tls)
        )
        try:
            with opener.open(request, timeout=timeout) as answer:
                return json.load(answer)
        except (OSError, ValueError):
            return None

    def check_access_control(self) -> None:
        token, self.token = self.token, ''
        if token and self.submit(self.addresses[0], 'denied', 1, 'true'):
            raise PermissionError(f'{self.name} has accepted an app without a token')
        self.token = token

    @abc.abstractmethod
    def start(self) -> None: ...

    @abc.abstractmethod
    def submit(self, address: str, app: str, count: int, command: str, timeout: float = 10) -> bool:
        """Creates it, or replaces two instances at a time."""

    @abc.abstractmethod
    def remove(self, app: str) -> None: ...

    @abc.abstractmethod
    def leaders(self) -> dict[str, int]:
        """Pids, by role. Empty unless all servers run, and each role has a leader."""

    @abc.abstractmethod
    def agents(self) -> list[int]: ...

    @abc.abstractmethod
    def restarts(self, enabled: bool) -> None:
        """Whether servers that have ended are started again."""

    def end(self) -> None:
        send(processes(), signal.SIGKILL)


class Synod(System):
    def __init__(self, program: str, directory: str, is_secure: bool, *flags: str) -> None:
        self.program, self.directory, self.is_secure, self.flags = program, directory, is_secure, flags
        self.name = 'Synod' if is_secure else 'Synod in plaintext'

    def run(self, *words: str) -> str:
        environment = {**os.environ, 'SYNOD_TOKEN': self.token} if self.token else None
        command = [self.program, *words, '--dir', self.directory]
        return subprocess.run(command, capture_output=True, text=True, env=environment).stdout

    def file(self) -> Any:
        with open(f'{self.directory}/cluster.json') as file:
            return json.load(file)

    def of_role(self, role: str) -> list[Json]:
        return [one for one in self.file()['processes'] if one['role'] == role]

    def start(self) -> None:
        self.run('up', '--detach', *self.flags, *['--secure'] * self.is_secure)
        if self.is_secure:
            self.token = self.run('acl', 'on', '--admin', 'bench').split()[-1]
            self.present(f'{self.directory}/tls/client.pem', f'{self.directory}/tls/client.pem')
        self.addresses = [one['address'] for one in self.of_role('services')]

    def submit(self, address: str, app: str, count: int, command: str, timeout: float = 10) -> bool:
        check = [{'protocol': 'COMMAND', 'command': {'value': 'true'}}] if app == 'rolled' else []
        return (
            self.call(
                address,
                'PUT',
                f'/v2/apps/{app}',
                {
                    'cmd': command,
                    'instances': count,
                    'cpus': 0.001,
                    'mem': 10,
                    'portDefinitions': [],
                    'healthChecks': check,
                    'upgradeStrategy': {'minimumHealthCapacity': max(0, 1 - 2 / count), 'maximumOverCapacity': 0},
                },
                timeout,
            )
            is not None
        )

    def remove(self, app: str) -> None:
        self.call(self.addresses[0], 'DELETE', f'/v2/apps/{app}?force=true')

    def leaders(self) -> dict[str, int]:
        view = json.loads(self.run('status', '--output=json') or '{}')
        if not view.get('health', {}).get('ok'):
            return {}
        pids = {one['address']: one['pid'] for one in self.file()['processes']}
        return {
            role: pids[one['address']]
            for role in ('coordinators', 'masters', 'schedulers')
            for one in view[role]
            if one.get('leader') or one.get('state') == 'leader'
        }

    def agents(self) -> list[int]:
        return [one['pid'] for one in self.of_role('agent')]

    def restarts(self, enabled: bool) -> None:
        send([self.file()['supervisor']['pid']], signal.SIGCONT if enabled else signal.SIGSTOP)

    def end(self) -> None:
        send(processes(), signal.SIGCONT)
        self.run('down')
        super().end()


class Nomad(System):
    """Three servers and two clients with raw_exec, which like Synod's plain tasks has cgroups and no chroot."""

    def __init__(self, program: str, directory: str, is_secure: bool) -> None:
        self.program, self.directory, self.is_secure = program, directory, is_secure
        self.name = subprocess.check_output(
            [program, 'version'], text=True, env={'CHECKPOINT_DISABLE': '1'}
        ).splitlines()[0]
        self.addresses = [f'127.0.0.1:{NOMAD_PORT + 10 * i}' for i in range(SERVERS)]
        self.running: dict[int, subprocess.Popen[bytes]] = {}

    def launch(self, i: int) -> None:
        port = NOMAD_PORT + 10 * i
        config: Json = {
            'name': f'n{i}',
            'data_dir': f'{self.directory}/n{i}',
            'bind_addr': '127.0.0.1',
            'disable_update_check': True,
            'advertise': dict.fromkeys(('http', 'rpc', 'serf'), '127.0.0.1'),
            'ports': {'http': port, 'rpc': port + 1, 'serf': port + 2},
            'consul': [{'auto_advertise': False, 'server_auto_join': False, 'client_auto_join': False}],
        }
        if i < SERVERS:
            config['server'] = {
                'enabled': True,
                'bootstrap_expect': SERVERS,
                'server_join': {
                    'retry_join': [f'127.0.0.1:{NOMAD_PORT + 10 * n + 2}' for n in range(SERVERS)],
                    'retry_interval': '100ms',
                },
            }
        else:
            config['plugin'] = [{'raw_exec': [{'config': [{'enabled': True}]}]}]
            config['client'] = {
                'enabled': True,
                'network_interface': 'lo',
                'cpu_total_compute': 100_000,
                'servers': [f'127.0.0.1:{NOMAD_PORT + 10 * n + 1}' for n in range(SERVERS)],
                'options': {
                    'fingerprint.denylist': 'env_aws,env_gce,env_azure,env_digitalocean,consul,vault',
                    'driver.allowlist': 'raw_exec',
                },
            }
        if self.is_secure:
            own = f'{self.directory}/global-{"server" if i < SERVERS else "client"}-nomad'
            config['acl'] = {'enabled': True}
            config['tls'] = {
                **dict.fromkeys(('http', 'rpc', 'verify_server_hostname', 'verify_https_client'), True),
                'ca_file': f'{self.directory}/nomad-agent-ca.pem',
                'cert_file': f'{own}.pem',
                'key_file': f'{own}-key.pem',
            }
        with open(f'{self.directory}/n{i}.json', 'w') as file:
            json.dump(config, file)
        with open(f'{self.directory}/n{i}.log', 'ab') as log:
            self.running[i] = subprocess.Popen(
                [self.program, 'agent', f'-config={file.name}'],
                stdout=log,
                stderr=log,
                env={'PATH': '/usr/sbin:/usr/bin:/sbin:/bin', 'CHECKPOINT_DISABLE': '1'},
            )

    def start(self) -> None:
        os.makedirs(self.directory)
        if self.is_secure:
            for words in ['ca', 'create'], *(['cert', 'create', kind] for kind in ('-server', '-client', '-cli')):
                subprocess.run([self.program, 'tls', *words], cwd=self.directory, stdout=subprocess.DEVNULL, check=True)
            own = f'{self.directory}/global-cli-nomad'
            self.present(f'{self.directory}/nomad-agent-ca.pem', f'{own}.pem', f'{own}-key.pem')
        for i in range(SERVERS + 2):
            self.launch(i)
        if self.is_secure:
            self.bootstrap()

    def bootstrap(self) -> None:
        secret, deadline = str(uuid.uuid4()), time.monotonic() + 60
        while not self.call(self.addresses[0], 'POST', '/v1/acl/bootstrap', {'BootstrapSecret': secret}):
            if time.monotonic() > deadline:
                raise TimeoutError('Nomad has not accepted its first token')
            time.sleep(0.01)
        self.token = secret

    def submit(self, address: str, app: str, count: int, command: str, timeout: float = 10) -> bool:
        # No pauses of its own choosing: by default a restart waits 15 s, and each step of an update 10.
        return (
            self.call(
                address,
                'POST',
                '/v1/jobs',
                {
                    'Job': {
                        'ID': app,
                        'Type': 'service',
                        'TaskGroups': [
                            {
                                'Name': app,
                                'Count': count,
                                'EphemeralDisk': {'SizeMB': 11},
                                'Update': {'MaxParallel': 2, 'HealthCheck': 'task_states', 'MinHealthyTime': 1},
                                'RestartPolicy': {'Attempts': 100, 'Delay': 1, 'Interval': 600 * 10**9},
                                'Tasks': [
                                    {
                                        'Name': app,
                                        'Driver': 'raw_exec',
                                        'Config': {'command': '/bin/sh', 'args': ['-c', command]},
                                        'LogConfig': {'MaxFiles': 1, 'MaxFileSizeMB': 1},
                                        'Resources': {'CPU': 1, 'MemoryMB': 64},
                                    }
                                ],
                            }
                        ],
                    }
                },
                timeout,
            )
            is not None
        )

    def remove(self, app: str) -> None:
        self.call(self.addresses[0], 'DELETE', f'/v1/job/{app}')

    def leaders(self) -> dict[str, int]:
        health = self.call(self.addresses[0], 'GET', '/v1/operator/autopilot/health') or {}
        nodes = self.call(self.addresses[0], 'GET', '/v1/nodes') or []
        if (
            not health.get('Healthy')
            or health['FailureTolerance'] < 1
            or [one['Status'] for one in nodes] != ['ready'] * 2
        ):
            return {}
        return {'servers': self.running[int(one['Name'][1])].pid for one in health['Servers'] if one['Leader']}

    def agents(self) -> list[int]:
        return [self.running[i].pid for i in (SERVERS, SERVERS + 1)]

    def restarts(self, enabled: bool) -> None:
        for i, process in self.running.items():
            if enabled and process.poll() is not None:
                self.launch(i)
