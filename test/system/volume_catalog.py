#!/usr/bin/env python3
"""Every kind of volume keeps its data through re-creation, backup, restore, move and a rejected node removal."""
import json
import sys

from machines import faults, sandbox
from machines.checks import demand, eventually

WAIT = 'trap exit TERM; sleep 9999 & wait'
BOX = {'image': 'busybox', 'command': ['sh', '-c', WAIT]}
SITE = {'volumes': {'media': {}}, 'services': {
    'app': {**BOX, 'volumes': ['media:/media', './uploads:/uploads', '/cache', './state.db:/state.db'],
            'depends_on': {'setup': {'condition': 'service_completed_successfully'}}},
    'web': {**BOX, 'volumes': ['media:/media:ro', './web.conf:/web.conf:ro']},
    'setup': {'image': 'busybox', 'command': ['sh', '-c', 'echo run >>/media/setups'], 'volumes': ['media:/media']},
    'cache': BOX}}
SITE_FILES = '/media/f /uploads/f /cache/f /state.db'


def has(said, text):
    demand(text in ' '.join(said.split()), f'no "{text}" in: {said}')


def inside(rig, app, script):
    return eventually(lambda: rig.synod(f"exec {app} -- sh -ec '{script}'"))


def write(rig, app, word, files='/data/f'):
    inside(rig, app, f'for f in {files}; do echo {word} >$f; done')


def holds(rig, app, word, files='/data/f'):
    found = inside(rig, app, f'cat {files} 2>&1 || true')
    demand(found.split() == [word] * len(files.split()), f'{app} has: {found}')


def docker(volume):
    return {'image': 'busybox', 'parameters': [{'key': 'volume', 'value': volume}]}


def app(name, volume, **more):
    return {'id': name, 'cmd': WAIT, 'container': {'type': 'DOCKER', 'docker': docker(volume)}, **more}


def nodes_of(rig, name):
    listed = rig.ask('volume ls')
    return {row['agent'] for row in listed['volumes'] + listed['directories'] if row['name'] == name}


def compose(node, words, code=0):
    return node.shell(f'cd /srv/site; synod compose {words}', code=code)


def as_ann(rig, words, code=0):
    return rig.laptop.shell(f'cd; synod {words}', user='ann', code=code)


def an_app_and_its_reader_find_an_imported_volume(rig):
    rig.laptop.shell('cd; mkdir old; echo one >old/f', user='ann')
    refusal = as_ann(rig, 'volume import orders old --agent h3', code=1)
    demand('--for /NAMESPACE' in refusal, refusal)
    as_ann(rig, 'volume import orders old --agent h3 --for /shop')
    for _ in 'first', 'again':
        rig.apply(app('/shop/db', 'orders:/data'), app('/shop/report', 'orders:/data:ro'), user='ann')
        holds(rig, 'shop/db', 'one')
        holds(rig, 'shop/report', 'one')
        as_ann(rig, 'delete shop/db; synod delete shop/report')
    as_ann(rig, 'volume backup orders idle.tar')
    as_ann(rig, 'volume move orders h2')
    demand(nodes_of(rig, 'orders') == {'h2'}, 'the idle volume has not moved')


def all_users_of_a_volume_stop_and_move_together(rig):
    db = app('/shop/db', 'orders:/data')
    db['container']['volumes'] = [{'containerPath': 'own', 'mode': 'RW', 'persistent': {'size': 16}},
                                  {'containerPath': '/own', 'hostPath': 'own', 'mode': 'RW'}]
    rig.apply(db, app('/shop/worker', 'orders:/data'), app('/shop/report', 'orders:/data:ro'), user='ann')
    write(rig, 'shop/db', 'two', '/data/f /own/f')
    as_ann(rig, 'volume backup shop/db db.tar')
    write(rig, 'shop/db', 'three', '/data/f /own/f')
    as_ann(rig, 'volume restore shop/db db.tar --yes')
    as_ann(rig, 'volume move shop/worker h3')
    holds(rig, 'shop/db', 'two', '/data/f /own/f')
    for name in 'shop/worker', 'shop/report':
        holds(rig, name, 'two')
    demand(nodes_of(rig, 'orders') == {'h3'}, 'the shared volume has not moved')
    as_ann(rig, 'delete --wipe shop/db; synod delete shop/report')


