"""A large volume of old files, which every move, backup and restore must keep as they are."""
import json

from machines.checks import demand, eventually
from machines.days import workloads
from machines.days.features.data import Shared
from machines.days.features.feature import Feature

# More than a backup may keep on the disk of the node that makes it.
FILL = '''mkdir -p /seed/old/small /seed/old/empty; cd /seed/old
dd if=/dev/urandom of=large bs=1M count=300
dd if=/dev/urandom of=sparse bs=4k seek=8000 count=1
for n in $(seq 5000); do echo $n >small/$n; done
echo x >"with space"; echo x >$(printf %0200d 0); ln small/1 hard; ln -s small/2 soft; chmod 400 small/3
touch -t 200902132331 * small/*; sync -f .
'''
DESCRIBE = '''cd {}/old
stat -Lc "%n %Y %a %h" * small/* | md5sum; readlink soft; cat large sparse small/* | md5sum
'''


class OldFiles(workloads.Store):
    description = ''

    def inspect(self, day, app, directory):
        found = eventually(lambda: day.rig.synod(f"exec {app} -- sh -ec '{DESCRIBE.format(directory)}'"))
        self.description = self.description or found
        demand(found == self.description, f'writes: the old files of {app} were\n{self.description}and are\n{found}')


class Archive(Feature):
    chance = 0.2
    verbs = ('move-archive',)

    def __init__(self, day):
        super().__init__(day)
        self.store = OldFiles('/pay/archive')
        self.rig.laptop.write('/srv/archive.json', json.dumps(Shared.app('archive', '', 'archive') | {'mem': 512}))
        day.insist('synod apply /srv/archive.json', 'pia')
        self.rig.synod(f"exec pay/archive -- sh -ec '{FILL}'", timeout=300)
        self.settle()
        day.add_store('archive', self.store)

    @staticmethod
    def draw(dice, host):
        return [f'move-archive {host}', 'move-archive @vacant']

    def roles(self):
        own = {row['agent'] for row in self.rig.ask('volume ls pay/archive')['volumes'] if row['instance']}
        return {'vacant': next(name for name in map(str, self.day.members()) if name not in own)}

    def move_archive(self, host):
        self.day.may_be_down.add('archive')
        return self.day.type(f'synod volume move pay/archive {host}', 'pia')

    def settle(self):
        self.store.inspect(self.day, self.store.app, '/seed')

    def remove(self):
        self.day.insist('synod delete pay/archive', 'pia')
        self.day.remove_volume('archive', 'pia')
