#!/usr/bin/env python3
"""Compose projects on one machine: up, plan, apply, down, names, builds and access control.

    compose.py --synod PROGRAM

Needs root; 77 without, or where images cannot be run.
"""
import argparse
import json
import os
import signal
import socket
import subprocess
import sys

from cluster import Cluster, Failed, wait_for, why_no_images
from compose_rig import Hub, busybox_files, expect, expect_in, fetch, image_of
from dataplane_clients import kernel_state
from images import SKIPPED, enter_network
from rights import Person

PASSWORD = 'hunter2-of-dot-env'
SHOP = '''
services:
  web:
    image: box
    # Its very first lookup must succeed: nothing restarts it.
    command: [sh, -c, 'resolve My_DB && exec serve', '${PASSWORD}']
    environment: {WORD: '${PASSWORD}'}
    ports: ['8080:80', '127.0.0.1:5353:7777/udp']
    secrets: [password]
    configs: [{source: greeting, target: /etc/greeting, uid: '1234', mode: 0400}]
    networks: [front, default]
    volumes: [data:/data]
    logging: {driver: json-file, options: {max-size: 1m}}
    depends_on:
      migrate: {condition: service_completed_successfully}
  migrate:
    image: box
    command: sh -c 'wget -qO- my_db >>/data/migrations'
    volumes: [data:/data]
    depends_on:
      My_DB: {condition: service_healthy}
  My_DB:
    image: box
    container_name: store
    restart: always
    networks: {default: {aliases: [sql.example.com]}}
    healthcheck: {test: wget -qO- localhost}
  worker:
    image: box
    scale: 2
    networks: [front]
networks: {front: }
volumes: {data: }
secrets: {password: {environment: PASSWORD}}
configs: {greeting: {content: hello}}
'''
# The health of each depends on reaching the other.
PAIR = '''
services:
  left: {image: box, healthcheck: {test: wget -qO- right}}
  right: {image: box, container_name: store, healthcheck: {test: wget -qO- left}}
'''
BUILT = '''
services:
  site:
    build: {context: ., args: {WORD: built}}
    volumes: ['./code:/code', /code/modules]
    ports: ['8081:80']
'''
EXTRAS = '''
services:
  web: {image: listener, ports: ['127.0.0.2::80'], secrets: [key], stop_grace_period: 0s}
  debug: {image: box, profiles: [debug], volumes: ['dumps:/dumps'], secrets: [token], stop_grace_period: 0s}
volumes: {dumps: }
secrets: {key: {file: key}, token: {file: token}}
'''


