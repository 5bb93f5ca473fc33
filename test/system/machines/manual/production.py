"""docs/production.md: `synod doctor` finds what is wrong, its advice helps, and the listed ports are enough."""
import re

from machines import faults
from machines.checks import demand, eventually
from machines.manual import advice, apps

CONTAINER = {'container': {'type': 'DOCKER', 'docker': {'image': 'busybox'}}, 'stopSignal': 'SIGKILL',
             'networks': [{'mode': 'container/bridge'}], 'cmd': 'httpd -f -p 8000 -h /seed'}


def grow(rig):
    fix = advice.doctor_finds(rig, 'quorum')['fix']
    rig.note_tokens(rig.laptop.shell(advice.advised(fix, 'synod node token')))
    for number in (2, 3):
        rig.boot(number).shell(advice.advised(fix, 'synod join').replace('TOKEN', rig.tokens['control']))
    advice.doctor_is_content(rig, 'quorum')


def follow(rig, name, beginning):
    rig.laptop.shell(advice.advised(advice.doctor_finds(rig, name)['fix'], beginning))
    advice.doctor_is_content(rig, name)


def notices(rig, name, fault, *words):
    fault(rig, *words)
    advice.doctor_finds(rig, name)
    faults.repair(rig)
    advice.doctor_is_content(rig, name)


def a_team_hears_of_a_full_disk(rig):
    rig.apply({'id': '/shop/pin', 'cmd': 'sleep 1000', 'instances': 0, 'constraints': [['hostname', 'IS', 'h2']]})
    faults.fill(rig, 'h2')
    try:
        # The agent then releases its ballast, and the disk is only full once that is taken too.
        eventually(lambda: rig[2].shell('! ls -l /proc/$(systemctl show -P MainPID synod-agent)/fd | grep ballast'))
        rig[2].shell('sync -f /')
        rig[2].disk.fill_further()
        eventually(lambda: rig.synod('status | grep "h2 accepts no tasks"'), 90)
        rig.synod('scale shop/pin 1 --timeout 1s', user='ann', code=4)
        eventually(lambda: rig.synod('explain shop/pin | grep "h2 is out of disk space"', user='ann'), 30)
    finally:
        faults.repair(rig)
        rig.synod('delete shop/pin')
    rig.wait_until_healthy()


def containers_reach_each_other(rig, *nodes):
    rig.apply(*({**CONTAINER, 'id': f'/shop/{node}', 'constraints': [['hostname', 'IS', str(node)]]} for node in nodes))
    first, second = (f'exec shop/{node}.1 -- sh -c' for node in nodes)
    try:
        printed = rig.synod(f'{second} "hostname >/seed/name; ip -4 address show scope global"')
        address = re.search(r'inet (\S+)/', printed)[1]
        eventually(lambda: rig.synod(f'{first} "timeout 3 wget -O- {address}:8000/name"'), 10)
    finally:
        for node in nodes:
            rig.synod(f'delete shop/{node}')


def closed_ports_are_noticed(rig):
    standby = next(one['address'] for one in rig.ask('status')['masters'] if not one['leader'])
    faults.close(rig, next(str(node) for node in rig.nodes if standby.startswith(f'{node.address}:')), '5050,8080')
    try:
        eventually(lambda: demand(rig.ask('status')['health']['state'] != 'Healthy', 'status says Healthy'), 30, 2)
    finally:
        faults.repair(rig)


def remove_dead_node(rig):
    rig[3].lose_power()
    eventually(lambda: rig.synod('nodes | grep "h3 *unreachable"'), 90, 2)
    fix = advice.advised(rig.laptop.attempt('synod doctor').stdout, 'synod node remove')
    rig.laptop.shell(fix.replace('HOST', rig[3].address))


def the_doctor_is_followed(rig, page, check):
    rig.up(control=1)
    rig.synod('rebalance --auto off')
    rig.apply(apps.WEB, user='ann')
    check('one node becomes three', grow, rig)
    check('replicas are spread', follow, rig, 'spread', 'synod rebalance')
    check('nothing is left to find', advice.doctor_is_content, rig)
    check('a wrong clock is found', notices, rig, 'clocks', faults.clock, 'h2', '60')
    check('a full disk is found', notices, rig, 'disk', faults.fill, 'h2', '97')
    check('an app that waits for a full disk says so', a_team_hears_of_a_full_disk, rig)
    check('containers of two zones reach each other', containers_reach_each_other, rig, rig[1], rig[2])
    rig.router.addresses[5] = '10.1.0.1'
    rig.join(rig.boot(5), 'worker')
    check('containers reach each other if addresses end alike', containers_reach_each_other, rig, rig[1], rig[5])
    check("a standby's closed ports are noticed", closed_ports_are_noticed, rig)
    check('a dead node is removed by its address', remove_dead_node, rig)


def published_port_answers(rig):
    rig.synod('compose -f /srv/site/compose.yaml up -d --force-recreate')
    eventually(lambda: rig.laptop.shell('curl -sSf -m 3 h1:8099/file'), 10)


def other_firewalls(rig, page, check):
    rig.up(control=1)
    rig.laptop.write('/srv/site/compose.yaml', 'services: {web: {image: busybox, ports: ["8099:8000"], '
                     f'command: [sh, -c, {CONTAINER["cmd"]}], stop_signal: SIGKILL}}}}')
    rig.laptop.shell(advice.advised(rig.synod('compose -f /srv/site/compose.yaml up -d', code=1), 'synod acl limit'))
    check('a published port bypasses the firewall', published_port_answers, rig)
    rig[1].shell('nft "delete chain inet filter forward; add rule inet filter input tcp dport 8099 accept; '
                 'add chain inet filter last { type filter hook forward priority 0; }; add rule inet filter last drop"')
    check('a published port works if the forward chain ends with drop', published_port_answers, rig)


PARTS = the_doctor_is_followed, other_firewalls
