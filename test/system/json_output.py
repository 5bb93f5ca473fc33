#!/usr/bin/env python3
"""Every command that has `--output` prints only JSON with `-o json`. A new command fails here until it has a row.

    json_output.py --synod PROGRAM
"""
import json
import os
import subprocess
import tempfile

from cluster import Cluster
from reported import parse_options

SMALL = {'cmd': 'echo up; exec sleep 900', 'cpus': 0.01, 'mem': 32}
FILES = {
    'web.json': {'id': 'shop/web', **SMALL},
    'next.json': {'id': 'shop/web', **SMALL, 'env': {'V': '2'},
                  'upgradeStrategy': {'canary': {'weight': 50, 'seconds': 0, 'hold': True}}},
    'job.json': {'id': 'nightly', 'run': SMALL, 'schedules': [{'id': 's', 'cron': '0 3 1 1 *'}]},
    'db.json': {'id': 'db', **SMALL, 'container': {'type': 'MESOS', 'volumes': [
        {'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 8}}]}},
}
# In order. `?`: it may fail on this cluster. `> NAME`: a field that scripts need; later rows have it as {NAME}.
ROWS = '''
validate web.json; ? plan web.json; apply web.json > state; apply next.json; promote shop/web; rollback shop/web
apply --detach db.json job.json > id; wait {id} > state; apply --cancel {id}; wait shop/web db; events; events shop
history shop/web; inspect shop/web; scale shop/web 2; restart shop/web; stop shop/web; stop shop/web; start shop/web
cp shop/web.1:stdout copied
start shop/web; ps; explain shop/web; logs shop/web; top; files shop/web.1; names; ? plan --lose a1
run --cpus 0.01 --mem 32 -- sleep 900 > app; kill {app}.1; delete {app}
job apply job.json; job ls; job show nightly; job run nightly --detach > run; job history nightly; job stop nightly
job pause nightly; job resume nightly; job run once -- true > run; job run later --cron @yearly -- true
job rm nightly once later
volume ls; volume backup db db.tar; volume restore db db.tar --yes; ? volume move db a2; volume rm db --yes
? volume replicate db; ? volume promote db a2; ? volume repair db a2; ? volume import named db.tar; delete --wipe db
nodes label a1 disk=ssd > changed; nodes label a1
status; nodes; nodes ls; ? doctor; rebalance --dry-run; rebalance; rebalance --auto off; drain a1; drain a1 --off
? cluster upgrade; get nodes; alerts status; alerts enable http://127.0.0.1:9/ --delay 1h; alerts disable
? nodes promote a1; ? nodes demote a1
? nodes token; ? nodes tokens; ? nodes revoke 1; ? nodes set --size 3; ? nodes remove nobody; ? cluster backup saved
quota /shop cpus=8; quota /shop; quota; ingress assign a.example.com /shop; ingress routes
ingress certificates; ? ingress retry a.example.com
ingress unassign a.example.com; ? ingress enable; ? ingress status; ? ingress disable
? backups status; ? backups enable; ? backups now; ? backups disable; ? backups list /r; ? backups restore /r
? backups restore-cluster /r; ? backups verify; ? backups download /r db saved.tar
ensemble create zk --members 1 --cpus 0.01 --mem 64 --disk 64; ensemble list; ensemble show zk; ensemble scale zk 1
ensemble restart zk; ensemble delete --wipe zk
zk create /a 1; zk set /a 2; zk get /a; zk ls /; zk stat /a; zk quota /a --nodes 5; zk quota /a; zk config
? zk reconfig --remove 9; zk create /b 1; ? zk copy /b --to {zk}/a; zk rm /b
zk share /a /pay; zk unshare /a /pay; quota /shop znodes=1MB; ? keys set /a 1; ? keys ls; ? keys get /a; ? keys rm /a
? keys compact
user add ann; user password ann; user list; token new ann > token id; token list; token end {id}; token rekey
secret set /shop/s; secret set /shop/s; secret back /shop/s; secret list; secret remove /shop/s; ? secret rekey
rights grant ann change /shop; rights list; rights who change /shop; rights may ann change /shop
rights limit /shop root=yes; rights revoke ann /shop; rights provider none; whoami; audit; ? tls ls
rights confirm; rights rehearse; rights rehearsed; rights open; user remove ann; help; ? login; ? logout
context ls; ? context use a; ? context namespace a; ? context copy a; ? context rm a
rights on --admin bob
'''
NOT_WALKED = {
    'exec': 'passes on the output of a task', 'attach': 'passes on the output of a task',
    'debug': 'passes on the output of a command', 'port-forward': 'does not end',
    'compose': "prints as Docker's does", 'zk watch': 'does not end', 'data': 'needs a stopped server',
    'leave': 'needs a joined machine', 'cluster restore': 'needs a joined machine',
    'cluster recover': 'needs a joined machine', 'tls': 'only ls takes the flag',
}


def documents_in(text):
    found = []
    while text := text.lstrip():
        value, end = json.JSONDecoder().raw_decode(text)
        if not isinstance(value, (dict, list)):
            raise ValueError('a scalar')
        found.append(value)
        text = text[end:]
    return found


def walk(cluster, rows):
    known = {'zk': 'zk://' + cluster.addresses('coordinator')[0], 'id': '', 'app': ''}
    for row in rows:
        line, _, fields = row.removeprefix('? ').format(**known).partition(' > ')
        command, dashes, rest = line.partition(' -- ')
        out = subprocess.run([cluster.synod, *f'{command} -o json {dashes} {rest}'.split()], capture_output=True,
                             text=True, timeout=120, input=os.urandom(12).hex(),
                             env={**os.environ, 'SYNOD_DIR': cluster.directory, 'HOME': os.getcwd()})
        try:
            documents = documents_in(out.stdout)
            assert documents if out.returncode == 0 else row.startswith('?')
            known.update({field: documents[-1][field] for field in fields.split()})
        except (ValueError, LookupError, AssertionError):
            yield f'{line}: exit code {out.returncode}: {out.stdout[:100]!r} {out.stderr[:150]!r}'


def without_a_row(cluster, rows):
    for group in json.loads(cluster.run('help', '-o', 'json').stdout)['groups']:
        for command in group['commands']:
            first = command['names'][0]
            for name in [f'{first} {verb["names"][0]}' for verb in command.get('verbs', [])] or [first]:
                if not ({name, first} & set(NOT_WALKED) or any(row.lstrip('? ').startswith(name) for row in rows)
                        or '--output' not in cluster.run('help', *name.split()).stdout):
                    yield f'{name}: has no row'


def main():
    rows = ROWS.strip().replace('\n', '; ').split('; ')
    with Cluster(parse_options().synod, coordinators=1, masters=1, agents=2, services=1) as cluster, \
            tempfile.TemporaryDirectory() as directory:
        os.chdir(directory)
        for name, content in FILES.items():
            with open(name, 'w') as out:
                json.dump(content, out)
        faults = [*without_a_row(cluster, rows), *walk(cluster, rows)]
        os.chdir('/')
    assert not faults, '\n' + '\n'.join(faults)


if __name__ == '__main__':
    main()
