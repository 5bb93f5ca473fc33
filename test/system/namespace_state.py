"""/shop reaches each of its limits at the coordinators of a secure cluster, and /pay keeps working.

Clients connect with their users' tickets, which the coordinators treat as the identities of tasks.
"""
import base64
import concurrent.futures
import http.client
import json
import re
import socket
import ssl
import struct
import sys
import time

from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError

from greedy import CREATE, create_body, text
from machines import sandbox
from machines.checks import demand, eventually

EXISTS, GET_DATA, ADD_WATCH, REFUSED, NO_AUTH = 3, 4, 106, -1, -102
COUNT_MAX = 4096


def encoded(data):
    return base64.b64encode(data.encode()).decode()


class Team:
    def __init__(self, rig, user, place):
        self.host, self.tls = rig[1].address, ssl.create_default_context(cafile=f'{rig.laptop.root}/etc/authority.pem')
        token = re.search(r'synod_\S+', rig.synod(f'token new {user}'))[0]
        self.headers = {'Authorization': f'Bearer {token}', 'Content-Type': 'application/json'}
        self.ticket = json.load(self.post(5050, '/synod/v1/rights/ticket', {'place': place}))['ticket']

    def post(self, port, path, body, method='POST'):
        server = http.client.HTTPSConnection(self.host, port, context=self.tls, timeout=60)
        server.request(method, path, json.dumps(body), self.headers)
        return server.getresponse()

    def connect(self, protocol):
        plain = socket.create_connection((self.host, 2181), 60)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        stream = self.tls.wrap_socket(plain, server_hostname=self.host)
        stream.sendall(f'task {protocol} {self.ticket}\n'.encode())
        return stream

    def call(self, method, *requests):
        server = http.client.HTTPConnection(self.host)
        server.sock = self.connect('etcd')
        server.request('POST', f'/v3/{method}', ''.join(map(json.dumps, requests)))
        return server.getresponse()

    def put(self, key, size):
        return json.load(self.call('kv/put', {'key': encoded(key), 'value': encoded('x' * size)})).get('message')

    def watch(self, key, count=1):
        return self.call('watch', *[{'create_request': {'key': encoded(key)}}] * count)


class Session:
    def __init__(self, team):
        self.stream = team.connect('zookeeper')
        self.replies = self.stream.makefile('rb')
        self.send(struct.pack('!iqiqi', 0, 0, 20000, 0, 16) + bytes(16))
        self.receive()

    def send(self, *frames):
        self.stream.sendall(b''.join(struct.pack('!i', len(frame)) + frame for frame in frames))

    def receive(self):
        return self.replies.read(struct.unpack('!i', self.replies.read(4))[0])

    def pipeline(self, op, bodies):
        """The codes of the replies."""
        self.send(*[struct.pack('!ii', 1, op) + body for body in bodies])
        return [struct.unpack_from('!iqi', self.receive())[2] for _ in bodies]


def teams(rig):
    return Team(rig, 'ann', '/shop'), Team(rig, 'pia', '/pay')


def says(rig, command, words, user='root'):
    def look():
        done = rig.laptop.attempt(f'synod {command}', user)
        demand(words in done.stdout + done.stderr, f'synod {command}: {done.stdout}{done.stderr}')
    eventually(look, 30)


def history(rig):
    shop, pay = teams(rig)
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        puts = [pool.submit(team.put, *put) for _ in range(100)
                for team, *put in [(shop, '/shop/state', 150_000)] * 4 + [(pay, '/pay/leader', 9)]]
    demand((failures := {put.result() for put in puts}) == {None}, str(failures))


