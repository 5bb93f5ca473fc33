#!/usr/bin/env python3
"""Files, init steps, stop signals, volumes, health checks and ports of apps, from the app file to the running task.

    task_setup.py --synod build/synod [--only NAME,...]

Tasks without an image are checked in a cluster without root. With root and runc, a second cluster in a network of its
own checks containers, before and after access control is turned on. Every check runs, whichever fails.
"""
import argparse
import base64
import contextlib
import glob
import http.client
import json
import os
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402
from guests import ask  # noqa: E402
from image_registry import Image, Registry, shell_files  # noqa: E402
from own_agent import OwnAgent  # noqa: E402
from ports import free_base_port  # noqa: E402
from rights import Company, demand  # noqa: E402

NOBODY = 65534
PASSWORD = 'correct-horse-7731'
STAY = 'echo end; exec sleep 1000'
BRIDGE = [{'mode': 'container/bridge'}]
NO_UNAME = {'defaultAction': 'SCMP_ACT_ALLOW', 'archMap': [], 'syscalls': [
    {'names': ['uname', 'no_such_call'], 'action': 'SCMP_ACT_ERRNO', 'includes': {'minKernel': '4.8'}},
    {'name': 'write', 'action': 'SCMP_ACT_ERRNO', 'args': [{'index': 0, 'value': 999, 'op': 'SCMP_CMP_EQ'}]},
    {'names': ['write'], 'action': 'SCMP_ACT_KILL', 'includes': {'caps': ['CAP_SYS_BOOT']}}]}
# Perl without modules, so by numbers: answers each datagram and each connection at port 53.
ECHO = '''$tcp = fork; socket(S, 2, $tcp ? 1 : 2, 0); bind(S, pack("Snx12", 2, 53)) or die;
if ($tcp) { listen(S, 9); while (accept(C, S)) { syswrite(C, "tcp"); close C } }
while ($peer = recv(S, $text, 65535, 0)) { send(S, "re:$text", 0, $peer) }'''


def text_of(path: str) -> str:
    with open(path, errors='replace') as f:
        return f.read()


def expect(got: object, wanted: object) -> None:
    demand(got == wanted, f'{got!r}, not {wanted!r}')


def reply(host: str, port: int, message: bytes = b'hi') -> bytes:
    with socket.socket(type=socket.SOCK_DGRAM) as s, contextlib.suppress(OSError):
        s.settimeout(0.5)
        s.bind(('127.0.0.1', 0))
        s.connect((host, port))
        s.send(message)
        return s.recv(65535)
    return b''


def greeting(host: str, port: int) -> bytes:
    with contextlib.suppress(OSError), socket.create_connection((host, port), timeout=2) as s:
        return s.recv(9)
    return b''


