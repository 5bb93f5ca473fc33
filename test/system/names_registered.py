#!/usr/bin/env python3
"""Apps stand in the coordination service where Curator, Finagle, Prometheus and Nerve look, through deaths of leaders;
what a program entered there for itself goes with its death.

    names_registered.py --synod PROGRAM
"""
import argparse
import contextlib
import json
import logging
import os
import re
import signal
import sys
import time
import urllib.request

from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError, NoNodeError
from kazoo.security import OPEN_ACL_UNSAFE, make_acl

from cluster import Cluster, Failed, wait_for
from names import demand, leader, pids

APP = {'id': '/shop/web', 'cmd': 'exec sleep 1000', 'cpus': 0.1, 'mem': 32, 'instances': 2,
       'portDefinitions': [{'port': 7082, 'name': 'http'}, {'port': 7083, 'name': 'admin'}],
       'labels': {'discovery.zookeeper': '/services', 'discovery.serverset': '/discovery/prod',
                  'discovery.nerve': '/nerve', 'discovery.drain': '0s'}}


def entries(zk, folder):
    """What stands there, by name."""
    found = {}
    with contextlib.suppress(NoNodeError):
        for name in zk.get_children(folder):
            with contextlib.suppress(NoNodeError):  # one that has just gone must not hide the others
                found[name] = json.loads(zk.get(f'{folder}/{name}')[0])
    return found


def put(cluster, app):
    path = os.path.join(cluster.directory, 'app.json')
    with open(path, 'w', encoding='utf-8') as out:
        json.dump(app, out)
    cluster.run('apply', path)


def forms_are_right(zk):
    curator = wait_for('two entries', lambda: len(found := entries(zk, '/services/web.shop')) == 2 and found)
    ports = {one['port'] for one in curator.values()}
    for task, one in curator.items():
        demand(one['id'] == task and one['name'] == 'web.shop' and one['serviceType'] == 'PERMANENT', f'Curator: {one}')
        demand(one['payload']['metadata']['instance_status'] == 'UP', f'Spring: {one}')
    members = entries(zk, '/discovery/prod/web.shop')
    demand(all(name.startswith('member_') and len(name) == 17 for name in members), f'names of members: {members}')
    demand({one['serviceEndpoint']['port'] for one in members.values()} == ports, f'server set: {members}')
    demand({one['shard'] for one in members.values()} == {0, 1}, f'shards: {members}')
    demand(all('admin' in one['additionalEndpoints'] for one in members.values()), f'named ports: {members}')
    demand({one['port'] for one in entries(zk, '/nerve/web.shop').values()} == ports, 'Nerve')


def stay_through_deaths(cluster, zk):
    """The leader falls while an instance ends: the next one sets right what stands there."""
    before = set(entries(zk, '/services/web.shop'))
    os.kill(pids(cluster, 'services')[leader(cluster)], signal.SIGKILL)
    task = next(iter(before))
    os.kill(next(t['pid'] for t in tasks(cluster) if t['id'] == task), signal.SIGKILL)

    def replaced():
        now = set(entries(zk, '/services/web.shop'))
        demand(now & before, f'all have gone: {now}')
        return len(now) == 2 and task not in now
    wait_for('the entry of the next instance', replaced, timeout=60)


def tasks(cluster):
    found = []
    for address in cluster.addresses('agent'):
        with urllib.request.urlopen(f'http://{address}/synod/v1/agent', timeout=10) as answer:
            found += json.load(answer)['tasks']
    return found


def the_dead_leave_nothing(cluster, zk):
    """A program has entered itself, as Spring's do, and is killed: its session lives on, its entry does not."""
    cluster.run('run', '--name', 'spring', '--port', '7090', '--', 'exec sleep 1000')
    task = next(t for t in tasks(cluster) if t['id'].startswith('spring.'))
    port = port_of(cluster, 'spring')
    zk.create('/services/spring/itself', json.dumps({'name': 'spring', 'address': 'localhost', 'port': port}).encode(),
              ephemeral=True, makepath=True)
    zk.create('/services/spring/other', json.dumps({'name': 'spring', 'address': 'localhost', 'port': 1}).encode(),
              ephemeral=True)
    began = time.monotonic()
    os.kill(task['pid'], signal.SIGKILL)
    wait_for('its entry to go', lambda: set(entries(zk, '/services/spring')) == {'other'}, timeout=10)
    print(f' gone {1000 * (time.monotonic() - began):.0f} ms after the death')


def changes_are_repaired(zk):
    folder = '/services/web.shop'
    right = entries(zk, folder)
    entry = f'{folder}/{min(right)}'

    def replace(**permissions):
        with zk.transaction() as both:
            both.delete(entry)
            both.create(entry, b'{}', acl=[make_acl('world', 'anyone', **permissions)])

    def is_right():
        with contextlib.suppress(NoAuthError):
            return entries(zk, folder) == right
    for what, change in (('a changed entry', lambda: zk.set(entry, b'{}')),
                         ('a removed entry', lambda: zk.delete(entry)),
                         ('a read-only entry', lambda: replace(read=True)),
                         ('an unreadable entry', lambda: replace(create=True))):
        change()
        wait_for(f'the repair of {what}', is_right)


