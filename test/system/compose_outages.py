#!/usr/bin/env python3
"""A portable project starts without its registry, and on new machines from the scheduled backups."""
import json
import sys
import tempfile
import threading
import time
from unittest import mock

from compose_rig import busybox_files, expect, expect_in, image_of
from machines import restic_server, sandbox
from machines.checks import demand, eventually
from portable_rig import SERVER, Project, run_checks

STORE = '/var/lib/synod/agent/provisioner'


def place(project, node):
    project.describe({'a': {'image': 'box', 'deploy': {'placement': {'constraints': [f'node.hostname == {node}']}}}})


def ready_to_move(rig):
    """Only h1 has the project's image, and the next `up` needs it on h2."""
    shop = Project(rig, 'shop/site')
    place(shop, 'h1')
    shop.compose('up -d')
    # `up` may have resolved the tag there.
    rig[2].shell(f'rm -f {STORE}/index; systemctl restart synod-agent')
    rig.wait_until_healthy()
    place(shop, 'h2')
    return shop


def a_silent_registry_is_not_waited_for(rig):
    shop, returns = ready_to_move(rig), threading.Event()
    with mock.patch.object(rig.registry, 'answer', side_effect=lambda *_: returns.wait() and (503, {}, b'{}')):
        try:
            began = time.monotonic()
            shop.shell('timeout 55 synod compose --group /shop/site up -d')
            print(f'        it took {time.monotonic() - began:.0f} s')
        finally:
            returns.set()
    expect('its node', shop.node_of('a'), rig[2])
    shop.compose('down')


def a_copy_with_another_digest_is_rejected(rig):
    shop = ready_to_move(rig)
    rig[1].shell(f'cd {STORE}/images/*/source; old=$(cut -d: -f2 digest); echo >>$old; '
                 'new=$(sha256sum <$old | cut -c-64); mv $old $new; printf sha256:$new >digest; '
                 'systemctl restart synod-agent')
    rig.wait_until_healthy()
    with mock.patch.object(rig.registry, 'answer', return_value=(503, {}, b'{}')):
        shop.shell('synod compose --group /shop/site up -d >/dev/null 2>&1 &')
        eventually(lambda: demand('does not have its digest' in (said := rig.synod('events shop/site/a')), said), 90)
    shop.compose('down')


def an_image_comes_from_another_node(rig):
    shop = ready_to_move(rig)
    rig[1].shell(f'chmod 777 {STORE}/layers/*/own')  # damage that must not spread
    with mock.patch.object(rig.registry, 'answer', return_value=(503, {}, b'{}')):
        shop.compose('up -d')
        expect('its node', shop.node_of('a'), rig[2])
        shop.sees('a', 'echo $WORD; stat -c %u:%a /own', 'kept\n7:750')
        image = f'box@{rig.registry.images["library/box", "latest"].digest}'
        rig.laptop.write('/srv/pay.json', json.dumps({'id': '/pay/site', 'constraints': [['hostname', 'IS', 'h2']],
                                                      'container': {'type': 'DOCKER', 'docker': {'image': image}}}))
        refused = rig.laptop.attempt('synod apply /srv/pay.json 2>&1', 'pia', 120)
        demand(refused.returncode != 0, 'another namespace has got the image')
        expect_in(refused.stdout, 'image docker.io/library/box@')
    rig.synod('delete pay/site')
    shop.compose('down')


def uploads_are_restored_with_the_cluster(rig):
    project, server = Project(rig, 'shop/blog'), restic_server.serve(rig)
    project.describe({'web': {**SERVER, 'volumes': ['./www:/www:ro', '/etc/localtime:/etc/localtime']},
                      'db': {**SERVER, 'volumes': ['./data:/data', '/etc/timezone:/zone:ro']}})
    project.write({'www/large': '', 'data/rows': 'seed'})
    wanted = project.shell('head -c 5M /dev/urandom | tee www/large | md5sum').strip()
    for node in rig.nodes:
        node.shell('rm -f /etc/timezone; ln -sf /usr/share/zoneinfo/Asia/Tokyo /etc/localtime')
    project.compose('up -d')
    project.sees('db', 'cat /zone', 'Asia/Tokyo')
    project.inside('db', 'echo orders >/data/rows')
    project.shell('skopeo copy -q docker://box docker-archive:box.tar; synod run --name shop/file --image ./box.tar')
    repository = f'{server.url} --password-file /root/restic.pw'
    rig.laptop.write('/root/restic.pw', 'word')
    rig.laptop.shell(f'synod backups enable {repository} && synod backups now && synod backups verify', timeout=400)
    status = rig.synod('backups status')
    demand('upload' not in status and 'content store' not in status, status)
    streams = rig[1].shell(f'RESTIC_PASSWORD=word restic -r {server.url} snapshots --no-lock --tag synod-stream')
    expect(f'the objects in {streams}', streams.count('/content-'), 3)

    rig.discard(*rig.nodes)
    first = rig.boot(3)
    first.write('/root/restic.pw', 'word')
    first.shell(f'synod backups restore-cluster {repository} --yes; synod acl confirm', timeout=240)
    first.shell('synod node set --all-returned --master /var/lib/synod/master/master.sock', timeout=120)
    rig.log_in(through=3)
    project.user = 'root'
    project.sees('web', 'md5sum </www/large', wanted, 180)
    project.sees('db', 'cat /data/rows', 'orders')
    eventually(lambda: project.shell('synod exec shop/file -- sh -c "ls /own"'), 60)


def test(rig, check):
    with tempfile.TemporaryDirectory() as scratch:
        files = {**busybox_files(scratch), '/own/': '7:7:750'}
        rig.registry.push('library/box', 'latest', image_of(files, Entrypoint=['/bin/serve'], Env=['WORD=kept']))
    rig.up(control=1, workers=1)
    rig.synod('acl grant @shop enter /shop')
    run_checks(check, (an_image_comes_from_another_node, a_silent_registry_is_not_waited_for,
                       a_copy_with_another_digest_is_rejected, uploads_are_restored_with_the_cluster), rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
