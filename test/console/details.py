"""What the scheduler of apps tells of one app of made_up.py, as /synod/v1/services?app= answers."""
from typing import Any

from made_up import CART_LIVES, FRAMEWORK, MINUTE, instance, now, task

LAST_WEEK = 3 * 24 * 60 * MINUTE
NOWHERE = {'task_id': '', 'agent_id': '', 'agent': '', 'ports': [], 'healthy': None}


def instances_of(rows, row):
    tasks = [task for task in rows['tasks'].values() if task['name'].startswith(f'{row["name"]}.')]
    instances = []
    for one in tasks:
        if one['state'] == 'TASK_FAILED':
            failed = {'phase': 'restarting', 'state': 'failed', 'healthy': None, 'restarts': 4, 'failures': 4}
            again = {'next_try_at_ms': now() + 17_000, 'since_at_ms': one['ended_at_ms']}
            instances.append(instance(one, why=one['why'], last_line=one['last_line'], **failed, **again))
        elif one['name'] == 'shop/cart-worker.3':
            again = {'since_at_ms': now() - 4000, 'started_at_ms': now() - 4000, 'why': row['why']}
            instances.append(instance(one, recovers=True, restarts=14, failures=13, runs=CART_LIVES, **again))
        else:
            instances.append(instance(one))
    for place in range(len(instances), row['instances']):
        waiting = {**NOWHERE, 'phase': 'waiting', 'state': 'waiting', 'why': row['why']}
        instances.append({**instance(task(f'{row["name"]}.{place + 1}', 1)), **waiting})
    return instances


def notes_of(instances):
    """One instance was killed 25 minutes ago."""
    failed = [one for one in instances if one['state'] == 'failed']
    happened = [(27, 'running', 'running'), (25, 'ended', 'killed for memory')]
    return [{'sequence': i, 'at_ms': now() - ago * MINUTE, 'task': one['name'], 'task_id': f'{one["task_id"]}0',
             'agent_id': one['agent_id'], 'kind': kind, 'text': text}
            for one in failed for i, (ago, kind, text) in enumerate(happened)]


def fared(ago_ms, until_ago_ms, failures, ran=True):
    until = now() - until_ago_ms if until_ago_ms else 0
    return {'since_at_ms': now() - ago_ms, 'until_at_ms': until, 'ran': ran, 'failures': failures}


def versions(row):
    def version(number, ago_ms, changes, **more):
        name = f'2026-12-{number:02}T10:00:00.000Z'
        return {'version': name, 'number': number, 'at_ms': now() - ago_ms, 'kind': 'config', 'runs': False,
                'first': False, 'changes': changes, **more}
    told = [
        version(12, 27 * MINUTE, [{'field': 'env.BATCH_SIZE', 'from': '200', 'to': '500'}], runs=True, by='ann@desk',
                fared=fared(27 * MINUTE, 0, 13)),
        version(11, LAST_WEEK, [{'field': 'cpus', 'from': '0.2', 'to': '0.5'}], by='the console at 10.0.0.7',
                fared=fared(LAST_WEEK, 27 * MINUTE, 0)),
        version(10, LAST_WEEK + MINUTE, [{'field': 'cmd', 'from': 'sleep', 'to': 'slep'}], by='ann@desk',
                fared=fared(LAST_WEEK + MINUTE, LAST_WEEK, 0, ran=False)),
        version(9, 2 * LAST_WEEK, [], first=True),  # from before this scheduler led
    ]
    if 'scaled' in row:
        before, after = row['scaled']
        change = {'field': 'instances', 'from': before, 'to': after}
        told[0]['runs'] = False
        told.insert(0, version(13, 0, [change], kind='scale', runs=True, by='ann@desk'))
    return told


