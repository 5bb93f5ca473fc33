#!/usr/bin/env python3
"""Runs a command as if on Linux 5.10 or under Docker's default rules: clone3 and epoll_pwait2 answer ENOSYS, for it
and all that it starts.

    old_kernel.py COMMAND [ARGUMENT...]
"""
import ctypes
import errno
import os
import struct
import sys

# The same on all processors.
REFUSED = {'clone3': 435, 'epoll_pwait2': 441}

PR_SET_SECCOMP, PR_SET_NO_NEW_PRIVS, SECCOMP_MODE_FILTER = 22, 38, 2
RET_ERRNO, RET_ALLOW = 0x0005_0000, 0x7FFF_0000
LOAD_WORD, JUMP_IF_EQUAL, RETURN = 0x20, 0x15, 0x06


class Program(ctypes.Structure):
    _fields_ = [('length', ctypes.c_ushort), ('code', ctypes.c_char_p)]


def rules() -> list[bytes]:
    """Of the kernel's packet filter: code, how far to jump if so and if not, operand."""
    numbers = list(REFUSED.values())
    lines = [(LOAD_WORD, 0, 0, 0)]  # the number of the system call
    lines += [(JUMP_IF_EQUAL, len(numbers) - i, 0, number) for i, number in enumerate(numbers)]
    lines += [(RETURN, 0, 0, RET_ALLOW), (RETURN, 0, 0, RET_ERRNO | errno.ENOSYS)]
    return [struct.pack('HBBI', *line) for line in lines]


def refuse() -> None:
    libc = ctypes.CDLL(None, use_errno=True)
    lines = rules()
    program = Program(len(lines), b''.join(lines))
    if (libc.prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0
            or libc.prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, ctypes.byref(program), 0, 0) != 0):
        sys.exit(f'old_kernel.py: seccomp: {os.strerror(ctypes.get_errno())}')
    ctypes.set_errno(0)
    if libc.syscall(REFUSED['clone3'], None, 0) != -1 or ctypes.get_errno() != errno.ENOSYS:
        sys.exit('old_kernel.py: the filter lets clone3 pass')


if __name__ == '__main__':
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    refuse()
    os.execvp(sys.argv[1], sys.argv[1:])
