"""Every backup that is called ok is restored from an SFTP server, and compared."""
import sys

from machines import sandbox, sftp_server
from machines.checks import demand, eventually
from machines.manual.scheduled_backups import NAMED, stateful

IDLE = {'cmd': 'exec sleep 86400', 'taskKillGracePeriodSeconds': 0}
VOLUME = {'type': 'MESOS', 'volumes': [{'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 4000}}]}
# It writes as it stops, which only the second pass can see.
LARGE = {**stateful('large'), 'container': VOLUME, 'mem': 256, 'cpus': 0.5,
         'cmd': 'trap "echo stopped >data/last; exit" TERM; sleep 86400 & wait'}
APPS = [LARGE, {**stateful('pair', 2, znodes='/shop/pair', keys='/shop/pair/'), **IDLE},
        {**NAMED, **IDLE, 'labels': {'backup.command': 'cp /data/file /data/dump; echo torn >/data/file',
                                     'backup.restore-command': 'mv /data/dump /data/file'}}]
INSTANCES = {'/shop/large': [1], '/shop/pair': [1, 2], '/shop/named': [1]}


def inside(rig, instance, script):
    return eventually(lambda: rig.synod(f"exec {instance} -- sh -ec 'cd /data 2>/dev/null || cd data; {script}'",
                                        timeout=600))


def everywhere(rig, script):
    return {(app, number): inside(rig, f'{app}.{number}', script) for app in INSTANCES for number in INSTANCES[app]}


def contents(rig):
    return (everywhere(rig, 'for f in $(ls -A); do stat -c "%a %u" $f; md5sum $f; done'),
            [rig.synod(f'{words} 2>/dev/null')  # a slow connection is remarked on
             for words in ('zk ls /shop/pair', 'zk get /shop/pair/a', 'keys ls /shop', 'keys get /shop/pair/a')])


def fails(rig, words, reason, user='root'):
    out = rig.laptop.attempt(f'synod backups {words}', user, 300)
    demand(out.returncode != 0 and reason in out.stdout + out.stderr, out)


def states(rig):
    return {app['id']: app for app in rig.ask('backups')['apps']}


def all_come_back(rig, wanted, words, user):
    demand({app for app, one in states(rig).items() if not one['problem']} == set(INSTANCES), states(rig))
    everywhere(rig, 'rm -f ./*; echo later >later')
    rig.synod('zk set /shop/pair/a later; synod zk set -c /shop/pair/b later; synod keys set /shop/pair/b later')
    print(rig.synod(f'backups restore {words} --yes', user=user, timeout=400))
    demand(contents(rig) == wanted, f'{contents(rig)} is not {wanted}')
    rig.synod('zk create -s /shop/pair/q/i-')  # its sequence continues


def teams_see_only_their_own(rig):
    demand('/shop/large' in rig.synod('backups list', user='ann'), 'ann sees nothing')
    listed = rig.synod('backups list', user='pia')
    demand('shop' not in listed and 'cluster' not in listed, listed)
    for words in 'list shop', 'restore shop/large --yes', 'restore', 'verify':
        fails(rig, words, 'pia', 'pia')


def the_first_layout_restores(rig, access):
    inside(rig, 'shop/large', 'rm blob; echo old >file')
    rig.synod(f'volume backup shop/large volumes.tar; restic -r {access} backup --host synod '
              '--tag synod,app=/shop/large,instance=1 volumes.tar')
    inside(rig, 'shop/large', 'rm file')
    rig.synod(f'backups restore {access} shop/large --yes')
    demand(inside(rig, 'shop/large', 'cat file').strip() == 'old', 'it has other data')


def a_command_hangs(rig):
    rig.synod('delete --wipe shop/large shop/pair')
    rig.apply({**stateful('a', command='sleep 999', timeout='45s'), 'id': '/pay/a'},
              {**stateful('b', command='true'), 'id': '/pay/b'},
              {**stateful('c', znodes='/shop/pair'), 'id': '/pay/c'}, user='pia')
    before = states(rig)['/shop/named']['last_backup_at_ms']
    rig.synod('backups now --timeout 1ms', code=4)
    eventually(lambda: demand(states(rig)['/shop/named']['last_backup_at_ms'] > before, states(rig)), 120)
    demand(not states(rig)['/pay/a']['problem'], 'the others have waited for it')
    eventually(lambda: demand('within 45 s' in states(rig)['/pay/a']['problem'], states(rig)), 90)
    eventually(lambda: demand(not rig.running('sleep 999'), 'its command runs on'), 25)
    demand('is not below /pay/' in states(rig)['/pay/c']['problem'], states(rig))
    rig.synod('backups restore pay/b --yes', user='pia', timeout=300)
    rig.synod('delete --wipe pay/a pay/b pay/c')


def damage_is_found(rig):
    rig.synod('backups verify', timeout=300)
    pack = rig.laptop.shell(f'ls -S {sftp_server.DIRECTORY}/data/*/* | sed -n 1p').strip()
    rig.laptop.shell(f'mv {pack} pack')
    try:
        fails(rig, 'verify', '/shop/large:')
        fails(rig, 'status', 'cannot be read back')
    finally:
        rig.laptop.shell(f'mv pack {pack}')


def streams_end_with_their_backup(rig, access):
    def streams():
        return rig.laptop.shell(f'restic -r {access} snapshots --no-lock').count('synod-stream')
    demand(streams() == 1, streams())
    rig.synod('backups disable')
    eventually(lambda: rig.laptop.shell(f'restic -r {access} forget ' + ' '.join(
        one['id'] for one in rig.ask(f'backups list {access} shop/large')['snapshots'])))
    print(rig.synod('backups enable --cron "* * * * *" --time-zone UTC --verify-every 1m', timeout=300))
    eventually(lambda: demand(streams() == 0, rig.ask('backups')), 90, 5)
    before = rig.ask('backups')
    for field in 'runs', 'verified_at_ms':
        eventually(lambda: demand(rig.ask('backups')[field] > before[field], rig.ask('backups')), 180, 3)


def test(rig, check):
    rig.up(control=1)
    access = sftp_server.serve(rig)
    rig.apply(*APPS, user='ann')
    everywhere(rig, 'head -c 100000 /dev/urandom >file')
    inside(rig, 'shop/large', 'head -c 150000000 /dev/urandom >blob; echo stopped >last')
    rig.synod('zk set -c /shop/pair/a first; synod keys set /shop/pair/a first')
    rig.synod('zk set -c /shop/pair/q x; for _ in 0 1; do synod zk create -s /shop/pair/q/i-; done; '
              'synod zk delete /shop/pair/q/i-0000000000')
    wanted = contents(rig)
    inside(rig, 'shop/large', 'echo running >last')
    check("the server's reason is shown", fails, rig, f'enable {access.replace("/home", "/root")}', 'permission denied')
    rig.laptop.write('/root/restic.pw', '\ufeffsaved on Windows\r\n')
    print(rig.synod(f'backups enable {access}', timeout=400))
    check('a team restores all of its apps', all_come_back, rig, wanted, 'shop', 'ann')
    check('so does the holder of the password', all_come_back, rig, wanted, f'{access} shop', 'root')
    check('teams see only their own', teams_see_only_their_own, rig)
    check('a backup becomes a file', rig.synod,
          f'backups download {access} shop/pair.2 pair.tar; synod volume restore shop/pair pair.tar --yes')
    check('damage is found', damage_is_found, rig)
    check("0.7.0's layout restores", the_first_layout_restores, rig, access)
    check('a command that hangs holds up no other app', a_command_hangs, rig)
    check('a cron schedule saves, prunes and verifies', streams_end_with_their_backup, rig, access)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
