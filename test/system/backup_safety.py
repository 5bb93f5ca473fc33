"""A scheduled backup causes no outage, and a setting that does not work replaces none that does."""
import sys

from machines import faults, restic_server, sandbox
from machines.checks import demand, eventually
from machines.manual.scheduled_backups import stateful


def fails(rig, words, reason):
    printed = rig.synod(f'backups {words}', code=1, timeout=300)
    demand(reason in printed, printed)


def is_rejected(rig, setting, reason):
    before = rig.ask('backups')
    fails(rig, f'enable {setting} --every 2h', reason)
    after = rig.ask('backups')
    demand(all(before[field] == after[field] for field in ('repository', 'every_s')), after)


def a_replica_is_lost(rig):
    spread = {'constraints': [['hostname', 'UNIQUE']]}
    rig.apply({**stateful('db', 4), **spread}, {**stateful('live', 4, command='echo dumped >>data/log'), **spread})
    faults.power_cut(rig, 'h4')
    eventually(lambda: demand('unavailable' in rig.laptop.attempt('synod volume ls').stdout, 'h4 is not missed'), 120)
    fails(rig, 'now', 'the backup of /shop/db failed')
    runs = rig.ask('backups')['runs']

    def has_retried():
        now = rig.ask('backups')
        demand(now['runs'] > runs and not now['running_on'], now)
    eventually(has_retried, 240, 2)
    for node in rig.nodes[:3]:
        logs = [node.shell(f'tail -n +2 /var/lib/synod/agent/persistent/synod/shop_{app}.*/log').split()
                for app in ('db', 'live')]
        demand(logs == [[], ['dumped']], f'on {node}, the restarts and the dumps are {logs}')


def test(rig, check):
    rig.up(control=3, workers=1)
    server = restic_server.serve(rig)
    rig.laptop.shell('echo right >pw; echo wrong >wrong')
    eventually(lambda: rig.synod(f'backups enable {server.url} --password-file pw', timeout=300))
    check('a path where nothing is mounted', is_rejected, rig, '/mnt/nas --password-file pw', 'cannot use')
    check('a wrong password', is_rejected, rig, f'{server.url} --password-file wrong', 'wrong password')
    check('no survivor is stopped, and no copy is repeated', a_replica_is_lost, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
