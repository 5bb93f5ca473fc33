"""A Compose project in a directory of one of the rig's machines."""
import json
import os
import shlex

from machines.checks import demand, eventually
from machines.machine import Machine
from machines.rig import Rig

SERVER = {'image': 'busybox', 'restart': 'always',
          'command': ['sh', '-c', 'mkdir -p /www; trap exit TERM; httpd -f -p 80 -h /www & wait']}


class Project:
    def __init__(self, rig: Rig, group: str, user: str = 'ann', machine: Machine | None = None) -> None:
        self.rig, self.group, self.user, self.machine = rig, group, user, machine or rig.laptop
        self.directory = f'/srv/{group}'

    def write(self, files: dict[str, str]) -> None:
        for name, text in files.items():
            self.machine.write(f'{self.directory}/{name}', text)
        self.machine.shell(f'chown -Rh {self.user}: {self.directory}')

    def describe(self, services: dict[str, object], **top: object) -> None:
        self.write({'compose.yaml': json.dumps({'services': services, **top})})

    def shell(self, script: str, code: int = 0) -> str:
        return self.machine.shell(f'cd {self.directory}; {script}', self.user, 300, code)

    def compose(self, words: str, code: int = 0) -> str:
        return self.shell(f'synod compose --group /{self.group} {words}', code)

    def inside(self, service: str, script: str) -> str:
        return self.shell(f'synod exec {self.group}/{service} -- sh -c {shlex.quote(script)}').strip()

    def sees(self, service: str, script: str, wanted: str, within: int = 20) -> None:
        def look() -> None:
            got = self.inside(service, script)
            demand(got == wanted, f'{script} in {service} prints {got!r}, not {wanted!r}')
        eventually(look, within)

    def node_of(self, service: str) -> Machine:
        name = f'{self.group}/{service}'.replace('/', '_')
        found = [node for node in self.rig.nodes if node.is_on() and node.attempt(
            f'grep -qs MESOS_TASK_ID={name} /proc/[0-9]*/environ').returncode == 0]
        demand(len(found) == 1, f'{service} runs on {len(found)} nodes')
        return found[0]


def run_checks(check, checks, *arguments) -> None:
    """SYNOD_ONLY has parts of the names of those to run."""
    for one in checks:
        if any(part in one.__name__ for part in os.environ.get('SYNOD_ONLY', '').split(',')):
            check(one.__name__.replace('_', ' '), one, *arguments)
