#!/usr/bin/env python3
"""Tasks of the default executor: what they share, and how they end.

    groups.py --synod build/synod
"""
import argparse
import os
import sys

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402
from offers import Offers, scalar  # noqa: E402
from sandboxes import Agent  # noqa: E402

SHARED = {'mode': 'RW', 'container_path': 'common', 'source': {
    'type': 'SANDBOX_PATH', 'sandbox_path': {'type': 'PARENT', 'path': 'shared'}}}


def task(offer, name, command, **more):
    return {'name': name, 'task_id': {'value': name}, 'agent_id': offer['agent_id'],
            'command': {'value': command}, 'resources': [scalar('cpus', 0.1), scalar('mem', 16)],
            'container': {'type': 'MESOS', 'volumes': [SHARED]}, **more}


def group(offer, framework, executor, *tasks):
    return 'LAUNCH_GROUP', {
        'executor': {'type': 'DEFAULT', 'executor_id': {'value': executor},
                     'framework_id': {'value': framework.framework_id},
                     'resources': [scalar('cpus', 0.1), scalar('mem', 32), scalar('disk', 10)]},
        'task_group': {'tasks': list(tasks)}}


def large_offer(framework):
    """What an earlier group has freed may be offered by itself."""
    return framework.next_offer('a large offer', lambda resources: any(
        one['name'] == 'mem' and one['scalar']['value'] >= 256 for one in resources))


def expect(what, true):
    if not true:
        raise Failed(what)


def share_a_folder(framework):
    offer = large_offer(framework)
    wait = 'while [ ! -e common/word ]; do sleep 0.1; done; test "$(cat common/word)" = hello'
    framework.accept(offer, group(offer, framework, 'talk', task(offer, 'says', 'echo hello > common/word'),
                                  task(offer, 'hears', wait)))
    status = framework.state('hears', 'TASK_FINISHED', 'TASK_FAILED', 'TASK_KILLED')
    expect(f'the other task of the group finds what one has written: {status}', status['state'] == 'TASK_FINISHED')
    framework.state('says', 'TASK_FINISHED')
    container = status['container_status']['container_id']
    other = framework.statuses['says']['container_status']['container_id']
    expect(f'both lie in one container: {container}, {other}', container['parent'] == other['parent'])
    expect('they name their executor', status['executor_id']['value'] == 'talk')


def end_together(framework, agent):
    offer = large_offer(framework)
    framework.accept(offer, group(offer, framework, 'pair', task(offer, 'lives', 'exec sleep 600'),
                                  task(offer, 'fails', 'sleep 1; exit 3')))
    framework.state('lives', 'TASK_RUNNING')
    agent.restart()
    framework.state('fails', 'TASK_FAILED')
    framework.state('lives', 'TASK_KILLED')
    wait_for('nothing of the group to be left', lambda: not [
        e for f in agent.state()['frameworks'] for e in f['executors']])


def share_memory(framework):
    def takes(size):
        return f'/usr/bin/python3 -c "import time; taken = bytearray({size} << 20); time.sleep(1)"'
    offer = large_offer(framework)
    framework.accept(offer, group(offer, framework, 'full', task(offer, 'little', 'exec sleep 1000'),
                                  task(offer, 'more', takes(75))))
    status = framework.state('more', 'TASK_FINISHED', 'TASK_FAILED')
    expect(f'one may use what the other leaves: {status}', status['state'] == 'TASK_FINISHED')
    if os.path.isdir('/sys/fs/cgroup/memory/mesos') or os.path.isdir('/sys/fs/cgroup/mesos'):
        offer = large_offer(framework)
        framework.accept(offer, group(offer, framework, 'full', task(offer, 'most', takes(400))))
        status = framework.state('most', 'TASK_FINISHED', 'TASK_FAILED')
        expect(f'but not more than all have: {status}', status['reason'] == 'REASON_CONTAINER_LIMITATION_MEMORY')
    framework.call({'type': 'KILL', 'kill': {'task_id': {'value': 'little'}}})
    framework.state('little', 'TASK_KILLED')


def go_to_an_executor_of_the_framework(framework):
    offer = large_offer(framework)
    program = os.path.join(os.path.dirname(os.path.abspath(__file__)), 'group_executor.py')
    tasks = [task(offer, name, 'true') for name in ('first', 'second')]
    for one in tasks:
        del one['command'], one['container']
    kind, group_of_two = group(offer, framework, 'own', *tasks)
    group_of_two['executor'].update(type='CUSTOM', command={'value': f'exec /usr/bin/python3 {program}'})
    framework.accept(offer, (kind, group_of_two))
    for name in ('first', 'second'):
        status = framework.state(name, 'TASK_FINISHED', 'TASK_ERROR', 'TASK_FAILED', 'TASK_LOST')
        expect(f'both came together: {status}', status.get('message') == 'with first second')


def refused_as_a_whole(framework):
    offer = large_offer(framework)
    much = task(offer, 'much', 'true')
    much['resources'] = [scalar('cpus', 10 ** 6)]
    framework.accept(offer, group(offer, framework, 'none', task(offer, 'little', 'true'), much))
    for name in ('little', 'much'):
        status = framework.state(name, 'TASK_ERROR')
        expect(f'why: {status}', status['reason'] == 'REASON_TASK_GROUP_INVALID')


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1, no_restart='true') as cluster:
        agent = Agent(cluster)
        framework = Offers(cluster.addresses('master'), '*').start()
        try:
            share_a_folder(framework)
            end_together(framework, agent)
            share_memory(framework)
            refused_as_a_whole(framework)
            go_to_an_executor_of_the_framework(framework)
        finally:
            framework.stop()
            agent.kill()
    return 0


if __name__ == '__main__':
    sys.exit(main())
