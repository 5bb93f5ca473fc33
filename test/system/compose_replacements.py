#!/usr/bin/env python3
"""No restart or update stops a service whose replacement cannot start.

    compose_replacements.py --synod PROGRAM [--only NAME,...]

Needs root; 77 without, or where images cannot be run.
"""
import base64
import concurrent.futures
import contextlib
import glob
import json
import os
import re
import resource
import shutil
import subprocess
import sys

from cluster import Cluster, wait_for, why_no_images
from compose_daily import Day
from compose_rig import Hub, busybox_files, expect, expect_in, fetch, image_of
from conditions import kill_leader
from image_space import room_for_images
from images import SKIPPED, enter_network
from reported import parse_options, run_checks

DATABASE = 'services: {db: {image: box, restart: always, volumes: ["data:/data"], %s}}\nvolumes: {data: }'
STOPS_FIRST = {'minimumHealthCapacity': 0, 'maximumOverCapacity': 0}


@contextlib.contextmanager
def cordoned(day, app):
    agent = json.loads(day.c.run('ps', app, '--output=json').stdout)['apps'][0]['tasks'][0]['agent_id']
    day.synod('drain', agent, '--keep')
    try:
        yield
    finally:
        day.synod('drain', agent, '--off')


def set_secret(day, path, value):
    subprocess.run([day.c.synod, 'secret', 'set', path, '--dir', day.c.directory], input=value, text=True, check=True,
                   capture_output=True, timeout=60)


def submit(day, app):
    directory = day.hub.write('apps', {'app.json': json.dumps(app)})
    out = day.c.run('apply', f'{directory}/app.json', '--timeout=1s', check=False)
    expect(f'it is accepted: {out.stderr}', out.returncode in (0, 1, 4), True)


def is_held(day, app, before, *why):
    def has_said_why():
        expect('the instances', day.instances(app), before)
        said = day.c.run('explain', app, check=False).stdout
        return all(part in ' '.join(said.split()) for part in why)
    wait_for(f'{app} to say {why}', has_said_why, 30, 0.3)
    expect('the instances', day.instances(app), before)


def is_replaced(day, app, before):
    def is_done():
        now = day.instances(app).values()
        return len(now) == len(before) and all(one[0] == 'running' and one not in before.values() for one in now)
    wait_for(f'{app} to be replaced', is_done, 45, 0.3)


def phases(day, app):
    return [phase for phase, _ in day.instances(app).values()]


def running(day, app):
    submit(day, app)
    name = app['id']
    wait_for(f'{name} to run', lambda: phases(day, name) == ['running'], 30, 0.2)
    return day.instances(name)


def a_restart_waits_for_a_cordoned_node(day):
    compose = day.compose('cordon', DATABASE % '')
    compose('up', '-d')
    before = day.instances('cordon/db')
    with cordoned(day, 'cordon/db'):
        day.c.run('restart', 'cordon/db', '--timeout=1s', check=False)
        is_held(day, 'cordon/db', before, 'keeps running', 'cordoned')
        kill_leader(day.c, 'schedulers')
        wait_for('the next leader', lambda: day.c.run('ps', 'cordon/db', check=False).returncode == 0
                 and day.instances('cordon/db') == before, 30, 0.2)
        is_held(day, 'cordon/db', before, 'keeps running', 'cordoned')
    is_replaced(day, 'cordon/db', before)
    compose('down', '-v')


def an_app_that_is_not_tied_leaves_a_cordoned_node(day):
    before = running(day, {'id': 'free', 'cmd': 'sleep 999', 'cpus': 0.1, 'upgradeStrategy': STOPS_FIRST})
    with cordoned(day, 'free'):
        day.synod('restart', 'free')
        is_replaced(day, 'free', before)
    day.synod('kill', 'free')


def a_refresh_stops_nothing_on_a_cordoned_node(day):
    compose = day.compose('refresh', 'services: {a: {image: box, volumes: ["./src:/src"]}}')
    compose('up', '-d', '--portable')
    before = day.instances('refresh/a')
    day.hub.write('refresh', {'src/x': 'new'})
    with cordoned(day, 'refresh/a'):
        expect_in(compose('up', '-d', '--wait-timeout=10', code=1), 'could not start again')
    expect('the instances', day.instances('refresh/a'), before)
    compose('down')


def an_overwrite_stops_nothing_on_a_cordoned_node(day):
    compose = day.compose('over', 'services: {a: {image: box, volumes: ["./src:/src"]}}')
    compose('up', '-d', '--portable')
    before = day.instances('over/a')
    day.inside('over/a', 'touch /src/own')
    with cordoned(day, 'over/a'):
        said = compose('up', '-d', '--overwrite', 'src', '--wait-timeout=10', code=1)
        expect('the instances', day.instances('over/a'), before)
    expect_in(said, 'could not start again')
    compose('down')


