"""All data is backed up or is a warning, whatever a node's clock says, and without the first machine's password."""
import json
import sys

from backup_moments import DUMPS, inside
from machines import faults, restic_server, sandbox
from machines.checks import demand, eventually

ENSEMBLE = {'id': '/shop/zk', 'ensemble': {'members': 1}}
# The rig's clock does not reach a program in Go. This gives restic the time of its machine.
RESTIC = '''#!/bin/sh
case " $* " in *" --time"*) ;; *" backup "*) set -- "$@" --time="$(date '+%F %T')" ;; esac
exec /usr/bin/restic "$@"
'''


def app(name, cmd='exec sleep 7800', **labels):
    return {'id': f'/shop/{name}', 'cmd': cmd, 'taskKillGracePeriodSeconds': 0, 'labels': labels,
            'constraints': [['hostname', 'IS', 'h2']], 'container': {'type': 'DOCKER', 'docker': {
                'image': 'busybox', 'parameters': [{'key': 'volume', 'value': f'{name}:/data'}]}}}


def causes(rig, code):
    return [one['cause'] for one in rig.ask('status')['health']['conditions'] if one['code'] == code]


def zk(rig, words, **more):
    return rig[1].shell(f'synod zk {words} --zk zk://{rig.ask("ensemble show shop/zk")["connect"]}', **more).strip()


def data_without_a_backup_is_a_warning(rig):
    eventually(lambda: demand('of shop/db, shop/log, shop/zk has' in str(causes(rig, 'BackupMissing')),
                              causes(rig, 'BackupMissing')), 90, 2)
    failed = [one['text'] for one in rig.ask('doctor', 60)['checks'] if not one['ok']]
    demand('shop/zk has no scheduled backup' in str(failed), failed)


def a_lone_command_is_rejected(rig):
    rig.laptop.write('/srv/lone.json', json.dumps(app('lone', **{'backup.command': 'true'})))
    said = rig.laptop.attempt('synod apply /srv/lone.json')
    demand(said.returncode != 0 and 'needs the label backup.restore-command' in said.stderr, said)


def a_wrong_clock_is_a_warning(rig):
    faults.clock(rig, 'h2', '-60')
    try:
        eventually(lambda: demand(['of h2 is 60 s behind' in one for one in causes(rig, 'ClockSkew')] == [True],
                                  causes(rig, 'ClockSkew')), 30)
    finally:
        faults.clock(rig, 'h2', '0')
    eventually(lambda: demand(not causes(rig, 'ClockSkew'), causes(rig, 'ClockSkew')), 30)


def the_last_backup_is_restored(rig):
    inside(rig, 'shop/db', 'echo new >/data/orders')
    rig.synod('backups now', timeout=300)
    names = [one['backup'] for one in rig.ask('backups list shop/db', timeout=90)['snapshots']]
    demand(names == ['2', '1'], names)
    inside(rig, 'shop/db', 'rm /data/orders')
    rig.synod('backups restore shop/db --yes', timeout=300)
    demand(inside(rig, 'shop/db', 'cat /data/orders') == 'new', 'it has older data')


def an_old_backup_from_the_future_is_older(rig, url):
    rig[1].write('/root/restic.pw', rig.laptop.read('/root/restic.pw'))
    rig[1].shell(f'cd; /usr/bin/restic -r {url} -p restic.pw backup --host synod --tag synod,app=/shop/db,instance=all '
                 '--time "2099-01-01 00:00:00" restic.pw', timeout=60)
    rig.synod('backups now', timeout=300)
    years = [one['time'][:4] for one in rig.ask('backups list shop/db', timeout=90)['snapshots']]
    demand(years.index('2099') == 1, years)


def an_ensemble_comes_back(rig):
    refusal = rig.synod('backups restore shop/zk --yes', user='ann', code=1, timeout=300)
    demand('only an empty ensemble' in refusal, refusal)
    rig.synod('ensemble delete --wipe shop/zk', timeout=120)
    rig.apply(ENSEMBLE, user='ann')
    rig.synod('backups now', timeout=300)
    rig.synod('backups restore shop/zk --yes', user='ann', timeout=300)
    demand([zk(rig, 'ls /').split(), zk(rig, 'get /jobs/a')] == [['jobs', 'zookeeper'], 'first'], zk(rig, 'ls -R /'))
    demand(int(zk(rig, 'create -s /jobs/i-')[-10:]) > 1, f'a number is used again: {zk(rig, "ls /jobs")}')


def the_cluster_comes_back(rig, url):
    password = rig.laptop.read('/root/restic.pw')
    rig.discard(*rig.nodes)
    first = rig.boot(3)
    first.write('/root/restic.pw', password)
    first.shell(f'cd; synod backups restore-cluster {url} --password-file restic.pw --yes', timeout=300)
    first.shell('synod acl confirm', timeout=120)
    first.shell('synod zk create /kept --auth digest:$(cat /etc/synod/joined.super); synod cluster backup /root/again')
    rig.log_in(through=3)
    demand('shop/db' in rig.synod('ps'), 'it has no apps')


def test(rig, check):
    url = restic_server.serve(rig).url
    rig.up(control=1, workers=1)
    rig[1].write('/usr/local/bin/restic', RESTIC)
    rig[1].shell('chmod +x /usr/local/bin/restic; rm /etc/synod/joined.super')
    rig.apply(app('db'), app('cache', **{'backup.mode': 'off'}), ENSEMBLE,
              app('log', 'head -c 30000000 /dev/zero >/data/log; while :; do echo >>/data/log; sleep 0.02; done',
                  **DUMPS), user='ann')
    inside(rig, 'shop/db', 'echo old >/data/orders')
    zk(rig, 'set -c /jobs/a first')
    zk(rig, 'create -s /jobs/i-')
    check('data without a backup is a warning', data_without_a_backup_is_a_warning, rig)
    check('a backup command needs a restore command', a_lone_command_is_rejected, rig)
    check('a wrong clock is a warning', a_wrong_clock_is_a_warning, rig)
    faults.clock(rig, 'h1', '7200')
    status = rig.laptop.shell(f'openssl rand -hex 24 >restic.pw; synod backups enable {url} --password-file restic.pw',
                              timeout=300)
    faults.clock(rig, 'h1', '0')
    check('the warning ends', eventually, lambda: demand(not causes(rig, 'BackupMissing'), 'it stays'))
    check('a file that changes is named', demand, 'of /shop/log, in log: ./log\n' in status, status)
    check('the last backup is restored', the_last_backup_is_restored, rig)
    check('an old backup from the future is older', an_old_backup_from_the_future_is_older, rig, url)
    check('all is read back', rig.synod, 'backups verify')
    check('an ensemble comes back', an_ensemble_comes_back, rig)
    check('the cluster comes back', the_cluster_comes_back, rig, url)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
