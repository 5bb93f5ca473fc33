#!/usr/bin/env python3
"""Goes through `docker compose --help`. Synod has each verb and flag, with the same short form, or rejects it by name
and without destructive advice. Needs no engine and no cluster.

    command_line.py FOLDER      FOLDER has Compose
"""

import os
import re
import subprocess
import sys
import tempfile


def said(*command: str) -> tuple[int, str]:
    with tempfile.TemporaryDirectory() as empty:
        variables = {**os.environ, 'SYNOD_DIR': empty}
        out = subprocess.run(command, cwd=empty, env=variables, input='', capture_output=True, text=True, check=False)
    return out.returncode, out.stdout + out.stderr


def flags_in(text: str) -> dict[str, str]:
    """With their short forms."""
    return {long: short for short, long in re.findall(r'^ {1,6}(?:(-\w), ?)?(--[\w-]+)', text, re.MULTILINE)}


def is_rejected(name: str, *words: str) -> bool:
    code, text = said(os.environ['SYNOD'], 'compose', *words)
    advice = text.replace(name, '').replace(f'compose {words[0]} --help', '')
    return code == 1 and name in text and not re.search(r'compose (down|rm) *$|mean .?--(volumes|force)', advice, re.M)


def main(kept: str) -> int:
    docker = f'{kept}/bin/docker-compose'
    top = said(docker, '--help')[1]
    wrong, have, lack = [], 0, 0
    for verb in ['', *re.findall(r'^  ([a-z]+) ', top.partition('Commands:')[2], re.MULTILINE)]:
        code, text = said(os.environ['SYNOD'], 'compose', verb or 'ps', '--help')
        if code != 0:
            print(f'{verb}: rejected')
            wrong += [] if is_rejected(f'`{verb}`', verb) else [verb]
            continue
        ours, theirs = flags_in(text), flags_in(said(docker, verb, '--help')[1] if verb else top)
        if verb == 'run':
            ours['--publish'] = '-p'  # its help says so in words
        missing = sorted(theirs.keys() - ours.keys())
        wrong += [f'{verb} {theirs[flag]}' for flag in theirs.keys() & ours if theirs[flag] not in ('', ours[flag])]
        for flag in filter(None, missing + [theirs[flag] for flag in missing]):
            wrong += [] if is_rejected(flag, verb or 'ps', flag) else [f'{verb} {flag}']
        print(f'{verb or "before the verb"}: rejects {" ".join(missing)}')
        have, lack = have + len(theirs) - len(missing), lack + len(missing)
    print(f'of the flags of its verbs, Synod has {have} and rejects {lack}; wrong: {wrong}')
    return 1 if wrong else 0


if __name__ == '__main__':
    sys.exit(main(*sys.argv[1:]))