class Apps(Company):
    def __init__(self, cluster: Cluster, folder: str) -> None:
        super().__init__(cluster, folder)
        command = cluster.of_role('agent')[0]['command']
        self.work_dir = next(word.split('=')[1] for word in command if word.startswith('--work_dir='))

    def file_of(self, name: str, **fields: Any) -> str:
        path = os.path.join(self.folder, 'app.json')
        with open(path, 'w') as f:
            json.dump({'id': name, 'cpus': 0.01, 'mem': 32, 'backoffSeconds': 60, **fields}, f)
        return path

    def submit(self, name: str, **fields: Any) -> None:
        with open(self.file_of(name, **fields)) as f:
            self.api(f'/v2/apps/{name}', 'PUT', f.read())

    def sandboxes(self, name: str) -> list[str]:
        found = glob.glob(f'{self.work_dir}/slaves/*/frameworks/*/executors/{name.replace("/", "_")}.*/runs/*')
        return [path for path in found if os.path.exists(path + '/stdout')]

    def printed(self, name: str, last: str = 'end') -> list[str]:
        """The lines before that one."""
        def lines() -> Any:
            outputs = (text_of(path + '/stdout').splitlines() for path in self.sandboxes(name))
            return next((found for found in outputs if last in found), None)
        try:
            found: list[str] = wait_for(f'{name} to print {last}', lines, timeout=20)
        except Failed as error:
            errors = [text_of(path + '/stderr') for path in self.sandboxes(name)]
            raise Failed(f'{error}: {errors} {self.explained(name)}') from None
        return found[:found.index(last)]

    def explained(self, name: str) -> str:
        return subprocess.run([self.c.synod, 'explain', name], capture_output=True, text=True, env=self.olga.env).stdout

    def explains(self, name: str, text: str) -> str:
        try:
            wait_for(f'explain {name} to say {text}', lambda: text in self.explained(name), timeout=20, interval=0.2)
        except Failed as error:
            raise Failed(f'{error}: {self.explained(name)}') from None
        return self.explained(name)

    def api(self, path: str, method: str = 'GET', body: str | None = None, role: str = 'services') -> str:
        context = ssl.create_default_context(cafile=f'{self.c.directory}/tls/authority.pem')
        context.load_cert_chain(f'{self.c.directory}/tls/client.pem')
        with contextlib.closing(http.client.HTTPSConnection(self.c.addresses(role)[0], context=context)) as connection:
            connection.request(method, path, body,
                               {'Content-Type': 'application/json', **(self.as_bearer('olga') if self.tokens else {})})
            answer = connection.getresponse()
            text = answer.read().decode()
        demand(answer.status in (200, 201), f'{method} {path}: {answer.status} {text}')
        return text

    def tasks(self, name: str) -> Any:
        return json.loads(self.api(f'/v2/apps/{name}'))['app']['tasks']

    def health(self, name: str, alive: bool) -> None:
        wait_for(f'{name} to be healthy: {alive}', lambda: [
            result['alive'] for task in self.tasks(name) for result in task.get('healthCheckResults', [])] == [alive],
            interval=0.1)

    def restart_agent(self) -> None:
        before = self.c.of_role('agent')[0]['pid']
        os.kill(before, 9)
        wait_for('the next agent', lambda: self.olga.told('status')['agents'][0]['pid'] not in (0, before),
                 interval=0.2)

    def holds_no_password(self, name: str) -> None:
        shown = [self.api(f'/v2/apps/{name}'), self.explained(name), self.olga.run('history', name).stdout]
        demand(PASSWORD not in ''.join(shown), f'shown: {shown}')
        stored = subprocess.run(['grep', '-rlF', PASSWORD, self.c.directory], capture_output=True, text=True).stdout
        demand(not stored, f'the secret is on disk: {stored}')


