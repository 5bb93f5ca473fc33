"""A coordinator, a master, and one agent whose flags are the test's to choose."""
import json
import os
import signal
import subprocess

from cluster import wait_for
from guests import ask
from ports import free_base_port
from servers import Server


class OwnAgent:
    def __init__(self, synod, folder, *flags, master_flags=(), master_program=None):
        os.chmod(folder, 0o755)  # tasks of other users reach their sandboxes
        self.synod, self.folder, self.flags = synod, folder, flags
        base = free_base_port()
        self.coordinator = Server(synod, folder, base, 1, 1)
        self.master, self.address = f'127.0.0.1:{base + 30}', f'127.0.0.1:{base + 32}'
        self.work_dir = os.path.join(folder, 'agent')
        self.commands = {
            'master': [master_program or synod, 'master', f'--zk=zk://{self.coordinator.client}/mesos',
                       '--ip=127.0.0.1', f'--port={base + 30}', *master_flags],
            'agent': [synod, 'agent', f'--master=zk://{self.coordinator.client}/mesos', f'--work_dir={self.work_dir}',
                      f'--port={base + 32}', '--resources=cpus(db):1;cpus:2;mem:1024;disk:512']}
        self.processes = {}

    def __enter__(self):
        self.coordinator.start()
        try:
            self.start('master')
            self.restart_agent(*self.flags)
        except BaseException:
            self.__exit__(Exception)
            raise
        return self

    def __exit__(self, kind, *_):
        for role, process in reversed(self.processes.items()):
            process.send_signal(signal.SIGUSR1 if role == 'agent' else signal.SIGTERM)  # its tasks end with it
            process.wait(timeout=30)
        self.coordinator.kill()
        for role in self.processes if kind else ():
            with open(os.path.join(self.folder, role + '.log'), encoding='utf-8', errors='replace') as log:
                print(f'--- {role}', *log.read().splitlines()[-15:], sep='\n')

    def start(self, role, *flags):
        """In the place of the one that runs, which is killed."""
        if role in self.processes:
            self.processes[role].kill()
            self.processes[role].wait()
        with open(os.path.join(self.folder, role + '.log'), 'ab') as log:
            self.processes[role] = subprocess.Popen([*self.commands[role], *flags], stdout=log, stderr=log)

    def restart_agent(self, *flags):
        def registered():
            try:
                return self.get('/synod/v1/agent')['registered']
            except OSError:
                return False
        self.start('agent', *flags)
        wait_for('the agent', registered, timeout=60)

    def get(self, path, headers=None):
        return json.loads(ask(self.address, 'GET', path, headers)[1])

    def call(self, kind, headers=None, **body):
        """The status and the text that the agent's operator API answers with."""
        call = {'type': kind, **({kind.lower(): body} if body else {})}
        return ask(self.address, 'POST', '/api/v1', headers, call)[:2]

    def sandbox(self, executor, headers=None):
        state = self.get('/state', headers)
        return next(one['directory'] for framework in state['frameworks'] + state['completed_frameworks']
                    for one in framework['executors'] + framework['completed_executors'] if one['id'] == executor)

    def read(self, executor, name):
        with open(os.path.join(self.sandbox(executor), name), 'rb') as file:
            return file.read()

    def refuses(self, *flags):
        """What an agent says that does not start with these flags."""
        out = subprocess.run([*self.commands['agent'], *flags], capture_output=True, text=True, timeout=20)
        assert out.returncode == 2, out
        return out.stderr
