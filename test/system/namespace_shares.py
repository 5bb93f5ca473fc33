"""/shop fills a node's disk and the app scheduler's tables on a secure cluster, and /pay keeps working."""
import concurrent.futures
import contextlib
import json
import os
import resource
import socket
import sys

from machines import sandbox
from machines.checks import demand, eventually
from namespace_state import Team, says, teams

WORK_DIR = '/var/lib/synod/agent'
OVER_SHARE = '/shop has used its share'


def with_volume(name, command):
    volume = {'key': 'volume', 'value': f"{name[1:].replace('/', '-')}:/data"}
    return {'id': name, 'cmd': command, 'cpus': 0.1, 'mem': 64, 'taskKillGracePeriodSeconds': 1,
            'container': {'type': 'DOCKER', 'docker': {'image': 'busybox', 'parameters': [volume]}}}


def pay_works(rig):
    rig.synod('exec pay/db -- sh -c "dd if=/dev/zero of=/data/row bs=1M count=5 conv=fsync"')
    rig.synod('run --foreground --name pay/report -- true', user='pia')
    for name in 'pay-db', 'shop-web':
        demand(rig[1].read(f'{WORK_DIR}/volumes/{name}/starts') == 'start\n', f'{name} was restarted')


def volumes(rig):
    logs = 'echo start >>/data/starts; while sleep 1; do date; done'
    rig.apply(with_volume('/pay/db', logs), with_volume('/shop/web', logs))
    rig[1].shell(f'fallocate -l 8G {WORK_DIR}/volumes/pay-db/large')
    rig[1].disk.fill(91)
    leak = 'for i in $(seq 100); do fallocate -l 50000000 /data/$i; sleep 1; done; sleep 999'
    rig.apply(with_volume('/shop/leak', leak), user='ann')
    eventually(lambda: demand(OVER_SHARE in rig.laptop.attempt('synod explain shop/leak', 'ann').stdout, 'it runs'), 60)
    says(rig, 'run --foreground --name shop/other -- true', OVER_SHARE, 'ann')
    pay_works(rig)
    space = os.statvfs(rig[1].disk.root)
    demand(space.f_bavail > space.f_blocks / 40, f'{space.f_bavail} of {space.f_blocks} blocks are free')
    rig[1].shell(f'test -s {WORK_DIR}/volumes/shop-leak/1')
    rig.synod('delete shop/leak', user='ann')
    eventually(lambda: rig.synod('volume rm shop-leak --agent h1 --yes', user='ann'))
    eventually(lambda: rig.synod('run --foreground --name shop/other -- true', user='ann'))


def compose_files(rig):
    for project, path in ('layer', ''), ('anonymous', '/data'):
        leak = f'for i in $$(seq 10); do sleep 1; fallocate -l 100000000 {path}/$$i; done; sleep 999'
        service = {'image': 'busybox', 'command': ['sh', '-c', leak], 'volumes': ['/data'], 'restart': 'always'}
        rig.laptop.write(f'/srv/{project}/compose.yaml', json.dumps({'services': {'leak': service}}))
        rig[1].disk.fill(91)
        rig.synod(f'compose -f /srv/{project}/compose.yaml up -d')
        says(rig, f'explain {project}/leak', f'/{project} has used its share')
        rig.synod(f'compose -f /srv/{project}/compose.yaml stop -t 1')


def transfers(rig):
    rig[1].disk.fill(98)
    rig.laptop.shell('mkdir -p /tmp/files; echo x >/tmp/files/a')
    says(rig, 'volume import shop-new /tmp/files --yes', 'kept for running tasks')
    silent = 'import signal, socket; held = socket.create_server(("127.0.0.1", 5999)); signal.pause()'
    rig[1].shell(f"systemd-run python3 -c '{silent}'")
    says(rig, 'run --foreground --name shop/pull --image 127.0.0.1:5999/large -- true', 'kept for running tasks')
    pay_works(rig)
    rig[1].disk.free()


def inodes(rig):
    space = os.statvfs(rig[1].disk.root)
    rig[1].shell(f'mkdir /many; cd /many; seq {space.f_favail - space.f_files // 11} | xargs touch')
    leak = 'for i in $(seq 100); do seq -f $i-%g 700 | xargs touch; sleep 1; done'
    done = rig.laptop.attempt(f"synod run --foreground --name shop/files -- '{leak}'", 'ann')
    demand(OVER_SHARE in done.stdout + done.stderr, (done.stdout + done.stderr)[-500:])
    pay_works(rig)
    rig[1].shell('rm -r /many')
    eventually(lambda: rig.synod('run --foreground --name shop/other -- true', user='ann'))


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
    demand('--disk_guard' not in rig.laptop.attempt('synod doctor').stdout, 'a new node must opt in')
    rig[1].shell(f'rm {WORK_DIR}/meta/disk_guard; systemctl restart synod-agent')
    says(rig, 'doctor', '--disk_guard=on')
    says(rig, 'doctor', 'synod ingress enable --keys=chosen')


def test(rig, check):
    rig.up(control=1)
    rig.synod('quota /shop znodes=16MB')
    check('the task that fills a volume stops, and its data stays', volumes, rig)
    check("a Compose service's own files and anonymous volumes count", compose_files, rig)
    check('uploads and pulls leave the last space to tasks', transfers, rig)
    check('the task that takes the inodes stops', inodes, rig)
    check('forwarded connections have a budget', forwards, rig)
    check('event streams have a reserve', streams, rig)
    check('applies have a budget, and their results a fair share', applies, rig)
    check('projects have a budget', projects, rig)
    check('empty groups count as definitions', groups, rig)
    check("another namespace's audit entries survive a restart", audit, rig)
    check('doctor tells an older node how to opt in', opt_in, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
