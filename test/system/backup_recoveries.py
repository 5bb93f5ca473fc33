"""A restore leaves no app down and loses no data of another app, also on a cordoned node or beside a global app."""
import contextlib
import json
import re
import sys

from backup_bystanders import WAIT, await_backups, mounting, nodes_of
from backup_moments import inside, is_refused
from machines import sandbox, sftp_server
from machines.checks import demand, eventually
from portable_rig import Project

DIRECT = f'{sftp_server.DIRECTORY} --password-file restic.pw'
PROJECTS = {'blog': 'ro', 'news': 'rw', 'mail': 'rw'}
SITE_LOG = '/var/lib/synod/agent/volumes/shop_site.site_log/node'


def everywhere(path, *volumes):
    return mounting(path, '', *volumes, mode='global', constraints=[])


def instance_on(rig, app, node):
    return next(name for name, its in nodes_of(rig, app).items() if its == node and name.startswith(app + '.'))


def task_of(rig, app):
    return inside(rig, app, 'echo $MESOS_TASK_ID')


@contextlib.contextmanager
def uncordoned_afterwards(rig):
    try:
        yield
    finally:
        rig.synod('drain --off h2')


def keeps_running(rig, app, command, reason='could not start again'):
    task = task_of(rig, app)
    with uncordoned_afterwards(rig):
        out = rig.laptop.attempt(f'cd; {command}', timeout=200)
    demand(out.returncode == 1 and reason in out.stderr and task_of(rig, app) == task, out)


def a_cordon_during_the_upload_stops_nothing(rig):
    """The import runs gzip once it has begun."""
    rig.laptop.write('/srv/bin/gzip', '#!/bin/sh -e\nsynod drain h2 --keep >&2\nexec /bin/gzip "$@"\n')
    keeps_running(rig, 'wiki/db', 'chmod +x /srv/bin/gzip; tar czf bin.tgz -C /srv bin; PATH=/srv/bin:$PATH '
                                  'synod volume import pages bin.tgz --yes --timeout 5s', 'accepts no tasks')


def a_cordon_during_a_restore_stops_nothing(rig):
    rig.laptop.write('/srv/bin/restic', '#!/bin/sh -e\ncase "$*" in *dump*.[0-9]) synod drain h2 --keep >&2 ;; esac\n'
                                        'exec /usr/bin/restic "$@"\n')
    keeps_running(rig, 'wiki/db', f'chmod +x /srv/bin/restic; rm -f /srv/bin/gzip; PATH=/srv/bin:$PATH '
                                  f'synod backups restore {DIRECT} wiki/db --yes', 'accepts no tasks')


def a_stopped_app_is_restored_on_a_cordoned_node(rig):
    inside(rig, 'wiki/db', 'touch /v/pages/later')
    with uncordoned_afterwards(rig):
        rig.synod('stop wiki/db; synod drain h2 --keep; synod backups restore wiki/db --yes', timeout=200)
    rig.synod('start wiki/db')
    inside(rig, 'wiki/db', 'test ! -e /v/pages/later')


def a_reader_leaves_a_running_writer_alone(rig, command):
    task = task_of(rig, 'shop/db')
    inside(rig, 'shop/db', 'touch /v/orders/later')
    inside(rig, 'shop/report', 'touch /v/charts/later')
    printed = rig.synod(f'{command} --yes 2>&1', timeout=200)
    demand('later' in inside(rig, 'shop/db', 'ls /v/orders') and task_of(rig, 'shop/db') == task, printed)
    demand('shop/db' in printed and 'later' not in inside(rig, 'shop/report', 'ls /v/charts'), printed)


def a_reader_leaves_a_stopped_writer_alone(rig, command, user):
    inside(rig, 'shop/db', 'touch /v/orders/later')
    rig.synod('stop shop/db')
    try:
        rig.synod(f'{command} --yes', user=user, timeout=200)
    finally:
        rig.synod('start shop/db')
    demand('later' in inside(rig, 'shop/db', 'ls /v/orders'), 'its data is replaced')


