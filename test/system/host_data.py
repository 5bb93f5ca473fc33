#!/usr/bin/env python3
"""Compose services can write to their bind mounts on a secure cluster, and stay with that data."""
import json
import re
import sys

from machines import faults, sandbox
from machines.checks import demand, eventually

BOX = {'image': 'busybox', 'command': ['sh', '-c', 'trap exit TERM; sleep 9999 & wait']}
SITE = {**BOX, 'volumes': ['./new:/new', './postgres:/pg'], 'ports': ['${PORT}:80'], 'environment': ['P=${PASSWORD}']}


def describe(machine, project, **services):
    machine.write(f'/srv/{project}/compose.yaml', json.dumps({'services': services}))
    machine.write(f'/srv/{project}/.env', 'PORT=22000\nPASSWORD=postgres\n')


def compose(node, words, project='site', code=0):
    return node.shell(f'cd /srv/{project}; synod compose {words}', code=code)


def has(said, text):
    demand(text in said, f'no "{text}" in: {said}')


def inside(rig, app, script):
    return rig.synod(f"exec {app} -- sh -ec '{script}'")


def the_advice_makes_directories_writable(rig):
    node = rig[1]
    node.shell('cd /srv/site; mkdir -m 700 postgres; echo orders >postgres/f; chown -R 999:998 postgres')
    said = compose(node, 'up -d', code=1)
    demand('${' not in said, said)
    rig.laptop.shell(re.findall('synod acl limit .*', said)[-1])
    eventually(lambda: compose(node, 'up -d'))
    has(inside(rig, 'site/db', 'stat -c %u:%g /pg/f; chown 999 /pg; touch /new/f; chmod 6755 /new/f'), '999:998')
    node.shell('[ -z "$(find /srv/site/new /srv/site/postgres -uid -65536 -o -gid -65536)" ]')


def nothing_else_changes_its_owner(rig):
    node = rig[1]
    node.shell('mkdir -p /srv/tool/plain /srv/tool/own/hard /srv/tool/own/device; cd /srv/tool; touch plain/f; '
               'ln plain/f own/hard; ln -s ../plain own/soft; mknod own/device/null c 1 3; '
               'install -o 999 /dev/null own/file')
    rig.synod('acl limit /tool userns=no host_paths=/srv/tool,/srv/tool/own:own')
    describe(node, 'tool', a={**BOX, 'volumes': ['./plain:/plain', './own/file:/file']})
    has(eventually(lambda: compose(node, 'up -d', 'tool')), 'host_paths+=/srv/tool/plain:own')
    has(compose(node, 'logs', 'tool'), 'host_paths+=/srv/tool/plain:own')
    inside(rig, 'tool/a', 'echo >/file')
    for name, why in {'hard': 'hard link', 'soft': 'leads out', 'device': 'contains a device'}.items():
        has(compose(node, f'run --rm -T -v ./own/{name}:/x a true', 'tool', code=1), why)
    node.shell('[ -z "$(find /srv/tool/plain /srv/tool/own/device ! -uid 0)" ]')
    compose(node, 'down', 'tool')


def a_project_takes_nothing_from_others(rig):
    node = rig[1]
    describe(node, 'cloned', a={**BOX, 'volumes': ['./link/conf:/conf']})
    node.shell('mkdir -p /srv/outside/conf; ln -s /srv/outside /srv/cloned/link')
    has(compose(node, 'up -d --set-limits', 'cloned', code=1), 'has a symbolic link')
    node.shell('[ -z "$(find /srv/outside ! -uid 0)" ]')
    compose(node, 'down', 'cloned')
    describe(node, 'cloned', a={**BOX, 'cap_add': ['SYS_ADMIN']})
    has(compose(node, 'up -d --set-limits', 'cloned', code=1), 'capabilities+=SYS_ADMIN')
    has(rig.laptop.attempt('synod acl limit /stage host_paths=/srv/site:own').stderr, 'that /site owns')


