"""docs/upgrades.md. Without --old, the same package is installed again, which does what a newer one does."""
import contextlib
import dataclasses
import shutil
import socket
import time

from cluster import Failed
from dataplane_clients import address_of, kernel_state
from machines.checks import demand, eventually
from machines.clients import Client, ZooKeeper
from machines.manual import advice, apps
from machines.manual.cluster_upgrade import cluster_upgrade, release, tasks, versions
from names_clients import ask, dataplane_pid

RESOLVER = ('127.33.152.53', 53)
PLAIN = 7000  # the service port at which connections are not proxied as HTTP


def exchange(connection):
    connection.sendall(b'POST / HTTP/1.1\r\nHost: web\r\nContent-Length: 0\r\n\r\n')
    answer = b''
    while b'shop_' not in answer:
        more = connection.recv(1000)
        demand(more, f'the connection was cut after {answer}')
        answer += more


def calls_by_name(stack):
    web, plain = (address_of(RESOLVER, f'{name}.shop.synod') for name in ('web', 'plain'))

    def call(address):
        with socket.create_connection(address, 30) as connection:
            exchange(connection)
    kept = stack.enter_context(socket.create_connection((plain, PLAIN), 30))

    def all_calls(_):
        try:
            exchange(kept)
            call((plain, PLAIN))
            call((web, 80))
            demand(ask(RESOLVER, 'web.shop.synod') == (0, [web]), 'a wrong answer')
        except OSError as error:
            raise Failed(repr(error)) from None
    client = Client(all_calls, 0.05)
    stack.callback(client.stop)
    return client


def install(page, machine, package):
    shutil.copy(package, f'{machine.root}/root/next.deb')
    machine.shell(page.command('apt install') + ' --reinstall -o Dpkg::Options::=--force-confold ./next.deb')


def upgrade(rig, page, machine, package):
    install(page, machine, package)
    rig.wait_until_healthy()


def up_with_the_old_release(rig, **nodes):
    software = rig.software
    rig.software = dataclasses.replace(software, package=software.old_package or software.package)
    try:
        rig.up(**nodes)
    finally:
        rig.software = software


def rolling_upgrade(rig, page, check):
    new = rig.software.package
    up_with_the_old_release(rig)
    rig.apply(apps.WEB, {**apps.WEB, 'id': '/shop/plain', 'labels': {}, 'portDefinitions': [{'port': PLAIN}]},
              user='ann')
    rig[1].shell('synod cluster backup before')
    zookeeper = ZooKeeper(rig)
    before, session, writer = tasks(rig), zookeeper.client.client_id, Client(zookeeper.put, 0.1)
    with contextlib.ExitStack() as stack:
        callers = [rig.router.visit(node.number, lambda: calls_by_name(stack)) for node in rig.nodes]
        for node in rig.nodes:
            work_dir = f'{node.root}/var/lib/synod/agent'
            old = dataplane_pid(work_dir)
            upgrade(rig, page, node, new)
            eventually(lambda: demand(dataplane_pid(work_dir) != old, f'{node} keeps its old data plane'))
            apps.web_answers(node)
        now = time.monotonic()
        for caller in callers:
            eventually(lambda: caller.works(now))
            demand(not caller.errors, f'calls by virtual IP failed: {caller.errors}')
    upgrade(rig, page, rig.laptop, new)
    page.type(rig.laptop, 'synod status')
    advice.doctor_is_content(rig, 'versions')
    writer.stop()
    demand(set(writer.acknowledged) <= set(eventually(zookeeper.all)), 'acknowledged znodes are lost')
    demand(zookeeper.client.client_id == session, 'the client has lost its session')
    demand(tasks(rig) == before, f'the tasks were {before}, and are {tasks(rig)}')
    rig[3].shell('apt purge synod')
    demand(not kernel_state(*rig.router.on(3)), f'the purge left {kernel_state(*rig.router.on(3))}')


def an_old_executor_is_named(rig, page, package):
    """Any program without the routes of 0.8.0 stands in for it."""
    before = versions(rig)
    rig[2].shell('cd /usr/bin; mv synod synod.real; cp sleep synod; '
                 'systemd-run --unit old -p Type=exec -E MESOS_EXECUTOR_ID=shop_old.1 /usr/bin/synod 9999; '
                 'mv synod.real synod')
    said = rig.synod(f'cluster upgrade {package}', code=1, timeout=400)
    demand(f'{rig[2]}: ' in said and said.count('task ') == said.count('task shop_old.1') > 0, said)
    demand(': installing' not in said, said)
    page.type(rig.laptop, 'synod cluster upgrade --cancel')
    rig.laptop.copy(f'/root/{package}', rig[2])
    demand('task shop_old.1' in (said := rig[2].shell(f'apt install ./{package}', code=100)), said)
    demand(versions(rig) == before, f'the nodes have {versions(rig)}')
    rig[2].shell('systemctl stop old')


