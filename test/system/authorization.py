#!/usr/bin/env python3
"""A request is authorized by the object that it reaches, whatever route it takes, and the audit log has it.

    authorization.py --synod build/synod [--only STEP,...]
"""
import argparse
import http.client
import json
import os
import ssl
import sys
import tempfile
from typing import Any, Callable

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from audit import lines_at  # noqa: E402
from cluster import Cluster, Failed, wait_for  # noqa: E402
from rights import Company, demand  # noqa: E402
from rights_framework import Framework  # noqa: E402

MARK = 'for-readers-only'
SMALL = {'cpus': 0.01, 'mem': 32}


def ask(story: Company, who: str, role: str, method: str, path: str, body: object = None) -> tuple[int, str]:
    return story.ask(role, method, path, story.as_bearer(who), body)[:2]


def operator(story: Company, who: str, kind: str, **members: object) -> tuple[int, str]:
    return ask(story, who, 'master', 'POST', '/api/v1', {'type': kind, **members})


def frameworks(story: Company) -> list[dict[str, Any]]:
    found: list[dict[str, Any]] = json.loads(ask(story, 'olga', 'master', 'GET', '/frameworks')[1])['frameworks']
    return found


def subscribe(story: Company, token: str, role: str, **more: Any) -> tuple[Framework, str]:
    """With the reason, if it was refused."""
    framework = Framework(story.c.directory, story.c.addresses('master')[0], token, role, **more)
    return framework, framework.next_of('SUBSCRIBED', 'ERROR').get('error', {}).get('message', '')


def new_user(story: Company, name: str, right: str, place: str) -> str:
    story.olga.run('rights', 'grant', name, right, place)
    story.tokens[name] = story.olga.run('token', 'new', name).stdout.strip()
    return story.tokens[name]


def token_id(story: Company, name: str) -> str:
    return str(next(one['id'] for one in story.olga.told('token', 'list')['tokens'] if one['name'] == name))


def logged(story: Company, place: str, *words: str, **members: str) -> bool:
    return any(all(word in line['did'] + ' ' + line.get('subject', '') for word in words)
               and members.items() <= line.items()
               for line in lines_at(story.olga, place))


# ---- frameworks

def nobody_takes_over_the_app_scheduler(story: Company) -> None:
    own = next(one['id'] for one in frameworks(story) if one['name'] == 'synod-services')
    for token, role in ((story.tokens['ann'], 'shop'), (new_user(story, 'wide', 'change', '/'), '*')):
        framework, why = subscribe(story, token, role, id={'value': own}, failover_timeout=3600)
        framework.close()
        demand('may not act as framework' in why, f'the role {role} takes over the app scheduler: {why!r}')
    demand(ask(story, 'pia', 'services', 'GET', '/v2/apps/pay/db')[0] == 200, 'the app scheduler was disturbed')
    demand(logged(story, '/shop', 'SUBSCRIBE', who='ann', result='refused'), 'the attempt is not in the audit log')


def a_framework_is_resumed_by_the_roles_that_it_has(story: Company) -> None:
    first, _ = subscribe(story, story.tokens['olga'], 'pay', principal='ann')
    again = {'value': first.framework_id}
    second, why = subscribe(story, story.tokens['ann'], 'shop', id=again)
    second.close()
    demand('may not act as framework' in why and 'pay' not in why, f'ann resumes a framework of /pay: {why!r}')
    demand(first.call({'type': 'TEARDOWN'})[0] == 202, 'the framework has lost its stream')
    first.close()
    demand(logged(story, '/pay', 'SUBSCRIBE', first.framework_id, who='olga', result='done'), 'SUBSCRIBE is not logged')
    demand(logged(story, '/pay', 'TEARDOWN', first.framework_id, result='done'), 'TEARDOWN is not logged')


def a_framework_without_roles_needs_a_grant(story: Company) -> None:
    framework, why = subscribe(story, story.tokens['gil'], '', roles=[])
    framework.close()
    demand('may change nothing' in why, f'gil may only see, and subscribes: {why!r}')


