#!/usr/bin/env python3
"""A stack on three machines, each a network namespace: it spans them, and survives the loss of one. A project with a
bind mount stays on the machine where it was applied.

    compose_machines.py --synod PROGRAM

Needs root; 77 without, or where images cannot be run.
"""
import argparse
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import time

from cluster import Failed, wait_for
from compose_rig import busybox_files, expect, expect_in, fetch, image_of
from dataplane_clients import kernel_state
from image_registry import shell_files
from joining import SKIPPED, Machines
from namespaces import Unavailable, enter

# nginx resolves `api` once, when it starts.
STACK = '''
version: "3.9"
services:
  proxy:
    image: $IMAGE
    command: nginx -e stderr -c /nginx.conf
    configs: [nginx.conf]
    ports: ["8000:80"]
    deploy: {replicas: 2}
  api:
    image: $IMAGE
    deploy:
      placement: {constraints: [node.hostname != 10.0.0.1]}
  monitor:
    image: $IMAGE
    deploy: {mode: global}
configs:
  nginx.conf:
    content: |
      daemon off; user root; pid /tmp/pid; events {}
      http { access_log off; server { location / { proxy_pass http://api; proxy_connect_timeout 1s; } } }
'''
LAPTOP = '''
services:
  writer: {image: $IMAGE, command: sh -c 'echo run >>/data/runs; exec serve', volumes: [data:/data]}
  reader: {image: $IMAGE, volumes: [data:/data:ro], depends_on: [writer]}
  web: {image: $IMAGE, scale: 3, ports: ['8001:80']}
volumes: {data: }
'''
LOOPBACK = '''
services:
  web: {image: $IMAGE, ports: ['80', '127.0.0.1:8002:80']}
  db: {image: $IMAGE, ports: ['127.0.0.1:8003:80'], volumes: [data:/data]}
volumes: {data: }
'''
BOUND = 'services: {a: {image: $IMAGE, scale: 2}, b: {image: $IMAGE, volumes: [".:/here"]}}'


