#!/usr/bin/env python3
"""The three machines of three_machines.py and a spare one, with the cluster's state on an adopted ensemble. Each is
lost in turn, two are cut off, the power fails everywhere, one is lost for good, and the state moves back.

    three_machines_adopted.py --synod build/synod [--secured] [the other flags of three_machines.py]

--secured: with TLS and access control.
"""
import json
import os
import re
import sys
import time
import typing

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import three_machines  # noqa: E402
from cluster import Failed, wait_for  # noqa: E402
from machines.machine import Machine  # noqa: E402
from three_machines import Story, install, shows, synod  # noqa: E402
from three_machines_clients import connect, demand, disconnect  # noqa: E402

NAME = 'core'


def member_pids(machine: Machine) -> list[str]:
    return machine.run('sh', '-c', "grep -las 'agent/[m]embers/.*/zoo.cfg' /proc/[0-9]*/cmdline").stdout.split()


class AdoptedStory(Story):
    size = 4

    def __init__(self, machines: list[Machine], secured: bool) -> None:
        super().__init__(machines[:3], secured)
        self.all, self.spare = machines, machines[3]

    def give_certificates(self) -> None:
        self.machines = self.all
        super().give_certificates()
        self.machines = self.all[:3]

    def turn_access_control_on(self) -> None:
        token = synod(self.machines[0], 'acl', 'on', '--admin', 'olga')
        secret = re.findall(r'^\S{20,}$', token, re.M)[-1]
        for machine in self.all:
            machine.environment = [f'SYNOD_TOKEN={secret}']

    def voters(self, asked: Machine) -> list[str]:
        """Their addresses, once the ensemble is healthy."""
        last: dict[str, typing.Any] = {}

        def is_healthy() -> bool:
            out = asked.run('synod', 'ensemble', 'show', NAME, '-o', 'json', timeout=20)
            last.update(json.loads(out.stdout) if out.returncode == 0 else {'state': out.stderr})
            return bool(last['state'] == 'Healthy')
        try:
            wait_for('a healthy ensemble', is_healthy, timeout=120, interval=0.5)
        except Failed as error:
            raise Failed(f'{error}: {last}') from None
        return sorted(one['address'].split(':')[0] for one in last['members'])

    def votes_are_on(self, machines: list[Machine]) -> None:
        wait_for(f'voters on {[str(m) for m in machines]}', timeout=120, interval=0.5,
                 predicate=lambda: self.voters(machines[0]) == [m.address for m in machines])

    def observers_are_on(self, machines: list[Machine]) -> None:
        """As the scheduler sees them, which looks once a second."""
        def observers() -> list[str]:
            shown = json.loads(synod(machines[0], 'ensemble', 'show', NAME, '--output=json', within=30))
            return sorted(one['address'] for one in shown['adoption']['coordinators'] if one['role'] == 'observer')
        wait_for('the observers', lambda: observers() == [f'{m.address}:2181' for m in machines], 60, 0.5)

    def members_run_as_synod(self) -> None:
        for machine in self.machines:
            owners = machine.run('stat', '-c', '%U', *member_pids(machine)).stdout.split()
            demand(owners == ['synod'], f'{machine}: {owners}')

    def replace_after(self, machine: Machine, span: str) -> None:
        synod(machine, 'ensemble', 'adopt', NAME, '--replace-after', span, within=60)

    def write(self, path: str) -> None:
        client = connect(self.machines, self.tls, timeout=10, patience=30)
        client.create(path)
        disconnect(client)

    def has(self, *paths: str) -> None:
        client = connect(self.machines, self.tls, timeout=10, patience=30)
        client.sync('/')
        missing = [path for path in paths if not client.exists(path)]
        disconnect(client)
        demand(not missing, f'lost: {missing}')

    def partition(self) -> None:
        """Nobody has a quorum for longer than members may be silent, and an agent is free."""
        self.replace_after(self.machines[0], '10s')
        before = [member_pids(machine) for machine in self.all]
        for machine in self.machines[1:]:
            machine.lose_network()
        for _ in range(15):
            time.sleep(1)
            demand([member_pids(machine) for machine in self.all] == before, 'a member was started or stopped')
        for machine in self.machines[1:]:
            machine.regain_network()
        self.votes_are_on(self.machines)
        demand([member_pids(machine) for machine in self.all] == before, 'a member was replaced')

    def power_cut(self, machines: list[Machine]) -> None:
        for machine in machines:
            machine.lose_power()
        for machine in machines:
            machine.regain_power()
        self.votes_are_on(machines[:3])
        wait_for('all instances', lambda: three_machines.count(machines, three_machines.KEEPER)
                 == three_machines.INSTANCES, timeout=90, interval=0.5)

    def purge(self, machine: Machine) -> None:
        demand(member_pids(machine), 'no member runs')
        machine.run('apt-get', 'purge', '--yes', 'synod')
        demand(machine.left_of_synod() == ['/var/lib/synod'], f'more than its data is left: {machine.left_of_synod()}')

    def tell(self) -> None:
        check = self.check
        first, second, third = self.machines
        check(f'{self.spare}: the package installs', install, self.spare)
        self.join()
        if self.secured:
            check('access control is turned on', self.turn_access_control_on)
        self.begin_work()
        check('a znode from before', self.write, '/before')
        check(f'{second}: synod ensemble adopt', synod, second, 'ensemble', 'adopt', NAME, within=60)
        check('the client of all three keeps its session', self.witness_writes, time.monotonic())
        check('members run as the coordinators do', self.members_run_as_synod)
        check(f'{third}: may not leave with a voter', synod, third, 'leave', '--lose-data', '--now', code=1)
        for number, machine in enumerate(self.machines):
            self.lose(machine, with_power=(number % 2 == 0) != self.secured)
            check('the ensemble is healthy again', self.votes_are_on, self.machines)
        check(f'{self.spare}: joins as an agent', synod, self.spare, 'join', third.address, within=60)
        check('a partition replaces nobody', self.partition)
        check('a znode from between', self.write, '/between')
        check('after a power cut of all, everything runs', self.power_cut, self.all)

        print(f'{first} is lost for good', flush=True)
        first.lose_power()
        self.machines, left = [second, third], self.all[1:]
        check('the spare machine gets the third voter', self.votes_are_on, left)
        check(f'{third}: a backup', synod, third, 'cluster', 'backup', '/root/backup', within=60)
        check('after another power cut, everything runs', self.power_cut, left)
        check('no release with a lost coordinator', synod, second, 'ensemble', 'release', NAME, code=1)
        auth = 'digest:' + second.read('/etc/synod/joined.super').strip()
        check('it is removed', synod, second, 'zk', 'reconfig', '--remove', '1', '--auth', auth)
        check(f'{self.spare}: joins with a master', synod, self.spare, 'join', second.address, '--coordinator',
              '--auth', auth, within=90)
        check('its coordinator observes', self.observers_are_on, left)
        check('the members alone vote', self.votes_are_on, left)
        self.machines = left
        check(f'{third}: synod ensemble release', synod, third, 'ensemble', 'release', '--force', NAME, within=60)
        check('three coordinators vote', shows, second, r'(?s)(:participant;\S*:2181.*){3}', 'zk', 'config', within=15)
        check('no znode is lost', self.has, '/before', '/between')
        check(f'{third}: a team has a member there', synod, third, 'ensemble', 'create', 'zk', within=60)
        check(f'{third}: a purge ends it', self.purge, third)


if __name__ == '__main__':
    sys.exit(three_machines.main(AdoptedStory))
