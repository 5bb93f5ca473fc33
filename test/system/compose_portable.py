#!/usr/bin/env python3
"""A team deploys a project with files and data from its laptop, and the project outlives a node."""
import collections
import re
import sys

from compose_rig import expect, expect_in, fetch
from machines import faults, sandbox
from machines.checks import demand, eventually
from portable_rig import SERVER, Project, run_checks

STORE = '/var/lib/synod/agent/provisioner/content'
ON_WORKER = {'deploy': {'placement': {'constraints': ['node.hostname != h1']}}}
SERVICES = {'web': {**SERVER, **ON_WORKER, 'ports': ['8001:80'],
                    'volumes': ['./www:/www:ro', './one.conf:/one.conf:ro', './www/uploads:/www/uploads:ro']},
            'db': {**SERVER, **ON_WORKER, 'volumes': ['./data:/data', './data/logs:/logs', './new:/new',
                                                      './db.conf:/db.conf']}}


def files_travel(rig, site):
    site.describe(SERVICES)
    site.write({'www/index.html': 'first', 'www/uploads/a': 'a', 'one.conf': 'one', 'data/rows': 'seed',
                'db.conf': 'a=1'})
    site.shell('chmod 640 data/rows; ln -s /etc/hosts data/link')
    said = site.compose('up -d')
    expect_in(said, 'spans 4 machines; tied to one of them: db (a volume)', './www: read-only',
              './data: the volume', 'stored on 3 nodes')
    for node in rig.nodes:
        eventually(lambda node=node: expect('the page', fetch(f'http://{node.address}:8001'), 'first'), 20)
    site.sees('web', 'cat /one.conf; touch /www/x 2>/dev/null || echo ro', 'onero')
    site.sees('db', 'stat -c %u:%a /data/rows; readlink /data/link', f'{site.shell("id -u").strip()}:640\n/etc/hosts')
    site.sees('db', 'echo orders >/data/rows; echo x >/logs/x; echo y >/new/y; cat /data/logs/x /db.conf', 'x\na=1')


def an_unchanged_up_uploads_and_restarts_nothing(_, site):
    before = site.compose('ps -q')
    site.shell('touch www/index.html db.conf')
    said = site.compose('up -d')
    demand('uploaded' not in said, said)
    expect('the tasks', site.compose('ps -q'), before)


def only_unchanged_volumes_are_refreshed(_, site):
    site.write({'www/index.html': 'second', 'data/rows': 'of the laptop', 'new/y': 'of the laptop', 'db.conf': 'a=2'})
    said = site.compose('up -d')
    expect_in(said, 'a container has changed it; `synod compose up --overwrite ./data`')
    demand('uploaded ./data' not in said, said)
    site.sees('db', 'cat /data/rows /new/y /db.conf', 'orders\ny\na=2')
    site.sees('web', 'cat /www/index.html', 'second')
    site.shell('synod rollback shop/site/web')
    site.sees('web', 'cat /www/index.html', 'first')
    site.compose('up -d --overwrite ./new')
    site.sees('db', 'cat /data/rows /new/y', 'orders\nof the laptop')


def data_outlives_down_and_a_change_of_mounts(_, site):
    site.compose('down -v')
    site.describe({**SERVICES, 'db': {**SERVICES['db'], 'volumes': ['./data/logs:/logs', '.:/all:ro']}})
    site.compose('up -d')
    site.sees('db', 'cat /logs/x /all/data/rows', 'x\norders')
    site.describe(SERVICES)
    site.compose('up -d')


def a_link_does_not_lead_out(rig, _):
    project = Project(rig, 'shop/link')
    project.describe({'a': {**SERVER, 'volumes': ['./out:/out:ro']}})
    project.shell('ln -s /etc out')
    expect_in(project.compose('up -d', code=1), 'leads out of the project')


