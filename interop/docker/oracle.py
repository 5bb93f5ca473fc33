#!/usr/bin/python3
"""Does the work of day.py with Docker and with Synod, and compares what was observed. A difference must be in the
manual's table, and each row of that table must be observed.

    oracle.py FOLDER [NAME...]      FOLDER has Compose and Traefik, and Debian's Docker unpacked in debian/
"""

import contextlib
import glob
import os
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE / '../../test/system'))
from cluster import Cluster, wait_for  # noqa: E402
from compose_rig import Hub, busybox_files, image_of  # noqa: E402
from day import PARTS, Engine  # noqa: E402
from namespaces import Unavailable, enter, run  # noqa: E402

APPLETS = ('cat', 'tar', 'test', 'touch', 'wget', 'ping', 'id', 'ls')
CGROUP = f'synod-oracle-{os.getpid()}'


def lay_over_system(packages: str) -> None:
    """containerd writes to /opt."""
    for top in 'usr', 'etc', 'opt':
        for part in 'upper', 'work':
            os.makedirs(f'/run/layers/{top}/{part}')
        lower = ':'.join(filter(os.path.isdir, (f'/{top}', f'{packages}/{top}')))
        run(
            'mount',
            '-t',
            'overlay',
            'overlay',
            '-o',
            f'lowerdir={lower},upperdir=/run/layers/{top}/upper,workdir=/run/layers/{top}/work',
            f'/{top}',
        )


@contextlib.contextmanager
def docker_engine(directory: str) -> Iterator[None]:
    with open(f'{directory}/dockerd.log', 'wb') as log:
        daemon = subprocess.Popen(
            [
                '/usr/sbin/dockerd',
                f'--data-root={directory}/docker',
                '--storage-driver=vfs',
                f'--cgroup-parent=/{CGROUP}',
                '--exec-opt=native.cgroupdriver=cgroupfs',
            ],
            stdout=log,
            stderr=log,
        )
    try:
        wait_for(
            'dockerd',
            lambda: subprocess.run(['/usr/bin/docker', 'info'], capture_output=True, check=False).returncode == 0,
            90,
            0.5,
        )
        yield
    finally:
        daemon.terminate()
        daemon.wait(60)
        subprocess.run(['umount', '-R', f'{directory}/docker'], capture_output=True, check=False)
        for cgroup in glob.glob(f'/sys/fs/cgroup/{CGROUP}') + glob.glob(f'/sys/fs/cgroup/*/{CGROUP}'):
            with contextlib.suppress(OSError):
                os.rmdir(cgroup)


def observe(engine: Engine, only: list[str]) -> dict[str, str]:
    for part in PARTS:
        if not only or part.__name__ in only:
            part(engine)
    return engine.seen


def documented() -> set[str]:
    page = (HERE / '../../docs/from-compose.md').read_text()
    section = page.partition('## Differences from Docker')[2].partition('\n## ')[0]
    return set(re.findall(r'^\| ([^|]+) \|', section, re.MULTILINE)[2:])


def compare(docker: dict[str, str], synod: dict[str, str], is_whole: bool) -> int:
    differing = {name for name in docker if docker[name] != synod[name]}
    for name, seen in docker.items():
        verdict = 'same ' if name not in differing else 'known' if name in documented() else 'WRONG'
        print(f'{verdict} {name}: {seen!r}' + (f', Synod {synod[name]!r}' if name in differing else ''))
    stale = documented() - differing if is_whole else set()
    if stale:
        print(f'the manual lists differences that were not observed: {sorted(stale)}')
    failed = len(differing - documented()) + len(stale)
    print(f'{len(docker) - len(differing)} the same, {len(differing & documented())} documented, {failed} failed')
    return 1 if failed else 0


def main(kept: str, *only: str) -> int:
    os.environ['PATH'] += ':/usr/sbin:/sbin'
    os.environ['DOCKER_HOST'] = 'unix:///run/docker.sock'
    try:
        enter()
    except Unavailable as error:
        print(f'interop docker: skipped: {error}')
        return 77
    run('ip', 'link', 'set', 'lo', 'up')
    lay_over_system(f'{kept}/debian')
    for line in (
        'netns add out',
        'link add out type veth peer name eth0 netns out',
        'addr add 192.0.2.1/24 dev out',
        'link set out up',
        '-n out addr add 192.0.2.2/24 dev eth0',
        '-n out link set eth0 up',
    ):
        run('ip', *line.split())
    hub = Hub()
    files = {
        '/bin/': '0:0:755',  # Docker 20.10 makes implied directories private
        '/etc/': '0:0:755',
        **busybox_files(hub.directory),
        '/etc/passwd': 'root:x:0:0::/root:/bin/sh\napp:x:70:71::/home/app:/bin/sh\n',
    }
    files.update({f'/bin/{name}': files['/bin/sh'] for name in APPLETS})
    hub.push('box', image_of(files, Cmd=['serve'], ExposedPorts={'80/tcp': {}}))
    variables = {'IMAGE': f'{hub.registry.host}/library/box', 'TRAEFIK': f'{kept}/bin/traefik'}
    try:
        with docker_engine(hub.directory):
            docker = observe(Engine([f'{kept}/bin/docker-compose'], f'{hub.directory}/theirs', variables), list(only))
        run('nft', 'flush', 'ruleset')
        with Cluster(os.environ['SYNOD'], coordinators=1, masters=1, agents=1, services=1) as cluster:
            variables['SYNOD_DIR'] = cluster.directory
            synod = observe(Engine([cluster.synod, 'compose'], f'{hub.directory}/ours', variables), list(only))
    finally:
        hub.close()
    return compare(docker, synod, not only)


if __name__ == '__main__':
    sys.exit(main(*sys.argv[1:]))
