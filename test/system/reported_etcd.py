#!/usr/bin/env python3
"""Bugs that users of etcd reported, tried against Synod.

    reported_etcd.py --synod PROGRAM [--only NAME,...]
"""
import shutil
import time

from etcd_servers import EtcdServers, Refused, b64, eventually, prefix
from reported import parse_options, run_checks


def restart_all(servers: EtcdServers) -> None:
    for i in list(servers.processes):
        servers.kill(i)
    servers.start()


def a_compaction_keeps_the_deletion_at_its_revision(servers: EtcdServers) -> None:
    # https://github.com/etcd-io/etcd/issues/18089
    client = servers.gateway(0)
    client.put('k', 'old')
    deleted = client.call('kv/deleterange', key=b64('k'))['header']['revision']
    client.call('kv/compaction', revision=deleted, physical=True)
    # https://github.com/etcd-io/etcd/issues/19179
    restart_all(servers)
    assert client.put('k', 'new') == int(deleted) + 1
    for i in range(3):
        answers = servers.gateway(i).stream('watch', create_request={'key': b64('k'), 'start_revision': deleted})
        first = next(one['result']['events'][0] for one in answers if one['result'].get('events'))
        assert (first.get('type'), first['kv']['mod_revision']) == ('DELETE', deleted), first


def a_new_leader_does_not_renew_a_long_lease(servers: EtcdServers) -> None:
    # https://github.com/etcd-io/etcd/issues/9888
    lease = servers.gateway(0).call('lease/grant', TTL=3600)['ID']

    def seconds_left() -> list[int]:
        return [int(servers.gateway(i).call('lease/timetolive', ID=lease)['TTL']) for i in servers.processes]
    eventually('the lease to age', lambda: max(seconds_left()) < 3597)
    dead = servers.kill_leader()
    left = seconds_left()
    servers.relaunch(dead)
    servers.wait()
    # https://github.com/etcd-io/etcd/issues/12381
    assert all(3500 < one < 3598 for one in left), left


def a_lease_outlasts_a_lost_quorum(servers: EtcdServers) -> None:
    # https://github.com/etcd-io/etcd/issues/2660
    leader = servers.leader()
    client = servers.gateway(leader)
    lease = client.call('lease/grant', TTL=3)['ID']
    client.put('alive', 'x', lease=lease)
    others = [i for i in range(3) if i != leader]
    for i in others:
        servers.kill(i)
    time.sleep(3.5)  # the outage is longer than the lease
    for i in others:
        servers.relaunch(i)
    servers.wait()
    assert next(client.stream('lease/keepalive', ID=lease))['result'].get('TTL') == '3'
    assert client.get('alive') == 'x'
    client.call('lease/revoke', ID=lease)


def an_alarm_is_cleared_after_its_server_is_gone(servers: EtcdServers) -> None:
    # https://github.com/etcd-io/etcd/issues/14379
    try:
        for n in range(20):
            servers.gateway(0).put(f'full/{n}', 'x' * 100_000)
        raise AssertionError('no quota')
    except Refused:
        pass
    # https://github.com/etcd-io/etcd/issues/14497
    restart_all(servers)
    assert [servers.gateway(0).page(path)[0] for path in ('/livez', '/health?exclude=NOSPACE')] == [200, 200]
    servers.kill(0)
    servers.leader()
    client = servers.gateway(1)
    client.call('kv/compaction', revision=client.call('kv/deleterange', **prefix('full/'))['header']['revision'],
                physical=True)
    for alarm in client.call('maintenance/alarm', action='GET')['alarms']:
        client.call('maintenance/alarm', action='DEACTIVATE', **alarm)
    client.put('again', 'x' * 100_000)
    servers.relaunch(0)
    servers.wait()
    eventually('health', lambda: servers.gateway(0).page('/health')[0] == 200)


def replicas_agree_with_users_and_restarts(servers: EtcdServers) -> None:
    # https://github.com/etcd-io/etcd/issues/13984
    anyone = servers.gateway(0)
    for name in 'root', 'app':
        anyone.call('auth/user/add', name=name, password='secret')
        anyone.call('auth/role/add', name=name)
        anyone.call('auth/user/grant', user=name, role=name)
    anyone.call('auth/role/grant', name='app', perm={'permType': 'READWRITE', **prefix('app/')})
    anyone.call('auth/enable')
    root, app = (servers.gateway(0, anyone.call('auth/authenticate', name=name, password='secret')['token'])
                 for name in ('root', 'app'))
    # https://github.com/etcd-io/etcd/issues/11689
    lease = app.call('lease/grant', TTL=60)['ID']
    app.put('app/leased', 'x', lease=lease)
    servers.kill(2)
    servers.leader()
    root.call('auth/role/add', name='later')
    app.put('app/kept', 'x')
    app.call('lease/revoke', ID=lease)
    root.call('auth/user/delete', name='app')
    shutil.rmtree(servers.data(2))
    servers.relaunch(2)
    servers.wait()
    restart_all(servers)
    seen = [servers.gateway(i, root.token).call('kv/range', **prefix('app/')) for i in range(3)]
    assert len({one['header']['revision'] for one in seen}) == 1, seen
    assert [[kv['key'] for kv in one['kvs']] for one in seen] == [[b64('app/kept')]] * 3, seen


def main() -> None:
    options = parse_options()
    with EtcdServers(options.synod, 3, 'synod.etcd.quota=1M\n') as servers:
        run_checks(options, servers, a_compaction_keeps_the_deletion_at_its_revision,
                   a_new_leader_does_not_renew_a_long_lease, a_lease_outlasts_a_lost_quorum,
                   an_alarm_is_cleared_after_its_server_is_gone, replicas_agree_with_users_and_restarts)


if __name__ == '__main__':
    main()
