"""The workloads of two teams. The `check` of each demands new work, and that no earlier work is lost."""
import http.client
import json
import re
import shlex
import threading
import time
from typing import Any, Callable, TypeVar

from cluster import Failed
from one_year import Host
from three_machines_clients import demand

T = TypeVar('T')
PATIENCE = 90
JAVA = '-XX:+UseSerialGC -XX:TieredStopAtLevel=1'
SPARK_PROGRAM = '''import time
from pyspark import SparkContext
context = SparkContext()
while True:
    print('sum', context.parallelize(range(1000), 2).sum(), 'at', int(time.time()), flush=True)
    time.sleep(3)
'''


def eventually(attempt: Callable[[], T], patience: float = PATIENCE) -> T:
    """The first result without a failure, or the last failure."""
    deadline = time.monotonic() + patience
    while True:
        try:
            return attempt()
        except (Failed, OSError, http.client.HTTPException) as error:
            if time.monotonic() > deadline:
                raise Failed(str(error)[-1500:]) from None
        time.sleep(1)


class Site:
    """Where people type. olga is the administrator; ann is in the team shop, and pia in pay."""
    home = '/root'
    tls = '/root/tls'
    ingress_port = 80
    upgrading: Host | None = None  # the package restarts its ingress

    def __init__(self, desk: Host, nodes: list[Host]) -> None:
        self.desk, self.nodes = desk, nodes
        self.tokens: dict[str, str] = {}

    def address(self, node: Host) -> str:
        return node.address

    def command(self, user: str, script: str) -> list[str]:
        script = re.sub(r'\bsynod (exec|(?!tls client)[^;]*?(?= -- |;|$))', rf'\g<0> --master {self.nodes[0].address}',
                        script)
        return ['env', '-C', '/root', f'SYNOD_TOKEN={self.tokens[user]}', 'SYNOD_TLS=/root/tls/authority.pem',
                'sh', '-ec', script]

    def attempt(self, user: str, script: str) -> tuple[int, str]:
        out = self.desk.run(*self.command(user, script), timeout=200)
        return out.returncode, out.stdout + out.stderr

    def shell(self, user: str, script: str) -> str:
        code, text = self.attempt(user, script)
        demand(code == 0, f'{user}$ {script[:200]} -> {code}\n{text[-2000:]}')
        return text

    def apply(self, user: str, app: dict[str, Any]) -> None:
        name = app['id'].replace('/', '_') + '.json'
        self.desk.write(f'{self.home}/{name}', json.dumps(app))
        self.shell(user, f'synod apply {name}')

    def add_teams(self) -> None:
        for user, team in ('ann', 'shop'), ('pia', 'pay'):
            self.shell('olga', f'synod user add {user} --groups {team}; synod rights grant @{team} enter /{team}')
            self.tokens[user] = self.new_token(user)

    def new_token(self, user: str) -> str:
        return re.findall(r'synod_\S+', self.shell('olga', f'synod token new {user} --for 30d'))[0]

    def get(self, node: Host, host: str, path: str, port: int = 0) -> str:
        """Through that node's ingress, or at a published port."""
        connection = http.client.HTTPConnection(node.address, port or self.ingress_port, timeout=10)
        try:
            connection.request('GET', path, headers={'Host': host})
            response = connection.getresponse()
            demand(response.status == 200, f'{host}{path} at {node}: {response.status}')
            return response.read().decode().strip()
        finally:
            connection.close()

    def fresh_lines(self, user: str, name: str, pattern: str) -> list[str]:
        """The pattern's group in each log line, once a line ends with a time after now."""
        now = time.time()

        def read() -> list[str]:
            text = self.shell(user, f'synod logs {name}')
            found = re.findall(pattern + r' at (\d+)', text)
            demand(found and int(found[-1][1]) > now, f'{name} does no new work:\n{text[-1200:]}')
            return [value for value, _ in found]
        return eventually(read)

    def teams_are_apart(self) -> None:
        for user, owner, other, app in ('ann', 'pia', 'pay', 'pay/ledger'), ('pia', 'ann', 'shop', 'shop/web'):
            text = self.shell(user, 'synod ps; synod job ls; synod ensemble list; synod secret ls')
            demand(not re.search(rf'\b{other}[/._]', text), f'{user} sees:\n{text}')
            for script in f'logs {app}', f'inspect {app}', f'exec {app}.1 -- true':
                eventually(lambda: self.shell(owner, f'synod {script}'))
                demand(self.attempt(user, f'synod {script}')[0] != 0, f'{user} may {script}')


