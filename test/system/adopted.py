#!/usr/bin/env python3
"""`synod ensemble adopt` and `release` in a cluster of `synod up`, under a writing client and with a running app.

    adopted.py --synod build/synod [--secure]

--secure: with TLS, and access control from the start.
"""
import argparse
import contextlib
import glob
import json
import logging
import os
import shutil
import signal
import sys

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402
from managed_ensembles import Writer, frozen  # noqa: E402
from marathon_pods import expect  # noqa: E402
from residents import call  # noqa: E402

NAME = 'core'


def refuses(cluster, why, *words):
    out = cluster.run(*words, check=False)
    expect(f'synod {" ".join(words)}: {out.stdout}{out.stderr}', (out.returncode in (1, 2), why in out.stderr),
           (True, True))


@contextlib.contextmanager
def token(text):
    before, os.environ['SYNOD_TOKEN'] = os.environ.get('SYNOD_TOKEN', ''), text
    try:
        yield
    finally:
        os.environ['SYNOD_TOKEN'] = before


class Adoption:
    def __init__(self, cluster, secure):
        self.c, self.secure = cluster, secure
        os.chmod(cluster.directory, 0o711)  # for the Unix user of a team's members
        own = f'{cluster.directory}/tls/client.pem'
        tls = {'use_ssl': True, 'ca': own, 'certfile': own, 'keyfile': own} if secure else {}
        if secure:
            os.environ['SYNOD_TOKEN'] = cluster.run('rights', 'on', '--admin', 'olga').stdout.splitlines()[-1]
        cluster.run('run', '--name', 'web', '--cpus', '0.05', '--', 'exec sleep 1000')
        self.writer = Writer(','.join(cluster.addresses('coordinator')), timeout=20, **tls)

    def show(self):
        out = self.c.run('ensemble', 'show', NAME, '-o', 'json', check=False)
        return json.loads(out.stdout) if out.returncode == 0 else {'state': 'unknown', 'members': []}

    def healthy(self, condition=lambda members: True):
        return wait_for('a healthy ensemble', timeout=60, interval=0.3, predicate=lambda: (
            now := self.show())['state'] == 'Healthy' and condition(now['members']) and now['members'])

    def roles(self):
        lines = [line for line in self.c.run('zk', 'config').stdout.split() if line.startswith('server.')]
        return {int(line[7:].split('=')[0]): line.split(';')[0].rsplit(':', 1)[1] for line in lines}

    def pids(self, *roles):
        return [one['pid'] for role in roles for one in self.c.of_role(role)]

    def member_pids(self):
        pids = []
        for path in glob.glob(f'{self.c.directory}/a?/members/{NAME}-*/process.json'):
            with open(path) as file:
                pids.append(json.load(file)['pid'])
        return pids

    def what_runs(self):
        web = [task['pid'] for task in self.c.status()['tasks'] if task['name'] == 'web.1']
        return web, self.pids('master', 'services', 'agent', 'coordinator'), self.writer.client.client_id[0]

    def findings(self, check):
        checks = json.loads(self.c.run('doctor', '-o', 'json', check=False).stdout)['checks']
        return ' '.join(one['text'] for one in checks if one['check'] == check and not one['ok'])

    def what_is_unsafe_is_refused(self):
        adopt = ('ensemble', 'adopt', NAME)
        refuses(self.c, 'not the password', *adopt, '--auth', 'digest:super:wrong')
        refuses(self.c, 'at least 3', *adopt, '--members', '1')
        refuses(self.c, 'need as many agents', *adopt, '--members', '5')
        self.c.run('ensemble', 'create', NAME, '--mem', '64Mi')
        refuses(self.c, 'does not hold', 'ensemble', 'release', NAME)
        own = ('--zk', 'zk://' + self.show()['connect'])
        self.c.run('zk', 'create', *own, '/theirs')
        refuses(self.c, 'znodes of its own', *adopt)
        self.c.run('zk', 'rm', *own, '/theirs')
        if self.secure:
            self.c.run('acl', 'grant', 'ann', 'own', '/' + NAME)
            self.ann = self.c.run('token', 'new', 'ann').stdout.strip()
            with token(self.ann):
                refuses(self.c, 'own', *adopt)
        expect('the voters', self.roles(), dict.fromkeys((1, 2, 3), 'participant'))

    def it_is_adopted_while_everything_runs(self):
        before = self.what_runs()
        self.c.run('ensemble', 'adopt', NAME)
        expect('the servers', self.roles(),
               dict.fromkeys((1, 2, 3), 'observer') | dict.fromkeys((101, 102, 103), 'participant'))
        self.writer.progresses()
        expect('processes and the session', self.what_runs(), before)
        members = {one['address'] for one in self.show()['members']}
        wait_for('the quorum in status', interval=0.3, predicate=lambda: (now := self.c.status())['health']['ok'] and {
            one['address'] for one in now['coordinators']} == members)
        expect('status', f"ensemble {NAME} (the cluster's state): Healthy, 3/3" in self.c.run('status').stdout, True)
        expect('doctor', (self.findings('health'), NAME in self.findings('root')), ('', False))
        expect('who runs the members', {os.stat(f'/proc/{pid}').st_uid for pid in self.member_pids()}, {os.getuid()})
        self.c.run('ensemble', 'adopt', NAME)  # again, it changes nothing

    def etcd_clients_keep_their_address(self):
        etcd = self.c.of_role('coordinator')[0]['etcd'].removeprefix('http://')
        lease = call(etcd, 'POST', '/v3/lease/grant', {'TTL': 2})['ID']
        call(etcd, 'POST', '/v3/kv/put', {'key': 'aw==', 'value': 'dg==', 'lease': lease})

        def is_there():
            return 'dg==' in str(call(etcd, 'POST', '/v3/kv/range', {'key': 'aw=='}))
        expect('the key', is_there(), True)
        wait_for('its lease to expire', lambda: not is_there(), interval=0.2)

    def it_cannot_be_destroyed(self):
        refuses(self.c, 'ensemble release', 'ensemble', 'delete', '--wipe', '--force', NAME)
        refuses(self.c, 'at least 3', 'ensemble', 'scale', NAME, '1')
        refuses(self.c, 'adopted already', 'ensemble', 'adopt', 'other')
        if self.secure:
            with token(self.ann):
                for verb in ('restart', 'release'):
                    refuses(self.c, 'own', 'ensemble', verb, NAME)

    def its_members_restart_and_move(self):
        self.c.run('ensemble', 'restart', NAME, timeout=120)
        old = self.healthy()[0]
        self.c.run('drain', old['agent'], timeout=120)
        expect('the voters', sorted(n for n, role in self.roles().items() if role == 'participant'), [102, 103, 104])
        self.c.run('drain', '--off', old['agent'])
        self.writer.progresses()

    def a_member_outlives_its_agents_identity(self):
        member = self.healthy()[0]
        pid = next(one['pid'] for one in self.c.of_role('agent') if one['id'] == member['agent'])
        before = set(self.member_pids())
        with frozen(pid):
            shutil.rmtree(f'{self.c.directory}/{member["agent"]}/meta')
            os.kill(pid, signal.SIGKILL)
        self.healthy(lambda now: now[0]['id'] == member['id'] and now[0]['agent_id'] != member['agent_id'])
        expect('the members', set(self.member_pids()), before)

    def all_returns_without_the_coordinators(self):
        with frozen(*self.pids('coordinator')):
            for pid in [*self.pids('master', 'services', 'agent'), *self.member_pids()]:
                os.kill(pid, signal.SIGKILL)
            self.healthy()
            refuses(self.c, 'does not serve', 'ensemble', 'release', NAME)
        self.writer.progresses()

    def silent_servers_are_reported(self):
        with frozen(self.pids('coordinator')[0]):
            wait_for('status', lambda: 'coordinator 1 at' in self.c.status()['health']['text'], interval=0.3)
            expect('doctor', 'coordinator 1 at' in self.findings('health'), True)
        with frozen(*self.member_pids()[:2]):
            wait_for('the cause', lambda: 'none votes' in self.c.run('status', check=False).stderr, interval=0.3)
        self.healthy()

    def it_survives_down_and_up(self):
        self.c.run('run', '--name', 'idle', '--instances', '4', '--cpus', '0.01', '--ports', '1', '--', 'sleep 999')
        used = {one['agent'] for one in self.healthy()}
        spare, = {one['id'] for one in self.c.of_role('agent')} - used
        self.c.run('drain', '--gone', spare)
        wait_for('the supervisor to give up', lambda: 'is not restarted' in self.c.log_tails(100), interval=0.2)
        self.c.run('drain', '--keep', used.pop())
        expect('up', f'{spare} was marked gone' in self.c.up(), True)
        self.c.run('drain', '--off', *[one['agent'] for one in self.healthy() if one['agent'] not in used])
        self.c.run('down')
        expect('what runs after down', self.c.processes_left(), [])
        refuses(self.c, 'keep their number', 'up', '--detach', '--agents=1')
        refuses(self.c, 'ports are fixed', 'up', '--detach', f'--base-port={self.c.base_port + 1}')
        self.c.run('up', '--detach', '--masters=1', '--services=1')
        expect('the agents', [one['state'] for one in self.c.status()['agents']].count('active'), 4)

        def all_apps_run():
            expect('a member that gave up', 'not be restarted' in self.c.run('status').stdout, False)
            return [task['state'] for task in self.c.status()['tasks']].count('TASK_RUNNING') == 1 + 4 + 3
        wait_for("the members' apps on their ports", all_apps_run, interval=0.1)
        self.c.run('kill', 'idle')
        self.healthy()
        self.writer.progresses()

    def its_backup_is_restored_beside_it(self):
        file, before = self.c.directory + '/backup', self.roles()
        self.c.run('cluster', 'backup', file)
        new = Cluster(self.c.synod)
        try:
            new.run('cluster', 'restore', file, '--yes', f'--base-port={new.base_port}',
                    f'--auth=file://{self.c.directory}{"/tls" * self.secure}/registry')
            if self.secure:
                new.run('acl', 'confirm', f'--master={new.directory}/m1/master.sock')
            wait_for('the advice', lambda: f'release --force {NAME}' in new.run('status').stdout, interval=0.3)
            out = new.run('ensemble', 'release', '--timeout=3s', NAME, check=False)
            expect('without --force', (out.returncode, '--force' in out.stderr), (4, True))
            expect('advice', 'gone for good' in new.run('ensemble', 'release', '--force', NAME).stdout, False)
            wait_for('its app alone', interval=0.3, predicate=lambda: (now := new.status())['health']['ok'] and [
                task['name'] for task in now['tasks'] if task['state'] == 'TASK_RUNNING'] == ['web.1'])
        except Failed:
            print(new.run('status', check=False).stdout, new.run('ps', check=False).stdout)
            shutil.copytree(new.directory + '/logs', self.c.directory + '/logs/restored')
            raise
        finally:
            new.__exit__(None, None, None)
        expect('the original', (self.roles(), self.show()['state']), (before, 'Healthy'))

    def it_is_released_while_everything_runs(self):
        before = self.what_runs()
        self.c.run('ensemble', 'release', NAME)
        expect('the servers', self.roles(), dict.fromkeys((1, 2, 3), 'participant'))
        wait_for("the members' data to go", lambda: not glob.glob(f'{self.c.directory}/a?/members/*'))
        self.writer.progresses()
        expect('processes and the session', self.what_runs(), before)
        self.c.run('down')
        self.c.up()
        self.writer.finish()


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--secure', action='store_true')
    options = parser.parse_args()
    secure = {'secure': 'true'} if options.secure else {}
    with Cluster(options.synod, coordinators=3, masters=1, agents=4, services=1, **secure) as cluster:
        logging.basicConfig(filename=f'{cluster.directory}/logs/kazoo.log', level=logging.INFO)
        all_of = Adoption(cluster, options.secure)
        for step in (all_of.what_is_unsafe_is_refused, all_of.it_is_adopted_while_everything_runs,
                     *[all_of.etcd_clients_keep_their_address] * (not options.secure), all_of.it_cannot_be_destroyed,
                     all_of.its_members_restart_and_move, all_of.a_member_outlives_its_agents_identity,
                     all_of.all_returns_without_the_coordinators, all_of.silent_servers_are_reported,
                     all_of.it_survives_down_and_up, all_of.its_backup_is_restored_beside_it,
                     all_of.it_is_released_while_everything_runs):
            try:
                step()
            except Failed as failure:
                raise Failed(f'{step.__name__}: {failure}; {all_of.show()}') from failure
            print(f' {step.__name__.replace("_", " ")}', flush=True)
    print('adopted: ok')


if __name__ == '__main__':
    main()
