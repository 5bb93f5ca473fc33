"""nfs-ganesha and Samba on loopback. Use them in network and mount namespaces of their own."""
import contextlib
import os
import pathlib
import signal
import socket
import subprocess
import tempfile

from cluster import wait_for

PASSWORD = 'sword,fish'
GANESHA = '''NFS_CORE_PARAM {{ Protocols = 3, 4; MNT_Port = 20048; Enable_NLM = false; Enable_RQUOTA = false;
  mount_path_pseudo = true; }}
NFSv4 {{ Graceless = true; Only_Numeric_Owners = true; RecoveryRoot = "{0}/state"; }}
EXPORT {{ Export_Id = 1; Path = "{0}/export"; Pseudo = /export; Access_Type = RW; Squash = Root_Squash; SecType = sys;
  Attr_Expiration_Time = 0; FSAL {{ Name = VFS; }} }}
'''
SAMBA = '''[global]
interfaces = 127.0.0.1
smb ports = 445
load printers = no
log file = {0}/smb.log
private dir = {0}/state
lock directory = {0}/state
state directory = {0}/state
cache directory = {0}/state
pid directory = {0}/state
ncalrpc dir = {0}/state/rpc
[scans]
path = {0}/export/scans
read only = no
'''


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(('127.0.0.1', port)) == 0


@contextlib.contextmanager
def file_servers():
    """Yields the exported directory, and the process of the NFS server."""
    with contextlib.ExitStack() as stack:
        def start(port, *command):
            process = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, start_new_session=True))
            stack.callback(os.killpg, process.pid, signal.SIGKILL)
            wait_for(command[0], lambda: listens(port), 60)
            return process

        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix='synod_shares_')))
        folder.chmod(0o755)
        # Ganesha needs file handles, which overlayfs lacks.
        subprocess.run('mkdir state export && truncate -s 32M disk && mkfs.ext4 -q disk && mount disk export && '
                       'cd export && mkdir -m 777 scans pay shop shop/media shop/old shop/empty',
                       shell=True, cwd=folder, check=True)
        stack.callback(subprocess.run, ['umount', '--lazy', folder / 'export'])
        (folder / 'nfs.conf').write_text(GANESHA.format(folder))
        (folder / 'smb.conf').write_text(SAMBA.format(folder))
        subprocess.run(['smbpasswd', '-c', folder / 'smb.conf', '-s', '-a', 'daemon'], input=f'{PASSWORD}\n' * 2,
                       text=True, check=True, capture_output=True)
        start(111, 'rpcbind', '-f')
        start(445, 'smbd', '--foreground', '--no-process-group', '-s', folder / 'smb.conf')
        yield folder / 'export', start(2049, 'ganesha.nfsd', '-F', '-f', folder / 'nfs.conf', '-L', folder / 'nfs.log',
                                       '-p', folder / 'nfs.pid')
