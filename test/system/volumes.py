#!/usr/bin/env python3
"""Every kind of volume, with and without an image: what a task writes there is found after a restart.

    volumes.py --synod build/synod

Each start appends a line to a file and prints how many there are. Ends with 77 where images cannot be run.
"""
import argparse
import glob
import os
import sys

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for, why_no_images  # noqa: E402
from image_registry import Image, shell_files  # noqa: E402
from offers import Offers, scalar  # noqa: E402
from residents import call  # noqa: E402
from sandboxes import Agent  # noqa: E402

SKIPPED = 77
PERSISTENT = {'containerPath': 'data', 'mode': 'RW', 'persistent': {'type': 'root', 'size': 16}}


def count_in(directory):
    return f'echo start >>{directory}/starts; echo "lines: $(wc -l <{directory}/starts || echo none)"'


def lines_seen(agent, task):
    """What the task has printed as its count, once it has."""
    def printed():
        runs = f'{agent.work_dir}/slaves/*/frameworks/*/executors/{task}/runs/*'
        for path in glob.glob(f'{runs}/stdout') + glob.glob(f'{runs}/containers/*/stdout'):
            with open(path) as f:
                for line in f:
                    if line.startswith('lines: ') and line.endswith('\n'):
                        return line.split()[1]
        return None
    return wait_for(f'{task} to count', printed, timeout=90)


def app_cases(root_image, user_image, host):
    """Name: the directory that the command writes, its container, and the count after a restart."""
    def boxed(*volumes, kind='DOCKER', image=root_image, **parameters):
        said = {'parameters': [{'key': key, 'value': value} for key, value in parameters.items()]} if parameters else {}
        return {'type': kind, 'docker': {'image': image, **said}, 'volumes': list(volumes)}

    def at(host_path, container_path='/db'):
        return {'containerPath': container_path, 'hostPath': host_path, 'mode': 'RW'}
    return {
        'persistent-plain': ('data', {'type': 'MESOS', 'volumes': [PERSISTENT]}, '2'),
        'persistent-in-sandbox': ('$MESOS_SANDBOX/data', boxed(PERSISTENT), '2'),
        'recipe-docker': ('/db', boxed(PERSISTENT, at('data')), '2'),
        'recipe-mesos': ('/db', boxed(at('./data/'), PERSISTENT, kind='MESOS'), '2'),
        'recipe-subdirectory': ('/db', boxed(PERSISTENT, at('data/a/b'), image=user_image), '2'),
        'recipe-whole-sandbox': ('/db/data', boxed(PERSISTENT, at('.')), '2'),
        'recipe-user': ('/db', boxed(PERSISTENT, at('data'), image=user_image), '2'),
        'named': ('/db', boxed(volume='named:/db'), '2'),
        'named-by-mount': ('/db', boxed(mount='type=volume,source=mounted,target=/db'), '2'),
        'host-path': ('/db', boxed(at(host)), '2'),
        'sandbox': ('/db', boxed(PERSISTENT, at('database')), '1'),
        'memory': ('/db', boxed(tmpfs='/db'), '1'),
    }


def apps_keep_their_data(services, agent, cases):
    def next_task(name, known=''):
        tasks = call(services, 'GET', f'/v2/apps/{name}')['app']['tasks']
        return next((task['id'] for task in tasks if task['id'] != known and task['state'] == 'TASK_RUNNING'), None)
    for name, (directory, container, _) in cases.items():
        call(services, 'POST', '/v2/apps', {'id': name, 'cmd': count_in(directory) + '; exec sleep 600', 'cpus': 0.01,
                                            'mem': 32, 'container': container, 'taskKillGracePeriodSeconds': 0})
    first = {name: wait_for(f'{name} to run', lambda name=name: next_task(name), 90, 0.2) for name in cases}
    seen = {name: [lines_seen(agent, task)] for name, task in first.items()}
    agent.restart()
    for name in cases:
        call(services, 'DELETE', f'/v2/apps/{name}/tasks?force=true')
    for name, task in first.items():
        second = wait_for(f'{name} to run again', lambda name=name, task=task: next_task(name, task), 90, 0.2)
        seen[name].append(lines_seen(agent, second))
        call(services, 'PUT', f'/v2/apps/{name}?force=true', {'instances': 0})
    return [f'{name}: {counts}' for name, counts in seen.items() if counts != ['1', cases[name][2]]]


