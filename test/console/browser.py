"""A real browser, without a window: Chromium, talked with over two pipes in the words of its DevTools protocol."""

import base64
import json
import os
import re
import select
import shutil
import subprocess
import tempfile
import time

CHROMIUM = 'chromium'


class BrowserFailed(Exception):
    """The browser said no, or nothing."""


class Browser:
    """Ends with everything it started; its profile lies in a temporary folder."""

    def __init__(self):
        self.profile = tempfile.mkdtemp(prefix='synod_browser_')
        read_commands, self.commands = os.pipe()
        self.answers, write_answers = os.pipe()
        # Chromium reads from 3 and writes to 4.
        shell = f'exec {CHROMIUM} "$@" 3<&{read_commands} 4>&{write_answers}'
        flags = [
            '--headless=new',
            '--no-sandbox',
            '--disable-gpu',
            '--disable-dev-shm-usage',
            '--no-first-run',
            '--disable-background-networking',
            '--disable-component-update',
            '--disable-sync',
            '--disable-extensions',
            '--disable-default-apps',
            '--no-proxy-server',
            '--host-resolver-rules=MAP evil.example 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
            '--remote-debugging-pipe',
            f'--user-data-dir={self.profile}',
            'about:blank',
        ]
        self.process = subprocess.Popen(
            ['bash', '-c', shell, 'chromium', *flags],
            pass_fds=[read_commands, write_answers],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        )
        os.close(read_commands)
        os.close(write_answers)
        self.heard = b''
        self.number = 0
        self.events = []

    def __enter__(self):
        return self

    def __exit__(self, kind, value, trace):
        try:
            self.call('Browser.close')
        except (BrowserFailed, OSError):
            pass
        try:
            self.process.wait(10)
        except subprocess.TimeoutExpired:
            os.killpg(self.process.pid, 9)
            self.process.wait()
        os.close(self.commands)
        os.close(self.answers)
        shutil.rmtree(self.profile, ignore_errors=True)

    def read(self, deadline):
        while b'\0' not in self.heard:
            ready, _, _ = select.select([self.answers], [], [], max(0, deadline - time.monotonic()))
            piece = os.read(self.answers, 1 << 20) if ready else b''
            if not piece:
                raise BrowserFailed('the browser says nothing' if not ready else 'the browser has ended')
            self.heard += piece
        message, self.heard = self.heard.split(b'\0', 1)
        return json.loads(message)

    def call(self, method, session=None, timeout=60, **parameters):
        self.number += 1
        message = {
            'id': self.number,
            'method': method,
            'params': parameters,
            **({'sessionId': session} if session else {}),
        }
        os.write(self.commands, json.dumps(message).encode() + b'\0')
        deadline = time.monotonic() + timeout
        while True:
            answer = self.read(deadline)
            if answer.get('id') == self.number:
                if 'error' in answer:
                    raise BrowserFailed(f'{method}: {answer["error"]["message"]}')
                return answer['result']
            if 'method' in answer:
                self.events.append(answer)

    def page(self):
        return Page(self)


class Element:
    """Something on a page, found by what those who hear it are told."""

    def __init__(self, page, backend, name):
        self.page = page
        self.name = name
        self.object = page.call('DOM.resolveNode', backendNodeId=backend)['object']['objectId']

    def run(self, function):
        """What a function says of it, as `this`."""
        out = self.page.call(
            'Runtime.callFunctionOn',
            objectId=self.object,
            functionDeclaration=function,
            returnByValue=True,
            awaitPromise=True,
        )
        return out['result'].get('value')

    def click(self):
        self.run('function () { this.click(); }')

    def double_click(self, between=lambda: None):
        """With the mouse. `between` runs after the first click."""
        x, y = self.run('function () { this.scrollIntoView({block: "center"}); const box = '
                        'this.getBoundingClientRect(); return [box.x + box.width / 2, box.y + box.height / 2]; }')
        for count in 1, 2:
            for kind in 'mousePressed', 'mouseReleased':
                self.page.call('Input.dispatchMouseEvent', type=kind, x=x, y=y, button='left', clickCount=count)
            if count == 1:
                between()

    def value(self):
        return self.run('function () { return this.value; }')

    def text(self):
        return self.run('function () { return this.innerText; }')

    def fill(self, text):
        """As typed: what was there is selected first."""
        self.run('function () { this.focus(); this.select(); }')
        if text:
            self.page.type(text)
        else:
            self.page.press('Backspace')


