"""An agent of a local cluster on Debian's own kernel, under qemu: with cgroups v2, swap and AppArmor.

The guest has this machine's /usr, read-only. Chosen ports of both loopbacks lead to each other, so the cluster takes it
for one more local agent. Use it in a network namespace of its own.
"""
import contextlib
import pathlib
import re
import shlex
import shutil
import subprocess
import tempfile

from cluster import Failed, wait_for

PORT = 5051
# runc cannot pivot away from an initramfs.
INIT = '''#!/busybox sh
set -e
for module in /*.ko*; do /busybox insmod $module; done
/busybox mkdir /new && /busybox mount -t tmpfs -o mode=755 root /new
{mounts}
for name in bin sbin lib lib64; do /busybox ln -s usr/$name /new/$name; done
exec /busybox switch_root /new /bin/sh -e /test/boot
'''
BOOT = '''export PATH=/usr/sbin:/usr/bin:/kernel/sbin:/kernel/usr/sbin HOME={home}
mkdir -p /proc /sys /dev /run /var/tmp /agent
cp -a /test/etc /etc
ln -s /run /var/run
mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t devtmpfs dev /dev
mount --mkdir -t devpts pts /dev/pts
mount --mkdir -t tmpfs shm /dev/shm
ln -s /proc/self/fd /dev/fd
mount -t tmpfs -o nosuid,nodev,noexec,mode=755 run /run
mount -t cgroup2 cgroup /sys/fs/cgroup
mount -t securityfs security /sys/kernel/security
mount -t tmpfs local /usr/local
mkdir /usr/local/bin
ln -s "$(command -v apparmor_parser)" /usr/local/bin/
echo /test/modprobe >/proc/sys/kernel/modprobe
# On a busy host, loading these takes longer than a mount may.
/test/modprobe -a nfsv3 nfsv4 cifs nls_utf8 gcm ccm ctr cmac ghash-generic sha512_generic aesni-intel || true
mount -t ext4 /dev/vda /agent
swapon /dev/vdb
ip link set lo up
ip link set eth0 up
ip address add 10.0.2.15/24 dev eth0
echo 1 >/proc/sys/net/ipv4/conf/eth0/route_localnet
nft -f - <<RULES
table ip test {{
  chain out {{ type nat hook output priority -100; ip daddr 127.0.0.1 tcp dport {{ {ports} }} dnat to 10.0.2.2; }}
  chain leave {{ type nat hook postrouting priority 100; ip daddr 10.0.2.2 masquerade; }}
  chain enter {{ type nat hook prerouting priority -100; iif eth0 tcp dport {port} dnat to 127.0.0.1; }}
}}
RULES
{agent}
'''


def output_of(*command, **more):
    return subprocess.run(command, check=True, capture_output=True, text=True, **more).stdout


def fetch_kernel(cache):
    """The directory of the unpacked packages, and the kernel's release. Nothing is installed."""
    release = re.search(r'Depends: linux-image-(\S+)', output_of('apt-cache', 'depends', 'linux-image-amd64'))[1]
    root = pathlib.Path(cache, release).resolve()
    if not (root / 'complete').exists():
        shutil.rmtree(root, ignore_errors=True)
        tool = pathlib.Path(__file__).resolve().parents[2] / 'tools/foreign_packages'
        output_of(tool, 'amd64', root, f'linux-image-{release}', 'apparmor')
        if not (root / 'lib').exists():
            (root / 'lib').symlink_to('usr/lib')
        output_of('depmod', '-b', root, release)
        (root / 'complete').touch()
    return root, release


def write_program(path, text):
    path.write_text(text)
    path.chmod(0o755)


