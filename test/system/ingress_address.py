"""`synod ingress enable --address`: a client that knows one address, while its holder fails in every way."""
import http.client
import sys
import time

from cluster import Failed
from machines import faults, sandbox
from machines.checks import demand, eventually
from machines.manual import apps
from machines.manual.page import Page

ADDRESS = '10.0.0.200'
READY = '/.well-known/synod/ready'


def answers(path=READY, at=ADDRESS, status=200, timeout=0.3):
    connection = http.client.HTTPConnection(at, timeout=timeout)
    try:
        connection.request('GET', path, headers={'Host': 'web.example.com'})
        got = connection.getresponse().status
    except (OSError, http.client.HTTPException) as error:
        raise Failed(f'{at}: {error}') from None
    finally:
        connection.close()
    demand(got == status, f'{at}{path} -> {got}')


def holders(rig):
    return [node for node in rig.nodes if node.is_on() and f'{ADDRESS}/32' in node.shell('ip -4 address')]


def holder(rig):
    def only():
        found = holders(rig)
        demand(len(found) == 1, f'held by {list(map(str, found))}')
        return found[0]
    return eventually(only, 30)


def moves(rig, fault, repair=None):
    """Prints the outage, which the manual quotes. On a busy host it would be no fair demand."""
    node = holder(rig)
    begin = time.monotonic()
    fault(node)
    eventually(answers, 15, 0.05)
    print(f'            {time.monotonic() - begin:.1f} s without an answer')
    if repair:
        repair(node)
        eventually(lambda: rig.synod('ingress status'))
        demand(holder(rig) is not node, 'it took the address back')


def refuses(rig):
    def says(reason):
        printed = rig.synod('ingress enable --address 10.9.9.9', code=1)
        demand(reason in printed, printed)
    rig[2].shell('mv /usr/sbin/keepalived /root')
    eventually(lambda: says('h2 lacks keepalived'))
    rig[2].shell('mv /root/keepalived /usr/sbin')
    eventually(lambda: says('h2 is on no network'))
    rig.synod(f'ingress enable --address {rig[4].address}', code=1)
    rig.synod('ingress enable --attribute edge:true', code=1)
    rig.synod('ingress enable --address fd00::1', code=2)
    demand(rig.laptop.attempt('synod ingress enable', 'ann').returncode != 0, 'a team may enable it')
    demand(not rig.ask('ingress status')['enabled'], 'a refusal has changed the setting')


def reports_a_firewall(rig):
    other = next(node for node in rig.control_plane() if node is not holder(rig))
    other.shell('nft add rule inet filter mistakes ip protocol 112 drop; nft "add chain inet filter out '
                '{ type filter hook output priority 0; }; add rule inet filter out ip protocol 112 drop"')
    eventually(lambda: demand('VRRP' in str(rig.ask('status')['health']), 'status does not say so'))
    other.shell('nft flush chain inet filter mistakes; nft flush chain inet filter out')
    holder(rig)


def warns_load_balancers(node):
    node.shell('echo SYNOD_INGRESS_SHUTDOWN_DELAY=8s >>/etc/synod/synod.conf; systemctl restart synod-ingress')
    eventually(lambda: answers(at=node.address))
    node.shell('sed -i /SHUTDOWN_DELAY/d /etc/synod/synod.conf; systemctl restart --no-block synod-ingress')
    eventually(lambda: answers(at=node.address, status=503), 10, 0.1)
    answers('/', node.address, timeout=5)
    eventually(lambda: answers(at=node.address))


def follows_the_control_plane(rig):
    rig[3].shell('synod leave', timeout=240)
    rig[3].shell('! systemctl is-enabled synod-ingress && ! pgrep keepalived && test ! -e /etc/synod/joined.keepalived')
    rig.discard(rig[3])
    eventually(lambda: rig[4].shell('systemctl is-active synod-address'), 120)
    eventually(lambda: rig.synod('ingress status'))


def one_node_alone(rig):
    rig.discard(*rig.machines.values())
    rig.up(control=1, flat=True)
    rig.synod(f'ingress enable --address 10.0.0.201; synod ingress enable --address {ADDRESS}')
    demand('10.0.0.201' not in rig[1].shell('ip -4 address'), 'the former address stays')
    eventually(answers)
    rig[1].shell('systemctl kill --signal=KILL synod-address; systemctl stop synod-ingress')
    eventually(lambda: demand(not holders(rig), 'a killed keepalived leaves the address behind'), 10)


def test(rig, check):
    def signal(name, unit):
        return lambda node: node.shell(f'systemctl kill --signal={name} synod-{unit}')

    page = Page('ingress')
    rig.up(control=4, flat=True)
    rig.apply(apps.WEB)
    check('what cannot work is refused', refuses, rig)
    rig[1].shell('systemctl enable --now synod-ingress')
    print(page.type(rig.laptop, 'synod ingress enable'))
    check('the app answers', answers, '/', timeout=10)
    check('a planned stop', moves, rig, lambda node: node.shell('systemctl stop synod-ingress'),
          lambda node: node.shell('systemctl start synod-ingress'))
    check('the ingress hangs', moves, rig, signal('STOP', 'ingress'), signal('CONT', 'ingress'))
    check('the link goes down', moves, rig, lambda node: node.lose_network(), lambda node: node.regain_network())
    check('a firewall drops VRRP', reports_a_firewall, rig)
    check('readiness fails before it stops', warns_load_balancers, rig[2])
    check('a spare takes the place of a node', follows_the_control_plane, rig)
    for name in 'a power cut', 'another, which takes the quorum':
        check(name, moves, rig, lambda node: node.lose_power())
    faults.repair(rig)
    eventually(lambda: rig.synod('ingress status'), 120)
    page.type(rig.laptop, 'synod ingress disable')
    check('disable frees the address', eventually, lambda: demand(not holders(rig), 'still held'))
    check('and stops the ingress', eventually, lambda: rig[2].shell('! systemctl is-active synod-ingress'))
    check("but not the operator's own", rig[1].shell, 'systemctl is-active synod-ingress')
    check('one node alone', one_node_alone, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
