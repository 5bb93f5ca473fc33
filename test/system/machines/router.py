"""Three zones and an office, each a subnet at one router. No route leads anywhere else."""
import os

from namespaces import Switch, run

ZONES = {'a': '10.0.0', 'b': '10.1.0', 'c': '10.2.0'}
OFFICE = '192.168.7'
LAPTOP, CLIENTS = 99, 100  # hosts in the office; the test itself is on the second

RULES = '''
table bridge faults {
  set cut { type ipv4_addr . ipv4_addr; }
  chain arriving { type filter hook prerouting priority 0; ip saddr . ip daddr @cut drop; }
}
'''


class Router:
    name, on, visit = staticmethod(Switch.name), Switch.on, Switch.visit

    def __init__(self):
        self.addresses = {LAPTOP: f'{OFFICE}.{LAPTOP}', CLIENTS: f'{OFFICE}.{CLIENTS}'}
        run('ip', 'netns', 'add', 'router')
        run('ip', 'netns', 'exec', 'router', 'sh', '-c', 'echo 1 >/proc/sys/net/ipv4/ip_forward')
        self.filter(RULES)
        for index, subnet in enumerate((*ZONES.values(), OFFICE)):
            self.ip('router', f'link add name net{subnet} address 02:00:00:00:01:0{index} up type bridge',
                    f'address add {subnet}.254/24 dev net{subnet}')
        run('ip', 'netns', 'attach', self.name(CLIENTS), str(os.getpid()))
        self.connect(CLIENTS)

    @staticmethod
    def ip(namespace, *commands):
        run('ip', '-n', namespace, '-batch', '-', text='\n'.join(commands))

    @staticmethod
    def filter(rules):
        run('ip', 'netns', 'exec', 'router', 'nft', '-f', '-', text=rules + '\n')

    @staticmethod
    def zone(number):
        return list(ZONES)[(number - 1) % len(ZONES)]

    def address(self, number):
        return self.addresses.get(number, f'{ZONES[self.zone(number)]}.{number}')

    def flatten(self, numbers):
        """Before they boot: these machines share the first subnet, whatever their zones."""
        self.addresses |= {number: f'{ZONES["a"]}.{number}' for number in numbers}

    def add(self, number):
        run('ip', 'netns', 'add', self.name(number))
        run(*self.on(number), 'sh', '-c', 'echo 0 >/proc/sys/net/ipv4/ip_forward')  # inherited from the host
        self.connect(number)

    def connect(self, number):
        name, address = self.name(number), self.address(number)
        subnet = address.rpartition('.')[0]
        self.ip('router', f'link add name {name} type veth peer name lan netns {name}',
                f'link set dev {name} master net{subnet} up')
        self.ip(name, f'link set dev lan address 02:00:00:00:00:{number:02x} up', 'link set dev lo up',
                f'address add {address}/24 dev lan', f'route add default via {subnet}.254')

    def remove(self, number):
        self.ip('router', f'link del dev {self.name(number)}')
        run('ip', 'netns', 'del', self.name(number))

    def restart(self, number):
        """Its kernel forgets connections, routes and rules."""
        self.remove(number)
        self.add(number)

    def unplug(self, number):
        self.ip('router', f'link set dev {self.name(number)} down')

    def plug(self, number):
        self.ip('router', f'link set dev {self.name(number)} up')

    def cut(self, sources, targets, one_way=False):
        """Silently drops packets between two groups of hosts."""
        ways = {(a, b) for a in sources for b in targets if a != b}
        if not one_way:
            ways |= {(b, a) for a, b in ways}
        self.filter('\n'.join(f'add element bridge faults cut {{ {self.address(a)} . {self.address(b)} }}'
                              for a, b in ways))

    def repair(self):
        self.filter('flush set bridge faults cut')
