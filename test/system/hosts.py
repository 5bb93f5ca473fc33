#!/usr/bin/env python3
"""Faults of the network on coordinators that are hosts of their own, while ordinary clients work; then their histories are
judged.

    hosts.py --synod build/synod [--long] [--seed N] [--only NAME,...]

Each server has an address of its own, and the kernel drops the packets that a fault hits (namespaces.py). So connections are
half open, with no end and no reset; the kernel sends again in its own time, addresses cannot be reached, and clients are cut
off with the servers. While a quorum has paths to each other, all clients that reach a server of it go on within a bound, and no
session is lost. --long is the same for longer. Ends with 77 where it may make no namespaces.
"""
import argparse
import os
import sys
import tempfile
import time

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from campaign import GAP_SECONDS_MAX, Times, during, last, parse, play, run, writing  # noqa: E402
from clients import connect  # noqa: E402
from cluster import four_letter_word, wait_for  # noqa: E402
from ensemble import Ensemble  # noqa: E402
from namespaces import CLIENTS, LONELY, Switch, Unavailable, enter  # noqa: E402
from partitions import (chained, constrained_election, flapping, leader_cut_off, leader_deaf, leader_mute,  # noqa: E402
                        quorum_loss)
from servers import Server, demand  # noqa: E402

SKIPPED = 77
BASE_PORT = 2180
# kazoo gives a silent server up after two thirds of the session's timeout (10 s).
NOTICED_SECONDS_MAX = 6.7 + GAP_SECONDS_MAX


class Hosts(Ensemble):
    gap_seconds_max = GAP_SECONDS_MAX

    def __init__(self, options, size):
        directory = tempfile.mkdtemp(prefix='synod_hosts_')
        network = Switch(range(1, size + 1))
        servers = [Server(os.path.abspath(options.synod), directory, BASE_PORT, n, size, tick_ms=500, snapshots=400,
                          address=network.address, front=network.on(n)) for n in network.numbers]
        super().__init__(directory, servers, network)


# ---- whole hosts: servers and clients lose them alike

def silent(e, server, begins):
    """begins() makes it so. Clients of the others go on after an election at most, its own when they have noticed."""
    e.load.some_at(server)
    elsewhere, told, led = e.load.elsewhere(server), '', server.leads()
    begins()
    begin = time.monotonic()
    if led:
        wait_for('another leader', lambda: any(s.leads() for s in e.others(server)), timeout=GAP_SECONDS_MAX)
        told = f'another one leads after {1000 * (time.monotonic() - begin):.0f} ms, '
    took = e.load.wait_for_writes('another host is silent', GAP_SECONDS_MAX, since=begin, workers=elsewhere)
    own = e.load.wait_for_writes('their host is silent', NOTICED_SECONDS_MAX, since=begin)
    last(max(0.0, begin + Times.fault - time.monotonic()))
    return (f'{told}{len(elsewhere)} clients elsewhere write after {1000 * took:.0f} ms, its own after {1000 * own:.0f} ms')


def leader_host_gone(e):
    """Its link is down, and comes back: both sides still have the connections of before."""
    leader = e.leader()
    return silent(e, leader, lambda: e.network.unplug(leader.number))


def leader_host_mute(e):
    leader = e.leader()
    all_others = [CLIENTS, *[s.number for s in e.others(leader)]]
    return silent(e, leader, lambda: e.network.cut(*[(leader.number, n) for n in all_others]))


def leader_host_deaf(e):
    leader = e.leader()
    all_others = [CLIENTS, *[s.number for s in e.others(leader)]]
    return silent(e, leader, lambda: e.network.cut(*[(n, leader.number) for n in all_others]))


def follower_power_lost(e):
    """It comes back knowing no connection, while the others still have theirs."""
    follower = e.others(e.leader())[0]

    def begins():
        e.network.unplug(follower.number)
        e.kill(follower)
    told = silent(e, follower, begins)
    e.network.restart(follower.number)
    e.start(follower)
    return told


def follower_cannot_dial(e):
    """It hears the leader, and no write would get there: so it does not serve, and its clients go elsewhere."""
    follower = e.others(e.leader())[0]
    e.network.forbid_dials(follower.number)
    e.kill(follower)
    e.start(follower)
    wait_for('it says why it does not serve', timeout=GAP_SECONDS_MAX,
             predicate=lambda: 'unreachable from here' in follower.mntr().get('zk_synod_reason', ''))
    told = during(e, 'a follower cannot dial')
    demand(not follower.serves(), 'it serves, and does not reach the leader')
    return told


def client_host_gone(e):
    """Nobody tells the servers: its session ends when it was silent for its timeout, not before, and its connection, too."""
    timeout = 2.0
    client = e.network.visit(LONELY, lambda: connect(e.servers, timeout=timeout))
    try:
        begin, witness = time.monotonic(), e.load.workers[0].client
        client.create('/lonely', ephemeral=True)  # the last that is heard of it
        e.network.unplug(LONELY)
        wait_for('the end of its session', lambda: witness.exists('/lonely') is None, timeout=timeout + GAP_SECONDS_MAX)
        took = time.monotonic() - begin
        demand(took >= timeout, f'its session ended after {took:.1f} s')
        address = f'/{e.network.address(LONELY)}:'
        wait_for('the end of its connection', timeout=GAP_SECONDS_MAX,
                 predicate=lambda: not any(address in four_letter_word(s.client, 'cons') for s in e.servers))
    finally:
        e.network.plug(LONELY)
        client.stop()
        client.close()
    return f'its session of {timeout:.0f} s ended after {1000 * took:.0f} ms'


def leader_link_flaps(e):
    leader = e.leader()
    before, begin = e.ballot(), time.monotonic()
    while time.monotonic() < begin + Times.flapping:
        e.network.unplug(leader.number)
        last(0.3)
        e.network.plug(leader.number)
        last(0.2)
    return f'{e.ballot() - before} ballots'


def packets_lost(e):
    e.network.lose(percent=5)
    writing(e, Times.loss, 'with 5 % of all packets lost')


# ---- all of them

OF_THREE = [leader_cut_off, leader_mute, leader_deaf, chained, flapping, leader_host_gone, follower_power_lost,
            follower_cannot_dial, client_host_gone, leader_link_flaps, packets_lost]
OF_FIVE = [quorum_loss, constrained_election]
ONLY_IF_LONG = [leader_host_mute, leader_host_deaf]  # or if named: their clients take seconds to notice


def main():
    parser = argparse.ArgumentParser(description='faults of the network on coordinators that are hosts of their own')
    options = parse(parser, OF_THREE + ONLY_IF_LONG + OF_FIVE)
    try:
        enter()
    except Unavailable as error:
        print(f' hosts: skipped, no network namespaces can be made here: {error}')
        return SKIPPED

    def plays():
        more = ONLY_IF_LONG if options.long or options.only else []
        play(options, OF_THREE + more, lambda: Hosts(options, 3))
        play(options, OF_FIVE, lambda: Hosts(options, 5))
    return run('hosts', options, plays)


if __name__ == '__main__':
    sys.exit(main())
