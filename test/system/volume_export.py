"""The two passes of `synod export-volume` give what tar makes of the changed directory, whatever has changed."""
import argparse
import io
import mmap
import os
import pathlib
import struct
import subprocess
import tarfile
import tempfile
import time

from cluster import wait_for

NAMES = ['a/x', 'a.b', 'a b/[x]*', 'b/x', 'linked/x', 'space ', 'space', 'new\nline', 'back\\slash', 'é', '\udcff',
         'n' * 200, 'gone', 'becomes-a-directory', 'hard', 'same-time', 'mapped', 'mode']
CHANGES = '''mv a c; mv b a; mv c b; mv linked real; ln -s real linked; rm gone becomes-a-directory
mkdir becomes-a-directory; echo new >becomes-a-directory/x; ln hard also; chmod 600 mode; echo more >>space
touch -r same-time time; printf X | dd of=same-time conv=notrunc; touch -r time same-time; mkfifo fifo
for file in large sparse; do printf X | dd of=$file bs=1 seek=3000000 conv=notrunc; done'''


def applied(first, changes):
    """By docs/formats/backup-repository.md."""
    stream, archive = io.BytesIO(changes), b''
    assert stream.readline() == b'SYNOD-CHANGES 1\n'
    while (kind := stream.read(1)) != b'E':
        size, = struct.unpack('>Q', stream.read(8))
        archive += stream.read(size) if kind == b'A' else first[struct.unpack('>Q', stream.read(8))[0]:][:size]
    return archive


def entries(archive):
    with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
        return [(one.name, one.type, one.mode, one.mtime, one.linkname,
                 one.isreg() and hash(tar.extractfile(one).read())) for one in tar]


def test(synod, scratch):
    def export(mode):
        return subprocess.check_output([synod, 'export-volume', mode, volume, scratch / 'index'])
    volume = scratch / 'volume'
    for name in *NAMES, 'large', 'sparse':
        (volume / name).parent.mkdir(parents=True, exist_ok=True)
        (volume / name).write_bytes(os.urandom(8_000_000 if name == 'large' else 1000))
    os.truncate(volume / 'sparse', 8_000_000)
    with open(volume / 'mapped', 'r+b') as file, mmap.mmap(file.fileno(), 0) as mapped:
        mapped[:3] = b'old'
        wait_for('files whose times count', lambda: time.time() > (volume / 'mapped').stat().st_ctime + 3.1)
        first = export('live')
        mapped[:3] = b'new'
    subprocess.run(['sh', '-ec', CHANGES], cwd=volume, check=True, capture_output=True)
    changes = export('changes')
    got = entries(applied(first, changes))
    wanted = entries(subprocess.check_output(['tar', '-cS', '--format=pax', '--sort=name', '.'], cwd=volume))
    assert got == wanted, set(got) ^ set(wanted)
    assert len(changes) < 150_000, len(changes)
    assert os.listdir(scratch) == ['volume']


if __name__ == '__main__':
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    with tempfile.TemporaryDirectory() as directory:
        test(parser.parse_args().synod, pathlib.Path(directory))
