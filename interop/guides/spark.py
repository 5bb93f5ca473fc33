"""docs/spark.md as printed. Between two stages of a program, the leading master's node loses power for good."""
import concurrent.futures
import json
import os
import pathlib
import shutil
import sys
import sysconfig
import time
from typing import Any

import yaml

from image_registry import with_libraries
from java_image import all_run_java, java_image
from machines import sandbox
from machines.checks import Checks, demand, eventually
from machines.machine import Machine
from machines.manual.page import Page
from machines.rig import Rig
from machines.software import SOURCES

SPARK = SOURCES / 'build/interop-spark'
JOB = yaml.safe_load((SOURCES / 'examples/spark/job.yaml').read_text())
PATIENCE = 600
SUMS = '''import operator, os, time
from pyspark import SparkContext
spark = SparkContext(appName='sums')
def where(_):
    time.sleep(0.5)
    return os.environ['SPARK_LOCAL_HOSTNAME']
while len(set(spark.range(6, numSlices=6).map(where).collect())) < 3:
    pass
sums = spark.range(300000, numSlices=12).map(lambda n: (n % 3, n)).reduceByKey(operator.add, 3)
sums.count()
print('the first stage has ended', flush=True)
while not os.path.exists('/tmp/go'):
    time.sleep(0.2)
print('sums', sorted(sums.collect()))
spark.stop()
'''


def python_files() -> dict[str, str]:
    program, library = (pathlib.Path(path).resolve() for path in (sys.executable, sysconfig.get_path('stdlib')))
    paths = [path for path in library.rglob('*') if path.suffix in ('.py', '.so')
             and path.relative_to(library).parts[0] not in ('site-packages', 'test')]
    needed = [one for path in (program, *paths) if path.suffix != '.py' for one in with_libraries(str(path))]
    files = {os.path.normpath(path): f'file:{path}' for path in (*paths, *needed)}
    return files | {'/usr/bin/python3': f'link:{program}'}


def push_image(rig: Rig) -> None:
    """Laid out like Spark's own, which does not run as root either."""
    files = python_files() | {'/opt/spark/work-dir/': '1234:1235:775'}
    for source, target in ('deps/bin', 'bin'), ('deps/jars', 'jars'), ('lib', 'python/lib'):
        files |= {f'/opt/spark/{target}/{path.name}': f'file:{path}' for path in (SPARK / source).iterdir()
                  if path.is_file()}
    variables = 'SPARK_HOME=/opt/spark', 'JDK_JAVA_OPTIONS=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC'  # for a busy host
    image = java_image(files, variables, User='app', WorkingDir='/opt/spark/work-dir')
    rig.registry.push(*JOB['container']['docker']['image'].split(':'), image)


def masters(rig: Rig) -> dict[str, tuple[Machine, dict[str, Any]]]:
    """By state: the node, and what the master reports."""
    nodes, found = {str(node): node for node in rig.nodes if node.is_on()}, {}
    for task in rig.ask('ps shop/spark/master')['tasks']:
        if task['state'] == 'TASK_RUNNING' and (node := nodes.get(task['agent'])):
            report = json.loads(node.shell(f'curl -sSf -m 30 {node.address}:{task["ports"][0]}/json/'))
            found[report['status']] = node, report
    return found


def leader(rig: Rig, workers: int) -> Machine:
    found = masters(rig)
    demand(set(found) == {'ALIVE', 'STANDBY'}, f'the masters are {list(found)}')
    node, report = found['ALIVE']
    demand(report['aliveworkers'] == workers, f'the workers are {report["workers"]}')
    return node


def logs(rig: Rig) -> str:
    return ''.join(line for line in rig.synod('logs shop/spark-job').splitlines(True) if not line.startswith('\tat '))


def knows_the_program(rig: Rig) -> None:
    found = masters(rig)
    demand('ALIVE' in found, f'the masters are {list(found)}')
    demand([app['name'] for app in found['ALIVE'][1]['activeapps']] == ['sums'], f'{found["ALIVE"][1]}')


def sums_are_right(rig: Rig, check: Checks) -> None:
    lost = eventually(lambda: leader(rig, 3), 120)
    rig.synod(f'drain {lost} --keep')  # so that the driver is elsewhere
    job = JOB | {'files': [JOB['files'][0], {'path': '/job.py', 'content': SUMS}]}
    rig.laptop.write('/home/ann/sums.json', json.dumps(job))
    applied = concurrent.futures.ThreadPoolExecutor().submit(
        rig.synod, 'apply sums.json', user='ann', timeout=2 * PATIENCE)
    eventually(lambda: applied.done() or demand('stage has ended' in (said := logs(rig)), said[-3000:]), PATIENCE, 3)
    demand(not applied.done(), f'the program has ended before the power cut: {logs(rig)[-3000:]}')
    # Two masters, three workers with an executor each, and the driver.
    check('all run on Java 25', all_run_java, 25, (pid for node in rig.nodes for pid in node.pids()), 9)
    begin = time.monotonic()
    lost.lose_power()
    eventually(lambda: knows_the_program(rig), 300, 2)
    print(f'            the other master has the program {time.monotonic() - begin:.0f} s after the power cut')
    rig.synod('exec shop/spark-job -- mkdir /tmp/go')
    applied.result()
    expected = [(rest, sum(range(rest, 300000, 3))) for rest in range(3)]
    demand(f'sums {expected}' in (said := logs(rig)), said[-6000:])
    demand('Lost executor' in said, f'the power cut has cost no executor: {said[-3000:]}')


def words_are_counted(rig: Rig, page: Page) -> None:
    rig.laptop.shell(page.command('synod apply examples/spark/job.yaml'), 'ann', PATIENCE)
    demand(page.block('text', 'be') in (said := rig.laptop.shell(page.command('synod logs'), 'ann')), said[-3000:])


def a_stranger_is_rejected(rig: Rig) -> None:
    job = json.dumps(JOB | {'id': '/pay/spark-job'}).replace('shop/spark-secret', 'pay/guess')
    rig.laptop.write('/home/pia/job.json', job)
    rig.laptop.shell('echo guess | synod secret set /pay/guess; synod apply job.json >/dev/null 2>&1 &', 'pia')
    eventually(lambda: demand('digest response format violation' in (said := rig.synod('logs pay/spark-job')),
                              said[-3000:]), 180, 3)


def test(rig: Rig, check: Checks) -> None:
    page = Page('spark')
    push_image(rig)
    rig.up(control=3)
    shutil.copytree(SOURCES / 'examples/spark', f'{rig.laptop.root}/home/ann/examples/spark')
    rig.laptop.shell(page.command('openssl'), 'ann')
    rig.laptop.shell(page.command('synod apply examples/spark/cluster.yaml'), 'ann', PATIENCE)
    check("the sums are right although the leading master's node loses power", sums_are_right, rig, check)
    check('the new leader runs the word count', words_are_counted, rig, page)
    check('the lost master is replaced', eventually, lambda: leader(rig, 2), 300, 3)
    check("another team's program is rejected", a_stranger_is_rejected, rig)
    check('all commands ran', page.is_done)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
