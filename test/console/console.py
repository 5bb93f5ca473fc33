#!/usr/bin/env python3
"""The console in a real browser: every view, light and dark, wide and on a phone; its states; a real cluster.

    console.py --synod build/synod [--pictures FOLDER]       # every view as a PNG, to be looked at

The page is the one that the masters serve. Made-up data (mock.py) shows what a small cluster is seldom in.
"""

import argparse
import json
import os
import shutil
import sys
import time
import urllib.request

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, os.path.join(os.path.dirname(HERE), 'system')]
from browser import CHROMIUM, Browser, Page  # noqa: E402
from cluster import Cluster, wait_for  # noqa: E402
from checks import Checks  # noqa: E402
import first_view  # noqa: E402
import made_up  # noqa: E402
import made_up_kinds  # noqa: E402
from mock import MAY, Mock  # noqa: E402
import other_sites  # noqa: E402
from rights_checks import with_rights  # noqa: E402
from views import TASK, VIEWS, axe_is_there, every_view, go, require  # noqa: E402

DOCUMENT_BYTES_MAX = 200_000


def fetch(url):
    with urllib.request.urlopen(url, timeout=5) as answer:
        return answer.read().decode()


def readers_hear_everything(page):
    """What can be pressed has a name, and what is drawn is said."""
    page.look(1440)
    for name, address, words in VIEWS:
        go(page, address)
        page.says(words)
        for node in page.call('Accessibility.getFullAXTree')['nodes']:
            role = node.get('role', {}).get('value')
            if role in ('button', 'link', 'textbox', 'searchbox', 'image', 'tab', 'treeitem') and not node.get(
                'ignored'
            ):
                require(f'{name}: a {role} has a name', node.get('name', {}).get('value'), node.get('domDOMNodeId'))


def nobody_is_left_out(page, mock, pictures):
    def seen(view):
        if pictures:
            page.picture(os.path.join(pictures, f'{view}.png'))

    # To keep its own tree for readers up to date would cost the browser a fifth more.
    page.call('Accessibility.disable')
    every_view(page, mock, axe_is_there(page), seen)
    page.call('Accessibility.enable')
    page.look(1280)
    go(page, f'#/tasks/{TASK}')
    page.says('<b>not bold</b>')
    require('text of tasks is text', page.run('!document.querySelector("pre b")'))


def keys_reach_everything(page):
    go(page, '#/')
    page.says('Three apps')
    page.press('j')
    page.press('j')
    require('j goes down the rows', page.run('document.activeElement.textContent') == 'report-render')
    page.press('k')
    page.press('Enter', '\r')
    page.says('BATCH_SIZE')
    page.press('/')
    page.type('web-frontend.3')
    page.says('1 match for')
    page.press('Enter', '\r')
    page.wait('the task', 'document.querySelector("h1").textContent.startsWith("web-frontend.3")')
    page.press('/')
    page.type('nothing like it')
    page.says('No matches for')
    page.press('Escape')
    page.wait('the view again', 'document.querySelector("h1").textContent.startsWith("web-frontend.3")')


def heads_sort(page):
    go(page, '#/')
    page.says('Three apps')
    names = '[...document.querySelectorAll("table[aria-label=Apps] a.name")].map((name) => name.textContent)'
    need = page.run(names)
    page.click('App')
    page.wait('by name', f'{names}[0] === "auth"')
    page.click('App')
    page.wait('the other way', f'{names}[0] === "web-frontend"')
    page.click('App')
    page.wait('the order of need', f'JSON.stringify({names}) === JSON.stringify({json.dumps(need)})')


