"""Reads a machine's link at the router, as anybody on the network between the nodes could."""
import contextlib
import socket
import subprocess
import sys

from machines.checks import demand

ETH_P_ALL = 3
END = 'end-of-the-capture'
# A process of its own keeps up with the link, whatever the test's threads do.
LISTEN = f"""
import socket, sys
wire, seen = socket.socket(socket.AF_PACKET, socket.SOCK_RAW), set()
wire.setsockopt(socket.SOL_SOCKET, 33, 64 << 20)  # SO_RCVBUFFORCE
wire.bind((sys.argv[1], {ETH_P_ALL}))
print('ready', flush=True)
while {END.encode()} not in (packet := wire.recv(1 << 17)):
    seen.update(word for word in sys.argv[2:] if word.encode() in packet)
print(*seen)
"""


@contextlib.contextmanager
def readable(rig, machine, *words):
    """Afterwards the list has the words that have crossed the link in plaintext."""
    seen = []
    command = ['ip', 'netns', 'exec', 'router', sys.executable, '-c', LISTEN, rig.router.name(machine.number), *words]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as listener:
        try:
            demand(listener.stdout.readline() == 'ready\n', 'the link cannot be read')
            yield seen
            with socket.socket(type=socket.SOCK_DGRAM) as marker:  # all that came before it has been read
                marker.sendto(END.encode(), (machine.address, 9))
            seen += listener.communicate(timeout=60)[0].split()
        finally:
            listener.kill()
