#!/usr/bin/env python3
"""A team's Compose project spans machines, keeps its files, logs and networks there, and waits for no silent agent."""
import json
import shutil
import sys

from compose_rig import busybox_files, image_of
from machines import faults, sandbox
from machines.checks import demand, eventually

MAIN = 'trap exit TERM; sleep 9999 & wait'
BOX = {'image': 'busybox', 'command': ['sh', '-c', MAIN]}


def deploy(rig, group, services, user='ann', **top):
    """Returns its `synod compose`."""
    file = f'/srv/{group.replace("/", "-")}.json'
    rig.laptop.write(file, json.dumps({'services': services, **top}))

    def compose(words):
        return rig.synod(f'compose -f {file} -p {group.split("/")[1]} --group /{group} {words}', user=user)
    compose('up -d')
    return compose


def running(script, **more):
    return {**BOX, 'command': ['sh', '-c', f'{script}; {MAIN}'], **more}


def a_forgotten_group_is_named(rig):
    """The project is at /shop/site."""
    command = 'synod compose -f /srv/site.json -p site'
    for words in 'ps -q', 'logs', 'stop', 'kill', 'rm -f', 'down -v':
        out = rig.laptop.attempt(f'{command} {words}', 'ann')
        demand(out.stderr.count('pass --group /shop/site') == 1 and 'shop' not in out.stdout, out)
    out = rig.laptop.attempt(f'{command} --group /shop/site ps -q', 'ann')
    demand(len(out.stdout.split()) == 2 and not out.stderr, out)
    demand('shop' not in rig.laptop.shell(f'{command} ps', 'pia'), 'another team learns of the project')


def an_external_volume_must_exist(rig):
    services = {'db': {**BOX, 'volumes': ['v:/v']}}

    def compose(words, volume):
        rig.laptop.write('/srv/from.json', json.dumps({'services': services, 'volumes': {'v': volume}}))
        return rig.laptop.attempt(f'synod compose -f /srv/from.json -p from --group /shop/from {words}', 'ann', 200)
    own, external = {'name': 'rows'}, {'name': 'rows', 'external': True}
    out = compose('up -d', external)
    demand(out.returncode != 0 and 'the external volume v was not found' in out.stderr, out)
    for words, volume in ('up -d', own), ('down', own), ('up -d', external), ('down -v', own):
        out = compose(words, volume)
        demand(out.returncode == 0, out)


def network_stays_in_its_namespace(rig):
    own = deploy(rig, 'shop/data', {'db': running('echo shop >/index.html; httpd')})
    tool = deploy(rig, 'shop/tool', {'a': BOX}, networks={'default': {'external': True, 'name': 'data_default'}})
    other = deploy(rig, 'pay/data', {'db': running('echo pay >/index.html; httpd')}, 'root')

    def answer(command):
        return tool(f'{command} -T a sh -c "wget -qO- db. 2>&1; true"')
    eventually(lambda: demand(answer('exec').strip() == 'shop', 'no answer'), 30)
    own('down')
    for command in 'run --rm', 'exec':
        said = answer(command)
        demand('bad address' in said, said)
    tool('down')
    other('down')


def a_new_data_plane_refuses_nobody(rig):
    """A service without ports on another machine is reached by rules that depend on the overlay."""
    def on(node):
        return {'deploy': {'placement': {'constraints': [f'node.hostname == {node}']}}}
    # It resolves the name once, as nginx does.
    calls = ('until db=$$(wget -O- db. 2>&1 | grep -om1 "240[.0-9]*"); do usleep 100000; done; '
             'while :; do wget -qO- $$db; usleep 5000; done >>/calls 2>&1')
    compose = deploy(rig, 'shop/relay', {'db': running('echo ok >/index.html; httpd', scale=2, **on('h2')),
                                         'a': running(f'({calls}) & :', ports=['81'], **on('h1'))})

    def take_calls():
        return set(compose('exec -T a sh -c "cat /calls; : >/calls"').splitlines())
    eventually(lambda: demand((said := take_calls()) == {'ok'}, f'it got {said}'), 30)
    for count, threads in enumerate((3, 4, 3), 1):
        rig[1].shell(f"sed -i 's/ --dataplane_threads=.//; s/^SYNOD_AGENT_FLAGS=.*/& --dataplane_threads={threads}/' "
                     '/etc/synod/synod.conf; systemctl restart synod-agent')
        eventually(lambda count=count: rig[1].shell(
            f'[ $(journalctl -u synod-agent | grep -c "steering virtual IPs") -gt {count} ]'), 30)
    rig.wait_until_healthy()
    said = take_calls()
    demand(said == {'ok'}, said)
    compose('down')


