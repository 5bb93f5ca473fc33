"""NFS and SMB volumes against real servers: checks of debian_kernel.py, whose guest has the clients."""
import glob
import json
import signal

from cluster import wait_for
from compose_rig import expect, expect_in
from file_servers import PASSWORD
from user_namespaces import STAY

CHECKS = ['share_limits', 'shares_in_compose', 'failed_mounts', 'hanging_server', 'missing_module']
SERVER = '10.0.2.2'  # the test's loopback, as the guest sees it
NO_LEASE = {'unreachableStrategy': {'stopAfterSeconds': 0}}  # an emulated agent is too slow for one
PROJECT = f'''
services:
  web:
    image: box
    command: sh -c '{STAY}'
    stop_grace_period: 0s
    volumes: [media:/media, 'old:/old:ro', scans:/scans]
volumes:
  media:
    driver_opts: {{type: nfs, o: 'addr={SERVER},nfsvers=4.1,noatime', device: ':/export/shop/media'}}
  old:
    driver_opts: {{type: nfs, o: 'vers=3,nolock,tcp,mountproto=tcp', device: '{SERVER}:/export/shop/old'}}
  scans:
    driver_opts:
      type: cifs
      o: username=daemon,password={PASSWORD.replace(',', ',,')},uid=70000
      device: //{SERVER}/scans
'''


def mounting(path, target='/media'):
    value = f'type=volume,target={target},volume-opt=type=nfs4,volume-opt=device={SERVER}:/export/{path}'
    return {'type': 'DOCKER', 'docker': {'image': 'box', 'parameters': [{'key': 'mount', 'value': value}]}}


class ShareChecks:
    """For a class of Teams that has `export` and `nfs_server`."""

    def allow_shares(self):
        self.run('acl', 'limit', '/shop', f'host_paths+=/net/{SERVER}/export/shop,/net/{SERVER}/scans')

    def fails_to_start(self, name, container, reason):
        folder = self.hub.write('apps', {'app.json': json.dumps(
            {'id': f'/shop/{name}', 'cmd': STAY, 'cpus': 0.01, 'mem': 64, 'container': container,
             'backoffSeconds': 300, **NO_LEASE})})
        self.run('apply', '--detach', f'{folder}/app.json')

        def explained():
            return ' '.join(self.run('explain', f'shop/{name}', check=False).stdout.split())
        wait_for(f'{name} fails', lambda: 'network volume' in explained(), 200, 2)
        expect_in(explained(), reason)

    def check_share_limits(self):
        self.allow_shares()
        out = self.app('/shop/other', container=mounting('pay'), check=False)
        expect_in(out.stderr, f'host_paths+=/net/{SERVER}/export/pay')
        (self.export / 'shop/link').symlink_to('../pay')
        self.fails_to_start('link', mounting('shop/link'), 'cannot be mounted')
        self.run('delete', 'shop/link')

    def check_shares_in_compose(self):
        self.allow_shares()
        (self.export / 'shop/old/file').write_text('kept')
        project = self.hub.write('files', {'compose.yaml': PROJECT})
        self.run('apply', project, '--group=/shop/files')
        expect('web', self.inside('shop/files/web', '''echo n >/media/file; echo s >/scans/file; cat /old/file; echo
            touch /old/new || echo denied; grep -cE " (nfs4?|cifs) r[ow],nosuid,nodev" /proc/mounts'''),
               ['kept', 'denied', '3'])
        expect('the password is shown', 'fish' in self.run('inspect', 'shop/files/web').stdout, False)
        self.run('compose', '-f', f'{project}/compose.yaml', '--group=/shop/files', 'down', '--volumes')
        expect('files', [(self.export / name / 'file').read_text() for name in ('shop/media', 'scans')], ['n\n', 's\n'])
        expect('the owner', (self.export / 'shop/media/file').stat().st_uid, 70000)

    def check_failed_mounts(self):
        self.allow_shares()
        self.fails_to_start('absent', mounting('shop/absent'), 'cannot be mounted')
        self.fails_to_start('empty', mounting('shop/empty', '/www'), 'nocopy')
        self.run('delete', 'shop/absent', 'shop/empty')

    def check_hanging_server(self):
        self.allow_shares()
        log = self.export / 'shop/log'
        for name in 'stays', 'goes':
            self.app(f'/shop/{name}', f'while sleep 1; do echo {name} >>/media/log; done', container=mounting('shop'),
                     mem=64, **NO_LEASE)
        self.nfs_server.send_signal(signal.SIGSTOP)
        try:
            self.fails_to_start('late', mounting('shop'), 'has not answered')
            self.run('delete', '--timeout=20s', 'shop/goes', 'shop/late', check=False)
            self.app('/shop/bystander')
            expect('another task', self.inside('shop/bystander', 'echo works'), ['works'])
            self.run('volume', 'ls')
            before = log.read_text().count('stays')
        finally:
            self.nfs_server.send_signal(signal.SIGCONT)
        wait_for('the writer continues', lambda: log.read_text().count('stays') > before + 2, 200, 1)
        wait_for('the deleted one has ended', lambda: 'goes' not in self.run('ps').stdout, 200, 2)
        self.run('delete', 'shop/stays', 'shop/bystander')

    def check_missing_module(self):
        """On the native agent, if this machine's kernel has no NFS client."""
        with open('/proc/filesystems') as known:
            if '\tnfs\n' in known.read() or glob.glob('/lib/modules/*/kernel/fs/nfs'):
                return
        self.allow_shares()
        self.run('drain', '--off', 'a1')
        self.app('/shop/native', constraints=[['name', 'IS', 'a1']])
        task = self.inside('shop/native', 'echo $MESOS_TASK_ID')
        self.fails_to_start('native', mounting('shop'), 'kernel module nfs')
        expect('the old task', self.inside('shop/native', 'echo $MESOS_TASK_ID'), task)
        self.run('delete', 'shop/native')
        self.run('drain', '--keep', 'a1')
