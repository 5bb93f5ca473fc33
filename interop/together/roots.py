"""A Debian root with what the package recommends, and with what the workloads need."""
import hashlib
import os
import shutil

from machines.software import told

PACKAGES = 'curl iproute2 nftables runc skopeo umoci default-jre-headless openssl procps python3'


def with_workload_packages(base: str, folder: str) -> str:
    """Made once from `base`, and kept in `folder`."""
    root = os.path.join(folder, f'{os.path.basename(base)}-{hashlib.sha256(PACKAGES.encode()).hexdigest()[:8]}')
    if not os.path.isdir(root):
        making = f'{root}.making'
        shutil.rmtree(making, ignore_errors=True)
        told('cp', '-a', base, making)
        told('unshare', '-m', 'sh', '-c', 'mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" && '
             f'exec chroot "$0" apt-get install -y --no-install-recommends {PACKAGES}', making, timeout=900)
        os.rename(making, root)
    return root