def a_volume_that_has_vanished_is_not_created_again(rig):
    as_ann(rig, 'stop shop/worker')
    rig[3].shell('rm -r $(find /var/lib/synod* -path "*/volumes/orders")')
    rig.laptop.attempt('synod start shop/worker --timeout 2s')
    eventually(lambda: has(rig.laptop.attempt('synod explain shop/worker').stdout, 'orders is missing'))
    has(rig.synod('volume ls'), 'missing')
    as_ann(rig, 'volume rm orders --agent h3 --yes')
    inside(rig, 'shop/worker', '[ ! -e /data/f ]')
    as_ann(rig, 'volume restore shop/worker idle.tar --yes')
    holds(rig, 'shop/worker', 'one')
    as_ann(rig, 'delete shop/worker')


def a_job_keeps_its_volume(rig):
    job = {'id': 'shop.count', 'run': {'cmd': 'echo run >>/data/f', 'cpus': 0.05, 'mem': 32, 'disk': 0,
                                       'docker': docker('counts:/data')}}
    rig.laptop.write('/srv/job.json', json.dumps(job))

    def runs(count):
        as_ann(rig, 'job run shop.count; synod wait shop.count')
        as_ann(rig, f'volume backup shop.count {count}.tar')
        found = rig.laptop.shell(f'cd; tar -xOf {count}.tar volume-1.tar | tar -xO ./f', user='ann')
        demand(found.split() == ['run'] * count, found)
    as_ann(rig, 'apply /srv/job.json')
    runs(1)
    as_ann(rig, 'volume move shop.count h2')
    has(rig.synod('node remove h2', code=1), 'counts')
    runs(2)
    as_ann(rig, 'volume restore shop.count 1.tar --yes; rm 2.tar')
    as_ann(rig, 'job rm shop.count; synod apply /srv/job.json')
    runs(2)
    as_ann(rig, 'job rm shop.count')


def a_project_is_backed_up_with_its_directories(rig):
    rig[2].shell('cd /srv/site; echo conf >web.conf; touch state.db')
    rig.synod('acl limit /site userns=yes '
              'host_paths=/srv/site/uploads:own,/srv/site/state.db:own,/srv/site/web.conf:ro')
    eventually(lambda: compose(rig[2], 'up -d'))
    write(rig, 'site/app', 'one', SITE_FILES)
    rig.synod('volume backup site site.tar')
    holds(rig, 'site/web', 'run', '/media/setups')
    write(rig, 'site/app', 'two', SITE_FILES)
    rig.synod('volume restore site site.tar --yes')
    holds(rig, 'site/app', 'one', SITE_FILES)
    has(rig[2].shell('cat /srv/site/uploads@set-aside-*/f'), 'two')
    as_ann(rig, 'volume backup site stolen.tar', code=1)
    demand('site' not in as_ann(rig, 'volume ls -o json'), 'another team sees the project')
    compose(rig[2], 'down')
    said = rig.synod('node remove h2', code=1)
    has(said, 'site_media')
    has(said, '/srv/site/uploads')
    rig.synod('volume backup site down.tar')
    compose(rig[2], 'up -d')


def one_command_moves_a_project(rig):
    write(rig, 'site/app', 'three', SITE_FILES)
    rig.synod('volume move site h3')
    holds(rig, 'site/app', 'three', SITE_FILES)
    holds(rig, 'site/web', 'conf', '/web.conf')
    demand(rig.running('sleep 9999') == [rig[3]] * 3, 'not all services have moved')
    has(compose(rig[2], 'up -d', code=1), 'h3')
    before = rig[3].shell('pgrep -fx "sleep 9999"')
    compose(rig[3], 'up -d')
    demand(rig[3].shell('pgrep -fx "sleep 9999"') == before, '`up` has restarted the moved project')
    rig.laptop.attempt('synod rollback site/web')
    holds(rig, 'site/web', 'three', '/media/f')


