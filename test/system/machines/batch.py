"""Several tests, each on a rig of its own, some side by side."""
import os
import sys
import tempfile

from machines import sandbox


def play_all(software, tests, jobs):
    """tests: by their names. The output of each is printed in one piece."""
    running, codes = {}, {}

    def play(name, output):
        if jobs > 1:
            os.dup2(output.fileno(), 1)
            os.dup2(output.fileno(), 2)
        print(name)
        return sandbox.play(software, tests[name])

    def collect():
        pid, status = os.wait()
        name, output = running.pop(pid)
        codes[name] = os.waitstatus_to_exitcode(status)
        with output:
            output.seek(0)
            sys.stdout.write(output.read())
        sys.stdout.flush()

    for name in tests:
        if len(running) >= max(jobs, 1):
            collect()
        output = tempfile.TemporaryFile('w+')
        running[sandbox.fork(lambda: play(name, output))] = name, output
    while running:
        collect()
    if set(codes.values()) == {sandbox.SKIPPED}:
        return sandbox.SKIPPED
    wrong = [name for name, code in codes.items() if code]
    print(f'{len(codes) - len(wrong)} of {len(codes)} are right' + (f'; wrong: {", ".join(wrong)}' if wrong else ''))
    return 1 if wrong else 0
