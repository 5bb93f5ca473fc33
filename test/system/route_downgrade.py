"""Release 0.7.0 (--old DEB) exposes no path with allowFrom: not at one old ingress, and not after a downgrade."""
import dataclasses
import json
import shutil
import sys
from typing import Any

from machines import sandbox
from machines.checks import demand, eventually
from machines.manual import apps
from machines.manual.cluster_upgrade import versions

PATHS = '/app/admin', '/app/admin/x', '/app//admin', '//app/admin', '/APP/admin;x'


def restrict(rig: Any) -> None:
    rig.laptop.write('/srv/route.json', json.dumps({
        'apiVersion': 'gateway.networking.k8s.io/v1', 'kind': 'HTTPRoute',
        'metadata': {'name': 'admin', 'namespace': 'shop'},
        'spec': {'parentRefs': [{'name': 'external'}], 'hostnames': ['web.example.com'], 'rules': [
            {'matches': [{'path': {'value': PATHS[0]}}], 'allowFrom': ['192.0.2.7'],
             'backendRefs': [{'name': 'web', 'port': 80}]}]}}))
    rig.synod('apply /srv/route.json')


def answers(rig: Any, node: Any, wanted: str) -> None:
    def status(host: str, path: str) -> str:
        return str(rig.laptop.shell(f'curl -so /dev/null -w %{{http_code}} -H Host:{host} "{node.address}{path}"'))
    eventually(lambda: demand(status('open.example.com', '/') == '200', 'another host is closed'), 90)
    eventually(lambda: demand(set(got := [status('web.example.com', path) for path in PATHS]) == {wanted}, got), 30)


def install(rig: Any, node: Any, package: str) -> None:
    shutil.copy(package, f'{node.root}/root/next.deb')
    node.shell('dpkg -i --force-confold /root/next.deb', timeout=240)
    rig.wait_until_healthy()


def is_rejected(rig: Any, words: str) -> None:
    said = rig.synod(f'cluster upgrade --rollback {words}', code=1, timeout=400)
    demand('shop/admin' in said, said)


def cancel_a_rollback(rig: Any) -> None:
    curl = 'curl -sS --fail-with-body --unix-socket /var/lib/synod/master/master.sock localhost/synod/v1/upgrade'
    rig[1].shell(f"""{curl} --json '{{"rollback": true}}' && {curl} -X DELETE""")


def test(rig: Any, check: Any) -> None:
    new, old = rig.software.package, rig.software.old_package
    rig.software = dataclasses.replace(rig.software, package=old)
    rig.up(control=1, workers=1)
    before = versions(rig)
    rig.apply({**apps.WEB, 'labels': {'ingress': 'web.example.com,web.example.com/app,open.example.com'}})
    install(rig, rig.laptop, new)
    shutil.copy(old, f'{rig.laptop.root}/root/synod_0.7.0_amd64.deb')
    rig.synod('cluster upgrade next.deb', timeout=600)
    restrict(rig)
    check('the list is enforced', answers, rig, rig[2], '403')
    install(rig, rig[2], old)
    check('an old ingress closes the paths', answers, rig, rig[2], '500')
    install(rig, rig[1], old)
    check('so does an old cluster', answers, rig, rig[1], '500')
    install(rig, rig[2], new)
    check('and a new ingress in it', answers, rig, rig[2], '500')
    install(rig, rig[2], old)
    rig.synod('cluster upgrade next.deb', timeout=600)
    check('the next upgrade restores the list', answers, rig, rig[2], '403')
    for words in '', 'synod_0.7.0_amd64.deb':
        check(f'--rollback {words} names the route', is_rejected, rig, words)
    rig.synod('delete route:shop/admin')
    cancel_a_rollback(rig)
    restrict(rig)
    check('also after a cancelled rollback', is_rejected, rig, '')
    rig.synod('delete route:shop/admin; synod cluster upgrade --rollback', timeout=600)
    check('without the route it rolls back', lambda: demand(versions(rig) == before, versions(rig)))


sys.exit(sandbox.main(test, upgrades=True))
