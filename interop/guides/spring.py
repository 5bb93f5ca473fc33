"""docs/spring-cloud.md as printed. Calls continue while a node with an instance of the called service loses power."""
import json
import pathlib
import subprocess
import sys
import tempfile
import time

from java_image import all_run_java, java_image
from machines import sandbox
from machines.checks import Checks, demand, eventually
from machines.clients import Client, fetch
from machines.machine import Machine
from machines.manual.page import Page
from machines.rig import Rig
from machines.software import SOURCES

HOST = 'shop.example.com'
OUTAGE_MAX = 10  # the session timeout of the example


def push_image(rig: Rig) -> None:
    jars = [*SOURCES.glob('build/interop-spring/*.jar'), *SOURCES.glob('build/interop-guides/spring-retry*')]
    with tempfile.TemporaryDirectory() as classes:
        subprocess.run(['javac', '-parameters', '-cp', ':'.join(map(str, jars)), '-d', classes,
                        SOURCES / 'interop/spring/App.java'], check=True)
        files = {f'/app/{jar.name}': f'file:{jar}' for jar in jars}
        files['/app/callers/App.class'] = f'file:{classes}/callers/App.class'
        command = 'java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx200m -cp /app:/app/* callers.App'
        rig.registry.push('example/shop', 'latest', java_image(files, Cmd=command.split()))


def nodes_of(rig: Rig, service: str) -> list[Machine]:
    def runs(pid: int) -> bool:
        try:
            return f'SPRING_APPLICATION_NAME={service}\0'.encode() in pathlib.Path(f'/proc/{pid}/environ').read_bytes()
        except OSError:
            return False
    return [node for node in rig.nodes if any(map(runs, node.pids()))]


def calls_continue(rig: Rig) -> None:
    def listed() -> set[str]:
        return {one['host'] for one in json.loads(fetch(entry, HOST, '/found/stock'))}
    lost = nodes_of(rig, 'stock')[-1]
    entry = next(node for node in rig.nodes if node is not lost)
    eventually(lambda: demand(len(listed()) == 2, 'not two instances'))
    before = listed()
    client = Client(lambda _: demand(fetch(entry, HOST, '/call/stock', timeout=10) == 'spring', 'another answer'), 0.25)
    eventually(lambda: client.works(0))
    begin = time.monotonic()
    lost.lose_power()
    eventually(lambda: demand(len(now := listed()) == 2 and now != before, f'listed: {now}'), 400, 2)
    replaced = time.monotonic()
    eventually(lambda: client.works(replaced))
    client.stop()
    times = [begin, *sorted(at for at in client.acknowledged.values() if at > begin)]
    outage = max(after - earlier for earlier, after in zip(times, times[1:]))
    print(f'            {len(client.errors)} of {len(client.errors) + len(times) - 1} calls failed, '
          f'{outage:.1f} s without one, replaced after {replaced - begin:.0f} s')
    demand(outage < OUTAGE_MAX, f'{outage:.1f} s without a call: {client.errors[-3:]}')


def test(rig: Rig, check: Checks) -> None:
    page = Page('spring-cloud')
    push_image(rig)
    rig.up(control=3)
    rig.laptop.write('/home/ann/examples/spring/shop.yaml', (SOURCES / 'examples/spring/shop.yaml').read_text())
    rig.laptop.shell(page.command('synod apply'), 'ann', timeout=600)
    check('front calls stock', lambda: demand(
        eventually(lambda: rig.laptop.shell(page.command('curl'), 'ann')).startswith('spring'), 'another answer'))
    check('all run on Java 25', all_run_java, 25, (pid for node in rig.nodes for pid in node.pids()), 4)
    check('calls continue while a node loses power', calls_continue, rig)
    check('all commands ran', page.is_done)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
