#!/usr/bin/env python3
"""libmesos.so under unchanged programs of Java: every call of a driver, then Spark, whose leading master falls."""
import json
import os
import signal
import ssl
import subprocess
import sys
import time
import urllib.error
import urllib.request
from typing import Any

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, '..'), os.path.join(HERE, '../mesos-framework')]
from ensemble import Coordinators, Failed, demand, free_ports  # noqa: E402
from resource_manager import ResourceManager, get, wait_for  # noqa: E402

JAVA = '-XX:+UseSerialGC -XX:TieredStopAtLevel=1'
SPARK_HEARTBEAT_TIMEOUT = 120
SPARK_ENVIRONMENT = {'SPARK_LOCAL_IP': '127.0.0.1', 'JAVA_HOME': os.environ['SPARK_JAVA_HOME']}
EXECUTOR_ENVIRONMENT = {'spark.executorEnv.PYTHONPATH': os.environ['PYTHONPATH'],
                        'spark.executorEnv.JAVA_HOME': os.environ['SPARK_JAVA_HOME']}


class Cluster(ResourceManager):
    """With room for Spark's executors."""
    room = 'cpus:2;mem:2048'

    def frameworks(self, which: str) -> list[dict[str, Any]]:
        """`frameworks` or `completed_frameworks` of the leading master."""
        status, body = get(self.leader() or self.masters[0], '/frameworks')
        return json.loads(body)[which] if status == 200 else []


class Guarded(Cluster):
    """A framework proves its principal to its masters, by a secret."""
    secret = 'only-for-this-test'

    def __enter__(self) -> 'Guarded':
        known = os.path.join(self.directory, 'credentials.json')
        with open(known, 'w', encoding='utf-8') as out:
            json.dump({'credentials': [{'principal': 'spark', 'secret': self.secret}]}, out)
        self.master_flags = (f'--credentials={known}', '--authenticate_frameworks=true')
        super().__enter__()
        return self


class Certified(Cluster):
    """Whoever speaks to its masters shows a certificate."""

    def __enter__(self) -> 'Certified':
        files = os.path.join(self.directory, 'tls')
        subprocess.run([self.synod, 'tls', 'init', '127.0.0.1', '--dir', files], check=True, capture_output=True)
        self.client = os.path.join(files, 'client.pem')
        self.master_flags = self.agent_flags = (f'--tls={files}/127.0.0.1.pem',)
        self.context = ssl.create_default_context(cafile=os.path.join(files, 'authority.pem'))
        self.context.load_cert_chain(self.client)
        super().__enter__()
        return self

    def ask(self, path: str) -> Any:
        """What the first master answers that leads; None: none does."""
        for address in self.masters:
            try:
                with urllib.request.urlopen(f'https://{address}{path}', timeout=5, context=self.context) as answer:
                    return json.load(answer)
            except OSError:
                continue
        return None

    def cluster(self) -> Any:
        return self.ask('/synod/v1/cluster')

    def frameworks(self, which: str) -> list[dict[str, Any]]:
        return (self.ask('/frameworks') or {which: []})[which]


def run_check(manager: Cluster) -> None:
    """Every call of a scheduler's driver, and what it answers."""
    classes = os.path.join(manager.directory, 'classes')
    jar = os.environ['MESOS_JAR']
    subprocess.run(['javac', '-nowarn', '-cp', jar, '-d', classes, os.path.join(HERE, 'Check.java')], check=True)
    path = os.path.join(manager.directory, 'check.log')
    java = ['java', '-XX:+UseSerialGC', '-Xcheck:jni', '-cp', f'{jar}:{classes}', 'Check', manager.zk]
    with open(path, 'wb') as log:
        code = subprocess.run(java, stdout=log, stderr=subprocess.STDOUT, timeout=120).returncode
    with open(path, errors='replace') as log:
        said = log.read()
    if code != 0 or 'native method' in said:
        raise Failed(f'the check of all calls ended with {code}:\n{said}')
    print('   all calls of a scheduler\'s driver are answered as Mesos answers them')


