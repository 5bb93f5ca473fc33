"""docs/tls.md"""
import re

from machines import faults
from machines.checks import demand, eventually
from machines.manual import advice, apps, ensemble
from machines.rig import at_once
from machines.router import LAPTOP

DAY = 86400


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
    first, *others, laptop = at_once(rig.boot, (1, 2, 3, LAPTOP))
    create(rig, page)
    page.type(laptop, 'synod tls client alice')
    for node in rig.nodes:
        node.shell(f'echo {page.command("SYNOD_TLS=/etc/synod/tls/h1.pem", h1=node)} >>/etc/synod/synod.conf')
    join = re.search(r'synod join \S+ --coordinator --auth \S+', first.shell(f'synod join --first {first.address}'))[0]
    for node in others:
        node.shell(join)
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


def expired_cluster_returns(rig):
    printed = rig[1].attempt('synod status').stdout
    if 'synod tls renew' in printed:
        rig[1].shell('cd /etc/synod/ca; ' + advice.advised(printed, 'synod tls renew'))
    rig.wait_until_healthy(20)


def automatic_renewal(rig, page, check):
    rig.up(control=1, workers=1)
    first, worker = rig.nodes
    check('a secure cluster is reached by host name', rig.synod, 'ps --master h1 --tls /etc/authority.pem')
    stay_off(rig, [worker], 15)
    eventually(lambda: first.shell(f'openssl x509 -noout -checkend {25 * DAY} -in /etc/synod/joined.pem'), 120)
    faults.clock(rig, 'all,laptop', 32 * DAY)
    worker.power_on()
    rig.note_tokens(eventually(lambda: rig.synod('node token')))
    rig.join(worker, 'worker')
    rig.wait_until_healthy()
    stay_off(rig, rig.nodes, 70)
    faults.power_on(rig, 'all')
    check('a cluster returns after all its certificates have expired', expired_cluster_returns, rig)


PARTS = own_certificates, a_coordinator, automatic_renewal
