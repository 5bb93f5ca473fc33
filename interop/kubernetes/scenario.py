#!/usr/bin/env python3
"""Two API servers, a controller manager and a scheduler on three coordinators, by mutual TLS as kubeadm sets it up.

A Deployment is rolled and a client writes ConfigMaps while the leading coordinator is killed every 6 s. No write may be
lost or repeated. None may fail, except one whose connection died with the killed process: no server can answer that."""
import concurrent.futures
import http.client
import json
import os
import subprocess
import sys
import threading
import time
from typing import Any, Optional

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../test/system'))
from etcd_servers import EtcdServers, eventually, prefix, unb64  # noqa: E402
from ports import free_base_port  # noqa: E402

KILLS = 6
REPLICAS = 10
DEPLOYMENT = '/apis/apps/v1/namespaces/default/deployments'
PODS = '/api/v1/namespaces/default/pods'


class ControlPlane:
    def __init__(self, servers: EtcdServers):
        self.servers = servers
        base = free_base_port()
        self.ports = [base, base + 1]
        self.processes: list[subprocess.Popen[bytes]] = []
        self.tls = servers.certificates.context(None)

    def write(self, name: str, text: str) -> str:
        with open(f'{self.servers.directory}/{name}', 'w') as f:
            f.write(text)
        return f.name

    def launch(self, program: str, *flags: str) -> None:
        with open(f'{self.servers.directory}/{program}{len(self.processes)}.log', 'wb') as log:
            self.processes.append(subprocess.Popen(
                [f'{os.environ["KUBERNETES"]}/{program}', '--bind-address=127.0.0.1', *flags], stdout=log, stderr=log))

    def start(self) -> None:
        servers = self.servers
        certificate, key = servers.certificates.issue('apiserver')
        tokens = self.write('tokens', 'secret,admin,1,system:masters\n')
        for i, port in enumerate(self.ports):
            self.launch(
                'kube-apiserver', f'--etcd-servers={",".join(servers.urls)}', '--etcd-compaction-interval=10s',
                f'--etcd-cafile={servers.certificates.authority}', f'--etcd-certfile={servers.client[0]}',
                f'--etcd-keyfile={servers.client[1]}', f'--secure-port={port}', f'--cert-dir={servers.directory}',
                f'--advertise-address=192.0.2.{i + 1}',  # only written down; it must not be loopback
                f'--tls-cert-file={certificate}', f'--tls-private-key-file={key}', f'--token-auth-file={tokens}',
                '--authorization-mode=RBAC', '--service-cluster-ip-range=10.96.0.0/16', '--service-account-issuer=x',
                f'--service-account-key-file={certificate}', f'--service-account-signing-key-file={key}',
                '--disable-admission-plugins=ServiceAccount,TaintNodesByCondition', '--event-ttl=15s')
        for i in range(2):
            eventually('the API server is ready', lambda: self.ask('GET', '/readyz', server=i)[0] == 200
                       or time.sleep(0.5), 240)
        kubeconfig = '--kubeconfig=' + self.write('kubeconfig', json.dumps({
            'apiVersion': 'v1', 'kind': 'Config', 'current-context': 'x',
            'contexts': [{'name': 'x', 'context': {'cluster': 'x', 'user': 'x'}}],
            'users': [{'name': 'x', 'user': {'token': 'secret'}}],
            'clusters': [{'name': 'x', 'cluster': {'server': f'https://127.0.0.1:{self.ports[1]}',
                                                   'certificate-authority': servers.certificates.authority}}]}))
        self.launch('kube-controller-manager', kubeconfig, '--secure-port=0', '--node-monitor-grace-period=10m',
                    f'--flex-volume-plugin-dir={servers.directory}/volumes')
        self.launch('kube-scheduler', kubeconfig, '--secure-port=0')

    def end(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()

    def ask(self, method: str, path: str, body: Optional[Any] = None, server: int = 0) -> tuple[int, Any]:
        connection = http.client.HTTPSConnection('127.0.0.1', self.ports[server], timeout=60, context=self.tls)
        kind = 'application/strategic-merge-patch+json' if method == 'PATCH' else 'application/json'
        try:
            connection.request(method, path, body and json.dumps(body),
                               {'Authorization': 'Bearer secret', 'Content-Type': kind})
            response = connection.getresponse()
            text = response.read()
        except OSError as error:
            return 0, str(error)
        finally:
            connection.close()
        return response.status, json.loads(text) if text.startswith(b'{') else text

    def play_kubelet(self) -> None:
        """Bound pods run, and terminating ones go."""
        status, pods = self.ask('GET', PODS)
        for pod in pods['items'] if status == 200 else []:
            path = f'{PODS}/{pod["metadata"]["name"]}'
            if 'deletionTimestamp' in pod['metadata']:
                self.ask('DELETE', path + '?gracePeriodSeconds=0')
            elif pod['spec'].get('nodeName') and pod['status']['phase'] != 'Running':
                self.ask('PATCH', path + '/status',
                         {'status': {'phase': 'Running', 'conditions': [{'type': 'Ready', 'status': 'True'}]}})

    def roll(self, version: int) -> None:
        change = {'spec': {'template': {'spec': {'containers': [{'name': 'web', 'image': f'web:{version}'}]}}}}
        eventually('the change is stored', lambda: self.ask('PATCH', DEPLOYMENT + '/web', change)[0] == 200)

        def rolled() -> bool:
            time.sleep(0.3)
            self.play_kubelet()
            status, pods = self.ask('GET', PODS, server=1)
            return status == 200 and [(pod['spec']['containers'][0]['image'], pod['status']['phase'])
                                      for pod in pods['items']] == [(f'web:{version}', 'Running')] * REPLICAS
        eventually(f'version {version} runs', rolled, 180)


def create_objects(plane: ControlPlane) -> None:
    room = {'cpu': '8', 'memory': '8Gi', 'pods': '100'}
    node = {'metadata': {'name': 'node'},
            'status': {'capacity': room, 'allocatable': room, 'conditions': [{'type': 'Ready', 'status': 'True'}]}}
    labels = {'app': 'web'}
    deployment = {'metadata': {'name': 'web'}, 'spec': {
        'replicas': REPLICAS, 'selector': {'matchLabels': labels},
        'template': {'metadata': {'labels': labels}, 'spec': {'containers': [{'name': 'web', 'image': 'web:0'}]}}}}
    for path, body in (('/api/v1/nodes', node), (DEPLOYMENT, deployment)):
        status, answer = plane.ask('POST', path, body)
        assert status == 201, answer


def run(servers: EtcdServers, plane: ControlPlane) -> None:
    create_objects(plane)
    plane.roll(0)
    over = threading.Event()
    kills: list[tuple[float, float]] = []
    writes: list[tuple[str, float, float, int, Any]] = []

    def kill() -> None:
        try:
            while len(kills) < KILLS and not over.wait(6):
                leader, began = servers.leader(), time.monotonic()
                servers.kill(leader)
                kills.append((began, time.monotonic()))
                servers.leader()
                servers.relaunch(leader)
        finally:
            over.set()

    def write() -> None:
        while not over.wait(0.02):
            name, began = f'write-{len(writes)}', time.monotonic()
            status, answer = plane.ask('POST', '/api/v1/namespaces/default/configmaps', {'metadata': {'name': name}},
                                       server=len(writes) % 2)
            writes.append((name, began, time.monotonic(), status, answer))
    rolls = 0
    with concurrent.futures.ThreadPoolExecutor() as pool:
        work = [pool.submit(kill), pool.submit(write)]
        try:
            while not over.is_set():
                rolls += 1
                plane.roll(rolls)
        finally:
            over.set()
        for one in work:
            one.result()
    servers.wait()
    assert all(process.poll() is None for process in plane.processes), 'a part of the control plane has ended'
    stored = {unb64(kv['key']).rpartition('/')[2]: kv['version'] for kv in servers.gateway(0).call(
        'kv/range', **prefix('/registry/configmaps/default/write-'), keys_only=True)['kvs']}
    failed = [one for one in writes if one[3] != 201]
    for name, began, ended, status, answer in failed:
        assert status >= 500 and any(began <= dead and ended >= killed for killed, dead in kills), (name, answer)
    assert all(stored.get(one[0]) == '1' for one in writes if one[3] == 201), 'a write was lost or repeated'
    assert len({servers.gateway(i).call('maintenance/hashkv', revision=revision)['hash']
                for revision in [servers.gateway(0).put('end', '')] for i in range(3)}) == 1
    print(f'   {len(kills)} leaders killed, {rolls} rollouts, {len(writes)} writes, the slowest '
          f'{max(one[2] - one[1] for one in writes) * 1000:.0f} ms; {len(failed)} cut off with the killed process')


def main() -> None:
    with EtcdServers(os.environ['SYNOD'], 3, secure=True) as servers:
        plane = ControlPlane(servers)
        try:
            plane.start()
            run(servers, plane)
        finally:
            plane.end()


if __name__ == '__main__':
    main()
