"""What the apps and the job run: task.py OBSERVER NAME VERSION [SECONDS].

It sends heartbeats to the observer. Over HTTP, /put?VALUE appends durably to data/log, and /all returns that file.
"""
import os
import socket
import sys
import threading
import time

observer, name, version, *seconds = sys.argv[1:]


def answer(path):
    if name == 'db' and path.startswith('/put?'):
        with open('data/log', 'a') as log:
            log.write(f'\n{path[5:]}\n')
        for flushed in ('data/log', 'data'):
            descriptor = os.open(flushed, os.O_RDONLY)
            try:
                os.fsync(descriptor)
            finally:
                os.close(descriptor)
    return open('data/log').read() if path == '/all' else name


def serve(client):
    with client, client.makefile() as request:
        path = request.readline().split()[1]
        while request.readline().strip():
            continue
        body = answer(path)
        client.sendall(f'HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: {len(body)}\r\n\r\n{body}'.encode())


def listen(server):
    while True:
        threading.Thread(target=serve, args=(server.accept()[0],), daemon=True).start()


if name in ('web', 'db'):
    threading.Thread(target=listen, args=(socket.create_server(('', int(os.environ['PORT0']))),), daemon=True).start()
beat = f'{name} {version} {os.environ["MESOS_TASK_ID"]} {os.urandom(4).hex()}'.encode()
with socket.socket(type=socket.SOCK_DGRAM) as sender:
    for _ in range(2 * int(seconds[0] if seconds else 86400)):
        if sender.connect_ex((observer, 7000)) == 0:
            sender.send(beat)
        time.sleep(0.5)
