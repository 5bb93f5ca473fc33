"""A repository outside the machines, in memory: version 1 of restic's REST protocol."""
import http.server
import json
import re
import threading

from machines.router import CLIENTS


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'

    def answer(self, status, body=b''):
        self.send_response(status)
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        if self.command != 'HEAD':
            self.wfile.write(body)

    def do_GET(self):
        files = dict(self.server.files)
        if self.path.endswith('/'):
            names = [path.removeprefix(self.path) for path in files if path.startswith(self.path)]
            return self.answer(200, json.dumps(names).encode())
        if self.path not in files:
            return self.answer(404)
        first, last = re.fullmatch(r'bytes=(\d+)-(\d*)', self.headers.get('Range', 'bytes=0-')).groups()
        self.answer(206 if last else 200, files[self.path][int(first):int(last) + 1 if last else None])

    do_HEAD = do_GET

    def do_POST(self):
        self.server.files[self.path] = self.rfile.read(int(self.headers.get('Content-Length', 0)))
        self.server.on_write(self.path, self.client_address[0])
        self.answer(200)

    def do_DELETE(self):
        self.server.files.pop(self.path, None)
        self.answer(200)

    def log_message(self, *_):
        pass


def serve(rig):
    """The server has the repository's `url`, and its `files` by path."""
    server = http.server.ThreadingHTTPServer((rig.router.address(CLIENTS), 0), Handler)
    server.files, server.on_write = {}, lambda path, address: None
    server.url = 'rest:http://synod:hush@{}:{}/'.format(*server.server_address)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server
