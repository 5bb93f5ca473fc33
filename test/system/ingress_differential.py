#!/usr/bin/env python3
"""The same odd requests and responses through the ingress, nginx and HAProxy.

    ingress_differential.py --synod PROGRAM [--seed N] [--mixtures N] [--show]

All three publish /api of one backend. Compared are what the backend receives and what the client receives; all
errors count as the same. A difference must be listed in DIFFERENCES, and some things the ingress may never do.
"""
import argparse
import contextlib
import json
import os
import subprocess
import sys
import urllib.request

from cluster import Cluster, Failed, wait_for
from ingress import put
from names import demand, leader
from odd_http import FORGED, HOST, Backend, Case, ask, cases, request

NGINX = '''
daemon off; master_process off; pid {folder}/nginx.pid;
events {{}}
http {{
  access_log off;
  client_body_temp_path {folder}; proxy_temp_path {folder}; fastcgi_temp_path {folder}; uwsgi_temp_path {folder};
  scgi_temp_path {folder};
  large_client_header_buffers 2 64k; proxy_buffer_size 64k; proxy_buffers 4 64k;
  upstream app {{ server 127.0.0.1:{backend}; keepalive 4; }}
  server {{ listen 127.0.0.1:{port} default_server; return 404; }}
  server {{
    listen 127.0.0.1:{port}; server_name shop.example.com;
    location / {{ return 404; }}
    location /api/ {{
      proxy_pass http://app; proxy_http_version 1.1; proxy_buffering off; proxy_request_buffering off;
      proxy_set_header Connection ""; proxy_set_header Host $http_host; proxy_set_header Forwarded "";
      proxy_set_header X-Forwarded-For $remote_addr; proxy_set_header X-Real-IP $remote_addr;
    }}
  }}
}}
'''
HAPROXY = '''
global
  expose-experimental-directives
  nbthread 1
  maxconn 100
  tune.bufsize 65536
listen app
  mode http
  bind 127.0.0.1:{port}
  timeout connect 5s
  timeout client 20s
  timeout server 20s
  http-request normalize-uri percent-decode-unreserved strict
  http-request normalize-uri path-strip-dot
  http-request normalize-uri path-strip-dotdot
  http-request deny deny_status 404 unless {{ path_beg /api/ }} {{ hdr(host),field(1,:) -i shop.example.com }}
  http-request del-header Forwarded
  http-request set-header X-Forwarded-For %[src]
  http-request set-header X-Real-IP %[src]
  server one 127.0.0.1:{backend}
'''

BOTH = ('nginx', 'haproxy')


def of(side: str, *names: str) -> list[str]:
    return [f'{one}: {name}' for one in side.split() for name in names]


# What the ingress does, who does otherwise, in which cases, and why the ingress stays so.
DIFFERENCES = [
    ('rejects', ['haproxy'], of('request', 'length and chunked', 'chunked and length', 'HTTP/1.0 chunked'),
     'RFC 9112, 6.1: a proxy in front may have framed it the other way'),
    ('rejects', BOTH, of('response', 'length and chunked', 'chunked and length'),
     'RFC 9112, 6.3: a sign of response splitting'),
    ('rejects', ['nginx'],
     of('response', 'two lengths', 'length with a plus', 'negative length', 'empty length', 'length in hex',
        'length beyond 64 bits', 'chunked twice', 'gzip and chunked', 'chunked and gzip', 'identity and length'),
     'nginx 1.22 guesses where the body ends; HAProxy rejects these too'),
    ('rejects', BOTH,
     of('request', 'Host with a path', 'Host with a user') + of('target', 'http://u@shop.example.com/api/x'),
     'an app that builds a URL from it would name another host'),
    ('rejects', BOTH, of('target', '/api/..%2Fadmin', '/api/..\\admin', '/api/..;/admin', '/api/%00', '/api/x#y'),
     'some servers would read it as a path outside the route'),
    ('rejects', ['nginx'], of('target', '//api/x', '/api%2Fx'),
     'nginx routes by a path with merged and decoded slashes, but sends the original one'),
    ('rejects', BOTH, of('request', 'two spaces', 'HTTP/1.2') + of('request response', 'field ends with LF'),
     'lenient parsing is optional, and the source of smuggling; there is no HTTP/1.2'),
    ('rejects', BOTH, of('request response', 'NUL in a value', 'field without a colon') +
     of('response', 'not HTTP', 'status 099', '101 that nobody asked for'),
     'the other would pass on what is not valid HTTP'),
    ('rejects', ['nginx'], of('request response', 'trailer of 70 KB'), 'a trailer has the limit of a head'),
    ('forwards', BOTH, of('target', '/admin/../api/x', '/api/./x', '/%61pi/x', 'http://shop.example.com/api/x'),
     'the app gets the normalized path that was routed'),
    ('forwards', ['haproxy'], of('target', '/api/x?a=/../%zz', '/api/\xc3\xa4'),
     "as nginx does: the query and bytes above ASCII are the app's business"),
    ('forwards', ['nginx'], of('request response', 'length twice', 'length as a list'),
     'RFC 9110, 8.6: equal lengths may be merged, as HAProxy does'),
    ('forwards', BOTH, of('request response', 'folded field'), 'RFC 9112, 5.2: a fold may be replaced by a space'),
    ('forwards', BOTH, of('request response', 'Connection names a field', 'Keep-Alive'),
     'RFC 9110, 7.6.1: hop-by-hop fields must be removed'),
    ('forwards', ['haproxy'], of('request', 'forged with underscores'),
     'the field is removed, as by nginx: CGI would read it as X-Forwarded-For'),
    ('forwards', ['nginx'], of('request response', 'trailer'), 'trailers are passed on, as by HAProxy'),
]