def a_path_of_the_nodes_need_not_be_on_the_laptop(rig, _):
    """Neither form creates a missing source."""
    rig.synod('acl limit /shop host_paths+=/mnt/photos,/mnt/gone')
    for node in rig.nodes:
        node.shell('mkdir -p /mnt/photos; echo cat >/mnt/photos/name')

    def describe(project, path):
        project.describe({'a': {**SERVER, 'volumes': ['v:/v:ro', {'type': 'bind', 'source': path, 'target': '/b'}]}},
                         volumes={'v': {'driver_opts': {'type': 'none', 'o': 'bind', 'device': path}}})
    project = Project(rig, 'shop/photos')
    describe(project, '/mnt/photos')
    project.compose('up -d')
    project.sees('a', 'cat /v/name /b/name', 'cat\ncat')
    project.compose('down')
    on_a_node = Project(rig, 'shop/gone', 'root', rig[1])
    describe(on_a_node, '/mnt/gone')
    expect_in(on_a_node.compose('up -d', code=1), 'does not exist')


def the_advice_makes_a_new_host_path_writable(rig, _):
    project = Project(rig, 'shop/disk')
    project.describe({'a': {**SERVER, 'volumes': ['/var/disk:/disk']}})
    expect_in(said := project.compose('up -d', code=1), 'Append :own')
    rig.laptop.shell(re.findall(r'synod acl limit .*', said)[-1] + ':own')
    project.compose('up -d')
    project.sees('a', 'echo written >/disk/f; cat /disk/f', 'written')
    project.compose('down')


def an_image_file_belongs_to_its_namespace(rig, site):
    said = site.shell('skopeo copy -q docker://busybox docker-archive:../image.tar; '
                      'synod run --name shop/file --image ../image.tar -- sh -c "sleep 9999"')
    expect_in(said, 'uploaded')
    image = re.search(r'store\.synod/shop@sha256:\w+', site.shell('synod exec shop/file -- sh -c set'))[0]
    refused = rig.laptop.attempt(f'synod run --name pay/file --image {image} -- sleep 9999', 'pia')
    expect_in(refused.stderr, 'belongs to another namespace')


def a_project_on_a_node_is_converted_with_its_data(rig, _):
    rig.synod('acl limit /old root=yes host_paths+=/srv/old')
    rig[1].write('/etc/authority.pem', rig.laptop.read('/etc/authority.pem'))
    rig[1].shell(f'echo {rig.tokens["admin"]} | SYNOD_TLS=/etc/authority.pem synod login --master {rig[1].address}')
    there, here = Project(rig, 'old', 'root', rig[1]), Project(rig, 'old', 'root')
    script = 'trap "echo last >>/data/rows; exit" TERM; sleep 9999 & wait'
    for project in there, here:
        project.describe({'db': {**SERVER, 'command': ['sh', '-c', script], 'volumes': ['./data:/data']}})
    there.compose('up -d')
    there.inside('db', 'echo orders >/data/rows')
    expect_in(here.compose('up -d', code=1), 'the data of its bind mounts', '--portable')
    there.compose('up -d --portable')
    there.inside('db', 'echo later >>/data/rows')
    expect('the original', there.shell('cat data/rows'), 'orders\nlast\n')
    for project in here, there:
        project.compose('up -d')
        project.sees('db', 'cat /data/rows', 'orders\nlast\nlater')
    here.compose('down')


def a_renamed_checkout_does_not_start_empty(rig, _):
    project = Project(rig, 'pay/first', 'pia')
    project.describe({'db': {**SERVER, 'volumes': ['./data:/data']}})
    project.compose('up -d')
    project.inside('db', 'echo orders >/data/rows')
    project.compose('down')
    project.shell('mv ../first ../second')
    project.directory = '/srv/pay/second'
    expect_in(project.compose('up -d', code=1), '--project-name first')
    project.compose('--project-name first up -d')
    project.sees('db', 'cat /data/rows', 'orders')
    project.compose('--project-name first down')


