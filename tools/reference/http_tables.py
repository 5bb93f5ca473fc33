"""openapi.json and the route tables of http-api.md, from http_api.yaml and the JSON Schemas."""
import re
from collections import Counter
from typing import Any

from markup import paragraph, table

Json = dict[str, Any]

# Bodies without a schema of their own.
MEDIA: dict[str, tuple[str, Json]] = {
    'json': ('application/json', {}),
    'text': ('text/plain', {'type': 'string'}),
    'html': ('text/html', {'type': 'string'}),
    'events': ('text/event-stream', {'type': 'string'}),
    'bytes': ('application/octet-stream', {}),
    'form': ('application/x-www-form-urlencoded', {'type': 'object'}),
    'protobuf': ('application/x-protobuf', {}),
    'grpc': ('application/grpc', {}),
}
SELF_EVIDENT = re.compile(r"An? [\w ]+'s (ID|name)\.")  # parameters that the page explains once for all routes
STATUS = {200: 'OK', 201: 'Created', 202: 'Accepted', 204: 'No content', 303: 'See other', 307: 'Redirect'}


def schema_of(short: Any) -> Json:
    """Expands the notation that the head of http_api.yaml describes."""
    if isinstance(short, list):
        return {'type': 'array', 'items': schema_of(short[0])}
    if isinstance(short, dict):
        required = [name[:-1] for name in short if name.endswith('!')]
        return {'type': 'object', **({'required': required} if required else {}),
                'properties': {name.removesuffix('!'): schema_of(value) for name, value in short.items()}}
    kind, _, text = short.partition(' ')
    schema: Json
    if '|' in kind:
        schema = {'type': 'string', 'enum': kind.split('|')}
    elif kind[0].isupper():
        schema = {'$ref': f'#/components/schemas/{kind}'}
    else:
        schema = {} if kind == 'any' else {'type': kind.split('/') if '/' in kind else kind}
    return {**schema, 'description': text} if text else schema


def for_api(schema: Any, dropped: tuple[str, ...] = ()) -> Any:
    """A schema of docs/schema/ without what only `synod apply` accepts, and without the keywords `dropped`."""
    if isinstance(schema, list):
        return [for_api(one, dropped) for one in schema if not (isinstance(one, dict) and one.get('x-cli-only'))]
    if not isinstance(schema, dict):
        return schema
    return {key: {name: for_api(field, dropped) for name, field in value.items()} if key == 'properties'
            else for_api(value, dropped) for key, value in schema.items() if key not in ('$schema', *dropped)}


def definitions(source: Json, specs: dict[str, Json]) -> Json:
    schemas = {kind.capitalize(): for_api(spec, ('examples',)) for kind, spec in specs.items()}
    schemas['Schedule'] = schemas['Job']['properties']['schedules']['items']
    # A client that filled in defaults here would reset the fields that it meant to keep.
    schemas['AppUpdate'] = {
        'description': 'The fields of App that are to change.', 'type': 'object',
        'properties': for_api(specs['app'], ('default', 'x-default', 'description'))['properties']}
    for kind in specs:
        del schemas[kind.capitalize()]['additionalProperties']  # responses may gain fields
    return {**schemas, **{name: schema_of(short) for name, short in source['schemas'].items()}}


def content_of(short: Any) -> Json:
    if short is None:
        return {}
    media, schema = MEDIA[short] if isinstance(short, str) and short in MEDIA else (MEDIA['json'][0], schema_of(short))
    return {'content': {media: {'schema': schema}}}


def parameters_of(path: str, route: Json, group: Json) -> list[Json]:
    """A key such as `id.pod` tells apart the parameters of one name in a group."""
    parameters = []
    keys = [(key, 'path') for key in re.findall(r'{(.*?)}', path)] + [(key, 'query') for key in route.get('query', [])]
    for key, place in keys:
        schema = schema_of(group['parameters'][key.removesuffix('!')])
        text = schema.get('items', schema).pop('description')
        required = {'required': True} if place == 'path' or key.endswith('!') else {}
        parameters.append({'name': plain_name(key), 'in': place, **required, 'description': text, 'schema': schema})
    return parameters


def plain_name(key: str) -> str:
    return key.removesuffix('!').split('.')[0]


