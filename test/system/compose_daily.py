#!/usr/bin/env python3
"""A day's work with a Compose project.

    compose_daily.py --synod PROGRAM [--only NAME,...]

Needs root; 77 without, or where images cannot be run.
"""
import json
import os
import pty
import signal
import subprocess
import sys

from cluster import Cluster, Failed, wait_for, why_no_images
from compose_rig import Hub, busybox_files, expect, expect_in, fetch, image_of
from images import SKIPPED, enter_network
from reported import parse_options, run_checks
from reported_compose import Projects

# Exits with the code that is written into /tmp/exit; at once with 7 while /state/broken exists.
SERVER = """command: [sh, -c, 'test -e /state/broken && exit 7; until test -s /tmp/exit; do sleep 0.1; done;
                               exit `cat /tmp/exit; rm /tmp/exit`'], volumes: ['./state:/state'],
                               stop_grace_period: 0s"""

APP = '''
services:
  web:
    image: box
    command: [sh, -c, 'echo hello from $$(hostname); echo complaint >&2; exec serve']
    ports: ['8090:80']
    environment: {WORD: '${WORD}'}
    healthcheck: {test: wget -qO- localhost, interval: 1500ms}
    depends_on: [My_DB]
  My_DB:
    image: box
    command: [sh, -c, 'echo first; echo second; exec serve']
    volumes: ['data:/data']
    cpus: 0.5
    mem_limit: 64m
    secrets: [{source: key, mode: 0440}]
  worker: {image: box, scale: 2, command: [sh, -c, 'hostname; exec serve']}
  debug: {image: box, profiles: [debug]}
volumes: {data: }
secrets: {key: {environment: KEY}}
'''


class Compose:
    """`synod compose` in a directory."""

    def __init__(self, cluster: Cluster, directory: str) -> None:
        self.command = [cluster.synod, 'compose']
        self.directory = directory
        self.env = {**os.environ, 'SYNOD_DIR': cluster.directory}

    def __call__(self, *words: str, code: int = 0, typed: str = '') -> str:
        """Its standard output; after a failure, with its standard error."""
        out = subprocess.run([*self.command, *words], cwd=self.directory, env=self.env, input=typed, text=True,
                             capture_output=True, timeout=60, check=False)
        if out.returncode != code:
            raise Failed(f'compose {" ".join(words)} -> {out.returncode}: {out.stdout}{out.stderr}')
        return out.stdout + (out.stderr if code else '')

    def containers(self, *words: str) -> dict[str, dict[str, object]]:
        return {row['Name']: row for row in map(json.loads, self('ps', '--format', 'json', *words).splitlines())}

    def interrupted_at(self, line: str, *words: str) -> int:
        """The exit code."""
        with subprocess.Popen([*self.command, *words], cwd=self.directory, env=self.env, text=True,
                              stdout=subprocess.PIPE) as process:
            try:
                assert process.stdout is not None
                expect(f'{line!r} is printed', line in process.stdout, True)
                process.send_signal(signal.SIGINT)
                process.communicate(timeout=60)
            finally:
                process.kill()
        return process.returncode


class Day(Projects):
    def instances(self, app: str) -> dict[str, tuple[str, str]]:
        """The phase and task ID of each."""
        tasks = json.loads(self.c.run('ps', app, '--output=json').stdout)['apps'][0]['tasks']
        return {task['name']: (task['phase'], task['task_id']) for task in tasks}

    def compose(self, name: str, text: str = APP) -> Compose:
        files = {'compose.yaml': text, '.env': "WORD='a$b'\nKEY=hunter2", 'src/x': ''}
        return Compose(self.c, self.hub.write(name, files))

    def make_exit(self, instance: str, code: int) -> None:
        self.c.run('exec', instance, '--', 'sh', '-c', f'echo {code} >/tmp/exit', check=False)
        wait_for(f'{instance} to exit',
                 lambda: self.instances(instance.split('.')[0])[instance][0] in ('finished', 'failed'))


