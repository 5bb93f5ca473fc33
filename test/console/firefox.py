#!/usr/bin/env python3
"""The console in Firefox: every view at every width, light and dark, as in console.py; and that it lives.

    firefox.py --synod build/synod [--width N]
"""

import argparse
import json
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, os.path.join(os.path.dirname(HERE), 'system')]
from cluster import Cluster, Failed, wait_for  # noqa: E402
import made_up  # noqa: E402
from mock import Mock  # noqa: E402
import views  # noqa: E402

FIREFOX = 'firefox-esr'
# Nothing outside is asked for news, updates or lists: all of that goes to a proxy that says no.
PREFERENCES = {
    'app.normandy.enabled': False,
    'app.update.auto': False,
    'browser.aboutwelcome.enabled': False,
    'browser.shell.checkDefaultBrowser': False,
    'datareporting.policy.dataSubmissionEnabled': False,
    'marionette.port': 0,
    'network.captive-portal-service.enabled': False,
    'network.connectivity-service.enabled': False,
    'network.proxy.type': 1,
    'toolkit.telemetry.reportingpolicy.firstRun': False,
}


class Firefox:
    """One window, led by Firefox's own protocol for this; its profile lies in a temporary folder."""

    def __init__(self, proxy):
        self.profile = tempfile.mkdtemp(prefix='synod_firefox_')
        host, port = proxy
        preferences = dict(PREFERENCES)
        for scheme in ('http', 'ssl'):
            preferences |= {f'network.proxy.{scheme}': host, f'network.proxy.{scheme}_port': port}
        with open(os.path.join(self.profile, 'user.js'), 'w', encoding='utf-8') as file:
            file.writelines(
                f'user_pref({json.dumps(name)}, {json.dumps(value)});\n' for name, value in preferences.items()
            )
        self.process = subprocess.Popen(
            [FIREFOX, '--headless', '--marionette', '--remote-allow-system-access', '--profile', self.profile],
            env={**os.environ, 'HOME': self.profile, 'MOZ_DISABLE_CONTENT_SANDBOX': '1'},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        )
        self.number = 0
        self.heard = b''
        self.socket = socket.create_connection(('127.0.0.1', wait_for('Firefox', self.port, 120)), timeout=120)
        self.read()  # who it is
        self.call('WebDriver:NewSession', capabilities={})

    def port(self):
        try:
            with open(os.path.join(self.profile, 'MarionetteActivePort'), encoding='ascii') as file:
                return int(file.read())
        except (OSError, ValueError):
            if self.process.poll() is not None:
                raise Failed(f'{FIREFOX} ended with {self.process.returncode}') from None
            return None

    def __enter__(self):
        return self

    def __exit__(self, kind, value, trace):
        self.socket.close()
        os.killpg(self.process.pid, 15)
        try:
            self.process.wait(10)
        except subprocess.TimeoutExpired:
            os.killpg(self.process.pid, 9)
            self.process.wait()
        shutil.rmtree(self.profile, ignore_errors=True)

    def read(self):
        """LENGTH:JSON"""
        while b':' not in self.heard or len(self.heard.split(b':', 1)[1]) < int(self.heard.split(b':', 1)[0]):
            piece = self.socket.recv(1 << 20)
            if not piece:
                raise Failed('Firefox has ended')
            self.heard += piece
        size, rest = self.heard.split(b':', 1)
        self.heard = rest[int(size):]
        return json.loads(rest[: int(size)])

    def call(self, method, **parameters):
        self.number += 1
        message = json.dumps([0, self.number, method, parameters]).encode()
        self.socket.sendall(str(len(message)).encode() + b':' + message)
        _, _, error, result = self.read()
        if error:
            raise Failed(f'{method}: {error["message"]}')
        return result

    def script(self, text, *arguments):
        return self.call('WebDriver:ExecuteScript', script=text, args=list(arguments))['value']

    # --- what views.py needs

    def run(self, expression):
        return self.script(f'return ({expression});')

    def look(self, width, height=900, dark=False):
        """The page gets that width whatever the window has: it cannot be as narrow as a phone."""
        self.call('Marionette:SetContext', value='chrome')
        self.script(
            '''const browser = gBrowser.selectedBrowser;
            browser.style.width = browser.style.maxWidth = `${arguments[0]}px`;
            browser.style.height = browser.style.maxHeight = `${arguments[1]}px`;
            browser.browsingContext.prefersColorSchemeOverride = arguments[2] ? 'dark' : 'light';''',
            width,
            height,
            dark,
        )
        self.call('Marionette:SetContext', value='content')
        wait_for(f'{width} px', lambda: self.run('innerWidth') == width)

    def says(self, text, timeout=60):
        said = f'document.body.innerText.includes({json.dumps(text)})'
        try:
            wait_for(f'"{text}"', lambda: self.run(said), timeout)
        except Failed:
            raise Failed(f'"{text}" is not said: {self.run("document.body.innerText")[:1500]}') from None


def lives(page, mock):
    """A change on the server is on the page, a button does its work, keys lead through it."""
    views.go(page, '#/')
    page.says('Three apps')
    mock.change({'apps': {'geo': made_up.app('geo', 1)}})
    page.says('geo')
    views.go(page, '#/apps/web-frontend')
    page.says('Scale')
    page.run('[...document.querySelectorAll("button")].find((one) => one.textContent.trim() === "Stop").click()')
    page.says('Its definition and 5 versions are kept')
    views.require('it was told', json.loads(mock.asked[-1][3])['instances'] == 0, mock.asked[-1])


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', default=os.environ.get('SYNOD', 'build/synod'))
    options = parser.parse_args()
    if not shutil.which(FIREFOX):
        print(f'skipped: there is no {FIREFOX} here (Debian package of that name)')
        return 77
    begun = time.monotonic()
    with Cluster(options.synod, coordinators=1, masters=1, agents=0, services=0) as cluster:
        with urllib.request.urlopen(f'http://{cluster.addresses("master")[0]}/', timeout=30) as answer:
            document = answer.read().decode()
    with Mock(document) as mock:
        host, port = mock.address.removeprefix('http://').split(':')
        with Firefox((host, int(port))) as page:
            page.call('WebDriver:Navigate', url=f'{mock.address}/')
            page.says('Three apps')
            views.every_view(page, mock, axe=False)
            lives(page, mock)
    print(f'console in Firefox: all as promised, in {time.monotonic() - begun:.0f} s')
    return 0


if __name__ == '__main__':
    sys.exit(main())
