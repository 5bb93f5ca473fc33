"""Faults of whole machines make a real Prometheus fire, which finds its targets by itself."""
import json
import sys
import time
from typing import Any

from machines import faults, prometheus, sandbox
from machines.checks import demand, eventually
from machines.manual import apps

ROUTE = {'apiVersion': 'gateway.networking.k8s.io/v1', 'kind': 'HTTPRoute',
         'metadata': {'name': 'site', 'namespace': 'shop'},
         'spec': {'parentRefs': [{'name': 'default'}], 'hostnames': ['shop.example.com'],
                  'rules': [{'backendRefs': [{'name': 'gone', 'port': 80}]}]}}


def test(rig: Any, check: Any) -> None:
    def fires(*codes: str) -> None:
        for code in codes:
            check(f'{code} fires', eventually,
                  lambda: demand(code in monitor.alerts(600), f'only {monitor.alerts()} fire'), 90, 2)

    def has(expression: str) -> None:
        eventually(lambda: demand(monitor.query(expression), f'down: {monitor.query("up == 0")}'), 90, 2)

    def everywhere(command: str) -> None:
        for node in rig.nodes:
            node.shell(command)

    def teams_see_their_own() -> None:
        for kind in 'conditions', 'routes', 'apps', 'volumes':
            demand('shop' in rig.synod(f'get {kind}', user='ann'), f'ann sees no {kind}')
            demand('shop' not in rig.synod(f'get {kind} -o json', user='pia'), f'pia sees the {kind} of ann')
        demand('shop/' not in rig.synod('status -o json', user='pia') + rig.synod('events', user='pia'), 'pia sees it')

    def status_names_the_quorum() -> None:
        said = rig.synod('status', code=3, timeout=120)
        demand('no quorum' in said and rig[3].address in said, said)
        if 'cluster recover' not in said:  # a survivor that was the leader restarts, and cannot check a login
            demand('run synod status as root' in said, said)
            demand('cluster recover' in (said := rig[2].shell('synod status', code=3)), said)

    def a_change_fails_promptly() -> None:
        began = time.monotonic()
        out = rig.laptop.attempt('synod rights grant ann see /pay')
        demand('no quorum' in out.stderr and time.monotonic() - began < 35, out.stderr)

    def local_logs_are_read() -> None:
        out = rig[2].attempt('synod logs box --tail 1')
        demand(set(out.stdout.split()) == {'second'} and 'on this machine' in out.stderr, out)

    rig.up()
    rig.synod('ingress enable')
    rig.apply(apps.WEB, {**apps.DATABASE, 'constraints': [['hostname', 'CLUSTER', 'h1']]},
              {'id': '/box', 'cmd': 'echo first; echo second; sleep 5400', 'instances': 3,
               'networks': [{'mode': 'container/bridge'}],
               'container': {'type': 'DOCKER', 'docker': {'image': 'busybox'}}})
    apps.web_answers(rig[2])
    monitor = prometheus.Prometheus(rig)
    check('all five kinds of servers are scraped', has, 'sum(up) == 15 and sum(synod_serving) == 3')
    check('with the requests of the ingress', has, 'synod_requests_total{job="synod-ingress",to="/shop/web"}')
    check('nothing critical fires', has, 'absent(ALERTS{severity="critical"})')
    rig.laptop.write('/srv/route.json', json.dumps(ROUTE))
    rig.synod('apply /srv/route.json')
    rig.laptop.write('/srv/pair.json', json.dumps({
        'id': '/pair', 'cmd': 'sleep 5400', 'cpus': 0.01, 'mem': 32,
        'primaryCheck': {'protocol': 'COMMAND', 'command': {'value': 'false'}}}))
    rig.synod('apply --detach /srv/pair.json')
    faults.close(rig, 'all', '80,31000-32000')
    rig[3].shell("nft 'add table inet t; add chain inet t c { type filter hook input priority -9; }; "
                 "add rule inet t c iifname != lo meta l4proto udp drop'")
    faults.fill(rig, 'h2', '93')
    fires('RouteBackendMissing', 'IngressBlocked', 'PortBlocked', 'OverlayBroken', 'DiskLow', 'NoPrimary')
    check('teams see only their own', teams_see_their_own)
    print(rig.synod('status'))
    faults.repair(rig)
    everywhere('systemctl kill --signal=STOP synod-ingress')
    fires('IngressDown', 'IngressDegraded')
    everywhere('systemctl kill --signal=CONT synod-ingress')
    faults.power_cut(rig, 'h1')
    fires('MasterDown', 'VolumeUnavailable', 'SynodAppDown')
    check('the agents are scraped through the next leader', has, 'sum(max by (instance) (up{job="synod-agent"})) == 2')
    check('logs names the lost node', lambda: demand('h1' in rig.laptop.attempt('synod logs shop/db').stderr, 'no'))
    faults.power_cut(rig, 'h3')
    check('a change fails promptly', a_change_fails_promptly)
    check('local logs are read', local_logs_are_read)
    check('status on a laptop names the lost quorum', status_names_the_quorum)
    check('SynodNoLeadingMaster fires', has, 'ALERTS{alertname="SynodNoLeadingMaster"}')


sys.exit(sandbox.main(test) if prometheus.download() else sandbox.SKIPPED)
