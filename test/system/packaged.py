#!/usr/bin/env python3
"""What the package holds: units that systemd takes, a manual page, a completion that completes; and the servers,
started as the units say, are a working cluster of one machine.

    packaged.py --synod build/synod

The servers run in namespaces of their own, where the usual ports are free and /var/lib is empty; without those this
part is left out.
"""
import argparse
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import urllib.request

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import Failed, wait_for  # noqa: E402
from namespaces import Unavailable, enter  # noqa: E402

PACKAGE = os.path.join(os.path.dirname(os.path.abspath(__file__)), '../../package')
ROLES = ('coordinator', 'master', 'agent', 'services')
SECRETS = ('registry', 'super', 'secrets.key')


def told(*command: str) -> str:
    out = subprocess.run(command, capture_output=True, text=True, timeout=400)
    if out.returncode != 0:
        raise Failed(f'{" ".join(command)} -> {out.returncode}: {out.stdout}{out.stderr}')
    return out.stdout + out.stderr


def demand(condition: object, what: str) -> None:
    if not condition:
        raise Failed(what)


def build(synod: str, directory: str) -> str:
    """The folder that the package was unpacked in."""
    package = told(f'{PACKAGE}/deb', synod, '9.8.7', directory).strip()
    fields = told('dpkg-deb', '--field', package)
    demand('Version: 9.8.7\n' in fields and re.search(r'^Depends: .*libc6', fields, re.M), fields)
    root = os.path.join(directory, 'root')
    told('dpkg-deb', '--extract', package, root)
    return root


def look_at_texts(root: str) -> None:
    page = told('man', '--warnings', '--local-file', f'{root}/usr/share/man/man1/synod.1.gz')
    whole = 'warning:' not in page and 'synod coordinator' in page and '--base-port' in page
    demand(whole, f'the manual page: {page[:2000]}')
    for shell, path in (('bash', 'bash-completion/completions/synod'), ('zsh', 'zsh/vendor-completions/_synod'),
                        ('fish', 'fish/vendor_completions.d/synod.fish')):
        installed = told('cat', f'{root}/usr/share/{path}')
        demand(installed == told(f'{root}/usr/bin/synod', 'completion', shell), f'{shell}: {installed}')
    demand('synod+' in told('cat', f'{root}/usr/lib/firewalld/zones/synod.xml'), "firewalld's zone")
    demand('alert:' in told('cat', f'{root}/usr/share/synod/monitoring/alerts.yml'), 'the alert rules')
    print('the manual page and the completion say what the program does', flush=True)


def verify_units(synod: str, directory: str) -> str:
    """The folder of units whose program is there."""
    told(f'{PACKAGE}/stage', synod, '', f'{directory}/usr', f'{directory}/etc')
    units = f'{directory}/usr/lib/systemd/system'
    if shutil.which('systemd-analyze') is None:
        print('systemd is not installed: its units were not verified', flush=True)
    else:
        complaints = told('systemd-analyze', 'verify', '--man=no', *[f'{units}/{name}' for name in os.listdir(units)])
        demand(complaints == '', complaints)
        print('systemd takes the units', flush=True)
    return units


def assignments(lines: list[str]) -> dict[str, str]:
    return dict(word.split('=', 1) for line in lines for word in shlex.split(line, comments=True))


def command_of(unit: str) -> tuple[list[str], dict[str, str]]:
    """ExecStart and the environment, as systemd puts them together."""
    with open(unit) as f:
        settings = [line.rstrip('\n').split('=', 1) for line in f if '=' in line and not line.startswith('#')]
    environment = assignments([value for key, value in settings if key == 'Environment'])
    for path in [value.lstrip('-') for key, value in settings if key == 'EnvironmentFile']:
        if os.path.exists(path):
            with open(path) as f:
                environment.update(assignments(f.readlines()))
    words: list[str] = []
    for word in next(value for key, value in settings if key == 'ExecStart').split():
        if word.startswith('$') and not word.startswith('${'):
            words += environment.get(word[1:], '').split()
        else:
            words.append(re.sub(r'\$\{(\w+)\}', lambda found: environment[found[1]], word))
    return words, environment


def fetch(url: str, body: object = None) -> dict:
    data = None if body is None else json.dumps(body).encode()
    try:
        request = urllib.request.Request(url, data, {'Content-Type': 'application/json'})
        return json.loads(urllib.request.urlopen(request, timeout=5).read())
    except (OSError, ValueError):
        return {}


def status_at_ingress() -> int:
    try:
        return int(urllib.request.urlopen('http://127.0.0.1:80/', timeout=5).status)
    except OSError as error:
        return int(getattr(error, 'code', 0))


