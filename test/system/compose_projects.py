#!/usr/bin/env python3
"""A Compose project is a record that owns its secrets and volumes, and its commands are stored operations.

    compose_projects.py --synod PROGRAM [--only NAME,...]

Needs root; 77 without, or where images cannot be run.
"""
import contextlib
import hashlib
import itertools
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import urllib.request

from cluster import Cluster, wait_for, why_no_images
from compose_daily import Day
from compose_data import inside, project
from compose_lifetimes import BOX, MAIN, running
from compose_rig import Hub, expect, expect_in, fetch, image_of
from images import SKIPPED, enter_network
from reported import parse_options, run_checks

FILES = {'/bin/sh': f'file:{shutil.which("busybox")}'}
SECOND_ADDRESS = '192.0.2.77'


def records(d, name):
    return json.loads(fetch(f'http://{d.c.addresses("services")[0]}/synod/v1/projects?like={name}'))['projects']


def a_renamed_secret_goes_with_its_project(d):
    def with_secret(name):
        d.hub.write('key', {'file': 'word'})
        return project(d, 'key', {'a': {**BOX, 'secrets': [name]}}, secrets={name: {'file': 'file'}})

    def stored():
        return [name for name in ('/key/one', '/key/two') if name in d.synod('secret', 'ls')]
    with_secret('one')('up', '-d')
    d.synod('apply', '--remove-orphans', with_secret('two').directory)
    expect('after --remove-orphans', stored(), ['/key/two'])
    with_secret('three')('down')
    expect('after down', (stored(), records(d, 'key')), ([], []))


def interrupted_down(d, name, number, words=('down', '-v')):
    """While its first container is stopping."""
    script = 'trap "touch /here/asked" TERM; touch /here/ready; until [ -e /here/go ]; do sleep 0.2; done'
    web = running(script, volumes=['.:/here'], depends_on=['db'], stop_grace_period='1h')
    compose = project(d, name, {'web': web, 'db': {**BOX, 'volumes': ['data:/data']}}, volumes={'data': {}})
    here = pathlib.Path(compose.directory)
    compose('up', '-d')
    inside(compose, 'db', 'touch /data/row')
    wait_for('its start', (here / 'ready').exists)
    with subprocess.Popen([*compose.command, *words], cwd=here, env=compose.env) as process:
        wait_for('SIGTERM', (here / 'asked').exists)
        process.send_signal(number)
    return compose, (here / 'go').touch


def down_outlives_its_client_and_its_leader(d):
    _, let_stop = interrupted_down(d, 'gone', signal.SIGKILL)
    os.kill(d.c.of_role('services')[0]['pid'], signal.SIGKILL)
    let_stop()
    wait_for('the removal', lambda: not list(pathlib.Path(d.c.directory).glob('a?/volumes/gone_*')), 60, 0.3)
    wait_for('the end of its record', lambda: records(d, 'gone') == [])


def a_waiting_up_undoes_no_later_command(d: Day) -> None:
    script = 'trap "touch /here/asked" TERM; touch /here/ready; until [ -e /here/go ]; do sleep 0.2; done'
    c = project(d, 'later', {'old': running(script, volumes=['.:/here'], stop_grace_period='1h'), 'a': BOX})
    here = pathlib.Path(c.directory)
    c('up', '-d')
    wait_for('the orphan', (here / 'ready').exists)
    c = project(d, 'later', {'a': BOX})
    with subprocess.Popen([*c.command, 'up', '-d', '--remove-orphans'], cwd=here, env=c.env) as up:
        try:
            wait_for('the orphan to be stopped', (here / 'asked').exists)
            d.synod('scale', 'later/a', '0')
        finally:
            (here / 'go').touch()
    app = json.loads(fetch(f'http://{d.c.addresses("services")[0]}/v2/apps/later/a'))['app']
    expect('the exit code of up, and the instances', (up.returncode, app['instances']), (1, 0))
    c('down')


