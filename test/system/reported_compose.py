#!/usr/bin/env python3
"""Bugs that users of Docker Compose and Swarm reported, tried against Synod.

    reported_compose.py --synod PROGRAM [--swarm] [--only NAME,...]

Needs root; 77 without, or where images cannot be run.
"""
import glob
import json
import os
import re
import sys

from cluster import Cluster, wait_for, why_no_images
from compose import Story
from compose_rig import Hub, busybox_files, expect, expect_in, fetch, image_of
from images import SKIPPED, enter_network
from reported import parse_options, run_checks


class Projects(Story):
    def apply(self, name: str, text: str, *flags: str, code: int = 0) -> str:
        return self.synod('apply', self.hub.write(name, {'compose.yaml': text}), '--timeout=15s', *flags, code=code)

    def down(self, name: str, *flags: str) -> str:
        return self.synod('down', '-f', self.hub.write(name, {}), *flags)


def anonymous_volumes_last_until_down_removes_them(p: Projects) -> None:
    # https://github.com/docker-archive/compose-cli/issues/1815
    # https://github.com/getodk/central/issues/373
    text = 'services: {db: {image: database, volumes: [/more], scale: 2, environment: {V: %d}}}'
    p.apply('unnamed', text % 1)
    # https://github.com/docker/compose/issues/12404
    before = p.tasks('unnamed_')
    p.apply('unnamed', text % 1)
    expect('tasks after the same file', p.tasks('unnamed_'), before)
    for n in 1, 2:
        p.inside(f'unnamed/db.{n}', f'touch /data/rows{n} /more/more{n}')

    def files() -> list[list[str]]:
        return [p.inside(f'unnamed/db.{n}', 'ls /data; ls /more') for n in (1, 2)]
    written = files()
    p.synod('restart', 'unnamed/db')
    expect('after a restart', files(), written)
    p.apply('unnamed', text % 2)
    expect('after an update', files(), written)
    names = [word for word in p.synod('volume', 'ls').split() if word.startswith('unnamed_db.')]
    expect('volumes that are listed', len(names), 4)
    expect_in(p.c.run('volume', 'rm', names[0], '--agent=a1', '--yes', check=False).stderr, 'belongs to unnamed/db.1')
    p.synod('volume', 'backup', 'unnamed/db', f'{p.hub.directory}/db.tar')
    with open(f'{p.hub.directory}/db.tar', encoding='latin-1') as backup:
        expect_in(backup.read(), 'rows1', 'rows2', 'more1', 'more2')
    p.down('unnamed')
    p.apply('unnamed', text % 2)
    expect('after down', files(), written)
    expect('volumes that were removed', p.down('unnamed', '-v').count('was removed'), 4)
    expect('what is left', 'unnamed_db.' in p.synod('volume', 'ls'), False)


DATABASE = 'services: {db: {image: box, volumes: ["data:/data"]}}\nvolumes: {data: {%s}}'


def projects_with_one_name_have_their_own_volumes(p: Projects) -> None:
    # https://github.com/docker/compose/issues/8895
    for group in '/docker', '/shop/site', '/pay/site':
        p.apply('docker', DATABASE % '', f'--group={group}')
        expect(f'the files of {group}', p.inside(f'{group}/db', 'ls /data; touch /data/rows'), [])
        p.down('docker', f'--group={group}')
    expect_in(p.down('docker', '--group=/pay/site', '-v'), 'pay_site.docker_data was removed')
    p.hub.write('docker', {'compose.yaml': DATABASE % 'name: docker_data'})
    expect_in(p.down('docker', '--group=/pay/site', '-v'), 'belongs to /docker and is kept')
    p.apply('reader', DATABASE % 'name: docker_data, external: true')
    p.synod('stop', 'reader/db')
    expect_in(p.down('docker', '-v'), 'is kept for /reader/db')
    p.down('reader', '-v')
    for group in '/docker', '/shop/site':
        p.apply('docker', DATABASE % '', f'--group={group}')
        expect(f'the files of {group}', p.inside(f'{group}/db', 'ls /data'), ['rows'])
        expect_in(p.down('docker', f'--group={group}', '-v'), 'docker_data was removed')


