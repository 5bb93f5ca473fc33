"""A new secure cluster accepts no certificate of an earlier one, whose CA is still on the machine.
A CA that the operator has put there is used."""
import sys

from machines import sandbox
from machines.checks import demand, eventually

CA = '/etc/synod/ca'
STOP = 'systemctl stop synod.target synod-agent synod-master synod-services synod-coordinator'
LEAVE = 'synod leave --now --lose-data'
REINSTALL = 'apt purge synod; dpkg --install synod_new.deb'


def create(node):
    return node.shell(f'synod join --first {node.address} 2>&1', timeout=180)


def accepted_by(node, certificate):
    """The servers that take it for a certificate of their cluster."""
    ca = f'{CA}/authority.pem'
    me = node.attempt(f'curl -sS -m 5 --cacert {ca} --cert {certificate} https://{node.address}:5050/synod/v1/me')
    root = node.attempt(f'synod zk ls / --zk "zk://{node.address}:2181/?tls={certificate}&ca={ca}" --timeout 2s')
    answers = {'master': node.address in me.stdout, 'coordinator': root.returncode == 0}
    return [server for server, accepts in answers.items() if accepts]


def demand_accepted(node, certificate):
    servers = accepted_by(node, certificate)
    demand(servers == ['master', 'coordinator'], f'{certificate} is accepted only by {servers}')


def demand_rejected(node, certificate):
    servers = accepted_by(node, certificate)
    demand(not servers, f'{certificate} is accepted by {servers}')


def replace_cluster(node, end):
    """Ends the node's cluster with this script, and begins another."""
    node.shell('cp /etc/synod/joined.pem /root/old.pem')
    demand_accepted(node, '/root/old.pem')
    before = node.read(f'{CA}/authority.pem')
    node.shell(end)
    said = create(node)
    demand_accepted(node, '/etc/synod/joined.pem')
    demand_rejected(node, '/root/old.pem')
    aside = node.shell(f'ls -dv {CA}.left* | tail -1').strip()
    demand(aside in said and node.read(f'{aside}/authority.pem') == before, f'the old CA is lost:\n{said}')


def revoked_stays_rejected(rig):
    first, worker = rig.nodes
    worker.copy('/etc/synod/joined.pem', first, '/root/worker.pem')
    first.shell(f'synod node remove {worker.address}')
    eventually(lambda: demand_rejected(first, '/root/worker.pem'), 30)
    replace_cluster(first, REINSTALL)
    demand_rejected(first, '/root/worker.pem')


def repeated_join_keeps_its_ca(node, missing):
    before = node.read(f'{CA}/authority.pem')
    node.shell(f'cd /etc/synod; rm {missing}')
    create(node)
    demand(node.read(f'{CA}/authority.pem') == before, 'the cluster has lost its CA')
    demand_accepted(node, '/etc/synod/joined.pem')


def own_ca_serves_one_cluster(node, make, end=LEAVE):
    node.shell(f'{LEAVE}; rm -r {CA}; {make}')
    before = node.read(f'{CA}/authority.pem')
    create(node)
    demand(node.read(f'{CA}/authority.pem') == before, "the operator's CA was replaced")
    replace_cluster(node, end)


def test(rig, check):
    rig.up(control=1, workers=1)
    node = rig[1]
    check('a revoked certificate stays rejected after a purge', revoked_stays_rejected, rig)
    check('a join that was interrupted before its last file', repeated_join_keeps_its_ca, node, 'joined.node')
    check('a cluster whose node has lost its certificate', repeated_join_keeps_its_ca, node, 'joined.node joined.pem')
    check('a CA as 0.7.0 left it, without a marker', replace_cluster, node, f'{REINSTALL}; rm -f {CA}/used')
    check('the same, after it has signed for another host', replace_cluster, node,
          f'sleep 3; synod tls init h9,10.0.0.9 --dir {CA}; {LEAVE}; rm {CA}/used')
    check('state that was deleted by hand, except for the certificate', replace_cluster, node,
          f'{STOP}; rm -r /var/lib/synod/*/*; find /etc/synod -name "joined.*" ! -name joined.pem -delete')
    check('a CA of tls init', own_ca_serves_one_cluster, node, f'synod tls init h9,10.0.0.9 --dir {CA}')
    openssl = (f'mkdir {CA}; openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=Example -days 400 '
               f'-keyout {CA}/authority.key -out {CA}/authority.pem')
    check('a CA of OpenSSL', own_ca_serves_one_cluster, node, openssl)
    check('the same in a cluster that was upgraded from 0.7.0', own_ca_serves_one_cluster, node, openssl,
          f'rm {CA}/used; dpkg --install synod_new.deb; {LEAVE}')
    check('a CA whose key was taken away', replace_cluster, node, f'{LEAVE}; rm {CA}/authority.key')


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
