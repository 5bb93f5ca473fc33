"""A backup or a restore harms nothing that it was not asked for, also while a node or the repository fails."""
import json
import re
import sys

from backup_moments import counting, go_back, inside, is_refused
from machines import sandbox, sftp_server
from machines.checks import demand, eventually

WAIT = 'trap exit TERM; sleep 9999 & wait'
# It accepts no large stream while /srv/held exists.
HANGING_RESTIC = """#!/bin/sh
case "$*" in *--stdin*) touch /srv/waits; while [ -e /srv/held ]; do sleep 1; done ;; esac
exec /usr/bin/restic "$@"
"""
# Only the second pass is large.
SLOW = 'trap "[ -e /v/slow/big ] || yes | head -c 140000000 >/v/slow/big; exit" TERM; sleep 7400 & wait'
SITE = {'services': {'cache': {'image': 'busybox', 'command': ['sh', '-c', WAIT], 'volumes': ['/v/cache'],
                               'deploy': {'replicas': 2}}}}


def mounting(path, on, *volumes, **more):
    mounts = [{'key': 'volume', 'value': f'{one.split(":")[0]}:/v/{one}'} for one in volumes]
    return {'id': path, 'constraints': [['hostname', 'LIKE', on]], 'cmd': WAIT, **more,
            'container': {'type': 'DOCKER', 'docker': {'image': 'busybox', 'parameters': mounts}}}


def trio_on(on):
    app = mounting('/news/trio', on, 'trio', instances=3)
    app['constraints'].append(['hostname', 'MAX_PER', '2'])
    return app


def nodes_of(rig, app):
    return {row['instance']: row['agent'] for row in rig.ask(f'volume ls {app}')['volumes'] if row['instance']}


def await_backups(rig, *apps):
    def are_saved():
        rows = {one['id']: one for one in rig.ask('backups')['apps']}
        demand(all(app in rows and rows[app]['last_backup_at_ms'] for app in apps), rows)
    eventually(are_saved, 300, 3)


def a_cordoned_node_holds_up_no_other(rig, cordoned):
    try:
        eventually(lambda: demand('accepts no tasks' in str(rig.ask('backups')['apps']), 'it has not failed'), 300, 3)
        saved = {one['instance'] for one in rig.ask('backups list logs/shipper', timeout=90)['snapshots']}
        demand(saved == {'2', '3'}, f'{saved} are saved')
    finally:
        rig.synod(f'drain --off {cordoned}')


def a_reader_resets_no_writer(rig):
    inside(rig, 'shop/db', 'touch /v/orders/later')
    printed = rig.synod('backups restore shop/report --yes', user='ann', timeout=300)
    demand('shop/report does not write' in printed, printed)
    inside(rig, 'shop/db', 'ls /v/orders/later')
    rig.synod('backups restore shop/report shop/db --yes', user='ann', timeout=300)
    inside(rig, 'shop/db', 'test ! -e /v/orders/later')


def a_direct_restore_of_a_reader_resets_no_writer(rig):
    access = f'{sftp_server.DIRECTORY} --password-file restic.pw'
    inside(rig, 'shop/db', 'touch /v/orders/later')
    printed = rig.synod(f'backups restore {access} shop/report --yes 2>&1', timeout=300)
    demand('shop/report does not write' in printed and 'later' in inside(rig, 'shop/db', 'ls /v/orders'), printed)


def a_former_sharer_keeps_its_znodes(rig, home):
    rig.apply(mounting('/wiki/b', home, 'index', labels={'backup.znodes': '/wiki/b'}))
    rig.synod('zk set /wiki/b later')
    rig.synod('backups restore wiki/a --yes', timeout=300)
    found = [rig.synod(f'zk get /wiki/{name} 2>/dev/null').strip() for name in 'ab']
    demand(found == ['first', 'later'], found)


def all_replicas_of_a_project_go_back(rig):
    replicas = 'site/cache.1', 'site/cache.2'
    for one in replicas:
        inside(rig, one, 'echo later >/v/cache/f')
    print(rig.synod('backups restore site --yes', timeout=300))
    found = [inside(rig, one, 'cat /v/cache/f') for one in replicas]
    demand(found == ['1', '2'], found)


def a_hanging_repository_keeps_no_app_stopped(rig):
    try:
        waited = int(rig[1].shell('echo $(($(date +%s) - $(stat -c %Y /srv/waits)))'))
        eventually(lambda: demand(rig.running('sleep 7400'), 'it is still stopped'), 340 - waited)
    finally:
        rig[1].shell('rm /srv/held')
    await_backups(rig, '/slow/db')


def a_lost_replica_replaces_no_other(rig, survivor):
    inside(rig, survivor, 'touch /v/duo/later')
    print(rig.laptop.attempt('synod backups restore pay/duo --lost --yes', 'pia', 300))
    demand('later' in inside(rig, survivor, 'ls /v/duo'), 'its data was replaced')


