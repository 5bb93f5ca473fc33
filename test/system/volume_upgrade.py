"""A secure cluster of the previous release (--old DEB), with each kind of local volume and a backup repository, is
upgraded, rolled back and upgraded again. Each release writes and moves data that the next one must find."""
import dataclasses
import json
import shutil
import sys

from compose_rig import busybox_files, image_of
from machines import restic_server, sandbox
from machines.checks import demand, eventually
from machines.manual.cluster_upgrade import tasks, versions
from volume_catalog import BOX, WAIT, app, docker, has, holds, nodes_of, write

PERSISTENT = {'id': '/shop/db', 'instances': 2, 'cmd': WAIT, 'container': {
    'type': 'MESOS', 'volumes': [{'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 16}}]}}
DELETED = app('/shop/deleted', 'deleted:/data')
JOB = {'id': 'shop.report', 'run': {'cpus': 0.05, 'mem': 32, 'disk': 0, 'docker': docker('reports:/data'),
                                    'cmd': 'echo run >>/data/runs; echo "runs: $(grep -c run /data/runs)"'}}
PROJECTS = {'site': {**BOX, 'image': 'keeper', 'volumes': ['data:/data', '/anonymous', './uploads:/uploads']},
            'down': {**BOX, 'volumes': ['data:/data']}}
FILES = {'shop/db.1': 'data/f', 'shop/db.2': 'data/f', 'shop/named': '/data/f', 'shop/writer': '/data/f',
         'site/main': '/data/f /anonymous/f /image/f /uploads/f'}


class Data:
    """What was last written to all volumes."""

    def __init__(self, rig):
        self.rig, self.word, self.runs = rig, None, 0
        self.repository, self.saved_at = restic_server.serve(rig).url, None

    def compose(self, project, words):
        self.rig[2].shell(f'cd /srv/{project}; synod compose {words}')

    def run_the_job(self):
        self.rig.synod('job run shop.report; synod wait shop.report')
        self.runs += 1
        eventually(lambda: demand(f'runs: {self.runs}' in (said := self.rig.synod('logs shop.report')), said), 20)

    def renew(self, word):
        """Idle volumes get a user for that time."""
        self.rig.apply(DELETED, user='ann')
        self.compose('down', 'up -d')
        everything = {**FILES, 'shop/deleted': '/data/f', 'down/main': '/data/f'}
        for name, files in everything.items():
            if self.word:
                holds(self.rig, name, self.word, files)
            write(self.rig, name, word, files)
        holds(self.rig, 'shop/reader', word)
        self.word = word
        self.rig.synod('delete shop/deleted')
        self.compose('down', 'down')
        self.run_the_job()


def set_up(rig, data):
    rig.registry.push('library/keeper', 'latest', image_of(busybox_files('/run'), Volumes={'/image': {}}))
    rig.up(control=1, workers=2)
    rig[2].write('/etc/authority.pem', rig.laptop.read('/etc/authority.pem'))
    login = f'echo {rig.tokens["admin"]} | SYNOD_TLS=/etc/authority.pem synod login --master {rig[1].address}'
    eventually(lambda: rig[2].shell(login))
    rig.synod('acl limit /site root=yes host_paths=/srv/site/uploads')
    rig.apply(PERSISTENT, app('/shop/named', 'named:/data'), user='ann')
    for name in 'shop/db.1', 'shop/db.2', 'shop/named':
        write(rig, name, 'saved', FILES[name])
    rig.laptop.shell('echo hush >pw')
    eventually(lambda: rig.synod(f'backups enable {data.repository} --password-file pw', timeout=300))
    data.saved_at = rig.laptop.shell('date -u +%FT%TZ').strip()
    on_h2 = {'constraints': [['hostname', 'IS', 'h2']]}
    rig.apply(app('/shop/writer', 'shared:/data', **on_h2), app('/shop/reader', 'shared:/data:ro', **on_h2), user='ann')
    rig.laptop.write('/srv/job.json', json.dumps(JOB))
    rig.synod('apply /srv/job.json')
    for project, service in PROJECTS.items():
        file = {'services': {'main': service}, 'volumes': {'data': {}}}
        rig[2].write(f'/srv/{project}/compose.yaml', json.dumps(file))
    data.compose('site', 'up -d')


def change_release(rig, words, wanted):
    before = tasks(rig)
    if (halted := rig.laptop.attempt(f'synod cluster upgrade {words}', timeout=900)).returncode != 0:
        has(halted.stdout + halted.stderr, 'preflight.txt')
        rig.synod(f'cluster upgrade {words}', timeout=900)
    demand(set(versions(rig)) == {wanted}, versions(rig))
    eventually(lambda: demand(tasks(rig) == before, f'the tasks were {before}, and are {tasks(rig)}'), 20)


def restarted_apps_have_their_data(rig, data, word):
    for name in 'shop/db', 'shop/named', 'shop/writer', 'shop/reader':
        rig.synod(f'restart {name}', timeout=200)
    data.compose('site', 'up -d --force-recreate')
    data.renew(word)


def move(rig):
    [here] = nodes_of(rig, 'named')
    rig.synod(f'volume move shop/named {"h3" if here != "h3" else "h1"}', timeout=200)


def old_backups_restore(rig, data):
    for name in 'shop/db', 'shop/named':
        rig.synod(f'backups restore {name} --time {data.saved_at} --yes', user='ann', timeout=300)
    for name in 'shop/db.1', 'shop/db.2', 'shop/named':
        holds(rig, name, 'saved', FILES[name])
        write(rig, name, data.word, FILES[name])


def new_backups_restore(rig, data):
    rig.synod('backups now; synod backups verify', timeout=600)
    for name, files in FILES.items():
        write(rig, name, 'damaged', files)
    for name in 'shop/db', 'shop/named', 'shop/writer', 'site':
        rig.synod(f'backups restore {name} --yes', timeout=300)
    data.renew('last')
    rig.wait_until_healthy()


def test(rig, check):
    new, data = rig.software.package, Data(rig)
    rig.software = dataclasses.replace(rig.software, package=rig.software.old_package)
    set_up(rig, data)
    data.renew('one')
    shutil.copy(new, f'{rig.laptop.root}/root/next.deb')
    rig.laptop.shell('dpkg -i --force-confold next.deb')
    earlier, later = versions(rig)[0], rig.laptop.shell('dpkg-deb --field next.deb Version').strip()

    check('the upgrade restarts no task', change_release, rig, 'next.deb', later)
    check('all volumes have their data', restarted_apps_have_their_data, rig, data, 'two')
    check('the backups of the old release restore', old_backups_restore, rig, data)
    check('a volume moves', move, rig)
    check('a backup succeeds', rig.synod, 'backups now', timeout=600)

    check('the rollback restarts no task', change_release, rig, '--rollback', earlier)
    check('the old release finds all data', restarted_apps_have_their_data, rig, data, 'three')
    check('it moves a volume', move, rig)

    check('the second upgrade restarts no task', change_release, rig, 'next.deb', later)
    check('all volumes still have their data', restarted_apps_have_their_data, rig, data, 'four')
    check('new backups restore', new_backups_restore, rig, data)


if __name__ == '__main__':
    sys.exit(sandbox.main(test, upgrades=True))
