"""Named checks, of which those in expected_failures.py must fail."""
import re
import time

from cluster import Failed
from machines.expected_failures import EXPECTED


def demand(condition, what):
    if not condition:
        raise Failed(what)


def eventually(does, within=60, interval=1):
    """What does() returns once it no longer fails; otherwise its last failure."""
    deadline = time.monotonic() + within
    while True:
        try:
            return does()
        except Failed as error:
            if time.monotonic() > deadline:
                raise Failed(f'after {within} s: {error}') from None
        time.sleep(interval)


class Checks:
    def __init__(self, expected=EXPECTED):
        self.expected, self.wrong = expected, []

    def __call__(self, name, does, *arguments, **named):
        """Prints a line, and goes on if the check fails."""
        begin, failure = time.monotonic(), None
        try:
            does(*arguments, **named)
        except Failed as error:
            failure = str(error).strip()
        verdict, detail = self.judge(name, failure)
        if verdict == 'WRONG':
            self.wrong.append(name)
        print(f'  {verdict:8}  {name} ({time.monotonic() - begin:.0f} s){detail}'.replace('\n', '\n' + 12 * ' '))

    def judge(self, name, failure):
        finding, symptom = self.expected.get(name, (None, None))
        if failure is None:
            return ('WRONG', f': passes; remove {finding} from expected_failures.py') if finding else ('right', '')
        if finding and re.search(symptom, failure):
            return 'expected', f': {finding}'
        return 'WRONG', f': {failure}'
