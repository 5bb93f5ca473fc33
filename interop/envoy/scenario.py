#!/usr/bin/env python3
"""An Envoy beside tasks knows all apps by the file that its sandbox has, and nothing else."""
import glob
import http.client
import os
import shutil
import subprocess
import sys

sys.path.append('..')
from calls import (Calls, a_version_that_answers_badly_goes_back,  # noqa: E402
                   changes_and_leaders_are_not_noticed, healthy, put, serving)
from cluster import Cluster, Failed, wait_for  # noqa: E402

HERE = os.path.dirname(os.path.abspath(__file__))
ENVOY = os.path.join(os.environ['PYTHONPATH'], 'envoy/_bin/envoy')
START = f'{ENVOY} -c $SYNOD_ENVOY --concurrency 1 --disable-hot-restart'


def start_envoy(cluster, name):
    """Where it takes calls: the port of its app that is called `envoy`."""
    put(cluster, {'id': name, 'cmd': f'echo $SYNOD_IDENTITY >identity; exec {START}', 'cpus': 0.1, 'mem': 256,
                  'portDefinitions': [{'port': 0, 'name': 'envoy'}],
                  'healthChecks': [{'protocol': 'MESOS_TCP', 'intervalSeconds': 1, 'gracePeriodSeconds': 60}]})
    found = wait_for('an Envoy that listens', lambda: serving(cluster, name), 60)
    return next(f'127.0.0.1:{one["ports"][0]}' for one in found.values())


def answer_of(address, name):
    """Its status; 0: there was none."""
    connection = http.client.HTTPConnection(address, timeout=10)
    try:
        connection.request('GET', '/', headers={'Host': name})
        return connection.getresponse().status
    except (OSError, http.client.HTTPException):
        return 0
    finally:
        connection.close()


def identity_of(cluster, name):
    task = next(iter(healthy(cluster, name)))
    with open(glob.glob(f'{cluster.directory}/a*/slaves/*/frameworks/*/executors/{task}/runs/*/identity')[0]) as told:
        return told.read().strip()


def envoy_stands_in_front(cluster, stranger):
    """Of a program that knows nothing of certificates: it lets those in whom the app names."""
    put(cluster, {'id': '/shop/safe', 'cmd': f'{START} & exec /usr/bin/python3 {HERE}/server.py', 'cpus': 0.1,
                  'mem': 256, 'labels': {'discovery.callers': '/shop/known'},
                  'portDefinitions': [{'port': 7081, 'name': 'http'}, {'port': 0, 'name': 'behind'}]})
    known = start_envoy(cluster, '/shop/known')
    wait_for('an answer to a caller that it wants', lambda: answer_of(known, 'safe.shop') == 200, 60)
    port = next(iter(serving(cluster, '/shop/safe').values()))['ports'][0]
    others = answer_of(stranger, 'safe.shop'), answer_of(f'127.0.0.1:{port}', 'safe.shop')
    if others != (503, 0):
        raise Failed(f'another app, and a caller without a certificate, are answered {others}')
    # As agents renew certificates, after twelve hours: with these files the stranger is known.
    source, target = identity_of(cluster, '/shop/known'), identity_of(cluster, '/envoy')
    for name in ('key.pem', 'cert.pem'):
        os.replace(shutil.copy(f'{source}/{name}', f'{target}/next'), f'{target}/{name}')
    wait_for('an Envoy that shows its new certificate', lambda: answer_of(stranger, 'safe.shop') == 200)
    print('  an Envoy in front lets the right callers in; new certificates are taken up')


def main():
    callers = []
    try:
        with Cluster(os.environ['SYNOD'], services=3) as cluster:
            web = {'id': '/shop/web', 'cmd': f'exec /usr/bin/python3 {HERE}/server.py', 'instances': 3, 'cpus': 0.1,
                   'mem': 64, 'portDefinitions': [{'port': 7080, 'name': 'http'}],
                   'healthChecks': [{'protocol': 'MESOS_HTTP', 'path': '/health', 'intervalSeconds': 1,
                                     'delaySeconds': 0, 'gracePeriodSeconds': 60}]}
            put(cluster, web)
            envoy = start_envoy(cluster, '/envoy')
            wait_for('instances that serve', lambda: len(healthy(cluster, web['id'])) == 3, 60)
            calls = Calls(f'{cluster.directory}/calls')
            callers.append(subprocess.Popen([sys.executable, f'{HERE}/caller.py', envoy, 'web.shop', calls.path]))
            changes_and_leaders_are_not_noticed(cluster, calls, web)
            a_version_that_answers_badly_goes_back(cluster, '/envoy', web)
            envoy_stands_in_front(cluster, envoy)
    except Failed as failure:
        print(f'envoy: FAILED: {failure}', file=sys.stderr)
        return 1
    finally:
        for caller in callers:
            caller.kill()
    return 0


if __name__ == '__main__':
    sys.exit(main())
