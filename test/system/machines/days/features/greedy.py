"""A team that takes all it can get (programs/hog.py). The others must not notice."""
import re
import time

from machines.days import availability
from machines.days.features.feature import Feature, install_programs

QUOTA_MB = 4


class Greedy(Feature):
    verbs = ('hog',)

    def __init__(self, day):
        super().__init__(day)
        install_programs(self.rig)
        self.rig.add_team('gus', 'hog')
        day.insist(f'synod quota /hog cpus=0.5 znodes={QUOTA_MB}MB keys={QUOTA_MB}MB')
        self.stored, self.ended = [], None

    @staticmethod
    def draw(dice, host):
        return [f'hog {dice.choice([10, 40])}']

    def hog(self, seconds):
        self.day.type('synod run --name hog/many --instances 100 --cpus 0.1 -- sleep 1000', 'gus')
        if self.rig.laptop.attempt('synod inspect hog/many', 'gus', 10).returncode == 0:
            self.day.report('fairness', 'an app beyond the quota was accepted')
        out = self.rig.laptop.attempt(f'synod job run hog/writer -- python3 -S /opt/day/hog.py {seconds}; '
                                      'synod logs hog.writer', 'gus', int(seconds) + 75)
        self.day.note(f'the greedy team: {out.stdout[-300:]}{out.stderr[-300:]}')
        self.stored = [int(size) for found in re.findall(r'stored (\d+) (\d+)', out.stdout) for size in found]
        self.ended = time.monotonic()
        if max(self.stored, default=0) > 1.1 * QUOTA_MB * 2**20:
            self.day.report('fairness', f'with quotas of {QUOTA_MB} MB, it has stored {self.stored} bytes')

    def judge(self, steps):
        """In other rounds the usual judges apply."""
        if [verb for _, verb, _ in steps] != ['hog', 'repair']:
            return
        if min(self.stored, default=0) < 0.8 * QUOTA_MB * 2**20:
            self.day.report('fairness', f'it has not got its quota: {self.stored}')
        for (service, node), client in self.day.clients.items():
            share = availability.failed_share(client.attempts.copy(), client.interval, steps[0][0], self.ended)
            if share > availability.FAILED_SHARE_MAX:
                self.day.report('fairness', f'{share:.0%} of the requests for {service} at {node} failed')

    def remove(self):
        self.day.type('synod job rm hog/writer --stop', 'gus')  # it may never have been created