def the_preflight_halts(rig, package):
    def halts(*words):
        said = ' '.join(rig.synod(f'cluster upgrade {package}', code=1, timeout=400).split())
        demand(all(word in said for word in words) and ': installing' not in said, said)
    rig[2].shell('echo MESOS_HOOKS=audit >>/etc/synod/synod.conf')
    halts(f'{rig[2]}: ', '--hooks')
    rig[2].shell('sed -i /MESOS_HOOKS/d /etc/synod/synod.conf')
    if not rig.software.old_package:
        return
    rig.synod("job run unlucky --cron '0 3 13 * 5' -- true")
    rig.synod('acl limit /shop host_paths+=/srv/logs')
    rig.apply({'id': '/shop/logger', 'cmd': 'sleep 600', 'instances': 0, 'container': {
        'docker': {'image': 'busybox'}, 'volumes': [{'hostPath': '/srv/logs', 'containerPath': '/logs'}]}})
    halts('preflight.txt', '(8)')
    listed = rig[1].read('/var/lib/synod/preflight.txt')
    checked = rig.laptop.shell(f'dpkg-deb -x {package} new; new/usr/bin/synod cluster upgrade --check')
    demand(all(word in listed for word in ('/shop/logger', 'unlucky', 'USER', 'VOLUME', 'is missing')), listed)
    demand(listed.split() == checked.split(), listed + checked)


def a_node_that_starts_no_task_goes_back(rig, node):
    """The release makes the sandboxes of this node read-only. The nodes before it keep the release."""
    change = "sed -i '/^ExecStart=/i ReadOnlyPaths=-/srv/broken' p/usr/lib/systemd/system/synod-agent.service"
    old = versions(rig)[node.number - 1]
    node.shell('mkdir -p /var/lib/synod/agent/slaves; ln -s /var/lib/synod/agent/slaves /srv/broken')
    said = rig.synod(f'cluster upgrade {release(rig.laptop, 90, change)}', code=1, timeout=600)
    demand(f'{node}: it has returned to' in said and 'self-test of its task' in said, said)
    demand(versions(rig)[node.number - 1] == old, f'the nodes have {versions(rig)}')
    node.shell('rm /srv/broken')
    rig.synod('cluster upgrade --rollback', timeout=600)
    for one in rig.nodes:
        one.shell('! journalctl -t synod-upgrade | grep "no task was run"')
    eventually(lambda: demand('synod-self-test' not in (listed := rig.synod('ps')), listed))


def there_and_back(rig, page, check):
    """All commands are those of the old release."""
    def leads_to(command, wanted):
        rig.wait_until_healthy()
        rig.laptop.shell(command, timeout=600)
        demand(set(versions(rig)) == {wanted}, f'the nodes have {versions(rig)}')
        eventually(lambda: demand(tasks(rig) == ran, f'the tasks were {ran}, and are {tasks(rig)}'), 20)
        apps.web_answers(rig[2])
    up_with_the_old_release(rig, control=1, workers=1)
    rig.apply(apps.WEB, user='ann')
    shutil.copy(rig.software.package, f'{rig.laptop.root}/root/synod_new.deb')
    old, ran, package = versions(rig)[0], tasks(rig), release(rig.laptop, 91)
    check('an executor from before 0.8.0 stops the upgrade', an_old_executor_is_named, rig, page, package)
    check('the preflight halts the upgrade', the_preflight_halts, rig, package)
    for node in rig.nodes:
        check(f'{node} goes back if it starts no task', a_node_that_starts_no_task_goes_back, rig, node)
    check('the upgrade restarts no task', leads_to, page.command('synod cluster upgrade FILE', FILE=package), '91')
    if rig.software.old_package:
        demand('13 * +5' in (job := rig.synod('inspect unlucky')), job)
    check('nor does its rollback', leads_to, page.command('synod cluster upgrade --rollback'), old)


PARTS = rolling_upgrade, there_and_back, cluster_upgrade
