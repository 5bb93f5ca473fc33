#!/usr/bin/env python3
"""The JSON Schemas in docs/schema/ and the bodies in docs/openapi.json, against real servers.

The cluster has no agent, so nothing of the examples is started, pulled or downloaded.
"""
import argparse
import copy
import http.client
import json
import re
import sys
from pathlib import Path

import jsonschema
import yaml

from cluster import Cluster, Failed, wait_for

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / 'tools/reference'))
from spec_tables import fields_of, owners_of, values_of  # noqa: E402

COLLECTIONS = {'app': '/v2/apps', 'pod': '/v2/pods', 'job': '/v1/jobs'}


def read(path):
    return json.loads((ROOT / 'docs' / path).read_text('utf-8'))


def validate(what, value, schema):
    error = jsonschema.exceptions.best_match(jsonschema.Draft7Validator(schema).iter_errors(value))
    if error is not None:
        raise Failed(f'{what}: {error.message}, at {list(error.absolute_path)}')


class Api:
    """Calls operations of openapi.json, and holds each request and response to what it says."""

    def __init__(self, cluster):
        self.document = read('openapi.json')
        self.addresses = {'master': cluster.addresses('master')[0], 'scheduler': cluster.addresses('services')[0]}

    def send(self, server, method, target, body=None):
        connection = http.client.HTTPConnection(self.addresses[server], timeout=30)
        try:
            data = body if body is None or isinstance(body, bytes) else json.dumps(body)
            connection.request(method, target, data, {'Content-Type': 'application/json', 'X-Synod-Console': '1'})
            response = connection.getresponse()
            text = response.read().decode()
        finally:
            connection.close()
        return response.status, json.loads(text) if 'json' in response.getheader('Content-Type', '') and text else text

    def check_body(self, what, value, described):
        if schema := described.get('content', {}).get('application/json', {}).get('schema'):
            validate(what, value, {**schema, 'components': self.document['components']})

    def call(self, route, body=None, query='', **names):
        method, path = route.split()
        operation = self.document['paths'][path][method.lower()]
        known = [one['name'] for one in operation.get('parameters', [])]
        if not set(re.findall(r'(\w+)=', query)) <= set(known):
            raise Failed(f'{route} has the parameters {known}, not those of {query}')
        if body is not None:
            self.check_body(f'the request of {route}', body, operation['requestBody'])
        server = next(iter(operation['x-synod-permissions']))
        status, answer = self.send(server, method, path.format(**names) + query, body)
        if str(status) not in operation['responses']:
            raise Failed(f'{route} answers {status}: {answer}')
        self.check_body(f'the response of {route}', answer, operation['responses'][str(status)])
        return answer


def stored(api, kind, definition):
    """What the server makes of the definition, or why it rejects it. It is deleted again."""
    status, answer = api.send('scheduler', 'POST', COLLECTIONS[kind], definition)
    if status == 422:
        return None, answer
    if status != 201:
        raise Failed(f'{kind} {definition["id"]}: {status} {answer}')
    target = f'{COLLECTIONS[kind]}/{definition["id"].lstrip("/")}'
    api.send('scheduler', 'DELETE', target + '?force=true')
    wait_for(f'the end of {target}', lambda: api.send('scheduler', 'GET', target)[0] == 404)
    return answer, None


def check_examples(api, kind, schema):
    """Each field is in an example that the server accepts, and the schema knows all that the server returns."""
    jsonschema.Draft7Validator.check_schema(schema)
    for field in fields_of(schema):
        if not any(values_of(example, field.path) for example in schema['examples']):
            raise Failed(f'no example of the {kind} has {field.name}')
    for example in schema['examples']:
        validate(f'the example {example["id"]}', example, schema)
        answer, why = stored(api, kind, example)
        if answer is None:
            raise Failed(f'the example {example["id"]} is rejected: {why}')
        validate(f'the server\'s {example["id"]}', answer, schema)


def with_field(example, field, *value):
    """A copy in which the field has the value or, without one, is absent."""
    changed = copy.deepcopy(example)
    for owner in owners_of(changed, field.path):
        if field.path[-1] in owner:
            del owner[field.path[-1]]
            owner.update({field.path[-1]: one for one in value})
    return changed


