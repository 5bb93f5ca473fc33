#!/usr/bin/env python3
"""Tasks that run images, against the real binary and a real runc.

    images.py --synod build/synod [--base-port P]

The images are made of this machine's own programs and served on loopback; nothing else is contacted. Ends with 77 where
images cannot be run (the agent says why).
"""
import argparse
import glob
import json
import os
import subprocess
import sys
import threading
import time
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Cluster, Failed, wait_for, why_no_images  # noqa: E402
import image_defaults  # noqa: E402
import image_pulls  # noqa: E402
import image_wishes  # noqa: E402
from image_registry import Image, Registry, shell_files  # noqa: E402
from image_space import room_for_images  # noqa: E402
from image_tasks import ImageTasks  # noqa: E402

SKIPPED = 77


def expect(what, got, wanted):
    if got != wanted:
        raise Failed(f'{what}: {got!r}, not {wanted!r}')


def groups_of(container):
    return glob.glob(f'/sys/fs/cgroup/*/mesos/{container}') + glob.glob(f'/sys/fs/cgroup/mesos/{container}')


class Images:
    def __init__(self, cluster, registry):
        self.c = cluster
        self.registry = registry
        base = shell_files('cat', 'sleep', 'id', 'env', 'touch')
        self.app = Image({'Entrypoint': ['/bin/sh', '/entry'], 'Cmd': ['default'], 'User': 'app', 'WorkingDir': '/srv',
                          'Env': ['PATH=/bin:/usr/bin', 'FROM_IMAGE=yes', 'COLOUR=image'], 'StopSignal': 'SIGUSR1'},
                         [{**base, '/gone': 'x', '/changed': 'below'},
                          {'/.wh.gone': '', '/changed': 'above', '/entry': 'echo "entry $*"\n'}])
        registry.push('team/app', '1', self.app)

    def agent(self):
        with urllib.request.urlopen(f'http://{self.c.addresses("agent")[0]}/synod/v1/agent', timeout=10) as answer:
            return json.load(answer)

    def provisioner(self):
        found = [path for path, names, _ in os.walk(self.c.directory) if path.endswith('/provisioner')]
        return found[0]

    def once(self, image, *command, flags=(), check=True):
        return self.c.run('run', '--foreground', '--image', image, *flags, '--', *command, check=check)

    @property
    def name(self):
        return f'{self.registry.host}/team/app:1'

    def runs_as_its_image_says(self):
        expect('the image by itself', self.once(self.name).stdout, 'entry default\n')
        expect('with arguments', self.once(self.name, 'a', 'b c').stdout, 'entry a b c\n')
        said = self.once(self.name, 'id -u; id -G; pwd; cat /changed; echo " $FROM_IMAGE $COLOUR $HOME"; '
                         'test -e /gone || echo gone', flags=['--env', 'COLOUR=task']).stdout
        expect('by a shell', said, '1234\n1235 77\n/srv\nabove yes task /home/app\ngone\n')

    def keeps_the_exit_status(self):
        out = self.once(self.name, 'echo no table >&2; exit 3', check=False)
        if out.returncode != 3 or 'no table' not in out.stderr or 'exit status 3' not in out.stderr:
            raise Failed(f'exit 3 -> {out}')

    def pulls_once_however_many_ask(self):
        other = Image({'Cmd': ['/bin/sh', '-c', 'echo two']}, [shell_files()])
        self.registry.push('team/other', '2', other)
        runs = [threading.Thread(target=self.once, args=(f'{self.registry.host}/team/other:2',)) for _ in range(4)]
        for run in runs:
            run.start()
        for run in runs:
            run.join()
        expect('fetches of each layer', self.registry.pulls_of(other), [1])
        by_digest = f'{self.registry.host}/team/other@{other.digest}'
        expect('by digest', self.once(by_digest).stdout, 'two\n')
        expect('fetches afterwards', self.registry.pulls_of(other), [1])

    def reads_files(self):
        layout = os.path.join(self.c.directory, 'layout')
        Image({'Cmd': ['/bin/sh', '-c', 'echo first']}, [shell_files()]).write_layout(layout)
        expect('a layout', self.once(layout).stdout, 'first\n')
        archive = os.path.join(self.c.directory, 'image.tar')
        for kind in ('docker-archive', 'oci-archive'):
            subprocess.run(['skopeo', 'copy', '-q', f'oci:{layout}', f'{kind}:{archive}'], check=True)
            expect(kind, self.once(archive).stdout, 'first\n')
            os.remove(archive)

    def opens_private_registries(self):
        self.registry.push('secret/app', '1', Image({'Cmd': ['/bin/sh', '-c', 'echo secret']}, [shell_files()]))
        self.registry.private['secret/app'] = 'user:password'
        name = f'{self.registry.host}/secret/app:1'
        out = self.once(name, check=False)
        if out.returncode == 0 or 'unauthorized' not in out.stderr:
            raise Failed(f'without credentials: {out}')
        with open(os.path.join(self.c.directory, 'home', '.docker', 'config.json'), 'w') as f:
            json.dump({'auths': {self.registry.host: {'auth': 'dXNlcjpwYXNzd29yZA=='}}}, f)
        expect('with credentials', self.once(name).stdout, 'secret\n')

    def mounts_volumes_and_the_sandbox(self):
        data = os.path.join(self.c.directory, 'data')
        os.makedirs(data)
        with open(os.path.join(data, 'file'), 'w') as f:
            f.write('from outside\n')
        out = self.once(self.name, 'cat /data/file; touch /data/new || echo refused; echo $MESOS_SANDBOX; '
                        'test -e $MESOS_SANDBOX/stdout && echo sandbox', flags=['--volume', f'{data}:/data:ro'])
        expect('a volume', out.stdout, 'from outside\nrefused\n/mnt/mesos/sandbox\nsandbox\n')

    def tells_why_not(self):
        out = self.once(f'{self.registry.host}/team/none:1', check=False)
        if 'manifest unknown' not in out.stderr and 'manifest unknown' not in out.stdout:
            raise Failed(f'an unknown image: {out}')
        out = self.once('A b', check=False)
        if out.returncode == 0 or 'is not a valid image reference' not in out.stdout + out.stderr:
            raise Failed(f'no name of an image: {out}')

    def outlives_its_agent(self):
        """Killed at once and with a task in an image: the next agent finds it, kills it, leaves nothing."""
        self.c.run('run', '--name', 'long', '--image', self.name, '--',
                   'trap "echo asked; exit 0" USR1; while :; do sleep 0.1; done')
        before = self.task('long.1')
        os.kill(self.agent()['pid'], 9)
        after = wait_for('the next agent', lambda: self.task('long.1') if self.agent_pid() else None)
        expect('the pid', after['pid'], before['pid'])
        self.c.run('kill', 'long')
        with open(os.path.join(before['sandbox'], 'stdout')) as f:
            expect('the stop signal of the image', f.read(), 'asked\n')

    def ends_with_its_executor(self):
        self.c.run('run', '--name', 'orphan', '--image', self.name, '--', 'sleep 1000 & exec sleep 1000')
        before = self.task('orphan.1')
        os.kill(before['executor_pid'], 9)
        wait_for('the next task', lambda: self.task('orphan.1')['pid'] != before['pid'])
        wait_for('the container to be gone', lambda: not os.path.exists(f'/proc/{before["pid"]}'))
        self.c.run('kill', 'orphan')
        expect('its groups', groups_of(before['container_id']), [])

    def survives_an_agent_that_dies_while_it_pulls(self):
        image = Image({'Cmd': ['/bin/sh', '-c', 'exec sleep 1000']}, [shell_files('sleep')])
        self.registry.push('team/slow', '1', image)
        self.registry.flows.clear()
        # Its first task is lost with the agent, and the command says so.
        run = threading.Thread(target=self.c.run, kwargs={'check': False},
                               args=('run', '--name', 'slow', '--image', f'{self.registry.host}/team/slow:1'))
        run.start()
        wait_for('the pull', lambda: any('/team/slow/blobs/' in path for path in self.registry.asked))
        os.kill(self.agent()['pid'], 9)
        self.registry.flows.set()
        run.join()
        self.task('slow.1')
        self.c.run('kill', 'slow')

    def ends_a_pull_with_its_task(self):
        self.registry.push('team/stuck', '1', Image({}, [shell_files('cat')]))
        self.registry.flows.clear()
        run = threading.Thread(target=self.c.run, kwargs={'check': False},
                               args=('run', '--name', 'stuck', '--image', f'{self.registry.host}/team/stuck:1'))
        run.start()
        wait_for('the pull', lambda: any('/team/stuck/blobs/' in path for path in self.registry.asked))
        begun = time.monotonic()
        self.c.run('kill', 'stuck')
        wait_for('the task to be gone', lambda: not any(t['id'].startswith('stuck') for t in self.agent()['tasks']))
        if time.monotonic() - begun > 10:
            raise Failed('the kill waited for the pull')
        run.join()
        self.registry.flows.set()

    def agent_pid(self):
        try:
            agent = self.agent()
            return agent['pid'] if agent['registered'] and agent['tasks'] else None
        except (OSError, KeyError):
            return None

    def task(self, name):
        def running():
            return next((t for t in self.agent()['tasks'] if t['id'].startswith(name) and t['pid']), None)
        return wait_for(name, running)

    def unpacked(self):
        return sorted(os.listdir(os.path.join(self.provisioner(), 'images')))

    def leaves_nothing(self):
        provisioner = self.provisioner()
        wait_for('no containers', lambda: not os.listdir(os.path.join(provisioner, 'containers')))
        wait_for('no unfinished pulls', lambda: not [n for n in os.listdir(provisioner) if n.startswith('new-')])
        with open('/proc/mounts') as f:
            expect('mounts', [line for line in f if self.c.directory in line], [])
        with open('/proc/self/mountinfo') as f:
            expect('mountinfo', [line for line in f if self.c.directory in line], [])


