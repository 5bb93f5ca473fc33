#!/usr/bin/env python3
"""What operators do with etcd, done to `synod etcd` with etcd's tools.

    etcd_runbooks.py --synod PROGRAM [--only NAME,...]
"""
import json
import pathlib
import select
import shutil
import socket
import ssl
import subprocess
import time

import h2.connection
import h2.events

from etcd_api import refused
from etcd_cluster import each_with_a_cluster
from etcd_servers import Certificates, Gateway, Refused, b64, eventually
from reported import parse_options, run_checks


def maintenance_calls_take_urls_as_endpoints(cluster):
    # https://github.com/etcd-io/etcd/issues/13192
    cluster.start([1])
    for command in ('endpoint status', 'endpoint hashkv', 'defrag'):
        assert cluster.url(1) in cluster.etcdctl(1, *command.split(), '--cluster')


def the_survivor_of_a_lost_quorum_is_saved_and_continues(cluster):
    cluster.start([1, 2, 3])
    cluster.gateway(2).put('key', 'precious')
    for n in 1, 3:
        cluster.kill(n)
    cluster.etcdctl(2, 'snapshot', 'save', f'{cluster.directory}/saved')
    assert b'precious' in pathlib.Path(cluster.directory, 'saved').read_bytes()
    revisions = []
    for _ in range(2):
        cluster.kill(2)
        cluster.launch(2, *cluster.flags(2, [1, 2, 3]), '--force-new-cluster')
        cluster.wait(2)
        assert cluster.gateway(2).get('key') == 'precious'
        revisions.append(cluster.gateway(2).put('other', 'x'))
    assert revisions[1] == revisions[0] + 1, 'a flag that stays must not recover again'
    assert '1 etcd keys at revision 2' in pathlib.Path(cluster.directory, 'm2/recover.log').read_text()
    plain, raised = (int(subprocess.check_output(
        [cluster.synod, 'import', '--etcd=saved', f'--to=new{by}', '--id=1', f'--bump-revision={by}'], text=True,
        cwd=cluster.directory).split('at revision ')[1].split(';')[0]) for by in (0, 1000))
    assert raised == plain + 1000


def a_majority_starts_a_cluster_on_request(cluster):
    for n in 1, 2:
        cluster.launch(n, *cluster.flags(n, [1, 2, 3]), '--initial-cluster-state=new')
    eventually('both wait', lambda: all('waiting to bootstrap' in cluster.log(n) for n in (1, 2)))
    assert 'm3 did not answer' in cluster.log(2) and 'in the data directory of m1' in cluster.log(2), cluster.log(2)
    cluster.kill(1)
    pathlib.Path(cluster.directory, 'm1/initialize').touch()
    cluster.launch(1, *cluster.flags(1, [1, 2, 3]))
    cluster.wait(1, 2)


def a_survivor_outlasts_two_members_that_start_empty(cluster):
    cluster.start([1, 2, 3])
    cluster.gateway(3).put('key', 'precious')
    for n in 1, 2, 3:
        cluster.kill(n)
    for n in 1, 2:
        shutil.rmtree(f'{cluster.directory}/m{n}')
        pathlib.Path(cluster.directory, f'm{n}.log').unlink()
        cluster.launch(n, *cluster.flags(n, [1, 2, 3]), '--initial-cluster-state=new')
    eventually('m1 has heard m2 and waits', lambda: 'no response from nodes 3' in cluster.log(1))
    assert 'etcd_server_has_leader 0' in cluster.gateway(1).page('/metrics')[1], 'etcd serves an empty cluster here'
    cluster.launch(3, *cluster.flags(3, [1, 2, 3]), '--force-new-cluster')
    cluster.wait(3)
    assert cluster.gateway(3).get('key') == 'precious'


def probes_and_older_paths_work(cluster):
    cluster.start([1])
    assert '[+]linearizable_read ok' in str(cluster.gateway(1).page('/readyz?verbose')[1])
    assert 'etcd_server_proposals_committed_total' in str(cluster.gateway(1).page('/metrics')[1])
    subprocess.run(['curl', '-fsS', '--noproxy', '*', '-d', '{}', f'{cluster.url(1)}/v3beta/kv/lease/leases'],
                   check=True, stdout=subprocess.DEVNULL)


def status_and_doctor_show_quorum_quota_and_alarm(cluster):
    def says(code, text, *words):
        out = subprocess.run([cluster.synod, *words], capture_output=True, text=True, timeout=60)
        return out.returncode == code and text in out.stdout
    cluster.start([1, 2, 3], '--quota-backend-bytes=100000')
    eventually('health', lambda: says(0, 'Healthy', 'doctor', '--dir', f'{cluster.directory}/m1'))
    assert says(0, 'is the leader', 'status', '--etcd', cluster.url(1))
    refused(8, 'space exceeded', cluster.gateway(1).put, 'large', 'x' * 200000)
    assert says(1, 'NOSPACE', 'doctor', '--etcd', cluster.url(1))
    cluster.kill(3)
    eventually('the loss', lambda: says(0, 'm3 is unreachable', 'status', '--etcd', cluster.url(1)))
    cluster.kill(2)
    eventually('no quorum', lambda: says(3, 'no quorum', 'status', '--etcd', cluster.url(1)))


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