def a_reader_takes_no_writer_to_another_node(rig):
    inside(rig, 'shop/db', 'touch /v/orders/later')
    rig.synod('volume restore shop/report report.tar --agent h1 --yes', timeout=200)
    rig.synod('restart shop/db')
    demand('later' in inside(rig, 'shop/db', 'ls /v/orders'), 'the writer has the data of the backup')


def a_move_leaves_the_global_app_its_volume(rig):
    print(rig.synod('volume move logs/app h3 --yes', timeout=200))
    shipper = instance_on(rig, 'logs/shipper', 'h2')
    found = [inside(rig, one, 'cat /v/spool/f') for one in ('logs/app', shipper)]
    demand(found == ['app', 'app'] and nodes_of(rig, 'logs/app')['logs/app.1'] == 'h3', found)


def leaves_with_its_data(rig, app, volume, words):
    printed = rig.synod(f'{words} --yes 2>&1', timeout=200)
    print(printed)
    demand(inside(rig, app, f'cat /v/{volume}/f') == 'app', 'it has other data')
    return printed


def a_global_writer_loses_nothing(rig):
    for node in 'h1', 'h2':
        inside(rig, instance_on(rig, 'logs/shipper', node), 'echo shipper >/v/spool/f')
    is_refused(rig, 'logs/app --lost', 'name logs/shipper too')
    printed = leaves_with_its_data(rig, 'logs/app', 'spool', 'backups restore logs/app logs/shipper --lost')
    rig.laptop.shell('cd; ' + re.search(r'o go back: (.*)', printed)[1], timeout=200)
    for node in 'h1', 'h2':
        demand(inside(rig, instance_on(rig, 'logs/shipper', node), 'cat /v/spool/f') == 'shipper', 'it is lost')


def a_reader_joins_the_global_writer(rig):
    for node in 'h1', 'h2':
        inside(rig, instance_on(rig, 'feed/source', node), 'touch /v/feed/later')
    leaves_with_its_data(rig, 'feed/view', 'view', 'volume restore feed/view view.tar')
    demand('later' in inside(rig, 'feed/view', 'ls /v/feed'), 'the data of the global app was replaced')


def a_project_leaves_its_global_service(rig, name):
    """Its other services are pinned together, although they share no volume."""
    leaves_with_its_data(rig, f'{name}/app', 'log', f'backups restore {name} --lost')
    demand(inside(rig, f'{name}/db', 'cat /v/base/f') == 'db', 'it has other data')


def a_project_with_a_global_writer_is_restored_from_a_file(rig):
    """The second time, the project's nodes are no longer in the order of the file."""
    for _ in range(2):
        leaves_with_its_data(rig, 'mail/app', 'log', 'volume restore mail mail.tar')
        demand(inside(rig, 'mail/db', 'cat /v/base/f') == 'db', 'it has other data')
        other = ({'h1', 'h2'} - {nodes_of(rig, 'mail/app')['mail/app.1']}).pop()
        demand(inside(rig, instance_on(rig, 'mail/shipper', other), 'cat /v/log/node') == other, 'it has other data')
        inside(rig, 'mail/app', 'echo later >/v/log/f')


def a_project_with_a_global_writer_moves(rig):
    for node in 'h2', 'h3':
        print(rig.synod(f'volume move mail {node} --yes 2>&1', timeout=200))
        demand(nodes_of(rig, 'mail/app')['mail/app.1'] == node and inside(rig, 'mail/app', 'cat /v/log/f') == 'app',
               'it is not there with its data')
    for node in 'h1', 'h2':
        inside(rig, instance_on(rig, 'mail/shipper', node), f'echo {node} >/v/log/node; rm -f /v/log/f')
    rig.synod('volume backup mail mail.tar', timeout=200)


