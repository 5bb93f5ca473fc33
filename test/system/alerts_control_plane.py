"""The conditions that alerts_machines.py leaves out make a real Prometheus fire: of the control plane, of backups
and of certificates. With alerts_webhook.py they cause every critical one."""
import os
import re
import sys
from typing import Any

from machines import faults, prometheus, sandbox, sftp_server
from machines.checks import demand, eventually
from machines.manual import apps

DAY = 86400
NODE_FILE = '"$(sed -n s/^SYNOD_TLS=//p /etc/synod/joined.conf)"'


def every_critical_code_is_caused() -> None:
    def read(path: str) -> str:
        with open(os.path.join(prometheus.ROOT, path), encoding='utf-8') as f:
            return f.read()
    codes = re.findall(r'"(\w+)", "\w+", critical', read('src/orchestration/conditions/catalog.cc'))
    tests = [*(f'test/system/{name}.py' for name in ('alerts_machines', 'alerts_webhook', 'replicated_volumes')),
             __file__]
    caused = ' '.join(re.findall(r"fires\(('.*)", ''.join(map(read, tests))))
    demand(codes and not (missing := [code for code in codes if f"{code}'" not in caused]), missing)


def test(rig: Any, check: Any) -> None:
    def fires(code: str, own_rule: str = '', within: int = 90) -> None:
        alert = f'ALERTS{{alertname="{own_rule}"}}' if own_rule else f'ALERTS{{code="{code}"}}'
        both = f'last_over_time({alert}[10m]) and on () last_over_time(synod_condition{{code="{code}"}}[10m])'
        check(f'{code} fires', eventually,
              lambda: demand(monitor.query(both), f'only {monitor.alerts()} fire'), within, 2)

    def configure(*lines: str) -> None:
        node.write('/etc/synod/joined.cfg', settings + ''.join(f'{line}\n' for line in lines))
        node.shell('systemctl restart synod-coordinator')

    check('every critical code is caused', every_critical_code_is_caused)
    rig.up(control=1)
    node = rig[1]
    settings = node.read('/etc/synod/joined.cfg')
    monitor = prometheus.Prometheus(rig, 2)
    rig.apply({**apps.WEB, 'instances': 1})
    eventually(lambda: demand(monitor.query('up == 1'), 'nothing is scraped'))

    rig.synod(f'backups enable {sftp_server.serve(rig)}', timeout=240)
    rig.laptop.shell('systemctl stop ssh')
    rig.synod('backups now', code=1, timeout=240)
    fires('BackupFailing')
    rig.synod('backups disable')

    rig.laptop.shell('openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -keyout - '
                     '-subj /CN=web -addext subjectAltName=DNS:web.example.com '
                     '| synod secret set /shop/ingress-tls/web')

    node.shell("nft 'add table inet t; add chain inet t c { type filter hook input priority -9; }; "
               "add rule inet t c tcp dport 8080 reject with tcp reset'")
    fires('SchedulerUnresponsive')
    node.shell('nft delete table inet t')

    configure('synod.etcd.quota=1M', 'synod.stateLimit=4M', 'enforceQuota=true')
    rig.wait_until_healthy()
    node.attempt('for i in $(seq 15); do synod keys set /k$i $(printf %0100000d 0) || break; done')
    fires('EtcdNoSpace', 'SynodEtcdNoSpace')
    node.attempt('for i in $(seq 60); do synod zk create -c /full/$i $(printf %0100000d 0) || break; done')
    fires('StateFull')
    node.shell('synod zk rm -r /full')

    # A node that cannot replace its certificate, as time passes.
    node.shell(f'mount --bind {NODE_FILE} {NODE_FILE}')
    faults.clock(rig, 'h1', str(25 * DAY))
    node.shell('systemctl restart synod-services synod-agent')
    fires('CertificateExpired')
    fires('CertificateExpiry')
    fires('CertificateRenewal')
    faults.clock(rig, 'h1', str(31 * DAY))
    fires('CertificateClock')
    faults.clock(rig, 'h1', '0')

    as_super = '--auth "digest:$(cat /etc/synod/joined.super)"'
    node.shell(f'synod zk quota /mesos.synod --hard-bytes 1 {as_super}')
    node.attempt('synod drain --keep h1', timeout=10)
    fires('StateNotWritten', 'SynodClusterStateWritesFailing')
    node.shell(f'synod zk quota /mesos.synod --delete {as_super}')

    node.shell('systemctl kill --kill-whom=main --signal=STOP synod-agent')
    fires('NoAgents', within=210)  # when most agents are silent, a master waits two minutes


sys.exit(sandbox.main(test) if prometheus.download() else sandbox.SKIPPED)
