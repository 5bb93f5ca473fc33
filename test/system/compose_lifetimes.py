#!/usr/bin/env python3
"""What a Compose container owns lives as long as under Docker, and the commands that end it end no more.

    compose_lifetimes.py --synod PROGRAM [--only NAME,...]

Needs root; 77 without, or where images cannot be run.
"""
import os
import pathlib
import shutil
import signal
import subprocess
import sys

from cluster import Cluster, wait_for, why_no_images
from compose_daily import Day
from compose_data import inside, project
from compose_rig import Hub, expect, expect_in, fetch, image_of
from images import SKIPPED, enter_network
from reported import parse_options, run_checks

BOX = {'image': 'box'}
MAIN = 'trap exit TERM; trap "echo crash >&2; exit 3" USR1; hostname >/index.html; httpd; echo start; sleep 999 & wait'


def running(script, **more):
    return {**BOX, 'command': ['sh', '-c', script], **more}


def removing_a_container_frees_its_files(d):
    compose = project(d, 'free', {'a': BOX, 'b': {**BOX, 'depends_on': ['c']}, 'c': BOX})

    def layers():
        return sorted(path.name[6:] for path in pathlib.Path(d.c.directory).glob('a1/provisioner/kept/@free_*'))
    compose('up', '-d')
    compose('stop', 'b')
    compose('rm', typed='n\n')
    for words, left in (['down', 'c'], ['a.1', 'b.1']), (['rm', '-f'], ['a.1']), (['down'], []):
        compose(*words)
        wait_for(f'only {left} after {words}', lambda left=left: layers() == left)


def a_live_one_off_is_no_orphan(d):
    compose = project(d, 'once', {'a': BOX})
    command = [*compose.command, 'run', '--rm', '-T', 'a', 'sh', '-c', 'echo GO; read word; exit 6']
    with subprocess.Popen(command, cwd=compose.directory, env=compose.env, stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE) as process:
        process.stdout.readline()
        compose('up', '-d', '--remove-orphans')
        compose('down')
        process.communicate(b'end\n', timeout=60)
    expect('its exit code', process.returncode, 6)


def a_container_keeps_its_files_and_logs(d):
    def described(text, **others):
        d.hub.write('keep', {'file': text})
        a = {**BOX, 'restart': 'always', 'configs': ['c'], 'secrets': ['s']}
        return project(d, 'keep', {'a': a, **others}, configs={'c': {'file': 'file'}}, secrets={'s': {'file': 'file'}})

    def log(*flags):
        return compose('logs', '--no-log-prefix', *flags, 'a').split()
    compose = described('one\n')
    compose('up', '-d')
    wait_for('its start', log)
    inside(compose, 'a', 'echo kept >/own')
    compose('kill', '-s', 'USR1', 'a')
    wait_for('both runs in the log', lambda: log() == ['start', 'crash', 'start'])
    expect('the tail', log('--tail', '2'), ['crash', 'start'])
    described('two\n')('restart')
    expect('after a restart', inside(compose, 'a', 'cat /own /c /run/secrets/s'), ['kept', 'two', 'two'])
    d.synod('plan', compose.directory)  # exits with 0 if nothing would change
    described('three\n', b={**BOX, 'links': ['a:alias']})('up', '-d', '--scale', 'a=2')
    expect('with a replica and an alias', inside(compose, 'a', 'cat /own /c'), ['kept', 'three'])
    compose('up', '-d', '--force-recreate', 'a')
    wait_for('a new log', lambda: log() == ['start'])
    compose('down')


def kill_reaches_the_one_offs_of_a_service(d):
    compose = project(d, 'shot', {'a': BOX, 'b': BOX})
    for service in 'a', 'b':
        compose('run', '-d', service)
    compose('kill', 'a')
    wait_for('its end', lambda: [name[:10] for name in compose.containers()] == ['shot-b-run'])
    expect_in(project(d, 'shot', {'c': BOX})('down', '--remove-orphans'), 'still runs and is kept')
    compose = project(d, 'shot', {'b': BOX})
    expect('after the down of another file', [name[:10] for name in compose.containers('-a')], ['shot-b-run'])
    compose('down', '--remove-orphans')


