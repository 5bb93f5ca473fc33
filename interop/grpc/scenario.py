#!/usr/bin/env python3
"""Apps that speak gRPC are called by their names, from a task that was told nothing but where its bootstrap file is."""
import json
import os
import sys

sys.path.append('..')
from calls import (Calls, a_version_that_answers_badly_goes_back,  # noqa: E402
                   changes_and_leaders_are_not_noticed, healthy, put)
from cluster import Cluster, Failed, wait_for, why_no_images  # noqa: E402
from image_registry import Image, Registry, shell_files  # noqa: E402

HERE = os.path.dirname(os.path.abspath(__file__))
PYTHON = os.path.realpath(sys.executable)  # grpcio is compiled for this one
ENVIRONMENT = {'PYTHONPATH': os.environ['PYTHONPATH']}


def app(name, command, instances, **more):
    return {'id': name, 'cmd': f'exec {PYTHON} {command}', 'instances': instances, 'cpus': 0.1, 'mem': 64,
            'env': ENVIRONMENT, **more}


def apps_know_their_callers(cluster):
    """By certificates that nobody had to make: both sides know each other's name, and strangers are refused."""
    secured = {'env': {**ENVIRONMENT, 'SECURED': '1'}}
    put(cluster, app('/shop/safe', f'{HERE}/server.py', 1, labels={'discovery.callers': '/shop/known'},
                     portDefinitions=[{'port': 7081}], **secured))
    wait_for('an instance with a certificate', lambda: healthy(cluster, '/shop/safe'), 60)
    told = {}
    for name in ('known', 'stranger'):
        calls = Calls(f'{cluster.directory}/{name}')
        put(cluster, app(f'/shop/{name}', f'{HERE}/caller.py xds:///safe.shop {calls.path}', 1, **secured))
        told[name] = wait_for('an end of a secured call', lambda: next(
            (line[2] for line in calls.lines() if 'UNAVAILABLE' not in line[2]), None), 60)
    if not told['known'].endswith(' spiffe://synod/app/shop/known') or 'PERMISSION_DENIED' not in told['stranger']:
        raise Failed(f'secured calls: {told}')


def only_a_route_repeats_a_call(cluster):
    put(cluster, app('/shop/busy', f'{HERE}/server.py', 1, env={**ENVIRONMENT, 'EDITION': 'unavailable'},
                     portDefinitions=[{'port': 7082, 'name': 'grpc'}]))
    calls = Calls(f'{cluster.directory}/busy')
    put(cluster, app('/asks-busy', f'{HERE}/caller.py xds:///busy.shop {calls.path}', 1))

    def attempts_of_a_call():
        numbers = [int(who.split('#')[1]) for _, _, who in calls.lines()[-2:] if '#' in who]
        return numbers[1] - numbers[0] if len(numbers) == 2 else 0
    if (attempts := wait_for('calls that reach the server', attempts_of_a_call, 60)) != 1:
        raise Failed(f'the server has seen one call {attempts} times')
    service = {'name': 'busy', 'port': 7082}
    with open(path := f'{cluster.directory}/route.json', 'w', encoding='utf-8') as out:
        json.dump({'apiVersion': 'gateway.networking.k8s.io/v1', 'kind': 'HTTPRoute',
                   'metadata': {'name': 'busy', 'namespace': 'shop'},
                   'spec': {'parentRefs': [{'kind': 'Service', 'group': '', **service}], 'rules': [
                       {'matches': [{'method': 'POST'}], 'backendRefs': [service], 'retry': {'attempts': 2}}]}}, out)
    cluster.run('apply', path)
    wait_for('the retries of the route', lambda: attempts_of_a_call() == 3, 60)
    cluster.run('delete', 'asks-busy')


def tasks_in_images_find_apps(cluster):
    """With the machine's network and with one of their own. The image is a shell that sees this machine's programs."""
    why_not = why_no_images(cluster.addresses('agent')[:1])
    if why_not:
        print(f'  images are not tried: {why_not}')
        return
    registry = Registry()
    registry.push('team/shell', '1', Image({'Cmd': ['/bin/sh']}, [shell_files()]))
    out = f'{cluster.directory}/out'
    os.makedirs(out)
    seen = [{'hostPath': path, 'containerPath': path, 'mode': 'RO'}
            for path in {'/usr', os.path.realpath(sys.base_prefix), HERE, ENVIRONMENT['PYTHONPATH']}]
    seen.append({'hostPath': out, 'containerPath': out, 'mode': 'RW'})
    for network in ('HOST', 'BRIDGE'):
        calls = Calls(f'{out}/{network}')
        put(cluster, app(f'/in-{network.lower()}', f'{HERE}/caller.py xds:///web.shop {calls.path}', 1, container={
            'type': 'DOCKER', 'volumes': seen,
            'docker': {'image': f'{registry.host}/team/shell:1', 'network': network}},
            env={**ENVIRONMENT, 'LD_LIBRARY_PATH': '/usr/lib/x86_64-linux-gnu'}))
        wait_for(f'an answer to a container with the network {network}', lambda: calls.answered_since(0), 60)


def main():
    try:
        with Cluster(os.environ['SYNOD'], services=3) as cluster:
            web = app('/shop/web', f'{HERE}/server.py', 3, portDefinitions=[{'port': 7080, 'name': 'grpc'}],
                      healthChecks=[{'protocol': 'MESOS_TCP', 'intervalSeconds': 1, 'delaySeconds': 0,
                                     'gracePeriodSeconds': 60}])
            put(cluster, web)
            calls = Calls(f'{cluster.directory}/calls')
            # Nobody of that name: callers hear it at once, and not at the end of their patience.
            nobody = Calls(f'{cluster.directory}/nobody')
            put(cluster, app('/nobody-calls', f'{HERE}/caller.py xds:///nobody {nobody.path}', 1))
            wait_for('instances that serve', lambda: len(healthy(cluster, web['id'])) == 3, 60)
            put(cluster, app('/caller', f'{HERE}/caller.py xds:///web.shop {calls.path}', 1))
            changes_and_leaders_are_not_noticed(cluster, calls, web)
            a_version_that_answers_badly_goes_back(cluster, '/caller', web)
            only_a_route_repeats_a_call(cluster)
            apps_know_their_callers(cluster)
            tasks_in_images_find_apps(cluster)
            lines = wait_for('calls of nobody', nobody.lines)
            slowest = max(float(took) for _, took, _ in lines)
            if not all(who.startswith('FAILED') for _, _, who in lines) or slowest > 2:
                raise Failed(f'calls of nobody: {nobody.lines()[:3]}, the slowest took {slowest} s')
    except Failed as failure:
        print(f'grpc: FAILED: {failure}', file=sys.stderr)
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
