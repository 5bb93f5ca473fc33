"""The machines h1, h2, ..., a laptop and a registry, and the cluster that docs/install.md makes of them."""
import concurrent.futures
import glob
import json
import os
import re
import shutil

from cluster import Failed
from compose_rig import image_of
from image_registry import Registry
from machines import firewall
from machines.checks import demand, eventually
from machines.guest import Guest
from machines.machine import Machine
from machines.router import CLIENTS, LAPTOP, Router

MACHINES_MAX = 9
TEAMS = {'ann': 'shop', 'pia': 'pay'}


def at_once(does, items):
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        return list(pool.map(does, items))


class Rig:
    """Made by sandbox.play()."""

    def __init__(self, software, directory):
        self.software, self.directory = software, directory
        self.router = Router()
        self.machines = {}  # by number
        self.tokens = {}  # control, worker, admin
        self.registry = Registry(self.router.address(CLIENTS))  # the machines' docker.io
        self.registry.push('library/busybox', 'latest', image_of(
            {'/bin/sh': f'file:{shutil.which("busybox")}', '/tmp/': '0:0:1777', '/seed/file': 'of the image\n'}))

    def __getitem__(self, number):
        return self.machines[number]

    @property
    def laptop(self):
        return self[LAPTOP]

    @property
    def nodes(self):
        return [machine for number, machine in sorted(self.machines.items()) if number != LAPTOP]

    # ---- machines

    def boot(self, number, install=True, own_kernel=False):
        """A new machine. The package's file is in root's home."""
        self.router.add(number)
        where = number, self.software.base, self.directory, self.router
        machine = (Guest(*where, self.software.kernel) if own_kernel
                   else Machine(*where, 'laptop' if number == LAPTOP else None))
        self.machines[number] = machine
        machine.give_clock(self.software.clock)
        machine.write('/etc/hosts', machine.read('/etc/hosts') + ''.join(
            f'{self.router.address(other)} h{other}\n' for other in range(1, MACHINES_MAX + 1) if other != number))
        machine.write('/etc/containers/registries.conf',
                      f'[[registry]]\nprefix = "docker.io"\nlocation = "{self.registry.host}"\ninsecure = true\n')
        machine.write('/etc/apt/apt.conf.d/yes', 'APT::Get::Assume-Yes "true";\n')
        machine.write('/etc/apt/sources.list', '')
        wants = f'{machine.root}/etc/systemd/system'
        for unit in glob.glob(f'{wants}/multi-user.target.wants/*') + glob.glob(f'{wants}/timers.target.wants/*'):
            os.unlink(unit)  # nginx would take the ingress's port
        if number != LAPTOP:
            machine.write('/etc/nftables.conf', firewall.rules())
            os.symlink('/lib/systemd/system/nftables.service', f'{wants}/sysinit.target.wants/nftables.service')
        shutil.copy(self.software.package, f'{machine.root}/root/synod_new.deb')
        machine.start()
        machine.wait_for_systemd()
        if install:
            machine.shell('dpkg --install synod_new.deb')
            self.set_zone(machine)
        return machine

    def set_zone(self, machine):
        domain = {'fault_domain': {'region': {'name': 'eu'}, 'zone': {'name': self.router.zone(machine.number)}}}
        machine.write('/etc/zone.json', json.dumps(domain))
        machine.write('/etc/synod/synod.conf', machine.read('/etc/synod/synod.conf') +
                      'SYNOD_AGENT_FLAGS=--domain=file:///etc/zone.json\n')
        machine.disk.flush()

    def discard(self, *machines):
        """For good; boot() can use their numbers again."""
        def discard_one(machine):
            self.router.remove(machine.number)
            machine.end()
            machine.disk.unmount()
            shutil.rmtree(machine.bundle)
            del self.machines[machine.number]
        at_once(discard_one, machines)

    def end(self):
        at_once(lambda machine: machine.end(), list(self.machines.values()))

    # ---- the cluster

    def up(self, control=3, workers=0, flags='', flat=False):
        """The first `control` machines get a control plane token. Each node runs an ingress.

        `flat`: all nodes are on 10.0.0.0/24, and wait for `synod ingress enable`.
        """
        if flat:
            self.router.flatten(range(1, MACHINES_MAX + 1))
        at_once(self.boot, [*range(1, control + workers + 1), LAPTOP])
        first, *others = self.nodes
        self.note_tokens(first.shell(f'synod join --first {first.address} --secure {flags}', timeout=180))
        for group in others[:2], others[2:]:  # so that the control plane is h1 to h3
            at_once(lambda machine: self.join(machine, 'control' if machine.number <= control else 'worker'), group)
        ingress = '' if flat else 'systemctl enable --now synod-ingress; '
        at_once(lambda machine: machine.shell(f'{ingress}sync -f /'), self.nodes)
        self.log_in()
        self.wait_until_healthy()
        for user, team in TEAMS.items():
            self.add_team(user, team)

    def add_guests(self, count):
        """Workers with a kernel of their own. The test names a kernel to sandbox.main()."""
        def add(number):
            guest = self.boot(number, own_kernel=True)
            self.join(guest, 'worker')
            guest.shell('sync')
            return guest
        return at_once(add, range(len(self.nodes) + 1, len(self.nodes) + 1 + count))

    def note_tokens(self, printed):
        for kind, pattern in {'control': r'synod-control-\S+', 'worker': r'synod-worker-\S+',
                              'admin': r'(?<!\S)synod_\S+'}.items():
            if found := re.search(pattern, printed):
                self.tokens[kind] = found[0]

    def join(self, machine, kind='control', through=1):
        return machine.shell(f'synod join {self[through].address} --token {self.tokens[kind]}', timeout=240)

    def log_in(self, user='root', token=None, through=1):
        """On the laptop, whose root is the administrator."""
        if not os.path.exists(f'{self.laptop.root}/etc/authority.pem'):
            self.laptop.write('/etc/authority.pem', self[1].read('/etc/synod/ca/authority.pem'))
        # It names one master, which may be restarting on a busy host.
        login = f'SYNOD_TLS=/etc/authority.pem synod login --master {self[through].address}'
        eventually(lambda: self.laptop.shell(f'echo {token or self.tokens["admin"]} | {login}', user), 30)

    def add_team(self, user, team):
        printed = self.laptop.shell(f'useradd -m -s /bin/bash {user}; synod user add {user} --groups {team}; '
                                    f'synod acl grant @{team} change /{team}; synod token new {user}')
        self.log_in(user, re.search(r'synod_\S+', printed)[0])

    def synod(self, words, **how):
        """On the laptop; see Machine.shell()."""
        return self.laptop.shell(f'synod {words}', **how)

    def ask(self, words, timeout=30):
        """The JSON that the command prints on the laptop, whatever its exit code."""
        out = self.laptop.attempt(f'synod {words} -o json', timeout=timeout)
        try:
            return json.loads(out.stdout)
        except ValueError:
            raise Failed(f'synod {words} -> {out.returncode}\n{out.stdout}{out.stderr}') from None

    def apply(self, *apps, user='root'):
        self.laptop.write('/srv/apps.json', json.dumps([{'cpus': 0.05, 'mem': 64, **app} for app in apps]))
        return self.synod('apply /srv/apps.json', user=user)

    def wait_until_healthy(self, within=120):
        def is_healthy():
            health = self.ask('status')['health']
            demand(health['state'] == 'Healthy', f'status says {health}')
        eventually(is_healthy, within)

    def control_plane(self):
        """Those of its nodes that work."""
        listed = (self.ask('nodes')['controller'] or {}).get('nodes', [])
        hosts = [node['host'] for node in listed if node['role'] == 'control-plane' and node['works']]
        return [machine for machine in self.nodes if machine.address in hosts]

    def running(self, command):
        """A node for each process with this command line."""
        return [node for node in self.nodes for line in node.processes() if line == command]
