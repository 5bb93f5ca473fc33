#!/usr/bin/env python3
"""build_info.py VERSION OUT.cc: synod::cli::build_info(), from the repository that this file lies in, if any."""
import os
import subprocess
import sys
import time


def commit() -> tuple[str, int]:
    """(abbreviated id, time) of the present commit; without a repository nothing and now."""
    try:
        found = subprocess.run(['git', 'log', '-1', '--abbrev=12', '--format=%h %ct'], check=True, capture_output=True,
                               text=True, cwd=os.path.dirname(os.path.abspath(__file__))).stdout.split()
        return found[0], int(found[1])
    except (OSError, subprocess.CalledProcessError):
        return 'unknown', int(os.environ.get('SOURCE_DATE_EPOCH', time.time()))


def main() -> None:
    version, out = sys.argv[1:3]
    identity, seconds = commit()
    with open(out, 'w', encoding='utf-8') as f:
        f.write('// Made by tools/build_info.py.\n#include "server/config/build_info.h"\n\nnamespace synod::cli {\n\n'
                f'BuildInfo build_info() {{ return {{"{version}", "{identity}", {seconds}}}; }}\n\n'
                '}  // namespace synod::cli\n')


if __name__ == '__main__':
    main()
