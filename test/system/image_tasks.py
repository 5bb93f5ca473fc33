"""What a framework may ask of tasks in images beyond `synod run`: checks, and networks of their own.

Steps of images.py, in its cluster, which is in a network namespace of its own.
"""
import json
import os
import socket
import urllib.request

from cluster import Failed, wait_for
from image_registry import Image, shell_files
from namespaces import run
from v1_framework import Framework

# A server that needs no module: it answers each request with the words given, and who asked.
SERVER = r'''$| = 1; socket(S, 2, 1, 6); setsockopt(S, 1, 2, pack("l", 1));
bind(S, pack("Sna4x8", 2, 80, "\0" x 4)) or die "bind: $!"; listen(S, 99);
while (1) { accept(C, S); sysread(C, $_, 9999); syswrite(C, "HTTP/1.0 200 OK\r\n\r\n$ARGV[0]\n"); close C }
'''

# An executor of a framework: it ends the first task that it is given.
EXECUTOR = r'''my ($host, $port) = split /:/, $ENV{MESOS_AGENT_ENDPOINT};
sub talk {
  my $body = qq({"framework_id":{"value":"$ENV{MESOS_FRAMEWORK_ID}"},"executor_id":{"value":"$ENV{MESOS_EXECUTOR_ID}"},)
    . $_[0] . "}";
  my $token = $ENV{MESOS_EXECUTOR_AUTHENTICATION_TOKEN};
  my $s;
  socket($s, 2, 1, 6) && connect($s, pack("Sna4x8", 2, $port, pack("C4", split /\./, $host))) or die "connect: $!";
  syswrite($s, "POST /api/v1/executor HTTP/1.1\r\nHost: agent\r\n" . ($token ? "Authorization: Bearer $token\r\n" : "")
    . "Content-Type: application/json\r\nAccept: application/json\r\n"
    . "Content-Length: " . length($body) . "\r\n\r\n$body");
  return $s;
}
my ($in, $heard, $piece) = (talk('"type":"SUBSCRIBE","subscribe":{}'), "");
while (sysread($in, $piece, 65536)) {
  $heard .= $piece;
  $heard =~ /"LAUNCH".*?"task_id":\{"value":"([^"]+)"/s or next;
  my $place = -e "/executor" && -e "$ENV{MESOS_SANDBOX}/stdout" ? "in its image" : "elsewhere";
  my $told = talk(qq("type":"UPDATE","update":{"status":{"task_id":{"value":"$1"},"message":"$place",)
    . '"state":"TASK_FINISHED","source":"SOURCE_EXECUTOR","uuid":"AAAAAAAAAAAAAAAAAAAAAA=="}}');
  sysread($told, $piece, 9999);
  sleep 1000;
}
'''

APP = """
id: behind
args: [behind]
cpus: 0.1
mem: 64
networks: [{{mode: container/bridge}}]
container:
  docker: {{image: "{image}"}}
  portMappings: [{{containerPort: 80, name: http}}]
healthChecks: [{{protocol: MESOS_HTTP, path: /, delaySeconds: 0, intervalSeconds: 1, timeoutSeconds: 1}}]
readinessChecks: [{{portName: http, path: /, intervalSeconds: 2, timeoutSeconds: 1}}]
"""


