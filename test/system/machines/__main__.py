"""Machines with systemd, the package and a firewall, joined into a secure cluster. Needs root."""
import argparse
import functools
import os
import random
import sys

import ha_shop
from cluster import Failed
from machines import batch, faults, manual, prometheus, sandbox, session
from machines.days import plan, scripted, verdict
from machines.days.commands import COMMANDS
from machines.days.features import FEATURE_OF
from machines.rig import MACHINES_MAX
from machines.software import Software


def days_named(word):
    if word == 'scripted' or word in scripted.DAYS:
        return [name for name in scripted.DAYS if word in (name, 'scripted')]
    first, _, last = word.partition('-')
    return range(int(first), int(last or first) + 1)


def steps(text):
    known = [*COMMANDS, *faults.FAULTS, *(verb for verb, name in FEATURE_OF.items() if name in plan.features(text))]
    if any(verb not in known for one in plan.parse(text) for _, verb, _ in one):
        raise argparse.ArgumentTypeError(f'with these features, the verbs are {", ".join(known)}')
    return text


def play_days(options, software):
    if options.no_alerts:
        print('alerts are not judged')
    elif not prometheus.download():
        raise Failed('Prometheus cannot be downloaded; --no-alerts plays without that judge')
    days = [day for named in options.days for day in named]
    days += random.sample(range(10**9), options.fresh or int(not days and not options.steps))
    plans = {f'day {day}': scripted.DAYS.get(day) or plan.draw(day, options.rounds, not options.plain) for day in days}
    plans.update({f'steps {number}': given for number, given in enumerate(options.steps, 1)})
    if any('shop' in plan.features(one) for one in plans.values()):
        software = ha_shop.with_packages(software, options)
    tests = {name: functools.partial(verdict.test, name, plans[name], options) for name in plans}
    return batch.play_all(software, tests, options.jobs)


def parse():
    parser = argparse.ArgumentParser(prog='./dev machines', description=__doc__,
                                     epilog=f'HOSTS: {faults.named.__doc__}')
    verbs = parser.add_subparsers(dest='verb', required=True, metavar='VERB')

    def of_session(name, text):
        verb = verbs.add_parser(name, help=text, description=text)
        verb.add_argument('--name', default=os.environ.get('SYNOD_RIG', 'default'), help='which rig (SYNOD_RIG)')
        return verb

    def of_tests(name, text):
        verb = verbs.add_parser(name, help=text, description=text)
        Software.add_flags(verb)
        verb.add_argument('--jobs', type=int, default=1, help='so many rigs side by side')
        return verb

    pages = of_tests('manual', "run the manual's commands as they are printed")
    pages.add_argument('pages', nargs='*', metavar='PAGE', choices=['all', *manual.PAGES], default='all',
                       help=', '.join(manual.PAGES))
    pages.add_argument('--old', metavar='DEB', help='upgrade from this package, or from the `last` release')
    days = of_tests('days', 'play random commands and faults, and judge the outcome')
    days.add_argument('days', nargs='*', metavar='DAY', type=days_named,
                      help=f'a seed, FIRST-LAST, "scripted" or one of those: {", ".join(scripted.DAYS)}')
    days.add_argument('--fresh', type=int, default=0, metavar='N', help='so many new seeds; one if no day is named')
    days.add_argument('--rounds', type=int, default=2, help='of a random day')
    days.add_argument('--steps', action='append', type=steps, default=[], help='a day as a failure prints it')
    days.add_argument('--plain', action='store_true', help='seeds draw no features')
    days.add_argument('--no-alerts', action='store_true', help='without Prometheus')
    days.add_argument('--verbose', action='store_true', help='print what happens, also if it is right')
    Software.add_flags(verbs.add_parser('prepare', help='only make the root of Debian, if it is missing'))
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
    if options.verb == 'days':
        return sandbox.with_software(options, functools.partial(play_days, options))
    if options.verb == 'manual':
        tests = {name: functools.partial(manual.test, name) for name in manual.PAGES
                 if 'all' in options.pages or name in options.pages}
        return sandbox.with_software(options, lambda software: batch.play_all(software, tests, options.jobs))
    if options.verb == 'prepare':
        return sandbox.with_software(options, lambda _: 0)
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
