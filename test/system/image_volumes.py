#!/usr/bin/env python3
"""No task starts without what it wrote to its image's VOLUME, or to a host path whose disk is mounted late."""
import json
import re
import sys

from compose_rig import busybox_files, image_of
from machines import sandbox
from machines.checks import demand, eventually
from volume_catalog import WAIT, has, holds, write


def push_images(rig):
    rig.registry.push('library/store', 'latest', image_of(busybox_files('/run'), Volumes={'/data': {}}))
    rig.registry.push('library/store', 'next', image_of(busybox_files('/run'), Volumes={'/data': {}, '/more': {}}))
    rig.registry.push('library/store', 'deep', image_of(busybox_files('/run'), Volumes={'/lib/db/data/': {}}))


def store(name, image='store', **more):
    return {'id': name, 'cmd': WAIT, 'container': {'type': 'DOCKER', 'docker': {'image': image}}, **more}


def with_host_path(name, path, **more):
    mount = {'hostPath': path, 'containerPath': '/data', 'mode': 'RW'}
    return {'id': name, 'cmd': WAIT, 'container': {'docker': {'image': 'busybox'}, 'volumes': [mount]}, **more}


def rows_of(rig, app):
    listed = rig.ask('volume ls')
    return [row for row in listed['volumes'] + listed['directories'] if row['instance'].startswith(f'{app}.')]


def home_of(rig, app):
    [home] = {row['agent'] for row in rows_of(rig, app)}
    return home


def other_than(node):
    return 'h2' if node == 'h1' else 'h1'


def explains(rig, app, text):
    eventually(lambda: has(rig.laptop.attempt(f'synod explain {app}').stdout, text), 90)


def waits_through_a_drain(rig, app):
    home = home_of(rig, app)
    rig.laptop.attempt(f'synod drain {home}', timeout=90)
    explains(rig, app, f'its volumes are on {home}')
    rig.synod(f'drain --off {home}')


def it_outlives_every_change(rig):
    for name, user in ('shop/sql', 'ann'), ('top', 'root'):
        rig.apply(store(f'/{name}'), user=user)
        write(rig, name, 'one')
        rig.synod(f'restart {name}; synod stop {name}; synod start {name}')
        holds(rig, name, 'one')
    rig.synod('plan /srv/apps.json')  # exits with 0 if nothing would change
    rig.apply(store('/shop/sql', 'store:next'), user='ann')
    write(rig, 'shop/sql', 'one', '/more/f')
    rig.synod('rollback shop/sql; synod delete shop/sql; synod delete top')
    rig.apply(store('/shop/sql', 'store:next'), store('/top'))
    holds(rig, 'shop/sql', 'one', '/data/f /more/f')
    holds(rig, 'top', 'one')
    waits_through_a_drain(rig, 'shop/sql')
    holds(rig, 'shop/sql', 'one')


def it_moves_with_its_app(rig):
    home = home_of(rig, 'top')
    rig.synod('delete top')
    elsewhere = store('/top', constraints=[['hostname', 'IS', other_than(home)]])
    rig.laptop.write('/srv/top.json', json.dumps(elsewhere))
    advice = ' '.join(rig.synod('apply /srv/top.json', code=2).split()).split('`')[1]
    rig.laptop.shell(advice.replace('NODE', other_than(home)))
    rig.apply(elsewhere)
    holds(rig, 'top', 'one')

    rig.synod('volume backup shop/sql sql.tar')
    write(rig, 'shop/sql', 'two', '/data/f /more/f')
    home = home_of(rig, 'shop/sql')
    rig.synod(f'volume move shop/sql {other_than(home)}')
    holds(rig, 'shop/sql', 'two', '/data/f /more/f')
    demand(home_of(rig, 'shop/sql') != home, 'it has not moved')
    rig.synod('volume restore shop/sql sql.tar --yes')
    holds(rig, 'shop/sql', 'one', '/data/f /more/f')


