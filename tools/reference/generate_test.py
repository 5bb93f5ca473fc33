#!/usr/bin/env python3
"""The reference in docs/ is what generate.py makes of today's program, and openapi.json matches the servers' routes.

    generate_test.py --synod PROGRAM

With SYNOD_REWRITE=1 it first rewrites the generated files.
"""
import argparse
import difflib
import json
import os
import re
import sys
import unittest
from typing import NamedTuple

import generate

ROUTES = generate.DOCS.parent / 'test/access/testdata/routes.txt'
PROGRAM = ''


class Route(NamedTuple):
    server: str
    method: str
    pattern: str
    permission: str  # as http-api.md writes it

    def matches(self, server, method, path):
        pattern = re.sub(r'/\\{\w+\\.\\.\\.\\}', '(/.*)?', re.escape(self.pattern))
        pattern = re.sub(r'\\{\w+\\}', '[^/]+', pattern)
        return server == self.server and self.method in ('*', method) and re.fullmatch(pattern, path) is not None


def permission_of(need):
    right = re.sub(r' (where it says|its app|its job)$', '', need)
    return 'none' if need == 'see' else {'take part': 'member', 'execute': 'executor'}.get(right, right)


def read_routes():
    """In the order in which each server tries them."""
    routes, server = [], ''
    for line in ROUTES.read_text('utf-8').splitlines():
        if line.startswith('routes '):
            server = line.split()[1]
        elif line and not line.startswith(('#', '----')):
            method, pattern, need = re.fullmatch(r'(\S+) (\S+): (.+)', line).groups()
            routes.append(Route(server, method, pattern, permission_of(need)))
    return routes


class Pages(unittest.TestCase):
    def test_are_up_to_date(self):
        for path, wanted in generate.documents(PROGRAM).items():
            lines = difflib.unified_diff(path.read_text('utf-8').splitlines(), wanted.splitlines(), n=0, lineterm='')
            difference = '\n'.join(list(lines)[2:20])
            with self.subTest(path.name):
                self.assertFalse(difference, 'out of date; run this test with SYNOD_REWRITE=1')


class OpenApi(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.text = (generate.DOCS / 'openapi.json').read_text('utf-8')
        self.api = json.loads(self.text)
        self.routes = read_routes()
        self.operations = [Route(server, method.upper(), path, permission)
                           for path, methods in self.api['paths'].items() for method, operation in methods.items()
                           for server, permission in operation['x-synod-permissions'].items()]

    def route_of(self, operation):
        return next((route for route in self.routes if route.matches(*operation[:3])), None)

    def test_each_operation_has_a_route_with_its_permission(self):
        found = {operation: self.route_of(operation) for operation in self.operations}
        self.assertEqual([(operation, route) for operation, route in found.items()
                          if route is None or route.permission != operation.permission], [])

    def test_each_route_is_described(self):
        described = {self.route_of(operation) for operation in self.operations}

        def is_forwarded(route):
            prefix = route.pattern.removesuffix('/{rest...}')
            return route.server == 'master' and prefix in self.api['x-synod-forwarded']

        def repeats_get(route):
            return route.method == 'OPTIONS' and route._replace(method='GET') in described
        self.assertEqual([route for route in self.routes
                          if not (route in described or is_forwarded(route) or repeats_get(route))], [],
                         'describe them in tools/reference/http_api.yaml')

    def test_masters_have_routes_for_what_they_are_said_to_forward(self):
        for prefix in self.api['x-synod-forwarded']:
            for method, permission in ('GET', 'see'), ('POST', 'change'):
                route = self.route_of(('master', method, prefix))
                self.assertEqual(route and route.permission, permission, f'{method} {prefix}')

    def test_references_resolve_and_operation_ids_are_unique(self):
        for kind, name in re.findall(r'"#/components/(\w+)/(\w+)"', self.text):
            self.assertIn(name, list(self.api['components'][kind]))
        ids = re.findall(r'"operationId": "(\w+)"', self.text)
        self.assertEqual([one for one in ids if ids.count(one) > 1], [])


if __name__ == '__main__':
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--synod', required=True)
    arguments, rest = parser.parse_known_args()
    PROGRAM = arguments.synod
    if os.environ.get('SYNOD_REWRITE'):
        generate.rewrite(PROGRAM)
    unittest.main(argv=[sys.argv[0], *rest])
