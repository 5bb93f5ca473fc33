"""docs/backup.md"""
import re
import time

from machines.checks import demand, eventually
from machines.manual import advice, apps, ensemble
from machines.rig import at_once


def from_the_laptop(rig, command):
    refusal = rig.laptop.shell(command, code=3)
    rig[1].shell(advice.advised(refusal, 'synod tls client'))
    rig[1].copy('/etc/synod/ca/backup.pem', rig.laptop, '/root/backup.pem')
    rig.laptop.shell(f'{command} {advice.advised(refusal, "--tls")}')


def the_whole_cluster_is_lost(rig, page, check):
    rig.up(control=1, workers=1)
    first, worker, laptop = *rig.nodes, rig.laptop
    laptop.shell('echo -n swordfish | synod secret set /shop/pw', 'ann')
    rig.apply(apps.DATABASE, {**apps.WEB, 'cmd': f'test "$PW" = swordfish && {apps.SERVER}',
                              'env': {'PW': {'secret': 'pw'}}, 'secrets': {'pw': {'source': '/shop/pw'}}}, user='ann')
    rig.synod('volume backup shop/db db.tar', user='ann')
    password = first.read('/etc/synod/joined.super').strip().partition(':')[2]
    check('a backup from the laptop', from_the_laptop, rig,
          page.command('synod cluster backup FILE --auth', FILE='saved', PASSWORD=password))
    page.type(first, 'systemctl enable')
    first.shell('systemctl start synod-backup; ls /var/backups/synod/*.backup')
    page.type(first, 'synod backup --config')
    page.type(first, 'synod cluster backup FILE', FILE='saved')
    first.lose_power()  # what a backup has written is on the disk
    new, other = at_once(rig.boot, (3, 4))
    first.copy('/root/saved', new)
    first.copy('/srv/backup/synod', laptop, '/root/coordinator')
    laptop.shell('synod restore --from coordinator --to restored')
    rig.discard(first, worker)

    printed = page.type(new, 'synod cluster restore FILE', FILE='saved', OLD_PASSWORD=password)
    page.type(new, 'synod acl confirm')
    rig.log_in(through=3)
    other.shell(advice.advised(printed, 'synod join'))
    other.shell('systemctl enable --now synod-ingress')
    apps.web_answers(other)
    page.type(laptop, 'synod node set --all-returned')
    explained = ' '.join(laptop.attempt('synod explain shop/db').stdout.split())
    laptop.shell(advice.advised(explained, 'synod volume restore').partition('FILE')[0] + '/home/ann/db.tar --yes')
    demand(apps.database_log(rig) == ['started', 'flushed', 'started'], apps.database_log(rig))
    rig.wait_until_healthy()


def an_ensemble_goes_back_in_time(rig, page, check):
    first, *_ = nodes = at_once(rig.boot, (1, 2, 3))
    ensemble.create(nodes)
    ensemble.zk(first, 'create /value right')
    zxid = re.search(r'(?i)mzxid\W+(0x\w+)', ensemble.zk(first, 'stat /value'))[1]
    second = int(time.time()) + 1
    eventually(lambda: demand(time.time() > second + 1, 'the clock stands still'))
    ensemble.zk(first, 'set /value mistake')
    page.type(first, 'synod backup --config', **{'joined.cfg': 'zoo.cfg'})
    names = {'B': '/srv/backup/synod', 'D': ensemble.DATA, '0x1000000a7': zxid,
             '2026-11-22T21:05:00Z': time.strftime('%FT%TZ', time.gmtime(second))}
    for line in page.all('synod restore'):
        ensemble.stop(nodes)
        first.shell(f'rm -r {ensemble.DATA}/*')
        page.type(first, line, **names)
        members = nodes if '--members' in line else [first]
        ensemble.distribute(first, members)
        ensemble.start(members)
        ensemble.holds(members, 'right' if '--zxid' in line or '--time' in line else 'mistake')
    ensemble.stop(nodes)
    first.shell(f'umask 077; synod export --from {ensemble.DATA} --to exported; rm -r {ensemble.DATA}/*; '
                f'synod import --from exported --to {ensemble.DATA} --id 1')
    ensemble.start([first])
    ensemble.holds([first], 'mistake')


PARTS = the_whole_cluster_is_lost, an_ensemble_goes_back_in_time
