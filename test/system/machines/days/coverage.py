"""Which commands of the CLI reference no day types. undrawn.txt lists them."""
import pathlib
import re

from machines.software import SOURCES

DAYS = pathlib.Path(__file__).parent
UNDRAWN = DAYS / 'undrawn.txt'
# How a day's sources begin a command.
START = r"(?:synod |\.(?:synod|ask)\(f?['\"])"


def undrawn():
    """A line for each command, with those of its verbs."""
    sources = ''.join(path.read_text() for path in DAYS.rglob('*.py'))
    sources = re.sub(r'(?i)\{[\w.]*compose\}', 'synod compose', sources)
    lines = []
    for section in (SOURCES / 'docs/cli.md').read_text().split('\n### synod ')[1:]:
        name, summary = section.split('\n\n')[:2]
        names = '|'.join([name, *re.findall(r'`(\w+)`', summary.partition('Also:')[2])])
        verbs = re.findall(r'(?m)^\| `([\w-]+)', section.partition('| Verb | Description |')[2].split('\n\n')[0])
        typed = set(re.findall(rf'{START}(?:{names})\b ?([\w-]*)', sources))
        if not typed:
            lines.append(name)
        elif left := [verb for verb in verbs if verb not in typed]:
            lines.append(f'{name}: {" ".join(left)}')
    return ''.join(f'{line}\n' for line in sorted(lines))
