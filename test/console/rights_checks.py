"""What the console promises where rights are on: on a real cluster with certificates, by role and name."""

import base64
import contextlib
import hashlib
import json
import secrets
import tempfile
from collections.abc import Callable, Iterator

import front
from browser import Browser
from cluster import Cluster, wait_for
from rights import SLEEP, Company
from views import go, require

# Keeps all that the page is answered, streams too, as it comes.
LISTENS = '''window.heard = [];
  const usual = fetch;
  window.fetch = async (...question) => {
    const answer = await usual(...question);
    const at = heard.push(`${answer.url} ${[...answer.headers]} `) - 1;
    const keep = new WritableStream({write: (text) => void (heard[at] += text)});
    answer.clone().body?.pipeThrough(new TextDecoderStream()).pipeTo(keep).catch(() => {});
    return answer;
  };'''
# It shows that it has the value, and not the value.
USER = {'cmd': 'printf %s "$KEY" | sha256sum; exec sleep 1000', 'cpus': 0.1, 'mem': 32,
        'secrets': {'key': {'source': 'shop/card-key'}}, 'env': {'KEY': {'secret': 'key'}}}


class RightsChecks:
    """Olga owns all. Ann may change /shop and only look at /pay; Pia may change /pay."""

    def __init__(self, browser: Browser, company: Company, url: str) -> None:
        self.company = company
        self.url = url
        self.page = browser.page()
        # The cluster has made its authority a moment ago: no browser knows it.
        self.page.call('Security.setIgnoreCertificateErrors', ignore=True)
        self.page.call('Page.addScriptToEvaluateOnNewDocument', source=LISTENS)
        self.page.look(1280)

    def begin(self) -> None:
        company, olga = self.company, self.company.olga
        company.olga_turns_rights_on()
        for name, group in (('ann', 'shop'), ('pia', 'pay')):
            olga.run('user', 'add', name, f'--groups={group}')
            olga.run('rights', 'grant', f'@{group}', 'change', f'/{group}')
            company.tokens[name] = olga.run('token', 'new', name).stdout.strip()
        olga.run('rights', 'grant', 'ann', 'see', '/pay')
        for app in ('shop/web', 'pay/db'):
            olga.run('run', '--name', app, *SLEEP)
        self.page.open(f'{self.url}/#/apps/pay/db')
        self.sign_in('ann')

    def sign_in(self, name: str) -> None:
        self.page.find('textbox', '^Name$', 60).fill(name)
        self.page.find('textbox', '^Password or token$').fill(self.company.tokens[name])
        self.page.find('button', '^Sign in$').click()
        self.page.find('link', f'^signed in as {name}$', 60)

    def is_dashed(self, label: str) -> bool:
        return bool(self.page.find('button', f'^{label}$').run('function () { return this.ariaDisabled; }') == 'true')

    def check_12(self) -> None:
        """Who may only look: the button has aria-disabled; pressed, a dialog names who may. Place by place."""
        page = self.page
        go(page, '#/apps/pay/db')
        page.find('heading', '^db 1 run', 60)
        for label in ('Edit', 'Scale', 'Restart', 'Stop'):
            require(f'{label} is dashed', self.is_dashed(label))
        page.find('button', '^Stop$').click()
        said = page.find('dialog', '^Permission denied for “Stop”$').text()
        require('who may', '@pay and olga can' in said and 'ann may see /pay/db, not change it' in said, said)
        page.find('button', '^Copy a request for them$').click()
        page.says(f'Please press “Stop” for me, at /pay/db: {self.url}/#/apps/pay/db')
        app = json.loads(self.company.ask('services', 'GET', '/v2/apps/pay/db', self.company.as_bearer('olga'))[1])
        require('nothing was done', app['app']['instances'] == 1, app)
        go(page, '#/apps/shop/web')
        page.find('heading', '^web 1 run', 60)
        require('in her folder she may', not self.is_dashed('Stop'))
        page.find('button', '^Stop$').click()
        page.find('heading', '^web stopped by you$', 60)
        page.find('link', '^signed in as ann$').click()
        table = page.find('table', '^Your permissions$')
        wait_for('who may', lambda: '/pay see names and states @pay and olga may' in ' '.join(table.text().split()))

    def check_13(self) -> None:
        """No answer of the server, and no page, contains the value of a secret: though it was typed on the page."""
        page, value = self.page, secrets.token_hex(12)
        go(page, '#/in/shop')
        page.find('button', '^New secret$').click()
        page.find('textbox', '^Name, below /shop$').fill('card-key')
        page.find('textbox', '^Value$').fill(value)
        page.find('button', '^Save$').click()
        page.says('/shop/card-key is created')
        ann = self.company.as_bearer('ann')
        wait_for('its app', lambda: self.company.ask('services', 'PUT', '/v2/apps/shop/till', ann, USER)[0] < 300)
        shown = []

        def look(words: str) -> None:
            page.says(words)
            shown.append(page.run('''document.documentElement.outerHTML + JSON.stringify([localStorage, sessionStorage])
                + [...document.querySelectorAll('input, textarea')].map((one) => one.value)'''))

        look('by ann')
        for address, words in (('#/apps/shop/till', 'a secret'), ('#/history', 'shop/till'),
                               ('#/addresses/shop/till', 'till.shop.synod'), ('#/change/shop/till', 'No changes')):
            go(page, address)
            look(words)
        page.click('JSON')
        page.wait('its definition', 'document.querySelector("main textarea")?.value.includes("shop/card-key")')
        look('No changes')
        go(page, '#/apps/shop/till')
        page.find('link', '^till\\.1$', 60).click()
        look(hashlib.sha256(value.encode()).hexdigest())
        page.find('tab', '^Files$').click()
        page.find('button', '^stdout$', 60).click()
        page.says('Download')
        look(hashlib.sha256(value.encode()).hexdigest())
        heard = page.run('heard')
        for path in ('/synod/v1/changes', '/synod/v1/secrets', '/synod/v1/services', '/v2/apps/', '/synod/v1/logs'):
            require(f'answers of {path} were heard', any(path in one.split()[0] and '{' in one for one in heard))
        for form in (value, value.encode().hex(), base64.b64encode(value.encode()).decode()):
            found = [text[:200] for text in (*heard, *shown) if form in text]
            require('the value is nowhere', not found, found)

    def another_signs_in(self) -> None:
        """A log-in ends while the page is open: what was typed stays, and nobody sees the apps of the one before."""
        page, olga = self.page, self.company.olga
        go(page, '#/change/shop/web')
        page.find('textbox', '^Command$').fill('exec sleep 4711')
        for name in ('ann', 'pia'):
            for token in olga.told('token', 'list')['tokens']:
                if token['name'] == 'ann':
                    olga.run('token', 'end', token['id'])
            page.find('heading', '^Sign in$', 60)
            require('the form names no app', 'shop' not in page.text(), page.text())
            self.company.tokens[name] = olga.run('token', 'new', name).stdout.strip()
            self.sign_in(name)
            if name == 'ann':
                typed = page.find('textbox', '^Command$').run('function () { return this.value; }')
                require('what was typed stays', typed == 'exec sleep 4711', typed)
        go(page, '#/')
        page.says('pay/db')
        require('her apps alone', 'shop' not in page.text(), page.text())
        page.find('link', '^signed in as pia$').click()
        page.find('button', '^Sign out$').click()
        page.find('heading', '^Sign in$', 60)

    def signing_in(self) -> None:
        """Wrong credentials show nothing, and right ones lead to the address that was opened."""
        page = self.page
        page.run('fetch("/synod/v1/login", {method: "DELETE", headers: {"X-Synod-Console": "1"}}).then(() => 0)')
        page.open('about:blank')
        page.open(f'{self.url}/#/apps/pay/db')
        for name, password in ('pia', 'a guess'), ('olga', self.company.tokens['pia'] + 'x'):
            page.find('textbox', '^Name$', 60).fill(name)
            page.find('textbox', '^Password or token$').fill(password)
            page.find('button', '^Sign in$').click()
            page.wait('the refusal', 'document.querySelector("form [role=alert]").innerText && '
                      '!document.querySelector("form button").disabled')
            require('the name stays', page.find('textbox', '^Name$').value() == name)
            require('nothing is shown', 'running' not in page.text(), page.text())
        self.sign_in('pia')
        page.find('heading', '^db 1 run', 60)

    def lists_follow_permissions(self) -> None:
        """Pia finds her route with its condition, and no other. She may not enter a task, nor drain its agent."""
        page = self.page
        for team, app in ('pay', 'gone'), ('shop', 'web'):
            with tempfile.NamedTemporaryFile('w', suffix='.json') as file:
                json.dump({'apiVersion': 'gateway.networking.k8s.io/v1', 'kind': 'HTTPRoute',
                           'metadata': {'name': 'site', 'namespace': team},
                           'spec': {'parentRefs': [{'name': 'external'}], 'hostnames': [f'{team}.example.com'],
                                    'rules': [{'backendRefs': [{'name': app, 'port': 80}]}]}}, file)
                file.flush()
                self.company.olga.run('apply', file.name)
        go(page, '#/')
        page.find('searchbox', '^Search /').fill('example.com')
        link = page.find('link', '^pay/site$')
        require('her route alone is found', 'shop' not in page.text(), page.text())
        link.click()
        table = page.find('table', '^Routes$')
        wait_for('its condition', lambda: all(text in table.text() for text in ('pay.example.com', 'does not exist')))
        require('her route alone is listed', 'shop' not in page.text(), page.text())
        go(page, '#/apps/pay/db')
        page.find('link', '^db\\.1$').click()
        page.find('tab', '^Terminal$').click()
        page.says('not enter it')
        require('no terminal', not page.run('!!document.querySelector("iframe")'))
        go(page, '#/agents')
        require('Drain is dashed', self.is_dashed('Drain'))

    def all(self) -> list[Callable[[], None]]:
        return [self.check_12, self.check_13, self.another_signs_in, self.signing_in, self.lists_follow_permissions]


@contextlib.contextmanager
def with_rights(browser: Browser, synod: str, ui: bool = False) -> Iterator[RightsChecks]:
    """`ui`: the page as it is in ui/, instead of the program's."""
    sizes = {'coordinators': 1, 'masters': 1, 'agents': 1, 'services': 1}
    with tempfile.TemporaryDirectory() as folder, Cluster(synod, secure='true', **sizes) as cluster:
        address = cluster.addresses('master')[0]
        authority = f'{cluster.directory}/tls/authority.pem'
        url = f'http://{front.serve(address, authority=authority)}' if ui else f'https://{address}'
        checks = RightsChecks(browser, Company(cluster, folder), url)
        checks.begin()
        yield checks
