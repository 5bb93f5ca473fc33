"""examples/ha-shop, as /market: the day has a /shop of its own."""
import functools

import ha_shop
from machines.checks import demand, eventually
from machines.clients import Client, fetch
from machines.days import workloads
from machines.days.features.feature import Feature


class Orders(workloads.Store):
    is_replicated = True

    def read(self, node):
        return fetch(node, 'market.example.com', '/orders')

    def restored(self, day, file):
        """What PostgreSQL finds in it."""
        return day.rig.laptop.shell(
            f'cd $(mktemp -d); tar -xOf {file} volume-1.tar | tar -x; rm -f postgres/*.signal; '
            ': >postgres/postgresql.conf; chown -R postgres .; echo "SELECT id FROM orders" | '
            'runuser -u postgres -- /usr/lib/postgresql/*/bin/postgres --single -D $PWD/postgres postgres; rm -r $PWD')


class Shop(Feature):
    chance = 0.15
    verbs = ('hand-over', 'churn')

    def __init__(self, day):
        super().__init__(day)
        self.rig.laptop.write('/srv/market.yaml', ha_shop.definition().replace('shop', 'market'))
        self.rig.laptop.shell('openssl rand -hex 16 | synod secret set /market/db-password; '
                              'synod apply /srv/market.yaml', timeout=400)
        eventually(lambda: self.place(self.rig[1], 'first'), 120)
        day.stores['orders'] = Orders('/market/db')
        for node in self.rig.nodes:
            day.clients['orders', node] = Client(functools.partial(self.place, node), 2)

    @staticmethod
    def place(node, order):
        fetch(node, 'market.example.com', f'/orders/{order}', 'PUT')

    @staticmethod
    def draw(dice, host):
        return ['hand-over', 'churn']

    def roles(self):
        """By PostgreSQL's own account."""
        def running(*words):
            return [str(node) for node in self.day.members() for line in node.processes()
                    if all(word in line for word in words)]
        senders, receivers = running('walsender', 'streaming'), running('walreceiver')
        demand(len(senders) == len(receivers) == 2, f'the database streams from {senders} to {receivers}')
        return {'primary': senders[0], 'replica': receivers[0]}

    def hand_over(self):
        return self.day.type('synod restart market/db')

    def churn(self):
        """The primary drops the log that a replica which is away would need."""
        self.rig.laptop.write('/srv/churn.sql', 14 * 'SELECT txid_current(); SELECT pg_switch_wal(); CHECKPOINT;')
        return self.day.type("synod exec -i market/web.1 -- sh -c '/usr/lib/postgresql/*/bin/psql -qo /dev/null' "
                             '</srv/churn.sql')

    def settle(self):
        self.day.wait('convergence', self.roles)

    def remove(self):
        self.day.insist('synod delete --wipe market/web market/db')
