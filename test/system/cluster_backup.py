#!/usr/bin/env python3
"""`synod cluster backup` and `restore`: one file and the super user's password bring back a cluster that is lost.

    cluster_backup.py --synod PROGRAM [--joined]

--joined: machines of `synod join`, each a network namespace; ends with 77 where it may make none.
"""
import argparse
import glob
import json
import os
import shutil
import subprocess
import sys
import time
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402
from joining import SKIPPED, Machines, expect  # noqa: E402
from namespaces import Unavailable, enter  # noqa: E402
from residents import call  # noqa: E402

SECRET = 'swordfish-4711'


def app_with_secret(output: str) -> dict[str, object]:
    return {'id': '/web', 'cmd': f'echo $PW > {output}; exec sleep 600', 'cpus': 0.1, 'mem': 16,
            'env': {'PW': {'secret': 'pw'}}, 'secrets': {'pw': {'source': '/web/pw'}}}


def gets_the_secret(output: str) -> None:
    def written() -> bool:
        with open(output) as file:
            return file.read() == SECRET + '\n'
    wait_for('the app to start with its secret', written)
    os.truncate(output, 0)


def new_output(directory: str) -> str:
    os.chmod(directory, 0o755)
    path = os.path.join(directory, 'output')
    with open(path, 'w') as file:
        os.fchmod(file.fileno(), 0o666)
    return path


def set_secret(command: list[str], environment: dict[str, str]) -> None:
    subprocess.run([*command, 'secret', 'set', '/web/pw'], input=SECRET, text=True, check=True, timeout=60,
                   env=environment, stdout=subprocess.DEVNULL)


def metrics_at(address: str) -> str:
    with urllib.request.urlopen(f'http://{address}/metrics', timeout=10) as answer:
        return str(answer.read().decode())


def doctor_says(cluster: Cluster, check: str) -> tuple[bool, str]:
    checks = json.loads(cluster.run('doctor', '--output', 'json', check=False).stdout)['checks']
    return next((one['ok'], one['fix']) for one in checks if one['check'] == check)


def awaits_its_nodes(cluster: Cluster) -> None:
    """A node that has not joined again may have a volume that is newer than the backup, which a pin excludes."""
    file, volume = cluster.directory + '/later.json', {'key': 'volume', 'value': 'later:/data'}
    with open(file, 'w') as app:
        json.dump({'id': '/shop/later', 'instances': 0, 'labels': {'compose.agent': 'name=a1'},
                   'container': {'type': 'DOCKER', 'docker': {'image': 'busybox', 'parameters': [volume]}}}, app)
    refused = cluster.run('apply', '--detach', file, check=False)
    expect('an unknown volume', refused.stdout + refused.stderr, '--all-returned')
    cluster.run('node', 'set', '--all-returned')
    cluster.run('apply', '--detach', file)


def of_synod_up(synod: str) -> None:
    with Cluster(synod, coordinators=3, masters=1, agents=1, services=1) as old:
        output, kept = new_output(old.directory), old.directory + '/backups/'
        set_secret([old.synod], {**os.environ, 'SYNOD_DIR': old.directory})
        call(old.addresses('services')[0], 'POST', '/v2/apps', app_with_secret(output))
        gets_the_secret(output)
        for address in old.addresses('coordinator'):
            expect('metrics', metrics_at('127.0.0.2:' + address.rsplit(':', 1)[1]), 'znode_count')
        expect('a place for the list of coordinators', str(old.of_role('services')[0]['command']), '--work_dir=')
        etcd = old.of_role('coordinator')[0]['etcd'].removeprefix('http://')
        call(etcd, 'POST', '/v3/kv/put', {'key': 'aw==', 'value': 'dg=='})
        expect('doctor', str(doctor_says(old, 'backup')), "False, 'synod cluster backup FILE")
        for _ in range(3):
            expect('the backup', old.run('cluster', 'backup', kept, '--keep', '2').stdout, '1 app, .* 1 secret')
        files = sorted(glob.glob(kept + '*'))
        if len(files) != 2 or not doctor_says(old, 'backup')[0]:
            raise Failed(f'--keep 2 has left {files}, and doctor says {doctor_says(old, "backup")}')
        wait_for('the metric', lambda: 'synod_last_backup_timestamp_seconds' in metrics_at(old.addresses('master')[0]),
                 interval=0.2)
        key = old.directory + '/secrets.key'
        os.rename(key, key + '.away')
        expect('without the key', old.run('cluster', 'backup', kept, '--keep', '1', check=False).stderr, 'incomplete')
        with open(files[1], 'rb') as file:
            whole = file.read()
        if b'sleep 600' in whole or os.stat(files[1]).st_mode & 0o077:
            raise Failed('others can read the backup')
        with open(kept + 'short', 'wb') as short:
            short.write(whole[:-1])
        old.run('down')

        new = Cluster(synod)
        password = f'--auth=file://{glob.glob(old.directory + "/registry*")[0]}'
        try:
            for words, told in (([files[1]], 'pass --auth'), ([files[1], '--auth=digest:super:no'], 'password'),
                                ([kept + 'short', password], 'short'), ([output, password], 'output')):
                refused = new.run('cluster', 'restore', *words, check=False)
                expect(f'restore {words}', f'{refused.returncode} {refused.stderr}', f'^[12] .*{told}')
            expect('data in the way', old.run('cluster', 'restore', files[1], password, check=False).stderr, 'holds')
            plan = new.run('cluster', 'restore', files[1], password, check=False)
            expect('its plan', f'{plan.returncode} {os.listdir(new.directory)} {plan.stdout}', r'^2 \[\] +create')
            new.run('cluster', 'restore', files[1], password, f'--base-port={new.base_port}', '--yes')
            gets_the_secret(output)
            awaits_its_nodes(new)
            etcd = new.of_role('coordinator')[0]['etcd'].removeprefix('http://')
            expect("etcd's keys", str(call(etcd, 'POST', '/v3/kv/range', {'key': 'aw=='})), 'dg==')
        finally:
            new.__exit__(None, None, None)


