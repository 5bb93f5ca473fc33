#!/usr/bin/env python3
"""An agent that is killed at each step of a launch, and of the end: every task has one fate, and nothing is left of it.

    killed_agents.py --synod build/synod --flaky build/test/libflaky.so

The steps are lines of the agent's own trace (--logging_level=DEBUG): it dies as it has written one, before it does what
the line says. In between it dies before changes that it makes to files. One cluster serves all steps.
"""
import argparse
import contextlib
import glob
import json
import os
import subprocess
import sys
import time
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for, why_no_images  # noqa: E402
from flaky import Flaky  # noqa: E402
from image_registry import Image, Registry, shell_files  # noqa: E402
from v1_framework import TERMINAL, Framework  # noqa: E402

# What the agent is about to do, or has just heard; in the order of a launch.
LAUNCH = [
    ('heard LAUNCH', 'says launch'),
    ('to journal what is intended', 'launch-intended'),
    ('to make the sandbox', '< spawn '),
    ('its process waits', ' spawned '),
    ('to journal the process', ' forked '),
    ('to release it', '< release '),
    ('the executor is there', 'executor-subscribed'),
    ('to hand over the task', ': launch '),
    ('heard that it starts', 'TASK_STARTING'),
    ('heard that it runs', 'TASK_RUNNING'),
    ('to tell the master that it runs', 'latest=TASK_RUNNING'),
    ('the framework knows', 'says acknowledge'),
]
END = [
    ('heard KILL', 'says kill'),
    ('to pass on the kill', ': kill '),
    ('heard the end', 'TASK_KILLED'),
    ('the container is gone', 'container-gone'),
    ('to journal its end', 'container-ended'),
]
IMAGE = [
    ('to pull', 'pulling the image'),
    ('its process waits', ' spawned '),
    ('to release it', '< release '),
    ('to hand over the task', ': launch '),
    ('heard that it runs', 'TASK_RUNNING'),
]


class Launches(Framework):
    """A framework that launches when it is told."""

    silence = 30.0  # no master is stopped here; what falls between two subscriptions is lost

    def __init__(self, masters):
        super().__init__(masters, command='exec sleep 1000', interval=1e9, name='killed-agents')
        self.last_launch = time.monotonic()
        self.container = None

    def call(self, body):
        if body['type'] == 'ACCEPT' and self.container:
            for task in body['accept']['operations'][0]['launch']['task_infos']:
                task['container'] = self.container
        return super().call(body)

    def launch(self, container=None):
        """The id of the task that the next offer will get."""
        self.container, task = container, f'chaos-{self.count + 1}'
        self.last_launch = -1e9
        return task

    def heard(self, task):
        with self.lock:
            return list(self.states.get(task, []))

    def kill(self, task):
        with self.lock:
            agent = self.launched[task]
        self.call({'type': 'KILL', 'kill': {'task_id': {'value': task}, 'agent_id': {'value': agent}}})


