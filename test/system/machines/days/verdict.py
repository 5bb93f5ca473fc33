"""A day as a test. A random day may show a fault that a scripted day is expected to show, in the same circumstances."""
import re

from machines.checks import demand
from machines.days.day import Day
from machines.expected_failures import EXPECTED, IN_RANDOM_DAYS


def known(violation, steps):
    """The finding's id, or None."""
    for name, circumstances in IN_RANDOM_DAYS.items():
        finding, symptom = EXPECTED[name]
        if re.search(symptom, violation) and re.search(circumstances, steps):
            return finding
    return None


def test(name, steps, options, rig, check):
    day = Day(rig, not options.no_alerts, options.verbose)

    def play():
        day.play(steps)
        own, symptom = EXPECTED.get(name, (None, None))
        findings = {text: own if own and re.search(symptom, text) else known(text, taken)
                    for text, taken in day.violations.items()}
        if others := set(findings.values()) - {None, own}:
            print(f'  known     {", ".join(sorted(others))}')
        for kind in (None, own):  # an expected violation must not hide another
            texts = [text for text, finding in findings.items() if finding == kind]
            demand(not texts, '\n'.join(texts))
    check(name, play)
    if check.wrong or options.verbose:
        print('\n'.join([] if options.verbose else day.log), f"\nagain: ./dev machines days --steps '{steps}'")