def check_default(api, kind, schema, field):
    default = field.schema['default']
    for example in schema['examples']:
        if not values_of(example, field.path):
            continue
        answer, _ = stored(api, kind, with_field(example, field))
        if answer is None:  # the rest of this example needs the field
            continue
        applied = values_of(answer, field.path)
        if any(value != default for value in applied):
            raise Failed(f'{kind}: the default of {field.name} is not {default!r}; the server has {applied}')
        # The server leaves some fields out of its response exactly if they have their default. Some switches it
        # stores as they were sent, and then absent means false.
        if not applied and default is not False:
            explicit, why = stored(api, kind, with_field(example, field, default))
            if explicit is None or values_of(explicit, field.path):
                raise Failed(f'{kind}: {field.name} = {default!r} is not the same as leaving it out: {why or explicit}')
        return
    raise Failed(f'{kind}: no example is accepted without {field.name}')


def check_page_example(api, kind, schema):
    text = re.search(r'```yaml\n(.*?)```', (ROOT / f'docs/{kind}-spec.md').read_text('utf-8'), re.S)[1]
    validate(f'the example of {kind}-spec.md', yaml.safe_load(text), schema)
    answer, why = stored(api, kind, yaml.safe_load(text))
    if answer is None:
        raise Failed(f'the example of {kind}-spec.md is rejected: {why}')


def call_app_routes(api):
    app = {'id': '/tour/web', 'cmd': 'true', 'labels': {'ingress': 'tour.example.com'}}
    api.call('POST /synod/v1/plan', [app])
    api.call('POST /synod/v1/plan/apps', [app])
    api.call('PUT /synod/v1/apply/apps', [{'id': '/applied', 'cmd': 'true', 'instances': 0, 'applySet': 'tour'}])
    api.call('POST /synod/v1/prune/apps', {'applySet': 'tour', 'keep': []})
    step = {'kind': 'app', 'objects': [{'id': '/stored', 'cmd': 'true', 'instances': 0}]}
    stored = api.call('POST /synod/v1/applies', {'steps': [step]})['id']
    api.call('GET /synod/v1/applies')
    api.call('GET /synod/v1/applies/{id}', id=stored)
    api.call('DELETE /synod/v1/applies/{id}', id=stored)
    down = api.call('POST /synod/v1/projects/operations', {'name': 'none', 'group': '/none'})['id']
    api.call('GET /synod/v1/projects')
    api.call('GET /synod/v1/projects/operations/{id}', id=down)
    api.call('DELETE /synod/v1/projects/operations/{id}', id=down)
    api.call('POST /v2/apps', app)
    api.call('GET /v2/apps', query='?embed=apps.tasks&label=ingress')
    deployment = api.call('PUT /v2/apps/{id}', {'instances': 2}, '?force=true', id='tour/web')['deploymentId']
    api.call('GET /v2/deployments')
    api.call('PUT /v2/deployments/{id}', {'held': True}, id=deployment)
    api.call('DELETE /v2/deployments/{id}', query='?force=true', id=deployment)
    api.call('PATCH /v2/apps', [{'id': '/tour/web', 'mem': 64}], '?force=true')
    api.call('POST /v2/apps/{id}/restart', query='?force=true', id='tour/web')
    version = api.call('GET /v2/apps/{id}/versions', id='tour/web')['versions'][0]
    api.call('GET /v2/apps/{id}/versions/{version}', id='tour/web', version=version)
    for route in 'GET /v2/apps/{id}', 'GET /v2/apps/{id}/tasks', 'DELETE /v2/apps/{id}/tasks':
        api.call(route, id='tour/web')
    for route in 'GET /v2/groups/{id}', 'GET /v2/groups/{id}/apps', 'GET /v2/groups/{id}/versions':
        api.call(route, id='tour')
    api.call('PUT /v2/groups/{id}', {'scaleBy': 2}, '?force=true', id='tour')
    api.call('PUT /synod/v1/hosts/{host}', {'owner': '/tour'}, host='tour.example.com')
    api.call('GET /synod/v1/hosts')
    api.call('DELETE /synod/v1/hosts/{host}', host='tour.example.com')
    api.call('POST /synod/v1/leave', {'data_on': 'none'})
    api.call('DELETE /v2/apps/{id}', id='tour/web')