def a_revoked_grant_ends_the_stream(story: Company) -> None:
    token = new_user(story, 'batch', 'change', '/batch')
    story.olga.run('rights', 'grant', 'batch', 'change', '/etl')
    framework, _ = subscribe(story, token, 'batch', principal='batch')
    again = {'value': framework.framework_id}
    more = {**framework.info, 'id': again, 'roles': ['batch', 'etl']}
    said = framework.call({'type': 'UPDATE_FRAMEWORK', 'update_framework': {'framework_info': more}})
    demand(said[0] == 200, f'no second role: {said}')
    story.olga.run('rights', 'revoke', 'batch', '/etl')
    wait_for('its calls to be refused', lambda: framework.call({'type': 'REVIVE'})[0] in (400, 403), 10)
    demand(framework.ends(), 'the stream stays open')
    framework.close()
    demand(logged(story, '/batch', 'SUBSCRIBE', result='ended'), 'the end of the stream is not logged')
    story.olga.run('rights', 'grant', 'batch', 'change', '/etl')
    framework, why = subscribe(story, token, 'batch', id=again)
    framework.close()
    demand(not why, f'it had no failover timeout, and cannot come back: {why}')


def a_revoked_token_ends_the_stream(story: Company) -> None:
    framework, _ = subscribe(story, new_user(story, 'cron', 'change', '/cron'), 'cron')
    story.olga.run('token', 'end', token_id(story, 'cron'))
    ended = framework.ends()
    framework.close()
    demand(ended, 'the stream stays open')


def frameworks_from_before_are_judged_when_access_control_begins(story: Company) -> None:
    story.olga.run('tls', 'client', 'early', 'stray', f'--dir={story.c.directory}/tls')
    token = new_user(story, 'early', 'change', '/early')
    story.olga.run('rights', 'open')
    wait_for('rights to be open', lambda: story.olga.told('rights')['state'] == 'open')
    early, stray = (subscribe(story, '', name, certificate=name, failover_timeout=60)[0] for name in ('early', 'stray'))
    story.olga.run('rights', 'on')
    ended = stray.ends()
    stray.close()
    demand(ended, 'a framework without a grant keeps its stream')
    demand(early.call({'type': 'REVIVE'})[0] == 202, 'a framework with a grant has lost its stream')
    again, why = subscribe(story, token, 'early', id={'value': early.framework_id}, principal='early')
    told = next(one for one in frameworks(story) if one['id'] == early.framework_id)
    early.close()
    again.close()
    demand(not why and not told.get('principal'), f'it cannot come back, or its principal is replaced: {why} {told}')


def volumes_of_the_role_above_are_not_ones_own(story: Company) -> None:
    agent = story.olga.told('status')['agents'][0]['id']
    disk = {'name': 'disk', 'type': 'SCALAR', 'scalar': {'value': 8}, 'reservations': [
        {'type': 'DYNAMIC', 'role': 'lab'}]}
    volume = {**disk, 'disk': {'persistence': {'id': 'data'}, 'volume': {'container_path': 'data', 'mode': 'RW'}}}
    for kind, name, what in (('RESERVE_RESOURCES', 'resources', disk), ('CREATE_VOLUMES', 'volumes', volume)):
        said = operator(story, 'olga', kind, **{kind.lower(): {'agent_id': {'value': agent}, name: [what]}})
        demand(said[0] == 202, f'{kind}: {said}')
    framework, _ = subscribe(story, new_user(story, 'guest', 'change', '/lab/guest'), 'lab/guest', capabilities=[
        {'type': 'MULTI_ROLE'}, {'type': 'RESERVATION_REFINEMENT'}])
    offer = framework.next_of('OFFERS')['offers']['offers'][0]
    held = [one for one in offer['resources'] if 'disk' in one]
    demand(held, f'the volume is not offered: {offer}')
    task = {'name': 't', 'task_id': {'value': 't'}, 'agent_id': offer['agent_id'], 'command': {'value': 'true'},
            'resources': held + [one for one in offer['resources'] if one['name'] in ('cpus', 'mem')]}
    framework.call({'type': 'ACCEPT', 'accept': {'offer_ids': [offer['id']], 'operations': [
        {'type': 'DESTROY', 'id': {'value': 'd'}, 'destroy': {'volumes': held}},
        {'type': 'LAUNCH', 'launch': {'task_infos': [task]}}]}})
    destroyed = framework.next_of('UPDATE_OPERATION_STATUS')['update_operation_status']['status']
    launched = framework.next_of('UPDATE')['update']['status']
    framework.close()
    demand('may not change /lab' in destroyed.get('message', ''), f'the volume of /lab is destroyed: {destroyed}')
    demand(launched.get('reason') == 'REASON_TASK_UNAUTHORIZED', f'the volume of /lab is used: {launched}')


