#!/usr/bin/env python3
"""What a restore extracts from a volume's archive is the tree that the task saw, for trees drawn from seeds.

In the live copy some files change between any two reads of the archive. Only they may differ, and they are named.
Earlier releases wrote and extracted with GNU tar, so each side is also tried against that.
"""
import argparse
import hashlib
import io
import os
import pathlib
import random
import socket
import stat
import struct
import subprocess
import sys
import tarfile
import tempfile

from namespaces import Unavailable, enter, run
from volume_export import applied

NAMES = ['a', 'a.b', 'a b', '-x', 'new\nline', 'é', 'e\u0301', '\udcff', 'n' * 60, 'm' * 200,
         '\n21 hdrcharset=BINARY\n']
ACL = struct.pack('<I', 2) + b''.join(struct.pack('<HHI', *entry) for entry in (
    (1, 7, 2**32 - 1), (2, 6, 70001), (4, 4, 2**32 - 1), (16, 6, 2**32 - 1), (32, 0, 2**32 - 1)))
CREATE = ['tar', '-c', '--format=pax', '--sparse', '--numeric-owner', '--xattrs', '--xattrs-include=*', '--acls', '.']
EXTRACT = ['tar', '-x', '--numeric-owner', '-p', '--xattrs', '--xattrs-include=*', '--acls']


def write_sparse(dice, path):
    with open(path, 'wb') as file:
        for _ in range(dice.randrange(4)):
            file.seek(dice.randrange(3_000_000), os.SEEK_CUR)
            file.write(dice.randbytes(dice.randrange(1, 400_000)))
        file.truncate(file.tell() + dice.choice((0, 1, 5_000_000)))


def draw_tree(dice, top, mounts):
    """Returns its regular files with one name."""
    directories, files, linked = [top], [], set()
    for number in range(dice.randrange(5, 40)):
        path = dice.choice(directories) / f'{dice.choice(NAMES)}{number}'
        kind = dice.choice(('file', 'file', 'sparse', 'sparse', 'directory', 'mount', 'link', 'hard', 'fifo', 'socket'))
        neighbors = [one for one in files if one.stat().st_dev == path.parent.stat().st_dev]
        if kind in ('directory', 'mount'):
            path.mkdir()
            directories.append(path)
            if kind == 'mount':
                run('mount', '-t', 'tmpfs', 'below', str(path))
                mounts.append(path)
        elif kind == 'link':
            path.symlink_to(dice.choice(('/etc', '../' + 'x' * 150, 'é')))
            continue
        elif kind == 'hard' and neighbors:
            linked.add(other := dice.choice(neighbors))
            path.hardlink_to(other)
            continue
        elif kind == 'fifo':
            os.mkfifo(path)
        elif kind == 'socket':
            with socket.socket(socket.AF_UNIX) as listener:
                listener.bind(f'{top}/socket{number}')
            continue
        else:
            files.append(path)
            if kind == 'sparse':
                write_sparse(dice, path)
            else:
                path.write_bytes(dice.randbytes(dice.choice((0, 1, 512, 700_000))))
        os.chown(path, dice.choice((0, 70001, 3_000_000_000)), dice.choice((0, 999)))
        path.chmod(dice.choice((0o600, 0o755, 0o4750, 0o1777)))
        if kind != 'fifo' and path.stat().st_dev == top.stat().st_dev and dice.random() < 0.3:
            for name in dice.sample(('user.a', 'user.ü %41', 'user.x=y'), 2):
                os.setxattr(path, name, dice.randbytes(dice.choice((0, 20))))
            os.setxattr(path, dice.choice(('system.posix_acl_access', 'system.posix_acl_default')[:1 + path.is_dir()]),
                        ACL)
    os.chown(top, 70001, 999)
    os.setxattr(top, 'system.posix_acl_default', ACL)
    return [one for one in files if one not in linked]


def tree_of(top):
    found, first_names = {}, {}
    for path in [top, *sorted(top.rglob('*'))]:
        facts, name = path.lstat(), path.relative_to(top)
        if stat.S_ISSOCK(facts.st_mode):
            continue
        content = None
        if stat.S_ISREG(facts.st_mode):
            content = (hashlib.sha1(path.read_bytes()).hexdigest(), facts.st_mtime_ns,
                       first_names.setdefault((facts.st_dev, facts.st_ino), name))
        elif path.is_symlink():
            content = os.readlink(path)
        attributes = {key: os.getxattr(path, key) for key in os.listxattr(path, follow_symlinks=False)}
        found[name] = oct(facts.st_mode), facts.st_uid, facts.st_gid, content, attributes
    return found