class Plain(Apps):
    def check_files_templates_and_secrets(self) -> None:
        self.olga.run('secret', 'set', '/secret0', typed=PASSWORD)
        self.olga.run('secret', 'set', '--exact', '/files/empty')
        template = '{{ secret.pw }} {{port.http}} {{ env.A }} {{ instance }} {{ node.ip }} {{ "{{" }} x }}'
        self.submit('files', env={'A': '{{ secret.pw }}'}, portDefinitions=[{'name': 'http'}],
                    secrets={'pw': {'source': 'secret0'}, 'none': {'source': 'files/empty'}},
                    files=[{'path': "-a b/it's", 'content': '$PORT0 {{ x }}\n'},
                           {'path': 'run', 'contentBase64': base64.b64encode(b'#!/bin/sh\necho ran').decode(),
                            'mode': '0750'},
                           {'path': 'conf/db', 'template': template, 'mode': '0444'},
                           {'path': 'empty', 'secret': 'none'}],
                    cmd='cat ./-a*/*; ./run; stat -Lc "%a %s" run empty; stat -Lc %a conf/db; touch conf/new; '
                        f'sed "s/^correct-[a-z]*-7731 $PORT0 /ok /" conf/db; echo; {STAY}')
        expect(self.printed('files'), ['$PORT0 {{ x }}', 'ran', '750 18', '400 0', '400',
                                       'ok {{ secret.pw }} 1 127.0.0.1 {{ x }}'])
        self.holds_no_password('files')

    def check_a_changed_file_rolls_the_app(self) -> None:
        for content in ('one', 'two'):
            self.submit('rolled', cmd='cat f; exec sleep 1000', files=[{'path': 'f', 'content': content + '\n'}],
                        healthChecks=[{'protocol': 'COMMAND', 'command': {'argv': ['test', '-e', 'f']}}],
                        portDefinitions=[])
            self.printed('rolled', content)
            wait_for('the deployment', lambda: not json.loads(self.api('/v2/apps/rolled'))['app']['deployments'],
                     interval=0.1)
        expect(len(self.tasks('rolled')), 1)

    def check_run_sends_a_script(self) -> None:
        script = os.path.join(self.folder, 'job.sh')
        with open(script, 'w', encoding='utf-8') as f:
            f.write('#!/bin/sh\necho "größe $1"\n')
        expect(self.olga.run('run', '--foreground', '--file', script, '--', './job.sh 5').stdout, 'größe 5\n')
        demand('--file' in self.olga.run('run', '--foreground', '--file', script + 'x', '--', 'true', code=125).stderr,
               'a missing file is not named')

    def check_init_steps_outlive_the_agent(self) -> None:
        self.submit('steps', env={'A': 'a'}, files=[{'path': 'f', 'content': 'file\n'}], cmd=f'cat made; {STAY}',
                    initSteps=[{'cmd': 'echo waits; until [ -e go ]; do sleep 0.1; done; echo $A >made'},
                               {'args': ['cat', 'f']}])
        self.printed('steps', 'waits')
        self.restart_agent()
        open(self.sandboxes('steps')[0] + '/go', 'w').close()
        expect(self.printed('steps'), ['waits', 'file', 'a'])
        wait_for('it to run', lambda: [t['state'] for t in self.tasks('steps')] == ['TASK_RUNNING'], interval=0.1)
        expect(len(self.sandboxes('steps')), 1)

    def check_failures_name_their_reason(self) -> None:
        self.submit('fails', cmd=STAY, initSteps=[{'name': 'migrate', 'cmd': 'echo no table >&2; exit 3'}])
        self.submit('hangs', cmd=STAY, initSteps=[{'cmd': 'sleep 1000', 'timeoutSeconds': 1}])
        self.submit('lacks', cmd=STAY, files=[{'path': 'f', 'template': '{{ node.attribute.rack }}'}])
        demand('no table' in self.explains('fails', 'Init step migrate failed: exit status 3'), 'no last line')
        self.explains('hangs', 'Init step 1 timed out after 1 s')
        self.explains('lacks', '{{ node.attribute.rack }} has no value')
        expect([text_of(path + '/stdout') for path in self.sandboxes('fails')], [''])

    def check_stop_signal(self) -> None:
        wait = 'trap "echo asked; exit 0" {}; echo end; while :; do sleep 0.1; done'
        self.submit('quits', cmd=wait.format('USR2'), stopSignal='SIGUSR2', portDefinitions=[])
        self.submit('early', cmd='echo began', initSteps=[{'cmd': wait.format('TERM')}])
        for name in ('quits', 'early'):
            self.printed(name)
            self.olga.run('kill', name)
            self.printed(name, 'asked')
        demand('began' not in text_of(self.sandboxes('early')[0] + '/stdout'), 'it began after it was killed')

    def check_marathons_check_and_ipv6(self) -> None:
        self.submit('checked', cmd='exec sleep 1000',
                    check={'exec': {'command': {'shell': 'exit 7'}}, 'delaySeconds': 0})
        wait_for('the result', lambda: '"exit_code":7' in self.api('/tasks', role='master'), interval=0.2)
        with socket.socket(socket.AF_INET6) as server, contextlib.suppress(OSError):  # a machine without IPv6
            server.bind(('::1', 0))
            server.listen(99)
            self.submit('six', cmd='exec sleep 1000', healthChecks=[
                {'protocol': 'MESOS_TCP', 'port': server.getsockname()[1], 'ipProtocol': 'IPv6'}])
            self.health('six', True)


