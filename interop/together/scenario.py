"""A company's cluster: three machines with systemd, the package, TLS, access control and two teams. It runs a Compose
project with PostgreSQL behind the ingress, Curator on a team's managed ensemble, Kubernetes on etcd's API, Spark, a
cron job and Prometheus. Under steady load it gets bad versions, renews its certificates, loses a machine, and is
restored from backups. After each step every workload is checked.

It begins with the previous release, and is upgraded while its containers, its ensemble and its ZooKeeper client work.
Then it uses more features (features.py), and its operators make the mistakes of test/system/mistakes.py.

h1, h2 and h3 begin the cluster, h4 replaces one of them, and h5 is the operator's. The images are those of
interop/company. Ends with 77 where it cannot run.
"""
import concurrent.futures
import functools
import json
import shutil
import sys
from typing import Any, Callable

from cluster import Failed
from features import COMPOSE, FEATURES, Published, operators_make_mistakes
from nodes import Node, main
from monitoring import Prometheus
from one_year import Host, Year
from three_machines import synod
from three_machines_clients import demand
from teams import Company, Cron, Kubernetes, Ledger, Load, Site, Spark, Web, Workload, eventually

COORDINATOR_SETTINGS = '''admin.serverPort=8081
synod.etcd.port=2379
synod.etcd.address=0.0.0.0
synod.etcd.certFile=/etc/synod/etcd/server.crt
synod.etcd.keyFile=/etc/synod/etcd/server.key
synod.etcd.trustedCaFile=/etc/synod/etcd/ca.crt
'''
ETCD_CERTIFICATES = '''mkdir /root/etcd; cd /root/etcd
new() { name=$1; shift; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$name \
  -keyout $name.key -out $name.crt "$@"; }
new ca
for name in server client; do new $name -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE \
  -addext subjectAltName=IP:10.0.0.1,IP:10.0.0.2,IP:10.0.0.3,IP:10.0.0.4,IP:10.0.0.5; done'''
VOLUMES = ('shop/db', 'shop/company/db', 'shop/company/redis', 'shop/company/backup')


class SecuredKubernetes(Kubernetes):
    def start(self) -> None:
        urls = ','.join(f'https://{node.address}:2379' for node in self.site.nodes)
        flags = ('--etcd-cafile=/etc/synod/etcd/ca.crt --etcd-certfile=/etc/synod/etcd/client.crt '
                 '--etcd-keyfile=/etc/synod/etcd/client.key')
        self.site.shell('olga', 'synod acl limit /kubernetes root=yes')
        self.node.shell(f'PATH=$PATH:/opt/kubernetes/bin /opt/examples/kubernetes/prepare {self.directory} '
                        f'"{urls} {flags}"; cd {self.directory}; '
                        f'sed -i "/user:/a\\    constraints: [[hostname, IS, {self.node}]]" '
                        'control-plane.yaml; synod apply control-plane.yaml')


