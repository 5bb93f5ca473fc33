#!/usr/bin/env python3
"""./dev names each tool that is missing or too old, in one line and before it installs anything."""
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[1]
CURRENT = {'g++': '16.2.0', 'cmake': 'cmake version 4.10.0', 'python3': 'Python 3.15.0rc1', 'node': 'v26.0.0',
           'java': 'openjdk 25 2025-09-16', 'mvn': 'Apache Maven 3.10.3 (1a2b)', 'go': 'go version go1.27 linux/amd64'}
ADVICE = '; to get them, see docs/install.md#build-tools\n'


def run(command, versions, **environment):
    """With nothing on PATH but the shell's own needs, and tools that print these versions."""
    with tempfile.TemporaryDirectory() as folder:
        for name in 'bash', 'dirname', 'grep', 'nproc', 'sort':
            os.symlink(shutil.which(name), f'{folder}/{name}')
        for name, said in versions.items():
            tool = pathlib.Path(folder, name)
            tool.write_text(f'#!/bin/sh\necho "{said}"\n')
            tool.chmod(0o755)
        done = subprocess.run(command.split(), cwd=ROOT, env={'PATH': folder, **environment}, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        return done.returncode, done.stdout


class Versions(unittest.TestCase):
    def test_current_and_newer_tools_pass(self):
        self.assertEqual(run('tools/check_versions gcc cmake python node java maven go', CURRENT), (0, ''))

    def test_a_build_on_debian_12_names_its_four_tools(self):
        debian = {'g++': '12.2.0', 'cmake': 'cmake version 3.25.1', 'python3': 'Python 3.11.2'}
        self.assertEqual(run('./dev up', debian), (1, (
            './dev: needs GCC 16 (found 12.2.0), CMake 4.4 (found 3.25.1), Python 3.15 (found 3.11.2), '
            'Node.js 26 (found none)' + ADVICE)))

    def test_cxx_names_the_compiler(self):
        self.assertEqual(run('./dev build', {**CURRENT, 'old': '15.3.0'}, CXX='old --sysroot=/'),
                         (1, './dev: needs GCC 16 (found 15.3.0)' + ADVICE))

    def test_each_command_asks_for_what_it_uses(self):
        old = {**CURRENT, 'java': 'openjdk 17.0.9 2023-10-17', 'mvn': 'Apache Maven 3.9.11',
               'go': 'go version go1.9.7 linux/amd64'}
        for command, more in (('test', ''), ('interop kazoo', ''), ('interop go', ', Go 1.27 (found 1.9.7)'),
                              ('interop jetcd', ', Maven 3.10 (found 3.9.11)')):
            self.assertEqual(run(f'./dev {command}', old), (1, f'./dev: needs Java 25 (found 17.0.9){more}{ADVICE}'))


if __name__ == '__main__':
    unittest.main()
