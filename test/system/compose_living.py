#!/usr/bin/env python3
"""Living with Compose projects: one-off containers, copies and signals, networks, the Docker socket, and the cluster
that a machine's projects share. interop/docker compares the same with Docker.

    compose_living.py --synod PROGRAM [--only NAME,...]

Needs root; 77 without, or where images cannot be run.
"""

import glob
import json
import os
import pathlib
import re
import subprocess
import sys
import urllib.request

from cluster import Cluster, wait_for, why_no_images
from compose_daily import Compose, Day
from compose_rig import Hub, busybox_files, expect, expect_in, image_of
from images import SKIPPED, enter_network
from reported import parse_options, run_checks

ONE = """
services:
  web: {image: box, environment: {WORD: file}, volumes: ['data:/data'], ports: ['8091:80'],
        depends_on: [db], restart: always}
  db: {image: box, command: [sh, -c, 'trap "echo reloaded" HUP; trap exit TERM; while :; do sleep 0.1; done']}
  shell: {image: box, tty: true, command: sh, stop_grace_period: 0s}
volumes: {data: }
"""
PAIR = """
services:
  app: {image: box, volumes: ['data:/data']}
  worker: {image: box, volumes: ['data:/data']}
volumes: {data: }
"""
APART = """
services: {a: {image: box, networks: [x]}, b: {image: box, networks: [y]}}
networks: {x: , y: }
"""
EDGE = """
services:
  proxy: {image: box, volumes: ['/var/run/docker.sock:/var/run/docker.sock:ro'], networks: [edge]}
networks: {edge: {name: edge}}
"""
WIKI = """
services:
  wiki: {image: box, networks: [edge, back], labels: {traefik.enable: 'true'}, environment: {PASSWORD: swordfish}}
  db: {image: box, networks: [back]}
networks: {edge: {external: true}, back: {internal: true}}
"""


def run_is_a_container_of_its_own(d):
    compose = d.compose('once', ONE)
    expect(
        'its output',
        compose(
            'run',
            '--rm',
            '-T',
            '-e',
            'MORE=flag',
            'web',
            'sh',
            '-c',
            'cat; echo $WORD $MORE; echo kept >/data/f; getent hosts db >/dev/null',
            typed='in\n',
        ),
        'in\nfile flag\n',
    )
    expect('what runs', list(compose.containers('-a')), ['once-db-1'])
    compose('up', '-d')
    expect('the volume', compose('exec', 'web', 'cat', '/data/f'), 'kept\n')
    compose('run', '--no-deps', '--entrypoint', 'sh -c', 'web', 'exit 7', code=7)
    expect(
        'its flags',
        compose('run', '-u', '5', '-w', '/tmp', '-v', '.:/here', 'db', 'sh', '-c', 'id -u; pwd; ls /here/*.yaml'),
        '5\n/tmp\n/here/compose.yaml\n',
    )
    expect('what is left', sorted(compose.containers('-a')), ['once-db-1', 'once-shell-1', 'once-web-1'])
    expect('a shell with a terminal', compose.containers()['once-shell-1']['State'], 'running')


def run_passes_signals_and_leaves_nothing(d):
    compose = d.compose('once', ONE)
    script = 'trap "exit 3" INT; echo GO; while :; do sleep 0.1; done'
    expect('its own exit code', compose.interrupted_at('GO\n', 'run', '-T', 'web', 'sh', '-c', script), 3)
    command = [*compose.command, 'run', '-T', 'web', 'sh', '-c', script]
    with subprocess.Popen(command, cwd=compose.directory, env=compose.env, stdout=subprocess.PIPE) as process:
        process.stdout.readline()
        process.kill()
    wait_for('its container to end', lambda: not any('-run-' in name for name in compose.containers()), 60, 0.3)
    compose('down', '-v')
    expect('what is left', list(compose.containers('-a')), [])


def a_shared_volume_stops_nobody_in_vain(d):
    compose = d.compose('pair', PAIR)
    compose('up', '-d')
    backup = compose.directory + '/data.tar'

    def users():
        return {task for app in ('pair/app', 'pair/worker') for phase, task in d.instances(app).values()
                if phase == 'running'}

    before = users()
    expect('users of the volume', len(before), 2)
    d.c.run('volume', 'backup', 'pair/app', backup, '--live')
    expect('both run on', users(), before)
    for command in ('backup', 'pair/app', backup), ('restore', 'pair/app', backup, '--yes'):
        d.c.run('volume', *command)
        wait_for('both to run again', lambda: len(users() - before) == 2)
        before = users()
    compose('down', '-v')


