"""What machines are made of: a cached root of Debian, and Synod's package. Prepared before the network is left."""
import dataclasses
import fcntl
import hashlib
import os
import pathlib
import shutil
import subprocess

from namespaces import Unavailable
from upgrade import previous_release, released_program

HERE = pathlib.Path(__file__).resolve().parent
SOURCES = HERE.parents[2]
TOOLS = ('debootstrap', 'runc', 'ip', 'nft', 'dpkg-deb', 'mkfs.ext4', 'losetup')
# Beside what the package recommends.
EXTRAS = 'haproxy, keepalived, nginx-light, openssh-server, openssl, procps, python3, restic'


def told(*command, timeout=200):
    """What it prints; Unavailable if it fails, for it is no part of what is tested."""
    out = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=timeout)
    if out.returncode != 0:
        raise Unavailable(f'{" ".join(command)} -> {out.returncode}: {(out.stdout + out.stderr)[-2000:]}')
    return out.stdout


def check_host():
    if os.geteuid() != 0:
        raise Unavailable('this needs root')
    for tool in TOOLS:
        if shutil.which(tool) is None:
            raise Unavailable(f'there is no {tool}')
    told('losetup', '--find')


def make_root(release, package, folder, also=''):
    """The root of a release, with what the package depends on and the packages `also`, and without the package."""
    check_host()
    depends = told('dpkg-deb', '--field', package, 'Depends').strip() + (f', {also}' if also else '')
    root = os.path.join(folder, f'{release}-{hashlib.sha256(depends.encode()).hexdigest()[:12]}')
    os.makedirs(folder, exist_ok=True)
    with open(os.path.join(folder, 'lock'), 'w') as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if os.path.isdir(root):
            return root
        print(f'making a root of Debian {release}, once: {root}', flush=True)
        making = f'{root}.making'
        shutil.rmtree(making, ignore_errors=True)
        # Mounts made below unshare end with it, whatever ends that: none of them is there when the root is removed.
        told('unshare', '-m', 'debootstrap', '--variant=minbase', '--include=systemd,systemd-sysv', release, making,
             timeout=1800)
        shutil.copy('/etc/resolv.conf', f'{making}/etc/resolv.conf')
        policy = pathlib.Path(making, 'usr/sbin/policy-rc.d')  # no package starts its server on this host
        policy.write_text('#!/bin/sh\nexit 101\n')
        policy.chmod(0o755)
        told('unshare', '-m', 'sh', '-c', 'mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" && '
             'exec chroot "$0" apt-get satisfy -y --no-install-recommends "$1"', making, depends, timeout=1800)
        policy.unlink()
        os.makedirs(f'{making}/var/log/journal', exist_ok=True)  # so that the journal is kept on the disk
        os.rename(making, root)
    return root


def make_package(program, folder, kind='deb', version=None, sources=SOURCES):
    """By package/KIND. Compressing a .deb would take longer than booting the machines."""
    program = os.path.abspath(program)
    if not os.path.exists(os.path.join(os.path.dirname(program), 'libmesos.so')):
        program = shutil.copy(program, f'{folder}/synod')
        pathlib.Path(folder, 'libmesos.so').touch()  # only frameworks in Java need it
    version = version or subprocess.check_output([program, '--version'], text=True).split()[1]
    return subprocess.check_output([sources / 'package' / kind, program, version, folder], text=True,
                                   env={**os.environ, 'DPKG_DEB_COMPRESSOR_TYPE': 'none'}).strip()


def old_package(given, scratch):
    """A package's path; or `last` for the previous release, as its own sources package it."""
    if given is None or os.path.exists(given):
        return given and os.path.abspath(given)
    if given != 'last':
        raise FileNotFoundError(given)
    commit, folder = previous_release()[1], pathlib.Path(scratch, 'last')
    folder.mkdir()
    subprocess.run(['tar', '-x'], input=subprocess.check_output(['git', 'archive', commit], cwd=SOURCES), cwd=folder,
                   check=True)
    return make_package(released_program(commit), folder, sources=folder)


@dataclasses.dataclass
class Software:
    base: str
    package: str
    clock: str  # clock.c, compiled
    old_package: str | None  # to upgrade from
    kernel: object = None  # of guests

    @staticmethod
    def add_flags(parser):
        parser.add_argument('--synod', default=f'{SOURCES}/build/synod', metavar='PROGRAM', help='is packaged')
        parser.add_argument('--package', type=os.path.abspath, metavar='DEB', help='instead of --synod')
        parser.add_argument('--release', default='bookworm', help='of Debian')
        parser.add_argument('--roots', type=os.path.abspath, metavar='DIR', help='the cache of roots (SYNOD_ROOTS)',
                            default=os.environ.get('SYNOD_ROOTS', f'{SOURCES}/build/roots'))

    @classmethod
    def prepare(cls, options, scratch):
        check_host()
        package = options.package or make_package(options.synod, scratch)
        recommended = subprocess.check_output(['dpkg-deb', '--field', package, 'Recommends'], text=True).strip()
        subprocess.run(['cc', '-O', '-shared', '-fPIC', '-o', f'{scratch}/clock.so', HERE / 'clock.c'], check=True)
        base = make_root(options.release, package, options.roots, f'{recommended}, {EXTRAS}')
        return cls(base, package, f'{scratch}/clock.so', old_package(getattr(options, 'old', None), scratch))
