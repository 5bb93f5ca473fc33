#!/usr/bin/env python3
"""Nothing is left out: the backup of a member of `synod etcd`, and watchers that read slowly or not at all."""
import argparse
import contextlib
import json
import os
import pathlib
import re
import signal
import socket
import struct
import subprocess

from etcd_servers import EtcdServers, b64, eventually, prefix, unb64


def start_member(servers, data, *flags):
    with open(f'{servers.directory}/member.log', 'ab') as log:
        servers.processes[0] = subprocess.Popen(
            [servers.programs[0], 'etcd', '--data-dir', data, '--listen-client-urls', servers.urls[0], *flags],
            env={}, stdout=log, stderr=log)
    eventually('it is healthy', lambda: servers.gateway(0).page('/health')[0] == 200)


def check_backup(synod, secure, stopped):
    with EtcdServers(synod, 1, secure=secure, starts=False) as servers:
        flags = []
        if secure:
            certificate, key = servers.certificates.issue('member')
            flags = ['--client-cert-auth', f'--cert-file={certificate}', f'--key-file={key}',
                     f'--trusted-ca-file={servers.certificates.authority}']
        start_member(servers, servers.data(0), *flags)
        for i in range(5):
            servers.gateway(0).put(f'k{i}', 'v')
        if stopped:
            servers.kill(0)
        backup, restored = f'{servers.directory}/backup', f'{servers.directory}/restored'
        command = [synod, 'backup', '--config', f'{servers.data(0)}/etcd.zoo.cfg', '--to', backup]
        said = subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, timeout=60).stdout
        if not stopped:
            servers.kill(0)
        subprocess.run([synod, 'restore', '--from', backup, '--to', restored], check=True, timeout=60)
        start_member(servers, restored, *flags)
        assert servers.gateway(0).call('kv/range', **prefix('k'))['count'] == '5', said
        assert '5 keys at revision 6' in said and ('not running' in said) == stopped, said


def check_backup_of_a_silent_server(synod):
    with EtcdServers(synod, 1) as servers:
        servers.gateway(0).put('k', 'v')
        servers.processes[0].send_signal(signal.SIGSTOP)
        done = subprocess.run([synod, 'backup', '--config', servers.config(0), '--to', f'{servers.directory}/backup'],
                              capture_output=True, text=True, timeout=60)
        assert done.returncode == 1 and 'does not answer' in done.stderr, done


def peak_mebibytes(servers):
    status = pathlib.Path(f'/proc/{servers.processes[0].pid}/status').read_text()
    return int(re.search(r'VmHWM:\s+(\d+)', status)[1]) >> 10


def check_large_revision(synod):
    keys = [f'/r/{i:05}' for i in range(5000)]
    with EtcdServers(synod, 1) as servers:
        gateway = servers.gateway(0)
        for first in range(0, len(keys), 100):
            gateway.call('kv/txn', success=[{'request_put': {'key': b64(key), 'value': b64('x' * 2000)}}
                                            for key in keys[first:first + 100]])
        watchers = [gateway.send('POST', '/v3/watch', json.dumps(
            {'create_request': {**prefix('/r/'), 'prev_kv': True, 'fragment': i == 0}})) for i in range(12)]
        for watcher in watchers:
            assert json.loads(watcher.readline())['result']['created']
        before = peak_mebibytes(servers)
        gateway.call('kv/deleterange', **prefix('/r/'))
        gateway.put('/r/last', 'v')
        for watcher in watchers[:2]:
            events = []
            while (result := json.loads(watcher.readline())['result']).get('fragment'):
                assert watcher is watchers[0]
                events += result['events']
            events += result['events']
            if len(events) == len(keys):
                events += json.loads(watcher.readline())['result']['events']
            assert [unb64(event['kv']['key']) for event in events] == keys + ['/r/last']
            assert all(unb64(event['prev_kv']['value']) == 'x' * 2000 for event in events[:-1])
        grown = peak_mebibytes(servers) - before
        assert grown < 80, f'{grown} MiB more for 10 MiB of keys and ten watchers that do not read'


def watch_by_grpc():
    """All that a client sends to watch the key "k"."""
    def frame(kind, flags, stream, body):
        return struct.pack('>I', len(body))[1:] + struct.pack('>BBI', kind, flags, stream) + body
    fields = {b':method': b'POST', b':scheme': b'http', b':authority': b'etcd', b':path': b'/etcdserverpb.Watch/Watch',
              b'content-type': b'application/grpc'}
    head = b''.join(bytes([0, len(name)]) + name + bytes([len(value)]) + value for name, value in fields.items())
    return (b'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n' + frame(4, 0, 0, b'') + frame(1, 4, 1, head) +
            frame(0, 0, 1, b'\0\0\0\0\5\n\3\n\1k'))


def watch_by_json():
    body = json.dumps({'create_request': {'key': b64('k')}})
    return f'POST /v3/watch HTTP/1.1\r\nHost: etcd\r\nContent-Length: {len(body)}\r\n\r\n{body}'.encode()


def check_watchers_that_stop_reading(synod, request, values, value_size):
    """With this limit of the state, the budget for unsent responses is 256 MiB."""
    with EtcdServers(synod, 1, 'synod.stateLimit=1073741824\n') as servers, contextlib.ExitStack() as watchers:
        for _ in range(400):
            watcher = watchers.enter_context(socket.socket())
            watcher.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            watcher.connect(('127.0.0.1', servers.ports[0]))
            watcher.sendall(request)
            watcher.recv(1)
        before = peak_mebibytes(servers)
        for _ in range(values):
            servers.gateway(0).put('k', 'x' * value_size)
        reader = servers.gateway(0).stream('watch', create_request={'key': b64('k'), 'start_revision': 2})
        seen = 0
        while seen < values:
            seen += len(next(reader)['result'].get('events', []))
        grown = peak_mebibytes(servers) - before
        print(f'values of {value_size} bytes: {grown} MiB more')
        assert grown < 256, f'{grown} MiB more for watchers that do not read'


if __name__ == '__main__':
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True, type=os.path.abspath)
    program = parser.parse_args().synod
    check_backup(program, secure=False, stopped=False)
    check_backup(program, secure=True, stopped=False)
    check_backup(program, secure=False, stopped=True)
    check_backup_of_a_silent_server(program)
    check_large_revision(program)
    for count, size in (100, 100_000), (10, 1_000_000):
        check_watchers_that_stop_reading(program, watch_by_grpc(), count, size)
    check_watchers_that_stop_reading(program, watch_by_json(), 2, 1_000_000)
