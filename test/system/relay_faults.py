"""Clients of local.coordinators.synod know one address, so their node must fail over for them."""
import base64
import sys

from machines import faults, sandbox
from machines.checks import demand, eventually

WATCHERS = 12
# They reconnect only when their connection ends. The key is /pay/word.
CLIENTS = f'''url=local.coordinators.synod:2379/v3 key='"key":"L3BheS93b3Jk"'
for n in $(seq {WATCHERS}); do
  while sleep 0.2; do curl -sN $url/watch -d '{{"create_request":{{'$key'}}}}'; done >watcher$n &
done
while sleep 0.5; do curl -sm 5 $url/kv/put -d '{{'$key',"value":"'$(base64 /srv/word)'"}}'; done'''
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
# No task runs this. It sends a put, and resets the connection. A task then connects from the same port.
RESET = r"""import socket, struct, sys
body = b'{"key":"L3BheS9mb3JnZWQ=","value":"eA=="}'
with socket.create_connection((sys.argv[1], 2379), 10, ('', 29876)) as client:
    client.sendall(b'POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s' % (len(body), body))
    client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack('ii', 1, 0))
"""
REUSE = """until [ -s /srv/relay ]; do sleep 0.2; done
curl -s --local-port 29876 $(cat /srv/relay):2379/v3/kv/put -H Host:localhost -d '{"key":"L3BheS9vd24=","value":"eA=="}'
exec sleep 1000"""


def all_hear(node, word):
    def counted():
        count = int(node.shell(f'grep -rlF --include "watcher*" {value} /var/lib/synod/agent 2>/dev/null | wc -l'))
        demand(count == WATCHERS, f'{count} of {WATCHERS} clients get events')
    value = base64.b64encode(word.encode()).decode()
    node.write('/srv/word', word)
    eventually(counted, interval=0.5)


def crash(node):
    node.write('/srv/crash.py', CRASH)
    node.shell(f'python3 /srv/crash.py $(systemctl show -P MainPID synod-agent) $({DATAPLANES} --oldest)')
    all_hear(node, 'crashed')


def reused_port(rig, node):
    rig.apply({'id': '/pay/reuse', 'cmd': REUSE, 'constraints': [['hostname', 'LIKE', 'h4']]}, user='pia')
    relay = node.shell('ss -Htn state established dport = 2379').split()[3].partition(':')[0]
    node.write('/srv/reset.py', RESET)
    pid = node.shell(f'{DATAPLANES} --oldest').strip()
    node.shell(f'kill -STOP {pid}; python3 /srv/reset.py {relay}; echo {relay} >/srv/relay; '
               'for n in $(seq 100); do ss -Htn state established sport = 29876 | grep -q . && break; sleep 0.1; done; '
               f'kill -CONT {pid}')
    eventually(lambda: rig.synod('keys get /pay/own'))
    demand('/pay/forged' not in rig.synod('keys ls /pay'), 'it was carried under the identity of the task')


def upgrade(node):
    old = node.shell(f'{DATAPLANES} --oldest').strip()
    node.shell('touch $(command -v synod); systemctl restart synod-agent')
    eventually(lambda: demand(old not in node.shell(DATAPLANES).split(), 'the old data plane stays'))
    all_hear(node, 'upgraded')


def test(rig, check):
    rig.up(control=3, workers=1)
    worker = rig[4]
    worker.write('/srv/word', 'started')
    rig.apply({'id': '/pay/clients', 'cmd': CLIENTS, 'mem': 256,
               'constraints': [['hostname', 'LIKE', 'h4']]}, user='pia')
    all_hear(worker, 'started')
    check('a reset connection is not taken for the next one of its port', reused_port, rig, worker)
    faults.cut(rig, 'h3', 'h1,h2')
    check('clients leave a coordinator without a quorum', all_hear, worker, 'isolated')
    faults.repair(rig)
    rig.wait_until_healthy()
    check('a DNS query outlives a crash of the data plane', crash, worker)
    check('clients move to a new data plane', upgrade, worker)
    rig[2].shell('systemctl kill --signal=STOP synod-coordinator')
    check('clients leave a coordinator that hangs', all_hear, worker, 'hung')


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
