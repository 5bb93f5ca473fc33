#!/usr/bin/env python3
"""Members of `synod etcd` are added, promoted, updated and removed with etcdctl.

    etcd_members.py --synod PROGRAM [--only NAME,...]

With SYNOD_OLD=PROGRAM in the environment, a cluster of that release is upgraded too.
"""
import concurrent.futures
import contextlib
import http.client
import os
import shutil
import subprocess
import threading

from etcd_api import refused
from etcd_cluster import each_with_a_cluster
from etcd_runbooks import enable_authentication
from etcd_servers import Certificates, Refused, eventually, prefix, unb64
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


def move_leader(cluster, n):
    cluster.etcdctl(cluster.leader(), 'move-leader', str(n))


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
    assert cluster.processes.pop(4).wait(30) == 2 and 'etcdctl member add' in cluster.log(4)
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
    move_leader(cluster, 4)  # whom m1 does not know
    cluster.launch(1, *cluster.flags(1, [1, 2, 3]))
    assert cluster.processes[1].wait(30) == 2 and 'has been removed' in cluster.log(1)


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


@contextlib.contextmanager
def writers(cluster, members):
    """Yields the keys whose puts have been acknowledged so far. A member may be down."""
    acknowledged, done = set(), threading.Event()

    def write(n):
        for i in range(10_000):
            with contextlib.suppress(OSError, Refused, http.client.HTTPException):
                cluster.gateway(n).put(f'w/{n}/{i}', '')
                acknowledged.add(f'w/{n}/{i}')
            if done.wait(0.02):
                return
    with concurrent.futures.ThreadPoolExecutor(len(members)) as pool:
        running = [pool.submit(write, n) for n in members]
        try:
            yield acknowledged
        finally:
            done.set()
    for one in running:
        one.result()


def all_members_are_replaced_under_writes(cluster):
    cluster.start([1, 2, 3])
    with writers(cluster, range(1, 7)) as acknowledged:
        for old in (1, 2, 3):
            new = old + 3
            join(cluster, new, add(cluster, old, new))
            wait_for_vote(cluster, new)
            move_leader(cluster, old)
            cluster.etcdctl(new, 'member', 'remove', str(old))
            assert cluster.processes.pop(old).wait(30) == 0
            cluster.wait(new)
    assert len(acknowledged) > 20
    for n in (4, 5, 6):
        stored = cluster.gateway(n).call('kv/range', **prefix('w/'))['kvs']
        assert acknowledged <= {unb64(one['key']) for one in stored}


def two_removals_at_once_leave_a_quorum(cluster):
    cluster.start([1, 2, 3, 4])
    move_leader(cluster, 1)
    cluster.kill(4)

    def remove(n):
        try:
            return bool(cluster.gateway(1).call('cluster/member/remove', ID=n))
        except Refused as refusal:
            assert 'not enough started members' in refusal.message
            return False
    with concurrent.futures.ThreadPoolExecutor() as pool:
        assert sorted(pool.map(remove, (2, 3))) == [False, True]
    cluster.gateway(1).put('a', 'b')
    assert len(names(cluster, 1)) == 3


def an_update_needs_a_quorum_without_that_member(cluster):
    cluster.start([1, 2, 3])
    move_leader(cluster, 1)
    cluster.kill(3)
    for n in (1, 2):  # another host, the same port
        refused(9, 'not enough started members', cluster.gateway(1).call, 'cluster/member/update', ID=n,
                peerURLs=[cluster.peer_url(n).replace('127.0.0.1', '127.0.0.2')])
    cluster.etcdctl(1, 'member', 'update', '2', '--peer-urls', cluster.peer_url(2))
    cluster.etcdctl(1, 'member', 'update', '3', '--peer-urls', cluster.peer_url(9))
    cluster.gateway(2).put('a', 'b')


def members_are_updated_one_at_a_time(cluster):
    cluster.start([1, 2, 3])
    move_leader(cluster, 1)
    for first in (2, 1):
        cluster.etcdctl(1, 'member', 'update', str(first), '--peer-urls', cluster.peer_url(9))
        refused(9, 'not enough started members', cluster.gateway(1).call, 'cluster/member/update', ID=3,
                peerURLs=[cluster.peer_url(8)])
        cluster.etcdctl(1, 'member', 'update', str(first), '--peer-urls', cluster.peer_url(first))


def the_leader_updates_its_own_address(cluster):
    cluster.start([1, 2, 3])
    move_leader(cluster, 1)
    cluster.etcdctl(1, 'member', 'update', '1', '--peer-urls', cluster.peer_url(9))
    cluster.gateway(1).put('a', 'b')
    cluster.kill(1)
    cluster.launch(1, *cluster.flags(1, [1, 2, 3]), '--listen-peer-urls', cluster.peer_url(9))
    cluster.wait(1)
    assert cluster.gateway(1).get('a') == 'b'


