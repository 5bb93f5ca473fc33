#!/usr/bin/env python3
"""What `apt purge` deletes: the package's postrm, run on a temporary directory."""
import pathlib
import subprocess
import tempfile
import unittest

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / 'package/scripts/postrm'


def purge(files, directories=(), mounted=False):
    """The files that remain, and what the script printed."""
    with tempfile.TemporaryDirectory() as root:
        state = pathlib.Path(root, 'var/lib/synod')
        for name in directories:
            (state / name).mkdir(parents=True)
        for name in files:
            (state / name).parent.mkdir(parents=True, exist_ok=True)
            (state / name).write_text('x')
        script = SCRIPT.read_text()
        for path in ('/var/lib/synod', '/etc/synod', '/run/systemd'):
            script = script.replace(path, root + path)
        front = ['unshare', '-rm', 'sh', '-c', 'mount --bind "$0" "$0" && exec "$@"', state] if mounted else []
        said = subprocess.run([*front, 'sh', '-c', script, 'postrm', 'purge'], capture_output=True, text=True,
                              check=True)
        left = sorted(str(path.relative_to(state)) for path in state.rglob('*') if path.is_file())
        return left if state.exists() else None, said.stdout + said.stderr


class Purge(unittest.TestCase):
    def test_state_without_data_goes_entirely(self):
        self.assertEqual(purge(['secrets.key', 'agent/meta/journal', 'agent.left/.x', 'coordinator/log/1'],
                               ['agent/volumes/empty']), (None, ''))

    def test_volumes_with_data_stay_and_are_named(self):
        data = ['agent.left.2/persistent/synod/db/row', 'agent.left/volumes/pg/row', 'agent/volumes/pg/row']
        left, said = purge([*data, 'secrets.key', 'agent/meta/journal'])
        self.assertEqual(left, data)
        self.assertEqual(said.count('holds volumes with data'), 3)

    @unittest.skipIf(subprocess.run(['unshare', '-rm', 'true'], capture_output=True).returncode, 'no namespaces')
    def test_a_mount_point_is_emptied(self):
        self.assertEqual(purge(['secrets.key', 'coordinator/log/1'], mounted=True), ([], ''))


if __name__ == '__main__':
    unittest.main()