def the_flags_of_kubeadm_and_kubespray_start_a_member(cluster):
    certificates = Certificates(f'{cluster.directory}/tls')
    certificate, key = certificates.issue('member')
    secure = [cluster.url(n).replace('http', 'https') for n in (1, 2)]
    cluster.launch(1, f'-listen-client-urls={cluster.url(3)},{",".join(secure)}', '-advertise-client-urls',
                   ','.join(secure), '--listen-metrics-urls', cluster.url(4), f'--cert-file={certificate}',
                   f'--key-file={key}', f'--trusted-ca-file={certificates.authority}', '--log-level=warn',
                   '--experimental-initial-corrupt-check=true', '--experimental-watch-progress-notify-interval=5s',
                   '--cipher-suites=TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305', '--max-request-bytes=33554432',
                   env={'ETCD_CLIENT_CERT_AUTH': 'True', 'ETCD_METRICS': 'basic', 'ETCD_PROXY': 'off',
                        'ETCD_ENABLE_V2': 'true', 'ETCD_UNSUPPORTED_ARCH': 'arm64'})
    eventually('it is healthy', lambda: cluster.gateway(4).page('/health')[0] == 200)
    tls = certificates.context((certificate, key))
    Gateway(cluster.base + 1, tls=tls).put('a', 'b')
    assert Gateway(cluster.base + 2, tls=tls).get('a') == cluster.gateway(3).get('a') == 'b'
    assert cluster.gateway(3).call('cluster/member/list')['members'][0]['clientURLs'] == secure
    assert Gateway(cluster.base + 2, tls=certificates.context(None)).page('/version')[0] == 0
    refused(5, 'Not Found', cluster.gateway(4).get, 'a')
    tls.maximum_version = ssl.TLSVersion.TLSv1_2
    for suite, status in (('CHACHA20', 200), ('AESGCM', 0)):
        tls.set_ciphers(suite)
        assert Gateway(cluster.base + 1, tls=tls).page('/version')[0] == status, suite
    log = cluster.log(1)
    assert 'ETCD_METRICS' in log and 'need no certificate' in log and ' info ' not in log, log


def a_configuration_file_replaces_the_flags(cluster):
    with open(f'{cluster.directory}/etcd.yml', 'w', encoding='utf-8-sig', newline='\r\n') as f:
        f.write(f"""name: 'one'\n\nwal-dir:\nlisten-client-urls: {cluster.url(1)}\nquota-backend-bytes: 0
proxy: 'off'\ndiscovery:\nforce-new-cluster: false\nlog-outputs: [stderr]\nauto-compaction-mode: revision
auto-compaction-retention: "1000"\nexperimental-watch-progress-notify-interval: 5000000000
client-transport-security:\n  cert-file:\n  client-cert-auth: false\n  auto-tls: false\n""")
    cluster.launch(1, '--config-file', 'etcd.yml', '--name=other')
    cluster.wait(1)
    with open(f'{cluster.directory}/one.etcd/etcd.zoo.cfg') as f:
        assert {'synod.etcd.historyRevisions=1000', 'synod.etcd.progressIntervalMs=5000'} <= set(f.read().split())
    assert '--name is ignored' in cluster.log(1)


def members_listen_on_addresses_and_are_listed_by_names(cluster):
    names = ','.join(f'm{n}={cluster.peer_url(n).replace("127.0.0.1", "localhost")}' for n in (1, 2))
    for n in (1, 2):
        cluster.launch(n, *cluster.flags(n, []), '--initial-cluster', names, '--listen-peer-urls', cluster.peer_url(n))
    cluster.wait(1, 2)


def all_problems_are_reported_at_once(cluster):
    with open(f'{cluster.directory}/etcd.yml', 'w') as f:
        f.write('log-level: loud\npeer-transport-security:\n  allowed-cn: [peer]\n')
    for flags, expected in (
            (['--data-dri=x', '--auto-tls', '--listen-client-urls=unix://a:1', '--max-txn-ops=many'],
             ['did you mean --data-dir', '--auto-tls is not supported', 'unix://a:1', '--max-txn-ops']),
            (['--config-file=etcd.yml'], ['etcd.yml:3: allowed-cn is not supported', 'etcd.yml:1: log-level']),
            (['--config-file=absent.yml'], ['absent.yml'])):
        done = subprocess.run([cluster.synod, 'etcd', *flags], env={}, capture_output=True, text=True, timeout=30,
                              cwd=cluster.directory)
        assert done.returncode == 2 and all(one in done.stderr for one in expected), done
    assert subprocess.check_output([cluster.synod, 'etcd', '--version'], text=True).startswith('etcd Version: 3.')


