#!/usr/bin/env python3
"""The images of apps: a version names a digest, and its image is pulled before anything is stopped.

    app_images.py --synod PROGRAM [--only NAME,...]

Needs root; 77 without, or where images cannot be run.
"""
import json
import os
import sys
import urllib.request

from cluster import Cluster, wait_for, why_no_images
from compose_images import Releases
from compose_rig import Hub, busybox_files, expect, expect_in
from image_space import room_for_images
from images import SKIPPED, enter_network
from reported import parse_options, run_checks


def app_of(name, image, stateful=False, **more):
    volumes = [{'key': 'volume', 'value': f'{name}-data:/data'}] if stateful else []
    return {'id': name, 'cpus': 0.01, 'mem': 32, 'cmd': 'exec sleep 1000', 'taskKillGracePeriodSeconds': 0,
            'container': {'type': 'DOCKER', 'docker': {'image': image, 'parameters': volumes}}, **more}


class Apps(Releases):
    def deploy(self, app, *flags, code=0):
        directory = self.hub.write(app['id'], {'app.json': json.dumps(app)})
        return self.synod('apply', f'{directory}/app.json', '--timeout=60s', *flags, code=code)

    def marathon(self, method, path, body=None):
        request = urllib.request.Request(f'http://{self.c.addresses("services")[0]}/v2/apps/{path}',
                                         body and json.dumps(body).encode(), {'Content-Type': 'application/json'},
                                         method=method)
        with urllib.request.urlopen(request, timeout=30) as answer:
            return json.load(answer)

    def row(self, app):
        out = self.c.run('ps', app, '--output=json', check=False)
        return json.loads(out.stdout)['apps'][0] if out.returncode == 0 else {}

    def fail_over(self, app):
        pid = self.c.of_role('services')[0]['pid']
        os.kill(pid, 9)
        wait_for('the next leader', lambda: self.c.of_role('services')[0]['pid'] != pid and
                 {task['phase'] for task in self.row(app).get('tasks', [])} == {'running'})


def a_version_keeps_its_bytes(r):
    r.release('web', 'one')
    first = r.hub.registry.images['library/web', 'latest'].digest
    r.deploy(app_of('web', 'web'))
    r.release('web', 'two')
    r.fail_over('web')
    r.synod('scale', 'web', '3')
    expect('replicas on both agents', r.versions('web'), ['one'] * 3)
    expect('the digest', r.row('web')['image_digest'], first)
    before = r.instances('web')
    expect('as written', r.marathon('GET', 'web')['app']['container']['docker']['image'], 'web')
    r.marathon('PUT', 'web?partialUpdate=false', app_of('web', 'web', instances=3))
    r.deploy(app_of('web', 'web'))
    expect('after the same definition', r.instances('web'), before)
    r.deploy(app_of('web', 'web'), '--pull')
    expect('after --pull', r.versions('web'), ['two'] * 3)
    expect_in(r.synod('explain', 'web'), r.hub.registry.images['library/web', 'latest'].digest)
    before = r.instances('web')
    r.deploy(app_of('web', 'web'), '--pull')
    expect('with a tag that has not moved', r.instances('web'), before)
    r.hub.registry.images.clear()
    expect_in(r.deploy(app_of('web', 'web'), '--pull', code=1), 'manifest unknown')
    r.deploy(app_of('web', 'web'))
    expect('after a failed --pull', r.instances('web'), before)
    r.fail_over('web')
    r.hub.registry.asked.clear()
    r.synod('rollback', 'web')
    r.synod('restart', 'web')
    expect('without a registry', (r.versions('web'), r.hub.registry.asked), (['one'] * 3, []))
    r.synod('delete', 'web')


def new_replicas_agree(r):
    for name, more in ('pair', {'instances': 2, 'constraints': [['name', 'UNIQUE']]}), ('each', {'mode': 'global'}):
        r.release(name, 'one')
        r.synod('run', '--foreground', '--image', name, '--', 'true')
        r.release(name, 'two')
        r.deploy(app_of(name, name, **more))
        one, other = r.versions(name)
        expect(name, one, other)
        r.synod('delete', name)


def a_mistyped_tag_stops_nothing(r):
    r.release('db:1', 'one')
    r.deploy(app_of('db', 'db:1', True))
    before = r.instances('db')
    said = r.deploy(app_of('db', 'db:l', True), code=1)
    expect('the instances', r.instances('db'), before)
    expect_in(said, 'db:l', 'no instance was replaced')
    r.marathon('DELETE', 'db/tasks')
    wait_for('the old version again', lambda: r.instances('db') != before and r.versions('db') == ['one'])
    before = r.instances('db')
    r.synod('rollback', 'db')
    r.deploy(app_of('db', 'db:l', True, upgradeStrategy={'autoRevert': True}), code=1)
    wait_for('the automatic rollback', lambda: r.row('db')['status']['state'] == 'Healthy')
    expect('after both rollbacks', r.instances('db'), before)
    r.deploy(app_of('db', 'db:2', True, upgradeStrategy={'autoRevert': False}), code=1)
    r.release('db:2', 'two')
    wait_for('a tag that was pushed late', lambda: r.row('db')['status']['state'] == 'Healthy')
    expect('the version', r.versions('db'), ['two'])
    r.synod('stop', 'db')


def a_pull_outlives_the_leader(r):
    r.release('slow:1', 'one')
    r.release('slow:2', 'other')
    r.deploy(app_of('slow', 'slow:1', True))
    before = r.instances('slow')
    r.hub.registry.asked.clear()
    r.hub.registry.flows.clear()
    try:
        r.marathon('PUT', 'slow', app_of('slow', 'slow:2', True))
        wait_for('the pull', lambda: any('/blobs/' in line for line in r.hub.registry.asked))
        expect('during the pull', r.instances('slow'), before)
        r.fail_over('slow')
        expect('under the next leader', (r.instances('slow'), r.row('slow')['status']['reason']),
               (before, 'PullingImage'))
    finally:
        r.hub.registry.flows.set()
    wait_for('the deployment', lambda: r.row('slow')['last_deployment']['state'] == 'succeeded')
    expect('after the pull', r.versions('slow'), ['other'])
    r.synod('stop', 'slow')


def main():
    options = parse_options()
    enter_network()
    if os.geteuid() != 0:
        print('skipped: not root')
        return SKIPPED
    hub = Hub()
    try:
        Apps.files = busybox_files(hub.directory)
        with room_for_images(), Cluster(options.synod, coordinators=1, masters=1, agents=2, services=1) as cluster:
            if why_not := why_no_images(cluster.addresses('agent')):
                print(f'skipped: {why_not}')
                return SKIPPED
            run_checks(options, Apps(cluster, hub), a_version_keeps_its_bytes, new_replicas_agree,
                       a_mistyped_tag_stops_nothing, a_pull_outlives_the_leader)
    finally:
        hub.close()
    return 0


if __name__ == '__main__':
    sys.exit(main())
