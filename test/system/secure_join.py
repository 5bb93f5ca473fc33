#!/usr/bin/env python3
"""A secure cluster of five machines by one command each, and what its node controller does: it replaces lost control
plane nodes, removes nodes, and rebuilds the control plane after a recovery and after a restore.

    secure_join.py --synod build/synod

Each machine is a network namespace. Ends with 77 where it may make none.
"""

import argparse
import contextlib
import glob
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor

from cluster import Failed, wait_for
from joining import SKIPPED, Machines, expect
from namespaces import Switch, Unavailable, enter


class Nodes(Machines):
    def __init__(self, synod):
        self.synod, self.programs = os.path.abspath(synod), {}
        self.switch = Switch(range(1, 6))
        self.directory = tempfile.mkdtemp(prefix='synod_secure_join_')
        self.environment = {
            n: {**os.environ, 'XDG_CONFIG_HOME': f'{self.directory}/home{n}', 'SYNOD_DIR': self.folder(n)}
            for n in range(1, 6)
        }
        self.token = ''

    def ask(self, number, *words, text=''):
        """As the administrator."""
        return subprocess.run(
            [*self.switch.on(number), self.synod, *words],
            capture_output=True,
            text=True,
            timeout=120,
            input=text,
            env={**self.environment[number], 'SYNOD_TOKEN': self.token},
            check=False,
        )

    def admin(self, number, *words, code=0):
        out = self.ask(number, *words)
        if out.returncode != code:
            raise Failed(
                f'{number}: synod {" ".join(words)} -> {out.returncode}:\n{out.stdout}{out.stderr}{self.logs(number)}'
            )
        return out.stdout + out.stderr

    def document(self, number, *words):
        out = self.ask(number, *words, '--output=json')
        if not out.stdout.startswith('{'):
            print(out.stderr, end='')
        return json.loads(out.stdout) if out.stdout.startswith('{') else {}

    def control_plane(self, seen_from):
        nodes = (self.document(seen_from, 'nodes').get('controller') or {}).get('nodes', [])
        return sorted(
            int(node['host'].rpartition('.')[2]) for node in nodes if node['role'] == 'control-plane' and node['works']
        )

    def await_control_plane(self, seen_from, wanted):
        try:
            wait_for(f'the control plane on {wanted}', lambda: self.control_plane(seen_from) == wanted, 120, 0.5)
        except Failed as error:
            raise Failed(f'{error}\n{self.ask(seen_from, "nodes").stdout}{self.logs(seen_from)}') from None

    def pids(self, number):
        found = []
        for path in glob.glob('/proc/[0-9]*/ns/net'):
            try:
                if os.path.samefile(path, f'/run/netns/{self.switch.name(number)}'):
                    found.append(int(path.split('/')[2]))
            except OSError:
                continue
        return found

    @contextlib.contextmanager
    def master_down(self, number):
        with open(self.folder(number) + '/cluster.json') as file:
            cluster = json.load(file)
        os.kill(cluster['supervisor']['pid'], signal.SIGSTOP)
        try:
            master, = (one['pid'] for one in cluster['processes'] if one['role'] == 'master' and one['pid'])
            os.kill(master, signal.SIGKILL)
            yield
        finally:
            os.kill(cluster['supervisor']['pid'], signal.SIGCONT)

    def failed_connections(self, number):
        counters = subprocess.check_output([*self.switch.on(number), 'grep', '^Tcp:', '/proc/net/snmp'], text=True)
        names, values = (line.split() for line in counters.splitlines())
        return int(values[names.index('AttemptFails')])

    def power_off(self, number):
        def is_off():
            pids = self.pids(number)
            for pid in pids:
                subprocess.run(['kill', f'-{signal.SIGKILL.value}', str(pid)], capture_output=True, check=False)
            return not pids

        wait_for('no process is left', is_off)

    def end(self):
        for number in range(1, 6):
            self.switch.plug(number)
            if os.path.exists(self.folder(number) + '/cluster.json'):
                self.ask(number, 'down')
            self.power_off(number)


