#!/usr/bin/env python3
"""A master that serves the page and answers from made-up data, for states that a real cluster is seldom in.

mock.py --port 23000 [--state troubled|large|empty|kinds]  # the page as it is in ui/ now, for whoever changes it
"""

import argparse
import http.server
import json
import os
import queue
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse

import made_up
import made_up_kinds
import made_up_rights
from details import definition, details, plan, with_status

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.append(f'{ROOT}/tools')
from embed_page import document, read  # noqa: E402
MAY = {'change_apps': True, 'change_cluster': True, 'change_znodes': True, 'read_output': True}
OUTPUT = 'connected to kafka.2, partition 4\nloading 500 statements\nrss 431 MiB\n<b>not bold</b>\n'


def znode(path, children=(), data='', recipe=None, **stat):
    return {
        'path': path,
        'data': data,
        'encoding': 'text',
        'cut': False,
        'next': '',
        'recipe': recipe,
        'stat': {
            'created_at_ms': made_up.now(),
            'changed_at_ms': made_up.now(),
            'version': 7,
            'children_version': 3,
            'acl_version': 0,
            'zxid': '0x2000004c1',
            'owner': '0x0',
            'size': len(data),
            'children': len(children),
            **stat,
        },
        'acl': [{'scheme': 'world', 'id': 'anyone', 'may': 'cdrwa'}],
        'children': [{'name': name, 'children': below, 'size': 12, 'owner': owner} for name, below, owner in children],
    }


LOCKS = [(f'lock-000000003{i}', 0, f'0x100004f{i}') for i in (1, 2, 3)]
ZNODES = {
    node['path']: node
    for node in [
        znode('/', [('config', 0, '0x0'), ('locks', 2, '0x0'), ('kafka', 0, '0x0')]),
        znode('/config', data='{"colour": "green"}'),
        znode('/kafka'),
        znode('/locks', [('billing-nightly', 0, '0x0'), ('ledger-settlement', 3, '0x0')]),
        znode('/locks/billing-nightly'),
        znode(
            '/locks/ledger-settlement',
            LOCKS,
            'settlement of 20 Dec',
            {
                'kind': 'lock',
                'text': 'a lock: held by the first, the others wait',
                'holder': LOCKS[0][0],
                'waits': [LOCKS[1][0], LOCKS[2][0]],
            },
        ),
        *[znode(f'/locks/ledger-settlement/{name}', owner=owner) for name, _, owner in LOCKS],
    ]
}


