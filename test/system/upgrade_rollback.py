"""Broken releases stop at the first node, and a good one can be undone."""
import sys
from typing import Any

from machines import sandbox
from machines.checks import demand, eventually
from machines.manual.cluster_upgrade import release, versions

UNITS = 'p/usr/lib/systemd/system'
HANGS = "sed -i '/^ExecStop=/d; s|^ExecStart=.*|ExecStart=/bin/sleep 9999|'"
BROKEN = {
    'program does not run': 'truncate -s 3000000 p/usr/bin/synod',
    'self-test of its container': f"sed -i '/^ExecStart=/i RestrictNamespaces=yes' {UNITS}/synod-agent.service && "
                                  "echo '# new setting' >>p/etc/synod/zoo.cfg",
    'self-test of its ingress': f'{HANGS} {UNITS}/synod-ingress.service',
    'no master confirmed': f'{HANGS} {UNITS}/synod-agent.service',
}
HALF_CONFIGURED = r"""mkdir -p other/DEBIAN; cd other/DEBIAN; printf '#!/bin/sh\nexit 1\n' >postinst; chmod 755 postinst
printf 'Package: other\nVersion: 1\nArchitecture: all\nMaintainer: nobody\nDescription: fails\n' >control
cd; dpkg-deb -b other; ! dpkg -i other.deb"""


def is_undone(rig: Any, reason: str) -> None:
    before = versions(rig)
    said = rig.synod(f'cluster upgrade {release(rig.laptop, 90, BROKEN[reason])}', code=1, timeout=600)
    demand(reason in said and said.count(': installing') <= 1 and versions(rig) == before, said)
    demand('new setting' not in rig[1].read('/etc/synod/zoo.cfg'), 'the new configuration stays')
    rig.wait_until_healthy()
    demand(reason in rig.synod('status'), 'status is silent')
    rig.synod('cluster upgrade --cancel')
    eventually(lambda: demand(reason not in rig.synod('status'), 'it cannot be dismissed'))


def leads_to(rig: Any, words: str, wanted: list[str]) -> None:
    rig.wait_until_healthy()
    said = rig.synod(f'cluster upgrade {words}', timeout=600)
    demand(versions(rig) == wanted, f'{versions(rig)} after {said}')


def test(rig: Any, check: Any) -> None:
    rig.up(control=1, workers=1)
    old = versions(rig)[0]
    rig[1].shell('echo SYNOD_UPGRADE_CONFIRM_SECONDS=40 >>/etc/synod/synod.conf')
    for reason in BROKEN:
        check(f'undone: {reason}', is_undone, rig, reason)
    rig[2].shell(HALF_CONFIGURED)
    check('another broken package does not matter', leads_to, rig, release(rig.laptop, 91), ['91', '91'])
    check('a canary is one node', leads_to, rig, f'--canary {release(rig.laptop, 92)}', ['92', '91'])
    for name in 'a rollback undoes only the last upgrade', 'and may be repeated':
        check(name, leads_to, rig, '--rollback', ['91', '91'])
    check('or goes to an older file', leads_to, rig, '--rollback synod_new.deb', [old, old])


sys.exit(sandbox.main(test))
