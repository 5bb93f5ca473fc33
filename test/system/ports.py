"""Ports for tests that run side by side: who asks for some has them alone until its process ends.

Servers of a test end and start again, so that a port which is free for a moment says nothing. The ports lie below
those that the kernel gives to outgoing connections.
"""
import fcntl
import os
import socket
import tempfile
from typing import IO

FIRST, LAST = 20000, 30000
# The ports of the servers of `synod up --base-port P`.
BLOCK = 50
# Its tasks get ports from P+50 on, and those of a second agent from P+550: both between every third block.
STRIDE = 3

_held: list[IO[str]] = []


def free_base_port() -> int:
    """The first of BLOCK ports in a row."""
    folder = os.path.join(tempfile.gettempdir(), f'synod_ports_{os.getuid()}')
    os.makedirs(folder, exist_ok=True)
    blocks = (LAST - FIRST) // BLOCK
    numbers = [(os.getpid() * 7 + attempt) % blocks for attempt in range(blocks)]
    for number in sorted(numbers, key=lambda number: number % STRIDE != 0):
        base = FIRST + number * BLOCK
        lock = open(os.path.join(folder, str(base)), 'w', encoding='utf-8')
        try:
            # Not inherited by servers: it ends with this process, however that ends.
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            lock.close()
            continue
        if all(is_free(base + i) for i in range(BLOCK)):
            _held.append(lock)
            return base
        lock.close()
    raise RuntimeError(f'no {BLOCK} free ports in a row between {FIRST} and {LAST}')


def is_free(port: int) -> bool:
    with socket.socket() as s:
        # As servers do: what an ended server leaves behind does not matter.
        s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            s.bind(('127.0.0.1', port))
            return True
        except OSError:
            return False
