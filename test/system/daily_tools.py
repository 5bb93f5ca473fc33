"""A team's user works from the laptop with contexts, port-forward, cp, debug and routes, and another team cannot."""
import json
import re
import shutil
import sys
from typing import Any

from compose_rig import image_of
from machines import faults, sandbox
from machines.checks import demand, eventually
from machines.manual import apps

# It listens on its own loopback, which nothing but a forwarded port reaches.
BOX = {'id': '/shop/box', 'networks': [{'mode': 'container/bridge'}], 'taskKillGracePeriodSeconds': 0,
       'cmd': 'mkdir -p /www; echo inside >/www/index.html; busybox nc -ll -p 7 -e cat & '
              'exec busybox httpd -f -p 127.0.0.1:81 -h /www',
       'container': {'type': 'DOCKER', 'docker': {'image': 'busybox'}}}
ON_HOST = {**BOX, 'id': '/shop/host', 'networks': [{'mode': 'host'}], 'portDefinitions': [{'port': 80}],
           'cmd': 'echo host >/index.html; exec busybox httpd -f -p $PORT0 -h /'}
TOOLS = ['port-forward /shop/box :81', 'cp /shop/box:/www got', 'cp /etc/hosts /shop/box:/www/',
         'debug /shop/box -- true']
ECHO = r"""perl -MIO::Socket::INET -e '$s = IO::Socket::INET->new(shift) or die; $/ = \65536;
if (fork) { print while <$s> } else { print $s $_ while <STDIN>; shutdown $s, 1 }'"""


def ann(rig: Any, script: str, has: str = '', code: int = 0) -> str:
    printed: str = rig.laptop.shell(script, 'ann', code=code)
    demand(has in printed, printed)
    return printed


def forwarding(words: str, script: str) -> str:
    """The script finds the local address in $at."""
    return (f'rm -f out; mkfifo out; synod port-forward {words} >out & trap "kill $! 2>/dev/null || :" EXIT; '
            f'read -r _ at _ <out; {script}')


def denied(rig: Any, user: str, words: str) -> None:
    for tool in TOOLS:
        out = rig.laptop.attempt(f'synod {tool}', user, timeout=30)
        demand(out.returncode not in (0, 124) and words in out.stderr, f'{tool}: {out.returncode} {out.stderr}')


def contexts(rig: Any) -> None:
    ann(rig, 'synod context copy work; synod context use work; synod context namespace shop', '/shop')
    ann(rig, 'synod run --foreground -- echo it ran', 'it ran')
    ann(rig, 'synod scale web 2; synod wait web; synod logs web.1; synod exec web -- true', 'using shop/web.1')
    ann(rig, 'synod job run once -- true; synod job ls; synod job rm shop.once', 'shop.once')
    ann(rig, 'synod job run first --cron @yearly -- true; synod job run second --after first -- true', 'shop.first')
    ann(rig, 'synod job rm second first')
    ann(rig, 'synod run --foreground --name asks -- synod whoami', ' /shop/asks ')
    ann(rig, 'synod explain web --context default', 'did you mean shop/web', 1)
    ann(rig, 'SYNOD_CONTEXT=none synod ps', 'no context "none"', 1)
    ann(rig, 'synod context copy ../out', 'name', 2)
    rig.laptop.shell('synod context namespace shop; synod explain web', 'pia', code=1)
    rig.laptop.shell(f'echo {rig.tokens["admin"]} | synod login --context prod --master {rig[1].address} '
                     '--tls /etc/authority.pem; synod context | grep "[*] *prod"; synod ps')


def another_users_local_cluster(rig: Any) -> None:
    rig.laptop.shell('mkdir /srv/own; cd /srv/own; synod up --detach', timeout=180)
    try:
        ann(rig, 'synod ps shop/web', 'shop/web.1')
    finally:
        rig.laptop.shell('cd /srv/own; synod down')


