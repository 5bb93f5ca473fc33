"""A root file system with the oldest libraries that Synod supports, made of conda-forge's packages."""
import os
import pathlib
import shutil

from machines.software import told
from namespaces import Unavailable

# As in RHEL 9.0 or Ubuntu 22.04, whichever is older.
LIBRARIES = {'openssl=3.0.0': ('libssl.so.3', 'libcrypto.so.3'), 'libzlib=1.2.11': ('libz.so.1',),
             'zstd=1.4.8': ('libzstd.so.1',), 'libnghttp2=1.43.0': ('libnghttp2.so.14',)}
GLIBC = 'sysroot_linux-64=2.34'
# For the tutorial. They load their own libraries, except glibc, from /opt/tools.
TOOLS = ('bash', 'curl', 'python=3.11')
FILES = {'etc/passwd': 'root:x:0:0::/root:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n',
         'etc/group': 'root:x:0:\nnobody:x:65534:\n', 'etc/nsswitch.conf': 'hosts: files dns\n',
         'etc/resolv.conf': 'nameserver 127.0.0.1\n',
         'usr/sbin/init': '#!/bin/bash\nwhile :; do sleep 1000 & wait; done\n'}


def create(prefix: pathlib.Path, *packages: str) -> None:
    told('micromamba', 'create', '-y', '-q', '-p', str(prefix), '--override-channels', '-c', 'conda-forge', *packages,
         timeout=900)


def make_old_root(folder: str) -> str:
    """Made once, and kept in the folder."""
    root, making = pathlib.Path(folder, 'glibc-2.34'), pathlib.Path(folder, 'glibc-2.34.making')
    if root.is_dir():
        return str(root)
    busybox = shutil.which('busybox')
    if not busybox or not shutil.which('micromamba') or os.uname().machine != 'x86_64':
        raise Unavailable('glibc 2.34 needs micromamba, busybox-static and x86-64')
    shutil.rmtree(making, ignore_errors=True)
    for name in ('usr/bin', 'usr/sbin', 'etc', 'root', 'opt', 'var/tmp'):
        (making / name).mkdir(parents=True)
    for name in ('bin', 'sbin', 'lib64'):
        (making / name).symlink_to(f'usr/{name}')

    old = making / 'old'
    create(old, '--no-deps', GLIBC, *LIBRARIES)
    glibc = old / 'x86_64-conda-linux-gnu/sysroot/lib64'
    (making / 'usr/lib64').mkdir()
    for library in (*glibc.glob('*.so.*'), *(old / 'lib' / name for names in LIBRARIES.values() for name in names)):
        shutil.copy(library, making / 'usr/lib64')
    shutil.rmtree(old)

    create(making / 'opt/tools', *TOOLS)
    for name in ('bash', 'curl', 'python3'):
        (making / 'usr/bin' / name).symlink_to(f'/opt/tools/bin/{name}')
    shutil.copy(busybox, making / 'usr/bin')
    for name in told(busybox, '--list').split():
        if not os.path.lexists(making / 'usr/bin' / name):
            (making / 'usr/bin' / name).symlink_to('busybox')
    for name, text in FILES.items():
        (making / name).write_text(text)
    (making / 'usr/sbin/init').chmod(0o755)
    making.rename(root)
    return str(root)