def with_cpus(cpus, more=''):
    return 'services: {a: {image: box, %s deploy: {resources: {reservations: {cpus: "%.2f"}}}}}' % (more, cpus)


def most_cpus(day):
    return round(0.6 * day.c.status()['agents'][0]['total']['cpus'], 2)


def a_refresh_stops_nothing_that_would_not_fit(day):
    compose = day.compose('grows', with_cpus(0.1, 'volumes: ["./src:/src"],'))
    compose('up', '-d', '--portable')
    before = day.instances('grows/a')
    day.hub.write('grows', {'src/x': 'new', 'compose.yaml': with_cpus(900, 'volumes: ["./src:/src"],')})
    said = compose('up', '-d', '--wait-timeout=10', code=1)
    expect('the instances', day.instances('grows/a'), before)
    expect_in(said, 'could not start again', '900 cpus')
    compose('down')


WITH_SOURCES = 'volumes: ["./src:/src", "./conf:/conf"],'


def refresh(day, compose, name, text, *flags, code=0):
    day.hub.write(name, {'src/x': text})
    compose('up', '-d', f'--wait-timeout={5 if code else 30}', *flags, code=code)
    wait_for(f'{name}/a to run', lambda: phases(day, f'{name}/a') == ['running'], 20, 0.2)
    expect('the file', day.inside(f'{name}/a', 'cat /src/x'), [text])


def conversion_is_rejected(day, compose, name, *why):
    """Its old version must not resume, so it would be scaled to 0."""
    before = day.instances(f'{name}/a')
    said = compose('up', '-d', '--portable', '--wait-timeout=10', code=1)
    expect('the instances', day.instances(f'{name}/a'), before)
    expect_in(said, 'could not start again', *why)


def gets_a_new_type(day, compose, name):
    """./conf was deployed as an empty directory."""
    day.hub.write(name, {'conf': 'new'})
    compose('up', '-d', '--wait-timeout=30')
    expect('the file', day.inside(f'{name}/a', 'cat /conf'), ['new'])


def in_the_pause(day, compose, name, script, read=1):
    """The next `up` runs the script once, while the service a has no task. Its second read is that of the import."""
    day.hub.write(name, {'bin/reads': '', 'bin/tar': f'''#!/bin/sh
        export SYNOD_DIR={day.c.directory}
        if ! {day.c.synod} ps {name}/a -o json | grep -q '"phase": *"running"' && echo >>"${{0%/*}}/reads" &&
          [ $(wc -l <"${{0%/*}}/reads") = {read} ] && rm "$0"; then ({script}) >&2; fi
        exec {shutil.which("tar")} "$@" '''})
    os.chmod(f'{compose.directory}/bin/tar', 0o755)
    compose.env['PATH'] = f'{compose.directory}/bin:{os.environ["PATH"]}'


def a_refresh_gives_no_room_away(day):
    compose = day.compose('kept', with_cpus(most_cpus(day), WITH_SOURCES))
    compose('up', '-d', '--portable')
    app = json.loads(day.synod('inspect', 'kept/a', '--output=json'))
    batch = {'id': 'batch', 'cmd': 'sleep 999', 'cpus': app['cpus'], 'constraints': app['constraints']}
    directory = day.hub.write('apps', {'batch.json': json.dumps(batch)})
    try:
        in_the_pause(day, compose, 'kept', f'{day.c.synod} apply {directory}/batch.json --timeout=2s')
        for text in 'arriving', 'waiting':
            refresh(day, compose, 'kept', text)
            waits_and_says(day, 'batch', 'cpus')
        gets_a_new_type(day, compose, 'kept')
    finally:
        day.c.run('kill', 'batch', check=False)
        compose('down')


def limit_cpus(day, group, cpus):
    def has_arrived():
        answers = (fetch(f'{at}/synod/v1/quotas') for at in day.c.addresses('services'))
        return any(quota['limits'].get('cpus') == cpus
                   for answer in answers if answer.startswith('{') for quota in json.loads(answer)['quotas'])
    day.synod('quota', group, f'cpus={cpus}')
    wait_for('the quota', has_arrived, 30, 0.2)


def a_refresh_works_above_its_quota(day):
    compose = day.compose('lowered', with_cpus(0.2, WITH_SOURCES))
    compose('up', '-d', '--portable')
    try:
        limit_cpus(day, '/lowered', 0.1)
        refresh(day, compose, 'lowered', 'new')
    finally:
        compose('down')