def write_initramfs(folder, kernel, release, shares):
    inside = folder / 'initramfs'
    inside.mkdir()
    needed = output_of('modprobe', '-d', kernel, '-S', release, '--show-depends', '-a',
                       'virtio_pci', 'virtio_net', 'virtio_blk', '9pnet_virtio', '9p')
    for number, path in enumerate(dict.fromkeys(re.findall(r'insmod (\S+)', needed))):
        shutil.copy(path, inside / f'{number:02}-{pathlib.Path(path).name}')
    shutil.copy(shutil.which('busybox'), inside)
    write_program(inside / 'init', INIT.format(mounts='\n'.join(
        f'/busybox mkdir -p /new{target}\n/busybox mount -t 9p -o ro,cache=loose,msize=512000 s{number} /new{target}'
        for number, target in enumerate(shares))))
    output_of('sh', '-c', 'ls | busybox cpio -o -H newc >../initrd', cwd=inside)


def write_files(folder, synod):
    shutil.copy(synod, folder / 'synod')
    write_program(folder / 'modprobe', '#!/bin/sh\nexec /sbin/modprobe -d /kernel "$@"\n')
    (folder / 'etc').mkdir()
    for name in 'alternatives', 'containers', 'passwd', 'group', 'protocols', 'ld.so.cache':
        output_of('cp', '-a', f'/etc/{name}', folder / 'etc')
    (folder / 'etc/hosts').write_text('127.0.0.1 localhost\n')
    (folder / 'etc/resolv.conf').write_text('nameserver 127.0.0.1\n')
    for name, size, maker in ('disk', '8G', 'mkfs.ext4'), ('swap', '256M', 'mkswap'):
        output_of('truncate', '-s', size, folder / name)
        output_of(maker, folder / name)


@contextlib.contextmanager
def emulated_agent(cluster, hub, kernel, release):
    """Its name is "guest". Yields the file of its console."""
    with tempfile.TemporaryDirectory(prefix='synod_guest_') as name:
        folder = pathlib.Path(name)
        folder.chmod(0o755)
        tls = f'{cluster.directory}/tls'
        shares = {'/usr': '/usr', '/kernel': kernel, '/test': folder, tls: tls, hub.directory: hub.directory}
        write_files(folder, cluster.synod)
        write_initramfs(folder, kernel, release, shares)
        servers = [hub.registry.host, *(one['address'] for one in cluster.file()['processes'])]
        agent = ['/test/synod', 'agent', f'--master={cluster.file()["zk"]}', f'--tls={tls}/server.pem',
                 '--work_dir=/agent', '--ip=127.0.0.1', '--hostname=127.0.0.1', f'--port={PORT}',
                 '--attributes=name:guest', '--resources=cpus:4;mem:8000', '--executor_registration_timeout=5mins']
        (folder / 'boot').write_text(BOOT.format(home=f'{hub.directory}/home', port=PORT, agent=shlex.join(agent),
                                                 ports=', '.join(one.split(':')[1] for one in servers)))
        console = pathlib.Path(cluster.directory, 'logs/guest.log')
        command = ['qemu-system-x86_64', '-accel', 'tcg', '-cpu', 'Westmere', '-m', '640', '-nodefaults', '-no-reboot',
                   '-display', 'none', '-serial', f'file:{console}', '-kernel', f'{kernel}/boot/vmlinuz-{release}',
                   '-initrd', folder / 'initrd',
                   '-append', 'console=ttyS0 quiet panic=-1 mitigations=off no_timer_check',
                   '-nic', f'user,model=virtio-net-pci,ipv6=off,hostfwd=tcp:127.0.0.1:{PORT}-:{PORT}']
        for disk in 'disk', 'swap':
            command += ['-drive', f'file={folder / disk},if=virtio,format=raw,cache=unsafe']
        for number, path in enumerate(shares.values()):
            command += ['-virtfs', f'local,path={path},mount_tag=s{number},security_model=none,readonly=on']
        with subprocess.Popen(command, stdin=subprocess.DEVNULL) as qemu:
            def has_joined():
                if qemu.poll() is not None:
                    raise Failed(f'the guest has stopped: {console.read_text(errors="replace")[-4000:]}')
                return any(one['name'] == 'guest' for one in cluster.status()['agents'])
            try:
                wait_for('the emulated agent', has_joined, 600, 2)
                yield console
            finally:
                qemu.kill()
