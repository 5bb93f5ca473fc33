#!/usr/bin/env python3
"""Commands act on what was named and change no more than was asked: exec, rollback and job run.

    right_target.py --synod build/synod
"""
import argparse
import json
import os
import pathlib
import sys
import tempfile
import urllib.request

from app_commands import expect, write
from cluster import Cluster, Failed

SMALL = {'cmd': 'exec sleep 1000', 'cpus': 0.01, 'mem': 32}


def demand(what, seen, expected):
    if seen != expected:
        raise Failed(f'{what}: {seen}, expected {expected}')


def ask(cluster, path, body=None):
    request = urllib.request.Request(f'http://{cluster.addresses("services")[0]}{path}',
                                     None if body is None else json.dumps(body).encode(),
                                     {'Content-Type': 'application/json'}, method='GET' if body is None else 'PUT')
    with urllib.request.urlopen(request, timeout=30) as answer:
        return json.load(answer)


def an_exact_name_selects_no_other_app(cluster):
    write('apps.json', [{'id': 'db', **SMALL, 'instances': 0}, {'id': 'db-prod', **SMALL},
                        {'id': 'cache', **SMALL, 'instances': 0}, {'id': 'cache.eu', **SMALL}])
    expect(cluster, 'apply --atomic apps.json')
    for name in 'db', 'cache':
        expect(cluster, f'exec {name} -- printenv MARATHON_APP_ID', f'no task "{name}" runs', code=125)
    expect(cluster, 'exec db-p -- printenv MARATHON_APP_ID', '^/db-prod$')
    expect(cluster, 'rm db db-prod cache cache.eu')


def deploy(cluster, name, version, instances):
    write('app.json', {'id': name, **SMALL, 'instances': instances, 'env': {'V': version}})
    expect(cluster, 'apply app.json')


def running(cluster, name):
    app = ask(cluster, f'/v2/apps/{name}')['app']
    return app['env']['V'], app['instances']


def a_rollback_outlives_and_keeps_scaling(cluster):
    deploy(cluster, 'web', '1', 1)
    deploy(cluster, 'web', '2', 1)
    for count in [2, 1] * 15 + [3]:
        ask(cluster, '/v2/apps/web?force=true', {'instances': count})
    text = expect(cluster, 'rollback web')
    demand('after the rollback', running(cluster, 'web'), ('1', 3))
    demand('its first line', text.splitlines()[0], ' web: rolling back to version 1: changes env; instances stay at 3')
    expect(cluster, 'rm web')


def a_rollback_stops_no_app(cluster):
    deploy(cluster, 'api', '1', 1)
    expect(cluster, 'stop api')
    deploy(cluster, 'api', '2', 2)
    expect(cluster, 'rollback api')
    demand('after the rollback', running(cluster, 'api'), ('1', 2))
    expect(cluster, 'rm api')


def report(cluster, name):
    log = pathlib.Path(f'{name}.log').resolve()
    write('job.json', {'id': name, 'labels': {'team': 'shop'}, 'schedules': [{'id': 'a', 'cron': '0 3 1 1 *'}],
                       'run': {'cmd': f'echo $DB $DAY >>{log}', 'cpus': 0.01, 'mem': 48,
                               'env': {'DB': 'shop', 'DAY': 'today'}}})
    expect(cluster, 'job apply job.json')
    return log, lambda: ask(cluster, f'/v1/jobs/{name}?embed=schedules')


def flags_hold_for_one_run(cluster):
    log, stored = report(cluster, 'daily')
    before = stored()
    expect(cluster, 'job run daily --env DAY=monday --mem 64')
    expect(cluster, 'job run daily')
    demand('the runs', log.read_text(), 'shop monday\nshop today\n')
    demand('the stored job', stored(), before)
    expect(cluster, 'job run daily --cpus=-1', 'cpus', code=2)


def a_new_command_keeps_the_rest_of_a_job(cluster):
    _, stored = report(cluster, 'weekly')
    before = stored()
    text = expect(cluster, 'job run weekly -- true')
    demand('the stored job', stored(), {**before, 'run': {**before['run'], 'cmd': 'true'}})
    demand('it says so', 'the stored job is updated: run.cmd\n' in text, True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    failed = False
    with Cluster(parser.parse_args().synod, coordinators=1, masters=1, agents=1, no_restart='true') as cluster, \
            tempfile.TemporaryDirectory() as directory:
        os.chdir(directory)
        for check in (an_exact_name_selects_no_other_app, a_rollback_outlives_and_keeps_scaling,
                      a_rollback_stops_no_app, flags_hold_for_one_run, a_new_command_keeps_the_rest_of_a_job):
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
