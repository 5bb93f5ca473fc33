"""This machine's Java, for the rig, which reaches no registry and no mirror."""
import collections
import contextlib
import os
import pathlib
import re
import shutil
from collections.abc import Iterable

from cluster import Failed
from image_registry import Image, shell_files, with_libraries

HOME = pathlib.Path(shutil.which('java') or 'java').resolve().parents[1]
PROGRAMS = ('bash cat chmod cp date df dirname du env find head id kill ln ls mkdir mv readlink rm setsid sleep stat '
            'timeout yes getconf hostname').split()


def java_files(home: pathlib.Path = HOME) -> list[pathlib.Path]:
    paths = [path for folder in ('bin', 'conf', 'lib') for path in (home / folder).rglob('*') if path.is_file()]
    return [home / 'release', *(path for path in paths if path.name != 'src.zip')]


def all_run_java(release: int, pids: Iterable[int], at_least: int) -> None:
    """Of these processes so many are JVMs, and none of another release."""
    found: collections.Counter[int] = collections.Counter()
    for pid in pids:
        with contextlib.suppress(OSError):  # it has ended
            program = pathlib.Path(f'/proc/{pid}/exe').readlink()
            if program.name == 'java':
                about = pathlib.Path(f'/proc/{pid}/root{program.parents[1]}/release').read_text()
                found[int(re.findall(r'JAVA_VERSION="(\d+)', about)[0])] += 1
    if set(found) != {release} or found[release] < at_least:
        raise Failed(f'JVMs by release: {dict(found)}')


def java_image(more: dict[str, str], variables: tuple[str, ...] = (), **config: object) -> Image:
    files = shell_files(*PROGRAMS) | {'/tmp/': '0:0:1777', '/bin/bash': 'file:/bin/bash'}
    for path in java_files():
        files[str(path)] = f'file:{path}'
        for library in with_libraries(str(path))[1:] if path.suffix == '.so' or path.name == 'java' else []:
            files.setdefault(os.path.normpath(library), f'file:{library}')
    environment = [f'PATH={HOME}/bin:/usr/bin:/bin', f'JAVA_HOME={HOME}', *variables]
    return Image({'Env': environment, **config}, [files | more])
