#!/usr/bin/env python3
"""The commands as people type them, on machines that know no more of a cluster than an address.

    command_line.py --synod build/synod
"""
import argparse
import base64
import http.server
import json
import os
import signal
import subprocess
import sys
import tempfile
import threading
import time

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402


def require(what, holds, seen):
    if not holds:
        raise Failed(f'{what}: {seen!r}')


class Elsewhere:
    """A folder and an environment without any trace of the cluster."""

    def __init__(self, synod, folder):
        self.synod = synod
        self.folder = folder
        self.env = {k: v for k, v in os.environ.items() if not k.startswith('SYNOD')}

    def run(self, *arguments, code=0, data=None, timeout=60):
        out = subprocess.run([self.synod, *arguments], capture_output=True, input=data, timeout=timeout,
                             cwd=self.folder,
                             env=self.env)
        if out.returncode != code:
            raise Failed(f'synod {" ".join(arguments)} -> {out.returncode}, not {code}: {out.stdout!r} {out.stderr!r}')
        return out

    def text(self, *arguments, **options):
        return self.run(*arguments, **options).stdout.decode()


def runs_apps_from_elsewhere(cluster, there):
    zk = f'--zk=zk://{",".join(cluster.addresses("coordinator"))}/mesos'
    leader = cluster.status()['leader']['master']['address']
    follower = next(a for a in cluster.addresses('master') if a != leader)
    for name, how in (('far', zk), ('near', f'--master={follower}'), ('url', f'--master=http://{leader}/')):
        out = there.text('run', how, '--name', name, '--mem', '0.0625GB', '--',
                         f'echo hello from {name}; exec sleep 1000')
        require('run', f'{name}: 1 desired' in out, out)
        require('ps', f'{name}.1' in there.text('ps', how), name)
        require('explain', '1 desired, 1 running' in there.text('explain', how, name), name)
        wait_for('its output', lambda: f'hello from {name}' in there.text('logs', how, name))
        app = json.loads(there.text('explain', how, '--output=json', name))
        require('0.0625GB are 64 MiB', app['mem'] == 64, app['mem'])
        line = json.loads(there.text('logs', how, '--output=json', name).splitlines()[0])
        told = (line['task'], line['stream'], line['data'][:5])
        require('logs as JSON', told == (f'{name}.1', 'stdout', 'hello'), line)
        require('kill', f'{name} was deleted' in there.text('kill', how, name), name)
    health = json.loads(there.text('explain', zk, '--output=json'))['health']
    require('explain as JSON', health['ok'], health)


def status_says_that_snapshots_need_a_super_user(cluster):
    path = os.path.join(cluster.directory, 'c1', 'zoo.cfg')
    with open(path, encoding='utf-8') as file:
        before = file.read()
    without = ''.join(line for line in before.splitlines(True) if 'superDigest' not in line)
    for more, is_named in (('admin.serverPort=1\n', True),
                           ('admin.serverPort=1\nadmin.snapshot.enabled=false\n', False), ('', False)):
        with open(path, 'w', encoding='utf-8') as file:
            file.write(without + more if more else before)
        out = cluster.run('status').stdout
        require(f'status with {more!r}', ('superDigest' in out) == is_named, out)


def a_second_up_leaves_the_first_alone(cluster):
    out = cluster.run('up', '--base-port', str(cluster.base_port))
    require('up again', 'already running in' in out.stdout and 'Ctrl-C' not in out.stdout, out.stdout)
    cluster.status()


class SlowMaster(http.server.BaseHTTPRequestHandler):
    """One that waits for the next leader before it answers."""

    def do_GET(self):
        time.sleep(1.2)  # longer than a command waits for one of several
        body = b'{"health": {"text": "slow, and there"}}'
        try:
            self.send_response(200)
            self.send_header('Content-Length', str(len(body)))
            self.end_headers()
            self.wfile.write(body)
        except OSError:
            pass  # it was not waited for

    def log_message(self, *_):
        pass


def waits_for_the_only_master_it_knows(there):
    with http.server.ThreadingHTTPServer(('127.0.0.1', 0), SlowMaster) as master:
        threading.Thread(target=master.serve_forever, daemon=True).start()
        told = there.text('status', f'--master=127.0.0.1:{master.server_port}', '--output=json')
        master.shutdown()
    require('a master that is slow', 'slow, and there' in told, told)


