#!/usr/bin/env python3
"""Mesos' --acls of an agent take away what they name, also from those who come by way of the master.

    agent_acls.py --synod build/synod
"""
import argparse
import http.client
import json
import os
import sys
import tempfile

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import wait_for  # noqa: E402
from guests import ask, basic, credentials, replace  # noqa: E402
from operations import expect  # noqa: E402
from own_agent import OwnAgent  # noqa: E402
from task_runner import TaskRunner  # noqa: E402

OPS, ANN, BOB = basic('ops'), basic('ann'), basic('bob')
ANY = {'type': 'ANY'}


def rule(principal, member='users', objects=ANY):
    return {'principals': {'values': [principal]}, member: objects}


def acls():
    """ops may do everything, ann what concerns the user nobody, bob nothing but to see frameworks and executors."""
    made = {'permissive': False}
    for action in ('view_frameworks', 'view_executors', 'view_tasks', 'view_containers', 'access_sandboxes',
                   'launch_nested_containers_as_user', 'launch_nested_containers_under_parent_with_user',
                   'launch_nested_container_sessions_as_user',
                   'launch_nested_container_sessions_under_parent_with_user', 'attach_containers_input',
                   'attach_containers_output', 'wait_nested_containers', 'kill_nested_containers',
                   'remove_nested_containers'):
        made[action] = [rule('ops'), rule('ann', objects={'values': ['nobody']})]
    made['view_frameworks'] = [rule('ops'), rule('ann'), rule('bob')]
    made['view_executors'].append(rule('bob'))
    for action, member in (('view_flags', 'flags'), ('view_roles', 'roles'), ('prune_images', 'images'),
                           ('get_endpoints', 'paths'), ('launch_standalone_containers', 'users')):
        made[action] = [rule('ops', member)]
    made['get_endpoints'].append(rule('ann', 'paths', {'values': ['/containers']}))
    return made


def refused(what, answer, action):
    expect(f'{what}: {answer[1]}', (answer[0], action in answer[1]), (403, True))


