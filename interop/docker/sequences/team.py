"""Synod on the rig of test/system/machines, as a team's user uses it from her laptop."""

from machines import faults
from machines.checks import eventually
from machines.rig import Rig
from sequences.engines import Container, Done, Engine


class Team(Engine):
    def __init__(self, rig: Rig, image: object) -> None:
        rig.registry.push('library/box', 'latest', image)
        rig.up(control=1, workers=1)
        rig.synod('acl grant @shop enter /shop')
        rig.synod('acl limit /shop ports+=10000-15999')
        super().__init__([], f'{rig.laptop.root}/srv/work', 'box')
        self.rig = rig

    def reboot(self, loses_power: bool) -> None:
        for node in self.rig.nodes:
            node.disk.flush()  # the probes flush nothing, and Docker's machine loses no pages
        (faults.power_cut if loses_power else faults.reboot)(self.rig, 'all')
        faults.repair(self.rig)
        eventually(lambda: self.rig.synod('compose ls'), 120)

    def compose(self, project: str, line: str) -> Done:
        script = f'cd /srv/work/{project}; timeout 180 synod compose --group /shop/{project.replace("_", "")} {line}'
        done: Done = self.rig.laptop.attempt(f'{script} </dev/null', 'ann', timeout=200)
        return done

    def fetch(self, one: Container) -> str:
        """From the nodes: their firewalls close the ports that a team was not granted."""
        for node in self.rig.nodes:
            if answer := node.attempt(f'curl -sm 20 {node.address}:{one.port}').stdout:
                return str(answer)
        return ''
