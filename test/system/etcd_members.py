#!/usr/bin/python3
"""Members of `synod etcd` are added, promoted, updated and removed with etcdctl.

    etcd_members.py --synod PROGRAM [--only NAME,...]

With SYNOD_OLD=PROGRAM in the environment, a cluster of that release is upgraded too.
"""
import concurrent.futures
import os
import shutil

from etcd_api import refused
from etcd_cluster import each_with_a_cluster
from etcd_runbooks import enable_authentication
from etcd_servers import Certificates, eventually
from reported import parse_options, run_checks


def add(cluster, at, n, *more):
    """Returns the variables that etcdctl prints for the new member."""
    said = cluster.etcdctl(at, 'member', 'add', f'm{n}', '--peer-urls', cluster.peer_url(n), *more)
    return dict(line.replace('"', '').split('=', 1) for line in said.splitlines() if line.startswith('ETCD_'))


def join(cluster, n, variables, *more):
    cluster.launch(n, '--data-dir', f'{cluster.directory}/m{n}', '--listen-client-urls', cluster.url(n), *more,
                   env=variables)
    cluster.wait(n)


def names(cluster, at):
    members = cluster.gateway(at).call('cluster/member/list', linearizable=True)['members']
    return {int(member['ID']): member.get('name', '') for member in members}


def wait_for_vote(cluster, n):
    eventually(f'm{n} votes', lambda: not cluster.gateway(n).call('maintenance/status').get('isLearner'))


def wait_for_names(cluster, at, expected):
    eventually(f'the members are {expected}', lambda: names(cluster, at) == expected)


def a_lost_machine_is_replaced(cluster):
    # https://github.com/etcd-io/etcd/issues/2330
    cluster.start([1, 2, 3])
    cluster.gateway(1).put('a', 'b')
    wait_for_names(cluster, 2, {1: 'm1', 2: 'm2', 3: 'm3'})
    cluster.kill(1)
    cluster.launch(4, *cluster.flags(4, [2, 3, 4]))
    assert cluster.processes[4].wait(30) == 2 and 'etcdctl member add' in cluster.log(4)
    cluster.gateway(2).put('a', 'c')
    refused(9, 'not enough started members', cluster.gateway(2).call, 'cluster/member/remove', ID=3)
    cluster.etcdctl(2, 'member', 'remove', '1')
    variables = add(cluster, 2, 4)
    assert names(cluster, 3) == {2: 'm2', 3: 'm3', 4: ''}
    join(cluster, 4, variables)
    wait_for_vote(cluster, 4)
    for n in (2, 3, 4):
        cluster.kill(n)
    # One with its first flags, one with the present members: both keep their IDs.
    cluster.launch(3, *cluster.flags(3, [1, 2, 3]))
    cluster.launch(4, *cluster.flags(4, [2, 3, 4]))
    cluster.wait(3, 4)
    cluster.gateway(4).put('d', 'e')
    assert cluster.gateway(4).get('a') == 'c'
    wait_for_names(cluster, 4, {2: 'm2', 3: 'm3', 4: 'm4'})
    cluster.launch(1, *cluster.flags(1, [1, 2, 3]))
    assert cluster.processes[1].wait(60) == 0 and 'has been removed' in cluster.log(1)


def one_member_grows_by_learners_with_tls(cluster):
    certificates = Certificates(f'{cluster.directory}/tls')
    certificate, key = certificates.issue('member')
    tls = [f'--peer-cert-file={certificate}', f'--peer-key-file={key}',
           f'--peer-trusted-ca-file={certificates.authority}']
    plain = cluster.peer_url
    cluster.peer_url = lambda n: plain(n).replace('http', 'https')
    cluster.start([1], *tls)
    cluster.gateway(1).put('a', 'b')
    refused(3, 'https://', cluster.gateway(1).call, 'cluster/member/add', peerURLs=[plain(2)])
    for n in (2, 3):
        variables = add(cluster, 1, n, '--learner')
        refused(9, 'in sync with leader', cluster.gateway(1).call, 'cluster/member/promote', ID=n)
        join(cluster, n, variables, *tls)
        assert cluster.gateway(n).call('maintenance/status')['isLearner']
        cluster.etcdctl(1, 'member', 'promote', str(n))
        wait_for_vote(cluster, n)
    refused(9, 'can only promote a learner', cluster.gateway(1).call, 'cluster/member/promote', ID=2)
    cluster.kill(1)
    cluster.kill(2)
    cluster.start([1], *tls)
    assert cluster.gateway(1).get('a') == cluster.gateway(3).get('a') == 'b'