class Fenced:
    """Tasks `hers` and `hers-ended` run as nobody, `roots` and `roots-ended` as the user of their framework."""

    def __init__(self, agent, runner):
        self.agent = agent
        self.container = {}
        for name, user in (('hers', {'user': 'nobody'}), ('roots', {})):
            runner.run(name, {'value': 'echo said; exec sleep 1000', **user})
            runner.run(name + '-ended', {'value': 'echo said', **user})
            self.container[name] = runner.wait(name, {'TASK_RUNNING'})['container_status']['container_id']['value']
            runner.wait(name + '-ended')
        wait_for('two tasks to be left', lambda: len(agent.get('/containers', OPS)) == 2 ==
                 len(agent.get('/synod/v1/agent', OPS)['tasks']))

    def shown(self, who):
        """Frameworks, executors and tasks, by /state."""
        frameworks = self.agent.get('/state', who)['frameworks']
        executors = [e for f in frameworks for e in f['executors'] + f['completed_executors']]
        return (len(frameworks), sorted(e['id'] for e in executors),
                sorted(t['id'] for e in executors for t in e['tasks'] + e['completed_tasks']))

    def told(self, who):
        """The same by GET_STATE."""
        state = json.loads(self.agent.call('GET_STATE', who)[1])['get_state']
        return (len(state['get_frameworks'].get('frameworks', [])),
                [e['executor_info']['executor_id']['value'] for e in state['get_executors'].get('executors', [])],
                [t['task_id']['value'] for t in state['get_tasks'].get('launched_tasks', [])])

    def lists_leave_out(self):
        every, hers = ['hers', 'hers-ended', 'roots', 'roots-ended'], ['hers', 'hers-ended']
        expect('/state', [self.shown(who) for who in (OPS, ANN, BOB, None)],
               [(1, every, every), (1, hers, hers), (1, every, []), (0, [], [])])
        both = ['hers', 'roots']
        expect('GET_STATE', [self.told(who) for who in (OPS, ANN, BOB, None)],
               [(1, both, both), (1, ['hers'], ['hers']), (1, both, []), (0, [], [])])
        expect('its own page', [t['id'] for t in self.agent.get('/synod/v1/agent', ANN)['tasks']], ['hers'])
        expect('/containers', [c['executor_id'] for c in self.agent.get('/containers', ANN)], ['hers'])
        expect('flags and roles', [('flags' in state, list(state['reserved_resources'])) for state in (
            self.agent.get('/state', who) for who in (OPS, ANN))], [(True, ['db']), (False, [])])
        for path in ('/monitor/statistics', '/monitor/statistics.json'):
            expect(path, [ask(self.agent.address, 'GET', path, who)[0] for who in (OPS, ANN)], [200, 403])
        expect('processes', [ask(self.agent.address, 'GET', f'/synod/v1/processes?container={self.container[name]}',
                                 ANN)[0] for name in both], [200, 403])
        expect('old runs', [len(self.agent.get(f'/synod/v1/runs?task={name}', ANN)) for name in both], [2, 0])
        for kind, action in (('GET_FLAGS', 'view_flags'), ('PRUNE_IMAGES', 'prune_images')):
            expect(kind, self.agent.call(kind, OPS)[0], 200)
            refused(kind, self.agent.call(kind, ANN), action)

    def sandboxes_are_closed(self, address, prefix=''):
        for task in ('hers', 'hers-ended', 'roots', 'roots-ended'):
            sandbox = self.agent.sandbox(task, OPS)
            asked = [('GET', path, None) for path in (
                f'/files/read?offset=0&path={sandbox}/stdout', f'/files/download?path={sandbox}/stdout',
                f'/files/browse?path={sandbox}', f'/synod/v1/logs?task={task}')] + [
                ('POST', '/api/v1', {'type': 'LIST_FILES', 'list_files': {'path': sandbox}}),
                ('POST', '/api/v1', {'type': 'READ_FILE', 'read_file': {'path': sandbox + '/stdout', 'offset': 0}})]
            for method, path, body in asked:
                expect(f'{task} at {address}{path}',
                       [ask(address, method, prefix + path, who, body)[0] for who in (OPS, ANN, None)],
                       [200, 200 if task.startswith('hers') else 403, 403])

    def names_are_believed_of_the_master_alone(self):
        agent_id = self.agent.get('/state')['id']
        for address, prefix in ((self.agent.address, ''), (self.agent.master, f'/synod/v1/agents/{agent_id}')):
            answer = ask(address, 'POST', prefix + '/api/v1', {'Synod-Principal': 'ops'}, {'type': 'GET_FLAGS'})
            refused(f'a name without a secret at {address}', answer, 'view_flags')

    def input_ends(self, who, container):
        said = json.dumps({'type': 'ATTACH_CONTAINER_INPUT',
                           'attach_container_input': {'type': 'CONTAINER_ID', 'container_id': container}})
        connection = http.client.HTTPConnection(self.agent.address, timeout=20)
        connection.request('POST', '/api/v1', iter([f'{len(said)}\n{said}'.encode()]), {
            'Content-Type': 'application/recordio', 'Message-Content-Type': 'application/json', **who})
        answer = connection.getresponse()
        return answer.status, answer.read().decode()

    def containers_beside_tasks(self):
        call = self.agent.call
        hers, roots = ({'value': 'beside', 'parent': {'value': self.container[name]}} for name in ('hers', 'roots'))
        as_nobody = {'value': 'exec sleep 1000', 'user': 'nobody'}
        for kind, action in (('LAUNCH_CONTAINER', 'containers'), ('LAUNCH_NESTED_CONTAINER', 'containers'),
                             ('LAUNCH_NESTED_CONTAINER_SESSION', 'container_sessions')):
            refused(kind, call(kind, ANN, container_id=roots, command=as_nobody), f'{action}_under_parent_with_user')
            refused(kind, call(kind, ANN, container_id=hers, command={**as_nobody, 'user': 'root'}),
                    f'{action}_as_user')
        alone = {'container_id': {'value': 'alone'}, 'command': as_nobody}
        refused('standalone', call('LAUNCH_CONTAINER', ANN, **alone), 'launch_standalone_containers')
        expect('standalone, where the rules allow it', call('LAUNCH_CONTAINER', OPS, **alone)[0], 400)
        refused('the end of a task', call('WAIT_CONTAINER', ANN, container_id=hers['parent']), 'wait_standalone')
        expect('her session', call('LAUNCH_NESTED_CONTAINER_SESSION', ANN, container_id={**hers, 'value': 'short'},
                                   command={'value': 'true', 'user': 'nobody'})[0], 200)
        expect('launched', [call('LAUNCH_CONTAINER', who, container_id=container, command=as_nobody)[0]
                            for who, container in ((ANN, hers), (OPS, roots))], [200, 200])
        refused('metrics', call('GET_METRICS', ANN), 'get_endpoints')
        listed = json.loads(call('GET_CONTAINERS', ANN, show_nested=True)[1])['get_containers']['containers']
        expect('GET_CONTAINERS', [c['container_id'] for c in listed if c['container_id']['value'] != 'short'],
               [hers['parent'], hers])
        refused('input', self.input_ends(ANN, roots), 'attach_containers_input')
        expect('her input', self.input_ends(ANN, hers)[0], 200)
        for container in (roots, roots['parent']):
            refused('output', call('ATTACH_CONTAINER_OUTPUT', ANN, container_id=container), 'attach_containers_output')
        for verb in ('KILL', 'WAIT', 'REMOVE'):
            for kind in (f'{verb}_CONTAINER', f'{verb}_NESTED_CONTAINER'):
                refused(kind, call(kind, ANN, container_id=roots), f'{verb.lower()}_nested_containers')
            expect(verb, [call(f'{verb}_CONTAINER', who, container_id=container)[0]
                          for who, container in ((ANN, hers), (OPS, roots))], [200, 200])


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    synod = os.path.abspath(parser.parse_args().synod)
    if os.geteuid() != 0:
        print('skipped: only root runs commands as other users')
        return 77
    with tempfile.TemporaryDirectory(prefix='synod_acls_') as folder:
        file = os.path.join(folder, 'credentials')
        replace(file, credentials('ops', 'ann', 'bob'))
        flags = (f'--http_credentials={file}', f'--acls={json.dumps(acls())}')
        with OwnAgent(synod, folder, *flags, master_flags=[f'--credentials={file}']) as agent:
            runner = TaskRunner([agent.master]).start()
            fenced = Fenced(agent, runner)
            fenced.lists_leave_out()
            fenced.sandboxes_are_closed(agent.address)
            fenced.names_are_believed_of_the_master_alone()
            fenced.containers_beside_tasks()
            agent.restart_agent(*flags)
            fenced.lists_leave_out()
            fenced.sandboxes_are_closed(agent.master, f'/synod/v1/agents/{agent.get("/state")["id"]}')
            runner.stop()
    return 0


if __name__ == '__main__':
    sys.exit(main())