class Spark:
    """A program that counts on Spark's executors until it is told that it is enough."""

    def __init__(self, manager: Cluster, name: str, **settings: str) -> None:
        self.manager, self.name = manager, name
        self.enough = os.path.join(manager.directory, f'{name}.enough')
        self.log = os.path.join(manager.directory, f'{name}.log')
        options = {'spark.mesos.executor.home': os.environ['SPARK_HOME'], 'spark.ui.enabled': 'false',
                   'spark.executor.extraJavaOptions': JAVA, 'spark.executor.memory': '500m',
                   'spark.mesos.executor.memoryOverhead': '100', **EXECUTOR_ENVIRONMENT, **settings}
        command = [os.path.join(os.environ['SPARK_HOME'], 'bin/spark-submit'), '--master', f'mesos://{manager.zk}',
                   '--name', name, '--driver-memory', '512m', '--driver-java-options', JAVA]
        for key, value in options.items():
            command += ['--conf', f'{key}={value}']
        environment = os.environ | SPARK_ENVIRONMENT
        if isinstance(manager, Certified):
            environment['SYNOD_TLS'] = manager.client
        with open(self.log, 'wb') as log:
            command += [os.path.join(HERE, '../spark/job.py'), self.enough]
            self.process = subprocess.Popen(command, env=environment, cwd=manager.directory, stdout=log,
                                            stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL)
        manager.processes[name] = self.process

    def rounds(self) -> int:
        with open(self.log, errors='replace') as log:
            return sum(line.startswith('round ') for line in log)

    def go_on(self, count: int) -> None:
        goal = self.rounds() + count
        wait_for(f'{self.name}: {count} more rounds',
                 lambda: self.rounds() >= goal or self.process.poll() is not None, 240)
        demand(self.process.poll() is None, f'{self.name} ended with {self.process.poll()}')

    def finish(self) -> None:
        with open(self.enough, 'w'):
            pass
        code = self.process.wait(timeout=60)
        demand(code == 0, f'{self.name} ended with {code}')
        wait_for(f'{self.name} gone from the masters',
                 lambda: any(one['name'] == self.name for one in self.manager.frameworks('completed_frameworks')), 30)


def run_spark(manager: Cluster) -> None:
    """One executor for the whole program; the leading master falls, and the next one is found."""
    job = Spark(manager, 'coarse')
    job.go_on(3)
    manager.kill_leader()
    wait_for('the framework with another master',
             lambda: any(one['name'] == 'coarse' and one['active'] for one in manager.frameworks('frameworks')))
    job.go_on(3)
    job.finish()
    print(f'   Spark counted {job.rounds()} rounds, its leading master killed meanwhile')


def run_lost_machine(_manager: Cluster) -> None:
    """The leading master and the executor's machine are lost together, so no master knows Spark's task."""
    with Coordinators(1) as servers, Cluster(servers.addresses, agents=2) as manager:
        job = Spark(manager, 'lost', **{'spark.cores.max': '1'})
        job.go_on(2)
        task, = wait_for('the executor', lambda: [one for one in manager.cluster()['tasks'] if one.get('pid')])
        address, = (one['address'] for one in manager.cluster()['agents'] if one['id'] == task['agent_id'])
        number = manager.agents.index(address)
        agent = manager.processes[f'agent_{number + 1}']
        with open(f'/proc/{task["pid"]}/stat', encoding='utf-8') as stat:
            executor = int(stat.read().rpartition(')')[2].split()[1])
        # Like a machine without power, they close no connection. The last is the task's process group.
        frozen = (agent.pid, executor, -task['pid'])
        try:
            for pid in frozen:
                os.kill(pid, signal.SIGSTOP)
            manager.kill_leader()
            started = time.monotonic()
            job.go_on(2)
            seconds = time.monotonic() - started
        finally:
            for pid in frozen:
                os.kill(pid, signal.SIGCONT)
        demand(seconds < SPARK_HEARTBEAT_TIMEOUT, f'Spark waited {seconds:.0f} s, for its own timeout')
        job.finish()
    print(f'   Spark continued {seconds:.0f} s after its executor and the leading master were lost')


def run_fine_grained(manager: Cluster) -> None:
    """A task of Mesos for each of Spark's, on an executor in Java that has a driver of its own."""
    job = Spark(manager, 'fine', **{'spark.mesos.coarse': 'false', 'spark.mesos.mesosExecutor.cores': '0.5'})
    job.go_on(3)
    job.finish()
    print(f'   Spark counted {job.rounds()} rounds by tasks of their own')


def run_guarded(_manager: Cluster) -> None:
    """Spark proves its principal by its own settings, and is refused with a wrong secret."""
    with Coordinators(1) as servers, Guarded(servers.addresses, masters=1, agents=1) as manager:
        stranger = Spark(manager, 'stranger', **{'spark.mesos.principal': 'spark', 'spark.mesos.secret': 'wrong'})
        job = Spark(manager, 'guarded', **{'spark.mesos.principal': 'spark', 'spark.mesos.secret': manager.secret})
        job.go_on(2)
        demand([one['name'] for one in manager.frameworks('frameworks')] == ['guarded'], 'a wrong secret was taken')
        demand(not stranger.rounds(), 'the stranger counted')
        job.finish()
    print('   Spark proved its principal by a secret, and was refused with a wrong one')


