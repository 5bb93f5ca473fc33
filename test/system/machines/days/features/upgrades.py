"""`synod cluster upgrade`, to this package under a higher version."""
from machines.checks import demand
from machines.days.features.feature import Feature
from machines.manual.cluster_upgrade import release


class Upgrades(Feature):
    chance = 0.2
    verbs = ('upgrade',)

    def __init__(self, day):
        super().__init__(day)
        self.version, self.unfinished = 90, None

    @staticmethod
    def draw(dice, host):
        return ['upgrade']

    def upgrade(self):
        self.version += 1
        command = f'synod cluster upgrade {release(self.rig.laptop, self.version)}'
        self.unfinished = None if self.day.type(command) else command

    def settle(self):
        if self.version > 90:
            versions = {node.shell("dpkg-query -W -f '${Version}' synod") for node in self.day.members()}
            demand(versions == {str(self.version)}, f'effect: after the upgrade the nodes have {versions}')

    def recover(self):
        """The same command continues one that has stopped."""
        if self.unfinished:
            self.day.insist(self.unfinished, within=600)
            self.unfinished = None
