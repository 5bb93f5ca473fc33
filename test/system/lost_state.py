"""A control plane node whose state is lost copies it from the others. It never begins a second cluster,
which would be empty and have no access control."""
import sys

from machines import sandbox
from machines.checks import demand, eventually
from machines.rig import at_once

KEY = '/var/lib/synod/secrets.key'
CREATE = 'synod zk create /kept --auth digest:$(cat /etc/synod/joined.super)'
STOP = 'systemctl stop synod.target synod-agent synod-master synod-services synod-coordinator'


def lose_state(node, what='coordinator/*'):
    node.shell(f'{STOP}; cd /var/lib/synod; rm -r {what}; systemctl start synod.target')


def own_coordinator(node, words, secure):
    tls = '?tls=/etc/synod/joined.pem' if secure else ''
    return node.attempt(f'synod zk {words} --zk "zk://{node.address}:2181/{tls}" --timeout 3s')


def has_tree(node, secure):
    out = own_coordinator(node, 'ls /', secure)
    demand(out.returncode == 0, out.stderr)
    return out.stdout.split()


def rejoins(node, secure, what='coordinator/*'):
    eventually(lambda: demand('kept' in has_tree(node, secure), 'the znode has not arrived'))
    lose_state(node, what)
    demand('kept' in eventually(lambda: has_tree(node, secure)), f'{node} serves another tree')


def secure_cluster_heals(rig, number, what):
    node = rig[number]
    rejoins(node, True, what)
    if what == '*':
        eventually(lambda: rig.laptop.shell('synod status | grep "copy the key file from a master that has it"'))
        node.write(KEY, rig[3].read(KEY))
    rig.wait_until_healthy()
    rig[3].shell('systemctl stop synod-coordinator')  # now its vote is needed
    try:
        eventually(lambda: rig.laptop.shell('echo again | synod secret set /shop/key'))
    finally:
        rig[3].shell('systemctl start synod-coordinator')
    rig.wait_until_healthy()


def demand_waiting(node, secure):
    eventually(lambda: node.shell('journalctl -u synod-coordinator --since -20s | grep "has no data, and waits"'), 20)
    out = own_coordinator(node, 'ls /', secure)
    demand(out.returncode != 0, f'{node} serves {out.stdout}')


def nothing_survives(rig):
    first = rig[1]
    first.shell('synod cluster backup /root/last.backup')
    at_once(lambda node: node.shell(STOP), rig.nodes)
    at_once(lambda node: lose_state(node, '*'), rig.nodes)
    demand_waiting(first, True)
    first.shell('cp /etc/synod/joined.super /root/')
    at_once(lambda node: node.shell('synod leave --now --lose-data'), rig.nodes)
    first.shell(f'synod cluster restore /root/last.backup --auth file:///root/joined.super --ip {first.address} --yes')
    first.shell('synod acl confirm')
    eventually(lambda: rig.synod('secret ls | grep /shop/key'))


def one_lost_and_one_wiped(rig):
    """The survivor leads, and has no quorum."""
    rig.discard(*rig.machines.values())
    rig.up(control=3)
    survivor, lost, wiped = rig.nodes
    survivor.shell('synod status | grep "leader 10.0.0.1:2181"')
    survivor.shell(CREATE)
    lost.lose_power()
    wiped.shell('systemctl stop synod-coordinator; rm -r /var/lib/synod/coordinator/*; '
                'systemctl start synod-coordinator')
    eventually(lambda: survivor.shell('synod cluster recover --yes'), 30)
    demand('kept' in has_tree(survivor, True), 'the data is lost')


def alone(rig):
    rig.discard(*rig.machines.values())
    node = rig.boot(1)
    node.shell(f'synod join --first {node.address}; {CREATE}; synod cluster backup /root/last.backup')
    node.shell('cp /etc/synod/joined.super /root/; sed -i "1i # ours" /etc/synod/joined.cfg')
    lose_state(node)
    demand_waiting(node, True)
    node.shell('synod leave --now --lose-data')
    node.shell(f'synod cluster restore /root/last.backup --auth file:///root/joined.super --ip {node.address} --yes')
    demand('kept' in has_tree(node, True), 'the backup is not restored')


def a_repeated_first_join_begins_nothing(rig):
    first = rig[1]
    rejoins(first, True, 'coordinator/log coordinator/snapshots')
    first.shell(f'{STOP}; rm -r /var/lib/synod/coordinator/*; synod join --first {first.address}')
    demand('kept' in eventually(lambda: has_tree(first, True)), 'it has begun a second cluster')
    rig.wait_until_healthy()


def configured_by_hand(rig):
    """Its zoo.cfg still has only its own line."""
    rig.discard(*rig.machines.values())
    nodes = at_once(rig.boot, [1, 2, 3])
    lines = [f'server.{node.number}={node.address}:2888:3888;2181' for node in nodes]
    for node in nodes:
        listed = lines[:1] if node.number == 1 else [lines[0], lines[node.number - 1]]
        node.write('/etc/synod/zoo.cfg', '\n'.join([
            'dataDir=/var/lib/synod/coordinator', f'myid={node.number}', 'reconfigEnabled=true',
            'standaloneEnabled=false', 'skipACL=yes', *listed, '']))
        node.shell('systemctl start synod-coordinator')
    zk = f'--zk zk://{nodes[0].address}:2181'
    eventually(lambda: nodes[0].shell(f'synod zk create /kept {zk}'))
    eventually(lambda: nodes[0].shell(f'synod zk reconfig --add "{lines[1]},{lines[2]}" {zk}'))
    for node in nodes[1:]:  # one that was added before it had the log votes a moment later
        eventually(lambda node=node: node.shell('journalctl | grep -E "engine (follower|leader) "'))
    rejoins(nodes[0], False)


def test(rig, check):
    rig.up(control=3)
    rig.laptop.shell('echo swordfish | synod secret set /shop/key')
    rig[1].shell(CREATE)
    check("the first node loses its coordinator's data", secure_cluster_heals, rig, 1, 'coordinator/*')
    check('the first node loses all its state', secure_cluster_heals, rig, 1, '*')
    check('another node loses all its state', secure_cluster_heals, rig, 2, '*')
    check('join --first is repeated on a node without data', a_repeated_first_join_begins_nothing, rig)
    check('all nodes lose their state, and a backup is restored', nothing_survives, rig)
    check('one node is lost, another wiped, and the third recovers', one_lost_and_one_wiped, rig)
    check('a single node', alone, rig)
    check('an ensemble that has grown from one server', configured_by_hand, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
