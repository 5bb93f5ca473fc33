#!/usr/bin/env python3
"""The page as it is in ui/ now, in front of a real master: no build is needed to see a change.

    front.py --master 127.0.0.1:5050 [--port 23001]
"""
import argparse
import http.client
import http.server
import ssl
import threading

from mock import bundle


class Front(http.server.BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'
    master = ''
    tls: ssl.SSLContext | None = None

    def log_message(self, *arguments):
        pass

    def page(self, *sources):
        document = bundle(*sources).encode()
        self.send_response(200)
        self.send_header('Content-Type', 'text/html; charset=utf-8')
        self.send_header('Content-Length', str(len(document)))
        self.end_headers()
        self.wfile.write(document)

    def forward(self):
        """Each answer ends its connection, so that streams need no framing."""
        self.close_connection = True
        if self.path == '/':
            return self.page()
        if self.path == '/terminal':
            return self.page('terminal/main.ts', 'terminal/terminal.html')
        body = self.rfile.read(int(self.headers.get('Content-Length') or 0))
        connection = (http.client.HTTPSConnection(self.master, timeout=60, context=self.tls) if self.tls
                      else http.client.HTTPConnection(self.master, timeout=60))
        try:
            headers = {name: value for name, value in self.headers.items() if name.lower() != 'connection'}
            connection.request(self.command, self.path, body, {**headers, 'Connection': 'close'})
            answer = connection.getresponse()
            self.send_response(answer.status)
            for name, value in answer.getheaders():
                if name.lower() not in ('connection', 'transfer-encoding', 'content-length', 'date', 'server'):
                    self.send_header(name, value)
            self.send_header('Connection', 'close')
            self.end_headers()
            while piece := answer.read1(65536):
                self.wfile.write(piece)
        except (OSError, http.client.HTTPException):
            pass  # either side has gone
        finally:
            connection.close()
        return None

    do_GET = do_POST = do_PUT = do_DELETE = forward


def serve(master: str, port: int = 0, authority: str = '') -> str:
    """Where it is; it ends with this process. `authority`: the file by which a master that speaks HTTPS is known."""
    tls = ssl.create_default_context(cafile=authority) if authority else None
    server = http.server.ThreadingHTTPServer(('127.0.0.1', port), type('To', (Front,), {'master': master, 'tls': tls}))
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f'127.0.0.1:{server.server_address[1]}'


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--master', default='127.0.0.1:5050')
    parser.add_argument('--port', type=int, default=23001)
    options = parser.parse_args()
    print(f'http://{serve(options.master, options.port)}', flush=True)
    threading.Event().wait()


if __name__ == '__main__':
    main()
