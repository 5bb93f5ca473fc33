#!/usr/bin/env python3
"""The agent's scripts that copy files into a replicated volume. A directory stands in for the DRBD device."""
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

AGENT = pathlib.Path(__file__).resolve().parents[2] / 'src/orchestration/agent'


class Steps(unittest.TestCase):
    def setUp(self):
        self.work = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.run_dir = self.work / 'run/id'
        self.device = self.run_dir / 'mount/volumes'
        for path in self.device, *(self.work / name for name in ('volumes', 'meta', 'bin', 'replicas/id')):
            path.mkdir(parents=True)
        (self.run_dir / 'live').symlink_to('mount/volumes')
        (self.run_dir / 'minor').write_text('7\n')
        (self.run_dir / 'mount/size').write_text('64\n')
        (self.work / 'mountinfo').write_text(f'1 1 147:7 / {self.run_dir}/mount rw\n')

    def script(self, files, *arguments, imports='', **variables):
        text = ''.join((AGENT / file).read_text() for file in files)
        text = text.replace('/run/drbd-synod', f'{self.work}/run').replace('/proc/self/mountinfo', 'mountinfo')
        env = {'PATH': f'{self.work}/bin:{os.defpath}', 'ID': 'id', 'SIZE': '64', 'VOLUMES': imports,
               'IMPORTS': imports, 'CREATES': '', 'STAGE': 'importing', **variables}
        return subprocess.run(['sh', '-c', text, 'script', *arguments], cwd=self.work, text=True, capture_output=True,
                              timeout=60, env=env)

    def files(self, step, **variables):
        done = self.script(['replicas/file_steps.sh'], step, **variables)
        self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout)

    def device_step(self, step, **variables):
        return self.script(['replicas/device_steps.sh'], step, NUMBER='17000', EPOCH='1', COPY='1', SELF='a', PEER='b',
                           SPACE='/shop', RECORD='{}', **variables)

    def copy_volume(self):
        self.directory('volumes/a', {'file': 'a'})
        self.assertEqual(self.files('import_volumes', imports='a')['imported'], ['a'])

    def program(self, name, text):
        (self.work / 'bin' / name).write_text(f'#!/bin/sh\n{text}\n')
        (self.work / 'bin' / name).chmod(0o755)

    def directory(self, path, files):
        (self.work / path).mkdir()
        for name, text in files.items():
            (self.work / path / name).write_text(text)

    def test_only_root_reaches_the_mounted_volumes(self):
        self.run_dir.parent.chmod(0o711)
        self.device_step('record')
        self.assertEqual(self.run_dir.parent.stat().st_mode & 0o777, 0o700)

    def test_a_failed_import_leaves_all_volumes_local(self):
        """Otherwise an app writes to a volume that a failover would leave behind."""
        for name in 'a', 'b':
            self.directory(f'volumes/{name}', {'file': name})
        self.program('cp', f'case "$*" in *volumes/b*) exit 1 ;; esac; exec {shutil.which("cp")} "$@"')
        self.assertNotEqual(self.script(['replicas/file_steps.sh'], 'import_volumes', imports='a b').returncode, 0)
        self.assertEqual(os.listdir(self.run_dir / 'mount/imports'), [])
        (self.work / 'bin/cp').unlink()
        for _ in range(2):
            self.assertEqual(self.files('import_volumes', imports='a b')['imported'], ['a', 'b'])
            self.program('cp', 'exit 1')  # the leader may be recording the first copies

    def test_the_original_is_replaced_once_the_leader_has_recorded_the_import(self):
        self.copy_volume()
        self.device_step('record', imports='a')
        self.assertFalse((self.work / 'volumes/a').is_symlink())
        self.directory('volumes/a@set-aside-id', {'file': 'earlier'})
        self.device_step('record', VOLUMES='a')
        self.assertEqual(self.files('inspect', VOLUMES='a', STAGE='serving')['volumes'], ['a'])
        self.assertEqual([(self.work / 'volumes' / name / 'file').read_text()
                          for name in ('a', 'a@set-aside-id', 'a@set-aside-id0')], ['a', 'earlier', 'a'])

    def test_a_failure_to_replace_the_original_holds_up_no_failover(self):
        self.copy_volume()
        self.device_step('link', imports='a')
        self.program('mv', 'exit 1')
        self.assertEqual(json.loads(self.device_step('record', VOLUMES='a').stdout)['links'], [])
        self.assertNotEqual(self.device_step('link', VOLUMES='a').returncode, 0)
        (self.work / 'bin/mv').unlink()
        self.assertEqual(json.loads(self.device_step('link', VOLUMES='a').stdout)['links'], ['a'])
        self.assertTrue((self.work / 'volumes/a').is_symlink())

    def test_a_failover_before_that_keeps_the_original_and_drops_the_copy(self):
        self.copy_volume()
        self.device_step('record', VOLUMES='db')
        self.device_step('link', VOLUMES='db')
        self.assertEqual(sorted(os.listdir(self.work / 'volumes')), ['a', 'db'])
        self.files('mount', VOLUMES='db', STAGE='serving')
        self.assertEqual((self.work / 'volumes/a/file').read_text(), 'a')
        self.assertEqual(self.files('inspect', imports='a')['imported'], [])
        self.assertEqual(os.listdir(self.run_dir / 'mount/imports'), [])

    def test_a_copy_is_dropped_when_tasks_may_use_the_original_again(self):
        self.copy_volume()
        self.assertEqual(self.files('inspect', imports='a', STAGE='serving')['imported'], [])

    def test_a_new_volume_of_that_name_is_empty(self):
        self.copy_volume()
        self.files('make_volumes', VOLUMES='a', CREATES='a', STAGE='serving')
        self.assertEqual(os.listdir(self.device / 'a'), [])

    def test_an_import_asks_for_the_inodes_of_empty_files(self):
        self.directory('volumes/a', {str(number): '' for number in range(1280)})
        found = json.loads(self.script(['replicas/file_steps.sh'], 'inspect', imports='a').stdout)
        self.assertGreaterEqual(found['import_mib'], 10)

    def test_a_file_system_is_read_only_if_its_check_leaves_errors(self):
        (self.work / 'mountinfo').write_text('')
        self.program('mount', 'echo "$4" >options')
        for code, mode in (0, 'rw'), (1, 'rw'), (4, 'ro'), (12, 'ro'):
            self.program('e2fsck', f'exit {code}')
            self.files('mount')
            self.assertEqual((self.work / 'options').read_text()[:2], mode, code)

    def test_a_volume_that_a_repair_has_lost_is_reported_and_can_be_restored(self):
        self.assertFalse(self.files('inspect', VOLUMES='a', CREATES='a')['lacks_volume'])
        self.assertTrue(self.files('inspect', VOLUMES='a')['lacks_volume'])
        self.assertEqual(self.restore(is_lost=True), 0)
        self.assertEqual((self.device / 'a/file').read_text(), 'new')

    def restore(self, is_lost=False):
        if not is_lost:
            self.directory(self.device / 'a', {'file': 'old'})
        self.directory('volumes/.upload', {'file': 'new'})
        (self.work / 'volumes/a').symlink_to(self.run_dir / 'live/a')
        self.program('synod', 'mv "$2" "$2.x" && mv "$3" "$2" && mv "$2.x" "$3" && touch exchanged')
        return self.script(['io/replicated_volume.sh', 'io/commit_volume.sh'], 'volumes/.upload', 'volumes/a', '', '',
                           '', 'synod', '').returncode

    def test_the_original_is_not_restored_during_its_import(self):
        """Its copy would undo the restore."""
        def restore():
            return self.script(['io/replicated_volume.sh', 'io/commit_volume.sh'], 'volumes/.upload', 'volumes/a', '',
                               '', '', 'false', '')
        self.copy_volume()
        self.directory('volumes/.upload', {'file': 'new'})
        self.device_step('record', imports='a')
        self.assertIn('is being converted', restore().stderr)
        self.assertEqual((self.work / 'volumes/a/file').read_text(), 'a')
        self.device_step('record', imports='a', STAGE='serving')  # the import has failed
        self.assertEqual(restore().returncode, 0)
        self.assertEqual((self.work / 'volumes/a/file').read_text(), 'new')

    def test_a_restore_replaces_the_content(self):
        self.assertEqual(self.restore(), 0)
        self.assertEqual((self.device / 'a/file').read_text(), 'new')

    def test_a_restore_fails_if_its_node_is_deposed_while_it_flushes(self):
        """The frozen flush succeeds once the device thaws, but that copy is then discarded."""
        self.program('sync', f'{shutil.which("sync")} "$@" && {{ [ ! -e exchanged ] || rm -f run/id/live; }}')
        self.assertNotEqual(self.restore(), 0)


if __name__ == '__main__':
    unittest.main()
