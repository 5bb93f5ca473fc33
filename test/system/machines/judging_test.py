"""The rig's judges reject what they must. Needs no machines."""
import os
import subprocess
import unittest
from unittest import mock

from machines import faults, manual
from machines.checks import Checks
from machines.days import availability, coverage, day as playing, judges, plan, scripted, verdict
from machines.days.commands import COMMANDS
from machines.days.features import FEATURE_OF, FEATURES, backups, locks
from machines.days.heartbeats import Heartbeats, Process
from machines.days.register import Register
from machines.expected_failures import EXPECTED, IN_RANDOM_DAYS
from machines.software import HERE
from machines.webhook import Webhook


def violations(steps, codes, removed=()):
    """Of a round whose commands exit with these codes, the last one from then on; and how many were typed."""
    nodes = {f'h{n}': mock.Mock(__str__=lambda self: self.address, address=f'h{n}') for n in range(1, 5)}
    day, codes = playing.Day(mock.Mock(), False, False), list(codes)
    day.rig.laptop.attempt.side_effect = lambda *_: subprocess.CompletedProcess(
        '', codes.pop(0) if codes[1:] else codes[0], '', '')
    day.rig.laptop.shell.return_value, day.rig.ask.return_value = '', {'volumes': [{'agent': 'h1'}]}
    day.rig.router.address.return_value, day.rig.nodes = '', []
    day.settings, day.stores = mock.MagicMock(), {'pages': None}
    day.removed = {nodes[name] for name in removed}
    day.roles, day.settle = lambda: {'pages': 'h2'}, mock.Mock()
    with mock.patch.object(playing, 'INSIST_SECONDS', -1), mock.patch('time.sleep'), \
            mock.patch.object(faults, 'named', lambda _, name: [nodes[name]]):
        day.play_round(plan.parse(steps)[0])
    return [text.partition(':')[0] for text in day.violations], day.rig.laptop.attempt.call_count


