"""Members of `synod etcd` on loopback, in a temporary directory, and etcdctl. Member N is named mN."""
import functools
import os
import shutil
import subprocess
import tempfile
from typing import Any, Callable, Iterable, Optional

from etcd_servers import Gateway, eventually
from ports import free_base_port


class EtcdCluster:
    def __init__(self, synod: str):
        self.synod = os.path.abspath(synod)
        self.directory = tempfile.mkdtemp(prefix='synod_etcd_')
        self.base = free_base_port()
        self.processes: dict[int, subprocess.Popen[bytes]] = {}

    def url(self, n: int) -> str:
        return f'http://127.0.0.1:{self.base + n}'

    def peer_url(self, n: int) -> str:
        return f'http://127.0.0.1:{self.base + 20 + n}'

    def gateway(self, n: int, token: str = '') -> Gateway:
        return Gateway(self.base + n, token)

    def flags(self, n: int, among: Iterable[int]) -> list[str]:
        return ['--name', f'm{n}', '--data-dir', f'{self.directory}/m{n}', '--listen-client-urls', self.url(n),
                '--initial-cluster', ','.join(f'm{m}={self.peer_url(m)}' for m in among)]

    def launch(self, n: int, *flags: str, env: Optional[dict[str, str]] = None, program: str = '') -> None:
        with open(f'{self.directory}/m{n}.log', 'ab') as log:
            self.processes[n] = subprocess.Popen([program or self.synod, 'etcd', *flags], env=env or {}, stdout=log,
                                                 stderr=log, stdin=subprocess.DEVNULL, cwd=self.directory)

    def start(self, among: list[int], *more: str) -> None:
        for n in among:
            self.launch(n, *self.flags(n, among), *more)
        self.wait(*among)

    def wait(self, *members: int) -> None:
        def is_healthy(n: int) -> bool:
            assert self.processes[n].poll() is None, self.log(n)
            return self.gateway(n).page('/health')[0] == 200
        eventually(f'{members} are healthy', lambda: all(map(is_healthy, members)), 60)

    def log(self, n: int) -> str:
        with open(f'{self.directory}/m{n}.log') as log:
            return log.read()

    def leader(self) -> int:
        """Its ID, once all that run agree."""
        def agreed() -> int:
            seen = {self.gateway(n).call('maintenance/status').get('leader', '0') for n in self.processes}
            return int(seen.pop()) if len(seen) == 1 else 0
        return int(eventually('a leader', agreed))

    def kill(self, n: int) -> None:
        process = self.processes.pop(n)
        process.kill()
        process.wait()

    def etcdctl(self, n: int, *words: str, succeeds: bool = True) -> str:
        """What it printed: to standard error, if it is to fail."""
        done = subprocess.run(['etcdctl', '--dial-timeout=15s', '--command-timeout=30s', '--endpoints', self.url(n),
                               *words], env={'PATH': os.environ['PATH']}, capture_output=True, text=True, timeout=90)
        assert (done.returncode == 0) == succeeds, done
        return done.stdout if succeeds else done.stderr


def each_with_a_cluster(*checks: Callable[[EtcdCluster], None]) -> list[Callable[[Any], None]]:
    """For run_checks, whose subject is the program."""
    def wrap(check: Callable[[EtcdCluster], None]) -> Callable[[Any], None]:
        @functools.wraps(check)
        def run(synod: Any) -> None:
            cluster = EtcdCluster(synod)
            try:
                check(cluster)
            except BaseException:
                print(f'kept: {cluster.directory}')
                raise
            finally:
                for n in list(cluster.processes):
                    cluster.kill(n)
            shutil.rmtree(cluster.directory)
        return run
    return [wrap(check) for check in checks]
