"""A day's steps: rounds, separated by `|`, of steps `SECOND VERB WORD...`, separated by `;`.

The verbs are those of faults.py and commands.py. `@db` is the node that runs that app as the round begins, `@master`
and `@scheduler` are the leaders' nodes, and `@free` is a node without volumes. Each round ends with a repair.
"""
import itertools
import random

HOSTS = ['h1', 'h2', 'h3', 'h4', '@db', '@db', '@store', '@single', '@master', '@scheduler', '@free']


def parse(steps):
    return [sorted(((float(second), verb, words) for second, verb, *words in map(str.split, one.split(';'))),
                   key=lambda step: step[0]) for one in steps.split('|')]


def draw_fault(dice):
    host, (a, b) = dice.choice(HOSTS), dice.sample(HOSTS[:4], 2)
    return dice.choice([
        f'power-cut {host}', f'power-cut {dice.choice(["a", "all", f"{a},{b}"])}', f'reboot {host}', f'cut {host}',
        f'cut {a} {b}', f'cut-one-way {a} {b}', f'cut-one-way all {host}', f'stall {host}', f'fill {host}',
        f'clock {host} {dice.choice([-600, -45, 45, 3600])}', 'crash @master master', 'crash @scheduler services',
        f'crash {host} {dice.choice(["agent", "coordinator", "ingress"])}'])


def draw_commands(dice, versions, may_remove):
    host = dice.choice(HOSTS)  # the same for all, so that they collide
    commands = [f'scale {dice.randint(1, 5)}', f'apply {next(versions)}', f'apply {next(versions)}', 'stop', 'backup',
                'restore', f'move {host}', 'move @free', f'drain {host}', f'drain {dice.choice(HOSTS)}', 'job 8',
                f'restart {dice.choice(["web", "db", "single"])}', 'recreate', 'review']
    removal = [f'remove {dice.choice([host, "@free"])}'] if may_remove and dice.random() < 0.4 else []
    return dice.sample(commands, dice.randint(2, 4)) + removal


def draw(seed, rounds):
    dice, versions, drawn = random.Random(seed), itertools.count(1), []
    for index in range(rounds):
        verbs = [draw_fault(dice) for _ in range(dice.choice([1, 1, 2]))]
        verbs += draw_commands(dice, versions, may_remove=index == rounds - 1)
        # Most operations take a second or two. A node counts as unreachable after 20.
        length = dice.choice([5, 12, 45])
        steps = sorted((dice.uniform(0, length * 0.7 if dice.random() < 0.25 else 2), verb) for verb in verbs)
        drawn.append('; '.join(f'{second:.1f} {verb}' for second, verb in steps) + f'; {length} repair')
    return ' | '.join(drawn)
