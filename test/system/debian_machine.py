"""Machines of Debian with systemd, all on one machine: containers that share one root, below an overlay of their own,
each in a network namespace at one switch. Their power can be cut, and their cable pulled.

The roots are made once and kept in a folder: debootstrap takes a minute. All containers are in a process namespace
whose first process is the test, so that the kernel ends them with it, whatever ends that.
"""
import fcntl
import glob
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import uuid

from cluster import wait_for
from namespaces import Switch, Unavailable

# By their numbers; runc gives none that this process has not.
CAPABILITIES = {'CHOWN': 0, 'DAC_OVERRIDE': 1, 'DAC_READ_SEARCH': 2, 'FOWNER': 3, 'FSETID': 4, 'KILL': 5, 'SETGID': 6,
                'SETUID': 7, 'SETPCAP': 8, 'NET_BIND_SERVICE': 10, 'NET_ADMIN': 12, 'SYS_CHROOT': 18, 'SYS_PTRACE': 19,
                'SYS_ADMIN': 21, 'SYS_NICE': 23, 'SYS_RESOURCE': 24, 'MKNOD': 27, 'AUDIT_WRITE': 29, 'SETFCAP': 31}
# Each start of a machine has another one, by which servers know that the disk may have forgotten its last writes.
BOOT_ID = '/proc/sys/kernel/random/boot_id'
INIT = f'mount --bind /etc/boot_id {BOOT_ID} && exec /sbin/init'
# Where the package, its servers and its commands put something.
FILES = ('/usr/bin/synod', '/etc/synod/*.c*', '/etc/synod/joined.*', '/var/lib/synod*', '/run/synod*', '/root/.synod*',
         '/usr/lib/systemd/system/synod*', '/etc/systemd/system/*/synod*')
TOOLS = ('debootstrap', 'runc', 'ip', 'nft', 'dpkg-deb')


def told(*command: str, timeout: float = 200) -> str:
    """What it prints; Unavailable if it fails, for it is no part of what is tested."""
    out = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=timeout)
    if out.returncode != 0:
        raise Unavailable(f'{" ".join(command)} -> {out.returncode}: {(out.stdout + out.stderr)[-2000:]}')
    return out.stdout


def make_root(release: str, package: str, folder: str, also: str = '') -> str:
    """The root of a release, with what the package depends on and the packages `also`, and without the package. To be
    called while the network is that of this machine."""
    missing = [tool for tool in TOOLS if shutil.which(tool, path=os.environ['PATH'] + ':/usr/sbin:/sbin') is None]
    if os.geteuid() != 0 or missing:
        raise Unavailable(f'there is no {missing[0]}' if missing else 'this needs root')
    depends = told('dpkg-deb', '--field', package, 'Depends').strip() + (f', {also}' if also else '')
    root = os.path.join(folder, f'{release}-{hashlib.sha256(depends.encode()).hexdigest()[:12]}')
    os.makedirs(folder, exist_ok=True)
    with open(os.path.join(folder, 'lock'), 'w') as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if os.path.isdir(root):
            return root
        making = f'{root}.making'
        shutil.rmtree(making, ignore_errors=True)
        # Mounts made below unshare end with it, whatever ends that: none of them is there when the root is removed.
        told('unshare', '-m', 'debootstrap', '--variant=minbase', '--include=systemd,systemd-sysv', release, making,
             timeout=1800)
        shutil.copy('/etc/resolv.conf', f'{making}/etc/resolv.conf')
        told('unshare', '-m', 'sh', '-c', f'mount -t proc proc {making}/proc && mount --rbind /dev {making}/dev && '
             f'exec chroot {making} apt-get satisfy -y --no-install-recommends "$0"', depends, timeout=600)
        os.makedirs(f'{making}/var/log/journal', exist_ok=True)  # so that the journal is kept on the disk
        os.rename(making, root)
    return root


def alone(*words: str) -> int:
    """Runs this program again, with these words, as the first process of a process namespace."""
    command = ['setpriv', '--pdeathsig', 'KILL', 'unshare', '--mount-proc', '--pid', '--fork', '--kill-child',
               sys.executable, '-B', sys.argv[0], *words]
    return subprocess.run(command).returncode


def bounding_set() -> int:
    with open('/proc/self/status') as f:
        return int(re.findall(r'^CapBnd:\s*(\w+)', f.read(), re.M)[0], 16)