def ctrl_c_cancels_down(d):
    compose, let_stop = interrupted_down(d, 'undo', signal.SIGINT)
    expect('operations', 'compose down' in fetch(f'http://{d.c.addresses("services")[0]}/synod/v1/operations'), False)
    let_stop()
    expect('its data', inside(compose, 'db', 'ls /data'), ['row'])
    compose('down', '-v')


@contextlib.contextmanager
def stopped_data_plane(d):
    """It does not learn of new containers."""
    planes = [pid for pid in d.c.processes_left() if ' dataplane' in subprocess.getoutput(f'ps -o args {pid}')]
    os.kill(planes[0], signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(planes[0], signal.SIGCONT)


def containers_that_start_together_are_filtered(d):
    def deploy(**networks):
        services = {name: {**BOX, 'networks': [network]} for name, network in networks.items()}
        compose = project(d, 'pair', services, networks={'back': {}, 'front': {}})
        compose('up', '-d')
        return compose

    def reaches(caller):
        return inside(compose, caller, f'timeout 1 wget -qO- {address}') == ['db']
    with stopped_data_plane(d):
        compose = deploy(db='back', friend='back', stranger='front')
        address = inside(compose, 'db', 'until wget -qO/dev/null 127.0.0.1; do :; done; hostname -i')[0]
        expect('the stranger, at first', reaches('stranger'), False)
    wait_for('the friend', lambda: reaches('friend'))
    expect('the stranger, later', reaches('stranger'), False)
    with stopped_data_plane(d):
        deploy(db='back', friend='front', stranger='front')
        expect('a new container with the address of a friend', reaches('friend'), False)
    compose('down')


def a_saved_firewall_does_not_bring_back_old_filters(d):
    services = {'db': BOX, 'other': {**BOX, 'networks': ['back']}}
    compose = project(d, 'saved', services, networks={'back': {}})
    compose('up', '-d')
    address = inside(compose, 'db', 'hostname -i')[0]
    wait_for('its filter', lambda: address in subprocess.getoutput('nft list ruleset'), 30, 0.2)
    saved = subprocess.getoutput('nft list ruleset')
    compose = project(d, 'saved', {**services, 'late': BOX}, networks={'back': {}})
    compose('up', '-d')

    def reaches():
        return inside(compose, 'late', f'timeout 1 wget -qO- {address}') == ['db']
    wait_for('a later container', reaches)
    subprocess.run(['nft', '-f', '-'], input=f'flush ruleset\n{saved}\n', text=True, check=True)
    wait_for('the same after the reload', reaches, 20)
    compose('down')


def stop_and_restart_outlive_their_client(d):
    def is_idle():
        return 'compose ' not in fetch(f'http://{d.c.addresses("services")[0]}/synod/v1/operations')
    compose, let_stop = interrupted_down(d, 'rest', signal.SIGKILL, ('stop', '-t', '900'))
    let_stop()
    wait_for('the end of stop', lambda: is_idle() and compose('ps', '-q') == '', 60, 0.3)
    for name in 'asked', 'go', 'ready':
        pathlib.Path(compose.directory, name).unlink()
    _, let_stop = interrupted_down(d, 'rest', signal.SIGKILL, ('restart', '-t', '900', 'web'))
    before = compose.containers('web')['rest-web-1']['ID']
    pathlib.Path(compose.directory, 'ready').unlink()
    let_stop()
    wait_for('its second start', pathlib.Path(compose.directory, 'ready').exists, 60, 0.3)
    expect('the same container run', compose.containers('-a', 'web')['rest-web-1']['ID'] == before, False)
    app = json.loads(fetch(f'http://{d.c.addresses("services")[0]}/v2/apps/rest/web'))['app']
    expect('its own grace period', app['taskKillGracePeriodSeconds'], 3600)
    compose('down', '-v')


def restart_does_not_wait_for_a_sick_dependency(d):
    db = {**BOX, 'healthcheck': {'test': 'test ! -e /sick', 'interval': '1s', 'retries': 1}}
    compose = project(d, 'lone', {'db': db, 'web': {**BOX, 'depends_on': {'db': {'condition': 'service_healthy'}}}})
    compose('up', '-d')
    compose('stop', 'web')
    inside(compose, 'db', 'touch /sick')
    wait_for('its failed check', lambda: compose.containers()['lone-db-1']['Health'] == 'unhealthy', 30, 0.3)
    compose('restart', 'web')
    expect('what runs', sorted(compose.containers()), ['lone-db-1', 'lone-web-1'])
    compose('down')


def a_broken_dependency_holds_up_neither_stop_nor_no_deps(d):
    compose = project(d, 'broken', {'db': {**BOX, 'command': 'nosuch'}, 'web': {**BOX, 'depends_on': ['db']}})
    compose('up', '-d', code=1)
    compose('stop', 'web')
    compose('up', '-d', code=1)
    for flags in [], ['--force-recreate']:
        compose('up', '-d', '--no-deps', *flags, 'web')
        expect('what runs', sorted(compose.containers()), ['broken-web-1'])
    compose('down')


def the_first_packet_is_filtered(d):
    services = {'db': {**BOX, 'networks': ['back']}, 'other': BOX}
    compose = project(d, 'wall', services, networks={'back': {}})
    compose('up', '-d')
    address = inside(compose, 'db', 'hostname -i')[0]
    probe = f'trap exit TERM; echo "got=$$(timeout {{}} wget -qO- {address})"; sleep 999 & wait'
    services |= {'friend': running(probe.format(60), networks=['back']), 'stranger': running(probe.format(2))}

    def got(name):
        return wait_for(name, lambda: [word for word in compose('logs', name).split() if 'got=' in word], 60, 0.3)
    wait_for('its filter', lambda: address in subprocess.getoutput('nft list ruleset'), 30, 0.2)
    with stopped_data_plane(d):
        project(d, 'wall', services, networks={'back': {}})('up', '-d')
        expect('the stranger', got('stranger'), ['got='])
    expect('the friend', got('friend'), ['got=db'])
    compose('down')


def ports_are_open_at_all_addresses_or_reported(d):
    compose = project(d, 'open', {'a': {**BOX, 'scale': 2, 'ports': ['8094:80']}})
    compose('up', '-d')
    wait_for('the port of replicas', lambda: fetch(f'http://{SECOND_ADDRESS}:8094') in ('a-1', 'a-2'), 30, 0.3)
    subprocess.run(['nft', 'table inet mine { chain out { type filter hook forward priority 0; policy drop; }; }'],
                   check=True)
    try:
        wait_for('the report', lambda: 'inet mine out' in d.c.run('status', check=False).stdout, 40, 1)
    finally:
        subprocess.run(['nft', 'delete table inet mine'], check=True)
    compose('down')


def a_sidecar_shares_the_network_of_a_service(d):
    def deploy(word, *command):
        vpn = running(f'echo "# {word}" >>/etc/resolv.conf; trap exit TERM; sleep 999 & wait', ports=['8095:80'])
        services = {'vpn': vpn, 'app': {**BOX, 'network_mode': 'service:vpn'}, 'other': BOX}
        compose = project(d, 'side', services)
        compose(*command) if command else d.synod('apply', compose.directory)
        return compose

    def is_shared(word):
        wait_for('the port of its owner', lambda: fetch('http://127.0.0.1:8095') == 'vpn')
        wait_for('the same names', lambda: inside(compose, 'app', 'tail -1 /etc/resolv.conf') == ['#', word])
        expect('a neighbor', inside(compose, 'app', 'wget -qO- other'), ['other'])
    compose = deploy('one', 'up', '-d')
    is_shared('one')
    inside(compose, 'app', 'touch /own')
    before = d.tasks('side_')
    deploy('one', 'up', '-d')
    expect('tasks after the same file', d.tasks('side_'), before)
    deploy('two')
    is_shared('two')
    compose('restart', 'vpn')
    is_shared('two')
    expect('its files', inside(compose, 'app', 'ls /own'), ['/own'])
    expect('a one-off', compose('run', '--rm', '-T', 'app', 'sh', '-c', 'wget -qO- localhost').split(), ['vpn'])
    compose('down')
    wait_for('the end of its network', lambda: not list(pathlib.Path(d.c.directory).glob('a1/*/network/groups/*')))


def attached_up_shows_each_run_of_a_crash_loop(d):
    script = 'echo x >>/runs; echo run $$(wc -l </runs); exit 1'
    compose = project(d, 'loop', {'a': running(script, restart='always')})
    with subprocess.Popen([*compose.command, 'up', '--no-log-prefix'], cwd=compose.directory, env=compose.env,
                          text=True, stdout=subprocess.PIPE) as process:
        runs = list(itertools.islice((line.strip() for line in process.stdout if line.startswith('run ')), 3))
        process.send_signal(signal.SIGINT)
        process.communicate()
    expect('its log', sorted(runs), ['run 1', 'run 2', 'run 3'])
    expect('after Ctrl-C', (process.returncode, compose('ps', '-q')), (130, ''))
    compose('down')


def up_waits_for_services_that_it_does_not_print(d):
    services = {name: running(f'echo said-{name}') for name in ('shown', 'flag')}
    compose = project(d, 'mute', {**services, 'key': running('sleep 2; echo said-key', attach=False)})
    said = compose('up', '--no-log-prefix', '--no-attach', 'flag')
    expect('what it prints', [line for line in said.splitlines() if line.startswith('said-')], ['said-shown'])
    expect('the log', 'said-key' in compose('logs', 'key'), True)
    compose('down')


def a_check_writes_nothing_into_the_log(d):
    compose = project(d, 'checked', {'a': {**BOX, 'healthcheck': {'test': 'echo of-the-check >&2', 'interval': '1s'}}})
    compose('up', '--wait')
    expect('in the log', 'of-the-check' in compose('logs'), False)
    compose('down')


def store_image_as_release_0_5_0(d, name):
    """It did not record the digest of a tag. This replaces the agent's other images."""
    image = image_of(FILES, Cmd=['sh', '-c', MAIN])
    store = pathlib.Path(d.c.directory, 'a1/provisioner')
    old = store / 'images' / image.digest.removeprefix('sha256:')
    (old / 'rootfs/bin').mkdir(parents=True)
    shutil.copy(shutil.which('busybox'), old / 'rootfs/bin/sh')
    (old / 'config.json').write_bytes(image.blobs[json.loads(image.manifest)['config']['digest']])
    agent = d.c.of_role('agent')[0]['pid']
    os.kill(agent, signal.SIGSTOP)
    (store / 'index').write_text(json.dumps({'format': 1, 'images': {old.name: [name, image.digest]}}))
    os.kill(agent, signal.SIGKILL)


def a_project_of_release_0_5_0_is_adopted_without_a_restart(d):
    """apps.json is what the translator of that release made of compose.yaml."""
    def call(method, role, route, body):
        request = urllib.request.Request(f'http://{d.c.addresses(role)[0]}{route}', body.encode(), method=method,
                                         headers={'Content-Type': 'application/json'})
        with urllib.request.urlopen(request, timeout=30) as answer:
            return json.load(answer)
    stored = pathlib.Path(__file__).with_name('compose_0_5_0')
    store_image_as_release_0_5_0(d, 'docker.io/library/box:latest')
    d.hub.write('old', {'key': 'word'})
    compose = d.compose('old', (stored / 'compose.yaml').read_text())
    call('PUT', 'master', '/synod/v1/secrets/old/key', 'word')
    compare = '/synod/v1/secrets-compare/old/key'
    revision = wait_for('its secret', lambda: call('POST', 'master', compare, 'word').get('at'))
    call('PUT', 'services', '/v2/apps?force=true&partialUpdate=false',
         (stored / 'apps.json').read_text().replace('REVISION', str(revision)))
    wait_for('its deployment', lambda: fetch(f'http://{d.c.addresses("services")[0]}/v2/deployments') == '[]', 60, 0.3)
    before = {name: row['ID'] for name, row in compose.containers().items()}
    expect('its containers', sorted(before), ['old-db-1', 'old-web-1', 'old-web-2'])
    d.synod('apply', compose.directory)
    expect('its record', [row['group'] for row in records(d, 'old')], ['/old'])
    expect('its migration', inside(compose, 'db', 'cat /data/runs'), ['ran'])
    compose('up', '-d')
    expect('after apply and up', {name: row['ID'] for name, row in compose.containers().items()}, before)
    expect('its names', inside(compose, 'web', 'wget -qO- sql'), ['db'])
    expect_in(compose('down', '-v'), 'old_data was removed')
    expect('after down', ('/old/key' in d.synod('secret', 'ls'), records(d, 'old')), (False, []))


def oci_layers_in_a_docker_manifest_run(d):
    image = image_of({**FILES, '/word': 'mixed'}, Cmd=['sh', '-c', MAIN])
    manifest = {**json.loads(image.manifest), 'mediaType': 'application/vnd.docker.distribution.manifest.v2+json'}
    manifest['config']['mediaType'] = 'application/vnd.docker.container.image.v1+json'
    for layer in manifest['layers']:
        layer['mediaType'] = 'application/vnd.oci.image.layer.v1.tar+gzip'
    image.manifest = json.dumps(manifest).encode()
    image.digest = 'sha256:' + hashlib.sha256(image.manifest).hexdigest()
    d.hub.push('mixed', image)
    compose = project(d, 'mixed', {'a': {'image': f'{d.hub.registry.host}/library/mixed'}})
    compose('up', '-d')
    expect('its file', inside(compose, 'a', 'cat /word'), ['mixed'])
    compose('down')


def dependencies_hold_after_a_reboot(d):
    shared = {'volumes': ['.:/here'], 'restart': 'always'}
    db = running(f'sleep 3; echo db >>/here/order; touch /dev/shm/ok; {MAIN}', **shared,
                 healthcheck={'test': 'test -e /dev/shm/ok', 'interval': '1s', 'retries': 60})
    web = running(f'echo web >>/here/order; {MAIN}', **shared, depends_on={'db': {'condition': 'service_healthy'}})
    compose = project(d, 'boot', {'db': db, 'web': web})
    order = pathlib.Path(compose.directory, 'order')
    compose('up', '-d')
    d.c.run('down')
    d.c.up()
    wait_for('both', lambda: len(order.read_text().split()) == 4, 90, 0.3)
    expect('their order', order.read_text().split(), ['db', 'web'] * 2)


def main():
    options = parse_options()
    enter_network()
    if os.geteuid() != 0:
        print('skipped: not root')
        return SKIPPED
    subprocess.run(['ip', '-batch', '-'], check=True, text=True, input=(
        f'link add two type veth peer name end\naddr add {SECOND_ADDRESS}/32 dev two\n'
        'link set two up\nlink set end up\n'))
    hub = Hub()
    try:
        hub.push('box', image_of(FILES, Cmd=['sh', '-c', MAIN]))
        with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
            if why_not := why_no_images(cluster.addresses('agent')):
                print(f'skipped: {why_not}')
                return SKIPPED
            run_checks(options, Day(cluster, hub), a_renamed_secret_goes_with_its_project, ctrl_c_cancels_down,
                       a_waiting_up_undoes_no_later_command,
                       down_outlives_its_client_and_its_leader, the_first_packet_is_filtered,
                       containers_that_start_together_are_filtered, a_saved_firewall_does_not_bring_back_old_filters,
                       stop_and_restart_outlive_their_client, restart_does_not_wait_for_a_sick_dependency,
                       a_broken_dependency_holds_up_neither_stop_nor_no_deps,
                       ports_are_open_at_all_addresses_or_reported, oci_layers_in_a_docker_manifest_run,
                       a_sidecar_shares_the_network_of_a_service, attached_up_shows_each_run_of_a_crash_loop,
                       up_waits_for_services_that_it_does_not_print, a_check_writes_nothing_into_the_log,
                       dependencies_hold_after_a_reboot, a_project_of_release_0_5_0_is_adopted_without_a_restart)
    finally:
        hub.close()
    return 0


if __name__ == '__main__':
    sys.exit(main())
