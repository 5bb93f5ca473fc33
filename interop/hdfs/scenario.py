#!/usr/bin/env python3
"""HDFS chooses its active name node through three coordinators; the leading one falls, then the active name node."""
import base64
import hashlib
import json
import os
import shutil
import subprocess
import sys
import time
import urllib.error
import urllib.request

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '..'))
from ensemble import Users, Work, demand, free_ports, play  # noqa: E402

JAVA = ['java', '-Xmx160m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Djava.awt.headless=true',
        '-Djava.net.preferIPv4Stack=true', '--add-opens=java.base/java.lang=ALL-UNNAMED']
NAME_NODE = 'org.apache.hadoop.hdfs.server.namenode.NameNode'
CONTROLLER = 'org.apache.hadoop.hdfs.tools.DFSZKFailoverController'
DATA_NODE = 'org.apache.hadoop.hdfs.server.datanode.DataNode'
LOG4J = """log4j.rootLogger=INFO, out
log4j.appender.out=org.apache.log4j.ConsoleAppender
log4j.appender.out.layout=org.apache.log4j.PatternLayout
log4j.appender.out.layout.ConversionPattern=%d{ISO8601} %p %c{1}: %m%n
"""
STATUS = 'Hadoop:service=NameNode,name=NameNodeStatus'
# The controllers' nodes belong to a user of theirs.
USER = 'controllers:their word'


class Hdfs(Users):
    def start(self):
        ports = free_ports(9)
        self.web, self.data_web = ports[2:4], ports[7]
        digest = base64.b64encode(hashlib.sha1(USER.encode()).digest()).decode()
        settings = {
            'fs.defaultFS': 'hdfs://letters', 'dfs.nameservices': 'letters', 'dfs.ha.namenodes.letters': 'n1,n2',
            'ha.zookeeper.quorum': ','.join(self.zookeeper), 'ha.zookeeper.session-timeout.ms': '5000',
            'ha.zookeeper.auth': f'digest:{USER}', 'ha.zookeeper.acl': f'digest:{USER.split(":")[0]}:{digest}:rwcda',
            'dfs.ha.automatic-failover.enabled': 'true', 'dfs.ha.fencing.methods': 'shell(/bin/true)',
            'dfs.namenode.shared.edits.dir': f'file://{self.directory}/edits',
            'dfs.client.failover.proxy.provider.letters':
                'org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider',
            'dfs.datanode.data.dir': f'{self.directory}/blocks', 'dfs.datanode.address': f'127.0.0.1:{ports[6]}',
            'dfs.datanode.http.address': f'127.0.0.1:{ports[7]}', 'dfs.datanode.ipc.address': f'127.0.0.1:{ports[8]}',
            'dfs.replication': '1', 'dfs.permissions.enabled': 'false', 'dfs.namenode.safemode.extension': '0',
            'dfs.ha.tail-edits.period': '1s', 'dfs.heartbeat.interval': '1s', 'dfs.datanode.hostname': '127.0.0.1',
            'dfs.namenode.datanode.registration.ip-hostname-check': 'false'}
        for i in range(2):
            settings |= {f'dfs.namenode.rpc-address.letters.n{i + 1}': f'127.0.0.1:{ports[i]}',
                         f'dfs.namenode.http-address.letters.n{i + 1}': f'127.0.0.1:{ports[2 + i]}',
                         f'dfs.ha.zkfc.port.letters.n{i + 1}': f'{ports[4 + i]}'}
        for i in range(2):
            own = {'dfs.ha.namenode.id': f'n{i + 1}', 'dfs.namenode.name.dir': f'{self.directory}/names{i + 1}'}
            text = ''.join(f'<property><name>{key}</name><value>{value}</value></property>\n'
                           for key, value in (settings | own).items())
            for name in ('core-site.xml', 'hdfs-site.xml'):
                self.write(f'conf{i + 1}/{name}', f'<configuration>\n{text}</configuration>\n')
            self.write(f'conf{i + 1}/log4j.properties', LOG4J)
            for page in ('hdfs', 'datanode', 'static'):  # which the jars do not have, and the servers ask for
                os.makedirs(f'{self.directory}/conf{i + 1}/webapps/{page}')
        self.command(NAME_NODE, '-format', '-nonInteractive')
        shutil.copytree(f'{self.directory}/names1', f'{self.directory}/names2')
        self.command(CONTROLLER, '-formatZK', '-nonInteractive')
        for i in range(2):
            self.launch(f'name_node_{i + 1}', self.java(i, NAME_NODE))
        for i in range(2):
            self.launch(f'controller_{i + 1}', self.java(i, CONTROLLER))
        self.launch('data_node', self.java(0, DATA_NODE))

    def java(self, i, *words):
        return [*JAVA, '-cp', f'{self.directory}/conf{i + 1}:{os.environ["HADOOP_JARS"]}/*', *words]

    def command(self, *words):
        said = subprocess.run(self.java(0, *words), capture_output=True, text=True, timeout=120)
        demand(said.returncode == 0, f'{words} -> {said.returncode}: {said.stdout[-3000:]} {said.stderr[-3000:]}')
        return said.stdout

    def wait(self, timeout=240.0):
        def are_there():
            demand(all(process.poll() is None for process in self.processes), f'a server has ended{self.log_tails(20)}')
            return sorted(map(self.state, range(2))) == ['active', 'standby']
        self.wait_for('an active and a standby name node', are_there, timeout)

    def state(self, i):
        """active or standby, as name node i, from 0, says; '' if it does not answer."""
        try:
            with urllib.request.urlopen(f'http://127.0.0.1:{self.web[i]}/jmx?qry={STATUS}', timeout=5) as answer:
                beans = json.load(answer)['beans']
            return beans[0]['State'] if beans else ''
        except OSError:
            return ''

    def active(self):
        return next((i for i in range(2) if self.state(i) == 'active'), None)

    def put(self, i, path, data):
        """By WebHDFS: the name node tells where the data go. Returns when the file is closed."""
        class Stay(urllib.request.HTTPRedirectHandler):
            def redirect_request(self, *_):
                return None
        try:
            urllib.request.build_opener(Stay).open(urllib.request.Request(
                f'http://127.0.0.1:{self.web[i]}/webhdfs/v1{path}?op=CREATE&overwrite=true', method='PUT'), timeout=20)
        except urllib.error.HTTPError as answer:
            if answer.code != 307:
                raise
            with urllib.request.urlopen(urllib.request.Request(answer.headers['Location'], data, method='PUT'),
                                        timeout=20) as done:
                demand(done.status == 201, f'{path}: {done.status}')


