"""examples/ha-shop: planned work, a replica that falls behind, a new password, and a mistake that a restore undoes."""
import sys
import time

import ha_shop
from machines import restic_server
from machines.checks import demand, eventually
from machines.clients import Client


def sql(rig, text):
    rig.laptop.write('/root/query', text)
    return eventually(lambda: rig.synod(
        "exec -i shop/web.1 -- sh -c '/usr/lib/postgresql/*/bin/psql -Atv ON_ERROR_STOP=1' <query"))


def primary_node(rig):
    node = eventually(lambda: ha_shop.is_redundant(rig), 180, 3)
    rig.wait_until_healthy()
    return node


def a_restart_hands_over(rig):
    client, begin = Client(ha_shop.place, 0.25), time.monotonic()
    rig.synod('restart shop/db', timeout=300)
    primary_node(rig)
    client.stop()
    times = [begin, *sorted(client.acknowledged.values()), time.monotonic()]
    print(f'            {max(b - a for a, b in zip(times, times[1:])):.1f} s without an order')
    ha_shop.has_all_orders(client)
    search = 'grep -rq --include=stderr "received switchover" /var/lib/synod/agent'
    demand(any(node.attempt(search).returncode == 0 for node in rig.nodes), 'there was no switchover')


def a_replica_is_rebuilt(rig):
    primary = primary_node(rig)
    node = next(one for one in rig.nodes if one is not primary)
    rig.synod(f'drain {node}')
    eventually(lambda: demand(sql(rig, 'SELECT count(*) FROM pg_replication_slots').strip() == '1', 'its slot stays'))
    sql(rig, ''.join(f"INSERT INTO orders VALUES ('late{i}') ON CONFLICT DO NOTHING;"
                     'SELECT pg_switch_wal(); CHECKPOINT;' for i in range(14)))
    rig.synod(f'drain --off {node}')
    primary_node(rig)
    node.shell('grep -rq --include=stderr "has already been removed" /var/lib/synod/agent')


def a_wrong_password_spares_the_primary(rig):
    def postmaster():
        return primary.shell('head -qn1 /var/lib/synod/agent/persistent/synod/shop_db*/postgres/postmaster.pid')
    primary = primary_node(rig)
    before = postmaster()
    rig.laptop.shell('echo unknown | synod secret set /shop/db-password')
    rig.synod('restart shop/db --timeout 45s', code=4)
    demand(postmaster() == before, 'the primary was stopped')
    ha_shop.place('meanwhile')
    sql(rig, "ALTER ROLE replicator PASSWORD 'changed'; ALTER ROLE postgres PASSWORD 'changed'")
    print(rig.laptop.shell('echo changed | synod secret set /shop/db-password --restart', timeout=300))
    primary_node(rig)
    eventually(lambda: ha_shop.place('changed'))


def a_mistake_is_undone(rig):
    primary_node(rig)
    before = eventually(ha_shop.orders)
    rig.laptop.write('/root/pw', 'right')
    rig.synod(f'backups enable {restic_server.serve(rig).url} --password-file pw', timeout=300)
    sql(rig, 'INSERT INTO orders SELECT generate_series(1, 20000) ON CONFLICT DO NOTHING; DELETE FROM orders')
    print(rig.synod('backups restore shop/db --yes', user='ann', timeout=400))
    demand(eventually(ha_shop.orders) == before, 'it has other orders')
    eventually(lambda: ha_shop.place('after'))
    primary_node(rig)


def test(rig, check):
    rig.up(control=3, flat=True)
    ha_shop.deploy(rig)
    primary_node(rig)
    for part in a_restart_hands_over, a_replica_is_rebuilt, a_mistake_is_undone, a_wrong_password_spares_the_primary:
        check(part.__name__.replace('_', ' '), part, rig)
    if check.wrong:
        print(rig.laptop.attempt('set +e; exec 2>&1; synod status; synod ps; synod logs shop/db --tail 25').stdout)


if __name__ == '__main__':
    sys.exit(ha_shop.main(test))
