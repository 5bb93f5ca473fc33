"""A rig that stays up for a person: a process in the background, which takes verbs at a socket."""
import contextlib
import ctypes
import json
import os
import select
import socket
import struct
import sys
import time

from cluster import Failed
from machines import faults, sandbox
from machines.rig import TEAMS

PIDFD_OPEN = 434


def socket_path(name):
    return f'/run/synod-machines/{name}.sock'


def describe(rig):
    lines = [f' {one!s:8}{one.address:14}zone {rig.router.zone(one.number)}   '
             f'{"stalled" if one.stalled else "on" if one.is_on() else "off"}' for one in rig.nodes]
    teams = ', '.join(f'{user} has /{team}' for user, team in TEAMS.items())
    return '\n'.join([*lines, f' laptop  {rig.laptop.address:14}root is the administrator; {teams}'])


def answer(rig, verb, *words):
    if verb == 'ls':
        return describe(rig)
    if verb == 'shell':
        machine, *others = faults.named(rig, words[0])
        if others or not machine.is_on():
            raise Failed(f'{words[0]} is not one machine that is on')
        return [machine.runc, machine.name]
    return rig.end() if verb == 'down' else faults.FAULTS[verb](rig, *words)


def serve(rig, listener):
    words = None
    while words != ['down']:
        with contextlib.suppress(OSError, ValueError), listener.accept()[0] as client:  # it may be interrupted
            words = json.loads(client.makefile().readline())
            try:
                reply = {'result': answer(rig, *words)}
            except (Failed, OSError, ValueError) as error:
                reply = {'error': str(error)}
            client.sendall(json.dumps(reply).encode() + b'\n')


def call(name, *words):
    """The result, and the pid of the rig."""
    with socket.socket(socket.AF_UNIX) as server:
        if server.connect_ex(socket_path(name)) != 0:
            raise Failed(f'the rig "{name}" is not up (as root: ./dev machines up)')
        pid = struct.unpack('3i', server.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[0]
        server.sendall(json.dumps(words).encode() + b'\n')
        reply = json.loads(server.makefile().readline() or '{"error": "the rig has ended"}')
    if 'error' in reply:
        raise Failed(reply['error'])
    return reply['result'], pid


def up(software, name, control, workers):
    begin, path, listener = time.monotonic(), socket_path(name), socket.socket(socket.AF_UNIX)
    with socket.socket(socket.AF_UNIX) as probe:
        if probe.connect_ex(path) == 0:
            raise Failed(f'the rig "{name}" is up already; another one needs --name')
    os.makedirs(os.path.dirname(path), 0o700, exist_ok=True)
    with contextlib.suppress(FileNotFoundError):
        os.unlink(path)
    listener.bind(path)

    def stay(rig, _):
        listener.listen()
        rig.up(control, workers)
        print('ready')
        serve(rig, listener)

    output, into = os.pipe()
    sys.stdout.flush()
    if os.fork() == 0:
        os.setsid()
        os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
        os.dup2(into, 1)
        os.dup2(into, 2)
        os._exit(sandbox.play(software, stay))
    os.close(into)
    for line in open(output):
        if line == 'ready\n':
            print(f'{call(name, "ls")[0]}\n ready after {time.monotonic() - begin:.0f} s')
            return 0
        print(line, end='')
    return 1


def down(name):
    # conda-forge builds Python without os.pidfd_open.
    process = ctypes.CDLL(None).syscall(PIDFD_OPEN, call(name, 'ls')[1], 0)
    call(name, 'down')
    select.select([process], [], [], 60)
    os.unlink(socket_path(name))


def shell(name, where, command):
    """As ssh: `where` is [USER@]HOST, and a shell there reads the command."""
    user, _, host = where.rpartition('@')
    (runc, container), pid = call(name, 'shell', host)
    terminal = ['--tty'] if sys.stdin.isatty() and sys.stdout.isatty() else []
    os.execvp('nsenter', ['nsenter', f'--target={pid}', '--mount', '--pid', '--net', *runc, 'exec', *terminal,
                          container, *(['runuser', '-u', user, '--'] if user else []),
                          'bash', '-c', 'cd; ' + (' '.join(command) or 'exec bash -l')])
