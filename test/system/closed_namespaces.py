#!/usr/bin/env python3
"""Every kind of caller tries every kind of target under drawn rules and faults, and agrees with a model.

SEED=N plays other rules and faults.
"""
import ipaddress
import json
import os
import random
import re
import sys

from machines import sandbox
from machines.checks import demand, eventually
from machines.rig import at_once

SERVE = 'echo served >index.html; exec python3 -m http.server'
HTTPD = 'echo served >/tmp/index.html; exec httpd -f -p 80 -h /tmp'
UNASSIGNED, PUBLISHED, STAND_IN = 4500, 8090, '169.254.77.1'
ECHO = '''python3 -c "
import os, socket, socketserver, threading
class Lines(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile: self.wfile.write(line)
at = ('', int(os.environ['PORT0']))
threading.Thread(target=socketserver.ThreadingTCPServer(at, Lines).serve_forever).start()
udp = socket.socket(type=socket.SOCK_DGRAM); udp.bind(at)
while True: udp.sendto(*udp.recvfrom(9000))"'''


def app(name, host, cmd, **more):
    return {'id': name, 'cmd': cmd, 'constraints': [['hostname', 'IS', host]], 'taskKillGracePeriodSeconds': 0,
            'portDefinitions': [], 'cpus': 0.01, **more}


def container(name, host, cmd, *mappings):
    whole = app(name, host, cmd, networks=[{'mode': 'container/bridge'}],
                container={'docker': {'image': 'busybox'}, 'portMappings': list(mappings)})
    del whole['portDefinitions']
    return whole


TARGETS = {one['id']: one for one in (
    app('/shop/api', 'h2', f'{SERVE} $PORT0', portDefinitions=[{'port': 8000}]),
    app('/shop/driver', 'h2', f'{SERVE} {UNASSIGNED}'),
    app('/shop/echo', 'h2', ECHO, portDefinitions=[{'port': 7000, 'protocol': 'udp,tcp'}]),
    container('/shop/store', 'h2', HTTPD, {'containerPort': 80, 'hostPort': 0, 'servicePort': 80}),
    container('/shop/front', 'h2', HTTPD, {'containerPort': 80, 'hostPort': PUBLISHED, 'publish': True}),
    app('/db', 'h2', f'{SERVE} $PORT0', portDefinitions=[{'port': 5432}]))}
CALLERS = [kind(f'/{team}/{kind.__name__}-{host}', host, 'exec sleep 9999')
           for team in ('shop', 'pay') for kind in (app, container) for host in ('h1', 'h2')]
CALLERS += [app('/ops/app-h1', 'h1', 'exec sleep 9999'), container('/cron', 'h1', 'exec sleep 9999')]


def instance(rig, name):
    listed = json.loads(rig.laptop.shell(f'curl -sSf --cacert /etc/authority.pem --oauth2-bearer {rig.tokens["admin"]} '
                                         f'https://{rig[1].address}:8080/synod/v1/endpoints'))['apps']
    return next(row for row in listed if row['app'] == name)['instances'][0]


def ways(rig):
    """By URL: the app, the port that a rule names, and whether a machine outside can use the address."""
    far = rig[2].address

    def host_port(name):
        return f'{far}:{instance(rig, name)["ports"][0]}'
    return {'api.shop.synod:8000': ('/shop/api', 8000, False), host_port('/shop/api'): ('/shop/api', 8000, True),
            f'{far}:{UNASSIGNED}': ('/shop/driver', UNASSIGNED, True),
            'store.shop.synod:80': ('/shop/store', 80, False), host_port('/shop/store'): ('/shop/store', 80, True),
            f'{instance(rig, "/shop/store")["container_address"]}:80': ('/shop/store', 80, False),
            f'{far}:{PUBLISHED}': ('/shop/front', PUBLISHED, True),
            'db.synod:5432': ('/db', 5432, False), host_port('/db'): ('/db', 5432, True)}


def namespace(path):
    return '/' + path.split('/')[1]


