"""Data in a volume that two apps share, and in a bind mount."""
import json

from machines.checks import eventually
from machines.days import workloads
from machines.days.features.feature import Feature


class Shared(Feature):
    """Clients write through one app, and the judge reads through the other."""
    verbs = ('reapply', 'move-shared')
    APPLY = 'synod apply /srv/shared.json'

    def __init__(self, day):
        super().__init__(day)
        self.rig.laptop.write('/srv/shared.json', json.dumps([self.app('media', ''), self.app('viewer', ':ro')]))
        day.insist(self.APPLY, 'pia')
        day.add_store('media', workloads.Store('/pay/media', read_at='viewer'))

    @staticmethod
    def app(name, mode, volume='uploads'):
        return {'id': f'/pay/{name}', 'cmd': f'printf %s "$SCRIPT" >/tmp/s; {workloads.serve("/tmp/s", "$PORT0")}',
                'env': {'SCRIPT': workloads.script(name)}, 'cpus': 0.05, 'mem': 64, 'taskKillGracePeriodSeconds': 0,
                'labels': {'ingress': f'{name}.example.com'}, 'portDefinitions': [{'port': 0}],
                'dependencies': ['/pay/media'] if mode else [],
                'container': {'type': 'DOCKER', 'docker': {
                    'image': 'busybox', 'parameters': [{'key': 'volume', 'value': f'{volume}:/seed{mode}'}]}}}

    @staticmethod
    def draw(dice, host):
        return ['reapply', f'move-shared {host}']

    def reapply(self):
        self.day.may_be_down.add('media')
        self.day.afterwards.append((self.APPLY, 'pia'))
        return self.day.type('synod delete pay/viewer pay/media', 'pia') and self.day.type(self.APPLY, 'pia')

    def move_shared(self, host):
        return self.day.type(f'synod volume move pay/media {host}', 'pia')

    def remove(self):
        self.day.insist('synod delete pay/viewer pay/media', 'pia')
        self.day.remove_volume('uploads', 'pia')


class Binds(Feature):
    """A Compose project that was started on h2, and writes below its directory."""
    verbs = ('move-project',)

    def __init__(self, day):
        super().__init__(day)
        node = self.rig[2]
        node.write('/srv/wiki/script', workloads.script('pages'))
        node.write('/srv/wiki/compose.yaml', json.dumps({'services': {'pages': {
            'image': 'busybox', 'restart': 'always', 'stop_signal': 'SIGKILL', 'ports': ['80'],
            'command': ['sh', '-c', workloads.serve('/script', 80)], 'labels': {'ingress': 'pages.example.com'},
            'volumes': ['./data:/seed', './script:/script:ro']}}}))
        node.write('/srv/wiki/data/file', '')
        node.copy('/srv/wiki', self.rig.laptop)
        day.insist('synod acl limit /wiki root=yes host_paths=/srv/wiki')
        eventually(lambda: node.shell(f'cd /srv/wiki; SYNOD_TOKEN={self.rig.tokens["admin"]} synod compose up -d'))
        node.disk.flush()
        day.add_store('pages', workloads.Store('/wiki/pages', restored_as='wiki'))

    @staticmethod
    def draw(dice, host):
        return [f'move-project {host}']

    def move_project(self, host):
        return self.day.type(f'synod volume move wiki {host} --yes')

    def remove(self):
        self.day.insist('synod compose -f /srv/wiki/compose.yaml down')
