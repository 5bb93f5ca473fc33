#!/usr/bin/env python3
"""Machines that are to be away: offers say when, frameworks are asked to leave, and agents stay out meanwhile.

    maintenance.py --synod build/synod
"""
import argparse
import json
import os
import sys
import time
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, wait_for  # noqa: E402
from offers import Offers, launch, scalar  # noqa: E402
from reservations import expect, post  # noqa: E402
from sandboxes import Agent  # noqa: E402


class Asked(Offers):
    """Also hears that it is to give something back."""

    def __init__(self, masters):
        super().__init__(masters, '*')
        self.inverse = []

    def on_event(self, event):
        if event['type'] == 'INVERSE_OFFERS':
            self.inverse += event['inverse_offers']['inverse_offers']
        super().on_event(event)


def get(master, path):
    with urllib.request.urlopen(f'http://{master}{path}', timeout=10) as answer:
        return json.load(answer)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1, no_restart='true') as cluster:
        master = cluster.addresses('master')[0]
        agent = Agent(cluster)
        framework = Asked([master]).start()
        try:
            offer = framework.next_offer()
            framework.accept(offer, launch(offer, 'busy', 'exec sleep 600', scalar('cpus', 0.1), scalar('mem', 16)))
            framework.state('busy', 'TASK_RUNNING')
            told = get(master, '/slaves')['slaves'][0]
            machine = {'hostname': told['hostname'], 'ip': told['pid'].split('@')[1].split(':')[0]}
            start = int((time.time() + 3600) * 1e9)
            window = {'machine_ids': [machine], 'unavailability': {'start': {'nanoseconds': start}}}
            status = post(master, '/maintenance/schedule', {'windows': [window]})
            expect(f'the schedule is taken: {status}', status[0] == 200)
            expect('and told', get(master, '/maintenance/schedule')['windows'][0]['machine_ids'] == [machine])
            inverse = wait_for('an inverse offer', lambda: next(iter(framework.inverse), None))
            offer = framework.next_offer()
            expect(f'offers say when: {offer}', offer['unavailability']['start']['nanoseconds'] == start)
            framework.call({'type': 'ACCEPT_INVERSE_OFFERS',
                            'accept_inverse_offers': {'inverse_offer_ids': [inverse['id']]}})
            wait_for('the answer to be told', lambda: [
                s for m in get(master, '/maintenance/status')['draining_machines']
                for s in m.get('statuses', []) if s['status'] == 'ACCEPT'])
            status = post(master, '/machine/down', [machine])
            expect(f'the machine goes down: {status}', status[0] == 200)
            framework.state('busy', 'TASK_LOST', 'TASK_KILLED')
            agent.process.wait(timeout=30)   # it was told to end
            status = post(master, '/machine/up', [machine])
            expect(f'the machine is back: {status}', status[0] == 200)
            expect('and not scheduled any more', not get(master, '/maintenance/schedule').get('windows'))
            agent.start()
            framework.next_offer('an offer of the agent that is back')
        finally:
            framework.stop()
            agent.kill()
    return 0


if __name__ == '__main__':
    sys.exit(main())
