#!/usr/bin/env python3
"""Walls between teams on one machine: whose commands run beside whose tasks, and what a task finds of others there.

    walls.py --synod build/synod

It needs root, since tasks of different teams run as different Unix users.
"""
import argparse
import contextlib
import json
import os
import shutil
import subprocess
import sys
import tempfile
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402
from image_registry import Image, shell_files  # noqa: E402
from rights import SLEEP, Company, Person, demand  # noqa: E402
from rights_framework import Framework  # noqa: E402

SKIPPED = 77


class Walls(Company):
    def agent_path(self, task: dict[str, Any]) -> str:
        return f'/synod/v1/agents/{task["agent_id"]}'

    def task(self, app: str) -> dict[str, Any]:
        """As the masters' picture has it, once it runs."""
        def running() -> Any:
            tasks = self.olga.told('status')['tasks']
            return next((one for one in tasks if one['name'].startswith(app + '.') and one['state'] == 'TASK_RUNNING'),
                        None)
        found: dict[str, Any] = wait_for(f'{app} to run', running)
        return found

    def on_agent(self, app: str) -> dict[str, Any]:
        """As its agent knows it: with pid, container and sandbox."""
        task = self.task(app)
        status, body, _ = self.ask('master', 'GET', f'{self.agent_path(task)}/synod/v1/agent', self.as_bearer('olga'))
        demand(status == 200, f'olga asks an agent: {status} {body}')
        found: dict[str, Any] = next(one for one in json.loads(body)['tasks'] if one['id'] == task['id'])
        return found

    def beside(self, person: Person, app: str, script: str, code: int = 0) -> subprocess.CompletedProcess[str]:
        return person.run('exec', app, '--', 'sh', '-c', script, code=code)

    # ---- the right to enter, where the task lies

    def who_may_change_does_not_enter(self) -> None:
        why = self.ann.run('exec', 'shop/web', '--', 'true', code=125).stderr
        demand('ann may change /shop/web, not enter it' in why and 'olga can grant' in why, f'exec of ann: {why}')
        why = self.gil.refused('files', 'shop/web')
        demand('gil does not have the permission read' in why, f'files of gil: {why}')

    def who_may_enter_one_folder_runs_commands_there(self) -> None:
        self.olga.run('rights', 'grant', '@shop', 'enter', '/shop')
        demand(self.beside(self.ann, 'shop/web', 'echo inside; exit 3', 3).stdout == 'inside\n', 'exec of ann')
        out = self.ann.run('exec', '-i', 'shop/web', '--', 'cat', typed='what she types')
        demand(out.stdout == 'what she types', f'input of ann: {out}')
        demand('stdout' in self.ann.run('files', 'shop/web').stdout, 'files of ann')
        self.ann.run('logs', 'shop/web')
        demand('sleep' in self.ann.run('top', 'shop/web').stdout, 'top of ann')
        why = self.ann.run('exec', 'pay/db', '--', 'true', code=125).stderr
        demand('may' not in why, f'exec tells ann that pay/db is there: {why}')
        demand(self.beside(self.olga, 'pay/db', 'echo olga').stdout == 'olga\n', 'exec of olga')

    def call(self, name: str, path: str, call: dict[str, Any],
             headers: dict[str, str] | None = None) -> tuple[int, str]:
        status, body, _ = self.ask('master', 'POST', path, {**self.as_bearer(name), **(headers or {})}, call)
        return status, body

    def no_name_opens_another_container(self) -> None:
        """One task is named, and the call means another one's container, file or nothing at all."""
        shop, pay = self.on_agent('shop/web'), self.on_agent('pay/db')
        path = self.agent_path(self.task('shop/web')) + '/api/v1'
        named = f'{path}?task={shop["id"]}&framework={shop["framework_id"]}'
        container = {'value': 'x1', 'parent': {'value': pay['container_id']}}
        launch: dict[str, Any] = {'type': 'LAUNCH_NESTED_CONTAINER_SESSION', 'launch_nested_container_session': {
            'container_id': container, 'command': {'value': 'id'}}}
        status, body = self.call('ann', named, launch)
        demand(status == 404, f'ann enters pay/db by the name of shop/web: {status} {body}')
        forged = {'Synod-At-Task': f'enter/{pay["framework_id"]}/{pay["id"]}'}
        nothing: dict[str, str] = {}
        for target, headers in ((named, forged), (path, forged), (path, nothing),
                                (f'{path}?task={pay["id"]}&framework={pay["framework_id"]}', nothing)):
            status, body = self.call('ann', target, launch, headers)
            demand(status in (403, 404), f'ann enters pay/db: {target} {headers} {status} {body}')
        container['parent'] = {'value': shop['container_id']}
        as_root = {**launch['launch_nested_container_session'], 'command': {'value': 'id', 'user': 'root'}}
        status, body = self.call('ann', named, {**launch, 'launch_nested_container_session': as_root})
        demand(status == 403 and "the task's user" in body, f'a command of ann runs as root: {status} {body}')
        lost = f'/frameworks/{pay["framework_id"]}/executors/{pay["id"]}/runs/{pay["container_id"]}'
        for kind in ('LIST_FILES', 'READ_FILE'):
            member = {'path': lost + '/stdout', 'offset': 0, 'length': 10}
            status, body = self.call('ann', named, {'type': kind, kind.lower(): member})
            demand(status == 404, f'ann has {kind} of pay/db: {status} {body}')
        status, body = self.call('ann', named, {'type': 'GET_STATE'})
        demand(status == 403, f'ann has the state of an agent: {status} {body}')
        here = self.task('shop/web')['agent_id']
        agent = next(one for one in self.olga.told('status')['agents'] if one['id'] == here)
        status, body, _ = self.ask_at(agent['address'], 'POST', '/api/v1', {**self.as_bearer('ann'), **forged}, launch)
        demand(status in (401, 403), f'an agent answers ann: {status} {body}')

    def a_session_ends_with_its_right(self) -> None:
        self.olga.run('rights', 'grant', 'pia', 'enter', '/shop/web', '--for', '3s')
        out = subprocess.run([self.c.synod, 'exec', 'shop/web', '--', 'sh', '-c', 'echo in; exec sleep 1000'],
                             capture_output=True, text=True, timeout=30, env=self.pia.env)
        demand(out.stdout.startswith('in\n') and out.returncode != 0 and 'may' in out.stderr, f'it went on: {out}')

    # ---- what one team's task finds of another's

    def each_team_has_a_user(self) -> None:
        users = [int(self.beside(self.olga, app, 'id -u').stdout) for app in ('shop/web', 'shop/api', 'pay/db')]
        demand(users[0] == users[1] != users[2] and 0 not in users, f'the users of tasks: {users}')
        shown = self.olga.run('rights').stdout
        demand(f'run_as={users[0]}' in shown, f'synod rights does not show them: {shown}')

    def tasks_cannot_read_each_other(self) -> None:
        """Real files, and the kernel's own refusals."""
        shop, pay = self.on_agent('shop/web'), self.on_agent('pay/db')
        own = self.beside(self.ann, 'shop/web', f'tr "\\0" "\\n" </proc/{shop["pid"]}/environ').stdout
        demand('P=secret-of-shop' in own, 'a task cannot read its own environment')
        work_dir = shop['sandbox'].split('/slaves/')[0]
        for path in (f'/proc/{shop["pid"]}/environ', shop['sandbox'] + '/stdout', shop['sandbox'],
                     work_dir + '/meta/journal', os.path.join(self.c.directory, 'tls', 'client.pem')):
            demand(os.path.exists(path), f'there is no {path}')
            read = 'ls' if os.path.isdir(path) else 'cat'
            why = self.beside(self.olga, 'pay/db', f'{read} {path}', 2 if read == 'ls' else 1).stderr
            hidden = path.startswith('/proc/') and 'No such file' in why
            demand('Permission denied' in why or hidden, f'a task of /pay reads {path}: {why}')
        found = self.beside(self.olga, 'pay/db', f'find {self.c.directory} -type f -readable 2>/dev/null; true').stdout
        others = [path for path in found.splitlines() if not path.startswith(pay['sandbox'])]
        demand(not others, f'a task of /pay reads {others[:5]}')

    def an_executor_speaks_for_itself(self) -> None:
        shop, pay = self.on_agent('shop/web'), self.on_agent('pay/db')
        with open(f'/proc/{shop["executor_pid"]}/environ', 'rb') as file:
            pairs = [one.split(b'=', 1) for one in file.read().split(b'\0') if b'=' in one]
        told = {name.decode(): value.decode() for name, value in pairs}
        token = told['MESOS_EXECUTOR_AUTHENTICATION_TOKEN']
        call = {'type': 'MESSAGE', 'framework_id': {'value': pay['framework_id']}, 'executor_id': {'value': pay['id']},
                'message': {'data': ''}}
        as_shop = {'Authorization': f'Bearer {token}'}
        for shown in (as_shop, None):
            status, body, _ = self.ask_at(told['MESOS_AGENT_ENDPOINT'], 'POST', '/api/v1/executor', shown, call)
            demand(status == 401, f'the executor of /shop/web speaks for that of /pay/db: {status} {body}')

    # ---- what tasks may be

    def nobody_is_root_by_saying_so(self) -> None:
        app: dict[str, Any] = {'id': '/shop/root', 'cmd': 'id -u; sleep 1000', 'cpus': 0.1, 'mem': 32, 'user': 'root'}
        status, body, _ = self.ask('services', 'POST', '/v2/apps', self.as_bearer('ann'), app)
        demand(status == 422 and 'not as root' in body and 'synod acl limit /shop' in body, f'{status} {body}')
        image: dict[str, Any] = {'type': 'DOCKER', 'docker': {'image': 'debian'},
                                 'volumes': [{'containerPath': '/x', 'hostPath': '/etc', 'mode': 'RO'}]}
        app = {**app, 'user': None, 'container': image}
        status, body, _ = self.ask('services', 'POST', '/v2/apps', self.as_bearer('ann'), app)
        demand(status == 422 and '/etc' in body, f'ann mounts /etc: {status} {body}')
        image['docker']['privileged'] = True
        status, body, _ = self.ask('services', 'POST', '/v2/apps', self.as_bearer('ann'), app)
        demand(status == 422 and 'privileged' in body, f'ann is privileged: {status} {body}')
        why = self.ann.refused('rights', 'limit', '/shop', 'root=yes')
        demand('own /' in why, f'ann lifts the limits of her team: {why}')

    def who_owns_the_folder_above_sets_limits(self) -> None:
        out = self.olga.run('rights', 'limit', '/shop', 'run_as=nobody', 'host_paths=/srv/shop:ro').stdout
        demand('run_as=nobody' in out and 'host_paths=/srv/shop:ro' in out, f'limits: {out}')
        self.ann.run('run', '--name', 'shop/who', *SLEEP)
        demand(self.beside(self.ann, 'shop/who', 'id -un').stdout == 'nobody\n', 'shop/who is not nobody')
        self.olga.run('rights', 'limit', '/shop', 'run_as=own')
        self.ann.run('restart', 'shop/who')
        wait_for('another user', lambda: self.beside(self.ann, 'shop/who', 'id -u').stdout != '65534\n')
        self.olga.run('rights', 'limit', '/shop/who', 'root=yes', code=2)
        self.olga.run('rights', 'limit', '/shop', 'colour=red', code=2)

    def published_ports_and_roles_are_limited(self) -> None:
        app = {'cmd': 'true', 'instances': 0}
        for fields, limit in (({'portDefinitions': [{'port': 80, 'publish': True}]}, 'ports+=80'),
                              ({'role': 'slave_public'}, 'roles+=slave_public')):
            path = '/v2/apps/shop/' + limit.split('+=')[0]
            status, body, _ = self.ask('services', 'PUT', path, self.as_bearer('ann'), {**app, **fields})
            demand(status == 422 and f'synod acl limit /shop {limit}' in body, f'{fields}: {status} {body}')
            self.olga.run('rights', 'limit', '/shop', limit)

            def accepted(path: str = path, fields: Any = fields) -> bool:
                return bool(self.ask('services', 'PUT', path, self.as_bearer('ann'), {**app, **fields})[0] == 201)
            wait_for(f'{limit} to count', accepted, interval=0.1)
        self.olga.run('rights', 'limit', '/shop', 'ports=http', code=2)
        ports = self.olga.told('rights', 'limit', '/shop', 'ports+=81,80', 'ports+=82')['ports']
        demand(ports == ['80', '81', '82'], f'added ports: {ports}')
        self.olga.run('rights', 'limit', '/shop/inherits', 'ports+=80', code=2)
        self.olga.run('rights', 'limit', '/shop', 'root+=yes', code=2)
        warning = self.olga.run('rights', 'limit', '/shop', 'ports=80').stderr
        demand('no longer lists 81,82' in warning, f'replaced ports: {warning}')

    def an_image_makes_nobody_root(self) -> None:
        """Its user is root, and its volume a name that both teams know."""
        if not all(shutil.which(program) for program in ('runc', 'skopeo', 'umoci')):
            return
        layout = os.path.join(self.folder, 'image')
        files = {**shell_files('id', 'cat', 'sleep'), '/data/': '0:0:777'}
        Image({'User': 'root', 'Env': ['PATH=/bin:/usr/bin'], 'Cmd': ['id']}, [files]).write_layout(layout)
        docker = {'image': layout, 'parameters': [{'key': 'volume', 'value': 'walls:/data'}]}
        own = {'hostPath': 'own', 'containerPath': '/own', 'mode': 'RW'}  # in the sandbox
        container = {'type': 'DOCKER', 'docker': docker, 'volumes': [own]}

        def wish(person: str, place: str, cmd: str) -> tuple[int, str]:
            app = {'id': place, 'cmd': cmd, 'cpus': 0.1, 'mem': 64, 'container': container}
            status, body, _ = self.ask('services', 'POST', '/v2/apps', self.as_bearer(person), app)
            return status, body

        status, body = wish('ann', '/shop/img', 'true')
        demand(status == 422 and 'host_paths+=' in body, f'an image of the machine: {status} {body}')
        for team in ('/shop', '/pay'):
            self.olga.run('rights', 'limit', team, 'userns=no', f'host_paths={layout}:ro')
        status, body = wish('ann', '/shop/img',
                            'id -u; echo hers >/data/x && cat /data/x >/own/y && cat /own/y; exec sleep 1000')
        demand(status == 201, f'an image: {status} {body}')
        self.task('shop/img')
        out = wait_for('its output', lambda: self.words_of(self.ann, 'hers', 'logs', 'shop/img'))
        demand(int(out.split()[0]) >= 70000, f'in an image: {out}')
        demand(wish('pia', '/pay/img', 'cat /data/x; exec sleep 1000')[0] == 201, 'another image')
        why = wait_for('a volume to stay closed',
                       lambda: self.words_of(self.pia, 'belongs to another namespace', 'explain', 'pay/img'))
        demand('hers' not in why, f'pia reads a volume of /shop: {why}')

    @staticmethod
    def words_of(person: Person, wanted: str, *words: str) -> str:
        """What the command prints, once that is in it."""
        out = subprocess.run([person.cluster.synod, *words], capture_output=True, text=True, timeout=60,
                             env=person.env).stdout
        return out if wanted in out else ''

    def a_framework_is_held_to_its_role(self) -> None:
        self.olga.run('user', 'add', 'f')
        for name in ('f', 'ci'):
            self.tokens[name] = self.olga.run('token', 'new', name).stdout.strip()
        self.olga.run('rights', 'grant', 'f', 'change', '/shop')
        olga = self.as_bearer('olga')
        master = next(a for a in self.c.addresses('master') if self.ask_at(a, 'GET', '/state', olga, None)[0] == 200)
        with contextlib.closing(Framework(self.c.directory, master, self.tokens['f'], 'shop')) as framework:
            update = framework.run('as-root', 'id -u', 'root')
            demand(update['state'] == 'TASK_ERROR' and update['reason'] == 'REASON_TASK_UNAUTHORIZED', f'{update}')
            update = framework.run('as-place', 'test $(id -u) -ge 70000', '')
            demand(update['state'] == 'TASK_FINISHED', f'a task that names nobody: {update}')
            kill = {'type': 'KILL', 'kill': {'task_id': {'value': 'as-place'}}}
            status, body = framework.call(kill, self.tokens['ci'])
            demand(status == 400, f'ci speaks on the stream of f: {status} {body}')
        with contextlib.closing(Framework(self.c.directory, master, self.tokens['f'], 'pay')) as framework:
            demand('pay' in framework.next_of('ERROR')['error']['message'], 'f subscribes with the role pay')

    def what_belongs_to_everybody_is_not_hers(self) -> None:
        apps = ('shop/web', 'shop/api', 'pay/db')
        before = [self.task(app)['id'] for app in apps]
        task = self.task('shop/web')
        self.ann.refused('drain', 'a1')
        form = {'frameworkId': task['framework_id']}
        status, body, _ = self.ask('master', 'POST', '/teardown', self.as_bearer('ann'), form)
        demand(status == 403, f'teardown by ann: {status} {body}')
        for call in ({'type': 'TEARDOWN', 'teardown': {'framework_id': {'value': task['framework_id']}}},
                     {'type': 'UPDATE_WEIGHTS', 'update_weights': {'weight_infos': [{'role': 'shop', 'weight': 9.0}]}}):
            status, body = self.call('ann', '/api/v1', call)
            demand(status == 403, f'{call["type"]} by ann: {status} {body}')
        demand([self.task(app)['id'] for app in apps] == before, 'something ended')


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or '').split('\n', maxsplit=1)[0])
    parser.add_argument('--synod', default='build/synod')
    options = parser.parse_args()
    if os.geteuid() != 0:
        print('skipped: only root can give tasks users of their own')
        return SKIPPED
    cluster = Cluster(options.synod, secure='true', services=1)
    os.chmod(cluster.directory, 0o711)  # tasks of other users pass
    try:
        with tempfile.TemporaryDirectory() as folder, cluster:
            story = Walls(cluster, folder)
            for step in (story.olga_turns_rights_on, story.two_teams_begin, story.who_may_change_does_not_enter,
                         story.who_may_enter_one_folder_runs_commands_there, story.no_name_opens_another_container,
                         story.a_session_ends_with_its_right, story.each_team_has_a_user,
                         story.tasks_cannot_read_each_other, story.an_executor_speaks_for_itself,
                         story.nobody_is_root_by_saying_so, story.who_owns_the_folder_above_sets_limits,
                         story.published_ports_and_roles_are_limited, story.an_image_makes_nobody_root,
                         story.a_framework_is_held_to_its_role, story.what_belongs_to_everybody_is_not_hers):
                step()
                print(f' {step.__name__.replace("_", " ")}', flush=True)
    except Failed as error:
        print(f'FAILED: {error}')
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
