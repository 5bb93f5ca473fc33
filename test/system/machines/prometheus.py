"""A Prometheus outside the cluster, with the package's rules and the discovery of docs/monitoring.md."""
import http.client
import json
import os
import re
import subprocess
import urllib.parse
from typing import Any

from cluster import Failed

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../..')
PROGRAM = os.environ.get('SYNOD_PROMETHEUS', f'{ROOT}/build/prometheus') + '/usr/bin/prometheus'
PORT = 9090  # in the rig's own network namespace


def download() -> bool:
    """Before the rig starts, which has no way out."""
    return subprocess.run([f'{ROOT}/interop/prometheus/run', 'download'], check=False).returncode == 0


class Prometheus:
    """Its rules fire at once: promtool's tests cover their `for`. It ends with the rig's process namespace."""

    def __init__(self, rig: Any, seconds: int = 3):
        token = re.findall(r'synod_\S+', rig.laptop.shell(
            'synod acl grant prometheus see /; synod token new prometheus'))[0]
        access = {'tls_config': {'ca_file': f'{rig.laptop.root}/etc/authority.pem'},
                  'authorization': {'type': 'Bearer', 'credentials': token}}
        rules = rig.laptop.read('/usr/share/synod/monitoring/alerts.yml')
        rig.laptop.write('/srv/alerts.yml', re.sub(r'(?m)^ +for: .*$', '', rules))
        rig.laptop.write('/srv/prometheus.yml', json.dumps({
            'global': {'scrape_interval': f'{seconds}s', 'evaluation_interval': f'{seconds}s'},
            'rule_files': ['alerts.yml'],
            'scrape_configs': [{'job_name': 'synod', 'scheme': 'https', **access, 'http_sd_configs': [
                {'url': f'https://{node.address}:5050/synod/v1/monitoring/targets', 'refresh_interval': '5s', **access}
                for node in rig.nodes]}]}))
        subprocess.Popen([PROGRAM, '--config.file=prometheus.yml', f'--storage.tsdb.path={rig.directory}/prometheus',
                          f'--web.listen-address=127.0.0.1:{PORT}'], cwd=f'{rig.laptop.root}/srv',
                         stderr=subprocess.DEVNULL)

    def query(self, expression: str) -> list[dict[str, str]]:
        """The labels of each series."""
        try:
            connection = http.client.HTTPConnection('127.0.0.1', PORT, timeout=20)
            connection.request('GET', '/api/v1/query?' + urllib.parse.urlencode({'query': expression}))
            return [one['metric'] for one in json.load(connection.getresponse())['data']['result']]
        except (OSError, ValueError) as error:
            raise Failed(f'Prometheus: {error}') from None

    def alerts(self, seconds: int = 0) -> set[str]:
        """Codes of conditions, and names of other alerts, that fire or did within that time."""
        return {one.get('code', one['alertname'])
                for one in self.query(f'max_over_time(ALERTS[{seconds}s])' if seconds else 'ALERTS')}
