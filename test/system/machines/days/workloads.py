"""What runs during a day: ann's directory of apps, her database, singleton and job, and pia's Compose project."""
import dataclasses
import json
import pathlib

from machines.checks import eventually
from machines.clients import fetch
from machines.rig import at_once
from machines.router import CLIENTS

PORTS = {'web': 9080, 'db': 0}
COMPOSE = 'synod compose -f /srv/till/compose.yaml --group /pay/till'
STORE = '''#!/bin/sh
set -e
if [ "$PATH_INFO" = /put ]; then printf '\\n%s\\n' "$QUERY_STRING" >>/seed/file; sync /seed/file; fi
printf 'Content-Type: text/plain\\r\\n\\r\\n'
if [ "$PATH_INFO" = /put ]; then printf store; else cat /seed/file; fi
'''
VOLUME = {'type': 'MESOS', 'volumes': [{'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 16}}]}
# By the kind of its volume: an app into which a backup is restored.
PROBES = {'persistent': VOLUME, 'named': {'type': 'DOCKER', 'docker': {
    'image': 'busybox', 'parameters': [{'key': 'volume', 'value': 'probe:/data'}]}}}


@dataclasses.dataclass
class Store:
    """An app that must keep what its clients have written."""
    app: str
    prefix: str = '/cgi-bin/s'
    read_at: str = ''  # another app with the same data
    restored_as: str = ''  # its project, if that must go with it
    is_replicated = False

    def read(self, node):
        return fetch(node, f'{self.read_at or self.app.split("/")[-1]}.example.com', f'{self.prefix}/all')

    def inspect(self, day, app, directory):
        """What else its volume must hold, which that app has mounted there."""

    def restored(self, day, file):
        """What a new app finds in it. A directory belongs to its path, and is unpacked instead."""
        rig, probe = day.rig, f'/{self.app.split("/")[1]}/probe'
        kind = json.loads(rig.laptop.shell(f'tar -xOf {file} manifest.json'))['instances'][0]['volumes'][0]['kind']
        if kind not in PROBES:
            return rig.laptop.shell(f'tar -xOf {file} volume-1.tar | tar -xO')
        rig.apply({'id': probe, 'cmd': 'exec sleep 1000', 'container': PROBES[kind], 'taskKillGracePeriodSeconds': 0})
        rig.synod(f'volume restore {probe} {file} --keep-replaced 1s --yes')
        found = eventually(lambda: rig.synod(f"exec {probe} -- sh -c 'cat /data/file 2>/dev/null || cat data/log'"))
        self.inspect(day, probe, '/data')
        rig.synod(f'delete --wipe {probe}')
        day.remove_volume('probe')
        return found


def script(name):
    return STORE.replace('printf store', f'printf {name}')


def serve(path, port):
    return f'mkdir -p /tmp/cgi-bin; cp {path} /tmp/cgi-bin/s; chmod +x /tmp/cgi-bin/s; httpd -f -p {port} -h /tmp'


def command(rig, name, version='0', seconds=''):
    return f'exec python3 -S /opt/task.py {rig.router.address(CLIENTS)} {name} {version} {seconds}'


def app(rig, name, version='0', **fields):
    if name in ('web', 'db'):
        fields.update(labels={'ingress': f'{name}.example.com'}, portDefinitions=[{'port': PORTS[name]}],
                      healthChecks=[{'path': '/', 'intervalSeconds': 2}])
    return {'id': f'/shop/{name}', 'cmd': command(rig, name, version), 'cpus': 0.05, 'mem': 64, **fields}


def in_directory(version):
    """Even versions lack an app, which is then pruned."""
    return ['web', 'worker'] + ['extra'] * (int(version) % 2)


def apply_directory(rig, version):
    """Writes it, and returns the command."""
    for name in in_directory(version):
        rig.laptop.write(f'/srv/deploy{version}/{name}.json', json.dumps(app(rig, name, version)))
    return f'synod apply --prune --set shop /srv/deploy{version}'


def write_project(rig, name, **front):
    service = {'image': 'busybox', 'restart': 'always', 'stop_signal': 'SIGKILL'}
    rig.laptop.write(f'/srv/{name}/script', STORE)
    rig.laptop.write(f'/srv/{name}/compose.yaml', json.dumps({
        'volumes': {'data': {}}, 'configs': {'script': {'file': './script'}}, 'services': {
            'store': {**service, 'command': ['sh', '-c', serve('/script', 80)], 'volumes': ['data:/seed'],
                      'configs': ['script']},
            'front': {**service, 'command': ['sh', '-c', 'nc -ll -p 80 -e nc store 80'], **front}}}))


def project_tasks(status):
    return {task['id'] for task in status['tasks']
            if task['id'].startswith('pay_till_') and task['state'] == 'TASK_RUNNING'}


def deploy(rig):
    for node in rig.nodes:
        node.write('/opt/task.py', pathlib.Path(__file__).with_name('task.py').read_text())
        node.disk.flush()
    rig.apply(app(rig, 'db', container=VOLUME),
              app(rig, 'single', unreachableStrategy={'stopAfterSeconds': 15}, taskKillGracePeriodSeconds=1,
                  upgradeStrategy={'minimumHealthCapacity': 0, 'maximumOverCapacity': 0}), user='ann')
    write_project(rig, 'till', ports=['80'], labels={'ingress': 'store.example.com'})
    job = command(rig, 'job', seconds='${LASTS:-5}')
    at_once(lambda typed: rig.laptop.shell(*typed), [
        (f'{apply_directory(rig, "0")}; synod scale shop/web 3', 'ann'),
        (f"synod job run shop/job --cron '* * * * *' --no-overlap -- '{job}'", 'ann'),
        (f'{COMPOSE} up -d --spread', 'pia')])


def remove(rig):
    rig.laptop.shell(f'{COMPOSE} down -v', 'pia')
    rig.synod('job rm shop/job --stop', user='ann')
    at_once(lambda name: rig.synod(f'delete --wipe {name}', user='ann'),
            [one['name'] for one in rig.ask('ps')['apps'] if not one['name'].startswith('job.')])