def a_replaced_dependency_gets_new_volumes_too(d):
    def described(word):
        a = {**BOX, 'volumes': ['/v'], 'environment': {'V': word}}
        return project(d, 'anew', {'a': a, 'b': {**BOX, 'depends_on': ['a']}})
    compose = described('one')
    compose('up', '-d')
    inside(compose, 'a', 'touch /v/old')
    for word, files in ('one', ['old']), ('two', []):
        described(word)('up', '-d', '-V', 'b')
        expect(f'its files with {word}', inside(compose, 'a', 'ls /v'), files)
    compose('down', '-v')


def renewed_volumes_stay_the_current_ones(d):
    compose = project(d, 'renew', {'a': {**BOX, 'volumes': ['/v']}})
    compose('up', '-d')
    inside(compose, 'a', 'touch /v/old')
    compose('up', '-d', '-V')
    inside(compose, 'a', 'touch /v/new')
    compose('down')
    compose('up', '-d')
    expect('its files', inside(compose, 'a', 'ls /v'), ['new'])
    expect('volumes', compose('rm', '-fsv').count('was removed'), 2)


def copies_keep_owners_and_reach_stopped_services(d):
    compose = project(d, 'copy', {'a': {**BOX, 'volumes': ['data:/data']}}, volumes={'data': {}})
    out = pathlib.Path(d.hub.write('copy', {'dump/.rows': 'rows', 'out/old': ''}), 'out')
    os.chown(out, 7, 7)
    compose('up', '-d')
    inside(compose, 'a', 'chown 1000 /data; chmod 700 /data')
    compose('cp', 'dump/.', 'a:/data')
    expect('the directory', inside(compose, 'a', 'stat -c %u:%a /data'), ['1000:700'])
    compose('stop')
    compose('cp', '-a', 'a:/data/.', 'out')
    expect('the backup', (out.stat().st_uid, (out / '.rows').read_text()), (7, 'rows'))
    compose('cp', 'dump', 'a:/own')
    compose('start')
    expect('its own files', inside(compose, 'a', 'cat /own/.rows'), ['rows'])
    compose('down', '-v')


def up_exits_as_the_tests_do(d):
    after = {'db': {'condition': 'service_started'}, 'migrate': {'condition': 'service_completed_successfully'}}
    for migration, tests, code in (0, 7, 7), (0, 0, 0), (3, 0, 1):
        compose = project(d, 'ci', {'db': BOX, 'migrate': running(f'exit {migration}'),
                                    'tests': running(f'echo result {tests}; exit {tests}', depends_on=after)})
        said = compose('up', '--exit-code-from', 'tests', code=code)
        expect('results in the log', said.count('| result'), 0 if migration else 1)
        expect('what runs', compose('ps', '-q'), '')
    compose = project(d, 'ci', {'ok': running('true'), 'bad': running('sleep 1; exit 4')})
    compose('up', '--abort-on-container-failure', '--remove-orphans', code=4)
    compose('wait', 'bad', code=4)
    compose('down')


def a_timeout_holds_for_one_stop(d):
    compose = project(d, 'slow', {'a': {**BOX, 'stop_signal': 'SIGCONT', 'stop_grace_period': '1h'}})
    compose('up', '-d')
    compose('restart', '-t', '0')
    d.synod('plan', compose.directory)
    compose('down', '-t', '0')


