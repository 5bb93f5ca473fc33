#!/usr/bin/env python3
"""HBase on three coordinators: the leading one falls while rows are written, then the active master."""
import logging
import os
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '..'))
from ensemble import Failed, Users, Work, demand, free_ports, play  # noqa: E402
from kazoo.exceptions import NoNodeError  # noqa: E402
from tree import Tree  # noqa: E402

JAVA = ['java', '-Xmx256m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Djava.awt.headless=true',
        '-Djava.net.preferIPv4Stack=true',
        *(f'--add-opens=java.base/{package}=ALL-UNNAMED' for package in (
            'java.lang', 'java.lang.reflect', 'java.math', 'java.net', 'java.nio', 'java.util', 'java.util.concurrent',
            'java.util.concurrent.atomic', 'jdk.internal.ref', 'sun.nio.ch')),
        *(f'--add-exports=java.base/{package}=ALL-UNNAMED' for package in (
            'jdk.internal.misc', 'sun.net.dns', 'sun.net.util'))]
LOG4J = """log4j.rootLogger=INFO, out
log4j.appender.out=org.apache.log4j.ConsoleAppender
log4j.appender.out.target=System.err
log4j.appender.out.layout=org.apache.log4j.PatternLayout
log4j.appender.out.layout.ConversionPattern=%d{ISO8601} %p %c{1}: %m%n
"""


HERE = os.path.dirname(os.path.abspath(__file__))


class Client:
    """Client.java, which does one line of text after the other."""

    def __init__(self, hbase, name):
        self.log = open(f'{hbase.directory}/{name}.log', 'wb')
        self.process = subprocess.Popen(hbase.java(0, f'{HERE}/Client.java'), stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, stderr=self.log, text=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.stdin.close()
        self.process.wait()
        self.log.close()

    def ask(self, *words):
        """What the client says that it has done; what HBase refuses raises Failed."""
        self.process.stdin.write(' '.join(words) + '\n')
        self.process.stdin.flush()
        answer = self.process.stdout.readline().split(maxsplit=1)
        demand(answer and answer[0] == 'done', f'{words}: {answer}')
        return answer[1:]


class HBase(Users):
    """Two masters and a region server."""

    def start(self):
        ports = free_ports(3)
        self.masters = ports[:2]
        settings = {
            'hbase.cluster.distributed': 'true', 'hbase.rootdir': f'file://{self.directory}/tables',
            'hbase.tmp.dir': f'{self.directory}/tmp', 'hbase.unsafe.stream.capability.enforce': 'false',
            'hbase.wal.provider': 'filesystem', 'hbase.zookeeper.quorum': ','.join(self.zookeeper),
            'zookeeper.session.timeout': '6000', 'zookeeper.znode.parent': '/letters',
            # Clients ask the coordination service where things are, not the masters.
            'hbase.client.registry.impl': 'org.apache.hadoop.hbase.client.ZKConnectionRegistry',
            'hbase.master.hostname': '127.0.0.1', 'hbase.regionserver.hostname': '127.0.0.1',
            'hbase.master.ipc.address': '127.0.0.1', 'hbase.regionserver.ipc.address': '127.0.0.1',
            'hbase.regionserver.port': f'{ports[2]}', 'hbase.master.info.port': '-1',
            'hbase.regionserver.info.port': '-1', 'hbase.regionserver.handler.count': '5',
            'hbase.master.handler.count': '5'}
        for i in range(2):
            text = ''.join(f'<property><name>{key}</name><value>{value}</value></property>\n'
                           for key, value in (settings | {'hbase.master.port': f'{ports[i]}'}).items())
            self.write(f'conf{i + 1}/hbase-site.xml', f'<configuration>\n{text}</configuration>\n')
            self.write(f'conf{i + 1}/log4j.properties', LOG4J)
        for i in range(2):
            self.launch(f'master_{i + 1}', self.java(i, 'org.apache.hadoop.hbase.master.HMaster', 'start'))
        self.launch('region_server', self.java(0, 'org.apache.hadoop.hbase.regionserver.HRegionServer', 'start'))

    def java(self, i, *words):
        return [*JAVA, '-cp', f'{self.directory}/conf{i + 1}:{os.environ["HBASE_JARS"]}/*', *words]

    def wait(self, timeout=180.0):
        """Clients wait themselves until HBase serves."""


class Sessions(Tree):
    """What HBase keeps in the coordination service."""

    def owner(self, path):
        try:
            return self.get(path)[1].ephemeralOwner
        except NoNodeError:
            return None

    def sessions(self):
        """Of the active master and of the region server."""
        servers = self.client.retry(self.client.get_children, '/letters/rs')
        return self.owner('/letters/master'), {name: self.owner(f'/letters/rs/{name}') for name in servers}

    def has_masters(self):
        return self.owner('/letters/master') and self.waiting_masters()

    def waiting_masters(self):
        """The ports of the masters that do not lead."""
        try:
            names = self.client.retry(self.client.get_children, '/letters/backup-masters')
        except NoNodeError:
            names = []
        return [int(name.split(',')[1]) for name in names]


class Writer(Work):
    """Writes row after row and remembers those that were acknowledged."""

    def __init__(self, hbase, client):
        super().__init__()
        self.hbase, self.client, self.errors = hbase, client, []

    def write(self):
        try:
            while not self.enough.wait(0.005):
                at, i = time.monotonic(), self.acknowledged
                self.client.ask('put', 'first', f'row{i}', f'{i}')
                self.acknowledged += 1
                self.slowest = max(self.slowest, time.monotonic() - at)
        except (Failed, OSError) as error:
            self.errors.append(str(error))

    def go_on(self, count):
        goal = self.acknowledged + count
        self.hbase.wait_for(f'{count} more rows', lambda: self.errors or self.acknowledged >= goal, 90)
        demand(not self.errors, f'a row was refused: {self.errors}')


def run(ensemble, hbase, kills):
    with Sessions(ensemble.addresses) as tree, Client(hbase, 'operator') as operator, Client(hbase, 'writer') as client:
        hbase.wait_for('a master leads and the other one waits', tree.has_masters, 180)
        operator.ask('table', 'first')
        with Writer(hbase, client) as writer:
            writer.go_on(100)
            calm, before = writer.slowest_since(), tree.sessions()
            if kills:
                ensemble.kill_leader()
            operator.ask('table', 'second')
            # Longer than sessions live without being renewed.
            at = time.monotonic()
            while time.monotonic() - at < 8:
                writer.go_on(20)
            demand(tree.sessions() == before, f'sessions were {before}, are {tree.sessions()}')
            print(f'   {"leading coordinator killed: " if kills else ""}sessions stay; slowest row '
                  f'{writer.slowest_since() * 1000:.0f} ms, {calm * 1000:.0f} ms before')
            active, = [i for i in range(2) if hbase.masters[i] not in tree.waiting_masters()]
            hbase.processes[active].kill()
            hbase.processes[active].wait()
            at = time.monotonic()
            operator.ask('table', 'third')
            demand(tree.sessions()[0] not in (None, before[0]), 'no other master is active')
            print(f'   the active master killed: the other one makes a table after {time.monotonic() - at:.1f} s')
            writer.go_on(100)
        rows, = operator.ask('count', 'first')
    demand(int(rows) == writer.acknowledged, f'{writer.acknowledged} rows acknowledged, {rows} there')
    print(f'   {writer.acknowledged} rows acknowledged, all there')


if __name__ == '__main__':
    logging.getLogger('kazoo').setLevel(logging.CRITICAL)
    sys.exit(play('hbase', lambda ensemble: HBase(ensemble.addresses), run))