class Containers(Apps):
    def __init__(self, cluster: Cluster, folder: str) -> None:
        super().__init__(cluster, folder)
        self.files = {**shell_files('cat', 'sleep', 'stat', 'touch', 'perl', 'grep', 'rm', 'uname'),
                      '/data/': '1234:1235:750', '/data/seed': 'seed\n', '/app/modules/lib': 'lib\n'}
        self.config = {'Env': ['PATH=/bin:/usr/bin'], 'Entrypoint': ['/bin/sh', '-c', f'echo "$#"; {STAY}', 'sh'],
                       'Cmd': ['default'], 'Volumes': {'/data': {}, '/mnt': {}}}
        self.image = os.path.join(folder, 'image')
        Image(self.config, [self.files]).write_layout(self.image)

    def boxed(self, *parameters: str, docker: dict[str, Any] | None = None, **fields: Any) -> dict[str, Any]:
        pairs = [dict(zip(('key', 'value'), text.split('=', 1))) for text in parameters]
        return {'type': 'DOCKER', 'docker': {'image': self.image, 'parameters': pairs, **(docker or {})}, **fields}

    def check_files_at_absolute_paths(self) -> None:
        self.olga.run('secret', 'set', '/boxed/pw', typed=PASSWORD)
        self.submit('boxed', secrets={'pw': {'source': 'boxed/pw'}},
                    container=self.boxed('read-only=true', 'user=app',
                                         volumes=[{'containerPath': '/etc/pw', 'secret': 'pw'}]),
                    files=[{'path': '/etc/new/conf', 'content': '', 'owner': '7:more', 'mode': '0640'},
                           {'path': '/run/secrets/pw', 'secret': 'pw', 'mode': '0400'},
                           {'path': '/start', 'template': '#!/bin/sh\necho ran # {{ secret.pw }}', 'mode': '0555'},
                           {'path': 'near', 'content': 'near\n'}],
                    cmd='stat -c "%u:%g %a %s" /etc/new/conf /run/secrets/pw /etc/pw; /start; cat $MESOS_SANDBOX/near; '
                        f'touch /run/secrets/pw || echo read-only; {STAY}')
        size = len(PASSWORD)
        expect(self.printed('boxed'), ['7:77 640 0', f'1234:1235 400 {size}', f'1234:1235 444 {size}', 'ran', 'near',
                                       'read-only'])
        self.holds_no_password('boxed')
        self.submit('unowned', container=self.boxed(), files=[{'path': '/f', 'content': '', 'owner': 'nobody'}])
        self.explains('unowned', 'the image has no user "nobody"')

    def check_init_steps_share_the_container(self) -> None:
        step = 'cat /f >/data/made; echo "$A $HOSTNAME" >/made; grep -c eth0 /proc/net/dev'
        self.submit('steps', container=self.boxed('hostname=db-{{ instance }}'), networks=BRIDGE, env={'A': 'a'},
                    files=[{'path': '/f', 'content': 'file\n'}], initSteps=[{'cmd': step}, {'args': ['cat', '/made']}],
                    cmd=f'cat /data/made; echo $$; {STAY}')
        self.submit('fails', container=self.boxed(), initSteps=[{'name': 'x', 'cmd': 'echo no table >&2; exit 3'}])
        self.submit('hangs', container=self.boxed(), initSteps=[{'cmd': 'sleep 1000', 'timeoutSeconds': 1}])
        expect(self.printed('steps'), ['1', 'a db-1', 'file', '1'])
        demand('no table' in self.explains('fails', 'Init step x failed: exit status 3'), 'no last line')
        self.explains('hangs', 'Init step 1 timed out')
        for name in ('fails', 'hangs'):
            container = os.path.basename(self.sandboxes(name)[0])
            wait_for('its container to go', lambda c=container: not glob.glob(f'{self.work_dir}/provisioner/*/{c}'))

    def check_anonymous_volumes(self) -> None:
        source, kept = tempfile.mkdtemp(dir=self.folder), tempfile.mkdtemp(dir=self.folder)
        self.submit('volumes', container=self.boxed('read-only=true', f'volume={source}:/app', 'volume=/app/modules',
                                                    'mount=type=volume,target=/etc/none'),
                    cmd='cat /app/modules/lib /data/seed; stat -c "%u %a" /data; '
                        f'touch /data/x /etc/none/x /app/modules/x $MESOS_SANDBOX/stdout && echo written; {STAY}')
        self.submit('kept', container=self.boxed(f'volume={kept}:/data'), cmd=f'touch /data/x; {STAY}')
        expect(self.printed('volumes'), ['lib', 'seed', '1234 750', 'written'])
        self.printed('kept')
        expect((os.listdir(source + '/modules'), os.listdir(kept)), ([], ['x']))
        written = f'{self.work_dir}/provisioner/containers/*/private/volume-*/x'
        expect(len(glob.glob(written)), 2)  # those that it has asked for
        self.restart_agent()
        self.olga.run('kill', 'volumes')
        wait_for('the volumes to go', lambda: not glob.glob(written))
        expect(len(glob.glob(f'{self.work_dir}/volumes/volumes.1.anonymous.data-*/x')), 1)

    def check_commands_and_stop_signal(self) -> None:
        self.submit('usual', container=self.boxed())
        self.submit('bare', container=self.boxed(docker={'ignoreImageCmd': True}))
        self.submit('own', container=self.boxed('entrypoint=', 'stop-signal=USR1'), portDefinitions=[],
                    args=['sh', '-c', 'trap "echo asked; exit" USR1; echo end; while :; do sleep 0.1; done'])
        expect([self.printed(name) for name in ('usual', 'bare', 'own')], [['1'], ['0'], []])
        self.olga.run('kill', 'own')
        self.printed('own', 'asked')

    def check_the_images_health_check(self) -> None:
        """In Docker's formats, whose HEALTHCHECK a conversion to OCI's drops."""
        check = {'Test': ['CMD', 'cat', '/mnt/mesos/sandbox/well'], 'Interval': 200_000_000}
        image = Image({**self.config, 'Healthcheck': check}, [self.files]).in_dockers_format()
        with contextlib.closing(Registry()) as registry:
            registry.push('checked', '1', image)
            archive = os.path.join(self.folder, 'checked.tar')
            subprocess.run(['skopeo', 'copy', '-q', '--src-tls-verify=false', f'docker://{registry.host}/checked:1',
                            f'docker-archive:{archive}'], check=True)
            other = Image({**self.config, 'Healthcheck': check, 'WorkingDir': '/app'}, [self.files])
            registry.push('checked', '2', other.in_dockers_format())
            for name, source in (('archived', archive), ('pulled', f'{registry.host}/checked:2')):
                self.submit(name, container=self.boxed(docker={'image': source}),
                            healthChecks=[{'protocol': 'IMAGE', 'maxConsecutiveFailures': 0}])
                self.explains(name, 'command exited with status 1')
                open(self.sandboxes(name)[0] + '/well', 'w').close()
                self.health(name, True)
        self.submit('unchecked', container=self.boxed(), healthChecks=[{'protocol': 'IMAGE', 'delaySeconds': 1}])
        self.health('unchecked', True)

    def echo_app(self, name: str, *mappings: dict[str, Any]) -> list[int]:
        self.submit(name, networks=BRIDGE, container=self.boxed('entrypoint=perl', portMappings=list(mappings)),
                    args=['-e', ECHO], healthChecks=[{'protocol': 'TCP', 'port': 53}])
        self.health(name, True)
        ports: list[int] = self.tasks(name)[0]['ports']
        return ports

    def check_udp_and_published_ports(self) -> None:
        ports = self.echo_app('dns', {'containerPort': 53, 'protocol': 'udp', 'servicePort': 5353},
                              {'containerPort': 53, 'hostPort': 853, 'protocol': 'udp,tcp', 'publish': True},
                              {'containerPort': 53, 'hostPort': 54, 'protocol': 'udp,tcp', 'publish': True,
                               'hostIp': '127.0.0.2'})
        large = b'x' * 60000
        expect(wait_for('a reply', lambda: reply('127.0.0.1', ports[0], large)), b're:' + large)
        self.restart_agent()
        expect([(reply(host, port), greeting(host, port)) for host, port in
                (('127.0.0.3', 853), ('127.0.0.2', 54), ('127.0.0.1', 54))],
               [(b're:hi', b'tcp'), (b're:hi', b'tcp'), (b'', b'')])
        client = ('socket(S, 2, 2, 0); until ($got) { $to = gethostbyname("dns.synod"); '
                  'send(S, "vip", 0, pack("Sna4x8", 2, 5353, $to)); vec($in, fileno(S), 1) = 1; '
                  'recv(S, $got, 99, 0) if select($in, undef, undef, 0.3) } print "$got\\nend\\n"')
        self.submit('asks', networks=BRIDGE, container=self.boxed('entrypoint=perl'),
                    args=['-e', client])
        expect(self.printed('asks'), ['re:vip'])

    def check_a_network_without_an_image(self) -> None:
        address = {'discovery': {'ports': [{'name': 'echo', 'number': 5300, 'protocol': 'udp'}]}}
        app = self.file_of('netted', args=['perl', '-e', ECHO.replace('53', '5300')], ipAddress=address,
                           healthChecks=[{'protocol': 'TCP', 'port': 5300}])
        self.olga.run('apply', app)
        self.restart_agent()
        port = self.tasks('netted')[0]['ports'][0]
        expect((reply('127.0.0.1', port), reply('127.0.0.1', 5300)), (b're:hi', b''))
        self.olga.run('kill', 'netted')
        left = f'{self.work_dir}/provisioner/network/tasks'
        wait_for('its network to go', lambda: not os.listdir('/run/netns') and not os.listdir(left))

    def check_a_team_reaches_nothing_of_the_machine(self) -> None:
        """Last: it turns access control on."""
        self.olga.run('secret', 'set', '/common', typed=PASSWORD)
        self.tokens['olga'] = self.olga.run('rights', 'on', '--admin', 'olga').stdout.splitlines()[-1]
        wait_for('nobody to be let in', lambda: self.why_not('ps'))
        self.olga.run('login', typed=self.tokens['olga'] + '\n')
        foreign = tempfile.mkdtemp(dir=self.folder)
        with open(foreign + '/file', 'w') as f:
            f.write('of the machine\n')
        image = os.path.join(self.folder, 'linked')
        Image({**self.config, 'Volumes': {'/data': {}, '/out': {}}},
              [{**self.files, '/out': 'link:' + foreign, '/conf': f'link:{foreign}/file'}]).write_layout(image)
        self.olga.run('rights', 'limit', '/shop', 'userns=no', f'host_paths={image}:ro')
        self.olga.run('secret', 'set', '/pay/key', typed=PASSWORD)
        for source, text in (('pay/key', 'there is no secret'), ('common', 'directly below /')):
            app = self.file_of('shop/thief', cmd=STAY, secrets={'s': {'source': source}},
                               files=[{'path': 'f', 'template': '{{ secret.s }}'}])
            why = self.olga.run('apply', app, code=2).stderr
            demand(text in why, why)
        self.submit('shop/boxed', container=self.boxed(docker={'image': image}),
                    files=[{'path': '/conf', 'content': 'mine\n', 'owner': '0', 'mode': '0777'}],
                    initSteps=[{'cmd': 'touch /data/x; stat -c %u /data/x'}],
                    cmd=f'stat -c %u /proc/self/; cat /conf; grep -c machine /out/file; {STAY}')
        self.submit('shop/plain', files=[{'path': 'dir/f', 'content': ''}], initSteps=[{'cmd': 'id -u'}],
                    cmd=f'stat -c %u dir dir/f; {STAY}')
        user, *rest = self.printed('shop/boxed')
        demand(user != '0', 'the init step ran as root')
        expect(rest, [user, 'mine', '0'])
        listed = self.olga.run('volume', 'ls', 'shop/boxed').stdout
        demand('shop_boxed.1.anonymous.data-' in listed, listed)
        self.submit('shop/fails', container=self.boxed(docker={'image': image}), cmd='echo its reason; exit 1')
        self.explains('shop/fails', 'last log line: its reason')
        expect(self.printed('shop/plain'), [user] * 3)
        self.olga.run('rights', 'limit', '/shop', f'host_paths+={foreign}')
        self.submit('shop/through', cmd=STAY, files=[{'path': 'out/file', 'content': 'mine\n'}],
                    container={'type': 'MESOS',
                               'volumes': [{'containerPath': 'out', 'hostPath': foreign, 'mode': 'RW'}]})
        self.explains('shop/through', 'Writing its files failed')
        expect((os.listdir(foreign), text_of(foreign + '/file')), (['file'], 'of the machine\n'))
        private = glob.glob(f'{self.work_dir}/provisioner/*/*/private')
        expect({os.stat(path).st_mode & 0o777 for path in private}, {0o700})


