#!/usr/bin/env python3
"""A cluster that the previous release (--old DEB) converted, on a node that lacks today's defaults, gets them by the
upgrade, and can go back."""
import json
import shutil
import sys

from cluster_life import boot_old
from machines import sandbox
from machines.checks import demand, eventually
from machines.router import LAPTOP
from pebble import self_signed
from securing_data import COUNT, SMALL, has_no_root, has_started, with_volume

WITH_DATA = 'shop/named', 'shop/persistent'
IMAGE = {'type': 'DOCKER', 'docker': {'image': 'busybox'}}
NAMED = {**SMALL, 'id': '/shop/named', 'cmd': COUNT.format('/data'), 'container': {
    'type': 'DOCKER', 'docker': {'image': 'busybox', 'parameters': [{'key': 'volume', 'value': 'files:/data'}]}}}
AS_ROOT = {**SMALL, 'user': 'root', 'cmd': 'id -un >/etc/who; exec sleep 9999'}


def routed(name, **labels):
    return {'id': f'/shop/{name}', 'cmd': 'true', 'instances': 0, 'labels': {'ingress': f'{name}.test', **labels}}


def old_cluster(rig):
    node, _ = boot_old(rig, [1, LAPTOP])
    node.shell(f'synod join --first {node.address}; systemctl enable --now synod-ingress', timeout=180)
    node.write('/srv/apps.json', json.dumps([
        NAMED, with_volume('/shop/persistent', image=True),
        {**SMALL, 'id': '/ops/tool', 'cmd': 'exec sleep 9999', 'container': IMAGE}]))
    eventually(lambda: node.shell('synod apply /srv/apps.json', timeout=300))
    rig.note_tokens(node.shell('synod cluster secure --yes', timeout=300))
    rig.log_in()
    rig.wait_until_healthy()
    eventually(lambda: node.shell('test ! -e /etc/synod/joined.securing'))
    rig.add_team('ann', 'shop')
    node.shell('cd /var/lib/synod/agent/meta; rm task_hardening disk_guard; systemctl restart synod-agent')
    rig.wait_until_healthy()
    rig.synod('quota / znodes=none keys=none private=none; synod zk create /shop')
    rig.synod('acl limit /ops root=yes userns=no; synod restart ops/tool')
    rig.apply({**AS_ROOT, 'id': '/shop/admin', 'instances': 0}, routed('web'), routed('bare'),
              routed('both', **{'ingress.https': 'off'}), user='ann')
    path = self_signed(rig.directory, 'web', 'DNS:web.test', 'DNS:both.test')
    rig.laptop.write('/root/web.pem', path.read_text() + path.with_suffix('.key').read_text())
    rig.synod('secret set /shop/ingress-tls/web </root/web.pem')
    eventually(lambda: node.shell('curl -sk --resolve web.test:443:127.0.0.1 https://web.test'))


def install(rig, package):
    shutil.copy(package, f'{rig[1].root}/root/next.deb')
    rig[1].shell('dpkg -i --force-confold next.deb', timeout=300)
    rig.wait_until_healthy()


def restart(rig, times):
    for app in WITH_DATA:
        rig.synod(f'restart {app}')
        has_started(rig.laptop, app, times)
        has_no_root(rig.laptop, app)


def the_preflight_names_the_changes(rig):
    def names_them():
        said = rig.laptop.shell('new/usr/bin/synod cluster upgrade --check')
        for words in ('will be hardened', 'will get the disk guard', '/shop will lose root=yes',
                      '/shop/admin will not start again', '/shop: its znodes will be private',
                      'web.test: it has a certificate'):
            demand(words in said, f'no "{words}" in {said}')
        demand('/ops' not in said and said.count('will not start again') == 1, said)
    rig.laptop.shell('dpkg-deb -x synod_new.deb new')
    eventually(names_them, 30)


def the_team_loses_root(rig):
    eventually(lambda: rig.synod('acl | grep "/shop .*root=no.*userns=yes"'), 30)
    rig.laptop.write('/srv/who.json', json.dumps({**AS_ROOT, 'id': '/shop/who'}))
    rig.synod('apply /srv/who.json', user='ann', code=2)
    rig[1].shell('test ! -e /etc/who')
    restart(rig, 2)


def confirmed_root_stays(rig):
    rig.apply({**AS_ROOT, 'id': '/ops/who'})
    eventually(lambda: rig[1].shell('grep -x root /etc/who'))


def the_next_task_is_hardened(rig):
    def is_denied():
        """The disk guard adds a seccomp filter of its own, which allows this."""
        return 'denied' in eventually(lambda: rig.synod('exec ops/tool -- sh -c "unshare -U true || echo denied"'))
    demand(not is_denied(), 'the task was restarted')
    rig.synod('restart ops/tool')
    demand(is_denied(), 'it has no seccomp profile')


def znodes_are_private(rig):
    eventually(lambda: rig.synod('quota / | grep "default *private *yes"'), 30)


def a_certificate_redirects(rig):
    def answers():
        said = [rig[1].shell(f'curl -so /dev/null -w "%{{http_code}} %{{redirect_url}}" -H "Host: {host}.test" '
                             '127.0.0.1/a').split() for host in ('web', 'both', 'bare')]
        demand(said == [['308', 'https://web.test/a'], ['503'], ['503']], str(said))
    eventually(answers, 30)
    rig[1].shell('curl -sk -o /dev/null -w "%{http_code}" --resolve web.test:443:127.0.0.1 https://web.test | grep 503')


def rollback(rig):
    install(rig, rig.software.old_package)
    restart(rig, 3)


def test(rig, check):
    old_cluster(rig)
    check('the preflight names the changes', the_preflight_names_the_changes, rig)
    install(rig, rig.software.package)
    check('the team loses root, and keeps its volumes', the_team_loses_root, rig)
    check('a root that was confirmed stays', confirmed_root_stays, rig)
    check('the next task is hardened', the_next_task_is_hardened, rig)
    check('znodes are private', znodes_are_private, rig)
    check('a certificate implies the redirect', a_certificate_redirects, rig)
    check('after a rollback the apps still have their data', rollback, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test, upgrades=True))
