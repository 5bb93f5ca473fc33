"""Every view of the page with made-up data (mock.py), and what holds for each, in whichever browser.

A page here is what browser.py and firefox.py both have: run(), says(), look().
"""

import itertools
import json
import os
from collections.abc import Callable, Iterator
from typing import Any

import made_up
from cluster import Failed, wait_for
from mock import Mock

HERE = os.path.dirname(os.path.abspath(__file__))
AXE = os.path.join(HERE, '../../tools/typescript/node_modules/axe-core/axe.min.js')
TASK = f'{made_up.FRAMEWORK}/payments-worker.1.5f3a-1'
# Name, address, and words that are there once it is whole.
VIEWS = [
    ('overview', '#/', 'Three apps are unhealthy, two are progressing'),
    ('folder', '#/in/shop', '/shop/card-key'),
    ('app', '#/apps/payments-worker', 'Roll back to v11'),
    ('crashes', '#/apps/shop/cart-worker', 'Run 14 failed'),
    ('change', '#/change/payments-worker', 'No changes'),
    ('new', '#/new', 'Enter a name'),
    ('deployment', '#/deployments/checkout-api', '4 of 6 replaced, 5 serving'),
    ('tried', '#/apps/shop/prices', 'Promote to 50 %'),
    ('trial', '#/deployments/shop/prices', '2.3 times as slow'),
    ('task', f'#/tasks/{TASK}', 'loading 500 statements'),
    ('agents', '#/agents', '7 of 9 agents are ready'),
    ('agent', '#/agents/5f3a01c2-S4', 'web-frontend.4'),
    ('addresses', '#/addresses', '12 of 7,080 failed'),
    ('coordination', '#/coordination/locks/ledger-settlement', 'Waiters'),
    ('jobs', '#/jobs', 'One of 4 jobs failed last time'),
    ('job', '#/jobs/ledger-export', 'its task ended with status 3'),
    ('paused', '#/jobs/month-end', 'until the new tax rates are in'),
    ('history', '#/history', '5 tasks were started elsewhere within 1.4 s'),
    ('objects', '#/objects/route', 'which does not exist'),
    ('backups', '#/objects/backup', 'the repository is not mounted'),
    ('replicas', '#/objects/replica', 'a3 does not reach a4'),
    ('you', '#/you', 'read definitions and logs'),
    ('log-in', '#/terminal/BCDF-GHJK', 'Is this your terminal?'),
]
# The same, of made_up_kinds.py.
VIEWS_OF_KINDS = [
    ('kinds', '#/', 'Compose project, 3 services'),
    ('project', '#/projects/site', 'site/migrate'),
    ('ensemble', '#/ensembles/pay/zk', 'Each member reserves'),
    ('volumes', '#/volumes', 'no app'),
]
# What has no address of its own: name, address, the buttons that lead there, and words.
BEHIND_BUTTONS = [
    ('files', f'#/tasks/{TASK}', ['Files'], '40 KiB'),
    ('text', '#/change/auth', ['JSON'], 'No changes'),
    ('scale', '#/apps/web-frontend', ['Scale'], 'Desired now: 8 instances'),
    ('delete', '#/apps/auth', ['More', 'Delete'], 'Cancel'),
    ('refused', '#/apps/team/search/index', ['Stop'], '@search and olga can'),
    ('secret', '#/in/shop', ['New secret'], 'keep your own copy'),
]
WIDTHS = (320, 390, 820, 1280)

# A dialog does not widen the page: it would scroll in itself.
WIDEST = """Math.max(document.documentElement.scrollWidth, ...[...document.querySelectorAll('dialog')].map(
  (one) => one.scrollWidth > one.clientWidth ? 1e6 : one.getBoundingClientRect().right))"""
