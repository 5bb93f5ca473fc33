#!/usr/bin/env python3
"""A secure cluster of the previous release (--old DEB) is upgraded under a team's Compose projects. Its laptop comes
first, so the new command also meets the old servers."""
import dataclasses
import json
import sys

from compose_rig import busybox_files, fetch, image_of
from machines import faults, sandbox
from machines.checks import demand, eventually
from machines.manual.page import Page
from machines.manual.upgrades import install, upgrade

PORT = 8100
MAIN = 'trap exit TERM; echo here >/index.html; httpd; sleep 9999 & wait'
BOX = {'image': 'keeper', 'restart': 'always', 'command': ['sh', '-c', MAIN]}
DB = {**BOX, 'volumes': ['data:/named', '/anonymous']}
PROJECTS = {'site': {'db': DB, 'web': {**BOX, 'scale': 2, 'ports': [f'{PORT}:80']}},
            'idle': {'db': DB}, 'late': {'db': DB}}
FILES = '/own /named/f /anonymous/f /image/f'


def compose(rig, project, words):
    return rig.synod(f'compose -f /srv/{project}.json -p {project} --group /shop/{project} {words}', user='ann')


def deploy(rig, project):
    rig.laptop.write(f'/srv/{project}.json', json.dumps({'services': PROJECTS[project], 'volumes': {'data': {}}}))
    compose(rig, project, 'up -d')
    compose(rig, project, f'exec -T db sh -c "echo {project} | tee {FILES}"')


def has_its_files(rig, project):
    said = compose(rig, project, f'exec -T db sh -c "cat {FILES}"')
    demand(said.split() == [project] * 4, said)


def replicas_answer_on_the_nodes(rig):
    for node in rig.nodes:
        eventually(lambda node=node: node.shell(f'curl -sm 2 {node.address}:{PORT} | grep here'))


def open_nodes(rig):
    return [node.number for node in rig.nodes if fetch(f'http://{node.address}:{PORT}') == 'here']


def up_replaces_nothing(rig, containers):
    compose(rig, 'site', 'up -d')
    demand(compose(rig, 'site', 'ps -q') == containers, 'containers were replaced')


def all_verbs_work(rig):
    deploy(rig, 'late')
    for words in 'stop', 'start', 'restart':
        compose(rig, 'late', words)
    has_its_files(rig, 'late')
    compose(rig, 'late', 'down -v')
    demand('late' not in rig.synod('volume ls'), 'volumes are left')


def the_same_ports_are_open(rig, before):
    replicas_answer_on_the_nodes(rig)
    demand(open_nodes(rig) == before, f'the port was open on {before}')


def all_returns_after_a_reboot(rig):
    compose(rig, 'idle', 'start')
    faults.reboot(rig, 'all')
    for project in 'site', 'idle':
        eventually(lambda project=project: has_its_files(rig, project), 120)
    replicas_answer_on_the_nodes(rig)


def test(rig, check):
    new, page = rig.software.package, Page('upgrades')
    rig.software = dataclasses.replace(rig.software, package=rig.software.old_package or new)
    rig.registry.push('library/keeper', 'latest', image_of(busybox_files('/run'), Volumes={'/image': {}}))
    rig.up()
    rig.synod('acl grant @shop enter /shop')
    rig.synod(f'acl limit /shop ports+={PORT}')
    for project in 'site', 'idle':
        deploy(rig, project)
    compose(rig, 'idle', 'stop')
    replicas_answer_on_the_nodes(rig)
    containers, was_open = compose(rig, 'site', 'ps -q'), open_nodes(rig)
    print(f'  the port is open to other machines on the nodes {was_open}')
    install(page, rig.laptop, new)
    check('the new command replaces nothing on the old servers', up_replaces_nothing, rig, containers)
    check('its verbs work there', all_verbs_work, rig)
    for node in rig.nodes:
        upgrade(rig, page, node, new)
    check('the upgrade and the next up replace nothing', up_replaces_nothing, rig, containers)
    check('the same ports are open', the_same_ports_are_open, rig, was_open)
    check('running and stopped services have their files after a reboot', all_returns_after_a_reboot, rig)


sys.exit(sandbox.main(test, upgrades=True))
