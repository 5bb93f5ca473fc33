#!/usr/bin/env python3
"""Control characters in a team's text do not reach the terminal, except as the content of logs, files and znodes.

    escaped_output.py --synod build/synod
"""
import argparse
import json
import os
import sys
import tempfile

from app_commands import expect, write
from cluster import Cluster, Failed, wait_for

HOSTILE = '\x1b[31m\x9b\nFORGED'
SMALL = {'cpus': 0.01, 'mem': 32}


def prepare(cluster):
    talk = 'printf "\\033[1mbold\\n"; touch "$NAME"; exec sleep 1000'
    write('apps.json', [{'id': 'web', 'cmd': talk, 'env': {'NAME': HOSTILE}, **SMALL},
                        {'id': 'stuck', 'cmd': 'true', 'constraints': [[HOSTILE, 'IS', HOSTILE]], **SMALL}])
    expect(cluster, 'apply --atomic --timeout 1s apps.json', code=4)
    write('job.json', {'id': 'batch', 'description': HOSTILE, 'run': {'args': ['echo', HOSTILE], **SMALL}})
    expect(cluster, 'job apply job.json')
    wait_for('the file of web', lambda: 'FORGED' in cluster.run('files', 'web.1', check=False).stdout)
    wait_for('the reason of stuck', lambda: 'FORGED' in cluster.run('explain', 'stuck', check=False).stdout)


def check(cluster):
    prepare(cluster)
    for command in 'ps', 'status', 'explain stuck', 'history stuck', 'job show batch', 'files web.1', 'top --once':
        out = cluster.run(*command.split(), check=False)
        text = out.stdout + out.stderr
        if '\x1b' in text or '\x9b' in text or '\nFORGED' in text:
            raise Failed(f'synod {command} printed control characters: {text!r}')
    expect(cluster, 'job show batch', r'\\u001b\[31m\\u009b\\nFORGED')
    if json.loads(cluster.run('inspect', 'web', '-o', 'json').stdout)['env']['NAME'] != HOSTILE:
        raise Failed('JSON output changed a string')
    cluster.run('zk', 'set', '-c', '/bold', '\x1b[1mbold')
    for command in 'logs web.1', 'files web.1 stdout', 'zk get /bold':
        expect(cluster, command, '\x1b\\[1mbold')


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    with Cluster(parser.parse_args().synod, coordinators=1, masters=1, agents=1, no_restart='true') as cluster, \
            tempfile.TemporaryDirectory() as directory:
        os.chdir(directory)
        try:
            check(cluster)
        finally:
            os.chdir('/')
    print('ok')
    return 0


if __name__ == '__main__':
    sys.exit(main())
