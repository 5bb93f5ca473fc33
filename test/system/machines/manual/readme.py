"""README.md"""
import re

from machines import faults
from machines.checks import demand, eventually
from machines.rig import LAPTOP, at_once


def three_machines(rig, page, check):
    rig.router.flatten((1, 2, 3))
    first, second, third, laptop = at_once(lambda number: rig.boot(number, install=False), (1, 2, 3, LAPTOP))
    at_once(lambda machine: page.type(machine, 'apt install'), rig.nodes)
    rig.note_tokens(page.type(first, 'synod join --first'))
    for machine in second, third:
        page.type(machine, 'synod join 10.0.0.1 --token', TOKEN=rig.tokens['control'])
    page.type(first, 'synod apply /usr')
    page.type(first, 'synod ingress enable --address')

    def shop_answers():
        demand('shop v1' in page.type(laptop, 'curl -H'), 'the shop does not answer')

    def runs_on_the_others():
        listed = page.type(second, 'synod ps')
        demand(len(re.findall(r'shop/web\.\d +running +h[23] ', listed)) == 2, listed)

    check('the shop answers at once', shop_answers)
    at_once(lambda machine: machine.shell('sync -f /'), rig.nodes)
    faults.power_cut(rig, 'h1')
    eventually(lambda: second.shell(f'echo {rig.tokens["admin"]} | {page.command("synod login")}'), 30)
    check('the shop answers without the first machine', eventually, shop_answers, 30)
    check('its instances run on the others', eventually, runs_on_the_others, 60)

    page.skip('./dev ', 'CI runs it')
    for line in 'build/synod ', 'kill -9':
        page.skip(line, 'howto_pages.py runs it')


PARTS = three_machines,
