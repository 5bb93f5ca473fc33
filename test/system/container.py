#!/usr/bin/env python3
"""The image for Docker and Podman, made without either and run by runc: first by itself, a whole cluster; then as one
coordinator.

    container.py --synod build/synod

Its network is the container's own. Ends with 77 where the tools are missing or containers cannot be run.
"""
import argparse
import glob
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Failed, wait_for  # noqa: E402

SKIPPED = 77
PACKAGE = os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../package')
TOOLS = ('umoci', 'runc', 'skopeo', 'nsenter')


def told(*command: str, timeout: int = 200) -> str:
    out = subprocess.run(command, capture_output=True, text=True, timeout=timeout)
    if out.returncode != 0:
        raise Failed(f'{" ".join(command)} -> {out.returncode}: {out.stdout}{out.stderr}')
    return out.stdout


def missing_tools() -> str:
    """Why no container can be run here; '' if it can."""
    missing = [tool for tool in TOOLS if shutil.which(tool) is None]
    return f'{" ".join(missing)} missing' if missing else 'containers of runc need root' if os.getuid() != 0 else ''


class Container:
    """Of the image's archive, as the image says but for the words behind its entry point."""

    def __init__(self, directory: str, layout: str, name: str, *words: str) -> None:
        self.name, self.bundle = f'synod-{name}-{os.getpid()}', os.path.join(directory, name)
        self.runc = ['runc', '--root', os.path.join(directory, 'runc')]
        told('umoci', 'unpack', '--image', layout, self.bundle)
        path = f'{self.bundle}/config.json'
        with open(path) as f:
            config = json.load(f)
        config['process']['terminal'] = False
        config['process']['args'][1:] = words or config['process']['args'][1:]
        config['linux'].pop('resources', None)
        with open(path, 'w') as f:
            json.dump(config, f)
        with open(f'{self.bundle}/log', 'w') as log:
            self.process = subprocess.Popen(
                [*self.runc, 'run', '--bundle', self.bundle, '--pid-file', f'{self.bundle}/pid', self.name],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def log(self) -> str:
        with open(f'{self.bundle}/log') as f:
            return f.read()

    def pid(self) -> int:
        def written() -> str:
            if self.process.poll() is not None:
                raise Failed(f'{self.name} ended: {self.log()}')
            return open(f'{self.bundle}/pid').read() if os.path.exists(f'{self.bundle}/pid') else ''
        return int(wait_for('its pid', written))

    def run(self, *command: str) -> str:
        return told(*self.runc, 'exec', self.name, *command)

    def answers(self, *command: str) -> bool:
        return subprocess.run([*self.runc, 'exec', self.name, *command], capture_output=True).returncode == 0

    def stop(self) -> None:
        """As `docker stop`."""
        told(*self.runc, 'kill', self.name, 'TERM')
        self.process.wait(timeout=40)

    def end(self) -> None:
        subprocess.run([*self.runc, 'delete', '--force', self.name], capture_output=True)
        self.process.wait(timeout=40)


def children_of(pid: int) -> dict[int, str]:
    """Their states."""
    found = {}
    for path in glob.glob('/proc/[0-9]*/stat'):
        try:
            with open(path) as f:
                fields = f.read().rpartition(')')[2].split()
        except OSError:
            continue
        if int(fields[1]) == pid:
            found[int(path.split('/')[2])] = fields[0]
    return found


def whole_cluster(container: Container) -> None:
    pid = container.pid()
    wait_for('a cluster', lambda: container.answers('synod', 'status'), timeout=60, interval=0.5)
    container.run('synod', 'zk', 'set', '-c', '/from', 'inside')
    if container.run('synod', 'run', '--foreground', '--', 'echo $((6 * 7))') != '42\n':
        raise Failed('a task did not say 42')
    print('the image by itself is a cluster that runs tasks', flush=True)
    # What a server leaves behind is given to process 1, which is ours: the sentinel of a master that was killed.
    (supervisor,) = children_of(pid)
    for server in children_of(supervisor):
        with open(f'/proc/{server}/cmdline') as f:
            if f.read().split('\0')[1] == 'master':
                os.kill(server, signal.SIGKILL)
    wait_for('a master again', lambda: container.answers('synod', 'status'), timeout=60, interval=0.5)
    wait_for('no dead processes', lambda: 'Z' not in children_of(pid).values(), interval=0.5)
    container.stop()
    if container.process.returncode != 0:
        raise Failed(f'stopped, it ended with {container.process.returncode}: {container.log()}')
    print('nothing dead is left in it, and it ends when it is told to', flush=True)


def one_coordinator(container: Container) -> None:
    # From outside: by the address that the container would be reached by.
    inside = ['nsenter', f'--net=/proc/{container.pid()}/ns/net']
    told(*inside, 'ip', 'address', 'add', '10.9.8.7/32', 'dev', 'lo')
    client = [*inside, f'{container.bundle}/rootfs/usr/bin/synod', 'zk', '--zk', 'zk://10.9.8.7:2181']
    wait_for('a coordinator', lambda: subprocess.run([*client, 'set', '-c', '/from', 'outside'],
                                                     capture_output=True).returncode == 0, interval=0.5)
    if told(*client, 'get', '/from').strip() != 'outside':
        raise Failed('it does not say what was written')
    if not os.path.isdir(f'/proc/{container.pid()}/root/var/lib/synod/coordinator/log'):
        raise Failed('its state is not where the volume is')
    container.stop()
    print('one coordinator serves clients outside', flush=True)


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    synod = os.path.abspath(parser.parse_args().synod)
    missing = missing_tools()
    if missing:
        print(f'skipped: {missing}')
        return SKIPPED
    directory = tempfile.mkdtemp(prefix='synod_container_')
    archive, _ = told(f'{PACKAGE}/image', synod, '9.8.7', directory, timeout=500).split()
    layout = f'{directory}/layout:synod'
    # What a daemon would load.
    told('skopeo', 'copy', '-q', f'docker-archive:{archive}', f'oci:{layout}')
    for use, words in ((whole_cluster, ()), (one_coordinator, ('coordinator', '/etc/synod/zoo.cfg'))):
        container = Container(directory, layout, use.__name__, *words)
        try:
            use(container)
        except BaseException:
            print(container.log()[-3000:])
            raise
        finally:
            container.end()
    shutil.rmtree(directory)
    return 0


if __name__ == '__main__':
    sys.exit(main())
