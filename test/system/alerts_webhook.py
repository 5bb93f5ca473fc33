"""Outages reach the webhook within two minutes, also those that leave no leading master."""
import json
import sys
import time
from typing import Any

from machines import faults, sandbox, sftp_server
from machines.checks import demand, eventually
from machines.manual import apps
from machines.webhook import Webhook

DAY = 86400
DELAY = 10
WITHIN = 120 - 30 + DELAY  # the default delay is 30 s


def test(rig: Any, check: Any) -> None:
    def fires(code: str, name: str | None = None) -> None:
        check(f'{code} fires', eventually, lambda: webhook.has(code, name), WITHIN)

    def ends(code: str) -> None:
        check(f'{code} ends', eventually, lambda: demand(code not in dict(webhook.now()), webhook.now()), WITHIN)

    def a_wrong_clock_is_named() -> None:
        faults.clock(rig, 'h1', str(-3000 * DAY))
        out = node.attempt('synod status')
        faults.clock(rig, 'h1', '0')
        said = out.stdout + out.stderr
        demand("this machine's clock" in said and 'No master' not in said and 'systemctl' not in said, said)

    rig.up(control=1)
    node, webhook = rig[1], Webhook()
    rig.synod(f'alerts enable {webhook.listen(rig)} --delay {DELAY}s')
    rig.apply({**apps.WEB, 'instances': 1},
              {'id': '/files', 'cmd': 'sleep 5400', 'cpus': 0.01, 'mem': 32, 'labels': {'backup.znodes': '/files'}})
    rig.synod(f'backups enable {sftp_server.serve(rig)}', timeout=240)

    faults.clock(rig, 'laptop', str(45 - DAY))
    rig.laptop.shell('openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -keyout - '
                     '-subj /CN=web -addext subjectAltName=DNS:web.example.com >/root/web.pem')
    faults.clock(rig, 'laptop', '0')
    rig.laptop.shell('synod secret set /shop/ingress-tls/web </root/web.pem')
    # Each of its two codes lasts for less than the delay.
    rig.laptop.write('/srv/loop.json', json.dumps({'id': '/loop', 'cmd': 'sleep 6; exit 7', 'cpus': 0.01, 'mem': 32,
                                                   'backoffSeconds': 3, 'backoffFactor': 1}))
    rig.synod('apply --detach /srv/loop.json')
    fires('CertificateProblem', 'web.example.com')
    fires('AppDown', 'loop')
    fires('BackupMissing', '/files')
    fires('CertificateExpired', 'web.example.com')

    node.shell('systemctl stop synod-ingress')
    rig.laptop.shell('systemctl stop ssh')
    rig.synod('backups now', code=1, timeout=240)
    fires('BackupFailing', '/')
    check('doctor names it', lambda: demand('the backup of the cluster failed' in (
        said := rig.laptop.attempt('synod doctor').stdout), said))
    fires('IngressDown')
    node.shell('systemctl disable synod-ingress')
    ends('IngressDown')

    check('a wrong clock is named', a_wrong_clock_is_named)
    fired = dict(webhook.during(0, time.monotonic()))
    check('the quorum was never in doubt', demand, 'QuorumLost' not in fired, webhook.history)
    node.shell('systemctl stop synod-coordinator; systemctl restart synod-master')
    fires('QuorumLost')
    node.shell('systemctl restart synod-master; systemctl start synod-coordinator')
    ends('QuorumLost')
    check('its end resolves no other alert', webhook.has, 'CertificateExpired')


sys.exit(sandbox.main(test))
