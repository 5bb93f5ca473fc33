"""Commands that errors and `synod doctor` advise, to be typed as they are given."""
import re

from machines.checks import demand, eventually


def advised(printed, beginning):
    found = re.search(rf'{re.escape(beginning)}.*?(?=$|[`;)]|[,.] |  | or )', printed, re.M)
    demand(found, f'no advice "{beginning}" in:\n{printed}')
    return found[0]


def findings(rig):
    # A container cannot raise the host's limit on open files.
    return {one['check']: one for one in rig.ask('doctor', 60)['checks']
            if not one['ok'] and one['check'] != 'descriptors'}


def doctor_finds(rig, name):
    def finds():
        found = findings(rig)
        demand(name in found, f'doctor finds only {found}')
        return found[name]
    return eventually(finds, 90, 2)


def doctor_is_content(rig, *names):
    """About these checks, or all."""
    def is_content():
        found = [one for name, one in findings(rig).items() if not names or name in (*names, 'unchecked')]
        demand(not found, f'doctor finds {found}')
    eventually(is_content, 120, 2)
