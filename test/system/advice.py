#!/usr/bin/env python3
"""What `synod doctor` and `synod leave` advise is typed as they print it, in the situation in which they do, and helps.

    advice.py --synod PROGRAM --flaky LIBRARY

Each machine is a network namespace; 77 without root. The advice on descriptors is followed in interop/cgroups-v2,
that on backups, access control, certificates and versions in one_year.py.
"""

import argparse
import json
import os
import re
import shutil
import sys

from cluster import Failed, wait_for
from dataplane_clients import app_file, demand
from flaky import Flaky
from joining import SKIPPED, Machines, expect
from namespaces import Unavailable, enter, run


class Advice:
    def __init__(self, machines, library):
        self.m, self.address = machines, machines.switch.address
        self.directory = machines.folder(1)  # of the cluster that the first machine's commands mean
        self.clock = Flaky(library, f'{machines.directory}/clock')
        machines.environment[2].update(self.clock.environment())
        os.mkdir(machines.folder(4))
        run('mount', '-t', 'tmpfs', '-o', 'size=400m,mode=755', 'tmpfs', machines.folder(4))
        machines.found()
        machines.add(2, 'control')
        machines.add(4)

    def synod(self, *words, on=1, code=0):
        return self.m.on(on, *words, '--dir', self.directory if on == 1 else self.m.folder(on), code=code)

    def findings(self, check):
        checks = json.loads(self.synod('doctor', '--output=json', code=1))['checks']
        return ' '.join(f'{one["text"]}: {one["fix"]}' for one in checks if one['check'] == check and not one['ok'])

    def advised(self, check, pattern):
        return wait_for(f'a finding on {check}', lambda: re.search(pattern, self.findings(check)), interval=0.3)

    def is_content(self, check):
        wait_for(f'the finding on {check} to go', lambda: not self.findings(check), interval=0.3)

    def typed(self, command, **values):
        return [values.get(word, word) for word in command.split()]

    def more_coordinators_make_a_quorum(self):
        command, how = self.advised('quorum', r'there are three: synod (.*), with a token of `synod (.*?)`').groups()
        token = expect('a token', self.synod(*how.split()), r'synod-control-\S+')[0]
        self.synod(*self.typed(command, TOKEN=token), on=3)
        self.is_content('quorum')

    def a_dead_coordinator_is_removed(self):
        self.m.add(4, 'control')
        self.synod('down', on=3)
        command = self.advised('quorum', rf'no response from {self.address(3)}.*remove it: synod (node remove HOST)')[1]
        self.synod(*self.typed(command, HOST=self.address(3)))
        self.is_content('quorum')

    def an_app_of_root_gets_a_user(self):
        """Without access control, so in a cluster of `synod up` beside the other."""
        self.directory, token = self.m.directory + '/up', self.m.environment[1].pop('SYNOD_TOKEN')
        try:
            self.synod('up', '--detach', '--base-port=21000', '--coordinators=1', '--masters=1', '--agents=1')
            self.give_an_app_a_user()
        finally:
            self.synod('down')
            self.directory, self.m.environment[1]['SYNOD_TOKEN'] = self.m.folder(1), token

    def give_an_app_a_user(self):
        app = {
            'id': 'careless',
            'cmd': 'exec sleep 1000',
            'cpus': 0.01,
            'mem': 16,
            'user': 'root',
            'healthChecks': [{'protocol': 'COMMAND', 'command': {'value': 'true'}}],
        }
        self.synod('apply', app_file(self.m.directory, app))
        command = self.advised('root', r'run as root: careless.*set "user" in the app, then synod (apply FILE)')[1]
        self.synod(*self.typed(command, FILE=app_file(self.m.directory, {**app, 'user': 'nobody'})))
        wait_for('the finding to go', lambda: 'careless' not in self.findings('root'), interval=0.3)

    def a_wrong_clock_is_named(self):
        """The clock is put right here: timedatectl would set that of the real machine."""
        self.clock.set(wall_offset_ms=5000)
        self.advised('clocks', rf'{self.address(2)}.* ahead of .*timedatectl set-ntp true')
        self.clock.well()
        self.is_content('clocks')

    def a_volume_fills_a_disk(self):
        self.synod(
            'apply',
            app_file(
                self.m.directory,
                {
                    'id': 'db',
                    'cpus': 0.01,
                    'mem': 64,
                    'taskKillGracePeriodSeconds': 0,
                    'cmd': 'echo row >>data/rows; exec sleep 1000',
                    'constraints': [['hostname', 'LIKE', self.address(4)]],
                    'healthChecks': [{'protocol': 'COMMAND', 'command': {'value': 'test -s data/rows'}}],
                    'container': {
                        'type': 'MESOS',
                        'volumes': [{'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 16}}],
                    },
                },
            ),
        )
        filler = f'{self.m.folder(4)}/filler'
        run('fallocate', '-l', str(shutil.disk_usage(self.m.folder(4)).free - (30 << 20)), filler)
        command = self.advised('disk', rf'{self.address(4)}.*sizes are in synod (volume ls)')[1]
        expect('the volumes', self.synod(*command.split()), rf'db\.1 .*{self.address(4)}')
        os.remove(filler)
        wait_for('the finding to go', lambda: self.address(4) not in self.findings('disk'), interval=0.3)

    def a_machine_leaves_after_its_volume_has_moved(self):
        command = expect('leave', self.synod('leave', on=4, code=1), r'with: \S*synod (volume move APP AGENT)')[1]
        expect(
            'a move against its constraint',
            self.synod(*self.typed(command, APP='db', AGENT=self.address(2)), code=2),
            'constraint',
        )
        with open(f'{self.m.directory}/db.json') as file:
            self.synod('apply', app_file(self.m.directory, {**json.load(file), 'constraints': []}))
        self.synod(*self.typed(command, APP='db', AGENT=self.address(2)))
        self.synod('leave', on=4)
        rows = self.m.on(1, 'exec', '--dir', self.m.folder(1), 'db', '--', 'cat', 'data/rows')
        demand(rows.count('row') >= 2, f'the moved volume has {rows!r}')


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--flaky', required=True)
    options = parser.parse_args()
    try:
        if os.geteuid() != 0:
            raise Unavailable('not root')
        enter()
    except Unavailable as error:
        print(f'skipped: {error}')
        return SKIPPED
    machines = Machines(options.synod)
    try:
        advice = Advice(machines, options.flaky)
        for step in (
            advice.more_coordinators_make_a_quorum,
            advice.an_app_of_root_gets_a_user,
            advice.a_wrong_clock_is_named,
            advice.a_volume_fills_a_disk,
            advice.a_machine_leaves_after_its_volume_has_moved,
            advice.a_dead_coordinator_is_removed,
        ):
            step()
            print(f' {step.__name__}', flush=True)
    finally:
        machines.end()
    run('umount', machines.folder(4))
    shutil.rmtree(machines.directory)
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'advice.py: {failed}')
