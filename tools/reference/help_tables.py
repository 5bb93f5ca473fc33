"""The tables of cli.md and server-flags.md, from what the program prints for --help."""
import re
import subprocess
from dataclasses import dataclass

from markup import literal, paragraph, table

GROUPS = {
    'Apps and jobs': 'run ps logs exec attach top files plan apply scale restart history rollback stop start kill job '
                     'explain names',
    'Cluster': 'up down join leave drain status version',
    'Security': 'login logout whoami rights user token secret quota audit tls',
    'ZooKeeper and its data': 'zk data backup restore import mirror export',
}
SERVERS = ['coordinator', 'master', 'agent', 'services', 'ingress']
COMMON = ['--dir', '--zk', '--master', '--tls', '--output']  # described once, as `ps` has them
# Defaults that --help takes from the machine or the caller.
VARYING = {('services', '--user'): 'the user that runs the scheduler'}
IGNORED = 'accepted, without effect: '


@dataclass
class Entry:
    """A flag or a positional argument."""
    names: str
    takes_value: bool
    text: str
    default: str


@dataclass
class Command:
    name: str
    about: str
    usage: str
    arguments: list[Entry]
    flags: list[Entry]
    footer: str


def output_of(program: str, *arguments: str) -> str:
    """Without the caller's environment and directory, from which defaults could come."""
    return subprocess.run([program, *arguments], env={'LC_ALL': 'C'}, cwd='/', capture_output=True, text=True,
                          check=True, timeout=60).stdout


def entries_in(command: str, block: str) -> list[Entry]:
    entries = []
    # The description begins in a fixed column, or on the next line if the flag reaches that column.
    for line in re.sub(r'\n {3,}', ' ', block).splitlines()[1:]:
        found = re.fullmatch(r'  (\S+)( TEXT)?(?: \.\.\.)? +(.*?)(?: \[((?:[^\[\]]|\[[^\]]*\])+)\])?', line)
        if found is None:
            raise ValueError(f'synod {command} --help: cannot read the line {line!r}')
        default = VARYING.get((command, found[1]), f'`{found[4]}`' if found[4] else '')
        if found[1] != '-h,--help':
            entries.append(Entry(found[1], bool(found[2]), found[3], default))
    return entries


def read_command(program: str, name: str) -> Command:
    head, *blocks = output_of(program, name, '--help').strip().split('\n\n')
    about, usage = head.split('\nUsage: ')
    lists = {title: [entry for block in blocks if block.startswith(title) for entry in entries_in(name, block)]
             for title in ('Positionals:', 'Options:')}
    footer = '\n\n'.join(block.strip('\n') for block in blocks if not block.startswith(tuple(lists)))
    return Command(name, about, usage, lists['Positionals:'], lists['Options:'], footer)


def read_commands(program: str) -> dict[str, Command]:
    names = re.findall(r'^  ([a-z]+)  ', output_of(program, 'help'), re.M)
    grouped = ' '.join(GROUPS.values()).split() + SERVERS
    if sorted(names) != sorted(grouped):
        raise ValueError(f'GROUPS and `synod help` differ in {sorted(set(names) ^ set(grouped))}')
    return {name: read_command(program, name) for name in names}


def spelling(entry: Entry) -> str:
    value = ' VALUE' if entry.takes_value and entry.names.startswith('-') else ''
    return ', '.join(f'`{name}{value}`' for name in entry.names.split(','))


def entry_table(entries: list[Entry]) -> str:
    return table(['Argument', 'Default', 'Description'],
                 [[spelling(entry), entry.default, literal(entry.text)] for entry in entries])


def ignored_table(flags: list[Entry]) -> str:
    reasons: dict[str, list[str]] = {}
    for flag in flags:
        reasons.setdefault(flag.text.removeprefix(IGNORED), []).append(f'`{flag.names}`')
    return table(['Accepted without effect', 'Reason'],
                 [[', '.join(names), literal(reason)] for reason, names in reasons.items()])


def describe(command: Command, common: list[Entry]) -> str:
    shared = [flag for flag in command.flags if flag in common]
    ignored = [flag for flag in command.flags if flag.text.startswith(IGNORED)]
    own = command.arguments + [flag for flag in command.flags if flag not in shared + ignored]
    parts = [paragraph(literal(command.about[0].upper() + command.about[1:])), f'```text\n{command.usage}\n```']
    if own:
        parts.append(entry_table(own))
    if shared:
        parts.append('[Common flags](#common-flags): ' + ', '.join(f'`{flag.names}`' for flag in shared) + '.')
    if ignored:
        parts.append(ignored_table(ignored))
    if command.footer:
        parts.append(f'```text\n{command.footer}\n```')
    return '\n\n'.join(parts)


def cli_sections(commands: dict[str, Command]) -> dict[str, str]:
    common = [flag for flag in commands['ps'].flags if flag.names in COMMON]
    index, parts = [], []
    for group, names in GROUPS.items():
        index.append([group, ', '.join(f'[{name}](#synod-{name})' for name in names.split())])
        parts.append(f'## {group}')
        parts += [f'### synod {name}\n\n{describe(commands[name], common)}' for name in names.split()]
    return {'index': table(['Topic', 'Commands'], index), 'common flags': entry_table(common),
            'commands': '\n\n'.join(parts)}


def server_sections(commands: dict[str, Command]) -> dict[str, str]:
    return {name: describe(commands[name], []) for name in SERVERS}
