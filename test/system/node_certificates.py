#!/usr/bin/env python3
"""Only node certificates register agents and read the table of services; those of users do not.

    node_certificates.py --synod build/synod
"""
import argparse
import contextlib
import http.client
import os
import pwd
import shutil
import ssl
import subprocess
import sys
import tempfile
from collections.abc import Iterator

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402
from ports import free_base_port  # noqa: E402
from rights import Company, demand  # noqa: E402

SMALL = {'secure': 'true', 'coordinators': 1, 'masters': 1, 'services': 1, 'agents': 1}


class Story(Company):
    def __init__(self, cluster: Cluster, folder: str) -> None:
        super().__init__(cluster, folder)
        self.tls = os.path.join(cluster.directory, 'tls')
        self.port = free_base_port()
        self.log = os.path.join(folder, 'agent.log')

    def pem(self, name: str) -> str:
        return os.path.join(self.tls, name + '.pem')

    def sign(self, name: str, extensions: str) -> None:
        """As an authority of the operator's own would."""
        key, request, config = (os.path.join(self.folder, name + end) for end in ('.key', '.csr', '.cnf'))
        with open(config, 'w', encoding='utf-8') as out:
            out.write(extensions)
        subprocess.run(['openssl', 'req', '-new', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes',
                        '-subj', f'/CN={name}', '-keyout', key, '-out', request], capture_output=True, check=True)
        signed = subprocess.run(['openssl', 'x509', '-req', '-in', request, '-CA', self.pem('authority'), '-CAkey',
                                 os.path.join(self.tls, 'authority.key'), '-days', '1', '-extfile', config],
                                capture_output=True, text=True, check=True).stdout
        with open(self.pem(name), 'w', encoding='utf-8') as out:
            out.write(read(key) + signed + read(self.pem('authority')))

    def asks(self, name: str, method: str = 'GET', path: str = '/synod/v1/table') -> int:
        context = ssl.create_default_context(cafile=self.pem('authority'))
        context.load_cert_chain(self.pem(name))
        host, port = self.c.addresses('services')[0].rsplit(':', 1)
        with contextlib.closing(http.client.HTTPSConnection(host, int(port), timeout=20, context=context)) as to:
            try:
                to.request(method, path, '{"calls":[]}' if method == 'POST' else None)
                return to.getresponse().status
            except OSError:
                return 0

    @contextlib.contextmanager
    def agent(self, certificate: str, work: str = 'extra') -> Iterator[None]:
        """An agent called `work`. It is killed, so that its tasks stay."""
        zk = f'zk://{self.c.addresses("coordinator")[0]}/mesos?tls={self.pem(certificate)}'
        with open(self.log, 'w', encoding='utf-8') as log, subprocess.Popen(
                [self.c.synod, 'agent', f'--master={zk}', f'--tls={self.pem(certificate)}', '--ip=127.0.0.1',
                 '--hostname=127.0.0.1', f'--port={self.port}', f'--work_dir={os.path.join(self.c.directory, work)}',
                 f'--attributes=name:{work}', '--resources=cpus:1;mem:256;disk:100;ports:[]', '--dns_port=0',
                 '--xds_port=0'], stdout=log, stderr=log) as process:
            try:
                yield
            finally:
                process.kill()

    def is_active(self, name: str) -> bool:
        out = subprocess.run([self.c.synod, 'status', '--output=json', '-q', 'agents'], capture_output=True,
                             timeout=60, env=self.olga.env)
        return out.returncode == 0 and any(
            one['name'] == name and one['state'] == 'active' for one in self.olga.told('status')['agents'])

    def is_refused(self, certificate: str, work: str) -> bool:
        with self.agent(certificate, work):
            wait_for('the master to decide',
                     lambda: 'master rejected' in read(self.log) or 'registered' in read(self.log))
            return 'node certificate' in read(self.log)


def read(path: str) -> str:
    with open(path, encoding='utf-8', errors='replace') as file:
        return file.read()


def users_register_no_agent(story: Story) -> None:
    for name in ('ann', 'allpurpose'):
        demand(story.is_refused(name, name), f'{name} registers an agent')
    with story.agent('plain'):
        wait_for('the agent with a node certificate', lambda: story.is_active('extra'))
    demand(story.is_refused('ann', 'extra'), 'ann registers as an agent that is known')


