"""Compares two histories. The intended differences are rows of the table in docs/from-compose.md."""

import re
from collections.abc import Callable
from typing import Any, NamedTuple

from sequences.player import Seen
from sequences.scripts import Step


class Difference(NamedTuple):
    steps: list[Step]  # up to the one after which it was seen
    subject: str
    aspect: str
    docker: Seen
    synod: Seen

    def values(self, aspect: str = '') -> tuple[str, str]:
        key = f'{self.subject} {aspect or self.aspect}'
        return self.docker.get(key, 'unseen'), self.synod.get(key, 'unseen')

    def has_had(self, words: str) -> bool:
        return any(words in f'{step.action} {step.detail}' for step in self.steps)

    def definitions(self, container: str) -> list[dict[str, Any]]:
        project, service, _ = container.rsplit('-', 2)
        files = [step.detail for step in self.steps if (step.project, step.action) == (project, 'file')]
        return [file[service] for file in files if service in file]

    def only_synod_keeps(self, *places: str) -> bool:
        return self.aspect in places and self.values()[0] == '' and self.values()[1].isdigit()


def is_restart_in_place(d: Difference) -> bool:
    deploys = {'up', 'run'} & set(str(d.steps[-1].detail).split())
    has_cause = any(map(d.has_had, ('scale', 'links', 'edit')))
    return d.aspect in ('shm', 'memory') and d.values()[1] == '' and bool(deploys) and has_cause


def is_by_reboot(d: Difference, only_in_docker: bool) -> bool:
    if d.aspect != 'running' or d.steps[-1].action != 'reboot':
        return False
    docker, synod = (set(value.split()) for value in d.values())
    return bool(docker - synod) == only_in_docker and all(
        any(service.get('restart') == ('always' if name in docker else None) for service in d.definitions(name))
        for name in docker ^ synod
    )


INTENDED: dict[str, Callable[[Difference], bool]] = {
    'Anonymous volumes after `down`': lambda d: (
        d.only_synod_keeps('anonymous', 'image') and any(map(d.has_had, ('down', 'rm -f', '--remove-orphans')))
    ),
    'A replica that is removed and added again': lambda d: (
        d.only_synod_keeps('own', 'anonymous', 'image') and not d.subject.endswith('-1')
    ),
    'An edited config or secret': lambda d: (
        d.aspect == 'config' and d.has_had('edit') and (d.values('shm')[1] != '' or d.steps[-1].action != 'compose')
    ),
    '`up` with a new config, secret or `links` alias, or between one and several replicas': is_restart_in_place,
    '`start` or `restart` without containers': lambda d: (
        (d.aspect, *d.values()) == ('exit', '0', '1') and 'has no containers' in d.values('errors')[1]
    ),
    '`up` of a service that has just crashed twice': lambda d: (
        (d.aspect, *d.values()) == ('exit', '0', '1') and 'is in a crash loop' in d.values('errors')[1]
    ),
    'A stopped service after `down` of another': lambda d: (
        d.values('exit') == ('1', '0') and bool(re.search(r'network \w+ not found', d.values('errors')[0]))
    ),
    'A stopped service with `restart: always` after a reboot': lambda d: is_by_reboot(d, True),
    'A service without `restart` after a reboot': lambda d: is_by_reboot(d, False),
}


def first_unlisted(steps: list[Step], docker: list[Seen], synod: list[Seen]) -> tuple[int, Difference | None]:
    """With the number of steps that agree. Nothing can be compared once other containers run."""
    order = {'exit': 0, 'running': 1}
    for number, (theirs, ours) in enumerate(zip(docker, synod, strict=True)):
        for subject, aspect in sorted(map(str.split, theirs | ours), key=lambda key: order.get(key[1], 2)):
            one = Difference(steps[: number + 1], subject, aspect, theirs, ours)
            if aspect == 'errors' or len(set(one.values())) == 1:
                continue
            if not any(rule(one) for rule in INTENDED.values()):
                return number, one
            if aspect == 'running' or one.values('exit') == ('1', '0'):
                return number, None
    return len(steps), None
