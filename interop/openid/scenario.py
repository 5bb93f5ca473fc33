"""Ann logs in on the page by a provider, and at her terminal by the page; who comes with a wrong token is refused."""
import argparse
import http.cookiejar
import json
import os
import re
import subprocess
import sys
import tempfile
import urllib.error
import urllib.parse
import urllib.request

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../test/system'))
from cluster import Cluster, Failed, wait_for  # noqa: E402
from ports import free_base_port  # noqa: E402

FORGED = {'none': 'signed with "none"', 'public-key': 'signed with "HS256"', 'audience': '(aud)', 'nonce': '(nonce)',
          'ended': 'has expired', 'issuer': 'different issuer', 'another-key': 'signature',
          'another-sub': 'belongs to another account'}


def demand(condition: object, what: str) -> None:
    if not condition:
        raise Failed(what)


class Browser:
    """Follows redirects, keeps cookies, fills in forms."""

    def __init__(self) -> None:
        self.cookies = http.cookiejar.CookieJar()
        self.opener = urllib.request.build_opener(urllib.request.HTTPCookieProcessor(self.cookies))

    def ask(self, url: str, form: dict[str, str] | None = None, headers: dict[str, str] | None = None,
            ) -> tuple[int, str, str]:
        """(status, text, where it ended)"""
        data = None if form is None else urllib.parse.urlencode(form).encode()
        request = urllib.request.Request(url, data, {'Accept': 'text/html,application/json', **(headers or {})})
        try:
            with self.opener.open(request, timeout=20) as answer:
                return answer.status, answer.read().decode(), answer.url
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode(), error.url

    def log_in(self, master: str, name: str) -> tuple[int, str, str]:
        status, text, url = self.ask(f'http://{master}/synod/v1/login')
        for _ in range(3):
            action = re.search(r'<form[^>]* action="([^"]+)"', text)
            if not action:
                break
            form = dict(re.findall(r'<input type="hidden" name="(\w+)" value="(\w+)"', text))
            if 'name="login"' in text:
                form.update(login=name, password='x')
            status, text, url = self.ask(urllib.parse.urljoin(url, action[1]), form)
        return status, text, url


