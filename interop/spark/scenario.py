#!/usr/bin/env python3
"""Spark's masters on three coordinators: the leading one falls and nobody notices, then the leading master."""
import json
import os
import sys
import time
import urllib.request

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '..'))
from ensemble import Users, demand, free_ports, play  # noqa: E402

HERE = os.path.dirname(os.path.abspath(__file__))
JAVA = '-XX:+UseSerialGC -XX:TieredStopAtLevel=1'


class Spark(Users):
    def start(self):
        ports = free_ports(6)
        self.masters, self.web = ports[:2], ports[2:4]
        self.url = 'spark://' + ','.join(f'127.0.0.1:{port}' for port in self.masters)
        recovery = {'recoveryMode': 'ZOOKEEPER', 'zookeeper.url': ','.join(self.zookeeper), 'zookeeper.dir': '/letters'}
        options = ' '.join(f'-Dspark.deploy.{key}={value}' for key, value in recovery.items())
        self.environment = {**os.environ, 'SPARK_LOCAL_IP': '127.0.0.1', 'SPARK_DAEMON_MEMORY': '256m',
                            'SPARK_DAEMON_JAVA_OPTS': f'{JAVA} {options}'}
        for i in range(2):
            self.run(f'master_{i + 1}', 'spark-class', 'org.apache.spark.deploy.master.Master', '--host', '127.0.0.1',
                     '--port', f'{self.masters[i]}', '--webui-port', f'{self.web[i]}')
        self.run('worker', 'spark-class', 'org.apache.spark.deploy.worker.Worker', '--host', '127.0.0.1',
                 '--port', f'{ports[4]}', '--webui-port', f'{ports[5]}', '--cores', '2', '--memory', '1200m',
                 '--work-dir', f'{self.directory}/work', self.url)

    def run(self, name, command, *arguments):
        self.launch(name, [f'{os.environ["SPARK_HOME"]}/bin/{command}', *arguments], env=self.environment,
                    cwd=self.directory)
        return self.processes[-1]

    def wait(self, timeout=240.0):
        self.wait_for('a master with a worker', lambda: self.workers() == 1, timeout)

    def state(self, i):
        """What master i, from 0, tells; {} if it does not answer."""
        try:
            with urllib.request.urlopen(f'http://127.0.0.1:{self.web[i]}/json/', timeout=5) as answer:
                return json.load(answer)
        except OSError:
            return {}

    def leader(self):
        return next((i for i in range(2) if self.state(i).get('status') == 'ALIVE'), None)

    def workers(self):
        leader = self.leader()
        return None if leader is None else self.state(leader)['aliveworkers']

    def submit(self, name):
        """A program that goes on until it is told to end."""
        return self.run(name, 'spark-submit', '--master', self.url, '--driver-memory', '512m',
                        '--executor-memory', '500m', '--total-executor-cores', '1', '--driver-java-options', JAVA,
                        '--conf', f'spark.executor.extraJavaOptions={JAVA}', '--conf', 'spark.ui.enabled=false',
                        '--name', name, f'{HERE}/job.py', f'{self.directory}/enough')

    def rounds(self, name):
        with open(f'{self.directory}/{name}.log', errors='replace') as f:
            return sum(line.startswith('round ') for line in f)

    def go_on(self, name, count):
        goal = self.rounds(name) + count
        self.wait_for(f'{name}: {count} more rounds', lambda: self.rounds(name) >= goal, 120)


def run(ensemble, spark, kills):
    first = spark.submit('first')
    spark.go_on('first', 3)
    leader = spark.leader()
    killed = ensemble.addresses[ensemble.kill_leader()] if kills else None
    # Longer than sessions live without being renewed.
    at = time.monotonic()
    while time.monotonic() - at < 12:
        spark.go_on('first', 1)
    spark.wait_for('a master with a worker', lambda: spark.workers() == 1)
    stays = spark.leader() == leader
    # Curator, which Spark uses, gives up leadership when its own connection breaks; then the master ends.
    demand(stays or killed in spark.zookeeper, f'master {leader} led, {spark.leader()} does')
    print(f'   {"leading coordinator killed: " if kills else ""}the leading master {"stays" if stays else "gives way"}')
    if not stays:
        spark.relaunch(leader)
        leader = 1 - leader
    spark.wait_for('the other master waits', lambda: spark.state(1 - leader).get('status') == 'STANDBY')

    spark.processes[leader].kill()
    spark.processes[leader].wait()
    at = time.monotonic()
    spark.wait_for('the other master leads', lambda: spark.leader() == 1 - leader, 90)
    state = spark.state(1 - leader)
    demand(state['aliveworkers'] == 1 and [app['name'] for app in state['activeapps']] == ['first'],
           f'the new master knows {state["workers"]} and {state["activeapps"]}')
    print(f'   the leading master killed: the other one has its worker and program after {time.monotonic() - at:.1f} s')
    second = spark.submit('second')
    spark.go_on('second', 1)
    spark.go_on('first', 1)
    spark.write('enough', '')
    for name, program in (('first', first), ('second', second)):
        demand(program.wait(timeout=60) == 0, f'{name} ended with {program.returncode}{spark.log_tails(20)}')
    print(f'   both programs counted to the end: {spark.rounds("first")} and {spark.rounds("second")} rounds')


if __name__ == '__main__':
    # With the followers: the fall of the leader must not reach it.
    sys.exit(play('spark', lambda ensemble: Spark(ensemble.followers()), run))
