#!/usr/bin/env python3
"""A team's images start as root in a user namespace, and are nobody but the team on the host.

    user_namespaces.py --synod PROGRAM [--only NAME,...]

It needs root and images, and runs in a network of its own. Every check runs, whichever fails.
"""
import argparse
import contextlib
import glob
import json
import os
import shutil
import socket
import subprocess
import sys

from cluster import Cluster, Failed, wait_for
from compose_rig import Hub, expect, expect_in, fetch, image_of
from image_registry import shell_files

AS_APP = '/usr/bin/setpriv --reuid=1234 --regid=1235 --clear-groups'
STAY = 'exec sleep 600'
DATABASE = f'chown -R app:app /data && chmod 700 /data && exec {AS_APP} sh -c "{STAY}"'
PERSISTENT = [{'containerPath': 'kept', 'mode': 'RW', 'persistent': {'size': 16}},
              {'containerPath': '/data', 'hostPath': 'kept', 'mode': 'RW'}]
POOLED = '''import os, socket
cache, pool = b'x' * (40 << 20), []
listener = socket.create_server(('', int(os.environ['PORT0'])))
print('started', flush=True)
while True:
    pool.append(listener.accept()[0])
    pool[-1].send(b'!')
'''
PROJECT = f'''
services:
  web:
    image: box
    command: sh -c 'echo reopened >/dev/stdout && echo again >/dev/stderr && exec {AS_APP} sh -c "httpd -f -h /www"'
    ports: ['8080:80']
    volumes: ['pages:/www', './out:/out', './compose.yaml:/read:ro']
    sysctls: {{net.core.somaxconn: 777, kernel.shmmni: 555, net.ipv4.ping_group_range: 0 2147483647}}
    healthcheck: {{test: 'chown app /tmp', interval: 1s}}
    stop_grace_period: 0s
  side:
    image: box
    command: sh -c 'tty >/tmp/tty; {STAY}'
    user: app
    group_add: ['55']
    init: true
    tty: true
    read_only: true
    tmpfs: [/tmp]
  rider: {{image: box, command: sh -c '{STAY}', network_mode: 'service:web', stop_grace_period: 0s}}
volumes: {{pages: }}
'''


