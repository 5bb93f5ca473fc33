"""An apply waits only for what has changed or is needed; and a job's attempts are counted."""
import argparse
import contextlib
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from typing import Any

from cluster import Cluster, Failed
from conditions import ROUTE, app, demand, kill_leader, names, until
from machines.manual.apps import WEB
from ports import free_base_port

CHECKED = [{'protocol': 'COMMAND', 'command': {'value': 'test -e up'}, 'intervalSeconds': 1, 'delaySeconds': 0}]
BACKEND = {**WEB, 'instances': 1, 'cpus': 0.01, 'labels': {}}


def service(name: str, version: str = '1', first: str = 'true', **more: Any) -> dict[str, Any]:
    return app(name, cmd=f'{first} && touch up && exec sleep 900', env={'V': version}, healthChecks=CHECKED,
               taskKillGracePeriodSeconds=0, **more)


def apply(cluster: Cluster, *objects: Any, code: int = 0, timeout: str = '40s') -> str:
    with open(path := f'{cluster.directory}/apps.json', 'w') as f:
        json.dump(objects, f)
    out = cluster.run('apply', '--timeout', timeout, path, check=False, timeout=150)
    demand(out.returncode == code, out)
    return str(out.stdout + out.stderr)


def command_of(pid: int) -> str:
    with contextlib.suppress(OSError), open(f'/proc/{pid}/cmdline') as f:
        return f.read()
    return ''


def version(cluster: Cluster, name: str) -> str:
    return str(json.loads(cluster.run('inspect', name, '-o', 'json').stdout)['env']['V'])


def an_unchanged_app_without_its_node(cluster: Cluster, _: str) -> None:
    db, needs = service('/a/db', constraints=[['name', 'IS', 'a2']]), {'dependencies': ['/a/db']}
    apply(cluster, db, service('/a/api', **needs), service('/a/fix'))
    cluster.run('drain', '--now', 'a2')
    try:
        said = apply(cluster, db, service('/a/api', **needs), service('/a/fix', '2'))
        demand('a/db is unchanged' in said and 'rollback' not in said and version(cluster, 'a/fix') == '2', said)
        apply(cluster, db, service('/a/api', '2', **needs), code=4, timeout='3s')
        demand(version(cluster, 'a/api') == '1', 'a dependent does not wait')
    finally:
        cluster.run('drain', '--off', 'a2')
    until('the dependent', lambda: version(cluster, 'a/api') == '2')


@contextlib.contextmanager
def ingress_of(cluster: Cluster, host: str) -> Iterator[Callable[..., str]]:
    """Yields a function that returns the body at a path."""
    def get(path: str, client: str = '127.0.0.1') -> str:
        return subprocess.run(['curl', '-s', '--interface', client, '-H', f'Host: {host}',
                               f'127.0.0.1:{port}{path}'], capture_output=True, text=True).stdout
    port = free_base_port()
    with subprocess.Popen([cluster.synod, 'ingress', '--dir', cluster.directory, '--ip=127.0.0.1', f'--port={port}'],
                          stderr=subprocess.DEVNULL) as ingress:
        try:
            yield get
        finally:
            ingress.kill()


def rule(path: str, **more: Any) -> dict[str, Any]:
    return {'matches': [{'path': {'value': path}}], 'backendRefs': [{'name': 'next', 'port': 80}], **more}


def route(space: str, *rules: Any) -> dict[str, Any]:
    return {**ROUTE, 'metadata': {'name': 'site', 'namespace': space},
            'spec': {'parentRefs': [{'name': 'external'}], 'hostnames': [f'{space}.example.com'], 'rules': rules}}


def site(space: str) -> dict[str, Any]:
    return {**BACKEND, 'id': f'/{space}/site', 'labels': {'ingress': f'{space}.example.com'}}


def start_apply(cluster: Cluster, *objects: Any) -> str:
    with open(path := f'{cluster.directory}/detached.json', 'w') as f:
        json.dump(objects, f)
    return str(re.findall(r'apply:\w+', cluster.run('apply', '--detach', path).stdout)[0])


