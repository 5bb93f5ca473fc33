"""Which tasks really run, and where: by their own heartbeats, not by what the cluster says."""
import collections
import itertools
import socket
import threading
import time

Process = collections.namedtuple('Process', 'name version task nonce address')
# Two seconds of them. A process that was stalled may send some before anybody can stop it.
OVERLAP_BEATS = 5


class Heartbeats:
    def __init__(self):
        self.times = {}  # by Process

    def listen(self):
        def receive(server):
            while True:
                beat, (address, _) = server.recvfrom(1000)
                process = Process(*beat.decode().split(), address)
                self.times[process] = [*self.times.get(process, []), time.monotonic()]
        server = socket.socket(type=socket.SOCK_DGRAM)
        server.bind(('', 7000))
        threading.Thread(target=receive, args=(server,), daemon=True).start()

    def running(self, name=None, since=None):
        since = time.monotonic() - 2 if since is None else since
        return [one for one, times in self.times.copy().items() if times[-1] > since and name in (None, one.name)]

    def overlaps(self, name, since):
        def during(one, other):
            return sum(max(since, self.times[other][0]) <= at <= self.times[other][-1] for at in self.times[one])
        return [(a, b) for a, b in itertools.combinations(self.running(name, since), 2)
                if min(during(a, b), during(b, a)) >= OVERLAP_BEATS]

    def repeated_runs(self):
        """The job has no retries. A task's id is its run's, a dot and the attempt's."""
        runs = collections.Counter(one.task.rpartition('.')[0] for one in self.running('job', 0))
        return [run for run, count in runs.items() if count > 1]
