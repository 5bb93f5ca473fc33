#!/usr/bin/env python3
"""The life of certificates on three machines whose servers are started by hand, each a network namespace.

    certificates.py --synod PROGRAM [--rotation]

Expiry is announced and named, and the advised commands end it. --rotation: the CA is replaced, a user's certificate
is revoked, and a retired machine loses its access. Ends with 77 where it may make no namespaces.
"""
import argparse
import json
import os
import shutil
import subprocess
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Failed, validity, wait_for  # noqa: E402
from joining import SKIPPED, Machines, expect  # noqa: E402
from namespaces import Unavailable, enter  # noqa: E402

GET = '''import ssl, sys, urllib.request
context = ssl.create_default_context(cafile=sys.argv[1])
context.load_cert_chain(sys.argv[2])
print(urllib.request.urlopen(sys.argv[3], context=context, timeout=10).read().decode())'''


def openssl(*words: str, given: str = '') -> str:
    return subprocess.run(['openssl', *words], input=given, capture_output=True, text=True, check=True).stdout


class Story:
    def __init__(self, machines: Machines, days: int) -> None:
        self.m = machines
        self.ca = machines.directory + '/ca'
        self.first = machines.switch.address(1)
        self.offline('init', *(f'h{n},{machines.switch.address(n)}' for n in range(1, 5)), f'--days={days}')
        for number, environment in machines.environment.items():
            environment['SYNOD_TLS'] = f'{machines.directory}/h{number}.pem'
            self.install(number)
        self.secrets_key = os.urandom(32).hex()
        for number in 1, 2, 3:
            self.start(number)
        wait_for('three agents', lambda: self.agents() == ['active'] * 3, 60, 0.3)
        self.on(1, 'run', '--name', 'sleeper', '--', 'exec sleep 1000')

    def start(self, number: int) -> None:
        m, folder = self.m, self.m.folder(number)
        tls, hosts = m.environment[number]['SYNOD_TLS'], [m.switch.address(n) for n in (1, 2, 3)]
        zk = f'zk://{",".join(f"{host}:2181" for host in hosts)}/mesos?tls={tls}&login={folder}/login'
        config = [f'dataDir={folder}/c1', f'myid={number}', 'tickTime=1000', 'minSessionTimeout=1200',
                  'secureClientPort=2181', 'sslQuorum=true', 'synod.rights=/mesos.rights',
                  *(f'ssl.{whose}{kind}Store.location={tls}' for whose in ('', 'quorum.') for kind in ('key', 'trust')),
                  *(f'server.{n}={host}:2888:3888;;{host}:2181' for n, host in enumerate(hosts, 1))]
        os.makedirs(folder, exist_ok=True)
        for name, text in ('zoo.cfg', '\n'.join(config)), ('login', 'synod:swordfish'), ('key', self.secrets_key):
            with open(os.open(f'{folder}/{name}', os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), 'w') as file:
                file.write(text + '\n')
        m.start_by_hand(number, zk, tls, {
            'coordinator': [f'{folder}/zoo.cfg'], 'master': [f'--zk={zk}', f'--secrets_key={folder}/key'],
            'agent': [f'--master={zk}', f'--hostname={m.switch.address(number)}'], 'services': [f'--zk={zk}']})

    def agents(self) -> list[str]:
        try:
            return [one['state'] for one in json.loads(self.on(1, 'status', '--output=json'))['agents']]
        except Failed:
            return []

    def pem(self, name: str) -> str:
        return f'{self.ca}/{name}.pem'

    def install(self, number: int) -> None:
        own = self.m.environment[number]['SYNOD_TLS']
        os.rename(shutil.copy(self.pem(f'h{number}'), own + '.copy'), own)

    def on(self, number: int, verb: str, *words: str, code: int = 0) -> str:
        return self.m.on(number, verb, '--dir', self.m.folder(number), *words, code=code)

    def offline(self, *words: str) -> str:
        return self.m.on(4, 'tls', *words, '--dir', self.ca)

    def tls(self, *words: str, code: int = 0) -> str:
        """From the operator's machine, which has the CA."""
        return self.m.on(4, 'tls', *words, '--dir', self.ca, '--master', self.first, '--tls', self.pem('client'),
                         code=code)

    def get(self, file: str, url: str) -> str:
        """'' if that certificate is rejected."""
        return subprocess.run(['nsenter', f'--net=/run/netns/{self.m.switch.name(4)}', sys.executable, '-c', GET,
                               self.pem('authority'), file, url], capture_output=True, text=True, timeout=30).stdout

    def admitted_by(self, file: str, numbers: tuple[int, ...] = (1, 2, 3)) -> int:
        """How many of the masters, agents and coordinators."""
        count = 0
        for host in map(self.m.switch.address, numbers):
            count += sum(self.get(file, f'https://{host}:{port}/version') != '' for port in (5050, 5051))
            count += subprocess.run(
                ['nsenter', f'--net=/run/netns/{self.m.switch.name(4)}', self.m.synod, 'zk', 'ls', '/', '--timeout=1s',
                 f'--zk=zk://{host}:2181?tls={file}&ca={self.pem("authority")}'], capture_output=True).returncode == 0
        return count

    def expiries(self) -> dict[str, int]:
        return {one['name']: one['expires_at_ms'] for one in json.loads(self.tls('ls', '--output=json'))['nodes']}

    def doctor_says(self) -> str:
        checks = json.loads(self.on(1, 'doctor', '--output=json', code=1))['checks']
        return '\n'.join(f'{one["check"]}: {one["text"]}; {one["fix"]}' for one in checks if not one['ok'])

    def expired_copy(self, name: str) -> str:
        """Its last day was yesterday."""
        path = f'{self.m.directory}/expired-{name}.pem'
        request = openssl('x509', '-in', self.pem(name), '-x509toreq', '-key', self.pem(name), '-copy_extensions=copy')
        signed = openssl('x509', '-req', '-CA', self.pem('authority'), '-CAkey', self.ca + '/authority.key',
                         *validity(-1), '-copy_extensions=copy', given=request)
        with open(path, 'w') as out, open(self.pem('authority')) as authority:
            out.write(openssl('pkey', '-in', self.pem(name)) + signed + authority.read())
        return path

    def is_healthy(self) -> None:
        status = json.loads(self.on(1, 'status', '--output=json'))
        if status['health']['problems'] or [one['state'] for one in status['agents']] != ['active'] * 3:
            raise Failed(f'the cluster has suffered: {status}')


