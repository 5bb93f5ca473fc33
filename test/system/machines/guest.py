"""A worker with a kernel of its own: user-mode Linux, with systemd, cgroups v2, NFS and DRBD."""
import contextlib
import dataclasses
import fcntl
import glob
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess

from cluster import Failed, wait_for
from machines import guest_commands
from machines.machine import Machine
from machines.software import SOURCES, told
from namespaces import Unavailable, run

PACKAGES = 'user-mode-linux', 'drbd-utils', 'kmod', 'lvm2', 'libdevmapper-event1.02.1', '^libaio1(t64)?$'
# Debian's user-mode kernel lacks WireGuard, and wireguard-go pays several of its slow system calls for each packet.
# So the tunnel gets large packets from the interface's MTU, and the kernel fragments them for the routes' smaller one.
MTU = 30000
# It begins in the host's files, which it cannot write.
INIT = """#!/bin/sh -e
export PATH=/usr/sbin:/usr/bin
mount -t proc proc /proc
mount -t devtmpfs dev /dev 2>/dev/null || true
grep -q overlay /proc/filesystems || busybox insmod {extras}/usr/lib/modules/*/kernel/fs/overlayfs/overlay.ko
mount -t ext4 -o noauto_da_alloc,noinit_itable /dev/ubda /mnt
mount -t overlay overlay /mnt/usr -o lowerdir={base}/usr:{extras}/usr,upperdir=/mnt/.usr/changes,workdir=/mnt/.usr/work
ip link set vec0 name lan address 02:00:00:00:02:{number:02x} up
ip address add {address}/24 dev lan noprefixroute
ip route add {subnet}.0/24 dev lan mtu 1500
ip route add default via {subnet}.254 mtu 1500
echo 4194304 >/proc/sys/net/core/rmem_default
cd /mnt
pivot_root . mnt
exec /bin/sh -c 'umount -l /mnt; exec /sbin/init'
"""
UNIT = '[Service]\nUser=root\nExecStart=/usr/bin/python3 -S /etc/guest_commands.py\n'
# Its processes are the host's, and would go on with the host's kernel if their own one ended alone.
CONFINED = ('unshare', '--pid', '--mount-proc', '--kill-child', 'sh', '-ec', """
umount -lq "$TMPDIR"/../*/root || true  # it must not hold the other machines' disks
mount -o remount,bind,ro /
exec "$@"
""", 'sh')


@dataclasses.dataclass
class Kernel:
    program: str
    extras: str  # its modules, and the programs for them

    @classmethod
    def prepare(cls, cache, built=False):
        """Debian's packaged kernel; or one that is built once, and also runs bridged containers."""
        if os.uname().machine != 'x86_64' or 'amx_tile' in pathlib.Path('/proc/cpuinfo').read_text():
            raise Unavailable('user-mode Linux 6.1 needs an x86-64 processor without AMX')
        extras, own = f'{cache}/uml', f'{cache}/uml-built'
        with open(f'{cache}/uml.lock', 'w') as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not os.path.exists(f'{extras}/usr/sbin/lvm') or not os.path.exists(f'{extras}/complete'):
                unpack_extras(extras)
            if built and not os.path.exists(f'{own}/linux'):
                told(f'{SOURCES}/tools/build_uml_kernel', own, timeout=3600)
        return cls(f'{own}/linux' if built else f'{extras}/usr/bin/linux.uml', extras)


def unpack_extras(folder):
    shutil.rmtree(folder, ignore_errors=True)
    told(f'{SOURCES}/tools/foreign_packages', 'amd64', folder, *PACKAGES, timeout=900)
    told('sh', '-ec', """cd "$0"
        for top in bin sbin lib; do [ ! -d $top ] || { cp -aT $top usr/$top; rm -r $top; }; done
        ln -s usr/lib lib; mv usr/lib/uml/modules lib/; rm lib/modules-load.d/drbd.conf
        ln -s usr/bin/kmod depmod; ./depmod -b . "$(ls lib/modules)"; touch complete""", folder)


