"""/shop fills the tables and stores that it shares on a secure cluster, and /pay keeps working."""
import concurrent.futures
import contextlib
import json
import resource
import socket
import sys

from machines import sandbox, sftp_server
from machines.checks import demand, eventually
from namespace_disks import with_volume
from namespace_state import Team, says, teams


def forwards(rig):
    def forward(app, port):
        rig.laptop.shell(f'systemd-run -u forward-{port} -E HOME=/root synod port-forward {app} {port}:80')
        eventually(lambda: rig.laptop.shell(f'ss -ltn | grep :{port}'))
    for name in '/shop/echo', '/pay/echo':
        rig.apply({**with_volume(name, 'nc -ll -p 80 -e /bin/sh -c cat'), 'mem': 256,
                   'networks': [{'mode': 'container/bridge'}]})
    for port in range(9000, 9006):
        forward('pay/echo' if port == 9005 else 'shop/echo', port)
    rig.laptop.write('/root/hold', """for port in $(for _ in $(seq 64); do seq 9000 9003; done) 9004 9005; do
        exec {fd}<>/dev/tcp/127.0.0.1/$port; echo $port >&$fd; read -t 20 -u $fd line 2>/dev/null && echo $line
        done""")
    answered = rig.laptop.attempt('bash /root/hold', timeout=300).stdout.split()
    rig.laptop.shell('systemctl stop forward-*')
    demand(answered[255:] == ['9003', '9005'], f'{len(answered)} connections, the last: {answered[-3:]}')


def streams(rig):
    def listen(team):
        stream = team.tls.wrap_socket(socket.create_connection((team.host, 8080), 60), server_hostname=team.host)
        held.enter_context(stream)
        stream.sendall(f'GET /v2/events?event_type=none HTTP/1.1\r\nHost: {team.host}\r\n'
                       f"Accept: text/event-stream\r\nAuthorization: {team.headers['Authorization']}\r\n\r\n".encode())
        return int(stream.recv(12)[9:])
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    rig.synod('user add sam --groups shop')
    shop, pay, sam = *teams(rig), Team(rig, 'sam', '/shop')
    with contextlib.ExitStack() as held, concurrent.futures.ThreadPoolExecutor(8) as pool:
        codes = list(pool.map(listen, [shop] * 2001))
        demand(codes.count(200) == 2000, f'{codes.count(200)} streams; statuses: {set(codes)}')
        demand((codes := [listen(sam), listen(pay)]) == [503, 200], str(codes))


def applies(rig):
    def apply(team, name, **fields):
        step = {'kind': 'app', 'objects': [{'id': name, 'cmd': 'true', **fields}]}
        return team.post(8080, '/synod/v1/applies', {'steps': [step]})
    shop, pay = teams(rig)
    first = json.load(apply(pay, '/pay/first', instances=0))['id']
    answers = [json.load(apply(shop, f'/shop/pending/a{i}', cpus=1000)) for i in range(201)]
    demand('id' in answers[199] and '200 unfinished applies' in answers[200]['message'], str(answers[199:]))
    demand(apply(pay, '/pay/second', instances=0).status == 201, '/pay cannot apply')
    for answer in answers[:200]:
        shop.post(8080, f"/synod/v1/applies/{answer['id']}", {}, 'DELETE').read()
    says(rig, f"wait {answers[0]['id']}", 'too long ago', 'ann')
    rig.synod(f'wait {first}', user='pia')
    demand(shop.post(8080, '/v2/groups/shop/pending?force=true', {}, 'DELETE').status == 200, 'the apps stay')


def projects(rig):
    def add(team, group):
        request = {'name': 'p', 'group': group, 'secrets': [f'{group}/s'],
                   'deploy': [{'id': f'{group}/a', 'cmd': 'true', 'instances': 0, 'labels': {'compose.project': 'p'}}]}
        answer = team.post(8080, '/synod/v1/projects/operations', request)
        return answer.status, answer.read()
    shop, pay = teams(rig)
    answers = [add(shop, f'/shop/p{i}') for i in range(201)]
    demand([code for code, _ in answers] == [201] * 200 + [422], str(answers[199:]))
    demand(add(pay, '/pay/p')[0] == add(shop, '/shop/p0')[0] == 201, 'another project is rejected too')


def project_operations(rig):
    def up(team, group):
        app = {'id': f'{group}/a', 'cmd': 'true', 'instances': 0, 'labels': {'compose.project': 'p'},
               'env': {f'V{i}': 'x' * 50_000 for i in range(8)}}
        answer = team.post(8080, '/synod/v1/projects/operations', {'name': 'p', 'group': group, 'deploy': [app]})
        answer.read()
        return answer.status
    shop, pay = teams(rig)
    codes = [up(shop, '/shop/p0') for _ in range(45)]
    demand(codes[0] == 201 and codes[-1] == 429, str(codes))
    demand(up(pay, '/pay/p') == 201, '/pay is rejected too')


