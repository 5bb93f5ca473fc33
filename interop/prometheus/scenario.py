"""A real Prometheus scrapes every kind of server. No alert fires while the cluster is healthy, every query of the
dashboard returns data, and then every alert is made to fire by the fault that it describes.

The rules are the shipped ones without their `for`, which the unit tests of promtool cover.
"""
import base64
import contextlib
import json
import logging
import os
import shutil
import subprocess
import sys
import tempfile
import threading
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any

import yaml  # type: ignore[import]
from kazoo.client import KazooClient
from kazoo.exceptions import SystemZookeeperError

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, '../../test/system'))
from cluster import Cluster, Failed, wait_for  # noqa: E402
from names import leader  # noqa: E402
from ports import free_base_port  # noqa: E402
from servers import Server, demand, wait_until_served  # noqa: E402

MONITORING = os.path.join(HERE, '../../package/monitoring')
SYNOD = os.environ['SYNOD']
PATIENCE_SECONDS = 90
STATE_LIMIT = 4 << 20
ETCD_QUOTA = 1 << 20
OWN_MOUNTS = ['unshare', '--mount', *([] if os.getuid() == 0 else ['--map-root-user'])]
# Holds as many bytes as a file says.
BALLOON = '''exec /usr/bin/python3 -c "
import os, time
held = []
while True:
    if len(held) << 20 < int(open(os.environ['SIZE']).read() or 0): held.append(b'x' * (1 << 20))
    else: time.sleep(0.1)"'''


def call(address: str, path: str, method: str = 'GET', body: object = None,
         headers: dict[str, str] | None = None) -> tuple[int, str]:
    """Status and body; status 0 if nobody answers."""
    request = urllib.request.Request(f'http://{address}{path}', method=method,
                                     data=None if body is None else json.dumps(body).encode(),
                                     headers={'Content-Type': 'application/json', **(headers or {})})
    try:
        with urllib.request.urlopen(request, timeout=20) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except OSError:
        return 0, ''


def start(stack: contextlib.ExitStack, log: str, *command: str) -> subprocess.Popen[bytes]:
    process = subprocess.Popen(command, stderr=stack.enter_context(open(log, 'w')))
    stack.callback(process.wait)
    stack.callback(process.kill)
    return process


class Prometheus:
    def __init__(self, stack: contextlib.ExitStack, directory: str, address: str, targets: dict[str, list[str]],
                 certificate: str = ''):
        self.address = address
        self.fired: set[str] = set()
        with open(f'{MONITORING}/alerts.yml') as f:
            rules = yaml.safe_load(f)
        self.alerts: set[str] = set()
        for rule in (rule for group in rules['groups'] for rule in group['rules']):
            rule.pop('for', None)
            self.alerts.add(rule['alert'])
        files = dict.fromkeys(('ca_file', 'cert_file', 'key_file'), certificate)
        tls = {'scheme': 'https', 'tls_config': files} if certificate else {}
        config = {'global': {'scrape_interval': '1s', 'evaluation_interval': '1s'}, 'rule_files': ['rules.yml'],
                  'scrape_configs': [{'job_name': f'synod-{role}', 'static_configs': [{'targets': addresses}], **tls}
                                     for role, addresses in targets.items()]}
        for name, content in (('rules.yml', rules), ('prometheus.yml', config)):
            with open(f'{directory}/{name}', 'w') as f:
                yaml.safe_dump(content, f)
        start(stack, f'{directory}/prometheus.log', 'prometheus', f'--config.file={directory}/prometheus.yml',
              f'--storage.tsdb.path={directory}/tsdb', f'--web.listen-address={address}')

    def query(self, expression: str) -> list[Any]:
        status, text = call(self.address, '/api/v1/query?' + urllib.parse.urlencode({'query': expression}))
        demand(status in (0, 200, 503), f'{expression}: {status} {text}')
        return json.loads(text)['data']['result'] if status == 200 else []

    def wait(self, expression: str, meanwhile: Callable[[], object] = lambda: None) -> float:
        """The value of the first series, once there is one."""
        def look() -> list[Any]:
            meanwhile()
            return self.query(expression)
        return float(wait_for(expression, look, timeout=PATIENCE_SECONDS, interval=0.2)[0]['value'][1])

    def fires(self, alert: str, meanwhile: Callable[[], object] = lambda: None, **labels: str) -> None:
        selector = ''.join(f',{name}="{value}"' for name, value in labels.items())
        self.wait(f'ALERTS{{alertname="{alert}",alertstate="firing"{selector}}}', meanwhile)
        self.fired.add(alert)
        print(f' {alert} fires', flush=True)


