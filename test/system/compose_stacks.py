#!/usr/bin/env python3
"""What the Compose files and stacks of popular applications need: their ports, addresses, templates and logins."""
import base64
import json
import socket
import sys
import tempfile

from compose_rig import busybox_files, expect, expect_in, fetch, image_of
from machines import faults, sandbox
from machines.checks import demand, eventually
from portable_rig import Project, run_checks

BOX = {'image': 'box', 'restart': 'always'}


def on(*rules, **more):
    return {'deploy': {'placement': {'constraints': rules}, **more}}


def serves(address, wanted):
    eventually(lambda: expect(address, fetch(f'http://{address}'), wanted), 40)


def echoes(address):
    with socket.socket(type=socket.SOCK_DGRAM) as asking:
        asking.settimeout(2)
        asking.sendto(b'query', (address, 53))
        try:
            return asking.recv(16) == b'query'
        except OSError:
            return False


def port_53_is_published(rig):
    project = Project(rig, 'shop/dns')
    for mode, nodes in ('host', [rig[2]]), ('ingress', rig.nodes):
        ports = [{'published': 53, 'target': target, 'protocol': protocol, 'mode': mode}
                 for target, protocol in ((7777, 'udp'), (80, 'tcp'))]
        project.describe({'hole': {**BOX, 'ports': ports, **on('node.hostname == h2')}})
        said = project.compose('up -d')
        demand('/udp, and on every other node' not in said, said)
        for node in nodes:
            serves(f'{node.address}:53', 'hole')
            eventually(lambda node=node: demand(echoes(node.address), f'no datagram from {node}'), 10)
        project.inside('hole', 'resolve tasks.hole')
        project.compose('down')


def a_servers_port_is_named_with_its_remedy(rig):
    project = Project(rig, 'shop/web')
    project.describe({'web': {**BOX, 'ports': [{'published': 80, 'target': 80, 'mode': 'host'}]}})
    expect_in(project.compose('up -d --wait-timeout 15', code=1), "in use by Synod's ingress", '--move-port 80=10080')
    project.compose('down')
    project.describe({'web': {**BOX, 'ports': ['80:80']}})
    said = project.compose('up -d')
    expect_in(said, "in use by Synod's ingress", 'up -d --move-port 80=10080')
    demand('is published' not in said, said)
    eventually(lambda: expect_in(rig.laptop.attempt('synod status').stdout, 'shop/web/web: ', "Synod's ingress"), 20)
    for flags in '--move-port 80=10080', '':
        expect_in(project.compose(f'up -d {flags}'), 'is published', ':10080')
    serves(f'{rig[1].address}:10080', 'web')
    expect('ps', project.compose("ps --format '{{.Service}}:{{json .State}}'"), 'web:"running"\n')
    project.compose('down')


def a_container_follows_the_owner_of_its_network(rig):
    project = Project(rig, 'shop/vpn')
    vpn = {**BOX, 'ports': ['8002:80'], 'entrypoint': ['sh', '-c', 'until rm /crash; do sleep 1; done; exit 1'],
           'stop_grace_period': '0s'}
    project.describe({'vpn': vpn, 'app': {**BOX, 'network_mode': 'service:vpn'}})
    project.compose('up -d')
    address, before = f'{project.node_of("vpn").address}:8002', project.compose('ps -q app')
    serves(address, 'vpn')
    project.inside('vpn', 'touch /crash')
    eventually(lambda: demand(project.compose('ps -q app') not in (before, ''), 'app has not restarted'), 60)
    serves(address, 'vpn')
    project.compose('down')


def a_fixed_address_and_logs_at_the_socket(rig):
    project, other = Project(rig, 'shop/mail'), Project(rig, 'shop/other')
    talker = {**BOX, 'entrypoint': ['sh', '-c', 'echo one; echo two; exec serve'], **on('node.hostname == h2')}
    project.describe({'a': {**BOX, 'networks': {'default': {'ipv4_address': '172.22.1.9'}},
                            'logging': {'options': {'tag': 'a'}}, **on('node.hostname == h1')},
                      'b': {**talker, 'volumes': ['/var/run/docker.sock:/docker.sock']}})
    other.describe({'b': talker})
    expect_in(project.compose('up -d'), 'ignored keys: logging.options')
    other.compose('up -d')
    project.sees('b', 'timeout 3 wget -qO- 172.22.1.9', 'a')

    def logs(query):
        return rig[2].shell('curl -s --unix-socket "$(cd /var/lib/synod/agent/provisioner/containers; '
                            f'ln -sf $PWD/*/private/docker.sock /tmp; echo /tmp/docker.sock)" "d/containers/{query}"')
    expect('the last line', logs('mail-b-1/logs?stdout=1&tail=1'), '\1\0\0\0\0\0\0\4two\n')
    expect_in(logs('mail-b-1/logs?stdout=1&timestamps=1'), 'Z one\n', 'Z two\n')
    expect_in(logs('other-b-1/logs?stdout=1'), 'only the logs of its own project')
    project.compose('down')
    other.compose('down')


