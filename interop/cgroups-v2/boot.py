#!/usr/bin/env python3
"""Boots a machine without a network that sees this one's files read-only, and runs guest.py in it.

boot.py FOLDER SYNOD      FOLDER: where qemu, a kernel and busybox were unpacked. Run it with mounts of its own.
"""

import glob
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time

HERE = os.path.dirname(os.path.abspath(__file__))
PASSED = 'guest.py has passed'
INIT = f'''#!/busybox sh
/busybox mkdir /lower /layers /new
for module in /modules/*; do /busybox insmod "$module"; done
/busybox mount -t virtiofs -o ro host /lower
/busybox mount -t tmpfs tmpfs /layers
/busybox mkdir /layers/upper /layers/work
/busybox mount -t overlay overlay -o lowerdir=/lower,upperdir=/layers/upper,workdir=/layers/work /new
exec /busybox switch_root /new /bin/sh -c '
export PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root
mount -t proc proc /proc; mount -t sysfs sysfs /sys; mount -t devtmpfs dev /dev; mount -t cgroup2 cgroup2 /sys/fs/cgroup
mkdir /dev/pts /dev/shm; mount -t devpts devpts /dev/pts; ln -s /proc/self/fd /dev/fd
for folder in /tmp /run /dev/shm; do mount -t tmpfs tmpfs $folder; done
ip link set lo up; echo guest >/proc/sys/kernel/hostname; echo "127.0.0.1 localhost guest" >/etc/hosts
PYTHONPATH=/mnt/system /usr/bin/python3 -B /mnt/guest.py /mnt/synod && echo "{PASSED}"
echo o >/proc/sysrq-trigger; sleep 60'
'''


def modules_for(folder: str, names: list[str], found: list[str]) -> list[str]:
    """Their files, each behind those that it depends on."""
    for name in names:
        (path,) = glob.glob(f'{folder}/lib/modules/*/kernel/**/{re.sub("[-_]", "[-_]", name)}.ko', recursive=True)
        if path not in found:
            with open(path, 'rb') as file:
                needs = re.findall(rb'\0depends=([^\0]*)', file.read())[0].decode()
            modules_for(folder, needs.split(',') if needs else [], found).append(path)
    return found


def write_initramfs(folder: str, work: str) -> str:
    tree = f'{work}/initramfs'
    os.makedirs(f'{tree}/modules')
    for i, path in enumerate(modules_for(folder, ['virtio_pci', 'virtiofs', 'overlay', 'tcp_diag', 'udp_diag'], [])):
        shutil.copy(path, f'{tree}/modules/{i:02}.ko')
    shutil.copy(glob.glob(f'{folder}/**/bin/busybox', recursive=True)[0], tree)
    with open(f'{tree}/init', 'w') as file:
        file.write(INIT)
    os.chmod(file.name, 0o755)
    subprocess.run(
        ['sh', '-c', 'find . | ./busybox cpio -o -H newc >../initrd'], cwd=tree, check=True, capture_output=True
    )
    return f'{work}/initrd'


def share_root(work: str, synod: str) -> str:
    root, own = f'{work}/root', f'{work}/own'
    shutil.copytree(f'{HERE}/../../test/system', f'{own}/system')
    shutil.copy(synod, f'{own}/synod')
    shutil.copy(f'{HERE}/guest.py', own)
    os.mkdir(root)
    for source, target in ('/', root), (own, f'{root}/mnt'):
        subprocess.run(['mount', '--bind', '-o', 'ro', source, target], check=True)
    return root


def boot(folder: str, work: str, root: str) -> bool:
    libraries = {
        'LD_LIBRARY_PATH': f'{folder}/usr/lib/x86_64-linux-gnu:{folder}/lib/x86_64-linux-gnu',
        'QEMU_MODULE_DIR': f'{folder}/usr/lib/x86_64-linux-gnu/qemu',
    }
    with subprocess.Popen(
        [
            f'{folder}/usr/lib/qemu/virtiofsd',
            f'--socket-path={work}/socket',
            '-o',
            f'source={root},sandbox=chroot,cache=always,log_level=err',
        ],
        env=libraries,
    ) as files:
        try:
            while not os.path.exists(f'{work}/socket') and files.poll() is None:
                time.sleep(0.05)
            out = subprocess.run(
                [
                    f'{folder}/usr/bin/qemu-system-x86_64',
                    '-accel',
                    'tcg',
                    '-m',
                    '2G',
                    '-nodefaults',
                    '-no-reboot',
                    '-display',
                    'none',
                    '-serial',
                    'stdio',
                    '-cpu',
                    'max',
                    '-L',
                    f'{folder}/usr/share/qemu',
                    '-L',
                    f'{folder}/usr/share/seabios',
                    '-kernel',
                    glob.glob(f'{folder}/boot/vmlinuz-*')[0],
                    '-initrd',
                    write_initramfs(folder, work),
                    '-append',
                    'console=ttyS0 quiet loglevel=1 panic=-1 mitigations=off',
                    '-object',
                    'memory-backend-memfd,id=memory,size=2G,share=on',
                    '-numa',
                    'node,memdev=memory',
                    '-chardev',
                    f'socket,id=files,path={work}/socket',
                    '-device',
                    'vhost-user-fs-pci,chardev=files,tag=host',
                ],
                env=libraries,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                text=True,
                errors='replace',
                timeout=1200,
            )
        finally:
            files.kill()
    print(out.stdout, end='')
    return PASSED in out.stdout


def main() -> int:
    subprocess.run(['mount', '-t', 'tmpfs', 'tmpfs', '/run'], check=True)  # it ends with this process, and all below it
    work = tempfile.mkdtemp(dir='/run')
    return 0 if boot(sys.argv[1], work, share_root(work, sys.argv[2])) else 1


if __name__ == '__main__':
    sys.exit(main())
