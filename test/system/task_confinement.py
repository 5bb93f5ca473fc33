#!/usr/bin/env python3
"""What a team may put into a task never acts with root's rights, and shows it nothing of other teams.

    task_confinement.py --synod build/synod [--only NAME,...]

It needs root and images, and runs in a network of its own. The files that stand for "somebody else's" lie in a
temporary directory. Every check runs, whichever fails.
"""
import argparse
import base64
import glob
import json
import os
import shutil
import struct
import subprocess
import sys
import tempfile
import uuid
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402
from image_registry import Image, Registry, shell_files  # noqa: E402
from rights import SLEEP, Company, demand  # noqa: E402
from tenant_framework import TenantFramework  # noqa: E402

SKIPPED = 77
# The attribute security.capability of a file that claims CAP_SETUID, permitted and effective.
CLAIMS_SETUID = struct.pack('<5I', 0x02000001, 1 << 7, 0, 0, 0).decode(errors='surrogateescape')
# Reports TASK_RUNNING with the pid that it is told, and stays.
EXECUTOR = '''import base64, json, os, ssl, sys, urllib.request, uuid
env = os.environ
def call(kind, body):
    ids = {'framework_id': {'value': env['MESOS_FRAMEWORK_ID']}, 'executor_id': {'value': env['MESOS_EXECUTOR_ID']}}
    return urllib.request.urlopen(urllib.request.Request(
        'https://%s/api/v1/executor' % env['MESOS_AGENT_ENDPOINT'],
        json.dumps({**ids, 'type': kind, kind.lower(): body}).encode(),
        {'Content-Type': 'application/json', 'Authorization': 'Bearer ' + env['MESOS_EXECUTOR_AUTHENTICATION_TOKEN']}),
        context=ssl._create_unverified_context())
stream = call('SUBSCRIBE', {})
while json.loads(stream.read(int(stream.readline())))['type'] != 'LAUNCH': pass
call('UPDATE', {'status': {'task_id': {'value': env['MESOS_EXECUTOR_ID']}, 'state': 'TASK_RUNNING',
    'source': 'SOURCE_EXECUTOR', 'uuid': base64.b64encode(uuid.uuid4().bytes).decode(),
    'container_status': {'executor_pid': int(sys.argv[1])}}})
while json.loads(stream.read(int(stream.readline())))['type'] != 'KILL': pass
'''


def text_of(path: str) -> str:
    with open(path, errors='replace') as f:
        return f.read()


def variables(**given: str) -> dict[str, Any]:
    return {'variables': [{'name': name, 'value': value} for name, value in given.items()]}


def at(host_path: str, container_path: str = '/x') -> dict[str, str]:
    return {'host_path': host_path, 'container_path': container_path, 'mode': 'RW'}


