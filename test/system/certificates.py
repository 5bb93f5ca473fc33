#!/usr/bin/env python3
"""The life of certificates on three machines of `synod join`, each a network namespace.

    certificates.py --synod PROGRAM [--rotation]

Expiry is announced and named, and the advised commands end it. --rotation: the CA is replaced, a user's certificate
is revoked, and a machine that leaves loses its access. Ends with 77 where it may make no namespaces.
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
        self.auth = expect('the first', machines.join(1, '--first', self.first), r'--auth (digest:super:\w+)')[1]
        for number in (2, 3):
            machines.join(number, self.first, '--coordinator', '--auth', self.auth)
        self.on(1, 'run', '--name', 'sleeper', '--', 'exec sleep 1000')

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
    expect('the metric', s.get(s.pem('client'), f'https://{s.first}:5050/metrics'),
           r'synod_certificate_expiry_timestamp_seconds\{[^}]*name="h3"[^}]*renewal="manual"')
    expect('the files', s.offline('ls'), r'h2 +node .* manual')
    expect('an expired user', machines.on(4, 'ps', '--master', s.first, '--tls', s.expired_copy('client'), code=1),
           'expired.*synod tls renew client')
    own, machines.environment[4]['SYNOD_TLS'] = machines.environment[4]['SYNOD_TLS'], s.expired_copy('h4')
    expect('an expired node', machines.join(4, s.first, code=1), 'expired.*synod tls renew h4')
    machines.environment[4]['SYNOD_TLS'] = own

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
    expect('leave', s.on(3, 'leave', '--auth', s.auth), 'its certificate is revoked')
    wait_for('the machine to lose its access', lambda: s.admitted_by(node, (1, 2)) == 0)
    if any(name.startswith('secrets.key') for _, _, names in os.walk(machines.directory + '/3') for name in names):
        raise Failed('it keeps the secrets key')
    s.offline('renew', 'h3', '--force')
    s.install(3)
    machines.join(3, s.first)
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