class Teams:
    def __init__(self, cluster, hub):
        self.c, self.hub, self.run = cluster, hub, cluster.run
        os.environ['SYNOD_TOKEN'] = self.run('acl', 'on', '--admin', 'olga').stdout.splitlines()[-1]
        wait_for('access control', lambda: self.run('ps', check=False).returncode == 0)
        self.run('acl', 'limit', '/shop', 'run_as=own', 'ports=8080', f'host_paths={hub.directory}')  # UID 70000
        self.run('acl', 'limit', '/pay', 'run_as=own')
        for right in 'change', 'enter':
            self.run('acl', 'grant', 'sam', right, '/shop')
        self.sam = self.run('token', 'new', 'sam').stdout.strip()

    def as_sam(self, *words):
        out = subprocess.run([self.c.synod, *words], capture_output=True, text=True, timeout=60, input='', check=False,
                             env={**os.environ, 'SYNOD_DIR': self.c.directory, 'SYNOD_TOKEN': self.sam})
        return out.stdout + out.stderr

    def apply(self, definition, check=True):
        folder = self.hub.write('apps', {'app.json': json.dumps(definition)})
        return self.run('apply', f'{folder}/app.json', check=check)

    def app(self, name, cmd=STAY, image='box', volumes=(), named='', check=True, **more):
        docker = {'image': image, 'parameters': [{'key': 'volume', 'value': named}] if named else []}
        return self.apply({'id': name, 'cmd': cmd, 'cpus': 0.01, 'mem': 32, 'taskKillGracePeriodSeconds': 0,
                           'container': {'type': 'DOCKER', 'docker': docker, 'volumes': volumes}, **more}, check)

    def inside(self, name, script):
        return self.run('exec', name, '--', 'sh', '-ec', script).stdout.split()

    def on_agents(self, pattern):
        return glob.glob(f'{self.c.directory}/a[12]/{pattern}')

    def check_a_new_namespace(self):
        self.app('/new/web', user='app')
        expect('its user', self.inside('new/web', 'id -u'), ['1234'])

    def check_compose(self):
        site = self.hub.write('site', {'compose.yaml': PROJECT, 'out/old': ''})
        os.chown(f'{site}/out', 70000, 70000)
        project = ('-f', site, '--group=/shop/site')
        self.run('apply', site, '--group=/shop/site')
        wait_for('port 80', lambda: fetch('http://127.0.0.1:8080') == 'page')
        logs = self.run('logs', 'shop/site/web')
        expect_in(logs.stdout + logs.stderr, 'reopened', 'again', 'give them another owner there: /www/unmapped\n')
        expect('web', self.inside('shop/site/web', '''cat /proc/sys/net/core/somaxconn /proc/sys/kernel/shmmni
            touch /out/new /bin/kept; chmod 4755 /out/new; echo >>/etc/hosts; chown 0 /out/old || echo denied
            grep -c " /read [^ ]* ro" /proc/mounts'''), ['777', '555', 'denied', '1'])
        expect("root's file on the host", os.stat(f'{site}/out/new').st_uid, 70000)
        expect('side', self.inside('shop/site/side', 'id -u; id -G; cat /tmp/tty'),
               ['1234', '1235', '55', '77', '/dev/pts/0'])
        expect("web's network", self.inside('shop/site/rider', 'wget -qO- 127.0.0.1; echo; id -u'), ['page', '0'])
        expect_in(self.as_sam('compose', *project, 'exec', '-u', '0', 'side', 'sh', '-c', 'id; ls /proc/1/root/'),
                  'uid=0', 'Permission denied')
        self.run('restart', 'shop/site/web')
        expect('the kept layer', self.inside('shop/site/web', 'stat -c %u /bin/kept'), ['0'])

    def check_files_and_init_steps(self):
        subprocess.run([self.c.synod, 'secret', 'set', '/shop/pw'], input=b'#!/bin/sh\necho hidden', check=True,
                       capture_output=True, env={**os.environ, 'SYNOD_DIR': self.c.directory})
        self.app('/shop/files', secrets={'pw': {'source': '/shop/pw'}},
                 volumes=[{'containerPath': 'pw', 'secret': 'pw'}], initSteps=[{'cmd': 'chown app /anonymous'}],
                 files=[{'path': '/pw', 'secret': 'pw', 'owner': 'app', 'mode': '0500'}])
        script = '/pw; grep -c hidden $MESOS_SANDBOX/pw; touch /anonymous/f; ls -d /sys/class/net/lo'
        expect('as app', self.inside('shop/files', f"{AS_APP} sh -ec '{script}'"), ['hidden', '1', '/sys/class/net/lo'])

    def check_restore_and_move(self):
        for team in 'shop', 'pay':
            self.app(f'/{team}/db', volumes=PERSISTENT, user='app')
        self.inside('shop/db', 'umask 077; echo row >/data/f')
        self.run('volume', 'backup', 'shop/db', f'{self.hub.directory}/db.tar', '--live')
        self.run('volume', 'restore', 'pay/db', f'{self.hub.directory}/db.tar', '--yes')
        self.run('volume', 'move', 'pay/db', 'a2' if '/a1/' in self.on_agents('persistent/*/pay_db*')[0] else 'a1')
        expect('the data', self.inside('pay/db', 'touch /data/g; cat /data/f'), ['row'])
        expect('its owners', {os.stat(path).st_uid for path in self.on_agents('persistent/*/*_db*/f')},
               {3064987648 + 1234, 3065053184 + 1234})

    def check_an_import_keeps_owners(self):
        source = self.hub.write('old', {'private/f': 'row'})
        os.chown(f'{source}/private', 1234, 1235)
        os.chmod(f'{source}/private', 0o700)
        self.app('/shop/imported', named='imported:/named', user='app')
        self.run('volume', 'import', 'imported', source, '--yes')
        expect('the data', self.inside('shop/imported', 'cat /named/private/f'), ['row'])

    def check_earlier_volumes(self):
        for team, before, after in ('held', 'userns=no', 'userns=yes'), ('rooted', 'root=yes', 'root=no'):
            self.run('acl', 'limit', f'/{team}', before)
            self.app(f'/{team}/store', volumes=PERSISTENT, named=f'{team}:/named')
            self.inside(f'{team}/store', 'umask 077; echo a >/data/f; echo b >/named/f; chown -R app /named || :')
            self.run('acl', 'limit', f'/{team}', after)
            self.app(f'/{team}/store', DATABASE, volumes=PERSISTENT, named=f'{team}:/named')
            expect(team, self.inside(f'{team}/store', f'{AS_APP} sh -c "cat /data/f"; cat /named/f; stat -c %U /named'),
                   ['a', 'b', 'app' if team == 'rooted' else 'root'])

    def check_the_user_of_an_image(self):
        """Its volumes were written when it ran as the namespace's user, or are new."""
        store = {'image': 'rootless', 'volumes': PERSISTENT, 'named': 'own:/named'}
        self.run('acl', 'limit', '/own', 'userns=no')
        self.app('/own/store', **store)
        self.inside('own/store', 'umask 077; for at in /data /named; do mkdir $at/in; echo a >$at/in/f; done')
        self.run('acl', 'limit', '/own', 'userns=yes')
        self.run('restart', 'own/store')
        expect('its files', self.inside('own/store', 'id -u; for at in /data /named; do echo b >>$at/in/f; '
                                        'touch $at/g; cat $at/in/f; done'), ['1234', 'a', 'b', 'a', 'b'])
        self.app('/shop/fresh', image='rootless', named='fresh:/named')
        expect('a new volume', self.inside('shop/fresh', 'id -u; touch /named/f'), ['1234'])
        self.app('/shop/high', image='high')
        expect('a user that cannot be mapped', self.inside('shop/high', 'id -u'), ['70000'])
        logs = self.run('logs', 'shop/high')
        expect_in(logs.stdout + logs.stderr, 'above 65535')

    def check_tools_take_no_memory_of_a_task(self):
        self.app('/shop/small')
        self.apply({'id': '/shop/pooled', 'mem': 64, 'cpus': 0.5, 'portDefinitions': [{'port': 5432}],
                    'args': ['/usr/bin/python3', '-c', POOLED], 'taskKillGracePeriodSeconds': 0})
        wait_for('the server', lambda: 'started' in self.run('logs', 'shop/pooled').stdout)
        with contextlib.ExitStack() as pool:
            forward = pool.enter_context(subprocess.Popen(
                [self.c.synod, 'port-forward', 'shop/pooled', '15432:5432'], stdout=subprocess.PIPE,
                env={**os.environ, 'SYNOD_DIR': self.c.directory}))
            pool.callback(forward.terminate)
            forward.stdout.readline()
            greetings = [pool.enter_context(socket.create_connection(('127.0.0.1', 15432), 30)).recv(1)
                         for _ in range(40)]
            expect('the connections', greetings, [b'!'] * 40)
        debug = ('debug', 'shop/small', '--image', 'box', '--', 'sh', '-c')
        expect('a debug container', self.run(*debug, 'id -u').stdout, '0\n')
        expect('it is limited', self.run(*debug, 'head -c 200000000 /dev/zero >/tmp/dump', check=False).returncode != 0,
               True)
        container = self.inside('shop/small', 'echo $SYNOD_CONTAINER')[0]
        groups = self.run(*debug, 'cat /proc/self/cgroup').stdout
        expect(f"it is in the task's cgroup: {groups}", f'/{container}/' in groups, False)
        for name in 'pooled', 'small':
            expect('failures', 'TASK_FAILED' in self.run('events', f'shop/{name}').stdout, False)
        self.run('delete', 'shop/small')
        wait_for('its cgroups to go', lambda: not [path for depth in ('*', '*/*') for path in glob.glob(
            f'/sys/fs/cgroup/{depth}/{container}*')])

    def check_what_plain_tasks_reach(self):
        self.app('/shop/open', named='open:/www', volumes=[PERSISTENT[0], {**PERSISTENT[1], 'containerPath': '/tmp'}])
        self.inside('shop/open', f'{AS_APP} sh -c "touch /tmp/f"')
        path, = self.on_agents('persistent/*/shop_open*/f')
        for user in 70000, 70001:
            found = subprocess.run(['test', '-e', path], user=user, group=user, extra_groups=[],
                                   check=False).returncode == 0
            expect(f'{user} reaches {path}', found, user == 70000)
        volume, = self.on_agents('volumes/open')
        expect('owners', {os.stat(f'{volume}/{name}').st_uid for name in ('index.html', 'unmapped')}, {70000})

    def check_opting_out(self):
        plain = self.hub.write('plain', {'compose.yaml': f'''services:
          named: {{image: box, user: '70000', command: sh -c '{STAY}', stop_grace_period: 0s}}
          rootless: {{image: rootless, user: '70000', command: sh -c '{STAY}', stop_grace_period: 0s}}'''})
        self.run('apply', plain, '--group=/shop/plain')
        for name in 'named', 'rootless':
            expect(name, self.inside(f'shop/plain/{name}', 'id -u'), ['70000'])
            expect_in(self.as_sam('compose', '-f', plain, '--group=/shop/plain', 'exec', '-u', '0:0', name, 'sh'),
                      "runs as the task's user")

    def check_fallback(self):
        trials = [f'{path}/trial/userns' for path in self.on_agents('provisioner')]
        for path in trials:  # a file system without idmapped mounts
            subprocess.run(['mount', '--mkdir', '-t', 'ramfs', 'none', path], check=True)
        try:
            self.app('/old/web')
            expect('its user', int(self.inside('old/web', 'id -u')[0]) > 70000, True)
            logs = self.run('logs', 'old/web')
            expect_in(logs.stdout + logs.stderr, 'instead of its own', 'Linux 5.19')
            failed = self.app('/old/root', user='root', check=False, backoffSeconds=0)
            expect_in(failed.stdout + failed.stderr, 'needs a user namespace')
            self.run('delete', 'old/root')
        finally:
            subprocess.run(['umount', '--lazy', *trials], check=True)

    def check_a_pod_and_an_agent_restart(self):
        def container(name, script, **more):
            return {'name': name, 'resources': {'cpus': 0.01, 'mem': 32}, 'image': {'kind': 'DOCKER', 'id': 'box'},
                    'exec': {'command': {'shell': script}}, 'lifecycle': {'killGracePeriodSeconds': 0},
                    'volumeMounts': [{'name': 'shared', 'mountPath': '/shared'}], **more}
        ask = 'wget -qO- 127.0.0.1'
        self.apply({'id': '/shop/pod', 'networks': [{'mode': 'container/bridge'}], 'volumes': [{'name': 'shared'}],
                    'containers': [container('web', f'exec {AS_APP} sh -c "httpd -f -h /shared"'), container(
                        'side', f'id -u >/shared/index.html; {STAY}', user='app',
                        healthCheck={'exec': {'command': {'shell': ask}}, 'intervalSeconds': 1, 'delaySeconds': 0})]})
        task = next(one['id'] for one in self.c.status()['tasks'] if 'shop_pod' in one['id'] and 'side' in one['id'])
        for agent in self.c.of_role('agent'):
            os.kill(agent['pid'], 9)
        said = wait_for('the agents', lambda: self.run('exec', task, '--', 'sh', '-c', f'{ask}; ls /sys/class/net',
                                                       check=False).stdout, interval=0.2)
        expect_in(said, '1234', 'eth0')


