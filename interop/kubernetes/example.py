#!/usr/bin/env python3
"""examples/kubernetes: the control plane runs as apps of the cluster that stores its state."""
import json
import os
import ssl
import subprocess
import sys
import tempfile
import time
import urllib.request

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), '../..')
sys.path.append(os.path.join(ROOT, 'test/system'))
from etcd_servers import eventually  # noqa: E402
from ports import free_base_port  # noqa: E402


def elected(directory: str, port: int) -> bool:
    """Whether the controller manager and the scheduler have each taken their Lease."""
    time.sleep(0.5)
    with open(f'{directory}/tokens') as f:
        headers = {'Authorization': 'Bearer ' + f.read().partition(',')[0]}
    url = f'https://127.0.0.1:{port}/apis/coordination.k8s.io/v1/namespaces/kube-system/leases'
    try:
        with urllib.request.urlopen(urllib.request.Request(url, headers=headers), timeout=10,
                                    context=ssl.create_default_context(cafile=f'{directory}/server.crt')) as answer:
            names = {lease['metadata']['name'] for lease in json.load(answer)['items']}
    except OSError:
        return False
    return names >= {'kube-controller-manager', 'kube-scheduler'}


def main() -> None:
    with tempfile.TemporaryDirectory(prefix='synod_kubernetes_') as directory:
        def synod(*words: str) -> None:
            subprocess.run([os.environ['SYNOD'], *words, '--dir', f'{directory}/cluster'], check=True, timeout=300,
                           stdout=subprocess.DEVNULL)
        port = free_base_port()
        try:
            synod('up', '--detach', '--base-port', str(free_base_port()),
                  '--masters', '1', '--agents', '1', '--services', '1')
            with open(f'{directory}/cluster/cluster.json') as f:
                urls = ','.join(process['etcd'] for process in json.load(f)['processes'] if 'etcd' in process)
            subprocess.run([f'{ROOT}/examples/kubernetes/prepare', f'{directory}/kubernetes', urls, str(port)],
                           check=True, stdout=subprocess.DEVNULL,
                           env={'PATH': os.environ['KUBERNETES'] + ':' + os.environ['PATH']})
            synod('apply', f'{directory}/kubernetes/control-plane.yaml')
            eventually('the control plane works', lambda: elected(f'{directory}/kubernetes', port), 120)
        finally:
            synod('down')


if __name__ == '__main__':
    main()