# ---- one rule for one piece of data

def start_pod(story: Company) -> None:
    pod = {'id': '/shop/pod', 'environment': {'P': MARK}, 'containers': [
        {'name': 'main', 'resources': SMALL, 'exec': {'command': {'shell': f'echo {MARK}; exec sleep 1000'}}}]}
    said = ask(story, 'ann', 'services', 'POST', '/v2/pods', pod)
    demand(said[0] in (201, 409), f'no pod: {said}')
    wait_for('the pod', lambda: '"STABLE"' in ask(story, 'ann', 'services', 'GET', '/v2/pods/shop/pod::status')[1])


def who_only_sees_reads_no_definition_or_output(story: Company) -> None:
    start_pod(story)
    run = {'cmd': f'echo {MARK}; exit 3', 'env': {'P': MARK}, **SMALL}
    for path, body in (('/v2/apps', {'id': '/shop/crashes', **run}),
                       ('/v1/jobs', {'id': 'shop.fails', 'run': {**run, 'disk': 0}}), ('/v1/jobs/shop.fails/runs', {})):
        said = ask(story, 'ann', 'services', 'POST', path, body)
        demand(said[0] == 201, f'{path}: {said}')
    wait_for('the job to fail', lambda: '"failureCount":1' in ask(
        story, 'ann', 'services', 'GET', '/v1/jobs/shop.fails?embed=history')[1])
    wait_for('the app to fail', lambda: 'lastTaskFailure' in ask(
        story, 'ann', 'services', 'GET', '/v2/apps/shop/crashes')[1])
    version = json.loads(ask(story, 'ann', 'services', 'GET', '/v2/pods/shop/pod')[1])['version']
    of_apps = (
        '/v2/apps', '/v2/apps?embed=apps.lastTaskFailure', '/v2/apps/shop/pod', '/v2/apps/shop/*', '/v2/groups',
        f'/v2/apps/shop/pod/versions/{version}', f'/v2/groups/shop/versions/{version}', '/v2/groups/shop/apps',
        '/v2/apps/shop/crashes', '/v2/pods', '/v2/pods/::status', '/v2/tasks', '/v2/queue?embed=why', '/v2/deployments',
        '/synod/v1/services', '/synod/v1/services?app=shop/pod', '/synod/v1/services?app=shop/crashes',
        '/synod/v1/history', '/v1/jobs?embed=history&embed=activeRuns', '/synod/v1/jobs', '/synod/v1/endpoints')
    of_masters = ('/state', '/tasks', '/frameworks', '/synod/v1/cluster', '/synod/v1/changes', '/synod/v1/history')
    answers = {(role, path): ask(story, 'gil', role, 'GET', path)
               for role, paths in (('services', of_apps), ('master', of_masters)) for path in paths}
    answers['master', 'GET_STATE'] = operator(story, 'gil', 'GET_STATE')
    story.ann.run('kill', 'shop/crashes')
    refused = {where: answer for where, answer in answers.items() if answer[0] != 200}
    demand(not refused, f'gil sees nothing at {refused}')
    leaks = {where: text[max(0, text.index(MARK) - 80):text.index(MARK) + 20]
             for where, (_, text) in answers.items() if MARK in text}
    demand(not leaks, f'gil reads {leaks}')
    demand(MARK in ask(story, 'ann', 'services', 'GET', '/v2/apps/shop/pod')[1], 'ann may read the pod')


def containers_lie_where_their_pod_does(story: Company) -> None:
    start_pod(story)
    for name, place, sees in (('podder', '/shop/pod', True), ('beside', '/shop/pod.1', False)):
        new_user(story, name, 'read', place)
        tasks = json.loads(ask(story, name, 'master', 'GET', '/tasks')[1])['tasks']
        demand(bool(tasks) == sees, f'who may read {place} sees {[task["name"] for task in tasks]}')


