"""`synod cluster upgrade` of docs/upgrades.md. Later releases are this package with another version."""
import concurrent.futures

from machines import faults
from machines.checks import demand, eventually
from machines.clients import Client, ZooKeeper
from machines.manual import apps
from machines.rig import at_once

AGENT_FAILS = "sed -i 's|^ExecStart=.*|ExecStart=/bin/false|' p/usr/lib/systemd/system/synod-agent.service"


def release(machine, version, change='true'):
    machine.shell(f'dpkg-deb -R synod_new.deb p && sed -i "s/^Version:.*/Version: {version}/" p/DEBIAN/control && '
                  f'{change} && dpkg-deb -Znone -b p synod_{version}.deb && rm -r p')
    return f'synod_{version}.deb'


def versions(rig):
    return [node.shell("dpkg-query -W -f '${Version}' synod").strip() for node in rig.nodes]


def tasks(rig):
    return {task['id'] for task in rig.ask('ps')['tasks'] if task['state'] == 'TASK_RUNNING'}


def nothing_is_installed(rig):
    before = versions(rig)
    rig.laptop.shell('head -c 3000000 synod_new.deb >/srv/short.deb')
    demand('not a Debian package' in rig.synod('cluster upgrade /etc/hosts', code=2), 'no reason')
    demand('may not own' in rig.synod('cluster upgrade /srv/short.deb', user='ann', code=1), 'no reason')
    rig.laptop.copy('/srv/short.deb', rig[4])
    demand('may not own' in rig[4].shell('synod cluster upgrade /srv/short.deb', code=1), 'a worker may upgrade')
    demand('damaged' in rig.synod('cluster upgrade /srv/short.deb', code=1), 'no reason')
    demand(versions(rig) == before, f'the nodes have {versions(rig)}')


def a_broken_release_is_undone(rig):
    before, ran = versions(rig), tasks(rig)
    said = rig.synod(f'cluster upgrade {release(rig.laptop, 90, AGENT_FAILS)}', code=1, timeout=400)
    demand('has returned to' in said and said.count(': installing') == 1, said)
    rig.wait_until_healthy()
    demand(versions(rig) == before, f'the nodes have {versions(rig)}')
    # That node has had no agent for long enough to count as unreachable.
    demand(len(ran - tasks(rig)) <= 1, f'{ran} became {tasks(rig)}')


def the_leader_loses_power(rig, page):
    def states():
        return [node['state'] for node in rig.ask('cluster upgrade --detach').get('upgrade', {'nodes': []})['nodes']]
    old = versions(rig)[3]
    rig[4].shell(f'echo {page.command("SYNOD_UPGRADES=off")} >>/etc/synod/synod.conf')
    command = page.command('synod cluster upgrade FILE', FILE=release(rig.laptop, 91))
    with concurrent.futures.ThreadPoolExecutor() as pool:
        upgrade = pool.submit(rig.laptop.shell, command, timeout=700)
        eventually(lambda: demand({'upgraded', 'installing'} <= set(states()), states()), 300, 0.3)
        leader = rig.synod('status -q leader.master.address').strip().split(':')[0]
        name = next(str(node) for node in rig.nodes if node.address == leader)
        faults.power_cut(rig, name)
        eventually(lambda: demand('upgraded' in states(), 'no other master knows of the upgrade'))
        faults.power_on(rig, name)
        print(upgrade.result())
    demand(versions(rig) == ['91', '91', '91', old], f'the nodes have {versions(rig)}')
    rig[4].shell('sed -i /SYNOD_UPGRADES/d /etc/synod/synod.conf')
    demand(rig.laptop.shell(command, timeout=300).count(': installing') == 1, 'it did not just continue')
    demand(versions(rig) == ['91'] * 4, f'the nodes have {versions(rig)}')
    page.type(rig.laptop, 'synod cluster upgrade --cancel')
    for node in rig.nodes:
        node.shell('grep zone.json /etc/synod/synod.conf')
        node.shell('! ls -l /proc/$(systemctl show -p MainPID --value synod-coordinator)/exe | grep deleted')
        eventually(lambda: node.shell('! ls /var/lib/synod/upgrade'))


def all_at_once_keep_the_quorum(rig):
    def restart(node):
        # A slow start, so that restarts without turns would overlap.
        node.shell('cd /run/systemd/system; mkdir synod-coordinator.service.d; '
                   'printf "[Service]\\nExecStartPre=/bin/sleep 4\\n" >synod-coordinator.service.d/slow.conf')
        node.shell('apt install --reinstall --allow-downgrades ./synod_new.deb', timeout=300)
        return [int(node.shell(f'systemctl show -p Active{edge}TimestampMonotonic --value synod-coordinator'))
                for edge in ('Exit', 'Enter')]
    down = sorted(at_once(restart, rig.nodes[:3]))
    demand(all(0 < first[0] and first[1] < second[0] for first, second in zip(down, down[1:])), f'down at {down}')


def cluster_upgrade(rig, page, check):
    rig.up(workers=1)
    rig.apply(apps.WEB, user='ann')
    zookeeper = ZooKeeper(rig)
    writer = Client(zookeeper.put, 0.1)
    check('a wrong file or user installs nothing', nothing_is_installed, rig)
    check('a release that does not start is undone', a_broken_release_is_undone, rig)
    check('an upgrade survives the power cut of its leader', the_leader_loses_power, rig, page)
    check('apt install on all machines at once keeps the quorum', all_at_once_keep_the_quorum, rig)
    writer.stop()
    demand(set(writer.acknowledged) <= set(eventually(zookeeper.all)), 'acknowledged znodes are lost')
