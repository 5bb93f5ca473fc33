"""The faults, by the words that people and random days use. Each takes the rig and strings."""
import inspect

from cluster import Failed
from machines import firewall
from machines.rig import at_once
from machines.router import ZONES


def named(rig, hosts):
    """`2`, `h2`, `laptop`, the zone `b`, `all` nodes, or several with commas."""
    known = {'all': rig.nodes}
    known.update({zone: [one for one in rig.nodes if rig.router.zone(one.number) == zone] for zone in ZONES})
    known.update({name: [one] for one in rig.machines.values() for name in (str(one), str(one.number))})
    for name in hosts.split(','):
        if not known.get(name):
            raise Failed(f'no machine {name}; there are {", ".join(map(str, rig.nodes))} and laptop')
    return list(dict.fromkeys(one for name in hosts.split(',') for one in known[name]))


def numbers(rig, hosts):
    return [one.number for one in named(rig, hosts)]


def reboot(rig, hosts):
    """shut down gracefully, and boot"""
    at_once(lambda one: one.reboot(), named(rig, hosts))


def power_cut(rig, hosts):
    """switch off at once; what was not flushed is lost"""
    at_once(lambda one: one.lose_power(), named(rig, hosts))


def power_on(rig, hosts):
    """boot after a power cut"""
    at_once(lambda one: one.power_on(), named(rig, hosts))


def cut(rig, hosts, others='all'):
    """drop packets in both directions; without OTHERS, to all other nodes"""
    own = numbers(rig, hosts)
    rig.router.cut(own, set(numbers(rig, others)) - set(own))


def cut_one_way(rig, sources, targets):
    """drop packets in one direction"""
    rig.router.cut(numbers(rig, sources), numbers(rig, targets), one_way=True)


def close(rig, hosts, ports):
    """close TCP ports in the firewall: 5050,8080"""
    at_once(lambda one: firewall.close(one, ports), named(rig, hosts))


def stall(rig, hosts):
    """pause all processes"""
    at_once(lambda one: one.stall(), named(rig, hosts))


def crash(rig, hosts, server):
    """kill the coordinator, master, services, agent or ingress; systemd restarts it"""
    at_once(lambda one: one.shell(f'systemctl cat synod-{server} >/dev/null; '
                                  f'systemctl kill --kill-who=main --signal=KILL synod-{server} || true'),
            named(rig, hosts))


def fill(rig, hosts, percent='100'):
    """fill the disk"""
    at_once(lambda one: one.disk.fill(int(percent)), named(rig, hosts))


def clock(rig, hosts, seconds):
    """set the clock so far ahead of the true time, or behind it"""
    at_once(lambda one: one.move_clock(int(seconds)), named(rig, hosts))


def repair(rig):
    """end all faults"""
    def repair_one(machine):
        machine.disk.free()
        machine.move_clock(0)
        machine.resume()
        machine.power_on()
    rig.router.repair()
    at_once(repair_one, rig.machines.values())
    at_once(firewall.reopen, rig.nodes)


FAULTS = {does.__name__.replace('_', '-'): does
          for does in (reboot, power_cut, power_on, cut, cut_one_way, close, stall, crash, fill, clock, repair)}


def parameters(does):
    return list(inspect.signature(does).parameters.values())[1:]