def a_refused_deletion_is_no_event(story: Company) -> None:
    start_pod(story)
    new_user(story, 'mixed', 'see', '/shop')
    story.olga.run('rights', 'grant', 'mixed', 'change', '/mixed')
    connection = connect(story, 'services')
    connection.request('GET', '/v2/events', headers={**story.as_bearer('olga'), 'Accept': 'text/event-stream'})
    events = connection.getresponse()
    wait_for('a refusal', lambda: 'not change it' in ask(story, 'mixed', 'services', 'DELETE', '/v2/pods/shop/pod')[1])
    ask(story, 'mixed', 'services', 'PUT', '/v2/apps/mixed/last', {'cmd': 'true', 'instances': 0, **SMALL})
    heard = b''
    while b'/mixed/last' not in heard:
        heard += events.read1(65536)
    connection.close()
    demand(b'pod_deleted_event' not in heard, 'everybody hears that the pod was deleted')


def calls_need_what_their_paths_need(story: Company) -> None:
    for kind, path in (('GET_METRICS', '/metrics/snapshot'), ('GET_MAINTENANCE_STATUS', '/maintenance/status'),
                       ('GET_MAINTENANCE_SCHEDULE', '/maintenance/schedule')):
        for who, status in (('ann', 403), ('olga', 200)):
            both = operator(story, who, kind)[0], ask(story, who, 'master', 'GET', path)[0]
            demand(both == (status, status), f'{kind} and {path} answer {who} {both}')


def an_agents_audit_log_is_for_owners(story: Company) -> None:
    new_user(story, 'reader', 'read', '/')
    agent = story.olga.told('status')['agents'][0]['id']
    for path in ('synod/v1/audit', 'slave(1)/synod/v1/audit/'):
        both = [ask(story, who, 'master', 'GET', f'/synod/v1/agents/{agent}/{path}')[0] for who in ('reader', 'olga')]
        demand(both == [403, 200], f'{path} answers a reader and an owner {both}')


def what_a_former_master_passes_on_may_be_repeated(story: Company) -> None:
    both = [story.ask('agent', 'GET', '/state', {**story.as_bearer('olga'), **headers})[0]
            for headers in ({}, {'Synod-Master-Stream': 'former'})]
    demand(both == [403, 503], f'an agent answers a user and a former master {both}')


def one_token_scrapes_masters_and_agents(story: Company) -> None:
    new_user(story, 'prometheus', 'see', '/')
    agent = story.olga.told('status')['agents'][0]['id']
    for path, wanted in ('metrics', [200, 403]), ('metrics/snapshot', [200, 403]), ('state', [403, 403]):
        both = [ask(story, who, 'master', 'GET', f'/synod/v1/agents/{agent}/{path}')[0]
                for who in ('prometheus', 'ann')]
        demand(both == wanted, f'{path} answers who sees everything and a team {both}')


def a_refused_quota_names_who_can_set_it(story: Company) -> None:
    why = story.ann.refused('quota', '/shop', 'cpus=100')
    demand('olga' in why, f'ann does not learn whom to ask: {why}')


# ---- the audit log

def connect(story: Company, role: str) -> http.client.HTTPSConnection:
    context = ssl.create_default_context(cafile=os.path.join(story.c.directory, 'tls', 'authority.pem'))
    host, port = story.c.addresses(role)[0].rsplit(':', 1)
    return http.client.HTTPSConnection(host, int(port), timeout=30, context=context)


def no_body_hides_a_change(story: Company) -> None:
    app = {'labels': {'type': 'READ_ONLY'}, 'cmd': 'true', 'instances': 0, **SMALL}
    demand(ask(story, 'ann', 'services', 'PUT', '/v2/apps/shop/x/api/v1', app)[0] == 201, 'no app')
    demand(logged(story, '/shop', 'PUT /v2/apps/shop/x/api/v1', result='done'), 'the new app is not logged')
    call = {'other': {'type': 'GET_STATE'}, 'type': 'UPDATE_WEIGHTS',
            'update_weights': {'weight_infos': [{'role': 'shop', 'weight': 2}]}}
    demand(ask(story, 'olga', 'master', 'POST', '/api/v1', call)[0] == 200, 'no weight')
    demand(logged(story, '/', 'UPDATE_WEIGHTS shop', result='done'), 'the new weight is not logged')
    operator(story, 'olga', 'GET_HEALTH')
    demand(not logged(story, '/', 'GET_HEALTH'), 'a call that only reads is logged')


