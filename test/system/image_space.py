"""Disk space for tests that expect an agent to keep an image which no container uses."""
import contextlib
import os
import pathlib
import shutil
import subprocess
import tempfile
from collections.abc import Iterator


@contextlib.contextmanager
def room_for_images() -> Iterator[None]:
    """An agent removes unused images at once from a disk that is 90 % full. Near that, clusters get a tmpfs."""
    previous = tempfile.gettempdir()
    space = shutil.disk_usage(previous)
    if space.free > space.total * 0.15 or os.geteuid() != 0:  # only root runs images
        yield
        return
    with tempfile.TemporaryDirectory() as directory:
        subprocess.run(['mount', '-t', 'tmpfs', '-o', 'size=1g', 'images', directory], check=True)
        tempfile.tempdir = directory
        try:
            yield
        finally:
            tempfile.tempdir = previous
            try:
                for logs in pathlib.Path(directory).glob('*/logs'):  # only a failed cluster leaves them
                    print(f'kept: {shutil.copytree(logs, previous / logs.relative_to(directory))}')
            finally:
                subprocess.run(['umount', '-l', directory], check=True)
