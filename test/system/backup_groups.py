"""Apps that share a volume come back as of one moment: with replicas, persistent volumes or nested directories."""
import json
import sys

from machines import sandbox, sftp_server
from machines.checks import demand, eventually

NUMBER = '$(echo $MESOS_TASK_ID | cut -d. -f2)'
PERSISTENT = [{'containerPath': 'own', 'mode': 'RW', 'persistent': {'size': 10}}]
SPREAD = [['hostname', 'UNIQUE']]
ON_H2 = [['hostname', 'IS', 'h2']]


def counting(path, instances, constraints, **more):
    """Each start adds its task's id to the volume of its namespace, and to its persistent one."""
    _, team, name = path.split('/')
    return {'id': path, 'instances': instances, 'constraints': constraints, 'cpus': 0.05, 'mem': 64, **more,
            'cmd': f'trap exit TERM; echo $MESOS_TASK_ID | tee -a /shared/{name}.{NUMBER} '
                   f'>>$MESOS_SANDBOX/own/{NUMBER}; sleep 9999 & wait',
            'container': {'type': 'DOCKER', 'volumes': PERSISTENT, 'docker': {
                'image': 'busybox', 'parameters': [{'key': 'volume', 'value': f'{team}:/shared'}]}}}


def dumping(name, directory):
    return {'image': 'busybox', 'command': ['sh', '-c', 'exec sleep 9999'], 'stop_grace_period': '0s',
            'volumes': [f'{directory}:/d'],
            'labels': {'backup.command': f'echo whole >/d/{name}.dump; echo torn >/d/{name}',
                       'backup.restore-command': f'cp /d/{name}.dump /d/{name}'}}


SHOP = 'shop/crew.1', 'shop/crew.2', 'shop/pair.1', 'shop/pair.2'
PAY = 'pay/one.1', 'pay/one.2', 'pay/tail.1'
NESTED = {'services': {'outer': dumping('outer', './data'), 'inner': dumping('inner', './data/db')}}


def inside(rig, instance, script):
    return eventually(lambda: rig.synod(f"exec {instance} -- sh -c '{script}'"), 90).strip()


def go_back(rig, words, instances, fault=lambda: None):
    for instance in instances:
        inside(rig, instance, 'touch /shared/later $MESOS_SANDBOX/own/later')
    fault()
    print(rig.synod(f'backups restore {words} --yes', timeout=400))

    def is_of_one_moment(instance):
        name, number = instance.split('/')[1].split('.')
        shared, own, files = (part.split() for part in inside(
            rig, instance, f'cat /shared/{name}.{number}; echo =; cd $MESOS_SANDBOX; cat own/{number}; echo =; '
                           'ls /shared own').split('='))
        demand(own and shared == own and 'later' not in files, f'{instance} has {shared} and {own}, in {files}')
    for instance in instances:
        eventually(lambda instance=instance: is_of_one_moment(instance), 15)


def nested_dumps_are_loaded(rig, target):
    print(rig.synod(f'backups restore {target} --yes', timeout=300))
    found = [inside(rig, f'blog/{name}', f'cat /d/{name}') for name in NESTED['services']]
    demand(found == ['whole', 'whole'], found)


def a_partial_copy_is_passed_over(rig, access):
    """As if the job had ended before its last snapshot."""
    rig.synod('backups now', timeout=400)
    last = next(one for one in rig.ask(f'backups list {access} shop/crew')['snapshots'])
    rig.laptop.shell(f'restic -r {access} forget {last["id"]}')
    go_back(rig, 'shop', SHOP)


def they_leave_a_lost_node_together(rig):
    def lose():
        rig.synod('drain --off h3')
        rig[2].lose_power()
        eventually(lambda: demand('unavailable' in rig.synod('volume ls shop/crew'), 'h2 is still there'), 120)
    beside = [one for one in SHOP if inside(rig, one, 'ls /shared').count('crew')]
    go_back(rig, 'shop --lost', beside, lose)
    nodes = {row['agent'] for row in rig.ask('volume ls')['volumes'] if row['instance'] in beside}
    demand(len(beside) == 3 and nodes == {'h3'}, f'{beside} are on {nodes}')


def test(rig, check):
    rig.up(control=1, workers=2)
    rig.synod('drain h3 --keep')
    rig.apply(counting('/shop/pair', 2, SPREAD, minAvailable=1), counting('/shop/crew', 2, ON_H2),
              counting('/pay/one', 2, SPREAD, labels={'backup.mode': 'one'}), counting('/pay/tail', 1, ON_H2))
    rig.apply(counting('/shop/crew', 2, []))
    rig[1].write('/srv/blog/compose.yaml', json.dumps(NESTED))
    rig.synod('acl limit /blog root=yes host_paths=/srv')
    rig[1].shell(f'cd /srv/blog; mkdir -p data/db; SYNOD_TOKEN={rig.tokens["admin"]} synod compose up -d')
    access = sftp_server.serve(rig)
    out = rig.laptop.attempt(f'synod backups enable {access}', timeout=400)
    check('the first attempt saves everything', demand, out.returncode == 0, out)
    check('replicas with minAvailable and persistent volumes', go_back, rig, 'shop', SHOP)
    check('backup.mode=one', go_back, rig, 'pay', PAY)
    check('nested directories', nested_dumps_are_loaded, rig, 'blog')
    check('a partial copy is passed over', a_partial_copy_is_passed_over, rig, access)
    check('they leave a lost node together', they_leave_a_lost_node_together, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
