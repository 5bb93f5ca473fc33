"""A program of Spring calls an app that knows nothing of Spring, while that changes; and one that registers itself and
is killed.
"""
import json
import os
import signal
import subprocess
import sys
import time
import urllib.error
import urllib.request

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, '../../test/system'))
sys.path.append(os.path.join(HERE, '..'))
from calls import Caller, change  # noqa: E402
from cluster import Cluster, Failed, wait_for  # noqa: E402
from names import SERVER  # noqa: E402

SPRING = ('exec java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx200m callers.App '
          '--server.port={port} --server.address=127.0.0.1 --spring.application.name={name} '
          '--spring.cloud.zookeeper.connect-string={zk} '
          '--spring.cloud.zookeeper.discovery.register={registers} '
          '--spring.cloud.zookeeper.discovery.instance-host=127.0.0.1 '
          '--spring.cloud.loadbalancer.cache.ttl=1s')


def ask(port, path):
    """Status and text; (0, '') if nobody answers."""
    try:
        with urllib.request.urlopen(f'http://127.0.0.1:{port}{path}', timeout=20) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, ''
    except OSError:
        return 0, ''


def put(cluster, app):
    path = os.path.join(cluster.directory, 'app.json')
    with open(path, 'w', encoding='utf-8') as out:
        json.dump(app, out)
    return subprocess.Popen([cluster.synod, 'apply', '--dir', cluster.directory, path], stdout=subprocess.DEVNULL)


def web(edition):
    return {'id': '/shop/web', 'cmd': SERVER, 'cpus': 0.1, 'mem': 32, 'instances': 2, 'env': {'EDITION': str(edition)},
            'portDefinitions': [{'port': 0, 'name': 'http'}],
            'labels': {'discovery.zookeeper': '/services', 'discovery.drain': '4s'},
            'healthChecks': [{'protocol': 'MESOS_HTTP', 'path': '/', 'intervalSeconds': 1, 'delaySeconds': 0,
                              'gracePeriodSeconds': 60}]}


def calls_go_on(cluster, port):
    """The app changes; its callers remember addresses for a second."""
    with Caller('Spring', lambda: f'http://127.0.0.1:{port}/call/web.shop') as caller:
        change(cluster, web(1))
        caller.demand_none_failed()


def the_dead_are_forgotten(cluster, port, zk):
    """Two instances that register themselves; one is killed."""
    command = SPRING.format(port='$PORT0', name='twins', zk=zk, registers='true')
    put(cluster, {'id': '/twins', 'cmd': command, 'cpus': 0.5, 'mem': 400, 'instances': 2,
                  'portDefinitions': [{'port': 0}], 'backoffSeconds': 60,
                  'env': {'CLASSPATH': os.environ['CLASSPATH']}}).wait()

    def found():
        return json.loads(ask(port, '/found/twins')[1] or '[]')
    wait_for('both twins', lambda: len(found()) == 2, timeout=240, interval=0.5)
    with urllib.request.urlopen(f'http://{cluster.addresses("agent")[0]}/synod/v1/agent', timeout=10) as answer:
        tasks = json.load(answer)['tasks']
    for address in cluster.addresses('agent')[1:]:
        with urllib.request.urlopen(f'http://{address}/synod/v1/agent', timeout=10) as answer:
            tasks += json.load(answer)['tasks']
    os.kill(next(task['pid'] for task in tasks if task['id'].startswith('twins.')), signal.SIGKILL)
    began, calls, failed = time.monotonic(), 0, 0
    while time.monotonic() - began < 15:
        failed += ask(port, '/call/twins')[0] != 200
        calls += 1
        time.sleep(0.05)
    print(f' {failed} of {calls} requests failed within 15 s after a death', flush=True)
    # Callers remember it for a second; without help it would be for half a minute.
    if failed > calls / 10 + 2:
        raise Failed(f'{failed} of {calls} calls went to the dead one')


def main():
    with Cluster(os.environ.get('SYNOD', os.path.join(HERE, '../../build/synod')), services=3) as cluster:
        zk = ','.join(cluster.addresses('coordinator'))
        put(cluster, web(1)).wait()
        port = cluster.base_port + 44
        with open(os.path.join(cluster.directory, 'spring.log'), 'w', encoding='utf-8') as log:
            spring = subprocess.Popen(SPRING.format(port=port, name='caller', zk=zk, registers='false'), shell=True,
                                      stdout=log, stderr=log)
        try:
            wait_for('Spring to call the app', lambda: ask(port, '/call/web.shop') == (200, '1'), timeout=240,
                     interval=0.5)
            calls_go_on(cluster, port)
            the_dead_are_forgotten(cluster, port, zk)
        finally:
            spring.terminate()
            spring.wait()
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'spring: {failed}')
