"""Without a control plane, a node restarts what exits, unless the restart policy or a second writer forbids that."""
import sys
from typing import Any

from machines import faults, sandbox
from machines.checks import demand, eventually
from machines.clients import fetch
from machines.manual import apps

SANDBOXES = '/var/lib/synod/agent/slaves/*/frameworks/*/executors'
UNTIL_TOLD = 'cd $MESOS_SANDBOX; echo started | tee -a index.html; until rm crash 2>/dev/null; do sleep 1; done; exit '


def container(name: str, **docker: Any) -> dict[str, Any]:
    return {'cmd': f'httpd -p 8080 -h $MESOS_SANDBOX; {UNTIL_TOLD}1', 'labels': {'ingress': f'{name}.example.com'},
            'networks': [{'mode': 'container/bridge'}], 'healthChecks': [{'path': '/', 'intervalSeconds': 1}],
            'container': {'type': 'DOCKER', 'docker': {'image': 'busybox', **docker},
                          'portMappings': [{'containerPort': 8080, 'hostPort': 0, 'name': 'http'}]}}


CHECKED = {'healthChecks': [{'protocol': 'COMMAND', 'command': {'value': 'true'}}]}  # which makes it a service
RESTARTED = {'db': {'container': apps.DATABASE['container'], 'cmd': f'setsid env -i sleep 7777 & {UNTIL_TOLD}1'},
             'web': container('web'), 'init': container('init', parameters=[{'key': 'init', 'value': 'true'}]),
             'leased': {'unreachableStrategy': {'stopAfterSeconds': 45}}}
LEFT = {'done': {'restart': {'policy': 'on-failure'}, 'cmd': f'{UNTIL_TOLD}0', **CHECKED},
        'counted': {'restart': {'policy': 'on-failure', 'maxAttempts': 2}, **CHECKED},
        'single': {'upgradeStrategy': {'order': 'stop-first'}}}


def test(rig: Any, check: Any) -> None:
    def starts(name: str) -> int:
        return int(rig[2].shell(f'cat {SANDBOXES}/shop_{name}.*/runs/*/index.html | wc -l'))

    def crash(*names: str) -> None:
        for name in names:
            rig[2].shell(f'for at in {SANDBOXES}/shop_{name}.*/runs/*; do touch $at/crash; done')

    def has_started(name: str, times: int) -> None:
        eventually(lambda: demand(starts(name) == times, rig[2].shell(
            f'tail {SANDBOXES}/shop_{name}.*/runs/*/std*')), 40)

    def task_of(name: str) -> list[str]:
        return [one['id'] for one in rig.ask('ps')['tasks']
                if one['name'] == f'shop/{name}.1' and one['state'] == 'TASK_RUNNING']

    rig.up(control=1, workers=1)
    rig.apply(*({'id': f'/shop/{name}', 'cmd': f'{UNTIL_TOLD}1', 'constraints': [['hostname', 'CLUSTER', 'h2']], **more}
                for name, more in {**RESTARTED, **LEFT}.items()))
    apps.web_answers(rig[2])
    before = task_of('db')
    faults.power_cut(rig, 'h1')
    crash(*RESTARTED, *LEFT)
    for name in RESTARTED:
        check(f'{name} runs again', has_started, name, 2)
    crash('web', 'init')
    for name in 'web', 'init':
        check(f'{name} serves after a second restart', eventually,
              lambda: demand(fetch(rig[2], f'{name}.example.com').count('started') == 3, 'not yet'))
    check('no process of the first start is left', demand, len(rig.running('sleep 7777')) == 1, 'two writers')
    check('a lease still ends its task', eventually,
          lambda: rig[2].shell("! grep -qsa 'MESOS_TASK_ID=shop_lease[d]' /proc/[0-9]*/environ"), 90)
    for name in LEFT:
        check(f'{name} waits for the scheduler', has_started, name, 1)
    faults.power_on(rig, 'h1')
    rig.wait_until_healthy()
    check('the control plane keeps the restarted task', demand, task_of('db') == before, task_of('db'))
    crash('db')
    check('and replaces it after its next exit', eventually, lambda: demand(task_of('db') not in ([], before), 'no'))


sys.exit(sandbox.main(test))