def fill(client: KazooClient, parent: str) -> None:
    """Until not even an empty znode fits."""
    for size in (1_000_000, 100_000, 2_000, 0):
        with contextlib.suppress(SystemZookeeperError):
            for _ in range(100):
                client.retry(client.create, f'{parent}/n', bytes(size), sequence=True)


class Scenario:
    def __init__(self, stack: contextlib.ExitStack, directory: str):
        self.stack, self.directory = stack, directory
        base = free_base_port()
        self.coordinators = [
            Server(SYNOD, directory, base, n, 3, snapshots=100_000,
                   more=f'admin.serverPort={base + 30 + n}\nsynod.stateLimit={STATE_LIMIT}\n'
                        f'synod.etcd.port={base + 43 + n}\nsynod.etcd.quota={ETCD_QUOTA}\n') for n in (1, 2, 3)]
        self.etcd = f'127.0.0.1:{base + 44}'
        self.small = self.coordinators[2]
        self.small.front = [*OWN_MOUNTS, 'sh', '-c', 'mount -t tmpfs -o size=48m tmpfs "$0" && exec "$@"',
                            self.small.directory]
        for server in self.coordinators:
            stack.callback(server.kill)
            server.start()
        wait_until_served(self.coordinators)
        self.hosts = ','.join(server.client for server in self.coordinators)
        self.zk = f'zk://{self.hosts}/mesos'
        self.cluster = stack.enter_context(Cluster(SYNOD, zk=self.zk, masters=2, agents=1, services=2))
        self.ingress, self.spare_agent, ingress_metrics, own = (f'127.0.0.1:{base + n}' for n in (40, 41, 42, 43))
        start(stack, f'{directory}/ingress.log', SYNOD, 'ingress', f'--zk={self.zk}', '--ip=127.0.0.1',
              f'--port={base + 40}', f'--metrics_port={base + 42}')
        self.prometheus = Prometheus(stack, directory, own, {
            'coordinator': [f'127.0.0.1:{base + 30 + n}' for n in (1, 2, 3)],
            'master': self.cluster.addresses('master'), 'scheduler': self.cluster.addresses('services'),
            'agent': [*self.cluster.addresses('agent'), self.spare_agent], 'ingress': [ingress_metrics]})

    def send(self, method: str, path: str, body: object = None) -> None:
        def answered() -> object:
            answer = call(leader(self.cluster), path, method, body)  # the others redirect jobs
            return answer[0] not in (0, 307, 503) and answer
        status, text = wait_for(f'{method} {path}', answered, timeout=PATIENCE_SECONDS, interval=0.2)
        demand(status < 300, f'{method} {path}: {status} {text}')

    def put_app(self, name: str, cmd: str, **more: object) -> None:
        self.send('PUT', f'/v2/apps/{name}?force=true', {'id': f'/{name}', 'cmd': cmd, 'cpus': 0.01, 'mem': 64, **more})

    def run_job(self, name: str, cmd: str) -> None:
        self.send('POST', '/v1/jobs', {'id': name, 'run': {'cmd': cmd, 'cpus': 0.01, 'mem': 32, 'disk': 0}})
        self.send('POST', f'/v1/jobs/{name}/runs')

    def put_key(self, size: int) -> int:
        body = {'key': base64.b64encode(b'k').decode(), 'value': base64.b64encode(bytes(size)).decode()}
        return call(self.etcd, '/v3/kv/put', 'POST', body)[0]

    @contextlib.contextmanager
    def client(self) -> Iterator[Any]:
        client = KazooClient(hosts=self.hosts)
        client.start(timeout=PATIENCE_SECONDS)
        try:
            yield client
        finally:
            client.stop()
            client.close()

    def healthy(self) -> None:
        """Only the agent that has not been started yet is reported."""
        self.put_app('shop/web', 'exec /usr/bin/python3 -m http.server --bind 127.0.0.1 $PORT0',
                     labels={'ingress': 'web.example.com'}, portDefinitions=[{'port': 0}])
        self.run_job('good', 'true')
        self.prometheus.wait('synod_deployment_state{app="shop/web",state="succeeded"}')
        self.prometheus.wait('synod_job_last_success_timestamp_seconds{job_name="good"} > 0')
        self.prometheus.fires('SynodServerDown', instance=self.spare_agent)
        self.prometheus.wait('count(ALERTS{code!="DiskLow"}) == 1')  # the disk is the host's

    def dashboard(self) -> None:
        with open(f'{MONITORING}/grafana-dashboard.json') as f:
            dashboard = json.load(f)
        queries = [target['expr'] for panel in dashboard['panels'] for target in panel.get('targets', [])]
        demand(queries, 'the dashboard has no queries')
        demand(self.put_key(1) == 200, 'the first put through the etcd API has failed')
        with self.client() as client:
            def traffic() -> None:
                call(self.ingress, '/', headers={'Host': 'web.example.com'})
                client.set('/', client.get('/')[0])
            for app in ('.*', 'shop/web'):
                for query in queries:
                    query = query.replace('${app:pipe}', app).replace('$app', app).replace('$__rate_interval', '1m')
                    self.prometheus.wait(f'({query}) > -Inf', traffic)  # NaN is no data
        print(f' {len(queries)} queries of the dashboard return data', flush=True)

    def failing_workloads(self) -> None:
        self.put_app('crash', 'exit 3', backoffSeconds=0.2, backoffFactor=1, labels={'ingress': 'crash.example.com'},
                     portDefinitions=[{'port': 0}], healthChecks=[{'path': '/'}])
        never_healthy = {'portDefinitions': [{'port': 0}], 'healthChecks': [{'path': '/'}]}
        self.put_app('stuck', 'sleep 1000', **never_healthy)
        self.put_app('late', 'sleep 1000', **never_healthy, upgradeStrategy={'progressDeadlineSeconds': 2})
        self.put_app('shop/web', 'sleep 1000', **never_healthy,
                     upgradeStrategy={'progressDeadlineSeconds': 2, 'autoRevert': True})
        self.run_job('bad', 'exit 1')
        fires = self.prometheus.fires
        fires('SynodAppDown', app='stuck')
        fires('SynodAppInstancesMissing', app='stuck')
        fires('SynodDeploymentStuck', app='stuck')
        fires('SynodDeploymentFailed', app='late')
        fires('SynodDeploymentRolledBack', app='shop/web')
        fires('SynodJobFailed', job_name='bad')
        fires('SynodAppCrashLooping', app='crash')
        fires('SynodAppRestartingOften', app='crash')
        fires('SynodIngressErrors', lambda: call(self.ingress, '/', headers={'Host': 'crash.example.com'}), to='/crash')
        for name in ('crash', 'stuck', 'late'):
            self.send('DELETE', f'/v2/apps/{name}?force=true')

    def single_points_of_failure(self) -> None:
        self.put_app('pair', 'sleep 1000', instances=2)
        self.prometheus.fires('SynodAppOnOneNode', app='pair')
        self.send('DELETE', '/v2/apps/pair?force=true')
        self.coordinators[0].kill()
        self.prometheus.fires('SynodNodeLossNotSurvived', cause='control_plane')
        self.prometheus.fires('SynodConditionWarning', code='CoordinatorDown')
        self.coordinators[0].start()
        wait_until_served(self.coordinators)

    def scarce_resources(self) -> None:
        size = os.path.join(self.directory, 'size')
        with open(size, 'w') as f:
            self.put_app('balloon', BALLOON, mem=256, env={'SIZE': size},
                         cpus=round(0.91 * self.prometheus.wait('master_cpus_total > 0'), 2))
            self.prometheus.wait('synod_app_instances_ready{app="balloon"} == 1')
            used = self.prometheus.wait('synod_task_memory_bytes{name=~"balloon.*"} > 0')
            limit = self.prometheus.wait('synod_task_memory_limit_bytes{name=~"balloon.*"}')
            f.write(str(int(0.93 * limit - used)))
        self.prometheus.fires('SynodCapacityLow')
        self.prometheus.fires('SynodTaskMemoryNearLimit')
        self.send('DELETE', '/v2/apps/balloon?force=true')

    def failing_agent(self) -> None:
        """No disk is as large as its reserve."""
        agent = start(self.stack, f'{self.directory}/agent.log', SYNOD, 'agent', f'--master={self.zk}',
                      f'--work_dir={self.directory}/agent', f'--port={self.spare_agent.split(":")[1]}',
                      '--disk_reserve_mb=1000000000', '--dns_port=0', '--xds_port=0', '--service_ports=off',
                      '--launcher=posix')
        self.prometheus.fires('SynodAgentNotAcceptingTasks', instance=self.spare_agent)
        self.prometheus.wait('master_slaves_connected == 2')
        agent.kill()
        self.prometheus.fires('SynodAgentUnreachable')

    def elections(self) -> None:
        def restart_leader() -> None:
            leading = next((server for server in self.coordinators if server.leads()), None)
            if leading is not None:
                instance = f'127.0.0.1:{leading.peer_port + 20}'
                self.prometheus.wait(f'synod_elections{{instance="{instance}"}} > 0')
                leading.stop()
                leading.start()
                wait_for('its vote', leading.votes, timeout=PATIENCE_SECONDS)
                self.prometheus.wait(f'synod_elections{{instance="{instance}"}} == 0')
        self.prometheus.fires('SynodFrequentElections', restart_leader)

    def full_keyspace(self) -> None:
        """Each revision counts against the quota."""
        self.prometheus.fires('SynodEtcdNearQuota', lambda: self.put_key(ETCD_QUOTA // 20))
        self.prometheus.fires('SynodEtcdNoSpace', lambda: self.put_key(ETCD_QUOTA // 20))

    def full_coordinators(self) -> None:
        with self.client() as client:
            with open(f'/proc/{self.small.process.pid}/root{self.small.directory}/filler', 'wb', buffering=0) as f, \
                    contextlib.suppress(OSError):
                for _ in range(64):
                    f.write(bytes(1 << 20))
            client.create('/large')
            self.prometheus.fires('SynodCoordinatorDiskFull',
                                  lambda: client.retry(client.set, '/large', bytes(500_000)))
            self.small.kill()
            fill(client, '/large')
            self.prometheus.fires('SynodStateNearLimit')
            self.prometheus.fires('SynodConditionCritical', code='StateFull')
            # Masters have a reserve beyond the limit, which only their own znodes use up.
            client.create('/mesos.synod/large')
            fill(client, '/mesos.synod/large')
        weights = [{'role': f'role{n}', 'weight': 2} for n in range(100)]
        for master in self.cluster.addresses('master'):  # the leader does not answer while it cannot write
            threading.Thread(target=call, args=(master, '/weights', 'PUT', weights), daemon=True).start()
        self.prometheus.fires('SynodClusterStateWritesFailing')

    def no_quorum(self) -> None:
        self.coordinators[1].kill()
        self.prometheus.fires('SynodCoordinatorNotServing')
        self.prometheus.fires('SynodNoLeadingMaster')
        self.prometheus.fires('SynodNoLeadingScheduler')

    def upkeep(self) -> None:
        """In a second cluster, with TLS. The day since the backup is simulated by changing its record."""
        with contextlib.ExitStack() as stack:
            cluster = stack.enter_context(Cluster(SYNOD, coordinators=1, masters=1, agents=1, secure=True))
            tls = f'{cluster.directory}/tls'
            prometheus = Prometheus(stack, cluster.directory, f'127.0.0.1:{free_base_port()}',
                                    {'master': cluster.addresses('master')}, f'{tls}/client.pem')
            cluster.run('cluster', 'backup', f'{cluster.directory}/saved')
            prometheus.wait('synod_last_backup_timestamp_seconds')
            prometheus.wait('absent(ALERTS{alertname=~"SynodCertificate.*|SynodBackupOld"})')
            subprocess.run([SYNOD, 'tls', 'renew', 'server', '--days=10', '--dir', tls], check=True)
            prometheus.fires('SynodCertificateExpiring', name='server')
            cluster.run('tls', 'auto', '--lifetime=24h', '--dir', cluster.directory)
            prometheus.fires('SynodCertificateNotRenewed', name='server')
            with open(f'{tls}/registry') as f:
                login = f.read().removeprefix('zk://').split('@')[0]
            cluster.run('zk', 'set', '/mesos.rights/backup', '{"format":1,"at":1000}', f'--auth=digest:{login}')
            prometheus.fires('SynodBackupOld')
        self.prometheus.fired |= prometheus.fired

    def run(self) -> None:
        for step in (self.healthy, self.dashboard, self.failing_workloads, self.scarce_resources, self.failing_agent,
                     self.single_points_of_failure, self.elections, self.full_keyspace, self.full_coordinators,
                     self.no_quorum, self.upkeep):
            step()
        silent = self.prometheus.alerts - self.prometheus.fired
        demand(not silent, f'no step makes these fire: {sorted(silent)}')


def main() -> int:
    logging.basicConfig(level=logging.CRITICAL)
    if subprocess.run([*OWN_MOUNTS, 'true'], capture_output=True).returncode != 0:
        print('prometheus: skipped: a full disk needs root or user namespaces', file=sys.stderr)
        return 77
    directory = tempfile.mkdtemp(prefix='synod_prometheus_')
    try:
        with contextlib.ExitStack() as stack:
            Scenario(stack, directory).run()
    except Failed as failure:
        print(f'prometheus: FAILED: {failure}\nkept: {directory}', file=sys.stderr)
        return 1
    shutil.rmtree(directory)
    return 0


if __name__ == '__main__':
    sys.exit(main())
