#!/usr/bin/python3
"""Five machines with systemd become a secure cluster by one command each. Under load they are rebooted in turn, and
then two control plane nodes are destroyed, one after the other, with no operator.

    five_machines.py --synod build/synod [--roots DIR] [--keep]
"""

import json
import re
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

from cluster import wait_for
from debian_machine import Machine
from kazoo.exceptions import KazooException
from three_machines import install, main, synod
from three_machines_clients import KazooTimeoutError, connect, demand, disconnect
from three_machines_reboot import APPS, Reboots, Requests


class Writes(threading.Thread):
    """Creates znodes, and remembers those that were acknowledged."""

    def __init__(self, machines, tls):
        super().__init__(daemon=True)
        self.client = connect(machines, tls, timeout=20, patience=30)
        self.client.create('/writes')
        self.acknowledged, self.done = set(), threading.Event()

    def run(self):
        while not self.done.wait(0.05):
            try:
                self.acknowledged.add(self.client.create('/writes/', sequence=True).rpartition('/')[2])
            except (KazooException, KazooTimeoutError):
                continue

    def none_lost(self):
        before = len(self.acknowledged)
        wait_for('more writes', lambda: len(self.acknowledged) > before)
        self.done.set()
        self.join(30)
        self.client.sync('/writes')
        lost = self.acknowledged - set(self.client.get_children('/writes'))
        disconnect(self.client)
        demand(not lost, f'lost: {sorted(lost)}')
        return f'{len(self.acknowledged)} writes'


class FiveMachines(Reboots):
    size = 5

    def create(self):
        first, *others = self.machines
        with ThreadPoolExecutor() as at_once:
            list(at_once.map(install, self.machines))
            said = synod(first, 'join', '--first', first.address, '--secure', '--replace-after', '45s', within=90)
            command = re.search(r'synod (join \S+ --token synod-control-\S+)', said)[1].split()
            for group in others[:2], others[2:]:
                list(at_once.map(lambda machine: synod(machine, *command, within=150), group))
        for machine in self.machines:
            machine.environment.append('SYNOD_TOKEN=' + re.search(r'(?m)^ +(synod_\S+)$', said)[1])
        synod(first, 'tls', 'client', 'writer', '--dir', '/etc/synod/ca')
        own = f'{first.root}/etc/synod/ca/writer.pem'
        self.tls = {'use_ssl': True, 'ca': f'{first.root}/etc/synod/ca/authority.pem', 'certfile': own, 'keyfile': own}
        for gateway in self.machines[-2:]:
            gateway.run('systemctl', 'enable', '--now', 'synod-ingress')
        first.write('/root/web.json', json.dumps({'cpus': 0.05, 'mem': 64, **APPS[0]}))
        synod(first, 'apply', '/root/web.json', within=90)

    def doctor_is_clean(self):
        findings = []

        def is_clean():
            checks = json.loads(self.machines[0].run('synod', 'doctor', '--output=json').stdout)['checks']
            # The machines share this one's disk, and cannot raise its limit on open files.
            findings[:] = [one for one in checks if not one['ok'] and one['check'] not in ('descriptors', 'disk')]
            return not findings

        try:
            wait_for('a clean doctor', is_clean, 60, 2)
        finally:
            demand(not findings, findings)

    def control_plane(self):
        out = self.machines[-1].run('synod', 'nodes', '--output=json')
        nodes = (json.loads(out.stdout)['controller'] or {}).get('nodes', []) if out.returncode == 0 else []
        hosts = [node['host'] for node in nodes if node['role'] == 'control-plane' and node['works']]
        return [machine for machine in self.machines if machine.address in hosts]

    def destroy(self, machine: Machine):
        machine.lose_power()
        self.machines = self.others(machine)
        wait_for('Degraded', lambda: 'ControlPlaneDegraded' in json.dumps(self.status()), 60, 1)
        wait_for('three working control plane nodes', lambda: len(self.control_plane()) == 3, 180, 1)

    def requests_at(self, gateway):
        requests = Requests(gateway.address)
        wait_for('the ingress', lambda: requests.ask() == '200', 60, 0.5)
        requests.start()
        return requests

    def tell(self):
        self.create()
        self.check('doctor is clean', self.doctor_is_clean)
        writes = Writes(self.machines, self.tls)
        writes.start()
        for gateway, rebooted in (self.machines[-1], self.machines[:-1]), (self.machines[-2], self.machines[-1:]):
            requests = self.requests_at(gateway)
            for machine in rebooted:
                self.check(f'{machine} is rebooted', self.reboot, machine)
                self.check('the cluster is healthy', self.healthy)
            self.check('no request has failed', requests.none_failed)
            requests.done.set()
        for machine in self.control_plane()[:2]:
            self.check(f'{machine} is destroyed and replaced', self.destroy, machine)
        self.check('no write is lost', writes.none_lost)
        self.check('apps are still scheduled', synod, self.machines[0], 'scale', 'web', '4', within=90)


if __name__ == '__main__':
    sys.exit(main(FiveMachines))