def a_path_is_restricted_first_and_switched_last(cluster: Cluster, shared: str) -> None:
    def is_served_by(name: str) -> None:
        demand('may not use' in get('/admin'), 'the path is public')
        for body in get('/'), get('/admin/hooks'), get('/admin', '127.0.0.2'):
            demand(name in body, body)
    with ingress_of(cluster, 'shop.example.com') as get:
        start_apply(cluster, route('shop', rule('/admin', allowFrom=['127.0.0.2']), rule('/admin/hooks')), site('shop'),
                    service('/shop/slow', first=f'until test -e {shared}/go; do sleep 0.2; done'),
                    {**BACKEND, 'id': '/shop/next'})
        until('the label', lambda: 'shop_site' in get('/'))
        is_served_by('shop_site')
        kill_leader(cluster, 'schedulers')
        os.mkdir(f'{shared}/go')
        until('the new backend', lambda: 'shop_next' in get('/admin', '127.0.0.2'))
        is_served_by('shop_')
        demand(names(cluster, 'routes') == ['shop/site'], 'the pending lists stay')


def a_route_is_skipped_with_its_backend(cluster: Cluster, shared: str) -> None:
    """Two pushes overlap, and the second changes the new backend."""
    def push(second_gate: str) -> str:
        return start_apply(cluster, service('/f/slow', first=f'until test -e {shared}/f1; do sleep 0.2; done'),
                           {**BACKEND, 'id': '/f/next', 'cmd': f'{second_gate}; {BACKEND["cmd"]}'},
                           route('f', rule('/api'), rule('/admin', allowFrom=['127.0.0.2'])))
    apply(cluster, site('f'))
    with ingress_of(cluster, 'f.example.com') as get:
        until('the label', lambda: 'f_site' in get('/api'))
        first, _ = push('true'), push(f'until test -e {shared}/f2; do sleep 0.2; done')
        os.mkdir(f'{shared}/f1')
        demand(cluster.run('wait', first, check=False).returncode == 1, 'the first is not superseded')
        demand('f/site' not in names(cluster, 'routes'), f'the route precedes its backend: {get("/api")}')
        until('the old backend', lambda: 'f_site' in get('/api') and 'may not use' in get('/admin'))
        os.mkdir(f'{shared}/f2')
        until('the new backend', lambda: 'f_next' in get('/api'))


def an_allow_list_outlasts_its_pruned_app(cluster: Cluster, _: str) -> None:
    def prune(*objects: Any) -> str:
        with open(f'{directory}/all.json', 'w') as f:
            json.dump([app('/g/other', instances=0), *objects], f)
        return str(cluster.run('apply', '--prune', directory).stdout)
    os.mkdir(directory := f'{cluster.directory}/pruned')
    restricted = route('g', rule('/admin', allowFrom=['127.0.0.2'], backendRefs=[{'name': 'site', 'port': 80}]))
    with ingress_of(cluster, 'g.example.com') as get:
        prune(site('g'), restricted)
        apply(cluster, app('/g/client', instances=0, dependencies=['/g/site']))
        for _ in 'first', 'again':
            said = prune()
            until('the label', lambda: 'g_site' in get('/'))
            demand('may not use' in get('/admin') and 'it restricts g/site' in said, said)
        cluster.run('delete', 'g/client')
        demand('kept' not in (said := prune()) and 'g/site' not in str(names(cluster, 'routes')), said)
        for rest in [], [site('g')]:
            prune(site('g'), restricted)
            demand('pending' not in prune(*rest) + str(names(cluster, 'routes')), 'the lists stay')


def an_unchanged_ensemble_without_a_member(cluster: Cluster, _: str) -> None:
    ensemble = {'id': '/e/zk', 'ensemble': {'members': 3}, 'cpus': 0.01, 'mem': 64, 'disk': 64}
    apply(cluster, ensemble, timeout='120s')
    member = next(pid for pid in cluster.processes_left() if re.search('coordinator.*/a3/', command_of(pid)))
    os.kill(member, signal.SIGSTOP)
    try:
        until('its loss', lambda: 'Degraded' in cluster.run('get', 'ensembles').stdout)
        demand('e/zk is unchanged' in (said := apply(cluster, ensemble, service('/e/fix'))), said)
    finally:
        os.kill(member, signal.SIGCONT)
    cluster.run('ensemble', 'delete', '--wipe', 'e/zk')