def changes_move_nothing(page, mock):
    """Rows change in place: focus, selection and order stay for whoever is at them."""
    go(page, '#/')
    page.says('Three apps')
    page.run('''(() => {
      const name = [...document.querySelectorAll('a.name')].find((a) => a.textContent === 'auth');
      window.kept = name; name.focus(); getSelection().selectAllChildren(name); })()''')
    reason = made_up.why('bad', 'fails', 'auth.2 ended with status 1')
    changed = {'running': 3, 'states': made_up.states(healthy=3, failed=1), 'why': reason}
    mock.change({'apps': {'auth': {**mock.rows['apps']['auth'], **changed}}})
    page.says('auth.2 ended with status 1')
    require('focus', page.run('document.activeElement === window.kept && window.kept.isConnected'))
    require('selection', page.run('getSelection().toString()') == 'auth')
    group = '''(() => {
      let at = window.kept.closest('tbody');
      while (!at.matches('.group')) at = at.previousElementSibling;
      return at.innerText.trim(); })()'''
    require('its place', page.run(group) == 'Healthy or stopped', page.run(group))
    page.run('window.kept.blur()')
    mock.change({'apps': {'geo': made_up.app('geo', 1)}})
    page.wait('its new place', f'{group} === "Degraded or failed"')


def actions(page, mock):
    go(page, '#/apps/web-frontend')
    page.click('Scale')
    page.says('Desired now: 8 instances')
    page.run('document.querySelector("dialog input").select()')
    page.type('12')
    page.says('Starts 4 instances')
    page.says('Capacity on ')
    page.click('Scale', 'document.querySelector("dialog")')
    page.says('Scaling web-frontend from 8 to 12')
    page.wait('the new number', 'document.querySelector("h1").innerText.includes("12 running")')
    method, path, headers, body = mock.asked[-1]
    require(
        'scaling',
        (method, path, json.loads(body)) == ('PUT', '/v2/apps/web-frontend?force=true', {'instances': 12}),
        mock.asked[-1],
    )
    require('our header', headers.get('X-Synod-Console') == '1', headers)
    page.click('Undo')
    page.says('Scaling web-frontend from 12 to 8')
    page.wait('the old number', 'document.querySelector("h1").innerText.includes("8 run")')
    page.click('Stop')
    page.wait('no question', 'document.querySelector("h1").innerText.includes("stopped by ann@desk")')
    require('its versions', page.run('!!document.querySelector("table[aria-label^=Versions]")'))
    page.says('Its definition and 5 versions are kept')
    page.click('Start 8 instances')
    page.wait('as many as before', 'document.querySelector("h1").innerText.includes("8 run")')
    page.click('More')
    page.click('Delete')
    page.says('8 running instances will be stopped')
    focused = page.run('document.activeElement.textContent')
    require('what changes nothing has the focus', focused == 'Cancel', focused)
    asked = len(mock.asked)
    page.press('Enter', '\r')
    page.wait('no question', '!document.querySelector("dialog")')
    require('nothing was done', len(mock.asked) == asked, mock.asked)


def a_trial_goes_on_or_back(page: Page, mock: Mock) -> None:
    for view in ('apps', 'deployments'):
        for label, path, member in (('Promote to 50 %', '/v2/deployments/d3', 'held'),
                                    ('Roll back to v11', '/v2/apps/shop/prices', 'version')):
            go(page, f'#/{view}/shop/prices')
            asked = len(mock.asked)
            page.find('button', f'^{label}$').click()
            wait_for('a request', lambda: len(mock.asked) > asked)
            said = (mock.asked[-1][0], mock.asked[-1][1].partition('?')[0], *json.loads(mock.asked[-1][3]))
            require(f'{label}, in {view}', said == ('PUT', path, member), said)


def objects_are_listed(page: Page) -> None:
    for kind, objects in made_up_kinds.OBJECTS.items():
        go(page, f'#/objects/{kind}')
        table = page.find('table', f'^{kind.title()}s$')
        rows = table.run('function () { return [...this.tBodies].map((one) => one.innerText); }')
        require('a row for each', len(rows) == len(objects), rows)
        for one, row in zip(objects, rows):
            texts = [one['name'], one['state'], one['summary'], *(
                condition[part] for condition in one['conditions'] for part in ('cause', 'advice'))]
            require('all is shown', all(text in row for text in texts), row)
    go(page, '#/objects/backup')
    page.find('link', '^auth$').click()
    page.find('heading', '^auth ')


