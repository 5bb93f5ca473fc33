#!/usr/bin/env python3
"""How soon containers of an image run: one after the other, then 200 by one ACCEPT. After the first it is at hand.

    containers.py --synod build/synod --driver build/bench/master_bench [--tasks N]
"""
import argparse
import os
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '../test/system'))
from image_registry import Image, Registry, shell_files  # noqa: E402


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--driver', required=True)
    parser.add_argument('--tasks', type=int, default=50, help='of those one after the other')
    options = parser.parse_args()
    registry = Registry()
    registry.flows.set()
    registry.push('bench/shell', '1', Image({'Cmd': ['/bin/sh']}, [shell_files('true')]))
    driver = [options.driver, f'--synod={os.path.abspath(options.synod)}', '--launch',
              f'--image={registry.host}/bench/shell:1']
    try:
        for more in ([f'--tasks={options.tasks}'], ['--tasks=200', '--together']):
            code = subprocess.run([*driver, *more], check=False).returncode
            if code != 0:
                return code
    finally:
        registry.close()
    return 0


if __name__ == '__main__':
    sys.exit(main())
