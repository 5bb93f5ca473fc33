"""Touches a stamp file when the compiler or a system header has been replaced since the last call.

    system_stamp.py STAMP PATH...     files, and directories that are searched recursively

A package keeps the dates of its files, so ninja takes upgraded headers for old ones. The inode's change time does
move. Files that are only added cannot have been used by the last build, and leave the stamp alone.
"""
import json
import os
import sys
from pathlib import Path


def change_times(paths: list[str]) -> dict[str, int]:
    files = [path for path in paths if os.path.isfile(path)]
    for path in paths:
        files += [os.path.join(folder, name) for folder, _, names in os.walk(path) for name in names]
    return {file: os.stat(file).st_ctime_ns for file in files if os.path.exists(file)}


def refresh(stamp: Path, paths: list[str]) -> None:
    record = stamp.with_suffix('.json')
    now = change_times(paths)
    try:
        replaced = not json.loads(record.read_text()).items() <= now.items()
    except (OSError, ValueError):
        replaced = True
    if replaced or not stamp.exists():
        stamp.touch()
    record.write_text(json.dumps(now))


if __name__ == '__main__':
    refresh(Path(sys.argv[1]), sys.argv[2:])
