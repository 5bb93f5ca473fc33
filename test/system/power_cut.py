#!/usr/bin/env python3
"""What counts as complete survives a power cut, and a full disk then costs no service its image."""
import json
import sys

from machines import sandbox
from machines.checks import eventually

SERVICE = {'image': 'busybox', 'command': ['sh', '-c', 'sleep 999'], 'restart': 'always', 'stop_signal': 'SIGKILL'}


def test(rig, check):
    def inside(service, script):
        rig.synod(f"compose exec -T {service} sh -c '{script}'")

    rig.up(control=1)
    node = rig[1]
    rig.laptop.write('/root/compose.yaml', json.dumps({'name': 'site', 'volumes': {'data': {}}, 'services': {
        'db': {**SERVICE, 'volumes': ['data:/seed']}, 'once': {**SERVICE, 'restart': 'no'},
        'web': {**SERVICE, 'depends_on': ['db']}}}))
    rig.synod('compose up -d')
    rig.synod('compose run -d --no-deps web')
    inside('web', 'echo own | dd of=/own conv=fsync')
    # Last, because a pull flushes the whole file system.
    sums = node.shell('synod tls init h1 --dir tls >/dev/null; sha256sum tls/*')
    node.disk.fill(91)
    node.lose_power()
    rig.registry.images.clear()
    node.power_on()
    check('keys are whole', node.shell, f'echo -n "{sums}" | sha256sum --check')
    for service in ('db', 'web'):
        eventually(lambda: inside(service, 'true'))
    check("a volume has the image's files", inside, 'db', 'grep "of the image" /seed/file')
    check('a container has its own file', inside, 'web', 'grep own /own')
    check('what never restarts has run once', rig.synod, 'compose ps -a | grep -c Exited | grep -x 2')


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
