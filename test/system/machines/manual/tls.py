"""docs/tls.md"""
import re

from machines import balancer, faults
from machines.checks import demand, eventually
from machines.manual import apps, ensemble
from machines.rig import at_once
from machines.router import CLIENTS, LAPTOP

DAY = 86400
KEY = '/var/lib/synod/secrets.key'


def create(rig, page):
    page.type(rig.laptop, 'synod tls init h1', **{f'10.0.0.{n}': rig.router.address(n) for n in (2, 3)})
    for node in rig.nodes:
        hand_out(rig, node, 'authority', str(node))


def hand_out(rig, node, *names):
    for name in names:
        node.write(f'/etc/synod/tls/{name}.pem', rig.laptop.read(f'/root/tls/{name}.pem'))
    node.shell('chgrp synod /etc/synod/tls/*; chmod 640 /etc/synod/tls/*')


def is_heard(rig, file, expected=True):
    def at_each_master():
        for node in rig.nodes:
            out = rig.laptop.attempt(f'curl -sSf --cacert tls/authority.pem --cert {file} https://{node}:5050/health')
            demand((out.returncode == 0) == expected, f'{file} at {node}: {out.returncode} {out.stderr}')
    eventually(at_each_master)


def own_certificates(rig, page, check):
    first, *_, laptop = at_once(rig.boot, (1, 2, 3, LAPTOP))
    create(rig, page)
    page.type(laptop, 'synod tls client alice')
    ensemble.create(rig.nodes)
    zk, key = 'zk://synod:swordfish@h1:2181,h2:2181,h3:2181/mesos', first.read(KEY)
    for node in rig.nodes:
        node.write(KEY, key)
        node.shell(f'printf "%s\\n" {page.command("SYNOD_TLS=/etc/synod/tls/h1.pem", h1=node)} SYNOD_ZK={zk} '
                   f'SYNOD_IP={node.address} >>/etc/synod/synod.conf; systemctl enable --now synod.target')
    eventually(lambda: laptop.shell('synod status --master h1 --tls tls/client.pem | grep "agents *3/3"'), 90)
    page.skip('synod master', 'the units start the servers')
    laptop.shell('cp tls/client.pem tls/authority.pem .')
    for line in ('synod ps', 'curl', 'synod tls ls', 'synod tls renew --dir', 'synod tls renew h1'):
        page.type(laptop, line)
    hand_out(rig, first, 'h1')
    serial = laptop.shell('openssl x509 -noout -serial -in tls/h1.pem').strip()
    eventually(lambda: laptop.shell(f'openssl s_client -connect h1:5050 | openssl x509 -noout -serial | grep {serial}'))

    page.type(laptop, 'synod tls auto')
    is_heard(rig, 'tls/alice.pem')
    page.type(laptop, 'synod tls revoke')
    is_heard(rig, 'tls/alice.pem', False)
    page.type(laptop, 'synod tls rotate --dir')
    is_heard(rig, 'client.pem')
    page.type(laptop, 'synod tls rotate --finish')
    is_heard(rig, 'tls/client.pem')
    is_heard(rig, 'client.pem', False)
    apps.runs_a_task(laptop, '--master h2 --tls tls/client.pem')


def a_coordinator(rig, page, check):
    *nodes, laptop = at_once(rig.boot, (1, 2, 3, LAPTOP))
    create(rig, page)
    hand_out(rig, laptop, 'client')
    for node in nodes:
        node.shell('nft add rule inet filter input tcp dport 2281 accept')
    at_once(lambda node: ensemble.create([node], page.block('ini', 'secureClientPort').replace('h1', str(node))), nodes)
    demand('zookeeper' in page.type(laptop, 'synod zk ls'), 'no znodes')


def stay_off(rig, nodes, until_day):
    at_once(lambda node: node.power_off(), nodes)
    faults.clock(rig, 'all,laptop', until_day * DAY)


def names_of(node):
    return set(re.findall(r'DNS:([^,\s]+)', node.shell('openssl x509 -noout -text -in /etc/synod/joined.pem')))


def cluster_name(rig, page):
    """h5 joins through a load balancer, with the host name of h1."""
    name, address = 'synod.example.com', rig.router.address(CLIENTS)
    new = rig.boot(5)
    for machine in new, rig.laptop:
        machine.shell(f'echo {address} {name} >>/etc/hosts')
    rig.synod('tls add-name h4', code=1)
    page.type(rig.laptop, 'synod tls add-name')
    with balancer.forwarding(address, 5050, rig[2].address):
        rig.laptop.shell(f'SYNOD_TOKEN={rig.tokens["admin"]} synod ps --master {name} --tls /etc/authority.pem')
        printed = new.shell(f'hostname h1; synod join {name} --token {rig.tokens["worker"]}')
    demand('lacks the host name h1' in printed, printed)
    shared = {name, 'coordinators.synod', 'leader.master.synod', 'leader.services.synod'}
    demand(shared | {'h1'} <= names_of(rig[1]) and 'h4' in names_of(rig[4]), [names_of(one) for one in rig.nodes])
    demand(not (names_of(new) | names_of(rig[4])) & names_of(rig[1]), 'a worker has a name of h1')
    page.type(rig.laptop, 'synod tls remove-name')
    demand(name not in names_of(rig[2]), 'the name is still certified')


