#!/usr/bin/env python3
"""Patroni on three coordinators: the leading one falls and nobody notices; then it falls together with the primary."""
import json
import os
import shutil
import signal
import subprocess
import sys
import time
import urllib.error
import urllib.request

import psycopg2

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '..'))
from ensemble import Users, Work, demand, free_ports, play  # noqa: E402

NOBODY = 65534  # PostgreSQL does not run as root
CONFIG = """scope: letters
name: member{number}
restapi: {{listen: "127.0.0.1:{rest}", connect_address: "127.0.0.1:{rest}"}}
zookeeper: {{hosts: [{hosts}]}}
bootstrap:
  dcs:
    ttl: 10
    loop_wait: 2
    retry_timeout: 4
    synchronous_mode: true
    postgresql:
      use_pg_rewind: true
      parameters: {{shared_buffers: 16MB, max_connections: 20, wal_log_hints: "on", wal_keep_size: 64MB}}
  initdb: [encoding: UTF8, locale: C]
postgresql:
  listen: "127.0.0.1:{port}"
  connect_address: "127.0.0.1:{port}"
  data_dir: {home}/data
  bin_dir: {programs}
  pgpass: {home}/pgpass
  pg_hba: ["local all all trust", "host all all 127.0.0.1/32 trust", "host replication all 127.0.0.1/32 trust"]
  parameters: {{unix_socket_directories: {home}}}
  authentication:
    superuser: {{username: postgres, password: "one"}}
    replication: {{username: replicator, password: "two"}}
    rewind: {{username: rewinder, password: "three"}}
"""


def debians(program):
    """Debian's Patroni runs on Debian's Python, with the modules that were unpacked beside it."""
    usr = os.environ['PATRONI']
    return ['env', f'PYTHONPATH={usr}/lib/python3/dist-packages', '/usr/bin/python3', '-B', f'{usr}/bin/{program}']


class Members(Users):
    def start(self):
        ports = free_ports(4)
        self.addresses, self.rest = [f'127.0.0.1:{port}' for port in ports[:2]], ports[2:]
        user = {'user': NOBODY, 'group': NOBODY, 'extra_groups': []} if os.getuid() == 0 else {}
        os.chmod(self.directory, 0o755)
        for i in range(2):
            home = f'{self.directory}/{i + 1}'
            config = self.write(f'{i + 1}/patroni.yml', CONFIG.format(
                number=i + 1, rest=self.rest[i], port=ports[i], home=home, programs=os.environ['POSTGRESQL'],
                hosts=', '.join(f'"{address}"' for address in self.zookeeper)))
            if user:
                shutil.chown(home, NOBODY, NOBODY)
            self.launch(f'patroni_{i + 1}', [*debians('patroni'), config], cwd=home, **user)

    def wait(self, timeout=240.0):
        self.wait_for('a primary and a standby in step', self.in_step, timeout)

    def state(self, i):
        """What member i, from 0, tells about itself; {} if it does not answer."""
        try:
            with urllib.request.urlopen(f'http://127.0.0.1:{self.rest[i]}/patroni', timeout=5) as answer:
                return json.load(answer)
        except urllib.error.HTTPError as error:
            return json.load(error)
        except OSError:
            return {}

    def primary(self):
        """The index of the member that may write, with its timeline; None without one."""
        for i in range(2):
            state = self.state(i)
            if state.get('role') in ('master', 'primary') and state.get('state') == 'running':
                return i, state['timeline']
        return None

    def in_step(self):
        """Whether there is a primary whose standby acknowledges what it writes."""
        found = self.primary()
        return found and any(standby.get('sync_state') == 'sync'
                             for standby in self.state(found[0]).get('replication', []))

    def connect(self):
        hosts, ports = zip(*(address.split(':') for address in self.addresses))
        return psycopg2.connect(host=','.join(hosts), port=','.join(ports), user='postgres', dbname='postgres',
                                password='one', target_session_attrs='read-write', connect_timeout=2)

    def kill(self, i):
        """As if the machine of the member lost its power: Patroni and all of PostgreSQL."""
        with open(f'{self.directory}/{i + 1}/data/postmaster.pid') as f:
            server = int(f.readline())
        self.processes[i].kill()
        self.processes[i].wait()
        os.kill(server, signal.SIGKILL)


