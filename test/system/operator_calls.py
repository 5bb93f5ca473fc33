#!/usr/bin/env python3
"""Quotas bound what frameworks are offered, whoever leads; and operators see and hear what there is.

    operator_calls.py --synod build/synod
"""
import argparse
import json
import os
import sys
import threading
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, wait_for  # noqa: E402
from offers import Offers, launch, scalar  # noqa: E402
from reservations import expect, post  # noqa: E402


def ask(master, kind, **more):
    status, text = post(master, '/api/v1', {'type': kind, **more})
    expect(f'{kind} says {status}: {text[:200]}', status == 200)
    answer = json.loads(text)
    expect(f'{kind} is answered as {answer["type"]}', answer['type'] == kind)
    return answer


def amount(resources, name):
    return sum(r['scalar']['value'] for r in resources if r['name'] == name)


class Listener(threading.Thread):
    """The events of SUBSCRIBE, as they come."""

    def __init__(self, master):
        super().__init__(daemon=True)
        self.events = []
        request = urllib.request.Request(f'http://{master}/api/v1', data=b'{"type": "SUBSCRIBE"}', headers={
            'Content-Type': 'application/json', 'Accept': 'application/json'})
        self.answer = urllib.request.urlopen(request, timeout=60)
        self.start()

    def run(self):
        try:
            while size := self.answer.readline():
                self.events.append(json.loads(self.answer.read(int(size))))
        except (OSError, ValueError):
            pass

    def heard(self, kind, of=lambda event: True):
        return wait_for(f'the event {kind}', lambda: next(
            (e for e in list(self.events) if e['type'] == kind and of(e)), None))


def quota_bounds_offers(master):
    limit = {'role': 'few', 'limits': {'cpus': {'value': 0.5}, 'mem': {'value': 64}}}
    status = post(master, '/api/v1', {'type': 'UPDATE_QUOTA', 'update_quota': {'quota_configs': [limit]}})
    expect(f'UPDATE_QUOTA says {status}', status[0] == 200)
    few = Offers([master], 'few').start()
    offer = few.next_offer('what the role may have')
    expect(f'no more than its limit: {offer}', amount(offer['resources'], 'cpus') == 0.5 and
           amount(offer['resources'], 'mem') == 64)
    few.accept(offer, launch(offer, 'small', 'exec sleep 600', scalar('cpus', 0.5), scalar('mem', 64)))
    few.state('small', 'TASK_RUNNING')
    told = ask(master, 'GET_QUOTA')['get_quota']['status']
    expect(f'the quota is told: {told}', told['configs'][0]['role'] == 'few')
    return few


def every_task_has_its_events(master, listener):
    short = Offers([master], 'short').start()
    names = [f'short-{i}' for i in range(30)]
    for at in range(0, len(names), 5):
        offer = short.next_offer('room for five', lambda resources: amount(resources, 'cpus') >= 0.1)
        short.accept(offer, *(launch(offer, name, 'true', scalar('cpus', 0.01), scalar('mem', 32))
                              for name in names[at:at + 5]), refuse=0)
    for name in names:
        short.state(name, 'TASK_FINISHED')
    offer = short.next_offer('room for one', lambda resources: amount(resources, 'cpus') >= 0.1)
    short.accept(offer, launch(offer, 'long', 'exec sleep 600', scalar('cpus', 0.01), scalar('mem', 32)))
    short.state('long', 'TASK_RUNNING')
    teardown = {'type': 'TEARDOWN', 'teardown': {'framework_id': offer['framework_id']}}
    expect('TEARDOWN', post(master, '/api/v1', teardown)[0] == 200)
    listener.heard('FRAMEWORK_REMOVED',
                   lambda e: e['framework_removed']['framework_info']['id'] == offer['framework_id'])
    short.stop()
    heard = {}
    for event in list(listener.events):
        if event['type'] == 'TASK_ADDED':
            heard.setdefault(event['task_added']['task']['task_id']['value'], []).append('added')
        elif event['type'] == 'TASK_UPDATED':
            status = event['task_updated']['status']
            heard.setdefault(status['task_id']['value'], []).append(status['state'])
    for name, end in [(name, 'TASK_FINISHED') for name in names] + [('long', 'TASK_KILLED')]:
        states = list(dict.fromkeys(heard.get(name, [])))
        expect(f'the events of {name}: {states}', states == ['added', 'TASK_STARTING', 'TASK_RUNNING', end])


def a_read_sees_what_was_acknowledged(master):
    def state():
        return json.load(urllib.request.urlopen(f'http://{master}/state', timeout=30))
    for number in range(10):
        expect('build_date', state()['build_date'])
        call = {'type': 'SUBSCRIBE', 'subscribe': {'framework_info': {'user': 'root', 'name': f'fresh-{number}'}}}
        with urllib.request.urlopen(urllib.request.Request(
                f'http://{master}/api/v1/scheduler', data=json.dumps(call).encode(),
                headers={'Content-Type': 'application/json'}), timeout=30) as stream:
            stream.read(int(stream.readline()))
            names = [framework['name'] for framework in state()['frameworks']]
            expect('/state lacks a subscribed framework', f'fresh-{number}' in names)


def other_calls(master):
    status = post(master, '/api/v1', {'type': 'TEARDOWN', 'teardown': {'framework_id': {'value': 'unknown'}}})
    expect(f'TEARDOWN of an unknown framework: {status}', status[0] == 400)
    expect('GET_LOGGING_LEVEL', ask(master, 'GET_LOGGING_LEVEL')['get_logging_level']['level'] == 0)
    status = post(master, '/api/v1', {'type': 'LIST_FILES', 'list_files': {'path': '/master/log'}})
    expect(f'LIST_FILES: {status}', status[0] == 404)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1, no_restart='true') as cluster:
        master = cluster.addresses('master')[0]
        listener = Listener(master)
        listener.heard('SUBSCRIBED', lambda e: e['subscribed']['get_state']['get_agents']['agents'])
        few = quota_bounds_offers(master)
        listener.heard('FRAMEWORK_ADDED',
                       lambda e: e['framework_added']['framework']['framework_info']['role'] == 'few')
        listener.heard('TASK_ADDED', lambda e: e['task_added']['task']['task_id']['value'] == 'small')
        listener.heard('TASK_UPDATED', lambda e: e['task_updated']['state'] == 'TASK_RUNNING')
        tasks = ask(master, 'GET_TASKS')['get_tasks']['tasks']
        expect(f'the task is there: {tasks}', [t['task_id']['value'] for t in tasks] == ['small'])
        state = ask(master, 'GET_STATE')['get_state']
        expect('with its framework and agent', len(state['get_agents']['agents']) == 1)
        expect('GET_VERSION', ask(master, 'GET_VERSION')['get_version']['version_info']['version'])
        weight = {'role': 'few', 'weight': 2.5}
        status = post(master, '/api/v1', {'type': 'UPDATE_WEIGHTS', 'update_weights': {'weight_infos': [weight]}})
        expect(f'UPDATE_WEIGHTS says {status}', status[0] == 200)
        told = ask(master, 'GET_WEIGHTS')['get_weights']['weight_infos']
        expect(f'the weight is told: {told}', weight in told)
        status = post(master, '/api/v1', {'type': 'SET_LOGGING_LEVEL'})
        expect(f'what is not there is refused by name: {status}', status[0] == 501 and 'SET_LOGGING_LEVEL' in status[1])
        few.stop()
        every_task_has_its_events(master, listener)
        a_read_sees_what_was_acknowledged(master)
        other_calls(master)
    return 0


if __name__ == '__main__':
    sys.exit(main())