def high_owners_are_named(rig):
    files = {'/bin/sh': f'file:{shutil.which("busybox")}', '/high/': '100000:100000:750'}
    rig.registry.push('library/high', 'latest', image_of(files))
    compose = deploy(rig, 'shop/high', {'a': {**BOX, 'image': 'high'}})
    said = compose('logs')
    demand('belong to nobody' in said and ' /high' in said, said)
    compose('down')


def all_is_kept_through_a_power_cut(rig):
    """The dependency takes longer than a container waits for its agent."""
    db = running('[ ! -e /ran ] || sleep 15; touch /ran /dev/shm/ok', restart='always',
                 healthcheck={'test': 'test -e /dev/shm/ok', 'interval': '1s', 'retries': 90})
    web = running('echo x >>/runs; echo run $$(wc -l </runs)', restart='always', scale=2,
                  depends_on={'db': {'condition': 'service_healthy'}})
    compose = deploy(rig, 'shop/boot', {'db': db, 'web': web})

    def has_logged(runs):
        said = compose('logs --no-log-prefix web')
        demand(sorted(said.splitlines()) == sorted(2 * [f'run {run + 1}' for run in range(runs)]), said)
    compose('restart web')
    eventually(lambda: has_logged(2), 30)
    for node in rig.nodes:
        node.disk.flush()
    faults.power_cut(rig, 'all')
    faults.repair(rig)
    eventually(lambda: has_logged(3), 120)
    compose('down')


def copies_of_a_volume_do_not_end_the_spanning(rig):
    each = {**BOX, 'volumes': ['v:/v'], 'deploy': {'mode': 'global'}}
    compose = deploy(rig, 'shop/copies', {'each': each, 'a': {**BOX, 'scale': 2}}, volumes={'v': {}})
    before = compose('ps -q')
    said = compose('up -d')
    demand('spans 2 machines' in said and compose('ps -q') == before, said)
    compose('down -v')


def agents_of_volumes(rig, project):
    return [row['agent'] for row in rig.ask('volume ls')['volumes']
            if row['name'].startswith(f'shop_{project}') and '@set-aside' not in row['name']]


def replicas_follow_a_shared_volume(rig):
    """The file declares the anonymous volume of a, and the image that of b."""
    rig.registry.push('library/keeper', 'latest', image_of(busybox_files('/run'), Volumes={'/own': {}}))
    services = {'a': {**BOX, 'scale': 2, 'volumes': ['/own']},
                'b': {**BOX, 'scale': 2, 'image': 'keeper', 'volumes': []}}
    compose = deploy(rig, 'shop/split', services)

    def in_each(script):
        return [compose(f"exec -T --index {number} {name} sh -c '{script}' {name}{number}").split()
                for name in 'ab' for number in (1, 2)]
    demand(len(set(agents_of_volumes(rig, 'split'))) == 2, 'the replicas are not spread')
    in_each('echo $0 >/own/f; chown 70 /own/f')
    for service in services.values():
        service['volumes'].append('v:/v')
    deploy(rig, 'shop/split', services, volumes={'v': {}})
    seen = in_each('cat /own/f; stat -c %u /own/f; echo >>/v/f; wc -l </v/f')
    demand(seen == [['a1', '70', '1'], ['a2', '70', '2'], ['b1', '70', '3'], ['b2', '70', '4']], seen)
    before = compose('ps -q')
    compose('up -d')
    demand(compose('ps -q') == before, 'an unchanged up has replaced containers')
    compose('down -v')
    demand(not agents_of_volumes(rig, 'split'), 'volumes are left')


