"""Machines with systemd, the package and a firewall, joined into a secure cluster. Needs root."""
import argparse
import os
import sys

from cluster import Failed
from machines import faults, sandbox, session
from machines.rig import MACHINES_MAX
from machines.software import Software


def parse():
    parser = argparse.ArgumentParser(prog='./dev machines', description=__doc__,
                                     epilog=f'HOSTS: {faults.named.__doc__}')
    verbs = parser.add_subparsers(dest='verb', required=True, metavar='VERB')

    def of_session(name, text):
        verb = verbs.add_parser(name, help=text, description=text)
        verb.add_argument('--name', default=os.environ.get('SYNOD_RIG', 'default'), help='which rig (SYNOD_RIG)')
        return verb

    up = of_session('up', 'start a cluster and a laptop')
    Software.add_flags(up)
    up.add_argument('--nodes', type=int, default=3, help='with a control plane token; beyond three they are spares')
    up.add_argument('--workers', type=int, default=0)
    shell = of_session('shell', 'a shell or a command on a machine: 2, laptop, ann@laptop')
    shell.add_argument('host')
    shell.add_argument('command', nargs=argparse.REMAINDER)
    of_session('ls', 'list the machines')
    of_session('down', 'end the machines and forget their disks')
    for name, does in faults.FAULTS.items():
        verb = of_session(name, does.__doc__)
        for one in faults.parameters(does):
            optional = {} if one.default is one.empty else {'nargs': '?', 'default': one.default}
            verb.add_argument(one.name, metavar=one.name.upper(), **optional)
    options = parser.parse_args()
    if options.verb == 'up' and not 1 <= options.nodes <= options.nodes + options.workers <= MACHINES_MAX:
        parser.error(f'a rig has 1 to {MACHINES_MAX} nodes')
    return options


def main(options):
    if options.verb == 'up':
        return sandbox.with_software(
            options, lambda software: session.up(software, options.name, options.nodes, options.workers))
    if options.verb == 'shell':
        session.shell(options.name, options.host, options.command)
    elif options.verb == 'ls':
        print(session.call(options.name, 'ls')[0])
    elif options.verb == 'down':
        session.down(options.name)
    else:
        words = [getattr(options, one.name) for one in faults.parameters(faults.FAULTS[options.verb])]
        session.call(options.name, options.verb, *words)
    return 0


try:
    sys.exit(main(parse()))
except Failed as error:
    sys.exit(f'./dev machines: {error}')
