#!/usr/bin/env python3
"""Masters and agents export the metrics that Mesos documents, and each moves when its event happens.

    mesos_metrics.py --synod build/synod
"""
import argparse
import base64
import concurrent.futures
import glob
import http.client
import itertools
import json
import os
import re
import shutil
import signal
import sys
import tempfile
import threading
import uuid

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import group_executor  # noqa: E402
from cluster import wait_for, why_no_images  # noqa: E402
from guests import ask  # noqa: E402
from image_registry import Image, shell_files  # noqa: E402
from images import enter_network  # noqa: E402
from offers import Offers, launch, scalar  # noqa: E402
from operations import expect  # noqa: E402
from own_agent import OwnAgent  # noqa: E402

TIMER = '{,/count,/min,/max,/p50,/p90,/p95,/p99,/p999,/p9999}'
BOTH = """
    ROLE/{cpus,mem,disk,gpus}{,_revocable}_{total,used,percent} ROLE/uptime_secs ROLE/frameworks_active
    ROLE/tasks_{staging,starting,running,finished,failed,killed,lost} ROLE/{,in}valid_status_updates
    system/{cpus_total,load_1min,load_5min,load_15min,mem_free_bytes,mem_total_bytes}"""
MASTER = BOTH.replace('ROLE', 'master') + """
    allocator/mesos/allocation_runs allocator/mesos/allocation_run{,_latency}_msTIMER
    allocator/mesos/resources/{cpus,mem,disk}/{total,offered_or_allocated}
    master/{elected,dropped_messages,event_queue_messages,outstanding_offers,operations/total}
    master/{operator_event_stream_subscribers,recovery_slave_removals} master/tasks_{error,killing,unreachable}
    master/frameworks_{connected,disconnected,inactive}
    master/slaves_{active,connected,disconnected,inactive,unreachable}
    master/slave_{registrations,reregistrations,removals} master/slave_unreachable_{scheduled,canceled,completed}
    master/slave_removals/reason_{registered,unregistered,unhealthy}
    master/{,in}valid_{executor_to_framework,framework_to_executor}_messages
    master/{,in}valid_{,operation_}status_update_acknowledgements
    master/messages_{authenticate,deactivate_framework,kill_task,launch_tasks,resource_request,update_slave}
    master/messages_{executor_to_framework,framework_to_executor,exited_executor,status_update}
    master/messages_{decline,revive}_offers master/messages_reconcile_{tasks,operations}
    master/messages_{,re,un}register_{framework,slave} master/messages_{,operation_}status_update_acknowledgement
    master/task_lost/source_master/reason_{invalid_offers,slave_removed}
    master/task_lost/source_slave/reason_executor_terminated
    registrar/log/{recovered,ensemble_size} registrar/state_fetch_ms registrar/state_store_msTIMER"""
AGENT = BOTH.replace('ROLE', 'slave') + """
    slave/{registered,container_launch_errors,recovery_errors,recovery_time_secs}
    slave/executors_{registering,running,terminating,terminated,preempted}
    slave/executor_directory_max_allowed_age_secs slave/{,in}valid_framework_messages
    gc/path_removals_{pending,succeeded,failed}
    containerizer/fetcher/{cache_size_total_bytes,cache_size_used_bytes,task_fetches_succeeded,task_fetches_failed}"""
PULLS = 'containerizer/{docker,mesos/provisioner/docker_store}/image_pull_msTIMER'
SMALL = scalar('cpus', 0.1), scalar('mem', 32)
# Cannot delete the sandbox of the task `stuck`.
RM = f"""#!/bin/sh
for path; do
  case $path in */executors/stuck/*-fetch) ;; -*|*/executors/stuck/*) continue;; esac
  {shutil.which('rm')} -rf -- "$path"
done
"""


def names(patterns):
    for pattern in patterns.replace('TIMER', TIMER).split():
        yield from map(''.join, itertools.product(*(part.split(',') for part in re.split('[{}]', pattern))))


def new_uuid():
    return base64.b64encode(uuid.uuid4().bytes).decode()


def executor():
    """Answers a message with an update of a task that is not its own, and with messages until it exits."""
    agent = os.environ['MESOS_AGENT_ENDPOINT']

    def post(kind, **body):
        return group_executor.post(http.client.HTTPConnection(agent), {'type': kind, kind.lower(): body})

    def update(task):
        post('UPDATE', status={'task_id': {'value': task}, 'state': 'TASK_RUNNING', 'uuid': new_uuid(),
                               'source': 'SOURCE_EXECUTOR'})

    def talk():
        while not threading.Event().wait(0.1):
            post('MESSAGE', data='aGk=')

    for event in group_executor.events(post('SUBSCRIBE')):
        if event['type'] == 'LAUNCH':
            update(event['launch']['task']['task_id']['value'])
        elif event['type'] == 'MESSAGE':
            update('unknown')
            threading.Thread(target=talk, daemon=True).start()
        elif event['type'] == 'SHUTDOWN':
            return


