"""What Traefik's providers make of an app: its instances, and changes while leaders are killed.

    scenario.py PROVIDERS
"""
import json
import os
import random
import re
import subprocess
import sys
import threading
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, '../../test/system'))
sys.path.append(os.path.join(HERE, '..'))
from calls import Caller, change  # noqa: E402
from cluster import Cluster, Failed, wait_for  # noqa: E402
from names import SERVER  # noqa: E402


class Provider:
    """Keeps what it said last."""

    def __init__(self, program, kind, address):
        self.kind, self.servers, self.rule, self.heard = kind, [], '', 0.0
        self.process = subprocess.Popen([program, kind, address], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                                        text=True)
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        for line in self.process.stdout:
            if not line.startswith('{'):  # its log
                continue
            http = json.loads(line)
            services = http.get('services') or {}
            self.servers = sorted(server['url'] for name, one in services.items() if 'web' in name
                                  for server in one['loadBalancer']['servers'])
            self.rule = next((one['rule'] for name, one in (http.get('routers') or {}).items() if 'web' in name), '')
            self.heard = time.monotonic()

    def caller(self):
        """Does what Traefik would with the list."""
        return Caller(self.kind, lambda: random.choice(self.servers))

    def end(self):
        self.process.terminate()
        self.process.wait()


def put(cluster, instances):
    app = {'id': '/web', 'cmd': SERVER, 'cpus': 0.1, 'mem': 32, 'instances': instances, 'env': {'EDITION': '1'},
           'portDefinitions': [{'port': 0, 'name': 'http'}],
           'labels': {'traefik.http.routers.web.rule': 'Host(`shop.example.com`)'},
           'readinessChecks': [{'portName': 'http', 'intervalSeconds': 2, 'timeoutSeconds': 1}],
           'healthChecks': [{'protocol': 'MESOS_HTTP', 'path': '/', 'intervalSeconds': 1, 'delaySeconds': 0,
                             'gracePeriodSeconds': 60}]}
    path = os.path.join(cluster.directory, 'app.json')
    with open(path, 'w', encoding='utf-8') as out:
        json.dump(app, out)
    cluster.run('apply', path)
    return app


def main():
    with Cluster(os.environ.get('SYNOD', os.path.join(HERE, '../../build/synod')), services=3) as cluster:
        put(cluster, 2)
        providers = [Provider(sys.argv[1], 'marathon', ','.join(cluster.addresses('services'))),
                     Provider(sys.argv[1], 'consulcatalog', cluster.addresses('agent')[0])]
        try:
            for count in (2, 1, 3):
                if count != 2:
                    app = put(cluster, count)
                for provider in providers:
                    wait_for(f'{count} servers by {provider.kind}',
                             lambda p=provider, n=count: len(p.servers) == n, timeout=60)
            for provider in providers:
                if not re.fullmatch(r'Host\(`shop.example.com`\)', provider.rule):
                    raise Failed(f'the rule of {provider.kind}: {provider.rule}')
            if providers[0].servers != providers[1].servers:
                raise Failed(f'they differ: {[p.servers for p in providers]}')
            with providers[0].caller() as one, providers[1].caller() as other:
                # For Marathon it takes an old instance for a new one that is not ready, until it is as old as
                # the readiness check's timeout and five seconds.
                change(cluster, app, pause=6)
                other.demand_none_failed()
                one.demand_none_failed()
        finally:
            for provider in providers:
                provider.end()
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'traefik: {failed}')
