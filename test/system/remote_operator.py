#!/usr/bin/env python3
"""An operator on a machine outside the cluster, while one of three machines is lost: the login's context, doctor, and
the rotation of the CA.

    remote_operator.py --synod build/synod
"""
import argparse
import json
import os
import shutil
import sys

from certificates import Story
from cluster import Failed, wait_for
from joining import SKIPPED, Machines, expect
from namespaces import Unavailable, enter


def log_in(s: Story) -> None:
    token = expect('the first token', s.on(1, 'acl', 'on', '--admin', 'olga'), r'synod_\S+')
    with open(s.m.directory + '/token', 'w') as out:
        out.write(token[0])
    laptop = s.m.environment[4]
    del laptop['SYNOD_TLS']
    laptop['XDG_CONFIG_HOME'] = s.m.directory + '/laptop'
    authority = shutil.copy(s.pem('authority'), s.m.directory + '/download.pem')
    s.m.on(4, 'login', '--master', s.first, '--tls', authority, '--token-file', s.m.directory + '/token')
    os.remove(authority)


def story(machines: Machines) -> None:
    s = Story(machines, days=3650)
    s.tls('auto')
    log_in(s)
    expect('without flags', machines.on(4, 'ps'), 'sleeper')
    expect('by another master', machines.on(4, 'ps', '--master', machines.switch.address(3)), 'sleeper')
    machines.on(4, 'ps', '--dir', machines.directory + '/none', code=1)
    failed = [one for one in json.loads(machines.on(4, 'doctor', '--output=json', code=1))['checks'] if not one['ok']]
    if {one['check'] for one in failed} & {'tls', 'unchecked'}:
        raise Failed(f'doctor fails what it cannot see: {failed}')
    print(' a login is enough', flush=True)

    machines.switch.unplug(1)
    s.first = machines.switch.address(2)

    def lost() -> list[str]:
        try:
            agents = json.loads(machines.on(4, 'status', '--output=json'))['agents']
        except Failed:
            return []
        return [one['name'] for one in agents if one['state'] == 'unreachable']
    name, = wait_for('the first machine is unreachable', lost, 200, 1)
    machines.on(4, 'run', '--name', 'second', '--', 'exec sleep 1000')
    print(' it survives the loss of the master that it named', flush=True)

    expect('the first step', s.tls('rotate'), f'unreachable, and not updated: {name}')
    expect('the second step', s.tls('rotate', '--finish', code=1), f'would be locked out: {name}')
    expect('with --force', s.tls('rotate', '--finish', '--force'), f'not updated: {name}')
    print(' a rotation names the node that it cannot reach', flush=True)

    machines.on(4, 'logout')
    expect('after the logout', machines.on(4, 'ps', code=1), 'no cluster in|not running on this machine')


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    try:
        enter()
    except Unavailable as error:
        print(f'skipped: no network namespaces: {error}')
        return SKIPPED
    machines = Machines(options.synod)
    try:
        story(machines)
    finally:
        machines.end()
    shutil.rmtree(machines.directory)
    return 0


if __name__ == '__main__':
    sys.exit(main())