def its_backup_fits_other_instances(rig):
    """The volumes have other names there, and neither is the only one."""
    rig.apply(store('/shop/copy', 'store:next', instances=2), user='ann')
    rig.synod('volume restore shop/copy.2 sql.tar --yes')
    holds(rig, 'shop/copy.2', 'one', '/data/f /more/f')
    write(rig, 'shop/copy.2', 'two', '/more/f')
    rig.synod('volume backup shop/copy.2 copy.tar; synod volume restore shop/copy.1 copy.tar --yes')
    holds(rig, 'shop/copy.1', 'one')
    holds(rig, 'shop/copy.1', 'two', '/more/f')
    rig.synod('delete shop/copy')


def it_is_removed_with_its_app(rig):
    rig.synod('stop top; synod volume rm top --yes; synod start top')
    demand('f' not in rig.synod("exec top -- sh -c 'ls /data'").split(), '`volume rm` has left the data')


def named(volume, name='/shop/kv', **more):
    app = store(name, **more)
    app['container']['docker']['parameters'] = [{'key': 'volume', 'value': volume}]
    return app


def rejection_of(rig, apps):
    rig.laptop.write('/srv/edit.json', json.dumps(apps))
    return ' '.join(rig.synod('apply /srv/edit.json', code=2, user='ann').split())


def a_named_volume_takes_over_its_data(rig):
    rig.apply(store('/shop/kv'), user='ann')
    write(rig, 'shop/kv', 'one')
    rig.apply(named('kv:/data'), user='ann')
    holds(rig, 'shop/kv', 'one')
    write(rig, 'shop/kv', 'two')
    rig.synod('restart shop/kv')
    holds(rig, 'shop/kv', 'two')
    rig.synod(f'delete shop/kv; synod volume rm kv --agent {home_of(rig, "shop/kv")} --yes')
    rig.apply(named('kv:/data'), user='ann')
    demand('f' not in rig.synod("exec shop/kv -- sh -c 'ls /data'").split(), 'the former data has returned')
    rig.synod('delete shop/kv')


def no_rollback_returns_to_the_older_data(rig):
    small = {'cpus': 0.05, 'mem': 64}
    before, after = store('/shop/back', **small), named('newer:/data/', '/shop/back', **small)
    rig.apply(before, user='ann')
    write(rig, 'shop/back', 'one')
    rig.apply(after, user='ann')
    write(rig, 'shop/back', 'two')
    has(rig.synod('rollback shop/back', code=2, user='ann'), 'newer has newer data for /data')
    holds(rig, 'shop/back', 'two')
    advice = rejection_of(rig, before).split('`')[1]
    rig.synod(f'delete shop/back; {advice}', user='ann')
    rig.apply(before, user='ann')
    holds(rig, 'shop/back', 'one')
    write(rig, 'shop/back', 'three')
    rig.apply(after, user='ann')
    holds(rig, 'shop/back', 'three')
    write(rig, 'shop/back', 'four')
    rig.synod('delete shop/back')
    has(rejection_of(rig, before), 'newer has newer data for /data')
    rig.apply(after, user='ann')
    holds(rig, 'shop/back', 'four')
    former = next(row for row in rows_of(rig, 'shop/back') if '.anonymous.' in row['name'])
    has(rig.synod(f'volume rm {former["name"]} --agent {former["agent"]} --yes', code=1), 'Stop the app')
    rig.synod(f'delete shop/back; synod volume move newer {other_than(former["agent"])}')
    has(rejection_of(rig, before), 'newer has newer data for /data')


