#!/usr/bin/env python3
"""The release files on fresh machines, used as docs/install.md and the tutorial say.

    installed.py (--files build/dist | --synod build/synod) --roots DIR [SYSTEM...]

glibc-2.34 runs the tarball with the oldest supported libraries. bookworm and trixie install the package, and then the
tarball. All three if none is named. With --synod the files are made first. Needs root, runc, debootstrap and
micromamba; exits with 77 where one is missing.
"""
import argparse
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tarfile
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / 'system'))
from cluster import Failed, wait_for  # noqa: E402
from machines.machine import Machine  # noqa: E402
from machines.sandbox import alone  # noqa: E402
from machines.software import make_root, told  # noqa: E402
from manual_examples import PRINTED_PORTS, ROOT, Shell, steps_of, web_app  # noqa: E402
from namespaces import Switch, Unavailable, enter  # noqa: E402
from old_system import make_old_root  # noqa: E402
from portable_test import BUILDER_IS_TOO_NEW  # noqa: E402

OLD = 'glibc-2.34'


class MachineShell(Shell):
    """Root's bash on a machine, in an empty directory. The machine has its own network, so ports stay as printed."""

    def __init__(self, machine: Machine) -> None:
        self.ports = {port: port for port in PRINTED_PORTS}
        self.directory = tempfile.TemporaryDirectory(dir=f'{machine.root}/root')
        self.path = pathlib.Path(self.directory.name)
        self.bash = subprocess.Popen([*machine.runc, 'exec', '--cwd', f'/root/{self.path.name}', machine.name, 'bash'],
                                     stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def __exit__(self, *_: object) -> None:
        # If runc were killed, nobody would reap its bash, and the machine could not stop.
        self.bash.stdin.close()
        self.bash.wait(timeout=60)
        self.directory.cleanup()


def follow_the_tutorial(machine: Machine, shell: Shell, manual: str) -> None:
    """The installed copy of it, with nothing replaced; then an installed example."""
    steps = steps_of(machine.read(f'{manual}/docs/tutorial.md'), replaced=())
    if not steps[0].command.startswith('synod up') or len(steps) < 20:
        raise Failed(f'the tutorial was not understood: {steps}')
    for step in steps:
        shell.check(step)
    shell.expect(f'cp -r {manual}/examples . && synod up --detach')
    web_app(shell)
    shell.expect('kill $! && synod down')
    print('  the tutorial and an example work', flush=True)


def use_old_libraries(machine: Machine) -> None:
    wait_for('the machine', lambda: machine.run('true').returncode == 0, interval=0.2)
    with MachineShell(machine) as shell:
        shell.expect('/lib64/libc.so.6', 'GNU C Library ... version 2.34.')
        shell.expect('tar -C /opt -xzf /root/files/*.tar.gz && mv /opt/synod-* /opt/synod')
        # Resolves every symbol at once, also those of the library and those that this test never calls.
        shell.expect('LD_BIND_NOW=1 LD_PRELOAD=/opt/synod/lib/synod/libmesos.so /opt/synod/bin/synod --version 2>err'
                     ' && cat err && test ! -s err', 'synod ...')
        shell.expect('export PATH=/opt/synod/bin:$PATH')
        follow_the_tutorial(machine, shell, '/opt/synod/share/doc/synod')
        shell.expect('export SYNOD_DIR=/var/tmp/secure && synod up --detach --secure')
        shell.expect('synod run --foreground -- echo over TLS', 'over TLS')
        shell.expect('synod down')
    print('  a cluster with TLS runs a task', flush=True)


def use_debian(machine: Machine) -> None:
    machine.wait_for_systemd()
    with MachineShell(machine) as shell:
        shell.expect('apt-get install --yes --no-install-recommends /root/files/*.deb')
        follow_the_tutorial(machine, shell, '/usr/share/doc/synod')
        shell.expect('(umask 077 && tar --no-same-permissions -xzf /root/files/*.tar.gz)')
        shell.expect('synod-*/install  # exits with 1', "install: Synod's Debian package is installed...")
        shell.expect('dpkg --purge synod && userdel synod && userdel synod-task && hash -r')

        shell.expect('synod-*/install && systemctl enable --now synod.target')
        wait_for('a cluster', lambda: machine.run('synod', 'status').returncode == 0, interval=0.5)
        shell.expect('synod run --foreground -- id -un', 'synod-task')
        shell.expect('echo "# mine" >>/etc/synod/synod.conf && synod-*/install')
        shell.expect("systemctl try-restart 'synod-*.service' && tail -n 1 /etc/synod/synod.conf", '# mine')
        shell.expect('synod run --foreground -- echo upgraded', 'upgraded')
    print('  the tarball installs a cluster under systemd, and upgrades it', flush=True)


def play(system: str, base: str, files: str) -> None:
    """In namespaces of its own."""
    enter()
    directory = tempfile.mkdtemp(prefix='synod_installed_')
    os.chmod(directory, 0o755)
    machine = Machine(1, base, directory, Switch([1]))
    try:
        shutil.copytree(files, f'{machine.root}/root/files', ignore=shutil.ignore_patterns('*.tar'))
        machine.start()
        (use_old_libraries if system == OLD else use_debian)(machine)
    finally:
        machine.end()
    told('sh', '-c', 'umount -R "$0"/*/root && rm -rf "$0"', directory)


def check_files(files: pathlib.Path) -> pathlib.Path:
    """The checksums hold, and the images have the manual. Returns the package."""
    checked = subprocess.run(['sha256sum', '--check', '--strict', 'SHA256SUMS'], cwd=files, stdout=subprocess.PIPE,
                             text=True, check=True).stdout
    names = [line.removesuffix(': OK') for line in checked.splitlines()]
    kinds = ('.deb', '.tar.gz', '.image.tar', '.zookeeper.tar')
    if len(names) != len(kinds) or not all(map(str.endswith, names, kinds)):
        raise Failed(f'SHA256SUMS names {names}')
    for name in names[2:]:
        with tarfile.open(files / name) as image:
            layer = json.load(image.extractfile('manifest.json'))[0]['Layers'][0]
            with tarfile.open(fileobj=image.extractfile(layer)) as root:
                root.getmember('./usr/share/doc/synod/docs/tutorial.md')
    print('the checksums hold, and the images have the manual', flush=True)
    return files / names[0]


def try_systems(files: str, roots: str, systems: list[str]) -> int:
    package = str(check_files(pathlib.Path(files)))
    failed = unavailable = False
    for system in systems:
        print(system, flush=True)
        try:
            base = make_old_root(roots) if system == OLD else make_root(system, package, roots, also='curl, python3')
        except Unavailable as error:
            print(f'  skipped: {error}', flush=True)
            unavailable = True
            continue
        failed |= alone('--files', files, '--roots', roots, '--base', base, system) != 0
    return 1 if failed else 77 if unavailable else 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    source = parser.add_mutually_exclusive_group(required=True)
    source.add_argument('--files', type=os.path.abspath)
    source.add_argument('--synod')
    parser.add_argument('--roots', required=True, type=os.path.abspath)
    parser.add_argument('--base', help=argparse.SUPPRESS)  # how it calls itself
    parser.add_argument('systems', nargs='*', default=[OLD, 'bookworm', 'trixie'])
    options = parser.parse_args()
    if options.base:
        play(options.systems[0], options.base, options.files)
        return 0
    if os.geteuid() != 0 or not shutil.which('runc'):
        print('skipped: this needs root and runc')
        return 77
    if options.files:
        return try_systems(options.files, options.roots, options.systems)
    if BUILDER_IS_TOO_NEW:
        print('skipped: release files are built on Debian 12')
        return 77
    with tempfile.TemporaryDirectory(prefix='synod_release_') as files:
        subprocess.run([ROOT / 'package/release', options.synod, '9.8.7', files], check=True)
        return try_systems(files, options.roots, options.systems)


if __name__ == '__main__':
    sys.exit(main())
