"""Who watches three machines: a list of checks that goes on when one fails, a client of the coordination service that
lives through everything, and a count of what runs where."""
import logging
import subprocess
import threading
import time
import typing

from cluster import Failed, wait_for
from machines.machine import Machine

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import KazooException
from kazoo.handlers.threading import KazooTimeoutError

logging.getLogger('kazoo').setLevel(logging.CRITICAL)
# A client that is quick to connect again shows what the servers do, not how long it slept.
RETRY = {'max_tries': -1, 'delay': 0.05, 'backoff': 1, 'max_jitter': 0.05}
FAILURES = (Failed, KazooException, KazooTimeoutError, OSError, ValueError, LookupError, subprocess.SubprocessError)


class Checks:
    """Makes each check, whatever the earlier ones said."""

    def __init__(self) -> None:
        self.right = 0
        self.wrong: list[str] = []

    def __call__(self, what: str, does: typing.Callable[..., typing.Any], *arguments: typing.Any,
                 **named: typing.Any) -> typing.Any:
        """What does(...) gives; None if it fails. A text is told."""
        begin = time.monotonic()
        try:
            value = does(*arguments, **named)
        except FAILURES as error:
            self.wrong.append(what)
            text = str(error).strip().replace('\n', '\n         ')
            print(f'  WRONG  {what} ({time.monotonic() - begin:.1f} s): {text or repr(error)}', flush=True)
            return None
        self.right += 1
        told = f': {value}' if isinstance(value, str) and '\n' not in value else ''
        print(f'  right  {what} ({time.monotonic() - begin:.1f} s){told}', flush=True)
        return value


def demand(condition: object, what: str) -> None:
    if not condition:
        raise Failed(what)


def connect(machines: list[Machine], tls: dict[str, typing.Any], timeout: float, patience: float) -> KazooClient:
    client = KazooClient(hosts=','.join(f'{m.address}:2181' for m in machines), timeout=timeout,
                         connection_retry=dict(RETRY), **tls)
    try:
        client.start(timeout=patience)
    except BaseException:
        client.close()
        raise
    return client


def disconnect(client: KazooClient) -> None:
    client.stop()
    client.close()


class Witness(threading.Thread):
    """One session of a client that was told all machines. It writes all the time."""

    def __init__(self, machines: list[Machine], tls: dict[str, typing.Any]) -> None:
        super().__init__(daemon=True)
        self.client = connect(machines, tls, timeout=10, patience=20)
        self.client.add_listener(self.listen)
        self.client.create('/witness', b'0', ephemeral=True)
        self.lost, self.stopping, self.last_begin = 0, threading.Event(), 0.0
        self.start()

    def listen(self, state: str) -> None:
        self.lost += state == KazooState.LOST and not self.stopping.is_set()

    def run(self) -> None:
        while not self.stopping.wait(0.1):
            begin = time.monotonic()
            try:
                self.client.set('/witness', str(begin).encode())
                self.last_begin = begin  # of a write that was confirmed
            except (KazooException, KazooTimeoutError):
                continue  # it is connecting again

    def writes(self, since: float, within: float) -> None:
        left = max(0.1, since + within - time.monotonic())
        wait_for('it writes again', lambda: self.last_begin > since, timeout=left)
        demand(self.lost == 0, 'its session was lost')

    def end(self) -> None:
        self.stopping.set()
        # Without a quorum its last write waits for ever; this ends it.
        disconnect(self.client)
        self.join(10)
