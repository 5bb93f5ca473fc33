"""Made-up data of a Compose project, an ensemble and volumes: the state `kinds` of mock.py."""
from typing import Any

import made_up

AGENT = '5f3a01c2-S1'
MEMBERS = [{'id': i, 'agent': 'a1', 'agent_id': AGENT, 'address': f'10.0.0.{i}:31000', 'role': role, 'version': '0.6.0'}
           for i, role in ((1, 'leader'), (2, 'follower'), (3, 'down'))]
ENSEMBLE = {'name': 'pay/zk', 'state': 'Degraded', 'message': 'member-3 is down', 'deleting': False, 'members': MEMBERS,
            'connect': ','.join(str(member['address']) for member in MEMBERS),
            'definition': {'ensemble': {'members': 3}, 'cpus': 0.1, 'mem': 256}}
DATABASE = {'app': 'site/db', 'persistent': [], 'parameters': [{'key': 'volume', 'value': 'site_db:/data'}],
            'homes': [{'instance': 1, 'agent_id': AGENT, 'agent': 'a1', 'reservation': '', 'has_task': True}]}
STORED = [{'volume': f'volumes/{name}', 'size_bytes': 3 << 30} for name in ('site_db', made_up.LONG_NAME)]
ANSWERS = {'/synod/v1/ensembles': {'ensembles': [ENSEMBLE]}, '/synod/v1/volumes': {'apps': [DATABASE]},
           f'/synod/v1/agents/{AGENT}/synod/v1/volumes': {'volumes': STORED}}


def listed(name: str, state: str, summary: str, *references: str, **condition: str) -> dict[str, Any]:
    return {'name': name, 'path': '/shop', 'state': state, 'summary': summary, 'labels': {}, 'references': references,
            'conditions': [{'severity': 'critical', **condition}] if condition else []}


# In any state, by kind.
OBJECTS = {
    'route': [listed('shop/site', 'Degraded', 'shop.example.com', 'app/shop/old', code='RouteBackendMissing',
                     cause='the route shop/site sends requests to shop/old, which does not exist',
                     advice='Deploy it.')],
    'backup': [listed('/', 'Saved', 'at 2026-12-20T03:00:00Z'),
               listed('/auth', 'Failing', 'the repository is not mounted', 'app/auth', code='BackupFailing',
                      cause='the backup of /auth has failed', advice='See synod backups status.')],
    'replica': [listed('r1', 'Healthy', 'shop_files on a1 and a2'),
                listed('r2', 'Degraded', f'{made_up.LONG_NAME} on a3 and a4', code='ReplicaDegraded',
                       cause='a3 does not reach a4', advice='Open TCP port 17000.')],
}


def rows() -> dict[str, Any]:
    apps = [made_up.app(f'site/{name}', 1, project='site', mem_limit='unlimited') for name in ('web', 'db')]
    apps.append(made_up.app('site/migrate', 1, running=0, project='site', completed=1))
    apps += [made_up.app(f'pay/zk/member-{i}', 1, ensemble='pay/zk') for i in (1, 2, 3)]
    return {**made_up.empty(), 'apps': {app['name']: app for app in apps}, 'agents': {AGENT: made_up.agent(1)}}
