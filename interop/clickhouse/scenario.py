#!/usr/bin/env python3
"""Two ClickHouse servers replicate a table through three coordinators: blocks, merges, changes, common statements."""
import os
import sys
import time
import urllib.error
import urllib.parse
import urllib.request

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '..'))
from ensemble import Failed, Users, Work, demand, free_ports, play, wait_for  # noqa: E402

USERS = """<yandex>
<profiles><default/></profiles>
<users><default><password></password><networks><ip>127.0.0.1</ip></networks>
<profile>default</profile><quota>default</quota></default></users>
<quotas><default/></quotas>
</yandex>"""
TABLE = """CREATE TABLE {0} ON CLUSTER both (day Date, number UInt64, word String)
ENGINE = ReplicatedMergeTree('/clickhouse/tables/{0}', '{{replica}}') PARTITION BY day ORDER BY number"""


class ClickHouse(Users):
    def start(self):
        ports = free_ports(6)
        self.addresses = [f'127.0.0.1:{port}' for port in ports[:2]]
        hosts = ''.join('<node><host>{}</host><port>{}</port></node>'.format(*address.split(':'))
                        for address in self.zookeeper)
        replicas = ''.join(f'<replica><host>127.0.0.1</host><port>{port}</port></replica>' for port in ports[2:4])
        self.write('users.xml', USERS)
        for i in range(2):
            home = f'{self.directory}/{i + 1}'
            config = self.write(f'{i + 1}/config.xml', f"""<yandex>
<logger><level>debug</level><console>1</console></logger>
<listen_host>127.0.0.1</listen_host><http_port>{ports[i]}</http_port><tcp_port>{ports[2 + i]}</tcp_port>
<interserver_http_host>127.0.0.1</interserver_http_host><interserver_http_port>{ports[4 + i]}</interserver_http_port>
<path>{home}/data/</path><tmp_path>{home}/tmp/</tmp_path><users_config>{self.directory}/users.xml</users_config>
<default_profile>default</default_profile><default_database>default</default_database><timezone>UTC</timezone>
<mark_cache_size>67108864</mark_cache_size>
<zookeeper>{hosts}<session_timeout_ms>10000</session_timeout_ms></zookeeper>
<remote_servers><both><shard><internal_replication>true</internal_replication>{replicas}</shard></both></remote_servers>
<macros><replica>server{i + 1}</replica></macros>
<distributed_ddl><path>/clickhouse/task_queue/ddl</path></distributed_ddl>
</yandex>""")
            self.launch(f'clickhouse_{i + 1}', [os.environ['CLICKHOUSE'], f'--config-file={config}'], cwd=home,
                        env={**os.environ, 'LD_LIBRARY_PATH': os.environ['CLICKHOUSE_LIBRARIES']})

    def wait(self, timeout=60.0):
        for i in range(2):
            def answers(i=i):
                demand(self.processes[i].poll() is None, f'a server has ended{self.log_tails(20)}')
                with open(f'{self.directory}/clickhouse_{i + 1}.log', errors='replace') as f:
                    log = f.read()
                # This release falls over a common statement that comes while it dials the coordination service.
                return 'Ready for connections' in log and 'DDLWorker: Waiting a watch' in log
            wait_for('ClickHouse answers', answers, timeout)

    def ask(self, i, statement):
        """The answer of server i, from 0. What it refuses raises Failed with its words."""
        request = urllib.request.Request(f'http://{self.addresses[i]}/', data=statement.encode())
        try:
            with urllib.request.urlopen(request, timeout=120) as answer:
                return answer.read().decode().strip()
        except urllib.error.HTTPError as error:
            raise Failed(f'server {i + 1}: {statement[:100]}: {error.read().decode()[:2000]}') from error

    def both_say(self, statement, expected):
        wait_for(f'both answer {expected} to {statement}',
                 lambda: all(self.ask(i, statement) == expected for i in range(2)))


class Writer(Work):
    """Writes blocks to both servers in turn, one after the other."""

    def __init__(self, servers):
        super().__init__()
        self.servers, self.errors = servers, []

    def write(self):
        try:
            while not self.enough.is_set():
                at, i = time.monotonic(), self.acknowledged
                self.servers.ask(i % 2, f"INSERT INTO events VALUES ('2026-01-0{1 + i % 3}', {i}, 'w{i}')")
                self.acknowledged += 1
                self.slowest = max(self.slowest, time.monotonic() - at)
        except (Failed, OSError) as error:
            self.errors.append(str(error))

    def go_on(self, count):
        goal = self.acknowledged + count
        wait_for(f'{count} more blocks', lambda: self.errors or self.acknowledged >= goal, 120)
        demand(not self.errors, f'a block was refused: {self.errors}')


def sessions(servers):
    """Who owns the nodes by which the replicas say that they live."""
    return [servers.ask(0, f"SELECT ephemeralOwner FROM system.zookeeper WHERE name = 'is_active' AND "
                           f"path = '/clickhouse/tables/events/replicas/server{i}'") for i in (1, 2)]


def run(ensemble, servers, kills):
    servers.ask(0, TABLE.format('events'))
    with Writer(servers) as writer:
        writer.go_on(40)
        calm, before = writer.slowest_since(), sessions(servers)
        if kills:
            ensemble.kill_leader()
        servers.ask(1, TABLE.format('letters'))
        writer.go_on(40)
        now = sessions(servers)
        demand(now == before and all(before), f'sessions were {before}, are {now}')
        print(f'   {"leading coordinator killed: " if kills else ""}sessions stay; slowest insert '
              f'{writer.slowest_since() * 1000:.0f} ms, {calm * 1000:.0f} ms before')
    demand(not writer.errors, f'a block was refused: {writer.errors}')
    count = writer.acknowledged
    servers.both_say('SELECT count(), sum(number) FROM events', f'{count}\t{count * (count - 1) // 2}')
    # The same block again is known by its sum in the tree, and left out.
    servers.ask(0, "INSERT INTO events VALUES ('2026-01-01', 0, 'w0')")
    servers.ask(1, 'ALTER TABLE events ON CLUSTER both ADD COLUMN more UInt8 DEFAULT 7')
    servers.both_say('SELECT count(), sum(more) FROM events', f'{count}\t{7 * count}')
    servers.ask(1, 'OPTIMIZE TABLE events FINAL')
    servers.ask(0, 'ALTER TABLE events DELETE WHERE number % 2 = 0')
    servers.both_say('SELECT count() FROM events', str(count // 2))
    servers.ask(0, 'DROP TABLE events ON CLUSTER both')
    left = servers.ask(0, "SELECT count() FROM system.zookeeper WHERE path = '/clickhouse/tables' AND name = 'events'")
    demand(left == '0', 'the table is dropped and its nodes are there')
    print(f'   {count} blocks on both servers; merged, changed and dropped')


if __name__ == '__main__':
    # With the followers. This release does not get over the loss of its own connection: its replicas refuse or forget
    # an ALTER for minutes, with Apache's servers, too ("Cannot enqueue replicated DDL query").
    sys.exit(play('clickhouse', lambda ensemble: ClickHouse(ensemble.followers()), run))
