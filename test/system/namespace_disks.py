"""Teams fill a node's disk on a secure cluster, slowly and fast, and /pay keeps writing."""
import json
import os
import shutil
import sys

from compose_rig import image_of
from machines import faults, sandbox
from machines.checks import demand, eventually
from namespace_state import says

WORK_DIR = '/var/lib/synod/agent'
OVER_SHARE = '/shop has used its share'
STARTS = 'echo start >>/data/starts'
# Each write needs new blocks. Its failures are noted in memory.
DATABASE = (f'{STARTS}; : >/dev/shm/failed; while sleep 0.1; do '
            'dd if=/dev/zero bs=16k count=1 conv=fsync >>/data/log 2>/dev/null || echo >>/dev/shm/failed; done')
ZEROS = 'dd if=/dev/zero bs=1M count=4000'
# io_uring, a file whose blocks past its end hide its holes, and a thread with descriptors of its own.
UNUSUAL = """
import ctypes, errno, os, threading
libc = ctypes.CDLL(None, use_errno=True)
def say(result):
    print(errno.errorcode[ctypes.get_errno()] if result < 0 else "ok", end=" ", flush=True)
def allocate(file, mode, offset, length):
    return libc.fallocate(file, mode, ctypes.c_long(offset), ctypes.c_long(length))
def alone():
    libc.unshare(0x400)
    say(allocate(os.open("b", os.O_RDWR | os.O_CREAT), 0, 0, 4096))
say(libc.syscall(425, 1, bytes(120)))
file, space = os.open("a", os.O_RDWR | os.O_CREAT), os.statvfs(".")
half = space.f_bavail // 2 * space.f_frsize
os.ftruncate(file, half)
allocate(file, 1, half, half)
result = allocate(file, 0, 0, half)
os.ftruncate(file, 0)
say(result)
threading.Thread(target=alone).start()
"""


def with_volume(name, command):
    volume = {'key': 'volume', 'value': f"{name[1:].replace('/', '-')}:/data"}
    return {'id': name, 'cmd': command, 'cpus': 0.1, 'mem': 64, 'taskKillGracePeriodSeconds': 1,
            'container': {'type': 'DOCKER', 'docker': {'image': 'busybox', 'parameters': [volume]}}}


def pay_works(rig):
    rig.synod('exec pay/db -- sh -c "dd if=/dev/zero of=/data/row bs=1M count=5 conv=fsync"')
    rig.synod('run --foreground --name pay/report -- true', user='pia')
    for name in 'pay-db', 'shop-web':
        demand(rig[1].read(f'{WORK_DIR}/volumes/{name}/starts') == 'start\n', f'{name} was restarted')


def volumes(rig):
    rig.apply(with_volume('/shop/db', 'sleep 999'))
    rig[1].disk.fill(91)
    leak = 'for i in $(seq 100); do fallocate -l 50000000 /data/$i; sleep 1; done; sleep 999'
    rig.apply(with_volume('/shop/leak', leak), user='ann')
    eventually(lambda: demand(OVER_SHARE in rig.laptop.attempt('synod explain shop/leak', 'ann').stdout, 'it runs'), 60)
    says(rig, 'run --foreground --name shop/new$RANDOM -- true', OVER_SHARE, 'ann')
    pay_works(rig)
    space = os.statvfs(rig[1].disk.root)
    demand(space.f_bavail > space.f_blocks / 40, f'{space.f_bavail} of {space.f_blocks} blocks are free')
    rig[1].shell(f'test -s {WORK_DIR}/volumes/shop-leak/1')
    rig.synod('volume backup shop/db /tmp/db.tar; synod wait shop/db --timeout 30s')
    eventually(lambda: rig[1].shell(f'grep /shop {WORK_DIR}/meta/disk_shares'))
    rig[1].shell('systemctl restart synod-agent')
    says(rig, 'run --foreground --name shop/new$RANDOM -- true', OVER_SHARE, 'ann')
    rig.synod('delete shop/leak', user='ann')
    eventually(lambda: rig.synod('volume rm shop-leak --agent h1 --yes', user='ann'))
    eventually(lambda: rig.synod('run --foreground --name shop/new$RANDOM -- true', user='ann'))


