#!/usr/bin/env python3
"""HTTPRoutes of a team, at an ingress and a virtual IP, and in `./dev interop envoy` at a real Envoy."""
import argparse
import collections
import contextlib
import http.client
import json
import os
import pathlib
import random
import shlex
import signal
import subprocess
import sys
import tempfile
import time
import uuid

import route_model as model
from cluster import Cluster, Failed, wait_for
from dataplane_clients import address_of
from ingress_labels import Teams
from rights import demand
from route_model import PORT, route, rule

# The first `Bad` attempts with one `Id` fail in the way that `How` says.
ECHO = '''
import collections, http.server, json, os, sys, time
seen = collections.Counter()
class Echo(http.server.BaseHTTPRequestHandler):
    protocol_version, wbufsize = 'HTTP/1.1', -1
    def do_GET(self):
        body = self.rfile.read(int(self.headers['Content-Length'] or 0))
        seen[self.headers['Id']] += 1
        how = self.headers['How'] if seen[self.headers['Id']] <= int(self.headers['Bad'] or 0) else '200'
        if not how.isdigit():
            self.close_connection = True
            return time.sleep(60 if how == 'hang' else 0)
        text = json.dumps({'app': sys.argv[1], 'host': self.headers['Host'], 'target': self.path, 'size': len(body),
                           'headers': self.headers.items(), 'attempt': seen[self.headers['Id']]}).encode()
        self.send_response(int(how))
        for name, value in ('Content-Length', len(text)), ('t-a', 'app'), ('t-b', 'app'):
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(text)
    do_POST = do_PUT = do_DELETE = do_PATCH = do_GET
    def log_message(self, *_): pass
http.server.ThreadingHTTPServer(('', int(os.environ['PORT0'])), Echo).serve_forever()
'''


def app(name, instances=1, namespace='shop', port=PORT, **more):
    return {'id': f'/{namespace}/{name}', 'cmd': f'exec /usr/bin/python3 -c {shlex.quote(ECHO)} {name}', 'cpus': 0.05,
            'mem': 64, 'instances': instances, 'portDefinitions': [{'port': port, 'name': 'http'}],
            'healthChecks': [{'protocol': 'MESOS_TCP', 'intervalSeconds': 1, 'delaySeconds': 0}], **more}


def ask(address, method='GET', target='/', headers=(), body=b'', host=f'front.shop.synod:{PORT}', idle=0):
    with contextlib.closing(http.client.HTTPConnection(*address, timeout=30)) as connection:
        connection.connect()
        time.sleep(idle)
        connection.putrequest(method, target, skip_host=True)
        for name, value in [('Host', host), ('Content-Length', len(body)), *headers]:
            connection.putheader(name, value)
        connection.endheaders(body)
        response = connection.getresponse()
        text = response.read()
    return response, json.loads(text) if text.startswith(b'{') else {}


def outcome(address, request):
    response, echo = ask(address, *request)
    fields = model.test_fields(response.getheaders())
    if response.status == 200:
        return 200, echo['app'], echo['host'], echo['target'], model.test_fields(echo['headers']), fields
    if response.status // 100 == 3:
        return response.status, model.url_parts(response.headers['Location']), fields
    return (response.status,)