def exited_containers_are_started(d: Day) -> None:
    d.apply('exits', f'services: {{one: {{image: box, {SERVER}}}, two: {{image: box, scale: 2, {SERVER}}}}}')
    directory = d.hub.write('exits', {})
    other = d.instances('exits/two')['exits/two.2']
    up = 'compose', '--project-directory', directory, 'up', '-d'
    for command, code in ((('apply', directory), 3), (('up', '--detach', '-f', directory), 3), (('start', 'exits'), 0),
                          (('start', 'exits'), 3), (up, 0)):
        d.make_exit('exits/one.1', code)
        d.make_exit('exits/two.1', code)
        if code == 0:
            expect_in(d.synod('apply', directory), 'one has exited with 0 and does not run', 'start exits/two')
        else:
            expect_in(d.synod('plan', directory), 'one has exited', 'replicas of exits/two')
        d.synod(*command)
        now = d.instances('exits/one') | d.instances('exits/two')
        expect(f'phases after {command[0]}', [phase for phase, _ in now.values()], ['running'] * 3)
        expect('the replica that had not exited', now['exits/two.2'], other)
    d.down('exits')


def a_server_that_stays_down_is_a_failure(d: Day) -> None:
    checked = f'image: box, healthcheck: {{test: test ! -e /state/broken, interval: 1h}}, {SERVER}'
    d.apply('broken', f'services: {{one: {{{checked}}}, two: {{scale: 2, {checked}}}}}')
    directory = d.hub.write('broken', {'state/broken': ''})
    d.make_exit('broken/two.1', 0)
    for command in ('start', 'broken/two'), ('apply', directory):
        expect_in(d.synod(*command, code=1), 'exit status 7')
    d.make_exit('broken/one.1', 0)
    for command in ('start', 'broken/one'), ('up', '--detach', '-f', directory):
        expect_in(d.synod(*command, code=1), 'exit status 7')
    d.down('broken')


def only_compose_up_runs_a_migration_again(d: Day) -> None:
    text = """services:
      migrate: {image: box, command: sh -c 'sleep 0.5; echo migrated >>/log/all', volumes: ['./log:/log']}
      job: {image: box, command: sh -c 'echo job >>/log/job', volumes: ['./log:/log'], deploy: {mode: replicated-job}}
      web: {image: box, command: sh -c 'echo %s >>/log/all; exec serve', volumes: ['./log:/log'],
            healthcheck: {test: wget -qO- localhost},
            depends_on: {migrate: {condition: service_completed_successfully}}}"""
    for version in 'v1', 'v2', 'v2':
        d.compose('order', text % version)('up', '-d')
    d.apply('order', text % 'v3')
    expect('the order', d.inside('order/web', 'cat /log/all /log/job'),
           ['migrated', 'v1', 'migrated', 'v2', 'migrated', 'v3', 'job'])
    d.down('order')


def compose_file_selects_the_files(d: Day) -> None:
    listed = d.hub.write('listed', {'.env': 'COMPOSE_FILE=base.yaml:prod.yaml',
                                    'base.yaml': 'services: {a: {image: x}}',
                                    'prod.yaml': 'services: {b: {image: x}}'})
    expect_in(d.synod('validate', listed), 'is valid: listed/a, listed/b')
    apps = d.hub.write('apps', {'.env': 'COMPOSE_FILE=../listed/base.yaml', 'web.yaml': 'id: web\ncmd: sleep 1'})
    expect_in(d.synod('validate', apps), 'is valid: web')


def a_dockerfile_may_have_copy_link(d: Day) -> None:
    d.hub.write('linked', {'Dockerfile': 'FROM box\nCOPY --link note /note\n', 'note': 'copied'})
    d.apply('linked', 'services: {a: {build: .}}')
    expect('the file', d.inside('linked/a', 'cat /note'), ['copied'])
    d.down('linked')