def pods(rig: Any) -> None:
    rig.laptop.write('/srv/pod.json', json.dumps({'id': '/shop/pod', 'containers': [
        {'name': name, 'resources': {'cpus': 0.05, 'mem': 32}, 'environment': {'OWN': f'in {name}'},
         'exec': {'command': {'shell': 'exec sleep 1000'}}} for name in 'ab']}))
    ann(rig, 'synod apply /srv/pod.json')
    ann(rig, "synod exec shop/pod.1.b -- sh -c 'echo $OWN'", 'in b')
    ann(rig, 'synod top shop/pod.1.a', 'sleep 1000')
    ann(rig, 'echo sent >note; synod cp note shop/pod.1.b:note; synod files shop/pod.1.b note', 'sent')
    demand(rig.laptop.attempt('synod exec /shop/pod.1.b -- true', 'pia').returncode != 0, 'another team has entered it')

    def is_measured() -> None:
        tasks = [one for one in rig.ask('top') if one['name'].startswith('shop/pod.')]
        demand(len(tasks) == 2 and all(one['used']['mem'] for one in tasks), tasks)
    eventually(is_measured)
    ann(rig, 'synod delete shop/pod')


def logins(rig: Any) -> None:
    ann(rig, f'curl -sS -o /dev/null -w "%{{redirect_url}}" -H "Accept: text/html" http://{rig[1].address}:5050/',
        f'https://{rig[1].address}:5050/')
    said = rig.synod('acl grant ci change /pay; synod token new ci --only "change /pay/web"')
    token = re.findall(r'synod_\S+', said)[0]
    ann(rig, f'SYNOD_TOKEN={token} synod whoami', '/pay/web  change')


def the_audit_outlives_a_leader(rig: Any) -> None:
    def leader() -> str:
        return ''.join(one['address'] for one in rig.ask('status')['schedulers'] if one['leader'])
    ann(rig, 'synod run --foreground --name shop/marker -- true')
    former = leader()
    next(one for one in rig.nodes if former.startswith(one.address)).shell('systemctl restart synod-services')
    eventually(lambda: demand(leader() not in ('', former), 'no other one leads'))
    eventually(lambda: demand('POST /v2/apps' in (said := rig.synod('audit /shop/marker')), said), 20)
    rig.wait_until_healthy()


def ports(rig: Any) -> None:
    ann(rig, forwarding('box :81', 'curl -sSZ "$at/?[1-8]" | grep -c inside'), '8')
    ann(rig, forwarding('web :80', 'curl -sS $at'), 'shop_web.1')
    ann(rig, forwarding('host :80', 'curl -sS $at'), 'host')
    ann(rig, 'head -c 20000000 /dev/urandom >large; ' + forwarding('box :7', f'{ECHO} $at <large | cmp - large'))
    ann(rig, forwarding('box :82', 'curl -s $at || kill -0 $!'), 'accepts no connection')
    ann(rig, 'synod port-forward host :5051', 'not among its ports', 2)
    ann(rig, 'synod port-forward box 80:70000', 'is not PORT', 2)


def a_failover(rig: Any) -> None:
    leader = next(one for one in rig.nodes if rig.ask('status')['leader']['master']['address'].startswith(one.address))
    ann(rig, 'mkfifo said; synod port-forward box 8081:81 >said 2>errors </dev/null & echo $! >pid; read -r _ <said')
    try:
        ann(rig, 'curl -sS 127.0.0.1:8081', 'inside')
        leader.shell('systemctl kill -s KILL synod-master; systemctl stop synod-master')
        ann(rig, 'curl -sS 127.0.0.1:8081 || cat errors', 'inside')
    finally:
        ann(rig, 'kill $(cat pid) || :')
        leader.shell('systemctl start synod-master')
    rig.wait_until_healthy()
    ann(rig, forwarding('web.1 :80', 'synod restart web; curl -s $at || wait $! || echo it has ended'), 'has ended')


