"""What must hold during a day, after each of its rounds, and at its end."""
import contextlib
import json
import re
import signal
import time

from cluster import Failed, wait_for
from machines.checks import demand, eventually
from machines.days import workloads

OUTAGE_SECONDS = 30
WEBHOOK_DELAY_SECONDS = 2
NOTIFIED_OUTAGE_SECONDS = OUTAGE_SECONDS + WEBHOOK_DELAY_SECONDS + 3  # the master looks every two seconds
NOTICE_SECONDS = 120 - 30 + WEBHOOK_DELAY_SECONDS  # two minutes with the default delay
CRASHING_APP = 'shop/loop'  # on purpose, and without clients
CRASH_SIGNALS = (signal.SIGSEGV, signal.SIGABRT, signal.SIGBUS, signal.SIGILL, signal.SIGFPE)
# These say nothing of an outage, or go on firing long after one.
UNRELATED_ALERTS = {'SynodNodeLossNotSurvived', 'SynodAppOnOneNode', 'SynodCapacityLow', 'SynodFrequentElections',
                    'SynodAppRestartingOften', 'SynodDeploymentRolledBack', 'SynodJobFailed', 'SynodBackupOld',
                    'SynodCertificateExpiring', 'SynodCertificateNotRenewed', 'ApplyFailed', 'BackupMissing',
                    'ClockSkew'}
UNRELATED_CONDITIONS = {'ApplyFailed', 'JobFailed', 'BackupFailing', 'BackupMissing', 'ClockSkew', 'UpgradeHalted'}


def outages(day, seconds=OUTAGE_SECONDS):
    return {client for (service, node), client in day.clients.items()
            if service not in day.may_be_down and node not in day.leaving
            and (client.failing_since or time.monotonic()) < time.monotonic() - seconds}


def await_next_attempts(clients):
    """So that they notice if the outage has just ended."""
    now = time.monotonic()
    with contextlib.suppress(Failed):  # one that hangs still fails
        wait_for('the clients', lambda: all(one.done.is_set() or one.attempts[-1][0] > now for one in clients), 30, 0.2)


def somebody_is_told(day):
    if before := outages(day):
        await_next_attempts(before)
        try:
            alerts = eventually(lambda: day.prometheus.alerts(OUTAGE_SECONDS), 30) - UNRELATED_ALERTS
        except Failed as error:
            return day.report('alert', f'not judged: {error}')
        day.note(f'alerts: {sorted(alerts)}')
        for client in set() if alerts else before & outages(day):
            day.report('alert', f'none, though for {OUTAGE_SECONDS} s {client.errors[-1]}')


def note_outages(day):
    """Their time counts only while a master's machine runs."""
    if not any(node.is_on() and not node.stalled for node in day.rig.nodes[:3]):
        day.masters_off_at = time.monotonic()
    elif time.monotonic() > day.masters_off_at + NOTIFIED_OUTAGE_SECONDS:
        before = outages(day, NOTIFIED_OUTAGE_SECONDS)
        await_next_attempts(before)
        for client in before & outages(day, NOTIFIED_OUTAGE_SECONDS):
            if since := client.failing_since:
                day.outages.setdefault(max(since, day.masters_off_at), client.errors[-1])


def webhook_was_told(day):
    def told(since):
        codes = {code for code, name in day.webhook.during(since, since + NOTICE_SECONDS) if name != CRASHING_APP}
        return sorted(codes - UNRELATED_CONDITIONS)
    while day.outages:
        since, error = day.outages.popitem()
        with contextlib.suppress(Failed):
            wait_for('the webhook', lambda: told(since), since + NOTICE_SECONDS - time.monotonic(), 1)
        day.note(f'webhook: {told(since)} for {error}')
        if not told(since):
            day.report('webhook', f'no notice, though for {NOTIFIED_OUTAGE_SECONDS} s {error}')


def status_tells_the_truth(day):
    if before := outages(day):
        with contextlib.suppress(Failed):  # no answer is no lie
            if day.rig.ask('status')['health']['state'] == 'Healthy':
                await_next_attempts(before)
                for client in before & outages(day):
                    day.report('status', f'Healthy, though for {OUTAGE_SECONDS} s {client.errors[-1]}')
        time.sleep(2)


def nothing_ran_twice(day, since):
    for name in ('db', 'single', 'job'):
        for a, b in day.heartbeats.overlaps(name, since):
            day.report('once', f'{name} ran twice at once: {a.task} at {a.address}, {b.task} at {b.address}')
    for run in day.heartbeats.repeated_runs():
        day.report('once', f'the run {run} started twice')