class Writer(Work):
    """Puts one small file after the other to the active name node, and remembers those that were acknowledged."""

    def __init__(self, hdfs):
        super().__init__()
        self.hdfs, self.interruptions = hdfs, 0

    def write(self):
        i, last = self.hdfs.active(), time.monotonic()
        while not self.enough.wait(0.01):
            try:
                self.hdfs.put(i, f'/letters/{self.acknowledged}', b'%d\n' % self.acknowledged)
                self.acknowledged += 1
                self.slowest, last = max(self.slowest, time.monotonic() - last), time.monotonic()
            except OSError:
                self.interruptions += 1
                i = 1 - i

    def go_on(self, count):
        goal = self.acknowledged + count
        self.hdfs.wait_for(f'{count} more files', lambda: self.acknowledged >= goal, 90)


def run(ensemble, hdfs, kills):
    with Writer(hdfs) as writer:
        writer.go_on(50)
        calm, before, interruptions = writer.slowest_since(), hdfs.active(), writer.interruptions
        if kills:
            ensemble.kill_leader()
        # Longer than the controllers' sessions live without being renewed.
        at = time.monotonic()
        while time.monotonic() - at < 8:
            writer.go_on(10)
        demand(hdfs.active() == before and writer.interruptions == interruptions,
               f'{before} was active, {hdfs.active()} is; {writer.interruptions - interruptions} interruptions')
        print(f'   {"leading coordinator killed: " if kills else ""}the active name node stays; slowest file '
              f'{writer.slowest_since() * 1000:.0f} ms, {calm * 1000:.0f} ms before')
        hdfs.processes[before].kill()
        hdfs.processes[before].wait()
        hdfs.wait_for('the other name node is active', lambda: hdfs.state(1 - before) == 'active')
        writer.go_on(50)
        print(f'   the active name node killed: files go on after {writer.slowest_since():.1f} s')
        hdfs.relaunch(before)
        hdfs.wait_for('the old one is on standby', lambda: hdfs.state(before) == 'standby')
    # By the client that programs on the JVM have.
    there = hdfs.command('org.apache.hadoop.fs.FsShell', '-cat', '/letters/*').split()
    lost = {str(number) for number in range(writer.acknowledged)} - set(there)
    demand(not lost, f'of {writer.acknowledged} files {len(lost)} are lost: {sorted(lost)[:10]}')
    print(f'   {writer.acknowledged} files acknowledged, all there')


if __name__ == '__main__':
    sys.exit(play('hdfs', lambda ensemble: Hdfs(ensemble.addresses), run))
