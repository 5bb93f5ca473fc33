#!/usr/bin/env python3
"""What people have for their ZooKeeper, with our image in place of theirs: files of Docker Compose and Kubernetes in
the form of known ones (deployments/).

    deployed.py --synod build/synod [--image FOLDER] [--only NAME,...]

Each server is a container with an address of its own, and one starts after the other. Names are known as late as a
resolver would know them: those of a pod once its probe succeeds. Then one server after the other goes and comes back
with another address, as pods do, while a client writes and reads. --image takes what package/image made there, in place
of making it. The name "settings" is single servers (settings.py). Ends with 77 where containers cannot be run.
"""
import argparse
import glob
import os
import shutil
import sys
import tempfile
import time

import yaml

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Failed, four_letter_word, wait_for  # noqa: E402
from container import PACKAGE, SKIPPED, missing_tools, told  # noqa: E402
from diary import Diary  # noqa: E402
from namespaces import Switch, Unavailable, enter  # noqa: E402
from pods import Image, compose_pods, kubernetes_pods  # noqa: E402
from settings import check_settings  # noqa: E402

FILES = os.path.join(os.path.dirname(os.path.abspath(__file__)), 'deployments')
START_SECONDS_MAX = 60
GAP_SECONDS_MAX = 20


class Deployment:
    """Pods, and who of them is known by which address."""

    def __init__(self, name, directory, image, network):
        self.directory, self.image, self.network = os.path.join(directory, name), image, network
        os.mkdir(self.directory)
        with open(f'{FILES}/{name}.yaml') as f:
            documents = list(yaml.safe_load_all(f))
        make = compose_pods if 'services' in documents[0] else kubernetes_pods
        self.pods = make(documents, image, self.directory)
        self.addresses = {}  # of pods that run
        self.last_host = 0

    def tell_names(self):
        """To each pod its own name and those of the others whose names are published."""
        for pod in self.pods:
            lines = ['127.0.0.1 localhost']
            for other, address in self.addresses.items():
                if other is pod or other.published:
                    lines.append(f'{address} {" ".join(other.names)}')
            with open(pod.hosts_file, 'w') as f:  # the same file, which the container has mounted
                f.write('\n'.join(lines) + '\n')

    def start(self, pod):
        self.last_host += 1
        self.network.found(self.last_host)
        self.network.hosts.append(self.last_host)
        self.addresses[pod] = self.network.address(self.last_host)
        pod.published = pod.known_at_once
        self.tell_names()
        pod.start(self.network.name(self.last_host))
        wait_for(f'{pod.name} is ready', pod.is_ready, timeout=START_SECONDS_MAX, interval=0.2)
        pod.published = True
        self.tell_names()

    def stop(self, pod):
        pod.published = False
        pod.stop()
        address = self.addresses.pop(pod)
        if self.last_host % 2:  # else somebody has it who refuses: both happen to addresses of pods
            self.network.unplug(next(host for host in self.network.hosts if self.network.address(host) == address))
        self.tell_names()

    def clients(self):
        return [f'{address}:2181' for address in self.addresses.values()]

    def wait_for_all(self):
        def modes():
            return sorted(four_letter_word(client, 'srvr').partition('Mode: ')[2].partition('\n')[0]
                          for client in self.clients())
        wait_for('one leads and two follow', lambda: modes() == ['follower', 'follower', 'leader'],
                 timeout=START_SECONDS_MAX, interval=0.2)

    def end(self):
        for pod in self.pods:
            pod.end()
        self.network.end()


def check_commands(pod):
    """Those that people's health checks and scripts call, and what they leave behind."""
    for said, *command in (('Mode: ', 'zkServer.sh', 'status'),
                           ('Created /made', 'zkCli.sh', 'create', '/made', 'by hand'),
                           ('by hand', 'zkCli.sh', '-server', f'{pod.names[0]}:2181', 'get', '/made'),
                           ('[diary, made, zookeeper]', 'sh', '-c', 'echo ls / | zkCli.sh')):
        out = pod.run(*command)
        if out.returncode != 0 or said not in out.stdout:
            raise Failed(f'{" ".join(command)} -> {out.returncode}: {out.stdout}{out.stderr}')
    pod.run('sh', '-c', 'sleep 0.1 &')  # given to the container's first process, which has to bury it
    wait_for('no dead processes', lambda: 'sleep' not in pod.run('ps', '-o', 'args').stdout, timeout=10, interval=0.2)


def play(name, directory, image):
    deployment = Deployment(name, directory, image, Switch([]))
    begin = time.monotonic()
    try:
        for pod in deployment.pods:
            deployment.start(pod)
        deployment.wait_for_all()
        took = time.monotonic() - begin
        diary = Diary(deployment.clients())
        check_commands(deployment.pods[0])
        for pod in reversed(deployment.pods):
            deployment.stop(pod)
            diary.goes_on(GAP_SECONDS_MAX)
            deployment.start(pod)
            diary.servers_are(deployment.clients())
            deployment.wait_for_all()
            diary.goes_on(GAP_SECONDS_MAX)
        print(f'{name}: {took:.1f} s until it served, {diary.end()}', flush=True)
    except BaseException:
        for pod in deployment.pods:
            print(f'--- {pod.name}\n{pod.log()[-3000:]}')
        raise
    finally:
        deployment.end()


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--image')
    parser.add_argument('--only', default='')
    options = parser.parse_args()
    missing = missing_tools()
    if missing:
        print(f'skipped: {missing}')
        return SKIPPED
    with tempfile.TemporaryDirectory(prefix='synod_image_') as made:
        if not options.image:  # before the network is left: it may download packages
            told(f'{PACKAGE}/image', os.path.abspath(options.synod), '9.8.7', made, timeout=500)
        return play_all(options.image or made, options.only)


def play_all(images, only):
    try:
        enter()
    except Unavailable as why:
        print(f'skipped: {why}')
        return SKIPPED
    directory = tempfile.mkdtemp(prefix='synod_deployed_')
    told('mount', '-t', 'tmpfs', 'tmpfs', directory)  # overlays cannot lie on an overlay, as the root may be one
    image = Image(directory, images)
    names = only.split(',') if only else ['settings', *sorted(
        os.path.basename(path).removesuffix('.yaml') for path in glob.glob(f'{FILES}/*.yaml'))]
    for name in names:
        if name == 'settings':
            check_settings(directory, image)
        else:
            play(name, directory, image)
    told('umount', '-l', directory)
    shutil.rmtree(directory)
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Failed as error:
        print(f'FAILED: {error}')
        sys.exit(1)