def anonymous_volumes_stay_with_a_named_one(rig):
    keeper = {**BOX, 'image': 'keeper'}
    compose = deploy(rig, 'shop/one', {'a': keeper})
    compose('exec -T a sh -c "touch /own/f"')
    deploy(rig, 'shop/one', {'a': {**keeper, 'volumes': ['v:/v']}}, volumes={'v': {}})
    compose('exec -T a sh -c "cp /own/f /v"')
    said = rig.synod('volume backup shop/one/a /tmp/one.tar', user='ann')
    demand('saved 2 volumes' in said, said)
    compose('exec -T a sh -c "rm /own/f /v/f"')
    rig.synod('volume restore shop/one/a /tmp/one.tar --yes', user='ann')
    other, = {'h1', 'h2'} - set(agents_of_volumes(rig, 'one'))
    rig.synod(f'volume move shop/one/a {other}', user='ann')
    compose('exec -T a sh -c "cat /own/f /v/f"')
    demand(agents_of_volumes(rig, 'one') == [other, other], 'a copy is left')
    compose('down -v')


def test(rig, check):
    rig.up(control=1, workers=1)
    rig.synod('acl grant @shop enter /shop')

    def compose(words, project='site'):
        return rig.synod(f'compose -f /srv/site.json -p {project} --group /shop/{project} {words}', user='ann')

    def says(words, text, project='site'):
        said = compose(words, project)
        demand(text in said, said)

    def keeps_files():
        compose('stop')
        for name in 'ba':  # the other order would trade their machines
            compose(f'cp /srv/site.json {name}:/own')
            compose(f'start {name}')
            says(f'exec -T {name} sh -c "cat /own"', 'busybox')

    def one_app_is_enough():
        rig.synod('acl grant @pay change /shop/site/a')
        before = compose('ps -q a')
        eventually(lambda: rig.synod('compose -p site --group /shop/site restart -t 1 a', user='pia'), 20)
        demand(compose('ps -q a') != before, 'it was not restarted')

    def goes_on():
        faults.power_cut(rig, 'h2')
        says('pull', '', 'other')
        states = [agent['state'] for agent in rig.ask('status')['agents']]
        demand('unreachable' not in states, 'it has waited until the master gave the agent up')
        says('up -d', '', 'other')
    rig.laptop.write('/srv/site.json', json.dumps({'services': {'a': BOX, 'b': BOX}}))
    check('it spans machines', says, 'up -d', 'spans 2 machines')
    check('a forgotten --group is named', a_forgotten_group_is_named, rig)
    check('an external volume must exist', an_external_volume_must_exist, rig)
    check('any user may ping', says, 'exec -T a sh -c "cat /proc/sys/net/ipv4/ping_group_range"', '65535')
    check('stopped containers keep what is copied to them', keeps_files)
    check('whoever may change one service may restart it', one_app_is_enough)
    check("a network's name stays in its namespace", network_stays_in_its_namespace, rig)
    check('a new data plane refuses nobody', a_new_data_plane_refuses_nobody, rig)
    check('files that a user namespace cannot own are named', high_owners_are_named, rig)
    check('copies of a volume do not move a project to one machine', copies_of_a_volume_do_not_end_the_spanning, rig)
    check('replicas follow a shared volume', replicas_follow_a_shared_volume, rig)
    check('anonymous volumes stay with a named one', anonymous_volumes_stay_with_a_named_one, rig)
    check('files and logs outlive a power cut', all_is_kept_through_a_power_cut, rig)
    check('a silent agent is passed over', goes_on)


sys.exit(sandbox.main(test))