def the_member_list_has_the_configured_names_and_urls(cluster):
    cluster.start([1, 2, 3])
    expected = [f'{n}, started, m{n}, {cluster.peer_url(n)}, {cluster.url(n)}, false' for n in (1, 2, 3)]
    eventually('all are listed', lambda: cluster.etcdctl(2, 'member', 'list').splitlines() == expected)


def leadership_moves_to_the_member_that_is_named(cluster):
    cluster.start([1, 2, 3])
    for step in (1, 2, 2, 1):
        leader = cluster.leader()
        successor = (leader + step - 1) % 3 + 1
        refused(9, 'not leader', cluster.gateway(successor).call, 'maintenance/transfer-leadership', targetID=leader)
        cluster.etcdctl(leader, 'move-leader', str(successor))
        assert cluster.leader() == successor
    transfer = cluster.gateway(successor).call
    refused(9, 'bad leader transferee', transfer, 'maintenance/transfer-leadership', targetID=9)
    cluster.kill(leader)
    cluster.gateway(successor).put('a', 'b')
    term = transfer('maintenance/status')['raftTerm']
    refused(14, 'timed out', transfer, 'maintenance/transfer-leadership', targetID=leader)
    assert transfer('maintenance/status')['raftTerm'] == term


def the_series_of_etcds_alerts_move(cluster):
    def metric(series):
        lines = cluster.gateway(1).page('/metrics')[1].splitlines()
        return sum(float(line.rpartition(' ')[2]) for line in lines if line.startswith(series))

    def puts(code):
        return metric(f'grpc_server_handled_total{{grpc_code="{code}",grpc_method="Put",'
                      'grpc_service="etcdserverpb.KV",grpc_type="unary"}')
    cluster.start([1, 2])
    cluster.etcdctl(1, 'put', 'a', 'b')
    cluster.etcdctl(1, 'put', 'a', 'b', '--lease=7', succeeds=False)
    eventually('both calls are counted', lambda: (puts('OK'), puts('NotFound')) == (1, 1))
    eventually('a round trip', lambda: metric('etcd_network_peer_round_trip_time_seconds_count{To="2"}'))
    assert 1 << 20 < metric('process_resident_memory_bytes') < 1 << 32
    failures = metric('etcd_network_peer_sent_failures_total{To="2"}')
    cluster.kill(2)
    refused(14, 'timed out', cluster.gateway(1).put, 'a', 'c')
    eventually('the failure is counted',
               lambda: (metric('etcd_server_proposals_failed_total'), puts('Unavailable')) == (1, 1))
    assert metric('etcd_network_peer_sent_failures_total{To="2"}') > failures


def thousands_of_watches_share_a_connection(cluster):
    count = 3000
    cluster.start([1])
    client = h2.connection.H2Connection()
    client.initiate_connection()
    with socket.create_connection(('127.0.0.1', cluster.base + 1), timeout=60) as connection:
        def receive(wanted, data):
            """Until `wanted` streams have had that data."""
            received = {}
            while sum(data in one for one in received.values()) < wanted:
                connection.sendall(client.data_to_send())
                chunk = connection.recv(1 << 20)
                assert chunk, 'the connection was closed'
                for event in client.receive_data(chunk):
                    assert not isinstance(event, h2.events.StreamReset), event
                    if isinstance(event, h2.events.DataReceived):
                        received[event.stream_id] = received.get(event.stream_id, b'') + event.data
                        client.acknowledge_received_data(event.flow_controlled_length, event.stream_id)

        def call(method, message, ends):
            stream = client.get_next_available_stream_id()
            client.send_headers(stream, [(':method', 'POST'), (':scheme', 'http'), (':authority', '#initially=[a]'),
                                         (':path', f'/etcdserverpb.{method}'), ('content-type', 'application/grpc')])
            client.send_data(stream, len(message).to_bytes(5, 'big') + message, end_stream=ends)
        for _ in range(count):
            call('Watch/Watch', b'\x0a\x03\x0a\x01k', False)
        receive(count, b'\x18\x01')  # created
        call('KV/Put', b'\x0a\x01k\x12\x05value', True)
        receive(count, b'value')


if __name__ == '__main__':
    options = parse_options()
    run_checks(options, options.synod, *each_with_a_cluster(
        maintenance_calls_take_urls_as_endpoints,
        the_survivor_of_a_lost_quorum_is_saved_and_continues,
        a_majority_starts_a_cluster_on_request,
        a_survivor_outlasts_two_members_that_start_empty,
        probes_and_older_paths_work,
        status_and_doctor_show_quorum_quota_and_alarm,
        a_token_lives_while_it_is_used,
        systemd_is_notified_once_there_is_a_quorum,
        an_import_drops_a_permission_that_covers_no_key,
        the_gateway_reads_what_shell_scripts_send,
        the_flags_of_kubeadm_and_kubespray_start_a_member,
        a_configuration_file_replaces_the_flags,
        members_listen_on_addresses_and_are_listed_by_names,
        all_problems_are_reported_at_once,
        the_member_list_has_the_configured_names_and_urls,
        leadership_moves_to_the_member_that_is_named,
        the_series_of_etcds_alerts_move,
        thousands_of_watches_share_a_connection,
    ))
