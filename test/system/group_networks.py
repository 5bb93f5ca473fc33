#!/usr/bin/env python3
"""Tasks of a group reach each other at 127.0.0.1, and ports of the machine lead to them.

    group_networks.py --synod build/synod

Runs in a network and among mounts of its own. Ends with 77 where containers have no networks.
"""
import argparse
import os
import sys
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for, why_no_images  # noqa: E402
from image_registry import Image, Registry, shell_files  # noqa: E402
from image_tasks import SERVER  # noqa: E402
from marathon_pods import Marathon  # noqa: E402
from namespaces import run  # noqa: E402
from offers import Offers, scalar  # noqa: E402
from sandboxes import Agent  # noqa: E402

SKIPPED = 77
ASK = '''import sys, time, urllib.request
for _ in range(200):
    try:
        print(urllib.request.urlopen('http://127.0.0.1:%s/' % sys.argv[1]).read().decode())
        sys.exit(0)
    except OSError:
        time.sleep(0.1)
sys.exit(1)'''


def ports_of(ports):
    return {'name': 'ports', 'type': 'RANGES', 'ranges': {'range': [{'begin': port, 'end': port} for port in ports]}}


def task(offer, name, *resources, **more):
    return {'name': name, 'task_id': {'value': name}, 'agent_id': offer['agent_id'],
            'resources': [scalar('cpus', 0.1), scalar('mem', 32), *resources], **more}


def group(offer, framework, name, mappings, executor_ports, *tasks):
    network = {'name': 'mesos-bridge', 'port_mappings': [
        {'host_port': outside, 'container_port': inside, 'protocol': 'tcp'} for outside, inside in mappings]}
    held = [ports_of(executor_ports)] if executor_ports else []
    return 'LAUNCH_GROUP', {
        'executor': {'type': 'DEFAULT', 'executor_id': {'value': name},
                     'framework_id': {'value': framework.framework_id},
                     'container': {'type': 'MESOS', 'network_infos': [network]},
                     'resources': [scalar('cpus', 0.1), scalar('mem', 32), scalar('disk', 10), *held]},
        'task_group': {'tasks': list(tasks)}}


def free_ports(offer, count):
    ports = next(r for r in offer['resources'] if r['name'] == 'ports')['ranges']['range'][0]
    return [ports['begin'] + i for i in range(count)]


def read(port):
    try:
        with urllib.request.urlopen(f'http://127.0.0.1:{port}/', timeout=5) as answer:
            return answer.read().decode()
    except OSError:
        return None


def commands_share_a_network(framework, agent):
    offer = framework.next_offer()
    own, shared = free_ports(offer, 2)
    serve = ('test "$(id -un)" = root && test -n "$HOME" && echo hello >index.html && '
             'exec /usr/bin/python3 -m http.server 80')
    framework.accept(offer, group(
        offer, framework, 'bare', [(own, 80), (shared, 80)], [shared],
        task(offer, 'serves', ports_of([own]), command={'value': serve},
             health_check={'type': 'HTTP', 'http': {'port': 80}, 'delay_seconds': 0, 'interval_seconds': 0.2}),
        task(offer, 'asks', command={'shell': False, 'value': '/usr/bin/python3',
                                     'arguments': ['python3', '-c', ASK, '80']})))
    framework.state('asks', 'TASK_FINISHED')
    status = wait_for('its health', lambda: framework.statuses['serves'].get('healthy')
                      and framework.statuses['serves'])
    network, = status['container_status']['network_infos']
    told = {mapping['host_port'] for mapping in network['port_mappings']}
    if told != {own, shared} or network['ip_addresses'][0]['ip_address'] == '127.0.0.1':
        raise Failed(f'what is told of the network: {network}')
    for port in (own, shared):
        wait_for(f'port {port} to lead in', lambda port=port: read(port) == 'hello\n')
    agent.restart()  # and a task that comes later finds the others all the same
    offer = framework.next_offer()
    framework.accept(offer, group(
        offer, framework, 'bare', [(own, 80), (shared, 80)], [shared],
        task(offer, 'later', command={'shell': False, 'value': '/usr/bin/python3',
                                      'arguments': ['python3', '-c', ASK, '80']})))
    framework.state('later', 'TASK_FINISHED')
    framework.call({'type': 'KILL', 'kill': {'task_id': {'value': 'serves'}}})
    framework.state('serves', 'TASK_KILLED')
    wait_for('its network to go', lambda: 'synod' not in run('ip', 'netns') + run('ip', 'link'))


