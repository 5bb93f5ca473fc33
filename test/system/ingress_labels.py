#!/usr/bin/env python3
"""Labels that restrict access, and whose a host name is: two teams and an ingress in a cluster with access control.

    ingress_labels.py --synod PROGRAM
"""
import argparse
import contextlib
import http.client
import json
import os
import signal
import subprocess
import sys
import tempfile

from cluster import Cluster, Failed, wait_for
from rights import Company, demand


def app(name, **labels):
    """Without instances: the ingress names the app in its 503, which is all that these checks need."""
    return {'id': name, 'cmd': 'exec sleep 1000', 'cpus': 0.1, 'mem': 32, 'instances': 0, 'labels': labels}


class Teams(Company):
    def begin(self):
        self.olga_turns_rights_on()
        for name, team in (('ann', 'shop'), ('eve', 'evil')):
            self.olga.run('user', 'add', name, f'--groups={team}')
            self.olga.run('rights', 'grant', f'@{team}', 'change', f'/{team}')
        self.ann, self.eve = self.joins('ann'), self.joins('eve')

    def call(self, who, method, path, body=None):
        status, text, headers = self.ask('services', method, path, self.as_bearer(who), body)
        return status, json.loads(text or '{}'), headers

    def put(self, who, one):
        return self.call(who, 'PUT', f'/v2/apps{one["id"]}?force=true', one)

    def accepted(self, who, one):
        status, answer, headers = self.put(who, one)
        demand(status in (200, 201), f'{one}: {status} {answer}')
        return ' '.join(headers.get_all('Warning', []))

    def file_of(self, one):
        path = os.path.join(self.folder, 'app.json')
        with open(path, 'w', encoding='utf-8') as out:
            json.dump(one, out)
        return path

    def reached(self, host, path='/', group='external'):
        """The app, or the status."""
        port = self.c.base_port + (44 if group == 'external' else 45)
        with contextlib.closing(http.client.HTTPConnection('127.0.0.1', port, timeout=20)) as connection:
            try:
                connection.request('GET', path, headers={'Host': host})
                answer = connection.getresponse()
            except ConnectionError:
                return None
            return answer.read().decode().split()[5] if answer.status == 503 else answer.status

    def awaits(self, wanted, host, path='/', group='external'):
        wait_for(f'{host}{path} to lead to {wanted}', lambda: self.reached(host, path, group) == wanted)

    def warned_everywhere(self, one, words):
        demand(words in self.ann.run('plan', self.file_of(one), code=2).stdout, f'plan is silent on {words}')
        demand(words in self.accepted('ann', one), f'the answer to the PUT is silent on {words}')
        demand(words in self.ann.run('explain', one['id'][1:]).stdout, f'explain is silent on {words}')

    def restricting_labels_fail_closed(self):
        closed = {'HAPROXY_0_AUTH': ('ops:admin:hash', 403), 'HAPROXY_0_ENABLED': ('false', 404),
                  'HAPROXY_0_BACKEND_NETWORK_ALLOWED_ACL': ('10.1.40.0/24', 403), 'HAPROXY_GROUP': ('internal', 404),
                  'traefik.frontend.auth.basic': ('admin:hash', 403)}
        for i, (label, (value, _)) in enumerate(closed.items()):
            self.warned_everywhere(app(f'/shop/closed{i}', HAPROXY_0_VHOST=f'closed{i}.test', **{label: value}), label)
        demand(not self.accepted('ann', app('/shop/open', HAPROXY_0_VHOST='open.test', HAPROXY_GROUP='external')),
               'a warning without a reason')
        self.awaits('shop/open', 'open.test')
        for i, (label, (_, status)) in enumerate(closed.items()):
            demand(self.reached(f'closed{i}.test') == status, f'{label}: {self.reached(f"closed{i}.test")}')
        wait_for('status to name them', lambda: 'blocks shop/closed0 and 2 more' in self.olga.run('status').stdout)
        self.awaits('shop/closed3', 'closed3.test', group='internal')
        demand(self.reached('open.test', group='internal') == 404, 'the internal ingress serves the group external')

    def a_list_of_callers_is_not_promised(self):
        self.warned_everywhere(app('/shop/db', **{'discovery.callers': '/shop/cart'}), 'NOT enforced')
        applied = self.ann.run('apply', self.file_of(app('/shop/db2', **{'discovery.callers': '/shop/cart'})))
        demand('NOT enforced' in applied.stderr, f'apply is silent: {applied}')

    def the_first_namespace_keeps_a_host(self):
        self.olga.run('ingress', 'assign', '*.cdn.example.com', '/shop')
        self.accepted('ann', app('/shop/web', ingress='shop.example.com/web,*.cdn.example.com'))
        for labels in ({'ingress': 'shop.example.com/web'}, {'ingress': 'SHOP.example.com.:80/login'},
                       {'HAPROXY_0_VHOST': 'shop.example.com'}, {'ingress': 'a.cdn.example.com'},
                       {'ingress': '*.example.com'}):
            status, answer, _ = self.put('eve', app('/evil/web', **labels))
            demand(status == 409 and answer['host'] in answer['message'] and '/shop' not in answer['message'],
                   f'{labels}: {status} {answer}')
        thief = app('/evil/web', ingress='shop.example.com')
        pod = {'id': '/evil/pod', 'labels': thief['labels'], 'containers': [
            {'name': 'c', 'exec': {'command': {'shell': 'true'}}, 'resources': {'cpus': 0.1, 'mem': 32},
             'endpoints': [{'name': 'http', 'hostPort': 0}]}]}
        for method, path, body in (('POST', '/v2/apps', thief), ('PUT', '/v2/apps', [thief]), ('POST', '/v2/pods', pod),
                                   ('PUT', '/v2/groups/evil', {'id': '/evil', 'apps': [thief]})):
            demand(self.call('eve', method, path, body)[0] == 409, f'{method} {path} takes the host')
        demand('shop.example.com' in self.eve.refused('plan', self.file_of(thief)), 'plan does not name the host')
        for host in '*', '*.free.test':
            said = self.eve.run('apply', self.file_of(app('/evil/web', ingress=host)), code=2).stderr
            demand('a wildcard needs an assignment' in said, said)
        self.olga.run('ingress', 'assign', '*', '/evil')
        self.accepted('eve', app('/evil/web', ingress='*'))
        self.awaits('evil/web', 'unknown.test')
        demand(self.reached('shop.example.com', '/login') == 404, 'a wildcard gets the rest of a host')
        demand(self.reached('shop.example.com', '/web') == 'shop/web', 'the owner has lost its host')

    def a_host_outlives_its_routes(self):
        self.accepted('ann', app('/shop/old', ingress='deleted.test'))
        self.accepted('ann', app('/shop/renamed', ingress='former.test'))
        self.accepted('ann', app('/shop/moved', ingress='moved.test'))
        self.awaits('shop/moved', 'moved.test')
        self.accepted('olga', app('/evil/guest', ingress='moved.test/guest'))
        self.ann.run('delete', 'shop/moved', 'shop/old')
        self.accepted('ann', app('/shop/renamed', ingress='later.test'))
        for host in 'deleted.test', 'former.test':
            self.awaits(404, host)  # not the app with `*`
        demand(self.reached('moved.test', '/guest') == 'evil/guest', 'a host that is still routed was taken away')
        self.a_new_leader()
        for host in 'deleted.test', 'former.test':
            demand(self.put('eve', app('/evil/heir', ingress=host))[0] == 409, f'another team takes {host}')
        self.accepted('ann', app('/shop/old', ingress='deleted.test'))
        self.olga.run('ingress', 'unassign', 'former.test')
        self.accepted('eve', app('/evil/heir', ingress='former.test'))

    def a_new_leader(self):
        def leading():
            answers = [self.ask_at(a, 'GET', '/v2/leader', self.as_bearer('olga'), None) for a in others]
            return next((json.loads(text)['leader'] for status, text, _ in answers if status == 200), None)
        others = self.c.addresses('services')
        old = wait_for('a leader', leading)
        others.remove(old)
        os.kill(next(p['pid'] for p in self.c.of_role('services') if p['address'] == old), signal.SIGKILL)
        wait_for('another leader', lambda: leading() not in (None, old))

        def all_answer():
            with contextlib.suppress(OSError):
                return all(self.ask_at(a, 'GET', '/v2/apps', self.as_bearer('olga'), None)[0] == 200
                           for a in self.c.addresses('services'))
        wait_for('both schedulers', all_answer)

    def an_administrator_assigns_a_host(self):
        self.accepted('eve', app('/evil/squat', ingress='pay.example.org'))
        wanted = app('/shop/pay', ingress='pay.example.org')
        demand(self.put('ann', wanted)[0] == 409, 'a host is taken from who came first')
        self.ann.refused('ingress', 'assign', 'pay.example.org', '/shop')
        self.olga.run('ingress', 'assign', 'pay.example.org', '/shop')
        self.awaits(404, 'pay.example.org')
        self.a_new_leader()
        demand(self.put('eve', app('/evil/again', ingress='pay.example.org/x'))[0] == 409, 'an assignment is forgotten')
        self.olga.run('ingress', 'assign', 'pay.example.net', '/shop')
        demand(self.put('eve', app('/evil/above', ingress='*.example.net'))[0] == 409,
               'a wildcard above an assigned host')
        self.olga.run('ingress', 'assign', '*.example.net', '/evil')
        self.accepted('eve', app('/evil/above', ingress='*.example.net'))
        self.accepted('ann', wanted)
        self.awaits('shop/pay', 'pay.example.org')
        demand('assigned to another' in self.eve.run('explain', 'evil/squat').stdout, 'explain is silent on the host')
        demand('pay.example.org is assigned to /shop' in self.ann.run('ingress', 'hosts').stdout, 'hosts of ann')
        demand('/shop' not in self.eve.run('ingress', 'hosts').stdout, 'eve sees hosts of another team')

    def a_stored_conflict_loads(self):
        self.olga.run('ingress', 'unassign', 'pay.example.org')
        self.a_new_leader()
        for who, name in (('ann', '/shop/pay'), ('eve', '/evil/squat')):
            self.accepted(who, {**app(name, ingress='pay.example.org'), 'mem': 40})
        demand('synod ingress assign' in self.ann.run('explain', 'shop/pay').stdout, 'explain is silent on a conflict')
        wait_for('status to name it', lambda: 'namespaces claim pay.example.org' in self.olga.run('status').stdout)

    def a_wrong_list_does_not_empty_a_group(self):
        for body in ({'apps': {'id': '/shop/web'}}, {'groups': 'none'}, {'scaleBy': 1, 'apps': [app('/shop/web')]}):
            status, answer, _ = self.call('ann', 'PUT', '/v2/groups/shop?force=true', body)
            demand(status in (400, 422), f'{body}: {status} {answer}')
        demand(self.call('ann', 'GET', '/v2/apps/shop/web')[0] == 200, 'an app is gone')


def main():
    arguments = argparse.ArgumentParser()
    arguments.add_argument('--synod', required=True)
    options = arguments.parse_args()
    with tempfile.TemporaryDirectory() as folder, \
            Cluster(options.synod, secure='true', coordinators=1, masters=1, agents=1, services=2) as cluster, \
            contextlib.ExitStack() as stack:
        teams = Teams(cluster, folder)
        teams.begin()
        for flags in ([f'--port={cluster.base_port + 44}'], [f'--port={cluster.base_port + 45}', '--group=internal']):
            command = [cluster.synod, 'ingress', '--dir', cluster.directory, '--ip=127.0.0.1', *flags]
            stack.callback(stack.enter_context(subprocess.Popen(command, stderr=subprocess.DEVNULL)).terminate)
        for step in (teams.restricting_labels_fail_closed, teams.a_list_of_callers_is_not_promised,
                     teams.the_first_namespace_keeps_a_host, teams.a_host_outlives_its_routes,
                     teams.an_administrator_assigns_a_host,
                     teams.a_stored_conflict_loads, teams.a_wrong_list_does_not_empty_a_group):
            step()
            print(f' {step.__name__}', flush=True)
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'ingress_labels.py: {failed}')