def a_refresh_gives_no_quota_to_a_job(day):
    compose = day.compose('used', with_cpus(0.2, WITH_SOURCES))
    compose('up', '-d', '--portable')
    try:
        limit_cpus(day, '/used', 0.25)
        in_the_pause(day, compose, 'used', f'{day.c.synod} job run used.batch --cpus=0.1 --detach -- "sleep 999"')
        refresh(day, compose, 'used', 'new')
    finally:
        day.c.run('job', 'stop', 'used.batch', check=False)
        compose('down')


def a_conversion_gives_no_room_or_quota_away(day):
    compose = day.compose('yields', with_cpus(most_cpus(day), WITH_SOURCES))
    compose('up', '-d')
    app = json.loads(day.synod('inspect', 'yields/a', '--output=json'))
    batch = {'id': 'batch', 'cmd': 'sleep 999', 'cpus': app['cpus'], 'constraints': app['constraints']}
    try:
        submit(day, batch)
        waits_and_says(day, 'batch', 'cpus')
        conversion_is_rejected(day, compose, 'yields', 'another app is waiting')
        submit(day, {**batch, 'cpus': 900})
        compose('up', '-d', '--portable', '--wait-timeout=30')
    finally:
        day.c.run('kill', 'batch', check=False)
        compose('down')
    compose = day.compose('above', with_cpus(0.2, WITH_SOURCES))
    compose('up', '-d')
    try:
        day.synod('job', 'run', 'above.batch', '--cpus=0.1', '--detach', '--', 'sleep 999')
        limit_cpus(day, '/above', 0.25)
        conversion_is_rejected(day, compose, 'above', '0.3 of its 0.25 cpus')
    finally:
        day.c.run('job', 'stop', 'above.batch', check=False)
        compose('down')


def a_new_type_leaves_the_old_version_its_files(day):
    """It may start again at any time: after a killed `up`, a failed deployment or, as here, a rollback."""
    for name, old, new in ('to-file', 'conf/x', 'conf'), ('to-directory', 'conf', 'conf/x'):
        compose = day.compose(name, with_cpus(0.1, 'volumes: ["./conf:/conf"],'))
        day.hub.write(name, {old: 'old'})
        compose('up', '-d', '--portable')
        subprocess.run(['rm', '-r', f'{compose.directory}/conf'], check=True)
        day.hub.write(name, {new: 'new'})
        try:
            compose('up', '-d', '--overwrite', 'conf')
            expect('the new version', day.inside(f'{name}/a', f'cat /{new}'), ['new'])
            day.c.run('rollback', f'{name}/a')
            expect('the old version', day.inside(f'{name}/a', f'cat /{old}; echo row >/{old}'), ['old'])
            expect_in(compose('up', '-d', code=1), 'a container has changed it')
        finally:
            compose('down')


def a_refresh_stops_nothing_that_would_wait_for_a_dependency(day):
    compose = day.compose('needs', """services:
      db: {image: box, healthcheck: {test: "test ! -e /tmp/ill", interval: 300ms, retries: 1}}
      a: {image: box, %s depends_on: {db: {condition: service_healthy}}}""" % WITH_SOURCES)
    compose('up', '-d', '--portable')
    try:
        refresh(day, compose, 'needs', 'healthy')
        day.inside('needs/db', 'touch /tmp/ill')
        wait_for('its check to fail', lambda: 'unhealthy' in compose('ps', 'db'), 30, 0.2)
        before = day.instances('needs/a')
        day.hub.write('needs', {'src/x': 'rejected'})
        expect_in(compose('up', '-d', '--wait-timeout=10', code=1), 'could not start again', 'db is not healthy')
        expect('the instances', day.instances('needs/a'), before)
        refresh(day, compose, 'needs', 'alone', '--no-deps', 'a')
    finally:
        compose('down')


def with_migration(day, name, word, code):
    return day.compose(name, """services:
      job: {image: box, command: [sh, -c, "exit %d"]}
      a: {image: box, %s environment: {WORD: %s},
          depends_on: {job: {condition: service_completed_successfully}}}""" % (code, WITH_SOURCES, word))


def a_refresh_survives_a_failed_migration(day):
    compose = with_migration(day, 'migrates', 'one', 0)
    compose('up', '-d', '--portable')
    try:
        for word, code, serving in ('two', 1, 'one'), ('three', 2, 'one'), ('four', 0, 'four'):
            refresh(day, with_migration(day, 'migrates', word, code), 'migrates', word, code=min(code, 1))
            expect('the version', day.inside('migrates/a', 'echo $WORD'), [serving])
    finally:
        compose('down')