def compose_files(rig):
    for project, path in ('layer', ''), ('anonymous', '/data'):
        leak = f'for i in $$(seq 10); do sleep 1; fallocate -l 100000000 {path}/$$i; done; sleep 999'
        service = {'image': 'busybox', 'command': ['sh', '-c', leak], 'volumes': ['/data'], 'restart': 'always'}
        rig.laptop.write(f'/srv/{project}/compose.yaml', json.dumps({'services': {'leak': service}}))
        rig[1].disk.fill(91)
        rig.synod(f'compose -f /srv/{project}/compose.yaml up -d')
        says(rig, f'explain {project}/leak', f'/{project} has used its share')
        rig.synod(f'compose -f /srv/{project}/compose.yaml stop -t 1')


def transfers(rig):
    rig[1].disk.fill(99)
    rig.laptop.shell('mkdir -p /tmp/files; echo x >/tmp/files/a')
    says(rig, 'volume import shop-new /tmp/files --yes', 'kept for running tasks')
    silent = 'import signal, socket; held = socket.create_server(("127.0.0.1", 5999)); signal.pause()'
    rig[1].shell(f"systemd-run python3 -c '{silent}'")
    says(rig, 'run --foreground --name shop/pull --image 127.0.0.1:5999/large -- true', 'kept for running tasks')
    pay_works(rig)
    rig[1].disk.free()


def inodes(rig):
    space = os.statvfs(rig[1].disk.root)
    rig[1].shell(f'mkdir /many; cd /many; seq {space.f_favail - space.f_files // 11} | xargs touch')
    leak = 'seq 70000 | xargs touch; sleep 60'
    done = rig.laptop.attempt(f"synod run --foreground --name shop/files -- '{leak}'", 'ann')
    demand(OVER_SHARE in done.stdout + done.stderr, (done.stdout + done.stderr)[-500:])
    demand('No space left' not in done.stdout + done.stderr, 'it has taken all inodes')
    pay_works(rig)
    rig[1].shell('rm -r /many')
    eventually(lambda: rig.synod('run --foreground --name shop/new$RANDOM -- true', user='ann'))


def failed_writes(rig):
    return int(rig.synod('exec pay/db -- sh -c "wc -l </dev/shm/failed; : >/dev/shm/failed"'))


def free_mib(rig):
    space = os.statvfs(rig[1].disk.root)
    return space.f_bavail * space.f_frsize >> 20


def pay_pulls(rig, tag):
    rig.registry.push('library/pay', tag, image_of({'/bin/sh': f'file:{shutil.which("busybox")}', '/tag': tag}))
    rig.synod(f'run --foreground --name pay/pull --image pay:{tag} -- "echo pulled"', user='pia')


def runs_away(rig, team, command, percent=87, **fields):
    """By default from a disk that is not low yet."""
    rig[1].disk.fill(percent)
    failed_writes(rig)
    app = {**with_volume(f'/{team}/leak', f'{command}; sleep 999'), 'mem': 512, 'backoffSeconds': 300, **fields}
    rig.laptop.write('/srv/leak.json', json.dumps({name: value for name, value in app.items() if value}))
    try:
        rig.laptop.attempt('synod apply /srv/leak.json --timeout 2s')
        eventually(lambda: rig[1].shell(f'journalctl -u synod-agent | grep "/{team} has used its share"'), 60)
        eventually(lambda: demand(free_mib(rig) > 200, 'the disk stays full'), 10)
        pay_works(rig)
        pay_pulls(rig, team)
        rig.synod(f'zk set -c /pay/{team} written')
        failures = failed_writes(rig)
        print(f'{team}: {free_mib(rig)} MiB are free; {failures} writes of /pay have failed')
        demand(failures == 0, f'{failures} writes of /pay have failed')
    finally:
        rig[1].disk.free()
        eventually(lambda: rig.synod(f'delete {team}/leak'))
        rig[1].shell(f'rm -rf {WORK_DIR}/volumes/{team}-leak/* /var/tmp/.synod-private/*/leak /srv/team/leak')
        rig[1].disk.trim()


