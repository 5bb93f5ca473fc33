#!/usr/bin/env python3
"""The manual page, made from `synod help --output json`.

    describe.py PROGRAM
"""
import json
import subprocess
import sys
from typing import Any

Json = dict[str, Any]


def roff(text: str) -> str:
    escaped = text.replace('\\', '\\e').replace('-', '\\-')
    return '\\&' + escaped if escaped.startswith(('.', "'")) else escaped


def entry_lines(entry: Json, flags: list[Json]) -> list[str]:
    """Of a command or a verb."""
    aliases = f' Also: {", ".join(entry["names"][1:])}.' if entry['names'][1:] else ''
    lines = ['.PP', f'\\fB{roff(entry["usage"])}\\fR', '.PP',
             roff(f'{entry["summary"][0].upper()}{entry["summary"][1:]}.{aliases} Example:'),
             '.RS', '.EX', *map(roff, entry['example'].splitlines()), '.EE', '.RE']
    for flag in flags:
        names = ', '.join(name for name in (flag['short'], flag['name']) if name)
        value = f' \\fI{roff(flag["type"])}\\fR' if flag['type'] else ''
        default = f' (default: {flag["default"]})' if flag['default'] else ''
        lines += ['.TP', f'\\fB{roff(names)}\\fR{value}', roff(flag['help'] + default)]
    return lines


def manual(catalog: Json) -> str:
    lines = [f'.TH SYNOD 1 "" "synod {roff(catalog["version"])}"', '.ad l', '.SH NAME',
             'synod \\- workload orchestrator and ZooKeeper\\-compatible coordination service', '.SH SYNOPSIS',
             '.B synod', '.I COMMAND', '[\\fIFLAGS\\fR]', '.SH DESCRIPTION',
             'Synod replaces Apache ZooKeeper, Mesos and Marathon with one binary. Flags are written',
             '.BR \\-\\-name=value', 'or', '.BR "\\-\\-name value" .']
    for group in catalog['groups']:
        lines.append(f'.SH "{group["title"].upper()}"')
        for command in group['commands']:
            own = [flag for flag in command['flags'] if not flag['ignored'] and not flag['verbs']]
            lines += [f'.SS {command["names"][0]}', *entry_lines(command, command['arguments'] + own)]
            for verb in command['verbs']:
                lines += entry_lines(verb, [flag for flag in verb['flags'] if flag['verbs']])
    lines += ['.SH EXIT STATUS', '0 success, 1 failed, 2 usage, 3 unreachable, 4 timed out.', '.SH FILES',
              '.TP', '.I /etc/synod/synod.conf', "settings of this machine's servers", '.TP', '.I /etc/synod/zoo.cfg',
              'the coordinator', '.TP', '.I /var/lib/synod', 'state', '.TP', '.I /usr/share/doc/synod',
              'the manual (docs/), which messages cite, and examples/; below /usr/local if installed from the tarball']
    return '\n'.join(lines) + '\n'


if __name__ == '__main__':
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    described = subprocess.run([sys.argv[1], 'help', '--output', 'json'], capture_output=True, text=True, check=True)
    sys.stdout.write(manual(json.loads(described.stdout)))
