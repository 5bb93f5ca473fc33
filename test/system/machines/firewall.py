"""A node's /etc/nftables.conf. It denies by default, and takes the open ports from the tables of production.md."""
import re

from machines.router import ZONES
from machines.software import SOURCES

INGRESS = 80


def rules():
    page = (SOURCES / 'docs/production.md').read_text()
    from_nodes = 'ip saddr { ' + ', '.join(f'{subnet}.0/24' for subnet in ZONES.values()) + ' }'
    accepted = [f'tcp dport {{ {INGRESS}, 443 }}']
    for port, clients in re.findall(r'(?m)^\| ([\d-]+)/tcp \|[^|\n]*\|[^|\n]*\|([^|\n]*)\|[^|\n]*\|$', page):
        required = clients.partition('optionally')[0].lower()
        if re.search('users|clients|load balancers', required):
            accepted.append(f'tcp dport {port}')
        elif re.search('nodes|coordinators|masters', required):
            accepted.append(f'{from_nodes} tcp dport {port}')
    for port in re.findall(r'(?m)^\| ([\d-]+)/udp \|.*(?:VXLAN|All nodes)', page):
        accepted.append(f'{from_nodes} udp dport {port}')
    vrrp = re.search(r'(?m)^\| IP protocol (\d+)', page)[1]
    accepted.append(f'{from_nodes} ip protocol {vrrp}')
    ports = '\n    '.join(f'{rule} accept' for rule in accepted)
    # The rules for containers' interfaces are those of containers.md and service-discovery.md.
    return f'''table inet filter {{
  chain mistakes {{ }}
  chain input {{
    type filter hook input priority 0; policy drop;
    iif lo accept
    jump mistakes
    ct state established,related accept
    iifname "synod*" accept
    {ports}
  }}
  chain forward {{
    type filter hook forward priority 0; policy drop;
    ct state established,related accept
    ct status dnat accept
    iifname "synod*" accept
  }}
}}
'''


def close(machine, ports):
    """Until reopen() or the next boot."""
    machine.shell(f'nft add rule inet filter mistakes tcp dport "{{ {ports} }}" drop')


def reopen(machine):
    machine.shell('nft flush chain inet filter mistakes')