def one_allocation(rig):
    """In a container, in a task without an image, and beside each."""
    script = ('sh -ec "cd {}; fallocate -l 30000000 a; [ \\$(stat -c %b a) -gt 58000 ]; '
              'if fallocate -l 99000000000 b; then false; fi; [ \\$(stat -c %b b) = 0 ]; rm a b"')
    failed_writes(rig)
    rig.apply({'id': '/shop/plain', 'cmd': 'sleep 999', 'cpus': 0.01})
    for app, directory in ('web', '/data'), ('web', '/'), ('plain', '.'):
        rig.synod(f'exec shop/{app} -- {script.format(directory)}')
    for image in '--image busybox', '':
        rig.synod(f'run --foreground --name shop/once$RANDOM {image} -- {script.format("." if not image else "/")}',
                  user='ann')
    rig.synod('exec shop/web -- sh -c "fallocate -l 1000000 /dev/shm/a"')
    rig.apply({'id': '/shop/plain', 'cmd': f"python3 -c '{UNUSUAL}'; sleep 999", 'cpus': 0.01})
    says(rig, 'logs shop/plain', 'ENOSYS ENOTSUP ENOTSUP')
    demand(rig[1].shell(f'stat -c %a {WORK_DIR}/meta/disk_guard.lock').strip() == '600', 'a task can hold the lock')
    rig.synod('delete shop/plain')
    demand(failed_writes(rig) == 0, 'writes of /pay have failed')


def takes_the_last(rig, team, command):
    """The agent holds its ballast, and the host has left less than a tenth of the reserve."""
    eventually(lambda: rig[1].shell('ls -l /proc/$(systemctl show -P MainPID synod-agent)/fd | grep meta/ballast'))
    runs_away(rig, team, command, percent=99.2)


def without_ballast(rig):
    rig[1].disk.fill(99.9)
    eventually(lambda: rig[1].shell('! ls -l /proc/$(systemctl show -P MainPID synod-agent)/fd | grep meta/ballast'))
    rig[1].shell('sync -f /')
    rig[1].disk.fill_further(99.2)
    failed_writes(rig)
    rig.apply({**with_volume('/late/leak', f'sleep 2; {ZEROS} of=/data/leak; sleep 999'), 'mem': 512})
    try:
        says(rig, 'explain late/leak', '/late has used its share')
        failures = failed_writes(rig)
        outcome = f'{free_mib(rig)} MiB are free; {failures} writes of /pay have failed'
        print(f'late: {outcome}')
        demand(failures == 0 and free_mib(rig) > 10, outcome)
    finally:
        rig[1].disk.free()
        eventually(lambda: rig.synod('delete late/leak'))
        rig[1].shell(f'rm -rf {WORK_DIR}/volumes/late-leak/*')
        rig[1].disk.trim()


def variables(rig):
    """Whoever answers fallocate runs as root, and creates a lock beside the file that it was given."""
    names = 'SYNOD_TASK_ALLOCATIONS', 'SYNOD_LIMIT_ALLOCATIONS'
    allocate = 'fallocate -l 30000000 a && rm a'
    rig[1].shell('mkdir /chosen; touch /chosen/file')
    rig.apply({'id': '/shop/env', 'cmd': f'{allocate} && echo allocated; sleep 999', 'cpus': 0.01,
               'env': dict.fromkeys(names, '/chosen/file')}, user='ann')
    says(rig, 'logs shop/env', 'allocated')
    rig.synod(f'exec shop/env -- sh -c "{allocate}"')
    rig.synod('delete shop/env', user='ann')
    demand(rig[1].shell('ls /chosen').split() == ['file'], 'root has created a file where the task said')


def slow_measurement(rig):
    """As with millions of files: du does not finish while the task writes."""
    rig[1].write('/usr/local/bin/du', '#!/bin/sh\nwhile [ -e /run/slow ]; do sleep 1; done\nexec /usr/bin/du "$@"\n')
    rig[1].shell('chmod +x /usr/local/bin/du; touch /run/slow')
    try:
        runs_away(rig, 'many', f'{ZEROS} of=/data/leak')
    finally:
        rig[1].shell('rm /run/slow /usr/local/bin/du')


def host_path(rig):
    rig[1].shell('mkdir -pm 777 /srv/team')
    rig.synod('acl limit /bind host_paths=/srv/team')
    mount = {'hostPath': '/srv/team', 'containerPath': '/data', 'mode': 'RW'}
    runs_away(rig, 'bind', 'fallocate -l 1600000000 /data/leak',
              container={'type': 'DOCKER', 'docker': {'image': 'busybox'}, 'volumes': [mount]})


