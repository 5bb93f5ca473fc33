"""A receiver of `synod alerts` outside the cluster. It keeps incidents by their group, as Grafana OnCall does."""
import http.server
import json
import threading
import time

from machines.checks import demand
from machines.router import CLIENTS


class Webhook:
    def __init__(self):
        self.firing = {}  # by group: the code and the object of each alert
        self.history = []  # after each notification: the time, and all alerts that fire

    def listen(self, rig):
        """Returns its URL."""
        take = self.take

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                take(json.loads(self.rfile.read(int(self.headers['Content-Length']))), time.monotonic())
                self.send_response(204)
                self.end_headers()

            def log_message(self, *_):
                pass

        server = http.server.ThreadingHTTPServer((rig.router.address(CLIENTS), 0), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        return 'http://%s:%d/' % server.server_address

    def take(self, body, now):
        self.firing[body['groupKey']] = {(one['labels']['alertname'], one['labels']['object'])
                                         for one in body['alerts'] if body['status'] == one['status'] == 'firing'}
        self.history.append((now, self.now()))

    def now(self):
        return set().union(*self.firing.copy().values())

    def during(self, begin, end):
        """The alerts that fired at some time between the two."""
        history = self.history.copy()
        before = [alerts for at, alerts in history if at < begin][-1:]
        return set().union(*before, *(alerts for at, alerts in history if begin <= at <= end))

    def has(self, code, name=None):
        demand(any(one[0] == code and name in (None, one[1]) for one in self.now()), f'only {self.now()} fire')