def a_project_leaves_a_drained_node(rig):
    """The global instance there has a number that is within the app's remaining count."""
    node = max({nodes_of(rig, 'mail/shipper')[f'mail/shipper.{number}'] for number in (1, 2)} - {'h3'})
    rig.synod(f'volume move mail {node} --yes; synod drain {node}', timeout=200)
    try:
        rig.synod('volume move mail h3 --yes --timeout 30s', timeout=200)
    finally:
        rig.synod(f'drain --off {node}')
    demand(inside(rig, 'mail/app', 'cat /v/log/f') == 'app', 'it has other data')
    rig.wait_until_healthy()


def a_project_that_has_moved_goes_back(rig):
    """No copy has both its service and the global instance of the new node."""
    inside(rig, 'news/app', 'echo later >/v/log/f')
    rig.synod('volume move news h2 --yes', timeout=200)
    try:
        for words in 'news', f'{DIRECT} news':
            leaves_with_its_data(rig, 'news/app', 'log', f'backups restore {words}')
            inside(rig, 'news/app', 'echo later >/v/log/f')
    finally:
        rig.synod('volume move news h3 --yes', timeout=200)


def a_project_that_is_down_is_not_told_to_delete_its_data(rig):
    compose = f'cd /srv/mail; SYNOD_TOKEN={rig.tokens["admin"]} synod compose'
    rig[3].shell(f'{compose} down')
    try:
        printed = rig.synod('backups restore mail --yes', code=1, timeout=200)
    finally:
        rig[3].shell(f'{compose} up -d')
    demand('compose up' in printed and 'volume rm' not in printed, printed)


def a_project_that_is_down_gets_each_copy_back(rig):
    """The global service comes first by its name."""
    service = {'image': 'busybox', 'command': ['sh', '-c', WAIT], 'volumes': ['log:/v/log']}
    site = Project(rig, 'shop/site')
    site.describe({'web': service, 'agent': {**service, 'deploy': {'mode': 'global'}}}, volumes={'log': {}})
    site.compose('up -d')
    for node in rig.nodes:
        node.shell(f'echo {node} >{SITE_LOG}')
    site.shell('synod volume backup shop/site up.tar')
    site.compose('down')
    site.shell('synod volume backup shop/site down.tar')
    try:
        for words, file in ('down', 'up.tar'), ('up -d', 'down.tar'):
            site.compose(words)
            for node in rig.nodes:
                node.shell(f'echo later >{SITE_LOG}')
            site.shell(f'synod volume restore shop/site {file} --yes')
            found = [node.read(SITE_LOG).strip() for node in rig.nodes]
            demand(found == ['h1', 'h2', 'h3'], f'from {file}, the nodes have the data of {found}')
        home = nodes_of(rig, 'shop/site/web')['shop/site/web.1']
        site.shell(f'synod volume move shop/site {"h3" if home == "h2" else "h2"} --yes')
        site.compose('down')
        site.shell('synod volume restore shop/site down.tar --yes')
        site.compose('up -d')
        demand(inside(rig, 'shop/site/web', 'cat /v/log/node') == home, 'after a move, it has other data')
    finally:
        site.compose('down -v')


def an_ended_command_is_not_run_again(rig):
    """An interrupted `synod run --like` leaves such an app."""
    rig.apply(mounting('/tool/db', 'h2', 'rows'))
    for code in 0, 1:
        rig.laptop.write('/srv/once.json', json.dumps(mounting(
            f'/tool/exit{code}', 'h2', 'rows', cmd=f'echo {code} >>/v/rows/runs; exit {code}', restartPolicy='never',
            cpus=0.05, mem=32)))
        rig.laptop.attempt('synod apply /srv/once.json --timeout 5s')
        eventually(lambda: rig.synod(f'ps | grep -E "tool/exit{code}.1 +(finished|failed)"'))
    try:
        for words in 'backup tool/db tool.tar', 'restore tool/db tool.tar --yes':
            rig.synod(f'volume {words} --timeout 30s')
            runs = inside(rig, 'tool/db', 'cat /v/rows/runs').split()
            demand(runs == ['0', '1'], f'after volume {words}, the runs are {runs}')
    finally:
        rig.synod('delete tool/db; synod delete tool/exit0; synod delete tool/exit1')