def a_volume_without_an_owner_stays_with_its_project(p: Projects) -> None:
    # As 0.5.0 left it.
    os.makedirs(f'{p.c.directory}/a1/volumes/old_data/rows')
    p.hub.write('old', {'compose.yaml': DATABASE % ''})
    expect_in(p.down('old', '--group=/pay/old', '-v'), "may be another project's and is kept")
    p.apply('old', DATABASE % '', '--group=/shop/old')
    expect('its files', p.inside('shop/old/db', 'ls /data'), ['rows'])
    expect_in(p.down('old', '--group=/shop/old', '-v'), 'old_data was removed')


def the_cluster_stops_and_a_container_finishes_its_writes(p: Projects) -> None:
    script = "trap 'echo term >>/data/log; sleep 6; echo done >>/data/log; exit' TERM; touch /data/log; sleep 99 & wait"
    p.apply('slow', json.dumps({'services': {
        'db': {'image': 'database', 'command': ['sh', '-c', script], 'stop_grace_period': '60s', 'restart': 'always'},
        'deaf': {'image': 'box', 'command': ['sh', '-c', 'sleep 999 & wait'], 'stop_grace_period': '1s'}}}))
    wait_for('its handler', lambda: p.inside('slow/db', 'ls /data') == ['log'])
    said = p.synod('down')
    expect('what was killed', re.findall(r'(\w+)\.\S+ did not stop in time', said), ['slow_deaf'])
    log, = glob.glob(f'{p.c.directory}/a1/volumes/slow_db.1.*/log')
    with open(log, encoding='utf-8') as f:
        expect('its log', f.read().split(), ['term', 'done'])


def a_changed_mount_takes_effect(p: Projects) -> None:
    # https://github.com/docker/compose/issues/4476
    text = 'services: {db: {image: database, volumes: [%s]}}\nvolumes: {one: , two: }'
    p.apply('mounts', text % '')
    for source, found in (('one', []), ('two', []), ('./here', []), ('one', ['one'])):
        p.apply('mounts', text % f'"{source}:/data"')
        expect(f'the files of {source}', p.inside('mounts/db', f'ls /data; touch /data/{source}'), found)
    p.down('mounts')


def passwords_arrive_whole(p: Projects) -> None:
    # https://github.com/docker/compose/issues/9509
    # https://github.com/docker/compose/issues/9661
    # https://github.com/docker/compose/issues/9716
    p.hub.write('words', {'.env': 'V_A=123#4\nV_B=pass__$85858\nV_C="$$2a$$08$$qFF"\n' + "V_D='$HOME$(id)'\n"})
    p.apply('words', 'services: {a: {image: box, env_file: .env, environment: ["V_E=me:$V_C"]}}')
    expect('the values', p.inside('words/a', 'env | grep ^V_ | sort'),
           ['V_A=123#4', 'V_B=pass__$85858', 'V_C=$2a$08$qFF', 'V_D=$HOME$(id)', 'V_E=me:$2a$08$qFF'])
    p.down('words')


def services_that_do_not_run_fail_nothing(p: Projects) -> None:
    # https://github.com/docker/compose/issues/10596
    # https://github.com/docker/compose/issues/8920
    text = '''services:
      init: {image: box, command: sh -c true}
      spare: {image: box, deploy: {replicas: 0}}
      web: {image: box, depends_on: [spare, init]}'''
    for _ in range(2):
        p.apply('idle', text)
        expect('what runs', len(p.tasks('idle_web') | p.tasks('idle_spare')), 1)
    p.down('idle')


def two_files_share_a_project(p: Projects) -> None:
    # https://github.com/docker/compose/issues/5246
    p.apply('first', 'name: both\nservices: {a: {image: box, volumes: ["x:/x"]}}\nvolumes: {x: }')
    p.apply('second', 'name: both\nservices: {b: {image: box, volumes: ["y:/y"]}}\nvolumes: {y: }')
    before = p.tasks('both_b')
    expect_in(p.down('first', '-v'), 'both_x was removed')
    expect("the other file's service", p.tasks('both_b'), before)
    expect_in(p.down('first', '--remove-orphans'), 'both/b was deleted')