def another_node_needs_consent(rig):
    for words in 'run --rm -T db true', 'up -d':
        has(compose(rig[2], words, code=1), 'on h1')
    compose(rig[2], 'down')
    has(compose(rig[2], 'up -d', code=1), '--leave-data')
    compose(rig[2], 'up -d --leave-data')
    has(compose(rig[1], 'up -d', code=1), 'on h2')
    compose(rig[2], 'down -v')


def deploy_stack(rig, constraints):
    placed = {'deploy': {'placement': {'constraints': constraints}}}
    describe(rig.laptop, 'stack', db={**BOX, **placed, 'volumes': ['/mnt/db:/data']},
             cache={**BOX, 'volumes': ['/mnt/cache:/data'], 'labels': ['storage.shared=disposable']},
             web={**BOX, 'volumes': ['/mnt/web:/data'], 'labels': ['storage.shared=true']})
    rig.synod('apply --stack --set-limits /srv/stack')


def a_stack_finds_its_directory_again(rig):
    rig[2].shell('mkdir /mnt/db; echo orders >/mnt/db/f')
    deploy_stack(rig, ['node.role == worker'])
    has(inside(rig, 'stack/db', 'cat /data/f'), 'orders')
    rig.synod('down -f /srv/stack')
    deploy_stack(rig, [])
    has(inside(rig, 'stack/db', 'cat /data/f'), 'orders')
    has(compose(rig.laptop, '--stack run --rm -T db sh -c "cat /data/f"', 'stack'), 'orders')


def a_failover_creates_no_directory(rig):
    rig.synod('drain h1 --keep')
    rig.synod('restart stack/web; synod restart stack/cache')
    rig.synod('drain h1 --off')
    rig[1].shell('rm -rf /mnt/web /mnt/cache')
    rig[2].shell('sync -f /')
    faults.power_cut(rig, 'h2')

    def explains(app, text):
        has(' '.join(rig.laptop.attempt(f'synod explain {app}').stdout.split()), text)
    eventually(lambda: explains('stack/web', '/mnt/web does not exist'), 120)
    eventually(lambda: explains('stack/db', 'without the data in its host paths'))
    rig[1].shell('[ ! -e /mnt/db ] && mkdir /mnt/web')
    eventually(lambda: inside(rig, 'stack/web', 'true'), 120)
    eventually(lambda: inside(rig, 'stack/cache', 'true'))
    faults.repair(rig)
    eventually(lambda: has(inside(rig, 'stack/db', 'cat /data/f'), 'orders'), 120)


def a_move_needs_consent(rig):
    has(rig.synod('volume move stack/db h1', code=2), 'stays on h2')
    rig[1].shell('mkdir /mnt/db; echo copy >/mnt/db/f')
    rig.synod('volume move stack/db h1 --yes')
    has(inside(rig, 'stack/db', 'cat /data/f'), 'copy')
    rig.synod('drain h1 --keep')
    rig.synod('volume rm stack/db --yes')
    eventually(lambda: has(inside(rig, 'stack/db', 'cat /data/f'), 'orders'))
    has(rig[1].read('/mnt/db/f'), 'copy')


def test(rig, check):
    rig.up(control=1, workers=1)
    login = f'echo {rig.tokens["admin"]} | SYNOD_TLS=/etc/authority.pem synod login --master {rig[1].address}'
    for node in rig.nodes:
        node.write('/etc/authority.pem', rig.laptop.read('/etc/authority.pem'))
        eventually(lambda node=node: node.shell(login))
        describe(node, 'site', db=SITE)
    for part in (the_advice_makes_directories_writable, nothing_else_changes_its_owner,
                 a_project_takes_nothing_from_others, another_node_needs_consent,
                 a_stack_finds_its_directory_again, a_failover_creates_no_directory, a_move_needs_consent):
        check(part.__name__.replace('_', ' '), part, rig)


sys.exit(sandbox.main(test))
