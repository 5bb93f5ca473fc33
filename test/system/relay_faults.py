"""Clients of local.coordinators.synod know one address, so their node must fail over for them."""
import shutil
import sys

from machines import faults, sandbox
from machines.checks import demand, eventually

WATCHERS = 12
# A watch never reconnects by itself while its connection is open.
CLIENTS = f'''e="etcdctl --endpoints local.coordinators.synod:2379 --dial-timeout 60s"
for n in $(seq {WATCHERS}); do $e watch /pay/word >watcher$n & done
while :; do $e --command-timeout 2s put /pay/word $(cat /srv/word); sleep 0.5; done'''
DATAPLANES = 'pgrep -f "^[^ ]*synod dataplane"'
# The agent is paused, so the query certainly arrives while there is no data plane.
CRASH = r'''import os, select, signal, socket, sys
agent, dataplane = map(int, sys.argv[1:])
client = socket.socket(type=socket.SOCK_DGRAM)
client.settimeout(60)
client.connect((open('/var/lib/synod/agent/resolv.conf').read().split()[1], 53))
ended = os.pidfd_open(dataplane)
os.kill(agent, signal.SIGSTOP)
os.kill(dataplane, signal.SIGKILL)
select.select([ended], [], [])
client.send(b'id\1\0\0\1\0\0\0\0\0\0\x05local\x0ccoordinators\x05synod\0\0\1\0\1')
os.kill(agent, signal.SIGCONT)
assert client.recv(512).startswith(b'id')
'''


def all_hear(node, word):
    def counted():
        count = int(node.shell(f'grep -rlx --include "watcher*" {word} /var/lib/synod/agent 2>/dev/null | wc -l'))
        demand(count == WATCHERS, f'{count} of {WATCHERS} clients get events')
    node.write('/srv/word', word)
    eventually(counted, interval=0.5)


def crash(node):
    node.write('/srv/crash.py', CRASH)
    node.shell(f'python3 /srv/crash.py $(systemctl show -P MainPID synod-agent) $({DATAPLANES} --oldest)')
    all_hear(node, 'crashed')


def upgrade(node):
    old = node.shell(f'{DATAPLANES} --oldest').strip()
    node.shell('touch $(command -v synod); systemctl restart synod-agent')
    eventually(lambda: demand(old not in node.shell(DATAPLANES).split(), 'the old data plane stays'))
    all_hear(node, 'upgraded')


def test(rig, check):
    rig.up(control=3, workers=1)
    worker = rig[4]
    shutil.copy(shutil.which('etcdctl'), f'{worker.root}/usr/bin')
    worker.write('/srv/word', 'started')
    rig.apply({'id': '/pay/clients', 'cmd': CLIENTS, 'cpus': 1, 'mem': 1024,
               'constraints': [['hostname', 'LIKE', 'h4']]}, user='pia')
    all_hear(worker, 'started')
    faults.cut(rig, 'h3', 'h1,h2')
    check('clients leave a coordinator without a quorum', all_hear, worker, 'cut')
    faults.repair(rig)
    rig.wait_until_healthy()
    check('a DNS query outlives a crash of the data plane', crash, worker)
    check('clients move to a new data plane', upgrade, worker)
    rig[2].shell('systemctl kill --signal=STOP synod-coordinator')
    check('clients leave a coordinator that hangs', all_hear, worker, 'hung')


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
