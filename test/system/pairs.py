#!/usr/bin/env python3
"""Features that meet: workloads of every kind are drained, backed up, restored, left behind and upgraded. PAIRS.md.

    pairs.py --synod PROGRAM [--leave | --old RELEASE]

Needs root; 77 without, or where images cannot be run. upgrade.py runs --old.
"""
import argparse
import glob
import json
import os
import re
import shutil
import signal
import sys
import tempfile
from collections.abc import Callable

from cluster import Cluster, Failed, wait_for, why_no_images
from compose_rig import expect, expect_in
from images import SKIPPED, enter_network
from joining import Machines
from namespaces import Unavailable, enter
from pairs_rig import CANARY, PASSWORD, PROJECT, SECRETS, SMALL, STORE, Shop
from upgrade_cluster import install


def play(shop: Shop, *steps: Callable[[Shop], None]) -> None:
    for step in steps:
        print(f' pairs: {step.__name__}', flush=True)
        step(shop)


def everything_runs(shop: Shop) -> None:
    shop.add_team()
    shop.deploy()
    shop.all_serve()
    shop.hold_a_canary()
    shop.canary_is_held()


def services_call_each_other(shop: Shop) -> None:
    pod = 'pod.shop.synod:' + re.findall(r'pod\.shop\.synod +(\d+)', shop.run('names'))[0]
    script = f'wget -qO- {pod}; wget -qO- db.shop.synod:8002; echo ruok | nc zk.shop.synod 2181'
    for caller in 'shop/site/front', 'shop/db':
        expect(caller, shop.run('exec', caller, '--', 'sh', '-c', script).split(),
               ['pod', PASSWORD, 'row', PASSWORD, 'imok'])


def a_member_serves_only_metrics(shop: Shop) -> None:
    member, = json.loads(shop.run('ensemble', 'show', 'shop/zk', '--output', 'json'))['members']
    for path, status in ('metrics', '200'), ('commands/dump', '404'):
        expect(path, shop.curl('-o', os.devnull, '-w', '%{http_code}',
                               f'http://127.0.0.1:{member["metrics_port"]}/{path}'), status)


def what_cannot_meet_is_rejected(shop: Shop) -> None:
    files = [{'path': 'f', 'content': ''}]
    pod = {'id': '/shop/no', 'containers': [{'name': 'a', 'resources': SMALL, 'exec': {'command': {'shell': 'true'}}}]}
    ensemble = {'id': '/shop/no', 'ensemble': {'members': 1}}
    job = {'id': 'shop.no', 'run': {**SMALL, 'disk': 0, 'cmd': 'true', 'files': files}}
    for field, said in (
            ('files', shop.api('/v2/pods', {**pod, 'files': files})),
            ('files', shop.api('/v1/jobs', job)),
            ('canary', shop.run('apply', shop.scratch + '/db.json', '--canary=30', code=2)),
            ('canary', shop.run('apply', *shop.project('site', PROJECT), '--canary=30', code=2)),
            *((name, shop.run('apply', shop.write('no.json', {**ensemble, name: value}), code=2)) for name, value in (
                ('upgradeStrategy', CANARY), ('files', files), ('secrets', SECRETS['secrets']),
                ('container', {'docker': {'image': shop.image}}), ('labels', {'ingress': 'zk.test'})))):
        expect_in(said, field)
    expect('something was accepted', 'shop/no' in shop.run('ps') or 'shop.no' in shop.run('job', 'ls'), False)


def a_pod_has_a_canary(shop: Shop) -> None:
    shop.api('/v2/pods/shop/pod', shop.pod('pod', 'next $PW', scheduling={'upgrade': CANARY}), 'PUT')
    shop.both_answer('pod', 'pod', 'next')
    shop.run('rollback', 'shop/pod')


def the_volume_of_a_pod_moves(shop: Shop) -> None:
    def agent() -> str:  # the master's view may be 100 ms behind the ingress
        return str(wait_for('status to list it', lambda: shop.tasks('shop_kept'))[0]['agent'])
    shop.api('/v2/pods', shop.pod('kept', '$(echo run >>/data/runs; cat /data/runs)',
                                  ({'name': 'data', 'mountPath': '/data'},),
                                  volumes=[{'name': 'data', 'persistent': {'size': 16}}]))
    wait_for('its first run', lambda: shop.page('kept') == 'run')
    other = 'a2' if agent() == 'a1' else 'a1'
    shop.run('scale', 'shop/kept', '0')
    shop.run('volume', 'move', 'shop/kept', other, who='olga')
    shop.run('scale', 'shop/kept', '1')
    wait_for('its second run', lambda: shop.page('kept') == 'run run')
    expect('its agent', agent(), other)


