#!/usr/bin/env python3
"""The program $SYNOD and its libmesos.so need nothing newer than glibc 2.34, and package/portable.py would notice."""
import os
import pathlib
import platform
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
# From 2.38 on, glibc's headers rename strtol and others, in Debian's static libraries too.
BUILDER_IS_TOO_NEW = tuple(map(int, platform.libc_ver()[1].split('.')[:2])) >= (2, 38)
ON_A_RELEASE_BUILDER = unittest.skipIf(BUILDER_IS_TOO_NEW, 'release files are built on Debian 12')


def check(*paths: object) -> subprocess.CompletedProcess[str]:
    return subprocess.run([ROOT / 'package/portable.py', *map(str, paths)], capture_output=True, text=True)


def check_program(body: str, *flags: str) -> subprocess.CompletedProcess[str]:
    with tempfile.TemporaryDirectory() as directory:
        subprocess.run(['gcc', '-xc', '-', '-o', f'{directory}/program', *flags], check=True, text=True,
                       input=f'#include <stdlib.h>\nint main(void) {{ {body} }}')
        return check(f'{directory}/program')


class PortableTest(unittest.TestCase):
    @ON_A_RELEASE_BUILDER
    def test_what_is_shipped_loads_with_glibc_2_34(self) -> None:
        synod = pathlib.Path(os.environ['SYNOD'])
        result = check(synod, synod.with_name('libmesos.so'))
        self.assertEqual(result.returncode, 0, result.stderr)

    def test_a_plain_program_passes(self) -> None:
        self.assertEqual(check_program('return rand();').returncode, 0)

    def test_newer_needs_are_named(self) -> None:
        for expected, body, flags in (
                ('needs GLIBC_2.36 for arc4random', 'return arc4random();', []),
                ('needs libyaml-0.so.2', 'return 0;', ['-Wl,--no-as-needed', '-lyaml'])):
            with self.subTest(expected):
                result = check_program(body, *flags)
                self.assertEqual(result.returncode, 1)
                self.assertIn(expected, result.stderr)

    def test_a_file_that_is_no_program_fails(self) -> None:
        self.assertNotEqual(check(ROOT / 'LICENSE').returncode, 0)


if __name__ == '__main__':
    unittest.main()
