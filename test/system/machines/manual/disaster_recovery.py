"""docs/disaster-recovery.md"""
import glob

from machines import faults
from machines.checks import demand, eventually
from machines.manual import advice, apps, ensemble
from machines.manual.ensemble import DATA
from machines.manual.page import Page
from machines.rig import at_once

LOG = '/srv/log'


def recover(rig, page, survivor, lost):
    eventually(lambda: page.type(survivor, 'synod cluster recover', code=2))
    page.type(survivor, 'synod cluster recover --yes')
    for node in lost:
        page.type(rig.laptop, 'synod node remove', NAME=node)
    page.type(rig.laptop, 'synod node set --all-returned')


def lost_quorum(rig, page, check):
    rig.up(control=5)
    rig.apply(apps.WEB)
    faults.power_cut(rig, 'h1,h2')
    recover(rig, page, rig[3], ('h1', 'h2'))
    eventually(lambda: demand(rig.control_plane() == rig.nodes[2:], rig.synod('nodes')), 180, 2)
    rig.wait_until_healthy()
    rig.synod('restart shop/web', user='ann')
    for node in rig.nodes[2:]:
        apps.web_answers(node)

    rig.laptop.shell('rm -r .config/synod')
    rig.note_tokens(Page('authentication').type(rig[3], 'synod acl on --admin olga --master'))
    rig.log_in(through=3)
    rig.synod('node token')


def recovery_during_a_partition(rig, page, check):
    rig.up()
    rig.apply({'id': '/each', 'cmd': 'exec sleep 7401', 'instances': 3, 'constraints': [['hostname', 'UNIQUE']]})
    faults.cut(rig, 'h1,h2', 'h3,laptop')
    recover(rig, page, rig[3], ('h1', 'h2'))
    faults.repair(rig)

    def has_stopped():
        demand(rig[1].attempt('synod zk set -c /old side').returncode != 0, 'the old majority accepts writes')
    check('the old majority stops once it reaches the recovered node', eventually, has_stopped, 20)
    check('its tasks stop too', eventually, lambda: demand(rig.running('sleep 7401') == [rig[3]], 'they run'))


def damage(node):
    with open(sorted(glob.glob(f'{node.root}{DATA}/log/segment-*'))[0], 'r+b') as f:
        f.seek(f.read().index(b'precious'))
        f.write(b'damaged!')


def own_coordinators(rig, page, check):
    first, *others = nodes = at_once(rig.boot, (1, 2, 3))
    ensemble.create(nodes, 'reconfigEnabled=true\nskipACL=yes\n')
    ensemble.zk(first, 'create /value precious')
    ensemble.start(nodes)
    ensemble.stop([first])
    page.type(first, 'synod data dump', D=DATA)
    damage(first)
    first.shell(page.command('synod data verify --dir D [', D=DATA).replace('[', '').replace(']', ''), code=1)
    page.type(first, 'synod data repair', D=DATA, code=1)  # it has no snapshot, so the peers must help
    ensemble.start([first])
    ensemble.holds(nodes, 'precious')

    ensemble.stop(nodes)
    at_once(ensemble.empty, others)
    page.type(first, 'synod data verify --dir D', D=DATA)
    page.type(first, 'synod data recover --dir D', D=DATA, code=2)
    page.type(first, 'synod data recover --dir D --yes', D=DATA)
    ensemble.start(nodes)
    for node in others:
        ensemble.zk(first, f'reconfig --add "server.{node.number}={node}:2888:3888;2181"')
    ensemble.stop([first])
    ensemble.start(others)
    ensemble.holds(others, 'precious')


def all_logs_are_lost(rig, page, check):
    first, *_ = nodes = at_once(rig.boot, (1, 2, 3))
    at_once(lambda node: node.shell(f'install -d -o synod {LOG}'), nodes)
    ensemble.create(nodes, f'dataLogDir={LOG}\nsnapSizeLimitInKb=64\n')
    ensemble.zk(first, 'create /value precious')

    def have_snapshots():
        ensemble.zk(first, 'set -c /ballast $(openssl rand -hex 50000)')
        at_once(lambda node: node.shell(f'ls {DATA}/snapshots/snapshot-*'), nodes)
    eventually(have_snapshots, interval=0.1)
    ensemble.stop(nodes)
    at_once(lambda node: node.shell(f'rm -r {LOG}/*; systemctl start synod-coordinator'), nodes)
    advised = eventually(lambda: advice.advised(first.journal(100), 'synod data recover'))
    demand(advised == page.command('synod data recover --dir=', DATALOGDIR=LOG, DATADIR=DATA), f'it advises {advised}')
    ensemble.stop(nodes)
    demand('empty its dataLogDir' in first.shell(f'umask 077; {advised}'), 'it does not name all steps')
    at_once(lambda node: node.shell(f'rm -r {LOG}/*'), nodes[1:])
    ensemble.distribute(first, nodes)
    ensemble.start(nodes)
    ensemble.holds(nodes, 'precious')


PARTS = lost_quorum, recovery_during_a_partition, own_coordinators, all_logs_are_lost