def run_checks(kind: type[Apps], synod: str, only: str) -> int:
    checks = [name for name in vars(kind) if name.startswith('check_') and (not only or name[6:] in only.split(','))]
    if not checks:
        return 0
    cluster = Cluster(synod, secure='true', coordinators=1, masters=1, agents=1, services=1)
    os.chmod(cluster.directory, 0o711)  # tasks of other users pass
    failed = 0
    with tempfile.TemporaryDirectory() as folder, cluster:
        os.chmod(folder, 0o755)
        story = kind(cluster, folder)
        for name in checks:
            try:
                getattr(story, name)()
                print(f' {name[6:].replace("_", " ")}', flush=True)
            except (Failed, OSError) as error:
                failed = 1
                print(f'FAILED: {name[6:]}: {error}', flush=True)
    return failed


def seccomp_profiles(synod: str) -> None:
    """With an agent of its own, for the flag."""
    with tempfile.TemporaryDirectory() as folder:
        os.mkdir(folder + '/seccomp')
        with open(folder + '/seccomp/no-uname.json', 'w', encoding='utf-8-sig') as f:
            json.dump(NO_UNAME, f)
        Image({}, [shell_files('uname', 'sleep')]).write_layout(folder + '/image')
        with OwnAgent(os.path.abspath(synod), folder, f'--seccomp_config_dir={folder}/seccomp') as own:
            address = f'127.0.0.1:{free_base_port()}'
            own.commands['services'] = [own.synod, 'services', f'--zk=zk://{own.coordinator.client}/mesos',
                                        '--ip=127.0.0.1', f'--port={address.split(":")[1]}']
            own.start('services')

            def put(name: str, profile: str, **container: Any) -> bool:
                app = {'cmd': f'uname || echo denied; {STAY}', 'cpus': 0.1, 'mem': 32, 'container': {
                    'type': 'MESOS', 'linuxInfo': {'seccomp': {'profileName': profile}}, **container}}
                with contextlib.suppress(OSError):
                    return ask(address, 'PUT', f'/v2/apps/{name}', None, app)[0] in (200, 201)
                return False
            wait_for('the scheduler', lambda: put('plain', 'no-uname.json'), interval=0.1)
            demand(put('boxed', 'no-uname.json', docker={'image': folder + '/image'}) and put('not', 'other.json'),
                   'not accepted')
            outputs = f'{own.work_dir}/slaves/*/frameworks/*/executors/*/runs/*/stdout'
            wait_for('both to be denied',
                     lambda: [text_of(path) for path in glob.glob(outputs)] == ['denied\nend\n'] * 2)
            wait_for('the reason', lambda: 'no seccomp profile other.json' in ask(address, 'GET', '/v2/apps/not')[1],
                     interval=0.1)
    print(' seccomp profiles')


