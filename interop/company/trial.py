"""Runs other people's Compose files as they are: trial.py FILE...

PostgreSQL, Redis and nginx are Debian's. Every other image is a stand-in that ignores its command and answers HTTP at
the files' ports; in a build, its package managers do nothing. So this tries what Synod does, and not the applications.
For each file it checks that all services start, that each resolves and reaches those on its networks, that each
published TCP port answers, and that `down -v` leaves nothing. Needs root. Bind mounts create directories,
as with Docker.
"""
import json
import os
import re
import socket
import subprocess
import sys
from typing import Any

from cluster import Cluster, Failed, wait_for
from compose_rig import Hub, expect, fetch, image_of
from images import enter_network
from stand_ins import StandIns

Model = dict[str, Any]
OWN_PORT = 7070  # no file declares it
REAL_PORTS = {'postgres': 5432, 'redis': 6379, 'redismod': 6379, 'nginx': 80}
STAND_IN = '''#!/bin/sh
trap 'exit 0' TERM INT
for port in %s; do httpd -p "$port" -h /stand-in; done
sleep 100000 & wait
'''
# Health checks use these two. Both fetch the URL among their arguments.
CURL = '#!/bin/sh\nfor word; do case $word in *localhost*) exec wget -qO- "${word%/*}";; esac; done; exit 2\n'
# A database may still be setting itself up.
REACH = 'set -e; reach() { for _ in $(seq 60); do nc -w 5 "$@" -e true && return; sleep 0.5; done; false; }'
IDLE = ('npm', 'pip', 'pip3', 'apk', 'apt-get', 'go', 'dotnet', 'yarn', 'python', 'useradd', 'groupadd')


def model_of(path: str) -> Model:
    tool = os.path.join(os.path.dirname(os.environ['SYNOD']), 'compose_model')
    model: Model = json.loads(subprocess.run([tool, f'HOME={os.environ["HOME"]}', path], capture_output=True, text=True,
                                             check=True).stdout)
    return model


def images_of(service: Model) -> list[str]:
    """The last is the one that the service runs, or is built on."""
    if 'build' not in service:
        return [service['image']]
    build = service['build']
    with open(os.path.join(build['context'], build.get('dockerfile', 'Dockerfile')), encoding='utf-8') as f:
        return re.findall(r'^FROM\s+(?:--\S+\s+)?([^\s$]+)', f.read(), re.MULTILINE | re.IGNORECASE)


def kind_of(image: str) -> str:
    return image.rsplit('/', 1)[-1].split(':')[0]


def stock(hub: Hub, services: list[Model]) -> None:
    made = StandIns(hub.directory)
    ports = {str(OWN_PORT), *(port['target'] for service in services for port in service.get('ports', []))}
    ports |= set(re.findall(r':(\d{4})"', json.dumps([service.get('environment') for service in services])))
    other = image_of({**made.base, '/stand-in/index.html': 'stand-in', '/usr/bin/curl': made.script(CURL),
                      **dict.fromkeys(('/usr/bin/stand-in', '/usr/bin/python3'),
                                      made.script(STAND_IN % ' '.join(sorted(ports)))),
                      **dict.fromkeys((f'/usr/bin/{name}' for name in IDLE), made.script('#!/bin/sh\n')),
                      '/stand-in/healthz': 'ok', '/stand-in/_cluster/index.html': 'ok'}, Entrypoint=['stand-in'])
    redis = made.redis()
    real = {'postgres': made.postgres(), 'redis': redis, 'redismod': redis, 'nginx': made.nginx()}
    for image in (image for service in services for image in images_of(service)):
        name = re.sub(r'^[^/]*\.[^/]*/', '', image)
        hub.push(name, real.get(kind_of(image), other))


def check_names(cluster: Cluster, model: Model) -> int:
    pairs = 0
    for name, service in model['services'].items():
        script = REACH
        for other, peer in model['services'].items():
            if other != name and service.get('networks', {}).keys() & peer.get('networks', {}).keys():
                port = REAL_PORTS.get(kind_of(images_of(peer)[-1]), OWN_PORT)
                for alias in {other, peer.get('container_name', other)}:
                    script += f'; resolve {alias}; /usr/bin/getent hosts {alias}; reach {alias} {port}'
                pairs += 1
        cluster.run('exec', f'{model["name"]}/{name}.1'.lower().replace('_', '-'), '--', 'sh', '-c', script)
    return pairs


def answers(port: int, kind: str) -> bool:
    if kind not in ('postgres', 'redis', 'redismod'):
        return fetch(f'http://127.0.0.1:{port}') != ''
    # A request for TLS, which PostgreSQL answers with one letter and Redis with an error.
    try:
        with socket.create_connection(('127.0.0.1', port), timeout=2) as connection:
            connection.sendall(b'\0\0\0\x08\x04\xd2\x16\x2f' if kind == 'postgres' else b'PING\r\n')
            return connection.recv(1) != b''
    except OSError:
        return False


def try_file(cluster: Cluster, path: str, model: Model) -> str:
    try:
        said = cluster.run('up', '--detach', '-f', path, timeout=300).stdout
        published = []
        for service in model['services'].values():
            kind = kind_of(images_of(service)[-1])
            for port in service.get('ports', []):
                if port['protocol'] == 'tcp' and 'published' in port:
                    wait_for(f'port {port}', lambda: answers(int(port['published']), kind), interval=0.2)
                    published.append(port['published'])
        pairs = check_names(cluster, model)
    finally:
        cluster.run('down', '-f', path, '-v', timeout=120)
    wait_for('no tasks', lambda: not [task for task in cluster.status()['tasks'] if task['state'] == 'TASK_RUNNING'])
    expect('volumes', model['name'] in cluster.run('volume', 'ls').stdout, False)
    return (f'{len(model["services"])} started ({said.count(" building ")} built), {pairs} pairs reached by name, '
            f'ports {",".join(published) or "none"} answered, down')


def main() -> int:
    enter_network()
    hub = Hub('docker.n8n.io', 'ghcr.io', 'gcr.io', 'quay.io', 'mcr.microsoft.com')
    failures = 0
    try:
        models = {path: model_of(path) for path in sys.argv[1:]}
        stock(hub, [service for model in models.values() for service in model['services'].values()])
        with Cluster(os.environ['SYNOD'], coordinators=1, masters=1, agents=1, services=1) as cluster:
            for path, model in models.items():
                try:
                    print(f'{path}: {try_file(cluster, path, model)}', flush=True)
                except (Failed, subprocess.TimeoutExpired) as failed:
                    print(f'{path}: FAILED: {failed}', flush=True)
                    failures += 1
    finally:
        hub.close()
    return 1 if failures else 0


if __name__ == '__main__':
    sys.exit(main())
