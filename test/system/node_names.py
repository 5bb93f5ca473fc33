"""No node gets another's name, and nodes follow the control plane to a new address and overlay range."""
import json
import sys

from machines import faults, sandbox
from machines.checks import demand, eventually
from machines.manual import apps
from machines.rig import at_once


def status(node):
    return json.loads(node.shell('synod status -o json'))


def join_as_h1(rig, node, command):
    node.shell('hostname h1')
    demand('another node has the host name h1' in node.shell(command, timeout=240), 'no warning')
    names = sorted(agent['hostname'] for agent in status(rig[1])['agents'])
    demand(names.count('h1') == 1 and node.address in names, f'{names}')


def names_are_not_shared(rig):
    first, second, third = at_once(rig.boot, [1, 2, 3])
    rig.note_tokens(first.shell(f'synod join --first {first.address}', timeout=180))
    join = f'synod join {first.address} --token {rig.tokens["worker"]}'
    join_as_h1(rig, second, join)
    second.shell(f'synod leave; hostname h2; {join}', timeout=240)
    demand('h2' in [agent['hostname'] for agent in status(first)['agents']], 'it has not got its own name')
    join_as_h1(rig, third, join)


def workers_follow_the_control_plane(rig):
    first, second, third = rig.nodes
    first.write('/srv/db.json', json.dumps({**apps.DATABASE, 'cpus': 0.1, 'mem': 64,
                                            'constraints': [['hostname', 'IS', 'h2']]}))
    first.shell('synod apply /srv/db.json')
    refused = second.shell('curl -sk --cert /etc/synod/joined.pem -X POST '
                           f'https://{third.address}:5051/synod/v1/node/moved')
    demand('control plane node' in refused, refused)
    at_once(lambda node: node.shell('sync -f /'), rig.nodes)
    faults.power_cut(rig, 'h3')
    first.address = rig.router.addresses[1] = '10.0.0.44'
    first.reboot()
    said = first.shell(f'synod cluster recover --ip {first.address} --yes', timeout=240, code=3)
    demand(f'but {third.address} did not follow' in said, said)
    faults.power_on(rig, 'h3')
    third.shell(f'synod join {first.address}', timeout=240)
    eventually(lambda: first.shell('synod node set --all-returned', timeout=120), 90)
    eventually(lambda: demand(status(first)['health']['state'] == 'Healthy', first.shell('synod status')), 90)
    demand(apps.database_log(rig) == ['started'], 'the database has restarted')
    demand(third.address in [agent['hostname'] for agent in status(first)['agents']], 'it has changed its name')


def overlay_changes(rig):
    first, second, _ = rig.nodes
    first.write('/srv/box.json', json.dumps({
        'id': 'box', 'cmd': 'httpd -f -p 8000 -h /seed', 'cpus': 0.1, 'mem': 64, 'stopSignal': 'SIGKILL',
        'container': {'type': 'DOCKER', 'docker': {'image': 'busybox'}}, 'networks': [{'mode': 'container/bridge'}],
        'constraints': [['hostname', 'IS', 'h2']]}))
    first.shell('synod apply /srv/box.json', timeout=240)
    demand('contains the node' in first.shell('synod node set --overlay 10.0.0.0/12', code=2), 'no reason')
    first.shell('synod node set --overlay 172.20.0.0/16')
    for node in rig.nodes:
        node.shell(f'synod join {first.address}', timeout=240)
    first.shell('synod restart box', timeout=240)
    address = second.shell("ip route | awk '/^172.20.* dev synod/ && !/synodvx/ { print $1 }'").strip()
    eventually(lambda: first.shell(f'curl -sSf -m 3 {address}:8000/file'), 60)
    demand('100.64.' not in first.shell('ip route'), 'routes of the old range are left')
    demand(apps.database_log(rig) == ['started'], 'the database has restarted')


def test(rig, check):
    check("a node does not get another's name", names_are_not_shared, rig)
    check('workers follow the only control plane node to another address', workers_follow_the_control_plane, rig)
    check('the overlay gets another range', overlay_changes, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