def a_trial_is_measured(page: Page, mock: Mock) -> None:
    go(page, '#/deployments/shop/prices')
    said = ' '.join(page.find('table', '^Canary analysis').text().split())
    for words in ('v11 v12', '19,300 2,140', 'Failed 0.21 % 1.4 % within the limit of 5.2 %', '2.3 times as slow'):
        require(words, words in said, said)
    places = page.run('''['former', 'new', 'limit'].map(
        (name) => document.querySelector(`.scale .${name}`).getBoundingClientRect().right)''')
    require('old, new and the limit lie on one scale', places == sorted(set(places)), places)
    row = mock.rows['apps']['shop/prices']
    mock.change({'apps': {'shop/prices': {**row, 'answers': None}}})
    page.says('No request metrics are available, so v12 is judged by health and time alone')
    mock.change({'apps': {'shop/prices': row}})


def calls_are_drawn(page: Page, mock: Mock) -> None:
    """The busiest app is in the middle until another is picked; what nobody counts is not known."""
    def side(name: str) -> str:
        return f'document.querySelector(".loom [aria-label=\'{name}\']")?.innerText'
    go(page, '#/addresses')
    page.wait('who calls', f'/others[^]*web-frontend\\s+12 of 7,080 failed; 118 requests/.test({side("Inbound")})')
    page.wait('both kinds', f'/prices\\s+38 requests a second\\s+4 connections a minute/.test({side("Outbound")})')
    widths = page.run('[...document.querySelectorAll(".toward path")].map((one) => +one.getAttribute("stroke-width"))')
    require('the more often, the thicker', len(widths) == 4 and widths == sorted(set(widths)), widths)
    page.click('web-frontend', 'document.querySelector(".loom")')
    page.wait('callers from outside', f'/^external\\s+90 requests/.test({side("Inbound")})')
    said = page.find('region', '^Traffic$').text()
    require('its addresses', 'web-frontend.synod:8080' in said and 'shop.example.com' in said, said)
    for calls, words in (([], 'no known callers'), (None, 'unknown')):
        mock.calls = calls
        go(page, '#/apps/auth')
        page.find('heading', '^auth ')
        go(page, '#/addresses/auth')
        page.says('Requests of the last' if calls == [] else 'has no traffic metrics')
        require(words, page.run(side('Inbound')) == page.run(side('Outbound')) == words, page.text())
        require('its address', 'auth.synod:8080' in page.find('region', '^Traffic$').text())
    mock.calls = made_up.calls()


def a_folder_tells_of_itself(page: Page) -> None:
    go(page, '#/in/shop')
    for region, words in (('Quota', 'CPUs 38 of 40 GPUs at most 2 Memory 19.5 of 128 GiB'),
                          ('Permissions', 'own olga change @shop and ci see gil'), ('Secrets', '/shop/card-key set')):
        said = ' '.join(page.find('region', f'^{region}$').text().split())
        require(region, words in said and '/shopping' not in said, said)


def last_words_stand_there(page):
    """Nobody should have to look for a log to know why."""
    go(page, '#/')
    page.says('3, after 13 failures')
    page.says('giving up')
    go(page, '#/apps/shop/cart-worker')
    page.says('Run 14 failed')
    runs = 'document.querySelector("[aria-label=\'Runs of cart-worker.3\']")'
    page.run(f'{runs}.querySelector("[aria-checked=true]").focus()')
    page.press('ArrowLeft')
    page.says('Run 13 failed')
    page.click('Previous run')
    page.says('Run 12 failed')
    page.says('Roll back to v11')
    go(page, '#/in/shop')
    page.wait('one folder alone', '!document.querySelector("main").innerText.includes("payments-worker")')