class Scene:
    def __init__(self, cluster, flaky):
        self.c, self.flaky = cluster, flaky
        self.command = [*cluster.of_role('agent')[0]['command'], '--logging_level=DEBUG',
                        '--registration_backoff_factor=100ms', '--executor_reregistration_timeout=5secs']
        self.work_dir = next(w.split('=', 1)[1] for w in self.command if w.startswith('--work_dir='))
        self.agent = None
        self.framework = Launches(cluster.addresses('master')).start()

    def start(self, dies_at=''):
        environment = {**os.environ, 'SYNOD_CLUSTER': self.c.directory, 'SYNOD_DIES_AT': dies_at,
                       **self.flaky.environment()}
        with open(os.path.join(self.c.directory, 'logs', 'killed-agent.log'), 'a') as log:
            log.write(f'--- dies at {dies_at!r}\n')
            log.flush()
            self.agent = subprocess.Popen(self.command, env=environment, stdout=log, stderr=log)

    def wait_for_death(self, what):
        try:
            code = self.agent.wait(timeout=30)
        except subprocess.TimeoutExpired:
            raise Failed(f'{what}: the agent did not die') from None
        if code != -9:
            raise Failed(f'{what}: the agent ended with {code}')

    def fate(self, what, task):
        """Where the next agent leaves it: it runs, or has ended."""
        def settled():
            states = self.framework.heard(task)
            return states and (states[-1] in TERMINAL or states[-1] == 'TASK_RUNNING') and states
        wait_for(f'{what}: a state of {task}', settled)
        # What runs is killed; a kill that the next agent was told of already does no harm.
        while not TERMINAL & set(self.framework.heard(task)):
            self.framework.kill(task)
            try:
                wait_for('an end', lambda: TERMINAL & set(self.framework.heard(task)), timeout=5)
            except Failed:
                if self.agent.poll() is not None:
                    raise
        self.check_states(what, task)

    def check_states(self, what, task):
        states = self.framework.heard(task)
        ends = {s for s in states if s in TERMINAL}
        first = next(i for i, s in enumerate(states) if s in TERMINAL)
        if len(ends) != 1 or any(s not in TERMINAL for s in states[first:]):
            raise Failed(f'{what}: {task} had {states}')

    def containers(self):
        runs = f'{self.work_dir}/slaves/*/frameworks/*/executors/*/runs/*'
        return [os.path.basename(path) for path in glob.glob(runs)]

    def left(self):
        """What is still there of any container: processes, control groups, mounts, files."""
        found = []
        marks = {f'SYNOD_CONTAINER={container}'.encode() for container in self.containers()}
        for path in glob.glob('/proc/[0-9]*/environ'):
            try:
                with open(path, 'rb') as f:
                    if marks & set(f.read().split(b'\0')):
                        found.append(path)
            except OSError:
                continue
        for container in self.containers():
            found += glob.glob(f'/sys/fs/cgroup/*/mesos/{container}') + glob.glob(f'/sys/fs/cgroup/mesos/{container}')
        with open('/proc/self/mountinfo') as f:
            found += [line for line in f if self.c.directory in line]
        provisioner = f'{self.work_dir}/provisioner'
        return found + glob.glob(f'{provisioner}/containers/*') + glob.glob(f'{provisioner}/new-*')

    def check_nothing_left(self, what):
        try:
            wait_for('nothing to be left', lambda: not self.left(), timeout=15)
        except Failed:
            raise Failed(f'{what}: left are {self.left()}') from None

    def go_on(self, what, task):
        self.wait_for_death(what)
        self.start()
        self.registered()  # it has read the journal and ended what was left to end
        self.fate(what, task)
        self.check_nothing_left(what)
        self.stop()

    def has_no_container(self):
        with urllib.request.urlopen(f'http://{self.c.addresses("agent")[0]}/containers', timeout=10) as answer:
            return json.load(answer) == []

    def stop(self):
        wait_for('the last executor to be gone', self.has_no_container)  # or the next agent would journal its end
        self.agent.terminate()
        self.agent.wait(timeout=30)

    def registered(self):
        seen = self.framework.offers_seen
        wait_for('an offer', lambda: self.framework.offers_seen > seen)

    def dies_in_launch(self, what, line, container=None):
        self.start(dies_at=line)
        self.go_on(what, self.framework.launch(container))

    def dies_in_end(self, what, line):
        self.start(dies_at=line)
        task = self.framework.launch()
        wait_for('it to run', lambda: 'TASK_RUNNING' in self.framework.heard(task))
        self.framework.kill(task)
        self.go_on(what, task)

    def count_changes(self, container=None):
        """That one launch makes to files."""
        self.start()
        self.registered()
        before = self.flaky.get('changes')
        task = self.framework.launch(container)
        wait_for('it to run', lambda: 'TASK_RUNNING' in self.framework.heard(task))
        changes = self.flaky.get('changes') - before
        self.fate('a launch that is not disturbed', task)
        self.stop()
        return changes

    def dies_before_change(self, number, container=None):
        self.start()
        self.registered()
        self.flaky.set(dies_before=self.flaky.get('changes') + number)
        task = self.framework.launch(container)
        # How many there are depends on what is flushed together: it may have run before the last ones.
        wait_for(f'change {number}',
                 lambda: self.agent.poll() is not None or 'TASK_RUNNING' in self.framework.heard(task))
        self.agent.kill()
        self.flaky.set(dies_before=0)
        self.go_on(f'change {number}', task)

    def survives(self):
        """A task that runs is the same one after its agent was killed."""
        self.start()
        task = self.framework.launch()
        wait_for('it to run', lambda: 'TASK_RUNNING' in self.framework.heard(task))
        before = self.left()
        self.agent.kill()
        self.agent.wait()
        self.start()
        self.registered()
        if self.left() != before:
            raise Failed(f'a running task: {before} became {self.left()}')
        self.fate('a running task', task)
        self.check_nothing_left('a running task')
        self.stop()

    def follows_a_broken_trial(self, container):
        """Agents that die while they try out cgroups leave one behind, and numbers of processes come again."""
        with open('/proc/self/mounts') as f:
            cgroups = next(line.split()[1] for line in f if line.split()[2] in ('cgroup', 'cgroup2'))
        with open('/proc/loadavg') as f:
            last_pid = int(f.read().split()[-1])
        left = [f'{cgroups}/synod-trial-{last_pid + ahead}' for ahead in range(300)]
        try:
            for path in left:
                os.makedirs(path, exist_ok=True)
            os.utime(left[1], (0, 0))
            with open(f'{self.work_dir}/provisioner/trial/cgroup', 'w') as f:
                f.write(os.path.basename(left[0]) + '\n')
            self.start()
            task = self.framework.launch(container)
            wait_for('a container after a broken trial', lambda: 'TASK_RUNNING' in self.framework.heard(task))
            if os.path.exists(left[0]) or not os.path.exists(left[1]):
                raise Failed(f'{left[0]} is its own and should be removed; {left[1]} is not and should stay')
        finally:
            for path in left:
                with contextlib.suppress(FileNotFoundError):
                    os.rmdir(path)
        self.fate('after a broken trial', task)
        self.stop()


