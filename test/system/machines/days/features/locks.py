"""A task on each node holds locks in ZooKeeper and in etcd (programs/holder.py)."""
import collections
import json
import math
import socket
import threading
import time

from machines.checks import demand
from machines.days import availability
from machines.days.features.feature import Feature, install_programs
from machines.router import CLIENTS

# The machines share the host's monotonic clock.
Proof = collections.namedtuple('Proof', 'lock token begin end address')
PROTOCOLS = ('etcd', 'zookeeper')
CONTENDED = {f'{protocol} contended' for protocol in PROTOCOLS}


def held_twice(proofs):
    """The locks under which a holder has written after its successor."""
    locks, successor_wrote = set(), collections.defaultdict(lambda: math.inf)
    terms = collections.defaultdict(list)
    for one in proofs:
        terms[one.token, one.lock].append(one)
    for (_, lock), term in sorted(terms.items(), reverse=True):
        if max(one.begin for one in term) > successor_wrote[lock] or len({one.address for one in term}) > 1:
            locks.add(lock)
        successor_wrote[lock] = min(successor_wrote[lock], *(one.end for one in term))
    return locks


def not_held(proofs, lost_address, fault, begin, end):
    """Between begin and end: contended locks without a holder, and own ones that other nodes had before the fault."""
    before = {one.lock: one.token for one in proofs
              if fault - 6 < one.end < fault and one.address != lost_address and one.lock not in CONTENDED}
    during = {one.lock: one.token for one in proofs if begin < one.end < end}
    return {lock for lock in before if during.get(lock) != before[lock]} | (CONTENDED - set(during))


class Locks(Feature):
    chance = 0.6

    def __init__(self, day):
        super().__init__(day)
        self.proofs, self.addresses = [], {str(node): node.address for node in self.rig.nodes}
        server = socket.socket(type=socket.SOCK_DGRAM)
        server.bind(('', 7001))
        threading.Thread(target=self.receive, args=(server,), daemon=True).start()
        install_programs(self.rig)
        self.rig.apply({'id': '/pay/holder', 'mode': 'global', 'mem': 128, 'cpus': 0.1,
                        'cmd': f'exec python3 -S /opt/day/holder.py {self.rig.router.address(CLIENTS)}'}, user='pia')
        self.settle()

    def receive(self, server):
        while True:
            text, (address, _) = server.recvfrom(1000)
            self.proofs.append(Proof(*json.loads(text), address))

    def judge(self, steps):
        if loss := availability.single_loss(steps):
            host, begin, end = loss
            lost = not_held(self.proofs.copy(), self.addresses[host], begin - availability.RECOVERY_SECONDS, begin, end)
            self.day.note(f'without {host}, {len(lost)} locks were lost')
            if lost:
                self.day.report('locks', f'without {host}, these were lost or had no holder: {sorted(lost)}')

    def are_held(self, since):
        recent = [one for one in self.proofs if one.begin > since]
        idle = {(protocol, node.address) for protocol in PROTOCOLS for node in self.day.members()}
        idle -= {(one.lock.split()[0], one.address) for one in recent}
        idle |= CONTENDED - {one.lock for one in recent}
        demand(not idle, f'no holder: {idle}')

    def settle(self):
        now = time.monotonic()
        self.day.wait('locks', lambda: self.are_held(now))
        for lock in held_twice(self.proofs.copy()):
            self.day.report('locks', f'{lock} had two holders')

    def remove(self):
        self.day.insist('synod delete pay/holder', 'pia')