def create(nodes):
    first = nodes.switch.address(1)
    out = nodes.join(1, '--first', first, '--secure', '--replace-after', '8s')
    control, worker = (expect('a command', out, rf'--token (synod-{kind}-\S+)')[1] for kind in ('control', 'worker'))
    nodes.token = expect('the administrator', out, r'(?m)^ +(synod_\S+)$')[1]
    expect('root is logged in', nodes.on(1, 'whoami'), 'admin')
    expect('a repeated --first', nodes.join(1, '--first', first, '--secure'), 'already belongs')

    parts = worker.split('-')
    expect(
        'another CA',
        nodes.join(2, first, '--token', '-'.join([*parts[:2], '0' * 32, *parts[3:]]), code=1),
        'does not have the CA',
    )
    expect(
        'a raised token',
        nodes.join(2, first, '--token', worker.replace('worker', 'control'), code=1),
        'expired or was revoked',
    )
    expect('a cut token', nodes.join(2, first, '--token', worker[:-1], code=2), 'mistyped')
    revoked = nodes.document(1, 'node', 'token')
    nodes.on(1, 'node', 'revoke', revoked['id'])
    expect('a revoked token', nodes.join(2, first, '--token', revoked['token'], code=1), 'expired or was revoked')

    with ThreadPoolExecutor() as at_once:
        with nodes.master_down(1):  # a join waits for a master that restarts
            failed = nodes.failed_connections(2)
            joins = at_once.map(lambda n: nodes.join(n, first, '--token', control), (2, 3))
            wait_for('a refused connection', lambda: nodes.failed_connections(2) > failed)
        for out in joins:
            expect('a control plane node', out, 'as a control plane node')
        roles = [node['role'] for node in nodes.document(1, 'nodes')['controller']['nodes']]
        expect('the roles as the joins end', ' '.join(roles), '^control-plane control-plane control-plane$')
        outs = list(at_once.map(lambda n: nodes.join(n, first, '--token', control if n == 4 else worker), (4, 5)))
    expect('a spare', outs[0], 'spare')
    expect('a worker', outs[1], 'as a worker\n')
    nodes.await_control_plane(5, [1, 2, 3])
    before = sorted(nodes.pids(2))
    nodes.join(2, first, '--token', control)
    if not set(before) & set(nodes.pids(2)):
        raise Failed('a repeated join has restarted the servers')
    for number in (4, 5):
        if any(os.path.exists(f'{nodes.folder(number)}/{name}') for name in ('login', 'super', 'secrets.key')):
            raise Failed(f'machine {number} has a secret of the control plane')
    expect('a node is no user', nodes.on(5, 'node', 'token', code=1), 'may not|permission')
    print('five machines have joined with one command each', flush=True)
    return control


def doctor_is_clean(nodes):
    def failed():
        checks = nodes.document(1, 'doctor')['checks']
        return [one for one in checks if not one['ok'] and one['check'] not in ('descriptors', 'disk')]

    try:
        wait_for('a clean doctor', lambda: not failed(), 60, 1)
    except Failed:
        raise Failed(f'doctor says {failed()}') from None


def replace_lost_node(nodes):
    nodes.ask(1, 'secret', 'set', '/shop/key', text='swordfish').check_returncode()
    for number, file in (1, '/c1/zoo.cfg'), (4, '/spare.cfg'):
        with open(nodes.folder(number) + file, 'a') as config:
            config.write(f'# ours\r\ntickTime = {900 + number}\r\n')
    nodes.switch.unplug(1)
    wait_for('Degraded', lambda: 'ControlPlaneDegraded' in json.dumps(nodes.document(5, 'status')), 60, 0.5)
    nodes.await_control_plane(5, [2, 3, 4])
    lost = nodes.switch.address(1)
    expect('a repeated join through the lost node', nodes.join(4, lost), 'as a control plane node')
    wait_for('its agent is unreachable', lambda: 'unreachable' in nodes.admin(5, 'nodes'), 90, 0.5)
    if len(re.findall(rf'(?m)^ *{re.escape(lost)} ', nodes.admin(5, 'nodes'))) != 1:
        raise Failed('the lost node is listed twice')
    with open(nodes.folder(4) + '/secrets.key') as new, open(nodes.folder(1) + '/secrets.key') as old:
        if new.read().split() != old.read().split():
            raise Failed('the promoted node has another secrets key')
    nodes.switch.plug(1)
    wait_for('the replaced node has set its data aside', lambda: os.path.isdir(nodes.folder(1) + '/c1.left'), 60, 0.2)
    wait_for('Healthy', lambda: nodes.document(5, 'status').get('health', {}).get('ok'), 90, 0.5)
    print('a spare has replaced a lost node, which returned as a spare', flush=True)


def remove_nodes(nodes):
    expect(
        'a live control plane node', nodes.admin(5, 'node', 'remove', nodes.switch.address(2)), 'certificate is revoked'
    )
    nodes.await_control_plane(5, [1, 3, 4])
    for number in 1, 4:
        with open(nodes.folder(number) + '/c1/zoo.cfg') as config:
            expect("the operator's setting", config.read(), rf'\ntickTime = {900 + number}\n\Z')
    wait_for('its servers have stopped', lambda: not nodes.pids(2), 60, 0.2)
    expect('a worker leaves', nodes.on(5, 'leave'), 'has left')
    print('a control plane node was removed, and a worker has left', flush=True)