class Database:
    """A framework with one persistent volume, which it hands to tasks in every way that Mesos has."""

    def __init__(self, framework, agent, image):
        self.framework, self.agent = framework, agent
        self.image = {'mesos': {'image': {'type': 'DOCKER', 'docker': {'name': image}}}}
        reserved = scalar('disk', 16, role='db', reservation={})
        framework.accept(framework.next_offer(), ('RESERVE', {'resources': [reserved]}),
                         ('CREATE', {'volumes': [self.volume()]}))

    @staticmethod
    def volume():
        disk = {'persistence': {'id': 'v1'}, 'volume': {'container_path': 'data', 'mode': 'RW'}}
        return scalar('disk', 16, role='db', reservation={}, disk=disk)

    def offer(self):
        """What an earlier group has freed may be offered by itself, and be too little."""
        return self.framework.next_offer('the volume', lambda found: any('disk' in one for one in found) and sum(
            one['scalar']['value'] for one in found if one['name'] == 'mem') >= 256)

    @staticmethod
    def task(offer, name, command, *resources, **more):
        return {'name': name, 'task_id': {'value': name}, 'agent_id': offer['agent_id'], 'command': {'value': command},
                'resources': [scalar('cpus', 0.1), scalar('mem', 32), *resources], **more}

    def through_parent(self, name, boxed, of_executor):
        """The volume is the executor's, or that of another task of the group which starts later."""
        offer = self.offer()
        target = '/db' if boxed else 'db'
        shared = {'container_path': target, 'mode': 'RW',
                  'source': {'type': 'SANDBOX_PATH', 'sandbox_path': {'type': 'PARENT', 'path': 'data'}}}
        container = {'type': 'MESOS', 'volumes': [shared], **(self.image if boxed else {})}
        tasks = [self.task(offer, name, count_in(target), container=container)]
        if not of_executor:
            tasks.append(self.task(offer, name + '-owner', 'true', self.volume()))
        resources = [scalar('cpus', 0.1), scalar('mem', 32), scalar('disk', 10), *[self.volume()] * of_executor]
        self.framework.accept(offer, ('LAUNCH_GROUP', {'task_group': {'tasks': tasks}, 'executor': {
            'type': 'DEFAULT', 'executor_id': {'value': name}, 'resources': resources,
            'framework_id': {'value': self.framework.framework_id}}}))
        return lines_seen(self.agent, name)


def groups_keep_their_data(database):
    seen = [database.through_parent(f'group-{boxed}-{of_executor}', boxed, of_executor)
            for boxed in (False, True) for of_executor in (True, False)]
    return [] if seen == ['1', '2', '3', '4'] else [f'tasks of groups: {seen}']


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1, no_restart='true') as cluster:
        if why_not := why_no_images(cluster.addresses('agent')):
            print(f' volumes: skipped: {why_not}')
            return SKIPPED
        images = [os.path.join(cluster.directory, name) for name in ('root-image', 'user-image')]
        for path, user in zip(images, ('', '1000')):
            Image({'User': user, 'Env': ['PATH=/bin:/usr/bin']}, [shell_files('sleep', 'wc')]).write_layout(path)
        agent = Agent(cluster, '--gc_disk_headroom=0')  # the counts are read from sandboxes
        framework = Offers(cluster.addresses('master'), 'db')
        try:
            cases = app_cases(*images, os.path.join(cluster.directory, 'host'))
            wrong = apps_keep_their_data(cluster.addresses('services')[0], agent, cases)
            wrong += groups_keep_their_data(Database(framework.start(), agent, images[0]))
        finally:
            if framework.thread.is_alive():
                framework.stop()
            agent.kill()
        if wrong:
            raise Failed('\n'.join(['volumes that are not as they should be:', *wrong]))
    print(f' {len(cases)} apps and 4 task groups have found their volumes')
    return 0


if __name__ == '__main__':
    sys.exit(main())
