#!/usr/bin/env python3
"""The other ways to start etcd's API: `synod etcd` with etcd's flags and variables, and `synod up`."""
import argparse
import json
import os
import subprocess
import sys
import tempfile

from etcd_servers import EtcdServers, Gateway, eventually
from ports import free_base_port

NOBODY = 65534


def check_flags(synod):
    with EtcdServers(synod, 3, secure=True, starts=False) as servers:
        certificate, key = servers.certificates.issue('member')
        authority = servers.certificates.authority
        cluster = ','.join(f'm{i}=https://127.0.0.1:{port}' for i, port in enumerate(servers.zookeeper_ports))

        def command(i, *more):
            return [synod, 'etcd', f'--name=m{i}', '--data-dir', servers.data(i), '--client-cert-auth',
                    f'--listen-client-urls={servers.urls[i]}', f'--cert-file={certificate}', f'--key-file={key}',
                    f'--trusted-ca-file={authority}', f'--peer-cert-file={certificate}', f'--peer-key-file={key}',
                    f'--peer-trusted-ca-file={authority}', '--auto-compaction-retention=2', *more]
        environment = {'ETCD_INITIAL_CLUSTER': cluster, 'ETCD_INITIAL_CLUSTER_STATE': 'new'}
        os.makedirs(f'{servers.directory}/theirs/member/snap')
        open(f'{servers.directory}/theirs/member/snap/db', 'w').close()
        for words, variables, said in (
                (command(0, '--client-crl-file=/x'), {}, '--client-crl-file'),
                (command(0), {'ETCD_CLIENT_CRL_FILE': '/x'}, 'ETCD_CLIENT_CRL_FILE is not supported'),
                ([synod, 'etcd'], {'ETCD_CLIENT_CERT_AUTH': 'true'}, 'require each other'),
                ([synod, 'etcd', f'--data-dir={servers.directory}/theirs'], {}, 'must be imported first')):
            done = subprocess.run(words, env=variables, capture_output=True, text=True, timeout=30,
                                  cwd=servers.directory)
            assert done.returncode == 2 and said in done.stderr, done
        for i in range(3):
            with open(f'{servers.directory}/{i + 1}.log', 'wb') as log:
                servers.processes[i] = subprocess.Popen(command(i), env=environment, stdout=log, stderr=log)
        eventually('all are healthy', lambda: all(servers.gateway(i).page('/health')[0] == 200 for i in range(3)))
        servers.gateway(0).put('a', 'b')
        assert servers.gateway(2).get('a') == 'b'
        assert Gateway(servers.ports[0], tls=servers.certificates.context(None)).page('/version')[0] == 0


def check_up(synod):
    with tempfile.TemporaryDirectory(prefix='synod_etcd_') as directory:
        try:
            said = subprocess.run([synod, 'up', '--dir', directory, '--base-port', str(free_base_port()), '--masters',
                                   '0', '--detach'], check=True, capture_output=True, text=True, timeout=120).stdout
            with open(f'{directory}/cluster.json') as f:
                urls = [process['etcd'] for process in json.load(f)['processes'] if process['role'] == 'coordinator']
            assert len(urls) == 3 and ','.join(urls) in said, said
            first, _, last = (Gateway(int(url.rpartition(':')[2])) for url in urls)
            first.put('a', 'b')
            assert last.get('a') == 'b'
            if os.getuid() == 0:
                stranger = subprocess.run(
                    [sys.executable, '-c', f'import urllib.request as u; u.urlopen("{urls[0]}/v3/kv/range", b"{{}}")'],
                    user=NOBODY, group=NOBODY, extra_groups=[], cwd='/', env={}, capture_output=True, text=True)
                assert 'HTTP Error 403' in stranger.stderr, stranger
        finally:
            subprocess.run([synod, 'down', '--dir', directory], capture_output=True, timeout=120)


def check_alarm_is_reported(synod):
    with tempfile.TemporaryDirectory(prefix='synod_etcd_') as directory:
        def said(*words):
            return subprocess.run([synod, *words, '--dir', directory], capture_output=True, text=True,
                                  timeout=120).stdout

        def problems():
            return [one['code'] for one in json.loads(said('status', '-o', 'json'))['health']['problems']]

        def doctor():
            return [one['ok'] for one in json.loads(said('doctor', '-o', 'json'))['checks'] if one['check'] == 'etcd']
        try:
            said('up', '--base-port', str(free_base_port()), '--masters', '1', '--agents', '0', '--detach')
            with open(f'{directory}/cluster.json') as f:
                url = next(process['etcd'] for process in json.load(f)['processes'] if 'etcd' in process)
            gateway = Gateway(int(url.rpartition(':')[2]))
            assert doctor() == []
            gateway.put('a', 'b')
            eventually('status counts the key', lambda: ' etcd     1 key, 0.0 of ' in said('status'))
            assert doctor() == [True] and 'EtcdNoSpace' not in problems()
            gateway.call('maintenance/alarm', action='ACTIVATE', alarm='NOSPACE')
            eventually('the alarm is reported', lambda: 'EtcdNoSpace' in problems() and doctor() == [False])
            eventually('status names it', lambda: 'MiB; alarm NOSPACE' in said('status'))
            gateway.call('maintenance/alarm', action='DEACTIVATE', alarm='NOSPACE')
            eventually('it is cleared', lambda: 'EtcdNoSpace' not in problems() and doctor() == [True])
        finally:
            said('down')


if __name__ == '__main__':
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True, type=os.path.abspath)
    program = parser.parse_args().synod
    check_flags(program)
    check_up(program)
    check_alarm_is_reported(program)
