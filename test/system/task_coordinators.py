"""On a cluster of `synod join`, a task's own identity is enough to use the coordinators, and gives no more."""
import os
import re
import shutil
import socket
import ssl
import struct
import sys

import kazoo
from kazoo.security import make_acl

from cluster import Failed
from image_registry import Image, shell_files
from machines import sandbox
from machines.checks import demand, eventually
from machines.clients import ZooKeeper

GET_DATA, AUTH, AUTHENTICATION_REQUIRED = 4, 100, -124
HOST_NOT_FOUND = 1
NAME = 'local.coordinators.synod'
ETCDCTL = f'etcdctl --endpoints {NAME}:2379 --command-timeout 20s'
CONNECT = f'''import sys, time
sys.path.append('/srv')
from kazoo.client import KazooClient
from kazoo.exceptions import *
zk = KazooClient('{NAME}:2181', timeout=20, connection_retry=dict(max_tries=-1, delay=0.2, backoff=1))
zk.start(30)
'''
RIGHTS = CONNECT + '''
from kazoo.security import make_acl
def denied(call, *arguments, **named):
    try:
        call(*arguments, **named)
    except NoAuthError:
        return
    sys.exit(f'allowed: {call.__name__} {arguments}')
assert zk.get('/motto')[0] == b'open'
zk.ensure_path('/shop')
zk.create('/shop/own', b'1', acl=[make_acl('auth', '', all=True)])
assert [acl.id.id for acl in zk.get_acls('/shop/own')[0]] == ['/shop/client']
with zk.Lock('/shop/lock'):
    zk.create('/granted/a/b', makepath=True)
denied(zk.set, '/motto', b'changed')
denied(zk.delete, '/motto')
denied(zk.set_acls, '/', [make_acl('auth', '', all=True)])
denied(zk.create, '/shop', sequence=True)
denied(zk.get, '/by-address')
denied(zk.get, '/mesos.rights/key')
denied(zk.reconfig, None, '1', None)
for path in '/pay', '/shopping', '/zookeeper/quota/shop', '/mesos/json.info_0', '/mesos.rights/x':
    denied(zk.create, path)
both = zk.transaction()
both.create('/shop/first')
both.set_data('/motto', b'changed')
denied(both.commit)
assert not zk.exists('/shop/first')
assert zk.get_children('/mesos')
for call in zk.get, zk.get_children, zk.exists, zk.get_acls:
    for path in ['/mesos.synod/events'] + ['/' + top for top in zk.get_children('/') if top.startswith('mesos.')]:
        denied(call, path)
assert zk.command(b'srvr').startswith('Zookeeper version')
for word in b'cons', b'dump', b'conf', b'stat', b'srst':
    assert 'requires a client certificate' in zk.command(word), word
'''
WRITER = CONNECT + '''
zk.create('/shop/alive', ephemeral=True, makepath=True)
session = zk.client_id[0]
while True:
    try:
        zk.set('/shop/alive', f'{session} {time.time()}'.encode())
    except ConnectionLoss:
        pass
    time.sleep(0.5)
'''
KEYS = f'''e() {{ {ETCDCTL} "$@"; }}
denied() {{ said=$(e "$@" 2>&1) && return 1; case $said in *'permission denied'*) ;; *) echo "$said"; false; esac; }}
set -ex
e put /shop/key value
[ "$(e get --prefix /shop/ --print-value-only)" = value ]
e lock /shop/lock -- sh -c :
e member list
denied put /pay/key value
denied get --prefix /
denied get --from-key /shop/
denied del --prefix /shop
denied lease list
denied compaction 1
denied member remove 1
denied user add root:secret
denied snapshot save /tmp/snapshot-$$
denied lease revoke "$1"
'''
# Like a client without pings of its own, it would wait for ever. Its connections go to all coordinators.
PATIENT = f'''import socket, struct, threading, time
def call(stream, frame):
    stream.sendall(struct.pack('!i', len(frame)) + frame)
    return stream.recv(1000)
def ping(stream):
    while call(stream, struct.pack('!ii', -2, 11)):
        heard = time.monotonic()
        time.sleep(0.2)
    print(f'closed after {{time.monotonic() - heard:.1f}} s', flush=True)
for _ in range(30):
    stream = socket.create_connection(('{NAME}', 2181))
    assert call(stream, struct.pack('!iqiqi', 0, 0, 15000, 0, 16) + bytes(16))
    threading.Thread(target=ping, args=[stream]).start()
print('connected', flush=True)
'''