def one_of_several_copies_is_not_overwritten(rig, _):
    project = Project(rig, 'pay/copies', 'pia')
    project.describe({'a': {**SERVER, 'volumes': ['./conf:/conf'], 'deploy': {'replicas': 2}}})
    project.write({'conf/a': ''})
    project.compose('up -d --stack')
    expect_in(project.compose('up -d --overwrite ./conf', code=1), 'each node has its own')
    project.compose('down')


def leave_free(node, kib):
    more = int(node.shell('df --output=avail / | tail -1')) - kib
    if more > 0:
        node.shell(f'fallocate -l {more}K /rest{kib}')


def a_full_disk_stops_no_service(rig, _):
    project = Project(rig, 'pay/full', 'pia')
    project.describe({'a': {**SERVER, 'volumes': ['./www:/www:ro'],
                            'deploy': {'placement': {'constraints': ['node.hostname == h2']}}}})
    project.write({'www/page': 'first'})
    project.compose('up -d')
    try:
        faults.fill(rig, 'h2', '97')
        project.write({'www/page': 'second'})
        project.compose('up -d --wait-timeout 60')
        before = project.compose('ps -q')
        leave_free(rig[2], 16000)
        eventually(lambda: rig[2].shell('! ls -l /proc/$(systemctl show -P MainPID synod-agent)/fd | grep ballast'))
        rig[2].shell('sync -f /')
        leave_free(rig[2], 24000)  # of what the agent has released
        project.write({'www/page': 'third'})
        expect_in(project.compose('up -d --wait-timeout 60', code=1), 'cannot store its new image or files')
        expect('the task', project.compose('ps -q'), before)
    finally:
        rig[2].shell('rm -f /rest*')
        rig[2].disk.free()
    project.sees('a', 'cat /www/page', 'second')
    project.compose('down')


def it_outlives_a_power_cut(rig, site):
    lost = site.node_of('web')
    site.shell(f'synod volume move shop/site/db {lost.address} --yes; synod volume backup shop/site ../site.tar')
    faults.power_cut(rig, str(lost))
    eventually(lambda: expect('the page', fetch(f'http://{rig[1].address}:8001'), 'second'), 120)
    expect_in(site.compose('up -d --overwrite ./data', code=1), 'cannot be overwritten', 'does not answer')
    site.shell('synod volume restore shop/site ../site.tar --yes')
    site.sees('db', 'cat /data/rows /db.conf', 'orders\na=2')
    site.write({'db.conf': 'a=3'})
    site.compose('up -d')
    site.sees('db', 'cat /data/rows /db.conf', 'orders\na=3')

    def has_three_copies():
        copies = collections.Counter(name for node in rig.nodes if node is not lost
                                     for name in node.shell(f'ls {STORE}/shop/objects').split())
        expect('the numbers of copies', set(copies.values()), {3})
    eventually(has_three_copies, 60)


def test(rig, check):
    rig.up(control=1, workers=3)
    rig.synod('acl limit /shop ports+=8001')
    rig.synod('acl grant @shop enter /shop')
    rig.synod('acl grant @pay enter /pay')
    rig.laptop.shell('install -d -o ann /srv/shop; install -d -o pia /srv/pay')
    run_checks(check, (files_travel, an_unchanged_up_uploads_and_restarts_nothing, only_unchanged_volumes_are_refreshed,
                       data_outlives_down_and_a_change_of_mounts, a_link_does_not_lead_out,
                       a_path_of_the_nodes_need_not_be_on_the_laptop, the_advice_makes_a_new_host_path_writable,
                       an_image_file_belongs_to_its_namespace, a_project_on_a_node_is_converted_with_its_data,
                       a_renamed_checkout_does_not_start_empty, one_of_several_copies_is_not_overwritten,
                       a_full_disk_stops_no_service, it_outlives_a_power_cut), rig, Project(rig, 'shop/site'))


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
