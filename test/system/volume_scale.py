#!/usr/bin/env python3
"""With 10,000 volumes, a start and a listed volume cost the app scheduler no more than with 1,000."""
import argparse
import glob
import json
import os
import pathlib
import sys
import time

from cluster import Cluster, Failed, why_no_images
from image_registry import Image, shell_files
from volume_commands import App

AGENTS, STARTS = 2, 20
NOISE = 2  # a cost that grows with the volumes would be ten times as high


def cost(cluster, does):
    """The scheduler's CPU seconds, and those on the clock."""
    def used():
        threads = glob.glob(f'/proc/{cluster.of_role("services")[0]["pid"]}/task/*/schedstat')
        return sum(int(pathlib.Path(one).read_text().split()[0]) for one in threads) / 1e9
    before, begin = used(), time.monotonic()
    does()
    return used() - before, time.monotonic() - begin


def measure(cluster, image, count):
    def listing():
        rows = json.loads(cluster.run('volume', 'ls', '-o', 'json', timeout=600).stdout)['volumes']
        if sum('id' in row and row['size_bytes'] is not None for row in rows) != count:
            raise Failed(f'{len(rows)} of {count} volumes are listed')

    def starts():
        for number in range(count - STARTS, count):
            App(cluster, f'v{number}', image)
            cluster.run('wait', f'v{number}')
            cluster.run('kill', f'v{number}')
    for number in range(count):
        os.makedirs(f'{cluster.directory}/a{number % AGENTS + 1}/volumes/v{number}', exist_ok=True)
    listing()  # adopts them
    starts()  # a start is stored after them
    (listed, waited), (started, _) = cost(cluster, listing), cost(cluster, starts)
    print(f' {count} volumes: {listed / count * 1e6:.0f} µs of CPU to list each, {waited:.1f} s for the command; '
          f'{started / STARTS * 1e3:.1f} ms of CPU for a start', flush=True)
    return listed / count, started


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    with Cluster(parser.parse_args().synod, coordinators=1, masters=1, agents=AGENTS, services=1) as cluster:
        if why := why_no_images(cluster.addresses('agent')):
            print(f'skipped: {why}')
            return 77
        image = os.path.join(cluster.directory, 'layout')
        Image({'Cmd': ['/bin/sh']}, [shell_files('sleep')]).write_layout(image)
        few, many = (measure(cluster, image, count) for count in (1000, 10_000))
        if any(large > NOISE * small for small, large in zip(few, many)):
            raise Failed('the cost grows with the number of volumes')
    return 0


if __name__ == '__main__':
    sys.exit(main())
