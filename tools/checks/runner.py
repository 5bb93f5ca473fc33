"""Runs a queue of checks until a deadline."""
import contextlib
import dataclasses
import os
import pathlib
import signal
import subprocess
import time
from xml.etree import ElementTree

from order import REQUIRED, Check, next_check

CLEANUP_S = 15


class Job:
    def __init__(self, check: Check, command: list[str], logs: pathlib.Path) -> None:
        self.check, self.began = check, time.monotonic()
        self.log, self.report = logs / f'{check.name}.log', logs / f'{check.name}.xml'
        self.report.unlink(missing_ok=True)
        if 'ctest' in command:
            command = [*command, '--output-junit', str(self.report.resolve())]
        # A process group but no session: the kernel would give each session an equal share of the CPU.
        with self.log.open('w') as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, process_group=0)

    def was_skipped(self) -> bool:
        return self.report.exists() and ElementTree.parse(self.report).find('.//skipped') is not None

    def send(self, number: int) -> bool:
        """False once all its processes have ended."""
        self.process.poll()
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, number)
            return True
        return False


def stop(jobs: list[Job]) -> None:
    """As by Ctrl-C, so that tests take their clusters down."""
    for job in jobs:
        job.send(signal.SIGINT)
    end = time.monotonic() + CLEANUP_S
    for job in jobs:
        while job.send(0) and time.monotonic() < end:
            time.sleep(0.1)
        job.send(signal.SIGKILL)
        job.process.wait()


class Runner:
    def __init__(self, queue: list[Check], slots: int, logs: pathlib.Path) -> None:
        self.queue, self.slots, self.logs = list(queue), slots, logs
        self.running: list[Job] = []
        self.builder: Job | None = None
        self.passed: dict[str, float] = {}  # with their seconds
        self.failed: set[str] = set()
        self.unavailable: set[str] = set()
        self.retried: set[str] = set()
        self.stopped: set[str] = set()  # they may have hung

    def run(self, seconds: float, overtime: float) -> None:
        """Only required checks and second tries use the overtime. They fail if that does not suffice."""
        deadline = time.monotonic() + seconds
        try:
            while (left := deadline - time.monotonic()) > -overtime:
                self.collect()
                if left <= 0:
                    self.stop_optional()
                self.start(left, overtime)
                if not self.running and not self.builder:
                    break
                time.sleep(0.05)
        finally:
            stop([*self.running, *filter(None, [self.builder])])
        for check in self.queue + [job.check for job in self.running]:
            if check.relevance == REQUIRED:
                print(f' FAILED   {check.name}: it is required, and has not finished in time')
                self.failed.add(check.name)

    def stop_optional(self) -> None:
        jobs = [job for job in [*self.running, self.builder] if job and job.check.relevance != REQUIRED]
        stop(jobs)
        for job in jobs:
            print(f' stopped  {job.check.name}, after {time.monotonic() - job.began:.0f} s')
        self.stopped |= {job.check.name for job in self.running if job in jobs}
        self.running = [job for job in self.running if job not in jobs]
        self.builder = None if self.builder in jobs else self.builder

    def start(self, left: float, overtime: float) -> None:
        while check := next_check(self.queue, [job.check for job in self.running], self.slots, left, overtime):
            self.queue.remove(check)
            self.running.append(Job(check, check.command, self.logs))
        unbuilt = next((one for one in self.queue if one.build and one.seconds < left), None)
        if unbuilt and not self.builder:
            self.builder = Job(unbuilt, ['chrt', '--idle', '0', *unbuilt.build], self.logs)

    def collect(self) -> None:
        if (job := self.builder) and job.process.poll() is not None:
            self.builder, job.check.build = None, []
            if job.process.returncode != 0:
                self.queue.remove(job.check)
                self.fail(job)
        for job in [job for job in self.running if job.process.poll() is not None]:
            self.running.remove(job)
            self.judge(job)

    def fail(self, job: Job) -> None:
        print(f'{job.log.read_text(errors="replace")[-20_000:]}\n FAILED   {job.check.name}')
        self.failed.add(job.check.name)

    def judge(self, job: Job) -> None:
        check = job.check
        if job.process.returncode != 0 or (job.was_skipped() and check.relevance == REQUIRED):
            self.fail(job)
            # A busy machine can fail a whole cluster. Any other failure is a bug, however rare.
            if check.is_system and check.name not in self.retried:
                self.retried.add(check.name)
                self.queue.insert(0, dataclasses.replace(check, slots=self.slots, relevance=REQUIRED))
        elif job.was_skipped():
            self.unavailable.add(check.name)
        else:
            self.failed.discard(check.name)
            self.passed[check.name] = time.monotonic() - job.began
            print(f' passed   {check.name}, {self.passed[check.name]:.0f} s')