def run_images(scene, directory, every):
    registry = Registry()
    try:
        image = Image({'Cmd': ['sleep', '1000'], 'Env': ['PATH=/bin:/usr/bin']}, [shell_files('sleep')])
        for number, (what, line) in enumerate(IMAGE):
            registry.push('team/app', str(number), image)  # the first is pulled, the others are known by their digest
            print(f' killed_agents: image, {what}', flush=True)
            scene.dies_in_launch(f'image, {what}', line, boxed(registry, number))
        scene.follows_a_broken_trial(boxed(registry, 0))
        layout = os.path.join(directory, 'layout')
        image.write_layout(layout)
        changes = scene.count_changes(boxed(registry, 0))
        tried = range(1, changes + 1, every)
        for number in tried:
            scene.dies_before_change(number, boxed(registry, 0))
        print(f' killed_agents: image, before {len(tried)} of {changes} changes to files', flush=True)
    finally:
        registry.close()


def boxed(registry, number):
    return {'type': 'DOCKER', 'docker': {'image': f'{registry.host}/team/app:{number}'}}


def active_agents(cluster):
    with urllib.request.urlopen(f'http://{cluster.addresses("master")[0]}/slaves', timeout=10) as answer:
        return [agent for agent in json.load(answer)['slaves'] if agent['active']]


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--flaky', required=True, help='the library made of flaky.cc')
    parser.add_argument('--every', type=int, default=4, help='of the changes to files one in so many')
    options = parser.parse_args()
    scene = None
    try:
        with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=0, no_restart='true') as cluster:
            why_not = why_no_images(cluster.addresses('agent'))
            subprocess.run(['kill', '-9', str(cluster.of_role('agent')[0]['pid'])], check=True)
            # Or the first launch could take an offer of the agent that was just killed.
            wait_for('the master to miss its agent', lambda: not active_agents(cluster))
            flaky = Flaky(options.flaky, os.path.join(cluster.directory, 'flaky'))
            scene = Scene(cluster, flaky)
            for what, line in LAUNCH:
                print(f' killed_agents: {what}', flush=True)
                scene.dies_in_launch(what, line)
            for what, line in END:
                print(f' killed_agents: {what}', flush=True)
                scene.dies_in_end(what, line)
            changes = scene.count_changes()
            tried = range(1, changes + 1, options.every)
            for number in tried:
                scene.dies_before_change(number)
            print(f' killed_agents: before {len(tried)} of {changes} changes to files', flush=True)
            scene.survives()
            if why_not:
                print(f' killed_agents: without images: {why_not}')
            else:
                run_images(scene, cluster.directory, options.every)
            scene.framework.stop()
    except Failed as failure:
        print(f'killed_agents: FAILED: {failure}', file=sys.stderr)
        return 1
    finally:
        if scene is not None and scene.agent is not None and scene.agent.poll() is None:
            scene.agent.kill()
    return 0


if __name__ == '__main__':
    sys.exit(main())
