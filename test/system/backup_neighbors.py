"""A backup takes no app down, and two teams whose volumes have the same name keep their backups apart."""
import contextlib
import json
import sys

from machines import faults, sandbox, sftp_server
from machines.checks import demand, eventually

# It holds the download of the file whose name matches /srv/held, for as long as that exists.
HELD_RESTIC = """#!/bin/sh
while echo "$*" | grep -sqf /srv/held; do touch /srv/waits; sleep 0.2; done
exec /usr/bin/restic "$@"
"""
# It holds the first container that asks for the volume.
HELD_FLOCK = """#!/bin/sh
if [ "$(readlink /proc/$$/fd/8)" = {record} ] && mkdir /srv/waits 2>/dev/null; then
  while [ -e /srv/held ]; do sleep 0.2; done
fi
exec /usr/bin/flock "$@"
"""


def app(name, *volumes, on=None):
    mounts = [{'key': 'volume', 'value': f'{volume}:/{volume}'} for volume in volumes]
    return {'id': name, 'cmd': 'trap exit TERM; sleep 9999 & wait', 'cpus': 0.05, 'mem': 64,
            'constraints': [['hostname', 'LIKE', on]] if on else [],
            'container': {'type': 'DOCKER', 'docker': {'image': 'busybox', 'parameters': mounts}}}


def inside(rig, name, script):
    return eventually(lambda: rig.synod(f"exec {name} -- sh -c '{script}'"), 30).strip()


def a_cordoned_node_keeps_its_app_running(rig):
    rig.synod('drain h2 --keep')
    out = rig.laptop.attempt('cd; timeout 20 synod volume backup shop/db cordoned.tar', user='ann')
    running = rig.running('sleep 9999')
    rig.synod('drain --off h2')
    demand(rig[2] in running and 'could not start again' in out.stderr, out)


def an_upload_holds_no_volume_of_another_team(rig):
    """The import runs gzip once it has begun."""
    rig.laptop.write('/srv/bin/gzip', """#!/bin/sh -e
        su - pia -c 'synod volume backup pay/db db.tar' >&2
        exec /bin/gzip "$@" """)
    rig.laptop.shell('cd /srv; mkdir new; echo shop >new/f; tar -czf new.tgz -C new .; chmod +x bin/gzip; '
                     'PATH=/srv/bin:$PATH synod volume import data new.tgz --for /shop --yes; '
                     'test -e ~pia/db.tar')


def a_node_that_returns_keeps_its_data(rig):
    """It returns before the operation has begun, and then during its upload."""
    rig[1].write('/usr/local/bin/restic', HELD_RESTIC)
    rig[1].shell('chmod +x /usr/local/bin/restic')
    for number, held in enumerate((r'dump.*layout', r'dump.*\.[0-9]$')):
        inside(rig, 'pay/db', f'echo {number} >/data/f')
        rig[1].write('/srv/held', held)
        faults.stall(rig, 'h3')
        eventually(lambda: demand('unavailable' in rig.synod('volume ls pay/db'), 'h3 is still there'))
        rig.synod('backups restore pay/db --lost --yes --timeout 1ms', user='pia', code=4)
        eventually(lambda: rig[1].shell('rm /srv/waits'))
        faults.repair(rig)
        eventually(lambda: demand('in use' in rig.synod('volume ls pay/db'), 'h3 is not back'))
        rig[1].shell('rm /srv/held')
        eventually(lambda: rig[1].shell('pgrep -f "node-[b]ackup"', code=1), 120)
        rig[1].shell('rm -f /srv/waits')
        demand(inside(rig, 'pay/db', 'cat /data/f') == str(number), 'its newer data was replaced')


def a_restore_avoids_a_node_where_the_name_is_taken(rig):
    rig.apply({'id': '/filler', 'cmd': 'sleep 1000', 'instances': 2, 'constraints': [['hostname', 'IS', 'h1']]})
    rig[3].lose_power()
    eventually(lambda: demand('unavailable' in rig.synod('volume ls pay/db'), 'h3 is still there'), 120)
    rig.synod('backups restore pay/db --lost --yes', user='pia', timeout=300)
    demand(inside(rig, 'pay/db', 'cat /data/f') == 'pay', 'it has other data')


def apps_that_share_one_volume_move_together(rig):
    rig.synod('backups restore pay/one pay/two --lost --yes', user='pia', timeout=300)
    inside(rig, 'pay/one', 'echo later >>/both/f')
    found = [inside(rig, f'pay/{name}', f'cat /{name}/f /both/f').split() for name in ('one', 'two')]
    demand(found == [['one', 'one', 'two', 'later'], ['two', 'one', 'two', 'later']], found)


@contextlib.contextmanager
def a_launch_under_way(rig):
    """Of pay/app, whose check of the volume's owner waits for a lock."""
    record = '/var/lib/synod/agent/meta/volume_namespaces/data'
    rig[2].write('/usr/local/bin/flock', HELD_FLOCK.format(record=record))
    rig[2].shell('chmod +x /usr/local/bin/flock; touch /srv/held')
    try:
        eventually(lambda: rig[2].shell('test -e /srv/waits'), 90)
        yield
    finally:
        rig[2].shell('rm /srv/held /usr/local/bin/flock')


def a_taken_name_takes_no_backup(rig, access):
    """The name sorts before that of the volume's owner."""
    rig.apply(app('/pay/app', 'own', on='h2'), user='pia')
    rig.laptop.write('/srv/app.json', json.dumps(app('/pay/app', 'own', 'data', on='h2')))
    rig.laptop.attempt('synod apply /srv/app.json --timeout 1s', user='pia')
    eventually(lambda: demand('another namespace' in rig.laptop.attempt('synod explain pay/app').stdout, 'it runs'))
    rig.laptop.attempt(f'synod backups enable {access}', timeout=300)
    inside(rig, 'shop/db', 'echo later >/data/f')
    rig.laptop.attempt('synod backups restore pay/app --yes', timeout=300)
    demand(inside(rig, 'shop/db', 'cat /data/f') == 'later', "the restore of another team's app has replaced it")
    with a_launch_under_way(rig):
        rig.synod('volume backup shop/db held.tar', user='ann')
        rig.synod('backups restore shop/db --yes', user='ann', timeout=300)
    demand(inside(rig, 'shop/db', 'cat /data/f') == 'shop', 'it has not gone back')


def test(rig, check):
    rig.up(control=1, workers=2)
    rig.apply(app('/shop/db', 'data', on='h2'), user='ann')
    for on in 'h3', None:
        rig.apply(app('/pay/db', 'data', on=on), app('/pay/one', 'one', 'both', on=on),
                  app('/pay/two', 'two', 'both', on=on), user='pia')
    for name in 'one', 'two':
        inside(rig, f'pay/{name}', f'echo {name} | tee -a /{name}/f /both/f')
    for team in 'shop', 'pay':
        inside(rig, f'{team}/db', f'echo {team} >/data/f')
    check('a cordoned node keeps its app running', a_cordoned_node_keeps_its_app_running, rig)
    check('an upload holds no volume of another team', an_upload_holds_no_volume_of_another_team, rig)
    check('a taken name takes no backup', a_taken_name_takes_no_backup, rig, sftp_server.serve(rig))
    check('a node that returns keeps its data', a_node_that_returns_keeps_its_data, rig)
    check('a restore avoids a node where the name is taken', a_restore_avoids_a_node_where_the_name_is_taken, rig)
    check('apps that share one volume move together', apps_that_share_one_volume_move_together, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
