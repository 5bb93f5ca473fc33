#!/usr/bin/env python3
"""An ingress that was given one coordinator and a new --work_dir gets updates after a restart without that one.

    ingress_restart.py --synod PROGRAM
"""
import argparse
import contextlib
import os
import pathlib
import shutil
import subprocess
import sys

from cluster import Failed, wait_for
from dataplane_clients import app_file, server_app, works
from joining import SKIPPED, Machines
from namespaces import Unavailable, enter
from network_limits import request


@contextlib.contextmanager
def running(command):
    with subprocess.Popen(command) as process:
        try:
            yield
        finally:
            process.kill()


def play(machines):
    machines.found()
    work_dir = pathlib.Path(machines.directory, 'new/ingress')
    ingress = [machines.synod, 'ingress', f'--zk={machines.zk(1, by=1)}', f'--tls={machines.certificate(1)}',
               f'--work_dir={work_dir}']
    with running(ingress):
        wait_for('its cache', (work_dir / 'names').exists)
        for number in 2, 3:
            machines.add(number, 'control')
        wait_for('its list', lambda: works(lambda: '10.0.0.3' in (work_dir / 'coordinators').read_text()))
    machines.on(2, 'apply', '--dir', machines.folder(2), app_file(machines.directory, server_app(
        'web', 1, labels={'ingress': 'web'}, constraints=[['hostname', 'IS', '10.0.0.2']],
        allowFrom=['10.0.0.0/24'])))  # this ingress is on no node
    machines.on(1, 'down', '--dir', machines.folder(1))
    with running(ingress):
        wait_for('the new app', lambda: works(lambda: request('127.0.0.1:8000', 'GET', '/', Host='web')[0] == 200),
                 90, 0.1)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    os.environ['PATH'] += ':/usr/sbin:/sbin'
    try:
        enter()
    except Unavailable as error:
        print(f'skipped: {error}')
        return SKIPPED
    machines = Machines(options.synod)
    try:
        play(machines)
    finally:
        machines.end()
    shutil.rmtree(machines.directory)
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'ingress_restart.py: {failed}')
