"""What the intended differences from Docker must not excuse. Needs neither engine."""
import unittest

from sequences.differences import INTENDED, Difference
from sequences.scripts import Step

FILE = {'a': {'configs': ['config']}, 'b': {}}
UP = 'up -d'


def is_excused(service, aspect, docker, synod, *later, replica=1):
    steps = [one if isinstance(one, Step) else Step('p', 'compose', one)
             for one in (Step('p', 'file', FILE), UP, *later)]
    key = f'p-{service}-{replica} {aspect}'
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

    def test_a_replica_keeps_its_files_only_if_it_was_scaled_away(self):
        two = 'up -d --scale a=2'
        self.assertTrue(is_excused('a', 'own', '', '2', two, UP, two, replica=2))
        self.assertFalse(is_excused('a', 'own', '', '2', two, f'{two} --force-recreate', replica=2))
        self.assertFalse(is_excused('a', 'image', '', '2', two, UP, 'down -v', two, replica=2))

    def test_an_old_config_is_excused_for_its_service_until_the_next_up(self):
        def stale(*steps):
            return [name for name in FILE if is_excused(name, 'config', 'new', 'old', Step('p', 'edit', 'new'), *steps)]
        self.assertEqual(stale('up -d b'), ['a'])
        self.assertEqual(stale(UP), [])
        self.assertEqual(stale(UP, Step('p', 'crash', 'b')), [])

    def test_a_failure_is_excused_for_its_command_and_service(self):
        crash = Step('p', 'crash', 'a')

        def may_fail(command, message, before=(crash, crash)):
            steps = [*before, Step('p', 'compose', command)]
            seen = {'command exit': '0'}, {'command exit': '1', 'command errors': message}
            return any(rule(Difference(steps, 'command', 'exit', *seen)) for rule in INTENDED.values())
        self.assertEqual([name for name in FILE if may_fail(UP, f'p/{name} is in a crash loop')], ['a'])
        for before in [crash], [crash, crash, Step('p', 'compose', 'down -v')]:
            self.assertFalse(may_fail(UP, 'p/a is in a crash loop', before))
        self.assertEqual([verb for verb in ('start', 'down') if may_fail(verb, 'p has no containers')], ['start'])


if __name__ == '__main__':
    unittest.main()
