"""An HTTP relay between one command and a local cluster, which makes races and faults repeatable."""

import contextlib
import http.client
import http.server
import json
import pathlib
import re
import tempfile
import threading

ONLY_READS = re.compile(rb'^GET |^POST \S*/(plan|secrets-compare|[a-z-]*pulls)|"GET_QUOTA"|dryRun')


class Handler(http.server.BaseHTTPRequestHandler):
    def relay(self):
        body = self.rfile.read(int(self.headers.get('Content-Length', 0)))
        if self.server.redirects:
            self.server.redirects -= 1
            self.wfile.write(f'HTTP/1.1 307 Elsewhere\r\nLocation: http://{self.headers["Host"]}{self.path}\r\n'
                             'Content-Length: 0\r\nConnection: close\r\n\r\n'.encode())
            return
        is_first = not ONLY_READS.search(self.raw_requestline + body) and self.server.first.acquire(blocking=False)
        if is_first:
            self.server.before()
        with contextlib.closing(http.client.HTTPConnection(self.server.target, timeout=60)) as to, \
                contextlib.suppress(OSError, http.client.HTTPException):
            to.request(self.command, self.path, body, dict(self.headers))
            response = to.getresponse()
            body = response.read()
            if is_first and not self.server.after():
                if self.server.status:
                    self.send_error(self.server.status)
                return
            self.send_response_only(response.status)
            for name, value in response.getheaders():
                if name.lower() not in ('content-length', 'transfer-encoding', 'connection'):
                    self.send_header(name, value)
            self.send_header('Content-Length', str(len(body)))
            self.send_header('Connection', 'close')
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, *_):
        pass

    do_GET = do_PUT = do_POST = do_PATCH = do_DELETE = relay


@contextlib.contextmanager
def relayed(cluster, before=lambda: None, after=lambda: True, status=0, redirects=0):
    """The command's environment. `before` and `after` surround its first change; unless after(), the reply is lost,
    or replaced by `status`. Each server first answers with so many `redirects`."""
    file, first = cluster.file(), threading.Lock()
    with contextlib.ExitStack() as stack:
        for process in file['processes']:
            if process['role'] in ('master', 'services'):
                server = stack.enter_context(http.server.ThreadingHTTPServer(('127.0.0.1', 0), Handler))
                server.target, server.first, server.before, server.after = process['address'], first, before, after
                server.status, server.redirects = status, redirects
                process['address'] = f'127.0.0.1:{server.server_port}'
                threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
                stack.callback(server.shutdown)
        directory = stack.enter_context(tempfile.TemporaryDirectory())
        pathlib.Path(directory, 'cluster.json').write_text(json.dumps(file))
        yield {'SYNOD_DIR': directory}