def a_running_command_is_waited_for(rig):
    """The command's name comes before the app's."""
    rig.apply(mounting('/tool/web', 'h2', 'steps'))
    rig.laptop.write('/srv/migrate', 'echo ran >>/v/steps/runs; until [ -e /v/steps/go ]; do sleep 0.2; done')
    rig.laptop.shell('(synod run --like tool/web --name tool/migrate -- "$(cat /srv/migrate)" && touch migrated) '
                     '>/dev/null 2>&1 &')
    try:
        inside(rig, 'tool/web', 'cat /v/steps/runs')
        task = task_of(rig, 'tool/web')
        for name in 'tool/web', 'tool/migrate':
            printed = rig.synod(f'volume backup {name} early.tar --timeout 5s', code=4)
            demand('tool/migrate still uses the volumes' in printed, printed)
        demand(task_of(rig, 'tool/web') == task, 'the app was stopped meanwhile')
        listed = rig.laptop.shell(f'curl -sSk -H "Authorization: Bearer {rig.tokens["admin"]}" '
                                  f'"https://{rig[1].address}:5050/synod/v1/stored-volumes?targets=true"')
        names = [row['name'] for row in json.loads(listed)['targets'] if 'steps' in row['volumes']]
        demand(names == ['tool/web'], f'a scheduled backup would have the name {names}')
        rig.laptop.shell('synod volume backup tool/web steps.tar >said 2>&1 & '
                         'until grep -q "still uses" said; do sleep 0.2; done; '
                         'synod exec tool/web -- sh -c "touch /v/steps/go"; wait $! || { cat said; exit 1; }')
        eventually(lambda: rig.laptop.shell('test -e migrated'), 20)
        demand(inside(rig, 'tool/web', 'cat /v/steps/runs') == 'ran', 'it ran twice')
    finally:
        rig.synod('delete tool/web; synod delete tool/migrate || true')


def deploy_projects(rig):
    """On h3. Their global services read the volume that they share, or write to it."""
    def service(*volumes, **more):
        return {'image': 'busybox', 'command': ['sh', '-c', WAIT], 'volumes': volumes, **more}
    for name, mode in PROJECTS.items():
        services = {'app': service('log:/v/log', './up:/v/up'), 'db': service('./base:/v/base'),
                    'shipper': service(f'log:/v/log:{mode}', deploy={'mode': 'global'})}
        rig[3].write(f'/srv/{name}/compose.yaml', json.dumps({'services': services, 'volumes': {'log': {}}}))
        rig.synod(f'acl limit /{name} root=yes host_paths=/srv')
        rig[3].shell(f'cd /srv/{name}; SYNOD_TOKEN={rig.tokens["admin"]} synod compose up -d')
        inside(rig, f'{name}/app', 'echo app >/v/log/f')
        inside(rig, f'{name}/db', 'echo db >/v/base/f')
    eventually(lambda: demand(all(rig.synod('volume ls').count(f'{name}_log') >= 3 for name in PROJECTS),
                              'the global services have not started'))