def a_new_member_waits_for_its_id_while_the_others_are_down(cluster):
    # By the order of names m4 would be member 3, and displace m3 at m1.
    cluster.start([1, 2, 3], '--initial-cluster-state=existing')  # release 0.5.0 bootstrapped so, too
    cluster.etcdctl(1, 'member', 'remove', '2')
    variables = add(cluster, 1, 4)
    for n in (1, 2, 3):
        cluster.kill(n)
    cluster.launch(4, '--data-dir', f'{cluster.directory}/m4', '--listen-client-urls', cluster.url(4), env=variables)
    eventually('it keeps asking', lambda: 'no majority of the members is running' in cluster.log(4))
    for n in (1, 3):
        cluster.launch(n, *cluster.flags(n, [1, 2, 3]))
    cluster.wait(1, 3, 4)
    wait_for_names(cluster, 4, {1: 'm1', 3: 'm3', 4: 'm4'})


def a_member_that_was_down_follows_a_leader_that_is_new_to_it(cluster):
    certificates = Certificates(f'{cluster.directory}/tls')
    cluster.peer_url = lambda n: f'https://127.0.0.{n}:{cluster.base + 20 + n}'

    def tls(n):
        certificate, key = certificates.issue(f'm{n}', f'127.0.0.{n}')
        return [f'--peer-cert-file={certificate}', f'--peer-key-file={key}',
                f'--peer-trusted-ca-file={certificates.authority}']
    for n in (1, 2, 3):
        cluster.launch(n, *cluster.flags(n, [1, 2, 3]), *tls(n))
    cluster.wait(1, 2, 3)
    cluster.etcdctl(1, 'member', 'update', '3', '--peer-urls', cluster.peer_url(3))  # flags count no more
    names(cluster, 3)
    cluster.kill(3)
    join(cluster, 4, add(cluster, 1, 4), *tls(4))
    wait_for_vote(cluster, 4)
    move_leader(cluster, 4)
    cluster.launch(3, *cluster.flags(3, [1, 2, 3]), *tls(3))
    cluster.wait(3)
    assert len(names(cluster, 3)) == 4


def a_member_joins_beside_others_that_have_not_started(cluster):
    cluster.start([1])
    variables = [add(cluster, 1, n) for n in (2, 3, 4)]
    join(cluster, 4, variables[-1])
    wait_for_names(cluster, 4, {1: 'm1', 2: '', 3: '', 4: 'm4'})


def a_recovered_member_grows_again(cluster):
    cluster.start([1, 2, 3])
    cluster.etcdctl(2, 'member', 'remove', '1')
    cluster.gateway(2).put('a', 'b')
    for n in (1, 2, 3):
        cluster.kill(n)
    subprocess.run([cluster.synod, 'data', 'recover', '--dir', f'{cluster.directory}/m2', '--yes'], check=True,
                   stdout=subprocess.DEVNULL, timeout=60)
    cluster.launch(2, *cluster.flags(2, [1, 2, 3]))
    cluster.wait(2)
    wait_for_names(cluster, 2, {2: 'm2'})
    shutil.rmtree(f'{cluster.directory}/m3')
    join(cluster, 3, add(cluster, 2, 3))
    wait_for_vote(cluster, 3)
    assert cluster.gateway(3).get('a') == 'b'


def a_single_member_of_an_older_release_grows(cluster):
    for program in (os.environ['SYNOD_OLD'], '', os.environ['SYNOD_OLD'], ''):
        if cluster.processes:
            cluster.kill(1)
        cluster.launch(1, *cluster.flags(1, [1]), program=program)
        cluster.wait(1)
        revision = cluster.gateway(1).put('a', 'b')
    assert revision == 5
    join(cluster, 2, add(cluster, 1, 2))
    wait_for_vote(cluster, 2)
    wait_for_names(cluster, 2, {1: 'm1', 2: 'm2'})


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
        all_members_are_replaced_under_writes,
        two_removals_at_once_leave_a_quorum,
        an_update_needs_a_quorum_without_that_member,
        members_are_updated_one_at_a_time,
        the_leader_updates_its_own_address,
        a_new_member_waits_for_its_id_while_the_others_are_down,
        a_member_that_was_down_follows_a_leader_that_is_new_to_it,
        a_member_joins_beside_others_that_have_not_started,
        a_recovered_member_grows_again,
        *([a_single_member_of_an_older_release_grows, a_cluster_of_an_older_release_keeps_its_ids]
          if 'SYNOD_OLD' in os.environ else []),
    ))
