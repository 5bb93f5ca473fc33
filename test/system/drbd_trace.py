#!/usr/bin/env python3
"""The real DRBD, driven by the agent's steps, behaves as the simulation's model does."""
import functools
import re
import sys

from machines import faults, sandbox
from machines.checks import demand, eventually
from machines.rig import at_once
from machines.software import SOURCES

FOLDER = SOURCES / 'src/orchestration'
WORDS = {'WFConnection': 'connecting', 'UpToDate': 'up_to_date', 'Diskless': 'failed'}
WRITER = 'dd if=/dev/urandom of=/dev/drbd17000 bs=4k count=1 oflag=direct,sync && echo >>acks && sync acks'
SCRIPTS = {'write': f'setsid sh -c "{WRITER}" >/dev/null 2>&1 & echo $! >writer',
           'evict': 'kill -KILL $(cat writer)', 'detach': 'drbdsetup detach 17000 --force'}


def perform(rig, node, peer, action):
    if action == 'cut':
        faults.cut(rig, str(node), str(peer))
    elif action == 'repair':
        rig.router.repair()
    elif action == 'reboot':
        node.lose_power()
        node.power_on()
    else:
        step = (f'modprobe -a drbd loop; ID=a NUMBER=17000 EPOCH=1 COPY=1 SIZE=64 SELF={node.address} '
                f'PEER={peer.address} VOLUMES= SPACE=/ SECRET=a sh steps.sh {action}')
        eventually(lambda: node.shell(SCRIPTS.get(action, step)), 10)  # an agent repeats a failed step, too


def state_of(node):
    link, role, disk, flag = re.findall(r'cs:(\w+) ro:(\w+)/\w+ ds:(\w+)/\w+ . (.)', node.read('/proc/drbd'))[0]
    return (' '.join(WORDS.get(word, word.lower()) for word in (link, disk)) +
            ' primary' * (role == 'Primary') + ' frozen' * (flag != 'r'))


def is_in_state(pair, expected):
    state = ', '.join([*map(state_of, pair), str(sum(len(node.read('acks')) for node in pair))])
    demand(state == expected, state)


def play(rig, pair, line):
    actions, expected = line.split(' = ')
    for index, action in (word.split('.') for word in actions.split()):
        perform(rig, pair[int(index)], pair[1 - int(index)], action)
    eventually(functools.partial(is_in_state, pair, expected))


def test(rig, check):
    pair = at_once(lambda number: rig.boot(number, install=False, own_kernel=True), (1, 2))
    for node in pair:
        node.write('/root/steps.sh', (FOLDER / 'agent/replicas/device_steps.sh').read_text())
        node.shell('touch acks; sync')
    for line in (FOLDER / 'replication/core/drbd_trace.txt').read_text().splitlines():
        if not line.startswith('#') and not check.wrong:
            check(line, play, rig, pair, line)


if __name__ == '__main__':
    sys.exit(sandbox.main(test, kernel='packaged'))
