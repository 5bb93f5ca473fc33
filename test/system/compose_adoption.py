#!/usr/bin/env python3
"""The Compose projects of a running cluster of 0.6.0 become records, without a restart or the loss of a file.

    compose_adoption.py --synod PROGRAM --old PROGRAM

`./dev chaos --upgrade` leaves the old program in build/released. Needs root; 77 without.
"""
import argparse
import os
import pathlib
import signal
import sys
from typing import Any

from cluster import Cluster, wait_for, why_no_images
from compose_daily import Compose, Day
from compose_data import inside, project
from compose_lifetimes import BOX, MAIN
from compose_projects import FILES, records
from compose_rig import Hub, expect, expect_in, image_of
from images import SKIPPED, enter_network
from upgrade_cluster import install

KEEPER = {**BOX, 'volumes': ['data:/data', '/scratch']}
MARK, READ = 'echo kept | tee /own /data/f /scratch/f', 'cat /own /data/f /scratch/f'


def deploy(d: Day) -> dict[str, Compose]:
    d.hub.write('old', {'key': 'word'})
    edge = {'default': {'external': True, 'name': 'old_back'}}
    projects = {
        'old': d.compose('old', (pathlib.Path(__file__).with_name('compose_0_5_0') / 'compose.yaml').read_text()),
        'guest': project(d, 'guest', {'a': BOX}, networks=edge),
        'stack': project(d, 'stack', {'a': {**BOX, 'deploy': {'update_config': {'order': 'start-first'}}}}),
        **{name: project(d, name, {'db': KEEPER}, volumes={'data': {}}) for name in ('my_app', 'stopped', 'gone')},
    }
    for name, compose in projects.items():
        compose('up', '-d')
        if name not in ('guest', 'stack'):
            inside(compose, 'db', MARK)
    projects['stopped']('stop')
    projects['gone']('down')
    return projects


def upgrade(cluster: Cluster, new: str) -> None:
    """The supervisor starts each server again, by the program that lies there now."""
    def is_back(old: dict[str, Any]) -> bool:
        now = next(one for one in cluster.file()['processes'] if one['id'] == old['id'])
        return now['pid'] not in (0, old['pid']) and bool((cluster.try_status() or {}).get('health', {}).get('ok'))
    install(new, cluster.synod)
    for process in cluster.file()['processes']:
        os.kill(process['pid'], signal.SIGTERM)
        wait_for(f'the new {process["id"]}', lambda process=process: is_back(process), 90, 0.5)


def adopt(d: Day, new: str) -> None:
    projects = deploy(d)
    running = [projects[name] for name in ('old', 'guest', 'stack', 'my_app')]

    def containers() -> dict[str, object]:
        return {name: row['ID'] for compose in running for name, row in compose.containers().items()}
    before = containers()
    expect('containers', len(before), 6)
    upgrade(d.c, new)
    for compose in running:
        d.synod('apply', compose.directory)
        compose('up', '-d')
    expect('after apply and up', containers(), before)
    expect('records', [row['group'] for name in ('old', 'my_app') for row in records(d, name)], ['/old', '/my-app'])
    expect('a shared network', inside(projects['guest'], 'a', 'wget -qO- db'), ['db'])
    project(d, 'my-app', {'db': KEEPER}, volumes={'data': {}})('down', '-v')
    for name, words in ('old', ['restart', 'db']), ('my_app', ['restart']), ('stopped', ['up', '-d']):
        projects[name](*words)
        expect(f'the files of {name}', inside(projects[name], 'db', READ), ['kept'] * 3)
    projects['gone']('up', '-d')
    expect('the volumes after down', inside(projects['gone'], 'db', 'cat /data/f /scratch/f'), ['kept'] * 2)
    expect_in(projects['old']('down', '-v'), 'old_data was removed')
    expect('after down', ('/old/key' in d.synod('secret', 'ls'), records(d, 'old')), (False, []))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    for flag in '--synod', '--old':
        parser.add_argument(flag, required=True, type=os.path.abspath)
    options = parser.parse_args()
    enter_network()
    if os.geteuid() != 0:
        print('skipped: not root')
        return SKIPPED
    hub = Hub()
    try:
        hub.push('box', image_of(FILES, Cmd=['sh', '-c', MAIN]))
        install(options.old, f'{hub.directory}/synod')
        with Cluster(f'{hub.directory}/synod', coordinators=1, masters=1, agents=1, services=1) as cluster:
            if why_not := why_no_images(cluster.addresses('agent')):
                print(f'skipped: {why_not}')
                return SKIPPED
            adopt(Day(cluster, hub), options.synod)
    finally:
        hub.close()
    print('the projects were adopted')
    return 0


if __name__ == '__main__':
    sys.exit(main())
