"""The queue's order, and what the runner does with failures and the deadline."""
import pathlib
import tempfile
import unittest

from order import REQUIRED, Check, in_order, next_check, relevance_of, with_owners
from runner import Runner


def shell(name, script, seconds=0, **more):
    return Check(name, ['sh', '-c', script], seconds, **more)


class Order(unittest.TestCase):
    def test_a_change_selects_its_folder_and_the_system_tests_of_its_subject(self):
        changed, history = {'src/duties/backups.cc'}, [{'src/duties/backups.cc', 'test/shop.py'}]
        checks = [Check(f'{name}_test', [], sources=frozenset({f'src/{name}'})) for name in ('duties', 'backup')]
        checks += [Check(f'system_{name}', [], sources=frozenset({f'test/{name}.py'}), is_system=True)
                   for name in ('backup_faults', 'shop', 'names')]
        self.assertEqual([one.name for one in checks if relevance_of(one, with_owners(changed, checks), history)],
                         ['duties_test', 'system_backup_faults', 'system_shop'])

    def test_a_file_below_a_folder_selects_the_nearest_one_with_tests(self):
        checks = [Check(name, [], sources=frozenset({name})) for name in ('ui', 'src/master', 'src/master/core')]
        changed = with_owners({'ui/src/page.ts', 'src/master/core/testdata/offers.txt', 'README.md'}, checks)
        self.assertEqual([one.name for one in checks if relevance_of(one, changed, [])], ['ui', 'src/master/core'])

    def test_a_build_without_an_end_does_not_keep_the_others_from_theirs(self):
        checks = [Check('tidy:all', [], 0, relevance=1), *(Check(str(i), [], 1, relevance=1) for i in range(9))]
        for seed in 'abc':
            self.assertEqual(in_order(checks, {}, seed, 100)[-1].name, 'tidy:all')

    def test_changed_checks_come_first_and_the_others_take_turns(self):
        checks = [Check(str(i), [], 1, group=str(i % 2), relevance=i == 9) for i in range(10)]
        passed_at = {}
        for run in 1, 2, 3:
            names = [one.name for one in in_order(checks, passed_at, str(run), 4)[:4]]
            self.assertEqual(names[0], '9')
            passed_at |= dict.fromkeys(names, run)
        self.assertEqual(len(passed_at), 10)

    def test_a_check_waits_for_its_group_and_its_slots(self):
        small, large, rig = Check('small', []), Check('large', [], slots=4), Check('rig', [], group='machines')
        self.assertIs(next_check([small], [small], 4, 100), small)
        self.assertIsNone(next_check([large, small], [small], 4, 100))
        self.assertIsNone(next_check([rig, small], [small], 4, 100))


class Running(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def run_all(self, seconds, *checks):
        runner = Runner(list(checks), 4, self.folder)
        runner.run(seconds, 0.2)
        return runner

    def test_only_a_system_test_gets_a_second_try(self):
        runner = self.run_all(100, shell('unit', f'! mkdir {self.folder}/a'), shell('broken', 'false', is_system=True),
                              shell('flaky', f'! mkdir {self.folder}/b', is_system=True))
        self.assertEqual((set(runner.passed), runner.failed), ({'flaky'}, {'unit', 'broken'}))

    def test_nothing_starts_that_would_overrun(self):
        runner = self.run_all(100, shell('long', 'true', 101), shell('short', 'true'),
                              shell('required', 'true', 101, relevance=REQUIRED))
        self.assertEqual((set(runner.passed), runner.failed), ({'short', 'required'}, set()))

    def test_a_system_test_starts_only_if_its_second_try_would_fit(self):
        runner = self.run_all(100, shell('unit', 'true', 60), shell('long', 'true', 60, is_system=True),
                              shell('short', 'true', 40, is_system=True))
        self.assertEqual((set(runner.passed), runner.failed), ({'unit', 'short'}, set()))

    def test_the_deadline_ends_all_and_fails_what_is_required(self):
        runner = self.run_all(0.5, shell('slow', 'exec sleep 900'), shell('unbuilt', 'true', build=['sleep', '900']),
                              shell('required', 'exec sleep 900', relevance=REQUIRED))
        self.assertEqual((runner.passed, runner.failed), ({}, {'required'}))
        self.assertEqual(runner.stopped, {'slow'})

    def test_a_test_that_ctest_skips_has_not_passed(self):
        (self.folder / 'CTestTestfile.cmake').write_text(
            'add_test(t sh -c "exit 77")\nset_tests_properties(t PROPERTIES SKIP_RETURN_CODE 77)\n')
        ctest = ['ctest', '--test-dir', str(self.folder)]
        runner = self.run_all(100, Check('optional', ctest), Check('required', ctest, relevance=REQUIRED))
        self.assertEqual((runner.passed, runner.unavailable, runner.failed), ({}, {'optional'}, {'required'}))

    def test_a_failed_build_fails_its_check(self):
        self.assertEqual(self.run_all(600, shell('unbuilt', 'true', build=['false'])).failed, {'unbuilt'})


if __name__ == '__main__':
    unittest.main(buffer=True)