def access_control_protects_them(cluster, zk):
    """Both those that are older than it and new ones."""
    def is_denied(change, *arguments):
        try:
            change(*arguments)
        except NoAuthError:
            return True
        return False

    def is_closed(folder):
        paths = [f'{folder}/{name}' for name in entries(zk, folder)]
        return paths and all(is_denied(zk.set, path, zk.get(path)[0]) for path in paths)

    def login(app):
        zk.add_auth('synod', cluster.run('exec', app, '--', 'sh', '-c', 'cat $SYNOD_IDENTITY_FILE').stdout.strip())
    put(cluster, {**APP, 'instances': 1})
    os.environ['SYNOD_TOKEN'] = re.search(r'^synod_\S+', cluster.run('acl', 'on', '--admin', 'olga').stdout, re.M)[0]
    put(cluster, {**APP, 'id': '/pay/web', 'instances': 1, 'portDefinitions': [{'port': 7084}]})
    for folder in '/services/web.shop', '/nerve/web.shop', '/discovery/prod/web.shop', '/services/web.pay':
        wait_for(f'{folder} to be closed', lambda folder=folder: is_closed(folder))
        demand(is_denied(zk.create, f'{folder}/forged') and
               is_denied(zk.delete, f'{folder}/{min(entries(zk, folder))}'), f'{folder} is open')
    zk.create('/services/unmanaged/itself', makepath=True)
    login('pay/web')
    zk.create('/services/web.pay/itself', b'{}')
    demand(is_closed('/services/web.shop'), 'another namespace may write')
    other_teams_trees_are_closed(cluster, zk)
    put(cluster, {**APP, 'instances': 1})
    wait_for('the entries to return', lambda: is_closed('/services/web.shop'))
    cluster.run('acl', 'open')
    wait_for('the entries to be open again', lambda: not is_closed('/services/web.shop'))


def other_teams_trees_are_closed(cluster, zk):
    """The scheduler writes for an app only where the app's tasks could."""
    def register(root):
        put(cluster, {**APP, 'instances': 1, 'labels': {'discovery.nerve': root, 'discovery.serverset': f'/z{root}'}})
        wait_for('the entry outside that tree', lambda: entries(zk, f'/z{root}/web.shop'))  # it is written last
    cluster.run('acl', 'grant', 'pia', 'change', '/pay')
    register('/pay/new')
    demand(not zk.exists('/pay'), "a label has created another team's znodes")
    zk.create('/pay/read', makepath=True, acl=[*OPEN_ACL_UNSAFE, make_acl('synod', '/shop', read=True)])
    register('/pay/read')
    demand(not zk.get_children('/pay/read'), "a label has written into another team's znodes")
    zk.create('/pay/shared', acl=[*OPEN_ACL_UNSAFE, make_acl('synod', '/shop', create=True)])
    register('/pay/shared/nerve')
    demand(entries(zk, '/pay/shared/nerve/web.shop'), 'the ACL names the app as a writer')


def port_of(cluster, app):
    with urllib.request.urlopen(f'http://{cluster.addresses("services")[0]}/synod/v1/endpoints', timeout=10) as answer:
        return next(a['instances'][0]['ports'][0] for a in json.load(answer)['apps'] if a['app'] == f'/{app}')


def main():
    arguments = argparse.ArgumentParser()
    arguments.add_argument('--synod', required=True)
    options = arguments.parse_args()
    logging.getLogger('kazoo').setLevel(logging.CRITICAL)
    with Cluster(options.synod, services=2) as cluster:
        zk = KazooClient(hosts=','.join(cluster.addresses('coordinator')))
        zk.start(timeout=30)
        put(cluster, APP)
        forms_are_right(zk)
        stay_through_deaths(cluster, zk)
        changes_are_repaired(zk)
        the_dead_leave_nothing(cluster, zk)
        # Nothing is written where strangers could not; and what is not wanted any more goes.
        zk.create('/closed', b'', acl=[make_acl('world', 'anyone', read=True)])
        put(cluster, {**APP, 'labels': {'discovery.zookeeper': '/closed', 'discovery.nerve': '/mesos'}})
        wait_for('the former entries to go', lambda: not entries(zk, '/services/web.shop') and
                 not entries(zk, '/discovery/prod/web.shop') and not entries(zk, '/nerve/web.shop'))
        demand(not zk.get_children('/closed') and 'web.shop' not in zk.get_children('/mesos'),
               'written where it may not be')
        demand(not zk.exists('/services/web.shop'), 'an empty folder is left')
        access_control_protects_them(cluster, zk)
        zk.stop()
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'names_registered.py: {failed}')
