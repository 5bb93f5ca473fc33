"""docs/install.md"""
import shutil

from machines.checks import demand, eventually
from machines.manual import apps, ensemble, tls
from machines.manual.page import Page
from machines.rig import at_once
from machines.router import LAPTOP
from machines.software import make_package
from namespaces import run


def purge(machine):
    printed = machine.shell('apt purge synod')
    demand(not machine.left_of_synod(), f'left are {machine.left_of_synod()}\n{printed}')


def purge_first(machine):
    eventually(lambda: machine.shell('ls /var/backups/synod/*.backup'))
    password = machine.read('/etc/synod/joined.super')
    printed = machine.shell('apt purge synod')
    demand('/etc/synod/ca holds' in printed and '/var/backups/synod are kept' in printed, printed)
    demand(machine.read('/etc/synod/backups.super') == password, 'the backups have lost their password')


def the_package(rig, page, check):
    first, second, alone = at_once(lambda number: rig.boot(number, install=False), (1, 2, 3))
    at_once(lambda machine: page.type(machine, 'apt install'), rig.nodes)
    rig.note_tokens(page.type(first, 'synod join --first'))
    page.type(second, 'synod join 10.0.0.1 --token', TOKEN=rig.tokens['control'])
    first.shell('synod nodes | grep "h2 *active"')
    apps.runs_a_task(first)
    check('root gets the status on every control plane node', second.shell, 'synod status | grep "agents *2/2"')
    check('a purge leaves nothing', purge, second)
    check('a purge names what it keeps', purge_first, first)

    page.type(alone, 'systemctl enable --now synod.target')
    apps.runs_a_task(alone)
    alone.shell('curl -sf http://127.0.0.1:5050; synod run --name kept -- sleep 1000')
    before = alone.shell('pgrep -xf "sleep 1000"')
    alone.shell(f'synod join --first {alone.address}; dpkg --install synod_new.deb; systemctl stop synod-agent')
    demand(alone.shell('pgrep -xf "sleep 1000"') == before, 'the task did not outlive its servers')
    purge(alone)
    demand(not rig.running('sleep 1000'), 'the task outlives the package')


def tarball_of(rig):
    unpacked = f'{rig.directory}/unpacked'
    run('dpkg-deb', '--extract', rig.software.package, unpacked)
    shutil.copy(f'{unpacked}/usr/lib/synod/libmesos.so', f'{unpacked}/usr/bin')
    return make_package(f'{unpacked}/usr/bin/synod', rig.directory, 'tarball')


def the_tarball(rig, page, check):
    machine = rig.boot(1, install=False)
    shutil.copy(tarball_of(rig), f'{machine.root}/root')
    for line in ('tar -xzf', 'export PATH', 'export SYNOD_DIR', 'synod up --detach', 'synod status', 'synod down',
                 'synod-0', 'systemctl enable'):
        page.type(machine, line)
    apps.runs_a_task(machine)
    page.skip('docker ', 'container.py runs the image')
    for line in ('T=', 'micromamba ', 'mkdir $T', 'ln -s $T', 'printf ', 'chmod +x $T', 'sed -i ', 'rm $T',
                 'export PATH=$T'):
        page.skip(line, 'test/release/from_clone.py installs the build tools')


def own_name_on_loopback_is_reported(node):
    node.shell('sed -i /^quorumListen/d /etc/synod/zoo.cfg; systemctl restart synod-coordinator')
    eventually(lambda: node.shell('journalctl | grep "resolves to 127.0.1.1.*quorumListenOnAllIPs=true"'), 20)


def plaintext_needs_a_flag(node):
    zk = 'zk://127.0.0.1:2181/mesos'
    for server, port in (f'master --zk={zk}', 5050), (f'agent --master={zk}', 5051), (f'services --zk={zk}', 8080):
        for ip in node.address, '0.0.0.0':
            said = node.shell(f'timeout 10 synod {server} --ip={ip} --work_dir=/srv/plain', code=2)
            demand('--allow_plaintext' in said, said)
        node.shell('test ! -e /srv/plain')
        node.shell(f'systemd-run --unit plain{port} synod {server} --ip={node.address} --work_dir=/srv/{port} '
                   '--allow_plaintext')
    node.shell('systemctl start synod-coordinator')
    for port in 5050, 5051, 8080:
        eventually(lambda: node.shell(f'ss -Hltn src {node.address}:{port} | grep .'))
    node.shell('systemctl stop plain5050 plain5051 plain8080')

    node.shell(f'cp /etc/synod/synod.conf .; echo SYNOD_IP={node.address} >>/etc/synod/synod.conf')
    demand('SYNOD_ALLOW_PLAINTEXT' in (said := node.shell('dpkg --install synod_new.deb', code=1)), said)
    node.shell('echo SYNOD_ALLOW_PLAINTEXT=true >>/etc/synod/synod.conf; dpkg --install synod_new.deb')
    node.shell('systemctl start synod.target')
    apps.runs_a_task(node)
    node.shell('systemctl stop synod.target synod-agent synod-master synod-services synod-coordinator; '
               'cp synod.conf /etc/synod/; rm -r /var/lib/synod/*/*')


def servers_started_manually(rig, page, check):
    at_once(rig.boot, (1, 2, 3, LAPTOP))
    check('plaintext needs a flag', plaintext_needs_a_flag, rig[1])
    ensemble.create(rig.nodes)
    tls.create(rig, Page('tls'))
    for node in rig.nodes:
        page.type(node, 'ZK=')
        for server in ('master', 'agent', 'services'):
            page.start(node, f'synod {server} ', ADDRESS=node.address, FILE=f'/etc/synod/tls/{node}.pem')
    apps.runs_a_task(rig[2], '--zk zk://h1:2181/mesos --tls /etc/synod/tls/h2.pem')
    check('a coordinator says that its name resolves to loopback', own_name_on_loopback_is_reported, rig[3])


PARTS = the_package, the_tarball, servers_started_manually