def says_what_is_missing(cluster, registry):
    """A machine without skopeo: the agent knows it at its start, and the task hears of it. The next tries again."""
    programs = os.path.join(cluster.directory, 'programs')
    os.makedirs(programs)
    for name in set(os.listdir('/usr/bin')) - {'skopeo', 'nsenter'}:
        os.symlink(os.path.join('/usr/bin', name), os.path.join(programs, name))
    path, os.environ['PATH'] = os.environ['PATH'], programs
    try:
        with cluster:
            images = Images(cluster, registry)
            expect('the agent', wait_for('the trial', lambda: images.agent()['images']),
                   'cannot be run: skopeo is not installed')
            out = images.once(images.name, 'true', check=False)
            if out.returncode != 125 or 'images cannot be run on this agent: skopeo is not installed' not in out.stderr:
                raise Failed(f'without skopeo: {out}')
            expect('a plain command', cluster.run('run', '--foreground', '--', 'echo plain').stdout, 'plain\n')
            os.symlink('/usr/bin/skopeo', os.path.join(programs, 'skopeo'))
            expect('once it is installed', images.once(images.name, 'echo boxed').stdout, 'boxed\n')
            expect('networks', wait_for('their trial', lambda: images.agent()['networks']),
                   "host and none; bridge is not possible: there is no program 'nsenter': install util-linux")
            os.symlink('/usr/bin/nsenter', os.path.join(programs, 'nsenter'))
            os.environ['PATH'] = path  # the image's programs are found by it
            tasks = ImageTasks(cluster, registry)
            tasks.framework.launch('bridged', tasks.image, 'x', docker={'network': 'BRIDGE'})
            tasks.framework.hears('bridged', lambda s: s['state'] == 'TASK_RUNNING')
            tasks.close()
    finally:
        os.environ['PATH'] = path


