#!/usr/bin/env python3
"""This build starts on the disks that earlier releases wrote, and has everything that they stored.

With --record, the program of a release writes such an archive, with each of PARTS that the release has. Its keys
protect only this test's data.
"""
import argparse
import base64
import json
import os
import pathlib
import signal
import sys

from cluster import Cluster, leading_coordinator, wait_for, why_no_images
from image_registry import Image, Registry
from machines.checks import demand
from namespaces import Unavailable, enter, run
from residents import call

ARCHIVES = pathlib.Path(__file__).with_name('releases')
# The disks hold paths and ports. These are free in the test's own namespaces.
DIRECTORY, BASE_PORT = '/run/recorded/cluster', 20000
# Among the disks: what each part has noted for its check, by its name.
NOTES = pathlib.Path(DIRECTORY, 'recorded.json')
# The parts in an archive without that file.
USUAL_PARTS = 'Znodes', 'Versions', 'Jobs', 'Database', 'Access', 'Keys', 'Routes'
SMALL = {'cpus': 0.1, 'mem': 32}


def local_cluster(program):
    cluster = Cluster(program, coordinators=3, masters=1, agents=2, services=1)
    os.rmdir(cluster.directory)
    cluster.directory, cluster.base_port = DIRECTORY, BASE_PORT
    return cluster


class Part:
    """One kind of stored data. A release stores it, and may return a note; this build checks it."""

    def __init__(self, cluster):
        self.cluster = cluster

    def do(self, *commands):
        for command in commands:
            self.cluster.run(*command.split())

    def prints(self, command, text):
        printed = self.cluster.run(*command.split()).stdout
        demand(text in printed, f'synod {command} lacks {text}:\n{printed}')

    def apply(self, definition):
        file = pathlib.Path(DIRECTORY).with_name('definition.json')
        file.write_text(json.dumps(definition))
        self.cluster.run('apply', str(file))

    def marathon(self, method, path, body=None):
        return call(self.cluster.addresses('services')[0], method, path, body)

    def await_file(self, app, path, words):
        wait_for(f'{words} in {path} of {app}', lambda: self.cluster.run(
            'exec', app, '--', 'cat', path, check=False).stdout.split() == words, 60, 0.3)


class Snapshots(Part):
    """The servers start from a snapshot, and from the log behind it."""
    since = '0.1.0'

    def store(self):
        for server in self.cluster.of_role('coordinator'):
            with open(f'{DIRECTORY}/{server["id"]}/zoo.cfg', 'a', encoding='ascii') as config:
                config.write('snapCount=20\n')
            os.kill(server['pid'], signal.SIGKILL)
            wait_for('its restart', lambda old=server: all(
                one['pid'] not in (0, old['pid']) for one in self.cluster.of_role('coordinator')))
            wait_for('a leader', lambda: leading_coordinator(self.cluster.addresses('coordinator')))
        for number in range(40):
            self.do(f'zk set -c /many/{number} {number}')
        wait_for('snapshots',
                 lambda: all(any(pathlib.Path(DIRECTORY).glob(f'c{n}/snapshots/snapshot-*')) for n in '123'))

    def check(self, _):
        demand(len(self.cluster.run('zk', 'ls', '/many').stdout.split()) == 40, 'znodes are missing')
        self.prints('zk get /many/39', '39')


class Znodes(Part):
    since = '0.1.0'

    def store(self):
        self.do('zk set -c /config/limit 100')

    def check(self, _):
        self.prints('zk get /config/limit', '100')


class Identities(Part):
    """By the masters' registry, the agents' journals and the app scheduler's records."""
    since = '0.1.0'

    def store(self):
        status = self.cluster.status()
        return sorted(one['id'] for one in status['agents'] + status['frameworks'])

    def check(self, ids):
        wait_for(f'the agents and the framework {ids}', lambda: self.store() == ids, 60, 0.3)


class Apps(Part):
    since = '0.1.0'
    COMMAND = 'echo "$PORT0" >port; exec sleep 600'

    def store(self):
        self.cluster.run('run', '--name', 'plain', '--instances', '2', '--cpus', '0.2', '--mem', '48', '--ports', '1',
                         '--', self.COMMAND)

    def check(self, _):
        wait_for('its instances', lambda: self.marathon('GET', '/v2/apps/plain')['app']['tasksRunning'] == 2, 60, 0.3)
        app = self.marathon('GET', '/v2/apps/plain')['app']
        demand((app['cmd'], app['cpus'], app['mem'], len(app['portDefinitions'])) == (self.COMMAND, 0.2, 48, 1), app)