class Judging(unittest.TestCase):
    def test_an_expected_failure_must_fail_as_expected(self):
        checks = Checks({'waits': ('X1', 'refused')})
        outcomes = [('waits', 'it was refused'), ('waits', None), ('waits', 'it crashed'), ('other', 'refused')]
        self.assertEqual([checks.judge(*one)[0] for one in outcomes], ['expected', 'WRONG', 'WRONG', 'WRONG'])

    def test_every_expected_failure_is_a_check(self):
        sources = ''.join(path.read_text() for path in HERE.parent.rglob('*.py') if path.stem != 'expected_failures')
        self.assertEqual([name for name in EXPECTED if repr(name.removeprefix('day ')) not in sources], [])
        self.assertLessEqual(set(IN_RANDOM_DAYS), set(EXPECTED))

    def test_ci_has_every_page_and_scripted_day(self):
        words = (HERE / 'tests.cmake').read_text().replace(')', ' ').split()
        self.assertEqual([name for name in (*manual.PAGES, *scripted.DAYS) if name not in words], [])

    def test_no_symptom_is_excused_without_a_fault(self):
        for name in IN_RANDOM_DAYS:
            self.assertIsNone(verdict.known(EXPECTED[name][1], '0 drain h1; 1 remove h2; 1 job 8; 5 repair'))

    def test_a_setting_has_the_value_of_a_last_command(self):
        register = Register('first')
        register.write('failed', 0, 1, False)
        self.assertEqual(register.allowed(), {'first', 'failed'})
        for value, begin, end in (('overwritten', 2, 3), ('long', 2, 9), ('short', 4, 5)):
            register.write(value, begin, end, True)
        self.assertEqual(register.allowed(), {'failed', 'long', 'short'})

    def test_overlaps(self):
        def overlap(*lives):
            heartbeats = Heartbeats()
            heartbeats.times = {Process('db', '0', str(n), '', ''): list(life) for n, life in enumerate(lives)}
            return bool(heartbeats.overlaps('db', 0))
        self.assertTrue(overlap(range(20), range(10, 30)))
        self.assertFalse(overlap(range(10), range(10, 30)))
        self.assertFalse(overlap([*range(10), 25], range(10, 30)), 'it was stalled, and stopped at once')

    def test_availability_is_demanded_while_one_node_is_lost(self):
        def loss(steps):
            return availability.single_loss(plan.parse(steps)[0])
        self.assertEqual(loss('0 scale 5; 2 cut h2; 30 drain h2; 45 repair'), ('h2', 32, 45))
        for steps in '0 cut h1 h2', '0 power-cut h1,h2', '0 cut h1; 1 stall h2', '0 cut h1; 1 drain h2', '30 cut h1':
            self.assertIsNone(loss(f'{steps}; 45 repair'))

    def test_short_gaps_add_up_and_a_hanging_request_counts_for_many(self):
        self.assertEqual(availability.failed_share([(t, t, t % 2) for t in range(20)], 1, 0, 20), 0.5)
        self.assertEqual(availability.failed_share([(0, 0, True), (1, 9, False)], 1, 0, 20), 0.9)
        self.assertEqual(availability.failed_share([(0, 30, True)], 1, 0, 20), 1)

    def test_days_use_all_verbs_and_no_others(self):
        days = [*scripted.DAYS.values(), *(plan.draw(seed, 2) for seed in range(100))]
        verbs = {verb for day in days for steps in plan.parse(day) for _, verb, _ in steps}
        self.assertEqual(verbs | {'power-on'}, {*COMMANDS, *faults.FAULTS, *FEATURE_OF})

    def test_seeds_draw_all_features_and_only_their_verbs(self):
        drawn, verbs = set(), set()
        for day in (plan.draw(seed, 2) for seed in range(100)):
            own = {verb for steps in plan.parse(day) for _, verb, _ in steps} & set(FEATURE_OF)
            self.assertLessEqual({FEATURE_OF[verb] for verb in own}, set(plan.features(day)))
            drawn, verbs = drawn | set(plan.features(day)), verbs | own
        self.assertEqual((drawn, verbs), (set(FEATURES), set(FEATURE_OF)))

    def test_the_commands_that_no_day_draws_are_listed(self):
        if os.environ.get('SYNOD_REWRITE'):
            coverage.UNDRAWN.write_text(coverage.undrawn())
        self.assertEqual(coverage.UNDRAWN.read_text(), coverage.undrawn(), 'draw it, or list it with SYNOD_REWRITE=1')

    def test_a_failed_command_must_succeed_after_the_repair(self):
        words = {'scale': 2, 'apply': 1, 'restart': 'web', 'move': 'h3', 'drain': 'h3', 'remove': 'h3', 'job': 8}
        for verb in COMMANDS:
            with self.subTest(verb):
                step = f'0 {verb} {words.get(verb, "")}'
                self.assertEqual(violations(step, [1]), (['repetition'], 2))
                # A job that has not run is the concern of another judge.
                self.assertEqual(violations(step, [1, 0])[0], ['effect'] * (verb == 'job'))
        self.assertEqual(violations('0 scale 2', [0]), ([], 1))

    def test_a_failure_with_an_expected_reason_is_not_repeated(self):
        for step in 'remove h1', 'remove h2', 'remove h4', 'drain h4', 'move h4':
            self.assertEqual(violations(f'0 {step}', [1], removed=['h4']), ([], 1), step)
        self.assertEqual(violations('0 drain h1', [1], removed=['h4']), (['repetition'], 2))

    def test_a_server_may_be_killed_but_must_not_crash(self):
        day, node = mock.Mock(), mock.Mock()
        day.members.return_value = [node]
        node.attempt().stdout = ('{"UNIT": "synod-master.service", "EXIT_STATUS": "9"}\n'
                                 '{"UNIT": "synod-agent.service", "EXIT_STATUS": "6"}\n')
        judges.no_server_has_crashed(day)
        day.report.assert_called_once_with('crash', f'synod-agent.service on {node} ended with SIGABRT')

    def test_an_outage_needs_a_notice_in_time(self):
        def is_missed(*notifications):
            day = mock.Mock(webhook=Webhook(), outages={-1000: 'refused'})
            for second, group, status, code, name in notifications:
                day.webhook.take({'groupKey': group, 'status': status, 'alerts': [
                    {'status': status, 'labels': {'alertname': code, 'object': name}}]}, second - 1000)
            judges.webhook_was_told(day)
            return day.report.called
        self.assertFalse(is_missed((20, 'a', 'firing', 'AppDown', 'shop/web'), (40, 'a', 'resolved', 'AppDown', '')))
        self.assertFalse(is_missed((-9, 'a', 'firing', 'MasterDown', ''), (-5, 'b', 'resolved', 'QuorumLost', '')))
        self.assertTrue(is_missed((-9, 'a', 'firing', 'MasterDown', ''), (-5, 'a', 'resolved', 'MasterDown', '')))
        self.assertTrue(is_missed((100, 'a', 'firing', 'AppDown', 'shop/web')))
        self.assertTrue(is_missed((5, 'a', 'firing', 'AppDown', judges.CRASHING_APP),
                                  (6, 'a', 'firing', 'JobFailed', 'shop.job')))

    def test_a_backup_that_succeeds_has_saved_something(self):
        for succeeds in False, True:
            day = mock.Mock(stores={'db': mock.Mock(app='/db')})
            day.wait.return_value, day.rig.ask.return_value = {'/db': 1}, {'snapshots': []}
            with mock.patch.object(backups.sftp_server, 'serve'):
                feature = backups.Backups(day)
            day.report.reset_mock()
            day.type.return_value = succeeds
            feature.save()
            feature.settle()
            self.assertEqual(day.report.called, succeeds)

    def test_a_holder_writes_nothing_after_its_successor(self):
        def twice(*proofs):
            return locks.held_twice([locks.Proof('lock', *one) for one in ((2, 4, 5, 'b'), *proofs)])
        self.assertFalse(twice((1, 0, 1, 'a'), (1, 3, 9, 'a')), 'only its answer was late')
        self.assertTrue(twice((1, 6, 7, 'a')))
        self.assertTrue(twice((2, 6, 7, 'a')))

    def test_only_the_lost_node_loses_its_locks(self):
        before = [locks.Proof(name, 1, 8, 9, name) for name in ('kept', 'regained', 'silent', 'lost')]
        during = [locks.Proof(*one, 44, 45, '') for one in (('kept', 1), ('regained', 2), ('etcd contended', 3))]
        self.assertEqual(locks.not_held(before + during, 'lost', 10, 40, 55),
                         {'regained', 'silent', 'zookeeper contended'})


if __name__ == '__main__':
    unittest.main()
