#!/usr/bin/env python3
"""Takes the manual's screenshot of the web console, from a real cluster with healthy and failing apps.

    screenshots.py --synod build/synod [--to docs]
"""
import argparse
import json
import os
import sys
import urllib.request

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, os.path.join(os.path.dirname(HERE), 'system')]
from browser import Browser  # noqa: E402
from cluster import Cluster  # noqa: E402
from status_checks import api  # noqa: E402

WEB = {'cmd': 'exec python3 -m http.server $PORT0', 'cpus': 0.1, 'mem': 64, 'healthChecks': [{'path': '/'}]}
WORKER = 'echo "connecting to the queue"; sleep 1; echo "error: QUEUE_URL is not set" >&2; exit 1'


def put(cluster, apps):
    request = urllib.request.Request(f'http://{cluster.addresses("services")[0]}/v2/apps', json.dumps(apps).encode(),
                                     {'Content-Type': 'application/json', 'User-Agent': 'ci'}, method='PUT')
    urllib.request.urlopen(request, timeout=30).close()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', default='build/synod')
    parser.add_argument('--to', default=os.path.join(HERE, '../../docs'))
    options = parser.parse_args()
    with Cluster(options.synod) as cluster, Browser() as browser:
        page = browser.page()
        page.look(1280, 880)
        page.open(f'http://{cluster.status()["leader"]["master"]["address"]}/')
        put(cluster, [{**WEB, 'id': '/shop/web', 'instances': 3}, {**WEB, 'id': '/shop/images', 'instances': 2},
                      {**WEB, 'id': '/docs/site'}, {**api(200), 'id': '/shop/checkout', 'instances': 2}])
        page.says('All four apps are healthy', 90)
        put(cluster, [{**api(503), 'id': '/shop/checkout', 'instances': 2},
                      {'id': '/billing/worker', 'cmd': WORKER, 'cpus': 0.1, 'mem': 32}])
        for words in ('GET /health returned 503', 'after 4 failures', 'QUEUE_URL is not set'):
            page.says(words, 90)
        page.picture(os.path.join(options.to, 'console.png'), whole=False)
    return 0


if __name__ == '__main__':
    sys.exit(main())