class Versions(Part):
    since = '0.3.0'

    def store(self):
        for seconds in 601, 602:
            self.apply({'id': '/shop/web', 'cmd': f'exec sleep {seconds}', 'instances': 2, **SMALL})
        if self.cluster.run('stop', 'shop/web', check=False).returncode != 0:
            self.do('scale shop/web 0')
            return 'scale shop/web 2'
        return None

    def check(self, start):
        self.do(start or 'start shop/web', 'rollback shop/web 1')
        web = self.marathon('GET', '/v2/apps/shop/web')['app']
        demand((web['cmd'], web['tasksRunning']) == ('exec sleep 601', 2), f'the first version is {web}')


class Groups(Part):
    since = '0.3.0'

    def store(self):
        self.marathon('POST', '/v2/groups', {'id': '/office', 'dependencies': ['/shop']})
        wait_for('its deployment', lambda: not self.marathon('GET', '/v2/deployments'))

    def check(self, _):
        group = self.marathon('GET', '/v2/groups/office')
        demand(group['dependencies'] == ['/shop'], f'it is {group}')


class Jobs(Part):
    since = '0.3.0'

    def store(self):
        self.cluster.run('job', 'run', 'nightly', '--cron', '0 3 1 1 *', '--', 'true')
        self.do('job run nightly')

    def check(self, _):
        self.prints('job history nightly', 'succeeded')
        self.prints('inspect nightly', '0 3 1 1 *')
        self.do('job run nightly')