def outcome(backend: Backend, port: int, case: Case) -> str:
    backend.case, backend.seen = case, []
    got = ask(port, case.request, case.cuts)
    # The next client, who may get the same connection to the backend.
    canary = ask(port, request(line=b'GET /api/canary HTTP/1.1'), [])
    poisoned = '' if canary == "200 [] body=b'canary'" else f' POISONED {canary}'
    # How often a request is repeated after a bad response is not compared.
    seen = list(dict.fromkeys(backend.seen))
    if case.names[0].startswith('response'):
        return got + poisoned
    return 'error' if got == 'error' and not seen and not poisoned else f'{seen} -> {got}{poisoned}'


def forbidden_in(seen: str) -> list[str]:
    words = ('MALFORMED', 'HANGS', 'POISONED', 'DOWN', '/admin', FORGED.decode(), 'host=[]')
    found = [word for word in words if word in seen]
    return found + (['no X-Forwarded-For'] if 'host=' in seen and 'x-forwarded-for=127.0.0.1' not in seen else [])


def is_listed(case: Case, peer: str, ours: str) -> bool:
    for ingress, peers, names, _ in DIFFERENCES:
        # In a mixture the other oddity may be rejected first.
        fits = len(case.names) > 1 or (ours == 'error') == (ingress == 'rejects')
        if peer in peers and fits and set(names) & set(case.names):
            return True
    return False


def compare(backend: Backend, ports: dict[str, int], all_cases: list[Case], shows: bool) -> None:
    faults, listed = [], 0
    for case in all_cases:
        seen = {name: outcome(backend, port, case) for name, port in ports.items()}
        ours = seen.pop('ingress')
        others = {peer: theirs for peer, theirs in seen.items() if theirs != ours}
        unlisted = [peer for peer in others if not is_listed(case, peer, ours)]
        text = " + ".join(case.names) + ''.join(f'\n    {p:8} {t}' for p, t in {'ingress': ours, **others}.items())
        if unlisted or forbidden_in(ours):
            faults.append(f'{forbidden_in(ours) or unlisted}: {text}')
        elif others:
            listed += 1
            if shows:
                print(text)
    demand(not faults, f'{len(faults)} of {len(all_cases)} cases:\n' + '\n'.join(faults))
    print(f' {len(all_cases)} cases: {len(all_cases) - listed} alike in all three, {listed} with a listed difference')


def backend_of(cluster: Cluster) -> Backend:
    """The app only holds a port; this process listens there."""
    put(cluster, {'id': '/shop/api', 'cmd': 'exec sleep 1000', 'cpus': 0.1, 'mem': 32,
                  'labels': {'ingress': HOST.decode() + '/api'}})
    with urllib.request.urlopen(f'http://{leader(cluster)}/v2/apps/shop/api', timeout=30) as answer:
        return Backend(json.load(answer)['app']['tasks'][0]['ports'][0])


def main() -> int:
    arguments = argparse.ArgumentParser()
    arguments.add_argument('--synod', required=True)
    arguments.add_argument('--seed', type=int, default=1)
    arguments.add_argument('--mixtures', type=int, default=100)
    arguments.add_argument('--show', action='store_true', help='print the listed differences too')
    options = arguments.parse_args()
    with Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1) as cluster, \
            contextlib.ExitStack() as stack:
        backend = backend_of(cluster)
        ports = {name: cluster.base_port + 44 + i for i, name in enumerate(('ingress', 'nginx', 'haproxy'))}
        for name, text in (('nginx', NGINX), ('haproxy', HAPROXY)):
            with open(f'{cluster.directory}/{name}.conf', 'w', encoding='utf-8') as out:
                out.write(text.format(folder=cluster.directory, port=ports[name],
                                      backend=backend.listener.getsockname()[1]))
        log = stack.enter_context(open(os.path.join(cluster.directory, 'proxies.log'), 'w', encoding='utf-8'))
        for command in (
                [cluster.synod, 'ingress', '--dir', cluster.directory, '--ip=127.0.0.1', f'--port={ports["ingress"]}'],
                ['/usr/sbin/nginx', '-e', 'stderr', '-c', f'{cluster.directory}/nginx.conf'],
                ['/usr/sbin/haproxy', '-db', '-f', f'{cluster.directory}/haproxy.conf']):
            process = stack.enter_context(subprocess.Popen(command, stdout=log, stderr=log))
            stack.callback(process.terminate)
        for name, port in ports.items():
            wait_for(name, lambda port=port: ask(port, request(), []).startswith('200'))
        compare(backend, ports, cases(options.seed, options.mixtures), options.show)
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as failed:
        sys.exit(f'ingress_differential.py: {failed}')
