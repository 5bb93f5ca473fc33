#!/usr/bin/env python3
"""`synod up --secure`: an app runs and is reached, frameworks and operators come by HTTPS with a certificate, and who
has none is refused at each port of the cluster.

    secure_up.py --synod build/synod
"""
import argparse
import http.client
import json
import os
import re
import socket
import ssl
import subprocess
import sys
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for  # noqa: E402

PATIENCE_SECONDS = 10
SUBSCRIBE = {'type': 'SUBSCRIBE', 'subscribe': {'framework_info': {'user': 'root', 'name': 'by-https'}}}


def demand(condition, what):
    if not condition:
        raise Failed(what)


class Secured:
    def __init__(self, cluster):
        self.c = cluster
        self.files = os.path.join(cluster.directory, 'tls')

    def file(self, name):
        return os.path.join(self.files, name)

    def context(self, own=None):
        """Believes the cluster's authority; shows a certificate if it has one."""
        context = ssl.create_default_context(cafile=self.file('authority.pem'))
        if own is not None:
            context.load_cert_chain(own)
        return context

    def ask(self, address, path='/health', own=None, plain=False, app=None):
        """(status, body) by HTTPS, or by HTTP, as our page asks. An app is posted."""
        host, port = address.rsplit(':', 1)
        connection = (http.client.HTTPConnection(host, int(port), timeout=PATIENCE_SECONDS) if plain else
                      http.client.HTTPSConnection(host, int(port), timeout=PATIENCE_SECONDS, context=self.context(own)))
        try:
            connection.request('GET' if app is None else 'POST', path, app and json.dumps(app),
                               {'X-Synod-Console': '1', 'Content-Type': 'application/json'})
            answer = connection.getresponse()
            return answer.status, answer.read().decode(errors='replace')
        finally:
            connection.close()

    def http_addresses(self):
        return [address for role in ('master', 'agent', 'services') for address in self.c.addresses(role)]

    # ---- members

    def says_so(self):
        demand(re.search(r'^ console +https://', self.c.up_output, re.M), f'up names no https page: {self.c.up_output}')
        demand(re.search(r'^ secured ', self.c.up_output, re.M), f'up says nothing of security: {self.c.up_output}')
        demand(re.search(r'^ secured ', self.c.run('status').stdout, re.M), 'status does not say that it is secured')
        demand(self.c.status()['secured'] is True, 'status --output json does not say that it is secured')

    def runs_an_app(self):
        self.c.run('run', '--name', 'web', '--ports', '1', '--', 'exec python3 -m http.server $PORT0')
        row = re.search(r'web\.1 +running +a\d +\S+ of \S+ +\S+ MiB +(\d+)', self.c.run('ps').stdout)
        demand(row is not None, 'ps does not list the app')

        def page():
            try:
                return urllib.request.urlopen(f'http://127.0.0.1:{row.group(1)}/', timeout=2).read()
            except OSError:
                return None
        wait_for('the app to answer', page)
        demand(self.c.run('exec', 'web.1', '--', 'echo', 'inside').stdout == 'inside\n', 'exec')
        demand(self.c.run('run', '--foreground', '--', 'echo out').stdout == 'out\n', 'run --foreground')

    def browsers_and_frameworks_come_in(self):
        own = self.file('client.pem')
        for address in self.http_addresses():
            demand(self.ask(address, own=own)[0] == 200, f'{address} refuses the certificate of a client')
        master = self.c.status()['leader']['master']['address']
        with open(self.file('client.p12.password'), encoding='utf-8') as file:
            password = file.read().strip()
        shown = subprocess.run(['curl', '-sS', '--cacert', self.file('authority.pem'), '--cert-type', 'P12',
                                '--cert', f'{self.file("client.p12")}:{password}', f'https://{master}/'],
                               capture_output=True, text=True, timeout=30)
        demand('<html' in shown.stdout, f'no page for the certificate of browsers: {shown.stderr}')
        host, port = master.rsplit(':', 1)
        connection = http.client.HTTPSConnection(host, int(port), timeout=PATIENCE_SECONDS, context=self.context(own))
        connection.request('POST', '/api/v1/scheduler', json.dumps(SUBSCRIBE), {'Content-Type': 'application/json'})
        answer = connection.getresponse()
        demand(answer.status == 200 and b'SUBSCRIBED' in answer.read1(), 'a framework cannot subscribe by https')
        connection.close()

    def the_page_works_at_any_master(self):
        """One that does not lead hands on what it is asked, and what it is told."""
        own = self.file('client.pem')
        for i, master in enumerate(self.c.addresses('master')):
            status, me = self.ask(master, '/synod/v1/me', own)
            demand(status == 200 and all(json.loads(me)['may'].values()), f'{master} lets its page do less: {me}')
            status, apps = self.ask(master, '/synod/v1/services?app=web', own)
            demand(status == 200 and json.loads(apps)['apps'][0]['tasks'], f'{master} does not know the app: {apps}')
            app = {'id': f'/paged{i}', 'cmd': 'exec sleep 1000', 'cpus': 0.01, 'mem': 16}
            status, answer = self.ask(master, '/v2/apps', own, app=app)
            demand(status == 201, f'{master} takes no app from its page: {status} {answer}')

    def certificates_open_no_passwords(self):
        """The registry has a password: what a master's own certificate opens there is shown to nobody."""
        own = self.file('client.pem')
        for master in self.c.addresses('master'):
            status, why = self.ask(master, '/synod/v1/znodes?path=/mesos.services/web', own)
            demand(status == 403 and 'protected by an ACL' in why, f'{master} shows an app: {status} {why}')
            status, node = self.ask(master, '/synod/v1/znodes?path=/', own)
            demand(status == 200 and 'mesos.services' in node, f'{master} does not show the root: {status} {node}')

    def tasks_read_no_certificate(self):
        """SYNOD_CLUSTER leads each task to the folder of certificates, which is for those who started the cluster."""
        demand(os.stat(self.files).st_mode & 0o777 == 0o700, 'the folder of certificates is open')
        if os.getuid() != 0:
            return  # all tasks run as the one who started the cluster
        os.chmod(self.c.directory, 0o711)  # as `up` makes it
        look = 'for f in "" authority.key client.pem client.p12 server.pem registry; do'
        app = {'id': '/reader', 'user': 'nobody', 'cpus': 0.01, 'mem': 16,
               'cmd': f'{look} cat $SYNOD_CLUSTER/tls/$f && echo READ; done; id -un; exec sleep 1000'}
        status, answer = self.ask(self.c.addresses('master')[0], '/v2/apps', self.file('client.pem'), app=app)
        demand(status == 201, f'no app that reads: {status} {answer}')

        def output():
            text = self.c.run('logs', 'reader.1', check=False).stdout
            return text if 'nobody' in text else None
        said = wait_for('the app has tried', output)
        demand('READ' not in said and 'BEGIN' not in said, f'a task reads certificates: {said}')

    # ---- strangers

    def strangers_are_refused(self):
        for address in self.http_addresses():
            status, why = self.ask(address)
            demand(status == 403 and 'certificate' in why, f'{address} answers who has no certificate: {status} {why}')
            status, why = self.ask(address, plain=True)
            demand(status == 403 and f'https://{address}' in why, f'{address} answers clear text: {status} {why}')
        theirs = os.path.join(self.c.directory, 'theirs')
        self.c.run('tls', 'init', 'eve', '--dir', theirs)
        for address in self.http_addresses():
            try:
                status, _ = self.ask(address, own=os.path.join(theirs, 'eve.pem'))
                demand(False, f'{address} answers the certificate of another authority: {status}')
            except OSError:
                pass
        for address in self.c.addresses('coordinator') + self.peer_addresses():
            demand(self.talk(address, None) == b'', f'{address} answers clear text')
            demand(self.talk(address, self.context()) == b'', f'{address} answers who has no certificate')

    def only_executors_need_no_certificate(self):
        """They know none: their route of the agent on their own machine is open, and nothing that looks like it."""
        call = {'type': 'GET_CONTAINERS'}
        for address in self.c.addresses('agent'):
            for path in ('/api/v1/executor', '/slave(1)/api/v1/executor'):
                status, why = self.ask(address, path, plain=True, app=call)
                demand(status == 400, f'{address} does not hear an executor at {path}: {status} {why}')
            for path in ('/api/v1', '/api/v1/api/v1/executor', '/slave(1)/api/v1/api/v1/executor',
                         '/api/v1/operator/api/v1/executor', '/api/v1/executor/../api/v1/executor',
                         '/api/v1/%61pi/v1/executor', '//api/v1/operator//api/v1/executor',
                         '/api/v1/operator?/api/v1/executor', '/state/api/v1/executor'):
                for plain in (True, False):
                    status, why = self.ask(address, path, plain=plain, app=call)
                    demand(status == 403 and 'certificate' in why,
                           f'{address} answers who has no certificate at {path}: {status} {why}')

    def peer_addresses(self):
        found = []
        for process in self.c.of_role('coordinator'):
            with open(process['command'][-1], encoding='utf-8') as f:
                found += re.findall(r'^server\.\d+=(127\.0\.0\.1:\d+):', f.read(), re.M)
        demand(found, 'no ports of coordinators among themselves')
        return sorted(set(found))

    @staticmethod
    def talk(address, context):
        """What a coordinator says to a word of monitors; by TLS if there is a context."""
        host, port = address.rsplit(':', 1)
        try:
            with socket.create_connection((host, int(port)), timeout=PATIENCE_SECONDS) as plain:
                connection = plain if context is None else context.wrap_socket(plain, server_hostname=host)
                connection.sendall(b'ruok')
                if context is None:
                    # Four bytes are less than a TLS header: the server would wait for more until it times out.
                    plain.shutdown(socket.SHUT_WR)
                answer = connection.recv(100)
                is_tls_alert = context is None and answer.startswith(b'\x15\x03')
                return b'' if is_tls_alert else answer
        except (ssl.SSLError, ConnectionError):
            return b''

    def no_stranger_joins(self):
        """An agent without a certificate, which its master tells why; and the registry is not for everybody."""
        master = self.c.status()['leader']['master']['address']
        log = os.path.join(self.c.directory, 'stranger.log')
        with open(log, 'w', encoding='utf-8') as out:
            agent = subprocess.Popen([self.c.synod, 'agent', f'--master={master}', '--ip=127.0.0.1', '--port=0',
                                      f'--work_dir={self.c.directory}/stranger'], stdout=out, stderr=out)

        def told():
            with open(log, encoding='utf-8') as f:
                return re.search('403.*certificate', f.read())
        try:
            wait_for('the stranger is told why', told)
        finally:
            agent.terminate()
            agent.wait(timeout=30)
        demand(len(self.c.status()['agents']) == len(self.c.addresses('agent')), 'a stranger has become an agent')
        for command in (('set', '/mesos.synod/epoch', 'mine'), ('ls', '/mesos.services')):
            closed = self.c.run('zk', *command, check=False)
            demand(closed.returncode != 0 and 'NOAUTH' in closed.stderr.upper().replace(' ', ''),
                   f'zk {" ".join(command)} needs no password: {closed.stdout}{closed.stderr}')

    def stays_so(self):
        """Without the flag, and with the password that its registry knows."""
        self.c.run('down')
        del self.c.options['secure']
        self.c.up_output = self.c.up()
        self.says_so()
        wait_for('the app runs again', lambda: re.search(r'web\.1 +running', self.c.run('ps').stdout))


