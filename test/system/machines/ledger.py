"""An app that appends numbers to a file in its volume, and the client that knows which ones it has acknowledged."""
import contextlib
import itertools
import socketserver
import threading
import time

from machines.checks import demand, eventually
from machines.router import CLIENTS

QUICK_REBUILD = {'synod.storage.rebuild_after': '90s'}
LABELS = {'synod.storage.replicas': '2', 'synod.storage.size': '128', **QUICK_REBUILD}
# It first tells what it has.
WRITER = """cat /data/log; echo; echo ready
while read n; do echo " $n" >>/data/log && sync /data/log /data && echo $n || exit; done"""


class Ledger:
    def __init__(self, rig, name, pace=0.3):
        self.rig, self.name, self.pace, self.numbers = rig, name, pace, itertools.count()
        self.acknowledged, self.wrong, self.starts = {}, [], 0  # by number: when, and where
        self.server = socketserver.ThreadingTCPServer((rig.router.address(CLIENTS), 0), self.serve)
        self.server.daemon_threads = True
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def app(self, **more):
        host, port = self.server.server_address
        volume = {'key': 'volume', 'value': f'{self.name.rpartition("/")[2]}:/data'}
        return {'id': self.name, 'cmd': f'nc {host} {port} -e sh -c "$WRITER"', 'env': {'WRITER': WRITER},
                'taskKillGracePeriodSeconds': 0,
                'container': {'type': 'DOCKER', 'docker': {'image': 'busybox', 'parameters': [volume]}}, **more}

    def persistent_app(self, size=128, **more):
        volumes = [{'containerPath': 'data', 'persistent': {'size': size, 'replicas': 2}},
                   {'containerPath': '/data', 'hostPath': 'data/ledger'}]
        return self.app(container={'type': 'DOCKER', 'docker': {'image': 'busybox'}, 'volumes': volumes},
                        labels=QUICK_REBUILD, **more)

    def serve(self, stream, peer, _):
        with contextlib.suppress(OSError):
            lines, stored = stream.makefile(errors='replace'), set()
            for line in lines:
                if line == 'ready\n':
                    break
                stored.update(line.split())
            else:
                return
            start = None
            for number in map(str, self.numbers):
                stream.sendall(f'{number}\n'.encode())
                if lines.readline().strip() != number:
                    return
                if start is None:  # a former primary that had stalled can still read, but must never get this far
                    start = self.starts = self.starts + 1
                    if lost := set(self.acknowledged) - stored:
                        self.wrong.append(f'{peer[0]} starts without {len(lost)} acknowledged records')
                if start != self.starts:
                    self.wrong.append(f'{peer[0]} acknowledges a record beside its replacement')
                self.acknowledged[number] = time.monotonic(), peer[0]
                time.sleep(self.pace)

    def writes(self, on=None, within=90):
        """The seconds until it next acknowledges a record, on that machine."""
        begin = time.monotonic()

        def first():
            times = [at for at, host in list(self.acknowledged.values())
                     if at > begin and (on is None or host == on.address)]
            demand(times, f'{self.name} does not write' + (f' on {on}' if on else ''))
            return min(times) - begin
        seconds = eventually(first, within, 0.1)
        demand(not self.wrong, '; '.join(sorted(set(self.wrong))))
        return seconds

    def copies(self, state='Healthy', within=120):
        return copies(self.rig, self.name, state, within)


def copies(rig, name, state='Healthy', within=120):
    """The machines of the primary and the standby, once the replicated volumes are in that state."""
    def machines():
        rows = [row for row in rig.ask(f'volume ls {name}')['replicated'] if not row['deleted']]
        demand([row['state'] for row in rows] == [state], f'not {state}: {rows}')
        return [next(one for one in rig.nodes if rows[0][role] in (str(one), one.address))
                for role in ('primary', 'standby')]
    return eventually(machines, within, 2)