def a_conversion_keeps_its_data_through_a_failed_migration(day):
    compose = with_migration(day, 'retried', 'one', 0)
    compose('up', '-d')
    day.inside('retried/a', 'echo row >/conf/rows')
    os.setxattr(f'{compose.directory}/conf/rows', 'user.id', b'kept')
    try:
        with_migration(day, 'retried', 'two', 1)('up', '-d', '--portable', '--wait-timeout=5', code=1)
        with_migration(day, 'retried', 'two', 2)('up', '-d', '--wait-timeout=5', code=1)
        os.rename(f'{compose.directory}/conf/rows', f'{compose.directory}/conf/sample')  # as in another checkout
        with_migration(day, 'retried', 'three', 0)('up', '-d', '--wait-timeout=30')
        expect('the data', day.inside('retried/a', 'echo $WORD; ls /conf; cat /conf/*'), ['three', 'rows', 'row'])
        rows, = glob.glob(f'{day.c.directory}/*/volumes/retried.conf-*/rows')
        expect('its attribute', os.getxattr(rows, 'user.id'), b'kept')
    finally:
        compose('down')


def a_failed_conversion_is_completed_after_down(day):
    compose = with_migration(day, 'resumed', 'one', 0)
    compose('up', '-d')
    day.inside('resumed/a', 'echo row >/conf/rows')
    with_migration(day, 'resumed', 'two', 1)('up', '-d', '--portable', '--wait-timeout=5', code=1)
    compose('down')
    try:
        with_migration(day, 'resumed', 'two', 0)('up', '-d')
        day.hub.write('resumed', {'conf/rows': 'sample'})
        compose('up', '-d')
        expect('the data', day.inside('resumed/a', 'cat /conf/rows'), ['row'])
    finally:
        compose('down')


def with_private_image(day, name, tag, password='word', more='}'):
    registry = day.hub.registry
    registry.private['library/own'] = 'ann:word'
    day.hub.push('own:1', registry.images['library/box', 'latest'])
    compose = day.compose(name, 'services: {a: {%s image: "%s/library/own:%s"%s}'
                          % (WITH_SOURCES, registry.host, tag, more))
    compose.env['DOCKER_CONFIG'] = day.hub.write('docker', {'config.json': json.dumps(
        {'auths': {registry.host: {'auth': base64.b64encode(f'ann:{password}'.encode()).decode()}}})})
    return compose


def a_refresh_survives_a_failed_pull(day):
    compose = with_private_image(day, 'pulls', 1)
    compose('up', '-d', '--portable', '--with-registry-auth')
    try:
        refresh(day, with_private_image(day, 'pulls', 2), 'pulls', 'new', code=1)
        is_held(day, 'pulls/a', day.instances('pulls/a'), 'own:2', 'no instance was replaced')
    finally:
        compose('down')


def a_refresh_after_a_killed_one_survives_a_failed_pull(day):
    """The repeated command may find the files as it wants them, and then has nothing to refresh."""
    slow = """, depends_on: {db: {condition: service_healthy}}},
      db: {image: box, %s command: [sh, -c, "rm -f /tmp/up; sleep 2; touch /tmp/up; exec serve"],
           healthcheck: {test: test -e /tmp/up, interval: 300ms, retries: 99}}""" % WITH_SOURCES
    for name, text in ('killed', 'new'), ('undone', ''):
        compose = with_private_image(day, name, 1, more=slow)
        compose('up', '-d', '--portable', '--with-registry-auth')
        try:
            in_the_pause(day, compose, name, f'kill -9 $(cat {compose.directory}/pid)')
            compose.command[:0] = 'sh', '-c', 'echo $$ >pid; exec "$@"', 'sh'
            day.hub.write(name, {'src/x': 'new'})
            compose('up', '-d', code=-9)
            with_private_image(day, name, 2, more=slow)
            day.hub.write(name, {'src/x': text})
            compose('up', '-d', '--wait-timeout=10', code=1)
            wait_for(f'{name}/a to run', lambda name=name: phases(day, f'{name}/a') == ['running'], 20, 0.2)
        finally:
            compose('down')


