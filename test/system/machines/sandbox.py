"""Runs a test on a rig, in namespaces of its own: rigs run side by side, and end with whoever started them."""
import argparse
import ctypes
import os
import signal
import subprocess
import sys
import tempfile
import traceback

from cluster import Failed
from machines.checks import Checks
from machines.guest import Kernel
from machines.rig import Rig
from machines.software import Software
from namespaces import Unavailable, enter, run

SKIPPED = 77
CLONE_NEWPID, PR_SET_PDEATHSIG = 0x2000_0000, 1
LIBC = ctypes.CDLL(None, use_errno=True)


def fork(does):
    """The pid of a child that exits with what does() returns, and is told when its parent ends."""
    sys.stdout.flush()
    if pid := os.fork():
        return pid
    code = 1
    try:
        LIBC.prctl(PR_SET_PDEATHSIG, signal.SIGTERM)
        code = does()
    except Unavailable as error:
        print(f'skipped: {error}')
        code = SKIPPED
    except Exception:
        traceback.print_exc()
    finally:
        sys.stdout.flush()
        os._exit(code)


def wait(pid):
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


def play(software, test):
    """The exit code of test(rig, check). To be called while there are no threads."""
    def in_new_process_namespace():
        if LIBC.unshare(CLONE_NEWPID) != 0:
            raise Unavailable(f'unshare: {os.strerror(ctypes.get_errno())}')
        return wait(fork(lambda: as_first_process(software, test)))
    return wait(fork(in_new_process_namespace))


def as_first_process(software, test):
    enter()
    os.umask(0o022)
    run('mount', '-t', 'proc', 'proc', '/proc')
    sys.stdout.reconfigure(line_buffering=True)
    # The disks are in this namespace's own /run, which is memory: the host's disk does not decide how tests end.
    rig, check = Rig(software, '/run/machines'), Checks()

    def end(*_):
        rig.end()  # the kernel would remove all but the control groups
        os._exit(1)
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, end)
    try:
        test(rig, check)
    except Failed as error:
        check.wrong.append('the rest was not tried')
        print(f'  WRONG     {error}')
    finally:
        rig.end()
    if check.wrong:
        print(f'wrong: {"; ".join(check.wrong)}\nthe journals are in {save_journals(rig)}')
    return 1 if check.wrong else 0


def save_journals(rig):
    folder = tempfile.mkdtemp(prefix='synod_journals_')
    for machine in rig.nodes:
        with open(f'{folder}/{machine}', 'w') as f:
            f.write(machine.journal(20000))
    return folder


def alone(*words):
    """For tests that make machines without a Rig: runs this program again, first in a process namespace."""
    return subprocess.call(['setpriv', '--pdeathsig', 'KILL', 'unshare', '--mount-proc', '--pid', '--fork',
                            '--kill-child', sys.executable, '-B', sys.argv[0], *words])


def with_software(options, does):
    try:
        with tempfile.TemporaryDirectory(prefix='synod_package_') as scratch:
            return does(Software.prepare(options, scratch))
    except Unavailable as error:
        print(f'skipped: {error}')
        return SKIPPED


def main(test, upgrades=False, kernel=None):
    """For a script with one test. `kernel`: 'packaged' or 'built', if it has guests."""
    def prepare(software, options):
        software.kernel = kernel and Kernel.prepare(options.roots, kernel == 'built')
        return test
    return main_with(prepare, upgrades)


def main_with(prepare, upgrades=False):
    """prepare(software, options) still has the host's network, and returns the test."""
    parser = argparse.ArgumentParser(description=sys.modules['__main__'].__doc__)
    Software.add_flags(parser)
    if upgrades:
        parser.add_argument('--old', metavar='DEB', help='upgrade from this package, or from the `last` release')
    options = parser.parse_args()
    return with_software(options, lambda software: play(software, prepare(software, options)))