def no_rollback_starts_empty(rig):
    small = {'cpus': 0.05, 'mem': 64}
    before = store('/shop/gone', **small)
    rig.apply(before, user='ann')
    write(rig, 'shop/gone', 'one')
    [former] = rows_of(rig, 'shop/gone')
    rig.apply(named('only:/data', '/shop/gone', **small), user='ann')
    write(rig, 'shop/gone', 'two')
    rig.synod(f'stop shop/gone; synod volume rm {former["name"]} --agent {former["agent"]} --yes')
    rig.synod(f'start shop/gone; synod volume move shop/gone {other_than(former["agent"])}')
    demand([row['name'] for row in rows_of(rig, 'shop/gone')] == ['only'], rig.synod('volume ls'))
    has(rig.synod('rollback shop/gone', code=2, user='ann'), 'only has newer data for /data')
    holds(rig, 'shop/gone', 'two')
    rig.synod(f'delete shop/gone; {rejection_of(rig, before).split("`")[1]}', user='ann')
    rig.apply(before, user='ann')
    rig.synod('delete shop/gone')


def a_version_that_never_started_is_rolled_back(rig):
    small = {'cpus': 0.05, 'mem': 64, 'constraints': [['hostname', 'IS', 'h2']]}

    def fails(app, why):
        rig.laptop.write('/srv/try.json', json.dumps(app))
        rig.laptop.attempt('timeout 3 synod apply /srv/try.json', 'ann')
        explains(rig, 'shop/try', why)
        rig.synod('rollback shop/try', user='ann')
        holds(rig, 'shop/try', 'one')
    rig.apply(named('taken:/data', '/pay/own', **small), user='pia')
    write(rig, 'pay/own', 'of-pay')
    rig.apply(store('/shop/try', **small), user='ann')
    write(rig, 'shop/try', 'one')
    rig.synod('volume backup shop/try try.tar')
    fails(named('taken:/data', '/shop/try', **small), 'choose another name')
    broken = named('unused:/data', '/shop/try', args=['/no/such'], **small)
    del broken['cmd']
    fails(broken, '/no/such')
    rig.apply(named('used:/data', '/shop/try', **small), user='ann')
    holds(rig, 'shop/try', 'one')
    write(rig, 'shop/try', 'two')
    rig.synod('volume restore shop/try try.tar --yes')
    holds(rig, 'shop/try', 'one')
    rig.synod('delete shop/try; synod delete pay/own')


def a_shared_volume_hides_no_data(rig):
    small = {'cpus': 0.05, 'mem': 64}
    two = {**small, 'instances': 2, 'constraints': [['hostname', 'IS', 'h2']]}
    rig.apply(store('/shop/two', **two), user='ann')
    for number in 1, 2:
        write(rig, f'shop/two.{number}', f'of{number}')
    has(rejection_of(rig, named('kv:/data', '/shop/two', **two)), 'because it exists already')
    said = rejection_of(rig, named('both:/data', '/shop/two', **two))
    has(said, 'several instances would share it')
    has(rejection_of(rig, [named('both:/data', '/shop/two', **two), named('both:/x', '/shop/side', **small)]),
        '/shop/side may fill it first')
    holds(rig, 'shop/two.2', 'of2')
    rig.synod(f'delete shop/two; {said.split("`")[1]}', user='ann')
    has(rejection_of(rig, named('both:/data', '/shop/two', **two)), 'a new instance may fill it first')
    rig.apply(named('both:/data', '/shop/two', **two | {'instances': 1}), user='ann')
    rig.synod('scale shop/two 2')
    holds(rig, 'shop/two.2', 'of1')
    rig.synod('delete shop/two')


def no_rollback_leaves_a_host_path(rig):
    def mounted(at):
        app = store('/shop/hand', cpus=0.05, mem=64)
        app['container']['volumes'] = [{'hostPath': '/srv/hand', 'containerPath': at, 'mode': 'RW'}]
        return app
    rig.synod('acl limit /shop host_paths+=/srv/hand:own')
    rig.apply(mounted('/new'))
    write(rig, 'shop/hand', 'one', '/data/f /new/f')
    rig.apply(mounted('/data'))
    write(rig, 'shop/hand', 'two')
    said = ' '.join(rig.synod('rollback shop/hand', code=2).split())
    has(said, '/srv/hand has newer data for /data')
    for node in rig.nodes:
        node.shell('rm -f /srv/hand/f')
    rig.synod(f'delete shop/hand; {said.split("`")[1]}')
    rig.apply(mounted('/new'))
    holds(rig, 'shop/hand', 'one')
    rig.synod('delete shop/hand')


