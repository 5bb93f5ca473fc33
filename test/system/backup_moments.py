"""No restore starts an app on data of two moments: whatever links the apps that share its volumes."""
import sys

from machines import sandbox, sftp_server
from machines.checks import demand, eventually

DUMPS = {'backup.command': 'true', 'backup.restore-command': 'true'}


def counting(path, *shared, on='h2', **more):
    """Each start adds its task's id to all of its volumes. The last is its own."""
    name = path[1:].replace('/', '_')
    volumes = [*shared, name]
    files = ' '.join(f'/v/{volume}/{name}' for volume in volumes)
    mounts = [{'key': 'volume', 'value': f'{volume}:/v/{volume}'} for volume in volumes]
    return {'id': path, 'constraints': [['hostname', 'LIKE', on], ['hostname', 'UNIQUE']], **more,
            'cmd': f'trap exit TERM; echo $MESOS_TASK_ID | tee -a {files}; sleep 9999 & wait',
            'container': {'type': 'DOCKER', 'docker': {'image': 'busybox', 'parameters': mounts}}}


def replicated(name, primary):
    check = {'protocol': 'COMMAND', 'command': {'value': f'echo $HOST | grep -q "{primary}$"'}, 'intervalSeconds': 3}
    return counting(f'/pay/{name}', 'wal', on='h.', instances=3, labels={'backup.mode': 'one'}, primaryCheck=check)


def inside(rig, instance, script):
    return eventually(lambda: rig.synod(f"exec {instance} -- sh -c '{script}'"), 90).strip()


def go_back(rig, words, instances, fault=lambda: None):
    for instance in instances:
        inside(rig, instance, 'for volume in /v/*; do touch $volume/later; done')
    fault()
    print(rig.synod(f'backups restore {words} --yes', timeout=300))

    def is_of_one_moment(instance):
        name = instance.split('.')[0].replace('/', '_')
        found = inside(rig, instance, f'for volume in /v/*; do echo $(cat $volume/{name}) $(ls $volume | grep later); '
                                      'done').splitlines()
        demand(len(set(found)) == 1 and 'later' not in found[0], f'the volumes of {instance} have {found}')
    for instance in instances:
        eventually(lambda instance=instance: is_of_one_moment(instance), 10)


def is_refused(rig, words, reason, user='root'):
    out = rig.laptop.attempt(f'synod backups restore {words} --yes', user, 300)
    demand(out.returncode == 1 and reason in out.stderr, out)
    return out.stderr


def a_group_is_saved_whole_or_not_at_all(rig):
    task = inside(rig, 'blog/always', 'echo $MESOS_TASK_ID')
    rig.apply(counting('/blog/plain', 'right'))
    printed = rig.synod('backups now', code=1, timeout=400)
    for name in 'always', 'between', 'plain':
        demand(f'/blog/{name} failed: its minAvailable' in printed, printed)
    demand(inside(rig, 'blog/always', 'echo $MESOS_TASK_ID') == task, 'the backup has stopped it')
    rig.synod('delete blog/always blog/between blog/plain --wipe')


def a_team_restores_nothing_under_another(rig):
    printed = is_refused(rig, 'shop/db', 'another namespace', 'ann')
    demand('ops' not in printed, printed)


def older_backups_need_consent(rig):
    rig.apply(counting('/wiki/late', 'pages'))
    inside(rig, 'wiki/late', 'touch /v/pages/later')
    is_refused(rig, 'wiki/early', 'synod stop wiki/late')
    inside(rig, 'wiki/late', 'ls /v/pages/later')
    rig.synod('volume backup wiki/early early.tar')
    out = rig.laptop.attempt('synod volume restore wiki/early early.tar --yes')
    demand(out.returncode == 1 and 'group is wiki/early, wiki/late. Or first: synod stop wiki/late' in out.stderr, out)
    rig.synod('stop wiki/late')
    printed = rig.synod('volume restore wiki/early early.tar --yes')
    demand('wiki/late also writes' in printed, printed)
    printed = rig.synod('backups restore wiki/early --yes', timeout=300)
    demand('wiki/late also writes' in printed, printed)


def two_namespaces_leave_a_lost_node(rig):
    def lose():
        rig[2].lose_power()
        eventually(lambda: demand('unavailable' in rig.synod('volume ls shop/db'), 'h2 is still there'), 120)
    rig.apply(counting('/shop/db', 'data', on='h[23]'), counting('/ops/tool', 'data', on='h[23]'))
    go_back(rig, 'ops shop --lost', ['ops/tool', 'shop/db'], lose)
    owners = {row['name']: row['namespace'] for row in rig.ask('volume ls shop/db')['volumes']
              if row['agent'] == 'h3'}
    demand(owners == {'data': '/shop', 'shop_db': '/shop'}, owners)


def test(rig, check):
    rig.up(control=1, workers=2)
    rig.synod('acl limit /ops root=yes')
    rig.apply(counting('/shop/db', 'data'), counting('/wiki/early', 'pages'), counting('/wiki/late'),
              counting('/blog/always', 'left', minAvailable=1, labels=DUMPS),
              counting('/blog/between', 'left', 'right', labels=DUMPS),
              replicated('a', 1), replicated('b', 2), replicated('c', 3))
    rig.apply(counting('/ops/tool', 'data'))
    out = rig.laptop.attempt(f'synod backups enable {sftp_server.serve(rig)}', timeout=400)
    check('the first attempt saves everything', demand, out.returncode == 0 and 'warning' not in out.stdout, out)
    check('a group is saved whole or not at all', a_group_is_saved_whole_or_not_at_all, rig)
    check('replicas whose primaries are on all nodes', go_back, rig, 'pay',
          [f'pay/{name}.{number}' for name in 'abc' for number in (1, 2, 3)])
    check('backups from before the sharing need consent', older_backups_need_consent, rig)
    check('a team restores nothing under another', a_team_restores_nothing_under_another, rig)
    check('two namespaces leave a lost node together', two_namespaces_leave_a_lost_node, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
