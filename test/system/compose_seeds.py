#!/usr/bin/env python3
"""When local files may replace those in a volume of a portable project, and who may read an upload.

    compose_seeds.py --synod PROGRAM [--only NAME,...]

Needs root; 77 without, or where images cannot be run.
"""
import glob
import json
import os
import shutil
import signal
import struct
import subprocess
import sys

from cluster import Cluster, wait_for, why_no_images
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


def a_conversion_keeps_extended_attributes(day: Day) -> None:
    compose = project(day, 'attributes', {'data/file': ''}, a=['./data:/data'])
    compose('up', '-d')
    entries = (1, 6, 0xffffffff), (2, 4, 1234), (4, 4, 0xffffffff), (16, 4, 0xffffffff), (32, 0, 0xffffffff)
    acl = struct.pack('<I', 2) + b''.join(struct.pack('<HHI', *entry) for entry in entries)
    kept = ('.', 'user.id', b'top'), ('file', 'user.id', b'file'), ('file', 'system.posix_acl_access', acl)
    for path, name, value in kept:
        os.setxattr(f'{compose.directory}/data/{path}', name, value)
    compose('up', '-d', '--portable')
    volume, = glob.glob(f'{day.c.directory}/*/volumes/attributes.data-*')
    for path, name, value in kept:
        expect(f'{name} of {path}', os.getxattr(f'{volume}/{path}', name), value)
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


def with_script(day: Day, name: str, script: str) -> Compose:
    """b runs the script. a shares its directory."""
    day.hub.write(name, {'data/conf': 'one', 'data/log': ''})
    service = {'image': 'box', 'volumes': ['./data:/data']}
    command = ['sh', '-c', f'{script}; touch /ready; sleep 9999 & wait']
    return day.compose(name, json.dumps({'services': {'a': service, 'b': {**service, 'command': command}}}))


def a_refresh_loses_no_write_to_an_open_file(day: Day) -> None:
    compose = with_script(day, 'open', 'exec 3>>/data/log; trap "echo last >&3; exit" TERM')
    compose('up', '-d', '--portable')
    day.inside('open/b', 'until ls /ready; do sleep 1; done')
    day.hub.write('open', {'data/conf': 'two'})
    compose('up', '-d', 'a')
    compose('up', '-d')
    expect('the files', day.inside('open/a', 'cat /data/log /data/conf'), ['last', 'one'])
    compose('down')


def an_earlier_version_leaves_the_files_alone(day: Day) -> None:
    compose = project(day, 'back', {'data/conf': 'one'}, a=['./data:/data'])
    compose('up', '-d', '--portable')
    day.hub.write('back', {'data/conf': 'two'})
    compose('up', '-d')
    day.c.run('rollback', 'back/a')
    expect('the file', day.inside('back/a', 'cat /data/conf'), ['two'])
    compose('down')


def a_new_mode_is_deployed(day: Day) -> None:
    compose = project(day, 'mode', {'bin/run': ''}, a=['./bin:/data'])
    compose('up', '-d', '--portable')
    for mode in '755', '700':  # the second time after `down`
        os.chmod(f'{compose.directory}/bin/run', int(mode, 8))
        compose('up', '-d')
        expect('the mode', day.inside('mode/a', 'stat -c %a /data/run'), [mode])
        expect_in(compose('up', '-d'), 'keeps its data')
        compose('down')


def a_global_service_needs_ro(day: Day) -> None:
    for mode, text, said, wanted in (('rw', 'one', 'is filled', 'one'), ('rw', 'two', 'add :ro', 'one'),
                                     ('ro', 'two', 'read-only', 'two')):
        compose = day.compose('each', 'services: {a: {image: box, volumes: ["./src:/src:%s"], '
                                      'deploy: {mode: global}}}' % mode)
        day.hub.write('each', {'src/x': text})
        expect_in(compose('up', '-d', '--portable'), said)
        expect('the file', compose('exec', '-T', 'a', 'sh', '-c', 'cat /src/x'), wanted)
    compose('down')


def ro_frees_a_path_without_data(day: Day) -> None:
    compose = project(day, 'ro', {'conf/a': '', 'data/a': ''}, a=['./conf:/conf', './data:/data'])
    compose('up', '-d', '--portable')
    day.inside('ro/a', 'touch /data/b')
    project(day, 'ro', {}, a=['./conf:/conf:ro', './data:/data:ro'])
    expect_in(compose('up', '-d'), './conf: read-only', './data: the volume')
    expect('the files', day.inside('ro/a', 'ls /conf; ls /data'), ['a', 'a', 'b'])
    compose('down')


def is_running(day: Day, app: str) -> bool:
    return [phase for phase, _ in day.instances(app).values()] == ['running']