def operation_of(method: str, path: str, route: Json, group: Json, ports: dict[str, int]) -> Json:
    words = re.findall(r'[A-Za-z0-9]+', path.replace('{', 'by/')) or ['root']
    operation = {'operationId': method.lower() + ''.join(word[0].upper() + word[1:] for word in words),
                 'tags': [group['name']], 'summary': route['does']}
    if 'note' in route:
        operation['description'] = route['note']
    operation['x-synod-permissions'] = route['at']
    operation['servers'] = [{'url': f'http://localhost:{ports[server]}', 'description': server}
                            for server in route['at']]
    if parameters := parameters_of(path, route, group):
        operation['parameters'] = parameters
    if 'body' in route:
        operation['requestBody'] = content_of(route['body'])
    operation['responses'] = {
        **{str(status): {'description': STATUS[status], **content_of(short)}
           for status, short in route.get('gives', {200: 'json'}).items()},
        'default': {'$ref': '#/components/responses/Error'}}
    return operation


def openapi(source: Json, specs: dict[str, Json]) -> Json:
    paths: dict[str, Json] = {}
    for group in source['groups']:
        for line, route in group['routes'].items():
            method, path = line.split()
            operations = paths.setdefault(path, {})
            if method.lower() in operations:
                raise ValueError(f'{line} is described twice')
            operations[method.lower()] = operation_of(method, path, route, group, source['ports'])
    error = {'description': 'An error, as JSON or as text.',
             'content': {**content_of('Error')['content'], **content_of('text')['content']}}
    return {'openapi': '3.1.0', 'info': source['info'],
            'tags': [{'name': group['name']} for group in source['groups']],
            'security': [{'token': []}, {'certificate': []}, {}],
            'x-synod-forwarded': source['forwarded'], 'paths': paths,
            'components': {'securitySchemes': {'token': {'type': 'http', 'scheme': 'bearer'},
                                               'certificate': {'type': 'mutualTLS'}},
                           'responses': {'Error': error}, 'schemas': definitions(source, specs)}}


def access_text(at: dict[str, str], usual: str) -> str:
    if list(at) == [usual]:
        return f'`{at[usual]}`'
    servers: dict[str, list[str]] = {}
    for server, permission in at.items():
        servers.setdefault(permission, []).append(server)
    return '; '.join(f'{", ".join(names)}: `{permission}`' for permission, names in servers.items())


def body_text(short: Any) -> str:
    if isinstance(short, list):
        return f'list of {body_text(short[0])}'
    if isinstance(short, dict):
        return ', '.join(f'`{plain_name(name)}`' for name in short)
    return str(short)


def group_text(group: Json) -> str:
    routes = {line: route for line, route in group['routes'].items() if not route.get('internal')}
    usual = Counter(server for route in routes.values() for server in route['at']).most_common(1)[0][0]
    rows, used = [], set()
    for line, route in routes.items():
        used |= {key.removesuffix('!') for key in re.findall(r'{(.*?)}', line) + route.get('query', [])}
        inputs = [', '.join(f'`?{plain_name(key)}`' for key in route.get('query', [])),
                  f'body: {body_text(route["body"])}' if 'body' in route else '']
        rows.append([f'`{line}`', access_text(route['at'], usual), '; '.join(filter(None, inputs)),
                     f'{route["does"]}. {route.get("note", "")}'.strip()])
    parts = [f'### {group["name"]}', *([paragraph(group['about'])] if 'about' in group else []),
             table(['Route', f'Permission ({usual})', 'Input', 'Description'], rows)]
    parameters = [parameter_row(key, short) for key, short in group.get('parameters', {}).items() if key in used]
    if explained := [row for row in parameters if not SELF_EVIDENT.fullmatch(row[1])]:
        parts.append(table(['Parameter', 'Description'], explained))
    return '\n\n'.join(parts)


def parameter_row(key: str, short: Any) -> list[str]:
    name, _, variant = key.partition('.')
    schema = schema_of(short)
    text = schema['items']['description'] + ' May be repeated.' if 'items' in schema else schema['description']
    return [f'`{name}`' + (f' ({variant})' if variant else ''), text]


def sections(source: Json) -> dict[str, str]:
    return {'routes': '\n\n'.join(group_text(group) for group in source['groups'] if not group.get('internal')),
            'forwarded': paragraph(', '.join(f'`{prefix}`' for prefix in source['forwarded']) + '.')}