def call_job_routes(api):
    job, schedule = {'id': 'tour', 'run': {'cmd': 'true'}}, {'id': 'yearly', 'cron': '@yearly', 'enabled': False}
    api.call('POST /synod/v1/plan/jobs', [job])
    api.call('PUT /synod/v1/apply/jobs', {**job, 'applySet': 'tour'})
    api.call('POST /synod/v1/prune/jobs', {'applySet': 'tour', 'keep': []})
    api.call('POST /v0/scheduled-jobs', job)
    api.call('PUT /v1/jobs/{job}', job, job='tour')
    api.call('POST /v1/jobs/{job}/schedules', schedule, job='tour')
    api.call('PUT /v1/jobs/{job}/schedules/{schedule}', schedule, '?because=tour', job='tour', schedule='yearly')
    api.call('PUT /v1/jobs/{job}/runs', job='tour')
    run = api.call('POST /v1/jobs/{job}/runs', job='tour')['id']
    api.call('GET /v1/jobs', query='?embed=schedules&embed=activeRuns&embed=history')
    api.call('POST /v1/jobs/{job}/runs/{run}/actions/stop', job='tour', run=run)
    api.call('DELETE /v1/jobs/{job}/schedules/{schedule}', job='tour', schedule='yearly')
    api.call('DELETE /v1/jobs/{job}', query='?stopCurrentJobRuns=true', job='tour')


def call_master_routes(api):
    api.call('POST /synod/v1/names', {'name': 'ann', 'groups': ['shop']})
    api.call('PUT /synod/v1/names/{name}/password', {'password': 'seven-blue-kettles-sing'}, name='ann')
    api.call('POST /synod/v1/rights/grant', {'who': '@shop', 'right': 'change', 'place': '/shop', 'why': 'tour'})
    api.call('POST /synod/v1/rights/limits', {'place': '/shop', 'root': True, 'host_paths': ['/srv:ro']})
    api.call('POST /synod/v1/rights/quotas', {'place': '/shop', 'znodes': {'percent': 20}, 'private': True})
    api.call('GET /synod/v1/rights/quotas', query='?fresh=1')
    api.call('POST /synod/v1/rights/ticket', {'place': '/shop'})
    token = api.call('POST /synod/v1/tokens', {'name': 'ann', 'for_ms': 60000, 'only': {'right': 'see', 'place': '/'}})
    api.call('POST /synod/v1/rights/confirm')
    api.call('POST /synod/v1/rights/state', {'state': 'rehearse'})
    for route in 'GET /synod/v1/rights', 'GET /synod/v1/tokens', 'GET /synod/v1/secrets', 'GET /synod/v1/audit':
        api.call(route)
    api.call('GET /synod/v1/rights/who', query='?right=see&place=/shop')
    api.call('GET /synod/v1/rights/may', query='?who=ann&right=see&place=/shop')
    api.call('DELETE /synod/v1/tokens/{id}', id=token['id'])
    api.call('POST /synod/v1/rights/revoke', {'who': '@shop', 'place': '/shop'})
    api.call('DELETE /synod/v1/names/{name}', name='ann')
    api.call('PUT /synod/v1/secrets/{id}', b'second', id='shop/db-password')
    api.call('POST /synod/v1/secrets/{id}', id='shop/db-password')
    api.call('POST /synod/v1/secrets', {})
    api.call('DELETE /synod/v1/secrets/{id}', id='shop/db-password')
    api.call('POST /synod/v1/znodes', b'1', '?path=/tour')
    api.call('PUT /synod/v1/znodes', b'2', '?path=/tour&version=0')
    api.call('DELETE /synod/v1/znodes', query='?path=/tour&version=1')


def call_plain_reads(api):
    """Every GET of a master or scheduler that needs no argument and no login, and is no stream."""
    for path, methods in api.document['paths'].items():
        get = methods.get('get')
        if (get and next(iter(get['x-synod-permissions'])) in api.addresses and path != '/synod/v1/login'
                and not any(one.get('required') for one in get.get('parameters', []))
                and 'text/event-stream' not in json.dumps(get['responses'])):
            api.call(f'GET {path}')


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    with Cluster(parser.parse_args().synod, coordinators=1, masters=1, agents=0, services=1) as cluster:
        api = Api(cluster)
        # What the examples refer to.
        wait_for('a secret', lambda: api.send('master', 'PUT', '/synod/v1/secrets/shop/db-password', b'1')[0] == 200)
        wait_for('a job', lambda: api.send('scheduler', 'POST', '/v1/jobs',
                                           {'id': 'shop.extract', 'run': {'cmd': 'true'}})[0] in (201, 409))
        for kind in COLLECTIONS:
            schema = read(f'schema/{kind}.json')
            check_examples(api, kind, schema)
            defaults = [field for field in fields_of(schema) if 'default' in field.schema]
            for field in defaults:
                check_default(api, kind, schema, field)
            if kind != 'pod':
                check_page_example(api, kind, schema)
            print(f'{kind}: {len(list(fields_of(schema)))} fields are accepted, {len(defaults)} defaults hold')
        call_app_routes(api)
        call_job_routes(api)
        call_master_routes(api)
        call_plain_reads(api)


if __name__ == '__main__':
    main()