def is_allowed(rules, caller, target, port):
    """The model. `caller`: a path, or an address outside."""
    is_task = caller.startswith('/')
    if port == PUBLISHED or is_task and namespace(caller) == namespace(target) or (caller, target) == ('/cron', '/db'):
        return True
    if is_task and {'/', namespace(target)} & set(rules.get(f'{namespace(caller)} reaches', [])):
        return True
    own = [rule for rule in rules.get(target, []) if ':' in rule or port != UNASSIGNED]
    for rule in own + rules.get(f'{namespace(target)} allow_from', []):
        source, _, ports = rule.partition(':')
        if (not ports or int(ports) == port) and (
                source in ('/', namespace(caller)) if is_task else
                not source.startswith('/') and ipaddress.ip_address(caller) in ipaddress.ip_network(source)):
            return True
    return False


def inside(rig, caller, script):
    return rig.laptop.attempt(f"synod exec {caller[1:]} -- sh -c '{script}'").stdout


def fetching(program, urls):
    return ' '.join(f'({program} {url} 2>/dev/null | grep -q served && echo {url}) &' for url in urls) + ' wait'


def all_agree(rig, rules):
    known = ways(rig)

    def differences(caller):
        if caller.startswith('/'):
            urls = list(known)
            is_process = '/app-' in caller
            reached = inside(rig, caller, fetching('curl -m 4' if is_process else 'timeout 4 wget -qO-', urls))
        else:
            urls = [url for url, (_, _, is_routed) in known.items() if is_routed]
            reached = rig.laptop.shell(fetching('curl -m 4', urls))
        return [f'{caller} {"reaches" if url in reached.split() else "does not reach"} {url} ({known[url][0]})'
                for url in urls if (url in reached.split()) != is_allowed(rules, caller, *known[url][:2])]
    wrong = sum(at_once(differences, [one['id'] for one in CALLERS] + [rig.laptop.address]), [])
    of_root = [url for url in known if url not in rig[1].shell(fetching('curl -m 4', known)).split()
               and '.synod' not in url]
    demand(not wrong and not of_root, f'with {rules}: {wrong}; a node does not reach {of_root}')


def set_rules(rig, rules):
    rig.apply(*({**one, 'allowFrom': rules.get(name, [])} for name, one in TARGETS.items()))
    for path, limit in ('/shop', 'allow_from'), ('/ops', 'reaches'):
        rig.synod(f'acl limit {path} {limit}={",".join(rules.get(f"{path} {limit}", []))}')


def draw_rules(rig, draw):
    def some(port, most):
        sources = ['/pay', '/ops', '/cron', '/', '/nobody', rig.laptop.address, '10.0.0.0/8', '192.0.2.0/24']
        return [source + draw.choice(['', f':{port}', f':{port}', ':9'])
                for source in draw.sample(sources, draw.randint(0, most))]
    ports = {'/shop/api': 8000, '/shop/driver': UNASSIGNED, '/shop/store': 80, '/db': 5432}
    return {name: some(port, 3) for name, port in ports.items()} | {
        '/shop allow_from': some(draw.choice([8000, UNASSIGNED, 80]), 1),
        '/ops reaches': draw.choice([[], ['/'], ['/shop']])}


def open_firewall(rig):
    rig[2].shell(f'nft add rule inet filter input tcp dport {UNASSIGNED} accept')


def flush(rig):
    for node in rig.nodes:
        node.shell('nft flush ruleset; nft -f /etc/nftables.conf')
    open_firewall(rig)


def reload_saved_rules(rig):
    """Those of the round before."""
    for node in rig.nodes:
        node.shell('nft -f /root/saved.nft')


def kill_data_planes(rig):
    for node in rig.nodes:
        node.shell(f"kill -9 {json.loads(node.read('/var/lib/synod/agent/dataplane/status.json'))['pid']}")


def restart_agents(rig):
    at_once(lambda node: node.shell('systemctl restart synod-agent'), rig.nodes)


def restart_control_plane(rig):
    rig[1].shell('systemctl restart synod-master synod-services')