def users_read_no_table(story: Story) -> None:
    for name, expected in (('ann', [403, 403]), ('allpurpose', [403, 403]), ('server', [200, 204]),
                           ('plain', [200, 204])):
        got = [story.asks(name), story.asks(name, 'POST', '/synod/v1/calls')]
        demand(got == expected, f'{name} is answered {got}')
    demand('CN=ann' in story.olga.run('status').stdout, 'status does not say who is refused the table')


def the_two_kinds_are_not_mixed_up(story: Story) -> None:
    story.olga.run('tls', 'client', 'server', f'--dir={story.tls}', code=2)
    story.olga.run('tls', 'init', 'ann', f'--dir={story.tls}', code=2)
    demand(not os.path.exists(os.path.join(story.tls, 'server.p12')), 'a browser gets the key of a node')


def each_p12_has_its_own_password(story: Story) -> None:
    def opens(name: str, password: str) -> bool:
        return subprocess.run(['openssl', 'pkcs12', '-noout', '-in', os.path.join(story.tls, name + '.p12'), '-passin',
                               password], capture_output=True).returncode == 0
    demand(not opens('ann', 'pass:synod') and not opens('client', 'pass:synod'), 'the password is synod')
    own = os.path.join(story.tls, 'ann.p12.password')
    demand(opens('ann', 'file:' + own) and not opens('client', 'file:' + own), 'the password is not that of this file')
    demand(os.stat(own).st_mode & 0o077 == 0, 'others read the password')


def fresh(synod: str, folder: str) -> int:
    code = 0
    with Cluster(synod, **SMALL) as cluster:
        story = Story(cluster, folder)
        story.olga.run('tls', 'client', 'ann', f'--dir={story.tls}')
        story.sign('allpurpose', 'extendedKeyUsage=serverAuth,clientAuth\nsubjectAltName=DNS:allpurpose\n')
        story.sign('plain', 'subjectAltName=IP:127.0.0.1\n')
        story.olga_turns_rights_on()
        for step in (users_register_no_agent, users_read_no_table, the_two_kinds_are_not_mixed_up,
                     each_p12_has_its_own_password):
            try:
                step(story)
                print(f' {step.__name__.replace("_", " ")}', flush=True)
            except Failed as error:
                print(f'FAILED: {step.__name__}: {error}', flush=True)
                code = 1
    return code


def without_tls(synod: str, folder: str) -> None:
    """There the kernel says who is no machine."""
    nobody = pwd.getpwnam('nobody').pw_uid
    home = os.path.join(folder, 'nobody')
    os.mkdir(home)
    os.chown(home, nobody, -1)
    log, program = os.path.join(home, 'log'), shutil.copy(synod, home)
    with Cluster(synod, coordinators=1, masters=1, services=1, agents=1) as cluster:
        cluster.run('rights', 'on', '--admin', 'olga')
        scheduler = cluster.addresses('services')[0]

        def status(path: str, user: int) -> str:
            return subprocess.run(['curl', '-so', '/dev/null', '-m2', '-w%{http_code}', f'http://{scheduler}{path}'],
                                  user=user, capture_output=True, text=True).stdout
        wait_for('access control', lambda: status('/v2/apps', 0) == '401')
        both = [status('/synod/v1/table', user) for user in (nobody, 0)]
        demand(both == ['403', '200'], f'the table answers another Unix user and root {both}')
        with open(log, 'w', encoding='utf-8') as out, subprocess.Popen(
                [program, 'agent', f'--master={cluster.addresses("master")[0]}', '--ip=127.0.0.1', '--dns_port=0',
                 '--xds_port=0', f'--port={free_base_port()}', f'--work_dir={home}/work'],
                user=nobody, cwd=home, stdout=out, stderr=out) as agent:
            try:
                wait_for('the master to decide', lambda: 'master rejected' in read(log) or 'registered' in read(log))
            finally:
                agent.kill()
        demand('Unix user nobody' in read(log), 'another Unix user registers an agent')
    print(' without TLS other Unix users are no machines')


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or '').split('\n', maxsplit=1)[0])
    parser.add_argument('--synod', default='build/synod')
    options = parser.parse_args()
    try:
        with tempfile.TemporaryDirectory() as folder:
            os.chmod(folder, 0o755)  # tasks of other users start the program there
            code = fresh(options.synod, folder)
            if os.geteuid() == 0:
                without_tls(options.synod, folder)
            return code
    except Failed as error:
        print(f'FAILED: {error}')
        return 1


if __name__ == '__main__':
    sys.exit(main())