def images_share_a_network(framework, registry):
    registry.push('team/server', '1', Image({'Entrypoint': ['/usr/bin/perl', '/server']},
                                            [{**shell_files('perl', 'sleep'), '/server': SERVER}]))
    image = {'type': 'MESOS', 'mesos': {'image': {'type': 'DOCKER', 'docker': {
        'name': f'{registry.host}/team/server:1'}}}}
    offer = framework.next_offer()
    port, = free_ports(offer, 1)
    framework.accept(offer, group(
        offer, framework, 'boxed', [(port, 80)], [],
        task(offer, 'boxed-serves', ports_of([port]), container=image,
             command={'shell': False, 'arguments': ['boxed', 'boxed']}),
        task(offer, 'boxed-asks', command={'shell': False, 'value': '/usr/bin/python3',
                                           'arguments': ['python3', '-c', ASK, '80']})))
    framework.state('boxed-asks', 'TASK_FINISHED')
    wait_for('its port', lambda: read(port) == 'boxed\n')
    framework.call({'type': 'KILL', 'kill': {'task_id': {'value': 'boxed-serves'}}})
    framework.state('boxed-serves', 'TASK_KILLED')


def pods_share_a_network(cluster):
    marathon = Marathon(cluster)
    ask = f'/usr/bin/python3 -c "{ASK}" 80 && exec sleep 1000'
    serve = 'echo $EP_CONTAINER_WEB $ENDPOINT_WEB >index.html; exec /usr/bin/python3 -m http.server 80'
    small = {'cpus': 0.1, 'mem': 32}
    status, told, _ = marathon.ask('POST', 'pods', {
        'id': '/team/pair', 'networks': [{'mode': 'container/bridge'}], 'containers': [
            {'name': 'web', 'exec': {'command': {'shell': serve}}, 'resources': small,
             'endpoints': [{'name': 'web', 'containerPort': 80, 'hostPort': 0}],
             'healthCheck': {'http': {'endpoint': 'web'}, 'intervalSeconds': 1, 'delaySeconds': 0}},
            {'name': 'asks', 'exec': {'command': {'shell': ask}}, 'resources': small}]})
    if status != 201:
        raise Failed(f'the pod: {status} {told}')
    instance, = marathon.stable()
    web = next(c for c in instance['containers'] if c['name'] == 'web')
    port = web['endpoints'][0]['allocatedHostPort']
    wait_for('the port of the pod', lambda: read(port) == '80 80\n')
    marathon.ask('DELETE', 'pods/team/pair')


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    if os.geteuid() == 0 and 'OWN_NETWORK' not in os.environ:
        os.environ['OWN_NETWORK'] = 'yes'
        os.environ['PATH'] += ':/usr/sbin:/sbin'
        # Named networks are files of the whole machine: other tests, and earlier runs, have some too.
        script = 'ip link set lo up && mkdir -p /run/netns && mount -t tmpfs netns /run/netns && exec "$@"'
        os.execvp('unshare', ['unshare', '--net', '--mount', 'sh', '-c', script, 'sh', sys.executable, '-B',
                              *sys.argv])
    registry = Registry()
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1, no_restart='true') as cluster:
        why_not = why_no_images(cluster.addresses('agent'))
        if why_not:
            print(f' group_networks: skipped: {why_not}')
            return SKIPPED
        agent = Agent(cluster)
        framework = Offers(cluster.addresses('master'), '*').start()
        try:
            commands_share_a_network(framework, agent)
            images_share_a_network(framework, registry)
            framework.call({'type': 'TEARDOWN'})  # which gives back what it was offered
            pods_share_a_network(cluster)
        finally:
            framework.stop()
            agent.kill()
            registry.close()
    return 0


if __name__ == '__main__':
    sys.exit(main())
