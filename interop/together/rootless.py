"""The workloads of scenario.py once more as a user without root, on one machine: `synod up --secure`, access control
and two teams. The Compose project needs containers, and must be rejected clearly. The cluster gets a bad version, and
is stopped and started. Ends with 77 where it cannot run."""
import concurrent.futures
import json
import re
import sys
from typing import Any, Callable

from nodes import Node, main
from one_year import Host
from teams import Company, Cron, Kubernetes, Ledger, Site, Spark, Web, eventually
from three_machines_clients import Checks, demand


class Laptop(Site):
    home = '/home/nobody'
    tls = f'{home}/.synod/tls'
    ingress_port = 8800

    def address(self, node: Host) -> str:
        return '127.0.0.1'

    def command(self, user: str, script: str) -> list[str]:
        token = [f'SYNOD_TOKEN={self.tokens[user]}'] if user in self.tokens else []
        return ['setpriv', '--reuid=nobody', '--regid=nogroup', '--clear-groups', 'env', '-C', self.home,
                f'HOME={self.home}', *token, 'sh', '-ec', script]


class LocalLedger(Ledger):
    members = 1

    def address(self) -> str:
        """Tasks resolve no names without root."""
        return str(json.loads(self.site.shell('pia', 'synod ensemble show pay/zk -o json'))['connect'])


class LocalKubernetes(Kubernetes):
    directory = f'{Laptop.home}/kubernetes'

    def start(self) -> None:
        processes = json.loads(self.site.shell('olga', 'cat .synod/cluster.json'))['processes']
        urls = ','.join(process['etcd'] for process in processes if 'etcd' in process)
        tls = self.site.tls
        flags = f'--etcd-cafile={tls}/authority.pem --etcd-certfile={tls}/client.pem --etcd-keyfile={tls}/client.pem'
        self.site.shell('olga', 'synod acl limit /kubernetes run_as=nobody; PATH=$PATH:/opt/kubernetes/bin '
                        f'/opt/examples/kubernetes/prepare kubernetes "{urls} {flags}"; '
                        'sed -i "s/cpus: .*/cpus: 0.05/" kubernetes/control-plane.yaml; '
                        'synod apply kubernetes/control-plane.yaml')


class Rootless:
    size = 1

    def __init__(self, nodes: list[Node], _old: str, package: str) -> None:
        self.node, self.package, self.check = nodes[0], package, Checks()
        self.site = site = Laptop(self.node, [self.node])
        self.web = Web(site)
        self.workloads = [self.web, Cron(site), LocalLedger(site), Spark(site), LocalKubernetes(site)]

    def at_once(self, checks: dict[str, Callable[[], Any]]) -> None:
        with concurrent.futures.ThreadPoolExecutor(len(checks)) as pool:
            list(pool.map(self.check, checks, checks.values()))

    def begins(self) -> None:
        site = self.site
        self.node.install(self.package)
        self.node.shell(f'install -d -o nobody {site.home}')
        site.shell('olga', 'synod up --secure --detach --agents 1')  # Spark needs a whole CPU on one agent
        site.tokens['olga'] = re.findall(r'synod_\S+', site.shell('olga', 'synod acl on --admin olga'))[0]
        eventually(site.add_teams, 10)
        site.shell('olga', 'synod acl limit /pay run_as=nobody')  # Spark names its user
        site.shell('olga', 'setsid synod ingress --port 8800 >ingress.log 2>&1 &')

    def compose_is_rejected(self) -> str:
        self.site.shell('olga', 'synod acl limit /shop root=yes ports=8000')
        code, text = self.site.attempt('olga', f'cd /opt/examples; export SYNOD_DIR=~/.synod; {Company.APPLY}')
        demand(code != 0 and 'agents do not run as root' in text, f'apply -> {code}: {text}')
        return text.strip()

    def check_all(self) -> None:
        self.at_once({'the teams are apart': self.site.teams_are_apart,
                      **{f'{type(one).__name__} works': one.check for one in self.workloads}})

    def passes(self) -> None:
        self.check('a user without root starts a cluster', self.begins)
        demand(not self.check.wrong, 'the rest was not tried')
        self.at_once({f'{type(one).__name__} starts': one.start for one in self.workloads})
        self.check('the Compose project is rejected', self.compose_is_rejected)
        self.check('a bad app is rolled back', self.web.bad_version)
        self.check_all()
        self.check('the cluster stops and starts', self.site.shell, 'olga', 'synod down; synod up --detach --agents 1')
        self.check_all()


if __name__ == '__main__':
    sys.exit(main(Rootless))