class Mock:
    """`state`: troubled, large, empty or kinds. `line`: live; changing (503); silent (connections are closed
    unanswered); stranger (401)."""

    def __init__(self, document, state='troubled', port=0):
        self.document = document
        self.line = 'live'
        self.may = dict(MAY)
        self.why_not = ''
        self.who = made_up_rights.ANN  # None: as a master of an earlier release
        self.calls = made_up.calls()  # None: as a scheduler of an earlier release
        self.asked = []  # (method, path, headers, body) of what would have changed something
        self.listeners = []
        self.number = 0
        self.show(state)
        self.server = http.server.ThreadingHTTPServer(('127.0.0.1', port), type('Handler', (Handler,), {'mock': self}))
        self.server.daemon_threads = True
        self.address = f'http://127.0.0.1:{self.server.server_address[1]}'
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, kind, value, trace):
        self.put_line('silent')
        self.server.shutdown()
        self.server.server_close()

    def show(self, state):
        states = {'troubled': made_up.troubled, 'large': made_up.large, 'empty': made_up.empty}
        self.state = state
        self.rows = {**states, 'kinds': made_up_kinds.rows}[state]()
        self.tell(self.rows, whole=True)

    def change(self, rows, gone=None):
        """Rows by table and key, as a master would tell of them."""
        for table, changed in rows.items():
            self.rows[table].update(changed)
        for table, keys in (gone or {}).items():
            for key in keys:
                self.rows[table].pop(key)
        self.tell(rows, gone=gone)

    def put_line(self, line):
        self.line = line
        if line != 'live':
            self.tell(None)

    def message(self, rows, whole=False, gone=None):
        return {
            'number': f'mock-{self.number}',
            'whole': whole,
            'now_at_ms': made_up.now(),
            'set': {**rows, 'apps': {name: with_status(row) for name, row in rows.get('apps', {}).items()}},
            'gone': gone or {},
        }

    def past(self):
        """What a page would have heard of usage if it had been open for 27 minutes."""
        if len(self.rows['used']) > 100:
            return
        for ago in range(27, 0, -1):
            grown = 0.6 if ago > 12 else 0.95
            used = {key: [cpus * (0.6 + ago % 5 / 10), mem * (grown + ago % 3 / 50)]
                    for key, (cpus, mem) in self.rows['used'].items()}
            yield {**self.message({'used': used}), 'now_at_ms': made_up.now() - ago * made_up.MINUTE}

    def tell(self, rows, whole=False, gone=None):
        self.number += 1
        for listener in list(self.listeners):
            listener.put(None if rows is None else self.message(rows, whole, gone))


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'
    mock: Mock

    def log_message(self, *arguments):
        pass

    def answer(self, status, body, kind='application/json'):
        data = body.encode() if isinstance(body, str) else json.dumps(body).encode()
        self.send_response(status)
        self.send_header('Content-Type', kind)
        self.send_header('Content-Length', str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        query = {name: values[0] for name, values in urllib.parse.parse_qs(url.query).items()}
        if url.path == '/':
            return self.answer(200, self.mock.document, 'text/html; charset=utf-8')
        if url.path == '/frame':
            return self.answer(200, '<iframe src="/#/apps/web-frontend"></iframe>', 'text/html; charset=utf-8')
        if self.mock.line == 'silent':
            self.close_connection = True
            return None
        if self.mock.line == 'changing':
            return self.answer(503, 'No leader elected', 'text/plain')
        if self.mock.line == 'stranger':
            return self.answer(401, 'Nobody knows who you are', 'text/plain')
        if url.path == '/synod/v1/changes':
            return self.stream(self.as_change, self.mock.past())
        if url.path == '/synod/v1/endpoints':
            return self.stream(self.as_addresses, ())
        return self.answer(*self.page_of(url.path, query))

    def page_of(self, path, query):
        rows = self.mock.rows
        if path == '/synod/v1/me':
            return 200, {
                'master': {'address': '127.0.0.1:5050', 'name': 'm1', 'leads': True},
                'leader': {'address': '', 'name': 'm1'},
                'caller': '127.0.0.1',
                'may': self.mock.may,
                'why_not': self.mock.why_not,
                **({'who': self.mock.who} if self.mock.who else {}),
            }
        if told := made_up_rights.answer(path, query):
            return 200, told
        if self.mock.state == 'kinds' and path in made_up_kinds.ANSWERS:
            return 200, made_up_kinds.ANSWERS[path]
        if path == '/synod/v1/calls' and self.mock.calls is not None:
            app = query.get('app')
            calls = [one for one in self.mock.calls if not app or f'/{app}' in (one['from'], one['to'])]
            return 200, {'seconds': 60, 'calls': calls}
        if path == '/synod/v1/services':
            return 200, details(rows, query.get('app', ''))
        if path.startswith('/v2/apps/'):
            row = rows['apps'].get(urllib.parse.unquote(path.removeprefix('/v2/apps/')))
            told = {'tasks': [], 'version': '2026'}
            return (200, {'app': {**definition(row), **told}}) if row else (404, {'message': 'no such app'})
        if path == '/synod/v1/explain':
            free = [a['total']['cpus'] - a['allocated']['cpus'] for a in rows['agents'].values()]
            fits = sum(cpus >= float(query['cpus']) for cpus in free)
            return 200, {'text': f'{fits} of {len(free)} agents have it free'}
        if path == '/synod/v1/task':
            task = rows['tasks'].get(f'{query["framework_id"]}/{query["task_id"]}')
            begun = made_up.now() - 27 * made_up.MINUTE
            life = [('TASK_STAGING', 0, 'launched'), ('TASK_STARTING', 900, ''), ('TASK_RUNNING', 1200, '')]
            life += (
                [('TASK_FAILED', 1_500_000, 'memory limit exceeded')] if task and task['state'] == 'TASK_FAILED' else []
            )
            usage = [[begun + i * made_up.MINUTE, 0.1 + i % 7 / 20, 300 + 7 * i] for i in range(27)]
            return (
                (
                    200,
                    {
                        **task,
                        'executor_id': task['id'],
                        'usage': usage,
                        'life': [{'state': s, 'at_ms': begun + at, 'text': text} for s, at, text in life],
                    },
                )
                if task
                else (404, 'no such task')
            )
        if path == '/synod/v1/znodes':
            node = ZNODES.get(query['path'])
            return (200, node) if node else (404, f'There is no znode {query["path"]}')
        if path == '/synod/v1/history':
            found = [
                e
                for e in [*rows['events'].values(), *rows['app_events'].values()]
                if query.get('text', '').lower() in json.dumps(e).lower() and query.get('half', e['half']) == e['half']
            ]
            return 200, {'events': sorted(found, key=lambda e: -e['number']), 'next': 0}
        if path.endswith('/synod/v1/logs'):
            offset = int(query['offset'])
            data = OUTPUT if offset < 0 and query['stream'] == 'stdout' else ''
            return 200, {'offset': 0, 'next_offset': len(OUTPUT), 'size': len(OUTPUT), 'running': True, 'data': data}
        if path.endswith('/synod/v1/agent'):
            return 200, {
                'tasks': [
                    {'id': t['id'], 'framework_id': t['framework_id'], 'container_id': 'c', 'sandbox': '/sandbox'}
                    for t in rows['tasks'].values()
                ]
            }
        if path == '/synod/v1/plan/loss':
            text = 'after the loss of a1, the other nodes would lack capacity for web-frontend'
            return 200, {'risks': [{'text': text, 'fault': True}], 'on_one_node': [{'app': 'cache', 'agent': 'a2'}]}
        if path == '/synod/v1/operations':
            removal = {'id': 'a3', 'kind': 'node removal', 'target': 'a3', 'by': 'ann', 'step': 'cordon'}
            removal['state'] = 'running'
            return 200, {'operations': [{**removal, 'waits_for': 'waiting for the volume move of db'}]}
        if path.startswith('/synod/v1/objects/'):
            objects = made_up_kinds.OBJECTS.get(path.rpartition('/')[2], [])
            return 200, {'objects': [one for one in objects if query.get('name', one['name']) == one['name']]}
        if path == '/synod/v1/ensembles':
            return 200, {'ensembles': []}
        if path.endswith('/files/browse'):
            return 200, [
                {'path': '/sandbox/stdout', 'size': 41_000, 'mtime': time.time(), 'mode': '-rw-r--r--', 'nlink': 1}
            ]
        return 404, f'No such path: {path}'

    def as_change(self, message: dict[str, object]) -> str:
        return f'id: {message["number"]}\ndata: {json.dumps(message)}\n\n'

    def as_addresses(self, _: object) -> str:
        """The whole table, whatever has changed."""
        apps = json.dumps({'apps': [made_up.addresses(row) for row in self.mock.rows['apps'].values()]})
        return f'event: table\ndata: {{}}\n\nevent: apps\ndata: {apps}\n\nevent: complete\ndata: {{}}\n\n'

    def stream(self, text_of, past):
        self.send_response(200)
        self.send_header('Content-Type', 'text/event-stream')
        self.send_header('Connection', 'close')
        self.end_headers()
        mine = queue.Queue()
        for message in [*past, self.mock.message(self.mock.rows, whole=True)]:
            mine.put(message)
        self.mock.listeners.append(mine)
        try:
            while True:
                try:
                    message = mine.get(timeout=5)
                except queue.Empty:  # as the servers do: the page takes silence for a loss
                    self.wfile.write(b':\n\n')
                    continue
                if message is None:
                    break
                self.wfile.write(text_of(message).encode())
        except OSError:
            pass  # the page has gone
        self.mock.listeners.remove(mine)
        self.close_connection = True

    def change(self):
        body = self.rfile.read(int(self.headers.get('Content-Length') or 0)).decode()
        self.mock.asked.append((self.command, self.path, dict(self.headers), body))
        if self.headers.get('X-Synod-Console') != '1':
            return self.answer(403, 'another page may not', 'text/plain')
        if self.mock.line != 'live':
            return self.answer(503, 'No leader elected', 'text/plain')
        if self.path == '/synod/v1/leave':
            return self.answer(200, {'staying': []})
        if self.path.startswith('/synod/v1/plan'):
            apps = [plan(self.mock.rows, wanted) for wanted in json.loads(body)]
            return self.answer(200, {'steps': [], 'apps': apps})
        name = urllib.parse.unquote(self.path.split('?')[0].removeprefix('/v2/apps/'))
        row = self.mock.rows['apps'].get(name)
        if self.command == 'PUT' and row and 'instances' in json.loads(body):
            wanted = json.loads(body)['instances']
            scaled = {'instances': wanted, 'running': wanted, 'states': made_up.states(healthy=wanted)}
            last = {'scaled': [str(row['instances']), str(wanted)]}  # for details.py alone
            self.mock.change({'apps': {name: {**row, **scaled, **last}}})
        return self.answer(200, {'deploymentId': 'd2', 'version': '2026'})

    do_POST = do_PUT = do_DELETE = change


def bundle(script='main.tsx', html='page.html'):
    """The document as the build makes it."""
    subprocess.run([f'{ROOT}/tools/npm_install', f'{ROOT}/ui'], check=True)
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(
            [
                f'{ROOT}/ui/node_modules/.bin/esbuild',
                f'{ROOT}/ui/src/{script}',
                '--bundle',
                '--target=es2020',
                '--log-level=warning',
                f'--outfile={folder}/page.js',
            ],
            check=True,
        )
        return document(read(f'{ROOT}/ui/src/{html}'), read(f'{folder}/page.css'), read(f'{folder}/page.js'),
                        draws_by_style=script.startswith('terminal/'))


if __name__ == '__main__':
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--port', type=int, default=23000)
    parser.add_argument('--state', default='troubled')
    options = parser.parse_args()
    with Mock(bundle(), options.state, options.port) as mock:
        print(mock.address, flush=True)
        try:
            threading.Event().wait()
        except KeyboardInterrupt:
            pass
