#!/usr/bin/env python3
"""Airflow's Mesos executor runs its tasks in containers of an image, with volumes, a URI and docker's parameters."""
import json
import logging
import os
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, os.path.join(HERE, '..'), os.path.join(HERE, '../mesos-framework')]
import airflow_core  # noqa: E402
from ensemble import Coordinators, Failed  # noqa: E402  (it also knows the way to test/system)
from image_registry import Image, shell_files  # noqa: E402
from resource_manager import ResourceManager, get, wait_for  # noqa: E402
from text_server import TextServer  # noqa: E402

DAG = b'the text of a dag\n'


def output(manager, name):
    status, text = get(manager.agents[0], f'/synod/v1/logs?task={name}&stream=stdout&offset=0&length=1000')
    if status != 200:
        raise Failed(f'the output of {name}: {status} {text}')
    return json.loads(text)['data']


def settings_for(manager, url):
    layout = os.path.join(manager.directory, 'layout')
    Image({'Cmd': ['/bin/sh']}, [shell_files('cat', 'sleep')]).write_layout(layout)
    return {'MASTER': wait_for('a leading master', manager.leader), 'FRAMEWORK_NAME': 'Airflow',
            'DOCKER_IMAGE_SLAVE': layout, 'DOCKER_VOLUME_DRIVER': 'local', 'DOCKER_VOLUME_DAG_NAME': 'airflow_dags',
            'DOCKER_VOLUME_DAG_CONTAINER_PATH': '/dags', 'DOCKER_VOLUME_LOGS_NAME': 'airflow_logs',
            'DOCKER_VOLUME_LOGS_CONTAINER_PATH': '/logs', 'DOCKER_SOCK': os.path.join(manager.directory, 'docker.sock'),
            'DOCKER_USER_GROUP_ID': '0', 'MESOS_FETCH_URI': url, 'TASK_CPU': '0.1',
            'TASK_MEMORY': '64', 'TASK_DISK': '10', 'MESOS_ATTRIBUTES': '[]'}


def run(manager, url):
    airflow_core.install(settings_for(manager, url))
    from avmesos_airflow_provider.executors.mesos_executor import MesosExecutor
    executor = MesosExecutor()
    tasks = {'first': 'cat /mnt/mesos/sandbox/dag.py; echo from the first >/logs/told',
             'second': 'cat /logs/told; echo $AIRFLOW__CORE__DAGS_FOLDER', 'broken': 'exit 3'}
    keys = {name: airflow_core.TaskInstanceKey('dag', name, 'run', 1) for name in tasks}
    for name, command in tasks.items():
        executor.execute_async(keys[name], [command, ';', 'exit', '$?'] if name != 'broken' else [command, ''],
                               executor_config={'dag_filename': 'dag.py', 'mem_limit': '64m', 'cpus': 0.1, 'disk': 10,
                                                'airflow_task_id': name})
    executor.start()

    def ended():
        executor.sync()
        return {name: executor.ended.get(key) for name, key in keys.items()}
    wanted = {'first': 'success', 'second': 'success', 'broken': 'failed'}
    try:
        wait_for('the ends of all tasks', lambda: ended() == wanted)
    except Failed as failure:
        raise Failed(f'{failure}: {ended()}') from failure
    for name, text in (('first', DAG.decode()), ('second', 'from the first\n/mnt/mesos/sandbox\n')):
        if output(manager, name) != text:
            raise Failed(f'{name} wrote {output(manager, name)!r}, not {text!r}')
    logging.disable()  # its thread tries to come back for ever
    executor.driver.driver.tearDown()
    print('   two tasks finished and one failed; they shared a volume and read their dag by its URI')


def main():
    server = TextServer(DAG)
    code = 0
    try:
        with Coordinators(1) as servers, ResourceManager(servers.addresses, masters=1, agents=1) as manager:
            run(manager, server.url)
    except Failed as failure:
        print(f'airflow: {failure}', file=sys.stderr)
        code = 1
    sys.stdout.flush()
    os._exit(code)  # the executor's threads never end


if __name__ == '__main__':
    main()
