"""The volumes of a job are copied and restored together with those that it shares, also after their node's removal."""
import json
import sys

from backup_moments import DUMPS, counting, inside, is_refused
from machines import sandbox, sftp_server
from machines.checks import demand, eventually

VOLUMES = '/var/lib/synod/agent/volumes'
# A run follows each snapshot of /shop, so two copies of its volumes always differ.
RESTIC = """#!/bin/sh
/usr/bin/restic "$@" || exit
case "$*" in *backup*app=/shop/*) (cd /; SYNOD_TOKEN={token} synod job run shop.sum) >&2 ;; esac
"""
DU = """#!/bin/sh
case "$*" in *ctime*) touch /srv/measured ;; esac
exec /usr/bin/du "$@"
"""
SITE = {'volumes': {'pages': {}}, 'services': {'web': {
    'image': 'busybox', 'command': ['sh', '-c', 'exec sleep 9999'], 'stop_grace_period': '0s',
    'volumes': ['pages:/v/pages']}}}


def add_job(rig, name, *volumes):
    """Each run adds a line to all of its volumes."""
    mounts = [{'key': 'volume', 'value': f'{volume}:/v/{volume}'} for volume in volumes]
    rig.laptop.write('/srv/job.json', json.dumps({
        'id': name, 'schedules': [{'id': 'default', 'cron': '0 0 29 2 *'}],
        'run': {'cmd': 'for volume in /v/*; do echo run >>$volume/runs; done',
                'cpus': 0.05, 'mem': 32, 'disk': 0, 'docker': {'image': 'busybox', 'parameters': mounts}}}))
    rig.synod('apply /srv/job.json')
    run(rig, name)


def run(rig, name):
    rig.synod(f'job run {name}; synod wait {name}', timeout=120)


def runs_in(node, *volumes):
    return [int(node.shell(f'cat {VOLUMES}/{volume}/runs 2>/dev/null | wc -l')) for volume in volumes]


def go_back(rig, words, job, *volumes):
    run(rig, job)
    later = runs_in(rig[2], *volumes)[0]
    print(rig.synod(f'backups restore {words} --yes', timeout=300))
    found = runs_in(rig[2], *volumes)
    demand(len(set(found)) == 1 and 0 < found[0] < later, f'{volumes} have {found} of {later} runs')


def a_part_needs_consent(rig):
    run(rig, 'shop.sum')
    for name in 'shop/db', 'shop/sum@job':
        is_refused(rig, name, 'synod job pause shop.sum', 'ann')
    demand(len(set(runs_in(rig[2], 'data', 'sums'))) == 1, 'a refusal has changed data')
    rig.synod('volume backup shop/db db.tar', user='ann')
    out = rig.laptop.attempt('synod volume restore shop/db db.tar --yes', 'ann')
    demand(out.returncode == 1 and 'synod job pause shop.sum' in out.stderr, out)
    rig.synod('job pause shop.sum')
    printed = rig.synod('volume restore shop/db db.tar --yes', user='ann')
    demand('two moments' in printed, printed)
    printed = rig.synod('backups restore shop/db --yes', user='ann', timeout=300)
    demand('two moments' in printed, printed)


def a_live_copy_stops_no_app(rig, task):
    demand(inside(rig, 'pay/db', 'echo $MESOS_TASK_ID') == task, 'the backup has stopped it')
    go_back(rig, 'pay', 'pay.sum', 'bills', 'totals')


def a_project_leaves_nothing_in_its_folder_out(rig):
    inside(rig, 'site/extra', 'touch /v/site_extra/later')
    go_back(rig, 'site', 'site.index', 'site_pages', 'index')
    demand('later' not in inside(rig, 'site/extra', 'ls /v/site_extra'), 'the app has not gone back')


def they_leave_a_removed_node(rig):
    rig.apply(counting('/shop/db', 'data', on='h[23]'))
    rig[2].lose_power()
    eventually(lambda: rig.synod('node remove h2 --lose-data'), 120)
    is_refused(rig, 'shop/sum@job', 'Restore both', 'ann')
    print(rig.synod('backups restore shop --yes', user='ann', timeout=300))
    run(rig, 'shop.sum')
    found = runs_in(rig[3], 'data', 'sums')
    demand(found[0] == found[1] > 1, found)


def a_job_alone_leaves_a_removed_node(rig):
    print(rig.synod('backups restore wiki --yes', timeout=300))
    run(rig, 'wiki.count')
    demand([2] in [runs_in(rig[number], 'counts') for number in (1, 3)], 'its first run is lost')


def test(rig, check):
    rig.up(control=1, workers=2)
    rig.synod('drain h1 --keep; synod drain h3 --keep')
    rig.apply(counting('/shop/db', 'data'), counting('/pay/db', 'bills', labels=DUMPS), counting('/site/extra'))
    rig.laptop.write('/srv/site/compose.yaml', json.dumps(SITE))
    rig.synod('compose -f /srv/site/compose.yaml up -d')
    for job in ('shop.sum', 'data', 'sums'), ('pay.sum', 'bills', 'totals'), ('site.index', 'site_pages', 'index'), \
            ('wiki.count', 'counts'):
        add_job(rig, *job)
    rig.synod('drain --off h1; synod drain --off h3')
    task = inside(rig, 'pay/db', 'echo $MESOS_TASK_ID')
    for node, name, script in (rig[1], 'restic', RESTIC.format(token=rig.tokens['admin'])), (rig[2], 'du', DU):
        node.write(f'/usr/local/bin/{name}', script)
        node.shell(f'chmod +x /usr/local/bin/{name}')
    out = rig.laptop.attempt(f'synod backups enable {sftp_server.serve(rig)}', timeout=400)
    check('the first attempt saves everything', demand, out.returncode == 0 and 'warning' not in out.stdout, out)
    check('no backup measures all volumes of its node', rig[2].shell, 'test ! -e /srv/measured')
    check('a job and its app go back to one moment', go_back, rig, 'shop', 'shop.sum', 'data', 'sums')
    check('a part needs consent', a_part_needs_consent, rig)
    check('a live copy stops no app', a_live_copy_stops_no_app, rig, task)
    check('a project leaves nothing in its folder out', a_project_leaves_nothing_in_its_folder_out, rig)
    check('they leave a removed node together', they_leave_a_removed_node, rig)
    check('a job alone leaves a removed node', a_job_alone_leaves_a_removed_node, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