class Confinement(Company):
    shop: TenantFramework
    said_by_rights_on = ''

    def __init__(self, cluster: Cluster, folder: str) -> None:
        super().__init__(cluster, folder)
        self.agent = cluster.of_role('agent')[0]
        self.work_dir = next(w.split('=')[1] for w in self.agent['command'] if w.startswith('--work_dir='))
        self.allowed = self.directory('shop', 0o777)  # host_paths of /shop
        self.foreign = self.directory('pay', 0o700)
        self.image = os.path.join(self.directory('images', 0o755), 'image')
        files = {**shell_files('id', 'cat', 'grep', 'sleep', 'unshare'), '/claims': 'file:' + shutil.which('cat')}
        Image({'Env': ['PATH=/bin:/usr/bin']}, [files],
              attributes={'/claims': {'security.capability': CLAIMS_SETUID}}).write_layout(self.image)

    def directory(self, name: str, mode: int) -> str:
        path = os.path.join(self.folder, name)
        os.mkdir(path)
        os.chmod(path, mode)
        return path

    def foreign_file(self, name: str) -> str:
        path = os.path.join(self.foreign, name)
        with open(path, 'w') as f:
            f.write('of pay\n')
        return path

    def sandbox(self, executor: str) -> str:
        runs = f'{self.work_dir}/slaves/*/frameworks/*/executors/{executor}/runs/*'
        found: str = wait_for(f'the sandbox of {executor}', lambda: glob.glob(runs))[0]
        return (glob.glob(found + '/containers/*') or [found])[0]

    def output(self, executor: str) -> str:
        return ''.join(text_of(path) for path in glob.glob(self.sandbox(executor) + '/std???'))

    def on_agent(self, prefix: str) -> dict[str, Any]:
        def running() -> Any:
            agent = self.olga.told('status')['agents'][0]['id']
            status, body, _ = self.ask('master', 'GET', f'/synod/v1/agents/{agent}/synod/v1/agent',
                                       self.as_bearer('olga'))
            tasks = json.loads(body)['tasks'] if status == 200 else []
            return next((t for t in tasks if t['id'].startswith(prefix) and t['state'] == 'TASK_RUNNING'), None)
        found: dict[str, Any] = wait_for(f'{prefix} on its agent', running)
        return found

    def boxed(self, *volumes: dict[str, str], image: str = '', **parameters: str) -> dict[str, Any]:
        said = [{'key': key.replace('_', '-'), 'value': value} for key, value in parameters.items()]
        return {'type': 'DOCKER', 'docker': {'image': image or self.image, 'parameters': said}, 'volumes': volumes}

    def in_image(self, name: str, script: str, container: dict[str, Any] | None = None,
                 framework: TenantFramework | None = None) -> str:
        """All that it has printed, and the message of its end."""
        status = (framework or self.shop).finish(name, command={'value': script}, container=container or self.boxed())
        ran = glob.glob(f'{self.work_dir}/slaves/*/frameworks/*/executors/{name}')
        return (self.output(name) if ran else '') + status.get('message', '')

    def framework(self, role: str) -> TenantFramework:
        return TenantFramework(self.c.directory, self.c.addresses('master')[0], self.tokens[role], role)

    def notices(self) -> str:
        return json.dumps(self.olga.told('status').get('notices', []))

    def restart_agent(self) -> None:
        before = self.c.of_role('agent')[0]['pid']
        os.kill(before, 9)
        wait_for('the next agent', lambda: self.olga.told('status')['agents'][0]['pid'] not in (0, before))
        self.shop.call({'type': 'TEARDOWN'})  # what it was offered before counts no more
        self.shop.close()
        self.shop = self.framework('shop')

    def begin(self) -> None:
        self.olga.run('run', '--name', 'old/db', *SLEEP)
        out = self.olga.run('rights', 'on', '--admin', 'olga')
        self.said_by_rights_on = out.stderr
        self.tokens['olga'] = out.stdout.splitlines()[-1]
        wait_for('nobody to be let in', lambda: self.why_not('ps'))
        self.olga.run('login', typed=self.tokens['olga'] + '\n')
        for team in ('shop', 'pay'):
            self.olga.run('user', 'add', team)
            self.olga.run('rights', 'grant', team, 'change', '/' + team)
            self.tokens[team] = self.olga.run('token', 'new', team).stdout.strip()
        # A command of its own: tasks of /shop in other tests' clusters have the same user as those here.
        self.olga.run('run', '--name', 'pay/ledger', '--env', 'P=secret-of-pay', *SLEEP[:-1], 'exec sleep 1739')
        self.olga.run('rights', 'limit', '/shop', 'userns=no', f'host_paths={self.allowed},{self.image}:ro')
        self.olga.run('rights', 'limit', '/pay', f'host_paths={self.image}:ro')

    # ---- before the framework takes the offers

    def what_runs_as_root_is_named(self) -> None:
        step = 'acl limit /old run_as=own'
        demand(step in self.said_by_rights_on, f'rights on: {self.said_by_rights_on}')
        demand(step in self.notices() and '/pay' not in self.notices(), f'status: {self.notices()}')
        self.olga.run(*step.split())
        wait_for('the task that still is root', lambda: 'restart old/db' in self.notices())
        self.olga.run('restart', 'old/db')
        wait_for('no more root', lambda: 'root_' not in self.notices())

    def a_named_volume_belongs_to_its_namespace(self) -> None:
        """Also while it is empty."""
        said = {}
        for turn, team in enumerate(('pay', 'shop', 'pay')):
            framework = self.framework(team)
            said[turn] = self.in_image(f'volume-{turn}', 'test -w /x && echo mine', self.boxed(volume='empty:/x'),
                                       framework)
            framework.call({'type': 'TEARDOWN'})
            framework.close()
        demand('mine' in said[0] and 'another namespace' in said[1] and 'mine' in said[2], f'{said}')

    # ---- environment

    def the_shim_does_not_get_an_executors_environment(self) -> None:
        command = {'value': 'echo "$LD_LIBRARY_PATH $PPID"; while ! test -e over; do sleep 0.1; done',
                   'environment': variables(LD_LIBRARY_PATH='/of/shop')}
        self.shop.launch('shim', executor=self.shop.executor('shim', command=command))
        value, shim = wait_for('the executor', lambda: self.output('shim')).split()
        of_shim = text_of(f'/proc/{shim}/environ').split('\0')
        open(self.sandbox('shim') + '/over', 'w').close()
        demand(value == '/of/shop', f'the executor has {value}')
        demand('LD_LIBRARY_PATH=/of/shop' not in of_shim, 'root runs with the libraries of a team')

    def a_group_network_is_joined_without_the_tasks_path(self) -> None:
        for name in ('nsenter', 'unshare', 'mount', 'setpriv'):
            with open(os.open(f'{self.allowed}/{name}', os.O_CREAT | os.O_WRONLY, 0o755), 'w') as f:
                f.write('#!/bin/sh\necho "a program of the team runs as $(id -u)"\n')
        network = {'type': 'MESOS', 'network_infos': [{'name': 'mesos-bridge'}]}
        status = self.shop.finish(
            'joined', group=self.shop.executor('joined', type='DEFAULT', container=network),
            command={'value': 'grep -c eth0 /proc/net/dev',
                     'environment': variables(PATH=f'{self.allowed}:/usr/bin:/bin')})
        demand(self.output('joined') == '1\n', f'{self.output("joined")} {status}')

    def output_is_rotated_by_the_teams_user(self) -> None:
        """Of an executor in an image; the options may hold a script."""
        command = {'value': 'echo one'}
        self.shop.finish('rotated', executor=self.shop.executor('rotated', command=command, container=self.boxed()))
        demand(os.stat(self.sandbox('rotated') + '/stdout').st_uid >= 70000, "its output is root's to rotate")

    def a_reported_pid_opens_no_environment(self) -> None:
        pid = str(self.on_agent('pay_ledger')['pid'])
        command = {'shell': False, 'value': '/usr/bin/python3', 'arguments': ['python3', '-c', EXECUTOR, pid],
                   'environment': variables(OWN='of-shop')}
        self.shop.launch('liar', executor=self.shop.executor('liar', command=command))
        status = self.shop.wait('liar', 'TASK_RUNNING')
        demand(status['state'] == 'TASK_RUNNING', f'{status} {self.output("liar")}')
        wait_for('masters to show it', lambda: any(task['id'] == 'liar' and task['state'] == 'TASK_RUNNING'
                                                   for task in self.olga.told('status')['tasks']))
        found = self.olga.run('exec', 'liar', '--', 'env').stdout.splitlines()
        self.shop.kill('liar')
        demand('P=secret-of-pay' not in found, 'a command beside it has the environment of /pay')
        demand('OWN=of-shop' in found, f'it lacks its own: {found}')

    # ---- links in a sandbox

    def a_check_writes_through_no_link(self) -> None:
        foreign = self.foreign_file('checked')
        check = {'type': 'COMMAND', 'command': {'value': 'test ! -L stderr || { echo written >&2; false; }'},
                 'delay_seconds': 0, 'interval_seconds': 0.1, 'grace_period_seconds': 0, 'consecutive_failures': 2}
        self.shop.finish('checked', command={'value': f'ln -sf {foreign} stderr; sleep 60'}, health_check=check)
        demand(text_of(foreign) == 'of pay\n', f'root has written {text_of(foreign)!r}')

    def the_end_is_recorded_through_no_link(self) -> None:
        target = self.directory('pay/state', 0o700)
        status = self.shop.finish('moved', command={'value': f'mv .synod old && ln -s {target} .synod'})
        demand(status['state'] == 'TASK_FINISHED' and not os.listdir(target), f'{os.listdir(target)} {status}')

    def a_shared_folder_leads_through_no_link(self) -> None:
        def shared(path: str) -> dict[str, Any]:
            source = {'type': 'SANDBOX_PATH', 'sandbox_path': {'type': 'PARENT', 'path': path}}
            return {'type': 'MESOS', 'volumes': [{'container_path': 'x', 'mode': 'RW', 'source': source}]}
        group = self.shop.executor('sharing', type='DEFAULT')
        self.shop.launch('plants', group=group, container=shared('a'),
                         command={'value': f'ln -s {self.foreign} x/link; echo planted; exec sleep 60'})
        self.shop.wait('plants', 'TASK_RUNNING')
        wait_for('the link', lambda: 'planted' in self.output('sharing'))
        status = self.shop.finish('follows', group=group, container=shared('a/link/new'), command={'value': 'true'})
        self.shop.kill('plants')
        demand(not os.path.exists(f'{self.foreign}/new'), f'root has made a directory for the team: {status}')

    # ---- paths of the machine

    def a_host_path_leads_through_no_link(self) -> None:
        self.foreign_file('mounted')
        os.chmod(self.foreign, 0o755)
        os.mkdir(f'{self.allowed}/v2')
        with open(f'{self.allowed}/v2/mounted', 'w') as f:
            f.write('of shop\n')
        os.symlink(f'{self.allowed}/v2', f'{self.allowed}/current')
        os.symlink(self.foreign, f'{self.allowed}/out')
        said = [self.in_image(f'host-{turn}', 'cat /x/mounted', self.boxed(at(f'{self.allowed}/{path}')))
                for turn, path in enumerate(('current', 'out', 'out/made'))]
        os.chmod(self.foreign, 0o700)
        demand('of shop' in said[0] and all('leads out of' in one for one in said[1:]), f'{said}')
        demand(not os.path.exists(f'{self.foreign}/made'), 'root has made a directory beyond the link')

    def nothing_is_created_below_a_read_only_path(self) -> None:
        said = self.in_image('missing', 'echo runs', self.boxed({**at(f'{self.image}/a/b'), 'mode': 'RO'}))
        demand(not os.path.exists(f'{self.image}/a') and f'{self.image}/a/b' in said, f'root has made it: {said}')
        said = self.in_image('created', 'echo runs', self.boxed({**at(f'{self.allowed}/a/b'), 'mode': 'RO'}))
        demand('runs' in said and os.path.isdir(f'{self.allowed}/a/b'), f'below a writable path: {said}')

    def the_shared_memory_of_the_machine_needs_a_limit(self) -> None:
        said = self.in_image('ipc', 'echo runs', self.boxed(ipc='host'))
        demand('privileged=yes' in said, said)

    def an_image_file_leads_through_no_link(self) -> None:
        shutil.copytree(self.image, f'{self.foreign}/image')
        os.symlink(f'{self.foreign}/image', f'{self.allowed}/image')
        said = self.in_image('linked', 'echo runs', self.boxed(image=f'{self.allowed}/image'))
        demand('leads out of' in said, said)

    def a_private_image_needs_credentials_also_when_cached(self) -> None:
        registry = Registry()
        registry.push('pay/app', '1', Image({}, [shell_files()]))
        registry.private['pay/app'] = 'user:password'
        login = json.dumps({'auths': {registry.host: {'auth': 'dXNlcjpwYXNzd29yZA=='}}})
        config = {'type': 'VALUE', 'value': {'data': base64.b64encode(login.encode()).decode()}}
        said = [self.in_image(f'private-{len(more)}', 'echo runs', {'type': 'MESOS', 'mesos': {'image': {
            'type': 'DOCKER', 'docker': {'name': f'{registry.host}/pay/app:1', **more}}}})
            for more in ({'config': config}, {})]
        registry.close()
        demand('runs' in said[0] and 'runs' not in said[1], f'{said}')

    def a_task_lists_no_names_of_others(self) -> None:
        self.shop.finish('lists', command={'value': (
            'echo begins; cd "${MESOS_SANDBOX%/slaves/*}"; ls slaves/$MESOS_SLAVE_ID/frameworks/*/executors; '
            f'ls {os.path.dirname(self.sandbox("pay_ledger*").split("/runs/")[0])}; '
            'cat /proc/*/cmdline | tr "\\0" " " | grep -o "sleep 173[9]"')})
        said = self.output('lists')
        demand('begins' in said and 'pay_ledger' not in said and 'sleep 1739' not in said, said)

    def temporary_files_stay_in_their_namespace(self) -> None:
        name = f'dump-{uuid.uuid4()}'
        dumps = ' '.join(f'{place}/{name}' for place in ('/tmp', '/var/tmp', '/dev/shm'))
        self.olga.run('exec', 'pay/ledger', '--', 'sh', '-c', f'echo of-pay | tee {dumps}')
        look = {'value': f'cat {dumps}; find /tmp /var/tmp /dev/shm -name {name} -exec cat {{}} +; echo looked'}
        self.shop.finish('peeks', command=look)
        self.shop.finish('shim-peeks', executor=self.shop.executor('shim-peeks', command=look))
        self.shop.finish('writes', command={'value': f'echo of-shop | tee {dumps}'})
        self.shop.finish('reads', command={'value': f'cat {dumps}; rm {dumps}'})
        kept = self.olga.run('exec', 'pay/ledger', '--', 'sh', '-c', f'cat {dumps}; rm {dumps}').stdout
        for task in 'peeks', 'shim-peeks':
            demand('looked' in self.output(task) and 'of-pay' not in self.output(task), self.output(task))
        demand(self.output('reads') == 'of-shop\n' * 3 and kept == 'of-pay\n' * 3, self.output('reads') + kept)

    def the_tmp_of_the_machine_needs_host_paths(self) -> None:
        with tempfile.TemporaryDirectory(dir='/tmp') as offered:
            os.chmod(offered, 0o755)
            with open(f'{offered}/file', 'w') as f:
                f.write('of the machine\n')
            linked = {'type': 'MESOS', 'volumes': [at(offered, 'x')]}
            status = self.shop.finish('links', command={'value': 'true'}, container=linked)
            demand(f'host_paths+={offered}' in status.get('message', ''), f'{status}')
            app = {'id': '/shop/links', 'cmd': 'sleep 60', 'container': {
                'type': 'MESOS', 'volumes': [{'hostPath': offered, 'containerPath': 'x', 'mode': 'RW'}]}}
            said = self.olga.run('apply', '--detach', '-', typed=json.dumps(app), code=2).stderr
            demand(f'host_paths+={offered}' in said, f'apply: {said}')
            # The team's own entry of that name must not decide where root mounts.
            self.shop.finish('hidden', command={'value': f'cat {offered}/file; ln -s /etc {offered} && echo linked'})
            demand('linked' in self.output('hidden') and 'of the' not in self.output('hidden'), self.output('hidden'))
            self.olga.run('rights', 'limit', '/shop', f'host_paths+={offered}')
            self.shop.finish('shown', container=linked, command={
                'value': f'cat x/file {offered}/file; ls /etc/hosts; rm {offered}.moved-*'})
            demand(self.output('shown') == 'of the machine\n' * 2 + '/etc/hosts\n', self.output('shown'))

    # ---- containers

    def a_container_has_seccomp_and_a_group_of_its_own(self) -> None:
        script = 'echo $(id -u) $(id -G) $(grep Seccomp: /proc/self/status); unshare --user id -u'
        said = self.in_image('hardened', script)
        number = next(word for word in said.split() if word.startswith('700'))
        demand(f'{number} {number} Seccomp: 2' in said and 'not permitted' in said, said)
        said = self.in_image('group-0', 'id -G', self.boxed(group_add='0'))
        demand(f'{number} 0' in said, f'an image that needs the group 0: {said}')

    def only_a_privileged_namespace_turns_seccomp_off(self) -> None:
        script, container = 'grep Seccomp: /proc/self/status', self.boxed(security_opt='seccomp=unconfined')
        said = self.in_image('unconfined', script, container)
        demand('privileged=yes' in said, said)
        self.olga.run('rights', 'limit', '/shop', 'privileged=yes')
        said = self.in_image('allowed', script, container)
        self.olga.run('rights', 'limit', '/shop', 'privileged=no')
        demand('Seccomp:\t0' in said, said)

    def files_of_an_image_give_no_privileges(self) -> None:
        command = {'shell': False, 'value': '/claims', 'arguments': ['/proc/self/status', '/proc/self/mounts']}
        self.shop.finish('claims', command=command, container=self.boxed())
        said = self.output('claims')
        demand('CapEff:\t0000000000000000' in said, str([line for line in said.splitlines() if 'Cap' in line] or said))
        root = next(line.split() for line in said.splitlines() if line.split()[1:2] == ['/'])
        demand('nodev' in root[3], f'device files of the image work: {root}')

    # ---- the agent's restart

    def a_task_names_no_container_to_be_ended(self) -> None:
        """An agent ends containers that an earlier one left, and finds them by their variables."""
        before = self.on_agent('pay_ledger')
        told = {'SYNOD_ENDPOINT_FILE': f'{self.work_dir}/meta/endpoint', 'MESOS_AGENT_ENDPOINT': self.agent['address'],
                'SYNOD_CONTAINER': f'./{before["container_id"]}'}
        with subprocess.Popen(['sleep', '600'], env=told, user=70999) as claimant:
            self.restart_agent()
            claimant.kill()
        demand(self.on_agent('pay_ledger')['pid'] == before['pid'], 'the task of /pay was ended')

    def only_its_own_network_namespaces_are_removed(self) -> None:
        group = str(uuid.uuid4())
        own, foreign = 'synod' + group.replace('-', '')[:10], 'synod-of-somebody'
        for name in (own, foreign):
            subprocess.run(['ip', 'netns', 'add', name], check=True)
        os.makedirs(f'{self.work_dir}/provisioner/network/groups', exist_ok=True)
        open(f'{self.work_dir}/provisioner/network/groups/{group}', 'w').close()
        # An idle one that is a minute old looks abandoned; a file stands for it, for no age can be set on one.
        open('/run/netns/synod-old', 'w').close()
        os.utime('/run/netns/synod-old', (0, 0))
        self.restart_agent()
        wait_for('an old network or its own to go', lambda: not {own, 'synod-old'} <= set(os.listdir('/run/netns')))
        demand({foreign, 'synod-old'} <= set(os.listdir('/run/netns')), f'left: {os.listdir("/run/netns")}')

    def an_agent_of_an_earlier_release_protects_like_a_new_one(self) -> None:
        for setting in 'task_hardening', 'disk_guard':
            with open(f'{self.work_dir}/meta/{setting}', encoding='utf-8') as stored:
                demand(stored.read() == 'on\n', f'a rollback to 0.8.0 would turn {setting} off')
            os.remove(stored.name)
        self.restart_agent()
        said = self.in_image('earlier', 'echo $(id -g) $(grep Seccomp: /proc/self/status)')
        demand('Seccomp: 2' in said and ' 0 Seccomp' not in f' {said}', said)
        demand(os.path.exists(f'{self.work_dir}/meta/disk_guard'), 'the disk is not guarded')


