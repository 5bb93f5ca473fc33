#!/usr/bin/env python3
"""What the Debian package and the tarball of the program $SYNOD hold."""
import json
import os
import pathlib
import re
import subprocess
import tempfile
import unittest

from portable_test import ON_A_RELEASE_BUILDER, ROOT

UBUNTU_22_04 = {'libc6': '2.35', 'libnghttp2-14': '1.43.0', 'libssl3': '3.0.2', 'libzstd1': '1.4.8+dfsg',
                'zlib1g': '1:1.2.11.dfsg', 'passwd': '1:4.8.1', 'tzdata': '2022a'}


def output(*command: object) -> str:
    return subprocess.run(list(map(str, command)), check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


class ContentsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.synod = pathlib.Path(os.environ['SYNOD'])
        directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.package = output(ROOT / 'package/deb', cls.synod, '9.8.7', directory)
        output('dpkg-deb', '--extract', cls.package, directory / 'deb')
        output('tar', '-C', directory, '-xf', output(ROOT / 'package/tarball', cls.synod, '9.8.7', directory))
        cls.unpacked = directory / 'synod-9.8.7'
        cls.manuals = [prefix / 'share/doc/synod' for prefix in (directory / 'deb/usr', cls.unpacked)]

    def test_every_file_that_the_program_cites_is_there(self) -> None:
        cited = {path.decode() for path in re.findall(rb'\b(?:docs|examples)/[\w/-]+\.(?:md|json|yaml)',
                                                      self.synod.read_bytes())}
        self.assertIn('docs/app-spec.md', cited)
        for manual in self.manuals:
            paths = sorted({*cited, 'docs/schema/app.json', 'examples/web.yaml'})
            self.assertEqual([path for path in paths if not (manual / path).is_file()], [])

    def test_links_of_the_manual_stay_in_the_installation(self) -> None:
        for manual in self.manuals:
            pages = [*manual.glob('docs/*.md'), manual / 'examples/README.md']
            links = [(page, link) for page in pages
                     for link in re.findall(r'\]\(([^)\s#:]+)[)#]', re.sub(r'`[^`\n]*`', '', page.read_text()))]
            self.assertGreater(len(links), 100)
            self.assertEqual([(page.name, link) for page, link in links if not (page.parent / link).exists()], [])

    def test_scripts_of_the_examples_stay_executable(self) -> None:
        for manual in self.manuals:
            self.assertTrue(os.access(manual / 'examples/kubernetes/prepare', os.X_OK))

    def test_the_licences_of_the_consoles_libraries_are_there(self) -> None:
        for library in json.loads((ROOT / 'ui/package.json').read_text())['dependencies']:
            for manual in self.manuals:
                self.assertIn((ROOT / 'ui/node_modules' / library / 'LICENSE').read_text(),
                              (manual / 'copyright').read_text())

    def test_the_tarball_runs_in_place(self) -> None:
        self.assertEqual(output(self.unpacked / 'bin/synod', '--version'), output(self.synod, '--version'))
        self.assertTrue((self.unpacked / 'lib/synod/libmesos.so').is_file())

    @ON_A_RELEASE_BUILDER
    def test_ubuntu_22_04_satisfies_the_package(self) -> None:
        for dependency in output('dpkg-deb', '--field', self.package, 'Depends').split(', '):
            name, _, oldest = dependency.rstrip(')').partition(' (>= ')
            self.assertIn(name, UBUNTU_22_04)
            compared = subprocess.run(['dpkg', '--compare-versions', UBUNTU_22_04[name], 'ge', oldest or '0'])
            self.assertEqual(compared.returncode, 0, dependency)


if __name__ == '__main__':
    unittest.main()
