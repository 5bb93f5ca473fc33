"""The apps by which the pages' tests see that a cluster works."""
from machines.checks import demand, eventually
from machines.clients import fetch

SERVER = '''exec perl -MIO::Socket::INET -e '$SIG{PIPE} = $SIG{CHLD} = "IGNORE";
$s = IO::Socket::INET->new(LocalPort => $ENV{PORT0}, Listen => 64, ReuseAddr => 1) or die;
while (1) { my $c = $s->accept or next; next if fork; $id = $ENV{MESOS_TASK_ID}; $size = length $id;
while (<$c>) { print $c "HTTP/1.1 200 OK\\r\\nContent-Length: $size\\r\\n\\r\\n$id" if /^\\r$/ } exit }' '''
WEB = {'id': '/shop/web', 'cmd': SERVER, 'instances': 3, 'labels': {'ingress': 'web.example.com'},
       'portDefinitions': [{'port': 80, 'name': 'http'}], 'healthChecks': [{'path': '/', 'intervalSeconds': 1}]}
# It needs its grace period, and notes each start and each clean end in its volume.
DATABASE = {'id': '/shop/db', 'taskKillGracePeriodSeconds': 60,
            'cmd': "trap 'sleep 6; echo flushed >>data/log; exit' TERM; echo started >>data/log; sleep 86400 & wait",
            'container': {'type': 'MESOS', 'volumes': [
                {'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 10}}]}}


def database_node(rig):
    def only():
        nodes = rig.running('sleep 86400')
        demand(len(nodes) == 1, f'the database runs {len(nodes)} times')
        return nodes[0]
    return eventually(only, 90)


def database_log(rig):
    return database_node(rig).shell('cat /var/lib/synod/agent/persistent/synod/shop_db.*/log').split()


def web_answers(node):
    return eventually(lambda: fetch(node, 'web.example.com'), 90)


def runs_a_task(machine, flags=''):
    eventually(lambda: machine.shell(f'synod run {flags} --foreground -- echo it runs | grep "it runs"'), 90)
