"""A cancelled backup leaves no lock, and a restore command that loses its power is repeated."""
import sys

from machines import faults, sandbox, sftp_server
from machines.checks import demand, eventually
from machines.manual.scheduled_backups import NAMED, stateful

ENTER = 'cd /data 2>/dev/null || cd data'
# It empties the volume, marker included. Its first attempt hangs, and its second is killed with its step.
RESTORE = (f'{ENTER}; rm -f file .synod*; echo try >>tries; sync -f .; '
           'case $(wc -l <tries) in 1) (exec sleep 7777);; 2) kill -9 $PPID $$;; esac; cp dump file')
DUMPS = {'cmd': 'exec sleep 86400', 'taskKillGracePeriodSeconds': 0,
         'labels': {'backup.command': f'{ENTER}; echo saved >dump', 'backup.restore-command': RESTORE}}
APPS = [{**stateful('plain'), **DUMPS}, {**NAMED, **DUMPS}]
# Pruning takes the exclusive lock, and then waits for a password that never comes.
HANGING_RESTIC = """#!/bin/sh
[ "$2" != forget ] || set -- key passwd --new-password-file /srv/never
exec /usr/bin/restic "$@"
"""


def inside(rig, script):
    return [eventually(lambda: rig.synod(f"exec {app['id']} -- sh -c '{ENTER}; {script}'"), 120).strip()
            for app in APPS]


def no_lock_stays(rig, access):
    rig.synod(f'backups enable {access}; synod backups disable', timeout=300)
    # No backup refers to this stream, so pruning has something to forget.
    eventually(lambda: rig.laptop.shell(f'echo | restic -r {access} backup --host synod --tag synod-stream --stdin '
                                        '--stdin-filename orphan.1 --time "2020-01-01 00:00:00"'))
    rig[1].write('/usr/local/bin/restic', HANGING_RESTIC)
    rig[1].shell('chmod +x /usr/local/bin/restic; mkfifo /srv/never')
    rig.synod(f'backups enable {access} --timeout 1ms', code=4)
    eventually(lambda: rig[1].shell('pgrep -f "key [p]asswd"'), 300)
    eventually(lambda: rig.laptop.shell(f'ls {sftp_server.DIRECTORY}/locks | grep -v temp'))
    rig.synod('backups disable')
    eventually(lambda: rig.laptop.shell(f'[ -z "$(ls {sftp_server.DIRECTORY}/locks)" ]'), 60)


def the_restore_is_repeated(rig):
    rig.synod('backups restore shop --yes --timeout 1ms', user='ann', code=4)
    eventually(lambda: demand(len(rig.running('sleep 7777')) == len(APPS), 'the commands do not run'), 200)
    faults.power_cut(rig, 'h1')
    faults.repair(rig)
    # `exec` also enters a task that is still in its restore command.
    eventually(lambda: demand(len(rig.running('sleep 86400')) == len(APPS), 'the apps do not run'), 120)
    found = inside(rig, 'cat file; echo later >file')
    demand(found == ['saved'] * len(APPS), found)
    for app in APPS:
        rig.synod(f'restart {app["id"]}')
    demand(inside(rig, 'cat file') == ['later'] * len(APPS), 'a dump was loaded again')


def test(rig, check):
    rig.up(control=1)
    rig.apply(*APPS, user='ann')
    check('`backups disable` leaves no lock', no_lock_stays, rig, sftp_server.serve(rig))
    check('a restore command that has deleted its marker is repeated', the_restore_is_repeated, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
