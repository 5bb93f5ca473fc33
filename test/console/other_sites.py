"""What pages of other sites read of a master on this machine, in a real browser: nothing."""

import http.server
import json
import threading

from browser import BrowserFailed

# Its name is made to mean this machine (browser.py), as who owns a name can do.
OTHER_SITE = 'evil.example'
# What scripts may say of themselves looks like a program.
LIKE_A_PROGRAM = {
    'headers': {'User-Agent': 'curl/8', 'Accept-Language': '', 'Accept': ''},
    'referrerPolicy': 'no-referrer',
    'credentials': 'omit',
}


class EmptyPage(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header('Content-Type', 'text/html')
        self.end_headers()
        self.wfile.write(b'<!DOCTYPE html><title>another site</title><p>another site')

    def log_message(self, *_):
        pass


def refused_by_name(page, master):
    """A page of another site's name, which leads here: the browser takes the master for a part of that site."""
    port = master.rsplit(':', 1)[1]
    page.open(f'http://{OTHER_SITE}:{port}/')
    page.says('is not a host name that browsers may use')
    for options in ({}, LIKE_A_PROGRAM):
        status = page.run(f'fetch("/state", {json.dumps(options)}).then((answer) => answer.status)')
        if status != 403:
            raise BrowserFailed(f'{OTHER_SITE} reads /state with {options}: {status}')


def refused_as_script(page, master):
    """A page that includes what the master answers, and runs it."""
    server = http.server.ThreadingHTTPServer(('127.0.0.1', 0), EmptyPage)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    try:
        page.open(f'http://{OTHER_SITE}:{server.server_address[1]}/')
        page.says('another site')
        got = page.run(f"""new Promise((done) => {{
          window.got = (answer) => done(JSON.stringify(answer));
          const script = document.createElement("script");
          script.onerror = () => done("refused");
          script.src = "http://{master}/version?jsonp=got";
          document.head.append(script);
        }})""")
        if got != 'refused':
            raise BrowserFailed(f'{OTHER_SITE} runs what the master answers: {got}')
    finally:
        server.shutdown()
        server.server_close()


def read_nothing(browser, master):
    page = browser.page()
    refused_by_name(page, master)
    refused_as_script(page, master)