def a_failed_conversion_starts_its_services_again(day: Day) -> None:
    compose = with_script(day, 'failed', 'trap "touch /data/stopped; exit" TERM')
    compose('up', '-d')
    day.inside('failed/b', 'until ls /ready; do sleep 1; done')
    day.hub.write('failed', {'bin/tar': f'#!/bin/sh\n[ ! -e {compose.directory}/data/stopped ] || exit 2\n'
                                        f'exec {shutil.which("tar")} "$@"'})
    os.chmod(f'{compose.directory}/bin/tar', 0o755)
    compose.env['PATH'] = f'{compose.directory}/bin:{compose.env["PATH"]}'
    compose('up', '-d', '--portable', code=1)
    wait_for('the services', lambda: is_running(day, 'failed/a') and is_running(day, 'failed/b'))
    compose('down')


def a_broken_service_keeps_no_other_stopped(day: Day) -> None:
    day.hub.write('broken', {'data/conf': 'one'})
    service = {'image': 'box', 'volumes': ['./data:/data']}
    compose = day.compose('broken', json.dumps({'services': {'b': service, 'a': {
        **service, 'command': ['sh', '-c', 'mkdir /tmp/ran && exec serve'],
        'healthcheck': {'test': 'true', 'interval': '1s'}}}}))
    compose('up', '-d', '--portable')
    day.hub.write('broken', {'data/conf': 'two', 'bin/tar': f'''#!/bin/sh
        export SYNOD_DIR={day.c.directory}
        {day.c.synod} ps broken/b -o json | grep -q '"phase": *"running"' || exit 2
        exec {shutil.which("tar")} "$@" '''})
    os.chmod(f'{compose.directory}/bin/tar', 0o755)
    compose.env['PATH'] = f'{compose.directory}/bin:{compose.env["PATH"]}'
    compose('up', '-d', code=1)
    wait_for('the other service', lambda: is_running(day, 'broken/b'))
    compose('down')


def a_pause_starts_what_an_earlier_one_has_stopped(day: Day) -> None:
    compose = project(day, 'twice', {}, a=[])
    compose('up', '-d')

    def pause(**fields: object) -> None:
        subprocess.run(['curl', '-sfo', '/dev/null', '--json',
                        json.dumps({'group': '/twice', 'name': 'twice', 'stop': ['/twice/a'], **fields}),
                        f'http://{day.c.addresses("services")[0]}/synod/v1/projects/operations'], check=True)
    pause(start=['/twice/a'], pause_seconds=120)
    wait_for('its stop', lambda: not is_running(day, 'twice/a'))
    pause(pause_seconds=1)  # as by an `up` that finds it stopped
    wait_for('its start', lambda: is_running(day, 'twice/a'))
    compose('down')


def a_global_writer_is_converted(day: Day) -> None:
    day.hub.write('all', {'data/log': ''})
    compose = day.compose('all', json.dumps({'services': {'a': {
        'image': 'box', 'volumes': ['./data:/data'], 'deploy': {'mode': 'global'},
        'command': ['sh', '-c', 'trap "echo last >>/data/log; exit" TERM; sleep 9999 & wait']}}}))
    compose('up', '-d')
    day.hub.write('all', {'bin/tar': f'#!/bin/sh\n[ ! -s {compose.directory}/data/log ] || exit 2\n'
                                     f'exec {shutil.which("tar")} "$@"'})
    os.chmod(tar := f'{compose.directory}/bin/tar', 0o755)
    compose.env['PATH'] = f'{compose.directory}/bin:{compose.env["PATH"]}'
    compose('up', '-d', '--portable', code=1)
    wait_for('the service', lambda: is_running(day, 'all/a'))
    os.remove(tar)
    compose('up', '-d', '--portable')
    expect('the file', compose('exec', '-T', 'a', 'sh', '-c', 'cat /data/log').split(), ['last', 'last'])
    compose('down')


def a_start_during_a_copy_loses_no_write(day: Day) -> None:
    """tar starts a once it has read the files of the stopped services for the last time."""
    for name, flags, reads in ('conversion', [], 1), ('refresh', ['--portable'], 2):
        compose = with_script(day, name, 'true')
        compose('up', '-d', *flags)
        here, path = compose.directory, compose.env['PATH']
        day.hub.write(name, {'data/conf': 'two', 'bin/tar': f'''#!/bin/sh
            {shutil.which("tar")} "$@" || exit
            exec >&2
            export SYNOD_DIR={day.c.directory}
            {day.c.synod} ps {name}/b -o json | grep -q '"phase": *"running"' && exit 0
            echo >>{here}/reads
            [ $(wc -l <{here}/reads) = {reads} ] || exit 0
            {day.c.synod} scale {name}/a 1 && {day.c.synod} exec {name}/a -- sh -c 'echo row >/data/log' '''})
        os.chmod(f'{here}/bin/tar', 0o755)
        compose.env['PATH'] = f'{here}/bin:{path}'
        expect_in(compose('up', '-d', '--portable', code=1), 'epeat the command')
        compose.env['PATH'] = path
        wait_for('the other service', lambda: is_running(day, f'{name}/b'))
        compose('up', '-d', '--portable')
        expect('the file', day.inside(f'{name}/a', 'cat /data/log'), ['row'])
        compose('down')