def the_leader_is_removed_and_its_id_is_not_used_again(cluster):
    cluster.start([1, 2])
    leader = cluster.leader()
    other = 3 - leader
    cluster.etcdctl(leader, 'member', 'remove', str(leader))
    assert cluster.processes[leader].wait(30) == 0
    cluster.launch(leader, *cluster.flags(leader, [1, 2]))
    assert cluster.processes[leader].wait(30) == 2
    cluster.wait(other)
    refused(9, 'not enough started members', cluster.gateway(other).call, 'cluster/member/remove', ID=other)
    shutil.rmtree(f'{cluster.directory}/m{leader}')
    join(cluster, leader, add(cluster, other, leader))
    wait_for_vote(cluster, leader)
    wait_for_names(cluster, other, {other: f'm{other}', 3: f'm{leader}'})


def a_member_moves_and_loses_its_disk(cluster):
    cluster.start([1, 2, 3])
    cluster.gateway(1).put('a', 'b')
    cluster.etcdctl(1, 'member', 'update', '3', '--peer-urls', cluster.peer_url(9))
    moved = f'm1={cluster.peer_url(1)},m2={cluster.peer_url(2)},m3={cluster.peer_url(9)}'
    for wipes in (False, True):
        cluster.kill(3)
        if wipes:
            shutil.rmtree(f'{cluster.directory}/m3')
        cluster.launch(3, *cluster.flags(3, []), '--initial-cluster', moved, '--listen-peer-urls', cluster.peer_url(9))
        cluster.wait(3)
        assert cluster.gateway(3).get('a') == 'b'
    assert f'3, started, m3, {cluster.peer_url(9)}' in cluster.etcdctl(2, 'member', 'list')


def changes_are_checked_and_do_not_overwrite_each_other(cluster):
    cluster.start([1, 2, 3])
    call = cluster.gateway(1).call
    refused(5, 'member not found', call, 'cluster/member/remove', ID=(1 << 32) + 2)
    refused(9, 'Peer URLs already exists', call, 'cluster/member/add', peerURLs=[cluster.peer_url(2)])
    for urls in ([], ['h:1'], ['http://a;b:2380'], ['http://a\nserver.9=b:2380']):
        refused(3, 'URLs are invalid', call, 'cluster/member/add', peerURLs=urls)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        ids = pool.map(lambda n: cluster.gateway(n).call('cluster/member/add', peerURLs=[cluster.peer_url(n + 3)])
                       ['member']['ID'], (1, 2, 3))
    assert sorted(ids) == ['4', '5', '6'] and len(names(cluster, 1)) == 6
    enable_authentication(cluster, 1)
    cluster.etcdctl(1, '--user=root:secret', 'user', 'add', 'ann:secret')
    ann = cluster.gateway(1, call('auth/authenticate', name='ann', password='secret')['token'])
    refused(7, 'permission denied', ann.call, 'cluster/member/remove', ID=4)
    refused(7, 'permission denied', ann.call, 'maintenance/transfer-leadership', targetID=2)
    cluster.etcdctl(1, '--user=root:secret', 'member', 'remove', '4')


def edited_flags_do_not_change_an_id(cluster):
    cluster.start([1, 2, 3])
    cluster.gateway(3).put('a', 'b')
    cluster.kill(3)
    cluster.launch(3, *cluster.flags(3, [2, 3, 4]))
    cluster.wait(3)
    assert cluster.gateway(3).call('maintenance/status')['header']['member_id'] == '3'


def a_cluster_of_an_older_release_keeps_its_ids(cluster):
    old = os.environ['SYNOD_OLD']
    for n in (1, 2, 3):
        cluster.launch(n, *cluster.flags(n, [1, 2, 3]), program=old)
    cluster.wait(1, 2, 3)
    cluster.gateway(1).put('a', 'b')

    def restart(n, program=''):
        cluster.kill(n)
        cluster.launch(n, *cluster.flags(n, [1, 2, 3]), program=program)
        cluster.wait(1, 2, 3)
        assert cluster.gateway(n).call('maintenance/status')['header']['member_id'] == str(n)
    leader = cluster.leader()
    first, second = (n for n in (1, 2, 3) if n != leader)
    for program in ('', old, ''):
        restart(first, program)
    assert cluster.leader() == leader
    refused(9, 'upgrade all', cluster.gateway(first).call, 'cluster/member/remove', ID=second)
    restart(leader)
    if cluster.leader() == second:
        restart(second, old)
    join(cluster, 4, add(cluster, first, 4))  # while one member is older
    wait_for_vote(cluster, 4)
    restart(second)
    wait_for_names(cluster, second, {n: f'm{n}' for n in (1, 2, 3, 4)})
    assert cluster.gateway(4).get('a') == 'b'


if __name__ == '__main__':
    options = parse_options()
    run_checks(options, options.synod, *each_with_a_cluster(
        a_lost_machine_is_replaced,
        one_member_grows_by_learners_with_tls,
        the_leader_is_removed_and_its_id_is_not_used_again,
        a_member_moves_and_loses_its_disk,
        changes_are_checked_and_do_not_overwrite_each_other,
        edited_flags_do_not_change_an_id,
        *([a_cluster_of_an_older_release_keeps_its_ids] if 'SYNOD_OLD' in os.environ else []),
    ))