def a_conversion_or_a_new_type_pulls_first(day):
    def stops_nothing_until_it_can_pull(*flags, converts=False):
        before = day.instances('first/a')
        for tag, password, more in ('typo', 'word', []), ('typo', 'word', [login]), (1, 'wrong', [login]):
            version = with_private_image(day, 'first', tag, password)
            said = version('up', '-d', '--wait-timeout=5', *flags, *more, code=1)
            expect(f'the instances after {tag} and {password}', day.instances('first/a'), before)
            is_held_update = not converts and 'no instance was replaced' in said
            expect(said, is_held_update or 'othing was changed' in said, True)
        with_private_image(day, 'first', 1)('up', '-d', *flags)
        is_replaced(day, 'first/a', before)
    login = '--with-registry-auth'
    compose = with_private_image(day, 'first', 1)
    compose('up', '-d', login)
    try:
        stops_nothing_until_it_can_pull('--portable', converts=True)
        os.rmdir(f'{compose.directory}/conf')
        day.hub.write('first', {'conf': 'new'})
        stops_nothing_until_it_can_pull('--overwrite', 'conf')
    finally:
        compose('down')


def meanwhile(day, name, script, read, code):
    """A refresh, during which the script runs. Returns what the script has said, with its exit code."""
    compose = day.compose(name, with_cpus(0.1, WITH_SOURCES))
    compose('up', '-d', '--portable')
    in_the_pause(day, compose, name, f'cd {compose.directory}; ({script}; echo "exit $?") >said 2>&1', read)
    day.hub.write(name, {'src/x': 'new'})
    compose('up', '-d', '--wait-timeout=30', code=code)
    wait_for(f'{name}/a to run', lambda: day.c.run('ps', f'{name}/a', check=False).returncode == 0
             and phases(day, f'{name}/a') == ['running'], 30, 0.2)
    with open(f'{compose.directory}/said', encoding='utf-8') as said:
        return compose, said.read()


def a_second_refresh_takes_over(day):
    compose, said = meanwhile(day, 'both', f'echo -n later >src/x; {day.c.synod} compose up -d', 1, 1)
    expect_in(said, 'exit 0')
    expect('the file', day.inside('both/a', 'cat /src/x'), ['later'])
    compose('down')


def a_backup_during_a_refresh_resumes_nothing(day):
    compose, said = meanwhile(day, 'saved', f'{day.c.synod} volume backup saved all.tar --timeout=3s', 1, 0)
    expect_in(said, 'is not running yet')
    expect('the backup', os.path.getsize(f'{compose.directory}/all.tar') > 0, True)
    expect('the file', day.inside('saved/a', 'cat /src/x'), ['new'])
    compose('down')


def a_refresh_spares_what_is_imported_meanwhile(day):
    for read, code, answer, text in (1, 1, 'imported the volume', 'row'), (2, 0, 'is under way', 'new'):
        name = f'filled{read}'
        compose, said = meanwhile(day, name, f"""mkdir rows; echo row >rows/x; {day.c.synod} volume import --yes \\
            $({day.c.synod} volume ls | grep -o '{name}.src-[0-9a-f]*') rows --for /{name} --timeout=3s""", read, code)
        expect_in(said, answer)
        expect('the file', day.inside(f'{name}/a', 'cat /src/x'), [text])
        compose('down')


def a_refresh_spares_what_is_imported_after_its_own_comparisons(day):
    """The agent runs base64 once it has found a volume unchanged. The third time is the last before the import."""
    compose = day.compose('late-rows', with_cpus(0.1, 'volumes: ["./src:/src"],'))
    day.hub.write('late-rows', {'src/x': 'old', 'rows/x': 'row'})
    compose('up', '-d', '--portable')
    volume = re.search(r'late-rows\.src-\w+', day.synod('volume', 'ls'))[0]
    day.hub.write('late-rows', {'src/x': 'new'})
    programs = day.hub.write('programs', {'calls': '', 'base64': f'''#!/bin/sh
        cd "${{0%/*}}" && echo >>calls
        [ $(wc -l <calls) != 3 ] || {{ mv base64 waiting; while [ -e waiting ]; do sleep 0.1; done; }}
        exec {shutil.which("base64")} "$@" '''})
    os.chmod(f'{programs}/base64', 0o755)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        up = pool.submit(compose, 'up', '-d', '--wait-timeout=30', code=1)
        wait_for('the comparison', lambda: os.path.exists(f'{programs}/waiting'), 60, 0.1)
        imported = day.c.run('volume', 'import', '--yes', volume, f'{compose.directory}/rows', '--for', '/late-rows',
                             '--timeout=3s', check=False)  # it waits in vain for the suspended service
        os.remove(f'{programs}/waiting')
    expect_in(imported.stdout, 'imported the volume')
    wait_for('the service', lambda: phases(day, 'late-rows/a') == ['running'], 30, 0.2)
    expect('the file', day.inside('late-rows/a', 'cat /src/x'), ['row'])
    expect_in(up.result(), 'so it keeps its data')
    compose('down')