def an_unused_host_path_is_left(rig):
    """It has other files than the VOLUME from the start."""
    before = store('/shop/idle', cpus=0.05, mem=64)
    after = store('/shop/idle', cpus=0.05, mem=64)
    after['container']['volumes'] = [{'hostPath': '/srv/idle', 'containerPath': '/data', 'mode': 'RW'}]
    rig.synod('acl limit /shop host_paths+=/srv/idle:own')
    for node in rig.nodes:
        node.shell('mkdir /srv/idle; echo other >/srv/idle/f')
    rig.apply(before)
    write(rig, 'shop/idle', 'one')
    rig.laptop.write('/srv/idle.json', json.dumps({**after, 'cmd': None, 'args': ['/no/such']}))
    rig.laptop.attempt('timeout 3 synod apply /srv/idle.json')
    explains(rig, 'shop/idle', '/no/such')
    rig.synod('rollback shop/idle')
    holds(rig, 'shop/idle', 'one')
    rig.apply(after)
    holds(rig, 'shop/idle', 'other')
    rig.synod('delete shop/idle')


def no_refusal_costs_a_task(rig):
    """The catalog has no record of these mounts, or they lie above the VOLUME."""
    def version(name, volumes, at):
        app = store(name, 'store:deep', cpus=0.05, mem=64, labels={'storage.shared': 'true'})
        app['container']['volumes'] = [{**one, 'containerPath': one.get('containerPath', at)} for one in volumes]
        return app
    rig.synod('acl limit /shop host_paths+=/srv/nas:own')
    shared = [{'hostPath': '/srv/nas', 'mode': 'RW'}]
    persistent = [{'containerPath': 'own', 'mode': 'RW', 'persistent': {'size': 10}}, {'hostPath': 'own', 'mode': 'RW'}]
    for name, volumes, at in ('shop/kept', persistent, '/lib/db/data/'), ('shop/nas', shared, '/lib/db'):
        before = version(f'/{name}', volumes, '/new')
        rig.apply(before)
        write(rig, name, 'one', '/lib/db/data/f /new/f')
        rig.apply(version(f'/{name}', volumes, at))
        write(rig, name, 'two', f'{at}/f')
        has(rig.synod(f'rollback {name}', code=2), 'has newer data for /lib/db')
        holds(rig, name, 'two', f'{at}/f')
        rig.synod(f'delete --wipe {name}')
    # Only the node knows of that path once the app is deleted.
    rig.laptop.write('/srv/nas.json', json.dumps(before))
    rig.laptop.attempt('timeout 3 synod apply /srv/nas.json')
    explains(rig, 'shop/nas', '/srv/nas has newer data for /lib/db/data')
    for node in rig.nodes:
        node.shell('rm -f /srv/nas/f')
    holds(rig, 'shop/nas', 'one', '/lib/db/data/f')
    rig.synod('delete shop/nas')


def no_empty_mount_hides_it(rig):
    """At the path of the VOLUME, and above it."""
    rig.synod('acl limit /shop host_paths+=/srv/over:own')
    over = [{'hostPath': '/srv/over', 'containerPath': '/lib/db/data', 'mode': 'RW'}]
    above = {'image': 'store:deep', 'parameters': [{'key': 'volume', 'value': 'above:/lib/db'}]}
    for change in {'volumes': over}, {'docker': above}:
        app = store('/shop/hidden', 'store:deep', cpus=0.05, mem=64)
        rig.apply(app)
        write(rig, 'shop/hidden', 'one', '/lib/db/data/f')
        app['container'] |= change
        rig.laptop.write('/srv/hidden.json', json.dumps(app))
        rig.laptop.attempt('timeout 3 synod apply /srv/hidden.json')
        explains(rig, 'shop/hidden', 'an empty mount would hide the data at /lib/db/data')
        said = ' '.join(rig.laptop.attempt('synod explain shop/hidden').stdout.split())
        advice = re.search(r'synod volume rm .+? --yes', said)[0]
        rig.synod(f'stop shop/hidden; {advice}; synod start shop/hidden', user='ann')
        write(rig, 'shop/hidden', 'two', '/lib/db/f')
        rig.synod('delete shop/hidden')