def keys(rig):
    shop, pay = teams(rig)
    said = [shop.put(f'/shop/queue/{i}', 1_000_000) for i in range(8)]
    demand(said[:6] == [None] * 6 and 'synod quota' in said[6], str(said))
    demand(pay.put('/pay/leader', 1_000_000) is None, '/pay cannot write')
    says(rig, 'status', '/shop uses 5.9 MB of its 6.4 MB for keys')
    says(rig, 'quota /shop', 'of 6.4 MB', 'ann')
    demand('/shop' not in rig.synod('quota', user='pia'), "/pay sees /shop's usage")
    demand('/shop/queue/5' in rig.synod('keys ls /shop', user='ann'), 'the key is not listed')
    for store in 'keys', 'znodes':
        rig.synod(f'quota /shop {store}=none', user='ann', code=1)
    for command in 'quota /shop keys=1GB', 'keys get /pay/leader', 'keys ls', 'keys compact', 'zk ls /pay':
        rig.synod(command, user='ann', code=1)
    demand(shop.call('kv/compaction', {'revision': 1}).status == 403 and shop.put('/pay/a', 1), 'a wider ticket')
    rig.synod('keys rm --prefix /shop/queue/', user='ann')
    demand(shop.put('/shop/queue/7', 1_000_000) is None, '/shop cannot write again')


def alarm(rig):
    rig.synod('quota /shop keys=1GB')
    shop, _ = teams(rig)
    demand(any(shop.put(f'/shop/queue/{i}', 1_000_000) for i in range(40)), 'the store has no limit')
    says(rig, 'doctor', 'synod keys rm')
    rig.synod('keys rm --prefix /shop; synod quota /shop keys=none')
    eventually(lambda: rig.synod('keys set /pay/leader me', user='pia'))
    rig.synod('keys compact; synod keys compact')
    demand(rig.synod('keys get /pay/leader') == 'me', 'another value')


def watches(rig):
    shop, pay = teams(rig)
    with shop.watch('/shop/a', COUNT_MAX + 1) as stream:
        refused = [i for i in range(COUNT_MAX + 1) if b'canceled' in stream.readline()]
        demand(refused == [COUNT_MAX], f'rejected: {refused}')
        demand(b'canceled' not in pay.watch('/pay/a').readline(), '/pay cannot watch')
    eventually(lambda: demand(b'canceled' not in shop.watch('/shop/a').readline(), 'ended watches still count'))


def znodes(rig):
    shop, _ = teams(rig)
    rig.synod('zk create -c /shop/queue', user='ann')
    for name, data in ('', 100_000), ('n' * 100_000, 0):
        codes = Session(shop).pipeline(CREATE, [create_body(f'/shop/queue/{name}{i}', bytes(data)) for i in range(50)])
        demand(set(codes) == {0, REFUSED} and codes.count(0) <= 8, str(codes))
        rig.synod('zk create -c -s /pay/lock-; echo x | synod secret set /pay/password', user='pia')
        says(rig, 'status', 'of its 0.8 MB for znodes')
        rig.synod('zk rm -r /shop/queue; synod zk create /shop/queue', user='ann')
    demand('warning' not in rig.synod('zk quota /shop/queue --hard-nodes 1'), 'a warning')
    rig.synod('zk create /shop/queue/a', user='ann', code=1)
    rig.synod('zk get /mesos.rights/key', code=1)


def znode_watches(rig):
    shop, pay = map(Session, teams(rig))
    codes = []
    for batch in range(9):
        codes += shop.pipeline(ADD_WATCH, [text(f'/shop/{batch}-{i}') + bytes(4) for i in range(1000)])
    # A persistent watch is one of the data and one of the children.
    demand(2 * codes.count(0) == 16384 and codes[-1] == REFUSED, f'{codes.count(0)} watches')
    demand(pay.pipeline(ADD_WATCH, [text('/pay') + bytes(4)]) == [0], '/pay cannot watch')