class Story:
    def __init__(self, cluster: Cluster, hub: Hub) -> None:
        self.c = cluster
        self.hub = hub
        self.shop = hub.write('shop', {'compose.yaml': SHOP, '.env': f'PASSWORD={PASSWORD}\n'})

    def synod(self, *words: str, code: int = 0) -> str:
        out = self.c.run(*words, check=False, timeout=120)
        said = out.stdout + out.stderr
        if out.returncode != code or (PASSWORD in said and words[0] != 'exec'):
            raise Failed(f'synod {" ".join(words)} -> {out.returncode}: {said}')
        return said

    def inside(self, task: str, script: str) -> list[str]:
        return self.synod('exec', task, '--', 'sh', '-c', script).split()

    def tasks(self, prefix: str) -> set[str]:
        return {task['id'] for task in self.c.status()['tasks']
                if task['id'].startswith(prefix) and task['state'] == 'TASK_RUNNING'}

    def up_runs_the_project(self) -> None:
        expect_in(self.synod('plan', self.shop, code=2), 'shop/web: is new', 'the secret /shop/password would be')
        expect_in(self.synod('up', '--detach', '-f', f'{self.shop}/compose.yaml'), 'ignored keys: logging.options',
                  'the project shop stays on one machine', 'web is published at 0.0.0.0:8080')
        wait_for('the published port', lambda: fetch('http://127.0.0.1:8080') == 'web')
        with socket.socket(type=socket.SOCK_DGRAM) as udp:
            udp.settimeout(10)
            udp.sendto(b'ping', ('127.0.0.1', 5353))
            expect('the published UDP port', udp.recv(16), b'ping')
        expect('its files', self.inside('shop/web', 'cat /data/migrations /run/secrets/password; echo; '
                                        'stat -c "%u %a" /etc/greeting'), ['my-db', PASSWORD, '1234', '400'])

    def names_resolve_inside_the_project_only(self) -> None:
        self.synod('apply', self.hub.write('pair', {'compose.yaml': PAIR}))
        address, = self.inside('shop/my-db', 'hostname -i')
        names = 'My_DB store sql.example.com tasks.my_db shop-my_db-1'
        expect('by musl', self.inside('shop/web', f'for n in {names}; do resolve $n; done'), [address] * 5)
        expect('by glibc', self.inside('shop/web', f'getent hosts {names} | cut -d" " -f1'), [address] * 5)
        expect('the address', self.inside('shop/web', f'getent hosts {address}'), [address, 'my_db'])
        expect('undeclared ports', self.inside('shop/web', 'wget -qO- store; resolve store 7777'),
               ['my-db', 'datagram'])
        expect('replicas', self.inside('shop/web', 'resolve worker | wc -l; wget -qO- worker-2'), ['2', 'worker-2'])
        unseen = 'RES_OPTIONS="timeout:1 attempts:1" getent ahostsv4 {}; true'
        expect('another network', self.inside('shop/worker.1', unseen.format('store')), [])
        expect('another project', self.inside('pair/left', unseen.format('web') + '; wget -qO- store'), ['right'])
        self.synod('down', '-f', f'{self.hub.directory}/pair')

    def only_what_changed_is_replaced(self) -> None:
        before = self.tasks('shop_')
        self.synod('plan', self.shop)
        self.synod('apply', self.shop)
        expect('tasks after the same file', self.tasks('shop_'), before)
        self.hub.write('shop', {'.env': f'PASSWORD={PASSWORD}-2\n',
                                'compose.override.yaml': 'services: {worker: !reset null}'})
        expect_in(self.synod('plan', self.shop, code=2), 'env.WORD', 'shop/worker has no service')
        self.synod('plan', self.shop, '--output=json', code=2)
        expect_in(self.synod('apply', self.shop, '--remove-orphans'), 'shop/worker was deleted')
        wait_for('the database alone to stay', lambda: self.tasks('shop_') & before == self.tasks('shop_my-db'))
        expect_in(self.synod('history', 'shop/web'), 'args')
        for words in ['ps'], ['explain', 'shop/web'], ['status']:
            self.synod(*words)
        self.synod('history', 'shop/web', '--output=json')
        expect('migrations', self.inside('shop/web', 'cat /data/migrations'), ['my-db'])

    def a_restarted_container_keeps_its_address(self) -> None:
        before, address = self.tasks('shop_my-db'), self.inside('shop/web', 'resolve store')
        self.c.run('exec', 'shop/my-db', '--', 'sh', '-c', 'kill 1', check=False)
        wait_for('the next container', lambda: self.tasks('shop_my-db') - before)
        expect('its address', self.inside('shop/web', 'resolve store'), address)

    def nothing_starts_if_something_is_wrong(self) -> None:
        for keys, code, message in (('gpus: all', 2, 'compose.yaml:3: services.b.gpus: is not supported'),
                                    ('ports: ["8080:80"]', 1, 'port 8080/tcp is in use by the app /shop/web'),
                                    ('security_opt: ["$X"]', 2, 'security-opt=${X} is not supported')):
            text = f'services:\n  a: {{image: box}}\n  b: {{image: box, {keys}}}'
            wrong = self.hub.write('wrong', {'compose.yaml': text, '.env': f'X={PASSWORD}'})
            expect_in(self.synod('apply', wrong, code=code), message)
        if 'wrong/' in self.synod('ps'):
            raise Failed('a part of the project was deployed')
        failing = self.hub.write('wrong', {'compose.yaml': '''services:
          a: {image: box, command: sh -c "echo no table; exit 3"}
          b: {image: box, depends_on: {a: {condition: service_completed_successfully}}}
          slow: {image: box, healthcheck: {test: sleep 2}}
          other: {image: box, depends_on: {slow: {condition: service_healthy}}}'''})
        expect_in(self.synod('apply', failing, code=1), 'exit status 3')
        wait_for('what does not depend on it', lambda: self.tasks('wrong_other'))
        expect('what waited for it', self.tasks('wrong_b'), set())
        self.synod('down', '-f', failing)
        recovering = self.hub.write('wrong', {'compose.yaml': '''services:
          a: {image: box, restart: always, volumes: ['./runs:/runs'],
              command: sh -c "! mkdir /runs/1 && exec serve"}'''})
        expect_in(self.synod('apply', recovering), 'exit status 1', 'wrong/a: done')
        self.synod('down', '-f', recovering)

    def down_keeps_volumes_unless_told(self) -> None:
        said = self.synod('down', '-f', self.shop)
        expect('the order', [line.split()[0] for line in said.splitlines() if 'was deleted' in line],
               ['shop/web', 'shop/migrate', 'shop/my-db'])
        expect('the port', fetch('http://127.0.0.1:8080'), '')
        expect('secrets', json.loads(self.synod('secret', 'list', '--output=json'))['secrets'], [])
        self.synod('apply', self.shop)
        expect('migrations', self.inside('shop/web', 'cat /data/migrations'), ['my-db', 'my-db'])
        expect_in(self.synod('down', '-f', self.shop, '-v'), 'the volume shop_data was removed')
        if 'shop_data' in self.synod('volume', 'ls'):
            raise Failed('the volume is still there')

    def secret_versions(self) -> dict[str, int]:
        listed = json.loads(self.synod('secret', 'list', '--output=json'))['secrets']
        return {one['secret']: one['version'] for one in listed if one['secret'].startswith('/extras/')}

    def the_image_keeps_its_variables(self) -> None:
        plain = self.hub.write('plain', {'compose.yaml': """services:
          web: {image: listener, ports: ['8082:80'], command: sh -c 'env >/tmp/env; exec serve'}"""})
        self.synod('apply', plain)
        expect('variables', sorted(self.inside('plain/web', 'grep -E "^(HOST=|PORT)" /tmp/env')),
               ['HOST=0.0.0.0', 'PORT=3000'])
        self.synod('down', '-f', plain)

    def secrets_and_profiles(self) -> None:
        extras = self.hub.write('extras', {'compose.yaml': EXTRAS, 'key': 'first', 'token': 'token'})
        self.synod('apply', extras, '--profile=debug')
        port, = (task['ports'][0] for task in self.c.status()['tasks'] if task['id'] in self.tasks('extras_web'))
        wait_for('the chosen port', lambda: fetch(f'http://127.0.0.2:{port}') == 'web')
        expect('another address', fetch(f'http://127.0.0.1:{port}'), '')
        before, debug = self.tasks('extras_'), self.tasks('extras_debug')
        self.synod('apply', extras, '--remove-orphans')
        expect('tasks without the profile', self.tasks('extras_'), before)
        self.hub.write('extras', {'key': PASSWORD})
        expect_in(self.synod('plan', extras, code=2), 'the secret /extras/key would be changed')
        expect('versions', self.secret_versions(), {'/extras/key': 1, '/extras/token': 1})
        self.synod('apply', extras, '--profile=debug')
        expect('the new value', self.inside('extras/web', 'cat /run/secrets/key'), [PASSWORD])
        expect('the other service', self.tasks('extras_debug'), debug)
        expect('versions', self.secret_versions(), {'/extras/key': 2, '/extras/token': 1})
        self.synod('plan', extras)
        expect_in(self.synod('down', '-f', extras, '-v'), 'the volume extras_dumps was removed')
        expect('secrets', self.secret_versions(), {})

    def health_needs_a_check(self) -> None:
        unchecked = self.hub.write('unchecked', {'compose.yaml': """services:
          a: {image: box}
          b: {image: box, depends_on: {a: {condition: service_healthy}}}"""})
        expect_in(self.synod('apply', unchecked, code=1), 'a has no healthcheck configured')
        rows = [line.split() for line in self.synod('ps', 'unchecked').splitlines() if 'unchecked/' in line]
        expect('HEALTH and LAST', [row[-2:] for row in rows], [['-', '-']] * 2)
        self.synod('down', '-f', unchecked)

    def a_failed_update_is_rolled_back_at_once(self) -> None:
        text = """services:
          a: {image: box, command: %s, deploy: {update_config: {order: start-first, failure_action: rollback}}}"""
        stack = self.hub.write('stack', {'compose.yaml': text % 'serve'})
        self.synod('apply', stack)
        self.hub.write('stack', {'compose.yaml': text % 'sh -c "exit 1"'})
        expect_in(self.synod('apply', stack, '--timeout=20s', code=1), 'deployment rolled back', 'exit status 1')
        self.synod('down', '-f', stack)

    def a_failing_check_ends_apply(self) -> None:
        sick = self.hub.write('sick', {'compose.yaml': """services:
          a: {image: box, healthcheck: {test: exit 1, interval: 1s, retries: 1, timeout: 1s}}"""})
        expect_in(self.synod('apply', sick, '--timeout=30s', code=1), 'ProgressDeadlineExceeded')
        self.synod('down', '-f', sick)

    def a_build_is_a_change_only_if_the_image_is(self) -> None:
        built = self.hub.write('built', {
            'compose.yaml': BUILT, 'code/main': 'bound', 'code/modules/hidden': '',
            '.synod/secrets.key': 'key', 'note': 'first',
            'Dockerfile': 'FROM box\nARG WORD\nCOPY . /src\nRUN mkdir -p /code/modules; echo $WORD >/code/modules/m\n'})
        expect_in(self.synod('apply', built), 'stays on one machine (agent a1): site has a build')
        expect('its files', self.inside('built/site', 'cat /code/modules/m /code/main; echo; ls -A /src'),
               ['built', 'bound', 'Dockerfile', 'code', 'compose.yaml', 'note'])
        before = self.tasks('built_')
        self.synod('apply', built)
        expect('tasks after the same build', self.tasks('built_'), before)
        self.synod('apply', self.hub.write('built', {'note': 'second'}))
        expect('the new image', self.inside('built/site', 'cat /src/note'), ['second'])
        self.synod('down', '-f', built)

    def access_control_names_the_limits(self) -> None:
        home = os.environ['HOME']
        olga = Person(self.c, home, self.c.run('acl', 'on', '--admin', 'olga').stdout.splitlines()[-1])
        wait_for('access control', lambda: self.c.run('ps', check=False).returncode != 0)
        olga.run('user', 'add', 'ann')
        olga.run('acl', 'grant', 'ann', 'change', '/team')
        ann = Person(self.c, home, olga.run('token', 'new', 'ann').stdout.strip())
        site = self.hub.write('site', {'compose.yaml': '''
          services: {web: {image: box, ports: ['80:80'], volumes: ['.:/site:ro', 'v:/v'], secrets: [s]}}
          volumes: {v: }
          secrets: {s: {file: compose.yaml}}'''})
        expect('advice for a missing permission', 'acl limit' in ann.refused('apply', site), False)
        olga.run('acl', 'limit', '/team', 'ports=79', 'userns=no')
        said = ann.run('apply', site, '--group=/team/site', code=2).stderr
        advice = said[said.rindex('acl limit'):].split()
        expect('the advice', advice, ['acl', 'limit', '/team', f'host_paths+={site}:ro', 'ports+=80'])
        expect('the ports', olga.told(*advice)['ports'], ['79', '80'])
        other = self.hub.write('other', {'compose.yaml': """
          services: {web: {image: box, ports: ['79:80'], user: '1000', cap_add: [CHOWN, SYS_TIME]}}"""})
        expect_in(ann.run('plan', other, '--group=/team/other', code=1).stderr,
                  'asks for: ', 'acl limit /team userns=yes capabilities+=SYS_TIME\n')
        self.hub.write('other', {'compose.yaml': 'services: {web: {image: box, command: sh -c "mkdir /bin/x"}}'})
        expect('advice in a plan', 'root' in ann.run('plan', other, '--group=/team/other', code=2).stderr, False)
        said = ann.run('apply', other, '--group=/team/other', code=1).stderr
        expect_in(said, 'acl limit /team userns=yes\n')
        expect('a team may not pull', 'could be asked' in said, False)
        ann.run('down', '-f', other, '--group=/team/other')
        olga.run('acl', 'limit', '/team', 'userns=yes')
        os.makedirs(f'{self.c.directory}/a2/volumes/site_v/rows')  # as 0.5.0 left it
        self.hub.write(f'{self.c.directory}/a2/meta/volume_namespaces', {'site_v': '/team\n'})
        ann.run('apply', site, '--group=/team/site')
        expect('its volume', olga.run('exec', 'team/site/web', '--', 'sh', '-c', 'ls /v').stdout.split(), ['rows'])
        wait_for('the published port', lambda: fetch('http://127.0.0.1') == 'web')
        ann.run('down', '-f', site, '--group=/team/site')


