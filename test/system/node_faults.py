"""A node stays itself without its metadata and at another address, and `status` names what a firewall blocks."""
import json
import sys

from machines import faults, sandbox
from machines.checks import demand, eventually
from machines.manual import apps


def problem(rig, code):
    return ' '.join(one['text'] for one in rig.ask('status')['health']['problems'] if one['code'] == code)


def leader(rig, servers):
    leaders = [one['address'] for one in rig.ask('status').get(servers, []) if one['leader']]
    demand(leaders, f'the {servers} have no leader')
    return next(node for node in rig.nodes if leaders[0].startswith(f'{node.address}:'))


def closed_leader_is_replaced(rig, servers, port):
    first = eventually(lambda: leader(rig, servers))
    faults.close(rig, str(first), port)
    try:
        eventually(lambda: demand(leader(rig, servers) != first, f'{first} leads'), 90, 2)
        eventually(lambda: demand(f'{port} of {first}' in problem(rig, 'PortBlocked'), 'it is not named'), 60, 2)
    finally:
        faults.repair(rig)
    rig.wait_until_healthy()


def stale_ingress_is_named(rig):
    """Only the ingress is cut off: the agent and its probes run as root."""
    rig[4].shell('nft "add table inet own; add chain inet own out { type filter hook output priority 0; }; '
                 'add rule inet own out skuid synod tcp dport 8080 drop"; systemctl restart synod-ingress')
    try:
        eventually(lambda: demand('ingress of h4' in problem(rig, 'ServiceTableStale'), 'it is not named'), 90, 2)
    finally:
        rig[4].shell('nft delete table inet own')
    rig.wait_until_healthy()


def probes_are_quiet(rig):
    count = rig[3].shell('journalctl --since -30s').count('TLS handshake')
    demand(count == 0, f'{count} warnings')


def stays_itself(rig, change):
    def identities():
        return sorted((one['name'], one['id'], one['agent_id']) for one in rig.ask('nodes')['controller']['machines'])
    starts, before = apps.database_log(rig).count('started'), identities()
    change(rig, apps.database_node(rig))
    eventually(lambda: demand(apps.database_log(rig).count('started') > starts, 'the database lacks its data'), 90)
    rig.wait_until_healthy()
    demand(identities() == before, f'{before} became {identities()}')
    eventually(lambda: demand(len(rig.synod('nodes').splitlines()) == 5, rig.synod('nodes')))


def lose_metadata(rig, node):
    node.shell('systemctl stop synod-agent; rm -r /var/lib/synod/agent/meta; systemctl start synod-agent')


def change_address(rig, node):
    """To one that ends like h1's."""
    node.shell('sync -f /')
    node.address = rig.router.addresses[node.number] = '10.2.0.1'
    node.reboot()
    rig.join(node)
    eventually(lambda: demand(node in rig.control_plane(), rig.synod('nodes')), 120, 2)


def closed_spare_gets_no_vote(rig):
    rig.join(rig[4])
    faults.close(rig, 'h4', '5050,8080')
    rig.synod('node promote --detach h4')
    eventually(lambda: demand('5050 of h4' in problem(rig, 'PortBlocked'), 'it is not named'), 90, 2)
    rig.synod('nodes | grep "h4 .* observer"')
    faults.repair(rig)
    rig.synod('node promote h4')


def leader_without_address_is_replaced(rig):
    first = eventually(lambda: leader(rig, 'masters'))
    subnet = first.address.rsplit('.', 1)[0]

    def move(address):
        first.shell(f'ip -4 address flush dev lan; ip address add {address}/24 dev lan; '
                    f'ip route replace default via {subnet}.254')
    move(f'{subnet}.77')
    try:
        eventually(lambda: demand(leader(rig, 'masters') != first, f'{first} leads'), 90, 2)
    finally:
        move(first.address)
    rig.wait_until_healthy()


def only_node_gets_another_address(rig):
    rig.discard(*rig.machines.values())
    node = rig.boot(1)
    node.shell(f'synod join --first {node.address} --secure')
    node.write('/srv/db.json', json.dumps({**apps.DATABASE, 'cpus': 0.1, 'mem': 64}))
    node.shell('synod apply /srv/db.json; sync -f /')
    node.address = rig.router.addresses[1] = '10.0.0.44'
    node.reboot()
    demand('--ip' in node.shell('synod cluster recover --yes', code=2), 'no advice')
    node.shell(f'synod cluster recover --ip {node.address} --yes', timeout=240)
    eventually(lambda: node.shell('synod node set --all-returned', timeout=120), 90)
    eventually(lambda: demand(apps.database_log(rig).count('started') == 2, 'the database lacks its data'), 90)
    eventually(lambda: node.shell('synod status; synod status -q health.state | grep Healthy'), 60)


def test(rig, check):
    rig.up(control=3, workers=1)
    rig.apply({**apps.DATABASE, 'constraints': [['hostname', 'IS', 'h3']]})
    check('a node loses its metadata', stays_itself, rig, lose_metadata)
    check('a master that nobody reaches is replaced', closed_leader_is_replaced, rig, 'masters', '5050')
    check('an app scheduler that nobody reaches is replaced', closed_leader_is_replaced, rig, 'schedulers', '8080')
    check('a master whose machine loses its address is replaced', leader_without_address_is_replaced, rig)
    check('a stale ingress is named', stale_ingress_is_named, rig)
    check('probes are not logged', probes_are_quiet, rig)
    check('a control plane node gets another address', stays_itself, rig, change_address)
    check('a spare gets its vote only once its ports are open', closed_spare_gets_no_vote, rig)
    check('the only node gets another address', only_node_gets_another_address, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