def nobody_presses_its_buttons(page, mock):
    """Another page that shows this one below its own buttons."""
    page.open(f'{mock.address}/frame')
    button = 'frames[0]?.document.querySelector(".acts button")'
    page.wait('the page in a page', f'!!{button}')
    require('it does nothing there', page.run(f'{button}.title') == 'Actions are disabled inside another page')
    page.open(f'{mock.address}/')
    page.says('Four apps')


def no_other_script_runs(page):
    page.run('''(() => { const script = document.createElement('script');
      script.textContent = 'window.foreign = true'; document.body.append(script); })()''')
    require('no script but its own', page.run('window.foreign !== true'))


def states(page, mock, pictures):
    def shot(name):
        if pictures:
            page.picture(os.path.join(pictures, f'state-{name}.png'))

    actions_wait = 'document.querySelectorAll(".acts [aria-disabled=true]").length > 0'
    go(page, '#/')
    for line, words in (('changing', 'No leading master for'), ('silent', 'has not responded for')):
        mock.put_line(line)
        page.says(words)
        page.says('payments-worker')
        require('actions wait', page.run(actions_wait))
        shot(line)
        mock.put_line('live')
        page.wait('all as before', 'document.getElementById("state").textContent === ""')
    quorum = mock.rows['facts']['quorum']
    mock.change({'facts': {'quorum': {**quorum, 'alive': 1, 'leader': ''}}})
    page.says('No quorum, because')
    require('actions wait', page.run(actions_wait))
    shot('no-quorum')
    mock.change({'facts': {'quorum': quorum}})
    mock.may, mock.why_not = {**MAY, 'change_apps': False}, 'no scheduler of apps leads'
    page.open('about:blank')
    page.open(f'{mock.address}/#/apps/shop/prices')
    page.wait('a dashed button', '!!document.querySelector(".acts [aria-disabled=true]")')
    page.click('Stop')
    page.says('Stop: no scheduler of apps leads')
    require('what nobody can do is no matter of rights', not page.all('dialog', ''))
    mock.who = None
    mock.may, mock.why_not = {name: False for name in MAY}, 'only programs on this machine may change anything'
    page.open('about:blank')
    page.open(f'{mock.address}/#/')
    page.says('Read-only: only programs on this machine')
    shot('look-only')
    go(page, '#/apps/shop/prices')
    page.says('Promote to 50 %')
    refused = page.run('document.querySelectorAll(".ways [aria-disabled=true]").length')
    require('a trial waits for who may', refused == 2, refused)
    page.click('Promote to 50 %')
    said = page.find('dialog', '^Permission denied').text()
    require('it says who may', 'only programs on this machine may' in said, said)
    page.click('Cancel')
    go(page, '#/')
    mock.may, mock.why_not = dict(MAY), ''
    mock.show('empty')
    page.says('No apps yet')
    shot('empty')


def large(page, mock):
    """2,000 tasks on 200 agents: what a change costs the page."""
    mock.show('large')
    page.says('All 250 apps are healthy')
    go(page, '#/agents')
    page.says('200 agents are ready')
    page.run('''window.slow = [];
      new PerformanceObserver((list) => window.slow.push(...list.getEntries().map((entry) => entry.duration)))
        .observe({entryTypes: ["longtask"]})''')
    for at in range(10):
        key = f'{made_up.FRAMEWORK}/service-{at}.1.5f3a-1'
        mock.change({'tasks': {key: {**mock.rows['tasks'][key], 'state': 'TASK_FAILED'}}})
        time.sleep(0.1)
    slow = page.run('window.slow')
    print(f'with 2,000 tasks, 10 changes: {len(slow)} pauses above 50 ms, the longest {max(slow, default=0):.0f} ms')
    go(page, '#/')
    page.says('Show 50 more')


