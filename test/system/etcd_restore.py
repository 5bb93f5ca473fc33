#!/usr/bin/env python3
"""etcd's runbooks that replace or remove DATA_DIR/member, done to `synod etcd`.

    etcd_restore.py --synod PROGRAM [--only NAME,...]
"""
import glob
import os
import shutil
import subprocess

from etcd_cluster import each_with_a_cluster
from etcd_runbooks import enable_authentication
from etcd_servers import eventually
from reported import parse_options, run_checks

ALL = [1, 2, 3]


def save_and_change(cluster, among):
    cluster.start(among)
    cluster.gateway(1).put('k', 'saved')
    cluster.etcdctl(1, 'snapshot', 'save', f'{cluster.directory}/backup.db')
    cluster.gateway(1).put('k', 'later')
    stop(cluster)


def stop(cluster):
    for n in list(cluster.processes):
        cluster.kill(n)


def restore(cluster, n, among):
    made, data = f'{cluster.directory}/restored', f'{cluster.directory}/m{n}'
    cluster.etcdctl(n, 'snapshot', 'restore', f'{cluster.directory}/backup.db', '--name', f'm{n}', '--data-dir', made,
                    '--initial-advertise-peer-urls', cluster.peer_url(n), *cluster.flags(n, among)[-2:])
    shutil.rmtree(f'{data}/member', ignore_errors=True)
    os.renames(f'{made}/member', f'{data}/member')


def value_after_start(cluster, among=(1,)):
    cluster.start(among)
    values = {cluster.gateway(n).get('k') for n in among}
    stop(cluster)
    assert len(values) == 1, values
    return values.pop()


def refusal(cluster, n=1, among=(1,)):
    done = subprocess.run([cluster.synod, 'etcd', *cluster.flags(n, among)], capture_output=True, text=True, timeout=20)
    assert done.returncode != 0
    return done.stderr


def add_again(cluster, n, among):
    cluster.etcdctl(1, 'member', 'add', f'm{n}', '--peer-urls', cluster.peer_url(n))
    shutil.rmtree(f'{cluster.directory}/m{n}/member', ignore_errors=True)
    cluster.launch(n, *cluster.flags(n, among), '--initial-cluster-state=existing')
    cluster.wait(n)


def a_restore_is_imported_once(cluster):
    save_and_change(cluster, ALL)
    shutil.rmtree(f'{cluster.directory}/m3')  # a new machine
    for n in ALL:
        restore(cluster, n, ALL)
    assert 'restored for 3 members' in refusal(cluster, 1, [1, 2])
    assert value_after_start(cluster, ALL) == 'saved'
    cluster.start(ALL)
    cluster.gateway(2).put('k', 'after')
    stop(cluster)
    restore(cluster, 2, ALL)  # one member alone rolls nothing back
    assert value_after_start(cluster, ALL) == 'after'


def tokens_are_valid_at_all_restored_members(cluster):
    cluster.start([1])
    enable_authentication(cluster, 1)
    cluster.etcdctl(1, '--user=root:secret', 'snapshot', 'save', f'{cluster.directory}/backup.db')
    stop(cluster)
    for n in ALL:
        restore(cluster, n, ALL)
    cluster.start(ALL)
    token = cluster.gateway(1).call('auth/authenticate', name='root', password='secret')['token']
    for n in ALL:
        cluster.gateway(n, token).put('k', 'v')


def one_member_is_restored_and_another_added(cluster):
    save_and_change(cluster, ALL)
    restore(cluster, 1, [1])
    cluster.launch(1, *cluster.flags(1, ALL))  # its unit is unchanged
    cluster.wait(1)
    add_again(cluster, 2, [1, 2])
    assert cluster.gateway(2).get('k') == 'saved'


def a_removed_member_is_wiped_and_added(cluster):
    cluster.start(ALL)
    cluster.gateway(1).put('k', 'v')
    cluster.etcdctl(1, 'member', 'remove', '3')
    cluster.kill(3)
    cluster.wait(1, 2)
    add_again(cluster, 3, ALL)
    assert cluster.gateway(3).get('k') == 'v'


def a_wipe_can_be_undone(cluster):
    data = f'{cluster.directory}/m1'
    save_and_change(cluster, [1])
    cluster.start([1])
    os.rename(f'{data}/member', f'{data}.member')
    assert 'locked' in refusal(cluster) and not glob.glob(f'{data}/set-aside-*')
    stop(cluster)
    assert value_after_start(cluster) is None
    aside, = glob.glob(f'{data}/set-aside-*')
    shutil.rmtree(f'{data}/member')
    os.rename(f'{data}.member', f'{data}/member')
    assert os.path.basename(aside) in refusal(cluster)
    for name in os.listdir(aside):
        shutil.rmtree(f'{data}/{name}', ignore_errors=True)
        os.rename(f'{aside}/{name}', f'{data}/{name}')
    assert value_after_start(cluster) == 'later'


def data_of_an_earlier_release_is_kept(cluster):
    data = f'{cluster.directory}/m1'

    def as_if_it_ran_last():
        with open(f'{data}/etcd.zoo.cfg') as f:
            lines = [line for line in f if 'member/' not in line]
        with open(f'{data}/etcd.zoo.cfg', 'w') as f:
            f.writelines(lines)
        shutil.rmtree(f'{data}/member')
    save_and_change(cluster, [1])
    as_if_it_ran_last()
    assert value_after_start(cluster) == 'later'
    as_if_it_ran_last()
    os.remove(f'{data}/snapshots/member-id')
    restore(cluster, 1, [1])  # which that release has ignored
    assert value_after_start(cluster) == value_after_start(cluster) == 'later'
    assert 'ignored-by-synod' in cluster.log(1)
    os.remove(f'{data}/member/snap/ignored-by-synod')
    assert value_after_start(cluster) == 'saved'


def a_directory_in_which_etcd_has_run_is_refused(cluster):
    save_and_change(cluster, [1])
    restore(cluster, 1, [1])
    cluster.processes[1] = subprocess.Popen(
        ['etcd', *cluster.flags(1, [1]), '--advertise-client-urls', cluster.url(1), '--listen-peer-urls',
         cluster.peer_url(1)], stderr=subprocess.DEVNULL)
    eventually('etcd is healthy', lambda: cluster.gateway(1).page('/health')[0] == 200)
    cluster.gateway(1).put('k', 'of etcd')
    cluster.processes[1].terminate()
    cluster.processes[1].wait()
    assert 'must be imported first' in refusal(cluster)


if __name__ == '__main__':
    options = parse_options()
    run_checks(options, options.synod, *each_with_a_cluster(
        a_restore_is_imported_once,
        tokens_are_valid_at_all_restored_members,
        one_member_is_restored_and_another_added,
        a_removed_member_is_wiped_and_added,
        a_wipe_can_be_undone,
        data_of_an_earlier_release_is_kept,
        a_directory_in_which_etcd_has_run_is_refused,
    ))
