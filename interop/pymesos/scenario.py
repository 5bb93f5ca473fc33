#!/usr/bin/env python3
"""A framework written with pymesos runs tasks with an image and with a URI; its master falls meanwhile."""
import json
import logging
import os
import sys
import threading

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, '..'), os.path.join(HERE, '../mesos-framework')]
from ensemble import Coordinators, Failed  # noqa: E402  (it also knows the way to test/system)
from image_registry import Image, shell_files  # noqa: E402
from kazoo.client import KazooClient  # noqa: E402, F401  (pymesos finds the masters with it)
from pymesos import MesosSchedulerDriver, Scheduler  # noqa: E402
from resource_manager import ResourceManager, get, wait_for  # noqa: E402
from text_server import TextServer  # noqa: E402

LETTER = b'read by a task\n'


class Launcher(Scheduler):
    """Launches what waits with the next offer that comes; remembers what it hears."""

    def __init__(self, tasks):
        self.waiting, self.states, self.ids = tasks, {}, []
        self.changed = threading.Condition()

    def registered(self, driver, framework_id, master_info):
        self.ids.append(framework_id['value'])

    def reregistered(self, driver, master_info):
        self.ids.append(driver.framework_id)

    def resourceOffers(self, driver, offers):
        for offer in offers:
            with self.changed:
                tasks, self.waiting = self.waiting, []
            for task in tasks:
                task['agent_id'] = offer['agent_id']
            driver.launchTasks(offer['id'], tasks)

    def statusUpdate(self, driver, update):
        with self.changed:
            self.states.setdefault(update['task_id']['value'], []).append(update['state'])
            self.changed.notify_all()

    def wait(self, task, state):
        with self.changed:
            if not self.changed.wait_for(lambda: state in self.states.get(task, []), 60):
                raise Failed(f'{task} is not {state}: {self.states}')


def scalar(name, value):
    return {'name': name, 'type': 'SCALAR', 'scalar': {'value': value}}


def task(name, script, uris=(), image=None):
    info = {'task_id': {'value': name}, 'name': name, 'resources': [scalar('cpus', 0.1), scalar('mem', 64)],
            'command': {'value': script, 'uris': list(uris)}}
    if image:
        info['container'] = {'type': 'DOCKER', 'docker': {'image': image}}
    return info


def output(manager, name):
    """What a task wrote, by the agent's own pages."""
    agent = manager.agents[0]
    status, text = get(agent, f'/synod/v1/logs?task={name}&stream=stdout&offset=0&length=1000')
    if status != 200:
        raise Failed(f'the output of {name}: {status} {text}')
    return json.loads(text)['data']


def run(manager, server):
    uri = {'value': f'{server.url}/letter', 'output_file': 'letter.txt'}
    layout = os.path.join(manager.directory, 'layout')
    Image({'Cmd': ['/bin/sh']}, [shell_files('cat', 'sleep')]).write_layout(layout)
    launcher = Launcher([task('plain', 'cat letter.txt', [uri]),
                         task('contained', 'cat "$MESOS_SANDBOX/letter.txt"; '
                              'test -e /etc/debian_version || echo nothing of the host', [uri], layout),
                         task('steady', 'exec sleep 1000', [], layout)])
    driver = MesosSchedulerDriver(launcher, {'user': 'root', 'name': 'pymesos', 'failover_timeout': 60}, manager.zk)
    driver.start()
    try:
        for name in ('plain', 'contained'):
            launcher.wait(name, 'TASK_FINISHED')
            if LETTER.decode() not in output(manager, name):
                raise Failed(f'{name} did not read the letter: {output(manager, name)!r}')
        if 'nothing of the host' not in output(manager, 'contained'):
            raise Failed('the image is not what the task saw')
        launcher.wait('steady', 'TASK_RUNNING')
        print('   tasks with a URI, and with an image, finished')
        manager.kill_leader()
        wait_for('the framework with another master', lambda: len(launcher.ids) > 1)
        driver.killTask({'value': 'steady'})
        launcher.wait('steady', 'TASK_KILLED')
        if len(set(launcher.ids)) != 1:
            raise Failed(f'it has several ids: {launcher.ids}')
        print('   the leading master fell, and the next one took its calls')
    finally:
        driver.stop()
        driver.join()


def main():
    logging.getLogger('pymesos').setLevel(logging.CRITICAL)  # it tells of the master that falls
    if os.geteuid() != 0:
        print('interop pymesos: images are run by root alone')
        return 77
    server = TextServer(LETTER)
    try:
        with Coordinators(1) as servers, ResourceManager(servers.addresses, agents=1) as manager:
            run(manager, server)
    except Failed as failure:
        print(f'pymesos: {failure}', file=sys.stderr)
        return 1
    finally:
        server.close()
    return 0


if __name__ == '__main__':
    sys.exit(main())
