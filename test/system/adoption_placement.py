#!/usr/bin/env python3
"""`ensemble adopt` keeps the voters on the control plane nodes, although the workers have more room.

    adoption_placement.py --synod build/synod

Each machine is a network namespace. Ends with 77 where it may make none.
"""

import argparse
import re
import shutil
import sys

from cluster import Failed
from joining import SKIPPED, expect
from namespaces import Unavailable, enter
from secure_join import Nodes


def adopt(nodes):
    first = nodes.switch.address(1)
    auth = expect('a command', nodes.join(1, '--first', first), r'--auth (\S+)')[1]
    for number in (2, 3):
        nodes.join(number, first, '--coordinator', '--auth', auth)
    nodes.on(1, 'run', '--name', 'load', '--instances', '3', '--cpus', '0.5', '--mem', '256', '--', 'exec sleep 900')
    for number in (4, 5):
        nodes.join(number, first)
    nodes.on(1, 'ensemble', 'adopt', 'core')
    voters = re.findall(r'server\.\d+=[\d.]+\.(\d+):\S*participant', nodes.on(1, 'zk', 'config'))
    if sorted(voters) != ['1', '2', '3']:
        raise Failed(f'the voters are on the machines {voters}')


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    try:
        enter()
    except Unavailable as error:
        print(f'skipped: no network namespaces: {error}')
        return SKIPPED
    nodes = Nodes(options.synod)
    try:
        adopt(nodes)
    finally:
        nodes.end()
    shutil.rmtree(nodes.directory)
    return 0


if __name__ == '__main__':
    sys.exit(main())