def a_service_waits_for_it(rig):
    services = {'db': {'image': 'store', 'command': ['sh', '-c', WAIT]}}
    rig.laptop.write('/srv/site/compose.yaml', json.dumps({'services': services}))
    compose = 'compose -f /srv/site/compose.yaml'
    rig.synod(f'{compose} up -d')
    write(rig, 'site/db', 'one')
    waits_through_a_drain(rig, 'site/db')
    holds(rig, 'site/db', 'one')
    rig.synod(f'{compose} down -v; synod {compose} up -d')
    demand('f' not in rig.synod("exec site/db -- sh -c 'ls /data'").split(), 'down -v has left the data')


def a_pod_keeps_its_data(rig):
    """Both containers declare /data, and one writes to a host path."""
    def container(name, **more):
        return {'name': name, 'resources': {'cpus': 0.05, 'mem': 32}, 'image': {'kind': 'DOCKER', 'id': 'store'},
                'exec': {'command': {'shell': WAIT}}, 'lifecycle': {'killGracePeriodSeconds': 0}, **more}
    rig.synod('acl limit /shop host_paths+=/srv/pod:own')
    for node in rig.nodes:
        node.shell('mkdir -m 777 /srv/pod')
    rig.laptop.write('/srv/pod.json', json.dumps({
        'id': '/shop/pod', 'volumes': [{'name': 'own', 'host': '/srv/pod'}],
        'containers': [container('a'), container('b', volumeMounts=[{'name': 'own', 'mountPath': '/own'}])]}))
    rig.synod('apply /srv/pod.json')
    write(rig, 'shop/pod.1.a', 'one')
    write(rig, 'shop/pod.1.b', 'two', '/data/f /own/f')
    demand(len(rows_of(rig, 'shop/pod')) == 3, rig.synod('volume ls'))
    waits_through_a_drain(rig, 'shop/pod')
    home = home_of(rig, 'shop/pod')
    rig.synod(f'stop shop/pod; synod volume move shop/pod {other_than(home)} --host-paths --yes')
    rig.synod('delete shop/pod; synod apply /srv/pod.json')
    holds(rig, 'shop/pod.1.a', 'one')
    holds(rig, 'shop/pod.1.b', 'two', '/data/f /own/f')
    rig.synod('delete shop/pod')


def caches_and_runs_leave_nothing(rig):
    rig.apply(store('/shop/cache', labels={'storage.image_volumes': 'disposable'}), user='ann')
    write(rig, 'shop/cache', 'one')
    rig.synod('run --foreground --name shop/once --image store -- "echo >/data/f"')
    demand('_cache' not in (listed := rig.synod('volume ls')) and '_once' not in listed, listed)


def interchangeable_instances_write_only_caches(rig):
    def attempt(app):
        rig.laptop.write('/srv/pool.json', json.dumps({'cpus': 0.05, 'mem': 64, **app}))
        return rig.laptop.attempt('timeout 3 synod apply /srv/pool.json')
    silent = {'unreachableStrategy': {'replaceAfterSeconds': 5}}
    canary = {'upgradeStrategy': {'canary': {'weight': [50]}}}
    for setting in {'autoscale': {'max': 2, 'cpuPercent': 90}}, canary, silent:
        attempt(store('/shop/any', **setting))
        explains(rig, 'shop/any', "the image's VOLUME /data would be lost")
        rig.apply(store('/shop/any', labels={'storage.image_volumes': 'disposable'}, **setting))
        write(rig, 'shop/any', 'one')
        rig.synod('delete shop/any')
    rig.synod('acl limit /shop host_paths+=/srv/any:own')
    has(attempt(with_host_path('/shop/any', '/srv/any', **silent)).stderr, 'unless it has the label storage.shared')
    rig.apply(with_host_path('/shop/any', '/srv/any', labels={'storage.shared': 'disposable'}, **silent))
    rig.synod('delete shop/any')


