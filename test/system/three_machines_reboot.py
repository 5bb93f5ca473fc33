#!/usr/bin/python3
"""Three control plane machines with systemd are powered off and on in turn, first with a drain and then without. A
fourth one runs the ingress. No request fails, a database gets its grace period, and apps end up spread again.

    three_machines_reboot.py --synod build/synod [--roots DIR] [--keep]
"""
import collections
import json
import sys
import threading
import time
import urllib.request

from cluster import wait_for
from debian_machine import Machine
from three_machines import Story, install, main, shows, synod
from three_machines_clients import demand

# Debian's smallest root has Perl, and no other program that serves HTTP.
SERVER = '''exec perl -MIO::Socket::INET -e '$SIG{PIPE} = "IGNORE";
$s = IO::Socket::INET->new(LocalPort => $ENV{PORT0}, Listen => 64, ReuseAddr => 1) or die;
while ($c = $s->accept) { while (<$c>) { last if /^\\r?$/ }
print $c "HTTP/1.1 200 OK\\r\\nContent-Length: 0\\r\\nConnection: close\\r\\n\\r\\n"; close $c }' '''
DATABASE = ("trap 'sleep 8; echo flushed >>/var/tmp/db; exit 0' TERM; echo started >>/var/tmp/db; "
            "while :; do sleep 0.2; done")
APPS = [{'id': 'web', 'cmd': SERVER, 'instances': 3, 'labels': {'ingress': 'web.example.com'},
         'portDefinitions': [{'port': 0}], 'healthChecks': [{'path': '/', 'intervalSeconds': 1}]},
        {'id': 'pair', 'cmd': 'exec sleep 86003', 'instances': 2},
        {'id': 'db', 'cmd': DATABASE, 'taskKillGracePeriodSeconds': 60, 'container': {
            'type': 'MESOS', 'volumes': [{'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 10}}]}}]
POWEROFF_SECONDS_MAX = 60  # systemd gives up on a process after 90


class Requests(threading.Thread):
    """POSTs, which the ingress never repeats."""

    def __init__(self, host: str) -> None:
        super().__init__(daemon=True)
        self.request = urllib.request.Request(f'http://{host}/', b'', {'Host': 'web.example.com'})
        self.seen: collections.Counter[str] = collections.Counter()
        self.done = threading.Event()

    def ask(self) -> str:
        try:
            with urllib.request.urlopen(self.request, timeout=30) as answer:
                return str(answer.status)
        except OSError as error:
            return str(error)

    def run(self) -> None:
        while not self.done.wait(0.03):
            self.seen[self.ask()] += 1

    def none_failed(self) -> str:
        seen, self.seen = self.seen, collections.Counter()
        demand(list(seen) == ['200'], dict(seen))
        return f'{seen["200"]} requests'


class Reboots(Story):
    size = 4

    def status(self) -> dict:
        out = self.machines[-1].run('synod', 'status', '--output=json')
        return json.loads(out.stdout) if out.returncode == 0 else {}

    def healthy(self) -> None:
        def is_healthy() -> bool:
            now = self.status()
            return bool(now) and now['health']['state'] == 'Healthy' and len(now['masters']) == 3
        wait_for('a healthy cluster', is_healthy, 120, 1)

    def spread(self) -> None:
        def most_on_a_node() -> int:
            tasks = collections.Counter((task['name'].partition('.')[0], task['agent_id'])
                                        for task in self.status().get('tasks', []) if task['state'] == 'TASK_RUNNING')
            return max(tasks.values()) if sum(tasks.values()) == 6 else 0
        wait_for('each app is spread', lambda: most_on_a_node() == 1, 300, 2)

    def reboot(self, machine: Machine) -> str:
        began = time.monotonic()
        machine.run('systemctl', 'poweroff')
        wait_for(f'{machine} is off', lambda: machine.process is None or machine.process.poll() is not None,
                 POWEROFF_SECONDS_MAX, 0.2)
        took = time.monotonic() - began
        machine.lose_power()
        machine.regain_power()
        machine.wait_for_systemd()
        return f'off after {took:.1f} s'

    def maintain(self, machine: Machine) -> None:
        synod(self.leading(), 'drain', str(machine), within=120)  # without TLS only that machine may
        self.reboot(machine)
        wait_for('it is back', lambda: self.leading().run('synod', 'drain', '--off', str(machine)).returncode == 0,
                 120, 1)

    def leading(self) -> Machine:
        address = wait_for('a leader', self.status, 60, 0.5)['leader']['master']['address']
        return next(one for one in self.machines if address.startswith(one.address + ':'))

    def set_up(self) -> None:
        first, *others, gateway = self.machines
        for machine in self.machines:
            install(machine)
        typed = shows(first, r'synod (join \S+ --coordinator --auth \S+)', 'join', '--first', first.address, within=90)
        for machine in others:
            synod(machine, *typed[1].split(), within=90)
        synod(gateway, 'join', first.address, within=90)
        synod(self.leading(), 'drain', '--keep', str(gateway))
        gateway.run('systemctl', 'enable', '--now', 'synod-ingress')
        first.write('/root/apps.json', json.dumps([{'cpus': 0.05, 'mem': 64, **app} for app in APPS]))
        synod(first, 'apply', '/root/apps.json', within=90)

    def database_was_never_cut_short(self) -> None:
        lines = ''.join(one.run('cat', '/var/tmp/db').stdout for one in self.machines).split()
        demand(lines == ['started', 'flushed'] * 2 + ['started'], lines)

    def tell(self) -> None:
        self.set_up()
        requests = Requests(self.machines[-1].address)
        wait_for('the ingress', lambda: requests.ask() == '200', 60, 0.5)
        requests.start()
        for what, does in (('drained and rebooted', self.maintain), ('rebooted', self.reboot)):
            for machine in self.machines[:-1]:
                self.check(f'{machine} is {what}', does, machine)
                self.check('the cluster is healthy', self.healthy)
            self.check('every app is spread again', self.spread)
            self.check('no request has failed', requests.none_failed)
        requests.done.set()
        self.check('the database got its grace period each time', self.database_was_never_cut_short)


if __name__ == '__main__':
    sys.exit(main(Reboots))
