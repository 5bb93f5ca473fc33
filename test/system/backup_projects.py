"""A Compose project's shared volume, directory and anonymous volume are restored together, also on another node."""
import sys

from machines import sandbox, sftp_server
from machines.checks import demand, eventually
from machines.manual import advice

FILE = '''x-idle: &idle {image: busybox, command: [sh, -c, "exec sleep 9999"], stop_grace_period: 0s, restart: always}
services:
  app: {<<: *idle, volumes: ["media:/media", "./uploads:/uploads", "/srv/films:/films"]}
  web: {<<: *idle, volumes: ["media:/media:ro", "./web.conf:/web.conf:ro"]}
  db: {<<: *idle, volumes: ["/db"]}
  one: {<<: *idle, volumes: ["./state:/state"], labels: {backup.command: "true", backup.restore-command: "true"}}
  two:
    <<: *idle
    volumes: ["./state:/state"]
    labels: {backup.command: "cd /state; mv file dump", backup.restore-command: "cd /state; cp dump file"}
volumes: {media: {}}
'''
PLACES = [('app', '/media'), ('app', '/uploads'), ('app', '/films'), ('db', '/db'), ('two', '/state')]


def write(rig, word):
    for service, path in PLACES:
        eventually(lambda: rig.synod(f'exec blog/{service} -- sh -c "echo {word} >{path}/file"'))


def has(rig, word):
    for service, path in *PLACES, ('web', '/media'):
        found = eventually(lambda: rig.synod(f'exec blog/{service} -- sh -c "cat {path}/file"')).strip()
        demand(found == word, f'{path} of {service} has {found}')


def goes_back(rig):
    write(rig, 'later')
    print(rig.synod('backups restore blog --yes', timeout=300))
    has(rig, 'first')


def is_saved_while_down(rig, compose):
    write(rig, 'idle')
    rig[2].shell(f'{compose} down')
    print(rig.synod('backups now', timeout=300))
    rig[2].shell('echo later | tee /srv/blog/uploads/file /var/lib/synod/agent/volumes/*{media,anonymous*}/file')
    print(rig.synod('backups restore blog --yes', timeout=300))
    rig[2].shell(f'{compose} up -d')
    has(rig, 'idle')


def outlives_its_node(rig):
    write(rig, 'last')
    rig.synod('backups now', timeout=300)
    rig[2].lose_power()
    command = eventually(lambda: advice.advised(rig.laptop.attempt('synod status').stdout, 'synod backups restore'), 90)
    rig[1].shell('mkdir -p /srv/films')
    print(rig.laptop.shell(command, timeout=300))
    has(rig, 'last')
    rig.synod('exec blog/web -- sh -c "grep configured /web.conf"')


def test(rig, check):
    rig.up(control=1, workers=1)
    rig[2].write('/srv/blog/compose.yaml', FILE)
    rig[2].write('/srv/blog/web.conf', 'configured')
    compose = f'cd /srv/blog; SYNOD_TOKEN={rig.tokens["admin"]} synod compose'
    rig.synod('acl limit /blog root=yes host_paths=/srv')
    rig[2].shell(f'{compose} up -d')
    write(rig, 'first')
    printed = rig.synod(f'backups enable {sftp_server.serve(rig)}', timeout=300)
    print(printed)
    check('each service of a directory makes its dump', rig[2].shell, 'test -e /srv/blog/state/dump')
    check('the project goes back', goes_back, rig)
    check('it is saved and restored while it is down', is_saved_while_down, rig, compose)
    check('it outlives its node', outlives_its_node, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
