"""What nginx sees of its clients, and what runs after a reboot. It knows neither Docker nor Synod."""

import json
import time

from day import Engine, eventually, fetch

NGINX = """daemon off; user app; pid /tmp/pid; error_log /dev/stderr; events {}
http { access_log /dev/stdout; server { listen 80; listen 9120; return 200 $remote_addr; } }
"""
PORTS = """
services:
  web:
    image: $IMAGE
    command: [nginx, -e, stderr, -c, /site/nginx.conf]
    volumes: ['./site:/site:ro']
    ports: ['8092:80', '127.0.0.1:8093:80', '127.0.0.2:8093:80', '9000-9120:9000-9120']
  other: {image: $IMAGE, ports: ['7777:7777/udp']}
"""
POLICIES = """
services:
  always: {image: $IMAGE, restart: always, volumes: ['data:/data', '/scratch'], ports: ['8095:80'], hostname: back}
  unless: {image: $IMAGE, restart: unless-stopped}
  stopped: {image: $IMAGE, restart: unless-stopped}
  revived: {image: $IMAGE, restart: always}
  plain: {image: $IMAGE}
  once: {image: $IMAGE, command: [sh, -c, 'echo ran >>/data/runs'], volumes: ['data:/data']}
volumes: {data: }
"""
SIDECAR = """
services:
  vpn: {image: $IMAGE, hostname: tunnel, command: [sh, -c, 'trap exit TERM; sleep 999 & wait'], ports: ['8096:80']}
  app: {image: $IMAGE, network_mode: 'service:vpn'}
  other: {image: $IMAGE, hostname: other}
"""


def published_ports(engine: Engine) -> None:
    seen, site = engine.seen, engine.project('ports', PORTS)
    (site.directory / 'site/nginx.conf').write_text(NGINX)
    site.do('up -d')
    eventually(lambda: fetch('http://127.0.0.1:8092'), '.')
    names = {
        site.inside('web', 'ip route | grep default | cut -d" " -f3'): 'the gateway',
        site.inside('other', 'hostname -i'): 'the caller',
    }
    for name, address in {
        'a client by IPv4': fetch('http://192.0.2.1:8092', outside=True),
        'a client by IPv6': fetch('http://[2001:db8::1]:8092', outside=True),
        'a client on loopback': fetch('http://127.0.0.1:8092'),
        'a client on the machine': fetch('http://192.0.2.1:8092'),
        'the end of a range': fetch('http://192.0.2.1:9120', outside=True),
        'a port at one address': fetch('http://127.0.0.1:8093') + fetch('http://192.0.2.1:8093', outside=True),
        'the same port at a second address': fetch('http://127.0.0.2:8093'),
        'a container by name': site.inside('other', 'wget -qO- web'),
        'a container at its own port': site.inside('web', 'wget -qO- 192.0.2.1:8092'),
        "A container at another's published port": site.inside('other', 'wget -qO- 192.0.2.1:8092'),
    }.items():
        seen[name] = names.get(address, address)
    seen['A datagram from a container to a published port'] = site.inside('web', 'resolve 192.0.2.1 7777')
    site.do('down')


def shared_network(engine: Engine) -> None:
    seen, site = engine.seen, engine.project('side', SIDECAR)
    site.do('up -d')
    seen["a sidecar at its owner's port"] = eventually(lambda: fetch('http://192.0.2.1:8096', outside=True), 'tunnel')
    seen["a sidecar by its owner's name"] = site.inside('other', 'wget -qO- vpn')
    seen['a sidecar by its own name'] = site.inside('other', 'resolve app')
    seen["a sidecar's neighbor"] = site.inside('app', 'wget -qO- other')
    site.inside('vpn', 'echo "# changed" >>/etc/resolv.conf')
    seen["a sidecar's name servers"] = site.inside('app', 'tail -1 /etc/resolv.conf')
    site.do('restart vpn')
    seen['a sidecar after the restart of its owner'] = eventually(lambda: fetch('http://127.0.0.1:8096'), 'tunnel')
    site.do('stop vpn')
    seen['a sidecar without its owner'] = site.states() + site.inside('app', 'ip -o route')
    site.do('down')


def reboot(engine: Engine) -> None:
    seen, site = engine.seen, engine.project('boot', POLICIES)
    site.do('up -d')
    site.inside('always', 'touch /data/f /scratch/f /tmp/f')
    site.do('stop stopped revived')
    engine.reboot()
    seen['a port after a reboot'] = eventually(lambda: fetch('http://192.0.2.1:8095', outside=True), 'back')
    eventually(site.states, 'unless:running')
    time.sleep(3)  # the others would have started
    states = {row['Service']: row['State'] for row in map(json.loads, site('ps -a --format json').splitlines())}
    seen['files after a reboot'] = site.inside('always', 'ls /data/f /scratch/f /tmp/f; cat /data/runs')
    seen['services after a reboot'] = ' '.join(states[name] for name in ('always', 'unless', 'stopped', 'once'))
    seen['A stopped service with `restart: always` after a reboot'] = states['revived']
    seen['a running service without `restart` after a reboot'] = states['plain']
    site.do('down -v')


PARTS = (published_ports, shared_network, reboot)
