#!/usr/bin/env python3
"""Secrets and a ZooKeeper client fill synod.stateLimit, and the cluster keeps healing. The checks build on each other.

    full_state.py --synod PROGRAM
"""
import json
import os
import signal
import subprocess

from cluster import Cluster, four_letter_word, wait_for
from greedy import CREATE, MULTI, REPLY, SET, Raw, create_body, multi_body, set_body, text
from reported import parse_options, run_checks

LIMIT = 4 << 20
DELETE, ANY_VERSION, REFUSED = 2, b'\xff' * 4, -1


def connect(cluster):
    return Raw(cluster.addresses('coordinator')[0], 30_000)


def set_limit(cluster, limit):
    coordinator, = cluster.of_role('coordinator')
    with open(coordinator['command'][-1], 'a') as config:
        config.write(f'synod.stateLimit={limit}\n')
    os.kill(coordinator['pid'], signal.SIGTERM)
    lines = {f'zk_synod_state_limit_bytes\t{limit}', 'zk_synod_serving\t1'}
    wait_for('the limit', lambda: lines <= set(four_letter_word(coordinator['address'], 'mntr').splitlines()))


def fill(cluster, path):
    client = connect(cluster)
    for size in 1_000_000, 30_000, 1000, 10:
        assert any(client.call(CREATE, create_body(f'{path}{size}-{i}', bytes(size))) == REFUSED for i in range(200))


def starts(cluster, name):
    with open(f'{cluster.directory}/{name}.starts') as f:
        return [int(pid) for pid in f]


def deploy(cluster, name):
    path = f'{cluster.directory}/{name}'
    with open(f'{path}.json', 'w') as f, open(f'{path}.starts', 'w'):
        json.dump({'id': name, 'cpus': 0.01, 'mem': 32, 'cmd': f'echo $$ >>{path}.starts; exec sleep 999'}, f)
    os.chmod(f'{path}.starts', 0o666)
    cluster.run('apply', '--timeout', '40s', f'{path}.json')
    wait_for('its task', lambda: starts(cluster, name))


def health(cluster):
    return (cluster.try_status() or {}).get('health', {}).get('text', '')


def secrets_stop_before_the_limit(cluster):
    for i in range(40):
        done = subprocess.run([cluster.synod, 'secret', 'set', f'/team/s{i}'], input='x' * 200_000, text=True,
                              capture_output=True, env={**os.environ, 'SYNOD_DIR': cluster.directory}, timeout=90)
        if done.returncode != 0:
            break
    assert i > 5 and 'synod.stateLimit' in done.stderr, done
    assert connect(cluster).call(CREATE, create_body('/room', bytes(400_000))) == 0


def clients_do_not_get_past_the_limit(cluster):
    client = connect(cluster)
    for path in '/a', '/other.synod', '/other.synod/epoch':
        assert client.call(CREATE, create_body(path)) == 0
    fill(cluster, '/item')
    delete, create = (DELETE, text('/a') + ANY_VERSION), (CREATE, create_body('/a', bytes(900_000)))
    for op, body in ((MULTI, multi_body([delete, create])),
                     (MULTI, multi_body([(SET, set_body('/room', b''))] * 3 + [(SET, set_body('/a', bytes(900_000)))])),
                     (MULTI,
                      multi_body([(CREATE, create_body('/mesos.synod/x')), (CREATE, create_body('/b', bytes(999)))])),
                     (CREATE, create_body('/other.synod/x', bytes(9000))), (CREATE,
                                                                            create_body('/mesos.synodic',
                                                                                        bytes(9000)))):
        client.call(op, body)
    client.socket.sendall(client.request(*delete) + client.request(CREATE, create_body('/a', bytes(9000))))
    assert [REPLY.unpack_from(client.frame())[2] for _ in range(2)] == [0, REFUSED]
    for path in '/b', '/other.synod/x', '/mesos.synodic':
        assert client.call(DELETE, text(path) + ANY_VERSION) != 0, path


def apps_heal_and_leaders_are_elected(cluster):
    fill(cluster, '/more')
    deploy(cluster, 'new')
    for process in cluster.file()['processes']:
        if process['role'] in ('master', 'services'):
            os.kill(process['pid'], signal.SIGKILL)
    os.kill(starts(cluster, 'web')[-1], signal.SIGKILL)
    wait_for('the task is replaced', lambda: len(starts(cluster, 'web')) > 1, timeout=60)
    wait_for('the health line', lambda: 'synod.stateLimit' in health(cluster))


def an_app_that_cannot_be_stored_says_so(cluster):
    set_limit(cluster, 0)
    client = connect(cluster)
    for i in range(40):  # more than the apps' part of the reserve
        assert client.call(CREATE, create_body(f'/ballast{i}', bytes(1_000_000))) == 0
    set_limit(cluster, LIMIT)
    os.kill(starts(cluster, 'new')[-1], signal.SIGKILL)
    wait_for('the reason', lambda: 'until its record is stored' in cluster.run('explain', 'new', check=False).stdout,
             interval=0.3)
    wait_for('the health line', lambda: 'NotStored' in health(cluster), interval=0.3)
    client = connect(cluster)
    for i in range(40):
        client.call(DELETE, text(f'/ballast{i}') + ANY_VERSION)
    wait_for('the task is replaced', lambda: len(starts(cluster, 'new')) > 1, timeout=60)


def main():
    options = parse_options()
    with Cluster(options.synod, coordinators=1, masters=1, agents=1) as cluster:
        os.chmod(cluster.directory, 0o755)
        set_limit(cluster, LIMIT)
        wait_for('health', lambda: health(cluster).startswith('Healthy'), timeout=60, interval=0.3)
        deploy(cluster, 'web')
        run_checks(options, cluster, secrets_stop_before_the_limit, clients_do_not_get_past_the_limit,
                   apps_heal_and_leaders_are_elected, an_app_that_cannot_be_stored_says_so)


if __name__ == '__main__':
    main()