class Story:
    def __init__(self, cluster: Cluster, folder: str) -> None:
        self.c = cluster
        self.folder = folder
        self.master = cluster.addresses('master')[0]
        self.back = f'http://{self.master}/synod/v1/login'
        self.servers: list[subprocess.Popen[str]] = []
        self.env = {k: v for k, v in os.environ.items() if not k.startswith('SYNOD')}
        self.env.update(SYNOD_DIR=cluster.directory, XDG_CONFIG_HOME=folder)
        self.admin = dict(self.env)

    def run(self, *words: str, env: dict[str, str] | None = None, code: int = 0) -> str:
        out = subprocess.run([self.c.synod, *words], capture_output=True, text=True, timeout=60, env=env or self.admin)
        demand(out.returncode == code, f'synod {" ".join(words)}: {out.stdout}{out.stderr}')
        return out.stdout

    def provider(self, program: str, *more: str) -> str:
        port = free_base_port()
        server = subprocess.Popen(['node', os.path.join(os.path.dirname(__file__), program), str(port), *more],
                                  stdout=subprocess.PIPE, text=True)
        self.servers.append(server)
        assert server.stdout is not None
        demand(server.stdout.readline().strip() == 'ready', f'{program} does not begin')
        return f'http://127.0.0.1:{port}'

    def believe(self, issuer: str) -> None:
        path = os.path.join(self.folder, 'provider.json')
        with open(path, 'w', encoding='utf-8') as out:
            json.dump({'issuer': issuer, 'client_id': 'synod', 'client_secret': 'a secret: 50%+',
                       'public_url': f'http://{self.master}'}, out)
        self.run('rights', 'provider', path)

    def end(self) -> None:
        for server in self.servers:
            server.terminate()
            server.wait(timeout=20)

    # ---- the steps

    def rights_begin(self) -> None:
        self.admin['SYNOD_TOKEN'] = self.run('rights', 'on', '--admin', 'olga').splitlines()[-1]
        self.run('rights', 'grant', '@shop', 'change', '/shop')
        self.believe(self.provider('provider.mjs', self.back))

    def ann_logs_in_on_the_page(self) -> Browser:
        browser = Browser()
        status, text, url = browser.log_in(self.master, 'ann')
        demand(status == 200 and url == f'http://{self.master}/', f'ann: {status} {url} {text}')
        for master in self.c.addresses('master'):
            who = json.loads(browser.ask(f'http://{master}/synod/v1/me')[1])['who']
            demand((who['name'], who['groups']) == ('sso.ann', ['shop']), f'{master} takes ann for {who}')
        return browser

    def then_at_her_terminal(self, browser: Browser) -> None:
        terminal = subprocess.Popen([self.c.synod, 'login', '--page'], stderr=subprocess.PIPE, stdout=subprocess.PIPE,
                                    text=True, env=self.env)
        assert terminal.stderr is not None
        code = re.search(r'#/terminal/([A-Z-]+)', terminal.stderr.readline())
        demand(code, 'login tells no address')
        assert code is not None
        status, text, _ = browser.ask(f'http://{self.master}/synod/v1/terminals/{code[1]}', {},
                                      {'X-Synod-Console': '1'})
        demand(status == 200, f'the page does not know the terminal: {status} {text}')
        out, _ = terminal.communicate(timeout=60)
        demand(terminal.returncode == 0 and 'ann' in out and 'shop' in out, f'login: {out}')
        self.run('run', '--name', 'shop/web', '--', 'exec sleep 1000', env=self.env)
        self.run('run', '--name', 'pay/db', '--', 'exec sleep 1000', env=self.env, code=1)

    def forged_tokens_are_refused(self) -> None:
        self.believe(self.provider('forger.mjs'))

        def come(way: str) -> tuple[int, str, str]:
            browser = Browser()

            class AsTyped(urllib.request.HTTPRedirectHandler):
                def redirect_request(self, req, fp, code, msg, headers, newurl):  # type: ignore[no-untyped-def]
                    more = f'&way={way}' if '/auth?' in newurl else ''
                    return super().redirect_request(req, fp, code, msg, headers, newurl + more)
            browser.opener = urllib.request.build_opener(urllib.request.HTTPCookieProcessor(browser.cookies), AsTyped())
            return browser.ask(self.back)
        status, text, _ = come('good')
        demand(status == 200, f'a good one: {status} {text}')
        for way, why in FORGED.items():
            status, text, _ = come(way)
            demand(status == 403 and why in text, f'{way}: {status} {text}')
            demand(self.is_logged(why), f'{way} is not in the log')

    def is_logged(self, why: str) -> bool:
        with open(self.c.of_role('master')[0]['log'], encoding='utf-8', errors='replace') as log:
            return any('single sign-on' in line and why in line for line in log)

    def nobody_else_s_browser_ends_a_log_in(self) -> None:
        status, text, _ = Browser().ask(f'{self.back}?code=x&state=y')
        demand(status == 403 and 'state' in text, f'a code from elsewhere: {status} {text}')


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    options = parser.parse_args()
    try:
        with tempfile.TemporaryDirectory() as folder, \
                Cluster(options.synod, coordinators=1, masters=2, agents=1, services=1) as cluster:
            story = Story(cluster, folder)
            try:
                story.rights_begin()
                browser = wait_for('ann to be logged in', story.ann_logs_in_on_the_page)
                story.then_at_her_terminal(browser)
                story.nobody_else_s_browser_ends_a_log_in()
                story.forged_tokens_are_refused()
            finally:
                story.end()
    except Failed as error:
        print(f'FAILED: {error}')
        return 1
    print('interop openid: people log in by a provider, and forged tokens are refused')
    return 0


if __name__ == '__main__':
    sys.exit(main())
