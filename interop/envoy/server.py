"""An app that speaks HTTP: it says which task it is, and ends what it has begun."""
import http.server
import os
import signal
import threading


class Page(http.server.BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'

    def do_GET(self):
        own = os.environ['MESOS_TASK_ID'].encode()
        self.send_response(500 if os.environ.get('EDITION') == 'wrong' and self.path != '/health' else 200)
        self.send_header('Content-Length', str(len(own)))
        self.end_headers()
        self.wfile.write(own)

    def log_message(self, *_):
        pass


behind = os.environ.get('PORT_BEHIND')
server = http.server.ThreadingHTTPServer(
    ('127.0.0.1', int(behind)) if behind else ('0.0.0.0', int(os.environ['PORT0'])), Page)
server.daemon_threads = True
signal.signal(signal.SIGTERM, lambda *_: threading.Thread(target=server.shutdown).start())
server.serve_forever()
