#!/usr/bin/env python3
"""etcd's API at real coordinators, through the JSON gateway."""
import argparse
import concurrent.futures
import json
import ssl
import subprocess
import threading

from etcd_servers import Certificates, EtcdServers, Gateway, Refused, b64, eventually, prefix, unb64


def refused(code, text, call, *arguments, **more):
    try:
        answer = call(*arguments, **more)
    except Refused as refusal:
        assert refusal.code == code and text in refusal.message, refusal
        return
    raise AssertionError(f'not refused with "{text}": {answer}')


def keys_of(answer):
    return [unb64(kv['key']) for kv in answer.get('kvs', [])]


def check_keys(servers):
    one, other = servers.gateway(0), servers.gateway(1)
    assert one.call('kv/range', key=b64('a'))['header']['revision'] == '1'
    assert [one.put(f'k/{n}', f'v{n}') for n in range(5)] == [2, 3, 4, 5, 6]
    page = other.call('kv/range', **prefix('k/'), limit=2)
    assert (keys_of(page), page['more'], page['count']) == (['k/0', 'k/1'], True, '5'), page
    assert keys_of(other.call('kv/range', **prefix('k/'), limit=1, sortOrder='DESCEND', sortTarget='MOD')) == ['k/4']
    update = {'compare': [{'target': 'MOD', 'key': b64('k/0'), 'modRevision': 2}],
              'success': [{'requestPut': {'key': b64('k/0'), 'value': b64('new')}}],
              'failure': [{'requestRange': {'key': b64('k/0')}}]}
    assert one.call('kv/txn', **update)['succeeded']
    assert other.call('kv/txn', **update)['responses'][0]['response_range']['kvs'][0]['version'] == '2'
    assert other.get('k/0', revision=2) == 'v0'
    one.call('kv/compaction', revision=7)
    refused(11, 'etcdserver: mvcc: required revision has been compacted', other.get, 'k/0', revision=2)
    refused(11, 'is a future revision', other.get, 'k/0', revision=99)
    refused(3, 'etcdserver: request is too large', one.put, 'large', 'x' * 1_700_000)
    refused(3, 'invalid value for key', one.call, 'kv/range', key='not base64!')
    refused(12, 'MemberRemove is not supported', one.call, 'cluster/member/remove', ID=1)
    assert len({servers.gateway(i).call('maintenance/hashkv')['hash'] for i in range(3)}) == 1


def check_pages_and_members(servers):
    gateway = servers.gateway(2)
    assert json.loads(gateway.page('/version')[1])['etcdserver'] == '3.7.4'
    assert gateway.page('/health') == (200, '{"health":"true","reason":""}')
    assert '\netcd_server_has_leader 1\n' in gateway.page('/metrics')[1]
    eventually('every client URL', lambda: servers.urls == [
        url for member in gateway.call('cluster/member/list')['members'] for url in member.get('clientURLs', [])])


def check_leases_and_locks(servers):
    one, other = servers.gateway(0), servers.gateway(1)
    short, long = (one.call('lease/grant', TTL=ttl)['ID'] for ttl in (2, 60))
    watch = other.stream('watch', create_request={**prefix('lock/'), 'prev_kv': True, 'filters': ['NOPUT']})
    assert next(watch)['result']['created']
    held = one.call('lock/lock', name=b64('lock'), lease=short)['key']
    assert other.call('lease/keepalive', ID=short)['result']['TTL'] == '2'
    second = other.call('lock/lock', name=b64('lock'), lease=long)['key']  # until the first lease has expired
    assert one.call('lease/timetolive', ID=short)['TTL'] == '-1'
    event, = next(watch)['result']['events']
    assert (event['type'], event['prev_kv']['key'], event['prev_kv']['lease']) == ('DELETE', held, short), event
    assert one.call('lease/timetolive', ID=long, keys=True)['keys'] == [second]
    one.call('lock/unlock', key=second)

    refused(2, 'election: no leader', one.call, 'election/leader', name=b64('vote'))
    leader = one.call('election/campaign', name=b64('vote'), lease=long, value=b64('ann'))['leader']
    observed = other.stream('election/observe', name=b64('vote'))
    assert unb64(next(observed)['result']['kv']['value']) == 'ann'
    one.call('election/proclaim', leader=leader, value=b64('still ann'))
    assert unb64(next(observed)['result']['kv']['value']) == 'still ann'
    one.call('election/resign', leader=leader)
    refused(2, 'election: not leader', one.call, 'election/proclaim', leader=leader, value=b64('x'))


def check_leader_kills(servers):
    """Clients of a server that stays see no failure, and each write happens once."""
    for round_ in range(2):
        gateway, key = servers.gateway((servers.leader() + 1) % 3), f'counter{round_}'
        watch = gateway.stream('watch', create_request={'key': b64(key)})
        next(watch)
        enough, revisions = threading.Event(), []

        def write():
            while not enough.is_set():
                revisions.append(gateway.put(key, 'x'))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            writers = [pool.submit(write) for _ in range(4)]
            try:
                eventually('writes', lambda: len(revisions) > 50)
                dead = servers.kill_leader()
                goal = len(revisions) + 50
                eventually('more writes', lambda: len(revisions) > goal)
            finally:
                enough.set()
            for writer in writers:
                writer.result()
        assert int(gateway.call('kv/range', key=b64(key))['kvs'][0]['version']) == len(revisions)
        seen = []
        while len(seen) < len(revisions):
            seen += [int(event['kv']['mod_revision']) for event in next(watch)['result']['events']]
        assert seen == sorted(revisions)
        servers.relaunch(dead)
        servers.wait()


