"""examples/ha-shop: all machines are destroyed, and the shop is restored by docs/scheduled-backups.md."""
import sys
import time

import ha_shop
from machines import restic_server
from machines.checks import demand, eventually
from machines.clients import Client
from machines.manual import scheduled_backups
from machines.manual.page import Page


def test(rig, check):
    page, server = Page('scheduled-backups'), restic_server.serve(rig)
    rig.up(control=3, flat=True)
    ha_shop.deploy(rig)
    client = Client(ha_shop.place, 0.25)
    primary = eventually(lambda: ha_shop.is_redundant(rig), 120, 3)
    eventually(lambda: demand(len(client.acknowledged) >= 20, 'too few orders'))
    before, begin = set(client.acknowledged.copy()), time.monotonic()
    print(scheduled_backups.enable(rig, page, server))
    check('the backup leaves the primary alone',
          eventually, lambda: demand(ha_shop.is_redundant(rig) is primary, 'it has moved'))
    client.stop()
    times = [begin, *sorted(at for at in client.acknowledged.values() if at > begin), time.monotonic()]
    print(f'            {max(b - a for a, b in zip(times, times[1:])):.1f} s without an order')

    begin = time.monotonic()
    print(scheduled_backups.destroy_and_restore(rig, page, server, (4, 5, 6)))
    check('it takes orders at the same address', eventually, lambda: ha_shop.place('after'), 180)
    print(f'            {time.monotonic() - begin:.0f} s after the machines were destroyed')
    check(f'the {len(before)} orders from before the backup are there',
          lambda: demand(before <= ha_shop.orders(), 'some are lost'))
    check('it is redundant again', eventually, lambda: ha_shop.is_redundant(rig), 120, 3)
    check('backups resume', page.type, rig.laptop, 'synod backups enable')
    check('the cluster is healthy', rig.wait_until_healthy)


if __name__ == '__main__':
    sys.exit(ha_shop.main(test))