def drains_an_agent(cluster):
    cluster.run('run', '--name', 'moves', '--instances', '2', '--mem', '32', '--', 'exec sleep 1000')

    def agents_of_app():
        return sorted(t['agent'] for t in cluster.status()['tasks'] if t['name'].startswith('moves.')
                      and t['state'] == 'TASK_RUNNING')
    wait_for('both instances', lambda: len(agents_of_app()) == 2)
    out = cluster.run('drain', 'a1', '--grace', '5s').stdout
    require('drain', 'a1: 1 instance of apps, until their replacements' in out and 'a1 is drained' in out, out)
    notes = [n['kind'] for n in json.loads(cluster.run('explain', '--output=json', 'moves').stdout)['notes']]
    require('the next one runs first', notes[:notes.index('killed')].count('running') == 3, notes)
    wait_for('both on the other agent', lambda: agents_of_app() == ['a2', 'a2'])
    out = cluster.run('status').stdout
    require('status', 'a1 is deactivated: by an operator since' in out, out)
    ended = [t['message'] for t in cluster.status()['tasks'] if t['agent'] == 'a1' and t['state'] == 'TASK_KILLED']
    require('what was there', ended, cluster.status()['tasks'])
    out = cluster.run('drain', 'a1', '--off').stdout
    require('back', 'a1 accepts tasks again' in out, out)
    wait_for('status without a1', lambda: 'a1 is' not in cluster.run('status').stdout)
    cluster.run('kill', 'moves')


def says_when_no_scheduler_is_left(cluster):
    """The processes are ended for good: their supervisor was told to leave dead what dies."""
    for process in cluster.of_role('services'):
        os.kill(process['pid'], signal.SIGKILL)
    wait_for('status to say it', lambda: 'no scheduler is connected' in cluster.run('status').stdout)
    require('health', not cluster.status()['health']['ok'], cluster.status()['health'])
    require('explain', 'no scheduler is connected' in cluster.run('explain').stdout, '')


def forgets_agents_that_are_gone(cluster):
    """One whose machine is dead, and one that runs."""
    os.kill(next(p['pid'] for p in cluster.of_role('agent') if p['id'] == 'a1'), signal.SIGKILL)
    for name in ('a1', 'a2'):
        cluster.run('drain', '--gone', '--now', name, timeout=90)
        agents = cluster.status()['agents']
        require(f'{name} after drain --gone', all(a['name'] != name or a['state'] == 'gone' for a in agents), agents)


def keeps_every_byte(ensemble, there):
    zk = f'--zk={ensemble.addresses("coordinator")[0]}'
    for data in (b'', b'no end', b'with an end\n', bytes(range(256))):
        there.run('zk', 'set', zk, '-c', '/bytes', '-', data=data)
        seen = there.run('zk', 'get', zk, '/bytes').stdout
        require('zk get', seen == data, seen)
    node = json.loads(there.text('zk', 'get', zk, '/bytes', '--output=json'))
    require('JSON', node['data'] is None and base64.b64decode(node['data_base64']) == bytes(range(256)), node)


def takes_no_folder_for_data(ensemble, there):
    zk = f'--zk={ensemble.addresses("coordinator")[0]}'
    folder = os.open('/', os.O_RDONLY)
    try:
        out = subprocess.run([there.synod, 'zk', 'set', zk, '-c', '/folder', '-'], stdin=folder, capture_output=True,
                             check=False, env=there.env, cwd=there.folder)
    finally:
        os.close(folder)
    require('zk set - </', out.returncode == 2 and b'is a directory' in out.stderr, out)
    there.run('zk', 'get', zk, '/folder', code=1)


def removes_and_copies_trees(ensemble, cluster, there):
    here, to = (f'{c.addresses("coordinator")[0]}' for c in (ensemble, cluster))
    for i in range(20):
        there.run('zk', 'set', f'--zk={here}', '-c', f'/tree/{i % 4}/{i}', f'value {i}')
    out = there.text('zk', 'copy', '/tree', f'--zk={here}', f'--to=zk://{to}')
    require('copy', out == '25 copied, 0 ephemeral skipped\n', out)
    require('the copy', there.text('zk', 'get', f'--zk={to}', '/tree/3/7') == 'value 7', '')
    out = json.loads(there.text('zk', 'rm', '-r', '/tree', f'--zk={here}', '--output=json'))
    require('rm -r', out == {'removed': 25, 'kept': []}, out)
    there.run('zk', 'rm', '-r', '/tree', f'--zk={here}', code=1)
    there.run('zk', 'set', f'--zk={here}', '-c', '/a/b', 'x')
    out = there.text('zk', 'rm', '-r', '/', f'--zk={here}')
    require('rm -r /', out.startswith('3 removed; /zookeeper'), out)  # /a, /a/b and /bytes
    require('what is left', there.text('zk', 'ls', '/', f'--zk={here}') == 'zookeeper\n', '')