def check_quota(servers):
    gateway = servers.gateway(0)
    refused(8, 'database space exceeded', lambda: [gateway.put('big', 'x' * 500_000) for _ in range(9)])
    refused(8, 'database space exceeded', servers.gateway(1).put, 'small', 'x')
    assert gateway.page('/health')[0] == 503
    subprocess.run([servers.programs[0], 'zk', 'set', '-c', '/still', 'served', '--zk',
                    f'127.0.0.1:{servers.zookeeper_ports[0]}'], check=True, capture_output=True)
    gateway.call('kv/deleterange', key=b64('big'))
    gateway.call('kv/compaction', revision=gateway.call('kv/deleterange', key=b64('k/4'))['header']['revision'])
    alarm, = gateway.call('maintenance/alarm')['alarms']
    gateway.call('maintenance/alarm', action='DEACTIVATE', **alarm)
    gateway.put('big', 'x' * 500_000)


def check_users(servers):
    anybody = servers.gateway(0)
    refused(9, 'root user does not exist', anybody.call, 'auth/enable')
    for name in ('root', 'ann'):
        anybody.call('auth/user/add', name=name, password=name + ' secret')
        anybody.call('auth/role/add', name=name)
        anybody.call('auth/user/grant', user=name, role=name)
    anybody.call('auth/role/grant', name='ann', perm={'permType': 'READWRITE', **prefix('ann/')})
    anybody.call('auth/enable')
    refused(3, 'user name is empty', anybody.get, 'k/0')
    assert len(anybody.call('cluster/member/list')['members']) == 3
    refused(3, 'authentication failed', anybody.call, 'auth/authenticate', name='ann', password='wrong')
    root, ann = (servers.gateway(1, anybody.call('auth/authenticate', name=name, password=name + ' secret')['token'])
                 for name in ('root', 'ann'))
    ann.put('ann/a', '1')
    for path, request in (('kv/put', {'key': b64('k/0')}), ('kv/range', prefix('an')), ('auth/user/list', {}),
                          ('kv/txn', {'compare': [{'key': b64('k/0')}]}), ('kv/compaction', {'revision': 9}),
                          ('lock/lock', {'name': b64('lock')}), ('election/leader', {'name': b64('vote')}),
                          ('election/observe', {'name': b64('vote')}), ('maintenance/snapshot', {}),
                          ('auth/disable', {}), ('auth/user/changepw', {'name': 'root', 'password': 'x'})):
        refused(7, 'permission denied', ann.call, path, **request)
    assert 'permission denied' in next(ann.stream('watch', create_request=prefix('k/')))['result']['cancel_reason']
    refused(16, 'invalid auth token', servers.gateway(2, 'A' + ann.token).get, 'ann/a')
    root.call('auth/user/changepw', name='ann', password='another')
    refused(16, 'invalid auth token', ann.put, 'ann/a', '2')
    root.call('auth/disable')


def check_backup(servers):
    """A restored ensemble has the keys, and tells clients that what they cached is void."""
    revision = servers.gateway(0).put('saved', 'yes')
    watch = servers.gateway(0).stream('watch', create_request={'key': b64('saved')})
    next(watch)
    assert servers.stop(0) == 0
    assert next(watch)['error']['message'] == 'etcdserver: server stopped'
    synod, backup = servers.programs[0], f'{servers.directory}/backup'
    subprocess.run([synod, 'backup', '--config', servers.config(0), '--to', backup], check=True, capture_output=True)
    with EtcdServers(synod, 1, starts=False) as restored:
        subprocess.run([synod, 'restore', '--from', backup, '--to', restored.data(0), '--id', '1'], check=True,
                       capture_output=True)
        restored.start()
        assert restored.gateway(0).get('saved') == 'yes'
        refused(11, 'compacted', restored.gateway(0).get, 'saved', revision=revision)


def check_certificates(synod):
    with EtcdServers(synod, 1, extra='synod.etcd.historySeconds=1\n', secure=True) as servers:
        gateway = servers.gateway(0)
        first = gateway.put('a', '1')
        gateway.put('a', '2')
        stranger = Certificates(f'{servers.directory}/other').issue('client')
        for tls in (None, servers.certificates.context(None), servers.certificates.context(stranger)):
            assert Gateway(servers.ports[0], tls=tls).page('/version')[0] == 0
        eventually('old history is compacted',
                   lambda: int(gateway.call('maintenance/hashkv')['compact_revision']) > first)
        for name in ('root', 'client'):
            gateway.call('auth/user/add', name=name, options={'no_password': True})
        gateway.call('auth/user/grant', user='root', role='root')
        gateway.call('auth/enable')
        refused(7, 'permission denied', gateway.get, 'a')
        tls = servers.certificates.context(servers.certificates.issue('root'))
        assert isinstance(tls, ssl.SSLContext) and Gateway(servers.ports[0], tls=tls).get('a') == '2'


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    with EtcdServers(options.synod, 3, extra='synod.etcd.quota=4M\nsnapCount=100\n') as servers:
        for check in (check_keys, check_pages_and_members, check_leases_and_locks, check_leader_kills, check_quota,
                      check_users, check_backup):
            check(servers)
            print('ok', check.__name__, flush=True)
    check_certificates(options.synod)


if __name__ == '__main__':
    main()
