#!/usr/bin/env python3
"""Rarer words of Mesos' frameworks and operators: volumes that grow and shrink, operations with an id, secrets that
come with the task, and containers that an operator starts beside it.

    operations.py --synod build/synod
"""
import argparse
import base64
import json
import os
import sys
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402
from offers import Offers, scalar  # noqa: E402
from reservations import DISK, NEW, has_volume, post  # noqa: E402
from sandboxes import Agent  # noqa: E402


def expect(what, got, wanted):
    if got != wanted:
        raise Failed(f'{what}: {got!r}, not {wanted!r}')


def volume(size):
    return scalar('disk', size, **NEW, disk=DISK)


def disk(size):
    return scalar('disk', size, **NEW)


class Told(Offers):
    """Keeps what it hears of its operations."""

    def __init__(self, masters):
        super().__init__(masters, 'db', capabilities=[{'type': 'RESERVATION_REFINEMENT'}])
        self.told = []

    def on_event(self, event):
        if event['type'] == 'UPDATE_OPERATION_STATUS':
            self.told.append(event['update_operation_status']['status'])
        super().on_event(event)

    def next_told(self, count):
        wait_for(f'{count} words of operations', lambda: len(self.told) >= count)
        told, self.told = self.told, []
        return told


def listed(framework, count):
    """By their ids, once the master lists so many operations."""
    def look():
        answer = json.loads(post(framework.master, '/api/v1', {'type': 'GET_OPERATIONS'})[1])
        found = answer['get_operations'].get('operations', [])
        return len(found) == count and [{one['info']['id']['value']: one for one in found}]
    return wait_for(f'{count} operations in GET_OPERATIONS', look)[0]


def operators_see_operations(framework, told):
    found = listed(framework, 4)
    for status in told:
        one = found[status['operation_id']['value']]
        expect('whose and where', (one['framework_id']['value'], one['agent_id']),
               (framework.framework_id, status['agent_id']))
        expect('its status', [(s['state'], s['uuid']) for s in (one['latest_status'], *one['statuses'])],
               [('OPERATION_FINISHED', status['uuid'])] * 2)
    expect('what was reserved', found['RESERVE']['info']['reserve']['resources'][0]['scalar'], {'value': 200})
    expect('what was added', found['GROW_VOLUME']['info']['grow_volume']['addition']['scalar'], {'value': 50})
    expect('what was taken', found['SHRINK_VOLUME']['info']['shrink_volume']['subtract'], {'value': 30})
    request = urllib.request.Request(f'http://{framework.master}/api/v1', data=b'\x08\x21', headers={  # type: 33
        'Content-Type': 'application/x-protobuf', 'Accept': 'application/x-protobuf'})
    with urllib.request.urlopen(request, timeout=10) as answer:
        body = answer.read()
    expect('in protobuf', (body[:2], base64.b64decode(told[0]['uuid']['value']) in body), (b'\x08\x13', True))


def operations_are_told_of(framework):
    offer = framework.next_offer()
    wished = (('RESERVE', 'reserve', {'resources': [disk(200)]}), ('CREATE', 'create', {'volumes': [volume(100)]}),
              ('GROW_VOLUME', 'grow_volume', {'volume': volume(100), 'addition': disk(50)}),
              ('SHRINK_VOLUME', 'shrink_volume', {'volume': volume(150), 'subtract': {'value': 30}}))
    status = framework.call({'type': 'ACCEPT', 'accept': {
        'offer_ids': [offer['id']], 'filters': {'refuse_seconds': 0.2},
        'operations': [{'type': kind, 'id': {'value': kind}, member: body} for kind, member, body in wished]}})
    expect('the call', status, 202)
    told = framework.next_told(4)
    expect('what became of them', [(one['operation_id']['value'], one['state']) for one in told],
           [(kind, 'OPERATION_FINISHED') for kind, _, _ in wished])
    operators_see_operations(framework, told)
    first = told[0]
    expect('taken', framework.call({'type': 'ACKNOWLEDGE_OPERATION_STATUS', 'acknowledge_operation_status': {
        'agent_id': first['agent_id'], 'uuid': first['uuid']['value'], 'operation_id': first['operation_id']}}), 202)
    expect('what is acknowledged is listed', 'RESERVE' in listed(framework, 3), False)
    framework.call({'type': 'RECONCILE_OPERATIONS', 'reconcile_operations': {
        'operations': [{'operation_id': {'value': name}} for name in ('CREATE', 'RESERVE')]}})
    expect('asked anew', [one['state'] for one in framework.next_told(2)], ['OPERATION_FINISHED', 'OPERATION_UNKNOWN'])
    offer = framework.next_offer('the volume', has_volume)
    expect('its size', next(r for r in offer['resources'] if 'disk' in r)['scalar']['value'], 120)
    framework.decline(offer)