def rollout_of(instances):
    """Four of six are replaced, the fifth is not healthy yet, the sixth is still an old one."""
    instances[4].update(state='starting', healthy=False, health={'healthy': False, 'text': '503', 'at_ms': now()})
    instances[5].update(old=True)
    sides = [{name: one[name] for name in ('task_id', 'agent', 'state', 'since_at_ms')} for one in instances]
    pairs = [{'place': i + 1, 'old': None, 'new': side} for i, side in enumerate(sides[:5])]
    pairs.append({'place': 6, 'old': sides[5], 'new': None})
    to, before = (version['version'] for version in versions({})[:2])
    return {'deployment': 'd1', 'since_at_ms': now() - 2 * MINUTE, 'from': before, 'to': to, 'done': 4,
            'of': 6, 'serving': 5, 'serving_min': 5, 'extra_max': 1, 'waits_for': [], 'pairs': pairs}


def trial_of(instances: list[dict[str, Any]], row: dict[str, Any]) -> dict[str, Any]:
    """One new instance beside all old ones has served well, and waits for somebody."""
    sides = [{name: one[name] for name in ('task_id', 'agent', 'state', 'since_at_ms')} for one in instances]
    for one in instances[:-1]:
        one.update(old=True)
    pairs = [{'place': i + 1, 'old': side, 'new': None} for i, side in enumerate(sides[:-1])]
    pairs[0]['new'] = {**sides[-1], 'state': 'starting'}
    to, before = (version['version'] for version in versions({})[:2])
    steps = row['canary']['weight']
    canary = {'weight': steps[0], 'step': 1, 'of': len(steps), 'passed': True, 'until_ms': now() - 2 * MINUTE}
    canary['answers'] = row['answers']
    return {'deployment': row['deployment'], 'held': True, 'canary': canary, 'since_at_ms': now() - 12 * MINUTE,
            'from': before, 'to': to, 'done': 0, 'of': len(pairs), 'serving': len(pairs), 'serving_min': len(pairs),
            'extra_max': len(pairs), 'waits_for': [], 'pairs': pairs}


def definition(row):
    said = {name: row[name] for name in ('cpus', 'mem', 'instances')}
    env = {'BATCH_SIZE': '500', 'REGION': 'eu'}
    strategy = {'upgradeStrategy': {'canary': row['canary']}} if 'canary' in row else {}
    return {'id': f'/{row["name"]}', 'cmd': row['command'], 'env': env, **said, **strategy}


def plan(rows, wanted):
    """What the scheduler says of a change to this, without constraints and volumes."""
    def fields(of):
        env = {f'env.{name}': value for name, value in of.get('env', {}).items()}
        return {**{name: value for name, value in of.items() if name != 'env'}, **env}
    row = rows['apps'].get(wanted['id'].strip('/'))
    before, after = fields(definition(row) if row else {'id': wanted['id']}), fields(wanted)
    names = [name for name in {**before, **after} if before.get(name) != after.get(name)]
    was, is_wanted = before.get('instances', 0), after.get('instances', 1)
    replaced = min(was, is_wanted) if row and set(names) - {'instances'} else 0
    action = 'create' if not row else 'replace' if replaced else 'scale' if names else 'none'
    return {'name': wanted['id'].strip('/'), 'action': action, 'instances': {'before': was, 'after': is_wanted},
            'fields': [{'path': name, 'before': before.get(name), 'after': after.get(name)} for name in names],
            'replaced': replaced, 'ends_first': False,
            **({'where': {'text': 'capacity on a1, a2'}} if replaced or is_wanted > was else {})}


def with_status(row):
    level = (row['why'] or {}).get('level')
    state = ('Degraded' if level == 'bad' else 'Progressing' if level or row['changing']
             else 'Healthy' if row['instances'] else 'Stopped')
    return {**row, 'status': {'state': state, 'reason': (row['why'] or {}).get('kind', '')}}


def details(rows, name):
    row = rows['apps'].get(name)
    apps = []
    if row:
        instances = instances_of(rows, row)
        rollout = None
        if row['changing']:
            rollout = trial_of(instances, row) if 'canary' in row else rollout_of(instances)
        told = {'notes': notes_of(instances), 'versions': versions(row), 'rollout': rollout}
        apps = [{**with_status(row), 'tasks': instances, **told}]
    return {'leader': '127.0.0.1:8080', 'subscribed': True, 'framework_id': FRAMEWORK, 'apps': apps}