def privacy(rig):
    def read(path, code):
        rig.synod(f'run --foreground --name pay/reader -- synod zk get {path} --zk zk://local.coordinators.synod',
                  code=code)
    rig.synod('zk set -c /shop/password secret; synod zk set -c /shop/public/a 1', user='ann')
    rig.synod('zk share /shop/public /pay', user='ann')
    read('/shop/password', 1)
    read('/shop/public/a', 0)
    shop, pay = map(Session, teams(rig))
    pay.pipeline(ADD_WATCH, [text('/') + struct.pack('!i', 1)])
    shop.pipeline(CREATE, [create_body('/shop/hidden'), create_body('/shop/public/b')])
    demand((event := pay.receive()).endswith(b'/shop/public/b'), str(event))
    rig.synod('zk set -c /shop/large "$(seq 500)"; synod quota /shop znodes=1KB')
    eventually(lambda: rig.synod('zk create -s /shop/more', user='ann', code=1))
    rig.synod('zk unshare /shop/public /pay', user='ann')
    rig.synod('quota /shop znodes=none')
    read('/shop/public/a', 1)
    rig.synod('quota /shop private=no', user='pia', code=1)
    rig.synod('quota /shop private=no', user='ann')
    read('/shop/password', 0)


def parents(rig):
    rig.synod('quota /shop private=yes; synod zk set -c /shop/a/b/shared 1; synod zk set -c /shop/a/other/c 1; '
              'synod zk share /shop/a/b/shared /pay', user='ann')
    pay = Session(Team(rig, 'pia', '/pay'))
    paths = [text(f'/shop/a{rest}') + bytes(1) for rest in ('', '/b', '/other', '/absent')]
    demand((codes := pay.pipeline(EXISTS, paths)) == [0, 0, NO_AUTH, NO_AUTH], str(codes))
    demand((codes := pay.pipeline(GET_DATA, paths)) == [NO_AUTH] * 4, str(codes))


def revocation(rig):
    def is_closed(stream):
        try:
            return stream.recv(1) == b''
        except OSError as error:
            return not isinstance(error, TimeoutError)
    rig.synod('user add sam --groups shop')
    sam, ann = Team(rig, 'sam', '/shop'), Team(rig, 'ann', '/shop')
    stream, session = sam.connect('etcd'), Session(ann)
    demand(sam.put('/shop/a', 1) is None, 'the ticket does not work')
    rig.synod('user rm sam')
    demand(is_closed(stream), 'an open connection stays')
    demand(is_closed(sam.connect('etcd')), 'the ticket is still accepted')
    rig.synod('user add tom; synod acl grant tom change /shop')
    tom = Team(rig, 'tom', '/shop')
    stream = tom.connect('etcd')
    demand(tom.put('/shop/a', 1) is None, 'the ticket does not work')
    rig.synod('acl revoke tom /shop')
    demand(is_closed(stream) and is_closed(tom.connect('etcd')), 'the ticket outlives its grant')
    demand(session.pipeline(EXISTS, [text('/shop') + bytes(1)]) == [0], "another user's connection has ended")


def definitions(rig):
    def add_app(team, name, size=40_000):
        return team.post(8080, '/v2/apps', {'id': name, 'cmd': 'x' * size, 'instances': 0}).status

    def add_job(team, name):
        run = {'cmd': 'x' * 100_000, 'cpus': 0.1, 'mem': 32, 'disk': 0}
        return team.post(8080, '/v1/jobs', {'id': name, 'run': run}).status
    shop, pay = teams(rig)
    apps = [add_app(shop, f'/shop/large{i}') for i in range(20)]
    jobs = [add_job(shop, f'shop.job{i}') for i in range(12)]
    demand(apps[:12] == [201] * 12 and apps[-1] == jobs[-1] == 422, f'{apps} {jobs}')
    demand(add_app(pay, '/pay/large') == add_job(pay, 'pay.job') == 201, '/pay has no room')
    rig.apply({'id': '/shop/large0', 'cmd': 'y' * 40_000, 'instances': 0}, user='ann')
    for version in range(24):
        rig.apply({'id': '/shop/large2', 'cmd': f'{version:02}' * 20_000, 'instances': 0}, user='ann')
    rig.apply({'id': '/shop/large2', 'cmd': 'true', 'instances': 0}, user='ann')
    deadline = time.monotonic() + 8  # what was admitted counts for 5 s anyway
    while time.monotonic() < deadline:
        demand(add_app(shop, '/shop/medium', 20_000) == 422, 'the history of an app that shrank does not count')
    rig.synod('delete shop/large1', user='ann')
    eventually(lambda: demand(add_job(shop, 'shop.last') == 201, 'a deleted app still counts'))