class Together(Year):
    size = 5

    def __init__(self, hosts: list[Node], old: str, new: str) -> None:
        super().__init__([*hosts], old, new)
        self.check = self.story.check
        self.site = site = Site(self.desk, self.nodes)
        self.web, self.company, self.ledger, self.spark = Web(site), Company(site), Ledger(site), Spark(site)
        self.kubernetes, self.prometheus = SecuredKubernetes(site), Prometheus(site)
        self.published = Published(site)
        self.running: list[Workload] = []
        self.loads: list[Load] = []

    def at_once(self, checks: dict[str, Callable[[], Any]]) -> None:
        with concurrent.futures.ThreadPoolExecutor(len(checks)) as pool:
            list(pool.map(self.check, checks, checks.values()))

    def begin(self, *workloads: Workload) -> None:
        self.at_once({f'{type(one).__name__} starts': one.start for one in workloads})
        self.running += workloads

    def check_all(self, requests_may_fail: bool) -> None:
        checks = {f'{type(one).__name__} works': one.check for one in self.running}
        if self.ledger in self.running:
            checks['the teams are apart'] = self.site.teams_are_apart
        self.at_once({'the cluster is whole': lambda: eventually(self.all_is_well), **checks})
        for load in self.loads:
            self.check(f'the load on {load.host}', load.report, requests_may_fail)

    def configure(self, node: Host) -> None:
        """For Kubernetes, Prometheus and the ingress."""
        shutil.copytree(f'{self.desk.root}/root/etcd', f'{node.root}/etc/synod/etcd')
        node.write('/etc/synod/joined.cfg', node.read('/etc/synod/joined.cfg') + COORDINATOR_SETTINGS)
        node.shell('chown -R synod /etc/synod/etcd; systemctl restart synod-coordinator; '
                   'systemctl enable --now synod-ingress')

    @staticmethod
    def prepare_agent(node: Host, flags: str = '') -> None:
        node.shell('useradd --uid 2000 pay')  # Spark needs an account
        node.shell(f'echo SYNOD_AGENT_FLAGS=\\"{flags}\\" '
                   '>>/etc/synod/synod.conf; systemctl try-restart synod-agent')

    # ---- the steps

    def runs_the_old_release(self) -> None:
        self.begins_with_the_old_release()
        self.site.tokens['olga'] = Host.token
        self.story.machines = [*self.nodes]
        self.desk.shell(ETCD_CERTIFICATES)
        for node in self.nodes:
            self.prepare_agent(node)
            self.configure(node)
            self.story.whole(node)
        self.site.add_teams()
        self.site.shell('olga', 'synod acl limit /pay run_as=pay')
        self.begin(self.web, Cron(self.site), self.company, self.ledger, self.published)
        self.check_all(requests_may_fail=False)
        self.loads += [Load(self.site, 'www.example.com', '/'),
                       Load(self.site, 'shop.example.com', '/cgi-bin/order?item=load'),
                       Load(self.site, 'published', '/', Published.PORT)]

    def app_tasks(self) -> set[str]:
        tasks = json.loads(eventually(lambda: self.site.shell('olga', 'synod status --output=json')))['tasks']
        return {task['id'] for task in tasks
                if task['id'].startswith(('shop_', 'edge_')) and task['state'] == 'TASK_RUNNING'}

    def keeping_tasks(self, act: Callable[[], None]) -> None:
        before = self.app_tasks()
        act()
        demand(before, 'no task ran')
        # A new master lists a task once its agent is back. One that was replaced never returns.
        eventually(lambda: demand(not (changed := before ^ self.app_tasks()), f'tasks were replaced: {changed}'))

    def is_upgraded(self) -> None:
        def upgrade() -> None:
            for host in (self.desk, *self.nodes):
                self.site.upgrading = host
                host.install(self.new)
                self.all_is_well()
                self.web.check()
            self.site.upgrading = None
        self.keeping_tasks(upgrade)

    def uses_more_features(self) -> None:
        self.at_once({one.__name__.replace('_', ' '): functools.partial(one, self.site) for one in FEATURES})

    def restarts_what_the_old_release_started(self) -> None:
        self.at_once({'a published port sees its clients': self.published.restart,
                      'the ensemble gets the new release':
                          lambda: self.site.shell('pia', 'synod ensemble restart pay/zk'),
                      'the project keeps its volumes': lambda: self.site.shell(
                          'ann', f'cd company; {COMPOSE} down; {COMPOSE} up -d')})

    def suffers_mistakes(self) -> None:
        self.keeping_tasks(lambda: operators_make_mistakes(self.site, self.auth))

    def gets_all_workloads(self) -> None:
        self.begin(self.prometheus)
        self.kubernetes.node = next(node for node in self.nodes if node != self.node_of('shop_company_db'))
        self.begin(self.kubernetes, self.spark)

    def node_of(self, app: str) -> Host:
        tasks = json.loads(self.site.shell('olga', 'synod status --output=json'))['tasks']
        agents = [task['agent'] for task in tasks if task['id'].startswith(app) and task['state'] == 'TASK_RUNNING']
        return next((node for node in self.nodes if str(node) in agents), self.nodes[0])

    def gets_bad_versions(self) -> None:
        self.at_once({'a bad app is rolled back': self.web.bad_version,
                      'a bad Compose service is rolled back': self.company.bad_version})
        self.check('SynodDeploymentRolledBack fires', self.prometheus.fires, 'SynodDeploymentRolledBack')
        self.site.shell('ann', 'synod restart shop/web; synod restart shop/company/api')

    def back_up_volumes(self) -> None:
        self.saved_rows = self.database().rows()
        for app in VOLUMES:
            self.site.shell('olga', f'synod volume backup {app} {app.replace("/", "_")}.tar')

    def restore_volume(self, app: str) -> None:
        self.check(f'{app} is restored', self.site.shell, 'olga',
                   f'synod volume restore {app} {app.replace("/", "_")}.tar --yes')

    def loses_a_machine(self) -> None:
        """That of PostgreSQL."""
        self.back_up_volumes()
        lost = self.node_of('shop_company_db')
        apps = [app for app in VOLUMES if self.node_of(app.replace('/', '_') + '.') == lost]
        self.prometheus.tolerated |= {'SynodAppRestartingOften'}  # the workers exit while Redis is gone
        lost.lose_power()
        self.nodes.remove(lost)
        self.at_once({f'{type(one).__name__} works on two machines': one.check
                      for one in self.running if one not in (self.company, self.prometheus)})
        self.check('SynodServerDown fires', self.prometheus.fires, 'SynodServerDown')
        synod(self.nodes[0], 'node', 'remove', str(lost), '--lose-data', within=120)
        self.spare.install(self.new)
        self.prepare_agent(self.spare)
        self.join(self.spare)
        self.configure(self.spare)
        self.nodes.append(self.spare)
        for app in apps:
            self.restore_volume(app)
        self.prometheus.reload()
        self.check('the ensemble has replaced its member', eventually, lambda: demand(
            'Healthy' in (text := self.site.shell('pia', 'synod ensemble show pay/zk')) and
            self.spare.address in text, text))

    def is_restored_from_backups(self) -> None:
        """All machines are lost, and the operator's becomes the cluster."""
        desk, member = self.desk, self.nodes[0]
        self.back_up_volumes()
        member.shell('synod backup --config /var/lib/synod/agent/members/*/zoo.cfg --to /root/zk')
        shutil.copytree(f'{member.root}/root/zk', f'{desk.root}/root/zk')
        self.at_desk('cluster', 'backup', '/root/cluster.backup', '--auth', self.auth)
        self.end_witness()
        for node in self.nodes:
            node.lose_power()
        self.nodes[:] = [desk]
        self.prepare_agent(desk, '--resources=cpus:4')  # room for the work of three
        synod(desk, 'cluster', 'restore', '/root/cluster.backup', '--auth', self.auth, '--yes', within=60)
        synod(desk, 'acl', 'confirm', '--master=/var/lib/synod/master/master.sock')
        synod(desk, 'node', 'set', '--all-returned', within=60)
        self.configure(desk)
        eventually(lambda: self.site.shell('pia', 'synod stop pay/ledger'))
        self.kubernetes.node = desk
        self.at_once({'the ensemble is recovered': self.recover_ensemble,
                      'Kubernetes gets the new address': self.kubernetes.start,
                      'Spark gets the new address': self.spark.start})
        for app in VOLUMES:
            self.restore_volume(app)
        self.prometheus.reload()

    def recover_ensemble(self) -> None:
        self.desk.shell('cd /root; synod restore --from zk --to /root/D; '
                        'printf "dataDir=/root/D\\nclientPort=2281\\nclientPortAddress=127.0.0.1\\n" >D.cfg; '
                        'systemd-run --unit recovered synod coordinator /root/D.cfg')
        self.site.shell('pia', 'synod ensemble delete --wipe --force pay/zk; synod ensemble create pay/zk --members 1')
        connect = json.loads(self.site.shell('pia', 'synod ensemble show pay/zk -o json'))['connect']
        self.desk.shell(f'synod zk copy / --zk zk://127.0.0.1:2281 --to zk://{connect}; systemctl stop recovered')
        self.site.shell('pia', 'synod start pay/ledger')

    def step(self, step: Callable[[], None], requests_may_fail: bool = False) -> None:
        name = 'the cluster ' + step.__name__.replace('_', ' ')
        print(name, flush=True)
        self.check(name, step)
        if not self.running:
            raise Failed('the rest was not tried')
        self.check_all(requests_may_fail)

    def passes(self) -> None:
        self.step(self.runs_the_old_release)
        self.step(self.is_upgraded)
        self.step(self.uses_more_features)
        self.step(self.restarts_what_the_old_release_started, requests_may_fail=True)
        self.step(self.suffers_mistakes, requests_may_fail=True)  # in the partition
        self.step(self.gets_all_workloads)
        self.step(self.gets_bad_versions)
        self.step(self.renews_certificates)
        self.step(self.loses_a_machine, requests_may_fail=True)
        self.step(self.is_restored_from_backups, requests_may_fail=True)


if __name__ == '__main__':
    sys.exit(main(Together))