class Guest(Machine):
    """The host sees its disk only before the first start. It has no firewall, and its clock cannot be moved."""

    def __init__(self, number, base, directory, switch, kernel):
        self.kernel, self.has_started = kernel, False
        super().__init__(number, base, directory, switch)

    def configure(self):
        shutil.copy(guest_commands.__file__, f'{self.root}/etc')
        run('cp', '-a', *glob.glob(f'{self.kernel.extras}/etc/drbd*'), f'{self.root}/etc')
        os.makedirs(f'{self.root}/var/lib/drbd')
        self.write('/etc/systemd/system/commands.service', UNIT)
        self.write('/etc/systemd/system/multi-user.target.d/commands.conf', '[Unit]\nWants=commands.service\n')
        for unit in 'getty.target', 'systemd-logind.service', 'nftables.service':
            os.symlink('/dev/null', f'{self.root}/etc/systemd/system/{unit}')

    def give_clock(self, library):
        pass

    def use_volume_group(self):
        """For its agent's replicated volumes."""
        attach = 'losetup --find --show --nooverlap --direct-io=on /srv/disk'
        self.write('/etc/lvm/lvm.conf', 'activation { udev_sync=0 udev_rules=0 }\n')  # it has no udev
        self.write('/etc/systemd/system/synod-agent.service.d/disk.conf', f'[Service]\nExecStartPre={attach}\n')
        self.shell(f'modprobe -a loop dm-mod; fallocate -l 2G /srv/disk; vgcreate data $({attach}); '
                   'sed -i "s/^SYNOD_AGENT_FLAGS=/&--replica_volume_group=data /" /etc/synod/synod.conf; '
                   'printf "loop\\ndm-mod\\n" >/etc/modules-load.d/disk.conf; '
                   'sync; systemctl daemon-reload; systemctl restart synod-agent')

    def write(self, path, text):
        if not self.has_started:
            super().write(path, text)
        elif self.run('install', '-Dm644', '/dev/stdin', path, text=text).returncode != 0:
            raise Failed(f'{path} cannot be written on {self}')

    def read(self, path):
        return self.shell(f'cat {path}') if self.has_started else super().read(path)

    def start(self):
        init = pathlib.Path(self.bundle, 'init')
        init.write_text(INIT.format(base=self.disk.base, extras=self.kernel.extras, number=self.number,
                                    address=self.address, subnet=self.address.rpartition('.')[0]))
        init.chmod(0o755)
        if not self.has_started:
            self.disk.unmount()
            self.has_started = True
        self.switch.ip(self.switch.name(self.number), 'address flush dev lan', 'tuntap add tap mode tap',
                       'link add wire up type bridge', 'link set lan master wire', 'link set tap master wire up')
        cpus = sorted(os.sched_getaffinity(0))  # each system call is a switch of processes, which is quicker on one CPU
        with open(f'{self.bundle}/log', 'a') as log:
            self.process = subprocess.Popen(
                ['nsenter', f'--net=/run/netns/{self.switch.name(self.number)}',
                 'taskset', '-c', str(cpus[self.number % len(cpus)]), *CONFINED,
                 self.kernel.program, 'mem=1500M', 'rootfstype=hostfs', 'ro',
                 f'init={self.bundle}/init', f'ubd0={self.disk.image}', f'uml_dir={self.bundle}', 'con=null',
                 'con0=null,fd:1', f'vec0:transport=tap,ifname=tap,gro=1,mtu={MTU}', 'systemd.show_status=0'],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True,
                env={**os.environ, 'TMPDIR': self.bundle})

    def end(self):
        if self.process is not None:
            self.send(self.pids(), signal.SIGKILL)
            self.process.wait(timeout=60)
            self.process, self.stalled = None, set()

    lose_power = end

    def power_off(self):
        self.run('systemctl', 'poweroff', timeout=5)
        wait_for(f'{self} is off', lambda: not self.is_on(), 180, 0.2)
        self.end()

    def pids(self):
        """Only the kernel's."""
        if not self.is_on():
            return []
        return list(map(int, pathlib.Path('/proc/{0}/task/{0}/children'.format(self.process.pid)).read_text().split()))

    def run(self, *command, timeout=120, text=''):
        """255 if it does not answer, as with ssh."""
        command = ['env', *self.environment, 'timeout', '-k', '5', f'{timeout}', *command]
        with contextlib.suppress(OSError, ValueError), \
                socket.create_connection((self.address, guest_commands.PORT), 5) as stream:
            stream.settimeout(timeout + 10)
            stream.sendall(json.dumps([command, text]).encode() + b'\n')
            return subprocess.CompletedProcess(command, *json.load(stream.makefile()))
        return subprocess.CompletedProcess(command, 255, '', f'{self} does not answer')

    def processes(self):
        return self.run('ps', '-eo', 'args=').stdout.splitlines() if self.is_on() else []

    def journal(self, lines):
        """With the kernel's messages. It must be off."""
        self.disk.mount()
        try:
            return super().journal(lines) + pathlib.Path(self.bundle, 'log').read_text(errors='replace')
        finally:
            self.disk.unmount()
