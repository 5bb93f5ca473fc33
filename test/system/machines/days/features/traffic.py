"""The floating address, and HTTP routes."""
import functools
import json

from machines.checks import demand
from machines.clients import Client, fetch
from machines.days import availability, workloads
from machines.days.features.feature import Feature
from machines.days.register import Register


class Address(Feature):
    """Its client takes it for a node."""
    address = '10.0.0.200'

    def __init__(self, day):
        super().__init__(day)
        day.insist(f'synod ingress enable --address {self.address}')
        for service in 'web', 'db':
            day.clients[service, self] = Client(functools.partial(day.put, service, self), 0.5)

    def __str__(self):
        return 'the floating address'

    def roles(self):
        holders = [str(node) for node in self.rig.nodes if f'{self.address}/32' in node.shell('ip -4 address')]
        demand(len(holders) == 1, f'the address is held by {holders}')
        return {'address': holders[0]}

    def judge(self, steps):
        """A holder that is cut off may have a web instance of its own. The database shows that it serves no other."""
        loss = availability.single_loss(steps)
        if loss and len(steps) == 2 and self.day.placed['db'] != loss[0]:
            availability.judge_client(self.day, 'db', self, *loss)

    def settle(self):
        self.day.wait('convergence', self.roles, 60)


class Routes(Feature):
    """One route leads a fixed host name and a changing one to the web app."""
    verbs = ('reroute',)

    def __init__(self, day):
        super().__init__(day)
        self.names = set()
        day.settings['route'] = Register('0')
        day.insist(self.command('0'), 'ann')
        for node in self.rig.nodes:
            day.clients['routed', node] = Client(functools.partial(self.get, 'routed', node), 2)

    @staticmethod
    def draw(dice, host):
        return [f'reroute {dice.randint(1, 99)}']

    @staticmethod
    def get(name, node, _):
        demand(fetch(node, f'{name}.example.com') == 'web', f'{name} at {node} leads to another app')

    def command(self, name):
        self.names.add(name)
        self.rig.laptop.write(f'/srv/route{name}.json', json.dumps({
            'apiVersion': 'gateway.networking.k8s.io/v1', 'kind': 'HTTPRoute',
            'metadata': {'name': 'web', 'namespace': 'shop'},
            'spec': {'parentRefs': [{'name': 'external'}], 'hostnames': ['routed.example.com', f'r{name}.example.com'],
                     'rules': [{'backendRefs': [{'name': 'web', 'port': workloads.PORTS['web']}]}]}}))
        return f'synod apply /srv/route{name}.json'

    def reroute(self, name):
        return self.day.type(self.command(name), 'ann', route=name)

    def served(self):
        def serves(node, name):
            return self.rig.laptop.attempt(f'curl -fm 5 -H Host:r{name}.example.com {node.address}').stdout == 'web'
        found = {tuple(name for name in self.names if serves(node, name)) for node in self.day.members()}
        allowed = self.day.settings['route'].allowed()
        demand(any(found == {(name,)} for name in allowed), f'the ingresses serve {found}, not one of {allowed}')
        return found.pop()[0]

    def settle(self):
        self.day.settings['route'].settle(self.day.wait('effect', self.served, 30))

    def remove(self):
        self.day.insist('synod delete route:shop/web', 'ann')
