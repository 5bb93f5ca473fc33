"""The field tables of app-spec.md and job-spec.md, from the JSON Schemas in docs/schema/."""
import json
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from markup import table

Schema = dict[str, Any]
EACH = '[]'  # in a path: every item of a list

# The sections of each schema's page. A field belongs to the one with the longest prefix of its name.
SECTIONS = {
    'app': {
        'app': [''],
        'ports': ['networks', 'ipAddress', 'portDefinitions', 'ports', 'requirePorts', 'container.portMappings'],
        'container': ['container'],
        'volumes': ['container.volumes', 'residency'],
        'files': ['files', 'initSteps'],
        'health checks': ['healthChecks', 'check'],
        'readiness checks': ['readinessChecks'],
        'updates': ['upgradeStrategy', 'killSelection'],
        'restarts': ['restart', 'backoff', 'maxLaunchDelay', 'taskKill', 'stopSignal', 'unreachableStrategy'],
        'downloads': ['fetch', 'uris'],
        'fixed': ['acceptedResourceRoles', 'role', 'gpus', 'executor'],
    },
    'pod': {'pod': [''], 'pod scheduling': ['scheduling'], 'pod containers': ['containers']},
    'job': {
        'job': [''],
        'schedule': ['schedules'],
        'run': ['run'],
        'job container': ['run.docker', 'run.ucr', 'run.volumes', 'run.networks'],
    },
}


@dataclass
class Field:
    path: tuple[str, ...]
    schema: Schema
    required: bool

    @property
    def name(self) -> str:
        return '.'.join(self.path).replace(f'.{EACH}', EACH)


def fields_of(schema: Schema, path: tuple[str, ...] = ()) -> Iterator[Field]:
    """Every field that has a description and that a user can set, parents first."""
    for alternative in schema.get('anyOf', []):
        yield from fields_of(alternative, path)
    if 'items' in schema:
        yield from fields_of(schema['items'], (*path, EACH))
    for name, child in schema.get('properties', {}).items():
        if 'description' in child and not child.get('readOnly'):
            yield Field((*path, name), child, name in schema.get('required', []))
            yield from fields_of(child, (*path, name))


def owners_of(document: Any, path: tuple[str, ...]) -> list[Schema]:
    """The objects in the document that have, or could have, the field at this path."""
    if len(path) == 1:
        return [document] if isinstance(document, dict) else []
    if path[0] == EACH:
        return [owner for item in document for owner in owners_of(item, path[1:])]
    return owners_of(document[path[0]], path[1:]) if isinstance(document, dict) and path[0] in document else []


def values_of(document: Any, path: tuple[str, ...]) -> list[Any]:
    return [owner[path[-1]] for owner in owners_of(document, path) if path[-1] in owner]


def code(value: Any) -> str:
    return f'`{json.dumps(value)}`'


def type_of(schema: Schema) -> str:
    if 'anyOf' in schema:
        return ' or '.join(type_of(one) for one in schema['anyOf'] if not one.get('x-cli-only'))
    if 'enum' in schema or 'const' in schema:
        return ', '.join(f'`{one}`' if one and isinstance(one, str) else code(one)
                         for one in schema.get('enum', [schema.get('const')]))
    if schema['type'] == 'array':
        return 'list'
    return 'map' if isinstance(schema.get('additionalProperties'), dict) else str(schema['type'])


def row_of(field: Field, examples: list[Any]) -> list[str]:
    schema = field.schema
    default = code(schema['default']) if 'default' in schema else schema.get('x-default', 'none')
    values = [value for example in examples for value in values_of(example, field.path)]
    if not values:
        raise ValueError(f'no example of the schema has the field {field.name}')
    example = '' if any(fields_of(schema)) else code(values[0])
    return [f'`{field.name}`', type_of(schema), '**required**' if field.required else default, example,
            schema['description']]


def sections(kind: str, schema: Schema) -> dict[str, str]:
    rows: dict[str, list[list[str]]] = {section: [] for section in SECTIONS[kind]}
    for field in fields_of(schema):
        _, section = max((len(prefix), section) for section, prefixes in SECTIONS[kind].items()
                         for prefix in prefixes if field.name.startswith(prefix))
        rows[section].append(row_of(field, schema['examples']))
    return {section: table(['Field', 'Type', 'Default', 'Example', 'Description'], rows[section]) for section in rows}