def an_unchanged_app_that_crashes(cluster: Cluster, shared: str) -> None:
    old = service('/b/old', first=f'test ! -e {shared}/broken')
    apply(cluster, old, service('/b/fix'))
    os.mkdir(f'{shared}/broken')
    cluster.run('kill', 'b/old.1')
    until('its crash loop', lambda: 'CrashLoop' in cluster.run('explain', 'b/old').stdout)
    said = apply(cluster, old, service('/b/fix', '2'), code=1)
    demand(version(cluster, 'b/fix') == '2' and 'rollback' not in said, said)
    cluster.run('delete', 'b/old')


def crashes_are_not_final(cluster: Cluster, shared: str) -> None:
    apply(cluster, service('/c/api'), service('/c/web'))
    apply(cluster, service('/c/api', '2', f'! mkdir {shared}/crashed'), service('/c/web', '2'))
    for _ in range(2):
        apply(cluster, service('/c/api', '3', f'test -e {shared}/never'), service('/c/web', '3'), code=1)
        demand(version(cluster, 'c/web') == '2', 'changed apps do not keep their order')
    cluster.run('rollback', 'c/api')
    demand(version(cluster, 'c/web') == '2', 'the rest is applied after a rollback')


def a_held_canary_holds_its_dependents(cluster: Cluster, _: str) -> None:
    def release(number: str) -> str:
        canary = {'canary': {'weight': [20], 'seconds': 1, 'hold': True}}
        return apply(cluster, service('/d/api', number, upgradeStrategy=canary),
                     service('/d/front', number, dependencies=['/d/api']))
    release('1')
    demand('d/front waits for the promotion' in (said := release('2')), said)
    cluster.run('rollback', 'd/api')
    release('3')
    kill_leader(cluster, 'schedulers')
    demand(version(cluster, 'd/front') == '1', 'it does not wait')
    cluster.run('promote', 'd/api')
    until('the dependent', lambda: version(cluster, 'd/front') == '3')


def variables(cluster: Cluster, _: str) -> None:
    with open(path := f'{cluster.directory}/variables.yaml', 'w') as f:
        f.write('id: /v\ncmd: sleep 900\ninstances: 0\nenv: {V: "${var.tag} ${tag}"}\n')
    with open(path, 'a') as f:
        f.write('upgradeStrategy: {maximumOverCapacity: ${var.surge}}\n')
    out = cluster.run('apply', path, '--var', 'tag=1.10', check=False)
    demand(out.returncode == 2 and 'line 5: ${var.surge} is not set' in out.stderr, out)
    for command in 'validate', 'apply', 'plan':
        subprocess.run([cluster.synod, command, '--var', 'tag=1.10', '--var', 'surge=0.5', path], check=True,
                       env={**os.environ, 'SYNOD_DIR': cluster.directory}, stdout=subprocess.DEVNULL)
    demand(version(cluster, 'v') == '1.10 ${tag}', version(cluster, 'v'))


def attempts_of_a_job(cluster: Cluster, shared: str) -> None:
    out = cluster.run('job', 'run', 'once', '--retry=3', '--', 'true', check=False)
    demand(out.returncode == 2 and '--retry is a switch and takes no count' in out.stderr, out)
    out = cluster.run('job', 'run', 'thrice', '--max-attempts=3', '--', f'echo >>{shared}/tries; exit 1', check=False)
    demand(out.returncode == 1 and os.path.getsize(f'{shared}/tries') == 3, out)


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    failures = 0
    with Cluster(parser.parse_args().synod, coordinators=1, masters=1, agents=3, services=2) as cluster, \
            tempfile.TemporaryDirectory() as shared:
        os.chmod(shared, 0o777)
        for check in (an_unchanged_app_without_its_node, an_unchanged_app_that_crashes, crashes_are_not_final,
                      a_held_canary_holds_its_dependents, attempts_of_a_job, an_unchanged_ensemble_without_a_member,
                      a_path_is_restricted_first_and_switched_last, a_route_is_skipped_with_its_backend,
                      an_allow_list_outlasts_its_pruned_app, variables):
            try:
                check(cluster, shared)
                print(f' right: {check.__name__}', flush=True)
            except Failed as error:
                failures += 1
                print(f' wrong: {check.__name__}: {error}', flush=True)
    return failures


if __name__ == '__main__':
    sys.exit(main())
