"""An idle secure cluster of six nodes makes almost no TLS handshakes, and its kept connections hide no fault."""
import argparse
import json
import os
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

from cluster import wait_for
from dataplane_clients import demand
from fleet import CONTROL_PLANE, Fleet
from joining import SKIPPED
from namespaces import Unavailable, enter

IDLE_SECONDS = 20


def counts_a_command(fleet: Fleet) -> bool:
    with ThreadPoolExecutor(1) as pool:
        counted = pool.submit(fleet.handshakes, 3)
        while not counted.done():
            fleet.ask(1, 'status')
    return counted.result()[1, 5050] + counted.result()[1, 2181] > 0


def is_quiet(fleet: Fleet) -> None:
    counted = fleet.handshakes(IDLE_SECONDS)
    print(f' {counted.total()} handshakes in {IDLE_SECONDS} s, by node and port: {dict(counted)}', flush=True)
    demand(counted.total() < IDLE_SECONDS, 'that is one a second or more')


def sees_a_blocked_port(fleet: Fleet) -> None:
    """As most firewalls do, this one lets the open connections through."""
    fleet.switch.filter(f'add rule bridge faults loss ip daddr {fleet.switch.address(5)} tcp dport 5051 '
                        'tcp flags & (syn | ack) == syn drop')
    fleet.await_health('TCP port 5051')
    fleet.switch.mend()
    fleet.await_health('Healthy')
    print(' a port that admits no new connection is reported', flush=True)


def curl(fleet: Fleet, path: str, *options: str, master: int = 1) -> str:
    """The master's answer; empty if there is none."""
    return subprocess.run([*fleet.switch.on(1), 'curl', '-skf', '--max-time', '15', '-H', 'X-Synod-Console: 1',
                           '-H', f'Authorization: Bearer {fleet.token}', *options,
                           f'https://{fleet.switch.address(master)}:5050{path}'],
                          capture_output=True, text=True, check=False).stdout


def relays_after_a_head_request(fleet: Fleet) -> None:
    """The agent streams a large file, and waits for a reader who has asked for none of it."""
    fleet.admin(1, 'run', '--name', 'large', '--', 'head -c 3000000 /dev/zero >part; mv part file; exec sleep 1000')
    agent = '/synod/v1/agents/' + json.loads(curl(fleet, '/tasks'))['tasks'][0]['slave_id']
    file = json.loads(curl(fleet, f'{agent}/state'))['frameworks'][0]['executors'][0]['directory'] + '/file'
    wait_for('the file', lambda: os.path.exists(file))
    demand(' 200 ' in curl(fleet, f'{agent}/files/download?path={file}', '--head'), 'HEAD of a file fails')
    for _ in range(3):
        demand(curl(fleet, f'{agent}/version') != '', 'the request after a HEAD gets no answer')
    print(' a HEAD request holds up no other', flush=True)


def relays_reads_on_kept_connections(fleet: Fleet) -> None:
    """As for a console, whichever master has served it."""
    reads = 0
    with ThreadPoolExecutor(1) as pool:
        counted = pool.submit(fleet.handshakes, 5)
        while not counted.done():
            for master in CONTROL_PLANE:
                for path in '/v2/apps', '/tasks':
                    demand(curl(fleet, path, master=master) != '', f'master {master} does not answer {path}')
                reads += 1
    # Node 1 also makes the handshakes of curl.
    relayed = sum(count for (node, port), count in counted.result().items() if node != 1 and port in (5050, 8080))
    print(f' {relayed} handshakes for {reads} pairs of relayed reads', flush=True)
    demand(relayed <= 6 < reads, 'a relayed read makes a handshake')


def follows_a_coordinator(fleet: Fleet) -> None:
    def serving() -> int:
        servers = fleet.document(1, 'status').get('coordinators', [])
        return sum(one['state'] in ('leader', 'follower') for one in servers)
    pid = fleet.pid(3, 'coordinator')
    os.kill(pid, signal.SIGSTOP)
    wait_for('a coordinator that hangs', lambda: serving() == 2, 90, 0.5)
    os.kill(pid, signal.SIGKILL)
    wait_for('its successor', lambda: serving() == 3, 90, 0.5)
    print(' a coordinator that hangs and restarts is followed', flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    try:
        enter()
    except Unavailable as error:
        print(f'skipped: no network namespaces: {error}')
        return SKIPPED
    with Fleet(options.synod, 6).running() as fleet:
        sees_a_blocked_port(fleet)  # first: the joins and first backups are over after it
        is_quiet(fleet)
        wait_for('the handshakes of a command to be counted', lambda: counts_a_command(fleet), 60)
        relays_after_a_head_request(fleet)
        relays_reads_on_kept_connections(fleet)
        follows_a_coordinator(fleet)
    return 0


if __name__ == '__main__':
    sys.exit(main())