def a_secret_restarts_its_users_but_promotes_no_canary(shop: Shop) -> None:
    before = shop.tasks('shop_pod')[0]['id']
    shop.run('secret', 'set', '/shop/pw', '--restart', typed=PASSWORD)
    wait_for('the next pod', lambda: [one for one in shop.tasks('shop_pod') if one['id'] != before], interval=0.2)
    shop.all_serve()
    shop.canary_is_held()


def down_keeps_a_secret_that_others_use(shop: Shop) -> None:
    directory, group = shop.project('other', PROJECT.replace('site.test', 'other.test'))
    shop.run('apply', directory, group)
    shop.job('shop.other.dump', 'shop/other/key')
    said = shop.run('down', '-f', directory, group)
    expect_in(shop.run('secret', 'list'), '/shop/other/key')
    expect_in(said, 'job shop.other.dump')
    shop.run('job', 'rm', 'shop.other.dump')
    shop.run('down', '-f', directory, group)
    expect('the secret is left', '/shop/other/key' in shop.run('secret', 'list'), False)


def a_project_keeps_a_row(shop: Shop) -> None:
    shop.run('apply', *shop.project('store', STORE))
    shop.run('exec', 'shop/store/db', '--', 'sh', '-c', 'echo kept >/rows/one')
    shop.run('volume', 'backup', 'shop/store/db', shop.scratch + '/store.tar', who='olga')


def the_row_is_restored(shop: Shop) -> None:
    shop.run('volume', 'restore', 'shop/store/db', shop.scratch + '/store.tar', '--yes', who='olga')
    expect_in(shop.run('exec', 'shop/store/db', '--', 'sh', '-c', 'cat /rows/one'), 'kept')


def back_up(shop: Shop) -> None:
    shop.run('cluster', 'backup', shop.scratch + '/backup', who='olga')


def the_backup_is_restored(shop: Shop) -> None:
    old = shop.directory
    shop.run('volume', 'backup', 'shop/db', shop.scratch + '/db.tar', who='olga')
    shop.run('down', who='olga')
    new = Cluster(shop.program)
    try:
        shop.directory = new.directory
        shop.run('cluster', 'restore', shop.scratch + '/backup', f'--auth=file://{old}/tls/registry',
                 f'--base-port={new.base_port}', '--yes', who='olga')
        new.run('acl', 'confirm', f'--master={new.directory}/m1/master.sock')
        shop.run('node', 'set', '--all-returned', who='olga')
        shop.start_ingress()
        shop.run('volume', 'restore', 'shop/db', shop.scratch + '/db.tar', '--yes', who='olga')
        shop.all_serve()
        shop.canary_is_held()
        shop.run('promote', 'shop/web')
        if 'site' in shop.pages:
            the_row_is_restored(shop)
    finally:
        shop.stop_ingress()
        new.__exit__(None, None, None)


def on_one_machine(program: str, scratch: str) -> None:
    with Cluster(program, secure='true', coordinators=1, masters=1, agents=3, services=1) as cluster:
        shop = Shop(program, scratch, cluster.directory)
        try:
            play(shop, everything_runs, services_call_each_other, down_keeps_a_secret_that_others_use,
                 a_member_serves_only_metrics, what_cannot_meet_is_rejected, a_project_keeps_a_row, a_pod_has_a_canary,
                 a_secret_restarts_its_users_but_promotes_no_canary, the_volume_of_a_pod_moves, back_up,
                 the_backup_is_restored)
        finally:
            shop.stop_ingress()


def a_node_is_emptied(shop: Shop, node: str, other: str) -> None:
    shop.run('volume', 'move', 'shop/db', other, who='olga')
    expect_in(shop.run('drain', node, '--timeout=2s', who='olga', code=4), 'synod promote shop/web')
    shop.canary_is_held()
    directory, group = shop.project('store', STORE)  # as docs/from-compose.md moves a project
    shop.run('down', '-f', directory, group, '--volumes', who='olga')
    shop.run('apply', directory, group)
    the_row_is_restored(shop)
    shop.run('promote', 'shop/web')
    shop.pages['web'] = f'two {PASSWORD}'
    shop.run('drain', node, '--timeout=60s', who='olga')
    expect('runs of jobs', shop.tasks('job'), [])


