"""A task's clients of the coordinators."""
import base64
import http.client
import json

from kazoo.client import KazooClient

HOST = 'local.coordinators.synod'


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def zookeeper(session_seconds):
    client = KazooClient(f'{HOST}:2181', timeout=session_seconds,
                         connection_retry={'max_tries': -1, 'delay': 0.5, 'backoff': 1})
    client.start(600)
    return client


class Etcd:
    """Like a gRPC client, it keeps its connection until the other side ends it."""

    def __init__(self):
        self.connection = http.client.HTTPConnection(HOST, 2379, timeout=120)

    def call(self, path, **body):
        try:
            self.connection.request('POST', f'/v3/{path}', json.dumps(body))
            response = self.connection.getresponse()
            answer = json.load(response)
        except (OSError, ValueError, http.client.HTTPException) as error:
            self.connection.close()
            raise OSError(0, repr(error)) from None
        if response.status != 200 or 'error' in answer:
            raise OSError(response.status, answer)
        return answer
