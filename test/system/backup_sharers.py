"""Dumps, znodes and keys come back whichever app's name their volume is saved under, and also through a file."""
import json
import sys

from machines import sandbox, sftp_server
from machines.checks import demand, eventually


def service(*volumes, **labels):
    return {'image': 'busybox', 'command': ['sh', '-c', 'exec sleep 9999'], 'stop_grace_period': '0s',
            'restart': 'always', 'volumes': [f'{name}:/{name}' for name in volumes],
            'labels': {f'backup.{key.replace("_", "-")}': value for key, value in labels.items()}}


def dumping(name, volume, *more):
    file = f'/{volume}/{name}'
    return service(volume, *more, znodes=f'/shop/{name}',
                   command=f'grep -q torn {file} || cp {file} {file}.dump\necho torn >{file}',
                   restore_command=f'cp {file}.dump {file}')


def counting(name):
    """Each start adds a line to both of its volumes."""
    script = f'echo | tee -a /spool/{name} /{name}/starts; exec sleep 9999'
    return {**service('spool', name), 'command': ['sh', '-c', script]}


# `app` sorts first. `wide`, `deep` and `zone` have a further volume, and so a snapshot of their own.
SERVICES = {'app': service('data'), 'db': dumping('db', 'data'), 'index': dumping('index', 'data'),
            'queue': service('spool', znodes='/shop/queue'), 'wide': counting('wide'), 'deep': counting('deep'),
            'zone': dumping('zone', 'data', 'own'), 'bare': service(znodes='/shop/bare')}
FILES = {'db': '/data/db', 'index': '/data/index', 'queue': '/spool/queue', 'zone': '/data/zone'}
SOLO = {'id': '/pay/solo', 'cmd': 'trap exit TERM; sleep 9999 & wait', 'minAvailable': 1,
        'labels': {'backup.command': 'true', 'backup.restore-command': 'true'},
        'container': {'type': 'DOCKER',
                      'docker': {'image': 'busybox', 'parameters': [{'key': 'volume', 'value': 'solo:/solo'}]}}}


def inside(rig, name, script):
    return eventually(lambda: rig.synod(f"exec shop/site/{name} -- sh -c '{script}'")).strip()


def write(rig, word):
    for name, file in FILES.items():
        inside(rig, name, f'echo {word} >{file}')
        rig.synod(f'zk set -c /shop/{name} {word}')


def go_back(rig, target, names):
    write(rig, 'later')
    rig.synod(f'backups restore {target} --yes', user='ann', timeout=400)
    found = {name: (inside(rig, name, f'cat {FILES[name]}'), rig.synod(f'zk get /shop/{name} 2>/dev/null').strip())
             for name in names}
    demand(set(found.values()) == {('first', 'first')}, found)


def volumes_are_of_one_moment(rig):
    def agree(name):
        counts = inside(rig, name, f'wc -l </spool/{name}; wc -l </{name}/starts').split()
        demand(counts[0] == counts[1], f'the volumes of {name} have {counts} starts')
    for name in 'wide', 'deep':
        eventually(lambda name=name: agree(name), 15)


def no_writer_is_left_with_live_files(rig):
    write(rig, 'later')
    out = rig.laptop.attempt('synod backups restore shop/site/db --yes', 'ann', 400)
    demand(out.returncode == 1 and 'Restore both' in out.stderr, out)
    demand(inside(rig, 'zone', 'cat /data/zone') == 'later', 'the refusal has changed data')


def a_file_loads_its_dumps(rig, access):
    write(rig, 'later')
    rig.synod(f'backups download {access} shop/site/db f; synod stop shop/site/zone')
    printed = rig.synod('volume restore shop/site/db f --yes')
    demand(inside(rig, 'db', 'cat /data/db') == inside(rig, 'index', 'cat /data/index') == 'first', printed)
    demand('no znodes' in printed and 'zone also writes' in printed, printed)
    rig.synod('start shop/site/zone')
    write(rig, 'newer')
    rig.synod('stop shop/site/zone')
    rig.synod('volume backup shop/site/db live --live; synod volume restore shop/site/db live --yes')
    demand(inside(rig, 'db', 'cat /data/db') == 'newer', 'an old dump was loaded')
    rig.synod('start shop/site/zone')


def a_team_has_its_idle_volume(rig):
    names = [word for word in rig.synod('backups list', user='pia').split() if word.startswith('/pay/photos@')]
    demand(names, 'it is not listed')
    file = '/var/lib/synod/agent/volumes/photos/one'
    rig[1].shell(f'rm {file}')
    rig.synod(f'backups restore {names[0]} --yes', user='pia', timeout=300)
    rig[1].shell(f'test -e {file}')


def an_app_that_cannot_stop_goes_back(rig):
    eventually(lambda: rig.synod('exec pay/solo -- sh -c "touch /solo/later"'))
    rig.synod('backups restore pay/solo --yes', user='pia', timeout=90)
    demand('later' not in eventually(lambda: rig.synod('exec pay/solo -- sh -c "ls /solo"')), 'it has not gone back')


def a_failing_line_fails_the_backup(rig):
    inside(rig, 'db', 'rm /data/db')
    rig.laptop.attempt('synod backups now', timeout=400)
    problems = {one['id']: one['problem'] for one in rig.ask('backups')['apps']}
    demand('backup.command' in problems['/shop/site/db'], problems)


def test(rig, check):
    rig.up(control=1)
    rig.laptop.write('/srv/site/compose.yaml', json.dumps(
        {'services': SERVICES, 'volumes': {'data': {}, 'spool': {}, 'wide': {}, 'deep': {}, 'own': {}}}))
    rig.synod('compose -f /srv/site/compose.yaml --group /shop/site up -d', user='ann')
    rig.laptop.shell('mkdir photos; touch photos/one; synod volume import photos photos --for /pay --agent h1')
    rig.apply(SOLO, user='pia')
    write(rig, 'first')
    inside(rig, 'db', 'touch /dev/shm/running')
    access = sftp_server.serve(rig)
    out = rig.laptop.attempt(f'synod backups enable {access}', timeout=400)
    check('the first attempt saves everything', demand, out.returncode == 0, out)
    check('an app with a command is not stopped', demand, inside(rig, 'db', 'ls /dev/shm'), 'it has restarted')
    check('znodes without a volume are a warning', demand, 'site/bare has data without' in out.stdout, out)
    check('the project goes back', go_back, rig, 'shop/site', FILES)
    check('the volumes of an app are of one moment', volumes_are_of_one_moment, rig)
    check('no writer is left with files that were copied live', no_writer_is_left_with_live_files, rig)
    check('apps go back together, with their sharers', go_back, rig, 'shop/site/db shop/site/zone',
          ('db', 'index', 'zone'))
    check('a live copy of further volumes has their dumps', go_back, rig, 'shop/site/zone', ('db', 'index'))
    check('a file loads its dumps', a_file_loads_its_dumps, rig, access)
    check('a team has its idle volume', a_team_has_its_idle_volume, rig)
    check('an app that cannot stop goes back', an_app_that_cannot_stop_goes_back, rig)
    check('a failing line fails the backup', a_failing_line_fails_the_backup, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
