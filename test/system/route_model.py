"""Generated HTTPRoutes and requests, and what the Gateway API says that each request gets."""
import urllib.parse

PORT = 9080


def route(name, rules, parent='front', hosts=('front.shop.synod',), namespace='shop'):
    parents = [{'kind': 'Service', 'group': '', 'name': parent, 'port': PORT}] if parent else []
    return {'apiVersion': 'gateway.networking.k8s.io/v1', 'kind': 'HTTPRoute',
            'metadata': {'name': name, 'namespace': namespace},
            'spec': {'parentRefs': parents + ([{'name': 'external'}] if hosts else []), 'hostnames': list(hosts),
                     'rules': rules}}


def rule(path, *backends, **more):
    return {'matches': [{'path': {'value': path}}], 'backendRefs': [{'name': b, 'port': PORT} for b in backends],
            **more}


def some(random, **choices):
    return {name: value for name, value in choices.items() if random.random() < 0.35}


def draw_path(random, longest=2):
    path = ''.join(random.choices(['/a', '/ab', '/A'], [4, 2, 1], k=random.randint(0, longest)))
    return path + ('/' if not path or random.random() < 0.2 else '')


def draw_fields(random, names):
    return [{'name': name, 'value': random.choice(['1', '2%41'])}
            for name in random.sample(names, random.randint(1, 2))]


def draw_rule(random):
    matches = [{'path': {'type': random.choice(['Exact', 'PathPrefix', 'PathPrefix']), 'value': draw_path(random)},
                **some(random, method=random.choice(['GET', 'POST']), headers=draw_fields(random, ['T-A', 't-b']),
                       queryParams=draw_fields(random, ['p', 'q']))} for _ in range(random.randint(1, 2))]
    by_prefix = random.random() < 0.7 and all(match['path']['type'] != 'Exact' for match in matches)
    kind = 'ReplacePrefixMatch' if by_prefix else 'ReplaceFullPath'
    url = some(random, hostname='other.test')
    if random.random() < 0.7:
        url['path'] = {'type': kind, 'r' + kind[1:]: draw_path(random).replace('a', 'x')}
    filters = []
    for kind in some(random, RequestHeaderModifier=1, ResponseHeaderModifier=1):
        names = random.sample(['t-a', 'T-B', 't-c'], 3)
        filters.append({'type': kind, 'r' + kind[1:]: {'set': [{'name': names[0], 'value': '100%'}],
                                                       'add': [{'name': names[1], 'value': 'x'}], 'remove': names[2:]}})
    if random.random() < 0.25:
        url.update(some(random, scheme=random.choice(['http', 'https']), port=random.choice([80, 443, 8443]),
                        statusCode=random.choice([301, 303, 307, 308])))
        return {'matches': matches, 'filters': [*filters, {'type': 'RequestRedirect', 'requestRedirect': url}]}
    if random.random() < 0.5:
        filters.append({'type': 'URLRewrite', 'urlRewrite': url})
    backends = [{'name': random.choice(['v1', 'v2'] * 4 + ['missing']), 'port': PORT, 'weight': weight}
                for weight in random.choice([[1], [1], [1], [0, 7], [7, 0], [0]])]
    return {'matches': matches, 'filters': filters, 'backendRefs': backends}


def draw_request(random):
    def pairs(names):
        return [(random.choice(names), random.choice(['1', '2%41'])) for _ in range(random.randint(0, 3))]
    query = '&'.join(f'{name}={value}' for name, value in pairs(['p', 'q', 'pq']))
    return (random.choice(['GET', 'POST', 'DELETE']), draw_path(random, 3) + (f'?{query}' if query else ''),
            pairs(['t-a', 'T-B', 't-c']))


def test_fields(pairs):
    return {name: ','.join(value for other, value in pairs if other.lower() == name)
            for name in {name.lower() for name, _ in pairs} if name.startswith('t-')}


def url_parts(url):
    parts = urllib.parse.urlsplit(url)
    return parts.scheme, parts.hostname, parts.port or {'http': 80, 'https': 443}[parts.scheme], parts.path, parts.query


def changed(fields, changes):
    gone = {name.lower() for name in changes.get('remove', []) + [one['name'] for one in changes.get('set', [])]}
    return test_fields([pair for pair in fields if pair[0].lower() not in gone] +
                       [(one['name'], one['value']) for one in changes.get('set', []) + changes.get('add', [])])


def expected(rules, method, target, headers):
    """`rules`: those of the oldest route first."""
    path, mark, query = target.partition('?')
    parameters = dict(one.split('=') for one in reversed(query.split('&')) if one)
    sent = [(name.lower(), value) for name, value in headers]

    def fits(match):
        value = match['path']['value']
        return ((path == value if match['path']['type'] == 'Exact' else f'{path}/'.startswith(value.rstrip('/') + '/'))
                and match.get('method', method) == method
                and all((one['name'].lower(), one['value']) in sent for one in match.get('headers', []))
                and all(parameters.get(one['name']) == one['value'] for one in match.get('queryParams', [])))

    def rank(match):
        return (match['path']['type'] == 'Exact', len(match['path']['value'].rstrip('/')), 'method' in match,
                len(match.get('headers', [])), len(match.get('queryParams', [])))
    fitting = [(one, match) for one in rules for match in one['matches'] if fits(match)]
    if not fitting:
        return (404,)
    winner, match = max(fitting, key=lambda pair: rank(pair[1]))
    filters = {name: value for one in winner['filters'] for name, value in one.items()}
    url, of_response = filters.get('urlRewrite', filters.get('requestRedirect', {})), 'responseHeaderModifier'
    if 'replacePrefixMatch' in url.get('path', {}):
        path = url['path']['replacePrefixMatch'].rstrip('/') + path[len(match['path']['value'].rstrip('/')):] or '/'
    path = url.get('path', {}).get('replaceFullPath', path)
    if 'requestRedirect' in filters:
        port = url.get('port', {'http': 80, 'https': 443, None: PORT}[url.get('scheme')])
        location = url.get('scheme', 'http'), url.get('hostname', 'front.shop.synod'), port, path, query
        return url.get('statusCode', 302), location, changed([], filters.get(of_response, {}))
    backend = next((one['name'] for one in winner['backendRefs'] if one['weight']), 'missing')
    if backend == 'missing':
        return (500,)
    return (200, backend, url.get('hostname', f'front.shop.synod:{PORT}'), path + mark + query,
            changed(headers, filters.get('requestHeaderModifier', {})),
            changed([('t-a', 'app'), ('t-b', 'app')], filters.get(of_response, {})))
