"""docs/scheduled-backups.md"""
import re

from machines import restic_server
from machines.checks import demand, eventually
from machines.manual import advice, apps
from machines.rig import at_once


def stateful(name, instances=1, **labels):
    """Each start is noted in its volume."""
    if 'command' in labels:
        labels.setdefault('restore-command', 'true')
    return {'id': f'/shop/{name}', 'instances': instances, 'container': apps.DATABASE['container'],
            'cmd': 'echo $MESOS_TASK_ID | cut -d. -f2 >>data/log; exec sleep 86400',
            'labels': {f'backup.{key}': value for key, value in labels.items()}}


NAMED = {'id': '/shop/named', 'cmd': 'echo 1 >>/data/log; exec sleep 86400', 'taskKillGracePeriodSeconds': 0,
         'container': {'type': 'DOCKER', 'docker': {
             'image': 'busybox', 'parameters': [{'key': 'volume', 'value': 'named:/data'}]}}}


def have_logs(rig, **logs):
    def has_log(instance, wanted):
        got = rig.synod(f'exec shop/{instance} -- sh -c "cat data/log 2>/dev/null || cat /data/log"').split()
        demand(got == wanted.split(), f'{instance} has {got}, not {wanted}')
    for name, wanted in logs.items():
        eventually(lambda: has_log(name.replace('_', '.'), wanted))


def enable(rig, page, server):
    page.type(rig.laptop, 'openssl rand')
    return page.type(rig.laptop, 'synod backups enable REPOSITORY', REPOSITORY=server.url)


def destroy_and_restore(rig, page, server, numbers, code=0):
    """Onto new machines with these numbers. Nothing is kept but the repository and its password."""
    password = rig.laptop.read('/root/restic.pw')
    rig.discard(*rig.nodes)
    first, *others = at_once(rig.boot, numbers)
    first.write('/root/restic.pw', password)
    printed = page.type(first, 'synod backups restore-cluster', REPOSITORY=server.url)
    at_once(lambda machine: machine.shell(advice.advised(printed, 'synod join'), timeout=240), others)
    first.shell(page.command('synod node set --all-returned --master /var/lib/synod/master/master.sock'), timeout=120)
    printed = page.type(first, 'synod backups restore REPOSITORY', code, REPOSITORY=server.url)
    page.type(first, 'synod acl confirm')
    rig.log_in(through=first.number)
    return printed


def all_machines_are_lost(rig, page, check):
    rig.up(control=1, workers=1)
    server, laptop = restic_server.serve(rig), rig.laptop
    rig.apply(stateful('each', 2), stateful('one', 2, mode='one'), stateful('off', mode='off'), NAMED,
              stateful('live', command='echo dumped >>data/log'), user='ann')
    print(enable(rig, page, server))
    check('only what is copied cold is restarted', have_logs, rig, each_1='1 1', each_2='2 2', one_1='1 1', one_2='2',
          off_1='1', live_1='1 dumped')
    check('logs through the socket', rig[1].shell, 'synod logs shop/live --master /var/lib/synod/master/master.sock')
    demand('hush' not in page.type(laptop, 'synod backups status'), 'the password is shown')
    demand('/shop' not in rig.synod('backups', user='pia'), "another team's apps are shown")

    printed = destroy_and_restore(rig, page, server, (3, 4), code=1)
    laptop.shell(advice.advised(printed, 'synod volume rm'))
    check('each instance has its data', have_logs, rig, each_1='1 1', each_2='2 2', one_1='1 1', one_2='1 2',
          off_1='1', live_1='1 dumped 1', named_1='1 1')
    demand('restored' not in page.type(rig[3], 'synod backups restore REPOSITORY', REPOSITORY=server.url), 'twice')
    demand('backups are paused' in laptop.attempt('synod status').stdout, 'status does not say so')
    rig.synod('delete --wipe shop/each shop/one shop/named')
    page.type(laptop, 'synod backups enable')

    rig.apply(stateful('off', command='echo no dump >&2; false'))
    demand('no dump' in page.type(laptop, 'synod backups now', 1), 'the reason is not shown')
    demand('the backup of /shop/off failed' in laptop.attempt('synod status').stdout, 'status does not say so')
    page.type(laptop, 'synod backups disable')
    page.type(laptop, 'synod backups verify')
    oldest = re.findall(r'(\S+) +\S+Z +/shop/live', page.type(laptop, 'synod backups list'))[-1]
    rig.apply(stateful('live', **{'command': 'true', 'restore-command': 'echo loaded >>data/log'}))
    page.type(laptop, 'synod backups restore APP', APP='shop/live', ID=oldest)
    check('an app goes back in time', have_logs, rig, live_1='1 dumped loaded 1')
    rig.synod('restart shop/live')
    check('its dump is loaded once', have_logs, rig, live_1='1 dumped loaded 1 1')


PARTS = all_machines_are_lost,
