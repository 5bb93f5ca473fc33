#!/usr/bin/env python3
"""A change of hundreds of apps in one request: whoever looks sees all of it or nothing, also where the leading
scheduler is killed in the middle.

    whole_changes.py --synod build/synod
"""
import argparse
import http.client
import json
import os
import random
import signal
import sys
import threading
import time
import urllib.error
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402

APPS = 200


def ask(address, method, path, body=None):
    request = urllib.request.Request(f'http://{address}{path}', method=method,
                                     data=None if body is None else json.dumps(body).encode(),
                                     headers={'Content-Type': 'application/json'})
    with urllib.request.urlopen(request, timeout=30) as answer:
        return json.load(answer)


def group(version):
    return {'apps': [{'id': f'app-{i}', 'cmd': 'true', 'cpus': 0.01, 'mem': 8, 'instances': 0, 'env': {'V': version}}
                     for i in range(APPS)]}


def versions(cluster):
    """What the apps say, by whoever answers; None: nobody does."""
    for address in cluster.addresses('services'):
        try:
            apps = ask(address, 'GET', '/v2/groups/many')['apps']
            return [app['env']['V'] for app in apps]
        except urllib.error.HTTPError as refused:
            if refused.code == 404:
                return []
        except (OSError, http.client.HTTPException):
            continue
    return None


def is_whole(seen):
    return seen in (None, []) or (len(seen) == APPS and len(set(seen)) == 1)


def change(address, version, answers):
    try:
        ask(address, 'PUT', '/v2/groups/many?force=true', group(version))
        answers.append(version)
    except (OSError, http.client.HTTPException):
        pass  # it was killed before it could answer


def play(cluster, version, delay):
    leader = wait_for('a leader and a standby', lambda: leader_with_standby(cluster))
    pid = next(p['pid'] for p in cluster.of_role('services') if p['address'] == leader)
    answers = []
    asking = threading.Thread(target=change, args=(leader, version, answers))
    asking.start()
    time.sleep(delay)
    os.kill(pid, signal.SIGKILL)
    asking.join()
    wait_for('the next one', lambda: leading(cluster) not in (None, leader))
    seen = wait_for('its answer', lambda: versions(cluster))
    if not is_whole(seen):
        raise Failed(f'killed after {delay * 1000:.0f} ms: {len(seen)} apps, of {sorted(set(seen))}')
    if answers and set(seen) != {version}:
        raise Failed(f'{version} was answered, and is {set(seen)} now')
    return set(seen) == {version}


def leading(cluster):
    for address in cluster.addresses('services'):
        try:
            return ask(address, 'GET', '/v2/leader')['leader']
        except (OSError, http.client.HTTPException):
            continue
    return None


def leader_with_standby(cluster):
    """Without a standby, the killed leader may be restarted and elected again."""
    try:
        leaders = {ask(address, 'GET', '/v2/leader')['leader'] for address in cluster.addresses('services')}
    except (OSError, http.client.HTTPException):
        return None
    return leaders.pop() if len(leaders) == 1 else None


def long_lists_are_handed_on(cluster):
    """By a scheduler that does not lead, though they are longer than a request may be."""
    leader = wait_for('a leader', lambda: leading(cluster))
    for i in range(30):
        ask(leader, 'PUT', f'/v2/apps/long/a{i}', {'cmd': 'true', 'instances': 0,
                                                   'env': {name: 'x' * 100_000 for name in 'ABC'}})
    other = next(address for address in cluster.addresses('services') if address != leader)
    listed = ask(other, 'GET', '/v2/apps?id=/long')['apps']
    if len(listed) != 30:
        raise Failed(f'{len(listed)} apps of 30')
    ask(leader, 'DELETE', '/v2/groups/long?force=true')


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--seed', type=int, default=random.randrange(10 ** 6))
    parser.add_argument('--rounds', type=int, default=6)
    options = parser.parse_args()
    print(f' seed {options.seed}')
    chance = random.Random(options.seed)
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=2) as cluster:
        long_lists_are_handed_on(cluster)
        leader = wait_for('a leader', lambda: leading(cluster))
        began = time.monotonic()
        halves = []
        asking = threading.Thread(target=change, args=(leader, 'first', []))
        asking.start()
        while asking.is_alive():
            seen = versions(cluster)
            halves += [] if is_whole(seen) else [seen]
        took = time.monotonic() - began
        if halves or not is_whole(versions(cluster)):
            raise Failed(f'half of a change was seen: {halves[0]}')
        print(f' {APPS} apps in {took:.2f} s, and nobody saw a part of them', flush=True)
        done = [play(cluster, f'v{i}', chance.uniform(0, 1.2 * took)) for i in range(options.rounds)]
        print(f' leaders killed in the middle of {len(done)} changes: {sum(done)} were done, the others left no trace')
    print('whole_changes: ok')


if __name__ == '__main__':
    main()