def run_certified(_manager: Cluster) -> None:
    """SYNOD_TLS names the certificate that libmesos.so shows."""
    with Coordinators(1) as servers, Certified(servers.addresses, masters=1, agents=1) as manager:
        job = Spark(manager, 'certified')
        job.go_on(2)
        job.finish()
    print('   Spark spoke TLS, and showed a certificate')


class Dispatcher:
    """Spark's own, to which programs are handed: their drivers run on the cluster as well."""

    def __init__(self, manager: Cluster) -> None:
        self.manager = manager
        port, page = free_ports(2)
        self.address = f'127.0.0.1:{port}'
        home = os.environ['SPARK_HOME']
        command = [os.path.join(home, 'bin/spark-class'), 'org.apache.spark.deploy.mesos.MesosClusterDispatcher',
                   '--master', f'mesos://{manager.zk}', '--host', '127.0.0.1', '--port', str(port),
                   '--webui-port', str(page), '--name', 'dispatcher']
        with open(os.path.join(manager.directory, 'dispatcher.log'), 'wb') as log:
            self.process = subprocess.Popen(command, cwd=manager.directory, stdout=log, stderr=subprocess.STDOUT,
                                            env=os.environ | SPARK_ENVIRONMENT)
        manager.processes['dispatcher'] = self.process

    def ask(self, method: str, path: str, body: Any = None) -> Any:
        request = urllib.request.Request(f'http://{self.address}/v1/submissions/{path}', method=method,
                                         data=None if body is None else json.dumps(body).encode(),
                                         headers={'Content-Type': 'application/json'})
        try:
            with urllib.request.urlopen(request, timeout=20) as answer:
                return json.load(answer)
        except urllib.error.HTTPError as refused:
            raise Failed(f'the dispatcher answers {refused.code}: {refused.read().decode()}') from refused
        except OSError:
            return None


def run_dispatcher(manager: Cluster) -> None:
    """A program in cluster mode: the dispatcher's driver is a task, and brings executors of its own."""
    dispatcher = Dispatcher(manager)
    wait_for('the dispatcher among the frameworks',
             lambda: any(one['name'] == 'dispatcher' and one['active'] for one in manager.frameworks('frameworks')))
    home = os.environ['SPARK_HOME']
    program = os.path.abspath(os.path.join(HERE, '../spark/job.py'))
    settings = {'spark.app.name': 'handed-over', 'spark.master': f'mesos://{manager.zk}', 'spark.driver.memory': '512m',
                'spark.driver.cores': '0.5', 'spark.mesos.executor.home': home, 'spark.executor.memory': '500m',
                'spark.mesos.executor.memoryOverhead': '100', 'spark.ui.enabled': 'false',
                'spark.driver.extraJavaOptions': JAVA, 'spark.executor.extraJavaOptions': JAVA,
                **EXECUTOR_ENVIRONMENT}
    told = wait_for('the submission', lambda: dispatcher.ask('POST', 'create', {
        'action': 'CreateSubmissionRequest', 'clientSparkVersion': '3.5.10', 'appArgs': [program],
        'appResource': f'file://{program}', 'mainClass': '', 'sparkProperties': settings,
        'environmentVariables': {**SPARK_ENVIRONMENT, 'PYTHONPATH': os.environ['PYTHONPATH'],
                                 'PYSPARK_PYTHON': os.environ['PYSPARK_PYTHON']}}))
    demand(told and told['success'], f'the submission: {told}')
    state = wait_for('the driver to end', lambda: (
        lambda status: status if status and status.get('driverState') in ('FINISHED', 'FAILED', 'ERROR', 'KILLED')
        else None)(dispatcher.ask('GET', f'status/{told["submissionId"]}')), 180)
    demand(state['driverState'] == 'FINISHED', f'the driver: {state}')
    print('   a program in cluster mode was finished by a driver on the cluster')


def main() -> int:
    parts = {'check': run_check, 'spark': run_spark, 'fine': run_fine_grained, 'dispatcher': run_dispatcher,
             'guarded': run_guarded, 'certified': run_certified, 'lost': run_lost_machine}
    try:
        with Coordinators(1) as servers, Cluster(servers.addresses, agents=1) as manager:
            for name in sys.argv[1:] or list(parts):
                parts[name](manager)
    except Failed as failure:
        print(f'jvm: {failure}', file=sys.stderr)
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
