"""Made-up clusters in the shapes of docs/formats/console.md: one with every kind of trouble, and a large one."""

import time

FRAMEWORK = '5f3a01c2-0000'
MINUTE = 60_000
LONG_NAME = 'recommendation-feature-store-backfill-worker-of-the-second-kind'


def now():
    return int(time.time() * 1000)


def why(level, kind, text, then='', next_at_ms=0, links=()):
    return {
        'kind': kind,
        'level': level,
        'text': text,
        'next': then,
        'next_at_ms': next_at_ms,
        'links': [{'kind': k, 'id': i, 'name': n} for k, i, n in links],
    }


def states(healthy=0, starting=0, waiting=0, failed=0, stopping=0, old=0, recovering=0):
    return {
        'healthy': healthy,
        'starting': starting,
        'waiting': waiting,
        'failed': failed,
        'stopping': stopping,
        'old': old,
        'recovering': recovering,
    }


def agent(number, cpus=16.0, mem=65536.0, **more):
    promised = cpus * (0.5 + number % 5 / 10)
    return {
        'id': f'5f3a01c2-S{number}',
        'name': f'a{number}',
        'hostname': f'10.0.0.{number}',
        'address': f'10.0.0.{number}:5051',
        'pid': 100 + number,
        'state': 'active',
        'note': '',
        'attributes': {'name': f'a{number}', 'rack': f'r{number % 3}'},
        'total': {'cpus': cpus, 'mem': mem, 'disk': 400_000.0, 'ports': '[31000-32000]'},
        'offered': {'cpus': 0.0, 'mem': 0.0, 'disk': 0.0, 'ports': '[]'},
        'allocated': {'cpus': round(promised, 1), 'mem': mem * 0.6, 'disk': 0.0, 'ports': '[]'},
        'used': {'cpus': round(promised * 0.4, 1), 'mem': mem * 0.4, 'disk': 0.0},
        'why': None,
        'since_at_ms': now() - 300 * MINUTE,
        'drain': None,
        'tasks': 0,
        **more,
    }


def app(name, instances, cpus=0.5, mem=512.0, running=None, **more):
    running = instances if running is None else running
    return {
        'name': name,
        'command': f'exec /srv/{name} --port $PORT0',
        'argv': [],
        'instances': instances,
        'running': running,
        'cpus': cpus,
        'mem': mem,
        'disk': 0.0,
        'ports': 1,
        'version': len(name) % 20 + 2,
        'removed': False,
        'changing': False,
        'deployment': '',
        'waits_for': [],
        'misfits': '',
        'restart_policy': 'always',
        'why': None,
        'states': states(healthy=running),
        'since_at_ms': now() - 3000 * MINUTE,
        'configured_at_ms': now() - 3000 * MINUTE,
        'changed_at_ms': now() - 3000 * MINUTE,
        **more,
    }


def addresses(of):
    """What the schedulers tell of an app's names."""
    states = of['states']
    instances = [('healthy', of['running']), ('starting', states['starting']), ('unhealthy', states['failed'])]
    shown = of['name'] == 'web-frontend'
    return {
        'app': f'/{of["name"]}',
        'name': '.'.join(reversed(of['name'].split('/'))),
        'ports': [{'name': 'http', 'number': 8080, 'protocol': 'tcp'}],
        'labels': {'ingress': 'shop.example.com, *.shop.example.com'} if shown else {},
        'instances': [
            {
                'id': f'{of["name"]}.{state}.{number}',
                'host': 'a1',
                'address': '10.0.0.1',
                'ports': [31000],
                'state': state,
            }
            for state, count in instances
            for number in range(count)
        ],
    }


