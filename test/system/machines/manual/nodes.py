"""docs/nodes.md"""
import re
import time

from machines.checks import demand, eventually
from machines.clients import Client, ZooKeeper, fetch
from machines.manual import advice, apps
from machines.rig import at_once
from machines.router import LAPTOP


def control_plane_is(rig, size):
    eventually(lambda: demand(len(rig.control_plane()) == size, rig.synod('nodes')), 180, 2)


def add_nodes(rig, page):
    first, *others, laptop = at_once(rig.boot, (1, 2, 3, 4, 5, 6, LAPTOP))
    rig.note_tokens(page.type(first, 'synod join --first 10.0.0.1'))
    rig.log_in()
    before = set(page.type(laptop, 'synod node tokens').splitlines())
    rig.note_tokens(page.type(laptop, 'synod node token --control-plane'))
    for group in others[:2], others[2:]:
        at_once(lambda node: page.type(node, 'synod join 10.0.0.1 --token', TOKEN=rig.tokens['control']), group)
    new, = set(page.type(laptop, 'synod node tokens').splitlines()) - before
    page.type(laptop, 'synod node revoke', ID=new.split()[0])
    demand(new not in rig.synod('node tokens'), 'the token is still valid')
    control_plane_is(rig, 3)
    demand(page.type(laptop, 'synod nodes').count(' spare') == 3, rig.synod('nodes'))


def drain(rig, page):
    for line in page.all('synod drain a2'):
        def tasks():
            return [task['agent'] for task in rig.ask('ps')['tasks'] if task['state'] == 'TASK_RUNNING']
        node = tasks()[0]
        page.type(rig.laptop, line, a2=node)
        if '--detach' not in line:
            demand((node in tasks()) == ('--keep' in line), f'after {line} tasks run on {tasks()}')
        page.type(rig.laptop, 'synod drain --off', a2=node)
        rig.wait_until_healthy()


def reboot(rig):
    """The ingress never repeats a POST."""
    rebooted = {*rig.control_plane(), apps.database_node(rig)}
    gateway = next(node for node in rig.nodes if node not in rebooted)
    gateway.shell('systemctl enable --now synod-ingress')
    apps.web_answers(gateway)
    client = Client(lambda _: fetch(gateway, 'web.example.com', method='POST', timeout=30), 0.05)
    for node in sorted(rebooted, key=str):
        node.reboot()
        rig.wait_until_healthy()
    client.stop()
    demand(client.acknowledged and not client.errors, f'requests failed: {client.errors}')
    demand(apps.database_log(rig) == ['started', 'flushed', 'started'], apps.database_log(rig))


def only_copy_is_kept(rig, page):
    node = apps.database_node(rig)
    page.type(node, 'synod leave', code=1)
    refusal = page.type(rig.laptop, 'synod node remove', NAME=node, code=1)
    other = next(one for one in rig.nodes if one != node)
    move = advice.advised(refusal, 'synod volume move')
    rig.laptop.shell(move.replace('APP', 'shop/db').replace('AGENT', str(other)))
    demand(apps.database_node(rig) == other and len(apps.database_log(rig)) == 5, apps.database_log(rig))
    rig.synod('delete --wipe shop/db')


def replace(rig, check):
    """Zone c has the spare h6."""
    rig.synod('node set --replace-after 30s')
    rig[3].lose_power()
    eventually(lambda: demand(rig[3] not in rig.control_plane(), 'h3 counts as working'))
    control_plane_is(rig, 3)
    zones = sorted(rig.router.zone(node.number) for node in rig.control_plane())
    check('a replacement keeps the control plane in three zones', demand, zones == list('abc'), f'it is in {zones}')


def choose_by_hand(rig, page):
    page.type(rig.laptop, 'synod node promote h4')
    eventually(lambda: demand(rig[4] in rig.control_plane(), rig.synod('nodes')))
    page.type(rig.laptop, 'synod node demote h4')
    demand(rig[4] not in rig.control_plane(), rig.synod('nodes'))
    page.type(rig.laptop, 'synod node demote --off')
    control_plane_is(rig, 3)


def has_left(rig, node):
    def is_gone():
        demand(not re.search(rf'(?m)^ {node} +(?!gone)\w', rig.synod('nodes')), rig.synod('nodes'))
        demand(not [line for line in node.processes() if 'synod' in line], node.processes())
    eventually(is_gone)


def a_secure_cluster(rig, page, check):
    add_nodes(rig, page)
    zookeeper = ZooKeeper(rig)
    writer = Client(zookeeper.put, 0.2)
    rig.apply(apps.WEB)
    check('drains', drain, rig, page)
    rig.apply(apps.DATABASE)
    check('reboots fail no request, and grant the grace period', reboot, rig)
    check('a node with the only copy of a volume stays, and the advice helps', only_copy_is_kept, rig, page)
    check('a spare replaces a dead node', replace, rig, check)
    page.type(rig.laptop, 'synod node remove', NAME='h3')
    has_left(rig, rig[3])
    check('promote and demote move the control plane', choose_by_hand, rig, page)
    page.type(rig.laptop, 'synod node set')
    control_plane_is(rig, 5)
    page.type(rig[1], 'synod leave')
    has_left(rig, rig[1])
    page.type(rig.laptop, 'synod node remove', NAME='h5')
    has_left(rig, rig[5])
    rig.synod('scale shop/web 4')
    now = time.monotonic()
    eventually(lambda: writer.works(now))
    writer.stop()
    demand(set(writer.acknowledged) <= set(eventually(zookeeper.all)), 'acknowledged znodes are lost')
    zookeeper.client.stop()


def an_agent_by_hand(rig, page, check):
    first, second, third, worker, lone = at_once(rig.boot, (1, 2, 3, 4, 5))
    rig.note_tokens(first.shell(f'synod join --first {first.address}'))
    first.shell(f'synod tls init {lone},{lone.address} --dir /etc/synod/ca')
    first.copy(f'/etc/synod/ca/{lone}.pem', lone, '/srv/own.pem')
    lone.shell(f'systemd-run --unit lone synod agent --ip={lone.address} --work_dir=/srv/agent --tls=/srv/own.pem '
               f'--hostname={lone} "--master=zk://10.0.0.1:2181/mesos?tls=/srv/own.pem"')
    at_once(rig.join, (second, third))
    rig.join(worker, 'worker')
    for node in second, third, worker:
        node.environment = [f'SYNOD_TOKEN={rig.tokens["admin"]}']
    eventually(lambda: lone.shell('grep -c ^server /srv/agent/coordinators | grep -x 3'))
    first.lose_power()
    lone.shell('systemctl restart lone')
    apps.runs_a_task(worker)
    for node in second, third:
        node.shell(f'synod status | grep "quorum *2/3"; synod zk set -c /{node} it')
    second.write('/srv/far.yaml', f'{{id: /far, cmd: sleep 1000, cpus: 0.1, constraints: [[hostname, IS, {lone}]]}}')
    check('an agent whose flags name only the lost node finds the others', second.shell, 'synod apply /srv/far.yaml')


PARTS = a_secure_cluster, an_agent_by_hand
