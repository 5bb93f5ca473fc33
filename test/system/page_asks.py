"""What the page asks of the master that served it, whoever leads: asked of a cluster that other tests have started.

The cluster runs an app "web" with two instances. docs/formats/console.md is what is held to.
"""
import http.client
import json
import urllib.error
import urllib.parse
import urllib.request

from cluster import Failed, wait_for

OURS = {'X-Synod-Console': '1'}


def demand(truth, what):
    if not truth:
        raise Failed(what)


class Page:
    """A browser's requests to one master."""

    def __init__(self, address):
        self.address = address

    def ask(self, path, method='GET', body=None, headers=None):
        """(status, body): JSON where it is."""
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        request = urllib.request.Request(f'http://{self.address}{path}', method=method, data=data,
                                         headers={'Content-Type': 'application/json', **(headers or OURS)})
        try:
            with urllib.request.urlopen(request, timeout=10) as answer:
                status, text = answer.status, answer.read().decode()
        except urllib.error.HTTPError as answer:
            status, text = answer.code, answer.read().decode()
        try:
            return status, json.loads(text)
        except ValueError:
            return status, text

    def get(self, path):
        status, answer = self.ask(path)
        demand(status == 200, f'GET {path} of {self.address}: {status} {answer}')
        return answer


class Stream:
    """Rows as they change."""

    def __init__(self, page):
        host, port = page.address.split(':')
        self.connection = http.client.HTTPConnection(host, int(port), timeout=20)
        self.connection.request('GET', '/synod/v1/changes', headers={**OURS, 'Accept': 'text/event-stream'})
        self.answer = self.connection.getresponse()
        demand(self.answer.headers['Content-Type'] == 'text/event-stream', f'{self.answer.headers}')
        self.rows = {}
        self.wholes = 0

    def until(self, what, truth):
        """Follows until truth(rows)."""
        for _ in range(100):
            if self.rows and truth(self.rows):
                return
            line = self.answer.readline().decode()
            demand(line, f'the stream ended before {what}')
            if not line.startswith('data: '):
                continue
            event = json.loads(line[len('data: '):])
            if event['whole']:
                self.rows = {}
                self.wholes += 1
            for kind, rows in event['set'].items():
                self.rows.setdefault(kind, {}).update(rows)
            for kind, keys in event['gone'].items():
                for key in keys:
                    self.rows.get(kind, {}).pop(key, None)
        raise Failed(f'{what}: not within 100 lines; apps {self.rows.get("apps")}')


def every_master_answers_for_all(cluster, pages):
    for page in pages:
        me = page.get('/synod/v1/me')
        demand(all(me['may'].values()) and me['leader'] and not me['why_not'], f'{me}')
        rows = page.get('/synod/v1/changes')
        demand(rows['whole'] and rows['set']['apps']['web']['states']['healthy'] == 2, f'{rows["set"].get("apps")}')
        demand(len(rows['set']['agents']) == 2 and rows['set']['coordinators'], 'agents or coordinators')
        demand('command' not in rows['set']['apps']['web'], 'lists show what may hold secrets')
        web = page.get('/synod/v1/services?app=web')['apps'][0]
        demand(web['why'] is None and web['versions'][0]['runs'], f'{web}')
        task = web['tasks'][0]
        told = page.get(f'/synod/v1/task?task_id={task["task_id"]}')
        demand(told['state'] == 'TASK_RUNNING' and told['life'][-1]['state'] == 'TASK_RUNNING', f'{told}')
        log = page.get(f'/synod/v1/agents/{task["agent_id"]}/synod/v1/logs?task={task["task_id"]}&stream=stderr')
        demand(log['running'], f'{log}')


def no_other_page_does(pages):
    app = {'id': '/asked', 'cmd': 'sleep 1000', 'cpus': 0.01, 'mem': 16}
    for page in pages:
        for headers in ({'X-Synod': '1'}, {**OURS, 'Origin': 'http://evil.example'},
                        {**OURS, 'Host': 'evil.example', 'Accept-Language': 'en'}):
            for method, path in (('POST', '/v2/apps'), ('PUT', '/synod/v1/znodes?path=/config&version=0')):
                status, answer = page.ask(path, method, app, headers)
                demand(status == 403, f'{method} {path} with {headers}: {status} {answer}')


def programs_call_it_as_they_like(pages):
    """By a tunnel, a proxy or the hosts file. A page whose name was made to mean this machine reads nothing: browsers
    tell it no Origin then, but always languages."""
    for page in pages:
        tunnel = {'Host': 'tunnel.example'}
        demand(page.ask('/version', headers=tunnel)[0] == 200, 'a program is refused for the name it uses')
        status, answer = page.ask('/version', headers={**tunnel, 'Accept-Language': ''})
        demand(status == 403 and 'tunnel.example' in str(answer), f'a browser is not: {status} {answer}')


