#!/usr/bin/env python3
"""Tasks and executors with tty_info have a terminal, and all that they print there reaches their sandbox.

    terminals.py --synod build/synod
"""
import argparse
import os
import sys
import tempfile

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import wait_for, why_no_images  # noqa: E402
from image_registry import Image, shell_files  # noqa: E402
from offers import Offers, scalar  # noqa: E402
from operations import expect  # noqa: E402
from own_agent import OwnAgent  # noqa: E402
from task_runner import TaskRunner  # noqa: E402

TTY = {'tty_info': {'window_size': {'rows': 31, 'columns': 97}}}
# /dev/tty opens only if the terminal controls the session.
LOOKS = 'test -t 0 && test -t 1 && stty size && echo error >&2 && echo own$SYNOD_TERMINAL >/dev/tty'
SEEN = b'31 97\r\nerror\r\nown\r\n'


def tasks_have_one(agent, runner, name, container):
    with_one = {**container, **TTY}
    user = {'user': 'nobody'} if os.geteuid() == 0 else {}
    runner.run(name, {'value': f'{LOOKS} && seq 50000 && exit 3', **user}, container=with_one)
    expect('its end', runner.wait(name)['message'], 'Command exited with status 3')
    wanted = SEEN + b''.join(b'%d\r\n' % n for n in range(1, 50001))
    printed = agent.read(name, 'stdout')
    expect('what it printed', (printed[:30], len(printed), printed == wanted), (wanted[:30], len(wanted), True))
    expect('its errors', agent.read(name, 'stderr'), b'')

    runner.run(name + '-none', 'test ! -t 0 && test ! -t 1', container=container)
    expect('without tty_info', runner.wait(name + '-none')['state'], 'TASK_FINISHED')

    check = {'type': 'COMMAND', 'command': {'value': 'test ! -t 1'}, 'delay_seconds': 0, 'interval_seconds': 0.2}
    runner.run(name + '-stays', 'trap "echo bye; exit" TERM; echo hello; while :; do sleep 0.1; done 2>/dev/null',
               container=with_one, health_check=check)
    wait_for('its health', lambda: any(s.get('healthy') for s in runner.updates.get(name + '-stays', [])))
    wait_for('its first word', lambda: agent.read(name + '-stays', 'stdout'))
    agent.restart_agent()
    runner.kill(name + '-stays')
    expect('it outlives its agent', runner.wait(name + '-stays')['state'], 'TASK_KILLED')
    expect('its last word', agent.read(name + '-stays', 'stdout'), b'hello\r\nbye\r\n')

    executor = {'executor_id': {'value': name + '-executor'}, 'command': {'value': LOOKS}, 'container': with_one}
    runner.run(name + '-handed', executor=executor)
    runner.wait(name + '-handed')
    expect("a framework's executor", agent.read(name + '-executor', 'stdout'), SEEN)


def groups_have_them_for_tasks_alone(agent):
    framework = Offers([agent.master], 'db').start()
    resources = [scalar('cpus', 0.1), scalar('mem', 32), scalar('disk', 8)]
    for name, of_executor in (('member', {}), ('refused', TTY)):
        offer = framework.next_offer('an offer with memory', lambda all: any(r['name'] == 'mem' for r in all))
        framework.accept(offer, ('LAUNCH_GROUP', {
            'executor': {'type': 'DEFAULT', 'executor_id': {'value': name}, 'resources': resources,
                         'framework_id': {'value': framework.framework_id},
                         'container': {'type': 'MESOS', **of_executor}},
            'task_group': {'tasks': [{
                'name': name, 'task_id': {'value': name}, 'agent_id': offer['agent_id'], 'resources': resources,
                'command': {'value': LOOKS}, 'container': {'type': 'MESOS', **TTY}}]}}))
    framework.state('member', 'TASK_FINISHED')
    expect('a task of a group', agent.read('member', 'stdout'), SEEN)
    message = framework.state('refused', 'TASK_FAILED')['message']
    expect(message, 'tty_info of the default executor' in message, True)
    framework.call({'type': 'TEARDOWN'})
    framework.stop()


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    synod = os.path.abspath(parser.parse_args().synod)
    with tempfile.TemporaryDirectory(prefix='synod_terminals_') as folder, OwnAgent(synod, folder) as agent:
        groups_have_them_for_tasks_alone(agent)
        runner = TaskRunner([agent.master]).start()
        tasks_have_one(agent, runner, 'plain', {'type': 'MESOS'})
        runner.run('huge', 'true', container={
            'type': 'MESOS', 'tty_info': {'window_size': {'rows': 65536, 'columns': 80}}})
        expect('too many rows', runner.wait('huge')['state'], 'TASK_ERROR')
        if why := why_no_images([agent.address]):
            print('without images:', why)
        else:
            Image({}, [shell_files('stty', 'seq', 'sleep')]).write_layout(os.path.join(folder, 'image'))
            image = {'type': 'DOCKER', 'docker': {'name': os.path.join(folder, 'image')}}
            tasks_have_one(agent, runner, 'boxed', {'type': 'MESOS', 'mesos': {'image': image}})
        runner.stop()
    return 0


if __name__ == '__main__':
    sys.exit(main())
