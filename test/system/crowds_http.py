#!/usr/bin/env python3
"""Requests at the limits of docs/limits.md, from many clients at once, to a master and an app scheduler. Their memory
stays bounded, they keep running, and a small client is served meanwhile.

    crowds_http.py --synod PROGRAM [--only NAME,...]
"""
import json
import os
import re
from concurrent.futures import ThreadPoolExecutor

from cluster import Cluster
from crowd_rig import Bystander, dial, http_request, pour
from reported import parse_options, run_checks

CAP_MIB, WAIT_MAX, CLIENTS = 800, 1.5, 30
OK = 200, 201, 202, 204
RUN = {'cmd': 'true', 'mem': 32}
with open(os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../docs/limits.md')) as manual:
    LIMITS = {name: int(number.replace(',', '')) << {'KiB': 10, 'MiB': 20}.get(unit, 0)
              for name, number, unit in re.findall(r'^\| `(\w+)` \| ([\d,]+) (\w+)', manual.read(), re.M)}


def status_of(port, request):
    with dial(port, request) as connection:
        answer = connection.recv(600)
    return int(answer.split()[1]), answer


def crowd(request_of, *statuses, clients=CLIENTS):
    """request_of(the limit's value, the client's number)"""
    def load(port, n):
        requests = [request_of(n, i) for i in range(clients)]
        with ThreadPoolExecutor(clients) as pool:
            answers = list(pool.map(lambda request: status_of(port, request), requests))
        assert all(status in statuses for status, _ in answers), max(answers)
    return load


def post(path, document, method='POST'):
    return http_request(method, path, json.dumps(document).encode())


def apps(fields_of, clients=CLIENTS):
    return crowd(lambda n, i: post('/v2/apps', {'id': f'a{i}', 'cmd': 'true', 'instances': 0, **fields_of(n)}), 201,
                 clients=clients)


def jobs(fields_of, *statuses):
    return crowd(lambda n, i: post('/v0/scheduled-jobs', {'id': f'j{i}', 'run': RUN, **fields_of(n, i)}),
                 *statuses or [201])


def filled(request_of, *statuses):
    """As many requests as the limit allows, from all clients."""
    def load(port, n):
        with ThreadPoolExecutor(CLIENTS) as pool:
            answers = list(pool.map(lambda i: status_of(port, request_of(i)), range(n)))
        assert all(status in statuses for status, _ in answers), max(answers)
    return load


def after(first, then):
    return lambda port, n: (first(port, n), then(port, n))


def reserving(resources_of):
    call = {'agent_id': {'value': 'none'}}
    return crowd(lambda n, _: post('/api/v1', {
        'type': 'RESERVE_RESOURCES', 'reserve_resources': {**call, 'resources': resources_of(n)}}), 400)


def names(n):
    return {f'N{i}': 'v' for i in range(n)}


def groups(levels):
    return {'id': 'g', 'groups': [groups(levels - 1)] if levels > 1 else []}


def unread_events(port, n):
    listeners = [dial(port, http_request('GET', '/v2/events'), reads=False) for _ in range(n)]
    apps(lambda _: {'cmd': 'x' * 20_000})(port, n)
    return listeners


def unread_apps(port, n):
    apps(lambda _: {'env': {f'V{i}': 'x' * (n // 10) for i in range(9)}})(port, n)
    return [dial(port, http_request('GET', '/v2/apps'), reads=False) for _ in range(1000)]


def of_every_server(role, path):
    return [
        (role, 'http_header_size',
         lambda port, n: pour(port, 2000, http_request('GET', path, fields=f'X: {"x" * (n - 200)}\r\n')[:-1])),
        (role, 'http_body_size', lambda port, n: pour(port, 150, http_request('POST', path, bytes(n))[:-1])),
        (role, 'http_connections', lambda port, n: [dial(port) for _ in range(n - 100)]),
        (role, 'document_size', crowd(lambda n, _: post(path, {'x': 'x' * (n - 9)}), 400, 422)),
        (role, 'document_values',
         crowd(lambda n, _: http_request('POST', path, b'{"x":[' + b'{},' * (n - 3) + b'0]}'), 400, 422)),
    ]


# The server, the limit, the load.
ROWS = of_every_server('master', '/api/v1') + of_every_server('services', '/v2/apps') + [
    ('services', 'app_command', apps(lambda n: {'cmd': 'x' * n})),
    ('services', 'app_arguments', apps(lambda n: {'cmd': None, 'args': ['x'] * n})),
    ('services', 'app_variables', apps(lambda n: {'env': names(n)})),
    ('services', 'app_labels', apps(lambda n: {'labels': names(n)})),
    # Each takes about 1 KB, and only quotas limit their sum.
    ('services', 'app_instances', apps(lambda n: {'instances': n, 'cpus': 1000}, clients=5)),
    ('services', 'app_constraints',
     apps(lambda n: {'instances': 1, 'constraints': [[f'a{i}', 'LIKE', f'[a-z]{{900}}{i}'] for i in range(n)]})),
    ('services', 'app_dependencies', apps(lambda n: {'dependencies': [f'/d{i}' for i in range(n)]})),
    ('services', 'app_files', apps(lambda n: {'fetch': [{'uri': f'/f{i}'} for i in range(n)]})),
    ('services', 'app_size', unread_apps),
    ('services', 'pattern_size', apps(lambda n: {'instances': 1, 'constraints': [['rack', 'LIKE', 'a?' * (n // 2)]]})),
    ('services', 'group_levels', crowd(lambda n, i: post('/v2/groups', {**groups(n), 'id': f'/g{i}'}), 200, 201)),
    ('services', 'event_listeners', unread_events),
    ('services', 'selector_size',
     crowd(lambda n, _: http_request('GET', '/v2/apps?label=' + 'a,' * (n // 2 - 1) + 'a'), 200)),
    ('services', 'pattern_memory', apps(lambda _: {
        'instances': 1, 'constraints': [['hostname', 'UNLIKE', 'a{0,1000}' * 20 + str(i)] for i in range(100)]})),
    ('services', 'app_variable', apps(lambda n: {'env': {f'V{i}': 'x' * (n - 3) for i in range(3)}})),
    ('services', 'app_values', apps(lambda n: {'acceptedResourceRoles': ['*'] * (n - 10)})),
    ('services', 'app_routes',
     crowd(lambda n, i: post('/v2/apps', {'id': f'a{i}', 'cmd': 'true', 'instances': 0, 'labels': {
         'ingress': ','.join(f'h{j}.a{i}' for j in range(n))}}), 201)),
    ('services', 'report_rows', crowd(lambda n, i: post('/synod/v1/calls', {'calls': [
        {'from': f'/a{i}', 'to': f'/b{j}', 'kind': 'connections', 'count': 1, 'failed': 0} for j in range(n)]}), *OK)),
    ('services', 'job_labels', jobs(lambda n, _: {'labels': names(n)})),
    ('services', 'job_size', jobs(lambda n, _: {'description': 'x' * (n - 2000)})),
    ('services', 'job_values', jobs(lambda n, _: {'run': {**RUN, 'networks': [{}] * (n - 10)}}, 201, 422)),
    ('services', 'schedule_size',
     jobs(lambda n, _: {'schedules': [{'id': 's', 'cron': '0,' * (n // 2 - 8) + '0 0 29 2 +1'}]})),
    ('services', 'job_dependencies',
     after(filled(lambda i: post('/v1/jobs', {'id': f'd{i}', 'run': RUN}), 201),
           jobs(lambda n, _: {'dependencies': [{'id': f'd{i}'} for i in range(n)]}))),
    ('services', 'job_runs', after(jobs(lambda *_: {'run': {**RUN, 'cpus': 1000}}),
                                   filled(lambda _: post('/v1/jobs/j0/runs', {}), 201))),
    ('master', 'rights_names', filled(lambda i: post('/synod/v1/names', {'name': f'u{i}'}), *OK)),
    ('master', 'rights_groups',
     crowd(lambda n, i: post('/synod/v1/names', {'name': f'u{i}', 'groups': [f'g{j}' for j in range(n)]}), *OK)),
    ('master', 'password_size',
     crowd(lambda n, i: post('/synod/v1/names', {'name': f'u{i}', 'password': os.urandom(n // 2).hex()}), *OK, 429)),
    ('master', 'rights_grants',
     filled(lambda i: post('/synod/v1/rights/grant', {'who': f'@g{i}', 'right': 'see', 'place': '/shop'}), *OK)),
    ('master', 'rights_limits',
     filled(lambda i: post('/synod/v1/rights/limits', {'place': f'/p{i}', 'root': False}), *OK)),
    ('master', 'rights_paths', crowd(lambda n, i: post('/synod/v1/rights/limits', {
        'place': f'/p{i}', 'host_paths': [f'/srv/{j}' for j in range(n)]}), *OK)),
    ('master', 'secret_size', crowd(lambda n, i: http_request('PUT', f'/synod/v1/secrets/t{i}/s', bytes(n)), *OK)),
    ('master', 'folder_secrets', filled(lambda i: http_request('PUT', f'/synod/v1/secrets/t/s{i}', bytes(8000)), *OK)),
    ('master', 'resource_count',
     reserving(lambda n: [{'name': f'r{i}', 'type': 'SCALAR', 'scalar': {'value': 1}} for i in range(n)])),
    ('master', 'resource_ranges', reserving(lambda n: [{'name': 'r', 'type': 'RANGES', 'ranges': {
        'range': [{'begin': 2 * i, 'end': 2 * i} for i in reversed(range(n))]}}])),
    ('master', 'resource_names', reserving(lambda n: [{'name': 'r', 'type': 'SET', 'set': {'item': list(names(n))}}])),
]


def check_of(role, limit, load):
    def check(synod):
        with Cluster(synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
            server, = cluster.of_role(role)
            port = int(server['address'].rpartition(':')[2])
            small = http_request('GET', '/health' if role == 'master' else '/ping')
            bystander = Bystander(server['pid'], CAP_MIB, lambda: status_of(port, small))
            bystander.watch(lambda: load(port, LIMITS[limit]), WAIT_MAX)
            assert cluster.of_role(role)[0]['pid'] == server['pid'], 'it was restarted'
    check.__name__ = f'{role}_{limit}'
    return check


if __name__ == '__main__':
    options = parse_options()
    run_checks(options, options.synod, *(check_of(*row) for row in ROWS))