def secrets_come_with_the_task(framework):
    def secret(text):
        return {'type': 'VALUE', 'value': {'data': base64.b64encode(text.encode()).decode()}}
    offer = framework.next_offer()
    framework.accept(offer, ('LAUNCH', {'task_infos': [{
        'name': 'keeps', 'task_id': {'value': 'keeps'}, 'agent_id': offer['agent_id'],
        'resources': [scalar('cpus', 0.1), scalar('mem', 32)],
        'command': {'value': 'test "$WORD" = hidden && test "$(cat file)" = too && echo yes && exec sleep 1000',
                    'environment': {'variables': [{'name': 'WORD', 'type': 'SECRET', 'secret': secret('hidden')}]}},
        'container': {'type': 'MESOS', 'volumes': [{
            'container_path': 'file', 'mode': 'RO', 'source': {'type': 'SECRET', 'secret': secret('too')}}]}}]}))
    return framework.state('keeps', 'TASK_RUNNING')


def operators_start_containers(agent, task):
    beside = {'value': 'beside', 'parent': {'value': task['container_status']['container_id']['value']}}
    launch = {'type': 'LAUNCH_CONTAINER', 'launch_container': {
        'container_id': beside, 'command': {'value': 'grep -q yes stdout && sleep 1 && exit 3'}}}
    expect('a container beside the task', post(agent.address, '/api/v1', launch), (200, ''))
    expect('the same again', post(agent.address, '/api/v1', launch)[0], 409)
    status, text = post(agent.address, '/api/v1',
                        {'type': 'WAIT_CONTAINER', 'wait_container': {'container_id': beside}})
    expect('its end', (status, json.loads(text)['wait_container']), (200, {'exit_status': 3 << 8}))
    expect('images', post(agent.address, '/api/v1', {'type': 'PRUNE_IMAGES', 'prune_images': {}}), (200, ''))


def operators_resize_volumes(cluster):
    master = cluster.addresses('master')[0]
    with urllib.request.urlopen(f'http://{master}/slaves', timeout=10) as answer:
        agent_id = {'value': json.load(answer)['slaves'][0]['id']}
    grow = {'type': 'GROW_VOLUME', 'grow_volume': {'agent_id': agent_id, 'volume': volume(120), 'addition': disk(20)}}
    expect('more', post(master, '/api/v1', grow), (202, ''))
    shrink = {'type': 'SHRINK_VOLUME', 'shrink_volume': {
        'agent_id': agent_id, 'volume': volume(140), 'subtract': {'value': 140}}}
    expect('to nothing', post(master, '/api/v1', shrink)[0], 400)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1, no_restart='true') as cluster:
        agent = Agent(cluster)
        framework = Told(cluster.addresses('master')).start()
        try:
            operations_are_told_of(framework)
            operators_start_containers(agent, secrets_come_with_the_task(framework))
            framework.call({'type': 'TEARDOWN'})
            wait_for('no operation of a framework that has ended', lambda: 'info' not in post(
                cluster.addresses('master')[0], '/api/v1', {'type': 'GET_OPERATIONS'})[1])
            operators_resize_volumes(cluster)
        finally:
            framework.stop()
            agent.kill()
    return 0


if __name__ == '__main__':
    sys.exit(main())