def a_refresh_is_repeated_after_a_change_of_leader(day):
    leader = next(one['address'] for one in day.c.status()['schedulers'] if one['leader'])
    pid = next(one['pid'] for one in day.c.file()['processes'] if one['address'] == leader)
    compose, _ = meanwhile(day, 'led', f'kill -9 {pid}', 2, 1)
    refresh(day, compose, 'led', 'again')
    compose('down')


def a_refresh_keeps_what_the_old_version_then_writes(day):
    def version(word):
        return day.compose('writes', """services:
          job: {image: box, command: [sh, -c, "echo %s >>/conf/runs"], %s}
          a: {image: box, %s environment: {WORD: %s},
              command: [sh, -c, "! grep new /src/x || echo $$WORD >>/src/log; exec serve"],
              depends_on: {job: {condition: service_completed_successfully}}}""" % (
            word, WITH_SOURCES, WITH_SOURCES, word))
    version('one')('up', '-d', '--portable')
    compose = version('two')
    try:
        refresh(day, compose, 'writes', 'new')
        expect('what both have written', day.inside('writes/a', 'cat /src/log'), ['one', 'two'])
        expect('the runs of the job', day.inside('writes/a', 'cat /conf/runs'), ['one', 'two'])
    finally:
        compose('down')


def a_suspension_ends_with_its_pause(day):
    """By its time limit, by a cancellation and by a change of leader, each without its client."""
    def call(rest, *words):
        leader = next(one['address'] for one in day.c.status()['schedulers'] if one['leader'])
        return json.loads(subprocess.check_output(
            ['curl', '-s', *words, f'http://{leader}/synod/v1/projects/operations{rest}']))
    compose = day.compose('ends', with_cpus(0.1, WITH_SOURCES))
    compose('up', '-d', '--portable')
    for seconds, end in ((2, lambda _: None), (600, lambda at: call(at, '-X', 'DELETE')),
                         (600, lambda _: kill_leader(day.c, 'schedulers'))):
        before = day.instances('ends/a')
        begun = call('', '--json', json.dumps(
            {'group': '/ends', 'name': 'ends', 'stop': ['/ends/a'], 'suspends': True, 'pause_seconds': seconds}))
        expect(str(begun), begun.get('state'), 'running')
        at = f'/{begun["id"]}'
        wait_for('its pause', lambda at=at: call(at)['step'] != 'suspend', 30, 0.1)
        end(at)
        wait_for('a leader', lambda: day.c.run('ps', 'ends/a', check=False).returncode == 0, 30, 0.2)
        is_replaced(day, 'ends/a', before)
        expect('its step', call(at)['step'], '')
    compose('down')


def a_failed_move_says_what_stays_down(day):
    volume = {'key': 'volume', 'value': 'moved:/data'}
    before = running(day, {'id': 'moved', 'cpus': 0.1, 'cmd': 'exec sleep 999', 'taskKillGracePeriodSeconds': 0,
                           'container': {'type': 'DOCKER', 'docker': {'image': 'box', 'parameters': [volume]}}})
    day.inside('moved', 'head -c 5000000 /dev/urandom >/data/rows')
    other, = (name for name in ('a1', 'a2') if not os.path.exists(f'{day.c.directory}/{name}/volumes/moved'))
    os.makedirs(volumes := f'{day.c.directory}/{other}/volumes', exist_ok=True)
    subprocess.run(['mount', '-t', 'tmpfs', '-o', 'size=1m', 'volumes', volumes], check=True)
    try:
        with cordoned(day, 'moved'):
            expect_in(day.synod('volume', 'move', 'moved', other, code=1), 'moved.1 does not run', 'drain --off')
        is_replaced(day, 'moved', before)
        expect('the data', day.inside('moved', 'stat -c %s /data/rows'), ['5000000'])
    finally:
        subprocess.run(['umount', '-l', volumes], check=True)
        day.synod('kill', 'moved')


def an_app_that_is_not_tied_keeps_its_room(day):
    app = {'id': 'untied', 'cmd': 'sleep 999', 'cpus': most_cpus(day), 'upgradeStrategy': STOPS_FIRST}
    before = running(day, app)
    submit(day, {**app, 'id': 'batch', 'instances': 2})
    try:
        wait_for('a full cluster', lambda: sorted(phases(day, 'batch')) == ['running', 'waiting'], 30, 0.2)
        day.synod('restart', 'untied', '--timeout=20s')
        is_replaced(day, 'untied', before)
    finally:
        day.synod('kill', 'batch')
        day.synod('kill', 'untied')