def install_clients(node):
    shutil.copytree(os.path.dirname(kazoo.__file__), f'{node.root}/srv/kazoo')
    shutil.copy(shutil.which('etcdctl'), f'{node.root}/usr/bin')
    for name, text in {'rights.py': RIGHTS, 'writer.py': WRITER, 'keys.sh': KEYS, 'patient.py': PATIENT}.items():
        node.write(f'/srv/{name}', text)


def install(rig):
    for node in rig.nodes:
        install_clients(node)
    files = shell_files('etcdctl', 'cat') | {'/keys.sh': KEYS, '/tmp/': '0:0:1777'}
    rig.registry.push('library/etcdctl', 'latest', Image({'Env': ['PATH=/usr/bin:/bin']}, [files], 'zstd'))
    owner = ZooKeeper(rig).client
    owner.create('/motto', b'open')
    owner.create('/granted', acl=[make_acl('world', 'anyone', read=True), make_acl('synod', '/shop', all=True)])
    owner.create('/by-address', acl=[make_acl('ip', '0.0.0.0/0', read=True)])
    owner.stop()


def in_task(rig, command, name='shop/client'):
    rig.laptop.write('/srv/command', command)
    return rig.synod(f'run --foreground --mem 256 --name {name} -- sh -ec "$(cat /srv/command)"')


def in_container(rig, name, command, network='container/bridge'):
    try:
        rig.apply({'id': name, 'cmd': command, 'mem': 256, 'restart': {'policy': 'never'},
                   'container': {'docker': {'image': 'etcdctl'}}, 'networks': [{'mode': network}]})
    except Failed as error:
        raise Failed(f'{error}\n{rig.synod(f"logs {name}")}') from None


def znodes(rig):
    in_task(rig, 'python3 /srv/rights.py')
    in_task(rig, 'synod zk rm -r /granted/a --zk zk://' + NAME + '; synod zk rm /shop/own --zk zk://' + NAME)


def keys(rig):
    lease = in_task(rig, f'id=$({ETCDCTL} lease grant 3000 | cut -d" " -f2); {ETCDCTL} put --lease $id /pay/key own; '
                    'echo lease=$id', 'pay/client').partition('lease=')[2].split()[0]
    in_task(rig, f'sh /srv/keys.sh {lease}')
    in_container(rig, '/shop/bridged', f'sh /keys.sh {lease}')
    in_container(rig, '/shop/on-host', f'sh /keys.sh {lease}', 'host')


def token_alone(rig):
    zk = f'--zk "zk://{rig[1].address}?ca=$(dirname $SYNOD_IDENTITY_FILE)/authority.pem" --timeout 20s'
    said = in_task(rig, f'zk() {{ synod zk "$@" {zk} --auth synod:$(cat $SYNOD_IDENTITY_FILE); }}; '
                   'zk get /motto; ! zk set /motto changed')
    demand('open' in said and 'open' in rig[1].shell('synod zk get /motto'), said)


def anonymous(rig):
    """In frames of its own, to compare the error on the wire."""
    def connect():
        context = ssl.create_default_context(cafile=f'{rig.laptop.root}/etc/authority.pem')
        plain = socket.create_connection((rig[1].address, 2181), 20)
        return context.wrap_socket(plain, server_hostname=rig[1].address)

    def sized(data):
        return struct.pack('!i', len(data)) + data

    def call(stream, frame):
        stream.sendall(sized(frame))
        return stream.recv(1000)
    for word in b'srvr', b'cons':
        with connect() as stream:
            stream.sendall(word)
            demand(b'requires a client certificate' in (said := stream.recv(1000)), f'{word}: {said}')
    for scheme, secret in (b'ip', b''), (b'digest', b'any:body'), (b'synod', rig.tokens['admin'].encode()):
        with connect() as stream:
            call(stream, struct.pack('!iqiq', 0, 0, 10000, 0) + sized(bytes(16)))
            call(stream, struct.pack('!iii', -4, AUTH, 0) + sized(scheme) + sized(secret))
            said = call(stream, struct.pack('!ii', 1, GET_DATA) + sized(b'/motto') + b'\0')
            demand(said[16:] == struct.pack('!i', AUTHENTICATION_REQUIRED), f'with {scheme}: {said}')


def no_task(rig):
    """Not even with a task's user and environment."""
    printed = in_task(rig, f'echo is=$(id -u) $(getent hosts {NAME}) $SYNOD_IDENTITY_FILE')
    user, address, _, file = printed.partition('is=')[2].split()[:4]
    ask = f'bash -c "exec 3<>/dev/tcp/{address}/2181; echo connected; echo srvr >&3; cat <&3 || :"'
    demand('Zookeeper version' in in_task(rig, ask), 'a task gets no answer')
    for node in rig.nodes:
        for who in '', f'SYNOD_IDENTITY_FILE={file} setpriv --reuid {user}':
            said = node.shell(f'{who} {ask}')
            demand('connected' in said and 'Zookeeper' not in said, said)