def expiry(machines: Machines) -> None:
    s = Story(machines, days=10)
    wait_for('all nodes to report', lambda: len(s.expiries()) == 3, interval=0.2)
    expect('status', s.on(1, 'status'), 'expires on .* in 9 days.*synod tls renew h3')
    expect('doctor', s.doctor_says(), r'certificates: .*h3.* expires on .*synod tls renew')
    leader = s.on(1, 'status', '-q', 'leader.master.address').strip()
    expect('the metric', s.get(s.pem('client'), f'https://{leader}/metrics'),
           r'synod_certificate_expiry_timestamp_seconds\{[^}]*name="h3"[^}]*renewal="manual"')
    expect('the files', s.offline('ls'), r'h2 +node .* manual')
    expect('an expired user', machines.on(4, 'ps', '--master', s.first, '--tls', s.expired_copy('client'), code=1),
           'expired.*synod tls renew client')
    expect('an expired node', machines.on(4, 'ps', '--master', s.first, '--tls', s.expired_copy('h4'), code=1),
           'expired.*synod tls renew h4')

    expect('renew', s.offline('renew'), r'(?s)extended .*renewed +\S+/h3.pem')
    for number in (1, 2, 3):
        s.install(number)
    wait_for('the warnings to end', lambda: 'expires' not in s.doctor_says(), interval=0.5)
    print(' expiry is announced, and ends with `tls renew`', flush=True)

    expect('doctor', s.doctor_says(), 'synod tls auto')
    s.tls('auto', '--lifetime', '15s')
    last = max(s.expiries().values())
    if last > (time.time() + 20) * 1000:
        raise Failed(f'the certificates are not short-lived: {s.expiries()}')
    wait_for('the first automatic certificates to expire', lambda: time.time() * 1000 > last + 1000, interval=0.2)
    s.is_healthy()
    if s.admitted_by(machines.environment[2]['SYNOD_TLS']) != 9 or 'certificates' in s.doctor_says():
        raise Failed(f'not all servers have renewed certificates: {s.tls("ls")}{s.doctor_says()}')
    print(' the masters renew node certificates', flush=True)


def rotation(machines: Machines) -> None:
    s = Story(machines, days=3650)
    s.offline('client', 'alice', 'bob', 'carol')
    old = shutil.copy(s.pem('alice'), machines.directory)
    expect('without a CA of the masters', s.tls('rotate', code=1), 'synod tls auto')
    s.tls('auto')
    expect('the second step first', s.tls('rotate', '--finish', code=2), 'synod tls rotate')
    s.tls('revoke', 'carol')
    expect('the first step', s.tls('rotate'), '(?s)carol is revoked.*synod tls rotate --finish')
    if s.admitted_by(s.pem('carol'), (3,)) != 0:
        raise Failed('the rotation has readmitted a revoked user')
    if s.admitted_by(old, (3,)) != 3 or s.admitted_by(s.pem('alice'), (3,)) != 3:
        raise Failed('between the steps not both CAs are trusted')
    s.tls('rotate', '--finish')
    if s.admitted_by(old, (3,)) != 0 or s.admitted_by(s.pem('alice')) != 9:
        raise Failed('not only the new CA is trusted')
    s.is_healthy()
    print(' the CA is rotated', flush=True)

    expect('a running node', s.tls('revoke', 'h3', code=1), 'synod leave')
    s.tls('revoke', 'bob')
    if s.admitted_by(s.pem('bob'), (2,)) != 0:
        raise Failed('a revoked certificate is admitted')
    node = shutil.copy(machines.environment[3]['SYNOD_TLS'], machines.directory + '/taken.pem')
    s.on(3, 'down')
    s.tls('revoke', 'h3', '--force')
    wait_for('the machine to lose its access', lambda: s.admitted_by(node, (1, 2)) == 0)
    s.offline('renew', 'h3', '--force')
    s.install(3)
    s.start(3)
    wait_for('its return', lambda: s.admitted_by(machines.environment[3]['SYNOD_TLS']) == 9, 60, 0.3)
    print(' revoked certificates are rejected, and a machine returns with a new one', flush=True)


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--rotation', action='store_true')
    options = parser.parse_args()
    try:
        enter()
    except Unavailable as error:
        print(f'skipped: no network namespaces: {error}')
        return SKIPPED
    machines = Machines(options.synod)
    try:
        (rotation if options.rotation else expiry)(machines)
    finally:
        machines.end()
    shutil.rmtree(machines.directory)
    return 0


if __name__ == '__main__':
    sys.exit(main())
