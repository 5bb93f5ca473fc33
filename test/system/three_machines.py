"""Machines of Debian on one subnet, joined without tokens: the base of three_machines_adopted.py and one_year.py.

Flags: --synod build/synod [--package FILE] [--secured] [--release trixie] [--roots DIR] [--keep]

All checks are made, whatever the earlier ones say, and each prints a line. --package: this one, instead of one that is
made of the program. --roots: a folder for roots of Debian, which
are made when they are missing (machines/). --keep: what the machines wrote stays there. Ends with 77 where it
cannot run.
"""
import argparse
import http.client
import json
import os
import re
import shutil
import ssl
import sys
import tempfile
import time
import typing
import urllib.error
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Failed, wait_for  # noqa: E402
from machines.machine import Machine  # noqa: E402
from machines.sandbox import alone  # noqa: E402
from machines.software import make_root, told  # noqa: E402
from namespaces import Switch, Unavailable, enter  # noqa: E402
from three_machines_clients import (Checks, Count, KazooTimeoutError, Witness, connect, count, demand,  # noqa: E402
                                    disconnect)

SKIPPED = 77
MAKE_PACKAGE = os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../package/deb')
INSTANCES = 6
# What runs is told apart by how long it sleeps.
KEEPER, NEWCOMER = 'sleep 86001', 'sleep 86002'
REPLACED_SECONDS_MAX = 30
BACK_SECONDS_MAX = 30


def synod(machine: Machine, *words: str, within: float = 15, code: int = 0) -> str:
    """What the command prints, as root of that machine types it."""
    begin = time.monotonic()
    out = machine.run('synod', *words, timeout=max(60, within))
    took, text = time.monotonic() - begin, f'synod {" ".join(words)}'
    demand(out.returncode == code, f'{text} -> {out.returncode} after {took:.1f} s\n{out.stdout}{out.stderr}')
    demand(took <= within, f'{text} took {took:.1f} s\n{out.stdout}{out.stderr}')
    return out.stdout + out.stderr


def shows(machine: Machine, pattern: str, *words: str, within: float) -> re.Match[str]:
    """The command succeeds, and prints this."""
    text = synod(machine, *words, within=within)
    found = re.search(pattern, text)
    if found is None:
        raise Failed(f'no /{pattern}/ in:\n{text}')
    return found


def install(machine: Machine) -> None:
    out = machine.run('apt-get', 'install', '--yes', '--no-install-recommends', '/root/synod.deb')
    demand(out.returncode == 0, out.stdout + out.stderr)


def answer_of(url: str, context: ssl.SSLContext) -> int:
    """The status; 0 if there is no answer."""
    try:
        with urllib.request.urlopen(url, timeout=5, context=context if url.startswith('https') else None) as answer:
            return answer.status
    except urllib.error.HTTPError as error:
        return error.code
    except (OSError, http.client.HTTPException):
        return 0


