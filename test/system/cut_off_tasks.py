#!/usr/bin/env python3
"""An app with unreachableStrategy.stopAfterSeconds never runs twice when its node is cut off.

Other apps keep running there: the commands that end them say so, and their tasks are killed when the node returns.

    cut_off_tasks.py --synod build/synod

The agent is frozen, which is the hardest case: nothing but the executor can stop the task.
"""
import argparse
import fcntl
import json
import os
import re
import signal
import sys
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, wait_for  # noqa: E402
from marathon_pods import Marathon, expect  # noqa: E402


def is_locked(path):
    with open(path, 'a') as file:
        try:
            fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    with Cluster(parser.parse_args().synod, coordinators=1, masters=1, agents=3, services=1) as cluster:
        api = Marathon(cluster)
        files = os.path.join(cluster.directory, 'files')
        os.mkdir(files)

        def starts(name):
            with open(os.path.join(cluster.directory, f'{name}.starts'), 'a+') as file:
                file.seek(0)
                return file.read().split()

        def spec(name):
            path = os.path.join(cluster.directory, name)
            command = (f'exec 9>>{path}.lock; flock -w 1 9 && echo alone >>{path}.starts || echo twice >>{path}.starts;'
                       ' exec sleep 1000')
            return {'cmd': command, 'cpus': 0.05, 'mem': 32}

        def write(name, content):
            with open(os.path.join(files, f'{name}.json'), 'w', encoding='utf-8') as file:
                json.dump({'id': name, **content}, file)

        def create(name, **fields):
            status, answer, _ = api.ask('POST', 'apps', {'id': name, **spec(name), **fields})
            expect(f'{name}: {answer}', status, 201)
            wait_for(f'the start of {name}', lambda: starts(name))
            return json.loads(cluster.run('ps', name, '-o', 'json').stdout)['tasks'][0]['agent']

        strategy = {'unreachableStrategy': {'stopAfterSeconds': 15}, 'taskKillGracePeriodSeconds': 1}
        node = create('single', **strategy)
        other = create('bystander', constraints=[['name', 'UNLIKE', node]], **strategy)
        there = {'constraints': [['name', 'IS', node]]}
        for name in 'stopped', 'deleted', 'scaled', 'killed':
            create(name, **there)
        write('pruned', {**spec('pruned'), **there})
        placement = {'constraints': [{'attribute': 'name', 'operator': 'IS', 'value': node}]}
        write('batch', {'run': {**spec('batch'), 'placement': placement}})
        cluster.run('apply', '--prune', files)
        os.remove(os.path.join(files, 'pruned.json'))
        cluster.run('job', 'run', 'batch', '--detach')
        wait_for('the starts', lambda: starts('pruned') and starts('batch'))
        removals = [('stopped', 'stop stopped'), ('stopped', 'stop stopped'),
                    ('deleted', 'delete deleted'), ('scaled', 'scale scaled 0'),
                    ('pruned', f'apply --prune {files}'), ('batch', 'job stop batch'), ('batch', 'job rm --stop batch')]

        def warns(name, command):
            out = cluster.run(*command.split(), check=False)
            said, fails = out.stderr, 'stop' in command.split()
            expect(f'the exit code of {command}', out.returncode, int(fails))
            start = f'synod {command.split()[0]}' if fails else ' warning'
            warning = (rf'{start}: \S*{name}\S* may still be running on {node}, which is unreachable; '
                       f'it is killed when {node} returns\n')
            expect(f'{command} warns: {said!r}', bool(re.fullmatch(warning, said)), True)

        agent = next(one['pid'] for one in cluster.of_role('agent') if one['id'] == node)
        os.kill(agent, signal.SIGSTOP)
        try:
            lock = os.path.join(cluster.directory, 'single.lock')
            with ThreadPoolExecutor() as pool:
                killing = pool.submit(warns, 'killed', 'kill killed.1')
                wait_for('the task stops by itself', lambda: not is_locked(lock), timeout=25, interval=0.2)
                killing.result()
            wait_for('its replacement', lambda: len(starts('single')) > 1, timeout=90, interval=0.2)
            for name, command in removals:
                warns(name, command)
        finally:
            os.kill(agent, signal.SIGCONT)
        wait_for('the tasks on the returned node are killed',
                 lambda: not any(is_locked(os.path.join(cluster.directory, f'{name}.lock'))
                                 for name, _ in removals), timeout=60, interval=0.2)
        expect('the warnings after its return', cluster.run('stop', 'stopped').stderr, '')
        expect('the starts', starts('single'), ['alone', 'alone'])
        expect('a task whose node has contact', starts('bystander'), ['alone'])

        frozen = [one['pid'] for one in cluster.of_role('coordinator') + cluster.of_role('agent')
                  if one['id'] in ('c1', other)]
        try:
            for pid in frozen:
                os.kill(pid, signal.SIGSTOP)
            status = cluster.run('status', check=False).stdout
        finally:
            for pid in frozen:
                os.kill(pid, signal.SIGCONT)
        expect(f'without a quorum and its agent, status shows the task: {status}', 'bystander.1' in status, True)
    print('cut_off_tasks: ok')


if __name__ == '__main__':
    main()