def a_machine_leaves(program: str, scratch: str) -> None:
    machines = Machines(program)
    first, second = machines.switch.address(1), machines.switch.address(2)
    shop = Shop(program, scratch, machines.folder(1), ('nsenter', f'--net=/run/netns/{machines.switch.name(1)}'))
    try:
        machines.found()
        machines.add(2)
        shop.tokens['olga'] = machines.environment[1]['SYNOD_TOKEN']
        shop.run('drain', '--keep', first, who='olga')  # so that all of it is on the second
        play(shop, everything_runs, services_call_each_other, a_project_keeps_a_row)
        shop.run('job', 'run', 'shop/long', '--detach', '--cpus=0.01', '--mem=32', '--', 'exec sleep 1000')
        wait_for('the run of the job', lambda: shop.tasks('job'), interval=0.2)
        shop.run('drain', '--off', first, who='olga')
        leave = ('leave', '--dir', machines.folder(2))
        expect_in(machines.on(2, *leave, code=1), '/shop_db.1.', '/shop_store.store_rows', '/members/shop_zk',
                  'ensembles with')
        a_node_is_emptied(shop, second, first)
        wait_for('the old member to be deleted', lambda: not glob.glob(machines.folder(2) + '/*/members/*'))
        machines.on(2, *leave)
        expect_in(shop.run('cluster', 'backup', scratch + '/backup', who='olga'), '2 secrets')
        shop.all_serve()
        services_call_each_other(shop)
        expect_in(shop.run('zk', 'get', '/row', '--zk', shop.ensemble()), 'kept')
    finally:
        shop.stop_ingress()
        machines.end()
    shutil.rmtree(machines.directory)


def restart_servers(shop: Shop, cluster: Cluster, *roles: str) -> None:
    """The supervisor starts them again, from the program that is installed now."""
    for process in (one for role in roles for one in cluster.of_role(role)):
        os.kill(process['pid'], signal.SIGTERM)
        wait_for(f'{process["id"]} of this build', interval=0.3, predicate=lambda process=process: any(
            one['id'] == process['id'] and one['pid'] not in (0, process['pid'])
            for one in cluster.of_role(process['role'])))
        shop.all_serve()


def a_release_is_upgraded(old: str, program: str, scratch: str) -> None:
    install(old, scratch + '/synod')
    with Cluster(scratch + '/synod', secure='true', coordinators=1, masters=1, agents=2, services=1) as cluster:
        shop = Shop(cluster.synod, scratch, cluster.directory)
        try:
            shop.add_team()
            shop.run('drain', 'a2', who='olga')
            shop.deploy()
            shop.all_serve()
            shop.hold_a_canary()
            install(program, cluster.synod)
            back_up(shop)
            restart_servers(shop, cluster, 'services', 'coordinator', 'master', 'agent')
            shop.start_ingress()
            shop.canary_is_held()
            shop.all_serve()
            services_call_each_other(shop)
            expect('agents with tasks', {one['agent'] for one in shop.tasks('')}, {'a1'})
            the_backup_is_restored(shop)
        finally:
            shop.stop_ingress()


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--leave', action='store_true')
    parser.add_argument('--old', help='a program of the previous release')
    options = parser.parse_args()
    program = os.path.abspath(options.synod)
    os.environ['PATH'] += ':/usr/sbin:/sbin'
    try:
        if os.geteuid() != 0:
            raise Unavailable('not root')
        (enter if options.leave else enter_network)()
        with Cluster(program, coordinators=1, masters=1, agents=1, services=1) as trial:
            if why_not := why_no_images(trial.addresses('agent')):
                raise Unavailable(why_not)
    except Unavailable as error:
        print(f'skipped: {error}')
        return SKIPPED
    with tempfile.TemporaryDirectory(prefix='synod_pairs_') as scratch:
        if options.leave:
            a_machine_leaves(program, scratch)
        elif options.old:
            a_release_is_upgraded(options.old, program, scratch)
        else:
            on_one_machine(program, scratch)
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'pairs.py: {failed}')
