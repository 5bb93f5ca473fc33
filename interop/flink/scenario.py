#!/usr/bin/env python3
"""A session cluster of Flink, whose task managers are tasks of ours, counts words; then the leading master falls."""
import collections
import glob
import json
import os
import shutil
import signal
import subprocess
import sys
import time
import urllib.request
from typing import Any

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, '..'), os.path.join(HERE, '../mesos-framework')]
from ensemble import Coordinators, Failed, demand, free_ports  # noqa: E402
from resource_manager import ResourceManager, get, wait_for  # noqa: E402

NAME = 'counting'
TEXT = os.path.join(HERE, '../../docs/compatibility-mesos.md')
# Flink 1.13 is older than Java 17 and looks into classes that this one closes.
JAVA = ' '.join(['-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Djava.net.preferIPv4Stack=true',
                 '--add-exports=java.base/sun.net.util=ALL-UNNAMED',
                 *(f'--add-opens=java.base/{package}=ALL-UNNAMED' for package in (
                     'java.lang', 'java.lang.reflect', 'java.net', 'java.nio', 'java.text', 'java.time', 'java.util',
                     'java.util.concurrent', 'sun.nio.ch'))])


class Cluster(ResourceManager):
    """With room for two task managers on one agent: Flink takes agents with the same name of a host for one."""
    room = 'cpus:2;mem:2400'

    def framework(self, which: str = 'frameworks') -> dict[str, Any]:
        """Flink, as the leading master shows it; {}: not among `frameworks` or `completed_frameworks`."""
        status, body = get(self.leader() or self.masters[0], '/frameworks')
        found = json.loads(body)[which] if status == 200 else []
        return next((one for one in found if one['name'] == NAME), {})

    def task_managers(self) -> set[str]:
        """The running tasks of Flink."""
        return {task['id'] for task in self.framework().get('tasks', []) if task['state'] == 'TASK_RUNNING'}


class Flink:
    """A session cluster, started and used by Flink's own scripts."""

    def __init__(self, manager: Cluster) -> None:
        self.manager = manager
        self.home = os.environ['FLINK_HOME']
        self.conf = os.path.join(manager.directory, 'conf')
        self.page, rpc, blobs, files = free_ports(4)
        shutil.copytree(os.path.join(self.home, 'conf'), self.conf)
        settings = {
            'mesos.master': manager.zk, 'mesos.resourcemanager.framework.name': NAME,
            'mesos.resourcemanager.artifactserver.port': files, 'mesos.resourcemanager.tasks.cpus': 1,
            'jobmanager.rpc.address': '127.0.0.1', 'jobmanager.bind-host': '127.0.0.1', 'jobmanager.rpc.port': rpc,
            'rest.address': '127.0.0.1', 'rest.bind-address': '127.0.0.1', 'rest.port': self.page,
            'blob.server.port': blobs, 'taskmanager.bind-host': '127.0.0.1',
            'jobmanager.memory.process.size': '1024m', 'taskmanager.memory.process.size': '1024m',
            'taskmanager.memory.managed.size': '64m', 'taskmanager.numberOfTaskSlots': 1,
            # The first task manager is to be seen when the second one comes.
            'resourcemanager.taskmanager-timeout': 600000, 'env.java.opts': JAVA,
            'containerized.taskmanager.env.JAVA_HOME': os.environ['JAVA_HOME'],
            'env.log.dir': manager.directory, 'io.tmp.dirs': manager.directory}
        with open(os.path.join(self.conf, 'flink-conf.yaml'), 'w', encoding='utf-8') as out:
            out.writelines(f'{key}: {value}\n' for key, value in settings.items())
        self.environment = {**os.environ, 'FLINK_CONF_DIR': self.conf}
        with open(os.path.join(manager.directory, 'flink.log'), 'wb') as log:
            # The script that starts a session passes JVM_ARGS on, not env.java.opts.
            self.process = subprocess.Popen(
                [os.path.join(self.home, 'bin/mesos-appmaster.sh')], env={**self.environment, 'JVM_ARGS': JAVA},
                stdout=log, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL, cwd=manager.directory,
                start_new_session=True)

    def __enter__(self) -> 'Flink':
        return self

    def __exit__(self, *_: object) -> None:
        # Java is a child of the script, which would end without it.
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()

    def compile(self) -> str:
        """Count.java as a jar."""
        classes = os.path.join(self.manager.directory, 'classes')
        jar = os.path.join(self.manager.directory, 'count.jar')
        library, = glob.glob(os.path.join(self.home, 'lib/flink-dist_*.jar'))
        source = os.path.join(HERE, 'Count.java')
        subprocess.run(['javac', '-nowarn', '-cp', library, '-d', classes, source], check=True)
        subprocess.run(['jar', '--create', '--file', jar, '-C', classes, '.'], check=True)
        return jar

    def count(self, jar: str, parallel: int) -> None:
        """Runs the job on as many task managers, and compares what it counted with what Python counts."""
        out = subprocess.run([os.path.join(self.home, 'bin/flink'), 'run', '--parallelism', str(parallel),
                              '--class', 'Count', jar, TEXT],
                             env=self.environment, capture_output=True, text=True, timeout=100)
        demand(out.returncode == 0, f'flink run ended with {out.returncode}: {out.stdout[-2000:]}{out.stderr[-2000:]}')
        lines = [line.split(' ', 2) for line in out.stdout.splitlines() if line.startswith('count ')]
        with open(TEXT, encoding='utf-8') as text:
            expected = collections.Counter(text.read().split())
        counted = {word: int(times) for _, times, word in lines}
        demand(len(lines) == len(counted) and counted == expected,
               f'Flink gave {len(lines)} counts, Python {len(expected)}: {counted.items() ^ expected.items()}')

    def end(self) -> None:
        """As its page ends a session."""
        request = urllib.request.Request(f'http://127.0.0.1:{self.page}/cluster', method='DELETE')
        with urllib.request.urlopen(request, timeout=20):
            pass
        code = self.process.wait(timeout=60)
        demand(code == 0, f'Flink ended with {code}')


def run(manager: Cluster, flink: Flink) -> None:
    jar = flink.compile()
    wait_for('Flink among the frameworks',
             lambda: manager.framework().get('active') or flink.process.poll() is not None)
    demand(flink.process.poll() is None, f'Flink ended with {flink.process.poll()}')
    wait_for('the page of Flink', lambda: get(f'127.0.0.1:{flink.page}', '/overview')[0] == 200)
    at = time.monotonic()
    flink.count(jar, 1)
    first = manager.task_managers()
    demand(len(first) == 1, f'not one task manager, but {first}')
    print(f'   Flink started a task manager and counted words in {time.monotonic() - at:.0f} s')

    manager.kill_leader()
    wait_for('Flink with the other master', lambda: manager.framework().get('active'))
    at = time.monotonic()
    flink.count(jar, 2)
    both = manager.task_managers()
    demand(len(both) == 2 and first < both, f'the task managers were {first}, are {both}')
    print(f'   the leading master killed: Flink started one more and counted in {time.monotonic() - at:.0f} s')

    flink.end()
    wait_for('the end of Flink with the master', lambda: manager.framework('completed_frameworks'), 30)


def main() -> int:
    try:
        with Coordinators(1) as servers, Cluster(servers.addresses, agents=1) as manager, \
                Flink(manager) as flink:
            run(manager, flink)
    except (Failed, subprocess.SubprocessError) as failure:
        print(f'flink: {failure}', file=sys.stderr)
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