class Launcher(Framework):
    """Launches each wanted task once, and keeps what was said of it."""

    def __init__(self, masters):
        super().__init__(masters, name='image-tasks')
        self.wanted = []
        self.heard = {}

    def on_offer(self, offer):
        with self.lock:
            tasks, self.wanted = self.wanted, []
        if not tasks:
            self.call({'type': 'DECLINE', 'decline': {'offer_ids': [offer['id']], 'filters': {'refuse_seconds': 0.1}}})
            return
        for task in tasks:
            task['agent_id'] = offer['agent_id']
        self.call({'type': 'ACCEPT', 'accept': {
            'offer_ids': [offer['id']], 'filters': {'refuse_seconds': 0.1},
            'operations': [{'type': 'LAUNCH', 'launch': {'task_infos': tasks}}]}})

    def on_update(self, status):
        with self.lock:
            self.heard.setdefault(status['task_id']['value'], []).append(status)
        super().on_update(status)

    def launch(self, name, image, *arguments, ports=(), docker=None, **more):
        resources = [{'name': 'cpus', 'type': 'SCALAR', 'scalar': {'value': 0.1}},
                     {'name': 'mem', 'type': 'SCALAR', 'scalar': {'value': 64}}]
        if ports:
            resources.append({'name': 'ports', 'type': 'RANGES',
                              'ranges': {'range': [{'begin': port, 'end': port} for port in ports]}})
        task = {'name': name, 'task_id': {'value': name}, 'command': {'shell': False, 'arguments': list(arguments)},
                'container': {'type': 'DOCKER', 'docker': {'image': image, **(docker or {})}},
                'kill_policy': {'grace_period': {'nanoseconds': 200_000_000}}, 'resources': resources, **more}
        with self.lock:
            self.wanted.append(task)

    def hears(self, name, what):
        def found():
            with self.lock:
                heard = list(self.heard.get(name, []))
            failed = [s for s in heard if s['state'] in ('TASK_FAILED', 'TASK_ERROR', 'TASK_DROPPED')]
            return next((s for s in heard if what(s)), None) or (failed and Failed(f'{name}: {failed[0]}'))
        status = wait_for(f'{name} to say so', found)
        if isinstance(status, Failed):
            raise status
        return status