def files_and_signals_reach_containers(d):
    compose = d.compose('once', ONE)
    compose('up', '-d')
    here = pathlib.Path(compose.directory)
    (here / 'in').mkdir()
    (here / 'in/a').write_text('copied\n')
    compose('cp', 'in', 'web:/renamed')
    compose('cp', 'in/a', 'web:/tmp')
    compose('cp', 'in/a', 'web:/missing/', code=1)
    compose('cp', 'web:/renamed/.', 'out')
    compose('cp', 'web:/tmp/a', 'b')
    expect('the copies', (here / 'out/a').read_text() + (here / 'b').read_text(), 'copied\ncopied\n')
    expect('a user', compose('exec', '-u', '7:8', '-w', '/renamed', 'web', 'sh', '-c', 'id -u; id -g; ls'), '7\n8\na\n')
    compose('kill', '-s', 'HUP', 'db')
    wait_for('the signal', lambda: 'reloaded' in compose('logs', 'db'))
    compose('kill', 'web')
    expect('it stays down', compose.containers('-a')['once-web-1']['State'], 'exited')
    compose('up', '-d')
    compose('restart', 'web')
    expect('its files outlive restarts', compose('exec', 'web', 'cat', '/tmp/a'), 'copied\n')
    compose('up', '-d', '--force-recreate', 'web')
    compose('exec', 'web', 'test', '-e', '/tmp/a', code=1)
    compose('exec', 'web', 'touch', '/tmp/a')
    compose('down')
    compose('up', '-d', 'web')
    compose('exec', 'web', 'test', '-e', '/tmp/a', code=1)
    compose('down', '-v')


def networks_join_and_separate(d):
    edge, wiki = d.compose('edge', EDGE), d.compose('wiki', WIKI)
    edge('up', '-d')
    wiki('up', '-d')
    expect('across projects', edge('exec', 'proxy', 'wget', '-qO-', 'wiki'), 'wiki\n')
    edge('exec', 'proxy', 'resolve', 'db', code=1)
    db = wiki('exec', 'wiki', 'resolve', 'db').strip()
    expect('inside', wiki('exec', 'wiki', 'wget', '-qO-', db), 'db\n')
    edge('exec', 'proxy', 'sh', '-c', f'! timeout 1 wget -qO- {db}')
    subprocess.run(
        'ip netns add compose-out-$PPID && ip link add out type veth peer name eth0 netns compose-out-$PPID && '
        'ip addr add 192.0.2.1/24 dev out && ip link set out up && '
        'ip -n compose-out-$PPID addr add 192.0.2.2/24 dev eth0 && ip -n compose-out-$PPID link set eth0 up',
        shell=True,
        check=True,
    )
    try:
        wiki('exec', 'wiki', 'ping', '-c1', '-W5', '192.0.2.2')
        wiki('exec', 'db', 'ping', '-c1', '-W1', '192.0.2.2', code=1)
    finally:
        subprocess.run(['ip', 'netns', 'del', f'compose-out-{os.getpid()}'], check=True)


def apply_isolates_networks_too(d):
    def is_apart():
        fetch = 'timeout 1 wget -qO- ' + compose('exec', 'b', 'resolve', 'b').strip() + '; true'
        wait_for('b to serve', lambda: compose('exec', 'b', 'sh', '-c', fetch) == 'b\n')
        expect('from another network', compose('exec', 'a', 'sh', '-c', fetch), '')
    compose = d.compose('apart', APART)
    d.synod('apply', compose.directory)
    is_apart()
    # As `apply` of 0.8.0 has stored them.
    apps = f'http://{d.c.addresses("services")[0]}/v2'
    for name in 'a', 'b':
        with urllib.request.urlopen(f'{apps}/apps/apart/{name}', timeout=30) as answer:
            labels = json.load(answer)['app']['labels']
        del labels['discovery.isolated']
        urllib.request.urlopen(urllib.request.Request(
            f'{apps}/apps/apart/{name}?force=true', json.dumps({'labels': labels}).encode(),
            {'Content-Type': 'application/json'}, method='PUT'), timeout=30).close()
        d.synod('wait', f'apart/{name}')
    before = compose('ps', '-q')
    d.synod('apply', compose.directory)
    expect('its containers', compose('ps', '-q'), before)
    is_apart()
    compose('down')


def a_proxy_on_the_hosts_network_sees_all_projects(d):
    proxy = "{image: box, network_mode: host, volumes: ['/var/run/docker.sock:/var/run/docker.sock:ro']}"
    projects = [d.compose('outer', f'services: {{proxy: {proxy}}}'), d.compose('inner', 'services: {a: {image: box}}')]
    pattern = f'{d.c.directory}/a1/provisioner/containers/*/private/docker.sock'
    others = set(glob.glob(pattern))
    for compose in projects:
        compose('up', '-d')
    socket, = set(glob.glob(pattern)) - others
    wait_for('the other project', lambda: '/inner-a-1' in subprocess.run(
        ['curl', '-s', '--unix-socket', 'docker.sock', 'http://docker/containers/json'], cwd=os.path.dirname(socket),
        capture_output=True, text=True, check=False).stdout)
    for compose in projects:
        compose('down')


