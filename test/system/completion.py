#!/usr/bin/env python3
"""Tab completes commands, verbs, flags, values and files in the real bash, zsh and fish.

    completion.py --synod build/synod

Each shell runs in a terminal. `synod` is on its path, and a function of another name records the line as completed.
"""
import argparse
import os
import pathlib
import pty
import re
import select
import shutil
import signal
import sys
import tempfile
import time

from cluster import Failed

CASES = (('synod coor', 'coordinator'),
         ('synod descr', 'describe'),
         ('synod token revo', 'token revoke'),
         ('synod zk --dir /x recon', 'zk --dir /x reconfig'),
         ('synod up --det', 'up --detach'),
         ('synod job rm --st', 'job rm --stop'),
         ('synod job ls --st', 'job ls --st'),
         ('synod ps -o j', 'ps -o json'),
         ('synod ps --output=j', 'ps --output=json'),
         ('synod apply we', 'apply web.yaml'),
         ('synod ps --dir=sta', 'ps --dir=state'),
         ('synod completion fi', 'completion fish'))
RECORD = 'record() { echo "<<$*>>"; }'
SHELLS = {'bash': (['--norc', '--noprofile', '-i'], f'source <(synod completion bash); {RECORD}'),
          'zsh': (['-f', '-i'],
                  f'bindkey -e; autoload compinit; compinit -u -D; source <(synod completion zsh); {RECORD}'),
          'fish': (['--no-config', '-i'], 'synod completion fish | source; function record; echo "<<$argv>>"; end')}
# zsh as the package sets it up: a file in $fpath.
AUTOLOADED = ('bindkey -e; synod completion zsh >state/_synod; fpath=($PWD/state $fpath); autoload compinit; '
              f'compinit -u -D; {RECORD}')
BEGINNING_OF_LINE = '\x01'


def recorded(terminal, keys):
    os.write(terminal, keys.encode())
    seen, deadline = '', time.monotonic() + 30
    while not (found := re.search(r'<<synod ([^>]*)>>', seen)):
        if not select.select([terminal], [], [], max(0, deadline - time.monotonic()))[0]:
            raise Failed(f'no answer to {keys!r}: {seen!r}')
        seen += os.read(terminal, 65536).decode(errors='replace')
    return found[1].rstrip('/')


def check(shell, flags, setup, environment):
    pid, terminal = pty.fork()
    if pid == 0:
        os.chdir(environment['HOME'])
        os.execvpe(shell, [shell, *flags], environment)
    try:
        recorded(terminal, f'{setup}; record synod ready\n')
        for typed, expected in CASES:
            got = recorded(terminal, f'{typed}\t{BEGINNING_OF_LINE}record \n')
            if got != expected:
                raise Failed(f'{shell}: "{typed}" and Tab gave "synod {got}", not "synod {expected}"')
    finally:
        os.kill(pid, signal.SIGKILL)
        os.waitpid(pid, 0)
        os.close(terminal)
    print(f'ok {shell}', flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    synod = os.path.abspath(parser.parse_args().synod)
    if missing := [shell for shell in SHELLS if shutil.which(shell) is None]:
        print(f'skipped: not installed: {missing}')
        return 77
    with tempfile.TemporaryDirectory() as home:
        for name in ('state', '.local/share/fish/generated_completions'):  # or fish would index the manual pages
            pathlib.Path(home, name).mkdir(parents=True)
        for name in ('web.yaml', 'startup.txt'):
            pathlib.Path(home, name).touch()
        environment = {'PATH': f'{os.path.dirname(synod)}:{os.environ["PATH"]}', 'HOME': home, 'TERM': 'dumb',
                       'LC_ALL': 'C.UTF-8'}
        try:
            for shell, (flags, setup) in SHELLS.items():
                check(shell, flags, setup, environment)
            check('zsh', SHELLS['zsh'][0], AUTOLOADED, environment)
        except Failed as failure:
            print(f'FAILED: {failure}')
            return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
