"""An idle secure cluster of six nodes makes almost no TLS handshakes, and its kept connections hide no fault."""
import argparse
import os
import signal
import sys
from concurrent.futures import ThreadPoolExecutor

from cluster import wait_for
from dataplane_clients import demand
from fleet import Fleet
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
        follows_a_coordinator(fleet)
    return 0


if __name__ == '__main__':
    sys.exit(main())
