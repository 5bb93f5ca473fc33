#!/usr/bin/env python3
"""An agent offers more than it has to frameworks that can live with that, and takes it back under load.

    revocable.py --synod build/synod [--master PROGRAM]
"""
import argparse
import glob
import json
import os
import sys
import tempfile

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import wait_for  # noqa: E402
from guests import ask  # noqa: E402
from offers import Offers, launch, scalar  # noqa: E402
from operations import expect  # noqa: E402
from own_agent import OwnAgent  # noqa: E402

ESTIMATOR, CONTROLLER = 'org_apache_mesos_FixedResourceEstimator', 'org_apache_mesos_LoadQoSController'
SMALL = scalar('mem', 32)


def flags(resources='cpus:14', **thresholds):
    modules = {ESTIMATOR: {'resources': resources}, **({CONTROLLER: thresholds} if thresholds else {})}
    library = {'file': '/usr/lib/mesos/modules/libfixed_resource_estimator.so', 'modules': [
        {'name': name, 'parameters': [{'key': key, 'value': value} for key, value in parameters.items()]}
        for name, parameters in modules.items()]}
    return [f'--resource_estimator={ESTIMATOR}', f'--modules={json.dumps({"libraries": [library]})}',
            *([f'--qos_controller={CONTROLLER}'] if thresholds else [])]


def lent(resources):
    return sum(r['scalar']['value'] for r in resources if 'revocable' in r)


def able(agent, *more):
    return Offers([agent.master], '*', capabilities=[{'type': kind} for kind in ('REVOCABLE_RESOURCES', *more)]).start()


def run(framework, name, cpus, left, **revocable):
    offer = framework.next_offer(f'{left} revocable cpus', lambda resources: lent(resources) == left and any(
        r['name'] == 'mem' for r in resources))
    framework.accept(offer, launch(offer, name, 'exec sleep 1000', scalar('cpus', cpus, **revocable), SMALL))
    return framework.state(name, 'TASK_RUNNING')


def weight_of(status):
    """Of its cpus, as the kernel has it; None without control groups."""
    group = 'mesos/' + status['container_status']['container_id']['value']
    for path in glob.glob(f'/sys/fs/cgroup/cpu/{group}/cpu.shares') + glob.glob(f'/sys/fs/cgroup/{group}/cpu.weight'):
        with open(path, encoding='ascii') as file:
            return int(file.read())
    return None


def others_are_offered_none(agent):
    framework = Offers([agent.master], '*').start()
    offer = framework.next_offer()
    expect('offered to a framework without the capability', lent(offer['resources']), 0)
    framework.accept(offer, launch(offer, 'greedy', 'true', scalar('cpus', 1, revocable={}), SMALL))
    framework.state('greedy', 'TASK_ERROR')
    framework.call({'type': 'TEARDOWN'})
    framework.stop()


def they_give_way(agent, framework):
    firm, low = weight_of(run(framework, 'firm', 1, 14)), weight_of(run(framework, 'low', 4, 14, revocable={}))
    if 'no cgroups' not in agent.get('/synod/v1/agent')['isolation']:
        expect(f'four revocable cpus weigh {low}, one other {firm}', low * 10 < firm, True)
    metrics = agent.get('/metrics/snapshot')
    expect("the agent's numbers", [metrics[f'slave/cpus_{name}'] for name in (
        'total', 'used', 'revocable_total', 'revocable_used')], [3, 1, 14, 4])
    wait_for("the master's numbers", lambda: [
        json.loads(ask(agent.master, 'GET', '/metrics/snapshot')[1])[f'master/cpus_{name}']
        for name in ('total', 'used', 'revocable_total', 'revocable_used')] == [3, 1, 14, 4])


def what_is_held_stays_booked(agent, framework):
    agent.start('master')
    wait_for('the next master', lambda: framework.gaps, timeout=60)
    framework.decline(framework.next_offer('what is left', lambda resources: lent(resources) == 10))
    agent.restart_agent(*flags('cpus:6', load_threshold_15min='100000'), '--revocable_cpu_low_priority=false')
    equal = weight_of(run(framework, 'equal', 2, 2, revocable={}))
    if equal is not None:
        expect('without the low priority', equal > weight_of(framework.statuses['firm']), True)


def run_group(framework):
    """Of two tasks, of which one holds something revocable."""
    offer = framework.next_offer('slots', lambda resources: {'slots', 'mem', 'disk'} <= {
        r['name'] for r in resources})
    executor = {'type': 'DEFAULT', 'executor_id': {'value': 'pod'}, 'framework_id': {'value': framework.framework_id},
                'resources': [scalar('cpus', 0.1), SMALL, scalar('disk', 8)]}
    tasks = [{'name': name, 'task_id': {'value': name}, 'agent_id': offer['agent_id'], 'resources': resources,
              'command': {'value': 'exec sleep 1000'}}
             for name, resources in (('member', [SMALL, scalar('slots', 1, revocable={})]),
                                     ('other-member', [SMALL]))]
    framework.accept(offer, ('LAUNCH_GROUP', {'executor': executor, 'task_group': {'tasks': tasks}}))
    for task in tasks:
        framework.state(task['name'], 'TASK_RUNNING')


def load_takes_them_back(agent, framework):
    unaware = able(agent)
    framework.call({'type': 'SUPPRESS'})
    agent.restart_agent(*flags('cpus:14;slots:1'))
    run(unaware, 'lost', 1, 9, revocable={})
    run_group(unaware)
    agent.restart_agent(*flags(load_threshold_5min='-1'))  # which every load is above
    for of, task, state in ((framework, 'low', 'TASK_GONE'), (framework, 'equal', 'TASK_GONE'),
                            *((unaware, task, 'TASK_LOST') for task in ('lost', 'member', 'other-member'))):
        wait_for(f'{task} to be preempted', lambda: of.statuses[task].get('reason') == 'REASON_CONTAINER_PREEMPTED')
        expect(task, of.statuses[task]['state'], state)
    unaware.next_offer('all of them again', lambda resources: lent(resources) == 14)
    metrics = agent.get('/metrics/snapshot')
    expect('what has ended, and what runs', (metrics['slave/executors_preempted'], metrics['slave/tasks_running']),
           (4, 1))
    unaware.stop()


def the_rest_is_refused(agent):
    for given, said in ((['--resource_estimator=com_example_Guess'], 'com_example_Guess'),
                        (['--qos_controller=com_example_Judge'], 'com_example_Judge'),
                        ([f'--resource_estimator={ESTIMATOR}'], 'needs the parameter resources'),
                        ([f'--qos_controller={CONTROLLER}'], 'needs the parameter load_threshold_5min'),
                        (flags('ports:[1-2]'), 'ports'), (flags('cpus(db):1'), 'without a role'),
                        (flags(load_threshold_5min='high'), 'must be a number'),
                        (flags(load_threshold_1min='1'), 'unknown parameter load_threshold_1min')):
        answer = agent.refuses(*given)
        expect(f'{given}: {answer}', said in answer, True)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--master', help='the program of the master, if it is of another release')
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix='synod_revocable_') as folder, OwnAgent(
            os.path.abspath(options.synod), folder, *flags(), master_program=options.master) as agent:
        others_are_offered_none(agent)
        framework = able(agent, 'PARTITION_AWARE')
        they_give_way(agent, framework)
        what_is_held_stays_booked(agent, framework)
        load_takes_them_back(agent, framework)
        the_rest_is_refused(agent)
        framework.stop()
    return 0


if __name__ == '__main__':
    sys.exit(main())
