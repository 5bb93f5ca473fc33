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
TASK_PORTS = 1000  # which its agents share

_held: list[IO[str]] = []


def free_base_port(agents: int = 2) -> int:
    """The first of BLOCK ports in a row. With more agents, the blocks of their first task ports are held too."""
    more = {(BLOCK + i * (TASK_PORTS // agents)) // BLOCK for i in range(agents)} if agents > 2 else set()
    folder = os.path.join(tempfile.gettempdir(), f'synod_ports_{os.getuid()}')
    os.makedirs(folder, exist_ok=True)
    blocks = (LAST - FIRST) // BLOCK
    numbers = [(os.getpid() * 7 + attempt) % blocks for attempt in range(blocks)]
    for number in sorted(numbers, key=lambda number: number % STRIDE != 0):
        base = FIRST + number * BLOCK
        locks = [open(os.path.join(folder, str(base + BLOCK * n)), 'w', encoding='utf-8') for n in {0, *more}]
        if all(map(is_taken_by_us, locks)) and all(is_free(base + i) for i in range(BLOCK)):
            _held.extend(locks)
            return base
        for lock in locks:
            lock.close()
    raise RuntimeError(f'no {BLOCK} free ports in a row between {FIRST} and {LAST}')


def is_taken_by_us(lock: IO[str]) -> bool:
    try:
        # Not inherited by servers: it ends with this process, however that ends.
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        return True
    except BlockingIOError:
        return False


def is_free(port: int) -> bool:
    with socket.socket() as s:
        # As servers do: what an ended server leaves behind does not matter.
        s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            s.bind(('127.0.0.1', port))
            return True
        except OSError:
            return False