def deleted_groups(rig):
    def add_and_delete(team, name, count):
        team.post(8080, '/v2/groups', {'id': name, 'groups': [{'id': f'g{i}'} for i in range(count)]}).read()
        demand(team.post(8080, f'/v2/groups{name}?force=true', {}, 'DELETE').status == 200, f'{name} stays')
    shop, pay = teams(rig)
    pay.post(8080, '/v2/groups', {'id': '/pay/history'}).read()
    add_and_delete(pay, '/pay/history/gone', 1)
    before = json.load(pay.post(8080, '/v2/groups/pay/history/versions', {}, 'GET'))
    add_and_delete(shop, '/shop/gone', 120)
    after = json.load(pay.post(8080, '/v2/groups/pay/history/versions', {}, 'GET'))
    demand(len(before) == 3 and after == before, f'{before} became {after}')


def backups(rig):
    def problems():
        return {app['id']: app['problem'] for app in rig.ask('backups')['apps'] if app['problem']}
    rig.apply(*(with_volume(name, 'sleep 9999') for name in ('/shop/a', '/shop/b', '/pay/a')))
    for name in 'shop/a', 'shop/b', 'pay/a':
        rig.synod(f'exec {name} -- sh -c "head -c 3000000 /dev/urandom >/data/file"')
    said = rig.laptop.attempt(f'synod backups enable {sftp_server.serve(rig)} --quota 5MB', timeout=400)
    demand('quota of each namespace: 5.0 MB' in said.stdout, str(said))
    demand(['backup quota of /shop' in one for one in problems().values()] == [True], str(problems()))
    says(rig, 'backups enable --quota /shop/a=1GB', 'for a namespace')
    rig.synod('backups enable --quota 1MB,/shop=7MB', timeout=400)  # what /pay has is still saved
    demand(not problems(), str(problems()))


def backup_beyond_limits(rig):
    app = with_volume('/pay/bound', 'sleep 9999')
    app['container']['volumes'] = [{'hostPath': '/usr/share', 'containerPath': '/share', 'mode': 'RO'}]
    rig.synod('acl limit /pay host_paths=/usr/share:ro')
    eventually(lambda: rig.apply(app))
    rig.synod('acl limit /pay host_paths=/srv/other')
    try:
        says(rig, 'volume backup pay/bound /tmp/bound.tar', 'could not start again')
        says(rig, 'backups enable --quota none', 'could not start again')
        rig.synod('exec pay/bound -- sh -c "ls /share"')
    finally:
        rig.synod('backups disable')


def groups(rig):
    def add(team, name, count):
        return team.post(8080, '/v2/groups', {'id': name, 'groups': [{'id': f'g{i}'} for i in range(count)]})
    shop, pay = teams(rig)
    demand(b'would exceed' in (said := add(shop, '/shop/empty', 9000).read()), str(said))
    demand(add(pay, '/pay/empty', 10).status == 201, '/pay has no room')


def audit(rig):
    # As if /shop had made these changes. The next entry makes the server merge its files.
    line = json.dumps({'did': 'x' * 300, 'at': '/shop/web', 'result': 'done'}, separators=(',', ':'))
    rig.synod('acl grant sam see /pay/audited')
    for count in range(3):
        rig[1].shell(f"yes '{line}' | head -13000 >>/var/lib/synod/master/audit; systemctl restart synod-master")
        eventually(lambda count=count: rig.synod(f'acl grant sam see /shop/{count}'), 60)
    says(rig, 'audit /pay', '/pay/audited')


def opt_in(rig):
    says(rig, 'doctor', 'synod ingress enable --keys=chosen')


def test(rig, check):
    rig.up(control=1)
    rig.synod('quota /shop znodes=16MB')
    check('backups have a quota', backups, rig)
    check('a backup suspends no app that could not start again', backup_beyond_limits, rig)
    check('the histories of deleted groups have a fair share', deleted_groups, rig)
    check('forwarded connections have a budget', forwards, rig)
    check('event streams have a reserve', streams, rig)
    check('applies have a budget, and their results a fair share', applies, rig)
    check('projects have a budget', projects, rig)
    check('so have their finished operations', project_operations, rig)
    check('empty groups count as definitions', groups, rig)
    check("another namespace's audit entries survive a restart", audit, rig)
    check('doctor tells how to keep certificate keys on the ingress nodes', opt_in, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