def says_that_there_are_no_cgroups(cluster, _registry):
    """As in a root of its own: runc would fail at each task."""
    cluster.in_other_mounts('umount -R /sys/fs/cgroup')
    with cluster:
        expect('the agent', why_no_images(cluster.addresses('agent')), 'cannot be run: no cgroups are mounted')


def says_that_cgroups_cannot_be_changed(cluster, _registry):
    """As in a container that may mount, and may change no cgroups."""
    mounted = r'sed -n "s/^.* \(\/[^ ]*\) .* - cgroup2* .*/\1/p" /proc/self/mountinfo'
    cluster.in_other_mounts(f'for at in $({mounted}); do mount -o remount,bind,ro "$at"; done')
    with cluster:
        why = why_no_images(cluster.addresses('agent'))
        if not why.startswith('cannot be run: no cgroup can be made: ') or '--privileged' not in why:
            raise Failed(f'it says: {why}')
        expect('a plain command', cluster.run('run', '--foreground', '--', 'echo plain').stdout, 'plain\n')


def removes_what_nobody_uses(cluster, registry):
    cluster.options['no_restart'] = 'true'
    with cluster:
        images = Images(cluster, registry)
        os.kill(images.agent()['pid'], 9)
        # Without control groups of its own the agent still ends those of the runtime.
        command = [*cluster.of_role('agent')[0]['command'], '--image_unused_max=1secs', '--launcher=posix']
        environment = {**os.environ, 'SYNOD_CLUSTER': cluster.directory}
        with open(os.path.join(cluster.directory, 'logs', 'agent.log'), 'w') as log:
            agent = subprocess.Popen(command, env=environment, stderr=log)
        try:
            cluster.run('run', '--name', 'user', '--image', images.name, '--', 'exec sleep 1000')
            used = images.unpacked()
            container = images.task('user.1')['container_id']
            images.once(f'{registry.host}/team/other:2')
            wait_for('the unused image to go', lambda: images.unpacked() == used)
            cluster.run('kill', 'user')
            wait_for('the used image to go', lambda: images.unpacked() == [])
            expect('the groups of the runtime', groups_of(container), [])
            expect('what was removed', images.once(images.name).stdout, 'entry default\n')
        finally:
            agent.terminate()
            agent.wait(timeout=30)