def etcd_port(rig):
    def gets(user, method, request):
        return rig[1].shell(f"setpriv --reuid {user} curl -sm 5 127.0.0.1:2379/v3/{method} "
                            f"-d '{json.dumps(request)}' || true")
    rig[1].shell('printf "synod.etcd.port=2379\\nsynod.slowRequestMs=1\\n" >>/etc/synod/joined.cfg; '
                 'systemctl restart synod-coordinator')
    rig.wait_until_healthy()
    demand('localUsers' in (said := gets('nobody', 'kv/range', {'key': encoded('/pay/a')})), f'by default: {said}')
    rig[1].shell('echo synod.etcd.localUsers=everyone >>/etc/synod/joined.cfg; systemctl restart synod-coordinator')
    rig.wait_until_healthy()
    shop, _ = teams(rig)
    rig.synod('acl grant ann change /service')
    says(rig, 'status', 'exposes the keys')
    demand('revision' in gets('nobody', 'kv/put', {'key': encoded('/service/a')}), 'a grant has closed its keys')
    for name in {'/shop', '/pay', '/service', *re.findall(r' (/[a-z0-9-]+)', rig.synod('acl ls; synod quota'))}:
        rig.synod(f'quota {name} private=yes')
    eventually(lambda: demand((said := shop.put('/shop/a', 1)) is None, f'a task: {said}'))
    one, everything = {'key': encoded('/shop/a')}, {'key': encoded('/'), 'range_end': encoded('0')}
    for call in (('kv/range', one), ('kv/deleterange', everything), ('watch', {'create_request': everything}),
                 ('election/leader', {'name': ''}), ('maintenance/snapshot', {}), ('auth/enable', {})):
        demand('private namespace' in (said := gets('nobody', *call)), f'{call}: {said[:200]}')
    demand('revision' in gets('nobody', 'kv/put', {'key': encoded('/shopping/a')}), 'other keys are closed too')
    demand('kvs' in gets('root', 'kv/range', one), 'root cannot read it')
    eventually(lambda: demand('synod.etcd.port' not in rig.synod('status'), 'a needless warning'))
    rig.synod('quota /shop private=no')
    for command in 'status', 'doctor':
        says(rig, command, 'exposes the keys')


def slow_calls(rig):
    rig.synod('quota /shop private=yes')
    shop, _ = teams(rig)

    def leaves_traces():
        shop.put('/shop/slow\n', 1_000_000)
        demand(re.search(r'slow call: \S*Put took \d+ ms; key=/shop/slow\\x0a .*request_bytes=1000\d+ '
                         '.*client=.?shop/:ann@', rig[1].journal(200), re.IGNORECASE), 'it is not logged')
        demand('grpc_server_handling_seconds_count{grpc_method="Put"' in rig[1].shell('curl -s 127.0.0.1:2379/metrics'),
               'it is not measured')
    eventually(leaves_traces, 30)