def restart_targets(rig):
    at_once(lambda name: rig.synod(f'restart {name}'), ['shop/api', 'shop/store', 'pay/container-h2'])


def drawn_round(rig, draw, fault):
    rules = draw_rules(rig, draw)
    for node in rig.nodes:
        node.shell('(echo flush ruleset; nft list ruleset) >/root/saved.nft')
    eventually(lambda: set_rules(rig, rules))
    fault(rig)
    eventually(lambda: all_agree(rig, rules), 60)


def nothing_changes_meanwhile(rig):
    """The rules are the kernel's, and need no process."""
    eventually(lambda: set_rules(rig, {}))
    eventually(lambda: all_agree(rig, {}))
    url = next(url for url, way in ways(rig).items() if way == ('/shop/api', 8000, True))
    loop = f'while sleep 0.1; do curl -sm 8 {url} || echo refused; done'
    rig.apply(*(app(f'/{team}/loop', 'h1', loop) for team in ('shop', 'pay')))
    for fault in kill_data_planes, restart_agents, restart_control_plane:
        fault(rig)
        rig.wait_until_healthy()
    for team, word in ('shop', 'served'), ('pay', 'refused'):
        seen = set(eventually(lambda: rig.synod(f'logs {team}/loop')).split()) & {'served', 'refused'}
        demand(seen == {word}, f'the calls of /{team} were {seen}')
        rig.synod(f'delete {team}/loop')


def a_new_task_is_not_refused(rig):
    target = instance(rig, '/shop/store')['container_address']
    for host in 'h1', 'h2':
        rig.apply(container(f'/shop/once-{host}', host, f'wget -qO- {target} || echo refused; exec sleep 9999'))
        eventually(lambda: demand(rig.synod(f'logs shop/once-{host}').split()[-1:] == ['served'], 'it is refused'), 20)
        rig.synod(f'delete shop/once-{host}')


def a_rule_restarts_nothing(rig):
    before = instance(rig, '/shop/api')['id']
    rig.apply({**TARGETS['/shop/api'], 'allowFrom': [{'from': '/pay', 'ports': [8000, '9000-9100']}]}, user='ann')
    eventually(lambda: demand('served' in inside(rig, '/pay/app-h1', 'curl -sm 4 api.shop.synod:8000'), 'refused'))
    rig.apply(TARGETS['/shop/api'], user='ann')
    eventually(lambda: all_agree(rig, {}))
    demand(instance(rig, '/shop/api')['id'] == before, 'it has another task')


def a_removed_rule_ends_its_connections(rig):
    rig.apply({**TARGETS['/shop/echo'], 'allowFrom': ['/pay']})
    direct = (rig[2].address, instance(rig, '/shop/echo')['ports'][0])
    talk = ('python3 -uc "import socket, time\ns = socket.socket(type={}); s.settimeout(3); s.connect({})\n'
            'try:\n  while True: s.send(b\'x\' * {} + b\'\\n\'); assert s.recv(9000); '
            'print(\'echo\'); time.sleep(0.2)\n'
            'except Exception: print(\'ended\'); time.sleep(9999)"')
    pairs = [(kind, to) for kind in (1, 2) for to in (direct, ('echo.shop.synod', 7000))]
    talkers = [app(f'/pay/talk-{i}', 'h1', talk.format(kind, to, 3000 if kind == 2 else 1))
               for i, (kind, to) in enumerate(pairs)]
    rig.apply(*talkers)

    def all_say(word):
        said = [rig.synod(f'logs {one["id"][1:]}').split()[-1:] for one in talkers]
        demand(said == [[word]] * len(talkers), f'their last words are {said}')
    eventually(lambda: all_say('echo'), 20)
    rig.apply(TARGETS['/shop/echo'])
    eventually(lambda: all_say('ended'), 5)
    for one in talkers:
        rig.synod(f'delete {one["id"][1:]}')