def watches(rig: Any) -> None:
    lines = ann(rig, 'mkfifo rows; synod ps -w host >rows & exec <rows; trap "kill $!" EXIT; read -r _; read -r _; '
                     'until_row() { while read -r row; do echo "$row"; case $row in $1) return; esac; done; }; '
                     'synod scale host 2 >/dev/null; until_row "*host.2 *running*"; '
                     'synod scale host 1 >/dev/null; until_row "*host.2 *gone*"', 'gone')
    demand(lines.count('host.1') <= 2, f'it repeats what has not changed: {lines}')


def runs_attached(rig: Any) -> None:
    ann(rig, 'echo "echo \\$((6 * 7)); exit 7" | synod run -i --image busybox -- sh', '42', 7)
    ann(rig, 'script -qec "synod run -it --image busybox -- busybox tty" /dev/null', '/dev/pts/')
    ann(rig, 'synod run -i -- sh', 'need --image', 2)
    ann(rig, 'mkfifo runs; synod run -i --image busybox -- sh -c "echo; sleep 900" >runs & read -r _ <runs; kill -9 $!')
    ann(rig, 'synod run -i --name run-large --cpus 9000 --image busybox -- sh & '
             'until synod get apps | grep run-large; do sleep 0.2; done; kill $!; wait')
    eventually(lambda: demand('run-' not in (listed := ann(rig, 'synod get apps')), listed), 60)


def runs_like_a_crashing_app(rig: Any) -> None:
    ann(rig, 'echo hush | synod secret set /shop/key')
    volume = {'key': 'volume', 'value': 'crash:/data'}
    rig.laptop.write('/srv/crash.json', json.dumps({
        'id': '/shop/crash', 'cmd': 'echo tried >/data/log; exit 3', 'cpus': 0.05, 'mem': 48,
        'env': {'MODE': 'fast', 'KEY': {'secret': 'key'}}, 'secrets': {'key': {'source': '/shop/key'}},
        'files': [{'path': '/etc/crash.conf', 'content': 'setting'}], 'labels': {'ingress': 'crash.test'},
        'networks': [{'mode': 'container/bridge'}], 'healthChecks': [{'path': '/'}],
        'container': {'type': 'DOCKER', 'docker': {'image': 'busybox', 'parameters': [volume]},
                      'portMappings': [{'containerPort': 80}]}}))
    ann(rig, 'synod apply /srv/crash.json', code=1)
    shown = "'echo $MODE $KEY $MARATHON_APP_RESOURCE_MEM $(cat /data/log /etc/crash.conf)'"
    ann(rig, f'echo {shown} | synod run -i --like shop/crash -- sh', 'fast hush 48.0 tried setting')
    ann(rig, f'synod run --like shop/crash --env MODE=slow --mem 64 -- {shown}', 'slow hush 64.0 tried setting')
    ann(rig, "synod run --like shop/web -- 'exit 9'", code=9)
    ann(rig, 'synod run --like shop/crash', 'no command', 2)
    denial = rig.laptop.attempt('synod run --like /shop/crash --name /pay/spy -- env', 'pia')
    demand(denial.returncode != 0 and 'fast' not in denial.stdout + denial.stderr, 'another team has its environment')
    ann(rig, 'synod delete shop/crash')


def copies(rig: Any) -> None:
    ann(rig, 'mkdir -p tree/in; head -c 3000000 /dev/urandom >"tree/in/a b"')
    for place in 'box:/www/tree', 'web.1:tree':
        ann(rig, f'rm -rf back; synod cp tree {place}; synod cp {place} back; diff -r tree back')
    ann(rig, 'synod exec box -- busybox chmod 6775 /www/index.html')
    mode = rig.synod('cp /shop/box:/www/index.html /root/copied; stat -c %a /root/copied').split()[-1]
    demand(mode == '775', f'root got a file with the mode {mode}')
    ann(rig, 'synod cp box:/none .', 'none', 1)
    ann(rig, 'synod cp tree web:tree', 'ambiguous', 2)


