"""Seeded scripts of Compose files, edits, commands and faults. Any part of a script is a script too."""

import copy
import random
from typing import Any, NamedTuple

Services = dict[str, dict[str, Any]]
PROJECTS = ('my_app', 'my-app')
NAMES = ('a', 'b', 'c')
FAULTS = ('power cut', 'clean')
TEAM_SEEDS = 10  # a multiple of this has no bind mounts, which a team's user cannot have
CHOICES: dict[str, list[Any]] = {
    'restart': ['no', 'always', 'unless-stopped', 'unless-stopped', None],
    'volumes': [None, ['/anonymous'], ['data:/named'], ['./bind:/bind'], ['data:/named', '/anonymous']],
    'tmpfs': [None, None, ['/memory']],
    'scale': [None, None, None, 2],
    'configs': [None, None, ['config']],
    'secrets': [None, None, ['secret']],
    'networks': [None, None, ['back'], ['default', 'back']],
    'environment': [None, {'V': '1'}, {'V': '2'}],
    'ports': [None, None, None, ['80']],
}
# The first service is never left out, so others may depend on it.
OF_LATER: dict[str, list[Any]] = {
    'depends_on': [None, ['a']],
    'profiles': [None, None, None, ['extra']],
    'links': [None, None, None, ['a:alias']],
    'ports': [None, None, ['80'], ['FIXED:80']],  # the player chooses the number
}
COMMANDS = (
    *['up -d'] * 6,
    *('up -d @', 'up -d --remove-orphans', 'up -d --force-recreate @', 'up -d --scale a=2', 'up -d -V @'),
    *('up -d --no-recreate', '--profile extra up -d', 'stop', 'stop @', 'stop -t 1 @', 'start @', 'restart'),
    *('restart @', 'kill @', 'down', 'down -v', 'down @', 'down --remove-orphans', 'rm -f', 'rm -fsv @'),
    *('run -d --no-deps @', 'run --rm -T @ sh -c "exit 4"', 'cp dump/. @:/image'),
)


class Step(NamedTuple):
    project: str
    action: str  # file, edit (its config and secret), compose, crash or reboot
    detail: Any = ''


def choices_of(name: str) -> dict[str, list[Any]]:
    return CHOICES if name == NAMES[0] else CHOICES | OF_LATER


def new_service(dice: random.Random, name: str) -> dict[str, Any]:
    return {key: value for key, values in choices_of(name).items() if (value := dice.choice(values))}


def edited(dice: random.Random, before: Services) -> Services:
    services, name = copy.deepcopy(before), dice.choice(NAMES)
    if name not in services:
        services[name] = new_service(dice, name)
    elif name != NAMES[0] and dice.random() < 0.25:
        del services[name]
    else:
        key, values = dice.choice(list(choices_of(name).items()))
        old = services[name].pop(key, None)
        if new := dice.choice([value for value in values if value != old]):
            services[name][key] = new
    return services


def generate(seed: int, length: int) -> list[Step]:
    dice = random.Random(seed)
    files: dict[str, Services] = {}
    steps: list[Step] = []
    projects = PROJECTS[: dice.choice((1, 1, 2))]
    while len(steps) < length:
        project, luck = dice.choice(projects), dice.random()
        if project not in files:
            files[project] = {name: new_service(dice, name) for name in NAMES[:2]}
            steps += [Step(project, 'file', files[project]), Step(project, 'compose', 'up -d')]
            continue
        service = dice.choice(sorted(files[project]))
        if luck < 0.18:
            files[project] = edited(dice, files[project])
            steps.append(Step(project, 'file', files[project]))
        elif luck < 0.24:
            steps.append(Step(project, 'edit', str(len(steps))))
        elif luck < 0.31:
            steps.append(Step(project, 'crash', service))
        elif luck < 0.33:
            steps.append(Step(project, 'reboot', FAULTS[seed % 2]))
        else:
            steps.append(Step(project, 'compose', dice.choice(COMMANDS).replace('@', service)))
    for step in steps:
        for one in step.detail.values() if step.action == 'file' and seed % TEAM_SEEDS == 0 else ():
            if one.get('volumes') == ['./bind:/bind']:
                del one['volumes']
    return steps[:length]


def simpler(steps: list[Step]) -> list[list[Step]]:
    """Each lacks one step, or one key in all files."""
    fewer = [steps[:i] + steps[i + 1:] for i in reversed(range(1, len(steps) - 1))]
    for key in CHOICES | OF_LATER:
        other = copy.deepcopy(steps)
        for step in other:
            for service in step.detail.values() if step.action == 'file' else ():
                service.pop(key, None)
        if other != steps:
            fewer.append(other)
    return fewer
