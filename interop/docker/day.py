"""A day's work with Compose projects, and what is observed of it. It knows neither Docker nor Synod."""

import collections
import json
import os
import pathlib
import shlex
import subprocess
import threading
import time
from collections.abc import Callable

SHOP = """
services:
  web:
    image: $IMAGE
    hostname: web
    command: [sh, -c, 'mkdir -p /www; echo web >/www/index.html; trap exit TERM;
                       httpd -f -v -p 0.0.0.0:80 -h /www & wait']
    ports: ['8090:80', '7000-7002:7000-7002/udp']
    environment: {WORD: file}
    volumes: ['data:/data', '/scratch', './site:/site:ro']
    extra_hosts: ['other:192.0.2.9']
    sysctls: {net.core.somaxconn: 77}
    ulimits: {nofile: {soft: 500, hard: 600}}
    mem_limit: 64m
    restart: always
    depends_on: {migrate: {condition: service_completed_successfully}, db: {condition: service_healthy}}
  db:
    image: $IMAGE
    command: [sh, -c, 'for s in HUP TERM; do trap "echo got $$s" $$s; done; trap "echo got QUIT; exit" QUIT;
                       while :; do sleep 0.1; done']
    stop_signal: SIGQUIT
    healthcheck: {test: 'true', interval: 1s}
    secrets: [key]
  migrate: {image: $IMAGE, command: [sh, -c, 'echo ran >>/data/migrations'], volumes: ['data:/data']}
  shell: {image: $IMAGE, command: sh, tty: true, stdin_open: true, stop_grace_period: 0s}
volumes: {data: }
secrets: {key: {file: ./site/key}}
"""
EDGE = """
services:
  traefik:
    image: $IMAGE
    command: [/traefik, --providers.docker, --providers.docker.exposedbydefault=false, '--entrypoints.web.address=:80']
    ports: ['8091:80']
    volumes: ['$TRAEFIK:/traefik:ro', '/var/run/docker.sock:/var/run/docker.sock:ro']
networks: {default: {name: edge}}
"""
SITE = """
services:
  web:
    image: $IMAGE
    command: [sh, -c, 'mkdir -p /www; echo NAME $VERSION >/www/index.html; trap exit TERM;
                       httpd -f -p 80 -h /www & wait']
    networks: [edge, back]
    healthcheck: {test: wget -qO- localhost, interval: 1s}
    labels: {traefik.enable: 'true', traefik.docker.network: edge, traefik.http.routers.NAME.rule: 'Host(`NAME.test`)'}
    deploy: {replicas: 2, update_config: {order: start-first}}
  db: {image: $IMAGE, networks: [back]}
networks: {edge: {external: true}, back: {internal: true}}
"""


class Engine:
    def __init__(
        self, command: list[str], directory: str, variables: dict[str, str], reboot: Callable[[], None]
    ) -> None:
        self.reboot = reboot  # stops the engine with all its containers, and starts it again
        self.command, self.directory = command, pathlib.Path(directory)
        self.environment = {**os.environ, **variables, 'VERSION': '1'}
        self.seen: dict[str, str] = {}

    def project(self, name: str, text: str) -> 'Project':
        (self.directory / name / 'site').mkdir(parents=True, exist_ok=True)
        (self.directory / name / 'site/key').write_text('swordfish\n')
        (self.directory / name / 'compose.yaml').write_text(text.replace('NAME', name))
        return Project(self, self.directory / name)


class Project:
    def __init__(self, engine: Engine, directory: pathlib.Path) -> None:
        self.engine, self.directory = engine, directory

    def __call__(self, line: str, typed: str = '', must: bool = False) -> str:
        """The standard output, and the exit code unless it is 0."""
        out = subprocess.run(
            [*self.engine.command, *shlex.split(line)],
            cwd=self.directory,
            env=self.engine.environment,
            input=typed,
            capture_output=True,
            text=True,
            timeout=180,
            check=False,
        )
        if must and out.returncode != 0:
            raise SystemExit(f'{self.engine.command} {line}: {out.stdout}{out.stderr}')
        return out.stdout.strip() + (f' (exit {out.returncode})' if out.returncode else '')

    def do(self, line: str) -> None:
        self(line, must=True)

    def inside(self, service: str, script: str) -> str:
        return self(f'exec -T {service} sh -c {shlex.quote(script)}')

    def states(self) -> str:
        rows = map(json.loads, self('ps -a --format json').splitlines())
        return ' '.join(sorted(f'{row["Service"].partition("-")[0]}:{row["State"]}' for row in rows))


