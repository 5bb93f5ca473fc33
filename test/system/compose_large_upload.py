#!/usr/bin/env python3
"""An upload of 2 GB takes less than 100 MiB in each process, and the servers keep answering.

    compose_large_upload.py --synod PROGRAM

Needs root and 8 GB of free memory for its files; 77 without, or where images cannot be run.
"""
import os
import re
import subprocess
import sys
import tempfile
import time
import urllib.request

from cluster import Cluster, why_no_images
from compose_daily import Day
from compose_rig import Hub, busybox_files, expect, image_of
from images import SKIPPED, enter_network
from reported import parse_options

SIZE = 2_000_000_000


def mebibytes(path, field):
    """0 if the process has ended."""
    with open(path, encoding='utf-8') as file:
        found = re.search(field + r':\s+(\d+) kB', file.read())
    return int(found[1]) // 1024 if found else 0


def upload(day):
    compose = day.compose('large', 'services: {a: {image: box, volumes: ["./file:/file:ro"]}}')
    with open(f'{compose.directory}/file', 'wb') as file:  # sparse, and no two chunks are the same
        for offset in range(0, SIZE, 100_000):
            file.seek(offset)
            file.write(os.urandom(16))
        file.truncate(SIZE)
    servers = [address for role in ('master', 'services', 'agent') for address in day.c.addresses(role)]
    client = slowest = 0
    with subprocess.Popen([*compose.command, 'up', '-d', '--portable'], cwd=compose.directory, env=compose.env) as up:
        while up.poll() is None:
            client = max(client, mebibytes(f'/proc/{up.pid}/status', 'VmHWM'))
            for address in servers:
                asked = time.monotonic()
                urllib.request.urlopen(f'http://{address}/health', timeout=30).close()
                slowest = max(slowest, time.monotonic() - asked)
            time.sleep(0.1)
    peaks = {one['role']: mebibytes(f'/proc/{one["pid"]}/status', 'VmHWM') for one in day.c.file()['processes']}
    peaks['client'] = client
    print(f' peak MiB: {peaks}; slowest answer: {slowest:.2f} s')
    expect('the exit code', up.returncode, 0)
    expect('the size', day.inside('large/a', 'stat -c %s /file'), [str(SIZE)])
    expect('the processes above 100 MiB', [role for role, peak in peaks.items() if peak >= 100], [])
    expect('an answer took half the interval of pings', slowest >= 2, False)
    compose('down')


def main():
    options = parse_options()
    enter_network()
    if os.geteuid() != 0 or mebibytes('/proc/meminfo', 'MemAvailable') < 8000:
        print('skipped: not root, or too little memory')
        return SKIPPED
    with tempfile.TemporaryDirectory() as directory:
        subprocess.run(['mount', '-t', 'tmpfs', '-o', 'size=7g', 'upload', directory], check=True)
        tempfile.tempdir = directory
        hub = Hub()
        try:
            hub.push('box', image_of(busybox_files(hub.directory), Cmd=['serve']))
            with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
                if why_not := why_no_images(cluster.addresses('agent')):
                    print(f'skipped: {why_not}')
                    return SKIPPED
                upload(Day(cluster, hub))
        finally:
            hub.close()
            subprocess.run(['umount', '-l', directory], check=True)
    return 0


if __name__ == '__main__':
    sys.exit(main())
