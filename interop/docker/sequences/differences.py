"""Compares two histories. The intended differences are rows of the table in docs/from-compose.md."""

import re
from collections import Counter
from collections.abc import Callable
from typing import Any, NamedTuple

from sequences.player import Seen
from sequences.scripts import NAMES, Step


class Difference(NamedTuple):
    steps: list[Step]  # up to the one after which it was seen
    subject: str
    aspect: str
    docker: Seen
    synod: Seen

    def values(self, aspect: str = '') -> tuple[str, str]:
        key = f'{self.subject} {aspect or self.aspect}'
        return self.docker.get(key, 'unseen'), self.synod.get(key, 'unseen')

    def own_steps(self) -> list[Step]:
        """Of the container's project, without the commands that name another service."""
        project, service, _ = self.subject.rsplit('-', 2)
        return [step for step in self.steps if step.project == project
                and (step.action != 'compose' or set(step.detail.split()) & set(NAMES) <= {service})]

    def definitions(self, container: str) -> list[dict[str, Any]]:
        project, service, _ = container.rsplit('-', 2)
        files = [step.detail for step in self.steps if (step.project, step.action) == (project, 'file')]
        return [file[service] for file in files if service in file]

    def only_synod_keeps(self, *places: str) -> bool:
        return self.aspect in places and self.values()[0] == '' and self.values()[1].isdigit()


def selects(words: set[str], name: str, service: dict[str, Any]) -> bool:
    return name in words or not (words & set(NAMES) or ('profiles' in service and '--profile' not in words))


def is_restart_in_place(d: Difference) -> bool:
    """Only of a service whose settings have changed, until the first `up` that certainly deploys it."""
    if d.aspect not in ('shm', 'memory') or d.values()[1] != '':
        return False
    project, name, _ = d.subject.rsplit('-', 2)
    file: dict[str, dict[str, Any]] = {}
    deployed: set[object] = set()  # the settings that it may be running with
    content, is_excused = '', False
    for step in d.steps:
        is_excused = False
        if step.project != project:
            continue
        file = step.detail if step.action == 'file' else file
        content = step.detail if step.action == 'edit' else content
        words = set(step.detail.split()) if step.action == 'compose' else set()
        if not words & {'up', 'run'} or name not in file:
            continue
        service = file[name]
        aliases = {link for one in file.values() for link in one.get('links', ()) if link.startswith(f'{name}:')}
        settings = (content if service.keys() & {'configs', 'secrets'} else '',
                    'scale' in service or f'{name}=2' in words, frozenset(aliases))
        is_excused = bool(deployed - {settings})
        if 'up' in words and '--no-recreate' not in words and selects(words, name, service):
            deployed.clear()
        deployed.add(settings)
    return is_excused


def outlives_removal(d: Difference) -> bool:
    """Its container was removed since the volume was last visited, and its volumes were not."""
    if not d.only_synod_keeps('anonymous', 'image'):
        return False
    since = d._replace(steps=d.steps[int(d.values()[1]) + 1:]).own_steps()
    commands = [set(step.detail.split()) for step in since if step.action == 'compose']
    removals = [words for words in commands if words & {'down', 'rm', '--remove-orphans'}]
    return bool(removals) and not removals[0] & {'-v', '-fsv'}


def is_added_again(d: Difference) -> bool:
    """Since its files were last visited, an earlier command has scaled it away, and none has deleted them."""
    if not d.only_synod_keeps('own', 'anonymous', 'image') or d.subject.endswith('-1'):
        return False
    project = d.subject.rsplit('-', 2)[0]
    commands = [set(step.detail.split()) for step in d.steps[int(d.values()[1]) + 1:-1]
                if (step.project, step.action) == (project, 'compose')]
    return any(words & {'up', 'run'} for words in commands) and {'down', '-v'} not in commands


def awaits_edit(d: Difference) -> bool:
    """From an edit until the first `up` that certainly deploys the service."""
    if d.aspect != 'config' or (d.values('shm')[1] == '' and d.steps[-1].action == 'compose'):
        return False
    project, name, _ = d.subject.rsplit('-', 2)
    service, is_pending = None, False
    for step in (one for one in d.steps if one.project == project):
        service = step.detail.get(name) if step.action == 'file' else service
        words = set(step.detail.split()) if step.action == 'compose' else set()
        deploys = ('up' in words and '--no-recreate' not in words and service is not None
                   and selects(words, name, service))
        is_pending = step.action == 'edit' or (is_pending and not deploys)
    return is_pending and any(one.keys() & {'configs', 'secrets'} for one in d.definitions(d.subject))


def only_synod_fails(d: Difference, verbs: set[str], message: str) -> bool:
    return ((d.aspect, *d.values()) == ('exit', '0', '1') and bool(verbs & set(d.steps[-1].detail.split()))
            and bool(re.search(message, d.values('errors')[1])))


def is_crash_loop(d: Difference) -> bool:
    """The service has crashed twice since its project was last down."""
    crashes: Counter[str] = Counter()
    for step in (one for one in d.steps if one.project == d.steps[-1].project):
        words = set(step.detail.split()) if step.action == 'compose' else set()
        if step.action == 'crash':
            crashes[step.detail] += 1
        elif 'down' in words and not words & set(NAMES):
            crashes.clear()
    return any(only_synod_fails(d, {'up'}, rf'\b{name}(\.\d)? is in a crash loop')
               for name, count in crashes.items() if count > 1)


def is_by_reboot(d: Difference, only_in_docker: bool) -> bool:
    if d.aspect != 'running' or d.steps[-1].action != 'reboot':
        return False
    docker, synod = (set(value.split()) for value in d.values())
    return bool(docker - synod) == only_in_docker and all(
        any(service.get('restart') == ('always' if name in docker else None) for service in d.definitions(name))
        for name in docker ^ synod
    )


INTENDED: dict[str, Callable[[Difference], bool]] = {
    'Anonymous volumes after `down`': outlives_removal,
    'A replica that is removed and added again': is_added_again,
    'An edited config or secret': awaits_edit,
    '`up` with a new config, secret or `links` alias, or between one and several replicas': is_restart_in_place,
    '`start` or `restart` without containers': lambda d: only_synod_fails(d, {'start', 'restart'}, 'has no containers'),
    '`up` of a service that has just crashed twice': is_crash_loop,
    'A stopped service after `down` of another': lambda d: (
        d.values('exit') == ('1', '0') and bool(re.search(r'network \w+ not found', d.values('errors')[0]))
    ),
    'A stopped service with `restart: always` after a reboot': lambda d: is_by_reboot(d, True),
    'A service without `restart` after a reboot': lambda d: is_by_reboot(d, False),
}


def first_unlisted(steps: list[Step], docker: list[Seen], synod: list[Seen],
                   excused: Counter[str]) -> tuple[int, Difference | None]:
    """With the number of steps that agree. Nothing can be compared once other containers run."""
    order = {'exit': 0, 'running': 1}
    for number, (theirs, ours) in enumerate(zip(docker, synod, strict=True)):
        for subject, aspect in sorted(map(str.split, theirs | ours), key=lambda key: order.get(key[1], 2)):
            one = Difference(steps[: number + 1], subject, aspect, theirs, ours)
            if aspect == 'errors' or len(set(one.values())) == 1:
                continue
            excuse = next((name for name, rule in INTENDED.items() if rule(one)), None)
            if excuse is None:
                return number, one
            excused[excuse] += 1
            if aspect == 'running' or one.values('exit') == ('1', '0'):
                return number, None
    return len(steps), None