def fetch(url: str, *flags: str, outside: bool = False) -> str:
    where = ['ip', 'netns', 'exec', 'out'] if outside else []
    return subprocess.run(
        [*where, 'curl', '-sf', '-m', '5', '--noproxy', '*', *flags, url], capture_output=True, text=True, check=False
    ).stdout.strip()


def eventually(ask: Callable[[], str], wanted: str) -> str:
    deadline = time.monotonic() + 30
    while wanted not in (got := ask()) and time.monotonic() < deadline:
        time.sleep(0.2)
    return got


def surroundings(engine: Engine) -> None:
    seen, shop = engine.seen, engine.project('shop', SHOP)
    shop.do('up -d')
    for name, script in {
        'environment': 'echo $WORD $HOME $HOSTNAME $PATH',
        'Variables of the orchestrator': 'env | grep -q -e ^MESOS_ -e ^SYNOD_ && echo some',
        'user and directory': 'id -u; id -G; pwd; umask',
        'hosts': 'getent hosts other localhost web | tr -s " " | cut -d" " -f2; cat /etc/hostname',
        "Docker's resolver": 'nslookup db 127.0.0.11 2>&1 | grep -c "^Name"',
        'sysctls': 'cd /proc/sys/net; cat core/somaxconn ipv4/ip_unprivileged_port_start ipv4/ping_group_range',
        'limits': 'ulimit -Sn; ulimit -Hn; df -k /dev/shm | tail -1 | tr -s " " | cut -d" " -f2',
        'Memory limit': 'cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes 2>/dev/null; true',
        'capabilities': 'grep -e ^CapEff -e ^CapBnd -e ^Seccomp: -e ^NoNewPrivs /proc/1/status',
        'mounts': 'for d in /site /data /scratch /sys /proc/sys; do touch $d/x 2>/dev/null && echo $d; done; true',
        'devices': 'echo $(ls /dev | grep -v core)',
    }.items():
        seen[name] = shop.inside('web', script)
    seen['a secret'] = shop.inside('db', 'cat /run/secrets/key; echo x 2>/dev/null >/run/secrets/key || echo read-only')
    seen['Default host name'] = str(shop.inside('db', 'hostname') == 'db')
    seen['a published port'] = ' '.join(
        [eventually(lambda: fetch('http://127.0.0.1:8090'), 'web'), fetch('http://192.0.2.1:8090', outside=True)]
    )
    seen["the client's address"] = str('192.0.2.2' in eventually(lambda: shop('logs web'), '192.0.2.2'))
    shop.do('down -v')