def a_conditional_import_spares_a_running_service(day: Day) -> None:
    compose = day.compose('spared', 'services: {a: {image: box, volumes: ["v:/v"]}}\nvolumes: {v: }')
    compose('up', '-d')
    compose('stop')

    def call(rest: str, *words: str) -> str:
        return subprocess.check_output(
            ['curl', '-s', *words, f'{day.c.addresses("services")[0]}/synod/v1/volume-operations{rest}'], text=True)
    begun = json.loads(call('', '--json', json.dumps(
        {'kind': 'import', 'yes': True, 'volume': 'spared_v', 'path': '/spared', 'if_stopped': True})))
    expect(str(begun), begun.get('step'), 'uploading')
    compose('start')
    wait_for('its failure', lambda: 'spared/a has just begun' in call(f'/{begun["id"]}'))
    compose('down')


def a_pause_ends_without_its_client(day: Day) -> None:
    compose = project(day, 'pause', {}, a=[])
    compose('up', '-d')
    before = day.instances('pause/a')

    def post(query: str, **fields: object) -> dict[str, str]:
        return json.loads(subprocess.check_output([
            'curl', '-s', '--json', json.dumps({'group': '/pause', 'name': 'pause', **fields}),
            f'http://{day.c.addresses("services")[0]}/synod/v1/projects/operations{query}']))
    pause = post('', stop=['/pause/a'], start=['/pause/a'], pause_seconds=1)
    expect(str(pause), pause.get('state'), 'running')
    wait_for('a new task', lambda: day.instances('pause/a') != before and is_running(day, 'pause/a'))
    expect_in(post(f'?paused={pause["id"]}')['message'], 'its services were started')
    compose('down')


def a_project_stays_with_an_agent_that_is_away(day: Day) -> None:
    compose = project(day, 'away', {'data/row': ''}, a=['./data:/data'])
    expect_in(compose('up', '-d', '--portable'), '(agent a1)')
    agent = next(one['pid'] for one in day.c.file()['processes'] if one['id'] == 'a1')
    os.kill(agent, signal.SIGSTOP)
    try:
        wait_for('its loss', lambda: 'unreachable' in [one['state'] for one in day.c.status()['agents']], 120, 1)
        expect_in(day.c.run('plan', compose.directory, check=False).stdout, '(agent a1)')
    finally:
        os.kill(agent, signal.SIGCONT)
    wait_for('its return', lambda: is_running(day, 'away/a'), 60)
    compose('down')


def another_checkout_deletes_no_file(day: Day) -> None:
    compose = project(day, 'clone', {'media/README': '', 'media/a photo': '', 'conf': 'a=1'},
                      a=['./media:/media', './conf:/conf:ro', './never:/never:ro'])
    compose('up', '-d', '--portable')
    os.remove(f'{compose.directory}/media/a photo')
    expect_in(compose('up', '-d'), '"a photo" does not exist here')
    os.remove(f'{compose.directory}/conf')
    expect_in(compose('up', '-d', code=1), './conf does not exist here')
    expect('the files', day.inside('clone/a', 'cat "/media/a photo" /conf'), ['a=1'])
    day.hub.write('clone', {'conf': 'a=1'})
    compose('up', '-d', '--overwrite', 'media')
    expect('the files', day.inside('clone/a', 'ls /media'), ['README'])
    compose('down')


def a_conversion_includes_every_profile_with_data(day: Day) -> None:
    compose = day.compose('part', 'services: {a: {image: box, volumes: ["./a:/d"]}, '
                                  'b: {image: box, profiles: [x], volumes: ["./b:/d"]}}')
    compose('--profile', 'x', 'up', '-d')
    day.inside('part/b', 'touch /d/row')
    compose('--profile', 'x', 'down')
    expect_in(compose('up', '-d', '--portable', code=1), 'b has data in its bind mounts')
    compose('--profile', 'x', 'up', '-d', '--portable')
    expect('the files', day.inside('part/b', 'ls /d'), ['row'])
    compose('--profile', 'x', 'down')


