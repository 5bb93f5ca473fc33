"""holder.py OBSERVER: holds locks of its own, and competes for one more, in each protocol.

Each write that succeeds only for the holder is reported, with the lock's fencing token.
"""
import contextlib
import json
import os
import socket
import sys
import threading
import time

from coordinators import Etcd, encoded, zookeeper
from kazoo.exceptions import KazooException, NodeExistsError

OWN_SECONDS, CONTENDED_SECONDS = 25, 10
ETCD_CLIENTS = 6  # so that each coordinator is likely to have one


def report(lock, token, begin):
    with socket.socket(type=socket.SOCK_DGRAM) as sender:
        sender.sendto(json.dumps([lock, int(token), begin, time.monotonic()]).encode(), (sys.argv[1], 7001))


def hold_key(name, seconds):
    etcd, lease, key = Etcd(), None, encoded(f'/pay/locks/{name}')
    while not time.sleep(2):
        with contextlib.suppress(OSError):
            if not lease or int(etcd.call('lease/keepalive', ID=lease)['result'].get('TTL', 0)) <= 0:
                lease = etcd.call('lease/grant', TTL=seconds)['ID']
            put, begin = [{'request_put': {'key': key, 'lease': lease, 'prev_kv': True}}], time.monotonic()
            answer = etcd.call('kv/txn', compare=[{'key': key, 'target': 'LEASE', 'lease': lease}], success=put)
            if answer.get('succeeded'):
                report(f'etcd {name}', answer['responses'][0]['response_put']['prev_kv']['create_revision'], begin)
            else:
                etcd.call('kv/txn', compare=[{'key': key, 'target': 'CREATE', 'create_revision': 0}], success=put)


def hold_znode(name, seconds):
    client, path = zookeeper(seconds), f'/pay/locks/{name}'
    while not time.sleep(2):
        with contextlib.suppress(OSError, KazooException):
            with contextlib.suppress(NodeExistsError):
                client.create(path, ephemeral=True, makepath=True)
            begin, stat = time.monotonic(), client.set(path, b'')
            if stat.ephemeralOwner == (client.client_id or [None])[0]:
                report(f'zookeeper {name}', stat.czxid, begin)


for hold, count in (hold_key, ETCD_CLIENTS), (hold_znode, 1):
    for lock in ('contended', CONTENDED_SECONDS), *((os.urandom(4).hex(), OWN_SECONDS) for _ in range(count)):
        threading.Thread(target=hold, args=lock).start()
