"""nfs-ganesha outside the cluster. It is unpacked and not installed: the package would start servers on this host."""
import os
import pathlib
import subprocess

from cluster import Failed, wait_for
from file_servers import listens
from machines.software import SOURCES, told
from namespaces import run

KEPT = f'{SOURCES}/build/ganesha'
LIBRARIES = f'{KEPT}/usr/lib/x86_64-linux-gnu'
# NFS 4 needs no rpcbind. UseGetpwnam: libnfsidmap finds its plugins only where they are installed.
CONFIG = '''NFS_CORE_PARAM {{ Protocols = 4; Enable_NLM = false; Enable_RQUOTA = false; Plugins_Dir = "{0}/ganesha"; }}
NFSv4 {{ Graceless = true; Only_Numeric_Owners = true; UseGetpwnam = true; RecoveryRoot = "{1}/state"; }}
EXPORT {{ Export_Id = 1; Path = "{1}/export"; Pseudo = /export; Protocols = 4; Access_Type = RW; SecType = sys;
  FSAL {{ Name = VFS; }} }}
'''


def download():
    """Before the rig starts, which has no way out."""
    os.makedirs(os.path.dirname(KEPT), exist_ok=True)
    # The server is named too: a dependency is left out where it is installed, as by ./dev test --all.
    told('flock', f'{KEPT}.lock', f'{SOURCES}/interop/unpack', KEPT, 'nfs-ganesha', 'nfs-ganesha-vfs', timeout=900)


def serve(rig):
    """Returns the directory that the clients' host exports as /export. It ends with the rig's process namespace."""
    folder = pathlib.Path(rig.directory, 'nfs')
    run('sh', '-ec', 'mkdir -p "$0/state" "$0/export"; cd "$0"; truncate -s 32M disk; mkfs.ext4 -q disk; '
        'mount disk export; chmod 777 export', str(folder))
    (folder / 'config').write_text(CONFIG.format(LIBRARIES, folder))
    server = subprocess.Popen(
        [f'{KEPT}/usr/bin/ganesha.nfsd', '-F', '-f', folder / 'config', '-L', folder / 'log', '-p', folder / 'pid'],
        stdin=subprocess.DEVNULL, env={**os.environ, 'LD_LIBRARY_PATH': f'{LIBRARIES}:{KEPT}/usr/lib/ganesha'})
    wait_for('the NFS server', lambda: listens(2049) or server.poll() is not None, 60)
    if server.poll() is not None:
        raise Failed(f'the NFS server has ended: {(folder / "log").read_text()}')
    return folder / 'export'
