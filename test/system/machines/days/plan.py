"""A day's steps: rounds, separated by `|`, of steps `SECOND VERB WORD...`, separated by `;`.

The verbs are those of faults.py and commands.py. `@db` is the node that runs that app as the round begins, `@master`
and `@scheduler` are the leaders' nodes, and `@free` is a node without volumes. Each round ends with a repair.

A day may begin with its features, which bring further verbs and roles: `backups, locks: 0 save; 5 repair`.
"""
import itertools
import random

from machines.days.features import FEATURES

HOSTS = ['h1', 'h2', 'h3', 'h4', '@db', '@db', '@store', '@single', '@master', '@scheduler', '@free']


def features(steps):
    """In the order of their setup. ValueError for an unknown one."""
    return sorted(steps.rpartition(':')[0].replace(',', ' ').split(), key=list(FEATURES).index)


def parse(steps):
    return [sorted(((float(second), verb, words) for second, verb, *words in map(str.split, one.split(';'))),
                   key=lambda step: step[0]) for one in steps.rpartition(':')[2].split('|')]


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


def draw_features(dice):
    names = {name for name, kind in FEATURES.items() if dice.random() < kind.chance}
    return [name for name in FEATURES if name in names or (name == 'backups' and 'loss' in names)]


def draw_single_loss(dice, names):
    """A round that is long and quiet enough for availability.py."""
    host = dice.choice(HOSTS + 4 * ['@address'] * ('address' in names) + 4 * ['@primary'] * ('shop' in names))
    isolation = 'cut {} {},{}'.format(*dice.sample(HOSTS[:3], 3))
    fault = f'lose {host}' if 'loss' in names else dice.choice([f'cut {host}', f'power-cut {host}', isolation])
    return f'0 {fault}; {"1 hog 40; " * ("greedy" in names)}55 repair'


def draw(seed, rounds, has_features=True):
    """The features have their own dice, so a seed has the same basic steps without them."""
    dice, extras, versions, drawn = random.Random(seed), random.Random(f'features {seed}'), itertools.count(1), []
    names = draw_features(extras) if has_features else []
    for index in range(rounds):
        verbs = [draw_fault(dice) for _ in range(dice.choice([1, 1, 2]))]
        verbs += draw_commands(dice, versions, may_remove=index == rounds - 1 and 'loss' not in names)
        # Most operations take a second or two. A node counts as unreachable after 20.
        length = dice.choice([5, 12, 45])
        steps = [(dice.uniform(0, length * 0.7 if dice.random() < 0.25 else 2), verb) for verb in verbs]
        for name in names:
            if (offered := FEATURES[name].draw(extras, extras.choice(HOSTS))) and extras.random() < 0.7:
                steps.append((extras.uniform(0, 2), extras.choice(offered)))
        drawn.append('; '.join(f'{second:.1f} {verb}' for second, verb in sorted(steps)) + f'; {length} repair')
    if not names:
        return ' | '.join(drawn)
    # The last of the other rounds may remove a node.
    drawn.insert(rounds if 'loss' in names else 0, draw_single_loss(extras, names))
    return f'{", ".join(names)}: {" | ".join(drawn)}'