class Load(threading.Thread):
    """Four requests a second, through each node in turn."""

    def __init__(self, site: Site, host: str, path: str, port: int = 0) -> None:
        super().__init__(daemon=True)
        self.site, self.host, self.path, self.port = site, host, path, port
        self.sent = self.refused = 0
        self.errors: list[str] = []
        self.start()

    def run(self) -> None:
        while True:
            time.sleep(0.25)
            self.sent += 1
            try:
                self.send()
            except (Failed, OSError, http.client.HTTPException) as error:
                self.errors.append(str(error))

    def send(self) -> None:
        """An ingress that restarts may refuse connections, which any load balancer retries. It may do nothing worse."""
        nodes, upgrading = [*self.site.nodes], self.site.upgrading
        node = nodes[self.sent % len(nodes)]
        try:
            self.site.get(node, self.host, self.path, self.port)
        except ConnectionRefusedError:
            if self.port or node != upgrading:
                raise
            self.refused += 1
            self.site.get(nodes[(self.sent + 1) % len(nodes)], self.host, self.path)

    def report(self, may_fail: bool) -> str:
        sent, errors, self.sent, self.errors = self.sent, self.errors, 0, []
        refused, self.refused = self.refused, 0
        text = f'{len(errors)} of {sent} requests failed' + (f', and {refused} went to another node' if refused else '')
        demand(may_fail or not errors, f'{text}: {sorted(set(errors))}')
        return text


class Workload:
    def __init__(self, site: Site) -> None:
        self.site = site

    def start(self) -> None:
        raise NotImplementedError

    def check(self) -> None:
        raise NotImplementedError


class Web(Workload):
    GOOD = 'echo shop >index.html; exec python3 -m http.server $PORT0'

    def start(self, command: str = GOOD) -> None:
        strategy = {} if command == self.GOOD else {'progressDeadlineSeconds': 10, 'autoRevert': True}
        self.site.apply('ann', {
            'id': '/shop/web', 'cmd': command, 'cpus': 0.05, 'mem': 64, 'instances': 2,
            'portDefinitions': [{'port': 0, 'name': 'http'}], 'labels': {'ingress': 'www.example.com'},
            'healthChecks': [{'protocol': 'MESOS_HTTP', 'path': '/', 'intervalSeconds': 2}],
            'upgradeStrategy': strategy})

    def check(self) -> None:
        for node in self.site.nodes:
            eventually(lambda: demand(self.site.get(node, 'www.example.com', '/') == 'shop', 'another page'))

    def bad_version(self) -> None:
        try:
            self.start('exec sleep 1000')
        except Failed:
            eventually(lambda: demand('http.server' in self.site.shell('ann', 'synod inspect shop/web'), 'no rollback'))
        else:
            raise Failed('apply reports success')


class Cron(Workload):
    def start(self) -> None:
        self.site.shell('pia', "synod job run pay.tick --cron '@every 5s' -- 'echo tick at $(date +%s)'")

    def check(self) -> None:
        self.site.fresh_lines('pia', 'pay.tick', '(tick)')


class Company(Workload):
    """examples/company behind the ingress. An order counts as acknowledged once PostgreSQL has shown it."""
    APPLY = 'DB_PASSWORD=swordfish synod apply --spread --group /shop/company company'
    OVERRIDE = ('services: {nginx: {labels: {ingress: shop.example.com}}, '
                'api: {healthcheck: {test: [CMD, nc, 127.0.0.1, "8000", -e, "true"], interval: 5s}, '
                'deploy: {update_config: {failure_action: rollback, order: start-first}}}}')
    BAD = 'services: {api: {command: "false"}}'

    def __init__(self, site: Site) -> None:
        super().__init__(site)
        self.stored: set[str] = set()

    def start(self) -> None:
        self.site.shell('olga', 'synod acl limit /shop root=yes ports=8000')
        self.site.shell('ann', 'rm -rf company; cp -r /opt/examples/company .; '
                        f'echo {shlex.quote(self.OVERRIDE)} >company/compose.override.yaml; {self.APPLY}')

    def check(self) -> None:
        item = f'item-{time.time_ns()}'

        def order() -> set[str]:
            self.site.get(self.site.nodes[-1], 'shop.example.com', f'/cgi-bin/order?item={item}')
            rows = self.site.shell('ann', 'synod exec shop/company/db -- psql -U postgres company '
                                   '-Atc "select item from orders"').split()
            demand(item in rows, 'the order is not stored')
            return set(rows)
        rows = eventually(order)
        demand(self.stored <= rows, f'lost orders: {self.stored - rows}')
        self.stored = rows

    def bad_version(self) -> None:
        code, text = self.site.attempt('ann', f'echo {shlex.quote(self.BAD)} >bad.yaml; {self.APPLY}/compose.yaml '
                                       'company/compose.override.yaml bad.yaml')
        demand(code != 0 and 'roll' in text, f'apply -> {code}: {text}')


