#!/usr/bin/env python3
"""Ensembles that the cluster runs for a team: each change and each failure, under a writing ZooKeeper client.

    managed_ensembles.py --synod build/synod [--slow] [--only NAME,...]

--slow adds what waits for long timeouts. In the end every acknowledged write must be there.
"""
import argparse
import contextlib
import glob
import json
import logging
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import threading

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.handlers.threading import KazooTimeoutError
from kazoo.retry import KazooRetry

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, four_letter_word, wait_for  # noqa: E402
from marathon_pods import expect  # noqa: E402
from names_clients import ask  # noqa: E402

NAME = 'shop/zk'


class Writer(threading.Thread):
    """One session, which finds the ensemble by its name in DNS."""

    def __init__(self, address, timeout=6, **tls):
        super().__init__(daemon=True)
        self.client = KazooClient(address, timeout=timeout, **tls,
                                  connection_retry=KazooRetry(max_tries=-1, delay=0.05, max_delay=0.2))
        self.client.start(30)
        self.client.create('/writes')
        self.acknowledged = set()
        self.done = threading.Event()
        self.start()

    def run(self):
        while not self.done.wait(0.02):
            with contextlib.suppress(KazooException, KazooTimeoutError):
                path = self.client.create_async('/writes/w', sequence=True).get(timeout=10)
                self.acknowledged.add(os.path.basename(path))

    def progresses(self):
        count = len(self.acknowledged)
        wait_for('more writes', lambda: len(self.acknowledged) > count + 2, timeout=60)

    def voters(self):
        retry = KazooRetry(max_tries=100, delay=0.05, max_delay=0.2)
        config = retry(lambda: self.client.sync('/') and self.client.get('/zookeeper/config')[0])
        return sorted(map(int, re.findall(r'^server\.(\d+)=\S*:participant', config.decode(), re.MULTILINE)))

    def finish(self):
        self.progresses()
        self.done.set()
        self.join()
        self.client.sync('/writes')
        expect('lost writes', self.acknowledged - set(self.client.get_children('/writes')), set())
        self.client.stop()


@contextlib.contextmanager
def frozen(*pids):
    try:
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        yield
    finally:
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGCONT)


def serves(member):
    try:
        return 'zk_synod_serving\t1' in (four_letter_word(member['address'], 'mntr') or '')
    except OSError:
        return False


