#!/usr/bin/env python3
"""Input that Synod would not honor is rejected by name, and no file is read far beyond its limit.

    strict_input.py --synod PROGRAM
"""
import argparse
import os
import resource
import subprocess
import sys
import tempfile

from app_commands import expect, write
from cluster import Cluster, Failed

APP = {'id': 'web', 'cmd': 'exec sleep 1000', 'cpus': 0.1, 'mem': 32, 'instances': 0}
POD = {'id': 'pod', 'scaling': {'kind': 'fixed', 'instances': 0}}
CONTAINER = {'name': 'a', 'resources': {'cpus': 0.1, 'mem': 32}}


def job(**schedule):
    return {'id': 'save', 'run': {'cmd': 'true', 'cpus': 0.1, 'mem': 32},
            'schedules': [{'id': 's', 'cron': '0 3 * * *', **schedule}]}


def labeled(name, value):
    return name, {**APP, 'labels': {name: value}}


def each(check, cases):
    failures = []
    for case in cases:
        try:
            check(*case)
        except Failed as failure:
            failures.append(str(failure)[:300])
    if failures:
        raise Failed('\n'.join(failures))


def demand_rejection(command, word, **options):
    try:
        out = subprocess.run(command, capture_output=True, text=True, check=False, timeout=30, **options)
    except subprocess.TimeoutExpired as expired:
        raise Failed(f'{command[1:]} goes on') from expired
    if out.returncode not in (1, 2) or word not in out.stderr:
        raise Failed(f'{word}: {command[1:]}: exit code {out.returncode}: {out.stderr}')


def validate_and_apply_reject_the_same(cluster):
    def check(word, document):
        write('bad.json', document)
        demand_rejection([cluster.synod, 'validate', 'bad.json'], word)
        demand_rejection([cluster.synod, 'apply', 'bad.json', '--dir', cluster.directory], word)
    each(check, [
        labeled('discovery.caller', '/shop/cart'), labeled('discovery.callers', 'cart.shop.synod'),
        labeled('discovery.tls', 'on'), labeled('discovery', 'false'), labeled('ingress', 'https://a.org'),
        labeled('ingress.host', 'a.org'), labeled('ingress.https', 'true'), labeled('backup.mode', 'none'),
        labeled('backup.comand', 'dump'), labeled('storage.shared', 'yes'),
        ('discovery.callers', {**APP, 'portDefinitions': [{'labels': {'discovery.callers': '/a'}}]}),
        ('password', {**APP, 'env': {'PASSWORD': '${var.password}'}}),
        ('replicas', {**APP, 'replicas': 0}),
        ('forcePull', {**APP, 'container': {'docker': {'image': 'a', 'forcePull': True}}}),
        ('groups', {**APP, 'ipAddress': {'groups': ['dev']}}),
        ('force', {**POD, 'containers': [{**CONTAINER, 'image': {'kind': 'DOCKER', 'id': 'a', 'force': True}}]}),
        ('both day fields', job(cron='0 3 13 * 5')), ('enable', job(enable=False)),
        ('app_size', {**APP, 'labels': {f'l{i}': 'x' * 1000 for i in range(1100)}}),
        ('app_instances', {**APP, 'instances': 20001}),
        ('job_size', {**job(), 'description': 'x' * 410000})])


def what_is_written_right_is_accepted(cluster):
    write('good.json', [{**APP, 'env': {'A': '$${var.a}'}, 'gpus': 0, 'labels': {
        'discovery.tls': 'true', 'backup.mode': 'off', 'backup.enable': 'for another tool',
        'HAPROXY_0_VHOST': 'a.org', 'HAPROXY_0_AUTH': 'for marathon-lb'}}, job(cron='0 3 13 * |5')])
    expect(cluster, 'apply good.json')
    expect(cluster, 'inspect web', r'[^$]\$\{var\.a\}')
    write('job.json', {**job(), 'description': '${var.a}'})
    expect(cluster, 'job apply job.json', 'synod apply --var', code=2)


def endless_input_ends_at_its_limit(cluster):
    def check(limit, words):
        target = [] if words.startswith(('validate', 'coordinator')) else ['--dir', cluster.directory]
        before, _, after = words.partition(' -- ')
        with open('/dev/zero', 'rb') as zeros:
            demand_rejection([cluster.synod, *before.split(), *target, *(['--', after] if after else [])],
                             limit, stdin=zeros,
                             preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, (2 << 30, 2 << 30)))
    write('grows.yaml', '# ${var.a}\n' * 100000)
    each(check, [('document_size', 'validate -'), ('document_size', 'apply -'), ('limit', 'job apply -'),
                 ('document_size', f'validate grows.yaml --var a={"x" * 100000}'),
                 ('secret_size', 'secret set /a/b'), ('value_size', 'zk set /a -'),
                 ('app_size', 'run --file /dev/zero -- true'), ('dataDir', 'coordinator /dev/zero')])


def servers_do_not_start_without_a_protection(cluster):
    def check(word, words):
        demand_rejection([cluster.synod, *words.split()], word)
    os.makedirs('data/log')
    for name, line in ('name', 'dataDir=data\nensembleAuthName=a'), ('dir', 'dataDir=none\ndatadir.autocreate=false'):
        write(f'{name}.cfg', f'clientPort=0\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n{line}\n')
    # Without --zk or --master, no server gets further than to ask for that.
    each(check, [('--authorizers is not supported', 'master --authorizers=org_example'),
                 ('--whitelist is not supported', 'master --whitelist=10.0.0.1'),
                 ('--require_agent_domain is not supported', 'master --require_agent_domain'),
                 ('--zk is required', 'master --authorizers=local --whitelist=* --require_agent_domain=false'),
                 ('--hooks is not supported', 'agent --hooks=org_example'),
                 ('ensembleAuthName: not supported', 'coordinator name.cfg'),
                 ('datadir.autocreate is false', 'coordinator dir.cfg')])


CHECKS = (validate_and_apply_reject_the_same, what_is_written_right_is_accepted, endless_input_ends_at_its_limit,
          servers_do_not_start_without_a_protection)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    failed = False
    synod = os.path.abspath(parser.parse_args().synod)
    with Cluster(synod, coordinators=1, masters=1, agents=1, services=1) as cluster, \
            tempfile.TemporaryDirectory() as directory:
        os.chdir(directory)
        for check in CHECKS:
            try:
                check(cluster)
                print(f'ok {check.__name__}', flush=True)
            except Failed as failure:
                print(f'FAILED {check.__name__}: {failure}', flush=True)
                failed = True
        os.chdir('/')
    return int(failed)


if __name__ == '__main__':
    sys.exit(main())
