"""docs/spark-on-mesos.md as printed. Between two stages, the leading master's node loses power with its results."""
import concurrent.futures
import os
import pathlib
import shutil
import sys

from java_image import HOME, all_run_java, java_files
from machines import sandbox
from machines.checks import Checks, demand, eventually
from machines.machine import Machine
from machines.manual.page import Page
from machines.rig import Rig, at_once
from machines.software import SOURCES

SPARK = SOURCES / 'build/interop-jvm'
JAVA = pathlib.Path(os.environ['SYNOD_JAVA17'])
JOB = '''import operator, os, socket, time
from pyspark import SparkContext
spark = SparkContext(appName='sums')
def where(_):
    time.sleep(0.5)
    return socket.gethostname(), os.getuid()
while len(places := set(spark.range(6, numSlices=6).map(where).collect())) < 3:
    pass
sums = spark.range(300000, numSlices=12).map(lambda n: (n % 3, n)).reduceByKey(operator.add, 3)
sums.count()
open('ready', 'w').close()
while not os.path.exists('go'):
    time.sleep(0.2)
print('sums', sorted(sums.collect()), 'users', {user for _, user in places})
'''
# As for a small machine: the rig's nodes share this one.
DEFAULTS = '''spark.executor.cores 1
spark.cores.max 3
spark.executor.memory 512m
spark.executor.extraJavaOptions -XX:TieredStopAtLevel=1 -XX:+UseSerialGC
spark.driver.extraJavaOptions -XX:TieredStopAtLevel=1 -XX:+UseSerialGC
spark.ui.enabled false
'''


def install(machine: Machine) -> None:
    for home, target in (HOME, 'java'), (JAVA, 'java17'):
        for path in java_files(home):
            copy = pathlib.Path(machine.root, 'opt', target, path.relative_to(home))
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(path, copy)
    os.symlink('/opt/java/bin/java', f'{machine.root}/usr/bin/java')
    machine.write('/opt/spark/conf/spark-env.sh', 'JAVA_HOME=/opt/java17\n')
    for source, target in ('deps/bin', 'bin'), ('deps/jars', 'jars'), ('lib', 'python/lib'):
        shutil.copytree(SPARK / source, f'{machine.root}/opt/spark/{target}')
    machine.shell('chmod +x /opt/spark/bin/*')
    machine.write('/opt/spark/conf/spark-defaults.conf', DEFAULTS)


def sums_are_right(rig: Rig, page: Page) -> None:
    rig.laptop.write('/home/ann/job.py', JOB)
    command = f'{page.command("export")}; {page.command("/opt/spark/bin/spark-submit")}'
    log = pathlib.Path(rig.laptop.root, 'home/ann/log')
    with concurrent.futures.ThreadPoolExecutor() as pool:
        job = pool.submit(rig.laptop.attempt, f'{command} >log 2>&1', 'ann', 900)
        eventually(lambda: demand(job.done() or log.with_name('ready').exists(), 'the first stage has not ended'), 910)
        if not job.done():
            all_run_java(17, (pid for node in rig.nodes for pid in node.pids()), 3)
            leader = rig.ask('status')['leader']['master']['address'].partition(':')[0]
            next(node for node in rig.nodes if node.address == leader).lose_power()
            log.with_name('go').touch()
    said = ''.join(line for line in log.read_text().splitlines(True) if not line.startswith('\tat '))
    expected = [(rest, sum(range(rest, 300000, 3))) for rest in range(3)]
    demand(job.result().returncode == 0 and f'sums {expected} users {{7' in said, said[-12000:])
    demand('Resubmitting' in said or 'Lost executor' in said, 'the power cut has cost no executor')


def a_rejection_is_logged(rig: Rig, page: Page) -> None:
    command = f'{page.command("export")}; SPARK_USER=root {page.command("/opt/spark/bin/spark-submit")}'
    rig.laptop.shell(f'{command} >why 2>&1 & '
                     'until grep -s "was rejected: .*the framework names the user root" why; do sleep 1; done; kill $!',
                     'ann', 300)


def test(rig: Rig, check: Checks) -> None:
    page = Page('spark-on-mesos')
    rig.up(control=3)
    at_once(install, [*rig.nodes, rig.laptop])
    check('the sums are right although a node loses power', sums_are_right, rig, page)
    check('Spark logs why its executors are rejected', a_rejection_is_logged, rig, page)
    check('all commands ran', page.is_done)


if __name__ == '__main__':
    sys.exit(sandbox.main(test))