def nested_and_former_directories_do_no_harm(rig):
    def up(*more):
        mounts = ['./code:/code:ro', './code/up:/data', *more]
        rig[1].write('/srv/nest/compose.yaml', json.dumps({'services': {'a': {**BOX, 'volumes': mounts}}}))
        eventually(lambda: rig[1].shell('cd /srv/nest; mkdir -p code; synod compose up -d'))
    rig.synod('acl limit /nest root=yes host_paths=/srv/nest')
    up('./old:/old')
    up()
    rig[1].shell('rm -r /srv/nest/old')
    write(rig, 'nest/a', 'one')
    rig.synod('volume backup nest nest.tar')
    write(rig, 'nest/a', 'two')
    rig.synod('volume restore nest nest.tar --yes')
    holds(rig, 'nest/a', 'one')


def no_link_is_followed(rig):
    rig[1].write('/srv/linked/compose.yaml', json.dumps({'services': {'a': {**BOX, 'volumes': ['./own/a/b:/data']}}}))
    rig.synod('acl limit /shop host_paths=/srv/linked/own:own')
    eventually(lambda: rig[1].shell('cd /srv/linked; synod compose --group /shop/linked up -d'))
    as_ann(rig, 'volume backup shop/linked linked.tar')
    rig[1].shell('cd /srv/linked; synod compose --group /shop/linked down; mkdir -p /srv/private/b; '
                 'touch /srv/private/b/key; rm -r own/a; ln -s /srv/private own/a')
    has(as_ann(rig, 'volume backup shop/linked private.tar', code=1), 'symbolic link')
    has(as_ann(rig, 'volume restore shop/linked linked.tar --yes', code=1), 'symbolic link')
    rig[1].shell('[ -e /srv/private/b/key ]')


def one_command_restores_a_project_whose_node_is_lost(rig):
    rig[3].shell('sync -f /')
    faults.power_cut(rig, 'h3')
    eventually(lambda: has(rig.laptop.attempt('synod explain site/app').stdout, 'restore site '), 120)
    has(rig.synod('volume rm orders --agent h3 --yes'), 'when it is back')
    eventually(lambda: has(rig.laptop.attempt('synod get conditions').stdout, 'VolumeDeleting'))
    rig.synod('drain h2 --keep')
    rig.synod('volume restore site site.tar --yes')
    holds(rig, 'site/app', 'one', SITE_FILES)
    holds(rig, 'site/web', 'conf', '/web.conf')
    faults.repair(rig)
    eventually(lambda: demand(not nodes_of(rig, 'orders'), 'the deletion was not repeated'), 120)
    demand(nodes_of(rig, 'site_media') == {'h1', 'h3'}, 'the former data is gone')
    compose(rig[1], 'down')
    compose(rig[1], 'up -d')
    holds(rig, 'site/app', 'one', SITE_FILES)
    has(rig.synod('node remove h2'), 'counts')


def test(rig, check):
    rig.up(control=1, workers=2)
    login = f'echo {rig.tokens["admin"]} | SYNOD_TLS=/etc/authority.pem synod login --master {rig[1].address}'
    for node in rig.nodes:
        node.write('/etc/authority.pem', rig.laptop.read('/etc/authority.pem'))
        eventually(lambda node=node: node.shell(login))
        node.write('/srv/site/compose.yaml', json.dumps(SITE))
    for part in (an_app_and_its_reader_find_an_imported_volume, all_users_of_a_volume_stop_and_move_together,
                 a_volume_that_has_vanished_is_not_created_again, a_job_keeps_its_volume,
                 a_project_is_backed_up_with_its_directories, one_command_moves_a_project, no_link_is_followed,
                 nested_and_former_directories_do_no_harm, one_command_restores_a_project_whose_node_is_lost):
        check(part.__name__.replace('_', ' '), part, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