class Writer(Work):
    """Adds rows one by one, to whoever is the primary, and remembers those that were acknowledged."""

    def __init__(self, members):
        super().__init__()
        self.members, self.interruptions = members, 0

    def write(self):
        connection, last = None, time.monotonic()
        while not self.enough.wait(0.005):
            try:
                if connection is None:
                    connection = self.members.connect()
                    connection.autocommit = True
                with connection.cursor() as cursor:
                    # A row whose acknowledgement was lost may be there.
                    cursor.execute('INSERT INTO letters VALUES (%s) ON CONFLICT DO NOTHING', (self.acknowledged,))
                self.acknowledged += 1
                self.slowest, last = max(self.slowest, time.monotonic() - last), time.monotonic()
            except psycopg2.Error:
                self.interruptions += connection is not None
                connection = None

    def go_on(self, count):
        goal = self.acknowledged + count
        self.members.wait_for(f'{count} more rows', lambda: self.acknowledged >= goal, 90)


def run(ensemble, members, kills):
    with members.connect() as connection, connection.cursor() as cursor:
        cursor.execute('CREATE TABLE letters (number integer PRIMARY KEY)')
    with Writer(members) as writer:
        writer.go_on(100)
        calm, before = writer.slowest_since(), members.primary()
        if kills:
            dead = ensemble.kill_leader()
        # Longer than the key of the primary lives without being renewed.
        at = time.monotonic()
        while time.monotonic() - at < 15:
            writer.go_on(20)
        demand(members.primary() == before and writer.interruptions == 0,
               f'the primary was {before}, is {members.primary()}; {writer.interruptions} interruptions')
        print(f'   {"leading coordinator killed: " if kills else ""}the primary stays; slowest row '
              f'{writer.slowest_since() * 1000:.0f} ms, {calm * 1000:.0f} ms before')

        if kills:
            ensemble.relaunch(dead)
            ensemble.wait()
            ensemble.kill_leader()
        members.wait_for('the standby is in step', members.in_step)
        at = time.monotonic()
        members.kill(before[0])
        members.wait_for('the other member is the primary', lambda: (members.primary() or before)[0] != before[0])
        writer.go_on(100)
        print(f'   {"another leading coordinator and " if kills else ""}the primary killed: rows go on after at most '
              f'{writer.slowest_since():.1f} s')
        members.relaunch(before[0])
        members.wait_for('the old primary is a standby in step', members.in_step, 120)
        switch_back(members, before[0])
        writer.go_on(100)
    with members.connect() as connection, connection.cursor() as cursor:
        cursor.execute('SELECT number FROM letters')
        there = {number for number, in cursor.fetchall()}
    lost = set(range(writer.acknowledged)) - there
    demand(not lost, f'of {writer.acknowledged} acknowledged rows {len(lost)} are lost: {sorted(lost)[:10]}')
    print(f'   {writer.acknowledged} rows acknowledged, all there')


def switch_back(members, i):
    """By the command that operators use."""
    command = [*debians('patronictl'), '-c',
               f'{members.directory}/{i + 1}/patroni.yml', 'switchover', 'letters', '--candidate', f'member{i + 1}',
               '--force']

    def switched():
        """Refused until the candidate is the one that has every acknowledged row."""
        said = subprocess.run(command, capture_output=True, text=True, timeout=90)
        demand(said.returncode == 0, f'patronictl switchover -> {said.returncode}: {said.stdout} {said.stderr}')
        return 'Successfully switched over' in said.stdout
    members.wait_for('patronictl switches over', switched)
    members.wait_for('the first member is the primary again', lambda: (members.primary() or [None])[0] == i)


if __name__ == '__main__':
    sys.exit(play('patroni', lambda ensemble: Members(ensemble.addresses), run, extra='maxSessionTimeout=60000\n'))
