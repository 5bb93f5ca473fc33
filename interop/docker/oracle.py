#!/usr/bin/env python3
"""Does the work of day.py and serving.py with Docker and with Synod, and compares what was observed. A difference
must be in the manual's table, and each row of that table must be observed here or by random_sequences.py.

    oracle.py FOLDER [NAME...]      FOLDER has Compose and Traefik, and Debian's Docker unpacked in debian/
"""

import os
import pathlib
import re
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE / '../../test/system'))
import day  # noqa: E402
import serving  # noqa: E402
from cluster import Cluster  # noqa: E402
from compose_rig import Hub, image_of  # noqa: E402
from day import Engine  # noqa: E402
from docker_machine import Dockerd, enter_machine, image_files  # noqa: E402
from namespaces import Unavailable, run  # noqa: E402
from sequences.differences import INTENDED  # noqa: E402


def observe(engine: Engine, only: list[str]) -> dict[str, str]:
    for part in *day.PARTS, *serving.PARTS:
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
    stale = documented() - differing - set(INTENDED) if is_whole else set()
    if stale:
        print(f'the manual lists differences that were not observed: {sorted(stale)}')
    failed = len(differing - documented()) + len(stale)
    print(f'{len(docker) - len(differing)} the same, {len(differing & documented())} documented, {failed} failed')
    return 1 if failed else 0


def main(kept: str, *only: str) -> int:
    try:
        enter_machine(kept)
    except Unavailable as error:
        print(f'interop docker: skipped: {error}')
        return 77
    hub = Hub()
    hub.push('box', image_of(image_files(hub.directory), Cmd=['serve'], ExposedPorts={'80/tcp': {}}))
    variables = {'IMAGE': f'{hub.registry.host}/library/box', 'TRAEFIK': f'{kept}/bin/traefik'}
    try:
        with Dockerd(hub.directory) as daemon:
            engine = Engine([f'{kept}/bin/docker-compose'], f'{hub.directory}/theirs', variables, daemon.restart)
            docker = observe(engine, list(only))
        run('nft', 'flush', 'ruleset')
        with Cluster(os.environ['SYNOD'], coordinators=1, masters=1, agents=1, services=1) as cluster:

            def restart() -> None:
                cluster.run('down')
                cluster.up()

            variables['SYNOD_DIR'] = cluster.directory
            synod = observe(Engine([cluster.synod, 'compose'], f'{hub.directory}/ours', variables, restart), list(only))
    finally:
        hub.close()
    return compare(docker, synod, not only)


if __name__ == '__main__':
    sys.exit(main(*sys.argv[1:]))
