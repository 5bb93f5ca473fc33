#!/usr/bin/python3
"""A day's work with a Compose project.

    compose_daily.py --synod PROGRAM [--only NAME,...]

Needs root; 77 without, or where images cannot be run.
"""
import json
import os
import sys

from cluster import Cluster, wait_for, why_no_images
from compose_rig import Hub, busybox_files, expect, expect_in, image_of
from images import SKIPPED, enter_network
from reported import parse_options, run_checks
from reported_compose import Projects

# Exits with the code that is written into /tmp/exit; at once with 7 while /state/broken exists.
SERVER = """command: [sh, -c, 'test -e /state/broken && exit 7; until test -s /tmp/exit; do sleep 0.1; done;
                               exit `cat /tmp/exit`'], volumes: ['./state:/state'], stop_grace_period: 0s"""


class Day(Projects):
    def instances(self, app: str) -> dict[str, tuple[str, str]]:
        """The phase and task ID of each."""
        tasks = json.loads(self.c.run('ps', app, '--output=json').stdout)['apps'][0]['tasks']
        return {task['name']: (task['phase'], task['task_id']) for task in tasks}

    def make_exit(self, instance: str, code: int) -> None:
        self.c.run('exec', instance, '--', 'sh', '-c', f'echo {code} >/tmp/exit', check=False)
        wait_for(f'{instance} to exit',
                 lambda: self.instances(instance.split('.')[0])[instance][0] in ('finished', 'failed'))


def exited_containers_are_started(d: Day) -> None:
    d.apply('exits', f'services: {{one: {{image: box, {SERVER}}}, two: {{image: box, scale: 2, {SERVER}}}}}')
    directory = d.hub.write('exits', {})
    other = d.instances('exits/two')['exits/two.2']
    for command in ('apply', directory), ('up', '--detach', '-f', directory), ('start', 'exits'):
        for code in 0, 3:
            d.make_exit('exits/one.1', code)
            d.make_exit('exits/two.1', code)
            expect_in(d.synod('plan', directory), 'one has exited', 'replicas of exits/two')
            d.synod(*command)
            now = d.instances('exits/one') | d.instances('exits/two')
            expect(f'phases after {command[0]}', [phase for phase, _ in now.values()], ['running'] * 3)
            expect('the replica that had not exited', now['exits/two.2'], other)
    d.down('exits')


def a_server_that_stays_down_is_a_failure(d: Day) -> None:
    checked = f'image: box, healthcheck: {{test: test ! -e /state/broken, interval: 1h}}, {SERVER}'
    d.apply('broken', f'services: {{one: {{{checked}}}, two: {{scale: 2, {checked}}}}}')
    directory = d.hub.write('broken', {'state/broken': ''})
    d.make_exit('broken/two.1', 0)
    for command in ('start', 'broken/two'), ('apply', directory):
        expect_in(d.synod(*command, code=1), 'exit status 7')
    d.make_exit('broken/one.1', 0)
    for command in ('start', 'broken/one'), ('up', '--detach', '-f', directory):
        expect_in(d.synod(*command, code=1), 'exit status 7')
    d.down('broken')


def a_migration_runs_again_before_what_waits_for_it(d: Day) -> None:
    text = """services:
      migrate: {image: box, command: sh -c 'sleep 0.5; echo migrated >>/log/all', volumes: ['./log:/log']}
      job: {image: box, command: sh -c 'echo job >>/log/job', volumes: ['./log:/log'], deploy: {mode: replicated-job}}
      web: {image: box, command: sh -c 'echo %s >>/log/all; exec serve', volumes: ['./log:/log'],
            healthcheck: {test: wget -qO- localhost},
            depends_on: {migrate: {condition: service_completed_successfully}}}"""
    for version in 'v1', 'v2', 'v2':
        d.apply('order', text % version)
    expect('the order', d.inside('order/web', 'cat /log/all /log/job'),
           ['migrated', 'v1', 'migrated', 'v2', 'migrated', 'job'])
    d.down('order')


def compose_file_selects_the_files(d: Day) -> None:
    listed = d.hub.write('listed', {'.env': 'COMPOSE_FILE=base.yaml:prod.yaml', 'base.yaml': 'services: {a: {image: x}}',
                                    'prod.yaml': 'services: {b: {image: x}}'})
    expect_in(d.synod('validate', listed), 'is valid: listed/a, listed/b')
    apps = d.hub.write('apps', {'.env': 'COMPOSE_FILE=../listed/base.yaml', 'web.yaml': 'id: web\ncmd: sleep 1'})
    expect_in(d.synod('validate', apps), 'is valid: web')


def a_dockerfile_may_have_copy_link(d: Day) -> None:
    d.hub.write('linked', {'Dockerfile': 'FROM box\nCOPY --link note /note\n', 'note': 'copied'})
    d.apply('linked', 'services: {a: {build: .}}')
    expect('the file', d.inside('linked/a', 'cat /note'), ['copied'])
    d.down('linked')


def a_missing_external_volume_is_named(d: Day) -> None:
    text = 'services: {a: {image: box, volumes: ["old:/old", "own:/own"]}}\nvolumes: {old: {external: true}, own: }'
    said = d.apply('outer', text)
    expect_in(said, 'warning: ', 'compose.yaml:2: the external volume old was not found')
    expect('such warnings', said.count('external volume'), 1)
    d.down('outer')
    expect('such warnings once it exists', d.apply('outer', text).count('external volume'), 0)
    d.down('outer')


CHECKS = (exited_containers_are_started, a_server_that_stays_down_is_a_failure,
          a_migration_runs_again_before_what_waits_for_it, compose_file_selects_the_files,
          a_dockerfile_may_have_copy_link, a_missing_external_volume_is_named,
          )


def main() -> int:
    options = parse_options()
    enter_network()
    if os.geteuid() != 0:
        print('skipped: not root')
        return SKIPPED
    hub = Hub()
    try:
        hub.push('box', image_of(busybox_files(hub.directory), Cmd=['serve']))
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
