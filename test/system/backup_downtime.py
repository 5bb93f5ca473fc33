"""A scheduled backup of 2 GB that are mostly unchanged: how long the app stops, and what memory and disk it takes."""
import sys

import backup_restores
from machines import sandbox, sftp_server
from machines.checks import demand, eventually

APP = {**backup_restores.LARGE, 'cmd': '''date +%s.%N >>data/times
trap "date | dd of=data/file1 conv=notrunc; date +%s.%N >>data/times; exit" TERM; sleep 86400 & wait'''}
# Sixteen files of 128 MB. They repeat, so that the repository fits into the rig's memory.
FILL = '''head -c 16000000 /dev/urandom >part
for i in $(seq 16); do cat part part part part part part part part >file$i; done; sync file*'''
USAGE = '''ps -eo rss,args | awk '/node-[b]ackup|export-[v]olume/ {all += $1} END {print all + 0}'
du -sk /var/backups/synod 2>/dev/null | cut -f1 || true'''


def test(rig, check):
    rig.up(control=1)
    access, samples = sftp_server.serve(rig), []
    rig.apply(APP)
    backup_restores.inside(rig, 'shop/large', FILL)
    rig.synod(f'backups enable {access} --timeout 1ms', code=4)

    def has_ended():
        samples.append([int(word) // 1024 for word in f'{rig[1].shell(USAGE)} 0'.split()[:2]])
        demand(rig.ask('backups')['finished_runs'], 'it runs')
    eventually(has_ended, 900, 4)
    check('it succeeds', rig.synod, 'backups status')
    _, stopped, started = map(float, backup_restores.inside(rig, 'shop/large', 'cat times').split())
    memory, staged = map(max, zip(*samples))
    check(f'the app stops for {started - stopped:.1f} s', demand, started - stopped < 5, 'too long')
    check(f'{memory} MiB of memory beside restic, {staged} MiB staged', demand, max(memory, staged) < 270, 'too much')


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