class Story:
    def __init__(self, machines: Machines) -> None:
        self.machines = machines
        self.image = os.path.join(machines.directory, 'image')
        image_of({**shell_files('nginx'), **busybox_files(machines.directory), '/var/lib/nginx/': '0:0:755'},
                 Cmd=['serve']).write_layout(self.image)
        database = image_of(busybox_files(machines.directory), Cmd=['serve'], Volumes={'/data': {}})
        database.write_layout(self.image + '-db')

    def synod(self, *words: str, on: int = 1) -> str:
        return self.machines.on(on, words[0], '--dir', self.machines.folder(on), *words[1:])

    def write(self, name: str, text: str) -> str:
        directory = os.path.join(self.machines.directory, name)
        os.mkdir(directory)
        self.machines.allow(name, 'ports=8000-8003')
        for file, content in ('compose.yaml', text), ('.env', f'IMAGE={self.image}'):
            with open(os.path.join(directory, file), 'w', encoding='utf-8') as f:
                f.write(content)
        return directory

    def machines_of(self, prefix: str) -> list[int]:
        return sorted(int(task['agent'][-1]) for task in json.loads(self.synod('status', '--output=json'))['tasks']
                      if task['id'].startswith(prefix) and task['state'] == 'TASK_RUNNING')

    def answers(self, number: int) -> bool:
        """To a caller from outside, several times in a row."""
        return all(fetch(f'http://{self.machines.switch.address(number)}:8000') == 'api' for _ in range(6))

    def a_bind_mount_keeps_a_project_here(self) -> None:
        bound = self.write('bound', BOUND)
        expect_in(self.synod('apply', bound, on=2), 'stays on one machine (agent 10.0.0.2): b has a bind mount')
        wait_for('its containers', lambda: self.machines_of('bound_') == [2, 2, 2])
        self.synod('down', '-f', bound)

    def a_project_without_local_files_spans_machines_and_finds_its_volume_again(self) -> None:
        laptop = self.write('laptop', LAPTOP)
        for runs in ['run'], ['run', 'run']:
            expect_in(self.synod('apply', laptop), 'the project laptop spans 3 machines', 'reader (a volume)')
            wait_for('the shared volume', lambda runs=runs: runs == self.synod(
                'exec', 'laptop/reader', '--', 'sh', '-c', 'cat /data/runs; true').split())
            wait_for('several machines', lambda: len(set(self.machines_of('laptop_web'))) > 1)
            expect('across machines', self.synod('exec', 'laptop/reader', '--', 'sh', '-c',
                                                 'for n in 1 2 3; do wget -qO- web-$n; done').split(),
                   ['web-1', 'web-2', 'web-3'])
            said = self.synod('down', '-f', laptop, *(['-v'] if len(runs) == 2 else []))
        expect_in(said, 'the volume laptop_data was removed')

    def a_database_that_was_taken_down_can_still_move(self) -> None:
        project = self.write('moved', 'services: {db: {image: $IMAGE, volumes: [data:/data]}}\nvolumes: {data: }')

        def has_its_rows_on(machine: int) -> None:
            wait_for(f'the database on machine {machine}', lambda: self.machines_of('moved_db') == [machine])
            expect('its files', self.synod('exec', 'moved/db', '--', 'sh', '-c', 'ls /data').split(), ['rows'])

        self.synod('apply', project)
        self.synod('exec', 'moved/db', '--', 'sh', '-c', 'touch /data/rows')
        home, = self.machines_of('moved_db')
        for _ in range(2):
            self.synod('down', '-f', project)
            self.synod('apply', project)
            has_its_rows_on(home)
            home = home % 3 + 1
            self.synod('volume', 'move', 'moved/db', self.machines.switch.address(home))
            has_its_rows_on(home)
            self.synod('plan', project)  # exits with 0 if nothing would change
        self.synod('down', '-f', project, '-v')

    def a_restored_database_is_not_confused_with_its_former_copy(self) -> None:
        project = self.write('restored', 'services: {db: {image: $IMAGE, volumes: [data:/data]}}\nvolumes: {data: }')
        backup = os.path.join(project, 'db.tar')
        self.synod('apply', project)
        self.synod('volume', 'backup', 'restored/db', backup, '--live')
        home, = self.machines_of('restored_db')
        for _ in range(2):
            former, home = self.machines.switch.address(home), home % 3 + 1
            self.synod('volume', 'restore', 'restored/db', backup, '--yes',
                       '--agent', self.machines.switch.address(home))
            self.synod('down', '-f', project)
            said = self.synod('apply', project)
            expect('the machine of the database', self.machines_of('restored_db'), [home])
            expect_in(said, 'with an older copy on', former)
        self.synod('down', '-f', project, '-v')

    def an_anonymous_volume_ties_its_service_to_a_machine(self) -> None:
        kept = self.write('kept', 'services: {db: {image: $IMAGE-db, volumes: [/data]}, loose: {image: $IMAGE-db}}')
        self.synod('apply', kept)
        for app in 'kept/db', 'kept/loose':
            self.synod('exec', app, '--', 'sh', '-c', 'touch /data/rows')
            for _ in range(2):
                self.synod('restart', app)
                expect('its files', self.synod('exec', app, '--', 'sh', '-c', 'ls /data').split(), ['rows'])
        expect('volumes that were removed', self.synod('down', '-f', kept, '-v').count('was removed'), 2)

    def compose(self, directory: str, *words: str, on: int = 1) -> str:
        return self.synod('compose', '-f', f'{directory}/compose.yaml', *words, on=on)

    def a_loopback_port_is_on_the_machine_of_its_user(self) -> None:
        project = self.write('local', LOOPBACK)
        for here, other in (3, 1), (2, 3):
            expect_in(self.compose(project, 'up', '-d', on=here), 'web is published at 127.0.0.1:8002\n')
            for port, name in (8002, 'web'), (8003, 'db'):
                wait_for('its port', lambda here=here, port=port, name=name: name == subprocess.getoutput(shlex.join(
                    [*self.machines.switch.on(here), 'curl', '-sm2', '--noproxy', '*', f'127.0.0.1:{port}'])).strip())
            before, node = self.machines_of('local_'), self.machines.switch.address(here)
            expect_in(self.compose(project, 'up', '-d', on=other), f'127.0.0.1:8002 on the node {node}, not here')
            expect('its machines', self.machines_of('local_'), before)
            expect_in(self.compose(project, 'ps', on=other), f'127.0.0.1:8002->80/tcp on {node}')
            chosen = self.compose(project, 'port', 'web', '80', '--protocol=tcp', on=other).strip()
            expect('a port of the node', (chosen.split(':')[0], fetch(f'http://{chosen}')), (node, 'web'))
            self.compose(project, 'down', '-v')

    def the_first_packet_to_another_machine_is_filtered(self) -> None:
        def on(number: int, **more: object) -> dict[str, object]:
            rule = f'node.hostname == {self.machines.switch.address(number)}'
            return {'image': self.image, 'deploy': {'placement': {'constraints': [rule]}}, **more}

        def deploy() -> None:
            with open(f'{project}/compose.yaml', 'w', encoding='utf-8') as f:
                json.dump({'services': services, 'networks': {'back': {}}}, f)
            self.compose(project, 'up', '-d')

        def got(name: str) -> list[str]:
            return wait_for(name, lambda: re.findall(r'got=\w*', self.compose(project, 'logs', name)), 60, 0.3)
        project, services = self.write('wall', ''), {'db': on(2, networks=['back'])}
        deploy()
        address = self.compose(project, 'exec', '-T', 'db', 'sh', '-c', 'hostname -i').strip()
        probe = f'trap exit TERM; echo "got=$$(timeout {{}} wget -qO- {address})"; sleep 999 & wait'
        services['stranger'] = on(3, command=['sh', '-c', probe.format(2)])
        services['friend'] = on(3, command=['sh', '-c', probe.format(60)], networks=['back'])
        spaces = ';'.join(f'ip netns pids {self.machines.switch.name(number)}' for number in (2, 3))
        planes = [int(pid) for pid in subprocess.getoutput(spaces).split()
                  if subprocess.getoutput(f'ps -o args= {pid}').split()[1:2] == ['dataplane']]
        expect('data planes', len(planes), 2)
        rules = shlex.join([*self.machines.switch.on(3), 'nft', 'list', 'ruleset'])
        wait_for('its filter', lambda: address in subprocess.getoutput(rules), 30, 0.2)
        try:
            for pid in planes:
                os.kill(pid, signal.SIGSTOP)  # so that none learns of the new ones
            deploy()
            expect('the stranger', got('stranger'), ['got='])
        finally:
            for pid in planes:
                os.kill(pid, signal.SIGCONT)
        expect('the friend', got('friend'), ['got=db'])
        self.compose(project, 'down')

    def a_stack_spans_machines(self) -> str:
        stack = self.write('shop', STACK)
        expect_in(self.synod('apply', stack), 'the stack shop spans 3 machines', 'and on every other node')
        wait_for('the global service', lambda: self.machines_of('shop_monitor') == [1, 2, 3])
        for number in 1, 2, 3:
            wait_for(f'the published port on machine {number}', lambda number=number: self.answers(number))
            said = self.synod('exec', f'shop/monitor.{number}', '--', 'sh', '-c',
                              'resolve tasks.monitor | wc -l; resolve shop_api 7777; echo; resolve api')
            expect('names', [word[:4] for word in said.split()], ['3', 'data', '240.'])
        return stack

    def it_survives_the_loss_of_a_machine(self) -> None:
        lost, = self.machines_of('shop_api')
        others = sorted({1, 2, 3} - {lost})
        self.machines.switch.unplug(lost)
        began = time.monotonic()
        try:
            for number in others:
                wait_for(f'the published port on machine {number}', lambda number=number: self.answers(number),
                         timeout=150, interval=0.5)
            print(f' compose: it answered again {time.monotonic() - began:.0f} s after the loss', flush=True)
            expect('the machine of the API', self.machines_of('shop_api'), others[1:])
            wait_for('both proxies', lambda: len([n for n in self.machines_of('shop_proxy') if n != lost]) == 2)
        finally:
            self.machines.switch.mend()


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    os.environ['PATH'] += ':/usr/sbin:/sbin'
    try:
        if os.geteuid() != 0:
            raise Unavailable('not root')
        enter()
    except Unavailable as error:
        print(f'skipped: {error}')
        return SKIPPED
    machines = Machines(options.synod)
    try:
        machines.found('--overlay', '10.128.0.0/9')
        for number in 2, 3:
            machines.add(number, 'control')
        if why_not := machines.why_no_images():
            print(f'skipped: {why_not}')
            return SKIPPED
        story = Story(machines)
        story.a_bind_mount_keeps_a_project_here()
        story.a_project_without_local_files_spans_machines_and_finds_its_volume_again()
        story.a_database_that_was_taken_down_can_still_move()
        story.a_restored_database_is_not_confused_with_its_former_copy()
        story.an_anonymous_volume_ties_its_service_to_a_machine()
        story.a_loopback_port_is_on_the_machine_of_its_user()
        story.the_first_packet_to_another_machine_is_filtered()
        stack = story.a_stack_spans_machines()
        story.it_survives_the_loss_of_a_machine()
        story.synod('down', '-f', stack)
        wait_for('the containers of the machine that was lost to end', lambda: not story.machines_of('shop_'),
                 timeout=90, interval=0.5)
    finally:
        machines.end()
    for number in 1, 2, 3:
        expect(f'what is left on machine {number}', kernel_state(*machines.switch.on(number)), [])
    shutil.rmtree(machines.directory)
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'compose_machines.py: {failed}')