def leave_and_join(rig, node):
    node.shell(f'hostname {node}; synod leave')
    demand(f'revoked: node-{node.address}' in rig.synod('tls ls'), 'the removal has not ended')
    demand('was removed' not in rig.synod('status'), 'status doubts that it has stopped')
    rig.join(node, 'worker')
    demand(str(node) in names_of(node), names_of(node))


def user_certificate(rig, page):
    page.type(rig.laptop, 'synod tls client spark')
    rig.synod('tls client admin', user='ann', code=1)
    whoami = 'HOME=/none synod whoami --master h2 --tls synod-tls/spark.pem | grep spark'
    rig.laptop.shell(whoami)
    rig.synod('tls revoke spark')
    rig.laptop.shell(whoami, code=1)
    rig.synod('tls client spark --dir other', code=1)
    rig.synod('tls client spark --force')
    rig.laptop.shell(whoami)


def is_valid(node, days=0):
    return node.attempt(f'openssl x509 -noout -checkend {days * DAY} -in /etc/synod/joined.pem').returncode == 0


def expired_cluster_returns(rig):
    """Meanwhile h3 was removed, and extends its certificate from stale data. That of h5 was revoked."""
    removed, revoked = rig[3], rig[5]
    at_once(lambda node: node.power_off(), (removed, revoked))
    eventually(lambda: demand(rig.control_plane() == [rig[1], rig[2]], 'h3 counts as working'))
    rig.synod('node remove h3')
    rig.synod(f'tls revoke node-{revoked.address} --force')
    demand(f'{removed.address} was removed' in rig.synod('status'), 'status does not name the removed node')
    stay_off(rig, (rig[1], rig[2], rig[4]), 70)
    removed.power_on()
    eventually(lambda: demand(is_valid(removed), 'its certificate has expired'))
    faults.power_on(rig, 'h1,h2,h4,h5')
    eventually(lambda: removed.shell('test ! -e /etc/synod/joined.node'), 120)
    eventually(lambda: revoked.shell('journalctl -u synod-agent | grep "its certificate is revoked"'))
    demand(not is_valid(revoked), 'a revoked certificate was renewed')
    revoked.shell('systemctl is-active synod-agent')
    rig.note_tokens(rig.synod('node token --control-plane'))
    rig.join(revoked)
    rig.wait_until_healthy()
    demand('was removed' not in rig.synod('status'), 'status still names the removed node')


def clocks_are_corrected(rig):
    def all_are_valid():
        for node in rig[1], rig[2], rig[4], rig[5]:
            node.shell('cd /etc/synod; openssl verify -CAfile joined.pem joined.pem')
    faults.clock(rig, 'all,laptop', 50 * DAY)
    eventually(all_are_valid, 120)
    rig.wait_until_healthy()


def user_on_a_node(rig, node):
    node.write('/etc/authority.pem', rig.laptop.read('/etc/authority.pem'))
    node.shell('useradd -m -s /bin/bash olga')
    node.shell(f'echo {rig.tokens["admin"]} | synod login --master h1 --tls /etc/authority.pem; synod ps', 'olga')


def automatic_renewal(rig, page, check):
    rig.up(workers=1)
    first, worker = rig[1], rig[4]
    check('a secure cluster is reached by host name', rig.laptop.shell,
          f'echo {rig.tokens["admin"]} | synod login --master h1 --tls /etc/authority.pem && synod ps --master h1')
    check('a user on a node uses the login', user_on_a_node, rig, worker)
    check('the masters issue user certificates', user_certificate, rig, page)
    check('a cluster name works through a load balancer', cluster_name, rig, page)
    check('a node leaves, and joins again at once', leave_and_join, rig, rig[5])
    stay_off(rig, [worker], 15)
    eventually(lambda: demand(is_valid(first, 25), 'it is not renewed'), 120)
    faults.clock(rig, 'all,laptop', 32 * DAY)
    worker.power_on()
    check('a worker renews its expired certificate', rig.wait_until_healthy)
    check('a cluster returns after all its certificates have expired', expired_cluster_returns, rig)
    check('a cluster returns after its clocks were ahead', clocks_are_corrected, rig)


PARTS = own_certificates, a_coordinator, automatic_renewal
