"""Plays one day on a rig, and collects what the judges find."""
import concurrent.futures
import functools
import math
import re
import time

from cluster import Failed
from machines import faults, prometheus
from machines.checks import demand, eventually
from machines.clients import Client, ZooKeeper, fetch
from machines.days import availability, judges, plan, workloads
from machines.days.commands import COMMANDS
from machines.days.features import FEATURE_OF, FEATURES
from machines.days.heartbeats import Heartbeats
from machines.days.register import Register
from machines.webhook import Webhook

COMMAND_SECONDS = 75  # then the operator interrupts it
CONVERGENCE_SECONDS = 150
INSIST_SECONDS = 60
CRASHES = {code for number in judges.CRASH_SIGNALS for code in (-number, 128 + number)}


class Day:
    def __init__(self, rig, judges_alerts, is_verbose):
        self.rig, self.judges_alerts, self.heartbeats = rig, judges_alerts, Heartbeats()
        self.features, self.stores = {}, {}  # by their names
        self.placed = {}  # the roles as the round began
        self.log, self.is_verbose = [], is_verbose
        self.round = ''  # its steps
        self.violations = {}  # "JUDGE: TEXT": the steps of the round
        self.clients = {}  # by service and node
        self.leaving, self.removed = set(), set()  # nodes
        self.drained = set()  # their names
        self.replaced = set()  # processes that must end
        self.project_tasks, self.recreated = set(), set()  # as the round began, and those that must end
        self.may_be_down = set()  # services
        self.afterwards = []  # what is typed at the end of the round, and by whom
        self.command_seconds = COMMAND_SECONDS
        self.given_up_since, self.has_restored = {}, False  # the first by store
        self.webhook, self.masters_off_at = Webhook(), -math.inf
        self.outages = {}  # not judged yet: a client's error, by when it began

    def note(self, text):
        self.log.append(f'{time.strftime("%T")} {text.strip()}'.replace('\n', '\n' + 12 * ' '))
        if self.is_verbose:
            print(self.log[-1])

    def report(self, judge, text):
        if f'{judge}: {text}' not in self.violations:
            self.note(f'VIOLATION {judge}: {text}')
            self.violations[f'{judge}: {text}'] = self.round

    def members(self):
        return [node for node in self.rig.nodes if node not in self.removed]

    # ---- clients and operators

    def put(self, service, node, value):
        prefix = self.stores[service].prefix if service in self.stores else '/get'
        answer = fetch(node, f'{service}.example.com', f'{prefix}/put?{value}')
        if answer != service:
            self.note(f'a request for {service} at {node} was answered by {answer!r}')
            raise Failed(f'{service} at {node} answers {answer!r}')

    def read(self, service):
        if service == 'zookeeper':
            return self.zookeeper.all()
        return self.stores[service].read(self.members()[0])

    def add_clients(self, service):
        self.clients |= {(service, node): Client(functools.partial(self.put, service, node), 2)
                         for node in self.rig.nodes}

    def add_store(self, name, store):
        self.stores[name] = store
        self.add_clients(name)

    def acknowledged(self, service, until=math.inf):
        until = min(until, self.given_up_since.get(service, math.inf))
        return [value for (name, _), client in self.clients.items() if name == service
                for value, at in client.acknowledged.copy().items() if at < until]

    def give_up(self, service, since):
        """Before a restore, which may choose any node."""
        self.given_up_since[service] = min(self.given_up_since.get(service, math.inf), since)
        for node in self.rig.nodes if service == 'db' else []:
            self.settings['db_node'].write(node.address, since, None, succeeded=False)

    def forget_what_was_given_up(self):
        for (service, _), client in self.clients.items():
            for value, at in client.acknowledged.copy().items():
                if at >= self.given_up_since.get(service, math.inf):
                    del client.acknowledged[value]
        self.has_restored |= bool(self.given_up_since)
        self.given_up_since = {}

    def type(self, command, user='root', **settings):
        """Whether it succeeds."""
        begin = time.monotonic()
        out = self.rig.laptop.attempt(f'exec {command}', user, self.command_seconds)
        for name, value in settings.items():
            self.settings[name].write(value, begin, time.monotonic(), out.returncode == 0)
        said = '\n'.join((out.stdout + out.stderr).splitlines()[-4:])
        self.note(f'{user}$ {command} -> {out.returncode} after {time.monotonic() - begin:.1f} s\n{said}')
        if out.returncode in CRASHES:
            self.report('crash', f'{command} -> {out.returncode}')
        return out.returncode == 0

    def insist(self, command, user='root', within=INSIST_SECONDS):
        self.wait('convergence', lambda: demand(self.type(command, user), f'{command} fails'), within)

    def remove_volume(self, name, user='root'):
        for agent in {one['agent'] for one in self.rig.ask('volume ls')['volumes'] if one['name'] == name}:
            self.insist(f'synod volume rm {name} --agent {agent} --yes', user)

    # ---- the day

    def set_up(self, features):
        self.rig.up(control=4, flags='--replace-after 30s', flat='address' in features)
        for node in self.rig.nodes if 'address' in features else []:
            node.shell('systemctl enable --now synod-ingress; sync -f /')
        self.super_user = self.rig[1].read('/etc/synod/joined.super').strip()
        self.prometheus = prometheus.Prometheus(self.rig, 10) if self.judges_alerts else None
        self.heartbeats.listen()
        self.rig.synod(f'alerts enable {self.webhook.listen(self.rig)} --delay {judges.WEBHOOK_DELAY_SECONDS}s')
        self.zookeeper = ZooKeeper(self.rig)
        workloads.deploy(self.rig)
        self.settings = {'web': Register(3), 'db': Register(1), 'version': Register('0'),
                         'db_node': Register(self.heartbeats.running('db', 0)[0].address)}
        self.add_clients('web')
        self.add_store('db', workloads.Store('/shop/db', prefix=''))
        self.add_store('store', workloads.Store('/pay/till/store'))
        self.clients['zookeeper', None] = Client(self.zookeeper.put, 0.5)
        eventually(lambda: judges.clients_work(self, 0))
        for name in features:
            self.features[name] = FEATURES[name](self)
            eventually(lambda: judges.clients_work(self, 0))
        self.watchers = [Client(lambda _: judges.status_tells_the_truth(self)),
                         Client(lambda _: judges.note_outages(self))]
        if self.prometheus:
            eventually(lambda: demand(self.prometheus.query('master_elected == 1'), 'no master is scraped'), 120)
            self.watchers.append(Client(lambda _: judges.somebody_is_told(self)))

    def roles(self):
        status, names = self.rig.ask('status'), {node.address: str(node) for node in self.rig.nodes}
        roles = {re.search(r'(\w+)\.\d+$', task['name'])[1]: task['agent'] for task in status['tasks']
                 if task['state'] == 'TASK_RUNNING' and not task['name'].startswith('market')}
        roles.update({role: names[one['address'].partition(':')[0]] for role in ('master', 'scheduler')
                      for one in status[f'{role}s'] if one['leader']})
        demand({'db', 'store', 'single', 'worker', 'master', 'scheduler'} <= set(roles), f'status names only {roles}')
        self.project_tasks = workloads.project_tasks(status)
        roles['free'] = [name for name in map(str, self.members()) if name not in (roles['db'], roles['store'])][-1]
        for feature in self.features.values():
            roles.update(feature.roles())
        return roles

    def operate(self, verb, words):
        if verb in COMMANDS:
            return COMMANDS[verb](self, *words)
        return getattr(self.features[FEATURE_OF[verb]], verb.replace('-', '_'))(*words)

    def inject(self, verb, words):
        if verb in ('reboot', 'crash', 'close') and not all(
                one.is_on() and not one.stalled for one in faults.named(self.rig, words[0])):
            return self.note(f'nobody can log in for: {verb}')
        faults.FAULTS[verb](self.rig, *words)

    def take_steps(self, steps):
        """Returns the verbs that have failed, with their words."""
        roles, begin, futures = eventually(self.roles), time.monotonic(), []
        self.placed = roles
        taken, web_instances = [], len(self.heartbeats.running('web'))
        with concurrent.futures.ThreadPoolExecutor(1) as hardware, concurrent.futures.ThreadPoolExecutor(16) as people:
            for second, verb, words in steps:
                time.sleep(max(0, begin + second - time.monotonic()))
                roles.update({'job': str(node) for one in self.heartbeats.running('job') for node in self.rig.nodes
                              if node.address == one.address})
                words = [re.sub(r'@(\w+)', lambda found: roles.get(found[1], found[0]), word) for word in words]
                self.note(' '.join([verb, *words]))
                taken.append((time.monotonic(), verb, words))
                futures.append(hardware.submit(self.inject, verb, words) if verb in faults.FAULTS else
                               people.submit(self.operate, verb, words))
        failed = [(verb, words) for (_, verb, words), future in zip(taken, futures) if future.result() is False]
        availability.judge(self, taken, web_instances)
        for feature in self.features.values():
            feature.judge(taken)
        return failed

    def wait(self, judge, does, within=CONVERGENCE_SECONDS):
        try:
            return eventually(does, within, 2)
        except Failed as error:
            raise Failed(f'{judge}: {error}') from None

    def end_maintenance(self):
        """A drain that failed may never have begun."""
        for agent in self.rig.ask('nodes')['agents']:
            if agent['drain'] and agent['name'] in self.drained and self.type(f'synod drain --off {agent["name"]}'):
                self.drained.remove(agent['name'])
        judges.has_converged(self)
        self.drained.clear()

    def end_half_done_restore(self):
        """A restore whose node fails during the commit leaves its app stopped, and says so."""
        for app in self.rig.ask('ps')['apps'] if 'db' in self.given_up_since else []:
            if (app['name'], app['status']['state'], app['status']['reason']) == ('shop/db', 'Degraded', 'Suspended'):
                self.type('synod start shop/db', 'ann')

    def settle(self):
        """Operators undo only what they did themselves."""
        for feature in self.features.values():
            feature.recover()
        self.wait('convergence', lambda: (self.end_half_done_restore(), self.end_maintenance()))
        seen = self.wait('effect', lambda: judges.commands_had_their_effect(self), 60)
        for name, value in seen.items():
            self.settings[name].settle(value)
        if 'db' in self.may_be_down:
            self.afterwards.append(('synod start shop/db', 'ann'))
            self.settings['db'].settle(1)
        while self.afterwards:
            self.insist(*self.afterwards.pop())
        self.forget_what_was_given_up()
        now = time.monotonic()
        self.wait('convergence', lambda: judges.clients_work(self, now))
        for feature in self.features.values():
            feature.settle()
        self.wait('convergence', lambda: judges.clients_work(self, now))  # a backup may have been retried
        self.may_be_down.clear()
        self.wait('writes', lambda: judges.no_write_is_lost(self), 60)
        judges.no_server_has_crashed(self)
        judges.webhook_was_told(self)
        self.note('settled')

    def repeat(self, verb, words):
        """Alone and in a healthy cluster, where neither a fault nor another command excuses a failure."""
        step, self.placed = ' '.join([verb, *words]), eventually(self.roles)
        if reason := judges.reason_to_fail(self, verb, words):
            return self.note(f'not again: {step}, for {reason}')
        self.note(f'again: {step}')
        self.command_seconds = CONVERGENCE_SECONDS  # a long job may have to wait for its scheduled run
        try:
            eventually(lambda: demand(self.operate(verb, words), 'it fails'), INSIST_SECONDS, 2)
        except Failed as error:
            self.report('repetition', f'{step} in the repaired cluster: {error}')
        self.command_seconds = COMMAND_SECONDS
        self.settle()

    def play_round(self, steps):
        failed = self.take_steps(steps)
        self.settle()
        for verb, words in failed:
            self.repeat(verb, words)

    def play(self, steps):
        try:
            self.set_up(plan.features(steps))
            for self.round, parsed in zip(steps.split('|'), plan.parse(steps)):
                begin = time.monotonic()
                try:
                    self.play_round(parsed)
                finally:
                    judges.nothing_ran_twice(self, begin)
            self.round = steps
            for client in (*self.watchers, *self.clients.values()):
                demand(client.is_alive(), 'test: a client has crashed')
                client.done.set()
            for feature in reversed(self.features.values()):
                feature.remove()
            set_aside = judges.set_aside_by_restores(self)
            workloads.remove(self.rig)
            self.wait('leftovers', lambda: judges.nothing_is_left(self, set_aside), 60)
            for feature in self.features.values():
                feature.finish()
        except Failed as error:
            judge, _, text = str(error).partition(': ')
            self.report(judge, text)
            self.note(self.rig.laptop.attempt('set +e; synod status; synod nodes; synod ps; synod volume ls').stdout)
