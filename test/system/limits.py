"""What holds tasks, and what stays of them; steps of sandboxes.py."""
import glob
import json
import os
import pathlib
import urllib.parse
import urllib.request

from artifacts import can_run_images, expect, layout_in
from cluster import Failed, wait_for

HUNGRY = "/usr/bin/python3 -c 'b = bytearray(400 << 20); print(len(b))'"


def pids_groups(pid):
    """The cgroups that limit a process's number of processes, up to its container's."""
    groups = dict(line.split(':', 2)[1:] for line in pathlib.Path(f'/proc/{pid}/cgroup').read_text().splitlines())
    own = pathlib.Path('/sys/fs/cgroup/pids' + groups['pids'] if 'pids' in groups else '/sys/fs/cgroup' + groups[''])
    return [group for group in (own, *own.parents) if 'mesos' in group.parent.parts]


class Limits:
    def __init__(self, cluster, runner, agent):
        self.c, self.f, self.agent = cluster, runner, agent

    def ask(self, path):
        with urllib.request.urlopen(f'http://{self.agent.address}{path}', timeout=10) as answer:
            return json.load(answer)

    def browse(self, directory):
        return self.ask('/files/browse?path=' + urllib.parse.quote(directory))

    def task(self, task_id):
        return next((t for t in self.ask('/synod/v1/agent')['tasks'] if t['id'] == task_id and t['pid']), None)

    def running(self, task_id):
        self.f.wait(task_id, {'TASK_RUNNING'})
        return wait_for(task_id, lambda: self.task(task_id))

    def end_all_of_a_task_above_its_memory(self):
        isolation = self.ask('/synod/v1/agent')['isolation']
        if 'no cgroups' in isolation or 'memory' in isolation:
            print(f'   not asked: {isolation}', flush=True)
            return
        # Itself, or a child whose death it does not notice.
        for task_id, command in (('hungry', f'exec {HUNGRY}'), ('careless', f'{HUNGRY} & sleep 1000'),
                                 ('forgiving', f'{HUNGRY}; exit 0')):
            self.f.run(task_id, command, mem=64)
            status = self.f.wait(task_id)
            expect(task_id, (status['state'], status.get('reason'), status['source']),
                   ('TASK_FAILED', 'REASON_CONTAINER_LIMITATION_MEMORY', 'SOURCE_AGENT'))
            if not status['message'].startswith('Memory limit exceeded: Requested: 96MB Maximum Used: '):
                raise Failed(f'{task_id}: {status["message"]}')
            limit = status['limitation']['resources'][0]
            expect(task_id, (limit['name'], 90 < limit['scalar']['value'] < 100), ('mem', True))
            said = self.c.run('explain', task_id).stdout
            expect('explain', 'Memory limit exceeded' in said, True)
        self.f.run('frugal', HUNGRY, mem=64, limits={'mem': {'value': 600}})
        expect('within its limit', self.f.wait('frugal')['state'], 'TASK_FINISHED')

    def tell_of_a_task_that_is_refused_processes(self):
        if 'no cgroups' in self.agent.ask()['isolation'] or not can_run_images(self.agent):
            return
        # The shell that is refused one ends; the container's first process goes on.
        self.f.run('bomb', '(while :; do sleep 1000 & done); exec sleep 1000',
                   container={'type': 'DOCKER', 'docker': {
                       'image': layout_in(self.c.directory), 'parameters': [{'key': 'pids-limit', 'value': '20'}]}})
        self.running('bomb')
        wait_for('its reason', lambda: 'it may have 20 (pids-limit)' in self.c.run('explain', 'bomb').stdout)
        expect('what it says itself', [u['state'] for u in self.f.updates['bomb']][-1], 'TASK_RUNNING')
        self.f.kill('bomb')
        self.f.wait('bomb')

    def hold_every_task_to_a_number_of_processes(self):
        if 'no cgroups' in self.agent.ask()['isolation']:
            return
        image = {'type': 'DOCKER', 'docker': {'image': layout_in(self.c.directory)}}
        more = {'labels': [{'key': 'limits.processes', 'value': '5000'}]}
        cases = [('plain', {}, 4096), ('more', {'labels': more}, 5000)]
        if can_run_images(self.agent):
            own = {**image, 'docker': {**image['docker'], 'parameters': [{'key': 'pids-limit', 'value': '6000'}]}}
            cases += [('boxed', {'container': image}, 4096), ('boxed-more', {'container': own}, 6000)]
        for task_id, fields, most in cases:
            self.f.run(task_id, 'exec sleep 1000', **fields)
            groups = pids_groups(self.running(task_id)['pid'])
            limits = [(group / 'pids.max').read_text().strip() for group in groups if (group / 'pids.max').exists()]
            expect(task_id, min((int(one) for one in limits if one != 'max'), default=None), most)
            self.f.kill(task_id)
            self.f.wait(task_id)
            wait_for('its cgroups to go', lambda: not any(group.exists() for group in groups))
        self.f.run('forks', '(while :; do sleep 1000 & done); exec sleep 1000',
                   labels={'labels': [{'key': 'limits.processes', 'value': '40'}]})
        self.running('forks')
        reason = 'it may have 40 (label limits.processes)'
        wait_for('its reason', lambda: reason in self.c.run('explain', 'forks').stdout)
        self.f.kill('forks')
        expect('at its limit', self.f.wait('forks')['state'], 'TASK_KILLED')
        self.f.run('no-number', 'true', labels={'labels': [{'key': 'limits.processes', 'value': 'many'}]})
        expect('no number', self.f.wait('no-number')['message'],
               'the label limits.processes must be a number from 32 to 4194304')

    def end_a_task_above_its_disk(self):
        self.f.run('writer', 'head -c 20000000 /dev/zero >file; sleep 1000', disk=10)
        status = self.f.wait('writer')
        expect('disk', (status['state'], status.get('reason')), ('TASK_FAILED', 'REASON_CONTAINER_LIMITATION_DISK'))
        if 'exceeds quota (10MB)' not in status['message']:
            raise Failed(f'disk: {status["message"]}')

    def hold_and_tell_cpus(self):
        self.f.run('steady', 'mkdir -p d/e; echo x >d/file; exec sleep 1000', cpus=0.1, mem=32, disk=50)
        task = self.running('steady')
        for path in glob.glob(f'/sys/fs/cgroup/cpu/mesos/{task["container_id"]}/cpu.cfs_quota_us'):
            with open(path) as f:
                expect('quota', f.read(), '20000\n')
        statistics = wait_for('statistics', lambda: [
            s['statistics'] for s in self.ask('/monitor/statistics')
            if s['executor_id'] == 'steady' and 'disk_used_bytes' in s.get('statistics', {})])[0]
        expect('limits', (statistics['cpus_limit'], statistics['mem_limit_bytes'], statistics['disk_limit_bytes']),
               (0.2, 64 << 20, 50 << 20))

    def tell_what_has_ended_and_where_it_lies(self):
        self.f.run('past', 'echo past')
        self.f.wait('past')

        def ended():
            return [e for f in self.ask('/state')['frameworks'] for e in f['completed_executors'] if e['id'] == 'past']
        executor = wait_for('the ended executor', ended)[0]
        expect('its task', [(t['id'], t['state']) for t in executor['completed_tasks']], [('past', 'TASK_FINISHED')])
        quoted = urllib.parse.quote(executor['directory'])
        expect('its output', self.ask(f'/files/read?path={quoted}/stdout&offset=0')['data'], 'past\n')
        directory = self.task('steady')['sandbox']
        listed = {os.path.basename(e['path']): e for e in self.browse(directory)}
        status = os.stat(os.path.join(directory, 'd'))
        expect('a directory', (listed['d']['mode'], listed['d']['nlink'], listed['d']['mtime']),
               ('drwxr-xr-x', 3, int(status.st_mtime)))
        inside = {os.path.basename(e['path']): (e['size'], e['mode'][0]) for e in self.browse(directory + '/d')}
        expect('below it', inside['file'], (2, '-'))

    def keep_output_small_where_asked_to(self):
        prefix = 'CONTAINER_LOGGER_'
        variables = {prefix + 'MAX_STDOUT_SIZE': '100KB', prefix + 'LOGROTATE_STDOUT_OPTIONS': 'rotate 2'}
        self.f.run('chatty', {'value': 'yes | head -c 150000; exec sleep 1000', 'environment': {
            'variables': [{'name': name, 'value': value} for name, value in variables.items()]}})
        stdout = os.path.join(self.running('chatty')['sandbox'], 'stdout')
        wait_for('the output to be moved', lambda: os.path.exists(stdout + '.1') and os.path.getsize(stdout) == 47600)
        expect('what was moved', os.path.getsize(stdout + '.1'), 100 << 10)
        self.f.kill('chatty')
        self.f.wait('chatty')

    def leave_sandboxes_that_go_in_time(self):
        kept = self.running('steady')['sandbox']
        sandboxes = os.path.join(self.agent.work_dir, 'slaves', '*', 'frameworks', '*', 'executors', '*')
        if len(glob.glob(sandboxes)) < 3:
            raise Failed('there are no ended sandboxes to remove')
        self.agent.restart('--gc_delay=1secs', '--disk_watch_interval=1secs')
        steady = os.path.dirname(os.path.dirname(kept))
        wait_for('ended sandboxes to go', lambda: glob.glob(sandboxes) == [steady])
        expect('that of a running task', os.path.exists(os.path.join(kept, 'd/file')), True)
        self.f.kill('steady')
        self.f.wait('steady')
        wait_for('the last one', lambda: not os.path.exists(kept))

    def run(self):
        for step in (self.end_all_of_a_task_above_its_memory, self.tell_of_a_task_that_is_refused_processes,
                     self.hold_every_task_to_a_number_of_processes,
                     self.end_a_task_above_its_disk, self.hold_and_tell_cpus,
                     self.tell_what_has_ended_and_where_it_lies, self.keep_output_small_where_asked_to,
                     self.leave_sandboxes_that_go_in_time):
            print(f' limits: {step.__name__}', flush=True)
            step()