def start_first_ends_at_a_limit_per_node(p: Projects) -> None:
    # https://github.com/moby/moby/issues/40797
    text = '''services: {a: {image: box, hostname: %s, deploy: {update_config: {order: start-first},
                                                               placement: {max_replicas_per_node: 1}}}}'''
    for version in 'old', 'new':
        p.apply('limited', text % version)
    expect('the version', p.inside('limited/a', 'hostname'), ['new'])
    p.down('limited')


def start_first_ends_at_a_host_port(p: Projects) -> None:
    # https://github.com/Dokploy/dokploy/issues/5496
    # https://github.com/moby/moby/issues/36934
    text = '''services: {a: {image: box, hostname: %s, ports: [{target: 80, published: 8090, mode: host}],
                             deploy: {update_config: {order: start-first}}}}'''
    for version in 'old', 'new':
        p.apply('edge', text % version)
    wait_for('the new version', lambda: fetch('http://127.0.0.1:8090') == 'new')
    p.down('edge')


def a_global_service_is_rolled_back(p: Projects) -> None:
    # https://github.com/moby/moby/issues/37972
    text = '''services: {a: {image: box, hostname: %s, deploy: {mode: global, update_config: {order: start-first,
      failure_action: rollback}}, healthcheck: {test: hostname | grep good, interval: 1s, retries: 1, timeout: 1s}}}'''
    p.apply('everywhere', text % 'good')
    expect_in(p.apply('everywhere', text % 'bad', code=1), 'rolled back')
    wait_for('the good version', lambda: p.c.run('exec', 'everywhere/a', '--', 'sh', '-c', 'hostname',
                                                 check=False).stdout.strip() == 'good', interval=0.2)
    p.down('everywhere')


def a_missing_image_stops_no_replica(p: Projects) -> None:
    # https://github.com/moby/moby/issues/32158
    text = 'services: {a: {image: %s, deploy: {replicas: 2, update_config: {failure_action: rollback}}}}'
    p.apply('typo', text % 'box')
    before = p.tasks('typo_')
    expect_in(p.apply('typo', text % 'box:missing', code=1), 'nothing was changed')
    expect('the replicas', (len(before), p.tasks('typo_')), (2, before))
    p.down('typo')


def a_stack_is_scaled_and_reconfigured(p: Projects) -> None:
    text = 'services: {a: {image: box, configs: [c], deploy: {replicas: %d}}}\nconfigs: {c: {file: c}}'
    p.hub.write('grown', {'c': 'old'})
    p.apply('grown', text % 2, '--stack')
    before = p.tasks('grown_')
    # https://github.com/moby/moby/issues/32522
    p.apply('grown', text % 3, '--stack')
    expect('the first replicas', p.tasks('grown_') & before, before)
    # https://github.com/moby/moby/issues/35048
    p.hub.write('grown', {'c': 'new'})
    p.apply('grown', text % 3, '--stack')
    expect('the file', [p.inside(f'grown/a.{n}', 'cat /c') for n in (1, 3)], [['new']] * 2)
    p.down('grown')


COMPOSE = (anonymous_volumes_last_until_down_removes_them, a_changed_mount_takes_effect, passwords_arrive_whole,
           services_that_do_not_run_fail_nothing, two_files_share_a_project,
           projects_with_one_name_have_their_own_volumes, a_volume_without_an_owner_stays_with_its_project,
           the_cluster_stops_and_a_container_finishes_its_writes)  # last: it ends the cluster
SWARM = (start_first_ends_at_a_limit_per_node, start_first_ends_at_a_host_port, a_global_service_is_rolled_back,
         a_missing_image_stops_no_replica, a_stack_is_scaled_and_reconfigured)


def main() -> int:
    options = parse_options('--swarm')
    enter_network()
    if os.geteuid() != 0:
        print('skipped: not root')
        return SKIPPED
    hub = Hub()
    try:
        files = busybox_files(hub.directory)
        hub.push('box', image_of(files, Cmd=['serve']))
        hub.push('database', image_of(files, Cmd=['serve'], Volumes={'/data': {}}))
        with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
            if why_not := why_no_images(cluster.addresses('agent')):
                print(f'skipped: {why_not}')
                return SKIPPED
            run_checks(options, Projects(cluster, hub), *(SWARM if options.swarm else COMPOSE))
    finally:
        hub.close()
    return 0


if __name__ == '__main__':
    sys.exit(main())
