"""What runs during a day: ann's directory of apps, her database, singleton and job, and pia's Compose project."""
import json
import pathlib

from machines.rig import at_once
from machines.router import CLIENTS

COMPOSE = 'synod compose -f /srv/till/compose.yaml --group /pay/till'
STORE = '''#!/bin/sh
set -e
if [ "$PATH_INFO" = /put ]; then printf '\\n%s\\n' "$QUERY_STRING" >>/seed/file; sync /seed/file; fi
printf 'Content-Type: text/plain\\r\\n\\r\\n'
if [ "$PATH_INFO" = /put ]; then printf store; else cat /seed/file; fi
'''


def command(rig, name, version='0', seconds=''):
    return f'exec python3 -S /opt/task.py {rig.router.address(CLIENTS)} {name} {version} {seconds}'


def app(rig, name, version='0', **fields):
    if name in ('web', 'db'):
        fields.update(labels={'ingress': f'{name}.example.com'}, portDefinitions=[{'port': 0}],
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
    serve = 'mkdir -p /tmp/cgi-bin; cp /script /tmp/cgi-bin/s; chmod +x /tmp/cgi-bin/s; httpd -f -p 80 -h /tmp'
    rig.laptop.write(f'/srv/{name}/script', STORE)
    rig.laptop.write(f'/srv/{name}/compose.yaml', json.dumps({
        'volumes': {'data': {}}, 'configs': {'script': {'file': './script'}}, 'services': {
            'store': {**service, 'command': ['sh', '-c', serve], 'volumes': ['data:/seed'], 'configs': ['script']},
            'front': {**service, 'command': ['sh', '-c', 'nc -ll -p 80 -e nc store 80'], **front}}}))


def deploy(rig):
    for node in rig.nodes:
        node.write('/opt/task.py', pathlib.Path(__file__).with_name('task.py').read_text())
        node.disk.flush()
    volume = {'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 16}}
    rig.apply(app(rig, 'db', container={'type': 'MESOS', 'volumes': [volume]}),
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
