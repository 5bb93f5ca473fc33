"""docs/load-balancers.md. Traefik is not in Debian; interop/edge runs that section."""
import json

import yaml

from machines.checks import demand, eventually
from machines.clients import ZooKeeper
from machines.manual import apps

HAPROXY = '''defaults
    mode http
    timeout connect 2s
    timeout client 10s
    timeout server 10s
frontend front
    bind :8001
    default_backend web
'''


def start_balancers(node, page):
    node.write('/etc/haproxy/haproxy.cfg', HAPROXY + page.block('text', 'server-template'))
    node.write('/etc/nginx/sites-available/default',
               f'server {{ listen 8002; location / {{ {page.block("text", "proxy_pass")} }} }}')
    node.shell('systemctl start haproxy nginx')


def prometheus_targets(rig, page):
    config, = yaml.safe_load(page.block('yaml', 'http_sd_configs'))['http_sd_configs']
    flags = f'--cacert {config["tls_config"]["ca_file"]}' if 'tls_config' in config else ''
    if 'authorization' in config:
        demand(config['authorization'].get('type') == 'Bearer', "Prometheus' discovery has no default type")
        flags += f' --oauth2-bearer "$(cat {config["authorization"]["credentials_file"]})"'
    url = config['url'].replace('SCHEDULER', rig[1].address)
    return [one for group in json.loads(rig.laptop.shell(f'curl -sSf {flags} {url}')) for one in group['targets']]


def consul_instances(rig):
    listed = rig.laptop.shell('curl -sSf --cacert authority.pem -H "X-Consul-Token: $(cat synod.token)" '
                              f'https://{rig[1].address}:8080/v1/health/service/web.shop?passing')
    return ['{Address}:{Port}'.format(**one['Service']) for one in json.loads(listed)]


def all_follow_the_instances(rig, page, check):
    rig.up(control=1, workers=2)
    rig.laptop.shell(f'cp /etc/authority.pem .; echo {rig.tokens["admin"]} >synod.token')
    rig.apply({**apps.WEB, 'labels': dict([page.command('discovery.zookeeper=/services').split('=')])}, user='ann')
    zookeeper = ZooKeeper(rig)
    start_balancers(rig[2], page)

    def answers(port):
        return rig[2].shell(f'curl -sSf --fail-early -m 3 -w "\\n" "127.0.0.1:{port}/[1-30]"').split()

    def has(find, kind):
        addresses = {str(node): node.address for node in rig.nodes if node.is_on()}
        tasks = [task for task in rig.ask('ps')['apps'][0]['tasks'] if task['ready'] and task['agent'] in addresses]
        wanted = {task['task_id'] if kind != 'address' else f'{addresses[task["agent"]]}:{task["ports"][0]}'
                  for task in tasks if kind != 'id in the zone' or task['agent'] == 'h2'}
        found = set(find())
        demand(len(tasks) == 3 and found == wanted, f'it has {found}, not {wanted}')

    sources = {
        'HAProxy': (lambda: answers(8001), 'id'),
        'nginx': (lambda: answers(8002), 'id in the zone'),  # as a virtual IP prefers
        'ZooKeeper': (lambda: zookeeper.call('get_children', '/services/web.shop'), 'id'),
        'Prometheus': (lambda: prometheus_targets(rig, page), 'address'),
        "Consul's API": (lambda: consul_instances(rig), 'address')}
    for name, source in sources.items():
        check(f'{name} has the instances', eventually, lambda: has(*source), 40)
    rig.laptop.shell(f'curl -s -o /dev/null -w "%{{http_code}}" --cacert authority.pem https://{rig[1].address}:8080'
                     '/v1/catalog/services -H "X-Consul-Token: $(tr A-Z B-ZA <synod.token)" | grep 401')
    check("Consul's API takes the token as a parameter", rig.laptop.shell, 'curl -sSf --cacert authority.pem '
          f'https://{rig[1].address}:8080/v1/catalog/services?token=$(cat synod.token)')
    rig[3].lose_power()
    for name, source in sources.items():
        check(f'{name} has them after the loss of a node', eventually, lambda: has(*source), 90)


PARTS = all_follow_the_instances,