class Story:
    size = 3  # machines

    def __init__(self, machines: list[Machine], secured: bool) -> None:
        self.machines, self.secured = machines, secured
        self.check = Checks()
        self.tls: dict[str, typing.Any] = {}
        self.witness: Witness | None = None

    def others(self, machine: Machine) -> list[Machine]:
        return [m for m in self.machines if m != machine]

    # ---- three machines become one cluster

    def join(self) -> None:
        check, first = self.check, self.machines[0]
        for machine in self.machines:
            check(f'{machine}: the package installs', install, machine)
        if self.secured:
            check('each machine gets a certificate', self.give_certificates)
        typed = check('h1: synod join --first, which tells what to type on the others', shows, first,
                      r'synod (join \S+ --coordinator --auth \S+)', 'join', '--first', first.address, within=60)
        if typed is None:
            raise Failed('there is nothing that others could join')
        for machine in self.others(first):
            check(f'{machine}: synod {typed[1]}', synod, machine, *typed[1].split(), within=60)
        for machine in self.machines:
            check(f'{machine}: sees a whole cluster', self.whole, machine)
        if self.secured:
            check('without a certificate nobody is heard, at any port', self.refuse_strangers)

    def give_certificates(self) -> None:
        """As docs/tls.md says: made on one machine, copied to each."""
        first = self.machines[0]
        synod(first, 'tls', 'init', '--dir', '/root/tls', *(f'h{m.number},{m.address}' for m in self.machines))
        for machine in self.machines:
            folder = f'{machine.root}/etc/synod/tls'
            os.mkdir(folder)
            for name in ('authority.pem', f'h{machine.number}.pem'):
                shutil.copy(f'{first.root}/root/tls/{name}', folder)
            machine.run('sh', '-c', 'chgrp synod /etc/synod/tls/*.pem && chmod 640 /etc/synod/tls/*.pem')
            with open(f'{machine.root}/etc/synod/synod.conf', 'a') as f:
                f.write(f'SYNOD_TLS=/etc/synod/tls/h{machine.number}.pem\n')
        own = f'{first.root}/root/tls/client.pem'
        self.tls = {'use_ssl': True, 'ca': f'{first.root}/root/tls/authority.pem', 'certfile': own, 'keyfile': own}

    def refuse_strangers(self) -> None:
        """The same server answers who has one."""
        stranger = ssl.create_default_context(cafile=self.tls['ca'])
        known = ssl.create_default_context(cafile=self.tls['ca'])
        known.load_cert_chain(self.tls['certfile'])
        for machine in self.machines:
            for port, page in ((5050, '/health'), (5051, '/state'), (8080, '/v2/apps')):
                at = f'{machine.address}:{port}{page}'
                demand(answer_of(f'https://{at}', known) == 200, f'{at}: not even with a certificate')
                for url in (f'http://{at}', f'https://{at}'):
                    demand(answer_of(url, stranger) in (0, 403), f'{url} answers {answer_of(url, stranger)}')
        without: list[dict[str, typing.Any]] = [{}, {'use_ssl': True, 'ca': self.tls['ca']}]
        for tls in without:
            try:
                disconnect(connect(self.machines, tls, timeout=2, patience=2))
            except KazooTimeoutError:
                continue
            raise Failed('a coordinator serves a client without a certificate')

    def whole(self, machine: Machine) -> None:
        """What it shows is the cluster of all machines that belong to it now."""
        size, last = len(self.machines), ['']

        def is_whole() -> bool:
            out = machine.run('synod', 'status', '--output', 'json', timeout=20)
            if out.returncode != 0:
                last[0] = out.stdout + out.stderr
                return False
            now = json.loads(out.stdout)
            seen = [now['quorum']['alive'], now['quorum']['of'], len(now['masters']),
                    [agent['state'] for agent in now['agents']]]
            last[0] = f'{seen} {[(one["address"], one["state"]) for one in now["coordinators"]]}'
            return seen == [size, size, size, ['active'] * size]
        try:
            wait_for('a whole cluster', is_whole, timeout=BACK_SECONDS_MAX, interval=0.3)
        except Failed as error:
            raise Failed(f'{error}; coordinators alive, of, masters, agents: {last[0]}') from None

    # ---- one of them is lost

    def begin_work(self) -> None:
        self.check(f'an app with {INSTANCES} instances', synod, self.machines[-1], 'run', '--name', 'keeper',
                   '--instances', str(INSTANCES), '--', f'echo begins; exec {KEEPER}', within=30)
        self.witness = self.check('a ZooKeeper client that is given all three addresses', Witness, self.machines,
                                  self.tls)

    def lose(self, lost: Machine, with_power: bool) -> None:
        check, others = self.check, self.others(lost)
        running = count([lost], KEEPER)
        print(f'{lost} loses its {"power" if with_power else "network"}; {running} tasks run there', flush=True)
        (lost.lose_power if with_power else lost.lose_network)()
        begin, replaced = time.monotonic(), Count(others, KEEPER, INSTANCES)
        for machine in others:
            check(f'{machine}: status', shows, machine, 'leader', 'status', within=10)
        check('the client of all three goes on in its session', self.witness_writes, begin)
        check('a new client of the other two', self.use_zookeeper, others)
        for machine in others:
            self.use(machine, f'after-{lost}-{machine}', others)
        check(f'all {INSTANCES} instances run on the other machines within {REPLACED_SECONDS_MAX} s', replaced.reached,
              within=REPLACED_SECONDS_MAX, patience=75)
        for machine in others:
            check(f'{machine}: kill', synod, machine, 'kill', f'after-{lost}-{machine}')

        print(f'{lost} comes back', flush=True)
        (lost.regain_power if with_power else lost.regain_network)()
        check(f'{lost}: sees a whole cluster', self.whole, lost)
        check(f'{others[0]}: sees it, too', self.whole, others[0])
        check('what was replaced has ended there', self.has_instances)

    def use(self, machine: Machine, name: str, others: list[Machine]) -> None:
        """What people type, on a machine that is left."""
        check = self.check
        check(f'{machine}: run a new app', self.run_newcomer, machine, name, others)
        check(f'{machine}: logs of it', shows, machine, 'begins', 'logs', name, within=10)
        check(f'{machine}: ps', shows, machine, name, 'ps', within=10)
        check(f'{machine}: explain', shows, machine, 'keeper', 'explain', 'keeper', within=10)

    def run_newcomer(self, machine: Machine, name: str, others: list[Machine]) -> None:
        before = count(others, NEWCOMER)
        synod(machine, 'run', '--name', name, '--', f'echo begins; exec {NEWCOMER}', within=15)
        demand(count(others, NEWCOMER) == before + 1, 'it does not run on one of the machines that are left')

    def use_zookeeper(self, machines: list[Machine]) -> None:
        client = connect(machines, self.tls, timeout=10, patience=10)
        try:
            client.create('/new', b'1')
            demand(client.get('/new')[0] == b'1', 'it reads something else than it wrote')
            client.delete('/new')
        finally:
            disconnect(client)

    def witness_writes(self, since: float) -> None:
        if self.witness is None:
            raise Failed('it never connected')
        self.witness.writes(since, within=15)

    def has_instances(self) -> None:
        seen: list[int] = []

        def right() -> bool:
            seen[:] = [count([m], KEEPER) for m in self.machines]
            return sum(seen) == INSTANCES
        try:
            wait_for(f'{INSTANCES} instances', right, interval=0.2)
        except Failed as error:
            raise Failed(f'{error}; there are {seen}') from None

    def tell(self) -> None:
        raise NotImplementedError


