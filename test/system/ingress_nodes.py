"""Which machines get the ingress's address."""
import sys

from ingress_address import ADDRESS, answers, holder, holders
from machines import faults, sandbox
from machines.checks import demand, eventually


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
    rig.up(control=3, flat=True)
    eventually(lambda: rig.synod(f'ingress enable --address {ADDRESS}'), 120)
    first = holder(rig)
    check('a holder that is cut off yields', yields, rig, first)
    check('and serves again as the last survivor', survives, rig, first)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