def push_images(hub):
    files = {**shell_files('setpriv'), '/bin/sh': f'file:{shutil.which("busybox")}', '/tmp/': '0:0:1777',
             '/www/': '0:0:755', '/www/index.html': 'page', '/www/unmapped/': '70001:70001:755'}
    hub.push('box', image_of(files, Volumes={'/anonymous': {}}))
    hub.push('rootless', image_of(files, User='app'))
    hub.push('high', image_of(files, User='100001'))


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--only', default='')
    options = parser.parse_args()
    os.environ['PATH'] += ':/usr/sbin:/sbin'
    if os.geteuid() != 0 or not all(shutil.which(name) for name in ('runc', 'skopeo', 'umoci', 'busybox', 'nft')):
        print('skipped: it needs root, runc, skopeo, umoci, busybox and nft')
        return 77
    if 'OWN_NETWORK' not in os.environ:
        os.environ['OWN_NETWORK'] = 'yes'
        script = 'ip link set lo up && mount -t tmpfs -o nosuid,nodev,noexec,mode=755 run /run && exec "$@"'
        os.execvp('unshare', ['unshare', '--net', '--mount', 'sh', '-c', script, 'sh', sys.executable, '-B', *sys.argv])
    hub = Hub()
    push_images(hub)
    failed = 0
    with Cluster(options.synod, secure='true', coordinators=1, masters=1, agents=2, services=1) as cluster:
        os.chmod(cluster.directory, 0o711)
        teams = Teams(cluster, hub)
        for name in vars(Teams):
            if name.startswith('check_') and (not options.only or name[6:] in options.only.split(',')):
                try:
                    getattr(teams, name)()
                    print(f' {name}', flush=True)
                except (Failed, ConnectionError, subprocess.SubprocessError) as error:
                    failed += 1
                    print(f'FAILED: {name}: {error}', flush=True)
    hub.close()
    return 1 if failed else 0


if __name__ == '__main__':
    sys.exit(main())