def checks_of(story: Confinement) -> list[Any]:
    names = list(vars(Confinement))
    return [getattr(story, name) for name in names[names.index('begin') + 1:] if not name.startswith('_')]


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or '').split('\n', maxsplit=1)[0])
    parser.add_argument('--synod', default='build/synod')
    parser.add_argument('--only', default='')
    options = parser.parse_args()
    os.environ['PATH'] += ':/usr/sbin:/sbin'
    if os.geteuid() != 0 or not all(shutil.which(name) for name in ('runc', 'skopeo', 'umoci', 'ip', 'nft')):
        print('skipped: it needs root, runc, skopeo, umoci, ip and nft')
        return SKIPPED
    if 'OWN_NETWORK' not in os.environ:
        os.environ['OWN_NETWORK'] = 'yes'
        script = 'ip link set lo up && mkdir -p /run/netns && mount -t tmpfs netns /run/netns && exec "$@"'
        os.execvp('unshare', ['unshare', '--net', '--mount', 'sh', '-c', script, 'sh', sys.executable, '-B', *sys.argv])
    cluster = Cluster(options.synod, secure='true', coordinators=1, masters=1, agents=1, services=1)
    os.chmod(cluster.directory, 0o711)  # tasks of other users pass
    failed = 0
    with tempfile.TemporaryDirectory() as folder, cluster:
        os.chmod(folder, 0o755)
        story = Confinement(cluster, folder)
        story.begin()
        for turn, check in enumerate(checks_of(story)):
            if turn == 2:
                story.shop = story.framework('shop')
            if options.only and check.__name__ not in options.only.split(','):
                continue
            try:
                check()
                print(f' {check.__name__.replace("_", " ")}', flush=True)
            except (Failed, OSError) as error:
                failed += 1
                print(f'FAILED: {check.__name__}: {error}', flush=True)
    return 1 if failed else 0


if __name__ == '__main__':
    sys.exit(main())
