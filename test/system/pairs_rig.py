"""One team's workloads of every kind, side by side on a cluster with TLS and access control. pairs.py disturbs them."""
import json
import os
import subprocess
from typing import Any

from cluster import Failed, wait_for
from compose_rig import busybox_files, expect, image_of

PASSWORD = 'swordfish-of-the-shop'
SMALL = {'cpus': 0.01, 'mem': 32}
SECRETS = {'secrets': {'pw': {'source': 'shop/pw'}}}
SERVICE_PORTS = {'web': 8001, 'db': 8002}
CANARY = {'canary': {'weight': [30], 'seconds': 1, 'hold': True}}
ENV = {'PW': {'secret': 'pw'}}
PROJECT = '''
services:
  front:
    image: $IMAGE
    command: sh -c 'mkdir /www; echo $$(cat /edition /run/secrets/key) >/www/index.html; exec httpd -f -p 80 -h /www'
    labels: {ingress: site.test}
    ports: ['80']
    secrets: [key]
    configs: [edition]
    restart: always
    stop_grace_period: 0s
secrets: {key: {environment: KEY}}
configs: {edition: {content: 'site '}}
'''
STORE = '''
services:
  db: {image: $IMAGE, volumes: ['rows:/rows'], restart: always, stop_grace_period: 0s}
volumes: {rows: }
'''


def serving(text: str, port: str = '80') -> str:
    return (f'trap "exit 0" TERM; mkdir -p /tmp/www; echo {text} >/tmp/www/index.html; '
            f'httpd -f -p {port} -h /tmp/www & wait')