def calls() -> list[dict[str, object]]:
    """Who called whom within a minute."""
    def call(caller: str, app: str, count: int, failed: int = 0, mean_ms: float | None = 4.2) -> dict[str, object]:
        return {'from': caller, 'to': app, 'kind': 'requests' if mean_ms else 'connections', 'count': count,
                'failed': failed, 'per_second': count / 60, 'mean_ms': mean_ms, 'p99_ms': mean_ms and 6 * mean_ms}
    return [
        call('outside', '/web-frontend', 5400),
        call('/web-frontend', '/checkout-api', 7080, 12),
        call('/shop/cart-worker', '/checkout-api', 540),
        call(f'/{LONG_NAME}', '/checkout-api', 30),
        call('', '/checkout-api', 3),
        call('/checkout-api', '/auth', 7620, mean_ms=0.8),
        call('/checkout-api', '/shop/prices', 2280, mean_ms=38),
        call('/checkout-api', '/shop/prices', 4, mean_ms=None),
        call('/checkout-api', '/report-render', 14, 14, mean_ms=None),
    ]


def task(name, on, cpus=0.5, mem=512.0, state='TASK_RUNNING', framework='synod-services', **more):
    own = framework == 'synod-services'
    return {
        'id': f'{name}.5f3a-1',
        'name': name,
        'framework_id': FRAMEWORK if own else f'5f3a01c2-{framework}',
        'framework': framework,
        'agent_id': f'5f3a01c2-S{on}',
        'agent': f'a{on}',
        'state': state,
        'pid': 4711,
        'started_at_ms': now() - 27 * MINUTE,
        'cpus': cpus,
        'mem': mem,
        'ports': [31000 + on],
        'message': '',
        'why': None,
        'ended_at_ms': 0,
        'last_line': '',
        **more,
    }


def instance(of, **more):
    """As the scheduler of apps tells of a task."""
    return {
        'name': of['name'],
        'phase': 'running',
        'state': 'healthy',
        'task_id': of['id'],
        'agent_id': of['agent_id'],
        'agent': of['agent'],
        'ports': of['ports'],
        'healthy': True,
        'restarts': 0,
        'failures': 0,
        'age_ms': 27 * MINUTE,
        'last': '',
        'why': None,
        'since_at_ms': of['started_at_ms'],
        'staged_at_ms': of['started_at_ms'],
        'started_at_ms': of['started_at_ms'],
        'next_try_at_ms': 0,
        'last_line': '',
        'health': None,
        'old': False,
        **more,
    }


def life(name, on, number, ago_s, lived_s, how='exit status 1', lines=('no prices for region eu-north', 'giving up')):
    """One that has ended of an instance: it failed if it says how."""
    return {
        'number': number,
        'task_id': f'{name}.5f3a-0{number}',
        'agent_id': f'5f3a01c2-S{on}',
        'agent': f'a{on}',
        'version': 12,
        'started_at_ms': now() - (ago_s + lived_s) * 1000,
        'ended_at_ms': now() - ago_s * 1000,
        'failed': bool(how),
        'how': how,
        'last_lines': list(lines) if how else [],
    }


# It fails every 90 seconds, and runs in between.
CART_LIVES = [life('shop/cart-worker.3', 7, 1, 2000, 900_000, '')] + [
    life('shop/cart-worker.3', 7, 15 - i, 4 + 90 * i, 80) for i in reversed(range(1, 14))
]


def run(ago_min, took_min, succeeded, text=''):
    begin = now() - int(ago_min * MINUTE)
    return {
        'id': f'run{ago_min}',
        'app': '',
        'due_ms': begin,
        'created_ms': begin,
        'start_by_ms': 0,
        'finished_ms': begin + int(took_min * MINUTE) if took_min else 0,
        'started': True,
        'succeeded': succeeded,
        'why': text,
        'tasks': [
            {
                'id': f'run{ago_min}.1',
                'agent_id': '5f3a01c2-S1',
                'state': 'finished',
                'started_ms': begin,
                'finished_ms': 0,
            }
        ],
    }


PAUSE = {'since_ms': now() - 10 * 24 * 60 * MINUTE, 'by': 'billing-oncall', 'why': 'until the new tax rates are in'}


