#!/usr/bin/env python3
"""A database and its volume: no write is lost, and no two instances write at once, whatever is changed or falls.

    kept_data.py --synod PROGRAM

The "database" goes on counting from the last number in its volume, a line each: whoever begins with an empty volume,
or beside another one, says a number twice.
"""
import argparse
import glob
import json
import os
import signal
import sys
import time
import urllib.request
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for, why_no_images  # noqa: E402
from image_registry import Image, shell_files  # noqa: E402

SKIPPED = 77
COUNT = ('n=0; test ! -e /data/log || while read m; do n=$m; done </data/log; '
         'while :; do n=$((n+1)); echo $n >>/data/log; sleep 0.01; done')


class Database:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.image = os.path.join(cluster.directory, 'layout')
        Image({'Cmd': ['/bin/sh']}, [shell_files('sleep')]).write_layout(self.image)

    def put(self, edition: int) -> None:
        app = {'id': '/db', 'cmd': COUNT, 'cpus': 0.1, 'mem': 64, 'env': {'EDITION': str(edition)},
               'taskKillGracePeriodSeconds': 1,  # as process 1 it ignores SIGTERM
               'container': {'docker': {'image': self.image, 'parameters': [{'key': 'volume', 'value': 'db:/data'}]}}}
        request = urllib.request.Request(
            f'http://{self.cluster.addresses("services")[0]}/v2/apps/db?force=true', method='PUT',
            data=json.dumps(app).encode(), headers={'Content-Type': 'application/json'})
        with urllib.request.urlopen(request, timeout=10):
            pass

    def logs(self) -> list[str]:
        return glob.glob(f'{self.cluster.directory}/a*/volumes/db/log')

    def count(self) -> int:
        """What was written so far, each number once and in order, on one agent."""
        logs = self.logs()
        if len(logs) > 1:
            raise Failed(f'there is more than one volume: {logs}')
        if not logs:
            return 0
        with open(logs[0]) as f:
            lines = f.read().split('\n')[:-1]
        wrong = next((i for i, line in enumerate(lines) if line != str(i + 1)), None)
        if wrong is not None:
            raise Failed(f'line {wrong + 1} says {lines[max(0, wrong - 1):wrong + 2]}')
        return len(lines)

    def goes_on(self, what: str) -> None:
        self.count()
        wait_for(f'{what}: a change to end', self.is_calm, timeout=60)
        before = self.count()
        wait_for(f'{what}: the database to write', lambda: self.count() > before + 10, timeout=60)
        print(f' {what}: {self.count()} lines', flush=True)

    def is_calm(self) -> bool:
        found = self.cluster.run('ps', '--output', 'json', check=False)
        apps = json.loads(found.stdout)['apps'] if found.returncode == 0 else None
        db = next((one for one in apps or [] if one['name'] == 'db'), None)
        return bool(db) and not db['changing'] and not db['deployment'] and db['running'] == 1


def play(cluster: Cluster) -> None:
    db = Database(cluster)
    runs_of_a_job_find_their_data(cluster, db.image)
    db.put(0)
    db.goes_on('it starts')
    for edition in range(1, 4):
        db.put(edition)
        db.goes_on('it changes')
    cluster.run('restart', 'db')
    db.goes_on('it is restarted')
    home = db.logs()[0].split('/')[-4]
    agent = next(process for process in cluster.of_role('agent') if process['id'] == home)
    os.kill(agent['pid'], signal.SIGKILL)
    db.goes_on('its agent falls and returns')
    cluster.run('drain', home)
    before = db.count()
    time.sleep(1)  # nothing happens: there is no event to wait for
    if db.count() != before:
        raise Failed('it writes on a drained agent')
    if 'its volumes are on' not in cluster.run('explain', 'db').stdout:
        raise Failed(f'explain does not say why it waits: {cluster.run("explain", "db").stdout}')
    cluster.run('drain', '--off', home)
    db.goes_on('its agent is back in service')


def runs_of_a_job_find_their_data(cluster: Cluster, image: str, runs: int = 4) -> None:
    """Each adds one to the number in the volume, wherever else there would be room."""
    def leader() -> Any:  # other schedulers redirect requests about jobs
        with urllib.request.urlopen(f'http://{cluster.addresses("services")[0]}/v2/leader', timeout=10) as answer:
            return json.load(answer)['leader']

    def ask(path: str, body: Any = None) -> Any:
        request = urllib.request.Request(f'http://{leader()}/v1/jobs{path}',
                                         data=None if body is None else json.dumps(body).encode(),
                                         headers={'Content-Type': 'application/json'})
        with urllib.request.urlopen(request, timeout=10) as answer:
            return json.load(answer)

    ask('', {'id': 'adds', 'run': {
        'cmd': 'n=0; test ! -e /data/n || read n </data/n; echo $((n+1)) >/data/n', 'cpus': 0.1, 'mem': 32, 'disk': 0,
        'docker': {'image': image, 'parameters': [{'key': 'volume', 'value': 'adds:/data'}]}}})
    for run in range(1, runs + 1):
        ask('/adds/runs', {})
        wait_for(f'run {run}', lambda: ask('/adds?embed=historySummary')['historySummary']['successCount'] == run,
                 timeout=90)
    numbers = {}
    for path in glob.glob(f'{cluster.directory}/a*/volumes/adds/n'):
        with open(path) as f:
            numbers[path.split('/')[-4]] = f.read().strip()
    if list(numbers.values()) != [str(runs)]:
        raise Failed(f'{runs} runs of a job have counted {numbers}')
    print(f' {runs} runs of a job: {numbers}', flush=True)


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    try:
        with Cluster(options.synod) as cluster:
            if why := why_no_images(cluster.addresses('agent')):
                print(f'kept_data: skipped: {why}')
                return SKIPPED
            play(cluster)
    except Failed as failure:
        print(f'kept_data: FAILED: {failure}', file=sys.stderr)
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
