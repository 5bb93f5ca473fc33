"""The hooks of a feature."""
import pathlib
import shutil

import kazoo

from machines.rig import at_once


class Feature:
    """Its constructor sets it up."""
    chance = 0.3  # that a random day has it
    verbs = ()  # its steps, each the name of a method, which returns False to be repeated after the repair

    def __init__(self, day):
        self.day, self.rig = day, day.rig

    @staticmethod
    def draw(dice, host):
        """Steps, of which a round may take one."""
        return []

    def roles(self):
        """Further nodes that steps can name with @."""
        return {}

    def judge(self, steps):
        """Right after the repair, with the steps as availability.py takes them."""

    def recover(self):
        """What operators must do before the cluster can be healthy."""

    def settle(self):
        """Once all clients work again."""

    def remove(self):
        """What deleting the apps does not."""

    def finish(self):
        """Last of all: it may destroy the cluster."""


def install_programs(rig):
    """On each node, in /opt/day."""
    def install(node):
        shutil.copytree(pathlib.Path(__file__).with_name('programs'), f'{node.root}/opt/day', dirs_exist_ok=True)
        shutil.copytree(kazoo.__path__[0], f'{node.root}/opt/day/kazoo', dirs_exist_ok=True)
        node.disk.flush()
    at_once(install, rig.nodes)