def a_missing_external_volume_is_named(d: Day) -> None:
    text = 'services: {a: {image: box, volumes: ["old:/old", "own:/own"]}}\nvolumes: {old: {external: true}, own: }'
    directory = d.hub.write('outer', {'compose.yaml': text, 'seed/rows': 'orders'})
    expect_in(d.synod('apply', directory, code=1), 'compose.yaml:2: the external volume old was not found')
    d.synod('volume', 'import', 'old', f'{directory}/seed')
    d.apply('outer', text)
    expect('its data', d.inside('outer/a', 'cat /old/rows'), ['orders'])
    d.down('outer')


def compose_starts_and_lists_services(d: Day) -> None:
    compose = d.compose('app')
    expect('ps before up', compose('ps', '-q'), '')
    expect_in(compose('start', code=1), 'has no containers')
    compose('up', '-d', '--no-deps', 'web')
    expect('without dependencies', compose('ps', '--services').split(), ['web'])
    compose('up', '-d', 'web')
    expect('with dependencies', compose('ps', '--services').split(), ['My_DB', 'web'])
    compose('up', '--wait', '--scale', 'worker=3')
    expect('containers', list(compose.containers()),
           ['app-My_DB-1', 'app-web-1', 'app-worker-1', 'app-worker-2', 'app-worker-3'])
    expect_in(compose('ps', 'web'), 'NAME', 'app-web-1', '(healthy)', '0.0.0.0:8090->80/tcp')
    expect('the port', fetch('http://127.0.0.1:8090'), 'web')
    expect('projects', json.loads(compose('ls', '--format=json')),
           [{'Name': 'app', 'Status': 'running(5)', 'Group': '/app'}])
    before = compose.containers()
    compose('up', '-d', '--force-recreate', '--remove-orphans', 'web', 'debug')
    expect('what is new', [name for name, row in compose.containers().items()
                           if row['ID'] != before.get(name, {}).get('ID')], ['app-debug-1', 'app-web-1'])
    wanted = compose('ps', '-q', 'web')
    expect('from below', Compose(d.c, compose.directory + '/src')('ps', '-q', 'web'), wanted)
    outside = Compose(d.c, d.hub.directory)
    for flags in ('-p', 'app'), ('-f', 'app/compose.yaml'), ('--project-directory', 'app'):
        expect(f'with {flags}', outside(*flags, 'ps', '-q', 'web'), wanted)
    expect_in(outside('ps', code=1), 'no compose.yaml')
    expect_in(compose('down', '-v'), 'app_data was removed')
    expect('without its profile', list(compose.containers('debug')), ['app-debug-1'])
    compose('--profile', 'debug', 'down')
    expect('after down', compose('ps', '-a', '-q') + compose('ls', '-a', '-q'), '')


def compose_stops_and_starts_services(d: Day) -> None:
    compose = d.compose('cycle')
    compose('up', '-d')
    expect('the order', [line.split()[0] for line in compose('stop', 'My_DB', 'web').splitlines()
                         if 'is stopped' in line], ['cycle/web', 'cycle/my-db'])
    expect('what has exited', compose('ps', '--status', 'exited', '--services').split(), ['My_DB', 'web'])
    expect_in(compose('logs', 'web', 'worker'), 'hello from web', 'worker-2')
    expect_in(compose('exec', 'web', 'true', code=1), 'service "web" is not running')
    compose('start', 'web')
    before = compose.containers()
    expect('containers', len(before), 4)
    compose('restart', 'worker')
    expect('what is new', [name for name, row in compose.containers().items() if row['ID'] != before[name]['ID']],
           ['cycle-worker-1', 'cycle-worker-2'])
    compose('stop')
    expect('projects', (compose('ls', '-q'), compose('ls', '-a', '-q')), ('', 'cycle\n'))
    compose('restart')
    expect('containers after a restart', len(compose.containers()), 4)
    compose('down', '-v')