def entries_name_their_subject(story: Company) -> None:
    new_user(story, 'temp', 'see', '/temp')
    story.olga.run('token', 'end', token_id(story, 'temp'))
    said = ask(story, 'olga', 'master', 'POST', '/synod/v1/rights/limits', {'place': '/temp', 'privileged': True})
    demand(said[0] == 200, f'no limit: {said}')
    volume = {'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 16}}
    ask(story, 'olga', 'services', 'POST', '/v2/apps', {'id': '/temp/db', 'cmd': 'exec sleep 1000', 'cpus': 0.01,
                                                        'mem': 16, 'container': {'type': 'MESOS', 'volumes': [volume]}})
    wait_for('a wipe', lambda: '"id"' in str(
        ask(story, 'olga', 'services', 'DELETE', '/v2/apps/temp/db/tasks?wipe=true')), interval=0.2)
    ask(story, 'olga', 'services', 'DELETE', '/v2/apps/temp/db?force=true')
    missing = [words for place, *words in (
        ('/temp/db', 'DELETE /v2/apps/temp/db/tasks wipe'),
        ('/', 'POST /synod/v1/tokens temp'), ('/', 'DELETE /synod/v1/tokens/', ' temp'), ('/temp', 'temp see /temp'),
        ('/temp', 'limits /temp privileged=true'), ('/', 'POST /synod/v1/names ann', 'shop'))
        if not logged(story, place, *words, result='done')]
    demand(not missing, f'not in the audit log: {missing}')
    demand(logged(story, '/', 'GET /synod/v1/login', who='olga', result='done'), 'a login by redirect is not logged')


def paths_do_not_steer_the_terminal(story: Company) -> None:
    story.ask('master', 'POST', '/odd%1B%5B2J%C2%9B')
    shown = story.olga.run('audit').stdout
    demand('/odd' in shown and '\x1b' not in shown and '\x9b' not in shown, 'control characters are printed')


STEPS: tuple[Callable[[Company], None], ...] = (
    a_framework_is_resumed_by_the_roles_that_it_has, a_framework_without_roles_needs_a_grant,
    a_revoked_grant_ends_the_stream, a_revoked_token_ends_the_stream, volumes_of_the_role_above_are_not_ones_own,
    who_only_sees_reads_no_definition_or_output, containers_lie_where_their_pod_does, a_refused_deletion_is_no_event,
    calls_need_what_their_paths_need, an_agents_audit_log_is_for_owners, a_refused_quota_names_who_can_set_it,
    what_a_former_master_passes_on_may_be_repeated,
    one_token_scrapes_masters_and_agents, no_body_hides_a_change, entries_name_their_subject,
    paths_do_not_steer_the_terminal,
    frameworks_from_before_are_judged_when_access_control_begins, nobody_takes_over_the_app_scheduler)


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or '').split('\n', maxsplit=1)[0])
    parser.add_argument('--synod', default='build/synod')
    parser.add_argument('--only', default='', help='names of steps, with commas')
    options = parser.parse_args()
    code = 0
    with tempfile.TemporaryDirectory() as folder, \
            Cluster(options.synod, secure='true', coordinators=1, services=1, masters=1, agents=1) as cluster:
        story = Company(cluster, folder)
        story.olga_turns_rights_on()
        story.two_teams_begin()
        for step in STEPS:
            if options.only and step.__name__ not in options.only.split(','):
                continue
            try:
                step(story)
                print(f' {step.__name__.replace("_", " ")}', flush=True)
            except Failed as error:
                print(f'FAILED: {step.__name__}: {error}', flush=True)
                code = 1
    return code


if __name__ == '__main__':
    sys.exit(main())