def mends_an_app(page):
    """By the page alone: why an app does not run, and what it takes to make it run."""
    go(page, '#/')
    page.click('New app')
    page.find('textbox', '^Name$').fill('big')
    page.find('textbox', '^Command$').fill('exec sleep 1000')
    page.find('spinbutton', '^CPUs per instance$').fill('100')
    page.says('Insufficient capacity: no agent has 100 cpus')
    page.click('Start 1 instance')
    page.wait('its view', 'document.querySelector("h1").innerText.startsWith("big")')
    page.wait('the reason', '/because[^]*100 cpus/i.test(document.querySelector(".title").innerText)')
    page.click('Edit')
    page.click('JSON')
    page.wait('its definition', '!!document.querySelector("main textarea")')
    definition = json.loads(page.run('document.querySelector("main textarea").value'))
    page.find('textbox', '^Definition$').fill(json.dumps({**definition, 'cpus': 0.1}))
    page.says('Capacity on a')
    page.click('Update 1 instance')
    page.wait('it runs', 'document.querySelector("h1").innerText === "big 1 running"', 30)
    page.wait('no reason is left', '!document.querySelector(".title .why")', 30)
    page.click('Stop')
    page.wait('stopped', 'document.querySelector("h1").innerText.startsWith("big stopped")')
    page.click('Start 1 instance')
    page.wait('it runs again', 'document.querySelector("h1").innerText === "big 1 running"', 30)
    page.click('More')
    page.click('Delete')
    page.click('Delete big')
    page.find('table', '^Apps$')
    page.wait('the overview without it', '!/^big$/m.test(document.querySelector("table[aria-label=Apps]")?.innerText)')


def two_change_it(page, cluster):
    """Somebody was quicker: a draft is put on top of what they made of it."""
    app = {'cmd': 'exec sleep 1000', 'cpus': 0.02, 'mem': 16, 'env': {'A': '1', 'B': '1'}}
    put(cluster, '/v2/apps/shared', app)
    go(page, '#/change/shared')
    page.find('textbox', '^A$').fill('mine')
    page.find('textbox', '^B$').fill('mine')
    put(cluster, '/v2/apps/shared?force=true', {**app, 'mem': 17, 'env': {'A': '1', 'B': 'theirs'}})
    page.says('changed it meanwhile: mem, env.B')
    page.says('You both changed B')
    page.click('Use theirs')
    page.click('Update 1 instance')

    def both():
        wanted = get(cluster, '/v2/apps/shared')['app']
        return (wanted['mem'], wanted['env']) == (17, {'A': 'mine', 'B': 'theirs'})
    wait_for('both changes', both)
    page.find('heading', '^shared ')


def get(cluster, path):
    return json.loads(fetch(f'http://{cluster.addresses("services")[0]}{path}'))


def put(cluster, path, body):
    request = urllib.request.Request(
        f'http://{cluster.addresses("services")[0]}{path}',
        json.dumps(body).encode(),
        {'Content-Type': 'application/json'},
        method='PUT',
    )
    with urllib.request.urlopen(request, timeout=10) as answer:
        return json.load(answer)


