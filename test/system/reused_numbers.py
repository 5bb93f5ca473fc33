#!/usr/bin/env python3
"""A server joins an ensemble in whose log its own number and its leader's were once those of other servers.

    reused_numbers.py --synod PROGRAM
"""
import argparse
import shutil
import subprocess

from etcd_servers import EtcdServers, eventually
from ports import free_base_port


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    synod = parser.parse_args().synod
    settings = 'reconfigEnabled=true\nstandaloneEnabled=false\nskipACL=yes\n'
    with EtcdServers(synod, 3, settings, starts=False) as servers:
        base = free_base_port()
        with open(servers.config(0)) as file:
            own = [text for text in file if not text.startswith('server.')]

        def line(i: int, generation: int, role: str = 'participant') -> str:
            port = base + 10 * generation + 2 * i
            return f'server.{i + 1}=127.0.0.1:{port}:{port + 1}:{role}'

        def launch(i: int, *lines: str) -> None:
            mine = {'dataDir': servers.data(i), 'myid': i + 1, 'clientPort': servers.zookeeper_ports[i],
                    'synod.etcd.port': servers.ports[i]}
            with open(servers.config(i), 'w') as file:
                file.writelines(text for text in own if text.partition('=')[0] not in mine)
                file.writelines(f'{text}\n' for text in (*(f'{key}={mine[key]}' for key in mine), *lines))
            servers.relaunch(i)
            servers.wait()

        def set_members(*lines: str) -> None:
            command = [synod, 'zk', 'reconfig', '--zk', f'zk://127.0.0.1:{servers.zookeeper_ports[0]}',
                       '--members', ','.join(lines)]
            eventually(f'the members {lines}', lambda: subprocess.run(command, capture_output=True).returncode == 0)

        launch(0, line(0, 0))
        for i in 1, 2:
            launch(i, line(0, 0), line(i, 0, 'observer'))
        set_members(*(line(i, 0) for i in range(3)))
        for n in range(24):  # more than one message of log
            servers.gateway(0).put(f'key{n}', 'x' * 1_000_000)
        set_members(line(0, 0))
        for i in 1, 2:
            servers.kill(i)
            shutil.rmtree(servers.data(i))
        launch(1, line(0, 0), line(1, 1, 'observer'))
        set_members(line(0, 0, 'observer'), line(1, 1))
        eventually('the new leader', lambda: servers.mode(1) == 'leader')
        launch(2, line(0, 0), line(1, 1), line(2, 1, 'observer'))
        set_members(line(0, 0), line(1, 1), line(2, 1))
        assert servers.gateway(2).get('key23')
    print('reused_numbers: ok')


if __name__ == '__main__':
    main()