def compose_prints_logs_and_runs_commands(d: Day) -> None:
    compose = d.compose('talk')
    expect('Ctrl-C of up', compose.interrupted_at('web-1     | hello from web\n', 'up'), 130)
    expect('what runs then', compose('ps', '-q'), '')
    compose('up', '-d')
    expect('both streams', sorted(compose('logs', '--since=1h', 'web').splitlines()),
           ['web-1  | complaint'] * 2 + ['web-1  | hello from web'] * 2)
    expect('the tail', compose('logs', '--tail', '1', '--no-log-prefix', 'My_DB'), 'second\n')
    expect('one replica', compose('logs', '--index=2', 'worker'), 'worker-2  | worker-2\n' * 2)
    expect('Ctrl-C of logs', compose.interrupted_at('My_DB-1  | second\n', '-f', 'compose.yaml', 'logs', '-f', 'My_DB'),
           130)
    script = 'echo $A $WORD; cat; exit 3'
    expect('exec', compose('exec', '-Te', 'A=1', 'web', 'sh', '-c', script, typed='input', code=3), '1 a$b\ninput')
    expect('replicas', [compose('exec', *flags, 'worker', 'sh', '-c', 'hostname') for flags in ((), ('--index', '2'))],
           ['worker-1\n', 'worker-2\n'])
    ours, theirs = pty.openpty()
    try:
        for flags, stream, code in ((), theirs, 0), (('-T',), theirs, 1), ((), subprocess.DEVNULL, 1):
            expect(f'a terminal with {flags}', subprocess.run(
                [*compose.command, 'exec', *flags, 'web', 'sh', '-c', 'test -t 0'], cwd=compose.directory,
                env=compose.env, stdin=stream, stdout=stream, timeout=60, check=False).returncode, code)
    finally:
        os.close(ours)
        os.close(theirs)
    compose('down', '-v')
    once = d.compose('once', 'services: {a: {image: box, command: sh -c "echo done"}}')
    expect_in(once('up'), 'a-1  | done')
    d.compose('once', 'services: {a: {image: box, command: sh -c "exit 5", healthcheck: {test: x}}}')
    once('up', '-d', code=1)
    expect_in(once('ps', '-a'), 'Exited (5)')
    once('down')


def an_exit_is_seen_after_a_check_lost_its_runtime(d: Day) -> None:
    """The check's process is then left to the executor, and the container cannot end until that is reaped."""
    check = f'sleep 600.{os.getpid()}'
    compose = d.compose('orphan', f"""services: {{a: {{image: box, {SERVER},
        healthcheck: {{test: '[ -e /tmp/orphan ] && rm /tmp/orphan && exec {check}; true', interval: 1s}}}}}}""")
    compose('up', '-d')
    compose('exec', '-T', 'a', 'sh', '-c', 'echo >/tmp/orphan')

    def pid_of(pattern: str) -> str:
        return subprocess.run(['pgrep', '-f', pattern], capture_output=True, text=True, check=False).stdout.strip()
    with open(f'/proc/{wait_for("the check", lambda: pid_of(f"^{check}$"))}/stat') as stat:
        os.kill(int(stat.read().split()[3]), signal.SIGKILL)
    d.make_exit('orphan/a.1', 5)
    compose('down')


def compose_builds_only_when_asked(d: Day) -> None:
    compose = d.compose('made', 'services: {a: {build: src}}')
    d.hub.write('made', {'src/Dockerfile': 'FROM box\nARG WORD=one\nENV WORD=$WORD\n'})

    def word_after(*flags: str) -> str:
        compose('up', '-d', *flags)
        return compose('exec', 'a', 'sh', '-c', 'echo $WORD').strip()
    expect_in(compose('up', '-d', '--no-build', code=1), 'has not been built')
    expect('a missing image is built', word_after(), 'one')
    expect('a quiet build', compose('build', '-q', '--no-cache', '--build-arg', 'WORD=two'), '')
    expect('the last build is used', word_after(), 'two')
    expect('with --build', word_after('--build'), 'one')
    compose('down')