def job(name, cron, succeeded=(), failed=(), runs=(), next_in=0, **more):
    last = max([*succeeded, *failed], key=lambda one: one['finished_ms'], default=None)
    return {
        'format': 1,
        'job': {
            'id': name,
            'run': {'cmd': f'/srv/{name}', 'cpus': 0.1, 'mem': 64},
            'schedules': [
                {'id': 'default', 'cron': cron, 'timezone': 'UTC', 'enabled': 'pause' not in more},
            ] if cron else [],
        },
        'removed': False,
        'next_ms': now() + next_in * MINUTE if next_in else 0,
        'runs': list(runs),
        'succeeded': list(succeeded),
        'failed': list(failed),
        'successes': len(succeeded),
        'failures': len(failed),
        'last_succeeded': bool(last and last['succeeded']),
        'last_success_ms': 0,
        'last_failure_ms': 0,
        'skipped_ms': 0,
        'skipped_why': '',
        **more,
    }


def event(number, ago_min, half, kind, text, consequence='', subject=None):
    return {
        'number': number,
        'at_ms': now() - int(ago_min * MINUTE),
        'half': half,
        'kind': kind,
        'subject': subject,
        'text': text,
        'consequence': consequence,
    }


def facts(agents):
    return {
        'health': {'ok': True, 'trouble': '', 'text': 'All well'},
        'quorum': {
            'alive': 3,
            'of': 3,
            'leader': '127.0.0.1:2182',
            'ballot': 3,
            'zxid': '0x2000004c1',
            'znodes': 1204,
            'sessions': 87,
            'fsync_p99_ms': 1.1,
        },
        'leader': {
            'address': '127.0.0.1:5050',
            'name': 'm1',
            'id': 'm',
            'pid': 1,
            'epoch': 4,
            'lineage': 'l',
            'since_at_ms': now() - 15 * MINUTE,
        },
        'failover': {
            'from': '127.0.0.1:5051',
            'from_name': 'm2',
            'cause': 'died',
            'at_ms': now() - 15 * MINUTE,
            'elected_ms': 38,
            'agents_back': agents,
            'agents': agents,
            'agents_back_ms': 210,
            'first_offer_ms': 260,
        },
    }


def coordinator(name, state, zxid):
    return {
        'address': f'127.0.0.1:218{name[1]}',
        'name': name,
        'state': state,
        'zxid': zxid,
        'ballot': 3,
        'znodes': 1204,
        'sessions': 87,
        'connections': 29,
        'fsync_p99_ms': 1.2,
        'version': '0.3.0',
    }


def framework(name, tasks, share, fair, waits='', identity=None, **more):
    return {
        'id': identity or f'5f3a01c2-{name}',
        'name': name,
        'state': 'active',
        'roles': ['*'],
        'share_percent': share,
        'offers': 0,
        'tasks': tasks,
        'waits': waits,
        'why': None,
        'fair_share_percent': fair,
        'weight': 1.0,
        **more,
    }


def keyed(rows, key):
    return {key(row): row for row in rows}


def whole(apps, agents, tasks, frameworks, jobs, events):
    """What the masters' stream begins with."""
    return {
        'facts': facts(len(agents)),
        'coordinators': keyed(
            [
                coordinator('c2', 'leader', '0x2000004c1'),
                coordinator('c1', 'follower', '0x2000004c1'),
                coordinator('c3', 'follower', '0x2000004bf'),
            ],
            lambda c: c['address'],
        ),
        'masters': {
            f'127.0.0.1:505{i}': {'address': f'127.0.0.1:505{i}', 'name': f'm{i + 1}', 'id': str(i), 'leader': i == 0}
            for i in range(2)
        },
        'agents': keyed(agents, lambda a: a['id']),
        'frameworks': keyed(frameworks, lambda f: f['id']),
        'tasks': keyed(tasks, lambda t: f'{t["framework_id"]}/{t["id"]}'),
        'used': {f'{t["framework_id"]}/{t["id"]}': [round(t['cpus'] * 0.6, 3), t['mem'] * 0.7] for t in tasks},
        'events': keyed([e for e in events if e['half'] != 'apps'], lambda e: str(e['number'])),
        'app_events': keyed([e for e in events if e['half'] == 'apps'], lambda e: str(e['number'])),
        'scheduler': {
            'state': {'leader': '127.0.0.1:8080', 'subscribed': True, 'framework_id': FRAMEWORK, 'trouble': ''}
        },
        'apps': keyed(apps, lambda a: a['name']),
        'jobs': keyed(jobs, lambda j: j['job']['id']),
    }


