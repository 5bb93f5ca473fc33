"""Remembers which inputs clang-tidy has passed, across clones. Findings are never cached."""
import functools
import hashlib
import os
import pathlib
import shlex
import shutil
import subprocess


@functools.cache
def digest(path: str) -> str:
    return hashlib.sha256(pathlib.Path(path).read_bytes()).hexdigest()


def pass_marker(tidy: str, root: str, flags: list[str], paths: list[str], settings: list[str]) -> pathlib.Path | None:
    """A file that exists if this check has passed before. None if the inputs are unknown.

    Its name covers the program, the `settings` files, the flags, and every file that `paths` include.
    """
    program, compiler = shutil.which(tidy), shutil.which(tidy.replace('clang-tidy', 'clang++'))
    if program is None or compiler is None:
        return None
    rule = subprocess.run([compiler, '-M', '-D__clang_analyzer__', *flags, '-xc++', '-'], capture_output=True,
                          text=True, input=''.join(f'#include "{root}/{path}"\n' for path in paths), check=False)
    if rule.returncode != 0:
        return None
    try:
        included = shlex.split(rule.stdout.replace('\\\n', ' '))[1:]
        inputs = [*flags, *paths, *included, *map(digest, [program, *settings, *included])]
    except (OSError, ValueError):  # a path that make quotes differently
        return None
    key = hashlib.sha256('\0'.join(inputs).replace(root, '.').encode()).hexdigest()
    return pathlib.Path(os.environ.get('XDG_CACHE_HOME') or pathlib.Path.home() / '.cache', 'synod', 'tidy', key)
