#!/usr/bin/env python3
"""What only a worker with a kernel of its own shows: cgroups v2, a real NFS mount, and a true power cut."""
import pathlib
import sys

from machines import nfs_server, sandbox
from machines.checks import demand
from machines.guest import Kernel
from machines.router import CLIENTS

NO_LEASE = {'unreachableStrategy': {'stopAfterSeconds': 0}}  # a guest on a busy host may be too slow for one


def inside(rig, script):
    return rig.synod(f"exec shop/files -- sh -ec '{script}'")


def deploy(rig):
    server = rig.router.address(CLIENTS)
    share = f'type=volume,target=/media,volume-opt=type=nfs4,volume-opt=device={server}:/export'
    rig.synod(f'acl limit /shop host_paths+=/net/{server}/export')
    docker = {'image': 'busybox',
              'parameters': [{'key': 'volume', 'value': 'data:/data'}, {'key': 'mount', 'value': share}]}
    rig.apply({'id': '/shop/files', 'cmd': 'exec sleep 9000', 'container': {'type': 'DOCKER', 'docker': docker},
               **NO_LEASE}, user='ann')


def memory_limit(rig, guest):
    """The guest has more than the task asks for."""
    guest.shell('test "$(stat -fc %T /sys/fs/cgroup)" = cgroup2fs')
    out = rig.laptop.attempt('synod run --foreground --name shop/large --image busybox --mem 32 -- '
                             'sh -c "dd if=/dev/zero of=/dev/null bs=200M count=1"', 'ann')
    said = out.stdout + out.stderr
    demand(out.returncode != 0 and 'Memory limit exceeded' in said, f'it exits with {out.returncode}: {said}')
    guest.shell('dmesg | grep "Memory cgroup out of memory: Killed"')


def network_volume(rig, export):
    (export / 'question').write_text('from the server')
    said = inside(rig, 'grep " /media nfs4 rw,nosuid,nodev" /proc/mounts; cp /media/question /media/answer')
    demand((export / 'answer').exists() and (export / 'answer').read_text() == 'from the server', f'no copy: {said}')


def power_cut(rig, guest):
    guest.shell('echo 0 >/proc/sys/vm/dirty_writeback_centisecs')  # or a slow test would find everything flushed
    inside(rig, 'cd /data; echo flushed >kept; : >lost; sync kept lost .; echo cached >>lost; grep cached lost')
    guest.lose_power()
    guest.disk.mount()  # a second boot would take as long as the first
    found = {file.name: file.read_text().strip('\0')
             for file in pathlib.Path(guest.root, 'var/lib/synod/agent/volumes/data').iterdir()}
    guest.disk.unmount()
    demand(found == {'kept': 'flushed\n', 'lost': ''}, f'the volume has {found}')


def test(rig, check):
    export = nfs_server.serve(rig)
    rig.up(control=1)
    rig.synod(f'drain --keep {rig[1].address}')
    [guest] = rig.add_guests(1)
    check('an app with both kinds of volume starts', deploy, rig)
    check('cgroups v2 kill a task at its memory limit', memory_limit, rig, guest)
    check('the app reads and writes its NFS share', network_volume, rig, export)
    check('a power cut loses only what was not flushed', power_cut, rig, guest)


def prepare(software, options):
    software.kernel = Kernel.prepare(options.roots)
    nfs_server.download()
    return test


if __name__ == '__main__':
    sys.exit(sandbox.main_with(prepare))
