#!/usr/bin/env python3
"""Patroni as a user of etcd's API, with a password and a role for its keys alone."""
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '../patroni'))
import scenario  # noqa: E402
from etcd_servers import EtcdServers, prefix  # noqa: E402


class Members(scenario.Members):
    def __init__(self, servers: EtcdServers):
        super().__init__([f'127.0.0.1:{port}' for port in servers.ports])
        self.servers = servers

    def relaunch(self, i: int) -> None:
        """A starting Patroni 3.0 may try to log in at the same dead server for ever."""
        for dead in set(range(len(self.servers.ports))) - set(self.servers.processes):
            self.servers.relaunch(dead)
        self.servers.wait()
        super().relaunch(i)


def main() -> None:
    scenario.CONFIG = scenario.CONFIG.replace('zookeeper: {{hosts', 'etcd3: {{username: patroni, password: word, hosts')
    with EtcdServers(os.environ['SYNOD'], 3) as servers:
        gateway = servers.gateway(0)
        for name in ('root', 'patroni'):
            gateway.call('auth/user/add', name=name, password='word')
            gateway.call('auth/role/add', name=name)
            gateway.call('auth/user/grant', user=name, role=name)
        gateway.call('auth/role/grant', name='patroni', perm={'permType': 'READWRITE', **prefix('/service/')})
        gateway.call('auth/enable')
        with Members(servers) as members:
            scenario.run(servers, members, kills=True)


if __name__ == '__main__':
    main()
