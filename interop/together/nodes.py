"""Machines of Debian with systemd, the workloads' programs in /opt, and a stand-in for Docker Hub."""
import argparse
import json
import os
import sys
import tempfile
import time
from typing import Any

from cluster import Failed
from machines.sandbox import alone
from machines.software import make_root, old_package, told
from image_registry import Registry
from namespaces import Switch, Unavailable, enter
from one_year import Host
from roots import with_workload_packages
from stand_ins import StandIns
from three_machines import MAKE_PACKAGE, SKIPPED
from upgrade import ROOT

KEPT = os.environ['SYNOD_TOGETHER']
PROGRAMS = {'spark': os.environ['SYNOD_SPARK_ON_MESOS'], 'kubernetes': os.environ['SYNOD_KUBERNETES'],
            'prometheus': os.environ['SYNOD_PROMETHEUS'], 'classes': f'{KEPT}/classes', 'examples': f'{ROOT}/examples'}


class Node(Host):
    def configure(self) -> None:
        super().configure()
        with open(f'{self.bundle}/config.json') as f:
            config = json.load(f)
        config['mounts'] += [{'destination': f'/opt/{name}', 'type': 'bind', 'source': os.path.realpath(source),
                              'options': ['bind', 'ro']} for name, source in PROGRAMS.items()]
        with open(f'{self.bundle}/config.json', 'w') as f:
            json.dump(config, f)
        self.write('/etc/hosts', '127.0.0.1 localhost\n' + ''.join(f'10.0.0.{n} h{n}\n' for n in range(1, 6)))


def serve_images(nodes: list[Node], directory: str) -> None:
    made = StandIns(tempfile.mkdtemp(dir=directory))
    images = {('nginx', '1.27'): made.nginx(), ('busybox', '1.36'): made.busybox(), ('redis', '7'): made.redis(),
              ('postgres', '16'): made.postgres()}
    for node in nodes:
        registry = node.switch.visit(node.number, Registry)
        for (name, tag), image in images.items():
            registry.push(f'library/{name}', tag, image)
        node.write('/etc/containers/registries.conf',
                   f'[[registry]]\nprefix = "docker.io"\nlocation = "{registry.host}"\ninsecure = true\n')


def play(kind: Any, options: argparse.Namespace) -> int:
    """In namespaces of its own."""
    enter()
    begin, directory = time.monotonic(), tempfile.mkdtemp(prefix='synod_together_')
    os.chmod(directory, 0o755)
    switch = Switch(range(1, kind.size + 1))
    nodes = [Node(number, options.base, directory, switch) for number in range(1, kind.size + 1)]
    scenario = kind(nodes, *options.packages)
    check = scenario.check
    try:
        for node in nodes:
            node.start()
        if kind.size > 1:
            serve_images(nodes, directory)
        for node in nodes:
            node.wait_for_systemd()
        scenario.passes()
    except Failed as error:
        check.wrong.append(str(error))
    finally:
        for node in nodes:
            node.end()
    print(f'{check.right} of {check.right + len(check.wrong)} checks are right, after {time.monotonic() - begin:.0f} s')
    if check.wrong:
        print(f'wrong: {check.wrong}; kept: {directory}')
        return 1
    told('sh', '-c', 'umount -R "$0"/*/root && rm -rf "$0"', directory)
    return 0


def main(kind: Any) -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--roots', required=True)
    parser.add_argument('--old', default='last')
    parser.add_argument('--base', help=argparse.SUPPRESS)  # how it calls itself
    parser.add_argument('--packages', nargs=2, help=argparse.SUPPRESS)
    options = parser.parse_args()
    try:
        if options.base:
            return play(kind, options)
        with tempfile.TemporaryDirectory(prefix='synod_package_') as directory:
            os.environ['DPKG_DEB_COMPRESSOR_TYPE'] = 'none'
            program = os.path.abspath(options.synod)
            old = new = told(MAKE_PACKAGE, program, '9.8.7', directory).strip()
            base = with_workload_packages(make_root('bookworm', new, os.path.abspath(options.roots)), KEPT)
            if kind.size > 1:
                old = old_package(options.old, directory)
            return alone(*sys.argv[1:], '--base', base, '--packages', old, new)
    except Unavailable as error:
        print(f'skipped: {error}')
        return SKIPPED
