"""Scheduled backups on three control plane nodes, while things go wrong."""
import re
import sys

from machines import faults, restic_server, sandbox
from machines.checks import demand, eventually
from machines.manual import apps
from machines.manual.scheduled_backups import have_logs, stateful


def fails(rig, words, reason):
    printed = rig.synod(f'backups {words}', code=1)
    demand(reason in printed, printed)


def names_a_missing_program(rig, repository):
    rig[2].shell('mv /usr/bin/restic /root; systemctl restart synod-agent')
    rig.wait_until_healthy()
    try:
        fails(rig, f'enable {repository}', 'h2 lacks restic')
        demand(not rig.ask('backups')['enabled'], 'a refusal has changed the setting')
    finally:
        rig[2].shell('mv /root/restic /usr/bin')


def retains(rig, repository):
    rig.laptop.shell(f'for host in synod other; do restic -r {repository} backup --host $host '
                     '--tag synod,app=/shop/live,instance=1 --time "2020-01-01 00:00:00" pw; done')
    rig.synod('backups now')
    old = rig.laptop.shell(f'restic -r {repository} snapshots | grep 2020-').splitlines()
    demand(len(old) == 1 and 'other' in old[0], old)


def an_app_is_created_again(rig, repository):
    def begins_with(word):
        rig.apply({**stateful('again', command='true'), 'cmd': f'echo {word} >>data/log; exec sleep 86400'})
        have_logs(rig, again_1=word)
        rig.synod('backups now')
    begins_with('precious')
    rig.synod('delete --wipe shop/again')
    begins_with('empty')
    printed = rig.synod(f'backups restore {repository} shop/again --yes', code=2)
    rig.synod(f'backups restore {repository} shop/again --yes ' + re.search(r'--backup \w+', printed)[0])
    have_logs(rig, again_1='precious empty')
    rig.synod('stop shop/again; synod volume rm shop/again --yes')
    rig.synod(f'backups restore {repository} shop/again --yes ' + re.search(r'--backup \w+', printed)[0])
    rig.synod('start shop/again')
    have_logs(rig, again_1='precious empty')
    rig.synod('delete --wipe shop/again')


def a_schedule_runs_by_itself(rig):
    rig.synod('backups enable --every 1m')
    runs = rig.ask('backups')['runs']

    def has_run():
        now = rig.ask('backups')
        demand(now['runs'] > runs and not now['running_on'] and not now['cluster']['problem'], now)
    eventually(has_run, 150, 3)
    rig.synod('backups enable --every 24h')


def a_vanished_repository(rig, server):
    files, server.files = server.files, {}
    try:
        fails(rig, 'now', 'restic')
        demand(not server.files, 'it was made anew')
        demand('the backup of the cluster failed' in rig.laptop.attempt('synod doctor').stdout, 'doctor is silent')
        metrics = ''.join(node.shell('curl -s --unix-socket /var/lib/synod/master/master.sock localhost/metrics')
                          for node in rig.control_plane())
        demand('synod_scheduled_backup_failing{app="/"} 1' in metrics, 'no metric says so')
    finally:
        server.files = files


def a_disk_is_nearly_full(rig, repository):
    faults.fill(rig, '1,2,3', '91')
    try:
        rig.synod('backups now')
        rig.laptop.shell(f'restic -r {repository} snapshots | grep synod-stream')
    finally:
        faults.repair(rig)


def a_node_dies_with_the_exclusive_lock(rig, server):
    lost = []

    def on_write(path, address):
        node = next(one for one in rig.nodes if one.address == address)
        if path.startswith('/locks/') and not lost and any(' forget ' in line for line in node.processes()):
            node.lose_power()
            lost.append(node)
    server.on_write = on_write
    rig.synod('backups now --timeout 1ms', code=4)
    eventually(lambda: demand(lost, 'nothing prunes'), 120)
    try:
        eventually(lambda: rig.synod('backups now', timeout=240), 120)
    finally:
        lost[0].power_on()
    rig.wait_until_healthy()


def its_node_dies(rig):
    rig.apply({**apps.DATABASE, 'constraints': [['hostname', 'LIKE', 'h4|10.0.0.4']]})
    rig.synod('backups now --timeout 1ms', code=4)
    eventually(lambda: demand(rig.running('sleep 6'), 'the database is not being suspended'), 90, 0.2)
    name = rig.ask('backups')['running_on']
    next(node for node in rig.nodes if name in (str(node), node.address)).lose_power()

    def is_saved():
        saved = {app['id']: app['last_backup_at_ms'] for app in rig.ask('backups').get('apps', [])}
        demand(saved.get('/shop/db'), saved)
    eventually(is_saved, 240, 3)
    eventually(lambda: rig.synod('exec shop/db -- tail -n 1 data/log | grep started'))


def test(rig, check):
    rig.up(control=3, workers=1)
    server = restic_server.serve(rig)
    rig.laptop.shell('echo right >pw; echo wrong >wrong')
    repository = f'{server.url} --password-file pw'
    # On the worker, because any other node may be the one that dies.
    rig.apply({**stateful('live', command='head -c 20000000 /dev/zero >data/dump'),
               'constraints': [['hostname', 'LIKE', 'h4|10.0.0.4']]}, user='ann')
    check('a missing program is named', names_a_missing_program, rig, repository)
    eventually(lambda: rig.synod(f'backups enable {repository}'))
    check('the other nodes take their turns', rig.synod, 'backups now; synod backups now')
    check("old backups are removed, but not others'", retains, rig, repository)
    check('a deleted app or volume gets its data back', an_app_is_created_again, rig, repository)
    check('a backup is made on time', a_schedule_runs_by_itself, rig)
    check('a repository that vanishes', a_vanished_repository, rig, server)
    check('a disk that is nearly full stages no volume', a_disk_is_nearly_full, rig, repository)
    check('a wrong password', fails, rig, f'enable {server.url} --password-file wrong', 'wrong password')
    rig.synod(f'backups enable {repository}')
    check('a node dies with the exclusive lock', a_node_dies_with_the_exclusive_lock, rig, server)
    check('its node dies while an app is suspended', its_node_dies, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
