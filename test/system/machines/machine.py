"""One machine of Debian with systemd: a container with a disk, a clock and a network of its own."""
import contextlib
import glob
import json
import os
import pathlib
import re
import shutil
import signal
import struct
import subprocess
import uuid

from cluster import Failed, wait_for
from machines.disk import Disk
from namespaces import run

# By their numbers; runc gives none that this process has not.
CAPABILITIES = {'CHOWN': 0, 'DAC_OVERRIDE': 1, 'DAC_READ_SEARCH': 2, 'FOWNER': 3, 'FSETID': 4, 'KILL': 5, 'SETGID': 6,
                'SETUID': 7, 'SETPCAP': 8, 'NET_BIND_SERVICE': 10, 'NET_ADMIN': 12, 'NET_RAW': 13, 'SYS_CHROOT': 18,
                'SYS_PTRACE': 19, 'SYS_ADMIN': 21, 'SYS_NICE': 23, 'SYS_RESOURCE': 24, 'MKNOD': 27, 'AUDIT_WRITE': 29,
                'SETFCAP': 31}
# By a new boot id servers know that the disk may have forgotten its last writes. Of the sysctls only those of the
# network are the machine's own. A user namespace may mount /proc and /sys only if they are visible whole somewhere.
INIT = '''set -e
cat /proc/sys/kernel/random/uuid >/run/boot_id; mount --bind /run/boot_id /proc/sys/kernel/random/boot_id
mkdir -p /run/whole/proc /run/whole/sys; mount -t proc proc /run/whole/proc; mount -r -t sysfs sysfs /run/whole/sys
mount --bind /run/whole/proc/sys/net /proc/sys/net
exec /sbin/init'''
# Where the package, its servers and its commands put something.
FILES = ('/usr/bin/synod', '/etc/synod/*.c*', '/etc/synod/joined.*', '/var/lib/synod*', '/run/synod*', '/root/.synod*',
         '/usr/lib/systemd/system/synod*', '/etc/systemd/system/*/synod*')


def bounding_set():
    return int(re.findall(r'(?m)^CapBnd:\s*(\w+)', pathlib.Path('/proc/self/status').read_text())[0], 16)


