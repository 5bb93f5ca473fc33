"""A framework that shows a token, written against the v1 scheduler API alone: it runs one task after another."""
import http.client
import json
import os
import ssl
import time
from typing import Any

from cluster import Failed

PATIENCE = 30.0


class Framework:
    def __init__(self, directory: str, master: str, token: str, role: str, certificate: str = '', **more: Any) -> None:
        """`more`: members of its FrameworkInfo."""
        self.context = ssl.create_default_context(cafile=os.path.join(directory, 'tls', 'authority.pem'))
        if certificate:
            self.context.load_cert_chain(os.path.join(directory, 'tls', certificate + '.pem'))
        self.master, self.token = master, token
        info = {'user': '', 'name': 'test', 'roles': [role], 'capabilities': [{'type': 'MULTI_ROLE'}], **more}
        self.info = info
        again = {'framework_id': more['id']} if 'id' in more else {}
        self.stream, answer = self.post({'type': 'SUBSCRIBE', 'subscribe': {'framework_info': info}, **again}, token)
        if answer.status != 200:
            raise Failed(f'SUBSCRIBE: {answer.status} {answer.read().decode()}')
        self.answer = answer
        self.stream_id = answer.getheader('Mesos-Stream-Id') or ''
        self.framework_id = ''
        self.heard: list[dict[str, Any]] = []
        self.rest = b''

    def close(self) -> None:
        self.stream.close()

    def post(self, call: dict[str, Any], token: str,
             stream_id: str = '') -> tuple[http.client.HTTPSConnection, http.client.HTTPResponse]:
        host, port = self.master.rsplit(':', 1)
        connection = http.client.HTTPSConnection(host, int(port), timeout=PATIENCE, context=self.context)
        headers = {'Content-Type': 'application/json', 'Accept': 'application/json'}
        if token:
            headers['Authorization'] = f'Bearer {token}'
        if stream_id:
            headers['Mesos-Stream-Id'] = stream_id
        connection.request('POST', '/api/v1/scheduler', json.dumps(call), headers)
        return connection, connection.getresponse()

    def call(self, call: dict[str, Any], token: str = '') -> tuple[int, str]:
        connection, answer = self.post({'framework_id': {'value': self.framework_id}, **call}, token or self.token,
                                       self.stream_id)
        try:
            return answer.status, answer.read().decode()
        finally:
            connection.close()

    def next_of(self, *kinds: str) -> dict[str, Any]:
        """The next event of these types; others are passed over."""
        deadline = time.monotonic() + PATIENCE
        while time.monotonic() < deadline:
            while b'\n' in self.rest:
                size, rest = self.rest.split(b'\n', 1)
                if len(rest) < int(size):
                    break
                event: dict[str, Any] = json.loads(rest[:int(size)])
                self.rest = rest[int(size):]
                if event['type'] == 'SUBSCRIBED':
                    self.framework_id = event['subscribed']['framework_id']['value']
                if event['type'] in kinds:
                    return event
            piece = self.answer.read1(65536)
            if not piece:
                break
            self.rest += piece
        raise Failed(f'no event of {kinds}')

    def ends(self) -> bool:
        """Whether the master ends the stream in time."""
        deadline = time.monotonic() + PATIENCE
        try:
            while self.answer.read1(65536):
                if time.monotonic() > deadline:
                    return False
        except TimeoutError:
            return False
        return True

    def run(self, task_id: str, command: str, user: str) -> dict[str, Any]:
        """Launches a task; its last update."""
        offer = self.next_of('OFFERS')['offers']['offers'][0]
        how: dict[str, Any] = {'value': command, 'shell': True, **({'user': user} if user else {})}
        amounts = [{'name': name, 'type': 'SCALAR', 'scalar': {'value': value},
                    'allocation_info': offer['allocation_info']} for name, value in (('cpus', 0.1), ('mem', 32.0))]
        task = {'name': task_id, 'task_id': {'value': task_id}, 'agent_id': offer['agent_id'], 'command': how,
                'resources': amounts}
        self.call({'type': 'ACCEPT', 'accept': {
            'offer_ids': [offer['id']], 'filters': {'refuse_seconds': 0.1},
            'operations': [{'type': 'LAUNCH', 'launch': {'task_infos': [task]}}]}})
        while True:
            status: dict[str, Any] = self.next_of('UPDATE')['update']['status']
            if 'uuid' in status:
                self.call({'type': 'ACKNOWLEDGE', 'acknowledge': {
                    'agent_id': status['agent_id'], 'task_id': status['task_id'], 'uuid': status['uuid']}})
            if status['state'] not in ('TASK_STAGING', 'TASK_STARTING', 'TASK_RUNNING'):
                return status