def actions_are_seen_as_they_work(cluster, page):
    stream = Stream(page)
    stream.until('the whole', lambda rows: 'web' in rows['apps'])
    failing = 'echo begun; echo no such table >&2; exit 3'
    status, answer = page.ask('/v2/apps', 'POST', {'id': '/asked', 'cmd': failing, 'cpus': 0.01, 'mem': 16,
                                                         'backoffSeconds': 60})
    demand(status == 201, f'{status} {answer}')

    def fails(rows):
        why = rows['apps'].get('asked', {}).get('why') or {}
        return why.get('kind') == 'fails' and why['text'].startswith('exit status 3') and \
            why['text'].endswith('it printed last: no such table') and why['next_at_ms'] > 0
    stream.until('the reason of the failure', fails)
    said = cluster.run('explain', 'asked').stdout
    demand(' because exit status 3' in said and 'no such table; is restarted' in said, said)
    status = cluster.run('status').stdout
    demand('asked: ' in status and '0/1 ready' in status and 'exit status 3' in status, status)
    queue = page.get('/v2/queue?embed=why')['queue']
    demand('no such table' in queue[0]['why']['text'], f'{queue}')
    # The row of the app comes from the scheduler, and may be ahead of the master's row of its task.
    stream.until('the end of its task', lambda rows: any(task['name'] == 'asked.1' and task['ended_at_ms']
                                                         for task in rows['tasks'].values()))
    ended = [task for task in stream.rows['tasks'].values() if task['name'] == 'asked.1' and task['ended_at_ms']]
    demand(ended and ended[0]['last_line'] == 'no such table' and ended[0]['why']['kind'] == 'ended', f'{ended}')
    status, answer = page.ask('/v2/apps/asked?force=true', 'PUT', {'cmd': 'exec sleep 1000', 'env': {'A': '1'}})
    demand(status == 200, f'{status} {answer}')
    stream.until('it to be mended', lambda rows: rows['apps']['asked']['states']['healthy'] == 1 and
                 rows['apps']['asked']['why'] is None)
    changes = page.get('/synod/v1/services?app=asked')['apps'][0]['versions'][0]['changes']
    demand({'field': 'env.A', 'from': '', 'to': '1'} in changes, f'{changes}')
    events = page.get('/synod/v1/history?text=NO+SUCH&limit=5')['events']
    demand(events == [] or all('no such' in json.dumps(event) for event in events), f'{events}')
    events = page.get('/synod/v1/history?text=asked.1&half=apps')['events']
    demand(any(event['consequence'].startswith('restarting') for event in events), f'{events}')
    demand(page.ask('/v2/apps/asked?force=true', 'DELETE')[0] == 200, 'it stays')
    stream.until('it to go', lambda rows: 'asked' not in rows['apps'])
    demand(stream.wholes == 1, f'told everything {stream.wholes} times')
    stream.connection.close()


def what_fits_nowhere_is_told_what_would(page):
    page.ask('/v2/apps', 'POST', {'id': '/huge', 'cmd': 'sleep 1', 'cpus': 99, 'mem': 16})
    why = wait_for('the reason', lambda: page.get('/synod/v1/services?app=huge')['apps'][0]['why'])
    demand(why['kind'] == 'no_room' and why['text'].startswith('no agent has 99 cpus') and
           why['next'].startswith('it would fit on a'), f'{why}')
    page.ask('/v2/apps/huge?force=true', 'DELETE')


def znodes_are_shown_and_changed(cluster, page):
    cluster.run('zk', 'create', '/asked', 'one')
    at = '/synod/v1/znodes?path=/asked'
    node = page.get(at)
    demand(node['data'] == 'one' and node['stat']['version'] == 0 and node['recipe'] is None, f'{node}')
    demand(page.ask(f'{at}&version=0', 'PUT', b'\xff\x00')[1] == {'path': '/asked', 'version': 1}, 'not set')
    demand(page.ask(f'{at}&version=0', 'PUT', b'late')[0] == 409, 'a change for another version')
    node = page.get(at)
    demand(node['encoding'] == 'base64' and node['data'] == '/wA=', f'{node}')
    for name in ('x-lock-0000000002', 'y-lock-0000000001', 'z-lock-0000000003'):
        demand(page.ask(f'{at}/{name}', 'POST', b'')[0] == 200, name)
    node = page.get(f'{at}&limit=2')
    demand([child['name'] for child in node['children']] == ['y-lock-0000000001', 'x-lock-0000000002'] and
           node['recipe']['holder'] == 'y-lock-0000000001', f'{node}')
    rest = page.get(f'{at}&limit=2&after={node["next"]}')
    demand([child['name'] for child in rest['children']] == ['z-lock-0000000003'] and not rest['next'], f'{rest}')
    demand(page.ask(f'{at}&version=1', 'DELETE')[0] == 409, 'one with children is gone')
    for path, status in (('/none', 404), ('none', 400), ('/mesos/json.info_', 404)):
        demand(page.ask(f'/synod/v1/znodes?path={path}')[0] == status, path)
    for path in ('/', '/mesos', '/mesos.synod', '/mesos.services/web', '/zookeeper/config'):
        quoted = urllib.parse.quote(path)
        demand(page.ask(f'/synod/v1/znodes?path={quoted}&version=0', 'DELETE')[0] == 403, f'{path} may be deleted')
    cluster.run('zk', 'rm', '-r', '/asked')


def check(cluster):
    leader = cluster.status()['leader']['master']['address']
    pages = [Page(address) for address in sorted(cluster.addresses('master'), key=lambda a: a == leader)]
    demand(pages[-1].address == leader and len(pages) > 1, 'no master that does not lead')
    for page in pages:
        wait_for(f'{page.address} to know who leads', lambda: all(page.get('/synod/v1/me')['may'].values()))
    every_master_answers_for_all(cluster, pages)
    no_other_page_does(pages)
    programs_call_it_as_they_like(pages)
    actions_are_seen_as_they_work(cluster, pages[0])
    what_fits_nowhere_is_told_what_would(pages[0])
    znodes_are_shown_and_changed(cluster, pages[0])
