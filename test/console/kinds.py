#!/usr/bin/env python3
"""Each kind of workload in the console, on a real cluster. Every action is done to one twin by the console and to the
other by a command, and the outcomes are compared.

    kinds.py --synod build/synod [--ui] [--only NAME,...]     # --ui: the page as it is in ui/

The Compose project is left out where images cannot be run.
"""
import argparse
import json
import os
import pathlib
import re
import shutil
import sys
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from typing import Any

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, os.path.join(os.path.dirname(HERE), 'system')]
from browser import CHROMIUM, Browser, BrowserFailed, Page  # noqa: E402
from cluster import Cluster, Failed, wait_for, why_no_images  # noqa: E402
from compose_rig import Hub, image_of  # noqa: E402
from conditions import ROUTE, apply, names  # noqa: E402
import front  # noqa: E402
from image_registry import shell_files  # noqa: E402
from images import SKIPPED, enter_network  # noqa: E402
from views import go, require  # noqa: E402

SMALL = {'cmd': 'exec sleep 1000', 'cpus': 0.01, 'mem': 32, 'portDefinitions': [], 'taskKillGracePeriodSeconds': 0}
DATA = {'type': 'MESOS', 'volumes': [{'containerPath': 'data', 'mode': 'RW', 'persistent': {'size': 10}}]}
APP_FILE = '''id: /NAME   # a comment
cmd: exec sleep 1000
cpus: 10m
mem: 48Mi
env: {DEBUG: no}
files:
  - path: motd
    content: |
      first line
      second: line
'''
PROJECT = '''
services:
  web: {image: box, volumes: ['pages:/pages'], stop_grace_period: 0s}
  db: {image: box, mem_limit: 200m, stop_grace_period: 0s}
  migrate: {image: box, command: [sleep, '0']}
volumes: {pages: }
'''
ROWS = '''[...document.querySelectorAll('table[aria-label="LABEL"] tbody.item')].map(
    (row) => [...row.querySelectorAll('td')].map((cell) => cell.innerText.trim().replace(/\\s+/g, ' ')))'''