def sets_and_shows_quotas(ensemble, there):
    zk = f'--zk={ensemble.addresses("coordinator")[0]}'
    there.run('zk', 'quota', zk, '/limited', '--nodes', '3', code=1)  # no such node
    there.run('zk', 'set', zk, '-c', '/limited/one', '12345')
    out = there.text('zk', 'quota', zk, '/limited', '--nodes', '3', '--hard-bytes', '100')
    require('set', out == '/limited  nodes 2 of 3  bytes 5 of 100, hard\n', out)
    there.run('zk', 'quota', zk, '/limited/one', '--nodes', '3', code=1)  # one above it has one
    there.run('zk', 'set', zk, '-c', '/limited/two', '67')
    there.run('zk', 'quota', zk, '/limited', '--nodes', 'none')
    out = json.loads(there.text('zk', 'quota', zk, '--output=json'))
    require('JSON', out == [{'path': '/limited', 'count': 3, 'bytes': 7, 'count_soft_limit': -1, 'byte_soft_limit': -1,
                             'count_hard_limit': -1, 'byte_hard_limit': 100}], out)
    there.run('zk', 'quota', zk, '/limited', '--nodes', 'many', code=2)
    there.run('zk', 'quota', zk, '/limited', '--delete')
    require('what is left', there.text('zk', 'ls', '/zookeeper/quota', zk) == '', '')
    there.run('zk', 'rm', '-r', '/limited', zk)


def reads_names_in_one_way(cluster):
    """Whatever a command is about: an app, its instance, a job, a task of another framework."""
    cluster.run('run', '--name', 'team/shop', '--instances', '2', '--mem', '32', '--', 'echo open; exec sleep 1000')
    cluster.run('job', 'run', 'report', '--mem', '32', '--', 'echo done')

    def says(words, *arguments, code=0):
        out = cluster.run(*arguments, check=False)
        told = out.stdout + out.stderr
        require(' '.join(arguments), out.returncode == code and words in told, (out.returncode, told))
    task = next(t['id'] for t in cluster.status()['tasks'] if t['name'] == 'team/shop.1')
    for name in ('team/shop', '/team/shop', 'team/shop.1', '/team/shop.1', task, task[:-1]):
        says('team/shop: 2 desired, 2 running', 'explain', name)
        says('first recorded version', 'history', name)
    for name in ('team/shop.1', '/team/shop.1', task):
        says('hello', 'exec', name, '--', 'echo', 'hello')
        says('stdout', 'files', name)
    for name in ('team/shop.1', '/team/shop', task[:-1]):
        says('open', 'logs', name)
    for name in ('report', '/report'):
        says('succeeded', 'explain', name)
        says('succeeded', 'history', name)
        says('report is a job', 'kill', name, code=2)
        says('report is a job', 'scale', name, '2', code=2)
    for command in (('kill',), ('explain',), ('restart',), ('history',), ('rollback',), ('stop',), ('logs',),
                    ('scale', '3'), ('exec', 'true'), ('files',), ('top',)):
        says('did you mean team/shop?', command[0], 'team/shpo', *command[1:],
             code=125 if command[0] == 'exec' else 1)
    says('synod restart team/shop', 'restart', 'team/shop.1', code=2)
    says('team is a namespace', 'delete', 'team', code=2)
    cluster.run('run', '--name', 'solo/db', '--cpus', '0.01', '--mem', '32', '--', 'sleep', '900')
    wait_for('its task', lambda: any(t['name'] == 'solo/db.1' for t in cluster.status()['tasks']))
    says('solo is a namespace', 'delete', 'solo', code=2)
    says('did you mean solo/db?', 'delete', 'sol', code=1)
    says('starts a replacement', 'kill', 'solo_db.1')
    cluster.run('delete', 'solo/db')
    says('starts a replacement', 'kill', '/team/shop.2')
    wait_for('another instance', lambda: '2 desired, 2 running' in cluster.run('explain', 'team/shop').stdout)
    cluster.run('job', 'rm', '/report')


def stops_and_starts(cluster):
    require('stop', 'is stopped' in cluster.run('stop', '/team/shop').stdout, '')
    require('ps', 'synod start team/shop' in cluster.run('ps').stdout.replace(' --dir=' + cluster.directory, ''), '')
    require('again', 'stopped already' in cluster.run('stop', 'team/shop').stdout, '')
    cluster.run('start', 'team/shop')
    require('as many as before', '2 desired, 2 running' in cluster.run('explain', 'team/shop').stdout, '')
    require('not stopped', 'not stopped' in cluster.run('start', 'team/shop').stdout, '')
    cluster.run('kill', '/team/shop')


