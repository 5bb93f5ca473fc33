"""For images.py: what containers take from their machine, and what they must not."""

import base64
import json
import os
import subprocess

from cluster import Failed, wait_for
from image_pulls import saying
from image_registry import Image, shell_files

LOOK = r"""
cat /sys/class/net/eth0/mtu /proc/sys/net/ipv4/ip_unprivileged_port_start /proc/sys/net/ipv4/ping_group_range
cat /etc/hostname
perl /ask
grep -c wiki /etc/hosts
grep -c -e '^127.0.0.1.localhost' -e '^192.0.2.7 storage' /etc/hosts
echo done
exec sleep 1000
"""
# Asks Docker's name server for x.synod, and prints the id of the answer.
ASK = r"""
socket(S, 2, 2, 17); connect(S, pack("SnC4x8", 2, 53, 127, 0, 0, 11)); alarm 5;
send(S, pack("n6", 77, 256, 1, 0, 0, 0) . "\1x\5synod\0\0\1\0\1", 0); recv(S, $_, 512, 0); print unpack("n"), "\n";
"""


def a_bridged_container_has_dockers_defaults(cluster, registry, images_of):
    """On a machine that is named like a service, behind a network with small frames."""
    files = {**shell_files('cat', 'grep', 'sleep', 'perl'), '/look': LOOK, '/ask': ASK}
    registry.push('team/defaults', '1', Image({'User': '1000'}, [files]))
    hosts = os.path.join(cluster.directory, 'hosts')
    with open(hosts, 'w') as f:
        f.write('127.0.0.1 localhost\n127.0.1.1 wiki\n\n192.0.2.7 storage\n')
    cluster.in_other_mounts(f'mount --bind {hosts} /etc/hosts')
    # images.py has a network namespace of its own, in which this route leads nowhere.
    subprocess.run('ip link add uplink mtu 1450 type veth peer name beyond && ip link set uplink up && '
                   'ip route add default dev uplink', shell=True, check=True)
    try:
        with cluster:
            images = images_of(cluster, registry)
            if wait_for('the trial', lambda: images.agent()['networks']) != 'host, none and bridge':
                return
            for name, first_port, mtu in ('plain', 0, 1450), ('own', 90, 1300):
                options = {'driver_opts': {'com.docker.network.driver.mtu': mtu}} if name == 'own' else {}
                sysctls = {'net.ipv4.ip_unprivileged_port_start': first_port} if first_port else {}
                path = os.path.join(cluster.directory, 'compose.yaml')
                with open(path, 'w') as f:
                    json.dump({'services': {'look': {'image': f'{registry.host}/team/defaults:1', 'sysctls': sysctls,
                                                     'command': ['/bin/sh', '/look'], 'hostname': 'box'}},
                               'networks': {'default': options}}, f)
                cluster.run('apply', '-p', name, path)

                def printed(name=name):
                    text = cluster.run('logs', f'{name}/look').stdout
                    return 'done' in text and text

                seen = wait_for('the container to look around', printed).split()
                if seen != [str(mtu), str(first_port), '0', '2147483647', 'box', '77', '0', '2', 'done']:
                    raise Failed(f'inside of {name}: {seen}')
    finally:
        subprocess.run(['ip', 'link', 'del', 'uplink'], check=True)


def a_new_login_is_used(cluster, registry, images_of):
    """Amazon's passwords expire after twelve hours."""
    config = os.path.join(cluster.directory, 'config.json')

    def login(password):
        with open(config, 'w') as f:
            json.dump({'auths': {registry.host: {'auth': base64.b64encode(f'AWS:{password}'.encode()).decode()}}}, f)

    login('first')
    cluster.options['no_restart'] = 'true'
    with cluster:
        images = images_of(cluster, registry)
        os.kill(images.agent()['pid'], 9)
        command = [*cluster.of_role('agent')[0]['command'], f'--docker_config={config}']
        with open(os.path.join(cluster.directory, 'logs', 'agent.log'), 'w') as log:
            agent = subprocess.Popen(command, env={**os.environ, 'SYNOD_CLUSTER': cluster.directory}, stderr=log)
        try:
            for password in 'first', 'second':
                registry.push(f'expiring/{password}', '1', saying(password))
                registry.private[f'expiring/{password}'] = f'AWS:{password}'
                if password == 'second':
                    login(password)
                if images.once(f'{registry.host}/expiring/{password}:1').stdout != f'{password}\n':
                    raise Failed(f'with the {password} password')
        finally:
            agent.terminate()
            agent.wait(timeout=30)
