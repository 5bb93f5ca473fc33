"""Features that the teams use after the upgrade, on what the previous release has deployed."""
import contextlib
import json
import subprocess
import tempfile
from collections.abc import Iterator

from mistakes import Trial, make_mistakes, path_with, trials_of
from mistakes_table import CORDON, ROWS
from namespaces import CLIENTS, Switch
from teams import Site, Workload, eventually
from three_machines_clients import demand

COMPOSE = 'DB_PASSWORD=swordfish synod compose --spread --group /shop/company'
SMALL = {'cmd': 'exec sleep 900', 'cpus': 0.01, 'mem': 32}


class Published(Workload):
    """A bridged container on each node, with a published port. It answers with its client's address."""
    PORT = 8090

    def start(self) -> None:
        self.site.desk.write('/root/edge.yaml', json.dumps({
            'name': 'edge', 'configs': {'site': {'content': 'server { return 200 $$remote_addr; }'}},
            'services': {'echo': {
                'image': 'nginx:1.27', 'restart': 'always', 'deploy': {'mode': 'global'},
                'ports': [{'target': 80, 'published': self.PORT, 'mode': 'host'}],
                'configs': [{'source': 'site', 'target': '/etc/nginx/conf.d/default.conf'}]}}}))
        self.site.shell('olga', f'synod acl limit /edge root=yes ports={self.PORT}; synod apply --spread edge.yaml')

    def clients(self) -> set[str]:
        return eventually(lambda: {self.site.get(node, 'published', '/', self.PORT) for node in self.site.nodes})

    def check(self) -> None:
        self.clients()

    def restart(self) -> None:
        self.site.shell('olga', 'synod restart edge')
        demand(self.clients() == {Switch.address(CLIENTS)}, f'it sees {self.clients()}')


def prints(site: Site, user: str, script: str, part: str, code: int = 0) -> None:
    got, text = site.attempt(user, script)
    demand(got == code and part in text, f'{user}$ {script} -> {got}, expected {code} and {part!r}:\n{text[-1500:]}')


def a_directory_is_the_desired_state(site: Site) -> None:
    site.desk.shell('mkdir /root/pay')
    for name in 'kept', 'pruned':
        site.desk.write(f'/root/pay/{name}.json', json.dumps({'id': f'/pay/{name}', **SMALL, 'env': {'OLD': '1'}}))
    site.shell('pia', 'synod apply --prune pay; rm pay/pruned.json')
    site.desk.write('/root/pay/kept.json', json.dumps({'id': '/pay/kept', **SMALL}))
    site.shell('pia', 'synod apply --prune pay; synod plan --prune pay; synod inspect pay/ledger')
    prints(site, 'pia', 'synod inspect pay/pruned', 'pay/pruned', code=1)
    demand('OLD' not in site.shell('pia', 'synod inspect pay/kept; synod delete pay/kept'), 'the variable has stayed')


def compose_verbs_reach_old_containers(site: Site) -> None:
    site.shell('ann', 'printf %s "$SYNOD_TOKEN" >ann.token; HOME=/root/ann synod login --token-file ann.token')
    compose = f'cd /root/company; env -u SYNOD_TOKEN HOME=/root/ann {COMPOSE}'  # the login names the cluster
    for verb, part in (('ps', 'redis'), ('exec -T redis redis-cli ping', 'PONG'), ('logs -t db', 'ready to accept'),
                       ('run -T --no-deps api nc -w 5 redis 6379 -e true; echo reached', 'reached'),
                       ('cp nginx:/etc/nginx/nginx.conf /root/copied; cat /root/copied', 'proxy_pass')):
        demand(part in (text := site.desk.shell(f'exec 2>&1; {compose} {verb}')), f'{verb}: {text}')


def a_team_backs_up_its_old_volumes(site: Site) -> None:
    prints(site, 'ann', 'synod volume backup shop/company/redis own.tar --live; synod volume ls', ' ago')
    demand(site.attempt('pia', 'synod volume backup shop/company/redis other.tar --live')[0] != 0, 'pia may too')


def a_hung_run_is_killed(site: Site) -> None:
    demand(site.attempt('pia', 'synod job run pay.hung --run-timeout 3s -- sleep 900')[0] not in (0, 124), 'it was not')
    prints(site, 'pia', 'synod job history pay.hung; synod job rm pay.hung', 'failed')


def a_priority_needs_a_quota(site: Site) -> None:
    site.desk.write('/root/urgent.json', json.dumps({'id': '/pay/urgent', **SMALL, 'priority': 80}))
    code, text = site.attempt('pia', 'synod apply urgent.json')
    demand(code != 0 and 'priority' in text, text)
    site.shell('olga', 'synod quota /pay priority=80')
    eventually(lambda: site.shell('pia', 'synod apply urgent.json; synod delete pay/urgent'))


def the_loss_of_a_node_is_predicted(site: Site) -> None:
    home = next(node for node in site.nodes if node.rows())
    prints(site, 'olga', f'synod plan --lose {home}', 'shop/db', code=2)


def apps_are_rebalanced(site: Site) -> None:
    site.shell('olga', 'synod rebalance')
    tasks = json.loads(site.shell('olga', 'synod status --output=json'))['tasks']
    agents = {task['agent'] for task in tasks if task['id'].startswith('shop_web') and task['state'] == 'TASK_RUNNING'}
    demand(len(agents) == 2, f'shop/web runs on {agents}')


FEATURES = (a_directory_is_the_desired_state, compose_verbs_reach_old_containers, a_team_backs_up_its_old_volumes,
            a_hung_run_is_killed, a_priority_needs_a_quota, the_loss_of_a_node_is_predicted, apps_are_rebalanced)


@contextlib.contextmanager
def leader_cut_off(site: Site) -> Iterator[None]:
    """The leading app scheduler's node loses the others. The operators still reach all."""
    schedulers = json.loads(site.shell('olga', 'synod status --output=json'))['schedulers']
    address = next(one['address'] for one in schedulers if one['leader'])
    alone = next(node.number for node in site.nodes if address.startswith(node.address + ':'))
    pairs = [(alone, node.number) for node in site.nodes if node.number != alone]
    site.desk.switch.cut(*pairs, *(pair[::-1] for pair in pairs))
    try:
        yield
    finally:
        site.desk.switch.mend()


def operators_make_mistakes(site: Site, auth: str) -> None:
    """From the test's own host, with the desk's program."""
    root = site.desk.root
    with tempfile.TemporaryDirectory() as home:
        environment = {'PATH': path_with(f'{root}/usr/bin/synod', home), 'HOME': home, 'XDG_CONFIG_HOME': home,
                       'SYNOD_MACHINE_DIR': home, 'SYNOD_TLS': f'{root}/root/tls/authority.pem'}
        subprocess.run(['synod', 'login', '--master', site.nodes[0].address], input=site.tokens['olga'], text=True,
                       env=environment, check=True)
        environment |= {'SYNOD_TOKEN': site.tokens['olga'], 'AGENTS': ' '.join(map(str, site.nodes)),
                        'IMAGE': 'busybox:1.36', 'AUTH': f'--auth {auth} --tls {root}/root/tls/client.pem'}
        failures = sum(make_mistakes(trials, lambda: leader_cut_off(site)) for trials in (
            trials_of(ROWS, environment, home), [Trial(CORDON, str(site.nodes[-1]), environment, home)]))
    demand(failures == 0, f'{failures} trials have failed')