def without_root(synod: str, only: str) -> int:
    with tempfile.TemporaryDirectory() as home:
        program = shutil.copy(synod, home)
        os.chown(home, NOBODY, NOBODY)
        child = os.fork()
        if child == 0:
            os.environ['HOME'] = home
            os.chdir(home)
            os.setgroups([])
            os.setgid(NOBODY)
            os.setuid(NOBODY)
            try:
                os._exit(run_checks(Plain, program, only))
            except Exception as error:
                print(f'FAILED: {error!r}', flush=True)
                os._exit(1)
        return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or '').split('\n', maxsplit=1)[0])
    parser.add_argument('--synod', default='build/synod')
    parser.add_argument('--only', default='')
    options = parser.parse_args()
    os.environ['PATH'] += ':/usr/sbin:/sbin'
    if os.geteuid() != 0 or not all(shutil.which(name) for name in ('runc', 'skopeo', 'umoci', 'ip', 'nft')):
        print('containers are skipped: they need root, runc, skopeo, umoci, ip and nft')
        return run_checks(Plain, options.synod, options.only)
    if 'OWN_NETWORK' not in os.environ:
        os.environ['OWN_NETWORK'] = 'yes'
        script = 'ip link set lo up && mkdir -p /run/netns && mount -t tmpfs netns /run/netns && exec "$@"'
        os.execvp('unshare', ['unshare', '--net', '--mount', 'sh', '-c', script, 'sh', sys.executable, '-B', *sys.argv])
    if options.only in ('', 'seccomp_profiles'):
        seccomp_profiles(options.synod)
    return without_root(options.synod, options.only) | run_checks(Containers, options.synod, options.only)


if __name__ == '__main__':
    sys.exit(main())
