"""A node that cannot run images or bridged containers says so, and gets none until it can."""
import json
import sys
from typing import Any

from machines import sandbox
from machines.checks import demand, eventually

PLAIN = {'id': '/plain', 'cmd': 'sleep 5400', 'instances': 2, 'cpus': 0.01, 'mem': 32, 'taskKillGracePeriodSeconds': 0}
IMAGE = {**PLAIN, 'id': '/image', 'container': {'type': 'DOCKER', 'docker': {'image': 'busybox'}}}
BRIDGED = {**IMAGE, 'id': '/bridged', 'networks': [{'mode': 'container/bridge'}]}


def says(rig: Any, command: str, words: str) -> None:
    eventually(lambda: demand(words in (out := ' '.join(rig.laptop.attempt(f'synod {command}').stdout.split())), out))


def runs_on(rig: Any, name: str, *nodes: str) -> None:
    tasks = rig.ask(f'ps {name}')['apps'][0]['tasks']
    demand(sorted((one['agent'], one['restarts']) for one in tasks) == [(node, 0) for node in nodes], tasks)


def lacks(rig: Any, program: str, words: str, unfit: Any, fit: Any) -> None:
    rig[2].shell(f'mv /usr/bin/{program} /root/; systemctl restart synod-agent')
    says(rig, 'get conditions', words)
    rig.apply(unfit, fit)
    runs_on(rig, unfit['id'], 'h1', 'h1')
    runs_on(rig, fit['id'], 'h1', 'h2')
    rig.laptop.write('/srv/each.json', json.dumps({**unfit, 'id': '/each', 'constraints': [['hostname', 'UNIQUE']]}))
    rig.synod('apply --detach /srv/each.json')
    says(rig, 'explain each', words)
    rig[2].shell(f'mv /root/{program} /usr/bin/')
    rig.synod('wait each', timeout=180)
    runs_on(rig, 'each', 'h1', 'h2')
    demand('NodeLacksFeature' not in rig.synod('get conditions'), 'the condition stays')
    rig.synod(f'delete each {unfit["id"]} {fit["id"]}')


def test(rig: Any, check: Any) -> None:
    rig.up(control=1, workers=1)
    check('images', lacks, rig, 'skopeo', 'h2 cannot run images', IMAGE, PLAIN)
    check('the bridge', lacks, rig, 'nsenter', 'h2 cannot run bridged containers', BRIDGED, IMAGE)


sys.exit(sandbox.main(test))