class Database(Part):
    """A secret, a persistent volume and a service port."""
    since = '0.4.0'

    def store(self):
        run(self.cluster.synod, 'secret', 'set', '/shop/word', '--dir', DIRECTORY, text='swordfish')
        self.apply({
            'id': '/shop/db', 'cmd': 'echo "$WORD" >>data/starts; exec sleep 600', **SMALL,
            'env': {'WORD': {'secret': 'word'}}, 'secrets': {'word': {'source': '/shop/word'}},
            'portDefinitions': [{'port': 10123}],
            'container': {'type': 'MESOS',
                          'volumes': [{'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 16}}]}})
        self.await_file('shop/db', 'data/starts', ['swordfish'])

    def check(self, _):
        self.await_file('shop/db', 'data/starts', 2 * ['swordfish'])
        self.prints('names', '10123')


class Access(Part):
    since = '0.4.0'

    def store(self):
        self.do('quota /shop cpus=1.5', 'user add ann --groups sellers')
        if self.cluster.run('acl', 'grant', '@sellers', 'change', '/shop', check=False).returncode != 0:
            self.do('rights grant @sellers change /shop')

    def check(self, _):
        for command, text in ('quota /shop', '1.5'), ('user ls', 'ann'), ('acl ls', '@sellers'):
            self.prints(command, text)


class Keys(Part):
    since = '0.5.0'

    def etcd(self, verb, **fields):
        address = self.cluster.of_role('coordinator')[0]['etcd'].removeprefix('http://')
        return call(address, 'POST', f'/v3/kv/{verb}', {'key': base64.b64encode(b'/flags/sale').decode(), **fields})

    def store(self):
        self.etcd('put', value='b24=')

    def check(self, _):
        demand(self.etcd('range')['kvs'][0]['value'] == 'b24=', 'the key of etcd has changed')


class Ensembles(Part):
    since = '0.5.0'

    def zk(self, *words):
        ensemble = json.loads(self.cluster.run('ensemble', 'show', 'pay/zk', '--output', 'json').stdout)
        return self.cluster.run('zk', *words, '--zk', f'zk://{ensemble["connect"]}', check=False)

    def store(self):
        self.do('ensemble create pay/zk --members=1 --mem=64Mi')
        wait_for('a write', lambda: self.zk('set', '-c', '/row', 'kept').returncode == 0, 60, 0.3)

    def check(self, _):
        wait_for('its znode', lambda: self.zk('get', '/row').stdout.strip() == 'kept', 60, 0.3)


class Images(Part):
    """Its registry is gone at the check. The programs are the host's, so that the image stays small."""
    since = '0.5.0'

    def store(self):
        registry = Registry()
        registry.push('greeter', '1', Image({}, [{
            'greeting': 'hello', **{name: f'link:usr/{name}' for name in ('bin', 'lib', 'lib64')}}]))
        self.apply({'id': '/greeter', 'cmd': 'exec /bin/sleep 600', **SMALL, 'container': {
            'type': 'MESOS', 'docker': {'image': f'{registry.host}/greeter:1'},
            'volumes': [{'hostPath': '/usr', 'containerPath': '/usr', 'mode': 'RO'}]},
            'constraints': [['name', 'IS', 'a1']]})
        self.await_file('greeter', '/greeting', ['hello'])
        registry.close()

    def check(self, _):
        if why := why_no_images(self.cluster.addresses('agent')):
            print(f'  its image is not run: {why}')
            self.do('kill greeter')
        else:
            self.await_file('greeter', '/greeting', ['hello'])


class VolumeBackups(Part):
    since = '0.5.0'
    FILE = f'{DIRECTORY}/db.tar'

    def store(self):
        self.do(f'volume backup shop/db {self.FILE} --live')

    def check(self, _):
        self.cluster.run('exec', 'shop/db', '--', 'sh', '-c', 'echo later >data/starts')
        self.do(f'volume restore shop/db {self.FILE} --yes')
        self.await_file('shop/db', 'data/starts', 2 * ['swordfish'])


class ClusterBackups(Part):
    since = '0.5.0'
    FILE = f'{DIRECTORY}/cluster.backup'

    def store(self):
        self.do(f'cluster backup {self.FILE}')

    def check(self, _):
        restored = Cluster(self.cluster.synod)
        try:
            restored.run('cluster', 'restore', self.FILE, f'--auth=file://{DIRECTORY}/registry',
                         f'--base-port={BASE_PORT + 1000}', '--yes')
            for part in Znodes, Access, Keys:
                part(restored).check(None)
            Part(restored).prints('inspect shop/web', 'exec sleep 602')
        finally:
            restored.__exit__(None, None, None)


class Routes(Part):
    since = '0.7.0'

    def store(self):
        self.apply({'apiVersion': 'gateway.networking.k8s.io/v1', 'kind': 'HTTPRoute',
                    'metadata': {'name': 'front', 'namespace': 'shop'},
                    'spec': {'parentRefs': [{'name': 'external'}], 'hostnames': ['shop.example.com'],
                             'rules': [{'backendRefs': [{'name': 'db', 'port': 10123}]}]}})

    def check(self, _):
        self.prints('inspect route:shop/front', 'shop.example.com')


PARTS = (Snapshots, Znodes, Identities, Apps, Database, Versions, Groups, Jobs, Access, Keys, Ensembles, Images, Routes,
         VolumeBackups, ClusterBackups)


def numbers(version):
    return [int(number) for number in version.split('.')]


def record(program, version):
    with local_cluster(program) as cluster:
        notes = {part.__name__: part(cluster).store() for part in PARTS if numbers(part.since) <= numbers(version)}
        cluster.run('down')
        NOTES.write_text(json.dumps(notes))
        run('tar', '-cJf', f'{ARCHIVES}/{version}.tar.xz', '-C', DIRECTORY, '--numeric-owner', '--exclude=*.log',
            '--exclude=resolv.conf', '--exclude=dataplane', '--exclude=cluster.json', '.')


def open_disks(program, archive):
    os.mkdir(DIRECTORY)
    run('tar', '-xf', str(archive), '-C', DIRECTORY)
    notes = json.loads(NOTES.read_text()) if NOTES.exists() else dict.fromkeys(USUAL_PARTS)
    parts = [part for part in PARTS if part.__name__ in notes]
    demand(len(parts) == len(notes), f'no check for one of {list(notes)}')
    with local_cluster(program) as cluster:
        for part in parts:
            part(cluster).check(notes[part.__name__])
        wait_for('a healthy cluster', lambda: (cluster.try_status() or {}).get('health', {}).get('ok'), 60, 0.3)
    print(f'{archive.name} opens: {", ".join(notes)}', flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    parser.add_argument('--record', metavar='VERSION')
    parser.add_argument('versions', nargs='*', metavar='VERSION', help='open only these')
    options = parser.parse_args()
    try:
        if os.geteuid() != 0:
            raise Unavailable("the recorded tasks are root's")
        enter()
    except Unavailable as error:
        print(f'skipped: {error}')
        return 77
    run('ip', 'link', 'set', 'lo', 'up')
    os.mkdir(os.path.dirname(DIRECTORY))
    if options.record:
        record(options.synod, options.record)
        return 0
    for archive in [ARCHIVES / f'{one}.tar.xz' for one in options.versions] or sorted(ARCHIVES.iterdir()):
        open_disks(options.synod, archive)
    return 0


if __name__ == '__main__':
    sys.exit(main())