class ImageTasks:
    def __init__(self, cluster, registry):
        self.c, self.registry = cluster, registry
        registry.push('team/server', '1', Image({'Entrypoint': ['/usr/bin/perl', '/server']},
                                                [{**shell_files('perl', 'sleep', 'rm'), '/server': SERVER}]))
        self.image = f'{registry.host}/team/server:1'
        self.framework = Launcher(cluster.addresses('master')).start()

    def close(self):
        self.framework.call({'type': 'TEARDOWN'})
        self.framework.stop()

    def offered_ports(self, count):
        with urllib.request.urlopen(f'http://{self.c.addresses("agent")[0]}/state', timeout=10) as answer:
            ports = json.load(answer)['resources']['ports']
        first = int(ports.strip('[]').split('-')[0])
        return [first + i for i in range(count)]

    def an_executor_runs_in_its_image(self):
        self.registry.push('team/executor', '1', Image({'Entrypoint': ['/usr/bin/perl', '/executor']},
                                                       [{**shell_files('perl', 'sleep'), '/executor': EXECUTOR}]))
        resources = [{'name': name, 'type': 'SCALAR', 'scalar': {'value': value}}
                     for name, value in (('cpus', 0.1), ('mem', 64))]
        with self.framework.lock:
            self.framework.wanted.append({
                'name': 'boxed', 'task_id': {'value': 'boxed'}, 'resources': resources,
                'executor': {'executor_id': {'value': 'own'}, 'resources': resources, 'command': {'shell': False},
                             'container': {'type': 'DOCKER',
                                           'docker': {'image': f'{self.registry.host}/team/executor:1'}}}})
        end = self.framework.hears('boxed', lambda s: s['state'] == 'TASK_FINISHED')
        if end.get('message') != 'in its image':
            raise Failed(f'an executor with an image: {end}')
        self.framework.call({'type': 'SHUTDOWN', 'shutdown': {
            'executor_id': {'value': 'own'}, 'agent_id': end['agent_id']}})

    def a_command_checks_from_inside(self):
        check = {'type': 'COMMAND', 'command': {'value': 'test -e /healthy && test "$COLOUR" = blue',
                                                'environment': {'variables': [{'name': 'COLOUR', 'value': 'blue'}]}},
                 'delay_seconds': 0, 'interval_seconds': 0.1, 'consecutive_failures': 2, 'grace_period_seconds': 0}
        self.framework.launch('inside', self.image, health_check={**check, 'grace_period_seconds': 60},
                              command={'shell': True, 'value': ': >/healthy; sleep 2; rm /healthy; exec sleep 1000'})
        self.framework.hears('inside', lambda s: s.get('healthy') is True)
        end = self.framework.hears('inside', lambda s: s['state'] == 'TASK_KILLED')
        if end.get('healthy') is not False or 'exit status 1' not in end['message']:
            raise Failed(f'an unhealthy container: {end}')
        # One that hangs is ended in there; else the container could not end either.
        self.framework.launch('hangs', self.image, 'x', health_check={
            **check, 'command': {'value': 'sleep 1000; true'}, 'timeout_seconds': 0.5})
        self.framework.hears('hangs', lambda s: s['state'] == 'TASK_KILLED')

    def a_port_leads_into_a_bridged_container(self):
        ports = self.offered_ports(2)
        networks = wait_for('the trial', self.networks)
        if networks != 'host, none and bridge':
            print(f' images: no networks of their own here: {networks}')
            return
        for port, name in zip(ports, ('one', 'two')):
            self.framework.launch(name, self.image, name, ports=[port], docker={
                'network': 'BRIDGE', 'port_mappings': [{'host_port': port, 'container_port': 80}]},
                health_check={'type': 'HTTP', 'http': {'port': 80}, 'delay_seconds': 0, 'interval_seconds': 0.1})
        addresses = []
        for port, name in zip(ports, ('one', 'two')):
            status = self.framework.hears(name, lambda s: s.get('healthy'))
            network, = status['container_status']['network_infos']
            addresses.append(network['ip_addresses'][0]['ip_address'])
            for where in (f'127.0.0.1:{port}', f'{addresses[-1]}:80'):
                with urllib.request.urlopen(f'http://{where}/', timeout=10) as answer:
                    if answer.read().decode() != f'{name}\n':
                        raise Failed(f'{where} is not {name}')
        if len(set(addresses)) != 2:
            raise Failed(f'addresses: {addresses}')
        told = self.reconciled('one')
        if told['container_status']['network_infos'][0]['ip_addresses'][0]['ip_address'] != addresses[0]:
            raise Failed(f'reconciled: {told}')
        for name in ('one', 'two'):
            self.framework.call({'type': 'KILL', 'kill': {'task_id': {'value': name}}})
            self.framework.hears(name, lambda s: s['state'] == 'TASK_KILLED')
        wait_for('interfaces to go', lambda: 'synod' not in run('ip', 'link'))
        wait_for('rules to go', lambda: not any('synod' in table and 'synod_vip' not in table
                                                for table in run('nft', 'list', 'tables').splitlines()))

    def an_app_serves_behind_a_port_of_the_machine(self):
        if self.networks() != 'host, none and bridge':
            return
        path = os.path.join(self.c.directory, 'behind.yaml')
        with open(path, 'w', encoding='utf-8') as out:
            out.write(APP.format(image=self.image))
        self.c.run('apply', path)
        with urllib.request.urlopen(f'http://{self.c.addresses("services")[0]}/v2/apps/behind', timeout=10) as answer:
            app = json.load(answer)['app']
        task, = app['tasks']
        if app['container']['portMappings'][0]['servicePort'] != task['servicePorts'][0] or app['tasksHealthy'] != 1:
            raise Failed(f'an app in a network of its own: {app}')
        with urllib.request.urlopen(f'http://127.0.0.1:{task["ports"][0]}/', timeout=10) as answer:
            if answer.read().decode() != 'behind\n':
                raise Failed(f'port {task["ports"][0]} does not lead to the app')
        self.c.run('kill', 'behind')

    def a_taken_port_is_told(self):
        port = self.offered_ports(3)[-1]
        if self.networks() != 'host, none and bridge':
            return
        with socket.create_server(('127.0.0.1', port)):
            self.framework.launch('taken', self.image, 'x', ports=[port], docker={
                'network': 'BRIDGE', 'port_mappings': [{'host_port': port, 'container_port': 80}]})
            end = wait_for('the end', lambda: next((s for s in self.framework.heard.get('taken', [])
                                                    if s['state'] == 'TASK_FAILED'), None))
        if str(port) not in end['message']:
            raise Failed(f'a taken port: {end}')

    def networks(self):
        with urllib.request.urlopen(f'http://{self.c.addresses("agent")[0]}/synod/v1/agent', timeout=10) as answer:
            return json.load(answer)['networks']

    def reconciled(self, name):
        self.framework.call({'type': 'RECONCILE', 'reconcile': {'tasks': [{'task_id': {'value': name}}]}})
        return self.framework.hears(name, lambda s: s.get('reason') == 'REASON_RECONCILIATION')