def compose_prints_the_project(d: Day) -> None:
    compose = d.compose('shown')
    for flag, names in (('--services', ['My_DB', 'worker', 'web']), ('--volumes', ['data']), ('--images', ['box']),
                        ('--profiles', ['debug']), ('-q', [])):
        expect(flag, compose('config', flag).split(), names)
    services = json.loads(compose('config', '--format', 'json', 'web'))['services']
    expect('values', (list(services), services['My_DB']['cpus'], services['web']['environment']),
           (['web', 'My_DB'], 0.5, {'WORD': 'a$$b'}))
    printed = compose('config')
    expect('the secret is printed', 'hunter2' in printed, False)
    d.hub.write('shown', {'again.yaml': printed})
    expect('loaded again', compose('-f', 'again.yaml', 'config'), printed)


def compose_rejects_the_rest_by_name(d: Day) -> None:
    compose = d.compose('rest')
    for words, message in (('pause web', '`pause` is not supported'), ('uo -d', 'did you mean "up"'),
                           ('up --watch', 'unknown flag --watch'), ('up -d --exit-code-from web', '--detach'),
                           ('--ansi always ps', '--ansi is auto or never'), ('exec -d web id', '-d'),
                           ('down --rmi all', '--rmi'), ('down wbe', 'no such service: wbe'),
                           ('exec web', 'needs a service and a command'), ('logs wbe', 'no such service: wbe'),
                           ('up -d wbe', 'no such service: wbe'), ('up -d --scale web', '--scale'),
                           ('ps --format {{.Nothing}}', 'templates'), ('', 'a verb is required')):
        expect_in(compose(*words.split(), code=1), message)
    expect('what was started', compose('ps', '-a', '-q'), '')


def the_port_of_replicas_follows_a_new_address(d: Day) -> None:
    compose = d.compose('float', 'services: {web: {image: box, hostname: web, scale: 2, ports: ["8002:80"], '
                                 'healthcheck: {test: "true", interval: 1s}}}')
    compose('up', '-d')
    expect('ps', compose('ps', '--format', '{{.Health}}'), 'healthy\nhealthy\n')
    client = f'compose-client-{os.getpid()}'
    subprocess.run(['ip', 'netns', 'add', client], check=True)
    try:
        subprocess.run(f'ip link add out up type veth peer name eth0 netns {client} && ip addr add 192.0.2.1/24 dev out'
                       f' && ip -n {client} addr add 192.0.2.2/24 dev eth0 && ip -n {client} link set eth0 up',
                       shell=True, check=True)
        for address in '192.0.2.11', '192.0.2.12', '192.0.2.13':  # one could meet a slow refresh by chance
            subprocess.run(['ip', 'addr', 'add', f'{address}/32', 'dev', 'out'], check=True)
            get = ['ip', 'netns', 'exec', client, 'curl', '-sf', '-m1', '--noproxy', '*', f'http://{address}:8002']
            wait_for(address, lambda: subprocess.run(get, capture_output=True, check=False).stdout == b'web\n', 4, 0.1)
    finally:
        subprocess.run(['ip', 'netns', 'del', client], check=True)
    compose('down')


CHECKS = (exited_containers_are_started, a_server_that_stays_down_is_a_failure,
          only_compose_up_runs_a_migration_again, compose_file_selects_the_files,
          a_dockerfile_may_have_copy_link, a_missing_external_volume_is_named, compose_starts_and_lists_services,
          compose_stops_and_starts_services, compose_prints_logs_and_runs_commands, compose_builds_only_when_asked,
          compose_prints_the_project, compose_rejects_the_rest_by_name, the_port_of_replicas_follows_a_new_address,
          an_exit_is_seen_after_a_check_lost_its_runtime)


def main() -> int:
    options = parse_options()
    enter_network()
    if os.geteuid() != 0:
        print('skipped: not root')
        return SKIPPED
    hub = Hub()
    try:
        hub.push('box', image_of(busybox_files(hub.directory), Cmd=['serve']))
        with Cluster(os.path.abspath(options.synod), coordinators=1, masters=1, agents=1, services=1) as cluster:
            if why_not := why_no_images(cluster.addresses('agent')):
                print(f'skipped: {why_not}')
                return SKIPPED
            run_checks(options, Day(cluster, hub), *CHECKS)
    finally:
        hub.close()
    return 0


if __name__ == '__main__':
    sys.exit(main())
