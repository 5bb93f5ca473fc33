"""The console shows an upgrade of whole machines, and cancels it."""
import os
import shutil
import sys
from typing import Any

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, os.path.join(os.path.dirname(HERE), 'system')]
from browser import CHROMIUM, Browser  # noqa: E402
import front  # noqa: E402
from machines import sandbox  # noqa: E402
from machines.checks import demand, eventually  # noqa: E402


def is_cancelled(rig: Any) -> None:
    with Browser() as browser:
        page = browser.page()
        address = front.serve(f'{rig[1].address}:5050', authority=f'{rig.laptop.root}/etc/authority.pem')
        page.open(f'http://{address}/#/objects/operation')
        page.find('textbox', '^Name$', 60).fill('admin')
        page.find('textbox', '^Password or token$').fill(rig.tokens['admin'])
        page.find('button', '^Sign in$').click()
        page.says('upgrade of the cluster', 60)
        page.find('button', '^Cancel$').click()
        page.find('button', '^Cancel it$').click()
        eventually(lambda: demand('upgrade' not in rig.synod('get operations'), 'it continues'))


def test(rig: Any, check: Any) -> None:
    rig.up(control=1)
    # It waits for its package, which is never sent.
    eventually(lambda: rig.laptop.shell(
        f'curl -fsS --cacert /etc/authority.pem -H "Authorization: Bearer {rig.tokens["admin"]}" '
        f'--json \'{{"file": "next.deb", "size": 1, "sha256": "{"0" * 64}"}}\' '
        f'https://{rig[1].address}:5050/synod/v1/upgrade'))
    check('it is cancelled', is_cancelled, rig)


sys.exit(sandbox.main(test) if shutil.which(CHROMIUM) else sandbox.SKIPPED)
