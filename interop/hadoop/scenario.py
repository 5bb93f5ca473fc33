#!/usr/bin/env python3
"""Applies examples/hadoop/hadoop.yaml as it is, but for its image, which is made of this machine's Java, and
the place of the jars. While the word count runs, every leader is killed."""
import functools
import glob
import json
import os
import pathlib
import signal
import subprocess
import sys
import threading
import time
import typing
import urllib.request

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / 'test/system'), str(ROOT / 'interop')]
from cluster import Cluster, Failed, wait_for, why_no_images  # noqa: E402
from images import SKIPPED, enter_network  # noqa: E402
from java_image import java_image  # noqa: E402
from name_server import deny_all_names  # noqa: E402

COUNTS = 'be\t600000\nnot\t300000\nor\t300000\nto\t600000\n'


def get(url: str) -> typing.Any:
    try:
        with urllib.request.urlopen(url, timeout=5) as answer:
            return json.load(answer)
    except (OSError, ValueError):
        return None


class Hadoop:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster

    def web_addresses(self, app: str) -> dict[str, str]:
        """By task."""
        for scheduler in self.cluster.addresses('services'):
            if found := get(f'http://{scheduler}/v2/apps/hadoop/{app}/tasks'):
                return {task['id']: f'http://127.0.0.1:{task["ports"][-1]}' for task in found['tasks'] if task['ports']}
        return {}

    def both_answer(self, app: str) -> bool:
        answers = [get(f'{web}/jmx?qry=java.lang:type=Threading') for web in self.web_addresses(app).values()]
        return len(answers) == 2 and all(answers)

    def active_name_node(self) -> str | None:
        for task, web in self.web_addresses('namenode').items():
            status = get(f'{web}/jmx?qry=Hadoop:service=NameNode,name=NameNodeStatus')
            if status and status['beans'] and status['beans'][0]['State'] == 'active':
                return task
        return None

    def active_resource_manager(self) -> tuple[str, list[dict[str, typing.Any]]] | None:
        """Its task, and its applications."""
        for task, web in self.web_addresses('resourcemanager').items():
            info = get(f'{web}/ws/v1/cluster/info')
            if info and info['clusterInfo']['haState'] == 'ACTIVE':
                return task, ((get(f'{web}/ws/v1/cluster/apps') or {}).get('apps') or {}).get('app', [])
        return None

    def leaders(self, tasks: list[str]) -> list[int]:
        """The Java processes of these tasks, and those that lead the ensemble and the cluster."""
        pids = []
        for process in glob.glob('/proc/[0-9]*'):
            try:
                environment = pathlib.Path(process, 'environ').read_bytes().decode(errors='replace').split('\0')
                is_java = pathlib.Path(process, 'comm').read_text() == 'java\n'
            except OSError:
                continue
            if is_java and any(f'MESOS_TASK_ID={task}' in environment for task in tasks):
                pids.append(int(os.path.basename(process)))
        if len(pids) != 3:
            raise Failed(f'not a name node, its controller and a resource manager: {pids}')
        members = json.loads(self.cluster.run('ensemble', 'show', 'hadoop/zk', '-o', 'json').stdout)['members']
        member = next(one for one in members if one['role'] == 'leader')
        record, = glob.glob(f'{self.cluster.directory}/{member["agent"]}/members/*/process.json')
        status = self.cluster.status()
        scheduler = next(one['name'] for one in status['schedulers'] if one['leader'])
        return [*pids, json.loads(pathlib.Path(record).read_text())['pid'], status['leader']['master']['pid'],
                next(one['pid'] for one in self.cluster.of_role('services') if one['id'] == scheduler)]


def count_words(cluster: Cluster, apply: subprocess.Popen[bytes]) -> None:
    hadoop = Hadoop(cluster)

    def running() -> tuple[str, str] | None:
        if apply.poll() is not None:
            raise Failed(f'synod apply has ended early, with {apply.returncode}')
        found = hadoop.active_resource_manager()
        return (found[0], found[1][0]['id']) if found and found[1] and found[1][0]['state'] == 'RUNNING' else None
    manager, job = wait_for('the word count to run', running, timeout=900, interval=0.5)
    name_node = wait_for('the active name node', hadoop.active_name_node)
    for pid in hadoop.leaders([manager, name_node]):
        os.kill(pid, signal.SIGKILL)
    killed = time.monotonic()
    if COUNTS in cluster.run('logs', 'hadoop/wordcount', check=False).stdout:
        raise Failed('the words were counted before the leaders were killed')
    if apply.wait(timeout=600) != 0:
        raise Failed(f'synod apply has failed: {cluster.run("logs", "hadoop/wordcount", check=False).stdout[-3000:]}')
    if COUNTS not in (logs := cluster.run('logs', 'hadoop/wordcount').stdout):
        raise Failed(f'wrong counts: {logs[-1000:]}')
    successor, jobs = wait_for('the next resource manager', hadoop.active_resource_manager, interval=0.5)
    outcome = [(one['id'], one['finalStatus']) for one in jobs]
    if successor == manager or hadoop.active_name_node() in (None, name_node) or outcome != [(job, 'SUCCEEDED')]:
        raise Failed(f'after the failover {successor} knows {outcome}')
    print(f'   the words are counted {time.monotonic() - killed:.0f} s after all leaders were killed')
    for app in ('namenode', 'resourcemanager'):
        wait_for(f'both instances of {app}', functools.partial(hadoop.both_answer, app), timeout=120, interval=1)


def main() -> int:
    enter_network()
    threading.Thread(target=deny_all_names, daemon=True).start()
    cluster = Cluster(os.environ['SYNOD'], agents=3)
    resolver = pathlib.Path(cluster.directory, 'resolv.conf')
    resolver.write_text('nameserver 127.0.0.1\n')
    cluster.in_other_mounts(f'mount --bind {resolver} /etc/resolv.conf')
    with cluster:
        if why_not := why_no_images(cluster.addresses('agent')):
            print(f'interop hadoop: skipped: {why_not}')
            return SKIPPED
        java_image({}).write_layout(cluster.directory + '/image')
        file = pathlib.Path(cluster.directory, 'hadoop.yaml')
        file.write_text((ROOT / 'examples/hadoop/hadoop.yaml').read_text()
                        .replace('eclipse-temurin:25-jre', cluster.directory + '/image')
                        .replace('hostPath: /opt/hadoop', 'hostPath: ' + os.environ['HADOOP_JARS']))
        with subprocess.Popen([cluster.synod, 'apply', '--dir', cluster.directory, file]) as apply:
            try:
                count_words(cluster, apply)
            finally:
                apply.kill()
    return 0


if __name__ == '__main__':
    sys.exit(main())
