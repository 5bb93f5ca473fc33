"""/shop opens all the connections to etcd's API that it may have, and /pay still connects."""
import contextlib
import resource
import sys

from machines import sandbox
from machines.checks import demand
from namespace_state import COUNT_MAX, teams


def connections(rig):
    shop, pay = teams(rig)
    resource.setrlimit(resource.RLIMIT_NOFILE, [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)
    streams = []
    with contextlib.suppress(OSError):
        while len(streams) <= 8 * COUNT_MAX:  # it is for each reader thread
            streams.append(shop.watch('/shop/a'))
    demand(streams and len(streams) % COUNT_MAX == 0, f'{len(streams)} connections')
    demand(pay.put('/pay/leader', 9) is None, '/pay cannot connect')


def test(rig, check):
    rig.up(control=1)
    check('connections are limited by namespace', connections, rig)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