def addresses_are_the_real_ones(d):
    memory = {'driver_opts': {'type': 'tmpfs', 'device': 'tmpfs', 'o': 'size=4m,uid=9'}}
    services = {'a': {**BOX, 'ports': ['80'], 'volumes': ['m:/m']}, 'b': {**BOX, 'ports': ['8093:80']}}
    compose = project(d, 'net', services, volumes={'m': memory})
    expect_in(compose('up', '-d'), 'a is published at 0.0.0.0:', 'b is published at 0.0.0.0:8093\n')
    expect('a fixed port', compose('port', 'b', '80'), '0.0.0.0:8093\n')
    address = compose('port', 'a', '80').strip()
    expect_in(address, '0.0.0.0:')
    wait_for('the chosen port', lambda: fetch(f'http://127.0.0.9:{address[8:]}') == 'a')
    wait_for('SERVICE.NETWORK', lambda: inside(compose, 'a', 'wget -qO- b.net_default') == ['b'])
    expect('the volume', inside(compose, 'a', 'stat -fc %T /m; stat -c %u /m'), ['tmpfs', '9'])
    expect_in(compose('scale', 'a=2', code=1), 'cannot share a tmpfs volume')
    compose('scale', 'b=2')
    expect('a warning', 'discovery.published' in d.synod('explain', 'net/b'), False)
    compose('down', '-v')


def no_service_starts_without_its_absent_volume(d):
    with Cluster(d.c.synod, coordinators=1, masters=1, agents=2, services=1) as cluster:
        db = running('exec sleep 999', volumes=['data:/data'], network_mode='none', stop_signal='SIGKILL')
        compose = project(Day(cluster, d.hub), 'away', {'db': db}, volumes={'data': {}})
        compose('up', '-d')
        compose('down')
        os.kill(cluster.of_role('services')[0]['pid'], signal.SIGKILL)
        wait_for('the app scheduler', lambda: cluster.run('volume', 'ls', check=False).returncode == 0, 60, 0.3)
        agent = cluster.of_role('agent')[0]['pid']
        supervisor = int(pathlib.Path(f'/proc/{agent}/stat').read_text().split()[3])
        expect('the parent of the agent', supervisor in cluster.processes_left(), True)
        os.kill(supervisor, signal.SIGSTOP)  # or it would start the agent again
        try:
            os.kill(agent, signal.SIGKILL)
            wait_for('its loss', lambda: any(one['state'] != 'active' for one in cluster.status()['agents']))
            expect_in(compose('up', '-d', code=1), 'away_data of db is on a1')
            expect_in(compose('down', '-v', code=1), 'no longer needs it')
            compose('up', '-d')
        finally:
            os.kill(supervisor, signal.SIGCONT)


def up_succeeds_only_if_a_crash_loop_ends(d):
    """Side by side, because each takes over a minute."""
    ups = []
    try:
        for name, script in ('late', 'echo >>/runs; test $$(wc -l </runs) -gt 3 && exec sleep 999'), ('never', 'false'):
            compose = project(d, name, {'a': running(script, restart='always', stop_grace_period='0s')})
            ups.append(subprocess.Popen([*compose.command, 'up', '-d'], cwd=compose.directory, env=compose.env,
                                        stdout=subprocess.DEVNULL))
        expect('the exit codes', [up.wait(timeout=150) for up in ups], [0, 1])
    finally:
        for up in ups:
            up.kill()


def main():
    options = parse_options()
    enter_network()
    if os.geteuid() != 0:
        print('skipped: not root')
        return SKIPPED
    hub = Hub()
    try:
        files = {'/bin/sh': f'file:{shutil.which("busybox")}'}
        hub.push('box', image_of(files, Cmd=['sh', '-c', MAIN]))
        with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
            if why_not := why_no_images(cluster.addresses('agent')):
                print(f'skipped: {why_not}')
                return SKIPPED
            run_checks(options, Day(cluster, hub), removing_a_container_frees_its_files, a_live_one_off_is_no_orphan,
                       a_container_keeps_its_files_and_logs, renewed_volumes_stay_the_current_ones,
                       kill_reaches_the_one_offs_of_a_service, a_replaced_dependency_gets_new_volumes_too,
                       copies_keep_owners_and_reach_stopped_services, up_exits_as_the_tests_do,
                       a_timeout_holds_for_one_stop, addresses_are_the_real_ones, up_succeeds_only_if_a_crash_loop_ends,
                       no_service_starts_without_its_absent_volume)
    finally:
        hub.close()
    return 0


if __name__ == '__main__':
    sys.exit(main())
