#!/usr/bin/env python3
"""An executor of a framework's own that takes groups: it ends each task at once, and says which came together."""
import base64
import http.client
import json
import os
import uuid


def post(connection, call):
    call = {**call, 'executor_id': {'value': os.environ['MESOS_EXECUTOR_ID']},
            'framework_id': {'value': os.environ['MESOS_FRAMEWORK_ID']}}
    headers = {'Content-Type': 'application/json', 'Accept': 'application/json'}
    token = os.environ.get('MESOS_EXECUTOR_AUTHENTICATION_TOKEN')
    if token:
        headers['Authorization'] = f'Bearer {token}'
    connection.request('POST', '/api/v1/executor', json.dumps(call), headers)
    return connection.getresponse()


def events(stream):
    while line := stream.readline():
        yield json.loads(stream.read(int(line)))


def main():
    agent = os.environ['MESOS_AGENT_ENDPOINT']
    stream = post(http.client.HTTPConnection(agent), {'type': 'SUBSCRIBE', 'subscribe': {}})
    for event in events(stream):
        if event['type'] != 'LAUNCH_GROUP':
            continue
        names = [task['task_id']['value'] for task in event['launch_group']['task_group']['tasks']]
        for name in names:
            said = post(http.client.HTTPConnection(agent), {'type': 'UPDATE', 'update': {'status': {
                'task_id': {'value': name}, 'state': 'TASK_FINISHED', 'source': 'SOURCE_EXECUTOR',
                'message': 'with ' + ' '.join(names), 'uuid': base64.b64encode(uuid.uuid4().bytes).decode()}}})
            said.read()


if __name__ == '__main__':
    main()