def debugs(rig: Any) -> None:
    powers = 'busybox grep -hE "^(Uid|CapEff|Seccomp:| )" /proc/self/status /proc/self/uid_map'
    for task in 'box', 'host':
        demand(ann(rig, f'synod debug {task} -- {powers} 2>/dev/null') == ann(rig, f'synod exec {task} -- {powers}'),
               'it has other powers than the task')
    ann(rig, 'synod exec box -- busybox rm -r /bin; synod debug box -- busybox ps', 'httpd')
    ann(rig, 'synod debug box -- busybox wget -qO- 127.0.0.1:81', 'inside')
    ann(rig, 'echo "touch /tmp/x && cat /proc/1/root/www/index.html; exit 7" | synod debug box', 'inside', 7)
    ann(rig, 'script -qec "synod debug -it box -- busybox tty" /dev/null', '/dev/pts/')
    ann(rig, 'synod debug web.1 -- true', 'no container', 127)
    ann(rig, 'synod debug box --image none -- true', 'none', 125)
    ann(rig, 'mkfifo up; synod debug box -- sh -c "echo; exec sleep 4321" >up & read -r _ <up; kill -9 $!')
    eventually(lambda: demand(not rig.running('sleep 4321'), 'it outlives its client'))
    demand(all('synod-debug' not in node.shell('cat /proc/mounts') for node in rig.nodes), 'a mount is left')
    demand(rig.ask('explain shop/box')['status']['restarts'] == 0, 'the task was disturbed')


def routes(rig: Any) -> None:
    def route(space: str, *rules: Any) -> None:
        rig.laptop.write('/srv/route.json', json.dumps({
            'apiVersion': 'gateway.networking.k8s.io/v1', 'kind': 'HTTPRoute',
            'metadata': {'name': 'site', 'namespace': space},
            'spec': {'parentRefs': [{'name': 'external'}], 'hostnames': ['web.example.com'], 'rules': rules}}))

    def gets(machine: Any, path: str, has: str) -> None:
        curl = f'curl -s -H Host:web.example.com -H X-Forwarded-For:{rig.laptop.address} "{rig[1].address}{path}"'
        eventually(lambda: demand(has in (body := machine.shell(curl)), f'{path}: {body}'), 20)
    web = {'backendRefs': [{'name': 'web', 'port': 80}]}
    rig.apply({**apps.WEB, 'id': '/shop/pages/sorry', 'instances': 1, 'labels': {}}, user='ann')
    route('pay', {**web, 'fallbackRef': {'name': '/shop/pages/sorry', 'port': 80}})
    out = rig.laptop.attempt('synod apply /srv/route.json', 'pia')
    demand(out.returncode != 0 and '/shop/pages/sorry' in out.stderr, out.stderr)
    route('shop', {**web, 'matches': [{'path': {'value': '/admin'}}], 'allowFrom': [rig.laptop.address, '::1']},
          {**web, 'fallbackRef': {'name': 'pages/sorry', 'port': 80}})
    ann(rig, 'synod apply /srv/route.json; synod wait route:shop/site')
    for path in '/admin/x', '//admin', '/Admin;a':
        gets(rig[1], path, 'may not use')
        gets(rig.laptop, path, 'shop_web')
    gets(rig[1], '/', 'shop_web')
    rig[1].shell('ip address add fd00::2 dev lo nodad; systemd-run synod ingress --ip=:: --port=8088')
    for address, has in ('[::1]', 'shop_web'), ('[fd00::2]', 'may not use'):
        eventually(lambda: rig[1].shell(f'curl -gsS -H Host:web.example.com {address}:8088/admin | grep "{has}"'))
    ann(rig, 'synod stop web')
    gets(rig[1], '/', 'sorry')