def an_emptied_volume_stays_empty_elsewhere(day: Day) -> None:
    compose = project(day, 'inbox', {'data/order': ''}, a=['./data:/data'])
    compose('up', '-d', '--portable')
    day.inside('inbox/a', 'rm /data/order')
    day.c.run('volume', 'move', 'inbox', 'a2')
    wait_for('the service', lambda: is_running(day, 'inbox/a'))
    expect('the files', day.inside('inbox/a', 'ls /data; echo end'), ['end'])
    compose('down')


def a_conversion_leaves_no_detached_run_behind(day: Day) -> None:
    compose = project(day, 'runs', {'data/row': ''}, a=['./data:/data'])
    compose('up', '-d')
    compose('run', '-d', 'a')
    expect_in(compose('up', '-d', '--portable', code=1), 'would keep writing')
    compose('down', '--remove-orphans')


def a_stop_during_a_pause_strands_no_other_service(day: Day) -> None:
    compose = project(day, 'two', {}, a=[], b=[])
    compose('up', '-d')

    def post(**fields: object) -> str:
        return subprocess.check_output([
            'curl', '-s', '--json', json.dumps({'group': '/two', 'name': 'two', **fields}),
            f'http://{day.c.addresses("services")[0]}/synod/v1/projects/operations'], text=True)
    post(stop=['/two/a', '/two/b'], start=['/two/a', '/two/b'], pause_seconds=120)
    expect_in(post(stop=['/two/a']), 'is copying its files')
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


def a_file_that_becomes_a_directory_follows_no_link(day: Day) -> None:
    compose = project(day, 'grown', {'conf': 'one'}, a=['./conf:/conf'])
    compose('up', '-d', '--portable')
    os.remove(f'{compose.directory}/conf')
    day.hub.write('grown', {'conf/a': 'two'})
    os.symlink(outside := day.hub.write('outside', {'private': ''}), f'{compose.directory}/conf/link')
    compose('up', '-d', '--overwrite', 'conf')
    expect('the files', day.inside('grown/a', 'readlink /conf/link; cat /conf/a'), [outside, 'two'])
    compose('down')


def a_directory_that_becomes_a_file_keeps_its_data(day: Day) -> None:
    compose = project(day, 'shrunk', {}, a=['./data:/data'], b=[])
    compose('up', '-d', '--portable')
    day.inside('shrunk/a', 'touch /data/row')
    day.hub.write('shrunk', {'data': ''})
    compose('up', '-d', 'b')
    expect_in(compose('up', '-d', code=1), './data is a file here, but a directory in the cluster')
    os.remove(f'{compose.directory}/data')
    compose('up', '-d')
    expect('the files', day.inside('shrunk/a', 'ls /data'), ['row'])
    compose('down')


def a_link_to_a_volume_shows_its_data(day: Day) -> None:
    compose = project(day, 'alias', {'data/local': ''}, a=['./data:/data'], b=['./current:/data:ro'])
    os.symlink('data', f'{compose.directory}/current')
    compose('up', '-d', '--portable')
    day.inside('alias/a', 'mv /data/local /data/live')
    expect('the files', day.inside('alias/b', 'ls /data'), ['live'])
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
        with room_for_images(), Cluster(options.synod, coordinators=1, masters=1, agents=2, services=1) as cluster:
            if why_not := why_no_images(cluster.addresses('agent')):
                print(f'skipped: {why_not}')
                return SKIPPED
            run_checks(options, Day(cluster, hub), a_checkout_without_the_directory_keeps_the_data,
                       converted_data_is_only_replaced_on_request, a_shared_file_stays_shared,
                       a_refresh_loses_no_write_to_an_open_file, an_earlier_version_leaves_the_files_alone,
                       a_new_mode_is_deployed, a_global_service_needs_ro, ro_frees_a_path_without_data,
                       a_failed_conversion_starts_its_services_again, a_pause_ends_without_its_client,
                       a_start_during_a_copy_loses_no_write, a_conditional_import_spares_a_running_service,
                       a_global_writer_is_converted, a_conversion_leaves_no_detached_run_behind,
                       a_project_stays_with_an_agent_that_is_away, a_stop_during_a_pause_strands_no_other_service,
                       another_checkout_deletes_no_file, a_broken_service_keeps_no_other_stopped,
                       a_pause_starts_what_an_earlier_one_has_stopped,
                       a_conversion_includes_every_profile_with_data,
                       an_emptied_volume_stays_empty_elsewhere,
                       a_file_that_becomes_a_directory_follows_no_link,
                       a_directory_that_becomes_a_file_keeps_its_data, a_link_to_a_volume_shows_its_data,
                       a_conversion_keeps_extended_attributes,
                       a_forgotten_file_can_be_added, debug_opens_no_image_of_another_namespace)
    finally:
        hub.close()
    return 0


if __name__ == '__main__':
    sys.exit(main())