class Shop:
    """`front`: the words before the program, such as nsenter's. `directory`: the cluster's, on that machine."""

    def __init__(self, program: str, scratch: str, directory: str, front: tuple[str, ...] = ()) -> None:
        self.program, self.scratch, self.directory, self.front = program, scratch, directory, front
        self.environment = {**os.environ, 'XDG_CONFIG_HOME': scratch}
        self.tokens = {'olga': '', 'ann': ''}
        self.ingress: subprocess.Popen[bytes] | None = None
        self.image = os.path.join(scratch, 'image')
        os.chmod(scratch, 0o755)
        image_of(busybox_files(scratch), Cmd=['serve']).write_layout(self.image)
        self.pages = {'web': f'one {PASSWORD}', 'pod': f'pod {PASSWORD}', 'db': f'row {PASSWORD}'}

    def env_of(self, who: str) -> dict[str, str]:
        token = {'SYNOD_TOKEN': self.tokens[who]} if self.tokens[who] else {}
        return {**self.environment, 'SYNOD_DIR': self.directory, **token}

    def run(self, *words: str, who: str = 'ann', code: int | None = 0, typed: str = '') -> str:
        out = subprocess.run([*self.front, self.program, *words], capture_output=True, text=True, timeout=120,
                             input=typed, env=self.env_of(who), check=False)
        said = out.stdout + out.stderr
        if code not in (None, out.returncode) or (PASSWORD in said and words[0] != 'exec'):
            raise Failed(f'synod {" ".join(words)} -> {out.returncode}: {said}')
        return out.stdout if 'json' in words else said

    def status(self) -> Any:
        return json.loads(self.run('status', '--output', 'json', who='olga', code=None))

    def tasks(self, prefix: str) -> list[Any]:
        return [one for one in self.status()['tasks']
                if one['id'].startswith(prefix) and one['state'] == 'TASK_RUNNING']

    def curl(self, *words: str) -> str:
        return subprocess.run([*self.front, 'curl', '-s', '-m', '5', '--noproxy', '*', *words], capture_output=True,
                              text=True, check=False).stdout.strip()

    def scheduler(self) -> str:
        with open(self.directory + '/cluster.json', encoding='utf-8') as file:
            return str(next(one['address'] for one in json.load(file)['processes'] if one['role'] == 'services'))

    def api(self, route: str, body: object, method: str = 'POST') -> str:
        scheduler = self.scheduler()
        return self.curl('-kL', '-H', f'Authorization: Bearer {self.tokens["ann"]}', '--json', json.dumps(body),
                         '-X', method, f'https://{scheduler}{route}')

    def page(self, name: str) -> str:
        return self.curl('-H', f'Host: {name}.test', 'http://127.0.0.1:8088/')

    def write(self, name: str, content: object) -> str:
        path = os.path.join(self.scratch, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, 'w', encoding='utf-8') as file:
            file.write(content if isinstance(content, str) else json.dumps(content))
        return path

    def project(self, name: str, text: str) -> tuple[str, str]:
        self.write(f'{name}/.env', f'IMAGE={self.image}\nKEY={PASSWORD}\n')
        return os.path.dirname(self.write(f'{name}/compose.yaml', text)), f'--group=/shop/{name}'

    def start_ingress(self) -> None:
        self.stop_ingress()
        with open(self.scratch + '/ingress.log', 'ab') as log:
            self.ingress = subprocess.Popen([*self.front, self.program, 'ingress', '--ip=127.0.0.1', '--port=8088'],
                                            env={**self.environment, 'SYNOD_DIR': self.directory}, stdout=log,
                                            stderr=log)

    def stop_ingress(self) -> None:
        if self.ingress is not None:
            self.ingress.kill()
            self.ingress.wait()

    def add_team(self) -> None:
        if not self.tokens['olga']:
            said = self.run('rights', 'on', '--admin', 'olga', who='olga')
            self.tokens['olga'] = next(word for word in reversed(said.split()) if word.startswith('synod_'))
        self.run('user', 'add', 'ann', who='olga')
        self.run('rights', 'grant', 'ann', 'own', '/shop', who='olga')
        self.run('rights', 'limit', '/shop', 'root=yes', f'host_paths={self.image}', who='olga')
        said = self.run('token', 'new', 'ann', who='olga')
        self.tokens['ann'] = next(word for word in said.split() if word.startswith('synod_'))
        self.run('secret', 'set', '/shop/pw', typed=PASSWORD)

    def app(self, name: str, text: str, volumes: tuple[object, ...] = (), **more: object) -> str:
        container = {'type': 'DOCKER', 'docker': {'image': self.image}, 'volumes': volumes,
                     'portMappings': [{'containerPort': 80, 'name': 'http', 'servicePort': SERVICE_PORTS[name]}]}
        return self.write(f'{name}.json', {
            'id': f'/shop/{name}', 'cmd': serving(text), **SMALL, **SECRETS, 'env': ENV, 'container': container,
            'networks': [{'mode': 'container/bridge'}], 'labels': {'ingress': f'{name}.test', 'discovery.drain': '0s'},
            'healthChecks': [{'protocol': 'MESOS_HTTP', 'path': '/', 'intervalSeconds': 1, 'delaySeconds': 0}], **more})

    def web(self, edition: str, **more: object) -> str:
        files = [{'path': '/page', 'template': edition + ' {{ secret.pw }}'}]
        return self.app('web', '$(cat /page)', instances=2, files=files, **more)

    def pod(self, name: str, text: str, mounts: tuple[object, ...] = (), **more: object) -> object:
        return {'id': f'/shop/{name}', **SECRETS, 'environment': ENV, 'networks': [{'mode': 'host'}], **more,
                'labels': {'ingress': f'{name}.test', 'discovery.drain': '0s'},
                'containers': [{'name': 'web', 'resources': SMALL, 'image': {'kind': 'DOCKER', 'id': self.image},
                                'exec': {'command': {'shell': serving(text, '$ENDPOINT_HTTP')}},
                                'endpoints': [{'name': 'http', 'hostPort': 0}], 'volumeMounts': mounts}]}

    def deploy(self) -> None:
        os.chmod(self.directory, 0o755)
        self.run('apply', self.web('one'))
        volume = {'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 16}}
        files = [{'path': '/pw', 'secret': 'pw'}]
        self.run('apply', self.app('db', '$(cat $MESOS_SANDBOX/data/row) $PW', (volume,), files=files))
        self.run('exec', 'shop/db', '--', 'sh', '-c', 'echo row >$MESOS_SANDBOX/data/row')
        self.run('restart', 'shop/db')
        self.api('/v2/pods', self.pod('pod', 'pod $PW'))
        self.job('shop.report', 'shop/pw')
        self.deploy_the_rest()
        self.start_ingress()

    def job(self, name: str, secret: str) -> None:
        self.run('job', 'apply', self.write('job.json', {'id': name, 'run': {
            **SMALL, 'disk': 0, 'secrets': {'pw': {'source': secret}}, 'env': ENV, 'docker': {'image': self.image},
            'cmd': 'wget -qO- http://web.shop.synod:8001 | grep -q "$PW"'}}))

    def deploy_the_rest(self) -> None:
        self.run('apply', *self.project('site', PROJECT))
        self.pages['site'] = f'site {PASSWORD}'
        self.run('ensemble', 'create', 'shop/zk', '--members=1', '--mem=64Mi')
        self.run('zk', 'set', '-c', '/row', 'kept', '--zk', self.ensemble())

    def ensemble(self) -> str:
        return 'zk://' + str(json.loads(self.run('ensemble', 'show', 'shop/zk', '--output', 'json'))['connect'])

    def hold_a_canary(self) -> None:
        self.run('apply', self.web('two', upgradeStrategy=CANARY))

    def both_answer(self, name: str, *editions: str) -> None:
        missing = {f'{edition} {PASSWORD}' for edition in editions}

        def has_seen_all() -> bool:
            missing.discard(self.page(name))
            return not missing
        wait_for(f'both versions of {name}', has_seen_all)

    def canary_is_held(self) -> None:
        """Both versions answer, and most instances are of the old one."""
        self.both_answer('web', 'one', 'two')
        wait_for('three instances', lambda: len(self.tasks('shop_web')) == 3, interval=0.2)
        editions = [self.run('exec', one['id'], '--', 'sh', '-c', 'cat /tmp/www/index.html').split()[0]
                    for one in self.tasks('shop_web')]
        expect('the instances', sorted(editions), ['one', 'one', 'two'])

    def all_serve(self, *but: str) -> None:
        for name, page in self.pages.items():
            if name not in but:
                try:
                    wait_for(f'the page of {name}', lambda name=name, page=page: self.page(name) == page, interval=0.1)
                except Failed as failed:
                    raise Failed(f'{failed}: {self.page(name)}\n{self.run("ps", code=None)}') from None
        self.run('job', 'run', 'shop.report')