def commands(engine: Engine) -> None:
    seen, shop = engine.seen, engine.project('shop', SHOP)
    seen['run'] = shop(
        'run --rm -T -e MORE=flag web sh -c "cat; echo $WORD $MORE; cat /data/migrations; exit 7"', 'typed\n'
    )
    seen['what run has started'] = shop.states()
    shop.do('up -d')
    seen['up'] = shop.states()
    seen['run with flags'] = shop(
        'run --rm -T --no-deps -u app -w /tmp -v ./site:/more --entrypoint "sh -c" web "id -u; id -G; pwd; ls /more"'
    )
    seen['exec with flags'] = shop(
        'exec -T -u app -w /site -e A=b web sh -c "id -u; id -G; pwd; echo $HOME $A; exit 3"'
    )
    for line in (
        'cp site web:/copied',
        'cp site/key web:/tmp',
        'cp site/key web:/tmp/renamed',
        'cp web:/copied back',
        'cp web:/copied/. back/content',
        'cp web:/tmp/renamed back',
    ):
        shop.do(line)
    seen['cp'] = shop.inside('web', 'ls /copied /tmp; stat -c %u /copied/key') + str(
        sorted(str(path.relative_to(shop.directory)) for path in shop.directory.glob('back/**/*'))
    )
    seen['errors'] = ' '.join(
        shop(line) for line in ('logs nothing', 'exec migrate true', 'cp web:/nothing .', 'kill -s NO db')
    )
    seen['`exec` of a missing command'] = ' '.join(
        shop(f'{command} web nothing').rpartition('(')[2] for command in ('exec -T', 'run --rm -T --no-deps')
    )
    shop.do('kill -s HUP db')
    shop.do('stop db')
    seen['signals'] = shop('logs --no-log-prefix db')
    shop.do('kill web')
    time.sleep(2)  # a restart would have happened
    seen['stop and kill'] = shop.states()
    shop.do('start')
    seen['start'] = shop.states()
    seen['config and ls'] = ' '.join(sorted(shop('config --services').split())) + ' ' + shop('ls -q')
    shop.do('pull')
    shop('run -T --no-deps db sh -c true')
    seen['`run` without `--rm`'] = str(shop.states().count('db:'))
    shop.do('down -v --remove-orphans')


def what_survives(engine: Engine) -> None:
    shop = engine.project('shop', SHOP)
    shop.do('up -d')
    for name, lines in {
        'restart': ['restart web'],
        'stop and start': ['stop web', 'start web'],
        'up': ['up -d'],
        'a crash': ['exec -T web sh -c "kill 1"'],
        'a new container': ['up -d --force-recreate web'],
        'Anonymous volumes after `down`': ['down', 'up -d'],
        'down -v': ['down -v', 'up -d'],
    }.items():
        shop.inside('web', 'touch /data/f /scratch/f /tmp/f')
        for line in lines:
            shop(line)
        time.sleep(1)
        engine.seen[name if name[0].isupper() else f'files after {name}'] = eventually(
            lambda: shop.inside('web', 'ls /data/f /scratch/f /tmp/f 2>/dev/null; echo end'), 'end'
        )
    shop.do('down -v')


def behind_traefik(engine: Engine) -> None:
    seen, edge = engine.seen, engine.project('edge', EDGE)
    wiki, blog = engine.project('wiki', SITE), engine.project('blog', SITE)
    for project in edge, wiki, blog:
        project.do('up -d --wait')

    def page(name: str) -> str:
        return fetch('http://127.0.0.1:8091', '-H', f'Host: {name}.test')

    seen['routes'] = eventually(lambda: page('wiki'), 'wiki') + ', ' + eventually(lambda: page('blog'), 'blog')
    seen['names across projects'] = edge.inside('traefik', 'wget -qO- wiki-web-1; resolve db')
    seen['A name that two projects have'] = wiki.inside(
        'web', 'resolve tasks.web | grep -c . ; resolve web | grep -c .'
    ).split()[-1]
    db = wiki.inside('db', 'hostname -i')
    seen['separate networks'] = wiki.inside('web', f'wget -qO- {db} >/dev/null') + edge.inside(
        'traefik', f'ping -c1 -W1 {db} >/dev/null'
    )
    seen['an internal network'] = ', '.join(
        wiki.inside(one, 'ping -c1 -W1 192.0.2.2 >/dev/null 2>&1') for one in ('web', 'db')
    )
    answers: collections.Counter[str] = collections.Counter()
    done = threading.Event()

    def ask() -> None:
        while not done.wait(0.02):
            answers.update([page('wiki'), page('blog')])

    client = threading.Thread(target=ask)
    client.start()
    engine.environment['VERSION'] = '2'
    wiki('up -d --wait')
    seen['routes after an update'] = eventually(lambda: page('wiki'), 'wiki 2')
    done.set()
    client.join()
    print(f'{engine.command[0]}: answers during the update: {dict(answers)}')
    seen['Failed requests during a `start-first` update'] = 'some' if answers[''] else 'none'
    for project in wiki, blog, edge:
        project.do('down')


PARTS = (surroundings, commands, what_survives, behind_traefik)