class Machine:
    def __init__(self, number: int, base: str, directory: str, switch: Switch) -> None:
        self.number, self.switch, self.address = number, switch, switch.address(number)
        self.name, self.bundle = f'synod-machine{number}-{uuid.uuid4().hex[:8]}', os.path.join(directory, str(number))
        self.root, self.runc = f'{self.bundle}/root', ['runc', '--root', f'{directory}/runc']
        self.process: subprocess.Popen[bytes] | None = None
        self.environment: list[str] = []  # NAME=VALUE, for commands
        for folder in ('root', 'changes', 'work'):
            os.makedirs(f'{self.bundle}/{folder}')
        told('mount', '-t', 'overlay', 'overlay', self.root,
             '-o', f'lowerdir={base},upperdir={self.bundle}/changes,workdir={self.bundle}/work')
        self.write('/etc/machine-id', uuid.uuid4().hex + '\n')
        self.write('/etc/hostname', f'h{number}\n')
        self.write('/etc/hosts', f'127.0.0.1 localhost\n127.0.1.1 h{number}\n')
        self.configure()

    def __str__(self) -> str:
        return f'h{self.number}'

    def configure(self) -> None:
        told('runc', 'spec', '--bundle', self.bundle)
        path = f'{self.bundle}/config.json'
        with open(path) as f:
            config = json.load(f)
        own, process = bounding_set(), config['process']
        process.update(terminal=False, args=['/bin/sh', '-c', INIT], noNewPrivileges=False, capabilities={
            kind: [f'CAP_{name}' for name, number in CAPABILITIES.items() if own >> number & 1]
            for kind in ('bounding', 'effective', 'permitted')})
        process['env'].append('container=runc')
        process.pop('rlimits', None)
        config.update(hostname=f'h{self.number}', root={'path': self.root, 'readonly': False})
        for mount in config['mounts']:
            if mount['destination'] == '/sys/fs/cgroup':
                mount['options'].remove('ro')
        config['mounts'] += [{'destination': place, 'type': 'tmpfs', 'source': 'tmpfs', 'options': ['nosuid', 'nodev']}
                             for place in ('/run', '/tmp')]
        # The machine's own control groups are at the top, as on a real one.
        namespaces = [kind for kind in config['linux']['namespaces'] if kind['type'] not in ('cgroup', 'network')]
        network = {'type': 'network', 'path': f'/run/netns/{self.switch.name(self.number)}'}
        config['linux']['namespaces'] = [*namespaces, {'type': 'cgroup'}, network]
        with open(path, 'w') as f:
            json.dump(config, f)

    def write(self, path: str, text: str) -> None:
        with open(self.root + path, 'w') as f:
            f.write(text)

    def read(self, path: str) -> str:
        with open(self.root + path) as f:
            return f.read()

    # ---- power and network

    def start(self) -> None:
        self.write('/etc/boot_id', f'{uuid.uuid4()}\n')
        with open(f'{self.bundle}/log', 'a') as log:
            self.process = subprocess.Popen([*self.runc, 'run', '--bundle', self.bundle, self.name],
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def wait_for_systemd(self) -> None:
        # "degraded" counts: a container lacks what some of Debian's own units want.
        wait_for(f'systemd on {self}', timeout=60, interval=0.2,
                 predicate=lambda: self.run('systemctl', 'is-system-running').stdout in ('running\n', 'degraded\n'))

    def lose_power(self) -> None:
        """Nobody hears a word of it: no connection is closed."""
        self.switch.unplug(self.number)
        self.end()

    def regain_power(self) -> None:
        self.switch.restart(self.number)
        self.start()

    def lose_network(self) -> None:
        self.switch.unplug(self.number)

    def regain_network(self) -> None:
        self.switch.plug(self.number)

    def end(self) -> None:
        subprocess.run([*self.runc, 'delete', '--force', self.name], capture_output=True)
        if self.process is not None:
            self.process.wait(timeout=60)
            self.process = None

    # ---- what is done there

    def run(self, *command: str, timeout: float = 120) -> subprocess.CompletedProcess[str]:
        """As root at a terminal of that machine; 124 if it takes longer, as of coreutils' timeout."""
        return subprocess.run([*self.runc, 'exec', self.name, 'timeout', f'{timeout}', 'env', *self.environment,
                               *command], stdin=subprocess.DEVNULL, capture_output=True, text=True)

    def processes(self) -> list[str]:
        """The command line of each process there, which ps would show."""
        host, found = os.stat(f'/run/netns/{self.switch.name(self.number)}').st_ino, []
        for pid in filter(str.isdigit, os.listdir('/proc')):
            try:
                if os.stat(f'/proc/{pid}/ns/net').st_ino == host:
                    with open(f'/proc/{pid}/cmdline') as f:
                        found.append(f.read().replace('\0', ' ').strip())
            except OSError:
                continue  # it has ended
        return found

    def left_of_synod(self) -> list[str]:
        """Servers, executors, files."""
        files = [found.removeprefix(self.root) for pattern in FILES for found in glob.glob(self.root + pattern)]
        return [line for line in self.processes() if 'synod' in line] + files

    def journal(self, lines: int) -> str:
        """What its servers said last, also when it is off."""
        command = ['journalctl', f'--directory={self.root}/var/log/journal', '--unit=synod-*', f'--lines={lines}',
                   '--no-pager', '--output=short-precise']
        return subprocess.run(command, capture_output=True, text=True).stdout
