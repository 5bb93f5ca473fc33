#!/usr/bin/env python3
"""How the machine itself does while something is measured on it: no server can be steadier than its disk and its processors.

    with Pulse(directory) as pulse: ...
    print(pulse.text())

A process of its own flushes 4 KiB a hundred times a second, and sleeps for a millisecond again and again on a thread that
the kernel prefers to all others: where that oversleeps, the processor was not there.
"""
import json
import os
import subprocess
import sys
import tempfile
import threading
import time

FLUSH_EVERY_SECONDS = 0.01
SLEEP_SECONDS = 0.001
STILL_SECONDS = 0.003  # less is a timer that is late


class Pulse:
    def __init__(self, directory):
        self.directory = directory
        self.found = None

    def __enter__(self):
        self.process = subprocess.Popen([sys.executable, '-B', os.path.abspath(__file__), self.directory],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        return self

    def __exit__(self, kind, value, trace):
        out, _ = self.process.communicate()  # the end of its input ends it
        if kind is None:
            self.found = json.loads(out)

    def text(self):
        still = self.found['still_ms']
        if still is None:
            return f'the disk meanwhile: a flush of 4 KiB took up to {self.found["flush_ms"]:.0f} ms'
        return (f'the machine meanwhile: a flush of 4 KiB took up to {self.found["flush_ms"]:.0f} ms, '
                f'a processor stood still for up to {still:.0f} ms, {self.found["still_part"]:.0%} of the time')


def flush(directory, ended, found):
    with tempfile.TemporaryFile(dir=directory) as file:
        block = bytes(4096)
        while not ended.wait(FLUSH_EVERY_SECONDS):
            begin = time.monotonic()
            os.pwrite(file.fileno(), block, 0)
            os.fdatasync(file.fileno())
            found['flush_ms'] = max(found['flush_ms'], 1000 * (time.monotonic() - begin))


def sleep(ended, found):
    try:
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(50))
    except OSError:
        return  # not allowed here: the scheduler's own delays would be in it
    begin = last = time.monotonic()
    longest = total = 0.0
    while not ended.is_set():
        time.sleep(SLEEP_SECONDS)
        now = time.monotonic()
        if now - last > STILL_SECONDS:
            longest = max(longest, now - last)
            total += now - last
        last = now
    found['still_ms'], found['still_part'] = 1000 * longest, total / (last - begin)


def main():
    ended, found = threading.Event(), {'flush_ms': 0.0, 'still_ms': None}
    threads = [threading.Thread(target=flush, args=(sys.argv[1], ended, found)), threading.Thread(target=sleep, args=(ended, found))]
    for thread in threads:
        thread.start()
    sys.stdin.read()
    ended.set()
    for thread in threads:
        thread.join()
    print(json.dumps(found))


if __name__ == '__main__':
    main()