class Ensembles:
    def __init__(self, cluster):
        self.c = cluster
        self.writer = None
        self.gone_agent = None  # keeps its member's data
        self.file = os.path.join(cluster.directory, 'zk.yaml')

    def show(self):
        out = self.c.run('ensemble', 'show', NAME, '-o', 'json', check=False)
        return json.loads(out.stdout) if out.returncode == 0 else {'state': 'unknown', 'members': []}

    def healthy(self, what='a healthy ensemble', condition=lambda members: True):
        def members():
            now = self.show()
            return now['state'] == 'Healthy' and condition(now['members']) and now['members']
        return wait_for(what, members, timeout=90, interval=0.2)

    def directory(self, member):
        return (glob.glob(f'{self.c.directory}/{member["agent"]}/members/shop_zk-*-{member["id"]}') or [None])[0]

    def pid(self, member):
        with open(self.directory(member) + '/process.json') as file:
            return json.load(file)['pid']

    def servers(self, role):
        return {one['id']: one['pid'] for one in self.c.of_role(role)}

    def apply(self, members=3, replace_after=600):
        with open(self.file, 'w') as file:
            file.write(f'id: {NAME}\nmem: 128Mi\n'
                       f'ensemble: {{members: {members}, replaceAfterSeconds: {replace_after}}}\n')
        self.c.run('validate', self.file)
        return self.c.run('apply', self.file)

    def wrong_sizes_are_rejected(self):
        for count, why in (('2', 'must be 1, 3, 5'), ('5', '5 members need as many agents, and there are 4')):
            out = self.c.run('ensemble', 'create', NAME, '--members', count, check=False)
            expect(f'{count} members: {out.stderr}', (out.returncode != 0, why in out.stderr), (True, True))

    def it_is_created_and_has_a_name(self):
        out = self.c.run('ensemble', 'create', NAME, '--mem', '128Mi').stdout
        members = self.show()['members']
        expect(f'roles in {out}', sorted(one['role'] for one in members), ['follower', 'follower', 'leader'])
        expect('agents', len({one['agent'] for one in members}), 3)
        expect('a second one', self.c.run('ensemble', 'create', NAME, check=False).returncode, 1)
        for name in ('member.json', 'peer.pem'):
            expect(f'who may read {name}', os.stat(f'{self.directory(members[0])}/{name}').st_mode & 0o077, 0)
        host, port = members[0]['address'].split(':')
        peer = subprocess.run(['openssl', 's_client', '-connect', f'{host}:{members[0]["metrics_port"] - 1}'],
                              input='', capture_output=True, text=True, timeout=20, check=False)
        expect(f'TLS at the peer port beside {port}', 'Synod ensemble' in peer.stdout, True)
        expect('status', f'ensemble {NAME}: Healthy, 3/3 voters' in self.c.run('status').stdout, True)
        expect('explain', json.loads(self.c.run('explain', NAME, '-o', 'json').stdout)['name'], NAME)
        out = self.c.run('ensemble', 'adopt', 'core', check=False)
        expect(f'adopt: {out.stderr}', (out.returncode, 'adoption was removed' in out.stderr), (2, True))
        self.apply()
        expect('the plan of the same', self.c.run('plan', self.file, check=False).returncode, 0)

        def address():
            with contextlib.suppress(OSError):
                found = ask(('127.0.0.1', self.c.base_port + 49), 'zk.shop.synod')[1]
                return found and four_letter_word(f'{found[0]}:2181', 'ruok') == 'imok' and f'{found[0]}:2181'
        self.writer = Writer(wait_for('its name', address))

    def it_obeys_the_quota(self):
        self.c.run('quota', '/shop', 'mem=500')

        def refused(*words):
            out = self.c.run(*words, check=False)
            return out.returncode != 0 and 'of its 500' in out.stderr
        wait_for('the quota to count', lambda: '384' in self.c.run('quota', '/shop').stdout)
        expect('a second one', refused('ensemble', 'create', 'shop/more', '--members', '1', '--mem', '128Mi'), True)
        with open(self.file, 'w') as file:
            file.write(f'id: {NAME}\nmem: 256Mi\nensemble: {{members: 3}}\n')
        expect('larger members', refused('apply', self.file), True)
        self.c.run('quota', '/shop', 'mem=100')
        self.apply()  # what does not grow is accepted
        self.c.run('quota', '/shop', 'mem=384')  # full: members must still be replaced in the later steps

    def a_restart_takes_one_member_at_a_time(self):
        members = self.healthy()
        before = [self.pid(one) for one in members]
        follower = next(one for one in members if one['role'] == 'follower')
        with frozen(self.pid(follower)):
            wait_for('the hanging member', lambda: self.show()['state'] == 'Degraded')
            self.c.run('ensemble', 'restart', NAME, '--timeout', '3s', check=False)
            expect('while one is away, the others', [self.pid(one) for one in members], before)
            for pid in self.servers('services').values():  # the next scheduler continues
                os.kill(pid, signal.SIGKILL)
        self.healthy('all restarted', lambda now: not {self.pid(one) for one in now} & set(before))

    def it_shrinks_and_grows(self):
        self.c.run('ensemble', 'scale', NAME, '1')
        self.writer.progresses()
        self.c.run('ensemble', 'scale', NAME, '3')
        expect('new ids', sorted(one['id'] for one in self.show()['members'])[1:], [4, 5])
        wait_for('the old data is deleted', lambda: len(glob.glob(f'{self.c.directory}/a?/members/*')) == 3)

    def a_drain_moves_its_member_first(self):
        members = self.healthy()
        old = next(one for one in members if one['role'] == 'leader')
        self.writer.progresses()
        session = self.writer.client.client_id[0]
        self.c.run('drain', old['agent'])
        now = self.show()['members']
        # Not by their roles: the leader has just changed, and the scheduler may have asked them meanwhile.
        expect(f'voters after the drain: {now}', self.writer.voters(), sorted(one['id'] for one in now))
        expect('their number, and the old agent', (len(now), old['agent'] in [one['agent'] for one in now]), (3, False))
        self.healthy('the new members', lambda after: [one['id'] for one in after] == [one['id'] for one in now])
        # No agent is left for a second one.
        out = self.c.run('drain', now[0]['agent'], '--timeout', '3s', check=False)
        expect(f'the second drain: {out.stdout}', (out.returncode, self.show()['state'], serves(now[0])),
               (4, 'Pending', True))
        out = self.c.run('explain', NAME).stdout
        expect(f'the reason in {out}', 'waits for an agent without a member: ' in out, True)
        expect('the health of the cluster', self.c.status()['health']['ok'], False)
        self.c.run('drain', '--off', now[0]['agent'])
        self.healthy('the same members', lambda after: [one['id'] for one in after] == [one['id'] for one in now])
        self.c.run('drain', '--off', old['agent'])
        self.writer.progresses()
        expect('the session', self.writer.client.client_id[0], session)

    def members_return_without_a_master(self):
        members = self.healthy()
        with frozen(*self.servers('master').values(), *self.servers('services').values()):
            for victims in (members[:1], members):
                pids = [self.pid(one) for one in victims]
                for pid in pids:
                    os.kill(pid, signal.SIGKILL)
                wait_for('the restart', lambda some=victims, old=pids: all(
                    self.pid(one) not in old and serves(one) for one in some), timeout=10)
                self.writer.progresses()
            # As after a power cut: the agents start again and find nothing running.
            for pid in [*self.servers('agent').values(), *map(self.pid, members)]:
                os.kill(pid, signal.SIGKILL)
            self.writer.progresses()
        self.healthy()

    def a_member_outlives_its_agent_and_its_task(self):
        member = self.healthy()[0]
        pid, agent = self.pid(member), self.servers('agent')[member['agent']]
        os.kill(agent, signal.SIGKILL)
        wait_for('the next agent', lambda: self.servers('agent')[member['agent']] not in (agent, 0, None))
        self.c.run('kill', member['app'])
        wait_for('its task again', lambda: ' running ' in self.c.run('ps', member['app'], check=False).stdout)
        expect('its process', self.pid(member), pid)
        os.kill(pid, signal.SIGKILL)
        wait_for('the restart by that agent', lambda: self.pid(member) != pid and serves(member))

    def a_lost_disk_is_refilled(self):
        member = self.healthy()[1]
        pid = self.pid(member)
        with frozen(pid):
            shutil.rmtree(self.directory(member) + '/data')
            os.kill(pid, signal.SIGKILL)
        self.healthy('its vote', lambda now: self.pid(member) != pid and serves(member))

    def a_damaged_disk_is_repaired(self):
        member = self.healthy()[0]
        pid = self.pid(member)
        self.writer.progresses()
        with frozen(pid):
            with open(min(glob.glob(self.directory(member) + '/data/log/segment-*')), 'r+b') as log:
                log.seek(log.read().index(b'/writes/w'))
                log.write(b'damage')
            expect('verify', self.c.run('data', 'verify', '--dir', self.directory(member) + '/data',
                                        check=False).returncode, 1)
            os.kill(pid, signal.SIGKILL)
        self.healthy('its vote', lambda now: self.pid(member) != pid and serves(member))

    def a_gone_machine_is_replaced_at_once(self, is_unreachable=False):
        old = self.healthy()[0]
        self.gone_agent = old['agent']
        with frozen(self.pid(old), self.servers('agent')[old['agent']]):
            wait_for('the master to miss it', lambda: not is_unreachable or any(
                agent['state'] == 'unreachable' for agent in self.c.status()['agents']), timeout=60, interval=0.5)
            self.c.run('drain', '--gone', old['agent'], timeout=120)
            self.healthy('its replacement', lambda now: old['id'] not in [one['id'] for one in now])
            self.writer.progresses()

    def a_removed_dead_machine_is_replaced_at_once(self):
        self.a_gone_machine_is_replaced_at_once(is_unreachable=True)

    def a_taken_port_is_reported_and_left(self):
        member = self.healthy()[2]
        host, port = member['address'].split(':')
        with socket.socket() as thief:
            thief.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)

            def bound():
                with contextlib.suppress(OSError):
                    thief.bind((host, int(port)))
                    thief.listen()
                    return True
            with frozen(self.servers('agent')[member['agent']]):
                os.kill(self.pid(member), signal.SIGKILL)
                wait_for('its port', bound)
            wait_for('the cause', lambda: 'coordinator.log' in self.c.run('ensemble', 'show', NAME).stdout,
                     interval=0.2)
            self.apply(replace_after=5)
            self.healthy('its replacement', lambda now: member['id'] not in [one['id'] for one in now])
        self.apply()

    def a_silent_machine_is_replaced(self):
        self.apply(replace_after=5)
        members = self.healthy()
        with frozen(*map(self.pid, members[:2])):
            wait_for('no quorum', lambda: self.show()['state'] == 'Failed', interval=0.2)
            expect('the members without a quorum', len(self.show()['members']), 3)
        self.healthy()
        old = self.healthy()[0]
        with frozen(self.pid(old), self.servers('agent')[old['agent']]):
            self.healthy('its replacement', lambda now: old['id'] not in [one['id'] for one in now])
            self.writer.progresses()
        wait_for('the returned member is deleted', lambda: self.directory(old) is None, timeout=60)
        self.apply()

    def a_hanging_member_is_killed(self):
        member = self.healthy()[0]
        pid = self.pid(member)
        wait_for('a probe', lambda: int(
            four_letter_word(member['address'], 'mntr').split('zk_uptime')[1].split()[0]) > 7000, interval=0.5)
        with frozen(pid):
            wait_for('its restart', lambda: self.pid(member) != pid, timeout=60, interval=0.5)
        self.healthy()

    def it_survives_down_and_up(self):
        self.c.run('down')
        expect('what runs after down', self.c.processes_left(), [])
        self.c.up()
        self.healthy()
        self.c.run('ensemble', 'restart', NAME)

    def it_is_deleted_only_with_wipe(self):
        self.writer.finish()
        expect('without --wipe', '--wipe' in self.c.run('ensemble', 'delete', NAME, check=False).stderr, True)
        members = self.show()['members']
        self.c.run('ensemble', 'delete', '--wipe', *['--force'] * bool(self.gone_agent), NAME)
        expect('members that serve', [one for one in members if serves(one)], [])
        wait_for('its data and tasks to go', lambda: 'member-' not in self.c.run('ps').stdout and all(
            f'/{self.gone_agent}/' in path for path in glob.glob(f'{self.c.directory}/a?/members/*')))


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--slow', action='store_true')
    parser.add_argument('--only')
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, agents=4, services=1) as cluster:
        logging.basicConfig(filename=f'{cluster.directory}/logs/kazoo.log', level=logging.INFO,
                            format='%(asctime)s %(message)s')
        all_of = Ensembles(cluster)
        steps = [all_of.a_restart_takes_one_member_at_a_time, all_of.it_shrinks_and_grows, all_of.it_obeys_the_quota,
                 all_of.a_drain_moves_its_member_first, all_of.a_member_outlives_its_agent_and_its_task,
                 all_of.a_lost_disk_is_refilled, all_of.a_damaged_disk_is_repaired,
                 all_of.a_taken_port_is_reported_and_left, all_of.a_silent_machine_is_replaced,
                 all_of.members_return_without_a_master, *[all_of.a_hanging_member_is_killed] * options.slow,
                 all_of.it_survives_down_and_up,
                 all_of.a_gone_machine_is_replaced_at_once if options.slow
                 else all_of.a_removed_dead_machine_is_replaced_at_once]
        steps = [step for step in steps if not options.only or step.__name__ in options.only.split(',')]
        for step in (all_of.wrong_sizes_are_rejected, all_of.it_is_created_and_has_a_name, *steps,
                     all_of.it_is_deleted_only_with_wipe):
            try:
                step()
            except Failed as failure:
                raise Failed(f'{step.__name__}: {failure}; {all_of.show()}') from failure
            print(f' {step.__name__.replace("_", " ")}', flush=True)
    print('managed_ensembles: ok')


if __name__ == '__main__':
    main()
