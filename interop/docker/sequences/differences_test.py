"""What the intended differences from Docker must not excuse. Needs neither engine."""
import unittest

from sequences.differences import INTENDED, Difference
from sequences.scripts import Step

FILE = {'a': {'configs': ['config']}, 'b': {}}
UP = 'up -d'


def is_excused(service, aspect, docker, synod, *later):
    steps = [one if isinstance(one, Step) else Step('p', 'compose', one)
             for one in (Step('p', 'file', FILE), UP, *later)]
    key = f'p-{service}-1 {aspect}'
    return any(rule(Difference(steps, *key.split(), {key: docker}, {key: synod})) for rule in INTENDED.values())


class Excuses(unittest.TestCase):
    def test_a_restart_is_excused_for_one_service_and_one_step(self):
        def restarted(*steps):
            return [name for name in FILE if is_excused(name, 'shm', '1', '', *steps)]
        for cause in (Step('p', 'edit', 'new'), Step('p', 'compose', 'up -d --scale a=2'),
                      Step('p', 'file', {**FILE, 'b': {'links': ['a:alias']}})):
            with self.subTest(cause):
                self.assertEqual(restarted(cause, UP), ['a'])
                self.assertEqual(restarted(cause, UP, UP), [])
                self.assertEqual(restarted(cause._replace(project='other'), UP), [])

    def test_an_anonymous_volume_outlives_only_its_own_removal_without_volumes(self):
        removals = ['down', 'down a', 'down b', 'down -v', 'rm -fsv a', Step('other', 'compose', 'down')]
        self.assertEqual([one for one in removals if is_excused('a', 'anonymous', '', '1', one, UP)], removals[:2])
        self.assertFalse(is_excused('a', 'anonymous', '', '3', 'down', UP, 'up -d -V a'))


if __name__ == '__main__':
    unittest.main()