def install(directory: str) -> None:
    """What the package does when it is installed, but for users and units."""
    with open(f'{PACKAGE}/scripts/postinst') as script:
        text = script.read().replace('/etc/synod', f'{directory}/etc')
    stubs = f'{directory}/stubs'
    os.makedirs(stubs)
    for name in ('chown', 'getent', 'systemctl', 'useradd'):
        with open(f'{stubs}/{name}', 'w') as stub:
            stub.write('#!/bin/sh\n')
        os.chmod(f'{stubs}/{name}', 0o755)
    told('env', f'PATH={stubs}:{os.environ["PATH"]}', 'sh', '-c', text, 'postinst', 'configure')
    demand(os.listdir('/var/lib/synod') == [], 'the installation leaves files that machines of one image would share')


def first_start(units: str, directory: str) -> dict[str, str]:
    """ExecStartPre of all units at once; the secrets that are there afterwards."""
    commands = []
    for role in (*ROLES, 'ingress'):
        with open(f'{units}/synod-{role}.service') as unit:
            commands += re.findall(r'^ExecStartPre=\+(.*)', unit.read(), re.M)
    environment = {**os.environ, 'PATH': f'{directory}/stubs:{os.environ["PATH"]}'}
    started = [subprocess.Popen([command], env=environment) for command in commands]
    demand(not any([process.wait(timeout=60) for process in started]), 'ExecStartPre failed')
    return {name: told('cat', f'/var/lib/synod/{name}') for name in SECRETS}


def look_at_secrets(units: str, directory: str) -> None:
    """Each machine of an image gets its own, and keeps them."""
    one = first_start(units, directory)
    demand(first_start(units, directory) == one, 'a restart changes the secrets')
    for name in SECRETS:
        os.remove(f'/var/lib/synod/{name}')
    other = first_start(units, directory)
    demand(all(one[name] != other[name] for name in SECRETS), 'two machines share a secret')


def look_at_registry(synod: str) -> None:
    """Whoever reaches the coordinator finds it closed, and the installation has its password."""
    read = (synod, 'zk', 'get', '/mesos.rights/state', '--zk=zk://127.0.0.1:2181')
    out = subprocess.run(read, capture_output=True, text=True, timeout=60)
    demand(out.returncode != 0 and '"open"' not in out.stdout, f'anybody reads the registry: {out}')
    with open('/var/lib/synod/registry') as file:
        demand('"open"' in told(*read, f'--auth=digest:{file.read().strip()}'), 'its password does not open it')
    for name in SECRETS:
        demand(os.stat(f'/var/lib/synod/{name}').st_mode & 0o077 == 0, f'others read {name}')


def serve(synod: str, units: str, directory: str) -> None:
    # In these namespaces alone.
    told('mount', '-t', 'tmpfs', 'tmpfs', '/var/lib')
    told('ip', 'link', 'set', 'dev', 'lo', 'up')
    install(directory)
    look_at_secrets(units, directory)
    with open(f'{directory}/etc/synod.conf', 'a') as f:
        f.write('SYNOD_TASK_USER=nobody\n')
    servers = []
    try:
        for role in (*ROLES, 'ingress'):
            os.makedirs(f'/var/lib/synod/{role}')
            command, environment = command_of(f'{units}/synod-{role}.service')
            with open(f'{directory}/{role}.log', 'w') as log:
                servers.append(subprocess.Popen(command, stderr=log, env={**os.environ, **environment}))
        wait_for('the ingress', lambda: status_at_ingress() == 404)
        wait_for('the agent', lambda: [a for a in fetch('http://127.0.0.1:5050/synod/v1/cluster').get('agents', [])
                                       if a['state'] == 'active'])
        wait_for('an app is taken', interval=0.2, predicate=lambda: fetch(
            'http://127.0.0.1:8080/v2/apps', {'id': 'sleeper', 'cmd': 'exec sleep 1000', 'cpus': 0.1, 'mem': 32}))
        wait_for('the app runs', lambda: [a for a in fetch('http://127.0.0.1:8080/v2/apps').get('apps', [])
                                          if a['tasksRunning'] == 1])
        request = urllib.request.Request('http://127.0.0.1:8080/v2/apps/sleeper', method='DELETE')
        urllib.request.urlopen(request, timeout=5).close()
        wait_for('its end', lambda: not [a for a in fetch('http://127.0.0.1:5050/synod/v1/cluster')['tasks']
                                         if a['state'] == 'TASK_RUNNING'])
        look_at_registry(synod)
        print('the units\' commands make a cluster of one machine', flush=True)
    except BaseException:
        for role in (*ROLES, 'ingress'):
            with open(f'{directory}/{role}.log') as log:
                print(f'--- {role}\n' + ''.join(log.readlines()[-5:]))
        raise
    finally:
        for server in reversed(servers):
            server.send_signal(signal.SIGTERM)
            server.wait(timeout=30)


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument('--synod', required=True)
    synod = os.path.abspath(parser.parse_args().synod)
    directory = tempfile.mkdtemp(prefix='synod_packaged_')
    os.chmod(directory, 0o755)
    look_at_texts(build(synod, directory))
    units = verify_units(synod, directory)
    try:
        enter()
    except Unavailable as error:
        print(f'no namespaces ({error}): the servers were not started')
    else:
        serve(synod, units, directory)
    shutil.rmtree(directory)


if __name__ == '__main__':
    main()
