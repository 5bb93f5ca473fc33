"""A machine's disk: ext4 on a loop device. Only /usr is an overlay, on the root that all machines share."""
import contextlib
import fcntl
import os
import struct

from cluster import wait_for
from namespaces import run

EXT4_IOC_SHUTDOWN, FLUSH_ONLY_THE_JOURNAL = 0x8004587D, 1
SIZE = '16G'  # sparse


class Disk:
    def __init__(self, base, directory):
        self.base, self.image, self.root = base, f'{directory}/disk', f'{directory}/root'
        os.makedirs(self.root)
        self.format()

    def format(self):
        run('mkfs.ext4', '-qF', '-m0', '-N', '200000', '-J', 'size=16', '-E', 'lazy_journal_init=1', self.image, SIZE)
        self.mount()
        run('bash', '-o', 'pipefail', '-c', 'tar -C "$0" --exclude=./usr --exclude="./var/cache/apt/*.*" '
            '--exclude="./var/lib/apt/lists/*_*" -c . | tar -C "$1" --numeric-owner -xp', self.base, self.root)

    def mount(self):
        # Without noauto_da_alloc, ext4 would forgive a rename without fsync, which other file systems do not.
        run('mount', '-o', 'loop,noauto_da_alloc,noinit_itable', self.image, self.root)
        for folder in ('usr', '.usr/changes', '.usr/work'):
            os.makedirs(f'{self.root}/{folder}', exist_ok=True)
        run('mount', '-t', 'overlay', 'overlay', f'{self.root}/usr', '-o',
            f'lowerdir={self.base}/usr,upperdir={self.root}/.usr/changes,workdir={self.root}/.usr/work')

    def unmount(self):
        run('umount', '--lazy', self.root)
        wait_for('the loop device to go', lambda: not run('losetup', '-j', self.image), 60, 0.1)

    def flush(self):
        run('sync', '-f', self.root)

    def lose_power(self):
        """Drops the data that was not flushed; killing processes would leave it in the page cache."""
        descriptor = os.open(self.root, os.O_RDONLY)
        try:
            fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, struct.pack('I', FLUSH_ONLY_THE_JOURNAL))
        finally:
            os.close(descriptor)

    def fill(self, percent=100):
        self.free()
        self.fill_further(percent)

    def fill_further(self, percent=100):
        space = os.statvfs(self.root)
        blocks = space.f_blocks if percent == 100 else space.f_bavail - int(space.f_blocks * (100 - percent) / 100)
        with open(f'{self.root}/filler', 'ab') as f, contextlib.suppress(OSError):  # it keeps what it got
            os.posix_fallocate(f.fileno(), f.tell(), blocks * space.f_frsize)

    def trim(self):
        """Returns the memory of deleted files to the host."""
        self.flush()
        run('fstrim', self.root)

    def free(self):
        with contextlib.suppress(FileNotFoundError):
            os.unlink(f'{self.root}/filler')
