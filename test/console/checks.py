#!/usr/bin/env python3
"""What the console promises of a crash loop, a change, output, a terminal, a job: on a real cluster, by role and name.

    checks.py --synod build/synod [--ui]     # these alone, all of them whatever fails; --ui: the page as it is in ui/
"""

import argparse
import json
import os
import re
import sys
import time
import urllib.parse
import urllib.request

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, os.path.join(os.path.dirname(HERE), 'system')]
from browser import Browser, BrowserFailed  # noqa: E402
from cluster import Cluster, Failed, wait_for  # noqa: E402
import front  # noqa: E402
from rights_checks import RightsChecks, with_rights  # noqa: E402
import status_checks  # noqa: E402
from views import at_every_size, axe_is_there  # noqa: E402

FLAKY = {
    'id': '/shop/flaky',
    'cmd': 'echo no prices; sleep 8; echo giving up >&2; exit 1',
    'instances': 3,
    'cpus': 0.02,
    'mem': 16,
    'env': {'REGION': 'eu', 'QUEUE': 'orders'},
    'backoffSeconds': 1,
    'backoffFactor': 1,
}
# More than is read at once, then it goes on.
TALKER = (
    'echo first; sleep 0.3; echo second >&2; sleep 0.3; echo third; '
    f'seq -f "line %03g {"and so on " * 30}" 1 300; exec sleep 1000'
)
JOB = {
    'id': 'tax',
    'run': {'cmd': 'true', 'cpus': 0.01, 'mem': 16, 'disk': 0},
    'schedules': [{'id': 'nightly', 'cron': '0 3 * * *', 'timezone': 'UTC'}],
}
WATCHED_S = 60


def require(what, holds, seen=''):
    if not holds:
        raise Failed(f'{what}: {seen!r}')