class Machine:
    def __init__(self, number, base, directory, switch, hostname=None):
        """switch: a router.Router or a namespaces.Switch that has this host."""
        self.number, self.switch, self.address = number, switch, switch.address(number)
        self.hostname = hostname or f'h{number}'
        self.name, self.bundle = f'synod-machine{number}-{uuid.uuid4().hex[:8]}', os.path.join(directory, str(number))
        self.disk = Disk(base, self.bundle)
        self.root, self.runc = self.disk.root, ['runc', '--root', f'{directory}/runc']
        self.process = None
        self.environment = []  # NAME=VALUE, for commands
        self.stalled = set()
        self.write('/etc/machine-id', uuid.uuid4().hex + '\n')
        self.write('/etc/hostname', f'{self}\n')
        self.write('/etc/hosts', f'127.0.0.1 localhost\n127.0.1.1 {self}\n')
        self.write('/etc/resolv.conf', 'nameserver 127.0.0.1\n')
        self.configure()

    def __str__(self):
        return self.hostname

    def configure(self):
        run('runc', 'spec', '--bundle', self.bundle)
        path = pathlib.Path(self.bundle, 'config.json')
        config = json.loads(path.read_text())
        own, process = bounding_set(), config['process']
        process.update(terminal=False, args=['/bin/sh', '-c', INIT], noNewPrivileges=False, capabilities={
            kind: [f'CAP_{name}' for name, number in CAPABILITIES.items() if own >> number & 1]
            for kind in ('bounding', 'effective', 'permitted')})
        process['env'].append('container=runc')
        process.pop('rlimits', None)
        config.update(hostname=self.hostname, root={'path': self.root, 'readonly': False})
        for mount in config['mounts']:
            if mount['destination'] == '/sys/fs/cgroup':
                mount['options'].remove('ro')
        config['mounts'] += [{'destination': place, 'type': 'tmpfs', 'source': 'tmpfs', 'options': ['nosuid', 'nodev']}
                             for place in ('/run', '/tmp')]
        # The machine's own control groups are at the top, as on a real one.
        namespaces = [kind for kind in config['linux']['namespaces'] if kind['type'] not in ('cgroup', 'network')]
        network = {'type': 'network', 'path': f'/run/netns/{self.switch.name(self.number)}'}
        config['linux']['namespaces'] = [*namespaces, {'type': 'cgroup'}, network]
        tun = {'type': 'c', 'major': 10, 'minor': 200}  # for wireguard-go, where the host's kernel lacks WireGuard
        config['linux']['devices'] = [{**tun, 'path': '/dev/net/tun', 'fileMode': 0o666}]
        config['linux']['resources']['devices'].append({**tun, 'allow': True, 'access': 'rw'})
        path.write_text(json.dumps(config))

    # ---- files

    def write(self, path, text):
        os.makedirs(os.path.dirname(self.root + path), exist_ok=True)
        pathlib.Path(self.root + path).write_text(text)

    def read(self, path):
        return pathlib.Path(self.root + path).read_text()

    def copy(self, path, other, to=None):
        """As scp -r."""
        run('cp', '-rT', self.root + path, other.root + (to or path))

    # ---- power

    def is_on(self):
        return self.process is not None and self.process.poll() is None

    def start(self):
        self.disk.flush()
        with open(f'{self.bundle}/log', 'a') as log:
            self.process = subprocess.Popen([*self.runc, 'run', '--bundle', self.bundle, self.name],
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def wait_for_systemd(self):
        def has_booted():
            if not self.is_on():
                raise Failed(f'{self} does not boot: {pathlib.Path(self.bundle, "log").read_text()}')
            # "degraded" counts: a container lacks what some of Debian's own units want.
            return self.run('systemctl', 'is-system-running', '--wait').stdout in ('running\n', 'degraded\n')
        wait_for(f'systemd on {self}', has_booted, 120, 0.3)

    def lose_power(self):
        """No connection is closed, and what was not flushed is lost."""
        self.lose_network()
        self.stall()
        self.disk.lose_power()
        self.end()
        self.disk.unmount()
        self.disk.mount()

    def power_off(self):
        self.run('systemctl', 'poweroff')
        wait_for(f'{self} is off', lambda: not self.is_on(), 80, 0.2)  # systemd kills what hangs after 90 s
        self.lose_network()
        self.end()

    def regain_power(self):
        self.switch.restart(self.number)
        self.start()

    def power_on(self):
        if not self.is_on():
            self.regain_power()
        self.wait_for_systemd()

    def reboot(self):
        self.power_off()
        self.power_on()

    def end(self):
        self.stalled = set()
        subprocess.run([*self.runc, 'delete', '--force', self.name], capture_output=True)
        if self.process is not None:
            self.process.wait(timeout=60)
            self.process = None

    # ---- other faults

    def lose_network(self):
        self.switch.unplug(self.number)

    def regain_network(self):
        self.switch.plug(self.number)

    def stall(self):
        """By signals: the kernel could not end frozen processes with the test."""
        while running := set(self.pids()) - self.stalled:
            self.stalled |= running
            self.send(running, signal.SIGSTOP)

    def resume(self):
        self.send(self.stalled, signal.SIGCONT)
        self.stalled = set()

    @staticmethod
    def send(pids, number):
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)

    def give_clock(self, library):
        """Before the first start."""
        shutil.copy(library, f'{self.root}/usr/lib/clock.so')
        self.write('/etc/clock_offset', '\0' * 8)
        self.write('/etc/ld.so.preload', '/usr/lib/clock.so\n')

    def move_clock(self, seconds):
        """So far ahead of the true time."""
        with open(f'{self.root}/etc/clock_offset', 'r+b', buffering=0) as f:
            f.write(struct.pack('q', seconds))
            os.fsync(f.fileno())

    # ---- what is done there

    def run(self, *command, timeout=120):
        """As root of that machine; 124 if it takes longer, as of coreutils' timeout."""
        variables = [f'--env={one}' for one in self.environment]
        return subprocess.run([*self.runc, 'exec', *variables, self.name, 'timeout', '-k', '5', f'{timeout}', *command],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, errors='replace')

    def attempt(self, script, user='root', timeout=120):
        """In the user's home directory."""
        become = [] if user == 'root' else ['runuser', '-u', user, '--']
        return self.run(*become, 'bash', '-ec', f'cd; {script}', timeout=timeout)

    def shell(self, script, user='root', timeout=120, code=0):
        """What it prints. It must exit with this code."""
        out = self.attempt(script, user, timeout)
        if out.returncode != code:
            raise Failed(f'{user}@{self}$ {script} -> {out.returncode}\n{out.stdout}{out.stderr}')
        return out.stdout + out.stderr

    def pids(self):
        for pid in filter(str.isdigit, os.listdir('/proc')):
            with contextlib.suppress(OSError):  # it has ended
                if self.name in pathlib.Path(f'/proc/{pid}/cgroup').read_text():
                    yield int(pid)

    def processes(self):
        """The command line of each process there, also in containers."""
        found = []
        for pid in self.pids():
            with contextlib.suppress(OSError):
                found.append(pathlib.Path(f'/proc/{pid}/cmdline').read_text().replace('\0', ' ').strip())
        return found

    def left_of_synod(self):
        """Servers, executors, files."""
        files = [found.removeprefix(self.root) for pattern in FILES for found in glob.glob(self.root + pattern)]
        return [line for line in self.processes() if 'synod' in line] + files

    def journal(self, lines):
        """What its servers said last, also when it is off."""
        command = ['chroot', self.root, 'sh', '-c', 'mount -t proc proc /proc; exec "$@"', 'sh', 'journalctl',
                   '--directory=/var/log/journal', '--unit=synod-*', f'--lines={lines}', '--output=short-precise']
        return subprocess.run(['unshare', '-m', *command], capture_output=True, text=True, errors='replace').stdout