def a_late_mount_is_awaited(rig):
    mount = 'mount --bind /srv/platter /srv/disk'
    rig[2].shell(f'mkdir -p /srv/platter /srv/disk/db; {mount}')
    rig.synod('acl limit /shop host_paths+=/srv/disk/db:own')
    rig.apply(with_host_path('/shop/files', '/srv/disk/db', constraints=[['hostname', 'IS', 'h2']]))
    write(rig, 'shop/files', 'one')
    rig.synod('stop shop/files')
    rig[2].shell('umount /srv/disk')
    rig.laptop.attempt('timeout 3 synod start shop/files')
    explains(rig, 'shop/files', '/srv/disk is not mounted')
    rig[2].shell(mount)
    holds(rig, 'shop/files', 'one')


def replicas_wait_for_their_host_paths(rig):
    """The other node has a directory of that name, with older data."""
    rig.synod('acl limit /shop host_paths+=/srv/log:own')
    rig.apply(with_host_path('/shop/log', '/srv/log', instances=2, constraints=[['hostname', 'GROUP_BY']]))
    for number in 1, 2:
        write(rig, f'shop/log.{number}', f'of{number}')
    home = next(row['agent'] for row in rows_of(rig, 'shop/log') if row['instance'] == 'shop/log.1')
    rig.laptop.attempt(f'synod drain {home}', timeout=90)
    explains(rig, 'shop/log', f'its volumes are on {home}')
    rig.synod(f'drain --off {home}; synod volume backup shop/log log.tar')
    write(rig, 'shop/log.1', 'later')
    rig.synod('delete shop/log')
    rig.apply(with_host_path('/shop/log', '/srv/log', instances=2, constraints=[['hostname', 'GROUP_BY']]))
    holds(rig, 'shop/log.1', 'later')
    rig.synod('volume restore shop/log log.tar --yes')
    for number in 1, 2:
        holds(rig, f'shop/log.{number}', f'of{number}')
    rig.synod('delete shop/log')


def all_data_is_listed(rig):
    rig.synod('acl limit /shop host_paths+=/srv/pool:own')
    rig.apply(with_host_path('/shop/pool', '/srv/pool', instances=2))
    listed = [(row['instance'], row['name']) for app in ('shop/files', 'shop/pool') for row in rows_of(rig, app)]
    wanted = [('shop/files.1', '/srv/disk/db'), ('shop/pool.1', '/srv/pool'), ('shop/pool.2', '/srv/pool')]
    demand(sorted(listed) == wanted, listed)
    rig.synod('ensemble create shop/zk --members 1')
    members = [row for row in rig.ask('volume ls')['directories'] if row['type'] == 'ensemble']
    demand([row['owner'] for row in members] == ['/shop/zk'], members)


def test(rig, check):
    push_images(rig)
    rig.up(control=1, workers=1)
    for part in (it_outlives_every_change, it_moves_with_its_app, its_backup_fits_other_instances,
                 it_is_removed_with_its_app, a_named_volume_takes_over_its_data, no_empty_mount_hides_it,
                 no_rollback_returns_to_the_older_data, no_rollback_starts_empty, a_shared_volume_hides_no_data,
                 a_version_that_never_started_is_rolled_back, no_rollback_leaves_a_host_path,
                 an_unused_host_path_is_left, no_refusal_costs_a_task,
                 a_service_waits_for_it, a_pod_keeps_its_data,
                 caches_and_runs_leave_nothing, interchangeable_instances_write_only_caches, a_late_mount_is_awaited,
                 replicas_wait_for_their_host_paths, all_data_is_listed):
        check(part.__name__.replace('_', ' '), part, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