class Listener(Offers):
    operation = None

    def on_event(self, event):
        if event['type'] == 'UPDATE_OPERATION_STATUS' and 'uuid' in event['update_operation_status']['status']:
            self.operation = event['update_operation_status']['status']
        super().on_event(event)


class Metrics:
    def __init__(self, own):
        self.own = own
        self.framework = Listener([own.master], 'db').start()

    def of_master(self):
        try:
            status, text, _ = ask(self.own.master, 'GET', '/metrics/snapshot')
        except OSError:
            return {}
        return json.loads(text) if status == 200 else {}

    def value(self, name):
        is_masters = name.startswith(('master/', 'registrar/', 'allocator/'))
        return (self.of_master() if is_masters else self.own.get('/metrics/snapshot')).get(name)

    def becomes(self, wanted):
        for name, value in wanted.items():
            wait_for(f'{name} to be {value}', lambda: self.value(name) == value, interval=0.05)

    def rises(self, name):
        wait_for(f'{name} to rise', lambda: self.value(name), interval=0.05)

    def run(self, task, command, *states, **more):
        offer = self.framework.next_offer()
        kind, body = launch(offer, task, '', *SMALL, **more)
        info = body['task_infos'][0]
        if 'executor' in more:
            del info['command']
        else:
            info['command'] = command
        self.framework.accept(offer, (kind, body))
        self.framework.state(task, *states)
        return offer

    def fetches_and_ends(self):
        with open(self.own.folder + '/artifact', 'w', encoding='ascii') as file:
            file.write('x' * 1000)
        self.run('fetched', {'value': 'true', 'uris': [{'value': file.name, 'cache': True}]}, 'TASK_FINISHED')
        offer = self.run('stuck', {'value': 'true', 'uris': [{'value': file.name + '.missing'}]}, 'TASK_FAILED')
        self.framework.accept(offer, launch(offer, 'late', 'true', *SMALL))
        self.becomes({'containerizer/fetcher/task_fetches_succeeded': 1, 'containerizer/fetcher/task_fetches_failed': 1,
                      'containerizer/fetcher/cache_size_used_bytes': 1000,
                      'containerizer/fetcher/cache_size_total_bytes': 1 << 20, 'gc/path_removals_pending': 2,
                      'master/task_failed/source_slave/reason_container_launch_failed': 1,
                      'master/task_lost/source_master/reason_invalid_offers': 1})

    def all_names_are_there(self):
        self.rises('slave/executor_directory_max_allowed_age_secs')
        self.rises('allocator/mesos/allocation_run_latency_ms/max')
        expect('missing at the master', set(names(MASTER)) - set(self.of_master()), set())
        expect('missing at the agent', set(names(AGENT)) - set(self.own.get('/metrics/snapshot')), set())
        self.becomes({'registrar/log/ensemble_size': 1})

    def sandboxes_are_collected(self):
        downloads = self.own.work_dir + '/slaves/*/frameworks/*/executors/*/runs/*-fetch'
        wait_for('the failed download to be deleted', lambda: not glob.glob(downloads))
        self.own.restart_agent(*self.own.flags, '--gc_delay=1secs', '--disk_watch_interval=100ms')
        self.becomes({'gc/path_removals_succeeded': 1, 'gc/path_removals_failed': 1, 'gc/path_removals_pending': 0})

    def images_are_timed(self):
        if why := why_no_images([self.own.address]):
            print(f' skipped: images {why}')
            return
        Image({}, [shell_files()]).write_layout(self.own.folder + '/image')
        self.run('boxed', {'value': 'true'}, 'TASK_FINISHED',
                 container={'type': 'DOCKER', 'docker': {'image': self.own.folder + '/image'}})
        metrics = self.own.get('/metrics/snapshot')
        expect('missing or 0', [name for name in names(PULLS) if not metrics.get(name)], [])

    def operations(self):
        for number, cpus in enumerate((0.5, 100)):
            offer = self.framework.next_offer()
            reserved = scalar('cpus', cpus, role='db', reservation={})
            self.framework.call({'type': 'ACCEPT', 'accept': {
                'offer_ids': [offer['id']], 'filters': {'refuse_seconds': 0}, 'operations': [
                    {'type': 'RESERVE', 'id': {'value': f'op{number}'}, 'reserve': {'resources': [reserved]}}]}})
        self.becomes({'master/operations/reserve/finished': 1, 'master/operations/reserve/error': 1,
                      'master/operations/total': 2, 'master/operations/create/total': 0})
        done = wait_for('the status of the operation', lambda: self.framework.operation)
        for token in (done['uuid']['value'], new_uuid(), new_uuid()):
            self.framework.call({'type': 'ACKNOWLEDGE_OPERATION_STATUS', 'acknowledge_operation_status': {
                'agent_id': offer['agent_id'], 'operation_id': done['operation_id'], 'uuid': token}})
        self.framework.call({'type': 'REQUEST', 'request': {}})
        self.becomes({'master/valid_operation_status_update_acknowledgements': 1,
                      'master/invalid_operation_status_update_acknowledgements': 2,
                      'master/messages_resource_request': 1})

    def operator_streams(self):
        connection = http.client.HTTPConnection(self.own.master, timeout=20)
        connection.request('POST', '/api/v1', '{"type": "SUBSCRIBE"}', {'Content-Type': 'application/json'})
        with connection.getresponse():
            self.becomes({'master/operator_event_stream_subscribers': 1})
        connection.close()
        self.becomes({'master/operator_event_stream_subscribers': 0})

    def the_queue_fills_and_empties(self):
        """A stopped master finds all these requests at once."""
        def queued():
            with concurrent.futures.ThreadPoolExecutor(21) as pool:
                self.own.processes['master'].send_signal(signal.SIGSTOP)
                seen = [pool.submit(self.framework.call, {'type': 'REVIVE'}) if number % 3 != 1 else
                        pool.submit(self.value, 'master/event_queue_messages') for number in range(21)]
                concurrent.futures.wait(seen, timeout=0.1)
                self.own.processes['master'].send_signal(signal.SIGCONT)
            return any(one.result() for one in seen[1::3])
        wait_for('a queue', queued)
        wait_for('an empty queue', lambda: self.framework.call({'type': 'REVIVE'}) and
                 self.value('master/event_queue_messages') == 0)

    def messages(self):
        offer = self.run('talker', None, 'TASK_RUNNING', executor={
            'executor_id': {'value': 'talker'},
            'command': {'value': f'exec {sys.executable} -B {os.path.abspath(__file__)} --executor'}})
        for agent, name in ((offer['agent_id'], 'talker'), (offer['agent_id'], 'nobody'), ({'value': 'no'}, 'talker')):
            self.framework.call({'type': 'MESSAGE', 'message': {
                'agent_id': agent, 'executor_id': {'value': name}, 'data': 'aGk='}})
        self.becomes({'master/valid_framework_to_executor_messages': 2,
                      'master/invalid_framework_to_executor_messages': 1, 'slave/valid_framework_messages': 1,
                      'slave/invalid_framework_messages': 1, 'slave/invalid_status_updates': 1,
                      'master/invalid_executor_to_framework_messages': 0})
        self.rises('master/valid_executor_to_framework_messages')
        self.framework.stop()
        self.rises('master/invalid_executor_to_framework_messages')

    def agents_are_removed(self):
        self.own.commands['agent'] = [word + '2' if word.startswith('--work_dir') else word
                                      for word in self.own.commands['agent']]
        self.own.restart_agent()
        self.becomes({'master/slave_removals/reason_registered': 1, 'master/slave_removals/reason_unregistered': 0,
                      'master/task_lost/source_master/reason_slave_removed': 1})
        self.own.processes['agent'].send_signal(signal.SIGUSR1)
        self.own.processes['agent'].wait(timeout=30)
        self.becomes({'master/slave_removals/reason_unregistered': 1, 'master/slave_removals': 2})
        self.own.restart_agent()
        self.own.processes['agent'].kill()
        self.own.start('master', '--agent_reregister_timeout=1secs')
        self.becomes({'master/recovery_slave_removals': 1})
        self.own.restart_agent()  # so that it cleans up when it exits


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod')
    parser.add_argument('--executor', action='store_true')
    options = parser.parse_args()
    if options.executor:
        executor()
        return
    enter_network()
    with tempfile.TemporaryDirectory() as folder:
        os.mkdir(folder + '/bin')
        with open(os.open(folder + '/bin/rm', os.O_CREAT | os.O_WRONLY, 0o755), 'w', encoding='utf-8') as file:
            file.write(RM)
        os.environ['PATH'] = f'{folder}/bin:{os.environ["PATH"]}'
        # With headroom, an agent on a disk that is 90 % full would keep no sandbox.
        with OwnAgent(os.path.abspath(options.synod), folder, '--fetcher_cache_size=1MB',
                      '--gc_disk_headroom=0') as own:
            m = Metrics(own)
            for check in (m.fetches_and_ends, m.all_names_are_there, m.sandboxes_are_collected, m.images_are_timed,
                          m.operations, m.operator_streams, m.the_queue_fills_and_empties, m.messages,
                          m.agents_are_removed):
                check()
                print(f' {check.__name__.replace("_", " ")}', flush=True)
    print('mesos_metrics: ok')


if __name__ == '__main__':
    main()