def troubled():
    """Three apps that need a look, a silent agent, a job that failed."""
    a4 = ('agent', '5f3a01c2-S4', 'a4')
    payments = [task(f'payments-worker.{i}', on) for i, on in ((1, 1), (2, 2), (3, 5))]
    failed = task(
        'payments-worker.4',
        7,
        state='TASK_FAILED',
        last_line='loading 500 statements',
        ended_at_ms=now() - 43_000,
        why=why('bad', 'ended', 'it used more than its 512 MiB and was killed'),
    )
    checkout = [task(f'checkout-api.{i}', i) for i in range(1, 7)]
    others = [task(f'web-frontend.{i}', i) for i in range(1, 9)] + [task(f'auth.{i}', i) for i in range(1, 5)]
    others += [task(f'shop/cart-worker.{i}', on) for i, on in ((1, 1), (2, 2), (3, 7))]
    others += [task(f'team/search/index.{i}', i) for i in range(1, 4)]
    others += [task(f'shop/prices.{i}', i) for i in range(1, 4)]
    others += [task('shop/prices.1', 4, id='shop/prices.1.5f3a-2', started_at_ms=now() - 12 * MINUTE)]
    others += [task(f'{LONG_NAME}.{i}', i) for i in range(1, 3)]
    spark = [task(f'executor-{i}', i, 2.0, 4096.0, framework='spark-analytics') for i in range(1, 4)]
    agents = [agent(i) for i in range(1, 9)]
    agents[5].update(
        state='draining',
        drain={'since_at_ms': now(), 'ends_tasks': True, 'tasks_left': 3},
        why=why('waits', 'drains', '3 tasks are still there', 'it is empty when they have moved'),
    )
    agents.append(
        agent(
            9,
            state='unreachable',
            since_at_ms=now() - 8 * MINUTE,
            why=why('bad', 'silent', 'it answers nobody; its 5 tasks run elsewhere'),
        )
    )
    apps = [
        app(
            'payments-worker',
            4,
            running=3,
            states=states(healthy=3, failed=1),
            since_at_ms=now() - 25 * MINUTE,
            why=why(
                'bad',
                'fails',
                'payments-worker.4 needs more than its 512 MiB and was killed 4 times',
                'it is tried again',
                now() + 17_000,
                [('task', failed['id'], 'payments-worker.4')],
            ),
        ),
        app(
            'shop/cart-worker',
            3,
            since_at_ms=now() - 24 * MINUTE,
            states=states(healthy=3, recovering=1),
            failures=13,
            last_words={**CART_LIVES[-1], 'name': 'shop/cart-worker.3'},
            why=why(
                'bad',
                'recovers',
                'shop/cart-worker.3: exit status 1, 13 times in a row; it printed last: giving up; it runs again',
                'counts as healthy',
                now() + 40_000,
            ),
        ),
        app(
            'report-render',
            2,
            12.0,
            4096.0,
            running=0,
            states=states(waiting=2),
            since_at_ms=now() - 9 * MINUTE,
            why=why(
                'bad',
                'no_room',
                'no agent has 12 cpus free (most: a4, 7.5 of 16)',
                'starts as soon as an agent has them',
                0,
                [a4],
            ),
        ),
        app(
            'checkout-api',
            6,
            1.0,
            1024.0,
            running=6,
            changing=True,
            deployment='d1',
            changed_at_ms=now() - 2 * MINUTE,
            since_at_ms=now() - 2 * MINUTE,
            states=states(healthy=5, starting=1, old=1),
            why=why('waits', 'changing', 'checkout-api.5 is not healthy yet: /health answers 503'),
        ),
        app(
            'shop/prices',
            3,
            running=4,
            changing=True,
            deployment='d3',
            changed_at_ms=now() - 12 * MINUTE,
            since_at_ms=now() - 12 * MINUTE,
            states=states(healthy=4, old=3),
            canary={'weight': [10, 50], 'seconds': 600, 'hold': True},  # this and the next for details.py alone
            answers={
                'new': {'count': 2140, 'failed': 30, 'mean_ms': 412},
                'former': {'count': 19_300, 'failed': 41, 'mean_ms': 180},
                'failed_percent_max': 5,
                'count_min': 1000,
            },
            why=why(
                'waits',
                'held',
                'a change is held: the new version has 10 % of the calls',
                'nothing more is replaced until it goes on',
            ),
        ),
        app('auth', 4),
        app('web-frontend', 8),
        app('team/search/index', 3),
        app(LONG_NAME, 2),
    ]
    jobs = [
        job(
            'ledger-export',
            '0 14 * * *',
            [run(1500, 4, True)],
            [run(30, 0.2, False, 'its task ended with status 3')],
            next_in=1400,
        ),
        job('zk-backup', '0 * * * *', [run(60 * i + 5, 0.2, True) for i in range(12)], next_in=28),
        job('thumbnails', '', [], [], [run(90, 0, False)]),
        job('month-end', '0 2 1 * *', [run(9000, 3, True)], pause=PAUSE),
    ]
    events = [
        event(
            7,
            2,
            'apps',
            'app_changed',
            'checkout-api is being changed',
            subject={'kind': 'app', 'id': 'checkout-api', 'name': 'checkout-api'},
        ),
        event(
            6,
            8,
            'resources',
            'agent_unreachable',
            'agent a9 is unreachable',
            '5 tasks were started elsewhere within 1.4 s',
            {'kind': 'agent', 'id': '5f3a01c2-S9', 'name': 'a9'},
        ),
        event(5, 15, 'resources', 'master_elected', 'm1 leads, epoch 4', 'no task noticed'),
        event(4, 23, 'coordination', 'coordinator_lost', 'c1 died', 'c2 leads after 13 ms'),
        event(3, 300, 'resources', 'agent_registered', 'agent a8 registered'),
    ]
    frameworks = [
        framework('synod-services', 48, 43.0, 60.0, identity=FRAMEWORK),
        framework('spark-analytics', 3, 28.0, 40.0, 'cpus 4.0 on one agent'),
    ]
    return whole(apps, agents, [*payments, failed, *checkout, *others, *spark], frameworks, jobs, events)


def large():
    """2,000 tasks of 250 apps on 200 agents."""
    tasks = [task(f'service-{i // 8}.{i % 8 + 1}', i % 200 + 1, 0.1, 64.0) for i in range(2000)]
    apps = [app(f'service-{i}', 8, 0.1, 64.0) for i in range(250)]
    frameworks = [framework('synod-services', 2000, 60.0, 100.0, identity=FRAMEWORK)]
    return whole(
        apps,
        [agent(i + 1) for i in range(200)],
        tasks,
        frameworks,
        [],
        [event(1, 3, 'resources', 'master_elected', 'm1 leads')],
    )


def empty():
    return whole(
        [], [agent(i) for i in (1, 2)], [], [framework('synod-services', 0, 0.0, 100.0, identity=FRAMEWORK)], [], []
    )