class Ledger(Workload):
    """Curator on the team's managed ensemble."""
    members = 3
    last = 0

    def address(self) -> str:
        return 'zk.pay.synod:2181'

    def start(self) -> None:
        self.site.shell('pia', f'synod ensemble create pay/zk --members {self.members}')
        self.site.apply('pia', {'id': '/pay/ledger', 'cpus': 0.05, 'mem': 256, 'cmd':
                                f'exec java {JAVA} -Xmx64m -cp "/opt/classes:/opt/spark/deps/jars/*" '
                                f'Ledger {self.address()}'})

    def check(self) -> None:
        values = [int(value) for value in self.site.fresh_lines('pia', 'pay/ledger', r'acknowledged (\d+)')]
        demand(values == sorted(set(values)) and values[-1] > self.last, f'after {self.last} came {values}')
        self.last = values[-1]


class Spark(Workload):
    """The driver is an app of the team, and its executors have the team's role."""

    def start(self) -> None:
        master = 'zk://' + ','.join(f'{self.site.address(node)}:2181' for node in self.site.nodes) + '/mesos'
        path = '/opt/spark:/opt/spark/lib/py4j-0.10.9.7-src.zip'
        settings = {'mesos.executor.home': '/opt/spark/deps', 'mesos.role': 'pay', 'ui.enabled': 'false',
                    'cores.max': '1', 'executor.memory': '500m', 'mesos.executor.memoryOverhead': '200',
                    'executor.extraJavaOptions': JAVA, 'executorEnv.PYTHONPATH': path}
        flags = ' '.join(shlex.quote(f'--conf=spark.{key}={value}') for key, value in settings.items())
        self.site.shell('olga', f'synod acl grant spark change /pay; test -e {self.site.tls}/spark.pem || '
                        f'synod tls client spark --dir {self.site.tls}')
        self.site.shell('pia', f'synod secret set /pay/spark-certificate <{self.site.tls}/spark.pem')
        self.site.apply('pia', {
            'id': '/pay/spark', 'cpus': 0.1, 'mem': 1024, 'secrets': {'pem': {'source': '/pay/spark-certificate'}},
            'env': {'PEM': {'secret': 'pem'}, 'PROGRAM': SPARK_PROGRAM, 'PYTHONPATH': path,
                    'SPARK_HOME': '/opt/spark/deps', 'MESOS_NATIVE_JAVA_LIBRARY': '/usr/lib/synod/libmesos.so'},
            'cmd': 'umask 077; echo "$PEM" >spark.pem; echo "$PROGRAM" >job.py; '
                   'SYNOD_TLS=$PWD/spark.pem exec $SPARK_HOME/bin/spark-submit '
                   f'--master "mesos://{master}?tls=$PWD/spark.pem" '
                   f'--driver-memory 512m --driver-java-options "{JAVA}" {flags} job.py'})

    def check(self) -> None:
        demand(set(self.site.fresh_lines('pia', 'pay/spark', r'sum (\d+)')) == {'499500'}, 'a wrong sum')


class Kubernetes(Workload):
    """examples/kubernetes. The controller manager must answer each new Deployment with a ReplicaSet."""
    directory = '/srv/kubernetes'

    def __init__(self, site: Site) -> None:
        super().__init__(site)
        self.node = site.nodes[0]
        self.created: set[str] = set()

    def ask(self, path: str, body: Any = None) -> Any:
        data = f'--json {shlex.quote(json.dumps(body))}' if body else ''
        return json.loads(self.node.shell(
            f'cd {self.directory}; curl -sS --fail-with-body -m 15 --cacert server.crt {data} '
            f'-H "Authorization: Bearer $(cut -d, -f1 tokens)" https://127.0.0.1:6443/apis/apps/v1/{path}'))

    def check(self) -> None:
        def create() -> str:
            name = f'd{time.time_ns()}'
            self.ask('namespaces/default/deployments', {'metadata': {'name': name}, 'spec': {
                'selector': {'matchLabels': {'app': name}}, 'template': {
                    'metadata': {'labels': {'app': name}}, 'spec': {'containers': [{'name': 'a', 'image': 'a'}]}}}})
            return name

        def all_are_there() -> None:
            found = {one['metadata']['labels']['app'] for one in self.ask('replicasets')['items']}
            demand(self.created <= found, f'no ReplicaSet for {self.created - found}')
        self.created.add(eventually(create))
        eventually(all_are_there)