class Kinds:
    def __init__(self, page: Page, cluster: Cluster, hub: Hub) -> None:
        self.page = page
        self.cluster = cluster
        self.hub = hub

    def get(self, path: str) -> Any:
        """None if it does not exist."""
        try:
            with urllib.request.urlopen(f'http://{self.cluster.addresses("services")[0]}{path}', timeout=10) as answer:
                return json.load(answer)
        except urllib.error.HTTPError as error:
            require(f'GET {path}', error.code == 404, error)
            return None

    def apply(self, text: str) -> None:
        self.cluster.run('apply', os.path.join(self.hub.write('files', {'app.yaml': text}), 'app.yaml'))

    def create(self, *names: str, **fields: object) -> None:
        self.apply(json.dumps([{'id': f'/{name}', **SMALL, **fields} for name in names]))

    def outcome(self, name: str) -> object:
        """What does not depend on its name. None while it changes."""
        told = self.get(f'/v2/apps/{name}')
        rows = self.get(f'/synod/v1/services?app={name}')['apps']
        if not told or not rows:
            return None if rows else 'deleted'
        if told['app']['deployments'] or rows[0]['status']['state'] not in ('Healthy', 'Stopped'):
            return None
        own = ('id', 'version', 'versionInfo', 'tasks', 'lastTaskFailure', 'ports')
        definition = {field: value for field, value in told['app'].items() if field not in own}
        definition['portDefinitions'] = len(definition['portDefinitions'])  # each has its own service port
        return definition, [rows[0][field] for field in ('version', 'running')], rows[0]['status']['reason']

    def ensemble_outcome(self, name: str) -> object:
        told = self.get(f'/synod/v1/ensembles/{name}')
        if not told:
            return 'deleted'
        roles = sorted(member['role'] for member in told['members'])
        is_settled = told['state'] == 'Healthy' and len(roles) == told['definition']['ensemble']['members']
        return ({**told['definition'], 'id': ''}, roles) if is_settled else None

    def same(self, what: str, kind: str, outcome: Callable[[str], object] | None = None) -> None:
        """The console has changed KIND-ui, and a command KIND-cli."""
        of = outcome or self.outcome
        wanted = wait_for(f'{what} by command', lambda: of(f'{kind}-cli'), 60, 0.2)
        try:
            wait_for(what, lambda: of(f'{kind}-ui') == wanted, 40, 0.2)
        except Failed:
            raise Failed(f'{what}: by console {of(f"{kind}-ui")}, by command {wanted}') from None

    def open(self, address: str, heading: str) -> None:
        go(self.page, address)
        self.page.find('heading', heading)

    def press(self, label: str) -> None:
        self.page.wait(f'the button {label}', f'''[...document.querySelectorAll('dialog button, main button')].reverse()
            .some((one) => one.textContent === {json.dumps(label)} && !one.disabled && !one.click())''', 15)

    def offers(self, *labels: str) -> None:
        script = '[...document.querySelectorAll(".title .acts :is(a, button)")].map((one) => one.textContent).join()'
        self.page.wait(f'only the actions {labels}', f'{script} === {json.dumps(",".join(labels))}', 15)

    def delete(self, name: str) -> None:
        for label in ('More', 'Delete', f'Delete {name}'):
            self.press(label)

    def rows(self, label: str) -> list[list[str]]:
        return list(self.page.run(ROWS.replace('LABEL', label)))

    def lists(self, *patterns: str) -> None:
        """The table of apps has exactly these rows."""
        def holds() -> bool:
            rows = sorted(' | '.join(row) for row in self.rows('Apps'))
            return len(rows) == len(patterns) and all(map(re.match, patterns, rows))
        try:
            wait_for('the rows', holds, 20, 0.2)
        except Failed:
            raise Failed(f'the apps are {self.rows("Apps")}, not {patterns}') from None

    def volumes_are_those_of_the_command(self, *states: str) -> None:
        listed = json.loads(self.cluster.run('volume', 'ls', '-o', 'json').stdout)['volumes']
        require('the states of the volumes', sorted(one['state'] for one in listed) == sorted(states), listed)
        wanted = [[one['name'], one['type'], one['instance'] or '-', one['agent'], one['size_bytes'] is not None,
                   one['state']] for one in listed]
        go(self.page, '#/')
        self.page.find('link', '^Volumes$').click()
        self.page.says(f'{len(states)} volume', 15)
        shown = [[*row[:4], row[4] != '-', row[5]] for row in self.rows('Volumes')]
        require(f'the volumes {wanted}', sorted(shown) == sorted(wanted), shown)

    def clear(self) -> None:
        self.page.run('document.querySelector("dialog")?.close()')
        for ensemble in self.get('/synod/v1/ensembles')['ensembles']:
            self.cluster.run('ensemble', 'delete', '--wipe', ensemble['name'])
        for app in self.get('/v2/apps')['apps']:
            self.cluster.run('delete', '--wipe', app['id'], check=False)
        wait_for('no apps', lambda: not self.get('/synod/v1/services')['apps'], 60, 0.2)

    # --- the checks

    def ordinary_app(self) -> None:
        self.create('web-ui', 'web-cli')
        self.open('#/apps/web-ui', '^web-ui 1 running')
        self.offers('Edit', 'Scale', 'Restart', 'Stop', 'More')
        self.press('Scale')
        self.page.find('spinbutton', '^Instances').fill('2')
        self.page.run('document.querySelector("dialog button.go").click()')
        self.cluster.run('scale', 'web-cli', '2')
        self.same('scale', 'web')
        for label, command in (('Stop', 'stop'), ('Start 2 instances', 'start'), ('Restart', 'restart')):
            self.press(label)
            self.cluster.run(command, 'web-cli')
            self.same(command, 'web')
        self.delete('web-ui')
        self.cluster.run('delete', 'web-cli')
        self.same('delete', 'web')

    def global_app_is_edited(self) -> None:
        self.create('node-ui', 'node-cli', mode='global', upgradeStrategy={'minimumHealthCapacity': 0})
        self.open('#/change/node-ui', '^Edit node-ui')
        self.page.find('spinbutton', '^Memory per instance$').fill('40')
        self.press('Update 3 instances')
        require('no number of instances', not self.page.all('spinbutton', '^Instances$'))
        self.create('node-cli', mode='global', upgradeStrategy={'minimumHealthCapacity': 0}, mem=40)
        self.same('edit', 'node')
        self.press('Roll back to v1')
        self.cluster.run('rollback', 'node-cli')
        self.same('roll back', 'node')

    def global_app_is_not_stopped(self) -> None:
        self.create('node-ui', 'node-cli', mode='global', upgradeStrategy={'minimumHealthCapacity': 0})
        self.open('#/apps/node-ui', '^node-ui 3 running')
        require('the command rejects it', self.cluster.run('stop', 'node-cli', check=False).returncode != 0)
        self.offers('Edit', 'Restart', 'More')
        self.press('Restart')
        self.cluster.run('restart', 'node-cli')
        self.same('restart', 'node')
        self.create('nowhere', mode='global', constraints=[['rack', 'IS', 'none']])
        self.open('#/apps/nowhere', '^nowhere no matching node')
        self.offers('Edit', 'More')

    def completed_app(self) -> None:
        runs = os.path.join(self.hub.directory, 'runs')
        once = {'cmd': f'echo $MARATHON_APP_ID >>{runs}', 'restart': {'policy': 'on-failure'}}
        self.create('once-ui', 'once-cli', **once)
        self.create('web')
        go(self.page, '#/')
        self.page.says('1 of 1 instances running, 2 completed.', 15)
        self.open('#/apps/once-ui', '^once-ui completed')
        require('nothing is missing', not self.page.all('img', 'below the desired count'))
        self.offers('Edit', 'Scale', 'Run again', 'More')
        self.press('Run again')
        self.cluster.run('restart', 'once-cli')
        self.same('run again', 'once')
        self.open('#/change/once-ui', '^Edit once-ui')
        self.page.find('spinbutton', '^Memory per instance$').fill('40')
        self.page.says('It runs again with the new definition.', 15)
        self.press('Update 1 instance')
        self.create('once-cli', **once, mem=40)
        self.same('edit', 'once')
        with open(runs, encoding='utf-8') as file:
            ran = sorted(file.read().split())
        require('each ran three times', ran == ['/once-cli'] * 3 + ['/once-ui'] * 3, ran)

    def member_offers_what_its_ensemble_does(self) -> None:
        for name in ('zk-ui', 'zk-cli'):
            self.cluster.run('ensemble', 'create', name, '--members', '1', '--cpus', '0.01', '--mem', '64')
        self.open('#/apps/zk-ui/member-1', '^(zk-ui|member-1) ')
        self.offers('Scale', 'Restart', 'More')
        self.press('Scale')
        self.page.find('spinbutton', '^Members$').fill('3')
        self.page.run('document.querySelector("dialog button.go").click()')
        self.cluster.run('ensemble', 'scale', 'zk-cli', '3')
        self.same('scale', 'zk', self.ensemble_outcome)
        go(self.page, '#/')
        self.lists(r'zk-cli ensemble \| Healthy \| 3 ', r'zk-ui ensemble \| Healthy \| 3 ')
        task = self.get('/synod/v1/services?app=zk-ui/member-1')['apps'][0]['tasks'][0]['task_id']
        self.open(f'#/tasks//{task}', '^zk-ui/member-1')
        self.offers()
        self.page.find('link', '^zk-ui$').click()
        before = {name: self.member_processes(name) for name in ('zk-ui', 'zk-cli')}
        self.press('Restart')
        self.press('Restart zk-ui')
        self.cluster.run('ensemble', 'restart', 'zk-cli')
        for name, old in before.items():
            require(f'the processes of {name}', len(old) == 3, old)
            wait_for(f'new processes of {name}', lambda: len(self.member_processes(name) - old) == 3, 60, 0.5)
        self.same('restart', 'zk', self.ensemble_outcome)
        self.delete('zk-ui')
        self.cluster.run('ensemble', 'delete', '--wipe', 'zk-cli')
        self.same('delete', 'zk', self.ensemble_outcome)

    def member_processes(self, ensemble: str) -> set[str]:
        found = set()
        for pid in filter(str.isdigit, os.listdir('/proc')):
            try:
                with open(f'/proc/{pid}/cmdline', encoding='utf-8', errors='replace') as file:
                    if re.search(f'{self.cluster.directory}.*/members/{ensemble}-.*zoo.cfg', file.read()):
                        found.add(pid)
            except OSError:
                continue  # it has exited
        return found

    def memory_limit(self) -> None:
        self.create('free', resourceLimits={'mem': 'unlimited'})
        self.open('#/apps/free', '^free 1 running')
        self.page.find('heading', '^Memory no limit')
        self.page.find('link', r'^free\.1$').click()
        self.page.find('heading', r'^free\.1 ')
        self.page.find('heading', '^Memory no limit')

    def compose_project(self) -> None:
        if why_not := why_no_images(self.cluster.addresses('agent')):
            print(f'no Compose project: {why_not}')
            return
        self.hub.push('box', image_of(shell_files('sleep'), Cmd=['sleep', '1000']))
        project = self.hub.write('site', {'compose.yaml': PROJECT})
        self.cluster.run('apply', project, timeout=120)
        go(self.page, '#/')
        self.lists(r'site Compose project, 3 services \| Healthy \| 2, 1 completed ')
        self.page.find('link', '^site$').click()
        self.lists(r'site/db .* of 200 MiB ', r'site/migrate .* completed ', r'site/web .*\| \d+ MiB ')
        for verb, running in ('Stop', 0), ('Start', 1):
            self.press(verb)
            self.press(f'{verb} site')
            wait_for(verb, lambda: self.get('/v2/apps/site/web')['app']['tasksRunning'] == running and
                     'compose' not in self.cluster.run('get', 'operations').stdout, 60, 0.3)
        self.open('#/apps/site/web', '^web 1 running')
        self.page.says('site_pages at /pages', 15)
        self.open('#/change/site/web', '^Edit web')
        self.page.says('No changes.', 15)
        self.volumes_are_those_of_the_command('in use')
        self.open('#/projects/site', '^site')
        self.cluster.run('drain', '--keep', 'a1', 'a2', 'a3')
        try:
            self.press('Restart')
            self.press('Restart site')
            self.open('#/objects/operation', '^Operations$')
            self.cancel_operation('compose')
        finally:
            self.cluster.run('drain', '--off', 'a1', 'a2', 'a3')
        self.cluster.run('down', '-f', project)
        self.volumes_are_those_of_the_command('no app')
        self.cluster.run('down', '-f', project, '-v')

    def volumes(self) -> None:
        self.create('shop/db', container=DATA, instances=2)
        self.cluster.run('scale', 'shop/db', '1')
        self.open('#/apps/shop/db', '^db 1 running')
        self.page.says('data (persistent, 10 MiB)', 15)
        self.volumes_are_those_of_the_command('in use', 'idle')

    def an_app_that_is_down_is_not_called_healthy(self) -> None:
        self.create('shop/db', container=DATA, labels={'compose.project': 'shop'})
        self.create('shop/web', labels={'compose.project': 'shop'})
        self.create('other')
        agent = self.get('/synod/v1/services?app=shop/db')['apps'][0]['tasks'][0]['agent']
        self.open('#/', '^All three apps are healthy$')
        self.cluster.run('drain', '--now', agent)
        try:
            self.page.find('heading', '^One app is unhealthy$', 30)
            self.page.find('link', '^All 3 1 unhealthy$')
            self.page.find('link', '^shop 2 1 unhealthy$')
            self.lists(r'other \| Healthy',
                       rf'shop Compose project, 2 services \| Pending .*because shop/db: .*{agent}')
        finally:
            self.cluster.run('drain', '--off', agent)

    def drain_waits_for_replacements(self) -> None:
        def instance(app: str) -> Any:
            return self.get(f'/synod/v1/services?app={app}')['apps'][0]['tasks'][0]

        def agents_of_web() -> list[str]:
            return sorted(task['agent'] for task in self.get('/synod/v1/services?app=web')['apps'][0]['tasks']
                          if task['phase'] in ('running', 'leaving'))
        self.create('db', container=DATA)
        db = instance('db')
        others = [name for name in ('a1', 'a2', 'a3') if name != db['agent']]
        ready = pathlib.Path(self.hub.write('drain', {'ready': ''}), 'ready')
        self.cluster.run('drain', '--keep', *others)
        self.create('web', cmd=f'until test -e {ready}; do sleep 0.1; done; touch ok; exec sleep 1000',
                    healthChecks=[{'protocol': 'COMMAND', 'command': {'value': 'test -e ok'}, 'intervalSeconds': 1}])
        self.cluster.run('drain', '--off', *others)
        ready.unlink()
        try:
            self.open(f'#/agents/{db["agent_id"]}', f'^{db["agent"]}')
            self.page.says('web.1', 15)
            self.press('Drain')
            self.page.says('db has its volumes there, so it is stopped last', 15)
            self.page.says('web must move: capacity on', 15)
            self.press(f'Drain {db["agent"]}')
            wait_for('the old instance beside its replacement', lambda: len(set(agents_of_web())) == 2)
            require('db still runs', instance('db')['task_id'] == db['task_id'])
            ready.touch()
            wait_for('the move', lambda: db['agent'] not in agents_of_web())
            wait_for('db to stop', lambda: instance('db')['phase'] != 'running')
        finally:
            self.cluster.run('drain', '--off', db['agent'])

    def routes_and_bounds(self) -> None:
        self.create('shop/web', portDefinitions=[{'port': 80, 'name': 'http'}], minAvailable=1, instances=2,
                    autoscale={'min': 2, 'max': 3, 'cpuPercent': 60, 'requestsPerSecond': 5})
        self.apply(json.dumps({**ROUTE, 'spec': {**ROUTE['spec'], 'rules': [
            {'backendRefs': [{'name': name, 'port': 80} for name in ('web', 'gone')]}]}}))
        self.open('#/apps/shop/web', '^web . running')
        for words in ('evictions leave 1 ready instance', 'shop/site for shop.example.com',
                      '2 to 3 instances, at 60 % CPU and 5 requests a second each'):
            self.page.says(words, 15)
        self.page.find('link', '^shop/site$').click()
        self.page.says('sends requests to shop/gone, which does not exist. Deploy that app', 15)
        for kind in 'condition node app job project route certificate ensemble volume replica backup'.split():
            self.page.run(f'[...document.querySelectorAll("nav.kinds a")].find((a) => /^{kind}/i.test(a.text)).click()')
            self.page.find('heading', f'^{kind.title()}s$')
            wait_for(f'the {kind}s of the command',
                     lambda: [row[0] for row in self.rows(f'{kind.title()}s')] == names(self.cluster, kind), 20, 0.3)
            self.page.says(next(iter(names(self.cluster, kind)), 'There are none.'), 15)
        go(self.page, '#/addresses/shop/web')
        self.page.says('shop/site for shop.example.com', 15)
        self.cluster.run('delete', 'route:shop/site')

    def cancel_operation(self, kind: str) -> None:
        self.press('Cancel')
        self.page.says(f'Cancel the {kind}', 15)
        self.press('Cancel it')
        wait_for('its end', lambda: ' running ' not in self.cluster.run('get', 'operations').stdout, 30, 0.3)

    def an_apply_is_cancelled(self) -> None:
        apply(self.cluster, {**SMALL, 'id': '/huge', 'cpus': 10000},
              {**SMALL, 'id': '/late', 'dependencies': ['/huge']},
              flags=('--detach',))
        go(self.page, '#/')
        self.page.find('link', '^Operations$').click()
        self.page.wait('its steps', '''[...document.querySelectorAll('details')].some(
            (one) => (one.open = true) && /huge: \\w+\\s+.late: \\w+/.test(one.innerText))''', 15)
        self.cancel_operation('apply')
        require('the rest is not applied', self.get('/v2/apps/late') is None)

    def yaml(self) -> None:
        self.open('#/new', '^New app$')
        self.press('YAML')
        self.page.find('textbox', '^Definition$').fill(APP_FILE.replace('NAME', 'text-ui'))
        self.press('Start 1 instance')
        self.apply(APP_FILE.replace('NAME', 'text-cli'))
        self.same('create', 'text')
        self.page.find('heading', '^text-ui ')
        self.page.click('Edit')
        self.press('YAML')
        editor = self.page.find('textbox', '^Definition$')
        text = editor.run('function () { return this.value; }')
        require('it is YAML', 'mem: 48\n' in text and '    second: line\n' in text, text)
        editor.fill(text.replace('first line', 'new line'))
        self.page.says('1 instance replaced', 15)
        editor.fill(text + 'mem: 1\n')
        self.page.says('mem is defined twice', 15)
        require('unread text cannot be applied', self.page.run('document.querySelector("main button.go").disabled'))
        editor.fill(text.replace('first line', 'new line'))
        self.press('Update 1 instance')
        self.apply(APP_FILE.replace('NAME', 'text-cli').replace('first line', 'new line'))
        self.same('edit', 'text')
        self.page.wait('its file', '[...document.querySelectorAll("summary")].some((one) => !one.click())', 15)
        self.page.says('motd\nnew line\nsecond: line', 15)

    def all(self) -> list[Callable[[], None]]:
        return [self.ordinary_app, self.global_app_is_edited, self.global_app_is_not_stopped, self.completed_app,
                self.member_offers_what_its_ensemble_does, self.memory_limit, self.compose_project, self.volumes,
                self.an_app_that_is_down_is_not_called_healthy, self.drain_waits_for_replacements, self.yaml,
                self.routes_and_bounds, self.an_apply_is_cancelled]