def replicas_of_one_volume_stay_together(rig):
    """The command is repeated with the flags that its refusal names."""
    inside(rig, 'news/trio.3', 'touch /v/trio/later')
    refusal = rig.synod('backups restore news/trio', code=2, timeout=300)
    rig.synod('backups restore news/trio ' + re.search(r'pass (.*) to proceed', refusal)[1], timeout=300)
    demand('later' in inside(rig, 'news/trio.3', 'ls /v/trio'), f'the advice has cost an intact replica: {refusal}')
    nodes = nodes_of(rig, 'news/trio')
    demand(nodes == {'news/trio.1': 'h1', 'news/trio.2': 'h1', 'news/trio.3': 'h2'}, nodes)
    demand(inside(rig, 'news/trio.2', 'cat /v/trio/f') == 'h3', 'it has other data')


def a_global_app_goes_back_without_a_node(rig):
    left = [name for name, node in nodes_of(rig, 'logs/shipper').items() if node != 'h3']
    go_back(rig, 'logs', ['logs/app', *left])
    for name in left:
        own = inside(rig, name, 'cat /v/logs_shipper/logs_shipper')
        demand(set(line.split('.')[1] for line in own.split()) == {name[-1]}, f'{name} has {own}')


def deploy(rig):
    """Returns the node of the global app's first instance, and another that is not h3."""
    rig.apply({**counting('/logs/shipper', 'spool'), 'mode': 'global', 'constraints': []})
    first = nodes_of(rig, 'logs/shipper')['logs/shipper.1']
    home = 'h1' if first == 'h2' else 'h2'
    rig.apply(counting('/logs/app', 'spool', on=home), mounting('/shop/db', home, 'orders'),
              mounting('/slow/db', home, 'slow', cmd=SLOW, mem=256, taskKillGracePeriodSeconds=60),
              *(mounting(f'/wiki/{name}', home, 'pages', labels={'backup.znodes': f'/wiki/{name}'}) for name in 'ab'),
              {**counting('/pay/duo', 'duo', on='h[23]'), 'instances': 2},
              mounting('/news/trio', 'h3', 'trio', instances=2))
    rig.apply(mounting('/shop/report', home, 'orders:ro', 'charts'), mounting('/pay/duo', 'h[23]', 'duo', instances=2),
              trio_on('h[23]'))
    rig.apply(trio_on('h.'))
    inside(rig, 'news/trio.1', 'echo h3 >/v/trio/f')
    rig.laptop.write('/srv/site/compose.yaml', json.dumps(SITE))
    others = [node for node in ('h1', 'h2', 'h3') if node != home]
    rig.synod(f'drain {others[0]} --keep; synod drain {others[1]} --keep; '
              'synod compose -f /srv/site/compose.yaml up -d')
    for number in 1, 2:
        inside(rig, f'site/cache.{number}', f'echo {number} >/v/cache/f')
    rig.synod('zk set -c /wiki/a first; synod zk set -c /wiki/b first')
    others.remove(first)
    rig.synod(f'drain --off {others[0]}')
    return first, home


def test(rig, check):
    rig.up(control=1, workers=2)
    first, home = deploy(rig)
    rig[1].write('/usr/local/bin/restic', HANGING_RESTIC)
    rig[1].shell('chmod +x /usr/local/bin/restic; touch /srv/held')
    rig.synod(f'backups enable {sftp_server.serve(rig)} --timeout 1ms', code=4)
    eventually(lambda: demand(not any(one['job'] for one in rig.ask('backups')['apps'] if one['id'] == '/logs/app')
                              and rig.ask('backups')['apps'], 'it runs'), 300, 3)
    check('a cordoned node holds up no other', a_cordoned_node_holds_up_no_other, rig, first)
    await_backups(rig, '/shop/report', '/wiki/a', '/site/cache')
    check('a reader resets no writer', a_reader_resets_no_writer, rig)
    check('a direct restore of a reader resets no writer', a_direct_restore_of_a_reader_resets_no_writer, rig)
    check('a former sharer keeps its znodes', a_former_sharer_keeps_its_znodes, rig, home)
    check('all replicas of a project go back', all_replicas_of_a_project_go_back, rig)
    await_backups(rig, '/logs/app', '/pay/duo', '/news/trio')
    check('a global writer needs consent', is_refused, rig, 'logs/app', 'logs/shipper shares a volume')
    check('a hanging repository keeps no app stopped', a_hanging_repository_keeps_no_app_stopped, rig)
    survivor = next(name for name, node in nodes_of(rig, 'pay/duo').items() if node == 'h2')
    rig[3].lose_power()
    eventually(lambda: demand('unavailable' in rig.synod('volume ls pay/duo'), 'h3 is still there'), 120)
    check('a lost replica replaces no other', a_lost_replica_replaces_no_other, rig, survivor)
    check('replicas of one volume stay together', replicas_of_one_volume_stay_together, rig)
    check('a global app goes back without a node', a_global_app_goes_back_without_a_node, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
