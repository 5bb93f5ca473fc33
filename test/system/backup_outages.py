"""What an app needs only at its start may be gone. No backup or restore then leaves a working app stopped."""
import sys

from backup_moments import counting, inside
from machines import sandbox, sftp_server
from machines.checks import demand, eventually


def local(path, *shared, **more):
    return counting(path, *shared, on='h1', **more)


def with_secret(rig, app):
    path = f'{app["id"]}-word'
    rig.laptop.shell(f'echo one | synod secret set {path}')
    return {**app, 'secrets': {'word': {'source': path[1:]}}, 'env': {'WORD': {'secret': 'word'}}}


def is_running(rig, name):
    return eventually(lambda: rig.synod(f'exec {name} -- sh -c "echo \\$MESOS_TASK_ID"'), 30)


def a_deleted_secret_stops_no_app(rig):
    rig.apply(with_secret(rig, local('/hush/db')))
    task = is_running(rig, 'hush/db')
    rig.synod('secret rm /hush/db-word --force')
    out = rig.laptop.attempt('cd; timeout 20 synod volume backup hush/db hush.tar')
    demand(is_running(rig, 'hush/db') == task and 'could not start again' in out.stderr, out)


def a_backup_needs_no_registry(rig):
    rig.registry.push('library/forced', 'latest', rig.registry.images['library/busybox', 'latest'])
    app = local('/news/db')
    app['container']['docker'].update(image='forced', forcePullImage=True)
    rig.apply(app)
    task = is_running(rig, 'news/db')
    image = rig.registry.images.pop(('library/forced', 'latest'))
    try:
        rig.laptop.attempt('cd; timeout 20 synod volume backup news/db news.tar')
        demand(is_running(rig, 'news/db') != task, 'it was not suspended')
    finally:
        rig.registry.push('library/forced', 'latest', image)
    task, asked = is_running(rig, 'news/db'), len(rig.registry.asked)
    rig.synod('kill news/db.1')
    eventually(lambda: demand(is_running(rig, 'news/db') != task, 'it has not restarted'))
    demand(any('forced' in one for one in rig.registry.asked[asked:]), 'the next start has not pulled')


def new_sharers_fit_their_quota(rig, access):
    rig.apply(local('/pay/a'), local('/pay/b'))
    for name in 'ab':
        inside(rig, f'pay/{name}', f'head -c 3000000 /dev/urandom >/v/pay_{name}/file')
    rig.synod(f'backups enable {access} --quota 7MB', timeout=300)
    rig.apply(local('/pay/a', 'both'), local('/pay/b', 'both'))
    rig.synod('backups now', timeout=300)


def one_sharer_keeps_no_other_stopped(rig):
    """The second of them could not start again."""
    rig.synod('acl limit /wiki host_paths=/srv/other')
    print(rig.laptop.attempt('synod backups restore wiki --yes', timeout=120))
    for name in 'wiki/a', 'wiki/c':
        is_running(rig, name)


def test(rig, check):
    rig.up(control=1)
    first, second, third = (local(f'/wiki/{name}', 'pages', labels={'backup.znodes': f'/wiki/{name}'})
                            for name in 'abc')
    second['container']['volumes'] = [{'hostPath': '/usr/share', 'containerPath': '/share', 'mode': 'RO'}]
    rig.synod('acl limit /wiki host_paths=/usr/share:ro')
    eventually(lambda: rig.apply(first, second, third))
    check('new sharers fit their quota', new_sharers_fit_their_quota, rig, sftp_server.serve(rig))
    check('one sharer keeps no other stopped', one_sharer_keeps_no_other_stopped, rig)
    check('a deleted secret stops no app', a_deleted_secret_stops_no_app, rig)
    check('a backup needs no registry', a_backup_needs_no_registry, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
