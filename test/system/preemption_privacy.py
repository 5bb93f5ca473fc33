#!/usr/bin/env python3
"""Neither side of a preemption learns the name of an app that it may not see.

    preemption_privacy.py --synod build/synod
"""
import argparse
import json
import os
import pathlib
import sys

from cluster import Cluster, Failed, wait_for
from placement import expect, expect_in


def check(cluster):
    cpus = cluster.status()['agents'][0]['total']['cpus']
    tokens = {'admin': cluster.run('acl', 'on', '--admin', 'admin').stdout.splitlines()[-1]}

    def run(who, *words):
        os.environ['SYNOD_TOKEN'] = tokens[who]
        return cluster.run(*words, check=False).stdout

    def file_of(name, priority):
        path = pathlib.Path(cluster.directory, 'app.json')
        path.write_text(json.dumps({'id': name, 'cmd': 'exec sleep 1000', 'cpus': cpus, 'priority': priority}))
        return str(path)
    wait_for('access control', lambda: run('admin', 'ps'), interval=0.1)
    for team in 'shop', 'pay':
        run('admin', 'acl', 'grant', team, 'change', f'/{team}')
        tokens[team] = run('admin', 'token', 'new', team).strip()
    run('admin', 'apply', file_of('/pay/ledger', 10))
    basket = file_of('/shop/basket', 50)
    planned = {who: run(who, 'plan', basket, '-o', 'json') for who in ('admin', 'shop')}
    run('shop', 'apply', basket)
    expect_in(run('admin', 'explain', 'pay/ledger'), 'preempted by shop/basket')
    expect_in(run('pay', 'explain', 'pay/ledger'), 'preempted by an app of another namespace')
    for words in ['ps'], ['status'], ['explain', 'pay/ledger'], ['history', 'pay/ledger']:
        expect(f'{words} names it', 'basket' in run('pay', *words, '-o', 'json'), False)
    expect_in(planned['admin'], 'pay/ledger would be DOWN')
    expect_in(planned['shop'], 'by preempting 1 instance')
    expect('plan names it', 'ledger' in planned['shop'], False)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    if os.geteuid() != 0:
        print("skipped: only root can run a namespace's tasks")
        return 77
    with Cluster(parser.parse_args().synod, secure='true', coordinators=1, masters=1, services=1, agents=1) as cluster:
        os.chmod(cluster.directory, 0o711)
        check(cluster)
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'preemption_privacy.py: {failed}')
