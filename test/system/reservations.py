#!/usr/bin/env python3
"""What frameworks and operators reserve stays theirs, and volumes keep their data, whoever ends in between.

    reservations.py --synod build/synod
"""
import argparse
import json
import os
import sys
import urllib.error
import urllib.parse
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402
from offers import Offers, launch, scalar  # noqa: E402
from sandboxes import Agent  # noqa: E402

LABELS = {'labels': [{'key': 'marathon_task_id', 'value': 'db.1'}, {'key': 'empty'}]}
# As Marathon writes it; frameworks with RESERVATION_REFINEMENT write a list of reservations.
OLD = {'role': 'db', 'reservation': {'principal': 'marathon', 'labels': LABELS}}
NEW = {'reservations': [{'type': 'DYNAMIC', 'role': 'db', 'principal': 'marathon', 'labels': LABELS}]}
DISK = {'persistence': {'id': 'data#1', 'principal': 'marathon'},
        'volume': {'container_path': 'data', 'mode': 'RW'}}


def same(resource, wished):
    """As wished, byte for byte, in whatever order and with the amount as a number."""
    return all(resource.get(key) == value for key, value in wished.items())


def expect(what, true):
    if not true:
        raise Failed(what)


def has_volume(resources):
    return any('persistence' in r.get('disk', {}) for r in resources)


def post(address, path, body, kind='application/json'):
    """(status, text) of a POST."""
    data = body.encode() if isinstance(body, str) else json.dumps(body).encode()
    request = urllib.request.Request(f'http://{address}{path}', data=data, headers={'Content-Type': kind})
    try:
        with urllib.request.urlopen(request, timeout=10) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def frameworks_keep_their_data(cluster, agent):
    masters = cluster.addresses('master')
    first = Offers(masters, 'db').start()
    offer = first.next_offer()
    volume = scalar('disk', 64, **OLD, disk=DISK)
    cpus = scalar('cpus', 0.1, **OLD)
    first.accept(offer,
                 ('RESERVE', {'resources': [cpus, scalar('disk', 64, **OLD)]}),
                 ('CREATE', {'volumes': [volume]}),
                 launch(offer, 'writes', 'echo kept > data/file', cpus, scalar('mem', 16), volume))
    first.state('writes', 'TASK_FINISHED')
    agent.restart()
    offer = first.next_offer('the volume after a restart of the agent', has_volume)
    back = next(r for r in offer['resources'] if 'disk' in r)
    expect(f'the volume came back as it was made: {back}', same(back, volume))
    first.call({'type': 'TEARDOWN'})
    first.stop()

    # Another framework of the role, which speaks of reservations in the newer way.
    second = Offers(masters, 'db', capabilities=[{'type': 'RESERVATION_REFINEMENT'}]).start()
    offer = second.next_offer('the volume for another framework', has_volume)
    volume = next(r for r in offer['resources'] if 'disk' in r)
    expect(f'the same in the newer form: {volume}', same(volume, {**NEW, 'disk': DISK}))
    second.accept(offer, launch(offer, 'reads', 'test "$(cat data/file)" = kept', scalar('cpus', 0.1),
                                scalar('mem', 16), volume))
    second.state('reads', 'TASK_FINISHED')
    offer = second.next_offer('the volume once more', has_volume)
    folder = os.path.join(agent.work_dir, 'persistent', 'db', 'data#1')
    expect('the data lies on the agent', os.path.exists(os.path.join(folder, 'file')))
    second.accept(offer, ('DESTROY', {'volumes': [volume]}),
                  ('UNRESERVE', {'resources': [scalar('disk', 64, **NEW), scalar('cpus', 0.1, **NEW)]}))
    wait_for('its data to be gone', lambda: not os.path.exists(folder))
    offer = second.next_offer('an offer without reservations',
                              lambda resources: not any('reservations' in r for r in resources))
    second.decline(offer)
    second.stop()


def operators_have_their_say(cluster, agent):
    master = cluster.addresses('master')[0]
    with urllib.request.urlopen(f'http://{master}/slaves', timeout=10) as answer:
        agent_id = json.load(answer)['slaves'][0]['id']
    everybody = Offers([master], '*').start()
    everybody.next_offer()   # and keeps it: it is taken back where that is needed
    mem = scalar('mem', 32, reservations=[{'type': 'DYNAMIC', 'role': 'ops'}])
    call = {'type': 'RESERVE_RESOURCES',
            'reserve_resources': {'agent_id': {'value': agent_id}, 'resources': [mem]}}
    status = post(master, '/api/v1', call)
    expect(f'RESERVE_RESOURCES says {status}', status[0] == 202)
    wait_for('the reservation on the agent', lambda: 'ops' in agent.state()['reserved_resources'])
    much = {**mem, 'scalar': {'value': 10 ** 9}}
    form = urllib.parse.urlencode({'slaveId': agent_id, 'resources': json.dumps([much])})
    status = post(master, '/reserve', form, 'application/x-www-form-urlencoded')
    expect(f'/reserve of too much says {status}', status[0] == 409)
    form = urllib.parse.urlencode({'slaveId': agent_id, 'resources': json.dumps([mem])})
    status = post(master, '/unreserve', form, 'application/x-www-form-urlencoded')
    expect(f'/unreserve says {status}', status[0] == 202)
    wait_for('the end of the reservation', lambda: 'ops' not in agent.state()['reserved_resources'])
    everybody.call({'type': 'TEARDOWN'})
    everybody.stop()


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1, no_restart='true') as cluster:
        agent = Agent(cluster)
        try:
            frameworks_keep_their_data(cluster, agent)
            operators_have_their_say(cluster, agent)
        finally:
            agent.kill()
    return 0


if __name__ == '__main__':
    sys.exit(main())
