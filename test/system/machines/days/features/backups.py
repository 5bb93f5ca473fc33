"""Scheduled backups to an SFTP server. Each one that it then holds is restored, and compared with the writes."""
import time

from machines import sftp_server
from machines.checks import demand, eventually
from machines.days.features.feature import Feature


class Backups(Feature):
    chance = 0.4
    verbs = ('save', 'rewind')

    def __init__(self, day):
        super().__init__(day)
        self.access, self.compared = sftp_server.serve(self.rig), set()
        self.znodes = {}  # what each backup of the cluster must hold, by its time
        self.before = {}  # what the schedule said of each app before the request
        self.saved_at = self.asked_at = time.monotonic()
        self.is_promised = False  # by a command that has succeeded
        day.type(f'synod backups enable {self.access}')
        self.settle()

    @staticmethod
    def draw(dice, host):
        return ['save', 'save', 'rewind']

    def save(self):
        self.day.may_be_down.update(name for name, store in self.day.stores.items() if not store.is_replicated)
        self.asked_at = self.asked_at or time.monotonic()
        if succeeded := self.day.type('synod backups now'):
            self.is_promised = True
        return succeeded

    def rewind(self):
        """With consent to lose what was written since the last backup."""
        self.day.may_be_down.add('db')
        self.day.give_up('db', self.saved_at)
        return self.day.type('synod backups restore shop/db --all --yes', 'ann')

    def has_ended(self):
        status = self.rig.ask('backups')
        demand('runs' in status and not status['running_on'], f'a backup is running: {status}')
        demand(all(job['state'] == 'done' for job in status.get('jobs', [])), f'a restore is running: {status}')
        return status

    def recover(self):
        self.day.wait('backups', self.has_ended, 400)

    def are_ok(self):
        """By the schedule's own retries."""
        status = self.has_ended()
        problems = {one.get('id'): one['problem'] for one in (status['cluster'], *status['apps']) if one['problem']}
        demand(not problems, problems)
        times = {one['id']: one['last_backup_at_ms'] for one in status['apps']}
        missing = [store.app for store in self.day.stores.values() if not times.get(store.app)]
        demand(not missing, f'no backup of {missing}')
        return times

    def settle(self):
        if not self.asked_at:
            return
        times = self.day.wait('backups', self.are_ok, 300)
        listed = self.rig.ask(f'backups list {self.access}', 120)['snapshots']
        for one in listed:
            if not one['app']:
                self.znodes.setdefault(one['time'], self.day.acknowledged('zookeeper', self.asked_at))
        renewed = {store.app for store in self.day.stores.values() if times[store.app] != self.before.get(store.app)}
        for name, store in self.day.stores.items():
            snapshots = [one for one in listed if one['app'] == store.app and one['id'] not in self.compared]
            if (self.is_promised or store.app in renewed) and not snapshots:
                self.day.report('backups', f'{store.app} is called saved, and has no new snapshot')
            for snapshot in snapshots:
                self.compare(name, store, snapshot)
        if len(renewed) == len(self.day.stores):
            self.saved_at = self.asked_at
        self.before, self.asked_at, self.is_promised = times, None, False

    def compare(self, name, store, snapshot):
        self.compared.add(snapshot['id'])
        file, written = f'/srv/{snapshot["id"]}.tar', self.day.acknowledged(name, self.asked_at)
        self.rig.laptop.shell(f'synod backups download {self.access} {store.app} {file} --time {snapshot["time"]}',
                              timeout=300)
        self.judge_restored(store.app, snapshot['time'], written, store.restored(self.day, file))
        self.rig.laptop.shell(f'rm {file}')

    def judge_restored(self, what, when, written, restored):
        missing = [value for value in written if value not in restored]
        text = f'restored as of {when}, {what} lacks {len(missing)} of {len(written)} earlier writes'
        self.day.note(text)
        if missing:
            self.day.report('backups', text)

    def remove(self):
        self.rig.synod('backups verify', timeout=600)
        self.day.insist('synod backups disable')

    def finish(self):
        """Each backup of the cluster, on a new machine."""
        demand(self.znodes, 'backups: the cluster is called saved, and has no snapshot')
        self.day.zookeeper.client.stop()
        for when, written in self.znodes.items():
            self.rig.discard(*self.rig.nodes)
            node = self.rig.boot(5)
            sftp_server.admit(self.rig, node)
            self.rig.laptop.copy('/root/restic.pw', node)
            node.shell(f'synod backups restore-cluster {self.access} --time {when} --yes; synod acl confirm',
                       timeout=300)
            self.judge_restored('the cluster', when, written, eventually(lambda: node.shell('synod zk ls /writes')))
            eventually(lambda: node.shell(f'SYNOD_TOKEN={self.rig.tokens["admin"]} synod inspect shop/db'))
