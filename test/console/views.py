"""Every view of the page with made-up data (mock.py), and what holds for each, in whichever browser.

A page here is what browser.py and firefox.py both have: run(), says(), look().
"""

import json
import os

import made_up
from cluster import Failed

HERE = os.path.dirname(os.path.abspath(__file__))
AXE = os.path.join(HERE, '../../tools/typescript/node_modules/axe-core/axe.min.js')
TASK = f'{made_up.FRAMEWORK}/payments-worker.1.5f3a-1'
# Name, address, and words that are there once it is whole.
VIEWS = [
    ('overview', '#/', 'Three apps are not as wanted, two are changing'),
    ('app', '#/apps/payments-worker', 'Go back to v11'),
    ('crashes', '#/apps/shop/cart-worker', 'Run 14 failed'),
    ('change', '#/change/payments-worker', 'Nothing happens'),
    ('new', '#/new', 'Give it a name'),
    ('deployment', '#/deployments/checkout-api', '4 of 6 replaced, 5 serve'),
    ('tried', '#/apps/shop/prices', 'Go on to 50 %'),
    ('trial', '#/deployments/shop/prices', 'Go on to 50 %'),
    ('task', f'#/tasks/{TASK}', 'loading 500 statements'),
    ('agents', '#/agents', '7 of 9 agents take work'),
    ('agent', '#/agents/5f3a01c2-S4', 'web-frontend.4'),
    ('addresses', '#/addresses', '12 of 7,080 failed'),
    ('coordination', '#/coordination/locks/ledger-settlement', 'Who waits'),
    ('jobs', '#/jobs', 'One of 4 jobs failed last time'),
    ('job', '#/jobs/ledger-export', 'its task ended with status 3'),
    ('paused', '#/jobs/month-end', 'until the new tax rates are in'),
    ('history', '#/history', '5 tasks were started elsewhere within 1.4 s'),
]
WIDTHS = (320, 390, 820, 1280)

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


def is_open_to_everybody(page, where, rules=()):
    """What axe-core knows of WCAG; rules: these alone."""
    only = {'runOnly': {'type': 'rule', 'values': list(rules)}} if rules else {}
    found = page.run(f'''axe.run(document, {json.dumps(only)}).then((told) => told.violations.map(
        (one) => `${{one.id}}: ${{one.nodes[0].html}} ${{one.nodes[0].failureSummary}}`))''')
    require(f'{where} is open to everybody', not found, found)


def every_view(page, axe, seen=lambda where: None):
    """At every width, light and dark: nothing is over or beyond anything, and axe-core finds nothing."""
    for width, dark in ((width, dark) for width in WIDTHS for dark in (False, True)):
        page.look(width, 900 if width > 720 else 844, dark)
        for name, address, words in VIEWS:
            go(page, address)
            page.says(words)
            where = f'{name} at {width} px{", dark" if dark else ""}'
            wide = page.run('document.documentElement.scrollWidth')
            require(f'{where} fits', wide <= width, wide)
            overlaps = page.run(OVERLAPS)
            require(f'{where}: heads stand apart', not overlaps, overlaps)
            if axe:
                # All of it is slow, and in the dark only colours are others: the rest is looked at once for each width.
                is_open_to_everybody(page, where, () if dark == (width == 390) else ('color-contrast',))
            seen(f'{name}-{width}{"-dark" if dark else ""}')
