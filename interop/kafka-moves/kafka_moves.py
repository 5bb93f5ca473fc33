#!/usr/bin/env python3
"""Kafka writes and reads on three Apache ZooKeepers; `synod mirror` takes them over, and coordinators serve at their
addresses. No message is lost, and no broker loses its session."""
import contextlib
import logging
import os
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, '..', 'mirror'), os.path.join(HERE, '..', 'kafka')]
from apache import DEBIAN, ApacheEnsemble, Failed, classpath  # noqa: E402
from brokers import Brokers, Messages  # noqa: E402
from kafka.errors import KafkaError  # noqa: E402
from kazoo.client import KazooClient  # noqa: E402
from kazoo.exceptions import KazooException  # noqa: E402
from scenario import Mirror, Successors, demand, take_over  # noqa: E402

SKIPPED = 77
SESSION_TIMEOUT_MS = 18_000  # Kafka's default


def sessions_of(addresses):
    """The session of each broker, and how often a controller was elected."""
    client = KazooClient(','.join(addresses), timeout=10)
    client.start(timeout=60)
    try:
        owners = {i: client.get(f'/brokers/ids/{i}')[1].ephemeralOwner for i in client.get_children('/brokers/ids')}
        return owners, client.get('/controller_epoch')[0]
    finally:
        client.stop()
        client.close()


def run(synod, stack):
    ensemble = stack.enter_context(ApacheEnsemble(DEBIAN))
    ensemble.mirrors = []
    brokers = Brokers(','.join(ensemble.addresses), count=2, session_timeout_ms=SESSION_TIMEOUT_MS)
    data = os.path.join(ensemble.directory, 'synod')
    successors = Successors(synod, ensemble, data)
    # Entered after the brokers, and ended after them: they leave in order.
    stack.callback(lambda: successors.__exit__(None, None, None))
    stack.enter_context(brokers)
    brokers.create_topic('orders')
    with Messages(brokers, 'orders') as messages:
        messages.go_on(200)
        mirror = Mirror(ensemble, synod, '--zk', ','.join(ensemble.addresses), '--to', data)
        mirror.wait_for('following the leader')
        messages.go_on(200)
        mirror.process.terminate()
        mirror.end()
        before, calm = sessions_of(ensemble.addresses), messages.slowest_since()
        take_over(ensemble, synod, data, apart=False)
        successors.__enter__()
        messages.go_on(200)
        # Work that needs the coordination service.
        brokers.create_topic('letters')
        after = sessions_of(ensemble.addresses)
        demand(after == before, f'sessions or controller were {before}, are {after}')
        print(f'   sessions and controller stay; slowest acknowledgement {messages.slowest_since() * 1000:.0f} ms, '
              f'{calm * 1000:.0f} ms before')
    print(f'   {messages.verdict()} messages acknowledged, all read')


def main():
    for name in ('kazoo', 'kafka'):
        logging.getLogger(name).setLevel(logging.CRITICAL)
    found, why = classpath(DEBIAN)
    if found is None:
        print(f'   skipped: {why}')
        return SKIPPED
    try:
        with contextlib.ExitStack() as stack:
            run(os.path.abspath(os.environ.get('SYNOD', 'build/synod')), stack)
    except (Failed, KafkaError, KazooException) as failure:
        print(f'kafka-moves: {type(failure).__name__}: {failure}', file=sys.stderr)
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