def change(dice, path):
    if not path.exists():
        return
    size = path.stat().st_size
    match dice.randrange(8):
        case 0:
            path.unlink()
        case 1 | 2 | 3:
            os.truncate(path, dice.choice((0, size // 2, max(size - 1, 0))))
        case _:
            with open(path, 'r+b') as file:
                file.seek(dice.randrange(size + 100_000))
                file.write(dice.randbytes(dice.randrange(1, 9000)))


def compare(synod, what, archive, wanted, scratch, but=()):
    for extract in [synod, 'export-volume', 'extract', '.'], EXTRACT:
        with tempfile.TemporaryDirectory(dir=scratch) as restored:
            extracted = subprocess.run(extract, input=archive, cwd=restored, capture_output=True)
            assert extracted.returncode == 0 and b'keyword' not in extracted.stderr, extracted.stderr
            got = tree_of(pathlib.Path(restored))
        wrong = {name: (wanted.get(name), got.get(name)) for name in {*wanted, *got} - {*but}
                 if wanted.get(name) != got.get(name)}
        assert not wrong, f'{what}, extracted by {extract[0]}: {wrong}'


def play(synod, seed, scratch, mounts):
    dice, volume = random.Random(seed), scratch / 'volume'
    volume.mkdir()
    files = draw_tree(dice, volume, mounts)
    changing, before = dice.sample(files, len(files) // 2), tree_of(volume)
    export = [synod, 'export-volume']

    first = b''
    with subprocess.Popen([*export, 'live', volume, scratch / 'index'], stdout=subprocess.PIPE) as live:
        while piece := live.stdout.read(150_000):
            first += piece
            for path in dice.sample(changing, min(2, len(changing))):
                change(dice, path)
    assert live.returncode == 0
    compare(synod, 'the live copy', first, before, scratch, but=[path.relative_to(volume) for path in changing])

    after = tree_of(volume)
    changes = subprocess.check_output([*export, 'changes', volume, scratch / 'index'])
    compare(synod, 'two passes', applied(first, changes), after, scratch)
    whole = subprocess.check_output([*export, 'changes', volume])
    compare(synod, 'the cold copy', whole, after, scratch)
    compare(synod, "GNU tar's copy", subprocess.check_output(CREATE, cwd=volume, stderr=subprocess.DEVNULL), after,
            scratch)
    assert extraction(synod, 'try', whole, scratch)[0] == 0
    used = sum(8192 + (path.lstat().st_blocks * 512 if len(os.fsencode(path.relative_to(volume))) < 98
                       else path.lstat().st_size) for path in volume.rglob('*'))
    assert len(whole) < used + 10_000, f'holes were filled: {len(whole)} bytes for {used}'


def extraction(synod, how, archive, scratch):
    """Returns its exit code, and the tree."""
    with tempfile.TemporaryDirectory(dir=scratch) as restored:
        done = subprocess.run([synod, 'export-volume', how, restored], input=archive, capture_output=True)
        return done.returncode, {str(name): facts for name, facts in tree_of(pathlib.Path(restored)).items()}


def archive_of(*entries):
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode='w', format=tarfile.PAX_FORMAT) as tar:
        for name, fields in entries:
            entry = tarfile.TarInfo(name)
            for field, value in fields.items():
                setattr(entry, field, value)
            tar.addfile(entry, io.BytesIO(b'x' * entry.size))
    return archive.getvalue()


def a_copy_names_the_file_that_changes(synod, scratch):
    for mode in 'changes', 'live':
        (scratch / 'rows').write_bytes(bytes(5_000_000))
        with subprocess.Popen([synod, 'export-volume', mode, scratch], stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              bufsize=0) as copy:
            first = copy.stdout.read(1)
            os.truncate(scratch / 'rows', 10)
            rest, said = copy.communicate()
        if mode == 'changes':
            assert copy.returncode == 1 and b'./rows has changed' in said, said
    with tarfile.open(fileobj=io.BytesIO(first + rest)) as tar:
        assert tar.getmembers()[-1].pax_headers['comment'] == 'changed=./rows'
    compare(synod, 'with that note', first + rest, tree_of(scratch), scratch, but=[pathlib.Path('rows')])


def nothing_outside_is_changed(synod, scratch):
    outside = scratch / 'outside'
    outside.mkdir()
    (outside / 'file').write_text('as it was')
    before = tree_of(outside)
    link, hard, data = {'type': tarfile.SYMTYPE}, {'type': tarfile.LNKTYPE}, {'size': 5, 'mode': 0o777, 'uid': 7}
    for entries in ([('../outside/file', data)], [(f'{outside}/file', data)],
                    [('a', {**link, 'linkname': str(outside)}), ('a/file', data)],
                    [('a', {**link, 'linkname': f'{outside}/file'}), ('a', data)],
                    [('a', {'type': tarfile.DIRTYPE, 'mode': 0o777}), ('a', {**link, 'linkname': str(outside)})],
                    [('a', {**hard, 'linkname': '../outside/file'})], [('a', {**hard, 'linkname': f'{outside}/file'})],
                    [('a', {**link, 'linkname': str(outside)}), ('b', {**hard, 'linkname': 'a/file'})]):
        _, tree = extraction(synod, 'extract', archive_of(*entries), scratch)
        assert tree_of(outside) == before, entries
        assert before[pathlib.Path('file')][3][:2] not in [facts[3][:2] for facts in tree.values() if facts[3]], entries


def a_path_may_have_any_length(synod, scratch):
    """Each level has a link to the top, one to the level above, and a mode and a time of its own."""
    def listing(top):
        fields = '%P %y %m %U %n %T@\\n'
        return sorted(subprocess.check_output(['find', top, '-mindepth', '1', '-printf', fields]).splitlines())

    volume, restored = scratch / 'volume', scratch / 'restored'
    volume.mkdir()
    restored.mkdir()
    (volume / 'z').write_text('rows')
    levels = [os.open(volume, os.O_RDONLY)]
    for name in ['d' * 250] * 15 + ['e' * 245] + ['f'] * 45 + ['g' * 250] * 20:
        os.close(os.open('own', os.O_CREAT, dir_fd=levels[-1]))
        os.mkdir(name, dir_fd=levels[-1])
        levels.append(os.open(name, os.O_RDONLY, dir_fd=levels[-1]))
        os.link('z', 'top', src_dir_fd=levels[0], dst_dir_fd=levels[-1])
        os.link('own', 'above', src_dir_fd=levels[-2], dst_dir_fd=levels[-1])
    for number, level in enumerate(levels):
        os.chown(level, 70000 + number, 999)
        os.chmod(level, (0o1777, 0o500)[number % 2])
        os.utime(level, (number, number))
        os.close(level)
    archive = subprocess.check_output([synod, 'export-volume', 'changes', volume])
    done = subprocess.run([synod, 'export-volume', 'extract', restored], input=archive, capture_output=True)
    assert done.returncode == 0, done.stderr[-100:]
    wrong = [(one[-60:], other[-60:]) for one, other in zip(listing(volume), listing(restored), strict=True)
             if one != other]
    assert not wrong, wrong[:3]
    outside = [('a', {'type': tarfile.SYMTYPE, 'linkname': str(volume)})]
    for way in 'a/', '../volume/':
        entries = *outside, ('b', {'type': tarfile.LNKTYPE, 'linkname': way + './' * 3000 + 'z'})
        assert extraction(synod, 'extract', archive_of(*entries), scratch)[0] == 1, way


def only_what_a_restore_has_set_aside_is_left_out(synod, scratch):
    def archived():
        archive = subprocess.check_output([synod, 'export-volume', 'changes', scratch])
        with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
            return {name.rpartition('-')[2] for name in tar.getnames()} - {'.'}

    for name, mode in ('ours', 0o700), ('open', 0o755), ('user', 0o700):
        (scratch / f'.synod@set-aside-{name}').mkdir(mode)
    os.chown(scratch / '.synod@set-aside-user', 70001, 999)
    (scratch / '.synod@set-aside-file').touch(0o700)
    assert archived() == {'ours', 'open', 'user', 'file'}, archived()
    run('mount', '--bind', str(scratch), str(scratch))
    try:
        assert archived() == {'open', 'user', 'file'}, archived()
    finally:
        run('umount', str(scratch))


def a_team_gains_no_privilege(synod, scratch):
    attributes = {'SCHILY.xattr.trusted.a': '1', 'SCHILY.xattr.user.a': '1'}
    archive = archive_of(('shell', {'mode': 0o6755, 'pax_headers': attributes}),
                         ('null', {'type': tarfile.CHRTYPE, 'devmajor': 1, 'devminor': 3}))
    code, tree = extraction(synod, 'extract-untrusted', archive, scratch)
    assert (code, {*tree}) == (0, {'.', 'shell'}), tree
    assert (tree['shell'][0], tree['shell'][4]) == ('0o100755', {'user.a': b'1'}), tree


def a_trial_fails_where_a_restore_does(synod, scratch):
    one = archive_of(('a', {'size': 5}))[:1024]
    for archive, code in ((one + bytes(512) + archive_of(('dump', {})), 0),  # GNU tar's stray block
                          (one + b'x' * 512 + one, 1), (archive_of(('a', {'size': 5000}))[:2048], 1), (b'', 1),
                          (archive_of(('a', {'type': tarfile.LNKTYPE, 'linkname': 'missing'})), 1)):
        for how in 'try', 'extract':
            got, tree = extraction(synod, how, archive, scratch)
            assert got == code and (code != 0 or 'dump' in tree), (how, got, tree, archive[:100])


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True, type=os.path.abspath)
    parser.add_argument('--seeds', type=int, default=25)
    options = parser.parse_args()
    try:
        if os.geteuid() != 0:
            raise Unavailable("only root gives files to other users")
        enter()
    except Unavailable as error:
        print(f'skipped: {error}')
        return 77
    for seed in range(options.seeds):
        print(f'seed {seed}', flush=True)
        with tempfile.TemporaryDirectory() as scratch:
            mounts = []
            try:
                play(options.synod, seed, pathlib.Path(scratch), mounts)
            finally:
                for path in reversed(mounts):
                    run('umount', str(path))
    for check in (a_copy_names_the_file_that_changes, nothing_outside_is_changed, a_team_gains_no_privilege,
                  a_trial_fails_where_a_restore_does, a_path_may_have_any_length,
                  only_what_a_restore_has_set_aside_is_left_out):
        with tempfile.TemporaryDirectory() as scratch:
            check(options.synod, pathlib.Path(scratch))
    return 0


if __name__ == '__main__':
    sys.exit(main())
