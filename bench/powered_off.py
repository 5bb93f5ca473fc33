"""A machine that loses power, for servers on loopback. A killed process differs: its kernel closes its connections.

The caller must have a network namespace of its own.
"""
import contextlib
import os
import re
import signal
import subprocess
from collections.abc import Iterator

TABLE = 'inet power_cut'


def nft(rules: str) -> None:
    subprocess.run(['/usr/sbin/nft', '-f', '-'], input=rules, text=True, check=True)


def local_ports(pids: list[int]) -> set[str]:
    sockets = subprocess.check_output(['ss', '--no-header', '--tcp', '--udp', '--all', '--numeric', '--processes'],
                                      text=True)
    return {line.split()[4].rpartition(':')[2] for line in sockets.splitlines()
            if set(map(int, re.findall(r'pid=(\d+)', line))) & set(pids)}


def send(pids: list[int], number: int) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


@contextlib.contextmanager
def powered_off(pids: list[int]) -> Iterator[None]:
    """The processes are dead, and no packet leaves or reaches their ports."""
    send(pids, signal.SIGSTOP)
    ports = ', '.join(local_ports(pids))
    nft(f'''table {TABLE} {{
      chain input {{
        type filter hook input priority 0
        meta l4proto {{ tcp, udp }} th sport {{ {ports} }} drop
        meta l4proto {{ tcp, udp }} th dport {{ {ports} }} drop
      }}
    }}''')
    send(pids, signal.SIGKILL)
    try:
        yield
    finally:
        nft(f'delete table {TABLE}')
