"""The order of the queue, and which check starts next. Functions of their arguments."""
import dataclasses
import hashlib
import math
import pathlib
import re
from collections.abc import Iterable, Mapping, Sequence

REQUIRED = math.inf
# Words of paths that say nothing about a test's subject.
GENERAL_WORDS = {'src', 'test', 'system', 'core', 'cc', 'h', 'md', 'py', 'txt', 'doc', 'cli', 'api', 'of', 'cluster'}


@dataclasses.dataclass
class Check:
    name: str
    command: list[str]
    seconds: float = 60  # expected
    slots: int = 1  # a core has two
    group: str = 'shared'  # only checks of one group run side by side
    build: list[str] = dataclasses.field(default_factory=list)  # runs first, on CPU time that is left over
    sources: frozenset[str] = frozenset()  # its scripts, or the folder that it tests
    is_system: bool = False
    relevance: float = 0


def words_of(text: str) -> set[str]:
    return {word.removesuffix('s') for word in re.findall('[a-z]+', text)} - GENERAL_WORDS


def with_owners(changed: set[str], checks: Iterable[Check]) -> set[str]:
    """Adds for each file the nearest folder that has checks."""
    sources = {source for check in checks for source in check.sources}
    above = ([str(one) for one in pathlib.PurePath(path).parents if str(one) in sources] for path in changed)
    return changed | {folders[0] for folders in above if folders}


def relevance_of(check: Check, changed: set[str], history: Iterable[set[str]]) -> float:
    """0 if the change has nothing to do with it. `history`: the files of each earlier commit.

    Every system test runs the whole program. So its subject is judged by its name, and by the files that were committed
    together with its script.
    """
    if check.sources & changed:
        return 1000
    if not check.is_system:
        return 0
    code = {path for path in changed if path.startswith(('src/', 'ui/', 'package/'))}
    together = sum(len(files & code) / len(files) for files in history if files & check.sources)
    words = words_of(check.name)
    return together + len(words & words_of(' '.join(changed))) / max(len(words), 1)


def in_order(checks: Iterable[Check], passed_at: Mapping[str, float], seed: str, slot_seconds: float) -> list[Check]:
    """By relevance, and then those that have not passed for the longest time.

    Those that fit into `slot_seconds` are sorted by group, because slots stay empty while one group follows another.
    Among equals, a check that is only a build comes last: nothing else is built until it ends.
    """
    ranked = sorted(checks, key=lambda one: (-one.relevance, passed_at.get(one.name, 0), not one.seconds,
                                             hashlib.sha256(f'{seed} {one.name}'.encode()).digest()))
    count = 0
    for check in ranked:
        slot_seconds -= check.seconds * check.slots
        count += slot_seconds >= 0
    groups = list(dict.fromkeys(check.group for check in ranked))
    return sorted(ranked[:count], key=lambda one: (one.relevance != REQUIRED, groups.index(one.group))) + ranked[count:]


def next_check(queue: Iterable[Check], running: Sequence[Check], slots: int, seconds_left: float,
               overtime: float = 0) -> Check | None:
    """The first that is built and would end in time, also on a second try. Others wait with it for its slots."""
    for check in queue:
        fits = check.seconds <= seconds_left and not (check.is_system and 2 * check.seconds > seconds_left + overtime)
        if not check.build and (fits or check.relevance == REQUIRED):
            has_room = sum(one.slots for one in running) + check.slots <= slots
            return check if not running or (has_room and running[0].group == check.group) else None
    return None