def waits_and_says(day, app, why):
    wait_for(f'{app} to say {why}', lambda: phases(day, app) == ['waiting'] and why in ' '.join(
        day.c.run('explain', app, check=False).stdout.split()), 30, 0.3)


def a_node_that_is_cordoned_during_a_stop_is_waited_for(day):
    compose = day.compose('late', DATABASE % 'command: [sh, -c, "trap : TERM; until rm /data/go; do sleep 0.1; done"], '
                                             'stop_grace_period: 60s')
    compose('up', '-d')
    before = day.instances('late/db')
    day.c.run('restart', 'late/db', '--timeout=1s', check=False)
    wait_for('the stop', lambda: phases(day, 'late/db') == ['stopping'], 30, 0.2)
    with cordoned(day, 'late/db'):
        day.c.run('exec', 'late/db', '--', 'sh', '-c', 'touch /data/go', check=False)
        waits_and_says(day, 'late/db', 'drain --off')
    is_replaced(day, 'late/db', before)
    compose('down', '-v', '--timeout=0')


def an_update_that_fits_nowhere_stops_nothing(day):
    app = {'id': 'fits', 'cmd': 'sleep 999', 'cpus': 0.1, 'upgradeStrategy': STOPS_FIRST}
    before = running(day, app)
    for change, why in ({'cpus': 900}, '900 cpus'), ({'constraints': [['hostname', 'IS', 'typo']]}, 'constraints'):
        submit(day, {**app, **change})
        is_held(day, 'fits', before, 'keeps running', why)
    day.synod('kill', 'fits')


def an_app_that_waits_does_not_take_the_room(day):
    compose = day.compose('room', DATABASE % '')
    compose('up', '-d')
    before = day.instances('room/db')
    app = json.loads(day.synod('inspect', 'room/db', '--output=json'))
    submit(day, {**app, 'cpus': most_cpus(day)})
    is_replaced(day, 'room/db', before)
    before = day.instances('room/db')
    app = json.loads(day.synod('inspect', 'room/db', '--output=json'))
    submit(day, {'id': 'batch', 'cmd': 'sleep 999', 'cpus': app['cpus'], 'constraints': app['constraints']})
    day.synod('restart', 'room/db', '--timeout=30s')
    is_replaced(day, 'room/db', before)
    day.synod('kill', 'batch')
    compose('down', '-v')


def a_restart_waits_for_a_deleted_secret(day):
    set_secret(day, '/hush/word', 'one')
    before = running(day, {'id': 'hush/a', 'cmd': 'sleep 999', 'cpus': 0.1, 'upgradeStrategy': STOPS_FIRST,
                           'secrets': {'w': {'source': 'hush/word'}}, 'env': {'W': {'secret': 'w'}}})
    day.synod('secret', 'rm', '/hush/word', '--force')
    day.c.run('restart', 'hush/a', '--timeout=1s', check=False)
    is_held(day, 'hush/a', before, 'keeps running', 'hush/word')
    day.synod('kill', 'hush/a')


def a_tag_is_pulled_first(day):
    compose = day.compose('tag', DATABASE % '')
    compose('up', '-d')
    before = day.instances('tag/db')
    app = json.loads(day.synod('inspect', 'tag/db', '--output=json'))
    app['container']['docker']['image'] = 'box:typo'
    submit(day, app)
    is_held(day, 'tag/db', before, 'box:typo', 'no instance was replaced')
    compose('down', '-v')


def an_image_with_a_login_is_pulled_first(day):
    def log_in(password):
        auth = base64.b64encode(f'ann:{password}'.encode()).decode()
        set_secret(day, '/private/login', json.dumps({'auths': {registry.host: {'auth': auth}}}))

    def version(tag):
        return {'id': 'private/a', 'cpus': 0.1, 'secrets': {'login': {'source': 'private/login'}},
                'container': {'type': 'DOCKER', 'docker': {
                    'image': f'{registry.host}/library/private:{tag}', 'pullConfig': {'secret': 'login'},
                    'parameters': [{'key': 'volume', 'value': 'private-data:/data'}]}}}
    registry = day.hub.registry
    registry.private['library/private'] = 'ann:word'
    day.hub.push('private:1', registry.images['library/box', 'latest'])
    log_in('word')
    before = running(day, version(1))
    submit(day, version(2))
    is_held(day, 'private/a', before, 'private:2', 'no instance was replaced')
    day.hub.push('private:2', registry.images['library/box', 'latest'])
    is_replaced(day, 'private/a', before)
    before = day.instances('private/a')
    log_in('wrong')
    day.c.run('restart', 'private/a', '--timeout=1s', check=False)
    is_held(day, 'private/a', before, 'no instance was replaced')
    day.synod('kill', 'private/a')


