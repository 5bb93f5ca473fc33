#!/usr/bin/env python3
"""A host path on a disk of its own: no backup, move or restore takes the bare directory for its data."""
import json
import re
import sys

from image_volumes import explains, with_host_path
from machines import restic_server, sandbox
from machines.checks import demand, eventually
from volume_catalog import has, holds, write

HOLDS = {'cmd': 'trap "while [ -e /data/hold ]; do sleep 0.2; done; exit" TERM; sleep 9999 & wait',
         'taskKillGracePeriodSeconds': 120}
MOUNT = 'mount --bind /srv/platter /srv/disk'
FILES = '/data/a /data/photos/f /data/z'


def on(node, app):
    return {**app, 'constraints': [['hostname', 'IS', node]]}


def enable_backups(rig):
    url = restic_server.serve(rig).url
    rig.laptop.shell(f'openssl rand -hex 24 >pw; synod backups enable {url} --password-file pw', timeout=400)


def set_up(rig):
    rig.synod('acl limit /shop host_paths+=/srv/disk:own')
    rig[2].shell(f'mkdir -p /srv/disk /srv/photos /srv/platter/photos; chmod -R 777 /srv/p*; {MOUNT}')
    app = with_host_path('/shop/files', '/srv/disk', **HOLDS)
    rig.apply(on('h2', app))
    rig.apply({**app, 'constraints': []})
    write(rig, 'shop/files', 'one', FILES)
    enable_backups(rig)


def without_its_disk(rig, words):
    """The command fails, and the app has its data once the disk is back."""
    rig.synod('stop shop/files')
    rig[2].shell('umount /srv/disk')
    out = rig.laptop.attempt(f'synod {words}', timeout=200)
    rig[2].shell(MOUNT)
    rig.synod('start shop/files')
    return out.stdout + out.stderr


def the_bare_directory_is_not_backed_up(rig):
    said = without_its_disk(rig, 'backups now')
    write(rig, 'shop/files', 'two', FILES)
    rig.synod('backups restore shop/files --yes', timeout=200)
    holds(rig, 'shop/files', 'one', FILES)
    has(said, '/srv/disk is not mounted')


def it_is_not_restored(rig):
    said = without_its_disk(rig, 'backups restore shop/files --backup 1 --yes')
    demand(not (found := rig[2].shell('unshare -m sh -c "umount /srv/disk; ls -A /srv/disk"')), f'it has {found}')
    has(said, '/srv/disk is not mounted')


def it_is_not_moved(rig):
    write(rig, 'shop/files', 'one', FILES)

    def move():
        said = without_its_disk(rig, 'volume move shop/files h1 --host-paths --yes')
        demand('is under way' not in said, said)  # the backup that has failed is repeated by itself
        return said
    said = eventually(move)
    holds(rig, 'shop/files', 'one', FILES)
    has(said, '/srv/disk is not mounted')


def a_disk_within_a_disk_is_not_torn(rig):
    """Both the host path and one of its entries are mount points, so that entry cannot be set aside."""
    rig.synod('stop shop/files')
    rig[2].shell('mount --bind /srv/photos /srv/disk/photos')
    rig.synod('start shop/files')
    write(rig, 'shop/files', 'three', FILES)
    rig.synod('volume backup shop/files files.tar')
    write(rig, 'shop/files', 'four', FILES)
    said = rig.synod('volume restore shop/files files.tar --yes', code=1)
    has(said, '/srv/disk/photos is a mount point within another')
    holds(rig, 'shop/files', 'four', FILES)
    rig.synod('stop shop/files')
    rig[2].shell('umount /srv/disk/photos')
    has(rig.synod('volume backup shop/files bare.tar', code=1), '/srv/disk/photos is not mounted')
    rig.laptop.attempt('timeout 3 synod start shop/files')
    explains(rig, 'shop/files', '/srv/disk/photos is not mounted')
    rig.synod('volume restore shop/files files.tar --yes')
    holds(rig, 'shop/files', 'three', FILES)


def a_file_of_the_task_is_no_copy(rig):
    own = '/data/.synod@set-aside-1'
    write(rig, 'shop/files', 'six', own)
    rig.synod('volume backup shop/files own.tar')
    write(rig, 'shop/files', 'seven', own)
    rig.synod('volume restore shop/files own.tar --yes')
    holds(rig, 'shop/files', 'six', own)


def a_swap_that_fails_is_undone(rig):
    """An entry becomes a mount point after the upload, while the app stops."""
    write(rig, 'shop/files', 'five', f'{FILES} /data/hold')
    rig.laptop.shell('(synod volume restore shop/files files.tar --yes || touch failed) >said 2>&1 &')
    eventually(lambda: has(str(rig.ask('status')), 'suspended for the volume restore'))
    rig[2].shell('mount --bind /srv/photos /srv/disk/photos; rm /srv/disk/hold')
    said = eventually(lambda: rig.laptop.shell('cat said; test -e failed'))
    rig[2].shell('umount /srv/disk/photos')
    rig.laptop.shell(re.search(r'synod volume restore --yes --undo \w+', said)[0])
    holds(rig, 'shop/files', 'five', FILES)


def a_new_app_is_not_kept_from_it(rig):
    rig.synod('acl limit /shop host_paths+=/srv/own:own')
    app = with_host_path('/shop/own', '/srv/own', cpus=0.05, mem=64)
    rig.apply(on('h2', app))
    write(rig, 'shop/own', 'one')
    rig.synod('delete shop/own')
    rig.laptop.write('/srv/own.json', json.dumps(on('h1', app)))
    refusal = ' '.join(rig.synod('apply /srv/own.json', code=2).split())
    rig.laptop.shell(refusal.split('`')[1].replace('NODE', 'h1'))
    rig.apply(on('h1', app))
    holds(rig, 'shop/own', 'one')