def holds_a_change(page, cluster):
    """The new instances serve once a file is there, and one more than wanted may run: they come one by one."""
    ready = os.path.join(cluster.directory, 'ready')
    open(ready, 'w').close()
    app = {
        'cmd': 'exec sleep 1000',
        'instances': 2,
        'cpus': 0.1,
        'mem': 16,
        'healthChecks': [
            {
                'protocol': 'COMMAND',
                'command': {'value': f'test -e {ready}'},
                'delaySeconds': 0,
                'intervalSeconds': 1,
                'gracePeriodSeconds': 300,
            }
        ],
        'upgradeStrategy': {'minimumHealthCapacity': 1, 'maximumOverCapacity': 0.5},
    }
    put(cluster, '/v2/apps/twins', app)
    go(page, '#/apps/twins')
    page.wait('both run', 'document.querySelector("h1").innerText === "twins 2 running"')
    page.wait('all as wanted', '!document.querySelector(".title .why")')
    os.remove(ready)
    put(cluster, '/v2/apps/twins', {**app, 'cmd': 'exec sleep 2000'})
    go(page, '#/deployments/twins')
    page.says('twins rolling update 0 of 2 replaced')
    page.click('Pause')
    page.says('Deployment paused')
    open(ready, 'w').close()
    page.says('1 of 2 replaced, 3 serving')
    # Time enough for the second one, if nobody held it.
    cluster.run('run', '--foreground', '--mem', '16', '--', 'sleep 2')
    require('it is held', '1 of 2 replaced, 3 serving' in page.text(), page.text()[:500])
    page.click('Resume')
    page.says('no deployment in progress')
    go(page, '#/apps/twins')
    page.says('cmd exec sleep 1000 → exec sleep 2000')
    page.says('Python-urllib')


def real_cluster(page, cluster, address, pictures):
    cluster.run('run', '--name', 'hello', '--mem', '32', '--', 'echo hello from the task; exec sleep 1000')
    page.open(f'http://{address}/')
    page.says('hello', 30)
    if pictures:
        page.picture(os.path.join(pictures, 'real.png'))
    mends_an_app(page)
    two_change_it(page, cluster)
    holds_a_change(page, cluster)
    page.press('/')
    page.type('hello.1')
    page.says('1 match for')
    page.press('Enter', '\r')
    page.says('hello from the task', 30)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', default=os.environ.get('SYNOD', 'build/synod'))
    parser.add_argument('--pictures', default='')
    options = parser.parse_args()
    if not shutil.which(CHROMIUM):
        print(f'skipped: there is no {CHROMIUM} here (Debian package of that name)')
        return 77
    if options.pictures:
        os.makedirs(options.pictures, exist_ok=True)
    begun = time.monotonic()
    with Browser() as browser, Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
        address = cluster.addresses('master')[0]
        document = wait_for('the page', lambda: fetch(f'http://{address}/'))
        require('one small document', len(document.encode()) < DOCUMENT_BYTES_MAX, len(document.encode()))
        other_sites.read_nothing(browser, address)
        page = browser.page()
        page.look(1280)
        with Mock(document) as mock:
            page.open(f'{mock.address}/')
            readers_hear_everything(page)
            keys_reach_everything(page)
            heads_sort(page)
            actions(page, mock)
            a_trial_goes_on_or_back(page, mock)
            a_trial_is_measured(page, mock)
            calls_are_drawn(page, mock)
            a_folder_tells_of_itself(page)
            objects_are_listed(page)
            last_words_stand_there(page)
            changes_move_nothing(page, mock)
            nobody_presses_its_buttons(page, mock)
            no_other_script_runs(page)
            states(page, mock, options.pictures)
            large(page, mock)
            checks = Checks(browser, cluster, address)
            checks.begin()
            for check in checks.all():
                if check == checks.check_5:  # it waits for a minute to pass
                    with Mock(document) as fresh:
                        page.open(f'{fresh.address}/')
                        nobody_is_left_out(page, fresh, options.pictures)
                check()
            real_cluster(page, cluster, address, options.pictures)
            first_view.is_little_to_send(checks, address)
            elsewhere = {
                url
                for url in page.asked()
                if not url.startswith((mock.address, fresh.address, f'http://{address}', 'about:', 'data:'))
            }
        require('nobody else is asked', not elsewhere, elsewhere)
        troubles = page.troubles() + checks.page.troubles()
    with Browser() as browser, with_rights(browser, options.synod) as of_rights:
        for check in of_rights.all():
            check()
        troubles += of_rights.page.troubles()
    require('its script never failed', not troubles, troubles)
    print(f'console: all as promised, in {time.monotonic() - begun:.0f} s')
    return 0


if __name__ == '__main__':
    sys.exit(main())
