"""Which machines get the ingress's address and its keys."""
import sys
import time

from cluster import Failed
from ingress_address import ADDRESS, answers, holder, holders
from machines import faults, sandbox
from machines.checks import demand, eventually

CONNECTED = '/.well-known/synod/connected'


def refuses_what_is_taken(rig):
    gateway = rig[1].shell('ip route show default').split()[2]
    rig.router.ip('router', 'address add 10.0.0.77/32 dev lo')
    for address, reason in (gateway, 'is a gateway'), ('10.0.0.77', 'belongs to the machine'):
        eventually(lambda: demand(
            reason in (printed := rig.synod(f'ingress enable --address {address}', code=1)), printed), 30)
    demand(rig.ask('ingress status')['address'] == ADDRESS, 'a refusal has changed the setting')


def keeps_keys_from_workers(rig):
    def gets(node, status):
        urls = ' '.join(f'-o /dev/null https://{rig[n].address}:8080/synod/v1/certificate-keys' for n in (1, 2, 3))
        said = node.shell('curl -sk -d{} -H "X-Synod-Ingress: 1" -H "X-Synod-Console: 1" -w "%{http_code} " '
                          f'--cert "$(sed -n s/^SYNOD_TLS=//p /etc/synod/joined.conf)" {urls}')
        demand(set(said.split()) == {'307', status}, f'{node} gets {said}')
    eventually(lambda: gets(rig[4], '403'))
    eventually(lambda: rig.synod('ingress enable --keys all'))
    eventually(lambda: gets(rig[4], '200'))
    eventually(lambda: rig.synod('ingress enable --keys chosen'))
    rig.synod('ingress enable --keys some', code=2)
    eventually(lambda: gets(rig[4], '403'))
    for number in 1, 2:
        eventually(lambda: gets(rig[number], '200'))


def loses_the_clients(rig, node):
    """Without its agent it hears no claim, as if ARP were cut too, and keeps the address."""
    node.shell('systemctl kill --kill-whom=main --signal=STOP synod-agent')
    faults.cut(rig, str(node))
    try:
        eventually(lambda: answers(CONNECTED, node.address, 503))
        eventually(lambda: demand(len(holders(rig)) == 2, 'no other node takes the address'))
        eventually(lambda: answers(CONNECTED))
        failed = 0
        for _ in range(100):
            time.sleep(0.3)  # over a whole period of its announcements
            try:
                answers(CONNECTED, timeout=2)
            except Failed:
                failed += 1
        print(f'            {failed} of 100 requests did not reach the majority')
        demand(failed <= 20, 'too many')
    finally:
        node.shell('systemctl kill --kill-whom=main --signal=CONT synod-agent')
        faults.repair(rig)
    rig.wait_until_healthy()


def yields(rig, node):
    faults.cut(rig, str(node))
    eventually(lambda: answers(at=node.address, status=503))
    eventually(lambda: demand(node not in holders(rig), 'it keeps the address'))
    eventually(answers)


def survives(rig, node):
    for other in rig.nodes:
        if other is not node:
            other.lose_power()
    eventually(answers)


def test(rig, check):
    rig.up(control=3, workers=1, flat=True)
    eventually(lambda: rig.synod(f'ingress enable --address {ADDRESS}'), 120)
    check('an address that is in use is refused', refuses_what_is_taken, rig)
    check('only ingress nodes get keys', keeps_keys_from_workers, rig)
    check('a holder that cannot yield loses the clients', loses_the_clients, rig, holder(rig))
    first = holder(rig)
    check('a holder that is cut off yields', yields, rig, first)
    check('and serves again as the last survivor', survives, rig, first)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
