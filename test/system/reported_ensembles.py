#!/usr/bin/env python3
"""Bugs that users of Kubernetes operators for ZooKeeper reported, tried against managed ensembles.

    reported_ensembles.py --synod PROGRAM [--only NAME,...]
"""
import glob
import os
import signal

from cluster import Cluster, wait_for
from managed_ensembles import NAME, Ensembles, frozen, serves
from marathon_pods import expect
from reported import parse_options, run_checks


def zk(e: Ensembles, verb: str, *words: str) -> str:
    return str(e.c.run('zk', verb, '--zk', 'zk://' + e.show()['connect'], *words).stdout)


def keeps_its_data(e: Ensembles) -> None:
    e.healthy('three members', lambda members: len(members) == 3)
    expect('the znode', 'value' in zk(e, 'get', '/kept'), True)


def scaling_is_reversed_before_it_ends(e: Ensembles) -> None:
    # https://github.com/pravega/zookeeper-operator/issues/448
    e.c.run('ensemble', 'scale', NAME, '1')
    # https://github.com/pravega/zookeeper-operator/issues/513
    for count in '3', '1':
        e.c.run('ensemble', 'scale', NAME, count, '--timeout=1s', check=False)
    e.c.run('ensemble', 'scale', NAME, '3')
    keeps_its_data(e)


def a_majority_dies_during_a_restart(e: Ensembles) -> None:
    # https://github.com/pravega/zookeeper-operator/issues/92
    pids = [e.pid(one) for one in e.healthy()]
    with frozen(*pids[:2]):
        # https://github.com/pravega/zookeeper-operator/issues/493
        expect('a restart that times out', e.c.run('ensemble', 'restart', NAME, '--timeout=1s',
                                                   check=False).returncode != 0, True)
        for pid in pids[:2]:
            os.kill(pid, signal.SIGKILL)
    e.healthy('all restarted', lambda members: not {e.pid(one) for one in members} & set(pids))
    keeps_its_data(e)


def a_member_starts_with_an_empty_log_file(e: Ensembles) -> None:
    # https://github.com/strimzi/strimzi-kafka-operator/issues/3222
    member = e.healthy()[0]
    pid = e.pid(member)
    with frozen(pid):
        os.truncate(max(glob.glob(e.directory(member) + '/data/log/segment-*')), 0)
        os.kill(pid, signal.SIGKILL)
    wait_for('the member', lambda: e.pid(member) != pid and serves(member), interval=0.1)
    keeps_its_data(e)


def it_is_created_again_while_old_data_remains(e: Ensembles) -> None:
    # https://github.com/pravega/zookeeper-operator/issues/71
    with frozen(e.servers('agent')[e.healthy()[0]['agent']]):
        e.c.run('ensemble', 'delete', '--wipe', '--force', NAME)
    e.c.run('ensemble', 'create', NAME, '--mem', '64Mi')
    expect('the old znode', 'kept' in zk(e, 'ls', '/'), False)
    wait_for('the old data to go', lambda: len(glob.glob(f'{e.c.directory}/a?/members/*')) == 3)


def main() -> None:
    options = parse_options()
    with Cluster(options.synod, coordinators=1, masters=1, agents=3, services=1) as cluster:
        ensembles = Ensembles(cluster)
        cluster.run('ensemble', 'create', NAME, '--mem', '64Mi')
        zk(ensembles, 'create', '/kept', 'value')
        run_checks(options, ensembles, scaling_is_reversed_before_it_ends, a_majority_dies_during_a_restart,
                   a_member_starts_with_an_empty_log_file, it_is_created_again_while_old_data_remains)


if __name__ == '__main__':
    main()