def speaks_as_files_are_written(cluster, folder):
    """Files as people write them, and what is wrong with them in their words."""
    path = os.path.join(folder, 'app.yaml')

    def apply(*lines, code=0, flags=('-f',)):
        with open(path, 'w', encoding='utf-8') as out:
            out.write('\n'.join(('id: /written', 'cpus: 0.1', *lines)))
        out = cluster.run('apply', *flags, path, check=False)
        require(f'apply {lines}', out.returncode == code, (out.returncode, out.stdout, out.stderr))
        return out.stdout + out.stderr
    sleep = 'cmd: exec sleep 1000'
    apply(sleep, 'mem: 0.03125GB', 'env: {DB_PASSWORD: hunter1}')
    require('32 MiB', json.loads(cluster.run('explain', '--output=json', 'written').stdout)['mem'] == 32, '')
    out = apply(sleep, 'mem: 1 lot', code=2)
    require('size', 'mem: "1 lot" is not a size such as 128 (MiB), 512MB or 2GB' in out, out)
    out = apply(sleep, 'instances: many', code=2)
    require('number', 'instances must be a number, not "many"' in out, out)
    out = apply('container: {type: DOCKER, docker: {image: alpine, parameters: [{key: gpus, value: all}]}}', code=2)
    require('docker parameter', 'gpus' in out, out)
    apply(sleep, 'env: {DB_PASSWORD: hunter2}')
    for command in (('history', 'written'), ('history', 'written', '--output=json'), ('plan', path),
                    ('plan', '--output=json', path)):
        out = cluster.run(*command, check=False).stdout
        require(f'{command}', 'hunter' not in out and ('DB_PASSWORD' in out or command[0] == 'plan'), out)
    require('if asked for', 'hunter1 -> hunter2' in cluster.run('history', '--env', 'written').stdout, '')
    cluster.run('rollback', 'written', '1')
    out = cluster.run('rollback', 'written', '99', check=False).stderr
    require('unknown version', 'has no version "99"; there are 3, 2, 1' in out, out)
    with tempfile.TemporaryDirectory() as empty:
        out = cluster.run('apply', empty, check=False)
    require('an empty folder', out.returncode == 2 and 'has no .json, .yaml or .yml file' in out.stderr, out)
    require('help', '--instances' in cluster.run('help', 'run').stdout, '')
    cluster.run('kill', 'written')


def says_what_it_waits_for(cluster, folder):
    path = os.path.join(folder, 'huge.yaml')
    with open(path, 'w', encoding='utf-8') as out:
        out.write('- {id: /small, cmd: sleep 1000, cpus: 0.1, mem: 32}\n'
                  '- {id: /huge, cmd: sleep 1000, cpus: 99}\n'
                  '- {id: /never, cmd: sleep 1000, cpus: 0.1}\n')
    out = cluster.run('apply', path, '--timeout=5s', check=False)
    require('apply at its time limit', out.returncode == 4, out)
    for words in ('huge: waiting: no agent has 99 cpus', 'the deployment continues', ' done: small\n',
                  ' not changed: never\n'):
        require('what is done and what not', words in out.stdout, out.stdout)
    cluster.run('kill', 'small', 'huge')


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    started = time.monotonic()

    def done(step):
        print(f' {step:40} {time.monotonic() - started:5.1f} s', flush=True)
    try:
        with tempfile.TemporaryDirectory() as folder, Cluster(options.synod, no_restart='true') as cluster, \
                Cluster(options.synod, masters=0, coordinators=1) as ensemble:
            require('coordinators alone', 'quorum 1/1' in ensemble.up_output, ensemble.up_output)
            status = ensemble.run('status').stdout
            require('their status', ' quorum   1/1   leader c1' in status, status)
            there = Elsewhere(os.path.abspath(options.synod), folder)
            keeps_every_byte(ensemble, there)
            takes_no_folder_for_data(ensemble, there)
            removes_and_copies_trees(ensemble, cluster, there)
            sets_and_shows_quotas(ensemble, there)
            done('nodes')
            status_says_that_snapshots_need_a_super_user(cluster)
            a_second_up_leaves_the_first_alone(cluster)
            runs_apps_from_elsewhere(cluster, there)
            waits_for_the_only_master_it_knows(there)
            done('apps from elsewhere')
            drains_an_agent(cluster)
            done('an agent is drained')
            reads_names_in_one_way(cluster)
            stops_and_starts(cluster)
            done('names')
            speaks_as_files_are_written(cluster, folder)
            says_what_it_waits_for(cluster, folder)
            done('files and waiting')
            says_when_no_scheduler_is_left(cluster)
            done('no scheduler')
            forgets_agents_that_are_gone(cluster)
            done('agents that are gone')
    except Failed as failure:
        print(f'command_line: FAILED: {failure}', file=sys.stderr)
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