def the_images_of_a_pod_are_pulled_first(day):
    def version(*images):
        return {'id': 'pod', 'scheduling': {'upgrade': STOPS_FIRST}, 'containers': [
            {'name': f'c{n}', 'resources': {'cpus': 0.1, 'mem': 32}, 'image': {'kind': 'DOCKER', 'id': image},
             'exec': {'command': {'shell': 'sleep 999'}}} for n, image in enumerate(images)]}
    day.hub.push('box:2', day.hub.registry.images['library/box', 'latest'])
    before = running(day, version('box', 'box'))
    submit(day, version('box:2', 'box:typo'))
    is_held(day, 'pod', before, 'box:typo', 'no instance was replaced')
    submit(day, version('box:2', 'box:2'))
    is_replaced(day, 'pod', before)
    day.synod('kill', 'pod')


def a_limit_of_open_files_is_at_most_the_agents(day):
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    may_raise = subprocess.run(['prlimit', f'--nofile={hard + 1}', 'true'], capture_output=True).returncode == 0
    compose = day.compose('files', 'services: {a: {image: box, command: [sh, -c, "ulimit -n; exec serve"], '
                                   f'ulimits: {{nofile: {hard + 1}}}}}}}')
    compose('up', '-d')
    wait_for('its limit', lambda: f'{hard + may_raise}' in day.c.run('logs', 'files/a').stdout.split())
    said = day.c.run('logs', 'files/a')
    expect('a warning', 'nofile is lowered' in said.stdout + said.stderr, not may_raise)
    compose('down')


def main():
    options = parse_options()
    enter_network()
    if os.geteuid() != 0:
        print('skipped: not root')
        return SKIPPED
    hub = Hub()
    try:
        with open(os.path.expanduser('~/.config/containers/registries.conf'), 'a', encoding='utf-8') as file:
            file.write(f'[[registry]]\nlocation = "{hub.registry.host}"\ninsecure = true\n')
        os.environ['PATH'] = f'{hub.directory}/programs:{os.environ["PATH"]}'  # for the agents
        hub.push('box', image_of(busybox_files(hub.directory), Cmd=['serve']))
        with room_for_images(), Cluster(options.synod, coordinators=1, masters=1, agents=2, services=3) as cluster:
            if why_not := why_no_images(cluster.addresses('agent')):
                print(f'skipped: {why_not}')
                return SKIPPED
            run_checks(options, Day(cluster, hub), an_app_that_is_not_tied_leaves_a_cordoned_node,
                       a_refresh_stops_nothing_on_a_cordoned_node, an_update_that_fits_nowhere_stops_nothing,
                       an_app_that_waits_does_not_take_the_room, a_restart_waits_for_a_deleted_secret,
                       an_overwrite_stops_nothing_on_a_cordoned_node, a_refresh_stops_nothing_that_would_not_fit,
                       an_app_that_is_not_tied_keeps_its_room, a_refresh_gives_no_room_away,
                       a_failed_move_says_what_stays_down, a_refresh_works_above_its_quota,
                       a_refresh_gives_no_quota_to_a_job, a_conversion_gives_no_room_or_quota_away,
                       a_new_type_leaves_the_old_version_its_files,
                       a_refresh_stops_nothing_that_would_wait_for_a_dependency,
                       a_refresh_survives_a_failed_migration,
                       a_refresh_survives_a_failed_pull, a_conversion_or_a_new_type_pulls_first,
                       a_refresh_after_a_killed_one_survives_a_failed_pull,
                       a_conversion_keeps_its_data_through_a_failed_migration, a_second_refresh_takes_over,
                       a_backup_during_a_refresh_resumes_nothing, a_refresh_spares_what_is_imported_meanwhile,
                       a_refresh_spares_what_is_imported_after_its_own_comparisons,
                       a_refresh_keeps_what_the_old_version_then_writes, a_failed_conversion_is_completed_after_down,
                       a_node_that_is_cordoned_during_a_stop_is_waited_for,
                       a_tag_is_pulled_first, an_image_with_a_login_is_pulled_first,
                       the_images_of_a_pod_are_pulled_first,
                       a_limit_of_open_files_is_at_most_the_agents, a_restart_waits_for_a_cordoned_node,
                       a_suspension_ends_with_its_pause, a_refresh_is_repeated_after_a_change_of_leader)
    finally:
        hub.close()
    return 0


if __name__ == '__main__':
    sys.exit(main())
