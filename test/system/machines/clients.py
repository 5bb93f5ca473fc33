"""Clients outside the cluster. They remember what was acknowledged, and since when they fail."""
import http.client
import logging
import threading
import time
import uuid

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.handlers.threading import KazooTimeoutError

from cluster import Failed
from machines.checks import demand

logging.getLogger('kazoo').setLevel(logging.CRITICAL)


def fetch(machine, host, path='/', method='GET', port=80, timeout=5):
    connection = http.client.HTTPConnection(machine.address, port, timeout=timeout)
    try:
        connection.request(method, path, headers={'Host': host})
        response = connection.getresponse()
        body = response.read().decode(errors='replace')
    except (OSError, http.client.HTTPException) as error:
        raise Failed(f'{host} at {machine}: {error!r}') from None
    finally:
        connection.close()
    demand(response.status == 200, f'{host} at {machine}: {response.status} {body.strip()}')
    return body


class Client(threading.Thread):
    """Calls request(value) with ever new values."""

    def __init__(self, request, interval=1):
        super().__init__(daemon=True)
        self.request, self.interval, self.done = request, interval, threading.Event()
        self.acknowledged = {}  # value: when
        self.attempts = []  # when each began and ended, and whether it succeeded
        self.errors, self.failing_since = [], None
        self.start()

    def run(self):
        while not self.done.wait(self.interval):
            value, begin = uuid.uuid4().hex[:12], time.monotonic()
            try:
                self.request(value)
                self.acknowledged[value], self.failing_since = time.monotonic(), None
            except Failed as error:
                self.errors.append(str(error))
                self.failing_since = self.failing_since or time.monotonic()
            self.attempts.append((begin, time.monotonic(), self.failing_since is None))

    def works(self, since):
        demand(not self.failing_since and max(self.acknowledged.copy().values(), default=0) > since,
               f'a client fails: {self.errors[-1:]}')

    def stop(self):
        self.done.set()
        self.join()


class ZooKeeper:
    """With a user certificate, and the addresses of all nodes."""

    def __init__(self, rig, by_tls=True, timeout=20):
        own = f'{rig.laptop.root}/root/writer.pem'
        if by_tls:
            rig[1].shell('synod tls client writer --dir /etc/synod/ca')
            rig[1].copy('/etc/synod/ca/writer.pem', rig.laptop, '/root/writer.pem')
        self.client = KazooClient(','.join(f'{node.address}:2181' for node in rig.nodes), timeout=timeout,
                                  use_ssl=by_tls, ca=own, certfile=own, keyfile=own,
                                  connection_retry={'max_tries': -1, 'delay': 0.5, 'backoff': 1})
        self.last = None
        self.client.start(60)
        self.client.ensure_path('/writes')

    def call(self, name, path):
        # Each request restarts kazoo's ping timer, so a client that keeps sending never notices a dead server.
        demand(self.last is None or self.last.wait(5), 'ZooKeeper: an earlier request has no answer yet')
        try:
            self.last = answer = getattr(self.client, f'{name}_async')(path)
            return answer.get(timeout=5)
        except (KazooException, KazooTimeoutError) as error:
            raise Failed(f'ZooKeeper: {error!r}') from None

    def put(self, value):
        self.call('create', f'/writes/{value}')

    def all(self):
        self.call('sync', '/writes')
        return self.call('get_children', '/writes')