def the_docker_socket_only_tells(d):
    d.compose('edge', EDGE)('up', '-d')
    wiki = d.compose('wiki', WIKI)
    wiki('up', '-d')
    expect_in(d.synod('plan', wiki.directory.replace('wiki', 'edge')), 'read-only Docker socket')
    bundle = os.path.dirname(glob.glob(f'{d.c.directory}/a1/provisioner/containers/*/private/docker.sock')[0])
    curl = ['curl', '-sN', '--unix-socket', 'docker.sock']

    def ask(path, *flags):
        return subprocess.run(
            [*curl, *flags, 'http://docker/v1.24' + path], cwd=bundle, capture_output=True, text=True, check=False
        ).stdout

    seen = json.loads(ask('/containers/json', '-H', 'X-Synod-App: wiki/db'))
    expect('what it sees', sorted(one['Names'][0] for one in seen), ['/edge-proxy-1', '/wiki-wiki-1'])
    for filters in '{"name":["^/wiki-wiki-1$"]}', '{"network":["wiki_back"]}':
        found = json.loads(ask('/containers/json', '-G', '--data-urlencode', f'filters={filters}'))
        expect(filters, [one['Names'] for one in found], [['/wiki-wiki-1']])
    inspected = ask('/containers/wiki-wiki-1/json')
    expect_in(inspected, '"traefik.enable":"true"', '"8000/tcp"')
    expect('its environment', 'swordfish' in inspected, False)
    expect_in(ask('/containers/wiki-wiki-1/kill', '-X', 'POST'), 'read-only')
    with subprocess.Popen(
        [*curl, '-m', '30', 'http://docker/events'], cwd=bundle, stdout=subprocess.PIPE, text=True
    ) as events:
        events.stdout.readline()
        wiki('stop', 'wiki')
        expect('an event', any(json.loads(line)['Action'] == 'die' for line in events.stdout), True)
        events.terminate()
    wiki('down')


def a_team_joins_no_foreign_network(d):
    d.compose('edge', EDGE)('up', '-d')
    os.environ['SYNOD_TOKEN'] = re.search(r'synod_[\w-]{20,}', d.synod('acl', 'on', '--admin', 'olga'))[0]
    d.synod('acl', 'grant', 'sam', 'change', '/wiki')
    wiki = d.compose('wiki', WIKI)
    wiki.env['SYNOD_TOKEN'] = re.search(r'synod_[\w-]{20,}', d.synod('token', 'new', 'sam'))[0]
    expect_in(wiki('up', '-d', code=1), 'The network edge has apps that sam may not change')


def projects_share_the_machines_cluster(d):
    directory = d.hub.directory + '/machine'
    projects = [
        Compose(d.c, d.hub.write(name, {'compose.yaml': 'services: {web: {image: box}}'})) for name in ('p1', 'p2')
    ]
    for compose in projects:
        compose.env = {**os.environ, 'SYNOD_MACHINE_DIR': directory, 'XDG_CONFIG_HOME': directory + '-home'}
    try:
        for process in [
            subprocess.Popen([*one.command, 'up', '-d'], cwd=one.directory, env=one.env) for one in projects
        ]:
            expect('up', process.wait(120), 0)
        expect('the projects', projects[0]('ls', '-q'), 'p1\np2\n')
        expect('their directories', [os.listdir(one.directory) for one in projects], [['compose.yaml']] * 2)
        d.c.run('down', '--dir', directory)
        expect_in(projects[0]('ps', code=1), 'synod compose up -d`')
    finally:
        d.c.run('down', '--dir', directory)


CHECKS = (
    run_is_a_container_of_its_own,
    run_passes_signals_and_leaves_nothing,
    a_shared_volume_stops_nobody_in_vain,
    files_and_signals_reach_containers,
    networks_join_and_separate,
    apply_isolates_networks_too,
    the_docker_socket_only_tells,
    a_proxy_on_the_hosts_network_sees_all_projects,
    projects_share_the_machines_cluster,
    a_team_joins_no_foreign_network,
)


def main():
    options = parse_options()
    enter_network()
    if os.geteuid() != 0:
        print('skipped: not root')
        return SKIPPED
    hub = Hub()
    try:
        files = busybox_files(hub.directory)
        files.update({f'/bin/{name}': files['/bin/sh'] for name in ('cat', 'tar', 'test', 'touch', 'wget', 'ping')})
        hub.push('box', image_of(files, Cmd=['serve'], ExposedPorts={'8000/tcp': {}}))
        with Cluster(os.path.abspath(options.synod), coordinators=1, masters=1, agents=1, services=1) as cluster:
            if why_not := why_no_images(cluster.addresses('agent')):
                print(f'skipped: {why_not}')
                return SKIPPED
            run_checks(options, Day(cluster, hub), *CHECKS)
    finally:
        hub.close()
    return 0


if __name__ == '__main__':
    sys.exit(main())