def deploy(rig):
    rig.apply(everywhere('/logs/shipper', 'spool', 'positions'), everywhere('/audit/agent', 'books'),
              everywhere('/feed/source', 'feed'), mounting('/shop/db', 'h2', 'orders'),
              mounting('/wiki/db', 'h2', 'pages', labels={'backup.znodes': '/wiki/db'}))
    writers = {'/logs/app': ('h2', 'spool', 'app'), '/audit/ledger': ('h3', 'books'), '/tail/app': ('h3', 'lines'),
               '/feed/view': ('h3', 'view', 'feed:ro'), '/shop/report': ('h2', 'charts', 'orders:ro')}
    rig.apply(*(mounting(path, *where) for path, where in writers.items()))
    rig.apply(everywhere('/tail/shipper', 'lines:ro'), mounting('/shop/db', 'h.', 'orders'),
              *(mounting(path, 'h.', *where[1:]) for path, where in writers.items()))
    for path, where in writers.items():
        inside(rig, path[1:], f'echo app >/v/{where[1]}/f')
    rig.synod('zk set -c /wiki/db first; synod volume backup wiki/db wiki.tar; '
              'synod volume backup shop/report report.tar; synod volume backup feed/view view.tar', timeout=200)


def test(rig, check):
    rig.up(control=1, workers=2)
    check('a project that is down gets each copy back', a_project_that_is_down_gets_each_copy_back, rig)
    check('an ended command is not run again', an_ended_command_is_not_run_again, rig)
    check('a running command is waited for', a_running_command_is_waited_for, rig)
    deploy_projects(rig)
    check('a project leaves a drained node', a_project_leaves_a_drained_node, rig)
    deploy(rig)
    check('a move leaves the global app its volume', a_move_leaves_the_global_app_its_volume, rig)
    check('a project with a global writer moves', a_project_with_a_global_writer_moves, rig)
    rig.synod(f'backups enable {sftp_server.serve(rig)}', timeout=400)
    await_backups(rig, '/shop/report', '/wiki/db', '/logs/app', '/audit/ledger', '/tail/app', '/blog/app', '/news/app',
                  '/mail/app')
    check('a project that has moved goes back', a_project_that_has_moved_goes_back, rig)
    check('a project that is down is not told to delete its data',
          a_project_that_is_down_is_not_told_to_delete_its_data, rig)
    for command in 'volume restore shop/report report.tar', f'backups restore {DIRECT} shop/report':
        check(f'{command[:15]} of a reader leaves a running writer alone', a_reader_leaves_a_running_writer_alone,
              rig, command)
    for command, user in ('volume restore shop/report report.tar', 'root'), ('backups restore shop/report', 'ann'):
        check(f'{command[:15]} of a reader leaves a stopped writer alone', a_reader_leaves_a_stopped_writer_alone,
              rig, command, user)
    check('a reader takes no writer to another node', a_reader_takes_no_writer_to_another_node, rig)
    for app, words in (('shop/db', 'backups restore shop/db'), ('wiki/db', 'backups restore wiki/db'),
                       ('wiki/db', 'volume restore wiki/db wiki.tar --timeout 5s'),
                       ('wiki/db', 'volume rm wiki/db --timeout 5s')):
        check(f'{words} stops nothing on a cordoned node', keeps_running, rig, app,
              f'synod drain h2 --keep; synod {words} --yes')
    check('a cordon during the upload stops nothing', a_cordon_during_the_upload_stops_nothing, rig)
    check('a cordon during a restore stops nothing', a_cordon_during_a_restore_stops_nothing, rig)
    check('a stopped app is restored on a cordoned node', a_stopped_app_is_restored_on_a_cordoned_node, rig)
    rig[3].lose_power()
    eventually(lambda: demand('unavailable' in rig.synod('volume ls tail/app'), 'h3 is still there'), 120)
    check('an app leaves a global reader', leaves_with_its_data, rig, 'tail/app', 'lines',
          'backups restore tail/app --lost')
    check('an app leaves a global app with the same volumes', leaves_with_its_data, rig, 'audit/ledger', 'books',
          'backups restore audit')
    check('a global writer loses nothing', a_global_writer_loses_nothing, rig)
    check('a reader joins the global writer', a_reader_joins_the_global_writer, rig)
    for name in 'blog', 'news':
        check(f'the project {name} leaves its global service', a_project_leaves_its_global_service, rig, name)
    check('a project with a global writer is restored from a file',
          a_project_with_a_global_writer_is_restored_from_a_file, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
