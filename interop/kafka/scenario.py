#!/usr/bin/env python3
"""Kafka lives on three coordinators: the leading one falls, then the controlling broker, and no message is lost."""
import json
import logging
import sys
import time

from brokers import Brokers, Messages  # finds ensemble.py
from ensemble import Coordinators, Failed, demand, wait_for
from kafka import KafkaConsumer, KafkaProducer
from kafka.admin import ACLOperation, ResourceType
from kafka.errors import KafkaError, TopicAuthorizationFailedError
from kazoo.exceptions import KazooException, NoAuthError
from tree import Tree

LOGIN = ('kafka', 'opens the tree')
LOGINS = 'Server {{ org.apache.zookeeper.server.auth.DigestLoginModule required user_{}="{}"; }};\n'


def refused(act):
    """Whether Kafka's access lists forbid it."""
    try:
        act()
        return False
    except TopicAuthorizationFailedError:
        return True


def write(brokers, user, topic):
    # An idempotent producer would be refused before it comes to the topic.
    producer = KafkaProducer(**brokers.as_user(user), acks='all', enable_idempotence=False)
    try:
        producer.send(topic, b'from ' + user.encode()).get(timeout=30)
    finally:
        producer.close()


def read(brokers, user, topic):
    consumer = KafkaConsumer(topic, **brokers.as_user(user), group_id=None, auto_offset_reset='earliest')
    try:
        deadline = time.monotonic() + 30
        while not consumer.poll(timeout_ms=500):
            demand(time.monotonic() < deadline, f'{user} reads nothing')
    finally:
        consumer.close()


class BrokersTree(Tree):
    """What the brokers keep in the coordination service, seen by somebody who did not log in."""

    def sessions(self):
        """Each broker's session, and the controller with how often there was a new one."""
        children = self.client.retry(self.client.get_children, '/brokers/ids')
        return {i: self.get(f'/brokers/ids/{i}')[1].ephemeralOwner for i in children}, self.get('/controller_epoch')[0]

    def controller(self):
        return json.loads(self.get('/controller')[0])['brokerid']

    def is_closed(self):
        """Strangers may look at topics, change nothing, and not even look at passwords."""
        self.get('/brokers/topics/orders')
        for act in (lambda: self.client.create('/brokers/topics/mine', b''),
                    lambda: self.client.set('/controller', b''),
                    lambda: self.client.delete('/brokers/topics/orders', recursive=False),
                    lambda: self.client.get('/config/users/ann')):
            try:
                act()
                return False
            except NoAuthError:
                pass
        return True


def set_up(brokers):
    for user in ('ann', 'bob'):
        brokers.add_user(user, f'{user} 1234')
    brokers.create_topic('orders')
    brokers.allow('ann', ResourceType.TOPIC, 'orders', ACLOperation.WRITE)
    brokers.allow('bob', ResourceType.TOPIC, 'orders', ACLOperation.READ)
    brokers.allow('bob', ResourceType.GROUP, 'readers-of-orders', ACLOperation.READ)


def run(coordinators, brokers):
    set_up(brokers)
    demand(refused(lambda: write(brokers, 'bob', 'orders')), 'bob, who may read, writes')
    demand(refused(lambda: read(brokers, 'ann', 'orders')), 'ann, who may write, reads')
    with BrokersTree(coordinators.addresses) as tree, Messages(brokers, 'orders', 'ann', 'bob') as messages:
        demand(tree.is_closed(), 'a stranger changes the tree or reads passwords')
        messages.go_on(200)
        before, calm = tree.sessions(), messages.slowest_since()

        coordinators.kill_leader()
        # Work that needs the coordination service at once.
        brokers.create_topic('letters')
        brokers.allow('bob', ResourceType.TOPIC, 'letters', ACLOperation.WRITE)
        wait_for('bob writes letters', lambda: not refused(lambda: write(brokers, 'bob', 'letters')))
        messages.go_on(200)
        demand(tree.sessions() == before, f'sessions or controller were {before}, are {tree.sessions()}')
        print(f'   leading coordinator killed: sessions and controller stay; slowest acknowledgement '
              f'{messages.slowest_since() * 1000:.0f} ms, {calm * 1000:.0f} ms before')

        fallen = tree.controller()
        brokers.processes[fallen - 1].kill()
        brokers.processes[fallen - 1].wait()
        wait_for('another broker controls', lambda: tree.client.exists('/controller') and tree.controller() != fallen)
        messages.go_on(200)
        brokers.relaunch(fallen - 1)
        wait_for('the broker is back', lambda: len(tree.sessions()[0]) == brokers.count, timeout=120)
        messages.go_on(200)
        print(f'   controlling broker killed: another one controls; slowest acknowledgement '
              f'{messages.slowest_since() * 1000:.0f} ms')
    print(f'   {messages.verdict()} messages acknowledged, all read')
    demand(brokers.forbid('ann', ResourceType.TOPIC, 'orders') == 1, 'ann had another number of rules')
    wait_for('ann is refused', lambda: refused(lambda: write(brokers, 'ann', 'orders')))


def main():
    logging.getLogger('kazoo').setLevel(logging.CRITICAL)
    coordinators = Coordinators(3)
    logins = coordinators.write('jaas.conf', LOGINS.format(*LOGIN))
    coordinators.extra = f'java.security.auth.login.config={logins}\n'
    try:
        with coordinators, Brokers(','.join(coordinators.addresses), login=LOGIN) as brokers:
            run(coordinators, brokers)
    except (Failed, KafkaError, KazooException) as failure:
        print(f'kafka: {type(failure).__name__}: {failure}', file=sys.stderr)
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
