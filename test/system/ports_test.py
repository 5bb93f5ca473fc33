#!/usr/bin/env python3
"""Whoever asks for ports has them alone, until its process ends."""
import os
import socket
import subprocess
import sys
import unittest

from ports import BLOCK, free_base_port, is_free

HERE = os.path.dirname(os.path.abspath(__file__))
HOLD = 'import ports, sys; print(ports.free_base_port(), flush=True); sys.stdin.read()'


class PortsTest(unittest.TestCase):
    def hold(self):
        process = subprocess.Popen([sys.executable, '-B', '-c', HOLD], cwd=HERE, text=True,
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.addCleanup(process.communicate)
        return int(process.stdout.readline())

    def test_no_two_have_the_same(self):
        bases = sorted([free_base_port(), free_base_port()] + [self.hold() for _ in range(6)])
        for one, next_one in zip(bases, bases[1:]):
            self.assertGreaterEqual(next_one - one, BLOCK)

    def test_tasks_do_not_get_the_ports_of_another_cluster(self):
        bases = {free_base_port() for _ in range(12)}
        self.assertFalse(bases & {base + offset for base in bases for offset in (50, 550)})

    def test_a_port_that_somebody_listens_on_is_not_free(self):
        with socket.socket() as s:
            s.bind(('127.0.0.1', 0))
            s.listen()
            self.assertFalse(is_free(s.getsockname()[1]))


if __name__ == '__main__':
    unittest.main(argv=[sys.argv[0], '-q'])