def built_in_defaults(rig):
    """As in a cluster that an old release created, which has stored none."""
    rig.synod('quota / znodes=1% keys=1% private=no')
    rig.synod('quota / znodes=none keys=none private=none')

    def holds():
        defaults = json.loads(rig[1].shell('curl -s --unix-socket /var/lib/synod/master/master.sock '
                                           'http://localhost/synod/v1/rights/quotas?fresh=1'))['namespaces']['/']
        for store in 'znodes', 'keys':
            demand(defaults.get(f'{store}_quota') == defaults[f'{store}_capacity'] // 5, f'{store}: {defaults}')
        demand(defaults.get('private'), f'{defaults}')
    eventually(holds, 30)
    demand('warning' not in rig.synod('zk quota /shop/queue --hard-nodes 1'), 'hard limits are not enforced')
    rig.synod('zk create /shop/queue/a', user='ann', code=1)


def certificate_at_both_ports(rig):
    def zk(words):
        return rig.laptop.attempt(f"synod zk {words} --zk 'zk://h1:2181/?tls=/root/synod-tls/intern.pem'", 'root', 40)

    def etcd(method, request):
        return rig[1].shell('setpriv --reuid nobody curl -skm 5 --cert /srv/intern.pem '
                            f"https://127.0.0.1:2479/v3/{method} -d '{json.dumps(request)}' || true")

    def reaches():
        return ('card' in zk('get /shop/config').stdout, zk('set /shop/config card').returncode == 0,
                'kvs' in etcd('kv/range', {'key': encoded('/shop/config')}))
    rig[1].shell('printf "synod.etcd.%s\\n" port=2479 certFile=/etc/synod/joined.pem '
                 'trustedCaFile=/etc/synod/joined.pem localUsers=everyone >>/etc/synod/joined.cfg; '
                 'systemctl restart synod-coordinator')
    rig.wait_until_healthy()
    rig.synod('quota /shop private=yes; synod quota /pay private=yes; synod quota /shop znodes=1M; '
              'synod zk set -c /shop/config card; synod zk set -c /pay/config other; synod tls client intern')
    eventually(lambda: rig.synod('keys put /shop/config card'))
    rig.laptop.copy('/root/synod-tls/intern.pem', rig[1], '/srv/intern.pem')
    rig[1].shell('chmod 644 /srv/intern.pem; openssl x509 -in /srv/intern.pem -checkend $((89 * 86400))')
    demand((said := reaches()) == (False, False, False), f'without a grant: {said}')
    demand(zk('set -c /of-no-team x').returncode == 0, 'a znode outside the namespaces is closed')
    demand('revision' in etcd('kv/put', {'key': encoded('/of-no-team')}), 'a key outside the namespaces is closed')
    rig.synod('acl grant intern change /shop')
    eventually(lambda: demand((said := reaches()) == (True, True, True), f'with a grant: {said}'))
    demand('other' not in zk('get /pay/config').stdout, 'the grant opens /pay')
    for call in (('kv/range', {'key': encoded('/pay/a')}), ('maintenance/snapshot', {}),
                 ('kv/range', {'key': encoded('/shop/'), 'range_end': encoded('0')})):
        demand('private namespace' in (said := etcd(*call)), f'{call}: {said[:200]}')
    own = f'{rig.laptop.root}/root/synod-tls/intern.pem'
    client = KazooClient(f'{rig[1].address}:2181', use_ssl=True, ca=own, certfile=own, keyfile=own)
    client.start(60)
    try:
        client.get('/shop/config')
        rig.synod('acl revoke intern /shop')
        eventually(lambda: demand(is_denied(client), 'it still reads'))
    finally:
        client.stop()
    rig[1].shell('openssl x509 -in /srv/intern.pem -checkend $((91 * 86400))', code=1)


def is_denied(client):
    try:
        client.get('/shop/config')
    except NoAuthError:
        return True
    return False


def test(rig, check):
    rig.up(control=1)
    rig[1].shell(r'printf "synod.etcd.quota=32M\nsynod.stateLimit=4M\n" >>/etc/synod/joined.cfg; '
                 'systemctl restart synod-coordinator')
    rig.wait_until_healthy()
    check('rewriting one key fails no put', history, rig)
    check('keys have a default share', keys, rig)
    check('writes resume once an administrator has deleted keys', alarm, rig)
    check('watches of keys are limited', watches, rig)
    check('znodes have a default share, and hard quotas hold', znodes, rig)
    check('watches of znodes are limited', znode_watches, rig)
    check('a tree is private until its team opens it', privacy, rig)
    check('only the parents of a shared znode exist for others', parents, rig)
    check('a ticket ends with its login', revocation, rig)
    check('definitions have a budget', definitions, rig)
    check("etcd's port neither denies tasks nor exposes their keys", etcd_port, rig)
    check('slow calls are logged and measured', slow_calls, rig)
    check('a cluster that has stored no defaults has the built-in ones', built_in_defaults, rig)
    check('a certificate opens only the namespaces that its name is granted', certificate_at_both_ports, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
