"""A node leaves alone the processes of a node in one of its containers, whose paths are the same as its own."""
import sys

from machines import sandbox
from machines.checks import demand, eventually

WORK = '/var/lib/synod/agent'
# Each stands for a process of the inner node, by the variables that such a process has.
INNER = {'dataplane': f'SYNOD_DATAPLANE={WORK}/dataplane',
         'members': f'SYNOD_MEMBERS={WORK}/members',
         'task': f'MESOS_DIRECTORY={WORK}/slaves/1 MESOS_AGENT_ENDPOINT=127.0.0.9:5051'}


def start_inner(node):
    node.shell(f'mkdir -p /inner/usr /inner{WORK}/dataplane /inner{WORK}/members; cp -a /lib* /inner; '
               'mount --bind /usr /inner/usr')
    for name, variables in INNER.items():
        node.shell(f'systemd-run --unit inner-{name} env {variables} chroot /inner /usr/bin/sleep 600')
    eventually(lambda: demand(count(node, 'sleep 600') == len(INNER), 'the inner processes do not run'), 10)


def count(node, command):
    return int(node.attempt(f'pgrep -cfx "(/usr/bin/)?{command}"').stdout)


def leave(node):
    node.shell('synod run --name own -- "exec sleep 601"')
    eventually(lambda: demand(count(node, 'sleep 601') == 1, 'the task does not run'), 30)
    start_inner(node)
    node.shell('synod leave --now --lose-data')
    demand(count(node, 'sleep 601') == 0, "the node's own task is left")
    ended = [name for name in INNER if node.attempt(f'systemctl is-active inner-{name}').returncode != 0]
    demand(not ended, f'leave has ended these of the inner node: {ended}')


def test(rig, check):
    rig.up(control=1, workers=0)
    check('leave stops only the processes of its own node', leave, rig[1])


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