def one_agent(options):
    cluster = Cluster(options.synod, coordinators=1, masters=1, agents=1, services=1)
    cluster.base_port = options.base_port or cluster.base_port
    return cluster


def enter_network():
    """Starts this program anew in a network of its own: what agents do to interfaces happens to nobody else's."""
    if os.geteuid() == 0 and 'OWN_NETWORK' not in os.environ:
        os.environ['OWN_NETWORK'] = 'yes'
        os.environ['PATH'] += ':/usr/sbin:/sbin'
        os.execvp('unshare', ['unshare', '--net', '/bin/sh', '-c', 'ip link set lo up && exec "$@"', 'sh',
                              sys.executable, '-B', *sys.argv])


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    parser.add_argument('--base-port', type=int)
    options = parser.parse_args()
    enter_network()
    with room_for_images():
        return run_steps(options)


def run_steps(options):
    cluster = one_agent(options)
    # Credentials are looked for where docker keeps them.
    home = os.path.join(cluster.directory, 'home')
    os.makedirs(os.path.join(home, '.docker'))
    os.environ['HOME'] = home
    image_pulls.install_helper(os.path.join(home, 'programs'))
    registry = Registry()
    try:
        with cluster:
            images = Images(cluster, registry)
            why_not = why_no_images(cluster.addresses('agent'))
            if why_not:
                print(f' images: skipped: {why_not}')
                return SKIPPED
            for step in (images.runs_as_its_image_says, images.keeps_the_exit_status,
                         images.pulls_once_however_many_ask, images.reads_files,
                         images.opens_private_registries, images.mounts_volumes_and_the_sandbox,
                         images.tells_why_not, images.outlives_its_agent, images.ends_with_its_executor,
                         images.survives_an_agent_that_dies_while_it_pulls, images.ends_a_pull_with_its_task,
                         images.leaves_nothing):
                print(f' images: {step.__name__}', flush=True)
                step()
            pulls = image_pulls.Pulls(images)
            for step in (pulls.a_lost_connection_goes_on_where_it_was, pulls.layers_may_be_packed_by_zstd,
                         pulls.what_docker_save_wrote_may_be_packed_again,
                         pulls.another_program_knows_the_credentials, images.leaves_nothing):
                print(f' images: {step.__name__}', flush=True)
                step()
            wishes = image_wishes.ImageWishes(images)
            for step in (wishes.containers_have_what_docker_gives, wishes.what_no_agent_gives_is_refused_at_once):
                print(f' images: {step.__name__}', flush=True)
                step()
            tasks = ImageTasks(cluster, registry)
            for step in (tasks.an_executor_runs_in_its_image, tasks.a_command_checks_from_inside,
                         tasks.a_port_leads_into_a_bridged_container,
                         tasks.an_app_serves_behind_a_port_of_the_machine, tasks.a_taken_port_is_told):
                print(f' images: {step.__name__}', flush=True)
                step()
            tasks.close()
            images.leaves_nothing()
        for more in (removes_what_nobody_uses, says_what_is_missing, says_that_there_are_no_cgroups,
                     says_that_cgroups_cannot_be_changed):
            print(f' images: {more.__name__}', flush=True)
            more(one_agent(options), registry)
        for more in (image_pulls.a_silent_registry_is_not_waited_for, image_pulls.a_full_disk_leaves_nothing,
                     image_wishes.a_program_sees_its_own_group, image_defaults.a_new_login_is_used,
                     image_defaults.a_bridged_container_has_dockers_defaults):
            print(f' images: {more.__name__}', flush=True)
            more(one_agent(options), registry, Images)
    finally:
        registry.close()
    return 0


if __name__ == '__main__':
    sys.exit(main())