def passes(kinds: Kinds, check: Callable[[], None]) -> bool:
    begun = time.monotonic()
    try:
        check()
        said = 'passes'
    except (Failed, BrowserFailed) as error:
        said = f'FAILS: {str(error)[:3000]}'
    print(f'{check.__name__} {said} ({time.monotonic() - begun:.1f} s)', flush=True)
    kinds.clear()
    return said == 'passes'


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', default=os.environ.get('SYNOD', 'build/synod'))
    parser.add_argument('--ui', action='store_true')
    parser.add_argument('--only', default='')
    options = parser.parse_args()
    if not shutil.which(CHROMIUM):
        print(f'skipped: there is no {CHROMIUM} here (Debian package of that name)')
        return int(SKIPPED)
    enter_network()
    hub = Hub()
    try:
        with Browser() as browser, Cluster(options.synod, coordinators=1, masters=1, agents=3, services=1) as cluster:
            address = cluster.addresses('master')[0]
            page = browser.page()
            page.look(1280)
            page.open(f'http://{front.serve(address) if options.ui else address}/')
            page.says('No apps yet')
            kinds = Kinds(page, cluster, hub)
            results = [passes(kinds, check) for check in kinds.all()
                       if not options.only or check.__name__ in options.only.split(',')]
            require('no error in the page', not page.troubles(), page.troubles())
    finally:
        hub.close()
    return 0 if results and all(results) else 1


if __name__ == '__main__':
    sys.exit(main())