def up_starts_a_cluster_around_the_project(synod: str, hub: Hub) -> None:
    """With TLS, and beside a port that the cluster would use itself. Ctrl-C stops it, and the next `up` resumes it."""
    laptop = hub.write('laptop', {
        'compose.yaml': 'services: {web: {image: box, ports: ["8080:80"], volumes: [".:/code"]}}'})
    command = [synod, 'up', '--secure', '--coordinators=1', '--masters=1', '--services=1']
    try:
        with subprocess.Popen([*command, '-f', 'compose.yaml'], cwd=laptop, stdout=subprocess.PIPE, text=True) as up:
            assert up.stdout is not None
            said = ''
            while 'Ctrl-C' not in said and (line := up.stdout.readline()):
                said += line
            try:
                expect_in(said, 'so the cluster uses ports from', 'web has a bind mount', 'laptop/web: done')
                wait_for('the published port', lambda: fetch('http://127.0.0.1:8080') == 'web')
            finally:
                up.send_signal(signal.SIGINT)
            expect('the exit code', up.wait(60), 0)
        expect('the port', fetch('http://127.0.0.1:8080'), '')
        subprocess.run([*command, '--detach', '-f', '.'], cwd=laptop, stdout=subprocess.DEVNULL, check=True,
                       timeout=120)
        wait_for('the published port again', lambda: fetch('http://127.0.0.1:8080') == 'web')
        seen = subprocess.check_output([synod, 'exec', 'laptop/web', '--', 'sh', '-c',
                                        'chown -R 1000 /code/.synod && find /code -type f'],
                                       cwd=laptop, text=True, timeout=60)
        expect('what the container sees', seen.split(), ['/code/compose.yaml'])
        expect('what git sees', subprocess.check_output(
            'git init -q && git status --porcelain', shell=True, cwd=laptop, text=True),
            '?? compose.yaml\n')
    finally:
        subprocess.run([synod, 'down'], cwd=laptop, capture_output=True, check=False, timeout=60)


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--only', help='steps, separated by commas')
    options = parser.parse_args()
    enter_network()
    if os.geteuid() != 0:
        print('skipped: not root')
        return SKIPPED
    hub = Hub()
    try:
        hub.push('box', image_of(busybox_files(hub.directory), Cmd=['serve']))
        hub.push('listener', image_of(busybox_files(hub.directory), Cmd=['serve'],
                                      Env=['PATH=/bin', 'HOST=0.0.0.0', 'PORT=3000']))
        with Cluster(options.synod, coordinators=1, masters=1, agents=2, services=1) as cluster:
            if why_not := why_no_images(cluster.addresses('agent')):
                print(f'skipped: {why_not}')
                return SKIPPED
            story = Story(cluster, hub)
            for step in (story.up_runs_the_project, story.names_resolve_inside_the_project_only,
                         story.only_what_changed_is_replaced, story.a_restarted_container_keeps_its_address,
                         story.nothing_starts_if_something_is_wrong, story.down_keeps_volumes_unless_told,
                         story.the_image_keeps_its_variables, story.secrets_and_profiles, story.health_needs_a_check,
                         story.a_failed_update_is_rolled_back_at_once, story.a_failing_check_ends_apply,
                         story.a_build_is_a_change_only_if_the_image_is, story.access_control_names_the_limits):
                if not options.only or step.__name__ in options.only.split(','):
                    print(f' compose: {step.__name__}', flush=True)
                    step()
        if not options.only or 'laptop' in options.only:
            up_starts_a_cluster_around_the_project(os.path.abspath(options.synod), hub)
        expect('what is left in the kernel', kernel_state(), [])
    finally:
        hub.close()
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'compose.py: {failed}')
