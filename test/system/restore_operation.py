"""A scheduled backup's restore is previewed, outlives its node, takes only what is lost, and is undone."""
import re
import sys

from machines import faults, restic_server, sandbox
from machines.checks import demand, eventually
from volume_catalog import app, holds

INSTANCES = 'shop/db.1', 'shop/db.2'
APP = {'id': '/shop/db', 'instances': 2, 'taskKillGracePeriodSeconds': 120,
       'labels': {'backup.znodes': '/shop/db', 'backup.keys': '/shop/db/'},
       'constraints': [['hostname', 'MAX_PER', '1']],
       'cmd': 'trap "while [ -e data/hold ]; do sleep 0.2; done; exit" TERM; sleep 7840 & wait',
       'container': {'type': 'MESOS', 'volumes': [{'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 10}}]}}
FIRST = [['first'], ['/shop/db/first']]
VOLUMES = '/var/lib/synod/agent/persistent/synod/shop_db.*.data'


def inside(rig, instance, script):
    return eventually(lambda: rig.synod(f"exec {instance} -- sh -c '{script}'"), 120).strip()


def write(rig, word):
    for instance in INSTANCES:
        inside(rig, instance, f'echo {word} >data/rows')
    rig.synod(f'zk set -c /shop/db {word}; synod keys set /shop/db/{word} {word}')


def state_of(rig):
    return [rig.synod(f'{words} 2>/dev/null').split() for words in ('zk get /shop/db', 'keys ls /shop/db/')]


def has_state(rig, wanted):
    demand(state_of(rig) == wanted, f'its znode and keys are {state_of(rig)}, not {wanted}')


def have(rig, *words):
    found = tuple(inside(rig, instance, 'cat data/rows') for instance in INSTANCES)
    demand(found == words, f'they have {found}, not {words}')


def undo(rig, printed):
    return rig.laptop.shell(re.search(r'to go back: (.*)', printed)[1], 'ann', timeout=200)


def a_plan_changes_nothing(rig, first):
    plan = rig.synod(f'backups restore shop/db --backup {first}', user='ann', code=2, timeout=200)
    demand(len(re.findall(rf'replace +data of shop/db.\d on h\d with backup {first} ', plan)) == 2, plan)
    have(rig, 'third', 'third')


def it_outlives_its_node_and_is_undone(rig, first):
    """The node that reads the repository restarts while the instances stop."""
    before = state_of(rig)
    inside(rig, 'shop/db.1', 'touch data/hold')
    rig.laptop.shell(f'(synod backups restore shop/db --backup {first} --yes && touch succeeded) >said 2>&1 &', 'ann')
    eventually(lambda: demand('suspended for the volume restore' in str(rig.ask('status')['health']['conditions']),
                              'it is no condition'), 90)
    state = rig.ask('status')['health']['state']
    rig[1].shell('systemctl restart synod-agent')
    for node in rig.nodes:
        node.shell(f'rm -f {VOLUMES}/hold')
    eventually(lambda: rig.laptop.shell('cat said; test -e succeeded', 'ann'), 200)
    have(rig, 'first', 'first')
    demand(state != 'Healthy', 'the cluster was Healthy meanwhile')
    has_state(rig, FIRST)
    printed = undo(rig, rig.laptop.shell('cat said', 'ann'))
    have(rig, 'third', 'third')
    has_state(rig, before)
    printed = undo(rig, printed)
    has_state(rig, FIRST)
    undo(rig, printed)
    has_state(rig, before)


def is_cut_between_znodes_and_keys(rig, first):
    """Other keys fill the quota."""
    rig.laptop.shell('for i in 1 2; do seq 100000 | synod keys set /shop/other/$i -; done; synod quota /shop keys=1MB')
    out = rig.laptop.attempt(f'synod backups restore shop/db --backup {first} --yes', 'ann', 200)
    rig.synod('quota /shop keys=none')
    demand(out.returncode == 1 and state_of(rig) == [['first'], []], f'{out} has left {state_of(rig)}')
    return out.stderr


def an_interruption_loses_no_znodes_and_keys(rig, first):
    """It is undone at once, and then repeated and undone. A backup in between deletes nothing that is needed."""
    rig.laptop.shell('seq 100000 | synod zk set -c /shop/db/large -')
    before = state_of(rig)
    said = is_cut_between_znodes_and_keys(rig, first)
    rig.synod(f'volume restore --yes --undo {re.search(r"undo the restore (.{8})", said)[1]}', user='ann', timeout=200)
    have(rig, 'third', 'third')
    has_state(rig, before)
    is_cut_between_znodes_and_keys(rig, first)
    printed = rig.synod(f'backups restore shop/db --backup {first} --yes', user='ann', timeout=200)
    has_state(rig, FIRST)
    rig.synod('backups now', timeout=300)
    undo(rig, printed)
    have(rig, 'third', 'third')
    has_state(rig, before)
    demand(rig.synod('zk get /shop/db/large 2>/dev/null').split() == [str(i + 1) for i in range(100000)], 'it differs')


def they_expire_with_the_volumes(rig):
    def set_aside():
        return set(rig.synod('zk ls /shop/.set-aside 2>/dev/null').split())
    write(rig, 'second')
    rig.synod('backups now', timeout=300)
    before = set_aside()
    rig.synod('backups restore shop/db --keep-replaced 1s --yes', user='ann', timeout=200)
    demand(len(set_aside() - before) == 1, 'nothing is set aside')
    eventually(lambda: (rig.synod('backups now', timeout=300), demand(set_aside() == before, 'they stay')), 60)


def znodes_go_back_without_any_volume(rig):
    """The volumes are missing, so the restore has only znodes and keys to set aside."""
    write(rig, 'lone')
    before = state_of(rig)
    rig.synod('stop shop/db')
    for node in rig.nodes:
        node.shell(f'rm -rf {VOLUMES}')
    printed = rig.synod('backups restore shop/db --all --yes', user='ann', timeout=200)
    demand(state_of(rig) != before, 'nothing was restored')
    undo(rig, printed)
    has_state(rig, before)
    rig.synod('start shop/db', user='ann', timeout=200)
    have(rig, 'second', 'second')


def remove_notes(rig, name):
    rig.synod(f'delete {name}; synod volume rm notes --agent h1 --yes')


def notes(name):
    return app(f'/{name}', 'notes:/data', constraints=[['hostname', 'IS', 'h1']])


def an_app_that_is_created_again_chooses_its_backup(rig):
    """The newest one is of its empty volume."""
    rig.apply(notes('shop/notes'), user='ann')
    inside(rig, 'shop/notes', 'echo precious >/data/f')
    rig.synod('backups now', timeout=300)
    remove_notes(rig, 'shop/notes')
    rig.apply(notes('shop/notes'), user='ann')
    rig.synod('backups now', timeout=300)
    refusal = rig.synod('backups restore shop/notes --yes', user='ann', code=2, timeout=200)
    before = re.search(r'from before, add (--backup \w+)', refusal)[1]
    rig.synod(f'backups restore shop/notes --yes {before}', user='ann', timeout=200)
    holds(rig, 'shop/notes', 'precious')


def an_undo_spares_the_volume_of_another_team(rig):
    """It has got the name since."""
    printed = rig.synod('volume backup shop/notes n.tar; synod volume restore shop/notes n.tar --yes', user='ann')
    remove_notes(rig, 'shop/notes')
    rig.apply(notes('pay/notes'), user='pia')
    inside(rig, 'pay/notes', 'echo own >/data/f')
    for user in 'ann', 'root':
        rig.laptop.shell(re.search(r'to go back: (.*)', printed)[1], user, code=1)
    holds(rig, 'pay/notes', 'own')
    remove_notes(rig, 'pay/notes')


def only_the_lost_replica_goes_back(rig):
    """The node then returns with newer data, which the undo brings to the instance."""
    write(rig, 'fourth')
    homes = {row['instance']: row['agent'] for row in rig.ask('volume ls shop/db')['volumes'] if row['instance']}
    lost = next(one for one in INSTANCES if homes[one] != 'h1')
    rig[int(homes[lost][1])].shell('sync')
    faults.power_cut(rig, homes[lost])
    eventually(lambda: demand('unavailable' in rig.synod('volume ls shop/db'), 'its node is still there'), 120)
    printed = rig.synod('backups restore shop/db --yes', user='ann', timeout=200)
    have(rig, *('second' if one == lost else 'fourth' for one in INSTANCES))
    faults.repair(rig)
    rig.wait_until_healthy()
    eventually(lambda: undo(rig, printed), 60)
    have(rig, 'fourth', 'fourth')


def a_restored_cluster_goes_on_to_its_volumes(rig, repository):
    """The app needs two nodes, and the second joins last."""
    password = rig.laptop.read('/root/restic.pw')
    rig.discard(*rig.nodes)
    first = rig.boot(4)
    first.write('/root/restic.pw', password)
    demand('scheduled backups' in first.shell(f'synod backups restore-cluster {repository}', code=2), 'it has no plan')
    printed = first.shell(f'synod backups restore-cluster {repository} --yes; synod acl confirm', timeout=240)
    rig.log_in(through=4)
    rig.synod('node set --all-returned', timeout=120)
    rig.boot(5).shell(re.findall(r'synod join .*', printed)[-1], timeout=240)
    eventually(lambda: have(rig, 'second', 'second'), 200)


def test(rig, check):
    repository = f'{restic_server.serve(rig).url} --password-file restic.pw'
    rig.up(control=1, workers=2)
    rig.apply(APP, user='ann')
    write(rig, 'first')
    rig.laptop.shell(f'openssl rand -hex 24 >restic.pw; synod backups enable {repository}', timeout=300)
    first = rig.ask('backups list shop/db')['snapshots'][0].get('backup')
    write(rig, 'second')
    rig.synod('backups now', timeout=300)
    write(rig, 'third')
    check('a plan changes nothing', a_plan_changes_nothing, rig, first)
    check('it outlives the node that reads it, and is undone', it_outlives_its_node_and_is_undone, rig, first)
    check('an interruption loses no znodes and keys', an_interruption_loses_no_znodes_and_keys, rig, first)
    check('they expire with the volumes', they_expire_with_the_volumes, rig)
    check('znodes go back without any volume', znodes_go_back_without_any_volume, rig)
    check('an app that is created again chooses its backup', an_app_that_is_created_again_chooses_its_backup, rig)
    check('an undo spares the volume of another team', an_undo_spares_the_volume_of_another_team, rig)
    check('only the lost replica goes back', only_the_lost_replica_goes_back, rig)
    check('a restored cluster goes on to its volumes', a_restored_cluster_goes_on_to_its_volumes, rig, repository)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