def reverse_lookup(rig):
    """Java's client makes one before each connection. The rig's upstream name server never answers."""
    said = in_task(rig, f'python3 -c "import socket; socket.gethostbyaddr(socket.gethostbyname(\'{NAME}\'))" 2>&1 || :')
    demand(f'[Errno {HOST_NOT_FOUND}]' in said, said)


def daemon(rig):
    in_task(rig, f'(setsid sh -c "{ETCDCTL} put /shop/key value >said 2>&1; mv said done" &) '
            '; until [ -e done ]; do sleep 0.2; done; grep OK done')


def restarts(rig):
    rig.apply({'id': '/shop/writer', 'cmd': 'exec python3 /srv/writer.py', 'mem': 128, 'restart': {
        'policy': 'never', 'runToCompletion': False}})

    def read():
        return rig[1].shell('synod zk get /shop/alive').split()

    def goes_on():
        before = eventually(read)
        eventually(lambda: demand(read() != before, 'it does not write'))
        demand(read()[0] == session, 'another session')
    session = eventually(read)[0]
    home, = rig.running('python3 /srv/writer.py')
    for node in rig.nodes:
        node.shell('systemctl restart synod-coordinator')
        goes_on()
    home.shell('systemctl restart synod-agent')
    goes_on()
    home.shell('kill -9 $(pgrep -f "^[^ ]*synod dataplane")')
    goes_on()


def a_lost_coordinator_is_noticed(rig):
    rig.apply({'id': '/shop/patient', 'cmd': 'exec python3 /srv/patient.py', 'mem': 128})
    eventually(lambda: demand('connected' in rig.synod('logs shop/patient'), 'it has not connected'))
    home, = rig.running('python3 /srv/patient.py')
    lost = next(node for node in rig.nodes if node is not home)
    lost.lose_network()
    try:
        eventually(lambda: demand('closed' in rig.synod('logs shop/patient'), 'its requests still wait'), 45)
        waited = float(rig.synod('logs shop/patient').partition('closed after ')[2].split()[0])
        demand(waited < 10, f'it waited {waited} s, longer than a client with a session of 15 s would')
    finally:
        lost.regain_network()
        rig.wait_until_healthy()
    rig.synod('delete shop/patient')


def accounts(rig):
    demand('name=7' in in_task(rig, 'echo name=$(whoami)'), 'no name')
    rig.synod('acl limit /pay userns=no')
    in_container(rig, '/pay/account', 'case $(cat /etc/passwd) in root:*:x:7000?:*) ;; *) false; esac')


def init_step(rig):
    rig.laptop.write('/srv/slow.yaml', '{id: /shop/slow, cmd: sleep 999, container: {docker: {image: busybox}}, '
                     'cpus: 0.05, initSteps: [{name: prepare, cmd: "while :; do sleep 1; done"}]}')
    rig.synod('apply --detach /srv/slow.yaml')
    for command in 'ps', 'explain shop/slow':
        eventually(lambda: demand('running its init step prepare' in (
            said := rig.laptop.attempt(f'synod {command} -o json').stdout), said[-2000:]))
    timed = r'prepare on h\d, for [1-9]\d* s'
    eventually(lambda: demand(re.search(timed, said := rig.synod('explain shop/slow')), said))


def a_new_coordinator_follows_the_others(rig):
    for node in rig.control_plane():
        node.shell('grep -q workload /etc/synod/joined.cfg; sed -i /^enforce.auth/d /etc/synod/joined.cfg')
    eventually(lambda: rig.synod('node promote h4', timeout=240), 240)
    demand('workload' not in rig[4].read('/etc/synod/joined.cfg'), 'it has opened the cluster to tasks')


def test(rig, check):
    rig.up(control=3)
    install(rig)
    check('a token alone reads an open znode', token_alone, rig)
    check('an anonymous client gets nothing', anonymous, rig)
    check('kazoo has the rights of its namespace', znodes, rig)
    check('etcdctl has those, also in containers', keys, rig)
    check('a process that is no task gets nothing', no_task, rig)
    check('a reverse lookup of the name does not wait', reverse_lookup, rig)
    check('a daemon belongs to its task', daemon, rig)
    check("a namespace's user has a passwd entry", accounts, rig)
    check('a connection to a lost coordinator ends', a_lost_coordinator_is_noticed, rig)
    check('the status names the init step', init_step, rig)
    check('a session survives restarts', restarts, rig)
    rig.join(rig.boot(4))
    check('a new coordinator admits tasks only if the others do', a_new_coordinator_follows_the_others, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
