#!/usr/bin/env python3
"""The last commit, cloned from a file:// URL, installs with `./dev install`; the result works without the clone.

It has only Debian's programs and the build tools of docs/install.md, fetched as printed there, and builds everything
once more. Exits with 77 outside a git repository, and without micromamba.
"""
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / 'system'))
from cluster import Cluster, Failed  # noqa: E402

ROOT = pathlib.Path(__file__).resolve().parents[2]


def git(directory: pathlib.Path, *words: str) -> str:
    return subprocess.check_output(['git', '-C', directory, *words], text=True).strip()


def with_build_tools(folder: pathlib.Path, command: str, cwd: pathlib.Path) -> None:
    page = (ROOT / 'docs/install.md').read_text()
    recipe = re.search(r'## Build tools\n.*?```sh\nT=\S+(.*?)```', page, re.DOTALL)[1]
    script = f'micromamba() {{ {shutil.which("micromamba")} --quiet "$@"; }}\nT={folder}{recipe}{command}'
    subprocess.run(['bash', '-ec', script], cwd=cwd, env={**os.environ, 'PATH': '/usr/sbin:/usr/bin'}, check=True)


def main() -> int:
    if not (ROOT / '.git').exists() or not shutil.which('micromamba'):
        print('skipped: this needs a git repository and micromamba')
        return 77
    with tempfile.TemporaryDirectory(prefix='synod_clone_') as name:
        directory = pathlib.Path(name)
        clone, prefix = directory / 'synod', directory / 'prefix'
        commit = git(ROOT, 'rev-parse', '--short=12', 'HEAD')
        git(directory, 'clone', '--quiet', '--depth=1', ROOT.as_uri(), 'synod')
        with_build_tools(directory / 'tools', f'./dev install --prefix {prefix}', clone)
        if changed := git(clone, 'status', '--porcelain'):
            raise Failed(f'the installation changed the clone:\n{changed}')
        shutil.rmtree(clone)
        shutil.rmtree(directory / 'tools')

        if commit.encode() not in (prefix / 'bin/synod').read_bytes():
            raise Failed(f'the installed program was not built from {commit}')
        with Cluster(prefix / 'bin/synod', coordinators=1, masters=1, agents=1, services=1) as cluster:
            cluster.run('validate', f'{prefix}/share/doc/synod/examples/web.yaml')
            if (printed := cluster.run('run', '--foreground', '--', 'echo', 'cloned').stdout) != 'cloned\n':
                raise Failed(f'a task printed {printed!r}')
    print('a clone installs, and the installation runs a task')
    return 0


if __name__ == '__main__':
    sys.exit(main())
