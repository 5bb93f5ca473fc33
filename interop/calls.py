"""What callers of an app wrote down while it changed and leaders died: for the tests of meshes."""
import http.client
import json
import os
import signal
import sys
import threading
import time
import urllib.request

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), '../test/system'))
from cluster import Failed, wait_for  # noqa: E402
from names import leader, pids  # noqa: E402


class Calls:
    """A file with a line for each call: when it ended, how long it took, who answered or FAILED and why."""

    def __init__(self, path):
        self.path = path

    def lines(self):
        if not os.path.exists(self.path):
            return []
        with open(self.path, encoding='utf-8') as f:
            return [line.rstrip('\n').split(' ', 2) for line in f if line.endswith('\n')]

    def failed(self):
        return [line for line in self.lines() if line[2].startswith('FAILED')]

    def answered_since(self, moment):
        return {who for ended, _, who in self.lines() if float(ended) > moment and not who.startswith('FAILED')}

    def wait_for_all(self, tasks):
        """Until each of these answers, and nobody else: how long that took."""
        began = time.time()
        wait_for(f'answers of {sorted(tasks)}', lambda: self.answered_since(time.time() - 0.5) == set(tasks), 60)
        return time.time() - began

    def demand_none_failed(self, what):
        if self.failed():
            raise Failed(f'{what}: {len(self.failed())} of {len(self.lines())} requests failed: {self.failed()[:3]}')


def put(cluster, app):
    """By whichever scheduler answers."""
    def sent():
        for address in cluster.addresses('services'):
            request = urllib.request.Request(
                f'http://{address}/v2/apps{app["id"]}?force=true', method='PUT', data=json.dumps(app).encode(),
                headers={'Content-Type': 'application/json'})
            try:
                with urllib.request.urlopen(request, timeout=10) as answer:
                    return answer.status in (200, 201)
            except OSError:
                continue
        return False
    wait_for('a scheduler that takes the change', sent)


def serving(cluster, app):
    """The instances of the app that are healthy, by their tasks, as any scheduler tells it."""
    for address in cluster.addresses('services'):
        try:
            with urllib.request.urlopen(f'http://{address}/synod/v1/endpoints', timeout=5) as answer:
                rows = json.load(answer)['apps']
        except OSError:
            continue
        return {instance['id']: instance for row in rows if row['app'] == app for instance in row['instances']
                if instance['state'] == 'healthy'}
    return {}


def healthy(cluster, app):
    return set(serving(cluster, app))


def counted(cluster, caller, app):
    """Requests of the last minute; 0 while no scheduler leads."""
    out = cluster.run('names', '--calls', app, '--output', 'json', check=False)
    pairs = json.loads(out.stdout)['calls'] if out.returncode == 0 else []
    return sum(pair['count'] for pair in pairs if (pair['from'], pair['kind']) == (caller, 'requests'))


def a_version_that_answers_badly_goes_back(cluster, caller, app):
    """By what the callers themselves report: no proxy of ours is on their way."""
    wait_for(f'calls of {caller} in the list', lambda: counted(cluster, caller, app['id']), 60, 0.5)
    path = f'{cluster.directory}/wrong.json'
    with open(path, 'w', encoding='utf-8') as out:
        json.dump({**app, 'env': {**app.get('env', {}), 'EDITION': 'wrong'},
                   'upgradeStrategy': {'canary': {'weight': 25, 'seconds': 3600}}}, out)
    applied = cluster.run('apply', path, check=False, timeout=120)
    if applied.returncode != 1 or 'requests failed' not in applied.stdout + applied.stderr:
        raise Failed(f'a version that answers badly: {applied.stdout}{applied.stderr}')
    print('  a version that answers badly has gone back')


def change(cluster, app, pause=0):
    """All instances are replaced, while the leading master and scheduler are killed: the tasks that serve then.
    SYNOD_CHANGES: so many times, each forced `pause` seconds after the instances of the last one serve."""
    before = wait_for('instances that serve', lambda: healthy(cluster, app['id']))

    def replaced():
        now = healthy(cluster, app['id'])
        return len(now) == app['instances'] and not now & before and now
    for number in range(int(os.environ.get('SYNOD_CHANGES', '1'))):
        time.sleep(pause)
        put(cluster, {**app, 'env': {**app.get('env', {}), 'EDITION': str(number + 2)}})
        if number % 10 == 0:
            os.kill(pids(cluster, 'services')[leader(cluster)], signal.SIGKILL)
            os.kill(pids(cluster, 'master')[cluster.status()['leader']['master']['address']], signal.SIGKILL)
        before = wait_for('new instances in the place of the old ones', replaced, 120, 0.2)
    return before


def changes_and_leaders_are_not_noticed(cluster, calls, app):
    before = wait_for('instances that serve', lambda: len(healthy(cluster, app['id'])) == app['instances'] and
                      healthy(cluster, app['id']), 60)
    print(f'  all {len(before)} answer {calls.wait_for_all(before):.2f} s after they are known')
    calls.wait_for_all(change(cluster, app))
    calls.demand_none_failed('a change of all instances, and the death of both leaders')
    print(f'  {len(calls.lines())} calls, none failed')


class Caller(threading.Thread):
    """Gets the pages that `next_url` names, one after the other, as long as it is entered."""

    def __init__(self, name, next_url):
        super().__init__(name=name, daemon=True)
        self.next_url, self.count, self.failures, self.last = next_url, 0, [], ''
        self.ends = threading.Event()

    def run(self):
        while not self.ends.wait(0.01):
            self.count += 1
            try:
                with urllib.request.urlopen(self.next_url(), timeout=20) as answer:
                    self.last = answer.read().decode()
            except (OSError, LookupError, http.client.HTTPException) as error:
                self.failures.append(f'{time.strftime("%X")} {error}')

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.ends.set()
        self.join()

    def demand_none_failed(self):
        """Once it has heard the last edition."""
        edition = str(int(os.environ.get('SYNOD_CHANGES', '1')) + 1)
        wait_for(f'edition {edition} by {self.name}', lambda: self.last == edition, 60)
        if self.failures:
            raise Failed(f'{len(self.failures)} of {self.count} calls by {self.name} failed: '
                         f'{self.failures[:3]} ... {self.failures[-1]}')
        print(f'  {self.count} calls by {self.name}, none failed', flush=True)
