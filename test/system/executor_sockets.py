#!/usr/bin/env python3
"""Executors speak with their agent at a Unix socket, as any user, and have no more rights there than at its port.

    executor_sockets.py --synod build/synod
"""
import argparse
import json
import os
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import why_no_images  # noqa: E402
from image_registry import Image, shell_files  # noqa: E402
from operations import expect  # noqa: E402
from own_agent import OwnAgent  # noqa: E402
from task_runner import TaskRunner  # noqa: E402

ON = ('--http_executor_domain_sockets', '--authenticate_http_executors')
AS_NOBODY = {'user': 'nobody'} if os.geteuid() == 0 else {}

# It knows the socket alone. Its one task runs until it is killed, and it comes back to each new agent.
EXECUTOR = r"""
sub talk {
  my $body = qq({"framework_id":{"value":"$ENV{MESOS_FRAMEWORK_ID}"},"executor_id":{"value":"$ENV{MESOS_EXECUTOR_ID}"},)
    . $_[0] . "}";
  my $s;
  socket($s, 1, 1, 0) && connect($s, pack("Sa108", 1, $ENV{MESOS_DOMAIN_SOCKET})) or return;
  syswrite($s, "POST /slave(1)/api/v1/executor HTTP/1.1\r\nHost: agent\r\nContent-Type: application/json\r\n"
    . "Authorization: Bearer $ENV{MESOS_EXECUTOR_AUTHENTICATION_TOKEN}\r\nAccept: application/json\r\n"
    . "Connection: close\r\nContent-Length: " . length($body) . "\r\n\r\n$body");
  return $s;
}
sub update {
  my $told = talk(qq("type":"UPDATE","update":{"status":{"task_id":{"value":"$ENV{MESOS_EXECUTOR_ID}"},"state":"$_[0]",)
    . qq("message":"$ENV{MESOS_DOMAIN_SOCKET}","source":"SOURCE_EXECUTOR","uuid":"$_[1]AAAAAAAAAAAAAAAAAAAAA=="}}));
  sysread($told, my $answer, 9999);
}
$ENV{MESOS_DOMAIN_SOCKET} or exit 7;
for (1 .. 1200) {
  my $in = talk('"type":"SUBSCRIBE","subscribe":{}');
  while ($in && sysread($in, my $piece, 65536)) {
    update("TASK_RUNNING", "A") if $piece =~ /"LAUNCH"/;
    update("TASK_KILLED", "B"), exit if $piece =~ /"KILL"/;
  }
  select(undef, undef, undef, 0.05);
}
"""


def start(runner, name, **container):
    """What it says first."""
    command = {'shell': False, 'value': '/usr/bin/perl', 'arguments': ['perl', '-e', EXECUTOR], **AS_NOBODY}
    runner.run(name, executor={'executor_id': {'value': name}, 'command': command, **container})
    return runner.wait(name, {'TASK_RUNNING', 'TASK_FAILED', 'TASK_ERROR'})['message']


def outlives_its_agent(agent, runner, name):
    agent.restart_agent(*ON)
    runner.kill(name)
    ended = runner.wait(name)
    expect('its own last word', (ended['state'], ended['source']), ('TASK_KILLED', 'SOURCE_EXECUTOR'))


def status_at(socket, path, call, *more, **user):
    out = subprocess.run(['curl', '-sS', '--unix-socket', socket, '-w', '\n%{http_code}', '-d', json.dumps(call),
                          '-H', 'Content-Type: application/json', *more, 'http://localhost' + path],
                         capture_output=True, text=True, timeout=20, check=True, **user)
    return int(out.stdout.splitlines()[-1])


def gives_no_more_than_the_port(agent, runner, socket):
    expect('the operator API', status_at(socket, '/api/v1', {'type': 'GET_HEALTH'}), 200)
    expect('another path', status_at(socket, '/state', {}), 403)
    call = {'type': 'HEARTBEAT', 'framework_id': {'value': runner.framework_id}, 'executor_id': {'value': 'plain'}}
    expect('an executor without its token', status_at(socket, '/api/v1/executor', call), 401)
    # An owner at a master's socket is not asked this.
    expect('what the port refuses to a browser', status_at(socket, '/api/v1', {'type': 'PRUNE_IMAGES'}, '-A',
                                                           'Mozilla/5.0', '-H', 'Host: elsewhere.example'), 403)
    at_port = subprocess.run(['curl', '-sS', '-w', '\n%{http_code}', '-d', '{"type": "PRUNE_IMAGES"}', '-H',
                              'Content-Type: application/json', f'http://{agent.address}/api/v1'],
                             capture_output=True, text=True, timeout=20, check=True, **AS_NOBODY)
    expect('another user', status_at(socket, '/api/v1', {'type': 'PRUNE_IMAGES'}, **AS_NOBODY),
           int(at_port.stdout.splitlines()[-1]))


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    synod = os.path.abspath(parser.parse_args().synod)
    with tempfile.TemporaryDirectory(prefix='synod_sockets_') as folder, OwnAgent(synod, folder) as agent:
        runner = TaskRunner([agent.master]).start()
        expect('without the flag', start(runner, 'none'), 'Executor exited with status 7')
        agent.restart_agent(*ON)
        socket = agent.work_dir + '/sockets/agent.sock'
        expect('its socket', start(runner, 'plain'), socket)
        gives_no_more_than_the_port(agent, runner, socket)
        outlives_its_agent(agent, runner, 'plain')
        image = {'type': 'DOCKER', 'docker': {'name': os.path.join(folder, 'image')}}
        boxed = {'type': 'MESOS', 'mesos': {'image': image}}
        if why := why_no_images([agent.address]):
            print('without images:', why)
        else:
            Image({}, [shell_files('perl')]).write_layout(os.path.join(folder, 'image'))
            expect('in an image', start(runner, 'boxed', container=boxed), '/run/synod-agent/agent.sock')
            outlives_its_agent(agent, runner, 'boxed')
        elsewhere = os.path.join(folder, 'run', 'mesos.sock')
        agent.restart_agent(*ON, f'--domain_socket_location={elsewhere}')
        expect('where it is told to lie', start(runner, 'elsewhere'), elsewhere)
        if not why:
            expect('no image sees that folder', start(runner, 'shut', container=boxed), 'Executor exited with status 7')
        for location, said in (('systemd:agent', 'systemd'), (f'{folder}/agent.log', 'is not a socket'),
                               (f'{folder}/{"x" * 100}', 'at most 103')):
            expect(location, said in agent.refuses(*ON, f'--domain_socket_location={location}'), True)
        runner.stop()
    return 0


if __name__ == '__main__':
    sys.exit(main())
