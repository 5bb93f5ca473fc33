#!/usr/bin/env python3
"""A cluster of a user without root, for whom file modes count: it runs a managed ensemble, rejects a Compose project
at once, and `synod doctor` does not claim that its tasks run as root.

    without_root.py --synod PROGRAM
"""
import argparse
import json
import os
import shutil
import sys
import tempfile

from cluster import Cluster, Failed

NOBODY = 65534


def story(synod: str) -> None:
    with Cluster(synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
        with open(f'{cluster.directory}/compose.yaml', 'w') as f:
            f.write('{name: site, services: {web: {image: "localhost:1/web", restart: always}}}')
        out = cluster.run('apply', f.name, check=False, timeout=30)
        if out.returncode == 0 or 'do not run as root' not in out.stderr or 'site' in cluster.run('ps').stdout:
            raise Failed(f'apply -> {out.returncode}: {out.stdout}{out.stderr}')
        cluster.run('run', '--name', 'web', '--', 'exec sleep 1000')
        checks = json.loads(cluster.run('doctor', '--output=json', check=False).stdout)['checks']
        cluster.run('ensemble', 'create', 'shop/zk', '--members', '1', '--mem', '64')
        cluster.run('ensemble', 'restart', 'shop/zk')
        about_root = [check for check in checks if check['check'] == 'root']
        if [check['ok'] for check in about_root] != [True]:
            raise Failed(f'doctor says {about_root}')


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    synod = parser.parse_args().synod
    home = tempfile.mkdtemp(prefix='synod_without_root_')
    if os.geteuid() == 0:
        synod = shutil.copy(synod, home)  # the build directory may be private
        os.chown(home, NOBODY, NOBODY)
    child = os.fork()
    if child == 0:
        if os.geteuid() == 0:
            os.setgroups([])
            os.setgid(NOBODY)
            os.setuid(NOBODY)
            os.environ['HOME'] = tempfile.tempdir = home
        story(synod)
        return
    code = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    if code == 0:
        shutil.rmtree(home)
    sys.exit(code)


if __name__ == '__main__':
    main()