def audited(rig: Any) -> None:
    lines = [line for line in rig.synod('audit /shop').splitlines() if ' ann ' in line]
    for words in 'port-forward 81', 'debug busybox', ' cp', 'apply/routes':
        demand(any(words in line for line in lines), f'no {words} in {lines[-8:]}')


def revoked(rig: Any) -> None:
    revoke = f'SYNOD_TOKEN={rig.tokens["admin"]} synod acl revoke ann /shop'
    ann(rig, forwarding('box :81', f'curl -sS $at; {revoke}; curl -s $at || wait $! || echo it has ended'), 'has ended')


def a_node_is_cut_off(rig: Any) -> None:
    """The laptop loses the master that relays its sessions, and h4 all others. Quiet and slow sessions outlast that."""
    rig.join(rig.boot(4), 'worker')
    rig.apply(*({**BOX, 'id': f'/shop/{name}', 'constraints': [['hostname', 'LIKE', node]]}
                for name, node in (('far', 'h4'), ('near', 'h1'))))
    login = f'export SYNOD_TOKEN={rig.tokens["admin"]}'

    def start(machine: Any, name: str, script: str) -> None:
        machine.shell(f'{login}; (set +e -o pipefail; {script}; echo "exit $?") >{name}.out 2>&1 </dev/null &')

    def ends(machine: Any, name: str, code: int, has: str) -> None:
        printed = eventually(lambda: machine.shell(f'cat {name}.out; grep -q ^exit {name}.out'), 120)
        demand(has in printed and f'exit {code}\n' in printed, f'{name}: {printed}')

    def after(file: str) -> str:
        return f'until [ -e {file} ]; do sleep 1; done'
    rig.synod('exec shop/far -- busybox truncate -s 100G /www/huge')
    start(rig[1], 'quiet', f'synod exec shop/near -- sh -c "echo begun; {after("/go")}; echo patient"')
    start(rig[1], 'slow', f'synod exec shop/near -- busybox head -c 50000000 /dev/zero | ({after("go")}; wc -c)')
    eventually(lambda: rig[1].shell('grep begun quiet.out'))
    start(rig.laptop, 'exec', 'synod exec shop/far -- sh -c "echo begun; sleep 9999"')
    start(rig.laptop, 'cp', f'synod cp shop/far:/www/huge - | (head -c 1 >first; {after("cut")}; wc -c)')
    eventually(lambda: rig.laptop.shell('grep begun exec.out; test -s first'))
    faults.cut(rig, 'h4,laptop')
    rig.laptop.shell('touch cut')
    start(rig[1], 'late', 'synod cp shop/far:/www late')
    start(rig[1], 'logs', 'synod logs shop/far')
    ends(rig.laptop, 'cp', 1, "the task's node has not answered")
    ends(rig.laptop, 'exec', 125, "the task's node has not answered")
    ends(rig[1], 'late', 3, "the task's node does not answer")
    ends(rig[1], 'logs', 3, 'cannot be reached')
    rig[1].shell(f'{login}; synod exec shop/near -- sh -c "touch /go"; touch go')
    ends(rig[1], 'quiet', 0, 'patient')
    ends(rig[1], 'slow', 0, '50000000')


def test(rig: Any, check: Any) -> None:
    rig.up()
    rig.registry.push('library/busybox', 'latest', image_of(
        {f'/bin/{name}': f'file:{shutil.which("busybox")}' for name in ('sh', 'busybox')}))
    rig.apply({**apps.WEB, 'instances': 1}, BOX, ON_HOST, user='ann')
    check('`change` is not enough', denied, rig, 'ann', 'enter')
    rig.synod('acl grant ann enter /shop; synod acl grant pia enter /pay')
    check('another team is denied', denied, rig, 'pia', 'no task')
    for part in (contexts, another_users_local_cluster, pods, ports, a_failover, watches, runs_attached,
                 runs_like_a_crashing_app, copies, debugs, routes, audited, logins, the_audit_outlives_a_leader,
                 revoked, a_node_is_cut_off):
        check(part.__name__, part, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