# Words of two heads of a table that lie over one another.
OVERLAPS = """[...document.querySelectorAll('thead tr')].flatMap((row) => {
  const boxes = [...row.children].filter((head) => head.offsetParent && head.textContent).map((head) => {
    const words = document.createRange();
    words.selectNodeContents(head);
    return [head.textContent, words.getBoundingClientRect()]; });
  return boxes.filter(([, box], at) => at > 0 && box.left < boxes[at - 1][1].right).map(([text]) => text); })"""


def require(what, holds, seen=''):
    if not holds:
        raise Failed(f'{what}: {seen!r}')


def go(page, address):
    page.run(f'location.hash = {json.dumps(address)}')


def axe_is_there(page):
    """Into the page as it is now: it is gone with the next one."""
    if not os.path.exists(AXE):
        print('axe-core is not installed: ./dev lint does it')
        return False
    with open(AXE, encoding='utf-8') as script:
        page.run(f'{script.read()};0')
    return True


def is_open_to_everybody(page, where):
    """All that axe-core knows. To describe what passes as well would take most of its time."""
    found = page.run('''axe.run(document, {resultTypes: ['violations'], iframes: false}).then(
        (told) => told.violations.map((one) => `${one.id}: ${one.nodes[0].html} ${one.nodes[0].failureSummary}`))''')
    require(f'{where} is open to everybody', not found, found)


def press(page: Any, label: str) -> None:
    button = f'[...document.querySelectorAll("main button")].find((one) => one.textContent === {json.dumps(label)})'
    wait_for(f'a button "{label}"', lambda: page.run(f'[{button}].some((one) => one && !one.click())'), 60)


def find(page: Any, text: str) -> None:
    page.run(f'''Object.assign(document.getElementById('find'), {{value: {json.dumps(text)}}})
        .dispatchEvent(new Event('input'))''')


def walk(page: Any, mock: Mock) -> Iterator[str]:
    """Shows one view after another: its name, once it is whole."""
    for name, address, words in VIEWS:
        go(page, address)
        page.says(words)
        yield name
    for name, address, buttons, words in BEHIND_BUTTONS:
        # The view before may have a button of the same name.
        go(page, '#/you')
        page.says('Your permissions')
        go(page, address)
        for label in buttons:
            press(page, label)
        page.says(words)
        yield name
        page.run('document.querySelector("dialog")?.close()')
        wait_for('no dialog', lambda: page.run('!document.querySelector("dialog")'))
    find(page, 'cart')
    page.says('matches for')
    yield 'found'
    find(page, '')
    mock.show('kinds')
    for name, address, words in VIEWS_OF_KINDS:
        go(page, address)
        page.says(words)
        yield name
    go(page, '#/in/shop')
    mock.show('empty')
    page.says('No apps yet')
    yield 'empty'
    mock.put_line('silent')
    page.says('has not responded for')
    yield 'silent'
    mock.put_line('stranger')
    page.says('Password or token')
    yield 'sign-in'
    mock.show('troubled')
    mock.put_line('live')
    page.says('/shop/card-key')


def at_every_size(page: Any, name: str, axe: bool, seen: Callable[[str], None] = lambda view: None) -> None:
    """At every width, light and dark: nothing is over or beyond anything, and axe-core finds nothing."""
    for width, dark in itertools.product(WIDTHS, (False, True)):
        page.look(width, 900 if width > 720 else 844, dark)
        where = f'{name} at {width} px{", dark" if dark else ""}'
        colours = f'matchMedia("(prefers-color-scheme: {"dark" if dark else "light"})").matches'
        wait_for(f'the colours of {where}', lambda: page.run(colours))
        page.run('new Promise((drawn) => requestAnimationFrame(() => setTimeout(drawn)))')
        wide = page.run(WIDEST)
        require(f'{where} fits', wide <= width, wide)
        overlaps = page.run(OVERLAPS)
        require(f'{where}: heads stand apart', not overlaps, overlaps)
        if axe:
            is_open_to_everybody(page, where)
        seen(f'{name}-{width}{"-dark" if dark else ""}')


def every_view(page, mock, axe, seen=lambda view: None):
    for name in walk(page, mock):
        at_every_size(page, name, axe, seen)
