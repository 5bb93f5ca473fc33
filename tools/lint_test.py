#!/usr/bin/env python3
"""Trees that break each rule of lint.py must fail, and a tree that breaks none must pass."""
import os
import shutil
import subprocess
import sys
import tempfile
import unittest

from lint import FORMATTER, formatter

TOOLS = os.path.dirname(os.path.abspath(__file__))
GOOD = '// A word.\n#pragma once\n\nnamespace synod {}\n'


class LintTest(unittest.TestCase):
    def setUp(self):
        self.root = tempfile.mkdtemp(prefix='lint_test_')
        self.addCleanup(shutil.rmtree, self.root)
        os.makedirs(os.path.join(self.root, 'tools'))
        shutil.copy(os.path.join(TOOLS, 'layers.txt'), os.path.join(self.root, 'tools/layers.txt'))
        shutil.copy(os.path.join(TOOLS, '../.clang-format'), os.path.join(self.root, '.clang-format'))
        subprocess.run(['git', 'init', '-q', self.root], check=True)
        self.write('src/platform/base/good.h', GOOD)
        self.write('src/platform/base/README.md', '# base\n')

    def write(self, path, text):
        full = os.path.join(self.root, path)
        os.makedirs(os.path.dirname(full), exist_ok=True)
        with open(full, 'w', encoding='utf-8') as f:
            f.write(text)

    def lint(self, *args):
        out = subprocess.run([sys.executable, os.path.join(TOOLS, 'lint.py'), '--root', self.root, *args],
                             capture_output=True, text=True)
        return out.returncode, out.stdout

    def expect(self, rule, *args):
        code, out = self.lint(*args)
        self.assertEqual(code, 1, out)
        self.assertIn(rule, out)

    def folder(self, name, file, text):
        self.write(f'src/{name}/README.md', f'# {name}\n')
        self.write(f'src/{name}/{file}', text)

    def test_a_good_tree_passes(self):
        code, out = self.lint()
        self.assertEqual(code, 0, out)

    def test_a_copy_without_git_is_read_whole_but_for_what_builds_made(self):
        shutil.rmtree(os.path.join(self.root, '.git'))
        self.write('build/generated/made.h', 'no pragma\n')
        code, out = self.lint()
        self.assertEqual(code, 0, out)
        self.write('src/platform/base/bare.h', '// A word.\n')
        self.expect('src/platform/base/bare.h:1: header')

    def test_a_class_is_limited_over_all_its_files(self):
        def spread_over(files, folder, name):
            body = '  step();\n' * 48
            for file in range(files):
                self.folder(folder, f'part{file}.cc',
                            '\n'.join(f'void {name}::f{file}_{i}() {{\n{body}}}\n' for i in range(10)))
        spread_over(3, 'coordination/paxos', 'Core')
        spread_over(6, 'orchestration/services/core', 'Core')
        code, out = self.lint()
        self.assertEqual(code, 0, out)
        self.folder('coordination/paxos', 'part3.cc', 'void Core::brief() { step(); }\n')
        self.expect('paxos:1: size: Core has 1501 lines')
        spread_over(4, 'coordination/paxos', 'Core')
        self.expect('paxos:1: size: Core has 2000 lines of member functions, at most 1500')
        spread_over(7, 'orchestration/services/core', 'Core')
        self.expect('services/core:1: size: Core has 3500 lines of member functions, at most 3300')

    def test_an_include_against_the_arrows(self):
        self.folder('coordination/paxos', 'core.h', '#pragma once\n#include "coordination/storage/log.h"\n')
        self.expect('layers: coordination/paxos may not include coordination/storage')

    def test_a_core_below_its_face_may_not_include_it(self):
        self.folder('orchestration/master/core', 'core.h', '#pragma once\n#include "orchestration/master/node.h"\n')
        self.write('src/orchestration/master/README.md', '# master\n')
        self.expect('layers: orchestration/master/core may not include orchestration/master')

    def test_a_test_may_include_everything(self):
        self.folder('coordination/paxos', 'core_test.cc', '#include "coordination/storage/log.h"\n')
        self.assertEqual(self.lint()[0], 0)

    def test_a_folder_nobody_knows(self):
        self.folder('magic', 'wand.h', GOOD)
        self.expect('layers: lies in a folder')

    def test_a_clock_in_a_pure_folder(self):
        self.folder('coordination/paxos', 'core.cc', 'auto t = std::chrono::steady_clock::now();\n')
        self.expect('purity: coordination/paxos reads a clock')

    def test_chance_in_a_pure_folder(self):
        self.folder('coordination/znode', 'tree.cc', 'int x = rand();\n')
        self.expect('purity: coordination/znode draws at random')

    def test_floating_point_in_a_pure_folder(self):
        self.folder('orchestration/allocator', 'drf.cc', 'double share = 0;\n')
        self.expect('purity: orchestration/allocator computes in floating point')

    def test_unordered_iteration_in_a_pure_folder(self):
        self.folder('coordination/znode', 'tree.cc', 'std::unordered_map<int, int> m;\n')
        self.expect('purity: coordination/znode iterates in no order')

    def test_input_and_output_in_a_pure_folder(self):
        self.folder('orchestration/resources', 'text.cc', '#include <iostream>\n')
        self.expect('purity: orchestration/resources does I/O')

    def test_a_log_in_a_pure_folder(self):
        self.folder('coordination/paxos', 'core.cc', '#include "platform/base/log.h"\n')
        self.expect('purity: coordination/paxos logs')

    def test_addresses_as_keys_in_a_pure_folder(self):
        self.folder('coordination/znode', 'tree.cc', 'std::map<const Node*, int> m;\n')
        self.expect('purity: coordination/znode orders by address')

    def test_threads_outside_machine(self):
        self.folder('coordination/coordinator', 'engine.cc', '#include <mutex>\n')
        self.expect('banned: coordination/coordinator uses threads')

    def test_system_calls_outside_machine(self):
        self.folder('orchestration/agent', 'node.cc', '#include <unistd.h>\n')
        self.expect('banned: orchestration/agent calls the system')

    def test_third_party_headers_in_the_wrong_folder(self):
        self.folder('orchestration/master', 'node.cc', '#include <boost/json.hpp>\n')
        self.expect('third-party: <boost/json.hpp> belongs to platform/json only')

    def test_a_file_that_is_too_long(self):
        self.write('src/platform/base/long.h', GOOD + '// line\n' * 900)
        self.expect('size: ')

    def test_a_folder_with_too_many_modules(self):
        for number in range(25):
            for ending in ('.h', '.cc', '_test.cc'):
                self.folder('orchestration/master', f'part{number}{ending}', GOOD)
        self.folder('orchestration/master/core', 'core.h', GOOD)
        code, out = self.lint()
        self.assertEqual(code, 0, out)
        self.folder('orchestration/master', 'one_more.cc', GOOD)
        self.expect('src/orchestration/master:1: size: 26 modules, at most 25')

    def test_a_function_that_is_too_long(self):
        body = ''.join(f'  f({i});\n' for i in range(90))
        self.write('src/platform/base/long.cc', 'void f(int);\nvoid g(int a,\n       int b) {\n' + body + '}\n')
        self.expect('g has 9')

    def test_a_line_that_is_too_long(self):
        self.write('src/platform/base/wide.h', GOOD + '// ' + 'w' * 120 + '\n')
        self.expect('columns')

    def test_unfinished_work(self):
        self.write('src/platform/base/todo.h', GOOD + '// TODO\n')
        self.expect('unfinished')

    def test_a_header_without_a_guard(self):
        self.write('src/platform/base/bare.h', 'namespace synod {}\n')
        self.expect('lacks #pragma once')

    def test_a_name_that_says_nothing(self):
        self.folder('orchestration/master', 'utils.h', GOOD)
        self.expect('names: "utils" says nothing')

    def test_a_folder_without_a_readme(self):
        self.write('src/coordination/paxos/core.h', GOOD)
        self.expect('readme')

    @unittest.skipUnless(formatter() == FORMATTER, 'another clang-format')
    def test_formatting(self):
        self.write('src/platform/base/ugly.h', '#pragma once\nint   a ;\n')
        self.expect('format')

    def test_a_header_that_needs_another_first(self):
        self.write('src/platform/base/needy.h', '#pragma once\ninline std::string s;\n')
        self.expect('does not compile alone', '--headers')

    def scripts(self, path, text, rule):
        """The checker of scripts finds something in a new file, and nothing once the file is exempt."""
        self.write(path, text)
        code, out = self.lint('--no-format')
        self.assertEqual(code, 1, out)
        self.assertRegex(out, f'{path}:\\d+: {rule}')
        self.write('tools/lint_exempt.txt', f'# a word\n{path}\n')
        self.assertEqual(self.lint('--no-format')[0], 0)

    def test_a_test_that_no_list_names(self):
        for name in 'plain', 'looped', 'manual', 'upgrade':
            self.write(f'test/{name}.py', "if __name__ == '__main__':\n    pass\n")
        self.write('test/library.py', '')
        self.write('test/CMakeLists.txt', 'add_test(a plain.py)\nforeach(name looped)\nforeach(day upgrade)\n')
        self.write('test/unlisted.txt', 'test/manual.py  It needs a human.\n')
        self.assertEqual([line.split(': ')[:2] for line in self.lint('--no-format')[1].splitlines()],
                         [['test/upgrade.py:1', 'unlisted']])

    def test_a_shell_script(self):
        self.scripts('tools/run', '#!/bin/sh\necho $1\n', 'shellcheck: ')

    def test_a_python_file(self):
        self.scripts('tools/a.py', 'import os\n', 'flake8: F401')

    def test_types_in_a_python_file_but_not_in_its_test(self):
        self.write('test/a.py', 'def f(x):\n    return x\n')
        self.write('tools/a_test.py', 'def f(x):\n    return x\n')
        self.assertEqual(self.lint('--no-format')[0], 0)
        self.scripts('tools/a.py', 'def f(x):\n    return x\n', 'mypy: error: Function is missing a type')

    def test_types_of_an_exempt_file_are_nobodys_business(self):
        self.write('tools/lint_exempt.txt', 'tools/old.py\n')
        self.write('tools/old.py', 'class Old:\n    def __init__(self):\n        self.x = None\n')
        self.write('tools/new.py', 'from old import Old\n\n\ndef f() -> int:\n    return int(Old().x.y)\n')
        code, out = self.lint('--no-format')
        self.assertEqual(code, 0, out)

    def test_a_typescript_file(self):
        self.scripts('ui/a.ts', 'export let a = 1;\ndebugger;\n', 'eslint: ')

    def test_types_in_a_typescript_file_but_not_in_an_exempt_one(self):
        self.write('ui/old.ts', "export const old: number = 'text';\n")
        self.write('tools/lint_exempt.txt', 'ui/old.ts\n')
        self.write('ui/new.ts', "import { old } from './old';\nexport const text: string = old;\n")
        code, out = self.lint('--no-format')
        self.assertEqual(code, 1, out)
        self.assertIn('ui/new.ts:2: tsc: TS2322', out)
        self.assertNotIn('ui/old.ts', out)

    def test_types_by_the_settings_of_a_project(self):
        self.write('ui/tsconfig.json', '{"compilerOptions": {"noEmit": true, "noPropertyAccessFromIndexSignature": true}}')
        self.write('ui/src/a.ts', 'export const f = (x: Record<string, string>) => x.y;\n')
        code, out = self.lint('--no-format')
        self.assertEqual(code, 1, out)
        self.assertIn('ui/src/a.ts:1: tsc: TS4111', out)

    def test_a_clock_hidden_in_an_object_of_a_pure_folder(self):
        source = os.path.join(self.root, 'hidden.cc')
        self.write('hidden.cc', '#include <chrono>\nlong f() { return std::chrono::steady_clock::now()'
                                '.time_since_epoch().count(); }\n')
        directory = os.path.join(self.root, 'build/src/coordination/paxos')
        os.makedirs(directory)
        subprocess.run(['g++', '-std=c++23', '-c', source, '-o', os.path.join(directory, 'hidden.o')], check=True)
        subprocess.run(['ar', 'rc', os.path.join(directory, 'libsynod_paxos.a'),
                        os.path.join(directory, 'hidden.o')], check=True)
        self.expect('of pure folder coordination/paxos wants', '--objects', os.path.join(self.root, 'build'))


if __name__ == '__main__':
    unittest.main(argv=[sys.argv[0], '-q'])