def advice_for(rig, words):
    def look():
        listed = rig.synod('get conditions -o json', user='ann')
        found = re.search(re.escape(words) + r'[^"]*synod (acl limit [^"]+)', listed)
        demand(found, f'no condition has "{words}": {listed}')
        return found[1]
    return eventually(look, 30)


def a_denial_names_the_line(rig):
    rig.apply(app('/shop/fresh', 'h2', f'{SERVE} $PORT0', portDefinitions=[{'port': 8001}]))
    call = 'curl -sS -m 4 fresh.shop.synod:8001 2>&1'
    demand('(7)' in inside(rig, '/pay/app-h1', call), 'it is not refused at once')
    command = advice_for(rig, 'shop/fresh: on h1 /pay was refused at port 8001')
    demand('allowFrom: [/pay]' in rig.laptop.attempt('synod explain shop/fresh', 'ann').stdout, 'explain lacks it')
    rig.wait_until_healthy(5)
    rig.synod(command)
    eventually(lambda: demand('served' in inside(rig, '/pay/app-h1', call), 'it is still refused'), 10)
    rig.synod('acl limit /shop allow_from=')


def link_local_addresses_are_closed(rig):
    """The stand-in is the rig's laptop."""
    rig.laptop.shell(f'ip address add {STAND_IN}/32 dev lo; mkdir /srv/page; '
                     f'systemd-run -p WorkingDirectory=/srv/page sh -c "{SERVE} -b {STAND_IN} 80"')
    rig.router.ip('router', f'route add {STAND_IN} via {rig.laptop.address}')
    eventually(lambda: rig[1].shell(f'curl -sm 4 {STAND_IN} | grep served'), 20)

    def reach():
        return ['served' in inside(rig, f'/{team}/{kind}-h1', f'{program} {STAND_IN}') for team in ('shop', 'pay')
                for kind, program in (('app', 'curl -m 4'), ('container', 'timeout 4 wget -qO-'))]
    demand(reach() == [False] * 4, 'a task reaches it')
    rig.synod(advice_for(rig, f'shop: on h1 a task was refused the link-local address {STAND_IN}'))
    eventually(lambda: demand(reach() == [True, True, False, False], 'the limit does not open it for /shop alone'), 10)


def tasks_cannot_send_into_the_overlay(rig):
    send = 'python3 -c "import socket; socket.socket(type=2).sendto(bytes(80), (\\"{}\\", 8487))" 2>&1'
    for node in rig.nodes:
        demand('not permitted' in inside(rig, '/pay/app-h1', send.format(node.address)), f'it sends to {node}')


def an_ensemble_is_closed(rig):
    rig.synod('ensemble create shop/zk --members 1', user='ann', timeout=200)
    member = rig.ask('ensemble show shop/zk')['connect']
    ask = 'echo ruok | timeout 4 nc {} 2>&1'
    for to in 'zk.shop.synod 2181', member.replace(':', ' '):
        eventually(lambda: demand('imok' in inside(rig, '/shop/container-h1', ask.format(to)), f'/shop lacks {to}'))
        demand('imok' not in inside(rig, '/pay/container-h1', ask.format(to)), f'/pay reaches {to}')
    rig.laptop.shell(f'! timeout 4 bash -c "exec 3<>/dev/tcp/{member.replace(":", "/")}; echo ruok >&3; grep imok <&3"')


def a_member_is_closed_after_a_boot(rig):
    """It starts before any task."""
    rig.synod('ensemble create pay/zk --members 1', timeout=200)
    host, port = rig.ask('ensemble show pay/zk')['connect'].split(':')
    node = next(one for one in rig.nodes if one.address == host)
    ask = f'timeout 4 bash -c "exec 3<>/dev/tcp/{host}/{port}; echo ruok >&3; grep imok <&3"'
    rig[1].shell('systemctl mask --now synod-master; sync')
    try:
        node.shell('sleep 3; sync')  # the table is saved every two seconds
        node.lose_power()
        node.power_on()
        eventually(lambda: node.shell(ask))
        eventually(lambda: rig.laptop.shell(f'! {ask}'), 10)
    finally:
        rig[1].shell('systemctl unmask synod-master; systemctl start synod-master')


