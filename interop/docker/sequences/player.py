"""Plays a script on an engine, and observes its containers after each step. It knows neither Docker nor Synod."""

import itertools
import json
import pathlib
import shutil
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from sequences.engines import Container, Engine
from sequences.scripts import FAULTS, NAMES, PROJECTS, Services, Step

Seen = dict[str, str]  # by "SUBJECT ASPECT", as in "my_app-a-1 own"
MAIN = """trap exit TERM; trap 'exit 3' USR1; mkdir -p /own; echo ok >/own/index.html
httpd -p 80 -h /own; echo start | tee -a /own/starts; echo $V >/dev/shm/ready
sleep 9999 & wait"""
# Each place tells the step at which it was last visited, so one difference causes no later ones.
PROBE = """until [ -s /dev/shm/ready ]; do sleep 0.05; done
for place in /own /image /anonymous /named /bind /memory /dev/shm; do
  grep -q " $place " /proc/mounts || [ $place = /own ] || continue
  echo "${place##*/}=$(cat $place/$0)"; echo $1 >$place/$0
done
echo "owner=$(stat -c %u:%a /image)"; chown 70 /image; chmod 700 /image
echo "config=$(cat /config /run/secrets/secret)"; echo "variable=$(cat /dev/shm/ready)"; \
echo "logs=$(wc -l </own/starts)"
for name in a b c; do echo "reaches-$name=$(wget -qO- $name.)" & done; wait"""
SLOTS = itertools.count()


class Player:
    """Its projects and ports are its own, so that many players share an engine."""

    def __init__(self, engine: Engine, steps: list[Step]) -> None:
        self.engine, self.steps, self.slot = engine, steps, next(SLOTS)
        self.history: list[Seen] = []

    def real(self, project: str) -> str:
        return f'{project}{self.slot}'

    def folder(self, project: str) -> pathlib.Path:
        return self.engine.directory / self.real(project)

    def write(self, project: str, services: Services) -> None:
        written = {name: {'image': self.engine.image, **service} for name, service in services.items()}
        for name, service in written.items():
            port = 10000 + self.slot % 1000 * 6 + PROJECTS.index(project) * 3 + NAMES.index(name)
            if service.get('ports') == ['FIXED:80']:  # Docker's replicas cannot share one
                service['ports'] = ['80' if 'scale' in service else f'{port}:80']
        model = {
            'services': written,
            'volumes': {'data': {}},
            'networks': {'back': {}},
            'configs': {'config': {'file': 'config'}},
            'secrets': {'secret': {'file': 'secret'}},
        }
        (self.folder(project) / 'compose.yaml').write_text(json.dumps(model))

    def edit(self, project: str, text: str) -> None:
        for name in 'config', 'secret', 'dump/file':
            path = self.folder(project) / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)

    def containers(self, project: str) -> list[Container]:
        """Once none is about to start, or after a minute."""
        for _ in range(30):
            rows = self.engine.containers(self.real(project))
            if rows is not None and all(row.state in ('running', 'exited') for row in rows):
                break
            time.sleep(2)
        return rows or []

    def observe(self, project: str, number: int) -> Seen:
        rows = self.containers(project)
        own = [row for row in rows if not row.is_one_off]
        running = {f'{project}-{row.service}-{row.number}': row for row in own if row.state == 'running'}
        seen = {
            f'{project} running': ' '.join(sorted(running)),
            f'{project} services': ' '.join(sorted({row.service for row in own})),
            f'{project} one-offs': str(sum(row.state == 'running' and row.is_one_off for row in rows)),
        }
        for name, row in sorted(running.items()):
            told = self.engine.execute(row, ['sh', '-c', PROBE, name, str(number)])
            facts = dict(line.split('=', 1) for line in told.splitlines() if '=' in line)
            logged = self.engine.log(row).count('start\n')
            facts['logs'] = 'whole' if facts.get('logs') == str(logged) else f'{logged} of {facts.get("logs")} starts'
            facts['port'] = self.engine.fetch(row) if row.port else 'none'
            seen |= {f'{name} {aspect}': value for aspect, value in facts.items()}
        return seen

    def act(self, step: Step) -> Seen:
        if step.action == 'compose':
            done = self.engine.compose(self.real(step.project), step.detail)
            return {'command exit': str(done.returncode), 'command errors': (done.stdout + done.stderr)[-1000:]}
        for row in self.containers(step.project) if step.action == 'crash' else ():
            if (row.service, row.number, row.state, row.is_one_off) == (step.detail, '1', 'running', False):
                self.engine.execute(row, ['sh', '-c', 'kill -USR1 1'])
        time.sleep(5)  # nothing tells that an engine has decided against a restart
        return {}

    def play(self) -> Iterator[bool]:
        """Pauses wherever the machine is to reboot."""
        projects = sorted({step.project for step in self.steps})
        for project in projects:
            self.edit(project, 'first')
        for number, step in enumerate(self.steps):
            self.history.append({})
            if step.action in ('file', 'edit'):
                (self.write if step.action == 'file' else self.edit)(step.project, step.detail)
                continue
            if step.action == 'reboot':
                yield True
            self.history[-1] |= self.act(step)
            for project in projects:
                self.history[-1] |= self.observe(project, number)
        for project in projects:
            self.write(project, {name: {'volumes': ['data:/named'], 'networks': ['default', 'back']} for name in NAMES})
            self.engine.compose(self.real(project), 'down -v --remove-orphans')
            shutil.rmtree(self.folder(project))


def play_together(engine: Engine, scripts: list[list[Step]], jobs: int) -> list[list[Seen]]:
    """The machine reboots once every script has ended or waits for that. All have the same kind of reboot."""
    players = [Player(engine, steps) for steps in scripts]
    loses_power = any(step[1:] == ('reboot', FAULTS[0]) for steps in scripts for step in steps)
    plays = [player.play() for player in players]
    with ThreadPoolExecutor(jobs) as pool:
        while plays := list(itertools.compress(plays, pool.map(lambda play: next(play, False), plays))):
            engine.reboot(loses_power)
    return [player.history for player in players]
