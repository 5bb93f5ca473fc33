#!/usr/bin/env python3
"""portable.py FILE...: fails if one of these programs or libraries needs more than RHEL 9 and Ubuntu 22.04 have."""
import os
import re
import subprocess
import sys

# Both systems have these in a minimal installation, with curl.
LIBRARIES = re.compile(r'libc\.so\.6|libm\.so\.6|ld-linux-[\w-]+\.so\.\d|'
                       r'libssl\.so\.3|libcrypto\.so\.3|libz\.so\.1|libzstd\.so\.1|libnghttp2\.so\.14')
# zstd and nghttp2 have no symbol versions: test/release/installed.py loads their old releases.
NEWEST = {'GLIBC': (2, 34), 'OPENSSL': (3, 0, 0), 'ZLIB': (1, 2, 11)}


def is_too_new(version: str) -> bool:
    """Also true of versions without a number, such as GLIBC_ABI_DT_RELR."""
    found = re.fullmatch(r'([A-Z]+)_([\d.]+)', version)
    return not found or tuple(map(int, found[2].split('.'))) > NEWEST.get(found[1], ())


def problems(path: str) -> list[str]:
    elf = subprocess.run(['readelf', '--wide', '--dynamic', '--dyn-syms', '--version-info', path], check=True,
                         stdout=subprocess.PIPE, text=True, env={**os.environ, 'LC_ALL': 'C'}).stdout
    found = [f'needs {name}' for name in re.findall(r'\(NEEDED\).*\[(.*)\]', elf) if not LIBRARIES.fullmatch(name)]
    for version in filter(is_too_new, re.findall(r'Name: (\S+) +Flags:', elf)):
        symbols = re.findall(rf'(\S+)@{re.escape(version)} ', elf)
        found.append(f'needs {version}' + (f' for {", ".join(sorted(symbols))}' if symbols else ''))
    return sorted(found)


def main() -> int:
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    lines = [f'{path} {problem}' for path in sys.argv[1:] for problem in problems(path)]
    if lines:
        print(*lines, 'This would not load on RHEL 9 or Ubuntu 22.04. Build release files on Debian 12; '
              'cmake/old_glibc.cc supplies functions that glibc 2.34 lacks.', sep='\n', file=sys.stderr)
    return 1 if lines else 0


if __name__ == '__main__':
    sys.exit(main())