def compose_has_the_field(rig):
    def up(**more):
        service = {'image': 'busybox', 'restart': 'always', 'init': True, 'command': ['sh', '-c', HTTPD],
                   'ports': ['80'], **more}
        rig.laptop.write('/srv/site/compose.yaml', json.dumps({'services': {'queue': service}}))
        rig.laptop.shell('cd /srv/site; synod compose --group /shop/site up -d', 'ann')

    def is_served(caller):
        return 'served' in inside(rig, caller, f'curl -m 4 {instance(rig, "/shop/site/queue")["container_address"]}')
    up()
    eventually(lambda: demand(is_served('/shop/app-h1'), 'its own team does not reach it'))
    demand(not is_served('/pay/app-h1') and not is_served('/pay/app-h2'), '/pay reaches it')
    first = instance(rig, '/shop/site/queue')
    rig.laptop.shell(f'curl -sm 4 {first["address"]}:{first["ports"][0]} | grep served')
    up(**{'x-allow-from': ['/pay:80']})
    demand(instance(rig, '/shop/site/queue')['id'] == first['id'], 'it has another container')
    eventually(lambda: demand(is_served('/pay/app-h1') and is_served('/pay/app-h2'), '/pay does not reach it'))


def a_published_port_opens_no_other_teams(rig):
    rig.synod(f'acl limit /pay ports={UNASSIGNED}')
    rig.apply(container('/pay/logs', 'h2', 'exec sleep 9999',
                        {'containerPort': 514, 'hostPort': UNASSIGNED, 'publish': True, 'protocol': 'udp'}))
    all_agree(rig, {})
    rig.synod('delete pay/logs')


def explain_blames_no_listener(rig):
    demand('nothing is listening' not in (said := rig.laptop.attempt('synod explain shop/api').stdout), said)


def mistakes_are_named(rig):
    for entry, words in (('/pay/cart', 'write /pay'), ('pay', 'such as /pay'), ('10.1.0.1/16', '10.1.0.1/16'),
                         ({'from': '/pay', 'port': 80}, 'port'), ({'from': '/pay', 'ports': [0]}, 'no port')):
        rig.laptop.write('/srv/wrong.json', json.dumps({**TARGETS['/shop/api'], 'allowFrom': [entry]}))
        said = rig.laptop.attempt('synod apply /srv/wrong.json')
        demand(said.returncode != 0 and words in said.stdout + said.stderr, f'{entry}: {said}')
    demand('own' in rig.synod('acl limit /pay reaches=/', user='pia', code=1), 'a team opens others for itself')
    demand('at /shop' in rig.synod('acl limit /shop/api allow_from=/pay', code=2), 'it is taken below a namespace')


def test(rig, check):
    rig.up(control=1, workers=1)
    open_firewall(rig)
    rig.synod(f'acl limit /shop ports={PUBLISHED}')
    rig.apply(*TARGETS.values(), *CALLERS)
    check('with no rule', eventually, lambda: all_agree(rig, {}), 30)
    for one in (a_new_task_is_not_refused, a_rule_restarts_nothing, a_removed_rule_ends_its_connections,
                a_denial_names_the_line, link_local_addresses_are_closed, tasks_cannot_send_into_the_overlay,
                an_ensemble_is_closed, compose_has_the_field, a_published_port_opens_no_other_teams,
                explain_blames_no_listener, mistakes_are_named, nothing_changes_meanwhile):
        check(one.__name__.replace('_', ' '), one, rig)
    draw = random.Random(os.environ.get('SEED', '1'))
    faults = [flush, reload_saved_rules, kill_data_planes, restart_agents, restart_control_plane, restart_targets]
    for fault in draw.sample(faults, len(faults)):
        check(f'drawn rules, and {fault.__name__.replace("_", " ")}', drawn_round, rig, draw, fault)
    eventually(lambda: set_rules(rig, {}))
    check('a member is closed after a boot', a_member_is_closed_after_a_boot, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
