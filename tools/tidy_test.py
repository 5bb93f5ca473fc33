#!/usr/bin/env python3
"""tidy.py reports a bug in a new file, also in a header or a test, and leaves exempt files alone."""
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

import tidy

TIDY = pathlib.Path(__file__).with_name('tidy.py')
BUG = 'inline double half(int whole) { return whole / 2 * 1.5; }\n'


class TidyTest(unittest.TestCase):
    def setUp(self):
        self.cache = self.enterContext(tempfile.TemporaryDirectory())

    def tidy(self, files, exempt=''):
        with tempfile.TemporaryDirectory() as name:
            root = pathlib.Path(name)
            commands = json.dumps([{'command': f'c++ -I{root}/src -c a.cc'}])
            more = {'build/compile_commands.json': commands, 'tools/tidy_exempt.txt': exempt}
            for path, text in {**files, **more}.items():
                (root / path).parent.mkdir(parents=True, exist_ok=True)
                (root / path).write_text(text)
            out = subprocess.run([sys.executable, '-B', TIDY, '--root', root, root / 'build'],
                                 capture_output=True, text=True, env={**os.environ, 'XDG_CACHE_HOME': self.cache})
            return out.returncode, out.stdout

    def test_new_files_are_checked(self):
        for path in ('src/a/new.cc', 'src/a/new.h', 'src/a/new_test.cc', 'fuzz/new.cc'):
            code, out = self.tidy({path: BUG})
            self.assertEqual(code, 1, out)
            self.assertRegex(out, f'^{path}:1: .*bugprone-integer-division')

    def test_an_old_header_stays_exempt_in_a_new_file(self):
        code, out = self.tidy({'src/a/old.h': BUG, 'src/a/new.cc': '#include "a/old.h"\n'}, 'src/a/old.h\n')
        self.assertEqual(code, 0, out)

    def test_a_file_that_does_not_compile_is_not_passed(self):
        code, out = self.tidy({'src/a/new.cc': '#include "a/missing.h"\n'})
        self.assertEqual(code, 1, out)

    def test_a_pass_is_remembered_across_clones_until_an_included_file_changes(self):
        source = '#include "a/old.h"\n' + BUG.replace('int whole', 'Number whole')
        markers = set()
        for number, expected in (('double', 0), ('double', 0), ('int', 1), ('int', 1)):
            code, out = self.tidy({'src/a/old.h': f'using Number = {number};\n', 'src/a/new.cc': source},
                                  'src/a/old.h\n')
            self.assertEqual(code, expected, out)
            markers |= {(path, path.stat().st_mtime_ns) for path in pathlib.Path(self.cache).glob('synod/tidy/*')}
        self.assertEqual(len(markers), 1)

    def test_an_exemption_ends_with_its_file(self):
        code, out = self.tidy({'src/a/new.cc': ''}, 'src/a/old.cc\n')
        self.assertEqual(code, 1, out)
        self.assertIn('src/a/old.cc does not exist', out)


if __name__ == '__main__':
    if shutil.which(tidy.TIDY) is None:  # ./dev test does not install it
        sys.exit(77)
    unittest.main()