def a_revoked_user_is_rejected_by_all(cluster):
    folder = os.path.join(cluster.directory, 'tls')
    cluster.run('tls', 'auto', '--dir', folder)
    cluster.run('tls', 'client', 'eve', '--dir', folder)
    context = ssl.create_default_context(cafile=f'{folder}/authority.pem')
    context.load_cert_chain(f'{folder}/eve.pem')
    page = b'GET /version HTTP/1.0\r\n\r\n'
    ports = {address: page for address in cluster.addresses('master')}
    for one in cluster.of_role('coordinator'):
        ports.update({one['address']: b'ruok', one['etcd'].removeprefix('https://'): page})

    def admits(address):
        host, port = address.split(':')
        try:
            plain = socket.create_connection((host, port), PATIENCE_SECONDS)
            with context.wrap_socket(plain, server_hostname=host) as s:
                s.sendall(ports[address])
                return s.recv(4) != b''
        except OSError:
            return False
    wait_for('all ports to admit her', lambda: all(map(admits, ports)))
    cluster.run('tls', 'revoke', 'eve', '--dir', folder)
    wait_for('all ports to reject her', lambda: not any(map(admits, ports)), PATIENCE_SECONDS, 0.2)
    cluster.run('zk', 'ls', '/')


def main():
    parser = argparse.ArgumentParser(description=__doc__.split('\n')[0])
    parser.add_argument('--synod', default='build/synod')
    options = parser.parse_args()
    try:
        with Cluster(options.synod, secure='true', services=1) as cluster:
            scene = Secured(cluster)
            for step in (scene.says_so, scene.runs_an_app, scene.browsers_and_frameworks_come_in,
                         scene.the_page_works_at_any_master, scene.certificates_open_no_passwords,
                         scene.tasks_read_no_certificate,
                         scene.strangers_are_refused, scene.only_executors_need_no_certificate,
                         scene.no_stranger_joins, scene.stays_so):
                step()
                print(f' {step.__name__.replace("_", " ")}', flush=True)
            a_revoked_user_is_rejected_by_all(cluster)
    except Failed as error:
        print(f'FAILED: {error}')
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
