"""A page of the manual. Tests name its commands by how they begin, so what runs is what is printed."""
import collections
import re
import textwrap

from machines.checks import demand
from machines.software import SOURCES


class Page:
    def __init__(self, name):
        self.name, self.text = name, (SOURCES / ('README.md' if name == 'readme' else f'docs/{name}.md')).read_text()
        lines = (re.sub(r'(^|\s)#.*', '', line) for block in self.blocks('sh')
                 for line in block.replace('\\\n', '').splitlines())
        self.commands = [' '.join(line.split()) for line in lines if line.strip()]
        prose = re.sub(r'(?s)```.*?```', '', self.text)
        self.inline = [' '.join(code.split()) for code in re.findall(r'`([^`]+)`', prose)]
        self.done = set()
        self.variables = collections.defaultdict(str)  # the lines that set them, by machine

    def blocks(self, language):
        return [textwrap.dedent(block) for block in re.findall(rf'(?ms)^ *```{language}\n(.*?)^ *```', self.text)]

    def block(self, language, containing):
        found = [block for block in self.blocks(language) if containing in block]
        demand(found, f'{self.name}.md has no block with {containing}')
        return found[0]

    def all(self, beginning):
        found = [line for line in self.commands if line.startswith(beginning)]
        demand(found, f'{self.name}.md does not print: {beginning}')
        return found

    def command(self, beginning, **placeholders):
        """One in the running text must be named whole."""
        line = beginning if beginning in self.commands + self.inline else self.all(beginning)[0]
        self.done.add(line)
        for name, value in placeholders.items():
            line = re.sub(rf'\b{re.escape(name)}\b', str(value), line)
        return line

    def type(self, machine, beginning, code=0, **placeholders):
        """As root, with a strict umask: the servers must still be able to read what it writes."""
        line = self.command(beginning, **placeholders)
        if re.fullmatch(r'(export )?\w+=\S+', line):
            self.variables[machine] += f'{line}; '
        return machine.shell(f'umask 077; {self.variables[machine]}{line}', timeout=240, code=code)

    def start(self, machine, beginning, **placeholders):
        """A command that keeps running."""
        line = self.command(beginning, **placeholders)
        machine.shell(f'{self.variables[machine]}systemd-run -p Restart=always {line}')

    def skip(self, beginning, why):
        self.done.update(self.all(beginning))
        print(f'  not run   {beginning}: {why}')

    def is_done(self):
        left = [line for line in self.commands if line not in self.done]
        demand(not left, f'not run: {left}')
