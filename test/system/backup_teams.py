"""Sharers in any namespaces and global apps get one copy, and no team sees the output of another."""
import sys

from backup_moments import DUMPS, counting, go_back, inside, is_refused
from machines import sandbox, sftp_server
from machines.checks import demand

MAY_FAIL = {**DUMPS, 'backup.command': 'test ! -e /v/shop_db/fail || { echo hunter2 >&2; exit 1; }'}


def on_all_nodes(app):
    return {**app, 'mode': 'global', 'constraints': [['hostname', 'LIKE', 'h.']]}


def reading(path, volume):
    app = on_all_nodes(counting(path))
    app['cmd'] = 'trap exit TERM; sleep 9999 & wait'
    app['container']['docker']['parameters'] = [{'key': 'volume', 'value': f'{volume}:/v:ro'}]
    return app


def without_own_volume(app):
    app['container']['docker']['parameters'].pop()
    return {**app, 'cmd': 'trap exit TERM; sleep 9999 & wait'}


def rows(rig):
    return {one['id']: one for one in rig.ask('backups')['apps']}


def a_team_has_the_backup_of_its_volume(rig):
    inside(rig, 'pay/plain', 'touch /v/plain/later')
    is_refused(rig, 'pay/plain', 'another namespace', 'pia')
    rig.synod('stop ops/audit')
    rig.synod('backups restore pay/plain --yes', user='pia', timeout=300)
    demand('later' not in inside(rig, 'pay/plain', 'ls /v/plain'), 'it has not gone back')


def a_failure_is_shown_only_to_administrators(rig):
    inside(rig, 'shop/db', 'touch /v/shop_db/fail')
    rig.synod('backups now', timeout=400, code=1)
    after = rows(rig)
    demand(all('hunter2' in after[name]['problem'] for name in ('/shop/db', '/pay/db', '/ops/tool')), after)
    printed = rig.synod('backups status', user='pia', code=1)
    demand('another namespace' in printed and 'hunter2' not in printed, printed)


def test(rig, check):
    rig.up(control=1, workers=1)
    rig.synod('acl limit /ops root=yes')
    rig.apply(counting('/shop/db', 'data', labels=MAY_FAIL), counting('/pay/db', 'bills'),
              without_own_volume(counting('/pay/plain', 'plain')), counting('/logs/web', 'spool'),
              counting('/news/web'))
    rig.apply(counting('/ops/tool', 'data', 'bills'), without_own_volume(counting('/ops/audit', 'plain')),
              on_all_nodes(counting('/logs/agent', 'spool')), reading('/news/reader', 'news_web'))
    out = rig.laptop.attempt(f'synod backups enable {sftp_server.serve(rig)}', timeout=400)
    check('the first attempt saves everything', demand, out.returncode == 0 and 'warning' not in out.stdout, out)
    check('three namespaces go back together', go_back, rig, 'ops/tool pay/db shop',
          ['ops/tool', 'pay/db', 'shop/db'])
    check('a global app goes back with its sharer', go_back, rig, 'logs', ['logs/web', 'logs/agent.1', 'logs/agent.2'])
    check('an app goes back under a global reader', go_back, rig, 'news', ['news/web'])
    check('a team has the backup of its volume', a_team_has_the_backup_of_its_volume, rig)
    check('a failure is shown only to administrators', a_failure_is_shown_only_to_administrators, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