class Checks:
    def __init__(self, browser, cluster, address):
        self.cluster = cluster
        self.address = address
        self.page = browser.page()
        self.watcher = browser.page()
        self.begun = time.monotonic()
        self.restarted = 0.0

    # --- what they need

    def ask(self, method, path, body=None):
        request = urllib.request.Request(
            f'http://{self.cluster.addresses("services")[0]}{path}',
            None if body is None else json.dumps(body).encode(),
            {'Content-Type': 'application/json'},
            method=method,
        )
        with urllib.request.urlopen(request, timeout=10) as answer:
            return json.load(answer)

    def open(self, hash_):
        self.page.run(f'location.hash = {json.dumps(hash_)}')

    def whole_app(self, name):
        told = self.ask('GET', f'/synod/v1/services?app={urllib.parse.quote(name, safe="")}')
        return told['apps'][0]

    def begin(self):
        """The crash loop is watched from a page of its own while all else is looked at."""
        self.ask('PUT', '/v2/apps/shop/flaky', FLAKY)
        self.ask('PUT', '/v2/apps/talker', {'cmd': TALKER, 'instances': 3, 'cpus': 0.02, 'mem': 32})
        self.ask('POST', '/v0/scheduled-jobs', JOB)
        for page in (self.page, self.watcher):
            page.look(1280)
            page.open(f'http://{self.address}/')
        self.watcher.wait('the first failure', '/after \\d+ failure/.test(document.querySelector("main")?.innerText)')
        self.watcher.run('''window.seen = []; setInterval(() => {
            const row = [...document.querySelectorAll('table[aria-label=Apps] tbody')]
                .find((one) => one.querySelector('a.name')?.textContent === 'shop/flaky');
            let group = row;
            while (group && !group.matches('.group')) group = group.previousElementSibling;
            const failures = /after ([\\d,]+) failure/.exec(row?.innerText ?? '');
            seen.push([failures ? Number(failures[1].replace(',', '')) : 0, group?.innerText.trim() ?? '']);
          }, 100); 0''')
        self.begun = time.monotonic()

    # --- in the numbers and words of the design

    def check_1(self):
        """For a minute the row says "after N failures", N never falls, and it stands among the unhealthy apps."""
        wait_for('a minute of it', lambda: time.monotonic() - self.begun > WATCHED_S, WATCHED_S + 5, 0.2)
        seen = self.watcher.run('window.seen')
        self.watcher.open('about:blank')  # it has done its work, and would take time from the rest
        counts = [count for count, _ in seen]
        require('N never falls', counts == sorted(counts) and counts[0] > 0, counts)
        require('it has failed at least five times', counts[-1] >= 5, counts[-1])
        require('it stands among the unhealthy apps', {group for _, group in seen} == {'Degraded or failed'}, seen[-1])

    def check_2(self):
        """Its last words stand there without a click, and "Full log" leads to that run."""
        self.open('#/')
        table = self.page.find('table', '^Apps$')
        wait_for('its last words', lambda: 'giving up' in table.text())
        link = self.page.find('link', '^Full log$')
        run = link.run('function () { return this.hash.split("/").pop(); }')
        link.click()
        self.page.find('heading', '^shop/flaky\\.[123] ')
        self.page.says('giving up')
        require('that run', run in urllib.parse.unquote(self.page.run('location.hash')), run)

    def check_3(self):
        """Runs are marks: one is picked by hand, by key or by button, and its lines appear."""
        wait_for('two runs', lambda: all(len(one['runs']) >= 2 for one in self.whole_app('shop/flaky')['tasks']))
        self.open('#/apps/shop/flaky')
        self.page.find('radiogroup', '^Runs of flaky\\.1$')
        group = 'document.querySelector("[aria-label=\'Runs of flaky.1\']")'
        second = f'[...{group}.children].find((one) => one.ariaLabel.startsWith("Run 2 failed"))'
        self.page.wait('its second run', f'!!{second}')
        self.page.run(f'{second}.click()')
        panel = f'{group}.closest("tbody").querySelector("figure")?.innerText'
        self.page.wait('its lines', f'/^Run 2 failed[^]*giving up/.test({panel})')
        self.page.run(f'{second}.focus()')
        self.page.press('ArrowLeft')
        self.page.wait('the run before, by key', f'/^Run 1 failed/.test({panel})')
        self.page.run(f'{second}.click()')
        self.page.wait('the second again', f'/^Run 2 failed/.test({panel})')
        self.page.find('button', '^Previous run$').click()
        self.page.wait('the run before, by button', f'/^Run 1 failed/.test({panel})')

    def check_4(self):
        """What nobody knows is not drawn as good, and neither are gaps of a second."""
        self.open('#/apps/shop/flaky')
        self.page.find('img', 'below the desired count (once|\\d+ times)\\. No data before \\d\\d:\\d\\d')

    def check_5_begins(self):
        self.open('#/apps/shop/flaky')
        self.page.find('button', '^Restart$').click()
        last = 'document.querySelector("[aria-label=\'Last change\']")'
        self.page.wait('it is said', f'/you restarted it/.test({last}?.innerText)')
        self.restarted = time.monotonic()

    def check_5(self):
        """After a minute and a reload the last change still says it, and offers no rollback to a crash loop."""
        wait_for('a minute', lambda: time.monotonic() - self.restarted > 60, 65, 0.2)
        self.page.open('about:blank')
        self.page.open(f'http://{self.address}/#/apps/shop/flaky')
        group = self.page.find('group', '^Last change$')
        require('it still says so', 'you restarted it' in group.text(), group.text())
        require('no version was stable', 'Roll back' not in group.text(), group.text())

    def check_6(self):
        """Stop asks nothing, keeps all, and Start brings the same number back."""
        self.open('#/apps/shop/flaky')
        self.page.find('button', '^Stop$').click()
        self.page.find('heading', '^flaky stopped by you$')
        require('no dialog', not self.page.all('dialog', ''))
        self.page.find('table', '^Versions')
        self.page.find('button', '^Start 3 instances$').click()
        wait_for('three again', lambda: self.whole_app('shop/flaky')['instances'] == 3)
        self.page.find('heading', '^flaky .*run')

    def check_7(self):
        """Delete lies behind More, and what changes nothing has the focus."""
        self.open('#/apps/shop/flaky')
        self.page.find('button', '^More$').click()
        self.page.find('button', '^Delete$').click()
        self.page.find('dialog', '^Delete flaky$')
        leave = self.page.find('button', '^Cancel$')
        require('its focus', leave.run('function () { return document.activeElement === this; }'))
        self.page.press('Enter', '\r')
        self.page.wait('no dialog', '!document.querySelector("dialog")')
        require('it is there', self.whole_app('shop/flaky')['removed'] is False)

    def check_8(self):
        """What is taken out is gone; and there is a word on room before the button."""
        self.open('#/apps/shop/flaky')
        self.page.find('link', '^Edit$').click()
        instances = self.page.find('spinbutton', '^Instances$')
        instances.fill('5000')
        wait_for('room', lambda: re.search('for [0-9]+ of [0-9]+; then no agent has', self.page.text()))
        instances.fill('3')
        self.page.find('button', '^Remove REGION$').click()
        self.page.find('button', '^Update 3 instances$').click()
        wait_for('REGION is gone', lambda: self.ask('GET', '/v2/apps/shop/flaky')['app']['env'] == {'QUEUE': 'orders'})
        self.page.find('heading', '^flaky ')

    def check_9(self):
        """One list of all that was printed, in its order; searched, narrowed, and read further back."""
        self.open('#/apps/talker')
        self.page.find('link', '^talker\\.1$').click()
        search = self.page.find('searchbox', '^Search the logs$')
        self.page.says('line 300')
        search.fill('LINE 29')
        self.page.wait('what was found', '/10 of [\\d,]+ lines/.test(document.querySelector(".bar-of").innerText)')
        search.fill('')
        every = self.page.find('checkbox', '^all 3 instances merged$')
        every.click()
        named = 'document.querySelector("pre").textContent.includes(`.${i} `)'
        self.page.wait('all three', f'["1", "2", "3"].every((i) => {named})')
        every.click()
        earlier = '[...document.querySelectorAll("button")].find((one) => one.textContent.startsWith("Earlier: "))'
        self.page.find('button', '^Earlier: ')
        first = 'document.querySelector("pre").textContent.split("\\n").slice(0, 3).join()'
        deadline = time.monotonic() + 30
        while self.page.run(f'!!{earlier}') and time.monotonic() < deadline:
            self.page.run(f'{earlier}?.click()')
            time.sleep(0.2)
        begins = self.page.run(first)
        require('both streams in the order of writing', begins == 'first,second,third', begins)
        self.page.find('checkbox', '^stderr only$').click()
        self.page.wait('one stream', 'document.querySelector("pre").textContent.trim() === "second"')
        # The life before of one that failed.
        self.open('#/apps/shop/flaky')
        self.page.find('link', '^flaky\\.1$').click()
        self.page.find('button', '^Earlier: run [0-9]+, from [0-9:]+$').click()
        self.page.wait('how that ended', '/Run \\d+ failed at/.test(document.querySelector("pre").innerText)')

    def check_10(self):
        """A real terminal: Ctrl-C goes to the program, F6 leaves."""
        page = self.page
        self.open('#/apps/talker')
        page.find('link', '^talker\\.2$').click()
        page.find('tab', '^Terminal$').click()
        inside = 'document.querySelector("iframe.terminal")?.contentDocument'
        screen = f'({inside}?.querySelector(".xterm-rows")?.innerText ?? "")'
        page.wait('the focus in it', f'{inside}?.activeElement?.matches("[aria-label^=\\"Terminal of\\"]")', 30)
        page.find('textbox', '^Terminal of ')
        page.wait('a prompt', f'{screen}.trim() !== ""', 30)

        def line(text):
            for character in text:  # a terminal reads keys, not texts
                page.press(character)
            page.press('Enter', '\r')

        line('tty; sleep 300')
        page.wait('a real one', f'{screen}.includes("/dev/pts/")')
        page.call('Input.dispatchKeyEvent', type='keyDown', key='c', code='KeyC', modifiers=2, windowsVirtualKeyCode=67)
        line('echo ok-$((40 + 2))')
        begun = time.monotonic()
        page.wait('an answer', f'{screen}.includes("ok-42")')
        print(f'the terminal answers after {time.monotonic() - begun:.1f} s')
        line('x=kept; echo $TERM')
        page.wait('its kind', f'{screen}.includes("xterm-256color")')
        page.click('Files')
        page.click('Terminal')
        page.run(f'{inside}.querySelector("textarea").focus()')
        line('echo $x-it; exit')
        page.wait('the same shell, and its end', f'/kept-it[^]*Press Enter for a new shell/.test({screen})')
        line('')
        page.wait('the next is announced', f'/This is a new shell\\.\\s+\\S/.test({screen})')
        page.press('F6')
        page.wait('F6 leads to the tab', 'document.activeElement.matches("[role=tab]")')
        at_every_size(page, 'terminal', axe_is_there(page))  # made-up data has none
        page.look(1280)

    def check_11(self):
        """A job rests: who, since when, why; goes on; and is deleted behind More."""
        self.open('#/jobs/tax')
        paused = '^tax paused by you since [0-9:]+'
        for why, said in (('', '$'), ('until the new rates are in', ': “until the new rates are in”$')):
            self.page.find('button', '^Pause$').click()
            self.page.find('dialog', '^Pause tax$')
            if why:
                self.page.find('textbox', '^Reason').fill(why)
            self.page.run('document.querySelector("dialog button.go").click()')
            self.page.find('heading', paused + said)
            self.page.find('button', '^Resume$').click()
            self.page.find('heading', '^tax runs')
        self.page.find('button', '^More$').click()
        self.page.find('button', '^Delete$').click()
        self.page.find('dialog', '^Delete tax$')
        self.page.find('button', '^Delete tax$').click()
        self.page.find('heading', '^No jobs$')
        require('it is gone', not self.ask('GET', '/v1/jobs'))

    def check_14(self):
        """A folder narrows the list, and its address keeps it."""
        self.open('#/')
        self.page.find('navigation', '^Namespaces$')
        self.page.find('link', '^shop [0-9]').click()
        alone = 'document.querySelector("table[aria-label=Apps]")?.innerText'
        holds = f'/shop\\/flaky/.test({alone}) && !/talker/.test({alone})'
        self.page.wait('its apps alone', holds)
        self.page.run('location.reload()')
        time.sleep(0.2)
        self.page.wait('the same after a reload', holds)

    def check_15(self):
        """A name in the table puts its app into the middle of "Traffic"; and why a name has no address."""
        self.open('#/addresses')
        table = self.page.find('table', '^Services$')
        for name, address in (('talker', 'talker.synod'), ('shop/flaky', 'flaky.shop.synod')):
            link = f'[...this.querySelectorAll("a")].find((one) => one.textContent === "{name}")'
            wait_for(f'a link {name}', lambda: table.run(f'function () {{ {link}?.click(); return !!{link}; }}'))
            wait_for(address, lambda: address in (self.page.find('region', '^Traffic$').text() or ''))
        talker = 'document.querySelector("table[aria-label=Services]")?.innerText'
        self.page.wait('an address', f'/talker\\.synod/.test({talker})')
        self.ask('PUT', '/v2/apps/talker?force=true', {'instances': 0})
        self.page.wait('why there is none', f'/No ready instances[^]*talker[^]*because/.test({talker})')
        self.ask('PUT', '/v2/apps/talker?force=true', {'instances': 1})
        self.page.wait('the address again', f'/Ready[^]*talker\\.synod/.test({talker})')

    def check_16(self) -> None:
        """A new version has a share of the calls: which step it is, and the ways on and back."""
        tried = {'cmd': 'exec sleep 1000', 'instances': 2, 'cpus': 0.02, 'mem': 16, 'env': {'EDITION': 'one'},
                 'upgradeStrategy': {'canary': {'weight': [20, 50], 'seconds': 1, 'hold': True}}}
        self.ask('PUT', '/v2/apps/tried', tried)
        wait_for('the first version', lambda: self.whole_app('tried')['running'] == 2)
        wait_for('nothing under way', lambda: not self.whole_app('tried')['changing'])
        self.ask('PUT', '/v2/apps/tried', {**tried, 'env': {'EDITION': 'two'}})
        self.open('#/')
        self.page.wait('a word in the list', '''[...document.querySelectorAll('table[aria-label=Apps] tbody')]
            .some((row) => /^tried\\s+\\w+\\s+2, paused/.test(row.innerText))''')
        step = 'document.querySelector("[aria-label=\'Share of requests\'] [aria-current=step]")?.innerText'
        self.open('#/apps/tried')
        on = self.page.find('button', '^Promote to 50 %$')
        self.page.wait('the first step', f'/^20 %/.test({step})')
        on.click()
        self.page.wait('the second step', f'/^50 %/.test({step})')
        self.open('#/deployments/tried')
        self.page.find('button', '^Promote to all requests$')
        old = {one['task_id'] for one in self.whole_app('tried')['tasks'] if one['old']}
        self.page.find('button', '^Roll back to v1$').click()
        wait_for('the way back', lambda: not self.whole_app('tried')['changing'])
        left = [one['task_id'] for one in self.whole_app('tried')['tasks'] if one['state'] != 'stopping']
        require('what ran before runs on', len(old) == 2 and set(left) == old, (left, old))
        wanted = self.ask('GET', '/v2/apps/tried')['app']['env']
        require('it is wanted again', wanted == {'EDITION': 'one'}, wanted)
        wait_for('the end of that change', lambda: not self.ask('GET', '/v2/apps/tried')['app']['deployments'])
        self.ask('PUT', '/v2/apps/tried', {**tried, 'cmd': 'sleep 1; exit 3'})
        self.page.says('it was rolled back automatically, because the canary failed')

    def by_the_page_alone(self) -> None:
        """Why an app fails, its last words, mended, seen mended, taken back. Commands and the API say the same."""
        page = self.page
        command = 'test $REGION = eu || { echo "no prices for $REGION" >&2; exit 3; }; exec sleep 1000'
        # It is tried again after minutes: so the words stand still while they are compared.
        app = {'cmd': command, 'cpus': 0.02, 'mem': 16, 'env': {'REGION': 'moon'}, 'backoffSeconds': 240}
        self.ask('PUT', '/v2/apps/prices', {**app, 'portDefinitions': [], 'backoffFactor': 2})  # as by `synod run`
        self.open('#/')
        page.wait('why, and its last words', '''[...document.querySelectorAll('table[aria-label=Apps] tbody')]
            .some((row) => /^prices[^]*because[^]*exit status 3[^]*no prices for moon/.test(row.innerText))''')
        page.find('link', '^prices$').click()
        page.find('heading', '^prices ')
        why = self.whole_app('prices')['why']['text'].removesuffix('; it printed last: no prices for moon')
        page.says(why)
        for words, wanted in ((('status',), why), (('explain', 'prices'), why), (('logs', 'prices'), 'for moon')):
            out = self.cluster.run(*words, check=False)
            require(f'synod {words[0]} says: {wanted}', wanted in ' '.join((out.stdout + out.stderr).split()), out)
        self.open('#/apps/prices')
        page.find('link', '^Edit$').click()
        page.find('textbox', '^REGION$').fill('eu')
        page.find('button', '^Update 1 instance$').click()
        page.find('heading', '^prices 1 running$', 60)
        page.says('Healthy since')
        changed = [one['field'] for one in self.whole_app('prices')['versions'][0]['changes']]
        require('nothing else has changed', changed == ['env.REGION'], changed)
        page.find('table', '^Versions').run('function () { this.querySelector("tbody button").click(); }')
        page.says('This version failed')
        page.find('button', '^Roll back to v1$').click()
        wait_for('the rollback', lambda: self.ask('GET', '/v2/apps/prices')['app']['env'] == {'REGION': 'moon'})
        page.wait('what it was', '/exit status 3/.test(document.querySelector(".title .why")?.innerText)')
        self.ask('DELETE', '/v2/apps/prices?force=true')

    def statuses(self) -> None:
        status_checks.a_crash_loop_is_named(self)
        status_checks.a_failed_run_leads_to_its_job(self)
        status_checks.a_rollout_fails(self)
        status_checks.an_ensemble_shows_its_members(self)
        status_checks.a_global_app_cannot_be_scaled(self)

    def all(self):
        """What takes a minute goes on while others are looked at."""
        return [self.check_2, self.check_3, self.check_4, self.check_9, self.check_10, self.by_the_page_alone,
                self.statuses, self.check_1, self.check_8, self.check_5_begins, self.check_11, self.check_14,
                self.check_15, self.check_16, self.check_5, self.check_6, self.check_7]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', default=os.environ.get('SYNOD', 'build/synod'))
    parser.add_argument('--ui', action='store_true')
    parser.add_argument('--only', default='')
    options = parser.parse_args()
    failed = []

    def is_wanted(name: str) -> bool:
        return not options.only or name in options.only.split(',')

    def go_through(checks: Checks | RightsChecks) -> None:
        for check in (one for one in checks.all() if is_wanted(one.__name__)):
            begun = time.monotonic()
            try:
                check()
                said = 'passes'
            except (Failed, BrowserFailed) as error:
                said = f'FAILS: {str(error)[:3000]}'
                failed.append(check)
            print(f'{check.__name__} {said} ({time.monotonic() - begun:.1f} s)', flush=True)
        print(checks.page.troubles())

    with Browser() as browser:
        if any(map(is_wanted, vars(Checks))):
            with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1) as cluster:
                address = cluster.addresses('master')[0]
                checks = Checks(browser, cluster, front.serve(address) if options.ui else address)
                checks.begin()
                go_through(checks)
        if any(map(is_wanted, vars(RightsChecks))):
            with with_rights(browser, options.synod, options.ui) as of_rights:
                go_through(of_rights)
    return 1 if failed else 0


if __name__ == '__main__':
    sys.exit(main())
