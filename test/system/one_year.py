#!/usr/bin/env python3
"""A year of a cluster with systemd, TLS and access control, by the steps of the manual: it is upgraded from the
previous release, its certificates and keys are replaced, the database's machine is lost for good and replaced, and then
all is lost but the backups. A ZooKeeper client writes meanwhile, and a database counts.

    one_year.py --synod build/synod [--old DEB] [--roots DIR]

h1, h2 and h3 begin the cluster, h4 replaces one of them, and h5 is the operator's, which keeps the CA and the backups.
Ends with 77 where it cannot run.
"""
import argparse
import glob
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Failed, wait_for  # noqa: E402
from machines.machine import Machine  # noqa: E402
from machines.sandbox import alone  # noqa: E402
from machines.software import make_root, old_package, told  # noqa: E402
from namespaces import Switch, Unavailable, enter  # noqa: E402
from three_machines import MAKE_PACKAGE, SKIPPED, Story, install, synod  # noqa: E402
from three_machines_clients import Witness, demand  # noqa: E402

# It starts only with its secret, and goes on from the last number in its volume.
DATABASE = {'id': '/shop/db', 'cpus': 0.1, 'mem': 64, 'env': {'PW': {'secret': 'pw'}},
            'secrets': {'pw': {'source': '/shop/pw'}},
            'cmd': 'test "$PW" = swordfish || exit 1; n=$(tail -n 1 data/log); '
                   'while :; do n=$((n+1)); echo $n >> data/log; sleep 0.1; done',
            'container': {'type': 'MESOS', 'volumes': [
                {'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 16}}]}}


class Host(Machine):
    token = ''  # of the administrator, on all of them

    def run(self, *command: str, timeout: float = 120) -> subprocess.CompletedProcess[str]:
        return super().run(*(['env', f'SYNOD_TOKEN={Host.token}'] if Host.token else []), *command, timeout=timeout)

    def shell(self, script: str) -> str:
        out = self.run('sh', '-ec', script)
        demand(out.returncode == 0, f'{self}: {script} -> {out.returncode}\n{out.stdout}{out.stderr}')
        return out.stdout

    def install(self, package: str) -> None:
        shutil.copy(package, f'{self.root}/root/synod.deb')
        self.shell('apt-get install --yes --no-install-recommends -o Dpkg::Options::=--force-confold /root/synod.deb')

    def rows(self) -> int:
        """Of the database, if it is here: each number once, in order."""
        logs = glob.glob(f'{self.root}/var/lib/synod/agent/persistent/synod/shop_db.1.*/log')
        if not logs:
            return 0
        lines = self.read(logs[0].removeprefix(self.root)).split('\n')[:-1]
        demand(lines == [str(n + 1) for n in range(len(lines))], f'{self}: the database has lost or repeated rows')
        return len(lines)


class Year:
    def __init__(self, hosts: list[Host], old: str, new: str) -> None:
        self.nodes, self.spare, self.desk = hosts[:3], hosts[3], hosts[4]
        self.old, self.new = old, new
        self.story = Story([])
        self.auth = self.join_token = ''
        self.saved_rows = 0

    def at_desk(self, *words: str, within: float = 60) -> str:
        return synod(self.desk, *words, '--master', self.nodes[0].address, '--tls', '/root/tls/client.pem',
                     within=within)

    def join(self, host: Host) -> None:
        synod(host, 'join', self.nodes[0].address, '--token', self.join_token, within=120)

    def database(self) -> Host:
        return wait_for('the database', lambda: next((host for host in self.nodes if host.rows()), None), interval=0.2)

    def all_is_well(self) -> None:
        self.story.machines = [*self.nodes]
        self.story.whole(self.nodes[0])
        host = self.database()
        before = host.rows()
        wait_for('the database to write', lambda: host.rows() > max(before, self.saved_rows), interval=0.1)
        if self.story.witness is not None:
            begin = self.story.witness.last_begin
            wait_for('the ZooKeeper client to write', lambda: self.story.witness.last_begin > begin)  # type: ignore
            demand(self.story.witness.lost == 0, 'the ZooKeeper client has lost its session')

    def begins_with_the_old_release(self) -> None:
        first = self.nodes[0]
        for host in (*self.nodes, self.desk):
            host.install(self.old)
        synod(self.desk, 'tls', 'init', '--dir', '/root/tls', f'{self.desk},{self.desk.address}')
        shutil.copytree(f'{self.desk.root}/root/tls', f'{first.root}/etc/synod/ca')
        said = synod(first, 'join', '--first', first.address, '--secure', within=60)
        self.join_token, = re.findall(r'synod-control-\S+', said)
        self.auth = 'digest:' + first.read('/etc/synod/joined.super').strip()
        for host in self.nodes[1:]:
            self.join(host)
        first.shell('synod user add olga; synod acl grant olga own /')
        Host.token, = re.findall(r'synod_\S+', first.shell('synod token new olga'))
        first.write('/root/db.json', json.dumps(DATABASE))
        wait_for('the token to count', lambda: 'olga' in first.run('synod', 'whoami').stdout, interval=0.2)
        first.shell('printf swordfish | synod secret set /shop/pw; synod apply /root/db.json')
        own = f'{self.desk.root}/root/tls/client.pem'
        self.story.witness = Witness([*self.nodes, self.spare], {
            'use_ssl': True, 'ca': f'{self.desk.root}/root/tls/authority.pem', 'certfile': own, 'keyfile': own})

    def is_upgraded(self) -> None:
        for host in (self.desk, *self.nodes):
            host.install(self.new)
            self.all_is_well()

    def follows_the_doctor(self) -> None:
        first = self.nodes[0]

        def findings() -> dict[str, str]:
            checks = json.loads(first.run('synod', 'doctor', '--output=json').stdout)['checks']
            return {one['check']: one['fix'] for one in checks
                    if not one['ok'] and 'synod backups' not in one['fix']}  # the year has no repository
        first.shell('ls /var/backups/synod/*.backup')
        left = findings()
        demand(not {'quorum', 'tls', 'certificates', 'access', 'backup', 'versions', 'clocks', 'unchecked'} & set(left),
               f'doctor still says {left}')

    def renews_certificates(self) -> None:
        self.at_desk('tls', 'auto', '--dir', '/root/tls', '--lifetime', '30s')
        files = {host: host.read('/etc/synod/joined.pem') for host in self.nodes}
        wait_for('renewals', lambda: all(host.read('/etc/synod/joined.pem') != files[host] for host in files),
                 interval=0.2)
        self.at_desk('tls', 'auto', '--dir', '/root/tls', '--lifetime', '30d')

    def replaces_keys(self) -> None:
        synod(self.nodes[0], 'token', 'rekey')
        file = '/var/lib/synod/secrets.key'
        for _ in range(2):
            out = self.nodes[0].run('synod', 'secret', 'rekey', '--key', file)
            for host in self.nodes[1:]:
                host.write(file, self.nodes[0].read(file))
        demand(out.returncode == 0 and len(self.nodes[0].read(file).split()) == 1, out.stdout + out.stderr)
        synod(self.nodes[0], 'restart', 'shop/db', within=60)

    def loses_the_machine_of_the_database(self) -> None:
        lost = self.database()
        self.saved_rows = lost.rows()
        self.at_desk('volume', 'backup', 'shop/db', '/root/db.tar')
        lost.lose_power()
        self.nodes.remove(lost)
        here = self.nodes[0]
        synod(here, 'node', 'remove', str(lost), '--lose-data', within=120)
        wait_for('the advice to restore', interval=0.3, predicate=lambda: re.search(
            r'volume\s+restore\s+shop/db.1\s+FILE', here.run('synod', 'explain', 'shop/db').stdout))
        self.at_desk('volume', 'restore', 'shop/db.1', '/root/db.tar', '--yes')

    def gets_a_new_machine(self) -> None:
        shutil.copy(self.new, f'{self.spare.root}/root/synod.deb')
        install(self.spare)
        self.join(self.spare)
        self.nodes.append(self.spare)

    def loses_everything(self) -> None:
        self.at_desk('cluster', 'backup', '/root/cluster.backup', '--auth', self.auth)
        self.end_witness()
        for host in self.nodes:
            host.lose_power()
        self.nodes = [self.desk]
        synod(self.desk, 'cluster', 'restore', '/root/cluster.backup', '--auth', self.auth, '--yes', within=30)
        synod(self.desk, 'acl', 'confirm', '--master=/var/lib/synod/master/master.sock')
        synod(self.desk, 'node', 'set', '--all-returned', within=60)
        synod(self.desk, 'volume', 'restore', 'shop/db', '/root/db.tar', '--yes', within=60)

    def end_witness(self) -> None:
        if self.story.witness is not None:
            self.story.witness.end()
        self.story.witness = None

    def passes(self) -> None:
        for step in (self.begins_with_the_old_release, self.is_upgraded, self.follows_the_doctor,
                     self.renews_certificates, self.replaces_keys, self.loses_the_machine_of_the_database,
                     self.gets_a_new_machine, self.loses_everything):
            self.story.check('the cluster ' + step.__name__.replace('_', ' '), step)
            if not self.story.check.wrong:
                self.story.check('all is well', self.all_is_well)
            if self.story.check.wrong:
                raise Failed('the rest was not tried')


def play(options: argparse.Namespace) -> int:
    """In namespaces of its own."""
    enter()
    directory = tempfile.mkdtemp(prefix='synod_year_')
    os.chmod(directory, 0o755)
    switch = Switch(range(1, 6))
    hosts = [Host(number, options.base, directory, switch) for number in range(1, 6)]
    year = Year(hosts, *options.packages)
    try:
        for host in hosts:
            host.start()
        for host in hosts:
            host.wait_for_systemd()
        year.passes()
    except Failed as error:
        print(''.join(f'--- {host}\n{host.journal(40)}' for host in year.nodes), f'{error}; kept: {directory}')
        return 1
    finally:
        year.end_witness()
        for host in hosts:
            host.end()
    told('sh', '-c', 'umount -R "$0"/*/root && rm -rf "$0"', directory)
    return 0


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--old', default='last')
    parser.add_argument('--roots')
    parser.add_argument('--base', help=argparse.SUPPRESS)  # how it calls itself
    parser.add_argument('--packages', nargs=2, help=argparse.SUPPRESS)
    options = parser.parse_args()
    try:
        if options.base:
            return play(options)
        with tempfile.TemporaryDirectory(prefix='synod_package_') as directory:
            os.environ['DPKG_DEB_COMPRESSOR_TYPE'] = 'gzip'  # xz takes minutes
            program = os.path.abspath(options.synod)
            new = told(MAKE_PACKAGE, program, '9.8.7', directory).strip()
            base = make_root('bookworm', new, os.path.abspath(options.roots or directory))
            old = old_package(options.old, directory)
            return alone(*sys.argv[1:], '--base', base, '--packages', old, new)
    except Unavailable as error:
        print(f'skipped: {error}')
        return SKIPPED


if __name__ == '__main__':
    sys.exit(main())
