"""The tables of cli.md and server-flags.md, from `synod help --output json`."""
import json
import subprocess
from typing import Any

from markup import literal, paragraph, table

Json = dict[str, Any]

SERVERS = 'Servers'  # the group that has its own page
# Defaults that the help takes from the machine or the caller.
VARYING = {('services', '--user'): 'the user that runs the scheduler'}


def read_commands(program: str) -> dict[str, list[Json]]:
    """By group. Without the caller's environment and directory, from which defaults could come."""
    text = subprocess.run([program, 'help', '--output', 'json'], env={'LC_ALL': 'C'}, cwd='/', capture_output=True,
                          text=True, check=True, timeout=60).stdout
    return {group['title']: group['commands'] for group in json.loads(text)['groups']}


def flag_table(command: str, flags: list[Json]) -> str:
    def row(flag: Json) -> list[str]:
        names = [flag['short'], f'{flag["name"]} {flag["type"]}'.strip()]
        default = VARYING.get((command, flag['name']), f'`{flag["default"]}`' if flag['default'] else '')
        return [', '.join(f'`{name}`' for name in names if name), default, literal(flag['help'])]
    return table(['Argument', 'Default', 'Description'], map(row, flags))


def ignored_table(flags: list[Json]) -> str:
    reasons: dict[str, list[str]] = {}
    for flag in flags:
        reasons.setdefault(flag['help'], []).append(f'`{flag["name"]}`')
    return table(['Accepted without effect', 'Reason'],
                 [[', '.join(names), literal(reason)] for reason, names in reasons.items()])


def introduction(entry: Json) -> list[str]:
    """Of a command or a verb."""
    aliases = ', '.join(f'`{name}`' for name in entry['names'][1:])
    about = literal(entry['summary'][0].upper() + entry['summary'][1:]) + '.'
    examples = entry['example'].replace('\n', '\n         ')
    return [paragraph(about + (f' Also: {aliases}.' if aliases else '')),
            f'```text\nUsage:   {entry["usage"]}\nExample: {examples}\n```']


def describe(command: Json) -> str:
    name = command['names'][0]
    ignored = [flag for flag in command['flags'] if flag['ignored']]
    own = [flag for flag in command['flags'] if not (flag['common'] or flag['ignored'] or flag['verbs'])]
    parts = introduction(command)
    if command['arguments'] or own:
        parts.append(flag_table(name, command['arguments'] + own))
    if any(flag['common'] for flag in command['flags']):
        parts.append('Takes the [common flags](cli.md#common-flags).')
    if ignored:
        parts.append(ignored_table(ignored))
    if command['footer']:
        parts.append(f'```text\n{command["footer"]}\n```')
    for verb in command['verbs']:
        parts += [f'#### synod {name} {verb["names"][0]}', *introduction(verb)]
        if flags := [flag for flag in verb['flags'] if flag['verbs']]:
            parts.append(flag_table(name, flags))
    return '\n\n'.join(parts)


def cli_sections(groups: dict[str, list[Json]]) -> dict[str, str]:
    named = {title: {command['names'][0]: command for command in commands}
             for title, commands in groups.items() if title != SERVERS}
    index, parts = [], []
    for title, commands in named.items():
        index.append([title, ', '.join(f'[{name}](#synod-{name})' for name in commands)])
        parts += [f'## {title}', *(f'### synod {name}\n\n{describe(command)}' for name, command in commands.items())]
    common = [flag for flag in named['Cluster']['status']['flags'] if flag['common']]
    return {'index': table(['Topic', 'Commands'], index), 'common flags': flag_table('', common),
            'commands': '\n\n'.join(parts)}


def server_sections(groups: dict[str, list[Json]]) -> dict[str, str]:
    return {command['names'][0]: describe(command) for command in groups[SERVERS]}
