"""pgbench on a local directory, on DRBD that was set up by hand, and on replicated volumes.

The machines are user-mode Linux, and their disks are in memory. The runs take turns.
"""
import argparse
import functools
import glob
import pathlib
import re
import statistics
import sys
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / 'test/system'))
from machines import sandbox  # noqa: E402
from machines.checks import Checks, eventually  # noqa: E402
from machines.guest import Guest, Kernel  # noqa: E402
from machines.ledger import copies  # noqa: E402
from machines.rig import Rig  # noqa: E402
from machines.software import Software, make_root  # noqa: E402

ROUNDS, SECONDS = 7, 6
VOLUMES = '/var/lib/synod/agent/volumes'
PLACES = {'local': '/srv/local', 'DRBD by hand': '/srv/hand', 'replicated': f'{VOLUMES}/plain',
          'replicated, synchronous': f'{VOLUMES}/flushed'}


def set_up_by_hand(pair: list[Guest]) -> None:
    """With DRBD's defaults, on the same kind of disk."""
    disks = [node.shell('fallocate -l 1G /srv/disk; losetup -f --show --direct-io=on /srv/disk') for node in pair]
    hosts = ''.join(f'on {node} {{ disk {disk}; address {node.address}:17999; }}' for node, disk in zip(pair, disks))
    for node in pair:
        node.write('/etc/drbd.conf', 'global { usage-count no; }\n'
                   f'resource hand {{ device minor 1; meta-disk internal; net {{ protocol C; }} {hosts} }}\n')
        node.shell('drbdadm create-md hand; drbdadm up hand')
    eventually(lambda: pair[0].shell('drbdadm cstate hand | grep Connected'))
    pair[0].shell('drbdadm new-current-uuid --clear-bitmap hand/0; drbdadm primary hand; mkdir /srv/hand /srv/local; '
                  'mkfs.ext4 -q -E nodiscard /dev/drbd1; mount -o noatime,noinit_itable /dev/drbd1 /srv/hand')


def with_postgres(node: Guest, root: str, place: str, script: str) -> str:
    programs = glob.glob('usr/lib/postgresql/*/bin', root_dir=root)[0]
    node.write('/srv/run', f"""install -d -o nobody {place}/pg; mount -t hostfs none /mnt -o {root}
        mount --rbind /dev /mnt/dev; mount -t tmpfs none /mnt/tmp; mount --bind {place}/pg /mnt/srv
        export PATH=/{programs}:$PATH PGDATA=/srv/data PGHOST=/tmp PGDATABASE=postgres
        chroot --userspec=nobody:nogroup /mnt sh -ec '{script}'""")
    return str(node.shell('unshare --mount sh -e /srv/run', timeout=600))


def pgbench(flags: str) -> str:
    return f'pg_ctl start -s -l /tmp/log -o "-k /tmp -c autovacuum=off"; pgbench {flags}; pg_ctl stop -s'


def prepare_places(rig: Rig, root: str) -> Guest:
    mounts = [{'key': 'volume', 'value': f'{name}:/{name}'} for name in ('plain', 'flushed')]
    rig.apply({'id': '/shop/bench', 'cmd': 'sleep 9000',
               'labels': {'synod.storage.replicas': '2', 'synod.storage.synchronous': 'flushed'},
               'container': {'type': 'DOCKER', 'docker': {'image': 'busybox', 'parameters': mounts}}}, user='ann')
    pair: list[Guest] = copies(rig, 'shop/bench')
    set_up_by_hand(pair)
    first, *others = PLACES.values()
    with_postgres(pair[0], root, first, f'initdb --no-locale -N; {pgbench("-iq -s 4")}')
    for place in others:
        pair[0].shell(f'cp -a --sparse=never {first}/pg {place}/; sync', timeout=600)
    return pair[0]


def measure(node: Guest, root: str) -> None:
    rates: dict[str, list[float]] = {name: [] for name in PLACES}
    for _ in range(ROUNDS):
        for name, place in PLACES.items():
            said = with_postgres(node, root, place, pgbench(f'-n -c 4 -T {SECONDS}'))
            rates[name].append(float(re.findall(r'tps = ([\d.]+)', said)[0]))
    for name, runs in rates.items():
        ratio = statistics.median(runs) / statistics.median(rates['DRBD by hand'])
        print(f'{name}: {statistics.median(runs):.0f} transactions a second ({min(runs):.0f} to {max(runs):.0f}), '
              f'{ratio:.2f} of DRBD by hand')


def run(root: str, rig: Rig, _: Checks) -> None:
    rig.up(control=1)
    rig.add_guests(2)
    measure(prepare_places(rig, root), root)


def prepare(software: Software, options: argparse.Namespace) -> Callable[[Rig, Checks], None]:
    software.kernel = Kernel.prepare(options.roots)
    return functools.partial(run, make_root(options.release, software.package, options.roots, 'postgresql'))


if __name__ == '__main__':
    sys.exit(sandbox.main_with(prepare))
