#!/usr/bin/python3
"""A team's Compose project spans machines, keeps its containers' files there, and waits for no silent agent."""
import json
import sys

from machines import faults, sandbox
from machines.checks import demand

MAIN = 'trap exit TERM; sleep 9999 & wait'
BOX = {'image': 'busybox', 'command': ['sh', '-c', MAIN]}


def test(rig, check):
    rig.up(control=1, workers=1)
    rig.synod('acl grant @shop enter /shop')

    def compose(words, project='site'):
        return rig.synod(f'compose -f /srv/site.json -p {project} --group /shop/{project} {words}', user='ann')

    def says(words, text, project='site'):
        said = compose(words, project)
        demand(text in said, said)

    def keeps_files():
        compose('stop')
        for name in 'ba':  # the other order would trade their machines
            compose(f'cp /srv/site.json {name}:/own')
            compose(f'start {name}')
            says(f'exec -T {name} sh -c "cat /own"', 'busybox')

    def goes_on():
        faults.power_cut(rig, 'h2')
        says('pull', '', 'other')
        states = [agent['state'] for agent in rig.ask('status')['agents']]
        demand('unreachable' not in states, 'it has waited until the master gave the agent up')
        says('up -d', '', 'other')
    rig.laptop.write('/srv/site.json', json.dumps({'services': {'a': BOX, 'b': BOX}}))
    check('it spans machines', says, 'up -d', 'spans 2 machines')
    check('any user may ping', says, 'exec -T a sh -c "cat /proc/sys/net/ipv4/ping_group_range"', '65535')
    check('stopped containers keep what is copied to them', keeps_files)
    check('a silent agent is passed over', goes_on)


sys.exit(sandbox.main(test))
