"""A task's calls through local.coordinators.synod, beside the same calls over its own TLS connections.

Three real nodes run in network namespaces. Needs root, Go and a quiet machine.
"""
import argparse
import json
import os
import random
import statistics
import sys
import tempfile

from compare import build_load

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../test/system'))
from fleet import CONTROL_PLANE, Fleet  # noqa: E402
from namespaces import enter  # noqa: E402

VALUE_BYTES = 100
LOADS = {'zk-set': ('setData', 2181), 'zk-get': ('getData', 2181), 'put': ('Put', 2379), 'get': ('Range', 2379)}


def rates(fleet: Fleet, script: list[str]) -> list[float]:
    """What each line of the script has printed in a task."""
    said = fleet.admin(1, 'run', '--foreground', '--name=bench/load', '--cpus=1', '--mem=256',
                       '--env=LOAD_PREFIX=/bench/', '--', ' && '.join(script))
    return [json.loads(line)['per_second'] for line in said.splitlines() if line.startswith('{')]


def compare(fleet: Fleet, program: str, load: str, clients: int, options: argparse.Namespace) -> None:
    name, port = LOADS[load]
    script = []
    for _ in range(options.rounds):
        # The relay draws a coordinator for each connection, so the direct client does that too.
        direct = ','.join(f'task://{fleet.switch.address(n)}:2181' for n in random.choices(CONTROL_PLANE, k=clients))
        script += [f'{program} {load} {servers} {options.seconds} {clients} {VALUE_BYTES}'
                   for servers in (direct, f'local.coordinators.synod:{port}')]
    measured = rates(fleet, script)
    alone, relayed = statistics.median(measured[::2]), statistics.median(measured[1::2])
    print(f'| {name} | {clients} | {alone:,.0f} | {relayed:,.0f} | {relayed / alone:.2f} |', flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    parser.add_argument('--seconds', type=int, default=1, help='of each round')
    parser.add_argument('--rounds', type=int, default=7)
    parser.add_argument('--clients', default='1,64', help='each has one request in flight')
    parser.add_argument('--only', default=','.join(LOADS))
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory:
        os.chmod(directory, 0o755)
        program = build_load(directory)
        enter()
        with Fleet(options.synod, len(CONTROL_PLANE)).running() as fleet:
            print('| Call | Clients | Direct, per second | Relayed | Ratio |\n| --- | --- | --- | --- | --- |')
            for load in options.only.split(','):
                for clients in options.clients.split(','):
                    compare(fleet, program, load, int(clients), options)


if __name__ == '__main__':
    main()
