"""docs/hadoop.md as printed. While the words are counted, the active name node's machine loses power for good."""
import concurrent.futures
import json
import shutil
import sys
import time
from typing import Any

from java_image import all_run_java, java_image
from machines import sandbox
from machines.checks import Checks, demand, eventually
from machines.machine import Machine
from machines.manual.page import Page
from machines.rig import Rig, at_once
from machines.software import SOURCES

COUNTS = 'be\t600000\nnot\t300000\nor\t300000\nto\t600000\n'
INSTANCES = {'journal': 3, 'namenode': 2, 'datanode': 3, 'resourcemanager': 2, 'nodemanager': 2}
PATIENCE = 1800  # twenty JVMs share the host


def install(node: Machine) -> None:
    shutil.copytree(SOURCES / 'build/interop-hadoop', f'{node.root}/opt/hadoop')
    node.write('/srv/name_server.py', (SOURCES / 'interop/name_server.py').read_text())
    node.shell('systemd-run python3 /srv/name_server.py')


def places(rig: Rig, app: str) -> list[tuple[Machine, list[int]]]:
    """The node and the ports of each instance that runs."""
    nodes = {str(node): node for node in rig.nodes if node.is_on()}
    return [(nodes[task['agent']], task['ports']) for task in rig.ask(f'ps hadoop/{app}')['tasks']
            if task['state'] == 'TASK_RUNNING' and task['agent'] in nodes]


def name_nodes(rig: Rig) -> dict[str, tuple[Machine, dict[str, Any]]]:
    """By state: the node, and all that the name node reports."""
    found = {}
    for node, ports in places(rig, 'namenode'):
        beans = json.loads(node.shell(f'curl -sSf -m 30 "{node.address}:{ports[-1]}/jmx?qry=Hadoop:*"'))['beans']
        facts = {name: value for bean in beans for name, value in bean.items()}
        found[facts.get('tag.HAState', '')] = node, facts
    demand('active' in found, f'no name node is active: {list(found)}')
    return found


def job_runs(rig: Rig) -> None:
    demand(' map 0% reduce 0%' in (said := rig.synod('logs hadoop/wordcount')), said[-2000:])
    demand(' reduce 100%' not in said, 'the words are counted already')


def subnet_is_unreachable(rig: Rig, subnet: str) -> None:
    address = subnet.replace('.0/24', '.9')
    for node in filter(Machine.is_on, rig.nodes):
        said = node.attempt(f'exec 3<>/dev/tcp/{address}/9866', timeout=3).stderr
        demand('No route to host' in said, f'{node} waits for {address}: {said}')


def is_redundant(rig: Rig) -> None:
    for app, instances in INSTANCES.items():
        nodes = [str(node) for node, _ in places(rig, app)]
        demand(len(set(nodes)) == len(nodes) == instances, f'{app} runs on {nodes}')
        demand((status := rig.ask(f'explain hadoop/{app}')['status'])['state'] == 'Healthy', f'{app}: {status}')
    found = name_nodes(rig)
    demand('standby' in found, 'no name node stands by')
    facts = found['active'][1]
    blocks = [one['numBlocks'] for one in json.loads(facts['LiveNodes']).values()]
    demand(facts['BlocksTotal'] > 3 and blocks == [facts['BlocksTotal']] * 3,
           f'of {facts["BlocksTotal"]} blocks the data nodes have {blocks}')
    demand(facts['NameJournalStatus'].count('Written txid') == 3 and 're-sync' not in
           facts['NameJournalStatus'], facts['NameJournalStatus'])


def writes_with_the_new_journal(rig: Rig, spare: Machine) -> None:
    node = next(node for node, _ in places(rig, 'journal') if node is not spare)
    node.shell('kill -STOP $(pgrep -f "^java .*JournalNode$")')
    said = rig.synod('exec hadoop/datanode.1 -- sh -c \'fs="java org.apache.hadoop.fs.FsShell"; '
                     '$fs -cp /plays/1 /copy && $fs -cat /copy "/words-*/part-*"\' | uniq', timeout=300)
    demand('to be or not to be\n' + COUNTS in said, said[-2000:])


def test(rig: Rig, check: Checks) -> None:
    page = Page('hadoop')
    rig.registry.push('library/eclipse-temurin', '25-jre', java_image({}))
    rig.up(control=4)
    at_once(install, rig.nodes)
    rig.laptop.write('/root/examples/hadoop/hadoop.yaml', (SOURCES / 'examples/hadoop/hadoop.yaml').read_text())
    spare = rig[4]
    rig.synod(f'drain {spare} --keep')  # so that the lost node has had a journal node and a data node
    page.type(rig.laptop, 'synod acl limit')
    applied = concurrent.futures.ThreadPoolExecutor().submit(
        rig.laptop.shell, page.command('synod apply'), timeout=2 * PATIENCE)
    eventually(lambda: applied.done() or job_runs(rig), PATIENCE, 3)
    demand(not applied.done(), applied.done() and f'the apply has ended before the power cut: {applied.result()}')
    check('all run on Java 25', all_run_java, 25, (pid for node in rig.nodes for pid in node.pids()),
          sum(INSTANCES.values()))
    lost = eventually(lambda: name_nodes(rig))['active'][0]
    subnet = lost.shell('ip route show type unreachable').split()[1]
    begin = time.monotonic()
    lost.lose_power()
    eventually(lambda: rig.synod(f'drain {spare} --off'), 180)
    check("the lost node's containers are unreachable", eventually, lambda: subnet_is_unreachable(rig, subnet), 180)
    check('the apply succeeds', applied.result)
    check('the counts are right', eventually,
          lambda: demand(COUNTS in (said := page.type(rig.laptop, 'synod logs')), said[-3000:]))
    check('HDFS regains its redundancy', eventually, lambda: is_redundant(rig), PATIENCE / 2, 5)
    print(f'            {time.monotonic() - begin:.0f} s after the power cut')
    check('HDFS works while another journal node hangs', writes_with_the_new_journal, rig, spare)
    check('all commands ran', page.is_done)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