def no_server_has_crashed(day):
    """systemd restarts it too soon for a client to notice."""
    for node in day.members():
        ends = node.attempt('journalctl -q -o json --output-fields=UNIT,EXIT_STATUS EXIT_CODE=killed EXIT_CODE=dumped')
        for end in map(json.loads, ends.stdout.splitlines()):
            if end.get('UNIT', '').startswith('synod-') and (number := int(end['EXIT_STATUS'])) in CRASH_SIGNALS:
                day.report('crash', f'{end["UNIT"]} on {node} ended with {signal.Signals(number).name}')


def has_converged(day):
    status, nodes = day.rig.ask('status'), day.rig.ask('nodes')
    demand(status['health']['state'] == 'Healthy', f'status says: {status["health"]["text"]}')
    demand(nodes['controller'] and not nodes['controller']['operations'], f'in progress: {nodes["controller"]}')
    states = {agent['name']: agent['state'] for agent in nodes['agents'] if agent['state'] != 'gone'}
    day.removed |= {node for node in day.leaving if str(node) not in states}
    demand(states == {str(node): 'active' for node in day.members()}, f'the nodes are {states}')
    changing = [app['name'] for app in day.rig.ask('ps')['apps'] if app['changing'] and app['name'][:4] != 'job.']
    demand(not changing, f'still changing: {changing}')


def commands_had_their_effect(day):
    """Returns the settings as they are."""
    running = day.heartbeats.running
    for node in day.removed:
        left = [one.name for one in running() if one.address == node.address]
        demand(not left, f'{node} is removed, and runs {left}')
    demand(not day.replaced & set(running()), f'not restarted: {day.replaced & set(running())}')
    if day.recreated:
        kept = day.recreated & workloads.project_tasks(day.rig.ask('status'))
        demand(not kept, f'not recreated: {kept}')
    seen = {'web': len(running('web')), 'db': len(running('db')), **{'db_node': one.address for one in running('db')}}
    versions = {(one.name, one.version) for one in running() if one.name in workloads.in_directory(1)}
    allowed = day.settings['version'].allowed()
    whole = [one for one in allowed if versions == {(name, one) for name in workloads.in_directory(one)}]
    if whole:
        seen['version'] = whole[0]
    demand(whole or day.settings['version'].is_uncertain(), f'of the directories {allowed} run {sorted(versions)}')
    for name, value in seen.items():
        demand(value in day.settings[name].allowed(), f'{name} is {value}, not one of {day.settings[name].allowed()}')
    for name in ('single', 'worker'):
        demand(len(running(name)) == 1, f'{name} runs {len(running(name))} times')
    return seen


def reason_to_fail(day, verb, words):
    """Why this step cannot succeed in the repaired cluster either, or None."""
    if gone := set(words) & set(map(str, day.removed)):
        return f'{gone.pop()} is removed'
    if verb == 'remove':
        holders = {one['agent'] for one in day.rig.ask('volume ls')['volumes']} | set(map(day.placed.get, day.stores))
        return f'{words[0]} has data' if words[0] in holders else None
    return None


def clients_work(day, since):
    for (_, node), client in day.clients.items():
        if node not in day.removed:
            client.works(since)


def no_write_is_lost(day):
    for service in (*day.stores, 'zookeeper'):
        written = day.acknowledged(service)
        stored = day.read(service)
        if lost := [value for value in written if value not in stored]:
            day.report('writes', f'{service} has lost {len(lost)} of {len(written)} acknowledged writes')
    if 'of the image' not in day.read('store'):
        day.report('writes', "store has lost what its volume got from the image")


def set_aside_by_restores(day):
    """They outlive their app, and are then listed as volumes of no app."""
    return {(one['agent'], one['path']) for one in day.rig.ask('volume ls')['volumes']
            if day.has_restored and one['state'] == 'set aside'}


def nothing_is_left(day, set_aside):
    """After all workloads were deleted. Sandboxes, images and the history of 100 apps stay on purpose."""
    left = [one.task for one in day.heartbeats.running()]
    left += [f'the volume {one["name"]} on {one["agent"]} ({one["state"]})'
             for one in day.rig.ask('volume ls')['volumes'] if (one['agent'], one['path']) not in set_aside]
    left += [f'{kind} CPUs on {agent["name"]}' for agent in day.rig.ask('nodes')['agents']
             for kind in ('allocated', 'reserved') if agent[kind]['cpus'] and agent['state'] != 'gone']
    for node in day.members():
        found = node.shell('ip -br link show type veth | grep -v ^lan || true; nft list tables | grep _ports_ || true; '
                           'findmnt -rno TARGET | grep ^/var/lib/synod/ || true').splitlines()
        found += [line for line in node.processes() if re.search(r'synod\S* executor|httpd|nc -ll', line)]
        left += [f'{node}: {one}' for one in found]
    znodes = day.members()[0].shell(f'synod zk ls /mesos.services --auth digest:{day.super_user}').split()
    left += [name for name in znodes if re.match(r'(?!@past).*(shop|pay)[_.]|@(plan|intent|part)', name)]
    demand(not left, ', '.join(left))
