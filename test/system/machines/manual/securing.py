"""`synod cluster secure` of docs/nodes.md."""
import json
import time

from machines import faults
from machines.checks import demand, eventually
from machines.manual import apps
from machines.rig import at_once
from machines.router import LAPTOP

CLIENT = {'id': '/shop/client', 'cmd': "exec perl -MIO::Socket::INET -e 'while (1) { "
                                       "$s = IO::Socket::INET->new(q(10.0.0.1:2181)); sleep 2 }'"}
PUBLISHED = {'id': '/pay/api', 'cmd': 'sleep 9999', 'portDefinitions': [{'port': 9100, 'publish': True}]}


def plain_cluster(rig, flags=''):
    at_once(rig.boot, [1, 2, 3, 4, LAPTOP])
    printed = rig[1].shell(f'synod join --first {rig[1].address} {flags}')
    auth = next(word for word in printed.split() if word.startswith('digest:super:'))
    at_once(lambda node: node.shell(f'synod join {rig[1].address} --coordinator --auth {auth} {flags}'), rig.nodes[1:3])
    rig[4].shell(f'synod join {rig[1].address} {flags}')


def deploy(rig):
    at_once(lambda node: node.shell('systemctl enable --now synod-ingress; sync -f /'), rig.nodes)
    rig[1].write('/srv/apps.json', json.dumps([{'cpus': 0.05, 'mem': 64, **app}
                                               for app in (apps.WEB, apps.DATABASE, CLIENT, PUBLISHED)]))
    rig[1].shell('echo old | synod secret set /shop/password; synod apply /srv/apps.json; synod zk create /kept yes')


def tasks(machine):
    return {task['id'] for task in json.loads(machine.shell('synod ps -o json'))['tasks']
            if task['state'] == 'TASK_RUNNING'}


def obstacles_change_nothing(rig, page):
    rig[4].shell('echo SYNOD_ZK=zk://h1:2181/mesos >>/etc/synod/synod.conf')
    demand('remove SYNOD_ZK' in rig[2].shell('synod cluster secure --yes', code=1), 'no reason')
    rig[4].shell('sed -i /^SYNOD_ZK/d /etc/synod/synod.conf')
    demand('/pay/api' in rig[2].shell('synod cluster secure --yes', code=1), 'no reason')
    leader = rig[2].shell('synod status -q leader.master.address').split(':')[0]
    next(node for node in rig.nodes if node.address == leader).shell('synod acl limit /pay ports=9100')
    said = rig[2].shell(page.command('synod cluster secure'), code=2)
    demand('ZooKeeper: the task shop_client' in said and 'synod (pid' not in said, said)
    for node in rig.nodes:
        eventually(lambda: node.shell('! ls /etc/synod | grep -e securing -e pem'))
    return said


def secure(rig, page):
    before, began = tasks(rig[1]), time.monotonic()
    rig[3].shell('echo snapCount=54321 >>/etc/synod/joined.cfg')
    rig.note_tokens(rig[1].shell(page.command('synod cluster secure --yes'), timeout=300))
    print(f'cluster secure took {time.monotonic() - began:.1f} s')
    is_secure(rig)
    demand(tasks(rig.laptop) == before, f'{before} became {tasks(rig.laptop)}')
    rig[3].shell('grep 54321 /etc/synod/joined.cfg; synod zk get /kept | grep yes')
    rig.synod('restart shop/web')
    rig.synod('restart shop/db')
    demand(apps.database_log(rig) == ['started', 'flushed', 'started'], 'the volume has changed')
    for node in rig.nodes:
        apps.web_answers(node)
        eventually(lambda: node.shell('! ls /etc/synod | grep securing'))
    demand('already' in rig[1].shell('synod cluster secure --yes'), 'it was repeated')


def is_secure(rig):
    rig.log_in()
    rig.wait_until_healthy()
    eventually(lambda: demand(rig.control_plane() == rig.nodes[:3], 'the control plane has changed'))
    eventually(lambda: rig.laptop.shell('curl -sSf --cacert /etc/authority.pem https://h2:5050/version'), 90)
    rig.laptop.shell('! curl -sf http://h1:8080/v2/apps')


def securing(rig, page, check):
    plain_cluster(rig)
    deploy(rig)
    check('obstacles to cluster secure change nothing', obstacles_change_nothing, rig, page)
    check('cluster secure keeps tasks, volumes, znodes and settings', secure, rig, page)


def interrupted(rig):
    """The command's own node and a worker lose power at the commit."""
    plain_cluster(rig)
    at_once(lambda node: node.shell('sync -f /'), rig.nodes)
    rig[1].shell('systemd-run -p StandardOutput=file:/root/said synod cluster secure --yes; touch /root/said')
    eventually(lambda: demand('now restart' in rig[1].read('/root/said'), rig[1].read('/root/said')), 90, 0.02)
    at_once(lambda name: faults.power_cut(rig, name), ['h1', 'h4'])
    for node in rig[2], rig[3]:
        eventually(lambda: node.shell('test -e /etc/synod/joined.node'))
    at_once(lambda name: faults.power_on(rig, name), ['h1', 'h4'])
    eventually(lambda: rig[1].shell('synod node token --master /var/lib/synod/master/master.sock'), 120)
    rig.note_tokens(rig[1].shell('synod cluster secure --yes', timeout=300))
    is_secure(rig)