def recover(nodes, control):
    expect('with a quorum', nodes.on(4, 'cluster', 'recover', '--yes', code=1), 'has a quorum')
    for number in (1, 3):
        nodes.power_off(number)
    wait_for('no quorum', lambda: nodes.ask(4, 'cluster', 'recover').returncode == 2, 60, 0.5)
    nodes.on(4, 'cluster', 'recover', '--yes')
    if len(re.findall(r'server\.\d+=', nodes.on(4, 'zk', 'config'))) != 1:
        raise Failed('the lost servers are still listed')
    with ThreadPoolExecutor() as at_once:
        list(at_once.map(lambda n: nodes.join(n, nodes.switch.address(4), '--token', control), (2, 5)))
    nodes.await_control_plane(4, [2, 4, 5])
    with ThreadPoolExecutor() as at_once:  # each twice
        outs = list(at_once.map(lambda n: nodes.ask(4, 'node', 'remove', nodes.switch.address(n)), (1, 1, 3, 3)))
    if any(all(out.returncode != 0 for out in pair) for pair in (outs[:2], outs[2:])):
        raise Failed(f'a node was not removed: {outs}')
    wait_for('Healthy', lambda: nodes.document(4, 'status').get('health', {}).get('ok'), 90, 0.5)
    print('one command has recovered a lost quorum', flush=True)


def old_majority_stays_down(nodes):
    def start(number):
        config = nodes.folder(number) + '/c1/zoo.cfg'
        command = [*nodes.switch.on(number), 'timeout', '20', nodes.synod, 'coordinator', config]
        out = subprocess.run(command, capture_output=True, text=True, check=False)
        expect('its end', f'{out.returncode} {out.stderr}', rf'\A1 .*on {nodes.switch.address(4)} has replaced')

    for number in (1, 3):
        start(number)
        nodes.switch.unplug(number)
        start(number)
        nodes.switch.plug(number)
    print('the lost nodes form no second cluster', flush=True)


def restore(nodes):
    backup = wait_for('a backup of a promoted node', lambda: glob.glob(nodes.folder(5) + '/backups/*.backup'), 60, 0.2)[
        0
    ]
    for number in (2, 4, 5):
        nodes.power_off(number)
    for number in (2, 3):
        nodes.environment[number]['SYNOD_DIR'] = nodes.folder(number) + '-new'
    out = nodes.on(
        3, 'cluster', 'restore', backup, '--auth', f'file://{nodes.folder(1)}/super', '--ip', nodes.switch.address(3),
        '--yes'
    )
    nodes.on(3, 'acl', 'confirm', f'--master={nodes.folder(3)}-new/m1/master.sock')
    expect('its secrets', nodes.admin(3, 'secret', 'ls'), '/shop/key')
    nodes.on(
        2,
        'join',
        nodes.switch.address(3),
        '--token',
        expect('a command', out, r'--token (synod-worker-\S+)')[1],
        code=1,
    )
    nodes.on(2, 'join', nodes.switch.address(3), '--token', expect('a command', out, r'--token (synod-control-\S+)')[1])
    nodes.on(3, 'backup', '--config', nodes.folder(3) + '-new/c1/zoo.cfg', '--to', nodes.directory + '/log')
    for number in (2, 3):
        nodes.on(number, 'down')
    print('a backup and its password make a cluster that machines can join', flush=True)


def restore_from_the_log(nodes):
    folder = nodes.environment[2]['SYNOD_DIR'] = nodes.folder(2) + '-log'
    os.mkdir(folder)
    nodes.on(2, 'restore', '--from', nodes.directory + '/log', '--to', folder + '/c1')
    shutil.copy(nodes.folder(3) + '-new/secrets.key', folder)
    join = 'join', '--first', nodes.switch.address(2), '--auth'
    expect('a wrong password', nodes.on(2, *join, 'digest:super:wrong', code=1), 'holds a secure cluster')
    with open(nodes.folder(1) + '/super') as password:
        expect('its join', nodes.on(2, *join, 'digest:' + password.read().strip()), 'with TLS')
    expect('an old token', nodes.admin(2, 'secret', 'ls', code=1), 'synod acl confirm')
    nodes.on(2, 'acl', 'confirm', f'--master={folder}/m1/master.sock')
    expect('its secrets', nodes.admin(2, 'secret', 'ls'), '/shop/key')
    nodes.on(2, 'down')
    print("a coordinator's backup of a secure cluster is secure again", flush=True)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    try:
        enter()
    except Unavailable as error:
        print(f'skipped: no network namespaces: {error}')
        return SKIPPED
    nodes = Nodes(options.synod)
    try:
        control = create(nodes)
        doctor_is_clean(nodes)
        replace_lost_node(nodes)
        remove_nodes(nodes)
        recover(nodes, control)
        old_majority_stays_down(nodes)
        restore(nodes)
        restore_from_the_log(nodes)
    finally:
        nodes.end()
    shutil.rmtree(nodes.directory)
    return 0


if __name__ == '__main__':
    sys.exit(main())