def a_deployment_carries_its_login(rig):
    project = Project(rig, 'shop/private')
    rig.registry.private['library/private'] = 'ann:word'
    try:
        login = {'auth': base64.b64encode(b'ann:word').decode()}
        rig.laptop.write('/home/ann/.docker/config.json', json.dumps({'auths': {rig.registry.host: login}}))
        for node in rig.nodes:
            node.shell(f"printf '[[registry]]\\nlocation = \"{rig.registry.host}\"\\ninsecure = true\\n' "
                       '>>/etc/containers/registries.conf')
        image = f'{rig.registry.host}/library/private'
        project.describe({'a': {**BOX, 'image': image, 'build': '.', 'scale': 2}})
        project.compose('up -d --no-build', code=1)
        project.compose('up -d --no-build --with-registry-auth')
        before = project.compose('ps -q')
        project.compose('up -d')
        expect('the tasks', project.compose('ps -q'), before)
        project.compose('down')
        demand('registry-login' not in project.shell('synod secret ls'), 'the login is left')
    finally:
        rig.registry.private.clear()


def a_stack_has_templates_labels_and_shared_secrets(rig):
    project = Project(rig, 'shop/slots')
    demand(rig.laptop.attempt('synod node label h2 disk=ssd', 'ann').returncode != 0, 'a team labels a node')
    rig.synod('node label h2 disk=ssd')
    project.describe({'a': {**BOX, 'environment': {'ID': '{{.Service.Name}}-{{.Task.Slot}}@{{.Node.Hostname}}'},
                            'volumes': ['data:/data'], 'secrets': ['key'],
                            **on('node.labels.disk == ssd', replicas=2)}},
                     volumes={'data': {'name': 'data-{{.Task.Slot}}'}}, secrets={'key': {'external': True}})
    project.shell('echo word | synod secret set /shop/key')
    project.compose('up -d --stack')
    for slot in 1, 2:
        project.sees(f'a.{slot}', 'echo $ID >>/data/id; cat /data/id /run/secrets/key', f'slots_a-{slot}@h2\nword', 0)
    project.compose('down')
    rig[2].shell('systemctl restart synod-agent')
    rig.wait_until_healthy()
    expect_in(rig.synod('node label h2'), 'disk=ssd')
    expect_in(project.shell('synod secret ls'), '/shop/key')


def a_dead_node_holds_no_update(rig):
    project = Project(rig, 'shop/stack')

    def describe(version):
        new = {**BOX, 'environment': {'VERSION': version}}
        project.describe({'db': {**BOX, 'volumes': ['db:/db'], **on('node.hostname == h2')},
                          'api': {**new, 'depends_on': ['db'], **on('node.hostname == h1')},
                          'web': {**new, 'volumes': ['web:/web'], **on(replicas=4)},
                          'cache': {**BOX, 'volumes': ['cache:/cache'], **on(replicas=2)}},
                         volumes={'db': None, 'web': None, 'cache': {'labels': {'storage.disposable': 'true'}}})

    def count(variable):
        return int(rig[1].shell(f'grep -ls {variable} /var/lib/synod/agent/provisioner/containers/*/config.json|wc -l'))
    describe('first')
    project.compose('up -d --stack')
    here = count('VERSION=first')
    demand(1 < here < 5 and count('APP_ID=/shop/stack/cache') == 1, 'the replicas are not spread')
    faults.power_cut(rig, 'h2')
    eventually(lambda: expect('the caches', count('APP_ID=/shop/stack/cache'), 2), 120)
    describe('second')
    project.compose('up -d --stack --wait-timeout 5', code=1)  # for db
    eventually(lambda: expect('the updated containers', count('VERSION=second'), here), 90)


def test(rig, check):
    with tempfile.TemporaryDirectory() as scratch:
        image = image_of(busybox_files(scratch), Entrypoint=['/bin/serve'])
    for name in 'box', 'private':
        rig.registry.push(f'library/{name}', 'latest', image)
    rig.up(control=1, workers=1)
    rig.synod('acl limit /shop ports+=53,80,8002,10080')
    rig.synod('acl grant @shop enter /shop')
    run_checks(check, (port_53_is_published, a_servers_port_is_named_with_its_remedy,
                       a_container_follows_the_owner_of_its_network, a_fixed_address_and_logs_at_the_socket,
                       a_deployment_carries_its_login, a_stack_has_templates_labels_and_shared_secrets,
                       a_dead_node_holds_no_update), rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
