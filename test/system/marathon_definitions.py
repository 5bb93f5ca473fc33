#!/usr/bin/env python3
"""Kinds of definitions that Marathon's manual shows, each run and observed from outside.

    marathon_definitions.py --synod build/synod

Those with an image are skipped where the agent cannot run one.
"""
import argparse
import base64
import glob
import json
import os
import subprocess
import sys
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for, why_no_images  # noqa: E402
from image_registry import Image, Registry, shell_files  # noqa: E402
from images import enter_network  # noqa: E402
from marathon_pods import Marathon, expect  # noqa: E402

SMALL = {'cpus': 0.05, 'mem': 32}
HTTPS_SERVER = """
import http.server, os, ssl, sys
server = http.server.HTTPServer(('', int(os.environ['PORT0'])), http.server.SimpleHTTPRequestHandler)
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(sys.argv[1])
server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
"""


def content(path):
    if not os.path.exists(path):
        return ''
    with open(path) as file:
        return file.read()


class Definitions:
    def __init__(self, cluster, registry):
        self.c = cluster
        self.registry = registry
        self.api = Marathon(cluster)
        self.shared = os.path.join(cluster.directory, 'shared')
        os.mkdir(self.shared)

    def create(self, collection, definition):
        status, answer, _ = self.api.ask('POST', collection, definition)
        expect(f'{definition["id"]}: {answer}', status, 201)
        return answer

    def app(self, name):
        return self.api.ask('GET', f'apps/{name}')[1]['app']

    def rejected(self, field, **fields):
        status, answer, _ = self.api.ask('POST', 'apps', {'id': '/shop/no', 'cmd': 'true', **fields})
        expect(f'{answer}', (status, [one['path'] for one in answer.get('details', [])]), (422, [field]))

    def all_health_checks_must_pass(self):
        checks = [{'path': path, 'intervalSeconds': 1, 'maxConsecutiveFailures': 0} for path in ('/', '/second')]
        self.create('apps', {'id': 'two', **SMALL, 'healthChecks': checks,
                             'cmd': f'cd {self.shared}; exec /usr/bin/python3 -m http.server $PORT0'})
        wait_for('the failing check', lambda: 'GET /second returned 404' in self.c.run('explain', 'two',
                                                                                       check=False).stdout)
        expect('healthy with one of two', self.app('two')['tasksHealthy'], 0)
        with open(os.path.join(self.shared, 'second'), 'w'):
            wait_for('both checks', lambda: self.app('two')['tasksHealthy'])
        os.remove(os.path.join(self.shared, 'second'))
        wait_for('the second check to fail again', lambda: self.app('two')['tasksUnhealthy'])
        self.api.ask('DELETE', 'apps/two?force=true')

    def readiness_is_checked_by_https(self):
        pem = os.path.join(self.shared, 'server.pem')
        subprocess.run(['openssl', 'req', '-x509', '-newkey', 'ed25519', '-nodes', '-subj', '/CN=test',
                        '-keyout', pem, '-out', pem], check=True, capture_output=True)
        self.create('apps', {'id': 'tls', **SMALL, 'args': ['/usr/bin/python3', '-c', HTTPS_SERVER, pem],
                             'portDefinitions': [{'name': 'https'}],
                             'readinessChecks': [{'protocol': 'HTTPS', 'portName': 'https'}]})
        wait_for('the deployment', lambda: not self.app('tls')['deployments'])

    def a_host_path_needs_no_image(self):
        volume = {'containerPath': 'host', 'hostPath': self.shared, 'mode': 'RW'}
        self.create('apps', {'id': 'linked', **SMALL, 'cmd': 'echo written >host/note; exec sleep 1000',
                             'container': {'type': 'MESOS', 'volumes': [volume]}})
        wait_for('the file', lambda: content(os.path.join(self.shared, 'note')) == 'written\n')
        expect('the stored volume', self.app('linked')['container']['volumes'], [volume])
        self.rejected('/container/volumes', container={'type': 'MESOS', 'volumes': [{**volume, 'mode': 'RO'}]})

    def roles_are_kept_or_rejected(self):
        app = self.create('apps', {'id': '/shop/role', 'cmd': 'true', 'instances': 0, 'role': 'shop',
                                   'acceptedResourceRoles': ['*', 'shop']})
        expect('roles', (app['role'], app['acceptedResourceRoles']), ('shop', ['*', 'shop']))
        self.rejected('/role', role='synod')
        self.rejected('/acceptedResourceRoles', acceptedResourceRoles=['slave_public', 'pay'])

    def apps_with_volumes_get_longer_to_shut_down(self):
        app = {'cmd': 'true', 'instances': 0,
               'container': {'volumes': [{'containerPath': 'data', 'persistent': {'size': 1}}]}}
        expect('the default', self.create('apps', {'id': 'db', **app})['taskKillGracePeriodSeconds'], 30)
        own = self.create('apps', {'id': 'db2', **app, 'taskKillGracePeriodSeconds': 3})
        self.api.ask('PUT', 'apps/db2?force=true', {'mem': 64})
        expect('its own', (own['taskKillGracePeriodSeconds'], self.app('db2')['taskKillGracePeriodSeconds']), (3, 3))

    def parameters_of_a_docker_daemon_are_rejected_with_advice(self):
        for key, advice in (('volumes-from', 'named volume'), ('lxc-conf', 'removed in Docker 1.10')):
            status, answer, _ = self.api.ask('POST', 'apps', {'id': '/shop/no', 'container': {
                'docker': {'image': 'app', 'parameters': [{'key': key, 'value': 'other'}]}}})
            expect(f'{answer}', (status, key in str(answer), advice in str(answer)), (422, True, True))

    def resources_of_a_pod_have_defaults(self):
        def pod(**fields):
            return {'id': '/plain', 'scaling': {'kind': 'fixed', 'instances': 0},
                    'containers': [{'name': 'one', 'exec': {'command': {'shell': 'true'}}, **fields}]}
        status, answer, _ = self.api.ask('POST', 'pods', pod())
        expect('without resources', (status, [one['path'] for one in answer['details']]),
               (422, ['/containers(0)/resources']))
        expect('the defaults', self.create('pods', pod(resources={}))['containers'][0]['resources'],
               {'cpus': 1, 'mem': 128, 'disk': 0, 'gpus': 0})

    def a_pod_keeps_its_persistent_volume(self):
        def container(name, command):
            return {'name': name, 'exec': {'command': {'shell': command}}, 'resources': SMALL,
                    'volumeMounts': [{'name': 'data', 'mountPath': name}]}
        seen = os.path.join(self.shared, 'seen')
        self.create('pods', {
            'id': '/store', 'volumes': [{'name': 'data', 'persistent': {'size': 10}}],
            'scheduling': {'killSelection': 'Youngest_First', 'backoff': {'backoff': 0}},
            'containers': [container('writer', 'echo start >>writer/starts; exec sleep 1000'),
                           container('reader', f'while sleep 0.1; do cp reader/starts {seen}; done')]})
        wait_for('the first start', lambda: content(seen) == 'start\n')
        # Several times: its executor and its tasks return their resources in no fixed order.
        for starts in range(2, 6):
            instance = wait_for('an instance', lambda: [
                one['id'] for one in self.api.ask('GET', 'pods/store::status')[1]['instances']
                if one['status'] == 'STABLE'])[0]
            expect('the kill', self.api.ask('DELETE', f'pods/store::instances/{instance}')[0], 200)
            wait_for(f'start {starts} on the same volume', lambda count=starts: content(seen) == 'start\n' * count)
        self.api.ask('DELETE', 'pods/store?force=true')
        wait_for('the volume to go with it', lambda: not glob.glob(f'{self.c.directory}/a1/persistent/*/store.*'))

    def roles_and_frameworks_have_metrics(self):
        with urllib.request.urlopen(f'http://{self.c.addresses("master")[0]}/metrics/snapshot', timeout=10) as answer:
            metrics = json.load(answer)
        running = sum(value for name, value in metrics.items() if name.endswith('/tasks/active/task_running'))
        expect('running tasks', (running, running > 0), (metrics['master/tasks_running'], True))
        shares = [value for name, value in metrics.items() if name.endswith('/shares/dominant')]
        expect(f'shares {shares}', bool(shares) and all(0 < share <= 1 for share in shares), True)

    def a_namespace_has_one_network_name(self):
        def on(name):
            return {'networks': [{'mode': 'container', 'name': name}]}

        def app(path, name):
            return {'id': path, 'cmd': 'true', 'instances': 0, 'container': {'docker': {'image': 'box'}}, **on(name)}
        pod = {'id': '/nets/pod', 'scaling': {'kind': 'fixed', 'instances': 0},
               'containers': [{'name': 'a', 'resources': SMALL, 'exec': {'command': {'shell': 'true'}}}]}
        for method, route, body, status in (
                ('POST', 'apps', app('/nets/web', 'front'), 201),
                ('POST', 'apps', app('/nets/a/db', 'back'), 422),
                ('POST', 'pods', {**pod, **on('back')}, 422),
                ('PUT', 'apps', [app('/both/web', 'front'), app('/both/db', 'back')], 422),
                ('POST', 'apps', app('/elsewhere/db', 'back'), 201),
                ('PUT', 'apps/nets/web?force=true', app('/nets/web', 'renamed'), 200),
                ('POST', 'pods', {**pod, **on('renamed')}, 201),
                ('PUT', 'apps/nets/web?force=true', app('/nets/web', 'front'), 422)):
            got, said, _ = self.api.ask(method, route, body)
            expect(f'{body}: {said}', (got, 'networks[].name' in str(said)), (status, status == 422))

    def a_secret_opens_a_private_registry(self):
        self.registry.push('private/app', '1', Image({'Env': ['PATH=/bin:/usr/bin']}, [shell_files('sleep', 'grep')]))
        self.registry.private['private/app'] = 'shop:s3cret'
        config = {'auths': {self.registry.host: {'auth': base64.b64encode(b'shop:s3cret').decode()}}}
        subprocess.run([self.c.synod, 'secret', 'set', '--dir', self.c.directory, '/shop/registry'], check=True,
                       input=json.dumps(config), text=True, capture_output=True)
        image = {'image': f'{self.registry.host}/private/app:1'}
        network = {'mode': 'container', 'name': 'backend'}
        self.create('apps', {
            'id': '/shop/private', **SMALL, 'secrets': {'pull': {'source': 'shop/registry'}}, 'networks': [network],
            'cmd': 'grep -h . /sys/fs/cgroup/cpu.max /sys/fs/cgroup/cpu/cpu.cfs_quota_us >/out/cpu; '
                   'grep /dev/shm /proc/mounts >/out/shm; exec sleep 1000',
            'taskKillGracePeriodSeconds': 0, 'resourceLimits': {'cpus': 0.5},
            'container': {'type': 'MESOS', 'docker': {**image, 'pullConfig': {'secret': 'pull'}},
                          'linuxInfo': {'ipcInfo': {'shmSize': 5}},
                          'volumes': [{'containerPath': '/out', 'hostPath': self.shared}]}})
        wait_for('its /dev/shm', lambda: 'size=5120k' in content(os.path.join(self.shared, 'shm')))
        # Java and Go size their thread pools by it. The executor's tenth of a CPU is included.
        expect('the CPU limit that it sees', content(os.path.join(self.shared, 'cpu')).split()[:1], ['60000'])
        app = wait_for('the task', lambda: (lambda one: one['tasksRunning'] and one)(self.app('shop/private')))
        expect('the network', app['networks'], [network])
        expect('an address of its own', app['tasks'][0]['ipAddresses'][0]['ipAddress'].startswith('127.'), False)
        without = self.c.run('run', '--foreground', '--image', image['image'], '--', 'true', check=False)
        expect(f'without the secret: {without.stderr}', without.returncode != 0, True)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    enter_network()
    failures = 0
    registry = Registry()
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
        all_of = Definitions(cluster, registry)
        checks = [all_of.all_health_checks_must_pass, all_of.readiness_is_checked_by_https,
                  all_of.a_host_path_needs_no_image, all_of.roles_are_kept_or_rejected,
                  all_of.apps_with_volumes_get_longer_to_shut_down, all_of.a_pod_keeps_its_persistent_volume,
                  all_of.roles_and_frameworks_have_metrics, all_of.resources_of_a_pod_have_defaults,
                  all_of.parameters_of_a_docker_daemon_are_rejected_with_advice,
                  all_of.a_namespace_has_one_network_name]
        if not why_no_images(cluster.addresses('agent')):
            checks.append(all_of.a_secret_opens_a_private_registry)
        for check in checks:
            try:
                check()
                print(f' {check.__name__.replace("_", " ")}', flush=True)
            except Failed as failure:
                failures += 1
                print(f'FAILED {check.__name__}: {failure}', flush=True)
        registry.close()
        if failures:
            raise Failed(f'{failures} checks failed')
    print('marathon_definitions: ok')


if __name__ == '__main__':
    main()
