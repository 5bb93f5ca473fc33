"""Runs checks one after the other in a temporary directory, on a cluster with two app schedulers."""
import argparse
import json
import os
import signal
import tempfile
import urllib.request

from cluster import Cluster, Failed, wait_for


def demand(what, seen, expected):
    if seen != expected:
        raise Failed(f'{what}: {seen}, expected {expected}')


def kill_leading_scheduler(cluster):
    with urllib.request.urlopen(f'http://{cluster.addresses("services")[0]}/v2/leader', timeout=30) as answer:
        leader = json.load(answer)['leader']
    os.kill(next(one['pid'] for one in cluster.of_role('services') if one['address'] == leader), signal.SIGKILL)
    wait_for('the next leader', lambda: cluster.run('job', 'ls', check=False).returncode == 0, 60)


def run_checks(description, *checks):
    """The exit code."""
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument('--synod', required=True)
    parser.add_argument('--only', choices=[check.__name__ for check in checks])
    options = parser.parse_args()
    failed = False
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=2, no_restart='true') as cluster, \
            tempfile.TemporaryDirectory() as directory:
        os.chmod(directory, 0o777)
        os.chdir(directory)
        for check in checks:
            try:
                if options.only in (None, check.__name__):
                    check(cluster)
                    print(f'ok {check.__name__}', flush=True)
            except Failed as failure:
                print(f'FAILED {check.__name__}: {failure}', flush=True)
                failed = True
        os.chdir('/')
    return int(failed)
