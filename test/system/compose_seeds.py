#!/usr/bin/python3
"""When local files may replace those in a volume of a portable project, and who may read an upload.

    compose_seeds.py --synod PROGRAM [--only NAME,...]

Needs root; 77 without, or where images cannot be run.
"""
import json
import os
import shutil
import sys

from cluster import Cluster, why_no_images
from compose_daily import Compose, Day
from compose_rig import Hub, busybox_files, expect, expect_in, image_of
from image_space import room_for_images
from images import SKIPPED, enter_network
from reported import parse_options, run_checks


def project(day: Day, name: str, files: dict[str, str], **mounts: list[str]) -> Compose:
    day.hub.write(name, files)
    return day.compose(name, json.dumps({'services': {
        service: {'image': 'box', 'volumes': volumes} for service, volumes in mounts.items()}}))


def a_checkout_without_the_directory_keeps_the_data(day: Day) -> None:
    compose = project(day, 'fresh', {'data/photo': ''}, a=['.:/app:ro', './data:/data'])
    compose('up', '-d', '--portable')
    shutil.rmtree(f'{compose.directory}/data')
    compose('up', '-d')
    expect('the files', day.inside('fresh/a', 'ls /data'), ['photo'])
    compose('down')


def converted_data_is_only_replaced_on_request(day: Day) -> None:
    compose = project(day, 'converted', {'data/.gitkeep': ''}, a=['./data:/data'])
    compose('up', '-d')
    day.inside('converted/a', 'touch /data/photo')
    compose('up', '-d', '--portable')
    os.rename(f'{compose.directory}/data/photo', f'{compose.directory}/data/sample')
    for flags, name in ((), 'photo'), (('--overwrite', 'data'), 'sample'):
        compose('up', '-d', *flags)
        expect('the files', day.inside('converted/a', 'ls /data'), [name])
    compose('down')


def a_shared_file_stays_shared(day: Day) -> None:
    compose = project(day, 'shared', {'db': 'one'}, a=['./db:/db'], b=['./db:/db'])
    compose('up', '-d', '--portable')
    for text, services in ('two', 'ab'), ('three', 'a'):
        day.hub.write('shared', {'db': text})
        compose('up', '-d', *services)
    day.inside('shared/b', 'echo +row >>/db')
    expect('the file', day.inside('shared/a', 'cat /db'), ['two+row'])
    compose('down')


def a_forgotten_file_can_be_added(day: Day) -> None:
    compose = project(day, 'late', {}, a=['./app.conf:/app.conf'])
    compose('up', '-d', '--portable')
    day.hub.write('late', {'app.conf': 'a=1'})
    compose('up', '-d')
    os.remove(f'{compose.directory}/app.conf')
    compose('up', '-d')
    expect('the file', day.inside('late/a', 'cat /app.conf'), ['a=1'])
    compose('down')


def debug_opens_no_image_of_another_namespace(day: Day) -> None:
    pay, shop = day.compose('pay', 'services: {a: {build: src}}'), project(day, 'shop', {}, a=[])
    day.hub.write('pay', {'src/Dockerfile': 'FROM box\nCOPY x /', 'src/x': 'private'})
    for compose in pay, shop:
        compose('up', '-d', '--portable')
    image = json.loads(day.c.run('inspect', 'pay/a', '-o', 'json').stdout)['container']['docker']['image']
    out = day.c.run('debug', 'shop/a', '--image', image, '--', 'sh', '-c', 'cat /x', check=False)
    expect_in(out.stdout + out.stderr, 'needs an image of a registry')
    for compose in pay, shop:
        compose('down')


def main() -> int:
    options = parse_options()
    enter_network()
    if os.geteuid() != 0:
        print('skipped: not root')
        return SKIPPED
    hub = Hub()
    try:
        hub.push('box', image_of(busybox_files(hub.directory), Cmd=['serve']))
        with room_for_images(), Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
            if why_not := why_no_images(cluster.addresses('agent')):
                print(f'skipped: {why_not}')
                return SKIPPED
            run_checks(options, Day(cluster, hub), a_checkout_without_the_directory_keeps_the_data,
                       converted_data_is_only_replaced_on_request, a_shared_file_stays_shared,
                       a_forgotten_file_can_be_added, debug_opens_no_image_of_another_namespace)
    finally:
        hub.close()
    return 0


if __name__ == '__main__':
    sys.exit(main())
