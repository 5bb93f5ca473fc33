"""A team's framework that launches whatever it is handed, and keeps the last status of each task."""
from typing import Any

from cluster import Failed
from rights_framework import Framework

ENDED = ('TASK_FINISHED', 'TASK_FAILED', 'TASK_ERROR', 'TASK_KILLED', 'TASK_LOST')


class TenantFramework(Framework):
    def __init__(self, directory: str, master: str, token: str, role: str) -> None:
        super().__init__(directory, master, token, role)
        self.role = role
        self.offers: list[dict[str, Any]] = []
        self.statuses: dict[str, dict[str, Any]] = {}

    def hear(self) -> None:
        event = self.next_of('OFFERS', 'UPDATE')
        if event['type'] == 'OFFERS':
            self.offers += event['offers']['offers']
            return
        status = event['update']['status']
        self.statuses[status['task_id']['value']] = status
        if 'uuid' in status:
            self.call({'type': 'ACKNOWLEDGE', 'acknowledge': {
                'agent_id': status['agent_id'], 'task_id': status['task_id'], 'uuid': status['uuid']}})

    def amounts(self, **more: float) -> list[dict[str, Any]]:
        return [{'name': name, 'type': 'SCALAR', 'scalar': {'value': value}, 'allocation_info': {'role': self.role}}
                for name, value in {'cpus': 0.05, 'mem': 48.0, **more}.items()]

    def executor(self, name: str, **fields: Any) -> dict[str, Any]:
        while not self.framework_id:
            self.hear()
        return {'executor_id': {'value': name}, 'framework_id': {'value': self.framework_id},
                'resources': self.amounts(disk=10.0), **fields}

    def offered_cpus(self) -> float:
        return float(sum(one['scalar']['value'] for offer in self.offers for one in offer['resources']
                         if one['name'] == 'cpus'))

    def launch(self, name: str, group: dict[str, Any] | None = None, **fields: Any) -> None:
        """`fields` are TaskInfo's; `group` is the executor of a task group."""
        # An offer may hold only what the last task has left, which is too little for a task and an executor.
        while self.offered_cpus() < (0.1 if group or 'executor' in fields else 0.05):
            self.hear()
        offers, self.offers = self.offers, []
        task = {'name': name, 'task_id': {'value': name}, 'agent_id': offers[0]['agent_id'],
                'resources': self.amounts(), **fields}
        operation = ({'type': 'LAUNCH_GROUP', 'launch_group': {'executor': group, 'task_group': {'tasks': [task]}}}
                     if group else {'type': 'LAUNCH', 'launch': {'task_infos': [task]}})
        status, body = self.call({'type': 'ACCEPT', 'accept': {
            'offer_ids': [offer['id'] for offer in offers], 'filters': {'refuse_seconds': 0},
            'operations': [operation]}})
        if status != 202:
            raise Failed(f'ACCEPT: {status} {body}')

    def wait(self, name: str, *states: str) -> dict[str, Any]:
        """Its status, once it has one of these states or has ended."""
        while self.statuses.get(name, {}).get('state') not in (*states, *ENDED):
            self.hear()
        return self.statuses[name]

    def finish(self, name: str, **fields: Any) -> dict[str, Any]:
        self.launch(name, **fields)
        return self.wait(name)

    def kill(self, name: str) -> dict[str, Any]:
        self.call({'type': 'KILL', 'kill': {'task_id': {'value': name}}})
        return self.wait(name)
