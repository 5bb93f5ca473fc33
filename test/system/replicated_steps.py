#!/usr/bin/python3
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
        for path in self.device, self.work / 'volumes', self.work / 'meta', self.work / 'bin':
            path.mkdir(parents=True)
        (self.run_dir / 'live').symlink_to('mount/volumes')
        (self.run_dir / 'minor').write_text('7\n')
        (self.run_dir / 'mount/size').write_text('64\n')
        (self.work / 'mountinfo').write_text(f'1 1 147:7 / {self.run_dir}/mount rw\n')

    def script(self, files, *arguments, imports=''):
        text = ''.join((AGENT / file).read_text() for file in files)
        text = text.replace('/run/drbd-synod', f'{self.work}/run').replace('/proc/self/mountinfo', 'mountinfo')
        return subprocess.run(['sh', '-c', text, 'script', *arguments], cwd=self.work, text=True, capture_output=True,
                              timeout=60, env={'PATH': f'{self.work}/bin:{os.defpath}', 'ID': 'id', 'SIZE': '64',
                                               'VOLUMES': imports, 'IMPORTS': imports, 'CREATES': ''})

    def program(self, name, text):
        (self.work / 'bin' / name).write_text(f'#!/bin/sh\n{text}\n')
        (self.work / 'bin' / name).chmod(0o755)

    def directory(self, path, files):
        (self.work / path).mkdir()
        for name, text in files.items():
            (self.work / path / name).write_text(text)

    def test_a_failed_import_leaves_all_volumes_local(self):
        """Otherwise an app writes to a volume that a failover would leave behind."""
        for name in 'a', 'b':
            self.directory(f'volumes/{name}', {'file': name})
        self.program('cp', f'case "$*" in *volumes/b*) exit 1 ;; esac; exec {shutil.which("cp")} "$@"')
        self.assertNotEqual(self.script(['replicas/file_steps.sh'], 'import_volumes', imports='a b').returncode, 0)
        self.assertFalse((self.work / 'volumes/a').is_symlink())
        self.assertEqual(os.listdir(self.device), [])
        (self.work / 'bin/cp').unlink()
        for _ in range(2):
            done = self.script(['replicas/file_steps.sh'], 'import_volumes', imports='a b')
            self.assertEqual(json.loads(done.stdout)['volumes'], ['a', 'b'])
        self.assertEqual([(self.device / name / 'file').read_text() for name in 'ab'], ['a', 'b'])

    def test_an_import_continues_after_the_original_was_set_aside(self):
        self.directory('volumes/a@set-aside-id', {'file': 'a'})
        self.directory(self.device / 'a', {'file': 'a'})
        self.script(['replicas/file_steps.sh'], 'import_volumes', imports='a')
        self.assertEqual((self.work / 'volumes/a/file').read_text(), 'a')

    def test_an_import_asks_for_the_inodes_of_empty_files(self):
        self.directory('volumes/a', {str(number): '' for number in range(1280)})
        found = json.loads(self.script(['replicas/file_steps.sh'], 'inspect', imports='a').stdout)
        self.assertGreaterEqual(found['import_mib'], 10)

    def restore(self):
        self.directory(self.device / 'a', {'file': 'old'})
        self.directory('volumes/.upload', {'file': 'new'})
        (self.work / 'volumes/a').symlink_to(self.run_dir / 'live/a')
        self.program('synod', 'mv "$2" "$2.x" && mv "$3" "$2" && mv "$2.x" "$3" && touch exchanged')
        return self.script(['io/replicated_volume.sh', 'io/commit_volume.sh'], 'volumes/.upload', 'volumes/a', '', '',
                           '', 'synod', '').returncode

    def test_a_restore_replaces_the_content(self):
        self.assertEqual(self.restore(), 0)
        self.assertEqual((self.device / 'a/file').read_text(), 'new')

    def test_a_restore_fails_if_its_node_is_deposed_while_it_flushes(self):
        """The frozen flush succeeds once the device thaws, but that copy is then discarded."""
        self.program('sync', f'{shutil.which("sync")} "$@" && {{ [ ! -e exchanged ] || rm -f run/id/live; }}')
        self.assertNotEqual(self.restore(), 0)


if __name__ == '__main__':
    unittest.main()
