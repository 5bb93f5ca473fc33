"""Machines of Debian on one subnet: what one_year.py and interop/together share."""
import json
import os
import time

from cluster import Failed, wait_for
from machines.machine import Machine
from three_machines_clients import Checks, Witness, demand

SKIPPED = 77
MAKE_PACKAGE = os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../package/deb')
BACK_SECONDS_MAX = 30


def synod(machine: Machine, *words: str, within: float = 15, code: int = 0) -> str:
    """What the command prints, as root of that machine types it."""
    begin = time.monotonic()
    out = machine.run('synod', *words, timeout=max(60, within))
    took, text = time.monotonic() - begin, f'synod {" ".join(words)}'
    demand(out.returncode == code, f'{text} -> {out.returncode} after {took:.1f} s\n{out.stdout}{out.stderr}')
    demand(took <= within, f'{text} took {took:.1f} s\n{out.stdout}{out.stderr}')
    return out.stdout + out.stderr


def install(machine: Machine) -> None:
    out = machine.run('apt-get', 'install', '--yes', '--no-install-recommends', '/root/synod.deb')
    demand(out.returncode == 0, out.stdout + out.stderr)


class Story:
    def __init__(self, machines: list[Machine]) -> None:
        self.machines = machines
        self.check = Checks()
        self.witness: Witness | None = None

    def whole(self, machine: Machine) -> None:
        """What it shows is the cluster of all machines that belong to it now."""
        size, last = len(self.machines), ['']

        def is_whole() -> bool:
            out = machine.run('synod', 'status', '--output', 'json', timeout=20)
            if out.returncode != 0:
                last[0] = out.stdout + out.stderr
                return False
            now = json.loads(out.stdout)
            seen = [now['quorum']['alive'], now['quorum']['of'], len(now['masters']),
                    [agent['state'] for agent in now['agents']]]
            last[0] = f'{seen} {[(one["address"], one["state"]) for one in now["coordinators"]]}'
            return seen == [size, size, size, ['active'] * size]
        try:
            wait_for('a whole cluster', is_whole, timeout=BACK_SECONDS_MAX, interval=0.3)
        except Failed as error:
            raise Failed(f'{error}; coordinators alive, of, masters, agents: {last[0]}') from None
