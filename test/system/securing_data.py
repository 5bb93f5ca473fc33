"""A single machine becomes a cluster by `synod join --first`: stopped apps read their data, and users stay.
After that join or `synod acl on`, images keep their users and data, and no team is root."""
import json
import re
import sys

from machines import sandbox
from machines.checks import demand, eventually
from machines.rig import at_once

# Only its owner can add a line.
COUNT = 'umask 077; echo x >>{0}/log && echo starts=$(wc -l <{0}/log) && exec sleep 9999'
SMALL = {'cpus': 0.05, 'mem': 64, 'taskKillGracePeriodSeconds': 0}


def with_volume(name, image=False):
    volumes = [{'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 10}}]
    if not image:
        return {**SMALL, 'id': name, 'cmd': COUNT.format('data'), 'container': {'type': 'MESOS', 'volumes': volumes}}
    return {**SMALL, 'id': name, 'cmd': COUNT.format('/data'), 'networks': [{'mode': 'container/bridge'}],
            'container': {'type': 'DOCKER', 'docker': {'image': 'busybox'},
                          'volumes': [*volumes, {'containerPath': '/data', 'hostPath': 'data', 'mode': 'RW'}]}}


def has_started(node, app, times):
    eventually(lambda: node.shell(f'synod logs {app} | grep starts={times}'), 90)


def has_no_root(node, app):
    ids = node.shell(f'synod exec {app} -- sh -c "cat /proc/self/uid_map"').split()
    demand(ids[1] != '0', f"{app} has the node's root: {ids}")


def two_machines(rig):
    rig.discard(*rig.machines.values())
    return at_once(rig.boot, [1, 2])


def data_stays_readable(rig):
    node, _ = two_machines(rig)
    node.shell('systemctl enable --now synod.target')
    eventually(lambda: node.shell('synod status'), 60)
    names = {'live/box': True, 'live/db': False, 'quiet/db': False}
    node.write('/srv/apps.json', json.dumps([with_volume(f'/{name}', image) for name, image in names.items()]))
    node.shell('synod apply /srv/apps.json', timeout=300)
    for name in names:
        has_started(node, name, 1)
    node.shell('synod stop quiet/db')
    follow_advice(node, node.shell(f'synod join --first {node.address} 2>&1', timeout=300))
    node.shell('synod restart live/box; synod restart live/db; synod start quiet/db', timeout=300)
    for name in names:
        has_started(node, name, 2)
    node.shell('synod run --name fresh/id --foreground -- id -u | grep "^7[0-9]*$"')


def users_stay(rig):
    node, second = two_machines(rig)
    node.shell('systemctl enable --now synod.target')
    token = re.search(r'synod_\S+', eventually(lambda: node.shell('synod acl on --admin olga'), 60))[0]
    node.environment = [f'SYNOD_TOKEN={token}']
    node.write('/srv/apps.json', json.dumps([with_volume('/quiet/db'), with_volume('/team/box', True)]))
    node.shell('synod apply /srv/apps.json', timeout=300)
    has_started(node, 'quiet/db', 1)
    has_started(node, 'team/box', 1)
    node.shell('synod stop quiet/db')
    node.environment = []
    said = node.shell(f'synod join --first {node.address}', timeout=300)
    node.environment = [f'SYNOD_TOKEN={token}']
    node.shell('synod restart team/box; synod start quiet/db; synod user list | grep olga')
    has_started(node, 'team/box', '[23]')
    has_started(node, 'quiet/db', 2)
    rig.note_tokens(said)
    rig.join(second, 'worker')


def images_keep_their_users(rig):
    node, _ = two_machines(rig)
    node.shell('systemctl enable --now synod.target')
    eventually(lambda: node.shell('synod status'), 60)
    web = {**SMALL, 'id': '/front/web', 'cmd': 'sleep 9999', 'container': {'docker': {'image': 'busybox'}}}
    node.write('/srv/apps.json', json.dumps([with_volume('/live/box', True), with_volume('/plain/db'), web]))
    node.write('/srv/site/compose.yaml', json.dumps({'volumes': {'data': {}}, 'services': {'db': {
        'image': 'busybox', 'volumes': ['data:/data'], 'stop_signal': 'SIGKILL',
        'command': ['sh', '-c', COUNT.format('/data').replace('$', '$$')]}}}))
    node.shell('synod apply /srv/apps.json; synod compose -f /srv/site/compose.yaml up -d', timeout=300)
    has_started(node, 'live/box', 1)
    has_started(node, 'site/db', 1)
    said = node.shell('synod acl rehearse; synod acl rehearsed; synod acl on --admin olga 2>&1')
    demand('synod acl limit' not in said, said)
    node.environment = ['SYNOD_TOKEN=' + re.search(r'^synod_\S+', said, re.M)[0]]
    node.shell('synod restart live/box; synod restart front/web; synod restart site/db')
    node.shell('synod exec front/web -- sh -c "id -u" | grep -x 0')
    has_no_root(node, 'front/web')
    has_started(node, 'live/box', 2)
    has_started(node, 'site/db', 2)


def add_jobs(node):
    """Each appends to a file that only its present user can write."""
    node.shell('mkdir -m 777 /srv/dumps')
    mount = {'containerPath': '/dumps', 'hostPath': '/srv/dumps', 'mode': 'RW'}
    node.write('/srv/jobs.json', json.dumps([
        {'id': 'plain.dump', 'run': {**SMALL, 'cmd': 'echo x >>/srv/dumps/plain'}},
        {'id': 'boxed.dump',
         'run': {**SMALL, 'cmd': 'echo x >>/dumps/boxed', 'docker': {'image': 'busybox'}, 'volumes': [mount]}}]))
    node.shell('synod job apply /srv/jobs.json')
    run_jobs(node)


def run_jobs(node):
    for job in 'plain.dump', 'boxed.dump':
        node.shell(f'synod job run {job}')


def follow_advice(node, said):
    demand('root=yes' not in said, said)
    for command in re.findall(r'^ */\S+: .*(synod acl limit .*)$', said, re.M):
        node.shell(command)


def jobs_survive_access_control(rig):
    node, _ = two_machines(rig)
    node.shell('systemctl enable --now synod.target')
    eventually(lambda: node.shell('synod status'), 60)
    add_jobs(node)
    follow_advice(node, node.shell('synod acl rehearse; synod acl rehearsed'))
    said = node.shell('synod acl on --admin olga 2>&1')
    demand('/dump' not in said, said)
    node.environment = ['SYNOD_TOKEN=' + re.search(r'^synod_\S+', said, re.M)[0]]
    run_jobs(node)


def test(rig, check):
    check('jobs run after acl on, if the advice of audit mode is followed', jobs_survive_access_control, rig)
    check('running and stopped apps keep their data', data_stays_readable, rig)
    check('a cluster with access control keeps its users', users_stay, rig)
    check('after acl on, images keep their users and data without root', images_keep_their_users, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
