#!/usr/bin/env python3
"""A framework whose machine loses power closes no connection. The master must still take back its offers.

    silent_framework.py --synod PROGRAM

Ends with 77 where there are no network namespaces.
"""
import argparse
import http.client
import json
import shutil
import ssl
import sys

from joining import SKIPPED, Machines, expect
from namespaces import Unavailable, enter


def take_offers(machines: Machines) -> http.client.HTTPConnection:
    connection = http.client.HTTPSConnection(machines.switch.address(1), 5050, timeout=30,
                                             context=ssl.create_default_context(cafile=machines.certificate(1)))
    call = {'type': 'SUBSCRIBE', 'subscribe': {'framework_info': {'user': '', 'name': 'silent'}}}
    connection.request('POST', '/api/v1/scheduler', json.dumps(call),
                       {'Content-Type': 'application/json', 'Accept': 'application/json',
                        'Authorization': 'Bearer ' + machines.environment[2]['SYNOD_TOKEN']})
    events = connection.getresponse()
    while json.loads(events.read(int(events.readline())))['type'] != 'OFFERS':
        pass
    return connection


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    try:
        enter()
    except Unavailable as error:
        print(f'skipped: no network namespaces: {error}')
        return SKIPPED
    machines = Machines(options.synod)
    try:
        machines.found()
        connection = machines.switch.visit(2, lambda: take_offers(machines))
        machines.switch.unplug(2)
        out = machines.on(1, 'run', '--name', 'web', '--dir', machines.folder(1), '--', 'exec sleep 1000')
        expect('an app', out, 'running 1/1')
        connection.close()
    finally:
        machines.end()
    shutil.rmtree(machines.directory)
    return 0


if __name__ == '__main__':
    sys.exit(main())
