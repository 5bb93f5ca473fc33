#!/usr/bin/python3
"""What operators do with etcd, done to `synod etcd` with etcd's tools.

    etcd_runbooks.py --synod PROGRAM [--only NAME,...]
"""
import json
import select
import socket
import subprocess
import time

from etcd_api import refused
from etcd_cluster import each_with_a_cluster
from etcd_servers import Refused, b64, eventually
from reported import parse_options, run_checks


def maintenance_calls_take_urls_as_endpoints(cluster):
    # https://github.com/etcd-io/etcd/issues/13192
    cluster.start([1])
    for command in ('endpoint status', 'endpoint hashkv', 'defrag'):
        assert cluster.url(1) in cluster.etcdctl(1, *command.split(), '--cluster')


def enable_authentication(cluster, n):
    for command in ('user add root:secret', 'role add root', 'user grant-role root root', 'auth enable'):
        cluster.etcdctl(n, *command.split())


def a_token_lives_while_it_is_used(cluster):
    # https://github.com/kragniz/python-etcd3/issues/1227
    cluster.start([1], '--auth-token-ttl=4')
    enable_authentication(cluster, 1)
    idle, busy = (cluster.gateway(1, cluster.gateway(1).call('auth/authenticate', name='root', password='secret')
                                  ['token']) for _ in range(2))
    expired = time.monotonic() + 5
    while time.monotonic() < expired:
        assert busy.get('a') is None
        time.sleep(0.1)
    refused(16, 'invalid auth token', idle.get, 'a')
    busy.call('auth/user/changepw', name='root', password='other')
    refused(16, 'invalid auth token', busy.get, 'a')


def systemd_is_notified_once_there_is_a_quorum(cluster):
    with socket.socket(type=socket.SOCK_DGRAM, family=socket.AF_UNIX) as first, \
            socket.socket(type=socket.SOCK_DGRAM, family=socket.AF_UNIX) as second:
        first.bind(f'{cluster.directory}/notify')
        second.bind(f'\0{cluster.directory}')
        cluster.launch(1, *cluster.flags(1, [1, 2]), env={'NOTIFY_SOCKET': f'{cluster.directory}/notify'})
        eventually('it listens', lambda: cluster.gateway(1).page('/version')[0] == 200)
        assert not select.select([first], [], [], 0)[0]
        cluster.launch(2, *cluster.flags(2, [1, 2]), env={'NOTIFY_SOCKET': f'@{cluster.directory}'})
        for n, systemd in ((1, first), (2, second)):
            systemd.settimeout(30)
            assert systemd.recv(100) == b'READY=1'
            assert cluster.gateway(n).page('/health')[0] == 200


def an_import_drops_a_permission_that_covers_no_key(cluster):
    cluster.processes[1] = subprocess.Popen(
        ['etcd', *cluster.flags(1, [1]), '--advertise-client-urls', cluster.url(1), '--listen-peer-urls',
         cluster.peer_url(1), '--initial-advertise-peer-urls', cluster.peer_url(1)], stderr=subprocess.DEVNULL)
    eventually('etcd is healthy', lambda: cluster.gateway(1).page('/health')[0] == 200)
    cluster.etcdctl(1, 'role', 'add', 'r')
    cluster.etcdctl(1, 'role', 'grant-permission', 'r', 'read', 'kept')
    try:
        cluster.gateway(1).call('auth/role/grant', name='r', perm={'key': b64('/app/'), 'range_end': b64('/*')})
    except Refused:
        return print('this etcd rejects empty ranges itself')
    cluster.etcdctl(1, 'snapshot', 'save', f'{cluster.directory}/db')
    done = subprocess.run([cluster.synod, 'import', '--etcd', f'{cluster.directory}/db', '--to',
                           f'{cluster.directory}/m2'], capture_output=True, text=True, timeout=60)
    assert done.returncode == 0 and 'role "r": the permission from "/app/" to "/*"' in done.stderr, done
    cluster.start([2])
    assert cluster.gateway(2).call('auth/role/get', role='r')['perm'] == [{'key': b64('kept')}]


def the_gateway_reads_what_shell_scripts_send(cluster):
    cluster.start([1])
    gateway = cluster.gateway(1)
    gateway.call('kv/put', key='YQ==\n', value='dmFs\r\ndWU=\n')
    assert gateway.get('a') == 'value'
    requests = [{'create_request': {'key': b64(key)}, 'note': '}"{\\'} for key in 'ab']
    with gateway.send('POST', '/v3/watch', ''.join(json.dumps(one, indent=1) for one in requests)) as response:
        assert response.status == 200, response.read()
        assert [json.loads(response.readline())['result'].get('watch_id') for _ in requests] == [None, '1']
    with gateway.send('POST', '/v3/watch', '{}}') as response:
        assert response.status == 400


if __name__ == '__main__':
    options = parse_options()
    run_checks(options, options.synod, *each_with_a_cluster(
        maintenance_calls_take_urls_as_endpoints,
        a_token_lives_while_it_is_used,
        systemd_is_notified_once_there_is_a_quorum,
        an_import_drops_a_permission_that_covers_no_key,
        the_gateway_reads_what_shell_scripts_send,
    ))
