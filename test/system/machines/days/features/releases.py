"""What teams do with their releases: scale down before an update, run as the image's user, and crash."""
import functools
import json
import shutil

from compose_rig import image_of
from machines.checks import demand
from machines.clients import Client, fetch
from machines.days import judges
from machines.days.features.feature import Feature
from machines.days.register import Register

COMPOSE = 'synod compose -f /srv/site/compose.yaml --group /pay/site'
# It serves only if it is the image's user, who alone can write there.
SERVER = 'echo $$(id -u) $$RELEASE >$$HOME/index.html && httpd -f -p 8080 -h /home/app'


class Releases(Feature):
    verbs = ('release', 'crash-loop')

    def __init__(self, day):
        super().__init__(day)
        self.rig.registry.push('library/site', 'latest', image_of({
            '/bin/sh': f'file:{shutil.which("busybox")}', '/etc/group': 'root:x:0:\napp:x:1000:\n',
            '/etc/passwd': 'root:x:0:0::/root:/bin/sh\napp:x:1000:1000::/home/app:/bin/sh\n',
            '/home/app/': '1000:1000:755'}, User='app'))
        self.version, self.has_tried_loop, self.loops = '0', False, False
        day.settings['site'] = Register('0')
        day.insist(self.command(3, '0'), 'pia')
        for node in self.rig.nodes:
            day.clients['site', node] = Client(functools.partial(self.get, node), 2)

    @staticmethod
    def draw(dice, host):
        return [f'release {dice.randint(1, 99)}', 'crash-loop']

    @staticmethod
    def get(node, _=None):
        user, _, version = fetch(node, 'site.example.com').strip().partition(' ')
        demand(user == '1000', f'site at {node} runs as {user}')
        return version

    def command(self, replicas, version):
        self.rig.laptop.write('/srv/site/compose.yaml', json.dumps({'services': {'web': {
            'image': 'site', 'restart': 'always', 'stop_signal': 'SIGKILL', 'command': ['sh', '-c', SERVER],
            'environment': {'RELEASE': version}, 'ports': ['8080'], 'labels': {'ingress': 'site.example.com'},
            'deploy': {'replicas': replicas, 'update_config': {'order': 'start-first', 'parallelism': 1}}}}}))
        return f'{COMPOSE} up -d --spread'

    def release(self, version):
        steps, self.version = [(3, self.version), (2, self.version), (2, version)], version
        return all(self.day.type(self.command(replicas, one), 'pia', site=one) for replicas, one in steps)

    def crash_loop(self):
        self.rig.laptop.write('/srv/loop.json', json.dumps({
            'id': f'/{judges.CRASHING_APP}', 'cmd': 'sleep 4; exit 7', 'cpus': 0.01, 'mem': 32}))
        self.has_tried_loop = True
        self.loops = self.day.type('synod apply --detach /srv/loop.json', 'ann')
        return self.loops

    def is_reported(self):
        firing = self.day.webhook.now()
        demand(judges.CRASHING_APP in {name for _, name in firing}, f'only {firing} fire beside a crash loop')

    def delete_loop(self):
        if judges.CRASHING_APP in [app['name'] for app in self.rig.ask('ps')['apps']]:
            self.rig.synod(f'delete {judges.CRASHING_APP}', user='ann')

    def recover(self):
        if self.loops:
            self.day.wait('webhook', self.is_reported, judges.NOTICE_SECONDS)
        if self.has_tried_loop:
            self.day.wait('convergence', self.delete_loop)
        self.has_tried_loop = self.loops = False

    def served(self):
        found, allowed = {self.get(node) for node in 2 * self.day.members()}, self.day.settings['site'].allowed()
        demand(len(found) == 1 and found <= allowed, f'site serves {found}, not one of {allowed}')
        return found.pop()

    def settle(self):
        self.version = self.day.wait('effect', self.served, 30)
        self.day.settings['site'].settle(self.version)

    def remove(self):
        self.day.insist(f'{COMPOSE} down -v', 'pia')