def no_former_disk_hides_restored_files(rig):
    """The disk goes aside with the replaced data, and is then mounted at its old place as after a reboot."""
    disk, file = 'mount --bind /srv/inner /srv/outer/sub', '/data/sub/f'
    rig.synod('acl limit /shop host_paths+=/srv/outer:own')
    rig[2].shell(f'mkdir -p /srv/inner /srv/outer/sub; chmod -R 777 /srv/inner /srv/outer; {disk}')
    rig.apply(on('h2', with_host_path('/shop/outer', '/srv/outer', cpus=0.05, mem=64)))
    write(rig, 'shop/outer', 'one', file)
    rig.synod('volume backup shop/outer outer.tar')
    write(rig, 'shop/outer', 'two', file)
    undo = re.search(r'synod volume restore .*--undo \w+', rig.synod('volume restore shop/outer outer.tar --yes'))[0]
    holds(rig, 'shop/outer', 'one', file)
    rig.synod('stop shop/outer')
    rig[2].shell(f'umount /srv/outer@*/sub; {disk}')
    has(rig.synod('volume backup shop/outer old.tar', code=1), '/srv/outer/sub is mounted over restored files')
    rig.laptop.attempt('timeout 3 synod start shop/outer')
    explains(rig, 'shop/outer', '/srv/outer/sub is mounted over restored files')
    rig.synod('stop shop/outer')
    rig[2].shell('umount /srv/outer/sub')
    rig.laptop.shell(f'{undo} --yes')
    rig.laptop.attempt('timeout 3 synod start shop/outer')
    explains(rig, 'shop/outer', '/srv/outer/sub is not mounted')
    rig[2].shell(disk)
    holds(rig, 'shop/outer', 'two', file)


def no_disk_of_a_moves_target_hides_it(rig):
    disk, file = 'mount --bind /srv/blank /srv/moved/sub', '/data/sub/f'
    rig.synod('acl limit /shop host_paths+=/srv/moved:own')
    for node in rig[1], rig[2]:
        node.shell(f'mkdir -p /srv/blank /srv/moved/sub; chmod -R 777 /srv/blank /srv/moved; {disk}')
    app = with_host_path('/shop/moved', '/srv/moved', cpus=0.05, mem=64)
    rig.apply(on('h2', app))
    rig.apply({**app, 'constraints': []})
    write(rig, 'shop/moved', 'one', file)
    rig.synod('volume move shop/moved h1 --host-paths --yes; synod stop shop/moved')
    rig[1].shell(f'umount /srv/moved@*/sub; {disk}')
    rig.laptop.attempt('timeout 3 synod start shop/moved')
    explains(rig, 'shop/moved', '/srv/moved/sub is mounted over restored files')
    rig.synod('delete shop/moved')


def no_disk_that_was_set_aside_is_awaited(rig):
    file = '/data/x/sub/f'
    rig.synod('acl limit /shop host_paths+=/srv/deep:own')
    rig[2].shell('mkdir -p /srv/one/x/sub /srv/two /srv/deep; chmod -R 777 /srv/one /srv/two; '
                 'mount --bind --make-private /srv/one /srv/deep; mount --bind /srv/two /srv/deep/x/sub')
    rig.apply(on('h2', with_host_path('/shop/deep', '/srv/deep', cpus=0.05, mem=64)))
    write(rig, 'shop/deep', 'one', file)
    rig.synod('volume backup shop/deep deep.tar; synod volume restore shop/deep deep.tar --yes')
    holds(rig, 'shop/deep', 'one', file)
    rig[2].shell('umount /srv/deep/.synod@*/old/x/sub')
    rig.synod('restart shop/deep')
    holds(rig, 'shop/deep', 'one', file)


def one_command_gives_up_lost_disks(rig):
    """The refusal names every disk that the command gives up."""
    rig.synod('acl limit /shop host_paths+=/srv/lost:own')
    rig[2].shell('mkdir -p /srv/top/a /srv/top/b /srv/a /srv/b /srv/lost; chmod -R 777 /srv/top /srv/a /srv/b; '
                 'mount --bind --make-private /srv/top /srv/lost; '
                 'mount --bind /srv/a /srv/lost/a; mount --bind /srv/b /srv/lost/b')
    rig.apply(on('h2', with_host_path('/shop/lost', '/srv/lost', cpus=0.05, mem=64)))
    rig.synod('stop shop/lost')
    rig[2].shell('umount -R /srv/lost')
    rig.laptop.attempt('timeout 3 synod start shop/lost')
    explains(rig, 'shop/lost', 'is not mounted')
    said = ' '.join(rig.laptop.attempt('synod explain shop/lost').stdout.split())
    has(said, 'Also missing: /srv/lost/a /srv/lost/b.')
    rig[2].shell(re.search(r"`(rm( '[^' ]+')+)`", said)[1])
    write(rig, 'shop/lost', 'one')
    rig.synod('restart shop/lost')
    holds(rig, 'shop/lost', 'one')


def test(rig, check):
    rig.up(control=1, workers=1)
    set_up(rig)
    for part in (it_is_not_restored, the_bare_directory_is_not_backed_up, a_disk_within_a_disk_is_not_torn,
                 a_swap_that_fails_is_undone, a_file_of_the_task_is_no_copy, it_is_not_moved,
                 a_new_app_is_not_kept_from_it, no_former_disk_hides_restored_files,
                 no_disk_of_a_moves_target_hides_it, no_disk_that_was_set_aside_is_awaited,
                 one_command_gives_up_lost_disks):
        check(part.__name__.replace('_', ' '), part, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