class Page:
    """One tab. `asked` are the addresses it has asked for, `troubles` what went wrong in its script."""

    def __init__(self, browser):
        self.browser = browser
        # A window of its own: what nobody can see stops listening.
        self.target = browser.call('Target.createTarget', url='about:blank', newWindow=True)['targetId']
        self.session = browser.call('Target.attachToTarget', targetId=self.target, flatten=True)['sessionId']
        for domain in ('Page', 'Runtime', 'Network', 'Accessibility'):
            self.call(f'{domain}.enable')

    def call(self, method, **parameters):
        return self.browser.call(method, session=self.session, **parameters)

    def look(self, width, height=900, dark=False):
        self.call(
            'Emulation.setDeviceMetricsOverride', width=width, height=height, deviceScaleFactor=1, mobile=width < 720
        )
        self.call(
            'Emulation.setEmulatedMedia',
            features=[{'name': 'prefers-color-scheme', 'value': 'dark' if dark else 'light'}],
        )

    def open(self, url):
        self.call('Page.navigate', url=url)

    def run(self, script):
        """The value of an expression; promises are awaited."""
        out = self.call('Runtime.evaluate', expression=script, awaitPromise=True, returnByValue=True)
        if 'exceptionDetails' in out:
            told = out['exceptionDetails']
            raise BrowserFailed(f'{script}: {told.get("exception", {}).get("description", told["text"])}')
        return out['result'].get('value')

    def wait(self, what, script, timeout=60):
        """Until the expression is true; its value."""
        deadline = time.monotonic() + timeout
        while True:
            try:
                value = self.run(script)
            except BrowserFailed as error:  # the page is being left
                value, last = None, str(error)
            else:
                last = ''
            if value:
                return value
            if time.monotonic() > deadline:
                raise BrowserFailed(f'{what}: not within {timeout} s {last}; the page shows: {self.text()[:1500]}')
            time.sleep(0.05)

    def text(self):
        return self.run('document.body ? document.body.innerText : ""')

    def says(self, text, timeout=60):
        self.wait(f'"{text}"', f'document.body.innerText.includes({json.dumps(text)})', timeout)

    def all(self, role, name):
        """[(name, node)] of what has that role, and a name in which the pattern is found."""
        tree = self.call('Page.getFrameTree')['frameTree']
        frames = [tree, *tree.get('childFrames', [])]
        nodes = [node for frame in frames
                 for node in self.call('Accessibility.getFullAXTree', frameId=frame['frame']['id'])['nodes']]
        # Chromium's word for it.
        role = {'img': 'image'}.get(role, role)
        named = [(node.get('name', {}).get('value', ''), node) for node in nodes
                 if not node.get('ignored') and node.get('role', {}).get('value') == role]
        return [(found, node) for found, node in named if re.search(name, found)]

    def find(self, role, name, timeout=15):
        """The first of that role whose name has the pattern, once it is there."""
        deadline = time.monotonic() + timeout
        while True:
            try:
                for found, node in self.all(role, name):
                    return Element(self, node['backendDOMNodeId'], found)
            except BrowserFailed:
                pass  # it has just gone
            if time.monotonic() > deadline:
                named = [found for found, _ in self.all(role, '')]
                raise BrowserFailed(f'no {role} "{name}" within {timeout} s, but {named}; {self.text()[:1500]}')
            time.sleep(0.05)

    def press(self, key, text=None):
        text = key if text is None and len(key) == 1 else text
        more = {'text': text} if text else {}
        codes = {'Enter': 13, 'Escape': 27, 'Tab': 9, 'F6': 117, 'Backspace': 8}
        codes |= {'ArrowDown': 40, 'ArrowUp': 38, 'ArrowRight': 39, 'ArrowLeft': 37}
        if key in codes:
            more['windowsVirtualKeyCode'] = codes[key]
        self.call('Input.dispatchKeyEvent', type='keyDown', key=key, **more)
        self.call('Input.dispatchKeyEvent', type='keyUp', key=key)

    def type(self, text):
        self.call('Input.insertText', text=text)

    def click(self, label, within='document'):
        """A button or link, by what it says."""
        script = (
            f'[...{within}.querySelectorAll("button, a")].find((e) => e.textContent.trim() === {json.dumps(label)})'
        )
        self.wait(f'"{label}" to click', f'!!{script}')
        self.run(f'{script}.click()')

    def picture(self, path, whole=True):
        out = self.call('Page.captureScreenshot', captureBeyondViewport=whole, format='png')
        with open(path, 'wb') as file:
            file.write(base64.b64decode(out['data']))

    def asked(self):
        return [
            e['params']['request']['url']
            for e in self.browser.events
            if e['method'] == 'Network.requestWillBeSent' and e.get('sessionId') == self.session
        ]

    def troubles(self):
        return [
            e['params']['exceptionDetails'].get('exception', {}).get('description', '')
            for e in self.browser.events
            if e['method'] == 'Runtime.exceptionThrown' and e.get('sessionId') == self.session
        ]