class Routing(Teams):
    def deploy(self, envoy):
        self.directory = pathlib.Path(self.folder, 'deploy')
        self.directory.mkdir()
        (self.directory / 'apps.json').write_text(json.dumps([app('front', 0), app('v1'), app('v2')]))
        self.proxies = {'ingress': ('127.0.0.1', self.c.base_port + 44)}
        self.apply([rule('/', 'v1')])
        self.proxies['virtual IP'] = address_of(('127.0.0.1', self.c.base_port + 49), 'front.shop.synod'), PORT
        demand(ask(self.proxies['virtual IP'])[1].get('app') == 'v1', 'the first request has failed')
        if envoy:
            os.chmod(self.c.directory, 0o711)  # it reads its file by the whole path
            self.olga.run('apply', self.file_of({
                **app('envoy'), 'id': '/envoy', 'mem': 256, 'portDefinitions': [{'port': 0, 'name': 'envoy'}],
                'cmd': f'exec {envoy} -c $SYNOD_ENVOY --concurrency 1 --disable-hot-restart'}))
            self.proxies['Envoy'] = '127.0.0.1', self.call('olga', 'GET', '/v2/apps/envoy/tasks')[1]['tasks'][0][
                'ports'][0]

    def apply(self, *lists):
        """One route for each list of rules. Returns when every proxy has them."""
        mark = f'/{uuid.uuid4().hex}'
        redirect = {'type': 'RequestRedirect', 'requestRedirect': {'hostname': 'applied'}}
        routes = [route(f'r{9 - i}', rules) for i, rules in enumerate([*lists, [rule(mark, filters=[redirect])]])]
        (self.directory / 'routes.yaml').write_text(''.join(json.dumps(one) + '\n---\n' for one in routes))
        said = self.ann.run('apply', '--prune', str(self.directory))
        for name, address in self.proxies.items():
            def has_them():
                with contextlib.suppress(ConnectionRefusedError):
                    return 'applied' in ask(address, target=mark)[0].headers.get('Location', '')
            wait_for(f'the routes at the {name}', has_them)
        return said

    def generated_requests_agree(self, seeds):
        statuses = collections.Counter()
        for seed in seeds:
            chance = random.Random(seed)
            lists = [[model.draw_rule(chance) for _ in range(4)] for _ in range(3)]
            self.apply(*lists)
            for request in (model.draw_request(chance) for _ in range(60)):
                wanted = model.expected(sum(lists, []), *request)
                statuses[wanted[0]] += 1
                for name, address in self.proxies.items():
                    got = outcome(address, request)
                    demand(got == wanted, f'seed {seed}, {name}: {request} got {got}, not {wanted}')
        demand({200, 302, 404, 500} <= set(statuses), f'too little was tried: {statuses}')
        print(f' {", ".join(self.proxies)}: {dict(statuses)}')

    def retries_and_timeouts(self):
        retry = {'codes': [503], 'attempts': 2}
        said = self.apply([
            rule('/r', 'v1', retry=retry), rule('/slow', 'v1', retry=retry, timeouts={'request': '300ms'}),
            rule('/each', 'v1', retry=retry, timeouts={'backendRequest': '2s'}),
            {**rule('', 'v1', retry=retry), 'matches': [{'path': {'value': '/post'}, 'method': 'POST'}]}])
        demand('route:shop/r7: the route has left the directory, and was deleted' in said.stdout, said.stdout)
        for name, address in self.proxies.items():
            for method, path, bad, how, wanted in (
                    ('GET', '/r', 2, 503, (200, 3)), ('GET', '/r', 3, 503, (503, 3)), ('GET', '/r', 1, 500, (500, 1)),
                    ('POST', '/r', 1, 503, (503, 1)), ('POST', '/post', 1, 503, (200, 2)),
                    ('PUT', '/r', 1, 'close', (200, 2)), ('GET', '/slow', 1, 'hang', (504, None)),
                    ('PUT', '/each', 1, 'hang', (200, 2))):
                body = b'' if method == 'GET' else b'x' * 60000
                response, echo = ask(address, method, path, [('Id', uuid.uuid4().hex), ('Bad', bad), ('How', how)],
                                     body)
                demand((response.status, echo.get('attempt')) == wanted and echo.get('size', 0) == len(body),
                       f'{name}: {method} {path} after {bad} times {how}: {response.status} {echo}')

    def weights_and_special_clients(self):
        self.apply([rule('/', 'v1', 'v1', 'v1', 'v2')])
        for name, address in self.proxies.items():
            counts = collections.Counter(ask(address)[1].get('app') for _ in range(200))
            demand(20 <= counts['v2'] <= 80 and counts['v1'] + counts['v2'] == 200, f'{name}: {counts}')
        _, echo = ask(self.proxies['virtual IP'], headers=[('Connection', 'Upgrade'), ('Upgrade', 'websocket')])
        demand('websocket' in str(echo), f'an upgrade passes by the rules: {echo}')
        demand(ask(self.proxies['virtual IP'], idle=3)[0].status == 200, 'an idle connection passes by the rules')

    def teams_stay_apart(self):
        foreign = {'backendRefs': [{'name': 'v1', 'namespace': 'shop', 'port': PORT}]}
        for one, words, code in ((route('x', [rule('/', 'v1')]), 'may not', 1),
                                 (route('x', [foreign], None, ['evil.test'], 'evil'), 'may not', 1),
                                 (route('x', [rule('/x', 'v1')], None, namespace='evil'), 'another namespace', 2),
                                 (app('x', 0, 'evil', labels={'ingress': 'front.shop.synod'}), 'another namespace', 2)):
            demand(words in self.eve.run('apply', self.file_of(one), code=code).stderr, f'no reason for {one}')
        for verb in 'inspect', 'delete':
            self.eve.refused(verb, 'route:shop/r9')
        self.eve.refused('explain', f'http://front.shop.synod:{PORT}/')
        demand(not self.eve.told('ingress', 'routes')['http_routes'], 'another team sees the routes')
        self.ann.run('apply', self.file_of(app('closed', 0, labels={'discovery.callers': '/shop/v1'})))
        demand('get 403' in self.apply([rule('/', 'closed')]).stderr, 'no warning')
        for name in 'ingress', 'virtual IP':
            demand(ask(self.proxies[name])[0].status == 403, f'the {name} leads around discovery.callers')

    def commands_know_routes(self):
        page = (pathlib.Path(__file__).parents[2] / 'docs/routing.md').read_text()
        file = pathlib.Path(self.folder, 'reviews.yaml')
        file.write_text(page.split('```yaml\n')[1].split('```')[0])
        self.ann.run('validate', str(file))
        demand('get 500' in self.ann.run('plan', str(file), code=2).stdout, 'plan does not warn')
        for line in page.split('```sh\n')[1].split('```')[0].splitlines():
            said = self.ann.run(*shlex.split(line.replace('reviews.yaml', str(file)), comments=True)[1:]).stdout
            demand(('reviews-v2' if 'explain' in line else 'reviews') in said, f'{line}: {said}')
        self.ann.refused('inspect', 'route:shop/reviews')
        self.ann.run('plan', self.file_of(self.ann.told('inspect', 'route:shop/r9')))
        file.write_text('apiVersion: apps/v1\nkind: Deployment\n')
        demand('kind Deployment' in self.ann.refused('validate', str(file)), 'the kind is not named')

    def routes_outlive_the_schedulers(self):
        self.apply([rule('/', 'v2')])
        for process in self.c.of_role('services'):
            os.kill(process['pid'], signal.SIGKILL)
        self.ann.run('apply', self.file_of(route('later', [rule('/', 'v1'), rule('/later', 'v1')])))
        for name, address in self.proxies.items():
            wait_for('the later route', lambda: ask(address, target='/later')[1].get('app') == 'v1')
            demand(ask(address)[1].get('app') == 'v2', f'{name}: the older route has lost')


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    parser.add_argument('--envoy', metavar='PROGRAM')
    parser.add_argument('--seeds', type=int, default=15)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        cluster = stack.enter_context(Cluster(options.synod, secure='true', coordinators=1, masters=1, agents=1))
        test = Routing(cluster, folder)
        test.begin()
        command = [cluster.synod, 'ingress', '--dir', cluster.directory, '--ip=127.0.0.1',
                   f'--port={cluster.base_port + 44}']
        stack.callback(stack.enter_context(subprocess.Popen(command, stderr=subprocess.DEVNULL)).terminate)
        test.deploy(options.envoy)
        test.generated_requests_agree(range(options.seeds))
        for step in (test.retries_and_timeouts, test.weights_and_special_clients, test.teams_stay_apart,
                     test.commands_know_routes, test.routes_outlive_the_schedulers):
            step()
            print(f' {step.__name__}', flush=True)


if __name__ == '__main__':
    try:
        main()
    except Failed as failed:
        sys.exit(f'http_routes.py: {failed}')
