"""A repository on the laptop, behind OpenSSH."""
DIRECTORY = '/home/vault/repository'


def access(rig):
    """The repository and its password file, as `synod backups` takes them."""
    return f'sftp:vault@{rig.laptop.address}:{DIRECTORY} --password-file restic.pw'


def admit(rig, machine):
    laptop = rig.laptop
    machine.write('/root/.ssh/id_ed25519', laptop.read('/root/key'))
    machine.write('/root/.ssh/known_hosts', f'{laptop.address} {laptop.read("/etc/ssh/ssh_host_ed25519_key.pub")}')
    machine.shell('chmod 600 .ssh/id_ed25519; sync -f /')


def serve(rig):
    laptop = rig.laptop
    laptop.shell('useradd -m -p "*" vault; ssh-keygen -qt ed25519 -N "" -f key; openssl rand -hex 24 >restic.pw; '
                 'install -Dm644 key.pub /home/vault/.ssh/authorized_keys; systemctl start ssh')
    for machine in rig.machines.values():
        admit(rig, machine)
    return access(rig)