class Joined:
    def __init__(self, machines: Machines) -> None:
        self.m = machines
        self.output = new_output(machines.directory)
        self.key = machines.directory + '/kept.key'
        self.auth = ''

    def on(self, number: int, *words: str, code: int = 0) -> str:
        return self.m.on(number, *words, '--dir', self.m.folder(number), code=code)

    def found(self) -> None:
        m = self.m
        m.found()
        self.auth = m.auth()
        m.add(2)
        m.allow('web')
        set_secret(['nsenter', f'--net=/run/netns/{m.switch.name(1)}', m.synod],
                   {**m.environment[1], 'SYNOD_DIR': m.folder(1)})
        self.on(1, 'secret', 'rekey')  # the key can no longer be derived from the password
        shutil.copy(m.folder(1) + '/secrets.key', self.key)
        with open(m.directory + '/web.json', 'w') as file:
            json.dump(app_with_secret(self.output), file)
        self.on(1, 'apply', m.directory + '/web.json')
        gets_the_secret(self.output)

    def is_restored_from_one_file(self, file: str) -> None:
        began = time.monotonic()
        self.on(3, 'cluster', 'restore', file, '--auth', self.auth, '--yes')
        gets_the_secret(self.output)
        print(f' the app runs again after {time.monotonic() - began:.0f} s', flush=True)
        self.on(3, 'down')

    def is_restored_from_a_coordinator(self, backup: str) -> None:
        m, address = self.m, self.m.switch.address(4)
        advice = 'synod join --first ADDRESS --auth digest:super:OLD_PASSWORD'
        expect('restore', m.on(4, 'restore', '--from', backup, '--to', m.folder(4) + '/c1'), advice)
        expect('without the password', m.join(4, '--first', address, code=1), 'pass --auth')
        shutil.copy(self.key, m.folder(4) + '/secrets.key')
        m.join(4, '--first', address, '--auth', self.auth)
        with open(self.key) as kept, open(m.folder(4) + '/secrets.key') as now:
            if kept.read() != now.read():
                raise Failed('join has changed the secrets key')
        m.on(4, 'acl', 'confirm', f'--master={m.folder(4)}/m1/master.sock')
        expect('the apps', self.on(4, 'ps'), 'web')

    def run(self) -> None:
        m = self.m
        self.found()
        file, backup = m.directory + '/cluster.backup', m.directory + '/coordinator'
        expect('on an agent', self.on(2, 'cluster', 'backup', file, code=1), 'pass --auth')
        self.on(2, 'cluster', 'backup', file, '--auth', self.auth)
        self.on(1, 'cluster', 'backup', file + '.local')
        m.on(1, 'tls', 'client', 'far', '--dir', m.folder(1) + '/ca')
        m.on(3, 'cluster', 'backup', file + '.far', '--auth', self.auth, '--master', m.switch.address(1),
             '--tls', m.folder(1) + '/ca/far.pem')
        told = m.on(1, 'backup', '--config', m.folder(1) + '/c1/zoo.cfg', '--to', backup)
        if 'not running' in told:
            raise Failed(f'a coordinator with TLS is taken to be down: {told}')
        for number in (2, 1):
            self.on(number, 'down')
        self.is_restored_from_one_file(file)
        self.is_restored_from_a_coordinator(backup)


def of_secure_up(synod: str) -> None:
    with Cluster(synod, coordinators=1, masters=1, agents=1, services=1, secure=True) as cluster:
        for name in ('first', 'second'):
            cluster.run('cluster', 'backup', f'{cluster.directory}/{name}.backup')


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--joined', action='store_true')
    options = parser.parse_args()
    if not options.joined:
        of_synod_up(options.synod)
        of_secure_up(options.synod)
        return 0
    try:
        enter()
    except Unavailable as error:
        print(f'skipped: no network namespaces: {error}')
        return SKIPPED
    machines = Machines(options.synod)
    try:
        Joined(machines).run()
    finally:
        machines.end()
    shutil.rmtree(machines.directory)
    return 0


if __name__ == '__main__':
    sys.exit(main())