def play(options: argparse.Namespace, kind: type[Story]) -> int:
    """In namespaces of its own."""
    enter()
    directory = tempfile.mkdtemp(prefix='synod_machines_')
    os.chmod(directory, 0o755)
    switch = Switch(range(1, kind.size + 1))
    machines = [Machine(number, options.base, directory, switch) for number in range(1, kind.size + 1)]
    story, begin = kind(machines, options.secured), time.monotonic()
    try:
        for machine in machines:
            shutil.copy(options.package, f'{machine.root}/root/synod.deb')
            machine.start()
        for machine in machines:
            machine.wait_for_systemd()
        story.tell()
    except Failed as error:
        story.check.wrong.append(str(error))
        print(f'the rest was not tried: {error}')
    finally:
        if story.witness is not None:
            story.witness.end()
        for machine in machines:
            machine.end()
    right, wrong = story.check.right, story.check.wrong
    if wrong:
        print(''.join(f'--- h{machine.number}\n{machine.journal(40)}' for machine in machines))
    print(f'{right} of {right + len(wrong)} checks are right, after {time.monotonic() - begin:.0f} s')
    if options.keep or wrong:
        print(f'kept: {directory}')
    else:
        told('sh', '-c', 'umount -R "$0"/*/root && rm -rf "$0"', directory)
    return 1 if wrong else 0


def main(kind: type[Story]) -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', default='build/synod')
    parser.add_argument('--package')
    parser.add_argument('--secured', action='store_true')
    parser.add_argument('--clear-text', dest='secured', action='store_false')
    parser.add_argument('--release', default='bookworm')
    parser.add_argument('--roots')
    parser.add_argument('--keep', action='store_true')
    parser.add_argument('--base', help=argparse.SUPPRESS)  # how it calls itself
    options = parser.parse_args()
    try:
        if options.base:
            return play(options, kind)
        with tempfile.TemporaryDirectory(prefix='synod_package_') as directory:
            package = os.path.abspath(options.package) if options.package else \
                told(MAKE_PACKAGE, os.path.abspath(options.synod), '9.8.7', directory).strip()
            base = make_root(options.release, package, os.path.abspath(options.roots or directory))
            return alone(*sys.argv[1:], '--base', base, '--package', package)
    except Unavailable as error:
        print(f'skipped: {error}')
        return SKIPPED
