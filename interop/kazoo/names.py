#!/usr/bin/env python3
"""kazoo, unmodified, shows tokens of the cluster's rights: ACLs that name people and teams (docs/from-zookeeper.md)."""
import os
import subprocess
import sys

from kazoo.client import KazooClient
from kazoo.exceptions import AuthFailedError, InvalidACLError, NoAuthError
from kazoo.security import make_acl

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), '..'))
from ensemble import Coordinators, demand, free_ports  # noqa: E402


class Cluster(Coordinators):
    """Three coordinators, and a master that keeps who is who in them."""

    def __init__(self) -> None:
        super().__init__(3, extra='synod.rights=/mesos.rights\n')
        self.master = f'127.0.0.1:{free_ports(1)[0]}'
        self.clients: list[KazooClient] = []

    def __exit__(self, *why: object) -> None:
        for zk in self.clients:
            zk.stop()
        super().__exit__(*why)

    def start(self) -> None:
        super().start()
        self.launch('master', [self.synod, 'master', f'--zk=zk://{",".join(self.addresses)}/mesos', '--ip=127.0.0.1',
                               f'--port={self.master.split(":")[1]}', '--no_sentinel'])

    def ask(self, *words: str) -> str:
        return subprocess.run([self.synod, *words, f'--master={self.master}'], check=True, capture_output=True,
                              text=True, timeout=60).stdout

    def knows(self, name: str, *more: str) -> bool:
        out = subprocess.run([self.synod, 'user', 'add', name, *more, f'--master={self.master}'], capture_output=True,
                             text=True, timeout=60)
        return out.returncode == 0

    def client(self, token: str = '') -> KazooClient:
        zk = KazooClient(hosts=','.join(self.addresses), auth_data=[('synod', token)] if token else None)
        zk.start(timeout=20)
        self.clients.append(zk)
        return zk


def refuses(error: type[Exception], call, *arguments, **more) -> bool:
    try:
        call(*arguments, **more)
    except error:
        return True
    return False


def main() -> None:
    with Cluster() as cluster:
        cluster.wait_for('a master that takes names', lambda: cluster.knows('ann', '--groups=shop'))
        demand(cluster.knows('pia', '--groups=pay'), 'pia is not taken')
        ann, pia = (cluster.client(cluster.ask('token', 'new', name).split()[-1]) for name in ('ann', 'pia'))
        ann.create('/of-shop', b'1', acl=[make_acl('synod', '@shop', read=True), make_acl('synod', 'ann', all=True)])
        demand(ann.get('/of-shop')[0] == b'1', 'ann does not read what is her team\'s')
        for other in (pia, cluster.client()):
            other.sync('/')
            demand(refuses(NoAuthError, other.get, '/of-shop'), 'others read it, too')
        ann.create('/own', b'2', acl=[make_acl('auth', '', all=True)])
        demand([(one.id.scheme, one.id.id) for one in ann.get_acls('/own')[0]] == [('synod', 'ann')],
               f'auth stands for more than the caller: {ann.get_acls("/own")[0]}')
        for nobody in ('', '@', '/', 'known', '/shop/'):
            demand(refuses(InvalidACLError, ann.create, '/x', acl=[make_acl('synod', nobody, all=True)]),
                   f'an ACL for "{nobody}" is taken')
        demand(refuses(AuthFailedError, cluster.client().add_auth, 'synod', 'synod_made-up'), 'any token is taken')
    with Coordinators(1) as genuine:
        zk = KazooClient(hosts=genuine.addresses[0])
        zk.start(timeout=20)
        demand(refuses(InvalidACLError, zk.create, '/x', acl=[make_acl('synod', 'ann', all=True)]),
               'there is such a scheme without synod.rights')
        zk.stop()
    print('names of the cluster count in ACLs')


if __name__ == '__main__':
    main()
