"""Small CMake projects for two rules: a package upgrade between two builds is harmless, and what CI retries."""
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
UPGRADED = f'''
cmake_minimum_required(VERSION 3.25)
include({ROOT}/cmake/compiler.cmake)
project(sample LANGUAGES CXX)
include({ROOT}/cmake/system_stamp.cmake)
add_executable(sample main.cc)
target_precompile_headers(sample PRIVATE <packaged.h>)
'''
RETRIED = '''
add_test(unit sh -c "rm unit.fails && exit 1; exit 0")
add_test(cluster sh -c "rm cluster.fails && exit 1; rm skipped.fails && exit 77; exit 0")
set_tests_properties(cluster PROPERTIES LABELS system SKIP_RETURN_CODE 77)
'''


class BuildRules(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def call(self, *words):
        return subprocess.run(words, cwd=self.folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              env={**os.environ, 'CPLUS_INCLUDE_PATH': str(self.folder / 'include')})

    def install(self, name, text):
        """As dpkg does: a new file with an old date, then its database."""
        header = self.folder / 'include' / name
        header.parent.mkdir(exist_ok=True)
        header.unlink(missing_ok=True)
        header.write_text(text)
        os.utime(header, (1e9, 1e9))
        (self.folder / 'status').write_text(text)

    def build(self):
        done = self.call('ninja', '-C', 'build')
        self.assertEqual(done.returncode, 0, done.stdout)
        return self.call('build/sample').returncode

    def test_an_upgraded_header_with_an_old_date_is_compiled_again(self):
        (self.folder / 'CMakeLists.txt').write_text(UPGRADED)
        (self.folder / 'main.cc').write_text('int main() { return version; }\n')
        self.install('packaged.h', 'constexpr int version = 1;\n')
        done = self.call('cmake', '-GNinja', '-Bbuild', f'-DSYNOD_PACKAGE_DATABASE={self.folder}/status')
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertEqual(self.build(), 1)
        linked = (self.folder / 'build/sample').stat().st_mtime_ns
        self.install('unrelated.h', '// another package\n')
        self.assertEqual(self.build(), 1)
        self.assertEqual((self.folder / 'build/sample').stat().st_mtime_ns, linked)
        self.install('packaged.h', 'constexpr int version = 2;\n')
        self.assertEqual(self.build(), 2)

    def test_only_tests_of_clusters_are_retried(self):
        (self.folder / 'CTestTestfile.cmake').write_text(RETRIED)
        self.assertEqual(self.call(ROOT / 'tools/retry_system_tests', '.').returncode, 1, 'no test has run')
        for failing, code in ((['cluster'], 0), (['unit'], 1), (['unit', 'cluster'], 1), (['cluster', 'skipped'], 1)):
            for name in failing:
                (self.folder / f'{name}.fails').touch()
            self.assertNotEqual(self.call('ctest').returncode, 0)
            self.assertEqual(self.call(ROOT / 'tools/retry_system_tests', '.').returncode, code, failing)


if __name__ == '__main__':
    unittest.main()