def images(rig):
    rig[1].disk.fill(97)
    for number in range(8):
        files = {'/bin/sh': f'file:{shutil.which("busybox")}', '/large': str(number) * 70_000_000}
        rig.registry.push('library/large', str(number), image_of(files))
        done = rig.laptop.attempt(f'synod run --name hoard/a{number} --image large:{number} --cpus 0.01 "sleep 999"')
        if done.returncode != 0:
            break
    says(rig, f'explain hoard/a{number}', '/hoard has used its share')
    pay_pulls(rig, 'beside')
    rig.synod(f'delete hoard/a{number}')
    rig[1].disk.free()


def uploads(rig):
    rig.apply({**with_volume('/bulk/app', 'sleep 999')})
    rig[1].disk.fill(97)
    rig.laptop.shell('mkdir -p /srv/bulk; head -c 450M /dev/zero >/srv/bulk/file')
    done = rig.laptop.attempt('synod volume import bulk-app /srv/bulk --yes', timeout=200)
    rig[1].disk.free()
    demand('/bulk has used its share' in done.stdout + done.stderr, str(done))


def reboot(rig):
    rig[1].disk.fill(91)
    rig.apply(with_volume('/boot/db', f'{STARTS}; sleep 9999'),
              with_volume('/boot/leak', 'for i in $(seq 99); do sleep 0.5; fallocate -l 50000000 /data/$i; done'))
    says(rig, 'explain boot/leak', '/boot has used its share')
    rig[1].shell(f'fallocate -l {free_mib(rig) - 250}M /more')  # the reboot frees the ballast
    eventually(lambda: rig[1].shell(f'grep /boot {WORK_DIR}/meta/disk_shares && sync -f /'))
    faults.reboot(rig, 'h1')
    eventually(lambda: demand(rig[1].read(f'{WORK_DIR}/volumes/boot-db/starts') == 'start\n' * 2, 'it stays down'), 60)


def test(rig, check):
    rig.up(control=1)
    rig.apply(with_volume('/pay/db', DATABASE), with_volume('/shop/web', f'{STARTS}; while sleep 1; do date; done'))
    rig[1].shell(f'fallocate -l 8G {WORK_DIR}/volumes/pay-db/large')
    check('dd stops before any other write fails', runs_away, rig, 'dd', f'{ZEROS} of=/data/leak')
    check('also if its files cannot be measured in time', slow_measurement, rig)
    check('a deleted file counts while it is open', runs_away, rig, 'open',
          'exec 3>/leak; rm /leak; fallocate -l 1600000000 /proc/self/fd/3')
    check("the host's temporary files count",
          lambda: runs_away(rig, 'tmp', 'fallocate -l 1600000000 /var/tmp/leak', container=None))
    check('host paths count', host_path, rig)
    check('fallocate works, and one that is too large takes nothing', one_allocation, rig)
    grab = 's=99000000000; for i in $(seq 600); do fallocate -l $s /data/$MESOS_TASK_ID.$i || s=$((s / 2)); done'
    check('loops of fallocate stop before any other write fails', lambda: runs_away(rig, 'grab', grab, instances=2))
    check('the others get the ballast on a disk that was almost full', takes_the_last, rig, 'last', grab)
    check('dd stops in time there too', takes_the_last, rig, 'rush', f'{ZEROS} of=/data/leak')
    check('and after the host has taken the ballast', without_ballast, rig)
    check("a task's variables name no file to the agent", variables, rig)
    check('a slow writer there gets the ballast, and then stops', takes_the_last, rig, 'slow',
          'for i in $(seq 600); do fallocate -l 4000000 /data/$i; sleep 0.2; done')
    check("one team's images leave room for another's", images, rig)
    check('uploads count', uploads, rig)
    check('the task that fills a volume stops, and its data stays', volumes, rig)
    check("a Compose service's own files and anonymous volumes count", compose_files, rig)
    check('uploads and pulls leave the last space to tasks', transfers, rig)
    check('the task that takes the inodes stops', inodes, rig)
    check('an app that was left running starts after a reboot', reboot, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
