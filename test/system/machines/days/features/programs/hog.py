"""hog.py SECONDS: writes as fast as it can, and prints how many bytes of keys and of znodes it has got."""
import concurrent.futures
import contextlib
import sys
import time

from coordinators import Etcd, encoded, zookeeper
from kazoo.exceptions import KazooException

VALUE, NAMES = 'x' * 100_000, 200


def stored_by(write):
    stored, end = set(), time.monotonic() + int(sys.argv[1])
    while time.monotonic() < end:
        for number in range(NAMES):
            with contextlib.suppress(OSError, KazooException):
                if time.monotonic() < end:
                    write(f'/hog/{number}')
                    stored.add(number)
    return len(stored) * len(VALUE)


def put_key(name):
    etcd.call('kv/put', key=encoded(name), value=encoded(VALUE))


def put_znode(name):
    client.ensure_path(name)
    client.set(name, VALUE.encode())


etcd, client = Etcd(), zookeeper(20)
with concurrent.futures.ThreadPoolExecutor() as pool:
    print('stored', *pool.map(stored_by, (put_key, put_znode)))
