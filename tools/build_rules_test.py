"""Small CMake projects for three rules: a package upgrade between two builds is harmless, the compiler cache serves
other checkouts but no stale object, and what CI retries."""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
UPGRADED = f'''
cmake_minimum_required(VERSION 4.4)
project(sample LANGUAGES CXX)
include({ROOT}/cmake/compiler.cmake)
include({ROOT}/cmake/system_stamp.cmake)
add_executable(sample main.cc)
target_precompile_headers(sample PRIVATE <packaged.h>)
'''
CACHED = '''
cmake_minimum_required(VERSION 4.4)
project(sample LANGUAGES CXX)
foreach(name compiler system_stamp compiler_cache precompiled)
  include(cmake/${name}.cmake)
endforeach()
set(SYNOD_PRECOMPILE ON)
add_library(synod_options INTERFACE)
target_compile_options(synod_options INTERFACE -Werror)
synod_precompiled_header(sample HEADERS sample_pch.h)
add_executable(sample main.cc)
target_link_libraries(sample synod_options)
synod_use_precompiled_header(sample sample)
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
                              env={**os.environ, 'CPLUS_INCLUDE_PATH': str(self.folder / 'include'),
                                   'CCACHE_DIR': str(self.folder / 'cache')})

    def install(self, name, text):
        """As dpkg does: a new file with an old date, then its database."""
        header = self.folder / 'include' / name
        header.parent.mkdir(exist_ok=True)
        header.unlink(missing_ok=True)
        header.write_text(text)
        os.utime(header, (1e9, 1e9))
        (self.folder / 'status').write_text(text)

    def build(self, directory='build'):
        done = self.call('ninja', '-C', directory)
        self.assertEqual(done.returncode, 0, done.stdout)
        return self.call(f'{directory}/sample').returncode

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

    def test_the_cache_sees_through_a_precompiled_header(self):
        for name, version, hits in ('first', 1, 0), ('same', 1, 1), ('changed', 2, 0):
            checkout = self.folder / name
            shutil.copytree(ROOT / 'cmake', checkout / 'cmake')
            (checkout / 'tools').symlink_to(ROOT / 'tools')
            (checkout / 'CMakeLists.txt').write_text(CACHED)
            (checkout / 'cmake/sample_pch.h').write_text(f'constexpr int version = {version};\n')
            (checkout / 'main.cc').write_text('int main() { return version; }\n')
            done = self.call('cmake', '-GNinja', f'-S{name}', f'-B{name}/build')
            self.assertEqual(done.returncode, 0, done.stdout)
            self.call('ccache', '--zero-stats')
            self.assertEqual(self.build(f'{name}/build'), version)
            self.assertIn(f'direct_cache_hit\t{hits}\n', self.call('ccache', '--print-stats').stdout, name)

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
